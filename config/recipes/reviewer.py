#!/usr/bin/python3
"""reviewer.py BROKERS NAME - a minimal review tool. Requires python3-confluent-kafka."""
import json
import sys
import uuid

from confluent_kafka import Consumer, KafkaException, Producer

kafka, name, errors = {"bootstrap.servers": sys.argv[1]}, sys.argv[2], []
decisions = Producer({**kafka, "on_delivery": lambda error, _: error and errors.append(error)})
group = {"group.id": "reviewer", "auto.offset.reset": "earliest", "enable.auto.commit": False}
reviews = Consumer({**kafka, **group, "max.poll.interval.ms": 86400000})
reviews.subscribe(["draftmill.review"])
while True:
    record = reviews.poll()
    if record.error():
        raise KafkaException(record.error())
    review = json.loads(record.value())
    if review["kind"] == "opened" and "content_omitted" not in review:
        why = ": ".join(filter(None, [review["reason"], review.get("referral")]))
        print(review["job"]["id"], why, review.get("preview"), sep="\n")
        verdict, _, note = input("approve, reject or revise, then a note: ").partition(" ")
        decision = {"job_no": review["job_no"], "draft_sha256": review["draft_sha256"]}
        decision.update(decision_id=str(uuid.uuid4()), reviewer=name, verdict=verdict, note=note)
        decisions.produce("draftmill.decisions", json.dumps(decision), key=record.key())
        if decisions.flush(60) or errors:
            sys.exit(f"The decision was not sent: {errors or 'Kafka did not respond'}")
    reviews.commit(record, asynchronous=False)  # Rejected decisions go to draftmill.jobs.dlq.
