"""Held outputs reach the results topic only when their batch is released, and can be withdrawn."""

import json

import psycopg2
import pytest
import verify
from golden import golden
from jobs import drain, job, number_of, send
from reviews import decide, review_of, set_undo_seconds
from stack import own_config, wait_until

OPERATOR = "draftmill_operator"


@pytest.fixture(scope="module")
def stack(stack):
    """Whatever the tests do, the audit trail and the topics must agree afterward."""
    set_undo_seconds(stack, 0)
    yield stack
    verify.with_command(stack, "--results", "--database.conninfo", stack.conninfo_of(OPERATOR))
    trail, errors = verify.Trail(stack), verify.Errors()
    erased = {row[0] for row in stack.sql("SELECT job_no FROM draftmill.erasure")}
    trail.outbox = [row for row in trail.outbox if row["job_no"] not in erased]
    verify.check_topics(stack, trail, errors)
    assert len(errors) == len(erased) and all(
        "is not in the outbox" in error for error in errors
    ), errors


def held(batch, *names, **more):
    return [job(f"{batch}-{name}", batch=batch, hold=True, **more) for name in names]


def results(stack, batch):
    """Returns the events of a batch by job ID, in order and without redeliveries."""
    events = {
        event["event_id"]: event
        for record in stack.consume("draftmill.results")
        if (event := json.loads(record.value))["job"].get("batch") == batch
    }
    by_id = {}
    for event in events.values():
        by_id.setdefault(event["job"]["id"].removeprefix(f"{batch}-"), []).append(event)
    return by_id


def kinds(stack, batch):
    return {id: [event["kind"] for event in events] for id, events in results(stack, batch).items()}


def sent(stack, batch):
    """Returns the IDs that a sender would send to, once for each delivery key."""
    return sorted(
        {
            event["delivery_key"]: id
            for id, events in results(stack, batch).items()
            for event in events
            if "delivery_key" in event
        }.values()
    )


def exported(stack, batch):
    lines = stack.draftmill("export", "--batch", batch, "--json").stdout.splitlines()
    return sorted(json.loads(line)["id"].removeprefix(f"{batch}-") for line in lines)


def states(stack, batch):
    return {
        id.removeprefix(f"{batch}-"): (state, reason)
        for id, state, reason in stack.sql(
            (
                "SELECT id, state, reason FROM draftmill.v_job_status WHERE batch = %s ORDER BY"
                " revision"
            ),
            [batch],
        )
    }


def release(stack, batch):
    stack.sql("SELECT draftmill.release_batch(%s, 'Maya')", [batch], role=OPERATOR)


def state_for_rows(stack, id):
    """The state of the job as `submit` sees it. None lets its row be written again."""
    return stack.sql(
        "SELECT state FROM draftmill.revisions_of(ARRAY[draftmill.delivery_key('', %s, 0)])", [id]
    )[0][0]


def withdraw(stack, id, note=None):
    return stack.sql(
        "SELECT draftmill.withdraw(%s, 'Maya', %s)", [number_of(stack, id), note], role=OPERATOR
    )[0][0]


def find_defect(stack, id, note=None):
    stack.sql(
        (
            "SET search_path = draftmill; SELECT lock_job(n), add_withdrawal(n, 'defect', 'Maya',"
            " %s) FROM last_round(%s) n"
        ),
        [note, number_of(stack, id)],
    )


def test_no_text_is_published_until_the_batch_is_released(stack, tmp_path):
    env = {"DRAFTMILL_CONFIG": own_config(tmp_path)}
    with open(tmp_path / "config/profiles/customer-letter.yaml", "a") as profile:
        profile.write("hold: true\nevents: drafts\n")
    send(
        stack,
        job("a-passed", batch="a"),
        job("a-approved", batch="a", stakes="high"),
        job("a-open", batch="a", stakes="high"),
        job("no-batch"),
    )
    drain(stack, env=env)
    review = review_of(stack, "a-approved")
    decide(stack, review, "approve", reviewer="Ana")
    drain(stack)

    assert kinds(stack, "a") == {
        "passed": ["outcome"],
        "approved": ["outcome", "reviewed"],
        "open": ["outcome"],
    }
    for events in results(stack, "a").values():
        assert all(
            event["held"] and not {"text", "best_draft", "delivery_key"} & set(event)
            for event in events
        )
    assert all(
        json.loads(record.value)["drafts"]
        for record in stack.consume("draftmill.review")
        if json.loads(record.value)["kind"] == "opened"
    )
    assert exported(stack, "a") == []
    golden(stack.sql("SELECT detail FROM draftmill.dead_letter WHERE id = 'no-batch'")[0][0])

    release(stack, "a")
    release(stack, "a")
    drain(stack)
    assert kinds(stack, "a")["passed"] == ["outcome", "released"]
    assert (
        results(stack, "a")["approved"][-1].items()
        >= {
            "text": review.text,
            "released_by": "Maya",
            "released_by_login": OPERATOR,
            "reviewer": "Ana",
        }.items()
    )

    # Afterward, a review needs no second release, and only a job that needs no hold can join.
    decide(stack, review_of(stack, "a-open"), "approve")
    send(stack, job("a-refused", batch="a"))
    drain(stack, env=env)
    send(stack, job("a-late", batch="a"))
    drain(stack)
    assert sent(stack, "a") == ["approved", "late", "open", "passed"]
    assert kinds(stack, "a")["late"] == ["outcome"]
    assert exported(stack, "a") == sent(stack, "a")


