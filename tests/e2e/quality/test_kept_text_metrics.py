"""A kept text is no first draft: the quality metrics count the job that wrote it, and only once."""

import html
import json
import re
import urllib.request

import pytest
from fixes import FORBID, Month, bare_letter, letter
from invoices import decide, working
from jobs import count, n_left
from patience import avoid_midnight
from stack import free_port, own_config, wait_until
from ui import WebUI

TOTALS = ("n_jobs", "n_released", "n_held", "n_needs_review", "n_running", "n_withdrawn")
QUALITY = """n_reflect passed outcomes violations profiles critiques early_drafts critic_input arms
    elapsed own top_issues""".split()
PANELS = ("ends", "checks", "times", "cost", "n_ended", "n_needs_review")


@pytest.fixture
def stack(own_stack):
    avoid_midnight()
    own_stack.config = own_config(own_stack.folder)
    return own_stack


def report_of(m):
    return json.loads(m.run("report", "--batch", m.name, "--json").stdout)


def quality(m):
    report = report_of(m)
    return {key: report[key] for key in QUALITY} | {
        "panels": {key: report["panels"][key] for key in PANELS},
        "flags": [one["flagged"] for one in report["critic"]["critics"]],
        "alerts": m.stack.sql(
            "SELECT * FROM draftmill.quality_alert_period(1), unnest('{end, checks, first_critique,"
            " issue, cost, critic_input, day_time}'::text[]) m, LATERAL (SELECT kind, item, sum(n)"
            " FROM draftmill.quality_rollups(m, null, null) GROUP BY 1, 2 HAVING sum(n) <> 0) r"
            " ORDER BY m, kind, item"
        ),
    }


def everything(m):
    """All that `report` and the page about quality show."""
    [(dashboard,)] = m.stack.sql("SELECT draftmill.ui_quality(null)", role="draftmill_reviewer")
    report = report_of(m)
    return (
        m.run("report", "--batch", m.name).stdout,
        {key: report[key] for key in (*TOTALS, "spent")},
        quality(m),
        dashboard,
    )


def roll_up(stack, anew=False):
    if anew:
        stack.sql("SELECT draftmill.reset_rollups()")
    stack.sql("CALL draftmill.drain_rollup_queue()")


def listed(olga, query):
    return len(set(re.findall(r'href="/job\?no=(\d+)"', olga.get(f"/jobs?batch=a&{query}").html)))


def test_approvals_that_a_rerun_carries_over_are_not_counted_again(stack):
    m = Month(stack, "a")
    m.send(letter("clean"), letter("approved", review=True))
    m.work()
    m.approve("approved")
    m.work()
    m.set_footer("Acme GmbH")
    assert m.rerun()["unchanged"] == 2
    m.work()
    m.release()
    text = m.run("report").stdout
    assert re.search(r"2 jobs\s+Released +2\n", text) and "100.0% of 2 jobs" in text, text
    assert [row["n_approved"] for row in report_of(m)["review_causes"]] == [1]
    with WebUI(stack, operators=["olga"]) as ui:
        quality, dashboard = (ui.person("olga").get(path) for path in ("/quality", "/dashboard"))
    assert "100.0% of 2 jobs passed" in quality.text
    assert dashboard.text_of(".critics").count("0 of 2") == 2  # flags and failed checks
    assert quality.texts_of(".legend")[0] == "Passed without review 1 Passed, but high stakes 1"


def history(m, olga):
    """What the lists show of the batch. Each outcome must open as many jobs as it counts."""
    page = html.unescape(olga.get("/batch?name=a").html)
    outcomes = re.findall(r'class="num push" href="[^"]*?&([^"]*)">(\d+)<', page)
    assert outcomes == [(query, str(listed(olga, query))) for query, _ in outcomes]
    queries = [*re.findall(r"reviewed=\w+", page), "reason=max_iterations", "reason=no_issues"]
    rows = olga.get("/jobs?batch=a").texts_of("tr")[1:]
    return {
        "escalated": re.search(r"\S+%", m.run("batch").stdout)[0],
        "outcomes": dict(outcomes),
        "found": {query: listed(olga, query) for query in queries},
        "rows": sorted(re.match(r".*\$[\d.]+", row)[0] for row in rows),  # without the time
    }


def test_a_new_footer_does_not_change_the_history_of_a_batch(stack):
    text = (
        "Dear {{customer}},\n\nThank you for choosing the {{plan}} plan. Your reference is"
        " {{reference}}. As of {{today}}, everything is ready for you."
    )
    m = Month(stack, "a", standard_text={"draft": {"text": text}})
    rows = [bare_letter("standard"), letter("first", phrase=True), letter("refined", "tone")]
    rows += [letter("stuck", "stubborn"), letter("round", review=True), letter("open", review=True)]
    m.send(*rows)
    m.work()
    m.approve("stuck")
    decide(stack, "round", "revise", note="Be warmer.")
    m.work()
    m.approve("round")
    m.work()
    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        before = history(m, olga)
        assert before["escalated"] == "50.0%" and len(before["outcomes"]) == 5
        assert all(before["found"].values()) and before["found"]["reviewed=high_stakes"] == 1

        for footers in (["Acme GmbH"], ["Replaced before it runs", "Acme SA"]):
            for footer in footers:
                m.set_footer(footer)
                m.rerun()
            assert m.work() == []
            assert history(m, olga) == before
            roll_up(stack)
        assert stack.sql("SELECT n_escalated FROM draftmill.v_batch") == [(1,)]

        m.add_check(FORBID)
        m.rerun()
        m.work()
        assert history(m, olga)["outcomes"]["decision=kept"] == "1"


