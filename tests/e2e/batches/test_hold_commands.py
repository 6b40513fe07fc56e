"""The commands around a hold: submit, batch, batch release, rerun, withdraw, export and show."""

import contextlib
import datetime
import json
import pathlib
import re

import pytest
import reviews
import verify
from golden import golden, lines_with
from jobs import job, started_stack
from stack import own_config, replace_in, wait_until, widen_caps
from ui import WebUI


@contextlib.contextmanager
def working_stack():
    """Yields a stack with a worker, and verifies everything afterward."""
    with started_stack() as stack:
        stack.config = own_config(stack.folder)
        widen_caps(stack.config)
        letter = profile_path(stack).read_text()
        profile_path(stack, "held-letter").write_text(f"{letter}hold: true\n")
        reviews.set_undo_seconds(stack, 0)
        stack.start_worker()
        yield stack
        reviews.wait_settled(stack)
        verify.everything(stack)
        verify.with_command(stack, "--database.conninfo", stack.conninfo_of("draftmill_operator"))


@pytest.fixture(scope="module")
def stack():
    with working_stack() as stack:
        yield stack


@pytest.fixture
def fresh():
    """For a test that lists all batches."""
    with working_stack() as stack:
        yield stack


def profile_path(stack, name="customer-letter"):
    return pathlib.Path(stack.config).parent / f"profiles/{name}.yaml"


def change_profile(stack):
    score = int(re.search(r"pass_score: (\d+)", profile_path(stack).read_text())[1])
    replace_in(profile_path(stack), f"pass_score: {score}", f"pass_score: {score - 1}")


def operator(stack, *words, status=0, input=None):
    done = stack.draftmill(
        *words,
        input=input,
        check=False,
        env={
            "DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_operator"),
            "SUDO_USER": "ana",
        },
    )
    assert done.returncode == status, done.stderr
    print(f"$ draftmill {' '.join(words)}\n{done.stderr}{done.stdout[:1500]}")
    return done


def submit(stack, batch, jobs, *words, status=0):
    return operator(
        stack,
        "submit",
        "--profile",
        "customer-letter",
        *(["--batch", batch] if batch else []),
        *words,
        "-",
        status=status,
        input="\n".join(map(json.dumps, jobs)),
    )


def refusal(done):
    return done.stderr.splitlines()[-1]


def states(stack, batch):
    """Returns the state of each job by ID, once the workers have nothing left to do."""
    wait_until(
        lambda: not stack.sql(
            "SELECT FROM draftmill.queue UNION ALL SELECT WHERE draftmill.outputs_are_due() "
            "UNION ALL SELECT FROM draftmill.open_review WHERE state <> 'open'"
        )
    )
    rows = stack.sql("SELECT id, state FROM draftmill.v_job_status WHERE batch = %s", [batch])
    assert len(dict(rows)) == len(rows)
    return dict(rows)


def exported(stack, batch, *words):
    lines = operator(stack, "export", "--json", "--batch", batch, *words).stdout.splitlines()
    return {row["id"]: row for row in map(json.loads, lines)}


def listed(stack, batch):
    return next(
        one
        for one in json.loads(operator(stack, "batch", "--json").stdout)
        if one["batch"] == batch
    )


def show(stack, name):
    """What `show` prints above the text of the output."""
    return operator(stack, "show", str(name)).stdout.partition("  | ")[0]


def decide(stack, id, verdict, **more):
    review = wait_until(lambda: reviews.review_of(stack, id))
    assert reviews.decide(stack, review, verdict, reviewer="Rita", **more).state != "refused"
    wait_until(
        lambda: stack.sql("SELECT FROM draftmill.review_end WHERE job_no = %s", [review.job_no])
    )


def score_as_defect(stack, batch, id):
    stack.sql("SELECT draftmill.start_spot_check(%s)", [batch])
    assert stack.sql(
        "SELECT draftmill.add_score(job_no, gen_random_uuid(), 'Sam', 2, 'Wrong amount') "
        "FROM draftmill.v_spot_check_sample WHERE batch = %s AND id = %s",
        [batch, id],
    ) == [(True,)]
    return wait_until(lambda: reviews.review_of(stack, id))


