"""The web UI over HTTP: decisions, the order of reviews, the sample and the batches."""
import concurrent.futures
import contextlib
import datetime
import collections
import glob
import json
import re

import pytest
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
def ana(stack, ui, request):
    """A new person for each test."""
    set_undo_seconds(stack, 3600)
    return ui.person(f"ana {request.node.name}")


def in_hours(hours):
    later = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(hours=hours)
    return later.isoformat()


def skip_through(person, batch, n_decided=0):
    """The job numbers of one round."""
    seen, page = [], person.get(f"/?batch={batch}")
    while page.job_no not in seen:
        seen.append(page.job_no)
        assert f" {n_decided + len(seen)} of " in page.text
        page = person.get(page.links["s"])
    return seen


def test_an_empty_ui_says_so(ana):
    assert "Nothing waits for you." in ana.get("/").text
    assert "nothing to score" in ana.get("/sample").text
    assert "No batch" in ana.get("/batches").text


def test_a_review_shows_the_reason_the_draft_the_issues_and_the_variables(stack, ui, ana):
    (number,) = run_jobs(stack, "shown", {"scenario": "stubborn"})
    snippet, advice = stack.sql("SELECT snippet, suggestion FROM draftmill.issue "
                                "WHERE job_no = %s ORDER BY step_no DESC", [number])[0]
    page = ana.get("/?batch=shown")
    for words in ("1 of 1", "It was rewritten as often as allowed", "Confirm the change of plan.",
                  f"1 {advice}", "customerBaker", "What the rounds changed", "tokens, $0.0"):
        assert words in page.text
    assert f'<mark class="flag">{snippet}</mark>' in page.html
    assert "お客様Baker" in ui.person("佐藤", "ja,en;q=0.5").get("/?batch=shown").text


def test_highlights_may_overlap_and_are_numbered_in_reading_order(stack, ana):
    checks = [{"name": f"own-{i}", "type": "forbidden", "terms": [term]}
              for i, term in enumerate(("guaranteed to", "Your plan"))]
    run_jobs(stack, "marks", email(FAILING_BODY, checks=checks))
    page = ana.get("/?batch=marks")
    for words in ("Your plan1 Dear", "changed your plan1 to", "be guaranteed2 to3 help"):
        assert words in page.text
    assert sorted(re.findall(r'id="([im]\d)"', page.html)) == ["i1", "i2", "i3", "m1", "m2", "m3"]


def test_a_decision_brings_the_next_review_and_can_be_undone(stack, ui, ana):
    numbers = run_jobs(stack, "next", email(), email())
    first = ana.get("/?batch=next")
    answer = ana.decide(first, "approve")
    again = ana.post("/decide", first, verdict="approve")
    for one in (answer, again):
        assert one.headers["Location"] == f"/?after={first.job_no}&batch=next"
    assert decisions(stack, *numbers, columns="verdict, login") == [
        ("approve", "draftmill_reviewer")]
    second = ana.follow(answer)
    assert "2 of 2" in second.text and "Approved: Baker · Your plan Undo within 3" in second.text

    ben = ui.person("ben")
    assert ben.post("/undo", ben.get("/"), undo=first.job_no).status == 409
    assert ana.follow(ana.post("/undo", second, undo=first.job_no)).job_no == first.job_no
    assert ana.decide(first, "approve").status == 409, "the old form must not decide again"
    assert decisions(stack, *numbers) == []


def test_a_released_edit_cannot_be_undone(stack, ana):
    (number,) = run_jobs(stack, "out", email(FAILING_BODY))
    set_undo_seconds(stack, 0)
    page = ana.follow(ana.decide(ana.get("/?batch=out"), "edit", body=BODY.replace("\n", "\r\n")))
    assert "Undo" not in page.text and "ask whoever sends" in page.text
    late = ana.post("/undo", page, undo=number)
    assert late.status == 409 and "too late" in late.text and "be glad" in late.text
    assert wait_until(lambda: stack.sql(
        "SELECT fields FROM draftmill.v_output WHERE job_no = %s", [number])[0][0])["body"] == BODY


def test_an_override_covers_only_the_failures_that_it_was_given_for(stack, ana):
    (number,) = run_jobs(stack, "red", email(FAILING_BODY))
    page = ana.get("/?batch=red")
    assert '<mark class="red">guaranteed</mark>' in page.html and "promises" not in page.html
    for blind in ("", "1", "promises"):
        assert ana.decide(page, "approve", override=blind).status == 422
    other = FAILING_BODY.replace("guaranteed", "risk-free")  # the same check finds it
    refused = ana.decide(page, "edit", body=other, override=page.consent)
    assert refused.status == 422 and other in refused.html
    assert "must not be empty" in ana.decide(page, "edit", body=" ").text
    assert ana.decide(page, "reject", draft_no=7).status == 409
    assert decisions(stack, number) == []
    assert ana.decide(refused, "edit", body=other, override=refused.box).status == 303
    assert decisions(stack, number, columns="override") == [('["promises"]',)]


