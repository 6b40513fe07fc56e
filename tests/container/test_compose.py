"""config/deploy/compose.yaml on Podman, with the commands of the manual."""

import base64
import os
import pathlib
import re
import shutil
import types

import pytest
import yaml
from engine import BUILD_S, HOST_NETWORK, MODEL, MODEL_PORT, START_S, podman
from manuals import runs
from stack import ROOT, Process, Stack, free_port, replace_in, wait_until
from ui import Person

SERVICES = yaml.safe_load(pathlib.Path(ROOT, "config/deploy/compose.yaml").read_text())["services"]
STAND_INS = {"kafka": "kafka", "postgres": "postgres", "proxy": "nginx"}  # service: its target


@pytest.fixture(params=["real", "stand-in"])
def servers(request, own_network):
    for service, target in STAND_INS.items():
        image = "docker.io/" + re.sub(r"\${\w+:-(.*)}", r"\1", SERVICES[service]["image"])
        if request.param == "stand-in":
            build = f"build {HOST_NETWORK} --target {target} -t {image} tests/container/stand-ins"
            podman(build, timeout_s=BUILD_S)
        elif podman(f"pull {image}", check=False, timeout_s=BUILD_S).returncode:
            pytest.skip(f"{image} cannot be pulled, so the file ran only with stand-ins")


@pytest.fixture
def stack(servers):
    with Stack() as stack:
        yield stack
        podman("rm --force --ignore --time 0 model")  # It is on the worker's network.
        podman("rm --all --force --time 0")
        podman("volume prune --force")
        podman("network rm --force deploy_default", check=False)


@runs("config/manual/containers.md", "Docker Compose")
def test_a_batch_and_the_web_ui(page, stack):
    config, port = pathlib.Path(stack.folder, "config"), free_port()
    shutil.copytree(f"{ROOT}/config", config, ignore=shutil.ignore_patterns(".env", "users"))
    replace_in(config / "deploy/compose.yaml", "127.0.0.1:8640:", f"127.0.0.1:{port}:")
    replace_in(config / "deploy/compose.yaml", "{core: 0}", "{core: 0, nofile: 1024, nproc: 1024}")
    settings = yaml.safe_load((config / "draftmill.yaml").read_text())
    settings["providers"]["openai"]["base_url"] = f"http://127.0.0.1:{MODEL_PORT}/v1"
    settings["smtp"] = {"url": "smtp://127.0.0.1:1"}
    (config / "draftmill.yaml").write_text(yaml.safe_dump(settings))

    address = f"unix://{stack.folder}/engine"
    env = stack.environment(DOCKER_HOST=address, OPENAI_API_KEY="test-key")

    def start(command):
        command = command.replace("docker compose", "docker-compose")
        log = f"{stack.folder}/{len(stack._processes)}.log"
        return stack._own(Process(["bash", "-ec", command], log, env, cwd=config / "deploy"))

    def shell(command):
        process = start(command)
        assert process.wait(START_S) == 0
        return process.log()

    def is_up():
        """Podman's own health checks need systemd."""
        for container in podman("ps --quiet").stdout.split():
            podman(f"healthcheck run {container}", check=False)
        return not up.alive

    service = start(f"exec podman system service --time 0 {address}")
    wait_until(lambda: os.path.exists(f"{stack.folder}/engine"), what=service.log)
    page.run(shell, ">users", {"passwd -6": "passwd -6 secret"})
    shell("echo COMPOSE_PROFILES=send >>.env")
    up = page.run(start, "up -d")
    wait_until(is_up, START_S, every_s=10, what=up.log)
    assert up.wait() == 0
    wait_until(lambda: "sender_started" in shell("docker compose logs sender"), every_s=2)

    worker = shell("docker compose ps -q worker").split()[-1]
    model = f"draftmill-local shell -c '{MODEL} --key test-key'"
    podman(f"run -d --name model --network container:{worker} {model}")
    page.run(shell, "cli submit", {"--format": "--wait --format"})
    assert "reminder-4105" in shell("docker compose run --rm -T cli export --batch may")
    page.run(shell)

    admin = Person(types.SimpleNamespace(url="", port=port, process=up), "forged", "en")
    assert admin.get("/batches").status == 401
    admin.headers["Authorization"] = f"Basic {base64.b64encode(b'admin:secret').decode()}"
    assert ">may<" in admin.get("/batches").html
    assert admin.get("/new-batch").status == 200  # only for operators
