"""An erasure also covers the records that no worker has read yet."""

import contextlib
import json
import pathlib
import time
from concurrent.futures import ThreadPoolExecutor

import confluent_kafka
import pytest
import verify
from billing import PARTITIONS, TOPIC, Invoices, use_example
from invoices import HEADER, Mailing, row
from jobs import QUICK_GROUP, QUICK_MODEL, count, drain, ends, job, number_of, send
from stack import PATIENCE_S, TOPICS, Stack, own_config, replace_in, wait_until

MARKER = "Quackenbush"
PASSED = ("passed", "no_issues")
WAITING = "SELECT FROM pg_stat_activity WHERE %s = any(pg_blocking_pids(pid))"


@pytest.fixture(scope="module")
def stack():
    with Stack(topics={**TOPICS, TOPIC: PARTITIONS}) as started:
        started.config = own_config(started.folder)
        profile = use_example(started.config)
        replace_in(started.config, "since: 2026-12-01", "since: 2020-12-01")
        send_to = "send: {from: billing@acme.example, to: '{{email}}'}"
        replace_in(profile, "\ntask:", f"\n{send_to}\ntask:")
        opt_out = "\n    - {column: opted_out, none_of: [yes]}"
        replace_in(profile, "one_of: [overdue]}", "one_of: [overdue]}" + opt_out)
        started.settings.update(QUICK_GROUP)
        started.create_database()
        started.start_broker()
        started.start_model(shares="clean=1", **QUICK_MODEL)
        yield started
        drain(started)
        verify.with_command(started, "--results")


def as_privacy(stack, *words):
    login = stack.conninfo_of("draftmill_privacy")
    return stack.draftmill(*words, "--database.conninfo", login).stdout


def erase(stack, person):
    return as_privacy(stack, "erase", "--data-subject", person)


def letter(id, person, text=MARKER, **fields):
    return job(id, "clean", {"note": text}, data_subject=person, **fields)


def edit_profile(stack, name, old, new):
    replace_in(pathlib.Path(stack.config).parent / "profiles" / f"{name}.yaml", old, new)


def mailing(stack, name, subject_line="data_subject: customer"):
    m = Mailing(stack, name)
    edit_profile(stack, name, "data_subject: email", subject_line)
    return m


@contextlib.contextmanager
def dropping(stack, n):
    """Checks that the block makes `n` dead letters without content, and lets no marker through."""
    before = count(stack, "dead_letter WHERE reason = 'erased'")
    yield
    dropped = stack.sql(
        "SELECT num_nonnulls(key, value, headers, source, id, data_subject)"
        " FROM draftmill.dead_letter WHERE reason = 'erased'"
    )
    assert dropped == [(0,)] * (before + n)
    for table, column in ("job", "payload"), ("dead_letter", "value"):
        assert not count(stack, f"{table} WHERE position('{MARKER}' IN {column}) > 0")
    for topic in "draftmill.results", "draftmill.jobs.dlq":
        assert MARKER not in str(stack.consume(topic))


def test_a_customer_who_returns_gets_a_new_job(stack):
    with dropping(stack, 2):
        send(stack, letter("back-old", "back"), letter("back-same", "back"))
        send(stack, letter("back-other", "Back", "Lee"), letter("back-none", None, "Lee"))
        assert "Kafka" in erase(stack, " back ")
        send(stack, letter("back-new", "back", "Lee"), letter("back-same", "back", "Lee"))
        drain(stack)
    assert ends(stack, "back-") == {f"back-{id}": PASSED for id in ("new", "same", "other", "none")}


def test_the_latest_erasure_counts_and_sql_erases_alike(stack):
    with dropping(stack, 1):
        erase(stack, "twice")
        send(stack, letter("twice", "twice"))
        stack.sql("SELECT draftmill.erase('twice')")
        drain(stack)


def test_erasing_one_job_spares_the_other_jobs_of_its_person(stack):
    send(stack, letter("single-1", "single", "Lee"))
    drain(stack)
    with dropping(stack, 0):
        send(stack, letter("single-2", "single", "Lee"), letter("single-1", "single", revision=1))
        assert "drop" not in as_privacy(stack, "erase", "--job", str(number_of(stack, "single-1")))
        drain(stack)
    assert ends(stack, "single-2") == {"single-2": PASSED}


