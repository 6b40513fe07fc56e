"""The web UI in Chromium, by keyboard. PICTURES=FOLDER saves a screenshot of each page."""

import html
import json
import os
import subprocess
import urllib.parse

import pytest
from browser import Browser
from golden import golden, without_numbers
from jobs import job, send
from reviews import set_undo_seconds
from ui import BODY, FAILING_BODY, WebUI, decisions, email, proxy_headers, run_jobs
from patience import avoid_midnight, wait_until
from stack import BUILD, HELD_MS, ROOT

SELECTED = "(f => f.value.slice(f.selectionStart, f.selectionEnd))(document.activeElement)"
TYPED = "document.querySelector('#edit textarea').value"
JAPANESE = {
    "language": "ja",
    "task": "プランの変更を確認してください。",
    "variables": {"customer": "佐藤", "plan": "チーム"},
}
MARKUP = [
    "<script>hit=1</script>",
    '"><img src=x onerror=hit=1>',
    "' autofocus onfocus='hit=1",
    "</textarea></title></pre><svg onload=hit=1>",
    "{{token}}{{>head}}{who}",
    "&lt;<!--",
]


@pytest.fixture(scope="module")
def ui(stack):
    avoid_midnight()
    stack.start_worker()
    with WebUI(stack, operators=["ana", "nils"]) as started:
        yield started


@pytest.fixture(scope="module")
def browser(stack):
    with Browser(stack.folder) as started:
        yield started


@pytest.fixture
def sit(stack, ui, browser):
    """Opens a tab for a person. No page may throw, break its CSP, or load from elsewhere."""

    def open_tab(path, name="ana", **options):
        tab = browser.tab(headers=proxy_headers(name), **options)
        tab.open(ui.url + path)
        return tab

    set_undo_seconds(stack, 3600)
    yield open_tab
    tabs = list(browser.tabs)
    browser.close_tabs()
    for tab in tabs:
        assert not tab.events("Runtime.exceptionThrown")
        assert not [
            one for one in tab.events("Log.entryAdded") if one["entry"]["source"] == "security"
        ]
        for sent in tab.events("Network.requestWillBeSent"):
            assert sent["request"]["url"].startswith((ui.url, "data:"))


def visibility(selector):
    return f"document.querySelector({json.dumps(selector)})?.checkVisibility()"


def is_visible(tab, selector):
    return tab.value(visibility(selector))


def wait_for(tab, selector):
    tab.wait(visibility(selector))


def job_of(tab):
    return int(tab.value("document.querySelector('main').dataset.job"))


def test_every_verdict_by_keys(stack, sit):
    run_jobs(stack, "hidden", email(), email())
    numbers = run_jobs(stack, "keys", *[email()] * 4)
    tab = sit("/review?batch=keys")
    first = job_of(tab)
    tab.submit("a")
    tab.submit("u")
    assert job_of(tab) == first
    tab.submit("s")
    tab.submit("a")
    for key, note in (("r", "a bad review"), ("c", "be brief")):  # these letters are keys, too
        tab.press(key)
        tab.type(note)
        tab.submit("Ctrl+Enter")
    assert job_of(tab) == first
    tab.press("e")
    tab.press("Ctrl+End")
    tab.type(" here")
    tab.submit("Ctrl+Enter")
    golden(without_numbers(tab.text(".lead")))
    assert decisions(stack, *numbers, columns="verdict, note, body") == [
        ("approve", None, None),
        ("reject", "a bad review", None),
        ("revise", "be brief", None),
        ("edit", None, f"Your plan\n\n{BODY} here"),
    ]
    tab.submit("u")
    assert tab.value(TYPED) == f"{BODY} here"
    tab.press("e")
    tab.value("confirm = () => true")
    tab.tab_to(".discard")
    tab.submit("Enter")
    assert tab.value(TYPED) == BODY


