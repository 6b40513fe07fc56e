"""A job that was read in parts keeps its excerpts through reviews, rounds and revisions."""

import json
import threading

import pytest
import windowed
from jobs import QUICK_GROUP, number_of, send
from reviews import decide, review_of, set_undo_seconds, state_of, wait_settled
from stack import Stack, wait_until
from ui import WebUI
from windowed import long_text, passages

FACTS = {2: "The warden of Alder is Moss.", 30: "The warden of Birch is Pike."}
UNREAD = {40: "The ferry costs $7,431.", 50: "The bridge costs $8,952."}
SOURCE = long_text(200, {**FACTS, **UNREAD})
SHORTER = long_text(20, {2: FACTS[2]})
KEY = {"OPENAI_API_KEY": "unused"}


@pytest.fixture(scope="module")
def server():
    with windowed.Models() as models:
        yield models


@pytest.fixture(scope="module")
def stack(server):
    with Stack() as stack:
        stack.settings.pop("DRAFTMILL_PROVIDERS_OPENAI_BASE_URL", None)
        stack.settings.update(QUICK_GROUP)
        stack.config = server.write_project(stack.folder)
        stack.create_database()
        stack.start_broker()
        set_undo_seconds(stack, 0)
        stack.worker = stack.start_worker(env=KEY)
        yield stack
        stack.draftmill("verify")


@pytest.fixture
def models(server):
    server.reset()
    return server


@pytest.fixture(scope="module")
def ui(stack):
    with WebUI(stack, operators=["olga"]) as ui:
        yield ui


def choose_all(user):
    return {"passages": list(passages(user))}


def ends(stack, id, n):
    """Waits until this ID has `n` finished jobs, and returns their stop reasons and excerpts."""
    query = (
        "SELECT stop_reason, excerpts FROM draftmill.v_job"
        " WHERE id = %s AND outcome IS NOT NULL ORDER BY revision, received_at"
    )
    wait_until(lambda: len(stack.sql(query, [id])) == n, what=stack.describe)
    return stack.sql(query, [id])


def submit(stack, id, text=SOURCE, **members):
    sources = [{"id": "S1", "text": text}]
    send(stack, {"id": id, "batch": id, "profile": "long", "sources": sources, **members})


def run(stack, id, text=SOURCE, **members):
    submit(stack, id, text, **members)
    return ends(stack, id, 1)[0]


def rerun(stack, id, *words):
    stack.draftmill("rerun", "--batch", id, *words, env=KEY)


def test_the_trail_says_how_much_was_kept(stack, models, ui):
    reason, excerpts = run(stack, "kept", stakes="high")
    n_readings = len(models.answered("reader"))
    assert (reason, excerpts["has_dropped"]) == ("high_stakes", False)
    assert 0 < excerpts["kept_bytes"] < 3000 and excerpts["source_bytes"] == len(SOURCE)

    no = number_of(stack, "kept")
    events = stack.sql("SELECT payload FROM draftmill.outbox WHERE job_no = %s", [no])
    assert [json.loads(bytes(event))["excerpts"] for event, in events] == [excerpts] * 2
    record = json.loads(stack.draftmill("show", "--json", "kept").stdout)
    assert record["outcome"]["excerpts"] == excerpts
    assert f"of {len(SOURCE):,} bytes" in stack.draftmill("show", "kept").stdout
    full = stack.draftmill("show", "--full", "kept").stdout
    assert f"This sums {n_readings} calls" in full and "to the reader" not in full
    calls = json.loads(stack.draftmill("show", "--full", "--json", "kept").stdout)["calls"]
    assert [call["request_status"] for call in calls] == ["recorded"] * (n_readings + 2)
    page = ui.person("olga").get(f"/job?no={no}")
    assert f"Sources read in parts {n_readings} model calls" in page.text_of("#trail")
    assert "ferry" not in page.text


