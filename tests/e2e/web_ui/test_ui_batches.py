"""The batches, batch and compare pages: each state, each action, and who may use them."""

import pathlib
import re
import urllib.parse

import planted
import pytest
from golden import golden, lines_with
from jobs import job, send, started_stack
from patience import avoid_midnight
from stack import Stack, own_config, replace_in, wait_until
from ui import BODY, WebUI, email, run_jobs

HOSTILE = 'a&b ü"><script>alert(1)</script>'


@pytest.fixture
def stack():
    """A database for each test that plants jobs, whose outputs a worker would try to release."""
    avoid_midnight()
    with Stack() as stack:
        stack.config = own_config(stack.folder)
        stack.create_database()
        yield stack


@pytest.fixture
def ui(stack):
    with WebUI(stack, operators=["olga", "佐藤"]) as started:
        yield started


@pytest.fixture(scope="module")
def live():
    """The web UI of a stack with a worker, which the tests that run real jobs share."""
    avoid_midnight()
    with started_stack() as stack:
        stack.config = own_config(stack.folder)
        stack.start_worker()
        with WebUI(stack, operators=["olga", "佐藤"]) as started:
            yield started


@pytest.fixture
def olga(ui):
    return ui.person("olga")


def link(name, page="batch"):
    return f"/{page}?name={urllib.parse.quote(name, safe='')}"


def plant_held(stack, name, n):
    stack.sql("SELECT draftmill.hold_batch(%s, 'Maya')", [name])
    first = planted.plant(stack, n, batch=name, escalates=0)
    stack.sql(
        """UPDATE draftmill.job SET held = true WHERE job_no >= %(first)s;
        DELETE FROM draftmill.release WHERE job_no >= %(first)s;
        INSERT INTO draftmill.output_queue SELECT job_no, batch, null, profile, at
        FROM draftmill.job WHERE job_no >= %(first)s""",
        {"first": first},
    )
    return first


def score_sample(stack, name, defects=0):
    stack.sql(
        (
            "SELECT draftmill.add_score(job_no, gen_random_uuid(), 'Ana', CASE WHEN "
            "row_number() OVER () <= %s THEN 2 ELSE 4 END, %s) FROM draftmill.v_spot_check_sample "
            "WHERE batch = %s AND state = 'unscored'"
        ),
        [defects, HOSTILE, name],
    )


def jobs_behind(person, page, filter):
    """The numbers of the jobs that the page's only link with this filter lists."""
    (path,) = re.findall(rf'href="(/jobs\?[^"]*{filter})"', page.html)
    listed = person.get(path.replace("&amp;", "&"))
    return [int(number) for number in re.findall(r"/job\?no=(\d+)", listed.html)]


def assert_says(page, *values):
    """Compares the batch's state, any notice, its next step and its spot check."""
    cards = [card for card in page.texts_of("section")[1:] if card.startswith("Spot check and")]
    golden("\n".join([page.text_of("h1", ".notice"), page.text_of("#next"), *cards]))
    # A dialog has its own primary button.
    visible = re.sub(r"(?s)</summary>.*?</details>", "", page.html)
    others = re.sub(r'(?s)<section class="card next".*?</section>', "", visible)
    assert visible.count("primary") <= 1 and "primary" not in others
    for value in values:
        assert value in page.text
    assert "<script>" not in page.html


def row_of(page, name):
    """The name, status and progress of a batch in the list."""
    assert "<script>" not in page.html
    return lines_with(page.text_of("tr"), name).partition("$")[0]


def test_the_first_visit_offers_a_new_batch(olga):
    golden(olga.follow(olga.get("/")).text_of(".lead"))


def test_a_reviewer_can_neither_see_nor_change_a_batch(stack, ui):
    stack.sql("SELECT draftmill.change_batch('guarded')")
    ana = ui.person("ana")
    assert ana.get("/").headers["Location"] == "/review"
    for path in ("/batches", link("guarded"), link("guarded", "compare")):
        assert ana.get(path).status == 403
    for action in ("pause", "resume", "cancel", "budget", "release", "spot-check"):
        refused = ana.post(f"/batch/{action}", ana.get("/batches"), name="guarded", budget=1)
        assert refused.status == 403
        golden(refused.text_of("h1"))


def test_an_unknown_batch_is_not_created(stack, olga):
    stack.sql("SELECT draftmill.change_batch('guarded')")
    known = olga.get(link("guarded"))
    assert_says(known)
    for name in ("unknown", "", "x" * 300):
        assert olga.get(link(name)).status == 404
        for action in ("pause", "budget", "release", "spot-check"):
            assert olga.post(f"/batch/{action}", known, name=name, budget=1).status == 404
    assert stack.sql("SELECT batch FROM draftmill.batch") == [("guarded",)]


