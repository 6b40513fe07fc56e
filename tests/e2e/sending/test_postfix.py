"""Debian's Postfix as the relay, with STARTTLS and a login, and the commands of the manual."""

import json

import pytest
import yaml
from emails import FROM, PROFILE, Emails, address, reminder, sending
from jobs import started_stack
from manuals import blocks, runs
from postfix import PASSWORD, SIZE_MAX, Postfix
from shell import Shell
from stack import own_config, replace_in, wait_until

MANUAL = "config/manual/sending.md"
TEXTS = {  # language: subject and body
    "en": ("Your invoice", "Please pay.\n.\n.NET is on the invoice.\n..and so is tax."),
    "de": (
        "Größere Überweisung für März fällig",
        "Bitte überweisen Sie den Betrag. " * 40 + "Grüße",
    ),
    "ja": ("請求書のお支払いについてのご案内" * 4, "お支払いをお願いいたします。" * 80),
    "ar": ("تذكير بالفاتورة المستحقة", "يرجى سداد الفاتورة في أقرب وقت."),
    "hi": ("आपका चालान 🧾", "कृपया अपने चालान का भुगतान करें।"),
}
UNUSUAL = {
    "dörte@example.com": "dörte@example.com",
    "ana@bücher.example": "ana@xn--bcher-kva.example",
}
MAILBOXES = [
    *(address(f"texts-{language}") for language in TEXTS),
    *map(address, ["accepted", "refusals-large", "refusals-small", "me", "dana"]),
    *UNUSUAL.values(),
]


@pytest.fixture(scope="module")
def stack():
    with started_stack() as stack:
        stack.config = own_config(stack.folder)
        yield stack


@pytest.fixture(scope="module")
def postfix(stack):
    with Postfix(stack, MAILBOXES) as postfix:
        yield postfix


def only_message(postfix, mailbox):
    (message,) = wait_until(lambda: postfix.to(mailbox), what=postfix.log)
    assert not any(part.defects for part in message.walk())
    return message


def test_texts_and_addresses_arrive_unchanged(stack, postfix):
    emails = Emails(stack, "texts")
    emails.write(
        *(
            reminder(f"texts-{language}")
            | {"language": language, "draft": {"subject": subject, "body": body}}
            for language, (subject, body) in TEXTS.items()
        ),
        *(reminder(f"texts-{i}", email=given) for i, given in enumerate(UNUSUAL)),
    )
    with sending(stack, postfix, postfix.settings):
        assert list(emails.wait_settled().values()) == ["sent"] * (len(TEXTS) + len(UNUSUAL))

    recorded = emails.emails("message_id, reply")
    for language, (subject, body) in TEXTS.items():
        message = only_message(postfix, address(f"texts-{language}"))
        text, html = (message.get_body([kind]).get_content() for kind in ("plain", "html"))
        assert (message["Subject"], message["From"]) == (subject, FROM)
        assert text.rstrip() == f"{body}\n\nKind regards,\nAcme Billing"
        assert body.splitlines()[-1] in html and ('dir="rtl"' in html) == (language == "ar")
        message_id, reply = recorded[f"texts-{language}"]
        assert message["Message-ID"] == message_id
        assert f"with ESMTPSA id {reply.split()[-1]}" in message["Received"]  # TLS and a login
    for mailbox in UNUSUAL.values():
        assert only_message(postfix, mailbox)["Subject"] == "Your invoice"
    stack.draftmill("verify")


