"""Erasures that race with submissions and workers."""

import contextlib
from concurrent.futures import ThreadPoolExecutor

import pytest
from fixes import Month
from invoices import HEADER, Mailing, calls_in_flight, mailing_stack, row, settle
from jobs import count, drain, events, send
from stack import Process, program_for, wait_until

ERASE = "SELECT draftmill.erase_jobs(job_no) FROM draftmill.job WHERE id = %s"
REQUEST = (
    "INSERT INTO draftmill.erasure_request"
    " SELECT job_no FROM draftmill.job WHERE id = %s FOR UPDATE"
)
WAITING = "SELECT FROM pg_stat_activity WHERE %s = any(pg_blocking_pids(pid))"


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


@contextlib.contextmanager
def transaction(stack, statement, *values):
    """Commits after the block. Yields a function that says whether anyone is waiting for that."""
    with contextlib.closing(stack.connect()) as connection:
        connection.cursor().execute(
            f"SET idle_in_transaction_session_timeout = '1h'; BEGIN; {statement}", values
        )
        yield lambda: stack.sql(WAITING, [connection.get_backend_pid()])
        connection.cursor().execute("COMMIT")


def written(stack, name, state="released"):
    """Returns a mailing with one job in batch 1, whose id is `name`."""
    once_per = "change" if state == "released" else "campaign"
    m = Mailing(stack, name, hold=state != "released", once_per=once_per)
    m.submit("1", [row(name, review=state == "review")])
    drain(stack)
    return m


def changed_rows(m):
    return [row(m.name, "Pro"), row("other")]


def erase(m, *options, id=None, status=0):
    query = "SELECT job_no::text FROM draftmill.job WHERE id = %s"
    (number,) = m.stack.sql(query, [id or m.name])[0]
    login = m.stack.conninfo_of("draftmill_privacy")
    return m.run("erase", "--job", number, "--database.conninfo", login, *options, status=status)


def assert_released_without_the_row(m, batch):
    drain(m.stack)
    m.release(batch)
    assert sorted(job[:2] for job in m.jobs()) == sorted([(m.name, 0), ("other", 0)])
    assert ("other", "Team") in m.emails()
    for table in "expected_job", "replaced_review", "dead_letter":
        assert not count(m.stack, table), table


@pytest.mark.parametrize("state, batch", [("released", "2"), ("held", "1"), ("review", "1")])
def test_a_changed_row_that_is_still_in_kafka_is_dropped(stack, state, batch):
    m = written(stack, f"unread-{state}", state)
    m.submit(batch, [row(m.name, "Basic")], "--hold")
    m.submit(batch, changed_rows(m), "--hold")
    erase(m)
    assert_released_without_the_row(m, batch)
    assert "erased" in m.run("show", m.name).stdout.lower()


def test_a_batch_whose_only_row_was_erased_needs_no_worker_to_be_released(stack):
    m = written(stack, "alone")
    m.submit("2", [row(m.name, "Pro")], "--hold")
    erase(m)
    m.run("batch", "release", m.batch("2"))
    m.run("export", "--batch", m.batch("2"))


@pytest.mark.parametrize("phase", ["requested", "uncommitted"])
def test_a_worker_drops_a_row_whose_erasure_has_begun(stack, phase):
    m = written(stack, phase)
    m.submit("2", changed_rows(m), "--hold")
    if phase == "requested":
        stack.sql(REQUEST, [m.name])
    else:
        with transaction(stack, ERASE, m.name):
            worker = stack.start_worker()
            wait_until(lambda: events(worker, "intake_postponed") and len(m.jobs()) == 2)
        assert worker.terminate() == 0
    assert_released_without_the_row(m, "2")
    erase(m)


def start_submit(m, folder):
    path, env = folder / "rows.csv", m.stack.environment()
    path.write_text(HEADER + "".join(changed_rows(m)))
    return Process([program_for(env), *m.words("2", "--hold")[:-1], path], folder / "log", env)


def test_a_submission_waits_for_an_erasure_and_then_skips_the_row(stack, tmp_path):
    m = written(stack, "second")
    with transaction(stack, ERASE, m.name) as is_awaited:
        submit = start_submit(m, tmp_path)
        wait_until(lambda: is_awaited() or not submit.alive)
    assert submit.wait() == 0, submit.log()
    assert stack.sql("SELECT id FROM draftmill.expected_job") == [("other",)]
    assert_released_without_the_row(m, "2")


