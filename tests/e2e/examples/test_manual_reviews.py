"""The example of config/manual/reviews.md, and its consumer, config/recipes/reviewer.py."""

import contextlib
import json
import signal
import subprocess
import time
import uuid
from pathlib import Path

import pytest
from confluent_kafka import Consumer, TopicPartition
from jobs import job, send
from manuals import runs
from reviews import decide, review_of, set_undo_seconds, state_of, undo, wait_settled
from stack import PATIENCE_S, ROOT, Process, wait_until

REVIEWER = "config/recipes/reviewer.py"
COMMAND = f"{REVIEWER} .draftmill/kcat.conf Ana"
PROMPT = "NOTE? "
MAX_POLL_S = 1
FAILING_CHECK = {"name": "long", "type": "words", "min": 5000}


@pytest.fixture(scope="module", autouse=True)
def worker(stack, shell):
    """Also writes the file that `draftmill local` would."""
    (shell.folder / ".draftmill").mkdir()
    shell.write(
        ".draftmill/kcat.conf",
        f"# a=comment\n\nbootstrap.servers={stack.brokers}\nclient.id=base64==\n"
        f"session.timeout.ms={1000 * MAX_POLL_S}\nmax.poll.interval.ms={1000 * MAX_POLL_S}\n",
    )
    set_undo_seconds(stack, 0)
    return stack.start_worker()


class Tool(Process):
    """The running consumer. It is killed at the end of a `with` block."""

    def __init__(self, stack, shell, command=COMMAND):
        words = ["env", "--default-signal", *command.split()]  # A background job ignores Ctrl-C.
        log_path = f"{stack.folder}/reviewer-{time.monotonic_ns()}.log"
        super().__init__(words, log_path, cwd=shell.folder, stdin=subprocess.PIPE)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()

    def type(self, text):
        self.child.stdin.write(text.encode())
        self.child.stdin.flush()

    def expect(self, text, times=1):
        wait_until(lambda: not self.alive or self.log().count(text) >= times, what=self.log)
        assert self.alive, self.log()


def answer(stack, shell, id, typed, command=COMMAND):
    """Types into the consumer, presses Ctrl-C once the review closes, and returns the output."""
    wait_until(lambda: review_of(stack, id))
    with Tool(stack, shell, command) as tool:
        tool.type(typed)
        wait_until(lambda: not tool.alive or not review_of(stack, id), what=tool.log)
        wait_settled(stack)
        tool.send(signal.SIGINT)
        assert tool.wait() == 0 and "Traceback" not in tool.log()
        return tool.log()


def records_of(stack, id, topic="draftmill.review"):
    return [record for record in stack.consume(topic) if record.key == id.encode()]


def open_review(stack, id, **fields):
    """Returns the record of the `opened` event."""
    n_before = len(records_of(stack, id))
    send(stack, job(id, stakes="high", **fields))
    return wait_until(lambda: records_of(stack, id)[n_before:], every_s=0.2)[0]


def is_committed(stack, record):
    consumer = Consumer({"bootstrap.servers": stack.brokers, "group.id": "reviewer"})
    with contextlib.closing(consumer):
        (found,) = consumer.committed([TopicPartition(record.topic, record.partition)], PATIENCE_S)
    return found.offset > record.offset


@contextlib.contextmanager
def long_undo_period(stack):
    set_undo_seconds(stack, 3600)
    try:
        yield
    finally:
        set_undo_seconds(stack, 0)


def undo_first_decision(stack, id):
    """Returns once the review is open again."""
    record, *_ = wait_until(lambda: records_of(stack, id, "draftmill.decisions"), every_s=0.2)
    decision = {**json.loads(record.value), "verdict": "undo"}
    stack.produce(record.topic, json.dumps(decision), partition=record.partition)
    wait_until(lambda: state_of(stack, decision["decision_id"]) == ("undone", None))


def escalate(stack, id):
    """Returns the `opened` event of a job whose critic is never satisfied."""
    send(stack, job(id, "stubborn"))
    wait_until(lambda: review_of(stack, id))
    wait_settled(stack)
    (record,) = records_of(stack, id)
    return json.loads(record.value)


def reviewed(stack, id):
    events = (json.loads(record.value) for record in stack.consume("draftmill.results"))
    (event,) = (one for one in events if one["kind"] == "reviewed" and one["job"]["id"] == id)
    return event


