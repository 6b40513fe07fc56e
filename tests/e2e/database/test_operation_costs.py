"""Each operation on a mailing costs what the mailing has, and not what the database has stored.

A small mailing goes through its whole life beside 200,000 planted jobs. One worker does all of it,
so it keeps the plans that it made at first. The test bounds buffers and rows, never time.
"""

import contextlib
import time

import pytest
from exports import Export, invoice
from invoices import REFUSED
from jobs import QUICK_GROUP, QUICK_MODEL
from life import Life
from relay import Relay
from stack import Stack, own_config, wait_until
from ui import WebUI

N_ROWS, N_PLANTED = 40, 200_000

# The most buffers of each operation, with its worker and its sender: about three times its need.
BUFFERS_MAX = {
    "submit": 50_000,
    "process": 50_000,
    "decision": 30_000,
    "correction": 60_000,
    "night": 100_000,
    "rerun dialog": 50_000,
    "rerun": 100_000,
    "replace": 40_000,
    "spot check": 60_000,
    "release": 50_000,
    "send": 50_000,
    "retry": 20_000,
    "export": 20_000,
    "download": 30_000,
    "show": 30_000,
    "report": 100_000,
    "search": 10_000,
    "verify": 100_000,
    "erase": 60_000,
    "prune": 150_000,
    "dashboard page": 60_000,
    "batches page": 20_000,
    "batch page": 50_000,
    "jobs page": 15_000,
    "job page": 30_000,
    "quality page": 75_000,
    "spending page": 15_000,
}

# A scan of an index needs few buffers, so rows are counted too. No planted table has so few.
ROWS_MAX = 25_000
MAY_READ_ALL = ("search", "verify", "erase", "prune", "quality page")  # that is about all batches

POLLING_PER_S = 500  # buffers and rows, because a worker and a sender poll while a machine stalls

# A fifth of the jobs was replaced by a rerun, and the next fifth are their revisions. All others
# were sent, except for a few that are held. The last ones are in small batches, which fill the
# lists of the newest batches. Their time is tomorrow, so that `prune` leaves them alone.
PLANT = """
SET search_path = draftmill; SET session_replication_role = replica; SET jit = off;
CREATE TEMP TABLE planted AS
SELECT i, job_no_at(date_trunc('month', now(), 'UTC')) + i AS job_no, batch = 'held' AS is_held,
    fifth = 0 AS is_replaced, (fifth = 1)::int AS revision, lpad(to_hex(i), 32, '0')::uuid AS key,
    lpad(to_hex(i - (fifth = 1)::int * %(n)s / 5), 32, '0')::uuid AS first_key, batch,
    now() - interval '30 days' AS at
FROM generate_series(%(first)s, %(end)s - 1) i, LATERAL (SELECT i * 5 / %(n)s AS fifth) f, LATERAL (
    SELECT CASE WHEN fifth < 2 THEN 'rerun' WHEN i < %(n)s - 1000 THEN 'sent'
        WHEN i < %(n)s - 100 THEN 'held' ELSE 'small-' || i / 5 END AS batch) b;

INSERT INTO profile VALUES ('old', 'old', '{}') ON CONFLICT DO NOTHING;
INSERT INTO batch (batch, hold, changed_at)
SELECT batch, CASE batch WHEN 'held' THEN 'held' ELSE 'released' END,
    max(at + i * interval '1 s') FROM planted GROUP BY batch;
INSERT INTO daily_rollup (batch, measure, kind, item, day, profile, profile_sha, arm, bin, n, total)
SELECT batch, 'end', 'passed', 'no_issues', min(at), 'old', 'old', '', 0, count(*), 0
FROM planted WHERE NOT is_replaced GROUP BY batch;
INSERT INTO job (job_no, source, id, revision, batch, profile, profile_sha, stakes, salt, cluster,
    topic, partition, "offset", worker_id, at, seal, contacts)
SELECT job_no, 'old', lpad(i::text, 6, '0'), revision, batch, 'old', 'old', '', '', '', '', 0, 0, 0,
    now() + '1 day', '', CASE WHEN i %% 10 = 0 THEN E'\\nold' || i || '@example.org' END
FROM planted;
INSERT INTO job_key (key, job_no, first_key, revision)
SELECT key, job_no, first_key, revision FROM planted;
INSERT INTO draft (job_no, draft_no, step_no, seal, n_hard_failed, n_failed)
SELECT job_no, 0, 0, '', 0, 0 FROM planted;
INSERT INTO outcome
SELECT job_no, 'passed', 'no_issues', 0, NULL, 0, 0, 0, 0, 0, 0, 0, 0, at, '' FROM planted;
INSERT INTO output (job_no, seal, hash) SELECT job_no, '', '' FROM planted;
INSERT INTO output_queue SELECT job_no, batch, NULL, 'old', at FROM planted WHERE is_held;
INSERT INTO withdrawal (job_no, reason, actor, profile, day)
SELECT job_no, 'rerun', '', 'old', at FROM planted WHERE is_replaced;
INSERT INTO replacement SELECT job_no, job_no + %(n)s / 5 FROM planted WHERE is_replaced;
INSERT INTO release SELECT job_no, at, '' FROM planted WHERE NOT (is_held OR is_replaced);
INSERT INTO email (job_no, batch, state, epoch_no, due_at, expires_at)
SELECT job_no, batch, 'sent', 0, at, at FROM planted WHERE NOT (is_held OR is_replaced);
INSERT INTO step (job_no, step_no, input, profile_sha, worker_id, at, active_ms, seal, action, hash)
SELECT job_no, 0, 'started', 'old', 0, at, 0, '', 'end', '' FROM planted WHERE is_replaced;
INSERT INTO outbox (job_no, kind, topic, seal)
SELECT job_no, 'outcome', '', '' FROM planted WHERE is_replaced;
"""

