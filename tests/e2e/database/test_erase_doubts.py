"""Erasure and pruning remove a conflicting row, and keep opt-outs."""

import pytest
from exports import PAUSED, Export, export_stack, invoice
from invoices import REFUSED
from relay import Relay
from stack import wait_until

OTHER_ROWS = "SELECT other_row, other_person FROM draftmill.row_doubt"
OPT_OUTS = "TABLE draftmill.opt_out"


@pytest.fixture(scope="module")
def stack():
    """Its tables are published, which forbids changing one that has no primary key."""
    with export_stack() as started:
        started.sql("CREATE PUBLICATION everything FOR ALL TABLES")
        yield started


def as_privacy(mails, *words):
    mails.run(*words, "--database.conninfo", mails.stack.conninfo_of("draftmill_privacy"))
    mails.settle()


def erase(mails, mailbox):
    as_privacy(mails, "erase", "--data-subject", f"{mailbox}@example.com")


def prune(mails):
    wait_until(lambda: not mails.stack.sql("TABLE draftmill.queue"))
    mails.stack.sql("CALL draftmill.drain_rollup_queue()")
    privacy = "draftmill_privacy"
    mails.stack.sql("SELECT draftmill.prune_jobs(0, NULL, 0)", role=privacy)
    mails.stack.sql("SELECT draftmill.prune_skipped_rows(0, NULL)", role=privacy)


def test_pruning(stack):
    mails = Export(stack, "prune")
    rows = [invoice("a"), invoice("a", amount="45"), invoice("b", to="ann", opted_out="yes")]
    mails.submit("mon", rows, "--hold", status=REFUSED)
    stack.sql("SELECT draftmill.prune_skipped_rows(0, NULL)")
    assert "a@example.com" in str(stack.sql(OTHER_ROWS))  # Its review still needs it.
    mails.decide("a", "reject")
    prune(mails)
    assert "a@example.com" not in str(stack.sql(OTHER_ROWS))
    mails.submit("tue", [invoice("c", to="ann")])
    assert mails.reviews() == {"c": "opted_out"}


@pytest.mark.parametrize("person", ["own", "other"])
def test_erasing_either_recipient_removes_the_other_row(stack, person):
    mails = Export(stack, f"erase-{person}")
    rows = [invoice("a", to=f"{person}-own"), invoice("a", to=f"{person}-other")]
    mails.submit("mon", rows, "--hold", status=REFUSED)
    assert f"{person}-other@" in str(stack.sql(OTHER_ROWS))
    erase(mails, f"{person}-{person}")
    assert f"{person}-other@" not in str(stack.sql(OTHER_ROWS))
    assert mails.reviews() == ({"a": "conflicting_rows"} if person == "other" else {})


def test_an_opt_out_outlasts_an_erasure(stack):
    mails = Export(stack, "outlasts")
    mails.submit("mon", [invoice("a", to="eve")])
    mails.submit("tue", [invoice("b", to="eve", opted_out="yes")])
    erase(mails, "eve")
    assert mails.reviews() == {} and "eve@" not in str(stack.sql(OPT_OUTS))
    mails.submit("wed", [invoice("c", to="eve")])
    assert mails.reviews() == {"c": "opted_out"}


def test_a_bystander_in_doubt_counts_as_canceled(stack):
    mails = Export(stack, "bystanders")
    mails.change(data_subject="email")
    ids = ["failed", "queued1", "queued2", "doubted"]
    with Relay() as relay:
        relay.script = lambda step, session: "550 5.1.1 full" if step == "rcpt" else None
        mails.submit("mon", [invoice("failed", owner="boss@example.com")])
        assert mails.send(relay) == []
        mails.submit("mon", [invoice(id, owner="boss@example.com") for id in ids[1:3]])
        mails.submit("tue", [invoice("doubted", owner="boss@example.com")])
        mails.submit("wed", [invoice("no", to="doubted", opted_out="yes")])
        mails.submit("wed", [invoice(id, status="done") for id in ids[:3]], status=PAUSED)
        erase(mails, "boss")

        relay.script = lambda step, session: None
        mails.submit("thu", map(invoice, ids))
        assert mails.reviews() == {"doubted": "opted_out"}
        assert mails.send(relay) == [(id, 540) for id in ids[:3]]
