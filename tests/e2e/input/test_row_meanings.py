"""A row has changed only if its meaning has, and keeps its job however its id is spelled."""

import json
import zipfile

import pytest
from emails import PROFILE, Emails
from invoices import mailing_stack, only
from jobs import drain

HEADER = "id,email,fee,due,rate,final,version,status,subject,body\n"
VARIABLES = {
    "email": PROFILE["variables"]["email"],
    "fee": {"type": "money", "currency": "USD"},
    "due": {"type": "date"},
    "rate": {"type": "percent"},
    "final": {"type": "boolean"},
    "version": {"type": "string"},
}
INPUT = {
    "id": "id",
    "draft": {"subject": "subject", "body": "body"},
    "filter": [{"column": "status", "one_of": ["open"]}],
}
WITHOUT_ID = INPUT | {"id": []}
PLAIN = dict(fee="84.5", due="2099-11-16", rate="15%", final="yes", version="1.10", status="open")
OTHER = dict(fee="$84.50", due="16 Nov 2099", rate="15.0%", final="TRUE")
MAIN = "http://schemas.openxmlformats.org/spreadsheetml/2006/main"
RELATIONS = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


def row(id, **cells):
    return ",".join([id, f"p{id}@example.com", *(PLAIN | cells).values(), "Invoice", "Pay it.\n"])


def write_workbook(path, rows):
    """The first column has numbers that are displayed like M-0042."""

    def related(**targets):
        return "<Relationships>%s</Relationships>" % "".join(
            f'<Relationship Id="{kind}" Type="{RELATIONS}/{kind}" Target="{target}"/>'
            for kind, target in targets.items()
        )

    def cell(text, is_id):
        if is_id and text.isdigit():
            return f'<c s="1"><v>{text}</v></c>'
        return f'<c t="inlineStr"><is><t>{text}</t></is></c>'

    data = "".join(
        "<row>%s</row>" % "".join(cell(text, not i) for i, text in enumerate(line[:-1].split(",")))
        for line in [HEADER, *rows]
    )
    parts = {
        "_rels/.rels": related(officeDocument="xl/workbook.xml"),
        "xl/_rels/workbook.xml.rels": related(worksheet="sheet.xml", styles="styles.xml"),
        "xl/workbook.xml": (
            f'<workbook xmlns="{MAIN}" xmlns:r="{RELATIONS}"><sheets>'
            '<sheet name="A" sheetId="1" r:id="worksheet"/></sheets></workbook>'
        ),
        "xl/styles.xml": (
            f'<styleSheet xmlns="{MAIN}"><numFmts><numFmt numFmtId="164" '
            'formatCode="&quot;M-&quot;0000"/></numFmts>'
            '<cellXfs><xf numFmtId="0"/><xf numFmtId="164"/></cellXfs></styleSheet>'
        ),
        "xl/sheet.xml": f'<worksheet xmlns="{MAIN}"><sheetData>{data}</sheetData></worksheet>',
    }
    with zipfile.ZipFile(path, "w") as package:
        for name, text in parts.items():
            package.writestr(name, text)
    return path


class Fees(Emails):
    def __init__(self, stack, name, **keys):
        own = dict(variables=VARIABLES, input=INPUT, stakes_rules=None)
        super().__init__(stack, name, **own | {"template": {"body": "{{body}} {{fee}}"}} | keys)

    def files(self, *paths, batch="1", options=(), status=0):
        words = ["submit", "--profile", self.name, "--batch", self.batch(batch), "--json"]
        counts = json.loads(self.run(*words, *options, *paths, status=status).stdout)
        return only(counts, "new", "updated", "replacing", "canceled", "invalid", "conflicting")

    def csv(self, rows, name="rows.csv"):
        path = self.path.parent.parent / name
        path.write_text(HEADER + "".join(rows))
        return path

    def rows(self, *rows, **more):
        return self.files(self.csv(rows), **more)

    def forget_meanings(self):
        """Leaves the jobs as 0.6.6 stored them."""
        self.stack.sql("UPDATE draftmill.job_key SET meaning_sha = NULL")


