"""A worker that takes over a job respects its earlier spending and settings."""

import pathlib
import shutil

import pytest
from crashes import crash_stack, end, jobs_of, wait_all_ended
from jobs import ends, events, job, number_of, send
from stack import HELD_MS, ROOT, wait_until


@pytest.fixture
def stack():
    with crash_stack() as started:
        yield started


def start(stack):
    worker = stack.start_worker()
    wait_until(lambda: events(worker, "worker_ready"))
    return worker


def called(stack):
    return stack.model.stats()["roles"]["generator"] == 1


def test_earlier_interrupted_attempts_are_charged_too(stack):
    worker, batch, port = start(stack), jobs_of("broken", "clean"), stack.model.port
    stack.model.control(latency_ms=HELD_MS)
    send(stack, *batch)
    for _ in range(2):
        wait_until(lambda: called(stack), what="an attempt")
        stack.model.kill()
        stack.start_model(port=port, generator_ms=HELD_MS)
    wait_until(lambda: called(stack), what="the third attempt")
    worker.kill()
    stack.bury(worker)
    stack.model.control(latency_ms=20)
    worker = start(stack)
    wait_all_ended(stack, batch)
    end(worker)
    # If the model was slow to recover, the job was also parked and resumed in between.
    ((lost, cost, active_ms),) = stack.sql(
        "SELECT sum(lost), sum(cost_micro_usd), max(active_ms) "
        "FROM draftmill.step WHERE input = 'resumed'"
    )
    assert lost == 3 and cost > 0 and cost % 3 == 0
    assert (
        active_ms == 0
    ), "the model answered nobody meanwhile: their time is given back, their money is not"


def inherit(stack, tmp_path, id, *changes):
    """Kills a job's worker. Returns a worker with changed settings that has finished the job."""
    worker, batch = start(stack), jobs_of(id, "clean")
    stack.model.control(latency_ms=HELD_MS)
    send(stack, *batch)
    wait_until(lambda: called(stack))
    worker.kill()
    stack.bury(worker)
    stack.model.control(latency_ms=20)
    shutil.copytree(f"{ROOT}/config", tmp_path / "config")
    for path in (
        tmp_path / "config/draftmill.yaml",
        *(tmp_path / "config/profiles").glob("*.yaml"),
    ):
        for old, new in (("  drafting", "  writing"), (": drafting", ": writing"), *changes):
            path.write_text(path.read_text().replace(old, new))
    stack.config = str(tmp_path / "config" / "draftmill.yaml")
    worker = start(stack)
    wait_all_ended(stack, batch)
    end(worker)
    return worker


def test_a_job_continues_after_its_model_is_renamed(stack, tmp_path):
    inherit(stack, tmp_path, "renamed")
    assert set(ends(stack).values()) == {("passed", "no_issues")}


def test_a_job_whose_model_was_replaced_continues_with_the_successor(stack, tmp_path):
    inherit(stack, tmp_path, "replaced", ("id: gpt-6.2-sol", "id: gpt-7"))
    assert set(ends(stack).values()) == {("passed", "no_issues")}
    assert stack.sql("SELECT requested_model FROM draftmill.step WHERE role = 'generator'") == [
        ("gpt-7",)
    ]


def test_a_job_whose_model_has_no_successor_is_escalated(stack, tmp_path):
    worker = inherit(
        stack,
        tmp_path,
        "gone",
        ("id: gpt-6.2-sol", "id: gpt-7"),
        ("mode: critic_refiner", "mode: oneshot"),
    )
    assert set(ends(stack).values()) == {("escalated", "diverged")}
    (told,) = events(worker, "job_diverged")
    assert "drafting" in told["reason"]


DAMAGE = {  # a part of the logged reason, and its cause
    "cannot read the stored job": "job SET payload = 'no JSON'",
    "unknown input": "step SET input = 'unheard of'",
    "its models cannot be read": "step SET model_set = 'unknown'",
    "matches no open call": "step SET input = 'resumed'",
}


def test_a_job_whose_rows_are_damaged_is_escalated_alone(stack):
    worker, batch = start(stack), [job(f"damaged-{i}") for i in range(len(DAMAGE))] + [
        job("intact")
    ]
    stack.model.control(latency_ms=HELD_MS)
    send(stack, *batch)
    wait_until(lambda: stack.model.stats()["roles"]["generator"] == len(batch))
    worker.kill()
    for one, change in zip(batch, DAMAGE.values()):
        stack.sql(
            f"SET session_replication_role = replica; UPDATE draftmill.{change} WHERE job_no = %s",
            [number_of(stack, one["id"])],
        )
    stack.bury(worker)
    stack.model.control(latency_ms=20)
    worker = start(stack)
    wait_all_ended(stack, batch)
    end(worker)
    assert set(ends(stack, "damaged").values()) == {("escalated", "diverged")}
    assert ends(stack)["intact"] == ("passed", "no_issues")
    reasons = {int(line["job_no"]): line["reason"] for line in events(worker, "job_diverged")}
    for one, reason in zip(batch, DAMAGE):
        assert reason in reasons[number_of(stack, one["id"])], reasons


def test_a_job_waits_for_a_key_that_only_its_old_profile_needs(stack, tmp_path):
    batch = jobs_of("old", "clean")
    stack.model.control("400", of='"severity"')
    send(stack, *batch)
    worker = start(stack)
    wait_until(lambda: stack.sql("SELECT FROM draftmill.queue WHERE parked_for = 'model'"))
    end(worker)
    stack.model.control("none")
    for path in pathlib.Path(stack.config).parent.glob("profiles/*.yaml"):
        if path.stem == "customer-letter":
            path.write_text(path.read_text().replace("mode: critic_refiner", "mode: oneshot"))
        else:
            path.unlink()
    worker = stack.start_worker(
        f"--providers.other.key=file:{tmp_path}/key",
        f"--providers.other.base_url={stack.model.url}/v1",
        "--models.critiquing.provider=other",
    )
    (alert,) = wait_until(lambda: events(worker, "model_unavailable"))
    assert f"{tmp_path}/key" in alert["provider_message"]
    (tmp_path / "key").write_text("test-key")
    wait_all_ended(stack, batch)
    end(worker)
    assert set(ends(stack).values()) == {("passed", "no_issues")}
