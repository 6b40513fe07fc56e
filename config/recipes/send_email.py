#!/usr/bin/python3
"""send_email.py --profiles NAME[,NAME...] [BROKERS] SMTP_URL FROM STATE_FILE

Sends each released output of those profiles as an email, and ignores all other outputs.
Events are first copied into a SQLite file, which has one row for each delivery_key, and emails are
sent from there. It is safe to kill. config/manual/recipes.md says what can be sent twice.
Without BROKERS, it uses the Kafka of `draftmill local` in the current directory.
Requires python3-confluent-kafka and python3-markdown-it.
"""
import email.message
import email.utils
import fcntl
import html
import json
import os
import re
import smtplib
import sqlite3
import ssl
import sys
import time
import urllib.parse

from confluent_kafka import Consumer, KafkaError, KafkaException, TopicPartition
from markdown_it import MarkdownIt

TOPIC = "draftmill.results"
RECIPIENT = os.environ.get("RECIPIENT_VARIABLE", "email")  # the job's variable with the address
KAFKA = {"auto.offset.reset": "earliest"}  # add your login here
TRIES_MAX = 18  # the waits double from one second, so this is about three days
ADDRESS_PART = r'[^\s\x00-\x1f\x7f@,;:<>()\[\]\\"]+'
STYLE = "table { border-collapse: collapse } th, td { border: 1px solid #ccc; padding: 4px 10px }"


def local_kafka():
    """Returns the address and the login, both of which change when `draftmill local` restarts."""
    try:
        with open(".draftmill/origin") as file:
            if file.read() != f"{os.stat('.draftmill').st_ino} {os.path.realpath('.draftmill')}\n":
                sys.exit("This project was copied or moved. Run `draftmill local` here first.")
        with open(".draftmill/environment") as file:
            found = re.findall(r"^DRAFTMILL_KAFKA_(?:OPTIONS_)?(\w+)='(.*)'$", file.read(), re.M)
    except OSError as error:
        sys.exit(
            f"{error.filename}: {error.strerror}. Run `draftmill local` here, or name the brokers."
        )
    options = {name.lower().replace("_", "."): value for name, value in found}
    return {"bootstrap.servers": options.pop("brokers"), **options}


def store(db, event, profiles):
    """A withdrawal leaves its key behind, so that a replay of the output cannot send it."""
    if key := event.get("delivery_key"):
        if (profile := event.get("profile", {}).get("name", "not named")) not in profiles:
            return print(key, f"ignored (profile {profile})", flush=True)
        db.execute(
            "INSERT OR IGNORE INTO email (key, event) VALUES (?, ?)", (key, json.dumps(event))
        )
    elif key := event.get("withdrawn_key"):
        db.execute("INSERT OR IGNORE INTO email (key) VALUES (?)", (key,))
        finish(db, key, "withdrawn")
    elif event.get("content_omitted"):
        print("job", event["job_no"], "is too large for an event; use draftmill export", flush=True)


def finish(db, key, state, why=""):
    """Only a failed email keeps its address and text, so that it can be queued again."""
    if db.execute(
        (
            "UPDATE email SET state = ?1, event = iif(?1 = 'failed', event, NULL) "
            "WHERE key = ?2 AND state IN ('queued', 'failed')"
        ),
        (state, key),
    ).rowcount:
        db.commit()  # so that the log never claims more than a restart remembers
        print(key, state, why, flush=True)


def require_recipient(event):
    """A wrong RECIPIENT_VARIABLE would fail every email, so stop while they are all
    still queued."""
    if RECIPIENT not in (variables := event.get("variables", {})):
        sys.exit(
            f"Job {event['job']['id']} has no variable {RECIPIENT!r}, only {list(variables)}. "
            "Set the environment variable RECIPIENT_VARIABLE to the one with the address, or "
            "skip the job with `draftmill withdraw`. Then start again."
        )


