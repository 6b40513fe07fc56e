"""With the limits that we ship, a job survives one transient failure of any of its calls.

Each job takes a long way: a draft, a repair, a false alarm, a dispute and a ruling. `try` runs it
with the worker's code. unit/core/loop/test_samples.c tests the shipped profiles with their own
prompts."""

import collections
import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import re
import subprocess
import tempfile
import threading

import pytest
import stand_in
import yaml
from patience import PATIENCE_S, Stalled, with_limits
from stack import DRAFTMILL, ROOT

ROLES = ("generator", "repair", "critic", "refiner", "ruling")
SPEEDUPS = (30, 5, 1)  # the later ones are for a busy machine
DOUBTED = "We will write to you again soon."
TEXT = f"Thank you for your order, which is on its way. {DOUBTED} It was packed by [Name]."
REASONING_TOKENS = 500  # in every sound response


def ending(reason, content=None):
    """Changes a sound response's finish reason, and its text if `content` is given."""

    def change(request, body):
        (choice,) = body["choices"]
        choice["finish_reason"] = reason
        if content is not None:
            choice["message"]["content"] = content
        if reason == "length":
            body["usage"]["completion_tokens"] = request["max_completion_tokens"]
        return 200, json.dumps(body)

    return change


def error(status):
    return lambda request, body: (status, '{"error": {"message": "Try again."}}')


def drop(request, body):
    raise ConnectionError


MISHAPS = {
    "hang": drop,  # once the client has given up
    "dropped": drop,
    "unreadable": lambda request, body: (200, json.dumps(body)[:40]),
    "server_error": error(500),
    "overloaded": error(503),
    "rate_limited": error(429),
    "rejected": error(400),
    "credentials": error(401),
    "only reasoning": ending("length", ""),
    "truncated": ending("length", '{"nonce": "'),
    "unfinished": ending("repetition"),
    "empty": ending("stop", ""),
}
FAILURES = {**MISHAPS, "blocked": ending("content_filter")}


def role_of(members, is_drafted):
    for member, role in ("rulings", "ruling"), ("score", "critic"), ("disputes", "refiner"):
        if member in members:
            return role
    return "repair" if is_drafted else "generator"


def sound_answer(role, prompt, schema):
    members = schema["properties"]
    if role == "critic":
        issue = {"category": "fact", "snippet": DOUBTED, "suggestion": "Drop it.", "severity": 5}
        flagged = {"issues": [issue], "score": 50, "verdict": "fail"}
        return stand_in.critique(prompt, schema) | flagged
    if role == "ruling":
        ruling = {"passage": 1, "reason": "The task says so.", "can_stand": True}
        answer = {"rulings": [ruling], "reasons": "It is right.", "score": 95, "verdict": "pass"}
        return {name: answer[name] for name in members if name != "nonce"}
    answer = {name: [] for name, member in members.items() if member["type"] == "array"}
    if role == "refiner":
        return answer | {"disputes": [{"span": 1, "reason": "It is given.", "quotes": [DOUBTED]}]}
    if "edits" in members:
        return answer | {"edits": [{"span": 1, "text": "It was packed by hand."}]}
    text = TEXT if role == "generator" else TEXT.replace("[Name]", "hand")
    parts = {"subject": "Your order", "body": text, "text": text, "do_not_send": ""}
    return answer | {name: part for name, part in parts.items() if name in members}


class Script:
    """Gives one job's calls their failures. `failures` has a list of names for each role."""

    def __init__(self, draft_reasoning_tokens=REASONING_TOKENS, **failures):
        self.draft_reasoning_tokens = draft_reasoning_tokens
        self.failures, self.calls, self.is_drafted = failures, collections.Counter(), False

    def next_failure(self, role):
        left = self.failures.get(role, [])[self.calls[role] :]
        self.calls[role] += 1
        self.is_drafted |= not left
        return left[0] if left else None


