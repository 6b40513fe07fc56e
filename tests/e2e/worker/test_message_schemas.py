"""The published schemas of jobs and decisions accept the same messages as a worker.

The messages are generated from the schemas. For each member, at any depth, they try every JSON
type, each bound and the value beyond it, leaving the member out, and an unknown member beside it.
"""

import json
import re

import pytest
import verify
from stack import own_config, undeclare_variables, wait_until

UNKNOWN = "zzzzzz"  # too unlike any member for a suggestion, so the error lists all members
OF_EVERY_TYPE = [None, True, 1, 1.0, 1.5, -1, "", "x", "X ?", [], {}]
REASONS = {
    "type": "wrong_type",
    "required": "missing_field",
    "additionalProperties": "unknown_field",
}
INVALID = {*REASONS.values(), "out_of_range"}

# The rules of the worker that job.schema.json does not express, as patterns of their errors.
STRICTER_FOR_JOBS = {
    "only some types of check can be narrow": r"checks\[0\]\.narrow: a check of this type",
    "id and source are limited in bytes, not characters": r"(id|source): is too long",
    "an integer id is written without a decimal point": r"id: has a decimal point",
    "the language must exist": (
        r"language: .* is not a known language|checks\[0\]\.(except_)?languages\[0\]: is not valid"
    ),
    "the deadline must be a valid time": r"not_after: is not valid",
    "the day of submission must have begun": r"submission_day: has not begun",
    "the names of checks are unique": r"checks\[1\]: \"length\" ",
    "a check has the arguments of its type": rf"checks\[0\](: set |\.{UNKNOWN}: unknown)",
    "the ids of sources are unique": r"sources\[1\]\.id: .* has the same id",
    "only a review can add issues beyond the limit": r"issues: has 21 items",
    "at most 200 variables have a value": r"variables: 201 have a value",
    "an id such as NULL is no id": r"id: \"NULL\" means no value",
    "a job has the variables that its profile needs": r"variables\.customer: has no value",
    "issues need a draft": r"draft: has no value",
}
# Messages for those of the rules that no generated message breaks.
MORE_JOBS = [
    {"issues": ["x"] * 21},
    {"id": "NULL"},
    {"submission_day": "9999-01-01"},
    {"profile": "customer-letter", "variables": {f"v{i}": "x" for i in range(201)}},
    {"checks": [{"name": "length", "type": "json"}] * 2},
    {"issues": ["x"], "draft": None},
]


@pytest.fixture(scope="module", autouse=True)
def worker(stack):
    stack.config = own_config(stack.folder)
    undeclare_variables(stack.config, "customer-letter")
    stack.start_worker()


def resolve(root, schema):
    return root["$defs"][schema["$ref"].split("/")[-1]] if "$ref" in schema else schema


def types_of(schema):
    return [schema["type"]] if isinstance(schema["type"], str) else schema["type"]


def example(root, schema):
    """Returns a small valid value."""
    schema = resolve(root, schema)
    if "properties" in schema:
        return {
            name: example(root, schema["properties"][name]) for name in schema.get("required", [])
        }
    if "enum" in schema:
        return (
            "json" if "json" in schema["enum"] else schema["enum"][0]
        )  # this check needs no arguments
    return schema["examples"][0] if "pattern" in schema else "x"


