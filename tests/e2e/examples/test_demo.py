"""The demo: its output is short, shows a real result, and says when the model is simulated."""

import csv
import json
import os
import pathlib
import pty
import re
import subprocess
import urllib.request

import pytest
from jobs import QUICK_MODEL
from stack import BUILD, ROOT, Stack

DEMO = f"{ROOT}/scripts/demo"


@pytest.fixture
def environment(tmp_path):
    """Has no API key, and a build directory of its own that links to the real programs."""
    for name in ("draftmill", "test"):
        (tmp_path / name).symlink_to(pathlib.Path(ROOT, BUILD, name))
    return {"PATH": os.environ["PATH"], "BUILD": str(tmp_path)}


def run_demo(environment, **variables):
    done = subprocess.run(
        [DEMO],
        env={**environment, **variables},
        text=True,
        timeout=300,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
    )
    # On a terminal, the progress takes one line.
    assert len(re.sub(r"(?m)(^\d+ .*\n)+", "\n", done.stdout).splitlines()) <= 44, done.stdout
    return done


def rows_of(output):
    """Returns {label: text}, with wrapped lines joined."""
    rows = re.findall(r"^(\w+(?: UI| \d)?) {2,}(.*(?:\n+ {10}.*)*)", output, re.M)
    return {label: " ".join(text.split()) for label, text in rows}


def outputs_of(rows):
    with open(rows["Outputs"], encoding="utf-8-sig", newline="") as file:
        return {row["id"]: row for row in csv.DictReader(file)}


def test_it_shows_a_dispute_an_escalation_and_the_totals(environment):
    done = run_demo(environment, DRAFTMILL_SMTP_URL="smtp://localhost")
    assert done.returncode == 0, done.stdout
    assert "\033" not in done.stdout and len(done.stdout.splitlines()) <= 43
    assert "Neither the task nor the data mentions a fee." in done.stdout

    rows = rows_of(done.stdout)
    assert rows["Model"].startswith("SIMULATED") and "make demo UI=1" in rows["Web UI"]
    assert "make local" in rows["Next"] and rows["Subject"].endswith("(simulated)")
    assert re.match(r"\$0\.[1-9]\d .*simulated", rows["Cost"])
    first = re.fullmatch(
        r'generated, score 55, verdict fail Flagged "(.*)" Critic .+ '
        r'Flagged "(.*)" Critic .+ Refiner Dispute: .+ Quote: "pay_by: (.+)" '
        r"Critic Ruling: cleared.+",
        rows["Draft 1"],
    )
    second = re.fullmatch(r'refined, score 92, verdict pass Edit "(.*)"', rows["Draft 2"])
    assert first[1] not in rows["Body"] and second[1] in rows["Body"]
    assert first[3] in first[2] in rows["Body"]  # the disputed passage stays
    assert rows["Stop"] == "no_issues"
    event = json.loads(rows["Review"].partition(": ")[2])
    assert (event["kind"], event["stop_reason"]) == ("opened", "max_iterations")

    outputs = outputs_of(rows)
    passed, refined, need_review = map(int, re.findall(r"\d+", rows["Results"]))
    assert 0 < refined < passed == len(outputs) == 72 - need_review
    assert event["job"]["id"] not in outputs
    example = outputs[rows["Job"].split(",")[0]]
    assert example["pay_url"] in rows["Body"]
    assert (example["subject"], example["body"].split()) == (rows["Subject"], rows["Body"].split())


def test_a_terminal_gets_a_progress_bar_and_the_web_ui(environment):
    terminal, child_end = pty.openpty()
    with subprocess.Popen(
        [DEMO], env={**environment, "UI": "1"}, stdout=child_end, stderr=child_end
    ) as demo, open(terminal, "rb", buffering=0) as screen:
        os.close(child_end)
        try:
            output = b""
            while b"Ctrl-C" not in output:
                output += screen.read(4096)
            batch, dispute = re.findall(r"http://127\S+", output.decode())
            assert re.search(rb"\[#{25}\] 100%  72 of 72 jobs finished\r\n", output)
            browser = urllib.request.build_opener(
                urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor()
            )
            review = browser.open(dispute).read().decode()
            assert "Dear Victor Nguyen" in review and "ruled the passage wrong" in review
            assert browser.open(batch).status == 200
        finally:
            demo.terminate()
        assert demo.wait() == 0


@pytest.mark.parametrize(
    "shares, stop_reason, results",
    [
        ("clean=1", "no_issues", [11, 1]),  # one job has high stakes
        ("stubborn=1", "max_iterations", [0, 12]),
        ("refused=1", None, [0, 12]),
    ],
)
def test_it_runs_on_your_own_server_whatever_the_results(environment, shares, stop_reason, results):
    with Stack() as stack:
        model = stack.start_model(key="", shares=shares, **QUICK_MODEL)
        done = run_demo(environment, MODEL="qwen3:8b", OPENAI_BASE_URL=f"{model.url}/v1")
    assert done.returncode == 0, done.stdout
    rows = rows_of(done.stdout)
    assert rows["Model"].startswith("qwen3:8b") and "simulated" not in done.stdout.lower()
    assert "Dispute" not in done.stdout
    assert rows.get("Stop") == stop_reason and "draftmill.review" in rows["Review"]
    assert list(map(int, re.findall(r"\d+", rows["Results"]))) == results
    assert len(outputs_of(rows)) == int(rows["Results"].split()[0])


def test_a_failure_shows_the_log(environment):
    with Stack() as stack:
        model = stack.start_model(key="right")
        done = run_demo(
            environment,
            OPENAI_API_KEY="wrong",
            DRAFTMILL_PROVIDERS_OPENAI_BASE_URL=f"{model.url}/v1",
        )
    assert done.returncode != 0 and "Results" not in done.stdout
    assert "401" in done.stdout.split("check.log", 1)[1]


def test_it_writes_documents_with_a_table_and_citations(environment):
    done = run_demo(environment, PROFILE="document")
    assert done.returncode == 0, done.stdout
    rows = rows_of(done.stdout)
    passed, refined, need_review = map(int, re.findall(r"\d+", rows["Results"]))
    outputs = outputs_of(rows)
    assert 0 < refined < passed == len(outputs) == 6 - need_review
    for output in outputs.values():
        assert len(re.findall(r"^\| INV-\d+ \|.* [$€£][\d,]+\.\d\d \|$", output["text"], re.M)) >= 3
        assert re.findall(r"\[(S\d)\]", output["text"]) == ["S1", "S2", "S3"]
