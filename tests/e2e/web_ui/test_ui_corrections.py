"""The second month in the web UI: corrected files, writing again, and complete files.

input/test_row_corrections.py has the rules themselves. No worker runs unless a test drains the
queues."""

import csv
import io
import json
import pathlib
import re

import pytest
import reviews
from golden import golden, without_numbers
from invoices import HEADER, Mailing, decide, row, said
from jobs import drain
from stack import ROOT, own_config, wait_until
from ui import WebUI, row_counts, suggested_budget

NO_CHANGE = 200  # the status of a start that shows the preview instead
UNANSWERED = dict(keep=False, cancel=False)
OTHERS_KEPT = dict(keep=True, cancel_all=False)


@pytest.fixture(scope="module")
def ui(stack):
    stack.config = own_config(stack.folder)
    with WebUI(stack, operators=["olga"]) as started:
        yield started


@pytest.fixture
def olga(ui):
    return ui.person("olga")


def upload(person, m, batch, rows, **fields):
    return person.upload(HEADER + "".join(rows), profile=m.name, name=m.batch(batch), **fields)


def preview(person, *arguments, **fields):
    return person.follow(upload(person, *arguments, **fields))


def start(person, page, **fields):
    return person.post("/new-batch/start", page, **fields)


def update(person, page, **fields):
    return person.post("/new-batch/preview", page, **fields)


def boxes(page):
    """Maps the name of each checkbox to whether it is checked."""
    found = re.findall(r'type="checkbox" name="(\w+)"([^>]*)>', page.html)
    return {name: " checked" in rest for name, rest in found if name != "batch_api"}


def answers(page):
    """Maps each answer about the outputs without a row to whether it is chosen."""
    found = re.findall(r'name="absent" value="(\w+)"([^>]*)>', page.html)
    return {value: " checked" in rest for value, rest in found}


def can_start(page):
    return "primary" in page.html


def budget_and_hold(m, batch):
    return m.stack.sql(
        "SELECT budget / 1e6::float8, hold FROM draftmill.batch WHERE batch = %s", [m.batch(batch)]
    )


def test_the_preview_and_the_result_account_for_every_row_and_job(stack, ui, olga):
    m = Mailing(stack, "all")
    settled = ["sent", "sent-changed", "sent-paid", "back"]
    m.submit("1", [*map(row, settled), row("no", review=True)])
    drain(stack)
    assert reviews.decide(stack, reviews.review_of(stack, "no"), "reject").state == "pending"
    m.run("withdraw", "back")
    m.submit("2", map(row, ["same", "changed", "paid", "broken", "gone"]), "--hold")
    drain(stack)
    rows = [
        *map(row, ["sent", "back", "no", "same", "new", "new"]),
        *(row(id, "Pro") for id in ("sent-changed", "changed")),
        *(row(id, status="Paid") for id in ("sent-paid", "paid")),
        row("broken", customer=""),
    ]
    page = preview(olga, m, "3", rows)
    of_rows = dict(new=1, replacing=1, unchanged=1, released=2, rejected=1, withdrawn=1)
    of_rows |= dict(repeated=1, filtered=2, invalid=1)
    expected = dict(of_rows, canceled_filtered=1, canceled_invalid=1)
    assert row_counts(page) == expected and sum(of_rows.values()) == len(rows)
    assert boxes(page) == dict(again=False, hold=True) and answers(page) == OTHERS_KEPT
    golden(page.text_of("h2", "li", "h3", ".choice", "button"))
    japanese = ui.person("olga", "ja").get(f"/new-batch/preview?upload={page.form['upload']}")
    golden(japanese.text_of("li", "h3", ".options"))

    result = olga.follow(start(olga, page, budget="5"))
    assert row_counts(result) == expected
    assert f'href="/batch?name={m.batch("2")}"' in result.html, "where the replacement is"
    m.release("2")
    assert {("changed", "Pro"), ("gone", "Team"), ("new", "Team")} < set(m.emails())
    assert not {"paid", "broken"} & dict(m.emails()).keys()


