"""A pytest plugin through which tests/run follows a session.

It writes one JSON array per line to the descriptor that --events-fd names:

    ["started", TEST]   ["passed", TEST]
    ["failed", TEST, DETAILS]   ["skipped", TEST, REASON]   ["ended", TEST]
    ["spent", TEST, SECONDS, CPU_SECONDS]

The CPU time is that of pytest and of the processes that it has waited for, so it omits PostgreSQL.
"""

import gc
import json
import os

import pytest

_cpu_s = None  # when the last phase of a test ended


def _take_cpu_s():
    global _cpu_s
    before, _cpu_s = _cpu_s, sum(os.times()[:4])
    return _cpu_s - (before or _cpu_s)


def pytest_collection_finish():
    gc.freeze()  # Otherwise each full garbage collection visits the objects of all collected tests.
    _take_cpu_s()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport():
    (yield).get_result().cpu_s = _take_cpu_s()


def pytest_addoption(parser):
    parser.addoption("--events-fd", type=int, help="report each test to this file descriptor")


def pytest_configure(config):
    fd = config.getoption("events_fd")
    if fd is not None and not hasattr(config, "workerinput"):  # xdist forwards its workers' reports
        config.pluginmanager.register(Reporter(os.fdopen(fd, "w", buffering=1)))


class Reporter:
    def __init__(self, events):
        self.events = events
        self.not_passed = set()

    def send(self, *event):
        print(json.dumps(event), file=self.events)

    def send_problem(self, report):
        self.not_passed.add(report.nodeid)
        if report.failed:
            captured = (f"--- {title}\n{text}" for title, text in report.sections)
            self.send("failed", report.nodeid, "\n".join([report.longreprtext, *captured]))
        else:
            reason = report.wasxfail if hasattr(report, "wasxfail") else report.longrepr[2]
            self.send("skipped", report.nodeid, reason.removeprefix("Skipped: "))

    def pytest_collectreport(self, report):
        if not report.passed and report.nodeid not in self.not_passed:
            self.send_problem(report)

    def pytest_runtest_logstart(self, nodeid):
        self.send("started", nodeid)

    def pytest_runtest_logreport(self, report):
        self.send("spent", report.nodeid, report.duration, getattr(report, "cpu_s", 0))
        if not report.passed:
            self.send_problem(report)
        if report.when not in ("setup", "call"):  # the teardown, or the crash of a worker
            if report.nodeid not in self.not_passed:
                self.send("passed", report.nodeid)
            self.send("ended", report.nodeid)
