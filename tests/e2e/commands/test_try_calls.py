"""`try --calls` saves the request and the response of every attempt."""

import json
import pathlib
import signal
import subprocess

import pytest
from golden import golden, lines_with
from jobs import job
from manuals import runs
from stack import COMMAND, HELD_MS, PATIENCE_S, Process, wait_until
from test_try import job_file, model, only_model  # noqa: F401


def lines_of(path):
    return [json.loads(line) for line in pathlib.Path(path).read_text().splitlines()]


@pytest.mark.parametrize("api", ["openai", "anthropic", "gemini"])
@runs("config/manual/first-batch.md", "3. Read their prompts")
def test_the_manual_prints_the_prompts_that_were_sent(page, only_model, tmp_path, api):
    def shell(command):
        env = only_model.environment(DRAFTMILL_MODELS_DRAFTING_API=api)
        return subprocess.check_output(command, shell=True, env=env, text=True)

    shell(f"{COMMAND} try --calls {tmp_path}/calls {job_file(tmp_path, job('read'))}")
    printed = page.run(shell, replace={"calls.jsonl": tmp_path / "calls"})
    for sent in lines_of(f"{only_model.folder}/prompts.jsonl")[-2:]:
        assert set(f"{sent['system']}\n{sent['user']}".splitlines()) <= set(printed.splitlines())


def test_a_failed_attempt_has_its_own_line(only_model, model, tmp_path):
    model.control(fail="500", count=1)
    only_model.draftmill("try", f"--calls={tmp_path}/calls", job_file(tmp_path, job("a")))
    failed, retried, _ = calls = lines_of(tmp_path / "calls")
    assert [(one["id"], one["call_no"], one["role"], one["http_status"]) for one in calls] == [
        ("a", 0, "generator", 500),
        ("a", 0, "generator", 200),
        ("a", 1, "critic", 200),
    ]
    assert json.loads(failed["request"])["model"] == failed["model"]
    assert "error" in json.loads(failed["response"]) and "Dear Baker" in retried["response"]


def test_the_error_that_ends_the_run_is_saved(only_model, model, tmp_path):
    model.control(fail="401")
    path = job_file(tmp_path, job("a"))
    done = only_model.draftmill("try", f"--calls={tmp_path}/calls", path, check=False)
    (call,) = lines_of(tmp_path / "calls")
    assert done.returncode == 78 and call["class"] == "credentials"
    assert "invalid_api_key" in call["response"]


def test_a_request_in_flight_is_saved_at_ctrl_c(only_model, model, tmp_path):
    model.control(latency_ms=HELD_MS)
    command = [COMMAND, "try", f"--calls={tmp_path}/calls", job_file(tmp_path, job("a"))]
    trying = Process(command, tmp_path / "log", env=only_model.environment())
    wait_until(lambda: model.stats()["requests"])
    trying.child.send_signal(signal.SIGINT)
    trying.child.wait(PATIENCE_S)
    (call,) = lines_of(tmp_path / "calls")
    assert "R-a" in call["request"] and call["response"] is None


def test_a_file_that_cannot_be_used_is_an_error(only_model, tmp_path):
    path, out = job_file(tmp_path, job("a")), f"{tmp_path}/out"
    for calls, status in {path: 64, out: 64, "/none/calls": 74, "/dev/full": 74}.items():
        done = only_model.draftmill("try", "--out", out, "--calls", calls, path, check=False)
        assert done.returncode == status
        golden(lines_with(done.stderr, "calls"))
