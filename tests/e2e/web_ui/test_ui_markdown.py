"""Documents in the web UI: rendered Markdown with its marks, citations and lists.

PICTURES=FOLDER saves screenshots."""

import json
import os
import pathlib
import random
import re
import subprocess

import pytest
from browser import Browser
from jobs import job, send
from reviews import decide, review_of, set_undo_seconds
from stack import BUILD, HELD_MS, ROOT, own_config, wait_until
from ui import WebUI, proxy_headers, run_jobs

pytestmark = pytest.mark.usefixtures("sanitized_commands")

PROFILE = r"""
task: Summarize the account.
format: markdown
models: {generator: drafting, critic: critiquing}
limits: {max_cost_usd: 1}
variables:
  account: {type: string}
  invoices:
    type: list
    items:
      number: {type: string}
      total: {type: money, currency: USD}
      note: {type: string, optional: true}
      margin: {type: string, private: true}
template:
  text: "# Account {{account}}\n\n{{text}} End of report.\n\n---\n\nPrepared by *Acme*."
checks:
  - {name: across, type: regex, match: false, pattern: '(?s)surely.*?doubled',
     describe: Do not guess.}
  - {name: cells, type: regex, match: false, pattern: 'late \| unpaid', describe: Give one status.}
  - {name: markup, type: regex, match: false, pattern: 'excess', describe: Remove the note.}
  - {type: grounding}
"""
FILLER = (
    "The team met the customer to go through the open orders, and both sides agreed that the "
    "service has been **steady** throughout the quarter [S1]. " * 4 + "\n\n"
) * 15
DOCUMENT = f"""## Summary

Billing &amp; support 😀 went well [S1, S2], and $1,200.00 is open.

- Orders are *stable*
- Tickets use the `priority` queue

{FILLER}## Findings

Usage has surely **grown a lot**.

It has doubled [S2].

{FILLER}### Invoices

| Invoice | Total | Timing | Status | Responsible department |
|---|--:|---|---|---|
| A-17 | $1,200.00 | late | unpaid | Accounts receivable |
| A-19 | $15.00 | due | void | Legal |
| A-18 | $80.00 | early | paid | Procurement |

[note]: #excess

> Payment runs are weekly.

That is all."""
HOSTILE = """<img src=x onerror="hit=true"> ![logo](https://a.example/logo.png) \
[run](javascript:hit=true)
<javascript:hit=true> ![logo][ref] [a](https://a.example "\\" onclick=\\"hit=true") &lt;iframe&gt;

<script>hit=true</script>

```"><img src=x>
</pre><style>* {display: none}</style>
```

| <svg onload="hit=true"> | b |
|---|---|
| </table><h1>surely | "><img src=x> doubled |

[ref]: https://a.example/ref.png

That is all."""
JOB = {
    "profile": "account",
    "sources": [
        {"id": "S1", "text": "Minutes: the service was steady."},
        {"id": "S2", "text": "Usage report: it rose."},
    ],
    "variables": {
        "account": "Tidewater",
        "invoices": [
            {"number": "A-17", "total": "1200", "margin": "thin"},
            {"number": "A-19", "total": "15", "margin": "none"},
            {"number": "A-18", "total": "80", "note": "by card", "margin": "wide"},
        ],
    },
}
ESCALATED = {**JOB, "draft": DOCUMENT, "limits": {"max_total_tokens": 1000}}
SELECTED = "(f => f.value.slice(f.selectionStart, f.selectionEnd))(document.activeElement)"


@pytest.fixture(scope="module")
def ui(stack):
    stack.config = own_config(stack.folder)
    profiles = pathlib.Path(stack.config).with_name("profiles")
    (profiles / "account.yaml").write_text(PROFILE)
    (profiles / "undeclared.yaml").write_text(PROFILE.split("variables:")[0])
    (profiles / "notice.yaml").write_text(
        PROFILE.split("variables:")[0]
        + "variables: {account: {type: string}}\n"
        + 'standard_text: {draft: {text: "## Notice\\n\\nThe account {{account}} is **open**."}}\n'
    )
    stack.start_worker()
    with WebUI(stack, operators=["ana"]) as started:
        yield started


