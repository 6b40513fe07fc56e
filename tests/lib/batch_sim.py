"""batch_sim - a strict batch server in the forms of OpenAI, Azure OpenAI and Anthropic.

It follows the vendors' documentation, not draftmill's client. It sits in front of model_sim, which
answers live calls and the rows of batches alike, and it keeps its own ledger.

    with BatchSim(stack.model.url) as sim:        # at URL/v1, or at URL/openai/v1 for Azure
        sim.plan(n_run=3)                         # the next batch expires after three rows
        sim.fail("create", LOST)                  # and the response to its creation is lost
        pause = sim.pause("download", AFTER)      # stops a request until pause.resume()

The operations are upload, create, list, poll, cancel, download, delete and live. A request that a
vendor would reject as malformed, or that harms a foreign batch, is recorded in `violations`.
"""

import collections
import contextlib
import dataclasses
import datetime
import hashlib
import http.client
import http.server
import json
import os
import re
import threading
import time
import urllib.parse

from money import input_tokens

OPENAI, AZURE, ANTHROPIC = "openai", "azure", "anthropic"
BEFORE, AFTER = "before", "after"  # the request takes effect

# Ways in which a request fails. An HTTP status is another, and it has no effect.
DROPPED = "dropped"  # the connection closes, and the request has no effect
LOST = "lost"  # the request takes effect, and then the connection closes
BAD_GATEWAY = "bad gateway"  # the request takes effect, and a proxy responds with 502
CUT = "cut"  # the request takes effect, and half of the response arrives

KEY = "test-key"
DAY_S = 24 * 3600
# Azure serves each deployment either live or in batches, and responds with the name of its model.
LIVE_DEPLOYMENTS = {"our-writer": "gpt-5.4-2026-03-05", "our-critic": "gpt-5.4-mini-2026-03-17"}
BATCH_DEPLOYMENTS = {"our-writer-batch": "gpt-5.4-2026-03-05"}
ROWS_MAX = {OPENAI: 50_000, AZURE: 100_000, ANTHROPIC: 100_000}
BYTES_MAX = {OPENAI: 200e6, AZURE: 200e6, ANTHROPIC: 256e6}
# List prices in USD per million tokens: input, cached input, output. A row costs half.
PRICES = {
    "gpt-6.2-sol": (2, 0.1, 10),
    "gpt-6.2-sol-2026-11-17": (2, 0.1, 10),
    "gpt-6-luna": (0.1, 0.01, 0.5),
    "gpt-5.4-2026-03-05": (2.5, 0.25, 15),
    "gpt-5.4-mini-2026-03-17": (0.75, 0.075, 4.5),
    "claude-sonnet-5-5": (2, 0.1, 10),
    "claude-haiku-5-5": (0.1, 0.01, 0.5),
}
ANTHROPIC_ERRORS = {
    400: "invalid_request_error",
    401: "authentication_error",
    404: "not_found_error",
    413: "request_too_large",
    429: "rate_limit_error",
    529: "overloaded_error",
}

# A billed response. `batch` is None for a live call. `prompt` is a hash that covers the nonce, and
# `order` is the position of the request or of the batch's creation among all orders.
Charge = collections.namedtuple("Charge", "response_id batch model prompt request order micro_usd")
# The result of a row. `status` is None if the row did not run.
Row = collections.namedtuple("Row", "id status body")


@dataclasses.dataclass
class Plan:
    """What happens to one batch."""

    is_held: bool = False  # it stays in progress until release() or a cancellation
    n_run: int = None  # only so many rows run; then it expires, unless it was canceled
    errors: dict = dataclasses.field(default_factory=dict)  # HTTP status by row number
    edit: callable = list  # changes the list of results, after they were billed
    hides_results: bool = False  # it counts successes, but has no results until this is reset
    # OpenAI and Azure: it fails validation, and names these; None names none
    invalid_rows: tuple = ()
    outage: int = None  # the HTTP status of every row


