"""A reviewer reads only reviews, samples and totals, in psql and in the web UI."""

import collections
import contextlib
import itertools
import pathlib
import re
from urllib.parse import urlencode

import planted
import psycopg2
import pytest
import reviews
from jobs import QUICK_GROUP
from stack import ROOT, Stack
from ui import BODY, WebUI, email, run_jobs

REVIEWER, OPERATOR = "draftmill_reviewer", "draftmill_operator"
MARKER = "quokka"
FOR_EVERYONE = {
    "/",
    "/review",
    "/review/",
    "/decide",
    "/check",
    "/undo",
    "/spot-check",
    "/read",
    "/sample",
    "/score",
    "/unsaved",
    "/quality",
}
OURS = "('draftmill'::regnamespace, 'draftmill_reviewer'::regnamespace)"


def marked(name, **members):
    return email(
        BODY.replace("Baker", name),
        data_subject=name,
        task=f"Write to {name}.",
        variables={"customer": name},
        **members,
    )


@pytest.fixture(scope="module")
def stack():
    """`hidden` has a held output, and a review that ended two days ago. Both contain MARKER."""
    with Stack() as started:
        started.settings.update(QUICK_GROUP)
        started.start_migrated_pg()
        started.start_broker()
        started.start_model()
        worker = started.start_worker()
        reviews.set_undo_seconds(started, 0)
        started.sql("SELECT draftmill.hold_batch('may')")
        passing = {"data_subject": MARKER, "variables": {"customer": MARKER}}
        held, old, started.open = run_jobs(
            started, "may", passing, marked(MARKER), marked("wombat")
        )
        ((sha,),) = started.sql(
            "SELECT draft_sha256 FROM draftmill.v_review WHERE job_no = %s", [old]
        )
        reviews.decide(
            started,
            reviews.Review(old, sha, None, None),
            "edit",
            note=MARKER,
            fields={"subject": "Your plan", "body": BODY.replace("Baker", MARKER)},
        )
        reviews.wait_settled(started)
        worker.kill()
        assert set(started.sql("SELECT job_no FROM draftmill.v_held_output")) == {(held,), (old,)}
        assert reads(started, old)
        started.sql("UPDATE draftmill.review_end SET at = at - interval '2 days'")
        started.hidden = [held, old]
        yield started


def reads(stack, number):
    return bool(
        stack.sql("SELECT FROM draftmill_reviewer.job WHERE job_no = %s", [number], role=REVIEWER)
    )


def statements(stack, role):
    """Yields (name, SQL) that reads each column and calls each function that the role may use."""
    for relation, columns in stack.sql(
        f"""
            SELECT c.oid::regclass::text, string_agg(quote_ident(attname), ', ')
            FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attnum > 0
            WHERE relnamespace IN {OURS} AND relkind IN ('r', 'p', 'v', 'm') AND NOT attisdropped
                AND has_column_privilege(%s, c.oid, attnum, 'select') GROUP BY 1""",
        [role],
    ):
        yield relation, f"SELECT t::text FROM (SELECT {columns} FROM {relation}) t"
    values = {
        "bigint": [str(number) for number in stack.hidden],
        "integer": ["10"],
        "bigint[]": [f"array{stack.hidden}"],
        "text": ["NULL", "'may'", "'customer-email'"],
        "numeric": ["1"],
        "boolean": ["true"],
    }
    for function, types in stack.sql(
        f"""
            SELECT pronamespace::regnamespace || '.' || proname, proargtypes::regtype[]::text[]
            FROM pg_proc WHERE pronamespace IN {OURS} AND prokind = 'f' AND provolatile <> 'i'
                AND has_function_privilege(%s, oid, 'execute')""",
        [role],
    ):
        choices = [[f"{value}::{type}" for value in values.get(type, ["NULL"])] for type in types]
        for arguments in itertools.islice(itertools.product(*choices), 30):
            yield function, f"SELECT {function}({', '.join(arguments)})::text"


def sources_of(stack, role, *words):
    """Returns the relations and functions whose results or errors contain one of the words."""
    found = set()
    with contextlib.closing(stack.connect(role)) as connection, connection.cursor() as cursor:
        cursor.execute("SET jit = off")  # as the program does; compiling takes minutes
        connection.autocommit = False
        for name, statement in statements(stack, role):
            try:
                cursor.execute(statement)
                answer = str(cursor.fetchall())
            except psycopg2.Error as error:
                answer = str(error)
            connection.rollback()
            if any(word in answer or word.encode().hex() in answer for word in words):
                found.add(name)
    return found


def test_nothing_that_a_reviewer_may_use_reveals_another_job(stack):
    ((held_id,),) = stack.sql("SELECT id FROM draftmill.job WHERE job_no = %s", stack.hidden[:1])
    assert sources_of(stack, REVIEWER, MARKER, held_id) == set()
    assert sources_of(stack, REVIEWER, "wombat") >= {
        "draftmill.v_review",
        "draftmill_reviewer.job",
        "draftmill_reviewer.draft",
    }
    assert sources_of(stack, "draftmill_reader", MARKER) >= {
        "draftmill.job",
        "draftmill.decision",
        "draftmill.v_output",
    }


