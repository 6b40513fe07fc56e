"""Checks of the migrated schema, which need no worker and are part of the quick suite."""

import hashlib
from pathlib import Path

import pytest
from stack import ROOT, Stack

SQL = Path(ROOT, "sql")

# A trigger function is checked with each of its triggers, and raises an error if it has none.
PLPGSQL_ERRORS = """
SET search_path = draftmill;
SELECT p.oid::regproc::text, t.tgrelid::regclass::text, found.message, found.lineno
FROM pg_proc p
JOIN pg_language l ON l.oid = p.prolang
LEFT JOIN pg_trigger t ON t.tgfoid = p.oid AND t.tgparentid = 0
CROSS JOIN public.plpgsql_check_function_tb(p.oid, coalesce(t.tgrelid, 0),
    oldtable => t.tgoldtable, newtable => t.tgnewtable, fatal_errors => false) found
WHERE l.lanname = 'plpgsql' AND p.pronamespace::regnamespace::text LIKE 'draftmill%'
    AND found.level = 'error'
"""
# That statement runs only for review_end, and is checked with that table.
FALSE_ERRORS = [
    ("enqueue_rollup", "outcome", 'column "n" does not exist'),
    ("enqueue_rollup", "replacement", 'column "n" does not exist'),
]


@pytest.fixture
def stack():
    with Stack() as stack:
        stack.create_database()
        yield stack


def plpgsql_errors(stack):
    """Returns the function, the trigger's table, the message and the line of each error."""
    if not stack.sql("SELECT FROM pg_available_extensions WHERE name = 'plpgsql_check'"):
        pytest.skip("this PostgreSQL lacks the extension plpgsql_check")
    stack.sql("CREATE EXTENSION plpgsql_check SCHEMA public")
    errors = stack.sql(PLPGSQL_ERRORS)
    for false_error in FALSE_ERRORS:  # once each, so that a second one is reported
        errors.remove(next(error for error in errors if error[:3] == false_error))
    return errors


def test_plpgsql_check_finds_no_error(stack):
    errors = plpgsql_errors(stack)
    assert not errors, "\n".join(map(str, errors))


def test_plpgsql_check_finds_a_wrong_column_in_a_function_and_for_one_table_of_a_trigger(stack):
    stack.sql("""
        SET search_path = draftmill;
        CREATE FUNCTION misspelled(name text) RETURNS void LANGUAGE plpgsql
            AS 'begin perform from batch where btach = name; end';
        CREATE FUNCTION shared() RETURNS trigger LANGUAGE plpgsql
            AS 'begin perform new.job_no; return null; end';
        CREATE TRIGGER shared AFTER INSERT ON job FOR EACH ROW EXECUTE FUNCTION shared();
        CREATE TRIGGER shared AFTER INSERT ON batch FOR EACH ROW EXECUTE FUNCTION shared();
        """)
    found = {error[:2] for error in plpgsql_errors(stack)}
    assert found >= {("misspelled", None), ("shared", "batch")}


def test_released_migrations_are_unchanged_and_changed_routines_have_a_higher_version(stack):
    (_, version), *lines = (
        line.split() for line in (SQL / "released.txt").read_text().splitlines() if line[0] != "#"
    )
    released = {file: sha for sha, file in lines}
    current = {
        str(path.relative_to(SQL)): hashlib.sha256(path.read_bytes()).hexdigest()
        for path in [*SQL.glob("migrations/*"), *SQL.glob("routines/**/*.sql")]
    }
    changed = {file for file in {*released, *current} if released.get(file) != current.get(file)}
    assert not [file for file in changed if file.startswith("migrations/") and file in released]
    routines_changed = any(file.startswith("routines/") for file in changed)
    assert stack.sql("SELECT DISTINCT version FROM draftmill.routine_file") == [
        (int(version) + routines_changed,)
    ], "set ROUTINES_VERSION in src/io/db/schema.c"


def test_every_table_and_future_partition_has_a_replica_identity(stack):
    """A publication makes updates and deletes fail in a table without one."""
    assert stack.sql("SELECT draftmill.ensure_partitions(4) > 0") == [(True,)]
    without_identity = stack.sql(
        "SELECT relname FROM pg_class"
        " WHERE relnamespace::regnamespace::text LIKE 'draftmill%' AND relkind = 'r'"
        " AND relreplident <> 'f' AND pg_get_replica_identity_index(oid) IS NULL"
    )
    assert without_identity == [], "add a primary key, or set `replica identity full`"
