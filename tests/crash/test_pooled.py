"""Workers take over each other's jobs behind a session pooler or a proxy, and end no
other session."""

import contextlib

import psycopg2
import pytest
from crashes import assert_consistent, end, jobs_of, ready, wait_all_ended
from jobs import events, send
from poolers import one_to_one_proxy, start_pgbouncer
from stack import HELD_MS, Proxy, wait_until

N_JOBS = 4
PGBOUNCERS = {
    "pgbouncer": {},
    "careless-pgbouncer": {"server_reset_query": "", "application_name_add_host": 1},
}


@pytest.fixture(params=[*PGBOUNCERS, "proxy"])
def way(request, stack):
    if request.param == "proxy":
        with one_to_one_proxy(stack) as way:
            yield way
    else:
        yield start_pgbouncer(stack, "session", **PGBOUNCERS[request.param])


def start(stack, way):
    return ready(
        stack.start_worker(
            env={"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_worker") + way}
        )
    )[0]


def start_busy(stack, way, prefix):
    """Returns a worker that has calls in flight, and its jobs."""
    stack.model.control(latency_ms=HELD_MS)
    worker, batch = start(stack, way), jobs_of(prefix, *["clean"] * N_JOBS)
    send(stack, *batch)
    wait_until(lambda: stack.model.stats()["in_flight"] == N_JOBS, what="calls in flight")
    return worker, batch


def sessions_of(stack, worker, condition="true"):
    name = f"^draftmill-.*/{events(worker, 'worker_ready')[0]['worker_id']}$"
    return {
        pid
        for (pid,) in stack.sql(
            f"SELECT pid FROM pg_stat_activity WHERE application_name ~ %s AND {condition}", [name]
        )
    }


def test_those_who_inherit_a_killed_workers_sessions_keep_them(stack, way, request):
    killed, batch = start_busy(stack, way, request.node.callspec.id + "-killed")
    sessions = sessions_of(stack, killed)
    killed.kill()
    with contextlib.ExitStack() as connections:
        heirs = {}
        for _ in range(2):  # The successor gets the other sessions.
            connection = psycopg2.connect(stack.conninfo_of("draftmill_worker") + way)
            cursor = connections.enter_context(contextlib.closing(connection)).cursor()
            cursor.execute("SELECT pg_backend_pid()")
            heirs[cursor.fetchone()[0]] = cursor
        assert bool(sessions & set(heirs)) == ("pgbouncer" in request.node.name)
        successor = start(stack, way)
        stack.bury(killed)
        stack.model.control(latency_ms=5)
        wait_all_ended(stack, batch)
        for pid, cursor in heirs.items():
            cursor.execute("SELECT pg_backend_pid()")
            assert cursor.fetchall() == [(pid,)]
    assert not events(successor, "coordinator_down") and not events(successor, "coordinator_error")
    end(successor)
    assert_consistent(stack, batch, lost=N_JOBS)


def test_a_worker_that_hangs_in_a_commit_is_terminated_and_fenced(stack, way, request):
    port = dict(word.split("=") for word in way.split())["port"]
    proxy = stack._own(Proxy(stack.folder, f"127.0.0.1:{port}", "draftmill-trail"))
    stopped, batch = start_busy(
        stack, f" host=127.0.0.1 port={proxy.port}", request.node.callspec.id + "-stopped"
    )
    proxy.arm("hold", "before_sync", ms=HELD_MS)
    stack.model.control(latency_ms=5)
    wait_until(
        lambda: sessions_of(
            stack, stopped, "backend_xid IS NOT NULL AND application_name ~ 'trail'"
        ),
        what="an open commit",
    )
    stopped.sigstop()
    successor = start(stack, way)
    stack.bury(stopped)
    wait_all_ended(stack, batch)
    assert not sessions_of(stack, stopped)
    stopped.sigcont()
    assert stopped.wait() == 75
    end(successor)
    assert_consistent(stack, batch, lost=N_JOBS)
