"""stack - starts workers and the services they need for one test, and cleans up afterward.

    with Stack() as stack:
        stack.create_database()
        stack.start_broker()
        stack.start_model(generator_ms=5)
        worker = stack.start_worker()
        stack.produce("draftmill.jobs", json.dumps(job))
        wait_until(lambda: stack.sql("SELECT count(*) FROM draftmill.outcome")[0][0] == 1)

A test that stops PostgreSQL or alters roles calls start_migrated_pg() instead of create_database().

Everything else is private to the stack: a directory in /tmp and free ports. Environment variables:

    KEEP=1       keeps that directory
    BUILD        the build directory (default: build)
    DRAFTMILL    the program to test, instead of the two builds that program_for() chooses from
    KAFKA=4.4.0  uses a real Kafka of that version instead of the mock broker
    SANITIZE_COMMANDS=1  uses the test build for every process
"""

import collections
import contextlib
import ctypes
import glob
import itertools
import json
import os
import queue
import random
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time
import urllib.request

import confluent_kafka
import psycopg2
from patience import BACKING_OFF, PATIENCE_S, wait_until  # noqa: F401 - re-exported for tests
from real_broker import RealBroker

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
BUILD = os.path.join(ROOT, os.environ.get("BUILD", "build"))
TEST_BUILD, REGULAR_BUILD = f"{BUILD}/test/draftmill", f"{BUILD}/draftmill"
DRAFTMILL = os.environ.get("DRAFTMILL", TEST_BUILD)
SANITIZES_COMMANDS = os.environ.get("SANITIZE_COMMANDS") == "1"  # or the fixture sanitized_commands
SANITIZES_WORKERS = True  # see the fixture sanitized_workers in e2e/conftest.py
KAFKA = os.environ.get("KAFKA")
SHARED_SERVER = os.environ.get("TEST_CONNINFO")  # tests/run starts it
REUSES_SESSIONS = False  # see the fixture reused_sessions in e2e/conftest.py

# Partition counts. Joining a group on the mock takes 3 s, regardless of the count.
TOPICS = {
    "draftmill.jobs": 8,
    "draftmill.results": 4,
    "draftmill.review": 4,
    "draftmill.jobs.dlq": 2,
    "draftmill.urgent": 1,
    "draftmill.decisions": 2,
}
LEASE_MS = 60000  # A worker exits if it stalls for longer than its lease. See Stack.bury().
HELD_MS = 10 * 60 * 1000  # see Model.control()
RECORD_BYTES_MAX = 20 << 20  # of a real broker's topics; the mock has no limit

# This is DISCARD ALL without DISCARD PLANS, because planning is most of the cost of a poll. The JIT
# compiler would spend seconds on a view over tables that were never analyzed.
RESET_SESSION = (
    "CLOSE ALL; SET SESSION AUTHORIZATION DEFAULT; RESET ALL; DEALLOCATE ALL; UNLISTEN *;"
    " SELECT pg_advisory_unlock_all(); DISCARD TEMP; DISCARD SEQUENCES; SET jit = off"
)

STATE_QUERIES = {  # see Stack.describe()
    "intake offsets": (
        "SELECT topic, array_agg(next_offset ORDER BY partition) FROM draftmill.intake_offset GROUP"
        " BY 1"
    ),
    "queue (kind, worker, parked for, count)": (
        "SELECT kind, worker_id, parked_for, count(*) FROM draftmill.queue GROUP BY 1, 2, 3"
    ),
    "sessions (pid, name, state, for seconds, blocked by, query)": (
        "SELECT pid, application_name, state, extract(epoch FROM now() - state_change)::int,"
        " pg_blocking_pids(pid), left(query, 80) FROM pg_stat_activity WHERE datname ="
        " current_database() AND pid <> pg_backend_pid() ORDER BY 2"
    ),
}

# headers is a list of (name, bytes or None).
Record = collections.namedtuple("Record", "topic partition offset key value headers")

_libc = ctypes.CDLL(None)
PR_SET_PDEATHSIG = 1


