"""A project is a directory: `init` starts it, and the other commands find its settings there."""

import json
import os
import pathlib
import re
import resource
import shlex
import shutil
import subprocess
import tempfile

import pytest
from golden import golden
from jobs import ends, events, send, try_totals, wait_ended
from stack import PATIENCE_S, ROOT, program_for, replace_in, wait_until
from ui import WebUI

EXPORT = f"{ROOT}/tests/data/exports/psql.csv"
ANSWERS = "--from invoices.csv --task Hello --id id --to email --columns customer --language en-US"
NOBODY = 65534
as_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a file to another user")


class Directory:
    """Runs commands in a directory that has an export, with an API key but no other settings."""

    def __init__(self, stack, path, program=None):
        self.path, self.program = path, program
        self.env = {
            name: value
            for name, value in stack.environment().items()
            if not name.startswith("DRAFTMILL_")
        }
        self.env["OPENAI_BASE_URL"] = f"{stack.model.url}/v1"
        path.mkdir(exist_ok=True)
        shutil.copy(EXPORT, path / "invoices.csv")

    def __call__(self, command, status=0, env=None, input="", **options):
        env = {**self.env, **(env or {})}
        done = subprocess.run(
            [self.program or program_for(env), *shlex.split(command)],
            cwd=self.path,
            env=env,
            input=input,
            text=True,
            capture_output=True,
            timeout=PATIENCE_S,
            **options,
        )
        assert done.returncode == status, done.stdout + done.stderr
        return done

    def config(self, options="", **more):
        return json.loads(self(f"check config --offline --json {options}", **more).stdout)

    def files(self):
        return sorted(str(path.relative_to(self.path)) for path in self.path.rglob("*"))


@pytest.fixture
def empty(stack, tmp_path):
    return Directory(stack, tmp_path / "project")


@pytest.fixture
def project(empty):
    empty(f"init reminders {ANSWERS}")
    return empty


@pytest.fixture
def tree():
    """A copy of the source tree's data and program, which any user can enter."""
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        top = pathlib.Path(folder, "tree")
        shutil.copytree(f"{ROOT}/config", top / "config")
        (top / "build").mkdir()
        shutil.copy(program_for({}), top / "build/draftmill")
        yield top


def test_init_starts_a_project_that_try_runs_without_options(empty):
    output = empty(f"init reminders {ANSWERS}").stdout
    golden(output)
    golden((empty.path / "draftmill.yaml").read_text())
    assert empty.files() == [
        "draftmill.yaml",
        "invoices.csv",
        "profiles",
        "profiles/reminders.yaml",
    ]

    assert output.split()[-2:] == ["try", "invoices.csv"]
    output = empty("try invoices.csv").stdout
    assert try_totals(output) == [3, 3, 0, 0] and output.split()[-1] == "local"
    for options in (
        "--kafka.brokers kafka:9092",
        "--database.conninfo dbname=mine",
        "--config draftmill.yaml",
    ):
        assert empty(f"try --first 1 {options} invoices.csv").stdout.split()[-1] != "local"


def test_try_suggests_local_only_until_it_has_run(project):
    (project.path / ".draftmill").mkdir()
    (project.path / ".draftmill/environment").touch()
    assert project("try invoices.csv").stdout.split()[-1] != "local"


@pytest.mark.parametrize(
    "keys, suffix",
    [("", ""), ("GEMINI", "-gemini"), ("ANTHROPIC", "-anthropic"), ("ANTHROPIC GEMINI", "-gemini")],
)
def test_the_models_are_the_shipped_ones_of_the_vendor_whose_key_is_set(empty, keys, suffix):
    every_key = {f"{vendor}_API_KEY": "test-key" for vendor in ("OPENAI", "GEMINI", "ANTHROPIC")}
    shipped = {model.pop("name"): model for model in empty.config(env=every_key)["models"]}
    del empty.env["OPENAI_API_KEY"]
    empty.env |= {f"{vendor}_API_KEY": "test-key" for vendor in keys.split()}
    golden(empty(f"init reminders {ANSWERS}").stdout.rpartition("\n\n")[2])

    config = empty.config(env=None if keys else {"OPENAI_API_KEY": "test-key"})
    assert config["models"] == [
        {"name": name, **shipped[name + suffix]} for name in ("drafting", "critiquing")
    ]


def test_commands_outside_a_project_lead_to_init(empty):
    refusal = empty("local --kafka.brokers kafka:9092", status=78).stderr
    golden(empty("try invoices.csv", status=65).stderr + refusal)


def test_the_simulator_states_the_required_values_of_any_variables(empty):
    (empty.path / "own.csv").write_text(
        "Number,Client,Mail\n" + "".join(f"K-{i},Dana,d@example.com\n" for i in range(3))
    )
    empty(
        "init own --from own.csv --task Hello --id Number --to Mail --columns 1,2 --require 1,2"
        " --language en-US"
    )
    assert "must_include" in (empty.path / "profiles/own.yaml").read_text()
    assert try_totals(empty("try own.csv").stdout) == [3, 3, 0, 0]


