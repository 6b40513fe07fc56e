"""Three providers' models and a self-hosted server: reasoning, caps, bad responses and keys."""

import contextlib
import itertools
import json
import re
import subprocess

import pytest
import verify
from gateway import Gateway
from golden import golden
from jobs import QUICK_MODEL, drain, job, send
from stack import BUILD, ROOT, Stack, replace_in

PROVIDERS = ("openai", "gemini", "anthropic")
OWN = "qwen3:8b"


def reach(provider, model):
    """The environment of a user who has this provider's key and no other."""
    if provider == OWN:
        return {"OPENAI_API_KEY": "", "OPENAI_BASE_URL": f"{model.url}/v1"}
    return {
        "OPENAI_API_KEY": "",
        f"{provider.upper()}_API_KEY": "k",
        f"DRAFTMILL_PROVIDERS_{provider.upper()}_BASE_URL": f"{model.url}/v1",
    }


@contextlib.contextmanager
def served(provider, **options):
    with Stack() as stack:
        model = stack.start_model(key="" if provider == OWN else "k", **QUICK_MODEL, **options)
        del stack.settings["DRAFTMILL_PROVIDERS_OPENAI_BASE_URL"]
        stack.settings.update(reach(provider, model))
        stack.config = subprocess.check_output(
            [f"{ROOT}/scripts/support/demo-config", stack.folder, provider, "customer-email"],
            env=stack.environment(),
            text=True,
        ).strip()
        yield stack


def write(stack, *flags, scenario="clean", **fields):
    """Runs one email by `try`. Returns its event and the number of its calls."""
    out = f"{stack.folder}/out.jsonl"
    one = job("m", scenario, profile="customer-email", **fields)
    done = stack.draftmill(
        "try",
        "--profile",
        "customer-email",
        "--out",
        out,
        *flags,
        "-",
        input=json.dumps(one),
        check=False,
    )
    assert done.returncode in (0, 1), done.stdout + done.stderr
    with open(out, encoding="utf-8") as file:
        event = json.load(file)
    reason = "Rejected " if event["stop_reason"] == "response_invalid" else event.get("reason")
    assert done.returncode == 0 or reason in done.stdout
    return event, event["n_calls"]


@pytest.mark.parametrize("provider", [*PROVIDERS, OWN])
def test_a_reasoning_model_writes_the_shipped_profile_without_a_wasted_call(provider):
    with served(provider, reasoning=1700) as stack:
        event, calls = write(stack, scenario="tone")
        assert (event["outcome"], calls) == ("passed", 4)


@pytest.mark.parametrize("provider, inline", [("gemini", 0), (OWN, 1)])
def test_long_reasoning_costs_a_job_one_more_call(provider, inline):
    with served(provider, reasoning=7000, inline=inline) as stack:
        event, calls = write(stack, scenario="tone")
        assert (event["outcome"], calls) == ("passed", 5)


@pytest.mark.parametrize("limits", [{"max_cost_usd": 0.026}, {"max_total_tokens": 9000}])
def test_the_reasoning_allowance_shrinks_to_the_budget(limits):
    with served("openai", reasoning=1700) as stack:
        event, calls = write(stack, "--models.drafting.thinking=high", limits=limits)
        assert (event["outcome"], calls) == ("passed", 2)


@pytest.mark.parametrize(
    "reasoning, fields, reason, cap",
    [
        (
            0,
            {"scenario": "truncated"},
            "truncated",
            "max_output_tokens.generator (profile customer-email: 800)",
        ),
        (20000, {}, "truncated", "models.drafting.max_output_tokens (settings: 16384)"),
        (20000, {"limits": {"max_cost_usd": 0.1}}, "truncated", "limits.max_cost_usd (job: 0.1)"),
        (
            20000,
            {"limits": {"max_total_tokens": 12000}},
            "truncated",
            "limits.max_total_tokens (job: 12000)",
        ),
        (20000, {"limits": {"max_cost_usd": 0.04}}, "budget", "limits.max_cost_usd (job: 0.04)"),
        (0, {"limits": {"max_total_tokens": 900}}, "budget", "limits.max_total_tokens (job: 900)"),
        (
            0,
            {"scenario": "stubborn"},
            "max_iterations",
            "limits.max_refinements (profile customer-email: 2)",
        ),
    ],
)
def test_the_cap_that_ends_a_job_is_named(reasoning, fields, reason, cap):
    with served("openai", reasoning=reasoning) as stack:
        event, _ = write(stack, **fields)
        assert event["stop_reason"] == reason and event["reason"].endswith(f" {cap}")


