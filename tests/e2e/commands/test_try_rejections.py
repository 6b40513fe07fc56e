"""The output of `try` alone leads to the cause when a server misbehaves toward any role."""

import itertools
import json
import re
import threading

import pytest
import stand_in
from golden import golden, lines_with
from stack import PATIENCE_S, REGULAR_BUILD

OTHER_NONCE = "d41c07be92a5"
TOOL_CALLS = [{"type": "function", "function": {"name": "write"}}]
MEMBER = {"generator": "body", "critic": "issues", "refiner": "edits"}


def chat(content, finish="stop", n_read=900, **members):
    text = json.dumps(content) if isinstance(content, dict) else content
    choice = {"message": {"content": text, **members}, "finish_reason": finish}
    usage = {"prompt_tokens": n_read, "completion_tokens": 50}
    return 200, json.dumps({"choices": [choice], "usage": usage})


def error(status, message):
    return status, json.dumps({"error": {"message": message}})


# Each fault turns a good object and its main member into a response. The reason follows, then
# a part of the response as it is printed, and whether another schema_mode may help.
RETRIED = {
    "prose": (lambda o, m: chat("Sure!\n\x1b[2J"), "no JSON object", "Sure!", True),
    "own shape": (lambda o, m: chat({"email": "Hi"}), "nonce is missing", '"email"', True),
    "missing": (
        lambda o, m: chat({key: o[key] for key in o if key != m}),
        "MEMBER is missing",
        '{"nonce"',
        True,
    ),
    "wrong type": (lambda o, m: chat({**o, m: 7}), "MEMBER is integer, must be", ": 7", True),
    "chatter": (
        lambda o, m: chat(f"Here:\n```json\n{json.dumps(o)}\n```\nFill in {{name}}."),
        "not exactly one JSON object",
        "Here:",
        True,
    ),
    "cut": (lambda o, m: chat(json.dumps(o)[:30]), "not a valid JSON object", '{"nonce"', True),
    "double": (lambda o, m: chat(json.dumps(json.dumps(o))), "encoded twice", '"{', True),
    "placeholder": (lambda o, m: chat({**o, "nonce": "NONCE"}), "not the nonce", "NONCE", False),
    "mixed up": (lambda o, m: chat({**o, "nonce": OTHER_NONCE}), "not stored", OTHER_NONCE, False),
    "think": (lambda o, m: chat("<think>Hmm.</think>"), "only reasoning", "<think>Hmm", False),
    "empty": (lambda o, m: chat(""), "the response is empty", '"content":""', False),
    "reasoning": (lambda o, m: chat(None, reasoning_content="Hm"), "only reasoning", "Hm", True),
    "tool": (lambda o, m: chat(None, tool_calls=TOOL_CALLS), "a tool call", '"write"', False),
}

# A response, and what `try` prints for it.
FINAL = {
    "refusal": (chat(None, refusal="I cannot."), "(model_refusal)", "Response I cannot."),
    "filter": (chat("", "content_filter"), "(content_filter)", "a content filter blocked"),
    "odd end": (chat("Hi", "odd"), "(response_invalid)", "finish_reason odd"),
    "tool end": (chat(None, "tool_calls", tool_calls=TOOL_CALLS), "finish_reason tool_calls"),
    "length": (chat('{"nonce', "length"), "(truncated)", "cut off", "stopped after 50 of the"),
    "blanks": (chat('{"nonce"' + " " * 99, "length"), "(truncated)", "mostly whitespace"),
    "short context": (chat({"nonce": "1"}, n_read=30), "counted only 30 tokens", "context window"),
    "no schemas": (error(400, "response_format is unknown"), "response_format is", "schema_mode"),
    "bad key": (error(401, "Wrong key"), "Wrong key", "providers.openai.key"),
    "no credit": (error(400, "Your credit balance is too low"), "key and its credit"),
    "no model": (error(404, "No such model"), "No such model", "base_url"),
}

