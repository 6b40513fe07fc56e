"""Live requests of all three APIs match the types of the vendors' SDKs."""

import json

import pytest
from gateway import Gateway
from jobs import QUICK_GROUP, QUICK_MODEL, drain, job, send
from stack import Stack
from vendors import Recorder, use_provider, validate

# The writer's settings that change a request. Anthropic's SDK has no `temperature`, because it
# describes a newer version of the API than ours.
VARIANTS = {
    "openai": [
        {"stream": "true", "temperature": "0.7", "max_tokens_field": "max_tokens"},
        {"id": "any", "tier": "flex", "schema_mode": "json_object"},
        {"schema_mode": "none"},
    ],
    "gemini": [
        {"stream": "true", "temperature": "0.7", "thinking": "512"},
        {"id": "any", "tier": "flex", "schema_mode": "openapi"},
        {"schema_mode": "json_object"},
    ],
    "anthropic": [
        {"stream": "true", "thinking": "1024"},
        {"thinking": "between_tools", "schema_mode": "none"},
    ],
}
# Texts that prove that each role, and each variant, was recorded.
ROLES = [
    "This is a connection test.",
    "You compare two drafts.",
    '"subject"',
    '"edits"',
    '"verdict"',
]
FEATURES = {
    "openai": ["include_usage", '"flex"', '"temperature"', '"json_object"'],
    "gemini": ["thinkingBudget", "thinkingLevel", '"flex"', '"responseSchema"'],
    "anthropic": ['"stream"', "budget_tokens", "between_tools", '"adaptive"'],
}
# (API, text, its replacement, the error)
MISTAKES = [
    ("openai", '"strict"', '"stritc"', ".response_format.json_schema.stritc: unknown member"),
    ("openai", '"flex"', '"flux"', '.service_tier: invalid value "flux"'),
    ("openai", '"messages"', '"message"', ".messages: missing"),
    (
        "gemini",
        '"thinkingLevel"',
        '"thinkLevel"',
        ".generationConfig.thinkingConfig.thinkLevel: unknown member",
    ),
    ("gemini", '"flex"', '"flux"', '.serviceTier: invalid value "flux"'),
    (
        "anthropic",
        '"cache_control"',
        '"cache_controls"',
        ".system[0].cache_controls: unknown member",
    ),
    ("anthropic", '"effort": "low"', '"effort": 1', ".output_config.effort: invalid value 1"),
]


def record(stack, api):
    """Returns the bodies of the judge's calls, of the probes, and of a job in each variant."""
    with Gateway(stack.model.url) as gateway, Recorder(gateway.server_port) as recorder:
        writer, critic = use_provider(stack, api, recorder.url)
        stack.draftmill(
            "judge",
            "--batch",
            api,
            f"--judge.model={critic}",
            f"--models.{critic}.family=other",
            env={"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_operator")},
        )
        stack.draftmill("check", "config")
        for variant in [{}, *VARIANTS[api]]:
            stack.draftmill(
                "try",
                "--profile",
                "customer-email",
                "-",
                *(f"--models.{writer}.{name}={value}" for name, value in variant.items()),
                input=json.dumps(job("tried", "tone", profile="customer-email")),
            )
    return [json.loads(exchange.body) for exchange in recorder.exchanges]


@pytest.fixture(scope="module")
def bodies():
    with Stack() as stack:
        stack.settings.update(QUICK_GROUP)
        stack.create_database()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        send(stack, *(job(api, "tone", batch=api) for api in VARIANTS))  # for the judge
        drain(stack)
        return {api: record(stack, api) for api in VARIANTS}


@pytest.mark.parametrize("api", VARIANTS)
def test_every_role_and_option_is_recorded(bodies, api):
    recorded = json.dumps(bodies[api])
    assert [text for text in ROLES + FEATURES[api] if text not in recorded] == []


def test_every_request_is_valid_and_planted_mistakes_are_caught(bodies):
    real = [(api, body) for api in bodies for body in bodies[api]]
    planted = [
        (
            api,
            json.loads(
                next(text for text in map(json.dumps, bodies[api]) if old in text).replace(old, new)
            ),
        )
        for api, old, new, _ in MISTAKES
    ]
    found = validate(real + planted)
    assert {api + error for (api, _), errors in zip(real, found) for error in errors} == set()
    for (*_, expected), errors in zip(MISTAKES, found[len(real) :], strict=True):
        assert expected in errors
