"""A file with the other order of day and month, or the other decimal mark, is refused as a whole.

unit/batch/files/test_jobfile_formats.c has the rule itself. No worker runs unless a test drains
the queues."""

import json

import pytest
from emails import Emails
from golden import golden
from invoices import REFUSED, mailing_stack, said
from jobs import drain
from ui import WebUI

HEADER = "id,email,due\n"
TABLES = "job submission expected_job invalid_row".split()


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


def rows(*days):
    return [f"{i},{i}@example.com,{day}\n" for i, day in enumerate(days)]


def reminders(stack, name):
    return Emails(
        stack,
        name,
        variables={
            "email": {"type": "email", "private": True},
            "due": {"type": "date", "format": "M/d/yyyy"},
        },
        data_subject=None,
        stakes_rules=None,
        input={"id": "id", "filter": [{"column": "due", "at_most": "today - 1"}]},
        standard_text={"draft": {"subject": "Your invoice", "body": "It was due on {{due}}."}},
    )


def test_nothing_is_recorded_or_canceled(stack):
    m = reminders(stack, "swapped")
    m.say("1", rows("01/02/2026"), "--hold --today 2026-01-04", header=HEADER)
    drain(stack)

    def stored():
        counts = [stack.sql(f"SELECT count(*) FROM draftmill.{table}") for table in TABLES]
        return counts, stack.sql("SELECT draftmill.count_held_outputs('swapped-1')")[0][0]

    before = stored()
    assert before[1] == 1
    # The filter takes the first day for February 1, which would cancel its job.
    swapped = rows("02/01/2026", "21/12/2025")
    for options in "", "--again", "--again-id 1", "--complete", "--dry-run":
        done = m.say("1", swapped, f"--json --today 2026-01-04 {options}", REFUSED, HEADER)
        assert json.loads(done.stdout)["error"]["code"] == "other_format"
    golden(said(m.say("1", swapped, "--today 2026-01-04", REFUSED, HEADER)))
    assert stored() == before

    # One date that fits only the profile's format shows that the other is a mere mistake.
    mistyped = rows("03/12/2025", "21/12/2025", "12/28/2025")
    counts = json.loads(m.say("2", mistyped, "--json --dry-run", REFUSED, HEADER).stdout)
    assert (counts["invalid"], counts["forecast"]["jobs"]) == (1, 2)


def test_try_refuses_only_if_it_has_taken_all_rows(stack, tmp_path):
    m = reminders(stack, "tried")
    text = HEADER + "".join(rows("21/12/2025", "03/12/2025", "04/12/2025"))
    (tmp_path / "due.csv").write_text(text)

    def outcome(*words):
        done = m.run("try", "--profile", m.name, *words, input=text, status=REFUSED)
        assert "may mean December 3, 2025" in done.stderr
        has_gone_on = "1 invalid." in done.stdout
        assert ("warning: the file" in done.stderr) == has_gone_on
        return "warned" if has_gone_on else "refused"

    assert outcome("--dry-run", "--first=1", f"{tmp_path}/due.csv") == "refused"
    assert outcome("--dry-run", "--format=csv", "-") == "refused"
    assert outcome(f"{tmp_path}/due.csv") == "refused"
    assert outcome("--dry-run", "--format=csv", "--first=1", "-") == "warned"
    assert outcome("--first=1", f"{tmp_path}/due.csv") == "warned"


def test_the_web_ui_gives_both_readings_in_either_language(stack):
    m = reminders(stack, "uploaded")
    text = HEADER + "".join(rows("03/12/2025", "21/12/2025"))
    with WebUI(stack, operators=["olga"]) as ui:
        for language in "en", "ja":
            page = ui.person("olga", language=language).upload(text, profile=m.name, name="up")
            assert page.status == 422
            golden(page.text_of(".bad"))
