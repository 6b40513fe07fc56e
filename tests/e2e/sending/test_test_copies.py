"""`try --send-to` sends test copies. Python's parser reads them back, also with hostile input."""

import html
import json
import pathlib
import random
import re

import pytest
import yaml
from emails import FROM, PROFILE, reminder
from golden import golden
from jobs import QUICK_MODEL
from relay import Relay
from stack import Stack, own_config

ME = "me@acme.example"
HEADERS = "From To Subject Date Message-ID MIME-Version Content-Type Content-Language".split()


@pytest.fixture(scope="module")
def stack():
    with Stack() as stack:
        stack.config = own_config(stack.folder)
        stack.start_model(**QUICK_MODEL)
        yield stack


@pytest.fixture
def relay():
    with Relay() as relay:
        yield relay


def try_jobs(stack, relay, jobs, *options, to=ME, status=0, **keys):
    profile = {key: value for key, value in (PROFILE | keys).items() if value is not None}
    path = pathlib.Path(stack.config).parent / "profiles/copies.yaml"
    path.write_text(yaml.safe_dump(profile, allow_unicode=True, sort_keys=False))
    done = stack.draftmill(
        *["try", "--profile", "copies", "--format=jsonl", "--send-to", to, *options],
        input="\n".join(map(json.dumps, jobs)),
        env={"DRAFTMILL_SMTP_URL": relay.url} if relay else {},
        check=False,
    )
    assert done.returncode == status, done.stdout + done.stderr
    return done


def part(message, subtype):
    return message.get_body([subtype]).get_content().replace("\r\n", "\n")


@pytest.mark.parametrize("format", ["text", "markdown"])
def test_a_copy_cannot_reach_or_unsubscribe_the_customer(stack, relay, format):
    folder = pathlib.Path(stack.config).parent / "profiles"
    (folder / "footer.html").write_text('{{body}}\n<a href="{{leave}}">Leave, {{customer}}</a>')
    keys = {
        "format": format,
        "variables": PROFILE["variables"] | {"leave": {"type": "url", "private": True}},
        "template": {"body": "{{body}}\n\nKind regards,\nAcme\n\nLeave: {{leave}}"},
        "send": PROFILE["send"]
        | {"reply_to": "help@acme.example", "unsubscribe": "{{leave}}", "layout": "footer.html"}
        | {"one_click": True},
    }
    values = {"leave": "https://acme.example/ü?a=1&token=s'ecret", "customer": "O'Neil & Sons"}
    jobs = [reminder("plain", **values), reminder("gold", review=True, **values)]
    golden(try_jobs(stack, relay, jobs, status=1, **keys).stdout)

    assert [(one.sender, one.recipients) for one in relay.ledger] == [
        ("billing@acme.example", [ME])
    ] * 2
    first, second = relay.to(ME)
    assert sorted(first.keys()) == sorted([*HEADERS, "Reply-To"])
    assert [first["From"], first["To"], first["Subject"]] == [FROM, ME, "[Test] Your invoice"]
    assert first["Message-ID"] != second["Message-ID"]
    text, page = part(first, "plain"), part(first, "html")
    assert "Kind regards,\nAcme\n\nLeave: https://unsubscribe.invalid/" in text
    assert re.search("Kind regards,<br( /)?>\nAcme", page) and "O&#39;Neil &amp; Sons" in page
    assert "ecret" not in text + page and "example.com" not in text + page


def test_at_most_ten_are_sent_and_none_that_failed(stack, relay):
    jobs = [reminder("bad", body="Pay, you fool."), *(reminder(f"n{i}") for i in range(11))]
    checks = [{"type": "forbidden", "terms": ["fool"]}]
    done = try_jobs(stack, relay, jobs, "--first=12", status=1, checks=checks)
    assert relay.counts() == {ME: 10} and not any(b"fool" in one.raw for one in relay.ledger)
    golden(re.search("Sent .*", done.stdout)[0])


def test_mistakes_are_reported_before_any_job_runs(stack, relay):
    jobs = [reminder("early")]
    for done in (
        try_jobs(stack, relay, jobs, status=78, send=None),
        try_jobs(stack, None, jobs, status=78),
        try_jobs(stack, relay, jobs, status=64, to=f"{ME}, you@acme.example"),
        try_jobs(stack, relay, jobs, status=64, to=f"{ME}>\r\nRCPT TO:<you@acme.example"),
        try_jobs(stack, relay, jobs, "--dry-run", status=64),
        try_jobs(stack, relay, jobs, status=78, to="me@other.example"),
        try_jobs(stack, relay, jobs, "--smtp.test_domains=a.example,b.example", status=78),
        try_jobs(stack, relay, jobs, "--smtp.test_domains=*.acme.example", status=78),
    ):
        assert not done.stdout
        golden(done.stderr)
    relay.script = lambda step, session: "421 4.3.2 closed" if step == "connect" else None
    assert not try_jobs(stack, relay, jobs, status=75).stdout and not relay.ledger


def test_a_refusal_is_an_error(stack, relay):
    relay.script = lambda step, session: "550 5.1.1 no such user" if step == "rcpt" else None
    done = try_jobs(stack, relay, [reminder("refused")], status=78)
    assert "Sent" not in done.stdout
    golden(done.stderr)


WORDS = ["a", " ", " ", "é", "請求書", "😀", "שלום", "=", "=?", ",", '"', "<b>", "&amp;", "\\", "."]
WORDS += ["x" * 1200, "あ" * 400, "Bcc: x", "--=_draftmill_part"]
BREAKS = ["\n", "\r", "\r\n", "\n.\n", "\r.\r", "\n\n", "\u2028"]


@pytest.mark.parametrize(
    "name, to, envelope",
    [
        ("Acme, Inc. (Billing); A:B", "a..b@bücher.example", '"a..b"@xn--bcher-kva.example'),
        ("株式会社アクメ, 経理部", "o'neil+ü@acme.example", "o'neil+ü@acme.example"),
    ],
    ids=["ascii", "unicode"],
)
def test_generated_drafts_are_read_back_as_they_were_written(stack, relay, name, to, envelope):
    choices = random.Random(name).choices
    drafts = [
        {
            "subject": f"S{''.join(choices(WORDS, k=8))}S",
            "body": f"B{''.join(choices(WORDS + BREAKS, k=30))}B",
        }
        for _ in range(10)
    ]
    jobs = [reminder(f"n{i}", fields={"draft": draft}) for i, draft in enumerate(drafts)]
    send = {"from": f"{name} <billing@bücher.example>", "to": "{{email}}"}
    domains = "--smtp.test_domains=ACME.example,Bücher.example"
    try_jobs(stack, relay, jobs, domains, to=to, send=send, template=None)

    for draft, one in zip(drafts, relay.ledger, strict=True):
        message, raw = one.message, one.raw.replace(envelope.encode(), b"")
        assert (one.sender, one.recipients) == ("billing@xn--bcher-kva.example", [envelope])
        assert raw.isascii() and not re.search(rb"\r(?!\n)|(?<!\r)\n|[^\r\n]{999}", raw)
        assert message.keys() == HEADERS
        assert [sender.display_name for sender in message["From"].addresses] == [name]
        assert message["Subject"] == f"[Test] {draft['subject']}"
        assert part(message, "plain").splitlines() == draft["body"].splitlines()
        body = re.search("(?s)<p .*</p>", part(message, "html"))[0]
        assert set(re.findall(r"</?(\w*)", body)) <= {"p", "br"}
        assert html.unescape(re.sub("<.*?>", "", body)).split() == draft["body"].split()
