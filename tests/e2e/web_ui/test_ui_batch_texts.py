"""The texts of a batch in the web UI: its page, the search, and the download for a reader."""

import csv
import html
import io
import re
import unicodedata
import urllib.parse

import pytest
from fixes import PHRASE, Month, letter
from invoices import decide, mailing_stack, working
from planted import plant
from ui import WebUI, email, run_jobs

HOSTILE = "<script>alert(1)</script>"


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


@pytest.fixture(scope="module")
def month(stack):
    """A batch that no test changes. All texts but `plain` have PHRASE."""
    m = Month(stack, "m", checks=[])
    m.send(
        letter("plain"),
        letter("pat@example.org", phrase=True, email="pat@example.org", reference="R-pat"),
        *(letter(id, phrase=True) for id in ("withdrawn", "corrected")),
        *(letter(id, phrase=True, review=True) for id in ("open", "edited", "rejected")),
    )
    m.work()
    m.edit("edited", "Write to Ana.Lee+x@example.org. x% a_b")
    decide(stack, "rejected", "reject", note="no")
    m.run("withdraw", "withdrawn")
    m.send(letter("corrected", phrase=True, portal="https://example.com/portal/new"))
    m.work()
    assert m.states()["edited"] == "held", stack.sql("TABLE draftmill.revocation")
    return m


def search(person, batch, text, path="/jobs", **more):
    page = person.get(f"{path}?" + urllib.parse.urlencode(dict(batch=batch, text=text, **more)))
    assert page.status == 200, page.text
    return page


def listed(page):
    return sorted(re.findall(r'href="/job\?no=\d+">(.*?)<', page.html))


def rows_of(page):
    assert page.headers["Content-Type"].startswith("text/csv")
    return list(csv.DictReader(io.StringIO(page.html.removeprefix("\ufeff"), newline="")))


def test_a_batch_shows_its_texts_and_the_list_their_first_lines(month, olga):
    page = olga.get("/batch?name=m")
    first_line = month.texts()["plain"].splitlines()[0]
    assert len(page.texts_of("article")) == 5
    assert first_line in page.text_of("article") and PHRASE not in first_line
    assert "withdrawn" not in page.text_of("#texts") and "rejected" not in page.text_of("#texts")
    assert 'name="text"' in page.html and "/jobs-held.csv?batch=m" in page.html
    assert olga.get("/jobs?batch=m").texts_of(".headline") == [first_line] * 7


def test_the_search_finds_the_current_texts(month, olga):
    page = search(olga, "m", PHRASE.upper())
    assert listed(page) == ["corrected", "edited", "open", "pat@example.org"]
    assert page.texts_of("mark") == [PHRASE] * 4
    assert all(f"we have put a {PHRASE} to the" in one for one in page.texts_of(".excerpt"))
    assert re.findall(r"\d+", page.text_of("#matches"))[:3] == ["4", "3", "1"]
    assert listed(search(olga, "m", PHRASE, status="needs_review")) == ["open"]
    assert listed(search(olga, "m", PHRASE, reason="high_stakes")) == ["edited", "open"]
    assert listed(search(olga, "m", "portal/new")) == ["corrected"]
    assert listed(search(olga, "m", "portal/corrected")) == []
    assert listed(search(olga, "other", PHRASE)) == []


def test_words_are_literal(month, olga):
    for words in ("%", "_", "x% A_B", "lee+x"):
        assert listed(search(olga, "m", words)) == ["edited"], words
    for words in ("\\", "s.ort", "short%guide", "(", "[a-z]", "***:x", "'", HOSTILE, "𝐛" * 300):
        page = search(olga, "m", f"{words}q")
        assert listed(page) == [] and HOSTILE not in page.html, words


