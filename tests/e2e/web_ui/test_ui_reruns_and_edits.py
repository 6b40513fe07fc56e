"""The pages of a fix: the rerun's forecast, the changed texts, editing a held output, and what the
review page, the job page and `show` say about a kept text."""

import concurrent.futures
import contextlib
import json
import pathlib
import re

import pytest
from browser import Browser
from fixes import FORBID, PHRASE, REWORDED, Month, letter
from golden import golden
from invoices import decide, mailing_stack
from reviews import review_of
from stack import wait_until
from ui import WebUI, proxy_headers, row_counts

OPERATOR, REVIEWER = "draftmill_operator", "draftmill_reviewer"


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


@pytest.fixture(scope="module")
def ui(stack):
    with WebUI(stack, operators=["olga"]) as ui:
        yield ui


@pytest.fixture
def olga(ui):
    return ui.person("olga")


def month(stack, name, *rows):
    m = Month(stack, name)
    m.send(*rows)
    m.work()
    return m


def job_page(person, m, id):
    return person.get(f"/job?no={m.numbers()[id]}")


def save(person, page, text, **fields):
    return person.post("/job/edit", page, **{"verdict": "edit", "field.text": text, **fields})


def n_revisions(stack, id):
    return len(stack.sql("SELECT FROM draftmill.job WHERE id = %s", [id]))


def job_links(page):
    return [int(number) for number in re.findall(r'href="/job\?no=(\d+)"', page.html)]


def boxes(page):
    return dict(re.findall(r'type="checkbox" name="(\w+)" value="([^"]*)"', page.html))


def readable(stack, id):
    """Returns the revisions of this id that a reviewer can read."""
    query = "SELECT revision FROM draftmill_reviewer.job WHERE id = %s ORDER BY 1"
    return [revision for (revision,) in stack.sql(query, [id], role=REVIEWER)]


# ---- a rerun ----


def test_a_rerun_says_what_will_happen_and_then_what_has_changed(stack, ui, olga):
    m = month(
        stack,
        "a",
        *(letter(f"aplain{n}", phrase=n) for n in (0, 1)),
        *(letter(f"aedited{n}", phrase=n, review=True) for n in (0, 1)),
    )
    m.edit("aedited0")
    m.edit("aedited1")
    m.work()
    first = m.numbers()
    batch = olga.get("/batch?name=a").html
    assert 'href="/rerun?name=a"' in batch and "/changes" not in batch
    assert not olga.get("/rerun?name=a").texts_of("button")[1:], "there is nothing to start"

    m.add_check(FORBID)
    dialog = olga.get("/rerun?name=a")
    assert row_counts(dialog) == {"unchanged": 2, "repaired": 2}
    golden(re.sub(r"\$[\d.]+\d", "$COST", dialog.text_of(".card")))
    assert m.numbers() == first

    result = olga.follow(olga.post("/rerun", dialog))
    for page in (result, olga.get("/batch?name=a")):
        assert 'href="/changes?batch=a"' in page.html
    changes = olga.get("/changes?batch=a")
    assert "4" in changes.text_of("#running") and not job_links(changes)
    m.work()
    now = m.numbers()
    changes = olga.get("/changes?batch=a")
    assert set(job_links(changes)) == {now["aplain1"], now["aedited1"]}
    assert changes.texts_of("del") == [PHRASE.split()[0]] * 2
    assert changes.texts_of("ins") == [REWORDED.split()[0]] * 2
    assert not changes.texts_of("#running")
    assert olga.get("/changes?batch=none").status == 404

    ana = ui.person("ana")
    assert ana.get("/changes?batch=a").status == ana.get("/rerun?name=a").status == 403
    review = ana.get(f"/review/{now['aedited1']}")
    golden(review.text_of("#reason", "#earlier"))
    assert 'data-label="Model, edited"' in review.html
    assert (readable(stack, "aedited1"), readable(stack, "aedited0")) == ([0, 1], [0])

    decisions = {"approved": ["aedited0"], "not_needed": ["aplain0"], "kept": ["aplain1"]}
    for filter, ids in decisions.items():
        found = job_links(olga.get(f"/jobs?batch=a&decision={filter}"))
        assert set(found) == {now[id] for id in ids}


