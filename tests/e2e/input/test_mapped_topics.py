"""A mapped topic's events become the jobs of a daily batch, and only mapped members are stored."""

import json
from contextlib import closing

import confluent_kafka
import pytest
import verify
from golden import golden
from jobs import QUICK_GROUP, QUICK_MODEL, drain, events, job, send
from money import billed, start_billing_model
from patience import avoid_midnight
from stack import HELD_MS, TOPICS, Stack, own_config, replace_in, wait_until

MARKER = "zq-unmapped-zq"
OPERATOR = "draftmill_operator"
MAPPINGS = {
    "plain": "",
    "held": ", hold: true, budget_usd: 5",
    "tight": ", budget_usd: 0.05",
    "killed": ", hold: true",
    "locked": ", hold: true",
    "raced": ", hold: true",
    "manual": "",
    "retired": "",
    "future": ", since: 2200-01-01T00:00:00Z",
}


@pytest.fixture
def stack():
    """The tests edit the profile, rewind the consumer group and leave parked jobs."""
    with Stack(topics={**TOPICS, **{f"crm.{name}": 2 for name in MAPPINGS}}) as started:
        started.config = own_config(started.folder)
        replace_in(
            started.config,
            "\nkafka:\n",
            "\nkafka:\n  mappings:\n"
            + "".join(
                f"    {name}: {{topic: crm.{name}, profile: customer-letter, id: /no, data_subject:"
                " /who, filter: {/type: changed}, variables: {customer: /name, plan: /plan,"
                f" reference: /ref, segment: /segment}}{more}}}\n"
                for name, more in MAPPINGS.items()
            ),
        )
        started.settings.update(QUICK_GROUP)
        started.create_database()
        started.start_broker()
        start_billing_model(started, **QUICK_MODEL)
        yield started


@pytest.fixture
def today(stack):
    avoid_midnight()
    return stack.sql("SELECT draftmill.local_day()::text")[0][0]


def event(no, **more):
    return json.dumps(
        {
            "type": "changed",
            "no": no,
            "who": f"customer-{no}",
            "name": "Baker",
            "plan": "Team",
            "ref": f"R-{no}",
            "segment": "new",
            "card": MARKER,
            MARKER: 1,
            **more,
        }
    )


def emit(stack, name, *values, partition=0):
    stack.produce(
        f"crm.{name}",
        *values,
        key=MARKER,
        partition=partition,
        headers=[("ce_note", MARKER), (MARKER, "1")],
    )


def jobs(stack, source):
    return {
        id: (batch, state)
        for id, batch, state in stack.sql(
            (
                "SELECT j.id, j.batch, state FROM draftmill.job j JOIN draftmill.v_job_status USING"
                " (job_no) WHERE j.source = %s ORDER BY j.revision"
            ),
            [source],
        )
    }


def dead_letters(stack, topic):
    return stack.sql(
        (
            "SELECT reason, data_subject, value IS NOT NULL FROM draftmill.dead_letter WHERE topic"
            ' = %s ORDER BY "offset"'
        ),
        [topic],
    )


