"""A job runs under the profile version that was in force when it was submitted.

The worker and the sender have configurations of their own, as on two machines.
"""

import contextlib
import json
import pathlib

import psycopg2
import pytest
import verify
from golden import golden
from jobs import events, job, send, started_stack, wait_ended
from stack import HELD_MS, PATIENCE_S, own_config, replace_in, wait_until, widen_caps

PROFILE = "profiles/customer-letter.yaml"
ONESHOT = (PROFILE, "mode: critic_refiner", "mode: oneshot")
PASSED, DIRECT = ("passed", "no_issues"), ("direct", "oneshot")


@contextlib.contextmanager
def stack_with_worker():
    """Verifies the audit trail at the end."""
    with started_stack() as stack:
        stack.config = own_config(stack.folder)
        widen_caps(stack.config)
        stack.worker = stack.start_worker()
        wait_until(lambda: events(stack.worker, "worker_ready"))
        yield stack
        assert stack.worker.terminate() == 0
        verify.everything(stack)


@pytest.fixture(scope="module")
def stack():
    with stack_with_worker() as started:
        yield started


@pytest.fixture
def own_stack():
    with stack_with_worker() as started:
        yield started


@pytest.fixture
def sender(tmp_path):
    return own_config(tmp_path)


def edit(config, name, old, new):
    replace_in(pathlib.Path(config).parent / name, old, new)


def edit_worker(stack, *change, event="profiles_reloaded"):
    """Edits a file of the worker, and returns the line that it logs."""
    n_before = len(events(stack.worker, event))
    edit(stack.config, *change)
    return wait_until(lambda: events(stack.worker, event)[n_before:], what=event)[0]


def submit(stack, config, *jobs):
    login = stack.conninfo_of("draftmill_operator")
    stack.draftmill(
        "submit",
        "--profile",
        "customer-letter",
        "--config",
        config,
        "--database.conninfo",
        login,
        "-",
        input="\n".join(map(json.dumps, jobs)),
    )


def end_of(stack, id):
    return wait_ended(stack, id)[id]


def version_of(stack, id):
    return stack.sql("SELECT profile_sha FROM draftmill.job WHERE id = %s", [id])[0][0].hex()


def generator_of(stack, id):
    return stack.sql(
        "SELECT requested_model, cost_micro_usd FROM draftmill.job JOIN draftmill.step "
        "USING (job_no) WHERE id = %s AND role = 'generator'",
        [id],
    )[0]


def wait_parked(stack):
    wait_until(lambda: stack.sql("SELECT FROM draftmill.queue WHERE parked_for = 'settings'"))
    return events(stack.worker, "profile_cannot_run")[-1]["reason"]


def test_an_edit_applies_immediately_and_only_to_later_submissions(stack, sender):
    submit(stack, sender, job("before"))
    edit(sender, *ONESHOT)
    submit(stack, sender, job("after"))
    assert wait_ended(stack, "before", "after") == {"before": PASSED, "after": DIRECT}


def test_a_worker_needs_no_file_of_the_profile(stack, sender):
    folder = pathlib.Path(sender).parent
    arms = "arms: [{name: a, share: 1}, {name: b, share: 1, mode: oneshot}]\n"
    (folder / "profiles/mine.yaml").write_text((folder / PROFILE).read_text() + arms)
    ids = [f"mine-{i}" for i in range(12)]
    submit(stack, sender, *(job(id, profile="mine") for id in ids))
    wait_ended(stack, *ids)
    assert stack.sql(
        "SELECT DISTINCT arm, outcome FROM draftmill.job JOIN draftmill.outcome "
        "USING (job_no) WHERE profile = 'mine' ORDER BY 1"
    ) == [("a", "passed"), ("b", "direct")]


def test_the_workers_model_and_price_apply(stack, sender):
    submit(stack, sender, job("usual"))
    assert end_of(stack, "usual") == PASSED
    n_warnings = len(events(stack.worker, "profile_models_differ"))
    edit(sender, "draftmill.yaml", "id: gpt-6.2-sol", "id: gpt-7")
    edit(sender, "draftmill.yaml", "output_usd_per_mtok: 10.00", "output_usd_per_mtok: 0.01")
    submit(stack, sender, job("priced"))
    assert end_of(stack, "priced") == PASSED
    model, cost = generator_of(stack, "usual")
    assert generator_of(stack, "priced") == (model, pytest.approx(cost, rel=0.1))
    assert events(stack.worker, "profile_models_differ")[n_warnings:]


