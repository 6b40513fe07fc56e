"""Citations have pages, and a figure is copied only from what the writer has seen."""

import json
import pathlib

import pytest
import windowed
from jobs import drain, send
from reviews import decide, review_of, set_undo_seconds
from stack import Stack, wait_until
from windowed import long_text

FACT = "The warden of Birch is Pike."
SHORT = long_text(32, {30: FACT})
SOURCE = long_text(60, {30: FACT, 50: "The toll is $4,750 for 7 carts."})


@pytest.fixture
def models():
    with windowed.Models() as models:
        yield models


@pytest.fixture
def stack():
    with Stack() as stack:
        stack.settings.pop("DRAFTMILL_PROVIDERS_OPENAI_BASE_URL", None)
        yield stack


def check(stack, text, sources, profile="document", **members):
    """Returns the details of the checks that do not pass, by name."""
    job = pathlib.Path(stack.folder, "job.json")
    job.write_text(json.dumps({"id": "a", "profile": profile, "sources": sources, **members}))
    done = stack.draftmill(
        "check", "text", "--job", str(job), "--json", "-", input=text, check=False
    )
    assert done.stdout, done.stderr
    checks = json.loads(done.stdout)["checks"]
    return {one["name"]: one["detail"] for one in checks if one["status"] != "passed"}


def run(stack, models, text=SOURCE, **members):
    """Tries one job that may be read in parts, and returns its result."""
    stack.config = models.write_project(stack.folder)
    out = pathlib.Path(stack.folder, "out.jsonl")
    job = {"id": "a", "profile": "long", "sources": [{"id": "S1", "text": text}], **members}
    env = {"OPENAI_API_KEY": "unused"}
    done = stack.draftmill(
        "try", "--out", str(out), "-", input=json.dumps(job), env=env, check=False
    )
    assert out.exists() and out.read_text(), done.stdout + done.stderr
    return json.loads(out.read_text())


@pytest.mark.parametrize(
    "pages", ["S1, p. 430", "S1, pp. 429-31", "S1、430ページ", "S1 p. 430; S2"]
)
def test_the_document_profile_accepts_pages(stack, pages):
    sources = [{"id": "S1", "text": SHORT, "first_page": 401}, {"id": "S2", "text": "Other."}]
    failed = check(stack, f'It says "{FACT}" [{pages}].', sources)

    assert set(failed) <= {"words", "sections", "language"}


def test_pages_count_from_the_first_page(stack):
    sources = [{"id": "S1", "text": SHORT, "first_page": 401}]
    detail = check(stack, f'It says "{FACT}" [S1, p. 30].', sources)["citations"]

    assert "its pages are 401 to 432" in detail and "but in S1, p. 430" in detail


@pytest.mark.parametrize("profile", ["document", "long"])
@pytest.mark.parametrize(
    "text, is_right",
    [
        (f"> {FACT} [S1, p. 30]", True),
        (f"It says:\n\n> {FACT} [S1, p. 29]\n\nSo it is.", False),
        (f"> **{FACT}** [S2]", False),
        ("> **Note:** Birch has one warden, whose name is Pike [S1, p. 29].", True),
        (f"{FACT} [S2]", True),
        (f"> {FACT} — The Mayor [S1, p. 30]", True),
        ("> The mayor stole all the money. [S1, p. 30]", False),
        ('[S1, p. 30] says "the mayor stole all the money".', False),
        (f'[S1, p. 30] says "{FACT}"', True),
        ('It says "warden of Birch" — [S2].', False),
    ],
)
def test_a_quotation_must_be_where_it_is_cited(stack, models, profile, text, is_right):
    if profile == "long":
        stack.config = models.write_project(stack.folder)
    sources = [{"id": "S1", "text": SHORT}, {"id": "S2", "text": "Other."}]

    assert ("citations" not in check(stack, text, sources, profile)) == is_right


def test_a_repair_is_told_the_page(stack, models):
    models.writer = lambda user: {"text": f'It says "{FACT}" [S1, p. 29].'}
    run(stack, models)

    assert "Cite [S1, p. 30] for it" in models.answered("writer")[1].user


