"""The web UI's page about quality. Each number is recomputed from the tables."""

import collections
import datetime
import json
import math
import pathlib
import re

import pytest
from golden import golden, without_numbers
from patience import avoid_midnight
from planted import end_reviews, judge, plant, sum_all, today
from recount import finished_jobs, n_high_stakes, results
from stack import ROOT, Stack
from quality.test_eval_comparison import wilson
from ui import WebUI

HOSTILE = '"><b>x'


def sql(stack, query, *parameters):
    return stack.sql(f"set search_path = draftmill; set timezone = 'UTC'; {query}", parameters)


@pytest.fixture(scope="module")
def ui(stack):
    """The first and last days of the period have jobs, and so has the day before. The newest are
    not in the rollups yet. Tests only read them."""
    avoid_midnight()
    for days_ago in (30, 29, 8, 3, 0):
        first = plant(
            stack,
            90,
            days_ago,
            batch=HOSTILE,
            escalates=0.5 if days_ago > 29 else 0.2,
            high_stakes=1 if days_ago > 29 else 3,
            hard=days_ago != 8,
        )
        judge(stack, first, wins=9, ties=2, losses=3)
        end_reviews(stack, first, 5, "approve")
        end_reviews(stack, first, 2, "reject")
        sum_all(stack)
        plant(stack, 30, days_ago, profile="letters", batch=None, price=2, slowness=2)
    plant(stack, 5, escalates=1, capped=1, cap="canceled", price=0)
    with WebUI(stack, operators=["olga"]) as started:
        yield started


@pytest.fixture
def own_ui(own_stack):
    avoid_midnight()
    with WebUI(own_stack, operators=["olga"]) as started:
        yield started


def summarize(jobs):
    """The series of the panels for these jobs, except for latency."""
    counts, n = results(jobs), len(jobs)
    judged = collections.Counter(job["judged"] for job in jobs)
    counted = dict(
        passed=counts["n_first"] + counts["n_refined"] - n_high_stakes(jobs),
        high_stakes=n_high_stakes(jobs),
        escalated=counts["n_review"],
        win=judged["second first"],
        tie=judged["first first"],
        loss=judged["first second"],
    )
    return {series: value for series, value in counted.items() if value} | dict(
        first_drafts=sum(job["drafts"][0]["n_failed"] for job in jobs) / n,
        final_drafts=sum(job["drafts"][job["draft_no"]]["n_failed"] for job in jobs) / n,
        loop=sum(job["cost_micro_usd"] for job in jobs) / 1e6 / n,
        one_shot=sum(job["one_shot_micro_usd"] for job in jobs) / 1e6 / n,
    )


@pytest.mark.parametrize("profile", [None, "emails", "letters"])
def test_the_numbers_agree_with_the_tables(stack, ui, profile):
    ((shown,),) = stack.sql("select draftmill.ui_quality(%s)", [profile], role="draftmill_reviewer")
    jobs = [job for job in finished_jobs(stack, profile=profile) if job["age"] < 30]
    latency = shown["panels"].pop("latency")
    totals, days = {}, collections.defaultdict(dict)
    for panel in shown["panels"].values():
        totals |= panel["totals"]
        for line in panel["lines"]:
            for point in line["days"]:
                assert point["day"] == str(today() - datetime.timedelta(29 - point["x"]))
                assert point["base"] + point["value"] <= float(panel["axis"]["top"])
                days[29 - point["x"]][line["series"]] = point["value"]
    assert totals == pytest.approx(summarize(jobs))
    assert days == {
        age: pytest.approx(summarize([job for job in jobs if job["age"] == age]), abs=1e-6)
        for age in (29, 8, 3, 0)
    }

    reasons = collections.Counter(job["stop_reason"] for job in jobs)
    assert {row["reason"]: (row["n"], row["share"]) for row in shown["reasons"]} == {
        reason: (n, pytest.approx(n / len(jobs))) for reason, n in reasons.items()
    }
    assert shown["pass_rate"] == pytest.approx(1 - totals["escalated"] / len(jobs))

    if profile == "letters":
        assert shown["win_rate"] is None
        return
    assert [shown["win_rate"][key] for key in ("rate", "low", "high")] == pytest.approx(
        wilson(totals["win"], totals["win"] + totals["loss"]), abs=0.001
    )
    for stage in ("generator", "critic", "refiner") if profile else []:
        values = sorted(
            int(ms) / 1000 for job in jobs for role, ms in job["calls"] if role == stage
        )
        exact = values[math.ceil(95 * len(values) / 100) - 1]
        assert exact / 1.05 <= latency["totals"][stage] <= exact * 1.05  # canceled jobs add calls


