"""json_schema.py SCHEMA.json - validates a draft against a JSON Schema, with python3-jsonschema.

The whole draft must be one JSON value. The schema's `$schema` selects the dialect, which is draft
2020-12 by default. Nothing is ever fetched, so every reference must point into the schema's file.
"""
import itertools
import json
import sys

from findings import answer, draft, finding

try:
    import jsonschema
except ImportError:
    sys.exit("the Python module jsonschema is missing; install the package python3-jsonschema")

ERRORS_MAX = 20
QUOTE_CHARACTERS_MAX = 60
REFERENCES = ("$ref", "$dynamicRef", "$recursiveRef")


def reject_remote_references(part, is_root=True):
    """Raises ValueError for anything that would make the library fetch another document."""
    if isinstance(part, list):
        for item in part:
            reject_remote_references(item, False)
    elif isinstance(part, dict):
        for key, value in part.items():
            if not isinstance(value, str):
                reject_remote_references(value, False)
            elif key in REFERENCES and not value.startswith("#"):
                raise ValueError(f"{key} {value} is not in this file; copy it into $defs")
            elif key == "$id" and not is_root:
                raise ValueError(f"$id {value} is not at the top level; remove it")


def load_validator(path):
    try:
        with open(path, encoding="utf-8") as file:
            schema = json.load(file)
        reject_remote_references(schema)
        dialect = jsonschema.validators.validator_for(schema, jsonschema.Draft202012Validator)
        dialect.check_schema(schema)
    except jsonschema.SchemaError as error:
        sys.exit(f"{path}: {error.json_path}: {error.message}")
    except (OSError, ValueError) as error:
        sys.exit(f"{path}: {error}")
    return dialect(schema)


def reject_constant(name):
    raise ValueError(f"{name} is not a JSON value")


def unique_members(pairs):
    """Rejects duplicate keys, because JSON parsers disagree on which value wins."""
    members = {}
    for key, value in pairs:
        if key in members:
            raise ValueError(f"the key {key!r} occurs twice in one object")
        members[key] = value
    return members


def describe(error):
    """Shortens the value that the library quotes, so that the reason survives truncation."""
    value = repr(error.instance)
    message = error.message
    if len(value) > QUOTE_CHARACTERS_MAX:
        message = message.replace(value, value[:QUOTE_CHARACTERS_MAX] + "...")
    return f"{error.json_path}: {message}".encode(errors="replace").decode()


def findings_in(text, validator):
    try:
        value = json.loads(text, parse_constant=reject_constant, object_pairs_hook=unique_members)
        errors = itertools.islice(validator.iter_errors(value), ERRORS_MAX)
        return [finding(5, describe(error)) for error in errors]
    except RecursionError:
        return [finding(5, "the JSON is nested too deeply")]
    except ValueError as error:
        return [finding(5, f"the text must be one JSON value, without a code fence: {error}")]


if len(sys.argv) != 2:
    sys.exit("usage: json_schema.py SCHEMA.json")
schema_validator = load_validator(sys.argv[1])
draft_text = draft()
# A worker tests each tool with an empty draft when it starts.
answer(findings_in(draft_text, schema_validator) if draft_text else [])
