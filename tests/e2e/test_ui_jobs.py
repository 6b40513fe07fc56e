"""The jobs page: search, filters, paging and the CSV downloads; and `show` by a person's name."""
import csv
import html
import http.client
import io
import json
import pathlib
import re
import urllib.parse

import pytest
from golden import golden, without_numbers
from planted import end_reviews, plant
from stack import own_config, wait_until
from ui import WebUI, run_jobs

PROFILE = """
task: Confirm the change of plan.
models: {generator: drafting, critic: critiquing}
variables:
  customer:  {type: name}
  manager:   {type: name, private: true, optional: true}
  plan:      {type: string}
  reference: {type: string}
  scenario:  {type: string}
  email:     {type: email, private: true}
categories: [fact, instruction, tone, register, clarity]
checks:
  - {type: must_include, variables: [plan, reference]}
limits: {max_cost_usd: 0.40}
"""
HOSTILE = "<script>alert(1)</script>"


def job(name, scenario="clean", plan="Team", manager=None, **members):
    variables = {"customer": name, "plan": plan, "reference": "R-1", "scenario": scenario,
                 "email": f"{name.lower()}@tidewater.com"}
    return {"profile": "invoice", "data_subject": f"subject-{name}", **members,
            "variables": variables | ({"manager": manager} if manager else {})}


@pytest.fixture(scope="module")
def ui(stack):
    stack.config = own_config(stack.folder)
    pathlib.Path(stack.config).with_name("profiles").joinpath("invoice.yaml").write_text(PROFILE)
    stack.start_worker()
    with WebUI(stack, operators=["olga"]) as started:
        yield started


@pytest.fixture(scope="module")
def olga(ui):
    return ui.person("olga")


@pytest.fixture(scope="module")
def numbers(stack, ui):
    names = ["Baker", "Cole", "Diaz", "Egan", "Ford"]
    found = run_jobs(stack, "jan", job("Baker", plan="=Team", manager="Quinlan"),
                     job("Cole", manager="Quinlan"), job("Diaz", "stubborn"), job("Egan"),
                     job("Ford"))
    found += run_jobs(stack, "feb", job("Gray", hold=True))
    return dict(zip(names + ["Gray"], found))


def listed(page):
    assert page.status == 200, page.text
    return [int(number) for number in re.findall(r'href="/job\?no=(\d+)"', page.html)]


def find(person, **filter):
    return listed(person.get("/jobs?" + urllib.parse.urlencode(filter)))


def link(page, rel):
    found = re.search(rf'rel="{rel}"\s+href="([^"]*)"', page.html)
    return found and html.unescape(found[1])


def rows_of(text):
    return list(csv.DictReader(io.StringIO(text.removeprefix("\ufeff"), newline="")))


def test_an_empty_database(olga):
    golden(olga.get("/jobs").text_of(".lead"))
    assert rows_of(olga.get("/jobs.csv").html) == []


def test_reviewers_are_refused(ui):
    for path in ("/jobs", "/jobs.csv", "/compare.csv?name=eval:1"):
        assert ui.person("ana").get(path).status == 403


def test_search(stack, olga, numbers):
    for text in ("Cole", " cOLE ", "Cole@Tidewater.com", "subject-Cole"):
        assert find(olga, q=text) == [numbers["Cole"]]
    assert set(find(olga, q="quinlan")) == {numbers["Baker"], numbers["Cole"]}
    golden(olga.get("/jobs?q=Cole").text_of("td"))
    golden(olga.get("/jobs?q=tidewater").text_of(".lead"))
    (id,), = stack.sql("SELECT id FROM draftmill.job WHERE job_no = %s", [numbers["Cole"]])
    assert olga.get(f"/jobs?q={id}").headers["Location"] == f"/job?no={numbers['Cole']}"


