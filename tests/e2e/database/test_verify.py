"""`draftmill verify` detects a superuser's tampering. All commands run as the operator."""

import collections
import contextlib
import json
import pathlib
from concurrent.futures import ThreadPoolExecutor

import pytest
import verify
from golden import golden, lines_with, without_numbers
from reviews import review_of, decide, set_undo_seconds, undo
from jobs import drain, job, send
from stack import COMMAND, Process, wait_until
from tampering import SHIFT, other_value, rounds

TABLES = (
    "job job_key step attempt draft critique issue outcome output outbox outbox_sent decision"
    " request revocation review_end".split()
)
# The more jobs and dead letters there are, the more changes one run of `verify` can judge.
REVIEWED = ["victim", *(f"reviewed-{i}" for i in range(4))]
PASSED = ["fellow", *(f"passed-{i}" for i in range(14))]
N_DEAD_LETTERS = 2
NO_TRIGGERS = "SET session_replication_role = replica;"
VICTIM = "(SELECT job_no FROM public.job WHERE id = 'victim')"
RESTORED = (
    *TABLES,
    "dead_letter",
    "profile",
    "request_template",
    "erasure",
    "release",
    "chain_link",
    "withdrawal",
    "output_queue",
    "erased_output",
)


@pytest.fixture(scope="module", autouse=True)
def trail(stack):
    """The batch `may`, a stranger and dead letters. The schema public copies each table."""
    stack.model.control("503", count=1, of="R-victim")
    send(
        stack,
        job("victim", "stubborn", batch="may", data_subject="c-1"),
        *(job(id, "stubborn", batch="may") for id in REVIEWED[1:]),
        *(job(id, "tone", batch="may") for id in PASSED),
        job("stranger", batch="june"),
        *({"id": f"letter-{i}"} for i in range(N_DEAD_LETTERS)),
    )
    drain(stack)
    reviews = [review_of(stack, id) for id in REVIEWED]
    for review in reviews:
        slip = decide(stack, review, "edit", text="A slip", override=["characters"])
        undo(stack, slip.decision_id)
    set_undo_seconds(stack, 0)
    for review in reviews:
        decide(stack, review, "approve", note="This one")
    drain(stack)
    stack.settings["DRAFTMILL_DATABASE_CONNINFO"] = stack.conninfo_of("draftmill_operator")
    for table in RESTORED:
        stack.sql(f"CREATE TABLE public.{table} AS TABLE draftmill.{table}")
    return verify.everything(stack)


STORED_COLUMNS = {"profile": "profile_sha, name, body, at, actor, login"}  # `send` is generated


@contextlib.contextmanager
def tampered(stack, statements, parameters=None):
    stack.sql(f"{NO_TRIGGERS} SET search_path = draftmill; {statements}", parameters)
    try:
        yield
    finally:
        stack.sql(
            NO_TRIGGERS
            + ";".join(
                f"DELETE FROM draftmill.{table}; INSERT INTO draftmill.{table}"
                f" SELECT {STORED_COLUMNS.get(table, '*')} FROM public.{table}"
                for table in RESTORED
            )
        )


def run(stack, *words, status=0):
    done = stack.draftmill("verify", "--json", *words, check=False)
    assert done.returncode == status, done.stdout + done.stderr
    return json.loads(done.stdout)


def findings(errors):
    return "\n".join(sorted({error["what"] for error in errors}))


def named(stack, *words):
    return {
        (error["id"], error["step_no"], error["table"])
        for error in run(stack, *words, status=1)["errors"]
    }


def test_it_reports_the_number_of_rows_checked(stack):
    n_rows = sum(
        stack.sql(f"SELECT count(*) FROM draftmill.{table}")[0][0]
        for table in (*TABLES, "dead_letter")
    )
    golden(stack.draftmill("verify", "--results").stdout.replace(f" {n_rows} ", " N "))


def test_a_job_a_batch_or_a_month(stack):
    ((job_no, month),) = stack.sql(
        f"SELECT {VICTIM}::text, to_char(draftmill.job_time({VICTIM}) AT TIME ZONE 'UTC',"
        " 'YYYY-MM')"
    )
    n_in_may = len(REVIEWED + PASSED)
    for words, n, n_reviewed in (
        (["victim"], 1, 1),
        ([job_no], 1, 1),
        (["--batch", "may"], n_in_may, len(REVIEWED)),
        (["--month", month], n_in_may + 1, len(REVIEWED)),
    ):
        result = run(stack, "--results", *words)
        assert (result["n_jobs"], result["results"]["n_events"]) == (n, n + n_reviewed)


