"""The stages of `.ci/run` share the tests among them."""

import collections
import glob
import re
import runpy
from pathlib import Path

from stack import ROOT

RUNNER = runpy.run_path(f"{ROOT}/tests/run")
FOLDERS = ("unit", "property", "e2e", "crash")


def test_each_file_runs_in_exactly_one_stage(monkeypatch):
    monkeypatch.chdir(ROOT)
    recipe = re.search(r"^test-e2e:.*\n.*\n\t\+tests/run (.*)", Path("Makefile").read_text(), re.M)
    runs = collections.Counter()
    for stage in (RUNNER["select_quick"](), RUNNER["select"](recipe[1].split())):
        runs.update([file for _, file in stage.programs] + stage.python)
    files = [
        file
        for folder in FOLDERS
        for file in glob.glob(f"tests/{folder}/**/test_*", recursive=True)
        if file.endswith((".c", ".py"))
    ]
    assert files and {file: runs[file] for file in files if runs[file] != 1} == {}
