"""replay - answers a job's first call with a recorded critique, and forwards its other calls.

Each job has its own tape at a recorder for each provider. The recorder makes the connections, so a
provider's `ca_file`, `client_cert` and `proxy` do not apply."""

import json
import os
import re
import sys

import yaml
from recorder import Recorder

CATEGORIES = ["fact", "instruction", "grammar", "spelling", "tone", "clarity"]
BASE_URLS = {
    "openai": "https://api.openai.com/v1",
    "gemini": "https://generativelanguage.googleapis.com/v1beta",
    "anthropic": "https://api.anthropic.com/v1",
}


def text_in(value, key=None):
    """Joins the texts of a request or a response, in the format of any API."""
    if isinstance(value, dict):
        return "".join(text_in(member, name) for name, member in value.items())
    if isinstance(value, list):
        return "".join(map(text_in, value))
    return value if isinstance(value, str) and key in ("content", "text") else ""


def response_with(text, api):
    """It claims one token each way, because a response without usage costs its whole reserve."""
    return {
        "openai": {
            "choices": [{"message": {"content": text}, "finish_reason": "stop"}],
            "usage": {"prompt_tokens": 1, "completion_tokens": 1},
        },
        "gemini": {
            "candidates": [{"content": {"parts": [{"text": text}]}, "finishReason": "STOP"}],
            "usageMetadata": {"promptTokenCount": 1, "candidatesTokenCount": 1},
        },
        "anthropic": {
            "content": [{"type": "text", "text": text}],
            "stop_reason": "end_turn",
            "usage": {"input_tokens": 1, "output_tokens": 1},
        },
    }[api]


def rulings_in(call):
    """Returns the rulings of a call, each with the words of its passage."""
    passages = dict(re.findall(r'^passage (\d+): "(.*)"', text_in(call.request), re.M))
    response = text_in(call.response)
    try:
        critique, _ = json.JSONDecoder().raw_decode(response, response.index("{"))
        rulings = critique["rulings"]
        if rulings and not passages:
            print("A critique has rulings, but its prompt lists no passages.", file=sys.stderr)
        return [
            {
                "text": passages[str(ruling["passage"])],
                "reason": ruling["reason"],
                "can_stand": ruling["can_stand"],
            }
            for ruling in rulings
        ]
    except (ValueError, KeyError, TypeError):  # no critique with rulings, or an invalid one
        return []


class Proxy:
    """Stands between draftmill and the providers of two models. `folder` gets their responses."""

    def __init__(self, settings_file, critic, refiner, folder):
        self.settings = yaml.safe_load(settings_file.read_bytes())
        self.models, self.recorders = {critic, refiner}, {}
        self.critic_provider = self.setting("models", critic, "provider")
        self.critic_api = self.setting("models", critic, "api") or "openai"
        for model in self.models:
            provider = self.setting("models", model, "provider")
            if not provider:
                sys.exit(f"{settings_file} has no model {model}")
            if provider not in self.recorders:
                self.recorders[provider] = Recorder(self.base_url(provider, model), folder)

    def setting(self, section, name, key):
        variable = f"DRAFTMILL_{section}_{name}_{key}".upper().replace("-", "_")
        return os.getenv(variable) or (self.settings.get(section, {}).get(name) or {}).get(key)

    def base_url(self, provider, model):
        return (
            self.setting("providers", provider, "base_url")
            or (provider == "openai" and os.getenv("OPENAI_BASE_URL"))
            or BASE_URLS[self.setting("models", model, "api") or "openai"]
        )


class Replay:
    """The calls of one job, which `try` sends here if it is given `flags`."""

    def __init__(self, proxy, text):
        self.text, self.api = text, proxy.critic_api
        tapes = {name: recorder.new_tape() for name, recorder in proxy.recorders.items()}
        self.flags = [f"--providers.{name}.base_url={tape.url}" for name, tape in tapes.items()]
        self.flags += [f"--models.{name}.stream=false" for name in proxy.models]
        self.tape = tapes[proxy.critic_provider]
        self.tape.answer_next = self.critique

    def critique(self, request):
        critique = {
            "nonce": text_in(request).rpartition("nonce: ")[2][:12],
            "ratings": {**dict.fromkeys(CATEGORIES, "ok"), "fact": "issue"},
            "issues": self.text.issues,
            "reasons": "Some statements do not follow from the source.",
            "score": 50,
            "verdict": "fail",
        }
        return response_with(json.dumps(critique), self.api)

    def rulings(self):
        return [ruling for call in self.tape.calls for ruling in rulings_in(call)]
