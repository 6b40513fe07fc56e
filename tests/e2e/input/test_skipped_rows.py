"""Every count opens its rows: the lists of a preview, writing again to single rows, and what a
batch remembers of its invalid and filtered rows."""

import csv
import io
import json
import pathlib

import pytest
from emails import sending
from invoices import REFUSED, Mailing, only
from jobs import drain
from relay import Relay
from stack import own_config, replace_in, wait_until
from ui import WebUI, row_counts

HEADER = "id,customer,email,premium,status\n"
PROFILE = """
task: Announce the new premium.
models: {generator: drafting, critic: critiquing}
campaign: %s
input: {id: id, filter: [{column: status, one_of: [Open]}]}
variables:
  customer: {type: name}
  premium: {type: money, currency: USD}
  reply_by: {type: date, formula: today + 5 business days}
  email: {type: email, private: true}
data_subject: email
limits: {max_cost_usd: 0.3}
fields: [subject, body]
template: {body: "{{body}}\\n\\nAcme Insurance"}
standard_text:
  draft:
    subject: Your renewal
    body: "Dear {{customer}}, reply by {{reply_by}} to pay {{premium}}."
send: {from: renewals@acme.example, to: "{{email}}"}
"""


def row(id, premium=120, status="Open"):
    return f"{id},Ms. {id.title()}son,{id}@example.net,{premium},{status}\n"


class Renewals(Mailing):
    def write_profile(self):
        profiles = pathlib.Path(self.stack.config).parent / "profiles"
        (profiles / f"{self.name}.yaml").write_text(PROFILE % self.name)

    def say(self, batch, rows, options="", status=0):
        return super().say(batch, rows, options, status, HEADER)

    def missing(self, batch):
        lines = self.run("export", "--batch", self.batch(batch), "--missing", "--json").stdout
        return [(one["id"], one["state"]) for one in map(json.loads, lines.splitlines())]


@pytest.fixture(scope="module")
def olga(stack):
    stack.config = own_config(stack.folder)
    with WebUI(stack, operators=["olga"]) as ui:
        yield ui.person("olga")


def as_privacy(stack, *words, **env):
    env["DRAFTMILL_DATABASE_CONNINFO"] = stack.conninfo_of("draftmill_privacy")
    return json.loads(stack.draftmill(*words, "--json", env=env).stdout)


def test_a_preview_lists_its_rows_and_writes_again_to_the_chosen_ones(stack, olga):
    m = Renewals(stack, "chosen")
    m.submit("1", [row("ann"), row("bob"), row("cy")])
    drain(stack)
    with Relay() as relay, sending(stack, relay):
        wait_until(lambda: not stack.sql("SELECT FROM draftmill.v_email WHERE state <> 'sent'"))
    rows = [row("ann", 135), row("bob", 140), row("cy"), row("di", status="No"), row("ed", "x")]
    rows += [row(f"new{i}") for i in range(51)]
    page = olga.follow(olga.upload(HEADER + "".join(rows), profile=m.name, name=m.batch("2")))
    listed = page.texts_of(".listed")
    assert 'ann Ms. Annson premium: "120" → "135" Write again' in listed
    assert "di Ms. Dison Filtered out by “status”" in listed
    assert "new49 Ms. New49son" in listed and "new50" not in page.text
    assert page.texts_of("tr")[-1].startswith("Row 6 ed Ms. Edson premium x ")
    email = page.text_of("#standard-email")
    assert "To new0@example.net Subject Your renewal Dear Ms. New0son, " in email
    assert email.endswith("$120.00. Acme Insurance")
    text = olga.get(f"/new-batch/rows.csv?upload={page.form['upload']}").html
    assert ["new", "57", "new50", "Ms. New50son", ""] in list(csv.reader(io.StringIO(text)))

    # A choice starts nothing until a preview has shown it.
    page = olga.post("/new-batch/start", page, budget="5", **{"again_id.released.2": "ann"})
    assert only(row_counts(page), "again", "released") == dict(again=1, released=2)
    for _ in range(2):
        result = olga.follow(olga.post("/new-batch/start", page, budget="5", again_ids="ann"))
    assert "di Ms. Dison Filtered out by “status”" in result.texts_of(".listed")
    assert m.submit("2", rows[:3], "--complete")["canceled"] == 51
    drain(stack)

    repeated = m.submit("2", rows[:3], "--again-id ann")
    assert only(repeated, "sent", "not_again") == dict(not_again=1)
    assert "needs a new --batch" in m.say("2", rows[:3], "--again-id ann").stderr
    assert "typo" in m.say("2", rows[:3], "--again-id bob --again-id typo", REFUSED).stderr
    m.submit("3", rows[:3], "--again-id ann --again-id cy")
    drain(stack)
    assert "sent" not in m.submit("2", rows[:3], "--again-id ann")
    written = stack.sql(
        "SELECT id, count(*) FROM draftmill.email JOIN draftmill.job USING (job_no) "
        "WHERE job.profile = 'chosen' GROUP BY 1 ORDER BY 1"
    )
    assert written == [("ann", 3), ("bob", 1), ("cy", 2)]


