"""`draftmill prune` erases old texts and drops old months, but no total changes and no row
runs twice."""

import json

import pytest
from golden import golden, lines_with
from jobs import drain, job, send
from reviews import REVIEWER, decide, review_of, set_undo_seconds
from stack import COMMAND, Process, wait_until
from ui import WebUI

NAME, PERSON, MONTH, NEXT_MONTH = "Quackenbush", "q@example.com", "2026-01", "2026-02"
NUMBERS = (
    "CREATE OR REPLACE FUNCTION draftmill.allocate_job_numbers() RETURNS bigint LANGUAGE sql AS "
    "$$ SELECT draftmill.job_no_at({}) + nextval('draftmill.job_no_block') - 1 $$"
)
OWN = job("own", "tone", {"customer": NAME}, batch="old", data_subject=PERSON)
ROWS = [
    OWN,
    {
        key: value
        for key, value in job("content", "clean", {"customer": NAME}).items()
        if key != "id"
    },
]


def as_privacy(stack):
    return {"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_privacy")}


def prune(stack, *words, check=True):
    return stack.draftmill("prune", *words, env=as_privacy(stack), check=check)


def submit(stack, *words):
    return json.loads(
        stack.draftmill(
            "submit",
            "--profile",
            "customer-letter",
            "--batch",
            "old",
            "--json",
            *words,
            "-",
            input="\n".join(map(json.dumps, ROWS)),
        ).stdout
    )


def unpruned(stack):
    return sorted(id for (id,) in stack.sql("SELECT id FROM draftmill.job WHERE salt IS NOT NULL"))


def totals(stack):
    """Returns the numbers of `report` and of the web UI that describe the old batch."""
    report = json.loads(stack.draftmill("report", "--batch", "old", "--json").stdout)
    del report["critic_input"]  # its baseline is stored only after 20 calls
    for issue in report["top_issues"]:
        for example in set(issue) - {"source", "name", "n_jobs", "n_reviews"}:
            del issue[example]
    days = stack.sql(
        "SET search_path = draftmill; SELECT * FROM quality_values(NULL, current_date - 1)"
        " ORDER BY 1, 2"
    )
    return {**report, "days": days}


def assert_old_rows_are_duplicates(stack, records):
    counts = (
        "SELECT (SELECT count(*) FROM draftmill.job_key), (SELECT count(*) FROM"
        " draftmill.dead_letter)"
    )
    before = stack.sql(counts)
    stack.produce("draftmill.jobs", *records)
    drain(stack)
    assert submit(stack, "--wait")["duplicates"] == 2
    assert stack.sql(counts) == before


def backdate(stack):
    """Puts the next jobs into the partitions of MONTH."""
    ((source,),) = stack.sql("SELECT pg_get_functiondef('draftmill.ensure_partitions'::regproc)")
    backdated = source.replace("now()", f"timestamptz '{MONTH}-15'")
    stack.sql(f"{backdated}; SELECT draftmill.ensure_partitions(0); {source}")
    stack.sql(NUMBERS.format(f"'{MONTH}-15'"))


@pytest.fixture
def records(stack):
    """Makes jobs in the partitions of MONTH. Returns the Kafka records of ROWS."""
    backdate(stack)
    set_undo_seconds(stack, 0)
    submit(stack)
    send(
        stack,
        job("withdrawn", batch="old"),
        job("review", batch="old", stakes="high"),
        job("held", batch="hold", hold=True),
        job("invalid", variables={"customer": NAME}, colour="red"),
    )
    drain(stack)
    stack.sql(NUMBERS.format("date_trunc('second', now())"))
    stack.draftmill("withdraw", "withdrawn")
    stack.sql(
        (
            "INSERT INTO draftmill.score (job_no, score_id, reviewer, score, note) "
            "SELECT job_no, gen_random_uuid(), 'Ana', 4, %s FROM draftmill.job WHERE id = 'own'"
        ),
        [NAME],
    )
    stack.sql(
        "SELECT draftmill.record_test_copy(job_no, %s, 'Ana') FROM draftmill.job WHERE id = 'own'",
        [f"{NAME}@acme.example"],
    )
    decide(stack, review_of(stack, "review"), "revise", role=REVIEWER, note="Shorter.")
    drain(stack)
    return [
        bytes(payload).decode()
        for (payload,) in stack.sql(
            "SELECT payload FROM draftmill.job WHERE id = 'own' OR id LIKE 'content-%'"
        )
    ]


