"""What an upload does to earlier batches, and what its pages say about that.

sending/test_unsent_emails.py and sending/test_doubtful_rows.py have the rules themselves."""

import csv
import re

import pytest
from exports import PAUSED, Export, as_csv, export_stack, invoice
from golden import golden
from ui import WebUI, row_counts


@pytest.fixture(scope="module")
def stack():
    with export_stack() as started:
        yield started


@pytest.fixture(scope="module")
def olga(stack):
    with WebUI(stack, operators=["olga"]) as ui:
        yield ui.person("olga")


def preview(person, m, batch, rows):
    return person.follow(person.upload(as_csv(rows), profile=m.name, name=m.batch(batch)))


def update(person, page, **fields):
    return person.post("/new-batch/preview", page, **fields)


def start(person, m, page, **fields):
    result = person.follow(person.post("/new-batch/start", page, **fields))
    m.settle()
    return result


def effects(page):
    found = re.findall(r'data-part="(\w+)"><b[^>]*>(\d+)<', page.html)
    return {name: int(n) for name, n in found}


def states(m):
    query = "SELECT batch, state, reason FROM draftmill.batch WHERE starts_with(batch, %s)"
    rows = m.stack.sql(query, [m.batch("")])
    return {batch.removeprefix(m.batch("")): reason or state for batch, state, reason in rows}


def queued(m):
    query = (
        "SELECT job.id FROM draftmill.v_email e JOIN draftmill.job USING (job_no)"
        " WHERE job.profile = %s AND e.state = 'queued' ORDER BY 1"
    )
    return " ".join(id for (id,) in m.stack.sql(query, [m.name]))


@pytest.mark.parametrize(
    "answer, left", [("keep", "n1 n2 s1 s2"), ("cancel", "n1 s1 s2"), ("cancel_all", "n1")]
)
def test_a_correction_of_north_reaches_south_only_on_request(stack, olga, answer, left):
    m = Export(stack, answer.replace("_", "-"), hold=True)
    m.submit("north", map(invoice, ["n1", "n2"]))
    m.submit("south", map(invoice, ["s1", "s2", "s3"]))
    page = preview(olga, m, "north", [invoice("n1", amount="45"), invoice("s3", status="paid")])
    assert f"{m.batch('south')}: 2" in page.text_of("#absent") and " checked" not in page.html
    page = update(olga, page, absent=answer)
    result = start(olga, m, page, absent=answer)
    golden(page.text_of("#by-batch", ".choice", ".primary"))
    golden(result.text_of("#by-batch"))
    assert result.text_of("#by-batch") == page.text_of("#by-batch")
    m.release("north")
    m.release("south")
    assert queued(m) == left


def test_a_whole_correction_keeps_other_batches_without_asking(stack, olga):
    m = Export(stack, "whole", hold=True)
    m.submit("north", [invoice("n")])
    m.submit("south", [invoice("s")])
    page = preview(olga, m, "north", [invoice("n", amount="45")])
    assert 'value="keep" form="start" required checked' in page.html
    assert row_counts(start(olga, m, page)) == dict(replacing=1)
    m.release("south")
    assert queued(m) == "s"


def test_a_new_batch_keeps_other_batches_and_a_correction_lists_its_own_first(stack, olga):
    m = Export(stack, "many", hold=True)
    m.submit("north", [invoice(f"n{i}") for i in range(51)])  # more than a page lists
    m.submit("south", map(invoice, ["s1", "s2"]))
    page = preview(olga, m, "south", [invoice("s1", amount="45")])
    assert page.text_of("#absent").index("many-south: 1") < page.text_of("#absent").index("north")
    assert page.text_of("#own-absent").split()[3:] == ["s2", "Dana", "Miller", "many-south"]
    assert not page.texts_of("#other-batches")

    page = preview(olga, m, "west", [invoice("w")])
    golden(page.text_of("#other-batches").split(" n0 ")[0] + "\n" + page.text_of(".choice"))
    assert "canceled_absent" not in row_counts(update(olga, page, absent="cancel"))
    page = update(olga, page)
    assert row_counts(start(olga, m, page, budget="5")) == dict(new=1)


def test_a_value_in_another_spelling_is_not_named_as_the_change(stack, olga):
    m = Export(stack, "spelling", hold=True)
    m.submit("may", [invoice(id, amount="879.73 $") for id in "abcd"])
    rows = [
        invoice("a", amount="879.73", owner="south"),
        invoice("b", amount="$879.73", due="15 January 2020", owner="south"),
        invoice("c", amount="879.73", days_overdue="10.0", owner="North"),
        invoice("d", amount="879.37"),
    ]
    said = preview(olga, m, "may", rows).text_of("#rows")
    assert re.findall(r'(\w+): "[^"]*" →', said) == ["owner"] * 3 + ["amount"]
    assert "“owner”" in said and '"879.73 $" → "879.37"' in said
    assert m.submit("may", rows, "--dry-run")["changed_column"] == "owner"


