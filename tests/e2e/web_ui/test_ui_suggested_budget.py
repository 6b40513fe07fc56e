"""The web UI's budgets allow for the calls that a crash interrupts."""

import json
import re

import pytest
from jobs import QUICK_GROUP, job
from stack import HELD_MS, wait_until
from ui import WebUI, suggested_budget

IN_FLIGHT = ("--worker.max_in_flight", "32")  # as under `draftmill local`
N_JOBS, N_CRASHES = 200, 3


def start(olga, name, n):
    """Uploads `n` rows, and accepts the suggested budget."""
    header = "id,invoice_no,customer,email,language,amount_cents,currency,due_date,pay_url\n"
    rows = header + "".join(
        f"{name}-{i},INV-7,Dana"
        " Miller,dana@example.net,en,124900,usd,2026-12-01,https://pay.example.com/7c1e\n"
        for i in range(n)
    )
    page = olga.follow(olga.upload(rows, profile="payment-reminder", name=name))
    assert olga.post("/new-batch/start", page, budget=suggested_budget(page)).status == 303


def status(stack, name):
    return stack.sql(
        "SELECT state, n_done, spent_usd::float8 FROM draftmill.v_batch WHERE batch = %s", [name]
    )[0]


def test_the_suggested_budget_survives_crashes_and_the_projection_ignores_them(stack):
    stack.settings.update(QUICK_GROUP)
    stack.model.control(latency_ms=0)
    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        worker = stack.start_worker(*IN_FLIGHT)
        start(olga, "history", 10)
        wait_until(lambda: status(stack, "history")[1] == 10)
        job_usd = status(stack, "history")[2] / 10

        stack.model.control(latency_ms=HELD_MS)
        start(olga, "may", N_JOBS)
        for i in range(N_CRASHES):
            wait_until(lambda: stack.model.stats()["in_flight"] >= 32)
            worker.kill()
            stack.bury(worker)
            wait_until(lambda: stack.model.stats()["in_flight"] == 0)
            if i == N_CRASHES - 1:
                stack.model.control(latency_ms=0)
            worker = stack.start_worker(*IN_FLIGHT)
        wait_until(
            lambda: status(stack, "may")[1] == N_JOBS or status(stack, "may")[0] != "running"
        )
        state, _, spent_usd = status(stack, "may")
        assert state == "running" and spent_usd > 2 * N_JOBS * job_usd
        assert worker.terminate() == 0

        # As many jobs again, with nothing left of the budget.
        jobs = "".join(json.dumps(job(f"more-{i}")) + "\n" for i in range(N_JOBS))
        stack.draftmill("submit", "--profile", "customer-letter", "--batch", "may", "-", input=jobs)
        stack.sql(
            (
                "SELECT draftmill.change_batch('may', null, %s), draftmill.pause_batch('may',"
                " 'budget')"
            ),
            [round(spent_usd * 1e6)],
        )
        (named,) = re.findall(r"A budget of \$([\d.]+)", olga.get("/batch?name=may").text)
        assert float(named) - spent_usd == pytest.approx(1.5 * N_JOBS * job_usd, rel=0.1)
