"""The tests use a Podman store of their own, so they never replace one of the user's images. It is
kept as a cache of layers."""

import fcntl
import os
import pathlib
import subprocess

import pytest
from engine import BASE, BUILD_S, COMPILER, HOST_NETWORK, podman
from manuals import claimed, commands
from stack import ROOT

# Not under the home directory, because Podman makes every parent of its store accessible to all.
STORE = pathlib.Path(f"/var/tmp/draftmill-containers-{os.geteuid()}")
STORAGE_CONF = f"""[storage]
driver = "overlay"
graphroot = "{STORE}/storage"
rootless_storage_path = "{STORE}/storage"
runroot = "{STORE}/run"
"""
# A restricted machine cannot raise its limits to Podman's defaults.
CONTAINERS_CONF = """[containers]
default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
[engine]
runtime = "runc"
[network]
network_backend = "netavark"
"""


@pytest.fixture(scope="module")
def store():
    """The files take turns, because their tests remove images and all containers."""
    STORE.mkdir(0o711, exist_ok=True)
    assert STORE.lstat().st_uid == os.geteuid(), f"{STORE} belongs to another user"
    with open(STORE / "lock", "w") as lock, pytest.MonkeyPatch.context() as patch:
        fcntl.flock(lock, fcntl.LOCK_EX)
        for variable, text in ("STORAGE_CONF", STORAGE_CONF), ("CONF", CONTAINERS_CONF):
            (STORE / variable.lower()).write_text(text)
            patch.setenv(f"CONTAINERS_{variable}", str(STORE / variable.lower()))
        podman("image prune --force --filter until=168h")
        for image in BASE, COMPILER:
            if podman(f"image exists {image}", check=False).returncode:
                if podman(f"pull {image}", check=False).returncode:
                    subprocess.run(f"{ROOT}/scripts/support/import-base-image", check=True)
        yield
        podman("rm --all --depend --force --time 0")


@pytest.fixture(scope="module")
def images(store):
    """Builds both images with the manual's commands, which test_image.py claims."""
    (block,) = claimed("config/manual/containers.md", "podman build")
    for command, _ in commands(block):
        podman(command.replace("podman build", f"build {HOST_NETWORK}"), timeout_s=BUILD_S)


@pytest.fixture(scope="module")
def own_network(images):
    """The flags for a network, or a skip if the machine allows none. The default network would
    have the same addresses as that of the user's store."""
    podman("network rm --force own", check=False)
    podman("network create own")
    done = podman("run --rm --network own -p 127.0.0.1::8640 draftmill --version", check=False)
    if done.returncode:
        pytest.skip(f"containers can use only the host's network here: {done.stderr.strip()}")
    return "--network own"
