"""Opt-outs, look-alike ids and conflicting rows reach other jobs than their own."""

import re

import pytest
from emails import sending
from exports import PROFILE, Export, as_csv, day, export_stack, invoice
from golden import golden
from invoices import REFUSED, mailing_stack, only
from jobs import drain
from relay import Relay
from stack import wait_until
from ui import WebUI

GOLD = [{"variable": "owner", "one_of": ["gold"], "stakes": "high"}]


@pytest.fixture(scope="module")
def stack():
    with export_stack() as started:
        yield started


@pytest.fixture
def relay():
    with Relay() as started:
        yield started


@pytest.fixture
def mails(stack, request):
    return Export(stack, request.node.name.removeprefix("test_").replace("_", "-")[:28].strip("-"))


def test_opt_out_belongs_to_the_address(mails, relay):
    relay.script = lambda step, session: "550 5.1.1 full" if step == "rcpt" else None
    mails.submit("sun", [invoice("failed", to="ann")])
    assert mails.send(relay) == []
    relay.script = lambda step, session: None
    mails.submit("mon", [invoice("queued", to="ann"), invoice("own", to="ann"), invoice("bob")])
    mails.submit("tue", [invoice("held", to="Ann")], "--hold")
    tonight = [invoice("new", to="ann", amount="7"), invoice("own", to="ANN", opted_out="Y")]
    for options, n in (("--dry-run", 4), ("", 4), ("--dry-run", 0)):
        assert mails.submit("wed", tonight, options).get("opted_out", 0) == n
    mails.submit("thu", [invoice("later", to="ann")])
    assert mails.reviews() == dict.fromkeys("failed queued held new later".split(), "opted_out")
    assert mails.send(relay) == [("bob", 540)]

    assert mails.decide("new").state == mails.decide("queued").state == "pending"
    mails.submit("fri", tonight + [invoice("queued", to="ann")])
    assert mails.send(relay) == [("ann", 7), ("ann", 540), ("bob", 540)]


