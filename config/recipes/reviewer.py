#!/usr/bin/python3
"""reviewer.py BROKERS NAME - a minimal review tool. Requires python3-confluent-kafka."""
import json
import sys
import uuid

from confluent_kafka import Consumer, KafkaException, Producer

kafka, name = {"bootstrap.servers": sys.argv[1]}, sys.argv[2]
decisions, errors = Producer(kafka), []
reviews = Consumer(
    {
        **kafka,
        "group.id": "reviewer",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
        "max.poll.interval.ms": 86400000,
    }
)
reviews.subscribe(["draftmill.review"])
while True:
    record = reviews.poll()
    if record.error():
        raise KafkaException(record.error())
    review = json.loads(record.value())
    if review["kind"] == "opened" and "content_omitted" not in review:
        print(review["job"]["id"], review["reason"], review.get("preview"), sep="\n")
        verdict, _, note = input("approve, reject or revise, then a note: ").partition(" ")
        decision = {
            "decision_id": str(uuid.uuid4()),
            "job_no": review["job_no"],
            "note": note,
            "draft_sha256": review["draft_sha256"],
            "reviewer": name,
            "verdict": verdict,
        }
        decisions.produce(
            "draftmill.decisions",
            json.dumps(decision),
            key=record.key(),
            on_delivery=lambda error, _: error and errors.append(error),
        )
        if decisions.flush(60) or errors:
            sys.exit(f"The decision was not sent: {errors or 'Kafka did not respond'}")
    reviews.commit(record, asynchronous=False)  # Rejected decisions go to draftmill.jobs.dlq.