def test_only_mapped_members_are_kept(stack, today):
    emit(
        stack,
        "plain",
        event(1, profile="document", source="x", batch="x", revision=7),
        event(1, plan="Basic"),
        event(2, type="viewed"),
        None,
        event(None),
        event(3, name=None),
        f"{{{MARKER}",
        b"\0\0\0\0\1\2" + MARKER.encode(),
    )
    emit(stack, "future", *[event(1)] * 1000)
    (worker,) = drain(stack, "--log.level", "debug")

    assert jobs(stack, "plain") == {"1": (f"plain-{today}", "released")}
    assert stack.sql("SELECT profile, revision, payload LIKE '%Team%' FROM draftmill.job") == [
        ("customer-letter", 0, True)
    ]
    assert [row[1:] for row in dead_letters(stack, "crm.plain")] == [
        ("customer-None", True),
        ("customer-3", True),
        (None, False),
        (None, False),
    ]
    (ended,) = events(worker, "worker_ended")
    assert [ended[name] for name in ("n_job", "n_duplicate", "n_skipped", "n_dead_letter")] == [
        1,
        1,
        1002,
        4,
    ]
    assert [one["topic"] for one in events(worker, "all_events_skipped")] == ["crm.future"]
    assert [(one["topic"], one["n_events"]) for one in events(worker, "mapped_topic_backlog")] == [
        ("crm.plain", 8)
    ]

    stored = str(
        [
            stack.sql(f"SELECT t::text FROM draftmill.{table} t")
            for table, in stack.sql(
                "SELECT tablename FROM pg_tables WHERE schemaname = 'draftmill'"
            )
        ]
    )
    published = str([stack.consume(topic) for topic in TOPICS])
    assert "customer-3" in stored and "customer-3" in published
    for place in stored, published, worker.log():
        assert MARKER not in place and MARKER.encode().hex() not in place
    verify.everything(stack)

    # A replay does not bring back an erased dead letter.
    stack.sql("SELECT draftmill.erase('customer-3')")
    before = dead_letters(stack, "crm.plain")
    assert before[1][1:] == (None, False)
    stack.sql("DELETE FROM draftmill.intake_offset")
    drain(stack)
    assert dead_letters(stack, "crm.plain") == before and len(jobs(stack, "plain")) == 1


def test_every_erasure_scrubs_an_invalid_event_that_lacks_the_profile_s_data_subject(stack):
    emit(stack, "plain", event(1, who=None, whom="customer-1", plan=None), event(2, plan=None))
    drain(stack)
    assert stack.sql("SELECT draftmill.erase('customer-1')") == [(1,)]
    assert [row[1:] for row in dead_letters(stack, "crm.plain")] == [
        (None, False),
        ("customer-2", True),
    ]


def test_a_job_cannot_claim_a_mapping_s_source_or_batch(stack):
    emit(stack, "plain", event(1))
    send(
        stack,
        job("1", source=" plain", revision=9),
        job("early", batch="held-2200-01-01"),
        job("fine", batch="held-over"),
    )
    send(
        stack,
        job("1", revision=9),
        headers=[
            ("ce_specversion", "1.0"),
            ("ce_type", "job"),
            ("ce_id", "1"),
            ("ce_source", "plain"),
        ],
    )
    drain(stack)
    details = sorted(
        detail
        for detail, in stack.sql(
            "SELECT detail FROM draftmill.dead_letter WHERE topic = 'draftmill.jobs'"
        )
    )
    golden("\n".join(details))
    assert stack.sql("SELECT id FROM draftmill.job ORDER BY id") == [("1",), ("fine",)]

    refused = stack.draftmill(
        "submit",
        "--profile",
        "customer-letter",
        "--source",
        "plain",
        "-",
        input=json.dumps(job("2")),
        check=False,
    )
    assert refused.returncode
    golden(refused.stderr)


def test_two_workers_open_one_held_batch_and_the_day_goes_on_after_its_release(stack, today):
    name = f"held-{today}"
    workers = [stack.start_worker() for _ in range(2)]

    def last_partition(worker):
        return [
            one["partition"]
            for one in events(worker, "partition_assigned")
            if one["topic"] == "crm.held"
        ][-1:]

    wait_until(
        lambda: sorted(map(last_partition, workers)) == [[0], [1]],
        what="a partition for each worker",
    )
    with closing(stack.connect()) as owner:  # both workers find no batch, and wait to create it
        owner.autocommit = False
        owner.cursor().execute("SELECT draftmill.lock_budgets()")
        for partition in range(2):
            emit(stack, "held", event(partition), partition=partition)
        wait_until(
            lambda: stack.sql(
                "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND "
                "wait_event_type = 'Lock' AND query LIKE '%open_daily_batch%'"
            )
            == [(2,)],
            what="the race",
        )
        owner.rollback()
    wait_until(
        lambda: jobs(stack, "held") == {"0": (name, "held"), "1": (name, "held")},
        what="two held outputs",
    )
    assert stack.sql(
        "SELECT budget, hold FROM draftmill.batch_change WHERE batch = %s", [name]
    ) == [(5_000_000, "held")]
    assert [worker.terminate() for worker in workers] == [0, 0]

    stack.sql(
        "SELECT draftmill.change_batch(%s, null, 4000000), draftmill.release_batch(%s)",
        [name, name],
        role=OPERATOR,
    )
    emit(stack, "held", event(2))
    drain(stack)
    assert jobs(stack, "held") == {
        "0": (name, "released"),
        "1": (name, "released"),
        "2": (f"{name}.2", "held"),
    }
    ((spent,),) = stack.sql(
        "SELECT spent_usd * 1e6 FROM draftmill.v_spend WHERE batch = %s", [name]
    )
    assert spent and stack.sql(
        "SELECT budget FROM draftmill.batch WHERE batch = %s", [f"{name}.2"]
    ) == [(4_000_000 - spent,)]

    stack.sql("SELECT draftmill.change_batch(%s, 'canceled')", [f"{name}.2"], role=OPERATOR)
    emit(stack, "held", event(3))
    drain(stack)
    assert jobs(stack, "held")["3"] == (f"{name}.3", "held")

    replace_in(
        stack.config.replace("draftmill.yaml", "profiles/customer-letter.yaml"),
        "task: Thank the",
        "task: Warmly thank the",
    )
    worker = stack.start_worker()
    assert (
        json.loads(stack.draftmill("rerun", "--json", "--batch", f"{name}.3").stdout)["held"] == 1
    )
    wait_until(lambda: jobs(stack, "held")["3"] == (f"{name}.3", "held"), what="the new output")
    assert worker.terminate() == 0


