"""`make check` lints new files, and leaves those in scripts/checks/exempt.txt alone."""

import shutil
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]
UNUSED_IMPORT = "import os\n"
UNTYPED = "def double(n):\n    return 2 * n\n"


@pytest.fixture
def tree(tmp_path):
    """A project with the Python check, in which only tests/old/test_old.py is exempt."""
    for folder in ("config", "scripts/checks", "scripts/support", "tests/old", "tests/new"):
        (tmp_path / folder).mkdir(parents=True)
    for name in ("scripts/checks/python", "scripts/support/drop-exempt", ".flake8"):
        shutil.copy(ROOT / name, tmp_path / name)
    (tmp_path / "scripts/checks/exempt.txt").write_text("tests/old/test_old.py\n")
    (tmp_path / "tests/old/test_old.py").write_text(UNUSED_IMPORT)
    return tmp_path


def faulty_files(tree):
    ran = subprocess.run([tree / "scripts/checks/python"], capture_output=True, text=True)
    files = {line.split(":")[0] for line in ran.stdout.splitlines()}
    assert ran.returncode == bool(files), ran.stderr
    return files


def test_new_files_are_linted_and_those_outside_the_tests_need_types(tree):
    (tree / "tests/new/test_old.py").write_text(UNUSED_IMPORT)
    (tree / "tests/new/test_untyped.py").write_text(UNTYPED)
    (tree / "config/untyped.py").write_text(UNTYPED)
    assert faulty_files(tree) == {"tests/new/test_old.py", "config/untyped.py"}


def test_a_file_that_has_moved_stays_exempt(tree):
    (tree / "tests/old/test_old.py").rename(tree / "tests/new/test_old.py")
    assert faulty_files(tree) == set()
