"""Checks each cell of the tables in config/manual/ids.md against the program.

Each cell has its own id. All ids are brought into their states together, and then come again."""

import collections
import re

import pytest
from gateway import Gateway
from invoices import REFUSED, UNFINISHED, Mailing, decide
from jobs import QUICK_GROUP, QUICK_MODEL, n_left, send
from manuals import ROOT
from patience import BACKING_OFF, wait_until
from reviews import review_of, wait_settled
from stack import HELD_MS, Stack, own_config

HEADER = "id,status,customer,plan,reference,segment,email\n"
# The ways in which an id comes again, for each column of the tables.
WAYS = {
    "Unchanged row": ["unchanged"],
    "Changed row": ["changed"],
    "Absent row": ["absent", "filtered", "invalid"],
    "Newer message": ["newer"],
    "`--again`": ["again"],
}
VERDICTS = {
    "On hold, approved": "approve",
    "On hold, edited": "edit",
    "Released, approved": "approve",
    "Released, edited": "edit",
    "Rejected": "reject",
}
REQUEST_FAILED = "In review as `request_failed`"
HIGH_STAKES = ["In review", "Canceled", *VERDICTS]
# What v_job_state must say about each row of the tables, before the id comes again.
STATES = {
    "None": None,
    "Running": "running",
    "In review": "needs_review",
    REQUEST_FAILED: "needs_review",
    "On hold": "held",
    "On hold, approved": "held",
    "On hold, edited": "held",
    "Released": "released",
    "Released, approved": "released",
    "Released, edited": "released",
    "Rejected": "rejected",
    "Withdrawn": "withdrawn",
    "Failed": "failed",
    "Canceled": "canceled",
    "Erased": "withdrawn",
}

Case = collections.namedtuple("Case", "id once_per state way expected")
Job = collections.namedtuple("Job", "state reason is_replaced is_retry")


def read_rows(once_per):
    section = (ROOT / "config/manual/ids.md").read_text().split(f"\n## Once per {once_per}\n")[1]
    lines = re.findall(r"^\| (.*) \|$", section.split("\n#")[0].replace("**", ""), re.M)
    (_, *columns), *rows = (line.split(" | ") for line in lines)
    assert columns == list(WAYS)
    return {state: cells for state, *cells in rows}


def read_table(once_per):
    """Yields the state, the way and the result for each cell, and for the other messages."""
    columns = list(WAYS)
    rows = read_rows("campaign") | read_rows(once_per)  # The second table has only what differs.
    assert list(rows) == list(STATES)
    for state, cells in rows.items():
        for column, cell in zip(columns, cells, strict=True):
            yield from ((state, way, cell) for way in WAYS[column])
        keeps_approval = state in ("On hold, approved", "On hold, edited")
        newer = cells[columns.index("Newer message")]
        yield state, "renumbered", "Replaced" if keeps_approval else newer
        if state != "None":
            yield state, "duplicate", "Nothing"
            yield state, "conflict", "Nothing" if state == "Erased" else "Nothing + conflict"


def variables(case, is_changed=False):
    return {
        "customer": "Baker",
        "plan": "Business" if is_changed else "Team",
        "reference": f"R-{case.id}",
        "segment": "churn-risk" if case.state in HIGH_STAKES and not is_changed else "new",
        "email": "erased@example.com" if case.state == "Erased" else "baker@example.com",
    }


def row(case, way="unchanged"):
    values = variables(case, way == "changed") | ({"customer": ""} if way == "invalid" else {})
    return ",".join([case.id, "Paid" if way == "filtered" else "Open", *values.values()]) + "\n"


class Campaign(Mailing):
    def __init__(self, stack, name, cases):
        super().__init__(stack, name, once_per=cases[0].once_per)
        self.cases = cases

    def submit_states(self, batch, states, options="", way="unchanged"):
        rows = [row(case, way) for case in self.cases if case.state in states]
        self.say(batch, rows, options, header=HEADER)

    def submit_ways(self, batch, ways, options="", status=0):
        rows = [row(case, case.way) for case in self.cases if case.way in ways]
        self.say(batch, rows, options, status, header=HEADER)

    def send_messages(self):
        messages = [
            {
                "id": case.id,
                "profile": self.name,
                "revision": 10 if case.way in ("newer", "renumbered") else 0,
                "variables": variables(case, is_changed=case.way in ("newer", "conflict")),
            }
            for case in self.cases
            if case.way in ("newer", "renumbered", "duplicate", "conflict")
        ]
        send(self.stack, *messages)


def wait_read(stack):
    n_records = len(stack.consume("draftmill.jobs"))
    read = "SELECT sum(next_offset) FROM draftmill.intake_offset WHERE topic = 'draftmill.jobs'"
    wait_until(lambda: stack.sql(read) == [(n_records,)], every_s=BACKING_OFF)


def wait_idle(stack):
    wait_until(lambda: not stack.sql(UNFINISHED, ["%"]) and not n_left(stack), every_s=BACKING_OFF)
    wait_settled(stack)


