"""How failures are classified, and how jobs wait for an unavailable model. Waits are sped up."""

import json
import time

import pytest
import verify
from golden import golden
from jobs import QUICK_MODEL, drain, ends, events, from_now, job, send, started_stack, wait_ended
from patience import Stalled, with_limits
from stack import HELD_MS, wait_until

PASSED, FAILED = ("passed", "no_issues"), ("escalated", "request_failed")
QUICK = {"TEST_SPEEDUP": "20"}


@pytest.fixture(scope="module")
def shared_stack():
    with started_stack() as stack:
        yield start(stack)
        assert stack.worker.terminate() == 0
        verify.everything(stack, lost=True)


@pytest.fixture
def stack(shared_stack):
    """Has a running worker. A test must end with a job that passes, so the model is available."""
    shared_stack.model.reset()
    shared_stack.n_logged = len(events(shared_stack.worker))
    return shared_stack


@pytest.fixture
def own_stack(own_stack):
    """For a test that needs other settings, or a worker that has never seen the model fail. One
    that has seen it fail recently is more patient."""
    yield own_stack
    verify.everything(own_stack, lost=True)


def start(stack, *words, env=None):
    """Starts the stack's worker, and returns the stack."""
    stack.worker, stack.n_logged = stack.start_worker(*words, env={**QUICK, **(env or {})}), 0
    return stack


def logged(stack, name):
    """Since the test began."""
    return [line for line in events(stack.worker)[stack.n_logged :] if line["event"] == name]


def send_many(stack, prefix, n, **fields):
    """The jobs share a partition, so that they reach the worker together."""
    ids = [f"{prefix}-{number}" for number in range(n)]
    send(stack, *(job(id, **fields) for id in ids), partition=0)
    return ids


def select(stack, columns, table, prefix, where="true"):
    return stack.sql(
        (
            f"SELECT {columns} FROM draftmill.{table} JOIN draftmill.job USING (job_no) "
            f"WHERE starts_with(id, %s) AND {where}"
        ),
        [prefix],
    )


def wait_parked(stack, n, reason="model"):
    query = "SELECT count(*) FROM draftmill.queue WHERE parked_for = %s AND worker_id IS NULL"
    wait_until(lambda: stack.sql(query, [reason]) == [(n,)], what=f"{n} parked jobs")


def wait_alarm(stack):
    return wait_until(lambda: logged(stack, "model_unavailable"), what="an alert")[0]


def wait_probes(stack, n):
    before = len(logged(stack, "probe"))
    wait_until(lambda: len(logged(stack, "probe")) >= before + n, what="further probes")


def n_rows(stack):
    return [stack.sql(f"SELECT count(*) FROM draftmill.{table}") for table in ("step", "attempt")]


def all_pass(stack, ids):
    assert set(wait_ended(stack, *ids).values()) == {PASSED}


def restart(stack, *words, env=None):
    stack.worker.kill()
    stack.bury(stack.worker)
    start(stack, *words, env=env)


@pytest.mark.parametrize(
    "fault, n, setting",
    [
        ("400", 100, "models.drafting (id "),
        ("401", 3, "providers.openai.key"),
        ("quota", 3, "credit"),
        ("429", 3, "quota"),
        ("503", 12, "providers.openai"),
        ("hang", 12, "models.drafting.timeout_ms"),
        ("html", 1, "providers.openai"),
    ],
)
def test_an_unavailable_model_raises_one_alert_and_escalates_nothing(request, fault, n, setting):
    if fault == "hang":  # The other cases keep the long timeout, which no stall reaches.
        stack = start(request.getfixturevalue("own_stack"), "--models.drafting.timeout_ms=5000")
    else:
        stack = request.getfixturevalue("stack")
    stack.model.control(fault)
    ids = send_many(stack, f"{fault}-early", n)
    alert = wait_alarm(stack)
    assert (alert["level"], alert["model"]) == ("error", "drafting") and setting in alert["setting"]
    assert fault != "400" or alert["provider_message"].startswith("model_decommissioned: ")
    ids += send_many(stack, f"{fault}-late", 3)
    wait_parked(stack, len(ids))
    assert select(stack, "call_no", "v_intent", f"{fault}-late") == []
    before = n_rows(stack)
    wait_probes(stack, 1)
    assert n_rows(stack) == before and ends(stack, fault) == {}

    stack.model.control("none")
    all_pass(stack, ids)
    assert len(logged(stack, "model_unavailable")) == len(logged(stack, "model_recovered")) == 1
    assert stack.model.stats()["probes"] < 25, "the jobs share their probes"
    resumed = select(stack, "active_ms, lost", "step", f"{fault}-early", "input = 'resumed'")
    assert set(resumed) == {(0, int(fault in ("hang", "html")))}


