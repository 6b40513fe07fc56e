"""The web UI's first page, and spending. Each number is recomputed from the audit trail."""

import collections
import csv
import datetime
import io
import json
import re

import money
import pytest
import recount
from dashboard import assert_costs, assert_links, by_purpose, counts_of, dollars, n_listed
from emails import Emails, reminder, sending
from fixes import FORBID, Month, letter
from golden import golden, without_numbers
from invoices import working
from jobs import QUICK_GROUP, QUICK_MODEL, count, drain, job, send
from patience import avoid_midnight
from planted import end_reviews, plant, sum_all, today
from relay import Relay
from stack import Stack, own_config, wait_until
from ui import WebUI

HOSTILE = '"><b>x'


def day(days_ago):
    return today() - datetime.timedelta(days_ago)


def amounts(text):
    return [dollars(one) for one in re.findall(r"\$[\d,.]*\d", text)]


def downloaded(person, query=""):
    answer = person.get(f"/spending.csv?{query}")
    assert answer.status == 200
    return list(csv.DictReader(io.StringIO(answer.html.lstrip("\ufeff"))))


@pytest.fixture(scope="module")
def planted():
    """Olga, and the jobs of 120 days. The newest are not in the rollups yet. Tests only read."""
    avoid_midnight()
    with Stack() as stack:
        stack.create_database()
        for days_ago, batch in ((120, "first"), (30, HOSTILE), (29, HOSTILE), (8, None), (3, "b")):
            first = plant(stack, 60, days_ago, batch=batch, high_stakes=2, price=30, capped=0.4)
            end_reviews(stack, first, 2, "reject")
        sum_all(stack)
        plant(stack, 40, batch="b", cap="budget", price=30)
        with WebUI(stack, operators=["olga"]) as ui:
            yield ui.person("olga")


def test_the_dashboard_agrees_with_the_tables_and_with_report(planted):
    stack, page = planted.ui.stack, planted.get("/dashboard")
    assert page.text.count("UTC") == 1
    counts = assert_links(planted)
    jobs = recount.finished_jobs(stack)
    recent = [one for one in jobs if one["age"] < 30]
    (critic,) = json.loads(stack.draftmill("report", "--json").stdout)["critic"]["critics"]
    for figure in ("flagged", "changed", "upheld", "failed_check"):
        query = f"figure={figure}&profile=emails&critic=none&since={day(29)}"
        assert counts[query] == critic[figure]["n"]
    assert critic["flagged"]["total"] == len(recent)
    assert critic["failed_check"]["n"] == sum(one["drafts"][0]["n_failed"] for one in recent)
    assert f" of {len(recent)} jobs passed" in planted.get("/quality").text_of("#outcomes")

    waiting = [one for one in jobs if one["outcome"] == "escalated" and not one["verdict"]]
    assert counts["status=needs_review"] == len(waiting) and "120 days" in page.text_of("#needs")
    assert counts["batch=b&status=rejected"] == 2 and counts["batch=b"] == 100
    assert HOSTILE in page.text_of("#batches") and HOSTILE not in page.html

    def usd(some):
        return sum(one["cost_micro_usd"] for one in some) / 1e6

    assert amounts(page.text_of("#batches")) == [
        usd(one for one in jobs if one["batch"] == batch) for batch in ("b", HOSTILE, "first")
    ]
    assert amounts(page.text_of(".big"))[0] == usd(recent)
    this_month = [one for one in jobs if day(one["age"]) >= today().replace(day=1)]
    assert amounts(page.text_of("#spending").split("This month")[1])[0] == usd(this_month)


@pytest.mark.parametrize(
    "query, ages, batch",
    [
        ("", range(30), None),
        ("from={30}&to={8}", range(8, 31), None),
        ("from={29}&to={29}", [29], None),
        ("from={400}", range(401), None),
        ("period=this_week", range(today().weekday() + 1), None),
        ("period=this_month&batch=b", range(today().day), "b"),
        ("batch=%22%3E%3Cb%3Ex", range(401), HOSTILE),
        ("from={3}&to={1}&batch=b&model=writer", [3], "b"),
    ],
)
def test_spending_covers_the_chosen_days(planted, query, ages, batch):
    query = re.sub(r"\{(\d+)\}", lambda found: str(day(int(found[1]))), query)
    expected = {
        key: cost
        for key, cost in assert_costs(planted.ui.stack).items()
        if key[0] in map(day, ages)
        and batch in (None, key[1])
        and ("model" not in query or key[2] == "writer")
    }
    rows = downloaded(planted, query)
    assert [*rows[0]] == ["day", "batch", "model", "purpose", "cost_usd"]
    assert {
        (
            datetime.date.fromisoformat(r["day"]),
            r["batch"] or None,
            r["model"],
            r["purpose"],
        ): round(float(r["cost_usd"]) * 1e6)
        for r in rows
    } == expected

    page = planted.get(f"/spending?{query}")
    assert HOSTILE not in page.html
    assert amounts(page.text_of(".big")) == [sum(expected.values()) / 1e6]
    for place, column in (("#batches", 1), ("#models", 2)):
        totals = collections.Counter()
        for key, cost in expected.items():
            totals[key[column]] += cost / 1e6
        assert amounts(page.text_of(place)) == sorted(totals.values(), reverse=True)
    heights = re.findall(r'<rect class="m\d" y="[\d.]+" width="1" height="([\d.]+)"', page.html)
    assert sum(map(float, heights)) == pytest.approx(sum(expected.values()) / 1e6)


