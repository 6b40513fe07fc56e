"""Under `once_per: change`, a later night retries an unchanged row whose request has failed."""

import collections
import dataclasses
import json
import pathlib

import pytest
import yaml
from gateway import Gateway
from golden import golden
from invoices import HEADER, INPUT, Mailing, decide, mailing_stack, only, row
from jobs import count, job, send
from patience import wait_until
from reviews import review_of, set_undo_seconds
from seeds import seeded
from ui import WebUI, row_counts

PAUSED = 3
COUNTS = "retried", "failed_requests", "earlier_failed_requests"


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack, Gateway(stack.model.url) as stack.gateway:
        stack.settings["TEST_SPEEDUP"] = "100"
        url = f"{stack.gateway.url}/v1"
        worker = stack.start_worker(env={"DRAFTMILL_PROVIDERS_OPENAI_BASE_URL": url})
        yield stack
        assert worker.terminate() == 0


class Backfill(Mailing):
    """The provider rejects the requests of the ids in `failing`, after `n_answered` calls."""

    def __init__(self, stack, name, failing, n_answered=0, **keys):
        super().__init__(stack, name, once_per="change")
        path = pathlib.Path(stack.config).parent / "profiles" / f"{name}.yaml"
        text = path.read_text().replace(INPUT, "\ninput: {id: id}\n")  # without a filter
        path.write_text(yaml.safe_dump(yaml.safe_load(text) | keys, sort_keys=False))
        self.failing, self.n_answered = failing, n_answered
        stack.gateway.log.clear()
        stack.gateway.refuse = self.refuse

    def refuse(self, body, is_probe):
        is_failing = any(f"R-{id}".encode() in body for id in self.failing)
        return 400 if is_failing and len(self.stack.gateway.log) > self.n_answered else None

    def line(self, id, scenario="clean", **members):
        """Returns a job that names its scenario, which a row of CSV cannot."""
        return job(id, scenario, profile=self.name, **members)

    def night(self, batch, lines, options="--wait", status=0):
        words = [word for word in self.words(batch, options) if word != "--format=csv"]
        text = "".join(json.dumps(line) + "\n" for line in lines)
        return self.run(*words, input=text, status=status)

    def counts(self, batch, lines, options="--wait", status=0):
        done = self.night(batch, lines, f"--json {options}", status)
        return only(json.loads(done.stdout), *COUNTS)

    def states(self):
        query = "SELECT id, state FROM draftmill.v_job_status WHERE source = %s ORDER BY revision"
        return dict(self.stack.sql(query, [self.name]))


def test_the_summary_counts_failed_requests_apart(stack):
    m = Backfill(stack, "summary", ["once", "always"])
    lines = [m.line("once"), m.line("always"), m.line("dear", stakes="high")]
    printed = [m.night("1", lines)]
    m.failing = ["always"]
    printed += [m.night(batch, lines) for batch in "23"]
    golden("\n".join(done.stdout for done in printed))


def test_a_forecast_shows_the_retry_and_does_not_use_it_up(stack):
    m = Backfill(stack, "forecast", ["shown"])
    m.submit("1", [row("shown")], "--wait")
    assert m.submit("2", [row("shown")], "--dry-run")["forecast"]["jobs"] == 1
    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        preview = olga.follow(olga.upload(HEADER + row("shown"), profile=m.name))
        assert row_counts(preview) == dict(retried=1)
    assert m.submit("2", [row("shown")], "--wait")["retried"] == 1


def test_a_retry_keeps_the_draft_and_the_hold(stack):
    m = Backfill(stack, "kept", ["drafted"], n_answered=1)
    lines = [m.line("drafted")]
    assert m.counts("1", lines, "--wait --hold") == dict(failed_requests=1)
    m.failing, n_calls = [], len(stack.gateway.log)
    assert m.counts("2", lines) == dict(retried=1)
    assert m.states() == dict(drafted="held") and len(stack.gateway.log) == n_calls + 1
    assert count(stack, "v_trail WHERE id = 'drafted' AND origin = 'kept' AND is_final") == 1


