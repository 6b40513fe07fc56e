"""The nightly run as a DAG for Airflow 3.3.

The Airflow worker needs the draftmill package, psql, and the variables in /etc/draftmill/operator.
"""
import os
import subprocess
from datetime import datetime, timedelta

from airflow.sdk import dag, task
from airflow.sdk.exceptions import AirflowFailException

COMMAND = [
    "/usr/share/draftmill/config/recipes/nightly",
    "customer-email",
    "/etc/draftmill/renewals.sql",
    "--budget",
    "50",
    "--timeout",
    "3600",
]


@dag(schedule="30 2 * * *", start_date=datetime(2026, 1, 1), catchup=False, max_active_runs=1)
def draftmill_renewals():
    @task(retries=5, retry_delay=timedelta(minutes=10))
    def submit():
        status = subprocess.run(COMMAND).returncode
        if status == os.EX_TEMPFAIL:
            raise RuntimeError("temporary failure; Airflow will retry this task")
        if status != os.EX_OK:
            raise AirflowFailException(f"exit status {status}; retrying will not help")

    submit()


draftmill_renewals()
