"""An email is pending until a relay has it, so a newer row stops or replaces it."""

import pytest
from exports import PAUSED, PROFILE, Export, day, export_stack, invoice
from invoices import REFUSED, only
from jobs import send
from relay import ACCEPT_AND_CUT, Relay
from stack import wait_until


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


def test_newer_rows_stop_and_replace(mails, relay):
    ids = "same cheaper moved paid out broken gone".split()
    mails.submit("mon", map(invoice, ids))
    tonight = [
        invoice("same"),
        invoice("cheaper", amount="45"),
        invoice("moved", to="elsewhere"),
        invoice("paid", status="paid"),
        invoice("out", opted_out="TRUE"),
        invoice("broken", opted_out="#REF!"),
    ]
    expected = dict(replacing=2, canceled=4, stopped_emails=6)
    for options in "--dry-run", "":
        counts = mails.submit("tue", tonight, f"--complete {options}", status=REFUSED)
        assert only(counts, *expected) == expected
        assert [(b["batch"], b["canceled"]) for b in counts["batches"]] == [(mails.batch("mon"), 4)]
    sent = [("cheaper", 45), ("elsewhere", 540), ("same", 540)]
    assert mails.send(relay) == sent

    mails.submit("wed", [invoice(id, opted_out="no") for id in ids])
    returned = [(id, 540) for id in "paid out broken gone".split()]
    assert mails.send(relay) == sorted(sent + returned)


def test_harmless_changes_keep_them(mails, relay):
    ids = "noted older unprinted absent both".split()
    mails.submit("mon", map(invoice, ids), f"--today {day(-1)}")
    tonight = [
        invoice("noted", reminded="yes"),
        invoice("older", days_overdue="11"),
        invoice("unprinted", owner="south"),
        invoice("both", reminded="yes", days_overdue="11"),
    ]
    counts = mails.submit("tue", tonight)
    assert not only(counts, "sent", "canceled", "stopped_emails", "changed")
    assert mails.send(relay) == sorted((id, 540) for id in ids)


def test_an_invalid_row_stops_its_email(mails, relay):
    def counted_down(id, **cells):
        return invoice(id, days_overdue="9", **cells)

    mails.change(variables=PROFILE["variables"] | {"days_overdue": {"type": "number", "min": 10}})
    stopped = "amount address undated marked cheaper".split()
    mails.submit("mon", map(invoice, stopped + ["aged", "noted"]), f"--today {day(-1)}")
    tonight = [
        invoice("amount", amount="45 net"),
        invoice("address", email="elsewhere(at)example.com"),
        invoice("undated", amount="45", due="########"),
        invoice("marked", "elsewhere", customer="", reminded="yes"),
        counted_down("cheaper", amount="45"),
        counted_down("aged"),
        counted_down("noted", reminded="yes"),
    ]
    assert mails.submit("tue", tonight, status=REFUSED)["stopped_emails"] == len(stopped)
    sent = [("aged", 540), ("noted", 540)]
    assert mails.send(relay) == sent
    mails.submit("wed", [invoice(id, amount="45", reminded="yes") for id in stopped])
    assert mails.send(relay) == sorted(sent + [(id, 45) for id in stopped])


def test_a_spoiled_column_pauses_emails(mails, relay):
    rows = [invoice(f"r{i}") for i in range(6)]
    mails.submit("mon", rows)
    spoiled = [row | {"amount": "########"} for row in rows] + [invoice("new")]
    assert mails.submit("tue", spoiled, status=PAUSED)["waiting"] == 6
    assert mails.send(relay) == [("new", 540)]
    mails.submit("wed", rows)
    assert len(mails.send(relay)) == 7


def test_a_mark_does_not_lose_the_email(mails, relay):
    ids = "cheaper moved broken paid doubted".split()
    mails.submit("mon", map(invoice, ids), "--hold")
    mails.release("mon")
    marked = {id: invoice(id, reminded="yes") for id in ids}
    tonight = marked | {
        "cheaper": marked["cheaper"] | {"amount": "45"},
        "moved": marked["moved"] | {"email": "elsewhere@example.com"},
        "paid": marked["paid"] | {"status": "paid"},
    }
    spoiled = tonight | {"broken": marked["broken"] | {"opted_out": "#REF!"}}
    refusal = invoice("out", to="doubted", opted_out="yes")
    counts = mails.submit("tue", [*spoiled.values(), refusal])
    assert only(counts, "replacing", "filtered", "opted_out") == dict(
        replacing=2, filtered=4, opted_out=1
    )
    for night in "wed", "thu":
        mails.submit(night, tonight.values())
    mails.release("mon-corrections")
    mails.decide("doubted")
    sent = [("broken", 540), ("cheaper", 45), ("doubted", 540), ("elsewhere", 540)]
    assert mails.send(relay) == sent
    assert "sent" not in mails.submit(
        "fri", [row | {"amount": "7"} for row in tonight.values()][:3]
    )


