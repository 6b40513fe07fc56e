"""A mailing of invoice reminders, for the tests of what a row does to the jobs of its id."""

import contextlib
import json
import pathlib
import re

import reviews
import verify
from golden import without_progress
from jobs import drain, n_left, started_stack
from stack import BACKING_OFF, HELD_MS, own_config, wait_until

OPERATOR = "draftmill_operator"
USAGE, REFUSED, AGAIN = 64, 65, 75
# What TONIGHT does to the pending jobs of LAST_NIGHT in e2e/input/test_row_corrections.py, as
# counts of `submit`.
PENDING = dict(
    unchanged=1, replacing=1, canceled_filtered=1, canceled_invalid=1, canceled_absent=1, canceled=3
)
HEADER = "id,customer,plan,reference,segment,status\n"
UNFINISHED = "SELECT FROM draftmill.v_batch_wait WHERE batch LIKE %s"
INPUT = """
input:
  id: id
  filter:
    - {column: status, one_of: [Open]}
stakes_rules:
  - {variable: segment, one_of: [churn-risk], stakes: high}
"""


def row(id, plan="Team", status="Open", review=False, customer="Baker"):
    """Returns a line of the export. An empty customer makes it invalid."""
    return f"{id},{customer},{plan},R-{id},{'churn-risk' if review else 'new'},{status}\n"


@contextlib.contextmanager
def mailing_stack():
    """Yields a stack with its own profiles. Afterward, it runs what is left and verifies all."""
    with started_stack() as stack:
        stack.config = own_config(stack.folder)
        yield stack
        drain(stack)
        verify.with_command(stack, "--results")
        if not stack.sql("TABLE draftmill.erasure"):  # This verifier needs the messages.
            verify.everything(stack, lost=True)


@contextlib.contextmanager
def working(stack):
    """Runs a worker during the block, and until no job is left."""
    worker = stack.start_worker()
    wait_until(lambda: stack.sql("SELECT FROM draftmill.v_worker"))
    yield
    wait_until(lambda: not stack.sql(UNFINISHED, ["%"]) and not n_left(stack), every_s=BACKING_OFF)
    assert worker.terminate() == 0


def settle(stack):
    """Runs what other tests have left."""
    if stack.sql(UNFINISHED, ["%"]):
        drain(stack)


def only(counts, *keys):
    return {key: counts[key] for key in keys if counts.get(key)}


def said(done):
    """The output without the costs, which depend on other tests."""
    lines = (without_progress(done.stderr) + done.stdout).splitlines()
    costs = ("cost:", "estimate:", "warning:")
    return "\n".join(line for line in lines if not line.startswith(costs))


def decide(stack, id, verdict, **more):
    answer = reviews.decide(stack, reviews.review_of(stack, id), verdict, **more)
    assert answer.state == "pending"


@contextlib.contextmanager
def calls_in_flight(stack, n):
    """Runs a worker whose first `n` calls are open during the block, and then lets it finish."""
    before = stack.model.stats()["requests"]
    stack.model.control(latency_ms=HELD_MS)
    with working(stack):
        try:
            wait_until(lambda: stack.model.stats()["requests"] >= before + n)
            yield
        finally:
            stack.model.control(latency_ms=-1)


class Mailing:
    """A profile with the given name, which is also its campaign unless `keys` say otherwise."""

    def __init__(self, stack, name, **keys):
        self.stack, self.name = stack, name
        self.write_profile(**keys)

    def write_profile(self, **keys):
        profiles = pathlib.Path(self.stack.config).parent / "profiles"
        text = (profiles / "customer-letter.yaml").read_text()
        text = re.sub(r"(?m)^undo_seconds: .*$", "undo_seconds: 0", text) + INPUT
        for key, value in {"campaign": self.name, **keys}.items():
            text += "" if value is None else f"{key}: {json.dumps(value)}\n"
        (profiles / f"{self.name}.new").write_text(text)
        (profiles / f"{self.name}.new").rename(profiles / f"{self.name}.yaml")

    def run(self, *words, input=None, status=0):
        done = self.stack.draftmill(
            *words,
            input=input,
            env={"DRAFTMILL_DATABASE_CONNINFO": self.stack.conninfo_of(OPERATOR)},
            check=False,
        )
        assert status in (done.returncode, None), done.stderr + done.stdout
        return done

    def batch(self, name):
        return f"{self.name}-{name}"

    def words(self, batch, options):
        chosen = ["--batch", self.batch(batch)] if batch else []
        return ["submit", "--profile", self.name, *chosen, *options.split(), "--format=csv", "-"]

    def say(self, batch, rows, options="", status=0, header=HEADER):
        """Submits the rows, and returns the completed process."""
        return self.run(*self.words(batch, options), input=header + "".join(rows), status=status)

    def submit(self, batch, rows, options="", status=0):
        """Submits the rows, and returns the counts that are not zero."""
        counts = json.loads(self.say(batch, rows, f"--json {options}", status).stdout)
        return {key: value for key, value in counts.items() if value}

    def release(self, batch):
        with working(self.stack):
            wait_until(
                lambda: not self.stack.sql(UNFINISHED, [self.batch(batch)]), every_s=BACKING_OFF
            )
            self.run("batch", "release", self.batch(batch))

    def jobs(self):
        return self.stack.sql(
            (
                "SELECT id, revision, substr(batch, length(profile) + 2), held FROM draftmill.job "
                "WHERE profile = %s AND round = 0 ORDER BY 1, 2, 3"
            ),
            [self.name],
        )

    def emails(self):
        """Returns what a sender would send: the id and the plan of each delivery key."""
        events = [json.loads(record.value) for record in self.stack.consume("draftmill.results")]
        sent = {
            event["delivery_key"]: (event["job"]["id"], event["variables"]["plan"])
            for event in events
            if "delivery_key" in event and event["profile"]["name"] == self.name
        }
        return sorted(sent.values())
