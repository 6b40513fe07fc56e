"""A worker that takes over jobs is killed at the edges of each Sync of its control connection."""

import concurrent.futures
import contextlib

import pytest
from crashes import assert_consistent, crash_stack, end, jobs_of, wait_all_ended
from jobs import events, send
from stack import HELD_MS, TOPICS, wait_until

# Before the Sync nothing is committed. After it, the worker has not yet learned of the commit.
EDGES = ("before_sync", "after_sync")
SYNCS = range(6, 18)  # earlier Syncs belong to registration; see test_cut_connection.py
N_LANES = 4
CASES = ("clean", "forbidden", "stubborn")


def has_all_partitions(worker):
    """A real broker may leave some with a killed member until its session ends."""
    return (
        len({line["partition"] for line in events(worker, "partition_assigned")})
        == TOPICS["draftmill.jobs"]
    )


def run_lane(stack, cases):
    """The worker that finishes the jobs of one case is killed with those of the next."""
    done, worker = [], stack.start_worker()
    for edge, n in cases:
        batch = jobs_of(f"{edge}-{n}", *CASES)
        wait_until(lambda: has_all_partitions(worker), what="partitions")
        stack.model.control(latency_ms=HELD_MS)
        send(stack, *batch)
        wait_until(
            lambda: stack.model.stats()["in_flight"] == len(batch), what="all calls in flight"
        )
        worker.kill()
        stack.bury(worker)
        stack.model.control(latency_ms=300)
        successor = stack.start_worker()
        stack.proxy.arm("kill", edge, n, successor.pid)
        stack.proxy.wait_fired()
        assert successor.wait() == -9
        stack.bury(successor)
        worker = stack.start_worker()
        wait_all_ended(stack, batch)
        done += batch
    end(worker)
    assert_consistent(stack, done, lost=2 * len(done))


@pytest.fixture(scope="module")
def stacks():
    with contextlib.ExitStack() as opened:
        yield [opened.enter_context(crash_stack("draftmill-control")) for _ in range(N_LANES)]


def test_a_kill_at_each_edge_of_a_takeover(stacks):
    cases = [(edge, n) for n in SYNCS for edge in EDGES]
    with concurrent.futures.ThreadPoolExecutor(N_LANES) as threads:
        list(threads.map(run_lane, stacks, [cases[lane::N_LANES] for lane in range(N_LANES)]))