def test_masking_keeps_the_pages(stack, models):
    variables = {"code": {"type": "string", "private": True}}
    stack.config = models.write_project(stack.folder, variables=variables)
    sources = [{"id": "S1", "text": f"top\fsecret code\f{FACT}", "first_page": 7}]
    members = {"task": "Report.", "variables": {"code": "top\fsecret code"}}

    assert not check(stack, f'"{FACT}" [S1, p. 9]', sources, "long", **members)


def test_a_figure_that_the_writer_has_not_seen_is_not_copied(stack, models):
    models.writer = lambda user: {"text": f"{FACT} It costs $4,750 [S1, p. 50]."}
    assert run(stack, models)["outcome"] == "escalated"
    assert "$4,750" not in models.answered("writer")[0].user


def test_a_supplied_draft_keeps_its_figures_after_the_reading(stack, models):
    toll = "The toll is $4,750 for 7 carts [S1, p. 50]."
    models.writer = lambda user: {"edits": [{"span": 1, "text": "It is fair."}]}
    issues = [{"snippet": "It is high.", "suggestion": "Call it fair."}]
    result = run(stack, models, draft=f"{toll} It is high.", issues=issues)

    assert (result["stop_reason"], result["text"]) == ("no_issues", f"{toll} It is fair.")
    assert models.answered("reader") and len(models.answered("writer")) == 1


def test_an_edit_keeps_the_figures_of_a_supplied_draft(stack, models):
    stack.config = models.write_project(stack.folder)
    stack.create_database()
    stack.start_broker()
    env, toll = {"OPENAI_API_KEY": "unused"}, "The toll is $4,750 [S1, p. 50]."
    job = {"id": "a", "profile": "long", "stakes": "high", "draft": f"{toll} It is high."}
    send(stack, {**job, "sources": [{"id": "S1", "text": SOURCE}]})
    drain(stack, env=env)
    set_undo_seconds(stack, 0)
    decide(stack, review_of(stack, "a"), "edit", text=f"{toll} It is fair.")
    stack.start_worker(env=env)
    wait_until(lambda: stack.sql("SELECT 1 FROM draftmill.output"), what=stack.describe)

    assert stack.sql("SELECT body FROM draftmill.output") == [(f"{toll} It is fair.",)]


def test_a_long_source_leaves_no_check_undecided(stack, models):
    stack.config = models.write_project(stack.folder)
    filler = "Row 12 has $340 and 56%. " * 35000
    sources = [{"id": "S1", "text": f"{filler}\f{FACT} It costs $4,750.\f"}]
    text = f'"{FACT}" [S1, p. 2] ' * 400

    assert not check(stack, f"{text} It costs $4,750.", sources, "long")
    failed = check(stack, f'{text}\n"{FACT}" [S1, p. 1]', sources, "long")
    assert "but in S1, p. 2" in failed["citations"]


def test_form_feeds_change_no_stored_job(stack, models):
    stack.config = models.write_project(stack.folder, input={"id": "no", "sources": "papers"})
    stack.create_database()
    stack.start_broker()
    env = {"OPENAI_API_KEY": "unused"}

    def submit(page_break):
        text = f"{page_break}{FACT}{page_break}End.{page_break}"
        row = {"no": "row", "papers": [{"id": "S1", "text": text, "first_page": "4"}]}
        send(stack, {"id": "message", "profile": "long", "sources": [{"id": "S1", "text": text}]})
        path = pathlib.Path(stack.folder, "rows.jsonl")
        path.write_text(json.dumps(row))
        stack.draftmill("submit", "--profile", "long", "--batch", "b", str(path), env=env)
        drain(stack, env=env)

    submit("\n")
    submit("\f")

    assert sorted(stack.sql("SELECT id FROM draftmill.job")) == [("message",), ("row",)]
    assert not stack.sql("SELECT * FROM draftmill.dead_letter")
    stack.draftmill("verify")
