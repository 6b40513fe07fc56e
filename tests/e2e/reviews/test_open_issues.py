"""However a review opens, its page, `show`, its event and v_trail have the same open issues."""

import json
import pathlib
import re
import runpy

import jsonschema
import pytest
from fixes import Month
from invoices import decide
from jobs import drain, send
from loop.test_objection_display import (
    CURT,
    DRAFT,
    MINOR,
    PHONE,
    SCRIPTS,
    SHOWN,
    TONE,
    TRAINING,
    critique,
    issue,
    number_of,
    places,
    review_page,
    scripted_stack,
)
from reviews import REVIEWER
from stack import ROOT
from ui import WebUI
from web_ui.test_ui_search_actions import apply, preview

# For each text: the models' responses, its open passages, and its open objections.
TEXTS = {
    "flagged": ([critique(CURT)], {TONE}, []),
    "ruled": (SCRIPTS["wrong"], {PHONE, MINOR}, [(PHONE, "wrong")]),
    "unruled": (SCRIPTS["unruled"], {TONE, PHONE, TRAINING}, [(PHONE, None), (TRAINING, None)]),
    "refined": (SCRIPTS["later"], {PHONE, TRAINING}, [(PHONE, "wrong"), (TRAINING, "wrong")]),
    "cleared": (SCRIPTS["cleared"], {MINOR}, []),
}


@pytest.fixture(scope="module")
def stack():
    with scripted_stack() as stack:
        yield stack


@pytest.fixture(scope="module")
def ui(stack):
    with WebUI(stack, operators=["olga"]) as ui:
        yield ui


class Reviews(Month):
    """A batch of some of TEXTS. Each method is a way in which their reviews open again."""

    def __init__(self, ui, name, texts=TEXTS, stakes="high", **keys):
        super().__init__(ui.stack, name, **keys)
        self.olga = ui.person("olga")
        self.ids = {f"{name}-{text}": text for text in texts}
        self.jobs = [
            ui.stack.models.job(id, TEXTS[text][0]) | {"stakes": stakes}
            for id, text in self.ids.items()
        ]
        self.send(*self.jobs)
        drain(ui.stack)

    def rerun_with_footer(self):
        self.set_footer(self.profile["template"]["text"].splitlines()[-1] + " and Sons")
        self.rerun()

    def rerun_with_rule(self):
        self.add_constraint("Be brief.")
        self.rerun()

    def change_addresses(self):
        for job in self.jobs:
            job["variables"]["portal"] += "/new"

    def correct_rows(self):
        self.change_addresses()
        self.send(*self.jobs)

    def correct_by_message(self):
        self.change_addresses()
        members = dict(profile=self.name, batch=self.name, revision=100)
        send(self.stack, *(job | members for job in self.jobs))

    def request_changes(self):
        for id in self.ids:
            decide(self.stack, id, "revise", note="Be warmer.")

    def replace(self, text, replacement):
        apply(self.olga, preview(self.olga, self, text=text, replacement=replacement))

    def replace_and_rerun_twice(self):
        """No worker sees the revisions in between."""
        self.replace("before you begin", "first")
        self.rerun_with_footer()
        self.rerun_with_footer()

    def send_to_review(self):
        apply(self.olga, preview(self.olga, self, "review", text=TONE))

    def report_defect(self):
        self.run("batch", "spot-check", self.name)
        query = "SELECT draftmill.add_score(%s, gen_random_uuid(), 'Ana', 1, 'Cold.')"
        for number in self.numbers().values():
            self.stack.sql(query, [number], role=REVIEWER)


