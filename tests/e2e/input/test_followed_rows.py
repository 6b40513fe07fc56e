"""A mapping that follows its rows corrects and cancels their jobs until they are released."""

import json
import signal
import time
import urllib.request
from contextlib import closing
from pathlib import Path

import pytest
import verify
import yaml
from billing import PARTITIONS, TOPIC, Invoices, start_on_change, use_example
from emails import sending
from exports import received
from golden import golden
from jobs import QUICK_GROUP, QUICK_MODEL, count, drain, events
from patience import avoid_midnight
from relay import Relay
from reviews import decide, review_of, set_undo_seconds, wait_settled
from seeds import seeded
from stack import (
    DRAFTMILL,
    HELD_MS,
    ROOT,
    TOPICS,
    Process,
    Stack,
    free_port,
    own_config,
    replace_in,
    wait_until,
)
from ui import WebUI

OPERATOR = "draftmill_operator"
NOVEMBER, DECEMBER = "2026-11-16", "2026-12-16"
BY_NUMBER = "id: [/after/id, /after/due_date]", "id: /after/number"


@pytest.fixture
def stack():
    """The tests edit the mapping, and release the day's batch."""
    avoid_midnight()
    with Stack(topics={**TOPICS, TOPIC: PARTITIONS}) as started:
        started.config = own_config(started.folder)
        started.profile = use_example(started.config)
        replace_in(started.config, "since: 2026-12-01", "since: 2020-12-01")
        started.settings.update(QUICK_GROUP)
        started.create_database()
        started.start_broker()
        started.start_model(shares="clean=1", **QUICK_MODEL)
        yield started


@pytest.fixture
def table(stack):
    return Invoices(stack)


@pytest.fixture
def batch(stack):
    return "overdue-" + stack.sql("SELECT draftmill.local_day()::text")[0][0]


def email(no, dollars=100, due=NOVEMBER):
    return f"{no}:{due}", dollars


def release(table):
    """Releases all batches that are on hold, and returns every reminder so far."""
    for (name,) in table.stack.sql(
        "SELECT batch FROM draftmill.batch WHERE hold = 'held' AND state <> 'canceled' ORDER BY 1"
    ):
        table.stack.draftmill("batch", "release", name)
    table.settle()
    return table.emails()


def start_release(stack, batch):
    log = f"{stack.folder}/release.log"
    return stack._own(Process([DRAFTMILL, "batch", "release", batch], log, stack.environment()))


def rewind(stack):
    """Has the next worker read all topics from their beginning."""
    assert [worker.terminate() for worker in stack.workers if worker.alive] in ([], [0])
    stack.sql("DELETE FROM draftmill.intake_offset")


def review_large_amounts(stack):
    with open(stack.profile, "a") as profile:
        profile.write("stakes_rules: [{variable: amount_cents, one_of: [70000], stakes: high}]\n")
    set_undo_seconds(stack, 0)


def dead_letters(stack):
    return stack.sql(
        'SELECT data_subject, reason FROM draftmill.dead_letter ORDER BY partition, "offset", 1'
    )


@pytest.mark.parametrize("pace", ["held", "running", "unread"])
def test_later_events_correct_and_cancel_pending_jobs(stack, table, batch, pace):
    start_on_change(stack.config)
    table.make_overdue(*range(1, 11))
    table.insert(11, status="overdue")  # it never matches the mapping's filter
    table.insert(12)
    if pace == "running":
        stack.model.control(latency_ms=HELD_MS)
        stack.start_worker()
        wait_until(table.is_read)
    elif pace == "held":
        stack.start_worker()
        table.settle()

    table.update(1, note="not mapped")
    table.update(2, amount_cents=20000)
    table.update(2, amount_cents=30000)
    table.update(3, status="paid", amount_cents=0)
    table.change(4, "d", None)
    table.emit(5, None)
    table.update(6, due_date=DECEMBER)
    table.update(7, email="nobody")
    table.update(8, status="paid")
    table.update(8, status="overdue", amount_cents=5000)
    table.update(9, email="nobody")
    table.update(9, email="dana@example.org")
    table.emit(10, "{")
    table.update(11, amount_cents=20000)
    table.update(12, email="nobody")
    if pace == "unread":
        stack.start_worker()
    wait_until(table.is_read, what=stack.describe)
    stack.model.control(latency_ms=0)

    assert release(table) == [
        email(1),
        email(2, 300),
        email(6, due=DECEMBER),
        email(8, 50),
        email(9),
    ]
    assert dead_letters(stack) == [
        (None, "not_json"),
        ("customer-7", "out_of_range"),
        ("customer-9", "out_of_range"),
    ]
    assert stack.sql("SELECT DISTINCT batch FROM draftmill.job") == [(batch,)]
    assert count(stack, f"job WHERE id = '1:{NOVEMBER}'") == 1
    assert not count(stack, "expected_job")
    verify.everything(stack)


