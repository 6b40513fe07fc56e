"""patience - timeouts and polling for tests."""

import os
import time
import traceback

# No test step takes this long, even on a busy machine. Use a shorter timeout only to test timing.
PATIENCE_S = int(os.environ.get("PATIENCE_S", 180))
DAY_S = 24 * 3600
TESTS = os.path.dirname(os.path.dirname(__file__))
# For `every_s`: the pauses grow with the wait. It suits a final state that is expensive to query,
# because polling competes for the CPU with the work that it waits for.
BACKING_OFF = object()


def place_of(condition):
    """Returns where `condition` is defined, if that is in a test, and the lines that led to it."""
    places = [(one.filename, one.lineno) for one in reversed(traceback.extract_stack())]
    if code := getattr(condition, "__code__", None):
        places.insert(0, (code.co_filename, code.co_firstlineno))
    return ", ".join(
        f"{os.path.basename(path)}:{line}"
        for path, line in dict.fromkeys(places)
        if path.startswith(TESTS) and path != __file__
    )


def wait_until(condition, timeout_s=PATIENCE_S, every_s=0.05, what=None):
    """Returns the first true result of `condition`. Raises AssertionError on timeout.

    `what` describes the condition. If it is a function, it is called after the timeout."""
    start = time.monotonic()
    end = start + timeout_s
    while True:
        value = condition()
        if value:
            return value
        assert time.monotonic() < end, (
            f"timed out after {timeout_s} s at {place_of(condition)}:"
            f" {what() if callable(what) else what or condition}"
        )
        growing_s = min(0.1 + (time.monotonic() - start) / 5, 1)
        time.sleep(growing_s if every_s is BACKING_OFF else every_s)


class Stalled(AssertionError):
    """A time limit was exceeded, which a busy machine can cause in a correct program too."""


def with_limits(attempt, *limits):
    """Returns attempt(limit) for the first of `limits` with which it does not raise Stalled.

    It suits a test that has to wait out a limit. The first one is short, so that the test is quick,
    and the last one outlasts any stall, so that only a defect fails the test."""
    for limit in limits[:-1]:
        try:
            return attempt(limit)
        except Stalled as error:
            print(f"repeating, because of a stall with the limit {limit}: {error}")
    return attempt(limits[-1])


def avoid_midnight():
    """Waits until 00:01 UTC if the day ends within five minutes. For tests that count by day."""
    left_s = (60 - time.time()) % DAY_S
    if left_s < 6 * 60:
        time.sleep(left_s)
