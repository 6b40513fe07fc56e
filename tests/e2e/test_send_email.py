"""config/recipes/send_email.py, from a worker's events to a real SMTP server."""
import json
import pathlib
import subprocess

import confluent_kafka
import pytest
from golden import golden, lines_with
from jobs import drain
from mailbox_server import SIZE_MAX, Mailbox
from stack import PATIENCE_S, ROOT, wait_until


@pytest.fixture
def stack(own_stack):
    """A sender reads the whole topic, so it would send the emails of other tests."""
    return own_stack


@pytest.fixture
def mailbox(stack):
    with Mailbox(stack) as mailbox:
        yield mailbox
        assert "example.com" not in mailbox.log()


def write(stack, *names, language="en", words=()):
    rows = "".join(
        f"{name},{language},Dana Miller,INV-7,58800,USD,2026-11-16,{name}@example.com,"
        "https://pay.example.com/i/7\n"
        for name in names
    )
    stack.draftmill(
        "submit",
        "--profile",
        "payment-reminder",
        "--format",
        "csv",
        *words,
        "-",
        input="id,language,customer,invoice_no,amount_cents,currency,due_date,email,pay_url\n"
        + rows,
    )
    drain(stack)


def events(stack, name):
    return [
        event
        for record in stack.consume("draftmill.results")
        if (event := json.loads(record.value))["job"]["id"] == name
    ]


def publish(stack, *events):
    producer = confluent_kafka.Producer({"bootstrap.servers": stack.brokers})
    for event in events:
        producer.produce("draftmill.results", json.dumps(event), partition=0)
    assert producer.flush(PATIENCE_S) == 0


def output(name, address=None):
    return {
        "job": {"id": name},
        "delivery_key": name,
        "text": "Hello.",
        "profile": {"name": "reminders"},
        "fields": {"subject": "Hi"},
        "variables": {"email": address or f"{name}@example.com"},
    }


def wait_logged(mailbox, *lines):
    wait_until(lambda: all(line in mailbox.log() for line in lines), what=mailbox.log)


def test_each_output_is_sent_once_unless_it_is_held_or_withdrawn(stack, mailbox):
    write(stack, "ana", "ben", language="ja")
    write(stack, "held", words=("--batch", "later", "--hold"))
    stack.draftmill("withdraw", "ben")
    drain(stack)
    (event,) = events(stack, "ana")
    publish(stack, event, events(stack, "ben")[0], output("last"))
    mailbox.start_sender()
    wait_logged(mailbox, f"{event['delivery_key']} sent", "last sent")
    assert sorted(message["To"] for message in mailbox.messages) == [
        "ana@example.com",
        "last@example.com",
    ]
    (message,) = mailbox.to("ana@example.com")
    assert message["Subject"] == event["fields"]["subject"]
    assert message.get_content().splitlines() == event["fields"]["body"].splitlines()
    assert "https://pay.example.com/i/7" in message.get_content()

    stack.draftmill("batch", "release", "later")
    drain(stack)
    wait_until(lambda: mailbox.to("held@example.com"))
    wait_logged(mailbox, f"{events(stack, 'held')[-1]['delivery_key']} sent")
    assert b"@example.com" not in pathlib.Path(mailbox.state_file).read_bytes()


def test_only_the_named_profiles_are_sent(stack, mailbox):
    review, unnamed = {"profile": {"name": "reviews"}}, output("unnamed")
    del unnamed["profile"]
    publish(
        stack,
        {**output("internal"), **review},
        unnamed,
        {**output("untitled"), "fields": {}},
        {**output("memo"), "profile": {"name": "memos"}, "variables": {}},
        output("wanted"),
    )
    mailbox.start_sender()
    wait_logged(mailbox, "internal ignored", "untitled failed", "wanted sent")
    assert not any(mailbox.to(f"{id}@example.com") for id in ("internal", "unnamed", "untitled"))
    mailbox.kill_sender()
    mailbox.start_sender(profiles="reviews")
    wait_logged(mailbox, "internal sent")


