"""`check config` reports each problem in turn, from an empty server to a complete setup."""

import contextlib
import json
import subprocess

import pytest
from golden import golden
from jobs import job
from stack import Stack, own_config, replace_in

CONFIG = ["--config", "config/draftmill.yaml"]


@contextlib.contextmanager
def empty_servers():
    """Database, broker and model, nothing migrated. Not even the roles exist."""
    with Stack() as stack:
        stack.start_model(key="sk-never-shown")
        stack.start_pg()
        stack.start_broker()
        yield stack


@pytest.fixture(scope="module")
def stack():
    with empty_servers() as stack:
        stack.migrate()
        yield stack


def problems(stack, *words, env=None):
    """Returns the findings of `check config --json`, and checks that the exit status agrees."""
    done = stack.draftmill("check", "config", "--json", *CONFIG, *words, env=env, check=False)
    found = json.loads(done.stdout)["problems"]
    assert done.returncode == (78 if found else 0), done.stderr
    assert "sk-never-shown" not in done.stdout + done.stderr
    return found


def test_problems_are_reported_until_none_remain():
    with empty_servers() as stack:
        owner = ("--database.conninfo", stack.conninfo)
        (found,) = problems(stack)
        assert found.startswith("database: ") and '"draftmill_worker"' in found
        golden("\n".join(problems(stack, *owner)))
        stack.migrate()
        assert problems(stack) == []


def test_a_worker_rejects_an_older_schema(stack):
    stack.sql("UPDATE draftmill.routine_file SET sha = '' WHERE name = 'routines/core/queue.sql'")
    done = stack.draftmill("worker", *CONFIG, check=False)
    assert (
        done.returncode == 78
        and "routines/core/queue.sql" in done.stderr
        and "`draftmill migrate`" in done.stderr
    )
    stack.migrate()


def test_a_user_with_the_wrong_privileges_is_rejected(stack):
    (found,) = problems(stack, "--database.conninfo", stack.conninfo)
    golden(found)
    (found,) = problems(stack, "--database.conninfo", stack.conninfo_of("draftmill_reader"))
    golden(found)


def test_a_missing_broker_and_credential_are_reported(stack):
    found = problems(stack, "--kafka.brokers=127.0.0.1:1", env={"OPENAI_API_KEY": ""})
    assert [problem.split(":")[0] for problem in found] == ["providers.openai", "broker"]
    assert "OPENAI_API_KEY" in found[0] and "kafka.brokers" in found[1]
    golden(found[0])
    done = stack.draftmill("worker", *CONFIG, env={"OPENAI_API_KEY": ""}, check=False)
    assert done.returncode == 78 and found[0] in done.stderr
    assert (
        problems(stack, "--offline", "--kafka.brokers=127.0.0.1:1", env={"OPENAI_API_KEY": ""})
        == found[:1]
    )
    assert (
        problems(
            stack,
            "--offline",
            "--kafka.brokers=127.0.0.1:1",
            "--providers.openai.base_url=http://127.0.0.1:1/v1",
        )
        == []
    )


@pytest.mark.parametrize(
    "error, of, model, setting",
    [
        ("404", '"retired"', "critiquing", "models.critiquing.id"),
        ("400", '"severity"', "critiquing", "schema_mode json_schema"),
        ("400", '"edits"', "drafting", "refiner"),
        ("400", '"subject"', "drafting", "model_decommissioned"),
    ],
)
def test_a_probe_shows_a_retired_model_and_a_refused_schema(stack, error, of, model, setting):
    stack.model.control(error, of=of)
    found = problems(stack, "--models.critiquing.id=retired")
    stack.model.reset()
    assert [line for line in found if line.startswith(f"models.{model}: ") and setting in line]


def test_probes_show_a_wrong_key_once_for_each_model_but_not_offline(stack):
    stack.model.reset()
    assert problems(stack, "--offline", env={"OPENAI_API_KEY": "wrong"}) == []
    assert stack.model.stats()["requests"] == 0
    found = problems(stack, env={"OPENAI_API_KEY": "wrong"})
    assert len(found) == stack.model.stats()["requests"] == 2
    assert all(
        "Incorrect API key provided" in line and "providers.openai.key" in line for line in found
    )
    report = json.loads(stack.draftmill("check", "config", "--json").stdout)
    assert report["n_probes"] == stack.model.stats()["probes"] and report["probes_usd"] > 0


def test_try_needs_only_the_keys_of_its_own_models(stack, tmp_path):
    words = [
        "--config",
        own_config(tmp_path),
        "--providers.other.key=env:NO_SUCH_KEY",
        "--models.critiquing.provider=other",
    ]
    done = stack.draftmill("try", *words, input=json.dumps(job("keys")), check=False)
    assert done.returncode == 78 and "NO_SUCH_KEY" in done.stderr
    profile = tmp_path / "config/profiles/customer-letter.yaml"
    profile.write_text(profile.read_text().replace("mode: critic_refiner", "mode: oneshot"))
    stack.draftmill("try", *words, input=json.dumps(job("keys")))


