"""The model, the database and the broker fail."""

import contextlib
import os
import time

import pytest
import verify
from jobs import (
    QUICK_GROUP,
    QUICK_MODEL,
    drain,
    ends,
    events,
    from_now,
    job,
    n_left,
    send,
    started_stack,
    wait_ended,
)
from patience import Stalled, with_limits
from stack import HELD_MS, Stack, free_port, wait_until

PASSED = ("passed", "no_issues")


@contextlib.contextmanager
def working_stack():
    """Yields a stack whose worker has run the job `plain`, and checks it afterward."""
    with started_stack() as stack:
        stack.worker = stack.start_worker()
        assert run(stack, "plain") == PASSED
        yield stack
        assert_nothing_is_lost_or_paid_for_twice(stack)


def assert_nothing_is_lost_or_paid_for_twice(stack):
    assert stack.worker.alive
    wait_until(lambda: not n_left(stack), what="an empty queue")
    assert stack.worker.terminate() == 0
    trail = verify.everything(stack, lost=True)
    assert trail.n_lost == 0 and len(trail.outcomes) == len(trail.jobs)
    assert "Sanitizer" not in stack.worker.log()


@pytest.fixture(scope="module")
def shared():
    with working_stack() as stack:
        yield stack


@pytest.fixture
def stack(shared):
    """One worker lives through all tests that use this."""
    yield shared
    shared.model.control("none", latency_ms=-1)


@pytest.fixture
def fresh():
    """For a test that depends on what the worker knows about the model's health, or changes it."""
    with working_stack() as stack:
        yield stack


@pytest.fixture(scope="module")
def idle():
    """A stack without a worker or jobs."""
    with started_stack() as stack:
        yield stack


@pytest.fixture
def private():
    """A stack whose PostgreSQL server may be stopped."""
    with Stack() as stack:
        stack.settings.update(QUICK_GROUP)
        stack.start_migrated_pg()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        yield stack


def run(stack, id, **fields):
    """Sends one job and waits for its end."""
    send(stack, job(id, **fields))
    return wait_ended(stack, id)[id]


def attempts(stack, id):
    """For each further attempt: the class and status of the failure before it, and its time."""
    return stack.sql(
        (
            "SELECT failure.reason, failure.http_status, extract(epoch FROM intent.at)::float "
            "FROM draftmill.attempt failure JOIN draftmill.attempt intent USING (job_no, call_no) "
            "JOIN draftmill.job USING (job_no) WHERE id = %s AND intent.reason = 'intent' "
            "AND intent.attempt_no = failure.attempt_no + 1 ORDER BY call_no, intent.attempt_no"
        ),
        [id],
    )


def outcome(stack, id):
    columns = "n_calls, input_tokens, output_tokens, cost_micro_usd, draft_no, active_ms"
    (row,) = stack.sql(
        f"SELECT {columns} FROM draftmill.outcome JOIN draftmill.job USING (job_no) WHERE id = %s",
        [id],
    )
    return dict(zip(columns.split(", "), row))


def sent_attempts(stack, id):
    """Omits the attempts whose time was up before a stalled worker had sent them."""
    return [one for one in attempts(stack, id) if one[0] != "unsent"]


def assert_waits_are_not_active_time(stack, id):
    """A stall during a call adds as much to the job's duration as to its active time."""
    ((not_waiting_ms,),) = stack.sql(
        (
            "SELECT 1000 * extract(epoch FROM (SELECT max(at) - min(at) FROM draftmill.step WHERE"
            " job_no = j.job_no) - (SELECT sum(intent.at - failure.at) FROM draftmill.attempt"
            " failure JOIN draftmill.attempt intent USING (job_no, call_no) WHERE job_no = j.job_no"
            " AND intent.reason = 'intent' AND failure.reason <> 'intent' AND intent.attempt_no ="
            " failure.attempt_no + 1)) FROM draftmill.job j WHERE id = %s"
        ),
        [id],
    )
    assert outcome(stack, id)["active_ms"] <= not_waiting_ms + 20  # for rounding


