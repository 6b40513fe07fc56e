"""Outside emails, the default checks fail what the job contradicts, and leave other texts alone."""

import json
import os
import random

import pytest
from stack import COMMAND
from stand_in import Project

PROFILE = {
    "task": "Write it.",
    "mode": "repair",
    "models": {"generator": "drafting"},
    "limits": {"max_cost_usd": 1},
}
WITH_CRITIC = {
    "mode": "critic_refiner",
    "models": {"generator": "drafting", "critic": "critiquing"},
}
LAMP = {"variables": {"product": "Desk lamp", "price": 49, "list_price": 59, "seats": 3}}
TICKET = "Hello {{name}}, see https://help.example.org/a/7 about the $1,200 fee. [Your Name]"
REPORT = "Sales were $181,674,817 [12]. The board said that margins will not recover this year."
SOURCES = {"sources": [{"id": "S1", "text": REPORT}]}

# Each row has a job, the texts that pass, the check that fails the others, and those others.
CASES = {
    "no data": (
        {},
        [
            "In 1987, she paid $4.50 for the ticket, and on 31 June she kept 20% of it.",
            "Read items[i] for each i in the interval [a, b], or in [0, 1].",
            "See https://owasp.org/Top10/ or write to security@example.org.",
            "[Enter HAMLET, alone]\n\nThe norm is *||v||*. Super Bowl XXX. See [[Wiki link]].",
            "Set ${HOME} and %PATH%, call GET /users/{id} with <API_KEY>, and expect NaN.",
            "Lorem Ipsum is filler text. Remove each TODO.",
            "Write `{{name}}` or:\n\n```\n[Your Name]\n```",
            "See [the guide](./install.md).",
            "[Customer] Is XXXX-XXXX-1234 my card?\n\n[Agent] Yes.",
        ],
        "no_placeholders",
        [
            "Regards,\n[Your Name]",
            "Hello {{name}}",
            "Dear {first_name},",
            "Dear NaN,",
            "Hello *|FNAME|* and welcome.",
            "It costs $XXX.",
            "The date is TBD.",
            "Ask [REDACTED].",
            "[Enter Date Here]",
            "〇〇様",
            "Cordialement, [Votre nom]",
            "Thanks to [Customer] for waiting.",
            "A lone ` and [Company Name].",
        ],
    ),
    "an amount": (
        LAMP,
        [
            "The lamp costs $49, down from 59 dollars.",
            "It has had 4.75 stars since 1999, weighs 11 pounds, and is 100% steel.",
            "Model X200 runs PHP 8. Edit setup.py and README.md, or open http://localhost:3000.",
            "Run `echo $1` or `curl https://api.example.com`.",
            "SELECT * FROM lamp WHERE id = $1 AND size IN ($2, $3); awk '{print $4}'",
        ],
        "grounding",
        [
            "The lamp costs $39.",
            "It costs $3.",
            "Now 70% off.",
            "Now seventy percent off.",
            "Only until March 3, 2027.",
            "It costs thirty-nine dollars.",
            "Buy it at https://shop.example.com/lamp.",
            "Buy it on lamps.com.",
            "Write to sales@example.com.",
            "Call tel:+19005550199.",
        ],
    ),
    "a column of a file": (
        {"variables": {"Invoice": "INV-4105", "Balance": "42.5"}},
        [
            "Please pay $42.50 within 14 days.",
            "Please pay 42.50 by Monday at 10.30.",
            "It is rated 4.75, runs Python 3.12, is 12.75 inch wide and weighs 11.02 lb.",
        ],
        "grounding",
        ["Please pay $45.20.", "Please pay $4105.", "Please pay 4.75 now.", "45.20 is still open."],
    ),
    "an amount in cents": (
        {"variables": {"price_cents": 4990}},
        ["It costs $49.90."],
        "grounding",
        ["It costs $4,990."],
    ),
    "an English billion in a German job": (
        {"language": "de", "variables": {"news": "Sales were €1.2 billion, and costs $3bn."}},
        ["Der Umsatz lag bei 1,2 Milliarden €, die Kosten bei 3 Mrd. $."],
        "grounding",
        ["Der Umsatz lag bei 1,2 Billionen €."],
    ),
    "a German billion": (
        {"language": "de", "variables": {"news": "Es sind 1 Billion € oder 1,2 Billion $."}},
        ["Es sind 1 Billion € oder 1,2 Billionen $."],
        "grounding",
        ["Es sind 1 Milliarde €.", "Es sind 1,2 Milliarden $."],
    ),
    "short multipliers": (
        {"variables": {"news": "It cost £1.2m, and $3 billion."}},
        ["It cost £1.2 million, and $3bn. It is 5m long."],
        "grounding",
        ["It cost £1.20.", "It cost $3m."],
    ),
    "a table in millions": (
        {"sources": [{"id": "S1", "text": "(in millions)\nRevenue $ 4,512"}]},
        ["Revenue was $4,512 million."],
        "grounding",
        ["Revenue was $4,521 million."],
    ),
    "a question": (
        {"variables": {"ask": "Name 3 risks.", "sku": "AB-104", "file": "a.py", "by": "a@b.org"}},
        ["Since May 2021, 20% of fixes cost about $500. See https://owasp.org/Top10/."],
        "grounding",
        [],
    ),
    "figures that are no amounts": (
        {"variables": {"power": "9 W", "discount": 15, "ends": "2027-03-04"}},
        ["3 reasons to save 15% by March 4.", "Set `width: 50%`."],
        "grounding",
        ["Save 51%.", "It ends on March 3.", "It costs $20.", "See https://example.net/."],
    ),
    "a table without units": (
        {"sources": [{"id": "S1", "text": "day,clouds\n2027-01-05,6"}]},
        ["On January 5, clouds cover 6%."],
        "grounding",
        ["Clouds cover 60%.", "It rains on January 9."],
    ),
    "a link": (
        {"variables": {"page": "https://shop.example.com/p/7", "ad": "https://a.org/?x=1&y=2"}},
        [
            "Others pay $20 for it, but see https://shop.example.com/p/7 or shop.example.com.",
            "Link to https://a.org/?x=1&amp;y=2 there.",
        ],
        "grounding",
        ["See https://shop.example.com/p/8.", "See https://example.net/."],
    ),
    "a link in the task": (
        {"task": "Link to https://shop.example.com/p/{sku}, or to a page of docs.example.org."},
        ["See https://shop.example.com/p/42 and https://docs.example.org/lamps."],
        "grounding",
        ["See https://shop.example.com/q/42.", "See https://docs.example.org.example.net/."],
    ),
    "an amount in the task": (
        {"task": "Advise a student with a budget of $500."},
        ["With $500, buy a used one for $350.", "Buy a used one."],
        "grounding",
        ["With $5,000, buy a new one."],
    ),
    "a translation": (
        {"variables": {"ticket": TICKET}},
        ["Hallo {{name}}, siehe https://help.example.org/a/7 zu den 1.200 $. [Your Name]"],
        "no_placeholders",
        ["Hallo {{Vorname}}"],
    ),
    "a summary": (
        SOURCES,
        ["Sales were over $181 million.", "Sales were $182 million, or $0.18 billion."],
        "grounding",
        ["Sales were $118 million.", "Sales were $183 million.", "Sales were €182 million."],
    ),
    "citations": (
        SOURCES,
        ["Margins are low.", 'It said that "margins will not recover this year" [S1].'],
        "citations",
        ["Margins are low [S2].", 'It said that "margins will soon recover" [S1].'],
    ),
    "numbered sources": (
        {"sources": [{"id": "1", "text": REPORT}]},
        ["Margins lie in [0, 1] for [2024] [1].", "Sales rose [12]."],
        "citations",
        ["Margins are low [2]."],
    ),
    "a supplied draft": (
        {"variables": {"order": "1042"}, "draft": "Pay $450 at https://example.org/pay."},
        ["Pay $450 at https://example.org/pay."],
        "grounding",
        [],
    ),
    "a supplied draft beside an amount": (
        LAMP | {"draft": "It costs $49, and shipping is $12."},
        ["It costs $49, and shipping is $12."],
        "grounding",
        ["It costs $49, and shipping is $21."],
    ),
    "a supplied draft with a date": (
        LAMP | {"draft": "It is 70% off until March 3, 2027."},
        ["It is 70% off until March 3, 2027."],
        "grounding",
        [],
    ),
    "a supplied draft with the wrong amount": (
        LAMP | {"draft": "It costs $94."},
        ["It costs $49."],
        "grounding",
        ["It costs $94."],
    ),
    "the job's own check": (
        LAMP | {"checks": [{"type": "grounding", "allow": ["$5.90"]}]},
        ["Shipping is $5.90."],
        "job-grounding",
        ["Shipping is $6."],
    ),
}

