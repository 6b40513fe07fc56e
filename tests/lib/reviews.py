"""reviews - decides reviews by SQL, as a reviewer's tool does."""
import collections
import json
import uuid

from patience import wait_until

Answer = collections.namedtuple("Answer", "decision_id state reason detail")
Review = collections.namedtuple("Review", "job_no draft_sha256 text fields")
REVIEWER = "draftmill_reviewer"


def set_undo_seconds(stack, seconds):
    """For the decisions from now on. None: as the profiles say."""
    stack.sql("DELETE FROM draftmill.undo_window; "
              "INSERT INTO draftmill.undo_window SELECT %(s)s WHERE %(s)s::int IS NOT NULL",
              {"s": seconds})


def review_of(stack, id):
    """The open review of the job with this id, or None."""
    found = stack.sql("SELECT job_no, draft_sha256, text, fields FROM draftmill.v_review WHERE id = %s",
                      [id], role=REVIEWER)
    assert len(found) <= 1, f"{id} has two open reviews"
    return Review(*found[0]) if found else None


def call(stack, function, role, **given):
    names = ", ".join(f"{name} => %({name})s" for name in given)
    query = f"SELECT decision_id, state, reason, detail FROM draftmill.{function}({names})"
    return Answer(*stack.sql(query, given, role=role)[0])


def decide(stack, review, verdict, role=REVIEWER, **more):
    """`more` are further arguments of draftmill.decide()."""
    if "fields" in more:
        more["fields"] = json.dumps(more["fields"])
    return call(stack, "decide", role, job_no=review.job_no, verdict=verdict, draft_sha256=review.draft_sha256, **more)


def undo(stack, decision_id, role=REVIEWER, **more):
    return call(stack, "undo", role, decision_id=decision_id, **more)


def state_of(stack, decision_id):
    """(state, reason), or None for an unknown id."""
    found = stack.sql("SELECT state, reason FROM draftmill.v_decision WHERE decision_id = %s",
                      [decision_id], role=REVIEWER)
    return found[0] if found else None


def message(review, verdict, **more):
    """A decision for the topic."""
    return {"decision_id": str(uuid.uuid4()), "job_no": str(review.job_no), "draft_sha256": review.draft_sha256,
            "verdict": verdict, "reviewer": "Tom", **more}


def wait_settled(stack):
    """Until no decision is pending, no review is due, and all events are on their topics."""
    wait_until(lambda: not stack.sql(
        "SELECT FROM draftmill.open_review WHERE state <> 'open' UNION ALL SELECT FROM draftmill.queue "
        "UNION ALL SELECT FROM draftmill.due_reviews(1)"), every_s=0.1, what="the end of the reviews")
