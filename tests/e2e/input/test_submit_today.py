"""`submit --today`: one day for the filter and the text, and what a past day may not do.

No worker runs unless a test starts one. tests/crash/test_nights.py replays days at random."""

import datetime
import json
import os
import pty
import subprocess

import pytest
from emails import Emails
from golden import golden
from invoices import OPERATOR, REFUSED, USAGE, mailing_stack, only, said, working
from jobs import drain
from manuals import runs
from patience import avoid_midnight
from stack import COMMAND, PATIENCE_S, ROOT

HEADER = "id,email,due,status\n"
OPEN = {"column": "status", "one_of": ["Open"]}
LAST_WEEK = {"column": "due", "at_least": "today - 7", "at_most": "today - 1"}
CHANGES = "new replacing again unchanged later_day spared canceled".split()


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


def row(id, due="2026-11-16", status="Open", host="example.com"):
    return f"{id},{id}@{host},{due},{status}\n"


def days_ago(n):
    return datetime.datetime.now(datetime.timezone.utc).date() - datetime.timedelta(n)


class Reminders(Emails):
    """Every row gets the standard text, which is the day."""

    def __init__(self, stack, name, filter=OPEN, **keys):
        own = dict(
            variables={"email": {"type": "email", "private": True}, "due": {"type": "date"}},
            data_subject=None,
            stakes_rules=None,
            input={"id": "id", "filter": [filter]},
            standard_text={"draft": {"subject": "Your invoice", "body": "As of {{today}}."}},
        )
        super().__init__(stack, name, **(own | keys))

    def on(self, day, batch, rows, options="", status=0):
        """Submits the rows for a day, or for today if that is None."""
        options += f" --today {day}" if day else ""
        return self.say(batch, rows, options, status, HEADER)

    def changes(self, day, batch, rows, options="", status=0):
        counts = json.loads(self.on(day, batch, rows, f"--json {options}", status).stdout)
        return only(counts, *CHANGES)

    def latest(self, column):
        return dict(
            self.stack.sql(
                (
                    f"SELECT id, {column} FROM draftmill.job JOIN draftmill.output USING (job_no)"
                    " WHERE profile = %s ORDER BY revision"
                ),
                [self.name],
            )
        )


@runs("config/manual/backfills.md", "Run past days")
def test_a_past_day_has_its_rows_and_its_texts_and_is_held(page, stack, tmp_path):
    m = Reminders(stack, "reminders", LAST_WEEK)
    export = tmp_path / "invoices.csv"
    export.write_text(HEADER + row("a") + row("b", "2026-11-20") + row("c", days_ago(1)))
    env = stack.environment(
        PATH=f"{os.path.dirname(COMMAND)}:{os.environ['PATH']}",
        DRAFTMILL_DATABASE_CONNINFO=stack.conninfo_of(OPERATOR),
    )

    def at_terminal(command):
        ours, theirs = pty.openpty()
        os.write(ours, b"y\nn\n")
        done = subprocess.run(
            ["bash", "-c", command],
            cwd=ROOT,
            env=env,
            stdin=theirs,
            capture_output=True,
            text=True,
            timeout=PATIENCE_S,
        )
        os.close(ours)
        os.close(theirs)
        return done

    with working(stack):
        done = page.run(at_terminal, replace={"invoices.csv": export})
    assert "2026-11-17, " in done.stdout and "2026-11-21, " in done.stderr
    assert m.latest("held") == dict(a=True, b=True)
    assert "As of November 17, 2026." in m.latest("body")["a"]
    assert "As of November 21, 2026." in m.latest("body")["b"]
    is_released = "job_no IN (SELECT job_no FROM draftmill.release)"
    assert m.latest(is_released) == dict(a=True, b=False)


@pytest.mark.parametrize("state", ["kafka", "stored"])
def test_a_past_day_leaves_the_jobs_of_later_days_alone(stack, state):
    m = Reminders(stack, state, hold=True)
    ids = "same changed paid broken gone canceled".split()
    m.on("2026-11-20", "old", [row("old-changed"), row("old-gone")])
    m.on(None, "new", [row(id) for id in ids])
    m.on(None, "new", [row("canceled", status="Paid")])
    if state == "stored":
        drain(stack)
    rows = [
        row("same"),
        row("changed", "2026-11-01"),
        row("paid", status="Paid"),
        row("broken", host=""),
        row("canceled"),
        row("old-changed", "2026-11-01"),
        row("first"),
    ]
    if state == "stored":
        golden(said(m.on("2026-11-20", "old", rows, "--complete --dry-run", REFUSED)))
    assert m.changes("2026-11-20", "old", rows, "--complete", REFUSED) == dict(
        new=1, replacing=1, canceled=1, unchanged=1, later_day=2, spared=3
    )
    pending = "SELECT count(*) FROM draftmill.revisions_of(ARRAY(SELECT draftmill.delivery_key("
    pending += "%s, unnest(%s), 0))) WHERE state = 'pending' AND revision = 0"
    assert stack.sql(pending, [m.name, ids]) == [(5,)]

    m.run("batch", "cancel", m.batch("new"))
    assert m.changes("2026-11-20", "old", [row("changed")]) == dict(new=1)


