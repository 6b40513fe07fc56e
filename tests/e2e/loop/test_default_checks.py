"""An email is checked although its profile lists no checks."""

import json
import os
import random

import pytest
from stack import COMMAND
from stand_in import Project, critique

PROFILE = {
    "task": "Remind the customer of the invoice.",
    "mode": "repair",
    "models": {"generator": "drafting"},
    "fields": ["subject", "body"],
    "limits": {"max_cost_usd": 1},
}
WITH_CRITIC = {
    "mode": "critic_refiner",
    "models": {"generator": "drafting", "critic": "critiquing"},
}
SEND = {"from": "Acme <billing@example.com>", "to": "{{email}}"}
VARIABLES = {
    "customer": "Dana Miller",
    "amount": "540.00",
    "currency": "USD",
    "discount": "15",
    "due": "2027-03-04",
    "invoice": "INV-1042",
    "order": "4711",
    "link": "https://pay.example.com/i/1042",
    "shop": "shoply.com",
    "note": "Call me on +49 (0)30 1234567 after twelve",
    "hotline": "+1 202 555 0123",
}
CORRECT = [
    "You owe $540.00.",
    "You owe 540 dollars, or USD 540.00.",
    "Your discount is 15%.",
    "It was due on March 4, 2027, a Thursday.",
    "Invoice INV-1042 for order #4711 is open.",
    "Pay at https://pay.example.com/i/1042 or on shoply.com.",
    "Here are 3 tips. We answer within 14 days, from 9 to 5, and open at 9.30 am.",
    "We have offered 24/7 support and 2FA since 1999, to 10,000 customers.",
    "We follow ISO 27001.",
    "Call tel:+12025550123 or text sms:+49301234567.",
    "Subject to approval, we can wait.",
    "Here is the email that you sent us:\n\nSubject: Printer",
    "We have your ticket.\n\nSubject: Printer",
    "שלום \u2068Dana\u2069\u200f",
]
WRONG = {
    "grounding": [
        "You owe $450.00.",
        "Please pay the 450.00.",
        "You owe €540.00.",
        "You owe $0.",
        "Pay 5,400 now.",
        "You owe $1042.",
        "You owe $540,00,0.",
        "Your discount is 25%.",
        "It was due on March 5, 2027.",
        "It was due on Friday, March 4.",
        "Invoice INV-1043 is open.",
        "Order 4712 is open.",
        "Your code is 884213.",
        "Use SAVE20.",
        "Pay at https://pay.example.com/i/1043.",
        "Pay at billing.example.net.",
        "Call tel:19005550199.",
        "Text sms:12345?body=YES",
        "Call tel:+12025550123,99.",
    ],
    "no_placeholders": [
        "Dear [Customer Name],",
        "Dear {{first_name}},",
        "Dear *|FNAME|*,",
    ],
    "subject_line": [
        "Subject: Your invoice\n\nDear Dana,",
        "**Subject:** Your invoice\n\nDear Dana,",
        "To: Dana\nSubject line: Your invoice\n\nDear Dana,",
        "Sure! Here's a sample email:\n\n---\n\nSubject: Your invoice\n\nDear Dana,",
        "Betreff: Ihre Rechnung",
        "Objet\u00a0: Votre facture",
        "件名：請求書について",
        "Your \u202eeciovni",
    ],
}
TABLE = {body: [] for body in CORRECT} | {
    body: [name] for name, bodies in WRONG.items() for body in bodies
}


@pytest.fixture
def project(tmp_path):
    with Project(os.path.abspath(COMMAND), tmp_path, None) as made:
        rows = "id,name,email\n1,Dana,dana@example.com\n"
        made.init(rows, "--task=Remind.", "--id=id", "--to=email", "--columns=name")
        yield made


def write(project, job=None, **keys):
    profile = {key: value for key, value in (PROFILE | keys).items() if value is not None}
    project.profile.write_text(json.dumps(profile, ensure_ascii=False))
    line = {"id": "one", "variables": VARIABLES} | (job or {})
    (project.folder / "job.jsonl").write_text(json.dumps(line) + "\n")


def results(project, drafts):
    for no, draft in enumerate(drafts):
        fields = {"subject": "Your invoice", "body": draft} if isinstance(draft, str) else draft
        (project.folder / str(no)).write_text(json.dumps(fields))
    files = map(str, range(len(drafts)))
    done = project.run("check", "text", "--profile=reminder", "--job=job.jsonl", "--json", *files)
    assert done.stdout.count("\n") == len(drafts), done.stderr
    return [json.loads(line)["checks"] for line in done.stdout.split("\n")[:-1]]


def failures(project, drafts):
    found = results(project, drafts)
    return [[one["name"] for one in checks if one["status"] == "failed"] for checks in found]


def names(project):
    return [one["name"] for one in results(project, ["Hello"])[0]]


@pytest.mark.parametrize("format", ["text", "markdown"])
def test_only_what_is_wrong_fails_without_a_critic(project, format):
    write(project, format=format)
    assert dict(zip(TABLE, failures(project, list(TABLE)))) == TABLE