def free_port():
    """Returns a port below the ephemeral range, so it stays free while its server is down."""
    while True:
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind(("127.0.0.1", random.SystemRandom().randrange(20000, 32000)))
            return probe.getsockname()[1]


def program_for(env, command=None, *options):
    """Sanitizers triple the cost of starting a process, so short commands, `worker --drain` and the
    web UI use the regular build, unless their environment asks for a hook of the test build."""
    never_waits = command in ("submit", "show", "export", "report", "verify") and not any(
        str(option).startswith("--wait") for option in options
    )
    has_hook = ("TEST_SPEEDUP" in env and not never_waits) or "DRAFTMILL_FAILPOINT" in env
    is_service = command == "send" or (command == "worker" and SANITIZES_WORKERS)
    is_service &= "--drain" not in options
    if has_hook or is_service or SANITIZES_COMMANDS or DRAFTMILL != TEST_BUILD:
        return DRAFTMILL
    return REGULAR_BUILD


COMMAND = program_for({})  # for a test that starts a short command itself


def tool(name):
    """Returns the path of a program built from tests/lib."""
    path = f"{BUILD}/test/lib/{name}"
    assert os.access(path, os.X_OK), f"{path} is not built; run: make tools"
    return path


def own_config(folder):
    """Copies config/ into `folder`, and returns the path of the copy's settings file."""
    return f"{shutil.copytree(f'{ROOT}/config', f'{folder}/config')}/draftmill.yaml"


def replace_in(path, old, new):
    """Edits a file atomically, so that a worker that watches it never reads a partial write."""
    with open(path, encoding="utf-8") as file:
        text = file.read()
    assert old in text, f"{path} does not contain {old}"
    with open(f"{path}.new", "w", encoding="utf-8") as file:
        file.write(text.replace(old, new))
    os.replace(f"{path}.new", path)


def undeclare_variables(config, name):
    """Removes the declarations from a copied profile, so that it takes any variable as a string."""
    path = f"{os.path.dirname(config)}/profiles/{name}.yaml"
    with open(path, encoding="utf-8") as file:
        declarations = re.search(r"^variables:\n(  .*\n)+data_subject:.*\n", file.read(), re.M)[0]
    replace_in(path, declarations, "")


DAY_MS = 86400000  # the most active time, and more than enough tokens


def widen_caps(config):
    """Raises the limits of all profiles, so that no job stops with `budget` or `timeout`.

    Either could happen legitimately: a call lost to a kill is charged in full, and a busy machine
    is slow."""
    for path in glob.glob(f"{os.path.dirname(config)}/profiles/*.yaml"):
        with open(path, encoding="utf-8") as file:
            profile = file.read()
        with open(path, "w", encoding="utf-8") as file:
            file.write(
                re.sub(
                    r"^(  max_(?:total_tokens|cost_usd|active_ms): )([\d.]+)",
                    lambda m: f"{m[1]}{min(float(m[2]) * 100, DAY_MS):.0f}",
                    profile,
                    flags=re.M,
                )
            )


