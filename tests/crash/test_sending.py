"""Senders under kills, cut connections and failovers, checked against the relay's own ledger."""

import collections
import signal
import threading
import time

import pytest
from crashes import crash_stack, ready
from emails import Emails, address, bury_senders, hurry, reminder, sending, start_sender
from invoices import decide
from jobs import events, send
from relay import ACCEPT_AND_CUT, CUT, Relay
from seeds import seeded
from stack import HELD_MS, wait_until
from standbys import Copy, make_synchronous, restore, standby

QUICK_PROBES = {"TEST_SPEEDUP": "10"}
CONNECTIONS = 10  # of one sender


@pytest.fixture
def stack():
    with crash_stack() as started:
        started.copies = []
        try:
            yield started
        finally:
            for copy in started.copies:
                copy.stop()


@pytest.fixture
def relay():
    with Relay() as started:
        yield started


def reminders(n, prefix="n"):
    return [reminder(f"{prefix}{i}") for i in range(n)]


def assert_true_states(mails, relay, bad=()):
    """Returns the number of unknown emails."""
    states, counts = mails.emails(), relay.counts()
    assert set(counts.values()) <= {1}, "an email was sent twice"
    for id, state in states.items():
        if state != "unknown":
            assert (state, counts[address(id)]) == (("failed", 0) if id in bad else ("sent", 1)), id
    mails.stack.draftmill("verify")
    return list(states.values()).count("unknown")


def test_a_crash_leaves_an_email_queued_before_its_intent_and_unknown_after_it(stack, relay):
    mails = Emails(stack, "may")
    mails.write(reminder("dana"))
    for point, state in ("intent", "queued"), ("dot", "unknown"):
        hurry(stack)
        sender = start_sender(stack, relay, {"DRAFTMILL_FAILPOINT": f"{point}:dana"})
        assert sender.wait() == -signal.SIGABRT
        assert mails.emails() == {"dana": "queued"}
        bury_senders(stack)
        assert mails.emails() == {"dana": state}
    with sending(stack, relay):
        wait_until(lambda: not stack.sql("SELECT FROM draftmill.v_email_state WHERE is_overdue"))
        assert stack.sql("SELECT * FROM draftmill.retry_emails('may')") == [(0, 0)]
        assert not relay.ledger
        message_id = mails.emails("message_id")["dana"]
        stack.sql("SELECT draftmill.retry_emails('may', unknown => true)")
        assert mails.wait_settled() == {"dana": "sent"}
    assert relay.ledger[0].message["Message-ID"] == message_id
    assert_true_states(mails, relay)


def test_a_sender_that_was_taken_for_dead_stores_its_reply_and_sends_no_lost_claim(stack, relay):
    mails, may_go_on, waiting = Emails(stack, "may"), threading.Event(), set()
    mails.write(reminder("data"), reminder("dot"))

    def script(step, session):
        if session.recipient == address(step) and step not in waiting:
            waiting.add(step)
            may_go_on.wait()

    relay.script = script
    with sending(stack, relay) as zombie:
        wait_until(lambda: len(waiting) == 2)
        zombie.sigstop()
        with sending(stack, relay):
            # This buries the new sender too, so "data" looks unknown until its reply is stored.
            expected = {"data": "sent", "dot": "unknown"}
            wait_until(
                lambda: bury_senders(stack) or hurry(stack) or mails.emails() == expected,
                what=mails.emails,
            )
            may_go_on.set()
            zombie.sigcont()
            wait_until(lambda: mails.emails()["dot"] == "sent")
    assert assert_true_states(mails, relay) == 0


def test_a_step_whose_acknowledgment_is_lost_makes_no_email_unknown(stack, relay):
    mails, dice = Emails(stack, "may"), seeded()
    mails.write(*reminders(150))
    proxy = stack.start_proxy("draftmill-send")
    relay.latency_s = 0.01
    with sending(stack, relay) as sender:
        for _ in range(12):
            edge = dice.choice(["before_sync", "after_sync", "before_answer", "after_answer"])
            proxy.arm("cut", edge, n=dice.randint(1, 6))
            proxy.wait_fired()
        mails.wait_settled()
    assert events(sender, "database_unavailable")
    assert assert_true_states(mails, relay) == 0


