"""What the commands and the web UI say about jobs that use a batch API. The tests choose
the rows of v_provider_wait."""

import json

import planted
import pytest
from golden import golden, lines_with
from jobs import job
from money import submit
from stack import wait_until
from ui import WebUI

SINCE = "2026-03-04 05:06:07"
CAUSES = ["gathering", "budget", "daily_cap", "queue_full", "error", "lookup", "provider"]
DETAIL = "HTTP 401 <script>"


def set_waits(stack, *causes):
    stack.sql(
        f"""CREATE OR REPLACE VIEW draftmill.v_provider_wait AS
        SELECT 'night'::text AS batch, waiting_for, 1200::bigint AS n_jobs,
            2::bigint AS n_provider_batches, '{SINCE}Z'::timestamptz AS since,
            CASE waiting_for WHEN 'error' THEN '{DETAIL}' END AS detail
        FROM unnest(%s::text[]) AS waiting_for""",
        [list(causes)],
    )


@pytest.fixture(scope="module")
def parked(stack):
    """The number of a job that waits for a provider batch, in a batch with 20 finished jobs."""
    worker = stack.start_worker()
    stack.sql("SELECT draftmill.change_batch('night', 'paused')")
    submit(stack, "night", [job("waiting")])
    wait_until(lambda: stack.sql("SELECT FROM draftmill.queue WHERE parked_for = 'pause'"))
    worker.terminate()
    [(job_no,)] = stack.sql(
        "UPDATE draftmill.queue SET parked_for = 'batch_api', "
        "parked_until = now() + interval '1 day' RETURNING job_no"
    )
    stack.sql(
        "SELECT draftmill.change_batch('night', 'running'); DELETE FROM draftmill.batch_change"
    )
    first = planted.plant(stack, 20, batch="night")
    stack.sql(
        (
            "UPDATE draftmill.step SET provider_batch = 'batch_abc', saved_micro_usd = 125000, "
            "action = 'call generator ' || call_no WHERE job_no >= %s AND role = 'generator'"
        ),
        [first],
    )
    return job_no


@pytest.fixture
def worker(stack, parked):
    """Runs only during one test, because it would act on the provider batches of another."""
    started = stack.start_worker()
    wait_until(lambda: stack.sql("SELECT FROM draftmill.v_worker"), what="the worker")
    yield
    started.terminate()


def test_only_calls_that_need_an_operator_count_as_parked(stack, parked):
    def count(change):
        stack.sql(change)
        return stack.sql(
            "SELECT draftmill.count_parked_jobs() + draftmill.count_blocked_batch_calls()",
            role="draftmill_worker",
        )[0][0]

    assert (
        count(
            "INSERT INTO draftmill.provider_batch (provider_batch_no, batch, provider, model,"
            " model_key, n_rows, day, reserved, state) VALUES (1, 'night', 'openai', '{}', 1, 5,"
            " now(), 0, 'running')"
        )
        == 0
    )
    assert count("UPDATE draftmill.provider_batch SET error = 'HTTP 401'") == 5
    assert (
        count(
            "UPDATE draftmill.provider_batch SET state = 'closed', error = null;INSERT INTO"
            " draftmill.batch_call (job_no, step_no, attempt_no, batch, provider, model,"
            f" model_key, bytes, reserved) VALUES ({parked}, 1, 1, 'night', 'openai', '{{}}', 1,"
            " 1, 1)"
        )
        == 0
    )
    assert count("UPDATE draftmill.provider_batch SET rejection = 'no such model'") == 1
    assert count("UPDATE draftmill.provider_batch SET is_queue_full = true") == 0
    assert count("UPDATE draftmill.batch SET state = 'paused', reason = 'budget'") == 1
    assert count("UPDATE draftmill.batch SET state = 'running', reason = null") == 0
    stack.sql("DELETE FROM draftmill.batch_call; DELETE FROM draftmill.provider_batch")


def test_the_commands_name_each_cause(stack, parked):
    set_waits(stack, *CAUSES)
    for words in (["batch"], ["show", str(parked)]):
        text = stack.draftmill(*words, check=False).stdout  # the job lacks its batch_call
        lines = lines_with(text, SINCE)
        assert (
            len(set(lines.splitlines())) == len(CAUSES)
            and DETAIL in text
            and lines.count("1,200") == len(CAUSES)
        )
        golden("\n".join(sorted(lines.splitlines())))
    [batch] = json.loads(stack.draftmill("batch", "--json").stdout)
    assert {wait["waiting_for"] for wait in batch["provider_waits"]} == set(CAUSES)


def test_submit_announces_a_wait_once(stack, parked):
    set_waits(stack, "provider")

    def wait():
        text = submit(stack, "night", [job("waiting")], "--wait", "--timeout", "3").stderr
        return SINCE in text and text

    text = wait_until(wait)
    assert text.count(SINCE) == 1
    golden(lines_with(text, SINCE))


def test_the_pages_show_the_waits_instead_of_an_estimate(stack, parked, worker):
    set_waits(stack, "provider", "error")
    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        for path in ("/batch?name=night", f"/job?no={parked}"):
            page = olga.get(path)
            golden("\n".join(sorted(lines_with(page.text_of("li", ".line"), "UTC").splitlines())))
            assert DETAIL in page.text and "<script>" not in page.html
        golden(lines_with(olga.get("/batches").text_of("td"), "UTC"))
        assert "$2.50" in olga.get("/batch?name=night").text
        assert "batch_abc" in olga.get(f"/job?no={parked + 1}").text


def test_savings_are_reported_and_latency_excludes_provider_batches(stack, parked):
    text = stack.draftmill("report").stdout
    golden(lines_with(text, "$2.50"))
    stack.sql("CALL draftmill.drain_rollup_queue()")
    report = json.loads(stack.draftmill("report", "--json").stdout)
    assert report["spent"]["saved_usd"] == 2.5
    assert [call["role"] for call in report["calls"] if call["p95_ms"] is None] == ["generator"]
    assert "batch_abc" in stack.draftmill("show", "--full", str(parked + 1), check=False).stdout