# These wait for a probe, and never reach the parser of a role.
UNREADABLE = {
    "html": ((200, "<html>Sign in</html>"), "not JSON", "Sign in", "base_url"),
    "stream": ((200, "data: {}\n\n"), "stream: true"),
    "other api": ((200, '{"content":[],"stop_reason":"end_turn"}'), "end_turn", "openai API"),
}


def good_response(prompt, schema):
    """Returns the role and its members. The critic flags one word, which the refiner replaces."""
    if "edits" in schema["properties"]:
        return "refiner", {"edits": [{"span": 1, "text": "kindly"}]}
    if "score" not in schema["properties"]:
        body = "Dear Ann, thank you for your order. We gruffly ask you to confirm it. "
        body += "Your parcel is packed and will leave our warehouse as soon as we hear from you."
        return "generator", {"subject": "Your order", "body": body}
    critique = stand_in.critique(prompt, schema)
    if "gruffly" in prompt:
        issue = {"category": "tone", "snippet": "gruffly", "suggestion": "Rude.", "severity": 5}
        critique.update(issues=[issue], score=40, verdict="fail")
    return "critic", critique


class Handler(stand_in.Handler):
    def respond(self, request, prompt, schema):
        project = self.server.project
        role, members = good_response(prompt, schema)
        good = {"nonce": prompt.split()[-1], **members}
        if role != project.role:
            return chat(good)
        user = request["messages"][-1]["content"]
        if "Your last response" in user:
            project.calls.append((user[user.index("Your last response") :], schema))
            if project.recovers:
                return chat(good)
        return project.fault(good, MEMBER[role])


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    with stand_in.Project(REGULAR_BUILD, tmp_path_factory.mktemp("project"), None) as made:
        made.server.RequestHandlerClass = Handler
        rows = "".join(f"A-{no},Ann\n" for no in range(8))
        made.init(
            f"id,name\n{rows}",
            "--id=id",
            "--to=none",
            "--columns=name",
            "--require=name",
            "--keep=all",
            "--task=Ask the customer to confirm the order.",
        )
        yield made


def try_with(project, role, fault, recovers=False, n_jobs=1):
    project.role, project.fault, project.recovers = role, fault, recovers
    done = project.run("try", f"--first={n_jobs}", "rows.csv")
    return done.stderr + done.stdout


@pytest.mark.parametrize("role", MEMBER)
def test_the_user_and_the_retry_get_the_same_reason(project, role):
    for name, (fault, expected, start, blames_schema) in RETRIED.items():
        output = try_with(project, role, fault)
        found = re.search(rf"Rejected {role} \S+, 2 times: (.*)\n  Response (.*)", output)
        assert found, (name, output)
        assert expected.replace("MEMBER", MEMBER[role]) in found[1] and start in found[2], output
        assert ("schema_mode" in output) == blames_schema, output
        assert "refus" not in output and "\x1b" not in output
        [(retry, schema)] = project.calls
        assert re.search(rf"<<<(\w+)\n{re.escape(found[1])}\n\1>>>", retry), retry
        assert all(f'"{member}":' in retry for member in schema["properties"]), retry


@pytest.mark.parametrize("role", MEMBER)
def test_only_a_refusal_is_described_as_one(project, role):
    for name, (response, *expected) in (FINAL | (UNREADABLE if role == "critic" else {})).items():
        output = try_with(project, role, lambda o, m: response)
        assert all(words in output for words in expected), output
        assert ("refus" in output) == (name == "refusal"), output


@pytest.mark.parametrize("role", MEMBER)
def test_an_answer_that_arrives_as_reasoning_gets_a_hint(project, role):
    output = try_with(project, role, lambda o, m: chat("", reasoning_content=json.dumps(o)))
    model = "critiquing" if role == "critic" else "drafting"
    assert "0 of 1 passed" in output and f"models.{model}.schema_mode: none" in output, output
    golden(lines_with(output, "Rejected", "Hint"))


