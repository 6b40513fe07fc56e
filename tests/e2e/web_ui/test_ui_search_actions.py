"""Acting on the matches of a search: replacing the words, sending to review, and withdrawing."""

import concurrent.futures
import re
import urllib.parse

import pytest
from fixes import FORBID, PHRASE, Month, letter
from invoices import decide, mailing_stack
from stack import wait_until
from ui import WebUI, email

NEW = "quick tour"
WAITING = "SELECT FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = %s"


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


@pytest.fixture(scope="module")
def ui(stack):
    with WebUI(stack, operators=["olga"]) as started:
        yield started


@pytest.fixture(scope="module")
def olga(ui):
    return ui.person("olga")


def month(stack, name, held="", review="", **keys):
    """Returns a batch whose ids are its name and one letter. Only NAME0 lacks PHRASE."""
    m = Month(stack, name, **keys)
    m.send(
        letter(f"{name}0"),
        *(letter(name + one, phrase=True, review=one in review) for one in held + review),
    )
    m.work()
    return m


def finished(person, page, path):
    while "data-continue" in page.html:
        page = person.post(path, page)
    assert page.status == 200, page.text
    return page


def preview(person, m, action="replace", text=PHRASE, replacement=NEW):
    query = dict(batch=m.name, text=text, action=action, replacement=replacement)
    return finished(person, person.get("/matches?" + urllib.parse.urlencode(query)), "/matches")


def apply(person, page, **fields):
    return finished(person, person.post("/matches/apply", page, **fields), "/matches/apply")


def results(page):
    """Returns the count of each result, or the ids if they are listed."""
    return {
        name: sorted(re.findall(r'/job\?no=\d+">(.*?)<', rest)) or int(n)
        for name, n, rest in re.findall(
            r'(?s)data-result="(\w+)"><b[^>]*>(\d+)(.*?)</li>', page.html
        )
    }


def test_a_replacement_needs_no_model_and_approves_nothing(stack, olga):
    m = month(stack, "a", held="hi", review="opq")
    m.approve("ap")
    m.edit("aq")
    m.work()
    texts, outputs, numbers = m.texts(), m.outputs(), m.numbers()
    assert "/matches?batch=a" in olga.get("/jobs?batch=a&text=short+guide").html

    page = preview(olga, m, text="SHORT  guide")
    expected = dict(stays_held=2, goes_to_review=2, stays_in_review=1)
    assert results(page) == expected and m.numbers() == numbers
    assert (page.texts_of("del"), page.texts_of("ins")) == ([PHRASE] * 5, [NEW] * 5)
    done = apply(olga, page)
    assert results(done) == expected and 'href="/changes?batch=a"' in done.html
    assert m.work() == []
    assert m.texts() == {id: text.replace(PHRASE, NEW) for id, text in texts.items()}
    assert m.numbers()["a0"] == numbers["a0"]
    assert m.states() == dict.fromkeys(["a0", "ah", "ai"], "held") | dict.fromkeys(
        ["ao", "ap", "aq"], "high_stakes"
    )
    assert stack.sql(
        "SELECT DISTINCT cause, actor FROM draftmill.v_kept WHERE job_no = ANY(%s)",
        [list(m.numbers().values())],
    ) == [("replace", "olga")]
    assert {id: event["text"] for id, event in m.release().items()} == {
        id: outputs[id].replace(PHRASE, NEW) for id in ("a0", "ah", "ai")
    }


def test_texts_that_a_replacement_would_break_are_left_alone(stack, olga):
    m = month(stack, "b", held="h", review="o")
    m.add_check(FORBID | {"terms": ["free"]})
    m.rerun()
    m.work()
    numbers, both = m.numbers(), ["bh", "bo"]
    page = preview(olga, m, replacement="free tour")
    assert results(page) == dict(failed_check=both) and "bh (wording)" in page.text
    assert "/matches/apply" not in page.html
    assert results(preview(olga, m, replacement="20% discount")) == dict(unconfirmed_figures=both)
    assert results(preview(olga, m, replacement="450.00")) == dict(unconfirmed_figures=both)
    assert results(preview(olga, m, replacement="{{portal}}")) == dict(invalid=both)
    assert results(preview(olga, m, text="no such words")) == {}
    assert results(preview(olga, m, text="acme ltd")) == dict(only_in_template=["b0", "bh"])

    forged = apply(olga, preview(olga, m), replacement="free tour")
    assert results(forged) == dict(overtaken=both) and m.numbers() == numbers


def test_words_are_replaced_literally_in_each_field(stack, olga):
    m = Month(stack, "c", fields=["subject", "body"], template={"body": "{{body}}"}, checks=[])
    drafts = {
        "c1": {
            "subject": "Very good news",
            "body": "It is very\u00a0good, VERY\ngood. x%_\\ xyz\\",
        },
        "c2": {"subject": "Very good", "body": "ご確認ください。Very good"},
        "c3": {"subject": "All very", "body": "good things"},
    }
    m.send(*(letter(id) | email() | {"draft": draft} for id, draft in drafts.items()))
    m.work()
    page = preview(olga, m, text="very good", replacement="")
    assert results(page) == dict(stays_in_review=1, blank=["c2"])
    apply(olga, page)
    assert results(apply(olga, preview(olga, m, text="確認", replacement="覧"))) == dict(
        stays_in_review=1
    )
    m.work()
    page = preview(olga, m, text="x%_\\", replacement='<i>"\\& $&')
    assert "<i>" not in page.html
    apply(olga, page)
    assert m.work() == []
    assert m.texts() == {
        "c1": 'news\n\nIt is,. <i>"\\& $& xyz\\',
        "c2": "Very good\n\nご覧ください。Very good",
        "c3": "All very\n\ngood things",
    }


