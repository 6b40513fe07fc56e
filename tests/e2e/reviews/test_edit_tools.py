"""The profile's tools run on a person's edit before it takes effect, however it is made."""

import json
import pathlib
import subprocess

import pytest
import reviews
import verify
from browser import Browser
from jobs import QUICK_GROUP, QUICK_MODEL, send
from stack import Stack, own_config, wait_until
from ui import WebUI, decisions, proxy_headers

HAS_SANDBOX = not subprocess.run(
    ["bwrap", "--unshare-all", "--ro-bind", "/", "/", "true"], capture_output=True
).returncode
pytestmark = pytest.mark.skipif(not HAS_SANDBOX, reason="bubblewrap cannot run here")

# A word in the text makes it misbehave. With "wait-N", it runs until the test creates that file.
MOODY = r"""
text=$(cat)
gate=$(echo "$text" | grep -o 'wait-[0-9]*')
while [ -n "$gate" ] && [ ! -e "/tools/$gate" ]; do sleep 0.1; done
case $text in
*crash*) echo "out of order" >&2; exit 1 ;;
*babble*) echo "fine" ;;
*odd*) echo '[{"severity": 1, "message": "A matter of taste."}]' ;;
*) echo '[]' ;;
esac
"""
PROFILE = {
    "mode": "oneshot",
    "models": {"generator": "drafting"},
    "limits": {"max_cost_usd": 1},
    "tools": [
        {"name": "moody", "command": ["/bin/sh", "{tools}/moody.sh"], "timeout_ms": 600000},
        {
            "name": "sums",
            "command": ["/usr/bin/python3", "{tools}/arithmetic.py"],
            "timeout_ms": 600000,
        },
    ],
}
SCHEMA = {
    "type": "object",
    "properties": {"title": {"type": "string"}, "answer": {"type": "string"}},
    "required": ["title", "answer"],
    "additionalProperties": False,
}
RIGHT, WRONG = "We get 7 x 6 = 42.", "We get 7 x 6 = 48."
FINDING = {"tool": "sums", "severity": 5, "snippet": "7 x 6 = 48", "message": "7 x 6 is 42, not 48"}
PASSED, REFUSED = ("final", None), ("refused", "failed_check")


@pytest.fixture(scope="module")
def stack(tmp_path_factory):
    config = pathlib.Path(own_config(tmp_path_factory.mktemp("edit-tools")))
    profiles, tools = config.parent / "profiles", config.parent / "tools"
    (profiles / "sums.yaml").write_text(json.dumps(PROFILE))
    (profiles / "typed.yaml").write_text(json.dumps(PROFILE | {"output_schema": SCHEMA}))
    (tools / "moody.sh").write_text(MOODY)
    subprocess.run(["chmod", "-R", "a+rX", tools], check=True)
    with Stack(config=str(config)) as stack:
        stack.tools = tools
        stack.create_database()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        reviews.set_undo_seconds(stack, 0)
        stack.start_worker(env=QUICK_GROUP)
        yield stack


@pytest.fixture(scope="module")
def ui(stack):
    with WebUI(stack, operators=["olga"]) as ui:
        yield ui


def escalate(stack, id, draft="Hello.", profile="sums", **members):
    job = {"id": id, "profile": profile, "task": "Multiply.", "stakes": "high", "draft": draft}
    send(stack, job | members)
    return wait_until(lambda: reviews.review_of(stack, id), what=f"the review of {id}")


def result_of(stack, decision_id):
    def ended():
        state = reviews.state_of(stack, decision_id)
        return state if state and state[0] != "pending" else None

    return wait_until(ended, what="the end of the decision")


def edit(stack, review, **members):
    return result_of(stack, reviews.decide(stack, review, "edit", **members).decision_id)


def findings(stack, review):
    query = "SELECT edit_findings FROM draftmill.v_review WHERE job_no = %s"
    return stack.sql(query, [review.job_no], role=reviews.REVIEWER)[0][0]


def output(stack, id):
    found = stack.sql("SELECT text FROM draftmill.v_output WHERE id = %s", [id])
    return found[0][0] if found else None


def produce(stack, message):
    stack.produce("draftmill.decisions", json.dumps(message), partition=0)


def runs_a_tool(worker):
    lists = pathlib.Path(f"/proc/{worker.pid}/task").glob("*/children")
    return any(children.read_text() for children in lists)


@pytest.mark.parametrize(
    "id, draft, text",
    [("right", "Hello.", RIGHT), ("minor", "Hello.", "It is odd."), ("fixed", WRONG, RIGHT)],
)
def test_an_edit_without_a_serious_finding_needs_no_override(stack, id, draft, text):
    assert edit(stack, escalate(stack, id, draft), text=text) == PASSED
    assert output(stack, id) == text


