"""With host=A,B, every kind of connection reaches B, whatever is wrong with A."""

import contextlib
import os
import signal
import socket
import threading

import pytest
from jobs import QUICK_GROUP, QUICK_MODEL, events, job, send, wait_ended
from patience import Stalled, with_limits
from stack import Stack, free_port, wait_until
from ui import WebUI


def port_of(stack):
    return dict(word.split("=", 1) for word in stack.conninfo.split())["port"]


@pytest.fixture(scope="module")
def stack():
    with Stack() as stack:
        stack.settings.update(QUICK_GROUP)
        stack.start_migrated_pg()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        yield stack


@pytest.fixture(scope="module")
def standby():
    """A standby that follows nobody. It has no schema, so a connection that settles for
    it fails."""
    with Stack() as standby:
        standby.start_pg()
        standby.sql("CREATE ROLE draftmill_worker LOGIN; CREATE ROLE draftmill_reviewer LOGIN")
        standby.stop_pg("fast")
        open(f"{standby.folder}/pg/data/standby.signal", "w").close()
        standby.start_pg()
        yield standby


def hang_up(server):
    """Closes each connection at once, as a proxy in front of a dead server does."""
    with contextlib.suppress(OSError):
        while True:
            server.accept()[0].close()


@contextlib.contextmanager
def bad_host(trouble, standby):
    """Yields the host and port of A."""
    port = free_port()
    with contextlib.ExitStack() as sockets:
        if trouble in ("drops", "silent"):
            sockets.enter_context(
                socket.create_server(("127.0.0.1", port), backlog=0 if trouble == "drops" else 100)
            )
        if trouble == "hangs-up":
            server = sockets.enter_context(socket.create_server(("127.0.0.1", port)))
            sockets.callback(server.shutdown, socket.SHUT_RDWR)
            threading.Thread(target=hang_up, args=[server]).start()
        for _ in range(2 if trouble == "drops" else 0):  # A full backlog drops SYNs.
            filler = sockets.enter_context(socket.socket())
            filler.setblocking(False)
            filler.connect_ex(("127.0.0.1", port))
        yield (
            "no..such.invalid" if trouble == "unknown" else "127.0.0.1",
            port_of(standby) if trouble == "standby" else port,
        )


def both(stack, a, timeout_s, role="draftmill_worker"):
    return {
        "DRAFTMILL_DATABASE_CONNINFO": (
            f"host={a[0]},localhost port={a[1]},{port_of(stack)} dbname=postgres user={role}"
            f" connect_timeout={timeout_s}"
        )
    }


def start(stack, env):
    """Returns a worker that is ready. From then on, it retries a connection that times out."""
    worker = stack.start_worker(env=env)
    wait_until(lambda: events(worker, "worker_ready") or not worker.alive)
    if worker.child.poll() == os.EX_TEMPFAIL:
        raise Stalled(worker.log())
    assert worker.alive, worker.log()
    return worker


def run_and_stop(stack, worker, id):
    send(stack, job(id))
    wait_ended(stack, id)
    assert worker.terminate() == 0


# The timeout that skips a silent host also applies to the good one, which may be slow.
SHORT_S, LONG_S = 2, 30
TIMEOUTS_S = {
    **dict.fromkeys(["drops", "silent"], [SHORT_S, LONG_S]),
    **dict.fromkeys(["refuses", "hangs-up", "unknown", "standby"], [LONG_S]),
}


@pytest.mark.parametrize("trouble", TIMEOUTS_S)
def test_a_worker_and_a_command_reach_the_second_host(stack, standby, trouble):
    def report(timeout_s):
        done = stack.draftmill("report", env=both(stack, a, timeout_s, "postgres"), check=False)
        if done.returncode == os.EX_UNAVAILABLE:
            raise Stalled(done.stderr)
        assert done.returncode == 0, done.stderr

    with bad_host(trouble, standby) as a:
        with_limits(report, *TIMEOUTS_S[trouble])
        worker = with_limits(lambda s: start(stack, both(stack, a, s)), *TIMEOUTS_S[trouble])
        run_and_stop(stack, worker, trouble)


