"""Help, usage errors and failures of all commands, and the basics of `check config`, `submit`,
`show` and `report`."""

import concurrent.futures
import datetime
import itertools
import json
import os
import pathlib
import re
import resource
import shutil
import signal
import subprocess

import pytest
import verify
from golden import golden, lines_with, without_progress
from jobs import drain, email_batch, ends, job, send
from patience import avoid_midnight
from stack import COMMAND, PATIENCE_S, ROOT

COMMANDS = [
    "init",
    "try",
    "submit",
    "batch",
    "rerun",
    "export",
    "ui",
    "show",
    "report",
    "eval",
    "judge",
    "erase",
    "verify",
    "check config",
    "check text",
    "profile list",
    "profile retire",
    "profile test",
    "migrate",
    "topics",
    "worker",
    "help",
]
PROFILE = ["--profile", "customer-letter"]
EVIL_DRAFT = (
    "Dear Baker,\n\nEve\x1b[31m\u202e has the Team plan. Please quote R-evil. You will hear from us"
    " as soon as there is news. The settings page shows every option.\n\nKind regards,\nThe"
    " Customer Team"
)
PLAIN_DRAFT = EVIL_DRAFT.replace("\x1b[31m\u202e", "")


def lines(*rows):
    return "".join(
        (row if isinstance(row, str) else json.dumps(row, ensure_ascii=False)) + "\n"
        for row in rows
    )


def bare(id, scenario="clean", **fields):
    """A job that leaves its profile to the command line."""
    return {key: value for key, value in job(id, scenario, **fields).items() if key != "profile"}


@pytest.fixture
def run(stack):
    def run(*words, input=None, status=0, env=None):
        done = stack.draftmill(
            *words[0].split(),
            *words[1:],
            "--config",
            stack.config,
            input=input,
            env=env,
            check=False,
        )
        assert (
            done.returncode == status
        ), f"{done.returncode}\n{done.stdout[-2000:]}\n{done.stderr[-2000:]}"
        assert "Sanitizer" not in done.stderr
        return done

    return run


# --- without servers


@pytest.mark.parametrize("command", ["", "check", "profile", *COMMANDS])
def test_help_is_everywhere(alone, command):
    done = alone.draftmill(*command.split(), "--help")
    assert f"draftmill {command}" in done.stdout.splitlines()[0] and not done.stderr
    for one in COMMANDS:
        assert command or one in done.stdout
    assert [line for line in done.stdout.splitlines() if len(line) > 80] == []


def test_the_help_begins_like_the_readme(alone):
    with open(f"{ROOT}/README.md") as readme:
        sentence = readme.read().split("\n\n")[1].partition(". ")[0]
    text = alone.draftmill("--help").stdout
    assert " ".join(sentence.split()) in " ".join(text.split())
    assert text.index("\n  worker ") < text.index("\n  submit ")


@pytest.mark.parametrize("command", ["submit", "check config", "profile test"])
def test_help_explains_a_command(alone, command):
    assert (
        alone.draftmill("help", *command.split()).stdout
        == alone.draftmill(*command.split(), "--help").stdout
    )


def test_the_reference_of_commands_has_the_help_of_each(alone):
    reference = alone.draftmill("help", "commands").stdout
    assert all(f"usage: draftmill {one}" in reference for one in COMMANDS)
    lines = alone.draftmill("submit", "--help").stdout.splitlines()
    missing = [line.split()[0] for line in lines if line not in reference]
    assert missing == ["--config", "--help", "--KEY"]


def test_sample_settings_are_valid_and_leave_local_its_own_defaults(alone, config):
    shipped = (config / "draftmill.yaml").read_text()
    printed = alone.draftmill("help", "--yaml").stdout + shipped[shipped.index("\nproviders:") :]
    for text in shipped, printed:
        assert not re.search(r"^ *(brokers|conninfo|max_in_flight):", text, re.M)
        (config / "draftmill.yaml").write_text(text)
        alone.draftmill("check", "config", "--offline", "--config", str(config / "draftmill.yaml"))


def test_version_names_the_libraries(alone):
    told = alone.draftmill("--version").stdout
    assert told.startswith("draftmill ")
    for library in (
        "librdkafka",
        "libcurl",
        "libmicrohttpd",
        "libpq",
        "libuv",
        "PCRE2",
        "json-c",
        "OpenSSL",
        "ICU",
        "yaml",
        "GMime",
    ):
        assert library in told


