#!/usr/bin/python3
"""usage: reviewer.py LIBRDKAFKA_PROPERTIES_FILE YOUR_NAME - decides reviews in a terminal."""
import contextlib, json, re, sys, uuid
from confluent_kafka import Consumer, Producer

CONTROLS = re.compile("[\0-\b\v-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]")  # These can hide text.
ANSWER = re.compile(r"(approve|reject|revise(?= ))(?: +(.+))?")  # A verdict, and then a note.
if len(sys.argv) != 3:
    sys.exit(__doc__)
kafka = dict(re.findall(r"^ *([\w.]+)=(.*)", open(sys.argv[1]).read(), re.M))
group = {"group.id": "reviewer", "auto.offset.reset": "earliest", "enable.auto.commit": False}
consumer = Consumer({**kafka, **group, "max.poll.interval.ms": 86400000})  # People take time.
consumer.subscribe(["draftmill.review"])
waiting, errors = {}, []
producer = Producer({**kafka, "on_delivery": lambda error, _: error and errors.append(error)})

with contextlib.closing(consumer), contextlib.suppress(KeyboardInterrupt, EOFError):
    while True:
        # Catch up with the topic before asking, so that closed reviews are left out.
        while (record := consumer.poll(1)) is not None:
            if record.error():
                sys.exit(f"Cannot read the reviews: {record.error().str()}")
            event = json.loads(record.value())
            if event["kind"] == "opened":
                waiting[event["job_no"]] = record, event
            elif event["kind"] == "closed":
                waiting.pop(event["job_no"], None)
        if not waiting:
            continue

        record, review = waiting.pop(next(iter(waiting)))  # the oldest
        lines = [f"\n== {review['job']['id']}: {review['reason']}", review.get("referral", "")]
        lines += [review.get("preview", "There is no preview. Try `draftmill show --full`."), ""]
        for part in review["drafts"] + review["critiques"]:
            if part["draft_no"] == review["best_draft_no"]:
                lines += [f"* {c['detail']}" for c in part.get("checks", []) if "detail" in c]
                lines += [f"* {i['snippet']}: {i['suggestion']}" for i in part.get("issues", [])]
        print(CONTROLS.sub("\ufffd", "\n".join(lines)))
        while not (answer := ANSWER.fullmatch(input("approve, reject or revise NOTE? ").strip())):
            print("Nothing was sent. Type approve, reject, or revise and what to change.")

        decision = {"decision_id": str(uuid.uuid4()), "verdict": answer[1], "note": answer[2]}
        decision |= {"job_no": review["job_no"], "draft_sha256": review["draft_sha256"]}
        decision |= {"reviewer": sys.argv[2]}
        producer.produce("draftmill.decisions", json.dumps(decision), key=record.key())
        if producer.flush(60) or errors:
            sys.exit(f"The decision was not delivered: {errors or 'Kafka did not respond'}")
        consumer.commit(record, asynchronous=False)  # Only now, so that no review is lost.
