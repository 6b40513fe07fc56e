"""What reruns, corrected rows and people's changes do to a spot check and to its defects."""

import concurrent.futures
import contextlib
import re
import threading

import psycopg2
import pytest

from fixes import FORBID, Month, bare_letter, letter
from golden import golden
from invoices import mailing_stack, working
from stack import wait_until
from test_spot_check import OPERATOR, refused, release, sample, score, score_rest, start, status
from ui import WebUI

GOLD = {"variable": "tier", "one_of": ["gold"], "stakes": "high"}


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


class Checked(Month):
    """A batch with a drawn sample of `n` held letters. Letter 0 has the phrase."""

    def __init__(self, stack, name, n, n_reviews=0, target=None):
        super().__init__(stack, name)
        self.rows = [
            letter(f"{name}{i}", phrase=i == 0, review=i >= n) for i in range(n + n_reviews)
        ]
        self.send(*self.rows)
        self.work()
        self.drawn = self.numbers()
        start(stack, name, target)

    def correct(self, i, **variables):
        self.rows[i]["variables"] |= variables
        self.send(*self.rows)

    def rerun_with_footer(self, footer="Acme SA"):
        self.set_footer(footer)
        self.rerun()

    def after_work(self):
        self.work()
        return status(self.stack, self.name, "state")[0]

    def score(self, i, points):
        return score(self.stack, self.drawn[f"{self.name}{i}"], points)


def recorded_totals(stack, batch):
    columns = "n_total_checked, n_total_defects, n_total_standard_defects, is_all_fixed"
    return stack.sql(f"SELECT {columns} FROM draftmill.batch_release WHERE batch = %s", [batch])[0]


# ---- a check that has met its target ----


def test_a_met_check_stands_while_the_drafts_do(stack):
    m = Checked(stack, "a", 12, n_reviews=2, target=50)
    score_rest(stack, "a")
    m.rerun_with_footer()
    with refused():
        release(stack, "a")
    with refused():
        start(stack, "a")
    assert m.after_work() == "met"
    m.edit("a12")
    m.correct(1, portal="https://example.com/other")
    gone = min(i for i in range(2, 12) if m.drawn[f"a{i}"] not in sample(stack, "a"))
    m.run("withdraw", f"a{gone}")
    assert m.after_work() == "met"
    m.add_constraint("Be brief.")
    m.rerun()
    assert m.after_work() == "met"

    first = sample(stack, "a")
    start(stack, "a", 1)
    assert sample(stack, "a")[:5] == first
    expected = {m.drawn[f"a{i}"] for i in range(12) if i != gone}
    assert set(sample(stack, "a")) == expected
    score_rest(stack, "a")
    m.rerun_with_footer("Acme BV")
    assert m.after_work() == "met"
    assert release(stack, "a") == ("met", len(expected), 0, 0, False)


CHANGES = {
    "repair": lambda m: (m.add_check(FORBID), m.rerun()),
    "rewritten": lambda m: m.correct(1, plan="Business"),
    "unreviewed": lambda m: (m.change(stakes_rules=[]), m.rerun()),
}


@pytest.mark.parametrize("change", CHANGES)
def test_a_changed_or_added_draft_outdates_a_met_check(stack, change):
    m = Checked(stack, change, 2, n_reviews=1)
    score_rest(stack, change)
    CHANGES[change](m)
    assert m.after_work() == "outdated"
    m.rerun_with_footer()
    assert m.after_work() == "outdated"
    with pytest.raises(psycopg2.Error, match="changed or added"):
        release(stack, change)


# ---- a check that has missed it ----


@pytest.mark.parametrize("name, state", [("b", "missed"), ("c", "scoring")])
def test_only_a_fix_earns_a_second_try(stack, name, state):
    m = Checked(stack, name, 6, target=50)
    bad, corrected, gone = [i for i in range(1, 6) if m.drawn[f"{name}{i}"] in sample(stack, name)][
        :3
    ]
    m.score(bad, 2)
    if state == "missed":
        score_rest(stack, name)
    m.work()
    m.rerun_with_footer()
    assert m.after_work() == state
    m.edit(f"{name}{bad}")
    m.rows.append(letter(f"{name}6"))
    m.correct(corrected, plan="Business")
    m.run("withdraw", f"{name}{gone}")
    assert m.after_work() == state
    m.rerun_with_footer("Acme BV")
    assert m.after_work() == state
    assert "out of reach" in m.run("batch", "spot-check", name, status=1).stdout

    m.add_check(FORBID)
    m.rerun()
    assert m.after_work() == "outdated"
    start(stack, name)
    score_rest(stack, name)
    assert release(stack, name) == ("met", 5, 0, 0, False)
    assert recorded_totals(stack, name)[1] == 1


