"""A profile's rules set a job's stakes, which are recorded and survive a takeover."""
import json

import pytest
import verify
from jobs import drain, ends, job, send
from jsonschema import Draft202012Validator
from stack import HELD_MS, ROOT, own_config, undeclare_variables, wait_until

RULES = """
stakes_rules:
  - {variable: segment, one_of: [churn-risk], stakes: high}
  - {variable: note, one_of: [court, 規制当局], stakes: high}
"""


@pytest.fixture
def ruled(stack, tmp_path):
    """The environment of a worker whose profile has these rules."""
    config = own_config(tmp_path)
    path = tmp_path / "config/profiles/customer-letter.yaml"
    path.write_text(path.read_text() + RULES)
    return {"DRAFTMILL_CONFIG": config}


def stakes(stack, prefix):
    return dict((id, (stakes, by)) for id, stakes, by in stack.sql(
        "SELECT id, stakes, stakes_source FROM draftmill.job WHERE starts_with(id, %s)", [prefix]))


def test_the_highest_stakes_win_and_their_source_is_recorded(stack, ruled):
    person, passed = ("escalated", "high_stakes"), ("passed", "no_issues")
    expected = {  # id: variables, fields, stakes, by, end
        "none": ({"note": "12"}, {}, "normal", "profile", passed),
        "low": ({"note": "12"}, {"stakes": "low"}, "normal", "profile", passed),
        "own": ({"note": "12"}, {"stakes": "high"}, "high", "job", person),
        "segment": ({"segment": "Churn-Risk"}, {"stakes": "low"}, "high", "stakes_rules[0] segment", person),
        "court": ({"note": "COURT"}, {}, "high", "stakes_rules[1] note", person),
        "both": ({"segment": "churn-risk", "note": "court"}, {"stakes": "high"}, "high", "job", person),
    }
    send(stack, *(job(f"stakes-{id}", variables=variables, **fields) for id, (variables, fields, *_) in expected.items()))
    drain(stack, env=ruled)
    assert ends(stack, "stakes-") == {f"stakes-{id}": end for id, (*_, end) in expected.items()}
    assert stakes(stack, "stakes-") == {f"stakes-{id}": (level, by) for id, (_, _, level, by, _) in expected.items()}
    verify.everything(stack)  # they are in the chain
    shown = stack.draftmill("show", "--full", "stakes-court", "--database.conninfo", stack.conninfo_of("draftmill_reader")).stdout
    assert "  Stakes        high, set by stakes_rules[1] note\n" in shown
    (payload,), = stack.sql("SELECT convert_from(b.payload, 'UTF8') FROM draftmill.outbox b JOIN draftmill.job j USING (job_no) "
                            "WHERE id = 'stakes-segment' AND kind = 'opened'")
    review = json.loads(payload)
    with open(f"{ROOT}/config/schema/review-opened.schema.json") as schema:
        Draft202012Validator(json.load(schema)).validate(review)
    assert (review["stakes"], review["stakes_source"]) == ("high", "stakes_rules[0] segment")


def test_a_worker_that_takes_the_job_over_keeps_them(stack, ruled):
    stack.model.control(latency_ms=HELD_MS)
    send(stack, job("taken-over", variables={"note": "court"}))
    worker = stack.start_worker(env=ruled)
    wait_until(lambda: stack.model.stats()["in_flight"], what="its first call")
    worker.kill()
    stack.bury(worker)
    stack.model.control(latency_ms=-1)
    drain(stack)  # under the profile that it came with
    assert ends(stack, "taken-over") == {"taken-over": ("escalated", "high_stakes")}
    assert stack.sql("SELECT count(*) FROM draftmill.step JOIN draftmill.job USING (job_no) WHERE id = 'taken-over' AND input = 'resumed'") == [(1,)]
    verify.everything(stack, lost=True)


def test_an_invalid_rule_and_an_unknown_variable_are_reported(stack, ruled, tmp_path):
    def check(old, new, status):
        path = tmp_path / "config/profiles/customer-letter.yaml"
        text = path.read_text()
        assert old in text
        path.write_text(text.replace(old, new))
        done = stack.draftmill("check", "config", "--offline", env=ruled, check=False)
        path.write_text(text)
        assert done.returncode == status
        line = text.rsplit(old, 1)[0].count("\n") + 1  # the file shows such rules in a comment, too
        return done.stdout.replace(f"{path}:{line}: ", "HERE: ")

    assert "HERE: stakes_rules[0].equal: unknown key; remove it\n" in check("one_of: [churn", "equal: [churn", 78)
    assert ('HERE: stakes_rules[0].variable: "segmnt" is not declared; did you mean segment\n'
            in check("variable: segment", "variable: segmnt", 78))
    undeclare_variables(ruled["DRAFTMILL_CONFIG"], "customer-letter")
    assert ('note: profile customer-letter: stakes_rules[0].variable: no sample job has "segmnt"; did you mean segment\n'
            in check("variable: segment", "variable: segmnt", 0))
