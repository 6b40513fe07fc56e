"""An open transaction delays only what it touches, and any other stall is reported."""

import contextlib
import json
import threading
import urllib.error
import urllib.request

import psycopg2
import pytest
import reviews
from golden import golden, lines_with
from jobs import QUICK_GROUP, QUICK_MODEL, ends, events, job, send
from stack import PATIENCE_S, Stack, own_config, replace_in, wait_until

OPERATOR, READER, REVIEWER = "draftmill_operator", "draftmill_reader", "draftmill_reviewer"
TIMEOUT = "idle_in_transaction_session_timeout"


@pytest.fixture(scope="module")
def running():
    """A stack with a worker. It has a daily cap, so that commits lock the budgets."""
    with Stack() as started:
        started.config = own_config(started.folder)
        started.settings.update(
            QUICK_GROUP,
            DRAFTMILL_METRICS_LISTEN="127.0.0.1:0",
            DRAFTMILL_SPEND_DAILY_CAP_USD="1000",
        )
        started.start_migrated_pg()
        started.start_broker()
        started.start_model(**QUICK_MODEL)
        started.worker = started.start_worker()
        reviews.set_undo_seconds(started, 0)
        run(started, job("first"))  # A worker that starts under a lock takes in no job.
        yield started


@pytest.fixture
def stack(running):
    """The same stack, for a test that must not make any commit wait."""
    n_before = len(events(running.worker))
    yield running
    reviews.wait_settled(running)
    lines = events(running.worker)[n_before:]
    assert not [line for line in lines if line.get("sqlstate") == "55P03"]
    assert not [
        line for line in lines if line["event"] == "commits_stalled" and "blocker_pid" in line
    ]


@contextlib.contextmanager
def left_open(stack, role, query, parameters=None):
    """Rolls back at the end, which fails if the server has ended the transaction by then."""
    with contextlib.closing(stack.connect(role)) as connection, connection.cursor() as cursor:
        cursor.execute(f"SET {TIMEOUT} = '1h'; SET application_name = 'forgotten'")
        cursor.execute(f"BEGIN; {query}", parameters)
        yield cursor
        cursor.execute("ROLLBACK")


def run(stack, *jobs):
    send(stack, *jobs)
    unfinished = (
        "SELECT unnest(%s) EXCEPT "
        "SELECT id FROM draftmill.job JOIN draftmill.outcome USING (job_no)"
    )
    wait_until(lambda: not stack.sql(unfinished, [[one["id"] for one in jobs]]), what="outcomes")


def open_review(stack, id, **fields):
    run(stack, job(id, stakes="high", **fields))
    return reviews.review_of(stack, id)


def assert_others_go_on(stack, name):
    """A job of another batch is run, reviewed and released."""
    answer = reviews.decide(stack, open_review(stack, f"other-{name}", batch="other"), "approve")
    wait_until(lambda: reviews.state_of(stack, answer.decision_id) == ("final", None))


def edit_profile(stack, old, new):
    n_loaded = len(events(stack.worker, "profiles_reloaded"))
    replace_in(
        stack.config.replace("draftmill.yaml", "profiles/customer-letter.yaml"),
        f"undo_seconds: {old}",
        f"undo_seconds: {new}",
    )
    wait_until(lambda: events(stack.worker, "profiles_reloaded")[n_loaded:])


def batch_state(stack, batch):
    return stack.sql("SELECT state, reason FROM draftmill.batch WHERE batch = %s", [batch])


def readyz(stack):
    port = wait_until(lambda: events(stack.worker, "metrics_listening"))[0]["port"]
    try:
        return urllib.request.urlopen(f"http://127.0.0.1:{port}/readyz", timeout=PATIENCE_S).read()
    except urllib.error.HTTPError as error:
        return b"503 " + error.read()