def test_the_example_reminds_however_an_invoice_became_overdue(stack, table):
    table.insert(1, status="overdue")
    table.insert(2, status="partial")
    table.update(2, status="overdue")
    table.make_overdue(3, 5, 7)
    table.insert(8)
    stack.start_worker()
    table.settle()
    table.delete(3)  # its primary key becomes 4
    table.insert(4, number="INV-3", status="overdue")
    # A new snapshot. Meanwhile 5 was deleted, 7 was paid, and 8 has become overdue.
    for no, status in (1, "overdue"), (7, "paid"), (8, "overdue"):
        table.change(no, "r", {**table.rows[no], "status": status})
    table.settle()
    assert release(table) == [email(no) for no in (1, 2, 4, 5, 8)]


def test_a_settled_id_is_never_written_again(stack, table):
    replace_in(stack.profile, "\ntask:", "\ncampaign: reminders\ntask:")
    review_large_amounts(stack)
    table.make_overdue(1, 2, 3)
    table.make_overdue(4, 5, 6, amount_cents=70000)
    stack.start_worker()
    table.settle()
    stack.sql(f"SELECT draftmill.withdraw(job_no) FROM draftmill.job WHERE id = '2:{NOVEMBER}'")
    stack.sql("SELECT draftmill.erase('customer-3')")
    decide(stack, review_of(stack, f"4:{NOVEMBER}"), "reject")
    late = review_of(stack, f"5:{NOVEMBER}")
    assert release(table) == [email(1)]

    # A review outlasts the hold, and is still corrected.
    table.update(5, status="paid")
    table.update(6, amount_cents=60000)
    for no in range(1, 5):
        table.update(no, amount_cents=20000)
        table.update(no, status="open")
        table.update(no, status="overdue")
    table.settle()
    table.update(3, email="nobody")
    table.settle()
    assert not dead_letters(stack)  # that would store the erased data again
    assert decide(stack, late, "approve").state == "refused"
    assert release(table) == [email(1), email(6, 600)]


def test_a_change_during_an_erasure_is_dropped(stack, table):
    replace_in(stack.profile, "\ntask:", "\ncampaign: reminders\nonce_per: change\ntask:")
    table.make_overdue(1)
    worker = stack.start_worker()
    table.settle()
    release(table)
    with closing(stack.connect()) as eraser:
        eraser.cursor().execute("BEGIN; SELECT draftmill.erase('customer-1')")
        table.update(1, amount_cents=20000)
        table.make_overdue(2)
        wait_until(lambda: events(worker, "intake_postponed") and count(stack, "output") == 2)
        eraser.cursor().execute("COMMIT")
    table.settle()
    assert email(2) in release(table)
    assert count(stack, "job") == 2 and not count(stack, "expected_job")


def use_sender(stack):
    send = "send: {from: billing@acme.example, to: '{{email}}'}"
    replace_in(stack.profile, "\ntask:", f"\n{send}\ntask:")


def release_and_send(stack, table, relay):
    """Returns the mailbox and the dollars of each email that the relay has got."""
    table.settle()
    release(table)
    with sending(stack, relay):
        wait_until(lambda: not stack.sql("SELECT FROM draftmill.v_email WHERE state = 'queued'"))
    return received(relay)


