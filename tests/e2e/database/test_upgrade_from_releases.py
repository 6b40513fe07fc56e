"""The public interface is still there, and the database of every release can be upgraded."""

import gzip
import json
import re
import shutil
import subprocess

import pytest
import released
import verify
from batch_sim import BatchSim
from emails import schema_version, sending
from exports import Export, invoice
from golden import golden
from jobs import QUICK_GROUP, QUICK_MODEL, count, drain, n_left
from receiver import Receiver
from relay import Relay
from reviews import decide, review_of, set_undo_seconds
from stack import ROOT, Stack, own_config, wait_until

# The functions, views and triggers, which an upgrade must leave as a new database has them.
ROUTINES = """
    SELECT format('%s(%s) %s', oid::regproc, pg_get_function_arguments(oid),
        pg_get_function_result(oid))
    FROM pg_proc WHERE pronamespace::regnamespace::text LIKE 'draftmill%'
    UNION SELECT schemaname || '.' || viewname FROM pg_views WHERE schemaname LIKE 'draftmill%'
    UNION SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE tgparentid = 0 AND NOT tgisinternal"""
HASHES = (
    "SELECT job_no, step_no, hash::text FROM draftmill.step "
    "UNION SELECT job_no, -1, head::text FROM draftmill.outcome"
)
EDITED_LISTING = released.LISTING | {"title": "Floor lamp"}
# The simulator has never heard of the recorded provider batch, so it is given up and sent again.
END_ALL_WAITS = """
    UPDATE draftmill.queue SET parked_until = now() WHERE job_no IN (SELECT job_no
        FROM draftmill.queue
        WHERE parked_for IN ('retry', 'flex') AND parked_until > now() FOR UPDATE SKIP LOCKED);
    UPDATE draftmill.batch_call SET queued_at = now() - interval '1 hour' WHERE job_no IN
        (SELECT job_no FROM draftmill.batch_call FOR UPDATE SKIP LOCKED);
    UPDATE draftmill.provider_batch SET due_at = now(),
        missing_since = missing_since - interval '1 day'
        WHERE provider_batch_no IN (SELECT provider_batch_no FROM draftmill.provider_batch
                                    WHERE state <> 'closed' FOR UPDATE SKIP LOCKED)"""


def test_the_latest_release_in_the_changelog_is_recorded():
    with open(f"{ROOT}/CHANGELOG.md", encoding="utf-8") as file:
        latest = re.search(r"^## \[?(\d+\.\d+\.\d+)", file.read(), re.M)[1]
    assert latest in [path.name for path in released.RELEASES], f"run tests/upgrade/record {latest}"


@pytest.fixture(scope="module")
def new():
    """A stack with only a new database."""
    with Stack() as stack:
        stack.create_database()
        yield stack


def test_nothing_was_removed_from_the_public_interface(new):
    assert not set(released.INTERFACE.read_text().splitlines()) - set(released.interface(new))


def restore(stack, release):
    subprocess.run(
        ["psql", stack.conninfo, "-Xq", "-v", "ON_ERROR_STOP=1"],
        check=True,
        stdout=subprocess.DEVNULL,
        input=gzip.decompress((release / "database.sql.gz").read_bytes()),
    )


def test_a_user_who_may_not_create_the_senders_role_can_upgrade():
    with Stack() as stack:
        stack.start_pg()
        restore(stack, next(path for path in released.RELEASES if path.name == "0.2.0"))
        stack.sql("CREATE ROLE deployer LOGIN IN ROLE draftmill_owner")
        migrate = ["migrate", "--database.conninfo", stack.conninfo_of("deployer")]
        advice = stack.draftmill(*migrate).stdout.splitlines()[-3:]
        golden("\n".join(advice))
        stack.draftmill("verify")
        stack.sql(advice[-1])
        assert "draftmill_sender" not in stack.draftmill(*migrate).stdout
        stack.sql(
            "SELECT draftmill.register_sender(%s)", [schema_version(stack)], role="draftmill_sender"
        )


def assert_requests_are_stored(stack, release, old_steps):
    calls = stack.sql(
        "SELECT job_no, step_no, request_status, request IS NOT NULL FROM draftmill.v_call"
        " WHERE provider_batch IS NULL"  # the old release may have sent what the new one collects
    )
    old = {call[2:] for call in calls if call[:2] in old_steps}
    new = {call[2:] for call in calls if call[:2] not in old_steps}
    assert new == {("recorded", True)}
    if released.predates(release, "0.5.0"):
        assert old == {("not recorded", False)}
    else:
        assert old == {("recorded", True), ("erased", False)}


