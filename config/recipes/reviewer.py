#!/usr/bin/env python3
"""usage: reviewer.py LIBRDKAFKA_PROPERTIES_FILE YOUR_NAME - decides reviews in a terminal.

Sending a decision does not end a review, because the decision can still be refused or undone. So
this program keeps each review until it has closed, and never commits an offset beyond an open one.
However the program ends, its next run offers the reviews that are still open.
"""

import contextlib
import json
import re
import sys
import time
import uuid

from confluent_kafka import (
    OFFSET_END,
    OFFSET_STORED,
    Consumer,
    KafkaError,
    KafkaException,
    Producer,
    TopicPartition,
)

REVIEWS = "draftmill.review"
DECISIONS = "draftmill.decisions"
DEAD_LETTERS = "draftmill.jobs.dlq"

KAFKA_TIMEOUT_S = 60
REFUSAL_WAIT_S = 2  # A refusal that takes longer is shown after the next review.
ASK_AGAIN_S = 60  # Keep this above the undo period. No event says that a decision was undone.

# After these refusals, there is nothing left to review.
GONE = {"no_review", "erased"}
# After these, the review is about to close, unless their cause is undone.
CLOSING = {"already_decided", "canceled", "expired", "superseded", "rerun"}

CONTROLS = re.compile("[\0-\b\v-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]")  # These can hide text.


class ReviewQueue:
    """The open reviews, according to the review topic and the dead letters."""

    def __init__(self, properties):
        self.open = {}  # job_no: the record of its `opened` event
        self.closed = set()  # job_nos, because an `opened` event can be delivered again
        self.due_at = {}  # job_no of an open review: when to ask about it
        self.sent = {}  # decision_id: the `opened` event that it answers
        self.positions = {}  # partition of the review topic: the next offset to read
        self.committed = {}

        self.producer = Producer(properties)
        self.consumer = Consumer(
            {
                **properties,
                "group.id": "reviewer",
                "auto.offset.reset": "earliest",
                "enable.auto.commit": False,
                "enable.partition.eof": True,
            }
        )
        # With subscribe(), Kafka would take the partitions away from a person who thinks for
        # longer than max.poll.interval.ms. With assign(), the group only stores the offsets.
        partitions = self.partitions_of(REVIEWS, OFFSET_STORED)
        partitions += self.partitions_of(DEAD_LETTERS, OFFSET_END)
        self.consumer.assign(partitions)
        self.behind = {(one.topic, one.partition) for one in partitions}

    def partitions_of(self, topic, offset):
        found = self.consumer.list_topics(topic, KAFKA_TIMEOUT_S).topics[topic]
        if found.error:
            sys.exit(f"Cannot read {topic}: {found.error.str()}")
        return [TopicPartition(topic, number, offset) for number in found.partitions]

    def catch_up(self):
        """Reads both topics to their ends, so that nobody is asked about a closed review."""
        record = self.consumer.poll(0.1)
        while record is not None or self.behind:
            if record is not None:
                self.on_record(record)
            record = self.consumer.poll(0.1 if self.behind else 0)
        self.commit()

    def on_record(self, record):
        partition = record.topic(), record.partition()
        if error := record.error():
            if error.code() != KafkaError._PARTITION_EOF:
                raise KafkaException(error)
            self.behind.discard(partition)
        elif record.topic() == REVIEWS:
            self.behind.add(partition)
            self.on_review_event(record)
        else:
            self.on_dead_letter(record)

    def on_review_event(self, record):
        event = json.loads(record.value())
        job_no = event["job_no"]
        if event["kind"] == "opened" and job_no not in self.closed:
            self.open[job_no] = record
            self.due_at.setdefault(job_no, time.monotonic())
        elif event["kind"] == "closed":
            self.remove(job_no)
            if review := self.sent.pop(event.get("refused_decision_id"), None):
                say(f"Your decision on {review['job']['id']} had no effect: {event['reason']}")
        self.positions[record.partition()] = record.offset() + 1

    def on_dead_letter(self, record):
        value = record.value() or b""  # It may be anyone's message, and need not be JSON.
        decision_id = next((id for id in self.sent if id.encode() in value), None)
        if not decision_id:
            return
        review = self.sent[decision_id]
        headers = dict(record.headers())
        reason, detail = headers["reason"].decode(), headers["detail"].decode(errors="replace")
        say(f"Your decision on {review['job']['id']} was refused ({reason}). {detail}")
        if reason in GONE:
            self.remove(review["job_no"])
        elif reason not in CLOSING and review["job_no"] in self.open:
            self.due_at[review["job_no"]] = 0  # before all others

    def remove(self, job_no):
        self.closed.add(job_no)
        self.open.pop(job_no, None)
        self.due_at.pop(job_no, None)

    def commit(self):
        """A commit covers all earlier records, so it stops at a partition's oldest open review."""
        offsets = dict(self.positions)
        for record in self.open.values():
            offsets[record.partition()] = min(offsets[record.partition()], record.offset())
        if offsets != self.committed:
            partitions = [TopicPartition(REVIEWS, *item) for item in offsets.items()]
            self.consumer.commit(offsets=partitions, asynchronous=False)
            self.committed = offsets

    def next_review(self):
        """Waits until a review is due, and returns its `opened` event."""
        while True:
            self.catch_up()
            job_no = min(self.due_at, key=self.due_at.get, default=None)
            if job_no and self.due_at[job_no] <= time.monotonic():
                return json.loads(self.open[job_no].value())

    def decide(self, review, answer):
        job_no = review["job_no"]
        self.catch_up()
        if job_no not in self.open:
            say("Nothing was sent, because this review has closed in the meantime.")
            return

        decision = {
            "decision_id": str(uuid.uuid4()),
            "job_no": job_no,
            "draft_sha256": review["draft_sha256"],
            **answer,
        }
        self.produce(decision, self.open[job_no].key())
        self.sent[decision["decision_id"]] = review
        self.due_at[job_no] = time.monotonic() + ASK_AGAIN_S

        deadline = time.monotonic() + REFUSAL_WAIT_S
        while job_no in self.open and time.monotonic() < min(deadline, self.due_at[job_no]):
            self.catch_up()

    def produce(self, decision, key):
        def on_delivery(error, _):
            if error:
                raise KafkaException(error)

        self.producer.produce(DECISIONS, json.dumps(decision), key, on_delivery=on_delivery)
        if self.producer.flush(KAFKA_TIMEOUT_S):
            sys.exit("Kafka did not confirm the decision.")

    def close(self):
        self.consumer.close()
        if self.open:
            say(f"\nReviews that have not closed yet: {len(self.open)}")