def test_markdown_is_sent_as_html_that_loads_nothing(stack, mailbox):
    text = (
        "| a | b |\n|---|--:|\n| A\\*B | 2 |\n\n<script>x</script>"
        " ![chart](https://evil.example/c.png)\n\n[run](javascript:x)"
        " <https://pay.example.com/_7_>\n"
    )
    publish(stack, {**output("report"), "text": text, "format": "markdown"})
    mailbox.start_sender()
    wait_logged(mailbox, "report sent")
    (message,) = mailbox.to("report@example.com")
    plain, rich = message.iter_parts()
    assert (message.get_content_type(), rich.get_content_type()) == (
        "multipart/alternative",
        "text/html",
    )
    assert plain.get_content().splitlines() == text.splitlines()
    page = rich.get_content()
    assert all(
        part in page for part in ("<td>A*B</td>", "chart", 'href="https://pay.example.com/_7_"')
    )
    assert not any(part in page for part in ("<script", "<img", "evil.example", 'href="javascript'))


def test_only_temporary_errors_are_retried(stack, mailbox):
    mailbox.refusals = {
        "busy@example.com": ["451 later"],
        "gone@example.com": ["550 gone@example.com", "250 OK"],
        "full@example.com": ["452 later"] * 100,
        "relay@example.com": ["554 5.7.1 Relay access denied"],
    }
    publish(
        stack,
        *map(output, ["full", "busy", "gone", "relay"]),
        output("two", "a@example.com b@example.com"),
        output("header", "a@example.com\r\nBcc: b@example.com"),
        output("padded", " Padded@example.com "),
    )
    mailbox.start_sender()
    wait_logged(
        mailbox,
        "busy sent",
        "gone failed 550 (job gone)",
        "relay sent",
        "padded sent",
        "busy deferred 451 (job busy)",
        "relay deferred 554 5.7.1 (job relay)",
        "two failed",
        "header failed",
    )
    assert mailbox.to("Padded@example.com")
    publish(stack, {"job": {"id": "full"}, "withdrawn_key": "full"})
    wait_logged(mailbox, "full withdrawn")
    assert len(mailbox.to("busy@example.com")) == 1


def test_a_list_of_addresses_gets_one_email(stack, mailbox):
    mailbox.refusals = {"left@example.com": ["550 gone"] * 2, "slow@example.com": ["451 later"]}
    publish(
        stack,
        output("cell", "ap@example.com; cfo@example.com, ap@example.com;"),
        output("array", ["left@example.com", "slow@example.com"]),
    )
    mailbox.start_sender()
    wait_logged(mailbox, "cell sent", "array deferred 451", "array sent")
    assert mailbox.recipients == [
        "ap@example.com",
        "cfo@example.com",
        "slow@example.com",
    ]
    assert len(mailbox.to("ap@example.com, cfo@example.com")) == 1
    golden(lines_with(mailbox.log(), "array sent"))


def test_an_encoded_word_adds_no_recipient_and_no_header(stack, mailbox):
    publish(
        stack,
        output("spy", "=?utf-8?q?spy=40evil.example=2C?=a@example.net"),
        output("broken", "=?utf-8?q?a=0D=0Ab?=@example.net"),
        {**output("titled"), "fields": {"subject": "=?utf-8?q?a=0D=0ABcc:_spy@evil.example?="}},
        output("plain", "o'brien+x@example.net"),
    )
    mailbox.start_sender()
    wait_logged(mailbox, "plain sent")
    assert mailbox.recipients == ["o'brien+x@example.net"]
    wait_logged(mailbox, *(f"{name} failed" for name in ("spy", "broken", "titled")))


def test_an_error_of_one_email_does_not_pause_the_others(stack, mailbox):
    mailbox.refusals = {"dropped@example.com": [None], "closing@example.com": ["421 closing"]}
    publish(
        stack,
        output("umlaut", "jürgen@example.net"),
        {**output("large"), "text": "word " * SIZE_MAX},
        *map(output, ["dropped", "closing", "other"]),
    )
    mailbox.start_sender()
    wait_logged(mailbox, "other sent")
    assert "SMTP failed" not in mailbox.log() and "other deferred" not in mailbox.log()
    wait_logged(
        mailbox,
        "umlaut failed",
        "SMTPUTF8 (job umlaut)",
        "large failed 552",
        "dropped deferred SMTPServerDisconnected",
        "dropped sent",
        "closing deferred 421",
        "closing sent",
    )


