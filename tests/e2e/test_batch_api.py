"""Generator and refiner calls through the providers' batch APIs, against a faulty batch server."""
import datetime
import random

import money
import pytest
import stack as stack_module
from batch_api import Rig, letters, swap_first_two
from batch_sim import ANTHROPIC, AZURE, BAD_GATEWAY, BEFORE, CUT, DROPPED, LOST, OPENAI, BatchSim
from jobs import ENDS, ends, events, expected_end, job, send
from patience import avoid_midnight
from stack import BUILD, ROOT, own_config

BOTH = pytest.mark.parametrize("form", [OPENAI, ANTHROPIC])
CLEAN = ("clean",) * 4


@pytest.fixture(scope="module")
def shared_rig(stack):
    stack.config = own_config(stack.folder)
    with BatchSim(stack.model.url) as sim:
        rig = Rig(stack, sim)
        stack.start_worker()
        yield rig


@pytest.fixture
def rig(shared_rig):
    shared_rig.sim.reset()
    shared_rig.n_earlier = len(shared_rig.sim.own_batches())
    return shared_rig


def sizes(rig):
    """The number of rows of each provider batch that this test has created."""
    return [batch.n_rows for batch in rig.sim.own_batches()[rig.n_earlier:]]


def finish(rig, batch, jobs, **options):
    rig.finish(batch, jobs)
    got = ends(rig.stack, f"{batch}-")
    assert got == {one["id"]: expected_end(one) for one in jobs}
    assert not rig.sim.n_faults_left()
    rig.check(batch, **options)


def story(rig, batch):
    """The audit trail of a batch, without what depends on the time, the nonce or the price."""
    def select(columns, table, order):
        return rig.sql(f"SELECT substr(id, length(batch) + 1), {columns} FROM {table} JOIN job USING (job_no) "
                       f"WHERE batch = %s ORDER BY 1, {order}", batch)

    return [select("step_no, input, call_no, role, model, class, http_status, finish_reason, n_spans, n_edits, "
                   "rejected, better, action", "step", "step_no"),
            select("draft_no, step_no, body, checks, origin", "draft", "draft_no"),
            select("step_no, draft_no, valid, score, verdict", "critique", "step_no"),
            select("step_no, category, snippet, suggestion, severity", "issue", "step_no, n"),
            select("outcome, stop_reason, draft_no, score, n_iterations, n_calls", "outcome", "2"),
            select("body", "output", "2")]


@pytest.mark.parametrize("form", [OPENAI, AZURE, ANTHROPIC])
def test_outcomes_and_audit_trail_are_those_of_live_calls(rig, form):
    scenarios = [name for name in ENDS if name not in ("slow", "rejected")] if form == OPENAI else ["clean", "tone", "refused"]
    jobs = letters(form, *scenarios)
    rig.start(form, jobs, form=form)
    finish(rig, form, jobs, is_exact=True)
    assert sizes(rig)[0] == len(jobs) and not rig.failures(form)
    assert set(rig.transports(form)) == {"generator batch", "refiner batch", "critic live"}

    live = [{**one, "id": f"live-{one['id']}"} for one in jobs]
    rig.submit(f"live-{form}", live, form=form, flag=())
    rig.finish(f"live-{form}", live)
    assert set(rig.transports(f"live-{form}")) == {"generator live", "refiner live", "critic live"}
    assert story(rig, form) == story(rig, f"live-{form}")


def test_the_key_of_a_job_selects_it_and_a_near_deadline_does_not(rig):
    """The call of `nearing` is never gathered, and goes live when 26 hours are left."""
    def in_hours(n):
        return (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(hours=n)).isoformat(timespec="seconds")

    hours = {"far": 48, "near": 20, "nearing": 26 + 4 / 3600}
    send(rig.stack, *(job(name, batch=name, batch_api=True, not_after=in_hours(n)) for name, n in hours.items()))
    rig.until(lambda: set(hours) <= set(ends(rig.stack)), "the outcomes", ["far"])
    assert rig.transports("far") == {"generator batch": 1, "critic live": 1}
    assert rig.transports("near") == rig.transports("nearing") == {"generator live": 1, "critic live": 1}