def test_the_man_page_documents_every_command_and_setting(alone, tmp_path):
    page = alone.draftmill("help", "--man").stdout
    (tmp_path / "draftmill.1").write_text(page)
    lint = subprocess.run(
        ["man", "--warnings", "-l", tmp_path / "draftmill.1"],
        capture_output=True,
        text=True,
        env={**os.environ, "MANWIDTH": "120", "MANROFFOPT": "-ww", "LC_ALL": "C.UTF-8"},
        check=True,
    )
    assert not lint.stderr and "share/draftmill/config/manual/README.md" in lint.stdout
    for one in COMMANDS:
        assert re.search(r"draftmill\s+" + one.replace(" ", r"\s+") + r"\s", lint.stdout)
    for table in ("settings", "profile", "checks", "critic-test"):
        keys = re.findall(r"^  (\S+)$", alone.draftmill("help", table).stdout, re.M)
        assert len(keys) > 5
        for key in keys:
            assert re.search(rf" {re.escape(key)}\s", lint.stdout)


def test_the_readme_has_the_exit_statuses_of_the_man_page(alone):
    page = alone.draftmill("help", "--man").stdout.replace("\\-", "-")
    statuses = re.findall(r"^\.TP\n\\fB(\d+)\\fR\n(.*)$", page, re.M)
    assert len(statuses) > 5
    with open(f"{ROOT}/config/manual/operations.md", encoding="utf-8") as readme:
        assert (
            re.findall(r"^\| (\d+) \| (.*) \|$", readme.read(), re.M)[: len(statuses)] == statuses
        )


@pytest.mark.parametrize(
    "line, wanted",
    [
        ("draftmill re", ["report", "rerun"]),
        ("draftmill check ", ["config", "text"]),
        ("draftmill check config --o", ["--offline"]),
        ("draftmill batch --j", ["--json"]),
        ("draftmill batch spot-check --t", ["--target"]),
        ("draftmill worker --worker.l", ["--worker.lease_timeout_ms"]),
        ("draftmill submit --w", ["--wait"]),
        ("draftmill report --config READ", ["README.md"]),
    ],
)
def test_bash_completes(alone, line, wanted):
    words = line.split(" ")
    script = (
        'source /dev/stdin; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _draftmill 2>/dev/null;'
        ' printf "%s\n" "${COMPREPLY[@]}"'
    )
    done = subprocess.run(
        ["bash", "-c", script, "bash", *words],
        input=alone.draftmill("help", "--bash").stdout,
        capture_output=True,
        text=True,
        check=True,
        cwd=ROOT,
    )
    assert done.stdout.split() == wanted


@pytest.mark.parametrize(
    "words",
    [
        ["--version"],
        ["--help"],
        ["help", "--man"],
        ["worker", "--help"],
        ["migrate", "--print"],
        ["check", "config", "--offline"],
    ],
)
def test_a_failed_write_to_stdout_is_an_error(alone, words):
    with open("/dev/full", "w") as full:
        done = subprocess.run(
            [COMMAND, *words], stdout=full, stderr=subprocess.PIPE, text=True, cwd=ROOT
        )
    assert done.returncode == 74
    golden(done.stderr)


def test_a_closed_pipe_ends_the_command_quietly(alone):
    reader, writer = os.pipe()
    os.close(reader)
    done = subprocess.run([COMMAND, "help", "--man"], stdout=writer, stderr=subprocess.PIPE)
    os.close(writer)
    assert done.returncode == -signal.SIGPIPE and not done.stderr


@pytest.mark.parametrize(
    "words, hint",
    [
        (["report", "--bach", "x"], "batch"),
        (["check", "confg"], "config"),
        (["worker", "--kafka.broker", "x"], "kafka.brokers"),
    ],
)
def test_a_misspelled_word_gets_a_suggestion(alone, words, hint):
    done = alone.draftmill(*words, check=False)
    assert done.returncode in (64, 78) and hint in done.stderr and not done.stdout


SUBMIT = "submit --profile customer-letter"
ONE_JOB = "config/examples/invoice-overdue.json"


