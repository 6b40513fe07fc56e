"""ui - starts `draftmill ui` on a stack, creates reviews, and drives it over HTTP.

ana = WebUI(stack).person("ana")
page = ana.get("/review")
page = ana.follow(ana.decide(page, "approve"))
"""

import html.parser
import http.client
import os
import re
import time
import urllib.parse

from jobs import job, send
from stack import BACKING_OFF, PATIENCE_S, Process, free_port, program_for, wait_until

SECRET = "known-to-the-proxy-and-the-ui"
DOUBLE_SUBMIT_S = 0.52  # the web UI rejects a reviewer's next decision for half a second
BODY = (
    "Dear Baker,\n\nWe have changed your plan to Team, as you asked. Everything that you have "
    "stored stays where it is. If you have a question, please answer this mail and we will "
    "be glad to help.\n\nKind regards,\nThe Customer Team"
)
FAILING_BODY = BODY.replace("be glad", "be guaranteed")
INLINE_TAGS = ("a", "b", "code", "del", "ins", "mark", "span")


class WebUI:
    """Runs the web UI in proxy mode with a secret, unless `words` has other options."""

    def __init__(self, stack, *words, role="draftmill_reviewer", operators=()):
        self.stack, self.port = stack, free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        secret_file = f"{stack.folder}/ui-secret"
        with open(os.open(secret_file, os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
            print(SECRET, file=file)
        self.command = [
            program_for(stack.environment()),
            "ui",
            "--database.conninfo",
            stack.conninfo_of(role),
            *(words or ["--secret-file", secret_file]),
        ]
        if operators:
            self.command += [
                "--ui.operators",
                ",".join(operators),
                "--ui.operator_conninfo",
                stack.conninfo_of("draftmill_operator"),
            ]
        self.address = words[words.index("--socket") + 1] if "--socket" in words else self.url
        if "--published" in words:  # it takes no value here
            self.command.insert(self.command.index("--published") + 1, str(self.port))
        elif "--socket" not in words:
            self.command += ["--listen", f"127.0.0.1:{self.port}"]
        self.start()

    def start(self):
        log_path = f"{self.stack.folder}/ui-{time.monotonic_ns()}.log"
        self.process = self.stack._own(Process(self.command, log_path, self.stack.environment()))
        wait_until(lambda: self.address in self.process.log() or not self.process.alive)
        assert self.process.alive, self.process.log()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        """Shuts down cleanly, so that the sanitizer can report leaks."""
        assert self.process.terminate() == 0, self.process.log()[-4000:]

    def person(self, name, language="en"):
        return Person(self, name, language)


def proxy_headers(name):
    return {"X-Draftmill-Secret": SECRET, "X-Reviewer": name}


class Element:
    """An element of a page. `start` and `end` are positions among the page's text nodes."""

    def __init__(self, tag, attributes, start):
        self.tag, self.attributes, self.start, self.end = tag, attributes, start, None

    def matches(self, selector):
        """Understands the CSS selectors `tag`, `.class`, `#id` and `[name=value]`."""
        if selector.startswith("."):
            return selector[1:] in self.attributes.get("class", "").split()
        if selector.startswith("#"):
            return self.attributes.get("id") == selector[1:]
        if selector.startswith("["):
            name, value = selector[1:-1].split("=")
            return self.attributes.get(name) == value
        return self.tag == selector


class Page(html.parser.HTMLParser):
    """A parsed response. `form` has the hidden fields, and `box` the editor checkbox's value."""

    def __init__(self, answer):
        super().__init__()
        self.status, self.headers, self.html = answer.status, answer.headers, answer.read().decode()
        self.form, self.box, self.links, self._words = {}, None, {}, []
        self._elements, self._spaced = [], []  # unlike _words, with a space between blocks
        self.bodies, self._body = [], None  # of models' requests and responses; the last element
        self.feed(self.html)
        self.text = " ".join("".join(self._words).split())
        self.bodies = [" ".join(body.split()) for body in self.bodies]
        self.job_no = int(self.form.get("job_no") or 0)
        self.consent = self.form.pop("override", None)

    def handle_starttag(self, tag, attributes):
        given = dict(attributes)
        self._elements.append(Element(tag, given, len(self._spaced)))
        self._spaced.append("" if tag in INLINE_TAGS else " ")
        if "data-body" in given:
            self._body = self._elements[-1]
            self.bodies.append("")
        if given.get("type") == "hidden":
            self.form[given["name"]] = given["value"]
        elif given.get("type") == "checkbox":
            self.box = given["value"]
        elif tag == "a" and "data-key" in given:
            self.links[given["data-key"]] = given["href"]

    def handle_endtag(self, tag):
        for element in reversed(self._elements):
            if element.tag == tag and element.end is None:
                element.end = len(self._spaced)
                return

    def handle_data(self, data):
        # A call's bodies are kept apart, because they repeat nearly all that a test looks for.
        if self._body and self._body.end is None:
            self.bodies[-1] += f" {data}"
        else:
            self._words.append(data)
            self._spaced.append(data)

    def omit(self, selector):
        """Leaves the text of these elements out of texts_of() from now on."""
        for element in self._elements:
            if element.matches(selector):
                self._spaced[element.start : element.end] = [""] * (element.end - element.start)

    def texts_of(self, *selectors):
        """Returns the text of each visible element that matches one of the selectors."""
        return [
            " ".join("".join(self._spaced[element.start : element.end]).split())
            for element in self._elements
            if "hidden" not in element.attributes and any(map(element.matches, selectors))
        ]

    def text_of(self, *selectors):
        """Like texts_of(), with one line for each element. There must be at least one."""
        texts = self.texts_of(*selectors)
        assert texts, f"no element matches {selectors}:\n{self.text}"
        return "\n".join(texts)


class Person:
    def __init__(self, ui, name, language):
        self.ui, self.decided_at = ui, 0
        self.headers = {
            **proxy_headers(name.encode()),
            "Accept-Language": language,
            "Origin": ui.url,
        }

    def request(self, method, path, body=None, headers=None):
        """Sends a request. Headers whose value is None are omitted."""
        headers = {
            name: value
            for name, value in {**self.headers, **(headers or {})}.items()
            if value is not None
        }
        connection = http.client.HTTPConnection("127.0.0.1", self.ui.port, timeout=PATIENCE_S)
        try:
            connection.request(method, path, body, headers)
            page = Page(connection.getresponse())
        finally:
            connection.close()
        if page.status == 503:
            print(self.ui.process.log()[-1000:])
        return page

    def get(self, path, headers=None):
        return self.request("GET", path, headers=headers)

    def post(self, path, page, headers=None, **fields):
        """Submits the page's form. `body` is shorthand for both fields of an email."""
        if "body" in fields:
            fields.update({"field.subject": "Your plan", "field.body": fields.pop("body")})
        return self.request("POST", path, urllib.parse.urlencode({**page.form, **fields}), headers)

    def upload(self, content, file_name="invoices.csv", **fields):
        """Submits step 1 of a new batch. Fields whose value is None are omitted."""
        if "token" not in fields:
            fields["token"] = self.get("/new-batch").form["token"]
        parts = [
            (f'name="file"; filename="{file_name}"', content),
            *((f'name="{name}"', value) for name, value in fields.items() if value is not None),
        ]
        body = b"".join(
            f"--part\r\nContent-Disposition: form-data; {head}\r\n\r\n".encode()
            + (value if isinstance(value, bytes) else value.encode())
            + b"\r\n"
            for head, value in parts
        )
        return self.request(
            "POST",
            "/new-batch",
            body + b"--part--\r\n",
            {"Content-Type": "multipart/form-data; boundary=part"},
        )

    def decide(self, page, verdict, **fields):
        time.sleep(max(0, self.decided_at + DOUBLE_SUBMIT_S - time.monotonic()))
        answer = self.post("/decide", page, verdict=verdict, **fields)
        if answer.status == 303:
            self.decided_at = time.monotonic()
        return answer

    def follow(self, answer):
        assert answer.status == 303, answer.text
        return self.get(answer.headers["Location"])


def row_counts(page):
    """The counts that a preview or its result shows, by their names in `submit --json`."""
    found = re.findall(r'data-count="(\w+)"><b[^>]*>([\d,]+)<', page.html)
    return {name: int(n.replace(",", "")) for name, n in found}


def suggested_budget(page):
    return re.search(r'name="budget" value="([\d.]+)"', page.html)[1]


def email(body=BODY, **members):
    """Returns fields for a job that is escalated with this draft, because it can afford no call."""
    return {
        "draft": {"subject": "Your plan", "body": body},
        "limits": {"max_total_tokens": 1},
        **members,
    }


def run_jobs(stack, batch, *members):
    """Runs one job per dict of fields on the running worker, and returns the job numbers."""
    ids = [f"{batch[:8]}-{os.urandom(3).hex()}" for _ in members]
    send(
        stack,
        *(
            job(id, **{"profile": "customer-email", "batch": batch, **more})
            for id, more in zip(ids, members)
        ),
    )

    def numbers():
        rejected = stack.sql("SELECT detail FROM draftmill.dead_letter WHERE id = ANY(%s)", [ids])
        assert not rejected, rejected
        found = dict(
            stack.sql(
                "SELECT id, job_no FROM draftmill.job JOIN draftmill.outcome "
                "USING (job_no) WHERE id = ANY(%s)",
                [ids],
            )
        )
        return len(found) == len(ids) and [found[id] for id in ids]

    return wait_until(numbers, every_s=BACKING_OFF, what=f"the outcomes of batch {batch}")


def decisions(stack, *numbers, columns="verdict"):
    """Returns the unrevoked decisions on these jobs, oldest first."""
    return stack.sql(
        f"SELECT {columns} FROM draftmill.decision WHERE job_no = ANY(%s) AND "
        "(job_no, n) NOT IN (SELECT job_no, n FROM draftmill.revocation) ORDER BY at",
        [list(numbers)],
    )
