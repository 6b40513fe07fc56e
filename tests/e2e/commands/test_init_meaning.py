"""Under the profile that `init` writes, a value means what its cell does, in later files too.

Each case is an entry of CASES. Its columns begin at number 3, after an id and a name."""

import itertools
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import time
from typing import NamedTuple

import dialogue
import pytest
from golden import golden
from stack import COMMAND, PATIENCE_S

PROGRAM = os.path.abspath(COMMAND)
ENV = {"TZ": "UTC", "PATH": os.defpath}
USUAL = {"from": "rows", "task": "Hi", "id": "1", "to": "none", "language": "en-US"}
USUAL |= {"kind": "emails", "once-per": "ever", "require": "none", "signature": "none"}
USUAL |= {"keep": "all", "currency": "USD"}
INVALID, REFUSED = "(invalid)", "(refused)"
# Two digits for years that are over ten years ahead, and just not.
DISTANT, NEAR = (time.gmtime().tm_year % 100 + n for n in (12, 10))


class Case(NamedTuple):
    """A table is "Heading: cell | cell", with " // " between columns, and `cell *3` for repeats."""

    cells: str
    options: str = ""
    seen: str = ""  # the table that the model sees, without its headings; or REFUSED
    warned: str = ""  # the cells that warnings quote
    later: tuple = ()  # the cells of another file, and what is seen of them
    error: str = ""  # a part of the error with which `init` ends


RENTS = "Rent: 1,200 | 1,450 | 1,20"
POINT, COMMA, MARK = "--decimal point", "--decimal comma", "--decimal: missing"
DAY, MONTH = "--date-order day", "--date-order month"
YES, NO = "--minor-units yes", "--minor-units no"
TIMES = "At: 2027-03-01 10:00 *8 | 2027-03-03 *2"
DAYS = "March 1, 2027 *8 | March 3, 2027 *2"

