"""Two candidates for the first draft: each is generated once, and a comparison selects one."""

import json
import shutil

import pytest
import verify
from golden import golden, lines_with
from jobs import QUICK_GROUP, QUICK_MODEL, drain, job, send
from stack import ROOT, Stack, wait_until

PROFILE = f"{ROOT}/config/profiles/customer-letter.yaml"
SCENARIOS = ("clean", "forbidden", "stubborn", "nonsense", "truncated")


@pytest.fixture(scope="module")
def config(tmp_path_factory):
    folder = tmp_path_factory.mktemp("candidates")
    shutil.copytree(f"{ROOT}/config", folder / "config")
    shutil.copytree(f"{ROOT}/sql", folder / "sql")
    with open(folder / "config/profiles/customer-letter.yaml", "a") as file:
        file.write("candidates: 2\n")
    return folder / "config"


@pytest.fixture(scope="module")
def stack(config):
    with Stack(config=str(config / "draftmill.yaml")) as stack:
        stack.settings.update(QUICK_GROUP)
        stack.create_database()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        send(
            stack,
            *(
                job(
                    f"{scenario}-{language}",
                    scenario,
                    language=language,
                    variables={} if language == "en" else {"customer": "佐藤"},
                )
                for scenario in SCENARIOS
                for language in ("en", "ja")
            ),
        )
        drain(stack)
        yield stack


def test_the_audit_trail_and_the_topics_are_consistent(stack):
    verify.everything(stack)


def test_each_job_has_two_drafts_and_records_the_chosen_one(stack):
    rows = stack.sql(
        "SELECT id, chosen_draft_no, chosen_by, (SELECT count(*) FROM draftmill.draft d WHERE"
        " d.job_no = s.job_no AND from_draft_no IS NULL), (SELECT count(*) FROM draftmill.step c"
        " WHERE c.job_no = s.job_no AND better IS NOT NULL) FROM draftmill.step s JOIN"
        " draftmill.job USING (job_no) WHERE chosen_by IS NOT NULL"
    )
    assert {id for id, *_ in rows} == {
        f"{scenario}-{language}"
        for scenario in SCENARIOS
        if scenario != "truncated"
        for language in ("en", "ja")
    }
    for id, chosen, why, n_draft, n_comparison in rows:
        assert n_draft == 2 and chosen in (0, 1), id
        assert (why, n_comparison) in (
            ("equal", 0),
            ("checks", 0),
            ("both_orders", 2),
            ("tie_rule", 2),
        ), (id, why, n_comparison)


def test_a_candidate_that_fails_twice_ends_the_job_with_its_stop_reason(stack):
    ends = stack.sql(
        "SELECT DISTINCT outcome, stop_reason, n_calls FROM draftmill.v_job WHERE id LIKE"
        " 'truncated-%'"
    )
    assert ends == [("escalated", "truncated", 4)]


def test_the_critique_and_the_refinement_are_of_the_chosen_one(stack):
    assert not stack.sql(
        "SELECT c.job_no FROM draftmill.critique c JOIN draftmill.step s ON s.job_no = c.job_no AND"
        " chosen_by IS NOT NULL WHERE c.draft_no < 2 AND c.draft_no <> chosen_draft_no"
    )
    assert not stack.sql(
        "SELECT d.job_no FROM draftmill.draft d JOIN draftmill.step s ON s.job_no = d.job_no AND"
        " chosen_by IS NOT NULL WHERE from_draft_no < 2 AND from_draft_no <> chosen_draft_no"
    )


def test_a_reviewer_sees_both_candidates_and_the_reason(stack):
    id = stack.sql(
        "SELECT id FROM draftmill.job JOIN draftmill.step USING (job_no) WHERE chosen_by IS NOT"
        " NULL AND id LIKE 'stubborn-en'"
    )[0][0]
    text = stack.draftmill("show", id).stdout
    golden(text.split("\n\n")[-2])  # the history
    ((payload,),) = stack.sql(
        (
            "SELECT outbox.payload FROM draftmill.outbox JOIN draftmill.job USING (job_no) WHERE id"
            " = %s AND kind = 'opened'"
        ),
        [id],
    )
    event = json.loads(bytes(payload))
    assert event["candidates"]["chosen_draft_no"] in (0, 1) and len(event["drafts"]) >= 2


def test_a_kill_between_two_comparisons_repeats_no_completed_call(own_stack, config):
    stack = own_stack
    stack.config = str(config / "draftmill.yaml")
    stack.model.control(latency_ms=400)
    worker = stack.start_worker()
    jobs = [job(f"killed-{i}", "clean") for i in range(6)]
    send(stack, *jobs)

    def compared():
        return (
            stack.sql(
                "SELECT count(*) FROM draftmill.step s JOIN draftmill.job USING (job_no) WHERE id"
                " LIKE 'killed-%%' AND input = 'responded' AND action LIKE 'call critic%%'"
            )[0][0]
            >= 3
        )

    wait_until(compared, every_s=0.02, what="some comparisons")
    worker.kill()
    stack.bury(worker)
    stack.model.control(latency_ms=-1)
    drain(stack)
    asked = stack.sql(
        "SELECT id, count(*) FILTER (WHERE role = 'generator'), count(*) FILTER (WHERE better IS"
        " NOT NULL) FROM draftmill.step JOIN draftmill.job USING (job_no) WHERE id LIKE 'killed-%%'"
        " GROUP BY 1"
    )
    assert len(asked) == 6 and all(
        n_draft == 2 and n_compared in (0, 2) for _, n_draft, n_compared in asked
    ), asked
    verify.everything(stack, lost=True)


@pytest.mark.parametrize(
    "more",
    [
        "mode: oneshot\n",
        "confidence_gate: 0.9\n",
        "prompts: {approach_1: approach-2}\n",
        "prompts: {generator: critic}\n",
        "prompts: {compare: critic}\n",
    ],
)
def test_settings_incompatible_with_two_candidates_are_reported(stack, config, tmp_path, more):
    shutil.copytree(config.parent, tmp_path / "c", dirs_exist_ok=True)
    path = tmp_path / "c/config/profiles/customer-letter.yaml"
    key = more.split(":")[0]
    lines = [line for line in path.read_text().splitlines(True) if not line.startswith(f"{key}:")]
    path.write_text("".join(lines) + more)
    ran = stack.draftmill(
        "check", "config", "--config", str(tmp_path / "c/config/draftmill.yaml"), check=False
    )
    assert ran.returncode == 78, ran.stdout + ran.stderr
    golden(lines_with(ran.stdout + ran.stderr, "customer-letter.yaml:"))
