"""An A/B comparison: which arm a job gets, that it keeps its arm, and how arms are reported."""

import hashlib
import json

import pytest
import verify
from golden import golden, lines_with
from jobs import drain, job, send, wait_ended
from stack import HELD_MS, own_config, wait_until

ARMS = """
arms:
  - {name: plain, share: 50}
  - name: strict
    share: 50
    pass_score: 85
    prompts: {critic: critic-sources}
"""
IDS = [f"mail-{i}" for i in range(24)]


def arm_of(id):
    """An independent implementation of the rule in include/core/job/arm.h."""
    fields = b"".join(
        len(text).to_bytes(4, "big") + text
        for text in (b"draftmill/arm/1", b"customer-letter", id.encode())
    )
    return ("plain", "strict")[
        int.from_bytes(hashlib.sha256(fields).digest()[:8], "big") % 100 >= 50
    ]


def profile_of(stack):
    return f"{stack.folder}/config/profiles/customer-letter.yaml"


def critic_prompt(stack, name):
    with open(f"{stack.folder}/config/prompts/en/{name}.txt") as file:
        return file.read()


def change(path, old, new):
    with open(path) as file:
        text = file.read()
    assert text.count(old) == 1
    with open(path, "w") as file:
        file.write(text.replace(old, new))


def add_arms(stack):
    stack.config = own_config(stack.folder)
    with open(profile_of(stack), "a") as file:
        file.write(ARMS)
    return stack


@pytest.fixture(scope="module")
def stack(stack):
    """Has finished the batch `ab`."""
    add_arms(stack)
    jobs = [job(id, "tone" if i % 3 == 0 else "clean", batch="ab") for i, id in enumerate(IDS)]
    send(stack, *jobs, *jobs[:5])  # some come twice
    drain(stack, n=2)
    return stack


def figures(stack, *words):
    return json.loads(stack.draftmill("report", "--json", *words).stdout)["arms"]


def test_a_job_has_the_arm_of_its_id(stack):
    given = dict(stack.sql("SELECT id, arm FROM draftmill.job WHERE batch = 'ab'"))
    assert given == {id: arm_of(id) for id in IDS} and set(given.values()) == {"plain", "strict"}
    verify.everything(stack)


def test_each_step_records_its_profile_version(stack):
    versions = dict(
        stack.sql(
            "SELECT DISTINCT arm, encode(s.profile_sha, 'hex') FROM draftmill.step s JOIN"
            " draftmill.job USING (job_no) WHERE batch = 'ab'"
        )
    )
    assert len(set(versions.values())) == len(versions) == 2
    for arm, sha in versions.items():
        ((body,),) = stack.sql(
            "SELECT body FROM draftmill.profile WHERE encode(profile_sha, 'hex') = %s", [sha]
        )
        assert hashlib.sha256(body.encode()).hexdigest() == sha
        assert json.loads(body)["pass_score"] == (85 if arm == "strict" else 80)
        assert (
            json.loads(body)["prompts"]["en"]["critic"] == critic_prompt(stack, "critic-sources")
        ) == (arm == "strict")


def test_arms_are_reported_side_by_side(stack):
    plain, strict = figures(stack, "--batch", "ab")
    assert [(a["profile"], a["arm"], a["n_jobs"], a["n_passed"]) for a in (plain, strict)] == [
        (
            "customer-letter",
            arm,
            sum(arm_of(id) == arm for id in IDS),
            sum(arm_of(id) == arm for id in IDS),
        )
        for arm in ("plain", "strict")
    ]
    assert plain["version"] != strict["version"]
    for a in (plain, strict):
        assert a["passed_permille"] == a["passed_high"] == 1000 > a["passed_low"] > 600
        assert (
            a["input_tokens"] > a["output_tokens"] > 0
            and a["cost_usd_per_job"] > 0
            and a["p95_ms"] > 0
        )
    assert (
        sum(a["n_failed_before"] for a in (plain, strict))
        == stack.sql(
            "SELECT count(*) FROM draftmill.draft JOIN draftmill.job USING (job_no) "
            "WHERE batch = 'ab' AND draft_no = 0 AND n_failed > 0"
        )[0][0]
    )
    text = stack.draftmill("report", "--batch", "ab").stdout
    assert f"customer-letter strict {strict['version'][:6]}" in text
    assert f", arm {arm_of('mail-0')}" in stack.draftmill("show", "mail-0").stdout
    for role in ("draftmill_reader", "draftmill_worker"):
        assert stack.sql("SELECT count(*) FROM draftmill.arms(null)", role=role) == [(2,)]