def test_an_erasure_waits_for_a_submission_that_has_planned_the_row(stack, tmp_path):
    m = written(stack, "first")
    # `submit` writes to this table after it has planned its rows, and before it records them.
    with transaction(stack, "LOCK draftmill.rewrite_request IN SHARE MODE") as is_awaited:
        submit = start_submit(m, tmp_path)
        wait_until(is_awaited)
        erase(m, "--timeout", "0", status=75)
    assert submit.wait() == 0, submit.log()
    erase(m)
    assert_released_without_the_row(m, "2")


def test_a_job_that_passes_during_its_erasure_is_not_released(stack):
    m = Mailing(stack, "passes")
    settle(stack)
    m.submit("1", [row(m.name), row("free")])
    with calls_in_flight(stack, 2), transaction(stack, REQUEST, m.name):
        stack.model.control(latency_ms=-1)
        wait_until(m.emails)
        m.submit("1", [row("later")])
        wait_until(lambda: len(m.emails()) == 2)
    assert stack.sql(
        "SELECT outcome, ready_at FROM draftmill.job JOIN draftmill.outcome USING (job_no) "
        "LEFT JOIN draftmill.release USING (job_no) WHERE id = 'passes'"
    ) == [("passed", None)]
    erase(m)


def test_the_erasure_of_a_generated_id_waits_until_its_row_is_dropped(stack):
    m = Month(stack, "generated", hold=False, template=None)
    header, rows = "customer,plan,reference,portal,tier\n", ["Baker,Team,R-1,https://example.com,a"]
    m.say("1", rows, header=header)
    drain(stack)
    ((id, *_),) = m.jobs()
    m.say("2", rows, "--again --hold", header=header)
    erase(m, "--timeout", "0", id=id, status=75)
    drain(stack)
    erase(m, id=id)
    m.run("batch", "release", m.batch("2"))
    assert [job[:2] for job in m.jobs()] == [(None, 0)]
    assert not count(stack, "expected_job") and not count(stack, "dead_letter")
    assert not stack.sql("SELECT FROM draftmill.job_key WHERE is_content_id")


@pytest.mark.parametrize("function", ["erase", "request_erasure"])
def test_an_erasure_includes_a_row_that_was_skipped_while_it_waited(stack, function):
    m = Mailing(stack, function)
    person, query = f"customer-{function}", f"SELECT draftmill.{function}(%s)"
    variables = dict(customer="Baker", plan="Team", reference="R-1")
    send(stack, dict(id=m.name, profile=m.name, data_subject=person, variables=variables))
    m.submit("1", [row("other"), row("skipped", status="Paid")])
    drain(stack)
    # Like `submit`, this gives the id a skipped row while it delays the erasure.
    skip = """UPDATE draftmill.invalid_row SET first_key = (
        SELECT first_key FROM draftmill.job_key WHERE data_subject = %s FOR KEY SHARE)
        WHERE batch = %s"""
    with ThreadPoolExecutor() as pool:
        with transaction(stack, skip, person, m.batch("1")) as is_awaited:
            erasure = pool.submit(wait_until, lambda: stack.sql(query, [person])[0][0])
            wait_until(lambda: is_awaited() or erasure.done())
        erasure.result()
    assert not stack.sql("SELECT FROM draftmill.invalid_row WHERE batch = %s", [m.batch("1")])


def test_an_interrupted_submission_need_not_be_released_for_an_erasure(stack):
    m = Month(stack, "interrupted", hold=False, template=None)
    header, rows = "customer,plan,reference,portal,tier\n", ["Baker,Team,R-1,https://example.com,a"]
    m.say("1", rows, header=header)
    drain(stack)
    ((id, *_),) = m.jobs()
    m.say("2", rows, "--again --hold", header=header)
    interrupt = (
        "UPDATE draftmill.submission SET sent_at = NULL, lease_until = now() WHERE batch = %s"
    )
    stack.sql(interrupt, [m.batch("2")])
    erase(m, "--timeout", "0", id=id, status=75)
    m.say("2", rows, "--again --hold", header=header)
    drain(stack)
    erase(m, "--timeout", "0", id=id)
    drain(stack)
    assert [job[:2] for job in m.jobs()] == [(None, 0)]
