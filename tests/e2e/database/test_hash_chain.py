"""Everything that people do is hash-chained, so `verify` detects a superuser's changes to it.

The tables come from the catalog. A new table fails these tests until it is chained and the fixture
adds a row to it, or until config/manual/database.md lists it as bookkeeping.
"""

import collections
import contextlib
import functools
import itertools
import json
import re
import uuid

import pytest
from emails import Emails, reminder, sending
from golden import golden, lines_with, without_numbers
from jobs import drain, job, send
from relay import Relay
from reviews import REVIEWER, decide, review_of
from stack import ROOT, own_config
from tampering import other_value

OPERATOR = "draftmill_operator"
AS_SUPERUSER = "SET LOCAL session_replication_role = replica; SET LOCAL search_path = draftmill;"
# Each chained table is compared with its own links, so one run of `verify` judges a change in each.
# These are changed alone, because they affect that comparison, or are checked against other tables.
INTERDEPENDENT = {"erasure", "test_copy_erasure", "chain_link", "release"}
WITHIN_CONSTRAINTS = {
    ("profile", "body"): "body || ' '",
    ("score", "score"): "score % 5 + 1",
    ("judgment", "verdict"): "NULL",
    ("judge_sample", "kind"): "'last_round'",
}


@pytest.fixture(scope="module", autouse=True)
def actions(stack):
    """Does each thing that a person can do to the batch `may`."""

    def as_operator(statement):
        # The hashes must not depend on the caller's settings.
        return stack.sql(
            "SET LOCAL timezone = 'Asia/Tokyo'; SET LOCAL search_path = draftmill;" + statement,
            role=OPERATOR,
        )

    as_operator("SELECT hold_batch('may', 'Ana'), change_batch('june', 'running', 9000000)")
    send(
        stack,
        *(job(id, batch="may", hold=True, data_subject=id) for id in ("a", "b", "gone")),
        *(job(id, batch="may", hold=True, stakes="high") for id in ("review", "unwanted")),
        job("stranger", batch="june"),
    )
    drain(stack)
    review = review_of(stack, "review")
    assert decide(stack, review, "sing").state == "refused"
    as_operator("SELECT withdraw(job_no, 'Ana', 'Paid.') FROM job WHERE id = 'unwanted'")
    stack.draftmill("rerun", "--batch", "may", "--from-scratch")
    drain(stack)
    stack.draftmill(
        "submit",
        "--profile",
        "customer-letter",
        "--batch",
        "may",
        "--topic",
        "draftmill.urgent",
        "-",
        input=json.dumps(job("never-read")),
    )
    as_operator("SELECT abandon_submissions('may', 'Ana')")
    as_operator("SELECT start_spot_check('may', 5, 'Ana')")
    for (number,) in stack.sql("SELECT job_no FROM draftmill.sample"):
        stack.sql(
            "SELECT draftmill.add_score(%s, %s, 'Ana', 4, 'Fine.')",
            [number, str(uuid.uuid4())],
            role=REVIEWER,
        )
    as_operator("SELECT withdraw(job_no, 'Ana', 'Too late.') FROM job WHERE id IN ('b', 'gone')")
    as_operator("SELECT release_batch('may', 'Ana')")
    drain(stack)
    ((number,),) = as_operator(
        "SELECT begin_judgment(job_no, 0, 0, 'judge', 9, 0, '') FROM draw_judge_sample('passed',"
        " 'may', 1)"
    )
    stack.draftmill("verify")  # with a call in flight
    as_operator(f"SELECT end_judgment({number}, 'acceptable', 5)")
    as_operator(
        "SELECT FROM start_evaluation('may', 'customer-letter', 1, 1000, 'Ana'); "
        "SELECT note_rejected_jobs('eval:1', 1)"
    )
    stack.config = own_config(stack.folder)
    mails = Emails(stack, "may")
    send(stack, reminder("emailed", fields=dict.fromkeys(["profile", "source", "batch"], "may")))
    drain(stack)
    with Relay() as relay, sending(stack, relay):
        assert mails.wait_settled() == {"emailed": "sent"}
    for to in "al@acme.example", "bo@acme.example":
        as_operator(f"SELECT record_test_copy(job_no, '{to}', 'Ana') FROM job WHERE id = 'emailed'")
    stack.sql("SET LOCAL timezone = 'Asia/Tokyo'; SELECT draftmill.erase('al@acme.example')")
    as_operator("SELECT retire_profile(profile_sha, 'Ana') FROM profile")
    stack.sql("SELECT draftmill.erase('gone')")
    stack.sql("INSERT INTO draftmill.dropped_month VALUES ('2025-01-01', 0)")
    stack.settings["DRAFTMILL_DATABASE_CONNINFO"] = stack.conninfo_of(OPERATOR)
    stack.draftmill("verify")