def test_pausing_and_resuming_do_not_end_a_hold(stack):
    send(stack, *held("paused", "1"))
    drain(stack)
    for state in ("paused", "running"):
        stack.sql("SELECT draftmill.change_batch('paused', %s)", [state], role=OPERATOR)
        drain(stack)
        assert kinds(stack, "paused") == {"1": ["outcome"]}
        assert states(stack, "paused")["1"][0] == "held"


def test_the_hold_of_a_batch_covers_jobs_that_do_not_ask_for_it(stack):
    stack.sql("SELECT draftmill.hold_batch('b')", role=OPERATOR)
    send(stack, job("b-1", batch="b"), job("free-1", batch="free"))
    drain(stack)
    assert (sent(stack, "b"), sent(stack, "free")) == ([], ["1"])
    stack.sql("SELECT draftmill.hold_batch('out'), draftmill.release_batch('out')", role=OPERATOR)
    for call in ("hold_batch('free')", "release_batch('free')", "hold_batch('out')"):
        with pytest.raises(psycopg2.Error) as refusal:
            stack.sql(f"SELECT draftmill.{call}", role=OPERATOR)
        golden(refusal.value.diag.message_primary)


def test_an_output_that_is_no_longer_wanted_is_never_released(stack):
    send(
        stack,
        *held("c", "good", "withdrawn", "superseded", "altered"),
        *held("c", "erased", data_subject="c-person"),
    )
    drain(stack)
    assert [withdraw(stack, "c-withdrawn") for _ in range(2)] == ["held", "already_withdrawn"]
    stack.sql("SET ROLE draftmill_owner; SELECT draftmill.erase('c-person')")
    stack.sql(
        "UPDATE draftmill.output SET body = body || '!' WHERE job_no = %s",
        [number_of(stack, "c-altered")],
    )
    send(stack, *held("c", "superseded", revision=1))
    drain(stack)
    release(stack, "c")
    drain(stack)
    assert sent(stack, "c") == ["good", "superseded"]
    assert kinds(stack, "c")["withdrawn"] == ["outcome"]
    assert sorted(
        stack.sql(
            "SELECT id, reason FROM draftmill.withdrawal JOIN draftmill.job USING (job_no) "
            "WHERE batch = 'c'"
        )
    ) == [(f"c-{why}", why) for why in ("altered", "erased", "superseded", "withdrawn")]
    stack.sql(
        "UPDATE draftmill.output SET body = left(body, -1) WHERE job_no = %s",
        [number_of(stack, "c-altered")],
    )


def test_canceling_stops_a_release(stack):
    send(stack, *held("e", 1, 2))
    drain(stack)
    release(stack, "e")
    stack.draftmill("batch", "cancel", "e")
    drain(stack)
    assert states(stack, "e") == {"1": ("withdrawn", "canceled"), "2": ("withdrawn", "canceled")}
    assert sent(stack, "e") == []


def test_after_lost_commits_a_held_output_may_already_be_out(stack):
    send(stack, *held("h", 1), *held("i", 1))
    drain(stack)
    release(stack, "h")
    stack.sql(
        "SELECT draftmill.change_batch('h', 'paused'), draftmill.pause_batch('h', 'lost_commits'), "
        "draftmill.change_batch('h', 'paused'), "
        "draftmill.pause_batch('i', 'lost_commits'), draftmill.change_batch('i', 'canceled')"
    )
    drain(stack)
    assert sent(stack, "h") == []
    assert state_for_rows(stack, "i-1") == "released"
    stack.draftmill("batch", "resume", "h")
    drain(stack)
    assert sent(stack, "h") == ["1"]


