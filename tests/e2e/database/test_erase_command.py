"""`draftmill erase` with jobs in every state. Afterward, no dump and no log contains the marker."""

import contextlib
import http.server
import json
import subprocess
import threading
import time

import pytest
from batch_api import Rig
from batch_sim import BatchSim
from golden import golden
from jobs import PAUSE_HOLDS_S, drain, ends, events, job, n_left, number_of, send, wait_ended
from reviews import decide, review_of, set_undo_seconds
from stack import HELD_MS, own_config, wait_until

MARKER, KEY = "Quackenbush", "cust-77"
OPEN = ("running", "paused", "batched", "waiting")


def theirs(id, scenario="clean", **fields):
    return job(
        id, scenario, {"customer": MARKER}, **{"data_subject": KEY, "tags": [MARKER], **fields}
    )


def erase(stack, *words, role="draftmill_privacy", status=0):
    done = stack.draftmill(
        "erase", *words, env={"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of(role)}, check=False
    )
    assert done.returncode == status, done.stderr
    return done


def traces(stack, words=(MARKER, KEY)):
    """The lines of the dump and of the workers' logs that contain the marker or the key."""
    dump = subprocess.run(
        ["pg_dump", "--data-only", stack.conninfo], capture_output=True, text=True, check=True
    ).stdout
    forms = [form for word in words for form in (word, word.encode().hex())]
    lines = "\n".join([dump, *(worker.log() for worker in stack.workers)]).split("\n")
    return [line[:200] for line in lines if any(form in line for form in forms)]


@pytest.fixture
def stack(own_stack):
    """The tests search the whole database and all logs, and `erase` counts other people's jobs."""
    return own_stack


@pytest.fixture
def rig(stack):
    stack.config = own_config(stack.folder)
    stack.settings["DRAFTMILL_LOG_LEVEL"] = "debug"
    with BatchSim(stack.model.url) as sim:
        yield Rig(stack, sim)


def make_finished_jobs(rig):
    stack = rig.stack
    set_undo_seconds(stack, 0)
    send(
        stack,
        theirs("released", "tone", batch="done"),
        theirs("padded", data_subject=f" {KEY}\u3000"),
        theirs("held", batch="hold", hold=True),
        theirs("edited", stakes="high"),
        theirs("round", stakes="high"),
        theirs("first"),
        theirs("last", data_subject=None),
        theirs("invalid", colour="red"),
        theirs("withdrawn"),
        job("other", data_subject="cust-7"),
        job("anonymous"),
    )
    stack.produce("draftmill.jobs", f"\0{KEY}\x16{MARKER}")
    wait_ended(
        stack,
        "released",
        "padded",
        "held",
        "edited",
        "round",
        "first",
        "last",
        "withdrawn",
        "other",
        "anonymous",
    )
    decide(stack, review_of(stack, "round"), "revise", note=f"Be kind to {MARKER}.")
    send(stack, theirs("first", revision=1, data_subject=None), theirs("last", revision=1))
    rig.until(
        lambda: rig.count("outcome") == 13 and rig.count("dead_letter") == 2 and not n_left(stack),
        "round and revisions",
    )
    set_undo_seconds(stack, 3600)
    assert (
        decide(stack, review_of(stack, "edited"), "edit", text=MARKER, note=MARKER).state
        == "pending"
    )
    rig.sql(
        "SELECT start_spot_check('hold'); SELECT add_score(%s, gen_random_uuid(), 'Ana', 4, %s)",
        number_of(stack, "held"),
        MARKER,
    )
    evaluation = rig.operator(
        "eval",
        "--baseline",
        "done",
        "--profile",
        "customer-letter",
        "--budget",
        "0.000001",
        check=False,
    )
    assert evaluation.returncode == 3, evaluation.stderr


def make_paused_jobs(rig):
    """One has a content id, so it has to end without an id."""
    rig.sql("SELECT change_batch('paused', 'paused')")
    time.sleep(PAUSE_HOLDS_S)
    without_id = {key: value for key, value in theirs("x").items() if key != "id"}
    rig.submit("paused", [theirs("paused"), without_id], flag=())
    rig.until(lambda: rig.count("queue WHERE job_batch = 'paused'") == 2, "two parked jobs")


def make_open_jobs(rig):
    stack = rig.stack
    rig.sim.plan(is_held=True)
    rig.start("batched", [theirs("batched"), job("fellow", data_subject="cust-7")])
    rig.wait_for("batched", "provider")
    rig.submit("waiting", [theirs("waiting")])
    rig.wait_calls("waiting", 1)
    stack.model.control(latency_ms=HELD_MS, only_new=True)
    send(stack, theirs("running"))
    rig.until(lambda: stack.model.stats()["in_flight"], "a call in flight")


@pytest.mark.parametrize("is_alive", [True, False], ids=["live worker", "dead worker"])
def test_nothing_is_left_of_jobs_in_any_state(rig, is_alive):
    stack = rig.stack
    worker = stack.start_worker()
    make_finished_jobs(rig)
    make_paused_jobs(rig)
    if not is_alive:  # Commit the offsets, because a row with a content id would be read again.
        assert worker.terminate() == 0
        worker = stack.start_worker()
    make_open_jobs(rig)
    assert traces(stack)
    if not is_alive:
        worker.kill()
        rig.sql("SELECT withdraw(%s, note => %s)", number_of(stack, "withdrawn"), MARKER)
        # Until its lease expires, it might still write.
        golden(erase(stack, "--data-subject", KEY, "--timeout", "0", status=75).stderr)
        stack.bury(worker)
    n_releases = rig.count("release")

    result = json.loads(
        erase(stack, "--data-subject", f"{KEY} ", "--timeout", "180", "--json").stdout
    )
    assert (
        result.items()
        >= {
            "n_jobs": 15,
            "n_rounds": 1,
            "n_evaluation_jobs": 1,
            "n_dead_letters": 2,
            "n_canceled": 5,
            "n_reviews_closed": 2,
            "n_held_withdrawn": 1,
            "n_released": 7,
            "n_content_ids": 1,
            "n_jobs_without_subject": 1,
        }.items()
    )
    assert "draftmill.results" in result["topics"] and result["models"]
    assert not traces(stack)
    assert rig.sql(
        "SELECT id FROM v_job_status WHERE state IN ('running', 'held', 'needs_review')"
    ) == [("fellow",)]
    rig.operator("verify")

    # Late responses, a release and a resumption bring nothing back.
    stack.model.control(latency_ms=-1)
    rig.sim.release()
    rig.sql("SELECT release_batch('hold', override => true), change_batch('paused', 'running')")
    if not is_alive:
        stack.start_worker()
    rig.until(
        lambda: not n_left(stack)
        and not rig.count("erased_output")
        and not rig.count("provider_batch WHERE state <> 'closed'"),
        "the rest",
        ["batched"],
    )
    assert {ends(stack, id)[id] for id in OPEN} == {("failed", "canceled")}
    assert (
        ends(stack, "fellow") == {"fellow": ("passed", "no_issues")}
        and rig.count("release") == n_releases + 1
    )
    assert rig.count("outbox JOIN outbox_sent USING (job_no, kind) WHERE kind = 'withdrawn'") == 7
    assert not traces(stack)
    assert not [
        record
        for record in stack.consume("draftmill.results")
        if json.loads(record.value).get("stop_reason") == "canceled"
        and MARKER.encode() in record.value
    ]
    rig.operator("verify", "--results")
    for words in (
        ["report"],
        ["batch"],
        ["export", "--missing", "--batch", "paused"],
        ["show", "--full", "paused"],
    ):
        assert MARKER not in rig.operator(*words).stdout
    assert rig.sql("SELECT id FROM v_output WHERE text IS NOT NULL ORDER BY 1") == [
        ("anonymous",),
        ("fellow",),
        ("other",),
    ]


def test_the_command_line(stack):
    lines = "\n".join(
        map(json.dumps, [job("nobody's", variables={"customer": MARKER}), theirs("theirs")])
    )
    golden(stack.draftmill("submit", "--profile", "customer-letter", "-", input=lines).stderr)
    worker = stack.start_worker()
    wait_ended(stack, "nobody's", "theirs")
    golden(stack.draftmill("submit", "--profile", "customer-letter", "-", input=lines).stderr)

    for role in ("draftmill_worker", "draftmill_operator"):
        assert (
            "user=draftmill_privacy"
            in erase(stack, "--data-subject", KEY, role=role, status=78).stderr
        )
    for words in (
        [],
        ["--data-subject", " "],
        ["--job", "theirs"],
        ["--data-subject", "a", "--data-subject", KEY],
    ):
        erase(stack, *words, status=64)
    with contextlib.closing(
        stack.connect("draftmill_operator")
    ) as connection, connection.cursor() as cursor:
        cursor.execute("BEGIN; SELECT draftmill.withdraw(%s)", [number_of(stack, "theirs")])
        erase(stack, "--data-subject", KEY, "--timeout", "0", status=75)

    text = erase(stack, "--data-subject", KEY).stdout
    golden(text)
    golden(erase(stack, "--data-subject", KEY).stdout)
    assert "Not searched" not in erase(stack, "--job", str(number_of(stack, "theirs"))).stdout
    golden(erase(stack, "--job", str(number_of(stack, "nobody's"))).stdout)
    assert not traces(stack)
    assert worker.terminate() == 0


def test_a_withdrawal_that_was_not_published_is_created_again(stack):
    without_id = {key: value for key, value in theirs("x").items() if key != "id"}
    stack.draftmill(
        "submit",
        "--profile",
        "customer-letter",
        "-",
        input="\n".join(map(json.dumps, [theirs("unsent"), without_id])),
    )
    drain(stack)
    number = number_of(stack, "unsent")
    stack.sql("SELECT draftmill.withdraw(%s, note => %s)", [number, MARKER])
    drain(stack)
    # As if the worker had died before it sent the event.
    stack.sql(
        "DELETE FROM draftmill.outbox_sent WHERE job_no = %(no)s AND kind = 'withdrawn';"
        "INSERT INTO draftmill.queue VALUES (%(no)s, 'withdrawn');"
        "SELECT draftmill.withdraw(job_no) FROM draftmill.job_key WHERE is_content_id",
        {"no": number},
    )
    golden(erase(stack, "--data-subject", KEY, "--timeout", "180").stdout)
    drain(stack)
    before, after = [
        event
        for record in stack.consume("draftmill.results")
        if (event := json.loads(record.value))["kind"] == "withdrawn"
        and event["job_no"] == str(number)
    ]
    assert after["withdrawn_key"] == before["withdrawn_key"] and MARKER not in str(after)
    assert not traces(stack)
    stack.draftmill("verify", "--results")


@pytest.mark.parametrize("case", ["live worker", "no worker", "pruned"])
def test_a_consumer_that_starts_afterward_finds_the_withdrawals(rig, case):
    stack = rig.stack
    variables = {
        "customer": "Dana Miller",
        "invoice_no": "INV-7",
        "amount_cents": 58800,
        "currency": "USD",
        "due_date": "2026-11-16",
        "email": "ana@example.com",
        "pay_url": "https://pay.example.com/i/7",
    }
    row = {"language": "en", "data_subject": KEY, "variables": variables}
    rows = [row, {**row, "id": "named"}, {**row, "id": "other", "data_subject": "ben"}]
    stack.draftmill(
        "submit", "--profile", "payment-reminder", "-", input="\n".join(map(json.dumps, rows))
    )
    drain(stack)
    ((content_id,),) = rig.sql("SELECT id FROM job WHERE starts_with(id, 'content-')")
    if case != "no worker":
        stack.start_worker()
        wait_until(lambda: rig.count("v_worker"))
    if case == "pruned":
        rig.sql("SELECT process_rollup_queue()")
        assert rig.sql("SELECT n_jobs FROM prune_jobs(0, null, 0)") == [(3,)]
    result = json.loads(erase(stack, "--data-subject", KEY, "--json").stdout)
    assert result["n_released_withdrawn"] == 2
    assert result["n_unannounced"] == (2 if case == "no worker" else 0)
    if case == "no worker":
        rig.sql("SELECT requeue()")
        rig.operator("verify", "--results")
        drain(stack)
    results = [json.loads(record.value) for record in stack.consume("draftmill.results")]
    keys, withdrawn = (
        {event[name] for event in results if event.get(name)}
        for name in ("delivery_key", "withdrawn_key")
    )
    assert len(keys & withdrawn) == 2 and len(keys - withdrawn) == 1
    rig.operator("verify", "--results")
    assert not traces(stack, (KEY, content_id))


def test_events_that_cannot_be_published_do_not_block_it(stack):
    worker = stack.start_worker(env={"DRAFTMILL_KAFKA_OPTIONS_MESSAGE_MAX_BYTES": "1000"})
    send(stack, theirs("stuck"))
    wait_until(lambda: events(worker, "event_rejected"), what="an event that is too large")
    erase(stack, "--data-subject", KEY, "--timeout", "180")
    assert not traces(stack) and not n_left(stack)
    assert worker.terminate() == 0


class Quoting(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        prompt = self.rfile.read(int(self.headers["content-length"])).decode()
        body = json.dumps(
            {"error": {"message": f"no such customer: {MARKER}" if MARKER in prompt else "no"}}
        ).encode()
        self.send_response(404)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def test_a_log_does_not_quote_the_provider(stack):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Quoting) as server:
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        worker = stack.start_worker(
            "--providers.openai.base_url", f"http://127.0.0.1:{server.server_port}/v1"
        )
        send(stack, theirs("quoted"))
        wait_until(lambda: events(worker, "call_failed") and traces(stack), what="a failed call")
        erase(stack, "--data-subject", KEY, "--timeout", "180")
        server.shutdown()
    assert not traces(stack)