def test_a_retry_respects_pauses_and_budgets(stack):
    m = Backfill(stack, "budget", ["costly"])
    lines = [m.line("costly")]
    m.night("1", lines, "--wait --budget 5")
    m.failing = []
    m.run("batch", "pause", m.batch("1"))
    assert m.counts("2", lines) == dict(earlier_failed_requests=1)
    m.run("batch", "resume", m.batch("1"))
    assert m.counts("2", lines) == dict(earlier_failed_requests=1)
    assert m.counts("unlimited", lines, "--hold") == {}

    n_calls = len(stack.gateway.log)
    assert m.counts("3", lines, "--wait --budget 0.000001", PAUSED) == dict(retried=1)
    assert len(stack.gateway.log) == n_calls
    m.run("batch", "budget", m.batch("3"), "5")
    wait_until(lambda: m.states() == dict(costly="released"))


def test_an_open_objection_stays_with_its_reviewer(stack):
    m = Backfill(stack, "objection", ["disputed"], n_answered=3)
    lines = [m.line("disputed", "false_alarm")]
    m.night("1", lines)
    assert m.counts("2", lines) == dict(earlier_failed_requests=1)


def test_a_draft_with_a_serious_issue_stays_with_its_reviewer(stack):
    m = Backfill(stack, "serious", ["flagged"], n_answered=2)
    assert m.counts("1", [m.line("flagged", "tone")]) == dict(failed_requests=1)
    m.failing = []
    assert m.counts("2", [m.line("flagged", "tone")]) == dict(earlier_failed_requests=1)

    # A new private value keeps the draft, and with it the issue.
    lines = [m.line("flagged", "tone", variables={"email": "baker@example.com"})]
    assert m.counts("3", lines) == dict(failed_requests=1)
    assert m.counts("4", lines) == dict(earlier_failed_requests=1)
    m.run("rerun", "--batch", m.batch("3"))
    wait_until(lambda: m.states() == dict(flagged="released"))


SOFT_CHECK = {"checks": [{"type": "forbidden", "terms": ["short guide"], "hard": False}]}
FINDING = json.dumps([{"severity": 5, "message": "The sum is wrong."}])
TOOL = {"tools": [{"name": "sums", "command": ["/bin/echo", FINDING]}]}


@pytest.mark.parametrize(
    "name, scenario, n_answered, keys, is_retried",
    [
        ("minor", "minor", 2, SOFT_CHECK, True),
        ("threshold", "minor", 2, {"severity_threshold": 2}, False),
        ("tool", "clean", 2, TOOL, True),
        ("plain", "tone", 2, {"critique": "text"}, False),
        ("unread", "tone", 3, {}, False),  # The draft before the fix has the best score.
        ("fixed", "tone", 3, {"critique": "text"}, True),
    ],
)
def test_which_issues_prevent_a_retry(stack, name, scenario, n_answered, keys, is_retried):
    m = Backfill(stack, name, [name], n_answered, **keys)
    lines = [m.line(name, scenario)]
    assert m.counts("1", lines) == dict(failed_requests=1)
    assert m.counts("2", lines, "--dry-run").get("retried", 0) == is_retried


def change_critique(stack, monkeypatch, call_no, **members):
    def rewrite(request, response):
        if len(stack.gateway.log) == call_no:
            message = response["choices"][0]["message"]
            critique = json.loads(message["content"])
            if "ratings" in critique:
                critique["ratings"] = dict.fromkeys(critique["ratings"], "ok")
            message["content"] = json.dumps(critique | members)

    monkeypatch.setattr(stack.gateway, "rewrite", rewrite)


def test_a_cleared_issue_does_not_prevent_a_retry(stack, monkeypatch):
    m = Backfill(stack, "cleared", ["cleared"], n_answered=4)
    change_critique(stack, monkeypatch, 4, score=40, verdict="fail")  # so it is asked again
    lines = [m.line("cleared", "false_alarm")]
    assert m.counts("1", lines) == dict(failed_requests=1)
    assert m.counts("2", lines, "--dry-run") == dict(retried=1)


def test_an_issue_of_a_later_draft_counts_if_the_best_draft_has_its_passage(stack, monkeypatch):
    keys = SOFT_CHECK | {"severity_threshold": 4}  # exactly the severity of the issue
    m = Backfill(stack, "later", ["overlooked"], n_answered=4, **keys)
    change_critique(stack, monkeypatch, 2, issues=[], score=95, verdict="pass")
    lines = [m.line("overlooked", "tone")]
    assert m.counts("1", lines) == dict(failed_requests=1)
    assert m.counts("2", lines) == dict(earlier_failed_requests=1)


