"""Rows that get the standard text and rows that a model writes are counted and shown apart."""

import datetime
import json
import pathlib
import re
import urllib.request

import confluent_kafka
import fixes
import pytest
from fixes import FORBID, PHRASE, Month
from fixes import bare_letter as letter
from invoices import working
from jobs import n_left
from patience import PATIENCE_S, avoid_midnight
from stack import free_port, own_config, wait_until
from ui import WebUI

STANDARD = {
    "when": [{"variable": "note", "empty": True}],
    "draft": {
        "text": "Dear {{customer}},\n\nThank you for choosing the {{plan}} plan. Your reference is"
        " {{reference}}. As of {{today}}, everything is ready for you."
    },
}


@pytest.fixture
def stack(own_stack):
    avoid_midnight()
    own_stack.config = own_config(own_stack.folder)
    return own_stack


def noted(id, *words, **keys):
    return fixes.letter(id, *words, note="Wants a call", **keys)


def write_rows(stack, rows):
    path = pathlib.Path(stack.folder) / "rows.jsonl"
    path.write_text("".join(json.dumps(row) + "\n" for row in rows))
    return path


def test_try_and_the_preview_count_both_kinds_and_warn(stack):
    m = Month(stack, "a", standard_text=STANDARD)
    m.add_check({"name": "short", "type": "characters", "max": 180, "hard": False, "severity": 1})
    rows = [letter(f"plain{i}") for i in range(20)]
    rows += [letter("seats", seats=500), letter("new", phrase=True)]
    rows += [letter("long", plan="Team " * 20 + "Plus"), letter("ja") | {"language": "ja"}]
    rows += [fixes.letter("own"), *(noted(f"note{i}") for i in range(5))]
    path = write_rows(stack, rows)

    tried = stack.draftmill("try", "--profile", "a", str(path), check=False)
    assert tried.stdout.count("Written  from the standard text") == 5, tried.stdout
    for why in ("fails the check short", "in its language", "its own task", "note does not meet"):
        assert why in tried.stdout
    spent, total = map(float, re.search(r"\(\$(.+?)\).*about \$(\S+)\.", tried.stdout).groups())
    assert total == pytest.approx(spent * 8 / 5, rel=0.2)

    words = ["submit", "--profile", "a", "--batch", "a", "--dry-run", str(path)]
    previewed = m.run(*words)
    for done in (tried, previewed):
        assert "22 rows get the standard text, and a model writes 8." in done.stdout
        warnings = re.findall(r"(?m)^warning: (.*standard text.*)", done.stderr)
        assert warnings[0] == (
            'the standard text ignores segment, which is not "continuing" in 1 row, such as row 22:'
            ' "new"'
        )
        assert warnings[1] == 'the standard text ignores seats in 1 row, such as row 21: "500"'
        assert re.match(r".* fails the check short in 1 row, such as row 23: .*180", warnings[2])
        assert "task or constraints of 1 row, such as row 25" in warnings[4]
        assert len(warnings) == 5 and "Add the key `ja`" in done.stderr

    def forecast():
        return json.loads(m.run(*words, "--json").stdout)["forecast"]

    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        page = olga.follow(olga.upload(path.read_text(), "rows.jsonl", profile="a"))
        assert {"22 Standard text", "8 Written by a model"} <= set(page.texts_of("summary"))
        assert "ignores “seats” in 1 row. Example: row 21" in page.text_of("#kinds")
    some = forecast()
    m.change(standard_text=None)
    assert (some["jobs"], some["standard_jobs"]) == (30, 22)
    assert some["max_usd"] == pytest.approx(forecast()["max_usd"] * 8 / 30)


def test_only_the_rows_that_become_jobs_are_counted(stack):
    m = Month(stack, "a", standard_text=STANDARD)
    rows = [letter("old"), noted("known")]
    m.send(*rows)
    words = ["submit", "--profile", "a", "--batch", "a", "--dry-run"]
    assert "standard text" not in m.run(*words, str(write_rows(stack, rows))).stdout
    done = m.run(*words, str(write_rows(stack, [*rows, letter("new")])))
    assert "1 row gets the standard text, and a model writes 0." in done.stdout


