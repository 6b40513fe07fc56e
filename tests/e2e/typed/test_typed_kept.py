"""What a rerun or a corrected row keeps of a typed text whose profile has a template."""

import json

import pytest
from fixes import Month
from invoices import decide, mailing_stack
from jobs import drain
from reviews import review_of

SCHEMA = {
    "type": "object",
    "required": ["summary", "tags"],
    "properties": {
        "summary": {"type": "string"},
        "tags": {"type": "array", "items": {"type": "string"}},
        "note": {"type": "string"},
    },
}
TEMPLATE = "For {{variables.account}}: {{summary}}"
DRAFT = {"summary": 'It is "done".', "tags": ["a"]}
EDIT = {"note": None, "tags": ["b"], "summary": 'Ana\'s café is "open".'}
EDITED = {"summary": EDIT["summary"], "tags": ["b"]}


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


class Summaries(Month):
    """A batch that has the name of its template, with a plain, an approved and an edited text."""

    def write_profile(self):
        super().write_profile()
        self.profile = {key: self.profile[key] for key in ("campaign", "hold", "undo_seconds")}
        self.change(
            task="Summarize the account.",
            mode="critic_refiner",
            models={"generator": "drafting", "critic": "critiquing"},
            limits={"max_cost_usd": 1},
            output_schema=SCHEMA,
            variables={"account": {"type": "string", "private": True}},
            template={self.name: TEMPLATE},
        )

    def send_rows(self, account):
        row = {"variables": {"account": account}, "draft": DRAFT}
        self.send(
            row | {"id": f"{self.name}-plain"},
            row | {"id": f"{self.name}-approved", "stakes": "high"},
            row | {"id": f"{self.name}-edited", "stakes": "high"},
        )

    def assert_outputs(self, account):
        assert set(self.states().values()) == {"held"}
        texts = self.texts()
        for id, output in self.outputs().items():
            text = EDITED if id.endswith("edited") else DRAFT
            assert texts[id] == json.dumps(text, separators=(",", ":"), ensure_ascii=False)
            assert json.loads(output) == text | {self.name: f"For {account}: {text['summary']}"}


@pytest.fixture(scope="module")
def batches(stack):
    """One template goes around a member, and the other adds one. They share each worker."""
    both = [Summaries(stack, "summary"), Summaries(stack, "body")]
    for m in both:
        m.send_rows("ACC-OLD")
    drain(stack)
    for m in both:
        m.approve(f"{m.name}-approved")
        decide(stack, f"{m.name}-edited", "edit", text=json.dumps(EDIT))
    drain(stack)
    return both


def test_a_rerun_keeps_approvals_and_no_edit_absorbs_its_template(stack, batches):
    for m in batches:
        m.assert_outputs("ACC-OLD")
        m.change(events="drafts")
        assert m.rerun() == dict(held=3, unchanged=3, edits_kept=1)
    assert batches[0].work() == []
    for m in batches:
        m.assert_outputs("ACC-OLD")
        m.send_rows("ACC-NEW")
    drain(stack)
    for m in batches:
        assert review_of(stack, f"{m.name}-edited").fields == EDITED
        decide(stack, f"{m.name}-edited", "revise", note="Read it again.")
    drain(stack)
    for m in batches:
        assert "ACC-" not in review_of(stack, f"{m.name}-edited").text
        m.approve(f"{m.name}-approved")
        decide(stack, f"{m.name}-edited", "edit", fields=EDIT)
    drain(stack)
    for m in batches:
        m.assert_outputs("ACC-NEW")


def test_a_changed_output_is_not_trusted(stack, batches):
    store = (
        "SET session_replication_role = replica; UPDATE draftmill.output SET body = %s"
        " WHERE job_no = %s; RESET session_replication_role"
    )
    facts = "SELECT is_trusted, body FROM draftmill.text_facts(%s)"
    # The hashes are intact here, so only the comparison of the values can notice a change.
    matches = "SELECT matches FROM draftmill.output_matches_text(%s, %s, %s, '{}')"
    changes = [{"summary": "Pay us."}, {"summary": None}, {"tags": ["x"]}, {"note": "Pay us."}]
    outputs = stack.sql("SELECT job_no, body FROM draftmill.output")
    assert len(outputs) >= 6
    for number, output in outputs:
        [(is_trusted, text)] = stack.sql(facts, [number])
        assert is_trusted
        value = json.loads(output)
        for changed in [*(json.dumps(value | change) for change in changes), "{}", "[]", "{no"]:
            assert stack.sql(matches, [number, changed, text]) == [(False,)], changed
            stack.sql(store, [changed, number])
            [(is_trusted, kept)] = stack.sql(facts, [number])
            stack.sql(store, [output, number])
            assert not is_trusted
            assert json.loads(kept) | {"note": None} == json.loads(text) | {"note": None}
