"""Uploads, reruns and evaluations in the web UI, and how both HTTP servers frame a request."""

import concurrent.futures
import contextlib
import csv
import glob
import gzip
import io
import os
import re
import signal
import socket

import pytest
from golden import golden, without_numbers
from jobs import ends
from stack import PATIENCE_S, free_port, wait_until
from ui import SECRET, WebUI, email, row_counts, run_jobs

pytestmark = pytest.mark.usefixtures("sanitized_commands")

PROFILE = "payment-reminder"
HEADER = "id,invoice_no,customer,email,language,amount_cents,currency,due_date,pay_url,crm_owner\n"


def row(id, amount="124900", address="jonas@example.net"):
    return (
        f"{id},INV-7,Jonas Albrecht,{address},de,{amount},eur,2026-12-01,"
        "https://pay.example.com/7c1e,Okafor\n"
    )


def rows(prefix, n):
    return HEADER + "".join(row(f"{prefix}-{i}") for i in range(n))


def count_jobs(stack, batch):
    return stack.sql("SELECT count(*) FROM draftmill.job WHERE batch = %s", [batch])[0][0]


@pytest.fixture(scope="module")
def ui(stack):
    with WebUI(stack, operators=["olga", "omar"]) as started:
        yield started


@pytest.fixture(scope="module")
def worker(stack):
    stack.metrics_port = free_port()
    return stack.start_worker("--metrics.listen", f"127.0.0.1:{stack.metrics_port}")


@pytest.fixture
def olga(ui):
    return ui.person("olga")


def preview(person, content, **fields):
    return person.follow(person.upload(content, **{"profile": PROFILE, **fields}))


@pytest.fixture(scope="module")
def history(stack, ui, worker):
    """Finished jobs of the profile, from which a preview estimates the cost."""
    olga = ui.person("olga")
    page = preview(olga, rows("history", 3), name="history")
    assert olga.post("/new-batch/start", page, budget="7").status == 303
    wait_until(lambda: len(ends(stack, "history-")) == 3)


def alert(page):
    return page.text_of("[role=alert]")


def test_the_limits_apply_to_the_content_of_a_gzip_file(olga):
    page = preview(
        olga, gzip.compress(rows("packed", 2).replace(",", ";").encode()), file_name="packed.csv.gz"
    )
    assert page.text_of("h1").endswith(" packed") and row_counts(page) == dict(new=2)
    golden(alert(olga.upload(gzip.compress(b"\n" * 2_000_000), profile=PROFILE)))


def test_the_preview_warns_of_rows_without_an_id(olga):
    page = preview(olga, rows("x", 1).replace("id,", "order,", 1))
    golden(alert(page))


def test_the_preview_explains_repeated_rows_and_null_markers(olga):
    page = preview(olga, rows("twice", 1) + row("twice-0") + row("none", address="n/a"))
    assert row_counts(page) == dict(new=1, repeated=1, invalid=1)
    golden(page.text_of("#rows") + "\n" + page.texts_of("tr")[-1])


def test_the_preview_explains_what_a_spreadsheet_has_done(olga):
    north = rows("summed", 2) + "North Total,,,,,249800,,,,\n"
    page = preview(olga, north + row("long", amount="4.5E+11") + "Total rows: 3\n")
    assert row_counts(page) == dict(new=2, invalid=1)
    golden("\n".join(page.texts_of("footer")[:2]) + "\n" + page.texts_of("tr")[-1])


def test_rows_are_numbered_as_in_a_spreadsheet(olga):
    first = row("long").replace("Okafor", '"Okafor\nand Lee"')
    page = preview(olga, f"{HEADER}{first}\n{row('bad', amount='many')}")
    assert re.search(r" 4 bad .* amount_cents ", page.texts_of("tr")[-1])


