"""A sender cannot get around a profile change, a batch's budget or the daily cap.

Each stack runs with the daily cap as shipped.
"""
import json
import pathlib

import pytest
import verify
from golden import golden, lines_with
from jobs import count, drain, events, job, send, wait_ended
from patience import avoid_midnight
from stack import own_config, replace_in, wait_until

OPERATOR = "draftmill_operator"
PROFILE = ["--profile", "customer-letter"]
INVALID = 65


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


def versions(stack):
    return json.loads(as_ana(stack, "profile", "list", "--json", "customer-letter").stdout)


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
            jobs=[job(f"f-{i}") for i in range(600)],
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


def test_a_retired_version_finishes_its_jobs_and_takes_no_new_one(stack, worker):
    tight = ["--batch", "tight", "--budget", "0.000001"]
    as_ana(stack, "submit", *PROFILE, *tight, "-", jobs=[job("t-1"), job("t-2")])
    wait_both_parked(stack)
    (old,) = versions(stack)
    assert (old["author"], old["retired_at"]) == ("ana", None) and "operator" in old["login"]
    version = old["version"]
    send(stack, job("done", batch="past"), job("review", batch="past", stakes="high"))
    wait_until(lambda: len(stack.sql("SELECT FROM draftmill.outcome")) == 2, what="both outcomes")

    as_ana(stack, "profile", "retire", "0000000", status=INVALID)
    said = as_ana(stack, "profile", "retire", version[:7]).stdout
    golden(said)
    golden(as_ana(stack, "profile", "retire", version).stdout)
    golden(as_ana(stack, "profile", "list").stdout)

    for words in (
        ["submit", *PROFILE, "-"],
        ["submit", *PROFILE, "--dry-run", "-"],
        ["rerun", "--batch", "past", "--from-scratch"],
        ["eval", *PROFILE, "--baseline", "past", "--budget", "1"],
    ):
        golden(as_ana(stack, *words, jobs=[job("refused")], status=INVALID).stderr)

    # The worker has the version in memory, both pinned and from its files.
    send(
        stack,
        job("done", batch="past", profile_version=version),
        job("pinned", profile_version=version),
        job("unpinned"),
    )
    dead = dead_letters(stack, 2)
    assert dead.keys() == {"pinned", "unpinned"}
    assert dead["pinned"][0] == dead["unpinned"][0] == "retired_profile"
    golden(dead["pinned"][1])
    golden(dead["unpinned"][1])

    # The accepted jobs finish, and a new version runs.
    as_ana(stack, "batch", "budget", "tight", "5")
    as_ana(stack, "batch", "resume", "tight")
    replace_in(
        pathlib.Path(stack.config).parent / "profiles/customer-letter.yaml",
        "mode: critic_refiner",
        "mode: oneshot",
    )
    wait_until(lambda: events(worker, "profiles_reloaded"), what="the reload")
    send(stack, job("unpinned"))
    drain(stack)
    assert [wait_ended(stack, id)[id][0] for id in ("t-1", "t-2", "unpinned")] == [
        "passed",
        "passed",
        "direct",
    ]
    assert [(v["author"], v["retired_by"]) for v in versions(stack)] == [
        (None, None),
        ("ana", "ana"),
    ]
    assert len(dead_letters(stack, 2)) == 2
    stack.draftmill("verify")
    verify.everything(stack)
