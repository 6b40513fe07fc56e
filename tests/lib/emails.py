"""A profile with `send`, and senders. Its jobs bring their own drafts, so no model is called."""

import contextlib
import json
import pathlib

import yaml
from invoices import Mailing
from jobs import drain
from stack import DRAFTMILL, LEASE_MS, Process, wait_until

SENDER = "draftmill_sender"
FROM = "Acme Billing <billing@acme.example>"
PROFILE = {
    "task": "Remind the customer of the overdue invoice.",
    "mode": "oneshot",
    "models": {"generator": "drafting"},
    "variables": {
        "customer": {"type": "name"},
        "email": {"type": "email", "private": True},
        "tier": {"type": "string", "private": True, "optional": True},
    },
    "data_subject": "email",
    "fields": ["subject", "body"],
    "template": {"body": "{{body}}\n\nKind regards,\nAcme Billing"},
    "stakes_rules": [{"variable": "tier", "one_of": ["gold"], "stakes": "high"}],
    "undo_seconds": 0,
    "limits": {"max_cost_usd": 0.3},
    "send": {"from": FROM, "to": "{{email}}"},
}


def address(id):
    return f"{id}@example.com"


def reminder(id, review=False, body="Please pay your invoice.", fields=(), **variables):
    """Returns a job for address(id). `fields` has further members of the job."""
    given = {"customer": "Dana Miller", "email": address(id), "tier": "gold" if review else "basic"}
    draft = {"subject": "Your invoice", "body": body}
    return {"id": id, "variables": given | variables, "draft": draft, **dict(fields)}


def start_sender(stack, relay, env=None):
    """Starts `draftmill send` under its own role. Use bury_senders() after killing it."""
    conninfo = f"{stack.settings['DRAFTMILL_DATABASE_CONNINFO']} user={SENDER}"
    settings = {
        "DRAFTMILL_DATABASE_CONNINFO": conninfo,
        "DRAFTMILL_SMTP_URL": relay.url,
        "DRAFTMILL_WORKER_LEASE_TIMEOUT_MS": str(LEASE_MS),
        **(env or {}),
    }
    log_path = f"{stack.folder}/sender-{len(stack._processes)}.log"
    return stack._own(Process([DRAFTMILL, "send"], log_path, env=stack.environment(**settings)))


def schema_version(stack):
    """What a test that plays a sender must pass to register_sender() and sender_step()."""
    return stack.sql("SELECT draftmill.schema_version()")[0][0]


def bury_senders(stack):
    """Expires the leases of all senders. One that is alive renews its own."""
    stack.sql("UPDATE draftmill.sender SET lease_until = now()")


@contextlib.contextmanager
def sending(stack, relay, env=None):
    """Runs a sender during the block. It sends the emails of all tests that share the stack."""
    sender = start_sender(stack, relay, env)
    try:
        wait_until(lambda: "sender_started" in sender.log() or not sender.alive)
        wait_until(lambda: stack.sql("SELECT FROM draftmill.v_sender") or not sender.alive)
        assert sender.alive, sender.log()
        yield sender
        assert sender.terminate() == 0
        assert "@example.com" not in sender.log()
    except BaseException:
        print("\n".join(sender.last_lines()))
        sender.kill()
        bury_senders(stack)
        raise


def hurry(stack):
    """Makes the deferred emails due."""
    stack.sql(
        "UPDATE draftmill.email SET due_at = now() WHERE job_no IN (SELECT job_no"
        " FROM draftmill.email WHERE state = 'queued' AND due_at > now() FOR UPDATE SKIP LOCKED)"
    )


class Emails(Mailing):
    """A profile, a campaign and a batch of this name, on a stack of invoices.mailing_stack().
    `keys` replace those of PROFILE, and None removes one. Begin each id with the name."""

    def write_profile(self, **keys):
        self.path = pathlib.Path(self.stack.config).parent / "profiles" / f"{self.name}.yaml"
        self.profile = PROFILE | {"campaign": self.name}
        self.change(**keys)

    def change(self, **keys):
        self.profile = {key: one for key, one in (self.profile | keys).items() if one is not None}
        new = self.path.with_suffix(".new")
        new.write_text(yaml.safe_dump(self.profile, allow_unicode=True, sort_keys=False))
        new.rename(self.path)

    def submit(self, *jobs, batch=None, options=(), status=0):
        """Returns the counts that are not zero. No worker runs."""
        words = ["submit", "--profile", self.name, "--batch", batch or self.name, "--json"]
        done = self.run(
            *words, *options, "-", input="\n".join(map(json.dumps, jobs)), status=status
        )
        return {key: n for key, n in json.loads(done.stdout).items() if n}

    def write(self, *jobs, **more):
        """Submits and runs the jobs. Unless the profile has `hold`, that queues their emails."""
        counts = self.submit(*jobs, **more)
        drain(self.stack)
        return counts

    def emails(self, columns="e.state"):
        """Returns these columns of v_email for the newest email of each id."""
        rows = self.stack.sql(
            (
                f"SELECT id, {columns} FROM draftmill.v_email e JOIN draftmill.job USING (job_no)"
                " WHERE source = %s ORDER BY revision"
            ),
            [self.name],
        )
        return {id: rest[0] if len(rest) == 1 else tuple(rest) for id, *rest in rows}

    def wait_settled(self):
        """Waits until no email is queued, without their backoff. Returns their states by id."""

        def is_settled():
            hurry(self.stack)
            return "queued" not in self.emails().values()

        wait_until(is_settled, what=lambda: str(self.emails("e.state, reason, reply")))
        return self.emails()
