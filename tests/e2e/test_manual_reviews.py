"""The example of config/manual/reviews.md, and its consumer, config/recipes/reviewer.py."""
import json
import signal
import subprocess

import pytest
from jobs import job, send, wait_ended
from manuals import runs
from reviews import decide, review_of, set_undo_seconds, wait_settled
from stack import ROOT, Process, wait_until

REVIEWER = "config/recipes/reviewer.py"
COMMAND = f"{REVIEWER} .draftmill/kcat.conf Ana"


@pytest.fixture(scope="module", autouse=True)
def worker(stack, shell):
    """Also writes the file that `draftmill local` would. See QUICK_GROUP for the timeouts."""
    (shell.folder / ".draftmill").mkdir()
    shell.write(
        ".draftmill/kcat.conf",
        f"# a=comment\n\nbootstrap.servers={stack.brokers}\nclient.id=base64==\n"
        "session.timeout.ms=6000\nheartbeat.interval.ms=500\n",
    )
    set_undo_seconds(stack, 0)
    return stack.start_worker()


def answer(stack, shell, id, typed, command=COMMAND):
    """Types into the consumer, presses Ctrl-C once the review closes, and returns the output."""
    wait_until(lambda: review_of(stack, id))
    log_path = f"{stack.folder}/{id}.log"
    words = ["env", "--default-signal", *command.split()]  # A background job ignores Ctrl-C.
    tool = Process(words, log_path, cwd=shell.folder, stdin=subprocess.PIPE)
    try:
        tool.child.stdin.write(typed.encode())
        tool.child.stdin.flush()
        wait_until(lambda: not tool.alive or not review_of(stack, id), what=tool.log)
        wait_settled(stack)
        tool.send(signal.SIGINT)
        assert tool.wait() == 0 and "Traceback" not in tool.log()
        return tool.log()
    finally:
        tool.end()


def escalate(stack, id):
    """Returns the `opened` event of a job whose critic is never satisfied."""
    send(stack, job(id, "stubborn"))
    wait_ended(stack, id)
    wait_settled(stack)
    (record,) = (one for one in stack.consume("draftmill.review") if one.key == id.encode())
    return json.loads(record.value)


def reviewed(stack, id):
    events = (json.loads(record.value) for record in stack.consume("draftmill.results"))
    (event,) = (one for one in events if one["kind"] == "reviewed" and one["job"]["id"] == id)
    return event


def test_the_consumer_has_under_50_lines():
    with open(f"{ROOT}/{REVIEWER}") as file:
        assert len(file.readlines()) < 50


@runs("config/manual/reviews.md", "Review queues")
def test_an_escalation_is_answered(page, stack, shell):
    page.run(shell, "kcat")
    shown = page.run(lambda line: answer(stack, shell, "review-1", "approve\n", line), REVIEWER)
    event = reviewed(stack, "review-1")
    assert event["delivery_key"] and event["reviewer"] == "Ana" and event["text"] in shown
    assert "Ana" in page.run(shell)


def test_only_an_open_review_is_shown_and_only_a_verdict_is_sent(stack, shell):
    send(stack, job("closed", stakes="high"))
    decide(stack, wait_until(lambda: review_of(stack, "closed")), "reject", reviewer="Tom")
    event = escalate(stack, "open")
    n_decisions = len(stack.consume("draftmill.decisions"))

    # The input ends, so nothing is sent or committed, and the next run asks again.
    shown = shell(COMMAND, input="aprove\napproved\nrevise\n\n")
    assert shown.count("Nothing was sent") == 4 and "== closed" not in shown
    issues = {one["draft_no"]: one["issues"] for one in event["critiques"]}[event["best_draft_no"]]
    assert issues and all(issue["suggestion"] in shown for issue in issues)
    assert len(stack.consume("draftmill.decisions")) == n_decisions

    answer(stack, shell, "open", "reject too cold\n")
    decided = reviewed(stack, "open")
    assert (decided["verdict"], decided["note"]) == ("reject", "too cold")


def test_no_text_can_control_the_terminal(stack, shell):
    event = escalate(stack, "hostile")
    hostile = "\x1b[2K\x9b1A\r\u202e"
    event.update(preview=f"preview{hostile}", referral=f"referral{hostile}")
    event["drafts"][event["best_draft_no"]]["checks"][0]["detail"] = f"check{hostile}"
    (record,) = (one for one in stack.consume("draftmill.review") if one.key == b"hostile")
    stack.produce(record.topic, json.dumps(event), key=record.key, partition=record.partition)
    shown = answer(stack, shell, "hostile", "reject\n")
    for part in "preview", "referral", "check":
        assert f"{part}\ufffd[2K\ufffd1A\ufffd\ufffd" in shown