def test_an_open_decision_delays_only_the_rerun_of_its_batch(stack):
    open_review(stack, "free", batch="rerun")
    review = open_review(stack, "held", batch="rerun")
    replaced = (
        "SELECT id, revision FROM draftmill.job WHERE batch = 'rerun' AND revision > 0 ORDER BY 1"
    )
    edit_profile(stack, 60, 31)
    n_postponed = len(events(stack.worker, "intake_postponed"))
    rerun = threading.Thread(target=lambda: stack.draftmill("rerun", "--batch", "rerun"))
    with left_open(stack, REVIEWER, "SELECT draftmill.decide(%s, 'approve', 'x')", [review.job_no]):
        rerun.start()
        wait_until(
            lambda: stack.sql(
                "SELECT FROM pg_stat_activity WHERE datname = current_database() "
                "AND wait_event_type = 'Lock' AND query ~ 'begin_rerun_chunk'"
            )
        )
        send(stack, job("free", revision=1))  # The open rerun has taken that revision.
        wait_until(lambda: events(stack.worker, "intake_postponed")[n_postponed:])
        edit_profile(stack, 31, 60)
        assert_others_go_on(stack, "decision")
        edit_profile(stack, 60, 31)
    rerun.join()
    assert stack.sql(replaced) == [("free", 1), ("held", 1)]
    edit_profile(stack, 31, 60)


def test_an_open_judgment_blocks_neither_workers_nor_another_judge(stack):
    begin = "SELECT draftmill.begin_judgment(1, 0, 1, 'model', 1000, 0, '')"
    ((number,),) = stack.sql(begin, role=OPERATOR)
    with left_open(
        stack,
        OPERATOR,
        f"{begin}; SELECT draftmill.confirm_judgment({number}, 0), "
        f"draftmill.end_judgment({number}, 'tie', 10)",
    ):
        assert_others_go_on(stack, "judgment")
        assert stack.sql(begin, role=OPERATOR)[0][0]


def test_judgments_that_do_not_see_each_other_cannot_exceed_the_cap(stack):
    begin = "SELECT draftmill.begin_judgment(1, 0, 1, 'model', 600000000, 0, '')"
    confirm = "SELECT draftmill.confirm_judgment(%s, 0)"
    ((before,),) = stack.sql("SELECT spent_usd FROM draftmill.v_spend_today")
    with left_open(stack, OPERATOR, begin) as slow:
        (late,) = slow.fetchone()
        ((early,),) = stack.sql(begin, role=OPERATOR)
        assert stack.sql(confirm, [early], role=OPERATOR) == [(True,)]
        slow.execute("COMMIT")
    assert stack.sql(confirm, [late], role=OPERATOR) == [(False,)]
    stack.sql("SELECT draftmill.end_judgment(%s, 'failed', 0)", [early], role=OPERATOR)
    assert stack.sql("SELECT spent_usd < %s + 1 FROM draftmill.v_spend_today", [before]) == [
        (True,)
    ]


def test_a_locked_batch_keeps_its_budget_and_pauses_afterward(stack):
    stack.sql("SELECT draftmill.change_batch('poor', new_budget => 1)")
    with left_open(stack, OPERATOR, "SELECT draftmill.change_batch('poor', new_budget => 1000000)"):
        send(stack, job("poor-1", batch="poor"))
        wait_until(lambda: events(stack.worker, "cap_reached"))
        assert_others_go_on(stack, "budget")
        assert "poor-1" not in json.dumps(stack.model.ledger())
    wait_until(lambda: batch_state(stack, "poor") == [("paused", "budget")])
    stack.sql("SELECT draftmill.change_batch('poor', 'canceled')")


def test_a_locked_batch_does_not_keep_another_from_pausing_itself(stack):
    def bad(batch, numbers):
        return [job(f"{batch}-{n}", "truncated", batch=batch) for n in numbers]

    with left_open(stack, OPERATOR, "SELECT draftmill.change_batch('locked', 'running')"):
        run(stack, *bad("locked", range(200)))
        run(stack, *bad("unlocked", range(200)))
        wait_until(lambda: batch_state(stack, "unlocked") == [("paused", "escalations")])
    send(stack, *bad("locked", [200]))
    wait_until(lambda: batch_state(stack, "locked") == [("paused", "escalations")])
    stack.sql("SELECT draftmill.change_batch(unnest('{locked,unlocked}'::text[]), 'canceled')")


