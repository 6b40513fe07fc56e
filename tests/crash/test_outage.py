"""The database, the model, the broker or another worker fails during a batch and recovers."""

import time

import pytest
from crashes import (
    assert_consistent,
    crash_stack,
    end,
    lease,
    n_inputs,
    ready,
    wait_all_ended,
    wait_leased,
    with_short_lease,
)
from jobs import email_batch, events, send
from stack import HELD_MS, wait_until


@pytest.fixture(scope="module")
def stack():
    with crash_stack() as started:
        yield started


@pytest.fixture
def batch(stack, request):
    yield held_batch(stack, request.node.name.replace("_", "-")[5:])
    stack.model.control(latency_ms=-1)


def held_batch(stack, name):
    """Sends a batch whose first calls are held until wait_until_busy()."""
    stack.model.control(latency_ms=HELD_MS)
    batch = list(email_batch(name))
    send(stack, *batch)
    return batch


def wait_until_busy(stack, *workers):
    """Waits until many calls are in flight, and then makes each call take 1.5 s."""
    wait_leased(workers, lambda: stack.model.stats()["in_flight"] > 20, what="calls in flight")
    stack.model.control(latency_ms=1500)


def end_connections(stack):
    """Terminates the database connections of all workers. Returns their number."""
    return stack.sql(
        "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE usename ="
        " 'draftmill_worker'"
    )[0][0]


def n_requests(stack):
    return stack.model.stats()["requests"]


def test_all_connections_drop_every_two_seconds(stack, batch):
    workers = ready(*(stack.start_worker() for _ in range(2)))
    wait_until_busy(stack)
    for _ in range(5):
        wait_until(lambda: end_connections(stack), what="connections that are back")
        time.sleep(2)
    stack.model.control(latency_ms=20)
    wait_all_ended(stack, batch)
    end(*workers)
    assert_consistent(stack, batch, lost=0)


def test_a_peer_joins_and_leaves_every_four_seconds(stack, batch):
    worker = stack.start_worker()
    wait_until_busy(stack)
    for _ in range(4):
        peer = stack.start_worker()
        time.sleep(4)
        end(peer)
    stack.model.control(latency_ms=20)
    wait_all_ended(stack, batch)
    end(worker)
    assert_consistent(stack, batch, lost=0)


def test_the_broker_hangs_for_eight_seconds(stack, batch):
    """The broker hangs while a worker joins, so the request for committed offsets is slow."""
    workers = [stack.start_worker()]
    wait_until_busy(stack)
    workers += ready(stack.start_worker())
    time.sleep(1)
    stack.broker.sigstop()
    time.sleep(8)
    stack.broker.sigcont()
    stack.model.control(latency_ms=20)
    wait_all_ended(stack, batch)
    end(*workers)
    assert_consistent(stack, batch, lost=0)


@with_short_lease(is_shared=True)
def test_the_database_is_down_for_longer_than_a_lease(stack, lease_s):
    batch, resumed = held_batch(stack, "database-down"), n_inputs(stack, "resumed")
    workers = ready(*(stack.start_worker(lease(lease_s)) for _ in range(2)))
    wait_until_busy(stack, *workers)
    stack.stop_pg("immediate")
    try:
        wait_leased(workers, lambda: all(events(one, "coordinator_down") for one in workers))
        wait_until(lambda: not stack.model.stats()["in_flight"], what="the end of the calls")
        requests = n_requests(stack)
        time.sleep(lease_s + 2)
        assert n_requests(stack) == requests  # none is sent while its response cannot be stored
    finally:
        stack.start_pg()
    stack.model.control(latency_ms=20)
    wait_all_ended(stack, batch, *workers)
    end(*workers)  # they outlast the outage, so they keep their jobs
    assert n_inputs(stack, "resumed") == resumed
    assert_consistent(stack, batch, lost=0)


def test_the_model_is_killed_and_restarted(stack, batch):
    worker = stack.start_worker()
    wait_until_busy(stack)
    port, lost = stack.model.port, stack.model.stats()["in_flight"]
    stack.model.kill()
    wait_until(lambda: events(worker, "probe"), what="a probe of the model")
    stack.start_model(generator_ms=5, critic_ms=3, refiner_ms=4, port=port)
    wait_all_ended(stack, batch)
    end(worker)
    assert_consistent(stack, batch, lost=lost + len(batch))


def test_a_worker_with_parked_jobs_is_killed_while_the_model_is_down(stack, batch):
    """The worker is killed while it parks its jobs. Its successor parks the rest."""
    before = stack.model.stats()["answers"]
    stack.model.control("503", latency_ms=5)
    first = stack.start_worker()
    wait_until(lambda: events(first, "model_unavailable"), every_s=0.005)
    first.kill()
    stack.bury(first)
    successor = stack.start_worker()
    wait_until(lambda: events(successor, "model_unavailable"))
    assert stack.model.stats()["answers"] == before
    stack.model.control("none", latency_ms=5)
    wait_all_ended(stack, batch)
    end(successor)
    assert_consistent(stack, batch, lost=len(batch))