@pytest.mark.parametrize(
    "line, status",
    [
        ("show --json=yes x", 64),
        ("help setings", 64),
        ("try --first 0 jobs.csv", 64),
        ("try --mapping m --profile p", 64),
        ("try /none/job.json", 65),
        (f"try --out /none/out.csv {ONE_JOB}", 74),
        (f"{SUBMIT} --format xlsx -", 64),
        (f"{SUBMIT} --budget 5 -", 64),
        (f"{SUBMIT} --wait -", 64),
        (f"{SUBMIT} --timeout 5 -", 64),
        (f"{SUBMIT} --preview -", 64),
        ("eval --profile p", 64),
        ("judge --sample 0", 64),
        ("erase --job 1 --timeout 1h", 64),
        ("prune --drop-before 2026-13", 64),
        ("prune --drop-before 2999-01", 64),
        ("profile retire abc", 64),
        ("ui --listen 127.0.0.1:0 --socket s", 78),
        ("ui --secret-file /none/secret", 78),
        ("check text --checks README.md README.md", 64),
    ],
)
def test_a_wrong_command_line_names_the_mistake(alone, line, status):
    done = alone.draftmill(*line.split(), input="", check=False)
    assert (done.returncode, done.stdout) == (status, ""), done.stderr
    golden(done.stderr)


def test_check_text_stops_reading_at_its_limit(alone):
    done = alone.draftmill("check", "text", *PROFILE, "/dev/zero", check=False)
    assert done.returncode == 65
    golden(done.stderr)


# --- check config


@pytest.fixture
def config(tmp_path):
    """A copy of the shipped configuration that the test may break."""
    shutil.copytree(f"{ROOT}/config", tmp_path / "config")
    return tmp_path / "config"


def spoil(config, name, old, new):
    text = (config / name).read_text()
    assert old in text
    (config / name).write_text(text.replace(old, new, 1))


def test_the_shipped_configuration_is_valid(run):
    told = run("check config").stdout
    # The reference call has 1,000 input tokens at $2 per million, and 200 output tokens at $10.
    assert "$0.004\n" in told
    parsed = json.loads(run("check config", "--json").stdout)
    assert (
        parsed["problems"] == []
        and {model["name"]: model["reference_call_usd"] for model in parsed["models"]}["drafting"]
        == 0.004
    )


def test_a_retirement_date_causes_a_warning_and_then_an_error(alone, config):
    avoid_midnight()
    soon = datetime.datetime.now(datetime.timezone.utc).date() + datetime.timedelta(days=10)
    spoil(config, "draftmill.yaml", "#retirement_date: YYYY-MM-DD", f"retirement_date: {soon}")
    words = ["check", "config", "--offline", "--config", str(config / "draftmill.yaml")]
    (line,) = alone.draftmill(*words).stderr.splitlines()
    told = json.loads(line)
    assert (told["event"], told["model"], told["days_left"]) == ("model_retiring", "drafting", 9)
    spoil(config, "draftmill.yaml", f"retirement_date: {soon}", "retirement_date: 2026-01-01")
    done = alone.draftmill(*words, check=False)
    assert done.returncode == 78
    golden(lines_with(done.stdout, "customer-letter.yaml:"))
    done = alone.draftmill("worker", "--config", str(config / "draftmill.yaml"), check=False)
    assert done.returncode == 78 and "models.generator" in done.stderr and "drafting" in done.stderr