def messages(stack, batch):
    bodies = [json.loads(record.value) for record in stack.consume("draftmill.jobs")]
    return [
        body.get("data", body) for body in bodies if body.get("data", body).get("batch") == batch
    ]


def test_a_batch_is_held_until_it_is_released(fresh):
    stack = fresh
    jobs = [job("a-1"), job("a-2"), job("a-3", stakes="high"), job("a-4", stakes="high")]
    golden(submit(stack, "a", jobs, "--hold", "--dry-run").stdout)
    assert stack.sql("SELECT FROM draftmill.batch WHERE batch = 'a'") == []

    summary = submit(stack, "a", jobs, "--hold", "--wait").stdout
    golden(summary)
    decide(stack, "a-3", "approve")
    counts = json.loads(submit(stack, "a", [*jobs, job("a-5")], "--wait", "--json").stdout)
    assert (counts["ready"], counts["held"], counts["hold"]) == (0, 4, True)
    assert [message["hold"] for message in messages(stack, "a")] == [True] * 5

    golden(operator(stack, "batch").stdout)
    export = operator(stack, "export", "--json", "--batch", "a")
    assert export.stdout == ""
    golden(export.stderr)
    assert exported(stack, "a", "--missing")["a-1"]["state"] == "held"
    golden(show(stack, "a-1"))
    record = json.loads(operator(stack, "show", "--json", "a-1").stdout)
    assert (record["status"]["state"], record["output"]) == ("held", None) and record[
        "withheld_output"
    ]["text"]

    golden(operator(stack, "withdraw", "a-2", "--note", "Has left").stdout)
    golden(show(stack, "a-2"))
    for _ in range(2):
        golden(operator(stack, "batch", "release", "a").stdout)
    assert set(exported(stack, "a")) == {"a-1", "a-3", "a-5"}
    golden(exported(stack, "a", "--missing")["a-2"]["detail"])
    golden(show(stack, "a-3"))
    golden(lines_with(operator(stack, "batch").stdout, "  a"))


def test_a_hold_that_cannot_be_kept_sends_nothing(stack):
    golden(submit(stack, "b-open", [job("b-1")], "--wait").stdout)
    for words in ([], ["--dry-run"]):
        golden(refusal(submit(stack, "b-open", [job("b-2")], "--hold", *words, status=65)))
    golden(submit(stack, "b-open", [job("b-1")], "--hold", status=65).stderr)
    golden(
        refusal(
            submit(
                stack,
                None,
                [job("b-3", batch="b-new"), job("b-2", batch="b-open")],
                "--hold",
                status=65,
            )
        )
    )
    assert stack.sql("SELECT draftmill.hold_of('b-new')") == [(None,)]
    golden(operator(stack, "batch", "release", "b-open", status=65).stderr)

    for one, words in [
        (job("b-2"), ["--hold"]),
        (job("b-2", hold=True), []),
        (job("b-2", profile="held-letter"), []),
    ]:
        golden(submit(stack, None, [one], *words, status=65).stderr)

    submit(stack, "b-out", [job("b-4", profile="held-letter")], "--wait")
    operator(stack, "batch", "release", "b-out")
    golden(refusal(submit(stack, "b-out", [job("b-2")], "--hold", status=65)))
    golden(refusal(submit(stack, "b-out", [job("b-2", hold=True)], status=65)))
    golden(refusal(submit(stack, "b-out", [job("b-5", profile="held-letter")], status=65)))
    assert states(stack, "b-out") == {"b-4": "released"}
    assert not [
        record for record in stack.consume("draftmill.jobs") if record.key in (b"b-2", b"b-3")
    ]


