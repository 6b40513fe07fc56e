"""The statements and commands of config/manual/database.md, each with the login that the
manual names."""

import json
import time

import pytest
from golden import golden, lines_with, without_numbers
from jobs import job, send, wait_ended
from manuals import runs
from patience import avoid_midnight
from reviews import REVIEWER, review_of, wait_settled
from stack import wait_until

MANUAL = "config/manual/database.md"
JOB_NO = "64841163864104965"


@pytest.fixture(scope="module", autouse=True)
def worker(stack, shell):
    avoid_midnight()
    return stack.start_worker()


def job_no(stack, id):
    return stack.sql("SELECT job_no FROM draftmill.job WHERE id = %s", [id])[0][0]


def submit(shell, batch, *jobs):
    shell(
        f"draftmill submit --profile customer-letter --batch {batch} --wait -",
        input="\n".join(map(json.dumps, jobs)),
    )


@pytest.fixture(scope="module")
def may(shell):
    submit(shell, "may", job("m-1"), job("m-2"))


@runs(MANUAL, "Deciding")
def test_deciding(page, stack, shell):
    stack.sql("INSERT INTO draftmill.undo_window VALUES (600)")
    send(
        stack, *(job(id, profile="customer-email", stakes="high") for id in ("approved", "edited"))
    )
    wait_ended(stack, "approved", "edited")
    approved, edited = review_of(stack, "approved"), review_of(stack, "edited")
    assert len(page.run(shell.sql, "v_review", role=REVIEWER)) == 2
    page.run(
        shell.sql,
        "'edit'",
        role=REVIEWER,
        replace={
            JOB_NO: approved.job_no,
            "9f86d081...": approved.draft_sha256,
            "64841163864104966": edited.job_no,
            "60303ae2...": edited.draft_sha256,
        },
    )
    decisions = stack.sql(
        "SELECT decision_id, state FROM draftmill.v_decision ORDER BY job_no = %s", [edited.job_no]
    )
    assert [state for _, state in decisions] == ["pending"] * 2
    assert (
        page.run(shell.sql, replace={"0b6c1f0e-...": decisions[0][0]}, role=REVIEWER)[0][0]
        == "undone"
    )
    stack.sql("SELECT draftmill.undo(%s)", [decisions[1][0]], role=REVIEWER)


@runs(MANUAL, "The audit trail and the database")
def test_querying_a_batch(page, shell, may):
    assert sorted(page.run(shell.sql, "v_job_status", role="draftmill_reader")) == [
        ["m-1", "released"],
        ["m-2", "released"],
    ]
    outputs = page.run(shell.sql, "v_output", role="draftmill_reader")
    assert {"m-1", "m-2"} <= {row[0] for row in outputs}
    ((draft, text, *rest),) = page.run(shell.sql, role="draftmill_reader")
    assert (draft, rest) == ("1", ["{}", "92", "pass", "[]", "no_issues"]) and "R-m-1" in text


@runs(MANUAL, "Daily rollups")
def test_recomputing_the_rollups(page, stack, shell, may):
    page.run(shell.sql, role="postgres")
    assert stack.sql("SELECT FROM draftmill.daily_rollup")


@runs("config/manual/mappings.md", "Dead letters")
def test_finding_a_mapped_topics_dead_letters(page, stack, shell):
    send(stack, {"id": "dead"}, partition=0)
    found = wait_until(
        lambda: stack.sql('SELECT partition::text, "offset"::text FROM draftmill.dead_letter')
    )
    assert page.run(shell.sql, replace={"billing.public.invoices": "draftmill.jobs"}) == [
        list(found[0])
    ]


@runs(MANUAL, "Verifying the audit trail")
def test_verifying(page, stack, shell, may):
    wait_settled(stack)
    page.run(shell, "--results", {"2026-12": time.strftime("%Y-%m", time.gmtime())})
    alter = (
        "SET session_replication_role = replica; UPDATE draftmill.draft SET body = {}"
        " WHERE job_no = %s"
    )
    stack.sql(alter.format("body || '!'"), [job_no(stack, "m-1")])
    try:
        golden(without_numbers(lines_with(page.run(shell, status=1), " draft")))
    finally:
        stack.sql(alter.format("left(body, -1)"), [job_no(stack, "m-1")])


@runs(MANUAL, "Erasing a person", "Data retention")
def test_erasing_and_pruning(page, stack, shell):
    submit(shell, "june", job("j-1", data_subject="customer-4711"), job("j-2"), job("j-3"))
    try:
        page.run(shell, "--job", {"dbname=draftmill": stack.conninfo, JOB_NO: job_no(stack, "j-2")})
        assert stack.sql(
            "SELECT DISTINCT id FROM draftmill.job JOIN draftmill.draft USING (job_no) "
            "WHERE body IS NULL ORDER BY 1"
        ) == [("j-1",), ("j-2",)]
        shell.export(DRAFTMILL_RETENTION_DAYS=90)
        page.run(shell)
    finally:
        shell("unset DRAFTMILL_RETENTION_DAYS")
        shell.log_in("draftmill_operator")
