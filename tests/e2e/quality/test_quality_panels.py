"""The five panels. Each number is recomputed from the tables."""

import collections
import concurrent.futures
import contextlib
import datetime
import json
import math
import pathlib

import pytest
import verify
from ui import WebUI
from jobs import drain, job, send, started_stack
from patience import avoid_midnight
from planted import end_reviews, judge, plant, sum_all, today
from stack import ROOT, Stack, own_config, wait_until

PANELS = ["outcomes", "checks", "wins", "latency", "cost"]


def mondays():
    """The first days of the three weeks that have jobs, the oldest first."""
    return [today() - datetime.timedelta(today().weekday() + 7 * ago) for ago in (2, 1, 0)]


def rows(stack, query, *parameters):
    found = stack.sql(f"select to_json(x) from ({query}) x", parameters, role="draftmill_reader")
    return [row for row, in found]


def report(stack, *words):
    return json.loads(stack.draftmill("report", "--json", *words).stdout)


@pytest.fixture
def stack():
    """An empty database, because what plant() draws depends on the jobs that are there."""
    avoid_midnight()
    with Stack() as stack:
        stack.create_database()
        yield stack


@pytest.fixture(scope="module")
def three_weeks():
    """A stack whose newest jobs are not in the rollups yet. Tests add no jobs to it."""
    avoid_midnight()
    with started_stack() as stack:
        assert report(stack)["n_jobs"] == 0
        for days_ago in (14, 7, 0):
            judge(stack, plant(stack, 300, days_ago), wins=30 + days_ago, ties=9, losses=11)
            sum_all(stack)
            plant(stack, 100, days_ago, batch=None, profile="letters", price=2, arm="a")
            judge(stack, plant(stack, 80, days_ago, batch="other", slowness=2), 3, 2, 5)
        yield stack


@pytest.mark.parametrize("batch, profile", [(None, None), ("nightly", None), (None, "emails")])
def test_the_views_agree_with_the_tables(three_weeks, batch, profile):
    jobs = rows(
        three_weeks,
        """
        select o.*, batch, profile, date_trunc('week', o.at at time zone 'UTC')::date as week,
            array(select s from draftmill.step s where job_no = o.job_no order by step_no) as steps,
            array(select n_failed from draftmill.draft where job_no = o.job_no order by draft_no)
                as failed,
            (select string_agg(verdict, ' ' order by first_no) from draftmill.judgment
                where job_no = o.job_no) as verdicts
        from draftmill.outcome o join draftmill.job using (job_no)""",
    )
    for week in map(str, mondays()):
        own = [
            job
            for job in jobs
            if job["week"] == week
            and batch in (None, job["batch"])
            and profile in (None, job["profile"])
        ]
        ends, (checks,), (wins,), times, (cost,) = (
            rows(
                three_weeks,
                f"select * from draftmill.panel_{name}(%s, %s) where week = %s",
                batch,
                profile,
                week,
            )
            for name in PANELS
        )

        def mean(values):
            return pytest.approx(sum(values) / len(own))

        reasons = collections.Counter(job["stop_reason"] for job in own)
        assert {row["stop_reason"]: (row["n"], row["percent"]) for row in ends} == {
            reason: (n, mean([100 * n])) for reason, n in reasons.items()
        }
        assert ends[0]["automatic_percent"] == mean([100 * reasons["no_issues"]])
        assert checks["before_percent"] == mean(100 * job["failed"][0] for job in own)
        assert checks["after_percent"] == mean(100 * job["failed"][job["draft_no"]] for job in own)
        verdicts = collections.Counter(job["verdicts"] for job in own)
        assert [wins["n_win"], wins["n_tie"], wins["n_loss"]] == [
            verdicts["second first"],
            verdicts["first first"],
            verdicts["first second"],
        ]
        assert cost["job_usd"] == mean(job["cost_micro_usd"] / 1e6 for job in own)
        assert cost["one_shot_usd"] == mean(job["steps"][0]["cost_micro_usd"] / 1e6 for job in own)
        stages = collections.defaultdict(list, job=[job["active_ms"] for job in own])
        for step in (step for job in own for step in job["steps"]):
            stages[step["role"]].append(step["latency_ms"])
        assert {row["stage"] for row in times} == stages.keys()
        for row in times:
            values = sorted(stages[row["stage"]])
            exact = values[math.ceil(95 * len(values) / 100) - 1]
            assert exact <= row["p95_ms"] <= 1.02 * exact and row["p95_ms"] in values


def test_the_queries_for_grafana_run(three_weeks):
    between = f"week BETWEEN '{mondays()[1]}T00:00:00Z' AND '{today()}T23:00:00Z'"  # as in Grafana
    _, *queries = pathlib.Path(ROOT, "config/recipes/grafana-panels.sql").read_text().split("\n\n")
    for panel, query in zip(PANELS, queries, strict=True):
        assert f"v_panel_{panel}" in query
        query = query.replace("$__timeFilter(week)", between)
        found = three_weeks.sql(query, role="draftmill_reader")
        assert {row[0].date() for row in found} == set(mondays()[1:])
        assert all(row[-1] > 0 for row in found)


