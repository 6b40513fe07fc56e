"""Each row gets exactly one output, however cancel, rerun, rewrite, caps and --wait combine."""

import concurrent.futures
import json
import time

import pytest
import verify
from golden import golden, lines_with
from jobs import PAUSE_HOLDS_S, drain, ends, job, send
from money import n_parked, submit
from patience import PATIENCE_S, avoid_midnight
from stack import HELD_MS, wait_until

DO_NOT_REPEAT = 65


@pytest.fixture
def stack(own_stack):
    """Each test decides when a worker runs, and with which settings."""
    return own_stack


@pytest.fixture
def pool():
    with concurrent.futures.ThreadPoolExecutor() as threads:
        yield threads


def texts(stack, prefix):
    rows = map(json.loads, stack.draftmill("export", "--json").stdout.splitlines())
    return sorted((row["id"], row["batch"]) for row in rows if row["id"].startswith(prefix))


def wait_for(pool, stack, batch, rows):
    return pool.submit(submit, stack, batch, rows, "--wait", "--timeout", str(PATIENCE_S), "--json")


def wait_waiting(stack, n):
    """Waits until n commands have sent their rows and are polling for outcomes."""
    wait_until(
        lambda: n
        == len(
            stack.sql(
                "SELECT FROM pg_stat_activity WHERE application_name = 'draftmill-submit' "
                "AND datname = current_database() AND query ~ 'wait_causes'"
            )
        ),
        every_s=0.1,
    )


def wait_idle(stack):
    wait_until(lambda: not stack.sql("SELECT FROM draftmill.queue"), every_s=0.1)


def test_rows_that_were_canceled_unread_are_written_in_the_next_batch(stack):
    rows = [job(f"unread-{number}") for number in range(10)]
    submit(stack, "filler", [job("filler")])
    for batch in ("wrong", "wrong-too"):
        submit(stack, batch, rows)
        stack.draftmill("batch", "cancel", batch)
    send(stack, *[job("filler")] * 2000)  # so the canceled copies are stored first
    rows[0]["variables"]["plan"] = "Fixed"
    for _ in range(2):
        assert submit(stack, "right", rows).returncode == 0
    stack.draftmill("worker", "--drain")
    assert texts(stack, "unread") == [(row["id"], "right") for row in rows]
    assert not stack.sql("SELECT FROM draftmill.dead_letter WHERE value LIKE '%%Fixed%%'")
    verify.everything(stack)


def test_a_night_with_known_rows_alone_exports_nothing_and_succeeds(stack):
    submit(stack, "earlier", [job("known")])
    drain(stack)
    assert submit(stack, "quiet", [job("known")], "--wait").returncode == 0
    assert stack.draftmill("export", "--json", "--batch", "quiet").stdout == ""
    assert stack.draftmill("batch").stdout.splitlines()[-1].startswith("empty")
    verify.everything(stack)


def test_a_cancel_during_the_wait_is_a_failure(stack, pool):
    stack.start_worker()
    stack.model.control(latency_ms=HELD_MS)
    first = wait_for(pool, stack, "monday", [job("both")])
    wait_until(lambda: stack.model.stats()["in_flight"] == 1)
    again = wait_for(pool, stack, "monday", [job("both")])
    wait_waiting(stack, 2)
    stack.draftmill("batch", "cancel", "monday")
    statuses = [one.result().returncode for one in (first, again)]
    stack.model.control(latency_ms=-1)
    assert statuses == [DO_NOT_REPEAT] * 2
    golden(lines_with(first.result().stderr, "monday: "))
    assert submit(stack, "tuesday", [job("both")], "--wait").returncode == 0
    assert texts(stack, "both") == [("both", "tuesday")]
    wait_idle(stack)
    verify.everything(stack, lost=True)


def test_a_row_that_was_rewritten_during_its_call_does_not_resume(stack):
    worker = stack.start_worker()
    stack.model.control(latency_ms=HELD_MS)
    submit(stack, "prices", [job("price")])
    wait_until(lambda: stack.model.stats()["in_flight"] == 1)
    stack.draftmill("batch", "pause", "prices")
    time.sleep(PAUSE_HOLDS_S)
    submit(stack, "prices", [job("price", variables={"plan": "Pro"})])
    wait_until(lambda: n_parked(stack, "pause") == 1)
    stack.model.control(latency_ms=-1)
    wait_until(lambda: n_parked(stack, "pause") == 2)
    stack.draftmill("batch", "resume", "prices")
    wait_idle(stack)
    assert stack.sql(
        "SELECT revision, stop_reason FROM draftmill.v_output WHERE id = 'price' " "ORDER BY 1"
    ) == [(0, "superseded"), (1, "no_issues")]
    verify.everything(stack, lost=True)
    assert worker.terminate() == 0


def test_a_job_that_costs_more_than_the_daily_cap_blocks_no_other(stack):
    avoid_midnight()
    stack.sql("SELECT draftmill.charge_day(100000)")
    stack.start_worker("--spend.daily_cap_usd", "0.1", "--worker.max_in_flight", "2")
    submit(
        stack,
        "dear",
        [job("dear", sources=[{"id": "a", "text": "word " * 9000}], limits={"max_refinements": 0})],
    )
    wait_until(lambda: n_parked(stack, "day") == 1)
    submit(stack, "cheap", [job(f"cheap-{number}") for number in range(8)])
    wait_until(lambda: n_parked(stack, "day") == 9)
    stack.sql("UPDATE draftmill.budget_grant SET day = day - 1")
    wait_until(lambda: len(ends(stack, "cheap")) == 8, what="the cheap jobs")
    wait_until(lambda: n_parked(stack, "day") == 1)
    assert len(texts(stack, "cheap")) == 8
