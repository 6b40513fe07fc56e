"""The commands of "Your first real batch" run, and print the lines that the page shows."""
import csv
import io
import re

from jobs import QUICK_MODEL
from manuals import blocks, runs
from reviews import pass_spot_check
from shell import Shell

MANUAL = "config/manual/first-batch.md"


def without_figures(text):
    """Costs change with each word of a prompt, and counts with the simulator's scenarios."""
    return re.sub(r"\d+(\.\d+)?", "N", text)


def shown_after(command):
    for block in blocks(MANUAL):
        first, *lines = block.text.splitlines()
        if first == f"$ {command}":
            return [line for line in lines if line != "..."]
    return []


@runs(
    MANUAL,
    "Create a project",
    "1. Check the connection",
    "2. Try ten rows",
    "3. Read their prompts",
    "4. Test the critic",
    "5. Set a budget and run the batch",
)
def test_from_a_key_to_a_released_batch(page, stack):
    stack.start_model(**QUICK_MODEL, shares="clean=1")
    with Shell(stack) as shell:

        def as_shown(command):
            printed = without_figures(shell(command))
            for line in shown_after(command):
                assert without_figures(line) in printed

        page.run(shell, "draftmill init", {"...": "test-key"})
        # The stack has the servers already, and other tests start them with `local`.
        stack.config = str(shell.folder / "reminders/draftmill.yaml")
        page.run(lambda _: stack.start_worker(), "draftmill local")
        shell.log_in("draftmill_worker")
        page.run(as_shown, "check config")
        shell.log_in("draftmill_operator")
        page.run(as_shown, "spot-check")
        assert "@example" not in shell.read("reminders/calls.jsonl")
        pass_spot_check(stack, "first")
        page.run(shell)
        assert len(list(csv.DictReader(io.StringIO(shell.read("reminders/reminders.csv"))))) == 72
