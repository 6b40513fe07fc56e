"""Nightly exports of invoices, whose reminders wait in the email queue until a test sends them."""

import contextlib
import csv
import datetime
import io
import json
import re

import reviews
from emails import Emails, hurry, sending
from invoices import UNFINISHED, mailing_stack, working
from jobs import n_left
from stack import BACKING_OFF, wait_until

PAUSED = 3
COLUMNS = dict(
    id=None,
    customer="Dana Miller",
    email=None,
    amount="540",
    days_overdue="10",
    due="2020-01-15",
    owner="north",
    status="open",
    opted_out="",
    reminded="",
)
PROFILE = dict(
    variables={
        "customer": {"type": "name"},
        "email": {"type": "email", "private": True},
        "amount": {"type": "money", "currency": "USD"},
        "days_overdue": {"type": "number"},
        "due": {"type": "date"},
        "owner": {"type": "string"},
    },
    input={
        "id": "id",
        "filter": [
            {"column": "status", "one_of": ["open"]},
            {"column": "opted_out", "none_of": ["yes"]},
            {"column": "reminded", "none_of": ["yes"]},
            {"column": "due", "at_most": "today"},
        ],
    },
    standard_text={
        "draft": {
            "subject": "Your invoice",
            "body": "Dear {{customer}}, {{amount}} is {{days_overdue}} days overdue.",
        }
    },
    stakes_rules=None,
)
IN_TRANSIT = (
    "SELECT FROM draftmill.output_queue LEFT JOIN draftmill.batch USING (batch)"
    " WHERE due_at <= now() OR hold = 'released'"
    " UNION ALL SELECT FROM draftmill.open_review WHERE state <> 'open'"
    " UNION ALL SELECT FROM draftmill.v_expected_job WHERE batch = '' AND state = 'unread'"
)


@contextlib.contextmanager
def export_stack():
    with mailing_stack() as started, working(started):
        yield started
        started.sql(
            "SELECT draftmill.change_batch(batch, 'canceled') FROM draftmill.batch"
            " WHERE state = 'paused'"
        )


def invoice(id, to=None, **cells):
    """Returns a row. It goes to the mailbox `to`, which by default is named after the id."""
    return COLUMNS | {"id": id, "email": f"{to or id}@example.com"} | cells


def as_csv(rows):
    text = io.StringIO()
    writer = csv.DictWriter(text, COLUMNS)
    writer.writeheader()
    writer.writerows(rows)
    return text.getvalue()


def day(offset):
    return (datetime.datetime.now(datetime.UTC).date() + datetime.timedelta(offset)).isoformat()


def received(relay):
    """Returns (mailbox, dollars) for each email that the relay has got."""
    return sorted(
        (to.split("@")[0], int(re.search(r"\$(\d+)", one.message.get_body().get_content())[1]))
        for one in relay.ledger
        for to in one.recipients
    )


class Export(Emails):
    """A campaign on a stack of export_stack(). Its jobs get the standard text."""

    def write_profile(self, **keys):
        super().write_profile(**(PROFILE | keys))

    def say(self, batch, rows, options="", status=0):
        """Submits the rows, waits until the workers have nothing to do, and returns the process."""
        done = self.run(*self.words(batch, options), input=as_csv(rows), status=status)
        self.settle()
        return done

    def submit(self, batch, rows, options="", status=0):
        counts = json.loads(self.say(batch, rows, f"--json {options}", status).stdout)
        return {key: n for key, n in counts.items() if n}

    def settle(self):
        wait_until(
            lambda: not self.stack.sql(f"{UNFINISHED} UNION ALL {IN_TRANSIT}", ["%"])
            and not n_left(self.stack),
            every_s=BACKING_OFF,
        )

    def release(self, batch):
        self.run("batch", "release", self.batch(batch))
        self.settle()

    def reviews(self):
        """Returns the stop reason of each open review, by id."""
        query = "SELECT id, stop_reason FROM draftmill.v_review WHERE profile = %s"
        return dict(self.stack.sql(query, [self.name]))

    def decide(self, id, verdict="approve"):
        query = (
            "SELECT job_no, draft_sha256, text, fields FROM draftmill.v_review"
            " WHERE profile = %s AND id = %s"
        )
        (found,) = self.stack.sql(query, [self.name, id])
        answer = reviews.decide(self.stack, reviews.Review(*found), verdict)
        self.settle()
        return answer

    def send(self, relay):
        """Sends what may be sent, and returns received()."""
        due = (
            "SELECT FROM draftmill.email e LEFT JOIN draftmill.batch b USING (batch)"
            " WHERE e.state IN ('queued', 'sending') AND b.state IS DISTINCT FROM 'paused'"
        )
        with sending(self.stack, relay):
            wait_until(lambda: hurry(self.stack) or not self.stack.sql(due))
        self.settle()
        return received(relay)
