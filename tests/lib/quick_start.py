"""quick_start - the README's commands after `make local`, natively and in the container."""

import json
import os
import re
import shlex
import signal

from manuals import ROOT, blocks
from stack import wait_until

(TRAIL,) = (block.text for block in blocks("README.md", "Quick start") if "-+-" in block.text)
(OWN_RESULT,) = (one.text for one in blocks("README.md", "Your own job") if one.language == "json")
(READ_RESULTS,) = re.findall(r"`(kcat .*results.*)`", (ROOT / "README.md").read_text())


def json_values(text):
    """Parses what jq prints for a stream of objects."""
    return json.loads("[" + text.replace("\n}\n{", "\n},{") + "]")


def take_a_job_all_the_way(page, shell):
    """`shell` runs a command and returns its standard output. Returns the reviewer's result."""
    page.run(shell, "draftmill.jobs")
    read_trail = page.run(str, "psql")
    wait_until(lambda: "max_iterations" in shell(read_trail))
    assert shell(read_trail).split() == [*TRAIL.split(), "(3", "rows)"]

    consume = page.run(str, "draftmill.review")
    escalation = json.loads(wait_until(lambda: shell(consume)))
    assert (escalation["kind"], escalation["stop_reason"]) == ("opened", "max_iterations")
    assert "(simulated)" in escalation["preview"]

    page.run(shell, "draftmill.decisions")
    wait_until(lambda: "delivery_key" in shell(READ_RESULTS))
    outcome, result = json_values(shell(READ_RESULTS))
    assert (outcome["outcome"], result["verdict"]) == ("escalated", "approve")
    assert result["text"] == escalation["preview"]
    return result


def run_your_own_job(page, shell, start):
    """`start` turns a command into a Process. The job follows its handwritten profile at once."""
    page.run(shell, "draftmill.jobs")
    # On a terminal, the consumer's output is not buffered either.
    consumer = start(
        shlex.join(["stdbuf", "-oL", "bash", "-c", page.run(str, "draftmill.results")])
    )
    try:
        wait_until(lambda: consumer.log().endswith("\n"))
        assert consumer.log() == OWN_RESULT
    finally:
        os.killpg(consumer.pid, signal.SIGKILL)
        consumer.wait()