@pytest.mark.parametrize("period", ["week", "month"])
def test_a_manager_can_choose_this_week_or_month(planted, period):
    stack = planted.ui.stack
    n_days = today().weekday() + 1 if period == "week" else today().day
    jobs = [one for one in recount.finished_jobs(stack) if one["age"] < n_days]
    n_needed = sum(one["outcome"] == "escalated" for one in jobs)
    usd = sum(one["cost_micro_usd"] for one in jobs) / 1e6
    share = f"{100 * n_needed / len(jobs):.1f}%"
    pages = {
        name: planted.get(f"/{name}?period=this_{period}")
        for name in ("dashboard", "quality", "spending")
    }
    for name in ("dashboard", "quality"):
        assert f" {n_needed} {share} of {len(jobs)} finished" in pages[name].text_of("#people")
    for name in ("dashboard", "spending"):
        assert pages[name].texts_of("[aria-current=true]") == [f"This {period}"]
        assert amounts(pages[name].text_of(".big"))[0] == usd
    assert f" of {len(jobs)} jobs passed" in pages["quality"].text_of("#outcomes")
    for query, n in counts_of(pages["dashboard"]).items():
        assert n == n_listed(planted, f"/jobs?{query}"), query

    told = json.loads(stack.draftmill("report", "--period", period, "--json").stdout)
    assert (told["first_day"], told["spending"]["usd"]) == (
        str(day(n_days - 1)),
        pytest.approx(usd),
    )
    text = stack.draftmill("report", "--period", period).stdout
    assert f"{n_needed} of {len(jobs)} finished jobs ({share}) needed a person" in text


def test_an_unknown_period_is_the_default_or_an_error(planted):
    for name in ("dashboard", "spending"):
        page = planted.get(f"/{name}?period=soon")
        assert page.texts_of("[aria-current=true]") == ["Last 30 days"]
    for words, status in ((["soon"], 64), (["week", "--alerts"], 64), (["week", "--batch=x"], 65)):
        done = planted.ui.stack.draftmill("report", "--period", *words, check=False)
        assert done.returncode == status, done.stderr


def test_an_empty_or_invalid_period_says_so(planted):
    empty = planted.get("/spending?from=2020-01-01&to=2020-02-01")
    golden(empty.text_of(".lead"))
    assert empty.text.count("UTC") == 1
    assert downloaded(planted, "from=2020-01-01&to=2020-02-01") == []
    for query in ("from=yesterday", "to=2026-02-30", f"from={day(1)}&to={day(2)}"):
        for path in ("/spending", "/spending.csv"):
            assert planted.get(f"{path}?{query}").status == 400, query
    assert planted.get("/spending?from=1970-01-01&to=9999-12-31").status == 200
    assert planted.get("/jobs?since=yesterday").status == 200


def test_only_operators_begin_with_the_dashboard(planted):
    ana = planted.ui.person("ana")
    assert planted.get("/").headers["Location"] == "/dashboard"
    assert ana.get("/").headers["Location"] == "/review"
    for path in ("/dashboard", "/spending", "/spending.csv"):
        assert ana.get(path).status == 403


def test_what_needs_a_person_is_listed_until_it_is_done(own_stack):
    stack = own_stack
    avoid_midnight()
    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")

        def needs():
            return without_numbers("\n".join(olga.get("/dashboard").texts_of(".needs")))

        golden(olga.get("/dashboard").text_of(".lead"))
        for batch in "abcde":
            money.submit(stack, batch, [job(f"{batch}-{i}") for i in range(2)], "--hold")
        money.submit(stack, "poor", [job("poor")], "--budget", "0.000001")
        assert "No worker is running" in needs() and "data-live" in olga.get("/dashboard").html
        assert "2 not started" in olga.get("/dashboard").text_of("#batches")
        send(stack, job("urgent", stakes="high"))
        worker = stack.start_worker()
        wait_until(lambda: count(stack, "outcome") == 11 and "is paused" in needs())
        golden(re.sub(r" [a-e]\b", " BATCH", re.sub(r" The oldest .*?\.", "", needs())))
        assert "2 more batches" in olga.get("/dashboard").text_of("#needs")
        assert assert_links(olga)["batch=poor&status=unfinished"] == 1

        stack.sql("SELECT draftmill.release_batch(b) FROM unnest('{a, b, c, d, e}'::text[]) b")
        stack.draftmill("batch", "cancel", "poor")
        stack.draftmill("withdraw", "urgent")
        wait_until(lambda: "data-live" not in olga.get("/dashboard").html and not needs())
        wait_until(lambda: count(stack, "outcome") == 12)
        worker.terminate()
        golden(olga.get("/dashboard").text_of("#needs"))
        assert assert_links(olga)["batch=poor&status=dropped"] == 1


