"""What a batch does to the open reviews of earlier ones, under `once_per: batch`."""

import pathlib

import pytest
import reviews
from golden import golden
from invoices import (
    HEADER,
    REFUSED,
    UNFINISHED,
    Mailing,
    decide,
    mailing_stack,
    only,
    row,
    said,
    working,
)
from jobs import drain, send
from seeds import seeded
from stack import wait_until
from ui import WebUI, row_counts

COUNTS = "canceled_earlier", "earlier_reviews"
EMAIL = dict(
    fields=["subject", "body"],
    send={"from": "billing@acme.example", "to": "customer@example.com"},
)


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


def monthly(stack, name, **keys):
    return Mailing(stack, name, once_per="batch", **EMAIL, **keys)


def in_review(*ids):
    return [row(id, review=True) for id in ids]


def paid(*ids):
    return [row(id, status="Paid") for id in ids]


def open_reviews(m):
    """Maps the month and the id of each open review to what its page says of later batches."""
    found = m.stack.sql(
        (
            "SELECT batch, id, array(SELECT array[split_part(batch, '-', 2), row_state] "
            "FROM draftmill.later_batches(job_no)) FROM draftmill.v_review WHERE profile = %s"
        ),
        [m.name],
        role=reviews.REVIEWER,
    )
    return {(batch.split("-")[1], id): dict(later) for batch, id, later in found}


def test_the_preview_counts_the_reviews_and_their_pages_name_the_later_batch(stack):
    m = monthly(stack, "pages")
    ids = ["paid", "owes", "invalid", "absent"]
    m.submit("dec", in_review(*ids))
    drain(stack)
    links = [f"/review/{reviews.review_of(stack, id).job_no}" for id in ids]
    january = [*paid("paid"), row("owes", "Solo"), row("invalid", customer="")]
    golden(said(m.say("jan", january, "--dry-run", status=REFUSED)))

    with WebUI(stack, operators=["olga"]) as ui:
        olga, tom = ui.person("olga"), ui.person("tom")
        upload = olga.upload(HEADER + "".join(january), profile=m.name, name=m.batch("jan"))
        preview = olga.follow(upload)
        assert not tom.get(links[0]).texts_of(".notice")
        result = olga.follow(olga.post("/new-batch/start", preview, budget="5"))
        for page in preview, result:
            assert only(row_counts(page), *COUNTS) == dict(canceled_earlier=1, earlier_reviews=3)
        for link in links:
            golden(tom.get(link).text_of(".notice"))


def test_a_review_is_canceled_while_it_is_decided_revised_rerun_or_corrected(stack):
    m = monthly(stack, "busy")
    ids = ["approved", "revised", "rerun", "corrected"]
    m.submit("nov", in_review("rerun"))
    m.submit("dec", in_review("approved", "revised", "corrected", "wanted"))
    drain(stack)
    m.run("batch", "pause", m.batch("dec"))
    decide(stack, "revised", "revise", note="Make it shorter.")
    worker = stack.start_worker()
    wait_until(lambda: stack.sql("SELECT FROM draftmill.job WHERE id = 'revised' AND round = 1"))
    assert worker.terminate() == 0
    m.run("batch", "resume", m.batch("dec"))
    m.run("rerun", "--batch", m.batch("nov"), "--from-scratch")
    m.submit("dec-corrections", [row("corrected", "Solo")])
    decide(stack, "approved", "approve")
    decide(stack, "wanted", "approve")

    assert only(m.submit("jan", paid(*ids)), *COUNTS) == dict(canceled_earlier=4, earlier_reviews=1)
    assert only(m.submit("jan", paid(*ids)), *COUNTS) == dict(earlier_reviews=1)
    drain(stack)
    assert not open_reviews(m)
    emails = (
        "SELECT id FROM draftmill.email JOIN draftmill.job j USING (job_no) WHERE j.profile = %s"
    )
    assert stack.sql(emails, [m.name]) == [("wanted",)]


def test_other_campaigns_and_unrelated_profiles_are_left_alone(stack):
    own, loose = monthly(stack, "own"), monthly(stack, "loose", campaign=None)
    for m in own, loose:
        m.submit("dec", in_review("shared"))
    drain(stack)
    for other in monthly(stack, "other"), monthly(stack, "stranger", campaign=None):
        assert not only(other.submit("jan", paid("shared")), *COUNTS)
    assert open_reviews(own) == open_reviews(loose) == {("dec", "shared"): {}}
    for m in monthly(stack, "renamed", campaign="own"), loose:
        assert m.submit("jan", paid("shared"))["canceled_earlier"] == 1


def test_a_batch_of_messages_takes_its_place_in_the_order(stack):
    m = monthly(stack, "topic")
    variables = dict(customer="Baker", plan="Team", reference="R-1", segment="churn-risk")
    send(stack, dict(id="message", profile=m.name, batch=m.batch("dec"), variables=variables))
    drain(stack)
    assert m.submit("jan", paid("message"))["canceled_earlier"] == 1


def test_a_review_whose_row_was_corrected_on_a_later_day_remains(stack):
    m = monthly(stack, "days", hold=True)
    m.submit("dec", in_review("old", "fresh"), "--today 2025-12-01")
    m.submit("dec", [row("fresh", "Solo", review=True)], "--today 2026-01-05")
    drain(stack)
    m.submit("jan", paid("old", "fresh"), "--today 2026-01-01")
    assert open_reviews(m) == {("dec", "fresh"): {"jan": "filtered"}}
    m.run("batch", "cancel", m.batch("jan"))
    assert open_reviews(m) == {("dec", "fresh"): {}}


