"""One stack per module."""
import pytest
from crashes import crash_stack
from golden import pytest_runtest_call  # noqa: F401 - a hook


@pytest.fixture(scope="module")
def stack():
    with crash_stack() as started:
        yield started