NUMBER = {"type": "number"}
SCHEMA = {
    "type": "object",
    "properties": {
        "price": {"type": ["number", "string"]},
        **dict.fromkeys(["priceCents", "rating", "confidence", "weight_kg", "seats"], NUMBER),
        "rivals": {"type": "array", "items": {"type": "object", "properties": {"price": NUMBER}}},
    },
}


@pytest.fixture
def project(tmp_path):
    with Project(os.path.abspath(COMMAND), tmp_path, None) as made:
        rows = "id,name,email\n1,Dana,dana@example.com\n"
        made.init(rows, "--task=Write.", "--id=id", "--to=email", "--columns=name")
        yield made


def write(project, job, **keys):
    project.profile.write_text(json.dumps(PROFILE | keys))
    (project.folder / "job.jsonl").write_text(json.dumps({"id": "one"} | job) + "\n")


def results(project, drafts):
    for no, draft in enumerate(drafts):
        (project.folder / str(no)).write_text(
            draft if isinstance(draft, str) else json.dumps(draft)
        )
    files = map(str, range(len(drafts)))
    done = project.run("check", "text", "--profile=reminder", "--job=job.jsonl", "--json", *files)
    assert done.stdout.count("\n") == len(drafts), done.stderr
    return [json.loads(line)["checks"] for line in done.stdout.split("\n")[:-1]]


