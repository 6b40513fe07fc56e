"""A team lead's whole path in Chromium, and then every page that it leads to.

The tests share the batches that the fixtures create. They find the pages by following links, so a
new page is checked as soon as another one links to it."""

import contextlib
import csv
import io
import json
import pathlib
import subprocess
import urllib.parse

import pytest
from browser import GUARD_MS, Browser
from patience import avoid_midnight, wait_until
from reviews import set_undo_seconds, wait_settled
from stack import BUILD, ROOT
from ui import WebUI, proxy_headers

PAGES = {
    "/batches",
    "/batch",
    "/batch/release",
    "/new-batch",
    "/new-batch/preview",
    "/compare",
    "/rerun",
    "/jobs",
    "/job",
    "/review",
    "/spot-check",
    "/read",
    "/sample",
    "/dashboard",
    "/spending",
    "/quality",
}
MARKUP = (
    "<script>hit=1</script> \"><img src=x onerror=hit=1> ' onfocus='hit=1 "
    "</textarea></title><svg onload=hit=1> {{token}}{who} &lt;<!--"
)
PROFILE = "payment-reminder"


def invoices(n, prefix):
    """Returns rows of the demo's file. Only the last one needs review because of its tier."""
    with open(f"{ROOT}/config/profiles/{PROFILE}/invoices.csv", encoding="utf-8") as file:
        rows = [{**row, "id": prefix + row["id"], "tier": "team"} for row in csv.DictReader(file)]
    return [*rows[: n - 1], {**rows[0], "id": f"{prefix}large", "tier": "enterprise"}]


class Lead:
    """Uses the pages as a person does, by clicking on what is visible."""

    def __init__(self, ui, browser, name):
        self.url, self.tab = ui.url, browser.tab(headers=proxy_headers(name))

    def open(self, path):
        self.tab.open(self.url + path, guard_ms=0)

    def open_batch(self, name):
        self.open("/batch?" + urllib.parse.urlencode({"name": name}))

    def press(self, selector):
        assert self.tab.value(f"""{{
            document.querySelector('[data-pressed]')?.removeAttribute('data-pressed');
            const found = [...document.querySelectorAll({json.dumps(selector)})].find(one =>
                one.checkVisibility());
            found?.scrollIntoView({{block: 'center'}});
            found?.toggleAttribute('data-pressed') }}"""), (selector, self.tab.text("body"))
        self.tab.wait(f"performance.now() > {self.tab.value('performance.now()') + GUARD_MS}")
        self.tab.click("[data-pressed]")

    def follow(self, selector):
        with self.tab.loading(guard_ms=0):
            self.press(selector)

    def unfold(self, action):
        self.press(f"summary:has(+ [action='{action}'])")

    def submit(self, action):
        self.follow(f"[action='{action}'] .primary")

    def fill(self, selector, text):
        self.tab.value(f"document.querySelector({json.dumps(selector)}).value = {json.dumps(text)}")

    def preview(self, batch, file_name, rows):
        self.open("/batches")
        self.follow("[href='/new-batch']")
        self.press(f"[name=profile][value={PROFILE}]")
        self.fill("[name=name]", batch)
        self.upload(file_name, rows)

    def upload(self, file_name, rows):
        text = io.StringIO()
        csv.writer(text).writerows([rows[0].keys(), *(row.values() for row in rows)])
        self.tab.value(f"""{{
            const chosen = new DataTransfer();
            chosen.items.add(new File([{json.dumps(text.getvalue())}], {json.dumps(file_name)}));
            document.querySelector('[type=file]').files = chosen.files }}""")
        self.submit("/new-batch")

    def start_held(self, n_jobs):
        self.tab.value("document.querySelector('[name=hold]').checked = true")
        self.fill("[name=budget]", "5")
        assert f" {n_jobs} " in self.tab.text("[action='/new-batch/start'] .primary")
        self.submit("/new-batch/start")
        assert self.tab.value("location.pathname") == "/batch", self.tab.text("main")

    def links(self):
        return self.tab.value(
            "[...document.querySelectorAll('a[href]:not([download])')]"
            ".filter(a => a.origin == origin).map(a => a.pathname + a.search)"
        )

    def crawl(self, *paths):
        """Opens one page for each path and set of parameter names, and yields its address."""
        waiting, seen = list(paths), set()
        while waiting:
            link = waiting.pop(0)
            parts = urllib.parse.urlsplit(link)
            kind = (parts.path.rstrip("0123456789"), *urllib.parse.parse_qs(parts.query))
            if "." not in parts.path and (link in paths and link not in seen or kind not in seen):
                seen |= {kind, link}
                self.open(link)
                waiting += self.links()
                yield link


