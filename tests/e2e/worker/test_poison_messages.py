"""A message that crashes its worker is not retried forever. Needs the test build's failpoint."""

import os
import signal

import pytest
import verify
from jobs import drain, ends, job, send
from stack import DRAFTMILL, HELD_MS, wait_until

CRASH = {"DRAFTMILL_FAILPOINT": "parse:CRASH-HERE"}

pytestmark = pytest.mark.skipif(
    (
        b"DRAFTMILL_FAILPOINT" not in open(DRAFTMILL, "rb").read()
        if os.path.exists(DRAFTMILL)
        else False
    ),
    reason=f"{DRAFTMILL} has no failpoints",
)


@pytest.fixture
def stack(own_stack):
    """The tests count all crashes, and name records by their offsets."""
    return own_stack


def crashes(stack):
    return stack.sql("SELECT target, count(*) FROM draftmill.crash GROUP BY target")


def test_a_message_that_crashes_three_times_becomes_an_unparsed_dead_letter(stack):
    send(stack, job("before"), job("crasher", task="CRASH-HERE"), job("after"), partition=0)
    send(stack, job("elsewhere"), partition=1)
    for n in (1, 2, 3):
        worker = stack.start_worker(env=CRASH)
        assert worker.wait() == -signal.SIGABRT
        stack.bury(worker)
        assert crashes(stack) == ([("draftmill.jobs/0/1", n - 1)] if n > 1 else [])
    drain(stack, env=CRASH)
    assert crashes(stack) == [("draftmill.jobs/0/1", 3)]
    assert ends(stack) == {id: ("passed", "no_issues") for id in ("before", "after", "elsewhere")}
    trail = verify.everything(stack, lost=True)
    (dead_letter,) = trail.dead_letters
    assert (
        dead_letter["reason"],
        dead_letter["partition"],
        dead_letter["offset"],
        dead_letter["id"],
    ) == ("poison", 0, 1, None)
    assert b"CRASH-HERE" in dead_letter["value"]


def test_a_kill_with_calls_in_flight_blames_no_job(stack):
    stack.model.control(latency_ms=HELD_MS)
    worker = stack.start_worker()
    send(stack, *(job(f"killed-{number}") for number in range(5)))
    wait_until(lambda: stack.model.stats()["in_flight"] == 5)
    worker.kill()
    stack.bury(worker)
    stack.model.control(latency_ms=-1)
    drain(stack)
    assert crashes(stack) == []
    assert set(ends(stack, "killed-").values()) == {("passed", "no_issues")}
    verify.everything(stack, lost=True)


def test_a_crash_within_a_replay_loses_nothing(stack):
    """The second worker crashes during the replay. A third resumes where the first stopped."""
    stack.model.control("hang", of="You are the refiner.")
    first = stack.start_worker()
    send(stack, job("halfway", "tone"))
    wait_until(
        lambda: stack.sql(
            "SELECT count(*) FROM draftmill.step JOIN draftmill.job USING (job_no) WHERE id ="
            " 'halfway'"
        )
        == [(3,)]
    )
    first.kill()
    stack.bury(first)
    stack.model.control("none")
    second = stack.start_worker(env={"DRAFTMILL_FAILPOINT": "replay:halfway"})
    assert second.wait() == -signal.SIGABRT
    stack.bury(second)
    assert ends(stack, "halfway") == {}
    drain(stack)
    assert [n for _, n in crashes(stack)] == [1]
    assert ends(stack, "halfway") == {"halfway": ("passed", "no_issues")}
    verify.everything(stack, lost=True)
