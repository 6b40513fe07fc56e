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
from jobs import job as any_job, send
from planted import end_reviews, plant
from reviews import wait_settled
from stack import Stack, own_config, wait_until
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
  order:     {type: number, optional: true}
  remark:    {type: string, optional: true}
categories: [fact, instruction, tone, register, clarity]
checks:
  - {type: must_include, variables: [plan, reference]}
limits: {max_cost_usd: 0.40}
"""
HOSTILE = "<script>alert(1)</script>"


def job(name, scenario="clean", plan="Team", manager=None, **members):
    variables = {
        "customer": name,
        "plan": plan,
        "reference": "R-1",
        "scenario": scenario,
        "email": f"{name.lower()}@tidewater.com",
    }
    return {
        "profile": "invoice",
        "data_subject": f"subject-{name}",
        **members,
        "variables": variables | ({"manager": manager} if manager else {}),
    }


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
    """Jobs that no test changes. Other jobs have other names."""
    names = ["Baker", "Cole", "Diaz", "Egan", "Ford"]
    found = run_jobs(
        stack,
        "jan",
        job("Baker", plan="=Team", manager="Quinlan"),
        job("Cole", manager="Quinlan"),
        job("Diaz", "stubborn"),
        job("Egan"),
        job("Ford"),
    )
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


def test_an_empty_database(own_stack):
    with WebUI(own_stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        golden(olga.get("/jobs").text_of(".lead"))
        for path in ("/jobs.csv", "/jobs-missing.csv"):
            assert rows_of(olga.get(path).html) == []


def test_reviewers_are_refused(ui):
    for path in ("/jobs", "/jobs.csv", "/jobs-missing.csv", "/compare.csv?name=eval:1"):
        assert ui.person("ana").get(path).status == 403


def test_search(stack, olga, numbers):
    for text in ("Cole", " cOLE ", "Cole@Tidewater.com", "subject-Cole"):
        assert find(olga, q=text) == [numbers["Cole"]]
    assert set(find(olga, q="quinlan")) == {numbers["Baker"], numbers["Cole"]}
    golden(olga.get("/jobs?q=Cole").text_of("td"))
    golden(olga.get("/jobs?q=tidewater").text_of(".lead"))
    ((id,),) = stack.sql("SELECT id FROM draftmill.job WHERE job_no = %s", [numbers["Cole"]])
    assert olga.get(f"/jobs?q={id}").headers["Location"] == f"/job?no={numbers['Cole']}"


@pytest.fixture(scope="module")
def people(stack, numbers):
    """The second name of a job is its manager's."""
    names = [
        ("Tom Archer",),
        ("Archer",),
        ("Jürgen MÜLLER-Weiß", "Tom Novak"),
        ("Seán O’Neill",),
        ("山田太郎",),
        ("田山 花子",),
        ("Οδυσσέας İnce",),
        ("José García",),
        ("Jose Garcia",),
        ("Łukasz Kjærgaard", "Nguye\u0302\u0303n Đức"),
    ]
    jobs = [job(name, manager=manager and manager[0]) for name, *manager in names]
    for one in jobs:
        one["variables"]["email"] = "office@tidewater.com"
    return run_jobs(stack, "people", *jobs)


@pytest.mark.parametrize(
    "text, expected",
    [
        ("archer", [0, 1]),
        ("TOM", [0, 2]),
        ("Archer, Tom", [0]),
        ("ｔｏｍ\u3000ａｒｃｈｅｒ", [0]),
        ("müller", [2]),
        ("mu\u0308ller", [2]),
        ("weiss", [2]),
        ("novak", [2]),
        ("o'neill", [3]),
        ("山田", [4]),
        ("太郎", [4]),
        ("山田 太郎", [4]),
        ("田山花子", [5]),
        ("ΟΔΥΣΣΈΑΣ", [6]),
        ("ince", [6]),
        ("ΟΔΥΣΣΕΑΣ", [6]),
        ("jurgen weiß", [2]),
        ("Garcia", [7, 8]),
        ("José Garci\u0301a", [7, 8]),
        ("lukasz kjaergaard nguyen duc", [9]),
        ("arch", []),
        ("Tom Müller", [2]),
        ("Archer Müller", []),
        ("office", []),
        ("-", []),
        ("%", []),
    ],
)
def test_any_whole_word_of_a_name_finds_its_jobs(olga, people, text, expected):
    assert sorted(find(olga, q=text)) == sorted(people[i] for i in expected)