# fmt: off
CASES = {
    "fraction-asked": Case("Discount %: 0.15 | 1 | 0", error="--fractions: missing"),
    "fraction-and-percent": Case("Discount %: 0.15 | 1 // fee_pct: 0.5 | 1", "--fractions 3",
        "15% | 100% // 0.5% | 1%"),
    "fraction-with-comma": Case("Rabatt %: 0,15 | 0,125", "--fractions 3", "15% | 12.5%"),
    "fraction-ruled-out": Case("A %: 0.5 | 15 // B %: 0.5% | 1%", "", "0.5% | 15% // 0.5% | 1%"),
    "fraction-retyped": Case("A %: 0.5 | 1", "--type 3=number", "0.5 | 1"),
    "header-with-time": Case("2027-03-25 10:00: 2027-03-26 11:30", error="--header: missing"),
    "header-with-address": Case("ann@example.com: bo@example.com", error="--header: missing"),
    "header-with-date": Case("25/03/2027: 26/03/2027", error="--header: missing"),
    "header-with-iso-date": Case("2027-03-25: 2027-03-26", error="--header: missing"),
    "header-with-decimal": Case("$42.50: $7.00 | $9.10", error="--header: missing"),
    "header-confirmed": Case("2027.1: 1.5", "--header yes --money none", "1.5"),
    "header-with-periods": Case("2026: 1.5 // 2027: 20 // 2027-03-31: 2.5", "--money none",
        "1.5 // 20 // 2.5"),
    "na-is-a-code": Case("Country: DE | NA | US", "", "DE | NA | US"),
    "na-is-the-only-code": Case("Region: NA", "", "NA"),
    # These were right in 0.6.5, and broader rules would have broken them.
    "right-orders": Case("A: 25/03/2027 // B: 03/28/2027 // C: 01/04/2027", DAY,
        "March 25, 2027 // March 28, 2027 // April 1, 2027", "03/28/2027"),
    "right-marks": Case("A Fee: 12,50 // B Fee: 14.88 // C Fee: 1.200", COMMA,
        "$12.50 // $14.88 // $1,200.00", "14.88"),
    "right-ambiguous-orders": Case(
        "A: 25/03/2027 | 01/04/2027 | 02/04/2027 // B: 03/28/2027 | 04/02/2027 | 04/05/2027", DAY,
        "March 25, 2027 | April 1, 2027 | April 2, 2027"
        " // March 28, 2027 | April 2, 2027 | April 5, 2027", "03/28/2027"),
    "right-beside-dotted": Case("A: 25.03.2027 *3 // B: 03/28/2027 | 04/02/2027 *2", DAY,
        "March 25, 2027 *3 // March 28, 2027 | April 2, 2027 *2", "03/28/2027"),
    "right-weight": Case("Weight: 1.25 | 1.125 | 2.375 // Fee: 12,50 *3", COMMA,
        "1.25 | 1.125 | 2.375 // $12.50 *3", "1.25"),
    "right-cents-under-no": Case("amount_cents: 4900 // Late Fee: 15", f"--money 3-4 {NO}",
        "$49.00 // $15.00"),
    "right-tax": Case("Tax: 1.5 | 0 | 2 // Due: 4900 *3", f"--money 3-4 {YES}",
        "$1.50 | $0.00 | $2.00 // $49.00 *3", "1.5"),
    "right-fee": Case("Fee: 15.0 // Due: 4900", f"--money 3-4 {YES}", "$15.00 // $49.00", "15.0"),
    "right-below-one": Case("Price: 0.289", "", "$0.289"),
    "right-padded": Case("Price: 1400.000", "", "$1,400.00"),
    "right-thousands": Case("Rent EUR: 1.200 // Weight: 72,5", "", "€1,200.00 // 72.5"),
    "right-nights": Case("Nights: 2 | 3", "--money none", "2 | 3", later=("tbd", INVALID)),
    "right-quantity": Case("Qty: 2.0", "", "2"),
    "right-noise": Case("Score: 59.970000000000006", "--money none", "59.97"),
    "right-three-decimals": Case("Weight: 1.250", POINT, "1.25"),
    "right-sign-filter": Case("Points: 950 | 120 | 0 // Price: 12.50 *3",
        "--money 4 --keep Points=positive", "950 | 120 // $12.50 *2",
        later=("1,250 // 12.50", "1250 // $12.50")),
    "right-dollars": Case("Rent: $1,200 // Fee: $12.50", "", "$1,200.00 // $12.50"),
    "right-two-types": Case("A: 12 // B: 46450", "--type 3=string --type 4=date",
        "12 // March 4, 2027"),
    "right-waived": Case("Owed: 12.50 | waived | 9.00 | 3.10", "--money 3",
        f"$12.50 | {INVALID} | $9.00 | $3.10"),
    "right-nothing-to-apply-to": Case("Plan: Team",
        f"{COMMA} {MONTH} {YES} --times 3 --default-language de --encoding cp1252", "Team"),
    "right-two-filters": Case("A: x | y | x // B: x | x | y", "--keep A=x --keep B=x", "x // x"),
    "right-later-thousands": Case("Rent USD: 950 // Hours: 7.5", NO, "$950.00 // 7.5",
        later=("1,200 // 8", "$1,200.00 // 8")),

    # An answer about the decimal mark, or the order of day and month.
    "typo-in-amount": Case(RENTS, f"--money 3 {POINT}", REFUSED, "1,20",
        later=("1,200", "$1,200.00")),
    "typo-beside-a-point": Case(f"{RENTS} // Fee: 12.50 *3", f"--money 3-4 {POINT}",
        f"$1,200.00 | $1,450.00 | {INVALID} // $12.50 *2 | {INVALID}", "1,20"),
    "typo-in-half": Case("Rent: 1.200 € | 950 € | 1.20 €", COMMA, REFUSED, "1.20 €"),
    "typo-in-credits": Case("Fee: -1,200 | -1,20 // Tax: $1.50 *2", f"--money 3-4 {POINT}",
        f"-$1,200.00 | {INVALID} // $1.50 | {INVALID}", "-1,20"),
    "typo-in-date": Case("Due: 3/1/2027 *30 | 13/1/2027", MONTH, REFUSED, "13/1/2027",
        later=("3/1/2027", "March 1, 2027")),
    "typo-in-a-tenth": Case("A: 3/1/2027 *9 | 13/1/2027 // B: 3/28/2027 *10", MONTH,
        f"March 1, 2027 *9 | {INVALID} // March 28, 2027 *9 | {INVALID}", "13/1/2027"),
    "typo-among-times": Case("At: 3/1/2027 10:00 *2 | 13/1/2027 10:00", f"{MONTH} --zone UTC",
        REFUSED, "13/1/2027 10:00",
        later=("3/1/2027 10:00", "Monday, March 1, 2027 at 10:00 AM UTC")),
    "typo-in-a-late-date": Case("Due: 3/1/2027 *500 | 13/1/2027", error="--date-order: missing"),
    "typo-among-clear-amounts": Case("Rent: $1,200.00 | $9.50 | $1,20", POINT,
        f"$1,200.00 | $9.50 | {INVALID}", "$1,20"),
    "typo-among-clear-numbers": Case("Hours: 7,5 *20 | 7.5", COMMA, f"7.5 *20 | {INVALID}", "7.5"),
    "typo-among-clear-dates": Case("Due: 3/25/2027 | 3/1/2027 | 13/1/2027", MONTH,
        f"March 25, 2027 | March 1, 2027 | {INVALID}", "13/1/2027"),
    "typo-under-a-given-type": Case("Due: 25/3/2027 | 3/25/2027", f"{DAY} --type 3=date",
        f"March 25, 2027 | {INVALID}", "3/25/2027"),
    "mixed-against-the-answer": Case("Due: 25/3/2027 *2 | 3/25/2027 | 1/4/2027", MONTH,
        "25/3/2027 *2 | 3/25/2027 | 1/4/2027"),
    "mixed-by-currency": Case("Price: 12,50 | 12.50 | 1,200 // Currency: EUR | USD *2", COMMA,
        "12,50 | 12.50 | 1,200 // EUR | USD *2"),
    "mixed-without-an-answer": Case("Due: 25/3/2027 | 3/25/2027", POINT, "25/3/2027 | 3/25/2027"),
    "fewer-fit": Case("Due: 25/3/2027 *2 | 1/4/2027", MONTH, "March 25, 2027 *2 | April 1, 2027",
        "25/3/2027"),
    "hours-keep-their-point": Case("Rent: 1.200 € *3 // Hours: 7.5 | 8 | 6", COMMA,
        "€1,200.00 *3 // 7.5 | 8 | 6", "7.5"),
    "one-order": Case("Due: 03.04.2027", MONTH, "April 3, 2027", "03.04.2027"),
    "one-order-obeyed": Case("Due: 03.04.2027", DAY, "April 3, 2027"),
    "no-order": Case("A: 2027-04-03 // B: 03-Apr-27", MONTH, "April 3, 2027 // April 3, 2027"),
    "iso-dates-do-not-count": Case("Due: 2027-04-03 *8 | 25/3/2027 *2", MONTH,
        "April 3, 2027 *8 | March 25, 2027 *2", "25/3/2027"),
    "currency-column": Case("Fee: kr 12,50 // Currency: SEK", f"{POINT} --currency 4",
        "SEK 12.50 // SEK", "kr 12,50"),
    "format-for-later": Case("Rent: 950", f"--money 3 {NO} {POINT}", "$950.00",
        later=("1,20", INVALID)),

    # An answer about minor units.
    "cents-from-pandas": Case("Amount: 4900.0", YES, "$49.00"),
    "cents-grouped": Case("Amount: 4,900 | 950", YES, "$49.00 | $9.50"),
    "cents-and-a-word": Case("A: 4900 | see note 2 | 150 // B: 100 *3", f"--money 3-4 {YES}",
        f"$49.00 | {INVALID} | $1.50 // $1.00 | {INVALID} | $1.00"),
    "cents-asked-despite-a-word": Case("A: tbd | 4900 | 150", "--money 3",
        error="--minor-units: missing; it answers: A has 4900."),
    "cents-by-heading": Case("amount_cents: 4900.0 // tax_cents: 4,900 // Fee: 1.50", "",
        "$49.00 // $49.00 // $1.50"),
    "cents-by-heading-and-a-word": Case("amount_cents: 4900 *9 | tbd", "",
        f"$49.00 *9 | {INVALID}"),
    "cents-like-a-price": Case("amount_cents: 4900.00", "", error='"4900.00"'),
    "cents-and-a-fraction": Case("amount_cents: 4900 *3 | 49.5", error='"49.5"'),
    "cents-with-a-decimal-comma": Case("Amount: 4,900", f"{YES} {COMMA}", error='"4,900"'),
    "no-cents-with-a-fraction": Case("Amount: 12.00 | 9.50", YES, "$12.00 | $9.50", "12.00"),
    "no-cents-with-a-sign": Case("Amount: $49", YES, "$49.00", "$49"),
    "no-cents-in-yen": Case("Amount: 4900.00", f"{YES} --currency JPY", "¥4,900"),

    # An option that is given twice.
    "keep-twice": Case("Status: Open | Overdue", "--keep Status=Open --keep 3=Overdue",
        error='--keep "3=Open,Overdue"'),
    "keep-all-first": Case("Status: Open", "--keep all --keep 3=Open", error="twice"),
    "keep-all-last": Case("Status: Open", "--keep 3=Open --keep all", error="twice"),
    "money-twice": Case("A: 1.50 // B: 2.50", "--money 3 --money 4", error='--money "3,4"'),
    "type-twice": Case("A: 1 // B: 2", "--type 3-4=string --type 4=number", error="twice for B"),
    "decimal-twice": Case("Plan: Team", f"{POINT} {COMMA}", error="--decimal: given twice"),

    # Times and centuries.
    "times-lost": Case(TIMES, "", DAYS, "2027-03-03"),
    "times-lost-despite-answer": Case(TIMES, "--times 3", DAYS, "2027-03-03"),
    "times-unwanted": Case(TIMES, "--times none", DAYS),
    "times-as-string": Case(TIMES, "--type 3=string", TIMES[4:]),
    "times-at-midnight": Case(TIMES.replace("10:00", "0:00"), "", DAYS),
    "century": Case(f"Born: 11/02/88 | 03/25/{DISTANT}", "",
        f"November 2, 1988 | March 25, 20{DISTANT}", f"03/25/{DISTANT}"),
    "century-by-name": Case(f"Born: 25-Mar-{DISTANT}", "", f"March 25, 20{DISTANT}",
        f"25-Mar-{DISTANT}"),
    "century-near": Case(f"Ends: 03/25/{NEAR}", "", f"March 25, 20{NEAR}"),
    "century-written": Case(f"Ends: 03/25/20{DISTANT}", "", f"March 25, 20{DISTANT}"),

    # Codes.
    "pin": Case("PIN: 4821 | 9034", "--money none", "4821 | 9034", later=("0482", "0482")),
    "room": Case("Room: 204", "--money none", "204", later=("10204", "10204")),
    "room-in-a-late-row": Case("Room: 12 *500 | 10204", "--money none", "12 *500 | 10204"),
    "room-in-a-filter": Case("Room: 204", "--money none --keep 3=filled", "204",
        later=("10204", "10204")),
    "start": Case("Start: 9.30 | 14.15", f"--money none {COMMA}", "9.30 | 14.15"),
    "quantity": Case("Qty: 1200 // Hours: 7.50", "", "1200 // 7.5",
        later=("12000 // 8", "12,000 // 8")),
    "code-as-number": Case("Room: 204 // Start: 9.30", "--type 3-4=number", "204 // 9.3",
        later=("10204 // 9", "10,204 // 9")),
    "code-as-amount": Case("Owed: 1204 // Paid: 9.30", "--money 3-4", "$1,204.00 // $9.30"),
    "code-is-offered": Case("PIN: 4821 // Start: 9.30", error="money: PIN (3) and Start (4)?"),
    "code-shows-the-mark": Case("Start: 9,30 // Weight: 1.250", "--money none", "9,30 // 1250"),

    # An amount that a guess would shrink.
    "shrunk-by-a-neighbor": Case("Rent: £1,200 // Collection Days: 1,3", error=MARK),
    "shrunk-by-a-point": Case("Rent: 1.200 € // Hours: 7.5", error=MARK),
    "shrunk-by-a-typo": Case(RENTS, "--money 3", error=MARK),
    "shrunk-by-a-late-typo": Case("Rent: $1,200 *500 | $1,20 | $950", error=MARK),
    "shrunk-by-late-typos": Case("Rent: £950 *1000 | £1,200 *9 | £1,20 | £12,5", error=MARK),
    "shrunk-fuel": Case("Price: 1.789 | 1.79", error=MARK),
    "fuel": Case("Price: 1.789 | 1.79", POINT, "$1.789 | $1.79"),
    "few-could-be-thousands": Case("Price: 1.789 | 1.79 | 1.8", "", "$1.789 | $1.79 | $1.80"),
    "shrunk-later": Case("Rent: £950 // Collection Days: 1,3", "", "£950.00 // 1.3",
        later=("£1,200 // 2", "£1,200.00 // 2")),
    "shrunk-later-without-a-sign": Case("Rent USD: 950 // Days: 1,3", NO, "$950.00 // 1.3",
        later=("1,200 // 2", "$1,200.00 // 2")),
    "shrunk-later-in-euros": Case("Rent EUR: 950 // Hours: 7.5", NO, "€950.00 // 7.5",
        later=("1.200 | 1200 // 8 *2", f"{INVALID} | €1,200.00 // {INVALID} | 8")),
    "shrunk-later-in-one-currency": Case("Rent: 950 *2 // Days: 1,3 *2 // Currency: EUR | USD",
        f"--money 3 {NO} --currency 5", "€950.00 | $950.00 // 1.3 *2 // EUR | USD",
        later=("1,200 // 2 // USD", "$1,200.00 // 2 // USD")),
    "comma-of-the-currency": Case("Rent EUR: 950 // Weight: 72,5", NO, "€950.00 // 72.5",
        later=("1.200 // 8", "€1,200.00 // 8")),
    "comma-of-another-amount": Case("Rent: 950 // Fee: 12,50", "--money 3-4", "$950.00 // $12.50",
        later=("1.200 // 8", "$1,200.00 // $8.00")),
    "shrunk-later-by-a-point": Case("Rent: 950 € // Hours: 7.5", "", "€950.00 // 7.5",
        later=("1.200 € | 1200 € // 8 *2", f"{INVALID} | €1,200.00 // {INVALID} | 8")),
}
# fmt: on