@contextlib.contextmanager
def ui_with_worker(stack):
    avoid_midnight()
    set_undo_seconds(stack, 0)
    stack.start_worker()
    with WebUI(stack, operators=["olga", "mallory"]) as started:
        yield started


@pytest.fixture(scope="module")
def ui(stack):
    with ui_with_worker(stack) as started:
        yield started


@pytest.fixture
def own_ui(own_stack):
    with ui_with_worker(own_stack) as started:
        yield started


@pytest.fixture(scope="module")
def browser(stack):
    with Browser(stack.folder) as started:
        yield started


def wait_finished(stack, batch, n_jobs):
    wait_until(
        lambda: stack.sql(
            "SELECT count(*) FROM draftmill.job JOIN draftmill.outcome USING "
            "(job_no) WHERE batch LIKE %s",
            [batch],
        )[0][0]
        >= n_jobs
    )
    wait_settled(stack)


def jobs_in(stack, batch, state):
    return [
        number
        for number, in stack.sql(
            "SELECT job_no FROM draftmill.v_job_status WHERE "
            "batch = %s AND state = %s ORDER BY 1",
            [batch, state],
        )
    ]


@pytest.fixture(scope="module")
def downloaded(stack, ui, browser):
    """Takes the batch `may` from its file to its download, and returns the downloaded rows."""
    olga = Lead(ui, browser, "olga")
    olga.preview("may", "may.csv", invoices(6, "may-"))
    olga.start_held(6)
    wait_finished(stack, "may", 6)
    assert jobs_in(stack, "may", "released") == []

    olga.open_batch("may")
    olga.follow("[href='/review?batch=may']")
    assert int(olga.tab.value("document.querySelector('main').dataset.job")) in jobs_in(
        stack, "may", "needs_review"
    )
    olga.open_batch("may")
    olga.follow("[action='/batch/spot-check'] button")
    while olga.tab.value("Boolean(document.querySelector('[value=fine]'))"):
        olga.follow("[value=fine]")
    olga.open_batch("may")
    olga.follow("[href^='/batch/release?']")
    olga.submit("/batch/release")
    wait_until(lambda: not jobs_in(stack, "may", "held"))

    folder = pathlib.Path(stack.folder, "downloads")
    browser.call(
        "Browser.setDownloadBehavior",
        behavior="allow",
        downloadPath=str(folder),
        browserContextId=olga.tab.context,
    )
    olga.open_batch("may")
    olga.press("#downloads summary")
    olga.press("[href^='/jobs.csv']")
    (path,) = wait_until(lambda: list(folder.glob("*.csv")))
    return list(csv.DictReader(io.StringIO(path.read_text(encoding="utf-8-sig"))))


@pytest.fixture(scope="module")
def evaluation(stack, ui, browser, downloaded):
    olga = Lead(ui, browser, "olga")
    olga.open_batch("may")
    olga.unfold("/evaluate")
    olga.fill("[action='/evaluate'] [name=profile]", PROFILE)
    olga.fill("[action='/evaluate'] [name=sample]", "3")
    olga.fill("[action='/evaluate'] [name=budget]", "5")
    olga.submit("/evaluate")
    assert olga.tab.value("location.pathname") == "/compare", olga.tab.text("main")
    wait_finished(stack, "eval:%", 3)
    return olga.tab.value("location.pathname + location.search")


