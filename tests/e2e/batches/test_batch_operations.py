"""Batch operations: pause, cancel, rerun, and fair scheduling between batches."""

import collections
import concurrent.futures
import contextlib
import datetime
import json
import pathlib
import time

import reviews
import pytest
import verify
from golden import golden, lines_with
from jobs import PAUSE_HOLDS_S, events, job, send
from stack import HELD_MS, own_config, replace_in, wait_until, widen_caps

IN_FLIGHT = 20
LOCK_NOT_AVAILABLE = "55P03"


@pytest.fixture(scope="module", autouse=True)
def running(stack):
    """One worker is running before and after each test. In the end, checks all that they did."""
    stack.config = own_config(stack.folder)
    widen_caps(stack.config)
    stack.settings.update(
        DRAFTMILL_KAFKA_JOB_TOPICS="urgent,jobs", DRAFTMILL_WORKER_MAX_IN_FLIGHT=str(IN_FLIGHT)
    )
    stack.start_worker()
    yield
    wait_until(lambda: not stack.sql("SELECT FROM draftmill.queue"))
    assert stack.sql("SELECT id FROM draftmill.v_output GROUP BY id HAVING count(text) > 1") == []
    # On a busy machine a test may hold its lock for longer than the worker waits for it.
    troubles = [line for worker in stack.workers for line in events(worker, "coordinator_error")]
    assert not [line for line in troubles if line["sqlstate"] != LOCK_NOT_AVAILABLE]
    verify.everything(stack, lost=True)


def stop_worker(stack):
    wait_until(lambda: events(stack.workers[-1], "worker_ready"))
    assert stack.workers[-1].terminate() == 0


@pytest.fixture
def one_slot(stack):
    """The worker makes only one call of the generator at a time."""
    stop_worker(stack)
    stack.start_worker("--models.drafting.concurrency=1")
    yield
    stop_worker(stack)
    stack.start_worker()


def operator(stack, *words, status=0, input=None):
    done = stack.draftmill(
        *words,
        input=input,
        check=False,
        env={
            "DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_operator"),
            "SUDO_USER": "ana",
        },
    )
    assert done.returncode == status, done.stderr
    return done.stdout


def submit(stack, batch, jobs, *words, status=0):
    return json.loads(
        operator(
            stack,
            "submit",
            "--profile",
            "customer-letter",
            "--batch",
            batch,
            "--json",
            *words,
            "-",
            status=status,
            input="\n".join(map(json.dumps, jobs)),
        )
    )


def again(stack, batch, *words):
    words = ("rerun", "--json", "--from-scratch", "--batch", batch, *words)
    counts = json.loads(operator(stack, *words))
    names = ("held", "reviews", "waiting", "overtaken", "invalid", "started")
    return {name: counts[name] for name in names if counts[name]}


def listed(stack, batch):
    batches = json.loads(operator(stack, "batch", "--json"))
    (found,) = [one for one in batches if one["batch"] == batch]
    return found


def many(prefix, n, scenario="clean", **fields):
    return [job(f"{prefix}-{number}", scenario, **fields) for number in range(n)]


def count(stack, table, batch, where="true"):
    return stack.sql(
        f"SELECT count(*) FROM draftmill.{table} WHERE {where} AND job_no IN "
        "(SELECT job_no FROM draftmill.job WHERE batch = %s)",
        [batch],
    )[0][0]


def n_calls(stack, batch):
    """A stalled worker may withdraw an unused intent and store another one later."""
    return count(stack, "v_intent", batch) - count(stack, "attempt", batch, "reason = 'withdrawn'")


def wait_taken_in(stack, batch, n):
    """Waits until the worker has acted on n stored jobs. It stores their offsets after that."""
    query = (
        "SELECT count(*) FROM draftmill.job JOIN draftmill.intake_offset "
        'USING (cluster, topic, partition) WHERE batch = %s AND "offset" < next_offset'
    )
    wait_until(lambda: stack.sql(query, [batch]) == [(n,)], what=f"the offsets of {n} jobs")


def wait_parked(stack, batch, n):
    wait_until(
        lambda: count(stack, "queue", batch, "parked_for IS NOT NULL") == n,
        every_s=0.1,
        what=f"{n} parked jobs",
    )


