"""`show` starts with the status of a job and its output, in each state of a review."""

import pytest
from golden import golden, lines_with
from reviews import decide, review_of, set_undo_seconds, undo, wait_settled
from jobs import job, send
from stack import wait_until


@pytest.fixture(scope="module", autouse=True)
def worker(stack):
    set_undo_seconds(stack, 0)
    return stack.start_worker()


def show(stack, name):
    return stack.draftmill("show", str(name)).stdout


def status(stack, name):
    """The first paragraph, which tells what became of the job."""
    return show(stack, name).split("\n\n")[0]


def escalate(stack, id, **more):
    send(stack, job(id, stakes="high", **more))
    return wait_until(lambda: review_of(stack, id))


def test_a_decision_is_pending_until_it_takes_effect(stack):
    review = escalate(stack, "a")
    golden(status(stack, "a"))
    set_undo_seconds(stack, 3600)
    answer = decide(stack, review, "approve", reviewer="Ana")
    golden(status(stack, "a"))
    undo(stack, answer.decision_id, reviewer="Ana")
    set_undo_seconds(stack, 0)
    decide(stack, review, "reject", reviewer="Bo")
    wait_settled(stack)
    golden(show(stack, "a"))


def test_the_output_of_an_edited_job_is_the_reviewers_text(stack):
    review = escalate(stack, "b")
    decide(stack, review, "edit", reviewer="Ana", text=review.text + " Farewell.")
    wait_settled(stack)
    shown = show(stack, "b")
    assert " Farewell.\n" in shown and "{+ Farewell.+}" in shown
    golden(shown)


def test_an_address_lists_its_jobs_with_commands_that_show_them(stack):
    variables = {"email": "dana@example.com"}
    send(stack, job("m", "clean", variables, batch="一月", source="jan"))
    wait_until(lambda: "released" in stack.draftmill("show", "m", check=False).stdout)
    review = escalate(stack, "m", variables=variables, batch="february", source="feb")
    decide(stack, review, "reject", reviewer="Bo")
    wait_settled(stack)
    done = stack.draftmill("show", "dana@example.com", check=False)
    assert done.returncode == 65 and done.stdout == stack.draftmill("show", "m", check=False).stdout
    golden(done.stdout + done.stderr)
    _, first, second = (line.split("draftmill show ")[-1] for line in done.stdout.splitlines())
    assert "一月" in show(stack, first) and "rejected by Bo" in show(stack, second)


def test_a_revised_job_points_to_its_next_round(stack):
    first = escalate(stack, "c")
    decide(stack, first, "revise", reviewer="Ana", note="Be warmer.")
    second = wait_until(lambda: review_of(stack, "c"))
    golden(status(stack, first.job_no).replace(str(second.job_no), "SECOND"))
    golden(lines_with(show(stack, "c"), "Be warmer."))


def test_a_replaced_job_points_to_its_replacement(stack):
    first = escalate(stack, "d", batch="redo")
    stack.draftmill("rerun", "--batch", "redo", "--from-scratch")
    second = wait_until(lambda: (found := review_of(stack, "d")) != first and found)
    golden(status(stack, first.job_no).replace(str(second.job_no), "SECOND"))


def test_a_parked_job_ends_when_its_batch_is_canceled(stack):
    escalate(stack, "e-first", batch="stop")
    stack.draftmill("batch", "pause", "stop")

    def park_one(numbers=iter(range(1000))):  # the worker learns of the pause a little later
        send(stack, job(f"e-{next(numbers)}", batch="stop"))
        return stack.sql(
            "SELECT id FROM draftmill.queue JOIN draftmill.job USING (job_no) "
            "WHERE parked_for = 'pause'"
        )

    (id,), *_ = wait_until(park_one, every_s=0.5)
    golden(status(stack, id).replace(id, "ID"))
    stack.draftmill("batch", "cancel", "stop")
    wait_until(
        lambda: stack.sql(
            "SELECT FROM draftmill.v_job WHERE id = %s AND stop_reason = 'canceled'", [id]
        )
    )
    golden(status(stack, id).replace(id, "ID"))
