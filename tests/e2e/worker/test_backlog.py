"""Jobs that arrive at a full worker wait in PostgreSQL, and start when their turn comes."""

import functools

import jobs
import pytest
import verify
from jobs import count, drain, ends, from_now, send
from stack import HELD_MS, wait_until

PASSED = ("passed", "no_issues")
job = functools.partial(jobs.job, batch="backlog")


@pytest.fixture
def stack(own_stack):
    """Has a worker whose only job waits for the model."""
    own_stack.model.control(latency_ms=HELD_MS)
    own_stack.start_worker("--worker.max_in_flight=1")
    send(own_stack, job("first"))
    wait_until(lambda: own_stack.model.stats()["in_flight"] == 1)
    yield own_stack
    verify.with_command(own_stack)


def park(stack, *waiting):
    send(stack, *waiting)
    wait_until(lambda: count(stack, "queue WHERE parked_for = 'turn'") == len(waiting))


def inputs(stack, id):
    query = (
        "SELECT input FROM draftmill.step JOIN draftmill.job USING (job_no)"
        " WHERE id = %s ORDER BY step_no"
    )
    return [input for (input,) in stack.sql(query, [id])]


def finish_on_another_worker(stack, *words):
    stack.workers[0].kill()
    stack.bury(stack.workers[0])
    stack.model.control(latency_ms=-1)
    drain(stack, *words)


def test_a_mixed_backlog_starts_with_the_models_of_the_worker_that_adopts_it(stack):
    small = [job(f"small-{number}") for number in range(40)]
    large = [job(f"large-{number}") for number in range(2)]
    for one in large:
        one["task"] += " " * 33_000
    drafted = [job(f"drafted-{number}", draft="Dear Baker,") for number in range(5)]
    park(stack, *small, *large, *drafted)
    assert inputs(stack, "small-0") == []
    verify.with_command(stack)

    finish_on_another_worker(stack, "--models.drafting.id=successor")
    assert list(ends(stack, "small-").values()) == [PASSED] * len(small)
    for one in small + large:
        assert inputs(stack, one["id"])[:2] == ["started", "responded"]
    for one in drafted:
        assert inputs(stack, one["id"])[:2] == ["started", "resumed"]
    assert count(stack, "step WHERE role = 'generator' AND model <> 'successor'") == 0


def test_waiting_jobs_without_a_batch_pass_verification(stack):
    """Their lane gets the worker's spare capacity for only a few of them."""
    send(stack, *(jobs.job(f"single-{number}") for number in range(12)))
    wait_until(lambda: count(stack, "queue WHERE parked_for = 'turn'"))
    verify.with_command(stack)
    finish_on_another_worker(stack)


def test_waiting_jobs_can_end_without_a_call(stack):
    park(stack, job("erased", data_subject="ann"), job("replaced"))
    privacy = {"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_privacy")}
    stack.draftmill("erase", "--data-subject", "ann", env=privacy)
    send(
        stack,
        job("replaced", revision=1, not_after="2020-01-01T00:00:00Z"),
        job("expiring", not_after=from_now(seconds=3)),
        job("drafted", draft="Dear Baker,", limits={"max_total_tokens": 1}),
    )
    states = "SELECT id, stop_reason FROM draftmill.v_job"
    wait_until(lambda: count(stack, "outcome") == 4, what=lambda: stack.sql(states))
    reasons = stack.sql("SELECT stop_reason FROM draftmill.outcome ORDER BY 1")
    assert reasons == [("budget",), ("expired",), ("expired",), ("superseded",)]
    finish_on_another_worker(stack)
    assert inputs(stack, "erased") == ["stopped"]


def test_room_for_less_than_a_group_is_filled_too(own_stack):
    """All but one of the jobs in memory never end, and a group is two jobs."""
    stack = own_stack
    stack.model.control("hang", of="R-stuck", latency_ms=HELD_MS)
    stack.start_worker(
        "--worker.max_in_flight=160",
        "--models.drafting.concurrency=0",
        f"--models.drafting.timeout_ms={HELD_MS}",
    )
    send(stack, job("first"), *(job(f"stuck-{number}") for number in range(159)))
    wait_until(lambda: stack.model.stats()["in_flight"] == 160)
    park(stack, job("last"))
    stack.model.control(latency_ms=-1)
    wait_until(lambda: ends(stack, "last"))
    assert ends(stack) == {"first": PASSED, "last": PASSED}