@runs("config/manual/reviews.md", "Review through Kafka", "Rules for consumers")
def test_reviews_are_decided_with_kcat_and_with_the_consumer(page, stack, shell):
    def is_refused():
        return any(b"oak bed" in (one.value or b"") for one in stack.consume("draftmill.jobs.dlq"))

    page.follow(shell, "submit")
    wait_settled(stack)
    page.follow(shell, "draftmill.decisions")
    wait_until(lambda: not review_of(stack, "S-1"))
    wait_settled(stack)
    page.follow(shell, "draftmill.results")

    shell(
        "draftmill submit --profile products --batch furniture --wait --format csv -",
        input="sku,name,material,price\nS-2,Bed,oak,1800\n",
    )
    wait_settled(stack)
    opened = json.loads(records_of(stack, "S-2")[0].value)
    mistyped = {
        **{member: opened[member] for member in ("job_no", "draft_sha256")},
        "decision_id": str(uuid.uuid4()),
        "reviewer": "Ana",
        "verdict": "edit",
        "text": "An oak bed for $180.",
    }
    stack.produce("draftmill.decisions", json.dumps(mistyped))
    wait_until(is_refused, every_s=0.2)
    headers = shell("kcat -qF .draftmill/kcat.conf -C -t draftmill.jobs.dlq -e -f %h")
    assert "reason=unconfirmed_figures,detail=The edit has a figure" in headers

    shown = page.run(lambda line: answer(stack, shell, "S-2", "approve\n", line))
    event = reviewed(stack, "S-2")
    assert event["delivery_key"] and event["reviewer"] == "Ana" and event["text"] in shown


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
    event.update(task=f"task{hostile}", sources=[{"id": "memo", "text": f"source{hostile}"}])
    event.update(stakes="high", stakes_source=f"rule{hostile}")
    event["formatted_variables"]["ticket"] = f"first\nsecond{hostile}"
    event["drafts"][event["best_draft_no"]]["checks"][0]["detail"] = f"check{hostile}"
    (record,) = records_of(stack, "hostile")
    stack.produce(record.topic, json.dumps(event), key=record.key, partition=record.partition)
    shown = answer(stack, shell, "hostile", "reject\n")
    data = "task", "memo: source", "ticket: first\n    second"
    for part in "rule", "preview", "referral", "check", *data:
        assert f"{part}\ufffd[2K\ufffd1A\ufffd\ufffd" in shown


def test_a_refused_approval_is_asked_again_until_it_overrides_the_check(stack, shell):
    opened = open_review(stack, "refused", checks=[FAILING_CHECK])
    shown = shell(COMMAND, input="approve\n")
    assert "(failed_check)" in shown and shown.count("== refused") == 2
    assert not is_committed(stack, opened)

    with Tool(stack, shell) as tool:
        tool.expect("* long: ")
        stack.produce("draftmill.jobs.dlq", None, b"\xff", "[]")  # those of other producers
        tool.type("override Not/A/Name\noverride long\n")
        wait_until(lambda: is_committed(stack, opened), every_s=0.2, what=tool.log)
    wait_settled(stack)
    assert reviewed(stack, "refused")["override"] == ["long"]


def test_an_undone_decision_survives_a_kill_although_a_later_review_has_closed(stack, shell):
    first = open_review(stack, "twin", source="first")
    assert open_review(stack, "twin", source="second").partition == first.partition
    with Tool(stack, shell) as tool:
        with long_undo_period(stack):
            tool.type("approve\n")
            undo_first_decision(stack, "twin")
        tool.type("reject\n")
        wait_until(lambda: len(records_of(stack, "twin")) == 3, every_s=0.2)
    assert "== twin" in shell(COMMAND, input="")
    assert not is_committed(stack, first)
    assert answer(stack, shell, "twin", "reject\n").count("== twin") == 1


def test_a_review_is_asked_again_when_the_decision_that_came_first_is_undone(stack, shell):
    script = Path(ROOT, REVIEWER).read_text()
    shell.write("impatient.py", script.replace("ASK_AGAIN_S = 60", "ASK_AGAIN_S = 1"))
    opened = open_review(stack, "second")
    with Tool(stack, shell, COMMAND.replace(REVIEWER, "python3 impatient.py")) as tool:
        with long_undo_period(stack):
            first = decide(stack, review_of(stack, "second"), "reject")
        tool.type("approve\n")
        wait_until(lambda: records_of(stack, "second", "draftmill.jobs.dlq"), every_s=0.2)
        assert undo(stack, first.decision_id).state == "undone"
        tool.expect(PROMPT, times=2)
        assert not is_committed(stack, opened)
        tool.type("approve\n")
        wait_until(lambda: not review_of(stack, "second"), what=tool.log)
    wait_settled(stack)
    assert reviewed(stack, "second")["reviewer"] == "Ana"


def test_a_person_thinks_for_long_while_someone_else_closes_the_review(stack, shell):
    open_review(stack, "slow")
    with Tool(stack, shell) as tool:
        tool.expect(PROMPT)
        decide(stack, review_of(stack, "slow"), "reject", reviewer="Tom")
        wait_settled(stack)
        opened = open_review(stack, "next")
        time.sleep(3 * MAX_POLL_S)
        tool.type("approve\n")
        tool.expect("== next")
        tool.type("reject\n")
        wait_until(lambda: is_committed(stack, opened), every_s=0.2, what=tool.log)
        assert "in the meantime" in tool.log() or "(already_decided)" in tool.log()
    wait_settled(stack)
    assert reviewed(stack, "slow")["verdict"] == reviewed(stack, "next")["verdict"] == "reject"


def test_events_that_no_closed_event_will_follow_do_not_hold_the_offset(stack, shell):
    """One is delivered again after its review has closed. A restore has lost the other's job."""
    opened = open_review(stack, "stale")
    decide(stack, review_of(stack, "stale"), "reject")
    wait_settled(stack)
    lost = json.dumps({**json.loads(opened.value), "job_no": "1"})
    stack.produce(opened.topic, opened.value, lost, key=opened.key, partition=opened.partition)
    last = records_of(stack, "stale")[-1]
    with Tool(stack, shell) as tool:
        tool.type("approve\n")
        tool.expect("(no_review)")
        wait_until(lambda: is_committed(stack, last), every_s=0.2, what=tool.log)
