"""The archive of an id's older revisions changes no decision, and keeps a new revision cheap."""

import contextlib
import json

import pytest
from histories import Histories, wait_idle
from invoices import Mailing
from jobs import count, job, send, started_stack
from stack import own_config, wait_until

# What the rules say about the next revision of each id, and about each of its jobs.
DECISIONS = """
SELECT id, (
    SELECT json_agg(plan ORDER BY input::text, again)
    FROM unnest('{valid, filtered}'::text[]) kind, unnest('{true, false}'::boolean[]) again,
        unnest(ARRAY[NULL, 1, next / 2, next]) revision,
        LATERAL (SELECT sha FROM job_key
            WHERE first_key = identity AND round = 0 AND job_key.revision IN (next / 2, next - 1)
        ) old,
        json_populate_record(NULL::input_row, json_build_object('first_key', identity,
            'kind', kind, 'sha', sha, 'revision', revision, 'has_time', true, 'has_budget', false,
            'stops_email', true, 'follows_changes', source = 'letters')) input,
        plan_rows(ARRAY[input], again) plan),
    (SELECT source_no FROM text_sources(ARRAY[identity], ARRAY[next])),
    rejection_to_keep(identity, next), last_stopped_email(identity),
    array(SELECT has_later_job(identity, local_day() - n) FROM generate_series(0, 40) n),
    (SELECT json_agg((state, has_output)) FROM outputs_of(ARRAY[identity])),
    (SELECT json_agg(json_build_array(writer_of(job_no), counted_writer_of(job_no),
            judged_job_of(job_no), issues_to_inherit(job_no), earlier_rejection(job_no),
            array(SELECT critique_no FROM standing_critiques(job_no))) ORDER BY revision, round)
        FROM jobs_of_id(identity) WHERE revision >= next - 4)
FROM (SELECT source, id, delivery_key(source, id, 0) AS identity, max(revision) + 1 AS next
    FROM job GROUP BY 1, 2) ids
ORDER BY id
"""
REPLACE = "SELECT replace_older_revisions(array(SELECT DISTINCT first_key FROM job_key));"
REPLACED = "SELECT job_no, by_key FROM replacement ORDER BY 1"
UNARCHIVE = """
UPDATE job_key
SET traits = NULL, unreplaced_in = NULL, last_day = NULL, writer_no = NULL, judged_no = NULL;
"""

NEXT_JOB = """ARRAY[json_populate_record(NULL::new_job, json_build_object('job_no', 1,
    'key', delivery_key('hot', %(id)s, 9000), 'first_key', delivery_key('hot', %(id)s, 0),
    'revision', 9000, 'previous_revision', previous_revision(delivery_key('hot', %(id)s, 0), 9000),
    'batch', nullif(%(id)s, 'free'), 'held', %(id)s = 'held', 'has_ended', false, 'kept_no', 0))]"""
NEXT_ROW = """ARRAY[json_populate_record(NULL::input_row, json_build_object('kind', 'valid',
    'first_key', delivery_key('hot', %(id)s, 0), 'sha', 'new', 'follows_changes', true))]"""
OPERATIONS = [
    f"place_jobs({NEXT_JOB})",
    f"apply_rows({NEXT_ROW}, true, 'test', true)",
    f"outputs_to_compare({NEXT_ROW})",
    "replace_older_revisions(ARRAY[delivery_key('hot', %(id)s, 0)])",
    "archive_revisions(lock_history(ARRAY[delivery_key('hot', %(id)s, 0)]))",
    "has_later_job(delivery_key('hot', %(id)s, 0), local_day())",
    "last_stopped_email(delivery_key('hot', %(id)s, 0))",
    "issues_to_inherit((SELECT job_no FROM newest_job(delivery_key('hot', %(id)s, 0))))",
    "earlier_overrulings((SELECT job_no FROM newest_job(delivery_key('hot', %(id)s, 0))))",
]