def test_a_corrected_address_is_written_again_if_its_email_failed(stack, table):
    use_sender(stack)
    table.make_overdue(1, 2, 3)
    stack.start_worker()
    refused = {"dana1@example.net", "dana2@example.net"}
    with Relay() as relay:
        relay.script = lambda step, session: (
            "550 5.1.1 no such user" if step == "rcpt" and session.recipient in refused else None
        )
        release_and_send(stack, table, relay)
        table.update(1, email="right@example.net")
        table.update(2, amount_cents=20000)
        table.update(3, email="moved@example.net")
        assert release_and_send(stack, table, relay) == [("dana3", 100), ("right", 100)]
    assert count(stack, "job") == 4  # only the new address gets another draft


def test_events_stop_and_replace_queued_emails(stack, table):
    use_sender(stack)
    conditions = "{column: opted_out, none_of: [yes]}", "{column: reminded, none_of: [yes]}"
    replace_in(
        stack.profile, "one_of: [overdue]}", "\n    - ".join(["one_of: [overdue]}", *conditions])
    )
    table.make_overdue(*range(1, 10), opted_out=False, reminded=False)
    table.make_overdue(10, email="dana7@example.net", opted_out=False, reminded=False)
    table.make_overdue(11, 12, 13, opted_out=False, reminded=False)
    stack.start_worker()
    table.settle()
    release(table)
    for no in 11, 12, 13:
        table.update(no, reminded=True)
    table.update(11, status="paid")
    table.update(12, amount_cents=4500)
    table.update(12, updated_by="crm")
    table.update(13, status="paid")
    table.update(13, status="overdue")
    table.update(1, status="paid")
    table.update(2, amount_cents=4500)
    table.update(3, email="moved@example.net")
    table.delete(4)
    table.update(5, reminded=True)
    table.update(6, amount_cents="many")
    table.update(7, opted_out=True)
    table.update(8, opted_out="#REF!")
    table.update(9, status="paid")
    table.update(9, status="overdue")
    with Relay() as relay:
        sent = release_and_send(stack, table, relay)
    assert sent == [("dana12", 45), ("dana13", 100), ("dana2", 45)] + [
        (mailbox, 100) for mailbox in ("dana5", "dana9", "moved")
    ]
    in_review = stack.sql("SELECT id, stop_reason FROM draftmill.v_review")
    assert in_review == [(f"10:{NOVEMBER}", "opted_out")]


def reviews(stack):
    rows = stack.sql("SELECT split_part(id, ':', 1)::int, stop_reason FROM draftmill.v_review")
    assert {reason for _, reason in rows} <= {"filter_mismatch"}
    return sorted(no for no, _ in rows)


def test_a_mapping_that_sends_follows_its_rows_by_default(stack, table):
    use_sender(stack)
    set_undo_seconds(stack, 0)
    replace_in(stack.config, "follow: true", "")
    replace_in(stack.config, "status: overdue}", "status: overdue, /after/reminded: false}")
    replace_in(stack.profile, "status, one_of: [overdue]", "opted_out, none_of: [yes]")
    unmarked = dict(opted_out=False, reminded=False)
    stack.start_worker()
    with Relay() as relay:
        table.make_overdue(1, **unmarked)
        release_and_send(stack, table, relay)
        table.make_overdue(*range(2, 6), 18, **unmarked)
        table.settle()
        release(table)
        table.make_overdue(*range(6, 17), **unmarked)
        table.settle()

        table.update(1, status="open", due_date=DECEMBER)  # its email is sent
        table.update(2, status="paid")  # these five are queued
        table.update(3, status="paid", amount_cents=0)
        table.update(4, reminded=True)
        table.update(5, status="disputed", amount_cents=4500)
        table.update(18, reminded=True, amount_cents="many")
        table.update(6, status="paid")  # the others are held
        table.update(7, status="paid", amount_cents=0)
        table.update(8, status="paid", opted_out=True)
        table.update(9, amount_cents=4500)
        table.delete(10)
        table.update(11, status="disputed", due_date=DECEMBER)
        table.update(12, reminded=True)
        table.update(13, status="disputed")
        table.update(14, status="disputed")
        table.update(15, note="not mapped")
        table.update(16, status="disputed")
        table.update(16, status="overdue")
        table.make_overdue(17, **unmarked)  # no worker has stored its job yet
        table.update(17, status="paid")
        table.settle()
        assert reviews(stack) == [2, 3, 5, 6, 7, 11, 12, 13, 14, 16, 17, 18]

        for no in 2, 5, 11, 13, 14, 16:
            decide(stack, review_of(stack, f"{no}:{NOVEMBER}"), "approve")
        wait_settled(stack)
        for no in 2, 11, 13:
            table.update(no, note="the approval still holds")
        table.update(14, status="paid")
        sent = release_and_send(stack, table, relay)
    assert sent == sorted(
        [(f"dana{no}", 100) for no in (1, 2, 4, 11, 13, 15, 16)] + [("dana5", 45), ("dana9", 45)]
    )
    assert reviews(stack) == [3, 6, 7, 12, 14, 17, 18] and not dead_letters(stack)
    verify.everything(stack)