def test_next_months_file_is_written_again_only_on_request(stack, olga):
    m = Mailing(stack, "month")
    m.submit("1", [row("a"), row("b")])
    drain(stack)
    page = preview(olga, m, "2", [row("a", "Pro"), row("b", "Pro")])
    assert row_counts(page) == dict(released=2) and boxes(page) == dict(again=False)
    golden(page.text_of("#rows", "#start"))
    assert start(olga, page, budget="5").status == NO_CHANGE and not can_start(page)

    chosen = start(olga, page, again="on", budget="5")
    assert chosen.status == NO_CHANGE and row_counts(chosen) == dict(again=2)
    golden(chosen.text_of("[role=alert]"))
    chosen = start(olga, page, again="on", budget="5")  # a double click
    assert chosen.status == NO_CHANGE and not budget_and_hold(m, "2")
    assert boxes(chosen) == dict(again=True, hold=True)
    assert "2" in chosen.texts_of(".choice")[0] and float(suggested_budget(chosen)) > 0

    result = olga.follow(start(olga, chosen, again="on", budget=suggested_budget(chosen)))
    assert row_counts(result) == dict(again=2)
    drain(stack)
    assert m.emails() == [("a", "Pro"), ("a", "Team"), ("b", "Pro"), ("b", "Team")]


def test_outputs_without_a_row_need_an_answer_and_the_last_one_applies(stack, olga):
    m = Mailing(stack, "undo", hold=True)
    m.submit("1", [row("a"), row("b")])
    page = start(olga, preview(olga, m, "1", [row("a"), row("c")]))
    assert page.status == 422 and answers(page) == UNANSWERED
    golden(page.text_of("[role=alert]"))
    page = start(olga, page, absent="cancel")
    assert row_counts(page) == dict(new=1, unchanged=1, canceled_absent=1)
    page = start(olga, page, absent="keep")
    assert page.status == NO_CHANGE and answers(page) == dict(keep=True, cancel=False)
    assert row_counts(olga.follow(start(olga, page, absent="keep"))) == dict(new=1, unchanged=1)


def test_an_output_that_appears_after_the_preview_needs_an_answer_too(stack, olga):
    m = Mailing(stack, "appears", hold=True)
    m.submit("1", [row("a")])
    page = preview(olga, m, "1", [row("a"), row("b")])
    m.submit("1", [row("c")])
    page = start(olga, page)
    assert page.status == 422 and answers(page) == UNANSWERED


def test_a_file_that_cannot_cancel_says_so_instead_of_asking(stack, olga):
    header, options = "customer,plan,reference\n", dict(profile="customer-letter", name="plain")
    rows = ["Baker,Team,R-1\n", "Cole,Team,R-2\n", "Dunn,Team,R-3\n"]
    page = olga.follow(olga.upload(header + rows[0] + rows[1], **options))
    assert start(olga, page, budget="5", hold="on").status == 303
    page = olga.follow(olga.upload(header + rows[0] + rows[2], **options))
    golden(page.text_of("legend", ".notice"))
    assert not answers(page) and start(olga, page).status == 303


def test_the_shipped_reminder_drops_a_customer_whose_row_is_deleted(stack, olga):
    """It has no campaign, so a file stands only for the batches that it corrects."""
    sample = pathlib.Path(ROOT, "config/profiles/payment-reminder/invoices.csv")
    header, *rows = sample.read_text().splitlines(keepends=True)

    def submit(batch, rows, *words):
        words = ["--profile=payment-reminder", "--format=csv", "--hold", "--json", *words]
        done = stack.draftmill(
            "submit", "--batch", batch, *words, "-", input=header + "".join(rows)
        )
        return json.loads(done.stdout)["canceled"]

    def correct(name, rows):
        return olga.follow(
            olga.upload(header + "".join(rows), profile="payment-reminder", name=name)
        )

    assert submit("due", rows[:5]) == submit("unrelated", rows[5:7], "--complete") == 0
    assert not correct("third", rows[7:9]).texts_of("#absent")
    page = correct("due", rows[:4])
    assert answers(page) == UNANSWERED
    assert start(olga, update(olga, page, absent="cancel"), absent="cancel").status == 303
    assert submit("due", rows[:3]) == 0
    assert submit("due", rows[:3], "--complete") == submit("fix", rows[:2], "--complete") == 1
    drain(stack)
    left = "SELECT id FROM draftmill.v_job_status WHERE batch IN ('due', 'unrelated')"
    assert {id for id, in stack.sql(f"{left} AND state <> 'canceled'")} == {
        line.split(",")[0] for line in rows[:2] + rows[5:7]
    }


