"""Monitoring: /metrics matches the audit trail, /readyz is accurate, and no client blocks them."""

import collections
import concurrent.futures
import contextlib
import http.client
import json
import os
import re
import resource
import select
import signal
import socket
import subprocess
from decimal import Decimal

import pytest
from emails import Emails, reminder, sending
from golden import golden, lines_with
from jobs import QUICK_GROUP, QUICK_MODEL, email_batch, events, job, send, wait_ended
from relay import Relay
from stack import BUILD, HELD_MS, PATIENCE_S, ROOT, Stack, own_config, wait_until

ANY_PORT = {"DRAFTMILL_METRICS_LISTEN": "127.0.0.1:0"}
MODEL_IDS = dict(
    re.findall(
        r"^  (\w+):\n(?:    .*\n)*?    id: (\S+)",
        open(f"{ROOT}/config/draftmill.yaml").read(),
        re.M,
    )
)


def port_of(worker):
    return wait_until(lambda: events(worker, "metrics_listening"), what="a port")[0]["port"]


def ask(port, path, method="GET", **request):
    """Status, headers and body."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S)
    try:
        connection.request(method, path, **request)
        answer = connection.getresponse()
        return answer.status, answer.headers, answer.read().decode()
    finally:
        connection.close()


def metrics(port):
    """{name: {label values in their order: number}}; exact, and no sample twice."""
    status, headers, text = ask(port, "/metrics")
    assert status == 200 and headers["Content-Type"] == "text/plain; version=0.0.4; charset=utf-8"
    found = collections.defaultdict(dict)
    for line in text.splitlines():
        if line.startswith("#"):
            continue
        name, labels, number = re.fullmatch(r"draftmill_(\w+?)(?:\{(.*)\})? (\S+)", line).groups()
        key = tuple(re.findall(r'\w+="([^"]*)"', labels or ""))
        assert key not in found[name], line
        found[name][key] = Decimal(number)
    return found


def without_zeros(samples):
    return {key: number for key, number in samples.items() if number}


def wait_ready(port, status=200, *failing):
    """Waits until /readyz has this status and exactly these parts are not ok. Returns its body."""

    def ready():
        got, _, body = ask(port, "/readyz")
        parts = dict(line.split(": ", 1) for line in body.splitlines())
        return (
            got == status
            and {part for part in parts if parts[part] != "ok"} == set(failing)
            and body
        )

    return wait_until(ready, what=f"/readyz {status} {failing}")


@pytest.fixture(scope="module")
def stack(stack):
    """The tests that share this only read, so the counters stay as the fixture `port` left them."""
    stack.settings.update(ANY_PORT, DRAFTMILL_MODELS_DRAFTING_RETIREMENT_DATE="2099-01-01")
    return stack


@pytest.fixture
def fresh(own_stack):
    """For a test that sends jobs, or breaks something."""
    own_stack.settings.update(ANY_PORT)
    return own_stack


def start_ready_worker(stack):
    """Returns the port of its metrics."""
    port = port_of(stack.start_worker())
    wait_ready(port)
    return port


@pytest.fixture(scope="module")
def port(stack):
    """The metrics after a batch with a duplicate, a dead letter and some failed attempts."""
    port = start_ready_worker(stack)
    before = metrics(port)
    assert not any(before["jobs_ended_total"].values())
    assert {reason for _, reason in before["jobs_ended_total"]} == {
        name for name, in stack.sql("SELECT name FROM draftmill.stop_reason")
    }
    assert not without_zeros(
        {**before["messages_total"], **before["calls_total"], **before["tokens_total"]}
    )
    batch = [
        *email_batch("web"),
        *(
            job(f"web-{scenario}", scenario)
            for scenario in ("refused", "rejected", "truncated", "nonsense")
        ),
    ]
    stack.model.control("429", count=3)
    send(stack, *batch)
    wait_ended(stack, *(one["id"] for one in batch))
    send(stack, batch[0])
    stack.produce("draftmill.jobs", b"no job")
    wait_until(lambda: len(without_zeros(metrics(port)["messages_total"])) == 3)
    wait_until(lambda: stack.sql("SELECT count(*) FROM draftmill.queue") == [(0,)])
    wait_until(
        lambda: metrics(port)["jobs_in_flight"] == {(): 0}, what="the answer to the last commit"
    )
    return port


def test_outcomes_agree_with_the_audit_trail(stack, port):
    trail = {
        (outcome, reason): n
        for outcome, reason, n in stack.sql(
            "SELECT outcome, stop_reason, count(*) FROM draftmill.outcome GROUP BY 1, 2"
        )
    }
    assert len(trail) > 5
    told = metrics(port)
    assert without_zeros(told["jobs_ended_total"]) == trail
    assert without_zeros(told["messages_total"]) == {
        ("job",): sum(trail.values()),
        ("duplicate",): 1,
        ("dead_letter",): 1,
    }
    assert told["stage_seconds_count"]["job",] == sum(trail.values())
    assert (
        told["stage_seconds_sum"]["job",] * 1000
        == stack.sql("SELECT sum(active_ms) FROM draftmill.outcome")[0][0]
    )


def test_calls_agree_with_the_audit_trail(stack, port):
    """Each response is a step, and each failure is a row of the table attempt."""
    trail = collections.Counter()
    rows = stack.sql(
        "SELECT requested_model, role, class FROM draftmill.step WHERE input = 'responded' UNION"
        " ALL SELECT s.requested_model, s.role, a.reason FROM draftmill.attempt a JOIN"
        " draftmill.step s USING (job_no, call_no) WHERE a.reason NOT IN ('intent', 'withdrawn')"
    )
    names = {id: name for name, id in MODEL_IDS.items()}
    for model, role, result in rows:
        trail[names[model], role, result] += 1
    assert sum(n for (_, _, result), n in trail.items() if result == "rate_limited") == 3
    told = metrics(port)
    assert told["calls_total"] == trail
    for role in ("generator", "critic", "refiner"):
        assert (
            told["stage_seconds_count"][role,]
            == sum(n for (_, of, _), n in trail.items() if of == role)
            > 0
        )
    assert told["stage_seconds_count"]["slot",] == sum(trail.values())


def test_tokens_and_cost_agree_with_the_audit_trail(stack, port):
    told = metrics(port)
    assert told["tokens_total"]["critiquing", "cached"] > 0  # Japanese prompts are long enough
    for name, id in MODEL_IDS.items():
        *tokens, cost = stack.sql(
            (
                "SELECT coalesce(sum(input_tokens), 0), coalesce(sum(cached_tokens), 0),"
                " coalesce(sum(output_tokens), 0), coalesce(sum(cost_micro_usd), 0) FROM"
                " draftmill.step WHERE requested_model = %s"
            ),
            [id],
        )[0]
        assert [
            told["tokens_total"].get((name, kind), 0) for kind in ("input", "cached", "output")
        ] == tokens
        assert told["cost_usd_total"][name,] * 1000000 == cost
    assert (
        sum(told["cost_usd_total"].values()) * 1000000
        == stack.sql("SELECT sum(cost_micro_usd) FROM draftmill.outcome")[0][0]
        > 0
    )


def test_quality_counters_agree_with_the_audit_trail_and_the_report(stack, port):
    told = metrics(port)
    (failed,) = stack.sql(
        "SELECT count(*) FILTER (WHERE d.draft_no = 0), "
        "count(*) FILTER (WHERE d.draft_no = o.draft_no) "
        "FROM draftmill.draft d JOIN draftmill.outcome o USING (job_no) WHERE n_failed > 0"
    )
    assert (
        (told["first_drafts_failed_checks_total"][()], told["final_drafts_failed_checks_total"][()])
        == failed
        != (0, 0)
    )
    assert stack.sql("SELECT sum(n_before), sum(n_after) FROM draftmill.v_panel_checks") == [failed]
    first = told["first_critiques_total"][()], told["first_critiques_passed_total"][()]
    assert stack.sql(
        "SELECT sum(n), sum(total) FROM draftmill.rollups('first_critique', null, null)"
    ) == [first]
    assert 0 < first[1] < first[0] < told["critiques_total"][()]
    assert [(told["critiques_total"][()], told["critic_tokens_total"][()])] == stack.sql(
        "SELECT count(input_tokens), sum(input_tokens) FROM draftmill.step "
        "JOIN draftmill.critique USING (job_no, step_no)"
    )
    assert without_zeros(told["issues_total"]) == {
        (str(severity),): n
        for severity, n in stack.sql("SELECT severity, count(*) FROM draftmill.issue GROUP BY 1")
    }
    assert without_zeros(told["model_retirement_seconds"]) == {("drafting",): 4070908800}
    from_the_trail = stack.draftmill("report", "--json").stdout
    stack.sql("CALL draftmill.drain_rollup_queue()")
    assert stack.draftmill("report", "--json").stdout == from_the_trail


def test_all_is_idle_afterwards(stack, port):
    wait_until(
        lambda: not any(metrics(port)["consumer_lag_records"].values()), what="Kafka's statistics"
    )
    told = metrics(port)
    for name in ("jobs_in_flight", "jobs_parked", "events_unpublished"):
        assert told[name] == {(): 0}, name
    assert told["consumer_lag_records"] == {("draftmill.jobs",): 0}
    assert set(told["ready"].values()) == {1}
    assert not any([*told["calls_in_flight"].values(), *told["model_unavailable"].values()])
    n_events = stack.sql("SELECT count(*) FROM draftmill.outbox_sent")[0][0]
    assert told["stage_seconds_count"]["publish",] == n_events
    assert told["stage_seconds_count"]["commit",] > 10


def test_histograms_are_cumulative(port):
    told = metrics(port)
    rows = collections.defaultdict(list)
    for (stage, bound), n in told["stage_seconds_bucket"].items():
        rows[stage].append((Decimal(bound.replace("+Inf", "Infinity")), n))
    for stage, buckets in rows.items():
        assert buckets == sorted(buckets) and [n for _, n in buckets] == sorted(
            n for _, n in buckets
        )
        assert buckets[-1] == (Decimal("Infinity"), told["stage_seconds_count"][stage,])


def test_promtool_accepts(port):
    promtool = subprocess.run(
        [f"{ROOT}/scripts/support/fetch-promtool", f"{BUILD}/prometheus"],
        check=True,
        text=True,
        stdout=subprocess.PIPE,
    ).stdout.strip()
    check = subprocess.run(
        [promtool, "check", "metrics"],
        input=ask(port, "/metrics")[2],
        text=True,
        capture_output=True,
    )
    assert (check.returncode, check.stdout, check.stderr) == (0, "", "")
    for words in (
        ["check", "config", "--syntax-only", "prometheus.yml"],
        ["check", "rules", "alerts.yml"],
        ["test", "rules", "alerts_test.yml", "quality_test.yml"],
    ):
        check = subprocess.run(
            [promtool, *words],
            cwd=f"{ROOT}/config/deploy/prometheus",
            text=True,
            capture_output=True,
        )
        assert check.returncode == 0, check.stdout + check.stderr


def test_other_paths_and_methods(port):
    assert ask(port, "/healthz")[::2] == (200, "ok\n")
    assert ask(port, "/metrics?a=b")[0] == 200
    assert ask(port, "/")[0] == ask(port, "/metrics/")[0] == ask(port, "/../etc/passwd")[0] == 404
    for method in ("POST", "PUT", "DELETE", "OPTIONS"):
        status, headers, _ = ask(
            port, "/metrics", method, body=b"x" * 100000 if method in ("POST", "PUT") else None
        )
        assert (status, headers["Allow"]) == (405, "GET, HEAD")
    status, headers, body = ask(port, "/metrics", "HEAD")
    assert status == 200 and body == "" and int(headers["Content-Length"]) > 5000
    with pytest.raises(ConnectionError), socket.create_connection(
        ("127.0.0.1", port), timeout=PATIENCE_S
    ) as raw:
        assert (
            400 <= int(raw.makefile().readline().split()[1])
            if raw.sendall(b"GET /" + b"x" * 50000)
            else True
        )
        while raw.recv(4096):
            pass
        raise ConnectionError


@pytest.fixture
def hang_on():
    """Gives a function that opens n slow clients of all kinds and returns {socket: start time}."""
    openings = [
        b"",
        b"GET /",
        b"GET /metrics HTTP/1.1\r\nHost: ",
        b"GET /metrics HTTP/1.1\r\nHost: x\r\nConnection: keep-alive\r\n\r\n",
        b"POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 9999\r\n\r\n",
    ]
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    clients = []

    def connect(port, n):
        for i in range(n):
            client = socket.create_connection(("127.0.0.1", port), timeout=PATIENCE_S)
            clients.append(client)
            client.sendall(openings[i % len(openings)])
        return clients

    yield connect
    for client in clients:
        client.close()


def test_slow_clients_block_nothing(fresh, hang_on):
    port = start_ready_worker(fresh)

    def probe(clients):
        """Keeps the clients from timing out, so a probe that waits for one of them never ends."""
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            response = pool.submit(ask, port, "/healthz")
            while not concurrent.futures.wait([response], timeout=5).done:
                for client in clients:
                    with contextlib.suppress(OSError):  # the server has dropped it
                        client.send(b"x")
        return response.result()[0]

    # A probe is accepted after the clients before it, and a busy machine needs many seconds to
    # start thousands of threads, so the clients come in waves.
    for _ in range(30):
        assert probe(hang_on(port, 100)) == 200  # three of five stay connected
    assert len(os.listdir(f"/proc/{fresh.workers[0].pid}/fd")) < 1500
    send(fresh, job("web-beside"))
    wait_ended(fresh, "web-beside")


@pytest.fixture
def private():
    """A stack whose PostgreSQL server may be stopped."""
    with Stack() as stack:
        stack.settings.update(QUICK_GROUP, **ANY_PORT)
        stack.start_migrated_pg()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        yield stack


def test_readyz_follows_the_database(private):
    port = start_ready_worker(private)
    private.stop_pg()
    golden(wait_ready(port, 503, "database"))
    assert metrics(port)["ready"] == {
        ("database",): 0,
        ("broker",): 1,
        ("months",): 1,
        ("worker",): 1,
    }
    assert ask(port, "/healthz")[0] == 200
    private.start_pg()
    wait_ready(port)
    send(private, job("web-after"))
    wait_ended(private, "web-after")


def test_an_unavailable_model_and_parked_jobs(fresh):
    port = start_ready_worker(fresh)
    fresh.model.control("401")
    try:
        send(fresh, *(job(f"web-parked-{i}") for i in range(6)))
        wait_until(lambda: max(metrics(port)["model_unavailable"].values()) == 1)
        wait_until(lambda: metrics(port)["jobs_parked"][()] == 6)
        assert metrics(port)["jobs_in_flight"] == {(): 0}
    finally:
        fresh.model.control("none")
    wait_ended(fresh, *(f"web-parked-{i}" for i in range(6)))
    wait_until(lambda: not any(metrics(port)["model_unavailable"].values()))
    assert sum(metrics(port)["probe_cost_usd_total"].values()) > 0


def test_every_worker_reports_the_backlog_and_takes_only_what_waits(fresh):
    def submit(batch, n):
        lines = "\n".join(json.dumps(job(f"{batch}-{i}")) for i in range(n))
        fresh.draftmill("submit", "--profile=customer-letter", "--batch", batch, "-", input=lines)

    def backlog():
        return fresh.sql("SELECT * FROM draftmill.job_backlog('{}', '{}', '{}', '{}')")[0]

    assert backlog() == (0, 0)
    submit("slow", 12)
    submit("paused", 3)
    fresh.draftmill("batch", "pause", "paused")
    fresh.sql("UPDATE draftmill.submission SET at = at - interval '1 hour'")
    n_in_kafka, oldest_ms = backlog()
    assert n_in_kafka == 12 and oldest_ms >= 3_600_000

    fresh.model.control(latency_ms=HELD_MS)
    fresh.settings["DRAFTMILL_WORKER_MAX_IN_FLIGHT"] = "7"
    first = start_ready_worker(fresh)
    wait_until(lambda: not fresh.sql("TABLE draftmill.expected_job"))
    wait_until(lambda: metrics(first)["jobs_in_flight"][()] == 7)
    second = port_of(fresh.start_worker())
    wait_until(lambda: metrics(second)["jobs_in_flight"][()] == 5)
    for port in (first, second):
        wait_until(lambda: metrics(port)["jobs_unfinished"][()] == 12)
        wait_until(lambda: 0 < metrics(port)["oldest_job_age_seconds"][()] < 3600)
    fresh.model.control(latency_ms=-1)
    wait_until(lambda: backlog() == (0, 0))


def test_every_worker_reports_the_open_reviews(fresh):
    ports = [start_ready_worker(fresh) for _ in range(2)]
    send(fresh, *(job(f"review-{i}", stakes="high") for i in range(3)))
    wait_ended(fresh, *(f"review-{i}" for i in range(3)))
    fresh.sql("UPDATE draftmill.open_review SET opened_at = now() - interval '2 hours'")
    for port in ports:
        wait_until(lambda: 7200 <= metrics(port)["oldest_review_age_seconds"][()] < 9000)
        assert metrics(port)["reviews_open"] == {(): 3}


def test_a_worker_reports_emails_that_do_not_move(fresh):
    def state():
        found = metrics(port)
        counts = [
            found[name][()] for name in ("emails_queued", "senders_running", "senders_paused")
        ]
        return (*counts, found["emails_stalled_seconds"][()] >= 7200)

    fresh.config = own_config(fresh.folder)
    mails, port = Emails(fresh, "may"), start_ready_worker(fresh)
    mails.submit(reminder("a"), reminder("b"), options=["--wait"])
    fresh.sql("UPDATE draftmill.email SET due_at = now() - interval '2 hours'")
    wait_until(lambda: state() == (2, 0, 0, True), what=lambda: str(state()))
    with Relay() as relay:
        relay.script = lambda step, session: "554 not now"
        with sending(fresh, relay, {"TEST_SPEEDUP": "5"}):
            wait_until(lambda: state()[1:3] == (1, 1))
            relay.script = lambda step, session: None
            wait_until(lambda: state() == (0, 1, 0, False), what=lambda: str(state()))


def test_the_age_of_an_event_that_the_broker_does_not_take(fresh):
    def age():
        return metrics(port)["oldest_unpublished_event_age_seconds"][()]

    fresh.model.control(latency_ms=HELD_MS)
    port = start_ready_worker(fresh)
    send(fresh, job("stuck"))
    wait_until(lambda: any(metrics(port)["calls_in_flight"].values()))
    assert age() == 0
    fresh.broker.sigstop()
    try:
        fresh.model.control(latency_ms=1)
        wait_until(lambda: age() > 1)
    finally:
        fresh.broker.sigcont()
    wait_until(lambda: age() == 0)


def test_a_port_in_use_does_not_stop_the_worker(fresh):
    port = start_ready_worker(fresh)
    with socket.create_connection(("127.0.0.1", port)):
        assert fresh.workers[0].terminate() == 0
    taken = {"DRAFTMILL_METRICS_LISTEN": f"127.0.0.1:{port}"}
    first = fresh.start_worker(env=taken)
    assert port_of(first) == port
    wait_ready(port)
    second = fresh.start_worker(env=taken)
    wait_until(lambda: events(second, "metrics_not_listening") and events(second, "worker_ready"))
    first.kill()
    fresh.bury(first)
    assert port_of(second) == port and len(events(second, "metrics_not_listening")) == 1
    wait_until(lambda: events(second, "worker_ended"), what="the dead worker is ended")
    wait_ready(port)
    assert second.terminate() == 0


def test_not_ready_without_months_broker_and_while_stopping(fresh):
    fresh.sql("REVOKE EXECUTE ON FUNCTION draftmill.ensure_partitions(int) FROM draftmill_worker")
    worker = fresh.start_worker()
    port = port_of(worker)
    golden(wait_ready(port, 503, "broker", "months", "worker"))
    fresh.broker.sigstop()
    try:
        fresh.sql("GRANT EXECUTE ON FUNCTION draftmill.ensure_partitions(int) TO draftmill_worker")
        golden(wait_ready(port, 503, "broker"))
    finally:
        fresh.broker.sigcont()
    wait_ready(port)
    fresh.model.control("hang")
    send(fresh, job("web-hangs"))
    # The metric counts a call before it is sent, and a worker that stops does not wait for
    # that one.
    wait_until(lambda: fresh.model.stats()["in_flight"] == 1, what="the request at the model")
    assert sum(metrics(port)["calls_in_flight"].values()) == 1
    worker.send(signal.SIGTERM)
    wait_until(lambda: not metrics(port)["ready"][("worker",)], what="the start of the shutdown")
    status, _, body = ask(port, "/readyz")
    assert status == 503
    golden(lines_with(body, "worker: "))
    assert ask(port, "/healthz")[0] == 200
    worker.kill()


def test_healthz_does_not_respond_while_the_event_loop_is_stuck(fresh):
    worker = fresh.start_worker(
        env={
            "DRAFTMILL_METRICS_LISTEN": "0.0.0.0:0",
            "DRAFTMILL_FAILPOINT": "parse:web-stuck",
            "TEST_FAILPOINT_ACTION": "hang",
        }
    )
    port = port_of(worker)
    wait_ready(port)
    send(fresh, job("web-stuck"))

    def is_silent():
        with socket.create_connection(("127.0.0.1", port)) as probe:
            probe.sendall(b"GET /healthz HTTP/1.0\r\n\r\n")
            return not select.select([probe], [], [], 2)[0]

    wait_until(is_silent, what="a probe that times out")
    assert ask(port, "/healthz", "DELETE")[0] == 405  # The server itself is running.
    worker.kill()


def test_not_ready_without_a_broker(fresh):
    """Readiness fails only when the group session expires, because the broker may return sooner."""
    port = start_ready_worker(fresh)
    fresh.broker.kill()
    wait_ready(port, 503, "broker")
