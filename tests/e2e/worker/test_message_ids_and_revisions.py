"""A message has the ids and the rights of a submitted row."""

import datetime
import json

import pytest
import reviews
from emails import Emails, address, reminder
from invoices import decide, mailing_stack
from jobs import drain, drain_unless_paused, send
from patience import avoid_midnight
from seeds import seeded
from stack import own_config
from ui import WebUI

# Up to 0.4.0, every message without a source was stored under the empty one.
AS_BEFORE = """
    ALTER FUNCTION draftmill.keeping_empty_source RENAME TO set_aside;
    CREATE FUNCTION draftmill.keeping_empty_source(jobs draftmill.new_job[]) RETURNS SETOF bigint
    LANGUAGE sql AS 'SELECT job_no FROM unnest(jobs) WHERE default_source IS NOT NULL';
    ALTER FUNCTION draftmill.are_plain_jobs RENAME TO also_set_aside;
    CREATE FUNCTION draftmill.are_plain_jobs(jobs draftmill.new_job[]) RETURNS boolean
    RETURN false"""
AS_NOW = """
    DROP FUNCTION draftmill.are_plain_jobs;
    ALTER FUNCTION draftmill.also_set_aside RENAME TO are_plain_jobs;
    DROP FUNCTION draftmill.keeping_empty_source;
    ALTER FUNCTION draftmill.set_aside RENAME TO keeping_empty_source"""


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as started:
        yield started


class Desk(Emails):
    """Its methods take and return ids without the name in front."""

    def row(self, id, review=False, customer="Dana Miller", **members):
        return reminder(f"{self.name}-{id}", review, fields=members, customer=customer)

    def produce(self, id, **members):
        send(self.stack, {"profile": self.name} | self.row(id, **members), key=id)

    def select(self, columns, rows):
        return self.stack.sql(
            (
                f"SELECT substr(id, length(%(start)s) + 1), {columns} FROM draftmill.{rows}"
                " WHERE starts_with(id, %(start)s) ORDER BY 1, 2"
            ),
            {"start": f"{self.name}-"},
        )

    def jobs(self):
        return sorted(self.select("source, revision", "job"))

    def states(self):
        rows = self.select("revision, state", "v_job_status")
        return {id: state for id, _, state in rows}

    def dead_letters(self):
        return self.select("split_part(detail, ':', 1)", "dead_letter")

    def reject(self, id, **more):
        decide(self.stack, f"{self.name}-{id}", "reject", reviewer="Ana", **more)

    def erase(self, id):
        self.stack.sql("SELECT draftmill.erase(%s)", [address(f"{self.name}-{id}")])


def drain_as_before(stack):
    stack.sql(AS_BEFORE)
    try:
        drain(stack)
    finally:
        stack.sql(AS_NOW)


def test_a_message_without_a_source_shares_the_ids_of_the_campaign(stack):
    desk, other = Desk(stack, "desk"), Desk(stack, "other", campaign=None)
    desk.produce("taken", profile=other.name)
    desk.write(desk.row("same"), desk.row("changed"), desk.row("own"), desk.row("erased"))
    desk.erase("erased")
    for id in ("same", "taken", "erased"):
        desk.produce(id)
    desk.produce("changed", customer="Lee Chen")
    desk.produce("erased", unknown="member")
    desk.produce("erased", profile="misspelled")
    desk.produce("own", source="crm")
    drain(stack)
    assert [job[:2] for job in desk.jobs()] == [
        ("changed", "desk"),
        ("erased", "desk"),
        ("own", "crm"),
        ("own", "desk"),
        ("same", "desk"),
        ("taken", ""),
        ("taken", "desk"),
    ]
    assert desk.select("reason", "dead_letter") == [("changed", "conflict")]


