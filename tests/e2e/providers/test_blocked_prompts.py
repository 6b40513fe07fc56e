"""A filter that blocks every prompt is an outage, and one that blocks many is not."""

import collections
import contextlib
import itertools
import json
import re
import threading

import pytest
from gateway import Gateway
from golden import golden, lines_with
from jobs import ends, events, job, send
from stack import PATIENCE_S, wait_until

PASSED = ("passed", "no_issues")
BLOCKED, REFUSED = ("escalated", "content_filter"), ("escalated", "model_refusal")
STREAK = 10


def error(status, **members):
    return status, {}, json.dumps({"error": {"message": "No.", **members}})


def completion(finish_reason):
    choice = {"message": {"role": "assistant", "content": ""}, "finish_reason": finish_reason}
    usage = {"prompt_tokens": 30, "completion_tokens": 1}
    return 200, {}, json.dumps({"choices": [choice], "usage": usage})


INVALID_PROMPT = error(400, code="invalid_prompt")
FORBIDDEN = error(403, message="Content violates usage guidelines")


@contextlib.contextmanager
def filtered(stack, refuse, concurrency, speedup=20):
    """Yields a gateway with a worker that knows nothing of the model yet."""
    with Gateway(stack.model.url, refuse=refuse) as gateway:
        gateway.worker = stack.start_worker(
            f"--providers.openai.base_url={gateway.url}/v1",
            f"--models.drafting.concurrency={concurrency}",
            f"--models.critiquing.concurrency={concurrency}",
            env={"TEST_SPEEDUP": str(speedup)},
        )
        yield gateway
        assert gateway.worker.terminate() == 0


def submit(stack, batch, n):
    send(stack, *(job(f"{batch}-{number}", batch=batch) for number in range(n)), partition=0)


def outcomes(stack, prefix, n):
    wait_until(lambda: len(ends(stack, prefix)) == n, every_s=0.1, what=f"the ends of {prefix}")
    return collections.Counter(ends(stack, prefix).values())


def blocked_probes(gateway):
    return [line for line in events(gateway.worker, "probe") if line["class"] != "complete"]


@pytest.mark.parametrize(
    "name, model, response, end",
    [
        ("error", "drafting", INVALID_PROMPT, BLOCKED),
        ("forbidden", "critiquing", FORBIDDEN, BLOCKED),
        ("guardrail", "critiquing", completion("guardrail_intervened"), BLOCKED),
        ("refusal", "drafting", completion("refusal"), REFUSED),
    ],
)
def test_jobs_wait_until_a_block_of_every_prompt_ends(stack, name, model, response, end):
    blocked = []

    def refuse(body, is_probe):
        if (b'"severity"' in body) == (model == "critiquing"):
            blocked.extend([] if is_probe else re.findall(rb"R-[\w-]+", body)[:1])
            return response

    with filtered(stack, refuse, concurrency=2, speedup=2) as gateway:
        for batch in "abc":
            submit(stack, f"{name}-{batch}", 15)
        (alert,) = wait_until(lambda: events(gateway.worker, "model_unavailable"))
        gateway.refuse = lambda body, is_probe: None
        found = outcomes(stack, name, 45)
        wait_until(lambda: events(gateway.worker, "model_recovered"))
    assert alert["model"] == model and "filter" in alert["setting"]
    assert not alert.get("rejected_key")
    assert found == {end: len(blocked), PASSED: 45 - len(blocked)}
    assert STREAK <= len(blocked) == len(set(blocked)) <= 2 * STREAK


def test_late_responses_do_not_end_the_outage_nor_does_the_batch_pause(stack):
    """The block begins with all slots in use, and a few earlier calls are answered later."""
    n_late, concurrency, n_jobs = 5, 80, 220
    numbers, turn, is_full = itertools.count(), threading.Semaphore(0), threading.Event()

    def refuse(body, is_probe):
        if b'"severity"' in body:
            return None
        if not is_probe and next(numbers) < n_late:
            assert turn.acquire(timeout=PATIENCE_S)
            return None
        assert is_full.wait(PATIENCE_S)
        return INVALID_PROMPT

    with filtered(stack, refuse, concurrency, speedup=1) as gateway:
        submit(stack, "early", n_late)
        wait_until(lambda: len(gateway.log) >= n_late)
        submit(stack, "large", n_jobs)
        wait_until(lambda: len(gateway.log) >= concurrency)
        is_full.set()
        wait_until(lambda: blocked_probes(gateway))
        for n in range(1, n_late + 1):
            turn.release()
            outcomes(stack, "early", n)
        wait_until(lambda: events(gateway.worker, "model_unavailable"))
        gateway.refuse = lambda body, is_probe: None
        found = outcomes(stack, "large", n_jobs)
    assert found[BLOCKED] <= concurrency + 2 * STREAK and set(found) == {BLOCKED, PASSED}
    assert not events(gateway.worker, "batch_auto_paused")


