"""engine - runs Podman."""

import pathlib
import re
import shlex
import subprocess

from stack import ROOT

BUILD_S, START_S = 1800, 300  # on a busy machine
CONTAINERFILE = pathlib.Path(ROOT, "config/deploy/Containerfile").read_text()
BASE, COMPILER = (re.search(f"ARG {name}=(.*)", CONTAINERFILE)[1] for name in ("BASE", "COMPILER"))
HOST_NETWORK = "--runtime runc --network host --ulimit nofile=1024:1024 --ulimit nproc=1024:1024"
MODEL_PORT = 18000
# For a container's own network, from which the host's loopback cannot be reached.
MODEL = f"/usr/lib/draftmill/model_sim --port {MODEL_PORT} --shares clean=1 --scale 100"


def podman(arguments, check=True, timeout_s=START_S):
    done = subprocess.run(
        ["podman", *shlex.split(arguments)],
        cwd=ROOT,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=timeout_s,
    )
    assert not check or done.returncode == 0, f"{arguments}\n{done.stdout[-3000:]}{done.stderr}"
    return done