def test_a_new_sample_keeps_the_defects_but_not_in_its_bound(stack):
    m = Checked(stack, "again", 8, target=50)
    first = sample(stack, "again")
    beyond = min(set(m.drawn.values()) - set(first))
    stack.sql("SELECT draftmill.add_to_spot_check(%s)", [beyond], role=OPERATOR)
    score(stack, beyond, 2)
    score_rest(stack, "again", defects=1)
    m.work()
    assert status(stack, "again", "n_defects, n_total_defects, is_all_fixed") == (1, 2, False)
    for id, state in m.states().items():
        if state != "held":
            m.run("withdraw", id)
    m.rows = [row for row in m.rows if m.states()[row["id"]] == "held"]
    for row in m.rows:
        row["variables"]["plan"] = "Business"
    m.send(*m.rows)
    assert m.after_work() == "outdated"
    start(stack, "again")
    score_rest(stack, "again")
    golden(re.sub(r"again\d", "ID", m.run("batch", "spot-check", "again").stdout))
    with WebUI(stack, operators=["olga"]) as ui:
        golden(ui.person("ana").get("/read?batch=again").text_of("#result"))
        page = ui.person("olga").get("/batch/release?name=again").text
    for text in page, m.run("batch").stdout:
        assert "2 defects outside the sample" in text
    assert release(stack, "again") == ("met", 5, 0, 45.1, False)
    assert recorded_totals(stack, "again") == (11, 2, 0, True)


def test_a_missed_check_ends_with_the_last_of_its_drafts(stack):
    m = Checked(stack, "d", 6, target=50)
    score(stack, sample(stack, "d")[0], 1)
    for row in m.rows[1:]:
        row["variables"]["plan"] = "Business"
    m.send(*m.rows)
    assert m.after_work() == "scoring"
    m.correct(0, plan="Business")
    assert m.after_work() == "outdated"


# ---- a full reading ----


