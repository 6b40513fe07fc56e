"""The files of config/deploy, as far as they can be tested without a container engine."""

import os
import pathlib
import re
import resource
import shutil
import subprocess

import pytest
import yaml
from emails import Emails, address, reminder
from manuals import blocks
from relay import Relay
from stack import COMMAND, ROOT, Process, Stack, free_port, own_config, replace_in, wait_until

DEPLOY = pathlib.Path(ROOT, "config/deploy")
PASSWORDS = {
    f"{role}_PASSWORD": f"of-{role}"
    for role in ("POSTGRES", "WORKER", "OPERATOR", "REVIEWER", "PRIVACY", "SENDER")
}
DRAIN_AND_LEAVE_S = 60


@pytest.fixture
def stack():
    with Stack() as stack:  # The migration sets passwords, so the server is private.
        stack.config = own_config(stack.folder)
        stack.start_pg()
        stack.start_broker()
        stack.start_model()
        yield stack


def compose_config(folder, **env):
    (folder / ".env").write_text("".join(f"{name}={value}\n" for name, value in env.items()))
    return subprocess.run(
        [
            "docker-compose",
            "-f",
            DEPLOY / "compose.yaml",
            "--env-file",
            folder / ".env",
            "--profile",
            "cli",
            "--profile",
            "send",
            "config",
        ],
        env={"PATH": os.environ["PATH"]},
        capture_output=True,
        text=True,
    )


def start(stack, name, words, env):
    """Runs a container's command, with the stack's addresses in place of the services' names."""

    def local(text):
        text = re.sub(
            r"postgresql://(\w+):(.*)@postgres/draftmill",
            lambda url: f"{stack.conninfo_of(url[1])} password={url[2]}",
            text,
        )
        return (
            text.replace("kafka:9092", stack.brokers)
            .replace("/run/draftmill-ui", stack.folder)
            .replace("$$", "$")
        )

    env = {name: local(value) for name, value in env.items() if value is not None}
    env = stack.environment(PATH=f"{os.path.dirname(COMMAND)}:{os.environ['PATH']}", **env)
    return stack._own(Process(["env", *map(local, words)], f"{stack.folder}/{name}.log", env))


def assert_sends(stack, start_sender):
    """A worker must be running. The sender gets neither the API key nor the profiles."""
    Emails(stack, "deployed").submit(reminder("deployed-1"))
    config, settings = stack.config, stack.settings
    with Relay() as relay:
        stack.config, stack.settings = f"{stack.folder}/draftmill.yaml", {}
        shutil.copy(config, stack.config)
        replace_in(stack.config, "\nsmtp:\n", f"\nsmtp:\n  url: {relay.url}\n")
        sender = start_sender()
        stack.config, stack.settings = config, settings
        wait_until(lambda: relay.to(address("deployed-1")), what=sender.log)
        query = "SELECT usename FROM pg_stat_activity WHERE application_name = 'draftmill-send'"
        assert stack.sql(query) == [("draftmill_sender",)]
        assert sender.terminate() == 0


def test_compose(stack, tmp_path):
    assert "containers.md" in compose_config(tmp_path).stderr  # There is no default password.
    done = compose_config(tmp_path, **PASSWORDS)
    assert done.returncode == 0, done.stderr
    services = yaml.safe_load(done.stdout)["services"]

    def up(name, *words):
        service = services[name]
        return start(
            stack,
            name,
            [*service.get("entrypoint", ["draftmill"]), *(words or service["command"])],
            service["environment"],
        )

    for _ in range(2):  # It runs at every start.
        migrate = up("migrate")
        assert migrate.wait() == 0, migrate.log()
    assert stack.sql(
        "SELECT count(rolpassword) FROM pg_authid WHERE rolname LIKE 'draftmill%'"
    ) == [(5,)]
    port = str(free_port())
    stack.settings["DRAFTMILL_METRICS_LISTEN"] = f"127.0.0.1:{port}"
    probe = [word.replace("9464", port) for word in services["worker"]["healthcheck"]["test"][1:]]
    assert subprocess.run(probe, capture_output=True).returncode != 0
    worker, ui = up("worker"), up("ui")
    submit = up(
        "cli",
        "submit",
        "--profile",
        "payment-reminder",
        "--batch",
        "may",
        "--wait",
        f"{ROOT}/config/profiles/payment-reminder/invoices.csv",
    )
    assert submit.wait() == 0, submit.log()
    wait_until(lambda: subprocess.run(probe).returncode == 0, what=worker.log)
    assert_sends(stack, lambda: up("sender"))
    wait_until(lambda: f"{stack.folder}/socket" in ui.log(), what=ui.log)
    page = subprocess.run(
        [
            "curl",
            "-sf",
            "--unix-socket",
            f"{stack.folder}/socket",
            "-H",
            "X-Reviewer: admin",
            "http://localhost/batches",
        ],
        capture_output=True,
        text=True,
    ).stdout
    assert ">may<" in page
    ((subject,),) = stack.sql("SELECT min(email) FROM draftmill.v_job_label")
    for words, n_erased in (
        (["erase", "--data-subject", subject], 1),
        (["prune", "--retention_days", "0"], 2),
    ):
        command = up("privacy", *words)
        assert command.wait() == 0, command.log()
        assert min(stack.sql("SELECT count(*) FROM draftmill.erasure")[0][0], 2) == n_erased
    assert all(service["ulimits"] == {"core": 0} for service in services.values())
    assert worker.terminate() == ui.terminate() == 0


