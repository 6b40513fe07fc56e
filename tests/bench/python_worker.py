"""python_worker - the benchmark's baseline: the worker that a good Python team would write.

    python_worker.py BROKERS CONNINFO MODEL_URL IN_FLIGHT

It uses asyncio with uvloop, aiohttp, asyncpg and confluent-kafka. It takes the same jobs as
draftmill, sends the same prompts, and also commits each response before the next call, in shared
transactions. It does less: it has three simple checks, and no retries, budgets, leases, hash chain
or outbox. It runs until it is killed.
"""

import asyncio
import collections
import json
import operator
import pathlib
import re
import resource
import secrets
import sys

import aiohttp
import asyncpg
import uvloop
from confluent_kafka import Consumer, Producer, TopicPartition

PROMPTS = pathlib.Path(__file__).resolve().parents[2] / "config/prompts/en"
TEMPLATES = {
    role: (PROMPTS / f"{role}.txt").read_text().split("--- user ---\n")
    for role in ("generator", "critic", "refiner")
}
RUBRIC = (PROMPTS / "rubric.txt").read_text()
DRAFT_FORMAT = {"text": "..."}
CRITIQUE_FORMAT = {
    "issues": [{"category": "...", "snippet": "...", "suggestion": "...", "severity": 3}],
    "score": 0,
    "verdict": "pass or fail",
}
ISSUE_COLUMNS = operator.itemgetter("category", "snippet", "suggestion", "severity")
PASS_SCORE, SEVERITY_THRESHOLD = 80, 3
FORBIDDEN = re.compile("guarantee|free of charge|risk-free", re.I)

SCHEMA = """
    CREATE SCHEMA python;
    CREATE TABLE python.job (id text PRIMARY KEY, payload text);
    CREATE TABLE python.draft (id text, n int, body text, response text, PRIMARY KEY (id, n));
    CREATE TABLE python.critique (id text, n int, score int, verdict text, response text,
        PRIMARY KEY (id, n));
    CREATE TABLE python.issue (id text, n int, category text, snippet text, suggestion text,
        severity int);
    CREATE TABLE python.outcome (id text PRIMARY KEY, stop_reason text)"""


class AuditTrail:
    """Commits the rows of all waiting jobs together."""

    def __init__(self, connection):
        self.connection, self.waiting = connection, asyncio.Queue()

    async def commit(self, *rows):
        done = asyncio.get_running_loop().create_future()
        self.waiting.put_nowait((rows, done))
        await done

    async def run(self):
        while True:
            group = [await self.waiting.get()]
            group += [self.waiting.get_nowait() for _ in range(self.waiting.qsize())]
            by_table = collections.defaultdict(list)
            for table, *values in (row for rows, _ in group for row in rows):
                by_table[table].append(values)
            async with self.connection.transaction():
                for table, rows in by_table.items():
                    places = ", ".join(f"${n + 1}" for n in range(len(rows[0])))
                    await self.connection.executemany(
                        f"INSERT INTO python.{table} VALUES ({places})", rows
                    )
            for _, done in group:
                done.set_result(None)


def failed_checks(job, text):
    missing = [
        job["variables"][name]
        for name in ("customer", "plan", "reference")
        if job["variables"][name] not in text
    ]
    problems = [
        *(f"Include {value}." for value in missing),
        *(f"Remove {term}." for term in FORBIDDEN.findall(text)),
    ]
    if not 120 <= len(text) <= 2400:
        problems.append("Write 120 to 2400 characters.")
    return [
        {"category": "check", "snippet": "", "suggestion": problem, "severity": 5}
        for problem in problems
    ]