def wait_ends(stack, batch, **n_by_reason):
    n = sum(n_by_reason.values())
    wait_until(lambda: count(stack, "outcome", batch) >= n, every_s=0.1, what=f"{n} ends")
    reasons = stack.sql(
        "SELECT stop_reason FROM draftmill.v_job " "WHERE batch = %s AND outcome IS NOT NULL",
        [batch],
    )
    assert collections.Counter(reason for (reason,) in reasons) == collections.Counter(n_by_reason)


def change(stack, verb, batch):
    """Changes the state of a batch, and waits until the worker must obey it."""
    operator(stack, "batch", verb, batch)
    time.sleep(PAUSE_HOLDS_S)


def edit_profile(stack):
    path = pathlib.Path(stack.config).parent / "profiles/customer-letter.yaml"
    replace_in(path, "never blame the customer.", "never blame the customer. Be kind.")


@contextlib.contextmanager
def responses_held(stack):
    stack.model.control(latency_ms=HELD_MS)
    try:
        yield
    finally:
        stack.model.control(latency_ms=-1)


def wait_calls(stack, n):
    wait_until(lambda: stack.model.stats()["in_flight"] == n, what=f"{n} open calls")


def test_a_pause_starts_no_call_loses_nothing_and_blocks_no_other_batch(stack):
    name = "五月 /a"
    with responses_held(stack):
        submit(stack, name, many("pause", 40))
        wait_calls(stack, IN_FLIGHT)
        change(stack, "pause", name)
    submit(stack, name, many("pause-late", 10))
    wait_parked(stack, name, 50)
    stack.workers[-1].kill()
    stack.bury(stack.workers[-1])
    stack.start_worker()
    submit(stack, "other", many("other", 30))
    wait_ends(stack, "other", no_issues=30)
    assert n_calls(stack, name) == IN_FLIGHT
    golden(lines_with(lines_with(operator(stack, "batch"), name), " ana "))

    operator(stack, "batch", "resume", name)
    wait_ends(stack, name, no_issues=50)
    assert n_calls(stack, name) == 2 * 50
    changes = "SELECT state, actor, login FROM draftmill.batch_change WHERE batch = %s ORDER BY at"
    assert stack.sql(changes, [name]) == [
        ("paused", "ana", "draftmill_operator"),
        ("running", "ana", "draftmill_operator"),
    ]


def test_a_worker_that_cannot_read_the_states_starts_no_call(stack):
    with contextlib.closing(stack.connect()) as locker:
        with responses_held(stack):
            submit(stack, "blind", [job("blind")])
            wait_calls(stack, 1)
            locker.cursor().execute("BEGIN; LOCK draftmill.batch_change")
            time.sleep(PAUSE_HOLDS_S)
        wait_until(lambda: count(stack, "draft", "blind"))
        assert n_calls(stack, "blind") == 1
    wait_ends(stack, "blind", no_issues=1)


def test_a_cancel_is_final_and_its_rows_are_written_as_the_next_revision(stack):
    reviews.set_undo_seconds(stack, 0)
    first = [job("c-done"), job("c-open", stakes="high"), job("c-rejected", stakes="high")]
    submit(stack, "wrong", first, "--wait")
    reviews.decide(stack, reviews.review_of(stack, "c-rejected"), "reject")
    wait_until(lambda: count(stack, "review_end", "wrong"))
    rows = first + many("c", 40)
    with responses_held(stack):
        submit(stack, "wrong", rows)
        wait_calls(stack, IN_FLIGHT)
        wait_parked(stack, "wrong", 40 - IN_FLIGHT)
        stack.sql(
            "UPDATE draftmill.queue SET parked_for = 'retry', parked_batch = '', parked_rank = -1, "
            "parked_until = now() + '1 day' "
            "WHERE parked_for IS NOT NULL AND job_no % 2 = 0"
        )
        operator(stack, "batch", "cancel", "wrong")
        counts = submit(stack, "right", rows)  # Its jobs fill the worker's memory at once.
        assert (counts["revised"], counts["duplicates"]) == (41, 2)
        send(stack, job("c-late", batch="wrong"))
        # A parked job that the worker loads only after its row was submitted again is superseded.
        wait_until(lambda: count(stack, "outcome", "wrong") == 44, every_s=0.1, what="44 ends")
        ((n_late,),) = stack.sql(
            "SELECT count(*) FROM draftmill.v_job WHERE batch = 'wrong' AND stop_reason = %s",
            ["superseded"],
        )
        wait_ends(
            stack, "wrong", no_issues=1, high_stakes=2, canceled=41 - n_late, superseded=n_late
        )
    assert n_calls(stack, "wrong") == 2 * len(first) + IN_FLIGHT
    wait_ends(stack, "right", no_issues=40, high_stakes=1)
    assert submit(stack, "tomorrow", rows)["duplicates"] == len(rows)

    operator(stack, "batch", "cancel", "wrong")
    operator(stack, "batch", "resume", "wrong", status=65)
    operator(stack, "rerun", "--batch", "wrong", status=65)
    assert submit(stack, "wrong", [job("c-late")], status=65)["error"]["code"] == "batch_canceled"
    assert stack.sql("SELECT draftmill.pause_batch('wrong', 'budget')") == [(False,)]