@pytest.fixture(autouse=True)
def empty_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def rows_of(table):
    """Returns the headings, if the table has them, and the rows."""
    headings, columns = [], []
    for column in table.split(" // "):
        heading, _, cells = column.rpartition(": ")
        repeats = (cell.partition(" *") for cell in cells.split(" | "))
        headings.append(heading)
        columns.append([cell for cell, _, n in repeats for _ in range(int(n or 1))])
    return headings, [list(row) for row in zip(*columns, strict=True)]


def write_csv(headings, rows):
    lines = [["No", "Name", *headings], *([f"A{i}", "Ada", *row] for i, row in enumerate(rows))]
    pathlib.Path("rows").write_text("".join(";".join(line) + "\n" for line in lines))


def run(*words):
    done = subprocess.run(
        words, env=ENV, input="", text=True, capture_output=True, timeout=PATIENCE_S
    )
    return done.returncode, (done.stdout + done.stderr).replace("\u00a0", " ").replace(
        "\u202f", " "
    )


def init_words(options):
    words = shlex.split(options)
    usual = (f"--{key}={value}" for key, value in USUAL.items() if f"--{key}" not in words)
    return [PROGRAM, "init", "new", *usual, *words]


def init(options):
    status, output = run(*init_words(options))
    assert status == 0, output
    return output


