"""The README's commands on Apache Kafka, and the limits of the simulated model."""

import os
import pathlib
import re
import shlex
import shutil
import subprocess
import urllib.request

import psycopg2
import pytest
from billing import TOPIC, use_example
from jobs import QUICK_MODEL
from manuals import blocks, runs
from quick_start import approve_an_escalation, run_the_readmes_job
from relay import Relay
from stack import BUILD, PATIENCE_S, ROOT, Process, Stack, wait_until

START_S = 600  # including the download of Kafka, on a busy machine
PSQL = 'psql "$(cat .draftmill/conninfo)" -XAtc'


def link_missing(directory, entries):
    for entry in entries:
        if not (directory / entry.name).exists():
            (directory / entry.name).symlink_to(entry)


class Clone:
    """Has links to the files of the real clone, so nothing is built again. The README writes to
    config/, so that is a copy, and so is the program, which finds config/ from its own path."""

    def __init__(self, stack):
        self.stack, self.path = stack, pathlib.Path(stack.folder, "clone")
        shutil.copytree(f"{ROOT}/config", self.path / "config", symlinks=True)
        (self.path / "build").mkdir()
        shutil.copy2(f"{BUILD}/draftmill", self.path / "build")
        link_missing(self.path / "build", pathlib.Path(BUILD).iterdir())
        link_missing(self.path, pathlib.Path(ROOT).glob("[!.]*"))
        self.env = stack.environment(
            GIT_DIR=f"{ROOT}/.git", GIT_WORK_TREE=ROOT, XDG_CACHE_HOME=f"{BUILD}/kafka/cache"
        )
        del self.env["DRAFTMILL_CONFIG"]
        for name in stack.settings:
            del self.env[name]

    def run(self, command, status=0):
        done = subprocess.run(
            ["bash", "-o", "pipefail", "-c", command],
            cwd=self.path,
            env=self.env,
            text=True,
            capture_output=True,
            timeout=PATIENCE_S,
        )
        assert done.returncode == status, f"{command}\n{done.stdout}{done.stderr}"
        return done.stderr if status else done.stdout

    def start(self, command):
        words = shlex.split(command, comments=True)
        log = f"{self.stack.folder}/local.log"
        local = self.stack._own(Process(words, log, self.env, cwd=self.path))
        wait_until(lambda: "Ctrl-C" in local.log() or not local.alive, START_S, what=local.log)
        assert local.alive, local.log()
        return local

    def start_consumer(self, command):
        log = f"{self.stack.folder}/consumer.log"
        return Process(shlex.split(command), log, self.env, cwd=self.path)


@pytest.fixture
def clone():
    with Stack() as stack:
        clone = Clone(stack)
        yield clone
        for process in stack._processes:
            process.terminate()
        shutil.rmtree(os.path.realpath(clone.path / ".draftmill/postgres"), ignore_errors=True)