def test_rollups_change_no_number_however_they_run(three_weeks):
    end_reviews(three_weeks, 0, 5, "approve")
    expected = report(three_weeks)
    three_weeks.sql("select draftmill.reset_rollups()")
    assert three_weeks.sql("select count(*) from draftmill.daily_rollup") == [(0,)]
    with contextlib.closing(three_weeks.connect("draftmill_worker")) as cut_off:
        cut_off.cursor().execute("begin; select draftmill.process_rollup_queue(500)")
        assert report(three_weeks) == expected

    def sum_in_pieces():
        while three_weeks.sql("select count(*) from draftmill.rollup_queue") != [(0,)]:
            three_weeks.sql("select draftmill.process_rollup_queue(40)", role="draftmill_worker")

    with concurrent.futures.ThreadPoolExecutor() as pool:
        summers = [pool.submit(sum_in_pieces) for _ in range(3)]
        assert report(three_weeks) == expected
        for summer in summers:
            summer.result()
    assert report(three_weeks) == expected


def test_a_worker_maintains_the_rollups(three_weeks):
    expected = report(three_weeks)["panels"]
    three_weeks.sql(
        "update draftmill.open_review set wake_at = 'infinity'"
    )  # planted reviews have no job
    worker = three_weeks.start_worker()
    for _ in range(2):
        three_weeks.sql("select draftmill.reset_rollups()")
        wait_until(lambda: three_weeks.sql("select count(*) from draftmill.rollup_queue") == [(0,)])
        assert three_weeks.sql(
            "select pg_terminate_backend(pid) from pg_stat_activity where datname = "
            "current_database() and application_name ~ '^draftmill-reviews'"
        )
    assert worker.terminate() == 0
    assert report(three_weeks)["panels"] == expected


def test_a_category_that_the_critic_made_up_is_not_kept(stack):
    plant(stack, 20, batch="made-up", category="rude to Ms Baker")
    sum_all(stack)
    assert stack.sql(
        "select distinct item from draftmill.daily_rollup "
        "where batch = 'made-up' and kind = 'category'"
    ) == [("",)]


def test_only_significant_changes_are_reported(stack):
    worse = dict(escalates=0.45, failed=0.35, slowness=1.4, price=1.2)
    for batch, n, changes, pairs in (
        ("quiet", 600, {}, (38, 5, 12)),
        ("worse", 600, worse, (25, 5, 25)),
        ("few", 8, worse, (1, 0, 1)),
    ):
        judge(stack, plant(stack, 600, days_ago=7, batch=batch), 40, 5, 10)
        judge(stack, plant(stack, n, batch=batch, **changes), *pairs)
    sum_all(stack)
    for batch, changed in (("quiet", False), ("worse", True), ("few", None)):
        for panel in PANELS:
            latest = rows(
                stack,
                f"select * from draftmill.panel_{panel}(%s) where week = %s",
                batch,
                mondays()[-1],
            )
            assert {row["changed"] for row in latest if row.get("stage", "job") == "job"} == {
                changed
            }, (batch, panel)


def test_the_two_proportion_test_matches_newcombes_examples(stack):
    """Newcombe 1998, table II: the intervals begin at 0.0524, 0.1705 and -0.0381."""
    for counts, differ in (
        ((56, 70, 48, 80), True),
        ((3, 10, 9, 10), True),
        ((5, 56, 0, 29), False),
    ):
        assert stack.sql("select draftmill.proportions_differ(%s, %s, %s, %s)", counts) == [
            (differ,)
        ]


def test_a_past_batch_is_compared_over_the_chosen_period(stack):
    for days_ago in (70, 35):
        plant(stack, 100, days_ago, batch="past")
    for since, n_jobs in ((None, 200), (today() - datetime.timedelta(35), 100)):
        assert [
            mode["n_released"] + mode["n_reviews"] for mode in comparison(stack, "past", since)
        ] == [n_jobs] * 2


def comparison(stack, batch, since=None):
    return rows(
        stack, "select * from draftmill.loop_comparison(1.5, %s, since => %s)", batch, since
    )


def test_one_shot_jobs_are_not_compared_with_themselves(stack):
    plant(stack, 50, batch="oneshot", mode="oneshot")
    assert not comparison(stack, "oneshot")


@pytest.mark.parametrize("wins, losses", [(4, 0), (0, 5)])
def test_a_handful_of_pairs_proves_nothing(stack, wins, losses):
    """A fair coin lands on the same side five times in a row in 1 of 16 trials."""
    batch = f"handful-{wins}"
    judge(stack, plant(stack, 300, batch=batch, failed=0), wins, 0, losses)
    assert report(stack, "--batch", batch)["judge"][0]["n_more"] == 6 - wins - losses


def test_canceled_jobs_count_toward_cost_but_not_loop_metrics(stack):
    def figures():
        panels = report(stack, "--batch", "cancel")["panels"]
        panels["times"] = [row for row in panels["times"] if row["stage"] == "job"]
        return panels.pop("cost_usd"), panels

    plant(stack, 100, batch="cancel")
    spent, expected = figures()
    plant(
        stack, 50, batch="cancel", escalates=1, capped=1, cap="canceled", failed=1, stays_failed=1
    )
    spent_now, found = figures()
    assert found == expected and spent_now > spent