def test_accidents_approve_nothing(stack, sit):
    (number,) = run_jobs(stack, "slips", email(FAILING_BODY))
    tab = sit("/review?batch=slips")
    tab.press("a")
    tab.press("A")  # Caps Lock
    tab.press("Shift+A", autoRepeat=True)
    tab.press("Shift+A", timestamp=tab.value("performance.timeOrigin + loadedAt + 200") / 1000)
    tab.click("[aria-controls=approve]", count=2)
    assert tab.value("location.hash") == ""
    tab.press("e")
    tab.press("Shift+Tab")
    tab.press("Enter")  # in the subject
    tab.press("Escape")
    assert tab.value("sentAt < 0") and decisions(stack, number) == []
    tab.press("Shift+A")
    tab.submit("Ctrl+Enter")
    assert decisions(stack, number, columns="override") == [('["promises"]',)]


def test_an_edit_is_checked_as_it_is_typed_and_an_override_does_not_carry_over(stack, sit):
    (number,) = run_jobs(stack, "live", email(FAILING_BODY))
    tab = sit("/review?batch=live")
    tab.press("e")
    assert tab.value(SELECTED) == "guaranteed"
    tab.type("glad")
    wait_for(tab, "#checks .good")
    tab.type(" risk-free")
    tab.wait_text("#checks", "risk-free")
    tab.tab_to("#checks [name=override]")
    tab.press(" ")
    tab.tab_to("#edit textarea")
    tab.type(" guaranteed")
    tab.submit("Ctrl+Enter")
    assert "guaranteed" in tab.text("#checks") and decisions(stack, number) == []
    assert "Not approved" in tab.text("main")
    tab.tab_to("#checks [name=override]")
    tab.press(" ")
    assert "Not approved" not in tab.text("main")
    tab.submit("Ctrl+Enter")
    assert decisions(stack, number) == [("edit",)]


def test_a_refusal_is_gone_once_the_edit_is_fixed(stack, sit):
    run_jobs(stack, "refused", email(FAILING_BODY))
    tab = sit("/review?batch=refused")
    tab.press("e")
    tab.type("risk-free")
    tab.submit("Ctrl+Enter")
    assert "Not approved" in tab.text("main")
    tab.value(
        "(f => (f.focus(), f.setSelectionRange(f.value.indexOf('risk'), f.value.indexOf(' to h'))))"
        "(document.querySelector('#edit textarea'))"
    )
    tab.type("glad")
    wait_for(tab, "#checks .good")
    assert "Not approved" not in tab.text("main")


def test_one_key_saves_an_edit_once_its_unchanged_issue_is_named(stack, sit):
    (number,) = run_jobs(stack, "unchanged", {"scenario": "stubborn"})
    tab = sit("/review?batch=unchanged")
    tab.press("e")
    tab.press("Ctrl+End")
    tab.type(" Thanks.")
    tab.wait_text("#checks", "Issue 1 is unchanged")
    tab.submit("Ctrl+Enter")
    assert decisions(stack, number, columns="verdict, override") == [("edit", '["serious-issues"]')]


def test_a_key_deletes_the_flagged_sentence_and_keeps_other_changes(stack, sit):
    (number,) = run_jobs(stack, "delete", email(BODY.replace("asked.", "asked. It is guaranteed.")))
    tab = sit("/review?batch=delete")
    tab.press("e")
    tab.press("Ctrl+End")
    tab.type(" here")
    tab.press("Escape")
    tab.press("1")
    wait_for(tab, "#checks .good")
    assert not is_visible(tab, ".actions [value=check]")
    tab.submit("Ctrl+Enter")
    assert decisions(stack, number, columns="body") == [(f"Your plan\n\n{BODY} here",)]


def test_a_filter_applies_at_once_and_is_remembered(stack, ui, sit):
    german, _ = run_jobs(stack, "filter", email(language="de"), email())
    tab = sit("/review")
    assert not is_visible(tab, "[action='/review'] button")
    tab.tab_to("[name=language]")
    tab.submit("g")
    tab.open(f"{ui.url}/review")
    assert job_of(tab) == german and tab.value("document.querySelector('.on select').value") == "de"


