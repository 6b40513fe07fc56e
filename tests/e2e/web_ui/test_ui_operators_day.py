"""After each step of an operator's day, her open pages agree with the database and the commands.

PICTURES=FOLDER saves screenshots."""

import collections
import contextlib
import json
import os
import pathlib
import urllib.parse
from collections.abc import Iterator
from typing import Any

import dashboard
import pytest
import reviews
from browser import Browser, Tab
from exports import Export, as_csv, export_stack, invoice
from patience import avoid_midnight, wait_until
from stack import HELD_MS, Stack
from ui import WebUI, proxy_headers

OUTCOMES = "[...document.querySelectorAll('a.num.push')].map(a => [a.search, Number(a.innerText)])"
TOO_WIDE = """
document.querySelectorAll('details:not(.popover)').forEach(one => one.open = true);
[...document.querySelectorAll('html, main *:not(select, option, input, .sr-only)')]
    .filter(one => one.innerText?.includes('export_export'))
    .filter(one => one.scrollWidth > one.clientWidth + 1)
    .map(one => one.cloneNode().outerHTML)"""
GOLD = {"stakes_rules": [{"variable": "owner", "one_of": ["gold"], "stakes": "high"}]}


@pytest.fixture(scope="module")
def stack() -> Iterator[Stack]:
    avoid_midnight()
    with export_stack() as started:
        yield started


@pytest.fixture(scope="module")
def ui(stack: Stack) -> Iterator[WebUI]:
    with WebUI(stack, operators=["olga"]) as started:
        yield started


@pytest.fixture(scope="module")
def browser(stack: Stack) -> Iterator[Browser]:
    with Browser(stack.folder) as started:
        yield started


@pytest.fixture
def tab(browser: Browser) -> Iterator[Tab]:
    opened = browser.tab(headers=proxy_headers("olga"))
    yield opened
    browser.close_tabs()
    assert not opened.events("Runtime.exceptionThrown")


def press(tab: Tab, selector: str) -> None:
    with tab.loading(guard_ms=0):
        tab.value(f"document.querySelector({json.dumps(selector)}).click()")


def upload(tab: Tab, ui: WebUI, m: Export, path: pathlib.Path, rows: list[Any]) -> None:
    """Starts a batch that is named after its file."""
    path.write_text(as_csv(rows))
    tab.open(f"{ui.url}/new-batch?profile={m.name}", guard_ms=0)
    field = tab.call("Runtime.evaluate", expression="document.querySelector('[type=file]')")
    tab.call("DOM.setFileInputFiles", files=[str(path)], objectId=field["result"]["objectId"])
    press(tab, "main button.primary")
    press(tab, "#start button.primary")


def save_pictures(tab: Tab, name: str) -> None:
    for width in (390, 1280) if "PICTURES" in os.environ else ():
        tab.resize(width, 1300)
        tab.screenshot(f"{os.environ['PICTURES']}/{name}-{width}.png")


def assert_agrees(tab: Tab, ui: WebUI, name: str, n_needed: int, **expected: int) -> None:
    stack, olga, quoted = ui.stack, ui.person("olga"), urllib.parse.quote(name)
    query = "SELECT status, count(*) FROM draftmill.v_job_list WHERE batch = %s GROUP BY 1"
    wait_until(lambda: dict(stack.sql(query, [name])) == expected, what=str(expected))
    states = collections.Counter(expected)
    tab.open(f"{ui.url}/batch?name={quoted}", guard_ms=0)
    outcomes: collections.Counter[str] = collections.Counter()
    for link, n in tab.value(OUTCOMES):
        outcomes[link.partition("&status=")[2] or "good"] += n
    others = {state: n for state, n in expected.items() if state not in ("released", "held")}
    assert outcomes == collections.Counter(others, good=states["released"] + states["held"])
    for link, n in dashboard.counts_of(olga.get(f"/batch?name={quoted}")).items():
        assert n == dashboard.n_listed(olga, f"/jobs?{link}"), link
    if states["released"]:
        assert tab.text(".stats dt") == "Released"
        assert tab.text(".stats .big") == str(states["released"])

    report = json.loads(stack.draftmill("report", "--batch", name, "--json").stdout)
    for state in ("released", "held", "needs_review", "rejected"):
        assert report[f"n_{state}"] == states[state], state
    assert report["needed_person"]["n"] == int(tab.text("#people .big")) == n_needed
    is_listed = name in olga.get("/batches?show=needs-attention").text
    assert is_listed == bool(states["held"] or states["needs_review"] or queued(stack, name))
    dashboard.assert_links(olga)


