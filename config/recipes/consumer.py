#!/usr/bin/env python3
"""usage: consumer.py LIBRDKAFKA_PROPERTIES_FILE - keeps each product's newest output in catalog.db.

An event that is late or repeated changes nothing, because only a higher revision replaces a text.
A withdrawal clears the text but keeps its revision, so neither that output nor an older one can
come back. See config/manual/messages.md.

An output that is too large for Kafka is read with psql, which takes its login from PGHOST, PGUSER
and so on. If that fails, the program stops, and its next run starts at the same event.
"""

import contextlib
import json
import re
import sqlite3
import subprocess
import sys
from typing import Any

from confluent_kafka import Consumer, KafkaException

CREATE = "create table if not exists document (id text primary key, revision integer, text text)"
STORE = """
    insert into document values (?, ?, ?)
    on conflict (id) do update set revision = excluded.revision, text = excluded.text
    where excluded.revision > document.revision
       or (excluded.revision = document.revision and excluded.text is null)"""
OPTIONS = {"group.id": "catalog", "auto.offset.reset": "earliest", "enable.auto.commit": False}


def omits_output(event: dict[str, Any]) -> bool:
    has_output = (
        event["kind"] == "released"
        or event.get("outcome") in ("passed", "direct")
        or event.get("verdict") in ("approve", "edit")
    )
    return has_output and "content_omitted" in event and "held" not in event


def omitted_members(job_no: int) -> Any:
    """Returns no members if the output has been withdrawn, or if draftmill emails it."""
    query = f"""
        select json_build_object('delivery_key', delivery_key, 'text', text)
        from draftmill.v_output where job_no = {job_no} and delivery_key is not null"""
    return json.loads(subprocess.check_output(["psql", "-XAtc", query]) or "{}")


def store(database: sqlite3.Connection, event: dict[str, Any]) -> None:
    job = event["job"]
    if job["source"] != "catalog":
        return
    if omits_output(event):
        event |= omitted_members(int(event["job_no"]))
    if event["kind"] == "withdrawn":
        database.execute(STORE, (job["id"], job["revision"], None))
    elif "delivery_key" in event:
        database.execute(STORE, (job["id"], job["revision"], event["text"]))


def main(properties_path: str) -> None:
    database = sqlite3.connect("catalog.db")
    database.execute(CREATE)
    with open(properties_path) as file:
        properties = dict(re.findall(r"^([\w.]+)=(.*)", file.read(), re.M))
    with contextlib.closing(Consumer(properties | OPTIONS)) as consumer:
        consumer.subscribe(["draftmill.results"])
        while True:
            record = consumer.poll(1)
            if record is None:
                continue
            if record.error():
                raise KafkaException(record.error())
            store(database, json.loads(record.value() or b""))
            database.commit()  # Commit the write before the offset, so that a crash loses nothing.
            consumer.commit(message=record, asynchronous=False)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    with contextlib.suppress(KeyboardInterrupt):
        main(sys.argv[1])
