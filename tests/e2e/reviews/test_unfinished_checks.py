"""A review says what no check has settled: a tool's finding, a failed call, a failed revision."""

import json
import subprocess

import pytest
import reviews
from browser import Browser
from gateway import Gateway
from jobs import QUICK_GROUP, QUICK_MODEL, send
from stack import Stack, own_config, wait_until
from ui import WebUI, decisions, proxy_headers

HAS_SANDBOX = not subprocess.run(
    ["bwrap", "--unshare-all", "--ro-bind", "/", "/", "true"], capture_output=True
).returncode
needs_bubblewrap = pytest.mark.skipif(not HAS_SANDBOX, reason="bubblewrap cannot run here")

TOOL = """
import json, sys
text = sys.stdin.read()
words = {"wrong": 5, "odd": 1}
found = [{"severity": words[w], "snippet": w, "message": "No."} for w in words if w in text]
print(json.dumps(found))
"""
PLAIN = "models: {generator: drafting, critic: critiquing}\nlimits: {max_cost_usd: 1.00}\n"
TOOLED = """
mode: oneshot
models: {generator: drafting}
limits: {max_cost_usd: 1.00}
tools: [{name: sums, command: [/usr/bin/python3, "{tools}/sums.py"], timeout_ms: 60000}]
"""
DRAFT = "The sum is wrong. Have a nice day."
OVERRIDDEN = [('["serious-issues"]',)]


def refuse(body, is_probe):
    if b"Break it" in body:
        return 400, {}, json.dumps({"error": {"message": "<b>Bad</b> parameter"}})
    return None


@pytest.fixture(scope="module")
def stack(tmp_path_factory):
    folder = tmp_path_factory.mktemp("unfinished")
    config = own_config(folder)
    (folder / "config/profiles/plain.yaml").write_text(PLAIN)
    (folder / "config/profiles/one-check.yaml").write_text(PLAIN + "disabled_checks: [grounding]")
    if HAS_SANDBOX:
        (folder / "config/profiles/tooled.yaml").write_text(TOOLED)
        (folder / "config/tools/sums.py").write_text(TOOL)
        subprocess.run(["chmod", "-R", "a+rX", folder / "config/tools"], check=True)
    with Stack(config=str(config)) as stack:
        stack.create_database()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        reviews.set_undo_seconds(stack, 0)
        with Gateway(stack.model.url, refuse=refuse) as gateway:
            stack.start_worker(f"--providers.openai.base_url={gateway.url}/v1", env=QUICK_GROUP)
            yield stack


@pytest.fixture(scope="module")
def ui(stack):
    with WebUI(stack, operators=["olga"]) as ui:
        yield ui


@pytest.fixture(scope="module")
def browser(tmp_path_factory):
    with Browser(tmp_path_factory.mktemp("browser")) as browser:
        yield browser


def escalate(stack, id, profile, task="Say hello.", **members):
    send(stack, {"id": id, "profile": profile, "task": task, "stakes": "high", **members})
    return wait_until(lambda: reviews.review_of(stack, id), what=f"the review of {id}")


def open_review(browser, ui, review):
    tab = browser.tab(headers=proxy_headers(f"ana {review.job_no}"))
    tab.open(f"{ui.url}/review/{review.job_no}")
    return tab


@needs_bubblewrap
def test_a_finding_needs_an_override_in_sql_and_in_kafka(stack):
    review = escalate(stack, "finding", "tooled", draft=DRAFT)
    refused = reviews.decide(stack, review, "approve", override=["serious-issues", "except:tools"])
    assert refused.reason == "failed_check" and "sums" in refused.detail
    for override, state in ([], "refused"), (["serious-issues"], "final"):
        message = reviews.message(review, "approve", override=override)
        stack.produce("draftmill.decisions", json.dumps(message))
        wait_until(lambda: state in (reviews.state_of(stack, message["decision_id"]) or ()))
    assert decisions(stack, review.job_no, columns="override") == OVERRIDDEN
    assert "Overrode an open serious issue" in stack.draftmill("show", "finding").stdout


