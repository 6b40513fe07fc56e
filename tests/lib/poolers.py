"""poolers - what hosting providers put in front of PostgreSQL.

Both functions return the words that direct a connection string through it:

    conninfo = stack.conninfo_of("draftmill_worker") + start_pgbouncer(stack, "session")
"""

import contextlib
import os
import pwd
import socket
import socketserver
import struct
import threading

import psycopg2
from stack import Process, free_port, wait_until

NO_ENCRYPTION = " sslmode=disable gssencmode=disable"


def server_port(stack):
    return int(dict(word.split("=", 1) for word in stack.conninfo.split())["port"])


def start_pgbouncer(stack, mode, **settings):
    """Starts Debian's PgBouncer for a stack with a private server."""
    port = free_port()
    folder = f"{stack.folder}/pgbouncer-{port}"
    os.mkdir(folder, 0o755)
    with open(f"{folder}/users", "w") as users:
        users.write('"postgres" ""\n"draftmill_worker" ""\n"draftmill_reader" ""\n')
    settings.update(
        listen_addr="127.0.0.1",
        listen_port=port,
        unix_socket_dir="",
        auth_type="trust",
        auth_file=f"{folder}/users",
        pool_mode=mode,
    )
    with open(f"{folder}/pgbouncer.ini", "w") as ini:
        ini.write(
            f"[databases]\npostgres = host=127.0.0.1 port={server_port(stack)}\n[pgbouncer]\n"
        )
        ini.writelines(f"{name} = {value}\n" for name, value in settings.items())
    command = ["/usr/sbin/pgbouncer", f"{folder}/pgbouncer.ini"]
    if os.getuid() == 0:
        group = str(pwd.getpwnam("postgres").pw_gid)
        command = [
            "setpriv",
            "--reuid=postgres",
            f"--regid={group}",
            "--clear-groups",
            "--pdeathsig=KILL",
            *command,
        ]
    bouncer = stack._own(Process(command, f"{folder}.log"))
    way = f" host=127.0.0.1 port={port}"

    def answers():
        assert bouncer.alive, bouncer.log()
        with contextlib.suppress(psycopg2.OperationalError):
            psycopg2.connect(stack.conninfo + way).close()
            return True

    wait_until(answers, what="a PgBouncer that answers")
    return way


class OwnCancelKey(socketserver.BaseRequestHandler):
    """Relays one connection, and replaces the process id and the secret in BackendKeyData."""

    def handle(self):
        with socket.create_connection(self.server.upstream) as upstream, contextlib.suppress(
            OSError
        ):
            threading.Thread(target=self.relay_requests, args=[upstream], daemon=True).start()
            responses = upstream.makefile("rb")
            while head := responses.read(5):
                body = responses.read(struct.unpack("!I", head[1:])[0] - 4)
                self.request.sendall(head + (os.urandom(len(body)) if head[:1] == b"K" else body))

    def relay_requests(self, upstream):
        with contextlib.suppress(OSError):
            while data := self.request.recv(65536):
                upstream.sendall(data)
            upstream.shutdown(socket.SHUT_WR)


@contextlib.contextmanager
def one_to_one_proxy(stack):
    """Runs a proxy like Neon's, which opens a session for each client."""
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), OwnCancelKey) as server:
        server.upstream, server.daemon_threads = ("127.0.0.1", server_port(stack)), True
        server.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        yield f" host=127.0.0.1 port={server.server_address[1]}{NO_ENCRYPTION}"
        server.shutdown()
