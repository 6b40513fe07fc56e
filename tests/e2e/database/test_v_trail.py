"""The public view v_trail has each draft with its own critique, under the number that people see.

test_query_plans.py checks that it reads only the selected job."""

import json
import re

import psycopg2
import pytest
from fixes import FORBID, Month, bare_letter, letter
from invoices import decide, mailing_stack
from jobs import drain, job, send
from patience import wait_until
from reviews import REVIEWER, review_of
from stack import HELD_MS
from ui import BODY, WebUI, email

SUMMARY = "draft, origin, failed_checks, score, verdict, jsonb_array_length(issues), is_final"
FIRST_PASSES = [(1, "generated", [], 92, "pass", 0, True)]
SECOND_PASSES = (2, "refined", [], 92, "pass", 0, True)

# By scenario: the stop reason, and the SUMMARY of each draft.
TRAILS = {
    "clean": ("no_issues", FIRST_PASSES),
    "tone": ("no_issues", [(1, "generated", [], 60, "fail", 1, False), SECOND_PASSES]),
    "minor": ("no_issues", [(1, "generated", [], 86, "pass", 1, True)]),
    "forbidden": (
        "no_issues",
        [
            (1, "generated", ["forbidden"], None, None, None, False),
            (2, "repaired", [], 92, "pass", 0, True),
        ],
    ),
    "stubborn": (
        "max_iterations",
        [
            (1, "generated", [], 60, "fail", 1, False),
            (2, "refined", [], 60, "fail", 1, False),
            (3, "refined", [], 60, "fail", 1, True),
        ],
    ),
    "nonsense_once": ("no_issues", FIRST_PASSES),
    "nonsense": ("critique_invalid", [(1, "generated", [], None, None, None, True)]),
    "contradiction": ("unactionable", [(1, "generated", [], 40, "pass", 0, True)]),
    "refused": ("content_filter", [(None, None, None, None, None, None, False)]),
}


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        Month(stack, "two", candidates=2).send(letter("two", "tone"))
        Month(stack, "ten", score_max=10).send(letter("ten", "tone"))
        send(
            stack,
            *(job(scenario, scenario) for scenario in TRAILS),
            job("fields", profile="customer-email", **email()),
            job("erased", "stubborn", data_subject="baker"),
            job("erased-repair", "forbidden", data_subject="baker"),
        )
        drain(stack)
        yield stack


def trail(stack, id, columns=SUMMARY, role="draftmill_reader"):
    query = f"SELECT {columns} FROM draftmill.v_trail WHERE id = %s ORDER BY job_no, draft"
    return stack.sql(query, [id], role=role)


@pytest.mark.parametrize("scenario", TRAILS)
def test_each_draft_has_its_own_critique(stack, scenario):
    stop_reason, drafts = TRAILS[scenario]
    assert trail(stack, scenario) == drafts
    assert trail(stack, scenario, "stop_reason") == [(stop_reason,)] * len(drafts)


def test_a_score_is_out_of_100_on_any_scale(stack):
    assert trail(stack, "ten", "score") == [(60,), (90,)]


def test_a_supplied_draft_has_its_fields_in_one_text(stack):
    assert trail(stack, "fields", "origin, text") == [("supplied", f"Your plan\n\n{BODY}")]


def test_the_last_critique_counts_and_a_tool_is_no_critic(stack):
    with stack.copied_database():
        stack.sql("""SET search_path = draftmill;
            INSERT INTO critique (job_no, step_no, draft_no, valid, score, verdict, seal, n_issue)
            SELECT job_no, step_no, 0, true, score, verdict, '', 2 FROM job,
                (VALUES (10, 50, 'fail'), (11, NULL, NULL)) more (step_no, score, verdict)
            WHERE id = 'clean';
            INSERT INTO issue (job_no, step_no, n, severity, seal)
            SELECT job_no, step_no, n, step_no - 6 - n, ''
            FROM job, generate_series(10, 11) step_no, generate_series(1, 0, -1) n
            WHERE id = 'clean'""")
        columns = "score, jsonb_path_query_array(issues, '$.severity')"
        assert trail(stack, "clean", columns) == [(50, [4, 3])]


