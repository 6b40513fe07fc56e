"""Variables that a profile computes: what time, a holiday and a changed formula do to a held batch.

tests/unit/core/job/test_computed.c has the formulas themselves."""

import json

import pytest
from emails import Emails
from invoices import decide, mailing_stack, only
from jobs import drain

HEADER = "id,email,seats,price,tier\n"
ROWS = ["a,a@example.com,3,19.99,basic\n", "b,b@example.com,2,10,gold\n"]
VARIABLES = {
    "email": {"type": "email", "private": True},
    "tier": {"type": "string", "private": True},
    "seats": {"type": "number"},
    "price": {"type": "money", "currency": "USD"},
    "total": {"type": "money", "formula": "seats * price"},
    "pay_by": {"type": "date", "formula": "today + 2 business days"},
}


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


class Invoices(Emails):
    def __init__(self, stack, name, **keys):
        own = dict(
            variables=VARIABLES,
            hold=True,
            input={"id": "id"},
            checks=[{"type": "grounding"}],
            standard_text={"draft": {"subject": "Invoice", "body": "Pay {{total}} by {{pay_by}}."}},
        )
        super().__init__(stack, name, **(own | keys))

    def on(self, day, rows, header=HEADER):
        done = self.say("1", rows, f"--json --today {day}", 0, header)
        drain(self.stack)
        return only(json.loads(done.stdout), "new", "replacing", "unchanged")

    def rerun(self):
        self.run("rerun", "--batch", self.batch("1"))
        drain(self.stack)

    def now(self):
        """Returns the state and the text of each id."""
        query = """SELECT id, state, fields_body FROM draftmill.v_job_status, LATERAL (
                       SELECT substring(body FROM 'Pay .*') FROM draftmill.final_text(job_no)
                   ) t (fields_body) WHERE batch = %s"""
        return {id: (state, text) for id, state, text in self.stack.sql(query, [self.batch("1")])}


def test_only_a_changed_value_changes_a_text(stack):
    m = Invoices(stack, "held")
    assert m.on("2026-11-25", ROWS) == dict(new=2)
    decide(stack, "b", "approve", reviewer="Ana")
    drain(stack)
    before = dict(
        a=("held", "Pay $59.97 by November 27, 2026."),
        b=("held", "Pay $20.00 by November 27, 2026."),
    )
    assert m.now() == before
    trail = m.run("show", "--full", "a").stdout
    assert "  pay_by: November 27, 2026 = today + 2 business days\n" in trail

    assert m.on("2026-12-01", ROWS) == dict(unchanged=2)
    assert m.on("2026-12-01", [ROWS[0].replace("basic", "plus")]) == dict(replacing=1)
    m.change(holidays=["2026-12-25"], template={"body": "{{body}}\n\nAcme"})
    m.rerun()
    assert m.now() == before

    m.change(holidays=["2026-11-26", "2026-12-25"])
    m.rerun()
    assert m.now() == dict(
        a=("held", "Pay $59.97 by December 3, 2026."),  # written again, as of its latest row
        b=("needs_review", "Pay $20.00 by November 30, 2026."),
    )


def test_a_column_can_become_a_formula(stack):
    total = {"type": "money", "currency": "USD"}
    m = Invoices(stack, "moved", variables=VARIABLES | {"total": total}, stakes_rules=None)
    rows, header = ["c,c@example.com,3,10,basic,31\n"], HEADER.replace("\n", ",total\n")
    m.on("2026-11-25", rows, header)
    m.change(variables=VARIABLES)
    m.rerun()
    assert m.now() == dict(c=("held", "Pay $30.00 by November 27, 2026."))
    assert m.on("2026-11-25", rows, header) == dict(unchanged=1)
