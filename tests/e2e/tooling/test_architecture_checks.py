"""The checks `cycles`, `purity` and `link` fail when they should, in a project of a few files."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]
COPIED = (
    "Makefile scripts/checks/cycles scripts/checks/link scripts/checks/purity "
    "scripts/checks/pure-symbols.txt scripts/support/find-missing"
).split()


@pytest.fixture
def tree(tmp_path):
    for name in COPIED:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, tmp_path / name)
    write(tmp_path / "scripts/support/embed-queries", 'END { print "int queries;" }')
    write(tmp_path / "sql/queries/none.sql", "")
    write(tmp_path / "scripts/support/embed-files", 'BEGIN { print "int " ARGV[1] ";" }')
    define(tmp_path / "src/base/text/decode.c", "decode")
    define(tmp_path / "src/base/format/csv.c", "csv", calls="decode")
    define(tmp_path / "src/core/loop/loop.c", "loop_step")
    define(tmp_path / "src/worker/worker.c", "worker_run", calls="loop_step")
    define(tmp_path / "src/batch/rerun/rerun.c", "rerun", calls="loop_step")
    return tmp_path


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"{text}\n")


def define(path, name, calls=None):
    body = f"int {calls}(void); return {calls}();" if calls else "return 0;"
    write(path, f"int {name}(void);\nint {name}(void) {{ {body} }}")


def problems(tree, check):
    """Returns the output of a check, which is empty if it passes."""
    ran = subprocess.run(
        [tree / "scripts/checks" / check],
        env={"PATH": os.environ["PATH"]},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )
    assert ran.returncode == bool(ran.stdout), ran.stdout
    return ran.stdout


def test_a_clean_project_passes(tree):
    assert [problems(tree, check) for check in ("cycles", "purity", "link")] == [""] * 3


def test_cycles_of_calls_and_of_headers_are_found_except_in_listed_folders(tree):
    for folder in ("core/job", "ui"):
        name = folder.replace("/", "_")
        define(tree / f"src/{folder}/hen.c", f"{name}_hen", calls=f"{name}_egg")
        define(tree / f"src/{folder}/egg.c", f"{name}_egg", calls=f"{name}_hen")
    write(tree / "src/io/db/coordinator/a.h", '#include "b.h"')
    write(tree / "src/io/db/coordinator/b.h", '#include "a.h"')
    found = problems(tree, "cycles")
    assert "src/core/job/hen.c uses core_job_egg from src/core/job/egg.c" in found
    assert "src/io/db/coordinator/a.h includes src/io/db/coordinator/b.h" in found
    assert "src/ui" not in found


def test_io_and_writable_data_are_found_at_any_depth(tree):
    define(tree / "src/base/os/clock.c", "clock_now")
    define(tree / "src/core/top.c", "top", calls="getpid")
    define(tree / "src/core/a/b/c/deep.c", "deep", calls="clock_now")
    define(tree / "src/core/reads.c", "reads", calls="decode")
    define(tree / "src/base/core/dice.c", "dice", calls="rand")
    write(tree / "src/mapping/counter.c", "int counter = 1;")
    files = {Path(line.split(":")[0]).name for line in problems(tree, "purity").splitlines()}
    assert files == {"top.c", "deep.c", "reads.c", "dice.c", "counter.c"}


def test_a_call_into_a_later_module_does_not_link_even_if_the_worker_never_makes_it(tree):
    define(tree / "src/revision/plan.c", "plan", calls="rerun")
    assert "undefined reference to `rerun'" in problems(tree, "link")