def test_one_held_line_holds_its_batch_and_keeps_ids_and_content(stack):
    without_id = {name: value for name, value in job("c-0").items() if name != "id"}
    event = {
        "specversion": "1.0",
        "id": "c-2",
        "source": "crm",
        "type": "draftmill.job",
        "data": {**without_id, "batch": "c"},
    }
    submit(stack, "c", [without_id, event, job("c-1", hold=True), job("c-3", hold=False)], "--wait")
    assert [message["hold"] for message in messages(stack, "c")] == [True] * 4
    assert set(states(stack, "c").values()) == {"held"}
    again = submit(stack, "c-again", [{**without_id, "hold": True}, event, job("c-1")], "--json")
    assert json.loads(again.stdout)["duplicates"] == 3


def test_rerun_rewrites_held_outputs_in_any_round(stack):
    submit(
        stack,
        "d",
        [
            job("d-passed"),
            job("d-defect"),
            job("d-fixed"),
            job("d-withdrawn"),
            job("d-approved", stakes="high"),
            job("d-rejected", stakes="high"),
        ],
        "--hold",
        "--wait",
    )
    decide(stack, "d-approved", "approve")
    decide(stack, "d-rejected", "reject")
    score_as_defect(stack, "d", "d-fixed")
    decide(stack, "d-fixed", "approve")
    score_as_defect(stack, "d", "d-defect")
    operator(stack, "withdraw", "d-withdrawn")

    def rerun():
        done = operator(stack, "rerun", "--json", "--batch", "d", "--from-scratch")
        counts = json.loads(done.stdout)
        return counts["held"], counts["reviews"], counts["overtaken"]

    def sizes():
        batch = listed(stack, "d")
        return [batch["n_jobs"], batch["n_done"], batch["n_escalated"]]

    assert rerun() == (0, 0, 0) and sizes() == [6, 6, 2]
    ((old,),) = stack.sql("SELECT job_no FROM draftmill.job WHERE id = 'd-passed'")
    change_profile(stack)
    assert rerun() == (3, 1, 0)
    decide(stack, "d-approved", "approve")
    decide(stack, "d-defect", "approve")  # A person had sent it to review.
    assert states(stack, "d") == {
        "d-passed": "held",
        "d-defect": "held",
        "d-fixed": "held",
        "d-approved": "held",
        "d-withdrawn": "withdrawn",
        "d-rejected": "rejected",
    }
    assert rerun() == (0, 0, 0) and sizes() == [6, 6, 3]
    stack.sql("CALL draftmill.drain_rollup_queue()")
    assert sizes() == [6, 6, 3]
    assert (
        json.loads(operator(stack, "report", "--json", "--batch", "d").stdout)["panels"][
            "n_needs_review"
        ]
        == 3
    )
    assert len(messages(stack, "d")) == 6

    golden(operator(stack, "withdraw", str(old), status=65).stderr)
    golden(operator(stack, "withdraw", "d-passed").stdout)
    golden(operator(stack, "batch", "release", "d", status=65).stderr)
    operator(stack, "batch", "release", "--override", "d")
    change_profile(stack)
    assert rerun() == (0, 0, 0)
    assert {id: row["revision"] for id, row in exported(stack, "d").items()} == {
        "d-defect": 1,
        "d-fixed": 1,
        "d-approved": 1,
    }


def test_the_rows_of_a_canceled_hold_can_be_submitted_once_more(stack):
    jobs = [job("e-passed"), job("e-defect"), job("e-withdrawn"), job("e-rejected", stakes="high")]
    submit(stack, "e", jobs, "--hold", "--wait")
    decide(stack, "e-rejected", "reject")
    score_as_defect(stack, "e", "e-defect")
    operator(stack, "withdraw", "e-withdrawn")
    operator(stack, "batch", "cancel", "e")
    golden(operator(stack, "batch", "release", "e", status=65).stderr)

    assert json.loads(submit(stack, "e-2", jobs, "--wait", "--json").stdout)["sent"] == 2
    assert json.loads(submit(stack, "e-3", jobs, "--wait", "--json").stdout)["sent"] == 0
    assert set(exported(stack, "e-2")) == {"e-passed", "e-defect"} and exported(stack, "e") == {}


