"""`init` recommends only what it knows, and says what it has left out."""

import os
import pathlib
import re
import subprocess

import dialogue
import pytest
import yaml
from golden import golden, lines_with
from stack import COMMAND, PATIENCE_S

INIT = [os.path.abspath(COMMAND), "init", "new", "--from=rows.csv", "--task=Hi", "--id=1"]
INIT += "--kind=emails --once-per=ever --to=none --language=en-US".split()
ENV = {"TZ": "UTC", "PATH": os.defpath}
INVOICES = """No,Customer,Total,Paid,Balance
A,Ada Brook,$90.00,$0.00,$90.00
B,Lee Chen,$50.00,$50.00,$0.00
C,Sam Ortiz,$70.00,$20.00,$50.00
"""
HUGE = "2.8e+30"


@pytest.fixture(autouse=True)
def empty_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def init(rows, options, status=0):
    pathlib.Path("rows.csv").write_text(rows)
    done = subprocess.run(
        [*INIT, *options.split()],
        env=ENV,
        input="",
        text=True,
        capture_output=True,
        timeout=PATIENCE_S,
    )
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout + done.stderr


def converse(rows, options, *answers):
    pathlib.Path("rows.csv").write_text(rows)
    status, screen = dialogue.converse(
        [*INIT, "--signature=none", *options.split()], answers, env=ENV
    )
    assert status == 0, screen
    return screen


def profile():
    return yaml.safe_load(pathlib.Path("profiles/new.yaml").read_text())


def column(heading, *cells):
    """Returns a file whose third column has these cells."""
    return f"No,Customer,{heading}\n" + "".join(
        f"A{i},Ada Brook,{cell}\n" for i, cell in enumerate(cells)
    )


@pytest.mark.parametrize("columns", ["2-5", "2,4"])
def test_no_filter_is_proposed_beside_that_of_an_amount(columns):
    output = init(INVOICES, f"--columns={columns} --currency=USD --keep=Balance=positive")
    assert "Paid is zero or negative in 1 row" in output and "input.filter" not in output


@pytest.mark.parametrize("heading, has_advice", [("Outstanding", False), ("Days Late", True)])
def test_a_hidden_number_in_the_filter_may_be_the_amount_that_is_due(heading, has_advice):
    rows = f"No,Customer,Fee,{heading}\nA,Ada Brook,$0.00,90\nB,Lee Chen,$5.00,0\n"
    output = init(rows, "--columns=2-3 --currency=USD --keep=4=positive")
    assert ("{column: Fee, at_least: 0.01}" in output) == has_advice


@pytest.mark.parametrize("columns", ["2-5", "2,4"])
def test_none_of_several_amounts_is_recommended(columns):
    options = f"--columns={columns} --currency=USD"
    golden(lines_with(init(INVOICES, options, status=64), "--keep"))
    output = init(INVOICES, f"{options} --keep=all")
    assert "column: Paid" not in output and "column: Balance" not in output
    golden(lines_with(output, "Warning", "amount"))


@pytest.mark.parametrize(
    "rows",
    [
        INVOICES.replace("$", "").replace(".00", ""),
        INVOICES.replace("$", "").replace("Balance", "Open"),
    ],
    ids=["by-name", "by-decimals"],
)
def test_hidden_amounts_count_without_a_currency_sign(rows):
    output = init(rows, "--columns=2,4 --money=4 --currency=USD --minor-units=no", status=64)
    assert "4=positive" not in output and "Paid (4) and" in output


def test_the_dialogue_says_which_amount_to_filter_on():
    screen = converse(INVOICES, "--columns=2-5 --currency=USD --require=none", "5", "", "")
    assert "input.filter" not in screen
    golden(lines_with(screen, "amount", "Warning"))


def test_the_only_amount_is_recommended():
    rows = column("Balance", "$5.00", "$0.00")
    assert "--keep 3=positive" in init(rows, "--columns=2-3 --currency=USD", status=64)
    output = init(rows, "--columns=2-3 --currency=USD --keep=all")
    assert "{column: Balance, at_least: 0.01}" in output


@pytest.mark.parametrize("cells", [("12.50", HUGE, "9.00", "3.10"), ("012.50", "n.a.", "009.00")])
def test_a_column_that_is_named_as_money_becomes_money(cells):
    output = init(column("Owed", *cells), "--columns=2-3 --money=3 --currency=USD")
    assert profile()["variables"]["owed"]["type"] == "money"
    assert "1 row will be rejected:\n  row 3:" in output and "stays a string" not in output