def test_a_rerun_changes_no_quality_metric(stack):
    m = Month(stack, "a")
    rows = [letter("clean"), letter("phrase", phrase=True), letter("tone", "tone")]
    rows += [letter("repaired", "forbidden"), letter("approved", review=True)]
    rows += [letter("edited", "tone", review=True), letter("open", review=True)]
    m.send(*rows)
    m.work()
    m.approve("approved")
    m.edit("edited")
    m.work()
    before = everything(m)
    assert (
        before[2]["passed"].items()
        >= dict(n_ended=7, n_passed=7, n_first=4, n_high_stakes=3).items()
    )

    for footer in ("Acme GmbH", "Acme SA"):  # All three revisions are in the queue of the rollups.
        m.set_footer(footer)
        assert m.rerun()["unchanged"] == 7
        assert m.work() == []
    assert everything(m) == before
    for anew in (False, True):
        roll_up(stack, anew)
        assert everything(m) == before

    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        issues = {"passed=first": 4, "passed=refined": 3, "category=tone": 2}
        for query, n in (issues | {"decision=not_needed": 4}).items():
            assert listed(olga, query) == n, query

    # A repair costs money, but it does not make a first draft worse.
    m.add_check(FORBID)
    m.rerun()
    assert m.work() == [("phrase", "critic"), ("phrase", "refiner")]
    assert quality(m) == before[2]
    [(cost,)] = stack.sql("SELECT sum(cost_micro_usd)::float8 / 1e6 FROM draftmill.outcome")
    assert report_of(m)["spent"]["cost_usd"] == pytest.approx(cost)
    assert cost > before[1]["spent"]["cost_usd"]

    first_revisions = stack.sql("SELECT job_no FROM draftmill.job WHERE revision = 0 ORDER BY 1")
    with stack.connect() as connection, connection.cursor() as cursor:  # is rolled back
        cursor.execute("SELECT sampled_no FROM draftmill.start_evaluation('a', 'a', 99, 1)")
        assert sorted(cursor.fetchall()) == first_revisions
        cursor.execute("SELECT job_no FROM draftmill.draw_judge_sample('passed', 'a', 99)")
        assert set() < set(cursor.fetchall()) <= set(first_revisions)
        connection.rollback()

    # A text leaves the metrics when it is canceled or written again, and returns with its row.
    rows[2]["variables"]["plan"] = "Business"
    rows[2]["constraints"] = rows[0]["constraints"]
    m.send(*rows[1:], options=["--complete"])
    m.work()
    assert (
        report_of(m)["passed"].items()
        >= dict(n_ended=6, n_passed=6, n_first=4, n_high_stakes=3).items()
    )
    m.send(*rows)
    assert m.work() == []
    roll_up(stack)
    assert (
        report_of(m)["passed"].items()
        >= dict(n_ended=7, n_passed=7, n_first=5, n_high_stakes=3).items()
    )

    m.release()
    sample = stack.sql(
        "SELECT id FROM draftmill.sample_of('Ana') JOIN draftmill.job USING (job_no)"
    )
    assert sorted(id for id, in sample) == ["clean", "phrase", "repaired", "tone"]


def test_kept_texts_in_review_pause_nothing_and_raise_no_alert(stack):
    m = Month(stack, "a")
    m.send(*(letter(f"j{i}", "clean" if i % 5 else "tone") for i in range(200)))
    m.work()
    m.add_check({"name": "impossible", "type": "regex", "pattern": "Zanzibar"})
    m.change(limits=m.profile["limits"] | {"max_repairs": 0, "max_refinements": 0})
    m.rerun()

    address = f"127.0.0.1:{free_port()}"
    stack.settings["DRAFTMILL_METRICS_LISTEN"] = address

    def counters():
        with urllib.request.urlopen(f"http://{address}/metrics") as answer:
            found = re.findall(r"(?m)^draftmill_(\w+_total)\S* (\S+)$", answer.read().decode())
        return {name: float(value) for name, value in found if float(value)}

    with working(stack):
        wait_until(lambda: not n_left(stack))
        wait_until(lambda: counters().get("kept_jobs_ended_total") == 200)
        assert not [name for name in counters() if re.match("jobs|fi|crit|issues", name)]
    assert set(m.states().values()) == {"checks_failed"}
    assert stack.sql("SELECT state, n_jobs FROM draftmill.v_batch") == [("running", 200)]
    assert stack.sql("SELECT n_jobs FROM draftmill.v_quality_alert_period") == [(200,)]
    assert not count(stack, "v_quality_alert")
