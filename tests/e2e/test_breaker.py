"""The provider is down for longer than any job may take, wants another key, or bars one customer: what the other jobs notice."""
import contextlib
import datetime
import time

import pytest
import verify
from jobs import QUICK_GROUP, QUICK_MODEL, drain, ends, events, job, send, wait_ended
from stack import Stack, free_port, wait_until

PASSED = ("passed", "no_issues")
HUNG_MS = 3000  # then a call is given up; no answer that is on its way takes so long
ACTIVE_MS = 8000  # of a job
OUTAGE_S = 9


@contextlib.contextmanager
def started_stack():
    with Stack() as stack:
        stack.settings.update(QUICK_GROUP, DRAFTMILL_MODELS_DRAFTING_TIMEOUT_MS=str(HUNG_MS), DRAFTMILL_MODELS_CRITIQUING_TIMEOUT_MS=str(HUNG_MS))
        stack.create_database()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        yield stack


@pytest.fixture(scope="module")
def stack():
    """One worker lives through all."""
    with started_stack() as stack:
        stack.worker = stack.start_worker()
        send(stack, job("first"))
        wait_ended(stack, "first")
        yield stack


@pytest.fixture(autouse=True)
def undisturbed(stack):
    yield
    if stack.model.alive:
        stack.model.control("none", latency_ms=-1)


def n_jobs(stack, prefix):
    return stack.sql("SELECT count(*) FROM draftmill.job WHERE starts_with(id, %s)", [prefix])[0][0]


def of_log(stack, name, since=0):
    return events(stack.worker, name)[since:]


def moment(seconds):
    return (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=seconds)).isoformat()


def ended_after_s(stack, id):
    """From intake to the end."""
    return stack.sql("SELECT extract(epoch FROM outcome.at - job.at)::float FROM draftmill.job JOIN draftmill.outcome USING (job_no) "
                     "WHERE id = %s", [id])[0][0]


class Outage:
    """In it every call fails so; `refused`: nobody listens."""

    def __init__(self, stack, fault):
        self.stack, self.fault = stack, fault

    def __enter__(self):
        if self.fault == "refused":
            self.port = self.stack.model.port
            self.stack.model.kill()
        else:
            self.stack.model.control(self.fault)

    def __exit__(self, *_):
        if self.fault == "refused":
            self.stack.start_model(port=self.port, **QUICK_MODEL)
        else:
            self.stack.model.control("none")


@pytest.mark.parametrize("fault", ["refused", "503", "529", "hang", "html"])
def test_an_outage_escalates_nothing_and_buys_nothing(stack, fault):
    """Jobs whose active time is shorter than the outage; what comes while the breaker is open stays with Kafka."""
    n_open = len(of_log(stack, "breaker_open"))
    early, late = ([job(f"{fault}-{when}-{number}", limits={"active_ms": ACTIVE_MS}) for number in range(20)] for when in ("early", "late"))
    with Outage(stack, fault):
        send(stack, *early)
        wait_until(lambda: of_log(stack, "breaker_open", n_open), what="an open breaker")
        time.sleep(1)
        send(stack, *late)
        before = None if fault == "refused" else stack.model.stats()["requests"]
        time.sleep(OUTAGE_S)
        assert n_jobs(stack, f"{fault}-late") == 0
        assert before is None or stack.model.stats()["requests"] - before <= 4
        assert ends(stack, fault) == {}
    got = wait_ended(stack, *(one["id"] for one in early + late))
    assert {id: end for id, end in got.items() if end != PASSED} == {}
    assert of_log(stack, "breaker_closed") and len(of_log(stack, "worker_ready")) == 1
    (active_ms,) = stack.sql("SELECT max(active_ms) FROM draftmill.outcome JOIN draftmill.job USING (job_no) WHERE starts_with(id, %s)", [fault])[0]
    assert active_ms < ACTIVE_MS
    verify.everything(stack, lost=False)  # no answer of the ledger is bought twice


