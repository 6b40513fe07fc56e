"""The generator can ask for a person. tests/trace/referred*.trace has the loop's decisions, and
tests/crash/test_fixes.py has random sequences of revisions."""

import json
import urllib.parse

import pytest
import verify
from fixes import DIED, FORBID, PHRASE, REWORDED, Month, letter
from golden import golden, lines_with
from invoices import decide, mailing_stack
from jobs import drain, ends, job, send
from stack import own_config
from ui import WebUI

HOSTILE = f"{DIED} <script>alert(1)</script>"
STANDARD = (
    "Dear {{customer}},\n\nThanks for choosing the {{plan}} plan. Your reference is {{reference}}."
    " If you have any questions, please reply to this letter, and we will be glad to help."
)


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


@pytest.fixture(scope="module")
def ui(stack):
    with WebUI(stack, operators=["olga"]) as ui:
        yield ui


def month(stack, name, *rows, **keys):
    m = Month(stack, name, **keys)
    m.send(*rows)
    m.calls = m.work()
    return m


def published(stack, topic, id):
    found = (json.loads(record.value) for record in stack.consume(f"draftmill.{topic}"))
    return list({one["event_id"]: one for one in found if one["job"]["id"] == id}.values())


def test_the_job_goes_to_review_with_its_draft_and_the_reason(own_stack):
    stack = own_stack  # verify.everything() allows neither erased jobs nor the calls of `try`.
    stack.config = own_config(stack.folder)
    long = DIED + " あ" * 150
    rows = letter("a1", "forbidden", note=DIED), letter("a2"), letter("a3", note=long)
    m = month(stack, "a", *rows, hold=False, events="drafts")
    assert m.calls == [("a1", "generator"), ("a2", "critic")] + [
        (id, "generator") for id in ("a2", "a3")
    ]
    assert m.states() == {"a1": "referred", "a2": "released", "a3": "referred"}
    assert m.referrals() == {"a1": DIED, "a3": long.encode()[:500].decode(errors="ignore")}
    (opened,) = published(stack, "review", "a1")
    assert opened["referral"] == DIED and "Baker" in opened["preview"]
    (outcome,) = published(stack, "results", "a1")
    assert outcome["stop_reason"] == "referred" and "text" not in outcome
    assert [one["kind"] for one in published(stack, "results", "a2")] == ["draft", "outcome"]
    verify.everything(stack)


def test_a_kept_text_keeps_the_request_until_a_person_approves(stack, ui):
    rows = [letter(f"b{n}", phrase=n == 1, note=DIED) for n in range(3)]
    m = month(stack, "b", *rows)
    asked = m.referrals()
    assert asked == dict.fromkeys(("b0", "b1", "b2"), DIED)

    def stands():
        return m.referrals() == asked and {m.states()[id] for id in asked} == {"referred"}

    m.set_footer("Acme SA")
    m.rerun()
    assert m.work() == [] and stands()

    m.add_constraint("Be brief.")
    m.add_check(FORBID)
    m.rerun()
    assert m.work() == [("b0", "critic"), ("b1", "critic"), ("b1", "refiner"), ("b2", "critic")]
    assert stands() and REWORDED in m.texts()["b1"] and PHRASE not in m.texts()["b1"]
    opened = [one for one in published(stack, "review", "b1") if one["kind"] == "opened"]
    assert [one["referral"] for one in opened] == [DIED] * 3

    olga = ui.person("olga")
    query = dict(batch="b", text=REWORDED, action="replace", replacement="tour")
    olga.post("/matches/apply", olga.get("/matches?" + urllib.parse.urlencode(query)))
    rows[0]["variables"]["email"] = "new@example.com"
    m.send(*rows)
    assert m.work() == [] and stands() and "tour" in m.texts()["b1"]

    m.approve("b0")
    decide(stack, "b1", "revise", reviewer="Ana", note="Be warmer.")
    rows[2]["variables"]["note"] = "That was another customer."
    m.send(*rows)
    m.work()
    assert m.states() == {"b0": "held", "b1": "changes_requested", "b2": "held"}
    assert m.referrals() == {"b1": DIED}

    m.set_footer("Acme AG")
    m.rerun()
    assert m.work() == [] and m.states() == {"b0": "held", "b1": "referred", "b2": "held"}
    assert m.referrals() == {"b1": DIED}
    stack.draftmill("verify")