def test_a_finding_returns_the_edit_until_it_is_overridden(stack, ui):
    review = escalate(stack, "wrong")
    for override in [], ["serious-issues", "except:tools"]:
        assert edit(stack, review, text=WRONG, override=override) == REFUSED
        assert findings(stack, review) == [FINDING] and not output(stack, "wrong")
    assert edit(stack, review, text=WRONG, override=["serious-issues"]) == PASSED
    assert output(stack, "wrong") == WRONG

    trail = ui.person("olga").get(f"/job?no={review.job_no}").text
    for shown in trail, stack.draftmill("show", "wrong").stdout:
        assert shown.count(FINDING["message"]) >= 2


@pytest.mark.parametrize("word, error", [("crash", "out of order"), ("babble", "JSON")])
def test_a_failed_tool_is_no_pass(stack, word, error):
    review = escalate(stack, word)
    assert edit(stack, review, text=f"{WRONG} {word}") == REFUSED
    failure, finding = findings(stack, review)
    assert failure["tool"] == "moody" and error in failure["error"] and finding == FINDING
    assert edit(stack, review, text=word) == REFUSED
    assert edit(stack, review, text=word, override=["serious-issues"]) == PASSED


def test_a_typed_edit_is_checked_and_offered_again(stack, ui):
    review = escalate(stack, "typed", {"title": "Sum", "answer": "Soon."}, "typed")
    assert edit(stack, review, text=json.dumps({"answer": WRONG, "title": "Sum"})) == REFUSED
    page = ui.person("ana").get(f"/review/{review.job_no}")
    assert WRONG in page.html and FINDING["message"] in page.text_of("#findings")
    assert 'name="findings"' in page.html
    assert edit(stack, review, fields={"title": "Sum", "answer": RIGHT}) == PASSED


def test_the_dead_letter_has_the_finding_until_an_erasure(stack):
    review = escalate(stack, "kafka", data_subject="quirin")
    reviews.set_undo_seconds(stack, 3600)  # The refusal does not wait for the undo period.
    produce(stack, message := reviews.message(review, "edit", text=WRONG))
    assert result_of(stack, message["decision_id"]) == REFUSED
    reviews.set_undo_seconds(stack, 0)
    query = "SELECT detail FROM draftmill.dead_letter WHERE position(%s::bytea IN value) > 0"
    ((detail,),) = wait_until(lambda: stack.sql(query, [message["decision_id"]]))
    assert FINDING["message"] in detail

    privacy = stack.conninfo_of("draftmill_privacy")
    stack.draftmill("erase", "--data-subject", "quirin", "--database.conninfo", privacy)
    query = "SELECT findings, detail FROM draftmill.revocation WHERE job_no = %s"
    ((erased, detail),) = stack.sql(query, [review.job_no])
    assert erased is None and "sums" in detail and "48" not in detail
    assert not stack.sql("SELECT FROM draftmill.dead_letter WHERE detail LIKE '%not 48%'")
    stack.draftmill("verify", "kafka")


def test_the_findings_are_sealed_and_closed_to_reviewers(stack):
    review = escalate(stack, "sealed")
    assert edit(stack, review, text=WRONG) == REFUSED
    stack.draftmill("verify", "sealed")
    readable = "SELECT has_column_privilege(%s, 'draftmill.revocation', 'findings', 'select')"
    assert stack.sql(readable, [reviews.REVIEWER]) == [(False,)]

    where = f"WHERE job_no = {review.job_no}"
    ((stored,),) = stack.sql(f"SELECT findings FROM draftmill.revocation {where}")
    update = f"UPDATE draftmill.revocation SET findings = %s {where}"
    for forged in "[]", None:
        stack.sql(update, [forged])
        assert stack.draftmill("verify", "sealed", check=False).returncode == 1
    stack.sql(update, [stored])


def test_a_slow_tool_delays_no_other_decision_and_no_undo(stack):
    slow, other = escalate(stack, "slow"), escalate(stack, "other")
    reviews.set_undo_seconds(stack, 3600)
    produce(stack, message := reviews.message(slow, "edit", text="wait-1"))
    wait_until(lambda: runs_a_tool(stack.workers[-1]))
    reviews.set_undo_seconds(stack, 0)
    produce(stack, approval := reviews.message(other, "approve"))
    assert result_of(stack, approval["decision_id"]) == PASSED
    produce(stack, message | {"verdict": "undo"})
    assert result_of(stack, message["decision_id"]) == ("undone", None)

    # The undone edit's pass must not count for the next one.
    decision = reviews.decide(stack, slow, "edit", text=WRONG)
    (stack.tools / "wait-1").touch()
    assert result_of(stack, decision.decision_id) == REFUSED