def test_an_input_method_keeps_its_keys(stack, sit):
    (number,) = run_jobs(stack, "ime", {**JAPANESE, "stakes": "high"})
    tab = sit("/review?batch=ime", language="ja")
    tab.press("a", windowsVirtualKeyCode=229)
    tab.press("e")
    tab.compose("ぜったい")
    tab.press("Escape")
    tab.press("Ctrl+Enter")
    assert is_visible(tab, "#edit") and tab.value("sentAt < 0")
    tab.commit("絶対")
    tab.wait_text("#checks", "絶対")
    tab.press("Escape")
    tab.press("c")
    tab.compose("ていねいに")
    tab.commit("丁寧に")
    tab.submit("Ctrl+Enter")
    golden(without_numbers(tab.text(".last [name=undo]")))
    assert decisions(stack, number, columns="verdict, note") == [("revise", "丁寧に")]


def test_every_action_works_without_script(stack, ui, sit):
    *numbers, _ = run_jobs(stack, "plain", *[email()] * 4, {})
    tab = sit("/review?batch=plain", "nils", script=False)
    assert tab.value("typeof loadedAt") == "undefined"

    def use(selector):
        tab.tab_to(selector)
        tab.submit("Enter")

    for selector in ("[value=approve]", "[name=undo]", "[data-key=s]", "[value=approve]"):
        use(selector)
    for verdict in ("reject", "revise", "edit"):
        tab.tab_to(f"[aria-controls={verdict}]")
        tab.press("Enter")
        wait_for(tab, f"#{verdict}")
        tab.tab_to(f"#{verdict} textarea")
        tab.type("Hello. ")
        if verdict == "edit":
            use("[value=check]")
            assert is_visible(tab, "#checks .good") and "Hello." in tab.value(TYPED)
        use(f"[value={verdict}]")
    assert decisions(stack, *numbers) == [("approve",), ("reject",), ("revise",), ("edit",)]
    tab.open(f"{ui.url}/spot-check")
    use("[href='/sample']")
    shown = int(tab.value("document.querySelector('[name=job_no]').value"))
    use("[name=score][value='4']")
    scores = stack.sql("SELECT job_no, score FROM draftmill.v_score WHERE reviewer = 'nils'")
    assert scores == [(shown, 4)]
    stack.sql("SELECT draftmill.change_batch('plain', 'paused')")
    use("[href='/batches']")
    use("[href='/batch?name=plain']")
    use("[action='/batch/resume'] button")
    assert stack.sql("SELECT state FROM draftmill.batch WHERE batch = 'plain'") == [("running",)]


def test_a_score_with_a_note_by_keys(stack, sit):
    run_jobs(stack, "score", {})
    tab = sit("/sample", "sam")
    tab.press("n")
    tab.type("1 slip")
    tab.press("Enter")
    tab.press("Escape")
    for key in "5u":
        tab.submit(key)
    for key, panel in (("1", "#harmful"), ("2", "#wrong")):
        tab.press("Escape")
        tab.press(key)
        tab.press(key)
        assert is_visible(tab, panel)
    assert not stack.sql("SELECT FROM draftmill.withdrawal WHERE actor = 'sam'")
    tab.submit("Ctrl+Enter")
    assert stack.sql("SELECT score, note FROM draftmill.v_score WHERE reviewer = 'sam'") == [
        (2, "1 slip")
    ]


def open_panels(tab):
    return tab.value(
        "[...document.querySelectorAll('.panel')]"
        ".filter(one => one.checkVisibility()).map(one => one.id)"
    )


def shown_job(tab):
    """Returns the number of the job that the page's forms are about."""
    return int(tab.value("document.querySelector('[name=job_no]').value"))


def open_panel(tab, key, panel):
    tab.click(f".actions [data-key='{key}']")
    wait_for(tab, f"#{panel}")


def go_back(tab):
    with tab.loading():
        tab.value("history.back()")


PANELS = {  # the page, the key that opens the panel, and what each of its jobs is like
    "wrong": ("/sample?", "2", {}),
    "harmful": ("/sample?", "1", {}),
    "reject": ("/review?", "r", email()),
    "revise": ("/review?", "c", email()),
    "approve": ("/review?", "A", email(FAILING_BODY)),
    "edit": ("/review?", "e", email()),
    "defect": ("/read?", "e", {"hold": True}),
}


