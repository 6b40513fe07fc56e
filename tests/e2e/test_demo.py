"""The demo: its output is short, shows a real result, and says when the model is simulated."""
import csv
import os
import pathlib
import pty
import re
import subprocess
import urllib.request

import pytest
from golden import golden, without_numbers
from jobs import QUICK_MODEL
from manuals import blocks
from stack import BUILD, ROOT, Stack

DEMO = f"{ROOT}/scripts/demo"


@pytest.fixture
def environment(tmp_path):
    """Has no API key, and a build directory of its own that links to the real programs."""
    for name in ("draftmill", "test"):
        (tmp_path / name).symlink_to(pathlib.Path(ROOT, BUILD, name))
    return {"PATH": os.environ["PATH"], "BUILD": str(tmp_path)}


def run_demo(environment, **variables):
    return subprocess.run(
        [DEMO],
        env={**environment, **variables},
        text=True,
        timeout=300,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
    )


def rows_of(output):
    """Returns {label: text}, with wrapped lines joined."""
    rows = re.findall(r"^(\w+(?: UI)?) {2,}(.*(?:\n+ {10}.*)*)", output, re.M)
    return {label: " ".join(text.split()) for label, text in rows}


def outputs_of(rows):
    with open(rows["Outputs"], encoding="utf-8-sig", newline="") as file:
        return {row["id"]: row for row in csv.DictReader(file)}


def test_it_shows_one_edited_email_and_the_totals(environment):
    done = run_demo(environment)
    assert done.returncode == 0, done.stdout
    progress = re.findall(r"^\d+ .*$", done.stdout, re.M)
    assert progress and len(done.stdout.splitlines()) - len(progress) <= 43
    assert "\033" not in done.stdout

    rows = rows_of(done.stdout)
    assert rows["Model"].startswith("SIMULATED") and "make demo UI=1" in rows["Web UI"]
    assert re.findall(r"draftmill (\w+)", rows["Next"]) == ["init", "try", "local"]
    assert re.match(r"\$0\.[1-9]\d .*simulated", rows["Cost"])
    assert rows["Flagged"].strip('"') not in rows["Body"] and rows["Critic"]
    assert rows["Edit"].strip('"') in rows["Body"]

    quoted = rows_of(blocks("README.md", "Quick start")[-1].text)
    assert "Figures" in quoted and quoted.items() <= rows.items()

    outputs = outputs_of(rows)
    passed, refined, need_review = map(int, re.findall(r"\d+", rows["Results"]))
    assert 0 < refined < passed == len(outputs) == 72 - need_review
    example = outputs[rows["Example"].split()[0]]
    assert example["pay_url"] in rows["Body"]
    assert f'amount_cents = {example["amount_cents"]}' in rows["Figures"]
    assert (example["subject"], example["body"].split()) == (rows["Subject"], rows["Body"].split())


def test_a_terminal_gets_a_progress_bar_and_the_web_ui(environment):
    terminal, child_end = pty.openpty()
    with subprocess.Popen(
        [DEMO], env={**environment, "UI": "1"}, stdout=child_end, stderr=child_end
    ) as demo, open(terminal, "rb", buffering=0) as screen:
        os.close(child_end)
        try:
            output = b""
            while not (url := re.search(rb"(http://127\S+)\s", output)):
                output += screen.read(4096)
            assert re.search(rb"\[#{25}\] 100%  72 of 72 jobs finished\r\n", output)
            browser = urllib.request.build_opener(
                urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor()
            )
            assert browser.open(url[1].decode()).status == 200
        finally:
            demo.terminate()
        assert demo.wait() == 0


@pytest.mark.parametrize(
    "shares, has_example, results",
    [
        ("clean=1", True, [11, 1]),  # one job has high stakes
        ("stubborn=1", True, [0, 12]),
        ("refused=1", False, [0, 12]),
    ],
)
def test_it_runs_on_your_own_server_whatever_the_results(environment, shares, has_example, results):
    with Stack() as stack:
        model = stack.start_model(key="", shares=shares, **QUICK_MODEL)
        done = run_demo(environment, MODEL="qwen3:8b", OPENAI_BASE_URL=f"{model.url}/v1")
    assert done.returncode == 0, done.stdout
    rows = rows_of(done.stdout)
    assert rows["Model"].startswith("qwen3:8b") and "simulated" not in done.stdout.lower()
    assert ("Example" in rows) == has_example
    if has_example:
        golden(without_numbers(rows["Example"]).partition(" (")[0])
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
