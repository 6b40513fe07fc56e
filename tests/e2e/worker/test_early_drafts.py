"""With `events: drafts`, a client gets the first draft, then the edits, then the outcome."""

import json

import pytest
import verify
from golden import golden
from jobs import drain, ends, events, job, send
from stack import HELD_MS, own_config, wait_until

LETTER = (
    "Dear Baker,\n\nYour Team plan is filed as R-{id}. You should have read our last message "
    "before asking again." + " We are here for you." * 80 + "\n\nKind regards,\nThe Customer Team"
)


@pytest.fixture
def stack(own_stack):
    own_stack.config = own_config(own_stack.folder)
    for name, more in (("customer-email", ""), ("customer-letter", "candidates: 2\n")):
        with open(f"{own_stack.folder}/config/profiles/{name}.yaml", "a") as file:
            file.write("events: drafts\n" + more)
    return own_stack


def email(id, scenario, **more):
    return job(id, scenario, profile="customer-email", **more)


def kinds(stack, id):
    """Considers only the first copy of each event, in topic order."""
    found = (json.loads(record.value) for record in stack.consume("draftmill.results"))
    return list({e["event_id"]: e["kind"] for e in found if e["job"]["id"] == id}.values())


def test_the_edits_turn_the_draft_into_the_text(stack):
    send(
        stack,
        email("clean", "clean"),
        email("ja", "tone", language="ja"),
        job("two", "tone"),
        email("whole", "missing"),
        email("none", "refused"),
        job("poor", draft="Dear Baker", limits={"max_total_tokens": 1}),
    )
    drain(stack)
    assert kinds(stack, "clean") == kinds(stack, "poor") == ["draft", "outcome"]
    assert kinds(stack, "none") == ["outcome"]
    for id in ("ja", "two", "whole"):
        assert kinds(stack, id) == ["draft", "edits", "outcome"], id
    verify.everything(stack)  # It applies the edits.
    stack.draftmill("verify", "--results")

    # The share of changed bytes counts only what differs.
    share = dict(
        stack.sql(
            "SELECT id, array[sum(n_changed), max(n_bytes)] "
            "FROM draftmill.draft JOIN draftmill.job USING (job_no) GROUP BY id"
        )
    )
    assert share["poor"] == [0, len("Dear Baker")] and share["clean"][0] == 0
    assert share["two"][0] == len("You should have read our last message before asking again")
    assert 0 < share["whole"][0] < share["whole"][1] / 4

    # `verify` misses no early event.
    stack.sql(
        "DELETE FROM draftmill.outbox WHERE kind = 'edits.1'; "
        "DELETE FROM draftmill.outbox_sent WHERE kind = 'edits.1'"
    )
    errors = json.loads(stack.draftmill("verify", "--json", "--results", check=False).stdout)[
        "errors"
    ]
    golden("\n".join(sorted({error["what"] for error in errors})))


@pytest.mark.parametrize("has_ended", [False, True])
def test_the_order_holds_when_another_worker_has_the_earlier_events(stack, has_ended):
    id = f"split-{has_ended}"

    def queue():
        return {what for what, in stack.sql("SELECT kind FROM draftmill.queue")}

    # The first worker's producer refuses the long draft. The short edits must not overtake it.
    first = stack.start_worker(env={"DRAFTMILL_KAFKA_OPTIONS_MESSAGE_MAX_BYTES": "1500"})
    stack.model.control(latency_ms=0 if has_ended else HELD_MS)
    send(stack, job(id, "tone", draft=LETTER.format(id=id)))
    wait_until(lambda: {"draft", "outcome" if has_ended else "run"} <= queue())
    n_refused = len(events(first, "event_rejected"))
    wait_until(lambda: len(events(first, "event_rejected")) > n_refused)
    first.kill()
    assert kinds(stack, id) == []
    stack.sql("UPDATE draftmill.queue SET worker_id = -1 WHERE kind IN ('draft', 'edits.1')")
    stack.bury(first)
    stack.model.control(latency_ms=0)
    second = stack.start_worker()
    wait_until(lambda: id in ends(stack) and "outcome" not in queue())
    assert second.terminate() == 0
    assert kinds(stack, id) == ["draft", "edits", "outcome"]
