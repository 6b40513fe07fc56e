"""validate_events.py - validates the events of a C test against the schemas in config/schema.

Each line of standard input contains the name of a schema, a space, and an event as JSON. The exit
status is 1 if any event is invalid.
"""
import json
import sys

import jsonschema

errors = []
for line in sys.stdin.buffer:
    name, event = line.decode().split(" ", 1)
    with open(f"config/schema/{name}.schema.json", encoding="utf-8") as file:
        validator = jsonschema.Draft202012Validator(json.load(file))
    errors += [
        f"{name}: {error.json_path}: {error.message[:200]}"
        for error in validator.iter_errors(json.loads(event))
    ]
sys.exit("\n".join(errors) or 0)
