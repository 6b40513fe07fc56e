"""Reviewer decisions finish a job, through SQL or the topic, with undo, checks and events."""

import concurrent.futures
import contextlib
import datetime
import json
import pathlib
import uuid

import psycopg2
import pytest
import verify
from golden import golden
from reviews import (
    REVIEWER,
    review_of,
    decide,
    message,
    refused_words,
    set_undo_seconds,
    state_of,
    undo,
    wait_settled,
)
from jobs import drain, events, job, send
from stack import own_config, wait_until

NEVER = 3600  # an undo time that no test waits for
KIND, FAILING = " Thank you.", " This is guaranteed."  # The second fails the check `forbidden`.
NO_RIVAL = {"type": "forbidden", "terms": ["Rivalware"], "overridable": False}


def running_worker(stack):
    alive = [one for one in stack.workers if one.alive]
    return alive[0] if alive else stack.start_worker()


@pytest.fixture(scope="module")
def stack(stack):
    """In the end, the audit trail and the topics must agree on all that the tests did."""
    yield stack
    running_worker(stack)
    wait_settled(stack)
    verify.everything(stack)
    verify.with_command(stack, "--results")


@pytest.fixture(autouse=True)
def worker(stack):
    set_undo_seconds(stack, 0)
    return running_worker(stack)


def new_review(stack, id, script="clean", **more):
    send(stack, job(id, script, stakes="high", **more))
    return wait_until(lambda: review_of(stack, id), what=f"the review of {id}")


def end_of(stack, review):
    """Waits for the end of the review. Returns its events `reviewed` (or None) and `closed`."""

    def sent():
        found = dict(
            stack.sql(
                (
                    "SELECT kind, convert_from(payload, 'UTF8')::json FROM draftmill.outbox "
                    "WHERE job_no = %s AND job_no NOT IN (SELECT job_no FROM draftmill.queue)"
                ),
                [review.job_no],
            )
        )
        return "closed" in found and (found.get("reviewed"), found["closed"])

    return wait_until(sent, what="the event `closed`")


def row_of(stack, review):
    return stack.sql(
        (
            "SELECT state, reason, text, ready_at IS NOT NULL FROM draftmill.v_job_status "
            "RIGHT JOIN draftmill.v_output USING (job_no) WHERE job_no = %s"
        ),
        [review.job_no],
        role="draftmill_reader",
    )[0]


def by_topic(stack, *messages):
    """Returns the reason of each message's dead letter, or None where it was accepted."""

    where = "WHERE topic = 'draftmill.decisions' AND partition = 0"

    def next_offset():
        return stack.sql(
            f"SELECT coalesce(max(next_offset), 0) FROM draftmill.intake_offset {where}"
        )[0][0]

    first = len(stack.consume("draftmill.decisions"))  # All tests use partition 0.
    values = [json.dumps(one) if isinstance(one, dict) else one for one in messages]
    stack.produce("draftmill.decisions", *values, partition=0)
    wait_until(lambda: next_offset() == first + len(messages), what="the offset of the decisions")
    reasons = dict(stack.sql(f'SELECT "offset", reason FROM draftmill.dead_letter {where}'))
    return [reasons.get(first + i) for i in range(len(messages))]


def test_an_approved_output_is_released_after_the_undo_time(stack):
    review = new_review(stack, "approved")
    set_undo_seconds(stack, 2)
    answer = decide(stack, review, "approve", reviewer="Ana", note="fine")
    assert answer.state == "pending" and not review_of(stack, "approved")
    reviewed, closed = end_of(stack, review)
    assert (
        reviewed.items()
        >= {
            "text": review.text,
            "reviewer": "Ana",
            "login": REVIEWER,
            "note": "fine",
            "decision_id": answer.decision_id,
        }.items()
    )
    assert closed["reason"] == "approve"
    assert stack.sql(
        (
            "SELECT ready_at >= at + '1.999 s' FROM draftmill.decision JOIN draftmill.release "
            "USING (job_no) WHERE job_no = %s"
        ),
        [review.job_no],
    ) == [(True,)]
    assert row_of(stack, review) == ("released", "approve", review.text, True)
    assert undo(stack, answer.decision_id, reviewer="Ana").reason == "undo_expired"
    assert state_of(stack, answer.decision_id) == ("final", None)
    shown = stack.draftmill("show", "approved").stdout
    golden(shown.splitlines()[0])
    assert review.text.splitlines()[0] in shown


