"""Outputs follow their data: what a row of a file does to the jobs of its id.

No worker runs unless a test starts one. tests/crash/test_nights.py has the random sequences."""

import contextlib
import json
import pathlib

import pytest
import reviews
from golden import golden
from invoices import (
    HEADER,
    PENDING,
    REFUSED,
    Mailing,
    calls_in_flight,
    decide,
    mailing_stack,
    only,
    row,
    said,
    settle,
)
from jobs import drain, job, n_left
from stack import wait_until


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


# ---- the table ----

TONIGHT = [
    row("same"),
    row("changed", "Pro"),
    row("paid", status="Paid"),
    row("broken", customer=""),
]
LAST_NIGHT = [row(id) for id in ("same", "changed", "paid", "broken", "gone")]


def test_rows_without_a_job_are_written_or_reported(stack):
    m = Mailing(stack, "fresh")
    counts = m.submit("1", TONIGHT, "--complete", REFUSED)
    assert counts.pop("filtered_by")[0]["values"] == [dict(value="Paid", rows=1)]
    assert counts == dict(read=4, new=2, sent=2, filtered=1, invalid=1)
    drain(stack)
    assert m.emails() == [("changed", "Pro"), ("same", "Team")]
    assert stack.sql("SELECT DISTINCT source FROM draftmill.job WHERE profile = 'fresh'") == [
        ("fresh",)
    ]


@pytest.mark.parametrize("state", ["kafka", "parked", "running", "held"])
def test_pending_jobs_follow_their_rows(stack, state):
    m = Mailing(stack, state, hold=state == "held")
    settle(stack)
    m.submit("1", LAST_NIGHT)
    if state == "parked":
        m.run("batch", "pause", m.batch("1"))
    if state in ("parked", "held"):
        worker = stack.start_worker()
        wait_until(lambda: len(m.jobs()) == 5 and (state == "parked" or not n_left(stack)))
        assert worker.terminate() == 0
    with calls_in_flight(stack, 5) if state == "running" else contextlib.nullcontext():
        preview = m.submit("2", TONIGHT, "--complete --dry-run", REFUSED)
        assert only(preview, *PENDING) == PENDING
        assert only(m.submit("2", TONIGHT, "--complete", REFUSED), *PENDING) == PENDING
        repeated = m.submit("2", TONIGHT, "--complete", REFUSED)
        assert only(repeated, "sent", *PENDING) == dict(unchanged=2)
    if state == "parked":
        m.run("batch", "resume", m.batch("1"))
    m.release("1") if state == "held" else drain(stack)
    assert m.emails() == [("changed", "Pro"), ("same", "Team")]
    assert ("changed", 1, "1" if state == "held" else "2", state == "held") in m.jobs()

    returned = m.submit("3", LAST_NIGHT)
    assert only(returned, "new", "released", "changed") == dict(new=3, released=2, changed=1)
    m.release("3") if state == "held" else drain(stack)
    assert [id for id, _ in m.emails()] == ["broken", "changed", "gone", "paid", "same"]


@pytest.mark.parametrize("is_approved", [False, True])
def test_reviews_follow_their_rows_even_after_an_approval(stack, is_approved):
    m = Mailing(stack, f"review-{int(is_approved)}")
    ids = [f"{m.name}-{what}" for what in ("changed", "paid", "gone")]
    m.submit("1", [row(id, review=True) for id in ids])
    drain(stack)
    opened = [reviews.review_of(stack, id) for id in ids]
    if is_approved:
        for id in ids:
            decide(stack, id, "approve")
    m.submit("2", [row(ids[0], "Pro"), row(ids[1], status="Paid")], "--complete")
    assert {reviews.decide(stack, one, "approve").state for one in opened} == {"refused"}
    drain(stack)
    if is_approved:  # The approval was of the old text, so a person must see the new one.
        assert m.emails() == []
        decide(stack, ids[0], "approve")
        drain(stack)
    assert m.emails() == [(ids[0], "Pro")]
    assert [reviews.review_of(stack, id) for id in ids] == [None] * 3


def test_settled_jobs_are_only_reported(stack):
    m = Mailing(stack, "settled")
    m.submit("1", [*LAST_NIGHT, row("no", review=True), row("back")])
    drain(stack)
    decide(stack, "no", "reject")
    m.run("withdraw", "back")
    drain(stack)
    before = m.jobs()
    golden(said(m.say("2", [*TONIGHT, row("no", "Pro"), row("back")], "--complete", REFUSED)))
    drain(stack)
    assert m.jobs() == before


def test_the_summary_accounts_for_every_row_and_job(stack):
    m = Mailing(stack, "summary", hold=True)
    m.submit("1", [*LAST_NIGHT, row("other")])
    drain(stack)
    tonight = [*TONIGHT, row("other", "Pro"), row("new"), row("new"), row("new", "Pro")]
    golden(said(m.say("1", tonight, "--dry-run", REFUSED)))
    golden(said(m.say("2", tonight, "--complete", REFUSED)))