def test_a_version_must_be_stored_valid_and_of_that_profile(stack):
    send(stack, job("letter"), job("email", profile="customer-email"))
    wait_ended(stack, "letter", "email")
    with pytest.raises(psycopg2.errors.RaiseException):
        stack.sql("""SELECT draftmill.store_profile('{"name": "x"}')""", role="draftmill_operator")
    ((_, broken),) = stack.sql(
        "SELECT draftmill.store_profile(bad), encode(sha256(convert_to(bad, 'UTF8')), 'hex') "
        "FROM draftmill.profile, replace(body, '{{draft}}', '') bad WHERE profile_sha = %s",
        [bytes.fromhex(version_of(stack, "letter"))],
    )
    versions = ["0" * 64, "z" * 64, version_of(stack, "email"), broken]
    send(stack, *(job(sha, profile_version=sha) for sha in versions), job("next"), partition=0)
    assert end_of(stack, "next") == PASSED
    details = dict(stack.sql("SELECT id, detail FROM draftmill.dead_letter"))
    golden("\n".join(details[sha] for sha in versions))


def test_changed_files_are_loaded_atomically(stack):
    stack.model.control(latency_ms=HELD_MS)
    send(stack, job("running"))
    wait_until(lambda: stack.model.stats()["in_flight"] == 1)
    prompt = "prompts/ja/generator.txt"
    refusal = edit_worker(stack, prompt, "{{task}}", "{{tasks}}", event="profiles_rejected")
    assert prompt in refusal["reason"] and "tasks" in refusal["reason"]
    edit_worker(stack, *ONESHOT, event="profiles_rejected")
    send(stack, job("meanwhile"))
    wait_until(lambda: stack.model.stats()["in_flight"] == 2)
    edit_worker(stack, prompt, "{{tasks}}", "{{task}}")
    stack.model.control(latency_ms=-1)
    send(stack, job("fixed"), job("pinned", profile_version=version_of(stack, "running")))
    assert wait_ended(stack, "running", "meanwhile", "fixed", "pinned") == {
        "running": PASSED,
        "meanwhile": PASSED,
        "fixed": DIRECT,
        "pinned": PASSED,
    }
    edit_worker(stack, PROFILE, "mode: oneshot", "mode: critic_refiner")


def test_a_sender_cannot_supply_a_command(stack, sender):
    def tool(program):
        return "\nchecks:", f"\ntools: [{{name: t, command: [{program}, '[]']}}]\nchecks:"

    edit_worker(stack, "profiles/document.yaml", *tool("printf"))
    edit(sender, PROFILE, *tool("echo"))
    submit(stack, sender, job("tool"))
    golden(wait_parked(stack))
    edit_worker(stack, "profiles/document.yaml", "printf", "echo")
    assert end_of(stack, "tool") == PASSED


def test_a_job_that_no_worker_can_run_can_be_canceled(stack, sender):
    edit(sender, "draftmill.yaml", "  drafting:", "  unknown:")
    edit(sender, PROFILE, ": drafting", ": unknown")
    submit(stack, sender, job("stuck", batch="stuck"))
    wait_parked(stack)
    assert "settings" in stack.draftmill("export", "--missing", "--batch", "stuck").stdout
    stack.draftmill("batch", "cancel", "stuck")
    assert end_of(stack, "stuck") == ("failed", "canceled")


def test_a_new_model_waits_for_a_restart_and_a_retired_one_has_a_successor(own_stack, sender):
    stack = own_stack

    def replace_model(config):
        edit(config, "draftmill.yaml", "  drafting:", "  writing:")
        edit(config, "draftmill.yaml", "id: gpt-6.2-sol", "id: gpt-7")
        for path in pathlib.Path(config).parent.glob("profiles/*.yaml"):
            path.write_text(path.read_text().replace(": drafting", ": writing"))

    replace_model(sender)
    submit(stack, sender, job("new"))
    golden(wait_parked(stack))
    assert stack.worker.terminate() == 0
    submit(stack, stack.config, job("retired"))
    replace_model(stack.config)
    stack.worker = stack.start_worker()
    assert wait_ended(stack, "new", "retired") == {"new": PASSED, "retired": PASSED}
    assert generator_of(stack, "new")[0] == generator_of(stack, "retired")[0] == "gpt-7"


def test_a_message_waits_for_a_new_profile_but_a_flood_does_not(stack):
    directory = pathlib.Path(stack.config).parent
    new = directory / "profiles/new.yaml"
    n_flood = int(PATIENCE_S)  # too many to wait for one by one

    def details():
        return stack.sql("SELECT detail FROM draftmill.dead_letter WHERE id LIKE 'flood-%%'")

    new.write_text("tusk: Say hello.\n")
    send(stack, *(job(f"flood-{i}", profile="new") for i in range(n_flood)))
    wait_until(lambda: len(details()) == n_flood)
    assert all("check config" in detail for (detail,) in details())

    new.write_text((directory / PROFILE).read_text())
    send(stack, job("early-1", profile="new"), job("early-2", profile="new"))
    assert end_of(stack, "early-1") == end_of(stack, "early-2") == PASSED

    n_reloads = len(events(stack.worker, "profiles_reloaded"))
    new.unlink()
    wait_until(lambda: events(stack.worker, "profiles_reloaded")[n_reloads:])
