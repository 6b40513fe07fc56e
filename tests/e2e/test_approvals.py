"""An approval covers only what its approver saw: which changes of a row or a profile end it.

The jobs bring their own drafts, so no model is called. tests/crash/test_fixes.py has the random
sequences."""
import json

import pytest
import verify
from emails import FROM, Emails, address, reminder
from golden import golden
from invoices import decide, mailing_stack, working
from jobs import drain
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
def ana(stack):
    with WebUI(stack) as ui:
        yield ui.person("ana")


class Reminders(Emails):
    def __init__(self, stack, name, **keys):
        own = dict(hold=True, variables=VARIABLES, stakes_rules=[GOLD, LARGE])
        super().__init__(stack, name, **own | {"template": {"body": BODY + "Acme"}} | keys)

    def change(self, layout=LAYOUT, **keys):
        (self.path.parent / f"{self.name}.html").write_text(layout)
        send = keys.pop("send", SEND)
        super().change(send=send and send | {"layout": f"{self.name}.html"}, **keys)

    def rerun(self, **keys):
        self.change(**keys)
        self.run("rerun", "--batch", self.name)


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
        "unprinted": (dict(balance="43.50", contact="Sam Baker"), STANDS),
        "spelling": (dict(fee="5.00"), STANDS),
        "lower": (dict(tier="basic"), STANDS),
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
        "sends": (dict(send={"from": FROM, "to": "{{email}}"}, layout="{{body}}"), STANDS),
        "diverts": (dict(send={"from": FROM, "to": "{{owner}}"}, layout="{{body}}"), ENDS),
    }
    without_send = dict.fromkeys(("sends", "diverts"), {"send": None})
    mailings = {id: Reminders(stack, id, **without_send.get(id, {})) for id in cases}
    for id, mails in mailings.items():
        mails.submit(row(id))
    approve(stack, cases)
    for id, (keys, _) in cases.items():
        mailings[id].rerun(**keys)
    drain(stack)
    assert states(stack, cases) == {id: state for id, (_, state) in cases.items()}
    golden("\n".join(what_changed(stack, ana, id) for id in ("prints", "raised", "diverts")))


def test_a_private_value_that_was_typed_counts_however_short(stack):
    mails, ids = Reminders(stack, "typed"), ("typed-same", "typed-changed")
    mails.write(*map(row, ids))
    for id in ids:
        fields = {"subject": "Your invoice", "body": "Please pay $42.50."}
        decide(stack, id, "edit", reviewer="Ana", fields=fields, override=["confirmed:figures"])
    drain(stack)
    mails.write(row(ids[0], contact="Sam Baker"), row(ids[1], balance="425"))
    assert states(stack, ids) == dict(zip(ids, (STANDS, ENDS)))


def test_a_private_value_in_the_title_of_a_source_counts(stack):
    def statement(account):
        source = {"id": "S1", "title": f"Statement {account}", "text": "It is overdue."}
        return row("titled", internal=account) | {"sources": [source]}

    mails = Reminders(stack, "titled", template={"body": "{{body}}\n\nAcme"})
    mails.submit(statement("AC-1111111111"))
    approve(stack, ["titled"])
    mails.write(statement("AC-2222222222"))
    assert states(stack, ["titled"]) == {"titled": ENDS}


def plan_as_0_3_0(stack, id):
    """Rewrites the waiting revision of this id as 0.3.0 would have stored it for the row of its
    twin: with those values, and yet with the approval."""
    jobs = {one["id"]: one for one in verify.rows(stack, "job", "job_no")}
    job, twin = jobs[id], jobs[f"{id}-twin"]
    message, kept = json.loads(job["payload"]), json.loads(job["kept"])
    del message["kept"]["compared"], kept["compared"]
    message["variables"] = json.loads(twin["payload"])["variables"]
    job |= dict(payload=json.dumps(message).encode(), kept=json.dumps(kept))
    job["formatted_values"] = twin["formatted_values"]
    job["seal"] = verify.row_seal("job", job, job["salt"])
    stack.sql(
        """UPDATE draftmill.job SET payload = %(payload)s, kept = %(kept)s, seal = %(seal)s,
            formatted_values = %(formatted_values)s, hash = %(hash)s WHERE job_no = %(job_no)s;
        UPDATE draftmill.job_key
        SET sha = (SELECT sha FROM draftmill.job_key WHERE job_no = %(twin_no)s)
        WHERE job_no = %(job_no)s""",
        job | dict(hash=verify.row_digest("job", job), twin_no=twin["job_no"]),
    )


def test_an_approval_that_0_3_0_carried_too_far_is_not_released(stack, ana):
    changes = {
        "old-same": dict(contact="Sam Baker"),
        "old-iban": dict(iban=OTHER_IBAN),
        "old-gone": dict(token=None),
        "old-rule": dict(balance="42500"),
    }
    held, again = Reminders(stack, "old"), Reminders(stack, "again")
    held.submit(*map(row, changes))
    again.submit(row("again"))
    twins = changes | {"again": changes["old-iban"]}
    for mails, ids in (held, changes), (again, ["again"]):
        rows = [row(f"{id}-twin", email=address(id), **twins[id]) for id in ids]
        mails.submit(*rows, batch="twins")
    approve(stack, [*changes, "again"])
    for mails in (held, again):
        mails.rerun(template={"body": BODY + "Acme Ltd"})
    for id in twins:
        plan_as_0_3_0(stack, id)
    drain(stack)

    errors = json.loads(stack.draftmill("verify", "--json", check=False).stdout)["errors"]
    golden("\n".join(sorted(f"{one['id']}: {one['what'].split(', ', 1)[1]}" for one in errors)))
    stack.sql("UPDATE draftmill.rules_start SET at = now()")  # as if they were there before
    stack.draftmill("verify")

    again.rerun(template={"body": BODY + "Acme SA"})  # A new footer does not make up for it.
    with working(stack):
        held.run("batch", "release", held.name)
    drain(stack)
    assert set(held.emails()) == {"old-same"} and states(stack, ["again"]) == {"again": ENDS}
    page = ana.get(f"/review/{review_of(stack, 'old-iban').job_no}")
    golden(page.text_of("#reason", "#earlier"))
    approve(stack, ["old-iban"])
    assert set(held.emails()) == {"old-same", "old-iban"}