def variants(root, schema, base=None):
    """Yields valid and invalid values for a schema. An object's variants start from `base`."""
    schema = resolve(root, schema)
    yield from OF_EVERY_TYPE + schema.get("examples", []) + schema.get("enum", [])
    for bound, beyond in (("minimum", -1), ("maximum", 1)):
        if bound in schema:
            yield from (schema[bound], schema[bound] + beyond)
    if schema.get("maxLength"):
        yield from (letter * (schema["maxLength"] + more) for letter in "xé" for more in (0, 1))
    elif "pattern" in schema:
        valid = example(root, schema)
        yield from (
            valid[:-1],
            "0" + valid,
            valid.upper(),
            valid.replace("-", ""),
            "1" * 40,
            "1" * 41,
        )
    elif "string" in types_of(schema) and "enum" not in schema:
        yield "x" * 5000
    if "items" in schema:
        yield from ([item] for item in variants(root, schema["items"]))
        item = example(root, schema["items"])
        yield [item, item]
        for n in (schema["maxItems"], schema["maxItems"] + 1) if "maxItems" in schema else ():
            key = "name" if "type" in item else "id"
            yield [{**item, key: f"n{i}"} if isinstance(item, dict) else item for i in range(n)]
    if isinstance(schema.get("additionalProperties"), dict):
        yield from ({"a": value} for value in variants(root, schema["additionalProperties"]))
    if "properties" in schema:
        base = base or example(root, schema)
        yield {**base, UNKNOWN: 1}
        for name, member in schema["properties"].items():
            yield {key: value for key, value in base.items() if key != name}
            yield from ({**base, name: value} for value in variants(root, member))


def members_by_path(root, schema, path=""):
    """Yields the path of an unknown member in each object, with the members that it may have."""
    schema = resolve(root, schema)
    if "items" in schema:
        yield from members_by_path(root, schema["items"], f"{path}[0]")
    if "properties" in schema:
        prefix = f"{path}." if path else ""
        yield prefix + UNKNOWN, set(schema["properties"])
        for name, member in schema["properties"].items():
            yield from members_by_path(root, member, prefix + name)


def dead_letters_of(stack, topic, messages):
    """Sends the messages to a worker. Returns the reason and the detail for each of them."""
    stack.produce(topic, *map(json.dumps, messages), partition=0)
    wait_until(
        lambda: stack.sql(
            (
                "SELECT FROM draftmill.intake_offset WHERE topic = %s AND partition = 0 AND"
                " next_offset = %s"
            ),
            [topic, len(messages)],
        ),
        what=f"the end of {topic}",
    )
    rows = stack.sql(
        'SELECT "offset", reason, detail FROM draftmill.dead_letter WHERE topic = %s', [topic]
    )
    found = {offset: (reason, detail) for offset, reason, detail in rows}
    return [found.get(offset, (None, "")) for offset in range(len(messages))]


def reason_of(error):
    if (error.validator, error.validator_value) == (
        "maxLength",
        0,
    ):  # "" is the only string that it takes
        return "wrong_type"
    if list(error.path) == ["id"] and error.instance in (
        None,
        "",
    ):  # a CloudEvent could have supplied it
        return "missing_field"
    return REASONS.get(error.validator, "out_of_range")


def assert_agreement(stack, name, base, stricter, more=()):
    validator = verify.schema(name)
    root = validator.schema
    base = {**example(root, root), **base}
    messages = [*variants(root, root, base), *({**base, **members} for members in more)]
    results = dead_letters_of(stack, f"draftmill.{name}s", messages)
    disagreements, rules_seen = [], set()
    for message, (reason, detail) in zip(messages, results):
        expected = set(map(reason_of, validator.iter_errors(message)))
        rules = {rule for rule, pattern in stricter.items() if re.match(pattern, detail)}
        if not expected and rules:
            rules_seen |= rules
        elif reason not in expected if expected else reason in INVALID:
            disagreements.append(
                f"{json.dumps(message)[:300]}: schema {expected or 'valid'}, worker {reason}:"
                f" {detail}"
            )
    assert not disagreements, "\n".join(disagreements)
    assert rules_seen == set(stricter)

    listed = (detail.partition(": unknown; use only ") for _, detail in results)
    assert {path: set(names.split(", ")) for path, _, names in listed if names} == dict(
        members_by_path(root, root)
    )


def test_the_job_schema_agrees_with_the_worker(stack):
    # No job runs, because a valid one ends as a dead letter with the reason unknown_profile.
    assert_agreement(
        stack,
        "job",
        {"profile": "no-such-profile", "task": "x", "draft": "x"},
        STRICTER_FOR_JOBS,
        MORE_JOBS,
    )


def test_the_decision_schema_agrees_with_the_worker(stack):
    stricter = {"only a typed job takes any value as its fields": r"fields: .* map of strings"}
    assert_agreement(stack, "decision", {}, stricter)
