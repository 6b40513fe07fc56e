"""An email leaves only if the newest data would still produce it, older data never undoes newer
data, and nobody guesses who a row is."""

import datetime

import pytest
from exports import PAUSED, PROFILE, Export, as_csv, day, export_stack, invoice
from golden import golden
from invoices import REFUSED, only
from relay import Relay
from ui import WebUI

VARIABLES = PROFILE["variables"]
WITH_MIN = VARIABLES | {
    "amount": VARIABLES["amount"] | {"min": 1},
    "days_overdue": {"type": "number", "min": 10},
}
PAID = {"status": "paid"}
WHEN = [{"variable": "owner", "one_of": ["north"]}, {"variable": "days_overdue", "at_most": 10}]


@pytest.fixture(scope="module")
def stack():
    with export_stack() as started:
        yield started


@pytest.fixture(scope="module")
def olga(stack):
    with WebUI(stack, operators=["olga"]) as ui:
        yield ui.person("olga")


@pytest.fixture
def relay():
    with Relay() as started:
        yield started


@pytest.fixture
def mails(stack, request):
    return Export(stack, request.node.name.removeprefix("test_").replace("_", "-")[:28].strip("-"))


def preview(person, mails, batch, rows):
    return person.follow(person.upload(as_csv(rows), profile=mails.name, name=mails.batch(batch)))


def cancel(mails, *batches):
    """Leaves no email for the next test's relay."""
    for batch in batches:
        mails.stack.sql("SELECT draftmill.change_batch(%s, 'canceled')", [mails.batch(batch)])


# ---- the newest data ----


def test_readable_rows_act_on_a_queued_email(mails, relay):
    mails.change(
        variables=WITH_MIN,
        standard_text=PROFILE["standard_text"] | {"when": WHEN},
        stakes_rules=[
            {"variable": "customer", "one_of": ["Dana Miller"], "stakes": "normal"},
            {"variable": "owner", "one_of": ["gold"], "stakes": "high"},
            {"variable": "days_overdue", "at_least": 11, "stakes": "high"},
        ],
    )
    ids = "zero closed gold older younger jumped unreadable same".split()
    mails.submit("mon", map(invoice, ids), f"--today {day(-1)}")
    tonight = [
        invoice("zero", amount="0.00"),
        invoice("closed", owner="Account closed"),
        invoice("gold", owner="gold"),
        invoice("older", days_overdue="11"),
        invoice("younger", days_overdue="9"),
        invoice("jumped", days_overdue="2"),
        invoice("unreadable", amount="many"),
        invoice("same"),
    ]
    counts = mails.submit("tue", tonight, status=REFUSED)
    assert only(counts, "replacing", "canceled") == dict(replacing=2, canceled=3)
    assert list(mails.reviews()) == ["gold"]
    standard = "SELECT standard FROM draftmill.job WHERE id = 'closed' ORDER BY revision"
    assert mails.stack.sql(standard) == [("used",), ("condition:owner",)]
    withdraw = "SELECT draftmill.withdraw(max(job_no)) FROM draftmill.job WHERE id = 'closed'"
    mails.stack.sql(withdraw)  # The simulated model's text has no amount.
    sent = "older same younger".split()
    assert mails.send(relay) == [(id, 540) for id in sent]


@pytest.mark.parametrize("n_noted, effect", [(9, "waiting"), (8, "replacing")])
def test_a_note_on_nearly_every_row_may_be_a_mark_of_sending(stack, n_noted, effect):
    def effects(rows, options=""):
        counts = mails.submit("tue", rows, f"--dry-run {options}", status=None)
        return only(counts, "waiting", "replacing")

    mails = Export(
        stack, f"noted{n_noted}", standard_text=PROFILE["standard_text"] | {"when": WHEN}
    )
    mails.submit("mon", [invoice(f"r{i}") for i in range(10)])
    tonight = [invoice(f"r{i}", owner="Reminder sent") for i in range(n_noted)]
    assert effects(tonight) == {effect: n_noted}
    paid = [invoice(f"r{i}", status="paid") for i in range(n_noted, 10)]
    assert effects(tonight + paid) == effects(tonight, "--complete") == {"waiting": n_noted}
    cancel(mails, "mon")


@pytest.mark.parametrize("answer", ["resume", "cancel", "return"])
def test_a_person_decides_what_such_a_note_means(stack, relay, answer):
    mails = Export(stack, f"note-{answer}", standard_text=PROFILE["standard_text"] | {"when": WHEN})
    rows = [invoice(id) for id in "ab"]
    tonight = [row | {"owner": "Account closed"} for row in rows]
    mails.submit("mon", rows)
    assert mails.submit("tue", tonight, status=PAUSED)["waiting"] == 2
    assert mails.send(relay) == []
    if answer == "return":
        mails.submit("wed", rows + [invoice("c", **PAID)])
    else:
        mails.run("batch", answer, mails.batch("mon"))
    if answer == "resume":
        assert not only(mails.submit("wed", tonight), "waiting", "replacing")
    assert len(mails.send(relay)) == (0 if answer == "cancel" else 2)


