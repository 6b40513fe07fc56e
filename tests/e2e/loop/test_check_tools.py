"""Tools in a worker check every draft, and a draft never passes if its tool returns no result."""

import json
import os
import re
import shutil
import subprocess

import pytest
from golden import golden, lines_with
from jobs import drain, ends, events, job, last_error, send
from jsonschema import Draft202012Validator
from manuals import blocks, runs
from patience import Stalled, with_limits
from stack import BUILD, ROOT, own_config, program_for, replace_in, wait_until
from ui import WebUI

NO_SANDBOX = subprocess.run(
    ["bwrap", "--unshare-all", "--ro-bind", "/", "/", "true"], capture_output=True, text=True
)
needs_bubblewrap = pytest.mark.skipif(
    NO_SANDBOX.returncode != 0, reason=f"bubblewrap cannot run here: {NO_SANDBOX.stderr.strip()}"
)

TONE = """
import json, sys
text = sys.stdin.read()
bad = "You should have read our last message"
issue = {"severity": 5, "snippet": bad, "message": "no reproach"}
print(json.dumps([issue] if bad in text else []))
"""
ALWAYS = """
import json, sys
issue = {"severity": 4, "category": "sum", "message": "the sum is wrong"}
print(json.dumps([issue] if sys.stdin.read() else []))
"""
FAILS = """
import sys
if sys.stdin.read():
    sys.exit("no schema")
print("[]")
"""
SLEEPS = """
import sys, time
if sys.stdin.read():
    time.sleep(float(sys.argv[1]))
print("[]")
"""
WAITS = """
import os, sys, time
if sys.stdin.read():
    while os.path.exists(sys.argv[1]):
        time.sleep(0.05)
print("[]")
"""


@pytest.fixture
def tools(stack, tmp_path):
    """A function that adds tools to the profile, and returns the environment for a worker.

    Each tool is a tuple of its name, its script and its arguments.
    """

    def make(*tools, **more):
        config = own_config(tmp_path)
        lines = ["tools:"]
        for name, script, *arguments in tools:
            (tmp_path / "config/tools" / f"{name}.py").write_text(script)
            command = ["/usr/bin/python3", "{tools}/" + f"{name}.py", *arguments]
            lines += [
                f"  - name: {name}",
                f"    command: {json.dumps(command)}",
                "    timeout_ms: 60000",
            ]
        with open(tmp_path / "config/profiles/customer-letter.yaml", "a") as profile:
            profile.write("\n".join(lines) + "\n")
        subprocess.run(["chmod", "-R", "a+rX", tmp_path / "config/tools"], check=True)
        return {"DRAFTMILL_CONFIG": config, **more}

    return make


def steps(stack, id, columns):
    return stack.sql(
        (
            f"SELECT {columns} FROM draftmill.step s JOIN draftmill.job j USING (job_no) WHERE id ="
            " %s ORDER BY step_no"
        ),
        [id],
    )


def opened(stack, id):
    ((payload,),) = stack.sql(
        (
            "SELECT convert_from(b.payload, 'UTF8') FROM draftmill.outbox b JOIN draftmill.job j"
            " USING (job_no) WHERE id = %s AND kind = 'opened'"
        ),
        [id],
    )
    with open(f"{ROOT}/config/schema/review-opened.schema.json") as schema:
        Draft202012Validator(json.load(schema)).validate(json.loads(payload))
    return json.loads(payload)


@needs_bubblewrap
def test_tools_check_each_draft_before_the_critic(stack, tools):
    env = tools(("tone", TONE), ("sums", open(f"{ROOT}/config/tools/arithmetic.py").read()))
    send(stack, job("ground-tone", "tone"))
    drain(stack, env=env)
    assert ends(stack, "ground-tone") == {"ground-tone": ("passed", "no_issues")}
    assert steps(
        stack,
        "ground-tone",
        "role, requested_model, class, cost_micro_usd > 0, input_tokens IS NULL",
    ) == [
        (None, None, None, False, True),
        ("generator", "gpt-6.2-sol", "complete", True, False),
        ("tool", "tool:tone", "complete", False, True),
        ("tool", "tool:sums", "complete", False, True),
        ("critic", "gpt-6-luna", "complete", True, False),
        ("refiner", "gpt-6.2-sol", "complete", True, False),
        ("tool", "tool:tone", "complete", False, True),
        ("tool", "tool:sums", "complete", False, True),
        ("critic", "gpt-6-luna", "complete", True, False),
    ]
    found = stack.sql(
        "SELECT c.draft_no, i.category, i.severity, i.snippet, i.suggestion, i.at >= 0, c.verdict"
        " FROM draftmill.issue i JOIN draftmill.critique c USING (job_no, step_no) JOIN"
        " draftmill.job j USING (job_no) WHERE id = 'ground-tone' AND category LIKE 'tool:%'"
    )
    assert found == [
        (0, "tool:tone", 5, "You should have read our last message", "no reproach", True, None)
    ]
    page = stack.draftmill(
        "show", "ground-tone", "--database.conninfo", stack.conninfo_of("draftmill_reader")
    ).stdout
    golden(lines_with(page, "tool:"))
    ((no,),) = stack.sql("SELECT job_no FROM draftmill.job WHERE id = 'ground-tone'")
    with WebUI(stack, operators=["olga"]) as ui:
        assert "sums, tone" in ui.person("olga").get(f"/job?no={no}").texts_of("dd")