@pytest.mark.parametrize(
    "words, text, found",
    [
        ("größe", "Die GRÖSSE, die Größe", ["GRÖSSE", "Größe"]),
        ("STRASSE", "Straße", ["Straße"]),
        ("λόγος", "ΛΌΓΟΣ", ["ΛΌΓΟΣ"]),
        ("ПРОСИМ", "Мы просим", ["просим"]),
        ("istanbul", "İSTANBUL", ["İSTANBUL"]),
        ("ください", "ご容赦ください。ご連絡ください", ["ください"] * 2),
        ("ください", unicodedata.normalize("NFD", "ください"), ["くた\u3099さい"]),
        (unicodedata.normalize("NFD", "café 안녕"), "CAFÉ 안녕", ["CAFÉ 안녕"]),
        ("cafe", "cafe\u0301 café", []),
        ("abc１", "ＡＢＣ1", ["ＡＢＣ1"]),
        ("ｶﾞｲﾄﾞ", "ガイド", ["ガイド"]),
        ("don't", "Don’t", ["Don’t"]),
        ("a\u3000 b", "a\u00a0b, a \r\nb, a\n\nb, ab", ["a\u00a0b", "a \r\nb"]),
        ("aa", "aaa", ["aa"]),
        ("\\d.$", "1. \\d.$", ["\\d.$"]),
    ],
)
def test_spellings(stack, words, text, found):
    query = "SELECT draftmill.find_words(%s, draftmill.words_pattern(%s))"
    ((spans,),) = stack.sql(query, [text, words])
    assert [text.encode()[s["at"] :][: s["length"]].decode() for s in spans] == found


def test_subjects_and_japanese_and_markup(stack, olga):
    body = f"請求書をご確認ください。{HOSTILE} C:\\temp"
    with working(stack):
        run_jobs(stack, "tokyo", email(body), email())
    assert olga.get("/jobs?batch=tokyo").texts_of(".headline") == ["Your plan"] * 2
    for words in ("ご確認", HOSTILE, ":\\t"):
        page = search(olga, "tokyo", words)
        assert page.texts_of("mark") == [words] and len(listed(page)) == 1
        assert HOSTILE not in page.html
    assert listed(search(olga, "tokyo", "plan 請求書")) == []


def test_the_count_is_exact_and_the_pages_have_every_match(own_stack):
    own_stack.create_database()
    plant(own_stack, 2500, batch="big", escalates=0.2, mode="oneshot")
    plant(own_stack, 30, batch="small", escalates=0.2)
    with WebUI(own_stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        assert "2,500" in search(olga, "big", "TEXT").text_of("#matches")
        first = search(olga, "small", "text")
        second = olga.get(html.unescape(re.search(r'rel="next"\s+href="(.*?)"', first.html)[1]))
        assert len(listed(first)) == 20 and len({*listed(first), *listed(second)}) == 30
        assert 'rel="next"' not in second.html and 'rel="prev"' in second.html


def test_the_download_has_the_held_texts_and_nothing_to_send_them_with(month, olga):
    page = search(olga, "m", "", "/jobs-held.csv")
    numbers, texts = month.numbers(), month.texts()
    texts["edited"] = texts["edited"].replace("Ana.Lee+x@example.org", "[redacted]")
    assert sorted(rows_of(page), key=str) == sorted(
        (
            {"id": f"job {numbers[id]}", "text": texts[id]}
            for id in ("plain", "pat@example.org", "corrected", "edited")
        ),
        key=str,
    )
    assert "@" not in page.html and "portal" not in page.html
    assert len(rows_of(search(olga, "m", PHRASE, "/jobs-held.csv"))) == 3


def test_the_download_masks_what_a_draft_repeats(stack, olga):
    m = Month(stack, "d", fields=["subject", "body"], template={"body": "{{body}}"}, checks=[])
    variables = m.profile["variables"] | {"pay": {"type": "url"}}
    m.change(variables=variables, disabled_checks=["grounding"])
    draft = {"subject": "=1+1", "body": "Pay at https://example.com/p/7 now."}
    m.send(letter("d1", review=True, pay="https://example.com/p/7") | {"draft": draft})
    m.work()
    added = " See example.com/portal/d1。ご連絡はa@b.jpまで。田中@例え.jp 3 @ 5"
    decide(stack, "d1", "edit", fields=draft | {"body": draft["body"] + added})
    m.work()
    (row,) = rows_of(search(olga, "d", "", "/jobs-held.csv"))
    assert list(row) == ["id", "subject", "body"] and row["subject"] == "'=1+1"
    assert row["body"] == "Pay at * now. See *。ご連絡は*まで。* 3 @ 5".replace("*", "[redacted]")


def test_a_reviewer_can_neither_search_nor_download(month, ui):
    for path in ("/jobs", "/jobs-held.csv"):
        assert ui.person("ana").get(f"{path}?batch=m&text=guide").status == 403
