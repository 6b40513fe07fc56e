"""One stack per module, with a real broker."""

import contextlib

import pytest
from jobs import QUICK_GROUP, QUICK_MODEL
from stack import KAFKA, Stack


@contextlib.contextmanager
def kafka_stack():
    with Stack() as started:
        started.settings.update(QUICK_GROUP)
        started.create_database()
        started.start_broker(version=KAFKA or "4.4.0")
        started.start_model(**QUICK_MODEL)
        yield started


@pytest.fixture(scope="module")
def stack():
    with kafka_stack() as started:
        yield started


@pytest.fixture
def own_stack():
    """A stack for one test, which needs empty topics or changes the settings."""
    with kafka_stack() as started:
        yield started
