"""What the commands say about emails, and `draftmill send retry`."""

import csv
import json
import re
import threading

import pytest
from dialogue import converse
from emails import FROM, PROFILE, Emails, address, reminder, sending
from golden import golden, lines_with
from invoices import REFUSED, USAGE, mailing_stack, said, working
from relay import ACCEPT_AND_CUT, Relay
from reviews import pass_spot_check
from stack import COMMAND, ROOT, wait_until
from ui import WebUI

DECLINED = 1
MODELS = {"generator": "drafting", "critic": "critiquing"}
PAGE = "<html><body><p>Acme</p>{{body}}</body></html>"


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as started, working(started):
        yield started


@pytest.fixture
def relay():
    """Refuses an address with `bad` in it, and loses its reply for one with `lost`."""

    def script(step, session):
        if step == "rcpt" and "bad" in session.recipient:
            return f"550 5.1.1 <{session.recipient}>: no such user"
        return ACCEPT_AND_CUT if step == "dot" and "lost" in session.recipient else None

    with Relay() as started:
        started.script = script
        yield started


@pytest.fixture
def named(stack):
    """Makes mailings, which leave nothing for the next test's sender."""
    yield lambda name, **keys: Emails(stack, name, **keys)
    stack.sql(
        "SELECT draftmill.change_batch(batch, 'canceled') FROM draftmill.v_email"
        " WHERE state = 'queued' GROUP BY batch"
    )


def queue(mails, *jobs, **more):
    """Takes jobs, or the ends of their ids."""
    jobs = [reminder(f"{mails.name}-{one}") if isinstance(one, str) else one for one in jobs]
    return mails.submit(*jobs, options=["--wait"], **more)


def send(mails, relay, *jobs):
    queue(mails, *jobs)
    with sending(mails.stack, relay):
        return mails.wait_settled()


def at_terminal(stack, words, *answers):
    return converse([COMMAND, *words.split()], answers, env=stack.environment(), cwd=ROOT)


def as_json(mails, *words):
    return json.loads(mails.run(*words, "--json").stdout)


def without_message_id(text):
    return re.sub(r"Message-ID: <\S+>", "Message-ID: <ID>", text)


# ---- releasing ----


def test_a_release_says_what_it_sends_and_asks_first_if_no_sender_runs(stack, named):
    mails = named("ask", hold=True)
    queue(mails, "1", "2", "gone", reminder("ask-review", review=True))
    mails.run("withdraw", "ask-gone")
    status, screen = at_terminal(stack, "batch release ask", "n")
    golden(screen)
    assert status == DECLINED and stack.sql("SELECT draftmill.hold_of('ask')") == [("held",)]
    assert at_terminal(stack, "batch release ask", "y")[0] == 0
    assert mails.emails() == {"ask-1": "queued", "ask-2": "queued"}
    assert at_terminal(stack, "batch release ask")[0] == 0  # there is nothing left to decline


def test_a_release_without_a_warning_does_not_ask(stack, named, relay):
    mails = named("calm", hold=True)
    queue(mails, "1")
    with sending(stack, relay):
        status, screen = at_terminal(stack, "batch release calm")
        assert status == 0 and mails.wait_settled() == {"calm-1": "sent"}
    golden(lines_with(screen, FROM))


