"""The forecast, budgets, the daily cap, and how `submit --wait` explains a stall."""

import itertools
import json
import urllib.request
from unittest.mock import ANY

import pytest
import verify
from golden import golden, lines_with, without_progress
from jobs import QUICK_MODEL, ends, events, job, started_stack, wait_ended
from money import billed, n_parked, spent, start_billing_model, submit
from patience import avoid_midnight
from stack import HELD_MS, Stack, free_port, wait_until

PAUSED, AGAIN = 3, 75


@pytest.fixture
def stack(own_stack):
    """Forecasts and caps depend on all earlier jobs, so most tests begin without any."""
    avoid_midnight()
    start_billing_model(own_stack, **QUICK_MODEL)
    return own_stack


@pytest.fixture(scope="module")
def running():
    """A stack with a worker, for the tests that finish all their jobs and lose no response."""
    with started_stack() as stack:
        start_worker(stack)
        yield stack


def jobs_of(batch, n):
    return [job(f"{batch}-{number}") for number in range(n)]


def start_worker(stack, *words):
    stack.address = f"127.0.0.1:{free_port()}"
    stack.worker = stack.start_worker(
        "--metrics.listen", stack.address, *words, env={"TEST_SPEEDUP": "20"}
    )


def start_worker_at_its_cap(stack):
    """Its daily cap is $0.10, and today that much has been spent."""
    assert stack.sql("SELECT draftmill.charge_day(100000)") == [(True,)]
    start_worker(stack, "--spend.daily_cap_usd", "0.1")


def metrics(stack):
    with urllib.request.urlopen(f"http://{stack.address}/metrics") as answer:
        return answer.read().decode()


def wait_says(stack, batch, n, words):
    def says():
        done = submit(stack, batch, jobs_of(batch, n), "--wait", "--timeout", "2")
        assert done.returncode == AGAIN, done.stderr
        print(done.stderr)
        return words in done.stderr

    wait_until(says, what=words)


def test_a_dry_run_prints_the_maximum_cost_and_changes_nothing(stack):
    jobs = jobs_of("dry", 10) + [job("dry-cheap", limits={"max_cost_usd": 0.05})]
    done = submit(stack, "dry", jobs, "--dry-run", "--budget", "2.5", "--wait")
    (warning,) = without_progress(done.stderr).splitlines()
    assert done.returncode == 0
    golden(warning)
    golden(done.stdout)
    assert not stack.consume("draftmill.jobs")
    assert not stack.sql("SELECT FROM draftmill.batch UNION ALL SELECT FROM draftmill.profile")


@pytest.mark.parametrize("budget", ["-1", "ten", "1e3", ""])
def test_an_invalid_budget_sends_nothing(running, budget):
    assert submit(running, "wrong", jobs_of("wrong", 1), f"--budget={budget}").returncode == 64


def test_wait_says_that_there_is_no_worker_and_the_next_forecast_uses_the_finished_jobs(stack):
    wait_says(stack, "first", 5, "`draftmill worker`")
    start_worker(stack)
    assert submit(stack, "first", jobs_of("first", 5), "--wait").returncode == 0
    wait_until(
        lambda: stack.sql("SELECT sum(cost_micro_usd) FROM draftmill.outcome")
        == [(spent(stack, "first"),)],
        what="the outcomes' cost and no more",
    )

    # The first five of these rows are known, so they do not count.
    done = submit(stack, "next", jobs_of("first", 105), "--dry-run", "--json")
    assert json.loads(done.stdout)["forecast"] == {
        "jobs": 100,
        "max_usd": 40,
        "expected_usd": pytest.approx(20 * spent(stack, "first") / 1e6, rel=0.25),
        "max_first_drafts_usd": ANY,
        "reserve_usd": ANY,
        "enough_usd": ANY,
        "batch_api": ANY,
    }