def test_a_higher_budget_lifts_only_a_budget_pause(stack):
    operator(stack, "batch", "budget", "money", "1.50")
    for why, usd, state in (("budget", "2", "running"), ("escalations", "3", "paused")):
        stack.sql("SELECT draftmill.pause_batch('money', %s)", [why])
        operator(stack, "batch", "budget", "money", usd)
        assert listed(stack, "money")["state"] == state
    assert listed(stack, "money")["budget_usd"] == 3


@pytest.mark.parametrize(
    "line",
    [
        "batch pause",
        "batch stop a",
        "batch budget a lots",
        "rerun",
        "rerun --reason request_failed --started",
        "rerun --batch a --reason no_issues",
    ],
)
def test_wrong_usage(stack, line):
    operator(stack, *line.split(), status=64)


def test_an_expired_row_is_generated_with_a_new_deadline(stack):
    late = [job("expired", not_after="2020-01-01T00:00:00Z")]
    submit(stack, "late", late)
    wait_ends(stack, "late", expired=1)
    assert submit(stack, "late", late)["duplicates"] == 1
    tomorrow = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days=1)
    assert submit(stack, "late", [job("expired", not_after=tomorrow.isoformat())])["revised"] == 1
    wait_ends(stack, "late", expired=1, no_issues=1)


def test_a_batch_pauses_itself_over_30_percent_and_only_once(stack):
    for batch, n_truncated in (("fair", 55), ("bad", 56)):
        submit(
            stack,
            batch,
            many(f"{batch}-r", n_truncated, "truncated")
            + many(f"{batch}-n", 5, "nonsense")
            + many(f"{batch}-h", 70, stakes="high")
            + many(batch, 125 - n_truncated),
        )
        wait_until(lambda: count(stack, "outcome", batch) == 200, every_s=0.2)
    (event,) = wait_until(lambda: events(stack.workers[-1], "batch_auto_paused"))
    assert (event["batch"], event["top_stop_reason"]) == ("bad", "truncated")
    golden(lines_with(operator(stack, "batch"), "truncated"))
    operator(stack, "batch", "resume", "bad")
    submit(stack, "bad", many("bad-more", 5, "truncated"), "--wait")
    time.sleep(1)
    assert [listed(stack, batch)["state"] for batch in ("fair", "bad")] == ["running"] * 2


