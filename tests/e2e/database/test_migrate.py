"""The rules for the files in sql/, and `migrate` on a database that is in use."""
import contextlib
import itertools
import re
import subprocess
import threading
from pathlib import Path

import verify
from golden import golden
from jobs import drain, ends, job, send
from stack import DRAFTMILL, ROOT, Process, wait_until

SQL = Path(ROOT, "sql")
MIGRATIONS = sorted(SQL.glob("migrations/*"))
ROUTINES = sorted(SQL.glob("routines/**/*.sql"))

# Edits of the embedded SQL that keep its length. Commits call fence(), which is in one of the
# first files, so nearly all views are replaced as well. The last edit replaces the triggers.
EDITS = {
    "'worker % is fenced'": "'worker % is FENCED'",
    "(select sum(a.latency_ms) from attempt a": "(select max(a.latency_ms) from attempt a",
    "-- All triggers.": "-- ALL triggers.",
}


def name(path):
    return str(path.relative_to(SQL))


def new_database(stack, database):
    """Creates an empty database, and returns its conninfo."""
    database = f"{database}_{stack.sql('SELECT current_database()')[0][0]}"
    stack.sql(f"CREATE DATABASE {database}")
    return f"{stack.conninfo} dbname={database}"


def psql(conninfo, script):
    return subprocess.run(
        ["psql", "-qXAt", "-v", "ON_ERROR_STOP=1", conninfo],
        input=script,
        text=True,
        check=True,
        stdout=subprocess.PIPE,
    ).stdout


def dump(conninfo):
    text = subprocess.run(
        ["pg_dump", "-s", conninfo], text=True, check=True, stdout=subprocess.PIPE
    ).stdout
    return [line for line in text.splitlines() if not re.match(r"\\(un)?restrict ", line)]


def start_edited_migrate(stack):
    """Runs `migrate` from a copy of the program that has different routines."""
    program = Path(DRAFTMILL).read_bytes()
    for old, new in EDITS.items():
        assert program.count(old.encode()) == 1 and len(old) == len(new), old
        program = program.replace(old.encode(), new.encode())
    copy = Path(stack.folder, "edited-draftmill")
    copy.write_bytes(program)
    copy.chmod(0o755)
    return Process(
        [str(copy), "migrate", "--database.conninfo", stack.conninfo],
        f"{stack.folder}/migrate.log",
        env=stack.environment(),
    )


def edits_are_applied(stack):
    ((function, view),) = stack.sql(
        "SELECT pg_get_functiondef('draftmill.fence'::regproc), pg_get_viewdef('draftmill.v_job')"
    )
    assert ("FENCED" in function) == ("max(a.latency_ms)" in view)
    return "FENCED" in function


def wait_for_more_jobs(stack):
    before = len(ends(stack))
    wait_until(lambda: len(ends(stack)) >= before + 30, every_s=0.2)


@contextlib.contextmanager
def busy_worker(stack, prefix):
    """Keeps a worker supplied with jobs. Afterward, checks that it survived and lost none."""
    worker, stop, sent = stack.start_worker(), threading.Event(), []
    jobs = (job(f"{prefix}{number}") for number in itertools.count())

    def supply():
        while not stop.wait(0.05):
            if len(sent) - len(ends(stack, prefix)) < 100:
                batch = list(itertools.islice(jobs, 10))
                send(stack, *batch)
                sent.extend(one["id"] for one in batch)

    supplier = threading.Thread(target=supply)
    supplier.start()
    try:
        wait_for_more_jobs(stack)
        yield
        wait_for_more_jobs(stack)
    finally:
        stop.set()
        supplier.join()
    wait_until(lambda: len(ends(stack, prefix)) == len(sent), every_s=0.2)
    assert worker.alive and worker.terminate() == 0
    stack.migrate()
    drain(stack)
    assert ends(stack, prefix) == dict.fromkeys(sent, ("passed", "no_issues"))
    verify.everything(stack)


def test_routines_change_while_a_worker_is_busy(stack):
    with busy_worker(stack, "busy-"):
        for _ in range(2):
            migrate = start_edited_migrate(stack)
            assert migrate.wait() == 0, migrate.log()
            assert edits_are_applied(stack)
            wait_for_more_jobs(stack)
            assert "routines/triggers.sql" in stack.migrate().stdout
            assert not edits_are_applied(stack)


def test_an_open_transaction_delays_migrate_but_not_the_worker(stack):
    with busy_worker(stack, "locked-"), contextlib.closing(
        stack.connect("draftmill_reader")
    ) as person:
        person.cursor().execute("BEGIN; SELECT FROM draftmill.v_job LIMIT 1")
        migrate = start_edited_migrate(stack)
        wait_until(lambda: stack.has_lock("relation = 'draftmill.v_job'::regclass AND NOT granted"))
        wait_for_more_jobs(stack)
        assert migrate.alive and not edits_are_applied(stack)
        person.cursor().execute("COMMIT")
        assert migrate.wait() == 0, migrate.log()
        assert edits_are_applied(stack)


