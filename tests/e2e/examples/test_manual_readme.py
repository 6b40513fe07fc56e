"""The commands of the guide to recurring mailings, and of the settings."""

import re

import pytest
import xlsxwriter
from emails import sending
from jobs import ends, job, send, wait_ended
from manuals import blocks, runs
from relay import Relay
from reviews import wait_settled
from shell import Shell
from stack import wait_until

GUIDE = "config/manual/mailings.md"
EXPORT = """\
Invoice Number,Customer,Email,Balance,Due Date,Status,Opted Out,Note
INV-7,Dana Miller,dana@example.com,42.50,2026-11-16,Open,no,
INV-8,Lee Chen,lee@example.com,80.00,2026-11-20,Open,no,Asks to pay in two parts
INV-9,Ana Ruiz,ana@example.org,0.00,2026-11-23,Paid,no,
INV-10,Sam Baker,sam@example.org,45.00,2026-11-27,Open,yes,
"""
# The guide has the campaign and the input.
PROFILE = """\
task: Remind the customer of the overdue invoice. Be firm but friendly.
language: en-US
models: {generator: drafting, critic: critiquing}
variables:
  invoice:  {type: string, from: Invoice Number}
  customer: {type: name, from: Customer}
  balance:  {type: money, from: Balance, currency: USD}
  due_date: {type: date, from: Due Date}
  note:     {type: string, from: Note, optional: true}
  email:    {type: email, from: Email, private: true}
data_subject: email
fields: [subject, body]
standard_text:
  when: [{variable: note, empty: true}]
  draft:
    subject: Invoice {{invoice}} is overdue
    body: |
      Dear {{customer}},

      Invoice {{invoice}} for {{balance}} was due on {{due_date}}. Please pay it this week.
template:
  body: "{{body}}\\n\\nAcme Billing"
checks:
  - {type: grounding}
limits: {max_cost_usd: 0.30}
hold: true
send: {from: Acme Billing <billing@example.com>, to: "{{email}}"}
"""


@pytest.fixture
def stack(own_stack):
    """The commands change the directory and the login, so each test has its own clone."""
    return own_stack


@pytest.fixture
def shell(stack):
    with Shell(stack) as shell:
        yield shell


def write_workbook(path, text):
    with xlsxwriter.Workbook(path) as book:
        sheet = book.add_worksheet()
        for no, line in enumerate(text.splitlines()):
            sheet.write_row(no, 0, line.split(","))


@runs(GUIDE, "From a terminal or cron")
def test_a_month_of_the_guide(page, stack, shell):
    profile = PROFILE + blocks(GUIDE, "Set it up once")[0].text
    (forbidden,) = (block.text for block in blocks(GUIDE, "A bad phrase"))
    shell.write("config/profiles/reminders.yaml", profile)
    gone = "INV-11,Tom Ito,tom@example.net,19.00,2026-12-01,Open,no,\n"
    write_workbook(shell.folder / "invoices.xlsx", EXPORT + gone)
    write_workbook(shell.folder / "corrected.xlsx", EXPORT.replace("42.50", "24.50"))
    stack.start_worker()

    def n_calls():
        return len(stack.sql("SELECT FROM draftmill.v_call"))

    assert "3 new, 2 filtered out" in page.run(shell, "invoices.xlsx")
    assert ends(stack)["INV-7"][1] == "standard_text" != ends(stack)["INV-8"][1]
    first_calls = n_calls()
    assert re.search("1 replaces .* 1 no longer in", page.run(shell, "corrected.xlsx"), re.S)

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
    assert "2 sent" in page.run(shell)
    assert "$24.50" in shell("draftmill show INV-7")

    june = shell("draftmill submit --profile reminders --batch june corrected.xlsx")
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
