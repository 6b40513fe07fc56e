"""`draftmill export`: each released output is in exactly one window, and the rest are listed."""

import contextlib
import csv
import io
import json
import subprocess
import uuid
from concurrent.futures import ThreadPoolExecutor

import reviews
import pytest
import verify
from emails import Emails, reminder
from golden import golden
from jobs import job, send, wait_ended
from stack import COMMAND, ROOT, own_config, undeclare_variables, wait_until

BUSY = 69
ODD = {
    "note": 'a "b", c;\n佐藤',
    "subject": "mine",
    "source": "fair",
    "phone": "+49 30 1234",
    "sum": "=cmd|' /C calc'!A0",
    "sneaky": " -1+SUM(A1)",
    "big": 10**30,
}


def populate(stack):
    """Starts a worker, and runs jobs of which three wait for a review."""
    stack.config = own_config(stack.folder)
    undeclare_variables(stack.config, "customer-email")
    stack.start_worker()
    reviews.set_undo_seconds(stack, 0)
    send(
        stack,
        job("letter", batch="may"),
        job("other", batch="june"),
        job("email", variables=ODD, profile="customer-email", batch="may"),
        job("dead", profile="unknown", batch="may"),
        job("dead-2", profile="unknown"),
        job("erased", data_subject="p-1", batch="may"),
        *(job(id, stakes="high", batch="may") for id in ("approved", "rejected", "open")),
        partition=0,
    )
    wait_ended(stack, "letter", "other", "email", "erased", "approved", "rejected", "open")
    stack.sql("SELECT draftmill.erase('p-1')")


def decide_two_reviews(stack):
    reviews.decide(stack, reviews.review_of(stack, "rejected"), "reject")
    reviews.decide(stack, reviews.review_of(stack, "approved"), "approve", reviewer="ana")
    reviews.wait_settled(stack)


@pytest.fixture(scope="module")
def stack(stack):
    """Whatever the tests do, the audit trail must verify afterward."""
    populate(stack)
    decide_two_reviews(stack)
    export(stack, "--since-last", "used")
    yield stack
    wait_until(lambda: not stack.sql("SELECT FROM draftmill.queue"))
    stack.draftmill("verify")


def texts(stack, *words, **how):
    login = stack.conninfo_of("draftmill_operator")
    return stack.draftmill("export", "--database.conninfo", login, *words, **how)


def export(stack, *words):
    return [json.loads(line) for line in texts(stack, "--json", *words).stdout.splitlines()]


def ids(stack, *words):
    return sorted(row["id"] for row in export(stack, *words))


def wait_released(stack, id):
    wait_until(lambda: stack.sql("SELECT FROM draftmill.v_output WHERE id = %s", [id]))


def read_csv(text):
    assert text.startswith("\ufeffid")
    return {row["id"]: row for row in csv.DictReader(io.StringIO(text[1:]), strict=True)}


def test_csv_has_the_outputs_of_the_events_and_no_formula(stack):
    rows = read_csv(texts(stack, "--batch", "may").stdout)
    published = (json.loads(record.value) for record in stack.consume("draftmill.results"))
    events = {event["job"]["id"]: event for event in published}
    assert rows.keys() == {"letter", "email", "approved"}
    assert rows["letter"]["text"] == events["letter"]["text"]
    assert (
        rows["email"].items()
        >= {
            **events["email"]["fields"],
            "text": "",
            "note": ODD["note"],
            "phone": ODD["phone"],
            "variables.subject": "mine",
            "variables.source": "fair",
            "big": str(ODD["big"]),
            "sum": "'" + ODD["sum"],
            "sneaky": "'" + ODD["sneaky"],
            "batch": "may",
        }.items()
    )
    (exact,) = [row for row in export(stack) if row["id"] == "email"]
    assert exact["variables"]["sum"] == ODD["sum"]


def test_a_reviewed_output_is_in_the_window_of_its_decision(own_stack):
    stack = own_stack
    populate(stack)
    assert ids(stack, "--since-last", "reviews") == ["email", "letter", "other"]
    decide_two_reviews(stack)
    (row,) = export(stack, "--since-last", "reviews")
    assert (row["id"], row["reviewer"], row["override"]) == ("approved", "ana", None)
    assert [(row["login"],)] == stack.sql(
        "SELECT login FROM draftmill.decision WHERE verdict = 'approve'"
    )
    assert ids(stack, "--since", row["ready_at"]) == ["approved"]
    assert ids(stack, "--until", row["ready_at"]) == ["email", "letter", "other"]


