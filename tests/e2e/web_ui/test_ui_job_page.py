"""The job page: the output, the sources of its figures, the audit trail, and withdrawal."""

import html
import json
import pathlib
import re

import pytest
from golden import golden, lines_with, without_numbers
from jobs import QUICK_GROUP, QUICK_MODEL, job, send
from reviews import decide, review_of, set_undo_seconds, undo, wait_settled
from stack import Stack, own_config, wait_until
from ui import BODY, FAILING_BODY, WebUI, email, run_jobs

HOSTILE = '"><img src=x onerror=alert(1)>'


@pytest.fixture(scope="module")
def stack(tmp_path_factory):
    config = pathlib.Path(own_config(tmp_path_factory.mktemp("job")))
    letter = (config.parent / "profiles/customer-letter.yaml").read_text()
    (config.parent / "profiles/two.yaml").write_text(letter + "candidates: 2\n")
    with Stack(config=str(config)) as stack:
        stack.settings.update(QUICK_GROUP, DRAFTMILL_WORKER_STATE_DIR=f"{stack.folder}/state")
        stack.create_database()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        yield stack


@pytest.fixture(scope="module")
def ui(stack):
    set_undo_seconds(stack, 0)
    stack.start_worker()
    with WebUI(stack, operators=["olga"]) as ui:
        yield ui


@pytest.fixture
def olga(ui):
    return ui.person("olga")


def run(stack, batch, **members):
    """Runs one job, and returns its number and ID."""
    (no,) = run_jobs(stack, batch, members)
    return no, stack.sql("SELECT id FROM draftmill.job WHERE job_no = %s", [no])[0][0]


def page_of(person, no):
    page = person.get(f"/job?no={no}")
    assert page.status == 200, page.text
    return page


def texts(page, pattern):
    return [
        " ".join(html.unescape(re.sub("<[^>]*>", "", found)).split())
        for found in re.findall(pattern, page.html, re.S)
    ]


def steps(page):
    return texts(page, r"<h3>(.*?)</h3>")


def story(page):
    """The job's state, any notice, and the headings of its timeline."""
    return page.text_of(".badge").splitlines()[0] + "\n" + page.text_of(".notice", "h3")


def bodies(page):
    """Whether each collapsed body is a request or a response."""
    return re.findall(r'<details data-body="(\w+)">', page.html)


def stored_bodies(stack, no):
    return stack.sql(
        "SELECT request, request_status, response FROM draftmill.v_call "
        "WHERE job_no = %s ORDER BY call_no",
        [no],
    )


def tamper(stack, statement):
    stack.sql(
        f"SET session_replication_role = replica; {statement}; RESET session_replication_role"
    )


def is_verified(page):
    return 'class="badge good">✓' in page.html


def wait_state(stack, no, state):
    wait_until(
        lambda: stack.sql(
            "SELECT FROM draftmill.v_job_status WHERE job_no = %s AND state = %s", [no, state]
        )
    )


def agreed_page(stack, person, no):
    """Returns the page of a job at rest, after comparing it with `show` and the database."""
    page, shown = page_of(person, no), stack.draftmill("show", str(no)).stdout
    assert page.texts_of(".badge")[0].lower() in shown.splitlines()[0]
    told = page.text_of("h3", "dl")
    ((round, n_scores),) = stack.sql(
        "SELECT round, (SELECT count(score) FROM draftmill.score WHERE job_no = job.job_no)"
        " FROM draftmill.job WHERE job_no = %s",
        [no],
    )
    rounds = re.findall(r"Round +(\d+)", page.text_of("dl"))
    assert rounds == re.findall(r"Round +(\d+)", shown) == ([str(round)] if round else [])
    assert not round or f"Round {round} started" in told
    scores = re.compile(r"(Scored \d of 5|Score retracted) by (\w+)")
    assert scores.findall(told) == scores.findall(shown) and told.count("Scored") == n_scores
    refusals = stack.sql(
        "SELECT detail FROM draftmill.v_decision WHERE job_no = %s AND state = 'refused'", [no]
    )
    assert told.count("was refused") == len(refusals)
    assert len(re.findall(r"was refused|\(refused\)", shown)) == len(refusals)
    assert all(detail in shown and detail in page.text for detail, in refusals)
    page.omit(".refusal")
    assert not re.findall(r"`|\b[a-z]+_[a-z]+|\w\[\d+\]", page.text_of("main"))
    return page


