"""Provider connections: a gateway with a private CA, authenticated proxies, and key rotation."""

import base64
import contextlib
import http.server
import json
import socket
import socketserver
import ssl
import subprocess
import threading
import time
import urllib.request

import pytest
from golden import golden
from jobs import events, job, send, wait_ended
from stack import PATIENCE_S, own_config, wait_until

PROXY_USER = "drafter:p%40ss word"


def openssl(folder, *words):
    subprocess.run(["openssl", *words], cwd=folder, check=True, capture_output=True)


def certificate(folder, name, common_name):
    """NAME.pem with key and certificate, signed by ca.crt."""
    openssl(
        folder,
        "req",
        "-newkey",
        "rsa:2048",
        "-nodes",
        "-keyout",
        f"{name}.key",
        "-out",
        f"{name}.csr",
        "-subj",
        f"/CN={common_name}",
    )
    (folder / f"{name}.ext").write_text(f"subjectAltName=DNS:{common_name},DNS:models.localhost\n")
    openssl(
        folder,
        "x509",
        "-req",
        "-in",
        f"{name}.csr",
        "-CA",
        "ca.crt",
        "-CAkey",
        "ca.key",
        "-CAcreateserial",
        "-days",
        "2",
        "-out",
        f"{name}.crt",
        "-extfile",
        f"{name}.ext",
    )
    (folder / f"{name}.pem").write_text(
        (folder / f"{name}.key").read_text() + (folder / f"{name}.crt").read_text()
    )


@pytest.fixture(scope="module")
def pki(tmp_path_factory):
    folder = tmp_path_factory.mktemp("pki")
    openssl(
        folder,
        "req",
        "-x509",
        "-newkey",
        "rsa:2048",
        "-nodes",
        "-keyout",
        "ca.key",
        "-out",
        "ca.crt",
        "-days",
        "2",
        "-subj",
        "/CN=our CA",
        "-addext",
        "basicConstraints=critical,CA:TRUE",
    )
    certificate(folder, "server", "models.test")
    certificate(folder, "client", "a worker")
    return folder