def test_a_batch_from_before_the_default_needs_a_rewind_and_messages_are_not_followed(
    stack, table, batch
):
    use_sender(stack)
    replace_in(stack.profile, "    - {column: status, one_of: [overdue]}", "")
    replace_in(stack.profile, "input:\n  filter:", "")
    own = yaml.safe_load(Path(stack.config).read_text())["kafka"]["mappings"]["overdue"]
    del own["follow"], own["since"]
    filters = dict(welcome={"/op": "c", "/after/role": "user"}, notes={"/after/type": "note"})
    others = [f"    {name}: {json.dumps({**own, 'filter': filters[name]})}\n" for name in filters]
    replace_in(stack.config, "  mappings:\n", "  mappings:\n" + "".join(others))
    replace_in(stack.config, "follow: true", "follow: false")  # as 0.7.0 had it by default
    table.make_overdue(1, 2, 3, 4)
    table.update(1, status="paid")
    table.update(2, amount_cents=4500)
    drain(stack)

    replace_in(stack.config, "follow: false", "")
    table.update(3, status="paid")
    table.insert(5, role="user")
    table.update(5, role="admin")
    table.insert(6, type="note")
    table.delete(6)
    assert stack.draftmill("batch", "release", batch, check=False).returncode == 75
    drain(stack)
    assert reviews(stack) == [3]
    rewind(stack)
    stack.start_worker()
    with Relay() as relay:
        sent = release_and_send(stack, table, relay)
    assert sent == [("dana2", 45), ("dana4", 100), ("dana5", 100), ("dana6", 100)]
    assert reviews(stack) == [1, 3] and count(stack, f"job WHERE id = '4:{NOVEMBER}'") == 1


def test_an_id_in_another_spelling_gets_no_second_email(stack, table):
    use_sender(stack)
    replace_in(stack.config, *BY_NUMBER)
    table.make_overdue(1)
    stack.start_worker()
    with Relay() as relay:
        release_and_send(stack, table, relay)
        table.make_overdue(2, 3)
        table.settle()
        release(table)
        table.update(1, number="inv-1")
        table.update(2, number="INV-002", amount_cents=4500)
        table.make_overdue(4, number="inv-3", email="dana3@example.net")
        table.make_overdue(5, number="inv-03")
        sent = release_and_send(stack, table, relay)
    assert sent == [("dana1", 100), ("dana2", 45), ("dana3", 100), ("dana5", 100)]
    in_review = stack.sql("SELECT id, stop_reason FROM draftmill.v_review")
    assert in_review == [("inv-3", "conflicting_rows")]


