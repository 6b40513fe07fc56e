"""What each role may do with the database, and what migrate does to it."""

import functools
import threading

import psycopg2
import pytest
from stack import Stack

TRAIL = (
    "job_key profile profile_retirement critic_input_baseline job step model_set attempt draft"
    " critique issue outcome output outbox outbox_sent decision revocation review_end refusal"
    " request request_template erasure dead_letter email_event test_copy test_copy_erasure".split()
)
BOOKKEEPING = (
    "worker worker_lease queue crash open_review undo_window intake_offset email sender"
    " bystander opt_out row_doubt shown_doubt".split()
)


@pytest.fixture(scope="module")
def stack():
    """Only the database; all tables have a row."""
    with Stack() as started:
        started.start_migrated_pg()
        started.sql(
            "INSERT INTO draftmill.job SELECT draftmill.allocate_job_numbers(), '', 'j', 0, NULL,"
            " NULL, NULL, NULL, NULL, NULL, 'p', '', NULL, 'normal', NULL, 'salt', '', '', 0, 0, 1,"
            " now(), '{}', NULL, ''"
        )
        yield started


@functools.cache
def session_of(stack, role):
    """There are hundreds of statements, and a new server process for each would cost far more."""
    return stack.connect(role).cursor()


def refused(stack, role, statement):
    with pytest.raises(psycopg2.errors.InsufficientPrivilege):
        session_of(stack, role).execute(statement)


def column_of(stack, table):
    """Its last one: the first may be made by the database alone."""
    return stack.sql(
        (
            "SELECT column_name FROM information_schema.columns WHERE table_schema = 'draftmill'"
            " AND table_name = %s AND is_generated = 'NEVER' ORDER BY ordinal_position DESC"
        ),
        [table],
    )[0][0]


@pytest.mark.parametrize("table", TRAIL)
def test_the_worker_cannot_change_the_audit_trail(stack, table):
    column = column_of(stack, table)
    session_of(stack, "draftmill_worker").execute(f"SELECT * FROM draftmill.{table}")
    refused(stack, "draftmill_worker", f"UPDATE draftmill.{table} SET {column} = {column}")
    refused(stack, "draftmill_worker", f"DELETE FROM draftmill.{table}")
    refused(stack, "draftmill_worker", f"TRUNCATE draftmill.{table}")


def test_the_worker_cannot_change_a_monthly_partition_either(stack):
    months = stack.sql(
        "SELECT inhrelid::regclass::text FROM pg_inherits JOIN pg_class ON oid = inhrelid WHERE"
        " relkind = 'r'"
    )
    assert len(months) >= 10
    for (month,) in months:
        name = month if month.startswith("draftmill.") else f"draftmill.{month}"
        refused(stack, "draftmill_worker", f"DELETE FROM {name}")
        refused(stack, "draftmill_worker", f"UPDATE {name} SET job_no = job_no")


@pytest.mark.parametrize(
    "role", [f"draftmill_{name}" for name in ("worker", "operator", "reader", "reviewer", "sender")]
)
def test_only_the_owner_can_create_or_drop(stack, role):
    for statement in (
        "CREATE TABLE draftmill.mine (x int)",
        "DROP TABLE draftmill.job",
        "ALTER TABLE draftmill.step ADD x int",
        "SELECT draftmill.erase('p')",
        "SELECT draftmill.erase_jobs(1)",
        "SELECT draftmill.requeue()",
        "UPDATE draftmill.worker SET host = ''",
        "INSERT INTO draftmill.erasure VALUES (1)",
        "SET ROLE draftmill_owner",
        "TRUNCATE draftmill.queue",
        (
            "CREATE TRIGGER t BEFORE INSERT ON draftmill.step EXECUTE FUNCTION"
            " suppress_redundant_updates_trigger()"
        ),
    ):
        refused(stack, role, statement)
    assert stack.sql(
        (
            "SELECT rolsuper OR rolbypassrls OR rolcreaterole OR rolcreatedb FROM pg_roles WHERE"
            " rolname = %s"
        ),
        [role],
    ) == [(False,)]


@pytest.mark.parametrize("table", TRAIL + BOOKKEEPING)
def test_the_reader_and_the_operator_change_nothing(stack, table):
    column = column_of(stack, table)
    session_of(stack, "draftmill_reader").execute(f"SELECT {column} FROM draftmill.{table}")
    for role in ("draftmill_reader", "draftmill_operator"):
        refused(stack, role, f"INSERT INTO draftmill.{table} DEFAULT VALUES")
        refused(stack, role, f"UPDATE draftmill.{table} SET {column} = {column}")
        refused(stack, role, f"DELETE FROM draftmill.{table}")