def test_documents_and_tools_use_the_shipped_files_unless_the_project_has_its_own(empty):
    empty(
        "init reports --from invoices.csv --kind documents --task Summarize --id id --sources note"
        " --columns customer --language en-US"
    )
    profile = empty.path / "profiles/reports.yaml"
    assert "critic-sources" in profile.read_text()
    profile.write_text(
        profile.read_text()
        + 'tools: [{name: sums, command: [/usr/bin/python3, "{tools}/arithmetic.py"]}]\n'
    )
    assert empty.config()["problems"] == []

    own = empty.path / "prompts/en/generator.txt"
    own.parent.mkdir(parents=True)
    own.write_text(
        "Write like a pirate.\n" + pathlib.Path(ROOT, "config/prompts/en/generator.txt").read_text()
    )
    assert "like a pirate" in empty("try --dry-run --first 2 invoices.csv").stdout
    (empty.path / "tools").mkdir()
    assert len(empty.config(status=78)["problems"]) == 1


def test_a_second_profile_joins_the_project_and_must_be_named(project):
    settings = project.path / "draftmill.yaml"
    settings.write_text(mine := settings.read_text() + "# mine\n")
    output = project(f"init thanks {ANSWERS}").stdout
    assert settings.read_text() == mine
    assert try_totals(project(output.splitlines()[-1].split(maxsplit=2)[2]).stdout)[0] == 3
    for command in (
        "submit invoices.csv",
        "eval --baseline may",
        "check text",
        f"init thanks {ANSWERS}",
    ):
        project(command, status=64)


def test_the_only_profile_is_the_default_unless_a_job_names_another(project):
    text = json.dumps({"subject": "Hello", "body": "Dear [NAME], thank you for your order."})
    project("check text", input=text, status=1)
    (project.path / "checks.json").write_text('[{"type": "words", "max": 100}]')
    project("check text --checks checks.json", input=text)

    job = {"id": "1", "variables": {"customer": "Dana", "email": "dana@example.com"}}
    project("try --dry-run", input=json.dumps(job))
    project("try --dry-run", input=json.dumps({**job, "profile": "reminders"}))
    project("try --dry-run", input=json.dumps({**job, "profile": "another"}), status=65)


def test_the_option_and_the_variable_take_precedence(project):
    shipped = f"{ROOT}/config/draftmill.yaml"
    assert project.config()["file"] == "draftmill.yaml"
    assert project.config(f"--config {shipped}")["file"] == shipped
    assert project.config(env={"DRAFTMILL_CONFIG": shipped})["file"] == shipped


@as_root
@pytest.mark.parametrize("foreign", ["file", "link", "target"])
def test_settings_of_another_user_are_refused(project, foreign):
    settings = project.path / "draftmill.yaml"
    if foreign != "file":
        settings.symlink_to(settings.rename(project.path / "real.yaml"))
        assert project.config()["file"] == "draftmill.yaml"
    os.chown(settings, NOBODY, -1, follow_symlinks=foreign != "link")

    before = project.files()
    golden(project("try invoices.csv", status=78).stderr)
    project(f"init thanks {ANSWERS}", status=78)
    assert project.files() == before
    project("try --dry-run --config draftmill.yaml invoices.csv")


@as_root
def test_every_link_on_the_way_is_checked(project):
    settings, middle = project.path / "draftmill.yaml", project.path / "profiles/middle"
    settings.rename(project.path / "real.yaml")
    middle.symlink_to("../real.yaml")
    settings.symlink_to("profiles/middle")
    project.config()
    os.lchown(middle, NOBODY, -1)
    project("try --dry-run invoices.csv", status=78)


@as_root
def test_local_servers_of_another_user_are_refused(project):
    planted = project.path / ".draftmill/environment"
    planted.parent.mkdir()
    planted.touch()
    project.config()
    os.chown(planted, NOBODY, -1)
    assert ".draftmill/environment" in project("report", status=78).stderr


@as_root
def test_shipped_settings_of_another_user_are_refused_unless_the_program_is_theirs(stack, tree):
    here = Directory(stack, tree / "mine", tree / "build/draftmill")
    os.chown(tree / "config/draftmill.yaml", NOBODY, -1)
    for command in ("report", f"init reminders {ANSWERS}"):
        assert f"{tree}/config/draftmill.yaml" in here(command, status=78).stderr
    os.chown(here.program, NOBODY, -1)
    here.config()


def test_check_config_suggests_local_before_any_server_is_set(project, tmp_path):
    said = project("check config", status=78, env={"PGHOST": str(tmp_path)}).stdout
    assert "run `draftmill local`" in said and ": 1 problem\n" in said


def test_a_dangling_link_is_neither_skipped_nor_followed(empty):
    (empty.path / "draftmill.yaml").symlink_to("missing.yaml")
    empty("try --dry-run --profile payment-reminder invoices.csv", status=78)
    empty(f"init reminders {ANSWERS}", status=78)
    assert empty.files() == ["draftmill.yaml", "invoices.csv"]


