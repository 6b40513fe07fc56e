"""A job that always crashes its worker is poison. A job that merely was running at the time is
not."""

import pytest
from crashes import assert_consistent, end, jobs_of, wait_all_ended
from jobs import ends, send
from stack import HELD_MS, wait_until

SIGABRT = -6


def crash_three_times(stack, failpoint):
    for _ in range(3):
        worker = stack.start_worker(env={"DRAFTMILL_FAILPOINT": failpoint})
        assert worker.wait() == SIGABRT
        stack.bury(worker)


@pytest.mark.parametrize("place", ["step", "response"])
def test_a_job_that_crashes_three_times_fails_alone(stack, place):
    batch = jobs_of(place, "clean", "forbidden", "stubborn", "clean")
    bad, others = batch[1], [batch[0], *batch[2:]]
    send(stack, *batch)
    crash_three_times(stack, f"{place}:{bad['id']}")
    worker = stack.start_worker(env={"DRAFTMILL_FAILPOINT": f"{place}:{bad['id']}"})
    wait_all_ended(stack, batch)
    end(worker)
    assert ends(stack)[bad["id"]] == ("failed", "poison")
    (last,) = stack.sql(
        (
            "SELECT s.input, s.action, o.draft_no FROM draftmill.step s JOIN draftmill.outcome o"
            " USING (job_no) JOIN draftmill.job j USING (job_no) WHERE j.id = %s ORDER BY step_no"
            " DESC LIMIT 1"
        ),
        [bad["id"]],
    )
    assert last == ("stopped", "finish failed poison", None)
    assert_consistent(stack, others, lost=3 * len(batch))


def test_a_job_that_crashes_its_first_step_is_a_dead_letter(stack):
    """The job is never stored, so the crashes count against its message."""
    batch = jobs_of("start", "clean", "forbidden", "clean")
    bad, others = batch[1], [batch[0], batch[2]]
    send(stack, *batch)
    crash_three_times(stack, f"start:{bad['id']}")
    worker = stack.start_worker(env={"DRAFTMILL_FAILPOINT": f"start:{bad['id']}"})
    wait_until(
        lambda: stack.sql(
            (
                "SELECT 1 FROM draftmill.dead_letter WHERE reason = 'poison' AND encode(value,"
                " 'escape') LIKE %s"
            ),
            [f"%{bad['id']}%"],
        )
    )
    wait_all_ended(stack, others)
    end(worker)
    assert bad["id"] not in ends(stack)
    assert_consistent(stack, others, lost=3 * len(batch))


def test_kills_during_slow_calls_poison_no_job(stack):
    batch = jobs_of("slow", *["clean"] * 10)
    stack.model.control(latency_ms=HELD_MS)
    send(stack, *batch)
    for _ in range(5):
        worker = stack.start_worker()
        wait_until(
            lambda: stack.model.stats()["in_flight"] == len(batch), what="all calls in flight"
        )
        worker.kill()
        stack.bury(worker)
        wait_until(lambda: stack.model.stats()["in_flight"] == 0)
    stack.model.control(latency_ms=-1)
    worker = stack.start_worker()
    wait_all_ended(stack, batch)
    end(worker)
    assert not [
        1
        for crash in stack.sql("SELECT target FROM draftmill.crash WHERE target NOT LIKE '%/%'")
        if crash[0]
        in {str(n) for (n,) in stack.sql("SELECT job_no FROM draftmill.job WHERE id LIKE 'slow-%'")}
    ]
    assert_consistent(stack, batch, lost=5 * len(batch))
