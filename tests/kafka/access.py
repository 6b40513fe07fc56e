"""access - logs in to the broker's TLS listener, and grants the ACLs listed
in config/manual/operations.md."""

import json
import re

from stack import BUILD, ROOT

# The program with the system's librdkafka, and with a newer one.
SYSTEM, NEWER = f"{BUILD}/test/draftmill", f"{BUILD}/newer/draftmill"


def shown(word):
    """Returns the test id for a parameter."""
    return {SYSTEM: "system", NEWER: "newer"}.get(word, word)


def login(broker, brokers=None, **options):
    """Returns the environment of a login. An option (with _ for dots) changes it; None drops it."""
    given = {
        "security_protocol": "sasl_ssl",
        "sasl_mechanism": "PLAIN",
        "sasl_username": broker.user,
        "sasl_password": broker.password,
        "ssl_ca_location": broker.ca,
        **options,
    }
    words = {
        f"DRAFTMILL_KAFKA_OPTIONS_{name.upper()}": value
        for name, value in given.items()
        if value is not None
    }
    return {"DRAFTMILL_KAFKA_BROKERS": brokers or broker.tls_brokers, **words}


def rights():
    """Yields the rows of the ACL table in config/manual/operations.md as (program,
    resources, operations)."""
    with open(f"{ROOT}/config/manual/operations.md") as file:
        table = re.search(r"<!-- acl: .*?-->\n(.*?)<!-- end -->", file.read(), re.S)[1]
    for line in table.splitlines()[2:]:
        program, kind, names, operations = (cell.strip() for cell in line.strip("|").split("|"))
        resources = [
            word for name in re.findall(r"`([^`]+)`", names) for word in (f"--{kind}", name)
        ]
        yield program.strip("`"), resources, re.findall(r"\w+", operations)


def grant(broker, *programs):
    wanted = {}  # resources grouped by operations, because each call starts a JVM
    for program, resources, operations in rights():
        if program in programs:
            wanted.setdefault(tuple(operations), []).extend(resources)
    for operations, resources in wanted.items():
        broker.change_acls("--add", operations, resources)


def problems(stack, env):
    """Returns the problems that `check config` reports."""
    done = stack.draftmill(
        "check",
        "config",
        "--json",
        "--config",
        stack.config,
        env={"OPENAI_API_KEY": "test-key", **env},
        check=False,
    )
    assert done.returncode in (0, 78), done.stderr
    found = json.loads(done.stdout)["problems"]
    assert stack.broker.password not in done.stdout + done.stderr
    return found
