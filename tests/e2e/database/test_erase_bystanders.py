"""What an erasure does to the jobs and dead letters of other people."""

import json

import pytest
from emails import PROFILE, Emails, address, reminder, sending
from golden import golden, lines_with
from invoices import decide, mailing_stack
from jobs import count, drain, send
from relay import ACCEPT_AND_CUT, Relay
from stack import wait_until

VARIABLES = PROFILE["variables"] | {"manager": {"type": "email"}}


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


def mailing(stack, name, **keys):
    return Emails(stack, name, **{"variables": VARIABLES} | keys)


def customer(m, id, manager="boss", **more):
    return reminder(f"{m.name}-{id}", manager=address(f"{m.name}-{manager}"), **more)


def erase(m, id, *options):
    login = m.stack.conninfo_of("draftmill_privacy")
    key = address(f"{m.name}-{id}")
    return m.run("erase", "--data-subject", key, "--database.conninfo", login, *options).stdout


def erase_counts(m, id):
    return json.loads(erase(m, id, "--json"))


def has_trace(stack, text):
    tables = stack.sql(
        "SELECT oid::regclass::text FROM pg_class"
        " WHERE relkind = 'r' AND relnamespace = 'draftmill'::regnamespace"
    )
    rows = " UNION ALL ".join(f"SELECT t::text FROM {table} t" for (table,) in tables)
    query = f"SELECT FROM ({rows}) r (text) WHERE strpos(text, %s) + strpos(text, %s) > 0"
    return bool(stack.sql(query, [text, text.encode().hex()]))


def deliver(m, relay):
    with sending(m.stack, relay):
        m.wait_settled()


def received(m, relay, *ids):
    return {id: len(relay.to(address(f"{m.name}-{id}"))) for id in ids}


def test_each_customer_of_an_erased_manager_gets_one_email(stack):
    m = mailing(stack, "states")
    settled = ["sent", "unknown", "retried", "failed", "rejected"]
    pending = ["queued", "held", "review"]

    def script(step, session):
        if step == "dot" and "failed" in str(session.recipients):
            return "550 5.1.1 no such user"
        if step == "dot" and any(id in str(session.recipients) for id in ("unknown", "retried")):
            return ACCEPT_AND_CUT

    with Relay() as relay:
        relay.script = script
        m.write(*(customer(m, id, review=id == "rejected") for id in settled))
        decide(stack, "states-rejected", "reject")
        deliver(m, relay)
        relay.script = lambda step, session: None
        m.run("send", "retry", "--unknown", "states-retried")
        m.submit(customer(m, "held"), batch="states-held", options=["--hold"])
        m.submit(customer(m, "boss", manager="owner"))
        m.write(customer(m, "queued"), customer(m, "review", review=True))

        golden(lines_with(erase(m, "boss"), "Erased", "other people", "anew"))
        drain(stack)
        assert not has_trace(stack, address("states-boss"))
        stack.draftmill("verify", "--results")
        assert erase_counts(m, "boss")["n_jobs"] == 0

        rows = [customer(m, id, manager="heir") for id in [*settled, *pending, "boss"]]
        assert m.write(*rows, batch="states-next")["new"] == len(pending)
        deliver(m, relay)
        assert "new" not in m.write(*rows, batch="states-last")
        once = dict.fromkeys(["sent", "unknown", "retried", *pending], 1)
        never = dict.fromkeys(["failed", "rejected", "boss"], 0)
        assert received(m, relay, *once, *never) == once | never

        m.write(*rows, batch="states-again", options=["--again"])
        deliver(m, relay)
        assert received(m, relay, "sent", "boss") == {"sent": 2, "boss": 0}


def test_only_ids_of_the_recipient_or_without_a_data_subject_are_barred(stack):
    m = mailing(stack, "own", data_subject=None, hold=True)

    def rows(manager):
        return [
            customer(m, "recipient", "heir", fields={"data_subject": "1"}, email=address("own-A")),
            customer(m, "subject", "heir", fields={"data_subject": address("OWN-a")}),
            customer(m, "nobody", manager),
            customer(m, "other", manager, fields={"data_subject": "2"}),
        ]

    m.write(*rows("a"))
    counts = erase_counts(m, "a")
    assert (counts["n_jobs"], counts["n_bystanders"], counts["n_bystanders_canceled"]) == (4, 1, 1)
    m.write(*rows("heir"))
    m.run("batch", "release", "own")
    drain(stack)
    assert m.emails() == {"own-other": "queued"}


def test_a_revision_that_no_longer_names_the_manager_is_left_alone(stack):
    m = mailing(stack, "moved", hold=True)
    m.write(customer(m, "a"))
    m.write(customer(m, "a", manager="heir"))
    counts = erase_counts(m, "boss")
    assert (counts["n_jobs"], counts["n_bystanders_canceled"]) == (1, 0)
    m.run("batch", "release", "moved")
    drain(stack)
    assert m.emails() == {"moved-a": "queued"}
    assert not has_trace(stack, address("moved-boss"))


