"""A database connection is cut or delayed at each edge of each Sync, and nothing is lost."""

import pytest
from crashes import assert_consistent, crash_stack, end, jobs_of, n_inputs, wait_all_ended
from jobs import events, send
from stack import wait_until

EDGES = ("before_sync", "after_sync", "before_answer", "after_answer")
LAST_SYNC = 7
CASES = ("clean", "forbidden", "stubborn")


@pytest.fixture(scope="module")
def stack():
    with crash_stack("draftmill-trail") as started:
        yield started


@pytest.fixture(scope="module")
def control_stack():
    with crash_stack("draftmill-control") as started:
        yield started


def run_cases(stack, action, prefix):
    """Runs all cases with one worker. Returns the jobs, and how often the proxy fired."""
    worker = stack.start_worker()
    wait_until(lambda: events(worker, "partition_assigned"))
    done, n_fired = [], 0
    for n in range(1, LAST_SYNC + 1):
        for edge in EDGES:
            batch = jobs_of(f"{prefix}-{edge}-{n}", *CASES)
            stack.proxy.arm(action, edge, n, ms=300)
            send(stack, *batch)
            done += batch
            wait_all_ended(stack, batch)
            stack.proxy.arm("none")
            if stack.proxy.has_fired():
                stack.proxy.wait_fired()
                n_fired += 1
    assert worker.alive
    end(worker)
    return done, n_fired


@pytest.mark.parametrize("action", ["cut", "hold"])
def test_cutting_the_audit_trail_connection_loses_nothing(stack, action):
    jobs, n_fired = run_cases(stack, action, action)
    assert n_fired >= len(EDGES) * LAST_SYNC // 2
    assert_consistent(stack, jobs, lost=0)
    assert n_inputs(stack, "resumed") == 0


@pytest.mark.parametrize("edge", EDGES)
def test_startup_survives_cuts_of_the_control_connection(control_stack, edge):
    """Each of the first queries is cut once: registration, job numbers, offsets, orphans."""
    stack = control_stack
    for n in range(1, 7):
        stack.proxy.arm("cut", edge, n)
        worker = stack.start_worker()
        stack.proxy.wait_fired()
        end(worker)
    worker, batch = stack.start_worker(), jobs_of(f"control-{edge}", *CASES)
    send(stack, *batch)
    wait_all_ended(stack, batch)
    end(worker)
    assert_consistent(stack, batch, lost=0)