def test_a_column_without_amounts_cannot_be_named_as_money():
    rows = column("Owed", "12.50", "open", "open")
    assert '"open"' in init(rows, "--columns=2-3 --money=3 --currency=USD", status=64)
    options = "--columns=2-3 --currency=USD --require=none --keep=all"
    screen = converse(column("Seats", "3", "4"), options, "2", "none", "")
    assert 'Try again: Customer has "Ada Brook"' in screen


@pytest.mark.parametrize(
    "cells, cause",
    [
        (["12.50", HUGE, "9.00", "3.10"], HUGE),
        (["$12.50", "$9.00", "waived", "$3.10"], "waived"),
        (["2/13/2020", "2/30/2020", *["2/3/2020"] * 4, "2/30/2020"], "2/30/2020"),
        (["2020-02-03", "2020-02-04", "2020-02-30"], "2020-02-30"),
        (["late", "early", "3"], None),
        (["1234567", "7654321"], None),  # long integers are codes
    ],
)
def test_init_says_why_a_column_stays_a_string(cells, cause):
    output = init(column("Value", *cells), "--columns=2-3 --money=none")
    assert profile()["variables"]["value"]["type"] == "string"
    assert ("stays a string" in output) == bool(cause)
    assert not cause or f'"{cause}"' in output


def test_the_advice_on_a_missing_name_can_be_followed():
    rows = "No,Passenger\nA,Ada Brook\n"
    output = init(rows, "--columns=2")
    golden(advice := lines_with(output, "wrong name", "type: name", "must_include"))
    path = pathlib.Path("profiles/new.yaml")
    check = advice.splitlines()[-1].replace("VARIABLE", "passenger")
    text = path.read_text().replace("type: string", "type: name")
    path.write_text(text.replace("\nchecks:\n", f"\nchecks:\n{check}\n"))
    prompt = subprocess.check_output([INIT[0], "try", "--dry-run", "rows.csv"], env=ENV, text=True)
    assert '"Ada Brook" (' in prompt


@pytest.mark.parametrize("options", ["--type=2=name", "--require=none", "--type=2=string"])
def test_a_name_is_missed_only_if_one_is_wanted(options):
    output = init("No,Passenger\nA,Ada Brook\n", f"--columns=2 {options}")
    assert ("no name to check" in output) == options.endswith("string")


@pytest.mark.parametrize(
    "heading, cell, options, speaks_of_paying",
    [
        ("Seats", "12", "--columns=2-3 --money=none", False),
        ("Balance", "$5.00", "--columns=2", False),
        ("Days Late", "12", "--columns=2 --keep=3=positive", False),
        ("Balance", "$5.00", "--columns=2-3 --currency=USD", True),
        ("Balance", "500", "--columns=2 --keep=3=positive", True),
        ("Balance", "about 5", "--columns=2-3", True),
        ("Open", "5.25", "--columns=2 --keep=3=positive", True),
    ],
)
def test_the_rule_speaks_of_paying_only_with_an_amount(heading, cell, options, speaks_of_paying):
    init(column(heading, cell), options)
    rule = profile()["constraints"][0]
    assert "died" in rule and ("paid" in rule) == speaks_of_paying
    assert ("# For payment reminders" in pathlib.Path("profiles/new.yaml").read_text()) == (
        not speaks_of_paying
    )


@pytest.mark.parametrize(
    "options, named",
    [("", "`recipient`"), ("--require=2", "`must_include`"), ("--require=none", "")],
)
def test_the_template_names_the_check_that_would_keep_a_second_greeting(options, named):
    init("No,Customer\nA,Ada Brook\n", f"--columns=2 --signature=Acme {options}")
    comment = re.search(
        r"# If you add a greeting.*(`.+?`)", pathlib.Path("profiles/new.yaml").read_text()
    )
    assert (comment[1] if comment else "") == named


def test_a_wide_file_has_all_of_its_amounts_named():
    fees = [f"Fee {i}" for i in range(60)]
    cells = ",".join(f"{i}.25" for i in range(1, len(fees) + 1))
    rows = f"No,Total,{','.join(fees)}\nA,$90.00,{cells}\nB,$50.00,{cells}\n"
    said = init(rows, "--columns=2 --currency=USD")
    assert all(f"{fee} (" in said for fee in fees)