def test_a_hold_that_is_not_the_mapping_s_also_goes_on_after_its_release(stack, today):
    name = f"manual-{today}"
    stack.sql(
        "SELECT draftmill.hold_batch(%s), draftmill.release_batch(%s)", [name, name], role=OPERATOR
    )
    emit(stack, "manual", event(1))
    drain(stack)
    assert jobs(stack, "manual") == {"1": (f"{name}.2", "held")}


def test_an_event_s_trace_continues_but_no_other_header_is_kept(stack):
    parent = f"00-{'4b' * 16}-{'07' * 8}-01"
    headers = [("traceparent", MARKER), ("traceparent", parent), ("tracestate", MARKER)]
    stack.produce("crm.plain", event(1), headers=headers)
    stack.produce("crm.plain", event(2), headers=headers[:1])
    drain(stack)
    stored = stack.sql("SELECT id, traceparent FROM draftmill.job ORDER BY id")
    assert stored == [("1", parent), ("2", None)]
    assert str([result.headers for result in stack.consume("draftmill.results")]).count(parent) == 1


def test_an_event_whose_batch_is_released_before_its_job_is_stored_is_held(stack, today):
    name = f"raced-{today}"
    stack.sql(
        "CREATE FUNCTION draftmill.race() RETURNS trigger LANGUAGE plpgsql"
        " AS $$ BEGIN new.hold := 'released'; RETURN new; END $$;"
        " CREATE TRIGGER race BEFORE UPDATE ON draftmill.batch FOR EACH ROW"
        f" WHEN (new.batch = '{name}') EXECUTE FUNCTION draftmill.race()"
    )
    emit(stack, "raced", event(1))
    drain(stack)
    stack.sql("DROP FUNCTION draftmill.race CASCADE")
    assert jobs(stack, "raced") == {"1": (f"{name}.2", "held")}


def test_a_locked_batch_delays_only_its_own_events(stack, today):
    name = f"locked-{today}"
    with closing(stack.connect(OPERATOR)) as operator:
        operator.autocommit = False
        operator.cursor().execute(
            (
                "SET idle_in_transaction_session_timeout = '1h'; SELECT draftmill.change_batch(%s,"
                " null, 3000000)"
            ),
            [name],
        )
        emit(stack, "locked", *(event(1) for _ in range(300)))
        worker = stack.start_worker()
        wait_until(
            lambda: len(events(worker, "intake_postponed")) >= 128, what="the events to wait"
        )
        send(stack, job("meanwhile", source="other"))
        wait_until(
            lambda: jobs(stack, "other") == {"meanwhile": (None, "released")},
            what="the ordinary job",
        )
        assert not jobs(stack, "locked")
        operator.commit()
    wait_until(lambda: jobs(stack, "locked") == {"1": (name, "held")}, what="the held output")
    assert stack.sql("SELECT budget, hold FROM draftmill.batch WHERE batch = %s", [name]) == [
        (3_000_000, "held")
    ]
    assert worker.terminate() == 0


