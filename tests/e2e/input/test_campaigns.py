"""What the ids of rows belong to, and the options of `submit` that depend on that."""

import pytest
from golden import golden
from invoices import (
    AGAIN,
    HEADER,
    PENDING,
    REFUSED,
    USAGE,
    Mailing,
    decide,
    mailing_stack,
    only,
    row,
    said,
)
from jobs import drain
from stack import wait_until


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


# ---- holds and budgets ----


def test_a_replacement_escapes_neither_a_hold_nor_a_budget(stack):
    m = Mailing(stack, "stay")
    m.submit("held", [row("a")], "--hold")
    m.submit("tight", [row("b"), row("c")], "--budget 0.000001")
    m.submit("free", [row("a", "Pro"), row("b", "Pro")])
    golden(said(m.say("on-hold", [row("c", "Pro")], "--hold", REFUSED)))
    m.submit("ample", [row("c", "Pro")], "--budget 5")
    worker = stack.start_worker()
    wait_until(lambda: len(m.jobs()) == 6 and m.emails())
    assert worker.terminate() == 0
    assert [one for one in m.jobs() if one[1]] == [
        ("a", 1, "held", True),
        ("b", 1, "tight", False),
        ("c", 1, "ample", False),
    ]
    m.run("batch", "cancel", m.batch("tight"))
    drain(stack)
    assert m.emails() == [("c", "Pro")]


def test_a_released_batch_gets_no_more_jobs_under_a_hold(stack):
    m = Mailing(stack, "closed", hold=True)
    m.submit("1", [row("a")])
    m.release("1")
    assert m.submit("1", [row("a")])["released"] == 1
    golden(said(m.say("1", [row("a"), row("b")], status=REFUSED)))
    assert m.submit("2", [row("a")])["released"] == 1
    m.release("2")  # A night without new rows is no error.
    assert m.emails() == [("a", "Team")]


def test_rows_that_stay_in_a_paused_batch_are_pointed_out(stack):
    m = Mailing(stack, "behind")
    m.submit("1", [row("a"), row("b"), row("c")])
    m.run("batch", "pause", m.batch("1"))
    worker = stack.start_worker()
    wait_until(lambda: len(m.jobs()) == 3)
    assert worker.terminate() == 0
    assert "paused batch behind-1: 2;" in m.say("2", [row("a"), row("b")]).stderr
    assert "paused batch" not in m.say("2", [row("d")], "--dry-run").stderr
    m.run("batch", "cancel", m.batch("1"))
    drain(stack)


def test_a_wait_covers_the_replacements_in_other_batches(stack):
    m = Mailing(stack, "waiting", hold=True)
    m.submit("1", [row("a")])
    assert m.submit("2", [row("a", "Pro")], "--wait --timeout 1", AGAIN)["open"] == 1


# ---- --complete ----


BROKEN_INPUTS = {
    "empty": "",
    "quote": HEADER + row("a") + 'b,"Baker',
    "header": "id,customer\na,Baker\n",
    "no-ids": HEADER + row(""),
}


@pytest.mark.parametrize("name", BROKEN_INPUTS)
def test_complete_cancels_nothing_for_an_input_that_is_not_whole(stack, name):
    m = Mailing(stack, f"whole-{name}", hold=True)
    m.submit("1", [row("a"), row("b")])
    golden(said(m.say("2", [], "--complete", REFUSED, header=BROKEN_INPUTS[name])))
    assert m.submit("2", [row("a"), row("b")], "--dry-run")["unchanged"] == 2


def test_a_header_without_rows_is_an_empty_set(stack):
    m, other = Mailing(stack, "none", hold=True), Mailing(stack, "none-other", hold=True)
    for one in (m, other):
        one.submit("1", [row("a"), row("b")])
    assert only(m.submit("2", [], "--complete"), "read", *PENDING) == dict(
        canceled=2, canceled_absent=2
    )
    assert other.submit("2", [row("a"), row("b")], "--dry-run")["unchanged"] == 2