@pytest.mark.parametrize(
    "place, options",
    [
        (".", ""),
        ("config", ""),
        ("config/profiles", ""),
        ("mine", "--config ../config/draftmill.yaml"),
    ],
)
def test_nothing_is_written_into_the_source_tree(stack, tree, place, options):
    here = Directory(stack, tree / place, tree / "build/draftmill")
    before = set(tree.rglob("*"))
    golden(here(f"init reminders {ANSWERS} {options}", status=64).stderr.replace(str(tree), "TREE"))
    assert set(tree.rglob("*")) == before


def test_a_new_directory_in_the_source_tree_can_be_a_project(stack, tree):
    here = Directory(stack, tree / "mine", tree / "build/draftmill")
    here(f"init reminders {ANSWERS}")
    assert here.config()["file"] == "draftmill.yaml"


def test_nothing_is_written_into_etc(empty):
    """There are no answers, so that a broken check cannot write there."""
    empty.path = pathlib.Path("/etc")
    golden(empty(f"init reminders --from {EXPORT}", status=64).stderr)


def test_settings_in_config_are_used_only_if_they_are_named(empty):
    shutil.copytree(f"{ROOT}/config", empty.path / "config")
    assert empty.config()["file"] == f"{ROOT}/config/draftmill.yaml"
    empty(f"init reminders {ANSWERS} --config config/draftmill.yaml")
    assert (empty.path / "config/profiles/reminders.yaml").exists() and not (
        empty.path / "draftmill.yaml"
    ).exists()


@pytest.mark.parametrize("failing", ["profiles/reminders.yaml", "draftmill.yaml"])
def test_a_failed_write_leaves_nothing(stack, tmp_path, failing):
    env = {"OPENAI_API_KEY": "", "ANTHROPIC_API_KEY": "test-key"}  # the longest settings
    whole, cut = Directory(stack, tmp_path / "whole"), Directory(stack, tmp_path / "cut")
    short = ANSWERS.replace("--to email", "--kind documents --sources none").replace("en-US", "de")
    for directory in (whole, cut):  # so that the profile is shorter than the settings
        (directory.path / "invoices.csv").write_text("id,customer\n1,Al\n")
    whole(f"init reminders {short}", env=env)
    limit = (whole.path / failing).stat().st_size - 1
    done = cut(
        f"init reminders {short}",
        status=74,
        env=env,
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (limit, limit)),
    )
    assert failing in done.stderr and cut.files() == ["invoices.csv"]


def test_profiles_in_the_home_directory_belong_to_the_shipped_settings_only(stack, tree):
    """The user cannot write to the tree, as with the package."""
    home = Directory(stack, tree.parent / "home", tree / "build/draftmill")
    mine = Directory(stack, home.path / "mine", home.program)
    mine.path.chmod(0o777)
    old = home.path / ".config/draftmill/profiles"
    old.mkdir(parents=True)
    options = {
        "env": {"HOME": str(home.path), "XDG_CONFIG_HOME": ""},
        "user": None if os.geteuid() else NOBODY,
    }
    mine(f"init reminders {ANSWERS}", **options)
    assert not list(old.iterdir())

    shutil.copy(mine.path / "profiles/reminders.yaml", old / "old.yaml")
    for profiles in (tree / "config/profiles", mine.path / "profiles"):
        profiles.chmod(0o555)
    home("try --dry-run --profile old invoices.csv", **options)
    mine("try --dry-run --profile old invoices.csv", status=64, **options)
    Directory(stack, tree / "config", home.program)(
        "try --dry-run --profile old invoices.csv", **options
    )


def test_the_servers_see_new_and_edited_profiles_without_a_restart(stack, project, monkeypatch):
    def offered():
        page = olga.get("/new-batch")
        return [
            part.split('"')[0] for part in page.html.split('name="profile" value="')[1:]
        ], page.text

    monkeypatch.setattr(stack, "config", str(project.path / "draftmill.yaml"))
    worker = stack.start_worker()
    project.env |= stack.settings
    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        assert offered()[0] == ["reminders"]
        project("submit --batch first --wait invoices.csv")
        assert json.loads(project("eval --baseline first --json").stdout)

        project(f"init thanks {ANSWERS}")
        replace_in(project.path / "profiles/thanks.yaml", "task: Hello", "task: Say thank you")
        names, text = offered()
        assert names == ["reminders", "thanks"] and "Say thank you" in text

    wait_until(lambda: events(worker, "profiles_reloaded"))
    send(
        stack,
        {
            "id": "late",
            "profile": "thanks",
            "variables": {"customer": "Dana", "email": "dana@example.com"},
        },
    )
    wait_ended(stack, "late")
    assert ends(stack, "late")["late"][0] == "passed"
    assert worker.terminate() == 0


def test_a_handwritten_profile_is_told_which_settings_to_copy(empty):
    (empty.path / "profiles").mkdir()
    shutil.copy(f"{ROOT}/config/profiles/payment-reminder.yaml", empty.path / "profiles/own.yaml")
    command = f"try --profile own --dry-run {ROOT}/config/profiles/payment-reminder/invoices.csv"
    advice = re.search(r"copy (.*) here", empty(command, status=64).stderr)
    shutil.copy(advice[1], empty.path)
    assert "profiles/ is ignored" not in empty(command).stderr
