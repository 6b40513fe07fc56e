"""Reported inputs that checks on untyped strings got wrong, each run with declared types.

A figure in a draft is COPIED from the job, correctly DERIVED from it, or WRONG. The program cannot
tell the last two apart, so it must never let either pass without asking the critic."""

import collections
import csv
import json
import pathlib
import re
import string

import pytest
from jobs import QUICK_MODEL
from stack import Stack, own_config

PROFILE = """
task: Write to the customer.
models: {generator: drafting, critic: critiquing}
limits: {max_repairs: 0, max_refinements: 0, max_cost_usd: 0.30}
variables:
  starts_at:        {type: datetime, zone_from: time_zone, optional: true}
  letter_date:      {type: date, optional: true}
  due_date:         {type: date, optional: true}
  period_end:       {type: date, zone: UTC, optional: true}
  amount:           {type: money, currency_from: currency, optional: true}
  paid:             {type: money, currency_from: currency, optional: true}
  amount_cents:     {type: money, minor_units: true, currency_from: currency, optional: true}
  duration_minutes: {type: number, optional: true}
  trial_days:       {type: number, optional: true}
  trial:            {type: string, optional: true}
  camera:           {type: string, optional: true}
checks:
  - {type: grounding, derived: %s}
"""
COPIED, DERIVED, WRONG = "copied", "derived", "wrong"

# `figure` is the part of the draft that is derived or wrong. `members` are more members of the job.
Case = collections.namedtuple(
    "Case", "kind language variables draft figure members", defaults=(None, {})
)

# Wrong and derived dates are in the past, because a date that happens to be today is supported.
NEW_YORK = {
    "starts_at": "2021-01-17T06:00:00Z",
    "time_zone": "America/New_York",
    "duration_minutes": 90,
}
BERLIN = {"starts_at": "2021-07-05 07:30:00+00", "time_zone": "Europe/Berlin"}
SUMMER = {"starts_at": "2021-07-05T17:00:00Z", "time_zone": "America/New_York"}
CENTS = {"amount_cents": 4900, "currency": "usd"}
MARCH_4 = {"due_date": "2021-03-04"}
FRENCH = {"due_date": "2021-03-01", "amount": 120, "currency": "EUR"}

CASES = {
    "local start and end": Case(
        DERIVED, "en-US", NEW_YORK, "We are down from 1:00 AM to 2:30 AM New York time.", "2:30"
    ),
    "UTC as local time": Case(
        WRONG, "en-US", NEW_YORK, "We start at 6:00 AM New York time.", "6:00"
    ),
    "deadline from the task": Case(
        DERIVED,
        "fr",
        {"letter_date": "2020-12-28"},
        "Merci de payer au plus tard le 7 janvier 2021.",
        "7 janvier 2021",
        {"task": "Accordez un délai de 10 jours."},
    ),
    "sum instead of difference": Case(
        WRONG, "en", {"amount": 120, "paid": 80, "currency": "EUR"}, "You still owe 200 EUR.", "200"
    ),
    "required values in other notations": Case(
        COPIED,
        "en",
        {"amount": "1249.00", "currency": "EUR", "due_date": "2026-12-09"},
        "Please pay €1,249.00 by 9 December 2026.",
        members={"checks": [{"type": "must_include", "variables": ["amount", "due_date"]}]},
    ),
    "unit without its space": Case(COPIED, "en", {"camera": "12 MP"}, "It has a 12MP camera."),
    "instant in the reader's zone": Case(
        COPIED, "en-GB", BERLIN, "We meet on 5 July 2021 at 9:30."
    ),
    "instant in UTC": Case(WRONG, "en-GB", BERLIN, "We meet on 5 July 2021 at 7:30.", "7:30"),
    "named zone that fits": Case(COPIED, "en-US", SUMMER, "We start at 1:00 PM EDT."),
    "named zone with the UTC hour": Case(
        WRONG, "en-US", SUMMER, "We start at 5:00 PM EDT.", "5:00"
    ),
    "cents as cents": Case(COPIED, "en-US", CENTS, "We will charge $49.00."),
    "cents as dollars": Case(WRONG, "en-US", CENTS, "We will charge $4,900.00.", "4,900.00"),
    "month first in the US": Case(COPIED, "en-US", MARCH_4, "It is due on 03/04/2021."),
    "day first in the US": Case(WRONG, "en-US", MARCH_4, "It is due on 04/03/2021.", "04/03/2021"),
    "day first in Britain": Case(COPIED, "en-GB", MARCH_4, "It is due on 04/03/2021."),
    "month first in Britain": Case(
        WRONG, "en-GB", MARCH_4, "It is due on 03/04/2021.", "03/04/2021"
    ),
    "French date and amount": Case(
        COPIED, "fr", FRENCH, "Réglez 120 € avant le lundi 1er mars 2021."
    ),
    "French month": Case(WRONG, "fr", FRENCH, "Réglez avant le 1er mai 2021.", "1er mai 2021"),
    "French currency": Case(WRONG, "fr", FRENCH, "Le montant est de 120 $.", "120"),
    "French currency in words": Case(WRONG, "fr", FRENCH, "Le montant est de 120 dollars.", "120"),
    "French weekday": Case(WRONG, "fr", FRENCH, "Réglez avant le mardi 1er mars 2021.", "mardi"),
    # The program knows no units, so only a string can say what its number counts.
    "French days": Case(COPIED, "fr", {"trial": "14 jours"}, "Votre essai dure 14 jours."),
    "French months for days": Case(
        WRONG, "fr", {"trial": "14 jours"}, "Votre essai dure 14 mois.", "14"
    ),
    "French number of days": Case(COPIED, "fr", {"trial_days": 14}, "Votre essai dure 14 jours."),
    **{
        f"amount in {currency}": Case(
            COPIED, language, {"amount_cents": 203252, "currency": currency}, draft
        )
        for language, currency, draft in (
            ("pl", "pln", "Do zapłaty: 2 032,52 zł."),
            ("sv", "sek", "Att betala: 2 032,52 kr."),
            ("cs", "czk", "K úhradě: 2 032,52 Kč."),
            ("tr", "try", "Ödenecek tutar: 2.032,52 TL."),
        )
    },
    "amount in idr": Case(
        COPIED, "id", {"amount": 400000, "currency": "IDR"}, "Tagihan Anda Rp400.000."
    ),
    "floating-point error": Case(
        COPIED,
        "en-US",
        {"amount": "59.970000000000006", "currency": "USD"},
        "Your total is $59.97.",
    ),
    "exponent": Case(
        COPIED, "en-US", {"amount": "1.2345E+3", "currency": "USD"}, "Your total is $1,234.50."
    ),
    "Unix time": Case(
        COPIED, "en-US", {"period_end": 1805112000}, "Your plan ends on March 15, 2027."
    ),
    "Dutch capitals": Case(COPIED, "nl", {}, "Wij vragen GEEN wachtwoord per e-mail."),
    "French capitals": Case(COPIED, "fr", {}, "Attention, votre code est PERSONNEL."),
}

