"""Failovers to real standbys, and restores. Batches pause exactly if commits may have been lost."""

import contextlib
import csv
import io
import json
import os
import signal
import time

import pytest
import verify
from crashes import (
    assert_consistent,
    crash_stack,
    end,
    ready,
    wait_all_ended,
    wait_leased,
    with_short_lease,
)
from golden import golden
from jobs import count, ends, events, job, send
from patience import avoid_midnight
from stack import HELD_MS, replace_in, wait_until
from standbys import Copy, make_synchronous, restore, standby

WAL_FUNCTIONS = "wal|xlog|lsn|pg_control_"
TEMPORARY = 75


@contextlib.contextmanager
def stack_with_copies():
    with crash_stack() as started:
        started.copies = []
        try:
            yield started
        finally:
            for copy in started.copies:
                copy.stop()


@pytest.fixture
def stack():
    with stack_with_copies() as started:
        yield started


def revoke_wal_functions(stack):
    for (function,) in stack.sql(
        (
            "SELECT oid::regprocedure::text FROM pg_proc WHERE proname ~ %s "
            "AND proname ~ '^pg_' AND proname !~ '^pg_lsn'"
        ),
        [WAL_FUNCTIONS],
    ):
        stack.sql(f"REVOKE EXECUTE ON FUNCTION {function} FROM PUBLIC")


def batch_of(name, n=4):
    return [job(f"{name}-{i}", batch=name) for i in range(n)]


def start_batch(stack):
    """Returns a worker, and the jobs of the batch `may`, whose first calls stay in flight."""
    jobs = batch_of("may")
    ((began,),) = stack.sql("SELECT now()")
    stack.model.control(latency_ms=HELD_MS)
    (worker,) = ready(stack.start_worker())
    send(stack, *jobs)
    wait_leased([worker], lambda: stack.model.stats()["requests"] >= len(jobs), what="the calls")
    wait_leased(
        [worker],
        lambda: stack.sql("SELECT seen_at > %s FROM draftmill.epoch", [began]) == [(True,)],
        what="a look at the standbys",
    )
    return worker, jobs


def replace_worker(stack, old):
    stack.bury(old)
    stack.model.control(latency_ms=-1)
    return ready(stack.start_worker())[0]


def paused(stack):
    return dict(stack.sql("SELECT batch, reason FROM draftmill.batch WHERE state = 'paused'"))


def notes(stack):
    report = json.loads(stack.draftmill("check", "config", "--json", check=False).stdout)
    return "\n".join(report["notes"])


def test_an_asynchronous_standby_lacks_the_last_commits(stack):
    copy = standby(stack, "behind")
    worker, may = start_batch(stack)
    copy.disconnect()
    stack.draftmill("batch", "budget", "june", "5")  # the standby never hears of this batch
    june, single = batch_of("june"), job("single")
    send(stack, *june, single)
    stack.model.control(latency_ms=-1)
    wait_all_ended(stack, [*may, *june, single])
    exported = stack.draftmill("export").stdout
    copy.promote()
    assert worker.wait() == TEMPORARY

    worker = replace_worker(stack, worker)
    assert paused(stack) == {"may": "lost_commits", "june": "lost_commits"}
    assert "verify --results" in events(worker, "commits_lost")[0]["hint"]
    assert {line["batch"] for line in events(worker, "batch_auto_paused")} == {"may", "june"}
    send(stack, job("july-0", batch="july"))
    wait_until(
        lambda: stack.sql("SELECT count(*) FROM draftmill.queue WHERE parked_for IS NOT NULL")
        == [(8,)]
        and len(ends(stack)) == 2
    )
    assert set(ends(stack)) == {"single", "july-0"}
    assert "draftmill batch resume 'june'" in stack.draftmill("batch").stdout
    waited = stack.draftmill(
        "submit",
        "--wait",
        "--profile",
        "customer-letter",
        "--batch",
        "may",
        "-",
        input=json.dumps(may[0]),
        check=False,
    )
    assert waited.returncode == 3 and "verify --results" in waited.stderr

    done = stack.draftmill("verify", "--results", "--json", check=False)
    affected = {
        one["id"]: one["delivery_key"]
        for one in json.loads(done.stdout)["results"]["affected_jobs"]
    }
    keys = {one["id"]: verify.delivery_key("", one["id"], 0) for one in (*may, *june, single)}
    assert done.returncode == 1 and affected == keys
    assert keys["june-0"] in stack.draftmill("verify", "--results", check=False).stdout

    stack.draftmill("batch", "resume", "may")
    stack.draftmill("batch", "resume", "june")
    wait_all_ended(stack, [*may, *june])
    end(worker)
    end(stack.start_worker())
    assert not paused(stack)
    keys["july-0"] = verify.delivery_key("", "july-0", 0)
    published = [json.loads(record.value) for record in stack.consume("draftmill.results")]
    assert len(published) > len(keys)
    assert {(event["job"]["id"], event["delivery_key"]) for event in published} == set(keys.items())
    rows = [
        row
        for text in (exported, stack.draftmill("export").stdout)
        for row in csv.DictReader(io.StringIO(text.lstrip("\ufeff")))
    ]
    assert {(row["id"], row["delivery_key"]) for row in rows} == set(keys.items())


