"""The nightly run as a DAG for Airflow 3.3.

The Airflow worker needs the package, psql, and the variables of /etc/draftmill/operator.
"""
import os
import subprocess
from datetime import datetime, timedelta

from airflow.sdk import dag, task
from airflow.sdk.exceptions import AirflowFailException

COMMAND = ["/usr/share/draftmill/config/recipes/nightly", "customer-email",
           "/etc/draftmill/renewals.sql", "--budget", "50", "--timeout", "3600"]


@dag(schedule="30 2 * * *", start_date=datetime(2026, 1, 1), catchup=False, max_active_runs=1)
def draftmill_renewals():
    @task(retries=5, retry_delay=timedelta(minutes=10))
    def submit():
        status = subprocess.run(COMMAND).returncode
        if status == os.EX_TEMPFAIL:
            raise RuntimeError("not done yet; Airflow runs this task again")
        if status != os.EX_OK:
            raise AirflowFailException(f"exit status {status}; running it again will not help")

    submit()


draftmill_renewals()