# Puts the batch `rerun` on hold, with a spot check that was drawn before its last job arrived.
HOLD_AND_CHECK = """
SET search_path = draftmill; SET session_replication_role = replica;
UPDATE batch SET hold = 'held' WHERE batch = 'rerun';
INSERT INTO output_queue SELECT job_no, batch FROM email WHERE batch = 'rerun';
TRUNCATE release, email;
UPDATE job SET standard = 'used'
WHERE job_no = (SELECT max(job_no) FROM output_queue WHERE batch = 'rerun');
INSERT INTO spot_check (batch, check_no, target_percent, n_jobs, n_outputs, n_planned, actor,
    outputs, other_outputs, other_jobs)
SELECT 'rerun', 1, 5, 0, 0, 0, '', '{}', array_agg(job_no) FILTER (WHERE revision = 1),
    array_agg(job_no) FILTER (WHERE revision = 0)
FROM job WHERE batch = 'rerun' AND standard IS NULL;
INSERT INTO sample (job_no, draw_no, wording)
SELECT example_no, draw_no, wording FROM spot_check, standard_texts('rerun',
    array(SELECT job_no FROM job WHERE standard = 'used'));
ANALYZE job, outcome, output_queue, withdrawal;
"""

# pg_stat_statements counts each statement of the program with the functions that it calls.
STATEMENTS = """
SELECT shared_blks_hit + shared_blks_read, calls, left(regexp_replace(query, '\\s+', ' ', 'g'), 120)
FROM pg_stat_statements WHERE userid <> current_user::regrole ORDER BY 1 DESC
"""
ROWS_READ = """
SELECT relname, seq_tup_read FROM pg_stat_user_tables WHERE schemaname = 'draftmill'
UNION ALL
SELECT indexrelname, idx_tup_read FROM pg_stat_user_indexes WHERE schemaname = 'draftmill'
"""
# A session reports its rows when it ends. A worker's do so about once a second, so their rows may
# be blamed on a later operation.
END_SESSIONS = """
SELECT pg_terminate_backend(pid) FROM pg_stat_activity
WHERE datname = current_database() AND usename IN ('draftmill_operator', 'draftmill_privacy')
"""


@pytest.fixture(scope="module")
def stack():
    """Its statistics know of 100 jobs, none of which was held, revised or withdrawn."""
    with Stack() as stack:
        stack.config = own_config(stack.folder)
        stack.start_pg()
        stack.sql("ALTER SYSTEM SET shared_preload_libraries = pg_stat_statements")
        stack.sql("ALTER SYSTEM SET autovacuum = off")
        stack.stop_pg("fast")
        stack.start_migrated_pg()
        stack.settings.update(QUICK_GROUP)
        stack.start_model(**QUICK_MODEL)
        stack.sql("CREATE EXTENSION pg_stat_statements")
        stack.sql(PLANT, {"n": N_PLANTED, "first": N_PLANTED - 100, "end": N_PLANTED})
        stack.sql("ANALYZE")
        stack.sql(PLANT, {"n": N_PLANTED, "first": 0, "end": N_PLANTED - 100})
        yield stack


