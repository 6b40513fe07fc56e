"""A batch goes from Kafka to stored, published outcomes."""

import pytest
import verify
from jobs import count, drain, email_batch, ends, events, expected_end, job, n_left, number_of, send


def test_a_batch_ends_as_its_scenarios_say(stack):
    batch, n_before = list(email_batch("one")), count(stack, "outcome")
    send(stack, *batch)
    (worker,) = drain(stack)
    assert ends(stack, "one-") == {one["id"]: expected_end(one) for one in batch}
    trail = verify.everything(stack)
    assert len(trail.outcomes) - n_before == len(batch) == 72
    (last,) = events(worker, "worker_ended")
    assert (
        last["n_job"],
        last["n_ended"],
        last["n_duplicate"],
        last["n_dead_letter"],
        last["n_unpublished"],
    ) == (72, 72, 0, 0, 0)


def test_scenarios_outside_the_batch(stack):
    jobs = [
        job(f"more-{scenario}", scenario)
        for scenario in ("loop", "truncated", "truncated_once", "rejected")
    ]
    send(stack, *jobs)
    drain(stack)
    assert ends(stack, "more-") == {one["id"]: expected_end(one) for one in jobs}
    verify.everything(stack)


def test_generator_and_critic_use_other_apis(stack):
    """Gemini drafts and Anthropic critiques. The batch must end as it does with OpenAI."""
    batch = list(email_batch("formats"))
    send(stack, *batch)
    drain(
        stack,
        env={
            "DRAFTMILL_MODELS_DRAFTING_API": "gemini",
            "DRAFTMILL_MODELS_CRITIQUING_API": "anthropic",
        },
    )
    assert ends(stack, "formats-") == {one["id"]: expected_end(one) for one in batch}
    verify.everything(stack)
    told = stack.sql(
        "SELECT DISTINCT role, finish_reason FROM draftmill.step JOIN draftmill.job USING (job_no) "
        "WHERE batch = 'formats' AND class = 'complete'"
    )
    assert set(told) == {("generator", "STOP"), ("critic", "end_turn"), ("refiner", "STOP")}


def test_a_substituted_model_is_logged_once_and_priced_as_itself(stack):
    """The writer's id is an alias of the critic's model. verify checks each response's price."""
    send(stack, *(job(f"alias-{number}") for number in range(3)))
    (worker,) = drain(stack, env={"DRAFTMILL_MODELS_DRAFTING_ID": "alias-gpt-6-luna"})
    (told,) = events(worker, "model_mismatch")
    assert (told["requested_model"], told["response_model"]) == ("alias-gpt-6-luna", "gpt-6-luna")
    rows = stack.sql(
        "SELECT DISTINCT requested_model, model FROM draftmill.step JOIN draftmill.job USING"
        " (job_no) WHERE id LIKE 'alias-%' AND role = 'generator'"
    )
    assert rows == [("alias-gpt-6-luna", "gpt-6-luna")]
    verify.everything(stack)


def test_a_recheck_that_becomes_due_after_a_drain_is_no_unfinished_work(stack):
    send(stack, job("recheck", "refused", batch="recheck"))
    drain(stack)
    stack.sql("UPDATE draftmill.open_review SET wake_at = now()")
    assert stack.sql("SELECT FROM draftmill.due_reviews(1)") and n_left(stack) == 0
    stack.sql("SELECT draftmill.change_batch('recheck', 'canceled')")
    assert n_left(stack) > 0, "the review has to be closed"
    drain(stack)
    assert n_left(stack) == 0


def test_drain_with_nothing_to_do_ends(stack):
    before = len(stack.model.ledger())
    drain(stack)
    assert len(stack.model.ledger()) == before


@pytest.fixture(scope="module")
def job_no(stack):
    """A refined job, whose rows a test may change. They must verify once they are restored."""
    send(stack, job("changed", "tone"))
    drain(stack)
    yield number_of(stack, "changed")
    verify.everything(stack)


@pytest.mark.parametrize(
    "table, column, value",
    [
        ("job", "stakes", "'low'"),
        ("job", "stakes_source", "'rule'"),
        ("job", "payload", "'{}'"),
        ("step", "cost_micro_usd", "cost_micro_usd + 1"),
        ("step", "response", "response || ' '"),
        ("draft", "body", "body || '.'"),
        ("draft", "checks", "'[]'"),
        ("critique", "score", "99"),
        ("critique", "reasons", "reasons || '.'"),
        ("issue", "severity", "1"),
        ("issue", "suggestion", "'nothing'"),
        ("outcome", "stop_reason", "'oneshot'"),
    ],
)
def test_a_row_changed_by_the_owner_is_found(stack, job_no, table, column, value):
    """The tests' own checker must find a changed row, and name its job."""
    one = (
        f"ctid = (SELECT ctid FROM draftmill.{table} WHERE job_no = {job_no} AND {column} IS NOT"
        f" NULL LIMIT 1) AND job_no = {job_no}"
    )
    (before,) = stack.sql(f"SELECT {column} FROM draftmill.{table} WHERE {one}")[0]
    (key,) = stack.sql(
        f"UPDATE draftmill.{table} SET {column} = {value} WHERE {one} RETURNING ctid::text"
    )[0]
    errors = verify.Errors()
    try:
        verify.check_trail(stack, verify.Trail(stack), errors)
    finally:
        stack.sql(
            f"UPDATE draftmill.{table} SET {column} = %s WHERE ctid = %s AND job_no = {job_no}",
            [before, key],
        )
    assert any(str(job_no) in str(error) for error in errors)