def test_a_credit_in_the_standard_text_is_a_warning(stack):
    standard = STANDARD | {"draft": {"text": STANDARD["draft"]["text"] + " Please pay {{price}}."}}
    m = Month(stack, "a", standard_text=standard)
    rows = [letter("due", price=5), letter("credit", price=-60), letter("invalid", price="x")]
    words = ["try", "--profile", "a", "--first", "1", str(write_rows(stack, rows))]
    tried = stack.draftmill(*words, check=False)
    assert "prints a negative price in 1 row, such as row 2: -$60.00" in tried.stderr
    assert "All 2 jobs" in tried.stdout
    m.change(standard_text=standard | {"when": [{"variable": "price", "at_least": -100}]})
    assert "negative" not in stack.draftmill(*words, check=False).stderr


def test_quality_counts_only_what_a_model_wrote(stack):
    m = Month(stack, "a", standard_text=STANDARD)
    m.send(letter("plain"), letter("other"), letter("gold", review=True))
    address = stack.settings["DRAFTMILL_METRICS_LISTEN"] = f"127.0.0.1:{free_port()}"

    def counters():
        with urllib.request.urlopen(f"http://{address}/metrics") as answer:
            found = re.findall(
                r"(?m)^draftmill_(\w*jobs_ended_total)\S* (\S+)$", answer.read().decode()
            )
        return {name: float(value) for name, value in found if float(value)}

    with working(stack):
        wait_until(lambda: counters() == {"standard_jobs_ended_total": 3})
    del stack.settings["DRAFTMILL_METRICS_LISTEN"]

    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        assert "no drafts to measure" in olga.get("/quality").text_of(".lead")

        m.send(noted("note"), noted("tone", "tone"))
        m.work()
        for _ in range(2):  # A rerun changes nothing.
            report = json.loads(m.run("report", "--batch", "a", "--json").stdout)
            assert (report["n_jobs"], report["n_held"], report["n_needs_review"]) == (5, 4, 1)
            assert report["texts"] == dict(n_standard=3, n_model=2)
            assert report["passed"].items() >= dict(n_ended=2, n_passed=2, n_first=1).items()
            (critic,) = report["critic"]["critics"]
            assert report["violations"]["n_jobs"] == critic["flagged"]["total"] == 2
            assert stack.sql("SELECT n_jobs FROM draftmill.v_quality_alert_period") == [(2,)]
            assert "100.0% of 2 jobs passed" in olga.get("/quality").text_of("#outcomes")

            page = olga.get("/batch?name=a")
            assert page.text_of("#kinds") == "3 with the standard text · 2 written by a model"
            parts = re.findall(r'class="num push" href="[^"]*?&amp;([^"]*)">(\d+)<', page.html)
            assert sum(int(n) for _, n in parts) == 5
            for query, n in [*parts, ("kind=standard", 3), ("kind=model", 2), ("passed=first", 1)]:
                listed = olga.get("/jobs?batch=a&" + query.replace("&amp;", "&")).html
                assert len(set(re.findall(r'href="/job\?no=(\d+)"', listed))) == int(n), query
            assert '<select name="kind">' in olga.get("/jobs").html
            m.set_footer("Acme GmbH")
            m.rerun()
            assert m.work() == []
            stack.sql("CALL draftmill.drain_rollup_queue()")

        no = m.numbers()
        assert "standard text, filled in" in olga.get(f"/job?no={no['plain']}").text_of("#written")
        assert "“note” does not meet" in olga.get(f"/job?no={no['note']}").text_of("#written")
        review = ui.person("ana").get(f"/review/{no['gold']}")
        assert "standard text, filled in" in review.text_of("#written")
        assert "the day of submission" in review.html and 'label="Model"' not in review.html
    assert "Written       from the standard text" in m.run("show", "plain").stdout
    assert "note does not meet standard_text.when" in m.run("show", "note").stdout

    def ids(query):
        with stack.connect() as connection, connection.cursor() as cursor:  # is rolled back
            cursor.execute(f"SELECT id FROM ({query}) s (job_no) JOIN draftmill.job USING (job_no)")
            found = sorted(id for id, in cursor.fetchall())
            connection.rollback()
        return found

    assert ids("SELECT sampled_no FROM draftmill.start_evaluation('a', 'a', 9, 1)") == [
        "note",
        "tone",
    ]
    m.release()
    assert ids("SELECT job_no FROM draftmill.sample_of('Ana')") == ["note", "tone"]
    m.run("verify")