def test_a_changed_profile_is_pointed_out_until_a_rerun_applies_it(stack, named):
    def warns():
        return "rerun --batch edit" in at_terminal(stack, "batch release edit", "n")[1]

    def rerun():
        calls = stack.model.stats()["requests"]
        counts = as_json(mails, "rerun", "--batch", "edit")
        wait_until(lambda: stack.sql("SELECT draftmill.count_held_outputs('edit')") == [(2,)])
        assert counts["unchanged"] == counts["held"] > 0
        assert stack.model.stats()["requests"] == calls

    mails = named("edit", hold=True, send=None, mode="critic_refiner", models=MODELS)
    layout = mails.path.with_suffix(".html")
    queue(mails, "1")
    layout.write_text(PAGE)
    mails.change(send=PROFILE["send"] | {"layout": layout.name})
    queue(mails, "2")
    golden(at_terminal(stack, "batch release edit", "n")[1])
    rerun()
    assert not warns()
    layout.write_text(PAGE.replace("Acme", "Acme Inc."))
    assert warns()
    layout.write_text(PAGE)
    assert not warns()
    mails.path.write_text("template: [a typo")
    assert warns()
    mails.change(template={"body": "{{body}}\n\nLicense 4711"})
    assert warns()
    mails.change(send=None)
    rerun()
    done = mails.run("batch", "release", "edit")
    golden(done.stderr + done.stdout)
    assert not mails.emails()


def test_without_the_profile_file_its_newest_stored_version_counts(stack, named):
    mails = named("stored", hold=True)
    queue(mails, "1", "2")
    mails.change(send=PROFILE["send"] | {"from": "other@acme.example"})
    queue(mails, "3", batch="stored-later")
    mails.path.unlink()
    done = mails.run("batch", "release", "--json", "stored")
    emails = json.loads(done.stdout)["emails"]
    assert emails["senders"] == [{"from": FROM, "n": 2}]
    assert (emails["n_changed"], emails["has_sender"]) == (2, False)
    assert "rerun --batch stored" in done.stderr and len(mails.emails()) == 2


def outlook(stack, batch):
    return stack.sql("SELECT draftmill.release_outlook(%s)", [batch], role="draftmill_reader")[0][0]


def test_addresses_that_get_several_emails_are_named(stack, named):
    def job(id, email, **more):
        return reminder(f"many-{id}", email=email, **more)

    def forecast(*jobs):
        words = ["submit", "--profile", "many", "--batch", "many", "--dry-run", "-"]
        done = mails.run(*words, input="\n".join(map(json.dumps, jobs)))
        return lines_with(done.stdout, "address", "@")

    mails = named("many", hold=True)
    jobs = [job("a1", "Ann@Example.com"), job("a2", "ann@example.com")]
    jobs += [job("e1", "émile@example.com"), job("e2", "ÉMILE@example.com", review=True)]
    jobs += [job("one", "one@example.com"), job("x1", "x@example.com"), job("x2", "x@example.com")]
    golden(forecast(*jobs))
    queue(mails, *jobs)
    golden(forecast(*jobs[:4], *jobs[5:], job("one-corrected", "ONE@example.com")))
    # erase() refuses a job whose event a worker is still publishing.
    busy = "SELECT FROM draftmill.queue JOIN draftmill.job USING (job_no) WHERE id LIKE 'many-x_'"
    wait_until(lambda: not stack.sql(busy))
    stack.sql("SELECT draftmill.erase('x@example.com')")
    status, screen = at_terminal(stack, "batch release many", "n")
    golden(screen)
    assert status == DECLINED and "x@" not in json.dumps(outlook(stack, "many"))


EMAIL = {"type": "email", "private": True}
EMAILS = {"type": "list", "private": True, "items": {"type": "email"}}
PEOPLE = EMAILS | {"items": {"boss": {"type": "email"}, "mail": {"type": "email"}}}
A, B, BOSS = map(address, ["a", "b", "boss"])
# The declaration of `to`, the key send.to, the values of two jobs, and the number of addresses.
RECIPIENTS = {
    "second": (EMAIL, "{{to}}", [A, f" {A.upper()} "], 1),
    "default": (EMAIL | {"default": A}, "{{ to }}", [A, None], 1),
    "list": (EMAILS, "{{to}}", [f"{A}; {B}", [A, A.upper()]], 2),
    "member": (PEOPLE, "{{to.mail}}", [[{"boss": BOSS, "mail": A}]] * 2, 1),
    "fixed": (EMAIL, A, [B, BOSS], 1),
}


