"""A model that fails some requests: whose fault that is, and who is held up by it."""

import contextlib
import itertools
import random
import time

import pytest
import verify
from gateway import Gateway
from golden import golden, lines_with
from jobs import ends, events, job, send, wait_ended
from patience import Stalled, with_limits
from stack import wait_until

PASSED, FAILED = ("passed", "no_issues"), ("escalated", "request_failed")
SPEEDUP = 20
RATE_LIMIT_MEMORY_S = 5 * 60  # how long a worker remembers that a rate limit has passed


@contextlib.contextmanager
def started_gateway(stack, speedup):
    """Yields a gateway with a worker that knows nothing of the model yet."""
    with Gateway(stack.model.url) as gateway:
        gateway.worker = stack.start_worker(
            f"--providers.openai.base_url={gateway.url}/v1", env={"TEST_SPEEDUP": str(speedup)}
        )
        yield gateway
        assert gateway.worker.terminate() == 0


@pytest.fixture
def gateway(stack):
    with started_gateway(stack, SPEEDUP) as gateway:
        yield gateway


def submit(stack, prefix, n, **fields):
    ids = [f"{prefix}-{number}" for number in range(n)]
    send(stack, *(job(id, **fields) for id in ids), partition=0)
    return ids


def outcomes(stack, ids):
    """Waits only for these jobs, because others may be parked."""
    wait_until(lambda: ends(stack).keys() >= set(ids), every_s=0.1, what=f"the outcomes of {ids}")
    return {end for id, end in ends(stack).items() if id in ids}


def n_failures(stack, prefix):
    return stack.sql(
        "SELECT count(*) FROM draftmill.v_failure JOIN draftmill.job USING (job_no) "
        "WHERE starts_with(id, %s)",
        [prefix],
    )[0][0]


def paused(stack):
    return stack.sql("SELECT batch, reason, detail FROM draftmill.batch WHERE state = 'paused'")


def refusing(marker, status):
    return lambda body, is_probe: status if marker.encode() in body else None


def serve_others_until(stack, prefix, is_done, **fields):
    for number in itertools.count():
        assert outcomes(stack, submit(stack, f"{prefix}{number}", 2, **fields)) == {PASSED}
        if is_done():
            return
        assert number < 500, "the failing jobs are still waiting"


@pytest.mark.parametrize(
    "status, share, spares_probes", [(500, 0.5, False), (502, 0.4, True), (404, 0.3, False)]
)
def test_a_partial_outage_escalates_nobody(stack, gateway, status, share, spares_probes):
    dice = random.Random(status)
    gateway.refuse = (
        lambda body, is_probe: dice.random() < share and not (is_probe and spares_probes) and status
    )
    ids = submit(stack, f"partial-{status}", 100, batch=f"partial-{status}")
    assert outcomes(stack, ids) == {PASSED} and not paused(stack)
    assert n_failures(stack, f"partial-{status}") > 50


def test_a_lone_job_gets_past_one_broken_server_of_two(stack, gateway):
    turns = itertools.cycle([500, None])
    gateway.refuse = lambda body, is_probe: next(turns)
    assert outcomes(stack, submit(stack, "alternating", 1)) == {PASSED}


def test_a_few_bad_jobs_do_not_pass_for_an_outage(stack, gateway):
    gateway.refuse = refusing("R-few-", 500)
    assert outcomes(stack, submit(stack, "few", 5)) == {FAILED}


@pytest.mark.parametrize("status, response_class", [(400, "rejected"), (500, "server_error")])
def test_bad_jobs_pause_their_batch_and_no_other(stack, gateway, status, response_class):
    batch, good = f"bad-{status}", f"good-{status}"
    gateway.refuse = refusing(f"R-{batch}-", status)
    bad = submit(stack, batch, 40, batch=batch)
    wait_until(lambda: n_failures(stack, batch) >= 10, what="a streak")
    serve_others_until(stack, f"{good}-", lambda: paused(stack), batch=good)
    assert paused(stack) == [(batch, "failing", response_class)] and ends(stack, batch) == {}
    golden(lines_with(stack.draftmill("batch").stdout, f"({response_class}"))
    assert [
        line["batch"] for line in events(gateway.worker) if line["event"] == "batch_auto_paused"
    ] == [batch]
    assert stack.sql(
        "SELECT count(*) FROM draftmill.step JOIN draftmill.job USING (job_no) "
        "WHERE batch = %s AND input = 'resumed'",
        [good],
    ) == [(0,)]

    gateway.refuse = lambda body, is_probe: None
    stack.draftmill("batch", "resume", batch)
    assert outcomes(stack, bad) == {PASSED}