def test_waiting_jobs_are_parked_and_explained_and_their_clock_stands_still(rig):
    jobs = letters("waits", *CLEAN)
    rig.sim.plan(is_held=True)
    rig.start("waits", jobs)
    rig.wait_for("waits", "provider")
    assert rig.count("queue WHERE parked_for = 'batch_api' AND worker_id IS NULL") == len(jobs)
    assert "the provider's results since" in rig.operator("batch").stdout
    rig.until(lambda: "the provider's results" in rig.submit("waits", jobs, "--wait", "--timeout", "2", check=False).stderr,
              "the explanation of submit --wait")
    rig.pass_time(20 * 60)
    rig.sim.release()
    finish(rig, "waits", jobs, is_exact=True)
    assert rig.count("step JOIN job USING (job_no) WHERE batch = 'waits' AND role = 'generator' AND active_ms > 0") == 0
    assert "saved" in rig.operator("report", "--batch", "waits").stdout.lower()


@BOTH
def test_a_full_queue_splits_the_calls_and_fails_none(rig, form):
    batch = f"full-{form}"
    jobs = letters(batch, *["clean"] * 8)
    rig.sim.queue_rows_max = 3
    rig.start(batch, jobs, form=form)
    finish(rig, batch, jobs, is_exact=True)
    assert not rig.failures(batch) and rig.transports(batch)["generator batch"] == len(jobs)


@BOTH
def test_failing_requests_are_repeated_and_nothing_is_bought_again(rig, form):
    batch = f"flaky-{form}"
    jobs = letters(batch, *CLEAN)
    if form == OPENAI:
        rig.sim.fail("upload", 500, DROPPED)
    rig.sim.fail("create", 429)
    rig.sim.fail("poll", 404, 503, CUT)
    rig.sim.fail("download", CUT, 404, BAD_GATEWAY)
    rig.sim.fail("delete", 500, LOST)
    rig.start(batch, jobs, form=form)
    finish(rig, batch, jobs, is_exact=True)
    assert sum(sizes(rig)) == 4 and not rig.failures(batch)


@pytest.mark.parametrize("form, fault", [(OPENAI, LOST), (AZURE, BAD_GATEWAY), (ANTHROPIC, CUT)])
def test_a_creation_whose_response_is_lost_is_found(rig, form, fault):
    batch = f"found-{form}"
    jobs = letters(batch, *CLEAN)
    rig.sim.page_max = 2
    rig.sim.fail("create", fault)
    listing = rig.sim.pause("list", BEFORE)
    rig.sim.fail("list", 500)
    rig.start(batch, jobs, form=form)
    rig.until(lambda: listing.is_reached, "the lookup")
    for n_rows in (1, 2, 3):
        rig.sim.add_foreign(form, n_rows)
    listing.resume()
    finish(rig, batch, jobs, is_exact=True)
    assert sizes(rig) == [4] and not rig.failures(batch)


def test_a_foreign_batch_of_the_same_size_and_time_is_left_alone(rig):
    jobs = letters("guess", *CLEAN)
    creation = rig.sim.pause("create", BEFORE)
    rig.sim.fail("create", LOST)
    rig.start("guess", jobs, form=ANTHROPIC)
    rig.until(lambda: creation.is_reached, "the creation")
    rig.sim.add_foreign(ANTHROPIC, len(jobs))  # it is closer in time than ours
    creation.resume()
    finish(rig, "guess", jobs, is_exact=True)
    assert sizes(rig) == [4] and not rig.failures("guess")


@BOTH
def test_a_creation_that_is_not_found_is_repeated_and_both_count(rig, form):
    batch = f"twice-{form}"
    jobs = letters(batch, *["clean"] * 5)
    rig.sim.fail("create", DROPPED)
    rig.start(batch, jobs, "--budget", "1", form=form)
    rig.wait_for(batch, "lookup")
    rig.wait_requests("list", 2)
    assert sizes(rig) == [] and not rig.failures(batch)
    rig.pass_time(6)
    finish(rig, batch, jobs, budget_usd=1)
    assert rig.failures(batch) == {"broken_off": 5}
    assert rig.sql("SELECT spent_usd * 1e6 FROM v_spend WHERE batch = %s", batch)[0][0] > 2 * rig.billed(batch)


@pytest.mark.parametrize("form", [OPENAI, AZURE, ANTHROPIC])
def test_only_the_missing_rows_of_an_expired_batch_are_sent_again(rig, form):
    batch = f"expired-{form}"
    jobs = letters(batch, *CLEAN)
    rig.sim.plan(n_run=1)
    rig.start(batch, jobs, form=form)
    if form == AZURE:  # its batches never expire
        rig.wait_for(batch, "provider")
        rig.pass_time(25 * 60)
    finish(rig, batch, jobs, is_exact=True)
    assert sum(sizes(rig)) == 4 + 3 and rig.failures(batch) == {"unsent": 3}