@pytest.fixture(scope="module")
def invoices(stack, numbers):
    jobs = [job("Voss", data_subject="Kundé-Ω"), job("Webb"), job("Xu")]
    jobs[0]["variables"] |= {"reference": "RÄ-2027-0041", "order": 880412}
    jobs[1]["variables"] |= {"reference": "RÄ-0041-2027", "remark": "#77123"}
    jobs[2]["variables"] |= {"reference": "QXZTPL", "remark": "A remark is no identifier. " * 3}
    found = run_jobs(stack, "Übergröß", *jobs)
    return found, stack.sql("SELECT id FROM draftmill.job WHERE job_no = %s", found[:1])[0][0]


@pytest.mark.parametrize(
    "text, expected",
    [
        ("RÄ-2027-0041", [0]),
        ("rä-2027-0041", [0]),
        ("ｒä－００４１－２０２７", [1]),
        ("0041", [0, 1]),
        ("voss rä-2027-0041", [0]),
        ("webb rä-2027-0041", []),
        ("RÄ-2027-004", []),
        ("880412", [0]),
        ("77123", [1]),
        ("#77123", [1]),
        ("qxztpl", [2]),
        ("KUNDÉ-ω", [0]),
        ("identifier", []),
        ("9" * 30, []),
    ],
)
def test_any_short_value_finds_its_jobs(olga, invoices, text, expected):
    assert sorted(find(olga, q=text)) == sorted(invoices[0][i] for i in expected)


def test_a_number_or_an_id_in_any_case_opens_its_job(stack, olga, invoices):
    (no, *_), id = invoices
    for text in (str(no), f"#{no}", id.upper(), id.lower()):
        page = olga.get("/jobs?" + urllib.parse.urlencode({"q": text}))
        assert page.headers["Location"] == f"/job?no={no}"
    for text in (id.upper(), "rä-2027-0041"):
        assert json.loads(stack.draftmill("show", "--json", text).stdout)["job"]["id"] == id


def test_each_column_of_an_id_finds_its_jobs(stack, olga, numbers):
    ids = ["P-17:2027-01-15", "P-18:2027-01-15", r"A\:1:P-17"]
    send(stack, *(any_job(id, batch="parts") for id in ids))
    stored = "SELECT job_no FROM draftmill.job WHERE batch = 'parts' ORDER BY id COLLATE \"C\""
    wait_until(lambda: len(stack.sql(stored)) == len(ids))
    escaped, first, second = (number for number, in stack.sql(stored))
    for text, expected in (
        ("P-17", {first, escaped}),
        ("Ｐ－１８", {second}),
        ("2027-01-15", {first, second}),
        ("p-17", {first, escaped}),
        ("A:1", {escaped}),
        ("P-1", set()),
        ("2027-01-15:P-17", set()),
    ):
        assert set(find(olga, q=text)) == expected, text
    assert (
        int(json.loads(stack.draftmill("show", "--json", "P-18").stdout)["job"]["job_no"]) == second
    )
    wait_settled(stack)


@pytest.mark.parametrize(
    "condition",
    [
        'contacts IS NOT NULL AND contact_words(contacts) COLLATE "C"',
        r"""contacts COLLATE "C" ~ '[\u00a8-\u1fff]' AND unaccented_words(contacts) COLLATE "C" """,
        """strpos(id, ':') > 0 AND id_parts(id) COLLATE "C" """,
    ],
)
def test_the_search_can_use_its_indexes(own_stack, condition):
    """A migration and a function each have a copy of the expression. The table must not have been
    analyzed, because any index will do for one that is known to be tiny."""
    plan = own_stack.sql(
        "SET search_path = draftmill; SET enable_seqscan = off;"
        f" EXPLAIN SELECT FROM job WHERE {condition} @> '{{TOM}}'"
    )
    assert any("Index Cond" in line and "TOM" in line for line, in plan), plan