def assert_pruning_needs_a_retention_period_and_the_privacy_role(stack):
    golden(prune(stack, check=False).stderr)
    assert (
        "user=draftmill_privacy"
        in stack.draftmill("prune", "--retention_days", "0", check=False).stderr
    )
    assert prune(stack, "--drop-before", "2999-01", check=False).returncode == 64
    golden(prune(stack, "--retention_days", "1").stdout)
    golden(prune(stack, "--retention_days", "1", "--drop-before", NEXT_MONTH, check=False).stderr)
    assert len(unpruned(stack)) == 6


def erase_texts_unless_their_job_is_in_use(stack, records):
    before = totals(stack)
    golden(prune(stack, "--retention_days", "0").stdout)
    assert unpruned(stack) == ["held", "review", "review"]  # the second round keeps the first
    for (table,) in stack.sql(
        "SELECT oid::regclass::text FROM pg_class WHERE relkind = 'r' "
        "AND relnamespace = 'draftmill'::regnamespace"
    ):
        rows = str(stack.sql(f"SELECT t::text FROM {table} t"))
        assert not any(
            form in rows for word in (NAME, PERSON) for form in (word, word.encode().hex())
        ), table
    assert stack.sql(
        "SELECT text, score, issues -> 0 ->> 'snippet' FROM draftmill.v_trail WHERE id = 'own'"
    ) == [(None, 60, None), (None, 92, None)]
    assert totals(stack) == before
    stack.draftmill("verify", "--results")
    golden(stack.draftmill("show", "own").stdout.split("\n\n")[0])
    golden(stack.draftmill("export", "--batch", "old").stderr)
    assert '"own"' not in stack.draftmill("export", "--batch", "old", "--missing").stdout
    assert_old_rows_are_duplicates(stack, records)


def erase_a_pruned_job(stack):
    stack.sql("SELECT draftmill.erase(%s)", [PERSON])
    assert stack.sql(
        "SELECT is_pruned, k.sha, k.data_subject FROM draftmill.erasure JOIN draftmill.job_key k"
        " USING (job_no) JOIN draftmill.job USING (job_no) WHERE id = 'own' ORDER BY 1"
    ) == [(False, None, None), (True, None, None)]
    golden(stack.draftmill("show", "own").stdout.split("\n\n")[0])


def settle_the_jobs_that_prevent_a_drop(stack):
    done = prune(stack, "--drop-before", NEXT_MONTH, check=False)
    assert done.returncode == 65
    golden(done.stderr)
    decide(stack, review_of(stack, "review"), "approve")
    stack.draftmill("withdraw", "held")
    drain(stack)


def drop_the_month_while_a_reader_delays_it(stack, records):
    reader = stack.connect("draftmill_reader")
    reader.cursor().execute(
        "BEGIN; SET LOCAL idle_in_transaction_session_timeout = 0; SELECT FROM draftmill.step"
    )
    dropping = Process(
        [COMMAND, "prune", "--drop-before", NEXT_MONTH],
        f"{stack.folder}/prune.log",
        env=stack.environment(**as_privacy(stack)),
    )
    try:
        wait_until(lambda: f" {reader.get_backend_pid()} (draftmill_reader)" in dropping.log())
        send(stack, job("new"))
        drain(stack)
        assert dropping.alive
        before = totals(stack)
        reader.close()
        assert dropping.wait() == 0
        golden(dropping.log().splitlines()[-1].replace(", 1 MB", ""))  # it is about half of one
    finally:
        dropping.end()
    assert stack.sql("SELECT FROM pg_class WHERE relname LIKE '%2026\\_01'") == []
    assert totals(stack) == before
    stack.sql("SELECT draftmill.reset_rollups()")
    assert totals(stack) == before
    golden(lines_with(stack.draftmill("verify", "--results").stdout, "draftmill_privacy"))
    stack.draftmill("verify", "--month", MONTH)
    is_later = "SELECT draftmill.has_later_job(draftmill.delivery_key('', 'withdrawn', 0), %s)"
    assert [stack.sql(is_later, [f"{MONTH}-{day}"])[0][0] for day in (13, 16)] == [True, False]
    stack.draftmill("show", "--full", "review")  # its first round is gone
    ((number,),) = stack.sql("SELECT job_no FROM draftmill.job WHERE id = 'review'")
    with WebUI(stack, operators=["Ana"]) as ui:
        assert ui.person("Ana").get(f"/job?no={number}").status == 200
    assert_old_rows_are_duplicates(stack, records)


