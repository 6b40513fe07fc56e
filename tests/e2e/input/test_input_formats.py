"""A profile describes its export, and `submit`, the upload page and mapped topics read it alike."""

import json
import os
import re
import subprocess
from pathlib import Path

import pytest
from golden import golden
from jobs import QUICK_GROUP, QUICK_MODEL, drain, ends
from stack import BUILD, TOPICS, Stack, own_config
from ui import WebUI, row_counts

pytestmark = pytest.mark.usefixtures("sanitized_commands")

INVOICES = """
task: Remind the customer of the overdue invoice.
models: {generator: drafting, critic: critiquing}
limits: {max_cost_usd: 0.10}
input: {id: Invoice Number, group_rows: true, encoding: windows-1252, literal: [country=NA]}
variables:
  customer: {type: name, from: Customer Name}
  country:  {type: string, from: Country}
  balance:  {type: money, currency: USD, from: Balance}
  items:
    type: list
    items:
      name:  {type: string, from: Item Name}
      total: {type: money, currency: USD, from: Item Total}
"""
ORDERS = """
task: Confirm the order.
models: {generator: drafting, critic: critiquing}
limits: {max_cost_usd: 0.10}
input: {id: %s, language: locale}
variables:
  customer: {type: name, from: customer.name}
"""
CHATS = """
task: Summarize the conversation.
models: {generator: drafting, critic: critiquing}
limits: {max_cost_usd: 0.10}
input: {id: Ticket, group_rows: true}
variables: {turns: {type: list, items: {type: string, from: Text}}}
campaign: chats
hold: true
"""
TURNS = ["Please cancel.", "Yes.", "No."]
HEADER = "Invoice Number;Customer Name;Country;Task;Item Name;Item Total;Balance;Password\n"
ROWS = [
    "{0}-7;Jürgen Groß;NA;Call him;Tea;12.50;42.50;hunter2\n",
    '{0}-8;Dana Miller;US;"Call\nher";Pans;9.00;9.00;hunter2\n',
    "{0}-7;Jürgen Groß;NA;Call him;Cups;30.00;42.50;hunter2\n",
    "{0}-9;Ali Khan;US;;Tea;12.50;12.50;hunter2\n",
    "{0}-9;Ali Khan;US;;Cups;30.00;42.50;hunter2\n",
]


def export(prefix, rows=ROWS):
    return ("Open invoices\n\n" + HEADER + "".join(rows).format(prefix)).encode("cp1252")


@pytest.fixture(scope="module")
def stack():
    with Stack(topics={**TOPICS, "shop": 1}) as started:
        started.config = own_config(started.folder)
        for name, text in (
            ("invoices", INVOICES),
            # A forecast uses a profile's earlier jobs, so a test that prints one has its own.
            ("line-items", INVOICES.replace("Remind", "Kindly remind")),
            ("chats", CHATS),
            ("renamed-chats", CHATS),
            ("monthly-chats", CHATS + "once_per: batch"),
            ("orders", ORDERS % "number"),
            ("unnumbered", ORDERS % "[]"),
        ):
            Path(started.config).with_name("profiles").joinpath(f"{name}.yaml").write_text(text)
        started.settings.update(QUICK_GROUP)
        started.create_database()
        started.start_broker()
        started.start_model(**QUICK_MODEL)
        yield started


@pytest.fixture(scope="module")
def olga(stack):
    with WebUI(stack, operators=["olga"]) as ui:
        yield ui.person("olga")


@pytest.fixture
def submit(stack, tmp_path):
    """Returns the counts that are not zero, and stderr."""

    def submit(profile, content, status=0):
        (tmp_path / "export").write_bytes(content)
        done = stack.draftmill(
            "submit", "--profile", profile, "--json", str(tmp_path / "export"), check=False
        )
        assert done.returncode == status, done.stderr
        return {name: n for name, n in json.loads(done.stdout).items() if n}, done.stderr.replace(
            str(tmp_path), ""
        )

    return submit


def messages(stack, prefix):
    found = (json.loads(record.value) for record in stack.consume("draftmill.jobs"))
    return {one["id"]: one for one in found if one["id"].startswith(prefix)}


def counts(page):
    """A row that was submitted before may have been released by now."""
    found = row_counts(page)
    known = found.pop("unchanged", 0) + found.pop("released", 0)
    return {**found, "known": known}


def test_line_items_become_one_email(stack, submit):
    found, said = submit("line-items", export("a"), status=65)
    assert found == {"read": 3, "grouped_rows": 5, "new": 2, "sent": 2, "invalid": 1}
    golden(said)
    assert messages(stack, "a-")["a-7"]["variables"] == {
        "customer": "Jürgen Groß",
        "country": "NA",
        "balance": "42.50",
        "items": [{"name": "Tea", "total": "12.50"}, {"name": "Cups", "total": "30.00"}],
    }
    assert not any(word in json.dumps(messages(stack, "a-")) for word in ("hunter2", "Call"))
    drain(stack)
    assert set(ends(stack, "a-")) == {"a-7", "a-8"}
    assert submit("line-items", export("a", ROWS[2::-1]))[0] == {
        "read": 2,
        "grouped_rows": 3,
        "released": 2,
        "duplicates": 2,
    }


def submit_chat(stack, id, turns, batch, profile="chats"):
    rows = "".join(json.dumps({"Ticket": id, "Text": text}) + "\n" for text in turns)
    words = "submit", "--profile", profile, "--batch", batch, "-"
    return stack.draftmill(*words, input=rows, check=False)


def sent_turns(stack, id):
    found = (json.loads(record.value) for record in stack.consume("draftmill.jobs"))
    return [(one.get("revision", 0), one["variables"]["turns"]) for one in found if one["id"] == id]


