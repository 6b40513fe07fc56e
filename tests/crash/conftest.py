"""One stack per module."""

import pytest
from crashes import crash_stack
from golden import pytest_make_collect_report, pytest_runtest_makereport  # noqa: F401 - hooks


@pytest.fixture(scope="module")
def stack():
    with crash_stack() as started:
        yield started
