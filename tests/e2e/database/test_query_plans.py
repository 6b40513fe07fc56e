"""No statement of a worker, and none of erase(), reads more because the backlog or history is long.

auto_explain logs the plan of every statement, including those inside functions, so a new query is
covered without being listed here. The tests assert on rows and buffers, never on time.
test_operation_costs.py covers the life of a mailing.
"""

import contextlib
import json
import re

import pytest
import reviews
from jobs import QUICK_GROUP, QUICK_MODEL, count, drain, job, send
from patience import wait_until
from planted import plant
from stack import Stack

N_PARKED, N_OLD = 30000, 3000
ROWS_MAX = {"queue": 10001}  # Workers count parked jobs up to a limit.
OTHER_ROWS_MAX = 2000

# The backlog is half paused and half not due yet. Everything else is history.
PLANT = """
set search_path = draftmill;
create temp table n as select i, (select job_no from job where id = 'first') - 1000000 + i as job_no
    from generate_series(%(first)s, %(n_parked)s) i;
create temp table old as select i, job_no - 1000000 as job_no from n where i <= %(n_old)s;
create temp view every_job as
    select *, case i %% 2 when 0 then 'paused' else 'late' end as batch from n
    union all select *, 'old-' || i from old;

insert into job (job_no, source, id, revision, batch, profile, profile_sha, stakes, salt, cluster,
    topic, partition, "offset", worker_id, at, seal)
select e.job_no, '', 'p' || e.job_no, 0, e.batch, profile, profile_sha, stakes, '', cluster, topic,
    partition, 0, 1, at, '' from every_job e, job where id = 'first';
insert into job_key (key, job_no, data_subject, first_key, revision)
select md5(job_no::text)::uuid, job_no, 'person-' || job_no, md5(job_no::text)::uuid, i %% 2
from every_job;
insert into queue (job_no, kind, parked_for, parked_batch, parked_name, parked_variant,
    parked_rank, parked_until, job_batch)
select job_no, 'run', case batch when 'paused' then 'pause' else 'turn' end, batch, '', i %% 7, 0,
    now() + case batch when 'paused' then interval '0' else '1 day' end, batch
from every_job where batch in ('paused', 'late');

insert into outcome (job_no, outcome, stop_reason, n_iterations, n_calls, input_tokens,
    cached_tokens, output_tokens, cost_micro_usd, active_ms, worker_id, at, head)
select job_no, 'escalated', 'high_stakes', 0, 0, 0, 0, 0, 0, 0, 1, now(), '' from old;
update open_review set wake_at = now() + '1 day';
update open_review set state = 'closing' where job_no %% 2 = 0; -- a gauge counts the open ones
delete from rollup_queue;
insert into batch (batch) select 'old-' || i from old;
insert into batch_change (batch, state, actor, at) select 'old-' || i, 'running', '', now()
    from old;
insert into batch_sample select 'old-' || i, '', '{}' from old;
insert into worker (host, pid, version, schema_version, ended_at)
select '', 0, '', (select schema_version()), now() from old;
insert into crash (incident, target) select i, 'jobs/0/' || i from old;
insert into budget_grant (worker_id, grant_no, commit_no, batch, day, spent, reserved, granted)
select 1, 1000 + i, 0, 'old-' || i, current_date - 9, 1, 0, 1 from old;
insert into dead_letter (dead_letter_no, cluster, topic, partition, "offset", reason, worker_id, at,
    value, source, id, data_subject)
select job_no - 1000000, '', '', 0, i, 'conflict', 1, now(), '{}', '', i, 'person-' || i from old;
"""
# Each has 5,000 jobs in Kafka, but the second was interrupted.
PLANT_SUBMISSIONS = """
insert into draftmill.submission (submission_no, batch, n_jobs, actor, sent_at)
values (1, 'unread', 5000, '', now()), (2, 'unread', 5000, '', null);
insert into draftmill.expected_job (key, first_key, revision, sha, batch, submission_no,
    message_sha)
select key, key, 0, sha, 'unread', 1 + i % 2, sha
from generate_series(1, 10000) i, sha256(i::text::bytea) sha, cast(md5(sha) as uuid) key;
"""


