"""The verdict `revise`: one more round of the same job, which ends as a new review."""

import json
import time

import pytest
import verify
from golden import golden, lines_with
from reviews import review_of, decide, message, set_undo_seconds, undo, wait_settled
from jobs import PAUSE_HOLDS_S, drain, job, send
from stack import wait_until


@pytest.fixture(scope="module")
def stack(stack):
    """Has a worker, and is verified after the last test."""
    set_undo_seconds(stack, 0)
    stack.start_worker()
    yield stack
    wait_settled(stack)
    verify.everything(stack)


@pytest.fixture
def own_stack(own_stack):
    set_undo_seconds(own_stack, 0)
    own_stack.start_worker()
    return own_stack


def next_review(stack, id, before=None):
    def found():
        review = review_of(stack, id)
        return review != before and review

    return wait_until(found, what=f"a new review of {id}")


def first_review(stack, id, script="clean", **more):
    send(stack, job(id, script, stakes="high", **more))
    return next_review(stack, id)


def send_back(stack, id, review, note):
    assert decide(stack, review, "revise", reviewer="Ann", note=note).reason is None
    return next_review(stack, id, review)


def rounds(stack, id):
    return [
        reason
        for reason, in stack.sql(
            "SELECT stop_reason FROM draftmill.job LEFT JOIN draftmill.outcome USING (job_no) "
            "WHERE id = %s ORDER BY revision, round",
            [id],
        )
    ]


def test_an_output_is_revised_twice_and_released_once(own_stack):
    stack = own_stack
    row = json.dumps(job("twice", "nonsense_once", stakes="high"))
    stack.draftmill("submit", "--profile", "customer-letter", "--batch", "may", "-", input=row)
    first = next_review(stack, "twice")
    second = send_back(stack, "twice", first, 'Add "Your code is SAVE20."')
    assert second.text.replace("Your code is SAVE20.\n\n", "") == first.text != second.text
    assert stack.sql("SELECT changes_requested_by FROM draftmill.v_review") == [("Ann",)]
    assert decide(stack, first, "approve").reason == "already_decided"

    stack.produce(
        "draftmill.decisions",
        *[json.dumps(message(second, "revise", reviewer="Bo", note="Thank her."))] * 2,
    )
    third = next_review(stack, "twice", second)
    assert "Your code is SAVE20.\n\nThank you." in third.text
    assert stack.sql("SELECT changes_requested_by FROM draftmill.v_review") == [("Bo",)]

    # The job came without a draft, so no round may take a model's text for a submitted one.
    rows = stack.sql("SELECT payload FROM draftmill.job WHERE id = 'twice'")
    assert [b"submitted_draft" in bytes(payload) for payload, in rows] == [False] * 3
    assert decide(stack, third, "revise", note="Once more.").reason == "max_rounds"
    assert decide(stack, third, "approve").reason is None
    wait_settled(stack)

    assert rounds(stack, "twice") == ["high_stakes", "changes_requested", "changes_requested"]
    assert stack.sql("SELECT text FROM draftmill.v_output") == [(third.text,)]
    results = [json.loads(record.value) for record in stack.consume("draftmill.results")]
    assert [event["text"] for event in results if "text" in event] == [third.text]
    assert [event["job"].get("round") for event in results if "verdict" in event] == [None, 1, 2]
    assert stack.sql(
        "SELECT n_jobs, n_done, spent_usd * 1e6 = (SELECT sum(cost_micro_usd) "
        "FROM draftmill.outcome) FROM draftmill.v_batch"
    ) == [(1, 1, True)]
    told = json.loads(stack.draftmill("report", "--json").stdout)
    assert (told["n_jobs"], told["n_released"], told["panels"]["n_needs_review"]) == (1, 1, 1)
    assert [(round(told["panels"]["cost"][0]["job_usd"] * 1e6),)] == stack.sql(
        "SELECT sum(cost_micro_usd) FROM draftmill.outcome"
    )
    again = stack.draftmill(
        "submit", "--profile", "customer-letter", "--batch", "may", "--wait", "-", input=row
    )
    golden(again.stdout)
    assert len(rounds(stack, "twice")) == 3
    assert stack.draftmill("export", "--batch", "may").stdout.count("SAVE20") == 1
    golden(lines_with(stack.draftmill("show", "twice").stdout, str(second.job_no)))
    verify.everything(stack)

    # One erasure covers all rounds.
    assert stack.sql("SELECT draftmill.erase_jobs(job_no) FROM draftmill.job WHERE round = 1") == [
        (3,)
    ]
    stack.draftmill("verify", "--results")