@pytest.fixture
def copied_database(stack):
    with stack.copied_database():
        yield


def tables_where(stack, condition):
    return {
        name
        for (name,) in stack.sql(
            "SELECT relname FROM pg_class c WHERE relnamespace = 'draftmill'::regnamespace "
            f"AND relkind IN ('r', 'p') AND NOT relispartition AND {condition}"
        )
    }


def chained_tables(stack):
    return tables_where(
        stack, "EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND tgname = 'chain')"
    )


@functools.cache
def columns_of(stack, table):
    return dict(
        stack.sql(
            (
                "SELECT quote_ident(column_name), data_type FROM information_schema.columns WHERE"
                " is_generated = 'NEVER' AND table_schema = 'draftmill' AND table_name = %s ORDER"
                " BY ordinal_position"
            ),
            [table],
        )
    )


@contextlib.contextmanager
def tampered(stack, tables, statement):
    for table in tables:
        stack.sql(
            f"CREATE TABLE public.{table} AS SELECT {', '.join(columns_of(stack, table))} FROM"
            f" draftmill.{table}"
        )
    try:
        stack.sql(AS_SUPERUSER + statement)
        yield
    finally:
        for table in tables:
            stack.sql(
                f"{AS_SUPERUSER} DELETE FROM {table}; INSERT INTO"
                f" {table} ({', '.join(columns_of(stack, table))}) OVERRIDING SYSTEM VALUE TABLE"
                f" public.{table}; DROP TABLE public.{table}"
            )


def errors_of(stack, *words):
    done = stack.draftmill("verify", "--json", *words, check=False)
    errors = json.loads(done.stdout)["errors"]
    assert done.returncode == bool(errors), done.stderr
    return errors


def blamed(stack, *words):
    return {error["table"] for error in errors_of(stack, *words)}


def detected(stack, *words):
    """Returns the tables that are blamed for their own rows. An invariant does not count where a
    link should, because a change in another table may have broken it."""
    return {
        error["table"]
        for error in errors_of(stack, *words)
        if error["table"] in INTERDEPENDENT or error["what"].startswith("a row was ")
    }


def groups_of(tables):
    """Returns the lists of tables that may be tampered with at once."""
    return [sorted(tables - INTERDEPENDENT), *([one] for one in sorted(tables & INTERDEPENDENT))]


def rows_of(stack, table):
    """Returns a condition that selects the newest row of `may`, and the scopes that include it."""
    if table == "evaluation":
        return "true", [[], ["--batch", "eval:1"]]
    if table.startswith("profile") or table == "dropped_month":
        return "true", [[]]
    if "job_no" not in columns_of(stack, table):
        return f"ctid = (SELECT max(ctid) FROM {table} WHERE batch = 'may')", [
            [],
            ["--batch", "may"],
        ]
    ((number,),) = stack.sql(
        f"SELECT max(job_no) FROM draftmill.{table} JOIN draftmill.job j USING (job_no) "
        "WHERE j.batch = 'may'"
    )
    assert number, f"the fixture must add a row to {table}"
    return (
        f"job_no = {number} AND ctid = (SELECT max(ctid) FROM {table} WHERE job_no = {number})",
        [[], ["--batch", "may"], [str(number)]],
    )