def test_the_pages_and_report_show_the_same_rates(stack, ui):
    jobs = finished_jobs(stack)
    olga = ui.person("olga")

    def rates(own):
        counts = results(own)
        return [
            f"{100 * n / len(own):.1f}%"
            for n in (counts["n_first"], counts["n_first"] + counts["n_refined"])
        ]

    recent = [job for job in jobs if job["age"] < 30]
    assert (
        olga.get("/quality").texts_of(".big")[1].startswith(f"{rates(recent)[1]} of {len(recent)} ")
    )
    batch = [job for job in jobs if job["batch"] == HOSTILE]
    assert n_high_stakes(batch) > 0
    for text in (
        olga.get("/batch?name=%22%3E%3Cb%3Ex").text_of(".stats"),
        stack.draftmill("report", "--batch", HOSTILE).stdout,
    ):
        assert {*rates(batch), str(n_high_stakes(batch))} <= set(re.findall(r"[\d.]+%|\d+", text))


def headings(page):
    return re.findall("<h2>(.*?)</h2>", page.html)


def test_the_page_has_five_panels(ui):
    page = ui.person("ana").get("/quality")
    golden(without_numbers(page.text_of("h2", ".big", ".legend")))
    assert "draftmill judge" in ui.person("ana").get("/quality?profile=letters").text_of("code")
    assert "draftmill judge" not in page.text
    assert not re.search('href="/(batch|jobs|spending|dashboard)', page.html)  # for operators
    unknown = ui.person("ana").get("/quality?profile=%22%3E%3Cb%3Ex")
    assert HOSTILE in unknown.text_of(".lead") and HOSTILE not in unknown.html
    assert not headings(unknown)


def test_each_alert_says_what_to_do_and_those_for_engineers_come_last(own_ui):
    stack, ui = own_ui.stack, own_ui
    plant(stack, 300, days_ago=7, profile="drifting")
    plant(stack, 300, profile="drifting", price=2, severity=4)
    page = ui.person("ana").get("/quality?profile=drifting")
    golden(without_numbers(page.text_of(".alerts")))
    words = json.loads(pathlib.Path(ROOT, "src/ui/translations/quality.json").read_text())
    alerts = {alert for alert, in sql(stack, "select alert from quality_alert_rule")}
    assert words["alert_actions"].keys() == alerts - {"model_retiring"}


def test_what_the_first_release_did_not_count_is_not_guessed():
    with Stack() as own:
        own.create_database()
        plant(own, 40, days_ago=1, batch="old", high_stakes=3)
        sum_all(own)
        sql(
            own,
            """with old as (delete from daily_rollup where measure = 'result' returning *)
            insert into daily_rollup (batch, measure, kind, item, day, profile, profile_sha, arm,
                bin, n, total)
            select batch, measure, kind, item, day, profile, profile_sha, arm, 0, sum(n), sum(total)
            from old group by 1, 2, 3, 4, 5, 6, 7, 8""",
        )
        plant(own, 30, batch="new", high_stakes=3)
        jobs = finished_jobs(own)
        golden(
            without_numbers(own.draftmill("report", "--batch", "old").stdout.split("Top issues")[0])
        )
        with WebUI(own, operators=["olga"]) as ui:
            golden(without_numbers(ui.person("olga").get("/batch?name=old").text_of(".stats")))

        sql(own, "select reset_rollups()")
        assert sql(own, "select n_first from pass_counts(null)") == [(results(jobs)["n_first"],)]


def test_a_single_day_has_the_same_charts(own_ui):
    ana = own_ui.person("ana")
    golden(ana.get("/quality").text_of(".lead"))
    judge(own_ui.stack, plant(own_ui.stack, 50), wins=0, ties=2, losses=0)
    assert ana.get("/quality").html.count('class="chart"') == 5