def addresses(value):
    """A list of addresses is an array, or the cell as it was submitted. Python decodes an encoded
    word (=?...?=), which can hide more addresses or a line break."""
    items = value if isinstance(value, list) else re.split("[,;\n，；、]", str(value))
    found = list(dict.fromkeys(filter(None, (str(item).strip() for item in items))))
    if not found or any(
        not re.fullmatch(f"{ADDRESS_PART}@{ADDRESS_PART}", address) or "=?" in address
        for address in found
    ):
        raise ValueError("not an address")
    return found


def html_of(markdown):
    """Raw HTML appears as text, and an image as its description, so nothing is loaded."""

    def describe(renderer, tokens, i, options, env):
        return html.escape(renderer.renderInlineAsText(tokens[i].children or [], options, env))

    parser = MarkdownIt("commonmark", {"html": False}).enable(["table", "strikethrough"])
    parser.add_render_rule("image", describe)
    # Like draftmill, drop an unsafe target. By default, the link's source would appear as text.
    normalize, is_safe = parser.normalizeLink, parser.validateLink
    parser.normalizeLink = lambda url: normalize(url) if is_safe(normalize(url)) else ""
    return (
        f"<!doctype html>\n<html><head><style>{STYLE}</style></head>\n"
        f'<body><div dir="auto">\n{parser.render(markdown)}</div></body></html>\n'
    )


def compose(key, event, sender, recipients):
    fields, message = event["fields"], email.message.EmailMessage()
    message["From"], message["To"] = sender, ", ".join(recipients)
    message["Subject"] = fields["subject"]
    if len(f"{message['Subject']}.".splitlines()) > 1:
        raise ValueError("more than one header")
    message["Date"] = email.utils.formatdate()
    message["Message-ID"] = f"<{key}@{email.utils.parseaddr(sender)[1].split('@')[-1]}>"
    body = fields.get("body", event["text"])
    message.set_content(body, cte="quoted-printable")
    if event.get("format") == "markdown":
        message.add_alternative(html_of(body), subtype="html", cte="quoted-printable")
    return message


def connect(url):
    tls = ssl.create_default_context()
    if url.scheme == "smtps":
        smtp = smtplib.SMTP_SSL(url.hostname, url.port or 465, timeout=120, context=tls)
    else:
        smtp = smtplib.SMTP(url.hostname, url.port or 587, timeout=120)
        if url.hostname not in ("localhost", "127.0.0.1", "::1"):
            smtp.starttls(context=tls)
    if url.username:
        smtp.login(urllib.parse.unquote(url.username), os.environ["SMTP_PASSWORD"])
    smtp.ehlo_or_helo_if_needed()  # so that a refusal is not blamed on an email
    return smtp


def send(db, smtp, sender, key, event, n_tries):
    """Records the attempt first, so that no email can block the others or be sent without limit.
    Raises OSError only if no email can be sent. Replies may quote the address: log only codes."""
    event = json.loads(event)
    require_recipient(event)
    job = f"(job {event['job']['id']})"
    db.execute(
        "UPDATE email SET n_tries = n_tries + 1, due = ? WHERE key = ?",
        (time.time() + 2**n_tries, key),
    )
    db.commit()
    if n_tries >= TRIES_MAX:
        return finish(db, key, "failed", f"too many attempts {job}")
    if "subject" not in event.get("fields", {}):
        return finish(db, key, "failed", f"its profile has no field `subject` {job}")
    try:
        recipients = addresses(event["variables"][RECIPIENT])
        refused = smtp.send_message(compose(key, event, sender, recipients), to_addrs=recipients)
        return finish(
            db,
            key,
            "sent",
            (
                f"but {len(refused)} of {len(recipients)} recipients were refused {job}"
                if refused
                else ""
            ),
        )
    except smtplib.SMTPRecipientsRefused as error:
        code, reply = min(error.recipients.values())  # a temporary error, if there is one
    except smtplib.SMTPResponseException as error:
        code, reply = error.smtp_code, error.smtp_error
        if isinstance(error, smtplib.SMTPSenderRefused) and code not in (552, 555):
            raise  # those two concern this email's size or its need for SMTPUTF8
    except smtplib.SMTPNotSupportedError:
        return finish(db, key, "failed", f"the server does not support SMTPUTF8 {job}")
    except OSError as error:  # if the server is down, the next connection fails too
        smtp.close()
        return print(key, "deferred", type(error).__name__, job, flush=True)
    except Exception:  # Python's header parser raises many kinds
        smtp.close()
        return finish(db, key, "failed", f"invalid address or subject {job}")
    status = re.match(rb"(\d\.\d+\.\d+)?", reply)[0].decode()  # RFC 3463, such as 5.7.1
    why = f"{code} {status}".strip()
    if code >= 500 and code != 530 and not status.startswith("5.7."):  # those concern our login
        finish(db, key, "failed", f"{why} {job}")
    else:
        print(key, "deferred", why, job, flush=True)


