"""Behavior depends on stored codes and on parsed JSON, never on how a text is worded."""

import json
import pathlib

import pytest
import verify
from jobs import count, drain, events, job, number_of, send
from planted import FAILURE, plant
from reviews import decide, review_of, set_undo_seconds
from stack import ROOT, own_config, wait_until
from ui import WebUI

JAPANESE = json.loads(
    pathlib.Path(ROOT, "src/ui/translations/review.json").read_text(encoding="utf-8")
)["ja"]
TRIAGE = """
mode: oneshot
task: Triage the finding.
models: {generator: drafting}
limits: {max_cost_usd: 0.30}
fields: [verdict]
variables:
  reporter: {type: name}
  team: {type: string}
  cents: {type: money, currency: USD, minor_units: true, default: 0}
  count: {type: string, default: 0}
stakes_rules:
  - {field: verdict, none_of: [real], stakes: high}
  - {variable: team, one_of: [legal], stakes: high}
  - {variable: cents, at_least: 1000, stakes: high}
  - {variable: count, at_least: 5, stakes: high}
"""
CAUSES = {  # id: verdict, variables, members, the stored cause, the page's sentence, its arguments
    "own": (
        "real",
        {},
        {"stakes": "high"},
        {"code": "job"},
        "The job was submitted with high stakes.",
        {},
    ),
    "variable": (
        "real",
        {"team": "legal"},
        {},
        {"code": "rule", "rule_no": 1, "name": "team"},
        "Stakes rule {rule} applies because {name} is {values}.",
        {"rule": "2", "name": "team", "values": "「legal」"},
    ),
    "field": (
        "unsure",
        {},
        {},
        {"code": "rule", "rule_no": 0, "name": "verdict"},
        "Stakes rule {rule} applies unless {name} is {values}.",
        {"rule": "1", "name": "verdict", "values": "「real」"},
    ),
    "amount": (
        "real",
        {"cents": 100000},
        {},
        {"code": "rule", "rule_no": 2, "name": "cents"},
        "Stakes rule {rule} applies if {name} is at least {least}.",
        {"rule": "3", "name": "cents", "least": "1000"},
    ),
    "no-number": (
        "real",
        {"cents": 99999, "count": "many"},
        {},
        {"code": "not_a_number", "rule_no": 3, "name": "count"},
        "Stakes rule {rule} applies because {name} cannot be read as a number.",
        {"rule": "4", "name": "count"},
    ),
    "domain": (
        "real",
        {"reporter": "Shoply.com Ltd"},
        {},
        {"code": "domain", "name": "reporter"},
        "Here, {name} is {values}.",
        {"name": "reporter", "values": "「Shoply.com Ltd」"},
    ),
}


def test_high_stakes_are_explained_from_their_code(own_stack):
    stack = own_stack
    stack.config = own_config(stack.folder)
    pathlib.Path(stack.config).with_name("profiles").joinpath("triage.yaml").write_text(TRIAGE)
    send(
        stack,
        *(
            {
                "id": id,
                "profile": "triage",
                "draft": {"verdict": verdict},
                "variables": {"reporter": "Baker", "team": "web", **variables},
                **members,
            }
            for id, (verdict, variables, members, *_) in CAUSES.items()
        ),
    )
    drain(stack)
    stored = stack.sql(
        "SELECT id, coalesce(o.stakes_cause, j.stakes_cause)::json"
        " FROM draftmill.job j JOIN draftmill.outcome o USING (job_no)"
    )
    assert dict(stored) == {id: row[3] for id, row in CAUSES.items()}
    verify.everything(stack)

    stack.sql(
        "UPDATE draftmill.job SET stakes_source = 'other words';"
        "UPDATE draftmill.outcome SET stakes_rule = 'other words' WHERE stakes_rule IS NOT NULL"
    )
    with WebUI(stack) as ui:

        def reason(id):
            page = ui.person("sato", language="ja").get(f"/review/{number_of(stack, id)}")
            return page.text_of("#reason")

        for id, (*_, sentence, arguments) in CAUSES.items():
            assert JAPANESE[sentence].format(**arguments) in reason(id)

        # A row of 0.2.0 has no code, and one of a later version may have an unknown one.
        for cause in (None, '{"code": "weather"}'):
            stack.sql("UPDATE draftmill.job SET stakes_cause = %s", [cause])
            assert "重要度" in reason("variable") and "ルール" not in reason("variable")


