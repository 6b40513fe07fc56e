"""reviews - decides reviews through SQL, as a third-party review tool would."""

import collections
import json
import re
import uuid

from jobs import n_left
from patience import BACKING_OFF, wait_until

Answer = collections.namedtuple("Answer", "decision_id state reason detail")
Review = collections.namedtuple("Review", "job_no draft_sha256 text fields")
REVIEWER = "draftmill_reviewer"


def set_undo_seconds(stack, seconds):
    """Sets the undo window for future decisions. None restores the profiles' setting."""
    stack.sql(
        (
            "DELETE FROM draftmill.undo_window; "
            "INSERT INTO draftmill.undo_window SELECT %(s)s WHERE %(s)s::int IS NOT NULL"
        ),
        {"s": seconds},
    )


def review_of(stack, id):
    """Returns the open review of the job with this ID, or None."""
    found = stack.sql(
        "SELECT job_no, draft_sha256, text, fields FROM draftmill.v_review WHERE id = %s",
        [id],
        role=REVIEWER,
    )
    assert len(found) <= 1, f"{id} has two open reviews"
    return Review(*found[0]) if found else None


def call(stack, function, role, **given):
    names = ", ".join(f"{name} => %({name})s" for name in given)
    query = f"SELECT decision_id, state, reason, detail FROM draftmill.{function}({names})"
    return Answer(*stack.sql(query, given, role=role)[0])


def decide(stack, review, verdict, role=REVIEWER, **more):
    """Calls draftmill.decide(), passing `more` as additional arguments."""
    if "fields" in more:
        more["fields"] = json.dumps(more["fields"])
    return call(
        stack,
        "decide",
        role,
        job_no=review.job_no,
        verdict=verdict,
        draft_sha256=review.draft_sha256,
        **more,
    )


def undo(stack, decision_id, role=REVIEWER, **more):
    return call(stack, "undo", role, decision_id=decision_id, **more)


def state_of(stack, decision_id):
    """Returns (state, reason), or None for an unknown ID."""
    found = stack.sql(
        "SELECT state, reason FROM draftmill.v_decision WHERE decision_id = %s",
        [decision_id],
        role=REVIEWER,
    )
    return found[0] if found else None


def refused_words(stack, decision_id, text):
    """Returns the word at each place of an edit's text that its refusal names."""
    query = "SELECT detail FROM draftmill.v_decision WHERE decision_id = %s"
    places = re.findall(r"text, line (\d+), column (\d+)", stack.sql(query, [decision_id])[0][0])
    lines = text.split("\n")
    return [lines[int(line) - 1][int(column) - 1 :].split(" ")[0] for line, column in places]


def message(review, verdict, **more):
    """Returns a message for the decisions topic."""
    return {
        "decision_id": str(uuid.uuid4()),
        "job_no": str(review.job_no),
        "draft_sha256": review.draft_sha256,
        "verdict": verdict,
        "reviewer": "Tom",
        **more,
    }


def wait_settled(stack):
    """Waits until no decision is pending, no review has to be closed, and all events
    are published."""
    wait_until(
        lambda: not stack.sql("SELECT FROM draftmill.open_review WHERE state <> 'open'")
        and not n_left(stack),
        every_s=BACKING_OFF,
        what="the end of the reviews",
    )


def pass_spot_check(stack, batch):
    """Gives every output of the batch's sample a 5, as a reviewer would in the web UI."""
    stack.sql(
        (
            "SELECT draftmill.add_score(job_no, gen_random_uuid(), 'Ana', 5, NULL) FROM"
            " draftmill.v_spot_check_sample WHERE batch = %s AND state = 'unscored'"
        ),
        [batch],
        role="draftmill_reviewer",
    )
