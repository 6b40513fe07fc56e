"""The recipe for an outside tool reads reviews from Kafka and writes its decisions there."""
import json
import subprocess
import sys

import verify
from reviews import set_undo_seconds
from jobs import drain, job, send
from stack import ROOT, Process, wait_until

RECIPE = f"{ROOT}/config/recipes/reviewer.py"


def test_thirty_lines_of_python_decide_reviews(stack):
    with open(RECIPE) as file:
        assert len(file.readlines()) <= 30
    set_undo_seconds(stack, 0)
    send(stack, *(job(f"outside-{i}", stakes="high") for i in range(3)))
    drain(stack)
    tool = Process([sys.executable, RECIPE, stack.brokers, "Ana"], f"{stack.folder}/tool.log",
                   stdin=subprocess.PIPE)
    try:
        tool.child.stdin.write(b"approve\nreject too cold\nperhaps\n")
        tool.child.stdin.flush()
        wait_until(lambda: not tool.alive or len(stack.consume("draftmill.decisions")) == 3, every_s=0.5)
        drain(stack)
        assert tool.alive, tool.log()
    finally:
        tool.end()

    results = [json.loads(record.value) for record in stack.consume("draftmill.results")]
    reviewed = {event["verdict"]: event for event in results if event["kind"] == "reviewed"}
    assert reviewed.keys() == {"approve", "reject"}
    assert reviewed["approve"]["text"] in tool.log() and reviewed["approve"]["reviewer"] == "Ana"
    assert reviewed["reject"]["note"] == "too cold"
    (letter,) = stack.consume("draftmill.jobs.dlq")
    assert verify.headers_of(letter)["reason"] == "no_verdict"
    verify.everything(stack)