def test_once_per_batch_gives_a_message_the_ids_of_its_batch(stack):
    desk = Desk(stack, "monthly", once_per="batch")
    desk.produce("old", batch="may", revision=3)
    desk.produce("unbatched")
    drain_as_before(stack)
    assert desk.write(desk.row("new"), desk.row("old"), batch="may")["new"] == 1
    for batch in ("may", "may-corrections", "june"):
        desk.produce("new", batch=batch)
        desk.produce("old", batch=batch, revision=3)
    desk.produce("new")
    desk.produce("long", batch="月" * 200)
    desk.produce("unbatched")
    desk.produce("unbatched", revision=1)
    drain(stack)
    assert desk.jobs() == [
        ("new", "monthly/june", 0),
        ("new", "monthly/may", 0),
        ("old", "", 3),
        ("old", "monthly/june", 3),
        ("unbatched", "", 0),
        ("unbatched", "", 1),
    ]
    assert desk.dead_letters() == [("long", "batch"), ("new", "batch")]


def test_an_id_from_before_the_upgrade_keeps_its_identity(stack):
    desk = Desk(stack, "old", hold=True)
    desk.write(desk.row("twice", customer="Lee Chen"))
    for id in "absent corrected erased invalid named replayed revised twice".split():
        desk.produce(id, batch="old")
    drain_as_before(stack)
    before = desk.jobs()
    desk.erase("erased")

    for id in ("replayed", "twice", "erased"):
        desk.produce(id, batch="old")
    desk.produce("erased", unknown="member")
    desk.produce("named", batch="old", source="old")
    desk.produce("revised", batch="old", revision=5)
    drain(stack)
    rows = [desk.row(id) for id in ("erased", "named", "replayed", "revised")]
    rows += [desk.row(id, customer="Lee Chen") for id in ("corrected", "twice")]
    desk.write(*rows, desk.row("invalid", customer=""), options=["--complete"], status=65)

    assert desk.jobs() == sorted([*before, ("corrected", "", 1), ("revised", "", 5)])
    assert not desk.dead_letters()
    assert desk.states()["absent"] == desk.states()["invalid"] == "canceled"
    desk.change(template={"body": "{{body}}\n\nAcme"})
    desk.run("rerun", "--batch", "old")
    assert ("corrected", "", 2) in desk.jobs()


def test_a_replay_is_a_duplicate_after_the_profile_has_got_a_campaign(stack):
    desk = Desk(stack, "joined", campaign=None)
    for _ in range(2):
        desk.produce("a")
        drain(stack)
        desk.change(campaign="joined")
    assert desk.jobs() == [("a", "", 0)]


def test_a_past_day_is_held_and_replaces_no_later_one(stack):
    avoid_midnight()
    desk, unsent = Desk(stack, "late"), Desk(stack, "unsent", send=None)
    today = stack.sql("SELECT draftmill.local_day()")[0][0]
    yesterday, before = (str(today - datetime.timedelta(n)) for n in (1, 2))
    desk.write(desk.row("newer", review=True))
    desk.produce("newer", revision=1, submission_day=yesterday)
    desk.produce("yesterday", submission_day=yesterday)
    desk.produce("before", submission_day=before, batch="late-2")
    desk.produce("unbatched", submission_day=before)
    unsent.produce("before", submission_day=before)
    drain(stack)
    assert desk.states() == {"before": "held", "newer": "needs_review", "yesterday": "released"}
    assert desk.dead_letters() == [("newer", "submission_day"), ("unbatched", "batch")]
    assert unsent.states() == {"before": "released"}


def test_a_job_that_needs_no_model_still_expires(stack):
    standard = {"when": [{"variable": "tier", "one_of": ["basic"]}]}
    standard["draft"] = {"subject": "Your invoice", "body": "Please pay it."}
    desk = Desk(stack, "expired", send=None, standard_text=standard)
    desk.produce("standard", draft=None, not_after="2020-01-01T00:00:00Z")
    desk.produce("supplied", not_after="2020-01-01T00:00:00Z")
    drain(stack)
    assert desk.select("standard = 'used'", "job") == [("standard", True), ("supplied", None)]
    assert {reason for _, reason in desk.select("stop_reason", "v_output")} == {"expired"}