def test_show_and_the_web_ui_have_the_same_drafts(stack):
    with WebUI(stack, operators=["olga"]) as ui:
        for id in ("tone", "forbidden", "stubborn", "two", "fields"):
            rows = trail(stack, id, "job_no, draft::text, origin")
            shown = stack.draftmill("show", id).stdout
            assert re.findall(r"^  Draft (\d+), (\w+)", shown, re.M) == [row[1:] for row in rows]
            page = ui.person("olga").get(f"/job?no={rows[0][0]}")
            assert re.findall(r"<h3>Draft (\d+)</h3>", page.html) == [row[1] for row in rows]

            record = json.loads(stack.draftmill("show", "--json", id).stdout)
            keys = ("category", "severity", "snippet", "suggestion")
            issues = {
                critique["draft_no"]: [{key: i[key] for key in keys} for i in critique["issues"]]
                for critique in record["critiques"]
            }
            assert trail(stack, id, "draft_no, text, issues") == [
                (draft["draft_no"], draft["text"], issues.get(draft["draft_no"]))
                for draft in record["drafts"]
            ]


def test_only_the_chosen_candidate_has_a_critique(stack):
    chosen = int(re.search(r"Chose draft (\d)", stack.draftmill("show", "two").stdout)[1])
    candidates = trail(stack, "two", "draft, origin, verdict IS NOT NULL")[:2]
    assert candidates == [(draft, "generated", draft == chosen) for draft in (1, 2)]


def test_a_running_job_has_no_final_draft_and_no_stop_reason(stack):
    stack.model.control(latency_ms=HELD_MS)
    worker = stack.start_worker()
    try:
        send(stack, job("running", profile="customer-email", **email(limits={})))
        rows = wait_until(lambda: trail(stack, "running", "draft, issues, is_final, stop_reason"))
        assert rows == [(1, None, False, None)]
    finally:
        worker.kill()
        stack.bury(worker)
        stack.model.control(latency_ms=0)


def test_standard_and_kept_texts_are_drafts_but_an_edit_is_not(stack):
    when = [{"variable": "segment", "one_of": ["continuing"]}]
    text = (
        "Dear {{customer}},\n\nThank you for choosing the {{plan}} plan. Your reference is"
        " {{reference}}. You can cancel within 14 days, and we are happy to help until then."
    )
    m = Month(stack, "fix", standard_text={"when": when, "draft": {"text": text}})
    m.send(bare_letter("standard"), letter("edited", review=True), letter("kept", phrase=True))
    m.work()
    assert trail(stack, "standard") == [(1, "standard", [], None, None, None, True)]
    written = review_of(stack, "edited").text
    m.edit("edited")
    m.work()
    assert trail(stack, "edited", "text, stop_reason") == [(written, "high_stakes")]

    m.add_check(FORBID)
    m.rerun()
    m.work()
    assert trail(stack, "edited", "revision, origin, text, score")[1:] == [
        (1, "kept", m.texts()["edited"], None)
    ]
    assert trail(stack, "kept", "revision, draft, origin, failed_checks, score, is_final") == [
        (0, 1, "generated", [], 92, True),
        (1, 1, "kept", ["wording"], None, False),
        (1, 2, "repaired", [], 92, True),
    ]


def test_requested_changes_begin_a_new_job(stack):
    Month(stack, "round").send(letter("round", review=True))
    drain(stack)
    decide(stack, "round", "revise", note="Be warmer.")
    drain(stack)
    first, second, *_ = trail(stack, "round", "job_no, revision, draft, origin")
    assert first[0] != second[0]
    assert (first[1:], second[1:]) == ((0, 1, "generated"), (0, 1, "supplied"))


def test_erasure_leaves_only_numbers_and_codes(stack):
    with stack.copied_database():
        stack.sql("SELECT draftmill.erase('baker')")
        issues = [{"category": None, "severity": 4, "snippet": None, "suggestion": None}]
        assert trail(stack, "erased", "text, score, issues") == [(None, 60, issues)] * 3
        assert trail(stack, "erased-repair", "text, failed_checks") == [(None, None), (None, [])]


def test_only_the_roles_that_read_all_jobs_can_read_it(stack):
    for role in ("draftmill_worker", "draftmill_operator"):
        assert trail(stack, "clean", role=role) == FIRST_PASSES
    for role in (REVIEWER, "draftmill_privacy", "draftmill_sender"):
        for source in ("v_trail", "drafts_of(1)"):
            with pytest.raises(psycopg2.errors.InsufficientPrivilege):
                stack.sql(f"SELECT FROM draftmill.{source}", role=role)


def test_its_columns_and_all_draft_numbers_have_comments(stack):
    comments = dict(
        stack.sql(
            "SELECT relname || '.' || attname, col_description(attrelid, attnum)"
            " FROM pg_attribute JOIN pg_class c ON c.oid = attrelid"
            " WHERE relkind IN ('r', 'p', 'v') AND NOT relispartition"
            " AND (relname = 'v_trail' OR attname LIKE '%draft_no')"
        )
    )
    assert all(comments.values())
    assert comments["v_trail.draft_no"] == comments["draft.draft_no"] != comments["v_trail.draft"]
