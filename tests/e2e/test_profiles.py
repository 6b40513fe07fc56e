"""`profile test` on the shipped profiles, on copies and on changed ones. It needs no server."""
import json
import re
import shutil
import subprocess

import pytest
import yaml
from stack import ROOT, own_config


@pytest.fixture
def run(alone, tmp_path):
    """Runs a command on a copy of the shipped configuration."""
    config = own_config(tmp_path)

    def run(*words, status=0):
        done = alone.draftmill(*words, "--config", config, env={"OPENAI_API_KEY": "asked-nobody"}, check=False)
        assert done.returncode == status, f"{done.returncode}\n{done.stdout}\n{done.stderr}"
        assert "Sanitizer" not in done.stderr
        return done.stdout + done.stderr
    return run


@pytest.fixture
def edit(tmp_path):
    def edit(name, old, new, folder="profiles"):
        path = tmp_path / "config" / folder / name
        text = path.read_text()
        assert old in text
        path.write_text(text.replace(old, new, 1))
    return edit


@pytest.mark.parametrize("folder", ["profiles", "examples"])
def test_the_shipped_profiles_are_valid_and_their_samples_pass(run, tmp_path, folder):
    if folder != "profiles":
        shutil.rmtree(tmp_path / "config/profiles")
        (tmp_path / "config" / folder).rename(tmp_path / "config/profiles")
    assert "0 problems" in run("check", "config", "--offline")
    told = dict(re.findall(r"^([a-z-]+): (.*)$", run("profile", "test"), re.M))
    assert told and all(re.fullmatch(r"(\d+) of \1 as expected", end) for end in told.values()), told


@pytest.mark.parametrize("model", ["document", "../examples/sql-answer"])
def test_a_copy_of_a_file_is_a_profile_of_its_name(run, tmp_path, model):
    profiles = tmp_path / "config/profiles"
    shutil.copy(profiles / f"{model}.yaml", profiles / "mine.yaml")
    assert "0 problems" in run("check", "config", "--offline")
    assert "mine: has no samples" in run("profile", "test", "mine", status=65)
    shutil.copytree(profiles / model, profiles / "mine")
    assert re.search(r"mine: (\d\d) of \1 as expected", run("profile", "test", "mine"))


def test_a_name_in_the_file_must_agree_with_the_files_name(run, edit):
    edit("document.yaml", "mode: ", "name: document\nmode: ")
    assert "0 problems" in run("check", "config", "--offline")
    edit("document.yaml", "name: document", "name: report")
    assert re.search(r"document\.yaml:\d+: name: ", run("check", "config", "--offline", status=78))


def test_a_rule_that_changes_shows_in_the_samples(run, edit):
    edit("customer-email.yaml", "terms: [Rivalware,", "terms: [Rival, Zeal,")
    told = run("profile", "test", "customer-email", status=1)
    (line,) = [line for line in told.splitlines() if ": en-competitor: " in line]
    assert re.match(r".*/expected.yaml:\d+: en-competitor: the critic is asked \(call 1\), but response 2 is the refiner's", line)
    assert "customer-email: 9 of 10 as expected" in told


def test_each_arm_is_tested(run, edit):
    edit("customer-email.yaml", "pass_score: 80\n", "pass_score: 80\narms:\n  - {name: a, share: 1}\n  - {name: b, share: 1, pass_score: 93}\n")
    told = run("profile", "test", "customer-email", status=1)
    assert "customer-email/a: 10 of 10 as expected" in told and re.search(r"customer-email/b: [0-9] of 10 as expected", told)


def test_a_failed_check_is_reported_with_its_detail(run, edit):
    edit("customer-email.yaml", "    max: 300\n", "    max: 210\n")
    assert "check body-length: " in run("profile", "test", "customer-email", status=1)


@pytest.mark.parametrize("old, new, words", [
    ("score: 92\n", "score: 91\n", "en-new: the score is 92, expected 91"),
    ("Welcome to the Team plan.", "Welcome to the Solo plan.", 'en-new: the text is "Welcome to your plan'),
    ("    - critic: ", "    - refiner: ", "en-new: the critic is asked (call 1), but response 2 is the refiner's"),
])
def test_differences_are_reported(run, edit, old, new, words):
    edit("customer-email/expected.yaml", old, new)
    assert words in run("profile", "test", "customer-email", status=1)


def test_a_difference_comes_with_what_the_author_needs_to_fix_it(run, edit):
    file, passes = "customer-email/expected.yaml", """    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'\n"""
    edit(file, passes, passes * 2)
    edit(file, '"span": 1, "text": "Its price', '"span": 9, "text": "Its price')
    told = run("profile", "test", "customer-email", status=1)
    assert "en-new: 1 of 3 responses are not asked for" in told
    assert re.search(r'en-wrong-date: .*; refiner: .*; span 1 is "until June"', told), told
    edit(file, "\\n\\nWelcome to the Team plan.", "\\n\\nWelcome to the Team plan, which costs $17.")
    told = run("profile", "test", "customer-email", status=1)
    assert re.search(r'en-new: .*; draft 0, derived figure 1 is "\$17"; critique: ', told), told


