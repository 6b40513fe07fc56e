"""SIGKILL at random times during a batch, for one worker or for all at once."""

import time

import pytest
from crashes import assert_consistent, end, wait_all_ended
from jobs import email_batch, ends, send
from seeds import seeded
from stack import HELD_MS, wait_until

IN_FLIGHT = 24  # of all workers together
N_HIT = 3  # minimum number of jobs that must be resumed
LATENCY_MS = 600
MOMENTS = ["busy"] * 4 + ["any time"] * 2  # at each, one worker is killed or all of them


def start(stack, n_workers):
    return stack.start_worker("--worker.max_in_flight", str(IN_FLIGHT // n_workers))


def kill_some(stack, workers, random):
    """Kills one worker or all, and replaces them. Returns how many it killed.

    Half of the time, the workers get SIGSTOP first, so that the model responds to all calls in
    flight and no response is read.
    """
    victims = list(workers) if random.random() < 0.4 else [random.choice(workers)]
    if random.random() < 0.5:
        for victim in victims:
            victim.sigstop()
        time.sleep(LATENCY_MS / 1000)
    replace(stack, workers, victims)
    return len(victims)


def replace(stack, workers, victims):
    for victim in victims:
        victim.kill()
    stack.bury(*victims)
    for victim in victims:
        workers[workers.index(victim)] = start(stack, len(workers))


class Work:
    """A batch that outlasts the kills, however long these take."""

    def __init__(self, stack, prefix):
        self.stack, self.prefix, self.batch, self.n_sent = stack, prefix, [], 0

    def top_up(self):
        if len(self.batch) - len(ends(self.stack, self.prefix)) < 3 * IN_FLIGHT:
            more = list(email_batch(f"{self.prefix}-{self.n_sent}"))
            send(self.stack, *more)
            self.batch += more
            self.n_sent += 1

    def wait(self, random):
        """Waits for a random moment at which calls are in flight."""
        working = False
        while not working:
            self.top_up()
            wait_until(lambda: self.stack.model.stats()["in_flight"], what="work")
            time.sleep(random.uniform(0, 0.8))
            working = self.stack.model.stats()["in_flight"]


# With one worker, this is a costly variant.
@pytest.mark.parametrize("n_workers", [pytest.param(1, marks=pytest.mark.weekly), 2])
def test_kills_lose_nothing_and_pay_for_nothing_twice(stack, n_workers):
    random, work = seeded(), Work(stack, f"kill{n_workers}")
    stack.model.control(latency_ms=LATENCY_MS)
    work.top_up()
    workers, n_killed = [start(stack, n_workers) for _ in range(n_workers)], 0
    for moment in random.sample(MOMENTS, len(MOMENTS)):
        if moment == "busy":
            work.wait(random)
        else:  # while they start, register, join or already work
            time.sleep(random.uniform(0, 3))
        n_killed += kill_some(stack, workers, random)
    # The earlier kills may all have hit idle workers. The last one must hit calls in flight.
    stack.model.control(latency_ms=HELD_MS)
    work.top_up()
    wait_until(lambda: stack.model.stats()["in_flight"] >= N_HIT, what="work for the last kill")
    replace(stack, workers, list(workers))
    stack.model.control(latency_ms=20)
    wait_all_ended(stack, work.batch)
    end(*workers)
    print(f"{n_killed} killed, then all")
    trail = assert_consistent(stack, work.batch, lost=n_workers * (len(MOMENTS) + 1) * IN_FLIGHT)
    mine = {one["job_no"] for one in trail.jobs if one["id"].startswith(f"kill{n_workers}")}
    assert (
        len(
            {
                step["job_no"]
                for no in mine
                for step in trail.steps[no]
                if step["input"] == "resumed"
            }
        )
        >= N_HIT
    )
