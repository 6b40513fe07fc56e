"""A template may fix a whole field: outputs have it, and drafts do not."""

import json
import re

import pytest
import verify
from fixes import Month, letter
from invoices import decide, mailing_stack
from reviews import review_of
from ui import WebUI

FIXED = {"subject": "Your plan, {{reference}}", "body": "{{body}}\n\nAcme Ltd"}
FIRST_DRAFT = "SELECT body FROM draftmill.draft WHERE job_no = %s AND draft_no = 0"
OPEN = {"body": FIXED["body"]}


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack
        verify.everything(stack, lost=True)


def month(stack, name, **keys):
    m = Month(stack, name)
    m.change(checks=[{"type": "grounding"}], **keys)
    return m


def test_every_path_releases_the_fixed_fields(stack):
    m = month(
        stack, "a", fields=["body", "footer"], template=FIXED | {"footer": "Dublin\n{{tier}}"}
    )
    supplied = letter("a3") | {"draft": {"subject": "Old", "body": "Dear Ms. Baker, thank you."}}
    m.send(letter("a1"), letter("a2", review=True), supplied)
    assert ("a3", "generator") not in m.work()
    assert stack.sql(FIRST_DRAFT, [m.numbers()["a3"]]) == [(supplied["draft"]["body"],)]
    review = review_of(stack, "a2")
    assert list(review.fields) == ["body"]
    shown = m.run("show", "a2").stdout
    assert re.search(
        r"subject:\n  \| Your plan, R-a2\n  body:\n.*footer:\n  \| Dublin", shown, re.S
    )
    with WebUI(stack, operators=["Ann"]) as ui:
        ann = ui.person("Ann")
        assert (
            ann.get("/jobs?batch=a&status=needs_review").text_of(".headline") == "Your plan, R-a2"
        )
        assert re.search("Your plan, R-a2 .* Needs review Dear", ann.get("/batch?name=a").text)
        page = ann.get(f"/review/{review.job_no}")
        for part in ".reading", "#edit":
            assert "Your plan, R-a2" in page.text_of(part) and "Dublin" in page.text_of(part)
        assert "field.subject" not in page.html and "field.footer" not in page.html
        assert ann.decide(page, "edit", body="We will call you.").status == 303
        m.work()
        assert "Your plan, R-a1" in ann.get(f"/job?no={m.numbers()['a1']}").text_of(".reading")
    released = m.release()
    assert list(released["a2"]["fields"].items()) == [
        ("subject", "Your plan, R-a2"),
        ("body", "We will call you.\n\nAcme Ltd"),
        ("footer", "Dublin\ngold"),
    ]
    exported = map(json.loads, m.run("export", "--batch", "a", "--json").stdout.splitlines())
    assert {one["fields"]["subject"] for one in exported} == {f"Your plan, R-a{n}" for n in "123"}
    assert "Your plan, R-a1" in m.run("show", "a1").stdout


def test_no_model_is_asked_for_the_subject_of_an_email(stack):
    m = month(stack, "t", template=FIXED, mode="repair")
    m.profile["variables"]["email"] = {"type": "email", "private": True}
    m.change(send={"from": "a@acme.example", "to": "{{email}}"})
    words, row = ("try", "--profile", "t", "-"), json.dumps(letter("t1"))
    prompt = m.run(*words, "--dry-run", input=row).stdout
    assert "Your plan" not in prompt and not re.search('["<]subject', prompt)
    assert re.search('["<]body', prompt)
    row = json.dumps(letter("t2") | {"draft": {"body": "Thank you."}})  # so that no call is made
    assert re.search(r"(?i)subject +\| Your plan, R-t2", m.run(*words, input=row).stdout)
    m.send(letter("t3"))
    assert m.work() == [("t3", "generator")]
    assert m.outputs()["t3"].startswith("Your plan, R-t3\n\nDear")


def test_a_rerun_keeps_the_body_when_the_subject_is_fixed_or_freed(stack):
    m = month(stack, "b", fields=["subject", "body"], template=OPEN)
    m.send(letter("b1"), letter("b2", review=True), letter("b3", review=True))
    m.work()
    decide(stack, "b2", "edit", reviewer="Ana", fields={"subject": "Hi", "body": "We will call."})
    m.work()
    states, bodies = m.states(), {id: text.split("\n\n", 1)[1] for id, text in m.texts().items()}

    m.change(template=FIXED)
    m.rerun()
    assert (m.work(), m.texts()) == ([], bodies)
    assert m.states() == states | {"b2": "needs_approval"}  # Ana has not seen the reference.
    m.approve("b2")
    m.work()

    m.change(template=OPEN)
    m.rerun()
    assert (m.work(), m.states()) == ([], states)
    assert m.texts() == {id: f"Your plan, R-{id}\n\n{body}" for id, body in bodies.items()}
    assert m.release()["b2"]["reviewer"] == "Ana"


def test_a_private_value_in_a_freed_subject_never_becomes_a_draft(stack):
    m = month(stack, "c", template={"subject": "For tier {{tier}}"})
    m.send(letter("c1"))
    m.work()
    assert m.outputs()["c1"].startswith("For tier basic\n\nDear")
    m.change(fields=["subject", "body"], template=None)
    m.rerun()
    assert ("c1", "generator") in m.work() and "basic" not in m.texts()["c1"]