def assert_all_spending_is_shown(stack):
    shown = "SELECT purpose, sum(cost_usd) * 1e6 FROM draftmill.v_daily_cost GROUP BY 1"
    purposes = dict(stack.sql(shown))
    assert [(sum(purposes.values()),)] == stack.sql(
        "SELECT (SELECT sum(cost_micro_usd) FROM draftmill.step)"
        " + (SELECT coalesce(sum(cost_micro_usd), 0) FROM draftmill.probe)"
    )
    has_kept_text = bool(stack.sql("TABLE draftmill.v_kept"))  # Before 0.3.0, a rerun kept none.
    assert purposes["fixes" if has_kept_text else "replaced"] > 0 and purposes["evaluations"] > 0
    assert not stack.sql("SELECT FROM draftmill.v_daily_cost WHERE cost_usd < 0 OR model = ''")


def case_of(release):
    """The releases between 0.6.0 and 0.6.6 have the format of those two, so they run weekly."""
    is_between = re.fullmatch(r"0\.6\.[1-5]", release.name)
    return pytest.param(release, id=release.name, marks=[pytest.mark.weekly] if is_between else [])


@pytest.mark.parametrize("release", [case_of(release) for release in released.RELEASES])
def test_its_database_is_migrated_and_its_jobs_finish(release, new):
    jobs = released.jobs_of(release)
    with Stack() as stack:
        stack.start_pg()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        restore(stack, release)
        hashes = set(stack.sql(HASHES))
        stack.sql("SELECT draftmill.process_rollup_queue(10)")  # by the old release, and not all
        stack.migrate()
        assert set(stack.sql(ROUTINES)) == set(new.sql(ROUTINES))
        stack.draftmill("verify")
        assert released.states(stack) == {id: row[:2] for id, row in jobs.items()}
        assert_found_by_name_and_reason(stack)
        assert_all_spending_is_shown(stack)

        with BatchSim(stack.model.url) as sim, Receiver() as receiver:
            stack.config = own_config(stack.folder)
            released.add_other_provider(stack, stack.config)
            stack.settings.update(QUICK_GROUP, TEST_SPEEDUP="20", OTHER_API_KEY="test-key")
            released.use_simulators(stack, sim, receiver)
            finish(stack, jobs)
            assert_nothing_is_written_twice(stack)
            if not released.predates(release, "0.7.0"):
                assert_typed_outputs_are_whole(stack)
                assert_no_part_is_read_twice(stack)
                assert_the_trace_continues(receiver)
                assert_no_recipient_gets_a_second_email(stack)
            if not released.predates(release, "0.8.0"):
                assert_evidence_is_whole(stack)
                assert_an_older_file_is_refused(stack)
        assert_all_spending_is_shown(stack)

        assert set(stack.sql(HASHES)) > hashes
        assert_requests_are_stored(stack, release, old_steps={row[:2] for row in hashes})
        trail, errors = verify.Trail(stack), verify.Errors()
        for job in trail.jobs:
            verify.check_chain(trail, job, errors)
        errors.raise_any()
        stack.draftmill("verify")
        assert stack.sql("SELECT FROM draftmill.outcome WHERE stop_reason = 'diverged'") == []

        # Exactly the outputs that had not been published before are published now.
        sent = {
            event["job"]["id"]
            for record in stack.consume("draftmill.results")
            if "delivery_key" in (event := json.loads(record.value))
        }
        assert sent == {
            id
            for id, (state, waiting_for, (end, _)) in jobs.items()
            if end == "released" and (state != "released" or waiting_for)
        }


@pytest.mark.parametrize("version", ["0.2.0", "0.4.0", "0.7.0"])
def test_its_project_recognizes_its_rows(version, own_stack, tmp_path):
    """The project has what `init` wrote, and the messages that `submit` made of its export. Those
    lack `profile_version`, because this database has not stored that version."""
    stack, project = own_stack, tmp_path / "project"
    shutil.copytree(f"{ROOT}/tests/upgrade/{version}/project", project)
    stack.config = str(project / "draftmill.yaml")
    stack.produce("draftmill.jobs", *(project / "messages.jsonl").read_text().splitlines())

    def submit(batch):
        done = stack.draftmill("submit", "--batch", batch, "--json", project / "invoices.csv")
        return json.loads(done.stdout)

    drain(stack)
    assert submit("may")["unchanged"] == 3
    stack.draftmill("batch", "release", "may", "--database.conninfo", stack.conninfo)
    drain(stack)
    assert submit("june")["released"] == count(stack, "job") == 3
    stack.draftmill("verify")


def assert_nothing_is_written_twice(stack):
    """Submits the latest message of each id as a new row, without a deadline."""
    rows = stack.sql(
        "SELECT DISTINCT ON (id) draftmill.message_of(payload)::jsonb - "
        "'{revision,replaces,not_after,batch,hold,batch_api,profile_version,kept,draft}'::text[] "
        "FROM draftmill.job WHERE round = 0 AND baseline_no IS NULL AND payload IS NOT NULL "
        "AND profile = 'customer-letter' ORDER BY id, revision DESC"
    )
    done = stack.draftmill(
        *"submit --profile customer-letter --batch next --dry-run --json -".split(),
        input="".join(json.dumps(row) + "\n" for row, in rows),
    )
    counts, ids = json.loads(done.stdout), {row["id"] for row, in rows}
    assert counts["new"] == counts["forecast"]["jobs"] == 3 < counts["released"]
    assert counts["duplicates"] == len(ids - {"canceled", "review-closed", "expired"})


