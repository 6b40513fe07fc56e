"""Sources that do not fit a model's window are read in parts, on a server that enforces it."""

import json
import pathlib
import random
import re
import threading

import pytest
import windowed
from jobs import QUICK_GROUP, send
from stack import Stack, wait_until
from windowed import long_text, passages

FACTS = {
    1: "The warden of Alder is Moss.",
    30: "The warden of Birch is Pike.",
    60: "The warden of Cedar is Wren.",
}
SOURCE = long_text(60, FACTS)


@pytest.fixture(scope="module")
def server():
    with windowed.Models() as models:
        yield models


@pytest.fixture
def models(server):
    server.reset()
    return server


@pytest.fixture
def stack():
    with Stack() as stack:
        stack.settings.pop("DRAFTMILL_PROVIDERS_OPENAI_BASE_URL", None)
        yield stack


def long_job(text=SOURCE, **members):
    return {"id": "long", "profile": "long", "sources": [{"id": "S1", "text": text}], **members}


def run(stack, models, job=None, **keys):
    """Tries one job, and returns its result."""
    stack.config = models.write_project(stack.folder, **keys)
    out = pathlib.Path(stack.folder, "out.jsonl")
    out.unlink(missing_ok=True)
    job = json.dumps(job or long_job())
    env = {"OPENAI_API_KEY": "unused"}
    done = stack.draftmill("try", "--out", str(out), "-", input=job, env=env, check=False)
    assert out.exists() and out.read_text(), done.stdout + done.stderr
    return json.loads(out.read_text())


def without_nonce(request):
    return request.user.replace(request.user.split()[-1], "")


def shown_lines(request):
    return request.user.split("\nid: S1\n\n")[1].split(">>>")[0].splitlines()[:-1]


def test_facts_from_the_start_the_middle_and_the_end_reach_each_role(stack, models):
    result = run(stack, models)

    assert (result["stop_reason"], result["text"]) == ("no_issues", " ".join(FACTS.values()))
    assert not any(request.was_refused for request in models.requests)
    assert {request.model for request in models.answered("reader")} == {"cheap"}
    assert sum(len(request.user) for request in models.requests) < 1.15 * len(SOURCE)
    (writer,), (critic,) = models.answered("writer"), models.answered("critic")
    lines = shown_lines(writer)
    assert lines == shown_lines(critic)
    assert "The sources are excerpts" in writer.user and "The sources are excerpts" in critic.user
    assert [line for line in lines if line.startswith("[page")] == [f"[page {no}]" for no in FACTS]
    assert re.findall(r"^(\d+)\.1 Matters", writer.user, re.M) == [str(no) for no in FACTS]
    assert all(line in SOURCE for line in lines if not line.startswith("["))


@pytest.mark.parametrize("seed", range(6))
def test_the_reader_sees_each_word_once_and_in_order(stack, models, seed):
    chance = random.Random(seed)
    pieces = ["word ", "Ünï", "漢字。", ". ", "\n", "\n\n", "\f", "\r\n", "x" * 900, "   ", "😀"]
    weights = [chance.random() ** 3 for _ in pieces]
    texts = ["".join(chance.choices(pieces, weights, k=30000))[:50000] + "a b " * 9000, "", "end"]
    sources = [{"id": f"S{no}", "text": text} for no, text in enumerate(texts)]
    models.reader = lambda user: {"passages": []}

    assert run(stack, models, long_job(sources=sources))["stop_reason"] == "nothing_chosen"
    seen = ""
    for request in models.answered("reader"):
        nonce = request.user.split()[-1]
        for text in passages(request.user).values():
            seen += text.replace(nonce, "")
    assert "".join(seen.split()) == "".join("".join(texts).split())
    assert not models.answered("writer")


def test_a_job_that_fits_is_not_read(stack, models):
    job = long_job(long_text(3, {2: FACTS[1]}).replace("\f", "\n"))
    assert run(stack, models, job)["stop_reason"] == "no_issues"
    with_key = [without_nonce(request) for request in models.requests]
    models.reset()
    run(stack, models, job, long_sources="whole", knows_windows=False)

    assert with_key == [without_nonce(request) for request in models.requests]


