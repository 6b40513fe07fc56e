"""Outages and rebalances must not cause double payments, wrong charges or stalls."""
import contextlib
import os
import signal
import time

import pytest
from crashes import assert_consistent, crash_stack, end, jobs_of, n_inputs, ready, wait_all_ended
from jobs import count, events, send
from stack import HELD_MS, wait_until

LEASE_S = 8  # A worker that is stalled for this long exits.
LEASE = f"--worker.lease_timeout_ms={1000 * LEASE_S}"


@pytest.fixture
def stack():
    with crash_stack() as started:
        yield started


def hold_calls(stack):
    """Sends jobs and returns them when each has a call in flight."""
    batch = jobs_of("held", *["clean"] * 24)
    stack.model.control(latency_ms=HELD_MS)
    send(stack, *batch)
    wait_until(lambda: stack.model.stats()["in_flight"] == len(batch), what="calls in flight")
    return batch


def assert_all_survive(stack, workers, batch):
    wait_all_ended(stack, batch)
    assert count(stack, "worker WHERE end_reason = 'lease'") == 0
    end(*workers)
    assert n_inputs(stack, "resumed") == 0
    assert_consistent(stack, batch, lost=0)


@contextlib.contextmanager
def frozen(pids):
    """Suspends processes of this test, so that their connections stay open but silent."""
    try:
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        yield
    finally:
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGCONT)


def is_stopped(pid):
    with open(f"/proc/{pid}/stat") as stat:
        return stat.read().rpartition(")")[2].split()[0] == "T"


@contextlib.contextmanager
def frozen_heartbeat(stack, worker):
    """Stops the server process of the worker's heartbeat connection between two transactions.

    Within a transaction it would keep its locks, and so block other connections too.
    """
    name = f"draftmill-heartbeat/{events(worker, 'worker_ready')[0]['worker_id']}"
    ((pid,),) = stack.sql("SELECT pid FROM pg_stat_activity WHERE application_name = %s", [name])
    while True:
        with frozen([pid]):
            wait_until(lambda: is_stopped(pid), every_s=0.005, what="a stopped server process")
            if stack.sql("SELECT FROM pg_stat_activity WHERE pid = %s AND state = 'idle'", [pid]):
                yield
                return
        time.sleep(0.05)


# --- database outages


def test_a_new_worker_does_not_fence_workers_that_are_reconnecting(stack):
    """The proxy blocks the old workers until the new one has seen their expired leases."""
    direct = {"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_worker")}
    stack.start_proxy()
    workers = ready(*(stack.start_worker(LEASE) for _ in range(3)))
    batch = hold_calls(stack)
    with frozen([stack.proxy.pid]):
        stack.stop_pg()
        stack.model.control(latency_ms=5)  # The responses arrive and cannot be stored.
        time.sleep(LEASE_S + 1)
        stack.start_pg()
        workers += ready(stack.start_worker(LEASE, env=direct))
        time.sleep(1)
    assert_all_survive(stack, workers, batch)


def test_a_worker_may_take_longer_than_a_lease_to_reconnect(stack):
    quick = stack.start_worker(LEASE)
    stack.start_proxy()
    workers = ready(quick, stack.start_worker(LEASE))
    batch = hold_calls(stack)
    with frozen([stack.proxy.pid]):
        stack.stop_pg()
        stack.model.control(latency_ms=5)
        time.sleep(LEASE_S + 1)
        stack.start_pg()
        wait_until(
            lambda: [line["connection"] for line in events(quick, "coordinator_up")].count(
                "heartbeat"
            )
            > 1,
            what="the first worker",
        )
        time.sleep(LEASE_S + 2)
    assert_all_survive(stack, workers, batch)


def test_a_database_that_hangs_is_an_outage_too(stack):
    """No connection breaks. One worker's heartbeat is answered a second before the other's."""
    workers = ready(*(stack.start_worker(LEASE) for _ in range(2)))
    batch = hold_calls(stack)
    with frozen_heartbeat(stack, workers[0]):
        with frozen_heartbeat(stack, workers[1]):
            stack.model.control(latency_ms=5)
            time.sleep(LEASE_S + 1)
        time.sleep(1)
    assert_all_survive(stack, workers, batch)


# --- only what may have been sent is charged


