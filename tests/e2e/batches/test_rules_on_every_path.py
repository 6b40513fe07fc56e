"""Each rule holds however a job comes in, and wherever its text comes from.

There is one mailing for each rule and way in, with one id for each kind of text. A rule is a
generator that yields whenever workers should run, so that all mailings share those runs."""

import itertools
import json

import pytest
import reviews
import verify
import yaml
from emails import PROFILE, Emails, address
from jobs import QUICK_GROUP, QUICK_MODEL, drain_unless_paused, send
from patience import avoid_midnight
from stack import TOPICS, Stack, own_config, replace_in

WAYS = ["file", "message", "topic", "rerun"]
KINDS = ["generated", "supplied", "standard", "kept"]
PAST_DAY = "2020-01-01"

# The state of the id's newest job, and its number of emails once every review has been approved.
EXPECTED = {
    "no_rule": ("released", 1),
    "hold": ("held", 0),
    "pause": ("parked", 0),
    "cancel": ("canceled", 0),
    "rejection": ("needs_review", 1),
    "erasure": ("erased", 0),
    "past_day": ("held", 0),
    "one_output": ("released", 1),
}
MAPPED = [f"{rule}-topic" for rule in EXPECTED]

# The cells that differ on purpose: their rules, ways and kinds, and what is expected instead.
CORRECTIONS = ["file", "message", "topic"]
ON_PURPOSE = [
    # A correction leaves a text in review, and only a rerun takes it through the loop again.
    (["no_rule"], CORRECTIONS, ["kept"], ("needs_review", 1)),
    (["hold"], CORRECTIONS, ["kept"], ("needs_review", 0)),
    (["past_day"], ["file", "message"], ["kept"], ("needs_review", 0)),
    # An event has no day of its own.
    (["past_day"], ["topic"], ["kept"], ("needs_review", 1)),
    (["past_day"], ["topic"], KINDS, ("released", 1)),
    # A topic goes on after a cancellation, in the day's next batch.
    (["cancel"], ["topic"], KINDS, ("released", 1)),
    # Neither an event nor a rerun can ask for another revision of a settled job.
    (["rejection"], ["topic", "rerun"], KINDS, ("rejected", 0)),
    # A mapping has ids of its own, so it adds one email to that of the campaign.
    (["one_output"], ["topic"], KINDS, ("released", 2)),
]


def no_rule(case):
    yield case.prepare()
    yield case.arrive()


def hold(case):
    case.change(hold=True)
    yield from no_rule(case)


def pause(case):
    yield case.prepare()
    case.arrive()
    yield case.change_batches("pause")


def cancel(case):
    yield case.prepare()
    case.arrive()
    yield case.change_batches("cancel")


def rejection(case):
    yield case.prepare(KINDS)
    yield case.decide("reject")
    yield case.arrive(revision=10)


def erasure(case):
    yield case.prepare(KINDS)
    yield case.erase()
    yield case.arrive(revision=10)


def past_day(case):
    case.day = PAST_DAY
    yield from no_rule(case)


def one_output(case):
    """Another way has released the id, and its data then changes twice."""
    yield case.deliver("message" if case.way == "file" else "file", KINDS)
    yield case.arrive(revision=None, tier="silver")
    yield case.arrive(revision=None, tier="bronze")


