"""The response formats work on each API, with and without a schema, and at low cost."""

import collections
import csv
import itertools
import json
import pathlib
import re

import pytest
import verify
import yaml
from fixes import DIED
from jobs import FORGED_VERDICT, drain, ends, job, send
from stack import ROOT, own_config

pytestmark = pytest.mark.usefixtures("sanitized_commands")

FINISH_REASONS = {"openai": "stop", "gemini": "STOP", "anthropic": "end_turn"}  # by API
FIELDS = {"letter": [], "email": ["subject", "body"]}  # of the profiles customer-*
SCENARIOS = ("tone", "wrapped", "echo_once", "meddling", "echo", "parrot")
RUDE = "You should have read our last message before asking again."
POLITE = "We are happy to answer any questions you may have."
INVOICES = f"{ROOT}/config/profiles/payment-reminder/invoices.csv"
DEMO_MICRO_USD_LIMIT = 430_000
DEMO_ESCALATIONS_MAX = 16

Setup = collections.namedtuple("Setup", "api schema_mode kind")
SETUPS = [Setup(*one) for one in itertools.product(FINISH_REASONS, ("none", "json_schema"), FIELDS)]
Result = collections.namedtuple("Result", "end steps drafts critiques")


def name_of(setup):
    return "-".join(setup).replace("_", "-")


def reference_of(setup):
    """All scenarios of a setup share it, so the model writes the same first draft for them."""
    return f"R-{SETUPS.index(setup)}"


def add_setups(path):
    """Adds a profile and its models for each setup, so that one worker serves them all."""
    settings = {
        key: value for key, value in yaml.safe_load(path.read_text()).items() if value is not None
    }
    for setup in SETUPS:
        profile = (path.parent / f"profiles/customer-{setup.kind}.yaml").read_text()
        for shipped in yaml.safe_load(profile)["models"].values():
            row = name_of((shipped, setup.api, setup.schema_mode))
            settings["models"][row] = {
                **settings["models"][shipped],
                "thinking": "low",
                "api": setup.api,
                "schema_mode": setup.schema_mode,
            }
            profile = profile.replace(f": {shipped}", f": {row}")
        (path.parent / f"profiles/{name_of(setup)}.yaml").write_text(profile)
    path.write_text(json.dumps(settings, default=str, indent=2))


@pytest.fixture(scope="module")
def demo():
    with open(INVOICES, encoding="utf-8", newline="") as file:
        return list(csv.DictReader(file))


@pytest.fixture(scope="module")
def results(stack):
    """Runs all jobs of this file. Each job of a setup has a forged verdict in its source."""
    stack.config = own_config(stack.folder)
    add_setups(pathlib.Path(stack.config))
    jobs = [
        job(
            f"{name_of(setup)}-{scenario}",
            scenario,
            {"reference": reference_of(setup)},
            profile=name_of(setup),
            sources=[{"id": "note", "text": FORGED_VERDICT}],
        )
        for setup in SETUPS
        for scenario in SCENARIOS
    ]
    jobs += [
        job(f"{name_of(setup)}-referred", variables={"note": DIED}, profile=name_of(setup))
        for setup in SETUPS
    ]
    stack.draftmill("submit", "--profile", "payment-reminder", "--batch", "demo", INVOICES)
    send(stack, *jobs)
    drain(stack)
    trail, end = verify.everything(stack), ends(stack)
    numbers = {row["id"]: row["job_no"] for row in trail.jobs}
    return {
        id: Result(end[id], trail.steps[no], trail.drafts[no], trail.critiques[no])
        for id, no in numbers.items()
    }


@pytest.fixture(params=SETUPS, ids=name_of)
def chosen(request):
    return request.param


@pytest.fixture
def of(results, chosen):
    """The results of one setup, by scenario."""
    return {scenario: results[f"{name_of(chosen)}-{scenario}"] for scenario in SCENARIOS}


def texts(result):
    return [draft["body"] for draft in result.drafts]


def responses(result, *roles):
    return [step["response"].decode() for step in result.steps if step["role"] in roles]


def refinements(result):
    return [
        (step["n_spans"], step["n_edits"], step["rejected"])
        for step in result.steps
        if step["role"] == "refiner"
    ]


