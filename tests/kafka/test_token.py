"""kafka.token_command, on a broker that ends each session when its token expires."""

import json
import sys
import time

import pytest
import stack as stacks
from access import NEWER, SYSTEM, problems, shown
from jobs import drain, events, job, send, wait_ended
from patience import wait_until
from stack import HELD_MS

# Prints an unsigned JWT for the broker's superuser, and notes it in the file `issued`.
SCRIPT = """
import base64, json, os, sys, time
folder, lifetime_s, form = os.path.dirname(sys.argv[0]), int(sys.argv[1]), sys.argv[2]
claims = {"sub": "" if form == "nameless" else "ANONYMOUS", "exp": int(time.time()) + lifetime_s}
token = "".join(base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=") + "."
                for part in ({"alg": "none"}, claims))
if os.path.exists(f"{folder}/broken"):
    print(token)
    sys.exit(f"cannot store {token}")
with open(f"{folder}/issued", "a") as file:
    print(claims["exp"], file=file)
whole = {"token": token, "expires_at": claims["exp"] * 1000, "extensions": {"pool": "a"}}
print(json.dumps(whole) if form == "object" else token)
"""
TOKEN_START = "eyJ"  # {" in base64

pytestmark = pytest.mark.parametrize("program", [SYSTEM, NEWER], ids=shown)


@pytest.fixture
def login(stack, tmp_path, monkeypatch, program):
    monkeypatch.setattr(stacks, "DRAFTMILL", program)
    (tmp_path / "sign.py").write_text(SCRIPT)
    return lambda lifetime_s, form: {
        "DRAFTMILL_KAFKA_BROKERS": stack.broker.tls_brokers,
        "DRAFTMILL_KAFKA_OPTIONS_SSL_CA_LOCATION": stack.broker.ca,
        "DRAFTMILL_KAFKA_TOKEN_COMMAND": (
            f"{sys.executable},-IS,{tmp_path}/sign.py,{lifetime_s},{form}"
        ),
    }


def expiries(folder):
    return [int(line) for line in (folder / "issued").read_text().split()]


def test_a_full_worker_with_an_idle_producer_outlives_its_token_and_a_failed_renewal(
    stack, login, tmp_path, program
):
    first, second, third = (job(f"{shown(program)}-{n}") for n in range(3))
    stack.draftmill(
        "submit",
        "--profile",
        "customer-letter",
        "-",
        env=login(900, "object"),
        input=json.dumps(first),
    )
    (tmp_path / "issued").unlink()
    stack.model.reset()
    stack.model.control(latency_ms=HELD_MS)
    worker = stack.start_worker("--worker.max_in_flight", "1", env=login(12, "jwt"))
    wait_until(lambda: stack.sql("SELECT FROM draftmill.job WHERE id = %s", [first["id"]]))
    send(stack, second)

    (tmp_path / "broken").touch()
    reason = wait_until(lambda: events(worker, "kafka_token_failed"))[0]["reason"]
    assert reason.startswith("kafka.token_command: ") and reason.endswith(": cannot store ***")
    n_issued = len(expiries(tmp_path))
    wait_until(lambda: time.time() > max(expiries(tmp_path)))
    (tmp_path / "broken").unlink()
    wait_until(lambda: len(expiries(tmp_path)) > n_issued)

    send(stack, third)
    stack.model.control(latency_ms=-1)
    wait_ended(stack, first["id"], second["id"], third["id"])
    assert worker.terminate() == 0
    assert TOKEN_START not in worker.log()


def test_commands_share_one_token_among_their_clients(stack, login, tmp_path, program):
    send(stack, job(f"verified-{shown(program)}"))  # `verify` fails on an empty audit trail
    drain(stack)
    env = login(900, "object")
    assert problems(stack, env) == []
    assert len(expiries(tmp_path)) == 1
    stack.draftmill("topics", "--create", env=env)
    stack.draftmill("verify", "--results", env=env)


def test_a_rejected_token_is_reported_with_a_hint(stack, login):
    (problem,) = problems(stack, login(900, "nameless"))
    assert "kafka.token_command " in problem and TOKEN_START not in problem