def test_rerun_replaces_only_undecided_and_unstarted_jobs(stack):
    reviews.set_undo_seconds(stack, 3600)
    rows = [
        job("a-done"),
        job("a-high", stakes="high"),
        job("a-decided", "nagging"),
        job("a-open", "nagging"),
    ]
    submit(stack, "fix", rows, "--wait")
    pending = reviews.decide(stack, reviews.review_of(stack, "a-decided"), "approve")
    with responses_held(stack):
        submit(stack, "fix", [job("a-begun")])
        wait_calls(stack, 1)
        change(stack, "pause", "fix")
    rows += many("a", 30)
    submit(stack, "fix", rows)
    event = job("a-event", batch="fix")
    send(
        stack,
        event,
        headers=[("ce_id", event.pop("id")), ("ce_source", "crm"), ("ce_region", "eu")],
    )
    wait_parked(stack, "fix", 32)
    stale = reviews.review_of(stack, "a-open")

    edit_profile(stack)
    only = ("--reason", "repeated_critique")
    assert again(stack, "fix", *only) == {"reviews": 1, "waiting": 31, "started": 1}
    assert again(stack, "fix", *only) == {"started": 1}
    assert again(stack, "fix", "--started") == {"reviews": 1, "waiting": 1}
    assert reviews.decide(stack, stale, "approve").state == "refused"
    assert reviews.state_of(stack, pending.decision_id) == ("pending", None)

    operator(stack, "batch", "resume", "fix")
    wait_ends(stack, "fix", superseded=32, no_issues=33, high_stakes=2, repeated_critique=3)
    assert (
        count(
            stack,
            "job JOIN draftmill.profile USING (profile_sha)",
            "fix",
            "(revision = 1) <> (body ~ 'Be kind')",
        )
        == 0
    )
    assert (
        stack.sql("SELECT source, attributes FROM draftmill.job WHERE id = 'a-event'")
        == [("crm", '{"region":"eu"}')] * 2
    )
    batch = listed(stack, "fix")
    assert (batch["n_jobs"], batch["n_done"], batch["n_escalated"]) == (36, 36, 3)
    assert submit(stack, "next-night", rows)["duplicates"] == len(rows)


def test_a_rewrite_ends_the_revision_that_still_waits(stack):
    operator(stack, "batch", "budget", "unedited", "3")  # creates the batch
    change(stack, "pause", "unedited")
    submit(stack, "unedited", [job("edit")])
    wait_parked(stack, "unedited", 1)
    submit(stack, "edited", [job("edit", variables={"plan": "Pro"})], "--budget", "3")
    wait_ends(stack, "unedited", superseded=1)
    wait_ends(stack, "edited", no_issues=1)


def test_few_jobs_start_although_a_large_batch_holds_all_memory(stack):
    with responses_held(stack):
        submit(stack, "large", many("large", 300, tenant="A"))
        wait_calls(stack, IN_FLIGHT)
        submit(stack, "small", [job("small")])
        submit(stack, "large", [job("tenant", tenant="B")])
        submit(stack, "large", [job("urgent", tenant="A")], "--topic", "draftmill.urgent")
        wait_parked(stack, "large", 300 - IN_FLIGHT)
        wait_calls(stack, IN_FLIGHT + 3)
        submit(stack, "medium", many("medium", 30))
        wait_until(lambda: count(stack, "job", "medium") == 30)
        assert stack.model.stats()["in_flight"] <= IN_FLIGHT + 10
    wait_ends(stack, "large", no_issues=302)
    order = stack.sql("SELECT batch FROM draftmill.v_job ORDER BY ended_at DESC LIMIT 120")
    assert set(order) == {("large",)}


def test_a_row_whose_canceled_copy_was_still_unread_gets_an_output(stack):
    def copies():
        return [record for record in stack.consume("draftmill.jobs") if record.key == b"unread"]

    submit(stack, "filler", [job("filler")], "--wait")
    stop_worker(stack)
    submit(stack, "unread", [job("unread")])
    # These separate the two copies. Otherwise the second one could be stored first.
    send(stack, *[job("filler")] * 500, partition=copies()[0].partition)
    operator(stack, "batch", "cancel", "unread")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiting = pool.submit(submit, stack, "second", [job("unread")], "--wait")
        wait_until(lambda: len(copies()) == 2)
        stack.start_worker()
        assert (waiting.result()["sent"], waiting.result()["ready"]) == (1, 1)
    assert submit(stack, "second", [job("unread")], "--wait")["ended"]["passed"] == 1


def test_a_free_slot_goes_to_the_urgent_topic_and_then_to_the_least_served(stack, one_slot):
    with responses_held(stack):
        submit(stack, "slot", many("slot", 15, tenant="A"))
        wait_calls(stack, 1)
        submit(stack, "slot", [job("slot-b", tenant="B")])
        submit(stack, "slot", [job("slot-urgent", tenant="A")], "--topic", "draftmill.urgent")
        wait_taken_in(stack, "slot", 17)
    wait_ends(stack, "slot", no_issues=17)
    order = stack.sql(
        "SELECT id FROM draftmill.v_intent i JOIN draftmill.job USING (job_no) "
        "WHERE batch = 'slot' AND call_no = 0 GROUP BY id ORDER BY min(i.at)"
    )
    assert order[1:3] == [("slot-urgent",), ("slot-b",)]
