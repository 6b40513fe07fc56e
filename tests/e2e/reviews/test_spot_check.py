"""Spot checks: the bound, the draw, the rules that keep the bound valid, and the command."""

import collections
import concurrent.futures
import contextlib
import json
import math
import uuid
from fractions import Fraction

import planted
import psycopg2
import pytest
import reviews
from golden import golden
from jobs import QUICK_GROUP, QUICK_MODEL, ends, job, send
from stack import Stack, own_config, wait_until

OPERATOR, REVIEWER = "draftmill_operator", "draftmill_reviewer"


def plant(stack, batch, n):
    """Adds `n` held outputs to a batch, and returns their job numbers."""
    first = planted.plant(stack, n, batch=batch, escalates=0)
    stack.sql(
        """UPDATE draftmill.job SET held = true WHERE job_no >= %(first)s;
        DELETE FROM draftmill.release WHERE job_no >= %(first)s;
        INSERT INTO draftmill.output_queue SELECT job_no, batch FROM draftmill.job
        WHERE job_no >= %(first)s""",
        {"first": first},
    )
    return list(range(first, first + n))


def start(stack, batch, target=None):
    stack.sql("SELECT draftmill.start_spot_check(%s, %s, 'Ana')", [batch, target], role=OPERATOR)


def sample(stack, batch, state="%"):
    return [
        number
        for number, in stack.sql(
            (
                "SELECT job_no FROM draftmill.v_spot_check_sample WHERE batch = %s AND state LIKE"
                " %s AND check_no = (SELECT max(check_no) FROM draftmill.v_spot_check WHERE batch ="
                " %s) ORDER BY position"
            ),
            [batch, state, batch],
            role=REVIEWER,
        )
    ]


def score(stack, number, points, person="Ana", id=None):
    return stack.sql(
        "SELECT draftmill.add_score(%s, %s, %s, %s, '')",
        [number, id or str(uuid.uuid4()), person, points],
        role=REVIEWER,
    )[0][0]


def score_rest(stack, batch, defects=0):
    stack.sql(
        (
            "SELECT draftmill.add_score(job_no, gen_random_uuid(), 'Ana', "
            "CASE WHEN n <= %s THEN 2 ELSE 3 END, '') "
            "FROM unnest(%s::bigint[]) WITH ORDINALITY u (job_no, n)"
        ),
        [defects, sample(stack, batch, "unscored")],
        role=REVIEWER,
    )


def status(stack, batch, columns):
    (row,) = stack.sql(
        f"SELECT {columns} FROM draftmill.v_spot_check WHERE batch = %s", [batch], role=REVIEWER
    )
    return row


def release(stack, batch, override=False):
    stack.sql("SELECT draftmill.release_batch(%s, 'Bo', %s)", [batch, override], role=OPERATOR)
    return stack.sql(
        (
            "SELECT check_state, n_checked, n_defects, bound_percent::float8, is_override "
            "FROM draftmill.batch_release WHERE batch = %s AND actor = 'Bo' AND login = %s"
        ),
        [batch, OPERATOR],
    )[0]


def withdraw(stack, numbers):
    stack.sql("SELECT draftmill.withdraw(n) FROM unnest(%s) n", [numbers], role=OPERATOR)


@contextlib.contextmanager
def refused():
    with pytest.raises(psycopg2.Error) as refusal:
        yield
    golden(refusal.value.diag.message_primary)


def command(stack, *words):
    return stack.draftmill(
        "batch",
        "spot-check",
        *words,
        "--database.conninfo",
        stack.conninfo_of(OPERATOR),
        check=False,
    )


# ---- statistics ----


def at_most(k, n, p):
    """The exact probability of at most k defects among n."""
    return sum(math.comb(n, i) * p**i * (1 - p) ** (n - i) for i in range(k + 1))


