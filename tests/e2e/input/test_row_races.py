"""Corrections and withdrawals that race with workers, releases and other submissions."""

import contextlib
import json
import os
import pathlib
import subprocess

import pytest
import reviews
from golden import golden
from invoices import (
    AGAIN,
    HEADER,
    OPERATOR,
    PENDING,
    Mailing,
    calls_in_flight,
    decide,
    mailing_stack,
    only,
    row,
    said,
    settle,
    working,
)
from jobs import drain, job, send
from stack import COMMAND, PATIENCE_S, ROOT, Process, program_for, wait_until


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


# ---- races ----


def test_a_job_that_passes_while_a_correction_is_being_recorded_waits_for_it(stack):
    m = Mailing(stack, "race")
    settle(stack)
    m.submit("1", [row("locked"), row("free")])
    with calls_in_flight(stack, 2), stack.connect(OPERATOR) as connection:
        connection.cursor().execute(
            "BEGIN; SELECT FROM draftmill.apply_rows(ARRAY[json_populate_record("
            "NULL::draftmill.input_row, json_build_object('kind', 'filtered', 'first_key',"
            " draftmill.delivery_key('race', 'locked', 0)))], false, 'ana', true)"
        )
        stack.model.control(latency_ms=-1)
        wait_until(lambda: m.emails() == [("free", "Team")])
        send(stack, job("race-bystander"))
        wait_until(
            lambda: stack.sql(
                "SELECT FROM draftmill.job JOIN draftmill.release USING (job_no) "
                "WHERE id = 'race-bystander'"
            )
        )
        connection.cursor().execute("COMMIT")
    assert m.emails() == [("free", "Team")]
    assert stack.sql(
        "SELECT outcome, withheld, reason FROM draftmill.job JOIN draftmill.outcome USING (job_no) "
        "JOIN draftmill.withdrawal USING (job_no) WHERE source = 'race'"
    ) == [("passed", True, "canceled")]
    stack.draftmill("verify", "--results")


@contextlib.contextmanager
def reading(m, batch, rows, options="", status=0):
    """Runs a `submit` that has planned these rows, but has not recorded them yet. Yields a list
    that gets its result."""
    folder = pathlib.Path(m.stack.folder)
    first, second = folder / f"{m.name}.csv", folder / f"{m.name}-pipe.csv"
    first.write_text(HEADER + "".join([*rows, *(row(f"filler-{i}") for i in range(500))]))
    os.mkfifo(second)
    process = subprocess.Popen(
        [COMMAND, *m.words(batch, f"--json {options}")[:-1], first, second],
        cwd=ROOT,
        text=True,
        env=m.stack.environment(DRAFTMILL_DATABASE_CONNINFO=m.stack.conninfo_of(OPERATOR)),
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
    )
    result = []
    with second.open("w") as pipe:  # It opens this after a full chunk of the first file.
        yield result
        pipe.write(HEADER)
    out, errors = process.communicate(timeout=PATIENCE_S)
    assert process.returncode == status, errors
    result.append(json.loads(out) if out else errors.splitlines()[-1])
    m.run("batch", "cancel", m.batch(batch), status=None)  # The filler need not run.


@pytest.mark.parametrize("options", ["", "--again"])
def test_a_row_that_is_released_while_the_input_is_read_is_not_written_again(stack, options):
    m = Mailing(stack, f"slow{options}", hold=True)
    m.submit("1", [row("a"), row("b")])
    drain(stack)
    with reading(m, "2", [row("a", "Pro"), row("b", status="Paid")], options) as result:
        m.release("1")
    assert only(result[0], "released_changed", "filtered_released", *PENDING) == dict(
        released_changed=1, filtered_released=1
    )
    drain(stack)
    assert m.emails() == [("a", "Team"), ("b", "Team")]


@pytest.mark.parametrize("newer", [row("a", "Pro"), row("a", status="Paid")], ids=["new", "paid"])
@pytest.mark.parametrize("older", ["Team", "Basic"])
def test_a_slow_input_does_not_undo_a_newer_one(stack, older, newer):
    m = Mailing(stack, f"rival-{older.lower()}-{len(newer)}", hold=True)
    m.submit("1", [row("a")])
    drain(stack)
    with reading(m, "2", [row("a", older)], status=AGAIN) as result:
        m.submit("1", [newer])
    golden(result[0])
    m.release("1")
    assert m.emails() == ([("a", "Pro")] if "Pro" in newer else [])


def test_a_paid_row_cancels_a_job_that_was_submitted_while_it_was_read(stack):
    m = Mailing(stack, "late", hold=True)
    with reading(m, "2", [row("b"), row("a", status="Paid")]) as result:
        m.submit("1", [row("a")])
    assert result[0]["canceled_filtered"] == 1
    m.release("1")
    assert m.emails() == []


