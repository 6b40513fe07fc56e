"""Calls through a gateway that times out, streams, cuts prompts or substitutes models."""
import contextlib

import pytest
import verify
from gateway import Gateway
from jobs import drain, ends, job, send
from test_vendors import PROVIDERS, reach, served, write


@contextlib.contextmanager
def behind_gateway(provider, **habits):
    with served(provider) as stack, Gateway(stack.model.url, **habits) as gateway:
        stack.settings.update(reach(provider, gateway))
        yield stack


def streaming(provider):
    suffix = "" if provider == "openai" else f"-{provider}"
    return [f"--models.{name}{suffix}.stream=true" for name in ("drafting", "critiquing")]


@pytest.mark.parametrize("provider", PROVIDERS)
def test_a_streamed_call_survives_an_idle_timeout(provider):
    with behind_gateway(provider, call_s=0.5, idle_s=0.2) as stack:
        stack.settings["TEST_SPEEDUP"] = "100"
        assert write(stack)[0]["stop_reason"] == "request_failed"
        streamed, calls = write(stack, *streaming(provider))
        assert (streamed["outcome"], calls) == ("passed", 2)
        stack.settings.update(reach(provider, stack.model))
        plain, _ = write(stack)
    for member in ("text", "usage", "cost_usd"):
        assert streamed[member] == plain[member]


@pytest.mark.parametrize("provider", PROVIDERS)
def test_a_stream_without_its_last_event_is_no_draft(provider):
    with behind_gateway(provider, n_cut=99) as stack:
        stack.settings["TEST_SPEEDUP"] = "100"
        event, _ = write(stack, *streaming(provider))
    assert (event["stop_reason"], event.get("text")) == ("request_failed", None)


def test_streamed_responses_are_stored_and_replayed(stack):
    with Gateway(stack.model.url) as gateway:
        send(stack, job("streamed-1", "tone"))
        drain(stack, *streaming("openai"), env={"DRAFTMILL_PROVIDERS_OPENAI_BASE_URL": f"{gateway.url}/v1"})
    assert ends(stack, "streamed-") == {"streamed-1": ("passed", "no_issues")}
    verify.everything(stack)