@dataclasses.dataclass
class Batch:
    id: str
    form: str
    requests: list  # of (custom_id, body as bytes); emptied when the batch ends
    plan: Plan
    order: int = 0
    given: dict = dataclasses.field(default_factory=dict)  # OpenAI's creation request
    is_foreign: bool = False
    status: str = "in_progress"  # in OpenAI's words
    errors: list = None
    counts: collections.Counter = dataclasses.field(default_factory=collections.Counter)
    files: dict = dataclasses.field(default_factory=dict)  # by "output" and "error"
    results: bytes = None  # Anthropic's
    is_deleted: bool = False

    def __post_init__(self):
        self.created_s, self.n_rows = time.time(), len(self.requests)

    @property
    def has_ended(self):
        return self.status not in ("in_progress", "cancelling")


class Pause:
    """Stops one request. `is_reached` is set when it has arrived."""

    def __init__(self):
        self.is_reached, self.is_dropped, self._resumed = False, False, threading.Event()

    def resume(self, drop=False):
        """Lets the request continue, or with `drop` closes its connection instead."""
        self.is_dropped = drop
        self._resumed.set()

    def wait(self):
        self.is_reached = True
        self._resumed.wait()
        if self.is_dropped:
            raise ConnectionAbortedError


class Refusal(Exception):
    def __init__(self, status, message, is_violation=False):
        self.status, self.message, self.is_violation = status, message, is_violation


def require(condition, message, status=400):
    if not condition:
        raise Refusal(status, message, is_violation=True)


def require_members(value, required, optional=""):
    require(isinstance(value, dict), "not an object")
    required = set(required.split())
    require(required <= set(value) <= required | set(optional.split()), f"members {list(value)}")


def parse(data):
    try:
        return json.loads(data.decode())
    except ValueError as error:
        raise Refusal(400, f"invalid JSON: {error}", is_violation=True) from None


def encode(value):
    return json.dumps(value, ensure_ascii=False).encode()


def as_served(request):
    """Returns the request with the model in place of the name of its deployment."""
    name = request["model"]
    return {**request, "model": (LIVE_DEPLOYMENTS | BATCH_DEPLOYMENTS).get(name, name)}


def fingerprint(value):
    return hashlib.sha256(encode(value)).digest()


def new_id(prefix):
    return prefix + os.urandom(12).hex()


def error_body(form, status, message):
    if form == ANTHROPIC:
        kind = ANTHROPIC_ERRORS.get(status, "api_error")
        return {"type": "error", "error": {"type": kind, "message": message}}
    kind = "server_error" if status >= 500 else "invalid_request_error"
    return {"error": {"message": message, "type": kind, "param": None, "code": None}}


def list_price(response):
    """Returns the price of a live response in micro-USD."""
    usage = response["usage"]
    tokens = (
        *input_tokens(usage),
        usage["completion_tokens" if "prompt_tokens" in usage else "output_tokens"],
    )
    return sum(n * price for n, price in zip(tokens, PRICES[response["model"]]))


# ---- results


def openai_line(row, batch):
    line = {"id": new_id("batch_req_"), "custom_id": row.id, "response": None, "error": None}
    if row.status:
        line["response"] = {"status_code": row.status, "request_id": new_id(""), "body": row.body}
    else:
        code = "batch_cancelled" if batch.status == "cancelled" else "batch_expired"
        line["error"] = {"code": code, "message": "This request could not be executed."}
    return encode(line) + b"\n"


def anthropic_line(row, batch):
    if row.status == 200:
        usage = {**row.body["usage"], "service_tier": "batch"}
        result = {"type": "succeeded", "message": {**row.body, "usage": usage}}
    elif row.status:
        error = error_body(ANTHROPIC, row.status, row.body["error"]["message"])
        result = {"type": "errored", "error": error}
    else:
        result = {"type": "canceled" if batch.status == "cancelled" else "expired"}
    return encode({"custom_id": row.id, "result": result}) + b"\n"


