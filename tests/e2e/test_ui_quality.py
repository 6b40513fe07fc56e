"""The web UI's page about quality. Each number is recomputed from the tables."""
import collections
import datetime
import json
import math
import pathlib
import re
import statistics

import pytest
from golden import golden, without_numbers
from patience import avoid_midnight
from planted import end_reviews, judge, plant, sum_all, today
from recount import finished_jobs, n_high_stakes, results
from stack import ROOT, Stack
from test_comparison import wilson
from ui import WebUI

pytestmark = pytest.mark.weekly

HOSTILE = '"><b>x'


def sql(stack, query, *parameters):
    return stack.sql(f"set search_path = draftmill; set timezone = 'UTC'; {query}", parameters)


@pytest.fixture(scope="module")
def ui(stack):
    """Two periods, whose first and last days have jobs. The newest are not in the rollups yet.
    Tests only read them."""
    avoid_midnight()
    for days_ago in (60, 59, 30, 29, 8, 3, 0):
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
    first = plant(stack, 12, escalates=0)
    plant(stack, 5, escalates=1, capped=1, cap="canceled", price=0)
    sql(stack, "delete from release where job_no between %s and %s", first, first + 3)
    sql(stack, "select refresh_output(generate_series(%s::bigint, %s))", first, first + 3)
    sql(stack, "select add_withdrawal(%s, 'withdrawn', 'ana', null)", first)
    for i, (reviewer, score) in enumerate(
        (("ana", 5), ("ben", 2), ("ana", 4), ("ben", 4), ("ana", 3))
    ):
        sql(
            stack,
            (
                "insert into score (job_no, score_id, reviewer, score) "
                "values (%s, gen_random_uuid(), %s, %s)"
            ),
            first + 5 + i // 2,
            reviewer,
            score,
        )
    with WebUI(stack, operators=["olga"]) as started:
        yield started


@pytest.fixture
def own_ui(own_stack):
    avoid_midnight()
    with WebUI(own_stack, operators=["olga"]) as started:
        yield started


def summarize(jobs, ages):
    own = [job for job in jobs if job["age"] in ages]
    outputs = [
        job
        for job in jobs
        if not job["is_withdrawn"]
        and (
            job["age"] in ages
            if job["outcome"] == "passed"
            else job["verdict"] == "approve" and job["ended"] in ages
        )
    ]
    return dict(
        results(own),
        n_high_stakes=n_high_stakes(own),
        n_checked=len(own),
        n_held=sum(job["is_held"] for job in outputs),
        n_released=sum(not job["is_held"] for job in outputs),
        n_failed_before=sum(job["drafts"][0]["n_failed"] for job in own),
        n_failed_after=sum(job["drafts"][job["draft_no"]]["n_failed"] for job in own),
        cost_usd=sum(job["cost_micro_usd"] for job in own) / 1e6,
    )


@pytest.mark.parametrize("profile", [None, "emails", "letters"])
def test_the_numbers_agree_with_the_tables(stack, ui, profile):
    ((shown,),) = stack.sql("select draftmill.ui_quality(%s)", [profile], role="draftmill_reviewer")
    jobs = finished_jobs(stack, profile=profile)
    recent = [job for job in jobs if job["age"] < 30]
    now, before = summarize(jobs, range(30)), summarize(jobs, range(30, 60))
    assert {key: shown["totals"][key] for key in now} == pytest.approx(now)
    output_usd, earlier_usd = (
        p["cost_usd"] / (p["n_released"] + p["n_held"]) for p in (now, before)
    )
    assert shown["totals"]["output_usd"] == pytest.approx(output_usd)
    rates = dict(
        first_rate=now["n_first"],
        pass_rate=now["n_first"] + now["n_refined"],
        review_rate=now["n_review"],
        before_rate=now["n_failed_before"],
        after_rate=now["n_failed_after"],
    )
    assert {key: shown["totals"][key] * now["n_jobs"] for key in rates} == pytest.approx(rates)

    changes = {
        name: change["direction"] * float(change["size"])
        for name, change in shown["changes"].items()
    }
    growth = now["n_released"] / before["n_released"]
    assert changes["released"] == pytest.approx(100 * (growth - 1), abs=0.501)
    assert changes["output_cost"] == pytest.approx(100 * (output_usd / earlier_usd - 1), abs=0.501)
    for name, key in (("first_rate", "n_first"), ("review_rate", "n_review")):
        assert changes[name] == pytest.approx(
            100 * (now[key] / now["n_jobs"] - before[key] / before["n_jobs"]), abs=0.051
        )

    assert len(shown["trends"]["days"]) == 30
    for day in shown["trends"]["days"]:
        age = 29 - day["x"]
        assert day["day"] == str(today() - datetime.timedelta(age))
        expected = summarize(jobs, [age])
        assert day["n_outputs"] == expected.pop("n_released") + expected["n_held"]
        assert {key: day[key] for key in expected} == pytest.approx(expected)
        assert day["n_jobs"] <= float(shown["trends"]["jobs_axis"]["top"])
        assert day["n_open"] == sum(
            job["outcome"] == "escalated"
            and job["age"] >= age
            and not (job["verdict"] and job["ended"] >= age)
            for job in jobs
        )

    reasons = collections.Counter(job["stop_reason"] for job in recent)
    assert {row["reason"]: row["n"] for row in shown["stop_reasons"]} == reasons
    for row in shown["stop_reasons"]:
        assert row["share"] == pytest.approx(row["n"] / len(recent))
        assert row["is_pass"] == (row["reason"] in ("no_issues", "high_stakes"))
    waiting = [job for job in jobs if job["outcome"] == "escalated" and not job["verdict"]]
    assert shown["open"]["n"] == len(waiting) == sum(band["n"] for band in shown["open"]["ages"])
    assert shown["open"]["ages"][3]["n"] == sum(job["age"] > 0 for job in waiting)
    assert shown["open"]["oldest_s"] // 86400 == 60
    assert shown["open"]["median_s"] / 86400 == pytest.approx(
        statistics.median(job["age"] for job in waiting), abs=1
    )

    if profile == "letters":
        assert shown["wins"] is shown["scores"] is None
        return
    judged = collections.Counter(job["judged"] for job in recent)
    assert (shown["wins"]["n_win"], shown["wins"]["n"]) == (
        judged["second first"],
        judged["second first"] + judged["first second"],
    )
    assert [shown["wins"][key] for key in ("rate", "low", "high")] == pytest.approx(
        [100 * share for share in wilson(shown["wins"]["n_win"], shown["wins"]["n"])], abs=0.6
    )
    scores = [job["score"] for job in recent if job["score"]]
    assert [row["n"] for row in shown["scores"]["counts"]] == [
        scores.count(s) for s in (5, 4, 3, 2, 1)
    ]
    assert (shown["scores"]["mean"], shown["scores"]["bound"]) == ("3.0", 0.865)  # 1 defect in 3
    for stage in shown["latency"]["stages"] if profile else []:
        values = sorted(
            int(ms) / 1000 for job in recent for role, ms in job["calls"] if role == stage["stage"]
        )
        exact = values[math.ceil(95 * len(values) / 100) - 1]
        assert exact / 1.05 <= stage["p95"] <= exact * 1.05  # canceled jobs add a few calls