@pytest.mark.parametrize("windows", [(8000, 8000), (200000, 8000), (5000, 200000)])
def test_an_unknown_window_is_found_by_its_errors(stack, models, windows):
    models.reset(*windows)
    result = run(stack, models, knows_windows=False)

    assert (result["stop_reason"], result["text"]) == ("no_issues", " ".join(FACTS.values()))
    refused = [without_nonce(request) for request in models.requests if request.was_refused]
    assert 1 <= len(refused) == len(set(refused)) <= 6


def test_a_prompt_that_a_server_cuts_to_its_window_is_read_in_parts(stack, models):
    models.cuts_prompts = True
    text = long_text(17, {17: FACTS[1]}).replace("river", "riverbanks")

    assert run(stack, models, long_job(text))["stop_reason"] == "no_issues"
    assert [request.role for request in models.requests[:2]] == ["writer", "reader"]
    assert "The sources are excerpts" in models.answered("critic")[0].user


@pytest.mark.parametrize("claimed", [None, "32000"])
def test_a_prompt_that_is_cut_to_an_unknown_window_is_read_in_parts(stack, models, claimed):
    """The server reads 4,096 of about 6,500 tokens, which is too many to be implausible."""
    models.reset(4096, 4096)
    models.cuts_prompts = True
    for name in ("LARGE", "CHEAP") if claimed else ():
        stack.settings[f"DRAFTMILL_MODELS_{name}_CONTEXT_TOKENS"] = claimed
    result = run(stack, models, long_job(long_text(12, {12: FACTS[1]})), knows_windows=False)

    assert (result["stop_reason"], result["text"]) == ("no_issues", FACTS[1])
    assert [request.role for request in models.requests[:3]] == ["writer", "writer", "reader"]
    assert sum("pad pad" in request.user for request in models.requests) == 2  # one for each model
    assert "The sources are excerpts" in models.answered("critic")[-1].user


def test_only_sources_with_excerpts_take_room(stack, models):
    models.reset(4096, 4096)
    sources = [
        {
            "id": f"S{no}",
            "title": "Minutes " * 9,
            "text": FACTS[1] if no == 50 else "Nothing. " * 20,
        }
        for no in range(100)
    ]

    assert run(stack, models, long_job(sources=sources))["text"] == FACTS[1]
    assert not any(request.was_refused for request in models.requests[1:])


def test_a_tables_row_has_its_header(stack, models):
    rows = "| Elm | none |\n" * 2000
    table = f"| Town | Note |\n|---|---|\n{rows}| Alder | {FACTS[1]} |\n{rows}"
    text = f"# Towns\n\n{long_text(1, {})[20:]}\n{table}\n{'Nothing. ' * 900}{FACTS[30]}"
    run(stack, models, long_job(text))

    assert "| Town | Note |" in shown_lines(models.answered("writer")[0])
    assert all("| Town |" in r.user for r in models.answered("reader") if "| Elm" in r.user)


@pytest.mark.parametrize("limit", ["max_total_tokens", "max_cost_usd"])
def test_the_limit_that_a_refusal_names_is_enough(stack, models, limit):
    limits = {"max_cost_usd": 5, "max_total_tokens": 5000000}
    low = {"max_cost_usd": 0.001, "max_total_tokens": 9000}[limit]
    stack.config = models.write_project(stack.folder, limits={**limits, limit: low})
    done = stack.draftmill("try", "--dry-run", "-", input=json.dumps(long_job()), check=False)
    named = json.loads(re.search(rf"{limit}\s+above\s+([\d.]*\d)", done.stdout + done.stderr)[1])

    assert run(stack, models, limits={**limits, limit: named})["stop_reason"] == "no_issues"


