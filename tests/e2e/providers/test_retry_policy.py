"""The worker, `judge` and `profile test` treat the same failure of a call alike."""

import itertools
import json
import time

import pytest
from gateway import Gateway
from jobs import drain, ends, events, job, send
from stack import wait_until

NUMBERS = itertools.count()
SPEEDUP = {"TEST_SPEEDUP": "200"}


@pytest.fixture(scope="module")
def stack(stack):
    send(stack, job("passed", batch="passed"))
    drain(stack)
    return stack


@pytest.fixture
def gateway(stack):
    with Gateway(stack.model.url) as gateway:
        gateway.option = f"--providers.openai.base_url={gateway.url}/v1"
        yield gateway


def worker(stack, gateway, folder):
    """Runs one job until it ends, or until its model counts as down."""
    id = f"retried-{next(NUMBERS)}"
    process = stack.start_worker(gateway.option, env=SPEEDUP)
    send(stack, job(id))
    wait_until(lambda: ends(stack, id) or events(process, "model_unavailable"))
    process.end()


def judge(stack, gateway, folder):
    model = ["--judge.model=critiquing", "--models.critiquing.family=other"]
    with stack.copied_database():
        stack.draftmill(
            "judge",
            "--batch=passed",
            "--passed=1",
            *model,
            gateway.option,
            env=SPEEDUP,
            check=False,
        )


def profile_test(stack, gateway, folder):
    row = job("row")
    (folder / "rows.jsonl").write_text(json.dumps(row))
    rows = f"--from={folder}/rows.jsonl"
    return stack.draftmill(
        "profile", "test", row["profile"], rows, gateway.option, env=SPEEDUP, check=False
    )


CALLERS = pytest.mark.parametrize("caller", [worker, judge, profile_test])


@CALLERS
def test_retry_after_is_obeyed(stack, gateway, tmp_path, caller):
    arrivals = []

    def refuse(body, is_probe):
        arrivals.append(time.monotonic())
        return len(arrivals) == 1 and (429, {"Retry-After": "1"}, "{}")

    gateway.refuse = refuse
    caller(stack, gateway, tmp_path)
    assert arrivals[1] - arrivals[0] >= 0.99 and gateway.log[1] == gateway.log[0]


@CALLERS
@pytest.mark.parametrize("status, n_attempts", [(400, 3), (413, 1), (500, 6), (504, 3)])
def test_a_failing_request_gets_as_many_attempts(
    stack, gateway, tmp_path, caller, status, n_attempts
):
    gateway.refuse = lambda body, is_probe: not is_probe and status
    caller(stack, gateway, tmp_path)
    assert len(gateway.log) == n_attempts


@CALLERS
def test_a_rejected_key_is_read_again(stack, gateway, tmp_path, monkeypatch, caller):
    key = tmp_path / "key"
    key.write_text("expired")
    monkeypatch.setitem(stack.settings, "DRAFTMILL_PROVIDERS_OPENAI_KEY", f"file:{key}")

    def refuse(body, is_probe):
        if len(gateway.log) > 1:
            return None
        key.write_text(stack.environment()["OPENAI_API_KEY"])
        return 401

    gateway.refuse = refuse
    caller(stack, gateway, tmp_path)
    assert gateway.log[1] == gateway.log[0]


def test_a_request_that_is_too_large_is_no_temporary_error(stack, gateway, tmp_path):
    gateway.refuse = lambda body, is_probe: 413
    assert profile_test(stack, gateway, tmp_path).returncode == 78


@CALLERS
def test_a_rejected_key_is_not_retried(stack, gateway, tmp_path, caller):
    """This test is the last, because the worker leaves its job parked."""
    gateway.refuse = lambda body, is_probe: 401
    caller(stack, gateway, tmp_path)
    assert len(gateway.log) == 1
