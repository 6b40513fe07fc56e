"""Which jobs `batch_api` applies to, what `submit` says about it, and Gemini's flex tier."""

import json
import pathlib

import pytest
import verify
from golden import golden, lines_with, without_numbers
from jobs import events, from_now, job, send
from money import submit
from reviews import decide, review_of, set_undo_seconds
from stack import own_config, wait_until

GEMINI = {
    "DRAFTMILL_MODELS_DRAFTING_ID": "gemini-4-argon",
    "DRAFTMILL_MODELS_DRAFTING_API": "gemini",
    "DRAFTMILL_MODELS_CRITIQUING_ID": "gemini-3.5-flash",
    "DRAFTMILL_MODELS_CRITIQUING_API": "gemini",
    "DRAFTMILL_MODELS_CRITIQUING_THINKING": "minimal",
    "TEST_SPEEDUP": "2000",
}
OPENAI = ("--models.drafting.id=gpt-6.2-sol", "--models.drafting.api=openai")
NOT_OFFERED = "--models.drafting.batch_api=false"


@pytest.fixture(scope="module")
def stack(stack):
    stack.settings.update(GEMINI)
    return stack


@pytest.fixture
def unused(own_stack):
    """Has no worker, and no earlier jobs to base a forecast on."""
    own_stack.settings.update(GEMINI)
    return own_stack


@pytest.fixture(scope="module")
def worker(stack):
    set_undo_seconds(stack, 0)
    return stack.start_worker()


@pytest.fixture(scope="module")
def slow_profile(tmp_path_factory):
    """The option that selects a configuration whose customer-letter has `batch_api: true`."""
    config = pathlib.Path(own_config(tmp_path_factory.mktemp("slow")))
    with open(config.parent / "profiles/customer-letter.yaml", "a") as profile:
        profile.write("batch_api: true\n")
    return f"--config={config}"


def discounted(stack, id, where="true"):
    """Returns the roles of a job's responses that cost less than the list price."""
    return [
        role
        for role, in stack.sql(
            "SELECT role FROM draftmill.step JOIN draftmill.job USING (job_no) "
            f"WHERE id = %s AND saved_micro_usd > 0 AND {where} ORDER BY job_no, step_no",
            [id],
        )
    ]


def wait_outcomes(stack, id, n):
    wait_until(
        lambda: len(
            stack.sql(
                "SELECT FROM draftmill.outcome JOIN draftmill.job USING (job_no) " "WHERE id = %s",
                [id],
            )
        )
        == n
    )


def test_a_model_without_a_discount_is_refused_before_anything_is_sent(unused, slow_profile):
    for jobs, *words in (
        ([job("a")], "--batch-api"),
        ([job("a")], slow_profile),
        ([job("a"), job("b", batch_api=True)],),
    ):
        done = submit(unused, "none", jobs, NOT_OFFERED, "--budget=1", *words)
        assert done.returncode == 78, done.stderr
        assert "gemini-4-argon" in done.stderr and "models.drafting.batch_api" in done.stderr
    assert not unused.consume("draftmill.jobs") and not unused.sql("SELECT FROM draftmill.batch")
    done = unused.draftmill("check", "config", "--offline", slow_profile, NOT_OFFERED, check=False)
    assert "models.drafting.batch_api" in done.stdout + done.stderr
    assert (
        submit(
            unused,
            "none",
            [job("a")],
            NOT_OFFERED,
            "--models.drafting.tier=flex",
            "--batch-api",
            "--dry-run",
        ).returncode
        == 0
    )


@pytest.mark.parametrize(
    "words",
    [(NOT_OFFERED, "--models.drafting.batch_id=slow"), ("--providers.openai.batch_endpoint=chat",)],
)
def test_an_invalid_setting_is_rejected(stack, words):
    done = stack.draftmill("check", "config", "--offline", *words, check=False)
    assert done.returncode == 78
    golden(lines_with(done.stdout + done.stderr, "batch_"))


def test_submit_warns_of_rounds_and_of_deadlines(unused):
    def forecast(*words):
        jobs = [job(f"many-{i:03}") for i in range(120)] + [
            job("soon", not_after=from_now(hours=20))
        ]
        return submit(unused, "many", jobs, "--batch-api", "--dry-run", *OPENAI, *words).stdout

    def figures(*words):
        return json.loads(forecast("--json", *words))["forecast"]["batch_api"]

    worker = unused.start_worker()
    wait_until(lambda: events(worker, "worker_ready"))
    said, tight = forecast("--budget=0.50"), figures("--budget=0.50")
    golden(without_numbers(said))
    rounds, enough = tight["rounds"], tight["one_round_budget_usd"]
    assert tight["with_usd"] == pytest.approx(tight["without_usd"] / 2, rel=0.1)
    reserve = (enough - tight["with_usd"]) * 0.9  # of all first drafts
    assert int(rounds) > reserve / 0.45  # what they need if they cost nothing
    assert tight["live_jobs"] == 1
    golden(without_numbers(forecast(f"--budget={enough}")))
    unused.sql("UPDATE draftmill.worker_lease SET daily_cap = %s", [round(reserve / 4 * 1e6)])
    capped, warning = figures(), forecast()  # the running worker's cap applies, not the sender's
    unused.sql("UPDATE draftmill.worker_lease SET daily_cap = NULL")
    assert 6 <= capped["rounds"] <= 9
    golden(without_numbers(lines_with(warning, "spend.daily_cap_usd")))