@pytest.mark.parametrize(
    "panel, script", [*((panel, True) for panel in PANELS), ("wrong", False), ("reject", False)]
)
def test_back_opens_no_panel_for_the_next_output(stack, sit, panel, script):
    path, key, members = PANELS[panel]
    batch = f"back-{panel}-{script}"
    run_jobs(stack, batch, members, members)
    if panel == "defect":
        stack.sql("SELECT draftmill.start_spot_check(%s)", [batch])
    tab = sit(f"{path}batch={batch}", batch, script=script)
    first = shown_job(tab)
    open_panel(tab, key, panel)
    if panel == "revise":
        tab.value("document.querySelector('#revise textarea').value = 'Shorter.'")
    tab.tab_to("[data-key='Ctrl+Enter']")
    tab.submit("Enter")
    go_back(tab)
    assert shown_job(tab) != first and open_panels(tab) == []

    open_panel(tab, key, panel)
    if panel != "edit":  # which shows the output itself
        ((id,),) = stack.sql("SELECT id FROM draftmill.job WHERE job_no = %s", [shown_job(tab)])
        assert id in tab.text(f"#{panel}")


def test_a_reload_or_a_link_opens_the_editor_again_but_no_confirmation(stack, ui, sit):
    (number,) = run_jobs(stack, "reloaded", email())
    tab = sit(f"/review/{number}")
    tab.press("e")
    tab.reload()
    assert open_panels(tab) == ["edit"]
    tab.press("Escape")
    tab.press("r")
    assert open_panels(tab) == ["reject"]
    link = tab.value("location.href")
    tab.reload()
    assert open_panels(tab) == []
    for path in (link.removeprefix(ui.url), f"/review/{number}#reject"):
        assert open_panels(sit(path)) == []


def test_of_two_people_the_second_learns_who_was_first_and_keeps_her_text(stack, sit):
    number, other = run_jobs(stack, "two", email(), email())
    ben, ana = (sit(f"/review/{number}?batch=two", name) for name in ("ben", "ana"))
    ana.press("e")
    ben.submit("a")
    ana.type("My words. ")
    ana.wait_text("#checks", "ben")
    ana.submit("Ctrl+Enter")
    assert "My words." in ana.text("#kept")
    golden(ana.text("main .notice"))
    ana.submit("s")
    assert job_of(ana) == other
    with ana.loading():
        ana.value("history.back()")
    ana.wait_text("#unsaved", "My words.")
    assert job_of(ana) == number
    assert decisions(stack, number, columns="reviewer") == [("ben",)]


def cards(tab):
    """Returns the unsaved texts on the page, once the server has answered for each stored one."""
    tab.wait("performance.getEntriesByType('resource').some(one => /unsaved/.test(one.name))")
    tab.value("new Promise(done => setTimeout(done, 100))")
    return tab.text("#unsaved")


def test_text_outlasts_its_review_but_not_an_erasure(stack, ui, sit):
    run_jobs(stack, "lost", email(), email(), email())
    tab, ben = sit("/review?batch=lost"), ui.person("ben")
    number = job_of(tab)
    tab.press("c")
    tab.type("Shorter.")
    tab.press("Escape")
    tab.press("e")
    tab.commit("<b>My words.</b> ")
    ben.decide(ben.get(f"/review/{number}"), "reject")
    tab.reload()
    tab.wait_text("#unsaved", "<b>My words.</b>")
    assert job_of(tab) == number
    assert all(part in cards(tab) for part in ("Shorter.", "ben", "rejected"))
    tab.submit("s")
    tab.wait_text("#unsaved", "My words.")
    with tab.loading():
        tab.value("history.back()")
    tab.wait_text("#unsaved", "My words.")

    def become(name):
        tab.call("Network.setExtraHTTPHeaders", headers=proxy_headers(name))
        tab.open(f"{ui.url}/review?batch=lost")

    become("nils")  # in the same browser
    assert not cards(tab) and tab.value("localStorage.length") == 2
    privacy = stack.conninfo_of("draftmill_privacy")
    stack.draftmill("erase", "--job", str(number), "--database.conninfo", privacy)
    tab.reload()
    tab.wait("localStorage.length == 0")

    # Text that is saved, or whose review is still open, is not reported.
    become("ana")
    for key in ("Escape", "Ctrl+Enter"):
        tab.press("e")
        tab.type("Hello. ")
        with tab.loading():
            tab.press(key)
            if key == "Escape":
                tab.press("s")
        assert not cards(tab)
    stack.sql("SELECT draftmill.change_batch('lost', 'canceled')")
    tab.reload()
    tab.wait_text("#unsaved", "canceled")
    tab.value("confirm = () => true")
    while tab.text("#unsaved"):
        tab.value("document.querySelector('#unsaved button').click()")
    assert tab.value("localStorage.length") <= 1


