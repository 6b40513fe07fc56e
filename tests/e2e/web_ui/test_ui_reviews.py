"""The web UI over HTTP: decisions, the order of reviews and the sample."""

import concurrent.futures
import contextlib
import collections
import glob
import json
import re
import urllib.parse

import pytest
from golden import golden, without_numbers
from jobs import from_now
from reviews import set_undo_seconds
from ui import BODY, FAILING_BODY, WebUI, decisions, email, run_jobs
from patience import avoid_midnight
from stack import ROOT, wait_until


@pytest.fixture(scope="module")
def ui(stack):
    avoid_midnight()
    stack.start_worker()
    with WebUI(stack) as started:
        yield started


@pytest.fixture
def own_ui(own_stack):
    """For the tests of the daily sample, which is drawn from all outputs."""
    avoid_midnight()
    own_stack.start_worker()
    with WebUI(own_stack) as started:
        yield started


@pytest.fixture
def ana(stack, ui, request):
    """A new person for each test."""
    set_undo_seconds(stack, 3600)
    return ui.person(f"ana {request.node.name}")


def skip_through(person, batch, n_decided=0):
    """The job numbers of one round."""
    seen, page = [], person.get(f"/review?batch={batch}")
    while page.job_no not in seen:
        seen.append(page.job_no)
        assert f" {n_decided + len(seen)} of " in page.text
        page = person.get(page.links["s"])
    return seen


def progress(page):
    """The text of a spot check's card, which comes before the job's variables."""
    return page.text_of("aside").partition(page.texts_of(".field")[0])[0]


def test_an_empty_ui_says_so(own_stack):
    with WebUI(own_stack) as ui:
        for path in ("/review", "/sample"):
            golden(ui.person("ana").get(path).text_of(".lead"))


def test_a_review_shows_the_reason_the_draft_the_issues_and_the_variables(stack, ui, ana):
    (number,) = run_jobs(stack, "shown", {"scenario": "stubborn"})
    snippet, advice = stack.sql(
        "SELECT snippet, suggestion FROM draftmill.issue WHERE job_no = %s ORDER BY step_no DESC",
        [number],
    )[0]
    page = ana.get("/review?batch=shown")
    for words in (advice, "Baker", "Confirm the change of plan."):
        assert words in page.text
    assert "1 of 1" in page.text and "<ins>" in page.html
    golden(page.text_of(".first").removesuffix(" " + page.text_of("#loop-changes")))
    assert f'class="bad">{snippet}</mark>' in page.html
    assert "/job?" not in page.html and "/batch?" not in page.html, "these are for operators"
    golden(
        ui.person("佐藤", "ja,en;q=0.5")
        .get("/review?batch=shown")
        .text_of(".variables")
        .partition(" Baker")[0]
    )


def test_highlights_may_overlap_and_are_numbered_in_reading_order(stack, ana):
    checks = [
        {"name": f"own-{i}", "type": "forbidden", "terms": [term]}
        for i, term in enumerate(("guaranteed to", "Your plan"))
    ]
    run_jobs(stack, "marks", email(FAILING_BODY, checks=checks))
    page = ana.get("/review?batch=marks")
    for words in ("1Your plan Dear", "changed 1your plan to", "be 23guaranteed to help"):
        assert words in page.text
    assert re.findall(r'id="issue-(\d)"', page.html) == ["1", "2", "3"]


def test_a_decision_brings_the_next_review_and_can_be_undone(stack, ui, ana):
    numbers = run_jobs(stack, "next", email(), email())
    first = ana.get("/review?batch=next")
    answer = ana.decide(first, "approve")
    again = ana.post("/decide", first, verdict="approve")
    for one in (answer, again):
        assert one.headers["Location"] == f"/review?after={first.job_no}&batch=next"
    assert decisions(stack, *numbers, columns="verdict, login") == [
        ("approve", "draftmill_reviewer")
    ]
    second = ana.follow(answer)
    assert "2 of 2" in second.text
    golden(without_numbers(second.text_of(".last")))

    ben = ui.person("ben")
    assert ben.post("/undo", ben.get("/review"), undo=first.job_no).status == 409
    assert ana.follow(ana.post("/undo", second, undo=first.job_no)).job_no == first.job_no
    assert ana.decide(first, "approve").status == 409, "the old form must not decide again"
    assert decisions(stack, *numbers) == []