def test_old_events_never_bring_old_data_back(stack, table, batch):
    table.insert(1)
    repeated = [table.update(1, status="overdue")]
    table.update(1, status="paid")
    table.make_overdue(2)
    repeated.append(table.update(2, amount_cents=20000))
    table.make_overdue(3)
    table.update(3, locale="de")  # the profile has no template for it yet
    drain(stack)
    stack.draftmill("batch", "cancel", batch)
    table.make_overdue(4)
    table.update(4, amount_cents=20000)
    for event in repeated:  # as a connector does after a crash
        table.emit(event["after"]["id"], event)
    drain(stack)
    n_jobs = count(stack, "job")
    assert len(dead_letters(stack)) == 1

    replace_in(stack.profile, "    en: |", "    de: '{{body}} {{pay_url}}'\n    en: |")
    rewind(stack)
    drain(stack)
    assert stack.sql(
        "SELECT id, language FROM draftmill.job ORDER BY job_no OFFSET %s", [n_jobs]
    ) == [(f"3:{NOVEMBER}", "de")]
    assert len(dead_letters(stack)) == 1
    assert (
        stack.sql("SELECT id FROM draftmill.v_job_status WHERE state = 'held' AND id < '3'") == []
    )


def test_a_rewind_starts_a_row_with_its_newest_data(stack, table):
    start_on_change(stack.config)
    replace_in(stack.config, "/before/status: open", "/before/status: opne")
    table.make_overdue(1, 2)
    table.update(1, amount_cents=20000)
    table.update(2, status="paid")
    drain(stack)
    replace_in(stack.config, "/before/status: opne", "/before/status: open")
    rewind(stack)
    stack.start_worker()
    table.settle()
    assert release(table) == [email(1, 200)] and count(stack, "job") == 1


def test_a_job_that_a_retired_profile_rejects_can_be_recovered(stack, table):
    table.make_overdue(1, 2)
    drain(stack)
    stack.sql("SELECT draftmill.retire_profile(profile_sha) FROM draftmill.profile")
    table.update(1, amount_cents=20000)
    worker = stack.start_worker()
    table.settle()
    assert dead_letters(stack) == [("customer-1", "retired_profile")]
    assert email(1) not in release(table)
    assert worker.terminate() == 0

    replace_in(stack.profile, "firm but friendly", "friendly but firm")
    rewind(stack)
    stack.start_worker()
    table.settle()
    assert email(1, 200) in release(table)


def test_keys_snapshots_and_partitions(stack, table):
    start_on_change(stack.config)
    table.make_overdue(1, 2, 3, 4, 5)
    stack.start_worker()
    table.settle()

    paid = {**table.rows[1], "status": "paid"}
    schema = {"type": "struct", "fields": [{"type": "int32", "field": "id"}]}
    table.change(1, "u", paid, key=json.dumps({"schema": schema, "payload": {"id": 1}}))
    table.change(2, "r", {**table.rows[2], "amount_cents": 20000})
    table.change(6, "r", {**table.rows[2], "id": 6})
    # The row moves to another partition, and the old one lags behind.
    now_ms = int(time.time() * 1000)
    table.change(3, "r", {**table.rows[3], "status": "paid"}, partition=0, timestamp=now_ms + 2)
    table.settle()
    table.change(3, "r", {**table.rows[3], "status": "overdue"}, timestamp=now_ms + 1)
    # A recreated topic begins at a lower offset.
    stack.sql('UPDATE draftmill.followed_row SET "offset" = "offset" + 1000')
    table.update(4, amount_cents=40000)
    table.change(5, "u", {**table.rows[5], "amount_cents": 50000}, key=None)
    table.emit(5, {"op": "t", "before": None, "after": None, "source": {}}, key=None)

    assert release(table) == [email(2, 200), email(4, 400), email(5)]
    golden(
        "\n".join(
            row[0]
            for row in stack.sql('SELECT detail FROM draftmill.dead_letter ORDER BY "offset"')
        )
    )
    assert "dana" not in str(stack.sql("SELECT r::text FROM draftmill.followed_row r"))