def test_an_action_can_be_repeated_after_a_kill(stack, olga):
    m = month(stack, "d", held="hijk")
    texts, numbers, longer = m.texts(), m.numbers(), f"{PHRASE} and tour"
    order = sorted(set(numbers) - {"d0"}, key=numbers.get)
    page = preview(olga, m, replacement=longer)
    doomed = WebUI(stack, operators=["olga"])
    with concurrent.futures.ThreadPoolExecutor() as pool, stack.connect() as blocker:
        lock = "BEGIN; SELECT FROM draftmill.job WHERE job_no = %s FOR UPDATE"
        blocker.cursor().execute(lock, [numbers[order[2]]])
        attempt = pool.submit(apply, doomed.person("olga"), page)
        wait_until(lambda: stack.sql(WAITING, ["Lock"]))
        doomed.process.kill()
        assert attempt.exception()
        blocker.cursor().execute("ROLLBACK")
    m.work()
    expected = dict(stays_held=2, already_replaced=sorted(order[:2]))
    assert results(preview(olga, m, replacement=longer)) == expected

    with concurrent.futures.ThreadPoolExecutor() as pool:
        twice = list(pool.map(lambda _: results(apply(olga, page)), range(2)))
    assert sum(one.get("stays_held", 0) for one in twice) == 2
    assert m.work() == []
    assert results(apply(olga, page)) == dict(overtaken=sorted(order))
    assert m.texts() == {id: text.replace(PHRASE, longer) for id, text in texts.items()}


@pytest.mark.parametrize("action", ["replace", "withdraw"])
def test_only_the_texts_of_the_preview_are_touched(stack, olga, action):
    p = action[0]
    m = month(stack, p, held="hc", review="aeor")
    page = preview(olga, m, action)
    m.approve(f"{p}a")
    m.edit(f"{p}e")
    m.send(letter(f"{p}c", phrase=True, tier="silver"), letter(f"{p}new", phrase=True))
    m.work()
    decide(stack, f"{p}r", "approve")  # no worker has applied it
    numbers, done = m.numbers(), results(apply(olga, page, note="wrong offer"))
    assert done.pop("undoable") == results(preview(olga, m, action))["undoable"] == [f"{p}r"]
    assert done.pop("overtaken") == [p + one for one in "ace"] and sum(done.values()) == 2
    assert m.work() == []
    changed = {id for id, number in m.numbers().items() if number != numbers[id]}
    changed |= {id for id, state in m.states().items() if state == "withdrawn"}
    assert changed == {f"{p}h", f"{p}o"}


def test_a_release_that_gets_there_first_wins(stack, olga):
    m = month(stack, "e", held="h", review="o")
    pages = [preview(olga, m, action) for action in ("withdraw", "review", "replace")]
    outputs = m.outputs()
    with concurrent.futures.ThreadPoolExecutor() as pool, stack.connect() as releaser:
        releaser.cursor().execute("BEGIN; SELECT draftmill.release_batch('e')")
        attempt = pool.submit(apply, olga, pages[0], note="late")
        wait_until(lambda: stack.sql(WAITING, ["Lock"]))
        releaser.cursor().execute("COMMIT")
        assert results(attempt.result()) == dict(was_in_review=1, overtaken=["eh"])
    assert m.release()["eh"]["text"] == outputs["eh"]
    for page in pages:
        assert "eh" in results(apply(olga, page, note="late"))["overtaken"]
    assert m.states() == dict(e0="released", eh="released", eo="withdrawn")
    assert results(preview(olga, m, "withdraw")) == {}


def test_matches_are_sent_to_review_over_several_requests(stack, monkeypatch):
    m = month(stack, "f", held="hij", review="o")
    texts = m.texts()
    monkeypatch.setattr(stack, "environment", lambda e=stack.environment: e(TEST_SPEEDUP="5000"))
    with WebUI(stack, operators=["olga"]) as hurried:
        monkeypatch.undo()
        olga = hurried.person("olga")
        page = preview(olga, m, "review")
        assert page.texts_of("mark") == [PHRASE] * 3
        first = olga.post("/matches/apply", page, note="Is there a guide?")
        assert "data-continue" in first.html
        done = finished(olga, first, "/matches/apply")
    assert results(done) == results(page) == dict(goes_to_review=3, already_in_review=["fo"])
    assert m.work() == [] and m.texts() == texts
    assert m.states() == dict(f0="held", fo="high_stakes") | dict.fromkeys(
        ["fh", "fi", "fj"], "sent_to_review"
    )
    note = "draftmill.current_text(job_no) ->> 'note'"
    assert {m.current(note)[id] for id in ("fh", "fi", "fj")} == {"Is there a guide?"}


def test_only_an_operator_with_a_valid_form_can_act(stack, ui, olga):
    m = month(stack, "g", held="h")
    page, numbers, ana = preview(olga, m), m.numbers(), ui.person("ana")
    assert ana.get("/matches?batch=g&text=guide&action=review").status == 403
    assert ana.post("/matches", page).status == ana.post("/matches/apply", page).status == 403
    assert olga.post("/matches/apply", page, token="stale").status == 403
    for field in (dict(action="approve"), dict(text=" "), dict(list="1.99.*"), dict(done="2")):
        assert olga.post("/matches/apply", page, **field).status == 400, field
    assert results(apply(olga, page, action="withdraw")) == dict(overtaken=["gh"])
    assert m.numbers() == numbers and m.states()["gh"] == "held"
