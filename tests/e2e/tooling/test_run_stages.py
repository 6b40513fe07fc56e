"""scripts/support/run-stages, which gives `.ci/run` and `make test-all` their result."""

import os
import shutil
import signal
import subprocess

import pytest
from patience import PATIENCE_S
from stack import ROOT, wait_until

MAKEFILE = """
.RECIPEPREFIX = >
counted:
> @echo 3 passed, 0 failed, 1 skipped
failing:
> @echo 2 passed, 2 failed; false
broken:
> @echo 1 passed, 0 failed; false
slow slow2:
> @touch $@.began; sleep 600
last:
> @touch $@.began
"""


@pytest.fixture
def start(tmp_path):
    script = tmp_path / "scripts/support/run-stages"
    script.parent.mkdir(parents=True)
    shutil.copy(f"{ROOT}/scripts/support/run-stages", script)
    (tmp_path / "Makefile").write_text(MAKEFILE)
    return lambda targets: subprocess.Popen(
        ["env", "--default-signal=INT", "MAKEFLAGS=", script, *targets.split()],
        stdout=subprocess.PIPE,
        text=True,
        start_new_session=True,
    )


@pytest.mark.parametrize(
    "targets, result, status",
    [
        ("counted last", "4 passed, 0 failed, 1 skipped", 0),
        ("failing last", "3 passed, 2 failed", 1),
        ("last --meanwhile broken", "2 passed, 1 failed", 1),
    ],
)
def test_the_last_line_adds_up_all_targets(start, targets, result, status):
    run = start(targets)
    assert run.communicate(timeout=PATIENCE_S)[0].splitlines()[-1] == result
    assert run.returncode == status


@pytest.mark.parametrize("targets", ["slow last", "slow last --meanwhile slow2"])
def test_an_interrupt_starts_no_further_target(start, targets, tmp_path):
    run = start(targets)
    wait_until(lambda: len(list(tmp_path.glob("slow*.began"))) == targets.count("slow"))
    os.killpg(run.pid, signal.SIGINT)
    assert "passed" not in run.communicate(timeout=PATIENCE_S)[0]
    assert run.returncode != 0 and not (tmp_path / "last.began").exists()