def test_the_edit_of_a_held_output_outlasts_another_operators(stack, sit):
    (number,) = run_jobs(stack, "held-lost", {"hold": True})
    ana, nils = (sit(f"/job?no={number}", name) for name in ("ana", "nils"))
    for tab, words in ((ana, "My words. "), (nils, "His words. ")):
        tab.press("e")
        tab.tab_to("#edit textarea")
        tab.type(words)
    nils.submit("Ctrl+Enter")
    nils.wait("localStorage.length == 0")
    ana.reload()
    ana.wait_text("#unsaved", "My words.")
    assert "nils" in cards(ana) and not nils.text("#unsaved")


def test_reading_withdraws_only_after_a_question(stack, sit):
    run_jobs(stack, "asks", *[{"hold": True}] * 3)
    stack.sql("SELECT draftmill.start_spot_check('asks')")
    withdrawn = "SELECT count(*) FROM draftmill.withdrawal JOIN draftmill.job USING (job_no)"
    withdrawn += " WHERE batch = 'asks'"
    tab = sit("/read?batch=asks")
    tab.press("e")
    assert not is_visible(tab, "[value=withdraw]")
    tab.tab_to("#withdraw summary")
    tab.press("Enter")
    assert stack.sql(withdrawn) == [(0,)] and "asks-" in tab.text("#withdraw")
    tab.press("Tab")
    tab.submit("Enter")
    assert stack.sql(withdrawn) == [(1,)]

    # After a release, "Send to review" would withdraw the output for good.
    tab.press("e")
    tab.tab_to("[name=note]")
    tab.type("Too curt.")
    stack.draftmill("batch", "release", "asks", "--override")
    tab.tab_to("[value=defect]")
    tab.submit("Enter")
    assert stack.sql(withdrawn) == [(1,)] and "Too curt." in tab.text("#kept")


def test_the_server_is_killed_while_somebody_types(stack, ui, sit):
    (number,) = run_jobs(stack, "killed", email())
    tab = sit("/review?batch=killed")
    tab.press("e")
    tab.type("Good ")
    ui.process.kill()
    tab.type("morning. ")
    wait_for(tab, "#offline")
    ui.start()
    wait_for(tab, "#checks .good")  # the old page's token still works
    ui.process.kill()
    tab.submit("Ctrl+Enter")
    ui.start()
    tab.open(f"{ui.url}/review?batch=killed")
    tab.press("a")  # must not send the old text
    tab.press("e")
    tab.submit("Ctrl+Enter")
    assert decisions(stack, number, columns="body") == [(f"Your plan\n\nGood morning. {BODY}",)]


def test_the_undo_time_and_an_unfinished_edit_expire(stack, sit):
    run_jobs(stack, "time", email(), email())
    tab = sit("/review?batch=time")
    tab.submit("a")
    tab.press("e")
    tab.type("x")
    tab.press("Escape")
    tab.wait("document.querySelector('#seconds').textContent < 3599")
    tab.reload()
    assert int(tab.text("#seconds")) < 3599 and tab.value(TYPED) == "x" + BODY
    later = f"Date.now = () => {tab.value('Date.now()') + 49 * 3600_000}"
    tab.value(later)
    tab.wait("document.querySelector('[name=undo]').hidden")
    tab.call("Page.addScriptToEvaluateOnNewDocument", source=later)
    tab.reload()
    assert tab.value("localStorage.length") == 0 and tab.value(TYPED) == BODY