@pytest.mark.parametrize("accident", ["old-file", "renamed"])
def test_an_accident_is_explained_and_needs_the_checkbox(stack, olga, accident):
    m = Mailing(stack, accident, once_per="batch" if accident == "old-file" else None)
    rows = [row(f"{accident}-{i}") for i in "abc"]
    m.submit("1", rows)
    drain(stack)
    if accident == "renamed":
        m.write_profile(campaign="another")
    page = preview(olga, m, "2", rows)
    golden(page.text_of("#accident", ".choice", "#start"))
    assert start(olga, page, budget="5").status == NO_CHANGE and not budget_and_hold(m, "2")
    page = update(olga, page, again="on")
    assert "3" in page.texts_of(".choice")[0]
    assert start(olga, page, again="on", budget="5").status == 303
    drain(stack)
    assert len(m.jobs()) == 6


def test_an_old_file_counts_everyone_who_would_get_a_second_output(stack, olga):
    m = Mailing(stack, "twice", once_per="batch")
    same = [row(f"twice-{i}") for i in range(6)]
    refused = [row(f"twice-{id}", review=True) for id in ("never", "once")]
    m.submit("nov", [row("twice-once", "Basic")])
    m.submit("dec", [*same, row("twice-changed"), *refused])
    drain(stack)
    for id in ("never", "once"):
        decide(stack, f"twice-{id}", "reject")
    drain(stack)

    rows = [*same, *refused, row("twice-changed", "Pro"), row("twice-new")]
    page = preview(olga, m, "jan", rows)
    assert "8 rows would get a second output" in page.text_of(".choice")
    assert "8 rows would" in update(olga, page, again="on").text_of(".choice")
    golden(page.text_of("#declined"))
    golden(said(m.say("jan", rows, "--again --dry-run")))

    usual = [row(f"twice-{id}", "Plus") for id in ("0", "1", "never", "new")]
    assert "again" not in boxes(preview(olga, m, "jan", usual))
    counts = m.submit("jan", usual)
    assert counts["declined_ids"] == ["twice-never"] and "second" not in counts
    assert "declined_ids" not in m.submit("feb", [row("twice-never", "Max")], "--dry-run")


def test_a_rejected_second_output_does_not_hide_the_first(stack, olga):
    m = Mailing(stack, "third")
    m.submit("1", [row("third-a"), row("third-b", review=True)])
    drain(stack)
    m.submit("2", [row("third-a", review=True)], "--again")
    drain(stack)
    for id in "ab":
        decide(stack, f"third-{id}", "reject")
    drain(stack)
    rows = [row("third-a"), row("third-b")]
    choice = preview(olga, m, "3", rows).text_of(".choice")
    assert "1 row would get a second" in choice and "1 row whose output" in choice
    assert m.submit("3", rows, "--again --dry-run")["second"] == 1


def test_the_preview_names_filtered_values_and_each_column_once(stack, olga):
    m = Mailing(stack, "values")
    path = pathlib.Path(stack.config).with_name("profiles") / "values.yaml"
    path.write_text(path.read_text().replace("  id: id", "  id: reference"))
    statuses = ["Open", "Partly <paid>", "Paid", "Paid", ""]
    page = preview(olga, m, "1", [row(i, status=one) for i, one in enumerate(statuses)])
    golden(page.text_of("#filtered-by"))
    (listed,) = [text for text in page.texts_of("tr") if "reference" in text]
    assert "Job ID" in listed


