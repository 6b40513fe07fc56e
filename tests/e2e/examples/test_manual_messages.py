"""The guide to a Kafka service, and the producer and the consumer of config/manual/messages.md,
which are in config/recipes."""

import contextlib
import json
import sqlite3
import sys

import yaml
from confluent_kafka import Producer
from jobs import QUICK_GROUP, QUICK_MODEL, drain, job, send
from manuals import Page, blocks, runs
from shell import Shell
from stack import PATIENCE_S, Stack, wait_until

MANUAL = "config/manual/messages.md"
GUIDE = "config/manual/first-service.md"
RESULTS = "draftmill.results"


@runs(GUIDE)
def test_from_the_quick_start_to_a_service(page):
    with Stack() as stack:
        stack.start_pg()  # an empty server, because the guide creates the roles
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        stack.settings.update(QUICK_GROUP)
        with Shell(stack) as shell:
            Page("README.md", "cat > config/profiles").run(shell, "> job.json")
            shell("unset DRAFTMILL_DATABASE_CONNINFO DRAFTMILL_KAFKA_BROKERS PGDATABASE PGUSER")
            page.run(shell, "OPENAI_API_KEY", {"KEY=...": "KEY=test-key"})
            admin = {"PGHOST=db": "PGHOST=127.0.0.1", "=...": "=secret"}
            page.run(shell, "password", admin, input="secret\n" * 2)
            page.follow(shell, replace={"=...": "=secret", "kafka:9092": stack.brokers})

            settings = yaml.safe_load(shell.read("shop/draftmill.yaml"))
            login = yaml.safe_load(blocks(GUIDE, "3. Connect to your broker")[0].text)
            del login["kafka"]["options"]["ssl.ca.location"]  # no such file
            shell.write("shop/draftmill.yaml", yaml.safe_dump(settings | login))
            shell("DRAFTMILL_KAFKA_OPTIONS_SASL_PASSWORD=secret draftmill check config --offline")


def stored(shell):
    with contextlib.closing(
        sqlite3.connect(shell.folder / "catalog.db", timeout=PATIENCE_S)
    ) as database:
        if not database.execute("select * from sqlite_master").fetchall():
            return {}
        return {id: rest for id, *rest in database.execute("select * from document")}


def repeat_outputs(stack):
    """Publishes all outputs again, the oldest last. Returns the last id of each partition."""
    producer, ends = Producer({"bootstrap.servers": stack.brokers}), {}
    for record in reversed(stack.consume(RESULTS)):
        if "delivery_key" in json.loads(record.value):
            producer.produce(RESULTS, record.value, partition=record.partition)
        ends[record.partition] = f"end-{record.partition}"
    for partition, id in ends.items():
        event = {"kind": "withdrawn", "job": {"source": "catalog", "id": id, "revision": 0}}
        producer.produce(RESULTS, json.dumps(event), partition=partition)
    assert producer.flush(PATIENCE_S) == 0
    return set(ends.values())


@runs(MANUAL, "A producer to copy", "Ask for a result again", "A consumer to copy")
def test_the_table_has_only_current_outputs(page, stack, shell):
    shell.write("config/profiles/product.yaml", blocks(MANUAL, "A producer to copy")[0].text)
    shell.write("kcat.conf", f"bootstrap.servers={stack.brokers}\n")
    here = {".draftmill/": "", "python3": sys.executable}
    page.run(shell, "producer.py", here)
    send(stack, job("of-another-source"))
    drain(stack)
    page.run(shell, "--resend", here)
    drain(stack)
    keys = sorted(record.key for record in stack.consume(RESULTS))
    assert keys == [b"kettle", b"kettle", b"lamp", b"lamp", b"of-another-source"]
    shell(f"sed 's/, 1,/, 2,/' config/recipes/producer.py | {sys.executable} - kcat.conf")
    drain(stack)

    query = "SELECT job_no FROM draftmill.v_output WHERE id = %s AND revision = %s"
    for output in ("kettle", 10), ("lamp", 20):
        [(job_no,)] = stack.sql(query, output)
        shell(f"draftmill withdraw {job_no}")
    drain(stack)
    ends = repeat_outputs(stack)

    consumer = page.run(shell.start, replace=here)
    wait_until(lambda: ends <= set(stored(shell)), what=consumer.log)
    consumer.kill()
    [(text,)] = stack.sql(
        "SELECT text FROM draftmill.v_output WHERE id = 'kettle' AND revision = 20"
    )
    table = {id: row for id, row in stored(shell).items() if id not in ends}
    assert text and table == {"kettle": [20, text], "lamp": [20, None]}


def test_an_output_that_is_too_large_for_its_event_reaches_the_table(own_stack):
    stack = own_stack
    profile = {
        "task": "Describe the product.",
        "mode": "oneshot",
        "models": {"generator": "drafting"},
        "limits": {"max_cost_usd": 1},
        "variables": {"photo": {"type": "string", "private": True}},
    }

    def product(id, photo_bytes=910_000, **members):
        variables = {"photo": "x" * photo_bytes}
        job = {"source": "catalog", "id": id, "profile": "product", "variables": variables}
        return job | {"draft": f"A café {id}."} | members

    with Shell(stack) as shell:
        shell.write("config/profiles/product.yaml", yaml.safe_dump(profile))
        # The mock broker makes a group's second member wait for the session timeout.
        shell.write("kcat.conf", f"bootstrap.servers={stack.brokers}\nsession.timeout.ms=6000\n")
        send(stack, product("lamp", 1, draft="An old lamp."))
        drain(stack)
        send(stack, product("lamp", revision=10), product("chair"))
        send(stack, *(product(id, batch=id, hold=True) for id in ("table", "shelf")))
        drain(stack)
        shell("draftmill batch release table && draftmill withdraw chair")
        drain(stack)
        ends = repeat_outputs(stack)

        # Without the database, the consumer must stop before it commits the event's offset.
        command = f"{sys.executable} config/recipes/consumer.py kcat.conf"
        shell(f"PGDATABASE=missing {command}", status=1)
        consumer = shell.start(command)
        wait_until(lambda: ends <= set(stored(shell)), what=consumer.log)
        consumer.kill()
        assert {id: row for id, row in stored(shell).items() if id not in ends} == {
            "lamp": [10, "A café lamp."],
            "table": [0, "A café table."],
            "chair": [0, None],
        }
