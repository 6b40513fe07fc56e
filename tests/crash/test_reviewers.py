"""50 simulated reviewers race over 1,000 reviews while workers, connections and PostgreSQL die.
N_REVIEWS in the environment sets another size."""

import collections
import concurrent.futures
import contextlib
import json
import os
import random
import signal
import threading
import time

import confluent_kafka
import psycopg2
from reviews import REVIEWER, Review, message, set_undo_seconds, wait_settled
from jobs import QUICK_GROUP, QUICK_MODEL, job, send
from seeds import seeded
from stack import PATIENCE_S, TOPICS, Stack, own_config, wait_until

N_REVIEWS = int(os.environ.get("N_REVIEWS", 1000))
N_REVIEWERS, N_ON_TOPIC, N_FAILURES = 50, 5, 10
# In a random id, "12fcfa" would be an amount of CFA francs, which an edit must confirm.
NO_DIGITS = str.maketrans("0123456789", "ghijklmnop")
PROFILE = """
name: quick
mode: oneshot
models: {generator: drafting, critic: critiquing}
categories: [tone]
limits: {max_cost_usd: 0.4}
stakes: high
checks: [{name: promises, type: forbidden, terms: [guaranteed]}]
"""
DECIDE = (
    "SELECT state FROM draftmill.decide(%(job_no)s, %(verdict)s, %(draft_sha256)s, %(reviewer)s, "
    "text => %(text)s, decision_id => %(decision_id)s)"
)


class Reviewer:
    """Competes with the other reviewers for the first open reviews, and records each result."""

    def __init__(self, stack, name, seed, producer):
        self.stack, self.name, self.random, self.producer = (
            stack,
            name,
            random.Random(seed),
            producer,
        )
        self.connection = None
        self.decisions = []  # (message, the last state that PostgreSQL returned, or None)

    def query(self, query, parameters=None):
        """Retries the statement on a lost connection."""

        def answer():
            try:
                self.connection = self.connection or self.stack.connect(REVIEWER)
                cursor = self.connection.cursor()
                cursor.execute(query, parameters)
                return [cursor.fetchall()]
            except psycopg2.Error as error:
                if error.pgcode and not error.pgcode.startswith("57P"):  # not a lost connection
                    raise
                self.connection = None
                return None

        return wait_until(answer, every_s=0.2, what="a result from PostgreSQL")[0]

    def decide(self, review):
        verdict = self.random.choice(["approve", "edit", "reject"])
        one = message(review, verdict, reviewer=self.name)
        if verdict == "edit":
            word = self.random.choice(["fine", "fine", "guaranteed"])
            one["text"] = f"{one['decision_id'].translate(NO_DIGITS)} is {word}."
        if self.producer is not None:
            for _ in range(self.random.choice([1, 2])):
                self.producer.produce("draftmill.decisions", json.dumps(one), key=one["job_no"])
            time.sleep(0.1)  # Kafka gives no result to wait for.
            return one, None
        ((state,),) = self.query(DECIDE, {"text": None, **one})
        if state == "pending" and self.random.random() < 0.1:
            # At once, which succeeds on a busy machine too, or near the end of the undo window.
            time.sleep(self.random.choice([0, self.random.uniform(0.5, 1.1)]))
            if self.query(
                "SELECT state FROM draftmill.undo(%(decision_id)s, %(reviewer)s)", one
            ) == [("undone",)]:
                state = "undone"
        return one, state

    def work(self, is_done):
        while not is_done.is_set():
            found = self.query(
                (
                    "SELECT job_no, draft_sha256 FROM draftmill.v_review WHERE job_no = (SELECT"
                    " max(job_no) FROM (SELECT job_no FROM draftmill.v_review ORDER BY job_no LIMIT"
                    " %s) c)"
                ),
                [self.random.randint(1, 2 * N_REVIEWERS)],
            )
            if found:
                self.decisions.append(self.decide(Review(*found[0], None, None)))
            else:
                is_done.wait(0.5)
        if self.connection:
            self.connection.close()