def test_a_batch_is_paused_resumed_and_canceled(stack, olga):
    plant_held(stack, HOSTILE, 5)
    page = olga.get(link(HOSTILE))
    assert_says(page, HOSTILE)
    golden(page.text_of("[action=/batch/cancel]"))
    assert_says(olga.follow(olga.post("/batch/pause", page)), "olga")
    listed = olga.get("/batches?show=needs-attention")
    golden(row_of(listed, HOSTILE) + "\n" + listed.text_of("footer"))
    assert_says(olga.follow(olga.post("/batch/resume", page)))
    assert_says(olga.follow(olga.post("/batch/cancel", page)))
    for action in ("resume", "budget", "release"):
        refused = olga.post(f"/batch/{action}", page, budget=9, override="yes")
        assert refused.status == 409
        golden(refused.text_of("[role=alert]"))
    assert stack.sql(
        "SELECT state FROM draftmill.batch_change WHERE actor = 'olga' ORDER BY change_no"
    ) == [("paused",), ("running",), ("canceled",)]


def test_a_download_is_named_after_its_batch(stack, olga):
    names = {
        "Überfällig": "Überfällig",
        "１月の督促 (東京)": "１月の督促 (東京)",
        'Q1 "final"; l\'été 100%': "Q1 'final'; l'été 100%",
        "../a\\b:c": "-.-a-b-c",
        "あ" * 100: "あ" * 66,
    }
    for name, stem in names.items():
        for ending in ("", "-missing", "-held"):
            got = olga.get(f"/jobs{ending}.csv?batch={urllib.parse.quote(name)}")
            assert got.headers.get_filename() == f"{stem}{ending}.csv"


def test_a_change_that_fails_gets_the_error_page(stack, olga):
    plant_held(stack, "may", 1)
    page = olga.get(link("may"))
    stack.sql("ALTER FUNCTION draftmill.change_batch RENAME TO missing")
    assert olga.post("/batch/pause", page).status == 503


def test_a_profile_without_variables_or_samples_has_a_sample_file(stack, olga):
    profile = pathlib.Path(stack.config).parent / "profiles/bare.yaml"
    profile.write_text(
        "models: {generator: drafting, critic: critiquing}\nlimits: {max_cost_usd: 0.10}\n"
    )
    sample = olga.get("/new-batch/sample.csv?profile=bare")
    assert "id,language,task" in sample.html


@pytest.mark.parametrize("reason", ["escalations", "failing", "lost_commits"])
def test_a_paused_batch_says_why(stack, olga, reason):
    stack.sql("SELECT draftmill.pause_batch(%s, %s)", [reason, reason])
    assert_says(olga.get(link(reason)))


def test_raising_the_budget_resumes_a_batch(stack, olga):
    planted.plant(stack, 5, batch="poor")
    stack.sql(
        "SELECT draftmill.change_batch('poor', null, 10000), "
        "draftmill.pause_batch('poor', 'budget')"
    )
    page = olga.get(link("poor"))
    assert_says(page)
    assert "/batch/resume" not in page.html
    for bad in ("", "-1", "ten", "1e99"):
        refused = olga.post("/batch/budget", page, budget=bad)
        assert refused.status == 400
    golden(refused.text_of("[role=alert]"))
    assert_says(olga.follow(olga.post("/batch/budget", page, budget="12.5")), "$12.50")


def test_the_upload_page_shows_the_errors_in_profiles(stack, olga):
    assert not olga.get("/new-batch").texts_of(".profile-error")
    broken = pathlib.Path(stack.folder, "config/profiles/broken.yaml")
    broken.write_text("task: Write.\nfields: [subject\nchecks: []\n")
    page = olga.get("/new-batch")
    (error,) = page.texts_of(".profile-error")
    assert re.search(r"profiles/broken.yaml:\d", error) and 'value="customer-letter"' in page.html


