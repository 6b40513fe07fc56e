"""The shipped profiles, copies of them and changed ones. It needs no server."""

import json
import re
import shutil
import subprocess

import pytest
import yaml
from golden import golden, lines_with
from stack import ROOT, own_config


@pytest.fixture
def run(alone, tmp_path):
    """Runs a command on a copy of the shipped configuration."""
    config = own_config(tmp_path)

    def run(*words, status=0):
        done = alone.draftmill(
            *words, "--config", config, env={"OPENAI_API_KEY": "asked-nobody"}, check=False
        )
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
def test_the_shipped_profiles_are_valid(run, tmp_path, folder):
    if folder != "profiles":
        shutil.rmtree(tmp_path / "config/profiles")
        (tmp_path / "config" / folder).rename(tmp_path / "config/profiles")
    run("check", "config", "--offline")


@pytest.mark.parametrize("model", ["document", "../examples/sql-answer"])
def test_a_copy_of_a_file_is_a_profile_of_its_name(run, tmp_path, model):
    profiles = tmp_path / "config/profiles"
    shutil.copy(profiles / f"{model}.yaml", profiles / "mine.yaml")
    run("check", "config", "--offline")
    assert "mine" in run("profile", "test", "mien", status=65)


def test_a_name_in_the_file_must_agree_with_the_files_name(run, edit):
    edit("document.yaml", "mode: ", "name: document\nmode: ")
    run("check", "config", "--offline")
    edit("document.yaml", "name: document", "name: report")
    assert re.search(r"document\.yaml:\d+: name: ", run("check", "config", "--offline", status=78))


def test_a_critic_without_sources_is_not_asked_to_cite_them(run, edit):
    edit("en/critic-sources.txt", "{{sources}}\n", "", folder="prompts")
    told = run("check", "config", "--offline", status=78)
    golden(lines_with(told, "document.yaml:"))


def test_naming_a_profile_ignores_other_invalid_profiles(run, edit):
    edit("document.yaml", "pass_score:", "pass_scor:")
    run("check", "text", "--profile", "customer-letter", "/dev/null", status=1)
    assert "pass_scor: " in run("profile", "test", "document", status=78)
    assert "pass_scor: " in run("profile", "test", status=78)
    assert "pass_scor: " in run("worker", "--drain", status=78)


def test_a_profile_without_a_critic_test_is_skipped_unless_it_is_named(run, tmp_path):
    for path in tmp_path.glob("config/profiles/*/critic-test.yaml"):
        path.unlink()
    run("profile", "test")
    assert "--from FILE" in run("profile", "test", "document", status=65)


def test_the_recorded_results_of_the_sql_tool_are_accurate():
    """Covers all samples except the one in which the tool returns no result."""
    with open(f"{ROOT}/tests/data/samples/sql-answer.yaml") as file:
        samples = yaml.safe_load(file)
    n = 0
    for sample in samples:
        draft, quotes = None, []
        for ((role, text),) in (response.items() for response in sample["responses"]):
            if role == "refiner" and text.startswith('{"edits"'):
                (edit,) = json.loads(text)["edits"]  # Its place is the quote that holds the others.
                draft = draft.replace(max(quotes, key=len), edit["text"])
            elif role in ("generator", "refiner"):
                draft = text
            elif role == "critic":
                quotes += [issue["snippet"] for issue in json.loads(text)["issues"]]
            if role != "tool" or sample["stop_reason"] == "request_failed":
                continue
            done = subprocess.run(
                ["/usr/bin/python3", "config/tools/sql_explain.py", "config/tools/shop.sql"],
                cwd=ROOT,
                input=draft,
                text=True,
                capture_output=True,
                check=True,
            )
            said = [
                {key: finding[key] for key in finding if key in ("severity", "message", "snippet")}
                for finding in json.loads(done.stdout)
            ]
            assert said == json.loads(text), sample["id"]
            quotes = [finding["snippet"] for finding in said]
            n += 1
    assert n > 5
