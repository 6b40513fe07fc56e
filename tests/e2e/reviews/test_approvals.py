"""An approval covers only what its approver saw: which changes of a row or a profile end it.

Most jobs bring their own drafts, so no model is called. tests/crash/test_fixes.py has the random
sequences."""

import json
import re

import pytest
import verify
from emails import FROM, Emails, address, reminder
from fixes import Month, letter
from golden import golden
from invoices import OPERATOR, decide, mailing_stack, working
from jobs import drain, send
from reviews import review_of
from ui import WebUI

IBAN, OTHER_IBAN = "DE02120300000000202051", "DE02500105170137075030"
PRIVATE = {"private": True, "optional": True}
VARIABLES = {
    "customer": {"type": "name"},
    "email": {"type": "email", "private": True},
    **{
        name: {"type": "string", **PRIVATE}
        for name in ("tier", "iban", "memo", "token", "code", "bic", "internal")
    },
    "owner": {"type": "email", "private": True},
    "contact": {"type": "name", **PRIVATE},
    "balance": {"type": "money", "currency": "USD", **PRIVATE},
    "fee": {"type": "money", "currency": "USD", **PRIVATE},
    "invoices": {"type": "list", "items": {"no": {"type": "string"}}, **PRIVATE},
}
ROW = dict(
    iban=IBAN,
    token="t1",
    code="c1",
    internal="i1",
    owner="ana@example.com",
    contact="Lee Chen",
    balance="42.50",
    fee="5",
    invoices=[{"no": "A-1"}, {"no": "A-2"}],
)
BODY = (
    "{{body}}\n\nPay to {{iban}}\nFee: {{fee}}\nInvoice {{invoices.no}}\nMemo: {{memo}}\n"
    "Bank: {{internal}} {{bic}}\n"
)
TEMPLATE = {"body": BODY + "Acme"}
GOLD = {"variable": "tier", "one_of": ["gold"], "stakes": "high"}
LARGE = {"variable": "balance", "at_least": 10000, "stakes": "high"}
SEND = {
    "from": FROM,
    "to": "{{email}}",
    "reply_to": "{{owner}}",
    "unsubscribe": "https://acme.example/stop?t={{token}}",
}
LAYOUT = "<div>{{body}}</div>\n<p>{{code}}</p>\n"
STANDS, ENDS = "held", "needs_approval"


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


@pytest.fixture(scope="module")
def ui(stack):
    with WebUI(stack, operators=["olga"]) as ui:
        yield ui


@pytest.fixture(scope="module")
def ana(ui):
    return ui.person("ana")


class Reminders(Emails):
    def __init__(self, stack, name, **keys):
        own = dict(hold=True, variables=VARIABLES, stakes_rules=[GOLD, LARGE])
        super().__init__(stack, name, **own | {"template": TEMPLATE} | keys)

    def change(self, layout=LAYOUT, **keys):
        (self.path.parent / f"{self.name}.html").write_text(layout)
        send = keys.pop("send", SEND)
        super().change(send=send and send | {"layout": f"{self.name}.html"}, **keys)

    def rerun(self, **keys):
        self.change(**keys)
        return json.loads(self.run("rerun", "--batch", self.name, "--json").stdout)

    def produce(self, job, revision, **members):
        own = dict.fromkeys(("profile", "source", "batch"), self.name)
        send(self.stack, job | own | members | {"revision": revision})

    def record(self, id):
        return json.loads(self.run("show", "--json", id).stdout)


def row(id, **changes):
    return reminder(id, review=True, **ROW | changes)


def approve(stack, ids):
    drain(stack)
    for id in ids:
        decide(stack, id, "approve", reviewer="Ana")
    drain(stack)


def states(stack, ids):
    return dict(
        stack.sql(
            (
                "SELECT id, CASE state WHEN 'needs_review' THEN reason ELSE state END"
                " FROM draftmill.v_job_status WHERE id = ANY(%s) ORDER BY job_no"
            ),
            [list(ids)],
        )
    )


def what_changed(stack, ana, id):
    return ana.get(f"/review/{review_of(stack, id).job_no}").text_of("#earlier")