class Process:
    """A child process with a log file. It is killed when this program exits.

    It has its own session, because Linux may divide CPU time among sessions first (autogroups).
    Otherwise the processes of all tests together would get as much as one PostgreSQL backend."""

    def __init__(self, command, log_path, env=None, cwd=ROOT, stdin=None, stdout=None):
        self.log_path = log_path
        with open(log_path, "ab") as log:
            self.child = subprocess.Popen(
                command,
                env=env,
                cwd=cwd,
                stdin=stdin or subprocess.DEVNULL,
                stdout=stdout or log,
                stderr=log,
                start_new_session=True,
                preexec_fn=lambda: _libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL),
            )
        self.pid = self.child.pid

    @property
    def alive(self):
        return self.child.poll() is None

    def log(self):
        with open(self.log_path, errors="replace") as log:
            return log.read()

    def last_lines(self):
        """Returns the last two log lines of each event and topic, in order, and with their counts.
        The end of the log would show only the most frequent event."""
        lines, kinds = self.log().splitlines(), collections.defaultdict(list)
        for i, line in enumerate(lines):
            kinds[tuple(re.findall(r'"(?:event|topic)":"([^"]*)"', line))].append(i)
        last = sorted((i, len(found)) for found in kinds.values() for i in found[-2:])
        return [f"{n:5} x {lines[i][:300]}" for i, n in last]

    def peak_bytes(self):
        """Returns the highest resident set size so far."""
        with open(f"/proc/{self.pid}/status") as status:
            return int(re.search(r"VmHWM:\s+(\d+) kB", status.read())[1]) << 10

    def send(self, number):
        if self.alive:
            self.child.send_signal(number)

    def kill(self):
        """Sends SIGKILL and waits for the exit."""
        self.send(signal.SIGKILL)
        return self.child.wait()

    def sigstop(self):
        self.send(signal.SIGSTOP)

    def sigcont(self):
        self.send(signal.SIGCONT)

    def terminate(self, timeout_s=PATIENCE_S):
        """Sends SIGTERM and returns the exit status. Raises AssertionError on timeout."""
        self.send(signal.SIGTERM)
        return self.wait(timeout_s)

    def wait(self, timeout_s=PATIENCE_S):
        """Returns the exit status. Prints the log of a process that failed, for pytest's report."""
        try:
            status = self.child.wait(timeout_s)
        except subprocess.TimeoutExpired:
            raise AssertionError(
                f"process {self.pid} did not exit in {timeout_s} s:\n{self.log()[-3000:]}"
            ) from None
        if status not in (0, -signal.SIGKILL):
            print(f"process {self.pid} exited with status {status}:\n{self.log()[-3000:]}")
        return status

    def end(self):
        """Kills the process, even if it is stopped, and closes its pipes."""
        self.kill()
        for pipe in (self.child.stdin, self.child.stdout):
            if pipe:
                pipe.close()


class Model(Process):
    """Runs tests/lib/model_sim.c. Keyword arguments are its options, such as fail_429=0.1."""

    def __init__(self, folder, **options):
        self.ledger_path = f"{folder}/model-ledger.jsonl"
        options = {"ledger": self.ledger_path, "port": free_port(), **options}
        words = [
            word
            for name, value in options.items()
            for word in ("--" + name.replace("_", "-"), str(value))
        ]
        super().__init__([tool("model_sim"), *words], f"{folder}/model.log", stdout=subprocess.PIPE)
        line = self.child.stdout.readline()
        assert line, f"no model server: {self.log()}"
        self.port = json.loads(line)["port"]
        self.url = f"http://127.0.0.1:{self.port}"

    def _request(self, path, body=None):
        data = None if body is None else json.dumps(body).encode()
        with urllib.request.urlopen(
            urllib.request.Request(self.url + path, data), timeout=PATIENCE_S
        ) as answer:
            return json.load(answer)

    def control(
        self, fail=None, count=-1, of=None, retry_after=None, latency_ms=None, only_new=None
    ):
        """Fails the next `count` requests that contain the text `of`. A count of -1 is unlimited.

        `fail` is one of 429 500 503 504 529 400 401 404 quota filter cut drop hang empty broken
        stream html garbage echo too_large none.

        `latency_ms` also applies to calls in flight, unless `only_new` is set, so HELD_MS delays
        all responses until the test releases them. -1 restores the default latencies."""
        fields = {
            "fail": fail,
            "count": count if fail else None,
            "of": of,
            "retry_after": retry_after,
            "latency_ms": latency_ms,
            "only_new": only_new,
        }
        self._request(
            "/control", {name: value for name, value in fields.items() if value is not None}
        )

    def limit(self, n_requests, window_ms):
        """Allows `n_requests` in each window, and reports that in rate limit headers."""
        self._request("/control", {"limit": n_requests, "window_ms": window_ms})

    def ledger(self):
        """Returns every response sent in full since the server started or was reset, in order."""
        return self._request("/ledger")

    def ledger_file(self):
        """Reads the ledger file, which covers all of this stack's servers, even dead ones."""
        with open(self.ledger_path) as lines:
            return [json.loads(line) for line in lines]

    def stats(self):
        return self._request("/stats")

    def reset(self):
        self._request("/reset", {})