def test_complete_covers_one_batch_under_once_per_batch(stack):
    m = Mailing(stack, "monthly", once_per="batch", hold=True)
    m.submit("jan", [row("a"), row("b")])
    assert only(m.submit("feb", [row("a", "Pro")], "--complete"), "new", "canceled") == dict(new=1)
    assert m.submit("jan", [row("a")], "--complete")["canceled_absent"] == 1
    m.release("jan")
    m.release("feb")
    assert m.emails() == [("a", "Pro"), ("a", "Team")]


def test_options_that_cannot_work_are_refused(stack):
    m, shared = Mailing(stack, "usage"), Mailing(stack, "usage-shared", campaign=None)
    monthly = Mailing(stack, "usage-monthly", once_per="batch")
    for one, batch, options in [
        (m, "1", "--source crm"),
        (m, None, "--again"),
        (shared, None, "--complete"),
        (monthly, None, ""),
    ]:
        golden(said(one.say(batch, [row("a")], options, USAGE)))


# ---- campaigns and --again ----


def test_an_id_belongs_to_its_campaign(stack):
    first, final = Mailing(stack, "first"), Mailing(stack, "final")
    first.submit("1", [row("1001")])
    assert final.submit("1", [row("1001")])["new"] == 1
    drain(stack)
    assert first.emails() == final.emails() == [("1001", "Team")]


def test_a_copied_profile_keeps_its_campaign(stack):
    m = Mailing(stack, "original", hold=True)
    copy = Mailing(stack, "copy", campaign="original", hold=True)
    m.submit("1", [row("a"), row("b")])
    golden(said(copy.say("1", [row("a"), row("b", "Pro")])))
    m.release("1")
    assert (m.emails(), copy.emails()) == ([("a", "Team")], [("b", "Pro")])
    assert only(copy.submit("2", [row("a")]), "released", "changed") == dict(released=1)
    assert not stack.sql("SELECT FROM draftmill.dead_letter")


def test_without_a_campaign_a_row_leaves_the_jobs_of_other_profiles_alone(stack):
    m, other = (Mailing(stack, name, campaign=None, hold=True) for name in ("mine", "theirs"))
    other.submit("1", [row("a"), row("b"), row("c")], "--source crm")
    tonight = [row("a", "Pro"), row("b", status="Paid")]
    golden(said(m.say("1", tonight, "--source crm --complete --again")))
    other.release("1")
    assert m.jobs() == [] and other.emails() == [(id, "Team") for id in "abc"]


def test_again_writes_settled_rows_once(stack):
    m = Mailing(stack, "again")
    rows = [row("out"), row("again-no", review=True), row("again-back"), row("again-erased")]
    m.submit("1", rows)
    m.submit("held", [row("pending")], "--hold")
    drain(stack)
    decide(stack, "again-no", "reject")
    m.run("withdraw", "again-back")
    drain(stack)
    stack.sql(
        "SELECT draftmill.erase_jobs(job_no) FROM draftmill.job WHERE id = 'again-erased'",
    )
    assert "sent" not in m.submit("1", rows, "--again")
    changed = [row(id, "Pro") for id in ("out", "again-no", "again-back", "again-erased")]
    assert m.submit("1", changed, "--dry-run")["needs_again"] == 2
    assert m.submit("1", changed, "--again")["again"] == 2
    drain(stack)

    everyone = [*changed, row("pending")]
    assert m.submit("2", everyone, "--dry-run")["needs_again_released"] == 3
    assert m.submit("2", everyone, "--again")["again"] == 3
    assert "sent" not in m.submit("2", everyone, "--again")
    m.release("held")
    assert m.submit("3", [row("out", "Pro")], "--again")["again"] == 1
    drain(stack)
    assert "sent" not in m.submit("2", everyone, "--again")
    ids = [id for id, _ in m.emails()]
    assert [ids.count(id) for id in ("out", "pending", "again-erased")] == [3, 1, 1]