def test_resuming_without_a_fix_escalates_the_jobs_that_have_failed(stack, gateway):
    gateway.refuse = refusing("R-unfixed-", 400)
    bad = submit(stack, "unfixed", 12, batch="unfixed")
    serve_others_until(stack, "beside-unfixed-", lambda: paused(stack))
    stack.draftmill("batch", "resume", "unfixed")
    assert outcomes(stack, bad) == {FAILED}


def test_a_resume_counts_although_the_worker_never_saw_the_pause(stack, gateway):
    gateway.refuse = refusing("R-unseen-", 400)
    bad = submit(stack, "unseen", 12, batch="unseen")
    wait_until(lambda: events(gateway.worker, "model_unavailable"))
    stack.freeze(gateway.worker)
    stack.draftmill("batch", "pause", "unseen")
    stack.draftmill("batch", "resume", "unseen")
    gateway.worker.sigcont()
    assert outcomes(stack, bad) == {FAILED}


def test_bad_jobs_without_a_batch_end_once_others_are_served(stack, gateway):
    gateway.refuse = refusing("R-loose-", 400)
    bad = submit(stack, "loose", 15)
    serve_others_until(
        stack, "beside-loose-", lambda: len(ends(stack, "loose-")) == len(bad), batch="good"
    )
    assert outcomes(stack, bad) == {FAILED}


def test_many_small_batches_wait_for_a_model_that_answers_only_probes(stack, gateway):
    gateway.refuse = lambda body, is_probe: not is_probe and 400
    ids = [f"small-{number}" for number in range(30)]
    send(stack, *(job(id, batch=id) for id in ids), partition=0)
    wait_until(lambda: any(line["event"] == "model_unavailable" for line in events(gateway.worker)))
    gateway.refuse = lambda body, is_probe: None
    assert outcomes(stack, ids) == {PASSED} and not paused(stack)


def test_a_job_that_gets_nothing_but_rate_limits_ends(stack, gateway):
    gateway.refuse = refusing("R-huge-", 429)
    assert outcomes(stack, submit(stack, "huge", 1)) == {("escalated", "request_too_large")}


def test_an_outsized_job_ends_although_others_are_rate_limited_too(stack, gateway):
    turns = itertools.cycle([429, None])
    gateway.refuse = lambda body, is_probe: not is_probe and (
        429 if b"R-outsized-" in body else next(turns)
    )
    ids = submit(stack, "outsized", 1, task="Confirm the change of plan. " * 1000)
    serve_others_until(stack, "beside-outsized-", lambda: ends(stack, "outsized"))
    assert outcomes(stack, ids) == {("escalated", "request_too_large")}


def test_a_known_rate_limit_is_not_probed(stack):
    def attempt(speedup):
        statuses, requests, times = iter([429, None, None] + [429] * 7), [], []

        def refuse(body, is_probe):
            requests.append("probe" if is_probe else "call")
            times.append(time.monotonic())
            return not is_probe and next(statuses, None)

        with started_gateway(stack, speedup) as gateway:
            gateway.refuse = refuse
            assert outcomes(stack, submit(stack, f"limited-once-{speedup}", 1)) == {PASSED}
            assert outcomes(stack, submit(stack, f"limited-often-{speedup}", 1)) == {PASSED}
        if "probe" in requests:
            if times[requests.index("probe")] - times[1] >= RATE_LIMIT_MEMORY_S / speedup:
                raise Stalled("the worker had forgotten the rate limit")
        assert requests == ["call"] * 12

    with_limits(attempt, SPEEDUP, 2)


def test_no_job_ends_for_rate_limits_that_others_get_too(stack, gateway):
    turns = itertools.cycle([429, None])
    gateway.refuse = lambda body, is_probe: not is_probe and (
        429 if b"R-unlucky-" in body else next(turns)
    )
    unlucky = submit(stack, "unlucky", 1)
    serve_others_until(
        stack,
        "beside-unlucky-",
        lambda: n_failures(stack, "unlucky") > 12 or ends(stack, "unlucky"),
    )
    gateway.refuse = lambda body, is_probe: None
    assert outcomes(stack, unlucky) == {PASSED}
    wait_ended(stack, *unlucky)
    verify.everything(stack, lost=True)