def test_a_kill_loses_nothing_and_repeats_only_the_email_in_flight(stack, mailbox):
    names = [f"k{n}" for n in range(20)]
    publish(stack, *map(output, names))
    mailbox.is_holding = True
    mailbox.start_sender()
    wait_until(lambda: mailbox.messages)
    mailbox.kill_sender()
    mailbox.is_holding = False
    mailbox.start_sender()
    wait_logged(mailbox, *(f"{name} sent" for name in names))
    first, *rest = mailbox.messages
    assert sorted(message["To"] for message in rest) == sorted(
        f"{name}@example.com" for name in names
    )
    assert [message["Message-ID"] for message in mailbox.to(first["To"])] == [
        first["Message-ID"]
    ] * 2


def test_a_restart_after_catching_up_skips_nothing(stack, mailbox):
    publish(stack, output("before"))
    mailbox.start_sender()
    wait_logged(mailbox, "before sent")
    mailbox.kill_sender()
    group = confluent_kafka.Consumer(
        {"bootstrap.servers": stack.brokers, "group.id": "send-email.payment-reminder.reminders"}
    )
    partitions = (
        group.list_topics("draftmill.results", PATIENCE_S).topics["draftmill.results"].partitions
    )
    for at in group.committed(
        [confluent_kafka.TopicPartition("draftmill.results", n) for n in partitions], PATIENCE_S
    ):
        assert max(at.offset, 0) == group.get_watermark_offsets(at, PATIENCE_S)[1]
    group.close()
    publish(stack, output("next1"), output("next2"))
    mailbox.start_sender()
    wait_logged(mailbox, "next1 sent", "next2 sent")


def test_a_job_without_the_recipient_variable_stops_the_script_and_fails_nothing(stack, mailbox):
    publish(
        stack,
        {**output("misnamed"), "variables": {"E-Mail": "misnamed@example.com"}},
        output("behind"),
    )
    mailbox.start_sender()
    assert mailbox.sender.wait(PATIENCE_S) == 1
    golden(lines_with(mailbox.log(), "'E-Mail'", "RECIPIENT_VARIABLE"))
    publish(stack, {"job": {"id": "misnamed"}, "withdrawn_key": "misnamed"})
    mailbox.start_sender()
    wait_logged(mailbox, "misnamed withdrawn", "behind sent")
    assert "misnamed failed" not in mailbox.log()


def test_the_environment_can_name_the_recipient_variable(stack, mailbox, monkeypatch):
    monkeypatch.setenv("RECIPIENT_VARIABLE", "E-Mail")
    publish(stack, {**output("renamed"), "variables": {"E-Mail": "renamed@example.com"}})
    mailbox.start_sender()
    wait_logged(mailbox, "renamed sent")
    assert len(mailbox.to("renamed@example.com")) == 1


def test_a_failed_login_is_logged_with_its_cause(stack, mailbox, tmp_path):
    publish(stack, output("login"))
    url = f"smtp://billing@127.0.0.1:{mailbox.server.sockets[0].getsockname()[1]}"
    with open(f"{mailbox.state_file}.log", "a") as log:
        mailbox.sender = subprocess.Popen(
            [
                f"{ROOT}/config/recipes/send_email.py",
                "--profiles",
                "reminders",
                stack.brokers,
                url,
                "a@acme.example",
                tmp_path / "emails.db",
            ],
            stdout=log,
            stderr=log,
            env={"SMTP_PASSWORD": "secret"},
        )
    wait_logged(mailbox, "SMTP failed: SMTPNotSupportedError: ")


def test_a_missing_directory_is_explained(tmp_path):
    done = subprocess.run(
        [
            f"{ROOT}/config/recipes/send_email.py",
            "--profiles",
            "reminders",
            "kafka",
            "smtp://localhost",
            "a@example.com",
            tmp_path / "missing/emails.db",
        ],
        capture_output=True,
        text=True,
    )
    assert (
        done.returncode == 1
        and f"{tmp_path}/missing/emails.db" in done.stderr
        and "Traceback" not in done.stderr
    )
