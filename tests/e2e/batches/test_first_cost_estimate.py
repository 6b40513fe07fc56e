"""Before a profile has run any job, its estimate is within a factor of 1.5 of the real cost."""

import csv
import io
import json
import pathlib
import re

import pytest
import yaml
from fixes import Month, bare_letter
from golden import golden, without_numbers
from invoices import mailing_stack
from jobs import drain, job
from money import spent, submit
from stack import COMMAND, ROOT
from stand_in import Project
from ui import WebUI, suggested_budget

FACTOR = 1.5
MAILING = yaml.safe_load(pathlib.Path(ROOT, "tests/bench/prompt-cost.yaml").read_text())
STANDARD = {"draft": {"text": "Dear {{customer}}, your {{plan}} plan renews soon."}}


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


def assert_close(estimate, cost):
    print(f"estimated {estimate}, cost {cost}")
    assert cost / FACTOR <= estimate <= cost * FACTOR


def writer(prompt, schema):
    one = next(one for one in MAILING["jobs"] if f"invoice: {one['row'][0]}\n" in prompt)
    given = {**one, "calculations": one["formulas"]}
    return {key: given.get(key) for key in schema["properties"] if key != "nonce"}


def test_a_project_from_init(tmp_path):
    rows = io.StringIO()
    csv.writer(rows).writerows([MAILING["columns"], *(one["row"] for one in MAILING["jobs"])])
    with Project(COMMAND, tmp_path, writer) as project:
        project.init(
            rows.getvalue(),
            f"--task={MAILING['task']}",
            "--id=Invoice",
            "--to=none",
            f"--columns={','.join(MAILING['columns'])}",
            "--require=Customer",
            "--currency=USD",
            "--keep=all",
            "--signature=Acme Billing",
        )
        summary = project.run("try", "--dry-run", "rows.csv").stdout.split("\n\n")[-1]
        assert not project.calls
        assert project.run("try", "--out=out.jsonl", "rows.csv").returncode == 0
    golden(summary)
    results = map(json.loads, (tmp_path / "out.jsonl").read_text().splitlines())
    assert_close(float(re.search(r"\$(\S+)", summary)[1]), sum(r["cost_usd"] for r in results))


def test_a_batch_on_the_simulator(own_stack):
    stack = own_stack  # What other tests have spent would count against the daily cap.
    jobs = [job(f"a{i}", "tone" if i % 4 == 0 else "clean") for i in range(20)]

    def forecast(*words, jobs=jobs):
        return json.loads(submit(stack, "a", jobs, "--dry-run", "--json", *words).stdout)[
            "forecast"
        ]

    first = forecast()
    assert first["assumed"]
    assert 0.5 < forecast("--batch-api")["expected_usd"] / first["expected_usd"] < 0.6
    long = [one | {"sources": [{"id": "terms", "text": "A term. " * 2000}]} for one in jobs]
    assert forecast(jobs=long)["expected_usd"] > 2 * first["expected_usd"]
    many = [job(f"many{i}") for i in range(400)]
    assert forecast(jobs=many)["expected_usd"] == pytest.approx(
        20 * first["expected_usd"], rel=0.02
    )
    golden(without_numbers(submit(stack, "a", jobs, "--budget=0.01", "--dry-run").stdout))

    submit(stack, "a", jobs)
    drain(stack)
    assert_close(first["expected_usd"], spent(stack, "a") / 1e6)
    assert "assumed" not in forecast(jobs=many[:1])


def test_the_standard_text_is_free_until_a_rerun_drops_it(stack):
    m = Month(stack, "b")
    when = [{"variable": "segment", "one_of": ["continuing"]}]
    m.change(task="Tell of the renewal.", checks=[], standard_text={"when": when, **STANDARD})
    plain = [bare_letter(f"b{i}") for i in range(8)]
    special = bare_letter("b-new", phrase=True)

    def expected(*jobs):
        return m.send(*jobs, options=["--dry-run"])["forecast"]["expected_usd"]

    assert expected(*plain) == 0 < expected(special) == expected(special, *plain)
    m.send(*plain)
    assert m.work() == []
    m.change(standard_text=None)
    estimate = m.rerun()["estimated_cost_usd"]
    m.work()
    assert_close(estimate, spent(stack, "b") / 1e6)


def test_the_upload_page_suggests_a_budget_from_it(stack):
    Month(stack, "c").change(task="Tell of the renewal.")
    header = "id,customer,plan,reference,segment,email,portal,tier\n"
    rows = "".join(
        f"c{i},Baker,Team,R-c{i},new,c{i}@example.com,https://example.com/{i},basic\n"
        for i in range(1000)
    )
    with WebUI(stack, operators=["Ann"]) as ui:
        ann = ui.person("Ann")
        page = ann.follow(ann.upload(header + rows, profile="c", name="c"))
        estimate, most = (float(text.strip("$")) for text in page.texts_of(".big"))
        assert 3 * estimate <= float(suggested_budget(page)) < 6 * estimate < most / 10
        golden(without_numbers(page.text_of("#start")).split(" Budget")[0])
        assert "This budget covers" in ann.post("/new-batch/start", page, budget="0.50").text