@pytest.mark.parametrize(
    "name, old, new, told",
    [
        (
            "draftmill.yaml",
            "daily_cap_usd: 100",
            "daily_cap_usd: 100\n  daily_cap_usd: 1",
            ["daily_cap_usd"],
        ),
        ("draftmill.yaml", "    prices:\n", "    prizes:\n", ["prizes", "prices"]),
        ("draftmill.yaml", "provider: openai", "provider: opnai", ["opnai"]),
        (
            "draftmill.yaml",
            "#base_url: https://api.openai.com/v1",
            "base_url: ftp://api.example.com/v1",
            ["base_url", "https"],
        ),
        (
            "draftmill.yaml",
            "thinking: low",
            "thinking: lots",
            ["models.drafting.thinking", "lots", "low"],
        ),
        (
            "draftmill.yaml",
            "thinking: low",
            "schema_mode: openapi",
            ["models.drafting.schema_mode", "openai"],
        ),
        (
            "profiles/customer-letter.yaml",
            "critic: critiquing",
            "critic: critiqing",
            ["critiqing", "critiquing"],
        ),
        (
            "profiles/customer-letter.yaml",
            "critic: critiquing",
            "critic: gpt-6-luna",
            ["gpt-6-luna", "critiquing"],
        ),
        (
            "profiles/customer-email.yaml",
            "constraints:\n",
            "constraints:\n  - Be brief.\n  - Note: be kind.\n",
            ["constraints[1]"],
        ),
        ("profiles/customer-email.yaml", "field: body", "field: bdy", ["bdy", "`fields`"]),
        (
            "profiles/customer-letter.yaml",
            "type: characters",
            "type: charakters",
            ["charakters", "characters"],
        ),
        (
            "profiles/customer-letter.yaml",
            "type: no_placeholders",
            "type: regex\n    pattern: '('",
            ["pattern"],
        ),
        ("prompts/en/critic.txt", "{{task}}", "{{tsak}}", ["tsak"]),
    ],
)
def test_a_configuration_error_includes_its_location_and_fix(alone, config, name, old, new, told):
    if not (config / name).exists():
        (name,) = [str(path.relative_to(config)) for path in config.glob("prompts/en/critic*")]
    spoil(config, name, old, new)
    done = alone.draftmill(
        "check", "config", "--offline", "--config", str(config / "draftmill.yaml"), check=False
    )
    assert done.returncode == 78
    errors = [line for line in done.stdout.splitlines() if all(word in line for word in told)]
    assert errors and str(config / name) in errors[0], done.stdout
    if "regex" not in new:  # That message is PCRE2's.
        golden(errors[0])


def test_a_profile_that_is_not_read_is_noted(alone, config):
    (config / "profiles/proofread.yaml").rename(config / "profiles/proofread.yml")
    done = alone.draftmill(
        "check", "config", "--offline", "--config", str(config / "draftmill.yaml")
    )
    golden(lines_with(done.stdout, "proofread.yml"))


def test_a_critic_that_is_also_the_refiner_is_noted(alone, config):
    spoil(
        config,
        "profiles/customer-letter.yaml",
        "critic: critiquing",
        "critic: critiquing\n  refiner: critiquing",
    )
    done = alone.draftmill(
        "check", "config", "--offline", "--config", str(config / "draftmill.yaml")
    )
    golden(lines_with(done.stdout, "models.refiner"))


def test_all_errors_are_reported_together(alone, config):
    spoil(config, "draftmill.yaml", "#brokers: localhost:9092", "gruop: draftmill")
    spoil(config, "draftmill.yaml", "\nspend:", "\nworker: {max_in_flight: many}\nspend:")
    done = alone.draftmill(
        "check", "config", "--offline", "--config", str(config / "draftmill.yaml"), check=False
    )
    golden(lines_with(done.stdout, "gruop", "max_in_flight") + "\n" + done.stdout.splitlines()[-1])
    done = alone.draftmill("worker", "--config", str(config / "draftmill.yaml"), check=False)
    assert done.returncode == 78 and "gruop" in done.stderr


def test_flag_over_environment_over_file_over_default(run):
    def group(*words, env=None):
        return run("check config", "--offline", *words, env=env, status=78).stdout

    assert "from-flag" in group(
        "--log.level", "from-flag", env={"DRAFTMILL_LOG_LEVEL": "from-environment"}
    )
    assert "from-environment" in group(env={"DRAFTMILL_LOG_LEVEL": "from-environment"})


# --- submit


