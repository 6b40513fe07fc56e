"""A worker keeps fewer jobs in memory when they are large, both at intake and after a takeover."""

import concurrent.futures
import http.server
import json
import re
import socket
import ssl
import subprocess
import threading
import time

import pytest
from crashes import crash_stack, n_inputs
from jobs import ends, job, send
from patience import Stalled, with_limits
from stack import BUILD, HELD_MS, PATIENCE_S, ROOT, TOPICS, wait_until

N_JOBS = 440
MIB = 1 << 20
UNLIMITED = "--models.drafting.concurrency=0"  # so that each job also has a request in memory

with open(f"{ROOT}/config/deploy/systemd/draftmill.service") as unit:
    # The unit's limit also covers the kernel's socket buffers.
    PEAK_BYTES_MAX = (int(re.search(r"^MemoryMax=(\d+)M", unit.read(), re.M)[1]) - 256) * MIB


def settled(count):
    """Returns count() once it is nonzero and has not changed for two seconds. After a stall, that
    may be too early, so the result is no proof that a count has reached any minimum."""

    def is_stable():
        before = count()
        time.sleep(2)
        return before == count() and before

    return wait_until(is_stable)


@pytest.fixture(autouse=True)
def without_sanitizers(monkeypatch):
    """Sanitizers retain freed memory, which would distort the measurements."""
    monkeypatch.setattr("stack.DRAFTMILL", f"{BUILD}/draftmill")