def test_a_forecast_says_if_the_budget_will_not_cover_the_rerun(stack, olga):
    m = month(stack, "short", letter("short1", phrase=True), letter("short2", phrase=True))
    ((spent,),) = stack.sql("SELECT spent_usd::float8 FROM draftmill.v_spend WHERE batch = 'short'")
    m.add_check(FORBID)
    unlimited = m.rerun("--dry-run")
    assert "enough_usd" not in unlimited and not olga.get("/rerun?name=short").texts_of("#budget")

    # This would pay for the calls, but each of them first reserves its worst case.
    m.run("batch", "budget", "short", f"{spent + 1.1 * unlimited['estimated_cost_usd']:.6f}")
    said = m.run("rerun", "--batch", "short", "--dry-run").stdout
    shown = olga.get("/rerun?name=short").text_of("#budget")
    golden(re.sub(r"\$?\d+\.\d+", "N", said[said.index("Cost") :] + shown))
    assert "enough_usd" in m.rerun("--dry-run", "--from-scratch")
    m.change(checks=m.profile["checks"][:-1])
    m.set_footer("Acme GmbH")
    assert m.rerun("--dry-run") == dict(dry_run=True, held=2, unchanged=2), "it is free"

    m.add_check(FORBID)
    m.run("batch", "budget", "short", str(m.rerun()["enough_usd"]))
    m.work()
    assert set(m.states().values()) == {"held"}
    m.add_constraint("Be brief.")
    m.run("batch", "budget", "short", "5")
    assert "enough_usd" not in m.rerun("--dry-run")


def test_starting_from_scratch_says_first_how_many_edits_it_discards(stack, olga):
    m = month(stack, "b", letter("b1", review=True), letter("b2", review=True))
    m.edit("b1")
    m.work()
    m.set_footer("Acme GmbH")
    assert "from_scratch=1" in olga.get("/rerun?name=b").html
    dialog = olga.get("/rerun?name=b&from_scratch=1")
    assert "discards 1 edit " in dialog.text_of("#discarded")

    m.edit("b2")
    m.work()
    dialog = olga.post("/rerun", dialog)
    assert dialog.status == 409 and "discards 2 edits " in dialog.text_of("#discarded")
    assert n_revisions(stack, "b1") == 1

    olga.follow(olga.post("/rerun", dialog))
    m.work()
    assert olga.get("/changes?batch=b").texts_of("del") == ["Ana will call you."] * 2


def test_a_rerun_that_is_refused_says_why_and_leaves_no_transaction_open(stack, olga):
    m = month(stack, "refused", letter("refused1"))
    m.set_footer("Acme GmbH")
    dialog = olga.get("/rerun?name=refused")

    m.change(undo_seconds="soon")
    page = olga.post("/rerun", dialog)
    m.change(undo_seconds=0)
    assert page.status == 409 and "undo_seconds" in page.text_of("[role=alert]")

    settings = pathlib.Path(stack.config)  # they are read afresh too
    original = settings.read_text()
    settings.write_text(f"{original}\nno_such_key: 1\n")
    page = olga.post("/rerun", dialog)
    settings.write_text(original)
    assert page.status == 409 and "no_such_key" in page.text_of("[role=alert]")

    m.run("batch", "cancel", "refused")
    page = olga.post("/rerun", dialog)
    assert page.status == 409 and "canceled" in page.text_of("[role=alert]")
    assert not stack.sql(
        "SELECT FROM pg_stat_activity WHERE application_name = 'draftmill-ui'"
        " AND datname = current_database() AND state LIKE 'idle in%%'"
    )
    assert n_revisions(stack, "refused1") == 1


