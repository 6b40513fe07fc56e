"""Without dpkg, `make` names what is missing, and PostgreSQL is found wherever it is installed."""

import os
import pathlib
import shlex
import shutil
import subprocess

import pytest
from golden import golden
from stack import ROOT

FIND_POSTGRES = f"{ROOT}/scripts/local/find-postgres"
OLD_LIBRARIES = f"""case $* in
*libuv*) exit 1 ;;
*libcurl*) echo 7.9.0 ;;
*json-c*) echo 0.15 ;;
*) exec {shutil.which("pkg-config")} "$@" ;;
esac"""


def write_program(path, script):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.unlink(missing_ok=True)
    path.write_text(f"#!/bin/sh\n{script}\n")
    path.chmod(0o755)


@pytest.fixture
def path(tmp_path):
    """A directory for the PATH, with this system's programs except for Debian's own."""
    (path := tmp_path / "bin").mkdir()
    for program in pathlib.Path("/usr/bin").iterdir():
        if not program.name.startswith(("dpkg", "apt")):
            (path / program.name).symlink_to(program)
    write_program(path / "cc", f'PATH={shlex.quote(os.environ["PATH"])} exec cc "$@"')
    return path


def run(path, *words, **env):
    env["PATH"] = str(path)
    return subprocess.run(words, cwd=ROOT, env=env, capture_output=True, text=True)


def make_one_file(path):
    build = path.parent / "build"
    done = run(path, "make", f"BUILD={build}", f"{build}/obj/src/cmd/local.o")
    assert bool(list(build.rglob("*.o"))) == (done.returncode == 0)
    return done


def test_make_goes_on_if_nothing_is_missing(path):
    for done in (make_one_file(path), run(path, "scripts/install-packages", "--test")):
        assert (done.returncode, done.stderr) == (0, "")


def test_make_names_everything_that_is_missing_or_too_old(path):
    write_program(path / "pkg-config", OLD_LIBRARIES)
    write_program(path / "getconf", "echo glibc 2.34")
    (path / "cc").unlink()
    done = make_one_file(path)
    assert done.returncode != 0 and "json-c" not in done.stderr
    assert all(name in done.stderr for name in (" cc ", "glibc 2.34", "libuv", "libcurl 7.9.0"))
    golden(done.stderr.partition("make: ")[0])


def test_an_old_compiler_is_named(path):
    write_program(path / "cc", "echo 12")
    assert "cc 12 is too old; 16 or later is needed\n" in make_one_file(path).stderr


def test_the_demo_also_names_its_programs(path):
    write_program(path / "pkg-config", OLD_LIBRARIES)
    (path / "bwrap").unlink()
    done = run(path, "make", "demo", PG_BIN=str(path))
    named = [line.split()[0] for line in done.stderr.splitlines() if line.startswith(" ")]
    assert done.returncode != 0 and named == ["libuv", "libcurl", "bwrap", "PostgreSQL"]


def test_postgres_is_found_through_the_path_or_pg_config(path, tmp_path):
    def install(version):
        for name in ("initdb", "postgres"):
            write_program(tmp_path / version / name, f"echo '{name} (PostgreSQL) {version} (x)'")
        return tmp_path / version

    def found(*words, **env):
        done = run(path, FIND_POSTGRES, *words, **env)
        assert (done.returncode == 0) == bool(done.stdout)
        return done.stdout and pathlib.Path(done.stdout.strip())

    for without_server in (tmp_path, install("14.2")):
        write_program(path / "pg_config", f"echo {without_server}")
        assert found().is_relative_to("/usr/lib/postgresql")
    write_program(path / "pg_config", f"echo {install('31.1')}")
    assert found() == tmp_path / "31.1"
    (path / "initdb").symlink_to(install("32beta1") / "initdb")
    assert found() == tmp_path / "32beta1"
    assert found(PG_BIN=str(install("33.0"))) == tmp_path / "33.0"

    for version, programs in ("31", tmp_path / "31.1"), ("30", ""):
        (tmp_path / "PG_VERSION").write_text(f"{version}\n")
        assert found(tmp_path) == programs