def test_partly_sent_emails_count_as_delivered(mails, relay):
    def row(id, **cells):
        return invoice(id, **cells) | {"email": f"{id}@example.com; {id}-2@example.com"}

    addresses = {"type": "list", "items": {"type": "email"}, "private": True}
    mails.change(variables=PROFILE["variables"] | {"email": addresses})
    relay.script = lambda step, s: "450 later" if step == "rcpt" and "-2" in s.recipient else None
    ids = ["changed", "left", "paid", "same"]
    mails.submit("mon", list(map(row, ids)))
    with sending(mails.stack, relay):
        wait_until(lambda: set(mails.emails("reason").values()) == {"partly_sent"})
    opt_out = invoice("other", to="left-2", opted_out="yes")
    tonight = [row("changed", amount="7"), row("paid", status="paid"), row("same"), opt_out]
    assert mails.submit("tue", tonight, "--dry-run")["stopped_retries"] == 2
    with WebUI(mails.stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        upload = olga.upload(as_csv(tonight), profile=mails.name, name=mails.batch("tue"))
        golden(olga.follow(upload).text_of("#effects"))
    done = mails.say("tue", tonight)
    assert "emails that are no longer retried: 2\n" in done.stdout
    assert re.findall(r"the email of (\w+) may have reached", done.stderr) == ["changed", "paid"]
    relay.script = lambda step, session: None
    once = sorted((to, 540) for to in [*ids, "same-2"])
    assert mails.send(relay) == once and not mails.reviews()
    reasons = dict(changed="changed", left="opted_out", paid="filtered", same=None)
    assert mails.emails("e.state, reason") == {id: ("sent", why) for id, why in reasons.items()}
    assert "stopped_retries" not in mails.submit("wed", [row("changed", amount="7"), row("paid")])
    assert mails.send(relay) == once


def test_doubts_after_the_release_of_a_held_batch(mails, relay):
    mails.submit("mon", [invoice("a", to="ann"), invoice("b"), invoice("c")], "--hold")
    mails.release("mon")
    tonight = [invoice("out", to="ann", opted_out="yes"), invoice("b"), invoice("b", amount="45")]
    mails.submit("tue", tonight, status=REFUSED)
    assert mails.reviews() == {"a": "opted_out", "b": "conflicting_rows"}
    assert mails.send(relay) == [("c", 540)]
    mails.decide("a")
    assert mails.send(relay) == [("ann", 540), ("c", 540)]


def test_only_an_open_conflict_is_announced(mails, relay):
    rows = [invoice("a"), invoice("a", amount="45"), invoice("b"), invoice("b", amount="540.00")]
    counts = mails.submit("mon", rows, status=REFUSED)
    assert (counts["conflicting"], counts["repeated"]) == (1, 1)
    assert mails.reviews() == {"a": "conflicting_rows"}
    assert mails.submit("mon", rows, "--dry-run", REFUSED)["conflicting"] == 1
    mails.decide("a")
    for options in ("--dry-run", ""):
        assert "conflicting" not in mails.submit("mon", rows, options, REFUSED)
    assert mails.send(relay) == [("a", 540), ("b", 540)]


def test_a_count_of_days_is_not_blamed_for_a_replacement(mails, relay):
    mails.submit("mon", [invoice("a")], f"--today {day(-1)}")
    counts = mails.submit("tue", [invoice("a", amount="45", days_overdue="11")])
    assert counts["changed_column"] == "amount"
    assert mails.send(relay) == [("a", 45)]


def test_a_defect_says_whether_the_email_can_still_be_stopped(stack, mails, relay):
    mails.change(standard_text=None)
    mails.submit("mon", [invoice("a")])
    with WebUI(stack) as ui:
        for _ in ("queued", "sent"):
            golden(ui.person("ana").get("/sample").text_of("#wrong"))
            with sending(stack, relay):
                wait_until(lambda: relay.ledger)


def test_approval_ends_with_the_cell(mails, relay):
    mails.submit("mon", [invoice("a", to="ann"), invoice("b", to="ann", opted_out="2020-01-01")])
    mails.decide("a")
    mails.submit("tue", [invoice("b", to="ann", opted_out="2020-02-02")])
    assert mails.reviews() == {"a": "opted_out"}
    assert mails.send(relay) == []


def test_approval_must_know_of_it(mails, relay):
    mails.change(stakes_rules=GOLD)
    mails.submit("mon", [invoice("a", to="ann", owner="gold")])
    mails.submit("tue", [invoice("b", to="ann", opted_out="yes")])
    first = mails.decide("a")
    assert (first.state, first.reason) == ("refused", "opted_out")
    assert mails.send(relay) == []
    assert mails.decide("a").state == "pending"
    assert mails.send(relay) == [("ann", 540)]


def test_once_per_batch(mails, relay):
    mails.change(once_per="batch")
    mails.submit("may", [invoice("a", to="ann", amount="1"), invoice("bob")])
    refusal = invoice("b", to="ann", opted_out="yes")
    mails.submit("june", [refusal, invoice("bob", status="paid")])
    assert mails.reviews() == {"a": "opted_out"}
    mails.decide("a")
    mails.submit("july", [refusal, invoice("a", to="ann", amount="2")])
    assert mails.send(relay) == [("ann", 1), ("ann", 2), ("bob", 540)]


def test_what_an_opt_out_leaves_alone(stack, mails, relay):
    Export(stack, "newsletter").submit("mon", [invoice("n", to="ann", opted_out="yes")])
    rows = [invoice("paid", to="ann", status="paid"), invoice("open", to="ann")]
    mails.submit("mon", rows + [invoice("b1", to="bob", opted_out="yes")])
    mails.submit("tue", [invoice("b1", to="bob", opted_out="no"), invoice("b2", to="bob")])
    assert mails.send(relay) == [("ann", 540), ("bob", 540), ("bob", 540)]


def test_a_mailing_to_those_who_opted_out(mails, relay):
    mails.change(input={"id": "id", "filter": [{"column": "opted_out", "one_of": ["yes"]}]})
    rows = [invoice("left", to="ann", opted_out="yes"), invoice("stays", to="ann", opted_out="no")]
    mails.submit("mon", rows)
    assert mails.send(relay) == [("ann", 540)]


def test_opt_out_without_ids(mails, relay):
    mails.change(input={"filter": PROFILE["input"]["filter"], "id": []})
    mails.submit("mon", [invoice("ann"), invoice("bob")])
    assert mails.submit("tue", [invoice("ann", opted_out="yes")])["stopped_emails"] == 1
    assert mails.send(relay) == [("bob", 540)]


SPELLINGS = [("00042", "42"), ("77", "77.0"), ("INV-1", "inv-1"), ("A-007", "a-7")]


def test_look_alikes_get_one_email(mails, relay):
    def rows(n, **cells):
        return [invoice(ids[n], to=f"p{i}", **cells) for i, ids in enumerate(SPELLINGS)]

    mails.submit("mon", rows(0)[:2])
    mails.submit("tue", rows(0)[2:], "--hold")
    counts = mails.submit("wed", rows(1, amount="45"))
    assert only(counts, "new", "replacing", "look_alike") == dict(replacing=4, look_alike=4)
    mails.release("tue")
    sent = [(f"p{i}", 45) for i in range(4)]
    assert mails.send(relay) == sent

    assert "42 looks like 00042" in mails.say("thu", rows(1)).stderr
    mails.submit("fri", rows(1), "--again-id 42")
    assert mails.send(relay) == sorted(sent + [("p0", 540)])


def test_ids_that_only_look_alike(mails, relay):
    mails.submit("mon", [invoice("aB", to="ann"), invoice("1.1", to="cy"), invoice("07", to="di")])
    mails.submit("tue", [invoice("07", to="di", status="paid")])
    others = [invoice("Ab", to="bob"), invoice("1.01", to="cy"), invoice("7", to="di")]
    assert mails.submit("wed", others + [invoice("10", to="cy"), invoice("1", to="cy")])["new"] == 5
    assert len(mails.send(relay)) == 7


def test_look_alike_of_a_job_in_kafka(relay):
    with mailing_stack() as idle:
        mails = Export(idle, "unstored")
        mails.settle = lambda: None
        mails.submit("mon", [invoice("007", to="ann")])
        assert mails.submit("mon", [invoice("7", to="ann", amount="45")])["look_alike"] == 1
        drain(idle)
        assert mails.send(relay) == [("ann", 45)]


def test_filtered_look_alike_cancels(mails, relay):
    mails.submit("mon", [invoice("001", to="ann"), invoice("002", to="bob")])
    mails.submit("tue", [invoice("1", to="ann", status="paid"), invoice("2", to="bob")])
    assert mails.send(relay) == [("bob", 540)]


def test_both_spellings_in_one_file(mails, relay):
    rows = [invoice(id, to="ann") for id in ("01", "1")]
    rows += [invoice("02", to="bob"), invoice("2", to="bob", amount="45")]
    assert only(mails.submit("mon", rows), "new", "repeated") == dict(new=3, repeated=1)
    assert mails.reviews() == {"2": "conflicting_rows"}
    mails.decide("2")
    mails.submit("tue", reversed(rows))
    assert mails.send(relay) == [("ann", 540), ("bob", 45), ("bob", 540)]


def test_one_id_with_two_amounts(mails, relay):
    mails.submit("mon", [invoice("queued")])
    rows = [invoice(id, amount=n) for id in ("queued", "new", "fixed") for n in ("540", "45")]
    assert mails.submit("tue", rows, status=REFUSED)["conflicting"] == 3
    assert mails.reviews() == dict.fromkeys(["queued", "new", "fixed"], "conflicting_rows")
    mails.decide("new")
    mails.submit("wed", rows[:4] + rows[5:], status=REFUSED)
    assert mails.send(relay) == [("fixed", 45), ("new", 540)]


def test_corrected_file_without_ids(mails, relay):
    mails.change(input={"id": []})
    mails.submit("mon", map(invoice, ["ann", "bob", "cy"]), "--hold")
    mails.submit("mon", [invoice("cy", amount="7")])  # It repeats nothing, so it only adds a row.
    mails.submit("mon", [invoice("ann"), invoice("bob", amount="45"), invoice("di")])
    assert list(mails.reviews().values()) == ["conflicting_rows"] * 2
    mails.release("mon")
    assert mails.send(relay) == [("ann", 540), ("cy", 7), ("cy", 540), ("di", 540)]
