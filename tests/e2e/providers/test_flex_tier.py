"""The providers' flex tier: price, timeouts, fallback, and its validation by `check config`."""

import json
import time

import pytest
import verify
from golden import golden, lines_with
from jobs import events, job, send, wait_ended
from money import submit
from stack import HELD_MS, Model, wait_until

PASSED = ("passed", "no_issues")
# The writer has a fallback at another provider. The critic has none.
FLEX = {
    "DRAFTMILL_MODELS_DRAFTING_ID": "gemini-4-argon",
    "DRAFTMILL_MODELS_DRAFTING_API": "gemini",
    "DRAFTMILL_MODELS_DRAFTING_TIER": "flex",
    "DRAFTMILL_MODELS_DRAFTING_TIMEOUT_MS": "30000",
    "DRAFTMILL_MODELS_DRAFTING_FALLBACK": "drafting-anthropic",
    "ANTHROPIC_API_KEY": "test-key",
    "DRAFTMILL_MODELS_CRITIQUING_TIER": "flex",
    "TEST_SPEEDUP": "2000",
}


def use_flex(stack):
    stack.settings.update(FLEX, DRAFTMILL_PROVIDERS_ANTHROPIC_BASE_URL=f"{stack.model.url}/v1")
    return stack


@pytest.fixture(scope="module")
def idle(stack):
    return use_flex(stack)


@pytest.fixture
def working(own_stack):
    """A worker that has seen no refusal, and a model whose counters are zero."""
    use_flex(own_stack).start_worker("--models.drafting.timeout_ms", "200")
    yield own_stack
    verify.everything(own_stack)


def responses(stack, id, columns):
    return stack.sql(
        f"SELECT {columns} FROM draftmill.step JOIN draftmill.job USING (job_no) "
        "WHERE id = %s AND input = 'responded' ORDER BY step_no",
        [id],
    )


def test_a_slow_response_may_exceed_the_time_limits_and_costs_half(working):
    working.model.control(latency_ms=HELD_MS)
    send(working, job("slow", language="ja", limits={"max_active_ms": 1000}))
    wait_until(lambda: working.model.stats()["in_flight"], what="the call")
    time.sleep(1.2)
    working.model.control(latency_ms=-1)
    assert wait_ended(working, "slow") == {"slow": PASSED}
    assert working.model.stats()["requests"] == 2
    steps = responses(
        working,
        "slow",
        "cost_micro_usd, input_tokens - cached_tokens, cached_tokens, output_tokens",
    )
    assert any(cached for _, _, cached, _ in steps)  # Japanese prompts are long enough to be cached
    for (cost, *tokens), prices in zip(steps, [(2, 0.1, 10), (0.1, 0.01, 0.5)], strict=True):
        assert cost == pytest.approx(sum(n * usd for n, usd in zip(tokens, prices)) / 2, abs=1)
    saved = sum(saved for saved, in responses(working, "slow", "saved_micro_usd"))
    spent = json.loads(working.draftmill("report", "--json").stdout)["spent"]
    assert spent["saved_usd"] == saved / 1e6 == pytest.approx(spent["cost_usd"], abs=3e-6)
    golden(lines_with(working.draftmill("report").stdout, "flex"))


def test_five_refusals_lead_to_the_fallback(working):
    working.model.control(fail="503", of="serviceTier")
    send(working, job("fallen", "tone"))
    assert wait_ended(working, "fallen") == {"fallen": PASSED}
    assert working.model.stats()["faults"]["503"] == 5
    assert responses(working, "fallen", "model") == [("claude-sonnet-5-5",), ("gpt-6-luna",)] * 2


def test_a_tier_without_a_price_is_reported_once_for_each_model(own_stack):
    def warnings(*command, **options):
        done = own_stack.draftmill(*command, **options)
        return [line for line in done.stdout.splitlines() if "undercounted" in line]

    assert not warnings("check", "config")
    model = Model(own_stack.folder, tier="priority")
    url = f"--providers.openai.base_url={model.url}/v1"
    try:
        notes = warnings("check", "config", url)
        tried = warnings("try", url, "-", input=json.dumps(job("tried")))
        worker = own_stack.start_worker(url)
        send(own_stack, job("one"), job("two"))
        wait_ended(own_stack, "one", "two")
    finally:
        model.end()
    assert len(notes) == len(tried) == 2
    golden("\n".join(notes + tried))
    logged = [(event["model"], event["tier"]) for event in events(worker, "unpriced_tier")]
    assert logged == [("drafting", "priority"), ("critiquing", "priority")]


def test_without_a_fallback_a_job_waits_and_raises_no_alert(working):
    working.model.control(fail="429", of="service_tier")
    wait_until(
        lambda: "flex"
        in submit(working, "night", [job("patient")], "--wait", "--timeout", "2").stderr
    )
    wait_until(lambda: working.model.stats()["faults"]["429"] > 6, what="seven refusals")
    working.model.control(fail="none")
    assert wait_ended(working, "patient") == {"patient": PASSED}
    assert not events(working.workers[0], "model_unavailable")


@pytest.mark.parametrize(
    "setting",
    [
        "critiquing.id=gpt-6.2-sol",
        "critiquing-anthropic.tier=flex",
        "drafting.fallback=critiquing",
        "drafting.fallback=nobody",
        "drafting.tier=standard",
        "critiquing.fallback=drafting-anthropic",
    ],
)
def test_an_invalid_model_is_rejected(idle, setting):
    done = idle.draftmill("check", "config", "--offline", f"--models.{setting}", check=False)
    assert done.returncode == 78
    golden(done.stdout.splitlines()[0])


@pytest.mark.parametrize(
    "fail, flex, has_none", [("429", 1, False), ("400", 1, True), ("none", 0, True)]
)
def test_check_config_queries_the_provider(idle, fail, flex, has_none):
    model = Model(idle.folder, flex=flex)
    try:
        model.control(fail=fail, of="service_tier")
        done = idle.draftmill(
            "check", "config", f"--providers.openai.base_url={model.url}/v1", check=False
        )
    finally:
        model.end()
    said = done.stdout + done.stderr
    assert ("models.critiquing.tier: " in said) == has_none, said
    assert "models.critiquing: " not in said
