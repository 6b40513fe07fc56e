"""Workbooks through `init`, `try`, `submit` and the upload page, with their hidden rows."""

import datetime
import json
import pathlib
import re

import dialogue
import pytest
import xlsxwriter
import yaml
from exports import COLUMNS, PROFILE, Export, export_stack, invoice
from relay import Relay
from stack import COMMAND
from ui import WebUI, row_counts

HEADER = "Invoice,Name,Email,Due Date,Amount,ZIP,Member No,Discount,Paid".split(",")
FORMATS = [None, None, None, 14, "#,##0.00", "00000", '"M-"0000', "0.0%", None]
ROWS = [
    ["A-1", "Ada Vance", "ada@example.com", datetime.date(2026, 12, 14), 1120.5, 2138, 42, 0.15],
    ["A-2", "Ben Okoro", "ben@example.com", datetime.date(2026, 3, 4), 1.125, 10204, 117, 0.2],
    ["A-3", "Cy Lund", "cy@example.com", datetime.date(2026, 5, 6), 122.5, 501, 9, 0.075],
]
ANSWERS = "--task=Remind. --id=Invoice --to=Email --columns=1,2,4-8 --language=en-US --money=Amount"


@pytest.fixture(scope="module")
def stack():
    with export_stack() as started:
        yield started


@pytest.fixture
def relay():
    with Relay() as started:
        yield started


@pytest.fixture
def path(tmp_path):
    return tmp_path / "invoices.xlsx"


def add_invoices(book, name, rows=ROWS):
    sheet = book.add_worksheet(name)
    sheet.write_row(0, 0, HEADER)
    for no, row in enumerate(rows, 1):
        for at, (value, shown) in enumerate(zip(row, FORMATS)):
            sheet.write(no, at, value, book.add_format({"num_format": shown} if shown else {}))
    return sheet


def hidden(id, **cells):
    return invoice(id, **cells) | {"is_hidden": True}


def write(path, **sheets):
    """Each sheet has rows of invoice() and hidden()."""
    with xlsxwriter.Workbook(path) as book:
        for name, rows in sheets.items():
            sheet = book.add_worksheet(name)
            sheet.write_row(0, 0, COLUMNS)
            for no, row in enumerate(rows, 1):
                sheet.write_row(no, 0, [row[column] for column in COLUMNS])
                sheet.set_row(no, options={"hidden": "is_hidden" in row})
    return path


class Workbooks(Export):
    def __init__(self, stack, name, path, input=(), **keys):
        super().__init__(stack, name, input=PROFILE["input"] | dict(input), **keys)
        self.file = path

    def say(self, batch, rows, options="", status=0):
        words = ["submit", "--profile", self.name, "--batch", self.batch(batch), *options.split()]
        done = self.run(*words, str(write(self.file, Open=rows)), status=status)
        self.settle()
        return done


def init_words(name, path):
    return ["init", name, "--from", str(path), *ANSWERS.split(), "--currency=USD"]


def profile_of(stack, name):
    file = pathlib.Path(stack.config).with_name("profiles") / f"{name}.yaml"
    return yaml.safe_load(file.read_text())


def dry_run(stack, name, path):
    done = stack.draftmill("try", "--profile", name, "--dry-run", "--verbose", str(path))
    return done.stderr + done.stdout


@pytest.mark.parametrize("year", [1900, 1904])
def test_cells_keep_their_meaning(stack, path, year):
    with xlsxwriter.Workbook(path, {"date_1904": year == 1904}) as book:
        old = add_invoices(book, "2025", [["A-0", *ROWS[0][1:]]])
        add_invoices(book, "2026").activate()
        old.hide()
    stack.draftmill(*init_words(f"y{year}", path), input="")
    types = {name: one["type"] for name, one in profile_of(stack, f"y{year}")["variables"].items()}
    assert [types[name] for name in "due_date amount zip member_no discount".split()] == [
        *"date money string string percent".split()
    ]
    shown = dry_run(stack, f"y{year}", path)
    for value in "December 14, 2026", "March 4, 2026", "$1,120.50", "$1.13", "02138", "M-0042":
        assert value in shown
    assert "15%" in shown and "3 valid jobs" in shown and "A-0" not in shown


