"""What `check config` and a worker report when they cannot log in to the broker."""

import confluent_kafka
import pytest
import stack as stacks
from access import NEWER, SYSTEM, login, problems, shown
from jobs import events

OLD_LIBRARY = "SCRAM to Kafka 4 with an old library"
# Each misconfiguration, and the expected hint.
ERRORS = {
    "a wrong password": ({"sasl_password": "wrong"}, "sasl.password"),
    "an unknown CA": ({"ssl_ca_location": None}, "ssl.ca.location"),
    "another host name": ({"brokers": "127.0.0.1"}, "as its certificate does"),
    "no TLS": ({"security_protocol": "sasl_plaintext"}, "security.protocol"),
    "TLS to the plain listener": ({"brokers": "plain"}, "security.protocol"),
    OLD_LIBRARY: ({"sasl_mechanism": "SCRAM-SHA-256"}, "too old for SCRAM to Kafka 4"),
}
if confluent_kafka.libversion()[1] >= 0x02060100:  # 2.6.1 fixed it; Debian 13 has 2.8
    del ERRORS[OLD_LIBRARY]


@pytest.mark.parametrize(
    "program, error",
    [
        (program, error)
        for error in ERRORS
        for program in (SYSTEM, NEWER)
        if (program, error) != (NEWER, OLD_LIBRARY)
    ],
    ids=shown,
)
def test_a_failed_login_is_reported_with_a_hint(stack, monkeypatch, program, error):
    """Both `check config` and the worker report it, and the worker exits."""
    monkeypatch.setattr(stacks, "DRAFTMILL", program)
    options, fix = ERRORS[error]
    if (program, error) == (NEWER, "no TLS"):
        # librdkafka 2.12 reports only that the connection was closed.
        fix = "kafka.brokers"
    brokers = {
        "127.0.0.1": stack.broker.tls_brokers.replace("localhost", "127.0.0.1"),
        "plain": stack.broker.brokers,
    }
    env = login(stack.broker, **{**options, "brokers": brokers.get(options.get("brokers"))})
    worker = stack.start_worker(env=env)
    (problem,) = problems(stack, env)
    assert fix in problem
    assert worker.wait() == 75
    (end,) = events(worker, "worker_cannot_start")
    assert fix in end["reason"] and stack.broker.password not in worker.log()
