"""A worker repairs a draft that fails a hard check before it pays for a critique."""

import json

import pytest
import verify
from golden import golden
from jobs import QUICK_GROUP, QUICK_MODEL, drain, ends, job, send
from stack import Stack, own_config
from ui import WebUI

# In the scenario "echo", each draft has this phrase, and the refiner changes nothing.
CHECKS = [{"name": "reproach", "type": "forbidden", "terms": ["should have read"]}]


@pytest.fixture(scope="module")
def stack():
    with Stack() as stack:
        stack.config = own_config(stack.folder)
        with open(f"{stack.folder}/config/profiles/customer-letter.yaml", "a") as file:
            file.write("events: drafts\n")
        stack.settings.update(QUICK_GROUP)
        stack.create_database()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        stack.model.control("echo", count=2)  # the first draft and its repair
        for id, scenario in (("fresh", "clean"), ("spent", "echo")):
            send(stack, job(id, scenario, checks=CHECKS))
            drain(stack)
        yield stack


def roles(stack, id):
    return [line["role"] for line in stack.model.ledger() if line["reference"] == f"R-{id}"]


def test_a_fresh_draft_follows_a_discarded_repair(stack):
    assert ends(stack, "fresh") == {"fresh": ("passed", "no_issues")}
    assert roles(stack, "fresh") == ["generator", "refiner", "generator", "critic"]
    assert stack.sql(
        "SELECT origin FROM draftmill.draft JOIN draftmill.job USING (job_no) "
        "WHERE id = 'fresh' ORDER BY draft_no"
    ) == [("generated",), ("regenerated",)]
    golden(stack.draftmill("show", "fresh").stdout.split("\n\n")[-2])  # the history


def test_a_job_whose_repairs_run_out_is_escalated_without_a_critique(stack):
    assert ends(stack, "spent") == {"spent": ("escalated", "checks_failed")}
    assert roles(stack, "spent") == ["generator", "refiner", "generator"]
    published = (json.loads(record.value) for record in stack.consume("draftmill.results"))
    outcome = next(
        event for event in published if (event["job"]["id"], event["kind"]) == ("spent", "outcome")
    )
    assert "score" not in outcome
    golden(outcome["reason"])  # the repairs changed nothing, so it suggests no more
    told = stack.draftmill("show", "spent").stdout
    assert f"because {outcome['reason']}" in " ".join(told.split())
    golden(told.split("\n\n")[-2])
    with WebUI(stack) as ui:
        page = ui.person("ana").get("/review")
    golden(page.text_of(".first"))


def test_the_audit_trail_and_the_events_verify(stack):
    verify.everything(stack)
    stack.draftmill("verify", "--results")