def assert_typed_outputs_are_whole(stack):
    found = stack.sql("SELECT id, fields FROM draftmill.v_output WHERE id LIKE 'typed%%'")
    assert dict(found) == {"typed": released.LISTING, "typed-in-review": EDITED_LISTING}


def assert_evidence_is_whole(stack):
    ((fields,),) = stack.sql("SELECT fields FROM draftmill.v_output WHERE id = 'cited'")
    assert {item["page"]: item["quote"] for item in fields["obligations"]} == released.DUTIES


def assert_an_older_file_is_refused(stack):
    mails = Export(stack, "invoices", hold=True)
    counts = mails.submit("monday", [invoice("paid-later")], "--dry-run", status=None)
    assert "--restore" in json.dumps(counts["error"])


def assert_no_part_is_read_twice(stack):
    """The interrupted job ends like the one that the release finished."""
    finished, continued = stack.sql(
        "SELECT text, excerpts, (SELECT count(*) FROM draftmill.step s"
        " WHERE s.job_no = j.job_no AND role = 'reader' AND http_status = 200)"
        " FROM draftmill.v_job j JOIN draftmill.v_output USING (job_no)"
        " WHERE j.id IN ('long', 'reading')"
    )
    assert finished == continued
    text, excerpts, n_parts = continued
    assert excerpts and n_parts > 1
    assert all(f"{fact}” [S1, p. {page}]" in text for page, fact in released.FACTS.items())


def assert_the_trace_continues(receiver):
    (root,) = wait_until(lambda: receiver.spans("job"))
    assert (root.trace, root.parent) == (released.TRACE, released.PARENT_SPAN)
    assert {call.parent for call in receiver.spans("chat")} == {root.id}


def assert_no_recipient_gets_a_second_email(stack):
    """The restore has made the partly sent email unknown, so a person must have it sent again."""
    stack.draftmill("send", "retry", "--unknown", "partly-sent")
    with Relay() as relay, sending(stack, relay):
        wait_until(lambda: count(stack, "v_email WHERE state = 'sent'"))
    assert relay.counts() == {released.DEFERRED: 1}


def assert_found_by_name_and_reason(stack):
    named = stack.sql("SELECT job_no FROM draftmill.job WHERE contacts LIKE 'Baker%%' ORDER BY 1")
    assert named and stack.sql("SELECT draftmill.jobs_named('bAKER') ORDER BY 1") == named
    stack.sql("ANALYZE")
    assert not stack.sql(
        "SELECT FROM pg_stats s WHERE schemaname = 'draftmill' AND s::text LIKE '%%BAKER%%'"
    )
    assert stack.sql(
        "SELECT bool_and(r.stop_reason IS NOT DISTINCT FROM o.stop_reason) FROM "
        "draftmill.v_review r JOIN draftmill.outcome o USING (job_no)"
    ) == [(True,)]


def finish(stack, jobs):
    """Follows "Failover and restore" in config/manual/operations.md, and does what people were
    to do."""
    stack.start_worker()
    paused = wait_until(
        lambda: stack.sql("SELECT batch FROM draftmill.batch WHERE reason = 'lost_commits'")
    )
    for name in {"paused", *(name for name, in paused)}:
        stack.draftmill("batch", "resume", name)
    stack.draftmill("batch", "budget", "over-budget", "10")
    stack.draftmill("batch", "resume", "over-budget")
    for name in ("held", "replaced"):
        stack.sql("SELECT draftmill.release_batch(%s, 'Maya')", [name])
    set_undo_seconds(stack, 0)
    decide(stack, review_of(stack, "in-review"), "approve", reviewer="Ana")
    if "cited" in jobs:
        decide(stack, review_of(stack, "cited"), "approve", reviewer="Ana")
    if "typed-in-review" in jobs:
        review = review_of(stack, "typed-in-review")
        decide(stack, review, "edit", reviewer="Ana", fields=EDITED_LISTING)

    def differences():
        stack.sql(END_ALL_WAITS)
        found = {
            id: (state, reason)
            for id, state, reason in stack.sql(
                "SELECT id, state, reason FROM draftmill.v_job_status"
            )
        }
        return {id: found[id] for id, (*_, end) in jobs.items() if found[id] != end}

    wait_until(
        lambda: not differences() and not n_left(stack),
        every_s=0.2,
        what=lambda: f"{differences()}\n{stack.describe()}",
    )
