"""After erase(), the database has none of a person's data, and no hash to test a guess against."""

import contextlib
import hashlib
import json

import psycopg2
import pytest
from golden import golden, without_numbers
from reviews import review_of, decide, set_undo_seconds
from jobs import drain, job, send

NAME, PERSON = "Quackenbush", "顧客-47"


def theirs(id, scenario="clean", **fields):
    return job(id, scenario, {"customer": NAME}, data_subject=PERSON, tags=[NAME], **fields)


def erase(stack, person):
    return stack.sql("SET ROLE draftmill_owner; SELECT draftmill.erase(%s)", [person])[0][0]


def tables_with(stack, *needles):
    """Returns the tables, including planner statistics, that contain one of these values."""
    forms = [form for needle in needles for form in (needle, needle.encode().hex())]
    tables = stack.sql(
        "SELECT oid::regclass::text FROM pg_class WHERE relkind IN ('r', 'p') "
        "AND relnamespace = 'draftmill'::regnamespace AND NOT relispartition"
    )
    dumps = {
        table: str(stack.sql(f"SELECT t::text FROM {table} t"))
        for (table,) in [*tables, ("pg_stats",)]
    }
    return {
        table.removeprefix("draftmill.")
        for table, dump in dumps.items()
        if any(form in dump for form in forms)
    }


def populate(stack):
    """Makes 3 jobs and 6 dead letters of the person, and 1 job and 2 dead letters of others.

    Returns the hashes and ids that somebody could compute from a guess of the person's data.
    """
    stack.model.control("503", count=1, of="R-first")
    send(
        stack,
        theirs("first", "stubborn"),
        theirs("second", "nonsense"),
        theirs("first", "tone"),
        theirs("misspelt", colour="red"),
        job("other", data_subject=f"{PERSON}11"),
        partition=0,
    )
    stack.produce(
        "draftmill.jobs",
        json.dumps(theirs("cut", profile=None))[:-3],
        json.dumps(theirs("cut", profile=None), ensure_ascii=False)[:-3],
        f'{{"id": "second", "task": "{NAME}',
        f'{{"data_subject": "{PERSON}11"',
        "garbage",
    )
    stack.produce("draftmill.jobs", f"Dear {NAME}", key=PERSON, headers=[("to", NAME)])
    without_id = {key: value for key, value in theirs("none").items() if key != "id"}
    stack.draftmill("submit", "--profile", "customer-letter", "-", input=json.dumps(without_id))
    drain(stack)
    set_undo_seconds(stack, 3600)
    assert decide(stack, review_of(stack, "first"), "edit", text=NAME, note=NAME).state == "pending"
    # Providers and critics may quote the text in these, which the simulated model does not.
    stack.sql(
        (
            "UPDATE draftmill.attempt SET detail = %(name)s; UPDATE draftmill.issue SET category ="
            " %(name)s;UPDATE draftmill.critique SET invalid_reason = %(name)s WHERE NOT valid;"
            " ANALYZE"
        ),
        {"name": NAME},
    )
    values = [
        record.value
        for topic in ("jobs", "results", "review")
        for record in stack.consume(f"draftmill.{topic}")
    ]
    (is_content_id,) = stack.sql(
        "SELECT id, k.key::text, event_id::text FROM draftmill.job JOIN draftmill.job_key k "
        "USING (job_no) JOIN draftmill.outbox USING (job_no) WHERE is_content_id"
    )
    contents = [
        sha
        for (sha,) in stack.sql(
            "SELECT encode(sha, 'hex') FROM draftmill.job_key WHERE data_subject = %s", [PERSON]
        )
    ]
    letter_ids = [
        dict(record.headers)["event_id"].decode()
        for record in stack.consume("draftmill.jobs.dlq")
        if NAME.encode() in record.value
    ]
    return [
        *(hashlib.sha256(value).hexdigest() for value in values if NAME.encode() in value),
        *is_content_id,
        *contents,
        *letter_ids,
    ]


@pytest.fixture(scope="module")
def populated(stack):
    """For tests whose erasure fails or is rolled back."""
    populate(stack)
    return stack


def test_nothing_is_erased_while_a_worker_has_a_job(populated):
    with pytest.raises(psycopg2.errors.RaiseException) as refusal:
        populated.sql(
            (
                "WITH live AS (INSERT INTO draftmill.worker (host, pid, version, schema_version)"
                " VALUES ('', 0, '', draftmill.schema_version())"
                " RETURNING worker_id) INSERT INTO draftmill.queue SELECT job_no, 'outcome',"
                " live.worker_id FROM draftmill.job, live WHERE id = 'first';SELECT"
                " draftmill.erase(%s)"
            ),
            [PERSON],
        )
    golden(without_numbers(refusal.value.diag.message_primary))