def test_the_preview_names_the_profile_that_has_the_ids(stack, olga):
    first, second = (Mailing(stack, name, campaign=None) for name in ("original", "copy"))
    first.submit("1", [row("shared")], "--hold")
    page = preview(olga, second, "1", [row("shared", "Pro")])
    assert row_counts(page) == dict(foreign=1) and not boxes(page)
    golden(page.text_of("li", "#other-profile"))


@pytest.mark.parametrize("rows", [[], [row("a")]], ids=["header", "one"])
def test_a_complete_file_cancels_although_no_job_runs(stack, olga, rows):
    m = Mailing(stack, f"complete-{len(rows)}", hold=True)
    m.submit("1", [row("a"), row("b")])
    page = preview(olga, m, "2", rows)
    assert answers(page) == OTHERS_KEPT and not can_start(page)
    page = update(olga, page, absent="cancel_all")
    golden(page.text_of("#rows", "#start"))
    result = olga.follow(start(olga, page, absent="cancel_all"))
    assert row_counts(result)["canceled_absent"] == 2 - len(rows)
    m.release("1")
    assert len(m.emails()) == len(rows)

    drain(stack)  # A release does not wait until a canceled job is stored.
    ((canceled,),) = stack.sql(
        "SELECT job_no FROM draftmill.job WHERE batch = %s AND id = 'b'", [m.batch("1")]
    )
    assert "Canceled" in olga.get(f"/job?no={canceled}").text_of("h3").splitlines()


def test_a_stale_preview_does_not_write_to_more_people(stack, olga):
    m = Mailing(stack, "stale-again")
    m.submit("1", [row("a")])
    m.submit("2", [row("b"), row("c")], "--hold")
    drain(stack)
    page = update(olga, preview(olga, m, "3", [row(id, "Pro") for id in "abc"]), again="on")
    assert row_counts(page) == dict(again=1, replacing=2)
    m.release("2")
    page = start(olga, page, again="on", budget="5")
    assert page.status == 422 and row_counts(page) == dict(again=3)
    golden(page.text_of("[role=alert]"))
    assert not budget_and_hold(m, "3")
    assert start(olga, page, again="on", budget="5").status == 303


def test_a_stale_preview_does_not_cancel_more_jobs(stack, olga):
    m = Mailing(stack, "stale-complete", hold=True)
    m.submit("1", [row("a"), row("b")])
    page = update(olga, preview(olga, m, "1", [row("a")]), absent="cancel")
    m.submit("1", [row("c"), row("d")])
    page = start(olga, page, absent="cancel")
    assert page.status == 422 and row_counts(page)["canceled_absent"] == 3
    m.release("1")
    assert len(m.emails()) == 4


def test_the_result_shows_what_happened_rather_than_the_preview(stack, olga):
    m = Mailing(stack, "result", hold=True)
    m.submit("1", [row("a")])
    page = preview(olga, m, "2", [row("a", "Pro"), row("b")])
    assert row_counts(page) == dict(new=1, replacing=1)
    m.release("1")
    result = olga.follow(start(olga, page, budget="5"))
    assert row_counts(result) == dict(new=1, released=1)
    golden(result.text_of("#uploaded"))
    assert not row_counts(olga.get(f"/batch?name={m.batch('1')}&upload={page.form['upload']}"))