def test_the_changed_texts_have_pages(stack, olga):
    m = month(stack, "c", *(letter(f"c{n}", phrase=n % 10 > 0) for n in range(25)))
    m.add_check(FORBID)
    m.rerun()
    m.work()
    first = olga.get("/changes?batch=c")
    start = re.search(r'from=(\d+)" rel="next"', first.html)[1]
    second = olga.get(f"/changes?batch=c&from={start}")
    assert len(job_links(first)) == 20 and 'rel="next"' not in second.html
    assert sorted(job_links(first) + job_links(second)) == sorted(
        number for id, number in m.numbers().items() if int(id[1:]) % 10
    )


# ---- editing a held output ----


def test_an_edit_is_saved_once_and_released_under_its_editors_name(stack, olga):
    m = month(stack, "d", letter("d1"))
    first, text = m.numbers()["d1"], m.texts()["d1"]
    page = job_page(olga, m, "d1")
    assert save(olga, page, text).headers["Location"] == f"/job?no={first}"

    text += "\n\nOlga will call you."
    with concurrent.futures.ThreadPoolExecutor() as pool:
        answers = list(pool.map(lambda _: save(olga, page, text), range(3)))
    assert {one.headers["Location"] for one in answers} == {f"/job?no={m.numbers()['d1']}"}
    assert n_revisions(stack, "d1") == 2
    saved = olga.follow(answers[0])
    assert "Olga will call you." in saved.text_of("article") and not saved.texts_of("#edit")
    assert not saved.texts_of("[role=alert]"), "a revision without a step fails verification"
    golden(saved.text_of(".notice"))

    stale = save(olga, page, text + " Or write.")
    assert stale.status == 409 and "Or write." in stale.text_of("#kept")
    golden(stale.text_of("[role=status]"))
    assert "changed" in olga.post("/job/check", page, **{"field.text": text}).text

    assert m.work() == [] and m.states() == {"d1": "held"}
    page = job_page(olga, m, "d1")
    golden(page.text_of("#origins", "h3"))
    assert page.texts_of("ins") == ["Olga will call you."]
    assert "Edited and approved by olga." in page.text and "Approved by" not in page.text
    assert job_links(olga.get("/changes?batch=d")) == [m.numbers()["d1"]]
    event = m.release()["d1"]
    assert event["text"].startswith(text) and event["reviewer"] == "olga"
    assert not job_page(olga, m, "d1").texts_of("#edit")


def test_an_edit_needs_its_override_and_its_confirmation(stack, ui, olga):
    m = month(stack, "e", letter("e1"))
    page = job_page(olga, m, "e1")
    text = m.texts()["e1"] + "\n\nThis is free of charge. We will credit you $35.00."
    needed = boxes(olga.post("/job/check", page, **{"field.text": text}))
    assert set(needed) == {"override", "confirm"}
    for given in ({}, *({name: value} for name, value in needed.items())):
        refused = save(olga, page, text, **given)
        assert refused.status == 422 and boxes(refused) == needed
        assert "credit you $35.00" in refused.text_of("#field-text")
    assert save(olga, page, text.replace("35", "36"), **needed).status == 422
    assert save(olga, page, " ", **needed).status == 422
    assert save(olga, page, text, verdict="check", **needed).status == 200
    ana = ui.person("ana")
    assert save(ana, page, text, token=ana.get("/review").form["token"], **needed).status == 403
    assert n_revisions(stack, "e1") == 1

    olga.follow(save(olga, page, text, **needed))
    assert (m.work(), m.states(), m.texts()) == ([], {"e1": "held"}, {"e1": text})
    page = job_page(olga, m, "e1")
    golden(page.text_of("[data-origin=confirmed]"))
    assert "“forbidden”" in page.text_of("#trail")
    assert '"$35.00" confirmed by a reviewer' in m.run("show", str(page.job_no)).stdout
    assert set(boxes(olga.post("/job/check", page, **{"field.text": text + " Bye."}))) == {
        "override"
    }