def test_a_csv_file_becomes_a_checked_released_and_downloaded_batch(stack, downloaded):
    released = dict(
        stack.sql(
            "SELECT id, fields ->> 'body' FROM draftmill.v_output "
            "WHERE batch = 'may' AND text IS NOT NULL"
        )
    )
    assert released and "may-large" not in released
    assert {row["id"]: row["body"] for row in downloaded} == released
    assert stack.sql(
        "SELECT check_state, n_checked, is_override, actor, login FROM "
        "draftmill.batch_release WHERE batch = 'may'"
    ) == [("met", len(released), False, "olga", "draftmill_operator")]


def test_an_evaluation_starts_from_the_batch_page(stack, evaluation):
    assert stack.sql("SELECT baseline, profile FROM draftmill.evaluation") == [("may", PROFILE)]


def test_a_rerun_starts_from_the_batch_page(stack, ui, browser):
    olga = Lead(ui, browser, "olga")
    olga.preview("july", "july.csv", invoices(2, "july-"))
    olga.start_held(2)
    wait_finished(stack, "july", 2)
    n_reviews = len(jobs_in(stack, "july", "needs_review"))
    olga.open_batch("july")
    olga.follow("[href^='/rerun?']")
    olga.follow("[href$='from_scratch=1']")
    olga.follow("[action='/rerun'] .danger")
    wait_finished(stack, "july", 2 + n_reviews)
    assert n_reviews and stack.sql("SELECT count(*) FROM draftmill.replacement") == [(n_reviews,)]


def test_axe_finds_nothing_on_any_page(stack, ui, browser, evaluation):
    path = subprocess.check_output([f"{ROOT}/scripts/support/fetch-axe", f"{BUILD}/axe"], text=True)
    axe = pathlib.Path(path.strip()).read_text(encoding="utf-8")
    olga, found, visited = Lead(ui, browser, "olga"), set(), set()
    tab = olga.tab

    def audit():
        page = tab.value("location.pathname + location.search")
        visited.add(page.split("?")[0].rstrip("0123456789").rstrip("/"))
        tab.value(
            axe + ";document.querySelectorAll('details:not(.popover)')"
            ".forEach(one => one.open = true)"
        )
        for width in (1280, 390):
            tab.resize(width, 844)
            if tab.value("document.documentElement.scrollWidth > innerWidth"):
                found.add((page, width, "scrolls sideways"))
            # The color scheme changes only colors.
            for scheme, rules in (
                ("light", ""),
                ("dark", "runOnly: ['color-contrast', " "'link-in-text-block']"),
            ):
                tab.call(
                    "Emulation.setEmulatedMedia",
                    features=[{"name": "prefers-color-scheme", "value": scheme}],
                )
                faults = tab.value(
                    f"axe.run({{preload: false, resultTypes: ['violations'], {rules}}})"
                    ".then(all => all.violations.map(v => [v.id, v.nodes[0].html]))"
                )
                found.update((page, width, scheme, *fault) for fault in faults)
        tab.resize(1280, 844)

    rows = invoices(4, "june-")
    olga.preview("june", "june.csv", [*rows, {**rows[0], "id": "invalid", "due_date": "soon"}])
    audit()
    olga.start_held(4)
    wait_finished(stack, "june", 4)
    olga.open_batch("june")
    olga.follow("[href='/new-batch?name=june']")
    audit()
    olga.upload("june.csv", [{**rows[0], "customer": "Ida Lund"}, *rows[1:], *invoices(2, "may-")])
    olga.press("[name=again]")
    olga.follow("[formaction='/new-batch/preview']")
    assert tab.text("[data-count=again] b") == tab.text("[data-count=replacing] b") == "1"
    audit()
    olga.submit("/new-batch/start")
    assert tab.text("#uploaded [data-count=again] b") == "1"
    audit()
    wait_finished(stack, "june", 6)
    olga.open("/batch/release?name=june")
    audit()
    olga.open_batch("june")
    audit()
    olga.follow("[action='/batch/spot-check'] button")
    audit()
    olga.press("[data-key=e]")
    audit()
    for _ in olga.crawl("/batches", "/batch?name=may", evaluation, "/jobs?q=nobody", "/none"):
        audit()
    assert visited >= PAGES
    assert not found, "\n".join(map(str, sorted(found, key=str)))


