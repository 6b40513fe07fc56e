"""Derived figures: what the critic is asked, how jobs end, and what users and reviewers see."""

import json
import re

import pytest
import reviews
import verify
import yaml
from golden import golden, lines_with
from jobs import QUICK_GROUP, QUICK_MODEL, drain, ends, job, send
from jsonschema import Draft202012Validator
from stack import ROOT, Stack, own_config, wait_until
from ui import WebUI

CRITIC_TOKENS, ACCOUNT_TOKENS = 500, 80
PROFILE = f"""
models: {{generator: drafting, critic: critiquing}}
limits: {{max_cost_usd: 1.00, max_total_tokens: 200000}}
max_output_tokens: {{critic: {CRITIC_TOKENS}}}
checks:
  - {{name: grounding, type: grounding}}
"""
ONESHOT = "mode: oneshot\n" + PROFILE.replace(", critic: critiquing", "").replace(
    "max_output_tokens", "#"
)

BRANCHES = [
    f"{side} {place}"
    for side in ("North", "South", "East", "West")
    for place in ("Harbor", "Market", "Hill", "Park", "Bridge", "Station")
]
VISITS = {branch: 152 + 2 * i for i, branch in enumerate(BRANCHES)}  # the simulator's right total
COSTS = {branch: 10_500 + 137 * i for i, branch in enumerate(BRANCHES)}
PROSE = (
    "Staff describe the evening as calm, and say that most visitors come to study or to return "
    "books on their way home. The reading room is busiest before exams, while the children's "
    "corner is nearly empty after dinner. Several visitors asked for brighter lamps and for "
    "more sockets near the windows. The manager would keep the longer hours, provided that "
    "the late bus continues to stop nearby, because colleagues without a car depend on it. "
    "Neighbors have not complained about noise, and the cleaning schedule needed no change."
)


def report(total):
    """A long document whose only derived figures are its two totals."""
    cost = f"{sum(COSTS.values()):,} EUR"
    return "\n\n".join(
        [
            "## Summary",
            f"The branches had {total} evening visits in all. The trial cost {cost}.",
            "\n".join(
                [
                    "| Branch | Visits | Cost |",
                    "|---|---|---|",
                    *(f"| {b} | {VISITS[b]} | {COSTS[b]:,} EUR |" for b in BRANCHES),
                    f"| Total | {total} | {cost} |",
                ]
            ),
            *(
                f"### {b}\n\nThe branch counted {VISITS[b]} evening visits, and spent"
                f" {COSTS[b]:,} EUR on staff, heating and light during the trial, according to the"
                f" figures that it sent us. No other branch took part in the count. {PROSE}"
                for b in BRANCHES
            ),
        ]
    )


def letter(id, scenario, profile="grounded", **more):
    return job(id, scenario, {"reference": "R-2001"}, profile=profile, **more)


def bill(id, scenario, profile="grounded"):
    """The simulator multiplies the price by the seats, and its critic supports any result."""
    return job(id, scenario, {"price": "$49.00", "seats": 12}, profile=profile)


def add_delimited_profile(folder):
    """Its writer has no JSON mode, so its formulas come between delimiters."""
    path = folder / "config/draftmill.yaml"
    settings = {
        key: value for key, value in yaml.safe_load(path.read_text()).items() if value is not None
    }
    settings["models"]["delimited"] = {**settings["models"]["drafting"], "schema_mode": "none"}
    path.write_text(json.dumps(settings, default=str))
    (folder / "config/profiles/delimited.yaml").write_text(PROFILE.replace("drafting", "delimited"))


@pytest.fixture(scope="module")
def stack(tmp_path_factory):
    folder = tmp_path_factory.mktemp("derived")
    config = own_config(folder)
    (folder / "config/profiles/grounded.yaml").write_text(PROFILE)
    (folder / "config/profiles/uncritical.yaml").write_text(ONESHOT)
    (folder / "config/profiles/in-text.yaml").write_text(PROFILE + "critique: text\n")
    add_delimited_profile(folder)
    sources = [
        {"id": "visits", "text": "\n".join(f"{b}: {n}" for b, n in VISITS.items())},
        {"id": "costs", "text": "\n".join(f"{b};{n} EUR" for b, n in COSTS.items())},
    ]
    with Stack(config=str(config)) as stack:
        stack.create_database()
        stack.start_broker()
        stack.prompts = folder / "prompts.jsonl"
        stack.start_model(prompts=stack.prompts, **QUICK_MODEL)
        send(
            stack,
            *(letter(f"letter-{s}", s) for s in ("derived", "miscalculated", "unaccounted")),
            letter("letter-oneshot", "derived", "uncritical"),
            *(
                bill(f"{profile}-{s}", s, profile)
                for profile in ("grounded", "delimited")
                for s in ("computed", "wrong_result", "wrong_result_kept", "no_formula")
            ),
            letter("review", "derived", stakes="high"),
            letter("edit", "derived", "uncritical"),
            {
                "id": "document",
                "profile": "grounded",
                "task": "Report on the evening hours.",
                "variables": {"scenario": "miscalculated"},
                "sources": sources,
                "draft": report("4,711"),
            },
        )
        drain(stack, env=QUICK_GROUP)
        yield stack