def dry_run():
    """Returns the lines about the jobs and the errors, without the prompt."""
    output = run(PROGRAM, "try", "--dry-run", "--verbose", "rows")[1]
    return re.sub(r"(?m)^(  \| .*|  (System|User) message|  Estimated .*)\n", "", output)


def seen_rows(n_column):
    output = dry_run()
    if "seems to be in another format" in output:
        return REFUSED
    jobs = re.findall(r"(?m)^A(\d+)\n  name: Ada\n((?:  .*\n)*)", output)
    rows = {int(i): re.findall(r": (.*)", values) for i, values in jobs}
    for line in re.findall(r"(?m)^rows:(\d+): out_of_range", output):
        rows[int(line) - 2] = [INVALID] * n_column
    return [rows[i] for i in sorted(rows)]


def init_case(case):
    headings, rows = rows_of(case.cells)
    write_csv(headings, rows)
    return run(*init_words(f"--columns 2-{2 + len(headings)} {case.options}"))


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_a_value_means_what_its_cell_does(case):
    status, output = init_case(case)
    if case.error:
        assert status == 64 and case.error in output and not os.path.exists("profiles"), output
        return
    assert status == 0, output
    headings = rows_of(case.cells)[0]
    assert seen_rows(len(headings)) == (REFUSED if case.seen == REFUSED else rows_of(case.seen)[1])
    if case.later:
        write_csv(headings, rows_of(case.later[0])[1])
        assert seen_rows(len(headings)) == rows_of(case.later[1])[1]
    assert " | ".join(re.findall(r'Warning: .* has "(.*?)"', output)) == case.warned
    assert ("will refuse" in output) == (case.seen == REFUSED)