def test_no_unit_dumps_core():
    units = list(pathlib.Path(ROOT, "config").rglob("*.service"))
    assert units and all("\nLimitCORE=0\n" in unit.read_text() for unit in units)


def kubernetes(kind, name):
    objects = yaml.safe_load_all((DEPLOY / "kubernetes.yaml").read_text())
    return next(o["spec"] for o in objects if (o["kind"], o["metadata"]["name"]) == (kind, name))


def test_kubernetes(stack, tmp_path):
    stack.migrate()
    pod = kubernetes("Deployment", "draftmill-worker")["template"]["spec"]
    (container,) = pod["containers"]
    assert pod["terminationGracePeriodSeconds"] > DRAIN_AND_LEAVE_S
    env, port = {item["name"]: item["value"] for item in container["env"]}, str(free_port())
    assert env["DRAFTMILL_METRICS_LISTEN"] == f"0.0.0.0:{container['ports'][0]['containerPort']}"
    subprocess.run(
        [word.replace("/volume", str(tmp_path)) for word in pod["initContainers"][0]["command"]],
        check=True,
    )
    (state,) = (
        mount
        for mount in container["volumeMounts"]
        if mount["mountPath"] == env["DRAFTMILL_WORKER_STATE_DIR"]
    )
    worker = start(
        stack,
        "pod",
        [*container["command"], *container["args"]],
        {
            "DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_worker"),
            "DRAFTMILL_METRICS_LISTEN": f"127.0.0.1:{port}",
            "DRAFTMILL_WORKER_STATE_DIR": str(tmp_path / state["subPath"]),
        },
    )
    for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
        url = f"http://127.0.0.1:{port}{container[probe]['httpGet']['path']}"
        wait_until(
            lambda: subprocess.run(["curl", "-sfo", "/dev/null", url]).returncode == 0,
            what=worker.log,
        )
    (sender,) = kubernetes("Deployment", "draftmill-sender")["template"]["spec"]["containers"]
    login = {"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_sender")}
    assert_sends(stack, lambda: start(stack, "sender", sender["command"] + sender["args"], login))
    assert resource.prlimit(worker.pid, resource.RLIMIT_CORE) == (0, 0)
    assert worker.terminate() == 0


def test_the_web_ui_on_kubernetes(own_stack):
    template = kubernetes("Deployment", "draftmill-ui")["template"]
    service, nginx = kubernetes("Service", "draftmill-ui"), (DEPLOY / "nginx.conf").read_text()
    ui, proxy = template["spec"]["containers"]
    assert service["selector"] == template["metadata"]["labels"] and "ports" not in ui
    ports = {port["name"]: port["containerPort"] for port in proxy["ports"]}
    assert f"listen {ports[service['ports'][0]['targetPort']]};" in nginx
    (shared,) = (mount for mount in ui["volumeMounts"] if mount in proxy["volumeMounts"])
    assert f"unix:{shared['mountPath']}/socket;" in nginx

    logins, commands, _ = (
        block.text for block in blocks("config/manual/containers.md", "Kubernetes")
    )
    needed = re.findall(
        r"(?:(?:secretRef|configMap): {name|secretName): ([\w-]+)",
        (DEPLOY / "kubernetes.yaml").read_text(),
    )
    assert set(needed) == set(re.findall(r"(?:generic|configmap) (\S+)", commands))

    env = dict(line.split("=") for line in logins.replace("@db/", "@postgres/").split())
    server = start(own_stack, "ui", [*ui["command"], *ui["args"]], env)
    is_ready = ui["readinessProbe"]["exec"]["command"]
    wait_until(lambda: start(own_stack, "probe", is_ready, {}).wait() == 0, what=server.log)
    curl = ["curl", "-sf", "--unix-socket", f"{own_stack.folder}/socket", "-H", "X-Reviewer: admin"]
    subprocess.run([*curl, "http://localhost/new-batch"], check=True)  # only for operators
    assert resource.prlimit(server.pid, resource.RLIMIT_CORE) == (0, 0)
    assert server.terminate() == 0


def test_compose_runs_the_version_of_kafka_that_is_tested():
    image = yaml.safe_load((DEPLOY / "compose.yaml").read_text())["services"]["kafka"]["image"]
    tested = re.search(r"KAFKA=(\S+) tests/run kafka", pathlib.Path(ROOT, "Makefile").read_text())
    assert image == f"apache/kafka:{tested[1]}"