def openai_batch(batch):
    files = {} if batch.plan.hides_results else batch.files
    total = 0 if batch.errors else batch.n_rows
    return {
        "id": batch.id,
        "object": "batch",
        "metadata": None,
        **batch.given,
        "status": batch.status,
        "created_at": int(batch.created_s),
        "expires_at": None if batch.form == AZURE else int(batch.created_s) + DAY_S,
        "errors": batch.errors and {"object": "list", "data": batch.errors},
        # Azure has an empty string where OpenAI has null.
        **{
            f"{kind}_file_id": files.get(kind, "" if batch.form == AZURE else None)
            for kind in ("output", "error")
        },
        "request_counts": {
            "total": total,
            "completed": batch.counts["succeeded"],
            "failed": batch.counts["errored"] + batch.counts["not run"],
        },
    }


def anthropic_batch(batch):
    def rfc3339(seconds):
        at = datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc)
        return at.strftime("%Y-%m-%dT%H:%M:%S.%f+00:00")

    counts = dict.fromkeys(("processing", "succeeded", "errored", "canceled", "expired"), 0)
    if batch.has_ended:
        counts.update(succeeded=batch.counts["succeeded"], errored=batch.counts["errored"])
        counts["canceled" if batch.status == "cancelled" else "expired"] = batch.counts["not run"]
    else:
        counts["processing"] = batch.n_rows
    status = {"in_progress": "in_progress", "cancelling": "canceling"}.get(batch.status, "ended")
    return {
        "id": batch.id,
        "type": "message_batch",
        "processing_status": status,
        "request_counts": counts,
        "created_at": rfc3339(batch.created_s),
        "expires_at": rfc3339(batch.created_s + DAY_S),
        "archived_at": None,
        "ended_at": rfc3339(time.time()) if batch.has_ended else None,
        # The API key must not follow this link.
        "results_url": "http://127.0.0.1:1/results" if batch.has_ended else None,
    }


def describe(batch):
    return anthropic_batch(batch) if batch.form == ANTHROPIC else openai_batch(batch)


# ---- the server

