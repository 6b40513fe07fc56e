"""scripts/container/draftmill checks owners before the engine gets any variable. The engine is a
stand-in, and so are `id` and `ls`, because only root could create another user's files."""

import os
import shutil
import subprocess

import pytest
from stack import ROOT

SCRIPT = "scripts/container/draftmill"
STAND_INS = {
    "engine": 'echo "$*" >>"$0.log"',
    "id": 'case $1 in -un) echo ana ;; *) echo "$AS_UID" ;; esac',
    # The files in $THEIRS belong to user 2000, and all others to the caller.
    "ls": """eval "path=\\${$#}"; owner=$AS_UID; [ "$path" != "$PWD" ] || path=.
        case " $THEIRS " in *" ${path#./} "*) owner=2000 ;; esac
        echo "-rw-r--r-- 1 $owner $owner 0 Jan 1 00:00 $path"
        """,
}


def engine_log(script, project, uid, theirs, words=(), env=()):
    """Runs the script. Returns the engine's command lines, or None if an owner is not trusted."""
    (programs := project.parent / "bin").mkdir()
    for name, text in STAND_INS.items():
        (programs / name).write_text(f"#!/bin/sh\n{text}\n")
        (programs / name).chmod(0o755)
    path = f"{programs}:{os.environ['PATH']}"
    env = dict(
        env, PATH=path, CONTAINER_ENGINE="engine", AS_UID=str(uid), THEIRS=theirs, WANTED="x"
    )
    done = subprocess.run(
        [script, "report", *words],
        cwd=project,
        env=env,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
    )
    if done.returncode == 78:
        assert "another user" in done.stderr and not (programs / "engine.log").exists()
        return None
    assert done.returncode == 0, done.stderr
    return (programs / "engine.log").read_text()


@pytest.mark.parametrize(
    "uid, theirs, words, env, is_refused",
    [
        (0, "", [], {}, False),
        (0, ". draftmill.yaml", [], {}, True),
        (0, ".", [], {}, True),
        (0, "draftmill.yaml", [], {}, True),
        (0, "link.yaml", [], {}, True),
        (0, "real.yaml", [], {}, True),
        (0, ".draftmill/environment", [], {}, True),
        (0, ". draftmill.yaml", ["--config", "/etc/ours.yaml"], {}, True),
        (0, ". draftmill.yaml", [], {"DRAFTMILL_CONFIG": "real.yaml"}, True),
        (0, ". draftmill.yaml", [], {"SUDO_UID": "1000"}, True),
        (0, ". draftmill.yaml", [], {"SUDO_UID": "2000"}, False),
        (0, ". draftmill.yaml", ["--config", "draftmill.yaml"], {}, False),
        (1000, "draftmill.yaml", [], {"SUDO_UID": "2000"}, True),
        (1000, ".", [], {}, False),
    ],
)
def test_another_users_project_gets_no_variables(tmp_path, uid, theirs, words, env, is_refused):
    (project := tmp_path / "project").mkdir()
    (project / ".draftmill").mkdir()
    (project / ".draftmill/environment").touch()
    (project / "real.yaml").write_text("smtp: {password: env:WANTED}\n")
    (project / "link.yaml").symlink_to("real.yaml")
    (project / "draftmill.yaml").symlink_to("link.yaml")
    log = engine_log(f"{ROOT}/{SCRIPT}", project, uid, theirs, words, env)
    assert log is None if is_refused else "-e WANTED" in log


@pytest.mark.parametrize(
    "directory, theirs, uses_clone",
    [("clone", "", True), ("clone", "config/draftmill.yaml", False), ("elsewhere", "", False)],
)
def test_only_the_scripts_own_clone_has_default_settings(tmp_path, directory, theirs, uses_clone):
    shutil.copytree(f"{ROOT}/scripts/container", tmp_path / "clone/scripts/container")
    (config := tmp_path / directory / "config").mkdir(parents=True)
    (config / "draftmill.yaml").write_text("smtp: {password: env:WANTED}\n")
    log = engine_log(tmp_path / "clone" / SCRIPT, config.parent, 1000, theirs)
    if theirs:
        assert log is None
    else:
        assert ("-e WANTED" in log) == (f"{config}:/etc/draftmill" in log) == uses_clone
