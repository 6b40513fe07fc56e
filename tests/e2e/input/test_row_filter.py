"""A profile's filter and JSON arrays, as `try`, `submit` and the upload page see them.

tests/unit/batch/files/test_jobfile.c has the rules for cells, groups and damaged arrays."""

import datetime
import gzip
import json
import subprocess
from pathlib import Path
from zoneinfo import ZoneInfo

import pytest
from golden import golden, lines_with
from jobs import drain
from stack import BUILD, own_config
from ui import WebUI

pytestmark = pytest.mark.usefixtures("sanitized_commands")

REMINDERS = """
task: Remind the customer of the overdue invoice.
models: {generator: drafting, critic: critiquing}
limits: {max_cost_usd: 0.10}
input:
  id: %s
  filter:
    - {column: Status, none_of: [Paid]}
    - {column: Balance, at_least: 0.01}
variables:
  customer: {type: name, from: Name}
  email: {type: email, private: true, from: Email}
"""
HEADER = "No,Name,Email,Status,Balance\n"
EXPORT = HEADER + (
    "{0}-1,Dana,not an address,Paid,0.00\n"
    "{0}-2,Ali,ali@example.com,Credit,(5.00)\n"
    '{0}-3,Kim,kim@example.com,Dunning,"$7,654.32"\n'
    "{0}-4,Lee,lee@example.com,Dunning,disputed\n"
)
# A child's peak includes that of its parent, so the parent must be small.
MEASURE = """
import resource, subprocess, sys
subprocess.run(sys.argv[1:], check=True)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)
"""


@pytest.fixture(scope="module")
def stack(stack):
    stack.config = own_config(stack.folder)
    for name, id in (("reminders", "No"), ("unnumbered", "[]")):
        Path(stack.config).with_name("profiles").joinpath(f"{name}.yaml").write_text(REMINDERS % id)
    return stack


@pytest.fixture
def run(stack, tmp_path):
    """Runs a command on a file, or on standard input if the content is a string."""

    def run(content, *words, profile="reminders", status=0):
        is_file = isinstance(content, bytes)
        if is_file:
            (tmp_path / "export").write_bytes(content)
        done = stack.draftmill(
            *words,
            *(["--profile", profile] if profile else []),
            str(tmp_path / "export") if is_file else "-",
            input=None if is_file else content,
            check=False,
        )
        assert done.returncode == status, done.stderr
        done.stderr = done.stderr.replace(f"{tmp_path}/", "")
        return done

    return run


def sent(stack, prefix):
    found = (json.loads(record.value)["id"] for record in stack.consume("draftmill.jobs"))
    return sorted(id for id in found if id.startswith(prefix))


def invoice(number, status="Open"):
    return {"No": number, "Name": "Kim", "Email": "kim@example.com", "Status": status, "Balance": 5}


def test_a_column_of_the_filter_is_neither_stored_nor_sent(stack, run):
    run(EXPORT.format("a").encode(), "submit", "--batch", "a", status=65)
    assert sent(stack, "a-") == ["a-3"]
    drain(stack)
    tables = stack.sql("SELECT tablename FROM pg_tables WHERE schemaname = 'draftmill'")
    kept = [stack.sql(f"SELECT t::text FROM draftmill.{name} t") for (name,) in tables]
    kept += [stack.consume(f"draftmill.{topic}") for topic in ("jobs", "results")]
    assert "kim@example.com" in str(kept)
    assert not [cell for cell in ("Dunning", "654.32", "disputed") if cell in str(kept)]


def test_a_row_is_written_once_it_is_due(stack, run, monkeypatch):
    """Kiritimati is 25 hours ahead of Pago Pago, so its today is always a later day."""
    due = REMINDERS.replace("Balance, at_least: 0.01", "Due, at_most: today") % "No"
    profile = Path(stack.config).with_name("profiles") / "due.yaml"
    profile.write_text(due + "  due: {type: date, from: Due}\n")
    day = datetime.datetime.now(ZoneInfo("Pacific/Kiritimati")).date()
    export = "No,Name,Email,Status,Due\n" + "".join(
        f"due-{no},Kim,kim@example.com,Open,{date}\n" for no, date in ((1, "2020-01-01"), (2, day))
    )
    for zone, ids in (("Pago_Pago", {"due-1"}), ("Kiritimati", {"due-1", "due-2"})):
        monkeypatch.setitem(stack.settings, "DRAFTMILL_TIME_ZONE", f"Pacific/{zone}")
        run(export.encode(), "submit", profile="due")
        assert set(sent(stack, "due-")) == ids
    profile.unlink()


