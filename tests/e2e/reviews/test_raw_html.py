"""A draft with raw HTML is stored and reviewed, but only a text without it is released."""

import json
import pathlib

import verify
from jobs import drain, ends, job, send
from reviews import decide, message, review_of, set_undo_seconds, state_of
from stack import own_config
from ui import WebUI

PROFILE = """
task: Describe the depot.
format: markdown
events: drafts
models: {generator: drafting, critic: critiquing}
limits: {max_cost_usd: 1, max_repairs: 0}
"""
TAG = "<img src=x onerror=hit()>"
DRAFT = f"The depot is open{TAG}and staffed. It has a ramp."


def test_no_decision_releases_raw_html(own_stack):
    stack = own_stack
    stack.config = own_config(stack.folder)
    pathlib.Path(stack.config).with_name("profiles").joinpath("depot.yaml").write_text(PROFILE)
    set_undo_seconds(stack, 0)
    send(stack, job("depot", profile="depot", draft=DRAFT))
    drain(stack)
    assert ends(stack) == {"depot": ("escalated", "checks_failed")}

    review = review_of(stack, "depot")
    with WebUI(stack) as ui:
        page = ui.person("ana").get(f"/review/{review.job_no}")
        assert TAG in "".join(page.texts_of("mark")) and TAG not in page.html
    assert decide(stack, review, "approve").reason == "failed_check"
    assert decide(stack, review, "approve", override=["raw_html"]).reason == "override_forbidden"

    edit = message(review, "edit", text="It is open<br>and staffed.")
    stack.produce("draftmill.decisions", json.dumps(edit))
    drain(stack)
    assert state_of(stack, edit["decision_id"]) == ("refused", "invalid")

    decide(stack, review, "edit", text="It is open and staffed.")
    drain(stack)
    assert stack.sql("SELECT text FROM draftmill.v_output") == [("It is open and staffed.",)]
    early = json.loads(stack.consume("draftmill.results")[0].value)
    assert early["content_omitted"] and "draft" not in early
    verify.everything(stack)
