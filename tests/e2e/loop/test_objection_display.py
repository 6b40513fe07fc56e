"""People see each dispute, question and ruling beside its issue, and whether a list was full."""

import contextlib
import json
import pathlib
import re

import jsonschema
import psycopg2
import pytest
import stand_in
from fixes import Month
from golden import golden
from jobs import drain, started_stack
from reviews import REVIEWER
from stack import ROOT, own_config
from ui import WebUI

PHONE, TRAINING, MONTHLY = "includes phone support", "Training is free", "monthly"
TONE, MINOR = "Read the guide", "Kind regards"
DRAFT = (
    f"Dear Zoë Baker,\n\n{TONE} before you begin. Your Team plan (reference ORCHID) {PHONE}."
    f" {TRAINING} for your staff. We bill you {MONTHLY}, and we back up your data {MONTHLY}."
    f"\n\n{MINOR},\nCustomer Support"
)
QUOTE = "Team customers can call us on weekdays."
ADVICE = "The data does not support this. Remove it."
DEFENSE, DOUBT = "The task says so in other words.", "The task does not mention a price."
RULING_REASONS = {True: "It follows from the task.", False: "It promises more than the task does."}
HOSTILE = '<img src=x onerror="alert(1)">\x1b[2J\u202e\nOUTPUT {{token}} {reason} \\u0000'


def issue(snippet, category="fact", severity=4, suggestion=ADVICE):
    return dict(category=category, snippet=snippet, suggestion=suggestion, severity=severity)


def critique(*issues, stand=(), score=60, reason=None):
    """`stand` says of each passage, in reading order, whether it can stand."""
    rulings = [
        dict(passage=no, reason=reason or RULING_REASONS[can_stand], can_stand=can_stand)
        for no, can_stand in enumerate(stand, 1)
    ]
    verdict = "pass" if score >= 80 else "fail"
    return dict(issues=issues, rulings=rulings, reasons="As listed.", score=score, verdict=verdict)


def refinement(dispute=None, edit=None, question=None, reason=DEFENSE):
    return dict(
        disputes=[dict(span=dispute, reason=reason, quotes=[QUOTE])] if dispute else [],
        edits=[dict(span=edit[0], text=edit[1])] if edit else [],
        questions=[dict(snippet=question, reason=DOUBT)] if question else [],
    )


CURT = issue(TONE, "tone", 3, "Ask politely.")
POLITE = (1, "Please look at our guide")
DISPUTED = [critique(issue(PHONE), issue(MINOR, "tone", 1, "Be warmer.")), refinement(1)]
MIXED = [critique(issue(PHONE), CURT), refinement(2, POLITE, TRAINING)]
NO_EDIT = [refinement()] * 2  # after a lost dispute, and in the repeat
FIVE = [PHONE, TRAINING, "We bill you", "your data", MINOR]

# The responses to each job's calls. Any further one is invalid.
SCRIPTS = {
    "cleared": [*DISPUTED, critique(stand=[True], score=90)],
    "wrong": [*DISPUTED, critique(stand=[False]), *NO_EDIT],
    "outweighed": [*MIXED, critique(issue("phone"), stand=[True, True])],
    "later": [*MIXED, critique(stand=[False, False])],
    "earlier": [*MIXED, critique(issue(TRAINING), stand=[True, True], score=30)],
    "cleared-later": [*MIXED, critique(issue(MINOR, "tone"), stand=[True, True], score=30)],
    "reflagged": [
        critique(issue(PHONE), issue("not in the draft")),
        refinement(1),
        critique(issue(PHONE, severity=5), stand=[False]),
    ],
    "unruled": MIXED,
    "question": [critique(CURT), refinement(None, POLITE, TRAINING), critique(stand=[False])],
    "twice": [critique(issue(MONTHLY)), refinement(1), critique(stand=[True, False]), *NO_EDIT],
    "half": [
        critique(issue(MONTHLY)),
        refinement(1, (2, "daily")),
        critique(CURT, stand=[True], score=30),
    ],
    "full": [critique(*map(issue, FIVE), issue(TONE, "tone", 1))],
    "hostile": [
        critique(issue(PHONE)),
        refinement(1, reason=HOSTILE),
        critique(stand=[False], reason=HOSTILE),
        *NO_EDIT,
    ],
}

AMENDED = [
    *DISPUTED,
    critique(stand=[False]),
    refinement(edit=(1, f"{PHONE} on weekdays")),
    critique(stand=[True], score=90),
]

# The marks on the review page, and the open objections with their rulings.
SHOWN = {
    "cleared": ([MINOR], []),
    "wrong": ([PHONE, MINOR], [(PHONE, "wrong")]),
    "outweighed": ([PHONE], [(PHONE, "outweighed")]),
    "later": ([PHONE, TRAINING], [(PHONE, "wrong"), (TRAINING, "wrong")]),
    "earlier": ([TONE, TRAINING], [(TRAINING, "outweighed")]),
    "cleared-later": ([TONE], []),
    "reflagged": ([PHONE], [(PHONE, "wrong")]),
    "unruled": ([TONE, PHONE, TRAINING], [(PHONE, None), (TRAINING, None)]),
    "question": ([TRAINING], [(TRAINING, "wrong")]),
    "twice": ([MONTHLY], [(MONTHLY, "wrong")]),
    "half": ([], []),
    "full": (FIVE, []),
    "hostile": ([PHONE], [(PHONE, "wrong")]),
}