def test_the_first_decision_wins_until_it_is_undone(stack):
    review = new_review(stack, "undone")
    set_undo_seconds(stack, NEVER)
    first = decide(stack, review, "approve", reviewer="Ana")
    again = {"reviewer": "Ana", "decision_id": first.decision_id}
    late = decide(stack, review, "reject", reviewer="Bob")
    assert late[1:3] == ("refused", "already_decided")
    golden(late.detail)
    assert decide(stack, review, "approve", **again) == first
    assert decide(stack, review, "reject", **again).reason == "id_in_use"
    assert decide(stack, review, "approve", note="other", **again).reason == "id_in_use"
    assert row_of(stack, review) == ("needs_review", "high_stakes", None, False)
    assert stack.sql("SELECT draftmill.close_review(%s, 'rerun')", [review.job_no]) == [(False,)]

    assert undo(stack, first.decision_id, reviewer="Bob").reason == "not_owner"
    assert (
        undo(stack, first.decision_id, "draftmill_operator", reviewer="Ana").reason == "not_owner"
    )
    assert undo(stack, str(uuid.uuid4())).reason == "no_decision"
    assert [undo(stack, **again).state for _ in range(2)] == ["undone", "undone"]
    assert decide(stack, review, "approve", **again).state == "undone"
    assert decide(stack, review, "reject", reviewer="Bob", decision_id=late.decision_id) == late
    assert review_of(stack, "undone") == review

    set_undo_seconds(stack, 0)
    decide(stack, review, "reject")
    assert "text" not in end_of(stack, review)[0]
    assert row_of(stack, review) == ("rejected", "reject", None, False)


def test_submit_counts_a_decided_text_of_any_round(stack):
    ids = ["row-approved", "row-revise", "row-rejected", "row-open"]
    rows = [job("row-passed"), *(job(id, stakes="high") for id in ids)]

    def submit():
        return stack.draftmill(
            "submit",
            "--profile",
            "customer-letter",
            "--batch",
            "rows",
            "--wait",
            "-",
            input="\n".join(map(json.dumps, rows)),
        ).stdout

    golden(submit())
    for id, verdict in zip(ids, ("approve", "revise", "reject")):
        decide(stack, review_of(stack, id), verdict, note="Be warmer.")
    decide(stack, wait_until(lambda: review_of(stack, "row-revise")), "approve")
    wait_settled(stack)
    golden(submit())


def test_the_undo_time_is_30_seconds_and_longer_for_emails(stack):
    set_undo_seconds(stack, None)
    for profile, seconds in (("customer-letter", 60), ("document", 30)):
        answer = decide(stack, new_review(stack, profile, profile=profile), "reject")
        assert undo(stack, answer.decision_id).state == "undone"
        assert stack.sql(
            (
                "SELECT extract(epoch FROM due_at - at) FROM draftmill.v_decision "
                "WHERE decision_id = %s"
            ),
            [answer.decision_id],
        ) == [(seconds,)]