def test_a_released_edit_cannot_be_undone(stack, ana):
    (number,) = run_jobs(stack, "out", email(FAILING_BODY))
    set_undo_seconds(stack, 0)
    page = ana.follow(
        ana.decide(ana.get("/review?batch=out"), "edit", body=BODY.replace("\n", "\r\n"))
    )
    assert 'name="undo"' not in page.html
    late = ana.post("/undo", page, undo=number)
    assert late.status == 409 and "be glad" in late.text
    golden(late.text_of(".notice"))
    assert (
        wait_until(
            lambda: stack.sql("SELECT fields FROM draftmill.v_output WHERE job_no = %s", [number])[
                0
            ][0]
        )["body"]
        == BODY
    )


def test_an_override_covers_only_the_failures_that_it_was_given_for(stack, ana):
    (number,) = run_jobs(stack, "failing-check", email(FAILING_BODY))
    page = ana.get("/review?batch=failing-check")
    assert 'class="bad">guaranteed</mark>' in page.html and "a" not in page.links
    for blind in ("", "1", "promises"):
        assert ana.decide(page, "approve", override=blind).status == 422
    other = FAILING_BODY.replace("guaranteed", "risk-free")  # the same check finds it
    refused = ana.decide(page, "edit", body=other, override=page.consent)
    assert refused.status == 422 and other in refused.html
    golden(ana.decide(page, "edit", body=" ").text_of(".notice"))
    assert ana.decide(page, "reject", draft_no=7).status == 409
    assert decisions(stack, number) == []
    assert ana.decide(refused, "edit", body=other, override=refused.box).status == 303
    assert decisions(stack, number, columns="override") == [('["promises"]',)]


def test_a_serious_issue_needs_an_override_too(stack, ana):
    serious, clean = run_jobs(stack, "serious", {"scenario": "stubborn"}, {"stakes": "high"})
    page = ana.get(f"/review/{clean}")
    assert page.consent is None and "A" not in page.links and 'data-key="a"' in page.html
    page = ana.get(f"/review/{serious}")
    assert page.links["A"].startswith("#approve") and 'data-key="a"' not in page.html
    assert ana.decide(page, "approve").status == 422
    assert ana.decide(page, "approve", override=page.consent).status == 303
    assert decisions(stack, serious, columns="override") == [('["serious-issues"]',)]


def test_an_unchanged_text_keeps_its_issues_in_later_rounds(stack, ui, ana):
    (number,) = run_jobs(stack, "unchanged", {"scenario": "echo"})
    set_undo_seconds(stack, 0)
    page = ana.get(f"/review/{number}")
    marks = re.findall(r'class="bad">(.*?)</mark>', page.html)
    assert marks
    golden(page.text_of(".first"))
    for _ in range(2):
        assert ana.decide(page, "revise", note="Remove that sentence.").status == 303
        ((number,),) = wait_until(
            lambda: stack.sql(
                (
                    "SELECT job_no FROM draftmill.v_review JOIN draftmill.job USING (job_no) WHERE"
                    " parent_no = %s"
                ),
                [number],
            )
        )
        page = ana.get(f"/review/{number}")
        assert re.findall(r'class="bad">(.*?)</mark>', page.html) == marks
        assert 'data-key="a"' not in page.html
        golden(page.text_of(".first"))
    golden(ui.person("佐藤", "ja").get(f"/review/{number}").text_of(".first"))
    assert ana.decide(page, "approve").status == 422
    assert ana.decide(page, "reject").status == 303


@pytest.mark.parametrize(
    "body, rest",
    [
        ("Dear Baker,\n\nOne. It is guaranteed. Two.", "Dear Baker,\n\nOne. Two."),
        ("One. It is guaranteed.\n\nTwo.", "One.\n\nTwo."),
        ("One.\n\nIt is guaranteed. Two.", "One.\n\nTwo."),
        ("It is guaranteed. Two.", "Two."),
        ("はい。絶対に大丈夫です。以上。", "はい。以上。"),
    ],
)
def test_delete_sentence_opens_the_editor_without_it(stack, ana, body, rest):
    (number,) = run_jobs(stack, "delete", email(body, language="en" if body.isascii() else "ja"))
    link = ana.get(f"/review/{number}").links["1"].removesuffix("#edit")
    page = ana.get(link)
    assert f"\n{rest}</textarea>" in page.html and "panel open" in page.html
    for at, length in ((0, 10**6), (10**6, 1), (-1, 2), (13, 1), (14, 1), (0, 20), (9, 1)):
        assert ana.get(f"/review/{number}?delete={at}&length={length}").status == 200
    assert decisions(stack, number) == []