def test_a_batch_explains_who_got_nothing_until_they_are_erased_or_pruned(stack, olga):
    m = Renewals(stack, "nothing")
    rows = [row("fay", status="No"), row("gus", "x"), row("hal", status="No"), "ivy,a,b,c,d,e\n"]
    for _ in range(2):
        m.submit("1", rows, status=REFUSED)
    skipped = [("fay", "filtered"), ("gus", "invalid"), ("hal", "filtered"), ("ivy", "invalid")]
    assert m.missing("1") == skipped
    stored = str(stack.sql("TABLE draftmill.invalid_row"))
    assert "Ms." not in stored and "example" not in stored
    for name in ("fay", "Fay@Example.net"):
        assert "fay Filtered out by “status”" in olga.get(f"/jobs?q={name}").text
        assert "nothing-1: stdin, row 2: filtered out by status" in m.run("show", name).stdout
    assert olga.get("/batch?name=nothing-1").text_of("#filtered-rows").startswith("2 rows")
    assert len(olga.get("/jobs?batch=nothing-1&status=filtered").texts_of("tr")) == 1 + 2

    m.submit("2", [row("hal")], "--hold")
    drain(stack)
    m.submit("2", [row("hal", status="No")])
    assert m.missing("2") == [("hal", "canceled")] and ("hal", "filtered") not in m.missing("1")
    assert "Filtered out by" in olga.get("/jobs?q=Halson").text_of("#skipped-rows")

    for person in ("gus", "hal"):
        erased = as_privacy(stack, "erase", "--data-subject", f"{person}@example.net")
        assert erased["n_skipped_rows"] == 1
    m.submit("2", [row("hal", status="No")])
    assert stack.sql("SELECT subject_sha FROM draftmill.invalid_row WHERE id = 'hal'") == [(None,)]
    stack.sql("UPDATE draftmill.invalid_row SET at = now() - interval '9 days' WHERE id = 'fay'")
    assert as_privacy(stack, "prune", DRAFTMILL_RETENTION_DAYS="7")["n_skipped_rows"] == 1
    assert m.missing("1") == [("ivy", "invalid")]


def test_submitting_counts_the_jobs_whose_source_is_empty(stack, olga):
    m = Renewals(stack, "sourced")
    profile = pathlib.Path(stack.config).parent / "profiles/sourced.yaml"
    replace_in(profile, "input: {id: id,", "input: {id: id, sources: notes,")
    rows = [row(id).replace("\n", f",{notes}\n") for id, notes in (("jo", "Moved"), ("kim", ""))]
    done = Mailing.say(m, "1", rows, "--dry-run", header=HEADER.replace("\n", ",notes\n"))
    assert "jobs without a source: 1;" in done.stderr


def test_a_row_that_was_withdrawn_under_a_hold_is_written_again_if_it_is_chosen(stack, olga):
    m = Renewals(stack, "second-try")
    rows = [row("lu"), row("mo"), row("north:7", status="No")]
    m.submit("1", rows, "--hold")
    drain(stack)
    for id in "lu", "mo":
        m.run("withdraw", id)
    assert "sent" not in m.submit("1", rows, "--again")
    page = olga.follow(olga.upload(HEADER + "".join(rows), profile=m.name, name=m.batch("1")))
    assert "lu Ms. Luson Write again" in page.texts_of(".listed")
    assert "For all rows" not in page.text
    page = olga.post("/new-batch/start", page, **{"again_id.withdrawn.2": "lu"})
    assert only(row_counts(page), "again", "withdrawn") == dict(again=1, withdrawn=1)
    olga.follow(olga.post("/new-batch/start", page, again_ids="lu"))
    drain(stack)
    assert sorted(m.missing("1"))[:2] == [("lu", "held"), ("mo", "withdrawn")]
    assert "north" in olga.get("/jobs?q=7").text_of("#skipped-rows")  # by a part of its ID

    m.release("1")
    assert "sent" not in m.submit("1", rows, "--again-id mo")