def test_an_unreachable_model_is_retried_until_it_is_up(own_stack):
    stack, port = own_stack, free_port()
    stack.model.end()
    stack.worker = stack.start_worker(f"--providers.openai.base_url=http://127.0.0.1:{port}/v1")
    send(stack, job("early"))
    wait_until(
        lambda: events(stack.worker, "call_failed"), what="a call that finds no model server"
    )
    stack.start_model(port=port, **QUICK_MODEL)
    assert wait_ended(stack, "early") == {"early": PASSED}
    assert outcome(stack, "early")["n_calls"] == 2
    assert_waits_are_not_active_time(stack, "early")
    assert stack.sql("SELECT DISTINCT class FROM draftmill.v_failure") == [("unsent",)]
    assert_nothing_is_lost_or_paid_for_twice(stack)


def test_retry_after_is_a_floor(stack):
    stack.model.control("429", count=2, retry_after="2")
    start = time.time()
    assert run(stack, "wait-2") == PASSED
    tries = attempts(stack, "wait-2")
    assert [(why, status) for why, status, _ in tries] == [("rate_limited", 429)] * 2
    assert tries[0][2] - start >= 1.9 and tries[1][2] - tries[0][2] >= 1.9
    assert_waits_are_not_active_time(stack, "wait-2")


@pytest.mark.parametrize("fault, class_", [("cut", "unreadable"), ("drop", "broken_off")])
def test_a_possibly_billed_attempt_is_charged_and_retried(stack, fault, class_):
    plain = outcome(stack, "plain")["cost_micro_usd"]
    stack.model.control(fault, count=1)
    assert run(stack, fault) == PASSED
    assert [why for why, _, _ in attempts(stack, fault)] == [class_]
    # The failed attempt costs at least its cap of output tokens.
    assert outcome(stack, fault)["cost_micro_usd"] > plain + 1200 * 10


def test_a_content_filter_ends_only_its_own_job(stack):
    before = stack.model.stats()["requests"]
    stack.model.control("filter", count=1)
    assert run(stack, "filtered") == ("escalated", "content_filter")
    assert stack.model.stats()["requests"] - before == 1
    rows = stack.sql(
        "SELECT class, http_status FROM draftmill.step JOIN draftmill.job USING (job_no) WHERE id ="
        " 'filtered' AND call_no = 0"
    )
    assert rows == [("blocked", 400)]
    assert run(stack, "beside") == PASSED


def test_caps_are_enforced_before_a_call_is_sent(stack):
    before = stack.model.stats()["requests"]
    assert run(stack, "cap-none", limits={"max_total_tokens": 600}) == ("escalated", "budget")
    assert run(stack, "cap-money", limits={"max_cost_usd": 0.0001}) == ("escalated", "budget")
    japanese = "お客様へのご案内を丁寧に書いてください。" * 150
    assert run(
        stack, "cap-japanese", task=japanese, language="ja", limits={"max_total_tokens": 3000}
    ) == ("escalated", "budget")
    assert stack.model.stats()["requests"] == before
    assert outcome(stack, "cap-none") == {
        "n_calls": 0,
        "input_tokens": 0,
        "output_tokens": 0,
        "cost_micro_usd": 0,
        "draft_no": None,
        "active_ms": 0,
    }
    assert run(stack, "cap-one", limits={"max_total_tokens": 3600}) == ("escalated", "budget")
    one = outcome(stack, "cap-one")
    assert (
        one["n_calls"] == 1
        and one["draft_no"] == 0
        and one["input_tokens"] + one["output_tokens"] <= 3600
    )