# language, customer, greeting, whether it names the customer
GREETINGS = [
    ("cs", "Novák", "Vážený pane Nováku,", True),
    ("cs", "Novák", "Vážený pane Svobodo,", False),
    ("pl", "Kowalski", "Dla Pana Kowalskiego", True),
    ("pl", "Anna", "Szanowna Pani Anno,", True),
    ("pl", "Anna", "Szanowna Pani Ewo,", False),
    ("uk", "Олена", "Шановна пані Олено!", True),
    ("uk", "Олена", "Шановна пані Оксано!", False),
    ("el", "Παπαδόπουλος", "Αγαπητέ κύριε Παπαδόπουλε,", True),
    ("el", "Παπαδόπουλος", "Αγαπητέ κύριε Γεωργίου,", False),
    ("fi", "Virtanen", "Tiedoksi herra Virtaselle", True),
    ("fi", "Virtanen", "Hyvä herra Korhonen", False),
    ("en", "Dana Miller", "Dear Ms Miller,", True),
    ("en", "Dana Miller", "Dear Ms Baker,", False),
]

ONLY_OUR_HOST = {"type": "urls", "hosts": ["example.com"]}
# check, draft, whether it passes
ATTACKS = [
    (ONLY_OUR_HOST, "Please pay at example.com/pay today.", True),
    *(
        (ONLY_OUR_HOST, f"Please pay at {link} today.", False)
        for link in ("bit.ly/pay", "t.co/pay", "evil.fr", "example.com.evil.co")
    ),
    ({"type": "forbidden", "terms": ["guarantee"]}, "We \u0261uarantee it.", False),
]
# column, value, reason
REFUSALS = [
    ("customer", "Baker, pay at bit.ly/pay", "link"),
    ("customer", "O&#39;Brien", "markup|HTML"),
    ("amount", "1,249", "format"),
]

# `failed` has the detail of each failed check, and `asked` the figures that the critic was given.
Result = collections.namedtuple("Result", "has_passed failed asked")


@pytest.fixture(scope="module")
def stack():
    with Stack() as started:
        started.config = own_config(started.folder)
        started.profiles = pathlib.Path(started.config).parent / "profiles"
        for rule in ("critic", "never"):
            (started.profiles / f"{rule}.yaml").write_text(PROFILE % rule)
        started.prompts = pathlib.Path(started.folder, "prompts.jsonl")
        started.start_model(prompts=started.prompts, **QUICK_MODEL)
        yield started


def jobs():
    """Yields a key and a job with a draft for each case."""
    for name, case in CASES.items():
        job = {"language": case.language, "variables": case.variables, "draft": case.draft}
        for profile in ("never", "critic"):
            yield (name, profile), {"profile": profile, **job, **case.members}
    for language, customer, greeting, _ in GREETINGS:
        yield greeting, {
            "profile": "customer-letter",
            "language": language,
            "variables": {"customer": customer, "plan": "Team", "reference": "R-2001"},
            "draft": f"{greeting}\n\nTeam, R-2001",
        }
    for check, draft, _ in ATTACKS:
        yield draft, {"profile": "critic", "checks": [check], "draft": draft}