class Handler(stand_in.Handler):
    def do_POST(self):
        with contextlib.suppress(ConnectionError):
            super().do_POST()

    def respond(self, request, prompt, schema):
        answer, failure, reasoning_tokens = {}, None, REASONING_TOKENS
        if found := re.search(r"case-(\d+)", prompt):  # or else it is a probe
            script = self.server.scripts[int(found[1])]
            role = role_of(schema["properties"], script.is_drafted)
            answer, failure = sound_answer(role, prompt, schema), script.next_failure(role)
            if role == "generator":
                reasoning_tokens = script.draft_reasoning_tokens
        text = json.dumps({"nonce": prompt.split()[-1], **answer})
        body = {
            "model": request["model"],
            "choices": [{"message": {"content": text}, "finish_reason": "stop"}],
            "usage": {
                "prompt_tokens": stand_in.count_tokens(len(prompt)),
                "completion_tokens": len(text) // 4 + reasoning_tokens,
            },
        }
        if failure == "hang":
            self.rfile.read(1)
        return FAILURES[failure](request, body) if failure else (200, json.dumps(body))


@contextlib.contextmanager
def serving(scripts):
    with stand_in.Server(("127.0.0.1", 0), Handler) as server:
        server.scripts = scripts
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/v1"
        finally:
            server.shutdown()


def default_of(key):
    """Reads the manual's table, which is generated from the code."""
    table = pathlib.Path(ROOT, "config/manual/settings.md").read_text()
    return int(re.search(rf"^\| `{key}` .* `(\d+)` \|$", table, re.M)[1])


SETTINGS = yaml.safe_load(pathlib.Path(ROOT, "config/draftmill.yaml").read_text())


def write_project(folder, profile, vendor, speedup, url):
    """Puts the vendor's models behind OpenAI's API, and divides all timers by `speedup`."""
    models = {}
    for name in "drafting", "critiquing":
        model = SETTINGS["models"][name + vendor]
        timeout_ms = model.get("timeout_ms", default_of("models.NAME.timeout_ms")) // speedup
        models[name] = model | {"provider": "openai", "api": "openai", "timeout_ms": timeout_ms}
    providers = {"openai": SETTINGS["providers"]["openai"] | {"base_url": url}}
    settings = {"providers": providers, "models": models}
    (folder / "draftmill.yaml").write_text(json.dumps(settings, default=str))

    limits = {"max_active_ms": default_of("limits.max_active_ms"), **profile["limits"]}
    limits["max_active_ms"] //= speedup
    (folder / "profiles").mkdir()
    (folder / "profiles/reminder.yaml").write_text(json.dumps(profile | {"limits": limits}))
    (folder / "prompts").symlink_to(f"{ROOT}/config/prompts")


def run(profile, scripts, speedup, vendor=""):
    """Runs one job for each script, and returns their stop reasons."""
    with tempfile.TemporaryDirectory() as name, serving(scripts) as url:
        folder = pathlib.Path(name)
        write_project(folder, profile, vendor, speedup, url)
        rows = "".join(f"{no},case-{no}\n" for no in range(len(scripts)))
        (folder / "rows.csv").write_text(f"id,topic\n{rows}")
        done = subprocess.run(
            [DRAFTMILL, "try", "rows.csv", "--profile=reminder", "--first=100", "--out=out.jsonl"],
            cwd=folder,
            env={"PATH": os.environ["PATH"], "OPENAI_API_KEY": "key", "TEST_SPEEDUP": str(speedup)},
            text=True,
            capture_output=True,
            timeout=PATIENCE_S + 900 / speedup,
        )
        assert (folder / "out.jsonl").exists(), done.stdout + done.stderr
        results = [json.loads(line) for line in (folder / "out.jsonl").read_text().splitlines()]
    assert len(results) == len(scripts), done.stdout + done.stderr
    assert all(one["cost_usd"] <= profile["limits"]["max_cost_usd"] for one in results)
    return [one["stop_reason"] for one in results]


def expect(profile, cases, vendor=""):
    """Runs the jobs together. Each case has its failures, its stop reason and its calls."""

    def attempt(speedup):
        scripts = [Script(**failures) for failures, _, _ in cases]
        reasons = run(profile, scripts, speedup, vendor)
        for (failures, reason, calls), script, actual in zip(cases, scripts, reasons):
            if (actual, script.calls) != (reason, calls):
                raise Stalled(f"{profile['limits']} {vendor} {failures}: {actual}, {script.calls}")

    with_limits(attempt, *SPEEDUPS)


def expect_each(runs):
    """Most of a run is spent waiting for a timer."""
    with concurrent.futures.ThreadPoolExecutor(12) as pool:
        list(pool.map(lambda arguments: expect(*arguments), runs))