def test_time_with_a_call_in_flight_is_limited():
    def attempt(limit_ms):
        # A worker that has seen other errors takes them for an outage, and charges no time.
        with working_stack() as fresh:
            fresh.model.control("hang", of="R-time")
            assert run(fresh, "time", limits={"max_active_ms": limit_ms}) == (
                "escalated",
                "timeout",
            )
            ended = outcome(fresh, "time")
            assert ended["draft_no"] is None and len(sent_attempts(fresh, "time")) <= 1
        # Three eighths of the limit are kept for the calls that would follow the draft.
        assert ended["active_ms"] >= limit_ms * 5 / 8 - 50
        if ended["active_ms"] >= limit_ms:
            raise Stalled(f"the draft took {ended['active_ms']} ms")

    with_limits(attempt, 8000, 64000)


def test_a_model_that_answers_too_late_for_a_job_is_not_down(fresh):
    fresh.model.control(latency_ms=700)
    assert run(fresh, "in time") == PASSED
    n_alerts = len(events(fresh.worker, "model_unavailable"))
    assert run(fresh, "late", limits={"max_active_ms": 500}) == ("escalated", "timeout")
    assert len(sent_attempts(fresh, "late")) <= 1
    assert len(events(fresh.worker, "model_unavailable")) == n_alerts


def test_an_expired_job_makes_no_calls(stack):
    before = stack.model.stats()["requests"]
    assert run(stack, "past", not_after=from_now(seconds=-60)) == ("escalated", "expired")
    assert stack.model.stats()["requests"] == before


def test_responses_that_arrive_while_their_jobs_are_stopped(fresh):
    """Many jobs expire together, so some get a response before the worker has ended them."""
    fresh.model.control(latency_ms=1000)
    end, ids = from_now(seconds=2), [f"late-{number}" for number in range(400)]
    for first in range(0, len(ids), 100):
        send(fresh, *(job(id, not_after=end) for id in ids[first : first + 100]))
    wait_until(
        lambda: not fresh.worker.alive or len(ends(fresh, "late-")) == len(ids),
        every_s=0.2,
        what="the end of all",
    )
    assert fresh.worker.alive, fresh.worker.log()[-300:]
    assert {why for _, why in ends(fresh, "late-").values()} <= {"expired", "no_issues"}


def test_a_call_interrupted_before_a_deadline_is_charged(fresh):
    before = fresh.model.stats()["requests"]
    fresh.model.control("cut", count=1, latency_ms=HELD_MS)
    send(fresh, job("broken", not_after=from_now(seconds=300)))
    wait_until(lambda: fresh.model.stats()["requests"] == before + 1)
    fresh.model.control("429", of="R-broken", retry_after="600", latency_ms=5)
    assert wait_ended(fresh, "broken") == {"broken": ("escalated", "expired")}
    assert [why for why, *_ in attempts(fresh, "broken")] == ["unreadable"]
    assert outcome(fresh, "broken")["cost_micro_usd"] > 0


def test_a_stalled_broker_costs_nothing(stack):
    stack.model.control(latency_ms=HELD_MS)
    ids = [f"broker-{number}" for number in range(20)]
    send(stack, *(job(id) for id in ids))
    wait_until(lambda: stack.model.stats()["in_flight"] == len(ids))
    stack.broker.sigstop()
    stack.model.control(latency_ms=-1)
    wait_until(
        lambda: len(ends(stack, "broker-")) == len(ids), what="the ends of what is in memory"
    )
    time.sleep(6)
    stack.broker.sigcont()
    assert set(wait_ended(stack, *ids).values()) == {PASSED}
    send(stack, job("broker-after"))
    wait_ended(stack, "broker-after")


@pytest.mark.parametrize(
    "role, words, status",
    [
        ("broker", ["--kafka.brokers=127.0.0.1:1"], 75),
        (
            "partition.assignment.strategy",
            ["--kafka.options.partition.assignment.strategy=cooperative-sticky"],
            78,
        ),
        ("state_dir", ["--worker.state_dir=/proc/none"], 78),
        ("NO_SUCH_KEY", ["--providers.openai.key=env:NO_SUCH_KEY"], 78),
    ],
)
def test_a_worker_that_cannot_start_says_why(idle, role, words, status):
    worker = idle.start_worker("--drain", *words)
    assert worker.wait() == status
    assert role in worker.log() and "Sanitizer" not in worker.log()