@pytest.mark.parametrize("has_wal_functions", [True, False])
def test_an_asynchronous_failover_pauses_without_a_surviving_worker(stack, has_wal_functions):
    if not has_wal_functions:
        revoke_wal_functions(stack)
    copy = standby(stack, "behind")
    worker, _ = start_batch(stack)
    worker.kill()
    copy.catch_up()
    copy.promote()
    replace_worker(stack, worker)
    assert paused(stack) == {"may": "lost_commits"}


@pytest.mark.parametrize("case", ["killed worker", "no WAL functions", "second standby"])
def test_nothing_pauses_after_a_failover_to_a_synchronous_standby(stack, case):
    if case == "no WAL functions":
        revoke_wal_functions(stack)
    copy = standby(stack, "twin")
    if case == "second standby":
        standby(stack, "remote")
    make_synchronous(stack, "twin")
    worker, jobs = start_batch(stack)
    if case == "killed worker":
        worker.kill()
    copy.promote()
    assert case == "killed worker" or worker.wait() == TEMPORARY
    worker = replace_worker(stack, worker)
    assert not paused(stack)
    wait_all_ended(stack, jobs)
    end(worker)
    assert_consistent(stack, jobs, lost=len(jobs))


def test_the_wrong_standby_is_promoted(stack):
    standby(stack, "twin")
    remote = standby(stack, "remote")
    make_synchronous(stack, "twin")
    worker, jobs = start_batch(stack)
    remote.disconnect()
    stack.model.control(latency_ms=-1)
    wait_all_ended(stack, jobs)
    remote.promote()
    assert worker.wait() == TEMPORARY
    replace_worker(stack, worker)
    assert paused(stack) == {"may": "lost_commits"}


@pytest.mark.parametrize("survives", [True, False])
def test_only_all_workers_together_can_rule_out_a_loss(stack, survives):
    copy = standby(stack, "twin")
    standby(stack, "remote")
    make_synchronous(stack, "twin")
    busy, _ = start_batch(stack)
    (idle,) = ready(stack.start_worker())
    busy.sigstop()
    copy.promote()
    assert idle.wait() == TEMPORARY
    successor = stack.start_worker()
    wait_until(
        lambda: stack.sql("SELECT FROM pg_stat_activity WHERE application_name = 'draftmill-start'")
    )
    if survives:
        busy.sigcont()
        assert busy.wait() == TEMPORARY
    else:
        busy.kill()
        stack.sql("UPDATE draftmill.epoch SET began_at = began_at - interval '15 s'")
    ready(successor)
    assert paused(stack) == ({} if survives else {"may": "lost_commits"})