@BOTH
def test_results_that_appear_late_are_used(rig, form):
    batch = f"late-{form}"
    jobs = letters(batch, *CLEAN)
    plan = rig.sim.plan(hides_results=True)
    rig.start(batch, jobs, form=form)
    rig.until(lambda: sizes(rig) and rig.sim.batches[-1].has_ended, "the end of the provider batch")
    rig.wait_requests("poll", 2)
    plan.hides_results = False
    finish(rig, batch, jobs, is_exact=True)
    assert sizes(rig) == [4]


def test_a_billed_row_that_never_appears_is_charged(rig):
    jobs = letters("gone", *CLEAN)
    rig.sim.plan(edit=lambda rows: rows[1:])
    rig.start("gone", jobs, "--budget", "1")
    rig.until(lambda: rig.count("provider_batch WHERE state <> 'closed' AND missing_since IS NOT NULL"), "a missing row")
    rig.pass_time(11)
    finish(rig, "gone", jobs, budget_usd=1)
    assert sizes(rig) == [4, 1] and rig.failures("gone") == {"broken_off": 1}


@BOTH
def test_a_failed_row_is_sent_again_and_a_rejected_one_goes_live(rig, form):
    batch = f"errors-{form}"
    jobs = letters(batch, *CLEAN)
    rig.sim.plan(errors={0: 500, 1: 429, 2: 400})
    rig.start(batch, jobs, form=form)
    finish(rig, batch, jobs)
    assert rig.transports(batch) == {"generator batch": 3, "generator live": 1, "critic live": 4}


def test_a_row_that_fails_validation_does_not_block_the_others(rig):
    jobs = letters("invalid", *CLEAN)
    rig.sim.plan(invalid_row=2)
    rig.start("invalid", jobs)
    finish(rig, "invalid", jobs, is_exact=True)
    assert rig.transports("invalid") == {"generator batch": 3, "generator live": 1, "critic live": 4}


@BOTH
def test_a_response_reaches_only_its_own_job(rig, form):
    def confuse(rows):
        rows = swap_first_two(rows)
        other = rows[2].id.rpartition("-")[2]
        rows += [rows[2], rows[3]._replace(id="unknown"), rows[3]._replace(id=f"earlier-{other}")]
        return random.Random(1).sample(rows, len(rows))

    batch = f"swapped-{form}"
    jobs = letters(batch, "tone", "tone", "tone", "tone")
    rig.sim.plan(edit=confuse)
    rig.start(batch, jobs, "--budget", "1", form=form)
    rig.until(lambda: rig.failures(batch), "the swapped drafts")
    rig.wait_calls(batch, 4)
    rig.sim.plan(edit=lambda rows: swap_first_two(rows[::-1]))  # the edits of the other two jobs
    finish(rig, batch, jobs, budget_usd=1)
    assert rig.failures(batch) == {"unreadable": 4}
    assert rig.count("attempt JOIN job USING (job_no) WHERE batch = %s AND reason = 'unreadable' AND call_no > 0", batch) == 2


def test_a_budget_takes_several_rounds_and_pauses_the_batch_when_it_is_spent(rig):
    jobs = letters("tight", *CLEAN)
    assert "rounds of up to 24 hours" in rig.submit("tight", jobs, "--budget", "0.03").stderr
    rig.wait_calls("tight", len(jobs))
    # It can reserve one draft at a time, until two or three jobs have cost $0.0015 each.
    budget = (rig.sql("SELECT max(reserved) FROM batch_call")[0][0] + 3000) / 1e6
    rig.operator("batch", "budget", "tight", f"{budget:.6f}")
    rig.until(lambda: rig.count("batch WHERE batch = 'tight' AND state = 'paused'"), "the pause", ["tight"])
    assert sizes(rig) in ([1, 1], [1, 1, 1])
    rig.check_budget("tight", budget)
    rig.submit("tight", jobs, "--budget", "1")
    finish(rig, "tight", jobs, budget_usd=1, is_exact=True)


