"""Shared by the crash tests: a stack, and the invariants that must hold after any crash."""

import contextlib
import os

import verify
from jobs import QUICK_GROUP, QUICK_MODEL, drain, ends, events, expected_end, job, n_left
from patience import Stalled, with_limits
from stack import BACKING_OFF, Stack, own_config, wait_until, widen_caps

SHORT_LEASE_S, LONG_LEASE_S = 8, 30


@contextlib.contextmanager
def crash_stack(proxied=None, **settings):
    """A stack with a private PostgreSQL.

    Connections whose application_name is `proxied` go through the proxy.
    """
    with Stack() as stack:
        stack.n_lost = 0  # see assert_consistent()
        stack.config = own_config(stack.folder)
        widen_caps(stack.config)
        stack.settings.update(
            QUICK_GROUP, DRAFTMILL_WORKER_STATE_DIR=f"{stack.folder}/state", **settings
        )
        stack.start_migrated_pg()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        if proxied:
            stack.start_proxy(proxied)
        yield stack


def with_short_lease(new_stack=crash_stack, is_shared=False):
    """Decorates test(stack, lease_s), which waits out a lease. A healthy worker loses a short lease
    on a busy machine, so a test that raises Stalled is repeated on a new stack, with a long one."""

    def decorate(test):
        def run(stack):
            def attempt(lease_s):
                if lease_s == SHORT_LEASE_S:
                    return test(stack, lease_s)
                for worker in stack.workers:
                    worker.kill()
                if is_shared:
                    finish_abandoned_jobs(stack)
                with new_stack() as another:
                    return test(another, lease_s)

            with_limits(attempt, SHORT_LEASE_S, LONG_LEASE_S)

        return run

    return decorate


def finish_abandoned_jobs(stack):
    stack.bury(*stack.workers)
    stack.model.control(latency_ms=-1)
    drain(stack)
    stack.n_lost = verify.everything(stack, lost=True).n_lost


def lease(seconds):
    return f"--worker.lease_timeout_ms={1000 * seconds}"


def check_leases(*workers):
    """Raises Stalled if a worker has exited as it does without a lease."""
    for worker in workers:
        if worker.child.poll() == os.EX_TEMPFAIL:
            raise Stalled(f"worker {worker.pid} has exited:\n{worker.log()[-3000:]}")


def wait_leased(workers, condition, **options):
    """Like wait_until(), but gives up as soon as one of the workers has lost its lease."""
    return wait_until(lambda: condition() or check_leases(*workers), **options)


def n_inputs(stack, input):
    return stack.sql("SELECT count(*) FROM draftmill.step WHERE input = %s", [input])[0][0]


def n_steps(stack):
    return stack.sql("SELECT count(*) FROM draftmill.step")[0][0]


def ready(*workers):
    """Waits for the workers to start. Until then, a signal or a lost connection may kill them."""
    for worker in workers:
        wait_leased([worker], lambda: events(worker, "worker_ready"), what="worker_ready")
    return list(workers)


def end(*workers):
    """Stops workers with SIGTERM, and asserts a clean exit."""
    for worker in ready(*workers):
        status = worker.terminate()
        check_leases(worker)
        assert status == 0


def all_ended(stack, jobs):
    """Whether each job has its outcome, and every event is published."""
    return (
        n_left(stack) == 0
        and len(ends(stack)) >= len(jobs)
        and {one["id"] for one in jobs} <= set(ends(stack))
    )


def wait_all_ended(stack, jobs, *workers):
    wait_leased(
        workers,
        lambda: all_ended(stack, jobs),
        every_s=BACKING_OFF,
        what=f"the end of {len(jobs)} jobs",
    )


def assert_ends(stack, jobs):
    """Each job must end as if nothing had happened."""
    got = ends(stack)
    others = {
        one["id"]: (got.get(one["id"]), expected_end(one))
        for one in jobs
        if got.get(one["id"]) != expected_end(one)
    }
    assert not others, f"actual and expected outcomes: {others}"


def assert_consistent(stack, jobs, lost):
    """Checks that no job is lost or duplicated, and verifies and returns the audit trail.

    `lost` is the maximum number of model responses that may have been lost since the last call
    with this stack, so that each test has a bound of its own.
    """
    assert_ends(stack, jobs)
    trail = verify.everything(stack, lost=stack.n_lost + lost > 0)
    n_lost, stack.n_lost = trail.n_lost - stack.n_lost, trail.n_lost
    n_intents = sum(sum(verify.intents(trail, one["job_no"])[0].values()) for one in trail.jobs)
    n_requests = stack.model.stats()["requests"] - stack.model.stats()["probes"]
    print(
        f"{n_lost} responses lost, {lost} allowed; {n_requests} requests for"
        f" {n_intents} intents; {n_inputs(stack, 'resumed')} times resumed"
    )
    assert n_lost <= lost and n_requests <= n_intents
    stack.consume("draftmill.jobs")  # asserts that the broker has kept all of it
    return trail


def jobs_of(prefix, *scenarios, **fields):
    return [
        job(f"{prefix}-{number}-{scenario}", scenario, **fields)
        for number, scenario in enumerate(scenarios)
    ]
