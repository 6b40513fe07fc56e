"""Estimates follow the file's own prompts, and what is said about a budget comes true."""

import json
import re

import pytest
from browser import Browser
from jobs import job
from money import spent, submit
from stack import wait_until
from ui import WebUI, proxy_headers, suggested_budget

FACTOR, PAUSED = 1.5, 3
REPORT = "Write a report from the data and the sources. Show a list of records as a table."


@pytest.fixture(scope="module")
def stack(stack):
    stack.model.control(latency_ms=0)
    stack.start_worker()
    return stack


def reports(name, *sizes_kb, sentence="The trains ran on time. "):
    return [
        {
            "id": f"{name}-{i}",
            "profile": "document",
            "task": REPORT,
            "sources": [{"id": "S1", "text": sentence * (kb * 1000 // len(sentence.encode()))}],
        }
        for i, kb in enumerate(sizes_kb)
    ]


def letters(name, n):
    return [job(f"{name}-{i}", "tone" if i % 4 == 0 else "clean") for i in range(n)]


def forecast(stack, batch, jobs, *words):
    return json.loads(submit(stack, batch, jobs, "--dry-run", "--json", *words).stdout)["forecast"]


def status(stack, batch):
    query = "SELECT state, n_done, n_jobs FROM draftmill.v_batch WHERE batch = %s"
    return stack.sql(query, [batch])[0]


def assert_close(what, estimate, cost):
    print(f"{what}: estimated {estimate}, cost {cost}, ratio {estimate / cost:.2f}")
    assert cost / FACTOR <= estimate <= cost * FACTOR


def wait_finished(stack, batch, n):
    wait_until(lambda: status(stack, batch)[0] == "paused" or status(stack, batch)[1] == n)
    assert status(stack, batch) == ("running", n, n)


def test_an_estimate_takes_only_rates_from_files_of_another_size(stack):
    assert submit(stack, "small", reports("small", *[2] * 10), "--wait").returncode in (0, 1)
    for name, jobs in {
        "large": reports("large", *[120] * 4),
        "small-again": reports("small-again", *[2] * 10),
        "mixed": reports("mixed", 1, 60, 1, 5, 1, 120, 20),
        "japanese": reports("japanese", 60, 60, sentence="列車は定刻に運行した。"),
    }.items():
        estimate = forecast(stack, name, jobs)["expected_usd"]
        submit(stack, name, jobs, "--wait")
        assert_close(name, estimate, spent(stack, name) / 1e6)


def test_a_rare_large_job_counts(stack):
    def expected(*sizes_kb):
        return forecast(stack, "rare", reports("rare", *sizes_kb))["expected_usd"]

    small = [1] * 150
    assert expected(*small, 120) == pytest.approx(expected(*small) + expected(120), rel=0.01)


@pytest.mark.parametrize(
    "name, make, budget",
    [
        ("none", lambda name: letters(name, 40), "0.03"),
        ("half", lambda name: letters(name, 40), "0.11"),
        ("sizes", lambda name: reports(name, *[2, 100] * 6), "1.00"),
    ],
)
def test_a_budget_covers_what_was_said_and_the_named_one_finishes(stack, name, make, budget):
    submit(stack, f"before-{name}", make(f"before-{name}")[:12], "--wait")
    jobs = make(name)
    n_covered = forecast(stack, name, jobs, "--budget", budget)["covered_jobs"]
    done = submit(stack, name, jobs, "--budget", budget, "--wait")
    assert done.returncode == PAUSED and f"covers about {n_covered} of {len(jobs)}" in done.stderr
    print(f"{name}: said {n_covered}, finished {status(stack, name)[1]}")
    assert status(stack, name)[1] == pytest.approx(n_covered, rel=0.25, abs=1)
    assert spent(stack, name) <= float(budget) * 1e6

    advice = rf"draftmill batch budget '{name}' (\d+\.\d\d)"
    named = re.search(advice, done.stderr)[1]
    assert re.search(advice, stack.draftmill("batch").stdout)
    stack.draftmill("batch", "budget", name, named)
    wait_finished(stack, name, len(jobs))
    print(f"{name}: named {named}, spent {spent(stack, name) / 1e6}")


def test_a_budget_below_the_spending_is_refused(stack):
    submit(stack, "paid", letters("paid", 8), "--budget", "1", "--wait")
    for done in (
        stack.draftmill("batch", "budget", "paid", "0.001", check=False),
        submit(stack, "paid", letters("more", 1), "--budget", "0.001"),
        submit(stack, "paid", letters("more", 1), "--budget", "0.001", "--dry-run"),
    ):
        assert done.returncode != 0 and "has already spent more" in done.stderr
    assert stack.sql("SELECT budget FROM draftmill.batch WHERE batch = 'paid'") == [(1_000_000,)]
    stack.draftmill("batch", "budget", "paid", re.search(r"\$([\d.]+)", done.stderr)[1])


def test_the_daily_cap_must_hold_a_reserve(own_stack):
    def with_cap(usd):
        return forecast(own_stack, "cap", letters("cap", 40), f"--spend.daily_cap_usd={usd}")

    ample = with_cap(1)
    assert "days" not in ample and with_cap(0.03)["exceeds_daily_cap"]
    assert with_cap(round(ample["reserve_usd"] + ample["expected_usd"] / 2.5, 3))["days"] == 3


def test_the_pages_say_the_same(stack, tmp_path):
    rows = "id,invoice_no,customer,email,language,amount_cents,currency,due_date,pay_url\n"
    rows += "".join(
        f"ui-{i},INV-{i},Dana,d{i}@example.net,en,124900,usd,2026-12-01,https://pay.example.com/7\n"
        for i in range(20)
    )
    with WebUI(stack, operators=["olga"]) as ui, Browser(tmp_path) as browser:
        olga = ui.person("olga")
        page = olga.follow(olga.upload(rows, profile="payment-reminder", name="ui"))
        assert float(suggested_budget(page)) > 0.10
        page = olga.post("/new-batch/start", page, budget="0.03")
        assert "covers about 0 of 20 jobs" in page.text
        assert olga.post("/new-batch/start", page, budget="0.03").status == 303
        wait_until(lambda: status(stack, "ui")[0] == "paused")

        tab = browser.tab(headers=proxy_headers("olga"))
        tab.open(f"{ui.url}/batch?name=ui")
        named = re.search(r"A budget of \$(\S+) would finish", tab.text("main"))[1]
        assert re.search(r"\$0\.00\s+of \$0\.03\b", tab.text(".stats"))
        assert tab.value("document.querySelector('[name=budget]').value") == named
        tab.click("summary.primary")
        with tab.loading():
            tab.click("[action='/batch/budget'] button")
        wait_finished(stack, "ui", 20)

        page = olga.post("/batch/budget", olga.get("/batch?name=ui"), budget="0.001")
        assert "has already spent more" in page.text