@pytest.mark.parametrize("kind", RECIPIENTS)
def test_the_preview_and_the_release_find_the_same_recipients(stack, named, kind):
    declaration, to, values, n_addresses = RECIPIENTS[kind]
    variables = PROFILE["variables"] | {"to": declaration}
    mails = named(kind, hold=True, variables=variables, send={"from": FROM, "to": to})
    jobs = [reminder(f"{kind}-{i}", to=value) for i, value in enumerate(values)]
    expected = dict(n_emails=2, n_addresses=n_addresses, n_several=1, n_unnamed=0)
    expected["several"] = [dict(address=A, n=2, n_other=0)]
    assert mails.submit(*jobs, options=["--dry-run"])["addresses"] == expected
    queue(mails, *jobs)
    assert outlook(stack, kind)["addresses"] == expected


def test_only_the_addresses_with_the_most_emails_are_named(stack, named):
    mails = named("top", hold=True, send=None)
    owners = [*range(12), *range(12), 11]
    jobs = [reminder(f"top-{i}", email=address(f"owner{n:02}")) for i, n in enumerate(owners)]
    found = mails.submit(*jobs, options=["--dry-run"])["addresses"]
    queue(mails, *jobs)
    assert outlook(stack, "top")["addresses"] == found
    assert (found["n_emails"], found["n_addresses"], found["n_unnamed"]) == (25, 12, 2)
    assert len(found["several"]) == 10 and found["several"][0]["address"] == address("owner11")


def test_a_release_says_how_many_emails_have_changed_since_the_spot_check(stack, named):
    def correct(id, **variables):
        queue(mails, reminder(f"since-{id}", **values | variables))
        return outlook(stack, "since")["n_since_check"]

    values = dict(account="DE01", phone="555-0100", unused="x")
    variables = PROFILE["variables"] | {
        name: {"type": "string", "private": True} for name in values
    }
    mails = named("since", hold=True, variables=variables)
    mails.path.with_suffix(".html").write_text(PAGE.replace("Acme", "Call {{phone}}"))
    mails.change(
        template={"body": "{{body}}\n\nPay to {{account}}"},
        send=PROFILE["send"] | {"layout": "since.html"},
    )
    queue(mails, *(reminder(f"since-{id}", **values) for id in "abcd"))
    assert correct("a", account="DE02") == 0
    stack.sql("SELECT draftmill.start_spot_check('since')")
    pass_spot_check(stack, "since")
    assert correct("a", account="DE02", unused="y", email=address("SINCE-A")) == 0
    assert correct("b", account="DE03") == 1
    assert correct("b", account="DE04") == 1
    assert correct("c", email=address("other")) == 2
    assert correct("d", phone="555-0199") == 3
    assert correct("b") == 2
    golden(lines_with(at_terminal(stack, "batch release since", "n")[1], "spot check"))


# ---- submitting ----


def test_submit_accounts_for_failed_and_canceled_emails(stack, named, relay):
    def submit(batch, *jobs):
        words = ["submit", "--profile", "rows", "--batch", batch, "-"]
        return said(mails.run(*words, input="\n".join(map(json.dumps, jobs))))

    mails = named("rows")
    send(mails, relay, "fine", "bad-1", "bad-2")
    queue(mails, "canceled", batch="rows-canceled")
    golden(mails.run("batch", "cancel", "rows-canceled").stdout)
    tonight = [reminder(f"rows-{id}") for id in ("fine", "bad-1", "canceled")]
    golden(submit("rows-next", *tonight, reminder("rows-bad-2", email=address("good"))))
    wait_until(lambda: list(mails.emails().values()).count("queued") == 2)
    assert mails.emails()["rows-bad-1"] == "failed"
    assert "Email: queued" in mails.run("show", "rows-bad-2").stdout  # the id is not ambiguous
    assert "is canceled" in mails.run("withdraw", "rows-bad-2").stdout