def test_which_corrections_end_an_approval(stack, ana):
    cases = {
        "iban": (dict(iban=OTHER_IBAN), ENDS),
        "added": (dict(memo="Call us"), ENDS),
        "removed": (dict(fee=None), ENDS),
        "item": (dict(invoices=[{"no": "A-1"}]), ENDS),
        "order": (dict(invoices=[{"no": "A-2"}, {"no": "A-1"}]), ENDS),
        "reply": (dict(owner="eve@example.com"), ENDS),
        "unsubscribe": (dict(token="t2"), ENDS),
        "layout": (dict(code="c2"), ENDS),
        "rule": (dict(balance="42500"), ENDS),
        "doubt": (dict(contact="Lee at evil.com"), ENDS),
        "unprinted": (dict(balance="43.50"), ENDS),
        "unused": (dict(contact=None), ENDS),
        "spelling": (dict(fee="5.00"), STANDS),
        "lower": (dict(tier="basic"), ENDS),
        "undeclared": (dict(exported_at="today"), STANDS),
    }
    mails = Reminders(stack, "rows")
    mails.submit(*map(row, cases), row("asks"))
    approve(stack, [*cases, "asks"])
    corrected = [row(id, **changes) for id, (changes, _) in cases.items()]
    mails.write(*corrected, row("asks") | {"stakes": "high"})
    expected = {id: state for id, (_, state) in cases.items()} | {"asks": ENDS}
    assert states(stack, expected) == expected
    golden("\n".join(what_changed(stack, ana, id) for id in ("iban", "removed", "rule")))

    mails.write(row("iban"))  # The old account does not bring the approval back.
    mails.rerun(template={"body": BODY + "Acme Ltd"})
    drain(stack)
    assert states(stack, expected) == expected
    with working(stack):
        mails.run("batch", "release", mails.name)
    assert set(mails.emails()) == {id for id, state in expected.items() if state == STANDS}


def test_which_changes_of_the_profile_end_an_approval(stack, ana):
    promise = {"field": "body", "one_of": ["Please pay your invoice."], "stakes": "high"}
    with_cc = dict(fields=["subject", "body", "cc"], template=TEMPLATE | {"cc": "eve@example.com"})
    twice = VARIABLES["fee"] | {"formula": "fee * 2"}
    cases = {
        "footer": (dict(template={"body": BODY + "Acme Ltd, {{today}}"}), STANDS),
        "fewer": (dict(template={"body": "{{body}}\n\nAcme"}), STANDS),
        "reordered": (dict(stakes_rules=[LARGE, GOLD]), STANDS),
        "repeated": (dict(layout=LAYOUT + "<p>{{iban}}</p>\n"), STANDS),
        "prints": (dict(template={"body": BODY + "Balance: {{balance}}"}), ENDS),
        "splits": (dict(template={"body": BODY.replace(" {{bic}}", "\n{{bic}}")}), ENDS),
        "shows": (dict(template={"body": BODY + "Token: {{token}}"}), ENDS),
        "frames": (dict(layout=LAYOUT + "<p>{{balance}}</p>\n"), ENDS),
        "raised": (dict(stakes="high"), ENDS),
        "lowered": (dict(stakes_rules=[GOLD, LARGE | {"at_least": 10}]), ENDS),
        "promise": (dict(stakes_rules=[GOLD, promise]), ENDS),
        "sends": (dict(send={"from": FROM, "to": "{{email}}"}, layout="{{body}}"), ENDS),
        "stops": (dict(send=None), ENDS),
        "diverts": (dict(send=SEND | {"to": "{{owner}}"}), ENDS),
        "sender": (dict(send=SEND | {"from": "Bailiff <billing@acme.example>"}), ENDS),
        "replies": (dict(send=SEND | {"reply_to": "eve@example.com"}), ENDS),
        "leaves": (dict(send=SEND | {"unsubscribe": "mailto:eve@example.com"}), ENDS),
        "subject": (dict(template=TEMPLATE | {"subject": "FINAL NOTICE"}), ENDS),
        "prefix": (dict(template=TEMPLATE | {"subject": "FINAL: {{subject}}"}), ENDS),
        "markdown": (dict(format="markdown"), ENDS),
        "copies": (with_cc, ENDS),
        "uncopies": (dict(fields=["subject", "body"], template=TEMPLATE), ENDS),
        "computes": (dict(variables=VARIABLES | {"twice": twice}), ENDS),
        "computed": (dict(template={"body": BODY + "Acme Ltd"}), STANDS),
        "drops": (dict(variables={k: v for k, v in VARIABLES.items() if k != "contact"}), ENDS),
        "files": (dict(data_subject="owner"), ENDS),
    }
    at_first = {"sends": {"send": None}, "uncopies": with_cc, "computed": cases["computes"][0]}
    mailings = {id: Reminders(stack, id, **at_first.get(id, {})) for id in cases}
    for id, mails in mailings.items():
        mails.submit(row(id))
    approve(stack, cases)
    changed = {id for id in cases if mailings[id].rerun(**cases[id][0])["approved_changed"]}
    assert changed == {"footer", "fewer", "repeated", "computed"}
    drain(stack)
    assert states(stack, cases) == {id: state for id, (_, state) in cases.items()}
    golden(
        "\n".join(what_changed(stack, ana, id) for id in ("prints", "raised", "diverts", "sender"))
    )