@pytest.fixture
def stack():
    with started_stack() as stack:
        stack.config = own_config(stack.folder)
        yield stack


def tried(stack, query, parameters=None):
    """Returns the rows of the last statement, and rolls all back."""
    with contextlib.closing(stack.connect()) as connection, connection.cursor() as cursor:
        cursor.execute(f"BEGIN; SET search_path = draftmill; SET jit = off; {query}", parameters)
        return cursor.fetchall()


def test_earlier_jobs_are_not_sought_among_an_ids_own_revisions(stack):
    send(stack, job("7"))
    stack.start_worker()
    wait_idle(stack)
    plant = """SET session_replication_role = replica;
        INSERT INTO job SELECT copy.* FROM job, generate_series(1, 500) n, json_populate_record(
            job, json_build_object('job_no', job_no + n, 'source', 'hot/b', 'revision', n)) copy;"""
    explain = """EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON)
        SELECT * FROM earlier_jobs('{7}', '{new}', '{new}', '{hot/b}', '{b}', NULL, true);"""
    ((plans,),) = tried(stack, plant + 2 * explain)
    assert plans[0]["Plan"]["Shared Hit Blocks"] < 500 / 2


# Copies the released job 7 into the hourly batches 1 to N, each with its own content.
HOURLY_BATCHES = """SET session_replication_role = replica;
    INSERT INTO job SELECT copy.* FROM job, generate_series(1, %(n)s) n, json_populate_record(
        job, json_build_object('job_no', job_no + n, 'source', 'hot/' || n, 'batch', n)) copy;
    INSERT INTO job_key (key, first_key, job_no, sha, meaning_sha)
    SELECT key, key, job_no, sha256(batch::bytea), sha256(source::bytea)
    FROM job, delivery_key(source, id, 0) key WHERE source ^@ 'hot/';
    INSERT INTO release SELECT copy.* FROM release, generate_series(1, %(n)s) n,
        json_populate_record(release, json_build_object('job_no', job_no + n)) copy;"""
EARLIER_JOBS = """SELECT cause, job_batch FROM earlier_jobs('{7}', ARRAY[sha256(%(text)s)],
    ARRAY[sha256(%(meaning)s)], '{hot/new}', '{new}', '{other version}', true) ORDER BY 1, 2;"""


def test_a_row_costs_no_more_after_many_batches(stack):
    send(stack, job("7"))
    stack.start_worker()
    wait_idle(stack)

    def after(n, query, text="new", meaning="new"):
        return tried(stack, HOURLY_BATCHES + query, {"n": n, "text": text, "meaning": meaning})

    def cost(n, change, query):
        ((plans,),) = after(n, change + 2 * f"EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) {query}", "3")
        return plans[0]["Plan"]["Shared Hit Blocks"]

    def cancel(batches):
        return f"""DELETE FROM release WHERE job_no IN (SELECT job_no FROM job WHERE {batches});
            INSERT INTO batch (batch, state) SELECT batch, 'canceled' FROM job WHERE {batches};"""

    previous = "SELECT previous_job('7', '{hot/new}', (SELECT profile FROM job LIMIT 1));"
    cancel_last = cancel("batch = %(n)s::text")
    for change, query in ("", EARLIER_JOBS), (cancel_last, EARLIER_JOBS), ("", previous):
        assert cost(300, change, query) < 1.5 * cost(10, change, query) + 10

    # The oldest batch still counts: its content, and its output.
    output = ("output", None)
    assert after(50, EARLIER_JOBS) == [output]
    assert after(50, EARLIER_JOBS, text="1") == [("batch", "1"), output]
    assert after(50, EARLIER_JOBS, meaning="hot/1") == [("batch", "1"), output]
    assert after(50, cancel("source ^@ 'hot/' AND batch <> '1'") + EARLIER_JOBS) == [output]
    assert after(50, cancel("source ^@ 'hot/'") + EARLIER_JOBS) == []
    same = "UPDATE job_key SET sha = sha256('new') WHERE job_no > (SELECT min(job_no) FROM job);"
    assert len(after(50, same + EARLIER_JOBS)) == 50 + 1
    other_ids = "UPDATE job SET id = batch WHERE batch <> '50';"
    assert after(50, same + other_ids + EARLIER_JOBS) == [("batch", "50"), ("batch", "7"), output]