def test_submit_counts_the_emails_that_it_stops(stack, named, relay):
    mails = named("paid")
    send(mails, relay, "fine", "bad-1")
    queue(mails, "waiting", "open")
    mails.change(input={"id": "id", "filter": [{"column": "status", "one_of": ["Open"]}]})
    rows = [f"paid-{id},Dana Miller,a@example.com,Paid\n" for id in ("fine", "bad-1", "waiting")]
    golden(said(mails.say("next", rows, header="id,customer,email,status\n")))


@pytest.mark.parametrize(
    "hold, batch",
    [(False, "1"), (False, "2"), (True, "1-corrections")],
    ids=["same", "next", "held"],
)
def test_a_changed_draft_replaces_its_queued_email(stack, named, relay, hold, batch):
    def submit(batch, customer):
        job = reminder(id, body=f"Please pay, {customer}.", customer=customer)
        words = "submit", "--profile", mails.name, "--batch", mails.batch(batch), "--wait"
        mails.run(*words, "-", input=json.dumps(job))

    def release(batch):
        if hold:
            mails.run("batch", "release", mails.batch(batch))
        wait_until(lambda: mails.emails().get(id) == "queued")

    mails = named(f"price-{batch}", hold=hold)
    id = f"{mails.name}-a"
    submit("1", "Dana")
    release("1")
    submit(batch, "Kim")
    release(batch)
    with sending(stack, relay):
        mails.wait_settled()
    assert [b"Please pay, Kim." in accepted.raw for accepted in relay.ledger] == [True]


# ---- after the release ----


def test_failed_emails_are_retried_and_unknown_ones_only_on_request(stack, named, relay):
    def retry(words, status=0):
        done = mails.run("send", "retry", *words.split(), status=status)
        return done.stderr + done.stdout

    mails = named("retry")
    send(mails, relay, "fine", "bad-1", "bad-2", "lost-1", "lost-2", "lost-3")
    counts = dict(queued=0, sent=1, failed=2, unknown=3, canceled=0)
    (listed,) = [one["emails"] for one in as_json(mails, "batch") if one["batch"] == "retry"]
    assert counts.items() <= listed.items()
    retry("", USAGE), retry("--batch retry retry-fine", USAGE)
    golden(retry("--batch nothing", REFUSED) + retry("retry-fine", REFUSED))
    golden(retry("retry-lost-1", REFUSED))
    assert as_json(mails, "send", "retry", "retry-bad-1")["retried"] == 1
    golden(retry("--batch retry"))
    golden(mails.run("withdraw", "retry-lost-3").stdout)
    status, screen = at_terminal(stack, "send retry --unknown --batch retry", "n")
    golden(screen)
    assert status == DECLINED and list(mails.emails().values()).count("unknown") == 3

    golden(lines_with(mails.run("batch", "pause", "retry").stdout, "queued"))
    golden(retry("--unknown --batch retry"))
    golden(mails.run("batch", "resume", "retry").stdout)
    assert as_json(mails, "withdraw", "retry-lost-2")["email"] == "unknown"  # though canceled
    relay.script = lambda step, session: None
    with sending(stack, relay):
        mails.wait_settled()
    times = {"fine": 1, "bad-1": 1, "bad-2": 1, "lost-1": 2, "lost-2": 1, "lost-3": 1}
    assert relay.counts() == {address(f"retry-{id}"): n for id, n in times.items()}
    history = mails.run("show", "retry-bad-1").stdout.partition("HISTORY")[2].split("\n\n")[0]
    golden(re.sub(r"retried by \S+", "retried by USER", history))