def test_a_skipped_row_does_not_hide_that_the_later_batch_wrote_its_id(stack):
    m = monthly(stack, "both")
    ids = ["doubled", "spoiled"]
    m.submit("dec", in_review(*ids))
    m.submit("jan", [row("doubled"), row("doubled", "Solo"), row("spoiled")], status=REFUSED)
    drain(stack)
    m.submit("jan-corrections", [row("spoiled", customer="")], status=REFUSED)
    assert open_reviews(m) == {
        ("dec", "doubled"): {"jan": "written"},
        ("dec", "spoiled"): {"jan": "invalid"},  # The invalid row has stopped January's email.
        ("jan", "doubled"): {},
    }


def migrate_again(stack):
    migration = pathlib.Path(__file__).parents[3] / "sql/migrations/0036_campaign_batches.sql"
    stack.sql(
        "SET LOCAL ROLE draftmill_owner; SET LOCAL search_path = draftmill; "
        f"DROP TABLE campaign_batch; {migration.read_text()}"
    )


def test_an_upgrade_orders_the_existing_batches(stack):
    m = monthly(stack, "upgrade")
    for batch, id in ("dec", "x"), ("jan", "y"), ("dec-corrections", "z"):
        m.submit(batch, in_review(id))
        drain(stack)
    migrate_again(stack)
    m.submit("jan", paid("x"))
    assert open_reviews(m) == {("jan", "y"): {}, ("dec", "z"): {"jan": "absent"}}


def test_an_upgrade_finds_a_parked_campaign_in_another_ones_batch(stack):
    first, second = monthly(stack, "sharing"), monthly(stack, "joining")
    second.batch = first.batch
    first.submit("dec", in_review("x"))
    drain(stack)
    first.run("batch", "pause", first.batch("dec"))
    second.submit("dec", in_review("y"))
    with working(stack):
        wait_until(lambda: stack.sql("SELECT FROM draftmill.job WHERE profile = 'joining'"))
        migrate_again(stack)
        first.run("batch", "resume", first.batch("dec"))
    assert second.submit("jan", paid("y"))["canceled_earlier"] == 1
    drain(stack)


class Model:
    """The rule, for a campaign in which every job needs review, and each month has one day."""

    def __init__(self):
        self.ranks, self.rows, self.open = {}, {}, set()
        self.canceled_on = {}

    def submit(self, month, day, rows):
        """Returns how many earlier reviews are canceled, and how many remain."""
        rank = self.ranks.setdefault(month, (day, len(self.ranks)))
        for id, state in rows.items():
            self.rows[month, id] = state
            if state == "written" and self.canceled_on.get((month, id), day) > day:
                pass  # Old data does not bring back what a later day has canceled.
            elif state == "written":
                self.open.add((month, id))
            else:
                self.open.discard((month, id))
        earlier = {(other, id) for other, id in self.open if self.ranks[other] < rank}
        canceled = {(other, id) for other, id in earlier if rows.get(id) == "filtered"}
        self.open -= canceled
        self.canceled_on.update(dict.fromkeys(canceled, day))
        return [len(canceled), len(earlier - canceled)]

    def page(self, month, id):
        order = sorted(self.ranks, key=self.ranks.get)
        later = order[order.index(month) + 1 :]
        with_id = [other for other in later if (other, id) in self.rows]
        return {other: self.rows.get((other, id), "absent") for other in later[-1:] + with_id[-1:]}


@pytest.fixture
def worker(stack):
    with working(stack):
        yield


def wait_for_reviews(stack):
    wait_until(lambda: not stack.sql(UNFINISHED, ["random-%"]))
    reviews.wait_settled(stack)


def test_random_months_corrections_and_reruns_agree_with_a_model(stack, worker):
    rng, model, m = seeded(), Model(), monthly(stack, "random", hold=True)
    # The second month is a backfill, and the third has the same day as the first.
    days = dict(m0="2026-03-02", m1="2026-03-01", m2="2026-03-02", m3="2026-03-03")
    cells = dict(written={}, filtered=dict(status="Paid"), invalid=dict(customer=""))

    for step in range(10):
        batches = stack.sql(
            "SELECT DISTINCT batch FROM draftmill.v_review WHERE profile = 'random' ORDER BY 1"
        )
        if batches and rng.random() < 0.4:
            options = rng.choice([[], ["--from-scratch"]])
            m.run("rerun", "--batch", *rng.choice(batches), *options)
            wait_for_reviews(stack)
        month = f"m{step}" if step < len(days) else rng.choice(list(days))
        batch = month + rng.choice(["", "-corrections"]) if month in model.ranks else month
        states = dict(zip(rng.sample("abcdef", 4), rng.choices(list(cells), [3, 2, 1], k=4)))
        rows = [
            row(id, f"Plan {'ABCDEFGHIJ'[step]}", review=True, **cells[state])
            for id, state in states.items()
        ]

        expected = model.submit(month, days[month], states)
        for option in "--dry-run", "":
            counts = m.submit(batch, rows, f"--today {days[month]} {option}", status=None)
            assert [counts.get(name, 0) for name in COUNTS] == expected, (step, batch, states)
        wait_for_reviews(stack)
        assert open_reviews(m) == {review: model.page(*review) for review in model.open}