@pytest.mark.parametrize("n", [5, 59, 149, 299])
def test_the_bound_is_where_the_binomial_tail_is_five_percent(stack, n):
    for k in {0, 1, 2, n // 3, n - 1}:
        ((bound,),) = stack.sql("SELECT draftmill.defect_bound(%s, %s)", [k, n])
        below = Fraction(math.floor(bound * 10**8), 10**8)
        assert at_most(k, n, below) > Fraction(1, 20) > at_most(k, n, below + Fraction(1, 10**8))
    assert stack.sql("SELECT draftmill.defect_bound(%s, %s)", [n, n]) == [(1,)]


def test_each_size_is_the_smallest_that_meets_its_target(stack):
    sizes = dict(
        stack.sql("SELECT i, draftmill.spot_check_size(i / 10.0) FROM generate_series(1, 500) i")
    )
    assert [sizes[50], sizes[20], sizes[10]] == [59, 149, 299]
    for permille, n in sizes.items():
        p = Fraction(permille, 1000)
        assert at_most(0, n, p) < Fraction(1, 20) < at_most(0, n - 1, p)


def test_the_draw_is_uniform_and_cannot_be_seeded(stack):
    outputs, n_draws, size = plant(stack, "uniform", 20), 300, 5
    planted.plant(stack, 5, batch="uniform", escalates=1)
    withdraw(stack, [outputs.pop()])
    drawn, first = collections.Counter(), collections.Counter()
    with contextlib.closing(stack.connect(OPERATOR)) as connection:
        cursor = connection.cursor()
        for _ in range(n_draws):
            cursor.execute(
                "BEGIN; SELECT setseed(0), draftmill.start_spot_check('uniform', 50); "
                "SELECT job_no FROM draftmill.v_spot_check_sample "
                "WHERE batch = 'uniform' ORDER BY position"
            )
            numbers = [number for number, in cursor.fetchall()]
            cursor.execute("ROLLBACK")
            assert len(set(numbers)) == size
            drawn.update(numbers)
            first[numbers[0]] += 1
    assert drawn.keys() == set(outputs)
    for counts in (drawn, first):
        expected = counts.total() / len(outputs)
        # With 18 degrees of freedom, chi-squared exceeds 65 less than once in a million.
        assert sum((counts[n] - expected) ** 2 / expected for n in outputs) < 65


# ---- rules ----


def test_a_clean_check_can_be_extended(stack):
    plant(stack, "clean", 400)
    start(stack, "clean")
    first = sample(stack, "clean")
    with refused():
        start(stack, "clean", 2)
    with refused():
        release(stack, "clean")
    score_rest(stack, "clean")
    columns = "state, n_planned, n_checked, bound_percent::float8, max_defective"
    assert status(stack, "clean", columns) == ("met", 59, 59, 5.0, 19)
    start(stack, "clean", 2)
    start(stack, "clean")
    assert sample(stack, "clean")[:59] == first and len(set(sample(stack, "clean"))) == 149
    assert status(stack, "clean", columns) == ("scoring", 149, 59, None, None)
    score_rest(stack, "clean")
    assert release(stack, "clean", override=True) == ("met", 149, 0, 2.0, False)


def test_a_defect_is_final(stack):
    plant(stack, "bad", 100)
    start(stack, "bad")
    numbers, id = sample(stack, "bad"), str(uuid.uuid4())
    assert score(stack, numbers[0], 2, id=id) and score(stack, numbers[0], 2, id=id)
    assert not score(stack, numbers[0], None) and not score(stack, numbers[0], 5)
    assert score(stack, numbers[0], 5, "Bo") and score(stack, numbers[0], 5, "Cy")
    score_rest(stack, "bad")
    for target in (2, 10):
        with refused():
            start(stack, "bad", target)
    start(stack, "bad")
    assert sample(stack, "bad") == numbers
    with refused():
        release(stack, "bad")
    assert release(stack, "bad", override=True) == ("missed", 59, 1, 7.8, True)


def test_a_score_needs_a_current_sample_and_belongs_to_its_login(stack):
    old, current = plant(stack, "daily", 2)
    stack.sql(
        (
            "INSERT INTO draftmill.sample (job_no, day) VALUES (%s, current_date - 3), (%s,"
            " current_date)"
        ),
        [old, current],
    )
    assert not score(stack, old, 1) and score(stack, current, 4)
    assert stack.sql(
        "SELECT draftmill.add_score(%s, gen_random_uuid(), 'Ana', null, null)",
        [current],
        role=OPERATOR,
    ) == [(False,)]


def test_a_release_without_a_check_is_recorded_as_such(stack):
    plant(stack, "unchecked", 2)
    assert (
        release(stack, "unchecked")
        == release(stack, "unchecked")
        == ("none", None, None, None, False)
    )


@pytest.mark.parametrize("state", ["scoring", "missed"])
def test_a_new_row_does_not_wash_out_a_check(stack, state):
    old = plant(stack, state, 70)
    start(stack, state)
    numbers = sample(stack, state)
    if state == "missed":
        score_rest(stack, state, defects=1)
    new = plant(stack, state, 1)
    withdraw(stack, numbers)
    start(stack, state)
    assert status(stack, state, "check_no, state") == (1, state) and sample(stack, state) == numbers
    withdraw(stack, old)
    start(stack, state)
    assert status(stack, state, "check_no") == (2,) and sample(stack, state) == new


def test_a_passed_check_does_not_vouch_for_new_jobs(stack):
    plant(stack, "grown", 3)
    start(stack, "grown")
    score_rest(stack, "grown")
    plant(stack, "grown", 100)
    with refused():
        release(stack, "grown")
    start(stack, "grown")
    assert status(stack, "grown", "check_no, state, n_outputs") == (2, "scoring", 103)


@pytest.mark.parametrize(
    "cause, if_met, if_missed",
    [
        ("replace", "outdated", "outdated"),
        ("edit", "met", "missed"),
        ("review", "met", "missed"),
    ],
)
def test_what_a_persons_change_does_to_a_check(stack, cause, if_met, if_missed):
    for defects, expected in enumerate([if_met, if_missed]):
        batch = f"{cause}-{defects}"
        old = plant(stack, batch, 6)[0]
        start(stack, batch, 50)
        score_rest(stack, batch, defects)
        new = planted.plant(stack, 1, batch=batch, escalates=1)
        stack.sql(
            (
                "UPDATE draftmill.job SET revision = 1, kept = %s,"
                " id = (SELECT id FROM draftmill.job WHERE job_no = %s) WHERE job_no = %s"
            ),
            [json.dumps(dict(cause=cause, plan="review", from_no=old)), old, new],
        )
        assert status(stack, batch, "state") == (expected,)


@pytest.mark.parametrize("n, state, percent", [(20, "missed", 5.0), (30, "met", 3.4)])
def test_a_small_check_of_0_3_0_is_judged_by_its_rate(stack, n, state, percent):
    outputs = plant(stack, f"small-{n}", n)
    start(stack, f"small-{n}")
    stack.sql(
        "UPDATE draftmill.spot_check SET other_outputs = null WHERE batch = %s", [f"small-{n}"]
    )
    assert sorted(sample(stack, f"small-{n}")) == outputs
    score_rest(stack, f"small-{n}", defects=1)
    assert status(stack, f"small-{n}", "state, is_exact, bound_percent::float8, max_defective") == (
        state,
        True,
        percent,
        1,
    )


@pytest.mark.parametrize("n, planned", [(80, 59), (10, 9)])
def test_a_withdrawn_output_is_still_scored_and_an_erased_one_is_replaced(stack, n, planned):
    batch = f"lost-{n}"
    plant(stack, batch, n)
    start(stack, batch)
    withdrawn, erased, scored = sample(stack, batch)[:3]
    withdraw(stack, [withdrawn])
    score(stack, scored, 4)
    stack.sql("SELECT draftmill.erase_jobs(%s, %s)", [erased, scored])
    assert withdrawn in sample(stack, batch, "unscored") and not score(stack, erased, 4)
    score_rest(stack, batch)
    assert status(stack, batch, "state, n_erased") == ("scoring", 1)
    start(stack, batch)
    score_rest(stack, batch)
    assert status(stack, batch, "state, n_erased, n_checked") == ("met", 1, planned)


def test_an_unfinished_batch_cannot_be_checked(stack):
    last = plant(stack, "unfinished", 3)[-1]
    stack.sql("DELETE FROM draftmill.outcome WHERE job_no = %s", [last])
    stack.sql("INSERT INTO draftmill.queue VALUES (%s, 'run')", [last])
    planted.plant(stack, 2, batch="escalated", escalates=1)
    for batch in ("unfinished", "escalated", "typo"):
        done = command(stack, batch)
        assert done.returncode == 65
        golden(done.stderr)
    assert not stack.sql("SELECT FROM draftmill.batch WHERE batch = 'typo'")


def test_concurrent_draws_and_scores(stack):
    plant(stack, "race", 200)
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        list(pool.map(lambda _: start(stack, "race"), range(6)))
        assert stack.sql("SELECT count(*) FROM draftmill.spot_check WHERE batch = 'race'") == [(1,)]
        numbers = sample(stack, "race")[:8]
        scores = [
            (n, points, person)
            for n in numbers
            for points, person in ((1, "Ana"), (5, "Ana"), (2, "Bo"))
        ]
        list(pool.map(lambda words: score(stack, *words), scores))
    assert status(stack, "race", "n_checked, n_defects") == (8, 8)
    assert stack.sql(
        (
            "SELECT max(score), (SELECT count(*) FROM draftmill.withdrawal "
            "WHERE job_no = ANY(%s)) FROM draftmill.v_score WHERE batch = 'race'"
        ),
        [numbers],
    ) == [(2, 8)]


def test_a_target_is_out_of_reach_before_the_sample_is_scored(stack):
    for batch, n, is_sample in (("hopeless", 60, True), ("fixable", 59, False)):
        plant(stack, batch, n)
        assert command(stack, batch).returncode == 0
        score(stack, sample(stack, batch)[0], 2)
        assert status(stack, batch, "state, is_out_of_reach") == ("scoring", is_sample)
        assert command(stack, batch).returncode == is_sample
    golden(command(stack, "hopeless").stdout.partition("\n\n")[2])
    assert "missed the target" in stack.draftmill("batch").stdout
    with refused():
        release(stack, "hopeless")


# ---- the command ----


@pytest.mark.parametrize(
    "n_more, points, has_bound", [(6, 2, True), (7, 2, False), (40, 4, True), (41, 4, False)]
)
def test_further_reading_can_make_the_bound_obsolete(stack, n_more, points, has_bound):
    """One defect in a sample of 59 allows for six more in the other 41 outputs."""
    batch = f"beyond-{n_more}"
    plant(stack, batch, 100)
    start(stack, batch)
    score_rest(stack, batch, defects=1)
    stack.sql(
        (
            "SELECT draftmill.add_to_spot_check(n),"
            " draftmill.add_score(n, gen_random_uuid(), 'Ana', %s, '')"
            " FROM draftmill.model_outputs(%s, %s, 0) n"
        ),
        [points, batch, n_more],
    )
    done = command(stack, batch)
    assert done.returncode == 1
    assert ("7.8%" in done.stdout, "7 of the 100" in done.stdout) == (has_bound, has_bound)


def test_the_command_draws_the_sample_and_reports_its_scores(stack):
    def result(*words, exit_status=0):
        assert command(stack, "drawn", *words).returncode == exit_status
        return json.loads(command(stack, "drawn", "--json", *words).stdout)

    plant(stack, "drawn", 200)
    assert [int(one["job_no"]) for one in result()["sample"]] == sample(stack, "drawn", "unscored")
    score(stack, sample(stack, "drawn")[0], 5)
    assert [result()[key] for key in ("state", "n_checked", "n_remaining")] == ["scoring", 1, 58]
    score_rest(stack, "drawn")
    met = result()
    assert (met["state"], met["max_defective"], met["stricter"]["n_more"]) == ("met", 9, 90)
    assert result("--target", "2")["n_planned"] == 149
    score_rest(stack, "drawn", defects=1)
    missed = result(exit_status=1)
    assert (missed["state"], missed["bound_percent"], missed["stricter"]) == ("missed", 3.2, None)
    assert [command(stack, "drawn", "--target", t).returncode for t in ("1", "0", "2.55", "x")] == [
        65,
        64,
        64,
        64,
    ]


# ---- with a worker ----


@pytest.fixture(scope="module")
def live():
    """A stack without planted jobs, whose audit trail can be verified."""
    with Stack() as started:
        started.settings.update(QUICK_GROUP, DRAFTMILL_WORKER_STATE_DIR=f"{started.folder}/state")
        started.config = own_config(started.folder)
        started.create_database()
        started.start_broker()
        started.start_model(**QUICK_MODEL)
        started.start_worker()
        reviews.set_undo_seconds(started, 0)
        yield started


def test_a_defect_goes_to_review_if_held_and_is_withdrawn_if_released(live):
    held = [job(f"held-{i}", batch="held", hold=True) for i in range(2)]
    send(
        live,
        *held,
        job("approved", batch="held", hold=True, stakes="high"),
        job("out", batch="out", profile="customer-email"),
    )
    ids = ("held-0", "held-1", "approved", "out")
    wait_until(lambda: all(ends(live, id) for id in ids), what="the outcomes")
    reviews.decide(live, reviews.review_of(live, "approved"), "approve")
    reviews.wait_settled(live)

    def published(member):
        events = (json.loads(record.value) for record in live.consume("draftmill.results"))
        return {
            event["job"]["id"]: event[member]
            for event in events
            if member in event and event["job"]["id"] in ids
        }

    shown = json.loads(command(live, "held", "--json").stdout)["sample"]
    assert {one["id"] for one in shown} == {"held-0", "held-1"}
    score_rest(live, "held", defects=1)
    assert "1 defect must still be fixed" in command(live, "held").stdout
    defect = shown[0]["id"]
    review = wait_until(lambda: reviews.review_of(live, defect))
    release(live, "held", override=True)
    wait_until(lambda: len(published("delivery_key")) == 3)
    assert defect not in published("delivery_key")
    reviews.decide(live, review, "approve")
    wait_until(lambda: defect in published("delivery_key"))

    start(live, "out")
    score_rest(live, "out", defects=1)
    (output,) = json.loads(command(live, "out", "--json").stdout)["sample"]
    assert output["was_released"] and output["fields"] == published("fields")["out"]
    assert wait_until(lambda: published("withdrawn_key")) == {
        "out": published("delivery_key")["out"]
    }
    assert not live.draftmill("export", "--batch", "out", "--json").stdout
    reviews.wait_settled(live)
    live.draftmill("verify")