def test_all_languages_are_shown_until_a_filter_is_chosen_and_remembered(stack, ana):
    name = "für; a=b. ü"
    run_jobs(stack, "english", email())
    (german,) = run_jobs(stack, name, email(language="de"))
    assert ana.get(f"/review?batch={urllib.parse.quote(name)}").job_no == german
    for query in ("language=de&batch=", f"language=&batch={urllib.parse.quote(name)}"):
        cookie = {
            "Cookie": "a=b; " + ana.get(f"/review?{query}").headers["Set-Cookie"].split(";")[0]
        }
        page = ana.get("/review", cookie)
        assert page.job_no == german and "1 of 1" in page.text and "filter on" in page.html
    assert "filter on" not in ana.get("/review?language=&batch=", cookie).html
    golden(without_numbers(ana.get("/review?language=fr").text_of(".lead")))
    for finished in ("language=fr", "batch=last-month", "reason=timeout"):
        stale = {"Cookie": ana.get(f"/review?{finished}").headers["Set-Cookie"].split(";")[0]}
        for page in (ana.get("/review", stale), ana.get(f"/review/{german}", stale)):
            assert page.job_no and "filter on" not in page.html
    for junk in ("", "batch", "batch.f", "batch.ff", "batch.00", "language.7d", "." * 999):
        page = ana.get("/review", {"Cookie": f"draftmill_review={junk}"})
        assert page.status == 200 and "filter on" not in page.html


def test_the_queue_is_filtered_by_reason(stack, ana):
    *high, other, last = run_jobs(
        stack, "reasons", {"stakes": "high"}, {"stakes": "high"}, {"scenario": "stubborn"}, email()
    )
    for reason, expected in (
        ("high_stakes", high),
        ("max_iterations", [other]),
        ("not_high_stakes", [other, last]),
    ):
        assert sorted(skip_through(ana, f"reasons&reason={reason}")) == sorted(expected)
    page = ana.get("/review?batch=reasons&reason=not_high_stakes")
    assert re.search(r'value="high_stakes"[^(]*\(2\)', page.html)
    cookie = {"Cookie": page.headers["Set-Cookie"].split(";")[0]}
    page = ana.follow(ana.decide(page, "reject", note="wrong plan"))
    assert page.job_no in (other, last) and ana.get("/review", cookie).job_no == page.job_no
    assert "2 of 2" in page.text
    assert not ana.follow(ana.decide(page, "reject", note="wrong plan")).texts_of(".reading")


def test_an_override_is_not_offered_if_the_check_forbids_it(stack, ana):
    (number,) = run_jobs(stack, "strict", email(FAILING_BODY.replace("guaranteed", "Rivalware")))
    page = ana.get("/review?batch=strict")
    assert page.consent is None and 'value="approve"' not in page.html
    golden(page.text_of(".first"))
    for refused in (
        ana.decide(page, "approve", override="competitors"),
        ana.decide(page, "edit", body=BODY + " Rivalware.", override="competitors"),
    ):
        assert refused.status == 422 and 'name="override"' not in refused.html
    assert decisions(stack, number) == []
    assert ana.decide(page, "edit", body=BODY).status == 303


def test_one_person_cannot_decide_twice_within_half_a_second(stack, ana):
    numbers = run_jobs(stack, "haste", *[email()] * 8)
    pages = [ana.get(f"/review/{number}") for number in numbers]
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        statuses = set(
            pool.map(lambda page: ana.post("/decide", page, verdict="reject").status, pages)
        )
    times = [at.timestamp() for (at,) in decisions(stack, *numbers, columns="at")]
    assert statuses == {303, 429}
    assert all(later - earlier >= 0.499 for earlier, later in zip(times, times[1:]))