def test_the_critics_window_counts_too(stack, models):
    models.reset(large=200000)

    assert run(stack, models, reader="generator")["stop_reason"] == "no_issues"
    assert [(r.role, r.model) for r in models.requests if r.role != "reader"] == [
        ("writer", "large"),
        ("critic", "cheap"),
    ]
    assert {request.model for request in models.answered("reader")} == {"large"}


def test_sources_beyond_the_jobs_limits_are_read_too(stack, models):
    models.reset(200000, 200000)
    limits = {"max_cost_usd": 0.05, "max_total_tokens": 500000}

    assert run(stack, models, limits=limits)["text"] == " ".join(FACTS.values())
    assert models.answered("reader")


def test_too_much_is_chosen_again(stack, models):
    def reader(user):
        if "Choose again" in user:
            return windowed.choose_facts(user)
        return {"passages": list(passages(user))}

    models.reader = reader
    result = run(stack, models)

    assert (result["stop_reason"], result["text"]) == ("no_issues", " ".join(FACTS.values()))


@pytest.mark.parametrize("n_left_out, n_passes", [(0, 2), (1, 3)])
def test_dropped_passages_need_review(stack, models, n_left_out, n_passes):
    models.reader = lambda user: {"passages": list(passages(user))[n_left_out:]}
    result = run(stack, models)

    assert (result["outcome"], result["stop_reason"]) == ("escalated", "passages_dropped")
    assert sum(FACTS[30] in request.user for request in models.answered("reader")) == n_passes
    assert not any(request.was_refused for request in models.requests)
    pages = re.findall(r"^\[page (\d+)\]", models.answered("writer")[0].user, re.M)
    assert int(pages[0]) < 5 and int(pages[-1]) > 50


@pytest.mark.parametrize(
    "answer", [{"passages": [999]}, {"passages": "all"}, {"passages": [0]}, {}]
)
def test_a_part_that_cannot_be_read_ends_the_job(stack, models, answer):
    models.reader = lambda user: answer if FACTS[30] in user else windowed.choose_facts(user)

    assert run(stack, models)["stop_reason"] == "response_invalid"
    assert sum(FACTS[30] in request.user for request in models.requests) == 2
    assert not models.answered("writer")


def test_the_reader_sees_a_supplied_draft(stack, models):
    result = run(stack, models, long_job(draft="Pike is the warden of Birch."))

    assert result["stop_reason"] == "no_issues"
    assert all("Pike is the warden" in request.user for request in models.answered("reader"))


def test_a_kill_repeats_no_stored_reading(stack, models):
    stack.config = models.write_project(stack.folder)
    stack.settings.update(QUICK_GROUP)
    stack.create_database()
    stack.start_broker()
    held, killed = threading.Semaphore(0), [threading.Event() for _ in range(3)]
    waits = list(killed)

    def hold():
        event = waits.pop(0)
        held.release()
        event.wait()

    def reader(user):
        is_again = "Choose again" in user
        if FACTS[30] in user and len(waits) == (2 if is_again else 3):
            hold()
        return windowed.choose_facts(user) if is_again else {"passages": list(passages(user))}

    def writer(user):
        if waits:
            hold()
        return windowed.state_facts(user)

    models.reader, models.writer = reader, writer
    send(stack, long_job())
    for event in killed:
        worker = stack.start_worker(env={"OPENAI_API_KEY": "unused"})
        wait_until(lambda: held.acquire(blocking=False), what=stack.describe)
        worker.kill()
        stack.bury(worker)
        event.set()
    stack.start_worker(env={"OPENAI_API_KEY": "unused"})
    ((reason,),) = wait_until(lambda: stack.sql("SELECT stop_reason FROM draftmill.outcome"))

    assert reason == "no_issues"
    sent = [without_nonce(request) for request in models.requests]
    assert len(sent) - len(set(sent)) == len(killed)  # only the calls that were in flight
    assert stack.sql("SELECT count(*) FROM draftmill.step WHERE role = 'reader'") == [
        (len(models.answered("reader")) - 2,)
    ]
    assert stack.sql("SELECT body FROM draftmill.output") == [(" ".join(FACTS.values()),)]
    stack.draftmill("verify")
