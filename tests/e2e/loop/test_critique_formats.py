"""Each critique format: its prompt, how its jobs end, and what the user sees."""

import json
import shutil

import pytest
import verify
from gateway import Gateway
from golden import golden, lines_with
from jobs import QUICK_GROUP, QUICK_MODEL, drain, ends, job, send
from jsonschema import Draft202012Validator
from stack import ROOT, Stack

FORMS = {  # profile: what differs from customer-letter
    "of-ten": "critique: plain_issues\n",
    "in-text": "critique: text\n",
    "reflect": "",
}
CITING = "prompts: {critic: critic-sources}\ncite_sources: true\n"
RULES = {"id": "house-rules", "text": "Never reproach a customer; offer help."}


def profile(name, more):
    with open(f"{ROOT}/config/profiles/customer-letter.yaml") as file:
        text = file.read()
    if name == "of-ten":
        text = text.replace("score_max: 100", "score_max: 10")
    if name == "reflect":
        text = text.replace("mode: critic_refiner", "mode: reflect").replace(
            "  critic: critiquing\n", ""
        )
    return text + more


@pytest.fixture(scope="module")
def stack(tmp_path_factory):
    folder = tmp_path_factory.mktemp("critics")
    shutil.copytree(f"{ROOT}/config", folder / "config")
    shutil.copytree(f"{ROOT}/sql", folder / "sql")
    for name, more in {**FORMS, "citing": CITING}.items():
        (folder / f"config/profiles/{name}.yaml").write_text(profile(name, more))
    with Stack(config=str(folder / "config/draftmill.yaml")) as stack:
        stack.create_database()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        send(
            stack,
            *(
                {
                    **job(
                        f"citing-{cites}",
                        scenario,
                        constraints=[f"cites: {cites}"],
                        sources=[RULES],
                    ),
                    "profile": "citing",
                }
                for cites, scenario in (("house-rules", "tone"), ("style-guide", "nagging"))
            ),
        )
        send(
            stack,
            *(
                {**job(f"{name}-{scenario}", scenario), "profile": name}
                for name in FORMS
                for scenario in ("clean", "tone")
            ),
        )
        drain(stack, env=QUICK_GROUP)
        yield stack


@pytest.mark.parametrize("name", FORMS)
def test_a_defect_is_found_and_fixed(stack, name):
    assert ends(stack, name) == {
        f"{name}-clean": ("passed", "no_issues"),
        f"{name}-tone": ("passed", "no_issues"),
    }
    verdicts = stack.sql(
        (
            "SELECT verdict, score, n_issue, shape, n_unlisted "
            "FROM draftmill.critique JOIN draftmill.job USING (job_no) "
            "WHERE id = %s ORDER BY step_no"
        ),
        [f"{name}-tone"],
    )
    assert [verdict for verdict, *_ in verdicts] == ["fail", "pass"]
    assert all((score is None) == (name == "in-text") for _, score, *_ in verdicts)
    assert [(n, shape, unlisted) for *_, n, shape, unlisted in verdicts] == [
        (1, "whole", 0),
        (0, "whole", 0),
    ]
    if name == "of-ten":
        assert [score for _, score, *_ in verdicts] == [60, 90]


def test_an_issue_cites_a_source_of_the_job_or_counts_against_its_critic(stack):
    assert ends(stack, "citing") == {
        "citing-house-rules": ("passed", "no_issues"),
        "citing-style-guide": ("escalated", "repeated_critique"),
    }
    cited = stack.sql(
        "SELECT DISTINCT id, i.source, invalid_citation FROM draftmill.issue i JOIN draftmill.job"
        " USING (job_no) WHERE starts_with(id, 'citing') ORDER BY 1"
    )
    assert cited == [
        ("citing-house-rules", "house-rules", None),
        ("citing-style-guide", None, "style-guide"),
    ]
    reader = ("--database.conninfo", stack.conninfo_of("draftmill_reader"))
    golden(
        lines_with(stack.draftmill("show", "citing-house-rules", *reader).stdout, " house-rules")
    )
    golden(
        lines_with(stack.draftmill("show", "citing-style-guide", *reader).stdout, " style-guide")
    )
    (n,) = stack.sql("SELECT count(invalid_citation) FROM draftmill.issue")
    report = json.loads(stack.draftmill("report", "--json", *reader).stdout)
    assert report["critiques"]["n_invalid_citations"] == n[0] > 0
    ((payload,),) = stack.sql(
        "SELECT convert_from(b.payload, 'UTF8') FROM draftmill.outbox b JOIN draftmill.job j USING"
        " (job_no) WHERE id = 'citing-style-guide' AND kind = 'opened'"
    )
    with open(f"{ROOT}/config/schema/review-opened.schema.json") as schema:
        Draft202012Validator(json.load(schema)).validate(json.loads(payload))
    issues = [
        issue for critique in json.loads(payload)["critiques"] for issue in critique["issues"]
    ]
    verify.everything(stack)  # the hash chain covers the citation
    assert issues and all(
        issue["invalid_citation"] == "style-guide" and "source" not in issue for issue in issues
    )


def test_a_citation_is_shown_as_it_arrives(stack, own_stack):
    """It calls another model, whose ledger no test compares with the audit trail."""
    for cites in "house-rules", "guide":
        one = job("tried", "tone", constraints=[f"cites: {cites}"], sources=[RULES])
        told = own_stack.draftmill(
            "try",
            "--config",
            stack.config,
            "--profile",
            "citing",
            "--verbose",
            "-",
            input=json.dumps({**one, "profile": "citing"}),
        )
        golden(lines_with(told.stdout, f"{cites}:"))


def test_the_limits_of_self_critique_are_reported(stack):
    (note,) = json.loads(
        stack.draftmill("check", "config", "--config", stack.config, "--offline", "--json").stdout
    )["notes"]
    golden(note)
    golden(stack.draftmill("show", "reflect-tone").stdout.split("\n\n")[-1])
    golden(stack.draftmill("show", "of-ten-tone").stdout.split("\n\n")[-1])
    report = stack.draftmill("report").stdout
    golden(lines_with(report, "mode reflect"))


def test_a_bare_no_defects_is_explained_to_the_reviewer(stack, own_stack):
    """It rewrites responses, so that they differ from the model's ledger."""
    own_stack.config = stack.config

    def drop_the_nonce(request, response):
        message = response["choices"][0]["message"]
        if message["content"].startswith("NO_DEFECTS"):
            message["content"] = "NO_DEFECTS"

    with Gateway(own_stack.model.url, rewrite=drop_the_nonce) as gateway:
        send(own_stack, {**job("bare"), "profile": "in-text"})
        drain(
            own_stack,
            env={**QUICK_GROUP, "DRAFTMILL_PROVIDERS_OPENAI_BASE_URL": f"{gateway.url}/v1"},
        )
    assert ends(own_stack, "bare") == {"bare": ("escalated", "critique_invalid")}
    events = [json.loads(record.value) for record in own_stack.consume("draftmill.review")]
    (event,) = [event for event in events if event["job"]["id"] == "bare"]
    (cause,) = {critique["invalid_reason"] for critique in event["critiques"]}
    assert "NO_DEFECTS" in cause and "nonce" in cause
    assert cause in " ".join(own_stack.draftmill("show", "bare").stdout.split())