def survives(mishap, role):
    return {role: [mishap]}, "no_issues", dict.fromkeys(ROLES, 1) | {role: 2}


def persists(failure, role, reason, n_calls):
    before = dict.fromkeys(ROLES[: ROLES.index(role)], 1)
    return {role: [failure] * 100}, reason, before | {role: n_calls}


@pytest.fixture(scope="module")
def starters(tmp_path_factory):
    """The profiles that `init` writes for an email and for a document."""
    profiles = []
    for options in ["--to=none"], ["--kind=documents", "--sources=none"]:
        with stand_in.Project(DRAFTMILL, tmp_path_factory.mktemp("init"), None) as project:
            task = f"--task=Thank the customer, and say: {DOUBTED}"
            project.init(
                "id,topic\n1,lamps\n2,desks\n", task, "--id=id", "--columns=topic", *options
            )
            profiles.append(yaml.safe_load(project.profile.read_text()))
    return profiles


def test_a_job_survives_each_mishap_in_each_role(starters):
    """A job whose call hangs runs alone, because the errors of others would look like an outage."""
    alone = [[survives("hang", role)] for role in ROLES]
    together = [[survives(one, role) for role in ROLES] for one in MISHAPS if one != "hang"]
    expect_each((profile, cases) for cases in alone + together for profile in starters)


def shipped_limits():
    """Yields the limits and output caps of each profile, example and manual."""
    config = pathlib.Path(ROOT, "config")
    paths = [*config.glob("profiles/*.yaml"), *config.glob("examples/**/*.yaml")]
    for path in [*paths, *config.glob("manual/*.md"), config.parent / "README.md"]:
        for block in path.read_text().split("```"):
            keys = re.findall(r"^(?:limits|max_output_tokens):.*\n(?:  .*\n)*", block, re.M)
            if "max_cost_usd" in "".join(keys):
                yield yaml.safe_load("".join(keys))


@pytest.mark.parametrize("vendor", ["", "-gemini", "-anthropic"])
def test_all_shipped_limits_afford_the_costliest_mishaps(starters, vendor):
    """A dropped call is charged like one that hangs."""
    email, _ = starters
    profiles = [*starters, *(email | limits for limits in shipped_limits())]
    cases = [survives(*case) for case in itertools.product(["dropped", "only reasoning"], ROLES)]
    assert len(profiles) > 15
    for profile in {json.dumps(one): one for one in profiles}.values():
        expect(profile, cases, vendor)


def test_long_reasoning_in_the_draft_leaves_room_for_a_mishap(starters):
    email, _ = starters
    cases = [
        survives(*case) for case in itertools.product(["dropped", "only reasoning"], ROLES[1:])
    ]
    for failures, _, _ in cases:
        failures["draft_reasoning_tokens"] = 3000
    expect(email, cases, "-gemini")


def test_an_instant_error_leaves_the_exemption_for_a_call_that_hangs(starters):
    email, _ = starters
    calls = dict.fromkeys(ROLES, 1) | {"generator": 2, "refiner": 2}
    expect(email, [({"generator": ["server_error"], "refiner": ["hang"]}, "no_issues", calls)])


def test_a_failure_that_persists_ends_with_its_own_reason(starters):
    """With the costliest models, whose lost attempts also use up the budget."""
    email, _ = starters
    two_hangs = {"generator": ["hang"], "refiner": ["hang"]}
    cases = [
        (two_hangs, "timeout", {"generator": 2, "repair": 1, "critic": 1, "refiner": 1}),
        persists("hang", "generator", "timeout", 2),
        persists("hang", "refiner", "timeout", 2),
        persists("hang", "ruling", "request_failed", 3),
        persists("dropped", "generator", "request_failed", 3),
        persists("unreadable", "critic", "request_failed", 3),
        persists("server_error", "repair", "request_failed", 6),
        persists("only reasoning", "generator", "truncated", 2),
        persists("only reasoning", "refiner", "truncated", 2),
        persists("empty", "critic", "critique_invalid", 2),
        persists("blocked", "generator", "content_filter", 1),
        *(persists("unfinished", role, "response_invalid", 2) for role in ROLES),
    ]
    expect_each((email, [case], "-gemini") for case in cases)
