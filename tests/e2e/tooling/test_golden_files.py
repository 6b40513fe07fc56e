"""What lib/golden.py leaves behind for `make golden`. unit/test_golden.c tests the C side, and the
rules for accepting."""

import os
import shutil
import subprocess
import sys

import pytest
from patience import PATIENCE_S
from stack import ROOT

GOLDEN_FILE = "tests/golden/e2e/loop/test_words.txt"


def entries(*pairs):
    return "\n".join(f"== test_{name}\n    {text}\n" for name, text in pairs)


class Repository:
    """A temporary one, with a single test module."""

    def __init__(self, root):
        self.root, self.golden_file = root, root / GOLDEN_FILE
        for folder in "lib", "e2e/loop", "golden/e2e/loop":
            (root / "tests" / folder).mkdir(parents=True)
        shutil.copy(f"{ROOT}/tests/lib/golden.py", root / "tests/lib")
        (root / "tests/e2e/conftest.py").write_text("from golden import *")
        self.golden_file.write_text(entries(("a", "old"), ("a", "second"), ("b", "old")))

    def run(self, *command):
        environment = {
            "PATH": os.environ["PATH"],
            "PYTHONPATH": "tests/lib",
            "PYTHONDONTWRITEBYTECODE": "1",
            "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
        }
        return subprocess.run(
            command,
            cwd=self.root,
            env=environment,
            capture_output=True,
            text=True,
            timeout=PATIENCE_S,
        ).stdout

    def test(self, selection="", **bodies):
        """Writes a test for each body, runs the selected ones, and returns pytest's output."""
        tests = "".join(f"def test_{name}(): {body}\n" for name, body in bodies.items())
        (self.root / "tests/e2e/loop/test_words.py").write_text(
            f"from golden import golden\n{tests}"
        )
        return self.run(sys.executable, "-m", "pytest", f"tests/e2e/loop/test_words.py{selection}")

    def accept(self):
        return self.run(f"{ROOT}/scripts/support/accept-golden")


@pytest.fixture
def repository(tmp_path):
    return Repository(tmp_path)


def test_the_entries_of_separate_runs_accumulate(repository):
    bodies = dict(a="golden('new'); golden('newer')", added="golden('new')", b="golden('old')")
    output = repository.test("::test_a", **bodies)
    assert "1 failed" in output and "-    old" in output and "`make golden`" in output
    assert "1 failed" in repository.test("::test_added", **bodies)
    assert repository.accept() == f"updated {GOLDEN_FILE}\n"
    assert repository.golden_file.read_text() == entries(
        ("a", "new"), ("a", "newer"), ("added", "new"), ("b", "old")
    )


def test_a_test_that_passes_or_breaks_withdraws_its_text(repository):
    assert "2 failed" in repository.test(a="golden('new')", b="golden('new')")
    assert "1 failed, 1 passed" in repository.test(a="golden('new'); 1 / 0", b="golden('old')")
    assert repository.accept().startswith("Nothing")


def test_entries_that_no_test_needs_fail_and_are_removed(repository):
    assert "2 failed, 1 passed" in repository.test(first="pass", a="golden('old')", last="pass")
    repository.accept()
    assert repository.golden_file.read_text() == entries(("a", "old"))


def test_a_run_starts_again_from_a_file_that_changed(repository):
    bodies = dict(a="golden('new')", b="golden('new')")
    repository.test("::test_a", **bodies)
    repository.golden_file.write_text(entries(("a", "edited")))
    repository.test("::test_b", **bodies)
    repository.accept()
    assert repository.golden_file.read_text() == entries(("a", "edited"), ("b", "new"))
