"""A worker releases nothing that comes from a cut prompt, and no draft that breaks off."""

import json

import verify
from gateway import Gateway
from jobs import drain, ends, job, number_of, send
from ui import WebUI

WRITER, CUT = "gpt-6.2-sol", "We renamed the plan to "
TOO_LARGE = json.dumps({"error": {"code": "context_length_exceeded", "message": "Too long."}})


def is_padded(request):
    return "pad pad pad" in json.dumps(request)


def counting(plain, padded):
    """Returns a rewrite that sets the generator's count of input tokens."""

    def rewrite(request, response):
        if request["model"] == WRITER:
            n_read = padded if is_padded(request) else plain
            response["usage"] = {"prompt_tokens": n_read, "completion_tokens": 100}

    return rewrite


def run(stack, id, **habits):
    """Runs a job behind a gateway, and returns the role and the rejection of each call."""
    with Gateway(stack.model.url, **habits) as gateway:
        send(stack, job(id, batch=id))
        drain(stack, env={"DRAFTMILL_PROVIDERS_OPENAI_BASE_URL": f"{gateway.url}/v1"})
    verify.check_trail(stack, verify.Trail(stack), errors := verify.Errors())
    assert not errors
    stack.draftmill("verify")
    return stack.sql(
        "SELECT role, rejected FROM draftmill.v_call WHERE job_no = %s ORDER BY call_no",
        [number_of(stack, id)],
    )


def test_an_honest_prompt_of_2048_tokens_costs_one_more_call(stack):
    calls = run(stack, "honest", rewrite=counting(2048, 3260))

    assert calls == [("generator", "prompt_suspect"), ("generator", None), ("critic", None)]
    assert ends(stack, "honest") == {"honest": ("passed", "no_issues")}


def test_a_server_may_refuse_the_padding(stack):
    def refuse(body, is_probe):
        return b"pad pad pad" in body and (400, {}, TOO_LARGE)

    calls = run(stack, "narrow", rewrite=counting(2048, 0), refuse=refuse)

    assert [role for role, _ in calls] == ["generator"] * 3 + ["critic"]
    assert ends(stack, "narrow") == {"narrow": ("passed", "no_issues")}


def test_the_same_count_for_a_longer_prompt_escalates_the_job(stack):
    calls = run(stack, "window", rewrite=counting(4096, 4096))

    assert calls == [("generator", "prompt_suspect"), ("generator", "prompt_truncated")]
    assert ends(stack, "window") == {"window": ("escalated", "truncated")}
    assert "read only 4096 tokens" in stack.draftmill("show", "window").stdout


def test_a_draft_that_breaks_off_twice_is_reviewed_and_no_rerun_keeps_it(stack):
    def cut(request, response):
        message = response["choices"][0]["message"]
        message["content"] = json.dumps(json.loads(message["content"]) | {"text": CUT})

    assert run(stack, "quote", rewrite=cut) == [("generator", "cut_string")] * 2
    assert ends(stack, "quote") == {"quote": ("escalated", "response_invalid")}
    with WebUI(stack, operators=["Ann"]) as ui:
        ann, number = ui.person("Ann"), number_of(stack, "quote")
        review, trail = ann.get(f"/review/{number}"), ann.get(f"/job?no={number}")
    assert CUT.strip() in review.text and "text breaks off" in review.text_of("#rejected-response")
    assert trail.text.count("text breaks off") == 2

    stack.draftmill("rerun", "--reason", "response_invalid", "--batch", "quote")
    drain(stack)
    assert stack.sql(
        "SELECT origin FROM draftmill.draft JOIN draftmill.job USING (job_no) "
        "WHERE id = 'quote' AND revision = 1"
    ) == [("generated",)]