def failures(project, drafts):
    found = results(project, drafts)
    return [[one["name"] for one in checks if one["status"] == "failed"] for checks in found]


def outcome(project, **members):
    """Runs the job with a writer who always answers the same, and never repairs anything."""

    def writer(prompt, schema):
        answer = {"calculations": [], "edits": []} | members
        return {name: answer.get(name) for name in schema["properties"] if name != "nonce"}

    project.writer = writer
    out = project.folder / "out.jsonl"
    out.unlink(missing_ok=True)
    done = project.run("try", "job.jsonl", "--profile=reminder", f"--out={out}")
    assert out.exists(), done.stderr
    return json.loads(out.read_text())["stop_reason"]


@pytest.mark.parametrize("format", ["text", "markdown"])
@pytest.mark.parametrize("case", CASES)
def test_only_what_is_wrong_fails(project, case, format):
    job, correct, check, wrong = CASES[case]
    write(project, job, format=format)
    table = {text: [] for text in correct} | {text: [check] for text in wrong}
    assert dict(zip(table, failures(project, list(table)))) == table


def test_a_check_that_has_nothing_to_judge_is_skipped(project):
    write(project, {"sources": [{"id": "S1", "text": "Margins are low."}]}, **WITH_CRITIC)
    statuses = {one["name"]: one["status"] for one in results(project, ["It costs $5."])[0]}
    assert statuses == {"grounding": "skipped", "no_placeholders": "passed", "citations": "skipped"}


