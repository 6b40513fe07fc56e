"""Retry waits grow as documented. The worker's waits are sped up."""

import email.utils

import pytest
from jobs import job, send, wait_ended

PASSED = ("passed", "no_issues")
SPEEDUP = 8


@pytest.fixture(scope="module", autouse=True)
def worker(stack):
    return stack.start_worker(env={"TEST_SPEEDUP": str(SPEEDUP)})


def failures(stack, id, columns):
    return stack.sql(
        f"SELECT {columns} FROM draftmill.attempt JOIN draftmill.job USING (job_no) "
        "WHERE id = %s AND http_status > 0 ORDER BY call_no, attempt_no",
        [id],
    )


@pytest.mark.parametrize(
    "header",
    [None, "0", "-1", email.utils.formatdate(1e9, usegmt=True)],
    ids=["absent", "zero", "negative", "past"],
)
def test_a_useless_retry_after_is_ignored(stack, header):
    """The worker's own backoff is 0.25 to 0.5 s, and it doubles with each failure."""
    id = f"useless {header}"
    stack.model.control("429", count=5, retry_after=header)
    send(stack, job(id))
    assert wait_ended(stack, id) == {id: PASSED}
    at = [at for at, in failures(stack, id, "extract(epoch FROM attempt.at)::float")]
    assert len(at) == 5
    for n, (sooner, later) in enumerate(zip(at, at[1:])):
        assert (later - sooner) * SPEEDUP > 0.2 * 2**n
