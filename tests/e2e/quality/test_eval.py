"""`draftmill eval`: evaluation jobs run on the workers, and have no effect but their cost."""

import json
import re
import signal

import psycopg2
import pytest
import verify
from golden import golden, without_numbers
from jobs import QUICK_GROUP, QUICK_MODEL, count, drain, job, send
from patience import avoid_midnight
from stack import DRAFTMILL, Process, Stack, own_config, wait_until
from ui import WebUI

TOPICS = ("draftmill.results", "draftmill.review", "draftmill.jobs.dlq")
SCENARIOS = ("clean", "clean", "forbidden", "tone", "stubborn", "nagging")
N = len(SCENARIOS)


def add_profile(stack, name, *edits):
    """Copies customer-letter, with each (old, new) of `edits` applied."""
    with open(f"{stack.folder}/config/profiles/customer-letter.yaml") as file:
        text = file.read()
    for old, new in edits:
        assert old in text
        text = text.replace(old, new)
    with open(f"{stack.folder}/config/profiles/{name}.yaml", "w") as file:
        file.write(text)


def letter(id, scenario="clean", variables=None, **fields):
    return job(
        id,
        scenario,
        {"email": f"{id}@example.com", **(variables or {})},
        **{"batch": "jan", **fields},
    )


@pytest.fixture
def stack():
    """The batch `jan` has finished, and no worker is running."""
    avoid_midnight()
    with Stack() as stack:
        stack.config = own_config(stack.folder)
        add_profile(
            stack,
            "next",
            ("# events: drafts ", "events: drafts "),
            ("pass_score: 80", "pass_score: 81\nhold: true"),
        )
        stack.settings.update(QUICK_GROUP)
        stack.create_database()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        send(
            stack,
            *(
                letter(f"j{i}", scenario, {"note": "Thanks."} if i else {})
                for i, scenario in enumerate(SCENARIOS)
            ),
        )
        drain(stack)
        yield stack


def as_operator(stack):
    return {"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_operator")}


def command(stack, *words, **more):
    return stack.draftmill(*words, env=as_operator(stack), check=False, **more)


def heading(shown):
    return shown.splitlines()[0]


def evaluate(stack, *words, profile="next", baseline="jan"):
    return command(stack, "eval", "--baseline", baseline, "--profile", profile, *words)


def start_and_interrupt(stack, *words):
    """Starts an evaluation while no worker is running, and presses Ctrl-C. Returns its name."""
    process = Process(
        [DRAFTMILL, "eval", "--baseline", "jan", "--profile", "next", *words],
        f"{stack.folder}/eval.log",
        stack.environment(**as_operator(stack), TEST_SPEEDUP="10"),
    )
    wait_until(lambda: "`draftmill worker`" in process.log(), what="the hint")
    process.send(signal.SIGINT)
    process.end()
    return stack.sql("SELECT batch FROM draftmill.evaluation ORDER BY at DESC")[0][0]


def effects(stack):
    """Everything that an evaluation must leave unchanged."""
    tables = (
        "release",
        "output_queue",
        "outbox",
        "open_review",
        "replacement",
        "v_output",
        "v_job_status",
        "v_review",
        "batch_sample",
    )
    seen = {
        table: sorted(
            stack.sql(
                f"SELECT job_no FROM draftmill.{table}"
                if table != "batch_sample"
                else "SELECT batch FROM draftmill.batch_sample"
            )
        )
        for table in tables
    }
    seen.update({topic: len(stack.consume(topic)) for topic in TOPICS})
    for words in (
        ("report", "--json"),
        ("report", "--alerts", "--json"),
        ("export",),
        ("export", "--missing"),
        ("show", "--json", "j0"),
    ):
        seen[words] = command(stack, *words).stdout
    seen["report", "--json"] = json.loads(seen["report", "--json"]) | {"spending": "includes it"}
    seen["jan"] = stack.sql("SELECT * FROM draftmill.v_batch WHERE batch = 'jan'")
    seen["judge"] = stack.sql("SELECT * FROM draftmill.draw_judge_sample('passed', null, 100)")
    seen["critic"] = stack.sql(
        "SELECT sum(n_calls) FROM draftmill.profile, draftmill.first_critic_input(profile_sha)"
    )
    return seen


