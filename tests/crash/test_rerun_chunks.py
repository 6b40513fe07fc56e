"""A rerun whose command is killed: what its batch may do meanwhile, and how workers finish it."""

import contextlib
import subprocess

import pytest
import reviews
from fixes import Month, bare_letter, letter
from golden import golden, lines_with
from invoices import AGAIN, OPERATOR, mailing_stack, working
from jobs import events
from stack import REGULAR_BUILD, ROOT, wait_until
from ui import WebUI

CHUNK, SAMPLE = 200, 1000
FOOTER, EDIT = "Acme GmbH", "Ana will call you."
TEXT = (
    "Dear {{customer}},\n\nThank you for choosing the {{plan}} plan. Your reference is"
    " {{reference}}. You can cancel within 14 days at https://example.com/cancel/{{reference}}\n\n"
    "The price is {{price}}."
)
STANDARD = {"when": [{"variable": "note", "empty": True}], "draft": {"text": TEXT}}


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


def progress(m, column):
    query = f"SELECT {column} FROM draftmill.rerun_progress WHERE batch = %s ORDER BY rerun_no"
    return [value for (value,) in m.stack.sql(query, [m.name])]


def set_due(m, at):
    m.stack.sql("UPDATE draftmill.rerun_progress SET due_at = %s WHERE batch = %s", [at, m.name])


def kill_rerun_at(m, id, *options):
    """Kills `rerun` in the chunk that has this job, and keeps the workers from going on."""
    stack = m.stack
    waiting = "SELECT FROM pg_stat_activity WHERE %s = ANY(pg_blocking_pids(pid))"
    with contextlib.closing(stack.connect()) as other:
        other.cursor().execute("BEGIN; SELECT FROM draftmill.job WHERE id = %s FOR UPDATE", [id])
        command = subprocess.Popen(
            [REGULAR_BUILD, "rerun", "--batch", m.name, *options],
            stdin=subprocess.DEVNULL,
            cwd=ROOT,
            env=stack.environment(),
        )
        try:
            wait_until(lambda: stack.sql(waiting, [other.get_backend_pid()]))
        finally:
            command.kill()
            command.wait()
    set_due(m, "infinity")


def edit_held(m, person, id):
    page = person.get(f"/job?no={m.numbers()[id]}")
    edit = {"verdict": "edit", "field.text": f"{m.texts()[id]}\n\n{EDIT}"}
    assert person.post("/job/edit", page, **edit).status == 303


def test_a_worker_finishes_the_rerun_of_a_held_batch_with_all_edits(stack):
    m = Month(stack, "a", standard_text=STANDARD)
    m.send(*(bare_letter(f"a{n}") for n in range(CHUNK)))
    m.work()
    m.send(letter("a-held"), letter("a-review", review=True))
    m.work()
    m.set_footer(FOOTER)
    kill_rerun_at(m, "a-held")
    m.set_footer("Not asked for")
    assert progress(m, "n_examined") == [CHUNK]

    golden(m.run("batch", "release", "a", status=AGAIN).stderr)
    m.run("batch", "release", "--as-is", "--override", "a", status=AGAIN)
    m.run("rerun", "--batch", "a", "--reason", "high_stakes", status=AGAIN)
    golden(lines_with(m.run("batch").stdout, "rerun"))
    m.run("batch", "pause", "a")
    m.run("batch", "resume", "a")
    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        golden(olga.get("/batch?name=a").text_of("#rerun"))
        edit_held(m, olga, "a-held")

    reviews.set_undo_seconds(stack, 3600)
    review = reviews.review_of(stack, "a-review")
    undone = reviews.decide(stack, review, "reject")
    reviews.set_undo_seconds(stack, None)
    set_due(m, "now")
    with working(stack):
        wait_until(lambda: progress(m, "is_waiting AND ended IS NULL") == [True])
        m.run("batch", "release", "a", status=AGAIN)
        # In one transaction, because the rerun would replace the review as soon as it is open.
        stack.sql(
            "SELECT draftmill.undo(%s); SELECT draftmill.decide(%s, 'edit', %s, text => %s)",
            [undone.decision_id, review.job_no, review.draft_sha256, f"{review.text}\n\n{EDIT}"],
            role=reviews.REVIEWER,
        )

    outputs = m.outputs()
    assert set(m.states().values()) == {"held"} and len(outputs) == CHUNK + 2
    assert all(text.endswith(FOOTER) for text in outputs.values())
    assert {id for id, text in outputs.items() if EDIT in text} == {"a-held", "a-review"}
    stack.sql("SELECT draftmill.release_batch('a'), draftmill.change_batch('a', 'canceled')")