def test_an_invalid_option_is_reported_with_its_location(stack):
    found = problems(
        stack,
        "--offline",
        "--kafka.options.sesion.timeout.ms=3000",
        env={"DRAFTMILL_KAFKA_OPTIONS_ACKS": "1"},
    )
    golden(found[0])
    assert "--kafka.options.sesion.timeout.ms" in found[1] and found[1].endswith(
        " session.timeout.ms"
    )


@pytest.mark.parametrize("key", ["ca_file", "client_cert"])
def test_a_missing_certificate_is_named_with_its_line(stack, tmp_path, key):
    config = own_config(tmp_path)
    replace_in(config, "\n  openai:\n", f"\n  openai:\n    {key}: /none.pem\n")
    line = (tmp_path / "config/draftmill.yaml").read_text().splitlines().index(
        f"    {key}: /none.pem"
    ) + 1
    (found,) = problems(stack, "--offline", "--config", config)
    assert found.startswith(f"{config}:{line}: providers.openai.{key}: /none.pem")
    golden(found)


@pytest.mark.parametrize(
    "keys, said",
    [
        ("prompts:\n  critic: none", "prompts.critic: "),
        ("tools:\n  - name: lint\n    command: [/no/such/program]", "customer-letter: tool lint "),
    ],
)
def test_a_missing_prompt_and_a_broken_tool_are_named_with_their_line(stack, tmp_path, keys, said):
    config = own_config(tmp_path)
    profile = tmp_path / "config/profiles/customer-letter.yaml"
    profile.write_text(f"{keys}\n{profile.read_text()}")
    found = problems(stack, "--offline", "--config", config)
    assert found and all(
        line.startswith(f"{profile}:{len(keys.splitlines())}: {said}") for line in found
    )


@pytest.mark.parametrize(
    "option, with_it",
    [("retries=0", "enable.idempotence"), ("session.timeout.ms=500000", "max.poll.interval.ms")],
)
def test_incompatible_options_are_reported(stack, option, with_it):
    """A worker would not start either. One pair is the producer's, the other the consumer's."""
    (problem,) = problems(stack, f"--kafka.options.{option}")
    assert option.split("=")[0] in problem and with_it in problem


def test_features_missing_from_librdkafka_are_noted(stack):
    """This is only a note, because a Kafka 3 broker works."""
    (line,) = [
        line
        for line in stack.draftmill("--version").stdout.splitlines()
        if line.startswith("librdkafka ")
    ]
    is_old = [int(part) for part in line.split()[1].split("-")[0].split(".")] < [2, 6, 1]
    done = stack.draftmill(
        "check",
        "config",
        "--json",
        "--offline",
        *CONFIG,
        "--kafka.options.sasl.mechanisms=SCRAM-SHA-256",
    )
    notes = json.loads(done.stdout)["notes"]
    assert len(notes) == is_old and all("SCRAM" in note for note in notes)


def test_existing_topics_are_left_alone(stack):
    golden(stack.draftmill("topics", "--create", *CONFIG).stdout)
    assert stack.draftmill("topics", *CONFIG, check=False).returncode == 64
    done = stack.draftmill(
        "topics", "--create", *CONFIG, "--kafka.brokers=127.0.0.1:1", check=False
    )
    assert done.returncode == 69 and "127.0.0.1:1" in done.stderr and "kafka.brokers" in done.stderr


@pytest.mark.parametrize(
    "words, status",
    [
        ([], 64),
        (["check"], 64),
        (["migrate", "--config"], 64),
        (["submit", "--batch", "--hold", "rows.csv"], 64),
        (["erase", "--data-subject", "-h", "--jsn"], 64),
        (["erase", "--data-subject", "Ana <ana@example.com>"], 64),
        (["erase", "--data-subject", "mailto:ana@example.com"], 64),
        (["migrate", "now"], 64),
        (["migrate", "--worker.max_in_flight=many"], 78),
    ],
)
def test_exit_statuses(stack, words, status):
    done = stack.draftmill(*words, check=False)
    assert (done.returncode, done.stdout) == (status, "")
    golden(done.stderr.splitlines()[0])


def test_an_unreachable_database_has_its_own_exit_status(stack):
    done = stack.draftmill("migrate", "--database.conninfo=host=/nowhere", check=False)
    assert (done.returncode, done.stdout) == (69, "") and "/nowhere" in done.stderr


def test_the_printed_script_creates_the_same_schema(stack):
    stack.sql("CREATE DATABASE printed")
    printed = f"{stack.conninfo} dbname=printed"
    script = stack.draftmill("migrate", "--print", *CONFIG).stdout
    for _ in ("all", "nothing more"):
        subprocess.run(
            ["psql", "-qX", printed], input=script, text=True, check=True, stdout=subprocess.DEVNULL
        )
    subprocess.run(
        ["psql", "-qX", printed],
        text=True,
        check=True,
        input=(
            "drop function draftmill.requeue; delete from draftmill.routine_file where name ="
            " 'routines/core/queue.sql';"
        )
        + script,
    )
    golden(stack.draftmill("migrate", *CONFIG, "--database.conninfo", printed).stdout)
