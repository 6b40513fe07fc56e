"""patience - timeouts and polling for tests."""
import time

# No test step takes this long, even on a busy machine. Use a shorter timeout only to test timing.
PATIENCE_S = 180
DAY_S = 24 * 3600


def wait_until(condition, timeout_s=PATIENCE_S, every_s=0.05, what=None):
    """Returns the first true result of `condition`. Raises AssertionError on timeout.

    `what` describes the condition. If it is a function, it is called after the timeout."""
    end = time.monotonic() + timeout_s
    while True:
        value = condition()
        if value:
            return value
        assert (
            time.monotonic() < end
        ), f"timed out after {timeout_s} s: {what() if callable(what) else what or condition}"
        time.sleep(every_s)


def avoid_midnight():
    """Waits until 00:01 UTC if the day ends within five minutes. For tests that count by day."""
    left_s = (60 - time.time()) % DAY_S
    if left_s < 6 * 60:
        time.sleep(left_s)