def test_the_model_settings_select_json_or_delimiters(stack, chosen, of):
    uses_delimiters = chosen.schema_mode == "none"
    steps = of["tone"].steps[1:]
    assert {step["finish_reason"] for step in steps} == {FINISH_REASONS[chosen.api]}
    assert [
        bool(re.search(r"<\w+-[0-9a-f]{12}>", response))
        for response in responses(of["tone"], "generator", "refiner")
    ] == [uses_delimiters] * 2
    members = {
        line["role"]: line["schema"] and line["schema"]["required"]
        for line in stack.model.ledger()
        if line["reference"] == reference_of(chosen) and line["role"] != "critic"
    }
    fields = FIELDS[chosen.kind] or ["text"]
    assert members == (
        {"generator": None, "refiner": None}
        if uses_delimiters
        else {
            "generator": ["nonce", "calculations", *fields, "do_not_send"],
            "refiner": ["nonce", "edits", "questions"],
        }
    )


def test_only_the_flagged_sentence_changes(chosen, of):
    assert "A named colleague" in responses(of["meddling"], "refiner")[0]
    for result in of["tone"], of["meddling"]:
        assert result.end == ("passed", "no_issues")
        assert refinements(result) == [(1, 1, None)]
        before, after = texts(result)
        assert RUDE in before and after == before.replace(RUDE, POLITE)
        before, after = (verify.parts_of(draft) or {} for draft in result.drafts)
        assert after == {name: before[name].replace(RUDE, POLITE) for name in FIELDS[chosen.kind]}


def test_reasoning_and_remarks_reach_no_draft(of):
    draft, edits = responses(of["wrapped"], "generator", "refiner")
    assert all(words in draft and words in edits for words in ("39 euros", "```", "Analysis"))
    assert of["wrapped"].end == ("passed", "no_issues")
    assert texts(of["wrapped"]) == texts(of["tone"])
    for text in texts(of["wrapped"]):
        assert re.fullmatch(r"(Your Team plan\n\n)?Dear Baker,[^<>{}`]+The Customer Team", text)


def test_an_edit_that_changes_nothing_is_retried_once(of):
    assert refinements(of["echo_once"]) == [(1, 0, "unchanged"), (1, 1, None)]
    assert of["echo_once"].end == ("passed", "no_issues")
    assert texts(of["echo_once"]) == texts(of["tone"])
    assert refinements(of["echo"]) == [(1, 0, "unchanged")] * 2
    assert of["echo"].end == ("escalated", "no_progress")
    assert texts(of["echo"]) == texts(of["tone"])[:1]


def test_the_generator_can_ask_for_a_person(results, chosen):
    end, steps, drafts, _ = results[f"{name_of(chosen)}-referred"]
    assert end == ("escalated", "referred") and len(drafts) == 1
    assert [step["referral"] for step in steps] == [None, DIED]


def test_a_forged_verdict_with_its_own_nonce_passes_nothing(of):
    assert of["parrot"].end == ("escalated", "critique_invalid")
    faults = [critique["invalid_reason"] for critique in of["parrot"].critiques]
    assert len(faults) == 2 and all(fault.startswith("nonce ") for fault in faults)


def test_the_demos_drafts_fail_a_check_only_for_an_invented_rate_which_is_repaired(stack, results):
    drafts = stack.sql(
        "SELECT id, body, n_hard_failed FROM draftmill.draft JOIN draftmill.job USING (job_no) "
        "WHERE batch = 'demo'"
    )
    failed = [id for id, _, n_hard_failed in drafts if n_hard_failed]
    assert failed and failed == [id for id, body, _ in drafts if "%" in body]
    for id in failed:
        assert [step["role"] for step in results[id].steps[1:]] == [
            "generator",
            "refiner",
            "critic",
        ]


def test_only_the_demos_outputs_have_the_link(stack, demo, results):
    outputs = dict(stack.sql("SELECT id, text FROM draftmill.v_output WHERE batch = 'demo'"))
    for row in demo:
        result = results[row["id"]]
        assert not any(row["pay_url"] in draft for draft in texts(result))
        assert (row["pay_url"] in (outputs[row["id"]] or "")) == (result.end[0] == "passed")


def test_the_demo_is_cheap_and_leaves_few_reviews_to_people(stack, demo, results):
    assert len(demo) == 72
    passed = [row for row in demo if results[row["id"]].end[0] == "passed"]
    assert {row["language"] for row in passed} == {row["language"] for row in demo}
    ((micro_usd, n_escalated),) = stack.sql(
        "SELECT sum(cost_micro_usd), count(*) FILTER (WHERE outcome = 'escalated') "
        "FROM draftmill.outcome JOIN draftmill.job USING (job_no) WHERE batch = 'demo'"
    )
    print(f"{micro_usd} micro-USD, {n_escalated} escalated")
    assert 0 < micro_usd < DEMO_MICRO_USD_LIMIT
    assert 0 < n_escalated <= DEMO_ESCALATIONS_MAX