def test_a_number_that_is_no_amount_leaves_the_draft_to_the_critic(project):
    write(project, {"variables": {"cost_center": 4711, "rating": 4.75}}, **WITH_CRITIC)
    assert outcome(project, text="A fix costs about $500, or 20% more.") == "no_issues"


def test_without_a_critic_an_invented_offer_is_not_released(project):
    offer = "Now 70% off until March 3, 2027."
    write(project, LAMP)
    assert outcome(project, text=offer) == "checks_failed"
    assert "percentages and dates" in project.calls[0].prompt

    schema = {"type": "object", "properties": {"offer": {"type": "string"}}}
    write(project, LAMP, output_schema=schema)
    assert failures(project, [{"offer": offer}]) == [["grounding"]]
    write(project, LAMP | {"draft": {"offer": offer}}, output_schema=schema)
    assert failures(project, [{"offer": offer}]) == [[]]


def test_each_default_can_be_disabled(project):
    text = "[Your Name] earned $7 [S2]."
    defaults = ["grounding", "no_placeholders", "citations"]
    for name in defaults:
        write(project, SOURCES, disabled_checks=[name])
        assert failures(project, [text]) == [[other for other in defaults if other != name]]


def test_a_listed_host_and_a_quoted_placeholder_pass(project):
    checks = [{"type": "urls", "hosts": ["example.org"]}]
    write(project, LAMP, checks=checks, constraints=["Greet *|FNAME|*."])
    assert failures(project, ["Hello *|FNAME|*, see https://shop.example.org/lamp."]) == [[]]


def test_only_three_types_can_be_narrow(project):
    write(project, LAMP, checks=[{"type": "grounding", "narrow": True, "allow": ["$5.90"]}])
    assert failures(project, ["3 tips for $5.90", "3 tips for $6"]) == [[], ["grounding"]]
    write(project, LAMP, checks=[{"type": "plain_text", "narrow": True}])
    done = project.run("check", "text", "--profile=reminder", "0")
    assert done.returncode and "narrow" in done.stderr


def test_a_number_must_equal_the_variable_of_its_name(project):
    correct = [
        {"price": 49.0, "rating": 4.5, "confidence": 0.85, "weight_kg": 2.27, "seats": 300},
        {"price": "49.00", "priceCents": 4900},
        {"price": "unknown", "rivals": [{"price": 59}]},
    ]
    wrong = [{"price": value} for value in (39, 59, 3, 0, -49, 49.5, "39.00")]
    wrong += [{"priceCents": 5900}, {"rivals": [{"price": 45}]}]
    write(project, LAMP, output_schema=SCHEMA)
    assert failures(project, correct + wrong) == [[]] * len(correct) + [["grounding"]] * len(wrong)


@pytest.mark.parametrize("name", ["Order Total", "total_due", "unitprice", "amt", "Gesamtbetrag"])
def test_the_name_of_a_column_makes_its_number_an_amount(project, name):
    write(project, {"variables": {name: "42.50"}})
    assert failures(project, ["It is $42.50.", "It is $45.20."]) == [[], ["grounding"]]


def test_a_private_amount_counts_but_supports_nothing(project):
    drafts = ["It is ready.", "It costs $49.", "See https://example.org/a."]
    price = {"type": "money", "currency": "USD", "private": True}
    write(project, {"variables": {"price": 49}}, variables={"price": price})
    assert failures(project, drafts) == [[], ["grounding"], ["grounding"]]


def test_a_description_is_an_instruction_and_a_review_is_no_amount(project):
    offer = "Free shipping over $75, see https://shop.example.com/ship"
    members = {"review": NUMBER, "note": {"type": "string", "description": f"End with: {offer}"}}
    job = {"variables": {"review": "Paid $30, love it"}}
    write(project, job, output_schema={"type": "object", "properties": members})
    drafts = [{"review": 5, "note": offer}, {"note": offer.replace("75", "57")}]
    assert failures(project, drafts) == [[], ["grounding"]]