class Case(Emails):
    def __init__(self, stack, rule, way):
        self.way, self.day = way, None
        super().__init__(
            stack,
            f"{rule}-{way}",
            input={"id": "id", "revision": "revision", "draft": {"body": "draft"}},
            variables=PROFILE["variables"] | {"note": {"type": "string", "optional": True}},
            template={"subject": "Your invoice", "body": "{{body}}\n\nAcme Billing"},
            standard_text={
                "when": [{"variable": "note", "empty": True}],
                "draft": {"body": "Dear {{customer}},\n\nYour invoice is due."},
            },
        )

    def id(self, kind):
        return f"{self.name}-{kind}"

    def batch_of(self, kind):
        """A rerun keeps either all texts of a batch or none, so that way needs two."""
        return f"{self.name}-kept" if (self.way, kind) == ("rerun", "kept") else self.name

    def deliver(self, way, kinds, revision=None, tier="basic"):
        for batch, own in itertools.groupby(kinds, self.batch_of):
            rows = [
                {
                    "id": self.id(kind),
                    "revision": revision,
                    "draft": "Please pay your invoice." if kind == "supplied" else None,
                    "customer": "Dana Miller",
                    "email": address(self.name),
                    "note": None if kind == "standard" else "Asks for more time",
                    "tier": tier,
                }
                for kind in own
            ]
            if way == "message":
                send(self.stack, *(self.message(row, batch) for row in rows))
            elif way == "topic":
                for row in rows:
                    self.stack.produce(self.name, json.dumps(row), key=row["id"])
            else:
                self.submit(*rows, batch=batch, options=["--today", self.day] if self.day else [])

    def message(self, row, batch):
        return {
            "id": row["id"],
            "revision": row["revision"],
            "profile": self.name,
            "batch": batch,
            "submission_day": self.day,
            "draft": row["draft"] and {"body": row["draft"]},
            "variables": {name: row[name] for name in self.profile["variables"]},
        }

    def prepare(self, kinds=("kept",)):
        """A kept text and a rerun need an earlier job. High stakes keep that one pending."""
        self.deliver(self.way, KINDS if self.way == "rerun" else kinds, tier="gold")

    def arrive(self, revision=1, tier="basic"):
        if self.way != "rerun":
            return self.deliver(self.way, KINDS, revision, tier)
        self.change(stakes_rules=None)
        self.run("rerun", "--batch", self.batch_of("kept"))
        self.run("rerun", "--batch", self.batch_of("generated"), "--from-scratch")

    def select(self, query):
        return self.stack.sql(query + " WHERE profile = %s", [self.name])

    def change_batches(self, verb):
        for (batch,) in self.select("SELECT DISTINCT batch FROM draftmill.job"):
            self.run("batch", verb, batch)

    def decide(self, verdict):
        for review in self.select(
            "SELECT job_no, draft_sha256, text, fields FROM draftmill.v_review"
        ):
            assert reviews.decide(self.stack, reviews.Review(*review), verdict).state == "pending"

    def erase(self):
        self.stack.sql("SELECT draftmill.erase(%s)", [address(self.name)])


def newest(stack, column):
    return dict(
        stack.sql(
            f"SELECT j.id, {column} FROM draftmill.job j JOIN draftmill.v_job_state s USING"
            " (job_no) LEFT JOIN draftmill.draft d ON (d.job_no, draft_no) = (j.job_no, 0)"
            " ORDER BY j.revision"
        )
    )


@pytest.fixture(scope="module")
def stack():
    avoid_midnight()
    since = "2020-01-01T00:00:00Z"
    mappings = {
        f"mapping-{n}": {"topic": name, "profile": name, "follow": True, "since": since}
        for n, name in enumerate(MAPPED)
    }
    with Stack(topics=TOPICS | dict.fromkeys(MAPPED, 1)) as started:
        started.config = own_config(started.folder)
        replace_in(
            started.config, "\nkafka:\n", "\n" + yaml.dump({"kafka": {"mappings": mappings}})
        )
        started.settings.update(QUICK_GROUP)
        started.create_database()
        started.start_broker()
        started.start_model(shares="clean=1", **QUICK_MODEL)
        yield started


@pytest.fixture(scope="module")
def results(stack):
    cases = [(rule, Case(stack, rule, way)) for rule in EXPECTED for way in WAYS]
    for _ in itertools.zip_longest(*(globals()[rule](case) for rule, case in cases)):
        drain_unless_paused(stack, ["draftmill.jobs", *MAPPED])
    states = newest(stack, "CASE WHEN salt IS NULL THEN 'erased' ELSE s.state END")
    for _, case in cases:
        case.decide("approve")
    drain_unless_paused(stack, ["draftmill.jobs", *MAPPED])
    verify.with_command(stack, "--results")
    emails = stack.sql("SELECT id FROM draftmill.email JOIN draftmill.job USING (job_no)")
    return {id: (state, emails.count((id,))) for id, state in states.items()}


def expected(rule, way, kind):
    for rules, ways, kinds, result in ON_PURPOSE:
        if rule in rules and way in ways and kind in kinds:
            return result
    return EXPECTED[rule]


@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize("rule", EXPECTED)
def test_the_rule_holds_for_each_kind_of_text(results, rule, way):
    found = {kind: results.get(f"{rule}-{way}-{kind}") for kind in KINDS}
    assert found == {kind: expected(rule, way, kind) for kind in KINDS}


@pytest.mark.parametrize("way", WAYS)
def test_each_text_is_of_its_kind(stack, results, way):
    origins = newest(stack, "origin")
    assert [origins[f"no_rule-{way}-{kind}"] for kind in KINDS] == KINDS