def test_a_mark_outlasts_a_canceled_batch(mails, relay):
    mails.submit("mon", map(invoice, "abc"))
    mails.submit("tue", [invoice("a", status="paid")])
    mails.run("batch", "cancel", mails.batch("mon"))
    mails.submit("wed", [invoice(id, reminded="yes") for id in "abc"])
    assert mails.send(relay) == []


def group_rows(mails):
    amounts = {"type": "list", "items": {"type": "money", "currency": "USD", "from": "amount"}}
    mails.change(
        variables={"email": {"type": "email"}, "due": {"type": "date"}, "amounts": amounts},
        input=PROFILE["input"] | {"group_rows": True},
        standard_text={"draft": {"subject": "Open", "body": "Please pay:\n{{amounts}}"}},
    )


def test_marks_in_grouped_rows(mails, relay):
    group_rows(mails)

    def group(id, *rows):
        old = [dict(amount=1, reminded="yes"), dict(amount=2, status="paid")]
        return [invoice(id, **{"reminded": "no"} | cells) for cells in old + list(rows)]

    def due(amount, **cells):
        return dict(amount=amount, reminded="yes", **cells)

    ids = "all some longer paid".split()
    mails.submit("mon", sum((group(id, dict(amount=10), dict(amount=20)) for id in ids), []))
    tonight = group("all", due(10), due(20)) + group("some", due(10), dict(amount=20))
    tonight += group("longer", due(10), due(20), dict(amount=30))
    tonight[0]["amount"] = "many"  # This row belongs to an earlier email.
    tonight += group("paid", due(10, status="paid"), dict(amount=20))
    assert mails.submit("tue", tonight)["stopped_emails"] == 1
    assert mails.send(relay) == [("all", 10), ("longer", 10), ("paid", 20), ("some", 10)]


def test_a_look_alike_is_compared_without_its_own_marks(mails, relay):
    def group(id, to, first_mark="no", **cells):
        first = invoice(id, to, amount=10, reminded=first_mark, **cells)
        return [first, invoice(id, to, amount=20, reminded="no", **cells)]

    group_rows(mails)
    mails.submit("mon", group("a", "ann") + group("01", "bob") + group("02", "cy"))
    # Look-alikes are read again last, so bob's group takes the place of ann's in a new chunk.
    tonight = group("a", "ann", "yes") + group("1", "bob", due="2020-01-16")
    counts = mails.submit("tue", tonight + group("2", "cy", "yes"))
    assert only(counts, "look_alike", "stopped_emails") == dict(look_alike=2)
    assert mails.send(relay) == [("ann", 10), ("bob", 10), ("cy", 10)]


def test_filtered_rows_without_ids(mails, relay):
    mails.change(input=PROFILE["input"] | {"id": []})
    mails.submit("mon", map(invoice, ["ann", "bob", "cy"]))
    tonight = [invoice("ann", reminded="yes"), invoice("ann", amount="15"), invoice("bob")]
    mails.submit("tue", tonight + [invoice("cy", status="paid")])
    assert list(mails.reviews().values()) == ["conflicting_rows"]
    assert mails.send(relay) == [("ann", 540), ("bob", 540)]


def test_a_bound_on_today_needs_a_change(mails, relay):
    mails.change(input={"id": "id", "filter": [{"column": "due", "at_least": "today"}]})
    rows = [invoice(id, due=day(-1)) for id in "abc"]
    mails.submit("mon", rows, f"--today {day(-1)}")
    mails.submit("tue", [rows[0], invoice("b", due=day(-9)), rows[2] | {"amount": "45"}])
    assert mails.send(relay) == [("a", 540)]


def test_a_count_that_jumps_is_a_change(mails):
    mails.submit("mon", [invoice("a")], f"--today {day(-1)}")
    assert mails.submit("tue", [invoice("a", days_overdue="40")])["replacing"] == 1
    mails.run("batch", "cancel", mails.batch("tue"))


def test_replacement_of_a_held_one_is_held(mails, relay):
    mails.submit("mon", [invoice("a"), invoice("b")], "--hold --budget 5")
    mails.release("mon")
    counts = mails.submit("tue", [invoice("a", amount="45"), invoice("b"), invoice("c")])
    assert counts["held_batch"] == mails.batch("mon-corrections")
    assert mails.send(relay) == [("b", 540), ("c", 540)]
    mails.release("mon-corrections")
    assert mails.send(relay) == [("a", 45), ("b", 540), ("c", 540)]


def test_what_a_relay_may_have_is_settled(mails, relay):
    relay.script = lambda step, session: (
        ACCEPT_AND_CUT if step == "dot" and "lost" in session.recipient else None
    )
    mails.submit("mon", [invoice("lost"), invoice("sent")])
    assert mails.send(relay) == [("lost", 540), ("sent", 540)]
    changed = [invoice("lost", amount="45"), invoice("sent", amount="45")]
    assert mails.submit("tue", changed)["released_changed"] == 2

    mails.run("send", "retry", "--unknown", "--batch", mails.batch("mon"))
    assert "sent" not in mails.submit("wed", changed)
    assert "sent" not in mails.submit("thu", changed)
    assert mails.send(relay) == [("lost", 540), ("sent", 540)]