def test_an_address_is_found_wherever_a_job_has_it(stack):
    theirs = [
        "Zoë.O'Neil@example.net",
        "ZOË.O'NEIL@EXAMPLE.NET",
        "Write to zoë.o'neil@example.net.",
        "Zoë <zoë.o'neil@example.net>, bo@example.net",
        "Cc:\nzoë.o'neil@example.net",
        "'zoë.o'neil@example.net'",
        "https://example.com/?to=zo%C3%AB.o'neil%40example.net&x=1",
        "連絡先はzoë.o'neil@example.netです",
    ]
    others = ["chloë.zoë.o'neil@example.net", "zoë.o'neil@example.net.au", "o'neil@example.net"]
    with dropping(stack, len(theirs) + 3):
        send(stack, letter("at-subject", theirs[0]))
        send(stack, *(letter(f"at-{i}", "c", f"{MARKER} {text}") for i, text in enumerate(theirs)))
        send(stack, *(letter(f"at-other-{i}", "c", text) for i, text in enumerate(others)))
        escaped = json.dumps(letter("at-escaped", "c", f"{MARKER} {theirs[0]}"))
        stack.produce("draftmill.jobs", escaped.replace("@", "\\u0040"))
        send(stack, letter("at-script", "c", f"{MARKER} 山田@例え.jp"))
        erase(stack, theirs[0].lower())
        erase(stack, "山田@例え.jp")
        drain(stack)
    assert set(ends(stack, "at-")) == {f"at-other-{i}" for i in range(len(others))}


def test_an_invalid_record_loses_its_content_if_it_may_be_theirs(stack):
    mailing(stack, "impersonal", subject_line="")
    send(stack, letter("bad-conflict", "bad-other", "Lee"))
    drain(stack)
    with dropping(stack, 5):
        send(stack, letter("bad-field", "bad", colour="red"), key=MARKER, headers=[("to", MARKER)])
        send(stack, letter("bad-conflict", "bad"), letter("bad-type", ["bad"]))
        send(stack, letter("bad-profile", None, profile="unknown"))
        stack.produce("draftmill.jobs", f"\0bad\x16{MARKER}")
        send(stack, letter("bad-other", "bad-other", "Lee", colour="red"))
        send(stack, job("bad-impersonal", profile="impersonal", colour="red"))
        erase(stack, "bad")
        send(stack, letter("bad-later", "bad", "Lee", colour="red"))
        drain(stack)
    kept = stack.sql("SELECT id FROM draftmill.dead_letter WHERE id LIKE 'bad-%%' ORDER BY 1")
    assert kept == [("bad-impersonal",), ("bad-later",), ("bad-other",)]


def test_the_timestamp_decides(stack):
    producer = confluent_kafka.Producer({"bootstrap.servers": stack.brokers})
    with dropping(stack, 2):
        erase(stack, "time")
        for id, timestamp in ("old", int(time.time() - 3600) * 1000), ("none", -1):
            record = json.dumps(letter(f"time-{id}", "time"))
            producer.produce("draftmill.jobs", record, timestamp=timestamp)
        assert producer.flush(PATIENCE_S) == 0
        drain(stack)


def test_a_batch_is_released_without_the_dropped_rows(stack):
    m = mailing(stack, "rows")
    with dropping(stack, 4):
        m.submit("1", [row(id, customer=MARKER) for id in ("a", "b", "c")] + [row("d")], "--hold")
        m.submit("1", [row("b", "Pro", customer=MARKER), row("c", status="Paid")])
        erase(stack, MARKER)
        drain(stack)
    assert not count(stack, "expected_job WHERE batch = 'rows-1'")
    m.release("1")
    assert m.emails() == [("d", "Team")]


def test_a_row_without_an_id_is_dropped_also_when_its_topic_is_replayed(stack):
    m = mailing(stack, "content")
    edit_profile(stack, "content", "  id: id\n", "")
    m.say("1", [row("x", customer="Ito")[2:]], header=HEADER.removeprefix("id,"))
    drain(stack)
    with dropping(stack, 1):
        erase(stack, "Ito")
        stack.sql(
            "UPDATE draftmill.intake_offset i SET next_offset = j.offset FROM draftmill.job j"
            " WHERE profile = 'content' AND (i.topic, i.partition) = (j.topic, j.partition)"
        )
        drain(stack)
    assert m.jobs() == [(None, 0, "1", False)]


