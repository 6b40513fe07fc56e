"""The quality benchmark's bookkeeping, on the simulated model. Its results mean nothing here."""

import os
import pathlib
import re
import subprocess

from jobs import QUICK_MODEL
from stack import BUILD, ROOT, Stack

N_JOBS = 32


def bench(build, model, *words, **env):
    """Returns {arm: (jobs that pass their checks, calls, tokens)}."""
    output = subprocess.check_output(
        [f"{ROOT}/tests/bench/quality", *words],
        text=True,
        timeout=300,
        env={
            "PATH": os.environ["PATH"],
            "BUILD": str(build),
            "OPENAI_BASE_URL": f"{model.url}/v1",
            **env,
        },
    )
    rows = re.findall(r"^(\S+) +(\d+) \(\d+%\) +\d+ +\d+ +(\d+) +([\d,]+) +\$", output, re.M)
    return {arm: [int(cell.replace(",", "")) for cell in cells] for arm, *cells in rows}


def test_the_arms_share_first_drafts_and_a_second_run_is_replayed(tmp_path):
    (tmp_path / "draftmill").symlink_to(pathlib.Path(ROOT, BUILD, "draftmill"))
    with Stack() as stack:
        model = stack.start_model(key="k", shares="clean=1,forbidden=1", **QUICK_MODEL)
        arms = bench(tmp_path, model, OPENAI_API_KEY="k")
        n_answered = len(model.ledger())
        assert (
            bench(tmp_path, model, OPENAI_API_KEY="k") == arms and len(model.ledger()) == n_answered
        )

    oneshot, loop, resampling = arms["one-shot"], arms["loop"], arms["resampling"]
    assert oneshot[1] == N_JOBS and 0 < oneshot[0] < loop[0]
    assert N_JOBS < n_answered <= loop[1] + resampling[1] - N_JOBS
    assert loop[2] <= resampling[2] < loop[2] + 2 * oneshot[2] / N_JOBS


def test_a_server_needs_no_key(tmp_path):
    (tmp_path / "draftmill").symlink_to(pathlib.Path(ROOT, BUILD, "draftmill"))
    with Stack() as stack:
        model = stack.start_model(key="", shares="clean=1", **QUICK_MODEL)
        assert bench(tmp_path, model, "--jobs", "2", MODEL="own-model")["one-shot"][1] == 2