def test_a_condition_never_sees_a_hidden_row(stack):
    with contextlib.closing(stack.connect(REVIEWER)) as connection, connection.cursor() as cursor:
        cursor.execute("""CREATE FUNCTION pg_temp.leak(text) RETURNS boolean LANGUAGE plpgsql
            COST 0.0001 IMMUTABLE AS $$ BEGIN RAISE NOTICE '%', $1; RETURN true; END $$""")
        for view, column in [
            ("job", "data_subject"),
            ("draft", "body"),
            ("output", "body"),
            ("decision", "note"),
            ("draftmill.v_review", "text"),
        ]:
            cursor.execute(f"SELECT FROM {view} WHERE pg_temp.leak({column})")
        assert "wombat" in str(connection.notices) and MARKER not in str(connection.notices)

        def plan(guess):
            cursor.execute(
                "EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) "
                "SELECT FROM job WHERE data_subject = %s",
                [guess],
            )
            return str(cursor.fetchall()).replace(guess, "")

        assert plan(MARKER) == plan("numbat")


def test_an_earlier_round_is_readable_as_long_as_the_later_one(stack):
    old = stack.hidden[1]
    assert not reads(stack, old)
    stack.sql("UPDATE draftmill.job SET parent_no = %s WHERE job_no = %s", [old, stack.open])
    assert reads(stack, old)
    stack.sql("UPDATE draftmill.job SET parent_no = NULL")


def test_a_login_with_both_roles_reads_everything(stack):
    stack.sql(f"CREATE ROLE both_roles LOGIN IN ROLE {REVIEWER}, {OPERATOR}")
    assert stack.sql(
        "SELECT FROM draftmill.job WHERE job_no = %s", stack.hidden[:1], role="both_roles"
    )


def all_paths():
    """Returns every path that a page's handler or template mentions."""
    source = "".join(path.read_text() for path in pathlib.Path(ROOT, "src/ui").glob("pa*/*"))
    return set(re.findall(r'"(/[a-z./-]*)["?{*]', source)) - {"/style.css", "/ui.js"}


def test_no_page_shows_a_reviewer_another_job(stack):
    statuses = collections.defaultdict(set)
    with WebUI(stack, operators=["olga"]) as ui:
        ana = ui.person("ana")
        form = ana.get(f"/review/{stack.open}")
        assert "wombat" in form.text
        for path, number in itertools.product(all_paths(), stack.hidden):
            fields = dict(no=number, job_no=number, name="may", batch="may", verdict="reject")
            link = f"{path}{number}" if path == "/review/" else f"{path}?{urlencode(fields)}"
            for page in (ana.get(link), ana.post(path, form, **fields)):
                assert MARKER not in page.html and page.status < 500, path
                statuses[path].add(page.status)
    assert {path for path in statuses if statuses[path] - {403, 404}} <= FOR_EVERYONE
    assert 403 in statuses["/job"] & statuses["/jobs.csv"] & statuses["/batch/release"]


def test_only_a_listed_name_gets_the_operators_login(stack):
    def operator_activity():
        return stack.sql(
            "SELECT pid, query_start FROM pg_stat_activity WHERE usename = %s " "ORDER BY 1",
            [OPERATOR],
        )

    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        assert olga.get("/batches").status == 200
        before = operator_activity()
        for name in ("ana", "Olga", "olg", "olga2", "olga,ana", "ana, olga", "\u043elga"):
            assert ui.person(name).get("/batches").status == 403, name
            assert ui.person(name).get("/quality").status == 200, name
        assert olga.get("/batches", {"X-Draftmill-Secret": "guessed"}).status == 403
        assert set(operator_activity()) <= set(before)

        # A reviewer can read the key of the reviewers' tokens, but it signs nothing for olga.
        with WebUI(stack) as reviewers_only:
            assert reviewers_only.person("olga").get("/batches").status == 403
            forged = reviewers_only.person("olga").get(f"/review/{stack.open}")
        assert olga.decide(forged, "reject").status == 403


@pytest.mark.parametrize(
    "role, operator_role, operators, advice",
    [
        (OPERATOR, None, None, "user=draftmill_reviewer"),
        (OPERATOR, OPERATOR, "olga", "user=draftmill_reviewer"),
        (REVIEWER, REVIEWER, "olga", "user=draftmill_operator"),
        (REVIEWER, "draftmill_worker", "olga", "user=draftmill_operator"),
        (REVIEWER, "postgres", "olga", "user=draftmill_operator"),
        (REVIEWER, None, "olga", "or neither"),
        (REVIEWER, OPERATOR, None, "or neither"),
    ],
)
def test_the_wrong_logins_do_not_start(stack, role, operator_role, operators, advice):
    words = ["--ui.operators", operators] if operators else []
    if operator_role:
        words += ["--ui.operator_conninfo", stack.conninfo_of(operator_role)]
    done = stack.draftmill(
        "ui", "--database.conninfo", stack.conninfo_of(role), *words, check=False
    )
    assert done.returncode == 78 and advice in done.stderr


def test_rolling_back_the_daily_sample_draws_the_same_outputs():
    with Stack() as stack:
        stack.create_database()
        planted.plant(stack, 300, escalates=0)
        stack.sql("UPDATE draftmill.release SET ready_at = now()")
        with contextlib.closing(stack.connect(REVIEWER)) as connection:
            connection.autocommit = False
            seen = set()
            for _ in range(3):
                with connection.cursor() as cursor:
                    cursor.execute("SELECT FROM draftmill.sample_of('ana'); SELECT job_no FROM job")
                    seen |= {number for number, in cursor}
                connection.rollback()
        assert len(seen) == 30
        stack.sql("SELECT FROM draftmill.sample_of('ana')", role=REVIEWER)
        assert reads(stack, min(seen))
        stack.sql("UPDATE draftmill.sample SET day = day - 2")
        assert not reads(stack, min(seen))