@needs_bubblewrap
def test_a_minor_finding_needs_no_override_but_is_no_pass(stack, ui):
    review, ana = escalate(stack, "minor", "tooled", draft="It is odd."), ui.person("ana")
    verdict = ana.post("/check", ana.get(f"/review/{review.job_no}"), **{"field.text": "Odd."})
    assert "The tools run after you save." in verdict.text and "All checks" not in verdict.text
    assert reviews.decide(stack, review, "approve").state == "pending"


@needs_bubblewrap
def test_the_editor_needs_no_override_once_the_passage_is_gone(stack, ui, browser):
    review = escalate(stack, "editor", "tooled", draft=DRAFT)
    tab = open_review(browser, ui, review)
    assert tab.text(".issues .category") == "Tool “sums”"
    assert "Tool “sums”" in ui.person("olga").get(f"/job?no={review.job_no}").texts_of("h3")
    tab.press("1")
    tab.wait_text("#checks", "The tools run after you save.")
    assert "wrong" not in tab.value("document.querySelector('#field-text').value")
    tab.submit("Ctrl+Enter")
    reviews.wait_settled(stack)
    assert decisions(stack, review.job_no, columns="override") == [(None,)]


@needs_bubblewrap
def test_a_held_output_keeps_its_finding(stack, ui, tmp_path):
    rows = [{"id": id, "task": "Hi.", "draft": DRAFT} for id in ("h1", "h2")]
    (path := tmp_path / "held.jsonl").write_text("\n".join(map(json.dumps, rows)))
    stack.draftmill("submit", "--profile=tooled", "--batch=held", "--hold", str(path))
    for id in "h2", "h1":
        review = wait_until(lambda: reviews.review_of(stack, id))
        reviews.decide(stack, review, "approve", override=["serious-issues"])
    reviews.wait_settled(stack)

    olga, edit = ui.person("olga"), {"verdict": "edit", "field.text": "It is still wrong."}
    assert olga.post("/job/edit", olga.get(f"/job?no={review.job_no}"), **edit).status == 303
    assert wait_until(lambda: reviews.review_of(stack, "h1")).text == "It is still wrong."

    page = olga.get("/matches?batch=held&text=nice&action=replace&replacement=good")
    while "data-continue" in page.html:
        page = olga.post("/matches", page)
    olga.post("/matches/apply", page)
    again = wait_until(lambda: reviews.review_of(stack, "h2"))
    assert "good" in again.text and reviews.decide(stack, again, "approve").reason == "failed_check"


def test_a_single_check_is_not_counted(stack, ui):
    review = escalate(stack, "single", "one-check", draft="Hello.")
    assert "The check passed." in ui.person("olga").get(f"/job?no={review.job_no}").text


def test_a_review_without_a_draft_explains_the_call_and_offers_no_approval(stack, ui, browser):
    review = escalate(stack, "undrafted", "plain", "Break it.")
    tab = open_review(browser, ui, review)
    for words in "Generator", "The request was rejected (HTTP 400)", "<b>Bad</b> parameter":
        assert words in tab.text("#last-error")
    assert "approv" not in tab.text("body").lower()
    assert not tab.value("document.querySelector('[value=approve]')")
    assert "approve" not in stack.draftmill("show", "undrafted").stdout
    assert reviews.decide(stack, review, "approve").reason == "no_text"


def test_a_failed_revision_says_that_the_draft_is_unchanged(stack, ui, browser):
    first = escalate(stack, "unrevised", "plain")
    assert not ui.person("ana").get(f"/review/{first.job_no}").texts_of("#unrevised", "#last-error")
    reviews.decide(stack, first, "revise", note="Break it, please.")
    second = wait_until(lambda: reviews.review_of(stack, "unrevised"))
    tab = open_review(browser, ui, second)
    assert second.text == first.text and "The draft is unchanged." in tab.text("#unrevised")
    assert "Refiner" in tab.text("#last-error")