def queued(stack: Stack, name: str) -> bool:
    """Queued emails need attention here, because no sender is running."""
    query = "SELECT FROM draftmill.v_email WHERE batch = %s AND state = 'queued'"
    return bool(stack.sql(query, [name]))


def test_a_day_from_the_upload_to_the_cancellation(
    stack: Stack, ui: WebUI, tab: Tab, tmp_path: pathlib.Path
) -> None:
    m, name = Export(stack, "day", hold=True, **GOLD), 'Überfällig "督促"'
    rows = [*map(invoice, "abcdef"), *(invoice(id, owner="gold") for id in "wxyz")]

    def submit(rows: list[Any], batch: str = name) -> None:
        words = ["submit", "--profile", m.name, "--batch", batch, "--budget", "5", str(path)]
        path.write_text(as_csv(rows))
        stack.draftmill(*words)
        m.settle()

    path = tmp_path / f"{name}.csv"
    upload(tab, ui, m, path, rows)
    assert_agrees(tab, ui, name, 4, held=6, needs_review=4)
    m.decide("w")
    m.decide("x")
    m.decide("y", "reject")
    stack.draftmill("withdraw", "a")
    assert_agrees(tab, ui, name, 4, held=7, needs_review=1, rejected=1, withdrawn=1)
    submit([invoice("b", amount="45"), invoice("c", status="paid"), invoice("d")])
    others = dict(rejected=1, canceled=1)
    assert_agrees(tab, ui, name, 4, held=6, needs_review=1, withdrawn=1, **others)

    stack.draftmill("batch", "release", name)
    stack.draftmill("withdraw", "w")
    stack.draftmill("withdraw", "b")
    assert_agrees(tab, ui, name, 4, released=4, needs_review=1, withdrawn=3, **others)
    submit([invoice("d", status="paid"), invoice("no", to="e", opted_out="yes"), invoice("f")], "b")
    assert_agrees(tab, ui, name, 5, released=3, needs_review=2, withdrawn=3, **others)
    assert "1 email stopped" in tab.text(".stats")
    save_pictures(tab, "released")

    downloads = tmp_path / "downloads"
    options = dict(behavior="allow", downloadPath=str(downloads), browserContextId=tab.context)
    tab.browser.call("Browser.setDownloadBehavior", **options)
    tab.value("document.querySelector('#downloads a').click()")
    wait_until((downloads / "Überfällig '督促'.csv").exists)

    tab.value("""document.querySelector("[action='/batch/cancel']").parentNode.open = true""")
    assert "3 released outputs stay" in tab.text("[action='/batch/cancel']")
    press(tab, "[action='/batch/cancel'] button")
    tab.wait("!document.querySelector('main[data-live]')")
    assert "3 released outputs stay" in tab.text("#next")
    assert_agrees(tab, ui, name, 5, released=3, closed=2, withdrawn=3, **others)
    assert "3 emails stopped" in tab.text(".stats")
    assert "3 released outputs" in stack.draftmill("batch", "cancel", name).stdout
    save_pictures(tab, "canceled")
    for page in ("batches", "dashboard?period=this_week", "quality", "spending"):
        tab.open(f"{ui.url}/{page}", guard_ms=0)
        save_pictures(tab, page.partition("?")[0])


def test_a_batch_that_is_canceled_on_hold_has_no_good_outcome(
    stack: Stack, ui: WebUI, tab: Tab
) -> None:
    m = Export(stack, "never", hold=True, **GOLD)
    m.submit("may", [*map(invoice, ["n1", "n2", "n3"]), invoice("n4", owner="gold")])
    m.decide("n4")
    m.submit("june", [invoice("n5", to="n1", opted_out="yes")])
    assert_agrees(tab, ui, m.batch("may"), 2, held=3, needs_review=1)
    press(tab, "[action='/batch/cancel'] button")
    assert_agrees(tab, ui, m.batch("may"), 2, withdrawn=3, closed=1)
    assert "Nothing was released" in tab.text("#next")


