"""billing - the Debezium example of config/manual/mappings.md, and a table that feeds its topic."""

import json
import re
import shutil
import time
from pathlib import Path

import confluent_kafka
from jobs import n_left
from manuals import blocks
from stack import BACKING_OFF, PATIENCE_S, ROOT, replace_in, wait_until

TOPIC = "billing.public.invoices"
PARTITIONS = 2


def use_example(config):
    """Adds the example's mapping and profile to a copy of the settings. Returns the profile."""
    replace_in(config, "\nkafka:\n", "\n" + blocks("config/manual/mappings.md")[0].text)
    return shutil.copy(
        f"{ROOT}/config/examples/overdue-reminder.yaml", Path(config).parent / "profiles"
    )


def start_on_change(config):
    """Narrows the example's filter, so that it differs from that of the profile."""
    replace_in(
        config,
        "filter: {/after/status: overdue}",
        "filter: {/op: u, /before/status: open, /after/status: overdue}",
    )


class Invoices:
    """Reports its changes as Debezium does with REPLICA IDENTITY FULL and without schemas."""

    def __init__(self, stack):
        self.stack, self.rows, self.ends, self.lsn = stack, {}, {}, 0
        self.producer = confluent_kafka.Producer({"bootstrap.servers": stack.brokers})

    def emit(self, no, event, **record):
        """Sends an event, a text or a tombstone for invoice `no`. Returns the event."""

        def on_delivery(error, message):
            assert not error
            self.ends[message.partition()] = message.offset() + 1

        record = {"key": json.dumps({"id": no}), "partition": no % PARTITIONS, **record}
        value = json.dumps(event) if isinstance(event, dict) else event
        self.producer.produce(TOPIC, value, on_delivery=on_delivery, **record)
        assert self.producer.flush(PATIENCE_S) == 0
        return event

    def change(self, no, op, after, **record):
        before = None if op == "r" else self.rows.get(no)
        self.rows[no] = after
        self.lsn += 8
        source = {"lsn": self.lsn, "ts_ms": int(time.time() * 1000)}
        return self.emit(no, dict(op=op, before=before, after=after, source=source), **record)

    def insert(self, no, **columns):
        row = {
            "id": no,
            "number": f"INV-{no}",
            "status": "open",
            "customer_id": f"customer-{no}",
            "customer_name": "Dana Miller",
            "email": f"dana{no}@example.net",
            "locale": "en-US",
            "amount_cents": 10000,
            "currency": "usd",
            "due_date": "2026-11-16",
            "pay_url": f"https://pay.example.com/i/{no}",
        }
        return self.change(no, "c", {**row, **columns})

    def update(self, no, **columns):
        return self.change(no, "u", {**self.rows[no], **columns})

    def delete(self, no):
        self.change(no, "d", None)
        self.emit(no, None)

    def make_overdue(self, *numbers, **columns):
        for no in numbers:
            self.insert(no, **columns)
            self.update(no, status="overdue")

    def is_read(self):
        stored = dict(
            self.stack.sql(
                "SELECT partition, next_offset FROM draftmill.intake_offset WHERE topic = %s",
                [TOPIC],
            )
        )
        return all(stored.get(partition, 0) >= end for partition, end in self.ends.items())

    def settle(self):
        """Waits until the workers have read every event, and have nothing left to do."""
        wait_until(
            lambda: self.is_read() and not n_left(self.stack),
            every_s=BACKING_OFF,
            what=self.stack.describe,
        )

    def emails(self, source="overdue"):
        """Returns the id and the dollars of each output that a sender would get from Kafka."""
        found = {}
        for record in self.stack.consume("draftmill.results"):
            event = json.loads(record.value)
            if event.get("delivery_key") and event["job"]["source"] == source:
                dollars = int(re.search(r"\$(\d+)\.00", record.value.decode())[1])
                found[event["delivery_key"]] = (event["job"]["id"], dollars)
        return sorted(found.values())
