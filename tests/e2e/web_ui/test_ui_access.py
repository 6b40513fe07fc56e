"""The web UI against other sites, other users, broken requests and a lost database."""

import contextlib
import os
import re
import socket
import subprocess
import urllib.parse

import pytest
from golden import golden
from ui import BODY, SECRET, WebUI, decisions, email, run_jobs
from jobs import QUICK_GROUP
from stack import PATIENCE_S, Stack

pytestmark = pytest.mark.usefixtures("sanitized_commands")


@pytest.fixture(scope="module")
def stack():
    """The review of the batch `access` stays open. One test decides that of `outage`."""
    with Stack() as started:
        started.settings.update(QUICK_GROUP)
        started.start_migrated_pg()
        started.start_broker()
        started.start_model()
        worker = started.start_worker()
        for batch in ("access", "outage"):
            run_jobs(started, batch, email())
        worker.kill()
        yield started


@pytest.fixture(scope="module")
def ui(stack):
    with WebUI(stack, operators=["olga"]) as started:
        yield started
    assert "Baker" not in started.process.log() and SECRET not in started.process.log()


def connect(address):
    client = socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET)
    client.settimeout(PATIENCE_S)
    client.connect(address if isinstance(address, str) else ("127.0.0.1", address))
    return client


def status_of(address, *headers):
    with connect(address) as client:
        client.sendall(
            "\r\n".join(["GET /quality HTTP/1.1", "Host: localhost", *headers, "", ""]).encode()
        )
        return int(client.recv(100).split()[1])


@pytest.mark.parametrize(
    "role, words",
    [
        ("draftmill_worker", []),
        ("draftmill_operator", []),
        ("draftmill_reader", []),
        ("postgres", []),
        ("draftmill_reviewer", ["--listen", "0.0.0.0:0"]),
        ("draftmill_reviewer", ["--listen", "[::]:0"]),
        ("draftmill_reviewer", ["--listen", "localhost:0"]),
        ("draftmill_reviewer", ["--socket", "/" + "x" * 200, "--name-header", "X-User"]),
        ("draftmill_reviewer", ["--name-header", "X-User"]),
        ("draftmill_reviewer", ["--secret-file", "/etc/passwd"]),
        ("draftmill_reviewer", ["--token-file", "/etc/passwd"]),
        ("draftmill_reviewer", ["--token-file", "token", "--socket", "socket"]),
        ("draftmill_reviewer", ["--as", " "]),
        ("draftmill_reviewer", ["--as", "ana", "--origin", "https://ui.example/"]),
        ("draftmill_reviewer", ["--published", "0"]),
        ("draftmill_reviewer", ["--published", "0", "--listen", "127.0.0.1:0"]),
    ],
)
def test_an_unsafe_setup_does_not_start(stack, role, words):
    done = stack.draftmill(
        "ui", "--database.conninfo", stack.conninfo_of(role), *words, check=False
    )
    assert done.returncode == 78
    golden(done.stderr)


@pytest.mark.parametrize(
    "option, text",
    [
        ("--secret-file", "short\n"),
        ("--token-file", "short\n"),
        ("--token-file", ""),
        ("--token-file", "a token that has\ntwo lines"),
    ],
)
def test_an_unusable_secret_does_not_start(stack, tmp_path, option, text):
    (secret := tmp_path / "secret").touch(0o600)
    secret.write_text(text)
    done = stack.draftmill("ui", option, str(secret), check=False)
    assert done.returncode == 78 and option in done.stderr and "openssl rand" in done.stderr


def test_a_name_counts_only_with_the_secret(ui):
    ana = ui.person("ana")
    for secret in (None, "", SECRET[:-1], SECRET + "x"):
        assert ana.get("/review", {"X-Draftmill-Secret": secret}).status == 403
    for name in (None, "", b"\xff", "a\x1bb", "a\u202eb".encode(), "x" * 201):
        assert ana.get("/review", {"X-Reviewer": name}).status == 403
    proxy = [f"X-Draftmill-Secret: {SECRET}", "X-Reviewer: ana"]
    assert status_of(ui.port, *proxy) == 200
    assert status_of(ui.port, *proxy, "x-reviewer: boss") == 403


