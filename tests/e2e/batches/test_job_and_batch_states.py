"""The commands, the pages and the views agree on every state of a job and of a batch."""

import html
import json
import pathlib
import re

import pytest
from jobs import QUICK_GROUP, QUICK_MODEL, count, job, number_of, send, wait_ended
from reviews import decide, review_of, set_undo_seconds, wait_settled
from stack import ROOT, Stack, wait_until
from ui import BODY, WebUI, email

# For each state of `show --json`: its state in v_job_status, which is None if that and the list of
# jobs leave the job out, and the state that people are shown. A job of that ID is in the state.
JOBS = {
    "running": ("running", "running"),
    "parked": ("running", "parked"),
    "needs_review": ("needs_review", "needs_review"),
    "pending": ("needs_review", "needs_review"),
    "defect": ("needs_review", "needs_review"),
    "held": ("held", "held"),
    "blocked": ("held", "held"),
    "released": ("released", "released"),
    "approved": ("released", "released"),
    "edited": ("released", "released"),
    "withdrawn": ("withdrawn", "withdrawn"),
    "rejected": ("rejected", "rejected"),
    "closed": ("closed", "closed"),
    "failed": ("failed", "failed"),
    "canceled": ("failed", "canceled"),
    "superseded": (None, "replaced"),
    "revised": (None, "replaced"),
    "replaced": (None, "replaced"),
    "evaluated": (None, "evaluated"),
}
# For each status: its state in v_batch. A batch of that name has the status.
BATCHES = {
    "paused": "paused",
    "canceled": "canceled",
    **dict.fromkeys(
        [
            "incomplete",
            "running",
            "empty",
            "evaluation",
            "held",
            "finished",
            "releasing",
            "released",
        ],
        "running",
    ),
}


def words_for(file, table):
    names = json.loads(pathlib.Path(ROOT, "src/ui/translations", file).read_text(encoding="utf-8"))[
        table
    ]
    return {state: english for state, (english, _) in names.items()}


def badge(page, after):
    return html.unescape(
        re.search(re.escape(after) + r'.*?<span class="badge[^>]*>(.*?)</span>', page.html, re.S)[1]
    )


def finish_jobs(stack):
    """Brings about the states that need a worker."""
    # PostgreSQL rejects this job's draft, so the job is poison.
    stack.sql("ALTER TABLE draftmill.draft ADD CHECK (1 / (strpos(body, 'R-failed') = 0)::int = 1)")
    stack.sql(
        "SELECT draftmill.change_batch('canceled', 'canceled'), draftmill.change_batch('paused',"
        " 'paused'), draftmill.change_batch('empty')"
    )
    worker = stack.start_worker()
    jobs = [
        job("released", batch="finished"),
        job("withdrawn"),
        job("failed"),
        job("canceled", batch="canceled"),
        job("edited", profile="customer-email", **email()),
        *(
            job(id, stakes="high")
            for id in ("needs_review", "pending", "approved", "rejected", "revised")
        ),
        *(job(id, stakes="high", batch=f"to-be-{id}") for id in ("closed", "replaced")),
        *(job(id, hold=True, batch=id) for id in ("held", "blocked", "defect", "releasing")),
        job("was-held", hold=True, batch="released"),
    ]
    send(stack, *jobs, job("superseded", revision=2))
    wait_ended(stack, *(one["id"] for one in jobs), "superseded")

    set_undo_seconds(stack, 0)
    decide(stack, review_of(stack, "approved"), "approve")
    decide(
        stack, review_of(stack, "edited"), "edit", fields={"subject": "Your new plan", "body": BODY}
    )
    decide(stack, review_of(stack, "rejected"), "reject")
    decide(stack, review_of(stack, "revised"), "revise", note="Be warmer.")
    stack.sql(
        (
            "SELECT draftmill.withdraw(%s), draftmill.change_batch('to-be-closed', 'canceled'), "
            "draftmill.release_batch('released')"
        ),
        [number_of(stack, "withdrawn")],
    )
    words = "--batch", "to-be-replaced", "--reason", "high_stakes", "--from-scratch"
    stack.draftmill("rerun", *words)
    stack.draftmill("eval", "--baseline", "finished", "--profile", "customer-letter", check=False)
    send(stack, job("superseded"))
    wait_until(
        lambda: count(stack, "outcome WHERE stop_reason = 'superseded'")
        and not review_of(stack, "closed")
        and not count(stack, "output_queue WHERE batch = 'released'")
    )
    wait_settled(stack)

    stack.model.control(latency_ms=600_000)
    send(stack, job("running", batch="running"), job("parked", batch="paused"))
    wait_until(
        lambda: count(stack, "queue WHERE kind = 'run'") == 2
        and count(stack, "queue WHERE parked_for = 'pause'")
    )
    worker.kill()