def test_show_finds_the_same_jobs(stack, numbers):
    for text in ("cole", "cole@tidewater.com", "subject-Cole"):
        record = json.loads(stack.draftmill("show", "--json", text).stdout)
        assert int(record["job"]["job_no"]) == numbers["Cole"]
    several = stack.draftmill("show", "Quinlan", check=False)
    assert all(str(numbers[name]) in several.stdout + several.stderr for name in ("Baker", "Cole"))


@pytest.mark.parametrize("name", "q batch status reason language check category passed decision after before skipped".split())
def test_hostile_parameters(olga, numbers, name):
    for value in (HOSTILE, "'; select 1/0 --", "%s %1$L (\\", "9223372036854775806", "x" * 3000):
        page = olga.get("/jobs?" + urllib.parse.urlencode({name: value}))
        assert page.status == 200 and HOSTILE not in page.html


def test_the_download_has_the_columns_and_rows_of_export(stack, olga, numbers):
    page = olga.get("/jobs.csv?batch=jan")
    assert page.headers["Content-Disposition"] == 'attachment; filename="jan.csv"'
    rows = {row["customer"]: row for row in rows_of(page.html)}
    exported = rows_of(stack.draftmill("export", "--batch", "jan").stdout)
    assert len(rows) == 5 and len(exported) == 4 and rows["Baker"]["plan"] == "'=Team"
    for row in exported:
        assert rows[row["customer"]] == row | {"state": "released", "reason": "no_issues"}
    assert (rows["Diaz"]["state"], rows["Diaz"]["text"]) == ("needs_review", "")
    held, = rows_of(olga.get("/jobs.csv?status=held").html)
    assert (held["customer"], held["text"], held["delivery_key"]) == ("Gray", "", "")


def test_a_comparison_has_both_drafts_and_no_private_value(stack, olga, numbers):
    stack.draftmill("eval", "--baseline", "jan", "--profile", "invoice", check=False)
    wait_until(lambda: stack.sql("SELECT count(*) = 5 FROM draftmill.v_evaluation_pair WHERE left_out IS NULL")[0][0])
    page = olga.get("/compare.csv?name=eval:1")
    rows = rows_of(page.html)
    assert len(rows) == 5 and all(row["baseline_text"] and row["candidate_text"] for row in rows)
    assert "tidewater" not in page.html and "Quinlan" not in page.html
    assert olga.get("/compare.csv?name=jan").status == olga.get("/compare.csv").status == 404


def test_erasure_clears_the_index(stack, olga, numbers):
    named = "SELECT count(*) FROM draftmill.jobs_named('ford@tidewater.com')"
    assert stack.sql(named) == [(2,)]  # with its evaluation job
    stack.sql("SELECT draftmill.erase('subject-Ford')")
    assert stack.sql(named) == [(0,)] and not find(olga, q="Ford") + find(olga, q="subject-Ford")
    stack.sql("ANALYZE")
    assert not stack.sql("SELECT FROM pg_stats s WHERE schemaname = 'draftmill' AND s::text ILIKE '%%tidewater%%'")


def test_only_intact_released_outputs_have_a_text(stack, olga, numbers):
    stack.draftmill("withdraw", str(numbers["Cole"]), "--note", "paid")
    stack.sql("UPDATE draftmill.job SET contacts = 'Mallory' WHERE job_no = %s", [numbers["Egan"]])
    rows = rows_of(olga.get("/jobs.csv?batch=jan").html)
    assert [row["customer"] for row in rows if row["text"]] == ["Baker"]
    assert {"altered", "erased"} < {row["reason"] for row in rows}
    assert find(olga, status="withdrawn") == [numbers["Cole"]]


@pytest.fixture(scope="module")
def planted(stack, numbers):
    """More jobs than one page counts. The rare values are among the oldest."""
    first = plant(stack, 30, batch="old", category="rare", cap="timeout", capped=0.5, high_stakes=3)
    end_reviews(stack, first, 2, "reject")
    end_reviews(stack, first, 1, "expired")
    end_reviews(stack, first, 1, "approve")
    stack.sql("SELECT draftmill.release_output(job_no) FROM draftmill.review_end WHERE reason = 'approve'")
    stack.sql("UPDATE draftmill.job SET language = 'fr' WHERE job_no = %s", [first])
    plant(stack, 6000, batch="large", failed=0.02)
    stack.sql("ANALYZE")