def test_a_sender_leaves_a_silent_connection_and_sends_nothing_twice(stack, relay):
    mails = Emails(stack, "may")
    mails.write(*reminders(40))
    proxy = stack.start_proxy("draftmill-send")
    # After these steps of the relay, the sender commits intents and results.
    edges = {("data", 1): "before_answer", ("dot", 11): "after_sync", ("data", 35): "after_sync"}
    counts, lock = collections.Counter(), threading.Lock()

    def script(step, session):
        with lock:
            counts[step] += 1
            if edge := edges.get((step, counts[step])):
                proxy.arm("hold", edge, ms=HELD_MS)

    relay.script = script
    with sending(stack, relay, {"TEST_SPEEDUP": "20"}) as sender:
        mails.wait_settled()
    assert events(sender, "database_unavailable")
    assert assert_true_states(mails, relay) == 0


@pytest.mark.parametrize("can_reconnect", [True, False])
def test_sigterm_ends_a_sender_whose_connection_is_silent(stack, relay, can_reconnect):
    mails, has_dot, may_reply = Emails(stack, "may"), threading.Event(), threading.Event()
    mails.write(reminder("dana"))
    proxy = stack.start_proxy("draftmill-send")

    def script(step, session):
        if step == "dot":
            has_dot.set()
            may_reply.wait()

    relay.script = script
    drain_ms = 50000 if can_reconnect else 1000  # less than a running sender waits for an answer
    sender = start_sender(stack, relay, {"DRAFTMILL_WORKER_DRAIN_TIMEOUT_MS": str(drain_ms)})
    wait_until(has_dot.is_set)
    proxy.arm("hold", "after_sync", ms=HELD_MS)
    proxy.wait_fired()
    if not can_reconnect:
        proxy.sigstop()
    may_reply.set()
    assert sender.terminate() == (0 if can_reconnect else 75)
    proxy.sigcont()
    bury_senders(stack)
    assert mails.emails() == {"dana": "sent" if can_reconnect else "unknown"}
    assert len(relay.ledger) == 1


def test_two_senders_under_kills_cuts_greylisting_and_quotas(stack, relay):
    mails, dice = Emails(stack, "may"), seeded()
    jobs = reminders(600)
    bad = {one["id"] for one in dice.sample(jobs, 20)}
    mails.write(*jobs)
    known, is_over_quota, interrupted = set(), threading.Event(), []

    def script(step, session):
        if step == "rcpt" and session.recipient.split("@")[0] in bad:
            return "550 5.1.1 no such user"
        if step == "rcpt" and session.recipient not in known:
            known.add(session.recipient)
            return "450 4.2.0 greylisted" if dice.random() < 0.3 else None
        if step == "data" and is_over_quota.is_set():
            return "550 5.4.5 daily quota exceeded"
        if step in ("mail", "rcpt", "data", "body", "dot") and dice.random() < 0.005:
            interrupted.append(step in ("body", "dot"))
            return dice.choice([CUT, ACCEPT_AND_CUT]) if step == "dot" else CUT

    relay.script, relay.latency_s = script, 0.01
    senders = [start_sender(stack, relay, QUICK_PROBES) for _ in range(2)]
    for turn in range(12):
        n_before = len(relay.ledger)
        wait_until(
            lambda: hurry(stack)
            or len(relay.ledger) >= n_before + 25
            or "queued" not in mails.emails().values()
        )
        if turn % 4 == 3:
            is_over_quota.set()
            time.sleep(0.5)
            is_over_quota.clear()
        elif turn % 4 == 2:
            interrupted.append(relay.cut())
        else:
            senders.pop(dice.randrange(2)).kill()
            interrupted.append(CONNECTIONS)
            bury_senders(stack)
            senders.append(start_sender(stack, relay, QUICK_PROBES))
    wait_until(lambda: all(events(one, "sender_started") for one in senders))
    mails.wait_settled()
    assert [one.terminate() for one in senders] == [0, 0]
    assert assert_true_states(mails, relay, bad) <= sum(interrupted)
    assert len(relay.ledger) > 450


# ---- failovers and restores ----


def start_slowly(stack, relay, n_sent):
    """Returns two senders, once they have sent that many emails and seen the standbys."""
    ((began,),) = stack.sql("SELECT now()")
    env = {"DRAFTMILL_SMTP_MAX_PER_SECOND": "20"}
    senders = [start_sender(stack, relay, env) for _ in range(2)]
    wait_until(lambda: len(stack.sql("TABLE draftmill.v_sender")) == 2)
    wait_until(lambda: stack.sql("SELECT seen_at > %s FROM draftmill.epoch", [began])[0][0])
    stack.draftmill("batch", "resume", "may")
    wait_until(lambda: len(relay.ledger) >= n_sent)
    return senders