def test_a_provider_batch_counts_against_the_cap_of_the_day_of_its_creation(rig):
    def next_day():
        rig.sql("UPDATE budget_grant SET day = day - 2; UPDATE provider_batch SET day = day - 2")

    avoid_midnight()
    jobs = letters("daily", *CLEAN)
    rig.submit("daily", jobs)
    rig.wait_calls("daily", len(jobs))
    (reserved,), = rig.sql("SELECT max(reserved) FROM batch_call")
    next_day()
    capped = rig.stack.start_worker("--spend.daily_cap_usd", f"{3 * reserved / 1e6:.6f}")
    rig.until(lambda: events(capped, "worker_ready") and rig.count("v_spend_today WHERE daily_cap_usd > 0"), "the cap")
    rig.sim.plan(is_held=True)
    rig.gather("daily")
    rig.wait_for("daily", "provider")
    rig.wait_for("daily", "daily_cap")
    assert sizes(rig) == [2]
    next_day()
    rig.pass_time(2)
    rig.until(lambda: sizes(rig) == [2, 2], "a second provider batch while the first is open")
    assert capped.terminate() == 0
    rig.sim.release()
    finish(rig, "daily", jobs, is_exact=True)


def test_a_paused_batch_creates_no_provider_batch(rig):
    paused, other = letters("paused", *CLEAN), letters("other", "clean")
    rig.submit("paused", paused)
    rig.wait_calls("paused", len(paused))
    rig.operator("batch", "pause", "paused")
    rig.gather("paused")
    rig.submit("other", other)
    rig.finish("other", other)
    assert sizes(rig) == [1]
    rig.operator("batch", "resume", "paused")
    finish(rig, "paused", paused, is_exact=True)


@BOTH
def test_a_cancel_reaches_the_provider_and_accounts_for_the_finished_rows(rig, form):
    batch = f"cancel-{form}"
    jobs = letters(batch, *CLEAN)
    rig.sim.plan(is_held=True, n_run=2)
    rig.start(batch, jobs, "--budget", "1", form=form)
    rig.wait_for(batch, "provider")
    rig.operator("batch", "cancel", batch)
    rig.finish(batch, jobs)
    assert {reason for _, reason in ends(rig.stack, batch).values()} == {"canceled"}
    assert sizes(rig) == [4] and rig.n_rows_billed(batch) == 2
    rig.check(batch, budget_usd=1, is_exact=True)


def test_a_provider_batch_whose_jobs_were_all_replaced_is_canceled(rig):
    jobs = letters("replaced", "clean", "clean")
    rig.sim.plan(is_held=True, n_run=1)
    rig.start("replaced", jobs)
    rig.wait_for("replaced", "provider")
    send(rig.stack, *({**one, "revision": 1, "batch": "replacing"} for one in jobs))
    rig.finish("replaced", jobs)
    rig.finish("replacing", jobs)
    assert rig.sim.batches[-1].status == "cancelled" and not rig.sim.leftovers()
    (billed,) = (charge.micro_usd for charge in rig.sim.ledger if charge.batch == rig.sim.batches[-1].id)
    assert money.spent(rig.stack, "replaced") == pytest.approx(billed, abs=2)


def test_everything_verifies(rig):
    rig.verify()


def test_the_demo_costs_at_most_55_percent(rig):
    def cost(batch, *words):
        first = len(rig.sim.ledger)
        rig.operator("submit", "--profile", "payment-reminder", "--source", batch, "--batch", batch, *words,
                     f"{ROOT}/config/profiles/payment-reminder/invoices.csv")
        rig.until(lambda: rig.is_done(batch, range(72)), "72 outcomes", [batch])
        return sum(charge.micro_usd for charge in rig.sim.ledger[first:])

    live, half = cost("demo-live"), cost("demo-half", "--batch-api")
    print(f"${half / 1e6:.4f} instead of ${live / 1e6:.4f}: {half / live:.1%}")
    assert 0.45 * live < half <= 0.55 * live


def test_the_next_version_collects_with_other_models_and_drains(rig, monkeypatch):
    jobs = letters("upgrade", "clean", "tone")
    rig.sim.plan(is_held=True)
    rig.start("upgrade", jobs)
    rig.wait_for("upgrade", "provider")
    assert rig.stack.workers[0].terminate() == 0
    rig.sim.release()
    monkeypatch.setattr(stack_module, "DRAFTMILL", f"{BUILD}/test/draftmill-next")
    worker = rig.stack.start_worker("--drain", "--models.drafting.thinking=high")
    rig.until(lambda: not worker.alive, "the drain", ["upgrade"])
    assert worker.wait() == 0 and rig.is_done("upgrade", jobs)
    assert rig.transports("upgrade") == {"generator batch": 2, "refiner batch": 1, "critic live": 3}
    finish(rig, "upgrade", jobs)
    rig.operator("verify")
