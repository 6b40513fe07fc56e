"""The commands of the manuals on profiles, long sources, mappings, models and monitoring."""

import json
import re

import pytest
from jobs import try_totals
from billing import use_example
from manuals import INIT_ANSWERS, blocks, runs
from shell import Shell
from stack import free_port, replace_in

MANUAL = "config/manual/evaluation.md"
N_ROWS = 8


@pytest.fixture
def stack(own_stack):
    """The commands change profiles, settings and variables, so each test has its own clone."""
    for vendor in ("ANTHROPIC", "GEMINI"):
        own_stack.settings[f"DRAFTMILL_PROVIDERS_{vendor}_BASE_URL"] = f"{own_stack.model.url}/v1"
        own_stack.settings[f"{vendor}_API_KEY"] = "test-key"
    own_stack.settings["DRAFTMILL_JUDGE_MODEL"] = "drafting-anthropic"
    return own_stack


@pytest.fixture
def shell(stack):
    with Shell(stack) as shell:
        shell(f"head -{N_ROWS + 1} config/profiles/payment-reminder/invoices.csv >invoices.csv")
        shell("mkdir project && cp invoices.csv project")
        yield shell


def in_project(shell, command):
    return shell(
        f"(cd project; unset DRAFTMILL_PROVIDERS_{{GEMINI,ANTHROPIC}}_BASE_URL; {command})"
    )


@pytest.fixture
def may(stack, shell):
    """A running worker has finished the batch `may` with the new profile `reminders`."""
    in_project(shell, f"draftmill {INIT_ANSWERS['init reminders']} --from invoices.csv")
    shell("cp project/profiles/*.yaml config/profiles")
    stack.address = f"127.0.0.1:{free_port()}"
    stack.start_worker(env={"DRAFTMILL_METRICS_LISTEN": stack.address})
    shell("draftmill submit --profile reminders --batch may --wait invoices.csv")


def evaluations(stack):
    return [
        batch
        for batch, in stack.sql(
            "SELECT batch FROM draftmill.job WHERE starts_with(batch, 'eval:') "
            "GROUP BY 1 ORDER BY min(job_no)"
        )
    ]


def n_judged(stack, kind):
    return stack.sql(
        (
            "SELECT count(DISTINCT job_no) FROM draftmill.judge_sample JOIN draftmill.judgment"
            " USING (job_no) WHERE kind = %s AND verdict IS NOT NULL"
        ),
        [kind],
    )[0][0]


@runs(
    "config/manual/profiles.md",
    "Say what to write",
    "Describe your data",
    "Add rules",
    "Try it",
    "Start from your own file",
)
def test_write_a_profile_by_hand_and_with_init(page, shell):
    page.follow(shell, "stakes_rules")
    page.follow(shell, "try", status=1)
    output = page.run(lambda command: in_project(shell, command), replace=INIT_ANSWERS)
    assert try_totals(output)[0] == N_ROWS


@runs("config/manual/profiles.md", "Profile versions")
def test_retire_a_version(page, stack, shell):
    stack.start_worker()
    shell(
        "head -1 config/profiles/customer-email/jobs.jsonl | draftmill submit --profile"
        " customer-email --batch first --wait -"
    )
    version = re.search(r"\b[0-9a-f]{12}\b", page.run(shell, "list"))[0]
    page.run(shell, replace={"3f9a1c07be52": version})
    assert any(
        version["retired_at"]
        for version in json.loads(shell("draftmill profile list --json customer-email"))
    )


@runs("config/manual/outputs.md", "Long sources", "Read sources in parts")
def test_a_file_becomes_a_cited_report(page, stack, shell):
    stack.start_worker()
    assert "[S1, p. " in page.follow(shell)
    assert "[S1, p. 4]" in shell.read("reports/LGPL-2.1.html")


@runs(MANUAL, "Evaluate a change", "Measure quality with a judge")
def test_evaluate_a_change(page, stack, shell, may):
    profile = shell.read("config/profiles/reminders.yaml")
    (light,) = (block.text for block in blocks(MANUAL) if block.text.startswith("models: {"))
    shell.write(
        "config/profiles/reminders-next.yaml",
        re.sub(r"^models:.*\n(  .*\n)*", light, profile, flags=re.M),
    )

    assert "reminders-next" in page.run(shell, "reminders-next")
    page.run(shell, "eval:3", {"eval:3": evaluations(stack)[0]})
    assert n_judged(stack, "baseline") == N_ROWS
    page.run(shell, "--batch may")
    assert n_judged(stack, "loop")
    page.run(shell)
    assert n_judged(stack, "passed")


@runs(MANUAL, "Test the critic")
def test_the_critic(page, shell):
    assert "Defects caught" in page.run(shell)


@runs("config/manual/monitoring.md", "Monitoring", "Alerts")
def test_monitoring(page, stack, shell, may):
    assert "database" in page.run(shell, "curl", {"127.0.0.1:9464": stack.address})
    page.run(shell, "LOGIN=", {"/etc/draftmill/operator": "/dev/null"})
    page.run(shell.cron, "judge")
    assert "flags most drafts" in page.run(shell.cron, "profile test", status=1)  # the simulator
    page.run(shell.cron)


@runs("config/manual/mappings.md", "Mapping your own events")
def test_try_a_mapping(page, stack, shell):
    use_example(stack.config)
    assert "INV-4105" in page.run(shell, "invoice-overdue.json")
    event = shell.read("config/examples/invoice-overdue.json")
    stack.produce("billing.public.invoices", event)
    assert "INV-4105" in page.run(shell, replace={"kafka:9092": stack.brokers})


@runs("config/manual/models.md", "Choose models")
def test_switch_to_gemini(page, shell):
    page.run(shell)
    shell("unset OPENAI_API_KEY")
    assert try_totals(shell("draftmill try --profile payment-reminder --first 1 invoices.csv"))[
        :2
    ] == [1, 1]
