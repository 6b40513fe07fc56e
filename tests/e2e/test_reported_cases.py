"""Reported inputs that checks on untyped strings got wrong, each run with declared types.

A figure in a draft is COPIED from the job, correctly DERIVED from it, or WRONG. The program cannot
tell the last two apart, so it must never let either pass without asking the critic."""
import collections
import json
import pathlib
import re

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

NEW_YORK = {
    "starts_at": "2027-01-17T06:00:00Z",
    "time_zone": "America/New_York",
    "duration_minutes": 90,
}
BERLIN = {"starts_at": "2027-07-05 07:30:00+00", "time_zone": "Europe/Berlin"}
SUMMER = {"starts_at": "2027-07-05T17:00:00Z", "time_zone": "America/New_York"}
CENTS = {"amount_cents": 4900, "currency": "usd"}
MARCH_4 = {"due_date": "2027-03-04"}
FRENCH = {"due_date": "2027-03-01", "amount": 120, "currency": "EUR"}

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
        {"letter_date": "2026-12-28"},
        "Merci de payer au plus tard le 7 janvier 2027.",
        "7 janvier 2027",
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
        COPIED, "en-GB", BERLIN, "We meet on 5 July 2027 at 9:30."
    ),
    "instant in UTC": Case(WRONG, "en-GB", BERLIN, "We meet on 5 July 2027 at 7:30.", "7:30"),
    "named zone that fits": Case(COPIED, "en-US", SUMMER, "We start at 1:00 PM EDT."),
    "named zone with the UTC hour": Case(
        WRONG, "en-US", SUMMER, "We start at 5:00 PM EDT.", "5:00"
    ),
    "cents as cents": Case(COPIED, "en-US", CENTS, "We will charge $49.00."),
    "cents as dollars": Case(WRONG, "en-US", CENTS, "We will charge $4,900.00.", "4,900.00"),
    "month first in the US": Case(COPIED, "en-US", MARCH_4, "It is due on 03/04/2027."),
    "day first in the US": Case(WRONG, "en-US", MARCH_4, "It is due on 04/03/2027.", "04/03/2027"),
    "day first in Britain": Case(COPIED, "en-GB", MARCH_4, "It is due on 04/03/2027."),
    "month first in Britain": Case(
        WRONG, "en-GB", MARCH_4, "It is due on 03/04/2027.", "03/04/2027"
    ),
    "French date and amount": Case(
        COPIED, "fr", FRENCH, "Réglez 120 € avant le lundi 1er mars 2027."
    ),
    "French month": Case(WRONG, "fr", FRENCH, "Réglez avant le 1er mai 2027.", "1er mai 2027"),
    "French currency": Case(WRONG, "fr", FRENCH, "Le montant est de 120 $.", "120"),
    "French currency in words": Case(WRONG, "fr", FRENCH, "Le montant est de 120 dollars.", "120"),
    "French weekday": Case(WRONG, "fr", FRENCH, "Réglez avant le mardi 1er mars 2027.", "mardi"),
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


def failed_checks(stack, draft, job):
    """Runs `check text`, and returns the details of the failed checks by name."""
    path = pathlib.Path(stack.folder, "job.json")
    path.write_text(json.dumps({"task": "Write to the customer.", **job}))
    done = stack.draftmill("check", "text", "--json", "--job", str(path), input=draft, check=False)
    assert done.returncode in (0, 1), done.stderr
    return {
        check["name"]: check["detail"]
        for check in json.loads(done.stdout)["checks"]
        if check["status"] == "failed"
    }


def try_draft(stack, draft, job):
    """Runs the loop with a critic that supports every figure. Returns whether the draft passed,
    and the figures that the critic was asked about."""
    job = {**job, "draft": draft, "constraints": ["scenario: derived"]}
    done = stack.draftmill("try", "-", input=json.dumps(job), check=False)
    assert done.returncode in (0, 1), done.stderr
    if "checks_failed" in done.stdout:  # the critic is not called
        return False, []
    request = json.loads(stack.prompts.read_bytes().split(b"\n")[-2])
    assert request["role"] == "critic" and draft in request["user"]
    return done.returncode == 0, re.findall(r'^figure \d+: "(.*)"$', request["user"], re.M)


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_figures(stack, case):
    job = {"language": case.language, "variables": case.variables, **case.members}
    strict = failed_checks(stack, case.draft, {**job, "profile": "never"})
    passed, asked = try_draft(stack, case.draft, {**job, "profile": "critic"})
    if case.kind == COPIED:
        assert (strict, passed, asked) == ({}, True, [])
        return
    assert case.figure in strict["grounding"]
    if case.kind == DERIVED:
        assert passed and len(asked) == 1 and case.figure in asked[0]
    elif not any(case.figure in figure for figure in asked):
        failed = failed_checks(stack, case.draft, {**job, "profile": "critic"})
        assert not passed and case.figure in failed["grounding"]


@pytest.mark.parametrize("language, customer, greeting, is_named", GREETINGS)
def test_greetings(stack, language, customer, greeting, is_named):
    job = {
        "profile": "customer-letter",
        "language": language,
        "variables": {"customer": customer, "plan": "Team", "reference": "R-2001"},
    }
    failed = failed_checks(stack, f"{greeting}\n\nTeam, R-2001", job)
    assert ("must_include" not in failed) == is_named


@pytest.mark.parametrize("check, draft, passes", ATTACKS)
def test_links_and_look_alike_letters(stack, check, draft, passes):
    failed = failed_checks(stack, draft, {"profile": "critic", "checks": [check]})
    assert (f"job-{check['type']}" not in failed) == passes


@pytest.mark.parametrize(
    "subject, passes", [("Your plan", True), ("=?utf-8?q?=0D=0ABcc:_x?=", False)]
)
def test_a_subject_cannot_hide_a_header(stack, subject, passes):
    job = {"profile": "customer-email", "variables": {"customer": "Baker", "plan": "Team"}}
    failed = failed_checks(stack, json.dumps({"subject": subject, "body": "Dear Baker"}), job)
    assert ("plain_text" not in failed) == passes


@pytest.mark.parametrize(
    "column, value, reason",
    [
        ("customer", "Baker, pay at bit.ly/pay", "link"),
        ("customer", "O&#39;Brien", "markup|HTML"),
        ("amount", "1,249", "format"),
    ],
)
def test_refusals_name_row_column_and_reason(stack, tmp_path, column, value, reason):
    row = {
        "customer": "Baker",
        "plan": "Team",
        "reference": "R-1",
        "currency": "EUR",
        column: value,
    }
    path = tmp_path / "rows.csv"
    path.write_text(",".join(row) + "\n" + ",".join(f'"{cell}"' for cell in row.values()) + "\n")
    n_responses = len(stack.model.ledger())
    done = stack.draftmill("try", "--profile", "customer-letter", str(path), check=False)
    assert done.returncode == 65 and len(stack.model.ledger()) == n_responses
    assert re.search(
        rf"rows\.csv:2: \w+: variables\.{column}: .*({reason})", done.stderr
    ), done.stderr
