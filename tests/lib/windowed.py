"""windowed - models that enforce a context window, and long sources with known facts in them."""

import collections
import json
import pathlib
import random
import re
import threading

import stand_in

Request = collections.namedtuple("Request", "role model user was_refused")
WORDS = "harbor ledger orchard quiet lantern timber meadow copper window garden river stone".split()
FACT = re.compile(r"The warden of \w+ is \w+\.")
FREE = [{"valid_from": "2020-01-01", "input_usd_per_mtok": 0, "output_usd_per_mtok": 0}]


def long_text(n_pages, facts):
    """Returns pages of about 2 kB as pdftotext writes them. `facts` has a sentence for some."""
    chance = random.Random(n_pages)

    def paragraph():
        sentences = (" ".join(chance.choices(WORDS, k=12)).capitalize() for _ in range(5))
        return ". ".join(sentences) + "."

    def page(no):
        parts = [
            f"{no}.1 Matters of {chance.choice(WORDS)}",
            *(paragraph() for _ in range(5)),
        ]
        parts[3] += f" {facts[no]}" if no in facts else ""
        return "\n\n".join(parts) + "\n\f"

    return "".join(page(no) for no in range(1, n_pages + 1))


def job_of_size(id, n_bytes, fact="The warden of Alder is Moss.", **members):
    """Returns a job message of exactly `n_bytes` for the profile `long`. The fact is at its end."""

    def message(text):
        sources = [{"id": "S1", "text": f"{text}\n\n{fact}"}]
        job = {"id": id, "profile": "long", "sources": sources, **members}
        return json.dumps(job, separators=(",", ":"))

    pages = long_text(20, {})
    room = n_bytes - len(message(""))
    n_times, n_left = divmod(room, len(json.dumps(pages)) - len('""'))
    return message(pages * n_times + ("Stone. " * n_left)[:n_left])


def passages(user):
    """Returns the numbered passages of a reader's prompt."""
    found = re.findall(r"^\[#(\d+)\] (.*?)(?=^\[#\d+\] |>>>)", user, re.M | re.S)
    return {int(no): text for no, text in found}


def choose_facts(user):
    return {"passages": [no for no, text in passages(user).items() if FACT.search(text)]}


def state_facts(user):
    return {"text": " ".join(FACT.findall(user)) or "Nothing is known."}


class Handler(stand_in.Handler):
    """Counts four bytes as a token, and the output cap in full."""

    def respond(self, request, prompt, schema):
        models, members = self.server.models, schema["properties"]
        user = stand_in.text_of(request["messages"][-1]["content"])
        role = "reader" if "passages" in members else "critic" if "score" in members else "writer"
        n_in, window = stand_in.count_tokens(len(prompt.encode())), models.windows[request["model"]]
        is_refused = n_in + request["max_completion_tokens"] > window
        if models.cuts_prompts:
            n_in, is_refused = min(n_in, window), False
        if "This is a connection test." in prompt:
            answer = {}
        else:
            models.requests.append(Request(role, request["model"], user, is_refused))
            if is_refused:
                message = f"This model's maximum context length is {window} tokens."
                return 400, json.dumps({"error": {"message": message}})
            answer = (
                models.critic(prompt, schema) if role == "critic" else getattr(models, role)(user)
            )
        content = json.dumps({"nonce": prompt.split()[-1], **answer}, ensure_ascii=False)
        response = {
            "model": request["model"],
            "choices": [{"message": {"content": content}, "finish_reason": "stop"}],
            "usage": {"prompt_tokens": n_in, "completion_tokens": len(content) // 4},
        }
        return 200, json.dumps(response)


class Models:
    """The models `large` and `cheap`. `reader` and `writer` get a user message, and return all of
    a response but its nonce."""

    def __init__(self):
        self.server = stand_in.Server(("127.0.0.1", 0), Handler)
        self.server.models = self
        self.url = f"http://127.0.0.1:{self.server.server_port}/v1"
        self.reset()
        threading.Thread(target=self.server.serve_forever, args=[0.01], daemon=True).start()

    def reset(self, large=8000, cheap=8000):
        self.windows, self.requests = {"large": large, "cheap": cheap}, []
        self.cuts_prompts = False
        self.reader, self.writer, self.critic = (
            choose_facts,
            state_facts,
            stand_in.critique,
        )

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()

    def answered(self, role):
        return [r for r in self.requests if r.role == role and not r.was_refused]

    def write_project(self, folder, knows_windows=True, **keys):
        """Writes the settings and the profile `long`, and returns the settings' path."""
        folder = pathlib.Path(folder)
        models = {
            name: {
                "id": name,
                "provider": "own",
                "thinking": "none",
                "prices": [{**FREE[0], "input_usd_per_mtok": 2 if name == "large" else 0.1}],
                **({"context_tokens": window} if knows_windows else {}),
            }
            for name, window in self.windows.items()
        }
        providers = {"own": {"key": "env:OPENAI_API_KEY", "base_url": self.url}}
        profile = {
            "task": "Name each warden.",
            "long_sources": "excerpt",
            "models": {"generator": "large", "critic": "cheap"},
            "max_output_tokens": {"generator": 500, "critic": 500, "refiner": 500},
            "checks": [{"type": "grounding"}, {"type": "citations"}],
            "limits": {
                "max_cost_usd": 5,
                "max_total_tokens": 5000000,
                "max_active_ms": 3600000,
            },
            **keys,
        }
        (folder / "profiles").mkdir(exist_ok=True)
        (folder / "profiles/long.yaml").write_text(json.dumps(profile))
        (folder / "draftmill.yaml").write_text(
            json.dumps({"providers": providers, "models": models})
        )
        return str(folder / "draftmill.yaml")