def test_what_is_due_comes_first_and_each_person_has_an_order(stack, ui, ana):
    due, *rest = run_jobs(
        stack,
        "order",
        email(not_after=from_now(hours=23)),
        email(language="ja"),
        email(not_after=from_now(hours=25)),
        *[email()] * 10,
    )
    hers, his = skip_through(ana, "order"), skip_through(ui.person("ben"), "order")
    assert hers[0] == his[0] == due and hers != his
    assert sorted(hers[1:]) == sorted(his[1:]) == sorted(rest)

    page = ana.follow(ana.decide(ana.get(f"/review?batch=order&after={due}"), "reject"))
    assert page.job_no == hers[2], "what was skipped comes at the end of the round"
    (new,) = run_jobs(stack, "order", email(not_after=from_now(hours=1)))
    assert ana.follow(ana.decide(page, "reject")).job_no in (due, new)


def test_a_revised_output_returns_to_its_reviewer_first_and_at_most_twice(stack, ui, ana):
    number, *_ = run_jobs(stack, "revise", {"stakes": "high"}, *[email()] * 5)
    set_undo_seconds(stack, 0)
    page = ana.get(f"/review/{number}?batch=revise")
    assert ana.decide(page, "revise", note=" ").status == 422
    page = ana.get(f"/review/{number}?batch=revise")
    for n_decided, note in enumerate(("Be warmer.", "Be brief."), 1):
        assert ana.decide(page, "revise", note=note).status == 303
        ((number,),) = wait_until(
            lambda: stack.sql(
                "SELECT job_no FROM draftmill.v_review "
                "WHERE batch = 'revise' AND changes_requested_by IS NOT NULL"
            )
        )
        page = ana.get("/review?batch=revise")
        assert page.job_no == number and note in page.text and 'data-key="a"' in page.html
        assert "<ins>" in page.html
        assert skip_through(ui.person("ben"), "revise", n_decided)[-1] == number
    assert "c" not in page.links
    golden(ana.decide(page, "revise", note="Once more.").text_of(".notice"))


def test_an_erased_review_shows_nothing(stack, ana):
    (number,) = run_jobs(stack, "erased", email(data_subject="person-1"))
    page = ana.get("/review?batch=erased")
    wait_until(lambda: not stack.sql("SELECT FROM draftmill.queue"))
    stack.sql("SELECT draftmill.erase('person-1')")
    for answer in (ana.decide(page, "approve"), ana.get(f"/review/{number}")):
        assert "Baker" not in answer.text
        golden(answer.text_of("h1", ".notice"))


def test_everybody_scores_the_same_thirty_texts(own_ui):
    stack, ana = own_ui.stack, own_ui.person("ana")
    passed = run_jobs(stack, "sample", *[{}] * 40)

    def score_all(person, score):
        seen, page = [], person.get("/sample")
        while page.job_no:
            seen.append(page.job_no)
            page = person.follow(person.post("/score", page, score=score, note="reason"))
        return seen, page

    first = ana.get("/sample")
    assert [ana.post("/score", first, score=bad).status for bad in (0, 6, "x")] == [400] * 3
    hers, done = score_all(ana, 3)
    assert len(set(hers)) == 30 and set(hers) < set(passed)
    golden(done.text_of(".lead"))
    (later,) = run_jobs(stack, "sample", {})
    assert score_all(own_ui.person("佐藤", "ja"), 5)[0] == hers
    assert ana.post("/score", first, score=3, job_no=later).status == 409
    assert ana.post("/score", first, score=3).status == 303
    assert stack.sql("SELECT count(*), avg(score) FROM draftmill.v_score") == [(60, 4)]
    assert ana.follow(ana.post("/score", done, undo=hers[-1])).job_no == hers[-1]
    assert stack.sql("SELECT count(*) FROM draftmill.v_score") == [(59,)]

    stack.sql("UPDATE draftmill.sample SET day = day - 1")
    assert set(score_all(ana, 4)[0]) == {*passed, later} - set(hers)


def test_a_defect_withdraws_the_output_and_cannot_be_undone(own_ui):
    stack, bo, cy = own_ui.stack, own_ui.person("bo"), own_ui.person("cy", "ja")
    run_jobs(stack, "sample", {}, {}, {})
    page = bo.get("/sample")
    for shown in (page, cy.get("/sample")):
        shown.omit(".named")
        golden(shown.text_of(".actions"))
    assert cy.get("/sample").job_no == page.job_no
    after = bo.follow(bo.post("/score", page, score=2, note="Wrong amount"))
    assert 'name="undo"' not in after.html
    golden(after.text_of("[role=status]").partition(":")[0])
    assert stack.sql("SELECT job_no, reason, actor, note FROM draftmill.withdrawal") == [
        (page.job_no, "defect", "bo", "Wrong amount")
    ]
    assert bo.post("/score", after, undo=page.job_no).status == 409
    assert stack.sql("SELECT score FROM draftmill.v_score WHERE reviewer = 'bo'") == [(2,)]
    assert cy.get("/sample").job_no == after.job_no != page.job_no

    stack.sql("DELETE FROM draftmill.sample")
    stack.sql(
        "UPDATE draftmill.release SET ready_at = now() - interval '1 month' WHERE job_no NOT IN %s",
        [(page.job_no, after.job_no)],
    )
    assert cy.get("/sample").job_no == after.job_no
    assert stack.sql("SELECT job_no FROM draftmill.sample") == [(after.job_no,)]


