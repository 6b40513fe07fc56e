"""The two images, and scripts/container/draftmill, which runs one like the native command."""

import contextlib
import csv
import io
import os
import pathlib
import pwd
import re
import shlex
import shutil
import signal
import socket
import subprocess
import time
import types

import dialogue
import pytest
from engine import BASE, BUILD_S, HOST_NETWORK, MODEL, MODEL_PORT, START_S, podman
from jobs import QUICK_MODEL, try_totals
from manuals import runs
from quick_start import approve_an_escalation, run_the_readmes_job
from stack import ROOT, Process, Stack, wait_until
from ui import Person

MANUAL = "config/manual/containers.md"
KEY = "key-from-the-environment"
N_ROWS = 5
EXPORT = "Invoice,Customer,Email\n" + "".join(
    f"INV-{i},Dana Miller,dana{i}@example.com\n" for i in range(N_ROWS)
)
INIT = (
    "draftmill init reminders --from invoices.csv --task 'Remind the customer.' --id Invoice"
    " --to Email --columns 1,2 --language en-US"
)
NAMELESS_USER = 4321
# Podman with the flags that the script gives to Docker. Like Docker, it leaves /etc/passwd alone.
DOCKER = """#!/bin/sh
case $1 in
--version) echo 'Docker version 28' ;;
info) echo '[name=seccomp,profile=builtin]' ;;
run) shift && exec podman run --passwd=false "$@" ;;
*) exec podman "$@" ;;
esac
"""
as_root = pytest.mark.skipif(os.geteuid() != 0, reason="Docker's flags need an engine run by root")


class Project:
    """A private directory with an export, and a shell that has the script in its PATH."""

    def __init__(self, stack, name="my prøject, 1"):
        self.stack, self.path = stack, pathlib.Path(stack.folder, name)
        self.path.mkdir(0o700)
        (self.path / "invoices.csv").write_text(EXPORT)
        self.env = {
            **{k: v for k, v in stack.environment().items() if not k.startswith("DRAFTMILL_")},
            "PATH": f"{ROOT}/scripts/container:{os.environ['PATH']}",
            "CONTAINER_ENGINE": "podman",
            "CONTAINER_FLAGS": HOST_NETWORK,
            "OPENAI_BASE_URL": f"{stack.model.url}/v1",
        }

    def __call__(self, command, status=0, timeout_s=START_S):
        done = subprocess.run(
            ["bash", "-ec", command],
            cwd=self.path,
            env=self.env,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=timeout_s,
        )
        assert done.returncode == status, f"{command}\n{done.stdout}{done.stderr}"
        return done.stdout

    def start(self, command, until="Ctrl-C"):
        log = f"{self.stack.folder}/{time.monotonic_ns()}.log"
        words = ["env", "--default-signal", *shlex.split(command)]
        process = self.stack._own(Process(words, log, self.env, cwd=self.path))
        wait_until(lambda: until in process.log() or not process.alive, START_S, what=process.log)
        assert process.alive, process.log()
        return process

    def outputs(self, batch):
        text = self(f"draftmill export --batch {batch}").removeprefix("\ufeff")
        return sorted(row["id"] for row in csv.DictReader(io.StringIO(text)))


def log_in(server):
    """Opens the printed address, after checking that the token and the Host header matter."""
    address = r"(http://127.0.0.1:(\d+))(/\w{32})?/\S*token=(\w+)"
    url, port, root, token = re.search(address, server.log()).groups("")
    person = Person(types.SimpleNamespace(url=url, port=int(port), process=server), "", "en")
    request = person.request
    person.request = lambda method, path, *more, **named: request(
        method, root + path.removeprefix(root), *more, **named
    )
    assert person.get("/batches").status == person.get(f"/?token={token}0").status == 403
    person.headers["Cookie"] = person.get(f"/?token={token}").headers["Set-Cookie"].split(";")[0]
    assert person.get("/batches").status == 200
    assert person.get("/batches", {"Host": f"evil.example:{port}"}).status == 403

    addresses = subprocess.check_output(["hostname", "--all-ip-addresses"], text=True).split()
    for address in ["127.0.0.2", *addresses]:
        with pytest.raises(OSError):
            socket.create_connection((address, port), timeout=2).close()
    return person