@needs_bubblewrap
def test_the_reason_names_the_checks_and_tools_that_fail_a_oneshot_draft(stack, tools, tmp_path):
    env = tools(("minor", ALWAYS.replace("4", "1")), ("always", ALWAYS))
    profile = tmp_path / "config/profiles/customer-letter.yaml"
    replace_in(profile, "mode: critic_refiner", "mode: oneshot")
    checks = [
        {"name": "short", "type": "words", "max": 1},
        {"name": "soft", "type": "words", "max": 1, "hard": False},
    ]
    line = job("ground-oneshot", checks=checks)
    send(stack, line)
    drain(stack, env=env)
    reason = opened(stack, "ground-oneshot")["reason"]
    golden(reason)
    shown = json.loads(stack.draftmill("show", "--json", "ground-oneshot").stdout)
    assert shown["outcome"]["reason"] == reason
    (tmp_path / "job.json").write_text(json.dumps(line))
    tried = stack.draftmill("try", str(tmp_path / "job.json"), env=env, check=False)
    assert reason in " ".join(tried.stdout.split())


@needs_bubblewrap
def test_an_unresolved_finding_needs_review(stack, tools):
    env = tools(("always", ALWAYS))
    send(stack, job("ground-always"))
    drain(stack, env=env)
    ((outcome, reason),) = ends(stack, "ground-always").values()
    assert outcome == "escalated" and reason in ("max_iterations", "no_progress")
    review = opened(stack, "ground-always")
    assert review["tools"][0] == {
        "tool": "always",
        "draft_no": 0,
        "valid": True,
        "issues": [
            {
                "category": "tool:always/sum",
                "severity": 4,
                "snippet": "",
                "suggestion": "the sum is wrong",
                "anchored": False,
            }
        ],
    }


@needs_bubblewrap
@pytest.mark.parametrize(
    "name, script, timeouts_s, words",
    [("fails", FAILS, [60], "no schema"), ("sleeps", SLEEPS, [5, 30], "{} s")],
    ids=["fails", "sleeps"],
)
def test_a_tool_without_a_result_passes_nothing(
    stack, tools, tmp_path, name, script, timeouts_s, words
):
    def attempt(timeout_s):
        """The timeout also applies to the trial run of the tool, when the worker starts."""
        profile = tmp_path / "config/profiles/customer-letter.yaml"
        timeout = re.search(r"    timeout_ms: \d+", profile.read_text())[0]
        replace_in(profile, timeout, f"    timeout_ms: {1000 * timeout_s}")
        worker = stack.start_worker("--drain", env=env)
        if worker.wait() == os.EX_CONFIG:
            raise Stalled(worker.log())
        assert worker.wait() == 0
        return worker, words.format(timeout_s)

    env = tools((name, script, "600"))
    send(stack, job(f"ground-{name}"))
    worker, words = with_limits(attempt, *timeouts_s)
    assert ends(stack, f"ground-{name}") == {f"ground-{name}": ("escalated", "request_failed")}
    assert steps(stack, f"ground-{name}", "role, class")[2:] == [("tool", "rejected")]
    (tool_result,) = opened(stack, f"ground-{name}")["tools"]
    assert not tool_result["valid"] and words in tool_result["reasons"]
    assert words not in worker.log(), "what a tool says may quote the draft"
    assert [line["class"] for line in events(worker, "call_failed")] == ["rejected"]
    error = last_error(stack, f"ground-{name}")
    assert name in error["tool"] and words in error["message"]


