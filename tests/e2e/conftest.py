"""Each test module gets one stack: a migrated database, a broker and a simulated model."""

import pytest
from golden import pytest_make_collect_report, pytest_runtest_makereport  # noqa: F401 - hooks
from jobs import started_stack
from shell import Shell
from stack import Stack


@pytest.fixture(scope="module")
def sanitized_commands():
    """For a file that gives hostile input to commands, to draining workers or to the web UI."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("stack.SANITIZES_COMMANDS", True)
        yield


@pytest.fixture(scope="module")
def stack():
    with started_stack() as started:
        yield started


@pytest.fixture
def own_stack():
    """A stack for one test, which needs an empty database or leaves a damaged one."""
    with started_stack() as started:
        yield started


@pytest.fixture(scope="module")
def shell(stack):
    with Shell(stack) as started:
        yield started


@pytest.fixture(scope="module")
def alone():
    """A stack without any server, for commands that need none."""
    with Stack() as nothing:
        yield nothing