def test_show_and_export_have_the_email(stack, named, relay, tmp_path):
    variables = PROFILE["variables"] | {"copies": {"type": "list", "items": {"type": "email"}}}
    variables["copies"]["private"] = True
    mails = named("seen", variables=variables, send=PROFILE["send"] | {"to": "{{copies}}"})
    some = reminder("seen-some", copies=[address("a"), address("bad")])
    send(mails, relay, some, reminder("seen-none", copies=[address("bad")]))
    mails.change(send=None)
    queue(mails, reminder("seen-plain", copies=[address("a")]))

    for id in ("seen-some", "seen-none"):
        golden(without_message_id(mails.run("show", id).stdout.split("\n\n")[0]))
    listed = mails.run("show", address("bad"), status=REFUSED).stdout
    assert re.search(r"\d  seen +seen-some +released, email sent +draftmill show \d+", listed)
    assert re.search("seen-none +released, email failed ", listed)
    record = as_json(mails, "show", "seen-some")
    assert record["email"]["message_id"] == relay.ledger[0].message["Message-ID"]
    assert [one["address"] for one in record["email"]["refused"]] == [address("bad")]
    assert [one["state"] for one in record["email_events"]] == ["sent"]
    assert as_json(mails, "show", "seen-plain")["email"] is None

    lines = mails.run("export", "--batch", "seen", "--json").stdout.splitlines()
    table = mails.run("export", "--batch", "seen").stdout.lstrip("\ufeff").splitlines(True)
    with WebUI(stack, operators=["Ana"]) as ui:
        download = (
            ui.person("Ana").get("/jobs.csv?batch=seen").html.lstrip("\ufeff").splitlines(True)
        )
    for rows in (map(json.loads, lines), csv.DictReader(table), csv.DictReader(download)):
        found = {
            row["id"]: tuple(row.get(key) or None for key in ("sender", "email_state"))
            + (bool(row.get("delivery_key")),)
            for row in rows
        }
        assert found == {
            "seen-some": ("draftmill", "sent", False),
            "seen-none": ("draftmill", "failed", False),
            "seen-plain": (None, None, True),
        }
    mails.run("export", "--batch", "seen", "--dir", tmp_path)
    assert {one.name for one in tmp_path.glob("*.txt")} == {f"{id}.txt" for id in found}


def test_withdraw_says_what_became_of_the_email(stack, named, relay):
    mails, is_at_dot, may_reply = named("back"), threading.Event(), threading.Event()
    send(mails, relay, "sent")
    queue(mails, "queued", "late")
    for id in ("back-sent", "back-queued"):
        golden(mails.run("withdraw", id).stdout)
    golden(mails.run("show", "back-queued").stdout.split("\n\n")[0].split("\n", 1)[1])

    def script(step, session):
        if step == "dot":
            is_at_dot.set()
            may_reply.wait()

    relay.script = script
    with sending(stack, relay):
        wait_until(is_at_dot.is_set)
        golden(mails.run("withdraw", "back-late").stdout)
        may_reply.set()
        assert mails.wait_settled()["back-late"] == "sent"


def test_the_whole_export_corrects_an_address_under_once_per_batch(stack, named, relay):
    mails = named("month", once_per="batch", hold=True)
    others = [reminder("month-a"), reminder("month-b")]
    corrected = [*others, reminder("month-bad", email="right@example.com"), reminder("month-new")]

    def states():
        query = "SELECT id, e.state FROM draftmill.v_email e JOIN draftmill.job USING (job_no)"
        return stack.sql(query + " WHERE id LIKE 'month-%%' ORDER BY id, revision")

    def release(batch, n_sent):
        mails.run("batch", "release", batch)
        with sending(stack, relay):
            wait_until(lambda: [state for _, state in states()].count("sent") == n_sent)
            wait_until(lambda: "queued" not in dict(states()).values())

    queue(mails, *others, "bad")
    release("month", 2)
    counts = queue(mails, *corrected, batch="month-corrections")
    assert (counts["released"], counts["replacing"], counts["new"]) == (2, 1, 1)
    assert len(states()) == 3  # the corrections are on hold
    release("month-corrections", 4)
    assert [state for _, state in states()] == ["sent", "sent", "canceled", "sent", "sent"]
    assert queue(mails, *corrected, batch="month-corrections-2")["released"] == 4
