"""The top issues and the comparison with one-shot mode, on jobs that a worker has run.

Each variant of the profile runs the same jobs twice: in its batch with the loop, and in a second
batch in one-shot mode. Every number is compared with that run, or recomputed from the tables."""

import collections
import itertools
import json
import random
import re

import pytest
import verify
from golden import golden, without_numbers
from jobs import ENDS, drain, job, send
from recount import assert_passed, finished_jobs, has_passed, n_high_stakes, results
from stack import own_config
from loop.test_check_tools import FAILS, NO_SANDBOX, TONE

PROFILE = """
limits: {max_cost_usd: 1.00, max_total_tokens: 200000}
checks:
  - {name: promises, type: forbidden, terms: [guarantee, guarantees, guaranteed]}
  - {name: facts, type: must_include, variables: [customer, plan]}
"""
LOOP = "models: {generator: drafting, critic: critiquing}\n"
ONESHOT = "models: {generator: drafting}\nmode: oneshot\n"
NAMES = {
    "tool:lint": "lint",
    **{
        name: name
        for name in ("fact", "instruction", "grammar", "spelling", "tone", "clarity", "figure")
    },
}
FORMULA_TOKENS_MAX = 200
N_BINS = 8  # as in measure_top_issue()
GREETING = "Dear Baker,\n\nWelcome to the Team plan. "


def tool(script):
    return f"tools: [{{name: lint, command: {json.dumps(['/usr/bin/python3', '-c', script])}}}]\n"


def scenarios(*names, **fields):
    return [dict(scenario=name, **fields) for name in names]


# By batch: what both profiles add, what only the loop's profile adds, and the jobs.
VARIANTS = {
    "plain": ("", "", scenarios(*sorted(ENDS.keys() - {"slow"}))),
    "stakes": (
        "stakes_rules: [{variable: segment, one_of: [churn-risk], stakes: high}]\n",
        "",
        [
            *scenarios("clean", "tone", stakes="high"),
            *scenarios("clean"),
            *scenarios("clean", variables={"segment": "churn-risk"}),
        ],
    ),
    "fields": (
        (
            "fields: [subject, body]\nstakes_rules: [{field: subject, one_of: [Court], stakes:"
            " high}]\n"
        ),
        "",
        [dict(draft={"subject": subject, "body": GREETING}) for subject in ("Court", "Plan")],
    ),
    "supplied": (
        "",
        "",
        [
            dict(draft=GREETING),
            dict(draft="We guarantee it, Baker."),
            dict(draft=GREETING, issues=["Be warmer."]),
        ],
    ),
    "unsure": (
        "variables: {customer: {type: name}, plan: {type: percent}}\n",
        "",
        [dict(language="pl", variables={"plan": 15}, draft="Pani Baker, rabat wynosi 15 proc.")],
    ),
    "figures": ("  - {type: grounding}\n", "", scenarios("clean", "derived", "miscalculated")),
    "candidates": (
        "",
        "candidates: 2\n",
        scenarios("clean", "forbidden", "tone", "truncated", "refused"),
    ),
    "repair": ("", None, scenarios("clean", "forbidden", "tone")),
    "tool": (tool(TONE), "", scenarios("clean", "tone", "forbidden")),
    "broken-tool": (tool(FAILS), "", scenarios("clean")),
}
if NO_SANDBOX.returncode:
    del VARIANTS["tool"], VARIANTS["broken-tool"]


@pytest.fixture(scope="module")
def config(tmp_path_factory):
    """Has two profiles for each variant, which are named like their batches."""
    folder = tmp_path_factory.mktemp("report")
    path = own_config(folder)
    for name, (shared, own, _) in VARIANTS.items():
        loop = ONESHOT.replace("oneshot", "repair") if own is None else LOOP + own
        for batch, mode in ((name, loop), (f"{name}-once", ONESHOT)):
            (folder / f"config/profiles/{batch}.yaml").write_text(mode + PROFILE + shared)
    return path


@pytest.fixture(scope="module")
def stack(stack, config):
    """Has run all variants. Tests only read it."""
    jobs = []
    for name, (*_, cases) in VARIANTS.items():
        for batch, (i, case) in itertools.product((name, f"{name}-once"), enumerate(cases)):
            variables = {"reference": f"R-{2001 + i}", **case.get("variables", {})}
            jobs.append(
                job(f"{batch}-{i}", **{**case, "variables": variables}, profile=batch, batch=batch)
            )
    stack.config = config
    send(stack, *jobs)
    drain(stack)
    assert stack.sql("select count(*) from draftmill.outcome") == [(len(jobs),)]
    return stack