@pytest.fixture(scope="module")
def number(stack, ui):
    return run_jobs(stack, "documents", ESCALATED)[0]


@pytest.fixture(scope="module")
def browser(stack):
    with Browser(stack.folder) as started:
        yield started


def store_unchecked(stack, batch, drafts):
    """Opens reviews of drafts that are now rejected, but that version 0.2.0 may have stored."""
    numbers = run_jobs(stack, batch, *({**ESCALATED, "draft": "excess"} for _ in drafts))
    for number, draft in zip(numbers, drafts):
        stack.sql(
            (
                "SET LOCAL session_replication_role = replica;"
                "UPDATE draftmill.draft SET body = %s WHERE job_no = %s"
            ),
            [draft, number],
        )
    return numbers


def texts(tab, selector):
    return tab.value(f"[...document.querySelectorAll(`{selector}`)].map(one => one.textContent)")


def is_in_view(tab, selector):
    return tab.value(f"""(one => (box => one.contains(document.elementFromPoint(
        box.x + box.width / 2, box.y + box.height / 2)))(one.getClientRects()[0]))
        (document.querySelector(`{selector}`))""")


def picture(tab, name):
    if os.environ.get("PICTURES"):
        tab.screenshot(f"{os.environ['PICTURES']}/{name}.png")


def audit(tab):
    path = subprocess.check_output([f"{ROOT}/scripts/support/fetch-axe", f"{BUILD}/axe"], text=True)
    tab.value(pathlib.Path(path.strip()).read_text(encoding="utf-8") + ";0")
    assert (
        tab.value(
            "axe.run({preload: false}).then(all => all.violations.map("
            "fault => [fault.id, fault.nodes[0].html]))"
        )
        == []
    )
    assert tab.value("document.documentElement.scrollWidth <= innerWidth")
    assert not tab.events("Runtime.exceptionThrown")


def open_tab(browser, ui, path, is_phone=False, **options):
    tab = browser.tab(headers=proxy_headers("ana"), **options)
    if is_phone:
        tab.resize(390, 844)
        tab.call(
            "Emulation.setEmulatedMedia",
            features=[{"name": "prefers-color-scheme", "value": "dark"}],
        )
    tab.open(ui.url + path)
    return tab


def test_a_document_is_rendered_with_its_marks(ui, browser, number):
    tab = open_tab(browser, ui, f"/review/{number}")
    tab.value("scrollTo(0, 0)")
    picture(tab, "top")
    assert texts(tab, ".reading .written h2") == ["Summary", "Findings"]
    assert texts(tab, "mark[data-issues~='1']") == ["surely ", "grown a lot", ".", "It has doubled"]
    assert texts(tab, ".written td > mark") == ["late", "unpaid"]
    assert texts(tab, ".written .markup mark") == ["excess"]
    assert texts(tab, ".written td.right .figure") == ["$1,200.00", "$15.00", "$80.00"]
    assert [text.strip() for text in texts(tab, ".reading .fixed")] == [
        "Account Tidewater",
        "Prepared by Acme.",
    ]
    assert texts(tab, ".written .template") == [" End of report."]
    assert "Billing & support" in tab.text(".written")
    assert texts(tab, ".issues blockquote")[:2] == [
        "surely grown a lot.\nIt has doubled",
        "late · unpaid",
    ]
    assert tab.value("document.querySelector('#edit textarea').value") == DOCUMENT