def test_a_spot_check_leads_to_a_release(stack, olga):
    plant_held(stack, "q4", 400)
    page = olga.get(link("q4"))
    assert_says(page)
    assert "/jobs.csv" not in page.html and "data-live" not in page.html
    assert olga.get(link("q4", "batch/release")).box, "the override"
    assert olga.post("/batch/release", page).status == 409
    assert [olga.post("/batch/spot-check", page, target=bad).status for bad in ("x", 0, 51)] == [
        400,
        409,
        409,
    ]
    assert olga.post("/batch/spot-check", page, target=5).headers["Location"] == "/read?batch=q4"
    assert_says(olga.get(link("q4")))
    assert olga.get(link("q4", "batch/release")).box, "the override"
    assert olga.post("/batch/release", page).status == 409

    score_sample(stack, "q4")
    page = olga.get(link("q4") + "&sample=all")
    assert_says(page)
    assert sum(badge.startswith("4 ") for badge in page.texts_of(".badge")) == 59
    page = olga.get(link("q4", "batch/release"))
    golden(page.text_of(".card"))
    assert page.box is None
    assert_says(olga.follow(olga.post("/batch/release", page)))
    assert olga.get(link("q4", "batch/release")).headers["Location"] == link("q4")
    stack.sql("DELETE FROM draftmill.output_queue WHERE batch = 'q4'")
    page = olga.get(link("q4"))
    assert_says(page, "olga")
    assert "/batch/cancel" not in page.html


def test_a_missed_target_cannot_be_extended_and_needs_an_override(stack, ui, olga):
    plant_held(stack, "flawed", 100)
    page = olga.get(link("flawed"))
    assert " selected>Read all 100," in page.html
    olga.post("/batch/spot-check", page, target=5)
    score_sample(stack, "flawed", defects=1)
    page = olga.get(link("flawed"))
    assert_says(page, "7.8%", HOSTILE)
    assert 'name="target"' not in page.html
    sato = ui.person("佐藤", "ja")
    refused = sato.post("/batch/spot-check", sato.get(link("flawed")), target=2)
    assert refused.status == 409
    golden(refused.text_of("[role=alert]"))
    stack.sql(
        "SELECT draftmill.add_to_spot_check(n),"
        " draftmill.add_score(n, gen_random_uuid(), 'Ana', 4, '')"
        " FROM draftmill.model_outputs('flawed', 100, 0) n"
    )
    page = olga.get(link("flawed"))
    assert_says(page)
    page = olga.get(link("flawed", "batch/release"))
    golden(page.text_of(".card"))
    assert_says(olga.follow(olga.post("/batch/release", page, override=page.box)))


def test_a_target_out_of_reach_leads_to_the_fix(stack, olga):
    plant_held(stack, "hopeless", 100)
    olga.post("/batch/spot-check", olga.get(link("hopeless")))
    assert "batch=hopeless" in olga.get("/spot-check").html
    stack.sql(
        "SELECT draftmill.add_score(min(job_no), gen_random_uuid(), 'Ana', 2, 'Rude.') "
        "FROM draftmill.v_spot_check_sample WHERE batch = 'hopeless'"
    )
    page = olga.get(link("hopeless"))
    assert_says(page, "out of reach")
    assert "/batch/spot-check" not in page.html
    assert page.html.count('href="/rerun?name=') == 1
    assert "batch=hopeless" not in olga.get("/spot-check").html


def test_added_jobs_call_for_a_new_spot_check(stack, olga):
    plant_held(stack, "grown", 3)
    page = olga.get(link("grown"))
    assert_says(page)
    assert page.html.index('action="/evaluate"') < page.html.index('href="/rerun?')
    olga.post("/batch/spot-check", olga.get(link("grown")))
    score_sample(stack, "grown")
    assert_says(olga.get(link("grown")))
    plant_held(stack, "grown", 1)
    assert_says(olga.get(link("grown")))
    assert olga.get(link("grown", "batch/release")).box, "the override"


def test_pending_decisions_are_mentioned(stack, olga):
    first = plant_held(stack, "deciding", 3)
    assert_says(olga.get(link("deciding")))
    stack.sql(
        (
            "INSERT INTO draftmill.open_review (job_no, state, wake_at, batch, language, opened_at)"
            " VALUES (%s, 'pending', 'infinity', 'deciding', 'en', now())"
        ),
        [first],
    )
    page = olga.get(link("deciding"))
    assert_says(page)
    assert page.texts_of(".big")[1] == "0", "the number of open reviews"
    golden(lines_with(page.text_of("dd"), "decided") + "\n" + page.texts_of("li")[-1])
    assert jobs_behind(olga, page, "decision=pending") == [first] and "data-live" in page.html
    assert "1 review decision" in olga.get(link("deciding", "batch/release")).text


