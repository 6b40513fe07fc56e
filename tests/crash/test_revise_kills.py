"""Every job is revised twice while workers are killed and their connections are cut."""

import verify
from reviews import REVIEWER, set_undo_seconds
from jobs import QUICK_GROUP, QUICK_MODEL, drain, job, send
from seeds import seeded
from stack import Stack, wait_until

N_JOBS, ROUNDS_PER_KILL = 60, 30
REQUEST_CHANGES = """
SELECT draftmill.decide(job_no, 'revise', draft_sha256, note => 'Thank her.') FROM (
    SELECT job_no, draft_sha256 FROM draftmill.v_review JOIN draftmill_reviewer.job USING (job_no)
    WHERE round < 2 ORDER BY job_no LIMIT 5) c"""


def test_no_round_is_lost_or_duplicated():
    rng = seeded()
    with Stack() as stack:
        stack.settings.update(QUICK_GROUP)
        stack.start_migrated_pg()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        set_undo_seconds(stack, 0)
        send(stack, *(job(f"r{i}", stakes="high") for i in range(N_JOBS)))
        drain(stack)

        def has_rounds(n):
            stack.sql(REQUEST_CHANGES, role=REVIEWER)
            if rng.random() < 0.05:
                stack.sql(
                    "SELECT pg_terminate_backend(pid) FROM pg_stat_activity "
                    "WHERE application_name LIKE 'draftmill-reviews/%'"
                )
            return stack.sql("SELECT count(parent_no) FROM draftmill.job")[0][0] >= n

        for n in range(ROUNDS_PER_KILL, 2 * N_JOBS + 1, ROUNDS_PER_KILL):
            worker = stack.start_worker()
            wait_until(lambda: has_rounds(n), every_s=0.1, what=f"{n} rounds")
            worker.kill()
            stack.bury(worker)
        drain(stack)

        texts = [text for text, in stack.sql("SELECT text FROM draftmill.v_review")]
        assert [text.count("Thank you.\n") for text in texts] == [2] * N_JOBS
        assert len(verify.everything(stack, lost=True).jobs) == 3 * N_JOBS
