"""Emails in the audit trail: `verify`, `erase`, `prune`, evaluations and lost commits."""

import json
import threading

import pytest
from dialogue import converse
from emails import SENDER, Emails, address, reminder, schema_version, sending
from golden import golden, lines_with
from jobs import drain, number_of, started_stack
from relay import ACCEPT_AND_CUT, Relay
from stack import COMMAND, ROOT, own_config, wait_until
from tampering import rounds

MONTH, NEXT_MONTH = "2026-01", "2026-02"
NUMBERS = (
    "CREATE OR REPLACE FUNCTION draftmill.allocate_job_numbers() RETURNS bigint LANGUAGE sql AS "
    "$$ SELECT draftmill.job_no_at({}) + nextval('draftmill.job_no_block') - 1 $$"
)
EVENT = (
    "INSERT INTO email_event (job_no, n, state, reason, actor) VALUES ({no}, 1, %s, 'draftmill')"
)
SENT = "array[email_change({no}, 'sent', null)]"
GAVE_UP = "array[email_change({no}, 'sent', 'gave_up')]"
RESULT = (  # stores an acceptance, as if sender_step() had not checked it
    f"SELECT change_emails({SENT}, format('sender %s, attempt %s',"
    " (claims[1]).sender_id, attempt_no)) FROM email WHERE job_no = {no}"
)
CLAIM = (
    "UPDATE email SET attempt_no = 2, claims[2] = row((claims[1]).sender_id, 1)"
    " WHERE job_no = {no}; "
)
REQUEUE = "; UPDATE email SET state = 'queued', reason = 'deferred' WHERE job_no = {no}"


def script(step, session):
    if step == "rcpt" and "failed" in session.recipient:
        return f"550 5.1.1 <{session.recipient}>: no such user"
    if step == "dot":
        return ACCEPT_AND_CUT if "unknown" in session.recipient else f"250 for {session.recipient}"


@pytest.fixture(scope="module")
def original():
    """Has an email in each state, whose id is that state, and an output without one. They are in
    the partitions of MONTH."""
    with started_stack() as stack, Relay() as relay:
        stack.config, relay.script = own_config(stack.folder), script
        ((source,),) = stack.sql(
            "SELECT pg_get_functiondef('draftmill.ensure_partitions'::regproc)"
        )
        backdated = source.replace("now()", f"timestamptz '{MONTH}-15'")
        stack.sql(f"{backdated}; SELECT draftmill.ensure_partitions(0); {source}")
        stack.sql(NUMBERS.format(f"'{MONTH}-15'"))
        Emails(stack, "plain", send=None).submit(reminder("plain"))
        mails = Emails(stack, "may")
        mails.submit(reminder("queued"), batch="paused")
        mails.write(*map(reminder, ("sent", "failed", "unknown", "canceled")))
        mails.run("withdraw", "canceled")
        mails.run("batch", "pause", "paused")
        with sending(stack, relay):
            wait_until(lambda: all(id == state for id, state in mails.emails().items()))
        stack.sql(NUMBERS.format("date_trunc('second', now())"))
        drain(stack)
        stack.draftmill("verify", "--results")
        yield mails


@pytest.fixture
def mails(original):
    with original.stack.copied_database():
        yield original


def as_privacy(stack, *words):
    conninfo = stack.conninfo_of("draftmill_privacy")
    return stack.draftmill(*words, env={"DRAFTMILL_DATABASE_CONNINFO": conninfo}).stdout


def traces(stack, id):
    """Returns the events of emails that still have the address or a Message-ID of this job."""
    return stack.sql(
        (
            "SELECT v::text FROM draftmill.email_event v JOIN draftmill.job j USING (job_no)"
            " WHERE strpos(v::text, %s) > 0 OR j.id = %s AND message_id IS NOT NULL"
        ),
        [address(id), id],
    )