def test_a_canceled_id_that_was_erased_is_never_written(stack):
    m = Mailing(stack, "erased", hold=True)
    m.submit("1", [row("erased-a")])
    m.submit("1", [row("erased-a", status="Paid")])
    drain(stack)
    stack.sql("SELECT draftmill.erase_jobs(job_no) FROM draftmill.job WHERE id = 'erased-a'")
    assert only(m.submit("2", [row("erased-a")], "--again"), "sent", "erased") == dict(erased=1)


@pytest.mark.parametrize("is_stored", [False, True])
@pytest.mark.parametrize("before", [{"campaign": None}, {}, {"once_per": "batch"}], ids=str)
def test_a_changed_campaign_is_refused_for_ids_that_were_written(stack, before, is_stored):
    name = f"moved-{len(str(before))}-{int(is_stored)}"
    m = Mailing(stack, name, **before)
    m.submit("1", [row(f"{name}-a")])
    if is_stored:
        drain(stack)
    m.write_profile(campaign=name if before else f"{name}-2")
    assert m.submit("2", [row(f"{name}-b")])["new"] == 1
    rows = [row(f"{name}-a", "Pro"), row(f"{name}-c")]
    assert m.submit("2", rows, status=REFUSED)["error"]["code"] == "campaign_changed"
    assert m.submit("2", rows, "--again")["new"] == 2
    assert m.submit("2", rows)["unchanged"] == 2


def test_last_months_file_is_refused_under_once_per_batch(stack):
    m = Mailing(stack, "statement", once_per="batch", hold=True)
    january = [row(id) for id in "abc"]
    m.submit("jan", january)
    golden(said(m.say("feb", [*january[:2], row("c", "Pro")], status=REFUSED)))
    assert m.submit("feb", [row("a"), row("b", "Pro"), row("c", "Pro")], "--dry-run")["new"] == 3
    assert m.submit("feb", january, "--again --dry-run")["new"] == 3
    m.run("batch", "cancel", m.batch("jan"))
    assert m.submit("feb", january)["new"] == 3


def test_open_reviews_that_an_input_leaves_alone_are_pointed_out(stack):
    m = Mailing(stack, "left", once_per="batch")
    january = [row("a", review=True), row("b")]
    m.submit("jan", january)
    drain(stack)
    february = m.submit("feb", [row("a", status="Paid")])  # The profile has no `send`.
    assert only(february, "canceled", "earlier_reviews") == dict(earlier_reviews=1)
    again = m.say("jan-corrections", january, "--dry-run --again").stderr
    assert "leaves alone: 1;" in again


def test_only_corrections_share_the_ids_of_a_batch(stack):
    m = Mailing(stack, "shares", once_per="batch", hold=True)
    january = [row(id) for id in "abc"]
    m.submit("jan", january)
    m.submit("feb", [row(id, "Pro") for id in "abc"])
    m.release("feb")
    for batch in ("feb-corrections", "feb-corrections-12"):
        assert m.submit(batch, [row("a", "Max")], "--dry-run")["released_changed"] == 1
    for batch in ("feb-2", "feb-corrections2", "feb-corrections-", "feb-corrections-x"):
        assert m.submit(batch, [row("a", "Max")], "--dry-run --again")["new"] == 1
    assert "may be an old file" in said(m.say("feb-corrections", january, status=REFUSED))
    m.submit("feb-corrections", [row("shares-d")])
    drain(stack)
    m.run("withdraw", "shares-d")
    assert m.submit("mar", [row("shares-d", "Max")], "--dry-run")["declined_last_time"] == 1


def test_jobs_that_may_have_been_released_are_settled(stack):
    m = Mailing(stack, "lost", hold=True)
    m.submit("1", [row("a"), row("lost-b", review=True)])
    drain(stack)
    stack.sql("SELECT draftmill.pause_batch('lost-1', 'lost_commits')")
    assert m.submit("2", [row("a", "Pro"), row("lost-b", "Pro")])["released_changed"] == 2
    m.run("batch", "resume", "lost-1")