def test_a_merged_cell_covers_its_rows(stack, path):
    with xlsxwriter.Workbook(path) as book:
        add_invoices(book, "Open").merge_range("I2:I3", "Yes")
    stack.draftmill(*init_words("merged", path), "--keep=Paid=empty", input="")
    shown = dry_run(stack, "merged", path)
    assert "Cy Lund" in shown and "1 valid job, 2 rows filtered out" in shown


def write_months(path, rows, shown="mmm-yy"):
    """Writes each row of invoice() with its `owner` as a date in this format."""
    with xlsxwriter.Workbook(path) as book:
        sheet = book.add_worksheet()
        sheet.write_row(0, 0, COLUMNS)
        for no, row in enumerate(rows, 1):
            sheet.write_row(no, 0, [row[column] for column in COLUMNS])
            month = datetime.date(2027, row["owner"], 1)
            at = list(COLUMNS).index("owner")
            sheet.write(no, at, month, book.add_format({"num_format": shown}))
    return path


def test_how_a_date_is_displayed_reaches_the_text_but_not_the_id(stack, path, relay):
    text = {"draft": {"subject": "Your invoice", "body": "You owe {{amount}} for {{owner}}."}}
    m = Workbooks(stack, "months", path, {"id": []}, standard_text=text, once_per="batch")

    def submit(shown):
        write_months(path, [invoice("a", owner=3), invoice("b", owner=4)], shown)
        words = "submit", "--profile", m.name, "--batch", m.batch("mon"), "--json", str(path)
        counts = json.loads(m.run(*words).stdout)
        m.settle()
        return counts["new"]

    assert (submit("mmm-yy"), submit("yyyy-mm-dd"), submit("mmmm")) == (2, 0, 0)
    m.send(relay)
    bodies = [one.message.get_body("plain").get_content() for one in relay.ledger]
    assert sorted(re.search(r"for (\S+)\.", body)[1] for body in bodies) == ["Apr-2027", "Mar-2027"]


MONTHS = {"type": "list", "items": {"owner": {"type": "string"}}}
GROUPED = {"variables": {"items": MONTHS}, "input": {"id": "id", "group_rows": True}}


@pytest.mark.parametrize("name, keys", [("listed-months", GROUPED), ("undeclared-months", {})])
def test_any_string_gets_the_month_that_is_displayed(stack, path, name, keys):
    profile = dict(task="Remind.", mode="repair", models={"generator": "drafting"}, **keys)
    file = pathlib.Path(stack.config).with_name("profiles") / f"{name}.yaml"
    file.write_text(json.dumps(profile | {"limits": {"max_cost_usd": 1}}))
    shown = dry_run(stack, name, write_months(path, [invoice("a", owner=3), invoice("a", owner=4)]))
    assert "Mar-2027" in shown and "Apr-2027" in shown
    assert "2027-03-01" not in shown and "2027-04-01" not in shown


def test_a_report_reads_the_same_as_a_workbook_and_as_csv(stack, path):
    rows = [
        ["Name", "Email", "Regular", "", "Overtime", ""],
        ["", "", "Week 1", "Week 2", "Week 1", "Week 2"],
        ["Total Wine", "wine@example.com", 40, 37.5, 2, 0],
        ["Average Joe's Gym", "joe@example.com", 35, 20, 1, 4],
        ["North Total", "", 75, 57.5, 3, 4],
        ["Average", "", 37.5, 28.75, 1.5, 2],
    ]
    with xlsxwriter.Workbook(path) as book:
        sheet = book.add_worksheet()
        for cells in "A1:A2", "B1:B2", "C1:D1", "E1:F1":
            sheet.merge_range(cells, "")
        for no, row in enumerate(rows):
            sheet.write_row(no, 0, row)
    saved = path.with_suffix(".csv")
    saved.write_text("".join(",".join(map(str, row)) + "\n" for row in rows))
    answers = "--task=Hi --id=Name --to=Email --columns=1,3,5 --language=en --money=none --keep=all"
    done = stack.draftmill("init", "hours", "--from", str(path), *answers.split(), input="")
    assert "5, 6" in done.stdout
    variables = profile_of(stack, "hours")["variables"]
    assert variables["regular_week_1"]["from"] == "Week 1 (1)"
    assert variables["overtime_week_1"]["from"] == "Week 1 (2)"
    for file in path, saved:
        shown = dry_run(stack, "hours", file)
        assert "2 valid jobs." in shown and "rows 5, 6" in shown