def test_rows_may_swap_ids_or_change_their_key(stack, table):
    start_on_change(stack.config)
    replace_in(stack.config, *BY_NUMBER)
    for no in 1, 2, 3, 5:
        table.make_overdue(no, amount_cents=no * 10000)
    stack.start_worker()
    table.settle()
    table.update(1, number="INV-2")
    table.update(2, number="INV-1")
    # A changed primary key is a deletion and an insert, which may be read in either order.
    table.delete(3)
    table.settle()
    table.insert(4, number="INV-3", status="overdue", amount_cents=40000)
    table.insert(6, number="INV-5", status="overdue", amount_cents=60000)
    table.settle()
    table.delete(5)
    assert release(table) == [("INV-1", 200), ("INV-2", 100), ("INV-3", 400), ("INV-5", 600)]


def test_following_can_be_turned_on_for_existing_jobs(stack, table, batch):
    replace_in(stack.config, "follow: true", "follow: false")
    table.make_overdue(1)
    worker = stack.start_worker()
    table.settle()
    release(table)
    table.make_overdue(2, 3, 4, 5, 6)
    table.update(6, status="paid")
    table.settle()
    assert worker.terminate() == 0
    assert count(stack, "v_job_status WHERE state = 'held'") == 5

    replace_in(stack.config, "follow: false", "follow: true")
    table.update(1, amount_cents=20000)
    table.update(2, amount_cents=20000)
    table.update(3, status="paid")
    table.delete(4)
    table.update(5, due_date=DECEMBER)
    assert stack.draftmill("batch", "release", f"{batch}.2", check=False).returncode == 75
    drain(stack)
    rewind(stack)  # for invoice 6
    stack.start_worker()
    table.settle()
    assert release(table) == [email(1), email(2, 200), email(5, due=DECEMBER)]


def test_a_rewind_after_turning_on_follow_keeps_only_current_jobs(stack, table):
    replace_in(stack.config, "follow: true", "follow: false")
    table.make_overdue(1, 2, 3)
    table.update(2, due_date=DECEMBER)
    table.update(3, due_date=DECEMBER)
    drain(stack)
    replace_in(stack.config, "follow: false", "follow: true")
    table.update(2, status="paid")
    table.update(3, amount_cents=20000)
    drain(stack)
    rewind(stack)
    stack.start_worker()
    table.settle()
    assert release(table) == [email(1), email(3, 200, DECEMBER)]
    assert count(stack, f"job WHERE id = '1:{NOVEMBER}'") == 1


def test_a_change_after_lost_commits_withdraws_the_job(stack, table, batch):
    table.make_overdue(1, 2, 3, 4)
    drain(stack)
    table.update(4, amount_cents=40000)
    worker = stack.start_worker(env={"DRAFTMILL_FAILPOINT": "start:4:"})
    assert worker.child.wait() == -signal.SIGABRT
    stack.bury(worker)
    stack.sql("SELECT draftmill.pause_batch(%s, 'lost_commits')", [batch])
    table.update(1, status="paid")
    table.update(2, amount_cents=20000)
    table.update(3, note="not mapped")
    stack.start_worker()
    wait_until(table.is_read, what=stack.describe)
    stack.draftmill("batch", "resume", batch)
    table.update(1, status="overdue")
    table.settle()
    assert release(table) == [email(3), email(4, 400)]


def test_a_worker_that_dies_between_the_correction_and_its_job_loses_nothing(stack, table):
    table.make_overdue(1)
    drain(stack)
    table.update(1, amount_cents=20000)
    table.update(1, note="the same job")
    worker = stack.start_worker(env={"DRAFTMILL_FAILPOINT": "start:1:"})
    assert worker.child.wait() == -signal.SIGABRT
    assert count(stack, "expected_job") == count(stack, "job") == 1
    stack.bury(worker)
    stack.start_worker()
    table.settle()
    assert release(table) == [email(1, 200)] and count(stack, "job") == 2


def test_a_locked_job_delays_only_its_own_row_and_the_release(stack, table, batch):
    table.make_overdue(1)
    worker = stack.start_worker()
    table.settle()
    with closing(stack.connect()) as person:
        person.autocommit = False
        person.cursor().execute("SELECT FROM draftmill.job FOR UPDATE")
        for dollars in 200, 300, 400:
            table.update(1, amount_cents=dollars * 100)
        table.make_overdue(3)
        wait_until(lambda: count(stack, "v_job_status WHERE state = 'held'") == 2)
        assert events(worker, "intake_postponed") and not table.is_read()
    assert release(table) == [email(1, 400), email(3)]
    assert count(stack, "job") == 3