def test_an_amount_passes_only_with_the_value_of_its_variable(project):
    rng = random.Random(2)
    amounts = rng.sample(range(10_000, 90_000_000), 60)
    variables = {f"v{no}": f"{cents / 100:.2f}" for no, cents in enumerate(amounts[:30])}
    forms = ["${:,.2f}", "${:.2f}", "USD {:,.2f}", "{:,.2f} dollars", "{:,.2f}"]
    write(project, {"variables": variables})
    drafts = [f"Pay {rng.choice(forms).format(cents / 100)} today." for cents in amounts]
    assert failures(project, drafts) == [[]] * 30 + [["grounding"]] * 30


def test_a_critic_is_not_asked_about_a_copy(project):
    write(project, **WITH_CRITIC)
    grounding = results(project, ["You owe $540.00."])[0][0]
    assert [one["source"] for one in grounding["figures"]] == ["variables.amount"]


def test_a_declared_count_is_no_amount(project):
    declared = {"fee": {"type": "money", "currency": "USD"}, "seats": {"type": "number"}}
    write(project, {"variables": {"fee": "540", "seats": "450"}}, variables=declared)
    assert failures(project, ["450 seats cost $540.", "Pay $450."]) == [[], ["grounding"]]


@pytest.mark.parametrize(
    "name, supports",
    [
        *[(name, "") for name in "seats totalSeats days_overdue qty customer_no".split()],
        *[(name, "$") for name in "price_per_seat amount_30_days open_balance".split()],
        *[(name, "%") for name in "discount_percent fee_pct".split()],
        *[(name, "$%") for name in "owed discount items_total overdue_30_days".split()],
    ],
)
def test_the_name_of_an_undeclared_number_says_what_it_supports(project, name, supports):
    write(project, {"variables": {name: "16"}})
    found = failures(project, ["Pay $16.", "Save 16%.", "You have 16 seats."])
    assert [not failed for failed in found] == ["$" in supports, "%" in supports, True]


def test_a_subject_has_neither_a_label_nor_an_override(project):
    write(project)
    subjects = ["Subject: Hello", "Invoice \u202efdp.exe", "Re: Subject matter"]
    drafts = [{"subject": subject, "body": "Hello"} for subject in subjects]
    assert failures(project, drafts) == [["subject_line"], ["subject_line"], []]


def test_which_profiles_get_which_defaults(project):
    defaults = ["grounding", "no_placeholders", "subject_line"]
    email = {"variables": {"email": {"type": "email"}}, "job": {"variables": {"email": "a@b.org"}}}
    for keys, expected in [
        ({}, defaults),
        ({"template": {"subject": "Your invoice"}}, defaults),
        ({"fields": ["body"]}, defaults[:2]),
        ({"job": {"sources": [{"id": "S1", "text": "Hi"}]}}, [*defaults, "citations"]),
        ({"send": SEND, "hold": False} | email, defaults),
        ({"disabled_checks": ["grounding"]}, defaults[1:]),
        ({"checks": [{"name": "own", "type": "no_placeholders"}]}, ["own", *defaults[::2]]),
        (
            {"checks": [{"name": "grounding", "type": "words", "max": 9}]},
            ["grounding", "default-grounding", *defaults[1:]],
        ),
        (
            {"job": {"checks": [{"name": "grounding", "type": "grounding"}]}},
            [*defaults[1:], "grounding"],
        ),
    ]:
        write(project, **keys)
        assert names(project) == expected, keys
    write(project, disabled_checks=["grunding"])
    done = project.run("check", "text", "--profile=reminder", "0")
    assert done.returncode and "disabled_checks" in done.stderr and "grounding" in done.stderr


def test_a_listed_grounding_check_stays_strict(project):
    write(project, checks=[{"type": "grounding"}])
    drafts = ["Here are 3 tips.", f"Pay at {VARIABLES['link']}", "Call tel:+49301234567."]
    assert failures(project, [*drafts, "Call tel:+12025550123."]) == [["grounding"]] * 3 + [[]]


def test_a_phone_link_needs_its_number_whatever_hosts_are_allowed(project):
    checks = [{"type": "urls", "hosts": ["example.com"]}]
    write(project, format="markdown", checks=checks, constraints=["Offer to text STOP to 60066."])
    good = ["[Call](tel:+1-202-555-0123)", "[Stop](sms:60066?body=STOP)"]
    bad = ["[Call](tel:19005550199)", "[Stop](sms:60067)", "[Call](tel:+1202)", "<TEL:60067>"]
    assert failures(project, good + bad) == [[]] * 2 + [["urls", "grounding"]] * 4


def test_merge_fields_pass_if_the_profile_quotes_them(project):
    write(
        project,
        task="Greet *|FNAME|*, and never translate {{ticket.id}}.",
        constraints=[
            "End with [FirstName]. Never write [Customer Name].",
            {"de": "Nenne %%city%%."},
        ],
        template={"body": "{{body}}\n\n{{customer}} %UNSUBSCRIBE%"},
    )
    quoted = ["*|FNAME|*", "{{ticket.id}}", "[FirstName]", "%%city%%", "%UNSUBSCRIBE%"]
    others = ["*|LNAME|*", "[Customer Name]", "{{customer}}", "{{task}}", "<Name>,\n"]
    drafts = [f"Hello {field} and welcome." for field in quoted + others]
    assert failures(project, drafts) == [[]] * 5 + [["no_placeholders"]] * 5