@pytest.mark.parametrize(
    "words", ["nobody", "7", "--source crm victim", "--batch july", "--month 2025-02"]
)
def test_it_fails_when_it_saw_no_row(stack, words):
    assert run(stack, *words.split(), status=65)["n_rows"] == 0


@pytest.mark.parametrize(
    "words", ["--month 2026-13", "--month may", "--batch may victim", "--source crm"]
)
def test_wrong_usage(stack, words):
    assert stack.draftmill("verify", *words.split(), check=False).returncode == 64


def number_column(table):
    return "dead_letter_no" if table == "dead_letter" else "job_no"


def numbers_in(stack, table):
    """Returns the dead letters, or the jobs of `may` that have a row in the table."""
    query = f"SELECT DISTINCT {number_column(table)} FROM public.{table}"
    if table != "dead_letter":
        query += " WHERE job_no IN (SELECT job_no FROM public.job WHERE batch = 'may')"
    return [number for (number,) in stack.sql(f"{query} ORDER BY 1")]


def assert_each_is_named(stack, changes, *words):
    """`changes` has the statements for each table. Each runs on the rows of a job of its own, and
    `verify` must name that job with that table, and no job that was left alone."""
    numbers = {table: numbers_in(stack, table) for table in changes}
    victims_of = {(table, one): numbers[table] for table in changes for one in changes[table]}
    for chosen in rounds(victims_of):
        statements = [
            f"{statement} WHERE {number_column(table)} = {number}"
            for number, (table, statement) in chosen.items()
        ]
        with tampered(stack, ";".join(statements)):
            errors = run(stack, *words, status=1)["errors"]
        blamed = collections.defaultdict(set)
        for error in errors:
            if error["job_no"]:
                number = int(error["job_no"])
                has_moved = number - SHIFT in chosen  # the number itself was changed
                blamed[number - SHIFT if has_moved else number].add(error["table"])
        missed = [change for number, change in chosen.items() if change[0] not in blamed[number]]
        assert not missed
        assert blamed.keys() == chosen.keys(), errors


def test_a_change_of_any_column_names_its_job_and_table(stack):
    changes = collections.defaultdict(list)
    for table, column, data_type in stack.sql(
        (
            "SELECT table_name, quote_ident(column_name), data_type FROM information_schema.columns"
            " WHERE table_schema = 'draftmill' AND table_name = ANY(%s) ORDER BY 1, 2"
        ),
        [[*TABLES, "dead_letter"]],
    ):
        changes[table].append(f"UPDATE {table} SET {column} = {other_value(column, data_type)}")
    assert changes.keys() == {*TABLES, "dead_letter"}
    assert_each_is_named(stack, changes)


@pytest.mark.parametrize(
    "statement",
    [
        "UPDATE output SET body = body || ' Pay here.'",
        "DELETE FROM output",
        "UPDATE output SET fields = '{\"text\":[0,5]}'",
    ],
)
def test_a_bad_output_is_the_only_row_named(stack, statement):
    approved_and_passed = "SELECT job_no FROM job WHERE id IN ('victim', 'fellow')"
    with tampered(stack, f"{statement} WHERE job_no IN ({approved_and_passed})"):
        assert named(stack) == {("victim", None, "output"), ("fellow", None, "output")}


def test_deleted_rows_name_their_job_and_table(stack):
    changes = {table: [f"DELETE FROM {table}"] for table in TABLES}
    assert_each_is_named(stack, changes, "--batch", "may")


@pytest.mark.parametrize(
    "statement", ["DELETE FROM request_template", "UPDATE request_template SET body = lower(body)"]
)
def test_a_changed_system_message_is_named(stack, statement):
    with tampered(stack, statement):
        assert {table for _, _, table in named(stack, "victim")} == {"request_template"}


def test_a_deleted_profile_is_named(stack):
    with tampered(stack, "DELETE FROM profile"):
        assert "profile" in {table for _, _, table in named(stack, "--batch", "may")}