def say(text):
    print(CONTROLS.sub("\ufffd", text), flush=True)


def show_data(review):
    """Shows what the draft was written from. Indenting keeps a value from posing as the draft."""
    parts = [("Task", review["task"])] if "task" in review else []
    parts += review.get("formatted_variables", {}).items()
    parts += [(f"Source {source['id']}", source["text"]) for source in review.get("sources", [])]
    for name, text in parts:
        say(f"  {name}: {text}".replace("\n", "\n    "))


def of_best_draft(review, member):
    return [one for one in review.get(member, []) if one["draft_no"] == review.get("best_draft_no")]


def standing_critiques(review):
    """The critic's last full reading of the best draft, and any rulings that followed it."""
    standing = []
    for critique in of_best_draft(review, "critiques"):
        if critique["valid"]:
            standing = [*standing, critique] if critique.get("rulings_only") else [critique]
    return standing


def show_issues(review):
    for draft in of_best_draft(review, "drafts"):
        for check in draft["checks"]:
            if "detail" in check:
                say(f"* {check['name']}: {check['detail']}")

    objections = review.get("open_objections", [])
    rulings = {(one["text"], one.get("ruling_reason")) for one in objections}  # shown below
    for critique in of_best_draft(review, "tools") + standing_critiques(review):
        for issue in critique["issues"]:
            if not issue.get("cleared") and (issue["snippet"], issue["suggestion"]) not in rulings:
                say(f"* {issue['snippet']}: {issue['suggestion']}")
        if critique.get("list_full"):
            say("The critic's list was full, so the draft may have more issues.")

    for objection in objections:
        say(f"* {objection['text']}: open {objection['kind']}")
        say(f"    Refiner: {objection['reason']}")
        if "ruling" in objection:
            say(f"    Critic's ruling ({objection['ruling']}): {objection['ruling_reason']}")
        else:
            say("    The critic has not ruled on it.")


def show(review):
    say(f"\n== {review['job']['id']}: {review['reason']}")
    if review.get("stakes") == "high" and "stakes_source" in review:
        say(f"High stakes, set by: {review['stakes_source']}")
    show_data(review)
    if error := review.get("last_error"):
        say(f"Last error ({error['role']}): {error.get('message', error['class'])}")
    elif rejected := review.get("rejected_response"):
        say(f"Rejected response ({rejected['role']}): {rejected.get('reason', rejected['code'])}")
    say(review.get("referral", ""))
    say(review.get("preview", "There is no preview. Try `draftmill show --full`.") + "\n")
    show_issues(review)


def ask(has_draft):
    """Returns the members of a decision that the person chooses."""
    approvals = "approve, override CHECK..., " if has_draft else ""
    while True:
        match input(f"{approvals}reject or revise NOTE? ").split():
            case ["approve" | "reject" as verdict]:
                return {"verdict": verdict}
            case ["approve" | "reject" | "revise" as verdict, *words] if words:
                return {"verdict": verdict, "note": " ".join(words)}
            case ["override", *checks] if checks:
                return {"verdict": "approve", "override": [name.strip(",") for name in checks]}
        say("Nothing was sent. Type one of these answers. `override` approves despite its checks.")


def main(properties_path, name):
    with open(properties_path) as file:
        properties = dict(re.findall(r"^ *([\w.]+)=(.*)", file.read(), re.M))
    with contextlib.closing(ReviewQueue(properties)) as queue:
        while True:
            review = queue.next_review()
            show(review)
            if review in queue.sent.values():
                say("This review is still open, although you have answered it.")
            queue.decide(review, {"reviewer": name, **ask("best_draft_no" in review)})


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    try:
        main(*sys.argv[1:])
    except (KeyboardInterrupt, EOFError):
        pass
    except KafkaException as error:
        sys.exit(f"Kafka failed: {error.args[0].str()}")