@pytest.mark.parametrize(
    "draft", [HOSTILE, "[a](" * 9000 + "\n\n" + HOSTILE], ids=["parsed", "too slow"]
)
def test_hostile_markdown_is_only_text(stack, ui, browser, draft):
    (number,) = store_unchecked(stack, "hostile", [draft])
    for path in (f"/review/{number}", f"/job?no={number}"):
        tab = open_tab(browser, ui, path)
        assert len(texts(tab, ".written table")) == (draft == HOSTILE)
        assert (
            texts(
                tab,
                (
                    ":is(.written, .quote, .issues) :is(img, script, style, svg, iframe, h1, "
                    "[onclick], [href]:not([href^='#'], .delete))"
                ),
            )
            == []
        )
        tab.value("document.querySelectorAll('.pin').forEach(pin => pin.remove())")
        for source in (
            "<script>hit=true</script>",
            "<img src=x",
            "javascript:hit",
            "a.example/ref.png",
        ):
            assert source in tab.text(".written")
        assert tab.value("window.hit") is None and not tab.events("Log.entryAdded")


def test_marks_and_edits_in_random_markup(stack, ui):
    tokens = [
        "a",
        "é",
        " ",
        "\n",
        "\n\n",
        "*",
        "**",
        "`",
        "```",
        "[",
        "](b)",
        "[S1]",
        "\\",
        "&amp;",
        "|",
        "\n- ",
        "\n# ",
        "\n> ",
        "\n|a|b|\n|-|-|\n",
        "<b>",
        "\n[a]: ",
        "\n---\n",
        "surely",
        "doubled",
        "$80.00",
    ]
    choose = random.Random(1)
    drafts = [
        ["a", *choose.choices(tokens, k=12), "excess", *choose.choices(tokens, k=12), "a"]
        for _ in range(40)
    ]
    numbers = store_unchecked(stack, "random", ["".join(draft) for draft in drafts])
    ana = ui.person("ana")
    set_undo_seconds(stack, 0)
    for number, draft in zip(numbers, drafts):
        review = ana.get(f"/review/{number}")
        assert "excess" in "".join(review.texts_of("mark"))
        for no in re.findall(r'href="#flag-(\d+)"', review.html):
            assert review.html.count(f'id="flag-{no}"') == 1, draft
        edit = [
            token for token in draft if token not in ("excess", "surely") and choose.random() < 0.8
        ]
        edit.insert(choose.randrange(len(edit)), "NEW")
        ((id,),) = stack.sql("SELECT id FROM draftmill.job WHERE job_no = %s", [number])
        assert decide(stack, review_of(stack, id), "edit", text="".join(edit)).state == "pending"
        job = ana.get(f"/job?no={number}")
        assert "NEW" in "".join(job.texts_of("ins")) and "excess" in "".join(
            job.texts_of("del")
        ), draft


@pytest.mark.parametrize("is_phone", [False, True])
def test_lists_and_previews_have_no_markup(stack, ui, browser, is_phone):
    batch = f"previews-{is_phone}"
    draft = (
        "> The *Acme* [portal](https://a.example/p) is `open`\n\n## Due\n\n- A **late** fee\n\n"
        "| Item | Price |\n|---|---|\n| snake\\_case | 2 \\* 3 |\n\nThat is all."
    )
    store_unchecked(stack, batch, [draft])
    tab = open_tab(browser, ui, f"/batch?name={batch}", is_phone)
    assert texts(tab, "#texts h3") == ["The Acme portal is open"]
    assert texts(tab, "#texts article p") == [
        "Due\nA late fee\nItem · Price\nsnake_case · 2 * 3\nThat is all."
    ]
    for name, path in (
        ("search", f"/jobs?batch={batch}&text=late"),
        ("matches", f"/matches?batch={batch}&text=late&action=withdraw"),
    ):
        tab.open(ui.url + path)
        assert tab.value("getComputedStyle(document.querySelector('mark')).whiteSpace") != "nowrap"
        assert texts(tab, "mark") == ["late"] and not re.search("[*`|#]", tab.text("main"))
        picture(tab, f"{name}-{is_phone}")
        audit(tab)


def test_the_preview_of_a_standard_text_is_rendered(ui):
    ana = ui.person("ana")
    page = ana.follow(ana.upload("id,account\nn-1,Acme\n", profile="notice", name="notices"))
    assert page.text_of("#standard-email").endswith("Notice The account Acme is open.")