def test_an_idle_worker_misses_its_heartbeats_after_a_restore(stack):
    worker, _ = start_batch(stack)
    backup = Copy(stack, "backup")
    count = "SELECT n_heartbeats FROM draftmill.worker_lease"
    ((before,),) = stack.sql(count)
    wait_until(lambda: stack.sql(count)[0][0] > before + 1)
    restore(stack, backup)
    assert worker.wait() == TEMPORARY
    replace_worker(stack, worker)
    assert paused(stack) == {"may": "lost_commits"}


def test_a_surviving_worker_does_not_hide_the_evidence_in_kafka(stack):
    worker, _ = start_batch(stack)
    stack.stop_pg()
    stack.start_pg()
    wait_until(
        lambda: stack.sql(
            "SELECT server_started_at = pg_postmaster_start_time() FROM draftmill.epoch"
        )
        == [(True,)]
    )
    worker.kill()
    stack.sql("SELECT draftmill.check_epoch(null, null, is_behind_kafka => true)")
    replace_worker(stack, worker)
    assert paused(stack) == {"may": "lost_commits"}


def test_a_locked_batch_neither_delays_the_start_nor_runs_after_a_loss(stack):
    worker, _ = start_batch(stack)
    worker.kill()
    stack.sql("UPDATE draftmill.epoch SET table_oid = 0")  # as after restoring a dump
    with contextlib.closing(
        stack.connect("draftmill_operator")
    ) as operator, operator.cursor() as cursor:
        cursor.execute("BEGIN; SELECT draftmill.change_batch('may', 'running')")
        worker = replace_worker(stack, worker)
        assert [line["batch"] for line in events(worker, "batch_auto_paused")] == ["may"]
        send(stack, job("single"))
        wait_until(
            lambda: stack.sql("SELECT count(*) FROM draftmill.queue WHERE parked_for IS NOT NULL")
            == [(4,)]
            and ends(stack)
        )
        assert set(ends(stack)) == {"single"}
        cursor.execute("COMMIT")
    wait_until(lambda: paused(stack) == {"may": "lost_commits"})
    stack.draftmill("batch", "resume", "may")
    wait_all_ended(stack, batch_of("may"))


@contextlib.contextmanager
def frozen_primary(stack):
    with open(f"{stack.folder}/pg/data/postmaster.pid") as file:
        pids = [
            int(file.readline()),
            *(pid for pid, in stack.sql("SELECT pid FROM pg_stat_activity")),
        ]

    def signal_all(number):
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)

    signal_all(signal.SIGSTOP)
    try:
        yield
    finally:
        signal_all(signal.SIGCONT)


@with_short_lease(stack_with_copies)
def test_a_frozen_primary_is_abandoned(stack, lease_s):
    stack.settings["DRAFTMILL_WORKER_LEASE_TIMEOUT_MS"] = str(1000 * lease_s)
    copy = standby(stack, "twin")
    make_synchronous(stack, "twin")
    worker, jobs = start_batch(stack)
    with frozen_primary(stack):
        copy.sql("SELECT pg_promote()")
        stack.conninfo = copy.conninfo
        assert worker.wait() == TEMPORARY
        del stack.settings["DRAFTMILL_WORKER_LEASE_TIMEOUT_MS"]
        replace_worker(stack, worker)
        wait_all_ended(stack, jobs)
    assert not paused(stack)


@with_short_lease(stack_with_copies)
def test_responses_are_kept_until_a_frozen_primary_returns(stack, lease_s):
    stack.settings["DRAFTMILL_WORKER_LEASE_TIMEOUT_MS"] = str(1000 * lease_s)
    worker, jobs = start_batch(stack)
    with frozen_primary(stack):
        stack.model.control(latency_ms=-1)
        wait_leased([worker], lambda: events(worker, "trail_down"), what="trail_down")
    wait_all_ended(stack, jobs, worker)
    end(worker)
    assert_consistent(stack, jobs, lost=0)