def test_an_applied_edit_is_not_unsaved_although_the_server_trimmed_it(stack, ui, sit):
    (number,) = run_jobs(stack, "trimmed", email(hold=True))
    tab = sit(f"/review/{number}?batch=trimmed")
    tab.press("e")
    tab.press("Ctrl+End")
    tab.commit("\nThank you. \n")
    tab.press("Shift+Tab")
    tab.commit(" Your new plan ")
    set_undo_seconds(stack, 0)
    tab.submit("Ctrl+Enter")
    wait_until(lambda: stack.sql("SELECT FROM draftmill.output WHERE job_no = %s", [number]))
    tab.open(f"{ui.url}/job?no={number}")
    assert is_visible(tab, "[aria-controls=edit]") and not is_visible(tab, ".begun")
    assert tab.value(TYPED) == f"{BODY}\nThank you."

    # The server keeps an ideographic space, so it is a change.
    tab.press("e")
    tab.press("Ctrl+Home")
    tab.commit("\u3000")
    tab.press("Escape")
    tab.reload()
    assert is_visible(tab, ".begun") and tab.value(TYPED) == f"\u3000{BODY}\nThank you."


def test_a_text_of_a_megabyte_opens_and_scrolls(stack, sit):
    text = ("The reading room opens early and closes late. " * 10 + "\n\n") * 2170 + "The end."
    (number,) = run_jobs(stack, "long", email(profile="document", draft=text))
    tab = sit("/review?batch=long")
    assert len(text) > 1_000_000 and tab.value(TYPED) == text
    tab.value("new Promise(requestAnimationFrame)")  # the first frame scrolls to the first issue
    tab.press("End")
    tab.wait("document.querySelector('.email').getBoundingClientRect().bottom < innerHeight")
    assert tab.value("scrollY") > 100_000
    tab.press("Shift+A")
    tab.submit("Ctrl+Enter")
    assert decisions(stack, number) == [("approve",)]


def test_axe_finds_nothing_on_any_page_or_state(stack, ui, sit):
    path = subprocess.check_output([f"{ROOT}/scripts/support/fetch-axe", f"{BUILD}/axe"], text=True)
    with open(path.strip(), encoding="utf-8") as file:
        axe = file.read()
    failing, empty, flagged, japanese, *_ = run_jobs(
        stack,
        "axe",
        email(FAILING_BODY),
        {"scenario": "refused"},
        {"scenario": "stubborn", "sources": [{"id": "S1", "text": "The plan is Team."}]},
        {**JAPANESE, "scenario": "stubborn"},
        {},
        JAPANESE,
    )
    stack.sql("SELECT draftmill.change_batch('axe', 'paused', 100000)")
    found = []

    def audit(state, path=None, unfold=False):
        if path:
            tab.open(ui.url + path)
        if os.environ.get("PICTURES"):
            tab.screenshot(f"{os.environ['PICTURES']}/{state}.png")
        if unfold:
            tab.value("document.querySelectorAll('details').forEach(one => one.open = true)")
        if not tab.value("'axe' in window"):
            tab.value(axe + ";0")
        faults = tab.value(
            "axe.run({preload: false}).then(all => all.violations.map("
            "fault => [fault.id, fault.nodes[0].html]))"
        )
        found.extend((state, *fault) for fault in faults)
        assert tab.value("document.documentElement.scrollWidth <= innerWidth"), state

    tab = sit(f"/review/{flagged}")
    audit("review", unfold=True)
    for state, key in (("revise", "c"), ("reject", "r"), ("keys", "Shift+?")):
        tab.press(key)
        audit(state)
        tab.press("Escape")
    tab.press("Shift+A")
    audit("approve")
    tab.submit("Ctrl+Enter")
    audit("failing", f"/review/{failing}")
    tab.press("e")
    tab.submit("Ctrl+Enter")
    audit("edit")
    ben = ui.person("ben")
    ben.decide(ben.get(f"/review/{failing}"), "reject", note="Too bold.")
    tab.submit("Ctrl+Enter")
    audit("too-late", unfold=True)
    pages = {
        "sample": "/sample",
        "spot-checks": "/spot-check",
        "quality": "/quality",
        "batches": "/batches",
    }
    for state, path in {
        **pages,
        "decided": f"/review/{failing}",
        "no-text": f"/review/{empty}",
        "done": "/review?batch=none",
        "trouble": "/none",
    }.items():
        audit(state, path, unfold=True)

    tab = sit(f"/review/{japanese}", language="ja")
    audit("review-ja")
    audit("sample-ja", "/sample")
    tab.submit("4")
    tab.resize(390, 844)
    tab.call(
        "Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": "dark"}]
    )
    for state, path in {**pages, "review": f"/review/{japanese}"}.items():
        audit(f"{state}-phone", path, unfold=True)
    assert found == []