def test_a_file_becomes_a_held_batch(stack, worker, olga):
    content = (
        rows("may", 3)
        + row("bad", amount="=1+cmd")
        + row("empty", address="")
        + row("may-0", amount="5")
    )
    page = preview(olga, content, file_name="may.csv")
    assert (
        row_counts(page) == dict(new=3, invalid=3)
        and "1.249,00 €" in page.text
        and "1. Dezember 2026" in page.text
        and "$0.90" in page.text
    )
    golden(page.text_of("h1", ".tally", "h2", "tr", "button"))
    assert 'value="on" checked' in page.html and not page.texts_of("[role=alert]")
    link = f"?upload={page.form['upload']}"
    assert "may-1" in olga.get(f"/new-batch/preview{link}&example=1").texts_of("td")
    listed = list(csv.reader(io.StringIO(olga.get(f"/new-batch/rows.csv{link}").html)))
    invalid = [cells[1:3] for cells in listed if cells[0] == "invalid"]
    assert invalid == [["5", "bad"], ["6", "empty"], ["7", "may-0"]]
    assert not stack.sql("SELECT FROM draftmill.batch WHERE batch = 'may'")

    with concurrent.futures.ThreadPoolExecutor() as clicks:
        answers = list(
            clicks.map(
                lambda _: olga.post("/new-batch/start", page, budget="7", hold="on"), range(3)
            )
        )
    assert {answer.headers["Location"] for answer in answers} == {
        f"/batch?name=may&upload={page.form['upload']}"
    }
    wait_until(lambda: count_jobs(stack, "may") == 3)
    assert stack.sql(
        "SELECT budget, draftmill.hold_of(batch) FROM draftmill.batch WHERE batch = 'may'"
    ) == [(7000000, "held")]
    assert stack.sql("SELECT DISTINCT actor FROM draftmill.batch_change WHERE batch = 'may'") == [
        ("olga",)
    ]
    assert "Okafor" not in str(stack.sql("SELECT encode(payload, 'escape') FROM draftmill.job"))

    assert preview(olga, rows("may", 4), file_name="may.csv").text_of("h1").endswith(" may-2")


def test_the_preview_offers_the_batch_api(stack, history, olga):
    page = preview(olga, rows("slow", 1), name="slow")
    golden(without_numbers(page.texts_of(".choice")[-1]))
    page = olga.post("/new-batch/start", page, budget="none", batch_api="on")
    assert 'name="batch_api" value="on" checked' in page.html
    assert olga.post("/new-batch/start", page, budget="1", batch_api="on").status == 303
    wait_until(lambda: count_jobs(stack, "slow") == 1)
    assert stack.sql(
        "SELECT convert_from(payload, 'UTF8')::json ->> 'batch_api' FROM draftmill.job "
        "WHERE batch = 'slow'"
    ) == [("true",)]
    stack.sql("SELECT draftmill.change_batch('slow', 'canceled', null, 'olga')")


def test_a_budget_that_forces_many_rounds_is_refused_with_an_amount(stack, history, olga):
    page = preview(olga, rows("rounds", 40), name="rounds")
    page = olga.post("/new-batch/start", page, budget="0.2", batch_api="on")
    assert page.status == 422
    golden(without_numbers(alert(page)).replace("<cost>", "$N"))  # It is close to a dollar.
    assert not stack.sql("SELECT FROM draftmill.batch WHERE batch = 'rounds'")
    enough = re.findall(r"\$(\d+(?:\.\d+)?)", alert(page))[-1]
    assert olga.post("/new-batch/start", page, budget=enough, batch_api="on").status == 303
    wait_until(lambda: count_jobs(stack, "rounds") == 40)
    stack.sql("SELECT draftmill.change_batch('rounds', 'canceled', null, 'olga')")


def test_a_small_budget_needs_a_second_click(stack, history, olga):
    page = preview(olga, rows("small", 1000), name="small")
    assert (
        row_counts(page) == dict(new=1000) and len(page.texts_of(".big")) == 2
    ), "an estimate beside the maximum"
    assert olga.post("/new-batch/start", page, budget="--wait").status == 422
    page = olga.post("/new-batch/start", page, budget="0.01")
    golden(without_numbers(alert(page)))
    assert olga.post("/new-batch/start", page, budget="0.01").status == 303
    wait_until(lambda: count_jobs(stack, "small") == 1000)


@pytest.mark.parametrize(
    "content",
    [
        b"",
        HEADER,
        rows("x", 1).replace("due_date", "due"),
        row("no") + row("header"),
        rows("x", 1) + "\0",
        rows("é", 1).encode("latin-1"),
        bytes(range(256)) * 99,
        HEADER + '"open',
        b"\n" * 1000001,
        b"x" * (65 << 20),
    ],
    ids=range(10),
)
def test_a_bad_file_stays_on_step_1(olga, content):
    page = olga.upload(content, profile=PROFILE, name="kept")
    assert page.status == 422
    golden(alert(page))
    assert 'value="kept"' in page.html and f'value="{PROFILE}" required checked' in page.html


def test_a_refused_file_is_kept_and_its_profile_is_offered_next_time(ui, olga):
    def choose(page, profile):
        return olga.upload(b"", "", upload=page.form["upload"], profile=profile)

    refused = olga.upload(rows("kept", 1), "kept.csv", profile="customer-letter")
    assert refused.status == 422 and "kept.csv" in refused.text_of("#kept")
    early = olga.post("/new-batch/start", refused, budget="1")
    assert "kept.csv" in olga.follow(early).text_of("#kept")
    assert not ui.person("omar").get(early.headers["Location"]).texts_of("#kept")

    page = olga.follow(choose(refused, PROFILE))
    assert row_counts(page) == dict(new=1) and "Preview kept" in page.text
    assert olga.post("/new-batch/start", page, budget="1").status == 303
    assert "expired" in alert(choose(refused, PROFILE))
    assert f'value="{PROFILE}" required checked' in olga.get("/new-batch").html


