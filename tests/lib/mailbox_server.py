"""mailbox_server - a real SMTP server (aiosmtpd), and config/recipes/send_email.py to feed it."""
import asyncio
import email
import email.policy
import subprocess
import threading

from aiosmtpd.smtp import SMTP
from stack import ROOT

SIZE_MAX = 100_000


class Mailbox:
    """`refusals` maps an address to the replies that its next deliveries get, where None drops the
    connection. While `is_holding`, messages are accepted but not acknowledged."""

    def __init__(self, stack):
        self.stack, self.messages, self.refusals, self.is_holding = stack, [], {}, False
        self.recipients = []  # of all envelopes
        self.state_file, self.sender = f"{stack.folder}/emails.db", None
        self.loop = asyncio.new_event_loop()
        self.server = self.loop.run_until_complete(
            self.loop.create_server(
                lambda: SMTP(self, hostname="localhost", data_size_limit=SIZE_MAX, loop=self.loop),
                "127.0.0.1",
            )
        )
        threading.Thread(target=self.loop.run_forever, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *error):
        self.kill_sender()
        self.loop.call_soon_threadsafe(self.loop.stop)

    async def handle_RCPT(self, server, session, envelope, address, options):
        if self.refusals.get(address):
            if not (reply := self.refusals[address].pop(0)):
                server.transport.abort()
            return reply or "421 closed"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server, session, envelope):
        self.recipients += envelope.rcpt_tos
        self.messages.append(
            email.message_from_bytes(envelope.content, policy=email.policy.default)
        )
        while self.is_holding:
            await asyncio.sleep(0.05)
        return "250 OK"

    def to(self, address):
        return [message for message in self.messages if message["To"] == address]

    def start_sender(self, project=None, profiles="payment-reminder,reminders"):
        """In the directory of a project, the sender finds the broker itself."""
        brokers = [] if project else [self.stack.brokers]
        url = f"smtp://127.0.0.1:{self.server.sockets[0].getsockname()[1]}"
        with open(f"{self.state_file}.log", "a") as log:
            self.sender = subprocess.Popen(
                [
                    f"{ROOT}/config/recipes/send_email.py",
                    "--profiles",
                    profiles,
                    *brokers,
                    url,
                    "Acme <billing@acme.example>",
                    self.state_file,
                ],
                cwd=project,
                stdout=log,
                stderr=log,
            )

    def kill_sender(self):
        if self.sender:
            self.sender.kill()
            self.sender.wait()

    def log(self):
        with open(f"{self.state_file}.log") as file:
            return file.read()