def test_init_asks_for_the_sheet_and_about_hidden_rows(stack, path):
    with xlsxwriter.Workbook(path) as book:
        add_invoices(book, "2025")
        add_invoices(book, "2026").set_row(2, options={"hidden": True})
    words = [*init_words("asked", path), "--kind=emails", "--keep=all"]
    for options, missing in ([], "--sheet"), (["--sheet=2026"], "--hidden-rows"):
        done = stack.draftmill(*words, *options, input="", check=False)
        assert done.returncode == 64 and f"{missing}: missing" in done.stderr
    answers = ["2024", "2026", "skip", "", "", "", "", ""]
    status, screen = dialogue.converse([COMMAND, *words], answers, env=stack.environment())
    assert status == 0 and 'expected one of "2025", "2026"' in screen and "Read 2 rows" in screen
    written = profile_of(stack, "asked")["input"]
    assert (str(written["sheet"]), written["hidden_rows"]) == ("2026", "skip")
    shown = dry_run(stack, "asked", path)
    assert "skipped 1 hidden row" in shown and "2 valid jobs" in shown and "Okoro" not in shown


def test_a_skipped_row_only_opts_out(stack, path, relay):
    m = Workbooks(stack, "skipped", path, {"hidden_rows": "skip"})
    ids = "same paid changed broken out twice gone alike-07".split()
    m.submit("mon", [*map(invoice, ids), invoice("other", to="out")])
    rows = [
        hidden("same"),
        hidden("paid", status="paid"),
        hidden("changed", amount="45"),
        hidden("broken", amount="soon", due="", opted_out="#REF!"),
        hidden("out", opted_out="yes"),
        hidden("twice"),
        invoice("twice", status="paid"),
        hidden("ALIKE-07", to="alike-07"),
        hidden("new"),
        hidden(""),
        invoice("other", to="out"),
    ]
    counts = m.submit("mon", rows, "--complete")
    assert [counts.get(key) for key in ("hidden_rows", "read", "invalid", "new")] == [
        9,
        3,
        None,
        None,
    ]
    assert (counts["canceled_filtered"], counts["canceled_absent"]) == (2, 1)
    assert m.reviews() == {"other": "opted_out"}
    assert m.send(relay) == [(to, 540) for to in "alike-07 broken changed paid same".split()]


def test_a_skipped_row_leaves_a_held_job_and_its_output_alone(stack, path):
    m = Workbooks(stack, "held", path, {"hidden_rows": "skip"}, once_per="change", send=None)
    m.submit("mon", [invoice("released")])
    m.submit("tue", [invoice("held")], "--hold")
    rows = [hidden("released", amount="45"), hidden("held", status="paid")]
    assert m.submit("wed", rows, "--complete") == {"hidden_rows": 2}
    assert not stack.sql("SELECT FROM draftmill.v_current_output WHERE states_old_value")


