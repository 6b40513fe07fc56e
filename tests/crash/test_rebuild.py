"""All workers die during a batch, and the lost queue is rebuilt from the audit trail."""

import psycopg2
import pytest
from crashes import assert_consistent, end, wait_all_ended
from jobs import email_batch, n_left, send
from stack import HELD_MS, wait_until


def test_an_emptied_queue_is_rebuilt_from_the_audit_trail(stack):
    batch = list(email_batch("rebuild"))
    first, rest = batch[:20], batch[20:]
    workers = [stack.start_worker() for _ in range(2)]
    send(stack, *first)
    wait_all_ended(stack, first)
    stack.model.control(latency_ms=HELD_MS)
    send(stack, *rest)
    wait_until(lambda: n_left(stack) == len(rest), what="the remaining jobs in the queue")
    for worker in workers:
        worker.kill()
    before = set(stack.sql("SELECT job_no, kind FROM draftmill.queue"))
    assert len(before) == len(rest)
    stack.sql("DELETE FROM draftmill.queue")
    # The database does not know yet that the workers are dead.
    with pytest.raises(psycopg2.errors.RaiseException):
        stack.sql("SELECT draftmill.requeue()")
    stack.bury(*workers)
    (n_made,) = stack.sql("SELECT draftmill.requeue()")[0]
    assert (
        n_made == len(before)
        and set(stack.sql("SELECT job_no, kind FROM draftmill.queue")) == before
    )
    stack.model.control(latency_ms=10)
    worker = stack.start_worker()
    wait_all_ended(stack, batch)
    end(worker)
    assert n_left(stack) == 0
    assert_consistent(stack, batch, lost=len(batch))