def test_each_table_is_chained_or_hashed_or_bookkeeping(stack):
    manual = (
        open(f"{ROOT}/config/manual/database.md")
        .read()
        .split("| Bookkeeping |")[1]
        .split("\n\n")[0]
    )
    bookkeeping = {
        name
        for line in manual.splitlines()[2:]
        for name in re.findall(r"`(\w+)`", line.split("|")[1])
    }
    hashed = tables_where(
        stack,
        (
            "EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid "
            "AND attname IN ('hash', 'head', 'seal'))"
        ),
    )
    derived = {
        "job_key",
        "critic_input_baseline",
        "model_set",
        "request_template",
    }  # a step has the hash of its model set, and a request that of its template
    assert tables_where(stack, "true") - bookkeeping - hashed - derived == chained_tables(stack)


def updates_of(stack, table):
    """Yields a statement for each column, which changes it in one row."""
    row, _ = rows_of(stack, table)
    identities = stack.sql(
        "SELECT attname FROM pg_attribute WHERE attrelid = %s::regclass AND attidentity <> ''",
        [f"draftmill.{table}"],
    )
    for column, data_type in columns_of(stack, table).items():
        value = WITHIN_CONSTRAINTS.get((table, column)) or other_value(column, data_type)
        if (column,) in identities:
            value = "DEFAULT"
        yield f"UPDATE {table} SET {column} = {value} WHERE {row}"


def test_a_change_of_any_column_is_detected(stack, copied_database):
    stack.sql("ALTER TABLE draftmill.sample DROP CONSTRAINT sample_check")  # as an intruder could
    for tables in groups_of(chained_tables(stack) | {"release", "chain_link"}):
        for updates in itertools.zip_longest(*(updates_of(stack, table) for table in tables)):
            changes = {table: update for table, update in zip(tables, updates) if update}
            with tampered(stack, changes, ";".join(changes.values())):
                missed = changes.keys() - detected(stack)
            assert not [changes[table] for table in missed]


def test_deleting_the_newest_row_or_all_rows_is_detected(stack):
    for tables in groups_of(chained_tables(stack) | {"release"}):
        deletions, in_scope = [], collections.defaultdict(set)
        for table in tables:
            row, scopes = rows_of(stack, table)
            deletions.append(f"DELETE FROM {table} WHERE {row}")
            for scope in scopes:
                in_scope[tuple(scope)].add(table)
        with tampered(stack, tables, ";".join(deletions)):
            for scope, expected in in_scope.items():
                assert not expected - detected(stack, *scope), scope
            # Both batches use that version of the profile.
            assert blamed(stack, "--batch", "june") <= {"profile"} & set(tables)
        with tampered(stack, tables, ";".join(f"DELETE FROM {table}" for table in tables)):
            assert not set(tables) - detected(stack)
    with tampered(stack, ["chain_link"], "DELETE FROM chain_link"):
        assert blamed(stack) == chained_tables(stack)


def test_who_submitted_cannot_be_changed_or_deleted(stack, copied_database):
    expect = (
        "SELECT draftmill.expect_jobs(99, array_agg(jsonb_populate_record(e, %s)), 'Ana')"
        " FROM draftmill.expected_job e WHERE batch = 'may'"
    )
    for _ in range(2):  # A large file arrives in parts.
        stack.sql(expect, [json.dumps({"batch": "july"})], role=OPERATOR)
    stack.sql("SELECT draftmill.update_submission(99, 'sent')", role=OPERATOR)
    assert not blamed(stack)
    for statement in (
        "UPDATE submission SET login = 'bob'",
        "UPDATE submission SET actor = 'Bob'",
        "UPDATE submission SET at = now()",
        "UPDATE submission SET is_chained = NULL",
        "DELETE FROM submission",
    ):
        with tampered(stack, ["submission"], f"{statement} WHERE batch = 'july'"):
            assert detected(stack) == {"submission"}, statement