def test_show_prefers_a_whole_name_to_a_word(stack, people):
    for text, number in (("archer", people[1]), ("muller", people[2])):
        assert (
            int(json.loads(stack.draftmill("show", "--json", text).stdout)["job"]["job_no"])
            == number
        )


def test_show_finds_the_same_jobs(stack, numbers):
    for text in ("cole", "cole@tidewater.com", "subject-Cole"):
        record = json.loads(stack.draftmill("show", "--json", text).stdout)
        assert int(record["job"]["job_no"]) == numbers["Cole"]
    several = stack.draftmill("show", "Quinlan", check=False)
    assert all(str(numbers[name]) in several.stdout + several.stderr for name in ("Baker", "Cole"))


@pytest.mark.parametrize(
    "name",
    "q batch status reason language check category passed decision after before skipped".split(),
)
def test_hostile_parameters(olga, numbers, name):
    for value in (HOSTILE, "'; select 1/0 --", "%s %1$L (\\", "9223372036854775806", "x" * 3000):
        page = olga.get("/jobs?" + urllib.parse.urlencode({name: value}))
        assert page.status == 200 and HOSTILE not in page.html


def test_the_download_is_the_export_and_the_other_rows_are_a_second_file(stack, olga, numbers):
    page = olga.get("/jobs.csv?batch=jan")
    assert page.headers["Content-Disposition"] == 'attachment; filename="jan.csv"'
    assert page.html.splitlines() == stack.draftmill("export", "--batch", "jan").stdout.splitlines()
    rows = {row["customer"]: row for row in rows_of(page.html)}
    assert len(rows) == 4 and (rows["Baker"]["plan"], rows["Baker"]["format"]) == ("'=Team", "text")
    page = olga.get("/jobs-missing.csv?batch=jan")
    assert page.headers["Content-Disposition"] == 'attachment; filename="jan-missing.csv"'
    assert [(row["customer"], row["state"]) for row in rows_of(page.html)] == [
        ("Diaz", "needs_review")
    ]
    assert rows_of(olga.get("/jobs.csv?status=held").html) == []
    (held,) = rows_of(olga.get("/jobs-missing.csv?status=held").html)
    assert held["customer"] == "Gray" and "text" not in held


def evaluate(stack, baseline, *jobs):
    """Runs the jobs and then an evaluation of them, whose name it returns."""
    run_jobs(stack, baseline, *jobs)
    stack.draftmill("eval", "--baseline", baseline, "--profile", "invoice", check=False)
    ((name,),) = stack.sql("SELECT batch FROM draftmill.evaluation WHERE baseline = %s", [baseline])
    pairs = "SELECT FROM draftmill.v_evaluation_pair WHERE batch = %s AND left_out IS NULL"
    wait_until(lambda: len(stack.sql(pairs, [name])) == len(jobs))
    return name


def erase(stack, subject):
    stack.sql("SELECT draftmill.erase(%s)", [subject])
    wait_until(lambda: not stack.sql("SELECT FROM draftmill.erased_output"), what="the withdrawal")


def test_a_comparison_has_both_drafts_and_no_private_value(stack, olga):
    name = evaluate(stack, "mar", job("Hale", manager="Reyes"), job("Ito", "stubborn"), job("Jain"))
    page = olga.get(f"/compare.csv?name={name}")
    rows = rows_of(page.html)
    assert len(rows) == 3 and all(row["baseline_text"] and row["candidate_text"] for row in rows)
    assert "tidewater" not in page.html and "Reyes" not in page.html
    assert olga.get("/compare.csv?name=mar").status == olga.get("/compare.csv").status == 404


