"""`profile list` and `profile retire`: no job can get around a profile change."""

import json
import pathlib

import verify
from batches.test_spending_limits import PROFILE, as_ana, dead_letters, wait_both_parked
from batches.test_spending_limits import stack, worker  # noqa: F401 - fixtures
from golden import golden
from jobs import drain, events, job, send, wait_ended
from stack import replace_in, wait_until

INVALID = 65


def versions(stack):
    return json.loads(as_ana(stack, "profile", "list", "--json", "customer-letter").stdout)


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