def test_both_interfaces_refuse_for_the_same_reasons(stack):
    review, textless = new_review(stack, "picky"), new_review(stack, "textless", "refused")
    email = new_review(stack, "picky-mail", profile="customer-email")
    attempts = [
        (review, "maybe", {}, "no_verdict"),
        (review._replace(job_no=7), "approve", {}, "no_review"),
        (review._replace(draft_sha256=email.draft_sha256), "approve", {}, "text_mismatch"),
        (review._replace(draft_sha256="no hash"), "reject", {}, "text_mismatch"),
        (review, "approve", {"text": "Another text"}, "text_mismatch"),
        (review, "edit", {}, "no_text"),
        (review, "edit", {"text": " \n\u3000"}, "no_text"),
        (review, "edit", {"fields": email.fields}, "no_text"),
        (email, "edit", {"text": email.text}, "no_text"),
        (email, "edit", {"fields": {"body": "No subject"}}, "no_text"),
        (email, "edit", {"fields": {**email.fields, "cc": "Eve"}}, "no_text"),
        (textless, "approve", {}, "no_text"),
        (review, "revise", {}, "no_note"),
        (review, "reject", {"reviewer": "two\nlines"}, "invalid"),
        (review, "reject", {"reviewer": "\u202eanA"}, "invalid"),  # It would read as Ana.
        (review, "revise", {"note": "\u3000\u00a0"}, "no_note"),
        (review, "reject", {"note": "x" * 10001}, "invalid"),
        (review, "approve", {"override": ["Ms Baker said so"]}, "invalid"),
    ]
    for of, verdict, more, reason in attempts:
        assert state_of(stack, decide(stack, of, verdict, **more).decision_id) == (
            "refused",
            reason,
        )
    assert by_topic(
        stack, *(message(of, verdict, **more) for of, verdict, more, _ in attempts)
    ) == [reason for *_, reason in attempts]
    assert by_topic(
        stack,
        None,
        "{",
        "[]",
        {},
        message(review, "approve", colour="blue"),
        message(review, "approve", decision_id="1"),
        message(review, "approve", job_no="9" * 19),
    ) == [
        "null",
        "not_json",
        "wrong_type",
        "missing_field",
        "unknown_field",
        "out_of_range",
        "poison",
    ]
    assert review_of(stack, "picky") == review


def test_a_decision_from_an_old_snapshot_is_rejected(stack):
    with pytest.raises(psycopg2.errors.RaiseException) as refusal:
        stack.sql("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT draftmill.decide(1, 'reject', '')")
    golden(refusal.value.diag.message_primary)


def test_a_failed_edit_opens_the_review_again_unless_override_names_its_check(stack):
    review = new_review(stack, "failed-edit")
    for override in (None, ["characters"]):
        answer = decide(stack, review, "edit", text=review.text + FAILING, override=override)
        wait_until(lambda: review_of(stack, "failed-edit"), what="the review again")
        assert state_of(stack, answer.decision_id) == ("refused", "failed_check")
    assert refused_words(stack, answer.decision_id, review.text + FAILING) == ["guaranteed."]
    assert row_of(stack, review)[2:] == (None, False)
    decide(stack, review, "edit", text=review.text + FAILING, override=["forbidden"])
    assert end_of(stack, review)[0]["override"] == ["forbidden"]
    assert row_of(stack, review) == ("released", "edit", review.text + FAILING, True)


def test_a_failed_draft_is_approved_only_with_an_override(stack):
    review = new_review(
        stack, "failed-draft", checks=[{"name": "long", "type": "words", "min": 5000}]
    )
    golden(decide(stack, review, "approve", override=["forbidden"]).detail)
    decide(stack, review, "approve", override=["long"])
    assert end_of(stack, review)[0]["override"] == ["long"]
    rows = map(json.loads, stack.draftmill("export", "--json").stdout.splitlines())
    assert [(row["override"], row["login"]) for row in rows if row["id"] == "failed-draft"] == [
        (["long"], REVIEWER)
    ]


@pytest.mark.parametrize(
    "check, more",
    [
        ("competitors", {"profile": "customer-email"}),
        ("rival", {"checks": [{**NO_RIVAL, "name": "rival"}]}),
        ("job-forbidden", {"checks": [NO_RIVAL]}),
    ],
)
def test_an_edit_cannot_override_a_check_that_forbids_it(stack, check, more):
    review = new_review(stack, f"strict-{check}", **more)
    edit = (
        {"fields": {**review.fields, "subject": "Rivalware"}}
        if review.fields
        else {"text": review.text + " Rivalware"}
    )
    assert decide(stack, review, "edit", **edit, override=[check]).reason == "override_forbidden"
    assert by_topic(stack, message(review, "edit", **edit, override=[check])) == [
        "override_forbidden"
    ]

    # The worker does not rely on decide().
    set_undo_seconds(stack, NEVER)
    pending = decide(stack, review, "edit", **edit)
    stack.sql(
        (
            "UPDATE draftmill.decision SET override = %(names)s, due_at = at WHERE job_no ="
            " %(job)s; UPDATE draftmill.decision d SET hash = draftmill.decision_hash(d, o.head)"
            " FROM draftmill.outcome o WHERE o.job_no = %(job)s AND d.job_no = o.job_no; UPDATE"
            " draftmill.open_review SET wake_at = now() WHERE job_no = %(job)s"
        ),
        {"names": json.dumps([check]), "job": review.job_no},
    )
    wait_until(lambda: state_of(stack, pending.decision_id)[0] != "pending")
    assert state_of(stack, pending.decision_id) == ("refused", "failed_check")