def test_yesterdays_file_does_not_bring_back_what_today_has_canceled(stack):
    avoid_midnight()
    m, rows = Reminders(stack, "paid-since", hold=True), [row("paid"), row("gone")]
    assert m.changes(days_ago(1), "a", rows) == dict(new=2)
    assert m.changes(None, "b", [row("paid", status="Paid")], "--complete") == dict(canceled=2)
    assert m.changes(days_ago(1), "a", rows) == dict(later_day=2)


def test_asking_for_a_row_again_says_why_it_is_left_alone(stack):
    m = Reminders(stack, "asked", hold=True)
    m.on(None, "a", [row("ann")])
    assert "ann is still pending" in m.on(None, "a", [row("ann")], "--again-id ann").stderr
    earlier = m.on("2026-11-20", "a", [row("ann", "2026-11-01")], "--again-id ann")
    assert "ann is for a later day" in earlier.stderr


def test_a_rerun_keeps_the_day_and_a_correction_has_its_own(stack):
    m = Reminders(stack, "kept")
    m.on("2026-11-17", "1", [row("moved"), row("stays")])
    drain(stack)
    assert m.changes("2026-11-25", "1", [row("moved", host="example.org"), row("stays")]) == dict(
        replacing=1, unchanged=1
    )
    drain(stack)
    assert m.latest("today") == dict(moved="2026-11-17", stays="2026-11-17")
    assert m.changes("2026-11-24", "1", [row("moved")]) == dict(later_day=1)
    assert m.changes("2026-11-25", "1", [row("moved")], "--dry-run") == dict(replacing=1)

    m = Reminders(stack, "kept", template={"body": "{{body}} Written on {{today}}."})
    m.run("rerun", "--batch", m.batch("1"), "--from-scratch")
    drain(stack)
    assert m.latest("today") == dict(moved="2026-11-25", stays="2026-11-17")
    assert "Written on November 17, 2026." in m.latest("body")["stays"]


def test_emails_of_a_day_before_yesterday_cannot_escape_the_hold(stack):
    avoid_midnight()
    m = Reminders(stack, "late")
    assert "hold" not in json.loads(m.on(days_ago(1), "1", [row("a")], "--json").stdout)
    drain(stack)
    golden(said(m.on(days_ago(2), "1", [row("b")], status=REFUSED)))
    golden(said(m.on(days_ago(2), None, [row("b")], status=REFUSED)))
    # A new revision would cancel the queued email.
    assert m.changes(days_ago(2), "2", [row("a")], "--again") == dict(later_day=1)
    m.run("batch", "release", m.batch("2"))
    golden(said(m.on(days_ago(2), "2", [row("b")], status=REFUSED)))

    unsent = Reminders(stack, "unsent", send=None)
    assert "hold" not in json.loads(unsent.on(days_ago(2), "1", [row("a")], "--json").stdout)


def test_a_timestamp_counts_as_its_day_in_the_time_zone(stack):
    m = Reminders(stack, "zone", LAST_WEEK, standard_text=None)
    words = "try --dry-run --profile zone --format csv --time_zone America/Los_Angeles --today"
    rows = HEADER + row("due", "2026-11-29") + row("early", "2026-11-30")
    shown = m.run(*words.split(), "2026-12-01T02:30:00Z", input=rows).stdout
    assert "You write on November 30, 2026" in shown
    assert "due: November 29, 2026" in shown and "due: November 30, 2026" not in shown


def test_a_day_that_is_wrong_or_ambiguous_is_refused(stack):
    m = Reminders(stack, "wrong")
    for day in ("2026-02-30", "9999-01-01"):
        golden(said(m.on(day, "1", [row("a")], status=USAGE)))
    one = {"id": "a", "variables": {"email": "a@example.com", "due": "2026-11-16"}}
    words = "submit --profile wrong --batch wrong --today 2026-11-17 -".split()
    m = Reminders(stack, "wrong", input=None)
    golden(
        said(
            m.run(*words, input=json.dumps(one | {"submission_day": "2026-11-18"}), status=REFUSED)
        )
    )
    m = Reminders(stack, "wrong", input=None, variables=None, standard_text=None, send=None)
    one["variables"]["today"] = "2026-11-18"
    golden(said(m.run(*words, input=json.dumps(one), status=REFUSED)))