def test_the_wording_of_warnings_and_errors():
    names = "typo-in-amount typo-in-date hours-keep-their-point one-order right-fee times-lost"
    names += " cents-like-a-price keep-twice keep-all-last money-twice type-twice decimal-twice"
    cases = [CASES[name] for name in names.split()] + [Case("Born: 03/25/68")]
    for case in cases:
        shutil.rmtree("profiles", ignore_errors=True)
        lines = re.findall(r"(?m)^.*(?:Warning|--type|refuse|another|init:).*$", init_case(case)[1])
        golden("\n".join(lines))


def test_a_file_without_a_header_gets_no_profile():
    status, output = init_case(Case("42.50: 7.00", "--header no"))
    assert status == 65 and not os.path.exists("profiles"), output


def test_na_is_a_code_only_among_codes():
    write_csv(["Country", "Plan", "Area"], [["DE", "Team", "EU"], ["NA", "NA", "NA"]])
    init("--columns 2-4 --keep Area=NA")
    assert seen_rows(2) == [["NA"]]


# A column, the options, and the rows that get an email or the column that is asked about.
OPT_OUTS = [
    ("Opted Out: no | TRUE |  | x | 2027-01-02 | #N/A", "", "A0 A2 A5"),
    ("Abgemeldet am:  | 02.01.2027", "--keep Name=Ada", "A0"),
    ("Opted Out:  | ", "", "A0 A1"),
    ("Opted Out: no | yes", "--keep all --keep 3=all", "A0 A1"),
    ("Unsubscribed: no | yes", "--keep 3=yes", "A1"),
    ("Unsubscribed: yes | yes", "", "Unsubscribed"),
    ("Newsletter Opt-out: no | yes", "", "Newsletter Opt-out"),
    ("Consent: yes | no", "", "Consent"),
    ("Consent: yes | no", "--keep 3=yes", "A0"),
    ("unsubscribe_url: https://a.example/1 | ", "", "A0 A1"),
    ("Unsubscribe: https://a.example/1 | a.example/2 | ", "", "A0 A1 A2"),
]