@pytest.mark.parametrize("name", ["unheld", "released"])
def test_without_a_hold_nothing_goes_out_before_the_rerun_has_replaced_it(stack, name):
    def released(batch):
        query = "SELECT id, text FROM draftmill.v_output WHERE batch = %s AND text IS NOT NULL"
        return stack.sql(query, [batch])

    def calls_of(id):
        return [call for call in stack.model.ledger() if call["reference"] == f"R-{id}"]

    arms = [{"name": "x", "share": 1}, {"name": "y", "share": 2, "pass_score": 79}]
    m = Month(stack, name, hold=name == "released", arms=arms)
    other = Month(stack, f"other-{name}", hold=False)
    edited, running, *parked = ids = [f"{name}{n}" for n in range(5)]
    m.send(letter(edited, review=True))
    m.work()
    m.run("batch", "pause", name)
    m.send(*map(letter, ids[1:]))
    worker = stack.start_worker()
    n_parked = "SELECT count(*) FROM draftmill.queue WHERE job_batch = %s"
    wait_until(lambda: stack.sql(n_parked, [name]) == [(4,)])
    assert worker.terminate() == 0
    m.run("batch", "resume", name)
    if name == "released":
        stack.sql("SELECT draftmill.release_batch(%s)", [name], role=OPERATOR)
    m.set_footer(FOOTER)
    kill_rerun_at(m, edited)

    m.edit(edited, EDIT)
    as_if_running = (
        "UPDATE draftmill.queue SET parked_for = NULL, job_batch = NULL WHERE job_no = %s"
    )
    stack.sql(as_if_running, [m.numbers()[running]])
    with working(stack):
        wait_until(lambda: len(calls_of(running)) == 2)
        other.send(letter(other.name, review=True))
        wait_until(lambda: reviews.review_of(stack, other.name))
        other.approve(other.name)
        wait_until(lambda: released(other.name))
        assert not released(name) and not any(map(calls_of, parked))
        set_due(m, "now")
        wait_until(lambda: m.states()[edited] == "needs_approval")
        m.approve(edited)

    assert sorted(id for id, _ in released(name)) == ids
    assert all(text.endswith(FOOTER) for _, text in released(name))
    assert EDIT in dict(released(name))[edited]
    n_arms = "SELECT DISTINCT count(DISTINCT arm) FROM draftmill.job WHERE batch = %s GROUP BY id"
    assert stack.sql(n_arms, [name]) == [(1,)]


def test_a_text_is_kept_although_only_a_later_job_still_has_its_version(stack):
    m = Month(stack, "mixed")
    m.send(letter("mixed-review", review=True), letter("mixed-held"))
    m.work()
    m.set_footer("First")
    [(reason,)] = stack.sql("SELECT stop_reason FROM draftmill.v_review WHERE batch = 'mixed'")
    m.rerun("--reason", reason)
    with WebUI(stack, operators=["olga"]) as ui:
        edit_held(m, ui.person("olga"), "mixed-held")
    m.set_footer(FOOTER)
    n_calls = len(stack.model.ledger())
    m.rerun()
    m.work()
    assert len(stack.model.ledger()) == n_calls


def test_starting_from_scratch_keeps_the_edits_that_were_made_since(stack):
    m = Month(stack, "b")
    m.send(letter("b-before"), letter("b-held"), letter("b-review", review=True))
    m.work()
    with WebUI(stack, operators=["olga"]) as ui:
        edit_held(m, ui.person("olga"), "b-before")
        m.work()
        m.set_footer(FOOTER)
        kill_rerun_at(m, "b-held", "--from-scratch")
        edit_held(m, ui.person("olga"), "b-held")
    m.edit("b-review", EDIT)
    set_due(m, "now")
    m.work()
    outputs = m.outputs()
    assert len(outputs) == 3 and all(text.endswith(FOOTER) for text in outputs.values())
    assert {id for id, text in outputs.items() if EDIT in text} == {"b-held", "b-review"}


def test_a_later_rerun_takes_over_from_one_that_fails_and_a_cancel_ends_it(stack):
    m = Month(stack, "c")
    m.send(letter("c1"))
    m.work()
    m.set_footer("Retired")
    kill_rerun_at(m, "c1")
    stack.sql("SELECT draftmill.retire_profile(%s)", progress(m, "shas[1]"))
    set_due(m, "now")
    with working(stack):
        wait_until(lambda: events(stack.workers[-1], "rerun_failed"))
        m.run("batch", "release", "c", status=AGAIN)
        m.set_footer(FOOTER)
        assert m.rerun() == {"held": 1, "unchanged": 1}
    assert m.outputs()["c1"].endswith(FOOTER)

    m.set_footer("Canceled")
    kill_rerun_at(m, "c1")
    m.run("batch", "cancel", "c")
    set_due(m, "now")
    m.work()
    assert progress(m, "ended") == ["superseded", "finished", "canceled"]


def test_a_large_batch_gets_an_estimate_and_its_page_does_not_wait(stack):
    n_jobs = SAMPLE + CHUNK
    m = Month(stack, "d", standard_text=STANDARD)
    m.send(*(bare_letter(f"d{n}") for n in range(n_jobs)))
    m.work()
    m.set_footer(FOOTER)
    expected = {"held": n_jobs, "unchanged": n_jobs}
    assert m.rerun("--dry-run") == expected | {"dry_run": True, "sampled": SAMPLE}
    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        dialog = olga.get("/rerun?name=d")
        assert "1,000" in dialog.text_of("#estimate") and dialog.text_of("#approved")
        assert f"{CHUNK} of 1,200" in olga.follow(olga.post("/rerun", dialog)).text_of("#rerun")
    m.work()
    assert all(text.endswith(FOOTER) for text in m.outputs().values())
    assert progress(m, "counts")[0].items() >= expected.items()