def test_an_operators_name_is_compared_byte_for_byte(ui):
    assert ui.person("olga").get("/jobs.csv").status == 200
    for name in (
        "olga\u00a0",
        "\u3000olga",
        "olga\u2003",
        "olga\u200b",
        "\ufeffolga",
        "Olga",
        "\uff4flga",
    ):
        assert ui.person("olga").get("/jobs.csv", {"X-Reviewer": name.encode()}).status == 403


@pytest.mark.parametrize("path", ["/decide", "/check", "/undo", "/score", "/read", "/batch/cancel"])
def test_every_post_needs_our_origin_and_the_persons_token(ui, path):
    ana = ui.person("olga" if path.startswith("/batch") else "ana")
    page = ana.get("/review")
    for origin in (
        None,
        "null",
        "http://evil.example",
        f"{ui.url}.evil.example",
        "http://127.0.0.1",
    ):
        assert ana.post(path, page, {"Origin": origin}, verdict="reject").status == 403
    for relation in ("cross-site", "same-site"):
        assert ana.post(path, page, {"Sec-Fetch-Site": relation}, verdict="reject").status == 403
    for token in ("", "0" * 64, ui.person("ben").get("/review").form["token"]):
        answer = ana.post(path, page, token=token, verdict="reject", note="my words")
        assert answer.status == 403 and "my words" in answer.text
    assert ana.get(f"{path}?verdict=reject&{urllib.parse.urlencode(page.form)}").status == 404


def test_every_response_has_the_security_headers(ui):
    ana = ui.person("ana")
    pages = [
        ana.get("/review"),
        ana.get("/../translations.json"),
        ana.get("/review", {"X-Reviewer": None}),
    ]
    script = ana.get("/ui.js?1")
    assert [page.headers["Cache-Control"] for page in pages] == ["no-store"] * 3
    assert "max-age=31536000" in script.headers["Cache-Control"]
    for page in [*pages, script]:
        assert page.headers["X-Content-Type-Options"] == "nosniff"
        assert page.headers["Content-Security-Policy"] == (
            "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; "
            "img-src data:; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
        )


def test_a_ui_for_one_person_serves_nobody_else(stack):
    with WebUI(stack, "--as", "ana") as own:
        boss = own.person("boss")
        assert ">ana<" in boss.get("/review").html
        for headers in (
            {"Host": "evil.example"},
            {"Host": "127.0.0.1.evil.example"},
            {"Host": "localhost:1.evil.example"},
            {"X-Forwarded-For": "192.0.2.1"},
        ):
            assert boss.get("/review", headers).status == 403
        assert boss.get("/review", {"Host": "[::1]:8640"}).status == 200
        secure = {"Origin": own.url.replace("http", "https")}
        foreign = boss.post("/check", boss.get("/review"), secure)
        assert foreign.status == 403
        golden(foreign.text)
        ask = (
            f"import http.client as h; c = h.HTTPConnection('127.0.0.1', {own.port}); "
            "c.request('GET', '/'); print(c.getresponse().status)"
        )
        become = ["sudo", "-n"] if os.geteuid() else []
        assert "403\n" == subprocess.check_output(
            [*become, "setpriv", "--reuid=nobody", "/usr/bin/python3", "-c", ask],
            text=True,
            cwd="/",
        )