@pytest.mark.parametrize("cells, options, expected", OPT_OUTS)
def test_an_opt_out_is_written_or_must_be_answered(cells, options, expected):
    write_csv(*rows_of(cells))
    status, output = run(*init_words(f"--columns 2 {options}"))
    if status:
        assert f"--keep: missing for {expected}," in output and not os.path.exists("profiles")
    else:
        assert " ".join(re.findall(r"(?m)^(A\d)\n", dry_run())) == expected


def test_documents_need_no_opt_out():
    write_csv(*rows_of("Opted Out: no | yes"))
    options = "--kind documents --id 1 --columns 2 --sources none --language en-US --require none"
    status, output = run(PROGRAM, "init", "new", "--from=rows", "--task=Hi", *options.split())
    assert status == 0, output
    assert re.findall(r"(?m)^(A\d)\n", dry_run()) == ["A0", "A1"]


def test_an_opt_out_that_nobody_has_used_yet_is_written():
    rows = [{"no": f"A{i}", "name": "Ada", "unsubscribed_at": None} for i in range(2)]
    pathlib.Path("rows").write_text(json.dumps(rows))
    init("--columns 2")
    rows[0]["unsubscribed_at"] = "2027-01-02"
    pathlib.Path("rows").write_text(json.dumps(rows))
    assert re.findall(r"(?m)^(A\d)\n", dry_run()) == ["A1"]