@contextlib.contextmanager
def planted_stack():
    with Stack() as stack:
        stack.settings.update(QUICK_GROUP, DRAFTMILL_WORKER_STATE_DIR=f"{stack.folder}/state")
        stack.start_migrated_pg()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        stack.sql("ALTER SYSTEM SET autovacuum = off")
        stack.sql("SELECT pg_reload_conf()")
        send(stack, job("first", data_subject="somebody"))
        drain(stack)
        stack.sql(PLANT, dict(first=1, n_parked=20, n_old=20))
        stack.sql("ANALYZE")
        stack.sql(PLANT, dict(first=21, n_parked=N_PARKED, n_old=N_OLD))
        stack.sql("SELECT draftmill.change_batch('paused', 'paused')")
        yield stack


@pytest.fixture(scope="module")
def stale_statistics():
    with planted_stack() as stack:
        yield stack


@pytest.fixture(scope="module")
def fresh_statistics():
    with planted_stack() as stack:
        stack.sql("VACUUM ANALYZE")
        yield stack


@pytest.fixture(params=["stale_statistics", "fresh_statistics"])
def stack(request):
    """With parameters of its own, a module fixture would be rebuilt often in a shuffled run."""
    return request.getfixturevalue(request.param)


@pytest.fixture
def copied_database(stack):
    with stack.copied_database():
        yield


class Plans:
    """Collects the plans of the sessions that start within the `with` block."""

    def __init__(self, stack):
        self.stack = stack
        self.log = open(f"{stack.folder}/pg/postgres.log", errors="replace")
        self.log.seek(0, 2)
        self.text = ""

    def __enter__(self):
        self.set(
            "session_preload_libraries = auto_explain",
            *(
                f"auto_explain.log_{one}"
                for one in (
                    "min_duration = 0",
                    "analyze = on",
                    "buffers = on",
                    "timing = off",
                    "format = json",
                    "nested_statements = on",
                )
            ),
        )
        return self

    def __exit__(self, *_):
        self.set("session_preload_libraries = DEFAULT")
        self.read()
        self.log.close()

    def set(self, *settings):
        ((name,),) = self.stack.sql("SELECT current_database()")
        self.stack.sql(";".join(f"ALTER DATABASE {name} SET {one}" for one in settings))
        self.stack.close_idle()

    def read(self):
        self.text += self.log.read()
        return self.text

    def assert_bounded(self, up_to=None):
        """Fails with a line for each statement that has a scan that read too much.

        With `up_to`, the last statement that counts is the first one that contains this text.
        """
        found = {}
        for text in re.findall(r"plan:\n\t(\{.*?\n\t\})", self.text, re.S):
            plan = json.loads(text)
            query = " ".join(plan["Query Text"].split())
            for node in (
                [] if query[:3].isupper() else scans(plan["Plan"])
            ):  # uppercase: the test's own
                table, loops = node["Relation Name"], node["Actual Loops"]
                n_rows = loops * (node["Actual Rows"] + node.get("Rows Removed by Filter", 0))
                n_buffers = node["Shared Hit Blocks"] + node["Shared Read Blocks"]
                # A node's buffers include those of the subqueries that it evaluates.
                is_leaf = "Plans" not in node and "InitPlan" not in text
                if n_rows > ROWS_MAX.get(table, OTHER_ROWS_MAX) or (
                    is_leaf and n_buffers > 100 + 10 * max(n_rows, loops)
                ):
                    found[query] = f"{table}: {n_rows} rows, {n_buffers} buffers: {query[:150]}"
            if up_to and up_to in query:
                break
        assert "Query Text" in self.text
        if found:
            pytest.fail("\n".join(found.values()))


def scans(node):
    if node["Node Type"].endswith("Scan") and not node.get("Relation Name", "pg_").startswith(
        "pg_"
    ):
        yield node
    for child in node.get("Plans", []):
        yield from scans(child)