def test_outputs_that_will_never_be_released_are_not_counted(stack, olga):
    first = plant_held(stack, "blocked", 10)
    stack.sql(
        """SELECT draftmill.withdraw(%(n)s);
        UPDATE draftmill.job SET not_after = now() - interval '1 s' WHERE job_no = %(n)s + 1;
        UPDATE draftmill.output_queue SET due_at = now() WHERE job_no = %(n)s + 1;
        UPDATE draftmill.job SET salt = null WHERE job_no = %(n)s + 2;
        INSERT INTO draftmill.erasure VALUES (%(n)s + 2);
        DELETE FROM draftmill.output_queue WHERE job_no = %(n)s + 2;
        INSERT INTO draftmill.replacement VALUES (%(n)s + 3, %(n)s + 4), (%(n)s + 4, %(n)s + 5);
        UPDATE draftmill.job SET revision = job_no - %(n)s - 3 WHERE job_no - %(n)s IN (4, 5);
        INSERT INTO draftmill.job_key (key, first_key, job_no, revision)
        SELECT md5(id || revision)::uuid, md5(id || 0)::uuid, job_no, revision
        FROM (VALUES ('a', 0, %(n)s + 3), ('a', 1, %(n)s + 4), ('a', 2, %(n)s + 5))
            v (id, revision, job_no)""",
        {"n": first},
    )
    golden(row_of(olga.get("/batches"), "blocked"))
    assert stack.sql(
        "SELECT count(*) FROM draftmill.v_held_output WHERE batch = 'blocked' AND blocker IS NULL"
    ) == [(5,)]


def test_paging_shows_each_batch_once(stack, olga):
    planted.plant(stack, 2, batch="finished")
    plant_held(stack, "held", 2)
    stack.sql("SELECT draftmill.pause_batch('paused', 'failing')")
    stack.sql("SELECT draftmill.change_batch('page ' || n) FROM generate_series(1, 22) n")

    def step(page, direction):
        found = re.search(rf'href="([^"]*)"\s+rel="{direction}"', page.html)
        return found and olga.get(found[1].replace("&amp;", "&"))

    pages = [olga.get("/batches")]
    while page := step(pages[-1], "next"):
        pages.append(page)
    names = [
        name for page in pages for name in re.findall(r'<th scope="row".*?>(.*?)</a>', page.html)
    ]
    assert (
        len(set(names)) == len(names) == stack.sql("SELECT count(*) FROM draftmill.v_batch")[0][0]
    )
    assert step(pages[2], "prev").text == pages[1].text and not step(pages[0], "prev")
    golden(olga.get("/batches?show=nonsense&from=nothing").text_of(".lead"))


def test_outcomes_and_top_issues_link_to_their_jobs(live):
    stack, olga = live.stack, live.person("olga")
    run_jobs(stack, "mixed", {}, {}, {"scenario": "forbidden"}, email(), {"stakes": "high"})
    page = olga.get(link("mixed"))
    assert "60.0%" in page.text and "80.0%" in page.text
    golden(page.text_of("li", "[scope=row]"))
    assert "<mark" in page.html
    counts = re.findall(r'href="(/jobs\?batch=mixed&[^"]*)"\s*>(\d+)\b', page.html)
    assert len(counts) == 6
    for path, n in counts:
        listed = olga.get(path.replace("&amp;", "&"))
        assert len(set(re.findall(r"/job\?no=\d+", listed.html))) == int(n), path


def test_the_jobs_that_did_not_pass_with_an_issue_can_be_listed(live):
    olga = live.person("olga")
    _repaired, _high_stakes, _without_issue, not_passed = run_jobs(
        live.stack,
        "promised",
        {"scenario": "forbidden"},
        {"scenario": "forbidden", "stakes": "high"},
        email(),
        email(BODY + " We guarantee it."),
    )
    page = olga.get(link("promised"))
    assert re.findall(r'passed=escalated"\s*>(\d+)<', page.html) == ["1"]
    assert jobs_behind(olga, page, "passed=escalated") == [not_passed]


def test_a_defect_counts_once_among_the_outcomes(live):
    stack, olga = live.stack, live.person("olga")
    run_jobs(stack, "defective", *[{"hold": True}] * 3, {"hold": True, "scenario": "stubborn"})
    stack.sql("SELECT draftmill.start_spot_check('defective', 5, 'Ana')")
    score_sample(stack, "defective", defects=1)
    wait_until(
        lambda: stack.sql("SELECT count(*) FROM draftmill.open_review WHERE batch = 'defective'")
        == [(2,)]
    )
    golden(olga.get(link("defective")).text_of("li"))


def test_a_category_has_the_name_that_it_has_in_a_review(live):
    run_jobs(live.stack, "rude", {"hold": True, "scenario": "tone"})
    golden(live.person("佐藤", "ja").get(link("rude")).text_of("[scope=row]"))