def test_refusals_concern_only_their_email_or_recipient(stack, postfix):
    variables = PROFILE["variables"] | {
        "email": {"type": "list", "items": {"type": "email"}, "private": True}
    }
    emails = Emails(stack, "refusals", variables=variables, data_subject=None)
    emails.write(
        reminder("refusals-one", email=[address("nobody"), address("accepted")]),
        reminder("refusals-all"),
        reminder("refusals-large", body="Please pay your invoice. " * (SIZE_MAX // 40)),
        reminder("refusals-small"),
    )
    with sending(stack, postfix, postfix.settings):
        emails.wait_settled()
    assert emails.emails("e.state, reply_code") == {
        "refusals-one": ("sent", 250),
        "refusals-all": ("failed", 550),
        "refusals-large": ("failed", 552),
        "refusals-small": ("sent", 250),
    }
    (refused,) = emails.emails("refused")["refusals-one"]
    assert refused["address"] == address("nobody") and refused["reply"].startswith("550 5.1.1")
    assert only_message(postfix, address("accepted"))
    assert only_message(postfix, address("refusals-small"))
    assert not postfix.to(address("refusals-large"))


def test_check_config_logs_in_without_sending(stack, postfix):
    def check(*words, **changes):
        env = {name: one for name, one in (postfix.settings | changes).items() if one is not None}
        done = stack.draftmill("check", "config", "--json", *words, env=env, check=False)
        found = json.loads(done.stdout)
        assert done.returncode == (78 if found["problems"] else 0) and "horse" not in done.stdout
        return "\n".join(found["problems"]), "\n".join(found["notes"])

    Emails(stack, "checked")
    n_messages = postfix.log().count("client=")
    problems, notes = check()
    assert not problems and "smtp" not in notes
    wait_until(lambda: "auth=1 noop=1" in postfix.log(), what=postfix.log)
    assert postfix.log().count("client=") == n_messages
    assert "535" in check(SMTP_PASSWORD="wrong horse")[0]
    assert "smtp.ca_file" in check(DRAFTMILL_SMTP_CA_FILE=None)[0]
    assert not check("--offline", SMTP_PASSWORD="wrong horse")[0]

    for words in [], ["--offline"]:  # as on a worker's host
        problems, notes = check(*words, SMTP_PASSWORD=None)
        assert not problems and "SMTP_PASSWORD" in notes
    problems, notes = check("--offline", **dict.fromkeys(postfix.settings))
    assert not problems and "profile checked: " in notes and "smtp.url" in notes


@runs(MANUAL, "Set it up", "Send a batch", "Retry an email")
def test_the_manual(page, own_stack, postfix):
    stack = own_stack
    settings, keys, _ = (block.text for block in blocks(MANUAL, "Set it up"))
    settings = settings.replace("smtp://smtp.example.com:587", postfix.url)
    profile = {key: one for key, one in PROFILE.items() if key != "send"} | {"input": {"id": "id"}}
    with Shell(stack) as shell:
        replace_in(stack.config, "\nsmtp:\n", f"\n{settings}")
        shell.write("config/profiles/reminders.yaml", yaml.safe_dump(profile) + keys)
        shell.write(
            "invoices.csv",
            "id,customer,email\nINV-6,Dana Miller,dana@example.com\n"
            "INV-7,Ana Lee,nobody@example.com\nINV-8,Ben Ito,nobody@example.com\n",
        )
        shell.export(DRAFTMILL_SMTP_CA_FILE=postfix.settings["DRAFTMILL_SMTP_CA_FILE"])
        shell.log_in("draftmill_worker")
        assert postfix.url in page.run(shell, "check config", {"...": f"'{PASSWORD}'"})
        page.run(shell, "--send-to")
        wait_until(lambda: len(postfix.to(address("me"))) == 3, what=postfix.log)

        def states():
            query = "SELECT e.state FROM draftmill.v_email e JOIN draftmill.job USING (job_no)"
            return [state for (state,) in stack.sql(f"{query} ORDER BY id")]

        shell.log_in("draftmill_operator")
        stack.start_worker()
        page.run(shell, "submit")
        assert not postfix.to(address("dana"))
        with sending(stack, postfix, postfix.settings):
            page.run(shell, "release")
            wait_until(lambda: states() == ["sent", "failed", "failed"], what=states)
        assert "Kind regards" in only_message(postfix, address("dana")).get_body().get_content()
        assert "2 failed" in page.run(shell, "draftmill batch")

        page.run(shell, "retry --batch")
        assert states() == ["sent", "queued", "queued"]
        stack.sql(
            "SELECT draftmill.change_emails(array_agg(draftmill.email_change(job_no, state, why)))"
            " FROM draftmill.job JOIN (VALUES ('INV-7', 'failed', 'refused'),"
            " ('INV-8', 'unknown', 'no_reply')) wanted (id, state, why) USING (id)"
        )
        page.run(shell)
        assert states() == ["sent", "queued", "queued"]