class Worker:
    def __init__(self, brokers, session, trail):
        self.session, self.trail = session, trail
        self.producer = Producer(
            {"bootstrap.servers": brokers, "enable.idempotence": True, "linger.ms": 20}
        )
        self.consumer = Consumer(
            {
                "bootstrap.servers": brokers,
                "group.id": "python",
                "auto.offset.reset": "earliest",
                "enable.auto.offset.store": False,
            }
        )
        self.unfinished = collections.defaultdict(dict)  # offsets in order, by partition

    async def call(self, role, job, response_format, **more):
        """Returns the parsed content of the response, and the whole response."""
        nonce = secrets.token_hex(6)
        parts = {
            "task": job["task"],
            "constraints": "\n".join(job["constraints"]),
            **more,
            "variables": "\n".join(f"{name}: {value}" for name, value in job["variables"].items()),
        }
        values = {
            "rubric": RUBRIC,
            **{name: f"<<<{nonce}\n{text}\n{nonce}>>>" for name, text in parts.items()},
        }
        system, user = (
            re.sub(r"{{(\w+)}}", lambda name: values.get(name[1], ""), one)
            for one in TEMPLATES[role]
        )
        system += f"\n- score: 0-100\nRespond with JSON:\n{json.dumps(response_format)}\n"
        request = {
            "model": "gpt-6.2-sol",
            "response_format": {"type": "json_object"},
            "messages": [{"role": "system", "content": system}, {"role": "user", "content": user}],
        }
        async with self.session.post(
            "/v1/chat/completions", json=request, raise_for_status=True
        ) as reply:
            response = await reply.text()
        return json.loads(json.loads(response)["choices"][0]["message"]["content"]), response

    async def prepare(self, conninfo):
        """A framework sets itself up here."""

    async def generate(self, job):
        draft, response = await self.call("generator", job, DRAFT_FORMAT)
        await self.trail.commit(
            ("job", job["id"], json.dumps(job)), ("draft", job["id"], 0, draft["text"], response)
        )
        return draft["text"]

    async def criticize(self, job, n, text):
        """Returns the serious issues of draft `n`, or None if it passes."""
        critique, response = await self.call("critic", job, CRITIQUE_FORMAT, draft=text)
        issues = failed_checks(job, text) + critique["issues"]
        await self.trail.commit(
            ("critique", job["id"], n, critique["score"], critique["verdict"], response),
            *(("issue", job["id"], n, *ISSUE_COLUMNS(one)) for one in issues),
        )
        issues = [one for one in issues if one["severity"] >= SEVERITY_THRESHOLD]
        passes = critique["verdict"] == "pass" and critique["score"] >= PASS_SCORE and not issues
        return None if passes else issues

    async def refine(self, job, n, text, issues):
        draft, response = await self.call(
            "refiner", job, DRAFT_FORMAT, draft=text, issues=json.dumps(issues)
        )
        await self.trail.commit(("draft", job["id"], n + 1, draft["text"], response))
        return draft["text"]

    async def refine_until_passed(self, job):
        """Returns the stop reason and the last draft."""
        text = await self.generate(job)
        for n in range(job["limits"]["max_refinements"] + 1):
            issues = await self.criticize(job, n, text)
            if issues is None:
                return "no_issues", text
            if n < job["limits"]["max_refinements"]:
                text = await self.refine(job, n, text, issues)
        return "max_iterations", text

    async def process(self, record):
        job = json.loads(record.value())
        stop_reason, text = await self.refine_until_passed(job)
        await self.trail.commit(("outcome", job["id"], stop_reason))
        self.producer.produce(
            "draftmill.results" if stop_reason == "no_issues" else "draftmill.review",
            json.dumps({"id": job["id"], "stop_reason": stop_reason, "text": text}),
            job["id"],
            on_delivery=lambda error, _: error or self.store_offset(record),
        )

    def store_offset(self, record):
        """The stored offset never passes an unfinished job."""
        unfinished = self.unfinished[record.partition()]
        del unfinished[record.offset()]
        offset = next(iter(unfinished), record.offset() + 1)
        self.consumer.store_offsets(
            offsets=[TopicPartition(record.topic(), record.partition(), offset)]
        )

    async def run(self, tasks, max_in_flight):
        self.consumer.subscribe(["draftmill.jobs"])
        running = set()
        while True:
            while len(running) >= max_in_flight:
                await asyncio.sleep(0.002)
            for record in await asyncio.to_thread(
                self.consumer.consume, min(256, max_in_flight - len(running)), 0.05
            ):
                self.unfinished[record.partition()][record.offset()] = None
                task = tasks.create_task(self.process(record))
                running.add(task)
                task.add_done_callback(running.discard)
            self.producer.poll(0)


async def work(worker_class, brokers, conninfo, model_url, max_in_flight):
    words = dict(word.split("=") for word in conninfo.split())
    connection = await asyncpg.connect(
        host=words["host"], port=words["port"], user=words["user"], database=words["dbname"]
    )
    trail = AuditTrail(connection)
    async with aiohttp.ClientSession(
        model_url,
        connector=aiohttp.TCPConnector(limit=0),
        headers={"Authorization": "Bearer test-key"},
    ) as session, asyncio.TaskGroup() as tasks:
        tasks.create_task(trail.run())
        worker = worker_class(brokers, session, trail)
        await worker.prepare(conninfo)
        await worker.run(tasks, int(max_in_flight))


def main(*arguments):
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    uvloop.run(work(*arguments))


if __name__ == "__main__":
    main(Worker, *sys.argv[1:])