def test_a_corrected_file_keeps_the_budget_and_the_hold(stack, olga):
    m = Mailing(stack, "fix")
    m.submit("1", [row("a"), row("b")], "--hold --budget 50")
    link = f"/new-batch?name={m.batch('1')}"
    assert f'href="{link}"' in olga.get(f"/batch?name={m.batch('1')}").html
    form = olga.get(link)
    assert form.form["name"] == m.batch("1") and form.form["profile"] == "fix"
    page = preview(olga, m, "1", [row("a", "Pro"), row("b")])
    assert not boxes(page)
    golden(page.text_of("h1", "#kept") + "\n" + page.text_of("#existing").split(",")[0])
    assert start(olga, page, budget="1").status == 303
    assert budget_and_hold(m, "1") == [(50, "held")]
    m.release("1")
    assert m.emails() == [("a", "Pro"), ("b", "Team")]

    m.submit("2", [row("c")])
    assert start(olga, preview(olga, m, "2", [row("d")]), hold="on", absent="keep").status == 303
    assert budget_and_hold(m, "2") == [(None, None)]


def test_a_budget_that_is_too_small_for_the_replacements_can_be_raised(stack, olga):
    m = Mailing(stack, "tight", hold=True)
    m.submit("1", [row("a"), row("b")], "--budget 0.0001")
    worker = stack.start_worker()
    wait_until(lambda: stack.sql("SELECT FROM draftmill.batch WHERE reason = 'budget'"))
    assert worker.terminate() == 0
    page = preview(olga, m, "1", [row("a", "Pro"), row("b", "Pro")])
    assert boxes(page) == dict(budget=False)
    golden(without_numbers(page.text_of(".choice")))
    assert start(olga, page, budget=suggested_budget(page)).status == 303
    m.release("1")
    assert m.emails() == [("a", "Pro"), ("b", "Pro")]


def test_the_preview_of_a_new_batch_counts_on_its_budget(stack, olga):
    m = Mailing(stack, "moving")
    m.submit("1", [row("a")], "--budget 2")
    m.submit("held", [row("b")], "--hold")
    golden(upload(olga, m, "held", [row("a", "Pro")]).text_of("[role=alert]"))
    page = preview(olga, m, "2", [row("a", "Pro")])
    assert page.text.count(m.batch("1")) == 1 and m.batch("1") in page.text_of("#by-batch")
    assert start(olga, page, budget="5", hold="on", absent="keep").status == 303
    m.release("2")
    assert m.emails() == [("a", "Pro")]


def test_nobody_adds_to_a_batch_by_accident(stack, olga):
    m = Mailing(stack, "taken")
    early = preview(olga, m, "may", [row("b")])
    m.submit("may", [row("a")], "--budget 3")
    by_default = olga.upload(HEADER + row("b"), "taken-may.csv", profile=m.name)
    assert olga.follow(by_default).text_of("h1").endswith(" taken-may-2")

    refused = start(olga, early, budget="9")
    assert not can_start(refused) and budget_and_hold(m, "may") == [(3, None)]
    golden(refused.text_of("[role=alert]"))
    for page in (refused, preview(olga, m, "may", [row("b")])):
        page = update(olga, page, as_new="on")
        assert page.text_of("h1").endswith(" taken-may-2") and not page.texts_of("#existing")
    assert start(olga, page, budget="9", absent="keep").status == 303
    assert budget_and_hold(m, "may-2") == [(9, None)]


@pytest.mark.parametrize("end", ["release", "cancel"])
def test_a_batch_that_has_ended_offers_a_new_one(stack, olga, end):
    m = Mailing(stack, f"ended-{end}")
    m.submit("1", [row("a")], "--hold")
    drain(stack)
    early = preview(olga, m, "1", [row("b")])
    m.run("batch", end, m.batch("1"))
    links = re.findall(r"/new-batch\?name=([\w-]+)", olga.get(f"/batch?name={m.batch('1')}").html)
    assert links == ([m.batch("1-corrections")] if end == "release" else [])
    for form in (olga.get(f"/new-batch?name={m.batch('1')}"), upload(olga, m, "1", [row("b")])):
        assert 'name="name" value=""' in form.html and f'"{m.name}" required checked' in form.html
    golden(form.text_of("[role=alert]"))
    refused = start(olga, early)
    assert refused.status == NO_CHANGE and not can_start(refused)
    page = update(olga, refused, as_new="on")
    assert start(olga, page, budget="5", absent="keep").status == 303
    drain(stack)
    assert ("b", 0, "1-2", False) in m.jobs()