def test_the_token_in_the_printed_address_is_exchanged_for_a_cookie(stack, tmp_path):
    (file := tmp_path / "token").touch(0o600)
    file.write_text("c2VjcmV0+c2VjcmV0/c2VjcmV0=\n")
    token = urllib.parse.quote(file.read_text().strip(), safe="")
    with WebUI(stack, "--as", "ana", "--token-file", str(file), operators=["ana"]) as own:
        assert f"{own.url}/?token={token}\n" in own.process.log()
        ana = own.person("ana")
        refused = [
            ana.get("/"),
            ana.get("/ui.js"),
            ana.get("/?token="),
            ana.get(f"/?token={token}x"),
            ana.request("HEAD", "/"),
            ana.request("POST", f"/check?token={token}", f"token={token}"),
            ana.get(f"/?token={token}", {"Host": "evil.example"}),
        ]
        assert [(page.status, page.headers["Set-Cookie"]) for page in refused] == [(403, None)] * 7
        golden(refused[0].text)

        for path, location in (
            ("/?", "/"),
            ("/jobs?batch=a%26b&q=%C3%A9&", "/jobs?batch=a%26b&q=%C3%A9"),
            ("//evil.example/?", "/evil.example/"),
            ("/%5Cevil.example?", "/%5Cevil.example"),
            ("/%09/evil.example?", "/%09/evil.example"),
        ):
            answer = ana.get(f"{path}token={token}")
            assert (answer.status, answer.headers["Location"]) == (303, location)
        cookie, *attributes = answer.headers["Set-Cookie"].split("; ")
        assert set(attributes) == {"Path=/", "HttpOnly", "SameSite=Lax"}
        assert str(own.port) in cookie.split("=")[0] and "c2VjcmV0" not in cookie
        assert ana.get("/review", {"Cookie": cookie[:-1]}).status == 403

        ana.headers["Cookie"] = f"other=1; {cookie}"
        page = ana.get("/review")
        assert page.status == ana.post("/check", page).status == 200
        assert ana.post("/check", page, token="").status == 403
        assert own.process.log().count("c2VjcmV0%2B") == 1 and "c2VjcmV0+" not in own.process.log()


def test_a_published_cookie_reaches_no_other_port_and_ends_with_its_start(stack, tmp_path):
    (file := tmp_path / "token").touch(0o600)
    file.write_text(token := "a-token-of-some-length")

    def log_in():
        (root,) = re.findall(rf"{own.url}(/\w{{32}})/\?token={token}\n", own.process.log())
        answer = ana.get(f"{root}/review?token={token}")
        assert answer.headers["Location"] == f"{root}/review"
        cookie, *attributes = answer.headers["Set-Cookie"].split("; ")
        assert f"Path={root}/" in attributes
        return root, cookie

    words = ["--as", "ana", "--token-file", str(file), "--published"]
    with WebUI(stack, *words, operators=["ana"]) as own:
        ana = own.person("ana")
        root, ana.headers["Cookie"] = log_in()
        for path in (f"/?token={token}", "/review", f"{root}x/review", f"{root[:-1]}/review", root):
            answer = ana.get(path)
            assert answer.status == 403 and root not in f"{answer.headers}{answer.html}"
        assert ana.get(f"{root}/review", {"Cookie": None}).status == 403

        # Every path in a page is under the root, but a keyboard shortcut is no path.
        for path in ("/", "/review", "/batch?name=access", "/jobs", "/new-batch", "/quality"):
            page = ana.get(root + path)
            page = ana.follow(page) if page.status == 303 else page
            assert page.status == 200 and f'src="{root}/ui.js' in page.html
            outside = re.findall(rf'([\w-]+)="(?!{root}/)/', page.html)
            assert set(outside) <= {"data-key", "value"}
        assert ana.post(f"{root}/check", ana.get(f"{root}/review")).status == 200
        paused = ana.post(f"{root}/batch/pause", ana.get(f"{root}/batch?name=access"))
        assert ana.follow(paused).status == 200
        ana.follow(ana.post(f"{root}/batch/resume", ana.get(f"{root}/batch?name=access")))

        own.process.kill()
        own.start()
        new_root, _ = log_in()
        assert ana.get(f"{root}/review").status == ana.get(f"{new_root}/review").status == 403