def test_a_dropped_correction_still_blocks_the_outdated_text(stack):
    m = mailing(stack, "fix")
    m.submit("1", [row("a"), row("b")], "--hold")
    drain(stack)
    with dropping(stack, 1):
        m.submit("1", [row("a", "Pro", customer=MARKER)])
        erase(stack, MARKER)
        m.release("1")
    assert m.emails() == [("b", "Team")]
    missing = m.run("export", "--batch", "fix-1", "--missing").stdout.splitlines()[1:]
    assert [line.split(",")[:3] for line in missing] == [["a", "canceled", "erased"]]

    m.submit("2", [row("a", "Basic")])
    drain(stack)
    assert m.emails() == [("a", "Basic"), ("b", "Team")]


def test_a_batch_does_not_wait_for_a_row_that_is_both_invalid_and_erased(stack):
    m = mailing(stack, "retired")
    with dropping(stack, 1):
        m.submit("1", [row("a", customer=MARKER)], "--hold")
        stack.sql(
            "SELECT draftmill.retire_profile(profile_sha)"
            " FROM draftmill.profile WHERE name = 'retired'"
        )
        erase(stack, MARKER)
        drain(stack)
    assert not count(stack, "expected_job WHERE batch = 'retired-1'")


def test_the_events_of_followed_rows_still_cancel_and_opt_out(stack):
    table = Invoices(stack)
    table.make_overdue(1, 2, opted_out=False)
    drain(stack)
    theirs = dict(customer_id="followed", customer_name=MARKER, opted_out=False)
    with dropping(stack, 3):
        table.update(1, **theirs, status="paid")
        table.update(2, **theirs)
        table.make_overdue(3, **theirs)
        table.insert(4, **theirs, status="overdue", amount_cents="many")
        table.insert(5, **theirs | dict(opted_out=True), status="overdue")
        erase(stack, "followed")
        table.make_overdue(6, **theirs | dict(customer_name="Lee"))
        drain(stack)
    states = stack.sql(
        "SELECT left(id, 1), state FROM draftmill.v_job_status WHERE source = 'overdue' ORDER BY 1"
    )
    assert states == [("1", "canceled"), ("6", "held")]
    assert count(stack, "opt_out WHERE address = draftmill.address_key('dana5@example.net')")
    assert not count(stack, "v_batch_wait WHERE batch LIKE 'overdue%%'")


def test_an_erasure_waits_for_a_commit_that_has_not_seen_it(stack):
    send(stack, letter("race", "race"))
    with ThreadPoolExecutor() as pool, contextlib.closing(stack.connect()) as blocker:
        # This stops the worker's commit after it has checked and inserted the job.
        blocker.cursor().execute(
            "SELECT pg_advisory_lock(1);"
            "CREATE FUNCTION public.stall() RETURNS trigger LANGUAGE plpgsql"
            " AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN new; END';"
            "CREATE TRIGGER stall AFTER INSERT ON draftmill.job"
            " FOR EACH ROW EXECUTE FUNCTION public.stall()"
        )
        worker = stack.start_worker()
        wait_until(lambda: stack.sql(WAITING, [blocker.get_backend_pid()]))
        erasure = pool.submit(erase, stack, "race")
        is_blocked = "usename = 'draftmill_privacy' AND wait_event_type = 'Lock'"
        wait_until(
            lambda: erasure.done() or stack.sql(f"SELECT FROM pg_stat_activity WHERE {is_blocked}")
        )
        blocker.cursor().execute("SELECT pg_advisory_unlock(1)")
        erasure.result()
    assert worker.terminate() == 0
    stack.sql("DROP FUNCTION public.stall CASCADE")
    assert not count(stack, "job WHERE data_subject = 'race'")


def test_prune_forgets_a_person_after_30_days(stack):
    for days in 29, 31:
        erase(stack, f"days-{days}")
        stack.sql(
            "UPDATE draftmill.erased_subject SET at = now() - %s * interval '1 day'"
            " WHERE subject_sha = draftmill.pruned_subject(%s)",
            [days, f"days-{days}"],
        )
    as_privacy(stack, "prune", "--retention_days", "365")
    old = "SELECT subject_sha FROM draftmill.erased_subject WHERE at < now() - interval '1 day'"
    assert stack.sql(old) == stack.sql("SELECT draftmill.pruned_subject('days-29')")
