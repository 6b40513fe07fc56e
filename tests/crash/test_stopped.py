"""A worker that was suspended until after its lease expired writes and sends nothing more."""

import time

from crashes import (
    assert_consistent,
    end,
    jobs_of,
    lease,
    ready,
    wait_all_ended,
    wait_leased,
    with_short_lease,
)
from jobs import events, send
from stack import HELD_MS, LEASE_MS

CONCURRENCY = 4  # per model, so that some calls are in flight and others wait for a slot


def start(stack, lease_s, concurrency=CONCURRENCY):
    env = {"DRAFTMILL_MODELS_DRAFTING_CONCURRENCY": str(concurrency)}
    return ready(stack.start_worker(lease(lease_s), env=env))[0]


def written_by(stack, worker):
    """Counts the rows that this worker wrote to each table."""
    (started,) = events(worker, "worker_ready")
    tables = ("job", "step", "attempt", "outcome", "dead_letter")
    return {
        table: stack.sql(
            f"SELECT count(*) FROM draftmill.{table} WHERE worker_id = %s", [started["worker_id"]]
        )[0][0]
        for table in tables
    }


def n_events(stack):
    return sum(
        len(stack.consume(topic))
        for topic in ("draftmill.results", "draftmill.review", "draftmill.jobs.dlq")
    )


def pause_busy_worker(stack, lease_s, prefix, n=12):
    """Suspends a worker that has calls in flight and waiting jobs. Returns it and the jobs."""
    stack.model.control(latency_ms=HELD_MS)
    worker = start(stack, lease_s)
    batch = jobs_of(prefix, *["clean", "forbidden", "stubborn"] * (n // 3))
    send(stack, *batch)
    wait_leased(
        [worker], lambda: stack.model.stats()["in_flight"] == CONCURRENCY, what="calls in flight"
    )
    wait_leased([worker], lambda: written_by(stack, worker)["job"] == n, what="jobs that wait")
    worker.sigstop()
    return worker, batch


def assert_ends_and_does_nothing(stack, worker):
    before, requests, published = (
        written_by(stack, worker),
        stack.model.stats()["requests"],
        n_events(stack),
    )
    worker.sigcont()
    assert worker.wait() == 75
    assert events(worker, "lease_lost") or events(worker, "fenced")
    time.sleep(1)
    assert written_by(stack, worker) == before
    assert stack.model.stats()["requests"] == requests
    assert n_events(stack) == published


@with_short_lease(is_shared=True)
def test_waking_after_a_successor_has_finished_the_jobs(stack, lease_s):
    stopped, batch = pause_busy_worker(stack, lease_s, "finished")
    other = start(stack, lease_s, concurrency=100)
    stack.model.control(latency_ms=20)
    wait_all_ended(stack, batch, other)
    assert_ends_and_does_nothing(stack, stopped)
    end(other)
    assert_consistent(stack, batch, lost=CONCURRENCY)


@with_short_lease(is_shared=True)
def test_waking_while_a_successor_runs_the_jobs(stack, lease_s):
    """The stopped worker wakes while its successor has calls in flight. It must store nothing."""
    stopped, batch = pause_busy_worker(stack, lease_s, "at-work")
    other = start(stack, lease_s, concurrency=100)
    wait_leased([other], lambda: events(other, "job_taken_over"), what="a takeover")
    before = written_by(stack, stopped)
    stopped.sigcont()
    assert stopped.wait() == 75
    stack.model.control(latency_ms=20)
    wait_all_ended(stack, batch, other)
    assert written_by(stack, stopped) == before
    end(other)
    assert_consistent(stack, batch, lost=CONCURRENCY)


@with_short_lease(is_shared=True)
def test_waking_without_a_successor(stack, lease_s):
    """No other worker has fenced it, so its own clock must detect the expired lease."""
    stopped, batch = pause_busy_worker(stack, lease_s, "alone")
    stack.model.control(latency_ms=20)
    time.sleep(lease_s + 1)
    assert_ends_and_does_nothing(stack, stopped)
    other = start(stack, lease_s, concurrency=100)
    wait_all_ended(stack, batch, other)
    end(other)
    assert_consistent(stack, batch, lost=CONCURRENCY)


def test_a_pause_shorter_than_the_lease_is_harmless(stack):
    worker, batch = pause_busy_worker(stack, LEASE_MS // 1000, "short")
    time.sleep(1.5)
    worker.sigcont()
    stack.model.control(latency_ms=20)
    wait_all_ended(stack, batch)
    end(worker)
    assert not stack.sql(
        "SELECT 1 FROM draftmill.step JOIN draftmill.job USING (job_no) "
        "WHERE starts_with(id, 'short-') AND input = 'resumed'"
    )
    assert_consistent(stack, batch, lost=0)
