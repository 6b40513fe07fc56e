"""SIGTERM shuts a worker down gracefully, and another worker finishes its jobs."""

import pytest
import verify
from jobs import drain, ends, events, job, send
from stack import HELD_MS, wait_until


@pytest.fixture
def stack(own_stack):
    """Some tests lose responses, and another asserts that none was lost."""
    return own_stack


def start_held_jobs(stack, prefix, *words):
    """A worker with ten jobs in flight, whose responses the test releases."""
    stack.model.control(latency_ms=HELD_MS)
    worker = stack.start_worker(*words)
    send(stack, *(job(f"{prefix}-{number}") for number in range(10)))
    wait_until(lambda: stack.model.stats()["in_flight"] == 10, what="ten calls in flight")
    return worker


def test_sigterm_stores_calls_in_flight_and_starts_none(stack):
    # The worker's memory is full, so the late job cannot begin before the signal.
    worker = start_held_jobs(stack, "term", "--worker.max_in_flight=10")
    send(stack, job("term-late"))
    before = stack.model.stats()["requests"]
    worker.send(15)
    wait_until(lambda: events(worker, "worker_stopping"))
    stack.model.control(latency_ms=-1)
    assert worker.wait() == 0
    assert stack.model.stats()["requests"] == before
    assert stack.sql("SELECT count(*) FROM draftmill.step WHERE input = 'responded'")[0][0] >= 10
    drain(stack)
    assert (
        set(ends(stack, "term-").values()) == {("passed", "no_issues")}
        and len(ends(stack, "term-")) == 11
    )
    verify.everything(stack)  # no response was lost or paid for twice


def test_sigterm_leaves_slow_jobs_to_other_workers(stack):
    worker = start_held_jobs(stack, "limit", "--worker.drain_timeout_ms=500")
    assert worker.terminate() == 0  # the calls are held for longer than this waits
    assert ends(stack, "limit-") == {}
    stack.model.control(latency_ms=-1)
    drain(stack)
    assert (
        set(ends(stack, "limit-").values()) == {("passed", "no_issues")}
        and len(ends(stack, "limit-")) == 10
    )
    verify.everything(stack, lost=True)


def test_a_second_sigterm_exits_immediately(stack):
    worker = start_held_jobs(stack, "twice")
    worker.send(15)
    wait_until(lambda: events(worker, "worker_stopping"))
    assert worker.terminate() == 75  # 0 if it waits for them
    stack.bury(worker)
    stack.model.control(latency_ms=-1)
    drain(stack)
    assert (
        set(ends(stack, "twice-").values()) == {("passed", "no_issues")}
        and len(ends(stack, "twice-")) == 10
    )
    verify.everything(stack, lost=True)


def test_a_shutdown_ends_even_if_the_event_loop_is_blocked(stack):
    worker = stack.start_worker(
        env={"DRAFTMILL_FAILPOINT": "leave:group", "TEST_FAILPOINT_ACTION": "hang"}
    )
    wait_until(lambda: events(worker, "worker_ready"))
    assert worker.terminate() == 0 and not events(worker, "worker_ended")
    stack.bury(worker)
