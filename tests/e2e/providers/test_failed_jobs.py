"""An escalation has the error of its failed call, and `rerun --reason` runs such jobs again."""

import json
import pathlib

import pytest
import yaml
from emails import Emails, reminder
from fixes import Month, letter
from gateway import Gateway
from golden import golden
from invoices import decide, mailing_stack
from jobs import count, drain, ends, from_now, job, last_error, number_of, send
from patience import wait_until
from reviews import review_of, set_undo_seconds
from stack import own_config
from ui import BODY, WebUI, email

RERUN = ("rerun", "--reason", "request_failed")


@pytest.fixture(scope="module")
def shared_stack():
    with mailing_stack() as stack:
        stack.settings["TEST_SPEEDUP"] = "100"
        yield stack


@pytest.fixture
def stack(shared_stack):
    """Closes the reviews that a test leaves, because a rerun would find them."""
    set_undo_seconds(shared_stack, 0)
    yield shared_stack
    shared_stack.model.control("none")
    shared_stack.sql("SELECT draftmill.close_review(job_no, 'canceled') FROM draftmill.v_review")


def fail(stack, *jobs, fault="400", of="R-"):
    stack.model.control(fault, of=of)
    send(stack, *jobs)
    drain(stack)
    stack.model.control("none")


def with_costly_model(name, folder):
    """Returns the environment of a worker on which no job can afford this model."""
    path = pathlib.Path(own_config(folder))
    settings = yaml.safe_load(path.read_text())
    settings["models"][name]["id"] = "costly"
    for price in settings["models"][name]["prices"]:
        price["output_usd_per_mtok"] = 10000
    path.write_text(yaml.safe_dump(settings))
    return {"DRAFTMILL_CONFIG": str(path)}


def as_operator(stack, *words, **more):
    env = {"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_operator")}
    return stack.draftmill(*words, env=env, **more)


def rerun(stack, *options):
    return json.loads(as_operator(stack, *RERUN, "--json", *options).stdout)


def states(stack, prefix):
    query = "SELECT id, revision, state FROM draftmill.v_job_status WHERE starts_with(id, %s)"
    return {id.removeprefix(prefix): tuple(rest) for id, *rest in stack.sql(query, [prefix])}


def test_the_error_is_wherever_the_escalation_is_until_it_is_erased(stack):
    fail(stack, job("large", data_subject="baker"), fault="too_large")
    error = last_error(stack, "large")
    golden(json.dumps(error))
    golden(as_operator(stack, "show", "large").stdout.partition("\n\n")[0])
    assert error["message"] in as_operator(stack, "export", "--missing", check=False).stdout
    with WebUI(stack, operators=["olga"]) as ui:
        page = ui.person("olga").get(f"/job?no={number_of(stack, 'large')}")
        assert error["message"] in page.text.partition("Last error:")[2].partition("Open the")[0]
    with stack.copied_database():
        stack.sql("SELECT draftmill.erase('baker')")
        assert error["message"] not in stack.draftmill("show", "--json", "large").stdout


def test_the_error_outlasts_parking_and_names_the_model_of_its_attempt(stack, tmp_path):
    stack.model.control("429", count=1, retry_after="600")
    send(stack, job("parked", not_after=from_now(hours=1)))
    worker = stack.start_worker()
    wait_until(lambda: count(stack, "queue WHERE parked_for = 'retry'"))
    assert worker.terminate() == 0
    stack.sql("UPDATE draftmill.queue SET parked_until = now()")
    drain(stack, env=with_costly_model("drafting", tmp_path))
    assert ends(stack, "parked") == {"parked": ("escalated", "budget")}
    error = last_error(stack, "parked")
    assert (error["class"], error["http_status"]) == ("rate_limited", 429)
    assert error["model"] != "costly"


def test_a_call_that_then_succeeds_leaves_no_error(stack, tmp_path):
    stack.model.control("503", count=1)
    send(stack, job("recovered"))
    drain(stack, env=with_costly_model("critiquing", tmp_path))
    assert count(stack, "v_failure JOIN draftmill.job USING (job_no) WHERE id = 'recovered'") == 1
    assert ends(stack, "recovered") == {"recovered": ("escalated", "budget")}
    assert last_error(stack, "recovered") is None