def test_a_long_block_costs_few_trials_although_some_get_server_errors(stack):
    statuses = itertools.chain([INVALID_PROMPT] * STREAK, itertools.cycle([500, INVALID_PROMPT]))

    def refuse(body, is_probe):
        return INVALID_PROMPT if is_probe else next(statuses)

    with filtered(stack, refuse, concurrency=1, speedup=400) as gateway:
        submit(stack, "long", 40)
        wait_until(lambda: len(blocked_probes(gateway)) >= 16)
        assert not events(gateway.worker, "model_recovered")
        gateway.refuse = lambda body, is_probe: None
        assert outcomes(stack, "long", 40)[BLOCKED] <= 2 * STREAK


def test_the_alert_ends_with_the_block_although_no_job_is_left(stack):
    with filtered(stack, lambda body, is_probe: INVALID_PROMPT, concurrency=1) as gateway:
        submit(stack, "last", STREAK)
        wait_until(lambda: events(gateway.worker, "model_unavailable"))
        gateway.refuse = lambda body, is_probe: None
        wait_until(lambda: events(gateway.worker, "model_recovered"))


def test_rightly_blocked_prompts_are_no_outage(stack):
    def refuse(body, is_probe):
        return b"R-rightly-" in body and INVALID_PROMPT

    with filtered(stack, refuse, concurrency=2) as gateway:
        submit(stack, "rightly", 35)
        assert outcomes(stack, "rightly", 35) == {BLOCKED: 35}
    assert len(gateway.log) == 35 and not events(gateway.worker, "model_unavailable")


def test_a_batch_pauses_itself_if_every_second_job_is_blocked(stack):
    def refuse(body, is_probe):
        return re.search(rb"R-half-\d*[02468]\b", body) and INVALID_PROMPT

    # With one call at a time, no streak of blocks begins, so all 200 jobs count.
    with filtered(stack, refuse, concurrency=1) as gateway:
        submit(stack, "half", 200)
        assert outcomes(stack, "half", 200) == {BLOCKED: 100, PASSED: 100}
        (event,) = wait_until(lambda: events(gateway.worker, "batch_auto_paused"))
    assert (event["batch"], event["percent_needs_review"]) == ("half", 50)
    assert event["top_stop_reason"] == "content_filter"


def test_a_guardrail_that_always_blocks_the_probe_stops_no_batch(stack):
    def refuse(body, is_probe):
        if b"R-guarded-bad-" in body:
            return 400
        return (is_probe or b"R-guarded-blocked" in body) and INVALID_PROMPT

    with filtered(stack, refuse, concurrency=1, speedup=1000) as gateway:
        submit(stack, "guarded-blocked-few", STREAK - 1)
        assert outcomes(stack, "guarded-blocked-few", STREAK - 1) == {BLOCKED: STREAK - 1}
        submit(stack, "guarded-bad", 1)
        assert outcomes(stack, "guarded-bad", 1) == {("escalated", "request_failed"): 1}
        assert blocked_probes(gateway) and not events(gateway.worker, "model_unavailable")

        submit(stack, "guarded-blocked-many", 5)
        assert outcomes(stack, "guarded-blocked-many", 5) == {BLOCKED: 5}
        wait_until(lambda: events(gateway.worker, "model_unavailable"))
        submit(stack, "guarded-good", 20)
        assert outcomes(stack, "guarded-good", 20) == {PASSED: 20}
        assert events(gateway.worker, "model_recovered")


def test_another_batch_does_not_wait_behind_one_that_a_guardrail_blocks(stack):
    def refuse(body, is_probe):
        return (is_probe or b"R-ahead-" in body) and INVALID_PROMPT

    with filtered(stack, refuse, concurrency=1, speedup=1) as gateway:
        submit(stack, "ahead", 60)
        wait_until(lambda: events(gateway.worker, "model_unavailable"))
        submit(stack, "behind", 1)
        assert outcomes(stack, "behind", 1) == {PASSED: 1}

        # Canceling the blocked batch ends its next alert.
        wait_until(lambda: len(events(gateway.worker, "model_unavailable")) == 2)
        stack.draftmill("batch", "cancel", "ahead")
        outcomes(stack, "ahead", 60)
        wait_until(lambda: len(events(gateway.worker, "model_recovered")) == 2)


def test_check_config_reports_a_blocked_probe(stack):
    def refuse(body, is_probe):
        return FORBIDDEN if b'"severity"' in body else completion("content_filter")

    with Gateway(stack.model.url, refuse=refuse) as gateway:
        done = stack.draftmill(
            "check", "config", f"--providers.openai.base_url={gateway.url}/v1", check=False
        )
    assert done.returncode == 78
    golden(lines_with(done.stdout + done.stderr, "a probe"))