@pytest.fixture
def copied_database(stack):
    with stack.copied_database():
        yield


@pytest.fixture
def own_stack(own_stack, config):
    own_stack.config = config
    return own_stack


def report(stack, batch, *words):
    return json.loads(stack.draftmill("report", "--json", "--batch", batch, *words).stdout)


@pytest.fixture(scope="module")
def reports(stack):
    """The report of each variant, before a test has changed anything."""
    return {batch: report(stack, batch) for batch in VARIANTS}


def jobs_of(stack, batch):
    """The outcomes of the jobs that were not replaced, with their raw rows in order."""
    return [
        row
        for row, in stack.sql(
            """
        select to_json(x) from (select o.*,
            array(select d from draftmill.draft d where job_no = o.job_no order by draft_no)
                as drafts,
            array(select to_jsonb(c) || jsonb_build_object('role', role, 'issues', array(
                    select i from draftmill.issue i where (job_no, step_no) = (c.job_no,
                        c.step_no)))
                from draftmill.critique c join draftmill.step using (job_no, step_no)
                where job_no = o.job_no and valid order by step_no) as critiques
        from draftmill.outcome o join draftmill.job using (job_no)
        where batch = %s and job_no not in (select job_no from draftmill.replacement)) x""",
            [batch],
        )
    ]


def defects_of(one):
    first = next((c for c in one["critiques"] if c["role"] == "critic"), None)
    if not first or one["drafts"][first["draft_no"]]["n_failed"]:
        return 0
    text = one["drafts"][first["draft_no"]]["body"]
    return sum(
        issue["severity"] >= 3 and (issue["snippet"] or "") in text for issue in first["issues"]
    )


def totals(jobs, price=1.5):
    n_reviews = sum(one["outcome"] == "escalated" for one in jobs)
    cost = sum(one["cost_micro_usd"] for one in jobs) / 1e6
    return dict(
        n_released=len(jobs) - n_reviews,
        n_reviews=n_reviews,
        n_defects=sum(map(defects_of, jobs)),
        model_usd=cost,
        review_usd=n_reviews * price,
        total_usd=cost + n_reviews * price,
    )


def generator_usage(stack, batch):
    """Returns the mean input tokens and the total dollars of the generator's calls."""
    return stack.sql(
        (
            "select avg(input_tokens), sum(cost_micro_usd)::float / 1e6 from draftmill.step "
            "join draftmill.job using (job_no) where batch = %s and role = 'generator'"
        ),
        [batch],
    )[0]


def compared(told):
    modes = told["panels"]["comparison"]
    return [
        {key: value for key, value in modes[mode].items() if key != "mode"}
        for mode in ("oneshot", "loop")
    ]


def test_the_audit_trail_is_consistent(stack):
    verify.everything(stack)


@pytest.mark.parametrize("batch", VARIANTS)
def test_the_control_equals_a_real_run_in_one_shot_mode(stack, reports, batch):
    control, loop = compared(reports[batch])
    assert loop == pytest.approx(totals(jobs_of(stack, batch)), abs=1e-7)
    real = totals(jobs_of(stack, f"{batch}-once"))
    if (
        batch == "figures"
    ):  # The control pays for the request for formulas, which one-shot mode does not make.
        (tokens, usd), (real_tokens, real_usd) = (
            generator_usage(stack, name) for name in (batch, f"{batch}-once")
        )
        assert 0 < tokens - real_tokens <= FORMULA_TOKENS_MAX
        real |= {key: real[key] + usd - real_usd for key in ("model_usd", "total_usd")}
    # With candidates, too, the generator's prompt depends on the profile, and so does its price.
    assert control == pytest.approx(
        real, abs=0.1 * real["model_usd"] if batch == "candidates" else 1e-7
    )


def test_the_control_follows_the_rules_that_apply_only_without_a_critic(stack, reports):
    for batch, n_reviews in (("figures", 2), ("unsure", 1)):
        assert not any(one["drafts"][0]["n_hard_failed"] for one in jobs_of(stack, batch))
        assert compared(reports[batch])[0]["n_reviews"] == n_reviews


@pytest.mark.parametrize("batch", VARIANTS)
def test_the_answer_and_the_pass_rates_agree_with_the_tables(stack, reports, batch):
    told, jobs = reports[batch], finished_jobs(stack, batch=batch)
    assert_passed(told["passed"], jobs)