def test_a_worker_reads_neither_the_backlog_nor_the_history(stack):
    reviews.set_undo_seconds(stack, 0)
    stack.sql(
        "SELECT draftmill.change_batch('held', 'paused'), draftmill.change_batch('wrong',"
        " 'paused'), draftmill.change_batch('held', new_budget => 100000000)"
    )
    with Plans(stack) as plans:
        victim = stack.start_worker()
        send(
            stack,
            job("held", batch="held", stakes="high"),
            job("wrong", batch="wrong"),
            job("doomed", batch="old-0", stakes="high"),
            job("first", revision=1),
            job("first"),
        )
        stack.produce("draftmill.jobs", "garbage")
        wait_until(
            lambda: count(stack, "queue WHERE parked_batch IN ('held', 'wrong')") == 2
            and reviews.review_of(stack, "doomed"),
            every_s=0.2,
        )
        victim.kill()
        stack.bury(victim)
        worker = stack.start_worker("--drain")  # The backlog keeps it from finishing.
        stack.sql(
            "SELECT draftmill.change_batch('held', 'running'), draftmill.change_batch('wrong',"
            " 'canceled'), draftmill.change_batch('old-0', 'canceled')"
        )
        wait_until(lambda: reviews.review_of(stack, "held"), every_s=0.2)
        reviews.decide(stack, reviews.review_of(stack, "held"), "approve")
        wait_until(
            lambda: count(stack, "review_end") == 2 and count(stack, "queue") == N_PARKED,
            every_s=0.2,
        )
        stack.sql(
            "INSERT INTO draftmill.rollup_queue SELECT array_agg(job_no), 'outcome' "
            "FROM (SELECT job_no FROM draftmill.outcome LIMIT 501) o"
        )
        wait_until(lambda: not count(stack, "rollup_queue"), every_s=0.2)
        for part in (
            "as e (topic, partition, low, high, committed)",
            "parked_rank >= 0 from draftmill.queue",
            "end_reason = 'lease'",
        ):  # the drain check, the scan for lost rows, a takeover
            wait_until(lambda: part in plans.read(), every_s=0.2, what=part)
        worker.terminate()
    plans.assert_bounded()


def test_no_function_takes_its_plan_from_its_caller(stack):
    ((no,),) = stack.sql("SELECT min(job_no) FROM draftmill.job WHERE id = 'first'")
    switches = ("seqscan", "nestloop", "hashjoin", "mergejoin", "bitmapscan", "sort")
    calls = f"SELECT review_blocker({no}), review_cause({no}), current_job_of({no})"
    nodes = {}
    for value, mode in (("on", "custom"), ("off", "generic")):
        with Plans(stack) as plans:
            settings = "".join(f"SET enable_{one} = {value}; " for one in switches)
            stack.sql(
                f"{settings} SET plan_cache_mode = force_{mode}_plan;"
                f" SET search_path = draftmill; {calls}"
            )
        nodes[value] = re.findall(r'"(?:Node Type|Index Name)": "(.*?)"', plans.text)
    assert nodes["on"] == nodes["off"] and "Nested Loop" in nodes["on"]


def test_v_trail_reads_only_the_selected_job(stack, copied_database):
    stack.sql("SELECT draftmill.ensure_partitions(24)")
    no = plant(stack, N_OLD, failed=1)
    ((id,),) = stack.sql("SELECT id FROM draftmill.job WHERE job_no = %s", [no])
    with Plans(stack) as plans:
        for condition in (f"id = '{id}'", f"job_no = {no}", f"source = '' and id = '{id}'"):
            query = f"select * from draftmill.v_trail where {condition} order by job_no, draft"
            assert len(stack.sql(query, role="draftmill_reader")) == 2
            # PostgreSQL compiles a plan that costs more than 100,000, which can take seconds.
            (((explained,),),) = stack.sql(f"EXPLAIN (FORMAT JSON) {query}")
            assert explained["Plan"]["Total Cost"] < 10000
    plans.assert_bounded()