@pytest.mark.parametrize(
    "provider, slip, count, end",
    [
        *(
            (provider, slip, 1, ("no_issues", 3))
            for provider in PROVIDERS
            for slip in ("empty", "broken")
        ),
        ("openai", "empty", 2, ("response_invalid", 2)),
        ("gemini", "broken", 2, ("response_invalid", 2)),
    ],
)
def test_a_malformed_response_is_retried_once(provider, slip, count, end):
    with served(provider) as stack:
        stack.model.control(fail=slip, count=count)
        event, calls = write(stack)
        assert (event["stop_reason"], calls) == end


@pytest.mark.parametrize(
    "failing, end",
    [({0}, ("no_issues", 3)), ({1}, ("no_issues", 3)), ({0, 1}, ("response_invalid", 2))],
)
def test_a_response_that_violates_the_schema_is_discarded_and_retried_once(failing, end):
    numbers = itertools.count()

    def rewrite(request, response):
        if next(numbers) in failing:
            response["stop_reason"] = "schema_enforcement_failed"

    with served("anthropic") as stack, Gateway(stack.model.url, rewrite=rewrite) as gateway:
        stack.settings.update(reach("anthropic", gateway))
        event, calls = write(stack)
        assert (event["stop_reason"], calls) == end


@pytest.mark.parametrize("provider", PROVIDERS)
def test_only_long_prompts_are_cached_and_cost_less(provider):
    """The generator's prompt is too short for the cache until the profile gains 1,100 tokens, or
    4,200 for Gemini."""
    with served(provider) as stack:
        short, _ = write(stack)
        rules = f"  - {'Write clearly. ' * (112 if provider == 'gemini' else 30)}\n" * 10
        replace_in(
            f"{stack.folder}/config/profiles/customer-email.yaml",
            "constraints:\n",
            f"constraints:\n{rules}",
        )
        long, _ = write(stack)
    assert long["usage"]["cached_tokens"] >= short["usage"]["cached_tokens"] + 2 * 1024
    assert long["cost_usd"] < short["cost_usd"]


def test_try_names_an_event_stream():
    with served("openai") as stack:
        stack.model.control(fail="stream")
        done = stack.draftmill(
            "try",
            "--profile",
            "customer-email",
            "-",
            check=False,
            input=json.dumps(job("m", profile="customer-email")),
            env={"TEST_SPEEDUP": "100"},
        )
        assert "`stream: true`" in done.stdout + done.stderr


def test_the_audit_trail_records_the_cap_and_the_cost_of_a_released_output(stack):
    send(stack, job("c-1"), job("c-2"), job("c-3", "truncated", language="ja"))
    drain(stack)
    cap = "max_output_tokens.generator (profile customer-letter: 1200)"
    assert cap in stack.draftmill("show", "c-3").stdout
    assert "max_output_tokens" not in stack.draftmill("show", "c-1").stdout
    (review,) = stack.consume("draftmill.review")
    golden(json.loads(review.value)["reason"])
    spent = json.loads(stack.draftmill("report", "--json").stdout)["spent"]
    assert round(spent["cost_usd_per_output"] * 1e6) == (round(spent["cost_usd"] * 1e6) + 1) // 2
    verify.everything(stack)


def demo(stack, **env):
    return subprocess.run(
        [f"{ROOT}/scripts/demo"],
        capture_output=True,
        text=True,
        timeout=300,
        env=stack.environment(**{"BUILD": BUILD, "MODEL": "", **env}),
    )


def test_the_demo_uses_the_only_key_that_is_set(tmp_path):
    with served("anthropic", shares="clean=1", bill=tmp_path / "bill.jsonl") as stack:
        done = demo(stack)
        assert done.returncode == 0, done.stdout[-2000:] + done.stderr
        assert int(re.search(r"^Results +(\d+) ", done.stdout, re.M)[1]) > 0.9 * 72
        assert "anthropic" in done.stdout
        with open(tmp_path / "bill.jsonl", encoding="utf-8") as bill:
            assert "claude-sonnet-5-5" in {json.loads(line)["model"] for line in bill}


def test_the_demo_does_not_choose_between_two_keys():
    with Stack() as stack:
        done = demo(stack, GEMINI_API_KEY="k")
        assert done.returncode == 64 and "openai gemini simulated" in done.stderr