@pytest.fixture
def billed():
    avoid_midnight()
    with Stack() as stack:
        stack.settings.update(QUICK_GROUP)
        stack.create_database()
        stack.start_broker()
        money.start_billing_model(stack, **QUICK_MODEL)
        stack.config = own_config(stack.folder)
        yield stack


def test_spending_adds_up_to_the_providers_bill(billed):
    stack, m = billed, Month(billed, "a")

    def purposes():
        """Also in the rollups, and after a recount. Each call is rounded up to a micro-USD."""
        costs = assert_costs(stack)
        for statement in (
            "CALL draftmill.drain_rollup_queue()",
            "SELECT draftmill.reset_rollups()",
        ):
            stack.sql(statement)
            assert assert_costs(stack) == costs
        assert 0 <= sum(costs.values()) - money.billed(stack) + 1e-3 <= len(stack.model.ledger())
        return by_purpose(costs)

    m.send(letter("clean"), letter("phrase", phrase=True), letter("tone", "tone"))
    m.work()
    written = purposes()
    assert written.keys() == {"first_drafts", "checking"}

    m.set_footer("Acme GmbH")  # Kept texts are not wasted.
    m.rerun()
    m.work()
    assert purposes() == written
    m.add_check(FORBID)
    m.rerun()
    m.work()
    fixed = purposes()
    assert (fixed - written).keys() == {"fixes"}

    m.add_constraint("Be brief.")
    m.rerun("--from-scratch")
    m.work()
    again = purposes()
    assert (again["replaced"], again["fixes"]) == (sum(written.values()), fixed["fixes"])

    with working(stack):
        stack.draftmill("eval", "--baseline", "a", "--profile", "a", check=False)
    send(stack, job("alone", "tone"))
    stack.model.control("503", count=4)
    drain(stack)
    judge = {"DRAFTMILL_JUDGE_MODEL": "critiquing", "DRAFTMILL_MODELS_CRITIQUING_FAMILY": "other"}
    stack.draftmill("judge", env=judge)
    final = purposes()
    assert final.keys() == again.keys() | {"evaluations", "judge", "probes"}

    total = sum(final.values()) / 1e6
    told = json.loads(stack.draftmill("report", "--json").stdout)
    assert told["spending"]["usd"] == pytest.approx(total)
    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        assert_links(olga)
        assert sum(float(row["cost_usd"]) for row in downloaded(olga)) == pytest.approx(total)
        assert amounts(olga.get("/dashboard").text_of(".big"))[0] == total
        page = olga.get("/spending")
        golden(without_numbers(page.text_of("#purposes")))
        assert {"a", "The judge", "No batch"} < set(page.texts_of("th"))
        [(spent,)] = stack.sql("SELECT spent_usd::float8 FROM draftmill.v_batch WHERE batch = 'a'")
        assert amounts(olga.get("/dashboard").text_of("#batches")) == [spent]


def test_a_text_that_is_kept_for_a_corrected_address_counts_once(billed):
    stack, m = billed, Emails(billed, "a")
    row = reminder("a-1")
    del row["draft"]
    m.write(row)
    with Relay() as relay, sending(stack, relay):
        relay.script = lambda step, session: "550 5.1.1 No such user" if step == "rcpt" else None
        assert m.wait_settled() == {"a-1": "failed"}
    costs = assert_costs(stack)
    row["variables"]["email"] = "right@example.com"
    m.write(row)
    assert count(stack, "v_kept") == 1 and assert_costs(stack) == costs
    with WebUI(stack, operators=["olga"]) as ui:
        counts = assert_links(ui.person("olga"))
    assert [n for query, n in counts.items() if "figure=drafted" in query] == [1]
    assert counts["batch=a"] == counts["batch=a&email=queued"] == 1


def test_unfinished_jobs_count_and_lost_responses_are_told_apart(billed):
    stack = billed
    stack.model.control("hang", of='"severity"')
    send(stack, job("cut", batch="cut"))
    worker = stack.start_worker()
    wait_until(lambda: stack.model.stats()["requests"] == 2)
    assert by_purpose(assert_costs(stack)).keys() == {"unfinished"}
    worker.kill()
    stack.bury(worker)
    stack.model.control("none")
    drain(stack)
    costs = assert_costs(stack)
    assert [key[2] for key in costs if key[3] == "interrupted"] == ["gpt-6-luna"]
    total = sum(costs.values())
    assert total - by_purpose(costs)["interrupted"] - 2 <= money.billed(stack) <= total