def test_nothing_pauses_after_a_crash_or_a_restart(stack):
    worker, jobs = start_batch(stack)
    stack.stop_pg()
    stack.start_pg()
    wait_until(
        lambda: stack.sql(
            "SELECT server_started_at = pg_postmaster_start_time() FROM draftmill.epoch"
        )
        == [(True,)]
    )
    assert worker.alive
    worker.kill()
    stack.stop_pg("fast")
    stack.start_pg()
    replace_worker(stack, worker)
    wait_all_ended(stack, jobs)
    assert stack.sql("SELECT count(*) FROM draftmill.epoch") == [(1,)]


def test_a_backup_of_a_synchronous_cluster_is_recovered(stack):
    standby(stack, "twin")
    make_synchronous(stack, "twin")
    worker, _ = start_batch(stack)
    worker.kill()
    backup = Copy(stack, "backup")
    with open(f"{backup.folder}/data/postgresql.auto.conf", "w") as settings, open(
        f"{backup.folder}/data/recovery.signal", "w"
    ):
        settings.write("restore_command = 'false'\n")
    restore(stack, backup)
    wait_until(lambda: stack.sql("SELECT pg_is_in_recovery()") == [(False,)])
    replace_worker(stack, worker)
    assert paused(stack) == {"may": "lost_commits"}


@pytest.mark.parametrize("evidence", ["worker", "Kafka"])
def test_a_restore_on_the_same_timeline(stack, evidence):
    (worker,) = ready(stack.start_worker())
    backup = Copy(stack, "backup")
    send(stack, *batch_of("may"))
    wait_all_ended(stack, batch_of("may"))
    if evidence == "Kafka":
        end(worker)
    restore(stack, backup)
    assert evidence == "Kafka" or worker.wait() == TEMPORARY
    worker = replace_worker(stack, worker)
    assert paused(stack) == {"may": "lost_commits"}
    assert evidence in events(worker, "commits_lost")[0]["reason"]


def test_a_mapped_topic_is_evidence_of_a_restore_and_its_batch_pauses(stack):
    avoid_midnight()
    replace_in(
        stack.config,
        "\nkafka:\n",
        (
            "\nkafka:\n  mappings:\n    own: {topic: events, profile: security-finding, id: /id, "
            "variables: {rule: /rule, location: /at}}\n"
        ),
    )
    stack.produce("events", "before")
    (worker,) = ready(stack.start_worker())
    wait_until(lambda: count(stack, "dead_letter") == 1)
    backup = Copy(stack, "backup")
    stack.produce("events", "after")
    wait_until(lambda: count(stack, "dead_letter") == 2)
    end(worker)
    restore(stack, backup)
    worker = replace_worker(stack, worker)
    assert paused(stack) == {f"own-{time.strftime('%F', time.gmtime())}": "lost_commits"}
    assert "Kafka" in events(worker, "commits_lost")[0]["reason"]


def test_a_dump_is_restored(stack):
    worker, _ = start_batch(stack)
    worker.kill()
    Copy.run("pg_dump", stack.conninfo, "--schema=draftmill*", "-f", f"{stack.folder}/dump.sql")
    stack.sql("DROP SCHEMA draftmill, draftmill_reviewer CASCADE")
    Copy.run(
        "psql", stack.conninfo, "-Xq", "-v", "ON_ERROR_STOP=1", "-f", f"{stack.folder}/dump.sql"
    )
    replace_worker(stack, worker)
    assert paused(stack) == {"may": "lost_commits"}


def test_check_config_warns_without_pg_monitor(stack):
    golden(notes(stack))
    standby(stack, "twin")
    golden(notes(stack))
    make_synchronous(stack, "twin")
    golden(notes(stack))
    standby(stack, "remote")
    golden(notes(stack))
    stack.settings["DRAFTMILL_DATABASE_CONNINFO"] += " options=-csynchronous_commit=local"
    golden(notes(stack))