def test_reasoning_that_was_cut_off_gets_no_hint_about_the_schema(project):
    output = try_with(project, "generator", lambda o, m: chat("", "length", reasoning_content="Hm"))
    assert "(truncated)" in output and "schema_mode" not in output, output


class OnlyReasoning(stand_in.Handler):
    def respond(self, request, prompt, schema):
        return chat("", reasoning_content="Hm")


@pytest.mark.parametrize(
    "mode, critique", [("none", "json"), ("json_object", "json"), ("json_schema", "text")]
)
def test_reasoning_gets_no_hint_if_the_request_had_no_schema(tmp_path, mode, critique):
    with stand_in.Project(REGULAR_BUILD, tmp_path, None) as project:
        project.server.RequestHandlerClass = OnlyReasoning
        project.init("name\nAnn\n", "--id=none", "--to=none", "--columns=name", "--task=Greet.")
        project.profile.write_text(f"{project.profile.read_text()}critique: {critique}\n")
        draft = {"subject": "Hello", "body": "Dear Ann, we are glad to have you with us."}
        job = {"id": "a", "variables": {"name": "Ann"}, "draft": draft}
        (tmp_path / "job.json").write_text(json.dumps(job))
        output = project.run("try", f"--models.critiquing.schema_mode={mode}", "job.json").stdout
    assert "only reasoning" in output and "Hint" not in output, output


@pytest.mark.parametrize("status", [400, 429, 503])
def test_an_error_quotes_the_model_whose_settings_it_names(project, monkeypatch, status):
    """Another job's generator fails between the critic's failed call and its failed probe."""
    critic_probed, generator_retried, ended = (threading.Event() for _ in range(3))
    generator_requests = itertools.count()

    class BothFail(stand_in.Handler):
        def respond(self, request, prompt, schema):
            role, members = good_response(prompt, schema)
            if role == "critic":
                if "Dear Ann" not in prompt:
                    critic_probed.set()
                    generator_retried.wait(PATIENCE_S)
                return error(400, "The critic was unloaded.")
            no = next(generator_requests)
            if no == 0:
                return chat({"nonce": prompt.split()[-1], **members})
            if no == 1:
                critic_probed.wait(PATIENCE_S)
            else:
                generator_retried.set()
                ended.wait(PATIENCE_S)
            return error(status, "The generator was unloaded.")

    monkeypatch.setattr(project.server, "RequestHandlerClass", BothFail)
    done = project.run("try", "--first=2", "rows.csv")
    ended.set()
    last_error = done.stderr[done.stderr.rindex("draftmill try:") :]
    assert "check models.critiquing " in last_error, done.stderr
    assert last_error.startswith("draftmill try: the critic's call"), done.stderr
    assert last_error.count("The critic was unloaded.") == 2, done.stderr  # With its response.


def test_a_score_on_another_scale_is_explained(project):
    def out_of_ten(critique, _):
        return chat({**critique, "issues": [], "score": 9, "verdict": "pass"})

    reason = "the score is 9 of 100, and passing takes 80"
    assert reason in try_with(project, "critic", out_of_ten)
    [(retry, _)] = project.calls
    assert reason in retry


def test_a_successful_retry_is_reported_without_a_flood(project):
    output = try_with(project, "generator", RETRIED["prose"][0], recovers=True, n_jobs=8)
    assert "8 of 8 passed" in output
    labels = re.findall(r"^  (Rejected|Response|Hint) ", output, re.M)
    assert (
        labels == ["Rejected", "Response", "Hint", *["Rejected", "Response"] * 2] + ["Rejected"] * 5
    )


def test_a_failed_tool_is_explained_by_its_last_line(project):
    profile = project.profile.read_text()
    tool = {"name": "schema", "command": ["/usr/bin/python3", "-c", "import findings"]}
    project.profile.write_text(f"{profile}\ntools: {json.dumps([tool])}\n")
    output = try_with(project, None, None)
    project.profile.write_text(profile)
    assert re.search(r"Error .*tool:schema failed: .*No module named 'findings'\n", output), output