def test_the_injection_corpus_runs_no_script(stack, ui, sit):
    with open(f"{ROOT}/tests/data/injection/payloads.jsonl", encoding="utf-8") as file:
        corpus = [json.loads(line)["text"].replace("\0", "") for line in list(file)[1:]]
    markup = " ".join(MARKUP)
    whole = "\n".join(corpus)
    texts = [f"{markup}\n{whole[at:at + 9000]}." for at in range(0, len(whole), 9000)]
    numbers = run_jobs(
        stack,
        markup,
        *(
            email(
                draft={"subject": markup, "body": text},
                task=text,
                constraints=[markup],
                sources=[{"id": "S1", "text": text}],
                variables={"note": markup},
                limits={"max_repairs": 0},
            )
            for text in texts
        ),
    )
    tab = sit("/review", markup)
    tab.call("Page.setBypassCSP", enabled=True)  # escaping must hold by itself

    def assert_harmless():
        assert tab.value("typeof hit") == "undefined"
        assert (
            tab.value("document.querySelectorAll('script, img, [onload], [onfocus]').length") == 1
        )
        assert tab.text(".user") == markup
        assert markup in tab.value("document.querySelector('main').textContent")

    for number, text in zip(numbers, texts):
        tab.open(f"{ui.url}/review/{number}")
        assert tab.value(TYPED) == text.replace("\r\n", "\n").replace("\r", "\n")
        tab.press("e")
        tab.type("x")
        tab.wait("document.querySelector('#checks .notice') != null")
        assert_harmless()
        person = ui.person(markup)
        assert person.decide(person.get(f"/review/{number}"), "reject", note=text).status == 303
        tab.submit("Ctrl+Enter")
        assert_harmless()
        tab.open(f"{ui.url}/review/{number}", guard_ms=0)
        assert_harmless()
    tab.open(f"{ui.url}/review?{urllib.parse.urlencode({'batch': markup})}", guard_ms=0)
    assert_harmless()

    for text in corpus:
        name = " ".join("".join(filter(str.isprintable, f"a {text[:45]}")).split())
        shown = html.escape(name).replace("&#x27;", "&#39;")
        assert f">{shown}</" in ui.person(name).get("/none").html


def test_a_running_batch_updates_itself(stack, sit, request):
    run_jobs(stack, "updating", *[{}] * 10)
    stack.model.control(latency_ms=HELD_MS)
    request.addfinalizer(lambda: stack.model.control(latency_ms=-1))
    send(stack, job("updating-last", batch="updating"))
    wait_until(lambda: stack.model.stats()["in_flight"])
    tab, plain = sit("/batch?name=updating"), sit("/batch?name=updating", script=False)
    assert tab.value("document.querySelectorAll('#texts article').length") == 5
    assert is_visible(plain, "main [href='/batch?name=updating']")
    tab.tab_to("#downloads summary")
    loaded_at = tab.value("performance.timeOrigin")
    send(stack, job("updating-added", batch="updating"))
    wait_for(tab, "progress[value='10'][max='12']")
    tab.value("window.connected = fetch; window.fetch = () => Promise.reject(); 0")
    tab.wait("!document.querySelector('#stale').hidden")
    tab.value("window.fetch = connected; 0")
    tab.wait("document.querySelector('#stale').hidden")
    stack.model.control(latency_ms=-1)
    tab.wait("!document.querySelector('main[data-live]')")
    assert tab.text(".big") == "12" and tab.value("performance.timeOrigin") == loaded_at
    assert tab.value("document.activeElement.matches('#downloads summary')")