def show(stack, *words):
    return stack.draftmill(
        "show", *words, "--database.conninfo", stack.conninfo_of("draftmill_reader")
    ).stdout


def prompts_of(stack, id):
    """Returns the role and the user message of each request for a bill."""
    *whole, _ = stack.prompts.read_text().split("\n")  # The last line may be only half written.
    return [
        (p["role"], p["user"])
        for p in map(json.loads, whole)
        if f"reference: R-{id}\n" in p["user"]
    ]


def figures_asked(prompt):
    return re.findall(r"^figure \d+: (.*)", prompt, re.M)


def amounts_of(stack, id):
    """Returns the amount in each draft of a bill."""
    drafts = stack.sql(
        (
            "SELECT body FROM draftmill.draft JOIN draftmill.job USING (job_no) "
            "WHERE id = %s ORDER BY draft_no"
        ),
        [id],
    )
    return [re.search(r"\$[\d.]+", body)[0] for body, in drafts]


@pytest.mark.parametrize("profile", ["grounded", "delimited"])
@pytest.mark.parametrize(
    "scenario, roles, amounts",
    [
        ("computed", ["generator", "critic"], ["$588.00"]),
        ("wrong_result", ["generator", "refiner", "critic"], ["$598.00", "$588.00"]),
        ("no_formula", ["generator", "refiner", "critic"], ["$588.00", "$588.00"]),
    ],
)
def test_the_critic_sees_an_amount_only_once_it_is_computed(
    stack, profile, scenario, roles, amounts
):
    id = f"{profile}-{scenario}"
    prompts = prompts_of(stack, id)
    assert ends(stack)[id] == ("passed", "no_issues")
    assert [role for role, _ in prompts] == roles
    assert amounts_of(stack, id) == amounts
    assert figures_asked(prompts[-1][1]) == ['"$588.00" = price * seats']


def test_a_repair_is_told_the_result_of_the_formula(stack):
    assert "588" in dict(prompts_of(stack, "grounded-wrong_result"))["refiner"]


@pytest.mark.parametrize("profile", ["grounded", "delimited"])
def test_a_wrong_result_that_is_kept_is_escalated(stack, profile):
    id = f"{profile}-wrong_result_kept"
    assert ends(stack)[id] == ("escalated", "checks_failed")
    assert set(amounts_of(stack, id)) == {"$598.00"}
    assert {role for role, _ in prompts_of(stack, id)} == {"generator", "refiner"}


def test_a_repaired_formula_survives_a_kill_before_the_critique(stack):
    scenarios = {"killed-wrong": "wrong_result", "killed-bare": "no_formula"}
    stack.model.control("hang", count=len(scenarios), of="You are the critic.")
    send(stack, *(bill(id, scenario) for id, scenario in scenarios.items()))
    worker = stack.start_worker(env=QUICK_GROUP)
    wait_until(
        lambda: all("critic" in dict(prompts_of(stack, id)) for id in scenarios),
        what="the critic's calls",
    )
    worker.kill()
    stack.bury(worker)
    assert ends(stack, "killed") == {}
    drain(stack, env=QUICK_GROUP)
    assert ends(stack, "killed") == dict.fromkeys(scenarios, ("passed", "no_issues"))
    for id in scenarios:
        prompts = prompts_of(stack, id)
        assert [role for role, _ in prompts] == ["generator", "refiner", "critic", "critic"]
        assert figures_asked(prompts[-1][1]) == ['"$588.00" = price * seats']
    verify.everything(stack)


def test_only_a_supported_figure_passes(stack):
    assert ends(stack, "letter") == {
        "letter-derived": ("passed", "no_issues"),
        "letter-miscalculated": ("passed", "no_issues"),
        "letter-unaccounted": ("escalated", "critique_invalid"),
        "letter-oneshot": ("escalated", "checks_failed"),
    }
    assert stack.sql(
        "SELECT draft_no, text, supported FROM draftmill.v_figure JOIN draftmill.job USING (job_no)"
        " WHERE id = 'letter-miscalculated' AND figure IS NOT NULL ORDER BY draft_no"
    ) == [(0, "4,711", False), (1, "4,200", True)]