def test_old_jobs_are_pruned_and_then_their_month_is_dropped(stack, records):
    assert_pruning_needs_a_retention_period_and_the_privacy_role(stack)
    erase_texts_unless_their_job_is_in_use(stack, records)
    erase_a_pruned_job(stack)
    settle_the_jobs_that_prevent_a_drop(stack)
    drop_the_month_while_a_reader_delays_it(stack, records)


def test_a_bystander_keeps_its_state_when_its_month_is_dropped(own_stack):
    stack, naming = own_stack, {"tags": [PERSON], "data_subject": "4711"}
    backdate(stack)
    send(stack, job("released", **naming), job("held", batch="hold", hold=True, **naming))
    drain(stack)
    stack.sql(NUMBERS.format("date_trunc('second', now())"))
    stack.sql("SELECT draftmill.erase(%s)", [PERSON])
    drain(stack)
    prune(stack, "--retention_days", "0", "--drop-before", NEXT_MONTH)
    rows = "\n".join(json.dumps(job(id)) for id in ("released", "held"))
    stack.draftmill("submit", "--profile", "customer-letter", "-", input=rows)
    drain(stack)
    assert unpruned(stack) == ["held"]
    stack.draftmill("verify", "--results")


def move_job(stack, id, called_at, ended_at):
    stack.sql(
        "SET LOCAL session_replication_role = replica; SET LOCAL search_path = draftmill;"
        " UPDATE step SET at = %s WHERE job_no = (SELECT job_no FROM job WHERE id = %s);"
        " UPDATE outcome SET at = %s WHERE job_no = (SELECT job_no FROM job WHERE id = %s)",
        [called_at + "Z", id, ended_at + "Z", id],
    )


def recounted(stack, time_zone="UTC"):
    stack.sql(f"SET LOCAL timezone = '{time_zone}'; SELECT draftmill.reset_rollups()")
    return rollups(stack)


def rollups(stack):
    stack.sql("CALL draftmill.drain_rollup_queue()")
    return stack.sql(
        "SELECT measure, batch, kind, item, day, bin, n, total FROM draftmill.daily_rollup"
        " WHERE n <> 0 ORDER BY 1, 2, 3, 4, 5, 6"
    )


def test_a_recount_keeps_dropped_jobs_and_counts_no_job_twice(own_stack):
    stack = own_stack
    old = {
        "inside": ("2026-01-31 23:30", "2026-01-31 23:30"),
        "crossing": ("2026-01-31 23:50", "2026-02-03 00:10"),
        "paused": ("2026-02-04 12:00", "2026-02-05 12:00"),
    }
    new = {
        "same-week": ("2026-02-01 00:30", "2026-02-01 00:30"),
        "same-day": ("2026-02-03 12:00", "2026-02-03 12:00"),
        "later": ("2026-02-10 12:00", "2026-02-10 12:00"),
    }
    backdate(stack)
    send(stack, *(job(id, batch="b") for id in old))
    drain(stack)
    stack.sql(NUMBERS.format("date_trunc('second', now())"))
    send(stack, *(job(id, batch="b") for id in new))
    drain(stack)
    stack.draftmill("withdraw", "inside")
    drain(stack)
    with stack.copied_database():
        for id, times in (old | new).items():
            move_job(stack, id, *times)
        # One job is still queued during the first recount, and ended on a day that is kept.
        ((late,),) = stack.sql("SELECT job_no FROM draftmill.job WHERE id = 'same-day'")
        stack.sql("SELECT draftmill.reset_rollups()")
        stack.sql("UPDATE draftmill.rollup_queue SET jobs = array_remove(jobs, %s)", [late])
        rollups(stack)
        prune(stack, "--drop-before", NEXT_MONTH)
        stack.sql("INSERT INTO draftmill.rollup_queue VALUES (%s, 'outcome')", [[late]])
        before = recounted(stack)
        assert sum(row[6] for row in before if row[:2] == ("end", "")) == len(old | new)
        assert {"spend", "time", "withdrawal"} <= {row[0] for row in before}

        for time_zone in ("Pacific/Kiritimati", "Pacific/Pago_Pago"):
            stack.sql(
                "DELETE FROM draftmill.daily_rollup"
                " WHERE day IN ('2026-02-01', '2026-02-09', '2026-02-10')"
            )
            assert rollups(stack) != before
            assert recounted(stack, time_zone) == before