def test_an_override_is_not_offered_if_the_check_forbids_it(stack, ana):
    (number,) = run_jobs(stack, "strict", email(FAILING_BODY.replace("guaranteed", "Rivalware")))
    page = ana.get("/?batch=strict")
    assert page.consent is None and 'value="approve"' not in page.html and "cannot be overridden" in page.text
    for refused in (ana.decide(page, "approve", override="competitors"),
                    ana.decide(page, "edit", body=BODY + " Rivalware.", override="competitors")):
        assert refused.status == 422 and 'name="override"' not in refused.html
    assert decisions(stack, number) == []
    assert ana.decide(page, "edit", body=BODY).status == 303


def test_one_person_cannot_decide_twice_within_half_a_second(stack, ana):
    numbers = run_jobs(stack, "haste", *[email()] * 8)
    pages = [ana.get(f"/review/{number}") for number in numbers]
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        statuses = set(pool.map(
            lambda page: ana.post("/decide", page, verdict="reject").status, pages))
    times = [at.timestamp() for (at,) in decisions(stack, *numbers, columns="at")]
    assert statuses == {303, 429}
    assert all(later - earlier >= 0.499 for earlier, later in zip(times, times[1:]))


def test_what_is_due_comes_first_and_each_person_has_an_order(stack, ui, ana):
    due, japanese, *rest = run_jobs(
        stack, "order", email(not_after=in_hours(23)),
        email(language="ja"), email(not_after=in_hours(25)), *[email()] * 11)
    hers, his = skip_through(ana, "order"), skip_through(ui.person("ben"), "order")
    assert hers[0] == his[0] == due and hers != his
    assert sorted(hers[1:]) == sorted(his[1:]) == sorted(rest)
    assert "1 more in languages" in ana.get("/?batch=order").text
    assert ui.person("佐藤", "ja-JP, en;q=0").get("/?batch=order").job_no == japanese

    page = ana.follow(ana.decide(ana.get(f"/?batch=order&after={due}"), "reject"))
    assert page.job_no == hers[2], "what was skipped comes at the end of the round"
    (new,) = run_jobs(stack, "order", email(not_after=in_hours(1)))
    assert ana.follow(ana.decide(page, "reject")).job_no in (due, new)


def test_a_revised_output_returns_to_its_reviewer_first_and_at_most_twice(stack, ui, ana):
    number, *_ = run_jobs(stack, "revise", {"stakes": "high"}, *[email()] * 5)
    set_undo_seconds(stack, 0)
    page = ana.get(f"/review/{number}?batch=revise")
    assert ana.decide(page, "revise", note=" ").status == 422
    page = ana.get(f"/review/{number}?batch=revise")
    for n_decided, note in enumerate(("Be warmer.", "Be brief."), 1):
        assert ana.decide(page, "revise", note=note).status == 303
        ((number,),) = wait_until(lambda: stack.sql(
            "SELECT job_no FROM draftmill.v_review WHERE changes_requested_by IS NOT NULL"))
        page = ana.get("/?batch=revise")
        assert page.job_no == number and note in page.text
        assert skip_through(ui.person("ben"), "revise", n_decided)[-1] == number
    assert "b" not in page.links
    assert "went back twice" in ana.decide(page, "revise", note="Once more.").text


def test_an_erased_review_shows_nothing(stack, ana):
    (number,) = run_jobs(stack, "erased", email(data_subject="person-1"))
    page = ana.get("/?batch=erased")
    wait_until(lambda: not stack.sql("SELECT FROM draftmill.queue"))
    stack.sql("SELECT draftmill.erase('person-1')")
    for answer in (ana.decide(page, "approve"), ana.get(f"/review/{number}")):
        assert "data were erased" in answer.text and "Baker" not in answer.text


def test_everybody_scores_the_same_thirty_texts(stack, ui, ana):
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
    assert len(set(hers)) == 30 and set(hers) < set(passed) and "3.0 of 5" in done.text
    (later,) = run_jobs(stack, "sample", {})
    assert score_all(ui.person("佐藤", "ja"), 5)[0] == hers
    assert ana.post("/score", first, score=3, job_no=later).status == 409
    assert ana.post("/score", first, score=3).status == 303
    assert stack.sql("SELECT count(*), avg(score) FROM draftmill.v_score") == [(60, 4)]
    assert ana.follow(ana.post("/undo", done, undo=hers[-1])).job_no == hers[-1]
    assert stack.sql("SELECT count(*) FROM draftmill.v_score") == [(59,)]

    stack.sql("UPDATE draftmill.sample SET day = day - 1")
    assert set(score_all(ana, 4)[0]) == {*passed, later} - set(hers)


