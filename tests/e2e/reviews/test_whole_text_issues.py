"""An issue that quotes nothing has an empty snippet in the `opened` event, also when inherited."""

import json

from fixes import Month
from gateway import Gateway
from invoices import mailing_stack
from jobs import drain
from loop.test_objection_display import DRAFT

VARIABLES = dict(
    customer="Zoë Baker", plan="Team", reference="ORCHID", portal="https://example.com", tier="gold"
)


def criticize(request, response):
    response["choices"][0]["message"]["content"] = "It is too curt."


def test_a_critique_in_plain_text_matches_the_schema():
    with mailing_stack() as stack, Gateway(stack.model.url, rewrite=criticize) as gateway:
        stack.settings["DRAFTMILL_PROVIDERS_OPENAI_BASE_URL"] = f"{gateway.url}/v1"
        batch = Month(stack, "whole", critique="text")
        job = dict(id="whole", draft=DRAFT, variables=VARIABLES, limits={"max_refinements": 0})
        batch.send(job)
        drain(stack)
        batch.send(job | {"variables": VARIABLES | {"portal": "https://example.com/new"}})
        drain(stack)
        events = [json.loads(record.value) for record in stack.consume("draftmill.review")]

    first, kept = (event["critiques"][0] for event in events if event["kind"] == "opened")
    assert "from_job_no" in kept
    assert first["issues"][0]["snippet"] == kept["issues"][0]["snippet"] == ""