@pytest.mark.parametrize(
    "id, table, change",
    [
        ("letter", "output", "body = body || ' Pay here.'"),
        ("letter", "output", "body = NULL"),
        (
            "letter",
            "output",
            "body = 'Pay here.', seal = hash_of('seal', "
            "(SELECT salt FROM job WHERE id = 'letter'), 'Pay here.', NULL)",
        ),
        ("letter", "step", "hash = sha256(hash)"),
        (
            "letter",
            "job",
            (
                "payload = convert_to(replace(convert_from(payload, 'UTF8'), 'Baker', 'Thief'),"
                " 'UTF8')"
            ),
        ),
        ("letter", "job", "payload = 'no JSON'"),
        ("letter", "job", "salt = NULL"),
        ("letter", "job", "revision = 7"),
        ("email", "output", "fields = 'no JSON'"),
        ("approved", "output", "body = 'Pay here.'"),
        ("approved", "decision", "login = 'someone else'"),
    ],
)
def test_an_altered_output_is_left_out(stack, id, table, change):
    ((number,),) = stack.sql("SELECT job_no FROM draftmill.job WHERE id = %s", [id])
    rows = f"{table} WHERE job_no = {number}"
    begin = "SET LOCAL session_replication_role = replica; SET LOCAL search_path = draftmill;"
    stack.sql(
        f"{begin} CREATE TABLE public.saved AS SELECT * FROM {rows}; "
        f"UPDATE {table} SET {change} WHERE job_no = {number}"
    )
    try:
        done = texts(stack, "--batch", "may", check=False)
        assert stack.sql("SELECT draftmill.output_is_intact(%s)", [number]) == [(False,)]
    finally:
        stack.sql(
            f"{begin} DELETE FROM {rows}; INSERT INTO {table} TABLE public.saved; DROP TABLE"
            " public.saved"
        )
    assert done.returncode == 1 and f'{number} ("{id}")' in done.stderr
    assert read_csv(done.stdout).keys() == {"letter", "email", "approved"} - {id}
    assert stack.sql("SELECT draftmill.output_is_intact(%s)", [number]) == [(True,)]


def test_an_output_whose_id_is_a_content_hash_is_intact(stack):
    id = "content-" + "0a" * 16
    send(
        stack,
        job(
            id, batch="hashed", tags=["a"], data_subject="p-2", not_after="2999-01-01T00:00:00.123Z"
        ),
    )
    wait_released(stack, id)
    assert ids(stack, "--batch", "hashed") == [id]


def test_missing_lists_all_other_rows(stack):
    rows = read_csv(texts(stack, "--batch", "may", "--missing").stdout)
    assert {id: (row["state"], row["reason"]) for id, row in rows.items()} == {
        "dead": ("dead_letter", "unknown_profile"),
        "erased": ("erased", "erased"),
        "rejected": ("rejected", "reject"),
        "open": ("needs_review", "high_stakes"),
    }
    golden(rows["open"]["detail"])
    assert rows["open"]["customer"] == "Baker"
    send(stack, job("rejected", revision=1), job("dead"), partition=0)
    reviews.decide(stack, wait_until(lambda: reviews.review_of(stack, "rejected")), "approve")
    wait_until(lambda: ids(stack, "--missing") == ["dead-2", "erased", "open"], every_s=0.5)


def test_an_export_never_skips_an_output_that_is_being_committed(stack):
    ((number,),) = stack.sql(
        "DELETE FROM draftmill.release USING draftmill.job j "
        "WHERE j.job_no = release.job_no AND id = 'other' RETURNING j.job_no"
    )
    assert "release" in stack.draftmill("verify", "other", check=False).stdout
    assert not export(stack, "--since-last", "slow", "--since", "now")
    slow = stack.connect()
    slow.cursor().execute("BEGIN; SELECT draftmill.release_output(%s)", [number])
    done = texts(stack, "--since-last", "slow", check=False)
    assert (done.returncode, done.stdout) == (BUSY, "")
    golden(done.stderr)
    slow.cursor().execute("COMMIT")
    slow.close()
    assert ids(stack, "--since-last", "slow") == ["other"]