def test_the_quality_of_the_first_day_agrees_with_the_tables(stack):
    ((shown,),) = stack.sql("select draftmill.ui_quality(null)")
    jobs = finished_jobs(stack)
    counts = dict(escalated=results(jobs)["n_review"], high_stakes=n_high_stakes(jobs))
    assert shown["panels"]["outcomes"]["totals"].items() >= counts.items()
    assert shown["panels"]["outcomes"]["n"] == len(jobs)
    assert_passed(json.loads(stack.draftmill("report", "--json").stdout)["passed"], jobs)


def test_the_public_comparison_uses_the_price_of_a_review(stack):
    _, loop = compared(report(stack, "plain", "--reviews.cost_usd", "40"))
    assert loop == pytest.approx(totals(jobs_of(stack, "plain"), price=40))


def test_each_mode_has_only_the_figures_that_apply(stack):
    for batch in ("plain", "repair", "plain-once"):
        text = stack.draftmill("report", "--batch", batch).stdout
        golden(without_numbers(text[text.index("Flags and defects") :]))


def test_a_repair_is_not_a_refinement(stack, reports):
    assert [draft["origin"] for one in jobs_of(stack, "repair") for draft in one["drafts"][1:]] == [
        "repaired"
    ]
    assert reports["repair"]["violations"] == dict(n_jobs=3, n_refined=0, n_before=1, n_after=0)


def issues_of(one):
    found = {
        ("check", check["name"])
        for draft in one["drafts"]
        for check in json.loads(draft["checks"])
        if check["status"] == "failed"
    }
    return found | {
        (c["role"], NAMES.get(issue["category"], "other"))
        for c in one["critiques"]
        for issue in c["issues"]
    }


def assert_top_issues(stack, batch, told):
    jobs = {one["job_no"]: one for one in jobs_of(stack, batch)}
    expected = collections.defaultdict(list)
    for one in jobs.values():
        for issue in issues_of(one):
            expected[issue].append(one)
    top = told["top_issues"]
    assert [
        (-row["n_jobs"], -row["n_reviews"], row["source"], row["name"]) for row in top
    ] == sorted(
        (-len(own), -sum(one["outcome"] == "escalated" for one in own), *issue)
        for issue, own in expected.items()
    )
    for row in top:
        assert row["n_not_passed"] == sum(
            one["outcome"] == "escalated" and not has_passed(one)
            for one in expected[row["source"], row["name"]]
        )
    return top, jobs


@pytest.mark.parametrize("batch", VARIANTS)
def test_the_top_issues_agree_with_the_tables(stack, reports, batch):
    top, jobs = assert_top_issues(stack, batch, reports[batch])
    for row in top:
        one = jobs[row["job_no"]]
        assert (row["source"], row["name"]) in issues_of(one)
        assert (
            row["passage"] in one["drafts"][row["draft_no"]]["body"]
            if row["passage"]
            else row["note"]
        )


def test_the_report_quotes_the_flagged_passage(stack):
    text = stack.draftmill("report", "--batch", "plain").stdout
    assert re.search(r'^  check +promises +\d+ +\d+ +0\n    "guarantee"$', text, re.M)
    assert re.search(r'^  critic +tone +\d+ +\d+ +0\n    "You should have read', text, re.M)


def test_rollups_change_neither(stack, reports, copied_database):
    stack.sql("call draftmill.drain_rollup_queue()")
    assert {batch: report(stack, batch) for batch in VARIANTS} == reports


def summed_rollups(stack, *arguments):
    """Sums job_rollups() over these pairs of job numbers and measure."""
    calls = " UNION ALL ".join(
        ["SELECT * FROM draftmill.job_rollups(%s::bigint[], %s, null, null)"] * len(arguments)
    )
    return stack.sql(
        "SELECT measure, batch, kind, item, day, profile, arm, bin, sum(n), sum(total),"
        f" sum(squares), max(largest) FROM ({calls}) r GROUP BY 1, 2, 3, 4, 5, 6, 7, 8"
        " ORDER BY 1, 2, 3, 4, 5, 6, 7, 8",
        [value for pair in arguments for value in pair],
    )