def test_a_reviewer_sees_the_excerpts_and_can_read_the_rest(stack, models, ui):
    text = 'The file says "warden of Birch is Pike" [S1, p. 30]. Alder has a warden [S1, p. 2].'
    models.writer = lambda user: {"text": text}
    run(stack, "seen", stakes="high")
    no, ana = number_of(stack, "seen"), ui.person("ana")

    page = ana.get(f"/review/{no}")
    assert f"of their {len(SOURCE):,} bytes" in page.text_of("#kept-excerpts")
    assert all(f"Page {no}" in page.text_of(".long-source") for no in FACTS)
    assert "warden of Birch is Pike" in page.texts_of("#passage-1")
    assert FACTS[2] in page.text_of("#passage-2")
    assert "ferry" not in page.text and len(page.text) < 20000

    assert FACTS[2] not in page.text_of(".unseen")
    typed = ana.post("/passage", page, place="text", **{"field.text": "A ferry costs [S1, p. 40]."})
    assert UNREAD[40] in typed.text_of(".unseen") and "Page 40" in typed.text_of(".page-mark")

    for query in ["page=40", "q=THE+FERRY"]:
        assert UNREAD[40] in ana.get(f"/source?job={no}&no=1&{query}").text_of(".typed")
    assert FACTS[30] in ana.get(f"/source?job={no}&no=1&page=30").text_of(".kept")
    for query in ["page=201", "q=ferry&from=999999999"]:
        assert "Nothing was found" in ana.get(f"/source?job={no}&no=1&{query}").text
    assert ana.get(f"/source?job={no}&no=2").status == 404

    assert run(stack, "released", SHORTER, draft=FACTS[2])[0] == "no_issues"
    assert ana.get(f"/source?job={number_of(stack, 'released')}&no=1").status == 404
    assert ana.get(f"/passage?job_no={number_of(stack, 'released')}").status == 404


def test_only_a_person_may_take_a_figure_from_the_unread_part(stack, models, ui):
    models.writer = lambda user: {"text": UNREAD[40]}
    run(stack, "figure", stakes="high", limits={"max_repairs": 0})
    review = review_of(stack, "figure")
    assert "7,431" in ui.person("ana").get(f"/review/{review.job_no}").text_of(".figure")

    def edit(text):
        decision = decide(stack, review, "edit", text=text)
        wait_settled(stack)
        return state_of(stack, decision.decision_id)[1]

    assert edit("The bridge costs $6,118.") == "unconfirmed_figures"
    assert edit(UNREAD[50]) is None
    query = "SELECT text, origin FROM draftmill.v_figure WHERE job_no = %s AND draft_no IS NULL"
    assert stack.sql(query, [review.job_no]) == [("$8,952", "copied")]


def test_a_round_is_not_read_again(stack, models):
    _, excerpts = run(stack, "round", SHORTER, stakes="high")
    for n in (2, 3):
        models.reset()
        decide(stack, review_of(stack, "round"), "revise", note="Make it shorter.")
        assert ends(stack, "round", n)[-1][1] == excerpts
        assert models.requests and all(FACTS[2] in request.user for request in models.requests)
        assert not any(r.role == "reader" or r.was_refused for r in models.requests)


def kill_during_call(stack, models, role, start):
    """Calls `start`, and replaces the worker while it waits for this role."""
    answer, is_held, is_killed = getattr(models, role), threading.Event(), threading.Event()

    def held(*request):
        is_held.set()
        is_killed.wait()
        return answer(*request)

    setattr(models, role, held)
    start()
    wait_until(is_held.is_set, what=stack.describe)
    stack.worker.kill()
    stack.bury(stack.worker)
    is_killed.set()
    stack.worker = stack.start_worker(env=KEY)


def test_a_crash_loses_neither_the_readers_model_nor_a_rounds_excerpts(stack, models):
    kill_during_call(stack, models, "reader", lambda: submit(stack, "crash", stakes="high"))
    ((_, excerpts),) = ends(stack, "crash", 1)
    review = review_of(stack, "crash")
    query = (
        "SELECT DISTINCT item FROM draftmill.job_rollups(%s, 'spend', null, null)"
        " WHERE kind = 'interrupted'"
    )
    assert stack.sql(query, [[review.job_no]]) == [("cheap",)]

    models.reset()
    kill_during_call(stack, models, "writer", lambda: decide(stack, review, "revise", note="Less."))
    assert ends(stack, "crash", 2)[-1][1] == excerpts
    assert not any(r.role == "reader" or r.was_refused for r in models.requests)