def test_an_evaluation_is_compared_with_its_baseline(live):
    stack, olga = live.stack, live.person("olga")
    scenarios = ["clean", "forbidden", "stubborn"] * 4
    send(
        stack,
        *(
            job(f"j{i}", scenario, {"email": "private@example.com"}, batch="jan")
            for i, scenario in enumerate(scenarios)
        ),
    )
    wait_until(
        lambda: stack.sql("SELECT FROM draftmill.v_batch WHERE batch = 'jan' AND n_done = 12")
    )
    replace_in(
        f"{stack.folder}/config/profiles/customer-letter.yaml", "pass_score: 80", "pass_score: 81"
    )
    stack.draftmill(
        "eval",
        "--baseline",
        "jan",
        "--profile",
        "customer-letter",
        "--budget",
        "0.000001",
        check=False,
    )
    page = olga.get(link("eval:1", "compare"))
    golden(page.text_of(".lead", ".notice"))
    assert olga.post("/batch/release", page, override="yes").status == 409
    assert olga.post("/batch/budget", page, budget=5).headers["Location"] == link(
        "eval:1", "compare"
    )

    wait_until(
        lambda: stack.sql("SELECT FROM draftmill.v_batch WHERE batch = 'eval:1' AND n_done = 12")
    )
    page = olga.get(link("eval:1", "compare"))
    for value in ("+ pass_score: 81", "+0.0", "draftmill judge --batch eval:1"):
        assert value in page.text
    golden(
        "\n".join(
            [
                page.text_of("#findings", "footer"),
                page.texts_of("tr")[1],
                page.texts_of(".tabs")[-1],
            ]
        )
    )
    assert "<mark" in page.html and "show=tie" not in page.html
    assert "private@example.com" not in page.html
    baseline = olga.get(link("jan"))
    assert link("eval:1", "compare") in baseline.html and "33.3%" in baseline.texts_of(".big")
    assert 'value="customer-letter" selected' in baseline.html
    assert "<h3>Baker" in page.html
    stack.sql("""UPDATE draftmill.profile SET body = jsonb_set(body::jsonb, '{variables}',
        '[{"name": "customer", "type": "name", "private": true}]') WHERE profile_sha IN
        (SELECT candidate_profile_sha FROM draftmill.v_evaluation_pair)""")
    assert "<h3>Baker" not in olga.get(link("eval:1", "compare")).html

    stack.sql("""INSERT INTO draftmill.judge_sample SELECT job_no, 'baseline', 0, -1
        FROM draftmill.job WHERE batch = 'eval:1';
        INSERT INTO draftmill.judgment (job_no, first_no, second_no, model, verdict, cost_micro_usd)
        SELECT job_no, one, other, 'm', verdict, 0 FROM draftmill.judge_sample,
            (VALUES (0, -1, 'first'), (-1, 0, 'second')) v (one, other, verdict)""")
    won = olga.get(link("eval:1", "compare") + "&show=win")
    golden("\n".join([won.text_of("#findings"), won.texts_of(".tabs")[-1]]))
    golden(olga.get(link("eval:1", "compare") + "&show=tie&from=x").texts_of("footer")[-1])

    # Pairs that differ come first.
    pairs = stack.sql("SELECT baseline_no, job_no FROM draftmill.v_evaluation_pair ORDER BY 1")
    reworded, failed = pairs[-2:]
    stack.sql(
        "UPDATE draftmill.draft d SET body = b.body, fields = b.fields FROM"
        " draftmill.v_evaluation_pair p, draftmill.draft b WHERE (d.job_no, d.draft_no, b.job_no,"
        " b.draft_no) = (p.job_no, candidate_draft_no, baseline_no, baseline_draft_no)"
    )
    stack.sql(
        """SET session_replication_role = replica;
        UPDATE draftmill.draft SET body = body || ' Thanks.' WHERE job_no = %s;
        UPDATE draftmill.outcome
            SET outcome = CASE outcome WHEN 'passed' THEN 'escalated' ELSE 'passed' END,
            stop_reason = CASE outcome WHEN 'passed' THEN 'no_progress' ELSE 'no_issues' END
        WHERE job_no = %s""",
        [reworded[1], failed[1]],
    )
    first = olga.get(link("eval:1", "compare"))
    second = olga.get(
        link("eval:1", "compare") + "&from=" + re.search(r"from=(\d+)", first.html)[1]
    )
    shown = [
        int(number) for number in re.findall(r'href="/job\?no=(\d+)"', first.html + second.html)
    ]
    baselines = [baseline for baseline, _ in pairs]
    assert [number for number in dict.fromkeys(shown) if number in baselines] == [
        failed[0],
        reworded[0],
        *baselines[:-2],
    ]