@pytest.mark.parametrize("trouble", TIMEOUTS_S)
def test_the_web_ui_reaches_the_second_host(stack, standby, trouble, monkeypatch):
    def attempt(timeout_s):
        monkeypatch.setattr(
            stack,
            "conninfo_of",
            lambda role: both(stack, a, timeout_s, role)["DRAFTMILL_DATABASE_CONNINFO"],
        )
        try:
            ui = WebUI(stack)
        except AssertionError as error:
            raise Stalled(f"the web UI did not start: {error}") from error
        with ui:
            status = ui.person("ana").get("/").status
        if status == 503:
            raise Stalled("the web UI has no connection")
        assert status in (200, 303)

    with bad_host(trouble, standby) as a:
        with_limits(attempt, *TIMEOUTS_S[trouble])


def test_a_running_worker_leaves_a_host_that_goes_silent(stack):
    proxy = stack.start_proxy()
    a = "127.0.0.1", proxy.port
    worker = with_limits(lambda s: start(stack, both(stack, a, s)), SHORT_S, LONG_S)
    proxy.end()
    with socket.create_server(a, backlog=100):
        send(stack, job("moved"))
        wait_ended(stack, "moved")
    assert worker.terminate() == 0


def test_a_worker_waits_for_a_silent_host_only_once(stack):
    def attempt(timeout_s):
        with socket.create_server(("127.0.0.1", 0), backlog=100) as silent:
            worker = start(stack, both(stack, silent.getsockname(), timeout_s))
            run_and_stop(stack, worker, f"once-{timeout_s}")
            silent.setblocking(False)
            silent.accept()[0].close()
            with contextlib.suppress(BlockingIOError):
                silent.accept()[0].close()
                raise Stalled("the worker tried the silent host again")

    with_limits(attempt, SHORT_S, LONG_S)


def test_a_worker_returns_to_the_first_host_when_the_second_fails(stack):
    def start_with(timeout_s):
        conninfo = (
            f"host=127.0.0.1,127.0.0.1 port={first.port},{second.port} dbname=postgres "
            f"user=draftmill_worker connect_timeout={timeout_s}"
        )
        return start(stack, {"DRAFTMILL_DATABASE_CONNINFO": conninfo})

    first, second = stack.start_proxy(), stack.start_proxy()
    first.child.send_signal(signal.SIGSTOP)
    worker = with_limits(start_with, SHORT_S, LONG_S)
    first.child.send_signal(signal.SIGCONT)
    second.end()
    run_and_stop(stack, worker, "returned")


def test_the_error_names_each_host(stack, standby):
    with bad_host("silent", standby) as (host, port):
        conninfo = f"host={host},no..such.invalid port={port}"
        done = stack.draftmill(
            "report",
            env={"DRAFTMILL_DATABASE_CONNINFO": conninfo, "PGCONNECT_TIMEOUT": "1"},
            check=False,
        )
    assert (
        done.returncode == 69 and f'"{host}"' in done.stderr and '"no..such.invalid"' in done.stderr
    )


@pytest.mark.parametrize("attrs", ["any", "standby", "prefer-standby"])
def test_target_session_attrs_can_ask_for_the_standby(stack, standby, attrs):
    ports = [port_of(standby), port_of(stack)][:: 1 if attrs == "any" else -1]
    conninfo = (
        f"host=127.0.0.1,127.0.0.1 port={','.join(ports)} dbname=postgres user=postgres"
        f" target_session_attrs={attrs}"
    )
    assert (
        "draftmill migrate"
        in stack.draftmill(
            "report", env={"DRAFTMILL_DATABASE_CONNINFO": conninfo}, check=False
        ).stderr
    )


def test_hosts_may_come_from_a_service_file(stack, standby, tmp_path):
    (tmp_path / "services").write_text(
        f"[pair]\nhost=127.0.0.1,127.0.0.1\nport={port_of(standby)},{port_of(stack)}\n"
    )
    stack.draftmill(
        "report",
        env={
            "DRAFTMILL_DATABASE_CONNINFO": "service=pair dbname=postgres user=postgres",
            "PGSERVICEFILE": f"{tmp_path}/services",
        },
    )
