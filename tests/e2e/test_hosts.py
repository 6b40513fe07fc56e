"""With host=A,B, every kind of connection reaches B, whatever is wrong with A."""
import contextlib
import signal
import socket
import threading

import pytest
from jobs import QUICK_GROUP, QUICK_MODEL, events, job, send, wait_ended
from stack import Stack, free_port, wait_until
from ui import WebUI


def port_of(stack):
    return dict(word.split("=", 1) for word in stack.conninfo.split())["port"]


@pytest.fixture(scope="module")
def stack():
    with Stack() as stack:
        stack.settings.update(QUICK_GROUP)
        stack.start_pg()
        stack.migrate()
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


def both(stack, a, role="draftmill_worker", more="connect_timeout=2"):
    return {
        "DRAFTMILL_DATABASE_CONNINFO": (
            f"host={a[0]},localhost port={a[1]},{port_of(stack)} dbname=postgres user={role} {more}"
        )
    }


TROUBLES = ["drops", "silent", "refuses", "hangs-up", "unknown", "standby"]


@pytest.mark.parametrize("trouble", TROUBLES)
def test_a_worker_and_a_command_reach_the_second_host(stack, standby, trouble):
    with bad_host(trouble, standby) as a:
        stack.draftmill("report", env=both(stack, a, "postgres"))
        worker = stack.start_worker(env=both(stack, a))
        send(stack, job(trouble))
        wait_ended(stack, trouble)
        assert worker.terminate() == 0


@pytest.mark.parametrize("trouble", TROUBLES)
def test_the_web_ui_reaches_the_second_host(stack, standby, trouble, monkeypatch):
    with bad_host(trouble, standby) as a:
        monkeypatch.setattr(
            stack, "conninfo_of", lambda role: both(stack, a, role)["DRAFTMILL_DATABASE_CONNINFO"]
        )
        with WebUI(stack) as ui:
            assert ui.person("ana").get("/").status in (200, 303)


def test_a_running_worker_leaves_a_host_that_goes_silent(stack):
    proxy = stack.start_proxy()
    worker = stack.start_worker(env=both(stack, ("127.0.0.1", proxy.port)))
    wait_until(lambda: events(worker, "worker_ready"))
    proxy.end()
    with socket.create_server(("127.0.0.1", proxy.port), backlog=100):
        send(stack, job("moved"))
        wait_ended(stack, "moved")
    assert worker.terminate() == 0


def test_a_worker_waits_for_a_silent_host_only_once(stack):
    with socket.create_server(("127.0.0.1", 0), backlog=100) as silent:
        worker = stack.start_worker(env=both(stack, silent.getsockname()))
        send(stack, job("once"))
        wait_ended(stack, "once")
        assert worker.terminate() == 0
        silent.setblocking(False)
        silent.accept()[0].close()
        with pytest.raises(BlockingIOError):
            silent.accept()


def test_a_worker_returns_to_the_first_host_when_the_second_fails(stack):
    first, second = stack.start_proxy(), stack.start_proxy()
    conninfo = (
        f"host=127.0.0.1,127.0.0.1 port={first.port},{second.port} dbname=postgres "
        "user=draftmill_worker connect_timeout=2"
    )
    first.child.send_signal(signal.SIGSTOP)
    worker = stack.start_worker(env={"DRAFTMILL_DATABASE_CONNINFO": conninfo})
    wait_until(lambda: events(worker, "worker_ready"))
    first.child.send_signal(signal.SIGCONT)
    second.end()
    send(stack, job("returned"))
    wait_ended(stack, "returned")
    assert worker.terminate() == 0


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
