"""validate_events.py - validates the events of a C test against the schemas in config/schema.

Each line of standard input contains the name of a schema, a space, and an event as JSON. The answer
is one line with a JSON array of the errors.
"""

import json
import sys

import jsonschema

for line in sys.stdin.buffer:
    name, event = line.decode().split(" ", 1)
    with open(f"config/schema/{name}.schema.json", encoding="utf-8") as file:
        validator = jsonschema.Draft202012Validator(json.load(file))
    errors = [
        f"{name}: {error.json_path}: {error.message[:200]}"
        for error in validator.iter_errors(json.loads(event))
    ]
    print(json.dumps(errors), flush=True)