def main(profiles, brokers, smtp_url, sender, path):
    os.umask(0o077)
    try:
        fcntl.flock(os.open(f"{path}.lock", os.O_CREAT), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit(f"Another instance is using {path}.")
    except OSError as error:
        sys.exit(f"{path}: {error.strerror}. Its directory must exist and be writable.")
    db = sqlite3.connect(path)
    db.executescript(
        """PRAGMA secure_delete = on;
        CREATE TABLE IF NOT EXISTS email (key PRIMARY KEY, event, state DEFAULT 'queued',
                                          n_tries DEFAULT 0, due DEFAULT 0);
        CREATE INDEX IF NOT EXISTS queued ON email (due) WHERE state = 'queued'"""
    )
    server = {"bootstrap.servers": brokers} if brokers else local_kafka()
    # Each list of profiles has its own offsets, so a misspelled name loses no email.
    kafka = Consumer(
        {
            **KAFKA,
            **server,
            "group.id": ".".join(["send-email", *profiles]),
            "enable.auto.commit": False,
            "enable.partition.eof": True,
        }
    )
    behind = set(kafka.list_topics(TOPIC, 60).topics[TOPIC].partitions)
    if not behind:
        sys.exit(f"The topic {TOPIC} does not exist.")
    kafka.assign([TopicPartition(TOPIC, partition) for partition in behind])
    smtp, is_idle, paused_until = None, True, 0
    while True:
        if not brokers and local_kafka() != server:
            os.execv(sys.executable, [sys.executable, *sys.argv])
        stored = {}  # the next offset of each partition
        for record in kafka.consume(1000, 0.5 if is_idle else 0):
            behind.discard(record.partition())
            if not record.error():
                store(db, json.loads(record.value()), profiles)
                partition = TopicPartition(TOPIC, record.partition(), record.offset() + 1)
                stored[record.partition()] = partition
                if partition.offset < kafka.get_watermark_offsets(partition, cached=True)[1]:
                    behind.add(record.partition())
            elif record.error().code() != KafkaError._PARTITION_EOF:
                raise KafkaException(record.error())
        db.commit()
        if stored:  # A bare commit() can count the end of a partition as a record, and skip one.
            kafka.commit(offsets=list(stored.values()), asynchronous=False)
        # A withdrawal follows its output, so nothing is sent while there is more to read.
        due = db.execute(
            (
                "SELECT key, event, n_tries FROM email WHERE state = 'queued' AND due <= ? "
                "AND event ->> '$.profile.name' IN (SELECT value FROM json_each(?)) "
                "ORDER BY due LIMIT 1"
            ),
            (time.time(), json.dumps(profiles)),
        ).fetchone()
        is_idle = behind or not due or time.time() < paused_until
        try:
            if not is_idle:
                if not (smtp and smtp.sock):
                    smtp = connect(urllib.parse.urlsplit(smtp_url))
                send(db, smtp, sender, *due)
                db.commit()
            elif smtp and not due:
                smtp.close()
                smtp = None
        except OSError as error:  # send() handles the replies that can quote a recipient
            print(f"SMTP failed: {type(error).__name__}: {error}", flush=True)
            smtp, paused_until = None, time.time() + 5


if __name__ == "__main__":
    if len(sys.argv) not in (6, 7) or sys.argv[1] != "--profiles":
        sys.exit(__doc__)
    main(
        sorted(sys.argv[2].split(",")), sys.argv[3] if len(sys.argv) == 7 else None, *sys.argv[-3:]
    )
