"""What became of the critic's flags, and what people found: real jobs against a ledger of ids."""

import json
import re

import pytest
from dashboard import counts_of, n_listed
from fixes import Month, letter
from golden import golden, lines_with
from invoices import decide, mailing_stack
from patience import avoid_midnight
from planted import sum_all
from stack import ROOT
from ui import WebUI

NOTE = "It is in the <b>contract</b>.\x1b[2J"
FLAGGED = ("changed", "cleared", "overruled", "upheld", "undecided")
N_BINS = 8  # as in overruled_rollups()


class Critic(Month):
    """A batch whose ids say what happens to them, as in `noisy-cleared-3`."""

    SCENARIOS = dict(changed="tone", cleared="false_alarm", failed_check="forbidden", minor="minor")
    SCENARIOS |= dict.fromkeys(("overruled", "upheld", "undecided"), "defiant")

    def write(self, **counts):
        self.ids = {
            kind: [f"{self.name}-{kind}-{no}" for no in range(n)] for kind, n in counts.items()
        }
        self.send(
            *(
                letter(
                    id, self.SCENARIOS.get(kind, "clean"), review=kind in ("approved", "corrected")
                )
                for kind, ids in self.ids.items()
                for id in ids
            )
        )
        return self

    def of(self, *kinds):
        return sorted(id for kind in kinds for id in self.ids.get(kind, []))

    def score(self, id, score, reviewer="Sam"):
        query = "SELECT draftmill.add_score(%s, gen_random_uuid(), %s, %s, 'Read.')"
        assert self.stack.sql(query, [self.numbers()[id], reviewer, score]) == [(True,)]

    def let_people_judge(self):
        for id in reversed(self.of("overruled", "approved")):  # the oldest job last
            self.approve(id, note=f"{id}: {NOTE}")
        for id in self.of("upheld", "corrected"):
            decide(self.stack, id, "reject", note="Wrong.")
        self.stack.sql("SELECT draftmill.start_spot_check(%s)", [self.name])
        for id in self.of("fine", "defective"):
            self.score(id, 5)
        for id in self.of("defective"):
            self.score(id, 2, "Kim")

    def ledger(self):
        return {kind: self.of(kind) for kind in (*FLAGGED, "defective", "failed_check")} | dict(
            critiqued=self.of(*self.ids),
            drafted=self.of(*self.ids),
            flagged=self.of(*FLAGGED),
            read=self.of("fine", "defective"),
            reviewed=self.of("approved", "corrected"),
            corrected=self.of("corrected"),
        )

    def report(self, *words):
        return self.run("report", "--batch", self.name, *words).stdout

    def figures(self):
        """Returns the figures that are not 0, for each critic model."""
        return [
            {
                name: n
                for part in critic.values()
                if isinstance(part, dict) and "whole" in part
                for name, n in ((part["figure"], part["n"]), (part["whole"], part["total"]))
                if n
            }
            for critic in json.loads(self.report("--json"))["critic"]["critics"]
        ]

    def overruling(self):
        issues = json.loads(self.report("--json"))["top_issues"]
        (fact,) = [issue for issue in issues if issue["name"] in ("fact", "ruling")]
        return fact["n_overruled"], fact["overruling_note"]

    def assert_ledger(self, olga):
        ledger = self.ledger()
        assert self.figures() == [{kind: len(ids) for kind, ids in ledger.items() if ids}]
        shown = counts_of(olga.get("/dashboard"))
        for kind, ids in ledger.items():
            if ids:
                (query,) = [one for one in shown if f"figure={kind}&profile={self.name}&" in one]
                listed = re.findall(r'/job\?no=\d+">(.*?)<', olga.get(f"/jobs?{query}").html)
                assert (shown[query], sorted(listed)) == (len(ids), ids), kind


@pytest.fixture(scope="module")
def stack():
    avoid_midnight()
    with mailing_stack() as stack:
        yield stack


@pytest.fixture(scope="module")
def olga(stack):
    with WebUI(stack, operators=["olga"]) as ui:
        yield ui.person("olga")


@pytest.fixture(scope="module")
def critics(stack):
    rare = dict.fromkeys(("cleared", "upheld", "defective", "failed_check", "minor"), 1)
    critics = (
        Critic(stack, "good").write(fine=9, changed=3, approved=2, corrected=1, **rare),
        Critic(stack, "noisy").write(fine=5, changed=2, cleared=6, overruled=4, undecided=2),
        Critic(stack, "blind").write(fine=11, defective=4),
    )
    critics[0].work()
    assert stack.draftmill("report", "--alerts").returncode == 0
    assert "Most flags" not in stack.draftmill("report").stdout
    for critic in critics:
        critic.let_people_judge()
    critics[0].work()
    return critics


def test_each_figure_has_the_jobs_of_the_ledger(stack, critics, olga):
    queued = [critic.figures() for critic in critics]
    sum_all(stack)
    assert [critic.figures() for critic in critics] == queued
    for critic in critics:
        critic.assert_ledger(olga)


def test_the_pages_tell_the_critics_apart(critics, olga):
    table = olga.get("/dashboard").text_of(".critics")
    quality = olga.ui.person("ana").get("/quality")
    assert quality.text_of(".critics") == table and "/jobs" not in quality.html
    golden(table)
    golden(quality.text_of(".notice"))