def test_a_budget_pauses_its_batch_alone_and_a_higher_one_resumes_it(stack):
    start_worker(stack)
    assert submit(stack, "earlier", jobs_of("earlier", 5), "--wait").returncode == 0  # a forecast
    jobs, before = jobs_of("tight", 60), billed(stack)
    done = submit(stack, "tight", jobs, "--budget", "0.10", "--wait")
    print(done.stderr, done.stdout)
    assert done.returncode == PAUSED and "draftmill batch budget" in done.stderr
    golden(lines_with(done.stderr, "$0.10").splitlines()[-1])
    assert 30_000 < billed(stack) - before <= spent(stack, "tight") <= 100_000
    assert len(ends(stack, "tight")) >= 10, "the money has bought whole texts"
    assert submit(stack, "other", jobs_of("other", 3), "--wait").returncode == 0
    assert [line["batch"] for line in events(stack.worker, "cap_reached")] == ["tight"]
    assert 'draftmill_caps_reached{cap="budget"} 1' in metrics(stack)

    assert submit(stack, "tight", jobs, "--budget", "1", "--wait").returncode == 0
    assert set(ends(stack, "tight").values()) == {("passed", "no_issues")}
    budget = "SELECT budget FROM draftmill.batch WHERE batch = 'tight'"
    for given, kept in ("0.10", 1_000_000), ("0.9", 900_000):  # Only the first is a retry.
        submit(stack, "tight", jobs[:1], "--budget", given)
        assert stack.sql(budget) == [(kept,)]
    assert 'draftmill_caps_reached{cap="budget"} 0' in metrics(stack)


def test_a_budget_below_one_call_spends_nothing_and_a_cancel_ends_its_jobs(running):
    before = running.model.stats()["requests"]
    assert (
        submit(running, "none", jobs_of("none", 3), "--budget", "0.01", "--wait").returncode
        == PAUSED
    )
    running.draftmill("batch", "cancel", "none")
    assert set(wait_ended(running, "none-0", "none-1", "none-2").values()) == {
        ("failed", "canceled")
    }
    assert running.model.stats()["requests"] == before


@pytest.mark.parametrize("fail, words", [("401", "key refused"), ("503", "model down")])
def test_wait_names_an_unavailable_model(running, fail, words):
    running.model.control(fail=fail)
    wait_says(running, fail, 2, f"{words}: drafting")
    running.model.control(fail="none")
    wait_ended(running, f"{fail}-0", f"{fail}-1")
    verify.everything(running)


def test_probes_stay_within_the_budget_and_another_batch_takes_them_over(stack):
    start_worker(stack)
    stack.model.control(fail="cut")
    before = stack.model.stats()["requests"]
    done = submit(stack, "probed", jobs_of("probed", 1), "--budget", "0.15", "--wait")
    assert done.returncode == PAUSED and spent(stack, "probed") <= 150_000
    assert 2 <= stack.model.stats()["requests"] - before <= 4
    stack.model.control(fail="none")
    assert submit(stack, "successor", jobs_of("successor", 2), "--wait").returncode == 0


def test_a_killed_worker_is_charged_its_open_calls_and_no_more(stack):
    start_worker(stack)
    stack.model.control(latency_ms=HELD_MS)
    before = billed(stack)
    submit(stack, "lost", jobs_of("lost", 3), "--budget", "50")
    wait_until(lambda: stack.model.stats()["in_flight"] == 3, what="three open calls")
    reserved = spent(stack, "lost")
    stack.worker.kill()
    stack.bury(stack.worker)
    stack.model.control(latency_ms=-1)
    start_worker_at_its_cap(stack)
    wait_until(lambda: n_parked(stack, "day") == 3, what="the take-over")
    wait_until(
        lambda: stack.sql(
            "SELECT sum(spent), sum(granted) FROM draftmill.v_budget_grant " "WHERE batch = 'lost'"
        )
        == [(reserved, reserved)],
        what="settling",
    )
    assert 0 < billed(stack) - before < reserved