def interrupt(process):
    """Ctrl-C signals the whole process group, which includes the engine's client."""
    os.killpg(process.pid, signal.SIGINT)
    return process.wait(START_S)


@pytest.fixture
def stack(images):
    with Stack() as stack:
        stack.start_model(key=KEY, shares="clean=1", **QUICK_MODEL)
        yield stack
        podman("rm --all --force --time 0")


@pytest.fixture
def project(stack):
    return Project(stack)


@runs(MANUAL, "podman build")
def test_the_production_image_is_small_and_runs_as_a_normal_user(page, images):
    def run(image, script):
        return podman(f"run --rm {HOST_NETWORK} --entrypoint sh {image} -c '{script}'").stdout

    def megabytes(image):
        return int(podman(f"image inspect --format {{{{.Size}}}} {image}").stdout) / 1e6

    page.run(str)  # The fixture has run them.
    for image in ("draftmill", "draftmill-local"):
        assert run(image, "id -u; for p in cc gcc make mvn; do command -v $p; done; :") == "10001\n"
    assert "0 problems" in run("draftmill", "OPENAI_API_KEY=x draftmill check config --offline")
    assert megabytes("draftmill") - megabytes(BASE) < 200
    assert run("draftmill-local", "find /usr -type f -perm /6000") == ""


@runs("README.md", "scripts/container/draftmill demo")
def test_the_first_use_builds_the_image_and_runs_the_demo(page, project):
    podman("untag draftmill-local")
    del project.env["OPENAI_API_KEY"], project.env["OPENAI_BASE_URL"]
    output = page.run(project, replace={"scripts/container/": ""}, timeout_s=BUILD_S)
    assert output.startswith("Model     SIMULATED") and "`draftmill demo UI=1`" in output
    with open(re.search(r"^Outputs +(.*)", output, re.M)[1], encoding="utf-8-sig") as file:
        assert len(list(csv.DictReader(file))) == int(re.search(r"Results +(\d+)", output)[1]) > 50


@runs("README.md", "cat > config/profiles", "kcat", "psql")
def test_the_quick_start_works_in_the_container(page, project):
    del project.env["OPENAI_API_KEY"], project.env["OPENAI_BASE_URL"]
    for folder in "config", "scripts/container":  # which make it a clone
        shutil.copytree(f"{ROOT}/{folder}", project.path / folder)
    manual = pathlib.Path(ROOT, "config/manual/containers.md").read_text()
    start, shell = re.findall(r"`(scripts/container/draftmill .*?)`", manual)

    def run(command):
        return project(f"{shell} <<'TYPED'\n{command}\nTYPED")

    def start_consumer(command):
        return project.start(f"{shell} -c {shlex.quote(command)}", until="")

    local = project.start(start)
    run_the_readmes_job(page, run, start_consumer)
    approve_an_escalation(run)
    assert interrupt(local) == 0


@pytest.mark.parametrize(
    "engine, owner",
    [
        ("podman", os.geteuid()),
        pytest.param("docker", 0, marks=as_root),
        pytest.param("docker", NAMELESS_USER, marks=as_root),
    ],
)
def test_a_batch_survives_its_container(stack, project, engine, owner):
    if engine == "docker":
        project.env["CONTAINER_ENGINE"] = docker = f"{stack.folder}/docker"
        pathlib.Path(docker).write_text(DOCKER)
        os.chmod(docker, 0o755)
        project(f"chown -R {owner}:{owner} .")
        project.env["SUDO_UID"] = str(owner)
    project(INIT)
    assert try_totals(project("draftmill try invoices.csv"))[:2] == [N_ROWS, N_ROWS]
    project("draftmill batch", status=69)

    local = project.start("draftmill local")
    user, capabilities = project("draftmill shell -c 'id -u; grep CapEff /proc/$$/status'").split(
        "\nCapEff:"
    )
    assert int(user) != 0 and int(capabilities, 16) == 0
    client = project(f"ps -ww -o args= --ppid {local.pid}")
    assert "OPENAI_API_KEY" in client and KEY not in client
    project("draftmill submit --batch may --hold --wait --format csv - <invoices.csv")
    assert ">may<" in log_in(local).get("/batches").html

    podman("kill --all")
    local.wait()
    local = project.start("draftmill local")
    project("draftmill batch release may && draftmill verify")
    wait_until(lambda: project.outputs("may") == [f"INV-{i}" for i in range(N_ROWS)])
    assert interrupt(local) == 0 and podman("ps --quiet").stdout == ""

    files = list(project.path.rglob("*"))
    assert project.path / ".draftmill/postgres/data/PG_VERSION" in files
    assert {(file.lstat().st_uid, file.is_symlink()) for file in files} == {(owner, False)}


