"""Evidence members in a profile. tests/unit/core/loop/test_evidence_members.c has their spans."""

import json
import os
import re

import pytest
from stack import COMMAND
from stand_in import Project

STRING, INTEGER = {"type": "string"}, {"type": "integer"}
CHECK = {"type": "citations", "field": "duties[]", "quote": "quote", "page": "page"}
LEASE = {"id": "lease", "text": "The fee is $50.\fPay [Company Name] as in [lease, p. 99]."}


def schema(page):
    members = {"duty": STRING, "quote": STRING, "page": page}
    item = {"type": "object", "properties": members, "required": list(members)}
    return {"type": "object", "properties": {"duties": {"type": "array", "items": item}}}


@pytest.fixture
def project(tmp_path):
    with Project(os.path.abspath(COMMAND), tmp_path, None) as made:
        rows = "id,name,email\n1,Dana,dana@example.com\n"
        made.init(rows, "--task=Remind.", "--id=id", "--to=email", "--columns=name")
        yield made


def write(project, checks, sources, page=INTEGER, **keys):
    profile = {
        "task": "List the duties.",
        "mode": "repair",
        "models": {"generator": "drafting"},
        "output_schema": schema(page),
        "checks": checks,
        "limits": {"max_cost_usd": 1000, "max_total_tokens": 10**8},
    } | keys
    project.profile.write_text(json.dumps({k: v for k, v in profile.items() if v is not None}))
    (project.folder / "job.jsonl").write_text(json.dumps({"id": "one", "sources": sources}) + "\n")


def statuses(project, duties):
    (project.folder / "draft").write_text(json.dumps({"duties": duties}))
    done = project.run("check", "text", "--profile=reminder", "--job=job.jsonl", "--json", "draft")
    assert done.stdout, done.stderr
    return {one["name"]: one["status"] for one in json.loads(done.stdout)["checks"]}


def test_the_default_checks_read_the_prose_and_not_the_evidence(project):
    write(project, [CHECK], [LEASE])
    words = LEASE["text"].split("\f")[1]
    found = statuses(project, [{"duty": "Pay.", "quote": words, "page": 2}])
    assert found["citations"] == "passed" and "failed" not in found.values()
    found = statuses(project, [{"duty": words, "quote": words, "page": 2}])
    assert [name for name in found if found[name] == "failed"] == ["default-citations"]


def test_members_that_do_not_fit_the_schema_are_errors_of_the_profile(project):
    for change, keys, parts in [
        ({"quote": "qoute"}, {}, ["checks[0].quote", "did you mean quote"]),
        ({"quote": "page", "page": None}, {}, ["checks[0].quote", "string"]),
        ({"page": "duty"}, {}, ["checks[0].page", "integer"]),
        ({"page": "quote"}, {}, ["checks[0].page"]),
        ({"source": "file"}, {}, ["checks[0].source", "file"]),
        ({"quote": None}, {}, ["checks[0].page", "quote"]),
        ({"field": "duties"}, {}, ["checks[0].quote", "[]"]),
        ({"code": True}, {}, ["checks[0].code"]),
        ({"field": None}, {"output_schema": None}, ["checks[0].quote", "output_schema"]),
    ]:
        check = {key: value for key, value in (CHECK | change).items() if value}
        write(project, [check], [LEASE], **keys)
        done = project.run("check", "config")
        assert done.returncode != 0
        assert all(part in done.stdout + done.stderr for part in parts), done.stdout + done.stderr


def test_a_required_page_refuses_a_source_without_pages_before_any_call(project):
    sources = [LEASE, {"id": "memo", "text": "Keys are returned."}]
    duty = {"duty": "Return them.", "quote": "Keys are returned.", "page": None}
    project.writer = lambda prompt, schema: {"output": {"duties": [duty]}}
    write(project, [CHECK], sources)
    done = project.run("try", "job.jsonl", "--profile=reminder")
    assert done.returncode != 0 and not project.calls
    assert "sources[1]" in done.stdout + done.stderr
    write(project, [CHECK], sources, page={"anyOf": [INTEGER, {"type": "null"}]})
    done = project.run("try", "job.jsonl", "--profile=reminder")
    assert done.returncode == 0 and len(project.calls) == 1, done.stdout + done.stderr
    assert '"page" must be null' in project.calls[0].prompt


def test_a_markdown_template_prints_a_quotation_as_literal_text(project):
    words = "Pay <Company> {{name}} *now*"
    duty = {"duty": "Pay.", "quote": words, "page": 1}
    project.writer = lambda prompt, schema: {"output": {"duties": [duty]}}
    write(
        project,
        [CHECK],
        [{"id": "lease", "text": words + "\f"}],
        format="markdown",
        template={"report": "For {{name}}: {{.duties[].quote}}"},
        variables={"name": {"type": "string", "default": "Ann"}},
    )
    done = project.run("try", "job.jsonl", "--profile=reminder", "--out=out.jsonl")
    assert done.returncode == 0, done.stdout + done.stderr
    assert json.loads((project.folder / "out.jsonl").read_text())["fields"] == {
        "duties": [duty],
        "report": r"For Ann: Pay &lt;Company> {{name}} \*now\*",
    }


@pytest.mark.parametrize("has_pages", [True, False])
def test_500_items_are_verified_and_repaired_against_8_mib(project, has_pages):
    filler = "The parties have read this page and agree to it.\n" * 82
    clauses = [f"Clause {no} binds the tenant." for no in range(1, 2001)]
    text = ("\f" if has_pages else "\n").join(f"{clause}\n{filler}" for clause in clauses)
    duties = [
        {"duty": "Obey.", "quote": clauses[no - 1], "page": no if has_pages else None}
        for no in range(1501, 2001)
    ]
    wrong = [duty | {"page": 7} if no % 10 == 0 else duty for no, duty in enumerate(duties)]

    def writer(prompt, schema):
        told = re.findall(r'^span (\d+).*\n.*Set "page" to (\w+)', prompt, re.M)
        edits = [{"span": int(no), "text": page} for no, page in told]
        return {"edits": edits} if edits else {"output": {"duties": wrong}}

    project.writer = writer
    keys = {"page": {"type": ["integer", "null"]}, "max_output_tokens": {"generator": 16000}}
    write(project, [CHECK], [{"id": "lease", "text": text}], **keys)
    done = project.run("try", "job.jsonl", "--profile=reminder", "--out=out.jsonl")
    assert done.returncode == 0, done.stdout[-2000:] + done.stderr
    assert json.loads((project.folder / "out.jsonl").read_text())["fields"] == {"duties": duties}
    assert ["have read this page" in call.prompt for call in project.calls] == [True, False, False]