@needs_bubblewrap
def test_a_job_is_rerun_once_its_tool_prints_valid_findings(stack, tools, tmp_path):
    env = tools(("chatty", 'import sys; print("fine" if sys.stdin.read() else "[]")'))
    send(stack, job("ground-chatty", batch="chatty"))
    drain(stack, env=env)
    error = last_error(stack, "ground-chatty")
    assert (error["role"], error["class"]) == ("tool", "unreadable") and error["message"]
    (tmp_path / "config/tools/chatty.py").write_text(TONE)
    stack.draftmill("rerun", "--reason", "request_failed", "--batch", "chatty", env=env)
    drain(stack, env=env)
    calls = "SELECT role FROM draftmill.v_call WHERE batch = 'chatty' ORDER BY job_no, call_no"
    assert stack.sql(calls) == [("generator",), ("tool",), ("tool",), ("critic",)]


@needs_bubblewrap
def test_a_killed_worker_leaves_no_tool_running_and_stored_results_are_reused(
    stack, tools, tmp_path
):
    env = tools(("quick", TONE), ("waits", WAITS, "{tools}/not-yet", str(tmp_path)))
    (tmp_path / "config/tools/not-yet").touch()
    send(stack, job("ground-killed"))
    worker = stack.start_worker(env=env)
    wait_until(
        lambda: [row for row in steps(stack, "ground-killed", "action") if row == ("call tool 2",)],
        what="the second tool's call",
    )

    def running(program=""):
        return (
            subprocess.run(
                ["pgrep", "-f", f"{program}.*not-yet {tmp_path}"], stdout=subprocess.DEVNULL
            ).returncode
            == 0
        )

    # Once the tool runs, its sandbox is set to end with the worker.
    wait_until(lambda: running("^/usr/bin/python3 "), what="the second tool, in its sandbox")
    worker.kill()
    stack.bury(worker)
    wait_until(lambda: not running(), what="the end of the tool with its worker")
    (tmp_path / "config/tools/not-yet").unlink()
    drain(stack, env=env)
    assert ends(stack, "ground-killed") == {"ground-killed": ("passed", "no_issues")}
    asked = steps(stack, "ground-killed", "input, requested_model, action")
    assert [row for row in asked if row[1] and row[1].startswith("tool:")] == [
        ("responded", "tool:quick", "call tool 2"),
        ("responded", "tool:waits", "call critic 3"),
    ]
    assert ("resumed", None, "call tool 2") in asked


@needs_bubblewrap
def test_many_jobs_share_few_tools(stack, tools):
    env = tools(("sleeps", SLEEPS, "0.05"))
    ids = [f"ground-many-{i}" for i in range(30)]
    send(stack, *(job(id) for id in ids))
    drain(stack, env=env)
    assert ends(stack, "ground-many-") == dict.fromkeys(ids, ("passed", "no_issues"))


@needs_bubblewrap
@pytest.mark.parametrize(
    "wrapper, why",
    [
        ("unshare --map-root-user", "setpriv"),  # there is no other user to switch to
        ("bwrap --unshare-user --uid 1000 --disable-userns --dev-bind / /", "unshare"),
        pytest.param(
            "unshare --map-user=1000 --map-group=1000",
            "",  # root under another name
            marks=pytest.mark.skipif(os.geteuid() != 0, reason="needs root"),
        ),
    ],
)
def test_no_tool_runs_without_its_sandbox(stack, tools, wrapper, why):
    env = stack.environment(**tools(("tone", TONE)))
    for words in ["check", "config", "--offline"], ["worker", "--drain"]:
        done = subprocess.run(
            [*wrapper.split(), f"{BUILD}/draftmill", *words],
            env=env,
            text=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
        )
        assert done.returncode == 78
        assert "tone" in done.stdout and "sandbox" in done.stdout and why in done.stdout


def test_no_setting_turns_the_sandbox_off(stack):
    done = stack.draftmill("check", "config", "--offline", "--tools.sandbox=env", check=False)
    assert done.returncode != 0 and "tools.sandbox" in done.stdout + done.stderr


@needs_bubblewrap
@runs("config/manual/checks.md", "Run code from a draft")
def test_the_manuals_tool_runs_a_draft(page, stack, tmp_path):
    script, config = [], own_config(tmp_path)
    page.run(script.append)
    (tmp_path / "config/profiles/program.yaml").write_text(
        json.dumps(
            {
                "mode": "oneshot",
                "models": {"generator": "drafting"},
                "limits": {"max_cost_usd": 1},
                "tools": [
                    {
                        "name": "run",
                        "command": ["/bin/sh", "-c", "\n".join(script)],
                        "timeout_ms": 60000,
                    }
                ],
            }
        )
    )
    for number, status in ((42, 0), (41, 1)):
        done = stack.draftmill(
            "try",
            "--config",
            config,
            "--profile",
            "program",
            check=False,
            input=json.dumps({"id": "program", "task": "Print 42.", "draft": f"print({number})"}),
        )
        assert (done.returncode, "must print 42" in done.stdout) == (status, status == 1), (
            done.stdout + done.stderr
        )
