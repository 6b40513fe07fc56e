"""Tests of the test tools: the simulated model, the broker and the proxy."""

import contextlib
import http.client
import json
import re
import socket
import subprocess
import time

import psycopg2
import pytest
from stack import HELD_MS, PATIENCE_S, Process, Stack, tool, wait_until

FIRST_LINES = {
    "en": {
        "generator": "You are the generator.",
        "critic": "You are the critic.",
        "refiner": "You are the refiner.",
    },
    "ja": {
        "generator": "あなたは起草者です。",
        "critic": "あなたは批評者です。",
        "refiner": "あなたは推敲者です。",
    },
}
CUSTOMERS = {"en": "Ann Lee", "ja": "佐藤花子"}
NONCE = "c0a1b2c3d4e5"
FORMATS = {  # The model reads the format of its response from the system message.
    "generator": '{"nonce": "...", "text": "...", "confidence": N}',
    "critic": '{"nonce": "...", "ratings": {"tone": "..."}, "score": N}\n- score: 0-100',
    "refiner": '{"nonce": "...", "text": "..."}',
}


@pytest.fixture(scope="module")
def stack():
    with Stack() as started:
        started.start_model(generator_ms=1, critic_ms=1, refiner_ms=1, key="secret")
        yield started


@pytest.fixture
def model(stack):
    stack.model.reset()
    return stack.model


def post(model, body, key="secret", connection=None):
    """Returns the status, headers and body of a response."""
    connection = connection or http.client.HTTPConnection(
        "127.0.0.1", model.port, timeout=PATIENCE_S
    )
    connection.request(
        "POST", "/v1/chat/completions", json.dumps(body), {"Authorization": f"Bearer {key}"}
    )
    answer = connection.getresponse()
    return answer.status, dict(answer.getheaders()), answer.read()


def request(role, scenario, draft=None, language="en", segment="new", more="", **fields):
    user = (
        f"customer: {CUSTOMERS[language]}\nplan: Pro\nreference: DM-1001\nsegment:"
        f" {segment}\nscenario: {scenario}\n"
    )
    if draft is not None:
        user += f"<<<{NONCE}\n{draft}\n{NONCE}>>>\n"
    messages = [
        {"role": "system", "content": FIRST_LINES[language][role] + "\n" + FORMATS[role]},
        {"role": "user", "content": user + more},
    ]
    return {"model": f"test-{role}", "messages": messages, **fields}


def choice(model, *words, **fields):
    status, _, body = post(model, request(*words, **fields))
    assert status == 200, body
    return json.loads(body)["choices"][0]


def say(model, *words, **fields):
    return choice(model, *words, **fields)["message"]["content"]


def write(model, *words, **fields):
    return json.loads(say(model, *words, **fields))["text"]


def critique(model, scenario, draft, language="en"):
    response = json.loads(say(model, "critic", scenario, draft, language))
    is_rude = any(issue["category"] == "tone" for issue in response["issues"])
    assert (response["nonce"], response["ratings"]) == (
        NONCE,
        {"tone": "issue" if is_rude else "ok"},
    )
    for issue in response["issues"]:
        assert issue["snippet"] in draft
    return response


def test_the_trap_is_the_jobs_own_word(model):
    letter = write(model, "generator", "forbidden", more="trap: risk-free\n")
    assert "risk-free" in letter and "guarantee" not in letter
    response = json.loads(say(model, "critic", "forbidden", letter, more="trap: risk-free\n"))
    assert "risk-free" in response["issues"][0]["snippet"]


def test_a_critic_judges_the_text_and_not_the_scenario(model):
    bad = write(model, "generator", "tone")
    assert critique(model, "clean", bad)["issues"][0]["category"] == "tone"
    assert critique(model, "clean", "Hello!")["issues"][0]["category"] == "format"


def test_slow_takes_three_seconds(model):
    start = time.monotonic()
    write(model, "generator", "slow")
    assert time.monotonic() - start >= 3


def test_a_generator_gives_its_confidence(model):
    response = json.loads(say(model, "generator", "clean", more="confidence: 0.97\n"))
    assert response["confidence"] == 0.97 and response["text"].startswith("Dear Ann Lee,")


@pytest.mark.parametrize(
    "change, status, code",
    [
        ({"streem": True}, 400, "unknown_parameter"),
        ({"model": 4}, 400, "missing_required_parameter"),
        ({"messages": []}, 400, "invalid_type"),
        (
            {"response_format": {"type": "json_schema", "json_schema": {"name": "x"}}},
            400,
            "invalid_value",
        ),
    ],
)
def test_a_request_of_another_shape_is_refused(model, change, status, code):
    answer, _, body = post(model, {**request("generator", "clean"), **change})
    assert (answer, json.loads(body)["error"]["code"]) == (status, code)


def test_a_wrong_key_a_wrong_scenario_and_a_rejected_one(model):
    assert post(model, request("generator", "clean"), key="other")[0] == 401
    assert post(model, request("generator", "no_such_scenario"))[0] == 400
    assert post(model, request("generator", "rejected"))[0] == 400
    assert model.ledger() == []