def test_an_evaluation_has_no_effect_although_its_worker_is_killed(stack):
    before = effects(stack)
    name = start_and_interrupt(stack)
    assert effects(stack) == before
    verify.everything(stack, drained=False)

    stack.model.control(latency_ms=300)
    victim = stack.start_worker()
    wait_until(
        lambda: count(stack, "draft JOIN draftmill.job USING (job_no) WHERE baseline_no > 0"),
        what="a draft",
    )
    victim.kill()
    stack.bury(victim)
    stack.model.control(latency_ms=1)
    drain(stack)

    pairs = stack.sql(
        (
            "SELECT b.stop_reason, e.stop_reason FROM draftmill.v_job e "
            "JOIN draftmill.v_job b ON b.job_no = e.baseline_no WHERE e.batch = %s"
        ),
        [name],
    )
    assert len(pairs) == N and all(old == new for old, new in pairs) and len(set(pairs)) > 1
    stack.sql("SELECT draftmill.requeue()")
    assert effects(stack) == before
    stack.sql("SELECT draftmill.reset_rollups()")
    assert effects(stack) == before
    assert json.loads(command(stack, "report", "--batch", name, "--json").stdout)["n_pairs"] == N
    assert stack.sql(
        "SELECT n_jobs, n_done, n_escalated, budget_usd FROM draftmill.v_batch WHERE batch = %s",
        [name],
    ) == [(N, N, 0, 5)]
    verify.everything(stack, lost=True)

    [(escalated, sha)] = stack.sql(
        (
            "SELECT job_no, encode(sha256(convert_to(body, 'UTF8')), 'hex') FROM draftmill.v_job"
            " JOIN draftmill.draft USING (job_no, draft_no) WHERE batch = %s AND outcome ="
            " 'escalated' LIMIT 1"
        ),
        [name],
    )
    assert stack.sql(
        (
            "SELECT state, reason FROM draftmill.decide(%s, 'approve', draft_sha256 => %s, reviewer"
            " => 'Ana')"
        ),
        [escalated, sha],
        role="draftmill_reviewer",
    ) == [("refused", "no_review")]
    golden(without_numbers(heading(command(stack, "show", str(escalated)).stdout)))
    with pytest.raises(psycopg2.Error) as refusal:
        stack.sql("SELECT draftmill.release_batch(%s)", [name], role="draftmill_operator")
    golden(refusal.value.diag.message_primary)
    stack.sql(
        "INSERT INTO draftmill.release (job_no, ready_at, hash) VALUES (%s, now(), '')", [escalated]
    )
    errors = json.loads(command(stack, "verify", "--json").stdout)["errors"]
    golden("\n".join(sorted(error["what"] for error in errors if error["table"] == "release")))


def test_the_sample_and_what_the_profile_rejects(stack):
    send(
        stack,
        letter("j1", revision=1, variables={"note": "Again."}),
        letter("late", variables={"note": "Hurry."}, not_after="2099-01-01T00:00:00Z"),
        letter("expired", not_after="2020-01-01T00:00:00Z"),
        letter("gone"),
        letter("other", batch="feb"),
    )
    drain(stack)
    stack.sql("SELECT draftmill.erase('gone@example.com')")
    add_profile(
        stack, "noted", ("note:      {type: string, optional: true}", "note: {type: string}")
    )
    add_profile(stack, "exposed", ("{type: email, private: true,", "{type: email,"))
    worker = stack.start_worker()

    done = evaluate(stack, "--json", profile="noted")
    assert done.returncode == 65 and "j0: variables.note" in done.stderr
    result = json.loads(done.stdout)
    assert (result["n_pairs"], result["left_out"]["n_rejected"]) == (N, 1)
    assert sorted(
        stack.sql(
            "SELECT b.id, b.revision, e.not_after FROM draftmill.job e JOIN draftmill.job b ON"
            " b.job_no = e.baseline_no"
        )
    ) == [("j1", 1, None), *((f"j{i}", 0, None) for i in range(2, N)), ("late", 0, None)]

    done = evaluate(stack, "--sample", "3")
    assert done.returncode == 0 and count(stack, "job WHERE batch = 'eval:2'") == 3
    assert done.stdout == command(stack, "report", "--batch", "eval:2").stdout

    for done in (
        evaluate(stack, profile="exposed"),
        evaluate(stack, profile="unknown"),
        evaluate(stack, baseline="unknown"),
    ):
        assert done.returncode == 65
        golden(re.sub(r"\b(j\d|late)\b", "ID", done.stderr))
    assert count(stack, "evaluation") == count(stack, "batch WHERE batch LIKE 'eval:%'") == 2
    assert worker.terminate() == 0
    assert command(stack, "verify").returncode == 0


def test_a_variable_that_past_jobs_lack_is_named(stack):
    note = "note:      {type: string, optional: true}"
    add_profile(stack, "new", (note, "note: {type: string}\n  fee: {type: number}"))
    add_profile(stack, "some", (note, "note: {type: string}\n  fee: {type: number, default: 0}"))
    stack.start_worker()

    done = evaluate(stack, profile="new")
    assert done.returncode == 65 and count(stack, "evaluation") == 0
    golden(done.stderr)
    done = evaluate(stack, profile="some")
    assert done.returncode == 65
    golden(done.stdout.split("\n\n")[1])
    with WebUI(stack, operators=["Ann"]) as ui:
        ann = ui.person("Ann")
        golden(ann.get("/compare?name=eval:2").text_of("#missing"))
        form = dict(name="jan", profile="new", sample="200", budget="5")
        golden(ann.post("/evaluate", ann.get("/batch?name=jan"), **form).text_of("[role=alert]"))

    # The members of a list count too.
    items = [{"name": "price"}, {"name": "tax", "optional": True}]
    profile = {"variables": [{"name": "items", "items": items}, {"name": "tags", "items": []}]}
    values = {"items": [{"price": 0}, {"tax": ""}], "tags": []}
    ((number,),) = stack.sql(
        "SET session_replication_role = replica; "
        "UPDATE draftmill.job SET payload = %s WHERE id = 'j0' RETURNING job_no",
        [json.dumps({"variables": values}).encode()],
    )
    assert stack.sql(
        "SELECT * FROM draftmill.missing_variables(%s, %s)", [json.dumps(profile), [number]]
    ) == [("items.tax", False, 1, 1), ("tags", True, 1, 1)]