def test_a_proxy_connects_through_a_private_socket(stack):
    path = f"{stack.folder}/ui.socket"
    with WebUI(stack, "--socket", path, "--name-header", "Remote-User") as own:
        assert stack.draftmill(*own.command[1:], check=False).returncode == 69
        own.process.kill()
        own.start()
        assert os.stat(path).st_mode & 0o777 == 0o660
        assert status_of(path, "Remote-User: ana") == 200
        assert status_of(path, "X-Reviewer: ana") == 403


def test_a_named_origin_is_the_only_one(stack):
    with WebUI(
        stack, "--secret-file", f"{stack.folder}/ui-secret", "--origin", "https://ui.example"
    ) as own:
        ana = own.person("ana")
        assert [
            ana.post("/check", ana.get("/review"), {"Origin": origin}).status
            for origin in ("https://ui.example", "http://ui.example", own.url)
        ] == [200, 403, 403]


def test_broken_requests_are_refused_without_an_error(stack, ui):
    ana = ui.person("ana")
    page = ana.get("/review")
    for junk in (
        "",
        "-1",
        "9" * 19,
        str(2**63 - 1),
        "' or 1=1 --",
        '{"}',
        "%n%s",
        "\r\nX: y",
        "\0",
        b"\xff",
        "x" * 9000,
    ):
        for field in ("job_no", "decision_id", "draft_no", "verdict"):
            answer = ana.post("/decide", page, **{"verdict": "reject", field: junk})
            assert answer.status in (400, 409)
        for path in ("/undo", "/score", "/check"):
            assert ana.post(path, page, undo=junk, job_no=junk, score=3).status in (400, 404, 409)
        for path in (
            "/review/",
            "/review?after=",
            "/review?batch=",
            "/review?after=1&since=",
            "/sample?job_no=",
        ):
            assert ana.get(path + urllib.parse.quote(junk)).status in (200, 400, 404)
    for language in ("", ",;,", "*", '"}', b"\xff", "ja;q=", "en;q=nan", "en," * 999):
        assert ana.get("/review", {"Accept-Language": language}).status == 200
    for form in ("a=1&a=2", "&".join(map(str, range(2200)))):
        assert ana.request("POST", "/decide", form).status == 400
    olga = ui.person("olga")
    token = {"token": olga.get("/review").form["token"]}
    for path in ("/withdraw", "/rerun", "/evaluate"):
        assert olga.request("POST", path, urllib.parse.urlencode(token)).status == 400
    assert ana.request("POST", "/decide", None, {"Content-Length": 9 << 20}).status == 413
    with pytest.raises(ConnectionError):
        ana.request("POST", "/decide", iter([b"x" * (1 << 20)] * 20))
    assert ana.decide(page, "edit", body="x" * 2_000_001).status == 422
    assert ana.decide(page, "reject", note="x" * 10_001).status == 422
    assert decisions(stack, page.job_no) == []


def test_idle_clients_block_nobody(ui):
    with contextlib.ExitStack() as clients:
        for _ in range(12):
            for _ in range(50):
                clients.enter_context(connect(ui.port)).sendall(b"GET / HT")
            assert ui.person("ana").get("/review").status == 200


def test_without_the_database_the_text_is_kept_and_the_same_form_works_later(stack, ui):
    cy = ui.person("cy")
    page = cy.get("/review?batch=outage")
    stack.stop_pg("fast")
    try:
        answer = cy.decide(page, "edit", body=BODY)
        assert answer.status == 503 and BODY in answer.html and "PostgreSQL" not in answer.html
        answer = cy.get("/review?batch=a%22b")
        assert answer.status == 503 and 'href="?batch=a%22b"' in answer.html
    finally:
        stack.start_pg()
    assert cy.decide(page, "edit", body=BODY).status == 303
    assert decisions(stack, page.job_no) == [("edit",)]
