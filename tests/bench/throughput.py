"""throughput - measures a worker on a whole backlog, for bench/run.

The time runs from the first request to the last outcome. PostgreSQL's CPU time also covers the work
that it defers: the events still to be published, the rollups, and a vacuum of what was written.
"""

import collections
import contextlib
import os
import pathlib
import sys
import time

from jobs import job, send
from meter import children, cpu_seconds
from stack import DRAFTMILL, TOPICS, Stack, wait_until

# 50% of drafts pass immediately, 35% after a refinement, and 15% never: three calls per job.
SCENARIOS = ["clean"] * 10 + ["tone"] * 7 + ["stubborn"] * 3
PARTITIONS = 16  # the mock broker retains only 5 MB per partition

Load = collections.namedtuple("Load", "name in_flight n_jobs model")

STATEMENTS = r"""
SELECT toplevel, calls, total_exec_time, regexp_replace(query, '\s+|draftmill\.|"', ' ', 'g')
FROM pg_stat_statements WHERE query NOT LIKE 'SELECT count(*) FROM %'
ORDER BY total_exec_time DESC LIMIT 40
"""


@contextlib.contextmanager
def backlog(n_jobs, profile, **model):
    """Yields a stack that has these jobs in its topic, and no worker yet."""
    config = f"{os.path.dirname(DRAFTMILL)}/../config/draftmill.yaml"
    with Stack(config, topics={**TOPICS, "draftmill.jobs": PARTITIONS}) as stack:
        stack.start_pg()
        stack.migrate()
        stack.start_broker()
        stack.start_model(**model)
        settings = {"profile": profile, "batch": "bench", "limits": {"max_refinements": 1}}
        jobs = [job(f"j{n}", SCENARIOS[n % len(SCENARIOS)], **settings) for n in range(n_jobs)]
        n_each = -(-n_jobs // PARTITIONS)
        for partition in range(PARTITIONS):
            send(stack, *jobs[partition * n_each :][:n_each], partition=partition)
        yield stack


def wait_for_outcomes(cursor, worker, schema, n_jobs):
    def has_ended():
        assert worker.alive, worker.log()[-2000:]
        cursor.execute(f"SELECT count(*) FROM {schema}.outcome")
        return cursor.fetchone()[0] >= n_jobs

    wait_until(has_ended, every_s=0.1, timeout_s=3600, what=f"{n_jobs} finished jobs")


def require_paid_once(stack):
    if n_repeated := stack.model.stats()["answered_again"]:
        sys.exit(f"{n_repeated} responses were paid for twice")


def server_seconds(stack, but_pid):
    pid_file = pathlib.Path(stack.folder, "pg/data/postmaster.pid")
    postmaster = int(pid_file.read_text().split()[0])
    return sum(cpu_seconds(pid) for pid in [postmaster, *children(postmaster)] if pid != but_pid)


def do_deferred_work(stack, schema):
    if schema == "draftmill":
        wait_until(lambda: stack.sql("SELECT count(*) FROM draftmill.queue") == [(0,)])
        stack.sql("CALL draftmill.drain_rollup_queue()")
    # These are the tables that autovacuum would visit.
    changed = (
        "SELECT relid::regclass::text FROM pg_stat_user_tables WHERE n_tup_ins + n_tup_upd > 50"
    )
    stack.sql(f"VACUUM (ANALYZE) {', '.join(name for (name,) in stack.sql(changed))}")


def restart_server(stack, **settings):
    for name, value in settings.items():
        stack.sql(f"ALTER SYSTEM SET {name} = '{value}'")
    stack.stop_pg("fast")
    stack.start_pg()


def print_statements(stack, n_jobs):
    """A nested statement is indented, and its time is also part of its caller's."""
    print(f"\n{'ms per job':>12}{'calls':>8}  PostgreSQL's time by statement")
    for is_toplevel, n_calls, ms, query in stack.sql(STATEMENTS):
        text = " ".join(query.split())[:74]
        print(f"{ms / n_jobs:12.3f}{n_calls:8}  {'' if is_toplevel else '    '}{text}")


def measure(load, start, schema="draftmill", by_statement=False):
    """`start` is called with the stack and the number of jobs in flight, and returns the worker."""
    with backlog(load.n_jobs, "customer-letter", **load.model) as stack:
        preloaded = {"shared_preload_libraries": "pg_stat_statements"} if by_statement else {}
        restart_server(stack, autovacuum="off", **preloaded)
        if by_statement:
            stack.sql("CREATE EXTENSION pg_stat_statements")
            stack.sql("ALTER DATABASE postgres SET pg_stat_statements.track = 'all'")
            stack.close_idle()
        with contextlib.closing(stack.connect()) as poller:
            worker, poller_pid = start(stack, load.in_flight), poller.info.backend_pid
            wait_until(lambda: not worker.alive or stack.model.stats()["requests"], every_s=0.01)
            began_s = time.monotonic()
            worker_s, postgres_s = cpu_seconds(worker.pid), server_seconds(stack, poller_pid)
            wait_for_outcomes(poller.cursor(), worker, schema, load.n_jobs)
            wall_s = time.monotonic() - began_s
            do_deferred_work(stack, schema)
            worker_s = cpu_seconds(worker.pid) - worker_s
            postgres_s = server_seconds(stack, poller_pid) - postgres_s
        worker.kill()
        if by_statement:
            print_statements(stack, load.n_jobs)
        if schema == "draftmill":
            require_paid_once(stack)
        passed = f"SELECT avg((stop_reason = 'no_issues')::int)::float FROM {schema}.outcome"
        return {
            "jobs/s": load.n_jobs / wall_s,
            "worker CPU, ms per job": 1000 * worker_s / load.n_jobs,
            "PostgreSQL CPU, ms per job": 1000 * postgres_s / load.n_jobs,
            "% passed, of 85 expected": 100 * stack.sql(passed)[0][0],
        }