def test_an_approval_cannot_override_a_check_that_forbids_it(stack):
    review = new_review(
        stack,
        "strict",
        checks=[{"name": "long", "type": "words", "min": 5000, "overridable": False}],
    )
    assert decide(stack, review, "approve").reason == "failed_check"
    assert decide(stack, review, "approve", override=["long"]).reason == "override_forbidden"
    assert by_topic(stack, message(review, "approve", override=["long"])) == ["override_forbidden"]
    ((opened,),) = stack.sql(
        (
            "SELECT convert_from(payload, 'UTF8')::json FROM draftmill.outbox "
            "WHERE job_no = %s AND kind = 'opened'"
        ),
        [review.job_no],
    )
    assert [
        check["name"]
        for check in opened["drafts"][0]["checks"]
        if check.get("overridable") is False
    ] == ["long"]


def test_a_job_cannot_shadow_a_check_or_forbid_overrides_of_a_soft_one(stack):
    send(
        stack,
        job(
            "shadow",
            profile="customer-email",
            checks=[{"name": "competitors", "type": "words", "min": 1}],
        ),
        job("soft", checks=[{**NO_RIVAL, "hard": False}]),
    )
    query = "SELECT id, detail FROM draftmill.dead_letter WHERE id IN ('shadow', 'soft')"
    wait_until(lambda: len(stack.sql(query)) == 2)
    details = dict(stack.sql(query))
    golden(details["shadow"])
    golden(details["soft"])


def test_the_topic_checks_an_edit_immediately_and_accepts_an_undo(stack):
    review = new_review(stack, "email", profile="customer-email", language="ja")
    assert stack.sql("SELECT language FROM draftmill.v_review WHERE id = 'email'") == [("ja",)]
    good = {**review.fields, "subject": review.fields["subject"] + "の件"}
    failed = message(review, "edit", fields={**good, "subject": "絶対にお得"})
    approve = message(review, "approve")
    set_undo_seconds(stack, NEVER)
    assert by_topic(
        stack,
        failed,
        approve,
        approve,
        message(review, "reject"),
        {**approve, "verdict": "undo"},
        approve,
    ) == ["failed_check", None, None, "already_decided", None, None]
    assert state_of(stack, failed["decision_id"]) == ("refused", "failed_check")
    set_undo_seconds(stack, 0)
    assert by_topic(stack, message(review, "edit", fields=good)) == [None]
    reviewed, _ = end_of(stack, review)
    assert (reviewed["fields"], reviewed["login"]) == (good, "draftmill_worker")
    assert stack.sql("SELECT fields FROM draftmill.v_output WHERE id = 'email'") == [(good,)]


def test_a_text_that_is_too_large_for_an_event_is_in_the_view(stack):
    review = new_review(stack, "large")
    text = review.text + KIND * 100000
    ((checks,),) = stack.sql(
        "SELECT checks::json FROM draftmill.draft WHERE job_no = %s", [review.job_no]
    )
    decide(stack, review, "edit", text=text, override=[check["name"] for check in checks])
    assert end_of(stack, review)[0]["content_omitted"] and row_of(stack, review)[2] == text


@pytest.mark.parametrize("why", ["superseded", "canceled"])
@pytest.mark.parametrize("is_decided", [False, True])
def test_a_review_closes_by_itself_even_within_the_undo_time(stack, why, is_decided):
    id = f"{why}-{is_decided}"
    review = new_review(stack, id, batch=id)
    set_undo_seconds(stack, NEVER)
    pending = decide(stack, review, "approve").decision_id if is_decided else None
    if why == "superseded":
        send(stack, job(id, revision=1))
    else:
        stack.sql("SELECT draftmill.change_batch(%s, 'canceled')", [id])
        assert not review_of(stack, id)
    reviewed, closed = end_of(stack, review)
    assert (reviewed, closed["reason"], closed.get("refused_decision_id")) == (None, why, pending)
    assert not pending or state_of(stack, pending) == ("refused", why)
    assert decide(stack, review, "approve").reason == why
    status = (None, None) if why == "superseded" else ("closed", why)  # a replaced job has none
    assert row_of(stack, review) == (*status, None, False)


