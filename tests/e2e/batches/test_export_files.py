"""Markdown outputs in events and exports, `export --dir`, and the job page's download."""

import html
import json
import pathlib
import re

import pytest
import verify
from browser import Browser
from jobs import drain, job, send
from reviews import decide, review_of, set_undo_seconds
from stack import own_config
from ui import WebUI

USAGE, IO_ERROR = 64, 74
PROFILE = """
task: Report on the account.
format: markdown
mode: repair
models: {generator: drafting}
variables: {client: {type: string}}
limits: {max_cost_usd: 0.40}
fields: [subject, body]
disabled_checks: [grounding, no_placeholders, citations]
template: {body: "{{body}}\\n\\nFor {{client}}"}
"""
SUBJECT = "Q1 *draft* <i>"
BODY = (
    "## Summary\n\n| Item | Total |\n|---|--:|\n| Desk | 12 |\n\n"
    "`<script>document.title = 1</script>`\n\n"
    "![chart](https://evil.example/c.png) [run](javascript:x)"
)
CITING = "Sales rose \\[S1\\], and costs fell [S3-S5; memo]. Not [S9], `[S2]` or [S2](#x)."
SOURCES = [{"id": f"S{n}", "title": f"Report {n}", "text": "Sales."} for n in range(2, 7)] + [
    {"id": "S1", "title": "Q1 *sales*\n<b>", "text": "Sales."},
    {"id": "memo", "text": "Costs."},
]
ODD_IDS = [
    "../../up",
    "/etc/passwd",
    "a/b",
    "a:b",
    "a-b",
    "A-B",
    ".hidden",
    "-rf",
    "NUL",
    "com1.x",
    "..",
    "請求書 7",
    "é",
    "É",
    "x" * 150 + "1",
    "x" * 150 + "2",
    "a-b~r1",
]


def report(id, body=BODY, **members):
    return {
        "id": id,
        "profile": "report",
        "batch": "reports",
        "variables": {"client": "A*B | Co"},
        "draft": {"subject": SUBJECT, "body": body},
        **members,
    }


@pytest.fixture(scope="module", autouse=True)
def outputs(stack):
    stack.config = own_config(stack.folder)
    (pathlib.Path(stack.config).parent / "profiles/report.yaml").write_text(PROFILE)
    set_undo_seconds(stack, 0)
    send(
        stack,
        report("q1", language="en-GB"),
        report("approved", stakes="high"),
        report("gone"),
        report("held", batch="later", hold=True),
        report("freed", batch="freed", hold=True),
        job("letter", batch="letters"),
        job("A7", batch="campaign", source="renewals"),
        report("lines", "Ann Baker\n12 Elm St", batch="campaign"),
        report("cites", CITING, batch="cites", sources=SOURCES),
        report(
            "عربي", "Acme: " + "هذا ملخص الحساب لهذا الربع. " * 9, language="ar", batch="arabic"
        ),
        *(job(id, batch="odd") for id in ODD_IDS),
        job("a-b", batch="odd", source="crm"),
    )
    drain(stack)
    send(stack, job("a-b", batch="odd", revision=1))
    decide(stack, review_of(stack, "approved"), "approve")
    stack.draftmill("withdraw", "gone")
    stack.draftmill("batch", "release", "freed")
    drain(stack)


def export(stack, folder, *words):
    stack.draftmill(
        "export",
        "--database.conninfo",
        stack.conninfo_of("draftmill_operator"),
        "--dir",
        str(folder),
        *words,
    )
    return {path.name: path.read_text() for path in folder.glob("[!.]*")}


def test_each_output_has_a_file_in_its_format(stack, tmp_path):
    files = export(stack, tmp_path / "new/reports", "--batch", "reports")
    text = f"# Q1 \\*draft\\* &lt;i>\n\n{BODY}\n\nFor A\\*B \\| Co\n"
    assert files == {"q1.md": text, "approved.md": text}
    row = json.loads(stack.draftmill("export", "--batch", "letters", "--json").stdout)
    assert row["format"] == "text"
    assert export(stack, tmp_path / "letters", "--batch", "letters") == {
        "letter.txt": row["text"] + "\n"
    }
    assert export(stack, tmp_path / "later", "--batch", "later") == {}


