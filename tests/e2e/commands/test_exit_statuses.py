"""A failed query ends a command with the status from the table in src/io/context.c."""

import contextlib

import pytest

FAILURES = {  # as PL/pgSQL
    "lost": "perform pg_terminate_backend(pg_backend_pid()), pg_sleep(60)",
    "refused": "raise exception 'injected'",
    "in use": "raise object_in_use",
    "denied": "raise insufficient_privilege",
    "other": "raise undefined_table",
}
SUBMIT = "submit --profile customer-letter --batch new --budget 5 -"
# A command, a routine that it calls, and its exit status for each of the failures.
STATUSES = [
    ("batch pause may", "change_batch", [69, 65, 65, 69, 69]),
    ("export --since-last mailer", "output_horizon", [69, 69, 69, 69, 69]),
    ("report", "report_panels", [69, 69, 69, 69, 69]),
    ("erase --job 1", "request_erasure", [69, 69, 69, 78, 69]),
    (SUBMIT, "change_batch", [75, 65, 75, 75, 75]),
    ("judge", "draw_judge_sample", [75, 78, 78, 78, 78]),
]


@contextlib.contextmanager
def failing(stack, routine, statement):
    ((original, arguments, result),) = stack.sql(
        (
            "SELECT pg_get_functiondef(oid), pg_get_function_arguments(oid),"
            " pg_get_function_result(oid) FROM pg_proc WHERE oid = %s::regproc"
        ),
        [f"draftmill.{routine}"],
    )
    stack.sql(
        f"CREATE OR REPLACE FUNCTION draftmill.{routine}({arguments}) RETURNS {result} "
        f"LANGUAGE plpgsql AS $$ begin {statement}; end $$"
    )
    try:
        yield
    finally:
        stack.sql(original)


def run(stack, line):
    role = "draftmill_privacy" if line.startswith("erase") else "draftmill_operator"
    return stack.draftmill(
        *line.split(), "--database.conninfo", stack.conninfo_of(role), input="", check=False
    )


@pytest.mark.parametrize(
    "line, routine, statuses",
    STATUSES,
    ids=[line.split()[0] for line, _, _ in STATUSES],
)
def test_a_failed_query_ends_the_command_with_one_error_and_no_output(
    stack, line, routine, statuses
):
    for (failure, statement), status in zip(FAILURES.items(), statuses, strict=True):
        with failing(stack, routine, statement):
            done = run(stack, line)
        assert (done.returncode, done.stdout, len(done.stderr.splitlines())) == (status, "", 1), (
            failure,
            done.stderr,
        )


def test_a_command_that_dies_commits_nothing(stack):
    with failing(stack, "update_submission", FAILURES["other"]):  # It follows the batch's budget.
        assert run(stack, SUBMIT).returncode == 75
    assert not stack.sql("SELECT FROM draftmill.batch WHERE batch = 'new'")
    assert run(stack, SUBMIT).returncode == 0
    assert stack.sql("SELECT FROM draftmill.batch WHERE batch = 'new'")


def test_an_export_that_cannot_advance_its_cursor_has_written_its_output(stack):
    with failing(stack, "advance_export_cursor", FAILURES["refused"]):
        done = run(stack, "export --since-last stuck")
    assert (done.returncode, done.stdout) == (69, run(stack, "export").stdout) and done.stdout
    assert not stack.sql("SELECT FROM draftmill.export_cursor WHERE exported_until IS NOT NULL")


@pytest.mark.parametrize(
    "line, status",
    [(SUBMIT, 75), ("batch", 69), ("export", 69), ("judge", 69), ("rerun --batch may", 69)],
)
def test_without_a_database(stack, line, status):
    done = stack.draftmill(
        *line.split(), "--database.conninfo", "host=/nonexistent", input="", check=False
    )
    assert (done.returncode, done.stdout) == (status, "")