@pytest.fixture
def open_issues(stack, ui, capsys):
    """Returns a function that gives the open passages and objections on which all readers agree."""
    schema = json.loads(pathlib.Path(ROOT, "config/schema/review-opened.schema.json").read_text())
    show_issues = runpy.run_path(f"{ROOT}/config/recipes/reviewer.py")["show_issues"]
    events = {}

    def event_of(number):
        if number not in events:
            for record in stack.consume("draftmill.review"):
                if (event := json.loads(record.value))["kind"] == "opened":
                    events[int(event["job_no"])] = event
        jsonschema.Draft202012Validator(schema).validate(events[number])
        return events[number]

    def read(id):
        number = number_of(stack, id)
        issues = json.loads(stack.draftmill("show", "--json", id).stdout)["open_issues"]
        objections = [objection for one in issues for objection in one["objections"]]
        passages = {one["snippet"] for one in issues} | {one["text"] for one in objections}

        ((text, listed, of_critic, in_trail),) = stack.sql(
            """SELECT text, coalesce(open_issues, '[]'), coalesce(issues, '[]'),
            coalesce(open_objections, '[]')
            FROM draftmill.v_trail WHERE job_no = %s AND is_final""",
            [number],
            role="draftmill_reader",
        )
        assert [one["snippet"] for one in listed] == [one["snippet"] for one in issues]
        assert places(text, in_trail) == places(text, objections)
        flagged = {one["snippet"] for one in of_critic if not one.get("is_cleared")}
        flagged |= {one["text"] for one in in_trail}
        assert flagged == passages - {one["snippet"] for one in issues if "tool" in one}

        event = event_of(number)
        assert places(text, event.get("open_objections", [])) == places(text, objections)
        show_issues(event)
        printed = capsys.readouterr().out
        assert set(re.findall(r"^\* (.*?): ", printed, re.M)) == passages

        page = review_page(ui, id)
        listed = "\n".join(page.texts_of(".issues"))
        assert len(re.findall(r'<li id="issue-\d', page.html)) == len(issues)

        reasons = [one["suggestion"] for one in issues if not one["objections"]]
        reasons += [one[key] for one in objections for key in ("reason", "ruling_reason")]
        for shown in (printed, listed, stack.draftmill("show", id).stdout):
            assert all(reason in shown for reason in reasons if reason)
        return passages, places(text, objections)

    return read


def reopen(batch, way):
    before = batch.numbers()
    way()
    drain(batch.stack)
    assert all(number != before[id] for id, number in batch.numbers().items()), way.__name__


def test_all_readers_agree_on_a_first_review(stack, open_issues):
    ids = ["outweighed", "earlier", "cleared-later", "reflagged", "question", "twice", "half"]
    Month(stack, "first").send(*(stack.models.job(id, SCRIPTS[id]) for id in ids))
    drain(stack)
    assert {id: open_issues(id)[1] for id in ids} == {id: SHOWN[id][1] for id in ids}


def test_open_issues_follow_their_text_through_rounds_and_revisions(ui, open_issues):
    batch = Reviews(ui, "kept")
    expected = {id: TEXTS[text][1:] for id, text in batch.ids.items()}
    assert {id: open_issues(id) for id in batch.ids} == expected
    for way in (
        batch.rerun_with_footer,
        batch.correct_rows,
        batch.correct_by_message,
        batch.request_changes,
        batch.rerun_with_rule,
        batch.replace_and_rerun_twice,
    ):
        reopen(batch, way)
        assert {id: open_issues(id) for id in batch.ids} == expected, way.__name__
    ui.stack.draftmill("verify")


@pytest.mark.parametrize("way", ["send_to_review", "report_defect"])
def test_a_held_text_brings_its_minor_issues(ui, open_issues, way):
    batch = Reviews(ui, way, ["cleared"], stakes="normal")
    reopen(batch, getattr(batch, way))
    assert open_issues(f"{way}-cleared") == ({MINOR}, [])


def test_an_objection_stays_open_if_its_words_are_replaced(ui, open_issues):
    batch = Reviews(ui, "gone", ["ruled"])
    reopen(batch, lambda: batch.replace("phone", "telephone"))
    assert open_issues("gone-ruled") == ({PHONE, MINOR}, [("", "wrong")])


def test_a_new_critique_or_an_edit_ends_the_earlier_issues(stack, ui, open_issues):
    batch = Reviews(ui, "ended", ["flagged", "ruled"])
    decide(stack, "ended-ruled", "edit", text=DRAFT.replace(PHONE, "has support"))
    drain(stack)
    stack.models.left["ended-flagged"] = iter([critique(issue(TRAINING))])
    reopen(batch, batch.correct_rows)
    reopen(batch, batch.rerun_with_rule)
    assert open_issues("ended-flagged") == ({TRAINING}, [])
    assert open_issues("ended-ruled") == (set(), [])


def test_a_finding_stands_until_its_tool_runs_again(ui, open_issues):
    def flagging(snippet):
        findings = [dict(severity=1, snippet=snippet, message="The tool dislikes this.")]
        return [dict(name="lint", command=["/bin/echo", json.dumps(findings)])]

    batch = Reviews(ui, "tool", ["flagged"], tools=flagging(MINOR))
    reopen(batch, batch.correct_rows)
    assert open_issues("tool-flagged") == ({TONE, MINOR}, [])
    batch.change(tools=flagging(TRAINING))
    reopen(batch, batch.rerun)
    assert open_issues("tool-flagged") == ({TONE, TRAINING}, [])
