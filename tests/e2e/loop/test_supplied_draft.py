"""A job supplies its own draft and issues: in a message, from CSV, and through the recipe."""

import json

import pytest
import verify
from golden import golden, lines_with
from jobs import drain, ends, job, send, try_totals
from manuals import runs

BODY = (
    "Dear Baker,\n\nWelcome to the Team plan. Everything has been prepared, and we have filed "
    "it under the reference R-{id}. Please write to us if anything is unclear.\n\n"
    "Kind regards,\nThe Customer Team\n\nWe read every answer."
)


def email(id, **more):
    draft = {"subject": "Your plan", "body": BODY.format(id=id)}
    return job(id, **{"profile": "customer-email", "draft": draft, **more})


def roles(stack, id):
    return [
        role
        for role, in stack.sql(
            "SELECT role FROM draftmill.step JOIN draftmill.job USING (job_no) "
            "WHERE id = %s AND role IS NOT NULL ORDER BY step_no",
            [id],
        )
    ]


def test_a_draft_is_content_and_is_stored_once(own_stack):
    stack = own_stack
    send(
        stack,
        email("m"),
        email("m"),
        email("m", issues=["Be warmer."]),
        email("m", draft=email("other")["draft"]),
        email("poor", limits={"max_total_tokens": 1}),
        partition=0,
    )
    drain(stack)
    assert ends(stack) == {"m": ("passed", "no_issues"), "poor": ("escalated", "budget")}
    assert roles(stack, "m") == ["critic"]
    assert stack.sql("SELECT reason FROM draftmill.dead_letter") == [("conflict",)] * 2
    sendable = stack.sql("SELECT fields FROM draftmill.v_output WHERE text IS NOT NULL")
    assert sendable == [(email("m")["draft"],)]
    assert stack.sql("SELECT fields FROM draftmill.v_review") == [(email("poor")["draft"],)]
    assert stack.sql("SELECT DISTINCT has_initial_draft FROM draftmill.job") == [(True,)]
    verify.everything(stack)


@runs("config/manual/loop.md", "The loop")
def test_the_example_of_the_loop_shows_a_refinement(page, stack):
    shown = page.run(lambda command: stack.draftmill(*command.split()[1:]).stdout)
    assert try_totals(shown) == [3, 3, 0, 0] and "=> call refiner" in shown


@runs("config/manual/messages.md", "Proofread existing text")
def test_the_recipe_works_as_documented(page, stack):
    worker = stack.start_worker()
    told = {
        name: page.run(
            lambda command: stack.draftmill(*command.split()[1:]).stdout, f"draftmill {name}"
        )
        for name in ("try", "submit", "show", "export")
    }
    assert worker.terminate() == 0
    assert try_totals(told["try"]) == [3, 3, 0, 0]
    assert "[-You should" in told["show"]
    golden(told["show"].split("\n\n")[-2])  # the history
    assert "Your case is R-18. We are happy" in told["export"] and "Thank you." in told["export"]
    assert [roles(stack, f"reply-{n}") for n in (1, 2, 3)] == [
        ["critic"],
        ["critic", "refiner", "critic"],
        ["refiner", "critic"],
    ]
    golden(lines_with(stack.draftmill("show", "reply-3").stdout, "Thank the customer."))


@pytest.mark.parametrize(
    "more",
    [
        {"draft": "One text."},
        {"draft": {"subject": "Hello", "body": "nan"}},
        {"draft": {"subject": "a", "body": "b", "footer": "c"}},
        {"draft": {"subject": 1}},
        {"profile": "proofread"},
        {"draft": " ", "task": None},
        {"draft": None, "issues": ["Shorter."]},
        {"issues": [{"snippet": "Monday", "suggestion": "Tuesday"}]},
        {"issues": [{"snippet": "Team"}]},
        {"issues": ["Shorter."] * 21},
        {"round": 1},
    ],
)
def test_invalid_input_is_rejected_with_its_location(stack, more):
    done = stack.draftmill("try", "-", input=json.dumps(email("bad", **more)), check=False)
    assert done.returncode == 65, done.stderr
    golden(done.stderr)


@pytest.mark.parametrize(
    "header, row, status, message",
    [
        ("draft.subject,draft.body", f'Your plan,"{BODY}"', 0, "call critic 0"),
        ("draft.subject,draft.body,issues", ",NULL,", 0, "call generator 0"),
        ("issues", "3", 0, ": issues"),
        ("Draft", "false", 65, "`input`"),
        ("draft,draft.body", "a b,c d", 65, "draft.FIELD"),
    ],
    ids=["fields", "empty", "a count", "a flag", "both"],
)
def test_columns(stack, tmp_path, header, row, status, message):
    path = tmp_path / "rows.csv"
    path.write_text(
        f"id,task,customer,plan,reference,{header}\n"
        f"c,scenario: clean,Baker,Team,R-c,{row.format(id='c')}\n"
    )
    done = stack.draftmill(
        "try", "--profile", "customer-email", "--verbose", str(path), check=False
    )
    assert done.returncode == status and message in done.stdout + done.stderr, done