def test_jobs_of_a_megabyte(monkeypatch):
    # The mock broker keeps 5 MiB of a partition.
    monkeypatch.setitem(TOPICS, "draftmill.jobs", N_JOBS // 4)
    with crash_stack() as stack:

        def n_owned():
            """Intake parks the other jobs so that it can keep consuming."""
            return stack.sql("SELECT count(*) FROM draftmill.queue WHERE worker_id IS NOT NULL")[0][
                0
            ]

        task = "Confirm the change of plan. " * 35000
        for partition in range(N_JOBS // 4):
            send(
                stack,
                *(job(f"large-{partition}-{i}", task=task) for i in range(4)),
                partition=partition,
            )
        stack.model.control(latency_ms=HELD_MS)
        first = stack.start_worker(UNLIMITED)
        wait_until(
            lambda: stack.sql("SELECT count(*) FROM draftmill.job") == [(N_JOBS,)],
            what="all jobs read",
        )
        wait_until(lambda: n_owned() < N_JOBS * 2 / 3, what="parked jobs")
        n_first = settled(n_owned)
        assert n_first < N_JOBS * 2 / 3 and first.peak_bytes() < PEAK_BYTES_MAX
        second = stack.start_worker(UNLIMITED)
        wait_until(lambda: n_owned() > n_first, what="more jobs than one worker holds")
        first.kill()
        second.kill()
        stack.bury(first, second)

        # The successor gets jobs that had begun, and jobs that had been parked. It resumes
        # both kinds.
        n_before = n_inputs(stack, "resumed")
        successor = stack.start_worker(UNLIMITED)

        def n_resumed():
            assert successor.alive, successor.log()[-3000:]
            return n_inputs(stack, "resumed") - n_before

        wait_until(lambda: n_resumed() >= n_first, every_s=0.5, what="a full successor")
        assert settled(n_resumed) < N_JOBS
        stack.model.control("filter", of="You are the generator.", latency_ms=1)
        for n in (1, N_JOBS // 2, N_JOBS):
            wait_until(
                lambda: not successor.alive or len(ends(stack)) >= n,
                every_s=0.5,
                what=f"{n} ended jobs",
            )
            assert successor.alive, successor.log()[-3000:]
        print(f"{n_first} jobs at once, peak {successor.peak_bytes() // MIB} MiB")
        assert successor.peak_bytes() < PEAK_BYTES_MAX


class VerboseModel(http.server.BaseHTTPRequestHandler):
    """Returns 245 KB drafts regardless of the token cap, and does not respond to the critic."""

    TEXT = "Welcome. " * 27000

    def do_POST(self):
        request = self.rfile.read(int(self.headers["Content-Length"]))
        has_draft = len(request) > len(self.TEXT) / 2
        if has_draft:
            self.rfile.read()  # until the worker closes the connection
            return
        nonce = json.loads(request)["messages"][-1]["content"].split()[-1]
        message = {"content": json.dumps({"nonce": nonce, "text": self.TEXT})}
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(
            json.dumps(
                {
                    "choices": [{"finish_reason": "stop", "message": message}],
                    "usage": {"prompt_tokens": 100, "completion_tokens": 100},
                }
            ).encode()
        )


# Without checks, each draft goes to the critic, and costs little CPU time.
UNCHECKED = """
models: {generator: drafting, critic: critiquing}
limits: {max_total_tokens: 5000000, max_cost_usd: 40, max_active_ms: 3600000}
max_output_tokens: {generator: 1200, critic: 800, refiner: 1200}
"""


def test_long_responses_cannot_exhaust_memory():
    """Jobs wait in memory for the critic's only slot, so the worker must stop requesting drafts."""
    with crash_stack() as stack, http.server.ThreadingHTTPServer(
        ("127.0.0.1", 0), VerboseModel
    ) as server:

        def count(table):
            assert worker.alive
            return stack.sql(f"SELECT count(*) FROM draftmill.{table}")[0][0]

        with open(f"{stack.folder}/config/profiles/unchecked.yaml", "w") as file:
            file.write(UNCHECKED)
        server.socket.listen(512)
        send(stack, *(job(f"small-{number}", profile="unchecked") for number in range(2400)))
        worker = stack.start_worker(
            f"--providers.openai.base_url=http://127.0.0.1:{server.server_port}",
            "--worker.max_in_flight=2400",
            "--models.critiquing.concurrency=1",
            f"--models.critiquing.timeout_ms={HELD_MS}",
            f"--models.drafting.timeout_ms={HELD_MS}",
        )
        wait_until(lambda: count("job") == 2400, every_s=0.5, what="all jobs read")
        threading.Thread(target=server.serve_forever, daemon=True).start()
        in_memory = "draft JOIN draftmill.queue USING (job_no) WHERE worker_id IS NOT NULL"
        for n in range(200, 1400, 200):
            wait_until(lambda: count(in_memory) > n, every_s=0.5, what=f"{n} drafts")
        n_drafts = settled(lambda: count("draft"))
        print(f"{n_drafts} drafts, peak {worker.peak_bytes() // MIB} MiB")
        n_in_memory = count(in_memory)
        assert 1200 < n_in_memory < 2200 and worker.peak_bytes() < PEAK_BYTES_MAX
        server.shutdown()


def test_tls_connections_do_not_each_load_the_ca_certificates(tmp_path):
    subprocess.run(
        [
            "openssl",
            "req",
            "-x509",
            "-newkey",
            "rsa:2048",
            "-nodes",
            "-keyout",
            "key.pem",
            "-out",
            "ca.pem",
            "-subj",
            "/CN=localhost",
        ],
        cwd=tmp_path,
        check=True,
        capture_output=True,
    )
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "ca.pem", tmp_path / "key.pem")
    with open(tmp_path / "ca.pem", "a") as ours, open(
        "/etc/ssl/certs/ca-certificates.crt"
    ) as system:
        ours.write(system.read())

    # The worker's timeout for a handshake is fixed, so the attempts are all alike.
    assert with_limits(lambda _: bytes_per_connection(context, tmp_path), 1, 2, 3) < MIB / 4


def bytes_per_connection(context, tmp_path):
    n_jobs, held = 64, []
    with crash_stack() as stack, socket.create_server(("127.0.0.1", 0)) as listener:

        def accept(_):
            try:
                return context.wrap_socket(listener.accept()[0], server_side=True)
            except (ssl.SSLError, ConnectionError) as error:
                raise Stalled(f"the worker gave up a handshake: {error}") from error

        def peak_with(ids):
            send(stack, *(job(f"tls-{id}") for id in ids))
            # One handshake after another can exceed the worker's timeout on a busy machine.
            with concurrent.futures.ThreadPoolExecutor(len(ids)) as pool:
                held.extend(pool.map(accept, ids))
            return worker.peak_bytes()

        listener.settimeout(PATIENCE_S)
        worker = stack.start_worker(
            f"--providers.openai.base_url=https://localhost:{listener.getsockname()[1]}",
            f"--providers.openai.ca_file={tmp_path}/ca.pem",
        )
        with_one = peak_with(["first"])
        return (peak_with(range(n_jobs)) - with_one) / n_jobs