def test_a_spelling_replaces_no_job_and_stops_no_email(stack):
    m = Fees(stack, "spelled")
    assert m.rows(row("a"), row("b"), row("a", **OTHER)) == dict(new=2)
    assert m.rows(row("a", **OTHER), row("b", **OTHER)) == {}  # They are still in Kafka.
    drain(stack)
    assert not stack.sql("TABLE draftmill.dead_letter")
    m.forget_meanings()
    assert m.rows(row("a", **OTHER), row("b", fee="84.51")) == dict(replacing=1)
    assert m.rows(row("b", fee="84.51", version="1.1")) == dict(replacing=1)
    drain(stack)
    assert m.emails("e.state, revision") == dict(a=("queued", 0), b=("queued", 2))


def test_the_rows_of_a_group_agree_in_any_spelling_order_and_file(stack):
    fees = {"type": "list", "items": {"fee": VARIABLES["fee"]}}
    variables = {key: one for key, one in VARIABLES.items() if key != "fee"} | {"fees": fees}
    keys = dict(variables=variables, input=INPUT | {"group_rows": True}, template=None)
    m = Fees(stack, "grouped", hold=True, **keys)
    first = m.csv([row("a", fee="7"), row("a", **OTHER)], "first.csv")
    second = m.csv([row("a"), row("a", fee="7.00")], "second.csv")
    assert m.files(first, second) == dict(new=1)
    drain(stack)
    assert m.files(second) == {}
    assert m.rows(row("a"), row("a", fee="7.01")) == dict(replacing=1)
    assert m.rows(row("c"), row("c", due="2099-11-17"), status=65) == dict(invalid=1)


def test_a_row_without_an_id_gets_one_email(stack):
    m = Fees(stack, "unnamed", input=WITHOUT_ID)
    assert m.rows(row("a"), row("a", **OTHER), row("b")) == dict(new=2)
    assert m.rows(row("a", **OTHER)) == {}
    drain(stack)
    rows = row("a", **OTHER), row("b", status="paid", **OTHER), row("c")
    assert m.rows(*rows) == dict(new=1, canceled=1)
    drain(stack)
    assert sorted(m.emails().values()) == ["canceled", "queued", "queued"]
    assert m.rows(row("b")) == dict(new=1)  # It is open again, in its first spelling.


def test_the_job_of_a_converted_workbook_keeps_its_id(stack, tmp_path):
    m = Fees(stack, "converted")
    as_date = row("4").replace("4", "1900-01-03", 1)  # a converter took M-0004 for a date
    m.rows(*map(row, "1235"), as_date)
    drain(stack)
    rows = row("1", **OTHER), row("2", fee="9"), row("3", status="paid"), row("4"), row("6")
    book = write_workbook(tmp_path / "fees.xlsx", rows)
    assert m.files(book, options=["--complete"]) == dict(new=1, replacing=1, canceled=2)
    drain(stack)
    m.change(input=INPUT | {"group_rows": True})
    assert m.files(book, options=["--complete"]) == {}
    queued = {id for id, state in m.emails().items() if state == "queued"}
    assert queued == {"1", "2", "1900-01-03", "M-0006"}


def test_a_pruned_job_is_known_by_its_meaning_or_its_plain_text(stack):
    named = Fees(stack, "pruned", send=None, once_per="change")
    unnamed = Fees(stack, "faded", send=None, input=WITHOUT_ID)
    for m in named, unnamed:
        m.rows(row("old"), row("new", fee="USD 84.50"))
    drain(stack)
    privacy = stack.conninfo_of("draftmill_privacy")
    stack.draftmill("prune", "--retention_days", "0", "--database.conninfo", privacy)
    assert not stack.sql("SELECT FROM draftmill.job WHERE source = 'faded' AND payload IS NOT NULL")
    stack.sql(
        "UPDATE draftmill.job_key SET meaning_sha = NULL WHERE job_no IN"
        " (SELECT job_no FROM draftmill.job WHERE id = 'old')"
    )
    for m in named, unnamed:
        assert m.rows(row("old"), row("new", **OTHER), batch="2") == {}
        assert m.rows(row("old", fee="84.50"), batch="2") == {}
    assert named.rows(row("old", fee="8450"), row("new", fee="8450"), batch="2") == dict(updated=2)