def test_the_pages_and_report_show_the_same_rates(stack, ui):
    jobs = finished_jobs(stack)
    olga = ui.person("olga")

    def rates(own):
        counts = results(own)
        return [
            f"{100 * n / len(own):.1f}%"
            for n in (counts["n_first"], counts["n_first"] + counts["n_refined"])
        ]

    batch = [job for job in jobs if job["batch"] == HOSTILE]
    for own, text in (
        ([job for job in jobs if job["age"] < 30], olga.get("/quality").text_of(".stats")),
        (batch, olga.get("/batch?name=%22%3E%3Cb%3Ex").text_of(".stats")),
        (batch, stack.draftmill("report", "--batch", HOSTILE).stdout),
    ):
        assert n_high_stakes(own) > 0
        assert {*rates(own), str(n_high_stakes(own))} <= set(re.findall(r"[\d.]+%|\d+", text))


def headings(page):
    return re.findall("<h2>(.*?)</h2>", page.html)


def test_cards_without_data_are_omitted(ui):
    page = ui.person("ana").get("/quality")
    golden("\n".join(headings(page)))
    golden(without_numbers(page.text_of(".stats")))
    golden("\n".join(headings(ui.person("ana").get("/quality?profile=letters"))))
    assert "draftmill judge" in ui.person("ana").get("/quality?profile=letters").text_of("code")
    assert "draftmill judge" not in page.text
    unknown = ui.person("ana").get("/quality?profile=%22%3E%3Cb%3Ex")
    assert HOSTILE in unknown.text_of(".lead") and HOSTILE not in unknown.html
    assert not headings(unknown)


def test_the_page_links_only_to_what_the_role_may_use(ui):
    reviewer, operator = (ui.person(name).get("/quality") for name in ("ana", "olga"))
    assert 'href="/jobs?reason=no_issues"' in operator.html
    assert not re.search('href="/(batch|jobs|spending|dashboard)', reviewer.html)


def test_each_alert_says_what_to_do_and_those_for_engineers_come_last(own_ui):
    stack, ui = own_ui.stack, own_ui
    plant(stack, 300, days_ago=7, profile="drifting")
    plant(stack, 300, profile="drifting", price=2, severity=4)
    page = ui.person("ana").get("/quality?profile=drifting")
    places = [
        page.html.index(part)
        for part in (
            "cost per job is",
            'class="card stats"',
            "draftmill profile test drifting",
        )
    ]
    assert places == sorted(places)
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
        counts = results(jobs)
        ((shown,),) = own.sql("select draftmill.ui_quality(null)")
        assert shown["totals"]["first_rate"] is None
        assert shown["totals"]["pass_rate"] == pytest.approx(1 - counts["n_review"] / 70)
        golden(
            without_numbers(own.draftmill("report", "--batch", "old").stdout.split("Top issues")[0])
        )
        with WebUI(own, operators=["olga"]) as ui:
            golden(without_numbers(ui.person("olga").get("/quality").text_of(".stats", "footer")))
            golden(ui.person("olga").get("/dashboard").text_of("#caught").split(" Most common")[0])
            golden(without_numbers(ui.person("olga").get("/batch?name=old").text_of(".stats")))

        sql(own, "select reset_rollups()")
        ((shown,),) = own.sql("select draftmill.ui_quality(null)")
        assert shown["totals"]["first_rate"] == pytest.approx(counts["n_first"] / 70)


def test_trends_need_three_days(own_ui):
    stack, ana = own_ui.stack, own_ui.person("ana")
    golden(ana.get("/quality").text_of(".lead"))
    for days_ago in range(3):
        plant(stack, 50, days_ago, escalates=0)
        page = ana.get("/quality")
        golden(without_numbers(page.text_of(".head", ".stats")))
        assert ("nightly" in page.text, 'class="chart"' in page.html) == (
            days_ago == 0,
            days_ago == 2,
        )