def assert_lone_request_ends(stack, fault, n_attempts, n_probes):
    id = f"lone-{fault}"
    stack.model.control(fault, of=f"R-{id}")
    send(stack, job(id))
    assert wait_ended(stack, id) == {id: FAILED}
    if any(line["class"] == "broken_off" for line in logged(stack, "probe")):
        raise Stalled("a probe timed out, so the worker blamed the model")
    assert stack.model.stats()["faults"][fault] == n_attempts
    assert select(stack, "count(*)", "v_failure", id) == [(n_attempts,)]
    assert [line["cost_usd"] > 0 for line in logged(stack, "probe")] == [True] * n_probes
    assert not logged(stack, "model_unavailable")


@pytest.mark.parametrize(
    "fault, n_attempts, n_probes", [("400", 3, 3), ("404", 3, 3), ("500", 6, 5), ("garbage", 3, 2)]
)
def test_a_lone_rejected_request_ends_after_a_few_attempts(own_stack, fault, n_attempts, n_probes):
    assert_lone_request_ends(start(own_stack), fault, n_attempts, n_probes)


def test_a_lone_request_that_hangs_ends_after_a_few_attempts():
    def attempt(timeout_ms):
        with started_stack() as stack:
            start(stack, f"--models.drafting.timeout_ms={timeout_ms}")
            assert_lone_request_ends(stack, "hang", n_attempts=3, n_probes=2)
            verify.everything(stack, lost=True)

    with_limits(attempt, 5000, 40000)


def test_jobs_whose_budgets_give_them_different_caps_share_probes(stack):
    stack.model.control("400")
    send(
        stack,
        *(job(f"caps-{n}", limits={"max_cost_usd": (28000 + 50 * n) / 1e6}) for n in range(30)),
    )
    wait_parked(stack, 30)
    assert len(select(stack, "DISTINCT parked_variant", "queue", "caps")) <= 4
    stack.model.control("none")
    all_pass(stack, [f"caps-{n}" for n in range(30)])


def test_a_rate_limited_probe_decides_nothing(own_stack):
    stack = start(own_stack)
    stack.model.control("429", count=4, of="connection test")
    send(stack, job("limited", "rejected"))
    assert wait_ended(stack, "limited") == {"limited": FAILED}
    assert stack.model.stats()["probes"] == 4 + 3 and not logged(stack, "model_unavailable")
    all_pass(stack, send_many(stack, "after-limited", 1))


def test_a_batch_that_fails_though_probes_are_answered_is_parked(own_stack):
    # Ten jobs must begin before the first has used up its attempts, so these waits are real.
    real_time = {"TEST_SPEEDUP": "1"}
    stack = start(own_stack, env=real_time)
    stack.model.control("400", of="R-all-")
    ids = send_many(stack, "all", 40)
    alert = wait_alarm(stack)
    assert "model_decommissioned" not in str(alert)
    golden(alert["reason"])
    assert ends(stack, "all-") == {}

    # A new worker counts to ten again, and meanwhile a job may use up the attempts it has left.
    restart(stack, env=real_time)
    wait_alarm(stack)
    stack.model.control("none")
    results = list(wait_ended(stack, *ids).values())
    assert set(results) <= {PASSED, FAILED} and results.count(FAILED) < 10