def test_too_many_rounds_are_refused_wherever_the_budget_and_the_option_come_from(
    unused, slow_profile
):
    def refusal(jobs, *words):
        done = unused.draftmill(
            "submit",
            "--profile=customer-letter",
            *OPENAI,
            *words,
            "-",
            check=False,
            input="\n".join(map(json.dumps, jobs)),
            env={"DRAFTMILL_DATABASE_CONNINFO": unused.conninfo_of("draftmill_operator")},
        )
        golden(without_numbers(lines_with(done.stderr, "lean")))
        return done.returncode

    jobs = [job(f"lean-{i}") for i in range(20)]
    assert refusal(jobs, "--batch=lean", "--budget=0.1", "--batch-api", "--hold") == 78
    assert not unused.sql("SELECT FROM draftmill.batch")
    unused.sql("SELECT draftmill.change_batch('lean', new_budget => 100000)")
    assert refusal(jobs, "--batch=lean", slow_profile) == 78
    assert refusal([{**one, "batch": "lean", "batch_api": True} for one in jobs]) == 78
    assert not unused.consume("draftmill.jobs")


def test_only_the_writers_use_the_flex_tier_and_the_next_forecast_shows_both_costs(unused):
    unused.start_worker()
    jobs = [
        job("cheap", "tone"),
        job("declined", batch_api=False),
        job("urgent", not_after=from_now(hours=0.5)),
    ]
    done = submit(unused, "flex", jobs, "--batch-api", "--wait")
    assert done.returncode == 0
    golden(lines_with(done.stderr, "flex", " live"))
    assert discounted(unused, "cheap") == ["generator", "refiner"]
    assert discounted(unused, "declined") == discounted(unused, "urgent") == []
    assert json.loads(submit(unused, "again", jobs, "--json").stdout)["duplicates"] == 3

    ((live, critic),) = unused.sql(
        "SELECT sum(cost_micro_usd + coalesce(saved_micro_usd, 0))::float / 1e6, "
        "sum(cost_micro_usd) FILTER (WHERE role = 'critic')::float / 1e6 "
        "FROM draftmill.step"
    )
    jobs = [job(f"next-{i}") for i in range(3)]
    forecast = json.loads(
        submit(unused, "next", jobs, "--dry-run", "--json", "--batch-api").stdout
    )["forecast"]
    assert forecast["expected_usd"] == forecast["batch_api"]["with_usd"]
    assert forecast["batch_api"]["with_usd"] == pytest.approx((live + critic) / 2, rel=0.15)
    assert forecast["batch_api"]["without_usd"] == pytest.approx(live, rel=0.15)
    golden(lines_with(submit(unused, "next", jobs, "--dry-run").stdout, "--batch-api"))


def test_a_job_overrides_its_profile(stack, worker, slow_profile):
    submit(stack, "profile", [job("default"), job("own", batch_api=False)], slow_profile, "--wait")
    assert (discounted(stack, "default"), discounted(stack, "own")) == (["generator"], [])


def test_a_rerun_keeps_it_and_a_round_does_not(stack, worker):
    submit(
        stack,
        "review",
        [job("redone", "refused"), job("revised", stakes="high")],
        "--batch-api",
        "--wait",
    )
    decide(stack, review_of(stack, "revised"), "revise", note="Be brief.")
    wait_outcomes(stack, "revised", 2)
    assert discounted(stack, "revised") == ["generator"]
    stack.draftmill(
        "rerun",
        "--batch",
        "review",
        "--reason",
        "content_filter",
        env={"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_operator")},
    )
    wait_outcomes(stack, "redone", 2)
    assert discounted(stack, "redone", "revision = 1") == ["generator"]


def test_a_full_flex_tier_parks_the_job_and_spares_live_ones(stack, worker):
    earlier_alerts = events(worker, "model_unavailable")
    stack.model.control(fail="503", of="serviceTier")
    send(stack, job("patient", batch_api=True))
    wait_until(lambda: stack.model.stats()["faults"]["503"] > 6, what="seven refusals")
    send(stack, job("live"))
    wait_outcomes(stack, "live", 1)
    stack.model.control(fail="none")
    wait_outcomes(stack, "patient", 1)
    assert discounted(stack, "patient") == ["generator"]
    assert events(worker, "model_unavailable") == earlier_alerts


def test_the_flex_tier_has_its_own_probes(stack, worker):
    stack.model.control(fail="400", of="serviceTier")
    send(stack, job("blocked", batch="night", batch_api=True))
    wait_until(lambda: events(worker, "model_unavailable"))
    send(stack, job("unaffected", batch="day"))
    wait_outcomes(stack, "unaffected", 1)
    stack.model.control(fail="none")
    wait_outcomes(stack, "blocked", 1)
    assert discounted(stack, "blocked") == ["generator"]
    wait_until(
        lambda: not stack.sql("SELECT FROM draftmill.queue"), what="the events to be published"
    )
    verify.everything(stack)


def test_try_ignores_it(unused, slow_profile):
    unused.model.control(fail="400", of="serviceTier")
    unused.draftmill(
        "try", slow_profile, "--profile", "customer-letter", "-", input=json.dumps(job("tried"))
    )