def test_a_rerun_by_reason_reads_only_those_reviews(stack, copied_database):
    stack.sql(
        "UPDATE draftmill.open_review SET stop_reason = 'request_failed'"
        " WHERE batch IN ('old-30', 'old-31')"
    )
    with Plans(stack) as plans:
        for options in (["--dry-run"], []):
            words = ("rerun", "--json", "--reason", "request_failed", *options)
            counts = json.loads(stack.draftmill(*words, check=False).stdout)
            assert counts["invalid"] == 1, "a planted job has no message"
    plans.assert_bounded()


def test_erase_does_not_read_the_history(stack, copied_database):
    with Plans(stack) as plans:
        assert stack.sql("SET ROLE draftmill_owner; SELECT draftmill.erase('somebody')")[0][0] >= 1
    assert "where t.data_subject in" in plans.text
    plans.assert_bounded()


@pytest.mark.parametrize("change", ["parked_until = now()", "parked_for = NULL"])
def test_taking_over_a_backlog_reads_only_its_start(stack, copied_database, change):
    # Each variant is read separately, so only with a single one can a scan exceed ROWS_MAX.
    stack.sql(f"UPDATE draftmill.queue SET {change}, parked_variant = 0 WHERE job_batch = 'late'")
    stack.sql("VACUUM draftmill.queue")
    takeover = "lock_orphans(true"
    with Plans(stack) as plans:
        worker = stack.start_worker()
        wait_until(lambda: takeover in plans.read(), every_s=0.2)
        worker.kill()
    stack.bury(worker)
    # The worker finishes jobs until it is killed, and what that reads depends on their number.
    plans.assert_bounded(up_to=takeover)


def test_a_long_backlog_is_estimated_without_paused_or_interrupted_jobs(stack, copied_database):
    stack.sql("UPDATE draftmill.queue SET parked_until = now() WHERE parked_batch = 'late'")
    stack.sql("VACUUM FULL draftmill.queue")
    stack.sql(PLANT_SUBMISSIONS)
    query = "SELECT * FROM draftmill.job_backlog('{}', '{}', '{}', '{}')"
    with stack.connect("draftmill_worker") as connection:
        cursor = connection.cursor()
        cursor.execute(query)
        assert cursor.fetchone()[0] == pytest.approx(N_PARKED / 2 + 5000, rel=0.15)
        cursor.execute(f"EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) {query}")
        plan = cursor.fetchone()[0][0]["Plan"]
    assert plan["Shared Hit Blocks"] + plan["Shared Read Blocks"] < 5000


def test_old_grants_of_a_batch_are_merged_and_still_count(stack):
    grant = (
        "SELECT unspent FROM draftmill.acquire_budget_grant(1, %s, 1, 'long', 0, 0, 0, 0, true,"
        " false)"
    )
    stack.sql("SELECT draftmill.change_batch('long', new_budget => 1000000)")
    for no in (1, 2):
        stack.sql(
            (
                "INSERT INTO draftmill.budget_grant SELECT 1, %s * 100000 + i, 0, 'long',"
                " current_date - 9, 2, 0, 1, 5 FROM generate_series(1, 100) i"
            ),
            [no],
        )
        assert stack.sql(grant, [900000 + no]) == [(1000000 - 300 * no,)]
        assert count(stack, "budget_grant WHERE batch = 'long'") == 1 + no


def test_an_unchanged_row_costs_little_more_for_its_old_revisions(stack, copied_database):
    def n_buffers():
        row = "json_build_object('first_key', draftmill.delivery_key('', 'first', 0),"
        row += " 'kind', 'valid', 'follows_changes', true)"
        explain = "EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) SELECT * FROM draftmill.plan_rows("
        explain += f"ARRAY[json_populate_record(NULL::draftmill.input_row, {row})], false);"
        return stack.sql(2 * explain)[0][0][0]["Plan"]["Shared Hit Blocks"]

    before = n_buffers()
    stack.sql(
        "INSERT INTO draftmill.job_key (key, sha, job_no, revision, first_key)"
        " SELECT gen_random_uuid(), sha, job_no, n, key FROM draftmill.job_key,"
        " generate_series(101, 200) n WHERE key = draftmill.delivery_key('', 'first', 0)"
    )
    assert n_buffers() - before < 100
