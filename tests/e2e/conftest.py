"""Each test module gets one stack: a migrated database, a broker and a simulated model."""

import re

import pytest
from golden import pytest_make_collect_report, pytest_runtest_makereport  # noqa: F401 - hooks
from jobs import started_stack
from shell import Shell
from stack import Stack

# A file gets new sessions if it counts or ends them, reads their statistics, changes what applies
# at login, or runs commands in a shell or a service, which may do any of that.
NEEDS_NEW_SESSIONS = re.compile(
    r"usename|pg_terminate|pg_cancel|pg_stat_(?!activity)|close_idle|\bPG[A-Z]{4}|\boptions=['-]"
    r"|(?i:\b(alter|create|drop|on) (role|user|database|system)\b|\bshell\b|systemd)"
)
WORKER_SUBJECTS = ("loop", "providers", "sources", "typed", "worker")  # folders


@pytest.fixture(scope="module", autouse=True)
def sanitized_workers(request):
    """Keeps the sanitizers for the workers that are the subject of a test. Elsewhere a worker only
    finishes ordinary jobs, which the regular build does in a third of the CPU time."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("stack.SANITIZES_WORKERS", request.path.parent.name in WORKER_SUBJECTS)
        yield


@pytest.fixture(scope="module", autouse=True)
def reused_sessions(request):
    """Lets draftmill's processes take over each other's database sessions, which halves the CPU
    time of PostgreSQL."""
    needs_new = NEEDS_NEW_SESSIONS.search(request.path.read_text())
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("stack.REUSES_SESSIONS", not needs_new)
        yield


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