TAMPERING = {  # the job, the statements, and a part of the error
    "reply": ("failed", "UPDATE email_event SET reply = '250 OK' WHERE job_no = {no}", "changed"),
    "time": ("sent", "UPDATE email_event SET at = now() WHERE job_no = {no}", "changed"),
    "no event": ("sent", "DELETE FROM email_event WHERE job_no = {no}" + REQUEUE, "deleted"),
    "no email": ("queued", "DELETE FROM email WHERE job_no = {no}", "email was deleted"),
    "state": ("sent", "UPDATE email SET state = 'queued' WHERE job_no = {no}", "last event"),
    "batch": ("queued", "UPDATE email SET batch = '' WHERE job_no = {no}", "its job"),
    "added": (
        "plain",
        (
            "INSERT INTO email (job_no, batch, epoch_no, due_at, expires_at)"
            " VALUES ({no}, 'plain', 1, now(), now())"
        ),
        "no output was released with `send`",
    ),
    "gap": ("queued", EVENT % "'queued', 'deferred'" + REQUEUE, "no predecessor"),
    **{
        f"after {state}": (state, EVENT % "'queued', 'deferred'" + REQUEUE, f"the state {state}")
        for state in ("sent", "canceled", "unknown")
    },
    "no claim": ("queued", RESULT, "without a claim"),
    "never partly": ("queued", f"SELECT change_emails({GAVE_UP})", "without a claim"),
    "no sender": ("unknown", f"SELECT change_emails({SENT})", "without a claim"),
    "two results": ("failed", RESULT, "second result"),
    **{
        f"claimed when {state}": (state, CLAIM + RESULT, "was not queued")
        for state in ("sent", "failed", "unknown")
    },
}


@pytest.mark.parametrize(
    "cases",
    rounds({case: [id] for case, (id, _, _) in TAMPERING.items()}),
    ids=lambda cases: ", ".join(cases.values()),
)
def test_tampering_is_found(mails, cases):
    """Cases share a copy of the database if they damage different jobs."""
    stack = mails.stack
    for id, case in cases.items():
        _, statements, error = TAMPERING[case]
        statements = statements.format(no=number_of(stack, id))
        stack.sql(f"BEGIN; SET LOCAL search_path = draftmill; {statements}; COMMIT")
        errors = json.loads(mails.run("verify", "--json", id, status=1).stdout)["errors"]
        of_emails = [one["what"] for one in errors if one["table"].startswith("email")]
        assert any(error in what for what in of_emails), (case, errors)


def test_a_result_from_before_the_upgrade_needs_no_claim(mails):
    mails.stack.sql("UPDATE draftmill.email SET claims = null")
    mails.run("verify", status=1)
    mails.stack.sql("UPDATE draftmill.rules_start SET at = now()")
    mails.run("verify")


def test_a_result_needs_the_claim_of_its_attempt(mails):
    stack = mails.stack
    ((claimer,),) = stack.sql("SELECT max((claims[1]).sender_id) FROM draftmill.email")
    version = schema_version(stack)

    def report(sender, id, attempt, state):
        result = {"job_no": number_of(stack, id), "attempt_no": attempt, "state": state}
        request = dict(schema_version=version, n_commits=0, lease_ms=0, results=[result])
        stack.sql("SELECT draftmill.sender_step(%s, %s)", [sender, json.dumps(request)], SENDER)

    for id in mails.emails():
        for state in ("sent", "queued", "failed", None):
            for sender, attempt in (claimer + 1, 1), (claimer, 0), (claimer, 2), (claimer, None):
                report(sender, id, attempt, state)
    report(claimer, "failed", 1, "sent")
    report(claimer, "unknown", 1, "canceled")
    assert all(id == state for id, state in mails.emails().items())
    report(claimer, "unknown", 1, "sent")
    assert mails.emails()["unknown"] == "sent"
    mails.run("verify")


def test_an_email_is_not_claimed_against_its_events(mails):
    stack = mails.stack
    stack.sql("UPDATE draftmill.email SET state = 'failed' WHERE state = 'sent'")
    mails.run("send", "retry", "sent")
    stack.sql("UPDATE draftmill.email SET state = 'queued'")
    mails.run("batch", "resume", "paused")
    with Relay() as relay, sending(stack, relay):
        states = mails.wait_settled()
        assert relay.counts() == {address("queued"): 1}
    assert states.pop("queued") == "sent" and all(id == state for id, state in states.items())
    errors = json.loads(mails.run("verify", "--json", status=1).stdout)["errors"]
    assert {int(one["job_no"]) for one in errors} == {number_of(stack, id) for id in states}


def test_erasing_removes_addresses_from_replies_and_cancels_a_queued_email(mails):
    stack = mails.stack
    assert traces(stack, "sent") and traces(stack, "failed")
    for id in ("queued", "sent", "failed", "unknown"):
        told = as_privacy(stack, "erase", "--data-subject", address(id))
        golden(lines_with(told, "Withdrew", " email"))
        assert not traces(stack, id)
    states = mails.emails("e.state, reason")
    assert states["queued"] == states["failed"] == ("canceled", "erased")
    assert states["sent"] == ("sent", None)
    assert mails.run("send", "retry", "--unknown", "unknown", status=65)
    assert mails.emails()["unknown"] == "unknown"
    stack.draftmill("verify")