class Proxy(Process):
    """Runs tests/lib/pg_proxy.c, whose header comment describes the edges."""

    def __init__(self, folder, upstream, app):
        command = [tool("pg_proxy"), "--upstream", upstream, "--app", app]
        super().__init__(
            command, f"{folder}/proxy.log", stdin=subprocess.PIPE, stdout=subprocess.PIPE
        )
        self.port = json.loads(self.child.stdout.readline())["port"]
        self._fired, self._responses = queue.Queue(), queue.Queue()
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self.child.stdout:
            word = json.loads(line)
            (self._fired if "fired" in word else self._responses).put(word)

    def _command(self, **command):
        self.child.stdin.write(json.dumps(command).encode() + b"\n")
        self.child.stdin.flush()
        response = self._responses.get(timeout=PATIENCE_S)
        assert "error" not in response, response
        return response

    def arm(self, strike, edge=None, n=1, pid=0, ms=0):
        """Arms a fault (kill, cut or hold) for the n-th Sync from now. "none" disarms."""
        self._command(arm=strike, edge=edge, n=n, pid=pid, ms=ms)

    def wait_fired(self):
        try:
            return self._fired.get(timeout=PATIENCE_S)
        except queue.Empty:
            raise AssertionError(f"the proxy did not fire in {PATIENCE_S} s") from None

    def has_fired(self):
        return not self._fired.empty()

    def count(self):
        return self._command(count=True)["syncs"]


