"""A profile's rules set a job's stakes, which are recorded and survive a takeover."""

import json

import pytest
import verify
from golden import golden, lines_with
from jobs import drain, ends, events, job, send, wait_ended
from jsonschema import Draft202012Validator
from stack import HELD_MS, ROOT, own_config, undeclare_variables, wait_until
from ui import WebUI

RULES = """
stakes_rules:
  - {variable: segment, one_of: [churn-risk], stakes: high}
  - {variable: note, one_of: [court, 規制当局], stakes: high}
"""

TRIAGE = """
mode: oneshot
task: Triage the finding.
models: {generator: drafting}
limits: {max_cost_usd: 0.30}
fields: [verdict]
checks: [{type: words, max: 3}]
stakes_rules: [{field: verdict, none_of: [real, harmless], stakes: high}]
"""

PERSON, PASSED = ("escalated", "high_stakes"), ("passed", "no_issues")
CASES = {  # id: variables, fields, stakes, by, end
    "none": ({"note": "12"}, {}, "normal", "profile", PASSED),
    "low": ({"note": "12"}, {"stakes": "low"}, "normal", "profile", PASSED),
    "own": ({"note": "12"}, {"stakes": "high"}, "high", "job", PERSON),
    "segment": (
        {"segment": "Churn-Risk"},
        {"stakes": "low"},
        "high",
        "stakes_rules[0] segment",
        PERSON,
    ),
    "court": ({"note": "COURT"}, {}, "high", "stakes_rules[1] note", PERSON),
    "both": (
        {"segment": "churn-risk", "note": "court"},
        {"stakes": "high"},
        "high",
        "job",
        PERSON,
    ),
}


def ruled_environment(folder):
    """Returns the environment of a worker whose profiles have these rules."""
    config = own_config(folder)
    path = folder / "config/profiles/customer-letter.yaml"
    path.write_text(path.read_text() + RULES)
    (path.parent / "triage.yaml").write_text(TRIAGE)
    return {"DRAFTMILL_CONFIG": config}


def triage(id, verdict, **fields):
    return {"id": id, "profile": "triage", "draft": {"verdict": verdict}, **fields}


@pytest.fixture
def ruled(tmp_path):
    return ruled_environment(tmp_path)


@pytest.fixture(scope="module")
def stack(stack, tmp_path_factory):
    """Has run CASES and two triage jobs. Tests only read it."""
    send(
        stack,
        *(
            job(f"stakes-{id}", variables=variables, **fields)
            for id, (variables, fields, *_) in CASES.items()
        ),
        triage("field-real", "Real"),
        triage("field-open", "needs a person"),
    )
    drain(stack, env=ruled_environment(tmp_path_factory.mktemp("ruled")))
    return stack


def stakes(stack, prefix):
    return dict(
        (id, (stakes, by))
        for id, stakes, by in stack.sql(
            "SELECT id, stakes, stakes_source FROM draftmill.job WHERE starts_with(id, %s)",
            [prefix],
        )
    )


def test_the_highest_stakes_win_and_their_source_is_recorded(stack):
    assert ends(stack, "stakes-") == {f"stakes-{id}": end for id, (*_, end) in CASES.items()}
    assert stakes(stack, "stakes-") == {
        f"stakes-{id}": (level, by) for id, (_, _, level, by, _) in CASES.items()
    }
    verify.everything(stack)  # they are in the chain
    shown = stack.draftmill(
        "show",
        "--full",
        "stakes-court",
        "--database.conninfo",
        stack.conninfo_of("draftmill_reader"),
    ).stdout
    golden(lines_with(shown, "stakes rule"))
    ((payload,),) = stack.sql(
        "SELECT convert_from(b.payload, 'UTF8') FROM draftmill.outbox b JOIN draftmill.job j USING"
        " (job_no) WHERE id = 'stakes-segment' AND kind = 'opened'"
    )
    review = json.loads(payload)
    with open(f"{ROOT}/config/schema/review-opened.schema.json") as schema:
        Draft202012Validator(json.load(schema)).validate(review)
    assert (review["stakes"], review["stakes_source"]) == ("high", "stakes_rules[0] segment")


