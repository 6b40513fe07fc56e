"""Outages and rebalances must not cause double payments, wrong charges or stalls."""

import contextlib
import os
import signal
import time

import pytest
from crashes import (
    assert_consistent,
    check_leases,
    crash_stack,
    end,
    jobs_of,
    lease,
    n_inputs,
    ready,
    wait_all_ended,
    wait_leased,
    with_short_lease,
)
from jobs import count, events, send
from patience import Stalled, with_limits
from stack import HELD_MS, wait_until


@pytest.fixture
def stack():
    with crash_stack() as started:
        yield started


def hold_calls(stack):
    """Sends jobs and returns them when each has a call in flight."""
    batch = jobs_of("held", *["clean"] * 24)
    stack.model.control(latency_ms=HELD_MS)
    send(stack, *batch)
    wait_leased(
        stack.workers,
        lambda: stack.model.stats()["in_flight"] == len(batch),
        what="calls in flight",
    )
    return batch


def assert_all_survive(stack, workers, batch):
    wait_all_ended(stack, batch, *workers)
    if count(stack, "worker WHERE end_reason = 'lease'"):
        raise Stalled("a worker was declared dead")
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
    sessions = "SELECT pid FROM pg_stat_activity WHERE application_name = %s"
    while True:
        check_leases(worker)
        (pid,), *_ = wait_leased([worker], lambda: stack.sql(sessions, [name]), what=name)
        with frozen([pid]):
            wait_until(lambda: is_stopped(pid), every_s=0.005, what="a stopped server process")
            if stack.sql("SELECT FROM pg_stat_activity WHERE pid = %s AND state = 'idle'", [pid]):
                yield
                return
        time.sleep(0.05)


# --- database outages


@with_short_lease()
def test_a_new_worker_does_not_fence_workers_that_are_reconnecting(stack, lease_s):
    """The proxy blocks the old workers until the new one has seen their expired leases."""
    direct = {"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_worker")}
    stack.start_proxy()
    workers = ready(*(stack.start_worker(lease(lease_s)) for _ in range(3)))
    batch = hold_calls(stack)
    with frozen([stack.proxy.pid]):
        stack.stop_pg()
        stack.model.control(latency_ms=5)  # The responses arrive and cannot be stored.
        time.sleep(lease_s + 1)
        stack.start_pg()
        workers += ready(stack.start_worker(lease(lease_s), env=direct))
        time.sleep(1)
    assert_all_survive(stack, workers, batch)


@with_short_lease()
def test_a_worker_may_take_longer_than_a_lease_to_reconnect(stack, lease_s):
    # It allows the other worker a lease and this timeout.
    quick = stack.start_worker(lease(lease_s), env={"PGCONNECT_TIMEOUT": str(lease_s)})
    stack.start_proxy()
    workers = ready(quick, stack.start_worker(lease(lease_s)))
    batch = hold_calls(stack)
    with frozen([stack.proxy.pid]):
        stack.stop_pg()
        stack.model.control(latency_ms=5)
        time.sleep(lease_s + 1)
        stack.start_pg()
        wait_leased(
            [quick],
            lambda: [line["connection"] for line in events(quick, "coordinator_up")].count(
                "heartbeat"
            )
            > 1,
            what="the first worker",
        )
        time.sleep(lease_s + 2)
    assert_all_survive(stack, workers, batch)


@with_short_lease()
def test_a_database_that_hangs_is_an_outage_too(stack, lease_s):
    """No connection breaks. One worker's heartbeat is answered a second before the other's."""
    workers = ready(*(stack.start_worker(lease(lease_s)) for _ in range(2)))
    batch = hold_calls(stack)
    with frozen_heartbeat(stack, workers[0]):
        with frozen_heartbeat(stack, workers[1]):
            stack.model.control(latency_ms=5)
            time.sleep(lease_s + 1)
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


@with_short_lease()
def test_a_worker_without_a_lease_leaves_no_intent(stack, lease_s):
    """The worker stores the drafts, but must not call the critic."""
    (worker,) = ready(stack.start_worker(lease(lease_s)))
    batch = hold_calls(stack)
    # The worker would abandon a frozen connection and renew its lease, so lock the lease instead.
    with contextlib.closing(stack.connect()) as holder:
        holder.cursor().execute(
            "BEGIN; SET LOCAL idle_in_transaction_session_timeout = 0; "
            "SELECT FROM draftmill.worker_lease FOR UPDATE"
        )
        time.sleep(lease_s + 1)
        stack.model.control(latency_ms=5)
        wait_leased([worker], lambda: count(stack, "draft") == len(batch), what="the drafts")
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


def test_work_continues_while_the_group_waits_for_a_killed_member():
    def attempt(session_s):
        with crash_stack() as stack:
            longest_s = longest_pause_of_a_rebalance(stack, session_s)
        # Workers that waited for the rebalance would pause for nearly all of it.
        if longest_s >= session_s / 2:
            raise Stalled(f"no job ended for {longest_s:.1f} s")

    with_limits(attempt, 14, 50)


def longest_pause_of_a_rebalance(stack, session_s):
    """Each worker runs two jobs at a time, so intake must continue during the rebalance."""

    def start():
        return stack.start_worker(
            "--worker.max_in_flight=2",
            f"--kafka.options.session.timeout.ms={1000 * session_s}",
            f"--kafka.options.max.poll.interval.ms={1000 * (session_s + 1)}",
        )

    workers = [start() for _ in range(3)]
    wait_until(lambda: all(events(worker, "partition_assigned") for worker in workers))
    stack.model.control(latency_ms=18 * session_s)
    batch = jobs_of("flow", *["clean"] * 400)
    for partition in range(8):
        send(stack, *batch[partition::8], partition=partition)
    wait_until(lambda: count(stack, "outcome") > 6, what="work")
    killed, began = workers.pop(), time.time()
    killed.kill()
    workers.append(start())
    wait_until(lambda: events(workers[-1], "partition_assigned"), what="the end of the rebalance")
    # The group waits a session for the killed member. If it takes longer, the jobs run out.
    # On a busy machine, an earlier rebalance may still be running, and then the wait is shorter.
    until = min(began + session_s - 2, time.time())
    ends = stack.sql("SELECT extract(epoch FROM at)::float FROM draftmill.outcome ORDER BY at")
    times = [began, *(at for (at,) in ends if began < at < until), until]
    longest_s = max(after - before for before, after in zip(times, times[1:]))
    print(f"the rebalance took {time.time() - began:.1f} s, the longest pause {longest_s:.1f} s")
    stack.bury(killed)
    stack.model.control(latency_ms=1)
    wait_all_ended(stack, batch)
    end(*workers)
    assert_consistent(stack, batch, lost=2)
    return longest_s
