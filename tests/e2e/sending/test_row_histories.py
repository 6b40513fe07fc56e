"""Random histories of invoices reach the relay alike through a file, an upload and a topic.

Each night some rows change, and on some nights the queued emails are sent. The model is that each
invoice gets one email, with the last amount, if its row allows one at that moment."""

import json

import confluent_kafka
import pytest
import verify
import yaml
from exports import PROFILE, Export, as_csv, invoice
from invoices import working
from jobs import QUICK_GROUP, QUICK_MODEL
from patience import avoid_midnight
from relay import Relay
from seeds import seeded
from stack import TOPICS, Stack, own_config, replace_in, wait_until
from ui import WebUI

N_NIGHTS, N_INVOICES = 6, 30
WAYS = ["file", "upload", "topic"]
KEYS = dict(
    variables=PROFILE["variables"] | {"amount": {"type": "money", "currency": "USD", "min": 1}},
    input=PROFILE["input"] | {"filter": PROFILE["input"]["filter"][:3]},
)
CHANGES = [
    *({"amount": amount} for amount in ("45", "7", "540", "0.00", "many")),
    *({"status": status} for status in ("paid", "open", "open")),
    *({"opted_out": answer} for answer in ("yes", "no")),
    {"owner": "south"},
    {"spelling": None},
    {"spelling": None},
]


class Books:
    """The user's table. Even invoices may respell their ID, and odd ones gain or lose a twin."""

    def __init__(self, dice):
        self.dice, self.cells, self.is_respelled = dice, {}, {}
        self.owed, self.sent = {}, {}

    def change(self, night):
        """Returns the numbers of the invoices that are new or have changed."""
        numbers = self.dice.sample(sorted(self.cells), len(self.cells) * 2 // 3)
        for no in numbers:
            change = self.dice.choice(CHANGES)
            if "spelling" not in change:
                self.cells[no] |= change
            elif no in self.owed:
                self.is_respelled[no] = not self.is_respelled.get(no)
        first = len(self.cells) + 1
        for no in range(first, first + N_INVOICES // (2 if night == 0 else 10)):
            self.cells[no] = dict(amount="540", status="open", opted_out="no")
            numbers.append(no)
        for no in numbers:
            self.judge(no, **self.cells[no])
        return numbers

    def judge(self, no, amount, status, opted_out, **_):
        if status != "open" or opted_out == "yes" or amount in ("0.00", "many"):
            self.owed.pop(no, None)
        else:
            self.owed[no] = int(amount)

    def rows(self, way, no):
        """Returns the invoice's rows by their keys in the table, with None for a deleted one."""
        long, short = (invoice(id, f"{way}{no}", **self.cells[no]) for id in (f"00{no}", f"{no}"))
        is_respelled = self.is_respelled.get(no)
        if no % 2:
            return {f"{no}": long, f"{no}-twin": short if is_respelled else None}
        return {f"{no}": short if is_respelled else long}

    def export(self, way):
        return [row for no in self.cells for row in self.rows(way, no).values() if row]


@pytest.fixture(scope="module")
def stack():
    avoid_midnight()
    mapping = {"topic": "rows", "profile": "topic", "follow": True, "since": "2020-01-01T00:00:00Z"}
    with Stack(topics=TOPICS | {"rows": 1}) as started:
        started.config = own_config(started.folder)
        settings = yaml.dump({"kafka": {"mappings": {"rows": mapping}}})
        replace_in(started.config, "\nkafka:\n", "\n" + settings)
        started.settings.update(QUICK_GROUP)
        started.create_database()
        started.start_broker()
        started.start_model(shares="clean=1", **QUICK_MODEL)
        yield started
        verify.with_command(started, "--results")


def upload(person, mails, rows):
    page = person.follow(person.upload(as_csv(rows), profile=mails.name, name=mails.batch("all")))
    assert person.post("/new-batch/start", page, budget="50").status == 303


def publish(stack, producer, rows):
    """Sends the rows as change events, and waits until the worker has read them."""
    offsets = []
    for key, row in rows:
        value = row and json.dumps(row)
        producer.produce("rows", value, key, on_delivery=lambda _, m: offsets.append(m.offset()))
    assert producer.flush() == 0 and len(offsets) == len(rows)
    read = "SELECT FROM draftmill.intake_offset WHERE topic = 'rows' AND next_offset > %s"
    wait_until(lambda: stack.sql(read, [max(offsets)]), what=stack.describe)


def test_each_way_sends_what_the_model_says(stack):
    books = Books(seeded())
    mails = {way: Export(stack, way, **KEYS) for way in WAYS}
    producer = confluent_kafka.Producer({"bootstrap.servers": stack.brokers})
    with working(stack), WebUI(stack, operators=["olga"]) as ui, Relay() as relay:
        for night in range(N_NIGHTS):
            changed = books.change(night)
            events = [row for no in changed for row in books.rows("topic", no).items()]
            # A twin whose event came first would differ from its row for a moment, and be reviewed.
            for is_twin in False, True:
                publish(stack, producer, [e for e in events if ("twin" in e[0]) == is_twin])
            upload(ui.person("olga"), mails["upload"], books.export("upload"))
            mails["file"].submit("all", books.export("file"), status=None)
            if night not in (3, N_NIGHTS - 1):
                continue
            books.sent = books.owed | books.sent
            expected = sorted((f"{way}{no}", n) for way in WAYS for no, n in books.sent.items())
            assert mails["file"].send(relay) == expected, f"night {night}"
    assert books.sent
    assert stack.sql("SELECT profile, id, stop_reason FROM draftmill.v_review") == []
