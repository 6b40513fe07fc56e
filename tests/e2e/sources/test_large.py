"""Jobs of 8 MiB. Each has its own partition, because the mock broker retains only 5 MB of one."""

import contextlib
import json
import subprocess
import threading
import time
import uuid

import pytest
import verify
import windowed
from jobs import count, drain, ends
from stack import PATIENCE_S, ROOT, TOPICS, Stack, wait_until
from ui import WebUI, row_counts
from windowed import job_of_size

JOB_BYTES = 8 << 20
PASSED = ("passed", "no_issues")
N_IN_MEMORY = 8


@pytest.fixture
def models():
    with windowed.Models() as models:
        models.reset(large=200000, cheap=200000)
        yield models


@pytest.fixture
def stack(models):
    with Stack(topics={**TOPICS, "draftmill.jobs": 12}) as stack:
        stack.settings.pop("DRAFTMILL_PROVIDERS_OPENAI_BASE_URL", None)
        stack.settings["OPENAI_API_KEY"] = "unused"
        stack.config = models.write_project(stack.folder, undo_seconds=0)
        stack.create_database()
        stack.start_broker()
        yield stack


def test_a_submitted_job_is_reviewed_sent_back_and_rerun(stack, models):
    job = job_of_size("large", JOB_BYTES, stakes="high")
    stack.draftmill("submit", "--batch", "large", "-", input=job)
    drain(stack)

    (opened,) = (json.loads(record.value) for record in stack.consume("draftmill.review"))
    assert opened["sources"][0]["text_omitted"] and opened["sources"][0]["text"] == ""
    assert opened["preview"] == "The warden of Alder is Moss."

    no = opened["job_no"]
    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        for path in f"/review/{no}", f"/job?no={no}", f"/source?job={no}&no=1&q=warden":
            page = olga.get(path)
            assert page.status == 200 and "of Alder is Moss." in page.text, path
            assert len(page.html) < 500_000, path
        assert len(olga.get(f"/job.json?no={no}").html) > JOB_BYTES

    decision = {
        "decision_id": str(uuid.uuid4()),
        "job_no": no,
        "draft_sha256": opened["draft_sha256"],
        "reviewer": "ana",
        "verdict": "revise",
        "note": "Again.",
    }
    stack.produce("draftmill.decisions", json.dumps(decision))
    drain(stack)
    assert count(stack, "outcome JOIN draftmill.job USING (job_no) WHERE round = 1") == 1

    models.write_project(stack.folder, task="Name the warden.")
    told = stack.draftmill("rerun", "--batch", "large").stdout
    drain(stack)
    assert count(stack, "outcome JOIN draftmill.job USING (job_no) WHERE revision = 1") == 1, told
    events = [json.loads(record.value) for record in stack.consume("draftmill.review")]
    assert sum("sources" in event for event in events) == 3
    verify.everything(stack)


def test_one_byte_more_is_refused(stack):
    job = job_of_size("over", JOB_BYTES + 1)
    told = "the job has 8388609 bytes; the maximum is 8388608 (8 MiB)"
    for command in "submit", "try":
        done = stack.draftmill(command, "-", input=job, check=False)
        assert done.returncode and told in done.stderr

    stack.produce("draftmill.jobs", job)
    drain(stack)
    (letter,) = stack.consume("draftmill.jobs.dlq")
    assert letter.value == job.encode()
    assert count(stack, "dead_letter WHERE reason = 'too_large'") == 1


def test_a_dead_letter_is_resubmitted_from_the_database(stack):
    """The recipe adds the member `source`, for which this job has just enough room."""
    n_bytes = JOB_BYTES - len(',"source":""')
    stack.produce("draftmill.jobs", job_of_size("dead", n_bytes, profile="lung"), partition=0)
    drain(stack)

    recipe = f"""psql "$0" -XqAt -v reason=unknown_profile -v since=yesterday \
        -f {ROOT}/config/recipes/dead-letters.sql | jq -c '.profile = "long"'"""
    line = subprocess.check_output(
        ["bash", "-c", recipe, stack.conninfo], text=True, timeout=PATIENCE_S
    )
    stack.draftmill("submit", "--profile", "long", "--batch", "retry", "-", input=line)
    drain(stack)
    assert ends(stack) == {"dead": PASSED}


def test_the_upload_page_has_the_same_limit(stack):
    lines = f"{job_of_size('large', JOB_BYTES)}\n{job_of_size('over', JOB_BYTES + 1)}\n"
    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        page = olga.follow(olga.upload(lines, profile="long", file_name="large.jsonl"))
        assert row_counts(page) == dict(new=1, invalid=1)
        assert "8 MiB" in page.texts_of("tr")[-1]
        started = olga.post("/new-batch/start", page, budget="50")
        assert started.status == 303, started.text_of("main")


def test_a_small_job_passes_the_large_ones_that_wait_for_memory(stack, models):
    may_answer = threading.Event()
    models.reader = lambda user: may_answer.wait() and {"passages": []}
    for n in range(N_IN_MEMORY + 2):
        stack.produce("draftmill.jobs", job_of_size(f"large-{n}", JOB_BYTES), partition=n)
    with contextlib.closing(stack.connect()) as slow:  # so that messages could pile up
        slow.cursor().execute("BEGIN; LOCK draftmill.job IN SHARE MODE")
        worker = stack.start_worker("--drain")
        wait_until(lambda: stack.has_lock("NOT granted"), what="the first commit")
        time.sleep(2)
    wait_until(lambda: count(stack, "queue WHERE parked_for = 'turn'") == 2, what="parked jobs")
    # A commit takes one of them at most, because the steps of other jobs wait for it.
    assert stack.sql("SELECT count(DISTINCT xmin::text) FROM draftmill.job") == [(N_IN_MEMORY + 2,)]

    stack.produce("draftmill.jobs", job_of_size("small", 1000), partition=11)
    wait_until(lambda: ends(stack) == {"small": PASSED}, what="the small job")
    assert count(stack, "queue WHERE parked_for = 'turn'") == 2

    models.reader = lambda user: {"passages": "unreadable"}  # ends each job after a few calls
    may_answer.set()
    assert worker.wait() == 0
    assert len(ends(stack, "large-")) == N_IN_MEMORY + 2