@contextlib.contextmanager
def stack_with_reviews():
    # The mock broker keeps 5 MB of a partition.
    large = {"draftmill.results": 8, "draftmill.review": 8, "draftmill.jobs.dlq": 8}
    with Stack(topics={**TOPICS, **large}) as stack:
        stack.config = own_config(stack.folder)
        with open(f"{stack.folder}/config/profiles/quick.yaml", "w") as file:
            file.write(PROFILE)
        stack.settings.update(QUICK_GROUP)
        stack.start_migrated_pg()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        set_undo_seconds(stack, 1)
        send(stack, *(job(f"c{i}", profile="quick") for i in range(N_REVIEWS)))
        stack.start_worker()
        stack.start_worker()
        for tenth in range(1, 11):
            wait_for_rows(stack, "outcome", N_REVIEWS * tenth // 10)
        yield stack


def wait_for_rows(stack, table, n, total="count(*)"):
    """Also restarts workers that have exited, as systemd would."""

    def has_them():
        ended = [worker for worker in stack.workers if not worker.alive]
        for worker in ended:
            assert worker.wait() in (-signal.SIGKILL, os.EX_TEMPFAIL), worker.log()[-3000:]
        stack.bury(*ended)
        if sum(worker.alive for worker in stack.workers) < 2:
            stack.start_worker()
        return stack.sql(f"SELECT coalesce({total}, 0) FROM draftmill.{table}")[0][0] >= n

    wait_until(
        has_them, every_s=0.2, what=lambda: f"a {total} of {n} in {table}\n{stack.describe()}"
    )


def inject_failures(stack, rng):
    for failure in range(1, N_FAILURES + 1):
        wait_for_rows(stack, "decision", N_REVIEWS * failure // N_FAILURES)
        if failure == N_FAILURES // 2:
            stack.stop_pg()
            stack.start_pg()
        stack.sql(
            (
                "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE random() < 0.3 "
                "AND (usename = %s OR application_name LIKE 'draftmill-reviews/%%')"
            ),
            [REVIEWER],
        )
        # The crash of PostgreSQL may have cost both workers their lease.
        rng.choice([worker for worker in stack.workers if worker.alive] or stack.workers).kill()
    for tenth in range(1, 11):
        wait_for_rows(stack, "review_end", N_REVIEWS * tenth // 10)


def one_event_per_review(stack, topic, kind):
    copies = {record.value for record in stack.consume(topic)}
    found = [event for event in map(json.loads, copies) if event["kind"] == kind]
    assert len(found) == len({event["job_no"] for event in found}) == N_REVIEWS
    return {event["decision_id"]: event for event in found}


def test_exactly_one_decision_wins_each_review_and_none_is_lost():
    rng, is_done = seeded(), threading.Event()
    with stack_with_reviews() as stack, concurrent.futures.ThreadPoolExecutor(N_REVIEWERS) as pool:
        drafts = dict(stack.sql("SELECT job_no::text, text FROM draftmill.v_review"))
        producer = confluent_kafka.Producer({"bootstrap.servers": stack.brokers})
        reviewers = [
            Reviewer(stack, f"r{i}", rng.random(), producer if i < N_ON_TOPIC else None)
            for i in range(N_REVIEWERS)
        ]
        running = [pool.submit(reviewer.work, is_done) for reviewer in reviewers]
        try:
            inject_failures(stack, rng)
        finally:
            is_done.set()
            for one in running:
                one.result()
        assert producer.flush(PATIENCE_S) == 0
        n_sent = len(stack.consume("draftmill.decisions"))
        assert n_sent > 0
        for tenth in range(1, 11):  # The slower the machine, the more decisions have been sent.
            wait_for_rows(
                stack,
                "intake_offset WHERE topic = 'draftmill.decisions'",
                n_sent * tenth // 10,
                total="sum(next_offset)",
            )
        wait_settled(stack)

        stack.draftmill("verify", "--results")
        reviewed = one_event_per_review(stack, "draftmill.results", "reviewed")
        assert one_event_per_review(stack, "draftmill.review", "closed").keys() == reviewed.keys()
        dead = {
            json.loads(record.value)["decision_id"]
            for record in stack.consume("draftmill.jobs.dlq")
        }
        ends = dict(
            stack.sql("SELECT decision_id, coalesce(reason, state) FROM draftmill.v_decision")
        )
        print(collections.Counter(ends.values()), len(dead), "rejected on the topic")
        assert set(ends.values()) >= {"final", "undone", "already_decided", "failed_check"}
        for one, state in (pair for reviewer in reviewers for pair in reviewer.decisions):
            id, is_failed = one["decision_id"], "guaranteed" in one.get("text", "")
            must_be_final = (
                id not in dead if state is None else state in ("pending", "final") and not is_failed
            )
            assert (id in reviewed) == (ends[id] == "final") == must_be_final, (one, state)
            if must_be_final:
                text = drafts[one["job_no"]] if one["verdict"] == "approve" else one.get("text")
                assert reviewed[id].get("text") == text and not is_failed
