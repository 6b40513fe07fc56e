"""The rules for the files in sql/, and `migrate` on a database that is in use."""

import json
import re
import socket
import subprocess
from pathlib import Path

import psycopg2
import pytest
from emails import Emails, reminder, start_sender
from golden import golden
from invoices import mailing_stack
from relay import Relay
from stack import ROOT, wait_until

SQL = Path(ROOT, "sql")
MIGRATIONS = sorted(SQL.glob("migrations/*"))
ROUTINES = sorted(SQL.glob("routines/**/*.sql"))

CHANGE_A_ROUTINE = "UPDATE draftmill.routine_file SET sha = '' WHERE name LIKE '%%/dashboard.sql'"
# How releases up to 0.6.6 register, and how a sender's first step creates its lease.
OLD_WORKER = "INSERT INTO draftmill.worker (host, pid, version) VALUES ('a', 1, '0.6.6')"
OLD_SENDER = "SELECT draftmill.register_sender()"
OLD_STEP = """SELECT draftmill.sender_step(99, '{"n_commits": 0, "lease_ms": 10000}')"""
# Their first writes in `submit`, which had no rows there at first, in `rerun`, and in an edit.
OLD_COMMANDS = [
    "begin_submission()",
    "begin_submission('{}'::draftmill.input_row[])",
    """request_rerun(json_populate_record(null::draftmill.rerun, '{"batch": "may"}'), 1)""",
    "rerun_jobs('{}', '{}', '{}', '{}')",
]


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


def run_migrate(stack):
    return stack.draftmill("migrate", "--database.conninfo", stack.conninfo, check=False)


def run_script(stack):
    script = stack.draftmill("migrate", "--print").stdout
    return subprocess.run(
        ["psql", "-qX", stack.conninfo], input=script, text=True, capture_output=True
    )


def start_both(stack, relay):
    """Returns a worker and a sender that have their leases, and what `migrate` calls them."""
    worker, sender = stack.start_worker(), start_sender(stack, relay)
    ((worker_id, sender_id),) = wait_until(
        lambda: stack.sql("SELECT worker_id, sender_id FROM draftmill.v_worker, draftmill.v_sender")
    )
    host = socket.gethostname()
    names = (
        f"sender {sender_id} (host {host}, pid {sender.pid}), "
        f"worker {worker_id} (host {host}, pid {worker.pid})"
    )
    return worker, sender, names


def test_a_live_worker_or_sender_is_named_only_if_there_is_something_to_apply(own_stack):
    stack = own_stack
    with Relay() as relay:
        worker, sender, names = start_both(stack, relay)
        assert run_migrate(stack).stdout == "The schema is up to date.\n"
        assert run_script(stack).returncode == 0

        stack.sql(CHANGE_A_ROUTINE)
        refused, script = run_migrate(stack), run_script(stack)
        assert refused.returncode == 69 and script.returncode != 0 and names in script.stderr
        golden(refused.stderr.replace(names, "NAMES"))
        assert stack.sql("SELECT FROM draftmill.routine_file WHERE sha = ''")
        assert worker.terminate() == 0 and sender.terminate() == 0
    done = run_migrate(stack)
    assert "dashboard.sql" in done.stdout and done.stderr == ""


def test_suspended_processes_are_waited_out_and_exit_when_they_wake_up(own_stack):
    stack = own_stack
    with Relay() as relay:
        worker, sender, names = start_both(stack, relay)
        sender.sigstop()
        stack.freeze(worker)
        for table in "worker_lease", "sender":  # Only the database thinks that these are short.
            stack.sql(f"UPDATE draftmill.{table} SET lease_until = now() + interval '4 s'")
        stack.sql(CHANGE_A_ROUTINE)
        done = run_migrate(stack)
        assert done.returncode == 0
        golden(re.sub(r"\d s", "N s", done.stderr.replace(names, "NAMES")))

        # As if the next release had run `migrate`, with no other change than that routine.
        stack.sql("UPDATE draftmill.routine_file SET version = version + 1")
        for process, reason in (worker, "worker_fenced"), (sender, "a newer version of draftmill"):
            process.sigcont()
            assert process.wait() == 75 and reason in process.log()
        for process in stack.start_worker(), start_sender(stack, relay):
            assert process.wait() == 78 and "a newer version of draftmill" in process.log()


def test_an_old_process_that_starts_during_migrate_waits_and_is_refused(own_stack):
    stack = own_stack
    stack.sql(CHANGE_A_ROUTINE)
    script = stack.draftmill("migrate", "--print").stdout.removesuffix("commit;\n")
    command = ["psql", "-qXAt", stack.conninfo]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as dba:
        print(script, r"\echo applied", sep="\n", file=dba.stdin, flush=True)
        assert "applied\n" in dba.stdout
        old = [
            subprocess.Popen([*command, "-c", sql], stderr=subprocess.PIPE, text=True)
            for sql in (OLD_WORKER, OLD_STEP)
        ]
        for table in "worker", "sender":
            waiting = f"relation = 'draftmill.{table}'::regclass AND NOT granted"
            wait_until(lambda: stack.has_lock(waiting))
        dba.communicate("commit;\n")
    for process in old:
        assert "a newer version of draftmill" in process.communicate()[1]
    with pytest.raises(psycopg2.Error, match="a newer version of draftmill") as refusal:
        stack.sql(OLD_SENDER, role="draftmill_sender")
    assert refusal.value.pgcode == "DM001"


@pytest.mark.parametrize("call", OLD_COMMANDS)
def test_an_old_command_that_creates_jobs_is_refused(stack, call):
    with pytest.raises(psycopg2.Error, match="a newer version of draftmill") as refusal:
        stack.sql(f"SELECT draftmill.{call}", role="draftmill_operator")
    assert refusal.value.pgcode == "DM001"


def test_submit_and_rerun_change_nothing_in_the_schema_of_another_release():
    written = "SELECT FROM draftmill.submission UNION ALL SELECT FROM draftmill.rerun"
    shift = "UPDATE draftmill.routine_file SET version = version + %s"
    with mailing_stack() as stack:
        mails = Emails(stack, "may", hold=True)
        mails.write(reminder("dana"))
        mails.change(template={"body": "{{body}}\n\nBest wishes"})
        correction = json.dumps(reminder("dana", email="new@example.com"))
        before = stack.sql(written)
        for step, advice in (1, "use the newer version"), (-1, "run `draftmill migrate`"):
            stack.sql(shift, [step])
            for words in ["submit", "--profile", "may", "-"], ["rerun"]:
                done = mails.run(*words, "--batch", "may", input=correction, status=65)
                assert advice in done.stderr
            stack.sql(shift, [-step])
        assert stack.sql(written) == before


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