def test_an_edit_that_loses_the_race_with_a_release_saves_nothing(stack, olga):
    m = month(stack, "f", letter("f1"), letter("f2"))
    texts = m.texts()
    pages = {id: job_page(olga, m, id) for id in texts}
    olga.follow(save(olga, pages["f1"], texts["f1"] + " In time."))
    m.work()
    with contextlib.closing(stack.connect(OPERATOR)) as releasing:
        releasing.cursor().execute("BEGIN; SELECT draftmill.release_batch('f', 'Lee')")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            late = pool.submit(save, olga, pages["f2"], texts["f2"] + " Too late.")
            try:
                wait_until(lambda: stack.has_lock("NOT granted"))
            finally:
                releasing.cursor().execute("COMMIT")
    page = late.result()
    assert page.status == 409 and "Too late." in page.text_of("#kept")
    golden(page.text_of("[role=status]"))
    assert n_revisions(stack, "f2") == 1
    released = m.release()
    assert "In time." in released["f1"]["text"] and "Too late." not in released["f2"]["text"]


def test_the_editor_checks_while_one_types_and_the_page_follows_the_worker(stack, ui):
    m = month(stack, "g", letter("g1"))
    with Browser(stack.folder) as browser:
        tab = browser.tab(headers=proxy_headers("olga"))
        tab.open(f"{ui.url}/job?no={m.numbers()['g1']}")
        tab.press("e")
        tab.commit("We will credit you $35.00. ")
        tab.wait_text("#checks", "$35.00")
        tab.click("[name=confirm]")
        tab.submit("Ctrl+Enter")
        tab.wait_text("article", "$35.00")
        m.work()
        tab.wait("document.querySelector('#edit') !== null")
    assert m.texts()["g1"].startswith("We will credit you $35.00.")


# ---- a text that returns to review ----


def test_a_review_lists_the_values_that_changed_since_a_person_saw_it(stack, ui):
    rows = [letter("happroved", review=True), letter("hedited", review=True)]
    m = month(stack, "h", *rows)
    m.approve("happroved")
    m.edit("hedited")
    m.work()
    m.set_footer("Acme GmbH")
    m.rerun()
    m.work()
    rows[0]["variables"]["email"] = "new@example.com"
    rows[1]["variables"] |= {"plan": "Business", "seats": 3}
    m.send(*rows)
    m.work()
    stack.sql("UPDATE draftmill.review_end SET at = at - interval '2 days'")
    try:
        ana = ui.person("ana")
        for id, number in sorted(m.numbers().items()):
            golden(ana.get(f"/review/{number}").text_of("#earlier"))
            assert readable(stack, id) == [0, 2]
        first = stack.sql("SELECT min(job_no) FROM draftmill.job WHERE id = 'hedited'")[0][0]
        ana.follow(ana.decide(ana.get(f"/review/{m.numbers()['hedited']}"), "reject"))
        m.work()
        assert readable(stack, "hedited") == [2]
        assert not stack.sql(
            "SELECT FROM draftmill_reviewer.final_text(%s)", [first], role=REVIEWER
        )
    finally:
        stack.sql(
            "UPDATE draftmill.review_end SET at = at + interval '2 days'"
            " WHERE at < now() - interval '1 day'"
        )


def test_a_kept_text_still_has_its_issues_and_needs_the_override(stack, ui):
    row = letter("i1", "tone")
    m = Month(stack, "i")
    m.change(limits=m.profile["limits"] | {"max_refinements": 0})
    m.send(row)
    m.work()
    ana = ui.person("ana")
    issues = ana.get(f"/review/{m.numbers()['i1']}").text_of(".issues", "mark")
    for n in (1, 2):
        row["variables"]["portal"] += "/new"
        m.send(row)
        assert m.work() == [] and n_revisions(stack, "i1") == n + 1
    page = ana.get(f"/review/{review_of(stack, 'i1').job_no}")
    assert page.text_of(".issues", "mark") == issues
    assert ana.decide(page, "approve").status == 422
    assert ana.decide(page, "approve", override=page.consent).status == 303