def test_a_list_is_a_table(ui, number):
    page = ui.person("ana").get(f"/review/{number}")
    assert page.texts_of(".list") == [
        "invoices # margin 1 thin 2 none 3 wide",
        "invoices # number total note 1 A-17 $1,200.00 2 A-19 $15.00 3 A-18 $80.00 by card",
    ]
    assert "invoices[" not in page.html
    links = re.findall(r'href="#(passage-[^"]+)"', page.html)
    assert links and all(f'id="{link}"' in page.html for link in links)


def test_a_list_is_a_table_without_a_declaration(stack, ui):
    variables = {
        "order": {"lines": [{"a": "x", "b": {"c": "y"}}, {"b": {"c": "z"}, "a": "w"}]},
        "tags": ["new", "vip"],
        "odd[key]": "kept",
    }
    (number,) = run_jobs(
        stack, "undeclared", {**ESCALATED, "profile": "undeclared", "variables": variables}
    )
    page = ui.person("ana").get(f"/job?no={number}")
    assert page.texts_of(".list") == ["order.lines # a b.c 1 x y 2 w z", "tags 1 new 2 vip"]
    assert "odd[key] kept" in page.text_of(".variables")


@pytest.mark.parametrize("is_phone", [False, True])
def test_a_review_opens_at_its_first_issue_and_keys_move_on(ui, browser, number, is_phone):
    tab = open_tab(browser, ui, f"/review/{number}", is_phone)
    for key, no in ((None, 1), ("j", 2), ("j", 3), ("j", 1), ("k", 3), ("k", 2)):
        if key:
            tab.press(key)
        picture(tab, f"issue-{no}-{is_phone}")
        assert is_in_view(tab, f"#flag-{no}") and is_in_view(tab, f"#issue-{no}.current")
    audit(tab)
    position = tab.value("scrollY")
    tab.click(".markup mark")
    assert is_in_view(tab, "#issue-3.current") and tab.value("scrollY") == position
    tab.press("k")
    tab.click(".current [data-step='-1']")
    tab.press("e")
    picture(tab, f"editor-{is_phone}")
    assert tab.value(SELECTED) == "surely **grown a lot**.\n\nIt has doubled"
    if not is_phone:
        tab.click("#issue-2 .pin")
        assert tab.value(SELECTED) == "late | unpaid"
    tab.press("Escape")
    assert is_in_view(tab, "#flag-1" if is_phone else "#flag-2")


@pytest.mark.parametrize("is_phone, script", [(True, True), (False, False)])
def test_a_citation_opens_its_source_in_place(ui, browser, number, is_phone, script):
    tab = open_tab(browser, ui, f"/review/{number}", is_phone, script=script)
    assert is_in_view(tab, "#flag-1")
    assert texts(tab, ".citation")[:3] == ["S1", "S2", "[S1]"]
    # A busy browser can miss a click that directly follows its scroll to the flag.
    is_open = "document.querySelector('#source-2').checkVisibility()"
    wait_until(lambda: tab.value(is_open) or tab.click("mark ~ .citation"), every_s=1)
    picture(tab, f"citation-{is_phone}")
    assert is_in_view(tab, "#source-2") and "it rose" in tab.text("#source-2")
    tab.click("#source-2 .button")
    tab.wait("!document.querySelector('#source-2').checkVisibility()")
    assert is_in_view(tab, "mark ~ .citation")