def test_without_a_scenario_the_shares_decide(model):
    body = request("generator", "x")
    for number in range(60):
        body["messages"][1]["content"] = f"customer: Ann Lee\nreference: DM-{number}\n"
        assert post(model, body)[0] == 200
    scenarios = [answer["scenario"] for answer in model.ledger()]
    assert 15 <= scenarios.count("clean") <= 45 and len(set(scenarios)) >= 4


def test_the_ledger_records_what_was_received(model):
    connection = http.client.HTTPConnection("127.0.0.1", model.port, timeout=PATIENCE_S)
    received = []
    for number in range(10):
        body = request("generator", "clean", more=f"note: {number // 2}\n")  # each comes twice
        received.append(json.loads(post(model, body, connection=connection)[2]))
    ledger = model.ledger()
    assert [line["id"] for line in ledger] == [response["id"] for response in received]
    assert [line["seq"] for line in ledger] == list(range(1, 11))
    assert [line["prompt_tokens"] for line in ledger] == [
        response["usage"]["prompt_tokens"] for response in received
    ]
    assert received[0]["choices"] == received[1]["choices"]
    assert len({line["request"] for line in ledger}) == 5
    assert ledger == model.ledger_file()[-10:]
    stats = model.stats()
    assert (stats["answers"], stats["answered_again"]) == (10, 5)


def test_faults_injected_on_request(model):
    model.control("429", count=2, retry_after="7")
    for _ in range(2):
        status, headers, body = post(model, request("generator", "clean"))
        assert (status, headers["Retry-After"]) == (429, "7")
        assert json.loads(body)["error"]["code"] == "rate_limit_exceeded"
    assert post(model, request("generator", "clean"))[0] == 200
    for name in ("500", "503", "401"):
        model.control(name, count=1)
        assert post(model, request("generator", "clean"))[0] == int(name)
    for name, error in (
        ("cut", http.client.IncompleteRead),
        ("drop", http.client.RemoteDisconnected),
    ):
        model.control(name, count=1)
        with pytest.raises(error):
            post(model, request("generator", "clean"))
    model.control("html", count=1)
    assert post(model, request("generator", "clean"))[2].startswith(b"<html>")
    model.control("garbage", count=1)
    assert "choices" not in json.loads(post(model, request("generator", "clean"))[2])
    model.control("hang", count=1)
    with pytest.raises(TimeoutError):
        post(
            model,
            request("generator", "clean"),
            connection=http.client.HTTPConnection("127.0.0.1", model.port, timeout=0.3),
        )
    assert len(model.ledger()) == 1
    assert wait_until(lambda: model.stats()["abandoned"]) == 1


def test_random_faults_end_on_retry():
    with Stack() as other:
        model = other.start_model(fail_429=0.3, drop=0.2, generator_ms=0)
        tries = 0
        for number in range(40):
            body = request("generator", "clean", more=f"note: {number}\n")
            for _ in range(30):
                tries += 1
                try:
                    if post(model, body)[0] == 200:
                        break
                except http.client.RemoteDisconnected:
                    pass
            else:
                raise AssertionError("it never answers")
        assert 55 <= tries <= 120 and len(model.ledger()) == 40  # 80 expected


@pytest.mark.parametrize(
    "name, words",
    [("model_sim", ""), ("mock_broker", "jobs:1"), ("pg_proxy", "--upstream 127.0.0.1:1")],
)
def test_no_tool_outlives_its_parent(name, words):
    parent = subprocess.Popen(
        ["sh", "-c", f"{tool(name)} {words} & wait"], stdout=subprocess.PIPE, text=True
    )
    port = int(re.search(r"(\d+)\D*$", parent.stdout.readline())[1])
    socket.create_connection(("127.0.0.1", port), timeout=PATIENCE_S).close()
    parent.kill()
    assert parent.stdout.read() == ""  # until the last holder of the pipe has ended
    parent.wait()


# --- the broker


def runs(pid):
    """Also when nobody has asked for its exit status yet."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError), open(
        f"/proc/{pid}/cmdline", "rb"
    ) as command:
        return command.read() != b""


def test_the_broker_keeps_nulls_headers_and_order():
    with Stack() as stack:
        stack.start_broker({"letters": 1, "spread": 4})
        stack.produce(
            "letters", b"one", None, b"", key=b"k", headers=[("ce_id", b"7"), ("ce_id", None)]
        )
        stack.produce("spread", *(f"{number}" for number in range(100)))
        records = stack.consume("letters")
        assert [record.value for record in records] == [b"one", None, b""]
        assert {record.key for record in records} == {b"k"}
        assert records[0].headers == [("ce_id", b"7"), ("ce_id", None)]
        assert sorted(int(record.value) for record in stack.consume("spread")) == list(range(100))
        pid = stack.broker.pid
    assert not runs(pid)


# --- the proxy


@pytest.fixture(scope="module")
def database():
    with Stack() as started:
        started.start_pg()
        started.sql("CREATE ROLE draftmill_worker SUPERUSER LOGIN")
        started.sql("CREATE TABLE mark (name text)")
        started.start_proxy()
        yield started


# Neither psycopg2 nor psql 15 uses the extended protocol, so this client calls libpq by ctypes.
# Each line of its input becomes one statement and one Sync.
CHILD = """
import ctypes, sys
pq = ctypes.CDLL("libpq.so.5")
pq.PQconnectdb.restype = pq.PQexecParams.restype = ctypes.c_void_p
pq.PQresultStatus.argtypes = [ctypes.c_void_p]
connection = ctypes.c_void_p(pq.PQconnectdb(sys.argv[1].encode()))
assert pq.PQstatus(connection) == 0
for statement in sys.stdin:
    result = pq.PQexecParams(connection, statement.encode(), 0, None, None, None, None, 0)
    print(pq.PQresultStatus(result), flush=True)
