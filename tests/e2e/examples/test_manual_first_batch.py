"""The commands of "Your first real batch" run, and print the lines that the page shows."""
import csv
import io

from jobs import QUICK_MODEL
from manuals import runs
from reviews import pass_spot_check
from shell import Shell


@runs("config/manual/first-batch.md")
def test_from_a_key_to_a_released_batch(page, stack):
    stack.start_model(**QUICK_MODEL, shares="clean=1")
    with Shell(stack) as shell:
        page.run(shell, "draftmill init", {"...": "test-key"})
        # The stack has the servers already, and other tests start them with `local`.
        stack.config = str(shell.folder / "reminders/draftmill.yaml")
        page.run(lambda _: stack.start_worker(), "draftmill local")
        shell.log_in("draftmill_worker")
        page.follow(shell, "check config")
        shell.log_in("draftmill_operator")
        page.follow(shell, "spot-check")
        assert "@example" not in shell.read("reminders/calls.jsonl")
        pass_spot_check(stack, "first")
        page.run(shell)
        assert len(list(csv.DictReader(io.StringIO(shell.read("reminders/reminders.csv"))))) == 72
