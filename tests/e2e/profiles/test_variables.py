"""Declared variables: no provider sees a private value, and nothing keeps an undeclared one."""

import csv
import http.server
import io
import json
import pathlib
import threading
import time
import urllib.request

import pytest
from golden import golden, lines_with
from jobs import PAUSE_HOLDS_S, ends, send
from reviews import decide, review_of, set_undo_seconds, wait_settled
from stack import own_config, wait_until
from ui import WebUI

PROFILE = """
task: Confirm the change of plan.
models: {generator: drafting, critic: critiquing}
data_subject: email
variables:
  customer:  {type: name}
  plan:      {type: string}
  reference: {type: string}
  scenario:  {type: string}
  cents:     {type: money, minor_units: true, currency_from: currency}
  items:     {type: list, items: {name: {type: string}, serial: {type: string, private: true}}}
  email:     {type: email, private: true}
  pay_url:   {type: url, private: true}
categories: [fact, instruction, tone, register, clarity]
checks:
  - {type: must_include, variables: [customer, plan, reference]}
  - {type: forbidden, terms: [guarantee]}
  - {type: plain_text}
limits: {max_cost_usd: 0.40}
"""
PRIVATE, UNDECLARED = "confidential", "surplus"  # every such value contains its word


def values(id, scenario="clean", **more):
    return {
        "customer": "Baker",
        "plan": "Team",
        "reference": f"R-{id}",
        "scenario": scenario,
        "cents": 4900,
        "currency": "USD",
        "email": f"{id}@{PRIVATE}.com",
        "pay_url": f"https://acme.com/{PRIVATE}/{id}",
        "items": [{"name": "Desk", "serial": f"{PRIVATE}-1", "margin": f"{UNDECLARED}-1"}],
        "ssn": f"{UNDECLARED}-2",
        **more,
    }


def message(id, scenario="clean", **members):
    return {
        "id": id,
        "profile": "invoice",
        "batch": "jan",
        "variables": values(id, scenario),
        **members,
    }


def submit(stack, *rows):
    text = io.StringIO()
    writer = csv.DictWriter(text, list(rows[0]))
    writer.writeheader()
    writer.writerows({**row, "items": json.dumps(row["items"])} for row in rows)
    return stack.draftmill(
        "submit",
        "--profile",
        "invoice",
        "--batch",
        "jan",
        "--format",
        "csv",
        "--json",
        "-",
        input=text.getvalue(),
        check=False,
    )


class Recorder(http.server.BaseHTTPRequestHandler):
    """Records each request in full, and forwards it to the simulated model."""

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.server.requests.append(f"{self.requestline}\n{self.headers}\n{body.decode()}")
        with urllib.request.urlopen(
            urllib.request.Request(self.server.upstream + self.path, body, dict(self.headers))
        ) as response:
            answer = response.read()
        self.send_response(200)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    def log_message(self, *_):
        pass


def dump(stack):
    """Returns every row of the database as text. A bytea column is in hexadecimal."""
    tables = stack.sql("SELECT tablename FROM pg_tables WHERE schemaname = 'draftmill'")
    return "\n".join(
        row for table, in tables for row, in stack.sql(f'SELECT t::text FROM draftmill."{table}" t')
    )


def assert_nothing_has_leaked(stack, requests):
    wait_settled(stack)
    assert not [
        request for request in requests if PRIVATE in request.lower() or UNDECLARED in request
    ]
    database = dump(stack)
    assert PRIVATE.encode().hex() in database
    assert UNDECLARED not in database and UNDECLARED.encode().hex() not in database
    assert PRIVATE not in stack.workers[0].log()
    stack.draftmill("verify")


@pytest.fixture(scope="module", autouse=True)
def requests(stack):
    """All requests to the provider. They are searched for leaks after the last test."""
    stack.config = own_config(stack.folder)
    profile_path(stack.config).write_text(PROFILE)
    set_undo_seconds(stack, 0)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Recorder) as server:
        server.requests, server.upstream = [], stack.model.url
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        stack.settings["DRAFTMILL_PROVIDERS_OPENAI_BASE_URL"] = (
            f"http://127.0.0.1:{server.server_port}/v1"
        )
        stack.start_worker()
        yield server.requests
        assert_nothing_has_leaked(stack, server.requests)
        server.shutdown()