def test_fields_and_the_envelope_stay(stack):
    data = job("ja", profile="customer-email", language="ja", stakes="high")
    send(
        stack,
        {"specversion": "1.0", "id": data.pop("id"), "source": "crm", "type": "job", "data": data},
    )
    first = next_review(stack, "ja")
    second = send_back(stack, "ja", first, "お礼を添えてください。")
    assert second.fields["subject"] == first.fields["subject"]
    assert second.fields["body"] != first.fields["body"]
    assert stack.sql("SELECT language FROM draftmill.v_review WHERE id = 'ja'") == [("ja",)]


@pytest.mark.parametrize(
    "script, limits, reason",
    [
        ("echo", {}, "no_progress"),
        ("refused", {}, "content_filter"),
        ("clean", {"max_total_tokens": 1}, "budget"),
    ],
)
def test_a_round_that_fails_returns_what_it_got(stack, script, limits, reason):
    first = first_review(stack, reason, script, limits=limits)
    assert send_back(stack, reason, first, "Try again.").text == first.text
    assert rounds(stack, reason) == [reason, reason]


def test_an_undone_verdict_starts_nothing(stack):
    review = first_review(stack, "undone")
    set_undo_seconds(stack, 3600)
    assert (
        undo(stack, decide(stack, review, "revise", note="Shorter.").decision_id).state == "undone"
    )
    set_undo_seconds(stack, 0)
    decide(stack, review, "reject")
    wait_settled(stack)
    assert rounds(stack, "undone") == ["high_stakes"]


def test_a_review_that_would_be_too_large_stays_open(stack):
    review = first_review(stack, "large", profile="proofread", draft="Some words. " * 45000)
    golden(decide(stack, review, "revise", note="Shorter.").detail)
    assert review_of(stack, "large") == review


def test_a_round_survives_a_crash_before_its_first_step(own_stack):
    stack, (worker,) = own_stack, own_stack.workers
    review = first_review(stack, "crash")
    assert worker.terminate() == 0
    decide(stack, review, "revise", note="Thank her.")
    doomed = stack.start_worker(env={"DRAFTMILL_FAILPOINT": "start:crash"})
    assert doomed.wait() != 0
    assert rounds(stack, "crash") == ["high_stakes", None]
    stack.draftmill("verify")
    stack.bury(doomed)
    drain(stack)
    assert rounds(stack, "crash") == ["high_stakes", "changes_requested"]
    verify.everything(stack)

    # A round that was lost would be noticed.
    stack.sql("DELETE FROM draftmill.job WHERE round = 1")
    golden(lines_with(stack.draftmill("verify", check=False).stdout, "(crash)"))


def failed_checks(stack, review):
    """Returns what the checks said about the first draft of a round."""
    query = "SELECT checks FROM draftmill.draft WHERE job_no = %s AND draft_no = 0"
    [(checks,)] = stack.sql(query, [review.job_no])
    return {one["name"]: one["detail"] for one in json.loads(checks) if one["status"] == "failed"}


def test_the_submitted_draft_vouches_for_its_brackets_in_later_rounds(stack):
    text = first_review(stack, "plain-brackets").text.replace("plain-", "own-")
    draft = text.replace("\n\n", "\n\nThe form is enclosed [see attachment]. ", 1)
    review = first_review(stack, "own-brackets", draft=draft)
    assert review.text == draft
    for note in ("Be warmer.", "Be brief."):
        review = send_back(stack, "own-brackets", review, note)
        assert failed_checks(stack, review) == {} and "[see attachment]" in review.text


def test_a_round_obeys_its_batch(stack):
    def park(review):
        stack.draftmill("batch", "pause", "june")
        time.sleep(PAUSE_HOLDS_S)
        decide(stack, review, "revise", note="Thank her.")
        wait_until(lambda: stack.sql("SELECT FROM draftmill.queue WHERE parked_for IS NOT NULL"))

    first = first_review(stack, "paused", batch="june")
    park(first)
    stack.draftmill("batch", "resume", "june")
    park(next_review(stack, "paused", first))
    stack.draftmill("batch", "cancel", "june")
    wait_until(lambda: rounds(stack, "paused") == ["high_stakes", "changes_requested", "canceled"])


def test_a_new_revision_closes_the_review_of_a_round(stack):
    second = send_back(stack, "old", first_review(stack, "old"), "Thank her.")
    send(stack, job("old", revision=1))
    wait_until(lambda: rounds(stack, "old")[2:] == ["changes_requested"])
    assert decide(stack, second, "approve").reason == "superseded"