@runs("README.md", "Quick start")
def test_the_quick_start_takes_a_job_all_the_way(page, clone):
    use_example(f"{clone.path}/config/draftmill.yaml")  # Its topic does not exist yet.
    local = page.run(clone.start, "make local")
    assert TOPIC in clone.run("kcat -F .draftmill/kcat.conf -L")
    assert "SIMULATED" in local.log()
    wait_until(lambda: "32 at a time" in local.log(), what=local.log)
    run_the_readmes_job(page, clone.run, clone.start_consumer)
    assert "Use the price in the description." in clone.run("build/draftmill show lamp-1")
    approve_an_escalation(clone.run)
    assert clone.run(f"{PSQL} 'table draftmill.undo_window'") == "0\n"

    # The simulator fills any fields.
    clone.run("cd config/profiles; sed '/^output_schema/d; /^  /d' shop.yaml >description.yaml")
    profile = clone.run("cat config/profiles/description.yaml")
    for fields in "headline, body", "subject, teaser", "title, summary, details":
        clone.run(f"sed -i '/^fields/d; 1a fields: [{fields}]' config/profiles/description.yaml")
        rows = "printf 'product,material,price\\nLamp,oak,49\\n'"
        clone.run(f"{rows} | build/draftmill try --profile description --format csv")

    # A typo in that profile is reported where the user is looking.
    clone.run("echo 'constrants: []' >>config/profiles/description.yaml")
    wait_until(lambda: "constrants" in local.log(), what=local.log)
    (clone.path / "config/profiles/description.yaml").write_text(profile)

    # The manual's job can be piped to kcat, and one with several lines is told why it failed.
    job = blocks("config/manual/messages.md", "Submit a job")[0].text
    kcat = "kcat -qF .draftmill/kcat.conf"
    for text in (job, job.replace(', "variables"', ',\n"variables"')):
        clone.run(f"printf %s {shlex.quote(text)} | {kcat} -P -t draftmill.jobs")
    assert "on one line" in clone.run(f"{kcat} -C -t draftmill.jobs.dlq -c 2 -f %h")
    wait_until(lambda: clone.run(f"{PSQL} 'select count(*) from draftmill.outcome'") == "3\n")

    # The broker keeps its login.
    clone.run("kcat -F <(grep bootstrap .draftmill/kcat.conf) -L -m 2", status=1)
    assert (clone.path / ".draftmill/kcat.conf").stat().st_mode & 0o077 == 0

    # The model is labeled in the trail, on a terminal and in the browser.
    models = clone.run(f"{PSQL} 'select distinct model from draftmill.v_call order by 1'")
    assert models.split() == ["simulated-critiquing", "simulated-drafting"]
    assert "model is simulated" in clone.run("build/draftmill report 2>&1")
    browser = urllib.request.build_opener(
        urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor()
    )
    assert b"Simulated model" in browser.open(re.search(r"http://\S+", local.log())[0]).read()

    clone.run("build/draftmill verify")
    assert "never emailed" in clone.run("build/draftmill send --smtp.url smtp://localhost", 78)

    # Once it has stopped, the models are real again, and so they need another database.
    local.terminate()
    wait_until(lambda: "OPENAI_API_KEY" in clone.run("build/draftmill check config 2>&1; :"))
    assert "add --simulate" in clone.run("build/draftmill local", status=78)

    # The same job then reaches a vendor, or the user's own server.
    vendor = clone.stack.start_model(key="sk-test", **QUICK_MODEL)
    with_key = {"OPENAI_API_KEY=...": f"OPENAI_API_KEY=sk-test OPENAI_BASE_URL={vendor.url}/v1"}
    assert "1 of 1 passed" in page.run(clone.run, "try", with_key)
    server = clone.stack.start_model(key="none", **QUICK_MODEL)
    printed = clone.run(
        f"OPENAI_API_KEY=none OPENAI_BASE_URL={server.url}/v1 build/draftmill try job.json"
        " --models.drafting.id own-writer --models.critiquing.id own-critic"
    )
    assert "1 of 1 passed" in printed and "own-critic" in printed and "simulated" not in printed
    assert vendor.stats()["requests"] == server.stats()["requests"] == 4


def test_simulated_and_real_models_never_share_a_database(own_stack):
    """As after a dump, the programs get no hint from their settings."""
    stack = own_stack

    def refusal(*words, **env):
        done = stack.draftmill(*words, env=env, check=False)
        assert done.returncode == 78, done.stderr
        return done.stderr

    worker = ["worker", "--database.conninfo", stack.conninfo_of("draftmill_worker")]
    assert "for real models" in refusal(*worker, DRAFTMILL_SIMULATOR=f"{stack.model.url}/v1")

    stack.sql("INSERT INTO draftmill.simulation DEFAULT VALUES")
    reviewer = stack.conninfo_of("draftmill_reviewer")
    assert "is a simulation" in refusal(*worker)
    assert "is a simulation" in refusal("ui", "--as", "ana", "--database.conninfo", reviewer)
    assert "never emailed" in refusal("send", "--smtp.url", "smtp://localhost")
    with pytest.raises(psycopg2.errors.RaiseException, match="never emailed"):
        stack.sql("SELECT draftmill.record_test_copy(1, 'ana@example.com', 'ana')")


def test_try_sends_no_copy_of_a_simulated_email(own_stack, tmp_path):
    shutil.copy(f"{ROOT}/config/draftmill.yaml", tmp_path)
    (tmp_path / "profiles").mkdir()
    (tmp_path / "profiles/reminders.yaml").write_text(
        pathlib.Path(ROOT, "config/profiles/payment-reminder.yaml").read_text()
        + 'send: {from: billing@example.com, to: "{{email}}"}\n'
    )
    rows = f"{ROOT}/config/profiles/payment-reminder/invoices.csv"
    with Relay() as relay:
        env = {"DRAFTMILL_CONFIG": f"{tmp_path}/draftmill.yaml", "DRAFTMILL_SMTP_URL": relay.url}
        words = ["try", "--first", "1", "--send-to", "me@example.com", rows]
        simulator = {"DRAFTMILL_SIMULATOR": f"{own_stack.model.url}/v1"}
        done = own_stack.draftmill(*words, env=env | simulator, check=False)
        assert "never emailed" in done.stderr and not relay.ledger
        own_stack.draftmill(*words, env=env)
        assert len(relay.ledger) == 1