def test_an_output_that_expired_on_hold_can_be_submitted_again(stack):
    def hold_until_it_expires(seconds):
        id, end = f"f-{seconds}", datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(
            seconds=seconds
        )
        submit(
            stack,
            id,
            [job(id, not_after=end.isoformat(timespec="milliseconds"))],
            "--hold",
            "--wait",
        )
        return (
            stack.sql("SELECT FROM draftmill.v_job WHERE id = %s AND outcome = 'passed'", [id])
            and id
        )

    id = next(filter(None, map(hold_until_it_expires, (3, 10, 60))))  # longer on a busy machine
    wait_until(lambda: states(stack, id) == {id: "withdrawn"})
    golden(operator(stack, "batch", "release", id).stdout.replace(id, "BATCH"))
    submit(stack, "f-again", [job(id)], "--wait")
    assert set(exported(stack, "f-again")) == {id}


def test_withdrawing_a_released_output(stack):
    submit(stack, "g", [job("g-1"), job("g-2"), job("g-review", stakes="high")], "--wait")
    golden(operator(stack, "withdraw", "g-1").stdout)
    again = operator(stack, "withdraw", "g-1").stdout
    golden(again)
    assert set(exported(stack, "g")) == {"g-2"}
    golden(show(stack, "g-1"))
    assert json.loads(operator(stack, "show", "--json", "g-1").stdout)["output"] is None
    golden(submit(stack, "g", [job("g-1"), job("g-2")], "--wait").stdout)

    decide(stack, "g-review", "reject")
    golden(operator(stack, "withdraw", "g-review").stdout)
    golden(operator(stack, "withdraw", "g-unknown", status=65).stderr)

    submit(stack, "g-again", [job("g-2", variables={"plan": "Basic"})], "--again", "--wait")
    refused = operator(stack, "withdraw", "g-2", status=65)
    golden(refused.stderr)
    first, second = re.findall(r"\d{12,}", refused.stdout)
    golden(operator(stack, "withdraw", second).stdout.replace(first, "FIRST"))
    assert exported(stack, "g")["g-2"]["revision"] == 0

    submit(stack, "g", [job("g-2")], "--source", "crm", "--wait")
    assert "--source" in operator(stack, "withdraw", "g-2", status=65).stderr
    operator(stack, "withdraw", "g-2", "--source", "crm")
    assert exported(stack, "g")["g-2"]["source"] == ""


def test_the_reviewer_of_a_defect_sees_who_scored_it(stack):
    submit(stack, "h", [job("h-1")], "--hold", "--wait")
    ((first,),) = stack.sql("SELECT job_no FROM draftmill.job WHERE id = 'h-1'")
    review = score_as_defect(stack, "h", "h-1")
    golden(show(stack, first))
    assert str(first) in operator(stack, "show", "h-1").stdout
    golden(lines_with(operator(stack, "show", "h-1").stdout, str(first)))
    with WebUI(stack) as ui:
        page = ui.person("rita").get(f"/review/{review.job_no}")
        assert "Wrong amount" in page.text
        golden(lines_with(page.text_of("p", "h2", "h3"), "Sam"))

        # The spot check does not use up one of the reviewer's two requests for changes.
        decide(stack, "h-1", "revise", note="Be brief.")
        review = wait_until(lambda: reviews.review_of(stack, "h-1"))
        page = ui.person("rita").get(f"/review/{review.job_no}")
        assert 'value="revise"' in page.html
        golden(lines_with(page.text_of("p", "h2", "h3"), "Rita"))


def test_a_release_without_workers_is_completed_by_the_next_one(stack):
    submit(stack, "i", [job("i-1"), job("i-2")], "--hold", "--wait")
    assert stack.workers[0].terminate() == 0
    golden(operator(stack, "batch", "release", "i").stdout)
    golden(operator(stack, "export", "--batch", "i").stderr)
    golden(lines_with(operator(stack, "batch").stdout, "  i"))
    stack.start_worker()
    assert states(stack, "i") == {"i-1": "released", "i-2": "released"}