def test_one_command_reruns_the_failed_jobs_with_or_without_a_batch(stack):
    passing = BODY.replace("If you", "When you write, please quote reference R-a-critic. If you")
    fail(
        stack,
        job("a-letter"),
        job("a-critic", profile="customer-email", **email(passing, limits={})),
        job("a-batch", batch="plain"),
        job("a-held", batch="it's held", hold=True),
        job("a-paused", batch="paused"),
        job("a-rejected"),
        job("a-again", "rejected"),
    )
    assert last_error(stack, "a-critic")["role"] == "critic"
    stack.draftmill("batch", "pause", "paused")
    decide(stack, "a-rejected", "reject")
    golden(as_operator(stack, *RERUN, "--dry-run").stdout)
    assert as_operator(stack, *RERUN, "--batch", "", check=False).returncode != 0
    assert [rerun(stack)["reviews"] for _ in range(2)] == [4, 0]
    send(stack, job("a-letter"), job("a-other", stakes="high"))
    drain(stack)
    assert states(stack, "a-") == {
        **dict.fromkeys(("letter", "critic", "batch"), (1, "released")),
        **dict.fromkeys(("held", "paused", "other"), (0, "needs_review")),
        "rejected": (0, "rejected"),
        "again": (1, "needs_review"),
    }
    assert count(stack, "v_trail WHERE id = 'a-critic' AND origin = 'kept' AND is_final") == 1
    assert count(stack, "job WHERE batch = 'plain'") == 2
    assert not review_of(stack, "a-letter")
    assert rerun(stack, "--dry-run")["reviews"] == 1


def test_workers_finish_the_rerun_and_leave_later_decisions_alone(stack):
    fail(stack, job("b-none"), job("b-batch", batch="b"), job("b-rejected", batch="b"))
    counts = rerun(stack, "--no-wait")
    assert (counts["reviews"], counts["unfinished"]) == (1, True)
    decide(stack, "b-rejected", "reject")
    send(stack, job("b-none", "tone", revision=1), job("b-later", "rejected", batch="c"))
    drain(stack)
    assert states(stack, "b-") == {
        "none": (1, "released"),
        "batch": (1, "released"),
        "rejected": (0, "rejected"),
        "later": (0, "needs_review"),
    }
    assert count(stack, "dead_letter WHERE id = 'b-none' AND detail ~ 'higher revision'") == 1


def test_a_failed_round_is_rerun_and_returns_to_its_reviewer(stack):
    send(stack, job("round", stakes="high"))
    drain(stack)
    decide(stack, "round", "revise", note="Be warmer.")
    stack.model.control("400", of="R-")
    drain(stack)
    stack.model.control("none")
    assert rerun(stack)["reviews"] == 1
    drain(stack)
    assert states(stack, "round") == {"": (1, "needs_review")}
    assert count(stack, "v_review WHERE stop_reason = 'request_failed'") == 0


def test_a_job_without_a_batch_does_not_escape_a_new_hold(stack):
    m = Month(stack, "strict", hold=False)
    fail(stack, letter("strict") | {"profile": "strict"})
    m.change(hold=True)
    refused = as_operator(stack, *RERUN, check=False)
    assert refused.returncode == 65 and "holds the output" in refused.stderr
    assert review_of(stack, "strict")


def test_a_late_email_is_rerun_only_if_its_batch_is_on_hold(stack):
    Emails(stack, "late")
    one = reminder("late") | {"profile": "late", "batch": "late", "task": "Remind them of R-1."}
    del one["draft"]
    held = [one | {"id": id, "batch": id, "hold": True} for id in ("late-held", "late-released")]
    fail(stack, one, *held, job("late-unsent"))
    stack.sql("SELECT draftmill.release_batch('late-released')")
    assert rerun(stack, "--dry-run")["reviews"] == 2
    with stack.copied_database():
        stack.sql("UPDATE draftmill.job SET today = draftmill.local_day() - 2")
        for options in ((), ("--batch", "late"), ("--batch", "late-released")):
            refused = as_operator(stack, *RERUN, *options, check=False)
            assert refused.returncode == 65 and ": this email is for" in refused.stderr
        assert review_of(stack, "late") and not review_of(stack, "late-unsent")
        for options in (["--dry-run"], []):
            assert rerun(stack, "--batch", "late-held", *options)["reviews"] == 1


@pytest.mark.parametrize("words", [("referred",), ("needs_approval", "--from-scratch")])
def test_a_rerun_that_could_bypass_a_person_needs_a_batch(stack, words):
    refused = as_operator(stack, "rerun", "--reason", *words, check=False)
    assert refused.returncode == 64 and "needs --batch" in refused.stderr


def test_a_job_that_failed_before_a_ruling_is_not_skipped_silently(stack):
    def refuse_ruling(body, is_probe):
        return 400 if len(server.log) > 3 and not is_probe else None

    send(stack, job("disputed", "false_alarm"))
    with Gateway(stack.model.url, refuse=refuse_ruling) as server:
        drain(stack, env={"DRAFTMILL_PROVIDERS_OPENAI_BASE_URL": f"{server.url}/v1"})
    refused = as_operator(stack, *RERUN, check=False)
    assert refused.returncode == 65 and "a reviewer must decide" in refused.stderr