def test_an_invoice_that_is_both_open_and_paid(mails, relay):
    def both(id, **cells):
        return [invoice(id), invoice(id, **{"status": "paid"} | cells)]

    rows = both("after") + both("before")[::-1] + both("fixed")
    rows += [invoice("007", to="twin"), invoice("7", to="twin", status="paid")]
    rows += both("contact", to="other") + both("later", status="open", due=day(9))
    assert mails.submit("mon", rows)["conflicting"] == 4
    assert mails.reviews() == dict.fromkeys(["after", "before", "fixed", "007"], "conflicting_rows")
    mails.decide("after")
    mails.submit("tue", both("after") + [invoice("fixed", amount="45")])
    assert mails.send(relay) == [("after", 540), ("contact", 540), ("fixed", 45), ("later", 540)]


def test_a_blank_does_not_end_an_opt_out(mails, relay):
    cells = dict(blank="", lookup="#N/A", stated="no")
    mails.submit("mon", [invoice(id, opted_out="yes") for id in cells])
    tonight = [invoice(id, opted_out=cell) for id, cell in cells.items()]
    mails.submit("tue", tonight)
    assert mails.reviews() == dict(blank="opted_out", lookup="opted_out")
    mails.decide("blank")
    mails.submit("wed", tonight + [invoice("b2", to="blank"), invoice("l2", to="lookup")])
    assert mails.send(relay) == [("blank", 540), ("blank", 540), ("stated", 540)]


def test_a_reminder_expires_with_its_appointment(mails):
    def deadlines():
        query = "SELECT id, not_after FROM draftmill.job WHERE profile = %s ORDER BY revision"
        return dict(mails.stack.sql(query, [mails.name]))

    def end_of(offset):
        return datetime.datetime.fromisoformat(f"{day(offset)}T23:59:59Z")

    mails.change(input={"id": "id", "filter": [{"column": "due", "at_least": "today"}]})
    rows = [invoice("soon", due=day(1)), invoice("moved", due=day(1))]
    mails.submit("mon", rows + [invoice("never", due="2099-12-31")])
    mails.submit("mon", [invoice("dated", due=day(1))], f"--today {day(0)}")
    assert mails.submit("tue", [rows[0], invoice("moved", due=day(9))])["replacing"] == 1
    assert deadlines() == dict(soon=end_of(1), moved=end_of(9), never=None, dated=None)
    cancel(mails, "mon", "tue")


# ---- older data ----


def test_a_repeated_input_undoes_nothing(mails, relay, olga):
    monday = [invoice(id, opted_out="no") for id in ("out", "paid", "price", "same")]
    changes = dict(opted_out="yes"), dict(status="paid"), dict(amount="45"), {}
    tuesday = [row | change for row, change in zip(monday, changes)]
    mails.submit("mon", monday)
    mails.submit("other", [invoice("elsewhere")])
    assert mails.submit("mon", monday)["released"] == 4
    mails.submit("tue", tuesday)
    for options in "--dry-run", "":
        golden(mails.say("mon", monday, options, REFUSED).stderr.splitlines()[-1])
    assert "sent" not in mails.submit("tue", tuesday, f"--today {day(-1)}")
    assert "sent" not in mails.submit("other", [invoice("elsewhere")])

    page = preview(olga, mails, "undo", monday)
    golden(page.text_of("#older", "#start"))
    page = olga.post("/new-batch/preview", page, restore="on")
    assert olga.post("/new-batch/start", page, restore="on", budget="5").status == 303
    mails.say("tue", tuesday, status=REFUSED)
    mails.submit("tue", tuesday, "--restore")
    mails.submit("wed", [invoice("paid", amount="7")])  # It is reopened in a new file.
    assert mails.send(relay) == [("elsewhere", 540), ("paid", 7), ("price", 45), ("same", 540)]


def test_a_repeat_is_judged_by_rows_without_a_job(stack):
    def is_refused(name, tuesday, options="", monday=None):
        monday = monday or invoice("c", due=day(0))
        mails = Export(stack, f"due-{name}", variables=WITH_MIN, hold=True)
        mails.submit("mon", [monday], f"--today {day(-1)}")
        mails.submit("tue", [invoice("other"), *tuesday], f"--today {day(-1)} {options}", None)
        return "error" in mails.submit("mon", [monday], "--dry-run", None)

    assert is_refused("gone", [], "--complete")
    assert is_refused("cheaper", [invoice("c", due=day(0), amount="45")])
    assert is_refused("zero", [invoice("c", amount="0")])
    assert is_refused("in", [invoice("c", opted_out="no")], "", invoice("c", opted_out="yes"))
    assert not is_refused("same", [invoice("c", due=day(0))])
    assert not is_refused("spoiled", [invoice("c", due="12/2/26")], "", invoice("c"))