def test_the_reviewer_role_can_only_call_the_decision_function(stack):
    ((number,),) = stack.sql("SELECT job_no FROM draftmill.job")
    decide = (
        "SELECT state, reason, login "
        f"FROM draftmill.decide({number}, 'reject', encode(sha256(''), 'hex'))"
    )
    assert stack.sql(decide, role="draftmill_reviewer") == [
        ("refused", "no_review", "draftmill_reviewer")
    ]
    stack.sql(
        "INSERT INTO draftmill.outcome SELECT job_no, 'escalated', 'budget', NULL, NULL, "
        "0, 0, 0, 0, 0, 0, 0, 1, now(), '' FROM draftmill.job"
    )
    refused(stack, "draftmill_reader", decide)
    assert stack.sql(decide, role="draftmill_reviewer") == [("pending", None, "draftmill_reviewer")]
    for table in ("decision", "revocation", "review_end", "undo_window"):
        refused(stack, "draftmill_worker", f"INSERT INTO draftmill.{table} DEFAULT VALUES")
    for call in (
        "settle_decision(1, 0)",
        "refuse_decision(1, 0, '', '')",
        "close_review(1, '')",
        "claim_reviews(1)",
    ):
        refused(stack, "draftmill_reviewer", f"SELECT draftmill.{call}")
    refused(stack, "draftmill_reviewer", "SELECT salt FROM draftmill.job")
    refused(stack, "draftmill_reviewer", "UPDATE draftmill.decision SET verdict = 'reject'")
    refused(stack, "draftmill_reviewer", "DELETE FROM draftmill.decision")
    for table in TRAIL + BOOKKEEPING:
        refused(stack, "draftmill_reviewer", f"INSERT INTO draftmill.{table} DEFAULT VALUES")
        refused(stack, "draftmill_reviewer", f"DELETE FROM draftmill.{table}")


def test_only_the_privacy_role_changes_who_counts_as_erased(stack):
    for role in ("worker", "operator", "reader", "reviewer"):
        refused(stack, f"draftmill_{role}", "SELECT draftmill.remember_erasure('p')")
        refused(stack, f"draftmill_{role}", "SELECT draftmill.prune_erased_subjects()")
        refused(stack, f"draftmill_{role}", "TABLE draftmill.erased_subject")


def test_the_sender_can_read_no_job(stack):
    readable = stack.sql(
        "SELECT relname FROM pg_class WHERE relnamespace::regnamespace::text LIKE 'draftmill%'"
        " AND relkind IN ('r', 'p', 'v') AND has_any_column_privilege('draftmill_sender', oid,"
        " 'select, insert, update') ORDER BY 1"
    )
    assert readable == [("migration",), ("routine_file",)]
    callable = stack.sql(
        "SELECT proname FROM pg_proc WHERE pronamespace::regnamespace::text LIKE 'draftmill%'"
        " AND has_function_privilege('draftmill_sender', oid, 'execute') ORDER BY 1"
    )
    # Every role may call is_erased(), which only tests its argument.
    assert callable == [
        ("is_erased",),
        ("register_sender",),
        ("sender_step",),
        ("sending_profile",),
    ]
    refused(stack, "draftmill_sender", "SELECT payload FROM draftmill.job")
    for role in ("operator", "reader", "reviewer", "privacy"):
        refused(stack, f"draftmill_{role}", "SELECT draftmill.sender_step(1, '{}')")


def test_no_function_lends_the_owners_rights_by_mistake(stack):
    def functions(condition):
        return {
            name
            for name, in stack.sql(
                "SELECT proname FROM pg_proc WHERE "
                f"pronamespace = 'draftmill'::regnamespace AND {condition}"
            )
        }

    assert functions("has_function_privilege('public', oid, 'execute')") == {"is_erased"}
    assert not functions("proowner <> 'draftmill_owner'::regrole")
    assert functions("prosecdef") <= functions("'search_path=draftmill, pg_temp' = ANY(proconfig)")
    may_write = "prosecdef AND provolatile = 'v' AND has_function_privilege('{}', oid, 'execute')"
    assert functions(may_write.format("draftmill_reader")) == {"output_horizon"}
    assert functions(may_write.format("draftmill_reviewer")) == {
        "decide",
        "undo",
        "is_double_submit",
        "sample_of",
        "add_score",
    }


def test_the_reader_sees_every_view(stack):
    for (view,) in stack.sql("SELECT viewname FROM pg_views WHERE schemaname = 'draftmill'"):
        session_of(stack, "draftmill_reader").execute(f"SELECT * FROM draftmill.{view} LIMIT 1")


def test_concurrent_migrations_create_one_schema():
    with Stack() as fresh:
        fresh.start_pg()
        errors = []

        def migrate():
            try:
                fresh.migrate()
            except AssertionError as error:
                errors.append(error)

        threads = [threading.Thread(target=migrate) for _ in range(2)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        assert not errors
        versions = fresh.sql("SELECT version FROM draftmill.migration ORDER BY 1")
        assert versions == [(number,) for number in range(1, len(versions) + 1)]


def test_stop_reasons_are_in_the_database(stack):
    found = dict(stack.sql("SELECT name, outcome FROM draftmill.stop_reason"))
    assert (
        found["no_issues"] == "passed"
        and found["max_iterations"] == "escalated"
        and found["poison"] == "failed"
    )
    assert len(found) == 40