def withdraw(person, no, note="The invoice was paid."):
    return person.post("/withdraw", page_of(person, no), note=note)


def test_the_timeline_shows_what_was_flagged_and_how_it_was_changed(stack, olga):
    no, _ = run(stack, "refined", scenario="tone")
    page = page_of(olga, no)
    assert is_verified(page)
    golden(story(page))
    ((snippet, suggestion),) = stack.sql(
        "SELECT snippet, suggestion FROM draftmill.issue WHERE job_no = %s", [no]
    )
    assert snippet in texts(page, r"<mark[^>]*>(.*?)</mark>") and suggestion in page.text
    assert "<del" in page.html and re.search(r"\b80\b", page.text_of(".timeline"))


def test_a_repair_follows_its_failed_check(stack, olga):
    page = page_of(olga, run(stack, "repaired", scenario="forbidden")[0])
    golden(story(page))
    assert any(re.match(r"1 \D+ \d+ ", badge) for badge in page.texts_of(".badge"))


def test_each_figure_links_to_its_source(stack, olga):
    no, _ = run(stack, "figures", scenario="derived", profile="customer-letter")
    page = page_of(olga, no)
    links = re.findall(r'class="figure[^"]*"[^>]*href="#([^"]+)"', page.html)
    assert links and all(f'id="{target}" ' in page.html for target in links)
    golden(lines_with(page.text_of("tr"), "4,200"))
    golden(lines_with(page.text_of("p"), "4,200").splitlines()[-1])


def test_failed_calls_and_a_running_job(stack, olga):
    stack.model.control(fail="500", count=1, of="R-retried")
    send(stack, job("retried"))
    ((no,),) = wait_until(
        lambda: stack.sql("SELECT job_no FROM draftmill.v_output WHERE id = 'retried'")
    )
    page = page_of(olga, no)
    assert "500" in page.text
    golden(story(page))

    stack.model.control(latency_ms=600_000)
    send(stack, job("slow"))
    ((no,),) = wait_until(
        lambda: stack.sql(
            "SELECT job_no FROM draftmill.job JOIN draftmill.step USING (job_no) WHERE id = 'slow'"
        )
    )
    wait_until(lambda: bodies(page_of(olga, no)) == ["request"])
    page = page_of(olga, no)
    stack.model.control(latency_ms=-1)
    golden(story(page))
    assert "R-slow" in page.text and "/withdraw" in page.html


def test_decisions_show_their_undo_refusal_and_override(stack, olga):
    no, id = run(stack, "decided", **email(FAILING_BODY))
    page = page_of(olga, no)
    assert f'href="/review/{no}"' in page.html
    golden(story(page))
    review = review_of(stack, id)
    set_undo_seconds(stack, 3600)
    answer = decide(stack, review, "reject", reviewer="Ana", note=HOSTILE)
    golden(story(agreed_page(stack, olga, no)))
    undo(stack, answer.decision_id, reviewer="Ana")
    set_undo_seconds(stack, 0)
    failed = [
        check["name"]
        for check in json.loads(
            stack.sql("SELECT checks FROM draftmill.draft WHERE job_no = %s", [no])[0][0]
        )
        if check["status"] == "failed"
    ]
    assert decide(stack, review._replace(draft_sha256="0" * 64), "approve").state == "refused"
    decide(stack, review, "approve", reviewer="Cy")  # without an override
    wait_settled(stack)
    assert steps(agreed_page(stack, olga, no)).count("A decision was refused") == 2
    decide(
        stack,
        review,
        "edit",
        reviewer="Bo",
        override=failed,
        fields={"subject": "Your plan", "body": FAILING_BODY.replace("changed", "moved")},
    )
    wait_settled(stack)
    page = agreed_page(stack, olga, no)
    golden(story(page))
    assert texts(page, r"<ins>(.*?)</ins>") == ["moved"]
    assert f"“{failed[0]}”" in page.text
    assert HOSTILE in page.text and "<img" not in page.html


