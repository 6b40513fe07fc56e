"""relay - a scripted SMTP server that can fail at each step, and that keeps a ledger.

    with Relay() as relay:
        relay.script = lambda step, session: "550 5.1.1 no such user" if step == "rcpt" else None

The steps are connect, ehlo, auth, noop, mail, rcpt, data, body (after its first line) and dot. The
script returns None for the usual reply, another reply, or one of the faults below.
"""

import base64
import collections
import contextlib
import email
import email.policy
import re
import socket
import socketserver
import ssl
import subprocess
import threading
import time

CUT = "cut"  # closes the connection without a reply, and without accepting
ACCEPT_AND_CUT = "accept and cut"  # at the dot


class Accepted(collections.namedtuple("Accepted", "sender recipients raw at user")):
    """An entry of the ledger. `raw` has the bytes of the message, after removing stuffed dots."""

    @property
    def message(self):
        return email.message_from_bytes(self.raw, policy=email.policy.default)


def certificate(folder, name="localhost"):
    """Returns the path of a new self-signed certificate, which also has its key."""
    path = f"{folder}/relay-{name}.pem"
    words = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2".split()
    words += ["-subj", f"/CN={name}", "-addext", f"subjectAltName=DNS:{name}"]
    subprocess.run([*words, "-keyout", path, "-out", path], check=True, capture_output=True)
    return path


class Closed(Exception):
    pass


class Session(socketserver.BaseRequestHandler):
    """For scripts: `recipient` is that of the current or last RCPT, and `n_sent` counts the
    messages that this connection has had accepted."""

    def setup(self):
        self.relay, self.user, self.is_encrypted, self.n_sent = self.server.relay, None, False, 0
        self.sender, self.recipient, self.recipients = None, None, []
        self.request.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.file = self.request.makefile("rb")

    def encrypt(self):
        self.request = self.relay.tls.wrap_socket(self.request, server_side=True)
        self.file, self.is_encrypted = self.request.makefile("rb"), True

    def read(self):
        if not (line := self.file.readline()).endswith(b"\n"):
            raise Closed
        return line

    def say(self, reply):
        time.sleep(self.relay.latency_s)
        self.request.sendall((reply if isinstance(reply, bytes) else reply.encode()) + b"\r\n")
        if reply[:3] == "421":
            raise Closed

    def step(self, name, usual, on_success=lambda: None):
        reply = self.relay.script(name, self)
        if reply in (None, ACCEPT_AND_CUT) or reply[:1] == "2":
            on_success()
        if reply in (CUT, ACCEPT_AND_CUT):
            raise Closed
        if reply or usual:
            self.say(reply or usual)
        return reply is None

    def handle(self):
        self.relay.sessions.add(self)
        try:
            if self.relay.is_implicit_tls:
                self.encrypt()
            self.step("connect", "220 relay ESMTP")
            while True:
                line = self.read().decode(errors="replace").rstrip("\r\n")
                self.relay.commands.append((line, self.is_encrypted))
                getattr(self, f"on_{line.split(' ')[0].lower()}", self.on_other)(line)
        except (Closed, OSError):
            pass
        finally:
            self.relay.sessions.discard(self)
            self.cut()
            self.relay.on_close(self)

    def cut(self):
        with contextlib.suppress(OSError):
            socket.socket.shutdown(self.request, socket.SHUT_RDWR)

    def on_other(self, line):
        self.say("502 5.5.2 unknown command")

    def on_quit(self, line):
        self.say("221 bye")
        raise Closed

    def on_noop(self, line):
        self.step("noop", "250 2.0.0 OK")

    def on_ehlo(self, line):
        offers = ["relay", *self.relay.extensions]
        offers += ["STARTTLS"] if self.relay.tls and not self.is_encrypted else []
        offers += ["AUTH PLAIN"] if self.relay.login else []
        self.step("ehlo", "".join(f"250-{one}\r\n" for one in offers) + "250 HELP")

    def on_starttls(self, line):
        if not self.relay.tls:
            return self.on_other(line)
        self.say("220 go ahead")
        self.encrypt()

    def on_auth(self, line):
        self.say("334 ")
        given = tuple(base64.b64decode(self.read()).decode().split("\0")[1:])
        if given != self.relay.login:
            self.say("535 5.7.8 wrong password")
        elif self.step("auth", "235 2.7.0 welcome"):
            self.user = given[0]

    def on_mail(self, line):
        self.sender, self.recipients = re.search("<(.*)>", line)[1], []
        self.step("mail", "250 2.1.0 OK")

    def on_rcpt(self, line):
        self.recipient = re.search("<(.*)>", line)[1]
        self.step("rcpt", "250 2.1.5 OK", lambda: self.recipients.append(self.recipient))

    def on_data(self, line):
        if not self.step("data", "354 go ahead"):
            return
        lines = [self.read()]
        self.step("body", None)
        while (line := self.read()) != b".\r\n":
            lines.append(line.removeprefix(b"."))
        entry = Accepted(self.sender, self.recipients, b"".join(lines), time.time(), self.user)
        self.step("dot", "250 2.0.0 queued", lambda: self.relay.ledger.append(entry))
        self.n_sent += 1


class Server(socketserver.ThreadingTCPServer):
    daemon_threads = allow_reuse_address = True
    request_queue_size = 128


class Relay:
    """With a `certificate` it offers STARTTLS, unless it `is_implicit_tls`. With a `login`, which
    is (user, password), it offers AUTH. `latency_s` delays each reply. `commands` has each command
    as (line, whether it was encrypted). `on_close` is called with each session that has ended."""

    def __init__(self, certificate=None, is_implicit_tls=False, login=None, latency_s=0):
        self.is_implicit_tls, self.login, self.latency_s = is_implicit_tls, login, latency_s
        self.ledger, self.commands, self.sessions = [], [], set()
        self.extensions = ["SMTPUTF8", "8BITMIME", "ENHANCEDSTATUSCODES"]
        self.script = lambda step, session: None
        self.on_close = lambda session: None
        self.tls, self.port = None, 0
        if certificate:
            self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            self.tls.load_cert_chain(certificate)
        self.start()
        host = "localhost" if certificate else "127.0.0.1"
        self.url = f"{'smtps' if is_implicit_tls else 'smtp'}://{host}:{self.port}"

    def __enter__(self):
        return self

    def __exit__(self, *error):
        self.server.shutdown()
        self.server.server_close()
        self.cut()

    def start(self):
        self.server = Server(("127.0.0.1", self.port), Session)
        self.server.relay, self.port = self, self.server.server_address[1]
        threading.Thread(target=self.server.serve_forever, args=[0.05], daemon=True).start()

    def cut(self):
        """Closes all connections, and returns their number."""
        sessions = list(self.sessions)
        for session in sessions:
            session.cut()
        return len(sessions)

    def counts(self):
        """Returns how many messages were accepted for each address."""
        return collections.Counter(to for one in list(self.ledger) for to in one.recipients)

    def to(self, address):
        return [one.message for one in list(self.ledger) if address in one.recipients]