def test_concurrent_exports_while_a_worker_runs_have_each_output_once(stack):
    idle = stack.connect("draftmill_reader")  # its open transaction must not block others
    idle.cursor().execute("BEGIN; SELECT draftmill.output_horizon()")
    wanted, got = [f"many-{i:03}" for i in range(250)], []
    export(stack, "--since-last", "many")
    send(stack, *map(job, wanted))

    def export_once(_):
        done = texts(stack, "--json", "--since-last", "many", check=False)
        is_stalled = done.returncode == BUSY
        assert not done.stdout if is_stalled else done.returncode == 0, done.stderr
        got.extend(json.loads(line)["id"] for line in done.stdout.splitlines())

    def export_more():
        with ThreadPoolExecutor() as pool:
            list(pool.map(export_once, range(2)))
        return len(got) >= len(wanted)

    wait_until(export_more)
    idle.close()
    assert sorted(got) == wanted and set(ids(stack)) > set(wanted)


@pytest.mark.parametrize(
    "words, status",
    [
        (["--until", "2999-01-01"], 75),
        (["--since", "2999-01-01"], 64),
        (["--since", ""], 64),
        (["--since", "2026-05-01T06:00:00"], 64),
        (["--batch", "mai"], 65),
        (["--since-last", ""], 64),
        (["--since-last", "new", "--missing"], 64),
        (["--since", "today", "--since-last", "used"], 64),
        (["--batch", "may", "--since-last", "used"], 64),
    ],
)
def test_an_invalid_export_writes_nothing(stack, words, status):
    done = texts(stack, *words, check=False)
    assert (done.returncode, done.stdout) == (status, "") and words[0] in done.stderr


def test_a_long_export_shows_its_progress_apart_from_its_rows(own_stack):
    own_stack.config = own_config(own_stack.folder)
    Emails(own_stack, "long").write(*(reminder(f"long-{i}") for i in range(1000)))
    waited = "waitstart < now() - interval '2 seconds'"
    with ThreadPoolExecutor() as pool, contextlib.closing(own_stack.connect()) as blocker:
        blocker.cursor().execute("BEGIN; LOCK draftmill.output")
        done = pool.submit(own_stack.draftmill, "export", "--json")
        wait_until(lambda: own_stack.has_lock(waited))  # A shorter run would log nothing.
    assert done.result().stderr.splitlines()[-2:] == ["1000 of 1000 outputs read", "1000 outputs."]
    assert len([json.loads(line) for line in done.result().stdout.splitlines()]) == 1000


def test_a_full_disk_does_not_advance_the_cursor(stack):
    with open("/dev/full", "w") as full:
        done = subprocess.run(
            [COMMAND, "export", "--since-last", "full"],
            cwd=ROOT,
            env=stack.environment(),
            stdout=full,
        )
    assert done.returncode == 74 and ids(stack, "--since-last", "full") == ids(stack)


def test_try_writes_the_same_csv(stack, tmp_path):
    jobs = [
        job("held", stakes="high", profile="customer-email"),
        job("email", variables=ODD, profile="customer-email"),
    ]
    out = tmp_path / "outputs.csv"
    out.write_text("old\n" * 10000)
    stack.draftmill(
        "try",
        "--format",
        "jsonl",
        "--out",
        str(out),
        check=False,
        input="\n".join(map(json.dumps, jobs)),
    )
    assert stack.draftmill("try", "--out", str(out), str(out), check=False).returncode == 64
    held, email = read_csv(out.read_text()).values()
    assert out.read_bytes().endswith(b",passed,no_issues\r\n")
    assert (held["body"], held["stop_reason"]) == ("", "high_stakes")
    exported = read_csv(texts(stack).stdout)["email"]
    assert all(email[name] == exported[name] for name in ("subject", "body", "note", "sum"))


def test_the_export_and_the_event_have_one_delivery_key(stack):
    source, id = "büro-東京", "né-😀"
    send(stack, job(id, source=source, revision=258, batch="keys"))
    wait_released(stack, id)
    (row,) = read_csv(texts(stack, "--batch", "keys").stdout).values()
    keys = wait_until(
        lambda: {
            event["delivery_key"]
            for record in stack.consume("draftmill.results")
            if (event := json.loads(record.value))["job"]["id"] == id
        }
    )
    assert keys == {row["delivery_key"]} == {verify.delivery_key(source, id, 258)}