def test_files_from_spreadsheets_and_the_sample_file_are_read(olga):
    for content in (
        rows("x", 1).replace(",", ";"),
        rows("x", 1).replace(",", "\t").encode("utf-16"),
        olga.get(f"/new-batch/sample.csv?profile={PROFILE}").html,
    ):
        assert row_counts(preview(olga, content)) == dict(new=1)
    assert olga.get("/new-batch/sample.csv?profile=../draftmill").status == 404


def test_names_are_only_data(stack, worker, olga):
    page = preview(
        olga,
        rows("x", 1).replace("crm_owner", "<i>").replace("Okafor", "<i>"),
        file_name="../../<i>$(id).csv",
    )
    assert "Preview <i>$(id)" in page.text and "<i>" not in page.html
    for name in ("--help", "-h"):
        page = preview(olga, rows(name, 1), name=name)
        assert olga.post("/new-batch/start", page, budget="1").status == 303
        wait_until(lambda: count_jobs(stack, name) == 1)
    for fields in (
        {"profile": "--help"},
        {"profile": None},
        {"profile": PROFILE, "name": "eval:x"},
    ):
        assert olga.upload(rows("x", 1), **fields).status == 422


def test_an_upload_belongs_to_one_operator(ui, olga):
    page, omar, ana = preview(olga, rows("own", 1)), ui.person("omar"), ui.person("ana")
    link = f"/new-batch/preview?upload={page.form['upload']}"
    assert omar.get(link).status == 404 and ana.get(link).status == 403
    assert (
        omar.post(
            "/new-batch/start", omar.get("/new-batch"), budget="1", upload=page.form["upload"]
        ).status
        == 404
    )
    assert ana.upload(rows("x", 1), token="x", profile=PROFILE).status == 403
    assert olga.upload(rows("x", 1), token=None, profile=PROFILE).status == 403
    assert olga.post("/new-batch/discard", page).status == 303
    expired = olga.get(link)
    assert expired.status == 404
    golden(expired.text_of("h1", ".notice"))


def test_pending_uploads_are_bounded(ui, olga):
    links = [olga.upload(rows("x", 1), profile=PROFILE).headers["Location"] for _ in range(5)]
    assert [olga.get(link).status for link in links] == [404, 200, 200, 200, 200]
    pid = ui.process.pid
    assert not "".join(open(path).read() for path in glob.glob(f"/proc/{pid}/task/{pid}/children"))


def test_a_command_ends_when_the_ui_is_killed(stack, worker):
    own = WebUI(stack, operators=["olga"])
    page = preview(own.person("olga"), rows("orphan", 3), file_name="orphan.csv")
    with contextlib.closing(
        stack.connect()
    ) as holder, concurrent.futures.ThreadPoolExecutor() as clicks:
        holder.cursor().execute("BEGIN; LOCK draftmill.submission IN EXCLUSIVE MODE")
        clicks.submit(own.person("olga").post, "/new-batch/start", page, budget="7")
        wait_until(
            lambda: stack.has_lock("relation = 'draftmill.submission'::regclass AND NOT granted")
        )
        (command,) = "".join(
            open(path).read() for path in glob.glob(f"/proc/{own.process.pid}/task/*/children")
        ).split()
        own.process.kill()
        holder.cursor().execute("ROLLBACK")
    wait_until(lambda: not os.path.exists(f"/proc/{command}/exe"))
    assert not stack.sql(
        "SELECT FROM draftmill.submission WHERE batch = 'orphan' AND sent_at IS NOT NULL"
    )


def test_the_ui_outlives_the_process_of_an_upload(stack, worker, ui, olga):
    page = preview(olga, rows("crash", 3), file_name="crash.csv")
    with contextlib.closing(
        stack.connect()
    ) as holder, concurrent.futures.ThreadPoolExecutor() as clicks:
        holder.cursor().execute("BEGIN; LOCK draftmill.submission IN EXCLUSIVE MODE")
        click = clicks.submit(olga.post, "/new-batch/start", page, budget="7")
        wait_until(
            lambda: stack.has_lock("relation = 'draftmill.submission'::regclass AND NOT granted")
        )
        (child,) = "".join(
            open(path).read() for path in glob.glob(f"/proc/{ui.process.pid}/task/*/children")
        ).split()
        assert "olga" not in open(f"/proc/{child}/cmdline").read()
        os.kill(int(child), signal.SIGKILL)
        assert click.result().status == 422
        holder.cursor().execute("ROLLBACK")
    assert olga.post("/new-batch/start", page, budget="7").status == 303
    wait_until(lambda: count_jobs(stack, "crash") == 3)


