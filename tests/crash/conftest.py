"""One stack per module."""
import pytest
from crashes import crash_stack


@pytest.fixture(scope="module")
def stack():
    with crash_stack() as started:
        yield started