def profile_path(config):
    return pathlib.Path(config).parent / "profiles/invoice.yaml"


def requests_of(requests, id):
    return [request for request in requests if f"R-{id}" in request]


def wait_for_ends(stack, prefix, n=1):
    """Unlike wait_ended(), this allows other IDs to have several rounds or revisions."""
    wait_until(lambda: len(ends(stack, prefix)) == n, what=f"the end of {prefix}")
    return ends(stack, prefix)


@pytest.fixture(scope="module", autouse=True)
def first_submission(stack, requests):
    """Runs the first jobs of the batch `jan`, which no test changes."""
    done = submit(
        stack,
        {"id": "csv-clean", **values("csv-clean")},
        {"id": "csv-refined", **values("csv-refined", "forbidden")},
        {"id": "csv-stuck", **values("csv-stuck", "stubborn")},
        {"id": "bad-money", **values("bad-money", cents="49,0x")},
        {"id": "bad-plan", **values("bad-plan", plan="R&amp;D")},
        {"id": "bad-email", **values("bad-email", email=f"{PRIVATE} at home")},
    )
    wait_for_ends(stack, "csv-", 3)
    return done


def test_csv_rows_are_typed_and_invalid_ones_are_named(stack, requests, first_submission):
    done = first_submission
    assert (done.returncode, json.loads(done.stdout)["sent"]) == (65, 3)
    golden(done.stderr)
    assert PRIVATE not in done.stderr
    assert ends(stack, "csv-") == {
        "csv-clean": ("passed", "no_issues"),
        "csv-refined": ("passed", "no_issues"),
        "csv-stuck": ("escalated", "max_iterations"),
    }
    assert "cents: $49.00\\nitems[0].name: Desk\\n" in requests_of(requests, "csv-clean")[0]
    sent = [record.value for record in stack.consume("draftmill.jobs") if b"R-csv-" in record.value]
    assert len(sent) == 3 and not any(UNDECLARED.encode() in value for value in sent)


def test_only_declared_columns_make_a_row_new(stack):
    def sent(**changes):
        return json.loads(submit(stack, values("no-id", **changes)).stdout)["sent"]

    assert sent() == 1
    wait_until(lambda: ends(stack, "content-"), what="the row without an id")
    assert sent(ssn=f"{UNDECLARED}-3", exported_at="today", tags="vip") == 0
    assert sent(email=f"other@{PRIVATE}.com") == 1


def test_direct_messages_and_dead_letters(stack, requests):
    event = {
        "specversion": "1.0",
        "id": "event",
        "source": "crm",
        "type": "due",
        "data": message("event", "forbidden"),
    }
    send(
        stack,
        event,
        message("direct", task=f"Confirm it to direct@{PRIVATE}.com."),
        message("dead-value", variables=values("dead-value", cents="x")),
        message("dead-member", colour="red"),
    )
    for id in ("event", "direct"):
        assert wait_for_ends(stack, id) == {id: ("passed", "no_issues")}
    assert "Confirm it to [redacted]." in requests_of(requests, "direct")[0]
    query = "SELECT id, reason, data_subject FROM draftmill.dead_letter ORDER BY id"
    wait_until(lambda: len(stack.sql(query)) == 2, what="two dead letters")
    assert stack.sql(query) == [
        ("dead-member", "unknown_field", f"dead-member@{PRIVATE}.com"),
        ("dead-value", "out_of_range", f"dead-value@{PRIVATE}.com"),
    ]