def test_a_repeat_is_judged_by_respelled_ids(stack):
    def is_refused(name, *files, repeated=0, **keys):
        """The rows become due only when one of the files is repeated."""
        mails = Export(stack, f"spelled-{name}", hold=True, **keys)
        for night, rows in enumerate(files):
            mails.submit(f"n{night}", rows + [invoice(f"x{night}", **PAID)], f"--today {day(-1)}")
        rows = files[repeated] + [invoice(f"x{repeated}", **PAID)]
        counts = mails.submit(f"n{repeated}", rows, "--dry-run", None)
        assert "error" in counts or counts["new"] == 1
        return "error" in counts

    def ann(id, **cells):
        return invoice(id, "ann", **{"due": day(0)} | cells)

    old, paid, bob = ann("00123"), ann("123", **PAID), invoice("123", "bob", **PAID)
    assert is_refused("paid", [old], [paid])
    assert is_refused("monthly", [ann("inv-7")], [ann("INV-7.0", amount="45")], once_per="batch")
    assert is_refused("canceled", [old], [ann("123", due=day(-9))], [paid])
    assert is_refused("twice", [old], [ann("123")], [old], [paid], repeated=2)
    assert not is_refused("beside", [old], [bob, old])
    assert not is_refused("known", [old, bob], [bob | {"opted_out": "yes"}])
    assert not is_refused("case", [ann("a0B5g00000AbCdE")], [ann("a0B5g00000aBcDe", **PAID)])


def test_a_repeat_does_not_forget_a_later_opt_out(mails, relay):
    mails.change(once_per="batch")
    may = [invoice("a", opted_out="no"), invoice("b")]
    mails.submit("may", may)
    assert len(mails.send(relay)) == 2
    mails.submit("june", [invoice("a", opted_out="yes")])
    mails.say("may", may, status=REFUSED)
    assert mails.stack.sql("SELECT FROM draftmill.opt_out WHERE campaign = %s", [mails.name])
    assert mails.submit("july", may, "--dry-run --again")["new"] == 2


# ---- who a row is ----


def test_without_ids_an_address_is_emailed_once(mails, relay):
    mails.change(input={"id": []})
    mails.submit("mon", [invoice("ann"), invoice("ann", amount="7"), invoice("bob")])
    assert mails.send(relay) == [("ann", 7), ("ann", 540), ("bob", 540)]
    tonight = [invoice("Ann", days_overdue="11"), invoice("bob"), invoice("cy")]
    assert mails.submit("tue", tonight)["conflicting"] == 1
    assert list(mails.reviews().values()) == ["conflicting_rows"]
    assert mails.send(relay) == [("ann", 7), ("ann", 540), ("bob", 540), ("cy", 540)]


def test_a_correction_under_a_new_name(mails, olga):
    def rows(n):
        return [invoice(f"r{i}", amount="45") for i in range(n)]

    mails.change(once_per="batch", hold=True)
    mails.submit("may", [invoice(f"r{i}") for i in range(6)])
    golden(mails.say("fixes", rows(2), status=REFUSED).stderr.splitlines()[-1])
    golden(preview(olga, mails, "fixes", rows(2)).text_of("#accident"))
    assert mails.submit("june", rows(3), "--dry-run")["new"] == 3
    assert mails.submit("june", rows(1) + [invoice("new")], "--dry-run")["new"] == 2
    assert mails.submit("fixes", rows(2), "--dry-run --again")["new"] == 2
    mails.say("fixes", [invoice("R01", to="r1")], status=REFUSED)
    mails.submit("may-corrections", [invoice("late")], "--hold")
    mails.say("fixes", rows(1) + [invoice("late")], status=REFUSED)
    assert mails.submit("may-corrections", rows(2))["replacing"] == 2


def test_profiles_without_a_campaign_share_no_person(stack, relay, olga):
    invoices, refunds = (Export(stack, name, campaign=None) for name in ("invoices", "refunds"))
    invoices.submit("mon", [invoice("s1", to="ann"), invoice("s2", to="bob")])
    rows = [invoice("s1", to="cy"), invoice("s2", to="Bob"), invoice("s3", to="di")]
    assert "s1" in preview(olga, refunds, "mon", rows).text_of("#invalid-rows")
    done = refunds.say("mon", rows, status=REFUSED)
    golden([line for line in done.stderr.splitlines() if "conflict" in line][0])
    assert refunds.send(relay) == [("ann", 540), ("bob", 540), ("di", 540)]
    refunds.submit("tue", rows[:1], "--source refunds")
    assert ("cy", 540) in refunds.send(relay)


