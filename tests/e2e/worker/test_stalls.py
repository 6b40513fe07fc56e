"""A job that stalls workers becomes poison, and a worker that is frozen blames no job."""

import os
import pathlib
import signal
import time

import pytest
import verify
from jobs import drain, ends, events, job, send
from stack import DRAFTMILL, wait_until

FOREVER_MS = 10**9
SHORT_LEASE_MS = 2000
EX_TEMPFAIL = 75

pytestmark = pytest.mark.skipif(
    os.path.exists(DRAFTMILL)
    and b"DRAFTMILL_FAILPOINT" not in pathlib.Path(DRAFTMILL).read_bytes(),
    reason=f"{DRAFTMILL} has no failpoints",
)


def start(stack, id, action, *words):
    """Starts a worker that does `action` when it parses a response for the job `id`."""
    return stack.start_worker(
        *words, env={"DRAFTMILL_FAILPOINT": f"response:{id}", "TEST_FAILPOINT_ACTION": str(action)}
    )


def crashes(stack, id):
    return stack.sql(
        (
            "SELECT count(*) FROM draftmill.crash JOIN draftmill.job ON target = job_no::text WHERE"
            " id = %s"
        ),
        [id],
    )[0][0]


def stat(worker):
    """The fields of the main thread in proc(5), from its state on."""
    return (
        pathlib.Path(f"/proc/{worker.pid}/task/{worker.pid}/stat")
        .read_text()
        .rpartition(")")[2]
        .split()
    )


def send_and_wait_for_stall(stack, worker, id):
    def cpu_s():
        return sum(map(int, stat(worker)[11:13])) / os.sysconf("SC_CLK_TCK")

    send(stack, job(f"warm-up-{len(stack.workers)}"))
    wait_until(lambda: events(worker, "job_ended"))
    before = cpu_s()
    send(stack, job(id))
    wait_until(lambda: cpu_s() > before + 0.8, what="the stall")


def end(stack, worker):
    worker.kill()
    stack.bury(*stack.workers)


def test_a_stall_that_ends_before_the_worker_learns_that_it_is_fenced(stack):
    worker = start(stack, "fenced", 2000)
    send_and_wait_for_stall(stack, worker, "fenced")
    stack.bury(worker)
    wait_until(lambda: crashes(stack, "fenced") == 1)
    assert events(worker, "fenced") and events(worker, "stall_found")
    end(stack, worker)
    drain(stack)


def test_a_stall_that_the_watchdog_ends(stack):
    worker = start(stack, "aborted", FOREVER_MS)
    send_and_wait_for_stall(stack, worker, "aborted")
    worker.send(signal.SIGABRT)
    worker.wait()
    stack.bury(worker)
    drain(stack)
    assert crashes(stack, "aborted") == 1


def test_a_stall_is_forgotten_once_the_lease_is_renewed(stack):
    worker = stack.start_worker(
        env={"DRAFTMILL_FAILPOINT": "parse:excused", "TEST_FAILPOINT_ACTION": "700"}
    )
    before = stack.sql("SELECT count(*) FROM draftmill.crash")
    send(stack, job("excused"))
    wait_until(lambda: ends(stack, "excused"))
    leases = set()  # The worker has seen a renewal when it sends the next one.
    wait_until(
        lambda: leases.update(stack.sql("SELECT max(lease_until) FROM draftmill.worker_lease"))
        or len(leases) > 2
    )
    stack.bury(worker)
    assert worker.wait() == EX_TEMPFAIL
    drain(stack)
    assert stack.sql("SELECT count(*) FROM draftmill.crash") == before


def test_a_job_that_stalls_forever_becomes_poison_without_a_shared_state_directory(stack):
    def is_poison():
        nonlocal worker
        if not worker or not worker.alive:  # On a busy machine, a short lease can be lost anyway.
            worker = start(
                stack,
                "forever",
                FOREVER_MS,
                f"--worker.lease_timeout_ms={SHORT_LEASE_MS}",
                f"--worker.state_dir={stack.folder}/container-{len(stack.workers)}",
            )
        return ends(stack, "forever")

    worker = None
    send(stack, job("forever"), job("bystander"))
    assert wait_until(is_poison) == {"forever": ("failed", "poison")}
    end(stack, worker)
    drain(stack)
    assert (crashes(stack, "forever"), crashes(stack, "bystander")) == (3, 0)
    verify.everything(stack, lost=True)


def test_a_worker_that_is_frozen_within_a_step_blames_no_job(stack):
    def is_frozen():
        nonlocal worker
        if not worker or not worker.alive:
            worker = start(stack, "frozen", "stop", f"--worker.lease_timeout_ms={SHORT_LEASE_MS}")
        return stat(worker)[0] == "T"

    worker = None
    send(stack, job("frozen"))
    wait_until(is_frozen)
    time.sleep(SHORT_LEASE_MS / 1000)
    worker.sigcont()
    assert worker.wait() == EX_TEMPFAIL
    end(stack, worker)
    drain(stack)
    assert (crashes(stack, "frozen"), ends(stack, "frozen")) == (
        0,
        {"frozen": ("passed", "no_issues")},
    )