@pytest.mark.parametrize(
    "statement, step_no, table",
    [
        ("UPDATE draft SET body = 'Free for ever.' WHERE draft_no = 1", 3, "draft"),
        ("UPDATE draft SET body = NULL WHERE draft_no = 0", 1, "draft"),
        ("UPDATE critique SET score = 99 WHERE step_no = 2", 2, "critique"),
        ("UPDATE step SET at = 'infinity' WHERE step_no = 2", 2, "step"),
        ("UPDATE job SET batch = 'june' WHERE true", None, "job"),
        ("DELETE FROM request WHERE request_no = 1", 2, "request"),
        ("DELETE FROM attempt WHERE attempt_no = 1", 1, "attempt"),
        ("DELETE FROM issue WHERE step_no = 4", 4, "issue"),
        (
            (
                "INSERT INTO draft SELECT job_no, 7, 2, NULL, body, checks, figures, seal, 0, 0"
                " FROM draft WHERE draft_no = 0"
            ),
            2,
            "draft",
        ),
        (
            (
                "INSERT INTO draft SELECT job_no, 7, 9, NULL, body, checks, figures, seal, 0, 0"
                " FROM draft WHERE draft_no = 0"
            ),
            9,
            "draft",
        ),
    ],
)
def test_only_the_bad_row_is_named(stack, statement, step_no, table):
    with tampered(stack, f"{statement} AND job_no = {VICTIM}"):
        assert named(stack, "--batch", "may") == {("victim", step_no, table)}


def test_a_job_verifies_although_another_of_its_batch_does_not(stack):
    with tampered(stack, f"UPDATE draft SET body = 'Free for ever.' WHERE job_no = {VICTIM}"):
        run(stack, "fellow")


def test_texts_swapped_together_with_their_seals(stack):
    with tampered(
        stack,
        (
            "UPDATE draft d SET body = o.body, checks = o.checks, seal = o.seal FROM public.draft"
            f" o WHERE d.job_no = {VICTIM} AND o.job_no = d.job_no AND o.draft_no = 1 - d.draft_no"
        ),
    ):
        assert named(stack) == {("victim", 1, "draft"), ("victim", 3, "draft")}


@pytest.mark.parametrize("step_no", [0, 2, 4])
def test_a_deleted_step(stack, step_no):
    with tampered(stack, f"DELETE FROM step WHERE job_no = {VICTIM} AND step_no = {step_no}"):
        assert ("victim", step_no, "step") in named(stack)


def test_a_change_cannot_pose_as_an_erasure(stack):
    with tampered(
        stack,
        (
            "RESET session_replication_role; SELECT erase('c-1'); "
            "UPDATE draft SET body = 'Free for ever.' "
            f"WHERE job_no = {VICTIM} AND draft_no = 0"
        ),
    ):
        assert named(stack) == {("victim", 1, "draft")}


def test_a_deleted_job_is_detected_against_the_topic(stack):
    with tampered(
        stack,
        ";".join(f"DELETE FROM {table} WHERE job_no = {VICTIM}" for table in (*TABLES, "release")),
    ):
        run(stack)
        for words in ([], ["victim"], ["--batch", "may"]):
            assert named(stack, "--results", *words) == {("victim", None, "job")}
        run(stack, "--results", "--batch", "june")


def test_a_recomputed_chain_head_is_detected_against_the_topic(stack, trail):
    ((job_no,),) = stack.sql(f"SELECT {VICTIM}")
    head = verify.row_digest(
        "outcome", {**trail.outcomes[job_no], "score": 99}, trail.steps[job_no][-1]["hash"]
    )
    with tampered(
        stack, f"UPDATE outcome SET score = 99, head = %s WHERE job_no = {VICTIM}", [head]
    ):
        assert named(stack, "--results") - named(stack) == {("victim", None, "outcome")}


def test_a_reopened_review_is_detected_against_the_topic(stack):
    with tampered(
        stack,
        (
            f"DELETE FROM review_end WHERE job_no = {VICTIM};"
            f"DELETE FROM decision WHERE job_no = {VICTIM} AND n = 1"
        ),
    ):
        assert named(stack, "--results") - named(stack) == {("victim", None, "decision")}


def test_an_event_without_a_row_is_reported_even_after_an_erasure(stack):
    ((job_no,),) = stack.sql(f"SELECT {VICTIM}::text")
    stack.produce(
        "forged.results",
        *(
            json.dumps({"kind": kind, "job_no": job_no, "chain_head": "0" * 64})
            for kind in ("draft", "edits", "released", "withdrawn")
        ),
    )
    with tampered(stack, "RESET session_replication_role; SELECT erase('c-1')"):
        errors = run(stack, "--results", "--kafka.topic_prefix=forged.", job_no, status=1)["errors"]
    golden(lines_with(findings(errors), "`draft`", "`edits`", "`released`", "`withdrawn`"))


def test_a_result_that_never_reached_the_topic(stack):
    stack.produce("other.results", "no event")
    assert named(stack, "--results", "--kafka.topic_prefix=other.", "victim") == {
        ("victim", None, "outbox_sent")
    }
    errors = run(stack, "--results", "--kafka.topic_prefix=other.", status=1)["errors"]
    golden(without_numbers(lines_with(findings(errors), " 0 ")))