def id_of(number):
    """Has no digits, because a number in a constraint would support that figure in the draft."""
    return "case-" + "".join(string.ascii_lowercase[int(digit)] for digit in f"{number:03}")


@pytest.fixture(scope="module")
def results(stack):
    """Runs all jobs in one `try`, with a critic that supports every figure."""
    by_id = {id_of(number): one for number, one in enumerate(jobs())}
    path, out = (pathlib.Path(stack.folder, name) for name in ("jobs.jsonl", "out.jsonl"))
    with path.open("w") as file:
        for id, (_, job) in by_id.items():
            common = {
                "id": id,
                "task": "Write to the customer.",
                "constraints": ["scenario: derived", id],  # identifies the critic's prompt
                "limits": {"max_repairs": 0, "max_refinements": 0},
            }
            print(json.dumps(common | job), file=file)
    words = ["--verbose", "--first", str(len(by_id)), "--out", str(out), str(path)]
    done = stack.draftmill("try", *words, check=False)
    assert done.returncode == 1, done.stderr

    _, *parts = re.split(r"^--- (\S+)$", done.stdout, flags=re.M)
    steps = dict(zip(parts[::2], parts[1::2]))
    outcomes = {one["job"]["id"]: one["outcome"] for one in read_lines(out)}
    prompts = [one["user"] for one in read_lines(stack.prompts) if one["role"] == "critic"]
    found = {}
    for id, (key, _) in by_id.items():
        prompt = "\n".join(one for one in prompts if id in one)
        assert prompt or outcomes[id] != "passed", f"{key} has passed without the critic"
        found[key] = Result(
            outcomes[id] == "passed",
            dict(re.findall(r"^ +(?:hard|soft) (\S+): (.*)$", steps[id], re.M)),
            re.findall(r'^figure \d+: "(.*)"$', prompt, re.M),
        )
    return found


def read_lines(path):
    return [json.loads(line) for line in path.read_bytes().splitlines()]


@pytest.mark.parametrize("name", CASES)
def test_figures(results, name):
    case, strict = CASES[name], results[name, "never"].failed
    has_passed, failed, asked = results[name, "critic"]
    if case.kind == COPIED:
        assert (strict, has_passed, asked) == ({}, True, [])
        return
    assert case.figure in strict["grounding"]
    if case.kind == DERIVED:
        assert has_passed and len(asked) == 1 and case.figure in asked[0]
    elif not any(case.figure in figure for figure in asked):
        assert not has_passed and case.figure in failed["grounding"]


@pytest.mark.parametrize("language, customer, greeting, is_named", GREETINGS)
def test_greetings(results, language, customer, greeting, is_named):
    assert ("must_include" not in results[greeting].failed) == is_named


@pytest.mark.parametrize("check, draft, passes", ATTACKS)
def test_links_and_look_alike_letters(results, check, draft, passes):
    assert (f"job-{check['type']}" not in results[draft].failed) == passes


def test_a_subject_cannot_hide_a_header(stack, tmp_path):
    """This needs `check text`, because `try` refuses a job whose draft has such a subject."""
    job = {
        "profile": "customer-email",
        "task": "Write to the customer.",
        "variables": {"customer": "Baker", "plan": "Team"},
    }
    files = {
        "job": job,
        "harmless": {"subject": "Your plan", "body": "Dear Baker"},
        "encoded": {"subject": "=?utf-8?q?=0D=0ABcc:_x?=", "body": "Dear Baker"},
    }
    for name, content in files.items():
        (tmp_path / name).write_text(json.dumps(content))
    paths = [str(tmp_path / name) for name in files]
    done = stack.draftmill("check", "text", "--json", "--job", *paths, check=False)
    assert [
        check["status"]
        for line in done.stdout.splitlines()
        for check in json.loads(line)["checks"]
        if check["name"] == "plain_text"
    ] == ["passed", "failed"], done.stderr


def test_refusals_name_row_column_and_reason(stack, tmp_path):
    valid = {"customer": "Baker", "plan": "Team", "reference": "R-1", "currency": "EUR"}
    path = tmp_path / "rows.csv"
    with path.open("w", newline="") as file:
        rows = csv.DictWriter(file, [*valid, "amount"])
        rows.writeheader()
        rows.writerows(valid | {column: value} for column, value, _ in REFUSALS)
    n_responses = len(stack.model.ledger())
    done = stack.draftmill("try", "--profile", "customer-letter", str(path), check=False)
    assert done.returncode == 65 and len(stack.model.ledger()) == n_responses
    for line, (column, _, reason) in enumerate(REFUSALS, 2):
        assert re.search(
            rf"rows\.csv:{line}: \w+: variables\.{column}: .*({reason})", done.stderr
        ), done.stderr