def test_the_job_page_marks_an_edit_in_place(stack, ui, browser):
    (number,) = run_jobs(stack, "edited", ESCALATED)
    set_undo_seconds(stack, 0)
    ana = ui.person("ana")
    edit = DOCUMENT.replace("surely **grown a lot**", "**risen**").replace("late |", "overdue |")
    edit = re.sub(r"\[note.*\n\n|\| A-19.*\n|### Invoices\n\n|- Orders.*\n", "", edit)
    answer = ana.decide(ana.get(f"/review/{number}"), "edit", **{"field.text": edit})
    assert answer.status == 303, answer.text
    for is_phone in (False, True):
        tab = open_tab(browser, ui, f"/job?no={number}", is_phone)
        tab.value("document.querySelector('.timeline .quote:has(del)').scrollIntoView()")
        picture(tab, f"job-{is_phone}")
    assert texts(tab, ".timeline td > :is(del, ins)")[:2] == ["late", "overdue"]
    assert [texts(tab, f".timeline {tag}.deleted") for tag in ("p", "td")] == [
        ["Orders are stable\n", "Invoices\n", "[note]: #excess\n\n"],
        ["A-19 · $15.00 · due · void · Legal\n"],
    ]
    assert "risen" in texts(tab, ".timeline strong ins")
    assert texts(tab, ".timeline td > mark")[:2] == ["late", "unpaid"]
    assert texts(tab, ".timeline .quote:has(del) h2") == ["Summary", "Findings"]
    assert "steady" not in tab.text(".timeline .quote:has(del)")
    audit(tab)


@pytest.fixture(scope="module")
def reports(stack, ui):
    """Two jobs of the shipped profile: one that passes, and one whose refinements do not help."""
    with open(f"{ROOT}/config/profiles/document/accounts.jsonl", encoding="utf-8") as file:
        row = json.loads(file.readline())
    variables = {
        "company": row["account"]["name"],
        "date": row["date"],
        "invoices": [{**one, "total": one["amount_due"]} for one in row["billing"]["invoices"]],
    }
    return run_jobs(
        stack,
        "reports",
        *(
            {
                "profile": "document",
                "scenario": scenario,
                "variables": variables,
                "sources": row["sources"],
            }
            for scenario in ("clean", "stubborn")
        ),
    )


@pytest.mark.parametrize("is_phone", [False, True])
def test_a_short_document_also_opens_at_its_issue(ui, browser, reports, is_phone):
    tab = open_tab(browser, ui, f"/review/{reports[1]}", is_phone)
    picture(tab, f"short-{is_phone}")
    assert is_in_view(tab, "#flag-1") and is_in_view(tab, "#issue-1.current")
    assert texts(tab, ".written li mark") == texts(tab, "#issue-1 blockquote")


def test_a_spot_check_is_rendered(ui, browser, reports):
    tab = open_tab(browser, ui, "/sample")
    picture(tab, "sample")
    assert len(texts(tab, ".written td.right .figure")) == 4 == len(texts(tab, ".list tbody tr"))
    tab.value("document.querySelector('.citation').scrollIntoView({block: 'center'})")
    tab.click(".citation")
    picture(tab, "sample-citation")
    assert is_in_view(tab, "#source-1")
    audit(tab)


def test_a_comparison_is_rendered(stack, ui, browser, reports):
    stack.draftmill("eval", "--baseline", "reports", "--profile", "document", "--budget", "5")
    tab = open_tab(browser, ui, "/compare?name=eval:1")
    tab.value("document.querySelector('.pair').scrollIntoView()")
    picture(tab, "compare")
    assert len(texts(tab, ".pair table")) == 4 and len(texts(tab, ".pair li mark")) == 2
    tab.value("document.querySelector('.pair:has(mark)').scrollIntoView()")
    picture(tab, "compare-issue")
    assert is_in_view(tab, ".pair mark")
    audit(tab)


def test_an_unfinished_job_shows_its_lists(stack, ui, request):
    stack.model.control(latency_ms=HELD_MS)
    request.addfinalizer(lambda: stack.model.control(latency_ms=-1))
    send(stack, job("unfinished", stakes="high", **JOB))  # so that it never joins the daily sample
    ((number,),) = wait_until(
        lambda: stack.sql("SELECT job_no FROM draftmill.job WHERE id = 'unfinished'")
    )
    public, private = ui.person("ana").get(f"/job?no={number}").texts_of(".list")
    assert "A-17 $1,200.00" in public and "thin" not in public and "thin" in private