def test_a_full_reading_passes_once_its_defects_are_fixed(stack):
    def texts(closing):
        drafts = {"en": f"Dear {{{{customer}}}},\n\nYour {{{{plan}}}} plan goes on. {closing}"}
        drafts["de"] = "Guten Tag {{customer}},\n\nIhr Tarif {{plan}} läuft weiter."
        return {"when": [{"variable": "note", "empty": True}], "draft": {"text": drafts}}

    def read(verdict, path="/read", **fields):
        nonlocal page
        page = olga.follow(olga.post(path, page, verdict=verdict, **fields))
        confirmed.append(page.text_of(".last").partition(":")[0])

    def draw():
        return olga.follow(olga.post("/batch/spot-check", olga.get("/read?batch=r")))

    def id_of(shown):
        return next(id for id, number in m.numbers().items() if number == shown.job_no)

    confirmed = []
    m = Month(stack, "r", standard_text=texts("Bye."), checks=[])
    rows = {f"r{i}": letter(f"r{i}", review=i == 5) for i in range(6)}
    rows |= {id: bare_letter(id) for id in ("rs1", "rs2")}
    rows["rde"] = bare_letter("rde") | {"language": "de"}
    m.send(*rows.values())
    m.work()
    m.approve("r5")
    m.work()
    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        page = draw()
        assert status(stack, "r", "n_outputs, n_standard, is_full_reading") == (5, 2, True)
        for _ in range(2):
            assert page.links["e"].startswith("#defect")
            read("defect" if "2 jobs get this" in page.text else "fine")
        assert page.links["e"].startswith("#edit")
        edited, text = id_of(page), m.texts()[id_of(page)]
        assert olga.post("/read/edit", page, verdict="edit", **{"field.text": text}).status == 422
        read("edit", "/read/edit", **{"field.text": text + "\n\nAna will call you."})
        withdrawn = id_of(page)
        read("withdraw")
        reviewed = id_of(page)
        read("defect")
        corrected = id_of(page)
        assert sorted(confirmed[:2]) == ["Defect reported", "Fine"]
        assert confirmed[2:] == ["Edited", "Withdrawn", "Sent to review"]
        assert olga.get("/read?batch=r").job_no == page.job_no
        m.work()
        assert stack.sql("SELECT draftmill.release_outlook('r') -> 'n_since_check'") == [(0,)]
        m.approve(reviewed)
        m.work()
        assert olga.get("/review?batch=r").text_of(".primary") == "Go to the batch"
        m.set_footer("Acme SA")
        m.rerun()
        m.work()
        assert olga.post("/read", page, verdict="fine").status == 409
        page = olga.get("/read?batch=r")
        read("fine")
        read("fine")
        golden(page.text_of("#result").replace(reviewed, "ID"))
        assert (m.states()[edited], m.states()[withdrawn]) == ("held", "withdrawn")
        assert status(stack, "r", "state, n_defects, n_unfixed") == ("scoring", 3, 2)
        with refused():
            release(stack, "r")
        m.run("withdraw", reviewed)

        # Only the new wording and the corrected row are read again.
        m.change(standard_text=texts("Thank you."))
        m.rerun()
        m.work()
        assert status(stack, "r", "state, check_no") == ("scoring", 1)
        page = draw()
        assert "Thank you." in page.text_of("article")
        read("fine")
        assert status(stack, "r", "state") == ("met",)
        rows[corrected]["variables"]["plan"] = "Business"
        m.send(rows[corrected])
        m.work()
        page = draw()
        assert id_of(page) == corrected
        read("fine")
    assert release(stack, "r") == ("met", 2, 0, 0, False)
    assert recorded_totals(stack, "r") == (6, 3, 1, True)
    assert stack.sql("SELECT FROM draftmill.v_review WHERE batch = 'r'") == []
    m.work()
    m.run("verify")


def test_a_batch_of_standard_texts_needs_one_reading(stack):
    m = Month(stack, "s", standard_text={"draft": {"text": "Dear {{customer}}, hello."}}, checks=[])
    m.send(bare_letter("s1"), bare_letter("s2"))
    m.work()
    start(stack, "s")
    assert status(stack, "s", "state, n_outputs") == ("scoring", 0)
    (example,) = sample(stack, "s")
    assert score(stack, example, 2) and score(stack, example, 4)
    assert status(stack, "s", "state") == ("met",)

    # A defect may be in the template, and someone else must be able to read the corrected one.
    assert score(stack, example, 2, "Bo")
    with WebUI(stack, operators=["olga"]) as ui:
        golden(ui.person("olga").get("/batch?name=s").text_of(".lead"))
    m.set_footer("Acme SA")
    m.rerun()
    m.work()
    start(stack, "s")
    (corrected,) = sample(stack, "s", "unscored")
    assert score(stack, corrected, 4)
    assert release(stack, "s") == ("met", 0, 0, 0, False)


def test_rows_that_were_gone_at_a_later_draw_are_not_covered_when_they_return(stack):
    m = Checked(stack, "gone", 7, target=50)
    score_rest(stack, "gone")
    drawn = [row for row in m.rows if m.drawn[row["id"]] in sample(stack, "gone")]
    m.send(*drawn, options=["--complete"])
    m.work()
    start(stack, "gone", 5)
    assert status(stack, "gone", "state, is_full_reading") == ("met", True)
    m.send(*m.rows)
    assert m.after_work() == "outdated"


# ---- defects ----