def take_turns(relay, n):
    """Returns a semaphore with `n` turns, each of which lets the relay accept one email.

    An attempt can end without one, and then gives its turn back. For example, a sender withholds
    the dot while a stalled sender has a lock on the email."""
    turns, holders = threading.Semaphore(n), set()

    def script(step, session):
        if step == "mail":
            turns.acquire()
            holders.add(session)
        elif step == "dot":
            holders.remove(session)

    def give_back(session):
        if session in holders:
            turns.release()

    relay.script, relay.on_close = script, give_back
    return turns


def paused_mailing(stack, n):
    mails = Emails(stack, "may")
    mails.write(*reminders(n))
    stack.draftmill("batch", "pause", "may")
    return mails


@pytest.mark.parametrize("n_standbys", [1, 2])
def test_a_failover_to_a_synchronous_standby_loses_nothing(stack, relay, n_standbys):
    """With a second, asynchronous standby, the senders must first rule a loss out."""
    mails = paused_mailing(stack, 100)
    copy = standby(stack, "near")
    make_synchronous(stack, "near")
    copy.sql("ALTER SYSTEM SET synchronous_standby_names = ''")
    if n_standbys == 2:
        standby(stack, "far")
    start_slowly(stack, relay, 20)
    copy.promote()
    copy.sql("SELECT pg_reload_conf()")
    mails.wait_settled()
    assert assert_true_states(mails, relay) == 0


def test_lost_commits_make_queued_emails_unknown(stack, relay):
    mails = paused_mailing(stack, 100)
    copy = standby(stack, "behind")
    turns = take_turns(relay, 10)
    senders = start_slowly(stack, relay, 10)
    copy.disconnect()
    turns.release(10)
    wait_until(lambda: len(relay.ledger) == 20)
    for sender in senders:  # so that no sender remembers what the standby lacks
        sender.kill()
    turns.release(1000)
    copy.promote()
    with sending(stack, relay):
        wait_until(lambda: not stack.sql("SELECT FROM draftmill.email WHERE state = 'queued'"))
        bury_senders(stack)
        mails.wait_settled()
    assert len(relay.ledger) == 20
    assert assert_true_states(mails, relay) >= 90


def test_a_running_sender_notices_a_restored_snapshot(stack, relay):
    mails = paused_mailing(stack, 30)
    stack.draftmill("batch", "resume", "may")
    snapshot = Copy(stack, "snapshot")
    with sending(stack, relay):
        mails.wait_settled()
        restore(stack, snapshot)
        assert set(mails.wait_settled().values()) == {"unknown"}
    assert assert_true_states(mails, relay) == 30


@pytest.mark.parametrize("is_restored", [True, False])
def test_a_new_sender_waits_for_a_worker_after_a_restart(stack, relay, is_restored):
    mails = Emails(stack, "may")
    mails.write(reminder("first"))
    if is_restored:
        snapshot = Copy(stack, "snapshot")
        mails.write(reminder("second"))
        with sending(stack, relay):
            mails.wait_settled()
        restore(stack, snapshot)
    else:
        stack.stop_pg("fast")
        stack.start_pg()
    sender = start_sender(stack, relay)
    wait_until(lambda: "a worker has checked" in sender.log())
    assert not events(sender, "sender_started")
    ready(stack.start_worker())
    expected = "unknown" if is_restored else "sent"
    wait_until(lambda: events(sender, "sender_started") and mails.emails()["first"] == expected)
    assert set(relay.counts().values()) == {1}


def test_jobs_that_run_again_after_lost_commits_send_nothing_unasked(stack, relay):
    mails = Emails(stack, "may")
    alone = {"profile": "may", "source": "may"}
    mails.write(reminder("reviewed", review=True))
    copy = standby(stack, "behind")
    with sending(stack, relay):
        copy.disconnect()
        decide(stack, "reviewed", "approve")
        send(stack, reminder("single", fields=alone))
        mails.write(reminder("batched"), batch="june")
        wait_until(lambda: collections.Counter(mails.emails().values()) == {"sent": 3})
        copy.promote()

        ready(stack.start_worker())
        decide(stack, "reviewed", "approve")
        send(stack, reminder("new", fields=alone))
        expected = {"single": "unknown", "reviewed": "unknown", "new": "sent"}
        wait_until(lambda: mails.emails() == expected, what=mails.emails)
        paused = "SELECT batch, reason FROM draftmill.batch WHERE state = 'paused' ORDER BY 1"
        wait_until(lambda: stack.sql(paused) == [("june", "lost_commits"), ("may", "lost_commits")])
        stack.sql("SELECT draftmill.change_batch('june', 'running')")
        wait_until(lambda: mails.emails() == expected | {"batched": "unknown"}, what=mails.emails)
    assert relay.counts() == {address(id): 1 for id in ("reviewed", "single", "batched", "new")}
