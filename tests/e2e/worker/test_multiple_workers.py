"""Several workers share a batch, and each worker enforces its limits."""

import itertools
import time

import verify
from jobs import drain, email_batch, ends, events, expected_end, job, send
from stack import wait_until


def test_several_workers_share_a_batch(stack):
    batch = list(email_batch("shared"))
    stack.model.control(latency_ms=100)  # so that it lasts until all have joined
    send(stack, *batch)
    drain(stack, n=3)
    stack.model.control(latency_ms=-1)
    assert ends(stack, "shared-") == {one["id"]: expected_end(one) for one in batch}
    verify.everything(stack)


def test_all_workers_of_a_running_group_work(stack):
    workers = [stack.start_worker() for _ in range(2)]
    wait_until(lambda: all(events(worker, "worker_ready") for worker in workers))
    jobs = (job(f"both-{number}") for number in itertools.count())

    def both_worked():
        send(stack, next(jobs))
        return all(events(worker, "job_ended") for worker in workers)

    wait_until(both_worked, every_s=1)
    assert [worker.terminate() for worker in workers] == [0, 0]
    drain(stack)
    verify.everything(stack)


def test_worker_and_model_limits_are_enforced(stack):
    """The limits are three jobs at once, one draft at a time, and three critiques a second.

    A call that had to wait for a slot stores an intent of its own.
    """
    stack.model.reset()
    stack.model.control(latency_ms=50)
    send(stack, *(job(f"slot-{number}") for number in range(12)))
    start = time.monotonic()
    drain(
        stack,
        "--worker.max_in_flight=3",
        "--models.drafting.concurrency=1",
        "--models.critiquing.requests_per_minute=180",
    )
    stack.model.control(latency_ms=-1)
    assert time.monotonic() - start > 3
    stats = stack.model.stats()
    assert stats["max_in_flight"] <= 4  # three calls, and this request
    times = [line["at_ms"] for line in stack.model.ledger() if line["role"] == "critic"]
    # A burst has the requests of one second, and up to three that a stall has held up.
    for first in range(12):
        for last in range(first, 12):
            assert last - first + 1 <= 7 + 3 * (times[last] - times[first]) / 1000
    assert set(ends(stack, "slot-").values()) == {("passed", "no_issues")}
    waited = stack.sql(
        "SELECT count(*) FROM draftmill.attempt JOIN draftmill.job USING (job_no) WHERE"
        " starts_with(id, 'slot-') AND reason = 'intent'"
    )
    assert waited[0][0] > 0
    verify.everything(stack)