def test_a_critic_without_sources_is_not_asked_to_cite_them(run, edit):
    edit("en/critic-sources.txt", "{{sources}}\n", "", folder="prompts")
    told = run("check", "config", "--offline", status=78)
    assert re.search(r"profiles/document\.yaml:\d+: cite_sources: the critic's prompt in en does not show \{\{sources\}\}; put it there", told)
    assert "prompt in ja" not in told


@pytest.mark.parametrize("old, new, words", [
    ("cites: S2\n", "cites: S1\n", 'wrong-figure: the issues cite "S2", expected "S1"'),
    ("outcome: escalated\n  stop_reason: high_stakes\n", "outcome: passed\n  stop_reason: no_issues\n",
     "for-the-regulator: it ends escalated high_stakes, expected passed no_issues; the stakes are high by stakes_rules[0] audience"),
    ("cites: no source\n", "cites: annual figures\n", 'cites-what-is-not-there: the issues cite "no source", expected "annual figures"'),
])
def test_another_citation_and_other_stakes_are_named(run, edit, old, new, words):
    edit("document/expected.yaml", old, new)
    assert words in run("profile", "test", "document", status=1)


@pytest.mark.parametrize("file, old, new, words", [
    ("expected.yaml", "outcome: passed", "outcome: direct", "outcome: the outcome of no_issues is passed"),
    ("expected.yaml", "stop_reason: no_issues", "stop_reason: fine", 'stop_reason: "fine" is not valid; expected '),
    ("expected.yaml", "  score: 92\n", "  points: 92\n", "points: unknown"),
    ("expected.yaml", "score: 92", "score: 920", 'score: "920" is not valid; expected integer (0 to 100)'),
    ("expected.yaml", "    - critic: ", "    - judge: ", "responses[1].judge: unknown"),
    ("expected.yaml", "- id: en-wrong-date", "- id: en-new", '"en-new" is listed twice'),
    ("expected.yaml", "- id: en-new", "- id: en-old", 'expects nothing of the job "en-new"'),
    ("jobs.jsonl", '"id": "en-short"', '"id": "en-new"', 'the id "en-new" is used by another job'),
    ("jobs.jsonl", '"language": "en"', '"language": 7', "jobs.jsonl:1: "),
    ("expected.yaml", "- id: en-new", "- {id: extra, outcome: passed, stop_reason: no_issues, responses: []}\n- id: en-new",
     'jobs.jsonl has no job "extra"; add it there'),
])
def test_invalid_samples_are_reported_with_their_line(run, edit, file, old, new, words):
    edit(f"customer-email/{file}", old, new)
    told = run("profile", "test", "customer-email", status=65)
    assert any(words in line and re.search(r"\.(yaml|jsonl):\d+: ", line) for line in told.splitlines()), told


def test_an_invalid_job_is_reported_once(run, edit):
    edit("customer-email/jobs.jsonl", '"language": "en"', '"language": 7')
    (error,) = [line for line in run("profile", "test", "customer-email", status=65).splitlines() if "expected.yaml" in line or "jobs.jsonl" in line]
    assert "jobs.jsonl:1: " in error


def test_naming_a_profile_ignores_other_invalid_profiles(run, edit):
    edit("document.yaml", "pass_score:", "pass_scor:")
    assert "customer-email: 10 of 10 as expected" in run("profile", "test", "customer-email")
    assert "pass_scor: unknown" in run("profile", "test", "document", status=78)
    assert "pass_scor: unknown" in run("profile", "test", status=78)
    assert "pass_scor: unknown" in run("worker", "--drain", status=78)


def test_a_profile_that_was_named_has_to_have_samples(run, tmp_path):
    (tmp_path / "config/profiles/customer-letter/jobs.jsonl").unlink()
    assert "customer-letter/jobs.jsonl: cannot be opened" in run("profile", "test", "customer-letter", status=65)
    shutil.rmtree(tmp_path / "config/profiles/customer-letter")
    assert "customer-letter: has no samples" in run("profile", "test")
    assert "has no samples; to get started, copy" in run("profile", "test", "customer-letter", status=65)
    assert "did you mean" in run("profile", "test", "dokument", status=65)


def test_the_recorded_results_of_the_sql_tool_are_accurate():
    """Covers all samples except the one in which the tool returns no result."""
    with open(f"{ROOT}/config/examples/sql-answer/expected.yaml") as file:
        samples = yaml.safe_load(file)
    n = 0
    for sample in samples:
        draft, quotes = None, []
        for (role, text), in (response.items() for response in sample["responses"]):
            if role == "refiner" and text.startswith('{"edits"'):
                (edit,) = json.loads(text)["edits"]  # Its place is the quote that holds the others.
                draft = draft.replace(max(quotes, key=len), edit["text"])
            elif role in ("generator", "refiner"):
                draft = text
            elif role == "critic":
                quotes += [issue["snippet"] for issue in json.loads(text)["issues"]]
            if role != "tool" or sample["stop_reason"] == "request_failed":
                continue
            done = subprocess.run(["/usr/bin/python3", "config/tools/sql_explain.py", "config/tools/shop.sql"], cwd=ROOT, input=draft, text=True,
                                  capture_output=True, check=True)
            said = [{key: finding[key] for key in finding if key in ("severity", "message", "snippet")} for finding in json.loads(done.stdout)]
            assert said == json.loads(text), sample["id"]
            quotes = [finding["snippet"] for finding in said]
            n += 1
    assert n > 5