def test_submit_counts_and_names_the_lines(run, stack, tmp_path):
    rows = [
        bare("s-1"),
        "",
        bare("s-2", "forbidden"),
        '{"id": "s-3"',
        bare("s-1"),
        bare("s-4", prioritiy=1),
        {**bare("s-1"), "task": "Other."},
        {**bare("s-5"), "profile": "customer-emial"},
        bare("s-6"),
    ]
    path = tmp_path / "jobs.jsonl"
    path.write_text("\ufeff" + lines(*rows))
    done = run("submit", *PROFILE, "--batch", "s", str(path), status=65)
    golden(done.stdout)
    told = {
        int(number): text
        for number, text in re.findall(rf"^{re.escape(str(path))}:(\d+): (.*)$", done.stderr, re.M)
    }
    assert sorted(told) == [4, 6, 7, 8]
    assert (
        "not_json" in told[4]
        and "prioritiy" in told[6]
        and "conflict" in told[7]
        and "customer-email" in told[8]
    )
    drain(stack)
    ended = "SELECT id, stop_reason FROM draftmill.v_output WHERE batch = 's'"
    assert dict(stack.sql(ended)) == {
        "s-1": "conflicting_rows",
        "s-2": "no_issues",
        "s-6": "no_issues",
    }
    assert stack.sql(
        "SELECT DISTINCT batch, source FROM draftmill.job WHERE starts_with(id, 's-')"
    ) == [("s", "")]
    again = run("submit", *PROFILE, "--batch", "s", "--json", str(path), status=65)
    assert {
        key: json.loads(again.stdout)[key] for key in ("read", "sent", "duplicates", "invalid")
    } == {"read": 8, "sent": 0, "duplicates": 4, "invalid": 4}
    drain(stack)
    assert len(stack.sql(ended)) == 3
    verify.everything(stack)


def test_submit_waits_until_all_have_ended(run, stack):
    worker = stack.start_worker()
    batch = list(email_batch("wait"))
    done = run(
        "submit",
        *PROFILE,
        "--batch",
        "wait",
        "--wait",
        "--timeout",
        str(PATIENCE_S),
        "-",
        input=lines(*batch),
    )
    golden(done.stdout)
    done = run(
        "submit",
        *PROFILE,
        "--batch",
        "wait",
        "--wait",
        "--json",
        "-",
        input=lines(*batch, bare("wait-new")),
    )
    told = json.loads(done.stdout)
    assert (told["read"], told["sent"], told["duplicates"], told["open"]) == (73, 1, 72, 0)
    assert worker.terminate() == 0


def test_concurrent_submits_create_each_job_once(run, stack):
    batch = lines(*(bare(f"twice-{number}") for number in range(50)))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        for submit in [pool.submit(run, "submit", *PROFILE, "-", input=batch) for _ in range(2)]:
            submit.result()
    drain(stack)
    assert len(ends(stack, "twice-")) == 50
    verify.everything(stack)


def test_submit_reports_usage_errors(run):
    assert "--profile" in run("submit", "-", input="", status=64).stderr
    assert (
        "customer-emial"
        in run("submit", "--profile", "customer-emial", "-", input="", status=64).stderr
    )
    assert "/none/at/all" in run("submit", *PROFILE, "/none/at/all", status=64).stderr
    assert run("submit", *PROFILE, "-", input="").stdout == "0 rows\n"


def test_a_budget_rejects_an_event_of_another_batch(run):
    event = {
        "specversion": "1.0",
        "id": "other",
        "source": "crm",
        "type": "job",
        "data": job("other", batch="june"),
    }
    done = run(
        "submit",
        *PROFILE,
        "--batch",
        "may",
        "--budget",
        "5",
        "--dry-run",
        "-",
        input=lines(event),
        status=65,
    )
    golden(without_progress(done.stderr))


def test_closed_standard_streams_are_harmless(stack):
    """A connection must not get the descriptor of a closed stderr, or it would get the log."""
    closed = ["sh", "-c", 'exec "$@" <&- 2>&-', "sh", COMMAND]
    env = stack.environment()
    (file := pathlib.Path(stack.folder, "closed.jsonl")).write_text(lines(bare("closed")))
    assert (
        subprocess.run(
            [*closed, "submit", *PROFILE, "--config", stack.config, file], env=env, cwd=ROOT
        ).returncode
        == 0
    )
    assert (
        subprocess.run(
            [*closed, "worker", "--drain", "--config", stack.config], env=env, cwd=ROOT
        ).returncode
        == 0
    )
    assert ends(stack, "closed") == {"closed": ("passed", "no_issues")}


# --- show and report


@pytest.fixture(scope="module")
def shown(stack):
    """A batch of known scenarios, submitted and drained; job numbers by id."""
    rows = [
        bare(f"r-{scenario}", scenario, tags=["t"])
        for scenario in ("clean", "forbidden", "tone", "stubborn", "nonsense", "minor")
    ]
    stack.draftmill(
        "submit",
        *PROFILE,
        "--batch",
        "shown",
        "--source",
        "crm",
        "--config",
        stack.config,
        "-",
        input=lines(
            *rows,
            bare(
                "r-evil\x1b[31m",
                "stubborn",
                draft=EVIL_DRAFT,
                variables={"reference": "R-evil", "note": EVIL_DRAFT},
            ),
        ),
    )
    stack.produce("draftmill.jobs", '{"id": "r-bad", "profile": 4}')
    send(stack, job("r-withdrawn"))  # outside the batch, because a test changes it
    drain(stack)
    return dict(stack.sql("SELECT id, job_no::text FROM draftmill.job WHERE batch = 'shown'"))