def test_a_changed_event_is_detected_against_the_topic(stack):
    with tampered(stack, f"UPDATE outbox SET payload = payload || ' ' WHERE job_no = {VICTIM}"):
        golden(findings(run(stack, "--results", "victim", status=1)["errors"]))


def test_errors_are_listed_even_if_the_invariants_cannot_be_checked(stack):
    with tampered(
        stack,
        (
            "INSERT INTO profile (profile_sha, name, body) VALUES (sha256('no JSON'), 'forged', 'no"
            " JSON'); UPDATE draft SET body = 'Free.'"
        ),
    ):
        result = run(stack, status=1)
        assert "draft" in {error["table"] for error in result["errors"]}
        golden(
            lines_with(findings(result["errors"]), "invariants").partition(": ")[0]
        )  # without PostgreSQL's reason


@pytest.mark.parametrize(
    "change", ["draft SET body = 'Free.', from_draft_no = 9", "job SET payload = 'no JSON'"]
)
def test_show_says_when_its_job_does_not_verify(stack, change):
    with tampered(stack, f"UPDATE {change} WHERE job_no = {VICTIM}"):
        text, as_json = (
            stack.draftmill("show", *words, "victim", check=False) for words in ([], ["--json"])
        )
        golden(text.stdout.splitlines()[0])
        assert f"table {change.split()[0]}" in text.stdout
        assert text.returncode == as_json.returncode == 1
        golden(as_json.stderr.splitlines()[-1])
        assert stack.draftmill("show", "fellow").stdout.startswith("fellow: ")


def test_chunks_find_each_error_once_and_none_in_what_happens_between_them(own_stack):
    stack = own_stack
    stack.sql("SELECT draftmill.change_batch('may', 'running', 9000000)")
    send(stack, job("first", batch="may"), job("second", batch="may"))
    drain(stack)
    stack.sql(
        "SET search_path = draftmill; GRANT DELETE ON score TO draftmill_reader; UPDATE"
        " batch_change SET actor = 'Eve'; UPDATE outcome SET cost_micro_usd = 1"
    )
    expected = run(stack, status=1)["errors"]
    assert {"score", "batch_change", "outcome"} <= {error["table"] for error in expected}
    stack.sql(  # With the keys of a dropped month, the first chunk ends between the two jobs.
        "INSERT INTO draftmill.dropped_month VALUES ('2025-01-01', 9999); INSERT INTO"
        " draftmill.job_key (key, first_key, job_no) SELECT k, k, i FROM generate_series(1, 9999)"
        " i, CAST(md5(i::text) AS uuid) k"
    )

    def wait_for_waiters(n, seconds=0):
        waiters = (
            "SELECT FROM pg_locks JOIN pg_database d ON d.oid = database WHERE datname ="
            " current_database() AND relation = 'draftmill.job'::regclass AND waitstart < now() -"
            " %s * interval '1 second'"
        )
        wait_until(lambda: len(stack.sql(waiters, [seconds])) == n)

    path = pathlib.Path(stack.folder, "verified.json")
    words = [COMMAND, "verify", "--results", "--json"]
    with ThreadPoolExecutor() as pool, contextlib.closing(
        stack.connect()
    ) as early, contextlib.closing(stack.connect()) as late:
        early.cursor().execute("BEGIN; LOCK draftmill.job")
        with path.open("w") as out:
            command = Process(words, f"{path}.log", env=stack.environment(), stdout=out)
        wait_for_waiters(1, seconds=2)  # A shorter run would log no progress.
        # This gets its lock when the command has read the topic, and commits for the first time.
        locked = pool.submit(late.cursor().execute, "BEGIN; LOCK draftmill.job")
        wait_for_waiters(2)
        early.cursor().execute("COMMIT")
        locked.result()
        command.sigstop()
        late.cursor().execute("COMMIT")
    send(stack, job("meanwhile"))
    drain(stack)
    command.sigcont()
    assert command.wait() == 1
    result = json.loads(path.read_text())
    assert sorted(result["errors"], key=str) == sorted(expected, key=str)
    assert (result["n_jobs"], result["results"]["n_events"]) == (3, 2)
    progress = lines_with(command.log(), "checked").splitlines()
    assert progress == [f"{n} of 10001 jobs checked" for n in (10000, 10001)]


def test_the_operator_submits_and_reports(stack):
    stack.draftmill("report", "--batch", "may")
    done = stack.draftmill(
        "submit",
        "--profile",
        "customer-letter",
        "--batch",
        "again",
        "--wait",
        "--json",
        "-",
        input=json.dumps(job("stranger", batch="june")),
    )
    assert json.loads(done.stdout)["duplicates"] == 1 and "PostgreSQL" not in done.stderr