def test_only_eval_creates_evaluation_jobs_and_commands_refuse_them(stack):
    name = start_and_interrupt(stack, "--sample", "1")
    [(id, row)] = stack.sql("SELECT id, to_json(j) FROM draftmill.job j WHERE batch = %s", [name])
    send(
        stack,
        letter("intruder", batch=name),
        letter(id, source=name, revision=1),
        letter("hidden", source=f" {name}"),
    )
    drain(stack)
    assert count(stack, "dead_letter WHERE detail LIKE '%eval%'") == 3
    assert count(stack, "job") == N + 1

    for words in (
        ("export", "--batch", name),
        ("rerun", "--batch", name),
        ("batch", "release", name),
        ("eval", "--baseline", name, "--profile", "next"),
        ("submit", "--batch", name, "--profile", "next", "-"),
    ):
        done = command(stack, *words, input=json.dumps(letter("new")))
        assert done.returncode == 65 and not done.stdout, words
        golden(done.stderr)

    [(other,)] = stack.sql(
        "SELECT min(job_no) FROM draftmill.job WHERE baseline_no IS NULL AND job_no <> %s",
        [row["baseline_no"]],
    )
    [(subject,)] = stack.sql("SELECT data_subject FROM draftmill.job WHERE job_no = %s", [other])
    valid = {
        **row,
        "job_no": row["job_no"] + 1,
        "baseline_no": other,
        "id": f"{name}/{other}",
        "data_subject": subject,
    }

    def add(**changes):
        stack.sql(
            (
                "SELECT draftmill.add_evaluation_job(json_populate_record(null::draftmill.job,"
                " %s), '')"
            ),
            [json.dumps({**valid, **changes})],
            role="draftmill_operator",
        )

    for changes in (
        {"baseline_no": None},
        {"source": ""},
        {"batch": "jan"},
        {"id": "j0"},
        {"revision": 1},
        {"held": True},
        {"data_subject": None},
    ):
        with pytest.raises(psycopg2.errors.RaiseException):
            add(**changes)
    add()


def test_the_budget_stops_an_evaluation_and_does_not_block_erasure(stack):
    worker = stack.start_worker()
    done = evaluate(stack, "--budget", "0.000001")
    assert done.returncode == 3 and "draftmill batch budget 'eval:1'" in done.stderr
    wait_until(
        lambda: count(stack, "queue WHERE parked_for IS NOT NULL") == N,
        what="all jobs to be parked",
    )
    assert worker.terminate() == 0
    assert stack.sql("SELECT draftmill.count_parked_jobs()") == [(0,)]

    [(j1,)] = stack.sql("SELECT job_no FROM draftmill.job WHERE id = 'j1'")
    assert stack.sql(
        "SELECT draftmill.erase('j0@example.com'), draftmill.erase_jobs(%s)", [j1]
    ) == [(2, 2)]
    stack.sql("SELECT draftmill.requeue()")
    assert command(stack, "batch", "budget", "eval:1", "5").returncode == 0
    drain(stack)
    result = json.loads(command(stack, "report", "--batch", "eval:1", "--json").stdout)
    assert (result["n_pairs"], result["left_out"]["n_running"]) == (N - 2, 0)

    assert stack.sql("SELECT draftmill.erase_jobs(job_no) FROM draftmill.job WHERE id = 'j2'") == [
        (2,)
    ]
    erased = stack.sql("SELECT job_no FROM draftmill.job WHERE baseline_no > 0 AND payload IS NULL")
    assert len(erased) == 3
    for (number,) in erased:
        golden(without_numbers(heading(command(stack, "show", str(number)).stdout)))
    assert count(stack, "draft JOIN draftmill.erasure USING (job_no) WHERE body IS NOT NULL") == 0
    assert command(stack, "verify").returncode == 0


def test_erasure_waits_for_an_evaluation_that_is_being_stored(stack):
    connection = stack.connect("draftmill_operator")
    with connection.cursor() as cursor:
        cursor.execute("BEGIN; SELECT draftmill.start_evaluation('jan', 'next', 100, 1)")
        with pytest.raises(psycopg2.errors.LockNotAvailable):
            stack.sql("SET lock_timeout = 100; SELECT draftmill.erase('j0@example.com')")
    connection.close()


def test_the_daily_cap_stops_an_evaluation(stack):
    [(spent,)] = stack.sql("SELECT spent_usd FROM draftmill.v_spend_today")
    stack.start_worker("--spend.daily_cap_usd", str(spent))
    done = evaluate(stack)
    assert done.returncode == 3 and "spend.daily_cap_usd" in done.stderr
    assert (
        count(
            stack,
            "step JOIN draftmill.job USING (job_no) WHERE baseline_no > 0 AND input = 'responded'",
        )
        == 0
    )