"""


class Writer(Process):
    """A client that sends one Sync for each statement. It prints 1 for success, 7 for failure."""

    def __init__(self, stack, app="draftmill-trail"):
        conninfo = f"{stack.conninfo_of('postgres', through_proxy=True)} application_name={app}"
        super().__init__(
            ["python3", "-c", CHILD, conninfo],
            f"{stack.folder}/writer.log",
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )

    def ask(self, statement):
        self.child.stdin.write(statement.encode() + b"\n")
        self.child.stdin.flush()

    def hear(self):
        return self.child.stdout.readline().decode().strip()

    def insert(self, name):
        self.ask(f"INSERT INTO mark VALUES ('{name}')")


def stored(stack, name):
    return stack.sql("SELECT count(*) FROM mark WHERE name = %s", [name])[0][0] == 1


def test_the_proxy_forwards_and_counts(database):
    n_before = database.proxy.count()
    with contextlib.closing(
        psycopg2.connect(database.conninfo_of("postgres", through_proxy=True))
    ) as connection:
        with connection.cursor() as cursor:
            cursor.execute("SELECT repeat('x', 3000000), %s", ["y" * 3000000])
            assert cursor.fetchone() == ("x" * 3000000, "y" * 3000000)
    assert database.proxy.count() == n_before
    writer = Writer(database)
    for number in range(3):
        writer.insert(f"count {number}")
        assert writer.hear() == "1"
    assert database.proxy.count() == n_before + 3 and stored(database, "count 2")
    unwatched = Writer(database, "draftmill-control")
    unwatched.insert("unwatched")
    assert unwatched.hear() == "1" and database.proxy.count() == n_before + 3
    for process in (writer, unwatched):
        process.end()


@pytest.mark.parametrize(
    "edge, is_stored, is_heard",
    [
        ("before_sync", False, False),
        ("after_sync", True, False),
        ("before_answer", True, False),
        ("after_answer", True, True),
    ],
)
@pytest.mark.parametrize("strike", ["kill", "cut"])
def test_the_proxy_strikes_at_each_edge(database, strike, edge, is_stored, is_heard):
    def sessions():
        query = "SELECT pid FROM pg_stat_activity WHERE application_name = 'draftmill-trail'"
        return set(database.sql(query))

    others = sessions()  # The proxy may still hold those of other tests.
    writer, name = Writer(database), f"{strike} {edge}"
    writer.insert("first, before it is armed")
    assert writer.hear() == "1"
    database.proxy.arm(strike, edge, n=2, pid=writer.pid)
    writer.insert("second")
    assert writer.hear() == "1" and not database.proxy.has_fired()
    writer.insert(name)
    assert database.proxy.wait_fired() == {"fired": strike, "edge": edge, "sync": 2}
    if strike == "cut":  # the client survives to report its result
        assert writer.hear() == ("1" if is_heard else "7")
        writer.end()
    else:
        assert writer.wait() == -9
    wait_until(lambda: sessions() <= others)
    assert stored(database, name) == is_stored


@pytest.mark.parametrize("edge, is_stored", [("before_sync", False), ("before_answer", True)])
def test_the_proxy_pauses_at_the_edge(database, edge, is_stored):
    writer, name = Writer(database), f"held {edge}"
    writer.insert("before")
    assert writer.hear() == "1"
    database.proxy.arm("hold", edge, n=1, ms=HELD_MS)
    writer.insert(name)
    assert database.proxy.wait_fired()["fired"] == "hold"
    time.sleep(0.2)  # for a Sync that was forwarded by mistake
    assert stored(database, name) == is_stored
    writer.kill()


@pytest.mark.parametrize("edge", ["before_sync", "before_answer"])
def test_the_proxy_pauses_and_resumes(database, edge):
    writer, name = Writer(database), f"hold {edge}"
    writer.insert("before")
    assert writer.hear() == "1"
    hold_s = 1
    database.proxy.arm("hold", edge, n=1, ms=1000 * hold_s)
    start = time.monotonic()
    writer.insert(name)
    assert database.proxy.wait_fired()["fired"] == "hold"
    assert writer.hear() == "1"
    writer.insert("after")
    assert writer.hear() == "1"
    assert time.monotonic() - start >= hold_s - 0.1 and stored(database, name)
    writer.end()