def test_critic_input_is_compared_with_its_baseline(stack):
    rows = json.loads(stack.draftmill("report", "--json", "--batch", "ab").stdout)["critic_input"]
    assert [row["arm"] for row in rows] == ["plain", "strict"]
    first_means = []
    for row in rows:
        read = [
            n
            for n, in stack.sql(
                (
                    "SELECT input_tokens FROM draftmill.step WHERE role = 'critic' AND"
                    " encode(profile_sha, 'hex') = %s ORDER BY job_no, step_no"
                ),
                [row["version"]],
            )
        ]
        first_means.append(sum(read[:20]) / len(read[:20]))
        assert row["n_calls"] == len(read)
        assert abs(row["growth_permille"] - 1000 * row["last_day_mean"] / row["baseline"]) <= 0.5
    # The strict arm's prompt is longer, but both have the baseline of the first stored arm.
    assert first_means[0] < first_means[1]
    (baseline,) = {row["baseline"] for row in rows}
    assert min(abs(baseline - mean) for mean in first_means) <= 0.5
    assert stack.sql(
        "SELECT count(*) FROM draftmill.critic_input(null)", role="draftmill_reader"
    ) == [(2,)]
    stack.sql("SELECT draftmill.record_baselines()", role="draftmill_worker")
    assert stack.sql("SELECT count(*) FROM draftmill.critic_input_baseline")[0][0] == sum(
        row["n_calls"] >= 20 for row in rows
    )


def test_a_job_taken_over_keeps_its_arm_and_version_though_the_settings_have_changed(own_stack):
    """Before the next worker starts, the arms swap names and the critic's prompt changes."""
    stack = add_arms(own_stack)
    ids = [f"moved-{i}" for i in range(8)]
    stack.model.control(latency_ms=HELD_MS)
    worker = stack.start_worker()
    send(stack, *(job(id, batch="moved") for id in ids))
    wait_until(lambda: stack.model.stats()["in_flight"] == len(ids), what="their first calls")
    before = stack.sql(
        "SELECT id, arm, profile_sha FROM draftmill.job WHERE batch = 'moved' ORDER BY id"
    )
    worker.kill()
    stack.bury(worker)
    path = profile_of(stack)
    change(path, "{name: plain", "{name: was-plain")
    change(path, "name: strict", "name: plain")
    change(path, "name: was-plain", "name: strict")
    change(
        f"{stack.folder}/config/prompts/en/critic.txt",
        "Evaluate the draft.",
        "Evaluate the draft with care.",
    )
    # A filter blocks every request with the new prompt.
    stack.model.control(fail="filter", of="with care", latency_ms=-1)
    worker = stack.start_worker()
    assert set(wait_ended(stack, *ids).values()) == {("passed", "no_issues")}
    # A second delivery under other settings makes no second job and changes no arm.
    send(stack, *(job(id, batch="moved") for id in ids))
    new = next(f"new-{i}" for i in range(20) if arm_of(f"new-{i}") == "plain")
    send(stack, job(new, batch="moved"))
    assert wait_ended(stack, new)[new] == ("escalated", "content_filter")
    assert (
        stack.sql(
            "SELECT id, arm, profile_sha FROM draftmill.job WHERE id LIKE 'moved-%%' ORDER BY id"
        )
        == before
    )
    assert dict((id, arm) for id, arm, _ in before) == {id: arm_of(id) for id in ids}
    assert stack.sql("SELECT count(*) FROM draftmill.step WHERE input = 'resumed'")[0][0] == len(
        ids
    )
    assert {arm for _, arm, _ in before} == {"plain", "strict"}
    assert stack.sql("SELECT arm FROM draftmill.job WHERE id = %s", [new]) == [("strict",)]
    worker.terminate()
    verify.everything(stack, lost=True)


def test_try_uses_the_requested_arm(own_stack):
    """A filter blocks the prompt of the strict arm's critic."""
    stack = add_arms(own_stack)
    stack.model.control(fail="filter", of="into individual claims")
    words = ["try", "--config", stack.config]
    for arm, status in (("plain", 0), ("strict", 1)):
        done = stack.draftmill(
            *words, "--arm", arm, input=json.dumps(job(f"tried-{arm}")), check=False
        )
        assert arm in done.stdout.splitlines()[0]
        assert done.returncode == status, done.stdout + done.stderr
        assert ("content_filter" in done.stdout) == (arm == "strict")
    done = stack.draftmill(*words, "--arm", "strikt", input=json.dumps(job("tried")), check=False)
    assert done.returncode == 64
    golden(done.stderr)


def test_errors_include_location_and_fix(own_stack):
    stack = add_arms(own_stack)
    change(profile_of(stack), "share: 50\n    pass_score", "share: 0\n    pass_score")
    told = stack.draftmill(
        "check", "config", "--config", stack.config, "--offline", check=False
    ).stdout
    golden(lines_with(told, "customer-letter.yaml:"))
    change(f"{stack.folder}/config/prompts/ja/rubric.txt", "4: ", "４： ")
    told = stack.draftmill(
        "check", "config", "--config", stack.config, "--offline", check=False
    ).stdout
    golden(lines_with(told, "prompts/ja/rubric.txt"))