def test_time_closes_a_review_and_never_approves_it(stack):
    new_review(stack, "timeless")  # From here on the worker takes a job at once.
    soon = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=3)
    send(stack, job("expired", stakes="high", not_after=soon.isoformat(timespec="milliseconds")))
    assert wait_until(
        lambda: stack.sql(
            "SELECT e.reason, e.at >= not_after, text FROM draftmill.review_end e JOIN"
            " draftmill.job j USING (job_no) JOIN draftmill.v_output USING (job_no) WHERE j.id ="
            " 'expired'"
        )
    ) == [("expired", True, None)]
    golden(stack.draftmill("show", "expired").stdout.splitlines()[0])


def test_locked_and_broken_reviews_block_no_others(stack, worker):
    locked, broken, free = (new_review(stack, id) for id in ("locked", "broken", "free"))
    stack.sql(
        f"ALTER TABLE draftmill.review_end ADD CONSTRAINT fault CHECK (job_no <> {broken.job_no})"
    )
    set_undo_seconds(stack, 1)
    decide(stack, locked, "approve")
    with contextlib.closing(stack.connect(REVIEWER)) as tool:
        tool.cursor().execute("BEGIN; SELECT draftmill.decide(%s, 'reject', '')", [locked.job_no])
        stuck = decide(stack, broken, "approve")
        decide(stack, free, "approve")
        end_of(stack, free)
    end_of(stack, locked)
    wait_until(lambda: events(worker, "reviews_error"), what="the trouble with the broken review")
    assert state_of(stack, stuck.decision_id) == ("pending", None)
    stack.sql("ALTER TABLE draftmill.review_end DROP CONSTRAINT fault")
    stack.sql("UPDATE draftmill.open_review SET wake_at = now()")
    end_of(stack, broken)


def test_messages_overtake_those_of_a_locked_review_which_stay_in_order(stack):
    locked, free = new_review(stack, "topic-locked"), new_review(stack, "topic-free")
    first, second = message(locked, "reject"), message(locked, "approve")
    passing = [message(free, "approve") for _ in range(2)]
    with contextlib.closing(stack.connect(REVIEWER)) as tool:
        tool.cursor().execute("BEGIN; SELECT draftmill.decide(%s, 'reject', '')", [locked.job_no])
        for held, other in zip((first, second), passing):
            stack.produce("draftmill.decisions", json.dumps(held), json.dumps(other), partition=0)
            wait_until(lambda: state_of(stack, other["decision_id"]), what="the other decision")
    assert end_of(stack, locked)[0]["decision_id"] == first["decision_id"]
    assert wait_until(lambda: state_of(stack, second["decision_id"]))[1] == "already_decided"


def test_one_id_for_two_reviews_at_once_decides_only_the_first(stack):
    first, second = new_review(stack, "one-id-first"), new_review(stack, "one-id-second")
    id = str(uuid.uuid4())
    waiting = "SELECT pid FROM pg_stat_activity WHERE %s = any(pg_blocking_pids(pid))"
    with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.closing(
        stack.connect(REVIEWER)
    ) as tool:
        tool.cursor().execute(
            "BEGIN; SELECT draftmill.decide(%s, 'reject', %s, decision_id => %s)",
            [first.job_no, first.draft_sha256, id],
        )
        late = pool.submit(decide, stack, second, "reject", decision_id=id)
        wait_until(lambda: late.done() or stack.sql(waiting, [tool.get_backend_pid()]))
        tool.cursor().execute("COMMIT")
    assert late.result().reason == "id_in_use"
    assert end_of(stack, first)[0]["decision_id"] == id
    assert review_of(stack, "one-id-second") == second