def test_a_group_is_filtered_and_written_in_the_date_order_of_its_column(stack, run):
    due = REMINDERS.replace("Balance, at_least: 0.01", "Due, at_most: today")
    profile = Path(stack.config).with_name("profiles") / "dmy.yaml"
    profile.write_text(
        due % "No\n  group_rows: True" + "  dues: {type: list, items: {type: date, from: Due}}\n"
    )
    export = "No,Name,Email,Status,Due\n" + "".join(
        f"dmy-1,Kim,kim@example.com,Open,{date}\n" for date in ("03.04.2020", "16.11.2920")
    )
    done = run(export.encode(), "try", "--dry-run", "--verbose", profile="dmy")
    assert "export:3: filtered: Due: does not meet" in done.stderr
    run(export.encode(), "submit", profile="dmy")
    drain(stack)
    assert "April 3, 2020" in str(stack.sql("SELECT formatted_values FROM draftmill.job"))
    stack.draftmill("verify")
    profile.unlink()


def test_a_column_of_the_filter_changes_neither_the_content_nor_a_derived_id(stack, run):
    for rest in ("Open,5", "Overdue,7"):
        export = f"Name,Email,Status,Balance\nBo,bo@example.com,{rest}\n".encode()
        run(export, "submit", profile="unnumbered")
        drain(stack)
    assert len(sent(stack, "content-")) == 1


def test_try_passes_over_filtered_rows_and_counts_them(run):
    export = EXPORT.format("b").encode()
    done = run(export, "try", "--dry-run", "--first", "1", "--verbose", status=65)
    assert "Kim" in done.stdout
    golden(done.stderr + done.stdout.splitlines()[-1])


@pytest.mark.parametrize("groups", [False, True])
def test_submit_names_the_values_that_were_filtered_out_unless_private(stack, run, groups):
    Path(stack.config).with_name("profiles").joinpath("values.yaml").write_text(
        (REMINDERS % f"No\n  group_rows: {json.dumps(groups)}").replace(
            "none_of: [Paid]}", "one_of: [Open]}\n    - {column: Email, none_of: [no@example.com]}"
        )
    )

    def said(statuses):
        rows = [f"{i},Kim,kim@example.com,{one},5\n" for i, one in enumerate(statuses)]
        rows += ["x,Bo,no@example.com,Open,5\n", "y,Al,al@example.com,Open,-7.25\n"]
        export = (HEADER + "".join(rows)).encode()
        return lines_with(run(export, "submit", "--dry-run", profile="values").stdout, "out by")

    text = said(["Open", "Partly paid", "Paid", "Paid", ""])
    assert "no@example.com" not in text and "7.25" not in text
    golden(text)
    golden(said(["Paid", "Paid", *"abcdefghijk"]))
    assert "note" not in said(f"note {i}" for i in range(31))


def test_nothing_bypasses_the_filter(stack, run):
    variables = {"customer": "Dana", "email": "dana@example.com"}
    message = json.dumps({"id": "c-1", "profile": "reminders", "variables": variables})
    rows = b"id,profile,customer,email,Status\nc-2,reminders,Dana,dana@example.com,Paid\n"
    for content, profile in ((message, "reminders"), (rows, "customer-letter")):
        run(content, "submit", profile=profile, status=65)
        golden(run(content, "try", "--dry-run", profile=profile, status=65).stderr)
    assert not sent(stack, "c-")


def test_an_array_is_an_export(stack, run):
    def rows(n):
        return [invoice(f"d-{n}"), invoice("d-paid", "Paid")]

    run(gzip.compress(json.dumps(rows(1), indent=1).encode()), "submit")
    run(json.dumps(rows(2)), "submit")
    run(json.dumps({"invoices": rows(3), "count": 2}), "submit")
    run(json.dumps(rows(4))[:-1], "submit", status=65)
    assert sent(stack, "d-") == ["d-1", "d-2", "d-3"]
    done = run(json.dumps([*rows(5), invoice("d-6")], indent=1), "try", "--dry-run")
    assert done.stdout.splitlines()[-1].startswith("2 valid jobs, 1 ")


def test_the_upload_page_reads_an_array_and_applies_the_filter(stack):
    rows = json.dumps([invoice("e-1", "Paid"), {**invoice("e-2"), "Balance": None}, invoice("e-3")])
    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        page = olga.follow(olga.upload(rows.encode(), profile="reminders", file_name="e.json"))
        assert "e-3" in page.html and "Filtered out by “Status”" in page.html
        golden(page.texts_of("tr")[-1])
        golden(olga.upload(rows[:-1].encode(), profile="reminders").text_of("[role=alert]"))
        assert HEADER.strip() in olga.get("/new-batch/sample.csv?profile=reminders").html


def test_memory_does_not_grow_with_an_array(stack, tmp_path):
    def peak_bytes(n_rows):
        rows = [{**invoice(i, "Paid"), "Notes": "x" * 2000} for i in range(n_rows)]
        (tmp_path / "many.json").write_text(json.dumps(rows))
        words = ["try", "--dry-run", "--profile", "reminders", str(tmp_path / "many.json")]
        lines = subprocess.check_output(
            ["python3", "-c", MEASURE, f"{BUILD}/draftmill", *words], env=stack.environment()
        ).splitlines()
        assert f"{n_rows:,}".encode() in lines[-2]
        return int(lines[-1]) * 1024

    assert peak_bytes(20_000) - peak_bytes(1_000) < 5_000_000