def test_a_letter_keeps_its_name_and_its_lines_without_a_style_sheet(stack, tmp_path):
    text = export(stack, tmp_path / "text", "--batch", "campaign")["A7.txt"].strip()
    pages = export(stack, tmp_path / "html", "--batch", "campaign", "--format", "html")
    paragraphs = re.findall("<p>(.*?)</p>", pages["A7.html"], re.DOTALL)
    assert len(paragraphs) > 1
    assert [html.unescape(one) for one in paragraphs] == [
        one.replace("\n", "<br>\n") for one in text.split("\n\n")
    ]
    assert "<p>Ann Baker<br />\n12 Elm St</p>" in pages["lines.html"]


def test_a_file_lists_the_sources_that_it_cites(stack, tmp_path):
    lines = [f"[S{n}] Report {n}" for n in (3, 4, 5)] + ["[S1] Q1 *sales* <b>", "[memo] memo"]
    text = export(stack, tmp_path / "md", "--batch", "cites")["cites.md"].split("\n---\n\n")[1]
    assert html.unescape(text).replace("\\", "").splitlines() == [f"- {line}" for line in lines]
    assert "\\*sales" in text and "&lt;b" in text
    page = export(stack, tmp_path / "html", "--batch", "cites", "--format", "html")["cites.html"]
    assert re.findall("<li>(.*)</li>", page) == [line.replace("<", "&lt;") for line in lines]


def test_a_hash_that_was_stored_without_titles_still_verifies(stack):
    untitled = [{"id": one["id"], "text": one["text"]} for one in SOURCES]
    send(stack, report("untitled", CITING, batch="untitled", sources=untitled))
    drain(stack)
    of_job = "FROM draftmill.job_key JOIN draftmill.job USING (job_no) WHERE id = %s"
    ((old, _),) = stack.sql(f"SELECT sha, job_no {of_job}", ["untitled"])
    ((new, number),) = stack.sql(f"SELECT sha, job_no {of_job}", ["cites"])
    assert bytes(old) != bytes(new)
    stack.sql(
        "SET LOCAL session_replication_role = replica;"
        " UPDATE draftmill.job_key SET sha = %s WHERE job_no = %s",
        [old, number],
    )
    stack.draftmill("verify")


def test_names_are_safe_distinct_and_stable(stack, tmp_path):
    folder = tmp_path / "a/b"
    files = export(stack, folder, "--batch", "odd")
    rows = stack.draftmill("export", "--batch", "odd", "--json").stdout.splitlines()
    assert len({name.casefold() for name in files}) == len(rows) - 1 == len(ODD_IDS) + 1
    assert {path.parent for path in tmp_path.rglob("*") if path.is_file()} == {folder}
    assert all(
        name[0].isalnum() and len(name.encode()) < 150 and not set(name) & set(": \\")
        for name in files
    )
    assert not {"nul", "com1"} & {name.lower().split(".")[0] for name in files}
    assert any(name.startswith("請求書-7~") for name in files)
    assert export(stack, folder, "--batch", "odd") == files


def test_other_files_and_the_targets_of_links_are_left_alone(stack, tmp_path):
    folder, target = tmp_path / "out", tmp_path / "target"
    folder.mkdir()
    target.write_text("mine")
    (folder / "approved.md").write_text("mine")
    (folder / "q1.md").symlink_to(target)
    files = export(stack, folder, "--batch", "reports")
    assert len(files) == 4 and files["approved.md"] == files["q1.md"] == "mine"
    (unique,) = folder.glob("q1~*")
    unique.unlink()
    unique.symlink_to(target)
    (folder / f".{unique.name}.part").symlink_to(target)
    assert export(stack, folder, "--batch", "reports") == files