def test_reapplying_gives_the_same_schema_and_keeps_the_operators_changes(stack):
    conninfo = new_database(stack, "reapplied")
    applied = stack.draftmill("migrate", "--database.conninfo", conninfo).stdout.splitlines()[1:]
    assert sorted(applied) == [
        name(path) for path in MIGRATIONS + ROUTINES
    ], "list each file in src/io/db/schema.c"
    psql(
        conninfo,
        "CREATE VIEW public.mine AS SELECT job_no FROM draftmill.v_job;"
        "CREATE FUNCTION draftmill.mine() RETURNS int RETURN 1;"
        "UPDATE draftmill.quality_alert_rule SET threshold = 7",
    )
    fresh = dump(conninfo)
    for stale in ("true", "name = 'routines/reports/alerts.sql'"):
        psql(
            conninfo,
            "GRANT EXECUTE ON FUNCTION draftmill.erase TO PUBLIC, draftmill_reader;"
            "GRANT ALL ON draftmill.v_job TO draftmill_reviewer;"
            "REVOKE EXECUTE ON FUNCTION draftmill.fence FROM draftmill_worker;"
            f"UPDATE draftmill.routine_file SET sha = '' WHERE {stale}",
        )
        assert dump(conninfo) != fresh
        stack.draftmill("migrate", "--database.conninfo", conninfo)
        assert dump(conninfo) == fresh
    assert psql(conninfo, "SELECT DISTINCT threshold FROM draftmill.quality_alert_rule") == "7\n"


def test_the_printed_script_matches_migrate_and_does_not_downgrade(stack):
    printed, migrated = new_database(stack, "printed"), new_database(stack, "direct")
    script = stack.draftmill("migrate", "--print").stdout
    psql(printed, script)
    stack.draftmill("migrate", "--database.conninfo", migrated)
    assert dump(printed) == dump(migrated)
    psql(printed, "UPDATE draftmill.routine_file SET version = version + 1")
    done = subprocess.run(["psql", "-qX", printed], input=script, text=True, capture_output=True)
    assert done.returncode != 0
    golden(done.stderr.partition("ERROR:")[2].splitlines()[0].strip())


def test_only_views_triggers_and_routines_depend_on_routines(stack):
    dependents = stack.sql(
        "SELECT DISTINCT classid::regclass::text FROM pg_depend JOIN pg_proc p ON p.oid = refobjid "
        "WHERE refclassid = 'pg_proc'::regclass AND pronamespace = 'draftmill'::regnamespace"
    )
    assert {catalog for (catalog,) in dependents} == {"pg_proc", "pg_rewrite", "pg_trigger"}


def test_migrations_neither_define_nor_need_routines(stack):
    conninfo = new_database(stack, "tables")
    psql(conninfo, "BEGIN;" + "".join(path.read_text() for path in MIGRATIONS) + "COMMIT")
    created = {line.split()[1] for line in dump(conninfo) if line.startswith("CREATE ")}
    assert created == {"SCHEMA", "DOMAIN", "TYPE", "SEQUENCE", "TABLE", "INDEX", "UNIQUE"}


def test_a_database_with_another_encoding_is_refused(stack):
    stack.sql("CREATE DATABASE ascii ENCODING SQL_ASCII LOCALE 'C' TEMPLATE template0")
    conninfo = f"{stack.conninfo} dbname=ascii"
    for command in (["migrate"], ["check", "config"]):
        done = stack.draftmill(*command, "--database.conninfo", conninfo, check=False)
        assert done.returncode == 78 and "SQL_ASCII" in done.stdout + done.stderr
    assert not [line for line in dump(conninfo) if line.startswith("CREATE ")]


def test_routine_files_can_be_applied_again_safely():
    for path in ROUTINES:
        definitions, _, grants = path.read_text().partition("\n-- ---- privileges ----\n")
        definitions, grants = (
            re.sub(r"\$\$.*?\$\$|--[^\n]*", "", part, flags=re.S) for part in (definitions, grants)
        )
        kinds = "(function|procedure|aggregate|view)"
        allowed = f"create or replace {kinds}|drop {kinds} if exists|comment on"
        if path.name == "triggers.sql":
            allowed = "create or replace trigger|drop (trigger|function) if exists|do"
        for statement in definitions.split(";")[:-1]:
            assert re.match(rf"\s*({allowed}) ", statement), name(path)
            assert not re.search(r"\bcascade\b", statement, re.I), name(path)
        assert all(statement.split()[0] == "grant" for statement in grants.split(";")[:-1]), name(
            path
        )