def test_a_request_without_a_draft_is_not_lost(stack):
    note = f"{DIED} Write no text."
    m = month(stack, "c", letter("c1", note=note))
    assert m.calls == [("c1", "generator")]
    assert m.referrals() == {"c1": note} and m.texts() == {"c1": None}
    m.set_footer("Acme SA")
    m.rerun()
    assert m.work() == [("c1", "generator")] and m.referrals() == {"c1": note}
    stack.draftmill("verify")


def test_the_standard_text_cannot_answer_the_request(stack):
    rows = [letter("s1", note=DIED), letter("s2", note=f"{DIED} Write no text.")]
    for row in rows:  # or a model must write
        del row["constraints"], row["task"]
    m = month(stack, "s", *rows, task="Confirm the change of plan.")
    asked = m.referrals()
    assert len(asked) == 2
    for thanks, options in ("Thanks", []), ("Many thanks", ["--from-scratch"]):
        m.change(standard_text={"draft": {"text": STANDARD.replace("Thanks", thanks)}})
        m.rerun(*options)
        assert m.work() == [] and m.referrals() == asked
        assert all(thanks in text for text in m.texts().values())
    del rows[0]["variables"]["note"]
    m.send(*rows)
    assert m.work() == [] and m.states() == {"s1": "held", "s2": "referred"}
    stack.draftmill("verify")


def test_people_see_the_reason(stack, ui):
    m = month(stack, "d", letter("d1", note=HOSTILE))
    no, olga, ana = m.numbers()["d1"], ui.person("olga"), ui.person("ana")
    review = ana.get(f"/review/{no}")
    for page in review, olga.get(f"/job?no={no}"), olga.get("/jobs?batch=d&status=needs_review"):
        assert HOSTILE in page.text_of(".referral") and "<script>alert" not in page.html
    assert "Referred by the model (1)" in ana.get("/review?batch=d").text
    assert ana.decide(review, "approve", override="").status != 303, "one key must not approve it"
    assert m.states() == {"d1": "referred"}
    golden(lines_with(m.run("show", "d1").stdout, "generator a"))

    row = json.dumps(letter("d2", note=HOSTILE))
    tried = stack.draftmill("try", "--profile", "d", "-", input=row, check=False).stdout
    golden(tried.partition("\n")[2].partition("  Text")[0])


def test_the_reason_is_sealed_and_erased(stack):
    m = month(stack, "e", letter("e1", note=f"{DIED} Eve told us."))
    m.set_footer("Acme SA")
    m.rerun()
    m.work()
    change = "UPDATE draftmill.step SET referral = %s WHERE job_no = %s"
    for forged, status in (None, False), ("Fine.", False), (f"{DIED} Eve told us.", True):
        stack.sql(change, [forged, m.numbers()["e1"]])
        assert (stack.draftmill("verify", check=False).returncode == 0) == status
    copies = """
        SELECT count(*) FROM draftmill.job JOIN draftmill.step USING (job_no) WHERE id = 'e1'
        AND strpos(concat(convert_from(payload, 'UTF8'), kept, referral), 'Eve told') > 0"""
    assert stack.sql(copies) == [(3,)]
    privacy = {"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_privacy")}
    stack.draftmill("erase", "--data-subject", "e1@example.com", env=privacy)
    assert stack.sql(copies) == [(0,)]
    stack.draftmill("verify")


def test_referrals_do_not_pause_a_batch(own_stack):
    send(own_stack, *(job(f"f{n}", variables={"note": DIED}, batch="f") for n in range(201)))
    drain(own_stack)
    assert list(ends(own_stack).values()) == [("escalated", "referred")] * 201
    assert own_stack.sql("SELECT jobs FROM draftmill.batch_sample") == [([],)]