@pytest.mark.parametrize("fault, class_", [("hang", "broken_off"), ("504", "broken_off"), ("drop", "broken_off"), ("html", "unreadable")])
def test_a_job_alone_outlives_an_outage(stack, fault, class_):
    """Longer than the job may take. What it may have cost is charged, and there is little of it."""
    n_open, before = len(of_log(stack, "breaker_open")), stack.model.stats()["requests"]
    with Outage(stack, fault):
        send(stack, job(f"alone-{fault}", limits={"active_ms": 4500}))
        wait_until(lambda: stack.model.stats()["requests"] - before == 2, what="a second attempt")
        time.sleep(5)
        assert stack.model.stats()["requests"] - before <= 4
        assert len(of_log(stack, "breaker_open")) > n_open
    assert wait_ended(stack, f"alone-{fault}") == {f"alone-{fault}": PASSED}
    (n, active_ms, cost) = stack.sql("SELECT count(*), max(active_ms), max(cost_micro_usd) FROM draftmill.attempt JOIN draftmill.job USING (job_no) "
                                     "JOIN draftmill.outcome USING (job_no) WHERE id = %s AND why = %s", [f"alone-{fault}", class_])[0]
    assert active_ms < HUNG_MS and cost > n * 1200 * 10  # the reserve of the output alone


@pytest.mark.parametrize("fault", ["hang", "500"])
def test_a_request_that_always_fails_holds_up_no_other_job(stack, fault):
    """Alone it looks like an outage; a second job is taken in all the same, and its answer tells."""
    n_open, lone = len(of_log(stack, "breaker_open")), f"lone-{fault}"
    stack.model.control(fault, of=f"R-{lone}")
    send(stack, job(lone))
    wait_until(lambda: of_log(stack, "breaker_open", n_open), what="an open breaker")
    assert ends(stack, lone) == {}
    beside = [f"beside-{fault}-{number}" for number in range(3)]
    send(stack, *(job(id) for id in beside))
    wait_until(lambda: len(ends(stack, f"beside-{fault}")) == 3)
    assert set(ends(stack, f"beside-{fault}").values()) == {PASSED} and ends(stack, lone) == {}
    stack.model.control("none")
    assert wait_ended(stack, lone) == {lone: PASSED}


@pytest.mark.parametrize("fault, status", [("401", 401), ("quota", 429)])
def test_a_refused_key_stops_intake_with_one_alarm_and_fails_no_job(stack, fault, status):
    n_told, n_failed = len(of_log(stack, "credentials_refused")), len(of_log(stack, "call_failed"))
    ids = [f"{fault}-{number}" for number in range(12)]
    with Outage(stack, fault):
        send(stack, job(ids[0]))
        wait_until(lambda: of_log(stack, "call_failed", n_failed), what="a refused key")
        send(stack, *(job(id) for id in ids[1:]))
        time.sleep(4)
        assert n_jobs(stack, fault) == 1 and ends(stack, fault) == {}
        at = [datetime.datetime.fromisoformat(line["at"].replace("Z", "+00:00")) for line in of_log(stack, "call_failed", n_failed)]
        for n, (sooner, later) in enumerate(zip(at, at[1:])):  # it is asked again after 1 s, 2 s, 4 s ..
            assert (later - sooner).total_seconds() > 0.95 * 2**n
        told = of_log(stack, "credentials_refused")
        assert len(told) <= n_told + 1 and told[-1]["level"] == "error"
        assert (told[0]["provider"], told[0]["model"]) == ("openai", "gpt-6.2-sol") and told[0]["http_status"] == 401
    assert set(wait_ended(stack, *ids).values()) == {PASSED}


def test_a_filter_ends_one_of_fifty(stack):
    n_open = len(of_log(stack, "breaker_open"))
    ids = [f"filter-{number}" for number in range(50)]
    stack.model.control("filter", count=1)
    send(stack, *(job(id) for id in ids))
    got = list(wait_ended(stack, *ids).values())
    assert got.count(("escalated", "refused")) == 1 and got.count(PASSED) == 49
    assert len(of_log(stack, "breaker_open")) == n_open


def test_none_comes_before_retry_after_and_then_not_all_at_once(stack):
    ids = [f"told-{number}" for number in range(60)]
    stack.model.control("429", count=60, retry_after="3")
    send(stack, *(job(id) for id in ids))
    assert set(wait_ended(stack, *ids).values()) == {PASSED}
    waits = [wait for (wait,) in stack.sql(
        "SELECT extract(epoch FROM min(attempt.at) - job.at)::float FROM draftmill.attempt JOIN draftmill.job USING (job_no) "
        "WHERE starts_with(id, 'told-') AND why = 'intent' AND attempt_no > 1 GROUP BY job_no, job.at")]
    assert len(waits) > 40 and min(waits) >= 3
    assert max(waits) - min(waits) > 0.8  # over 1.5 s