ROUTES = [  # method, path, operation, method of BatchSim
    ("POST", r"/files", "upload", "_upload"),
    ("GET", r"/files", "list_files", "_list_files"),
    ("GET", r"/files/([\w-]+)/content", "download", "_file_content"),
    ("DELETE", r"/files/([\w-]+)", "delete", "_delete_file"),
    ("POST", r"/batches", "create", "_create_from_file"),
    ("POST", r"/messages/batches", "create", "_create_inline"),
    ("GET", r"(?:/messages)?/batches", "list", "_list"),
    ("GET", r"(?:/messages)?/batches/(\w+)", "poll", "_poll"),
    ("POST", r"(?:/messages)?/batches/(\w+)/cancel", "cancel", "_cancel"),
    ("GET", r"/messages/batches/(\w+)/results", "download", "_results"),
    ("DELETE", r"/messages/batches/(\w+)", "delete", "_delete_batch"),
    ("POST", r"/chat/completions|/messages", "live", "_live"),
]
Request = collections.namedtuple("Request", "form query headers body")


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def serve(self):
        sim, url = self.server, urllib.parse.urlsplit(self.path)
        n_bytes = int(self.headers["Content-Length"] or 0)
        body = self.rfile.read(n_bytes)
        if len(body) < n_bytes:
            raise ConnectionAbortedError
        prefix, _, path = url.path.partition("/v1")
        form = AZURE if prefix else ANTHROPIC if path.startswith("/messages") else OPENAI
        request = Request(form, dict(urllib.parse.parse_qsl(url.query)), self.headers, body)
        try:
            status, answer, fault = sim.respond(self.command, prefix, path, request)
        except Refusal as refusal:
            if refusal.is_violation:
                sim.violations.append(f"{self.command} {self.path}: {refusal.message}")
            status, answer, fault = (
                refusal.status,
                error_body(form, refusal.status, refusal.message),
                None,
            )
        answer = answer if isinstance(answer, bytes) else encode(answer)
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", len(answer))
        self.end_headers()
        self.wfile.write(answer[: len(answer) // 2] if fault == CUT else answer)
        self.close_connection |= fault == CUT

    do_GET = do_POST = do_DELETE = serve

    def handle(self):
        with contextlib.suppress(ConnectionError):
            super().handle()

    def log_message(self, *_):
        pass


class BatchSim(http.server.ThreadingHTTPServer):
    """Tests may read `ledger`, `batches`, `files`, `n_requests` and `violations`, and may set:

    queue_rows_max  the provider's queue holds so many rows; OpenAI and Azure fail a batch that
                    does not fit, and Anthropic responds with 413 or 429
    page_max        the longest page of a list
    default_plan    returns the Plan of a batch for which plan() was not called
    default_fault   returns the fault, or None, of an operation for which fail() was not called
    """

    request_queue_size = 512

    def __init__(self, upstream):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.ledger, self.batches, self.files, self.violations = [], [], {}, []
        self.n_requests = collections.Counter()
        self._upstream = urllib.parse.urlsplit(upstream).netloc
        self._lock = threading.Condition()
        self._thread = threading.local()
        self._n_orders, self._uploads = 0, {}
        self.reset()
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def server_bind(self):
        self.socket.bind(self.server_address)  # without HTTPServer's lookup of the host name
        self.server_port = self.socket.getsockname()[1]

    # ---- for tests

    def reset(self):
        """Ends all faults and limits. The batches and the ledger stay."""
        self.queue_rows_max, self.page_max = float("inf"), 1000
        self.default_plan, self.default_fault = Plan, lambda operation: None
        self._plans, self._faults, self._pauses = [], collections.defaultdict(list), {}

    def plan(self, **fields):
        """Sets the Plan of the next batch that has none yet, and returns it."""
        self._plans.append(Plan(**fields))
        return self._plans[-1]

    def fail(self, operation, *faults):
        """Makes the next requests of an operation fail, each in its way. None lets one succeed."""
        self._faults[operation] += faults

    def n_faults_left(self):
        return sum(map(len, self._faults.values()))

    def pause(self, operation, when):
        return self._pauses.setdefault((operation, when), Pause())

    def release(self):
        """Lets all held batches of the client run."""
        with self._lock:
            for batch in self.own_batches():
                batch.plan.is_held = False
            self._lock.notify_all()

    def add_foreign(self, form, n_rows, **plan):
        """Adds a batch of another program in the same workspace."""
        requests = [(f"other-{number}", None) for number in range(n_rows)]
        return self._start(
            Batch(self._batch_id(form), form, requests, Plan(**plan), is_foreign=True)
        )

    def pass_time(self, seconds):
        for batch in self.batches:
            batch.created_s -= seconds

    def own_batches(self):
        return [batch for batch in self.batches if not batch.is_foreign]

    def leftovers(self):
        """Returns the IDs of everything that still holds the client's text, or is still running."""
        return list(self.files) + [
            batch.id
            for batch in self.own_batches()
            if not batch.has_ended or batch.form == ANTHROPIC and not batch.is_deleted
        ]

    # ---- requests

    def respond(self, method, prefix, path, request):
        """Returns the status, the body, and the fault that applies to their delivery."""
        routes = [
            (match, operation, name)
            for verb, pattern, operation, name in ROUTES
            if verb == method and (match := re.fullmatch(pattern, path))
        ]
        require(routes and prefix in ("", "/openai"), "unknown URL", 404)
        ((match, operation, name),) = routes
        self._authorize(request)
        with self._lock:
            self.n_requests[operation] += 1
            waiting = self._faults[operation]
            fault = waiting.pop(0) if waiting else self.default_fault(operation)
        self._stop_at(operation, BEFORE)
        if fault == DROPPED:
            raise ConnectionAbortedError
        if isinstance(fault, int):
            raise Refusal(fault, "a simulated failure")
        with contextlib.nullcontext() if operation == "live" else self._lock:
            answer = getattr(self, name)(request, *match.groups())
        self._stop_at(operation, AFTER)
        if fault == LOST:
            raise ConnectionAbortedError
        if fault == BAD_GATEWAY:
            return 502, b"<html>Bad Gateway</html>", None
        return (*answer, fault) if operation == "live" else (200, answer, fault)

    def _stop_at(self, *edge):
        if pause := self._pauses.pop(edge, None):
            pause.wait()

    def _authorize(self, request):
        headers = request.headers
        if request.form == ANTHROPIC:
            require(headers["x-api-key"] == KEY, "invalid x-api-key", 401)
            require(headers["anthropic-version"], "anthropic-version is required")
        elif request.form == AZURE:
            require(headers["api-key"] == KEY, "invalid api-key", 401)
        else:
            require(headers["Authorization"] == f"Bearer {KEY}", "invalid API key", 401)

    def _json(self, request):
        require(request.headers.get_content_type() == "application/json", "Content-Type", 415)
        return parse(request.body)

    def _live(self, request):
        body = self._json(request)
        if request.form == AZURE:
            require(body["model"] in LIVE_DEPLOYMENTS, "no such deployment", 404)
            body["model"] = LIVE_DEPLOYMENTS[body["model"]]
        return self._complete(request.form, encode(body), None, self._order())

    def _upload(self, request):
        require(request.headers.get_content_type() == "multipart/form-data", "Content-Type", 415)
        require(len(request.body) <= BYTES_MAX[request.form], "the file is too large", 413)
        boundary = b"\r\n--" + request.headers.get_boundary().encode()
        _, *parts, end = (b"\r\n" + request.body).split(boundary)
        require(end.strip() == b"--", "the last boundary is missing")
        fields = {}
        for head, _, value in (part.partition(b"\r\n\r\n") for part in parts):
            name = re.search(rb'; name="([^"]+)"', head)[1].decode()
            require(name != "file" or re.search(rb'filename="[^"]+\.jsonl"', head), "not .jsonl")
            fields[name] = value
        require_members(fields, "purpose file", "expires_after[anchor] expires_after[seconds]")
        require(fields["purpose"] == b"batch", "purpose")
        require(3600 <= int(fields.get("expires_after[seconds]", 3600)) <= 30 * DAY_S, "seconds")
        id = self._add_file(fields["file"])
        self._uploads[id] = re.search(rb'filename="([^"]+)"', request.body)[1].decode()
        return {
            "id": id,
            "object": "file",
            "purpose": "batch",
            "bytes": len(fields["file"]),
            "created_at": int(time.time()),
            "status": "processed",
        }

    def _list_files(self, request):
        files = [
            {"id": id, "object": "file", "purpose": "batch", "filename": name}
            for id, name in reversed(self._uploads.items())
            if id in self.files
        ]
        return {"object": "list", "data": files[: int(request.query["limit"])]}

    def _add_file(self, content):
        id = new_id("file-")
        self.files[id] = content
        return id

    def _file_content(self, request, id):
        if id not in self.files:
            raise Refusal(404, "No such File object")
        return self.files[id]

    def _delete_file(self, request, id):
        self._file_content(request, id)
        del self.files[id]
        return {"id": id, "object": "file", "deleted": True}

    def _create_from_file(self, request):
        given = self._json(request)
        require_members(
            given, "input_file_id endpoint completion_window", "metadata output_expires_after"
        )
        endpoint = "/chat/completions" if request.form == AZURE else "/v1/chat/completions"
        require(
            (given["endpoint"], given["completion_window"]) == (endpoint, "24h"),
            "endpoint or window",
        )
        require(
            all(
                len(name) <= 64 and isinstance(value, str) and len(value) <= 512
                for name, value in given.get("metadata", {}).items()
            ),
            "metadata",
        )
        lines = [
            parse(line) for line in self._file_content(request, given["input_file_id"]).splitlines()
        ]
        for line in lines:
            require_members(line, "custom_id method url body")
            require((line["method"], line["url"]) == ("POST", endpoint), "method or url")
        models = {line["body"]["model"] for line in lines}
        require(len(models) == 1, "a batch has one model")
        require((request.form == AZURE) == (models <= set(BATCH_DEPLOYMENTS)), "the deployment")
        batch = self._new_batch(request.form, [(line["custom_id"], line["body"]) for line in lines])
        batch.given = given
        if self._n_queued() + batch.n_rows > self.queue_rows_max:
            batch.errors = [
                {
                    "code": "token_limit_exceeded",
                    "line": None,
                    "param": None,
                    "message": "Enqueued token limit reached.",
                }
            ]
        else:
            batch.errors = [
                {
                    "code": "invalid_request",
                    "line": None if row is None else row + 1,
                    "param": "body",
                    "message": "This line is invalid.",
                }
                for row in self._with_plan(batch).plan.invalid_rows
            ] or None
        return {**describe(self._start(batch)), "status": "validating", "errors": None}

    def _create_inline(self, request):
        require(len(request.body) <= BYTES_MAX[ANTHROPIC], "the request is too large", 413)
        given = self._json(request)
        require_members(given, "requests")
        for row in given["requests"]:
            require_members(row, "custom_id params")
        batch = self._new_batch(
            ANTHROPIC, [(row["custom_id"], row["params"]) for row in given["requests"]]
        )
        if self._n_queued() + batch.n_rows > self.queue_rows_max:
            raise Refusal(413 if batch.n_rows > self.queue_rows_max else 429, "too many requests")
        return describe(self._start(self._with_plan(batch)))

    def _list(self, request):
        after, limit_max = ("after_id", 1000) if request.form == ANTHROPIC else ("after", 100)
        require_members(request.query, "", f"limit {after}")
        limit = int(request.query.get("limit", 20))
        require(1 <= limit <= limit_max, "limit")
        rest = [batch for batch in reversed(self.batches) if batch.form == request.form]
        if after in request.query:
            rest = rest[[batch.id for batch in rest].index(request.query[after]) + 1 :]
        rest = [batch for batch in rest if not batch.is_deleted]
        page = rest[: min(limit, self.page_max)]
        return {
            "data": list(map(describe, page)),
            "has_more": len(rest) > len(page),
            "first_id": page[0].id if page else None,
            "last_id": page[-1].id if page else None,
        }

    def _find(self, request, id):
        for batch in self.batches:
            if (batch.id, batch.form) == (id, request.form) and not batch.is_deleted:
                return batch
        raise Refusal(404, "no such batch")

    def _poll(self, request, id):
        return describe(self._find(request, id))

    def _cancel(self, request, id):
        batch = self._find(request, id)
        require(not batch.is_foreign, "a foreign batch was canceled")
        if batch.has_ended:
            raise Refusal(400 if request.form == ANTHROPIC else 409, "the batch has ended")
        batch.status = "cancelling"
        self._lock.notify_all()
        return describe(batch)

    def _results(self, request, id):
        batch = self._find(request, id)
        require(batch.has_ended, "the batch has not ended")
        if batch.plan.hides_results:
            raise Refusal(404, "no results")
        return batch.results

    def _delete_batch(self, request, id):
        batch = self._find(request, id)
        require(not batch.is_foreign, "a foreign batch was deleted")
        require(batch.has_ended, "the batch has not ended")
        batch.is_deleted, batch.results = True, None
        return {"id": id, "type": "message_batch_deleted"}

    # ---- running a batch

    def _order(self):
        with self._lock:
            self._n_orders += 1
            return self._n_orders

    def _batch_id(self, form):
        return new_id("msgbatch_" if form == ANTHROPIC else "batch_")

    def _n_queued(self):
        return sum(batch.n_rows for batch in self.own_batches() if not batch.has_ended)

    def _new_batch(self, form, requests):
        require(1 <= len(requests) <= ROWS_MAX[form], "the number of rows")
        require(len(dict(requests)) == len(requests), "a custom_id is repeated")
        for id, body in requests:
            require(re.fullmatch(r"[A-Za-z0-9_-]{1,64}", id), f"custom_id {id}")
            require(not {"stream", "stream_options", "service_tier"} & set(body), "a live option")
        requests = [(id, encode(as_served(body))) for id, body in requests]
        return Batch(self._batch_id(form), form, requests, Plan(), self._order())

    def _with_plan(self, batch):
        batch.plan = self._plans.pop(0) if self._plans else self.default_plan()
        return batch

    def _start(self, batch):
        if batch.errors:
            batch.status, batch.requests = "failed", []
        else:
            threading.Thread(target=self._run, args=[batch], daemon=True).start()
        self.batches.append(batch)
        return batch

    def _run(self, batch):
        plan = batch.plan
        with self._lock:
            self._lock.wait_for(lambda: not plan.is_held or batch.status == "cancelling")
            n_run = plan.n_run if plan.n_run is not None else 0 if plan.is_held else batch.n_rows
        rows = [
            self._run_row(batch, number) if number < n_run else Row(id, None, None)
            for number, (id, _) in enumerate(batch.requests)
        ]
        with self._lock:
            if n_run < batch.n_rows and batch.form == AZURE:  # it never expires
                self._lock.wait_for(lambda: batch.status == "cancelling")
            self._end(batch, rows)

    def _run_row(self, batch, number):
        id, body = batch.requests[number]
        if status := batch.plan.errors.get(number, batch.plan.outage):
            return Row(id, status, error_body(batch.form, status, "a simulated failure"))
        if batch.is_foreign:
            return Row(
                id,
                200,
                {
                    "id": new_id("msg_"),
                    "type": "message",
                    "stop_reason": "end_turn",
                    "content": [{"type": "text", "text": "Not ours."}],
                    "usage": {},
                },
            )
        return Row(id, *self._complete(batch.form, body, batch.id, batch.order))

    def _end(self, batch, rows):
        batch.counts.update(
            {200: "succeeded", None: "not run"}.get(row.status, "errored") for row in rows
        )
        batch.status = (
            "cancelled"
            if batch.status == "cancelling"
            else "expired" if batch.counts["not run"] else "completed"
        )
        batch.requests, rows = [], batch.plan.edit(rows)
        if batch.form == ANTHROPIC:
            batch.results = b"".join(anthropic_line(row, batch) for row in rows)
        elif not batch.is_foreign:
            for kind in ("output", "error"):
                lines = [
                    openai_line(row, batch)
                    for row in rows
                    if (row.status == 200) == (kind == "output")
                ]
                if lines:
                    batch.files[kind] = self._add_file(b"".join(lines))

    def _complete(self, form, body, batch_id, order):
        """Gets a response from model_sim and bills it. Returns the status and the body."""
        if not hasattr(self._thread, "model"):
            self._thread.model = http.client.HTTPConnection(self._upstream)
        path = "/v1/messages" if form == ANTHROPIC else "/v1/chat/completions"
        self._thread.model.request(
            "POST",
            path,
            body,
            {"Authorization": f"Bearer {KEY}", "x-api-key": KEY, "anthropic-version": "2023-06-01"},
        )
        reply = self._thread.model.getresponse()
        response = json.load(reply)
        if reply.status == 200:
            request = json.loads(body)
            prompt = fingerprint([request.get("system"), request["messages"]])
            self.ledger.append(
                Charge(
                    response["id"],
                    batch_id,
                    response["model"],
                    prompt,
                    fingerprint(request),
                    order,
                    list_price(response) / (2 if batch_id else 1),
                )
            )
        return reply.status, response
