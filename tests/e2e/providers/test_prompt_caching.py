"""Prompt caching: what the input of a job costs under each vendor's rules (lib/model_cache.h)."""

import json
import re
import subprocess
import urllib.error
import urllib.request

import pytest
from gateway import Gateway, text_of
from jobs import QUICK_MODEL, job
from money import PRICES, input_tokens
from stack import ROOT, Stack, replace_in

EXPORT = f"{ROOT}/config/profiles/document/accounts.jsonl"
with open(EXPORT, encoding="utf-8") as file:
    ROWS = [json.loads(line) for line in file]
EXPLICIT = {"prompt_cache_options": {"mode": "explicit"}}


@pytest.fixture
def stack():
    with Stack() as stack:
        stack.start_model(cold_cache=1, **QUICK_MODEL)
        yield stack


def use(stack, profile, provider="openai"):
    stack.config = subprocess.check_output(
        [f"{ROOT}/scripts/support/demo-config", stack.folder, provider, profile],
        env=stack.environment(),
        text=True,
    ).strip()


def run(stack, jobs, *flags, provider="openai", rewrite=lambda request, response: None):
    """Returns the events, and each call as (request, response)."""
    calls = []

    def record(request, response):
        rewrite(request, response)
        if "This is a connection test." not in json.dumps(request):
            calls.append((request, response))

    with open(f"{stack.folder}/jobs.jsonl", "w", encoding="utf-8") as file:
        file.writelines(json.dumps(one) + "\n" for one in jobs)
    with Gateway(stack.model.url, rewrite=record) as gateway:
        name = provider.upper()
        done = stack.draftmill(
            "try",
            "--out",
            f"{stack.folder}/out.jsonl",
            *flags,
            file.name,
            check=False,
            env={
                f"{name}_API_KEY": "test-key",
                f"DRAFTMILL_PROVIDERS_{name}_BASE_URL": f"{gateway.url}/v1",
            },
        )
    assert done.returncode in (0, 1), done.stdout + done.stderr
    with open(f"{stack.folder}/out.jsonl", encoding="utf-8") as file:
        return [json.loads(line) for line in file], calls


def post(stack, body):
    request = urllib.request.Request(
        f"{stack.model.url}/v1/chat/completions",
        json.dumps(body).encode(),
        {"Authorization": "Bearer test-key"},
    )
    with urllib.request.urlopen(request) as response:
        return json.load(response)


def input_cost(responses):
    return sum(
        n * price
        for one in responses
        for n, price in zip(input_tokens(one["usage"]), PRICES[one["model"]])
    )


def saving(stack, calls):
    """Returns the share of the input's cost that is saved, against the same calls without
    cache options."""
    urllib.request.urlopen(f"{stack.model.url}/reset", b"{}").close()
    plain = [
        post(
            stack,
            {
                **{key: value for key, value in request.items() if key not in EXPLICIT},
                "messages": [{**one, "content": text_of(one)} for one in request["messages"]],
            },
        )
        for request, _ in calls
    ]
    before, after = input_cost(plain), input_cost(response for _, response in calls)
    print(
        f"{len(calls)} calls: {before:.0f} micro-USD without cache options, {after:.0f} with them"
    )
    return 1 - after / before


def document(scenario):
    """The first row of the export as a job, with 50 KB of sources."""
    row = ROWS[0]
    filler = "\n\nNothing else was noted at the weekly meeting." * 355
    invoices = [{**one, "total": one["amount_due"]} for one in row["billing"]["invoices"]]
    return {
        "id": scenario,
        "constraints": [f"scenario: {scenario}"],
        "variables": {"company": row["account"]["name"], "date": row["date"], "invoices": invoices},
        "sources": [{**one, "text": one["text"] + filler} for one in row["sources"]],
    }