def test_a_job_that_a_worker_has_is_canceled_and_a_higher_revision_is_written(stack):
    m = mailing(stack, "direct")

    def message(**more):
        return customer(m, "a", **more) | {"profile": m.name}

    first = {key: value for key, value in message().items() if key != "draft"}
    stack.model.control("hang", of="Remind the customer")
    worker = stack.start_worker()
    try:
        send(stack, first)
        wait_until(lambda: stack.model.stats()["faults"]["hang"])
        assert erase_counts(m, "boss")["n_bystanders_canceled"] == 1
    finally:
        stack.model.control("none")
    assert worker.terminate() == 0
    send(stack, first, message(manager="heir", fields={"revision": 1}), partition=0)
    drain(stack)
    assert m.emails() == {"direct-a": "queued"}
    assert not has_trace(stack, address("direct-boss"))


def test_a_customer_can_be_erased_after_the_manager(stack):
    m = mailing(stack, "both", hold=True)
    without_id = {key: value for key, value in customer(m, "b").items() if key != "id"}
    m.write(customer(m, "a"), without_id)
    ((made_id,),) = stack.sql("SELECT id FROM draftmill.job WHERE batch = 'both' AND id > 'c'")
    erase(m, "boss")
    assert m.write(without_id)["new"] == 1
    stack.draftmill("verify", "--batch", "both")

    assert [erase_counts(m, id)["n_jobs"] for id in "ab"] == [1, 2]
    assert "new" not in m.write(customer(m, "a", manager="heir"))
    assert not has_trace(stack, made_id)
    assert not count(stack, "bystander JOIN draftmill.job USING (job_no) WHERE batch = 'both'")


def test_a_released_document_is_written_again_only_if_its_row_changes(stack):
    m = mailing(stack, "pages", send=None, once_per="change")
    m.write(customer(m, "same"), customer(m, "changed"))
    assert stack.sql("SELECT draftmill.erase(%s)", [address("pages-boss")]) == [(2,)]
    m.write(customer(m, "same"), customer(m, "changed", manager="heir"), batch="pages-2")
    assert stack.sql("SELECT id, state FROM draftmill.v_job_status WHERE batch = 'pages-2'") == [
        ("pages-changed", "released")
    ]


def test_without_send_only_a_private_first_address_is_the_recipient(stack):
    variables = {"manager": VARIABLES["manager"]} | PROFILE["variables"]
    letters = mailing(stack, "post", send=None, hold=True, data_subject=None)
    notes = mailing(stack, "notes", send=None, hold=True, data_subject=None, variables=variables)
    numbered = {"fields": {"data_subject": "1"}}
    letters.write(
        customer(letters, "boss", "owner", **numbered), customer(letters, "a", **numbered)
    )
    notes.write(reminder("notes-a", manager=address("post-boss"), **numbered))
    counts = erase_counts(letters, "boss")
    assert (counts["n_jobs"], counts["n_bystanders"]) == (3, 2)


def test_every_erasure_scrubs_the_dead_letters_that_lack_their_data_subject(stack):
    m = Emails(stack, "letters")
    Emails(stack, "unused")
    anonymous = Emails(stack, "anonymous", data_subject=None)
    m.submit(reminder("letters-a"))
    anonymous.submit(reminder("anonymous-a"))

    def message(name, profile="letters", **variables):
        return {"id": name[:3], "profile": profile, "variables": {"customer": name, **variables}}

    scrubbed = {
        "Misspelled": json.dumps(message("Misspelled", emial=address("letters-b"))),
        "Blank": json.dumps(message("Blank", email="")),
        "Truncated": json.dumps(message("Truncated"))[:-1],
        "Wrapped": json.dumps(message("Wrapped")).replace("variables", "vars"),
        "Firstever": json.dumps(message("Firstever", "unused")),
    }
    kept = {
        "Identified": json.dumps(message("Identified", email=address("c")) | {"revision": -1}),
        "Subjectless": json.dumps(message("Subjectless", "anonymous")),
        "Garbage": "Garbage",
    }
    stack.produce("draftmill.jobs", *scrubbed.values(), *kept.values())
    drain(stack)
    assert all(has_trace(stack, name) for name in scrubbed)

    golden(lines_with(erase(m, "b"), "Erased", "anyone"))
    assert {name for name in scrubbed | kept if has_trace(stack, name)} == set(kept)
    assert erase_counts(m, "b")["n_dead_letters_without_subject"] == 0

    corrected = reminder("letters-b") | {"id": "Mis", "profile": "letters"}
    send(stack, corrected, message("Later"))
    drain(stack)
    assert m.emails()["Mis"] == "queued"
    by_number = "SELECT draftmill.erase_jobs(job_no) FROM draftmill.job WHERE id = 'anonymous-a'"
    assert stack.sql(by_number) == [(2,)]
