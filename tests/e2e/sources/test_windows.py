"""Commands say which jobs will not fit a model's window, and a refused request is not repeated."""

import json
import re

import pytest
import verify
from fixes import Month, letter
from jobs import count, drain, ends, events, job, number_of, send
from patience import wait_until
from stack import Model, own_config
from ui import WebUI
from windowed import long_text

FACTS = {1: "The warden of Alder is Moss.", 60: "The warden of Cedar is Wren."}
WINDOWS = {
    f"DRAFTMILL_MODELS_{name}_CONTEXT_TOKENS": "20000" for name in ("DRAFTING", "CRITIQUING")
}
TOO_LARGE = ("escalated", "request_too_large")


@pytest.fixture(scope="module")
def stack(stack):
    stack.config = own_config(stack.folder)
    yield stack
    verify.with_command(stack, "--results")


@pytest.fixture(scope="module")
def small(stack, tmp_path_factory):
    """A simulator with a window of 20,000 tokens. `env` makes a command use it."""
    model = Model(tmp_path_factory.mktemp("small"), context_tokens=20000, key="test-key")
    model.env = {"DRAFTMILL_PROVIDERS_OPENAI_BASE_URL": f"{model.url}/v1"}
    yield model
    model.end()


def report(id, n_pages=60, text=None, **members):
    sources = [{"id": "S1", "text": text or long_text(n_pages, FACTS)}]
    return {
        "id": id,
        "profile": "document",
        "task": "Name each warden.",
        "sources": sources,
        **members,
    }


def lines(*jobs):
    return "\n".join(map(json.dumps, jobs))


@pytest.fixture(scope="module")
def roomy(stack):
    return Month(
        stack,
        "roomy",
        hold=False,
        limits={"max_cost_usd": 2, "max_total_tokens": 500000},
    )


def spare_letter(id, **members):
    return letter(id) | {"profile": "roomy"} | members


def with_source(id, n_pages=45):
    return spare_letter(id, sources=report(id, n_pages)["sources"])


def test_each_command_names_the_jobs_and_refuses_none(stack, roomy, tmp_path):
    path = tmp_path / "jobs.jsonl"
    path.write_text(lines(spare_letter("n-short"), with_source("n-long"), report("n-read")))
    for words in (
        ["try", "--dry-run"],
        ["submit", "--dry-run", "--batch=n", "--profile=roomy"],
    ):
        done = stack.draftmill(*words, str(path), env=WINDOWS)
        unfit, _, read = (done.stdout + done.stderr).partition("will then be read in parts")
        need = r"row (\d): the generator needs about \d+ tokens, and models.drafting.context_tokens"
        assert re.findall(need, unfit) == ["2"] and "long_sources: excerpt" in unfit
        assert re.findall(need, read) == ["3"]
        assert "not fit" not in str(stack.draftmill(*words, str(path)))
    with stack.copied_database():
        stack.settings.update(WINDOWS)
        try:
            with WebUI(stack, operators=["Ann"]) as ui:
                ann = ui.person("Ann")
                rows = lines(spare_letter("n-short"), with_source("n-long"))
                page = ann.follow(ann.upload(rows, "jobs.jsonl", profile="roomy", name="n"))
        finally:
            for name in WINDOWS:
                del stack.settings[name]
    assert "Row 2: the generator needs about" in page.text_of("#too-long")
    assert "Start 2 jobs" in page.text


def test_a_dry_run_tells_whether_sources_are_sent_whole(stack, small):
    rows = lines(report("close", 15))
    env = small.env | {"DRAFTMILL_MODELS_CRITIQUING_CONTEXT_TOKENS": "1000000"}
    for window, is_read in (("7000", True), ("12000", False)):
        env["DRAFTMILL_MODELS_DRAFTING_CONTEXT_TOKENS"] = window
        small.reset()
        planned = stack.draftmill("try", "--dry-run", "-", input=rows, env=env).stdout
        stack.draftmill("try", "-", input=rows, env=env, check=False)
        assert ("will then be read in parts" in planned) == is_read
        assert ("will be sent whole" in planned) != is_read
        assert bool(small.stats()["roles"].get("reader")) == is_read