def test_without_send_any_address_may_be_the_recipient(stack):
    mails, ids = Reminders(stack, "own", send=None), ("own-file", "own-message")
    mails.submit(*map(row, ids))
    approve(stack, ids)
    mails.produce(row("own-message", owner="eve@example.com"), 1)
    mails.write(row("own-file", owner="eve@example.com"))
    assert states(stack, ids) == dict.fromkeys(ids, ENDS)


def test_a_fixed_subject_is_compared_with_the_one_that_was_approved(stack, ana):
    m = Month(stack, "fix", fields=["subject", "body"], template=None, checks=None)
    m.send(letter("fix1", review=True), letter("fix2", review=True))
    m.work()
    m.approve("fix1")
    decide(stack, "fix2", "edit", reviewer="Ana", fields={"subject": "Hi", "body": "We will call."})
    m.work()
    for subject, state in ("Hi", STANDS), ("FINAL NOTICE", ENDS):
        m.change(template={"subject": subject})
        m.rerun()
        assert (m.work(), m.states()) == ([], {"fix1": ENDS, "fix2": state})
    assert "FINAL NOTICE" in what_changed(stack, ana, "fix2")


def test_only_a_rerun_carries_an_approval_to_another_version(stack, ui, ana):
    mails, ids = Reminders(stack, "pin"), ("pin-same", "pin-back", "pin-ahead", "pin-file")
    mails.submit(*map(row, ids))
    approve(stack, ids)
    first = mails.record("pin-same")["job"]["profile_sha"]
    mails.change(template={"body": BODY + "Acme Ltd"})
    golden(mails.run("rerun", "--batch", "pin", "--dry-run").stdout)
    olga = ui.person("olga")
    dialog = olga.get("/rerun?name=pin")
    golden(dialog.text_of("#approved"))
    olga.post("/rerun", dialog)
    drain(stack)
    second = mails.record("pin-same")["job"]["profile_sha"]

    mails.change(layout=LAYOUT + "<p>Acme SA</p>\n")
    mails.produce(row("pin-same"), 5, profile_version=second)
    mails.produce(row("pin-back"), 5, profile_version=first)
    mails.produce(row("pin-ahead"), 5)
    mails.write(row("pin-file") | {"revision": 5})
    expected = dict.fromkeys(ids, ENDS) | {"pin-same": STANDS}
    assert states(stack, ids) == expected

    # The history names each rerun that has changed the fixed text, and no other.
    stack.draftmill("rerun", "--batch", "pin", env=as_operator(stack, "omar"))
    drain(stack)
    mails.rerun(layout=LAYOUT + "<p>Acme SA</p>\n", stakes_rules=[LARGE, GOLD])
    drain(stack)
    assert states(stack, ids) == expected
    record = mails.record("pin-same")
    changes = record["kept"]["approval"]["fixed_text_changes"]
    assert [one["actor"] for one in changes] == ["olga", "omar"]
    page = olga.get(f"/job?no={record['job']['job_no']}")
    for text in mails.run("show", "pin-same").stdout, "\n".join(page.texts_of(".notice")):
        golden("\n".join(re.findall(r"(?im)^.*fixed text.* approval", text)))


@pytest.mark.parametrize("mode", ["oneshot", "reflect"])
def test_an_approval_survives_the_default_checks(stack, mode):
    """Without them, a profile has the version that it had before there were any."""
    defaults = ["grounding", "no_placeholders", "subject_line"]
    mails = Reminders(stack, mode, mode=mode, disabled_checks=defaults)
    ids = [f"{mode}-{kind}" for kind in ("file", "row", "rerun", "wrong")]
    bodies = ["Here are 3 tips."] * 3 + ["Subject: Hello\n\nPlease pay."]
    jobs = list(map(row, ids))
    mails.write(*jobs)
    for id, body in zip(ids, bodies):
        decide(stack, id, "edit", fields={"subject": "Your invoice", "body": body})
    drain(stack)
    before = mails.record(ids[1])["job"]["profile_sha"]
    mails.change(disabled_checks=None)
    mails.write(jobs[0], jobs[1] | {"revision": 5})
    assert mails.record(ids[1])["job"]["profile_sha"] != before
    assert states(stack, ids) == dict.fromkeys(ids, STANDS)
    assert not mails.rerun().get("critiqued")
    drain(stack)
    after = states(stack, ids)
    assert after.pop(ids[3]) != STANDS and set(after.values()) == {STANDS}