def test_a_spot_check_is_found_scored_and_finished(stack, ana):
    numbers = run_jobs(stack, "spot", *[{"hold": True}] * 61)
    assert ana.get("/read?batch=none").status == 404
    stack.sql("SELECT draftmill.start_spot_check('spot')")
    assert 'href="/spot-check"' in ana.get("/review").html
    assert 'href="/read?batch=spot"' in ana.get("/spot-check").html
    first = ana.get("/read?batch=spot")
    first.omit(".named")
    golden(first.text_of("#progress", ".actions"))
    assert "s" not in first.links and "/batch?" not in first.html
    page = ana.follow(ana.post("/read", first, verdict="fine"))
    page = ana.follow(ana.post("/read", page, undo=first.job_no))
    assert page.job_no == first.job_no
    for _ in range(59):
        numbers.remove(page.job_no)
        page = ana.follow(ana.post("/read", page, verdict="fine"))
    golden(page.text_of("#result"))
    assert "batch=spot" not in ana.get("/spot-check").html
    assert not ana.get("/read?batch=spot&part=beyond").job_no
    with WebUI(stack, operators=["olga"]) as own:
        olga = own.person("olga")
        page = olga.get("/read?batch=spot&part=beyond")
        assert page.job_no == min(numbers)
        page = olga.follow(olga.post("/read", page, verdict="defect", note="<b>Wrong</b> plan"))
        assert page.job_no == olga.get("/read?batch=spot&part=beyond").job_no == max(numbers)
    assert stack.sql(
        "SELECT state, n_checked, n_defects FROM draftmill.v_spot_check WHERE batch = 'spot'"
    ) == [("met", 59, 0)]
    wait_until(lambda: stack.sql("SELECT FROM draftmill.v_review WHERE batch = 'spot'"))
    review = ana.get("/review?batch=spot")
    assert "<b>Wrong</b> plan" in review.text and review.consent
    golden(review.text_of(".first"))


def test_an_unfinished_sampling_blocks_no_page(stack, ana):
    run_jobs(stack, "drawn", {})
    stack.sql("DELETE FROM draftmill.sample")
    with contextlib.closing(stack.connect("draftmill_reviewer")) as tool:
        tool.cursor().execute("BEGIN; SELECT draftmill.sample_of('Eve')")
        assert ana.get("/sample").status == 200


def test_every_sentence_has_a_japanese_translation(stack):
    def read(pattern):
        return "".join(
            open(path, encoding="utf-8").read() for path in glob.glob(f"{ROOT}/src/ui/{pattern}")
        )

    words = collections.defaultdict(dict)
    for path in glob.glob(f"{ROOT}/src/ui/translations/*.json"):
        for table, entries in json.loads(read(path.removeprefix(f"{ROOT}/src/ui/"))).items():
            assert not words[table].keys() & entries, f"{path} repeats an entry of another file"
            words[table].update(entries)
    said = re.findall(
        r'\btr\(\s*req,\s*"(.*?)",', re.sub(r'"\s+"', "", read("*.c") + read("*/*.c"))
    )
    assert len(said) > 20
    assert not {*said, *re.findall(r"{{_(.*?}?)}}(?!})", read("*/*.html"))} - set(words["ja"])
    for english, japanese in words["ja"].items():  # Japanese has no plurals, such as {n|job/jobs}
        assert set(re.findall(r"{[^/}]+}", english)) == set(
            re.findall(r"{[^}]+}", japanese)
        ), english
    reasons = stack.sql("SELECT name FROM draftmill.stop_reason WHERE outcome = 'escalated'")
    # The web UI shows the loop's own sentence for any other reason.
    assert not set(words["reasons"]) - {name for (name,) in reasons}