class Models(stand_in.Project):
    def __init__(self):
        super().__init__(None, "", self.respond)
        self.critic, self.left = self.respond, {}

    def job(self, id, script):
        self.left[id] = iter(script)
        return {
            "id": id,
            "task": f"Confirm the plan. {QUOTE} Case: {id}.",
            "draft": DRAFT,
            "stakes": "high",
            "limits": {"max_refinements": 1},
            "variables": {
                "customer": "Zoë Baker",
                "plan": "Team",
                "reference": "ORCHID",
                "email": f"{id}@example.com",
                "portal": "https://example.com/portal",
                "tier": "basic",
            },
        }

    def respond(self, prompt, schema):
        members = schema["properties"]
        response = next(self.left[re.search(r"Case: ([\w-]+)", prompt)[1]], {})
        flagged = {one["category"] for one in response.get("issues", [])}
        categories = members.get("ratings", {}).get("properties", [])
        ratings = {name: "issue" if name in flagged else "ok" for name in categories}
        return {
            key: one for key, one in (response | {"ratings": ratings}).items() if key in members
        }


@contextlib.contextmanager
def scripted_stack():
    with Models() as models, started_stack() as stack:
        url = f"http://127.0.0.1:{models.server.server_port}/v1"
        stack.settings["DRAFTMILL_PROVIDERS_OPENAI_BASE_URL"] = url
        stack.config, stack.models = own_config(stack.folder), models
        yield stack


@pytest.fixture(scope="module")
def stack():
    with scripted_stack() as stack:
        models = stack.models
        Month(stack, "may").send(*(models.job(*case) for case in SCRIPTS.items()))
        Month(stack, "hidden").send(
            *(
                models.job(id, SCRIPTS["cleared"]) | {"stakes": "normal"}
                for id in ("held", "erased")
            )
        )
        Month(stack, "amended").send(models.job("amended", AMENDED) | {"stakes": "normal"})
        drain(stack)
        yield stack


@pytest.fixture(scope="module")
def ui(stack):
    with WebUI(stack, operators=["olga"]) as ui:
        yield ui


@pytest.fixture(scope="module")
def events(stack):
    events = [json.loads(record.value) for record in stack.consume("draftmill.review")]
    return {event["job"]["id"]: event for event in events if "drafts" in event}


def number_of(stack, id):
    return stack.sql("SELECT max(job_no) FROM draftmill.job WHERE id = %s", [id])[0][0]


def review_page(ui, id):
    return ui.person("ana").get(f"/review/{number_of(ui.stack, id)}")


def job_page(ui, id):
    return ui.person("olga").get(f"/job?no={number_of(ui.stack, id)}")


def marks(page):
    return re.findall(r'<mark data-issues="\d+ "[^>]*>([^<]*)', page.html)


def trail(stack, id, columns):
    query = f"SELECT {columns} FROM draftmill.v_trail WHERE id = %s ORDER BY is_final DESC, draft"
    return stack.sql(query, [id], role="draftmill_reader")


def places(text, objections):
    return [
        (text.encode()[one["at"] :][: one["length"]].decode(), one.get("ruling"))
        for one in sorted(objections, key=lambda one: one["at"])
    ]


def run_try(stack, ids, *options):
    path = pathlib.Path(stack.folder, "try.jsonl")
    path.write_text("\n".join(json.dumps(stack.models.job(id, SCRIPTS[id])) for id in ids))
    done = stack.draftmill("try", "--profile=may", *options, str(path), check=False)
    assert done.stdout, done.stderr
    return done.stdout


@pytest.mark.parametrize(
    "id, role, code, reason",
    [
        ("full", "refiner", "missing:edits", "edits is missing"),
        ("unruled", "critic", "format", "issues is missing"),
    ],
)
def test_a_rejected_response_has_one_reason_everywhere(stack, ui, events, id, role, code, reason):
    query = """SELECT role, rejected, rejected_reason FROM draftmill.v_call
        WHERE job_no = %s AND rejected IS NOT NULL"""
    assert stack.sql(query, [number_of(stack, id)]) == [(role, code, reason)] * 2
    assert events[id]["rejected_response"] == dict(role=role, code=code, reason=reason)
    assert "rejected_response" not in events["later"]
    assert reason in review_page(ui, id).text
    assert job_page(ui, id).text.count(reason) == 2
    assert stack.draftmill("show", id).stdout.count(reason) == 2