def act_without_a_worker(stack):
    """Brings about the states that a worker would end at once."""
    set_undo_seconds(stack, 3600)
    decide(stack, review_of(stack, "pending"), "reject")
    stack.sql(
        "SELECT draftmill.start_spot_check('defect'), draftmill.change_batch('blocked',"
        " 'canceled'), draftmill.release_batch('releasing')"
    )
    stack.sql(
        "SELECT draftmill.add_score(%s, gen_random_uuid(), 'Ana', 2, 'Wrong plan.')",
        [number_of(stack, "defect")],
    )
    stack.draftmill(
        "submit",
        "--profile",
        "customer-letter",
        "--batch",
        "incomplete",
        "-",
        input=json.dumps(job("lost")),
    )
    stack.sql(
        "UPDATE draftmill.submission SET sent_at = NULL, lease_until = now() WHERE batch ="
        " 'incomplete'"
    )


@pytest.fixture(scope="module")
def stack():
    with Stack() as stack:
        stack.settings.update(QUICK_GROUP)
        stack.create_database()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        finish_jobs(stack)
        act_without_a_worker(stack)
        yield stack


@pytest.fixture(scope="module")
def olga(stack):
    with WebUI(stack, operators=["olga"]) as ui:
        yield ui.person("olga")


@pytest.fixture(scope="module")
def lists(olga):
    """The list of jobs under each filter."""
    return {
        value: olga.get(f"/jobs?status={value}")
        for value in {shown for public, shown in JOBS.values() if public}
    }


def test_pages_and_commands_have_the_same_twelve_states(stack):
    names = words_for("common.json", "job_states")
    source = pathlib.Path(ROOT, "src/tools/show/status.c").read_text()
    in_commands = dict(re.findall(r'{STR\("(\w+)"\), \w+, "\*(.*?)\*"', source))
    assert len(names) <= 12 and in_commands == {state: names[state].lower() for state in names}
    shown = stack.sql("SELECT draftmill.exact_state(job_no), state FROM draftmill.v_job_state")
    assert set(shown) == {(exact, state) for exact, (_, state) in JOBS.items()}
    assert {state for _, state in shown} == names.keys()


def test_every_status_that_has_a_name_is_tested():
    assert words_for("batch.json", "batch_states").keys() == BATCHES.keys()


@pytest.mark.parametrize("state", JOBS)
def test_a_job_has_the_same_state_everywhere(stack, olga, lists, state):
    condition = {
        "evaluated": "baseline_no IS NOT NULL",
        "superseded": "id = 'superseded' AND revision = 0",
    }
    [(no,)] = stack.sql(
        f"SELECT min(job_no) FROM draftmill.job WHERE {condition.get(state, f'id = {state!r}')}"
    )
    public_state, shown = JOBS[state]
    listed_under = public_state and shown
    words = words_for("common.json", "job_states")[shown]

    assert json.loads(stack.draftmill("show", "--json", str(no)).stdout)["status"]["state"] == state
    headline = stack.draftmill("show", str(no)).stdout.splitlines()[0]
    assert headline.split(": ", 1)[1].startswith(words.lower())
    assert badge(olga.get(f"/job?no={no}"), after="<h1>") == words

    assert stack.sql("SELECT state FROM draftmill.v_job_status WHERE job_no = %s", [no]) == (
        [(public_state,)] if public_state else []
    )
    link = f'href="/job?no={no}"'
    assert {value for value, page in lists.items() if link in page.html} == {listed_under} - {None}
    if listed_under:
        assert badge(lists[listed_under], after=link) == words


def test_the_public_view_does_not_compute_the_finer_state(stack):
    """That takes several lookups for each job, and the view is read for a million at a time."""

    def plan(query):
        return "".join(line for (line,) in stack.sql(f"EXPLAIN VERBOSE {query}"))

    assert "parked_for" in plan("SELECT state FROM draftmill.v_job_state")
    assert "parked_for" not in plan("SELECT * FROM draftmill.v_job_status")


@pytest.fixture(scope="module")
def listings(stack):
    """What `draftmill batch` prints, as JSON and as text."""
    return json.loads(stack.draftmill("batch", "--json").stdout), stack.draftmill("batch").stdout


@pytest.mark.parametrize("status", BATCHES)
def test_a_batch_has_the_same_status_everywhere(stack, olga, listings, status):
    batches, table = listings
    name = (
        stack.sql("SELECT batch FROM draftmill.evaluation")[0][0]
        if status == "evaluation"
        else status
    )
    words = words_for("batch.json", "batch_states")[status]

    [listed] = [one for one in batches if one["batch"] == name]
    assert (listed["status"], listed["state"]) == (status, BATCHES[status])
    assert stack.sql("SELECT state FROM draftmill.v_batch WHERE batch = %s", [name]) == [
        (BATCHES[status],)
    ]
    assert re.search(rf"^{words.lower()} +\d.*  {re.escape(name)}$", table, re.M)
    assert badge(olga.get(f"/batch?name={name}"), after="<h1") == words
    assert badge(olga.get(f"/batches?from={name}"), after="<tbody") == words
