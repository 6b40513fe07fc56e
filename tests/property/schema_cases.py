"""Prints random schemas and values with jsonschema's verdicts, for test_schema_peer.c.

Each line is {"schema": ..., "valid": [...], "invalid": [...]}. All fractions are binary, so that
the peer's floating-point arithmetic is exact. SEED=n selects other cases.
"""

import json
import os
import random

import jsonschema

N_SCHEMAS, N_VALUES = 500, 12
NAMES = ["a", "b", "nonce", "a.b", ""]
STRINGS = ["", "a", "ab", "abc", "b1", "日本", "😀😀😀"]
NUMBERS = [-2, -0.5, 0, 1, 1.0, 1.5, 2, 3, 4.0, 10**20]
SCALARS = STRINGS + NUMBERS + [True, False, None]
LIMITS = {
    "string": {"minLength": [0, 1, 2], "maxLength": [2, 3], "pattern": ["^a", "b", "^[a-z]*$"]},
    "number": {
        "minimum": [-0.5, 1],
        "maximum": [1, 2.5],
        "exclusiveMinimum": [-2, 0],
        "exclusiveMaximum": [2, 3.0],
    },
    "array": {"minItems": [0, 1, 2], "maxItems": [2, 3], "uniqueItems": [True, False]},
    "object": {"minProperties": [1], "maxProperties": [1, 2]},
}
rng = random.Random(int(os.environ.get("SEED", 1)))


def limits(*kinds):
    every = [item for kind in kinds for item in LIMITS[kind].items()]
    return {key: rng.choice(values) for key, values in every if rng.random() < 0.25}


def new_object(depth, defs):
    schema = {"type": "object", **limits("object")}
    if rng.random() < 0.8:
        names = rng.sample(NAMES, rng.randint(0, 3))
        schema["properties"] = {name: new_schema(depth, defs) for name in names}
        schema["required"] = [name for name in names if rng.random() < 0.5]
    if rng.random() < 0.4:
        schema["additionalProperties"] = rng.choice([True, False, new_schema(depth, defs)])
    if rng.random() < 0.15:
        schema["propertyNames"] = limits("string")
    return schema


def new_array(depth, defs):
    schema = {"type": "array", **limits("array")}
    if rng.random() < 0.3:
        schema["prefixItems"] = [new_schema(depth, defs) for _ in range(rng.randint(1, 2))]
    if rng.random() < 0.8:
        schema["items"] = rng.random() < 0.9 and new_schema(depth, defs)
    return schema


def new_schema(depth, defs):
    kind = rng.randrange(9 if depth else 4)
    beside = limits(*LIMITS) if rng.random() < 0.3 else {}
    if kind == 0:
        return {"enum": [rng.choice(SCALARS), [1], {"a": 1}][: rng.randint(1, 3)] + ["ab", 1]}
    if kind < 4:
        types = rng.sample(["string", "number", "integer", "boolean", "null"], rng.randint(1, 2))
        return {"type": types, **limits("string", "number")}
    if kind == 4:
        return new_array(depth - 1, defs)
    if kind == 5:
        return new_object(depth - 1, defs)
    if kind == 6:
        target = new_schema(depth - 1, defs)
        defs[str(len(defs))] = target
        return {"$ref": f"#/$defs/{len(defs) - 1}", **beside}
    new_branch = new_schema if kind == 7 else new_object
    branches = [new_branch(depth - 1, defs) for _ in range(rng.randint(1, 3))]
    for i, branch in enumerate(branches):
        if "properties" in branch and rng.random() < 0.7:
            branch["properties"]["tag"] = {"const": i}
    return {rng.choice(["anyOf", "oneOf"]): branches, **beside}


def new_value(schema, defs):
    """Follows the schema's structure most of the time, and ignores its limits."""
    if not isinstance(schema, dict) or rng.random() < 0.08:
        return rng.choice(SCALARS + [[], [1.0], {}, {"a": True}, None])
    if "$ref" in schema:
        return new_value(defs[schema["$ref"].split("/")[-1]], defs)
    if branches := schema.get("anyOf") or schema.get("oneOf"):
        return new_value(rng.choice(branches), defs)
    if "type" not in schema:
        return rng.choice(schema.get("enum") or [schema["const"]])
    if schema["type"] == "array":
        items = schema.get("prefixItems", []) + [schema.get("items")] * 4
        return [new_value(item, defs) for item in items[: rng.randint(0, 4)]]
    if schema["type"] == "object":
        members = [m for m in schema.get("properties", {}).items() if rng.random() < 0.85]
        if rng.random() < 0.25:
            members.append((rng.choice(NAMES), schema.get("additionalProperties")))
        rng.shuffle(members)
        return {name: new_value(member, defs) for name, member in members}
    kind = rng.choice(schema["type"])
    return rng.choice({"string": STRINGS, "boolean": [True], "null": [None]}.get(kind, NUMBERS))


def closed(value):
    """Says in standard terms that an object with `properties` has no other members."""
    if isinstance(value, list):
        return [closed(item) for item in value]
    if not isinstance(value, dict):
        return value
    rule = {"additionalProperties": False} if "properties" in value else {}
    return {**rule, **{key: closed(member) for key, member in value.items()}}


def identity(value):
    if isinstance(value, list):
        return ("array", *map(identity, value))
    if isinstance(value, dict):
        return frozenset((key, identity(member)) for key, member in value.items())
    return (isinstance(value, bool), value)


def is_among(validator, choices, value, schema):
    if identity(value) not in map(identity, choices):
        yield jsonschema.ValidationError("no choice")


def is_unique(validator, wanted, value, schema):
    if wanted and isinstance(value, list) and len(set(map(identity, value))) < len(value):
        yield jsonschema.ValidationError("a duplicate")


# Debian 12's version takes true for 1 in these two keywords.
Peer = jsonschema.validators.extend(
    jsonschema.Draft202012Validator, {"enum": is_among, "uniqueItems": is_unique}
)

for _ in range(N_SCHEMAS):
    definitions = {}
    # Two different divisors for one value are refused.
    LIMITS["number"]["multipleOf"] = [rng.choice([0.5, 1, 2])]
    root = {**new_schema(rng.randint(1, 3), definitions), "$defs": definitions}
    peer = Peer(closed(root))
    case = {"schema": root, "valid": [], "invalid": []}
    for _ in range(N_VALUES):
        sample = new_value(root, definitions)
        case["valid" if peer.is_valid(sample) else "invalid"].append(sample)
    print(json.dumps(case))