def test_only_a_personal_login_is_shown_beside_a_name(stack, olga):
    no, id = run(stack, "login", stakes="high")
    ((login,),) = stack.sql("SELECT session_user")
    decide(stack, review_of(stack, id), "reject", role=None, reviewer="Ana")
    wait_settled(stack)
    assert f"Rejected by Ana ({login})" in steps(page_of(olga, no))
    assert f"Ana ({login})" in olga.get(f"/review/{no}").text_of(".notice")


def test_rounds_revisions_and_reruns_link_to_each_other(stack, olga):
    first, id = run(stack, "rounds", stakes="high")
    decide(stack, review_of(stack, id), "revise", reviewer="Ana", note="Be warmer.")
    second = wait_until(lambda: review_of(stack, id)).job_no
    page = agreed_page(stack, olga, first)
    golden(story(page))
    assert f'href="/job?no={second}"' in page.html
    assert olga.get(f"/jobs?q={first}").headers["Location"] == f"/job?no={first}"
    page = agreed_page(stack, olga, second)
    assert "Be warmer." in page.text and f'href="/job?no={first}"' in page.html

    send(stack, job(id, profile="customer-email", revision=7))
    newer = wait_until(lambda: stack.sql("SELECT job_no FROM draftmill.job WHERE revision = 7"))
    assert f'href="/job?no={newer[0][0]}"' in page_of(olga, second).html

    old, id = run(stack, "rerun", stakes="high")
    stack.draftmill("rerun", "--batch", "rerun", "--from-scratch")
    new = wait_until(
        lambda: (review := review_of(stack, id)) and review.job_no != old and review.job_no
    )
    page = agreed_page(stack, olga, old)
    assert f'href="/job?no={new}"' in page.html
    golden(story(page).splitlines()[0])
    assert f'href="/job?no={old}"' in page_of(olga, new).html


def test_the_cost_of_a_job_that_was_sent_back_includes_every_round(stack, olga):
    no, id = run(stack, "sent-back", stakes="high")
    assert not page_of(olga, no).texts_of("#total-cost")
    for note in ("Be warmer.", "Be brief."):
        decide(stack, review_of(stack, id), "revise", note=note)
        no = wait_until(lambda: (new := review_of(stack, id)) and new.job_no != no and new.job_no)
    query = "SELECT cost_usd::float FROM draftmill.v_job WHERE id = %s"
    costs = [cost for (cost,) in stack.sql(query, [id])]
    assert len(costs) == 3 and min(costs) > 0

    def dollars(text):
        return pytest.approx(float(re.search(r"\$([\d.]+)", text)[1]), abs=min(costs) / 2)

    assert sum(costs) == dollars(page_of(olga, no).text_of("#total-cost"))
    assert sum(costs) == dollars(olga.get("/jobs?batch=sent-back").text_of("tbody"))
    assert sum(costs) == dollars(lines_with(stack.draftmill("show", id).stdout, "Cost"))
    record = json.loads(stack.draftmill("show", id, "--json").stdout)
    assert record["outcome"]["total_cost_usd"] == pytest.approx(sum(costs))


def test_an_edited_output_names_its_editor_and_its_approver(stack, olga):
    def credits(no):
        return re.search(r"batch credits\. (.*) The task was", page_of(olga, no).text)[1]

    def settle(id, verdict, reviewer, **more):
        review = wait_until(lambda: review_of(stack, id))
        decide(stack, review, verdict, reviewer=reviewer, **more)
        wait_settled(stack)
        return review.job_no

    plain, edited = (run(stack, "credits", **email(hold=True))[1] for _ in range(2))
    assert credits(settle(plain, "approve", "Ana")) == "Approved by Ana."
    no = settle(edited, "edit", "Bo", fields={"subject": "Your new plan", "body": BODY})
    assert credits(no) == "Edited and approved by Bo."

    # A defect sends the edit to a second round, in which someone else approves it.
    run(stack, "credits", hold=True)
    stack.sql("SELECT draftmill.start_spot_check('credits')")
    stack.sql(
        "INSERT INTO draftmill.sample (job_no, draw_no)"
        " SELECT %s, draw_no FROM draftmill.spot_check WHERE batch = 'credits'",
        [no],
    )
    stack.sql("SELECT draftmill.add_score(%s, gen_random_uuid(), 'Di', 2, NULL)", [no])
    no = settle(edited, "approve", "Cy", override=["serious-issues"])
    assert credits(no) == "Edited by Bo. Approved by Cy."