def test_a_review_does_not_call_a_changed_text_the_standard_text(stack):
    m = Month(stack, "a", standard_text=STANDARD)
    rows = [letter(id, review=True) for id in ("edited", "repaired")]
    m.send(*rows)
    m.work()
    m.edit("edited")
    m.edit("repaired", f"We have put a {PHRASE} into your account.")
    m.work()
    rows[0]["variables"]["plan"] = "Pro"
    m.send(*rows)
    m.work()
    m.add_check(FORBID)
    m.rerun()
    assert {id for id, _ in m.work()} == {"repaired"}
    with WebUI(stack, operators=["olga"]) as ui:
        for id, words in dict(edited="a person has edited it", repaired="A model has").items():
            no = m.numbers()[id]
            assert words in ui.person("ana").get(f"/review/{no}").text_of("#written")
            assert words in ui.person("olga").get(f"/job?no={no}").text_of("#written")


def test_a_review_begins_with_the_variable_that_made_a_model_write(stack):
    when = [*STANDARD["when"], {"variable": "tier", "one_of": ["basic"]}]
    m = Month(stack, "a", standard_text=STANDARD | {"when": when})
    m.send(noted("note", review=True), fixes.letter("private", review=True))
    m.work()
    with WebUI(stack) as ui:
        pages = {id: ui.person("ana").get(f"/review/{no}") for id, no in m.numbers().items()}
    assert pages["note"].text_of("#deciding-value") == "Wants a call"
    assert pages["note"].texts_of(".variables")[-1].startswith("note Wants a call")
    assert "tier" in pages["private"].text_of("#written")
    assert not pages["private"].texts_of("#deciding-value")


def test_standard_texts_do_not_hide_a_failing_model(stack):
    m = Month(stack, "a", standard_text=STANDARD)
    m.add_check({"name": "ready", "type": "regex", "pattern": "everything is ready for you\\."})
    m.change(limits=m.profile["limits"] | {"max_repairs": 0, "max_refinements": 0})
    m.send(*(letter(f"plain{i}") for i in range(200)))
    assert m.work() == []
    m.send(*(noted(f"note{i}") for i in range(200)))
    with working(stack):
        wait_until(lambda: not n_left(stack))
        wait_until(lambda: stack.sql("SELECT reason FROM draftmill.batch") == [("escalations",)])


def test_a_release_says_how_old_the_texts_are(stack):
    stack.settings["DRAFTMILL_TIME_ZONE"] = "Pacific/Kiritimati"
    m = Month(stack, "a", standard_text=STANDARD)
    m.send(letter("new"))
    pinned = json.loads(stack.consume("draftmill.jobs")[-1].value)
    then = datetime.datetime.now() - datetime.timedelta(days=9)
    producer = confluent_kafka.Producer({"bootstrap.servers": stack.brokers})
    message = json.dumps(pinned | letter("old"))
    producer.produce("draftmill.jobs", message, timestamp=int(then.timestamp() * 1000))
    assert producer.flush(PATIENCE_S) == 0
    m.work()

    ages = "The outputs were written as of different days, from "
    ((first, last),) = stack.sql("SELECT min(today), max(today) FROM draftmill.job")
    assert first < last
    with WebUI(stack, operators=["olga"]) as ui:
        assert ages in ui.person("olga").get("/batch/release?name=a").html
    with working(stack):
        assert f"{ages}{first} to {last}." in m.run("batch", "release", "a").stdout