def test_the_jobs_of_producers_and_people_are_left_alone(stack):
    ids = ["ordinary", "decided", "erased", "numbered", "message"]
    m = Backfill(stack, "others", ids)
    lines = {id: m.line(id, data_subject=id) for id in ids}
    m.night("1", [*(lines[id] for id in ids[:3]), lines["numbered"] | {"revision": 0}])
    ((version,),) = stack.sql(
        "SELECT encode(profile_sha, 'hex') FROM draftmill.profile WHERE name = %s", [m.name]
    )
    send(stack, lines["message"] | {"profile_version": version, "batch": m.batch("1")})
    wait_until(lambda: review_of(stack, "message"))
    set_undo_seconds(stack, 600)
    decide(stack, "decided", "reject")
    set_undo_seconds(stack, None)
    stack.sql("SELECT draftmill.erase('erased')")

    assert m.counts("2", [lines["ordinary"] | {"revision": 0}], "") == {}
    m.night("2", lines.values())
    assert [id for id, revision, *_ in m.jobs() if revision] == ["ordinary"]
    stack.sql("SELECT draftmill.erase('decided')")  # so that nothing waits for the undo period


@pytest.mark.parametrize("batch", "23")
def test_an_interrupted_retry_is_sent_again_and_counts_once(stack, batch):
    m = Backfill(stack, f"lost{batch}", ["lost"], n_answered=1)
    lines = [m.line("lost")]
    m.night("1", lines)
    assert m.counts("2", lines, "--topic draftmill.urgent") == dict(retried=1)  # never read
    stack.sql("UPDATE draftmill.submission SET sent_at = NULL WHERE batch = %s", [m.batch("2")])
    assert m.counts(batch, lines) == dict(failed_requests=1)
    kept = "v_kept JOIN draftmill.job USING (job_no) WHERE plan = 'critique'"
    assert count(stack, f"{kept} AND source = '{m.name}'") == 1
    assert m.counts("4", lines) == dict(earlier_failed_requests=1)


@dataclasses.dataclass
class Row:
    """The rules for one id, without any knowledge of jobs or revisions."""

    plan: str = None
    n_tries: int = 0  # with that plan
    failed_on: int = None  # the night, while its review is open
    was_rejected: bool = False  # so its later texts wait for a review
    unreviewed_plan: str = None  # of the last such text, which is kept if the plan returns

    def submit(self, plan, night, fails):
        """Returns whether the row is retried."""
        if plan != self.plan:
            self.plan, self.n_tries = plan, 0
        elif not self.failed_on or self.n_tries == 2:
            return False
        self.n_tries += 1
        self.failed_on = night if fails and plan != self.unreviewed_plan else None
        if self.was_rejected and not self.failed_on:
            self.unreviewed_plan = plan
        return self.n_tries == 2

    def reject(self):
        self.failed_on, self.was_rejected, self.unreviewed_plan = None, True, None


@pytest.mark.weekly  # a soak of rules that other tests show by example
def test_random_nights_follow_the_rules(stack):
    dice, m = seeded(), Backfill(stack, "random", [])
    ids = [f"r{n}" for n in range(8)]
    rows, plans = collections.defaultdict(Row), dict.fromkeys(ids, "Team")
    for night in range(1, 9):
        plans |= {id: dice.choice(["Team", "Solo"]) for id in dice.sample(ids, 4)}
        m.failing, exported = dice.sample(ids, 4), dice.sample(ids, 7)
        lines = [m.line(id, variables={"plan": plans[id]}) for id in exported]

        n_retried = sum(rows[id].submit(plans[id], night, id in m.failing) for id in exported)
        failed = [id for id, one in rows.items() if one.failed_on]
        n_tonight = sum(rows[id].failed_on == night for id in failed)
        wanted = dict(zip(COUNTS, (n_retried, n_tonight, len(failed) - n_tonight)))
        assert m.counts(night, lines) == only(wanted, *COUNTS)
        assert m.counts(dice.randint(1, night), lines, "") == {}

        if failed and dice.random() < 0.4:
            decide(stack, failed[0], "reject")
            rows[failed[0]].reject()
            wait_until(lambda: m.states()[failed[0]] == "rejected")
