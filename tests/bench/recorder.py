"""recorder - an HTTP proxy between draftmill and a model's API that stores every response.

A Tape is one sequence of calls. The nth time that any tape sends a request, it gets the nth
response that was ever given to that request. So tapes share their responses wherever their prompts
agree, a repeated request still gets a new sample, and a second run calls the model only for prompts
that have changed. Request headers, which hold the API key, are not stored."""

import collections
import hashlib
import http.server
import json
import re
import threading
import urllib.error
import urllib.parse
import urllib.request

# Each call has a random nonce, which would defeat both this cache and the server's prompt cache.
# The model sees a fixed one instead. That is safe only because the jobs are trusted.
NONCE = re.compile(rb"<<<([0-9a-f]{12})")
FIXED_NONCE = b"d47e09b3a6c1"
OWN_HEADERS = {"host", "connection", "content-length", "accept-encoding", "expect"}

Call = collections.namedtuple("Call", "request response is_replayed")


class Tape:
    """Records the calls that are sent to `url`, in `calls`. They must come one at a time."""

    def __init__(self, recorder, url):
        self.recorder, self.url, self.calls = recorder, url, []
        self.answer_next = None  # a function that answers the next request, off the record

    def respond(self, path, headers, body):
        if answer := self.answer_next:
            self.answer_next = None
            return json.dumps(answer(json.loads(body))).encode()
        nonce = match[1] if (match := NONCE.search(body)) else FIXED_NONCE
        body = body.replace(nonce, FIXED_NONCE)
        request = json.loads(body)
        n_earlier = sum(call.request == request for call in self.calls)
        digest = hashlib.sha256(path.encode() + body).hexdigest()
        file = self.recorder.folder / f"{digest[:32]}-{n_earlier}.json"
        is_replayed = file.exists()
        if not is_replayed:
            partial = file.with_suffix(".partial")
            partial.write_bytes(self.recorder.forward(path, headers, body))
            partial.rename(file)
        response = file.read_bytes()
        self.calls.append(Call(request, json.loads(response), is_replayed))
        return response.replace(FIXED_NONCE, nonce)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        _, tape_no, path = self.path.split("/", 2)
        headers = {
            name: value for name, value in self.headers.items() if name.lower() not in OWN_HEADERS
        }
        body = self.rfile.read(int(self.headers["Content-Length"]))
        try:
            self.reply(200, self.server.tapes[int(tape_no)].respond(path, headers, body))
        except urllib.error.HTTPError as error:
            self.reply(error.code, error.read(), error.headers["Retry-After"])
        except OSError as error:
            self.reply(502, json.dumps({"error": {"message": str(error)}}).encode())

    def reply(self, status, body, retry_after=None):
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        if retry_after:
            self.send_header("Retry-After", retry_after)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Recorder(http.server.ThreadingHTTPServer):
    """Serves until the process exits. Stores the responses of the API at `base_url` in `folder`."""

    request_queue_size = 128

    def __init__(self, base_url, folder):
        super().__init__(("127.0.0.1", 0), Handler)
        self.base_url, self.folder, self.tapes = base_url.rstrip("/"), folder, []
        is_local = urllib.parse.urlsplit(base_url).hostname in ("localhost", "127.0.0.1", "::1")
        proxies = urllib.request.ProxyHandler({} if is_local else None)
        self.opener = urllib.request.build_opener(proxies)
        folder.mkdir(parents=True, exist_ok=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def new_tape(self):
        self.tapes.append(Tape(self, f"http://127.0.0.1:{self.server_port}/{len(self.tapes)}"))
        return self.tapes[-1]

    def forward(self, path, headers, body):
        request = urllib.request.Request(f"{self.base_url}/{path}", body, headers)
        with self.opener.open(request) as response:
            return response.read()
