"""`show` starts with the status of a job and its output, in each state of a review."""
import re

import pytest
from reviews import decide, review_of, set_undo_seconds, undo, wait_settled
from jobs import job, send
from stack import wait_until


@pytest.fixture(scope="module", autouse=True)
def worker(stack):
    set_undo_seconds(stack, 0)
    return stack.start_worker()


def show(stack, name):
    shown = stack.draftmill("show", str(name)).stdout
    return re.sub(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC", "TIME", shown)


def escalate(stack, id, **more):
    send(stack, job(id, stakes="high", **more))
    return wait_until(lambda: review_of(stack, id))


def test_a_decision_is_pending_until_it_takes_effect(stack):
    review = escalate(stack, "a")
    assert show(stack, "a").startswith("a: needs review\nOutcome: escalated (high_stakes)")
    set_undo_seconds(stack, 3600)
    answer = decide(stack, review, "approve", reviewer="Ana")
    assert show(stack, "a").startswith('a: decision pending\nAna chose "approve".')
    undo(stack, answer.decision_id, reviewer="Ana")
    set_undo_seconds(stack, 0)
    decide(stack, review, "reject", reviewer="Bo")
    wait_settled(stack)
    shown = show(stack, "a")
    assert shown.startswith("a: rejected by Bo at TIME\n\nDRAFT 0 (not released)\n")
    assert "Review by Ana: approve (undone)\n" in shown and "Review by Bo: reject\n" in shown


def test_the_output_of_an_edited_job_is_the_reviewers_text(stack):
    review = escalate(stack, "b")
    decide(stack, review, "edit", reviewer="Ana", text=review.text + " Farewell.")
    wait_settled(stack)
    output, history = show(stack, "b").split("\nHISTORY\n")
    assert output.startswith("b: edited and released by Ana at TIME\n\nOUTPUT\n")
    assert output.endswith(" Farewell.\n") and "{+ Farewell.+}" in history


def test_a_revised_job_points_to_its_next_round(stack):
    first = escalate(stack, "c")
    decide(stack, first, "revise", reviewer="Ana", note="Be warmer.")
    second = wait_until(lambda: review_of(stack, "c"))
    assert show(stack, first.job_no).startswith(
        "c: changes requested by Ana at TIME\n"
        f"For the next round, run `draftmill show {second.job_no}`.\n")
    assert "Requested change: Be warmer." in show(stack, "c")


def test_a_replaced_job_points_to_its_replacement(stack):
    first = escalate(stack, "d", batch="redo")
    stack.draftmill("rerun", "--batch", "redo", "--reason", "high_stakes")
    second = wait_until(lambda: (found := review_of(stack, "d")) != first and found)
    assert show(stack, first.job_no).startswith(
        f"d: replaced at TIME\nFor the new job, run `draftmill show {second.job_no}`.\n")


def test_a_parked_job_ends_when_its_batch_is_canceled(stack):
    escalate(stack, "e-first", batch="stop")
    stack.draftmill("batch", "pause", "stop")

    def park_one(numbers=iter(range(1000))):  # the worker learns of the pause a little later
        send(stack, job(f"e-{next(numbers)}", batch="stop"))
        return stack.sql("SELECT id FROM draftmill.queue JOIN draftmill.job USING (job_no) "
                         "WHERE parked_for = 'pause'")

    (id,), *_ = wait_until(park_one, every_s=0.5)
    assert show(stack, id).startswith(f"{id}: parked\nIts batch is paused.")
    stack.draftmill("batch", "cancel", "stop")
    wait_until(lambda: show(stack, id).startswith(f"{id}: canceled at TIME\nOutcome: failed ("))