def test_it_erases_nothing_from_an_old_snapshot(populated):
    with pytest.raises(psycopg2.errors.RaiseException) as refusal:
        populated.sql("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT draftmill.erase(%s)", [PERSON])
    golden(refusal.value.diag.message_primary)


def test_no_text_and_no_hash_is_left(own_stack):
    stack = own_stack
    hashes = populate(stack)
    assert tables_with(stack, NAME) == set(
        "job step request attempt draft critique issue output outbox decision dead_letter".split()
    )
    assert tables_with(stack, *hashes) == {"job", "job_key", "outbox", "dead_letter"}
    assert [
        erase(stack, "nobody"),
        erase(stack, ""),
        erase(stack, PERSON),
        erase(stack, PERSON),
    ] == [0, 0, 9, 0]
    assert not tables_with(stack, NAME) and tables_with(stack, *hashes) == {"erased_output"}
    drain(stack)  # publishes the withdrawals
    assert not tables_with(stack, NAME, *hashes)

    # Other data subjects keep their data.
    assert stack.sql("SELECT id FROM draftmill.v_output WHERE text IS NOT NULL") == [("other",)]
    assert stack.sql("SELECT count(value) FROM draftmill.dead_letter") == [(2,)]

    # The hash chain still verifies.
    result = json.loads(stack.draftmill("verify", "--json", "--results").stdout)
    assert (result["n_jobs"], result["n_dead_letters"], result["n_erased"]) == (4, 8, 9)
    for (number,) in stack.sql("SELECT job_no::text FROM draftmill.erasure"):
        shown = stack.draftmill("show", "--full", number).stdout
        assert NAME not in shown and "postgres" in shown
    stack.draftmill("report")

    # A job that is sent again stays erased.
    stack.draftmill(
        "submit",
        "--profile",
        "customer-letter",
        "--batch",
        "second",
        "--wait",
        "-",
        input=json.dumps(theirs("second")),
    )
    send(stack, theirs("first", "minor"), theirs("second", profile="renamed"))
    drain(stack)
    assert not tables_with(stack, NAME)

    # A job's key is erased even after its month is dropped.
    for (table,) in stack.sql(
        "SELECT oid::regclass::text FROM pg_class WHERE relkind = 'r' AND relname ~ (SELECT "
        "to_char(draftmill.job_time(min(job_no)) AT TIME ZONE 'UTC', 'YYYY_MM') FROM draftmill.job)"
    ):
        stack.sql(f"DROP TABLE {table}")
    stack.sql(
        "INSERT INTO draftmill.dropped_month SELECT date_trunc('month',"
        " draftmill.job_time(min(job_no)) AT TIME ZONE 'UTC'), 0 FROM draftmill.job_key"
    )
    done = stack.draftmill(
        "erase",
        "--json",
        "--data-subject",
        f"{PERSON}11",
        env={"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_privacy")},
    )
    assert json.loads(done.stdout).items() >= {"n_jobs": 1, "n_dead_letters": 1}.items()
    assert stack.sql("SELECT count(sha) FROM draftmill.job_key") == [(0,)]
    assert not tables_with(stack, PERSON)
    stack.draftmill("verify")


@pytest.mark.parametrize(
    "person, message, n_erased",
    [
        ("森", '{"data_subject": "森田"', 0),
        ("ann@x.com", '{"data_subject": "jo.ann@x.com"', 0),
        ("a.c", '{"data_subject": "abc"', 0),
        ("𠮷田-1", json.dumps("𠮷田-1"), 1),
        ("c-2", json.dumps("customer:\nc-2"), 1),
        ("c+(3)", "It is about c+(3).", 1),
        ("c-400", "\0\0\0\0\1Hc-400x", 1),
        ("c-5", "\0\0\0\0\1Hc-5x", 0),
        ("c-600", "Hc-600x", 0),
        ("c-7", "a|c-7&b", 1),
    ],
)
def test_an_invalid_message_is_erased_only_with_its_data_subject(
    populated, person, message, n_erased
):
    with contextlib.closing(populated.connect()) as connection, connection.cursor() as cursor:
        cursor.execute(
            (
                "BEGIN; UPDATE draftmill.dead_letter SET value = %s WHERE value = 'garbage';"
                "SELECT draftmill.erase(%s)"
            ),
            [message.encode(), person],
        )
        assert cursor.fetchall() == [(n_erased,)]


def test_a_job_without_a_data_subject_is_erased_by_number_with_its_conflict(own_stack):
    send(
        own_stack,
        *(job("twice", scenario, {"customer": NAME}) for scenario in ("clean", "tone")),
        partition=0,
    )
    drain(own_stack)
    assert own_stack.sql(
        "SELECT draftmill.erase_jobs(job_no) FROM draftmill.job WHERE id = 'twice'"
    ) == [(2,)]
    assert not tables_with(own_stack, NAME)