def test_neither_a_command_nor_a_page_waits_for_a_batch_for_long(stack, worker, olga):
    page = preview(olga, rows("locked", 3), file_name="locked.csv")
    stack.sql("SELECT draftmill.change_batch('other-locked')")
    with contextlib.closing(
        stack.connect()
    ) as holder, concurrent.futures.ThreadPoolExecutor() as clicks:
        holder.cursor().execute(
            "SET idle_in_transaction_session_timeout = '1h'; BEGIN;"
            " SELECT draftmill.change_batch('locked'), draftmill.change_batch('other-locked')"
        )
        answers = [
            clicks.submit(olga.post, "/new-batch/start", page, budget="7"),
            clicks.submit(olga.post, "/batch/pause", page, name="other-locked"),
        ]
        for answer in answers:
            golden(answer.result().text_of("[role=alert]"))


def head(ui, *lines):
    return "\r\n".join(
        [
            "POST /new-batch HTTP/1.1",
            f"Host: 127.0.0.1:{ui.port}",
            f"Origin: {ui.url}",
            f"X-Draftmill-Secret: {SECRET}",
            "X-Reviewer: olga",
            "Content-Type: multipart/form-data; boundary=part",
            *lines,
            "",
            "",
        ]
    ).encode()


def exchange(port, request):
    """Returns all that the server sends until it closes the connection."""
    with socket.create_connection(("127.0.0.1", port), PATIENCE_S) as connection:
        connection.sendall(request)
        return connection.makefile("rb").read()


def test_huge_endless_and_truncated_bodies_are_refused(ui, olga):
    assert exchange(ui.port, head(ui, f"Content-Length: {1 << 40}")).startswith(b"HTTP/1.1 413")
    with socket.create_connection(("127.0.0.1", ui.port), PATIENCE_S) as connection:
        connection.sendall(head(ui, "Transfer-Encoding: chunked"))
        with pytest.raises(ConnectionError):
            for _ in range(400):
                connection.sendall(b"100000\r\n" + b"x" * (1 << 20) + b"\r\n")
    part = b'--part\r\nContent-Disposition: form-data; name="file"; filename="a"\r\n\r\nid\n1\n2\n3'
    nameless = part.replace(b' name="file";', b"") + b"\r\n--part--\r\n"
    for body in (part, part + b"\r\n" + part + b"\r\n--part--\r\n", nameless):
        assert (
            olga.request(
                "POST", "/new-batch", body, {"Content-Type": "multipart/form-data; boundary=part"}
            ).status
            == 400
        )
    answer = exchange(
        ui.port, head(ui, "Content-Length: 5").replace(b"multipart/form-data", b"text/plain")
    )
    assert answer.startswith(b"HTTP/1.1 400") and b"multipart/form-data" in answer


@pytest.mark.parametrize(
    "lengths",
    [
        "Content-Length: 5\r\nTransfer-Encoding: chunked",
        "Content-Length: 5\r\nContent-Length: 50",
        "Content-Length:\r\n 200",
        "Content-Length : 200",
        "Content_Length: 200",
        "Connection: keep-alive",
    ],
)
def test_a_body_never_becomes_a_second_request(stack, ui, worker, lengths):
    wait_until(lambda: "metrics_listening" in worker.log())
    for port in (ui.port, stack.metrics_port):
        get = (
            f"GET /style.css HTTP/1.1\r\nHost: x\r\nX-Draftmill-Secret: {SECRET}\r\nX-Reviewer:"
            " a\r\n"
        )
        body = "0\r\n\r\n" if "Content-Length: 5" in lengths else ""
        answer = exchange(port, f"{get}{lengths}\r\n\r\n{body}{get}\r\n".encode())
        assert answer.count(b"HTTP/1.1 ") == 1 and b"\r\nConnection: close\r\n" in answer


def test_an_operator_starts_an_evaluation_and_a_rerun(stack, worker, olga):
    run_jobs(stack, "june", {}, email())
    form = olga.get("/new-batch")
    fields = {"name": "june", "profile": "customer-email", "sample": "5", "budget": "2"}
    with concurrent.futures.ThreadPoolExecutor() as clicks:  # a double click pays once
        (location,) = set(
            clicks.map(
                lambda _: olga.post("/evaluate", form, **fields).headers["Location"], range(2)
            )
        )
    assert location.startswith("/compare?name=eval")
    for wrong in ({"name": "none"}, {"profile": "none"}, {"sample": "0"}, {"budget": "-1"}):
        assert olga.post("/evaluate", form, **{**fields, **wrong}).status == 422

    golden(olga.follow(olga.post("/rerun", form, name="june")).text_of(".lead"))
    golden(alert(olga.post("/rerun", form, name="--version")))