def test_a_held_output_is_not_shown_as_released_until_it_is(stack, olga):
    kept, taken = run_jobs(stack, "held", {"hold": True}, {"hold": True})
    page = agreed_page(stack, olga, taken)
    assert re.fullmatch(r"Baker · held-\w+ · Your Team plan", page.texts_of(".named")[0])
    page.omit(".named")
    golden(story(page) + "\n" + page.text_of("[action=/withdraw]"))
    assert withdraw(olga, taken, " ").status == 400
    page = olga.follow(withdraw(olga, taken, HOSTILE))
    assert HOSTILE in page.text
    golden(story(page))
    assert "<img" not in page.html and "/withdraw" not in page.html
    again = olga.post("/withdraw", page_of(olga, kept), no=taken, note="Again.")
    assert again.status == 409
    golden(
        again.text_of("h1", ".notice").replace(
            stack.sql("SELECT id FROM draftmill.job WHERE job_no = %s", [taken])[0][0], "ID"
        )
    )

    stack.sql("SELECT draftmill.release_batch('held', 'Maya')")
    wait_state(stack, kept, "released")
    page = agreed_page(stack, olga, kept)
    assert "Batch released by Maya" in stack.draftmill("show", str(kept)).stdout
    page.omit(".named")
    golden(story(page) + "\n" + page.text_of("[action=/withdraw]"))
    page = olga.follow(withdraw(olga, kept))
    golden(story(page))
    agreed_page(stack, olga, kept)


def test_a_defect_in_a_spot_check_leads_to_its_review(stack, olga):
    no, _ = run(stack, "scored", hold=True)
    stack.sql("SELECT draftmill.start_spot_check('scored')")
    for given in (("Bo", 4, None), ("Bo", None, None), ("Ana", 2, "Wrong plan.")):
        stack.sql(
            "SELECT draftmill.add_score(%s, gen_random_uuid(), %s, %s, %s)",
            [no, *given],
            role="draftmill_reviewer",
        )
    wait_until(lambda: stack.sql("SELECT FROM draftmill.v_review WHERE batch = 'scored'"))
    page = agreed_page(stack, olga, no)
    golden(story(page))
    assert "Wrong plan." in page.text and "Wrong plan." in stack.draftmill("show", str(no)).stdout


def test_a_parked_job_says_why_and_ends_when_it_is_canceled(stack, olga):
    run(stack, "paused")
    stack.draftmill("batch", "pause", "paused")

    def park_one(numbers=iter(range(1000))):  # the worker learns of the pause a little later
        send(stack, job(f"paused-{next(numbers)}", batch="paused"))
        return stack.sql("SELECT job_no FROM draftmill.queue WHERE parked_for = 'pause'")

    (no,), *_ = wait_until(park_one, every_s=0.5)
    page = agreed_page(stack, olga, no)
    golden(page.text_of(".notice"))
    stack.draftmill("batch", "cancel", "paused")
    wait_until(lambda: stack.sql("SELECT FROM draftmill.outcome WHERE job_no = %s", [no]))
    golden(agreed_page(stack, olga, no).text_of(".notice"))


def test_candidates_and_evaluations(stack, olga):
    baseline, _ = run(stack, "baseline", profile="customer-letter")
    stack.draftmill("eval", "--baseline", "baseline", "--profile", "two", check=False)
    ((no,),) = stack.sql("SELECT job_no FROM draftmill.job WHERE baseline_no = %s", [baseline])
    page = page_of(olga, no)
    assert f'href="/job?no={baseline}"' in page.html
    assert "/withdraw" not in page.html
    golden(
        "\n".join(sorted(without_numbers(story(page)).splitlines()))
    )  # the candidates arrive in any order


def test_an_erased_job_keeps_its_timeline_without_text(stack, olga):
    no, _ = run(stack, "erased", scenario="tone", data_subject="cus/7 8")
    before = page_of(olga, no)
    assert 'href="/jobs?q=cus%2F7%208"' in before.html and "Baker" in before.text
    wait_until(lambda: not stack.sql("SELECT FROM draftmill.queue WHERE job_no = %s", [no]))
    stack.sql("SELECT draftmill.erase('cus/7 8')")
    wait_until(lambda: not stack.sql("SELECT FROM draftmill.erased_output"))
    page = page_of(olga, no)
    assert is_verified(page)
    golden(story(page))
    assert len(steps(page)) == len(steps(before)) + 2
    assert bodies(before) and not bodies(page)
    golden(lines_with(page.text_of("p"), "responses"))
    golden(lines_with(stack.draftmill("show", "--full", str(no)).stdout, "responses"))
    assert "Baker" not in page.html and "cus" not in page.text.replace("customer", "")