# --- shutdown while the database or the broker is unavailable


def test_a_worker_without_its_database_reports_it_and_exits(idle):
    worker = idle.start_worker("--database.conninfo=host=127.0.0.1 port=1 user=x")
    assert worker.wait() == 75
    (end,) = events(worker, "worker_cannot_start")
    assert end["reason"].startswith("database.conninfo: ")
    assert "Sanitizer" not in worker.log()


def test_a_worker_without_a_schema_names_the_command(idle):
    name = f"bare_{os.urandom(8).hex()}"
    idle.sql(f"CREATE DATABASE {name}")
    conninfo = f"{idle.conninfo_of('draftmill_worker')} dbname={name}"
    worker = idle.start_worker(f"--database.conninfo={conninfo}")
    assert worker.wait() == 78
    (end,) = events(worker, "worker_cannot_start")
    assert "draftmill migrate" in end["reason"]


def test_sigterm_at_any_moment_of_the_start(idle):
    for delay in (0, 0.02, 0.05, 0.1, 0.3):
        worker = idle.start_worker()
        wait_until(lambda: events(worker, "worker_starting"), every_s=0.005)
        time.sleep(delay)
        assert worker.terminate() == 0
        assert "Sanitizer" not in worker.log()


def test_sigterm_while_the_database_is_down(private):
    worker = private.start_worker("--worker.drain_timeout_ms=500")
    wait_until(lambda: events(worker, "worker_ready"))
    private.model.control(latency_ms=HELD_MS)
    send(private, *(job(f"away-{number}") for number in range(5)))
    wait_until(lambda: private.model.stats()["in_flight"] == 5)
    private.stop_pg()
    try:
        assert worker.terminate() == 0
    finally:
        private.start_pg()
    private.bury(worker)
    assert "Sanitizer" not in worker.log()
    private.model.control(latency_ms=-1)
    drain(private)
    assert set(ends(private, "away-").values()) == {PASSED}
    verify.everything(private, lost=True)


def test_sigterm_while_the_broker_is_stalled(own_stack):
    worker = own_stack.start_worker("--worker.drain_timeout_ms=1500")
    wait_until(lambda: events(worker, "worker_ready"))
    own_stack.model.control(latency_ms=HELD_MS)
    send(own_stack, *(job(f"still-{number}") for number in range(5)))
    wait_until(lambda: own_stack.model.stats()["in_flight"] == 5)
    own_stack.broker.sigstop()
    own_stack.model.control(latency_ms=500)
    try:
        worker.send(15)
        wait_until(lambda: events(worker, "worker_leaving"))
    finally:
        own_stack.broker.sigcont()  # delivery reports arrive during shutdown
    assert worker.wait() == 0
    assert "Sanitizer" not in worker.log()
    drain(own_stack)
    verify.everything(own_stack, lost=True)


def test_sigterm_exits_even_if_the_broker_never_returns(own_stack):
    worker = own_stack.start_worker("--worker.drain_timeout_ms=500")
    wait_until(lambda: events(worker, "worker_ready"))
    send(own_stack, job("gone-1"))
    wait_ended(own_stack, "gone-1")
    own_stack.broker.sigstop()
    try:
        assert worker.terminate() == 0
    finally:
        own_stack.broker.sigcont()
    assert "Sanitizer" not in worker.log()


def test_check_config_and_the_worker_refuse_a_shared_state_dir(idle, tmp_path):
    env = {"HOME": str(tmp_path), "DRAFTMILL_WORKER_STATE_DIR": "~/state"}
    state = tmp_path / "state"
    idle.draftmill("check", "config", "--offline", env=env)
    assert not state.exists(), "a check changes nothing"
    state.mkdir()
    state.chmod(0o777)
    for words in ["check", "config", "--offline"], ["worker", "--drain"]:
        done = idle.draftmill(*words, env=env, check=False)
        assert done.returncode == 78
        assert (
            f"{state} " in done.stdout + done.stderr and "chmod go-w" in done.stdout + done.stderr
        )