def test_a_killed_worker_loses_and_repeats_nothing(stack, today):
    stack.model.control(latency_ms=HELD_MS)
    emit(stack, "killed", *(event(no) for no in range(5)))
    worker = stack.start_worker()
    wait_until(lambda: jobs(stack, "killed"), what="a job")
    worker.kill()
    stack.bury(worker)
    stack.model.control(latency_ms=0)
    emit(stack, "killed", *(event(no, plan="Basic") for no in range(6)))
    drain(stack)
    assert jobs(stack, "killed") == {str(no): (f"killed-{today}", "held") for no in range(6)}
    assert not dead_letters(stack, "crm.killed")


def test_old_events_stay_skipped_when_kafka_has_forgotten_the_offsets(stack):
    """The mock broker cannot delete offsets, so the second drain is in a new group."""
    for partition in range(2):
        emit(stack, "plain", event(partition, type="viewed"), partition=partition)
    emit(stack, "manual", event(5, type="viewed"))
    drain(stack)
    replace_in(stack.config, "/type: changed", "/type: viewed")
    emit(stack, "plain", event(2, type="viewed"))
    # As if an older release had stored one offset, and another topic had been recreated.
    stack.sql(
        "UPDATE draftmill.intake_offset SET record_offset = null, record_timestamp = null,"
        " record_hash = null WHERE topic = 'crm.plain' AND partition = 1"
    )
    stack.sql("UPDATE draftmill.intake_offset SET record_hash = 1 WHERE topic = 'crm.manual'")
    (worker,) = drain(stack, "--kafka.group=second")
    assert list(jobs(stack, "plain")) == ["2"] and list(jobs(stack, "manual")) == ["5"]
    assert [line["topic"] for line in events(worker, "topic_recreated")] == ["crm.manual"]
    assert events(worker, "worker_ended")[0]["n_duplicate"] == 0


def test_a_rewind_turns_dead_letters_into_jobs_and_repeats_none(stack, today):
    emit(stack, "retired", event(1))
    drain(stack)
    stack.sql(
        "SELECT draftmill.retire_profile(profile_sha) FROM draftmill.job WHERE source = 'retired'"
    )
    emit(stack, "retired", event(2))
    drain(stack)
    ((reason, detail),) = stack.sql(
        "SELECT reason, detail FROM draftmill.dead_letter WHERE topic = 'crm.retired'"
    )
    assert reason == "retired_profile"
    golden(detail)

    replace_in(
        stack.config.replace("draftmill.yaml", "profiles/customer-letter.yaml"),
        "hank the",
        "hank, once more, the",
    )
    with closing(
        confluent_kafka.Consumer(
            {
                "bootstrap.servers": stack.brokers,
                "group.id": "draftmill",
                "enable.auto.commit": False,
                "session.timeout.ms": 4000,
                "heartbeat.interval.ms": 500,
            }
        )
    ) as group:
        group.subscribe(["crm.retired"])  # the mock broker takes commits only from a member
        wait_until(lambda: (group.poll(0), group.assignment())[1], what="the assignment")
        group.commit(
            offsets=[confluent_kafka.TopicPartition("crm.retired", 0, 0)], asynchronous=False
        )
    worker = stack.start_worker()
    wait_until(
        lambda: jobs(stack, "retired").get("2") == (f"retired-{today}", "released"),
        what="the dead letter's output",
    )
    assert worker.terminate() == 0
    assert stack.sql("SELECT id FROM draftmill.job WHERE source = 'retired' ORDER BY 1") == [
        ("1",),
        ("2",),
    ]


def test_the_budget_holds_from_the_first_job(stack, today):
    emit(stack, "tight", *(event(no) for no in range(30)))
    worker = stack.start_worker()
    wait_until(
        lambda: len(jobs(stack, "tight")) == 30
        and stack.sql("SELECT reason FROM draftmill.batch WHERE batch = %s", [f"tight-{today}"])
        == [("budget",)],
        what="the pause",
    )
    assert worker.terminate() == 0
    assert 0 < billed(stack) <= 50_000
