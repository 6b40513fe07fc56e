"""`draftmill judge`, against a server with preset verdicts."""

import contextlib
import http.server
import json
import math
import pathlib
import re
import shutil
import threading
import unittest.mock

import pytest
from gateway import text_of
from golden import golden
from reviews import review_of, decide, set_undo_seconds
from jobs import drain, job, send, wait_ended
from patience import avoid_midnight
from stack import DRAFTMILL, Process, own_config, replace_in, wait_until

N = 10  # refined jobs in each batch
BATCHES = ("wins", "place", "kill", "budget", "garbage", "day")
MICRO_USD_A_CALL = 150  # 1,000 input and 100 output tokens, at the prices of the model `critiquing`


class Judge(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        user = request["messages"][-1]["content"]
        self.server.asked.append(request)
        said = self.server.opinion(user)
        status, body = said, b"{}"
        if isinstance(said, dict):
            form = request["response_format"]["json_schema"]["schema"]["properties"]
            said = {"nonce": user.split("nonce: ")[-1].strip(), "reasons": "So it is.", **said}
            if "ratings" in form:
                said["ratings"] = dict.fromkeys(form["ratings"]["properties"], "ok")
            status, body = (
                200,
                json.dumps(
                    {
                        "choices": [
                            {"message": {"content": json.dumps(said)}, "finish_reason": "stop"}
                        ],
                        "usage": {"prompt_tokens": 1000, "completion_tokens": 100},
                    }
                ).encode(),
            )
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def allow_one_refinement(stack):
    """Makes the first refinement the last round."""
    stack.config = own_config(stack.folder)
    replace_in(
        f"{stack.folder}/config/profiles/customer-letter.yaml",
        "max_refinements: 2",
        "max_refinements: 1",
    )


@pytest.fixture(scope="module")
def stack(stack):
    avoid_midnight()
    allow_one_refinement(stack)
    send(
        stack,
        *(job(f"{batch}-{i}", "tone", batch=batch) for batch in BATCHES for i in range(N)),
        job("unrefined", batch="wins"),
        job("email", "tone", batch="email", profile="customer-email", language="ja"),
    )
    drain(stack)
    return stack


@pytest.fixture
def unjudged(stack):
    """Keeps a test's judgments from the other tests."""
    with stack.copied_database():
        yield


@contextlib.contextmanager
def judging(stack):
    """Yields the judge's server, to which the stack's commands connect until the block ends."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Judge) as server:
        server.asked, server.opinion = [], prefers_fixed
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        with unittest.mock.patch.dict(
            stack.settings,
            DRAFTMILL_PROVIDERS_OPENAI_BASE_URL=f"http://127.0.0.1:{server.server_port}/v1",
            DRAFTMILL_DATABASE_CONNINFO=stack.conninfo_of("draftmill_operator"),
            DRAFTMILL_JUDGE_MODEL="critiquing",
            DRAFTMILL_MODELS_CRITIQUING_FAMILY="other",
            TEST_SPEEDUP="200",
        ):
            yield server
        server.shutdown()


@pytest.fixture
def server(stack):
    with judging(stack) as server:
        yield server


def prefers_fixed(user):
    return {
        "better": "first" if "You should have read" in user.split("Second draft:")[-1] else "second"
    }


def critique(snippet=None):
    issue = {"category": "fact", "snippet": snippet, "suggestion": "Take it out.", "severity": 4}
    return {
        "issues": [issue] if snippet else [],
        "score": 5 if snippet else 95,
        "verdict": "fail" if snippet else "pass",
    }


def judge(stack, batch, *words, status=0):
    done = stack.draftmill("judge", "--batch", batch, *words, check=False)
    assert done.returncode == status, done.stdout + done.stderr
    return json.loads(done.stdout) if "--json" in words else done.stdout + done.stderr


def results(pairs):
    return pairs["n_win"], pairs["n_tie"], pairs["n_loss"]


def test_a_judge_from_the_generators_family_is_rejected(stack, unjudged, server):
    golden(judge(stack, "wins", "--models.critiquing.family", "GPT", status=78))
    golden(judge(stack, "wins", "--judge.model", "drafting", status=78))
    golden(judge(stack, "wins", "--models.drafting.id", "newer", status=78))
    golden(judge(stack, "typo", status=65))
    assert not server.asked


def test_a_missing_credential_is_traced_to_the_setting_that_needs_it(stack, unjudged, server):
    said = judge(
        stack,
        "wins",
        "--judge.model",
        "drafting-anthropic",
        "--providers.anthropic.key",
        "env:UNSET_KEY",
        status=78,
    )
    golden(said)


def test_both_orders_are_judged_once_and_without_scores(stack, unjudged, server):
    golden(judge(stack, "wins", "--sample", "3"))
    assert len(server.asked) == 6
    summary = judge(stack, "wins", "--json")
    assert results(summary["loop"]) == results(summary["last_round"]) == (N, 0, 0)
    golden(judge(stack, "wins"))
    assert len(server.asked) == 2 * N
    assert summary["cost_usd"] == 2 * N * MICRO_USD_A_CALL / 1e6
    assert not re.search("score|severity|verdict", json.dumps(server.asked))
    ((last_rounds,),) = stack.sql(
        "SELECT sum(cost_usd) * 1e6 FROM draftmill.v_call WHERE batch = 'wins' AND call_no >= 2"
    )
    assert summary["last_round"]["cost_usd"] == int(last_rounds) / 1e6
    assert [(round(summary["loop"]["cost_usd"] * 1e6),)] == stack.sql(
        "SELECT sum(cost_micro_usd) FROM draftmill.step JOIN draftmill.job USING (job_no) "
        "WHERE id LIKE 'wins-%' AND role <> 'generator'"
    )


@contextlib.contextmanager
def changed_prompt(stack, name):
    path = f"{stack.folder}/config/prompts/en/{name}.txt"
    replace_in(path, "--- user ---", "Mind the commas.\n--- user ---")
    try:
        yield
    finally:
        replace_in(path, "Mind the commas.\n", "")


def stored_results(stack):
    return stack.sql("SELECT result FROM draftmill.v_judged WHERE kind = 'loop'")


def test_a_changed_prompt_is_asked_again(stack, unjudged, server):
    first = judge(stack, "wins", "--json")
    server.opinion = lambda user: {"better": "first"}
    with changed_prompt(stack, "critic-strict"):
        assert judge(stack, "wins", "--json") == first and len(server.asked) == 2 * N
    with changed_prompt(stack, "compare"):
        unpaid = judge(stack, "wins", "--json", "--budget", "0.000001", status=3)
        assert (unpaid["loop"], unpaid["n_missing"], unpaid["cost_usd"]) == (None, 2 * N, 0)
        assert stored_results(stack) == [("win",)] * N
        for _ in range(2):
            second = judge(stack, "wins", "--json")
            assert results(second["loop"]) == (0, N, 0) and len(server.asked) == 4 * N
    assert second["cost_usd"] == first["cost_usd"]
    assert stored_results(stack) == [("tie",)] * N
    assert results(judge(stack, "wins", "--json")["loop"]) == (0, N, 0)
    assert len(server.asked) == 6 * N  # the first prompt's verdicts were replaced
    stack.draftmill("verify")


def test_a_changed_strict_prompt_is_asked_again(stack, unjudged, server):
    server.opinion = lambda user: critique()
    judge(stack, "wins", "--passed", "2")
    server.opinion = lambda user: critique("Baker")
    with changed_prompt(stack, "compare"):
        judge(stack, "wins", "--passed", "2")
    with changed_prompt(stack, "critic-strict"):
        assert judge(stack, "wins", "--passed", "2", "--json", status=1)["passed"]["n"] == 2
    assert len(server.asked) == 4


def test_another_named_judge_is_asked_again(stack, unjudged, server):
    judge(stack, "wins", "--sample", "1")
    other = judge(stack, "wins", "--sample", "1", "--json", "--models.critiquing.id", "second")
    assert other["model"] == "second" and len(server.asked) == 4


def test_verdicts_of_an_unknown_prompt_stand_until_they_are_replaced(stack, unjudged, server):
    judge(stack, "wins")
    stack.sql("UPDATE draftmill.judgment SET prompt_sha = NULL")
    assert stored_results(stack) == [("win",)] * N
    server.opinion = lambda user: {"better": "first"}
    judge(stack, "wins")
    assert stored_results(stack) == [("tie",)] * N


@pytest.fixture
def unnamed(stack, server):
    """No judge is named, and every provider has a key and leads to the judge's server."""
    del stack.settings["DRAFTMILL_JUDGE_MODEL"]
    url = stack.settings["DRAFTMILL_PROVIDERS_OPENAI_BASE_URL"]
    for vendor in ("ANTHROPIC", "GEMINI"):
        stack.settings[f"DRAFTMILL_PROVIDERS_{vendor}_BASE_URL"] = url
        stack.settings[f"{vendor}_API_KEY"] = "test-key"


def test_an_unnamed_judge_is_never_at_a_new_provider(stack, unjudged, server, unnamed):
    golden(judge(stack, "wins", "--models.critiquing.family=gpt", status=78))
    related = [
        f"--models.{role}{vendor}.family=gpt"
        for role in ("drafting", "critiquing")
        for vendor in ("", "-gemini", "-anthropic")
    ]
    golden(judge(stack, "wins", *related, status=78))
    assert not server.asked


def test_an_unnamed_judge_is_at_the_provider_of_the_jobs(stack, unjudged, server, unnamed):
    summary = judge(stack, "wins", "--json")
    assert summary["model"] == "gpt-6-luna" and results(summary["loop"]) == (N, 0, 0)
    # Stored verdicts need no judge.
    assert judge(stack, "wins", "--json", "--models.critiquing.family=gpt") == summary


def test_an_unnamed_judge_is_at_a_provider_that_every_job_has_used(own_stack):
    """The second worker calls the same critic at another provider, whatever the profile says."""
    stack = own_stack
    send(stack, job("here", "tone", batch="here"))
    drain(stack)
    ((version,),) = stack.sql("SELECT encode(profile_sha, 'hex') FROM draftmill.profile")
    send(stack, job("there", "tone", batch="there") | {"profile_version": version})
    moved = "--models.critiquing.provider=gemini"
    env = {"GEMINI_API_KEY": "test-key"}
    drain(stack, moved, f"--providers.gemini.base_url={stack.model.url}/v1", env=env)
    with judging(stack) as server:
        del stack.settings["DRAFTMILL_JUDGE_MODEL"]
        url = stack.settings["DRAFTMILL_PROVIDERS_OPENAI_BASE_URL"]
        stack.settings.update(env, DRAFTMILL_PROVIDERS_GEMINI_BASE_URL=url)
        judge(stack, "here", moved, status=78)
        assert stack.draftmill("judge", moved, check=False).returncode == 78
        assert not server.asked
        assert results(judge(stack, "there", moved, "--json")["loop"]) == (1, 0, 0)


def test_position_bias_is_a_tie(stack, unjudged, server):
    server.opinion = lambda user: {"better": "first"}
    assert results(judge(stack, "place", "--json")["loop"]) == (0, N, 0)
    golden(judge(stack, "place"))
    judge(stack, "email")
    assert "二つ目の草稿:\nsubject:\n" in server.asked[-1]["messages"][-1]["content"]


def test_a_killed_judge_repeats_only_the_lost_requests(stack, unjudged, server):
    answers, held = threading.Semaphore(6), threading.Event()
    server.opinion = lambda user: (
        answers.acquire(blocking=False) or held.wait()
    ) and prefers_fixed(user)
    first = Process(
        [DRAFTMILL, "judge", "--batch", "kill"],
        f"{stack.folder}/judge.log",
        env=stack.environment(),
    )
    try:
        wait_until(lambda: len(server.asked) == 6 + 4, what="four open requests")
        golden(judge(stack, "kill", status=75))
    finally:
        first.kill()
        held.set()
    its_lock = "locktype = 'advisory' AND objid = 'draftmill.judgment'::regclass"
    wait_until(lambda: not stack.has_lock(its_lock), what="its lock to go")
    summary = judge(stack, "kill", "--json")
    assert results(summary["loop"]) == (N, 0, 0) and len(server.asked) == 2 * N + 4
    assert round(summary["cost_usd"] * 1e6) > len(server.asked) * MICRO_USD_A_CALL


def test_the_budget_holds_over_several_runs(stack, unjudged, server):
    for _ in range(3):
        golden(judge(stack, "budget", "--budget", "0.002", status=3).splitlines()[-1])
    assert 0 < len(server.asked) * MICRO_USD_A_CALL <= 2000
    judge(stack, "budget", "--budget", "1")
    assert len(server.asked) == 2 * N


def test_the_daily_cap_is_enforced(stack, unjudged, server):
    assert "spend.daily_cap_usd" in judge(stack, "day", "--spend.daily_cap_usd", "0.01", status=3)
    assert not server.asked


@pytest.mark.parametrize(
    "said, status", [({"nonce": "c0ffee123456", "better": "first"}, 75), (500, 75), (401, 78)]
)
def test_an_error_is_not_a_verdict(stack, unjudged, server, said, status):
    server.opinion = lambda user: said
    golden(judge(stack, "garbage", status=status).splitlines()[-1])
    assert not stack.sql("SELECT 1 FROM draftmill.v_judged WHERE batch = 'garbage'")


def test_without_its_key_it_advises_no_second_run(stack, unjudged, server):
    done = stack.draftmill("judge", "--batch", "garbage", env={"OPENAI_API_KEY": ""}, check=False)
    assert done.returncode == 78
    golden(done.stderr)
    golden(done.stdout)


def test_the_stricter_critic_warns_from_a_tenth_on(stack, unjudged, server):
    server.opinion = lambda user: critique(
        "Baker" if re.search(r"R-\w+-3", user) else "words that it lacks"
    )
    golden(judge(stack, "wins", "--passed", "50"))
    golden(judge(stack, "place", "--passed", "50", status=1))
    assert len(server.asked) == 21
    assert max(
        pathlib.Path(stack.folder, "config/prompts/en/critic-strict.txt").read_text().splitlines(),
        key=len,
    ) in text_of(server.asked[0]["messages"][0])


def test_without_a_batch_it_takes_the_last_days(stack, unjudged, server):
    stack.sql("SELECT draftmill.erase_jobs(job_no) FROM draftmill.job WHERE id = 'garbage-0'")
    assert json.loads(stack.draftmill("judge", "--json").stdout)["loop"]["n"] == N * len(BATCHES)
    stack.draftmill("verify")


def test_a_round_after_revise_is_not_sampled(own_stack):
    """The review has no text, so its round writes and refines a first draft of its own."""
    stack, as_worker = own_stack, {**own_stack.settings, "TEST_SPEEDUP": "1"}
    allow_one_refinement(stack)
    set_undo_seconds(stack, 0)
    with judging(stack) as server:
        server.opinion = lambda user: {}
        send(stack, job("textless", "tone", batch="revise"))
        url = f"http://127.0.0.1:{server.server_port}/v1"
        drain(stack, f"--providers.openai.base_url={url}", env=as_worker)
        decide(stack, review_of(stack, "textless"), "revise", note="Try again.")
        drain(stack, env=as_worker)
        assert stack.sql(
            "SELECT has_initial_draft, draft_no FROM draftmill.job JOIN draftmill.outcome "
            "USING (job_no) WHERE round = 1"
        ) == [(False, 1)]
        golden(judge(stack, "revise"))


@pytest.mark.parametrize("pairs", [(6, 3, 2), (30, 50, 20), (9, 0, 12)])
def test_the_number_of_additional_pairs_needed_is_exact(stack, pairs):
    def is_settled(n):
        wins, _, losses = (count * n / sum(pairs) for count in pairs)
        return abs(wins - losses) / math.sqrt(wins + losses) > 1.959964

    ((n_more,),) = stack.sql("SELECT n_more FROM draftmill.win_rate(%s, %s, %s)", pairs)
    assert is_settled(sum(pairs) + n_more) and not is_settled(sum(pairs) + n_more - 1)


# --- evaluations


@pytest.fixture
def evaluated(own_stack):
    """Yields a stack, the judge's server and the name of an evaluation. Its profile has other
    fields and another rule than the baseline's, and keeps `plan` private."""
    stack = own_stack
    allow_one_refinement(stack)
    profile = f"{stack.folder}/config/profiles/candidate.yaml"
    shutil.copy(f"{stack.folder}/config/profiles/customer-letter.yaml", profile)
    replace_in(profile, "# fields:", "fields:")
    replace_in(profile, "plan:      {type: string}", "plan: {type: string, private: true}")
    replace_in(profile, "[customer, plan, reference]", "[customer, reference]")
    replace_in(profile, "Be polite, and never blame the customer.", "Be cheerful.")
    worker, ids = stack.start_worker(), [f"before-{i}" for i in range(N)]
    send(stack, *(job(id, variables={"plan": "Platinum Plus"}, batch="before") for id in ids))
    wait_ended(stack, *ids)
    done = stack.draftmill(
        "eval",
        "--baseline",
        "before",
        "--profile",
        "candidate",
        "--json",
        env={"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_operator")},
    )
    worker.end()
    with judging(stack) as server:
        yield stack, server, json.loads(done.stdout)["evaluation"]