def test_another_worker_runs_the_tool_again_after_a_crash_or_a_shutdown(stack):
    review, *others = (escalate(stack, id) for id in ("crashed", "before", "after"))
    decision = reviews.decide(stack, review, "edit", text=f"{WRONG} wait-2")
    for is_killed, other in zip((True, False), others):
        worker = stack.workers[-1]
        # This also shows that the worker is past the self-test of its tools.
        assert result_of(stack, reviews.decide(stack, other, "approve").decision_id) == PASSED
        wait_until(lambda: runs_a_tool(worker))
        if is_killed:
            worker.kill()
            stack.bury(worker)
        else:
            assert worker.terminate() == 0
        assert reviews.state_of(stack, decision.decision_id) == ("pending", None)
        stack.start_worker(env=QUICK_GROUP)
    (stack.tools / "wait-2").touch()
    assert result_of(stack, decision.decision_id) == REFUSED
    assert findings(stack, review) == [FINDING]


def test_the_reviewer_gets_the_edit_back_with_the_finding(stack, ui, tmp_path):
    review = escalate(stack, "browser")
    with Browser(tmp_path) as browser:
        tab = browser.tab(headers=proxy_headers("bea"))
        tab.open(f"{ui.url}/review/{review.job_no}")
        tab.press("e")
        tab.value("document.querySelector('#field-text').select()")
        tab.type(WRONG)
        tab.submit("Ctrl+Enter")
        wait_until(lambda: reviews.review_of(stack, "browser"))

        following = escalate(stack, "following")
        tab.open(f"{ui.url}/review/{following.job_no}")
        with tab.loading():
            tab.click("#returned a")
        assert tab.value("document.querySelector('#field-text').value") == WRONG
        assert FINDING["message"] in tab.text("#findings")
        tab.submit("Escape")
        assert not tab.value("document.querySelector('#edit.open')")

        tab.open(f"{ui.url}/review/{review.job_no}")
        tab.submit("Ctrl+Enter")
        assert not decisions(stack, review.job_no)
        tab.click("[name=findings]")
        tab.submit("Ctrl+Enter")
    assert wait_until(lambda: output(stack, "browser")) == WRONG
    assert decisions(stack, review.job_no, columns="override") == [('["serious-issues"]',)]


def test_the_editor_overrides_only_findings_that_it_has_shown(stack, ui):
    """Leaving an issue unchanged is an override too, but not of what the tools will find."""
    review, ana = escalate(stack, "unseen", WRONG), ui.person("cleo")
    for text in f"{WRONG} Bye.", f"{WRONG} And 2 + 2 = 5.":
        form = {"field.text": text, "findings": "serious-issues", "unchanged": "(1)"}
        assert ana.decide(ana.get(f"/review/{review.job_no}"), "edit", **form).status == 303
        wait_until(lambda: reviews.review_of(stack, "unseen"))
    assert len(findings(stack, review)) == 2


def test_the_edit_of_a_held_output_and_a_replacement_go_to_review(stack, ui, tmp_path):
    texts = {"held-right": RIGHT, "held-wrong": WRONG, "held-crash": "It may crash."}
    rows = [{"id": id, "task": "Hi.", "draft": "So 3 x 3 = 9."} for id in (*texts, "replaced")]
    (path := tmp_path / "held.jsonl").write_text("\n".join(map(json.dumps, rows)))
    stack.draftmill("submit", "--profile=sums", "--batch=held", "--hold", "--wait", str(path))

    def states():
        query = """SELECT id, state, stop_reason FROM draftmill.v_job_status
            LEFT JOIN draftmill.outcome USING (job_no) WHERE batch = 'held'"""
        found = {id: (state, reason) for id, state, reason in stack.sql(query)}
        return all(state != "running" for state, _ in found.values()) and found

    olga = ui.person("olga")
    for id, text in texts.items():
        ((job_no,),) = stack.sql("SELECT job_no FROM draftmill.job WHERE id = %s", [id])
        page = olga.get(f"/job?no={job_no}")
        assert olga.post("/job/edit", page, verdict="edit", **{"field.text": text}).status == 303
    page = olga.get("/matches?batch=held&text=3+x+3&action=replace&replacement=3+x+4")
    while "data-continue" in page.html:
        page = olga.post("/matches", page)
    olga.post("/matches/apply", page)
    wait_until(lambda: reviews.review_of(stack, "replaced"))
    assert wait_until(states) == {
        "held-right": ("held", "kept"),
        "held-wrong": ("needs_review", "checks_failed"),
        "held-crash": ("needs_review", "request_failed"),
        "replaced": ("needs_review", "checks_failed"),
    }

    review = reviews.review_of(stack, "held-wrong")
    assert review.text == WRONG and FINDING["message"] in olga.get(f"/review/{review.job_no}").text
    assert reviews.decide(stack, review, "approve").reason == "failed_check"
    approval = reviews.decide(stack, review, "approve", override=["serious-issues"])
    assert result_of(stack, approval.decision_id) == PASSED
    reviews.wait_settled(stack)
    verify.with_command(stack)