CODES = '"pin": "{}", "room": {}, "start": {}, "rent": "{}"'
FIRST, LATER = ("4821", "204", "9.30", "1.200 €"), ("0482", "10204", "14.10", "1.450 €")
SHAPES = {  # the options, and a file around the cells
    "json": ("", '{"no": "A", "hours": "7.5", %s}\n', CODES),
    "list": ("", '{"no": "A", "hours": "7.5", "items": [{%s}]}\n', CODES),
    "group": ("--group 3-6", "no;hours;pin;room;start;rent\nA;7.5;%s\n", "{};{};{};{}"),
}


@pytest.mark.parametrize("shape, at_terminal", itertools.product(SHAPES, [False, True]))
def test_codes_and_amounts_stay_in_every_shape_of_file(shape, at_terminal):
    def write(cells):
        text = file % line.format(*cells)
        if shape == "list":  # or else the list would be taken for the rows
            text += text.replace('"A"', '"B"')
        pathlib.Path("rows").write_text(text)

    group, file, line = SHAPES[shape]
    write(FIRST)
    options = f"--columns 2-6 {group}"
    if at_terminal:
        status, screen = dialogue.converse(init_words(options), ["none", "comma", ""], env=ENV)
        assert status == 0 and 'Warning: hours has "7.5"' in screen, screen
    else:
        assert MARK in run(*init_words(f"{options} --money none"))[1]
        init(f"{options} --money none {COMMA}")
    for cells, rent in (FIRST, "€1,200.00"), (LATER, "€1,450.00"):
        write(cells)
        seen = re.findall(r"(?:pin|room|start|rent): (€?[\d,.]*\d)", dry_run())
        assert seen[:4] == [*cells[:3], rent]


def test_json_numbers_keep_their_point_without_a_warning():
    pathlib.Path("rows").write_text(json.dumps({"no": "A", "price": 1.789, "fee": 1.79}))
    assert "Warning" not in init(f"--columns 2-3 {COMMA}")
    assert "price: $1.789\n  fee: $1.79\n" in dry_run()


def test_a_type_can_be_corrected_twice_at_a_terminal():
    write_csv(["Start"], [["9.30"]])
    answers = ["none", "3 string", "3 number", ""]
    assert dialogue.converse(init_words("--columns 2-3"), answers, env=ENV)[0] == 0
    assert seen_rows(1) == [["9.3"]]


def test_an_answer_outlasts_the_correction_of_a_type():
    write_csv(["Rent", "Days"], [["£1,200", "1,3"]])
    answers = ["point", "4 string", ""]
    assert dialogue.converse(init_words("--columns 2-4"), answers, env=ENV)[0] == 0
    write_csv(["Rent", "Days"], [["£1,200", "1,3"], ["£1,20", "2"]])
    assert seen_rows(2) == REFUSED


def test_answers_that_only_a_later_file_needs_are_written():
    pathlib.Path("rows").write_text("No;Name;Rent;Lang\nA;Ada;$9.50;en\n")
    init("--columns 2-3 --language Lang --default-language de --encoding windows-1252")
    for encoding in "cp1252", "utf-8":
        pathlib.Path("rows").write_text("No;Name;Rent;Lang\nA;Jörg;$9.50;\n", encoding=encoding)
        assert "name: Jörg\n  rent: 9,50 $\n" in dry_run()


def test_a_missing_code_does_not_decide_who_gets_the_standard_text():
    write_csv(["Room", "Zone", "Note"], [["204", "10204", "Late"], ["", "", ""]])
    init("--columns 2-5 --money none")
    text = pathlib.Path("profiles/new.yaml").read_text()
    assert re.findall(r"variable: (\w+), empty", text) == ["note"]