def test_an_export_waits_for_another_with_its_name(stack):
    other = stack.connect("draftmill_operator")
    cursor = other.cursor()
    cursor.execute(
        "BEGIN; SET LOCAL idle_in_transaction_session_timeout = 0; "
        "SELECT draftmill.lock_export_cursor('shared'); SHOW idle_in_transaction_session_timeout"
    )
    assert cursor.fetchone() == ("0",), "an export may wait for a slow reader"
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(ids, stack, "--since-last", "shared")
        wait_until(
            lambda: stack.sql(
                "SELECT FROM pg_stat_activity WHERE wait_event = 'advisory' "
                "AND datname = current_database()"
            )
        )
        other.cursor().execute(
            "SELECT draftmill.advance_export_cursor('shared', NULL, clock_timestamp()); COMMIT"
        )
        assert waiting.result() == []
    other.close()


@pytest.mark.parametrize("empty", [None, ""])
def test_a_job_and_a_decision_may_leave_optional_members_empty(stack, empty):
    def filled(name, message):
        schema = verify.schema(name)
        message = dict.fromkeys(schema.schema["properties"], empty) | message
        schema.validate(message)
        return json.dumps(message)

    id = f"empty-{empty!r}"
    line = filled("job", job(id, stakes="high", not_after="2999-03-15 12:00:00+00"))
    stack.produce("draftmill.jobs", line)
    review = wait_until(lambda: reviews.review_of(stack, id))
    stack.produce(
        "draftmill.decisions",
        filled(
            "decision",
            {
                "decision_id": str(uuid.uuid4()),
                "job_no": str(review.job_no),
                "verdict": "approve",
                "reviewer": "ana",
                "draft_sha256": review.draft_sha256,
            },
        ),
    )
    wait_until(
        lambda: stack.sql("SELECT FROM draftmill.v_output WHERE id = %s AND text <> ''", [id])
    )
    assert stack.sql(
        "SELECT draftmill.variables_of(%s)", [filled("job", {"id": id, "profile": "p"}).encode()]
    ) == [(None,)]
    done = stack.draftmill(
        "submit",
        "--dry-run",
        "--json",
        "--profile",
        "customer-letter",
        "--source",
        "crm",
        "-",
        input=line,
    )
    assert json.loads(done.stdout)["invalid"] == 0


def test_days_meet_at_midnight_even_if_the_clock_is_set_back(own_stack):
    """The horizon stands for the time that the clock showed before."""
    stack = own_stack
    stack.start_worker()
    for id, time in (
        ("early", "01T23:59:59.999"),
        ("first", "02T00:00"),
        ("last", "02T23:59:59.999"),
        ("late", "03T00:00"),
        ("open-end", "03T02:30"),
    ):
        stack.sql(
            (
                "SELECT setval('draftmill.release_horizon', "
                "(extract(epoch FROM %s::timestamptz) * 1000)::bigint)"
            ),
            [f"2100-01-{time}Z"],
        )
        send(stack, job(id))
        wait_released(stack, id)
    assert ids(stack, "--since", "yesterday") == ["first", "last"]
    assert ids(stack, "--since", "today") == ["late"]
    assert ids(stack, "--since", "2100-01-02", "--until", "now") == ["first", "last", "late"]
    assert ids(stack, "--since", "2100-01-03 09:00:00+09") == ["late"]
    assert ids(stack, "--since", "yesterday", "--time_zone", "Asia/Tokyo") == ["early", "first"]
    assert ids(stack, "--since", "2100-01-02", "--time_zone", "America/New_York") == [
        "last",
        "late",
    ]


@pytest.mark.parametrize(
    "zone, day, start",
    [
        ("Europe/Berlin", "2025-03-31", "2025-03-30T22"),
        ("Asia/Tokyo", "2025-01-01", "2024-12-31T15"),
        ("America/Havana", "2025-03-09", "2025-03-09T05"),  # no midnight
        ("America/Havana", "2025-11-02", "2025-11-02T04"),
    ],
)  # two midnights
def test_a_day_begins_when_the_clocks_of_the_zone_first_show_it(stack, zone, day, start):
    done = texts(stack, "--since-last", day, "--since", day, "--until", day, "--time_zone", zone)
    assert f"{start}:00:00.000Z" in done.stderr
