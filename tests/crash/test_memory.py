"""A worker holds fewer jobs when they are large, whether they come from Kafka or from a dead worker."""
import re
import time

from crashes import crash_stack
from jobs import ends, events, job, send
from stack import BUILD, HELD_MS, ROOT, TOPICS, wait_until

N_JOBS = 360
MIB = 1 << 20


def peak_bytes(worker):
    with open(f"/proc/{worker.pid}/status") as status:
        return int(re.search(r"VmHWM:\s+(\d+) kB", status.read())[1]) << 10


def settled(count):
    """Its value, once that is not 0 and has stood still for two seconds."""
    def stands_still():
        before = count()
        time.sleep(2)
        return before == count() and before

    return wait_until(stands_still)


def test_jobs_of_a_megabyte(monkeypatch):
    monkeypatch.setattr("stack.DRAFTMILL", f"{BUILD}/draftmill")  # The sanitizers keep freed memory.
    # The mock broker keeps 5 MiB of a partition.
    monkeypatch.setitem(TOPICS, "draftmill.jobs", N_JOBS // 4)
    with crash_stack() as stack:
        def n_stored():
            return stack.sql("SELECT count(*) FROM draftmill.job")[0][0]

        task = "Confirm the change of plan. " * 35000
        for partition in range(N_JOBS // 4):
            send(stack, *(job(f"large-{partition}-{i}", task=task) for i in range(4)), partition=partition)
        stack.model.control(latency_ms=HELD_MS)
        first = stack.start_worker()
        n_first = settled(n_stored)
        assert n_first < N_JOBS / 3 and peak_bytes(first) < 512 * MIB
        second = stack.start_worker()
        wait_until(lambda: n_stored() > N_JOBS / 2, what="more jobs than one worker holds")
        first.kill()
        second.kill()
        stack.bury(first, second)

        heir = stack.start_worker()
        assert settled(lambda: len(events(heir, "job_taken_over"))) < N_JOBS / 2
        stack.model.control("filter", latency_ms=1)
        wait_until(lambda: len(ends(stack)) == N_JOBS, every_s=0.5, what="the end of all jobs")
        print(f"{n_first} jobs at once, peak {peak_bytes(heir) // MIB} MiB")
        with open(f"{ROOT}/config/systemd/draftmill.service") as unit:
            limit = int(re.search(r"^MemoryMax=(\d+)M", unit.read(), re.M)[1]) * MIB
        assert peak_bytes(heir) < limit / 2