def test_a_valid_row_outweighs_other_rows_with_its_id(stack):
    m = Mailing(stack, "twice", hold=True)
    m.submit("1", [row("a"), row("b")])
    both = [row("a", status="Paid"), row("a"), row("b"), row("b", customer="")]
    assert only(m.submit("1", both, "--complete", REFUSED), *PENDING) == dict(unchanged=2)


def test_submit_names_the_ids_that_are_kept_despite_a_filtered_row(stack):
    def notice(*rows):
        done = m.say("1", rows, "--dry-run", status=None)
        return [line for line in done.stderr.splitlines() if "a filtered row" in line]

    m = Mailing(stack, "opted-out")
    paid = {id: row(id, status="Paid") for id in "abcdefg"}
    assert not notice(paid["a"], paid["a"], row("b"), row("b"), row("c", customer=""), paid["c"])
    rows = [paid["a"], row("a"), row("b"), paid["b"], paid["b"], row("c", customer=""), paid["c"]]
    golden("\n".join(notice(*rows, row("c"), row("d"), paid["e"])))
    golden("\n".join(notice(*paid.values(), *map(row, paid))))
    assert m.submit("1", [paid["a"], row("a")])["new"] == 1


def test_a_mistake_in_the_command_cancels_nothing(stack):
    m = Mailing(stack, "mistake", hold=True)
    m.submit("1", [row("a"), row("b")])
    counts = m.submit(None, [row("a"), row("b")], "--complete", REFUSED)
    assert only(counts, "invalid", *PENDING) == dict(invalid=2)

    line = json.dumps({"id": "a", "source": "mistake", "profile": "customer-letter"})
    words = "submit --profile customer-letter --source crm --json -".split()
    assert json.loads(m.run(*words, input=line, status=REFUSED).stdout)["canceled"] == 0
    assert m.submit("1", [row("a"), row("b")])["unchanged"] == 2


@pytest.mark.parametrize("order", [1, -1])
def test_the_highest_revision_in_an_input_counts(stack, order):
    m, id = Mailing(stack, "revisions"), f"revisions{order}"
    lines = [job(id), job(id, revision=1, variables={"plan": "Pro"})][::order]
    for batch in (f"{id}-1", f"{id}-2"):
        words = f"submit --profile customer-letter --batch {batch} --json -".split()
        done = m.run(*words, input="".join(json.dumps(line) + "\n" for line in lines))
        assert only(json.loads(done.stdout), "sent", "repeated") == dict(sent=1, repeated=1)
        if batch.endswith("-1"):
            m.run("batch", "cancel", batch)
    drain(stack)
    assert stack.sql(
        "SELECT variables ->> 'plan' FROM draftmill.v_output WHERE id = %s AND text IS NOT NULL",
        [id],
    ) == [("Pro",)]


def test_a_row_with_a_surplus_cell_cancels_its_job(stack):
    m = Mailing(stack, "surplus", hold=True)
    m.submit("1", [row("a"), row("b"), row("c")])
    counts = m.submit("1", [row("a", "Team,Pro"), row("b"), row("c")], status=REFUSED)
    assert only(counts, *PENDING) == dict(unchanged=2, canceled=1, canceled_invalid=1)


def test_a_held_text_with_a_defect_can_be_canceled_before_its_review_opens(stack):
    m = Mailing(stack, "defect", hold=True)
    m.submit("1", [row("defect-a")])
    drain(stack)
    stack.sql(
        "SELECT draftmill.add_withdrawal(job_no, 'defect', 'ana', 'Wrong.') FROM draftmill.job, "
        "set_config('search_path', 'draftmill', true) WHERE id = 'defect-a'"
    )
    assert m.submit("1", [row("defect-a", status="Paid")])["canceled"] == 1
    m.release("1")
    assert not reviews.review_of(stack, "defect-a") and m.emails() == []


def test_a_value_that_changes_every_night_gives_one_email(stack):
    m = Mailing(stack, "nightly")
    for night in "123":
        done = m.say(night, [row(id, f"Team {night}") for id in "ab"])
        drain(stack)
    golden(said(done))
    assert m.emails() == [("a", "Team 1"), ("b", "Team 1")]


# ---- invalid rows ----


def test_a_batch_remembers_its_invalid_rows_without_their_values(stack):
    m = Mailing(stack, "invalid", hold=True)
    path = pathlib.Path(stack.folder) / "march.csv"

    def submit(*rows, status=REFUSED):
        path.write_text(HEADER + "".join(rows))
        m.run("submit", "--profile", "invalid", "--batch", "invalid-1", str(path), status=status)
        drain(stack)
        out = m.run("export", "--batch", "invalid-1", "--missing", "--json").stdout
        listed = [json.loads(line) for line in out.splitlines()]
        return [one["detail"] for one in listed if one["state"] == "invalid"]

    secret = "Secret 4111111111111111 https://x.example"
    golden("\n".join(submit(row("a"), row("b", customer=""), row(""), row("c", customer=secret))))
    assert "ecret" not in str(stack.sql("SELECT * FROM draftmill.invalid_row"))
    assert len(submit(row("b"), row("c", customer=""))) == 1
    assert submit(row("c", status="Paid"), status=0) == []