def test_a_review_replaced_by_rerun_needed_no_reviewer(stack):
    end_reviews(stack, plant(stack, 20, escalates=1), 15, "rerun")
    stack.sql("insert into draftmill.replacement select job_no, 0 from draftmill.review_end")
    assert report(stack)["panels"]["n_needs_review"] == 5


def test_old_jobs_are_rolled_up_before_their_month_can_be_dropped(stack):
    for age, is_due in (("1 hour", False), ("2 days", True)):
        stack.sql(
            "insert into draftmill.rollup_queue "
            "values (array[draftmill.job_no_at(now() - %s::interval)], 'outcome')",
            [age],
        )
        assert stack.sql("select draftmill.rollup_is_due()", role="draftmill_worker") == [(is_due,)]


def test_a_calm_profile_does_not_hide_the_edits_of_another(stack):
    plant(stack, 20, batch="screens", profile="restless", failed=1)
    plant(stack, 200, batch="screens", profile="calm", mode="oneshot")
    edits = report(stack, "--batch", "screens")["early_drafts"]
    assert {row["profile"]: row["changed_permille"] for row in edits} == {
        "calm": 0,
        "restless": 133,
    }


def test_the_report_covers_reviewers_the_judge_and_edits(stack):
    first = plant(stack, 20, batch="people", escalates=0, failed=1)
    plant(stack, 20, batch="people", escalates=1)
    sum_all(stack)  # reviews end after their jobs were rolled up
    for n, why in ((4, "approve"), (3, "edit"), (2, "reject"), (1, "expired")):
        end_reviews(stack, first, n, why)
    for i, score in enumerate((5, 4, 3, 2)):
        stack.sql(
            "insert into draftmill.score (job_no, score_id, reviewer, score) "
            "values (%s, gen_random_uuid(), 'ana', %s)",
            [first + i, score],
        )
    judge(stack, first, wins=12, ties=5, losses=8)
    told = report(stack, "--batch", "people")
    assert [
        told[f"n_{key}"] for key in ("jobs", "released", "needs_review", "rejected", "withdrawn")
    ] == [40, 27, 10, 2, 1]
    assert {row["reason"]: row["n"] for row in told["reviews"]} == {
        "approve": 4,
        "edit": 3,
        "reject": 2,
        "expired": 1,
    }
    assert told["sample"] == {"n_scores": 4, "mean_hundredths": 350, "under_3_permille": 250}
    assert [row["changed_permille"] for row in told["early_drafts"]] == [133]
    assert told["judge"] == [
        {
            "kind": "loop",
            "n_win": 12,
            "n_tie": 5,
            "n_loss": 8,
            "rate": 600,
            "low": 387,
            "high": 781,
            "n_more": 96,
        }
    ]


def test_the_list_of_batches_agrees_with_the_tables(stack):
    for days_ago in (70, 7, 0):
        plant(stack, 50, days_ago, batch="nightly")
    plant(stack, 20, batch=None)
    plant(stack, 20, batch="oneshot", mode="oneshot")
    plant(stack, 20, batch="cancel", escalates=1, capped=1, cap="canceled")
    first = plant(stack, 20, batch="people", escalates=1)
    sum_all(stack)
    for why in ("approve", "edit", "reject", "expired"):
        end_reviews(stack, first, 2, why)
    plant(stack, 10, batch="nightly")
    assert stack.sql(
        "select batch, n_jobs, n_done, n_escalated, spent_usd * 1e6, started_at "
        "from draftmill.v_batch order by 1",
        role="draftmill_reviewer",
    ) == stack.sql(
        """
        select batch, count(*), count(outcome), count(*) filter (where outcome = 'escalated'),
            sum(cost_micro_usd), min(job.at)
        from draftmill.job left join draftmill.outcome using (job_no)
        where batch is not null group by 1 order by 1"""
    )


def test_one_setting_disables_the_loop_but_keeps_results_ui_and_audit_trail(own_stack):
    own_stack.config = own_config(own_stack.folder)
    path = pathlib.Path(own_stack.folder, "config/profiles/customer-email.yaml")
    path.write_bytes(path.read_bytes().replace(b"mode: critic_refiner", b"mode: oneshot"))
    send(
        own_stack,
        *(job(scenario, scenario, profile="customer-email") for scenario in ("clean", "forbidden")),
    )
    drain(own_stack)
    verify.everything(own_stack)
    own_stack.draftmill("verify", "--results")
    told = report(own_stack)
    assert [end["stop_reason"] for end in told["outcomes"]] == ["oneshot", "checks_failed"]
    (cost,) = told["panels"]["cost"]
    assert cost["job_usd"] == cost["one_shot_usd"] > 0
    ana = WebUI(own_stack).person("ana")
    assert "50.0% of 2 jobs passed" in ana.get("/quality").text
