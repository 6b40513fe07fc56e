"""Jobs that always time out end in review, but timeouts that look like an outage park their jobs.

Probes are always answered here. Status 504 stands in for a timeout, so that no test waits for one.
"""

import itertools
import threading
import time

import pytest
import verify
from gateway import Gateway
from jobs import ends, events, job, send, wait_ended
from patience import PATIENCE_S
from stack import wait_until


def failing_slow_jobs(status):
    """The first ten fail together, so that none uses up its attempts before they form a streak."""
    numbers, has_ten = itertools.count(1), threading.Event()

    def refuse(body, is_probe):
        if b"R-slow-" not in body:
            return None
        if next(numbers) == 10:
            has_ten.set()
        has_ten.wait(PATIENCE_S)
        return status

    return refuse


@pytest.fixture
def stack(own_stack):
    with Gateway(own_stack.model.url) as own_stack.gateway:
        own_stack.gateway.refuse = failing_slow_jobs(504)
        yield own_stack
    verify.everything(own_stack, lost=True, drained=False)


def start_worker(stack, speedup, *words):
    url = f"--providers.openai.base_url={stack.gateway.url}/v1"
    return stack.start_worker(url, *words, env={"TEST_SPEEDUP": str(speedup)})


def send_slow(stack, batches):
    """Sends one job for each item, which may be None."""
    jobs = [
        job(f"slow-{number}") | ({"batch": batch} if batch else {})
        for number, batch in enumerate(batches)
    ]
    send(stack, *jobs, partition=0)
    return [one["id"] for one in jobs]


def outcomes(stack, ids):
    return {outcome for outcome, _ in wait_ended(stack, *ids).values()}


def wait_alert(worker):
    wait_until(lambda: events(worker, "model_unavailable"), what="an alert")


def test_slow_jobs_among_sound_ones_raise_no_alert(stack):
    arrived, timeout = [], threading.Event()

    def hang(body, is_probe):
        if b"R-slow-" not in body:
            return None
        arrived.append(body)
        timeout.wait(PATIENCE_S)
        return 504

    stack.gateway.refuse = hang
    worker = start_worker(stack, 100)
    slow = send_slow(stack, ["may"] * 12)
    wait_until(lambda: len(arrived) == len(slow))
    send(stack, job("sound", batch="may"))
    wait_until(lambda: ends(stack, "sound"))
    timeout.set()
    assert outcomes(stack, slow) == {"escalated"} and not events(worker, "model_unavailable")


@pytest.mark.parametrize(
    "batches",
    [["may"] * 10, [None] * 12, [f"may-{number}" for number in range(12)]],
    ids=["one batch", "no batch", "many batches"],
)
def test_slow_jobs_end_although_the_model_has_no_other_work(stack, batches):
    slow = send_slow(stack, batches)
    worker = start_worker(stack, 500)
    assert outcomes(stack, slow) == {"escalated"}
    assert len(events(worker, "model_unavailable")) == len(events(worker, "model_recovered"))


def test_two_workers_end_the_slow_jobs_that_a_third_has_parked(stack):
    slow = send_slow(stack, ["may"] * 30)
    first = start_worker(stack, 1)
    wait_alert(first)
    assert first.terminate() == 0
    start_worker(stack, 500)
    start_worker(stack, 500)
    assert outcomes(stack, slow) == {"escalated"}


def test_slow_jobs_do_not_pause_their_batch_while_another_is_served(stack):
    slow = send_slow(stack, ["may"] * 12)
    worker = start_worker(stack, 200)
    wait_alert(worker)
    send(stack, job("sound", batch="june"))
    assert outcomes(stack, slow) == {"escalated"} and not events(worker, "batch_auto_paused")


@pytest.mark.parametrize(
    "status, n_later, speedup, n_trials",
    [(504, 0, 20, 4), (504, 40, 100, 24), (500, 0, 2000, 8)],
    ids=["brief", "untried jobs are left", "no timeouts"],
)
def test_an_outage_that_spares_probes_parks_its_jobs(stack, status, n_later, speedup, n_trials):
    stack.gateway.refuse = failing_slow_jobs(status)
    ids = send_slow(stack, ["may"] * 12)
    worker = start_worker(stack, speedup)
    wait_alert(worker)
    later = [f"slow-later-{number}" for number in range(n_later)]
    send(stack, *(job(id, batch="may") for id in later))
    wait_until(lambda: len(events(worker, "call_failed")) >= 12 + n_trials, what="trials")
    assert not events(worker, "model_recovered") and ends(stack) == {}
    stack.gateway.refuse = lambda body, is_probe: None
    send(stack, job("sound", batch="may"))
    assert outcomes(stack, ids + later) == {"passed"}


@pytest.mark.parametrize("first_slow", [1, 4], ids=["before", "after"])
def test_one_slow_failure_is_exempt_from_the_time_limit_despite_a_takeover(stack, first_slow):
    numbers, has_third, is_killed = itertools.count(1), threading.Event(), threading.Event()

    def fail_slowly(body, is_probe):
        if is_probe or (number := next(numbers)) > 4:
            return None
        if number == 3:
            has_third.set()
            is_killed.wait(PATIENCE_S)
        time.sleep(1.5 if number >= first_slow else 0)
        return 500

    stack.gateway.refuse = fail_slowly
    send(stack, job("slow") | {"limits": {"max_active_ms": 30000}})
    first = start_worker(stack, 20)
    assert has_third.wait(PATIENCE_S)
    first.kill()
    is_killed.set()
    stack.bury(first)
    start_worker(stack, 20)
    assert outcomes(stack, ["slow"]) == {"passed"}

    failures = "SELECT latency_ms FROM draftmill.attempt WHERE http_status = 500 ORDER BY at"
    charged_ms = [ms for (ms,) in stack.sql(failures)]
    exempt_ms = charged_ms.pop(0 if first_slow == 1 else -1)
    ((answered_ms,),) = stack.sql("SELECT sum(latency_ms) FROM draftmill.step")
    ((active_ms, model_ms),) = stack.sql("SELECT active_ms, model_ms FROM draftmill.v_job")
    assert len(charged_ms) == 2 and model_ms == exempt_ms + sum(charged_ms) + answered_ms
    # On a busy machine, a failure that was meant to be instant can be the first slow one.
    assert model_ms - max(exempt_ms, *charged_ms) - 50 <= active_ms < model_ms - 50