def test_a_member_is_compared_beside_a_computed_variable_and_in_an_email(project):
    job = {"variables": {"price": 49, "seats": 200}}
    declared = {
        "price": {"type": "money", "currency": "USD"},
        "seats": {"type": "number"},
        "due": {"type": "date", "formula": "today + 5 days"},
    }
    write(project, job, output_schema=SCHEMA, variables=declared)
    assert failures(project, [{"price": 49}, {"price": 200}]) == [[], ["grounding"]]

    members = {"subject": {"type": "string"}, "body": {"type": "string"}, "price": NUMBER}
    schema = {"type": "object", "properties": members, "required": [*members]}
    write(project, job, output_schema=schema)
    drafts = [{"subject": "Lamp", "body": "Hello", "price": price} for price in (49, 200)]
    assert failures(project, drafts) == [[], ["grounding"]]


def test_a_member_passes_only_with_the_value_of_its_variable(project):
    rng = random.Random(8)
    amounts = [cents / 100 for cents in rng.sample(range(1, 90_000_000), 30)]
    forms = ["${:,.2f}", "{:.2f}", "USD {:,.2f}", "{:,.2f} €", "from ${:,.2f} a month"]
    names = [f"price_{first}{second}" for first in "klmpq" for second in "rstuvw"]
    variables = {name: rng.choice(forms).format(value) for name, value in zip(names, amounts)}
    schema = {"type": "object", "properties": dict.fromkeys(names, NUMBER)}
    write(project, {"variables": variables}, output_schema=schema)
    swapped = [{name: value} for name, value in zip(names, amounts[1:])]
    found = failures(project, [dict(zip(names, amounts)), *swapped])
    assert found == [[]] + [["grounding"]] * len(swapped)


def test_a_formula_supports_an_amount_and_a_member(project):
    write(project, LAMP, **WITH_CRITIC)
    assert outcome(project, text="Three cost $147.") == "checks_failed"
    assert outcome(project, text="Three are 174.00.") == "checks_failed"
    formulas = ["$147 = price * seats"]
    assert outcome(project, text="Three cost $147.", calculations=formulas) == "no_issues"
    assert outcome(project, text="Three are 147.", calculations=["147 = price * 3"]) == "no_issues"
    assert "does not state" not in project.calls[1].prompt

    schema = {"type": "object", "required": ["price"], "properties": {"price": NUMBER}}
    write(project, LAMP, output_schema=schema, **WITH_CRITIC)
    assert outcome(project, output={"price": 59}) == "checks_failed"
    assert "price = 49" in project.calls[1].prompt
    formulas = ["147 = price * seats"]
    assert outcome(project, output={"price": 147}, calculations=formulas) == "no_issues"


def test_the_prompts_speak_only_of_amounts_and_only_if_the_job_has_one(project):
    def prompts(job, **keys):
        write(project, job, **WITH_CRITIC, **keys)
        assert outcome(project, text="It opened on 4 May 1999, with 30 seats.") == "no_issues"
        return [call.prompt.replace(call.prompt.split()[-1], "") for call in project.calls]

    job = {"sources": [{"id": "S1", "text": "It opened in the spring."}]}
    none = ["grounding", "no_placeholders", "citations"]
    assert prompts(job) == prompts(job, disabled_checks=none)
    writer, critic = prompts(LAMP)
    assert "amount of money" in writer and "date" not in writer
    assert critic == prompts(LAMP, disabled_checks=none)[1]


def test_with_computed_variables_any_other_figure_fails(project):
    declared = {
        "price": {"type": "money", "currency": "USD"},
        "note": {"type": "string"},
        "total": {"type": "money", "currency": "USD", "formula": "price * 2"},
    }
    job = {"variables": {"price": 49, "note": "See https://example.org/a"}}
    write(project, job, variables=declared, **WITH_CRITIC)
    drafts = ["Pay $98.00 at https://example.org/a", "Pay $89.00.", "Pay in 14 days.", "By May 4."]
    assert failures(project, drafts) == [[]] + [["grounding"]] * 3