@pytest.mark.parametrize(
    "change",
    [
        "UPDATE draftmill.step SET latency_ms = 1234567 WHERE step_no = 1 AND",
        "UPDATE draftmill.output SET body = 'Pay us twice.' WHERE",
        "UPDATE draftmill.draft SET checks = 'not JSON' WHERE",
        "UPDATE draftmill.request SET ranges = 'not JSON' WHERE",
        "DELETE FROM draftmill.job WHERE",
    ],
)
def test_an_altered_record_fails_verification(stack, olga, change):
    no, other = run_jobs(stack, "altered", {}, {})
    wait_until(lambda: not stack.sql("SELECT FROM draftmill.queue WHERE job_no = %s", [no]))
    tamper(stack, f"{change} job_no = {no}")
    assert stack.draftmill("show", "--full", str(no), check=False).returncode == 1
    page = page_of(olga, no)
    assert not is_verified(page)
    golden(page.text_of("[role=alert]").partition(":")[0])
    assert is_verified(page_of(olga, other))


def test_the_download_is_the_document_of_show(stack, olga):
    no, _ = run(stack, "download", scenario="tone")
    wait_until(lambda: not stack.sql("SELECT FROM draftmill.queue WHERE job_no = %s", [no]))
    answer = olga.get(f"/job.json?no={no}")
    assert answer.headers["Content-Type"] == "application/json"
    record = json.loads(answer.html)
    assert record == json.loads(stack.draftmill("show", "--full", "--json", str(no)).stdout)
    assert stored_bodies(stack, no) == [
        (call["request"], call["request_status"], call["response"]) for call in record["calls"]
    ]
    assert "request_status" not in stack.draftmill("show", "--json", str(no)).stdout


def test_each_call_has_its_request_and_response_once(stack, olga):
    jobs = [{"scenario": name} for name in ("stubborn", "nonsense", "rejected")]
    for no in run_jobs(stack, "bodies", *jobs, {"profile": "two", "task": HOSTILE}):
        page = page_of(olga, no)
        assert bodies(page) == ["request", "response"] * len(stored_bodies(stack, no))
    assert HOSTILE in "".join(page.bodies) and "<img" not in page.html


def test_earlier_unrecorded_and_oversized_bodies(stack, olga):
    no, _ = run(stack, "unusual")
    tamper(stack, f"UPDATE draftmill.request SET call_no = 1 WHERE job_no = {no}")
    tamper(
        stack,
        "UPDATE draftmill.step SET response = repeat('\"', 5000000 * call_no)::bytea "
        f"WHERE job_no = {no}",
    )
    page = page_of(olga, no)
    assert bodies(page) == ["response", "request", "request", "response"]
    golden(lines_with(page.text_of("small"), "0.5.0"))
    golden("\n".join(body for body in page.bodies if body.startswith("Response")))


def test_only_operators_see_or_withdraw_a_job(stack, ui, olga):
    no, _ = run(stack, "roles")
    ana = ui.person("ana")
    assert [ana.get(f"{path}?no={no}").status for path in ("/job", "/job.json")] == [403, 403]
    (escalated,) = run_jobs(stack, "roles", {"stakes": "high"})
    review = ana.get(f"/review/{escalated}")
    assert review.status == 200 and "nonce" not in review.html
    assert "nonce" in page_of(olga, escalated).html
    assert ana.post("/withdraw", page_of(olga, no), no=no, note="Mine.").status == 403
    assert olga.post("/withdraw", page_of(olga, no), token="0", note="Forged.").status == 403
    assert not stack.sql("SELECT FROM draftmill.withdrawal WHERE job_no = %s", [no])
    for path in ("/job", "/job.json"):
        for query in ("", "?no=1", "?no=-1", "?no=x", "?no=" + "9" * 30):
            assert olga.get(path + query).status == 404