@pytest.mark.parametrize("locked", ["batch", "job"])
def test_a_submission_that_waits_says_for_what_and_stops_no_other(stack, locked, tmp_path):
    m = Mailing(stack, f"waits-{locked}", hold=True)
    m.submit("may", [row("kept"), row("gone")])
    m.submit("june", [row("new")])
    drain(stack)
    lock, awaited = {
        "batch": ("change_batch(batch, 'paused')", f'batch "{m.batch("may")}"'),
        "job": ("lock_job(job_no)", "a row of table job"),
    }[locked]
    path = tmp_path / "june.csv"
    path.write_text(HEADER + row("kept") + row("new") + row("other"))
    env = stack.environment(DRAFTMILL_DATABASE_CONNINFO=stack.conninfo_of(OPERATOR))
    with contextlib.closing(stack.connect()) as holder:
        holder.cursor().execute(
            (
                "SET search_path = draftmill; SET idle_in_transaction_session_timeout = '1h';"
                f" BEGIN; SELECT {lock} FROM job WHERE source = %s AND id = 'gone'"
            ),
            [m.name],
        )
        words = [program_for(env), *m.words("june", "--complete")[:-1], path]
        waiting = Process(words, tmp_path / "log", env)
        cause = f"{awaited}, which is locked by database process {holder.get_backend_pid()} ("
        wait_until(lambda: f"waiting for {cause}" in waiting.log(), what=waiting.log)
        assert m.submit("june", [row("meanwhile")])["sent"] == 1
        assert waiting.alive
    assert waiting.wait() == 0
    m.release("may")
    m.release("june")
    assert [id for id, _ in m.emails()] == ["kept", "new", "other"]


def test_a_message_supersedes_a_running_revision_but_adds_to_a_released_one(stack):
    settle(stack)
    send(stack, job("producer"))
    with calls_in_flight(stack, 1):
        send(stack, job("producer", revision=1))
        wait_until(lambda: stack.sql("SELECT FROM draftmill.job WHERE id = 'producer' OFFSET 1"))
    send(stack, job("producer", revision=2))
    drain(stack)
    assert stack.sql(
        "SELECT revision FROM draftmill.v_output WHERE id = 'producer' AND text IS NOT NULL "
        "ORDER BY 1"
    ) == [(1,), (2,)]


def test_a_job_that_passes_at_once_is_withheld_if_its_batch_was_just_canceled(stack):
    (pathlib.Path(stack.config).parent / "profiles/unreviewed.yaml").write_text(
        "models: {generator: drafting}\nmode: repair\nlimits: {max_cost_usd: 0.10}\n"
    )
    message = {"id": "at-once", "profile": "unreviewed", "draft": "Your plan is now Team."}
    ended = "SELECT FROM draftmill.job JOIN draftmill.outcome USING (job_no) WHERE id = %s"
    with working(stack):
        send(stack, {**message, "id": "at-once-first"})
        wait_until(lambda: stack.sql(ended, ["at-once-first"]))
        stack.sql("INSERT INTO draftmill.batch VALUES ('at-once', 'canceled')")  # announces nothing
        send(stack, {**message, "batch": "at-once"})
        wait_until(lambda: stack.sql(ended, ["at-once"]))
    assert stack.sql(
        "SELECT withheld, reason FROM draftmill.job JOIN draftmill.outcome USING (job_no) "
        "JOIN draftmill.withdrawal USING (job_no) WHERE id = 'at-once'"
    ) == [(True, "canceled")]


# ---- withdraw ----


@pytest.mark.parametrize("state", ["kafka", "running", "review", "approved", "canceled"])
def test_withdraw_works_in_any_state(stack, state):
    m = Mailing(stack, f"back-{state}", hold=state == "canceled")
    rows = [row(m.name, review=state in ("review", "approved"))]
    settle(stack)
    m.submit("1", rows)
    if state not in ("kafka", "running"):
        drain(stack)
    if state == "approved":
        decide(stack, m.name, "approve")
    if state == "canceled":
        m.submit("1", [], "--complete")
    with calls_in_flight(stack, 1) if state == "running" else contextlib.nullcontext():
        golden(said(m.run("withdraw", m.name, "--note", "Wrong customer.")))
        assert json.loads(m.run("withdraw", m.name, "--json").stdout)["result"] == (
            "already_withdrawn"
        )
        assert m.submit("2", rows)["withdrawn"] == 1
    drain(stack)
    assert m.submit("2", [row(m.name, "Pro")])["withdrawn"] == 1
    assert m.emails() == [] and not reviews.review_of(stack, m.name)
    assert json.loads(m.run("withdraw", m.name, "--json").stdout)["result"] == "already_withdrawn"


def test_withdraw_finds_a_correction_that_is_still_in_kafka(stack):
    m = Mailing(stack, "back-new", hold=True)
    m.submit("1", [row("back-new")])
    drain(stack)
    m.submit("1", [row("back-new", "Pro")])
    assert json.loads(m.run("withdraw", "back-new", "--json").stdout)["revision"] == 1
    m.release("1")
    assert m.emails() == []


def test_withdraw_names_the_released_output_before_one_in_kafka(stack):
    m = Mailing(stack, "back-twice")
    m.submit("1", [row("back-twice")])
    drain(stack)
    m.submit("2", [row("back-twice")], "--again")
    first, second = (json.loads(m.run("withdraw", m.name, "--json").stdout) for _ in range(2))
    assert [one["state"] for one in first["other_revisions"]] == ["released"]
    assert (first["result"], second["result"]) == ("canceled", "released")
