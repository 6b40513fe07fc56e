"""Jobs that one version left unfinished are finished by tests/upgrade/next_version.c."""

import json

import pytest
import stack as stack_module
from jobs import drain, ends, job, send
from stack import BUILD, wait_until

PASSED = ("passed", "no_issues")


@pytest.fixture
def upgrade(stack, monkeypatch):
    """Returns a function that kills a worker, and has the next version finish all jobs."""

    def finish(old, *new_jobs):
        old.kill()
        stack.bury(old)
        stack.model.control("none")
        if new_jobs:
            send(stack, *new_jobs)
        monkeypatch.setattr(stack_module, "DRAFTMILL", f"{BUILD}/test/draftmill-next")
        drain(stack)
        stack.draftmill("verify")  # verify.everything() knows only the old prices
        assert stack.sql(
            "SELECT count(*) FROM draftmill.outcome o WHERE cost_micro_usd <> "
            "(SELECT sum(cost_micro_usd) FROM draftmill.step WHERE job_no = o.job_no)"
        ) == [(0,)]

    return finish


def verdicts(stack, id):
    """The status of the check `forbidden` in each draft."""
    rows = stack.sql(
        (
            "SELECT checks FROM draftmill.draft JOIN draftmill.job USING (job_no) "
            "WHERE id = %s ORDER BY draft_no"
        ),
        [id],
    )
    return [
        check["status"]
        for (checks,) in rows
        for check in json.loads(checks)
        if check["name"] == "forbidden"
    ]


def n_steps(stack, prefix, where):
    return stack.sql(
        (
            "SELECT count(*) FROM draftmill.step JOIN draftmill.job USING (job_no) "
            f"WHERE starts_with(id, %s) AND {where}"
        ),
        [prefix],
    )[0][0]


def test_parked_jobs_keep_their_verdicts_in_both_directions(stack, upgrade):
    stack.model.control("400", of='"severity"')  # the critic's requests and their probes
    old = stack.start_worker(env={"TEST_SPEEDUP": "20"})
    send(stack, job("a-strict"), job("a-repaired", "forbidden"), job("a-reworded", "missing"))
    wait_until(
        lambda: stack.sql("SELECT count(*) FROM draftmill.queue WHERE parked_for IS NOT NULL")
        == [(3,)]
    )
    upgrade(old, job("new-strict"), job("new-allowed", "forbidden"))

    assert ends(stack, "a-") == dict.fromkeys(("a-strict", "a-repaired", "a-reworded"), PASSED)
    assert (verdicts(stack, "a-strict"), verdicts(stack, "a-repaired")) == (
        ["passed"],
        ["failed", "passed"],
    )
    assert (verdicts(stack, "new-strict")[0], verdicts(stack, "new-allowed")[0]) == (
        "failed",
        "passed",
    )


def test_an_invalid_critique_may_be_worded_differently(stack, upgrade):
    """The job is interrupted in the repeat of its call, whose prompt explains the error."""
    stack.model.control("hang", of="Your last response")
    old = stack.start_worker()
    send(stack, job("b-nonsense", "nonsense_once"))
    wait_until(lambda: n_steps(stack, "b-", "role = 'critic'") == 1)
    upgrade(old)
    assert ends(stack, "b-") == {"b-nonsense": PASSED}
    assert n_steps(stack, "b-", "input = 'resumed'") == 1


def test_a_pending_repair_keeps_its_spans_and_instruction(stack, upgrade):
    stack.model.control("hang", of="You are the refiner.")
    old = stack.start_worker()
    send(
        stack,
        job("c-generated", "forbidden"),
        job(
            "c-supplied",
            draft=(
                "Dear Baker, your Team plan is active. We guarantee it. Your reference is"
                " R-c-supplied."
            ),
        ),
    )
    wait_until(lambda: n_steps(stack, "c-", "starts_with(action, 'call refiner')") == 2)
    upgrade(old)
    assert ends(stack, "c-") == dict.fromkeys(("c-generated", "c-supplied"), PASSED)
    assert verdicts(stack, "c-generated") == ["failed", "passed"]
    assert n_steps(stack, "c-generated", "n_spans = 1 AND n_edits = 1") == 1


def test_a_replay_parses_nothing_again_and_stores_the_models_once(stack, upgrade):
    """The jobs wait for their refinement, with a draft and a critique that are now
    read differently."""
    ids = [f"d-{i}" for i in range(3)]
    stack.model.control("hang", of="You are the refiner.")
    old = stack.start_worker()
    send(stack, *(job(id, "tone") for id in ids))
    wait_until(lambda: n_steps(stack, "d-", "next_role = 'refiner'") == len(ids))
    assert n_steps(stack, "d-", "role = 'critic'") == len(ids)
    upgrade(old)
    assert ends(stack, "d-") == dict.fromkeys(ids, PASSED)
    assert n_steps(
        stack, "d-", "input = 'resumed' AND models IS NULL AND model_set IS NOT NULL"
    ) == len(ids)
    assert stack.sql("SELECT count(*) FROM draftmill.model_set") == [(1,)]

    stack.sql("UPDATE draftmill.model_set SET body = body || ' '")
    altered = stack.draftmill("verify", check=False)
    stack.sql("UPDATE draftmill.model_set SET body = left(body, -1)")
    assert "model_set" in altered.stdout