def as_operator(stack, name):
    return {"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of(OPERATOR), "SUDO_USER": name}


def carry_approval(stack, id, cause):
    """Gives the waiting revision of this id the approval that it has lost, as versions up to 0.4.0
    would have stored it. It gets the values of its twin, if it has one."""
    jobs = {one["id"]: one for one in verify.rows(stack, "job", "job_no")}
    job, twin = jobs[id], jobs.get(f"{id}-twin", jobs[id])
    message, kept = json.loads(job["payload"]), json.loads(job["kept"])
    for one in message["kept"], kept:
        one |= dict(cause=cause, approval_no=kept["seen_no"], compared=True)
        one |= dict(approved_by="Ana", approved_login="draftmill_reviewer")
        del one["fully_compared"]
    message["variables"] = json.loads(twin["payload"])["variables"]
    job |= dict(payload=json.dumps(message).encode(), kept=json.dumps(kept))
    job["formatted_values"] = twin["formatted_values"]
    job["seal"] = verify.row_seal("job", job, job["salt"])
    stack.sql(
        """UPDATE draftmill.job SET payload = %(payload)s, kept = %(kept)s, seal = %(seal)s,
            formatted_values = %(formatted_values)s, hash = %(hash)s WHERE job_no = %(job_no)s;
        UPDATE draftmill.job_key
        SET (sha, meaning_sha) = (
            SELECT sha, meaning_sha FROM draftmill.job_key WHERE job_no = %(twin_no)s)
        WHERE job_no = %(job_no)s""",
        job | dict(hash=verify.row_digest("job", job), twin_no=twin["job_no"]),
    )


def test_an_approval_that_an_earlier_release_carried_too_far_is_not_released(stack, ana):
    values = {
        "old-iban": dict(iban=OTHER_IBAN),
        "old-gone": dict(token=None),
        "old-rule": dict(balance="42500"),
        "old-unprinted": dict(contact="Sam Baker"),
    }
    footer = dict(template={"body": BODY + "Acme Ltd"})
    profiles = {
        "old": (footer, [*values, "old-same", "old-pinned", "old-twice"]),
        "again": (dict(send=SEND | {"from": "eve@example.com"}), ["again"]),
        "oldfrom": (dict(send=SEND | {"from": "eve@example.com"}), ["oldfrom"]),
        "oldsubject": (dict(template=TEMPLATE | {"subject": "NOW: {{subject}}"}), ["oldsubject"]),
        "oldprints": (dict(template={"body": BODY + "{{balance}}"}), ["oldprints"]),
    }
    mailings = {name: Reminders(stack, name) for name in profiles}
    for name, (_, ids) in profiles.items():
        mailings[name].submit(*map(row, ids))
    twins = [row(f"{id}-twin", email=address(id), **values[id]) for id in values]
    mailings["old"].submit(*twins, batch="twins")
    approve(stack, [id for _, ids in profiles.values() for id in ids])
    for name, (keys, ids) in profiles.items():
        mailings[name].rerun(**keys)
        for id in ids:
            carry_approval(stack, id, "row" if id in ("old-pinned", "old-twice") else "rerun")
    drain(stack)

    for start in "approvals_at", "at":  # as if the jobs were there before 0.5.0, and before 0.4.0
        errors = json.loads(stack.draftmill("verify", "--json", check=False).stdout)["errors"]
        lines = sorted(f"{one['id']}: {one['what']}" for one in errors)
        golden(re.sub(r"job \d+", "job N", "\n".join(lines)))
        stack.sql(f"UPDATE draftmill.rules_start SET {start} = now()")
    stack.draftmill("verify")

    # Neither a new footer nor another message makes up for it.
    mailings["again"].rerun(**profiles["again"][0], **footer)
    mailings["old"].produce(row("old-twice"), 5)
    drain(stack)
    assert set(states(stack, ["again", "old-twice"]).values()) == {ENDS}
    with working(stack):
        for name, mails in mailings.items():
            mails.run("batch", "release", name)
    drain(stack)
    assert [id for mails in mailings.values() for id in mails.emails()] == ["old-same"]
    page = ana.get(f"/review/{review_of(stack, 'old-iban').job_no}")
    golden(page.text_of("#reason", "#earlier"))
    approve(stack, ["old-iban"])
    assert set(mailings["old"].emails()) == {"old-same", "old-iban"}