def test_reviewers_see_formatted_and_private_values(stack):
    shown = stack.draftmill("show", "--full", "csv-stuck").stdout
    assert "Confirm the change of plan.\n" in shown and "  cents: $49.00\n" in shown
    golden(lines_with(shown, f"csv-stuck@{PRIVATE}.com"))
    with WebUI(stack) as ui:
        page = ui.person("Ann").get(f"/review/{review_of(stack, 'csv-stuck').job_no}")
    (public,), (private,) = (
        [one for one in page.texts_of("dl") if value in one] for value in ("$49.00", "pay url")
    )
    assert f"email csv-stuck@{PRIVATE}.com" in private and PRIVATE not in public


def test_a_note_that_quotes_a_private_value_is_masked(stack, requests):
    send(stack, message("revised", stakes="high"))
    first = wait_until(lambda: review_of(stack, "revised"), what="the review")
    assert decide(stack, first, "revise", note=f"Thank her, REVISED@{PRIVATE}.com.").reason is None
    second = wait_until(
        lambda: (found := review_of(stack, "revised")) != first and found, what="the next round"
    )
    assert any(
        "Thank her, [redacted]." in request and "$49.00" in request
        for request in requests_of(requests, "revised")
    )
    assert decide(stack, second, "approve").reason is None
    wait_settled(stack)


def test_rerun_keeps_private_values_private(stack, requests, tmp_path):
    send(stack, message("again", "stubborn", batch="feb"))
    first = wait_until(lambda: review_of(stack, "again"), what="the review")
    config = own_config(tmp_path)  # which the worker does not watch
    rerun = "rerun", "--config", config, "--batch", "feb"

    profile_path(config).write_text(PROFILE.replace("{type: url, private: true}", "{type: url}"))
    done = stack.draftmill(*rerun, check=False)
    assert done.returncode == 65
    golden(done.stderr)

    profile_path(config).write_text(PROFILE.replace("Confirm the", "Announce the"))
    assert json.loads(stack.draftmill(*rerun, "--json").stdout)["reviews"] == 1
    wait_until(
        lambda: review_of(stack, "again") not in (None, first), what="the end of the new revision"
    )
    assert "Announce the" in requests_of(requests, "again")[-1]


def test_the_judge_sees_formatted_values(stack, requests):
    wait_settled(stack)
    n_before = len(requests)
    stack.draftmill(
        "judge",
        "--batch",
        "jan",
        "--passed",
        "5",
        check=False,
        env={"DRAFTMILL_JUDGE_MODEL": "critiquing", "DRAFTMILL_MODELS_CRITIQUING_FAMILY": "other"},
    )
    assert len(requests) > n_before and all("$49.00" in request for request in requests[n_before:])


def test_erasure_finds_a_job_by_its_variable(stack):
    submit(stack, {"id": "erased", **values("erased")})
    wait_for_ends(stack, "erased")
    wait_settled(stack)
    assert stack.sql("SELECT draftmill.erase(%s)", [f"erased@{PRIVATE}.com"]) == [(1,)]
    assert stack.sql("SELECT payload, formatted_values FROM draftmill.job WHERE id = 'erased'") == [
        (None, None)
    ]
    stack.draftmill("verify")


def test_a_resumed_job_keeps_its_stored_formatting(stack, requests):
    stack.draftmill("batch", "pause", "jan")
    time.sleep(PAUSE_HOLDS_S)
    send(stack, message("parked"))
    wait_until(
        lambda: stack.sql(
            "SELECT FROM draftmill.queue JOIN draftmill.job USING (job_no) "
            "WHERE id = 'parked' AND parked_for IS NOT NULL"
        ),
        what="the parked job",
    )
    reformat = (
        "SET session_replication_role = replica; UPDATE draftmill.job "
        "SET formatted_values = replace(formatted_values, %s, %s) WHERE id = 'parked'"
    )
    # As if another release of ICU had formatted the amount. The seal covers it, so
    # `verify` notices.
    stack.sql(reformat, ["$49.00", "US$ 49"])
    stack.draftmill("batch", "resume", "jan")
    wait_for_ends(stack, "parked")
    altered = stack.draftmill("verify", check=False)
    stack.sql(reformat, ["US$ 49", "$49.00"])
    assert {"cents: US$ 49" in request for request in requests_of(requests, "parked")} == {True}
    assert altered.returncode == 1
