"""shell - a bash session on a stack, in a directory that looks like a clone after `make`."""

import os
import pathlib
import re
import select
import shlex
import shutil
import signal
import subprocess

from stack import (
    LEASE_MS,
    PATIENCE_S,
    ROOT,
    Process,
    free_port,
    own_config,
    program_for,
    wait_until,
)


class Shell:
    """Connects as the operator. Variables last from one command to the next, and the stack's
    workers read the same copy of config/."""

    def __init__(self, stack):
        self.stack, self.folder = stack, pathlib.Path(stack.folder, "clone")
        stack.config = own_config(self.folder)
        (self.folder / "build").mkdir()
        # A copy, because the program finds config/ from its real path.
        shutil.copy(program_for(stack.settings), self.folder / "build/draftmill")
        (self.folder / "scripts").symlink_to(f"{ROOT}/scripts")
        env = stack.environment(
            HOME=str(self.folder),
            PATH=f"{self.folder}/build:{os.environ['PATH']}",
            DRAFTMILL_DATABASE_CONNINFO=stack.conninfo_of("draftmill_operator"),
        )
        del env["DRAFTMILL_CONFIG"]
        env["DRAFTMILL_WORKER_LEASE_TIMEOUT_MS"] = str(LEASE_MS)
        for word in stack.conninfo.split():  # for a plain `psql`
            name, value = word.split("=", 1)
            env["PG" + name.replace("dbname", "database").upper()] = value
        self.bash = Process(
            ["bash", "-o", "pipefail"],
            f"{stack.folder}/bash.log",
            env,
            self.folder,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )

    def __enter__(self):
        return self

    def __exit__(self, *_):
        os.killpg(self.bash.pid, signal.SIGKILL)
        self.bash.end()

    def __call__(self, command, status=0, input=""):
        """Runs a command, requires an exit status, and returns all that it printed."""
        script, stdin, output = (self.folder / f".{name}" for name in ("script", "stdin", "output"))
        script.write_text(command + "\n")
        stdin.write_text(input)
        os.write(
            self.bash.child.stdin.fileno(), f". {script} <{stdin} &>{output}; echo $?\n".encode()
        )
        has_ended = select.select([self.bash.child.stdout], [], [], PATIENCE_S)[0]
        printed = output.read_text()
        print(f"$ {command}\n{printed[-3000:]}")  # for pytest's report
        assert has_ended, f"timed out: {command}\n{self.stack.describe()}"
        assert int(self.bash.child.stdout.readline()) == status, command
        return printed

    def cron(self, line, **options):
        """Runs the command of a crontab's line."""
        return self(line.split(maxsplit=5)[5], **options)

    def export(self, **variables):
        self(shlex.join(["export", *(f"{name}={value}" for name, value in variables.items())]))

    def log_in(self, role):
        self.export(DRAFTMILL_DATABASE_CONNINFO=self.stack.conninfo_of(role))

    def start(self, command, **env):
        """Starts a server, as if in another terminal with the same variables."""
        self("env -0 >.env-now")
        now = dict(entry.split("=", 1) for entry in self.read(".env-now").split("\0")[:-1])
        log_path = f"{self.stack.folder}/server-{os.urandom(4).hex()}.log"
        return self.stack._own(
            Process(["bash", "-c", command], log_path, {**now, **env}, self.folder)
        )

    def start_ui(self, command):
        """Starts the web UI on a free port, unless it has a socket, and waits until it is open."""
        listen = "" if "--socket" in command else f" --listen 127.0.0.1:{free_port()}"
        ui = self.start(command.replace("draftmill ui", f"draftmill ui{listen}"))
        address = "http://127.0.0.1:" if listen else re.search(r"--socket (\S+)", command)[1]
        wait_until(lambda: address in ui.log() or not ui.alive)
        assert ui.alive, ui.log()
        return ui

    def sql(self, statement, role="draftmill_operator"):
        """Runs a statement with psql, and returns its rows as lists of strings."""
        done = subprocess.run(
            [
                "psql",
                "-XqAt",
                "-R",
                "\x1e",
                "-F",
                "\x1f",
                self.stack.conninfo_of(role),
                "-c",
                statement,
            ],
            text=True,
            capture_output=True,
            timeout=PATIENCE_S,
        )
        assert done.returncode == 0, f"{statement}\n{done.stderr}"
        return [row.split("\x1f") for row in done.stdout.removesuffix("\n").split("\x1e") if row]

    def read(self, name):
        return (self.folder / name).read_text(encoding="utf-8-sig")

    def write(self, name, text, encoding="utf-8"):
        (self.folder / name).write_text(text, encoding=encoding)