def test_jobs_that_fail_one_by_one_are_parked_from_the_tenth_on(own_stack):
    stack = start(own_stack)
    first = send_many(stack, "row-first", 9, scenario="rejected")
    assert set(wait_ended(stack, *first).values()) == {FAILED}
    later = send_many(stack, "row-tenth", 1, scenario="rejected")
    wait_alarm(stack)
    later += send_many(stack, "row-later", 1, scenario="rejected")
    wait_until(lambda: len(select(stack, "1", "v_failure", "row-")) >= 9 * 3 + 5)
    assert len(ends(stack, "row-")) == 9
    all_pass(stack, send_many(stack, "row-good", 1))  # a real response, so the model is available
    assert set(wait_ended(stack, *later).values()) == {FAILED}


def test_bad_jobs_that_fail_before_a_good_one_succeeds_raise_no_alert(own_stack):
    stack = start(own_stack)
    stack.model.control("400", of="R-fast-", latency_ms=HELD_MS)
    good = send_many(stack, "slow", 1)
    wait_until(lambda: stack.model.stats()["in_flight"], what="the good job's call")
    stack.model.control(latency_ms=-1, only_new=True)
    bad = send_many(stack, "fast", 15)
    wait_until(
        lambda: len(select(stack, "DISTINCT id", "step", "fast")) == len(bad)
        and not select(stack, "1", "queue", "fast", "parked_for IS NULL"),
        what="bad jobs that are parked",
    )
    time.sleep(1)  # A trial would be due many times over.
    stack.model.control(latency_ms=-1)
    all_pass(stack, good)
    assert set(wait_ended(stack, *bad).values()) == {FAILED}
    assert not logged(stack, "model_unavailable")


def test_retries_honor_retry_after_and_are_spread_out(stack):
    ids = [f"told-{number}" for number in range(60)]
    stack.model.control("503", count=60, retry_after="10")
    send(stack, *(job(id) for id in ids))
    assert set(wait_ended(stack, *ids).values()) == {PASSED}
    waits = [
        wait
        for (wait,) in stack.sql(
            "SELECT extract(epoch FROM min(attempt.at) - job.at)::float FROM draftmill.attempt JOIN"
            " draftmill.job USING (job_no) WHERE starts_with(id, 'told-') AND reason = 'intent' AND"
            " attempt_no > 1 GROUP BY job_no, job.at"
        )
    ]
    assert len(waits) > 40 and min(waits) >= 10
    assert max(waits) - min(waits) > 0.8  # They are spread over 5 s. A stall can shrink that.


def test_a_job_told_to_wait_past_its_deadline_ends_at_once(stack):
    stack.model.control("429", retry_after="6000")
    send(stack, job("told-6000", not_after=from_now(seconds=3000)))
    assert wait_ended(stack, "told-6000") == {"told-6000": ("escalated", "expired")}
    stack.model.control("none")
    all_pass(stack, send_many(stack, "after-6000", 1))


def test_a_job_told_to_wait_long_is_parked_until_then(stack):
    stack.model.control("429", count=1, retry_after="600")
    ids = send_many(stack, "long", 1)
    wait_parked(stack, 1, "retry")
    assert select(stack, "parked_until > now() + '9 min'", "queue", "long") == [(True,)]
    golden("\n".join(stack.draftmill("show", "long-0").stdout.splitlines()[:2]))
    stack.sql("UPDATE draftmill.queue SET parked_until = now()")
    all_pass(stack, ids)


def test_a_parked_job_ends_at_its_deadline(stack):
    stack.model.control("401")
    ids = send_many(stack, "patient", 1)
    wait_parked(stack, 1)
    send(stack, job("hurried", not_after=from_now(seconds=2)))
    assert wait_until(lambda: ends(stack, "hurried")) == {"hurried": ("escalated", "expired")}
    assert select(stack, "cost_micro_usd", "outcome", "hurried") == [(0,)]
    stack.model.control("none")
    all_pass(stack, ids)