def test_the_web_ui_works_through_published_ports(own_network, stack, project):
    other = Project(stack, "other")
    project.env |= {
        "CONTAINER_FLAGS": own_network,
        "OPENAI_BASE_URL": f"http://127.0.0.1:{MODEL_PORT}/v1",
    }
    other.env |= {"CONTAINER_FLAGS": own_network, "MODEL": "simulated"}
    project(INIT)
    with socket.socket() as busy:
        with contextlib.suppress(OSError):  # It may be busy already.
            busy.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            busy.bind(("127.0.0.1", 8640))
            busy.listen()
        local = project.start("draftmill local")
        demo = other.start("draftmill demo UI=1")
        socket.create_connection(("127.0.0.1", 8640), timeout=START_S).close()
    person, visitor = log_in(local), log_in(demo)
    assert len({8640, person.ui.port, visitor.ui.port}) == 3
    assert podman("ps --format {{.Ports}}").stdout.count("127.0.0.1:") == 2
    assert ">demo<" in visitor.get("/batches").html

    project.start(f"draftmill shell -c 'exec {MODEL} --key {KEY}'", until="port")
    project("draftmill submit --batch may --wait invoices.csv")
    assert ">may<" in person.get("/batches").html and len(project.outputs("may")) == N_ROWS
    assert person.upload(EXPORT.replace("INV", "NEW"), profile="reminders").status == 303
    assert interrupt(local) == interrupt(demo) == 0


def test_a_command_that_joins_local_behaves_like_a_native_one(project):
    project(INIT)
    project.start("draftmill local")
    project("draftmill local", status=78)
    project("echo '{' | draftmill submit -", status=65)
    script = "trap 'exit 7' INT; echo waiting; while sleep 0.1; do :; done"
    command = project.start(f'draftmill shell -c "{script}"', until="waiting")
    command.send(signal.SIGINT)
    assert command.wait() == 7

    actor = pwd.getpwuid(os.geteuid()).pw_name
    project("draftmill submit --batch may invoices.csv")
    dump = '. .draftmill/environment; pg_dump -a "$DRAFTMILL_DATABASE_CONNINFO"'
    assert f"\t{os.environ.get('SUDO_USER', actor)}\t" in project(f"draftmill shell -c '{dump}'")


def test_a_terminal_is_passed_on(project):
    words = shlex.split(INIT.replace("--task 'Remind the customer.'", "--kind emails --require 1"))
    words += ["--once-per", "campaign", "--keep", "all", "--type", "2=name"]
    words += ["--signature", "none", "--send-from", "no"]
    status, screen = dialogue.converse(words, ["Say hello."], env=project.env, cwd=project.path)
    assert status == 0, screen
    assert "Say hello." in (project.path / "profiles/reminders.yaml").read_text()


def test_only_the_variables_of_draftmill_are_passed_on(project):
    project(f"{INIT}; sed -i s/env:OPENAI_API_KEY/env:OWN_KEY/ draftmill.yaml")
    variables = project("OWN_KEY='a b' DRAFTMILL_TIME_ZONE=UTC OTHER=1 draftmill shell -c env")
    assert {"OWN_KEY=a b", "DRAFTMILL_TIME_ZONE=UTC"} <= set(variables.splitlines())
    assert "OTHER=" not in variables


def test_a_database_of_another_version_is_left_alone(project):
    project(f"{INIT}; mkdir -p .draftmill/postgres/data")
    project("echo 15 >.draftmill/postgres/data/PG_VERSION")
    assert "PostgreSQL 15" in project("draftmill local 2>&1", status=69)
