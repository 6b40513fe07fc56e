"""The commands of "Your first real batch" run, and print the lines that the page shows."""

import csv
import io
import re

from jobs import QUICK_MODEL
from manuals import ROOT, runs
from reviews import pass_spot_check
from shell import Shell


def follow_advice_on_a_weak_critic(shell):
    """Changes the profile as the page says, and changes it back."""
    advice = (ROOT / "config/manual/first-batch.md").read_text().partition("If it misses too")[2]
    lines = re.findall(r"`(\w+: .*?)`", advice.partition("\n* ")[0])
    path = shell.folder / "reminders/profiles/reminders.yaml"
    original = path.read_text()
    path.write_text(re.sub(r"(?m)^models: .*", "\n".join(lines), original))
    assert "0 problems" in shell("draftmill check config")
    assert "2 of 2 passed" in shell("draftmill try --first 2 invoices.csv")
    path.write_text(original)


@runs(
    "config/manual/first-batch.md",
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
        page.run(shell, "draftmill init", {"...": "test-key"})
        # The stack has the servers already, and other tests start them with `local`.
        stack.config = str(shell.folder / "reminders/draftmill.yaml")
        page.run(lambda _: stack.start_worker(), "draftmill local")
        shell.log_in("draftmill_worker")
        page.follow(shell, "check config")
        assert "Cost: probably $0.2" in shell("draftmill try --dry-run invoices.csv")  # the table's
        follow_advice_on_a_weak_critic(shell)
        shell.log_in("draftmill_operator")
        page.follow(shell, "spot-check")
        assert "@example" not in shell.read("reminders/calls.jsonl")
        pass_spot_check(stack, "first")
        page.run(shell)
        assert len(list(csv.DictReader(io.StringIO(shell.read("reminders/reminders.csv"))))) == 72