def test_a_release_waits_for_a_lagging_worker(stack, table, batch):
    table.make_overdue(1, 2, 3)
    worker = stack.start_worker()
    table.settle()
    stack.freeze(worker)
    table.update(1, status="paid")
    table.update(2, amount_cents=20000)
    # The database knows the topic, even if the command's settings do not.
    stack.config = f"{ROOT}/config/draftmill.yaml"
    command = start_release(stack, batch)
    wait_until(lambda: "events read" in command.log() or not command.alive)
    assert stack.sql("SELECT hold FROM draftmill.batch") == [("held",)]
    worker.sigcont()
    assert command.wait() == 0
    table.settle()
    assert table.emails() == [email(2, 200), email(3)]


def test_a_release_fails_closed(stack, table, batch):
    table.make_overdue(1)
    drain(stack)
    table.update(1, status="paid")
    refused = stack.draftmill("batch", "release", batch, check=False)
    assert refused.returncode == 75
    golden(refused.stderr.splitlines()[-1])

    nowhere = f"127.0.0.1:{free_port()}"
    refused = stack.draftmill("batch", "release", batch, "--kafka.brokers", nowhere, check=False)
    assert refused.returncode == 69
    golden(refused.stderr.partition("kafka.brokers")[0])
    assert stack.sql("SELECT hold FROM draftmill.batch") == [("held",)]

    stack.draftmill("batch", "release", batch, "--as-is", "--kafka.brokers", nowhere)
    assert stack.sql("SELECT hold FROM draftmill.batch") == [("released",)]
    stack.draftmill("batch", "release", batch, "--kafka.brokers", nowhere)  # changes nothing


def test_a_release_needs_no_worker_if_nothing_is_unread(stack, table, batch):
    table.make_overdue(2)  # the other partition is empty
    drain(stack)
    stack.draftmill("batch", "release", batch)
    drain(stack)
    assert table.emails() == [email(2)]


def test_the_button_waits_too(stack, table, batch):
    table.make_overdue(1, 2)
    drain(stack)
    table.update(1, status="paid")
    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        page = olga.get(f"/batch?name={batch}")
        refused = olga.post("/batch/release", page, override="yes")
        assert refused.status == 409
        golden(refused.text_of("[role=alert]"))

        stack.start_worker()  # it takes seconds to join its group
        wait_until(lambda: count(stack, "v_worker"))
        assert olga.post("/batch/release", page, override="yes").status == 303
        assert table.is_read()
    table.settle()
    assert table.emails() == [email(2)]


def test_a_topic_can_have_several_mappings(stack, table, batch):
    replace_in(
        stack.config,
        "  mappings:\n",
        f"""  mappings:
    receipt:
      topic: {TOPIC}
      profile: payment-reminder
      filter: {{/after/status: paid}}
      id: /after/id
      variables: {{customer: /after/customer_name, email: /after/email, invoice_no: /after/number,
        amount_cents: /after/amount_cents, currency: /after/currency, due_date: /after/due_date,
        pay_url: /after/pay_url}}
""",
    )
    table.make_overdue(1, 2, 3)
    port = free_port()
    stack.start_worker("--metrics.listen", f"127.0.0.1:{port}")
    table.settle()
    with closing(stack.connect()) as person:  # one mapping is done, and the other is not
        person.autocommit = False
        person.cursor().execute("SELECT FROM draftmill.job FOR UPDATE")
        table.update(1, status="paid")
        wait_until(lambda: table.emails("receipt") == [("1", 100)])
        assert not table.is_read()
    table.change(3, "u", {**table.rows[3], "status": "paid", "email": "nobody"})
    table.update(2, email="nobody")
    assert release(table) == [] and table.emails("receipt") == [("1", 100)]
    assert stack.sql("SELECT source, id FROM draftmill.dead_letter ORDER BY 1") == [
        ("overdue", f"2:{NOVEMBER}"),
        ("receipt", "3"),
    ]
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as response:
        lines = response.read().decode().splitlines()
    golden("\n".join(one for one in lines if one.startswith("draftmill_mapped_events_total")))
    verify.everything(stack)