def test_another_order_of_grouped_rows_is_no_change(stack):
    submit_chat(stack, "e", TURNS, "e")
    drain(stack)
    for profile in ("chats", "renamed-chats"):
        assert submit_chat(stack, "e", TURNS[::-1], "e", profile).returncode == 0
    submit_chat(stack, "e", [*TURNS, "No."], "e")
    assert sent_turns(stack, "e") == [(0, TURNS), (1, [*TURNS, "No."])]


def test_an_unread_job_that_0_4_0_has_sorted_is_repeated_as_it_was(stack):
    turns = ["Step 9", "Step 10", "Yes."]
    submit_chat(stack, "f", turns, "f")
    submit_chat(stack, "f", turns[::-1], "f")
    assert sent_turns(stack, "f") == [(0, turns), (0, turns)]


def test_an_old_file_is_recognized_in_another_order(stack):
    def submit_month(batch, turns):
        return submit_chat(stack, "g", turns, batch, "monthly-chats")

    assert submit_month("april", sorted(TURNS)).returncode == 0  # as 0.4.0 sent it
    assert submit_month("may", TURNS[1:]).returncode == 0
    drain(stack)
    for batch, turns in ("april", TURNS), ("may", sorted(TURNS[1:])), ("may", TURNS[1:]):
        done = submit_month("june", turns)
        assert done.returncode == 65
        assert f"1 of the 1 rows are the same as in batch {batch}" in done.stderr


def test_the_upload_page_names_a_repeated_column(olga):
    page = olga.upload(b"Ticket,Text,Text\n1,Yes.,No.\n", profile="chats")
    assert "Text (1)" in page.text_of("[role=alert]")


def test_the_upload_page_reads_what_submit_reads(stack, submit, olga):
    _, said = submit("invoices", export("b", ROWS[1:2] + ROWS[3:]), status=65)
    assert "/export:5: conflict" in said
    drain(stack)
    page = olga.follow(
        olga.upload(export("b", ROWS[1:2] + ROWS[3:] + ROWS[0:3:2]), profile="invoices")
    )
    assert counts(page) == dict(new=1, known=1, invalid=1)
    assert page.texts_of("tr")[-1].split()[1] == "5"
    golden(page.text_of("h2", "tr", "footer"))
    golden(
        olga.upload(export("b").replace(b"Balance", b"Due"), profile="invoices").text_of(
            "[role=alert]"
        )
    )


def test_json_lines_need_no_converter(stack, submit, olga):
    rows = [
        {"number": f"c-{n}", "locale": "de", "customer": {"name": "Dana", "card": "4242"}}
        for n in (1, 2)
    ]
    message = {"id": "c-3", "variables": {"customer": "Ali"}}
    lines = [json.dumps(one).encode() + b"\n" for one in (*rows, message, {"number": "c-4"})]
    assert submit("orders", lines[0])[0] == {"read": 1, "new": 1, "sent": 1}
    assert messages(stack, "c-")["c-1"]["variables"] == {"customer": "Dana"}
    page = olga.follow(olga.upload(b"".join(lines), profile="orders", file_name="orders.jsonl"))
    assert counts(page) == dict(new=2, known=1, invalid=1)
    golden(page.text_of("tr"))


def test_the_sample_file_has_the_columns_of_the_profile(olga):
    assert (
        olga.get("/new-batch/sample.csv?profile=orders")
        .html.lstrip("\ufeff")
        .startswith("number,locale,customer.name\r\n")
    )


def test_a_row_without_an_id_keeps_the_id_that_0_1_0_gave_it(stack, submit):
    """0.1.0 read this file with --delimiter ';' --map customer=customer.name
    --map language=locale."""
    submit("unnumbered", b"locale;customer.name;other\nde;Dana;x\n")
    assert list(messages(stack, "content-")) == ["content-ff6868adf3ec0e1c1abd91d56357ed92"]


def test_a_mapped_topic_leaves_its_members_to_the_profile(stack):
    def mapping(profile):
        config = Path(stack.config).with_name(f"{profile}.yaml")
        entry = f"\nkafka:\n  mappings:\n    shop: {{topic: shop, profile: {profile}}}\n"
        config.write_text(Path(stack.config).read_text().replace("\nkafka:\n", entry))
        return ["--config", str(config)]

    stack.produce(
        "shop", json.dumps({"op": "c", "after": {"number": "d-1", "customer": {"name": "Dana"}}})
    )
    drain(stack, *mapping("orders"))
    assert list(ends(stack, "d-")) == ["d-1"]
    for profile in ("invoices", "unnumbered"):  # events are never grouped, and need an id
        done = stack.draftmill("check", "config", *mapping(profile), check=False)
        assert done.returncode == 78
        golden("\n".join(re.findall(r"kafka\.mappings.*", done.stdout)))


def test_memory_does_not_grow_with_the_width_of_grouped_rows(stack, tmp_path):
    """At this rate, a million rows take under 1 GB."""

    def peak_bytes(n_rows):
        path = tmp_path / "many.csv"
        path.write_text(
            HEADER
            + "".join(
                f"m-{i % (n_rows // 2)};Dana;US;;{'Tea ' * 300};1.00;2.00;x\n"
                for i in range(n_rows)
            )
        )
        words = [
            f"{BUILD}/draftmill",
            "submit",
            "--profile",
            "invoices",
            "--dry-run",
            "--json",
            str(path),
        ]
        process = subprocess.Popen(
            words, env=stack.environment(), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
        )
        assert json.load(process.stdout)["forecast"]["jobs"] == n_rows // 2
        return os.wait4(process.pid, 0)[2].ru_maxrss * 1024

    assert peak_bytes(42_000) - peak_bytes(2_000) < 40_000 * 1000