def test_a_rebuilt_queue_is_identical(stack, worker):
    due, undone, again = (new_review(stack, f"rebuilt-{i}") for i in range(3))
    assert worker.terminate() == 0
    assert undo(stack, decide(stack, due, "approve").decision_id).reason == "undo_expired"
    set_undo_seconds(stack, NEVER)
    undo(stack, decide(stack, undone, "approve").decision_id)
    assert stack.sql("SELECT draftmill.close_review(%s, 'rerun')", [again.job_no]) == [(True,)]
    # A revision has the age of the review that it replaces, which a rebuild does not restore.
    queue = """SELECT to_jsonb(c) - 'wake_at' - CASE revision WHEN 0 THEN '' ELSE 'opened_at' END
        FROM draftmill.open_review c JOIN draftmill.job USING (job_no) ORDER BY job_no"""
    before = stack.sql(queue)
    stack.sql("TRUNCATE draftmill.open_review, draftmill.queue")
    assert "requeue" in stack.draftmill("verify", check=False).stdout
    stack.sql("SET ROLE draftmill_owner; SELECT draftmill.requeue()")
    assert stack.sql(queue) == before
    drain(stack)
    assert [end_of(stack, review)[1]["reason"] for review in (due, again)] == ["approve", "rerun"]
    assert review_of(stack, "rebuilt-1") == undone


def test_an_edit_is_checked_against_the_pinned_version(stack, worker):
    failed, passed = new_review(stack, "pinned-failed"), new_review(stack, "pinned-passed")
    assert worker.terminate() == 0
    config = own_config(stack.folder)
    profile = pathlib.Path(config).parent / "profiles/customer-letter.yaml"
    assert "guaranteed" in profile.read_text()
    profile.write_text(profile.read_text().replace("guaranteed", "Thank you"))
    answers = [
        decide(stack, review, "edit", text=review.text + more)
        for review, more in ((failed, FAILING), (passed, KIND))
    ]
    drain(stack, env={"DRAFTMILL_CONFIG": config})
    assert [state_of(stack, one.decision_id)[0] for one in answers] == ["refused", "final"]


def test_an_edit_that_crashes_three_workers_is_refused(stack, worker):
    review = new_review(stack, "deadly")
    wait_settled(stack)  # A crash would lose the response of a job that is still running.
    assert worker.terminate() == 0
    answer = decide(stack, review, "edit", text=review.text + " Boom.")
    crashing = {"DRAFTMILL_FAILPOINT": "edit:Boom"}
    for _ in range(3):
        victim = stack.start_worker(env=crashing)
        assert victim.wait() != 0
        stack.bury(victim)
    stack.start_worker(env=crashing)
    assert wait_until(lambda: review_of(stack, "deadly")) == review
    assert state_of(stack, answer.decision_id) == ("refused", "unchecked")


def test_an_erasure_closes_the_review_and_no_decision_brings_the_text_back(own_stack):
    stack = own_stack  # verify.everything() needs the texts that this test erases.
    stack.start_worker()
    review = new_review(stack, "erased", data_subject="c-7", variables={"customer": "Quirin"})
    set_undo_seconds(stack, NEVER)
    edits = [
        message(review, "edit", text=review.text + KIND, note="Quirin called") for _ in range(3)
    ]
    assert by_topic(stack, *edits[:2], json.dumps(edits[2])[:-1]) == [
        None,
        "already_decided",
        "not_json",
    ]
    wait_until(lambda: not stack.sql("SELECT FROM draftmill.queue"))
    assert stack.sql("SELECT draftmill.erase('c-7')") == [(3,)]
    reviewed, closed = end_of(stack, review)
    assert not reviewed and closed["reason"] == "erased" and "data_subject" not in closed["job"]
    assert by_topic(stack, *edits) == ["erased", "already_decided", "erased"]
    assert (
        stack.sql(
            "SELECT FROM draftmill.dead_letter WHERE position('Quirin' IN value) > 0 "
            "UNION ALL SELECT FROM draftmill.decision d WHERE d::text ~ 'Quirin'"
        )
        == []
    )
    stack.draftmill("verify", "--results")


def test_an_open_review_is_rechecked_after_a_minute_and_then_rarely(stack):
    query = (
        "SET LOCAL timezone = 'UTC'; "  # where every day has 24 hours
        "SELECT draftmill.next_check_at(now() - %s * interval '1 minute') - now()"
    )
    day = 24 * 60
    for age, wait in {0: 1, 0.5: 1, 1: 15, 16: 240, 256: day, 3 * day: 3 * day}.items():
        assert stack.sql(query, [age]) == [(datetime.timedelta(minutes=wait),)]