def test_show_prints_the_source_of_each_figure(stack):
    golden(lines_with(show(stack, "letter-miscalculated"), '"R-2001"', '"4,200"'))
    golden(lines_with(show(stack, "letter-unaccounted"), '"4,200"'))
    figures = json.loads(show(stack, "letter-miscalculated", "--json"))["figures"]
    assert [(f["text"], f["source"], f["supported"]) for f in figures] == [
        ("R-2001", "variables.reference", None),
        ("4,200", None, True),
    ]


def test_a_long_document_is_asked_only_about_its_totals(stack):
    assert len(re.findall(r"\w\S*", report("4,200"))) >= 3000 and sum(VISITS.values()) == 4200
    assert ends(stack, "document") == {"document": ("passed", "no_issues")}
    prompts = [json.loads(line) for line in stack.prompts.read_text().splitlines()]
    first, second = (p for p in prompts if p["role"] == "critic" and "## Summary" in p["user"])
    for prompt, total in (first, "4,711"), (second, "4,200"):
        asked = re.findall(r'^figure (\d+): "([\d,]+)', prompt["user"], re.M)
        assert asked == [("1", total), ("2", f"{sum(COSTS.values()):,}")]
    plain = next(p for p in prompts if p["role"] == "critic" and "scenario: derived" in p["user"])
    assert first["max_tokens"] == plain["max_tokens"] + ACCOUNT_TOKENS  # two figures instead of one

    record = json.loads(show(stack, "document", "--json"))
    assert [(i["snippet"], i["severity"]) for i in record["critiques"][0]["issues"]] == [
        ("4,711", 5)
    ] * 2
    assert record["drafts"][1]["text"] == report("4,200")
    golden(lines_with(show(stack, "document"), "sources.visits"))


def test_a_reviewer_sees_the_derivation(stack):
    review = reviews.review_of(stack, "review")
    ((payload,),) = stack.sql(
        (
            "SELECT convert_from(payload, 'UTF8') FROM draftmill.outbox "
            "WHERE job_no = %s AND kind = 'opened'"
        ),
        [review.job_no],
    )
    opened = json.loads(payload)
    with open(f"{ROOT}/config/schema/review-opened.schema.json") as schema:
        Draft202012Validator(json.load(schema)).validate(opened)
    assert [f["text"] for f in opened["drafts"][0]["figures"] if f.get("figure") == 1] == ["4,200"]
    assert opened["critiques"][0]["figures"] == [
        {"figure": 1, "derivation": "The values add up to 4,200.", "supported": True}
    ]
    with WebUI(stack) as ui:
        page = ui.person("ana").get(f"/review/{review.job_no}")
    assert "The values add up to 4,200." in page.text
    golden(lines_with(page.text_of("tr"), "4,200"))


def test_a_derived_figure_does_not_block_a_reviewers_edit(stack):
    review = reviews.review_of(stack, "edit")
    text = review.text.replace("4,200", "5,300")
    reviews.set_undo_seconds(stack, 0)
    with WebUI(stack) as ui:
        ana = ui.person("ana")
        page = ana.get(f"/review/{review.job_no}")
        assert page.consent, "approving the model's figure needs an override"
        assert (
            ana.decide(page, "edit", **{"field.text": text + " See evil.example/pay."}).status
            == 422
        )
        asked = ana.decide(page, "edit", **{"field.text": text})
        (confirm,) = re.findall(r'name="confirm" value="([^"]*)"', asked.html)
        assert ana.decide(asked, "edit", confirm=confirm, **{"field.text": text}).status == 303
    drain(stack, env=QUICK_GROUP)
    assert stack.sql("SELECT FROM draftmill.release WHERE job_no = %s", [review.job_no])
    golden(lines_with(show(stack, "edit"), '"5,300"'))


def test_check_text_lists_the_figures(stack, tmp_path):
    (tmp_path / "job.json").write_text(json.dumps(letter("text", "clean")))
    words = ("check", "text", "--job", str(tmp_path / "job.json"))
    text = "Order R-2001 earned 4,200 points."
    printed = stack.draftmill(*words, input=text).stdout
    assert '"4,200" derived\n' in printed
    golden(printed)
    result = json.loads(stack.draftmill(*words, "--json", input=text).stdout)["checks"][0]
    assert result["figures"][1] == {
        "text": "4,200",
        "at": text.index("4,200"),
        "bytes": 5,
        "source": None,
    }
    for no_accounts in "uncritical", "in-text":
        (tmp_path / "job.json").write_text(json.dumps(letter("text", "clean", no_accounts)))
        assert stack.draftmill(*words, input=text, check=False).returncode == 1