class Stack:
    def __init__(self, config="config/draftmill.yaml", topics=None):
        self.config, self.topics = config, topics or TOPICS
        self.folder = tempfile.mkdtemp(prefix="draftmill-", dir="/tmp")
        os.chmod(self.folder, 0o711)  # PostgreSQL runs as another user, in a subdirectory
        self.settings = {
            "DRAFTMILL_WORKER_STATE_DIR": f"{self.folder}/state",
            "DRAFTMILL_METRICS_LISTEN": "",
            "OPENAI_API_KEY": "test-key",
        }
        # Thousands of open calls reserve more than the shipped cap, and a test of a cap sets
        # its own.
        self.settings["DRAFTMILL_SPEND_DAILY_CAP_USD"] = "off"
        self.broker = self.model = self.proxy = self.brokers = self.conninfo = None
        self.workers = []
        self._pool = None
        self._processes = []
        self._idle = collections.defaultdict(list)  # connections, by conninfo and role

    def __enter__(self):
        return self

    def __exit__(self, error, *_):
        for worker in self.workers:
            if error and not worker.alive:
                worker.wait()  # prints why
        for process in reversed(self._processes):
            process.end()
        self.close_idle()
        if os.path.isdir(f"{self.folder}/pg"):
            self.stop_pg()
        if os.environ.get("KEEP"):
            print(f"kept: {self.folder}")
        else:
            shutil.rmtree(self.folder, ignore_errors=True)

    def _own(self, process):
        self._processes.append(process)
        return process

    # --- PostgreSQL

    def create_database(self):
        """Copies the migrated template on the shared server, which drops the copy on exit. Outside
        tests/run, or with KEEP=1, starts and migrates a private server instead."""
        if not SHARED_SERVER or os.environ.get("KEEP"):
            self.start_migrated_pg()
            return
        name = f"test_{os.urandom(8).hex()}"
        self.conninfo = SHARED_SERVER
        self.sql(f"CREATE DATABASE {name} TEMPLATE migrated")
        self.conninfo = SHARED_SERVER.replace("dbname=postgres", f"dbname={name}")
        if REUSES_SESSIONS and not self._pool:
            self._start_pool()
        self.settings["DRAFTMILL_DATABASE_CONNINFO"] = self.conninfo_of("draftmill_worker")

    def _start_pool(self):
        """Runs tests/lib/pg_pool.c, with a socket in the stack's directory."""
        server = dict(word.split("=", 1) for word in SHARED_SERVER.split())
        sockets = [f"{at}/.s.PGSQL.{server['port']}" for at in (self.folder, server["host"])]
        command = [tool("pg_pool"), *sockets, RESET_SESSION]
        self._pool = self._own(Process(command, f"{self.folder}/pool.log", stdout=subprocess.PIPE))
        assert self._pool.child.stdout.readline(), f"no pool: {self._pool.log()}"

    @contextlib.contextmanager
    def copied_database(self):
        """Uses a copy of the database within the block, for a test that damages what others read.
        No worker or web UI may be running."""
        original, settings, name = self.conninfo, self.settings, f"test_{os.urandom(8).hex()}"
        self.close_idle()
        if self._pool:  # Its idle sessions would prevent the copy.
            self._pool.end()
            self._start_pool()
        ((source,),) = self.sql("SELECT current_database()")
        others = "SELECT FROM pg_stat_activity WHERE datname = %s AND pid <> pg_backend_pid()"
        wait_until(lambda: not self.sql(others, [source]), what=self.describe)
        self.sql(f"CREATE DATABASE {name} TEMPLATE {source}")
        self.conninfo = f"{original} dbname={name}"
        self.settings = {
            **settings,
            "DRAFTMILL_DATABASE_CONNINFO": self.conninfo_of("draftmill_worker"),
            "DRAFTMILL_WORKER_STATE_DIR": f"{self.folder}/state-{name}",
        }
        try:
            yield
        finally:
            self.conninfo, self.settings = original, settings

    def start_pg(self, fsync="off", copy_of="PG_BLANK"):
        """Starts an empty private server, or restarts it on the same port after stop_pg().
        `conninfo` connects as the owner. `copy_of` names a data directory of tests/run."""
        os.makedirs(f"{self.folder}/pg", exist_ok=True)
        # Tests use no fsync, because other tests write to the same disk.
        script = subprocess.run(
            [f"{ROOT}/scripts/services/pg-up", f"{self.folder}/pg"],
            check=True,
            text=True,
            stdout=subprocess.PIPE,
            env={**os.environ, "PG_FSYNC": fsync, "PG_BLANK": os.environ.get(copy_of, "")},
        )
        self.conninfo = script.stdout.strip()
        self.settings["DRAFTMILL_DATABASE_CONNINFO"] = self.conninfo_of("draftmill_worker")

    def start_migrated_pg(self):
        """Starts a private server with the schema. Under tests/run, that is copied."""
        self.start_pg(copy_of="PG_MIGRATED")
        self.migrate()

    def stop_pg(self, mode="immediate"):
        assert os.path.isdir(f"{self.folder}/pg"), "the server is shared; use start_pg()"
        subprocess.run([f"{ROOT}/scripts/services/pg-down", f"{self.folder}/pg", mode], check=True)

    def conninfo_of(self, role, through_proxy=False):
        """Returns a connection string for the same database and another role. It leads through the
        stack's pool of sessions, if there is one."""
        conninfo = self.conninfo
        if self._pool:
            conninfo = conninfo.replace(SHARED_SERVER.split()[0], f"host={self.folder}")
        way = f" host=127.0.0.1 port={self.proxy.port}" if through_proxy else ""
        return f"{conninfo} user={role}{way}"  # libpq uses the last of duplicate keys

    def start_proxy(self, app="draftmill-trail"):
        """Starts the proxy. Workers started later connect to the database through it."""
        words = dict(word.split("=", 1) for word in self.conninfo.split())
        self.proxy = self._own(Proxy(self.folder, f"{words['host']}:{words['port']}", app))
        self.settings["DRAFTMILL_DATABASE_CONNINFO"] = self.conninfo_of(
            "draftmill_worker", through_proxy=True
        )
        return self.proxy

    def connect(self, role=None):
        """Returns a direct connection in autocommit mode. The caller closes it."""
        connection = psycopg2.connect(self.conninfo + (f" user={role}" if role else ""))
        connection.autocommit = True
        return connection

    def close_idle(self):
        """Makes the next sql() start a new session, for settings that apply only to those."""
        for connection in itertools.chain(*self._idle.values()):
            connection.close()
        self._idle.clear()

    def _reconnect(self, role):
        """Returns an idle connection with a clean session, or else a new one. Tests poll, and a
        new server process costs many times as much as the query."""
        while True:
            try:
                connection = self._idle[self.conninfo, role].pop()
            except IndexError:
                connection = self.connect(role)
                connection.cursor().execute("SET jit = off")
                return connection
            try:
                connection.cursor().execute(RESET_SESSION)
                return connection
            except psycopg2.Error:  # the test has stopped the server or ended the session
                connection.close()

    def sql(self, query, parameters=None, role=None):
        """Runs SQL as the owner or as `role`. Returns the rows, or None if there is no result
        set."""
        idle = self._idle[self.conninfo, role]
        connection = self._reconnect(role)
        try:
            with connection.cursor() as cursor:
                cursor.execute(query, parameters)
                # A result without columns has the description ().
                return cursor.fetchall() if cursor.description is not None else None
        finally:
            if (
                role == "draftmill_worker"  # tests count and end that role's sessions
                or connection.info.transaction_status != psycopg2.extensions.TRANSACTION_STATUS_IDLE
            ):
                connection.close()
            else:
                idle.append(connection)

    # --- the broker

    def start_broker(self, topics=None, version=KAFKA):
        """Starts the mock broker, or a real Kafka if `version` is set."""
        topics = topics or self.topics
        if version:
            self.broker = self._own(RealBroker(f"{self.folder}/kafka", version))
            self.broker.make_topics(topics, max_message_bytes=RECORD_BYTES_MAX)
            self.brokers = self.broker.brokers
        else:
            names = [f"{name}:{partitions}" for name, partitions in topics.items()]
            self.broker = self._own(
                Process(
                    [tool("mock_broker"), *names],
                    f"{self.folder}/broker.log",
                    stdout=subprocess.PIPE,
                )
            )
            self.brokers = self.broker.child.stdout.readline().decode().strip()
            assert self.brokers, f"no broker: {self.broker.log()}"
        self.settings["DRAFTMILL_KAFKA_BROKERS"] = self.brokers

    def produce(self, topic, *values, key=None, headers=None, partition=-1):
        """Sends records and waits for their delivery. Headers are [(name, value)]."""
        failures = []
        producer = confluent_kafka.Producer(
            {"bootstrap.servers": self.brokers, "message.max.bytes": RECORD_BYTES_MAX}
        )
        extra = {} if partition < 0 else {"partition": partition}
        for value in values:
            producer.produce(
                topic,
                value,
                key,
                headers=headers,
                **extra,
                on_delivery=lambda error, _: error and failures.append(error),
            )
            producer.poll(0)
        assert producer.flush(PATIENCE_S) == 0 and not failures, failures

    def consume(self, topic):
        """Returns all records currently in the topic, sorted by partition and offset."""
        consumer = confluent_kafka.Consumer(
            {
                "bootstrap.servers": self.brokers,
                "group.id": "outside",
                "enable.auto.commit": False,
                "enable.partition.eof": True,
                "fetch.wait.max.ms": 50,
                "fetch.message.max.bytes": RECORD_BYTES_MAX,
            }
        )
        records, waiting = [], set()
        try:
            for number in consumer.list_topics(topic, timeout=PATIENCE_S).topics[topic].partitions:
                low, high = consumer.get_watermark_offsets(
                    confluent_kafka.TopicPartition(topic, number), timeout=PATIENCE_S
                )
                assert low == 0, f"the mock broker has dropped records of {topic}"
                if high > 0:
                    waiting.add(number)
            consumer.assign(
                [confluent_kafka.TopicPartition(topic, number, 0) for number in waiting]
            )
            while waiting:
                message = consumer.poll(PATIENCE_S)
                assert message is not None, f"timed out reading {topic}, partitions {waiting}"
                if message.error():
                    assert (
                        message.error().code() == confluent_kafka.KafkaError._PARTITION_EOF
                    ), message.error()
                    waiting.discard(message.partition())
                else:
                    records.append(
                        Record(
                            topic,
                            message.partition(),
                            message.offset(),
                            message.key(),
                            message.value(),
                            message.headers() or [],
                        )
                    )
        finally:
            consumer.close()
        return sorted(records, key=lambda record: record[1:3])

    # --- the model

    def start_model(self, **options):
        self.model = self._own(Model(self.folder, **options))
        self.settings["DRAFTMILL_PROVIDERS_OPENAI_BASE_URL"] = f"{self.model.url}/v1"
        self.settings["OPENAI_API_KEY"] = str(options.get("key", "test-key"))
        return self.model

    # --- draftmill

    def environment(self, **more):
        """Returns our environment without draftmill's settings, plus the stack's and `more`."""
        clean = {
            name: value
            for name, value in os.environ.items()
            if not name.startswith(("DRAFTMILL_", "OPENAI_", "GEMINI_", "ANTHROPIC_", "OTEL_"))
        }
        return {**clean, "DRAFTMILL_CONFIG": self.config, **self.settings, **more}

    def draftmill(self, *words, input=None, env=None, check=True, timeout_s=PATIENCE_S):
        """Runs a command and returns the completed process. `check` requires exit status 0."""
        env = self.environment(**(env or {}))
        done = subprocess.run(
            [program_for(env, *words), *words],
            cwd=ROOT,
            env=env,
            input=input,
            text=True,
            capture_output=True,
            timeout=timeout_s,
        )
        assert (
            not check or done.returncode == 0
        ), f"draftmill {' '.join(words)}: {done.returncode}\n{(done.stderr or done.stdout)[-3000:]}"
        return done

    def migrate(self):
        return self.draftmill("migrate", "--database.conninfo", self.conninfo)

    def start_worker(self, *words, env=None):
        """Starts `draftmill worker` with extra arguments. It logs to the stack's directory."""
        log_path = f"{self.folder}/worker-{len(self.workers)}.log"
        env = {
            "DRAFTMILL_WORKER_LEASE_TIMEOUT_MS": str(LEASE_MS),
            **self.environment(**(env or {})),
        }
        command = [program_for(env, "worker", *words), "worker", *words]
        worker = self._own(Process(command, log_path, env=env))
        self.workers.append(worker)
        return worker

    def describe(self):
        """Returns the state of intake, the queue, the sessions and the workers, for the message of
        a wait that has timed out."""
        lines = []
        for title, query in STATE_QUERIES.items():
            lines += [f"{title}:", *(f"  {row}" for row in self.sql(query))]
        if isinstance(self.broker, Process) and not self.broker.alive:
            lines.append(f"the broker has exited:\n{self.broker.log()[-1000:]}")
        for worker in self.workers:
            if worker.alive:
                lines += [f"worker {worker.pid}:", *(f"  {line}" for line in worker.last_lines())]
        return "\n".join(lines)

    def has_lock(self, condition):
        """Whether a session of this database has a row in pg_locks that meets the condition. The
        view also shows other tests' databases, whose tables have the same OIDs."""
        own = "SELECT pid FROM pg_stat_activity WHERE datname = current_database()"
        return bool(self.sql(f"SELECT FROM pg_locks WHERE pid IN ({own}) AND ({condition})"))

    def freeze(self, worker):
        """Stops the only worker between two transactions, so that commands do not wait for its
        locks. Only another worker could end its sessions. `worker.sigcont()` continues it."""
        in_transaction = (
            "SELECT FROM pg_stat_activity JOIN pg_locks USING (pid) WHERE locktype = 'virtualxid' "
            "AND datname = current_database() AND application_name LIKE 'draftmill-%/%'"
        )

        def has_stopped_outside():
            worker.sigstop()
            time.sleep(0.3)  # PostgreSQL may have yet to read what was sent.
            if self.sql(in_transaction):
                worker.sigcont()
                return False
            return True

        wait_until(has_stopped_outside)

    def bury(self, *dead):
        """Expires the leases of killed workers, so that the others take over immediately.

        A short lease is no substitute: on a busy machine, healthy workers would lose theirs too."""
        self.sql(
            (
                "UPDATE draftmill.worker_lease SET lease_until = '-infinity' WHERE worker_id IN "
                "(SELECT worker_id FROM draftmill.worker WHERE pid = ANY(%s))"
            ),
            [[worker.pid for worker in dead]],
        )