def test_scoring_goes_on_across_a_rerun(stack):
    m = Checked(stack, "e", 3)
    m.score(0, 4)
    m.rerun_with_footer()
    with WebUI(stack) as ui:
        ana = ui.person("ana")
        page = ana.get("/read?batch=e&part=sample")
        early = ana.post("/read", page, verdict="defect")
        assert early.status == 409 and "try again in a moment" in early.text
        assert m.after_work() == "scoring"
        texts = stack.sql("SELECT text FROM draftmill.v_spot_check_sample WHERE batch = 'e'")
        assert sum(text.endswith("Acme SA") for text, in texts) == 3
        page = ana.get("/read?batch=e")
        assert "Acme SA" in page.text and "Acme Ltd" not in page.text
        assert ana.post("/read", page, verdict="defect", note="Rude.").status == 303
        m.work()
        assert "Rude." in ana.get("/review?batch=e").text
    assert m.states() == {
        id: "spot_check_failed" if number == int(page.form["drawn_no"]) else "held"
        for id, number in m.drawn.items()
    }
    assert status(stack, "e", "n_checked, n_defects") == (2, 1)


def test_a_defect_finds_its_draft_in_any_state(stack):
    m = Checked(stack, "f", 6)
    m.correct(0, plan="Business")
    m.correct(1, portal="https://example.com/other")
    for i in (2, 3, 4):
        m.correct(i, tier="gold")
    with pytest.raises(psycopg2.errors.ObjectInUse):  # The revision is in Kafka.
        m.score(1, 1)
    m.work()
    m.edit("f4")
    assert all(m.score(i, 1) for i in range(5))
    m.approve("f2")  # This reviewer has not seen the defect.
    m.correct(3, tier="basic")
    m.work()
    failed = dict.fromkeys(["f1", "f2", "f3"], "spot_check_failed")
    assert m.states() == dict.fromkeys(["f0", "f4", "f5"], "held") | failed
    m.approve("f2")
    m.work()
    m.rerun_with_footer()
    m.work()
    assert m.states()["f2"] == "held"


def test_a_defect_is_not_lost_in_a_race(stack):
    m = Checked(stack, "g", 16)
    turn = threading.Semaphore(0)

    def score_defects(indexes):
        for i in indexes:
            turn.acquire()

            def is_saved():
                with contextlib.suppress(psycopg2.errors.ObjectInUse):
                    return m.score(i, 1)

            wait_until(is_saved)

    with working(stack), concurrent.futures.ThreadPoolExecutor() as pool:
        scorers = [pool.submit(score_defects, range(first, 12, 3)) for first in range(3)]
        turn.release(3)
        m.rerun_with_footer()
        turn.release(3)
        for row in m.rows:
            row["variables"]["portal"] += "/2"
        m.send(*m.rows)
        turn.release(6)
        m.rerun_with_footer("Acme BV")
        for scorer in scorers:
            scorer.result()
        m.run("batch", "release", "g", "--override")
    m.work()
    assert {id for id, state in m.states().items() if state == "released"} == {
        f"g{i}" for i in range(12, 16)
    }
    assert len(stack.sql("SELECT FROM draftmill.v_review WHERE batch = 'g'")) == 12


def test_a_defect_that_waits_for_a_rerun_is_refused(stack):
    m = Checked(stack, "h", 2)
    blocked = (
        "SELECT FROM pg_stat_activity WHERE wait_event_type = 'Lock'"
        " AND datname = current_database()"
    )
    m.set_footer("Acme SA")
    with contextlib.closing(stack.connect(OPERATOR)) as other:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            last = max(m.drawn.values())
            other.cursor().execute(
                "BEGIN; SELECT draftmill.add_score(%s, gen_random_uuid(), 'Bo', 4, '')", [last]
            )
            rerun = pool.submit(m.rerun)
            wait_until(lambda: len(stack.sql(blocked)) == 1)
            defect = pool.submit(score, stack, min(m.drawn.values()), 1)
            wait_until(lambda: len(stack.sql(blocked)) == 2)
            other.cursor().execute("ROLLBACK")
    assert rerun.result()["held"] == 2
    assert isinstance(defect.exception(), psycopg2.errors.ObjectInUse)


def test_a_defect_in_the_daily_sample_withdraws_a_kept_text(stack):
    m = Checked(stack, "i", 1)
    score_rest(stack, "i")
    m.rerun_with_footer()
    m.work()
    m.release()
    number = m.numbers()["i0"]
    stack.sql("INSERT INTO draftmill.sample (job_no, day) VALUES (%s, current_date)", [number])
    assert score(stack, number, 1)
    assert m.states() == {"i0": "withdrawn"}