def test_an_evaluation_is_judged_against_its_baseline(evaluated):
    stack, server, evaluation = evaluated
    server.opinion = lambda user: {
        "better": "second" if "subject:" in user.split("Second draft:")[-1] else "first"
    }
    dashboard = "SELECT * FROM draftmill.v_panel_wins"
    before = stack.sql(dashboard)
    stack.sql("SELECT draftmill.erase_jobs(job_no) FROM draftmill.job WHERE id = 'before-0'")
    golden(judge(stack, evaluation, "--judge.model", "drafting", status=78))
    golden(judge(stack, evaluation, "--budget", "0.002", status=3).splitlines()[-1])
    golden(judge(stack, evaluation))
    assert results(judge(stack, evaluation, "--json")["baseline"]) == (N - 1, 0, 0)
    assert len(server.asked) == 2 * (N - 1)
    assert (
        json.loads(stack.draftmill("report", "--json", "--batch", evaluation).stdout)["metrics"][3][
            "result"
        ]
        == "better"
    )
    assert stack.sql(dashboard) == before

    prompts = json.dumps(server.asked)
    assert (
        stack.sql("SELECT 1 FROM draftmill.draft WHERE body LIKE '%Platinum Plus%'")
        and "Platinum" not in prompts
    )
    assert (
        "Suit the tone" in prompts and "Be cheerful" not in prompts and "never blame" not in prompts
    )