def test_a_row_that_returns_does_not_send_its_text_of_a_past_day(stack):
    desk = Desk(stack, "back", template={"body": "{{body}}\n\n{{today}}"})
    rows = [desk.row("approved", review=True), desk.row("unseen")]
    desk.write(*rows, options=["--today", "2020-01-01"])
    decide(stack, "back-approved", "approve")
    drain(stack)
    desk.write(desk.row("other"), options=["--complete"])
    desk.write(*rows, batch="back-today", options=["--restore"])
    assert desk.states() == {"approved": "needs_review", "other": "held", "unseen": "released"}
    assert desk.select("text ~ '2020'", "v_output").count(("unseen", False)) == 1


def test_an_old_id_is_recognized_after_its_month_was_dropped(own_stack):
    own_stack.config = own_config(own_stack.folder)
    desk = Desk(own_stack, "dropped", send=None)
    for id in ("erased", "revised", "same"):
        desk.produce(id)
    drain_as_before(own_stack)
    desk.erase("erased")
    drain(own_stack)
    own_stack.sql("SET session_replication_role = replica; TRUNCATE draftmill.job; RESET ALL")
    desk.produce("same")  # Alone in its commit, it must not pass for a plain job.
    drain(own_stack)
    desk.produce("revised", revision=1)
    desk.write(desk.row("erased"), desk.row("same"))
    assert desk.jobs() == [("revised", "", 1)]


def test_events_name_the_revision_that_they_supersede(stack):
    desk = Desk(stack, "steps")
    for revision in (100, 200):
        desk.produce("a", review=True, revision=revision, batch="steps")
        drain(stack)
    desk.run("batch", "pause", "steps")
    desk.produce("a", review=True, revision=300, batch="steps", draft=None)
    drain_unless_paused(stack)
    desk.run("batch", "resume", "steps")  # Another worker ends this one.
    drain(stack)
    for topic, kind in (("results", "outcome"), ("review", "opened")):
        events = [json.loads(record.value) for record in stack.consume(f"draftmill.{topic}")]
        assert {
            event["job"]["revision"]: event.get("supersedes")
            for event in events
            if (event["kind"], event["job"]["id"]) == (kind, "steps-a")
        } == {100: None, 200: {"revision": 100}, 300: {"revision": 200}}


@pytest.mark.parametrize(
    "arrivals, waiting",
    [
        ([("a", 1, "x"), ("a", 0, "x")], [1]),
        ([("a", 30, None), ("a", 10, None), ("a", 20, None), ("a", 40, None)], [1, 2]),
        ([("a", 0, "x"), ("a", 1, "x"), ("a", 1, "x")], []),
        ([("a", 1, "x"), ("b", 0, "x")], []),
        ([("a", 1, "y"), ("a", 0, "x")], [0]),  # The higher one may inherit a hold or a budget.
    ],
)
def test_which_revisions_of_one_commit_wait(stack, arrivals, waiting):
    jobs = [
        {"job_no": no, "first_key": id * 32, "revision": revision, "batch": batch, "held": False}
        for no, (id, revision, batch) in enumerate(arrivals)
    ]
    assert stack.sql(
        "SELECT number FROM draftmill.place_jobs(array("
        " SELECT j FROM json_populate_recordset(null::draftmill.new_job, %s) j))"
        " WHERE verdict = 'later' ORDER BY 1",
        [json.dumps(jobs)],
    ) == [(no,) for no in waiting]