def test_the_injection_corpus_runs_no_script_on_any_page(own_ui, browser):
    """Its batch must stay out of the pages that the other tests crawl."""
    stack, ui = own_ui.stack, own_ui
    with open(f"{ROOT}/tests/data/injection/payloads.jsonl", encoding="utf-8") as file:
        corpus = " ".join(json.loads(line)["text"].replace("\0", "") for line in list(file)[1:])
    texts = [f"{MARKUP} {corpus[at:at + 9000]}." for at in range(0, len(corpus), 9000)]
    rows = [
        {**row, "id": f"{i}{MARKUP}", MARKUP: text, "tier": text if i < len(texts) else row["tier"]}
        for i, (row, text) in enumerate(zip(invoices(len(texts) + 1, ""), [*texts, MARKUP]))
    ]
    rows += [{**row, "tier": MARKUP, MARKUP: ""} for row in invoices(3, MARKUP)]
    mallory, with_markup = Lead(ui, browser, "mallory"), set()
    tab = mallory.tab
    tab.call("Page.setBypassCSP", enabled=True)  # escaping must hold by itself

    def assert_harmless():
        page = tab.value("location.pathname")
        assert tab.value("typeof hit") == "undefined", page
        assert (
            tab.value("document.querySelectorAll('script, img, [onload], " "[onfocus]').length")
            == 1
        ), page
        assert (
            tab.value("performance.getEntriesByType('navigation')[0].responseStatus") < 500
        ), ui.process.log()[-1000:]
        if "<img src=x onerror=hit=1>" in tab.value("document.body.textContent"):
            with_markup.add(page.rstrip("0123456789").rstrip("/"))

    mallory.preview(MARKUP, f"{MARKUP}.csv", [*rows, {**rows[0], "id": "x", "due_date": MARKUP}])
    assert_harmless()
    mallory.start_held(len(rows))
    wait_finished(stack, MARKUP, len(rows))
    mallory.open_batch(MARKUP)
    mallory.unfold("/evaluate")
    mallory.fill("[action='/evaluate'] [name=profile]", PROFILE)
    mallory.fill("[action='/evaluate'] [name=budget]", "5")
    mallory.submit("/evaluate")
    wait_until(lambda: not stack.sql("SELECT FROM draftmill.v_running"))
    comparison = tab.value("location.pathname + location.search")
    mallory.open_batch(MARKUP)
    mallory.follow("[action='/batch/spot-check'] button")
    assert_harmless()
    mallory.press("[data-key=e]")
    mallory.fill("[name=note]", texts[0])
    mallory.follow("[value=defect]")
    wait_until(
        lambda: stack.sql(
            "SELECT FROM draftmill.v_review JOIN draftmill.job j USING "
            "(job_no) WHERE j.batch = %s AND failed_spot_check",
            [MARKUP],
        )
    )
    reviewer = ui.person(MARKUP)
    number = jobs_in(stack, MARKUP, "needs_review")[0]
    assert reviewer.decide(reviewer.get(f"/review/{number}"), "reject", note=texts[1]).status == 303

    quoted = urllib.parse.quote(MARKUP, safe="")
    numbers = [n for n, in stack.sql("SELECT job_no FROM draftmill.job WHERE batch = %s", [MARKUP])]
    for _ in mallory.crawl(
        f"/batch?name={quoted}",
        comparison,
        f"/jobs?q={quoted}",
        f"/quality?profile={quoted}",
        f"/spending?batch={quoted}&model={quoted}",
        f"/read?batch={quoted}",
        "/spot-check",
        *(f"/{page}{n}" for page in ("job?no=", "review/") for n in numbers),
    ):
        assert_harmless()
    assert with_markup >= PAGES - {"/new-batch", "/sample"}
