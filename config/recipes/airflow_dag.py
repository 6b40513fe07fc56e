"""The nightly run as a DAG for Airflow 3.3.

Copy this file into your DAGs folder.
The Airflow worker needs the draftmill package, psql, and the variables in /etc/draftmill/operator.
Retries and backfills run as of their logical date. That is the scheduled time, unless you have set
create_cron_data_intervals, which makes it the day before.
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
    def submit(dag_run=None):
        scheduled = dag_run.logical_date or dag_run.run_after  # a manual run may have no date
        status = subprocess.run([*COMMAND, "--today", scheduled.isoformat()]).returncode
        if status == os.EX_TEMPFAIL:
            raise RuntimeError("temporary failure; Airflow will retry this task")
        if status != os.EX_OK:
            raise AirflowFailException(f"exit status {status}; retrying will not help")

    submit()


draftmill_renewals()