def test_deleting_a_row_with_its_link_breaks_the_chain(stack):
    with tampered(
        stack,
        ["batch_change", "chain_link"],
        (
            "DELETE FROM batch_change WHERE hold = 'held'; "
            "DELETE FROM chain_link WHERE batch = 'may' AND previous IS NULL"
        ),
    ):
        golden(lines_with(stack.draftmill("verify", check=False).stdout, "chain_link"))


def test_the_rows_of_one_statement_follow_each_other_in_their_chains(stack, copied_database):
    ((last,),) = stack.sql("SELECT max(link_no) FROM draftmill.chain_link")
    stack.sql(
        "INSERT INTO draftmill.cancellation (job_no, batch, reason, actor) SELECT job_no, batch,"
        " 'absent', 'Ana' FROM generate_series(1, 3), (VALUES (NULL, 'may'), (NULL, 'july'), (NULL,"
        " NULL), ((SELECT max(job_no) FROM draftmill.withdrawal), 'may')) v (job_no, batch)"
    )
    follows = stack.sql(
        "SELECT follows FROM (SELECT link_no, previous IS NOT DISTINCT FROM lag(hash) OVER"
        " (PARTITION BY job_no, batch ORDER BY link_no) AS follows FROM draftmill.chain_link) l"
        " WHERE link_no > %s",
        [last],
    )
    assert follows == [(True,)] * 12
    assert not detected(stack)


def test_a_published_withdrawal_cannot_be_deleted_with_its_link(stack):
    stack.sql("SELECT draftmill.withdraw(job_no) FROM draftmill.job WHERE id = 'stranger'")
    drain(stack, env={"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_worker")})
    theirs = "job_no = (SELECT job_no FROM job WHERE id = 'stranger')"
    delete = f"DELETE FROM withdrawal WHERE {theirs}; DELETE FROM chain_link WHERE {theirs};"
    with tampered(stack, ["withdrawal", "chain_link"], delete):
        assert blamed(stack) == blamed(stack, "--results", "stranger") == {"withdrawal"}
    delete += "".join(
        f"DELETE FROM {table} WHERE {theirs} AND kind = 'withdrawn';"
        for table in ("outbox", "outbox_sent")
    )
    with tampered(stack, ["withdrawal", "chain_link", "outbox", "outbox_sent"], delete):
        golden(
            without_numbers(
                lines_with(
                    stack.draftmill("verify", "--results", check=False).stdout, "`withdrawn`"
                )
            )
        )


def test_a_note_cannot_be_changed_or_return_after_erasure(stack):
    for id, note in (("b", "NULL"), ("b", "'Other.'"), ("gone", "'Too late.'")):
        with tampered(
            stack,
            ["withdrawal"],
            (
                f"UPDATE withdrawal SET note = {note} "
                f"WHERE job_no = (SELECT job_no FROM job WHERE id = '{id}')"
            ),
        ):
            assert blamed(stack, id) == {"withdrawal"}


def test_an_open_transaction_does_not_hold_up_a_chain(stack, copied_database):
    refuse = "SELECT draftmill.decide(7, 'sing', '')"
    with contextlib.closing(stack.connect(REVIEWER)) as person:
        person.cursor().execute(f"BEGIN; {refuse}")
        stack.sql(f"SET LOCAL lock_timeout = 1; {refuse}", role=REVIEWER)
        person.cursor().execute("COMMIT")
    assert not blamed(stack)


def test_a_month_that_vanished_without_a_record_is_one_error(stack, copied_database):
    for (table,) in stack.sql(
        "SELECT oid::regclass::text FROM pg_class WHERE relkind = 'r' AND relname ~ (SELECT "
        "to_char(draftmill.job_time(min(job_no)) AT TIME ZONE 'UTC', 'YYYY_MM') FROM draftmill.job)"
    ):
        stack.sql(f"DROP TABLE {table}")
    (error,) = json.loads(stack.draftmill("verify", "--json", check=False).stdout)["errors"]
    golden(without_numbers(error["what"]))