def test_the_cause_of_the_stakes_is_hashed(own_stack):
    stack = own_stack
    send(stack, job("hashed", stakes="high"))
    drain(stack)
    set_undo_seconds(stack, 0)
    decide(stack, review_of(stack, "hashed"), "approve")
    drain(stack)
    assert count(stack, "v_output_integrity WHERE is_intact") == 1
    stack.sql("UPDATE draftmill.job SET stakes_cause = NULL")
    assert count(stack, "v_output_integrity WHERE is_intact") == 0
    assert stack.draftmill("verify", check=False).returncode == 1


@pytest.mark.parametrize(
    "fail, key", [("401", "providers.openai.key (OPENAI_API_KEY)"), ("503", None)]
)
def test_a_rejected_key_is_not_taken_from_the_alert(own_stack, fail, key):
    stack = own_stack
    stack.model.control(fail=fail)
    worker = stack.start_worker(env={"TEST_SPEEDUP": "20"})
    send(stack, job("waiting", batch="may"))
    wait_until(lambda: count(stack, "v_worker WHERE unavailable_models <> ''"))
    wait_until(lambda: count(stack, "v_batch_wait WHERE waiting_for = 'model'"))
    assert events(worker, "model_unavailable")[0]["rejected_key"] == key

    # From now on, the alerts are worded so that they would mislead a reader.
    alert = "other words" if key else "model down; do not check providers.openai.key"
    stack.sql(
        "CREATE FUNCTION public.reword() RETURNS trigger LANGUAGE plpgsql AS"
        f" $$ BEGIN new.unavailable_models := '{alert}'; RETURN new; END $$;"
        "CREATE TRIGGER reword BEFORE UPDATE ON draftmill.worker_lease"
        " FOR EACH ROW EXECUTE FUNCTION public.reword()"
    )
    wait_until(lambda: count(stack, f"v_worker WHERE unavailable_models = '{alert}'"))
    with WebUI(stack, operators=["olga"]) as ui:
        notices = ui.person("olga").get("/batch?name=may").texts_of("#rejected-keys")
    assert [key in notice for notice in notices] == ([True] if key else [])

    stack.model.control(fail="none")
    wait_until(lambda: count(stack, "v_worker WHERE rejected_keys = '{}'"))


def test_a_failed_check_is_found_however_its_json_is_written(own_stack):
    stack = own_stack
    plant(stack, 200, failed=0.2)
    failed = [no for no, in stack.sql("SELECT job_no FROM draftmill.draft WHERE n_failed > 0")]
    passed = {"name": "failed", "type": "words", "status": "passed"}
    for checks in (
        [passed, FAILURE],
        [{"status": "failed", **FAILURE}],
        [{**FAILURE, "detail": 'a \0 and a \\u0000 in {"failed"}'}],
    ):
        stack.sql(
            "UPDATE draftmill.draft SET checks = %s, n_failed = 1 WHERE n_failed > 0",
            [json.dumps(checks)],
        )
        for name, expected in (("promises", sorted(set(failed))), ("failed", [])):
            found = stack.sql(
                "SELECT jobs FROM draftmill.find_jobs(%s, NULL, true, 200)",
                [json.dumps({"check": name})],
            )
            assert failed and found == [(expected,)]


def test_verify_finds_a_batch_by_the_member_of_its_events(own_stack):
    stack = own_stack
    send(stack, job("moved", batch="may"), job("other", batch="june", tenant="may"))
    drain(stack)
    stack.sql("UPDATE draftmill.job SET batch = 'july'")

    def blamed():
        return stack.draftmill("verify", "--batch", "may", check=False).stdout

    # jsonb has other spaces and another order of members.
    for payload in (
        "convert_to(convert_from(payload, 'UTF8')::jsonb::text, 'UTF8')",
        r"payload || '\xff'::bytea",
    ):
        stack.sql(
            f"UPDATE draftmill.outbox SET payload = {payload} WHERE job_no = %s",
            [number_of(stack, "moved")],
        )
        assert str(number_of(stack, "moved")) in blamed()
        assert str(number_of(stack, "other")) not in blamed()


def test_the_log_of_the_web_ui_has_no_detail_of_a_database_error(own_stack):
    stack = own_stack
    stack.sql(
        "CREATE OR REPLACE FUNCTION draftmill.filter_values()"
        " RETURNS TABLE (member text, value text, place bigint) LANGUAGE plpgsql AS"
        " $$ BEGIN RAISE data_exception USING message = 'broken', detail = 'Ana Baker'; END $$"
    )
    with WebUI(stack, operators=["olga"]) as ui:
        assert ui.person("olga").get("/jobs").status == 503
    assert "broken" in ui.process.log() and "Baker" not in ui.process.log()