def test_a_revision_right_behind_a_higher_one_makes_no_call(stack):
    desk = Desk(stack, "behind", send=None)

    def message(id, revision, **members):
        return {"profile": "behind"} | desk.row(id, revision=revision, draft=None, **members)

    orders = {"ones": (1, 0), "tens": (10, 0), "three": (30, 10, 20), "twice": (1, 0, 0, 1)}
    messages = [message(id, revision) for id, order in orders.items() for revision in order]
    messages += [message("refused", 10, customer=address("behind-gone")), message("refused", 0)]
    send(stack, *messages, partition=0)
    desk.erase("gone")
    drain(stack)
    columns = "revision, stop_reason = 'superseded', n_calls"
    ends = desk.select(columns, "job JOIN draftmill.outcome USING (job_no)")
    assert [end[1:3] for end in ends if end[0] == "refused"] == [(0, False)]
    for id, order in orders.items():
        assert [end[1] for end in ends if end[0] == id] == sorted(set(order))

    # If a commit happens to end between two revisions, the lower one may be stored first.
    assert {n_calls for *_, is_superseded, n_calls in ends if is_superseded} == {0}


def test_people_see_the_rejection_that_a_revision_follows(stack):
    desk = Desk(stack, "shown")
    desk.write(desk.row("a", review=True))
    desk.reject("a", note="She has paid.")
    drain(stack)
    desk.produce("a", revision=10, batch="shown")
    drain(stack)
    number = reviews.review_of(stack, "shown-a").job_no
    with WebUI(stack) as ui:
        page = ui.person("Lee").get("/review?batch=shown").text
    for text in (page, desk.run("show", str(number)).stdout.partition("HISTORY")[2]):
        assert "Revision 0 was rejected by Ana" in text and "She has paid." in text


def test_a_rejection_outlasts_revisions_that_never_had_a_text(stack):
    desk = Desk(stack, "gaps")
    rejected = ("again", "canceled", "invalid", "regretted", "rerun")
    desk.write(*(desk.row(id, review=True) for id in rejected))
    for id in rejected:
        desk.reject(id)
    drain(stack)
    desk.submit(desk.row("unread"))
    desk.run("withdraw", "gaps-unread")
    desk.submit(desk.row("again", draft=None), batch="gaps-paused", options=["--again"])
    desk.submit(desk.row("canceled", revision=1), batch="gaps-canceled")
    desk.submit(desk.row("regretted"), batch="gaps-canceled", options=["--again"])
    desk.submit(desk.row("invalid"), batch="gaps-2", options=["--again"])
    desk.submit(desk.row("invalid", customer=""), batch="gaps-2", status=65)
    desk.produce("rerun", revision=1, draft=None, batch="gaps-paused")
    desk.produce("unread", revision=1)
    desk.run("batch", "pause", "gaps-paused")
    desk.run("batch", "cancel", "gaps-canceled")
    drain_unless_paused(stack)

    desk.change(template={"body": "{{body}}\n\nAcme"})
    desk.run("rerun", "--batch", "gaps-paused", "--from-scratch")
    desk.run("batch", "resume", "gaps-paused")
    for id in ("canceled", "invalid", "regretted"):
        desk.produce(id, revision=2)
    drain(stack)
    assert {("again", "gaps", 2), ("rerun", "gaps", 2)} <= set(desk.jobs())
    waiting = dict.fromkeys((*rejected, "unread"), "needs_review")
    assert desk.states() == waiting | {"again": "released"}


