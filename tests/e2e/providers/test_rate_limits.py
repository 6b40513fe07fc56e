"""Workers stay within the provider's rate limits, and give up on requests that never fit."""

import statistics

import pytest
import verify
from jobs import drain, ends, events, job, send, wait_ended
from stack import wait_until

PASSED = ("passed", "no_issues")


@pytest.fixture
def stack(own_stack):
    """Each test sets the model's limits, and counts its responses."""
    return own_stack


def n_rate_limited(stack):
    return stack.model.stats()["faults"]["429"]


def test_calls_wait_for_the_reset_that_an_answer_announces(stack):
    """Without the headers, all remaining jobs would run into a 429 in each window."""
    stack.model.limit(12, window_ms=2000)
    send(stack, *(job(f"window-{number}") for number in range(24)))
    drain(stack, "--models.drafting.concurrency=1", "--models.critiquing.concurrency=1")
    assert list(ends(stack, "window-").values()) == [PASSED] * 24
    assert n_rate_limited(stack) <= 8  # the two models share a window: at most two in each
    stored = stack.sql("SELECT headers FROM draftmill.step WHERE headers LIKE '%%ratelimit%%'")
    assert stored and all("remaining-requests: 0\n" in headers for headers, in stored)
    verify.everything(stack)


def test_a_429_waits_for_the_limit_that_is_exhausted(stack):
    """The requests reset after 3 s. The tokens, of which many remain, reset after 6 minutes."""
    stack.model.limit(1, window_ms=3000)
    send(stack, job("reset"))
    drain(stack)
    assert ends(stack, "reset") == {"reset": PASSED}
    assert n_rate_limited(stack) <= 1  # the backoff alone would take at least three attempts
    verify.everything(stack)


def test_a_request_that_is_too_large_ends_its_job_and_no_other(stack):
    stack.model.control("too_large", of="R-size-huge", retry_after="600")
    send(stack, job("size-huge"), job("size-small"))
    drain(stack, env={"TEST_SPEEDUP": "8"})
    assert ends(stack, "size-") == {
        "size-huge": ("escalated", "request_too_large"),
        "size-small": PASSED,
    }
    assert stack.model.stats()["faults"]["too_large"] == 1
    assert stack.sql(
        "SELECT class FROM draftmill.step JOIN draftmill.job USING (job_no) "
        "WHERE id = 'size-huge' AND class IS NOT NULL"
    ) == [("too_large",)]
    verify.everything(stack)


def test_workers_divide_the_limit_by_demand(stack):
    """Four workers share four drafts per second. An equal share would be one per second."""

    def drafts_ms():
        return [line["at_ms"] for line in stack.model.ledger() if line["role"] == "generator"]

    workers = [stack.start_worker("--models.drafting.requests_per_minute=240") for _ in range(4)]
    wait_until(lambda: all(events(worker, "worker_ready") for worker in workers))
    first = [job(f"one-{number}") for number in range(36)]
    send(stack, *first, partition=0)
    wait_until(lambda: len(drafts_ms()) >= 24)
    alone = drafts_ms()
    assert statistics.median(later - sooner for sooner, later in zip(alone, alone[1:])) < 400

    others = [job(f"all-{number}") for number in range(24)]
    for partition in (1, 2, 3):
        send(stack, *others[partition - 1 :: 3], partition=partition)
    wait_ended(stack, *(one["id"] for one in first + others))
    times = drafts_ms()
    # A burst has the requests of one second, one per worker, and those that a stall has held up.
    for i, sooner in enumerate(times):
        for n, later in enumerate(times[i:], 1):
            assert n <= 12 + 4 * (later - sooner) / 1000
    assert [worker.terminate() for worker in workers] == [0] * 4
    verify.everything(stack)