def test_the_report_says_what_false_flags_cost(stack, critics):
    good, noisy, _ = critics
    text = noisy.report("--reviews.cost_usd", "10")
    golden(text[text.index("Flags and defects") :])
    assert "Most flags" not in good.report()
    ((extra_usd,),) = stack.sql(
        (
            "SELECT sum(cost_micro_usd)::float8 / 1e6 FROM draftmill.step JOIN draftmill.job"
            " USING (job_no) WHERE id = ANY(%s) AND step_no > 2"
        ),
        [noisy.of("cleared", "overruled")],
    )
    (shown,) = json.loads(noisy.report("--json"))["critic"]["critics"]
    assert shown["false_flags"]["model_usd"] == pytest.approx(extra_usd)


def test_the_warnings_spare_a_good_critic(stack):
    def warnings(changed, overruled, upheld, defective):
        counts = dict(changed=changed, overruled=overruled, upheld=upheld, defective=defective)
        counts |= dict(standing=overruled + upheld, flagged=changed + overruled + upheld)
        query = "SELECT draftmill.critic_summary(%s, 1, 1)"
        ((shown,),) = stack.sql(query, [json.dumps(counts | dict(critiqued=1000, read=200))])
        return [key for key in ("false_flags", "misses_defects") if shown[key]]

    assert warnings(180, 40, 5, defective=6) == []
    assert warnings(500, 25, 5, defective=12) == []  # with a poor generator
    assert warnings(300, 60, 140, defective=12) == []  # and a poor refiner
    assert warnings(370, 100, 10, defective=12) == ["false_flags"]  # the refiner obeys
    assert warnings(20, 60, 10, defective=6) == ["false_flags"]
    assert warnings(0, 0, 0, defective=12) == ["misses_defects"]
    assert warnings(0, 0, 0, defective=1) == ["misses_defects"]
    assert warnings(0, 0, 0, defective=0) == []
    assert warnings(10, 0, 0, defective=4) == []


def test_the_defects_that_readers_find_raise_an_alert(stack, critics, olga):
    """The good critic also reaches 10%, but it flags drafts, so one defect is too few."""
    assert stack.sql("TABLE draftmill.v_quality_alert") == [
        ("missed_issues", "blind", "people found defects in 4 of 15 passed outputs")
    ]
    golden(olga.get("/quality").text_of(".alerts"))
    golden(lines_with(stack.draftmill("report", "--alerts", check=False).stdout, "Alert"))


def test_an_upgrade_counts_the_jobs_that_are_already_in_the_rollups(stack, critics):
    before = [critic.figures() for critic in critics], critics[1].overruling()
    sum_all(stack)
    with open(f"{ROOT}/sql/migrations/0034_critic_figures.sql") as file:
        stack.sql(
            "SET search_path = draftmill; DROP INDEX score_by_time;"
            " DELETE FROM daily_rollup WHERE measure IN ('flags', 'overruled');" + file.read()
        )
    assert ([critic.figures() for critic in critics], critics[1].overruling()) == before
    stack.sql("INSERT INTO draftmill.rollup_queue SELECT '{}', 'flags' FROM generate_series(1, 10)")
    golden(lines_with(critics[1].report(), "These figures"))
    sum_all(stack)
    assert ([critic.figures() for critic in critics], critics[1].overruling()) == before


def test_a_top_issue_has_the_latest_note_or_a_spare_if_that_is_erased(stack, critics, olga):
    good, noisy, _ = critics
    latest, *earlier = noisy.of("overruled")
    assert noisy.overruling() == (4, f"{latest}: {NOTE}")
    golden(lines_with(noisy.report(), "Overruled", " fact ", "Latest note"))
    for page in map(olga.get, ("/batch?name=noisy", "/dashboard")):
        assert f"4 times Latest note, by Ana: {latest}" in page.text_of(".overruled")
        assert "<b>contract" not in page.html
    assert good.overruling() == (0, None)

    sum_all(stack)
    numbers = noisy.numbers()
    stack.sql("SELECT draftmill.erase_jobs(%s)", [numbers[latest]])
    # A bin remembers only its latest note. Which jobs share one depends on their order of arrival.
    bins = {id: number % N_BINS for id, number in numbers.items()}
    spares = (f"{id}: {NOTE}" for id in earlier if bins[id] != bins[latest])
    assert noisy.overruling() == (4, next(spares, None))
    noisy.assert_ledger(olga)


def test_a_text_counts_once_for_each_critic_however_it_is_rerun(stack, critics, olga):
    m = Critic(stack, "rerun").write(fine=1, defective=1, changed=1, overruled=1, upheld=1)
    m.work()
    m.set_footer("Acme Inc")
    m.rerun()
    m.work()
    m.let_people_judge()  # on the revisions that kept the texts
    m.work()
    m.assert_ledger(olga)

    m.add_constraint("Be kind.")
    m.rerun()
    assert ("rerun-overruled-0", "critic") in m.work()
    m.approve("rerun-overruled-0")
    m.work()
    m.assert_ledger(olga)
    assert m.overruling() == (2, f"rerun-overruled-0: {NOTE}")

    (first,) = m.figures()
    stack.settings["DRAFTMILL_MODELS_CRITIQUING_ID"] = "second-critic"
    m.rerun()
    n_read = len({id for id, role in m.work() if role == "critic"})
    assert m.figures() == [first, dict(critiqued=n_read, flagged=1, undecided=1)]

    m.rerun("--from-scratch")
    m.work()
    assert m.figures()[0] == first
    for query, n in counts_of(olga.get("/dashboard")).items():
        assert "profile=rerun" not in query or n_listed(olga, f"/jobs?{query}") == n, query
