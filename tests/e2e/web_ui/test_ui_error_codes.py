"""Errors reach the web UI as codes, which it words in the user's language."""

import json
import pathlib
import re

import pytest
from stack import ROOT, Stack, own_config
from ui import WebUI

WORDS = json.loads(
    pathlib.Path(ROOT, "src/ui/translations/errors.json").read_text(encoding="utf-8")
)
JAPANESE = {code: japanese for table in WORDS.values() for code, (_, japanese) in table.items()}
PROFILE = """
task: Confirm the order.
models: {generator: drafting, critic: critiquing}
limits: {max_cost_usd: 0.10}
variables:
  total: {type: money, currency_from: currency}
  due: {type: date}
  address: {type: email, private: true}
"""
ROW = {
    "id": "1",
    "language": "en",
    "total": "12.50",
    "currency": "EUR",
    "due": "2027-01-14",
    "address": "ana@example.com",
}


@pytest.fixture(scope="module")
def stack():
    with Stack() as stack:
        stack.config = own_config(stack.folder)
        pathlib.Path(stack.config).with_name("profiles").joinpath("order.yaml").write_text(PROFILE)
        stack.create_database()
        stack.start_broker()
        yield stack


@pytest.fixture(scope="module")
def sato(stack):
    with WebUI(stack, operators=["sato"]) as ui:
        yield ui.person("sato", language="ja")


def file_with(**changes):
    return "".join(
        ",".join(row) + "\n" for row in (ROW, ROW.values(), {**ROW, "id": "2", **changes}.values())
    )


def submit(stack, content, *words):
    done = stack.draftmill(
        "submit",
        "--profile",
        "order",
        "--format",
        "csv",
        "--json",
        *words,
        "-",
        input=content,
        check=False
    )
    return done.returncode, json.loads(done.stdout)


@pytest.mark.parametrize(
    "column, cell, code",
    [
        ("due", "soon: maybe", "not_a_date"),
        ("total", "1.249", "ambiguous_number"),
        ("address", "ana", "not_an_email"),
        ("language", "Elvish", "unknown_language"),
        ("due", "", "no_value"),
        ("id", "", "no_value"),
    ],
)
def test_an_invalid_row_has_a_code_and_a_column(stack, sato, column, cell, code):
    content = file_with(**{column: cell})
    [row] = submit(stack, content, "--dry-run", "--preview")[1]["invalid_rows"]
    assert (row["row"], row["column"], row["cell"], row["code"]) == (3, column, cell, code)
    page = sato.follow(sato.upload(content.encode(), profile="order"))
    assert (row["problem"] in page.text) == (code is None)
    assert JAPANESE.get(code, "") in page.text


@pytest.mark.parametrize(
    "content, code",
    [
        (b"id\n\xff\n", "wrong_encoding"),
        (b"id\n\0\n", "not_text"),
        (b"PK\3\4", "damaged_workbook"),
        (b"\xd0\xcf\x11\xe0", "workbook"),
        (b"\x1f\x8b\x08", "gzip_damaged"),
    ],
)
def test_a_file_that_cannot_be_read_is_explained(sato, content, code):
    assert JAPANESE[code] in sato.upload(content, profile="order").text


def test_the_code_of_a_routine_reaches_the_command_and_the_page(stack, sato):
    stack.sql(
        "SELECT draftmill.hold_batch('sent'), draftmill.release_batch('sent'),"
        " draftmill.change_batch('plain')"
    )
    status, result = submit(stack, file_with(), "--batch", "sent", "--hold")
    assert (status, result["error"]["code"]) == (65, "batch_released")
    page = sato.get("/batch?name=plain")
    assert JAPANESE["batch_not_held"] in sato.post("/batch/release", page, name="plain").text
    assert JAPANESE["batch_has_no_jobs"] in sato.post("/rerun", page, name="plain").text


def test_every_translated_code_is_raised_somewhere():
    sources = "".join(
        path.read_text(encoding="utf-8")
        for pattern in ("src/**/*.c", "sql/routines/**/*.sql")
        for path in pathlib.Path(ROOT).glob(pattern)
    )
    assert not JAPANESE.keys() - set(re.findall(r"""["'](\w+)["']""", sources))
    assert not set(re.findall(r"constraint = '(\w+)'", sources)) - JAPANESE.keys()