def test_an_id_without_a_source_costs_no_more_after_many_revisions(stack):
    plant = """INSERT INTO job_key (key, first_key, job_no, revision, sha)
        SELECT delivery_key('', '7', n), delivery_key('', '7', 0), n, n, n::text::bytea
        FROM generate_series(0, %(n)s) n;"""
    query = """SELECT keeping_empty_source(ARRAY[json_populate_record(NULL::new_job,
        json_build_object('job_no', 1, 'first_key', delivery_key('hot', '7', 0),
            'sourceless_key', delivery_key('', '7', 0), 'sha', %(sha)s::text))]);"""

    def cost(n):
        explain = f"EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) {query}"
        ((plans,),) = tried(stack, plant + 2 * explain, {"n": n, "sha": n})
        return plans[0]["Plan"]["Shared Hit Blocks"]

    assert cost(2000) < cost(10) + 15
    for sha, matches in (10, [(1,)]), (5, [(1,)]), (11, []):
        assert tried(stack, plant + query, {"n": 10, "sha": sha}) == matches


def test_random_histories_get_the_same_decisions_without_their_archive(stack):
    histories = Histories(stack, seed=1, n_ids=6)
    stack.start_worker()
    for n in range(1, 11):
        histories.step(n_messages_each=3)
        if n % 5 == 0:
            assert tried(stack, DECISIONS) == tried(stack, UNARCHIVE + DECISIONS)
            assert tried(stack, REPLACE + REPLACED) == tried(stack, UNARCHIVE + REPLACE + REPLACED)
    assert count(stack, "job_key WHERE traits IS NOT NULL") > count(stack, "job_key") / 3

    stack.draftmill("verify")
    hidden = stack.sql(
        "UPDATE draftmill.job_key k SET traits = array_remove(traits, 'release')"
        " FROM draftmill.release r WHERE r.job_no = k.job_no AND traits IS NOT NULL"
        " RETURNING k.job_no::text"
    )
    errors = json.loads(stack.draftmill("verify", "--json", check=False).stdout)["errors"]
    assert hidden and {str(error["job_no"]) for error in errors} == {no for (no,) in hidden}


def test_an_opt_out_passes_over_sent_emails(stack):
    send(stack, job("first", data_subject="ann@example.com"))
    stack.start_worker()
    wait_idle(stack)
    plant = """SET session_replication_role = replica;
        INSERT INTO job SELECT copy.* FROM job, generate_series(1, 200) n, json_populate_record(
            job, json_build_object('job_no', job_no + n, 'id', n, 'batch', 'sent')) copy;
        INSERT INTO job_key (key, job_no, data_subject)
        SELECT gen_random_uuid(), job_no, data_subject FROM job WHERE batch = 'sent';
        INSERT INTO email (job_no, batch, state, epoch_no, due_at, expires_at)
        SELECT job_no, batch, 'sent', 1, now(), now() FROM job WHERE batch = 'sent';"""
    explain = """EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON)
        SELECT record_opt_outs(ARRAY[(data_subject, campaign_of(profile_sha, source, profile),
            gen_random_uuid(), 1, now(), false)::opt_out], '{}') FROM job WHERE id = 'first';"""
    ((plans,),) = tried(stack, plant + 2 * explain)
    assert plans[0]["Plan"]["Shared Hit Blocks"] < 200 * 6


