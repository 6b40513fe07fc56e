"""The Makefile follows the GNU conventions. A script stands in for the compiler, so this
is quick."""

import glob
import json
import os
import re
import shlex
import shutil
import subprocess

import pytest

from stack import ROOT

# Logs its arguments, and creates the output file.
FAKE_CC = """#!/bin/sh
[ "$1" != -dumpversion ] || exec echo 16
printf '%s\\n' "$*" >>"$0.log"
while [ "$1" != -o ]; do shift; done
: >"$2"
"""


@pytest.fixture
def make(tmp_path):
    """Runs make in a tree that has the real Makefile and one source file."""
    for name in ("Makefile", "scripts", "sql"):
        (tmp_path / name).symlink_to(f"{ROOT}/{name}")
    (tmp_path / "src/cmd").mkdir(parents=True)
    (tmp_path / "src/cmd/main.c").touch()
    (tmp_path / "fake-cc").write_text(FAKE_CC)
    (tmp_path / "fake-cc").chmod(0o755)

    def run(*words, **env):
        """Returns the arguments that compiled main.c and those that linked, or None for each."""
        log = tmp_path / "fake-cc.log"
        log.write_text("")
        subprocess.run(
            ["make", "-s", *words],
            cwd=tmp_path,
            check=True,
            env={"PATH": os.environ["PATH"], "CC": "./fake-cc", **env},
        )
        calls = [line.split() for line in log.read_text().splitlines()]
        return (
            next((call for call in calls if "src/cmd/main.c" in call), None),
            next((call for call in calls if "-c" not in call), None),
        )

    return run


@pytest.mark.parametrize("target", ["build/draftmill", "build/test/draftmill"])
@pytest.mark.parametrize("is_environment", [True, False])
def test_the_users_flags_are_added_to_ours(make, target, is_environment):
    flags = {"CPPFLAGS": "-DCPP='a'", "CFLAGS": "-fmine", "LDFLAGS": "-L/mine", "LDLIBS": "-lmine"}
    compiled, linked = (
        make(target, **flags) if is_environment else make(target, *map("=".join, flags.items()))
    )
    assert {"-DCPP=a", "-fmine", "-std=c23", "-Iinclude", "-Wall"} <= set(compiled)
    assert {"-fmine", "-L/mine", "-lmine", "-luv"} <= set(linked)


def test_changed_flags_recompile_or_relink(make):
    assert all(make())
    assert make() == (None, None)
    compiled, linked = make(LDFLAGS="-s")
    assert not compiled and "-pie" in linked
    assert all(make(LDFLAGS="-s", CPPFLAGS="-DNDEBUG"))


@pytest.mark.parametrize(
    "flags, levels",
    [({}, ["2"]), ({"CFLAGS": "-O2 -O0"}, []), ({"CPPFLAGS": "-D_FORTIFY_SOURCE=3"}, ["3"])],
)
def test_fortify_source_is_defined_at_most_once_and_only_when_optimizing(make, flags, levels):
    compiled, _ = make(**flags)
    assert [word[-1] for word in compiled if "_FORTIFY_SOURCE" in word] == levels


@pytest.mark.parametrize(
    "compiler, guards",
    [
        ("clang-22 --target=x86_64-linux-gnu", {"-fstack-clash-protection", "-fcf-protection"}),
        ("clang-22 --target=aarch64-linux-gnu", {"-mbranch-protection=standard"}),
        ("gcc", {"-fstack-clash-protection"}),
    ],
)
def test_the_hardening_flags_suit_the_compiler_and_the_target(make, tmp_path, compiler, guards):
    (tmp_path / "src/cmd/main.c").write_text("int main(void) { return 0; }\n")
    make("build/obj/src/cmd/main.o", "WERROR=1", CC=compiler)
    assert guards <= set((tmp_path / "build/flags").read_text().split())


def test_jemalloc_is_optional(make, tmp_path):
    without = tmp_path / "pkg-config"
    without.write_text('#!/bin/bash\n[[ $* != *jemalloc* ]] && exec pkg-config "$@"\n')
    without.chmod(0o755)
    assert "-ljemalloc" in make()[1]
    assert "-ljemalloc" not in make(PKG_CONFIG=str(without))[1]
    assert "-ljemalloc" in make("JEMALLOC=1", PKG_CONFIG=str(without))[1]
    assert "-ljemalloc" not in make("JEMALLOC=0")[1]


