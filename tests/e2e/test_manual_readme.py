"""The commands of README.md, from the first batch to an evaluation, and of the settings."""
import csv
import io

import pytest
from batch_sim import KEY, BatchSim
from jobs import ends, job, send, try_totals, wait_ended
from manuals import INIT_ANSWERS, blocks, runs
from reviews import pass_spot_check
from shell import Shell

N_ROWS = 8
(PROFILE,) = (block.text for block in blocks("README.md") if block.language == "yaml")
# Calls are old enough for a provider batch as soon as they are stored.
GATHER_AT_ONCE = """
    CREATE FUNCTION public.age() RETURNS trigger LANGUAGE plpgsql AS
    $$ BEGIN new.queued_at = now() - interval '1 hour'; RETURN new; END $$;
    CREATE TRIGGER age BEFORE INSERT ON draftmill.batch_call
        FOR EACH ROW EXECUTE FUNCTION public.age()"""


@pytest.fixture
def stack(own_stack):
    """The commands change the directory and the login, so each test has its own clone."""
    return own_stack


@pytest.fixture
def shell(stack):
    with Shell(stack) as shell:
        yield shell


@runs("README.md", "Your first batch")
def test_your_first_batch(page, shell):
    replace = {
        "...": "test-key",
        "draftmill try": "draftmill try --first 5",
        **INIT_ANSWERS,
    }  # a later row is escalated
    assert try_totals(page.run(shell, "draftmill try", replace))[::3] == [5, 0]
    assert page.run(str).startswith(
        "draftmill local "
    )  # tests/kafka/test_local.py goes on from here

    shell.write("reminders/profiles/reminders.yaml", PROFILE)
    assert "Pay online: https://" in shell("draftmill try --first 1 invoices.csv")


@runs("README.md", "Running in production")
def test_running_in_production(page, stack, shell):
    shell(f"head -{N_ROWS + 1} config/profiles/payment-reminder/invoices.csv >invoices.csv")
    for name in ("reminders", "reminders-v2"):
        shell.write(f"config/profiles/{name}.yaml", PROFILE)
    shell.write(
        "overdue.sql",
        (
            "SELECT 'night-1' AS id, 'Dana Miller' AS customer, 58800 AS amount_cents, 'usd' AS"
            " currency, '2026-11-16' AS due_date, 'dana@example.net' AS email,"
            " 'https://pay.example.com/i/1' AS pay_url"
        ),
    )
    stack.sql(GATHER_AT_ONCE)

    with BatchSim(stack.model.url) as provider:
        shell.log_in("postgres")
        page.run(shell, "migrate")
        shell.log_in("draftmill_worker")
        page.run(shell, "topics")
        worker = page.run(
            shell.start,
            "worker",
            DRAFTMILL_PROVIDERS_OPENAI_BASE_URL=f"{provider.url}/v1",
            OPENAI_API_KEY=KEY,
            TEST_SPEEDUP="100",
        )

        shell.log_in("draftmill_operator")
        page.run(shell, "spot-check")
        pass_spot_check(stack, "may")
        page.run(shell, "batch release")
        page.run(shell, "export")
        passed = {id for id, (outcome, _) in ends(stack).items() if outcome == "passed"}
        assert (
            {row["id"] for row in csv.DictReader(io.StringIO(shell.read("may.csv")))}
            == passed
            != set()
        )

        page.run(shell, "--batch-api")
        assert list(ends(stack, "night-")) == ["night-1"] and provider.batches

        assert "reminders-v2" in page.run(shell)
        assert stack.sql(
            "SELECT count(*) FROM draftmill.job WHERE starts_with(batch, 'eval:')"
        ) == [(N_ROWS,)]
        assert worker.terminate() == 0


@runs("config/manual/settings.md", "Settings")
def test_a_flag_and_a_variable_override_the_file(page, stack, shell):
    shell.log_in("draftmill_worker")
    for id, command in (("flag", "--kafka.brokers"), ("variable", "DRAFTMILL_KAFKA_BROKERS")):
        worker = page.run(
            shell.start, command, {"kafka:9092": stack.brokers}, DRAFTMILL_KAFKA_BROKERS="nowhere:1"
        )
        send(stack, job(id))
        wait_ended(stack, id)
        assert worker.terminate() == 0