def assert_the_successor_charges_nothing(stack, dead, batch):
    stack.bury(dead)
    successor = stack.start_worker()
    wait_all_ended(stack, batch)
    end(successor)
    assert stack.sql(
        "SELECT count(*) > 0, sum(lost), sum(cost_micro_usd) FROM draftmill.step "
        "WHERE input = 'resumed'"
    ) == [(True, 0, 0)]
    assert_consistent(stack, batch, lost=0)


def test_refused_calls_cost_nothing_after_a_kill(stack):
    batch = jobs_of("refused", *["clean"] * 27)
    stack.model.control("503", retry_after="30")
    worker = stack.start_worker()
    send(stack, *batch)
    wait_until(lambda: count(stack, "v_failure") == len(batch), what="a stored end of each attempt")
    worker.kill()
    stack.model.control("none")
    assert_the_successor_charges_nothing(stack, worker, batch)


def test_a_worker_without_a_lease_leaves_no_intent(stack):
    """The worker stores the drafts, but must not call the critic."""
    (worker,) = ready(stack.start_worker(LEASE))
    batch = hold_calls(stack)
    # The worker would abandon a frozen connection and renew its lease, so lock the lease instead.
    with contextlib.closing(stack.connect()) as holder:
        holder.cursor().execute(
            "BEGIN; SET LOCAL idle_in_transaction_session_timeout = 0; "
            "SELECT FROM draftmill.worker_lease FOR UPDATE"
        )
        time.sleep(LEASE_S + 1)
        stack.model.control(latency_ms=5)
        wait_until(lambda: count(stack, "draft") == len(batch), what="the drafts")
        worker.kill()
    assert_the_successor_charges_nothing(stack, worker, batch)


def test_a_worker_that_stops_withdraws_the_intents_it_has_not_used(stack):
    """SIGTERM comes while the commit with the intent waits for a lock."""
    (worker,) = ready(stack.start_worker())
    batch = jobs_of("stopped", "clean")
    with contextlib.closing(stack.connect()) as holder:
        holder.cursor().execute("BEGIN; LOCK draftmill.job_key")
        send(stack, *batch)
        wait_until(
            lambda: stack.sql(
                "SELECT FROM pg_stat_activity WHERE wait_event_type = 'Lock' "
                "AND application_name ~ '^draftmill-trail'"
            ),
            what="the commit",
        )
        worker.send(signal.SIGTERM)
        wait_until(lambda: events(worker, "worker_stopping"))
    assert worker.wait() == 0
    assert stack.model.stats()["requests"] == 0
    assert_the_successor_charges_nothing(stack, worker, batch)


# --- rebalances


def test_work_continues_while_the_group_waits_for_a_killed_member(stack):
    """Each worker runs two jobs at a time, so intake must continue during the rebalance."""

    def start():
        return stack.start_worker(
            "--worker.max_in_flight=2", "--kafka.options.session.timeout.ms=14000"
        )

    workers = [start() for _ in range(3)]
    wait_until(lambda: all(events(worker, "partition_assigned") for worker in workers))
    stack.model.control(latency_ms=250)
    batch = jobs_of("flow", *["clean"] * 400)
    for partition in range(8):
        send(stack, *batch[partition::8], partition=partition)
    wait_until(lambda: count(stack, "outcome") > 6, what="work")
    killed, began = workers.pop(), time.time()
    killed.kill()
    workers.append(start())
    wait_until(lambda: events(workers[-1], "partition_assigned"), what="the end of the rebalance")
    # The group waits 14 s for the killed member. It may take longer, but then the jobs run out.
    # On a busy machine, an earlier rebalance may still be running, and then the wait is shorter.
    until = min(began + 12, time.time())
    ends = stack.sql("SELECT extract(epoch FROM at)::float FROM draftmill.outcome ORDER BY at")
    times = [began, *(at for (at,) in ends if began < at < until), until]
    longest_s = max(after - before for before, after in zip(times, times[1:]))
    print(f"the rebalance took {time.time() - began:.1f} s, the longest pause {longest_s:.1f} s")
    # Workers that waited for the rebalance would pause for nearly all of it.
    assert longest_s < 7
    stack.bury(killed)
    stack.model.control(latency_ms=1)
    wait_all_ended(stack, batch)
    end(*workers)
    assert_consistent(stack, batch, lost=2)