def git(*words):
    return subprocess.check_output(["git", *words], cwd=ROOT, text=True).split()


DOCUMENTS = ["README.md", "CHANGELOG.md", "NOTICE", ".github/SECURITY.md", "src/ui/screenshot.png"]


def copy_shipped_files(tree):
    """The tree has no .git, like a tarball."""
    for name in ("scripts", "sql"):
        (tree / name).unlink()
    for name in ("scripts", "sql", "config"):
        shutil.copytree(f"{ROOT}/{name}", tree / name)
    for name in (".dockerignore", *DOCUMENTS):
        (tree / name).parent.mkdir(exist_ok=True)
        shutil.copy(f"{ROOT}/{name}", tree / name)


def install(make, tree):
    make("-o", "all", "install", "PROGRAM=/bin/true", "SIMULATOR=/bin/true", "DESTDIR=root")
    return tree / "root/usr/local/share/draftmill"


def test_install_copies_the_shipped_files_and_no_others(make, tmp_path):
    shipped = git("ls-files", "config", "sql", "scripts/local", *DOCUMENTS)
    secrets = [
        *(f"config/deploy/{name}" for name in (".env", "sender.env", "users", "tls.key")),
        "config/deploy/compose.override.yaml",
        "config/draftmill.yaml.bak",
        "config/.draftmill/token",
        "config/profiles/ours.yaml",
        "config/profiles/payment-reminder/customers.csv",
        "config/prompts/en/ours.txt",
        "config/smtp-password.txt",
        "scripts/local/.env",
        "sql/dump.sql",
    ]
    copy_shipped_files(tmp_path)
    for name in secrets:
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text("secret")
    data = install(make, tmp_path)
    installed = {str(path.relative_to(data)) for path in data.rglob("*") if path.is_file()}
    assert installed == set(shipped), "list each shipped file in .dockerignore"
    assert os.access(data / "scripts/local/run", os.X_OK)
    assert git("check-ignore", *secrets[:5], "smtp.env") == [*secrets[:5], "smtp.env"]


def test_every_link_of_the_installed_pages_resolves(make, tmp_path):
    copy_shipped_files(tmp_path)
    data = install(make, tmp_path)
    links = {
        os.path.normpath(page.parent / target)
        for page in data.rglob("*.md")
        for target in re.findall(r"\]\((?!https?:)([^)#]+)", page.read_text())
    }
    assert [link for link in links if not os.path.exists(link)] == []
    assert links >= {str(data / name) for name in DOCUMENTS}
    assert "Tests (`tests/README.md` in the source tree)" in (data / "README.md").read_text()


def test_the_list_of_shipped_files_has_no_wildcard_for_a_directory():
    """make would expand it, but Podman would leave those files out of the image's build."""
    with open(f"{ROOT}/.dockerignore") as file:
        directories = [os.path.dirname(line) for line in file if line.startswith("!")]
    assert directories and [name for name in directories if glob.escape(name) != name] == []


def test_the_compilation_database_lists_every_source(tmp_path):
    for name in ("Makefile", "include", "src", "tests"):
        (tmp_path / name).symlink_to(f"{ROOT}/{name}")
    subprocess.run(
        ["make", "-s", "compile_commands.json"],
        cwd=tmp_path,
        check=True,
        env={"PATH": os.environ["PATH"], "CPPFLAGS": """-DNAME='"a b"'"""},
    )
    entries = json.loads((tmp_path / "compile_commands.json").read_text())
    commands = {entry["file"]: shlex.split(entry["command"]) for entry in entries}
    sources = glob.glob("src/**/*.c", root_dir=ROOT, recursive=True)
    sources += glob.glob("tests/unit/**/*.c", root_dir=ROOT, recursive=True)
    assert set(commands) == {*sources, *glob.glob("tests/*/*.c", root_dir=ROOT)}
    assert '-DNAME="a b"' in commands["src/cmd/main.c"]
    subprocess.run([*commands["src/cmd/main.c"], "-fsyntax-only"], cwd=tmp_path, check=True)
