"""vendors - records what draftmill sends, and checks it with the vendors' SDKs."""

import collections
import email.parser
import email.policy
import functools
import http.client
import http.server
import json
import subprocess
import tempfile
import threading

from stack import PATIENCE_S, ROOT

Exchange = collections.namedtuple("Exchange", "method path headers body status")
HOP_BY_HOP = ("connection", "content-length", "expect", "transfer-encoding")


@functools.cache
def python():
    """Returns the Python that has the SDKs and ogx. The first call may have to download them."""
    return subprocess.check_output(
        [f"{ROOT}/scripts/support/fetch-python", "vendors"], text=True
    ).strip()


def validate(bodies):
    """Returns the errors of each (type name, body). validate.py has the names."""
    return json.loads(
        subprocess.check_output(
            [python(), f"{ROOT}/tests/vendors/validate.py"], input=json.dumps(bodies), text=True
        )
    )


def use_provider(stack, provider, url):
    """Runs the profile customer-email on the provider's shipped models, which are served at `url`.
    Returns the names of the writer and of the critic."""
    stack.config = subprocess.check_output(
        [
            f"{ROOT}/scripts/support/demo-config",
            tempfile.mkdtemp(dir=stack.folder),
            provider,
            "customer-email",
        ],
        text=True,
    ).strip()
    stack.settings.update(
        {
            f"{provider.upper()}_API_KEY": "test-key",
            f"DRAFTMILL_PROVIDERS_{provider.upper()}_BASE_URL": f"{url}/v1",
        }
    )
    suffix = "" if provider == "openai" else f"-{provider}"
    return f"drafting{suffix}", f"critiquing{suffix}"


def form_of(exchange):
    """Returns the fields of a multipart request. A field a[b] becomes a member of the object a."""
    head = f"Content-Type: {exchange.headers['Content-Type']}\r\n\r\n".encode()
    form = {}
    for part in (
        email.parser.BytesParser(policy=email.policy.HTTP)
        .parsebytes(head + exchange.body)
        .iter_parts()
    ):
        name, _, member = (
            part.get_param("name", header="Content-Disposition").rstrip("]").partition("[")
        )
        value = part.get_payload(decode=True).decode()
        if member:
            form.setdefault(name, {})[member] = int(value) if value.isdigit() else value
        else:
            form[name] = value
    return form


class Handler(http.server.BaseHTTPRequestHandler):
    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        upstream = http.client.HTTPConnection(
            "127.0.0.1", self.server.upstream_port, timeout=PATIENCE_S
        )
        upstream.request(
            self.command,
            self.path,
            body,
            {name: value for name, value in self.headers.items() if name.lower() not in HOP_BY_HOP},
        )
        response = upstream.getresponse()
        content = response.read()
        upstream.close()
        self.server.exchanges.append(
            Exchange(self.command, self.path, self.headers, body, response.status)
        )
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            if name.lower() not in HOP_BY_HOP:
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_POST = do_DELETE = forward


class Recorder(http.server.ThreadingHTTPServer):
    """A proxy to a port on this machine, which lists the requests in `exchanges`."""

    request_queue_size = 512

    def __init__(self, upstream_port):
        super().__init__(("127.0.0.1", 0), Handler)
        self.upstream_port, self.exchanges = upstream_port, []
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