def test_a_submitted_draft_is_not_robbed_of_its_links_and_figures(project):
    draft = {"subject": "Hello", "body": "Pay $450.00 at https://example.org/pay."}
    write(project, {"variables": {"customer": "Dana"}, "draft": draft})
    assert failures(project, [draft, "Pay $540.00."]) == [[], ["grounding"]]
    write(project, {"draft": draft})
    assert failures(project, [draft, "Pay at https://example.org/pay."]) == [["grounding"], []]


@pytest.mark.parametrize("keys", [{}, WITH_CRITIC], ids=["repair", "critic"])
def test_the_loop_passes_a_correct_email_at_once_and_never_a_wrong_one(project, keys):
    def outcome(body):
        def writer(prompt, schema):
            wanted = schema["properties"]
            members = {"subject": "Your invoice", "body": body, "calculations": [], "edits": []}
            return {name: members.get(name) for name in wanted if name != "nonce"}

        project.writer, project.critic = writer, critique
        out = project.folder / "out.jsonl"
        out.unlink(missing_ok=True)
        project.run("try", "job.jsonl", "--profile=reminder", f"--out={out}")
        return json.loads(out.read_text())["stop_reason"], [call.role for call in project.calls]

    write(project, **keys)
    passed = ("no_issues", ["writer", "critic"]) if keys else ("checks_passed", ["writer"])
    # The number to text is from inside `note`, so a person has to see that link.
    assert outcome("\n\n".join(body for body in CORRECT if "sms:" not in body)) == passed
    for bodies in WRONG.values():
        reason, roles = outcome(bodies[0])
        assert reason == "checks_failed" and "critic" not in roles


def test_a_repair_deletes_a_subject_line_without_a_trace(project):
    def writer(prompt, schema):
        if "edits" in schema["properties"]:
            return {"edits": [{"span": 1, "text": ""}]}
        body = "Subject: Your invoice\n\nDear Dana,\n\nYou owe $540.00."
        return {"subject": "Your invoice", "body": body, "do_not_send": None}

    project.writer = writer
    write(project)
    project.run("try", "job.jsonl", "--profile=reminder", "--out=out.jsonl")
    event = json.loads((project.folder / "out.jsonl").read_text())
    assert event["fields"]["body"] == "Dear Dana,\n\nYou owe $540.00."


def test_each_span_of_a_repair_gets_only_its_own_instruction(project):
    draft = {"subject": "Your \u202einvoice", "body": "Subject: Hello\n\nDear Dana,\n\nThanks."}
    edits = [{"span": 1, "text": "Your invoice"}, {"span": 2, "text": ""}]
    project.writer = lambda prompt, schema: {"edits": edits}
    write(project, {"draft": draft})
    assert project.run("try", "job.jsonl", "--profile=reminder").returncode == 0
    (call,) = project.calls
    assert call.prompt.count("U+202E") == call.prompt.count('Delete "Subject: Hello"') == 1


COMMENT = "Please log in at https://login.example.net/a, use example.org, or dial +1 900 555 0199."


@pytest.mark.parametrize(
    "body, keys, reason",
    [
        ("Log in at https://login.example.net/a.", {}, "high_stakes"),
        ("Log in at login.example.net.", {}, "high_stakes"),
        ("Use example.org.", {}, "high_stakes"),
        ("Log in at https://example.jp/a now.", {}, "high_stakes"),
        ("Call tel:+19005550199.", {}, "high_stakes"),
        ("[Log in](https://login.example.net/a)", {"format": "markdown"}, "high_stakes"),
        ("Use example.org.", {"checks": [{"type": "grounding", "lenient": True}]}, "high_stakes"),
        ("Thanks for your comment.", {}, "checks_passed"),
        (f"Pay at {VARIABLES['link']} or on shoply.com.", {}, "checks_passed"),
        ("Call tel:+12025550123.", {}, "checks_passed"),
        (
            "See https://login.example.net/a.",
            {"task": "We are login.example.net."},
            "checks_passed",
        ),
        ("Use example.org.", {"constraints": ["See https://example.org/faq"]}, "checks_passed"),
    ],
)
def test_a_link_from_inside_a_variable_needs_a_person(project, body, keys, reason):
    members = {"subject": "Your comment", "body": body}
    project.writer = lambda prompt, schema: {
        name: members.get(name) for name in schema["properties"] if name != "nonce"
    }
    comments = {"comment": COMMENT, "japanese": "https://example.jp/aでログインしてください"}
    write(project, {"variables": VARIABLES | comments}, **keys)
    project.run("try", "job.jsonl", "--profile=reminder", "--out=out.jsonl")
    assert json.loads((project.folder / "out.jsonl").read_text())["stop_reason"] == reason
