"""Each test module gets one stack: a migrated database, a broker and a simulated model."""
import pytest
from golden import pytest_runtest_call  # noqa: F401 - a hook
from jobs import QUICK_GROUP, QUICK_MODEL
from shell import Shell
from stack import Stack


@pytest.fixture(scope="module")
def stack():
    with Stack() as started:
        started.settings.update(QUICK_GROUP, DRAFTMILL_WORKER_STATE_DIR=f"{started.folder}/state")
        started.create_database()
        started.start_broker()
        started.start_model(**QUICK_MODEL)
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
