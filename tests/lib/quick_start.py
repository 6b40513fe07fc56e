"""quick_start - what a new user does after `make local`, natively and in the container."""

import json
import os
import shlex
import signal

from manuals import blocks
from stack import wait_until

RESULT, TRAIL = (one.text for one in blocks("README.md", "Quick start") if one.language != "sh")
KCAT = "kcat -qF .draftmill/kcat.conf"
# The simulated critic is never satisfied with this customer's email.
HOPELESS_JOB = {
    "id": "email-1",
    "profile": "customer-email",
    "task": "Confirm the renewal.",
    "variables": {"customer": "Ms. Jones", "plan": "Team"},
}
READ_TRAIL = """psql "$(cat .draftmill/conninfo)" -XAtc "select draft, score, verdict, stop_reason,
    issues->0->>'suggestion' from draftmill.v_trail where id = 'email-1' order by draft\""""


def run_the_readmes_job(page, shell, start):
    """`shell` runs a command and returns its standard output, and `start` turns one into a Process.
    The job follows its new profile at once."""
    page.run(shell, "draftmill.jobs")
    # On a terminal, the consumer's output is not buffered either.
    consumer = start(
        shlex.join(["stdbuf", "-oL", "bash", "-c", page.run(str, "draftmill.results")])
    )
    try:
        wait_until(lambda: consumer.log().endswith("\n"))
        assert consumer.log() == RESULT
    finally:
        os.killpg(consumer.pid, signal.SIGKILL)
        consumer.wait()
    assert page.run(shell, "psql").split() == [*TRAIL.split(), "(2", "rows)"]


def approve_an_escalation(shell):
    def events(topic):
        printed = shell(
            f"""{KCAT} -C -t draftmill.{topic} -e | jq -c 'select(.job.id == "email-1")'"""
        )
        return [json.loads(line) for line in printed.splitlines()]

    def produce(topic, message):
        shell(f"echo {shlex.quote(json.dumps(message))} | {KCAT} -P -t draftmill.{topic}")

    produce("jobs", HOPELESS_JOB)
    wait_until(lambda: "max_iterations" in shell(READ_TRAIL))
    assert shell(READ_TRAIL).splitlines() == [
        "1|60|fail|max_iterations|Say who is going to answer.",
        "2|60|fail|max_iterations|Tell the reader where exactly to look, and for what.",
        "3|60|fail|max_iterations|Give the last date on which the choice can be undone.",
    ]

    (escalation,) = wait_until(lambda: events("review"))
    assert (escalation["kind"], escalation["stop_reason"]) == ("opened", "max_iterations")
    assert "(simulated)" in escalation["preview"]

    decision = {"decision_id": escalation["event_id"], "reviewer": "Ana", "verdict": "approve"}
    produce("decisions", decision | {key: escalation[key] for key in ("job_no", "draft_sha256")})
    wait_until(lambda: any("delivery_key" in one for one in events("results")))
    outcome, result = events("results")
    assert (outcome["outcome"], result["verdict"]) == ("escalated", "approve")
    assert result["text"] == escalation["preview"]
