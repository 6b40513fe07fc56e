"""Nightly runs on realistic exports: no recipient gets an output twice by accident."""

import json
import urllib.request

import pytest
from golden import golden, lines_with
from jobs import events, job, send, wait_ended
from stack import PATIENCE_S, free_port, own_config, undeclare_variables, wait_until

HEADER = "id,customer,plan,reference"
WAIT = ("--batch", "tonight", "--wait", "--timeout", str(PATIENCE_S))


def submit(stack, rows, *words, status=0, header=HEADER):
    """Returns the counts that are not zero, and stderr."""
    done = stack.draftmill(
        "submit",
        "--profile",
        "customer-letter",
        "--json",
        "--format",
        "csv",
        *words,
        "-",
        check=False,
        input="\n".join([header, *rows]),
    )
    assert done.returncode == status, done.stderr
    counts = json.loads(done.stdout)
    names = ("sent", "duplicates", "changed", "revised", "invalid")
    return {name: counts[name] for name in names if counts[name]}, done.stderr


def row(id, plan="Team"):
    return f"{id},Baker,{plan},R-1"


def revisions(stack, id):
    return stack.sql(
        "SELECT revision, variables ->> 'plan' FROM draftmill.v_output WHERE id = %s " "ORDER BY 1",
        [id],
    )


@pytest.fixture(scope="module", autouse=True)
def worker(stack):
    """Starts after retention has deleted records, and after one file was sent twice. Verifies
    the audit trail after the last test."""
    stack.config = own_config(stack.folder)
    undeclare_variables(stack.config, "customer-letter")
    for _ in range(8):  # the mock broker keeps 5 MB of a partition
        stack.produce("draftmill.jobs", json.dumps(job("big")) + " " * 900_000, partition=1)
    for batch, count in (("monday", "sent"), ("tuesday", "duplicates")):
        assert submit(stack, [row("early")], "--batch", batch)[0] == {count: 1}
    stack.address = f"127.0.0.1:{free_port()}"
    started = stack.start_worker(env={"DRAFTMILL_METRICS_LISTEN": stack.address})
    wait_ended(stack, "early", "big")
    yield started
    stack.draftmill("verify")


def test_offsets_that_retention_deleted_are_counted(stack, worker):
    ((first,),) = stack.sql("SELECT \"offset\" FROM draftmill.job WHERE id = 'big'")
    (event,) = events(worker, "offsets_lost")
    assert (event["partition"], event["from"], event["count"]) == (1, 0, first)
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    metrics = direct.open(f"http://{stack.address}/metrics").read().decode()
    assert f'offsets_lost_total{{topic="draftmill.jobs",partition="1"}} {first}\n' in metrics


def test_a_file_sent_twice_before_a_worker_ran_yields_one_output(stack):
    assert revisions(stack, "early") == [(0, "Team")]
    assert stack.sql("SELECT reason FROM draftmill.dead_letter") == []


def test_known_rows_are_known_in_another_batch_and_layout(stack):
    counts, _ = submit(
        stack,
        ["R-1,Team ,NULL,Baker,early\u00a0", "R-1,Team,,Baker,new"],
        *WAIT,
        "--batch",
        "friday",
        header="reference, plan,fax,customer,ID",
    )
    assert counts == {"sent": 1, "duplicates": 1}


def test_a_change_is_written_only_on_request(stack):
    submit(stack, [row("edit")], *WAIT)
    counts, said = submit(stack, [row("edit", "Pro")], *WAIT)
    assert counts == {"changed": 1}
    golden(lines_with(said, "stdin:2: "))
    for plan in ("Pro", "Team"):
        again = (*WAIT, "--again", "--batch", f"again-{plan}")
        assert submit(stack, [row("edit", plan)], *again)[0] == {"sent": 1, "revised": 1}
        assert submit(stack, [row("edit", plan)], *again)[0] == {"duplicates": 1}
    assert revisions(stack, "edit") == [(0, "Team"), (1, "Pro"), (2, "Team")]