@pytest.mark.parametrize("answer", ["resume", "cancel", "return"])
def test_mass_drop_waits_for_a_person(stack, relay, answer):
    mails = Export(stack, f"mass-{answer}")
    rows = [invoice(f"r{i}") for i in range(10)]
    mails.submit("mon", rows + [invoice("out")])
    mails.submit("mon", [invoice("out", opted_out="yes")])
    tonight = [row | {"status": "done"} for row in rows[:5]] + rows[9:]
    done = mails.say("tue", tonight, "--complete", status=PAUSED)
    assert "Waiting for a person: 9 unsent emails" in done.stdout
    assert mails.send(relay) == []
    soonest = "SELECT min(expires_at)::text FROM draftmill.email WHERE batch = %s AND state = %s"
    assert stack.sql(soonest, [mails.batch("mon"), "queued"]) == [("infinity",)]

    if answer == "return":
        mails.submit("wed", rows)
    else:
        mails.run("batch", answer, mails.batch("mon"))
        assert "waiting" not in mails.submit("wed", tonight, "--complete")
    # The row that is still open returns, as after any canceled batch.
    assert len(mails.send(relay)) == (1 if answer == "cancel" else 10)


@pytest.mark.parametrize("is_resumed", [False, True])
def test_a_few_returning_rows_decide_nothing(stack, relay, is_resumed):
    mails = Export(stack, f"few-{is_resumed:d}")
    mails.submit("mon", [invoice(f"r{i}") for i in range(10)])
    mails.submit("tue", [invoice("new")], "--complete", PAUSED)
    if is_resumed:
        mails.run("batch", "resume", mails.batch("mon"))
    tonight = [invoice("new"), invoice("r0", opted_out="yes"), invoice("r1", opted_out="yes")]
    assert mails.submit("wed", tonight, "--complete", 0 if is_resumed else PAUSED)["canceled"] == 2
    assert len(mails.send(relay)) == (9 if is_resumed else 1)


def test_mass_opt_out_does_not_wait(mails, relay):
    mails.submit("mon", map(invoice, "abc"))
    assert mails.submit("tue", [invoice(id, opted_out="x") for id in "abc"])["stopped_emails"] == 3
    assert mails.send(relay) == []


def test_drop_without_a_batch_is_reviewed(mails, relay):
    mails.submit(None, map(invoice, "ab"))
    mails.submit(None, [invoice(id, status="done") for id in "ab"])
    assert mails.reviews() == {"a": "row_missing", "b": "row_missing"}
    mails.decide("a")
    assert mails.send(relay) == [("a", 540)]


@pytest.mark.parametrize("answer", ["file", "resume", "allow"])
@pytest.mark.parametrize("spoiled", [False, True])
def test_file_without_usable_rows(stack, relay, answer, spoiled):
    mails = Export(stack, f"empty-{answer}-{spoiled:d}")
    rows = [invoice(f"r{i}") for i in range(6)]
    useless = [row | {"due": "########"} for row in rows] if spoiled else []
    mails.submit("mon", rows, "--hold")
    assert "would cancel 6 jobs" in mails.say("tue", useless, "--complete", REFUSED).stderr
    assert "none of the rows" in mails.run("batch", "release", mails.batch("mon"), status=65).stderr

    if answer == "file":
        mails.submit("wed", rows)
    elif answer == "resume":
        mails.run("batch", "resume", mails.batch("mon"))
    else:
        counts = mails.submit("wed", useless, "--complete --allow-empty", status=None)
        assert counts["canceled"] == 6
    mails.release("mon")
    assert len(mails.send(relay)) == (0 if answer == "allow" else 6)


def test_empty_file_may_cancel_a_few(mails):
    mails.submit("mon", [invoice(f"r{i}") for i in range(5)], "--hold")
    assert mails.submit("tue", [], "--complete")["canceled"] == 5


def test_empty_file_spares_a_message(mails, relay):
    row = invoice("sent-by-an-app")
    variables = {name: row[name] for name in PROFILE["variables"]}
    message = dict(profile=mails.name, source=mails.name, id=row["id"], variables=variables)
    send(mails.stack, message)
    wait_until(mails.emails)
    assert "would cancel 1 job;" in mails.say("tue", [], "--complete", REFUSED).stderr
    assert mails.reviews() == {row["id"]: "row_missing"}
    assert mails.send(relay) == []


def test_complete_batch_spares_others(mails):
    mails.submit("north", map(invoice, ["n1", "n2"]), "--hold")
    mails.submit("south", map(invoice, ["s1", "s2", "s3"]), "--hold")
    done = mails.say("north", [invoice("n1"), invoice("s1", status="paid")], "--complete-batch")
    assert f"In batch {mails.batch('north')}: 1 canceled\n" in done.stdout
    assert f"{mails.batch('south')}: 1 canceled, 2 not in the input, and kept\n" in done.stdout
    assert mails.submit("north", [invoice("n1")], "--complete")["canceled"] == 2
