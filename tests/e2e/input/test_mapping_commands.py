"""The example of config/manual/mappings.md in `try` and `check config`, and Connect's envelope on a
job topic."""

import json
from pathlib import Path

import pytest
import verify
from billing import start_on_change, use_example
from golden import golden
from jobs import drain, ends, job
from stack import ROOT, own_config, replace_in

EVENT = Path(f"{ROOT}/config/examples/invoice-overdue.json").read_text()


@pytest.fixture
def config(tmp_path):
    path = own_config(tmp_path)
    use_example(path)
    return path


def use_profile_without_input(config):
    replace_in(config, "profile: overdue-reminder", "profile: payment-reminder")


def try_event(stack, config, event, *words, **env):
    return stack.draftmill(
        "try", "--config", config, "--mapping", "overdue", *words, input=event, env=env, check=False
    )


def check(stack, config):
    return json.loads(
        stack.draftmill(
            "check", "config", "--offline", "--json", "--config", config, check=False
        ).stdout
    )


def test_a_wrapped_job_is_stored_unwrapped(own_stack):
    """In the other tests, `try` makes calls that are not in the audit trail."""

    def envelope(payload):
        return json.dumps({"schema": {"type": "struct", "fields": []}, "payload": payload}).encode()

    frame = b"\0\0\0\0\7"
    own_stack.produce(
        "draftmill.jobs",
        frame + json.dumps(job("framed")).encode(),
        envelope(job("connect")),
        frame + envelope(job("both")),
        json.dumps(job("both")),
        partition=0,
    )
    drain(own_stack)
    assert sorted(ends(own_stack)) == ["both", "connect", "framed"]
    assert own_stack.sql(
        "SELECT count(*) FROM draftmill.job WHERE convert_from(payload, 'UTF8')::json ->> 'id' = id"
    ) == [(3,)]
    assert own_stack.sql("SELECT reason FROM draftmill.dead_letter") == []
    verify.everything(own_stack)


def test_try_shows_the_job_and_runs_it(stack, config):
    done = try_event(stack, config, EVENT)
    assert done.returncode == 0, done.stdout + done.stderr
    made = json.loads(done.stdout.splitlines()[0].partition("job: ")[2])
    assert (made["id"], made["source"], made["data_subject"]) == (
        "4105:2026-11-16",
        "overdue",
        "981",
    )
    assert "$588.00" in done.stdout and "Disputed" not in done.stdout

    without_key = try_event(stack, config, EVENT, OPENAI_API_KEY="")
    assert (
        without_key.returncode == 78
        and without_key.stdout.splitlines()[0] == done.stdout.splitlines()[0]
    )


def test_try_says_why_an_event_is_no_job(stack, config):
    start_on_change(config)
    bare = json.loads(EVENT)["payload"]
    lines = [{**bare, "op": "r"}, {**bare, "before": None}, bare]
    done = try_event(stack, config, "\n".join(map(json.dumps, lines)), "--format", "jsonl")
    assert done.returncode == 65
    golden(done.stdout)
    assert "decimal.handling.mode=string" in done.stderr
    golden(done.stderr)
    golden(stack.draftmill("try", "--config", config, "--mapping", "overdu", check=False).stderr)


def test_try_says_what_a_later_event_does(stack, config):
    start_on_change(config)
    bare = json.loads(EVENT)["payload"]
    row = {**bare["after"], "due_date": "2026-11-16", "amount_cents": 100}
    lines = [
        {**bare, "before": row, "after": {**row, "amount_cents": 200}},
        {**bare, "before": row, "after": {**row, "status": "paid"}},
        {**bare, "op": "d", "before": row, "after": None},
    ]
    golden(try_event(stack, config, "\n".join(map(json.dumps, lines)), "--format", "jsonl").stdout)


def test_a_mapping_needs_a_suitable_profile(stack, config):
    profile = Path(config).parent / "profiles/overdue-reminder.yaml"
    replace_in(profile, "\ntask:", "\ncampaign: reminders\nonce_per: batch\ntask:")
    golden("\n".join(check(stack, config)["problems"]))
    use_profile_without_input(config)
    golden("\n".join(note for note in check(stack, config)["notes"] if "follow" in note))


def test_a_mapping_cannot_send_its_topics_history_by_default(stack, config):
    profile = Path(config).parent / "profiles/overdue-reminder.yaml"

    def problems():
        return [one for one in check(stack, config)["problems"] if "kafka.mappings" in one]

    replace_in(config, " since: 2026-12-01", " #since: 1970-01-01")
    replace_in(config, " hold:", " #hold:")
    assert not problems()
    replace_in(profile, "\ntask:", "\nsend: {from: billing@acme.example, to: '{{email}}'}\ntask:")
    golden("\n".join(problems()))
    refused = stack.draftmill("worker", "--config", config, check=False)
    assert refused.returncode == 78 and "`since`" in refused.stderr
    for key in "since", "hold":
        replace_in(config, f" #{key}:", f" {key}:")
        assert not problems()
        replace_in(config, f" {key}:", f" #{key}:")


def test_a_mapping_cannot_compare_with_today(stack, config):
    profile = Path(config).parent / "profiles/overdue-reminder.yaml"
    replace_in(profile, "status, one_of: [overdue]", "due_date, at_most: today")
    assert "compares due_date with `today`" in "".join(check(stack, config)["problems"])


def test_dates_may_come_as_debeziums_iso_strings(stack, config):
    bare = json.loads(EVENT)["payload"]
    bare["after"].update(due_date="2026-11-16Z", amount_cents="58800")
    done = try_event(stack, config, json.dumps(bare))
    assert done.returncode == 0 and "November 16, 2026" in done.stdout, done.stdout + done.stderr


@pytest.mark.parametrize(
    "old, new",
    [
        ("profile: payment-reminder", "profile: payment-remindr"),
        ("profile: payment-reminder", "profile: customer-email"),
        ("invoice_no: /", "invoice_nr: /"),
        ("        currency: /after/currency\n", ""),
        ("language: /after/locale", "language: after.locale"),
        ("{/op: u,", "{op: u,"),
        ("topic: billing.public.invoices", "topic: draftmill.results"),
        ("  mappings:\n", "  mappings:\n    a: {topic: t, source: overdue, profile: p, id: /id}\n"),
    ],
)
def test_check_config_finds_mistakes(stack, config, old, new):
    start_on_change(config)
    use_profile_without_input(config)
    replace_in(config, old, new)
    problems = check(stack, config)["problems"]
    assert problems
    golden("\n".join(problems))


def test_the_example_is_valid_and_a_worker_refuses_a_mismatch(stack, config):
    assert check(stack, config)["problems"] == []
    replace_in(config, "data_subject: /after/customer_id", "data_subject: /after/id")
    golden("\n".join(check(stack, config)["notes"]))
    use_profile_without_input(config)
    replace_in(config, "        email: /after/email\n", "")
    done = stack.draftmill("worker", "--drain", "--config", config, check=False)
    assert (
        done.returncode == 78
        and "kafka.mappings.overdue" in done.stderr
        and " email" in done.stderr
    )