def test_many_locked_reviews_do_not_hide_the_others(stack):
    ids = [f"bulk-{n}" for n in range(260)]
    run(stack, *(job(id, "refused") for id in ids))
    reviews.wait_settled(stack)
    last = reviews.review_of(stack, ids.pop())
    with left_open(stack, None, "SELECT FROM draftmill.job WHERE id = ANY(%s) FOR UPDATE", [ids]):
        stack.sql(
            "UPDATE draftmill.open_review SET wake_at = opened_at - interval '1 h' + "
            "(job_no = %s)::int * interval '30 min' WHERE job_no IN "
            "(SELECT job_no FROM draftmill.job WHERE id LIKE 'bulk-%%')",
            [last.job_no],
        )
        wait_until(
            lambda: stack.sql(
                "SELECT FROM draftmill.open_review WHERE job_no = %s " "AND wake_at > now()",
                [last.job_no],
            ),
            what="the recheck",
        )


def test_an_open_profile_version_delays_only_its_jobs(stack):
    ((body,),) = stack.sql(
        "SELECT body FROM draftmill.profile JOIN draftmill.job USING (profile_sha) "
        "WHERE id = 'first'"
    )
    body = body.replace('"undo_seconds":60', '"undo_seconds":32')
    with left_open(stack, OPERATOR, "SELECT draftmill.store_profile(%s)", [body]):
        n_postponed = len(events(stack.worker, "intake_postponed"))
        edit_profile(stack, 60, 32)
        send(stack, job("version-1"))
        wait_until(lambda: events(stack.worker, "intake_postponed")[n_postponed:])
        run(stack, job("version-2", profile="customer-email", language="en"))
    wait_until(lambda: ends(stack, "version-1"))
    edit_profile(stack, 32, 60)


def test_an_open_erasure_does_not_block_duplicates(stack):
    erased = job("erased", data_subject="p-1")
    run(stack, erased)
    reviews.wait_settled(stack)
    with left_open(stack, None, "SELECT draftmill.erase('p-1')"):
        send(stack, erased, job("after-erased"), partition=0)
        wait_until(lambda: ends(stack, "after-erased"))


def test_no_revision_is_stored_during_or_after_an_erasure(stack):
    run(stack, job("gone", revision=5, data_subject="p-2"))
    reviews.wait_settled(stack)
    n_postponed = len(events(stack.worker, "intake_postponed"))
    with left_open(stack, None, "SELECT draftmill.erase('p-2')") as eraser:
        send(stack, job("gone", revision=6))
        wait_until(lambda: events(stack.worker, "intake_postponed")[n_postponed:])
        eraser.execute("COMMIT")
    send(stack, job("gone"), job("gone", revision=4), job("gone", revision=7, hold=True, batch="x"))
    wait_until(lambda: len(events(stack.worker, "erased_id_skipped")) == 4)
    assert stack.sql("SELECT revision FROM draftmill.job WHERE id = 'gone'") == [(5,)]
    assert not stack.sql("SELECT FROM draftmill.dead_letter WHERE id = 'gone'")


def test_a_reader_blocks_nothing_with_any_lock_that_it_can_take(stack):
    tables = [
        name
        for name, in stack.sql(
            "SELECT oid::regclass::text FROM pg_class WHERE relkind IN ('r', 'p') "
            "AND relnamespace = 'draftmill'::regnamespace AND NOT relispartition"
        )
    ]
    locks = [f"PREPARE p{i} AS DELETE FROM {table}" for i, table in enumerate(tables)]
    locks += [
        "SELECT pg_advisory_lock(hashtext('draftmill.migrate')), "
        "pg_advisory_lock('draftmill.judgment'::regclass::oid::bigint)",
        "SELECT draftmill.output_horizon()",
        "SELECT FROM draftmill.v_job",
    ]
    with left_open(stack, READER, "; ".join(locks)):
        assert_others_go_on(stack, "reader")


def test_an_export_that_waits_makes_no_commit_wait(stack):
    with left_open(stack, READER, "PREPARE p AS DELETE FROM draftmill.release"), contextlib.closing(
        stack.connect(READER)
    ) as dashboard:

        def export():
            with contextlib.suppress(psycopg2.errors.RaiseException):
                dashboard.cursor().execute("SELECT draftmill.output_horizon()")

        waiting = threading.Thread(target=export)
        waiting.start()
        while waiting.is_alive():
            stack.sql("BEGIN; LOCK ONLY draftmill.release IN ROW EXCLUSIVE MODE NOWAIT; COMMIT")


