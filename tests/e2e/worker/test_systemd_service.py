"""A worker as a service: sd_notify messages, key file rotation, and the systemd units."""

import contextlib
import os
import shutil
import signal
import socket
import subprocess
import threading
import time

import pytest
from jobs import QUICK_GROUP, events, job, send, wait_ended
from stack import BUILD, HELD_MS, ROOT, Stack, wait_until, widen_caps

UNITS = {"draftmill.service": "worker", "draftmill-send.service": "send"}  # with their commands
WATCHDOG_MS = 2000
KEY = "sim-key"


class Manager:
    """The receiving end of sd_notify(3). Records each notification with its time."""

    def __init__(self, path):
        self.path, self.told = path, []
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.socket.bind(path)
        threading.Thread(target=self.receive, daemon=True).start()

    def receive(self):
        """Reads all the time, as systemd does, because a sender waits if the queue is full."""
        with contextlib.suppress(OSError):
            while text := self.socket.recv(4096).decode():
                self.told.append((time.monotonic(), text))

    def read(self):
        return list(self.told)

    def states(self):
        return [text for _, text in self.read() if text != "WATCHDOG=1"]

    def n_alive(self):
        return sum(text == "WATCHDOG=1" for _, text in self.read())


@contextlib.contextmanager
def service(key):
    """Yields a stack whose worker has sent its first state to a service manager."""
    with Stack() as stack:
        stack.config = f"{stack.folder}/config/draftmill.yaml"
        shutil.copytree(
            f"{ROOT}/config",
            f"{stack.folder}/config",
            ignore=lambda folder, names: [
                name
                for name in names
                if folder.endswith("/profiles") and not name.startswith("customer-letter")
            ],
        )
        widen_caps(stack.config)
        stack.settings.update(QUICK_GROUP)
        stack.create_database()
        stack.start_broker()
        stack.start_model(generator_ms=300, critic_ms=5, refiner_ms=5, key=KEY)
        change(
            stack, "draftmill.yaml", " key: env:OPENAI_API_KEY", f" key: file:{stack.folder}/key"
        )
        write(f"{stack.folder}/key", f"{key}\n")
        stack.manager = Manager(f"{stack.folder}/notify")
        stack.worker = stack.start_worker(
            env={"NOTIFY_SOCKET": stack.manager.path, "WATCHDOG_USEC": str(WATCHDOG_MS * 1000)}
        )
        with stack.manager.socket:
            wait_until(stack.manager.states, what="the first word")
            yield stack


@pytest.fixture(scope="module")
def stack():
    """Its worker begins with a key that the model refuses."""
    with service("an-old-key") as started:
        yield started


def write(path, text):
    with open(path, "w") as file:
        file.write(text)


def change(stack, name, old, new):
    """Replaces the only match in a configuration file, and returns the original text."""
    path = f"{stack.folder}/config/{name}"
    with open(path) as file:
        text = file.read()
    assert text.count(old) == 1, f"{name} has {text.count(old)} times {old}"
    write(path, text.replace(old, new))
    return text


def test_ready_is_sent_when_the_worker_accepts_jobs(stack):
    assert stack.manager.states() == ["READY=1"]
    assert events(stack.worker, "worker_ready")


def test_the_event_loop_pings_twice_per_watchdog_interval(stack):
    begin = len(stack.manager.read())

    def has_a_short_gap():
        """A busy machine may delay any ping, but not all of them."""
        at = [when for when, text in stack.manager.read()[begin:] if text == "WATCHDOG=1"]
        gaps_ms = [1000 * (later - sooner) for sooner, later in zip(at, at[1:])]
        return any(0.4 * WATCHDOG_MS < gap_ms < 0.6 * WATCHDOG_MS for gap_ms in gaps_ms)

    wait_until(has_a_short_gap, what="two pings that are half an interval apart")


def test_a_job_in_flight_continues_with_a_new_key(stack):
    send(stack, job("locked-out"))
    wait_until(
        lambda: [e for e in events(stack.worker, "call_failed") if e["class"] == "credentials"],
        what="a refused key",
    )
    write(f"{stack.folder}/key", f"{KEY}\n")
    assert wait_ended(stack, "locked-out")["locked-out"] == ("passed", "no_issues")


def test_sighup_only_logs_a_hint(stack):
    stack.worker.send(signal.SIGHUP)
    (line,) = wait_until(lambda: events(stack.worker, "sighup_ignored"))
    assert "restart" in line["reason"] and stack.manager.states() == ["READY=1"]


def test_stopping_is_sent():
    with service(KEY) as stack:
        stack.model.control(latency_ms=HELD_MS)
        send(stack, job("last"))
        wait_until(lambda: stack.model.stats()["in_flight"] > 0, what="a call to wait for")
        n = len(stack.manager.states())
        stack.worker.send(signal.SIGTERM)
        wait_until(lambda: len(stack.manager.states()) > n, what="the word of its end")
        stack.model.control(latency_ms=-1)
        assert stack.worker.wait() == 0
        assert stack.manager.states()[n:] == ["STOPPING=1"]


# ---- the units


@pytest.fixture(params=UNITS)
def unit(request, tmp_path):
    """A unit with the program that was built."""
    if not shutil.which("systemd-analyze"):
        pytest.skip("there is no systemd-analyze here")
    with open(f"{ROOT}/config/deploy/systemd/{request.param}") as file:
        text = file.read()
    path = tmp_path / request.param
    path.write_text(text.replace("/usr/local/bin/draftmill", f"{BUILD}/draftmill"))
    return str(path)


def analyze(*words):
    return subprocess.run(["systemd-analyze", *words], text=True, capture_output=True)


def test_systemd_has_no_warnings_about_the_unit(unit):
    done = analyze("verify", "--man=no", unit)
    assert (done.returncode, done.stdout + done.stderr) == (0, "")


def test_the_sandbox_leaves_little_open(unit):
    done = analyze("security", "--offline=yes", "--threshold=15", unit)  # 1.5 of 10
    assert done.returncode == 0, done.stdout


def test_the_units_are_installed_with_the_program(tmp_path):
    """As `make install` does it, without building: -n prints the commands."""
    words = [
        "make",
        "-n",
        "-s",
        "-o",
        "all",
        f"BUILD={os.path.relpath(BUILD, ROOT)}",
        "PREFIX=/opt/d",
        f"DESTDIR={tmp_path}",
        "install",
    ]
    printed = subprocess.run(words, cwd=ROOT, text=True, capture_output=True, check=True).stdout
    lines = printed.replace("\\\n", " ").splitlines()
    (line,) = [line for line in lines if line.startswith("for unit in")]
    os.makedirs(f"{tmp_path}/opt/d/lib/systemd/system")
    subprocess.run(["sh", "-c", line], cwd=ROOT, check=True)
    for name, command in UNITS.items():
        with open(f"{tmp_path}/opt/d/lib/systemd/system/{name}") as file:
            text = file.read()
        assert f"ExecStart=/opt/d/bin/draftmill {command}\n" in text
        assert ("/etc/draftmill/environment" in text) == (command == "worker")  # the API keys