def test_a_withdrawal_reaches_the_revisions_that_inherit_a_newer_draft(stack):
    desk = Desk(stack, "older", send=None, once_per="change")
    in_review = ["approved", "approved_later", "canceled", "message", "open"]
    held, fixed = ["held", "pending"], ["rerun", "unstarted"]

    def rows(ids, customer, review=False):
        return [desk.row(id, review, customer) for id in ids]

    desk.write(*rows(in_review + held + fixed, "Dana Miller"))
    first = dict(desk.select("job_no", "job"))
    for id in fixed:
        desk.submit(*rows([id], "Lee Chen"), batch=f"older-{id}", options=["--hold"])
    newer = rows(in_review, "Lee Chen", review=True) + rows(held, "Lee Chen")
    desk.write(*newer, batch="older-2", options=["--hold"])
    decide(stack, "older-approved", "approve")
    desk.write(*rows(["canceled"], ""), batch="older-2", status=65)
    desk.change(template={"body": "{{body}}\n\nAcme"})
    desk.run("batch", "pause", "older-unstarted")
    desk.run("rerun", "--batch", "older-unstarted", "--from-scratch")

    desk.run("withdraw", "older-canceled", "--note", "Wrong amount.")
    for number in first.values():
        stack.sql("SELECT draftmill.withdraw(%s, 'Ana')", [number])
    decide(stack, "older-approved_later", "approve")
    desk.submit(*rows(["unstarted"], "Kim Park"), batch="older-unstarted")
    drain_unless_paused(stack)
    desk.run("batch", "resume", "older-unstarted")

    desk.run("rerun", "--batch", "older-rerun")
    desk.produce("message", customer="Kim Park", revision=10, batch="older-2")
    desk.write(*rows(["canceled", "held", "open"], "Kim Park"), batch="older-2")
    reviewed = dict.fromkeys(first, "sent_to_review")
    states = "revision, CASE state WHEN 'needs_review' THEN reason ELSE state END"
    found = {id: state for id, _, state in desk.select(states, "v_job_status")}
    assert found == reviewed | dict.fromkeys(["approved", "approved_later", "pending"], "held")
    shown = desk.run("show", str(reviews.review_of(stack, "older-canceled").job_no)).stdout
    assert "Revision 0 was withdrawn" in shown and "Wrong amount." in shown

    desk.run("rerun", "--batch", "older-2")  # A new footer would not end an approval.
    drain(stack)
    found = {id: state for id, _, state in desk.select(states, "v_job_status")}
    assert found == reviewed | {"approved_later": "held"}


class Model:
    """What should become of one id without a hold."""

    EVENTS = {
        "needs_review": ["approve", "reject", "withdraw", "message", "row"],
        "released": ["withdraw", "message", "row"],
        "rejected": ["again", "message", "row"],
        "withdrawn": ["again", "message", "row"],
    }

    def __init__(self):
        self.state, self.n_outputs = "released", 1

    def take(self, event):
        if event in ("reject", "withdraw"):
            self.state = {"reject": "rejected", "withdraw": "withdrawn"}[event]
        elif event in ("approve", "again") or self.state == "released":
            self.state = "released"
            self.n_outputs += 1
        else:
            self.state = "needs_review"


@pytest.mark.weekly  # a soak of rules that other tests show by example
def test_random_revisions_never_undo_a_rejection(stack):
    draw, desk = seeded(), Desk(stack, "random", send=None)
    models = {str(n): Model() for n in range(40)}
    desk.write(*map(desk.row, models))
    for turn in range(1, 8):
        numbers = dict(desk.select("job_no", "job"))
        rows, again = [], []
        for id, model in models.items():
            event = draw.choice(model.EVENTS[model.state])
            data = {"customer": draw.choice(["Dana Miller", "Lee Chen"]), "revision": 10 * turn}
            model.take(event)
            if event == "message":
                desk.produce(id, **data)
            elif event == "row":
                rows.append(desk.row(id, **data))
            elif event == "again":
                again.append(desk.row(id))
            elif event == "withdraw":
                stack.sql("SELECT draftmill.withdraw(%s, 'Ana')", [numbers[id]])
            else:
                decide(stack, f"random-{id}", event)
        named = [f"--again-id={row['id']}" for row in again]
        desk.write(*rows, *again, batch=f"random-{turn}", options=named)
        assert desk.states() == {id: model.state for id, model in models.items()}
    outputs = [id for id, _ in desk.select("job_no", "job JOIN draftmill.release USING (job_no)")]
    assert all(outputs.count(id) == model.n_outputs for id, model in models.items())