@pytest.mark.parametrize("filter, condition", [
    ("batch=old", "s.batch = 'old'"),
    ("language=fr", "language = 'fr'"),
    ("reason=timeout", "stop_reason = 'timeout'"),
    ("status=rejected", "state = 'rejected'"),
    ("status=closed", "state = 'closed'"),
    ("status=held", "state = 'held'"),
    ("status=needs_review&batch=old", "state = 'needs_review' AND s.batch = 'old'"),
    ("status=released&reason=no_issues&language=en&batch=old",
     "state = 'released' AND stop_reason = 'no_issues' AND language IS NULL AND s.batch = 'old'"),
    ("passed=first&batch=old", "s.batch = 'old' AND stop_reason ~ 'no_issues|high_stakes' AND draft_no = 0"),
    ("passed=refined&batch=old", "s.batch = 'old' AND stop_reason ~ 'no_issues|high_stakes' AND draft_no = 1"),
    ("passed=first&decision=not_needed&batch=old", "s.batch = 'old' AND outcome = 'passed' AND draft_no = 0"),
    ("decision=approved", "reason = 'approve'"),
    ("category=other&batch=old", "job_no IN (SELECT job_no FROM draftmill.issue WHERE category = 'rare')"),
    ("check=promises&batch=large",
     "s.batch = 'large' AND job_no IN (SELECT job_no FROM draftmill.draft WHERE n_failed > 0)")])
def test_paging_visits_each_match_once(stack, olga, planted, filter, condition):
    expected = [number for number, in stack.sql(
        "SELECT job_no FROM draftmill.v_job_status s JOIN draftmill.job USING (job_no) "
        f"JOIN draftmill.outcome USING (job_no) WHERE {condition} ORDER BY job_no DESC")]
    pages = [olga.get(f"/jobs?{filter}")]
    while link(pages[-1], "next"):
        pages.append(olga.get(link(pages[-1], "next")))
    assert expected and sum(map(listed, pages), []) == expected
    assert re.findall(r"\d+", pages[-1].text_of("footer"))[1:] == [str(len(expected))] * 2
    assert len(rows_of(olga.get(f"/jobs.csv?{filter}").html)) == len(expected)


def test_previous_pages_and_a_capped_count(olga, planted):
    first = olga.get("/jobs")
    second = olga.get(link(first, "next"))
    third = olga.get(link(second, "next"))
    assert "41–60 " in third.text and not link(first, "prev")
    golden(without_numbers(third.text_of("footer")))
    assert olga.get(link(third, "prev")).text == second.text
    assert olga.get(link(second, "prev")).text == first.text


def test_a_download_that_fails_midway_is_broken(stack, olga, planted):
    stack.sql("ALTER FUNCTION draftmill.output_is_intact RENAME TO original; "
              "CREATE FUNCTION draftmill.output_is_intact(n bigint) RETURNS boolean LANGUAGE sql "
              "STABLE SECURITY DEFINER RETURN 1 / (n - (SELECT max(job_no) FROM draftmill.release)) > 1; "
              "GRANT EXECUTE ON FUNCTION draftmill.output_is_intact TO PUBLIC")
    for _ in range(5):  # more than may run at once, so each must give its connection back
        with pytest.raises(http.client.IncompleteRead) as broken:
            olga.get("/jobs.csv?batch=large&status=released")
        assert broken.value.partial.endswith(b"This file is incomplete. Download it again.\r\n")


def test_a_download_that_cannot_start_gets_the_error_page(stack, olga, planted):
    stack.sql("DROP FUNCTION draftmill.output_is_intact")
    for _ in range(5):  # as above
        page = olga.get("/jobs.csv?batch=large&status=released")
        assert page.status == 503
        golden(page.text_of("h1"))