def test_the_estimate_counts_the_reading_once(stack, small):
    rows, env = lines(report("priced", 400)), WINDOWS | small.env
    planned = stack.draftmill("try", "--dry-run", "-", input=rows, env=env).stdout
    small.reset()
    done = stack.draftmill("try", "-", input=rows, env=env).stdout

    assert len(planned) < 10000
    n_parts = int(re.search(r"about (\d+) parts", planned)[1])
    assert abs(n_parts - small.stats()["roles"]["reader"]) <= n_parts / 4
    estimate = float(re.search(r"probably \$([\d.]+)", planned)[1])
    assert 0.5 < estimate / float(re.search(r"passed \(\$([\d.]+)", done)[1]) < 2


@pytest.mark.parametrize("windows", [WINDOWS, {}])
def test_the_simulator_cites_pages_in_a_long_document(stack, small, windows):
    done = stack.draftmill("try", "-", input=lines(report("cited")), env=windows | small.env)

    for page, fact in FACTS.items():
        assert f"“{fact[:-1]}” [S1, p. {page}]" in done.stdout


def test_the_judge_reads_the_excerpts(stack, small):
    env = WINDOWS | small.env
    send(stack, report("judged", batch="judged"))
    drain(stack, env=env)
    model = ["--judge.model=critiquing", "--models.critiquing.family=other"]
    small.reset()
    with stack.copied_database():
        stack.draftmill("judge", "--batch=judged", "--passed=1", *model, env=env)

    assert [line["role"] for line in small.ledger()] == ["critic"]


def test_refused_jobs_are_sent_once_and_hold_up_no_other(stack, small, roomy):
    small.reset()
    jobs = [with_source(f"many-{no}") | {"batch": "many"} for no in range(15)]
    send(stack, *jobs, partition=0)
    worker = stack.start_worker(env=small.env)
    wait_until(lambda: len(ends(stack, "many-")) == len(jobs), what=stack.describe)
    assert small.stats()["requests"] == len(jobs)
    send(stack, spare_letter("fits", batch="many"))

    assert wait_until(lambda: ends(stack, "fits"))["fits"][1] == "no_issues"
    assert set(ends(stack, "many-").values()) == {TOO_LARGE}
    assert not events(worker, "model_unavailable") and worker.terminate() == 0
    assert (
        count(
            stack,
            "outcome WHERE stop_reason = 'request_too_large' AND cost_micro_usd > 0",
        )
        == 0
    )
    shown = stack.draftmill("show", "many-0").stdout
    assert "models.drafting.context_tokens" in shown and "long_sources" in shown
    with WebUI(stack) as ui:
        page = ui.person("Ann").get(f"/review?no={number_of(stack, 'many-0')}")
        assert "context_tokens" in page.text and "long_sources" in page.text


def test_a_crash_does_not_repeat_a_refused_request(stack, small, roomy):
    small.reset()
    send(stack, with_source("crashed"))
    worker = stack.start_worker(env=small.env | {"DRAFTMILL_FAILPOINT": "failure:crashed"})
    assert worker.wait() != 0
    stack.bury(worker)
    drain(stack, env=small.env)

    assert ends(stack, "crashed") == {"crashed": TOO_LARGE}
    assert small.stats()["requests"] == 1


def test_a_cap_that_never_fits_makes_its_job_wait(stack, tmp_path):
    tiny = Model(tmp_path, context_tokens=1500, key="test-key")
    try:
        send(stack, job("capped"))
        worker = stack.start_worker(env={"DRAFTMILL_PROVIDERS_OPENAI_BASE_URL": f"{tiny.url}/v1"})
        (alert,) = wait_until(lambda: events(worker, "model_unavailable"))
        wait_until(lambda: count(stack, "queue WHERE parked_for = 'model'"))
        assert "max_output_tokens" in alert["setting"] and worker.terminate() == 0
    finally:
        tiny.end()
    stack.sql("UPDATE draftmill.queue SET parked_until = now()")
    drain(stack)

    assert ends(stack, "capped")["capped"][1] == "no_issues"


def test_a_window_needs_no_new_critique(stack):
    m = Month(stack, "kept")
    m.send(letter("kept-1"))
    m.work()
    m.change(long_sources="excerpt", reader="critic")
    done = stack.draftmill("rerun", "--batch=kept", "--dry-run", "--json", env=WINDOWS)

    assert json.loads(done.stdout)["unchanged"] == 1


def test_a_profile_test_leaves_out_what_would_be_read_in_parts(stack, tmp_path):
    (tmp_path / "rows.jsonl").write_text(lines(report("tested")))
    words = ["profile", "test", "document", f"--from={tmp_path}/rows.jsonl"]

    assert "would be read in parts" in stack.draftmill(*words, env=WINDOWS, check=False).stderr
