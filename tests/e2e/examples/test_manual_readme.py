"""The commands of the guide to recurring mailings, and of the settings."""

import re

import pytest
from emails import sending
from jobs import ends, job, send, wait_ended
from manuals import blocks, runs
from relay import Relay
from reviews import wait_settled
from shell import Shell
from stack import wait_until

GUIDE = "config/manual/mailings.md"


@pytest.fixture
def stack(own_stack):
    """The commands change the directory and the login, so each test has its own clone."""
    return own_stack


@pytest.fixture
def shell(stack):
    with Shell(stack) as shell:
        yield shell


@runs(GUIDE, "From a terminal or cron")
def test_a_month_of_the_guide(page, stack, shell):
    export, profile = (block.text for block in blocks(GUIDE, "Set it up once"))
    (forbidden,) = (block.text for block in blocks(GUIDE, "A bad phrase"))
    shell.write("config/profiles/reminders.yaml", profile)
    gone = "INV-11,Tom Ito,tom@example.net,19.00,2026-12-01,Open,no,\n"
    shell.write("invoices.csv", export + gone)
    shell.write("corrected.csv", export.replace("42.50", "24.50"))
    stack.start_worker()

    def n_calls():
        return len(stack.sql("SELECT FROM draftmill.v_call"))

    assert "3 new, 2 filtered out" in page.run(shell, "invoices.csv")
    assert ends(stack)["INV-7"][1] == "standard_text" != ends(stack)["INV-8"][1]
    first_calls = n_calls()
    assert re.search("1 replaces .* 1 no longer in", page.run(shell, "corrected.csv"), re.S)

    profile = profile.replace("checks:\n", f"checks:\n  {forbidden}")
    shell.write("config/profiles/reminders.yaml", profile.replace('Billing"\n', 'Accounts"\n'))
    page.run(shell, "--dry-run")
    page.run(shell, "rerun")
    wait_settled(stack)
    assert n_calls() == first_calls > 0

    with Relay() as relay, sending(stack, relay):
        page.run(shell, "release")
        wait_until(lambda: stack.sql("SELECT sent FROM draftmill.count_emails('may')") == [(2,)])
    texts = {
        one.recipients[0]: one.message.get_body(["plain"]).get_content() for one in relay.ledger
    }
    assert texts.keys() == {"dana@example.com", "lee@example.com"}
    assert all("Acme Accounts" in text for text in texts.values())
    assert "$24.50" in texts["dana@example.com"]
    assert "2 sent" in page.run(shell, "draftmill batch")
    assert "$24.50" in page.run(shell)

    june = shell("draftmill submit --profile reminders --batch june corrected.csv")
    assert "4 rows: 2 already released, 2 filtered out" in june


@runs("config/manual/settings.md", "Settings")
def test_a_flag_and_a_variable_override_the_file(page, stack, shell):
    shell.log_in("draftmill_worker")
    for id, command in (("flag", "--kafka.brokers"), ("variable", "DRAFTMILL_KAFKA_BROKERS")):
        worker = page.run(
            shell.start, command, {"kafka:9092": stack.brokers}, DRAFTMILL_KAFKA_BROKERS="nowhere:1"
        )
        send(stack, job(id))
        wait_ended(stack, id)
        assert worker.terminate() == 0