def test_show_prints_the_whole_job(run, stack, shown):
    brief = run("show", "r-forbidden").stdout
    golden(brief)
    assert "gpt-6" not in brief and "offset" not in brief
    told = run("show", "--full", "r-forbidden").stdout
    for word in (
        "Confirm the change of plan.",
        "passed",
        "no_issues",
        "guarantee",
        "forbidden",
        "gpt-6.2-sol",
        "gpt-6-luna",
        "R-r-forbidden",
        "Dear Baker",
        "crm",
    ):
        assert word in told, told
    assert run("show", "--full", shown["r-forbidden"]).stdout == told
    file = json.loads(run("show", "--json", "r-stubborn").stdout)
    assert (file["outcome"]["outcome"], file["outcome"]["stop_reason"]) == (
        "escalated",
        "max_iterations",
    )
    assert len(file["drafts"]) == 3 and len(file["critiques"]) == 3 and len(file["calls"]) == 6
    assert file["outcome"]["chain_head"] and all(
        call["cost_usd"] > 0 and call["latency_ms"] >= 0 for call in file["calls"]
    )
    assert "max_iterations" in run("show", "r-stubborn").stdout


def test_show_marks_what_the_refiner_changed(run, shown):
    told = run("show", "r-tone").stdout
    assert "You should have read our last message before asking again." in re.sub(
        r"[\[\]{}+|-]", "", told
    )
    assert re.search(r"\[-|\{\+|- |\+ ", told)


def test_show_of_a_dead_letter_and_of_nothing(run, shown):
    assert "wrong_type" in run("show", "r-bad").stdout
    golden(run("show", "r-none", status=65).stderr)
    run("show", status=64)


def test_show_of_an_ambiguous_id(run, stack, shown):
    stack.draftmill(
        "submit",
        *PROFILE,
        "--source",
        "shop",
        "--config",
        stack.config,
        "-",
        input=lines(bare("r-clean")),
    )
    drain(stack)
    done = run("show", "r-clean", status=65)
    assert "  shown  " in done.stdout and "source shop" in done.stdout
    assert "passed" in run("show", "r-clean", "--source", "shop").stdout


def test_output_contains_no_terminal_control_sequences(run, shown):
    for words in (["show", "r-evil[31m"], ["show", "--full", "r-evil[31m"], ["report"]):
        told = run(*words).stdout
        assert not re.search(r"[\x00-\x08\x0b-\x1f\x7f\u202e]", told)


def test_report_agrees_with_the_audit_trail(run, stack, shown):
    told = json.loads(run("report", "--batch", "shown", "--json").stdout)
    assert (told["n_jobs"], told["n_running"]) == (7, 0)
    assert {row["stop_reason"]: row["n"] for row in told["outcomes"]} == {
        "no_issues": 4,
        "max_iterations": 1,
        "checks_failed": 1,
        "critique_invalid": 1,
    }
    assert told["violations"] == {"n_jobs": 7, "n_refined": 2, "n_before": 2, "n_after": 1}
    assert stack.sql(
        "SELECT left(id, 6) FROM draftmill.v_job JOIN draftmill.draft USING (job_no, draft_no) "
        "WHERE batch = 'shown' AND n_failed > 0"
    ) == [("r-evil",)]
    cost, tokens = stack.sql(
        "SELECT sum(cost_micro_usd)::int, sum(input_tokens)::int FROM draftmill.outcome JOIN"
        " draftmill.job USING (job_no) WHERE batch = 'shown'"
    )[0]
    assert (round(told["spent"]["cost_usd"] * 1e6), told["spent"]["input_tokens"]) == (cost, tokens)
    assert {row["role"] for row in told["calls"]} == {"generator", "critic", "refiner"}
    assert told["elapsed"]["p50_ms"] >= 0 and told["own"]["p95_ms"] >= told["own"]["p50_ms"] >= 0
    for form in ([], ["--json"]):
        unknown = run("report", "--batch", "none of that name", *form, status=65)
        assert not unknown.stdout
        golden(unknown.stderr)