def test_people_have_an_idle_timeout(stack):
    stack.sql(f"CREATE ROLE ana LOGIN IN ROLE {OPERATOR}, {REVIEWER}")
    for role in (OPERATOR, READER, REVIEWER, "ana"):
        assert stack.sql(f"SHOW {TIMEOUT}", role=role) == [("1min",)]
    stack.sql(f"ALTER DATABASE postgres RESET {TIMEOUT}")  # as in a shared database
    stack.close_idle()
    assert stack.sql(f"SHOW {TIMEOUT}", role=READER) == [("1min",)]
    assert stack.sql(f"SHOW {TIMEOUT}", role="ana") == [("0",)]
    for call in (
        "decide(1, 'approve', 'x')",
        "undo(gen_random_uuid())",
        "change_batch('idle')",
        "add_score(1, gen_random_uuid(), 'Ana', 1, '')",
        "process_rollup_queue()",
        "begin_judgment(1, 0, 1, 'model', 1, 0, '')",
    ):
        assert stack.sql(f"BEGIN; SELECT draftmill.{call}; SHOW {TIMEOUT}", role="ana") == [
            ("1min",)
        ], call
    stack.sql(f"ALTER DATABASE postgres SET {TIMEOUT} = '1min'")


def test_an_open_rollup_makes_no_worker_wait(stack):
    with left_open(stack, None, "LOCK draftmill.daily_rollup"):
        assert stack.sql(
            "SELECT draftmill.try_process_rollup_queue()", role="draftmill_worker"
        ) == [(None,)]


@contextlib.contextmanager
def stalled(stack, id):
    """Sends a job and yields the stall's log lines. The caller ends the stall."""
    n_stalled, n_resumed = (
        len(events(stack.worker, f"commits_{e}")) for e in ("stalled", "resumed")
    )
    send(stack, job(id))
    wait_until(
        lambda: readyz(stack).startswith(b"503")
        and events(stack.worker, "commits_stalled")[n_stalled:],
        what="a failing /readyz",
    )
    golden(lines_with(readyz(stack).decode(), "database: "))
    yield wait_until(lambda: events(stack.worker, "commits_stalled")[n_stalled:])
    wait_until(lambda: ends(stack, id) and not readyz(stack).startswith(b"503"))
    wait_until(lambda: events(stack.worker, "commits_resumed")[n_resumed:])


def test_a_table_lock_fails_readyz_and_the_log_names_its_holder(running):
    with left_open(
        running, None, "LOCK draftmill.queue; SELECT pg_backend_pid()"
    ) as holder, stalled(running, "table-lock") as (line,):
        assert line["blocker_pid"] == holder.fetchone()[0]
        assert [line[f"blocker_{key}"] for key in ("login", "application", "state")] == [
            "postgres",
            "forgotten",
            "idle in transaction",
        ]
        assert line["blocker_transaction_ms"] >= 3000
        holder.execute("ROLLBACK")


@pytest.mark.parametrize("table", ["queue", "batch_change"])
def test_a_table_lock_is_reported_although_no_commit_is_pending(running, table):
    n_stalled = len(events(running.worker, "commits_stalled"))
    with left_open(running, None, f"LOCK draftmill.{table}; SELECT pg_backend_pid()") as holder:
        line = wait_until(lambda: events(running.worker, "commits_stalled")[n_stalled:])[0]
        assert line["blocker_pid"] == holder.fetchone()[0]
        assert readyz(running).startswith(b"503")
    wait_until(lambda: not readyz(running).startswith(b"503"))


def test_a_silent_synchronous_standby_fails_readyz_and_is_named(running):
    def require_standby(name):
        running.sql("ALTER SYSTEM SET synchronous_standby_names = %s", [name])
        running.sql("SELECT pg_reload_conf()")

    require_standby("absent")
    wait_until(lambda: running.sql("SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep'"))
    with stalled(running, "standby") as (line,):
        golden(line["reason"])
        require_standby("")
