"""What workers log, and what waiting commands do, while PostgreSQL is unavailable."""

import collections
import contextlib
import json
import time

import pytest
from crashes import crash_stack, end, ready, wait_all_ended
from jobs import events, job, send
from patience import Stalled, with_limits
from stack import DRAFTMILL, HELD_MS, Process, wait_until

SUBMIT = ["submit", "--profile=customer-letter", "--batch=may"]


@pytest.fixture
def stack():
    with crash_stack() as started:
        yield started


@contextlib.contextmanager
def stopped(stack):
    stack.stop_pg()
    yield
    stack.start_pg()


@contextlib.contextmanager
def silent(stack):
    stack.proxy.sigstop()
    yield
    stack.proxy.sigcont()


@contextlib.contextmanager
def read_only(stack):
    def switch(value):
        stack.sql(f"ALTER SYSTEM SET default_transaction_read_only = {value}")
        stack.sql("SELECT pg_reload_conf()")
        wait_until(lambda: stack.sql("SHOW transaction_read_only") == [(value,)])

    switch("on")
    yield
    switch("off")


@pytest.mark.parametrize("outage", [stopped, silent, read_only])
def test_a_worker_logs_each_warning_once(stack, outage):
    stack.start_proxy()
    stack.model.control(latency_ms=HELD_MS)
    (worker,) = ready(stack.start_worker())
    send(stack, job("first"))
    wait_until(lambda: stack.model.stats()["in_flight"])
    n_before = len(events(worker, "commits_stalled"))
    with outage(stack):
        stack.model.control(latency_ms=5)
        if outage is stopped:  # /readyz then says "not connected"
            wait_until(lambda: events(worker, "trail_down"))
        else:
            line, *_ = wait_until(lambda: events(worker, "commits_stalled")[n_before:])
            assert ("read-only" if outage is read_only else "timeout") in line["reason"]
        time.sleep(2)  # for several retries
        warnings = collections.Counter(
            json.dumps(line | {"at": None})
            for line in events(worker)
            if line["level"] == "warn" and line["event"].startswith(("coordinator", "trail"))
        )
        assert set(warnings.values()) == {1}, warnings
    wait_all_ended(stack, [job("first")], worker)
    end(worker)


def start_command(stack, *words, speedup):
    env = stack.environment(TEST_SPEEDUP=str(speedup))
    return stack._own(Process([DRAFTMILL, *words], f"{stack.folder}/{words[0]}.log", env=env))


def start_waiting(stack, tmp_path):
    path = tmp_path / "jobs.jsonl"
    path.write_text(json.dumps(job("first")))
    submit = start_command(stack, *SUBMIT, "--wait", str(path), speedup=100)
    wait_until(lambda: "`draftmill worker`" in submit.log(), what=submit.log)
    return submit


def test_a_wait_goes_on_soon_after_a_stall(stack, tmp_path):
    proxy = stack.start_proxy("draftmill-submit")
    start_waiting(stack, tmp_path)

    def attempt(stall_s):
        proxy.arm("hold", "after_sync", ms=1000 * stall_s)
        proxy.wait_fired()
        began, n_queries = time.monotonic(), proxy.count()
        wait_until(lambda: proxy.count() > n_queries)
        # A rest in proportion to the stalled query would make this ratio 5.
        if (ratio := (time.monotonic() - began) / stall_s) >= 4:
            raise Stalled(f"the next query came after {ratio:.1f} times the stall")

    with_limits(attempt, 5, 30)


def test_a_wait_says_that_the_database_is_read_only(stack, tmp_path):
    submit = start_waiting(stack, tmp_path)
    with read_only(stack):
        wait_until(lambda: "read-only" in submit.log(), what=submit.log)


def test_a_wait_gives_workers_time_to_return_after_an_outage(stack):
    proxy = stack.start_proxy("draftmill")
    (worker,) = ready(stack.start_worker())
    stack.freeze(worker)
    stack.draftmill(*SUBMIT, "-", input=json.dumps(job("first")))
    rerun = start_command(stack, "rerun", "--batch=may", speedup=1)
    wait_until(lambda: "submitted jobs stored" in rerun.log(), what=rerun.log)
    proxy.arm("cut", "after_sync")
    proxy.wait_fired()
    stack.sql("UPDATE draftmill.worker_lease SET lease_until = now()")
    n_queries = proxy.count()
    wait_until(lambda: proxy.count() > n_queries + 4 or not rerun.alive)
    assert rerun.alive, rerun.log()
    worker.kill()