def test_a_reply_that_arrives_after_the_erasure_is_stored_without_its_text(mails):
    stack, is_at_dot, may_reply = mails.stack, threading.Event(), threading.Event()

    def late(step, session):
        if step == "dot":
            is_at_dot.set()
            may_reply.wait()
        return script(step, session)

    mails.run("batch", "resume", "paused")
    with Relay() as relay:
        relay.script = late
        with sending(stack, relay):
            wait_until(is_at_dot.is_set)
            golden(
                lines_with(
                    as_privacy(stack, "erase", "--data-subject", address("queued")), " email"
                )
            )
            may_reply.set()
            assert mails.wait_settled()["queued"] == "sent"
    assert not traces(stack, "queued")
    stack.draftmill("verify")


def test_pruning_keeps_a_queued_email_and_then_its_month_is_dropped(mails):
    stack = mails.stack
    as_privacy(stack, "prune", "--retention_days", "0")
    assert stack.sql("SELECT id FROM draftmill.job WHERE salt IS NOT NULL") == [("queued",)]
    assert mails.emails("e.state, reason")["failed"] == ("canceled", "pruned")
    assert not any(traces(stack, id) for id in ("sent", "failed", "unknown"))
    stack.draftmill("verify")

    mails.run("batch", "resume", "paused")
    with Relay() as relay, sending(stack, relay):
        assert mails.wait_settled()["queued"] == "sent"
    as_privacy(stack, "prune", "--drop-before", NEXT_MONTH)
    assert not stack.sql("TABLE draftmill.email_event")
    stack.draftmill("verify")
    retried = json.loads(mails.run("send", "retry", "--unknown", "--json", "--batch", "may").stdout)
    assert [retried[key] for key in ("retried", "blocked", "sent", "canceled")] == [0, 1, 1, 2]


def test_an_evaluation_is_never_queued(mails):
    stack = mails.stack
    Emails(stack, "candidate", campaign=None)
    worker = stack.start_worker()
    mails.run("eval", "--baseline", "plain", "--profile", "candidate")
    passed = "FROM draftmill.job JOIN draftmill.output USING (job_no) WHERE baseline_no > 0"
    wait_until(lambda: stack.sql(f"SELECT {passed}"))
    assert worker.terminate() == 0
    assert len(stack.sql("TABLE draftmill.email")) == 5
    stack.draftmill("verify")


def test_lost_commits_make_a_partly_sent_email_unknown(mails):
    stack, number = mails.stack, number_of(mails.stack, "queued")
    change = "draftmill.email_change(%s, 'queued', 'partly_sent')"
    stack.sql(f"SELECT draftmill.change_emails(array[{change}])", [number])
    stack.sql(
        "SELECT draftmill.begin_epoch(e, 'a backup was restored', NULL) FROM draftmill.epoch e"
    )
    assert mails.emails("e.state, reason")["queued"] == ("unknown", "lost_commits")
    assert stack.sql("SELECT draftmill.email_fate(%s)", [number]) == [("sent",)]


def test_after_lost_commits_people_learn_what_may_have_been_sent(own_stack):
    stack = own_stack
    stack.config = own_config(stack.folder)
    mails = Emails(stack, "may")
    Emails(stack, "plain", send=None).submit(reminder("plain", review=True))
    mails.write(reminder("queued"), reminder("pending", review=True))
    with stack.copied_database():
        mails.write(reminder("lost"))
    stack.sql(
        "SELECT draftmill.begin_epoch(e, 'a backup was restored', NULL) FROM draftmill.epoch e;"
        "SELECT draftmill.pause_after_loss(max(epoch_no), '[\"plain\"]') FROM draftmill.epoch"
    )
    golden(lines_with(mails.run("verify", "--results", status=1).stdout, "emailed"))
    golden(mails.run("batch", "pause", "may").stdout)
    resume = [COMMAND, "batch", "resume", "may"]
    status, screen = converse(resume, ["n"], env=stack.environment(), cwd=ROOT)
    golden(screen)
    assert status == 1 and stack.sql("SELECT draftmill.has_lost_commits('may')") == [(True,)]
    assert "may have been sent" in mails.run("batch", "resume", "may").stderr
    assert mails.run("batch", "resume", "plain").stderr == ""
    assert mails.emails() == {"queued": "unknown"}