@pytest.mark.parametrize("batch", ["shared", None], ids=["budget", "daily cap"])
def test_the_grants_of_all_workers_fit_into_the_cap(batch):
    avoid_midnight()
    commits = itertools.count(1)

    def grant(worker, spent=0, reserved=0, prefetches=False):
        return stack.sql(
            "SELECT granted FROM draftmill.acquire_budget_grant(%s, 1, %s, %s, %s, %s, 0, 0, true,"
            " %s)",
            [worker, next(commits), batch, spent, reserved, prefetches],
        )[0][0]

    with Stack() as stack:
        stack.create_database()
        stack.sql(
            "SELECT draftmill.change_batch('shared', new_budget => 1000);"
            " INSERT INTO draftmill.worker_lease (worker_id, lease_until, daily_cap)"
            " SELECT generate_series(1, 3), 'infinity', 1000"
        )
        assert grant(1, reserved=200, prefetches=True) == 400  # with a quarter of what is left
        assert grant(2, reserved=500) == 500
        assert grant(3, reserved=500) == 100
        assert grant(1, spent=50) == 50
        assert grant(3, reserved=500) == 450
        # The open calls of a dead worker may have been billed.
        stack.sql("DELETE FROM draftmill.worker_lease WHERE worker_id = 2")
        assert grant(3, reserved=900) == 450


def test_the_daily_cap_parks_until_the_next_day_or_a_higher_cap(stack):
    start_worker_at_its_cap(stack)
    wait_says(stack, "daily", 80, "spend.daily_cap_usd")
    wait_until(lambda: n_parked(stack, "day") == 80, what="all jobs parked")
    assert 'draftmill_caps_reached{cap="day"} 1' in metrics(stack)
    for day in (1, 2):
        before = billed(stack)
        stack.sql("UPDATE draftmill.budget_grant SET day = day - 1")
        wait_until(
            lambda: sum(
                line["cap"] == "spend.daily_cap_usd" for line in events(stack.worker, "cap_reached")
            )
            == day + 1
        )
        wait_until(lambda: not stack.sql("SELECT FROM draftmill.queue WHERE worker_id > 0"))
        today = stack.sql(
            "SELECT ((spent_usd + reserved_usd) * 1e6)::bigint FROM draftmill.v_spend_today"
        )[0][0]
        assert 30_000 < billed(stack) - before <= today <= 100_000
    assert stack.sql("SELECT draftmill.charge_day(100000), draftmill.charge_day(1)") == [
        (False, True)
    ]
    assert stack.worker.terminate() == 0
    start_worker(stack, "--spend.daily_cap_usd", "5")
    assert submit(stack, "daily", jobs_of("daily", 80), "--wait").returncode == 0


def test_a_new_database_begins_on_the_day_of_its_first_worker(stack):
    start_worker(stack, "--time_zone", "Etc/GMT+12")
    wait_until(lambda: stack.sql("SELECT FROM draftmill.day_zone WHERE name <> 'UTC'"))
    first_instant = "date_trunc('day', now(), 'UTC')"  # when it was still yesterday there
    assert stack.sql(f"SELECT current_date - draftmill.local_day({first_instant})") == [(1,)]


def test_the_day_of_the_cap_follows_time_zone_and_never_goes_back(stack):
    def today():
        return stack.sql("SELECT draftmill.local_day()")[0][0]

    def start_in(zone):
        start_worker(stack, "--time_zone", zone)
        wait_until(lambda: stack.sql("SELECT name FROM draftmill.day_zone") == [(zone,)], what=zone)

    # Of these zones, the first is always a day ahead of the second.
    start_in("Pacific/Kiritimati")
    assert stack.sql("SELECT draftmill.local_day('2999-01-01 10:00Z')::text") == [("2999-01-02",)]
    ahead = today()
    assert submit(stack, "zoned", jobs_of("zoned", 1), "--wait").returncode == 0
    assert stack.sql("SELECT max(day) FROM draftmill.budget_grant")[0][0] >= ahead
    start_in("Pacific/Pago_Pago")
    assert today() >= ahead
    assert stack.sql("SELECT draftmill.set_time_zone('Mars/Olympus')") == [(False,)]