def test_hidden_rows_in_groups(stack, path):
    items = {"type": "list", "items": {"amount": PROFILE["variables"]["amount"]}}
    variables = {key: PROFILE["variables"][key] for key in ("customer", "email", "due")}
    variables["items"] = items
    input = {"hidden_rows": "skip", "group_rows": True}
    m = Workbooks(stack, "groups", path, input, variables=variables, standard_text=None)
    rest = dict(customer="", email="", status="")
    rows = [
        hidden("first", customer="Ada Vance", amount="101"),
        invoice("first", amount="102", **rest),
        hidden("", amount="103"),
        hidden("paid", status="paid", amount="201"),
        invoice("paid", amount="202", **rest),
        invoice("out", amount="301"),
        hidden("out", opted_out="yes", amount="302"),
        hidden("all", amount="soon"),
        invoice("junk", amount="401"),
        hidden("junk", customer="Nobody", amount="soon", due="never"),
    ]
    shown = dry_run(stack, m.name, write(path, Open=rows))
    assert [n for n in (101, 102, 103, 202, 301, 401) if f"${n}" in shown] == [102, 401]
    assert "Ada Vance" in shown and "2 valid jobs, 2 rows filtered out." in shown
    other = write(path.with_name("other.xlsx"), Open=[invoice("all"), hidden("junk")])
    words = "submit", "--profile", m.name, "--dry-run", "--json", str(path), str(other)
    counts = json.loads(m.run(*words).stdout)
    assert (counts["new"], counts["filtered"], counts["hidden_rows"]) == (3, 2, 7)


@pytest.mark.parametrize("answer, sent", [("skip", "a"), ("read", "ab")])
def test_the_upload_page_asks(stack, path, relay, answer, sent):
    m = Export(stack, f"upload-{answer}")
    write(path, Old=[invoice("old")], New=[invoice("a"), hidden("b")])
    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        page = olga.upload(path.read_bytes(), path.name, profile=m.name)
        assert page.text_of("#sheet") == "Which sheet has the rows? Old New"
        page = olga.upload(b"", "", **page.form, profile=m.name, sheet="New")
        assert "“New” has 1 hidden row" in page.text_of("#hidden-rows")
        page = olga.follow(olga.upload(b"", "", **page.form, profile=m.name, hidden_rows=answer))
        assert ("1 hidden row was skipped" in page.text_of("#sheet")) == (answer == "skip")
        result = olga.follow(olga.post("/new-batch/start", page, budget="5"))
        assert row_counts(result) == {"new": len(sent)}
    m.settle()
    assert m.send(relay) == [(to, 540) for to in sent]


def test_a_small_file_that_expands_is_refused_everywhere(stack, path):
    m = Export(stack, "expands")
    with xlsxwriter.Workbook(path) as book:
        sheet = book.add_worksheet()
        sheet.write_row(0, 0, COLUMNS)
        sheet.write_column(1, 0, range(5000))
        sheet.merge_range(1, 1, 5000, 1, "x" * 32000)
    submit = "submit", "--profile", m.name, "--batch", "expands", str(path)
    preview = "try", "--profile", m.name, "--dry-run", str(path)
    for words in init_words("expanded", path), preview, submit:
        done = stack.draftmill(*words, input="", check=False)
        assert done.returncode == 65 and "128 MiB" in done.stdout + done.stderr
    with WebUI(stack, operators=["olga"]) as ui:
        page = ui.person("olga").upload(path.read_bytes(), path.name, profile=m.name)
        assert "too large when unpacked" in page.text


def test_a_corrected_month_and_a_rerun_print_what_is_displayed(stack, path, relay):
    def standard(words):
        return {"draft": {"subject": "Your invoice", "body": words + " {{amount}} for {{owner}}."}}

    m = Workbooks(stack, "corrected-months", path, standard_text=standard("You owe"))
    for month in 3, 4:
        write_months(path, [invoice("a", owner=month), invoice("b", owner=5)])
        m.run("submit", "--profile", m.name, "--batch", m.batch("mon"), "--hold", str(path))
        m.settle()
    m.write_profile(standard_text=standard("Please pay"))
    m.run("rerun", "--batch", m.batch("mon"), "--from-scratch")
    m.settle()
    m.release("mon")
    m.send(relay)
    bodies = [one.message.get_body("plain").get_content() for one in relay.ledger]
    lines = sorted(body.splitlines()[0] for body in bodies)
    assert lines == ["Please pay $540.00 for Apr-2027.", "Please pay $540.00 for May-2027."]
