"""A paused batch starts no job, not even one that could pass without a call."""

import contextlib

import pytest
import verify
from fixes import Month, bare_letter, letter
from invoices import decide
from jobs import ends, from_now, send, wait_ended
from patience import avoid_midnight
from stack import own_config, wait_until

TEXT = (
    "Dear {{customer}},\n\nThank you for choosing the {{plan}} plan. Your reference is"
    " {{reference}}. You can cancel within 14 days at https://example.com/cancel/{{reference}}"
)


@pytest.fixture
def m(own_stack):
    """A batch without a hold, in which a row without a note gets the standard text."""
    avoid_midnight()
    own_stack.config = own_config(own_stack.folder)
    standard = {"when": [{"variable": "note", "empty": True}], "draft": {"text": TEXT}}
    yield Month(own_stack, "may", hold=None, standard_text=standard)
    verify.everything(own_stack, drained=False)


@contextlib.contextmanager
def running_worker(m):
    worker = m.stack.start_worker()
    yield
    assert worker.terminate() == 0


def pause(m):
    m.stack.sql("SELECT draftmill.change_batch('may', 'paused')")


def pause_unnoticed(m):
    """Running workers never hear of this pause, which is otherwise true only for a moment."""
    m.stack.sql(
        "INSERT INTO draftmill.batch (batch, state, reason) VALUES ('may', 'paused', 'manual')"
        " ON CONFLICT (batch) DO UPDATE SET state = 'paused', reason = 'manual'"
    )


def wait_unstarted(m, *ids):
    query = (
        "SELECT id FROM draftmill.queue JOIN draftmill.job USING (job_no)"
        " WHERE parked_for = 'pause' AND job_no NOT IN (SELECT job_no FROM draftmill.step)"
    )
    wait_until(lambda: {id for (id,) in m.stack.sql(query)} == set(ids), what=f"{ids} to be parked")


def resume(m):
    m.run("batch", "resume", "may")
    m.work()


def footers(m):
    assert set(m.states().values()) == {"released"}
    return {id: output.splitlines()[-1] for id, output in m.outputs().items()}


def test_a_rerun_during_the_pause_reaches_every_kind_of_text(m):
    m.change(mode="oneshot")
    m.send(letter("kept", review=True))
    m.work()
    supplied = letter("supplied") | {"draft": m.texts()["kept"].replace("R-kept", "R-supplied")}
    m.send(letter("kept"), bare_letter("standard"), supplied, letter("generated"))
    ids = "kept", "standard", "supplied", "generated"
    pause(m)
    with running_worker(m):
        wait_unstarted(m, *ids)
        m.run("verify")
        m.set_footer("New Ltd")
        assert m.rerun()["waiting"] == len(ids)
    m.run("batch", "resume", "may")
    assert m.work() == [("generated", "generator")]
    assert footers(m) == dict.fromkeys(ids, "New Ltd")


def test_a_corrected_row_keeps_its_text_through_the_pause(m):
    m.send(letter("kept", review=True))
    m.work()
    pause(m)
    m.send(letter("kept"))
    with running_worker(m):
        wait_unstarted(m, "kept")
    m.run("batch", "resume", "may")
    assert m.work() == [] and m.states() == {"kept": "high_stakes"}


def test_a_worker_that_has_not_heard_of_the_pause_starts_no_message_or_orphan(m):
    with running_worker(m):
        m.send(bare_letter("before"))
        wait_until(lambda: m.states() == {"before": "released"})
        pause_unnoticed(m)
        send(m.stack, bare_letter("after") | {"profile": "may", "batch": "may"})
        wait_unstarted(m, "after")

        # This is what a worker leaves if it dies between storing the job and parking it.
        m.stack.sql(
            "UPDATE draftmill.queue SET parked_for = NULL, job_batch = NULL WHERE kind = 'run'"
        )
        wait_unstarted(m, "after")
    resume(m)
    assert m.states() == {"before": "released", "after": "released"}


def test_a_reviewers_round_waits_and_gets_the_new_footer(m):
    m.send(letter("round", review=True))
    m.work()
    pause(m)
    decide(m.stack, "round", "revise", note="Be brief.")
    with running_worker(m):
        wait_unstarted(m, "round")
    m.set_footer("New Ltd")
    assert m.rerun()["started"] == 1
    assert m.rerun("--started")["waiting"] == 1
    resume(m)
    assert m.states() == {"round": "sent_to_review"}
    m.approve("round")
    m.work()
    assert footers(m) == {"round": "New Ltd"}


def test_a_job_that_never_started_ends_at_its_deadline_or_with_its_batch(m):
    pause(m)
    with running_worker(m):
        m.send(bare_letter("patient"))
        hurried = {"profile": "may", "batch": "may", "not_after": from_now(seconds=3)}
        send(m.stack, bare_letter("hurried") | hurried)
        wait_unstarted(m, "patient")
        wait_until(lambda: ends(m.stack))
        m.run("batch", "cancel", "may")
        reasons = {id: end[1] for id, end in wait_ended(m.stack, "patient", "hurried").items()}
    assert reasons == {"hurried": "expired", "patient": "canceled"}


def test_a_message_cannot_take_a_job_out_of_the_pause(m):
    m.send(bare_letter("moved"), bare_letter("unbatched"))
    pause(m)
    with running_worker(m):
        wait_unstarted(m, "moved", "unbatched")
        for id, batch in ("moved", "june"), ("unbatched", None):
            send(m.stack, bare_letter(id) | {"profile": "may", "revision": 1, "batch": batch})
        query = "SELECT batch FROM draftmill.job WHERE revision = 1"
        wait_until(lambda: len(m.stack.sql(query)) == 2)
    assert m.stack.sql(query) == [("may",), ("may",)]
    assert not m.stack.sql("TABLE draftmill.release")
    resume(m)