class Meter:
    """Collects a description of each operation that has exceeded a bound."""

    def __init__(self, stack):
        self.stack, self.faults = stack, []
        self.rows_read = dict(stack.sql(ROWS_READ))

    @contextlib.contextmanager
    def measure(self, name):
        self.stack.sql("SELECT pg_stat_statements_reset()")
        began = time.monotonic()
        yield
        statements = self.stack.sql(STATEMENTS)
        n_buffers = sum(n for n, _, _ in statements)
        allowance = POLLING_PER_S * (time.monotonic() - began)
        wait_until(lambda: not self.stack.sql(END_SESSIONS))
        before, self.rows_read = self.rows_read, dict(self.stack.sql(ROWS_READ))
        n_rows, source = max((n - before.get(key, 0), key) for key, n in self.rows_read.items())

        summary = f"{name}: {n_buffers} buffers, {n_rows} rows of {source}"
        print(summary)
        kind = name.split(",")[0]
        if n_buffers > BUFFERS_MAX[kind] + allowance or (
            n_rows > ROWS_MAX + allowance and kind not in MAY_READ_ALL
        ):
            self.faults += [summary, *("  %d in %d calls of %s" % one for one in statements[:3])]


STATISTICS = ["stale", pytest.param("fresh", marks=pytest.mark.weekly)]  # a costly variant


@pytest.mark.parametrize("statistics", STATISTICS)
def test_no_operation_on_a_mailing_reads_the_other_jobs(stack, statistics):
    stack.start_broker()
    with stack.copied_database():
        if statistics == "fresh":
            stack.sql("ANALYZE")
        meter = Meter(stack)
        with Life(stack, N_ROWS, meter.measure) as life:
            life.correct()
            life.deliver()
            life.audit(erase_address=False)
    assert not meter.faults, "\n".join(meter.faults)


@pytest.mark.parametrize("statistics", STATISTICS)
def test_no_night_that_stops_emails_reads_the_other_jobs(stack, statistics):
    stack.start_broker()
    rows = [invoice(f"INV-{i}", to=f"p{i // 2}") for i in range(N_ROWS)]
    tonight = [row | {"opted_out": "yes"} for row in rows[:10:2]] + rows[1:10:2]
    tonight += [row | {"id": row["id"].lower(), "amount": "45"} for row in rows[10:20]]
    tonight += rows[20:30] + [rows[20] | {"amount": "45"}]
    with stack.copied_database(), Relay() as relay:
        if statistics == "fresh":
            stack.sql("ANALYZE")
        # Keep the test's own polling from reading whole tables.
        stack.sql("TRUNCATE draftmill.output_queue")
        (database,) = stack.sql("SELECT current_database()")[0]
        stack.sql(f"ALTER ROLE postgres IN DATABASE {database} SET enable_seqscan = off")
        stack.close_idle()
        mails, worker = Export(stack, "nights"), stack.start_worker()
        mails.submit("mon", rows)
        meter = Meter(stack)
        with meter.measure("night"):
            assert mails.submit("tue", tonight, "--complete", REFUSED)["stopped_emails"] == 25
        mails.decide("INV-1")
        with meter.measure("send"):
            assert len(mails.send(relay)) == 20
        assert worker.terminate() == 0
    assert not meter.faults, "\n".join(meter.faults)


def test_a_large_batchs_page_does_not_look_up_each_job(stack):
    n_held = N_PLANTED // 5
    with stack.copied_database():
        stack.sql(HOLD_AND_CHECK)
        with WebUI(stack, operators=["olga"]) as ui:
            stack.sql("SELECT pg_stat_statements_reset()")
            assert f"Release {n_held:,} outputs" in ui.person("olga").get("/batch?name=rerun").text
        statements = stack.sql(STATEMENTS)
    # A lookup needs at least two buffers, whereas a scan gets many jobs from each.
    assert sum(n for n, _, _ in statements) < 2 * n_held, statements[:3]