def test_erasure_clears_the_index(stack, olga):
    evaluate(stack, "apr", job("Kerr", plan="K-905"), job("Lund"))
    wait_settled(stack)
    named = (
        "SELECT count(*) FROM unnest('{kerr@tidewater.com, kerr, k-905}'::text[]) n,"
        " draftmill.jobs_named(n)"
    )
    assert stack.sql(named) == [(6,)]  # with its evaluation job
    erase(stack, "subject-Kerr")
    assert stack.sql(named) == [(0,)] and not find(olga, q="Kerr") + find(olga, q="SUBJECT-KERR")
    stack.sql("ANALYZE")
    assert not stack.sql(
        "SELECT FROM pg_stats s WHERE schemaname = 'draftmill' AND s::text ILIKE '%%tidewater%%'"
    )


def test_only_intact_released_outputs_have_a_text(stack, olga):
    jobs = [*map(job, ("Moss", "Nagy", "Ortiz", "Pike")), job("Roth", "stubborn")]
    _, withdrawn, altered, erased, _ = run_jobs(stack, "may", *jobs)
    wait_settled(stack)
    earlier = find(olga, status="withdrawn")
    stack.draftmill("withdraw", str(withdrawn), "--note", "paid")
    stack.sql("UPDATE draftmill.job SET contacts = 'Mallory' WHERE job_no = %s", [altered])
    assert stack.draftmill("show", "mallory", check=False).returncode == 1
    erase(stack, "subject-Pike")
    rows = rows_of(olga.get("/jobs.csv?batch=may").html)
    assert [row["customer"] for row in rows] == ["Moss"]
    rows = rows_of(olga.get("/jobs-missing.csv?batch=may").html)
    assert len(rows) == 4 and {"altered", "erased"} < {row["reason"] for row in rows}
    assert find(olga, status="withdrawn") == sorted([*earlier, withdrawn, erased], reverse=True)


@pytest.fixture(scope="module")
def planted():
    """A web UI with more jobs than one page counts. The rare values are among the oldest. It has no
    worker, whose job numbers would collide with the planted ones."""
    with Stack() as stack:
        stack.create_database()
        first = plant(
            stack, 30, batch="old", category="rare", cap="timeout", capped=0.5, high_stakes=3
        )
        end_reviews(stack, first, 2, "reject")
        end_reviews(stack, first, 1, "expired")
        end_reviews(stack, first, 1, "approve")
        stack.sql(
            "SELECT draftmill.release_output(job_no) FROM draftmill.review_end "
            "WHERE reason = 'approve'"
        )
        stack.sql("UPDATE draftmill.job SET language = 'fr' WHERE job_no = %s", [first])
        stack.sql("SELECT draftmill.hold_batch('held', 'Maya')")
        held = plant(stack, 1, batch="held", escalates=0)
        stack.sql(
            """UPDATE draftmill.job SET held = true WHERE job_no = %(held)s;
            DELETE FROM draftmill.release WHERE job_no = %(held)s;
            INSERT INTO draftmill.output_queue VALUES (%(held)s, 'held')""",
            {"held": held},
        )
        plant(stack, 6000, batch="large", failed=0.02)
        stack.sql("ANALYZE")
        with WebUI(stack, operators=["olga"]) as started:
            yield started