def test_withdrawing_a_released_output_tells_consumers(stack):
    send(stack, job("f-1", batch="f"), job("f-review", batch="f", stakes="high"))
    drain(stack)
    assert (withdraw(stack, "f-1", "Paid today."), withdraw(stack, "f-review")) == (
        "released",
        "canceled",
    )
    assert exported(stack, "f") == []
    drain(stack)
    outcome, withdrawn = results(stack, "f")["1"]
    assert (
        withdrawn.items()
        >= {
            "kind": "withdrawn",
            "withdrawn_key": outcome["delivery_key"],
            "withdrawn_by": "Maya",
            "login": OPERATOR,
            "note": "Paid today.",
        }.items()
    )
    assert not {"delivery_key", "text"} & set(withdrawn)


def test_withdrawing_settles_a_defect_in_a_canceled_batch(stack):
    send(stack, *held("dc", 1))
    drain(stack)
    find_defect(stack, "dc-1")
    stack.draftmill("batch", "cancel", "dc")
    drain(stack)
    assert state_for_rows(stack, "dc-1") is None
    assert withdraw(stack, "dc-1") == "canceled" and state_for_rows(stack, "dc-1") == "withdrawn"


def test_a_held_output_with_a_defect_goes_to_review_without_a_call(stack):
    send(stack, *held("g", 1))
    drain(stack)
    n_calls = len(stack.model.ledger())
    find_defect(stack, "g-1", "Wrong plan.")
    assert states(stack, "g") == {"1": ("needs_review", "defect")}
    drain(stack)
    assert states(stack, "g") == {"1": ("needs_review", "spot_check_failed")}

    # A reviewer's edit can have a defect too, and it is the edit that goes back.
    first = review_of(stack, "g-1")
    decide(stack, first, "edit", text=first.text + " Thank you.")
    drain(stack)
    find_defect(stack, "g-1")
    release(stack, "g")
    drain(stack)
    second = review_of(stack, "g-1")
    assert (second.text, sent(stack, "g")) == (first.text + " Thank you.", [])
    assert len(stack.model.ledger()) == n_calls

    # Those two rounds do not use up the reviewers' two requests for changes.
    assert decide(stack, second, "revise", note="Say hello.").state == "pending"
    drain(stack)
    wait_until(lambda: drain(stack) and review_of(stack, "g-1"))
    decide(stack, review_of(stack, "g-1"), "approve")
    drain(stack)
    assert sent(stack, "g") == ["1"]


def test_a_large_release_survives_crashes_and_takes_turns(stack):
    names = [f"{i:03}" for i in range(600)]
    send(stack, *held("large", *names), *held("small", 1))
    drain(stack)
    release(stack, "large")
    crashing = stack.start_worker(env={"DRAFTMILL_FAILPOINT": "release:large-350"})
    assert crashing.wait() != 0
    stack.bury(crashing)
    n_released = sum(state == "released" for state, _ in states(stack, "large").values())
    assert n_released < 600 and len(sent(stack, "large")) <= n_released

    # A person's open transaction blocks the large batch, and no other.
    with stack.connect(OPERATOR) as person:
        person.cursor().execute("BEGIN; SELECT draftmill.change_batch('large', null, 1000000000)")
        release(stack, "small")
        worker = stack.start_worker()
        wait_until(lambda: sent(stack, "small") == ["1"])
        person.cursor().execute("ROLLBACK")
        worker.terminate()

        # Locked jobs at the head of the queue do not block those behind them.
        person.cursor().execute(
            "BEGIN; SELECT draftmill.withdraw(job_no) FROM (SELECT job_no FROM"
            " draftmill.output_queue WHERE batch = 'large' ORDER BY job_no LIMIT 101) head"
        )
        worker = stack.start_worker()
        wait_until(
            lambda: stack.sql(
                "SELECT count(*) <= 101 FROM draftmill.output_queue WHERE batch = 'large'"
            )[0][0]
        )
        person.cursor().execute("ROLLBACK")
        worker.kill()
        stack.bury(worker)

    stack.sql("DELETE FROM draftmill.output_queue; SELECT draftmill.requeue()")
    drain(stack, n=2)
    assert kinds(stack, "large") == {name: ["outcome", "released"] for name in names}