def test_rollups_add_up_however_the_jobs_and_the_measures_are_divided(stack):
    """The ranges that are read for some jobs also cover their neighbors, which must not count."""
    numbers = [number for (number,) in stack.sql("SELECT job_no FROM draftmill.job ORDER BY 1")]
    whole = summed_rollups(stack, (numbers, None))
    measures = {row[0] for row in whole}
    assert measures >= {"call", "critique", "flags", "issue", "loop", "spend", "top_issue"}
    assert summed_rollups(stack, *((numbers, measure) for measure in measures)) == whole
    shuffled = random.Random(1).sample(numbers, len(numbers))
    for n_parts in (2, 5):
        parts = [(shuffled[first::n_parts], None) for first in range(n_parts)]
        assert summed_rollups(stack, *parts) == whole


def test_a_replaced_job_counts_only_with_its_cost(stack, reports, copied_database):
    before = compared(reports["plain"])
    stack.sql("""insert into draftmill.replacement select job_no, 0 from draftmill.job
        where batch = 'plain' and convert_from(payload,
            'UTF8') ~ 'scenario: (stubborn|forbidden)"'""")
    stack.sql(
        "select draftmill.withdraw(job_no) from draftmill.replacement"
        " join draftmill.release using (job_no)"
    )
    for statement in (
        "select",
        "call draftmill.drain_rollup_queue()",
        "select draftmill.reset_rollups()",
    ):
        stack.sql(statement)
        told, kept = report(stack, "plain"), jobs_of(stack, "plain")
        after = compared(told)
        for old, new in zip(before, after):
            assert new["n_released"] + new["n_reviews"] == old["n_released"] + old["n_reviews"] - 2
            assert new["model_usd"] == old["model_usd"]
        assert after[0]["n_reviews"] < before[0]["n_reviews"]
        expected = totals(kept)
        assert [after[1][key] for key in ("n_reviews", "n_defects")] == [
            expected["n_reviews"],
            expected["n_defects"],
        ]
        assert_top_issues(stack, "plain", told)
        assert told["passed"]["n_ended"] == len(kept)
        assert told["passed"]["n_passed"] == sum(map(has_passed, kept))


def test_an_erased_job_gives_no_example(stack, copied_database):
    def tone():
        (row,) = [row for row in report(stack, "plain")["top_issues"] if row["name"] == "tone"]
        return row

    stack.sql("call draftmill.drain_rollup_queue()")
    first = tone()
    # A bin remembers only its latest job. Which jobs share one depends on their order of arrival.
    numbers = [j["job_no"] for j in jobs_of(stack, "plain") if ("critic", "tone") in issues_of(j)]
    spares = {number for number in numbers if number % N_BINS != first["job_no"] % N_BINS}
    stack.sql("select draftmill.erase_jobs(%s)", [first["job_no"]])
    assert tone()["job_no"] in (spares or {None})
    assert tone()["n_jobs"] == first["n_jobs"] == len(numbers)
    stack.sql(
        "select draftmill.erase_jobs(variadic array_agg(job_no)) from draftmill.job where batch ="
        " 'plain'"
    )
    assert [tone()[key] for key in ("job_no", "passage", "note")] == [None] * 3


def test_the_summary_tells_held_and_withdrawn_outputs_from_released_ones(own_stack):
    stack = own_stack

    def counts():
        told = report(stack, "held")
        assert told["panels"]["comparison"]["loop"]["n_released"] == told["n_jobs"] == 4
        return [told[f"n_{state}"] for state in ("released", "held", "withdrawn", "needs_review")]

    send(stack, *(job(f"held-{i}", profile="plain", batch="held", hold=True) for i in range(4)))
    drain(stack)
    assert counts() == [0, 4, 0, 0]
    golden(stack.draftmill("report", "--batch", "held").stdout.split("\n\n")[0])
    stack.sql(
        "set search_path = draftmill; select withdraw(job_no) from job where id = 'held-0';"
        "select add_withdrawal(job_no, 'defect', 'Maya', null) from job where id = 'held-1';"
        "select release_batch('held')"
    )
    drain(stack)
    assert counts() == [2, 0, 1, 1]


def test_a_name_that_a_job_made_up_is_not_kept(own_stack):
    stack = own_stack
    check = {"name": "ms-baker", "type": "forbidden", "terms": ["Welcome"], "hard": False}
    send(stack, job("own", profile="plain-once", batch="own", draft=GREETING, checks=[check]))
    drain(stack)
    stack.sql("call draftmill.drain_rollup_queue()")
    assert [(row["name"], row["passage"]) for row in report(stack, "own")["top_issues"]] == [
        ("forbidden", "Welcome")
    ]