def test_the_cursor_advances_only_once_the_files_are_written(stack, tmp_path):
    (tmp_path / ".q1.md.part").mkdir()
    words = ("--batch", "reports", "--since-last", "files")
    assert (
        stack.draftmill("export", "--dir", str(tmp_path), *words, check=False).returncode
        == IO_ERROR
    )
    (tmp_path / ".q1.md.part").rmdir()
    assert export(stack, tmp_path, *words).keys() == {"q1.md", "approved.md"}
    assert export(stack, tmp_path / "next", *words) == {}


@pytest.mark.parametrize(
    "words", ["--format html", "--dir x --format pdf", "--dir x --json", "--dir x --missing"]
)
def test_options_that_do_not_fit(stack, words):
    assert stack.draftmill("export", *words.split(), check=False).returncode == USAGE


def test_a_page_is_rendered_and_loads_nothing(stack, tmp_path):
    export(stack, tmp_path, "--format", "html")
    facts = "[document.title, document.documentElement.lang, document.dir]"
    with Browser(stack.folder) as browser:
        tab = browser.tab()
        tab.open((tmp_path / "q1.html").as_uri())
        assert tab.value(facts) == [SUBJECT, "en-GB", "ltr"]
        assert (tab.text("td"), tab.text("main > :last-child")) == ("Desk", "For A*B | Co")
        assert (
            tab.value("document.querySelectorAll('script, img, i, [href^=javascript]').length") == 0
        )
        assert len(tab.events("Network.requestWillBeSent")) == 1
        tab.open(next(tmp_path.glob("عربي~*")).as_uri())
        assert tab.value(facts) == [SUBJECT, "ar", "rtl"]


def test_the_job_page_offers_what_the_export_has(stack, tmp_path):
    export(stack, tmp_path)
    files = export(stack, tmp_path, "--format", "html")
    numbers = dict(stack.sql("SELECT id, job_no FROM draftmill.job"))
    with WebUI(stack, operators=["ops"]) as ui:
        ops = ui.person("ops")
        for id, query, name in (
            ("q1", "", "q1.md"),
            ("q1", "&format=html", "q1.html"),
            ("letter", "", "letter.txt"),
        ):
            got = ops.get(f"/job/output?no={numbers[id]}{query}")
            assert (got.html, got.headers["Content-Disposition"]) == (
                files[name],
                f'attachment; filename="{name}"',
            )
        assert (
            "filename*=UTF-8''%D8"
            in ops.get(f"/job/output?no={numbers['عربي']}").headers["Content-Disposition"]
        )
        for id, status in (("q1", 200), ("held", 404), ("gone", 404)):
            assert ops.get(f"/job/output?no={numbers[id]}").status == status
            assert ("/job/output" in ops.get(f"/job?no={numbers[id]}").html) == (status == 200)
        summaries = re.findall(
            "<summary>(.*?)</summary>", ops.get(f"/job?no={numbers['cites']}").html
        )
        assert {"S2 · <bdi>Report 2</bdi>", "memo"} <= set(summaries)
        assert ui.person("ana").get(f"/job/output?no={numbers['q1']}").status == 403

        alter = (
            "SET LOCAL session_replication_role = replica; UPDATE draftmill.output SET body = {}"
            " WHERE job_no = %s"
        )
        stack.sql(alter.format("body || '!'"), [numbers["letter"]])
        assert ops.get(f"/job/output?no={numbers['letter']}").status == 404
        stack.sql(alter.format("left(body, -1)"), [numbers["letter"]])


def test_events_and_exports_have_the_format(stack):
    events = [
        json.loads(record.value)
        for topic in ("results", "review")
        for record in stack.consume(f"draftmill.{topic}")
    ]
    formats = {(event["job"]["id"], event["kind"]): event.get("format") for event in events}
    assert formats["letter", "outcome"] is None
    for key in (
        ("q1", "outcome"),
        ("approved", "opened"),
        ("approved", "reviewed"),
        ("freed", "released"),
    ):
        assert formats[key] == "markdown"
    assert (
        json.loads(stack.draftmill("export", "--batch", "freed", "--json").stdout)["format"]
        == "markdown"
    )
    verify.everything(stack)