def test_any_filter_of_a_campaign_cancels_its_jobs(stack):
    def stage(name, campaign, **bound):
        conditions = [{"column": "status", "one_of": ["open"]}, {"column": "days_overdue"} | bound]
        input = {"id": "id", "filter": conditions}
        return Export(stack, name, campaign=campaign, input=input, hold=True)

    def n_canceled(mails, **cells):
        rows = [invoice("a", **cells), invoice("b", days_overdue="40")]
        return mails.submit("tue", rows, "--dry-run").get("canceled", 0)

    stage("first", "stages", at_most=30).submit("mon", [invoice("a")])
    assert n_canceled(stage("final", "stages", at_least=31)) == 1
    assert n_canceled(stage("apart", "final-notices", at_least=31)) == 0
    # Only the filter reads the status, so the paid row has the same values as its job.
    renamed = stage("renamed", "stages", at_most=30)
    assert (n_canceled(renamed), n_canceled(renamed, **PAID)) == (0, 1)


def test_salesforce_ids_differ_by_case(mails, relay):
    ids = ["a0B5g00000AbCdE", "a0B5g00000aBcDe", "A0B5G00000ABCDE"]
    mails.submit("mon", [invoice(id, to="ann") for id in (*ids[:2], "INV000000000042")])
    counts = mails.submit("tue", [invoice(id, to="ann") for id in (ids[2], "inv42")])
    assert only(counts, "new", "look_alike") == dict(new=1, look_alike=1)
    assert len(mails.send(relay)) == 4


# ---- the protective rules ----


def test_a_ruined_file_cancels_nothing(mails, relay, olga):
    mails.change(variables=WITH_MIN, hold=True)
    rows = [invoice(f"r{i}") for i in range(6)]
    mails.submit("mon", rows + [invoice(id) for id in ("paid", "out", "zero")])
    others = [invoice("paid", status="paid"), invoice("out", opted_out="yes")]
    others.append(invoice("zero", amount="0.00"))
    ruined = [row | {"due": "12/2/26"} for row in rows] + others
    assert mails.submit("mon", ruined[1:], "--dry-run", REFUSED)["canceled"] == 8
    assert mails.submit("mon", ruined, "--dry-run --allow-empty", REFUSED)["canceled"] == 9
    golden(preview(olga, mails, "mon", ruined).text_of("[role=alert]", "#effects", ".primary"))
    done = mails.say("mon", ruined, status=PAUSED)
    golden(done.stdout)
    mails.submit("mon", rows)
    mails.release("mon")
    assert mails.send(relay) == [(f"r{i}", 540) for i in range(6)]


def test_a_few_broken_opt_outs_stop_only_their_emails(mails):
    rows = [invoice(f"r{i}") for i in range(12)]
    mails.submit("mon", rows)
    tonight = [row | {"opted_out": "#REF!"} for row in rows[:6]] + rows[6:]
    assert mails.submit("tue", tonight, "--dry-run", REFUSED)["canceled"] == 6
    cancel(mails, "mon")


def test_a_newsletter_may_keep_its_list(mails):
    def write(text):
        variables = {name: VARIABLES[name] for name in ("customer", "email")}
        standard_text = {"draft": {"subject": "News", "body": f"Dear {{{{customer}}}}, {text}"}}
        mails.change(
            once_per="batch", variables=variables, standard_text=standard_text, input={"id": "id"}
        )

    rows = [invoice("a"), invoice("b")]
    write("spring is here.")
    mails.submit("may", rows)
    assert "may be an old file" in mails.say("june", rows, status=REFUSED).stderr
    write("summer is here.")
    assert mails.submit("june", rows)["new"] == 2
    cancel(mails, "may", "june")


def test_a_refused_address_is_not_tried_nightly(mails, relay):
    def rows(amount, **addresses):
        return [invoice(id, addresses.get(id), amount=amount) for id in ("asked", "gone", "moved")]

    relay.script = lambda step, s: (
        "550 5.1.1 no such user" if step == "rcpt" and "ok" not in s.recipient else None
    )
    for batch, row in enumerate(rows("540")):
        mails.submit(f"mon{batch}", [row, invoice(f"ok{batch}")])
        mails.send(relay)
    relay.script = lambda step, session: None
    assert only(mails.submit("tue", rows("45")), "sent", "stopped_emails") == dict(stopped_emails=3)
    counts = mails.submit("wed", rows("7"))
    assert only(counts, "sent", "released_email_failed") == dict(released_email_failed=3)
    mails.submit("thu", rows("8", moved="new"), "--again-id asked")
    assert [one for one in mails.send(relay) if "ok" not in one[0]] == [("asked", 8), ("new", 8)]