def test_the_job_of_another_producer_is_known(stack):
    variables = {"reference": 12.5, "plan": "Team", "customer": "Baker", "fax": None}
    send(stack, {"id": 77, "profile": "customer-letter", "revision": 5, "variables": variables})
    wait_until(lambda: revisions(stack, "77"))
    assert submit(stack, ["77,Baker,Team,12.5"], *WAIT)[0] == {"duplicates": 1}


def test_rows_without_id_are_known_by_content(stack):
    submit(stack, ["Baker,Solo,R-1"], *WAIT, header="customer,plan,reference")
    counts, said = submit(
        stack, ["Solo,R-1,Baker"], "--batch", "x", header="plan,reference,customer"
    )
    assert counts == {"duplicates": 1}
    golden(said)


def test_a_column_named_source_does_not_affect_identity(stack):
    header = HEADER + ",source,revision"
    submit(stack, [row("lead") + ",web,1"], *WAIT, "--source", "crm", header=header)
    again = [row("lead") + ",phone,2"]
    assert submit(stack, again, "--source", "crm", header=header)[0] == {"changed": 1}


def test_a_missing_value_is_named_and_a_name_is_not(stack):
    names = ["nan", "None", "NULL", "#N/A", "#REF!", "undefined", "Nan", "Null", "NA"]
    counts, said = submit(stack, [f"n-{name},{name},Team,R-1" for name in names], *WAIT, status=65)
    assert counts == {"sent": 2, "invalid": 7}
    golden(lines_with(said, "#REF!"))
    assert stack.sql("SELECT count(text) FROM draftmill.v_output WHERE starts_with(id, 'n-')") == [
        (2,)
    ]


def test_the_intended_column_is_suggested(stack):
    _, said = submit(stack, [row("case")], header="id,Customer,plan,reference", status=65)
    golden(lines_with(said, "missing_field"))


def test_a_wide_export(stack):
    header = HEADER + "".join(f",c{n}" for n in range(300))
    assert submit(stack, [row("thin") + ",x" * 30 + ",NULL" * 270], header=header)[0] == {"sent": 1}
    full = [row(id) + ",x" * 300 for id in ("early", "wide")]
    _, said = submit(stack, full, header=header, status=65)
    golden(said)


@pytest.mark.parametrize(
    "language, customer, text, passes",
    [
        ("de_DE", "Müller", "Grüße, Frau Müller: „Team“ kostet null Euro mehr.", True),
        ("Korean", "김민수", "김민수님, Team을 이용해 주셔서 감사합니다.", True),
        ("русский", "Анна", "Анна, ваш тариф «Team» не изменится.", True),
        ("zh-CN", "王伟", "王伟您好，这是您的Team套餐。", True),
        ("ru", "Анна", "Анна, ваш 套餐 Team не изменится.", False),
    ],
)
def test_checks_let_other_languages_pass(stack, tmp_path, language, customer, text, passes):
    checks = [{"name": name, "type": name} for name in ("glyphs", "no_placeholders", "register")]
    checks.append({"name": "greets", "type": "must_include", "variables": ["customer", "plan"]})
    (tmp_path / "checks").write_text(json.dumps(checks))
    (tmp_path / "job").write_text(
        json.dumps(job("l", variables={"customer": customer}, language=language))
    )
    done = stack.draftmill(
        "check",
        "text",
        "--json",
        "--checks",
        f"{tmp_path}/checks",
        "--job",
        f"{tmp_path}/job",
        "-",
        input=text,
        check=False,
    )
    results = {result["name"]: result for result in json.loads(done.stdout)["checks"]}
    failed = [check["name"] for check in checks if results[check["name"]]["status"] == "failed"]
    assert (
        failed == ([] if passes else ["glyphs"]) and results["greets"]["status"] == "passed"
    ), done.stdout
    if not passes:
        golden(results["glyphs"]["detail"])