def jobs_by_id(stack):
    found = collections.defaultdict(list)
    for id, *facts in stack.sql(
        "SELECT id, public_state, reason, state = 'replaced',"
        " draftmill.is_retry(draftmill.delivery_key(source, id, 0), revision)"
        " FROM draftmill.v_job_state ORDER BY revision"
    ):
        found[id].append(Job(*facts))
    return found


def prepare(stack, campaigns, cases):
    """Brings each id into its state, and leaves the model's calls hanging."""

    def ids(state):
        return [case.id for case in cases if case.state == state]

    failing = re.compile("|".join(ids(REQUEST_FAILED)).encode())
    stack.gateway.refuse = lambda body, is_probe: 400 if failing.search(body) else None
    # A job whose draft PostgreSQL rejects is poison.
    stack.sql(
        "ALTER TABLE draftmill.draft ADD CONSTRAINT poison CHECK (1 / (body !~ %s)::int = 1)",
        ["|".join(ids("Failed"))],
    )
    held = {state for state in STATES if STATES[state] == "held"}
    for campaign in campaigns:
        campaign.submit_states("first", set(STATES) - held - {"None", "Running"})
        campaign.submit_states("held", held, "--hold")
    wait_idle(stack)
    stack.gateway.refuse = lambda body, is_probe: None
    stack.sql("ALTER TABLE draftmill.draft DROP CONSTRAINT poison")

    for state, verdict in VERDICTS.items():
        for id in ids(state):
            edit = {"text": review_of(stack, id).text + "\nThank you."} if verdict == "edit" else {}
            decide(stack, id, verdict, **edit)
    withdraw = "SELECT draftmill.withdraw(job_no) FROM draftmill.job WHERE id = ANY(%s)"
    stack.sql(withdraw, [ids("Withdrawn")])
    stack.sql("SELECT draftmill.erase('erased@example.com')")
    for campaign in campaigns:
        campaign.submit_states("first", ["Canceled"], way="filtered")
    wait_idle(stack)

    stack.model.control(latency_ms=HELD_MS)
    for campaign in campaigns:
        campaign.submit_states("running", ["Running"])
    wait_read(stack)


def result(case, jobs):
    """Says in the manual's words what has become of an id, which now has these jobs."""
    before = STATES[case.state]
    old, added = (jobs[0], jobs[1:]) if before else (None, jobs)
    if not added:
        undisturbed = "released" if before == "running" else before
        return "Nothing" if not old or old.state == undisturbed else old.state.capitalize()

    (new,) = added
    action = "New job"
    if before in ("running", "needs_review", "held") and old.is_replaced:
        action = "Retried" if new.is_retry else "Replaced"
    if new.reason in ("sent_to_review", "needs_approval"):
        return f"{action} + review"
    if before == "held":
        has_passed = new.state == "held"
    elif case.state in HIGH_STAKES and case.way not in ("changed", "newer"):
        has_passed = new.reason == "high_stakes"
    else:
        has_passed = new.state == "released"
    return action if has_passed else f"{action}, but {new}"


@pytest.fixture
def stack():
    with Stack() as stack:
        stack.config = own_config(stack.folder)
        stack.settings.update(QUICK_GROUP, TEST_SPEEDUP="100")
        stack.create_database()
        stack.start_broker()
        stack.start_model(shares="clean=1", **QUICK_MODEL)
        with Gateway(stack.model.url) as stack.gateway:
            yield stack


def test_each_cell_says_what_the_program_does(stack):
    cases, present, absent = [], [], []
    for once_per in "campaign", "change":
        cells = enumerate(read_table(once_per))
        own = [Case(f"{once_per}-{n:03}", once_per, *cell) for n, cell in cells]
        cases += own
        # `--complete` covers a whole campaign, so the absent rows need their own.
        present.append(Campaign(stack, once_per, [c for c in own if c.way != "absent"]))
        absent.append(Campaign(stack, f"{once_per}-absent", [c for c in own if c.way == "absent"]))
    url = f"{stack.gateway.url}/v1"
    worker = stack.start_worker(env={"DRAFTMILL_PROVIDERS_OPENAI_BASE_URL": url})

    prepare(stack, present + absent, cases)
    states = {id: job.state for id, (job,) in jobs_by_id(stack).items()}
    assert states == {case.id: STATES[case.state] for case in cases if case.state != "None"}

    for campaign in present:
        campaign.submit_ways(
            "later", ["unchanged", "changed", "filtered", "invalid"], status=REFUSED
        )
        campaign.submit_ways("again", ["again"], "--again")
        campaign.send_messages()
    for campaign in absent:
        campaign.submit_ways("later", [], "--complete --allow-empty")
    wait_read(stack)
    stack.model.control(latency_ms=-1)
    wait_idle(stack)
    assert worker.terminate() == 0

    jobs = jobs_by_id(stack)
    dead_letters = dict(stack.sql("SELECT id, ' + ' || reason FROM draftmill.dead_letter"))
    found = {case: result(case, jobs[case.id]) + dead_letters.get(case.id, "") for case in cases}
    wrong = [f"{case}: {found[case]}" for case in cases if found[case] != case.expected]
    assert not wrong, "\n".join(wrong)
