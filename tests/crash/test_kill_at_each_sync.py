"""A worker is killed before and after each Sync of its audit trail connection, and each reply."""

import concurrent.futures
import contextlib

import pytest
from crashes import (
    all_ended,
    assert_consistent,
    crash_stack,
    end,
    jobs_of,
    n_inputs,
    wait_all_ended,
)
from jobs import events, send
from stack import wait_until

# A kill at "before_answer" leaves what one at "after_sync" does: a commit that the worker
# never saw.
EDGES = ("before_sync", "after_sync", "after_answer")
LAST_SYNC = 12
CASES = ("clean", "forbidden", "stubborn")
N_LANES = 3
N_BATCHES = 5


def joined(worker):
    return events(worker, "partition_assigned")


class Lane:
    """Runs cases in turn on one stack. The worker that finishes a case is killed in the next."""

    def __init__(self, number, stack):
        self.number, self.stack, self.jobs, self.n_fired = number, stack, [], 0
        self.worker = stack.start_worker()

    def run(self, edge, n):
        """On a busy machine one Sync covers more writes, so reaching the n-th may need more
        jobs."""
        stack = self.stack
        wait_until(lambda: joined(self.worker), every_s=0.1, what="partitions")
        stack.proxy.arm("kill", edge, n, self.worker.pid)
        batch = []
        for attempt in range(N_BATCHES):
            more = jobs_of(f"{edge}-{n}-{attempt}", *CASES)
            send(stack, *more)
            batch += more
            wait_until(
                lambda: stack.proxy.has_fired() or all_ended(stack, batch),
                every_s=0.02,
                what=f"{edge} {n}",
            )
            if stack.proxy.has_fired():
                break
        assert stack.proxy.has_fired(), f"{edge} {n}: no such Sync in {len(batch)} jobs"
        stack.proxy.wait_fired()
        assert self.worker.wait() == -9
        stack.bury(self.worker)
        self.n_fired += 1
        self.worker = stack.start_worker()
        stack.proxy.arm("none")
        wait_all_ended(stack, batch)
        self.jobs += batch

    def run_all(self, cases):
        for edge, n in cases:
            self.run(edge, n)
        end(self.worker)
        assert_consistent(self.stack, self.jobs, lost=len(CASES) * len(cases))


@pytest.fixture(scope="module")
def lanes():
    with contextlib.ExitStack() as opened:
        stacks = [opened.enter_context(crash_stack("draftmill-trail")) for _ in range(N_LANES)]
        yield [Lane(number, stack) for number, stack in enumerate(stacks)]


def test_a_kill_at_each_edge_of_each_sync(lanes):
    cases = [(edge, n) for n in range(1, LAST_SYNC + 1) for edge in EDGES]
    shares = [cases[number::N_LANES] for number in range(N_LANES)]
    with concurrent.futures.ThreadPoolExecutor(N_LANES) as threads:
        list(threads.map(Lane.run_all, lanes, shares))
    n_fired = sum(lane.n_fired for lane in lanes)
    n_resumed = sum(n_inputs(lane.stack, "resumed") for lane in lanes)
    print(f"{n_fired} of {len(cases)} kills fired, {n_resumed} times resumed")
    assert n_fired == len(cases)
    assert n_resumed >= n_fired // 2
