"""The statistics of `report --alerts`, on thousands of planted jobs with random noise.

test_alert_incidents.py stages the incidents through real jobs."""

import datetime
import json

import pytest
from golden import golden, lines_with
from patience import avoid_midnight
from planted import end_reviews, plant, sum_all, today
from stack import Stack

# Each regression has a profile of its own: what changes today, and the alerts that must follow.
REGRESSIONS = {
    "rounds": (dict(capped=0.7), {"cap_reached"}),
    "budget": (dict(cap="budget"), {"cap_reached"}),
    "slow": (dict(slowness=2.3), {"slow"}),
    "dear": (dict(price=1.4), {"cost_up"}),
    "wordy": (dict(critic_tokens=1900), {"critic_input_up"}),
}


@pytest.fixture
def stack():
    """An empty database, because what plant() draws depends on the jobs that are there."""
    avoid_midnight()
    with Stack() as started:
        started.create_database()
        started.settings["DRAFTMILL_DATABASE_CONNINFO"] = started.conninfo_of("draftmill_reader")
        yield started


def alerts(stack, *words):
    """The names of the alerts that are on, by profile."""
    done = stack.draftmill("report", "--alerts", "--json", *words, check=False)
    assert not done.stderr
    found = {}
    for alert in json.loads(done.stdout)["alerts"]:
        found.setdefault(alert["profile"], set()).add(alert["alert"])
    assert done.returncode == bool(found)
    return found


def test_an_empty_audit_trail_is_reported(stack):
    golden(stack.draftmill("report", "--alerts").stdout)
    assert stack.draftmill("report", "--alerts", "--batch", "b", check=False).returncode == 64


def test_a_retirement_date_is_reported_30_days_ahead(stack):
    for days, expected in (
        (32, {}),
        (29, {None: {"model_retiring"}}),
        (-1, {None: {"model_retiring"}}),
    ):
        day = today() + datetime.timedelta(days)
        assert alerts(stack, "--models.drafting.retirement_date", str(day)) == expected


def test_noise_and_harmless_changes_raise_no_alert(stack):
    for i in range(20):
        plant(stack, 250, days_ago=7, profile=f"quiet-{i}")
        plant(stack, 50 + 10 * i, profile=f"quiet-{i}")
    for profile, changes in {
        "better": dict(price=0.5, slowness=0.3, capped=0, stays_failed=0),
        "drift": dict(price=1.08, slowness=1.4, critic_tokens=1600),
        "oneshot": dict(mode="oneshot", escalates=0),
    }.items():
        plant(stack, 400, days_ago=7, profile=profile)
        plant(stack, 400, profile=profile, **changes)
    plant(stack, 400, days_ago=14, profile="fixed")
    plant(stack, 400, days_ago=2, profile="fixed", price=3)
    plant(stack, 400, profile="fixed")
    sum_all(stack)
    assert alerts(stack) == {}


def test_each_regression_raises_its_alert_and_no_other_once_it_has_enough_jobs(stack):
    for profile, (changes, _) in REGRESSIONS.items():
        plant(stack, 400, days_ago=7, profile=profile)
        plant(stack, 40, profile=profile, **changes)
    sum_all(stack)
    assert alerts(stack) == {"wordy": {"critic_input_up"}}  # token counts have little noise
    golden(lines_with(stack.draftmill("report", "--alerts", check=False).stdout, " dear "))

    for profile, (changes, _) in REGRESSIONS.items():
        plant(stack, 360, profile=profile, **changes)
    expected = {profile: names for profile, (_, names) in REGRESSIONS.items()}
    assert alerts(stack) == expected
    sum_all(stack)
    assert alerts(stack) == expected


def test_a_good_yesterday_does_not_hide_a_small_bad_day(stack):
    for days_ago in (8, 1):
        plant(stack, 1000, days_ago, profile="diluted")
    # The baseline depends on the weekday, so leave no third alert to chance.
    plant(stack, 80, profile="diluted", price=1.6, slowness=3, capped=0)
    assert alerts(stack)["diluted"] == {"cost_up", "slow"}


def test_all_pass_distinguishes_a_working_loop_from_a_lenient_critic(stack):
    """Every job passes in the end in both, but only one critic has asked for changes."""
    plant(stack, 400, profile="fixing", escalates=0, failed=0, flagged=0.15)
    plant(stack, 400, profile="nitpicking", escalates=0, failed=0, flagged=0.15, severity=2)
    ((profile, alert, finding),) = stack.sql(
        "select profile, alert, finding from draftmill.v_quality_alert "
        "where profile in ('fixing', 'nitpicking') and alert <> 'one_severity'"
    )
    assert (profile, alert) == ("nitpicking", "all_pass")
    golden(finding)


def test_only_a_review_that_recently_closed_undecided_raises_the_alert(stack):
    end_reviews(stack, plant(stack, 30, days_ago=3, profile="reviews"), 1, "expired")
    first = plant(stack, 15, profile="reviews", escalates=1)
    for why in ("approve", "reject", "rerun", "superseded", "canceled"):
        end_reviews(stack, first, 1, why)
    assert "reviews" not in alerts(stack)
    end_reviews(stack, first, 1, "expired")
    assert alerts(stack)["reviews"] == {"undecided"}


def test_the_owner_can_change_a_threshold(stack):
    for profile in ("dear", "slow"):
        plant(stack, 400, days_ago=7, profile=profile)
        plant(stack, 400, profile=profile, **REGRESSIONS[profile][0])
    assert alerts(stack) == {"dear": {"cost_up"}, "slow": {"slow"}}
    stack.sql("update draftmill.quality_alert_rule set threshold = 2 where alert = 'cost_up'")
    stack.sql("update draftmill.quality_alert_rule set threshold = null where alert = 'slow'")
    assert alerts(stack) == {}