def test_a_released_month_is_corrected_from_its_page(stack, olga):
    m = Mailing(stack, "late", once_per="batch", hold=True)
    rows = [row("a"), row("b"), row("c")]
    m.submit("may", rows)
    m.release("may")
    for before, batch in [("may", "may-corrections"), ("may-corrections", "may-corrections-2")]:
        rows.append(row(batch))
        link = f"/new-batch?name={m.batch(batch)}&amp;profile=late"
        assert link in olga.get(f"/batch?name={m.batch(before)}").html
        assert link in upload(olga, m, before, rows).html
        assert f'name="name" value="{m.batch(batch)}"' in olga.get(link.replace("amp;", "")).html
        assert start(olga, preview(olga, m, batch, rows), budget="5").status == 303
        m.release(batch)
    assert [id for id, _ in m.emails()] == ["a", "b", "c", "may-corrections", "may-corrections-2"]


def test_the_batches_of_topics_and_evaluations_take_no_files(stack, olga):
    m = Mailing(stack, "mapped", campaign=None)
    config = pathlib.Path(stack.config).with_name("mapped.yaml")
    entry = "\nkafka:\n  mappings:\n    mapped: {topic: shop, profile: customer-letter, id: /id, "
    entry += "variables: {customer: /c, plan: /p, reference: /r, segment: /s}}\n"
    config.write_text(pathlib.Path(stack.config).read_text().replace("\nkafka:\n", entry))
    stack.sql("SELECT draftmill.change_batch('mapped-2026-05-01')")
    secret = f"{stack.folder}/ui-secret"
    with WebUI(stack, "--secret-file", secret, "--config", str(config), operators=["olga"]) as ui:
        person = ui.person("olga")
        assert "/new-batch" not in person.get("/batch?name=mapped-2026-05-01").html
        refused = upload(person, m, "2026-05-01", [row("a")])
    assert refused.status == 422
    golden(refused.text_of("[role=alert]"))
    assert olga.upload(HEADER + row("a"), profile=m.name, name="eval:may").status == 422


def test_a_batch_shows_its_invalid_rows_until_they_are_corrected(stack, olga):
    m = Mailing(stack, "invalid")

    def submit(rows, file_name, **fields):
        page = preview(olga, m, "1", rows, file_name=file_name)
        return olga.follow(start(olga, page, absent="keep", **fields))

    def missing(query=""):
        text = olga.get(f"/jobs-missing.csv?batch={m.batch('1')}{query}").html
        return [(one["state"], one.get("detail")) for one in csv.DictReader(io.StringIO(text))]

    page = submit([row("a"), row("b", customer=""), row("")], "x/May.csv", budget="5", hold="on")
    assert row_counts(page)["invalid"] == 2 and "status=invalid" in page.html
    assert not page.texts_of("#invalid-rows")
    golden(olga.get("/batch?name=invalid-1").text_of("#invalid-rows"))
    drain(stack)
    held, *invalid = missing()
    assert held == ("held", "") and invalid == missing("&status=invalid")
    assert [detail.split(":")[0] for _, detail in invalid] == ["May.csv, row 3", "May.csv, row 4"]
    assert missing("&status=held") == [("held", None)]

    rows = [row("a"), row("b", customer=""), row(""), row("c", status="Paid")]
    again = submit(rows, "May (1).csv")
    assert row_counts(again)["filtered"] == 1 and not again.texts_of("#filtered-rows")
    assert olga.get("/batch?name=invalid-1").text_of("#invalid-rows").startswith("2 ")
    assert submit([row("b")], "other.csv").text_of("#invalid-rows").startswith("1 ")
    assert not submit([row("a"), row("b")], "May (1).csv").texts_of("#invalid-rows")