# ---- the audit trail ----


def test_a_job_says_where_its_text_verdict_and_approval_came_from(stack, olga):
    m = month(
        stack,
        "j",
        letter("japproved", review=True),
        letter("jedited", review=True),
        letter("jderived", "derived"),
        letter("jreturned", review=True),
    )
    m.approve("japproved")
    m.edit("jedited")
    decide(stack, "jreturned", "revise", reviewer="Ben", note="Be warmer.")
    m.work()
    numbers = [m.numbers()]
    for footer in ("Acme GmbH", "Acme SA"):
        m.set_footer(footer)
        m.rerun()
        m.work()
        numbers.append(m.numbers())
    for id in ("japproved", "jedited"):
        first, second, third = (one[id] for one in numbers)
        page = job_page(olga, m, id)
        golden(page.text_of("#origins", "h3"))
        assert {first, second} <= set(job_links(page))
        shown = re.sub(r"changed by \S+", "changed by USER", m.run("show", str(third)).stdout)
        golden(re.sub(r"(?i)(job) \d+", r"\1 N", shown[shown.index("HISTORY") :]))
        record = json.loads(m.run("show", "--json", str(third)).stdout)
        found = {k: v and int(v["job_no"]) for k, v in record["kept"].items() if type(v) is dict}
        other = "edit" if id == "jedited" else "verdict"
        assert found == {"text": second, "approval": first, other: first}
        assert record["status"]["reviewer"] == record["kept"]["approval"]["by"] == "Ana"
    assert job_page(olga, m, "jderived").texts_of("[data-origin=accepted]")
    review = olga.get(f"/review/{m.numbers()['jreturned']}")
    assert review.text_of("#sent-by").endswith("by Ben")
    assert review.text_of("#sent-note") == "Be warmer."


def test_a_kept_edit_is_not_credited_to_its_later_approver(stack, olga):
    m = month(stack, "two-people", letter("two", review=True))
    m.edit("two")
    m.work()
    olga.post("/matches/apply", olga.get("/matches?batch=two-people&text=call+you&action=review"))
    m.work()
    decide(stack, "two", "approve", reviewer="Ben")
    m.work()
    m.set_footer("Acme Two")
    m.rerun()
    m.work()
    assert n_revisions(stack, "two") == 3
    assert "Edited by Ana. Approved by Ben." in job_page(olga, m, "two").text
    status = json.loads(m.run("show", "--json", "two").stdout)["status"]
    assert (status["reviewer"], status["verdict"]) == ("Ben", "approve")


def test_a_batch_needs_no_reading_only_if_people_have_approved_every_output(stack, olga):
    m = month(stack, "signed", letter("signed-a", review=True))
    m.approve("signed-a")
    m.work()
    assert "Release 1 output" in olga.get("/batch?name=signed").text_of("#next")
    form = olga.get("/batch/release?name=signed")
    assert 'name="override"' not in form.html

    m.send(letter("signed-unread"))
    assert olga.post("/batch/release", form).status == 409
    m.work()
    assert olga.post("/batch/release", form).status == 409
    assert "Release" not in olga.get("/batch?name=signed").text_of("#next")

    m.run("withdraw", "signed-unread")
    m.set_footer("Acme GmbH")
    m.rerun()
    m.work()
    asked_again = olga.post("/batch/release", form)
    assert (asked_again.status, olga.post("/batch/release", asked_again).status) == (409, 303)
    assert stack.sql(
        "SELECT check_state, is_override FROM draftmill.batch_release WHERE batch = 'signed'"
    ) == [("met", False)]
    m.work()
