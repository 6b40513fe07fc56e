"""A value with a likelier other meaning is not sent, however its row comes in.

tests/unit/core/job/test_value_doubts.c has the rules themselves."""

import datetime
import json

import pytest
import yaml
from emails import PROFILE, Emails, address
from invoices import REFUSED, decide
from jobs import QUICK_GROUP, QUICK_MODEL, drain, ends
from patience import avoid_midnight
from stack import TOPICS, Stack, own_config, replace_in
from ui import WebUI

TOPIC = "bookings"
COLUMNS = ["id", "email", "language", "born", "arrival", "price"]
TEXT = "{{born}}: pay {{price}}, or cancel by {{cancel_by}}. Booked on {{booked}}."
VARIABLES = {
    "email": PROFILE["variables"]["email"],
    "born": {"type": "date", "format": "dd/MM/yy"},
    "arrival": {"type": "date"},
    "price": {"type": "money", "currency": "EUR"},
    "cancel_by": {"type": "date", "formula": "arrival - 14 days"},
    "booked": {"type": "date", "formula": "arrival - 90 days"},
}
NEEDS_ZANZIBAR = {"type": "regex", "pattern": "Zanzibar"}
NO_REPAIRS = PROFILE["limits"] | {"max_repairs": 0}
PLAIN = [f"plain{i}" for i in range(6)]  # It takes ten rows to show that `booked` is history.
CAUSES = dict.fromkeys(PLAIN) | {
    "german": None,
    "epoch": "a placeholder date in born",
    "old": "a two-digit year far ahead in born",
    "late": "a deadline that has passed in cancel_by",
}


@pytest.fixture(scope="module")
def stack():
    avoid_midnight()
    since = "2020-01-01T00:00:00Z"
    mappings = {TOPIC: {"topic": TOPIC, "profile": TOPIC, "follow": True, "since": since}}
    with Stack(topics=TOPICS | {TOPIC: 1}) as started:
        started.config = own_config(started.folder)
        kafka = yaml.dump({"kafka": {"mappings": mappings}})
        replace_in(started.config, "\nkafka:\n", "\n" + kafka)
        started.settings.update(QUICK_GROUP)
        started.create_database()
        started.start_broker()
        started.start_model(**QUICK_MODEL)
        Bookings(started, TOPIC, booked=VARIABLES["booked"] | {"history": True})
        yield started


class Bookings(Emails):
    def __init__(self, stack, name, **variables):
        draft = {
            "subject": {"en": "Your booking", "de": "Ihre Buchung"},
            "body": {"en": TEXT, "de": TEXT},
        }
        super().__init__(
            stack,
            name,
            input={"id": "id", "language": "language"},
            variables=VARIABLES | variables,
            stakes_rules=None,
            standard_text={"draft": draft},
        )

    def row(self, kind, language="en", born="14/03/85", days=30, price="€950"):
        id = f"{self.name}-{kind}"
        today = datetime.datetime.now(datetime.timezone.utc).date()
        arrival = str(today + datetime.timedelta(days))
        return dict(zip(COLUMNS, [id, address(id), language, born, arrival, price]))

    def rows(self):
        return [
            self.row("late", days=5),
            *map(self.row, PLAIN),
            self.row("german", language="de", price="€1.789"),
            self.row("epoch", born="01/01/70"),
            self.row("old", born="14/03/55"),
        ]

    def csv(self):
        return "".join(";".join(row) + "\n" for row in [COLUMNS, *map(dict.values, self.rows())])

    def causes(self):
        """Returns the cause of each row's review, or None if its email is queued."""
        query = """SELECT j.id, j.stakes_source FROM draftmill.v_review
                   JOIN draftmill.job j USING (job_no) WHERE j.profile = %s"""
        found = dict(self.stack.sql(query, [self.name])) | dict.fromkeys(self.queued())
        return {id.removeprefix(f"{self.name}-"): cause for id, cause in found.items()}

    def queued(self):
        query = "SELECT id FROM draftmill.email JOIN draftmill.job USING (job_no)"
        return [id for (id,) in self.stack.sql(query + " WHERE profile = %s", [self.name])]


def test_a_file_sends_a_doubtful_date_once_it_is_approved(stack):
    m = Bookings(stack, "file")
    assert m.write(*m.rows())["new"] == len(CAUSES)
    assert m.causes() == CAUSES
    assert CAUSES["late"] in m.run("show", "file-late").stdout

    decide(stack, "file-epoch", "approve")
    drain(stack)
    assert not {"new", "replacing"} & set(m.write(*m.rows()))
    assert m.causes() == CAUSES | {"epoch": None}

    m.change(variables=VARIABLES | {"born": VARIABLES["born"] | {"century": 1930}})
    m.run("rerun", "--batch", m.name)
    drain(stack)
    assert m.causes() == CAUSES | {"epoch": None, "old": None}


def test_a_later_row_of_a_pipe_makes_an_amount_ambiguous(stack):
    m = Bookings(stack, "pipe")
    rows = [m.row("fuel", "de", price="€1.789"), m.row("plain", "de", price="€1.79")]
    lines = "\n".join(map(json.dumps, rows))
    done = m.run("submit", "--profile", m.name, "--dry-run", "-", input=lines, status=REFUSED)
    assert "ambiguous" in done.stderr and "format" in done.stderr


def test_an_upload_shows_the_reviewer_each_cause(stack):
    m = Bookings(stack, "upload")
    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        page = olga.follow(olga.upload(m.csv(), profile=m.name, name=m.name))
        assert olga.post("/new-batch/start", page, budget="7").status == 303
        drain(stack)
        assert m.causes() == CAUSES
        m.change(mode="repair", checks=[NEEDS_ZANZIBAR], limits=NO_REPAIRS)
        m.write(m.row("failing", born="01/01/70"))
        query = "SELECT id, job_no FROM draftmill.v_review WHERE profile = %s"
        pages = {id: olga.get(f"/review/{no}").text for id, no in stack.sql(query, [m.name])}
    assert "placeholder" in pages["upload-epoch"] and "01/01/70" in pages["upload-epoch"]
    assert "placeholder" in pages["upload-failing"]
    assert ends(stack, "upload-failing") == {"upload-failing": ("escalated", "checks_failed")}
    assert "two-digit year" in pages["upload-old"]
    assert "deadline had already passed" in pages["upload-late"]


def test_try_judges_its_first_rows_by_the_whole_file(stack, tmp_path):
    m = Bookings(stack, "tried")
    (tmp_path / "rows.csv").write_text(m.csv())
    words = ["try", "--profile", m.name, "--first", "2", tmp_path / "rows.csv"]
    shown = m.run(*words, status=None).stdout
    assert shown.count("set by") == 1 and CAUSES["late"] in shown


def test_a_followed_topic_has_the_same_doubts(stack):
    m = Bookings(stack, TOPIC, booked=VARIABLES["booked"] | {"history": True})
    for row in [*m.rows(), m.row("fuel", price="€1.789")]:
        stack.produce(TOPIC, json.dumps(row), key=row["id"])
    drain(stack)
    assert m.causes() == CAUSES
    ((detail,),) = stack.sql("SELECT detail FROM draftmill.dead_letter")
    assert "ambiguous" in detail and "format" in detail
