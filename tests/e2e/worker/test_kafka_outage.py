"""A worker outlasts an outage of Apache Kafka in which its requests time out."""

import time

import verify
from confluent_kafka import Consumer, TopicPartition
from jobs import QUICK_MODEL, ends, events, job, n_left, send
from stack import HELD_MS, KAFKA, PATIENCE_S, Stack, wait_until

N_JOBS = 10


def has_committed(stack):
    consumer = Consumer({"bootstrap.servers": stack.brokers, "group.id": "draftmill"})
    (partition,) = consumer.committed([TopicPartition("draftmill.jobs", 0)], PATIENCE_S)
    consumer.close()
    return partition.offset == N_JOBS


def has_timed_out(worker):
    """Whether a request for the committed offsets has timed out."""
    return any(
        error["code"] == "_TIMED_OUT" and "waiting for" in error["message"]
        for error in events(worker, "kafka_error")
    )


def test_a_worker_goes_on_when_the_broker_returns():
    """librdkafka aborts if it finds the coordinator for a request that has timed out. The outage
    lasts until that timeout, so a longer timeout does not pass the test."""
    with Stack() as stack:
        # The worker makes no more requests once its session has expired.
        stack.settings["DRAFTMILL_KAFKA_OPTIONS_SESSION_TIMEOUT_MS"] = "30000"
        stack.settings["DRAFTMILL_KAFKA_OPTIONS_MESSAGE_TIMEOUT_MS"] = "3000"
        stack.create_database()
        stack.start_broker(version=KAFKA or "4.4.0")
        stack.start_model(**QUICK_MODEL).control(latency_ms=HELD_MS)
        started = time.monotonic()
        worker = stack.start_worker()
        send(stack, *(job(f"before-{i}") for i in range(N_JOBS)), partition=0)
        wait_until(lambda: stack.model.stats()["in_flight"])

        # A commit that waits for the broker would keep the worker from making requests.
        wait_until(lambda: has_committed(stack), every_s=0.5)
        stack.broker.kill()
        stack.model.control(latency_ms=-1)
        wait_until(lambda: has_timed_out(worker), every_s=0.5)
        wait_until(lambda: events(worker, "event_not_delivered"))
        stack.broker.start()

        send(stack, job("after"))
        wait_until(
            lambda: not worker.alive or (len(ends(stack)) > N_JOBS and not n_left(stack)),
            every_s=0.5,
        )
        assert worker.terminate() == 0
        assert not events(worker, "topic_deleted")
        assert len(events(worker, "event_not_delivered")) <= 1 + (time.monotonic() - started) / 10
        assert verify.everything(stack).n_lost == 0