def cache_use(response):
    """Returns whether a call read its sources from the cache, and whether it paid for
    writing them."""
    usage = response.get("usage") or response["usageMetadata"]
    usage = {**usage, **usage.get("prompt_tokens_details", {})}
    return tuple(
        sum(usage.get(name, 0) for name in names) > 10_000
        for names in (
            ("cached_tokens", "cache_read_input_tokens", "cachedContentTokenCount"),
            ("cache_write_tokens", "cache_creation_input_tokens"),
        )
    )


NEITHER = (False, False)


@pytest.mark.parametrize("scenario, n_calls", [("clean", 2), ("tone", 4)])
def test_the_input_of_a_document_costs_15_percent_less(stack, scenario, n_calls):
    use(stack, "document")
    one = document(scenario)
    assert sum(len(source["text"]) for source in one["sources"]) // 1000 in (50, 51)
    (event,), calls = run(stack, [one])
    assert [cache_use(response) for _, response in calls] == [NEITHER] * n_calls
    output = sum(one["usage"]["completion_tokens"] * PRICES[one["model"]][2] for _, one in calls)
    assert event["cost_usd"] * 1e6 == pytest.approx(
        input_cost(one for _, one in calls) + output, abs=n_calls
    )
    assert saving(stack, calls) >= 0.15


@pytest.mark.parametrize("language, n_jobs", [("en", 1), ("ja", 1), ("en", 10), ("ja", 10)])
def test_emails_cost_no_more(stack, language, n_jobs):
    use(stack, "customer-email")
    _, calls = run(
        stack,
        [
            job(f"m-{n}", ("clean", "tone")[n % 2], profile="customer-email", language=language)
            for n in range(n_jobs)
        ],
    )
    assert len(calls) >= 2 * n_jobs and saving(stack, calls) >= 0


@pytest.mark.parametrize("provider", ["openai", "anthropic"])
def test_each_prompt_has_one_nonce_of_its_own_so_no_sources_are_cached(stack, provider):
    use(stack, "document", provider)
    replace_in(
        f"{stack.folder}/config/profiles/document.yaml",
        "\npass_score:",
        "\ncandidates: 2\npass_score:",
    )
    numbers = iter(range(100))

    def vary(request, response):
        text = json.dumps(response).replace(
            "This report reviews", "This report" + " now" * (next(numbers) % 2) + " reviews"
        )
        response.update(json.loads(text))

    (event,), calls = run(stack, [document("tone")], provider=provider, rewrite=vary)
    assert event["outcome"] == "passed"
    assert [cache_use(response) for _, response in calls] == [NEITHER] * 7
    nonces = [text_of(request["messages"][-1]).split()[-1] for request, _ in calls]
    assert [fences(request) for request, _ in calls] == [[nonce] for nonce in nonces]
    assert len(set(nonces)) == len(calls)


def fences(request):
    return list(
        dict.fromkeys(re.findall(r"^<<<([0-9a-f]{12})$", text_of(request["messages"][-1]), re.M))
    )


def test_the_simulator_follows_openais_rules(stack):
    def use_of(model, n_tokens, user, **options):
        part = {
            "type": "text",
            "text": "four" * n_tokens,
            **({"prompt_cache_breakpoint": {"mode": "explicit"}} if options else {}),
        }
        messages = [{"role": "system", "content": [part]}, {"role": "user", "content": user}]
        return tuple(
            post(stack, {"model": model, "messages": messages, **options})["usage"][
                "prompt_tokens_details"
            ].values()
        )

    assert [use_of("gpt-6-luna", 1200, user) for user in ("this", "that", "that")] == [
        (0, 1201),
        (0, 1201),
        (1201, 0),
    ]
    assert [use_of("gpt-6-luna", 1200, user, **EXPLICIT) for user in ("this", "that")] == [
        (0, 1200),
        (1200, 0),
    ]
    assert use_of("gpt-6-luna", 1023, "this", **EXPLICIT) == (0, 0)
    assert [use_of("gpt-5.4", 1200, user) for user in ("this", "that")] == [(0, 0), (1152, 0)]
    with pytest.raises(urllib.error.HTTPError, match="400"):
        use_of("gpt-5.4", 1200, "this", **EXPLICIT)
