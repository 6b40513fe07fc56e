"""The day is in the system message, which a worker remembers for the jobs that share it."""

import re

from jobs import drain, job, send


def test_one_worker_gives_jobs_of_two_days_their_own(stack):
    days = {f"day-{i}": 10 + i % 2 for i in range(6)}
    send(stack, *(job(id, "forbidden", submission_day=f"2026-11-{n}") for id, n in days.items()))
    drain(stack)
    calls = stack.sql(
        "SELECT id, role, request FROM draftmill.v_call JOIN draftmill.job USING (job_no)"
        " WHERE starts_with(id, 'day-')"
    )
    assert {(id, role) for id, role, _ in calls} == {
        (id, role) for id in days for role in ("generator", "refiner", "critic")
    }
    for id, role, request in calls:
        lead = "today: " if role == "critic" else "You write on "
        found = re.findall(r"(today: |You write on )November (\d+)", request)
        assert found == [(lead, str(days[id]))]
