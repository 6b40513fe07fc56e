"""A sender cannot get around a batch's budget or the daily cap.

Each stack runs with the daily cap as shipped.
"""

import json

import pytest
import verify
from golden import golden, lines_with
from jobs import count, job, send, wait_ended
from patience import avoid_midnight
from stack import own_config, replace_in, wait_until

OPERATOR = "draftmill_operator"
PROFILE = ["--profile", "customer-letter"]


@pytest.fixture
def stack(own_stack):
    avoid_midnight()
    own_stack.config = own_config(own_stack.folder)
    del own_stack.settings["DRAFTMILL_SPEND_DAILY_CAP_USD"]
    return own_stack


@pytest.fixture
def worker(stack):
    return stack.start_worker()


def as_ana(stack, *words, jobs=(), status=0):
    done = stack.draftmill(
        *words,
        "--database.conninfo",
        stack.conninfo_of(OPERATOR),
        check=False,
        env={"SUDO_USER": "ana"},
        input="\n".join(map(json.dumps, jobs)),
    )
    print(done.stdout, done.stderr)
    assert done.returncode == status
    return done


def dead_letters(stack, n):
    wait_until(
        lambda: len(stack.sql("SELECT FROM draftmill.dead_letter")) >= n, what="dead letters"
    )
    return {
        id: rest for id, *rest in stack.sql("SELECT id, reason, detail FROM draftmill.dead_letter")
    }


def wait_both_parked(stack):
    wait_until(
        lambda: count(stack, "queue WHERE parked_batch = 'tight'") == 2, what="two parked jobs"
    )


def test_the_forecast_applies_the_shipped_cap_without_a_worker(stack):
    replace_in(stack.config, "output_usd_per_mtok: 10.00", "output_usd_per_mtok: 1000.00")

    def forecast(*words):
        return as_ana(
            stack,
            "submit",
            *PROFILE,
            "--dry-run",
            *words,
            "-",
            jobs=[job(f"f-{i}") for i in range(900)],
        ).stdout

    days = -(-json.loads(forecast("--json"))["forecast"]["expected_usd"] // 100)
    assert f" {days:.0f} " in lines_with(forecast(), "$100")
    golden(lines_with(forecast(), "$100"))
    assert "$100" not in forecast("--spend.daily_cap_usd", "off")
    assert "$100" not in forecast("--batch", "small", "--budget", "50")


def test_a_worker_ships_with_a_cap(stack, worker):
    wait_until(
        lambda: stack.sql("SELECT FROM draftmill.v_spend_today WHERE daily_cap_usd = 100"),
        what="the cap",
    )


def test_padding_does_not_make_another_batch(stack, worker):
    as_ana(
        stack,
        "submit",
        *PROFILE,
        "--batch",
        " tight\u3000",
        "--budget",
        "0.000001",
        "-",
        jobs=[job("t-1")],
    )
    send(stack, job("t-2", batch="tight\u200b "), job("blank", batch="\u00a0"))
    wait_both_parked(stack)
    golden(dead_letters(stack, 1)["blank"][1])
    stack.sql("SELECT draftmill.change_batch('tight ', 'paused')", role=OPERATOR)
    as_ana(stack, "batch", "budget", "tight\t", "5")
    assert stack.sql("SELECT batch, state, budget FROM draftmill.batch") == [
        ("tight", "paused", 5_000_000)
    ]
    as_ana(stack, "batch", "resume", "tight")
    assert [outcome for outcome, _ in wait_ended(stack, "t-1", "t-2").values()] == ["passed"] * 2
    verify.everything(stack)
