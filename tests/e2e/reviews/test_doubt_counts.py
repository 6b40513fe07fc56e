"""An id counts once after its email was stopped, replaced or sent back to review."""

import csv
import io

import pytest
import verify
from exports import Export, export_stack, invoice
from invoices import mailing_stack, working
from relay import Relay
from ui import WebUI

DOUBTED = ["review", "approve", "reject", "gone"]
STATES = dict.fromkeys(["plain", "stop", "back", "change", "approve"], "released") | dict(
    review="needs_review", reject="rejected", gone="canceled"
)
STAGES = (
    "SET search_path = draftmill; SELECT stage, sum(n) FROM v_batch,"
    " batch_stages(batch, n_jobs, n_done) GROUP BY 1"
)
EMAILS = (
    "SET search_path = draftmill; SELECT sum(sent), sum(canceled) FROM v_batch, count_emails(batch)"
)


def stop_replace_and_return(mails, batch):
    mails.submit("mon", map(invoice, STATES))
    paid = [invoice(id, status="paid") for id in ("stop", "back")]
    opt_outs = [invoice(f"no-{id}", to=id, opted_out="yes") for id in DOUBTED]
    mails.submit(batch, [*paid, invoice("change", amount="45"), *opt_outs])
    mails.submit(batch, [invoice("back"), invoice("gone", status="paid")])
    mails.decide("approve")
    mails.decide("reject", "reject")


@pytest.mark.parametrize("batch", ["mon", "tue"])
def test_each_id_counts_once(batch):
    with export_stack() as stack, Relay() as relay:
        mails = Export(stack, "counts")
        stop_replace_and_return(mails, batch)
        sent = [("approve", 540), ("back", 540), ("change", 45), ("plain", 540)]
        assert mails.send(relay) == sent

        statuses = stack.sql("SELECT id, state FROM draftmill.v_job_status")
        assert sorted(statuses) == sorted(STATES.items())
        assert stack.sql("SELECT sum(n_jobs), sum(n_done) FROM draftmill.v_batch") == [(8, 8)]
        assert stack.sql(EMAILS) == [(4, 1)]
        assert dict(stack.sql(STAGES)) == dict(
            email_sent=4, needs_review=1, rejected=1, email_stopped=1, dropped=1
        )
        report = mails.run("report").stdout.split()
        assert report[report.index("Released") + 1 :][:4] == ["5", "(1", "email", "stopped"]
        assert report[report.index("People") + 1 :][:3] == ["3", "of", "7"]

        exported = csv.DictReader(io.StringIO(mails.run("export").stdout.lstrip("\ufeff")))
        assert sorted((row["id"], row["email_state"]) for row in exported) == [
            *((id, "sent") for id, _ in sent),
            ("stop", "canceled"),
        ]
        with WebUI(stack, operators=["olga"]) as ui:
            assert "of 8 jobs" in ui.person("olga").get("/jobs").text

        counts = "SELECT n_jobs, n_released, n_canceled FROM draftmill.job_counts(NULL)"
        assert stack.sql(counts) == [(8, 5, 1)]
        stack.sql("SELECT draftmill.reset_rollups()")
        assert stack.sql(counts) == [(8, 5, 1)]


def test_requeue_restores_the_way_back_to_review():
    with mailing_stack() as stack:
        mails = Export(stack, "requeue")
        with working(stack):
            stop_replace_and_return(mails, "tue")
        refusal = invoice("no-plain", to="plain", opted_out="yes")
        text = f"{','.join(refusal)}\n{','.join(refusal.values())}\n"
        mails.run(*mails.words("wed", ""), input=text)
        queues = "SELECT job_no FROM draftmill.output_queue UNION ALL"
        queues += " SELECT job_no FROM draftmill.open_review ORDER BY 1"
        before = stack.sql(queues)
        assert len(before) == 2
        verify.with_command(stack)
        stack.sql("DELETE FROM draftmill.output_queue; DELETE FROM draftmill.open_review")
        stack.sql("SELECT draftmill.requeue()")
        assert stack.sql(queues) == before
        with working(stack):
            mails.settle()
        assert mails.reviews() == {"plain": "opted_out", "review": "opted_out"}