def test_a_field_escalates_its_job_and_is_named_as_the_cause(stack):
    assert ends(stack, "field-") == {
        "field-real": ("direct", "oneshot"),
        "field-open": ("escalated", "high_stakes"),
    }
    shown = stack.draftmill(
        "show", "field-open", "--database.conninfo", stack.conninfo_of("draftmill_reader")
    ).stdout
    golden(lines_with(shown, "stakes rule"))
    ((*in_view, payload),) = stack.sql(
        "SELECT stakes, stakes_source, convert_from(b.payload, 'UTF8') FROM draftmill.outbox b "
        "JOIN draftmill.v_job USING (job_no) WHERE id = 'field-open' AND kind = 'opened'"
    )
    review = json.loads(payload)
    assert (
        in_view
        == [review["stakes"], review["stakes_source"]]
        == ["high", "stakes_rules[0] verdict"]
    )


def test_the_web_ui_names_the_rule_and_the_value(stack):
    expected = {
        "stakes-segment": ["Stakes rule 1", "segment", "Churn-Risk"],
        "stakes-court": ["Stakes rule 2", "規制当局", "COURT"],
        "field-open": ["Stakes rule 1", "harmless", "needs a person"],
        "stakes-own": [],
    }
    numbers = dict(stack.sql("SELECT id, job_no FROM draftmill.job"))
    with WebUI(stack, operators=["olga"]) as ui:
        for id, values in expected.items():
            reason = ui.person("ana").get(f"/review/{numbers[id]}").text_of("#reason")
            golden(reason)
            audit_trail = ui.person("olga").get(f"/job?no={numbers[id]}").text_of("p")
            assert all(value in reason and value in audit_trail for value in values)


def test_escalations_by_a_field_do_not_count_when_a_batch_pauses_itself(own_stack, ruled):
    stack = own_stack
    worker = stack.start_worker(env=ruled)
    for name, verdict, n in (
        ("open", "needs a person", 200),
        ("real", "real", 138),
        ("long", "far too many words", 62),
    ):
        send(stack, *(triage(f"pause-{name}-{i}", verdict, batch="triage") for i in range(n)))
        wait_until(lambda: len(ends(stack, f"pause-{name}")) == n, every_s=0.2)
    (event,) = wait_until(lambda: events(worker, "batch_auto_paused"))
    assert (event["percent_needs_review"], event["top_stop_reason"]) == (31, "checks_failed")
    wait_ended(stack, "pause-long-0")
    assert worker.terminate() == 0
    verify.everything(stack)


def test_a_worker_that_takes_the_job_over_keeps_them(own_stack, ruled):
    stack = own_stack
    stack.model.control(latency_ms=HELD_MS)
    send(stack, job("taken-over", variables={"note": "court"}))
    worker = stack.start_worker(env=ruled)
    wait_until(lambda: stack.model.stats()["in_flight"], what="its first call")
    worker.kill()
    stack.bury(worker)
    stack.model.control(latency_ms=-1)
    drain(stack)  # under the profile that it came with
    assert ends(stack, "taken-over") == {"taken-over": ("escalated", "high_stakes")}
    assert stack.sql(
        "SELECT count(*) FROM draftmill.step JOIN draftmill.job USING (job_no) WHERE id ="
        " 'taken-over' AND input = 'resumed'"
    ) == [(1,)]
    verify.everything(stack, lost=True)


def test_an_invalid_rule_and_an_unknown_variable_are_reported(alone, ruled, tmp_path):
    def check(old, new, status):
        path = tmp_path / "config/profiles/customer-letter.yaml"
        text = path.read_text()
        assert old in text
        path.write_text(text.replace(old, new))
        done = alone.draftmill("check", "config", "--offline", env=ruled, check=False)
        path.write_text(text)
        assert done.returncode == status
        line = text.rsplit(old, 1)[0].count("\n") + 1  # the file shows such rules in a comment, too
        return done.stdout.replace(f"{path}:{line}: ", "HERE: ")

    golden(lines_with(check("one_of: [churn", "equal: [churn", 78), "HERE: "))
    golden(lines_with(check("variable: segment", "variable: segmnt", 78), "HERE: "))
    undeclare_variables(ruled["DRAFTMILL_CONFIG"], "customer-letter")
    golden(lines_with(check("variable: segment", "variable: segmnt", 0), "segmnt"))
