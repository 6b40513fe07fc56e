"""A worker reads what Confluent's own serializers write, on a job topic and on a mapped topic."""

import json
import subprocess

import pytest
import verify
from jobs import QUICK_GROUP, QUICK_MODEL, drain, ends
from stack import ROOT, TOPICS, Stack, own_config, replace_in
from vendors import python

VARIABLES = {"customer": "Baker", "plan": "Team", "reference": "R-1", "segment": "new"}
MESSAGES = {
    "draftmill.jobs": {"id": "job-1", "profile": "customer-letter", "variables": VARIABLES},
    "crm.plans": {"no": "event-1", "card": "zq-unmapped", **VARIABLES},
}


@pytest.fixture(scope="module")
def stack():
    with Stack(topics={**TOPICS, "crm.plans": 1}) as stack:
        stack.config = own_config(stack.folder)
        pointers = json.dumps({name: f"/{name}" for name in VARIABLES})
        replace_in(
            stack.config,
            "\nkafka:\n",
            (
                "\nkafka:\n  mappings:\n    plans: {topic: crm.plans, profile: customer-letter,"
                f" id: /no, variables: {pointers}}}\n"
            ),
        )
        stack.settings.update(QUICK_GROUP)
        stack.create_database()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        yield stack


def test_json_is_a_job_and_the_binary_formats_are_named(stack):
    for topic, message in MESSAGES.items():
        records = json.loads(
            subprocess.check_output(
                [python(), f"{ROOT}/tests/vendors/serialize.py"],
                input=json.dumps(message),
                text=True,
            )
        )
        stack.produce(topic, *map(bytes.fromhex, records.values()), partition=0)
    drain(stack)

    assert ends(stack) == {"job-1": ("passed", "no_issues"), "event-1": ("passed", "no_issues")}
    assert len(stack.sql("SELECT * FROM draftmill.v_output")) == 2
    for topic in MESSAGES:
        avro, protobuf = stack.sql(
            (
                "SELECT detail, value IS NOT NULL FROM draftmill.dead_letter WHERE topic = %s "
                'ORDER BY "offset"'
            ),
            [topic],
        )
        assert avro[0].index("Avro") < avro[0].index("Protobuf") and protobuf[0].index(
            "Protobuf"
        ) < protobuf[0].index("Avro")
        assert "JSON Schema" in avro[0]
        assert avro[1] == protobuf[1] == (topic == "draftmill.jobs")
    verify.everything(stack)