class Gateway(http.server.ThreadingHTTPServer):
    """A TLS gateway to the simulated model, for clients with a certificate of our CA.

    `asked` lists its requests. It accepts the API keys in `keys`, or any key if that is None.
    """

    def __init__(self, pki, model_url):
        gateway, self.asked, self.keys, self.n_refused = self, [], None, 0

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                gateway.asked.append((self.path, dict(self.headers)))
                body = self.rfile.read(int(self.headers["Content-Length"]))
                key = self.headers["api-key"]
                if gateway.keys is not None and key not in gateway.keys:
                    gateway.n_refused += 1
                    self.answer(
                        401,
                        json.dumps(
                            {"error": {"message": f"no such key: {key}", "code": "invalid_api_key"}}
                        ).encode(),
                    )
                    return
                ask = urllib.request.Request(
                    f"{model_url}/v1/chat/completions",
                    body,
                    {"Content-Type": "application/json", "Authorization": "Bearer test-key"},
                )
                with urllib.request.urlopen(ask, timeout=PATIENCE_S) as answer:
                    self.answer(200, answer.read())

            def answer(self, status, text):
                self.send_response(status)
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text)

            def log_message(self, *_):
                pass

        super().__init__(("127.0.0.1", 0), Handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(pki / "server.pem")
        context.load_verify_locations(pki / "ca.crt")
        context.verify_mode = ssl.CERT_REQUIRED
        self.socket = context.wrap_socket(
            self.socket, server_side=True, do_handshake_on_connect=False
        )
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close_request(self, request):
        """Reads to the end first, because closing with unread data sends a reset, which can
        overtake a TLS alert."""
        with request, contextlib.suppress(OSError):
            while request.recv(65536):
                pass


def join(here, there):
    """Copies both ways until both ends have closed."""

    def copy(source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_WR)

    back = threading.Thread(target=copy, args=(there, here), daemon=True)
    back.start()
    copy(here, there)
    back.join()


class SocksProxy(socketserver.ThreadingTCPServer):
    """A SOCKS 5 proxy with a password (RFC 1928, RFC 1929). Every name leads to this machine."""

    daemon_threads = True

    def __init__(self):
        asked = self.asked = []

        class Handler(socketserver.StreamRequestHandler):
            def text(self):
                return self.rfile.read(self.rfile.read(1)[0])

            def handle(self):
                assert self.rfile.read(1) == b"\5" and 2 in self.text()
                self.wfile.write(b"\5\2")
                assert self.rfile.read(1) == b"\1"
                known = self.text() + b":" + self.text() == PROXY_USER.encode()
                self.wfile.write(b"\1\0" if known else b"\1\1")
                if not known:
                    return
                assert self.rfile.read(4) == b"\5\1\0\3"  # connect to a name
                name, port = self.text(), int.from_bytes(self.rfile.read(2), "big")
                asked.append(name.decode())
                with socket.create_connection(("127.0.0.1", port)) as there:
                    self.wfile.write(b"\5\0\0\1" + bytes(6))
                    join(self.connection, there)

        super().__init__(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()


class ConnectProxy(http.server.ThreadingHTTPServer):
    """An HTTP proxy for CONNECT, with a password. Every name leads to this machine.

    With a certificate, it listens by TLS.
    """

    def __init__(self, certificate=None):
        asked = self.asked = []
        wanted = "Basic " + base64.b64encode(PROXY_USER.encode()).decode()

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_CONNECT(self):
                known = self.headers.get("Proxy-Authorization") == wanted
                asked.append((self.path, known))
                if not known:
                    self.send_response(407)
                    self.send_header("Proxy-Authenticate", "Basic")
                    self.send_header("Content-Length", "0")
                    self.end_headers()
                    return
                with socket.create_connection(
                    ("127.0.0.1", int(self.path.rsplit(":", 1)[1]))
                ) as there:
                    self.send_response(200)
                    self.end_headers()
                    join(self.connection, there)

            def log_message(self, *_):
                pass

        super().__init__(("127.0.0.1", 0), Handler)
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate)
            self.socket = context.wrap_socket(
                self.socket, server_side=True, do_handshake_on_connect=False
            )
        threading.Thread(target=self.serve_forever, daemon=True).start()


@pytest.fixture(scope="module")
def gateway(pki, stack):
    gateway = Gateway(pki, stack.model.url)
    yield gateway
    gateway.shutdown()


@pytest.fixture(scope="module")
def proxy():
    proxy = ConnectProxy()
    yield proxy
    proxy.shutdown()


@pytest.fixture
def way(gateway, proxy, pki):
    """A function that returns the environment for calls through the proxy and the gateway.

    `without` leaves settings out, and `env` changes them.
    """
    gateway.asked.clear()
    gateway.keys, gateway.n_refused = None, 0
    proxy.asked.clear()

    def way(without=(), **env):
        settings = {
            "BASE_URL": f"https://models.test:{gateway.server_port}",
            "AUTH_HEADER": "api-key: {key}",
            "HEADERS": "X-Team: letters",
            "PATH": "/openai/deployments/{model}/chat/completions?api-version=2024-10-21",
            "CA_FILE": str(pki / "ca.crt"),
            "CLIENT_CERT": str(pki / "client.pem"),
            "PROXY": f"http://127.0.0.1:{proxy.server_port}",
            "PROXY_KEY": "env:OUR_PROXY_USER",
        }
        env = {
            (
                name
                if name.isupper() and name.startswith(("OPENAI", "OUR_", "DRAFTMILL"))
                else f"DRAFTMILL_PROVIDERS_OPENAI_{name}"
            ): str(value)
            for name, value in {**settings, **env}.items()
            if name not in without
        }
        return {"OPENAI_API_KEY": "test-key", "OUR_PROXY_USER": PROXY_USER, **env}

    return way


@pytest.fixture
def ask(stack, way):
    """Runs `try` on a job with these settings."""

    def ask(without=(), **env):
        return stack.draftmill(
            "try",
            "--profile",
            "customer-letter",
            "-",
            input=json.dumps(job("p-1")),
            env=way(without, **env),
            check=False,
        )

    return ask


def test_a_job_passes_by_proxy_private_ca_client_certificate_and_azures_path(ask, gateway, proxy):
    done = ask()
    assert done.returncode == 0, done.stdout[-2000:] + done.stderr[-2000:]
    paths = [path for path, _ in gateway.asked]
    assert paths == [
        "/openai/deployments/gpt-6.2-sol/chat/completions?api-version=2024-10-21",
        "/openai/deployments/gpt-6-luna/chat/completions?api-version=2024-10-21",
    ]
    for _, headers in gateway.asked:
        assert headers["api-key"] == "test-key" and headers["X-Team"] == "letters"
        assert "Authorization" not in headers and "Proxy-Authorization" not in headers
    assert proxy.asked and all(known for _, known in proxy.asked)
    for secret in ("test-key", "p%40ss"):
        assert secret not in done.stdout + done.stderr


def test_a_server_of_an_unknown_ca_gets_nothing_and_no_job_fails(stack, way, gateway):
    done = stack.draftmill(
        *("try", "--verbose", "--profile", "customer-letter", "-"),
        input=json.dumps(job("p-1")),
        env=way(["CA_FILE"]) | {"TEST_SPEEDUP": "20"},
        check=False,
    )
    log = done.stdout + done.stderr
    assert done.returncode == 75 and log.count(": unsent") >= 2, log
    assert "providers.openai.ca_file" in done.stderr and "finish" not in log and not gateway.asked


@pytest.mark.parametrize(
    "without, env, told",
    [(["CLIENT_CERT"], {}, "ertificate"), ([], {"OUR_PROXY_USER": "drafter:wrong"}, "407")],
)
def test_the_server_that_rejects_the_request_is_identified(ask, gateway, without, env, told):
    done = ask(without, **env)
    assert done.returncode == 78 and ": credentials" in done.stderr and told in done.stderr
    assert not done.stdout and not gateway.asked


def test_a_proxy_can_be_socks(ask, gateway):
    socks = SocksProxy()
    done = ask(PROXY=f"socks5h://127.0.0.1:{socks.server_address[1]}")
    assert (
        done.returncode == 0
        and socks.asked
        and set(socks.asked) == {"models.test"}
        and len(gateway.asked) == 2
    )
    gateway.asked.clear()
    done = ask(
        PROXY=f"socks5h://127.0.0.1:{socks.server_address[1]}", OUR_PROXY_USER="drafter:wrong"
    )
    assert done.returncode == 78 and ": credentials" in done.stderr and not gateway.asked
    socks.shutdown()


def test_a_proxy_can_be_reached_by_tls(ask, gateway, pki):
    by_tls = ConnectProxy(pki / "server.pem")
    done = ask(PROXY=f"https://models.localhost:{by_tls.server_port}")
    assert (
        done.returncode == 0
        and by_tls.asked
        and all(known for _, known in by_tls.asked)
        and len(gateway.asked) == 2
    )
    by_tls.shutdown()


def test_the_environments_proxy_counts_where_the_settings_name_none(
    ask, gateway, proxy, monkeypatch
):
    monkeypatch.setenv("https_proxy", f"http://127.0.0.1:{proxy.server_port}")
    done = ask(["PROXY"])
    assert done.returncode == 0 and len(gateway.asked) == 2 and proxy.asked
    proxy.asked.clear()
    monkeypatch.setenv("no_proxy", "*")  # The next name resolves to localhost without DNS.
    assert (
        ask(["PROXY"], BASE_URL=f"https://models.localhost:{gateway.server_port}").returncode == 0
    )
    assert len(gateway.asked) == 4 and not proxy.asked


def found(stack, env):
    """Returns the findings of `check config` about providers."""
    done = stack.draftmill("check", "config", "--json", env=env, check=False)
    assert "test-key" not in done.stdout + done.stderr and "p%40ss" not in done.stdout + done.stderr
    return json.loads(done.stdout)["problems"]


def test_check_config_tests_the_whole_route(stack, way, gateway, proxy):
    assert found(stack, way()) == []
    assert proxy.asked and gateway.asked


@pytest.mark.parametrize(
    "without, env, told",
    [
        (["PROXY"], {"BASE_URL": "https://none.invalid/v1"}, "none.invalid"),
        ([], {"PROXY": "http://127.0.0.1:1"}, "127.0.0.1 port 1"),
        (["CA_FILE"], {}, "providers.openai.ca_file"),
        ([], {"CA_FILE": "client.key"}, "client.key"),
        ([], {"CLIENT_CERT": "mixed.pem"}, "key"),
        ([], {"OUR_PROXY_USER": "drafter:wrong"}, "407"),
        ([], {"OUR_PROXY_USER": "nobody"}, "USER:PASSWORD"),
        ([], {"KEY": "file:/none/key"}, "/none/key"),
        ([], {"PROXY": "http://me:test-key@proxy.test:3128"}, "proxy_key"),
    ],
)
def test_check_config_reports_what_blocks_the_route(
    stack, way, pki, gateway, without, env, told, monkeypatch
):
    monkeypatch.setenv("no_proxy", "*")  # applies only if the settings name no proxy
    (pki / "mixed.pem").write_text(
        (pki / "server.key").read_text() + (pki / "client.crt").read_text()
    )
    env = {
        name: str(pki / value) if value.startswith(("client.", "mixed.")) else value
        for name, value in env.items()
    }
    problems = found(stack, way(without, **env))
    assert problems and all("providers.openai" in line and told in line for line in problems)
    assert not gateway.asked


def by_command(folder, *words):
    """The path of settings whose key is what this command prints."""
    config = own_config(folder)
    with open(config) as file:
        text = file.read()
    with open(config, "w") as file:
        file.write(text.replace(" key: env:OPENAI_API_KEY", f" key: {json.dumps(words)}"))
    return config


def test_check_config_runs_the_command_for_the_key(stack, way, tmp_path):
    env = way(DRAFTMILL_CONFIG=by_command(tmp_path, "sh", "-c", "echo test-key; exit 7"))
    golden("\n".join(found(stack, env)))


# --- key rotation while a worker runs


@pytest.fixture
def tokens(stack, gateway, tmp_path):
    """A command that prints the given token and counts its runs. No log may show a token."""

    class Tokens:
        runs, text, script, seen = tmp_path / "runs", tmp_path / "text", tmp_path / "token", []
        config = by_command(tmp_path, "sh", str(script))

        def give(self, token, **end):
            self.seen.append(token)
            (tmp_path / "new").write_text(json.dumps({"token": token, **end}))
            (tmp_path / "new").rename(self.text)

        def n_runs(self):
            return len(self.runs.read_text().splitlines())

    tokens = Tokens()
    tokens.script.write_text(f'token=$(cat {tokens.text}); echo >>{tokens.runs}; echo "$token"\n')
    yield tokens
    for worker in stack.workers:
        worker.kill()
    stack.bury(*stack.workers)
    kept = "".join(worker.log() for worker in stack.workers) + str(
        stack.sql("SELECT a::text FROM draftmill.attempt a")
    )
    for secret in (*tokens.seen, "p%40ss"):
        assert secret not in kept


def pass_job(stack, id):
    send(stack, job(id))
    assert wait_ended(stack, id) == {id: ("passed", "no_issues")}


def keys_of(gateway):
    return [headers["api-key"] for _, headers in gateway.asked]


def test_a_token_is_renewed_before_it_expires(stack, way, gateway, tokens):
    tokens.give("token-one", expires_in=25)  # renewed after 20 s
    worker = stack.start_worker(env=way(DRAFTMILL_CONFIG=tokens.config))
    wait_until(tokens.runs.exists)
    tokens.give("token-two", expires_in=3600)
    pass_job(stack, "renew-1")
    wait_until(lambda: tokens.n_runs() == 2)
    pass_job(stack, "renew-2")
    assert keys_of(gateway)[0] == "token-one" and keys_of(gateway)[-1] == "token-two"
    assert tokens.n_runs() == 2
    assert worker.terminate() == 0
    assert not events(worker, "call_failed") and not events(worker, "credential_failed")


def test_a_worker_without_a_token_at_startup_exits_as_restartable(stack, way, tmp_path):
    """The status is not 78, because systemd would not restart the worker after that."""
    worker = stack.start_worker(
        env=way(DRAFTMILL_CONFIG=by_command(tmp_path, "sh", "-c", "echo sealed >&2; exit 1"))
    )
    assert worker.wait() == 75
    assert "providers.openai: key: " in worker.log() and "sealed" in worker.log()


def test_a_token_is_renewed_once_after_a_401(stack, way, gateway, tokens):
    tokens.give("token-alpha")
    worker = stack.start_worker(env=way(DRAFTMILL_CONFIG=tokens.config))
    pass_job(stack, "once-1")
    gateway.keys = ["token-bravo"]
    tokens.give("token-bravo")
    pass_job(stack, "once-2")
    assert gateway.n_refused == 1 and tokens.n_runs() == 2
    assert [line["class"] for line in events(worker, "call_failed")] == ["credentials"]
    # The next token is rejected too, and no other is available, so its job waits for an operator.
    gateway.keys = []
    send(stack, job("once-3"))
    wait_until(lambda: len(events(worker, "probe")) >= 2)
    time.sleep(1)
    assert (
        tokens.n_runs() == 2
        and stack.sql(
            "SELECT 1 FROM draftmill.job JOIN draftmill.outcome USING (job_no) WHERE id = 'once-3'"
        )
        == []
    )
    gateway.keys = ["token-bravo"]
    assert wait_ended(stack, "once-3") == {"once-3": ("passed", "no_issues")}
    assert worker.terminate() == 0


def test_a_key_file_is_rotated_under_a_worker(stack, way, gateway, tokens, tmp_path):
    key, login = tmp_path / "key", tmp_path / "login"
    tokens.seen += ["key-of-old", "key-of-now"]
    key.write_text("key-of-old\n")
    login.write_text(PROXY_USER + "\n")
    worker = stack.start_worker(env=way(KEY=f"file:{key}", PROXY_KEY=f"file:{login}"))
    pass_job(stack, "file-1")
    gateway.keys = ["key-of-now"]
    key.write_text("key-of-now\n")
    pass_job(stack, "file-2")
    assert worker.terminate() == 0
    assert gateway.n_refused <= 1 and keys_of(gateway)[-1] == "key-of-now"


@pytest.mark.parametrize(
    "name, value, told",
    [
        ("PROXY", "http://me:secret@proxy.test:3128", "proxy_key"),
        ("PROXY", "proxy.test:3128", "http://HOST:PORT"),
        ("PATH", "openai", "providers.openai.path"),
        ("AUTH_HEADER", "api-key: secret", "api-key: {key}"),
        ("KEY", "secret", "env:VARIABLE, file:PATH"),
        ("HEADERS", "X-Team", "Name: value"),
        ("PROXY_KEY", "env:NOT_SET_ANYWHERE", "NOT_SET_ANYWHERE"),
    ],
)
def test_an_invalid_route_is_reported_before_it_is_used(stack, name, value, told):
    env = {f"DRAFTMILL_PROVIDERS_OPENAI_{name}": value, "OPENAI_API_KEY": "k"}
    done = stack.draftmill(
        "try",
        "--profile",
        "customer-letter",
        "-",
        input=json.dumps(job("p-2")),
        env=env,
        check=False,
    )
    assert done.returncode == 78 and told in done.stderr and "secret" not in done.stderr
