"""A worker without an API key exits, or parks the jobs that need it with --wait-for-keys."""

import json

import pytest
import verify
from golden import golden
from jobs import count, ends, events, job, wait_ended
from stack import HELD_MS, own_config, replace_in, wait_until
from ui import WebUI

N_JOBS = 30
CSV = (
    "id,invoice_no,customer,email,language,amount_cents,currency,due_date,pay_url\n"
    "upload-1,INV-7,Jonas Albrecht,jonas@example.net,de,124900,eur,2026-12-01,"
    "https://pay.example.com/7c1e\n"
)


@pytest.fixture
def stack(own_stack):
    """The tests count all jobs and calls, and leave parked jobs."""
    return own_stack


@pytest.fixture(autouse=True)
def key(stack):
    """No command gets the key unless a test passes this environment."""
    return {"OPENAI_API_KEY": stack.settings.pop("OPENAI_API_KEY")}


def submit(stack, batch, n, *words):
    lines = "".join(json.dumps(job(f"{batch}-{i}")) + "\n" for i in range(n))
    return stack.draftmill(
        "submit",
        "--profile",
        "customer-letter",
        "--batch",
        batch,
        *words,
        "-",
        input=lines,
        check=not words,
        env={"TEST_SPEEDUP": "20"},
    )


def waits(stack, batch):
    return stack.sql(
        "SELECT waiting_for, n_jobs, missing_keys FROM draftmill.v_batch_wait WHERE batch = %s",
        [batch],
    )


def test_a_worker_exits_without_the_option(stack):
    done = stack.draftmill("worker", check=False)
    assert done.returncode == 78 and "OPENAI_API_KEY" in done.stderr


def test_jobs_wait_for_a_restart_with_the_key(stack, key):
    worker = stack.start_worker("--wait-for-keys")
    submit(stack, "may", N_JOBS)
    wait_until(lambda: waits(stack, "may") == [("api_key", N_JOBS, "OPENAI_API_KEY")])
    assert [line["variable"] for line in events(worker, "api_key_missing")] == ["OPENAI_API_KEY"]
    assert (
        json.loads(stack.draftmill("batch", "--json").stdout)[0]["missing_keys"] == "OPENAI_API_KEY"
    )
    waiting = submit(stack, "may", N_JOBS, "--wait", "--timeout", "2").stderr
    told = [
        next(line for line in text.splitlines() if "OPENAI_API_KEY" in line)
        for text in (
            waiting,
            stack.draftmill("batch").stdout,
            stack.draftmill("show", "may-0", check=False).stdout,
        )
    ]

    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        preview = olga.follow(olga.upload(CSV, profile="payment-reminder", file_name="june.csv"))
        olga.follow(olga.post("/new-batch/start", preview, budget="7", hold="on"))
        wait_until(lambda: waits(stack, "june") == [("api_key", 1, "OPENAI_API_KEY")])
        notice = olga.get("/batch?name=june").text_of("#missing-keys")
        assert "OPENAI_API_KEY" in notice
        golden("\n".join([*told, notice]))
        assert worker.terminate() == 0

        # An empty variable is as good as none.
        worker = stack.start_worker("--wait-for-keys", env={"OPENAI_API_KEY": ""})
        wait_until(lambda: events(worker, "worker_ready"))
        wait_until(lambda: waits(stack, "may") == [("api_key", N_JOBS, "OPENAI_API_KEY")])
        assert worker.terminate() == 0
        assert not ends(stack) and not stack.model.ledger() and count(stack, "attempt") == 0

        # Jobs that stay parked for lack of room no longer ask for the key.
        stack.model.control(latency_ms=HELD_MS)
        worker = stack.start_worker("--wait-for-keys", "--worker.max_in_flight", "2", env=key)
        wait_until(lambda: events(worker, "worker_ready"))
        assert count(stack, "queue WHERE parked_for = 'api_key'") > 0
        assert not olga.get("/batch?name=may").texts_of("#missing-keys")
        assert "OPENAI_API_KEY" not in stack.draftmill("batch").stdout
        assert not events(worker, "api_key_missing")
    stack.model.control(latency_ms=0)
    wait_ended(stack, "upload-1", *(f"may-{i}" for i in range(N_JOBS)))
    assert set(ends(stack, "may-").values()) == {("passed", "no_issues")}
    assert worker.terminate() == 0
    verify.everything(stack)


def test_no_draft_is_bought_while_the_critic_lacks_its_key(stack, key):
    stack.config = own_config(stack.folder)
    replace_in(
        f"{stack.folder}/config/profiles/customer-letter.yaml",
        "critic: critiquing",
        "critic: critiquing-gemini",
    )
    worker = stack.start_worker("--wait-for-keys", env=key)
    submit(stack, "july", 1)
    wait_until(lambda: waits(stack, "july") == [("api_key", 1, "GEMINI_API_KEY")])
    assert [line["variable"] for line in events(worker, "api_key_missing")] == ["GEMINI_API_KEY"]
    assert count(stack, "attempt") == 0