def test_a_job_told_to_wait_past_its_deadline_ends_at_once(stack):
    stack.model.control("429", retry_after="6000")
    send(stack, job("told-6000", not_after=moment(3000)))
    assert wait_ended(stack, "told-6000") == {"told-6000": ("escalated", "expired")}


def test_a_parked_job_ends_at_its_deadline(stack):
    """By itself: of so many, hardly one is asked again in that time."""
    n_open = len(of_log(stack, "breaker_open"))
    stack.model.control(latency_ms=HUNG_MS - 1000)
    send(stack, *(job(f"parked-{number}") for number in range(30)), job("parked-short", not_after=moment(4)))
    wait_until(lambda: n_jobs(stack, "parked-") == 31, what="all jobs; what comes while the breaker is open stays with Kafka")
    with Outage(stack, "503"):
        stack.model.control(latency_ms=-1)
        wait_until(lambda: of_log(stack, "breaker_open", n_open), what="an open breaker")
        wait_until(lambda: "parked-short" in ends(stack, "parked-"))
        assert ends(stack, "parked-") == {"parked-short": ("escalated", "expired")}
        assert ended_after_s(stack, "parked-short") < 15
    wait_ended(stack, *(f"parked-{number}" for number in range(30)))


def test_at_the_end_all_is_kept_and_the_worker_was_one(stack):
    assert stack.worker.alive and stack.worker.terminate() == 0
    drain(stack)
    verify.everything(stack, lost=False)
    assert "Sanitizer" not in stack.worker.log()


def test_a_provider_that_is_down_leaves_the_other_alone(stack):
    """The critic has a provider of its own: drafts in hand are made and kept, no more jobs come, and each part is bought once."""
    port = free_port()
    other = [f"--providers.other.base_url=http://127.0.0.1:{port}/v1", "--providers.other.key=env:OPENAI_API_KEY",
             "--models.critiquing.provider=other"]
    ids = [f"critic-{number}" for number in range(8)]
    worker = stack.start_worker(*other)
    stack.model.reset()
    send(stack, *(job(id) for id in ids))
    wait_until(lambda: events(worker, "breaker_open"), what="an open breaker")
    send(stack, job("critic-late"))
    time.sleep(4)
    assert {line["model"] for line in events(worker, "breaker_open")} == {"critiquing"}
    assert n_jobs(stack, "critic-late") == 0
    wait_until(lambda: n_jobs(stack, "critic-") == stack.model.stats()["answers"], what="a draft for each job in hand")
    drafts = stack.model
    stack.start_model(port=port, **QUICK_MODEL)
    assert set(wait_ended(stack, *ids, "critic-late").values()) == {PASSED}
    assert drafts.stats()["answers"] == 9 == stack.model.stats()["answers"]
    assert worker.terminate() == 0


def test_tokens_per_minute_are_kept(stack):
    """Ten drafts at 20,000 a minute; the last one is a debt that nobody pays any more."""
    stack.start_model(**QUICK_MODEL)
    send(stack, *(job(f"tokens-{number}") for number in range(10)))
    drain(stack, "--models.drafting.tokens_per_minute=20000")
    (tokens,) = stack.sql("SELECT sum(tokens_in + tokens_out)::int FROM draftmill.step JOIN draftmill.job USING (job_no) "
                          "WHERE starts_with(id, 'tokens-') AND role = 'generator'")[0]
    at = [at for (at,) in stack.sql("SELECT extract(epoch FROM step.at)::float FROM draftmill.step JOIN draftmill.job USING (job_no) "
                                    "WHERE starts_with(id, 'tokens-') AND step.role = 'generator' ORDER BY 1")]
    n_a_second = 20000 / 60
    assert at[-1] - at[0] >= (tokens * 0.8) / n_a_second - 1
    assert set(ends(stack, "tokens-").values()) == {PASSED}