def test_a_job_that_was_sent_back_is_counted_while_it_runs(
    stack: Stack, ui: WebUI, tab: Tab
) -> None:
    m = Export(stack, "back", send=None, **GOLD)
    m.submit("may", [invoice("b1"), invoice("b2", owner="gold")])
    stack.model.control(latency_ms=HELD_MS)
    reviews.decide(stack, reviews.review_of(stack, "b2"), "revise", note="Be warmer.")
    wait_until(lambda: stack.model.stats()["in_flight"])
    tab.open(f"{ui.url}/batch?name={m.batch('may')}", guard_ms=0)
    assert [n for link, n in tab.value(OUTCOMES) if "unfinished" in link] == [1]
    stack.model.control(latency_ms=-1)
    tab.wait_text("#next", "1 job needs review")
    assert_agrees(tab, ui, m.batch("may"), 1, released=1, needs_review=1)


def test_open_reviews_need_attention_after_the_release(stack: Stack, ui: WebUI) -> None:
    m = Export(stack, "attention", hold=True, send=None, **GOLD)
    m.submit("may", [invoice("plain"), invoice("large", owner="gold")])
    m.release("may")
    assert m.batch("may") in ui.person("olga").get("/batches?show=needs-attention").text
    m.decide("large")
    assert m.batch("may") not in ui.person("olga").get("/batches?show=needs-attention").text


def test_a_page_in_use_stays_current_and_keeps_what_was_opened_or_typed(
    stack: Stack, ui: WebUI, tab: Tab, tmp_path: pathlib.Path
) -> None:
    m = Export(stack, "in-use", hold=True)
    budget = "document.querySelector('[action=\"/batch/budget\"] [name=budget]')"
    with contextlib.closing(stack.connect()) as lock:  # keeps the jobs from ending
        lock.cursor().execute("BEGIN; LOCK draftmill.outcome IN SHARE MODE")
        upload(tab, ui, m, tmp_path / "in-use.csv", [invoice("a"), invoice("b", status="paid")])
        assert "Running" in tab.text("h1")
        tab.value(f"document.querySelector('#uploaded details').open = true; {budget}.value = 77")
        tab.value(f"{budget}.closest('details').open = true; {budget}.focus()")
        tab.value("getSelection().selectAllChildren(document.querySelector('#uploaded h2'))")
        refused = tab.browser.tab(headers=proxy_headers("olga"))
        refused.open(tab.value("location.href"), guard_ms=0)
        with refused.loading(guard_ms=0):
            refused.value(f"{budget}.value = ''; {budget}.form.submit()")
        lock.cursor().execute("COMMIT")
    for one in (tab, refused):
        one.wait_text("h1", "On hold")
    assert tab.value("document.querySelector('#uploaded details').open")
    assert tab.value(f"{budget}.checkVisibility() && {budget}.value") == "77"
    assert tab.value("getSelection().toString()") == tab.text("#uploaded h2")
    assert refused.text("[role=alert]")
    shown = tab.text("main")
    tab.reload()
    tab.value(
        f"document.querySelector('#uploaded details').open = {budget}.closest('details').open = 1"
    )
    assert tab.text("main") == shown


def test_a_long_batch_name_wraps_on_a_phone(stack: Stack, ui: WebUI, tab: Tab) -> None:
    m, olga = Export(stack, "long", hold=True, **GOLD), ui.person("olga")
    north, south = (f"{region}_overdue_invoices_{'export_' * 8}2027" for region in "ns")
    first = [invoice("a"), invoice("b"), invoice("c", owner="gold"), invoice("d", due="?")]
    m.submit(north, first, status=65)
    m.submit(south, [invoice("s")])
    name, rows = m.batch(north), as_csv([invoice("a", amount="45")])
    ((no,),) = stack.sql("SELECT job_no FROM draftmill.job WHERE batch = %s AND id = 'c'", [name])

    def preview(batch: str) -> str:
        page = olga.follow(olga.upload(rows, f"{batch}.csv", profile=m.name, name=batch))
        return f"/new-batch/preview?upload={page.form['upload']}"

    paths = [preview(name), preview(f"{name}_new"), f"/review/{no}", f"/job?no={no}"]
    paths += [f"/{page}?name={name}" for page in ("batch", "batch/release", "new-batch", "rerun")]
    paths += [f"/{page}?batch={name}" for page in ("jobs", "read", "spending", "quality")]
    paths += ["/batches", "/dashboard", "/spending", f"/jobs?batch={name}&status=invalid"]
    too_wide = {}
    for n, path in enumerate(paths):
        tab.open(ui.url + path, guard_ms=0)
        assert tab.value("performance.getEntriesByType('navigation')[0].responseStatus") == 200
        save_pictures(tab, f"long-{n}")
        tab.resize(390, 844)
        if found := tab.value(TOO_WIDE):
            too_wide[path] = found
    assert not too_wide, json.dumps(too_wide, indent=1)