@pytest.mark.weekly  # a soak of rules that other tests show by example
def test_random_nights_agree_with_a_model(stack, table):
    chance = seeded()
    started, sent = set(), {}
    start_on_change(stack.config)
    review_large_amounts(stack)

    def change(no):
        row = table.rows.get(no)
        if not row:
            table.insert(no, status=chance.choice(["open", "open", "overdue"]))
        elif chance.random() < 0.08:
            table.delete(no)
        else:
            column, values = chance.choice(
                [
                    *[("status", ["open", "overdue", "overdue", "paid"])] * 4,
                    ("amount_cents", [0, 10000, 20000, 30000, 70000]),
                    ("due_date", [NOVEMBER, DECEMBER]),
                    ("note", ["a", "b"]),
                ]
            )
            table.update(no, **{column: chance.choice(values)})
            if (row["status"], table.rows[no]["status"]) == ("open", "overdue"):
                started.add(no)

    worker = stack.start_worker()
    for night in range(12):
        fault = chance.choice(["kill", "rewind", "lag", None])
        for i in range(60):
            change(chance.randrange(2 * night, 2 * night + 10))
            if i == 30 and fault == "lag":
                worker.sigstop()
            elif i == 30 and fault:
                worker.kill()
                stack.bury(worker)
        if fault == "rewind":
            rewind(stack)
        if fault in ("kill", "rewind"):
            worker = stack.start_worker()
            wait_until(lambda: count(stack, f"v_worker WHERE pid = {worker.pid}"))
        worker.sigcont()
        if night % 3 < 2 and chance.random() < 0.5:
            continue
        for no in started:
            row = table.rows[no]
            if row and row["status"] == "overdue" and row["amount_cents"]:
                sent.setdefault(f"{no}:{row['due_date']}", row["amount_cents"] // 100)
        release(table)  # which may open another batch while it waits
        for (id,) in stack.sql("SELECT id FROM draftmill.v_review"):
            decide(stack, review_of(stack, id), "approve")
        wait_settled(stack)
        assert release(table) == sorted(sent.items()), f"night {night}, {fault}"
    assert sent
    verify.everything(stack, lost=True)


def test_once_per_change_follows_a_row_after_its_release(stack, table):
    replace_in(stack.profile, "\ntask:", "\nonce_per: change\ntask:")
    stack.start_worker()
    table.make_overdue(1, 2)
    table.settle()
    release(table)
    table.update(1, amount_cents=20000)
    table.update(2, amount_cents="10000.0")
    table.settle()
    assert release(table) == [email(1), email(1, 200), email(2)]


def test_a_form_feed_changes_no_followed_row(stack, table):
    """0.6.6 trimmed a final form feed as it did a newline, so it stored the same hashes."""
    replace_in(stack.profile, "\ninput:", "\nonce_per: change\ninput:\n  sources: terms")
    stack.start_worker()
    table.make_overdue(1, terms="Net 30.\n")
    table.settle()
    release(table)
    table.make_overdue(2, 3, terms="Net 30.\n")
    table.settle()

    for no, terms in [(1, "Net 30.\f"), (2, "Net 30.\f"), (3, "Net 60.\f")]:
        table.update(no, terms=terms)
    table.settle()
    for _ in range(2):  # the first data returns, and gets the current hash
        table.update(3, terms="Net 30.\f")
        table.settle()

    jobs = stack.sql("SELECT left(id, 1), count(*) FROM draftmill.job GROUP BY 1 ORDER BY 1")
    assert jobs == [("1", 1), ("2", 1), ("3", 3)]
    assert not count(stack, "expected_job") and not dead_letters(stack)
    assert release(table) == [email(1), email(2), email(3)]