def test_a_defect_withdraws_the_output_and_cannot_be_undone(stack, ui):
    bo, cy = ui.person("bo"), ui.person("cy", "ja")
    page = bo.get("/sample")
    assert "1 or 2 withdraws the output" in page.text and "取り下げ" in cy.get("/sample").text
    assert cy.get("/sample").job_no == page.job_no
    after = bo.follow(bo.post("/score", page, score=2, note="Wrong amount"))
    assert "Withdrawn" in after.text and 'name="undo"' not in after.html
    assert stack.sql("SELECT job_no, reason, actor, note FROM draftmill.withdrawal") == [
        (page.job_no, "defect", "bo", "Wrong amount")]
    bo.post("/undo", after, undo=page.job_no)
    assert stack.sql("SELECT score FROM draftmill.v_score WHERE reviewer = 'bo'") == [(2,)]
    assert cy.get("/sample").job_no == after.job_no != page.job_no

    stack.sql("DELETE FROM draftmill.sample")
    stack.sql("UPDATE draftmill.release SET ready_at = now() - interval '1 month' "
              "WHERE job_no NOT IN %s", [(page.job_no, after.job_no)])
    assert cy.get("/sample").job_no == after.job_no
    assert stack.sql("SELECT job_no FROM draftmill.sample") == [(after.job_no,)]


def test_an_unfinished_sampling_blocks_no_page(stack, ana):
    run_jobs(stack, "drawn", {})
    stack.sql("DELETE FROM draftmill.sample")
    with contextlib.closing(stack.connect("draftmill_reviewer")) as tool:
        tool.cursor().execute("BEGIN; SELECT draftmill.sample_of('Eve')")
        assert ana.get("/").status == 200


def test_only_an_operators_ui_controls_batches(stack, ana):
    name = "a&b ü"
    run_jobs(stack, name, email())
    stack.sql("SELECT draftmill.change_batch(%s, 'paused', 1500000)", [name])
    review, seen = ana.get("/?batch=a%26b%20%C3%BC"), ana.get("/batches")
    assert "$0.00 / $1.50" in seen.text and "/?batch=a%26b%20%C3%BC" in seen.html
    assert "<button" not in seen.html
    assert ana.post("/batch", review, batch=name, do="cancel").status == 403
    with WebUI(stack, operators=["olga"]) as own:
        olga = own.person("olga")
        page = olga.get("/batches")
        assert olga.post("/batch", page, batch="unknown", do="cancel").status == 400
        assert [olga.post("/batch", page, do=do).status
                for do in ("resume", "pause", "cancel", "resume")] == [303, 303, 303, 409]
        assert olga.decide(olga.get("/"), "reject").status == 303
    assert stack.sql("SELECT state FROM draftmill.batch_change WHERE actor = 'olga' "
                     "ORDER BY change_no") == [("running",), ("paused",), ("canceled",)]
    assert "its batch was canceled" in ana.decide(review, "approve").text


def test_every_sentence_has_a_japanese_translation(stack):
    def read(pattern):
        return "".join(open(path, encoding="utf-8").read()
                       for path in glob.glob(f"{ROOT}/src/ui/{pattern}"))

    words = collections.defaultdict(dict)
    for path in glob.glob(f"{ROOT}/src/ui/translations/*.json"):
        for table, entries in json.loads(read(path.removeprefix(f"{ROOT}/src/ui/"))).items():
            assert all(words[table].get(key, entry) == entry for key, entry in entries.items()), \
                f"{path} contradicts another file: {[key for key in entries if words[table].get(key, entries[key]) != entries[key]]}"
            words[table].update(entries)
    said = re.findall(r'\btr\(\s*req,\s*"(.*?)",', re.sub(r'"\s+"', "", read("*.c") + read("*/*.c")))
    assert len(said) > 20
    assert not {*said, *re.findall(r"{{_(.*?}?)}}(?!})", read("*/*.html"))} - set(words["ja"])
    for english, japanese in words["ja"].items():  # Japanese has no plurals, such as {n|job/jobs}
        assert set(re.findall(r"{[^/}]+}", english)) == set(re.findall(r"{[^}]+}", japanese)), english
    reasons = stack.sql("SELECT name FROM draftmill.stop_reason WHERE outcome = 'escalated'")
    # The web UI shows the loop's own sentence for any other reason.
    assert not set(words["reasons"]) - {name for (name,) in reasons}