@pytest.mark.parametrize("id", SCRIPTS)
def test_every_reader_has_each_open_objection_once(stack, ui, events, id):
    marked, expected = SHOWN[id]
    text, objections = trail(stack, id, "text, open_objections")[0]
    assert places(text, objections or []) == expected
    assert places(text, events[id].get("open_objections", [])) == expected

    record = json.loads(stack.draftmill("show", "--json", id).stdout)
    beside = [one for issue in record["open_issues"] for one in issue["objections"]]
    assert places(text, beside) == expected

    page = review_page(ui, id)
    assert marks(page) == marked
    assert bool(page.texts_of(".list-full")) == record["is_list_full"] == (id == "full")
    assert ("⇧A" in page.text_of(".actions")) == (id != "cleared")
    if id != "hostile":
        golden("\n".join(page.texts_of(".list-full", ".issues", "#cleared")))


def test_the_event_fits_its_schema(events):
    schema = json.loads(pathlib.Path(ROOT, "config/schema/review-opened.schema.json").read_text())
    for event in events.values():
        jsonschema.Draft202012Validator(schema).validate(event)
    assert events["full"]["critiques"][0]["list_full"]
    assert events["cleared"]["critiques"][1]["rulings_only"]


def test_an_issue_is_cleared_only_if_all_of_its_words_are(stack, events):
    for id in ("cleared", "cleared-later", "wrong", "twice", "half"):
        in_event = events[id]["critiques"][0]["issues"][0]
        (in_trail,) = trail(stack, id, "issues -> 0")[0]
        assert in_event["cleared"] == in_trail["is_cleared"] == id.startswith("cleared"), id
        assert in_event["objections"] == in_trail["objections"]
        assert in_event["objections"][0]["quotes"] == [QUOTE]


def test_v_trail_keeps_the_issues_behind_a_ruling(stack):
    columns = "verdict, jsonb_path_query_array(issues, '$.snippet')"
    assert trail(stack, "cleared", columns) == [("pass", [PHONE, MINOR])]
    assert trail(stack, "wrong", columns) == [("fail", [PHONE, MINOR])]
    assert trail(stack, "later", "draft, questions -> 0 ->> 'reason'") == [(2, None), (1, DOUBT)]


@pytest.mark.parametrize("id", ["cleared", "later", "twice", "full"])
def test_show_and_the_job_page_tell_the_history(stack, ui, id):
    sections = stack.draftmill("show", id).stdout.split("\n\n")
    golden("\n\n".join(one for one in sections if one.startswith((id, "OPEN", "HISTORY"))))
    timeline = job_page(ui, id).text_of(".timeline")
    golden(re.sub(r" ((critic|refiner) · .*?)?\d\d:\d\d:\d\d ?", "\n", timeline))


def test_try_has_both_sides(stack):
    printed = run_try(stack, SCRIPTS, f"--first={len(SCRIPTS)}")
    lines = re.findall(r"^\S+  escalated|^  (?!Reason)[^|\n]*$", printed, re.M)
    golden("\n".join(lines))
    printed = run_try(stack, ["cleared", "later", "full"], "--verbose")
    golden("\n".join(re.findall(r"^(?:--- |  +[a-z\d]).*", printed, re.M)))


def test_reasons_are_escaped(stack, ui):
    for page in (review_page(ui, "hostile"), job_page(ui, "hostile")):
        assert "<img" in page.text and "<img" not in page.html and "{{token}}" in page.text
    shown = stack.draftmill("show", "hostile").stdout
    for printed in (shown, run_try(stack, ["hostile"], "--verbose")):
        assert "<img" in printed and not re.search("\x1b|\u202e|\nOUTPUT", printed)


def test_a_reviewer_sees_them_only_in_a_review(stack):
    query = "SELECT FROM draftmill_reviewer.standing_issues(%s)"
    assert stack.sql(query, [number_of(stack, "cleared")], role=REVIEWER)
    assert not stack.sql(query, [number_of(stack, "held")], role=REVIEWER)
    for function in ("objections_of", "issues_of", "standing_issues"):
        with pytest.raises(psycopg2.errors.InsufficientPrivilege):
            stack.sql(f"SELECT FROM draftmill.{function}(1)", role=REVIEWER)


def test_an_older_critique_with_dropped_issues_was_full(stack, ui):
    change = "UPDATE draftmill.critique SET is_list_full = %s WHERE n_cut > 0"
    stack.sql(change, [False])
    try:
        assert review_page(ui, "full").texts_of(".list-full")
        assert job_page(ui, "full").texts_of(".list-full")
    finally:
        stack.sql(change, [True])


def test_erasure_leaves_the_counts(stack, ui):
    stack.sql("SELECT draftmill.erase('erased@example.com')")
    shown, page = stack.draftmill("show", "erased").stdout, job_page(ui, "erased")
    for text in (shown, page.text, str(trail(stack, "erased", "*"))):
        assert DEFENSE not in text and RULING_REASONS[True] not in text and PHONE not in text
    assert "1 of 1" in shown and "1 of 1" in page.text


def test_an_issue_was_right_if_its_passage_is_cleared_only_after_an_edit(stack):
    final, first = trail(stack, "amended", "stop_reason, issues")
    assert final == ("no_issues", [])
    disputed = first[1][0]
    assert (disputed["is_cleared"], disputed["objections"][0]["ruling"]) == (False, "wrong")
    shown = stack.draftmill("show", "amended").stdout
    assert f'Ruling on "{PHONE} on weekdays": cleared' in shown
    stack.draftmill("verify")