@pytest.mark.parametrize(
    "filter, condition",
    [
        ("batch=old", "s.batch = 'old'"),
        ("language=fr", "language = 'fr'"),
        ("reason=timeout", "stop_reason = 'timeout'"),
        ("status=rejected", "state = 'rejected'"),
        ("status=closed", "state = 'closed'"),
        ("status=held", "state = 'held'"),
        ("status=needs_review&batch=old", "state = 'needs_review' AND s.batch = 'old'"),
        (
            "status=released&reason=no_issues&language=en&batch=old",
            (
                "state = 'released' AND stop_reason = 'no_issues' AND language IS NULL AND s.batch"
                " = 'old'"
            ),
        ),
        (
            "passed=first&batch=old",
            "s.batch = 'old' AND stop_reason ~ 'no_issues|high_stakes' AND draft_no = 0",
        ),
        (
            "passed=refined&batch=old",
            "s.batch = 'old' AND stop_reason ~ 'no_issues|high_stakes' AND draft_no = 1",
        ),
        (
            "passed=first&decision=not_needed&batch=old",
            "s.batch = 'old' AND outcome = 'passed' AND draft_no = 0",
        ),
        (
            "passed=escalated&batch=old",
            "s.batch = 'old' AND outcome = 'escalated' AND stop_reason <> 'high_stakes'",
        ),
        ("decision=approved", "reason = 'approve'"),
        (
            "category=other&batch=old",
            "job_no IN (SELECT job_no FROM draftmill.issue WHERE category = 'rare')",
        ),
        (
            "check=promises&batch=large",
            (
                "s.batch = 'large' AND job_no IN (SELECT job_no FROM draftmill.draft WHERE n_failed"
                " > 0)"
            ),
        ),
    ],
)
def test_paging_visits_each_match_once(planted, filter, condition):
    stack, olga = planted.stack, planted.person("olga")
    expected = [
        number
        for number, in stack.sql(
            "SELECT job_no FROM draftmill.v_job_status s JOIN draftmill.job USING (job_no) "
            f"JOIN draftmill.outcome USING (job_no) WHERE {condition} ORDER BY job_no DESC"
        )
    ]
    pages = [olga.get(f"/jobs?{filter}")]
    while link(pages[-1], "next"):
        pages.append(olga.get(link(pages[-1], "next")))
    assert expected and sum(map(listed, pages), []) == expected
    assert re.findall(r"\d+", pages[-1].text_of("footer"))[1:] == [str(len(expected))] * 2
    assert sum(
        len(rows_of(olga.get(f"/{name}.csv?{filter}").html)) for name in ("jobs", "jobs-missing")
    ) == len(expected)


def test_previous_pages_and_a_capped_count(planted):
    olga = planted.person("olga")
    first = olga.get("/jobs")
    second = olga.get(link(first, "next"))
    third = olga.get(link(second, "next"))
    assert "41–60 " in third.text and not link(first, "prev")
    golden(without_numbers(third.text_of("footer")))
    assert olga.get(link(third, "prev")).text == second.text
    assert olga.get(link(second, "prev")).text == first.text


@pytest.fixture
def without_output_is_intact(planted):
    planted.stack.sql("ALTER FUNCTION draftmill.output_is_intact RENAME TO original")
    yield
    planted.stack.sql(
        "DROP FUNCTION IF EXISTS draftmill.output_is_intact; "
        "ALTER FUNCTION draftmill.original RENAME TO output_is_intact"
    )


def test_a_download_that_fails_midway_is_broken(planted, without_output_is_intact):
    olga = planted.person("olga")
    ((last,),) = planted.stack.sql(
        "SELECT job_no FROM draftmill.v_output WHERE batch = 'large' "
        "ORDER BY ready_at DESC NULLS LAST, job_no DESC LIMIT 1"
    )
    planted.stack.sql(
        "CREATE FUNCTION draftmill.output_is_intact(n bigint) RETURNS boolean LANGUAGE sql "
        f"STABLE RETURN 1 / (n - {last}) < 2; "
        "GRANT EXECUTE ON FUNCTION draftmill.output_is_intact TO PUBLIC"
    )
    for _ in range(5):  # more than may run at once, so each must give its connection back
        with pytest.raises(http.client.IncompleteRead) as broken:
            olga.get("/jobs.csv?batch=large&status=released")
        assert broken.value.partial.endswith(b"This file is incomplete. Download it again.\r\n")


def test_a_download_that_cannot_start_gets_the_error_page(planted, without_output_is_intact):
    olga = planted.person("olga")
    for _ in range(5):  # as above
        page = olga.get("/jobs.csv?batch=large&status=released")
        assert page.status == 503
        golden(page.text_of("h1"))