def test_read_only_commands_need_only_read_access(run, stack, shown):
    """The reader role is enough, and no API key is required."""
    reader = stack.conninfo_of("draftmill_reader")
    for words in (["show", "r-tone"], ["report"]):
        assert run(*words, "--database.conninfo", reader, env={"OPENAI_API_KEY": ""}).stdout


# --- failures that need a database


@pytest.mark.parametrize(
    "line, status",
    [
        ("profile list none", 65),
        ("export --until noon", 64),
        ("eval --baseline shown --profile payment-reminder", 65),
        ("judge --batch none", 65),
        ("prune --retention_days 9", 78),
    ],
)
def test_a_request_that_cannot_be_met_says_why(run, shown, line, status):
    golden(run(line, status=status).stderr.splitlines()[-1])


@pytest.mark.parametrize("line, status", [(f"{SUBMIT} JOBS", 75), ("export", 74)])
def test_a_full_temporary_directory_is_an_error(stack, shown, tmp_path, line, status):
    def allow_no_files():
        signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
        resource.setrlimit(resource.RLIMIT_FSIZE, (0, 0))

    (tmp_path / "jobs").write_text(lines(bare("no-space")))
    done = subprocess.run(
        [COMMAND, *line.replace("JOBS", str(tmp_path / "jobs")).split()],
        env=stack.environment(),
        cwd=ROOT,
        capture_output=True,
        text=True,
        preexec_fn=allow_no_files,
    )
    assert (done.returncode, done.stdout) == (status, ""), done.stderr
    golden(done.stderr.splitlines()[-1])


@pytest.fixture(scope="module")
def proxy(stack, shown):
    """Only a command that asks for it connects through it. `cut` and `ready` are on hold."""
    stack.sql("SELECT draftmill.hold_batch('cut', 'Maya'), draftmill.hold_batch('ready', 'Maya')")
    settings = dict(stack.settings)
    stack.start_proxy(app="draftmill")
    stack.settings = settings
    return stack.proxy


@pytest.mark.parametrize(
    "role, line",
    [
        ("operator", f"{SUBMIT} --batch cut --budget 5 --hold --dry-run -"),
        ("operator", f"{SUBMIT} --batch shown --source crm --wait -"),
        ("operator", "show r-tone"),
        ("operator", "export --batch shown --since-last cut"),
        ("operator", "batch release ready"),
        ("operator", "withdraw r-withdrawn"),
        ("privacy", "prune --drop-before 2020-01"),
    ],
)
def test_a_lost_connection_is_reported_at_any_statement(stack, proxy, role, line):
    """A command may also reconnect, but then it must print what an undisturbed one does."""
    recovered = []
    for n in itertools.count(1, 8 if line.startswith("show") else 1):  # It runs 40 similar ones.
        proxy.arm("cut", "before_sync", n)
        done = stack.draftmill(
            *line.split(),
            "--database.conninfo",
            stack.conninfo_of(f"draftmill_{role}", through_proxy=True),
            input=lines(bare("r-tone", "tone", tags=["t"])),
            check=False,
        )
        proxy.arm("none")
        if not proxy.has_fired():
            break
        proxy.wait_fired()
        if done.returncode == 0:
            recovered.append(done.stdout)
        else:
            assert done.returncode in (69, 75) and "PostgreSQL" in done.stderr, (n, done.stderr)
            assert (
                "--dry-run" not in line or "$" not in done.stdout
            ), "a forecast from half of its queries"
        assert "Sanitizer" not in done.stderr
    assert n > 1 and done.returncode == 0, done.stderr
    assert set(recovered) <= {done.stdout}


@pytest.mark.parametrize("line", ["verify", "erase --job 1", "ui --listen 127.0.0.1:0"])
def test_an_unreachable_database_is_reported(alone, line):
    nowhere = {
        "DRAFTMILL_DATABASE_CONNINFO": "host=127.0.0.1 port=1",
        "DRAFTMILL_KAFKA_BROKERS": "127.0.0.1:1",
    }
    done = alone.draftmill(*line.split(), env=nowhere, check=False)
    assert (done.returncode, done.stdout) == (69, "") and "127.0.0.1" in done.stderr, done.stderr