def test_parked_jobs_free_capacity_for_other_profiles(own_stack):
    stack = start(own_stack, "--worker.max_in_flight=4")
    stack.model.control("400", of='"subject"')  # only the schema of emails has it
    emails = send_many(stack, "email", 8, profile="customer-email")
    wait_parked(stack, 8)
    send_many(stack, "letter", 6)
    wait_until(lambda: list(ends(stack, "letter-").values()) == [PASSED] * 6)
    assert ends(stack, "email-") == {} and not logged(stack, "model_recovered")
    stack.model.control("none")
    all_pass(stack, emails)


def test_paid_drafts_are_reused_after_the_models_change(own_stack):
    """Both models change their API, so each stored response must be parsed with its
    original API."""
    stack = own_stack
    ids = send_many(stack, "paid", 12)
    stack.model.control("400", of='"retired"')
    start(stack, "--drain", "--models.critiquing.id=retired")
    wait_parked(stack, 12)
    before = n_rows(stack)
    restart(stack, "--drain", "--models.critiquing.id=retired")
    assert wait_alarm(stack)["model"] == "critiquing"
    wait_parked(stack, 12)
    assert n_rows(stack) == before, "a new worker probes before it resumes a job"
    assert stack.worker.alive, "a drain waits for parked jobs"
    verify.everything(stack, lost=True, drained=False)

    stack.worker.kill()
    stack.bury(stack.worker)
    stack.sql("DELETE FROM draftmill.queue")
    assert stack.sql("SELECT draftmill.requeue()") == [(12,)]
    today = [
        "--models.critiquing.id=successor",
        "--models.critiquing.api=anthropic",
        "--models.critiquing.thinking=low",
        "--models.drafting.api=gemini",
    ]
    stack.model.control(latency_ms=HELD_MS)
    restart(stack, *today)
    wait_until(lambda: stack.model.stats()["in_flight"] == 12)
    stack.worker.kill()  # the next ones replay a `resumed` step
    stack.bury(stack.worker)
    stack.model.control(latency_ms=-1)
    drain(stack, *today, n=2)
    all_pass(stack, ids)
    assert stack.model.stats()["roles"]["generator"] == 12
    models = "(SELECT body FROM draftmill.model_set WHERE sha = model_set)"
    for asked, rows in select(
        stack, f"requested_model, {models}", "step", "paid", "input = 'resumed'"
    ):
        assert (asked, json.loads(rows)["critic"]["api"]) == ("successor", "anthropic")
    assert select(stack, "DISTINCT model", "step", "paid", "role = 'critic'") == [("successor",)]
    assert select(stack, "DISTINCT requested_model", "v_failure", "paid") == [("retired",)]


def test_a_worker_with_a_good_key_finishes_what_one_with_a_bad_key_has_parked(own_stack):
    stack = own_stack
    stack.start_model(key="good-key", **QUICK_MODEL)
    ids = send_many(stack, "shared", 6)
    start(stack, env={"OPENAI_API_KEY": "bad-key"})
    wait_parked(stack, 6)
    drain(stack)
    all_pass(stack, ids)
    assert stack.worker.terminate() == 0


def test_tokens_per_minute_are_enforced(own_stack):
    """Ten drafts at 20,000 tokens a minute. No call waits for the tokens of the last draft."""
    stack = own_stack
    send(stack, *(job(f"tokens-{number}") for number in range(10)))
    drain(stack, "--models.drafting.tokens_per_minute=20000")
    (tokens,) = stack.sql(
        "SELECT sum(input_tokens + output_tokens)::int FROM draftmill.step JOIN draftmill.job USING"
        " (job_no) WHERE starts_with(id, 'tokens-') AND role = 'generator'"
    )[0]
    ((took_s,),) = select(
        stack,
        "extract(epoch FROM max(step.at) - min(job.at))::float",
        "step",
        "tokens-",
        "role = 'generator'",
    )
    n_a_second = 20000 / 60
    assert took_s >= (tokens * 0.8) / n_a_second - 10 > 0  # the bucket holds ten seconds
    assert set(ends(stack, "tokens-").values()) == {PASSED}