def test_a_stopped_email_is_downloaded_with_the_rows_that_have_no_output(stack, olga):
    m = Export(stack, "download")
    m.submit("may", map(invoice, ["changed", "paid", "same", "withdrawn"]))
    m.run("withdraw", "withdrawn")
    m.submit("may", [invoice("changed", amount="45"), invoice("paid", status="paid")])

    def download(name, *columns, query=""):
        text = olga.get(f"/{name}.csv?batch={m.batch('may')}{query}").html.lstrip("\ufeff")
        rows = csv.DictReader(text.splitlines(keepends=True))
        return sorted(" ".join(row[column] for column in columns) for row in rows)

    assert download("jobs", "id", "email_state") == ["changed queued", "same queued"]
    assert download("jobs-missing", "id", "state") == ["paid email_stopped", "withdrawn withdrawn"]
    stopped = download("jobs-missing", "id", "reason", "customer", query="&status=released")
    assert stopped == ["paid filtered Dana Miller"]
    m.run("batch", "cancel", m.batch("may"))
    assert not download("jobs", "id") and len(download("jobs-missing", "id")) == 4


def test_a_correction_after_the_release_creates_no_empty_batch(stack, olga):
    m, other = Export(stack, "late", hold=True), Export(stack, "other")
    m.submit("may", map(invoice, "abc"))
    m.release("may")
    rows = [invoice("a"), invoice("b"), invoice("c", status="paid")]
    form = olga.get(f"/new-batch?name={m.batch('may-corrections')}&profile={other.name}")
    assert form.form["profile"] == m.name and 'type="radio"' not in form.html
    refused = olga.upload(as_csv(rows), profile=other.name, name=m.batch("may-corrections"))
    assert refused.status == 422
    golden(refused.text_of("[role=alert]"))

    page = preview(olga, m, "may-corrections", rows)
    result = start(olga, m, page)
    assert effects(page) == effects(result) == dict(stopped_emails=1)
    assert result.text_of("h1").startswith(f"{m.batch('may')} ")
    assert list(states(m)) == ["may"] and queued(m) == "a b"


def test_a_held_batch_accepts_no_other_profile(stack, olga):
    m, other = Export(stack, "own", hold=True), Export(stack, "other")
    m.submit("may", [invoice("a")])
    refused = olga.upload(as_csv([invoice("b")]), profile=other.name, name=m.batch("may"))
    assert refused.status == 422 and m.name in refused.text_of("[role=alert]")


def test_the_preview_and_the_result_count_what_is_in_doubt(stack, olga):
    m = Export(stack, "doubts")
    m.submit("mon", [invoice("007"), invoice("cheaper")])
    rows = [
        invoice("7", to="007"),
        invoice("cheaper", amount="45"),
        invoice("first", to="ana"),
        invoice("second", to="ana", opted_out="x"),
        invoice("twice"),
        invoice("twice", amount="45"),
    ]
    page = preview(olga, m, "tue", rows)
    result = start(olga, m, page, budget="5")
    assert effects(page) == effects(result)
    assert {"stopped_emails", "opted_out", "conflicting", "look_alike"} <= effects(page).keys()
    golden(page.text_of("#effects", "#by-batch"))
    assert m.reviews() == dict(first="opted_out", twice="conflicting_rows")


@pytest.mark.parametrize(
    "rows", [[], [invoice(id, due="soon") for id in "abcdef"]], ids=["header", "invalid"]
)
def test_a_file_without_usable_rows_cancels_only_after_a_confirmation(stack, olga, rows):
    m = Export(stack, f"empty{len(rows)}", hold=True)
    m.submit("may", map(invoice, "abcdef"))
    answer = {} if rows else dict(absent="cancel")
    page = update(olga, preview(olga, m, "may", rows), **answer)
    assert page.text_of(".primary") == "Upload another file"
    golden(page.text_of("#no-usable-rows", "#start"))

    refused = olga.post("/new-batch/start", page, **answer)
    assert states(m) == dict(may="rows_missing")
    golden(refused.text_of("[role=alert]"))
    batch = olga.get(f"/batch?name={m.batch('may')}")
    assert olga.post("/batch/release", batch, name=m.batch("may")).status == 409
    assert not queued(m)

    page = update(olga, preview(olga, m, "may", rows), **answer)
    result = start(olga, m, page, allow_empty="on", **answer)
    assert row_counts(result)["canceled_invalid" if rows else "canceled_absent"] == 6
    assert states(m) == dict(may="running")


@pytest.mark.parametrize("answer", ["resume", "cancel"])
def test_emails_whose_rows_are_missing_wait_for_a_person(stack, olga, answer):
    m = Export(stack, f"missing-{answer}", hold=True)
    m.submit("may", map(invoice, "abc"))
    m.release("may")
    page = preview(olga, m, "may-corrections", [invoice(id, status="done") for id in "abc"])
    result = start(olga, m, page)
    assert effects(page)["waiting"] == effects(result)["waiting"] == 3
    assert states(m) == dict(may="rows_missing") and queued(m) == "a b c"
    golden(result.text_of(".lead", "#effects", "#by-batch"))
    (said,) = [one for one in m.run("batch").stdout.split("\n\n") if f"{m.name}-may was" in one]
    golden(re.sub(r"paused at [^,]*", "paused at TIME", said))
    m.say("may", [invoice(id, status="done") for id in "abc"], "--wait", status=PAUSED)

    assert f'action="/batch/{answer}"' in result.html
    assert "cannot be taken back" in result.text_of("#resume")
    assert olga.post(f"/batch/{answer}", result).status == 303
    m.settle()
    assert queued(m) == ("a b c" if answer == "resume" else "")