@pytest.mark.parametrize("member", ["excerpts", "kept"])
def test_a_message_cannot_bring_excerpts(stack, member):
    excerpts = json.dumps({"has_dropped": False, "spans": [[0, 5]]})
    value = {"excerpts": excerpts} if member == "kept" else excerpts
    send(stack, {"id": f"own-{member}", "profile": "long", member: value})
    query = "SELECT reason FROM draftmill.dead_letter WHERE id = %s"
    assert wait_until(lambda: stack.sql(query, [f"own-{member}"])) == [("unknown_field",)]


def test_a_rerun_neither_reads_again_nor_releases_what_was_dropped(stack, models, ui):
    models.reader = choose_all
    first = run(stack, "dropped", SHORTER, hold=True)
    assert first[0] == "passages_dropped" and first[1]["has_dropped"]
    page = ui.person("ana").get(f"/review/{number_of(stack, 'dropped')}")
    assert "did not fit" in page.text_of("#dropped")

    models.reset()
    rerun(stack, "dropped", "--reason", "passages_dropped")
    assert ends(stack, "dropped", 2)[-1] == first
    assert not models.answered("reader")

    decide(stack, review_of(stack, "dropped"), "approve")
    wait_settled(stack)
    models.write_project(stack.folder, checks=[{"type": "grounding"}])
    try:
        rerun(stack, "dropped")
    finally:
        models.write_project(stack.folder)
    assert ends(stack, "dropped", 3)[-1] == ("kept", first[1])


def test_a_larger_window_starts_over(stack, models):
    models.reader = choose_all
    run(stack, "larger", SHORTER)
    models.reset(32000, 32000)
    models.write_project(stack.folder)
    try:
        rerun(stack, "larger", "--reason", "passages_dropped")
        assert ends(stack, "larger", 2)[-1] == ("no_issues", None)
        assert models.answered("writer")
    finally:
        models.reset()
        models.write_project(stack.folder)


def test_a_correction_with_other_sources_is_read_again(stack, models):
    run(stack, "other", SHORTER, stakes="high")
    decide(stack, review_of(stack, "other"), "revise", note="Make it shorter.")
    ends(stack, "other", 2)
    models.reset()
    corrected = long_text(21, {9: FACTS[30]})
    submit(stack, "other", corrected, revision=1, stakes="high")

    assert ends(stack, "other", 3)[-1][1]["source_bytes"] == len(corrected)
    assert review_of(stack, "other").text == FACTS[30]


@pytest.mark.parametrize("n_pages", [7, 200])
def test_a_job_records_what_its_writer_saw(stack, models, n_pages):
    """The critic's prompt overflows, so it gets less than the writer, who saw 7 pages whole."""
    id, toll = f"overflow-{n_pages}", "The toll is $4,750."
    source = long_text(n_pages, {2: FACTS[2], 3: toll})

    def reader(user):
        if toll in user and not models.answered("writer"):
            return {"passages": list(passages(user))[:16]}
        return windowed.choose_facts(user)

    def writer(user):
        models.windows["cheap"] = 3000
        return {"text": f"{FACTS[2]} {toll}"}

    models.reader, models.writer = reader, writer
    reason, excerpts = run(stack, id, source, stakes="high")

    assert reason == "high_stakes"
    assert toll in models.answered("writer")[0].user
    assert toll not in models.answered("critic")[0].user.split("\nid: S1\n")[1].split(">>>")[0]
    if n_pages == 7:
        assert excerpts is None
    else:
        assert source.index(toll) < excerpts["kept_bytes"] < len(source) / 10
    decide(stack, review_of(stack, id), "edit", text=f"{toll} {FACTS[2]}")
    wait_settled(stack)
    query = "SELECT origin FROM draftmill.v_figure WHERE job_no = %s AND draft_no IS NULL"
    assert stack.sql(query, [number_of(stack, id)]) == [("copied",)]


def test_a_rerun_releases_no_draft_whose_critic_lacked_passages(stack, models):
    def writer(user):
        models.windows["cheap"] = 4000
        return windowed.state_facts(user)

    models.reader, models.writer = choose_all, writer
    assert run(stack, "lacked", long_text(7, {2: FACTS[2]})) == ("passages_dropped", None)
    rerun(stack, "lacked", "--reason", "passages_dropped")

    assert ends(stack, "lacked", 2)[-1][0] == "passages_dropped"
