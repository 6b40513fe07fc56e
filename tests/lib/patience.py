"""patience - how long tests wait for what has to come."""
import time

# Only what never comes takes so long, however busy the machine is. Who gives less tests a time.
PATIENCE_S = 180


def wait_until(condition, timeout_s=PATIENCE_S, every_s=0.05, what=None):
    """Returns the first true result of `condition`. Raises AssertionError when time is up."""
    end = time.monotonic() + timeout_s
    while True:
        value = condition()
        if value:
            return value
        assert time.monotonic() < end, f"not within {timeout_s} s: {what or condition}"
        time.sleep(every_s)