def test_a_revision_costs_no_more_after_many_others(stack):
    Mailing(stack, "hot")
    stack.sql("SELECT draftmill.change_batch('paused', 'paused')")
    fields = {"free": {}, "held": {"batch": "held", "hold": True}, "paused": {"batch": "paused"}}
    fields["review"] = {"batch": "review", "stakes": "high"}

    def send_revisions(revisions):
        jobs = [
            job(id, profile="hot", revision=n, **fields[id]) for id in fields for n in revisions
        ]
        send(stack, *jobs, partition=0)
        wait_idle(stack)

    def costs_after(revisions):
        """A burst, and then single revisions, which archive those that have finished."""
        for some in revisions[:-2], revisions[-2:-1], revisions[-1:]:
            send_revisions(some)
        stack.sql("VACUUM draftmill.job_key")
        costs = {}
        for id in fields:
            for operation in OPERATIONS:
                explain = f"EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) SELECT * FROM {operation};"
                ((plans,),) = tried(stack, 2 * explain, {"id": id})
                costs[id, operation.split("(")[0]] = plans[0]["Plan"]["Shared Hit Blocks"]
        return costs

    stack.start_worker()
    before, after = costs_after(range(10)), costs_after(range(10, 160))
    grown = {key: (before[key], n) for key, n in after.items() if n > 2.5 * before[key] + 30}
    assert not grown, json.dumps(list(grown.items()))

    # `show` verifies the newest jobs of an id, and leaves its history to `verify`.
    alter = "UPDATE draftmill.job SET tenant = 'x' WHERE id = 'held' AND revision = %s"
    for revision, status in (0, 0), (159, 1):
        stack.sql(alter, [revision])
        assert stack.draftmill("show", "held", "--json", check=False).returncode == status


def test_verifying_an_id_is_one_pass_over_its_own_jobs(stack):
    for n in range(4):
        send(stack, job("hot", revision=n), *(job(f"{n}-{k}") for k in range(20)), partition=0)
    stack.draftmill("worker", "--drain")
    lose = """DELETE FROM draftmill.outbox_sent WHERE kind = 'outcome' AND job_no IN (
        SELECT job_no FROM draftmill.job WHERE revision = 2 OR id = '1-1') RETURNING job_no"""
    assert len(stack.sql(lose)) == 2

    def wait_for_statistics():
        others = """SELECT FROM pg_stat_activity
            WHERE datname = current_database() AND application_name LIKE 'draftmill%%'"""
        wait_until(lambda: not stack.sql(others))

    wait_for_statistics()
    stack.sql("SELECT pg_stat_reset()")
    conninfo = f"{stack.conninfo} options='-c track_functions=pl -c enable_seqscan=off'"
    done = stack.draftmill("verify", "hot", "--json", "--database.conninfo", conninfo, check=False)
    result = json.loads(done.stdout)
    assert result["n_jobs"] == 4 and {error["id"] for error in result["errors"]} == {"hot"}
    assert any("(I7)" in error["what"] for error in result["errors"])

    wait_for_statistics()
    calls = "SELECT calls FROM pg_stat_user_functions WHERE funcname = 'expected_links'"
    assert wait_until(lambda: stack.sql(calls)) == [(1,)]
    read = """SELECT sum(seq_tup_read + idx_tup_fetch) FROM pg_stat_user_tables
        WHERE relname LIKE 'step\\_%%'"""
    assert 0 < stack.sql(read)[0][0] < 4 * 100


def test_look_alikes_are_not_sought_in_other_batches(stack):
    send(stack, job("7"))
    stack.start_worker()
    wait_idle(stack)

    def cost_after(n_batches):
        plant = """SET session_replication_role = replica;
            INSERT INTO job SELECT copy.* FROM job, generate_series(1, %s) n, json_populate_record(
                job, json_build_object('job_no', job_no + n, 'source', 'hot/' || n)) copy;"""
        explain = """EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON)
            SELECT * FROM look_alikes('{hot/new}', '{7}', '{ann@example.com}');"""
        ((plans,),) = tried(stack, plant + 2 * explain, [n_batches])
        return plans[0]["Plan"]["Shared Hit Blocks"]

    assert cost_after(10) + 10 > cost_after(1000)
