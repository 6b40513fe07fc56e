"""`draftmill try` runs jobs without Kafka or a database."""

import http.server
import json
import pathlib
import re
import shutil
import signal
import threading

import pytest
from golden import golden, lines_with, without_progress
from jobs import QUICK_MODEL, job, try_totals
from stack import DRAFTMILL, HELD_MS, PATIENCE_S, ROOT, Process, Stack, wait_until
from stand_in import Project
from test_command_line import EVIL_DRAFT, PLAIN_DRAFT, PROFILE, bare, lines


@pytest.fixture(scope="module")
def only_model():
    """Neither Kafka nor a database."""
    with Stack() as stack:
        stack.start_model(**QUICK_MODEL, prompts=f"{stack.folder}/prompts.jsonl")
        stack.settings.update(
            DRAFTMILL_DATABASE_CONNINFO="host=127.0.0.1 port=1",
            DRAFTMILL_KAFKA_BROKERS="127.0.0.1:1",
            DRAFTMILL_WORKER_STATE_DIR="/proc/none",
        )
        yield stack


@pytest.fixture
def model(only_model):
    """Its counters start at zero, and its faults end with the test."""
    only_model.model.reset()
    yield only_model.model
    only_model.model.reset()


def job_file(tmp_path, *jobs):
    (tmp_path / "jobs.jsonl").write_text(lines(*jobs))
    return str(tmp_path / "jobs.jsonl")


def titles(output):
    """The ids of the jobs that `try` has printed, in order."""
    return re.findall(r"^(\S+)  ", output, re.M)


def test_try_names_the_terms_that_raise_the_stakes(tmp_path):
    text = "Please install Socket.IO again, and then run setup.sh as before."
    with Project(DRAFTMILL, tmp_path, lambda *_: {"text": text}) as project:
        rows = "id,ticket\n1,Socket.IO fails in setup.sh\n"
        project.init(
            rows,
            "--kind=documents",
            "--task=Reply.",
            "--id=id",
            "--sources=none",
            "--columns=ticket",
        )
        profile = project.profile.read_text()

        def try_allowing(terms):
            allow = f"type: grounding, allow: [{terms}]"
            project.profile.write_text(profile.replace("type: grounding", allow))
            return project.run("try", "rows.csv").stdout

        golden(lines_with(try_allowing("README.md"), "Stakes", "Hint"))
        assert ': "setup.sh"\n' in try_allowing("Socket.IO")
        assert "1  passed" in try_allowing("socket.io, setup.sh")


def test_try_names_the_remedies_for_brackets_once_and_to_no_model(tmp_path):
    def try_writing(draft, repaired):
        def write(prompt, schema):
            if "edits" in schema["properties"]:
                return {"edits": [{"span": 1, "text": repaired}]}
            return {"text": draft}

        project.writer = write
        return project.run("try", "rows.csv").stdout

    with Project(DRAFTMILL, tmp_path, None) as project:
        project.init(
            "id,help\n1,Use the Save button.\n2,Use the other button.\n",
            "--kind=documents",
            "--task=Reply.",
            "--id=id",
            "--sources=none",
            "--columns=help",
        )
        stubborn = try_writing("Click [Save] to finish.", "Click [Save] to end.")
        golden(lines_with(stubborn, "Issue", "Hint"))
        assert not any("`allow`" in call.prompt for call in project.calls)

        repaired = try_writing("Click [Save] to finish.", "Click Save to finish.")
        assert "2 of 2 passed" in repaired and "Hint" not in repaired
        without_brackets = try_writing("Pay $X to finish.", "Pay $X to end.")
        assert "0 of 2 passed" in without_brackets and "Hint" not in without_brackets


def test_try_prints_the_result_of_each_job(only_model, tmp_path):
    scenarios = ["clean", "forbidden", "miscalculated", "stubborn", "rejected"]
    path = job_file(tmp_path, *(job(name, name, profile="customer-email") for name in scenarios))
    done = only_model.draftmill("try", path, check=False)
    assert done.returncode == 1 and not without_progress(done.stderr)
    assert titles(done.stdout) == scenarios and try_totals(done.stdout) == [5, 3, 2, 0]
    golden(done.stdout)


def test_try_counts_a_draft_with_high_stakes_as_passed(only_model, tmp_path):
    done = only_model.draftmill(
        "try", job_file(tmp_path, job("high", stakes="high"), job("low")), check=False
    )
    assert done.returncode == 1  # one job has no output
    golden(done.stdout.splitlines()[-1])


def test_try_runs_jobs_at_once_and_keeps_their_order(only_model, model, tmp_path):
    """Every other job needs more calls, so it ends after the next one. The last id is a repeat."""
    ids, out = [f"c-{n % 9}" for n in range(10)], tmp_path / "out.jsonl"
    path = job_file(tmp_path, *(job(id, ("tone", "clean")[n % 2]) for n, id in enumerate(ids)))
    model.control(latency_ms=HELD_MS)
    trying = Process(
        [DRAFTMILL, "try", "--out", out, path], tmp_path / "log", env=only_model.environment()
    )
    wait_until(lambda: model.stats()["in_flight"] == 10)
    model.control(latency_ms=-1)
    assert trying.child.wait(PATIENCE_S) == 0
    assert titles(trying.log()) == ids
    assert [json.loads(line)["job"]["id"] for line in out.read_text().splitlines()] == ids


@pytest.mark.parametrize("concurrency, most", [(3, 3), (128, 32)])
def test_try_limits_the_calls_in_flight(only_model, model, tmp_path, concurrency, most):
    """These jobs bring their drafts, so only the critic is called."""
    path = job_file(
        tmp_path,
        *(job(f"l-{n}", variables={"reference": "R-evil"}, draft=PLAIN_DRAFT) for n in range(40)),
    )
    model.control(latency_ms=HELD_MS)
    trying = Process(
        [DRAFTMILL, "try", "--first=40", f"--models.critiquing.concurrency={concurrency}", path],
        tmp_path / "log",
        env=only_model.environment(),
    )
    wait_until(lambda: model.stats()["in_flight"] >= most or not trying.alive)
    model.control(latency_ms=-1)
    assert trying.child.wait(PATIENCE_S) == 0
    assert model.stats()["max_in_flight"] == most + 1  # the test's own request counts too
    assert try_totals(trying.log()) == [40, 40, 0, 0]


def test_try_outlasts_a_failure_of_all_its_calls(only_model, model, tmp_path):
    model.control(fail="500", count=12, of="scenario")
    path = job_file(tmp_path, *(job(f"f-{n}") for n in range(12)))
    done = only_model.draftmill("try", "--first=12", path, env={"TEST_SPEEDUP": "20"})
    assert try_totals(done.stdout) == [12, 12, 0, 0] and done.stderr.count("server_error (") == 1


def test_try_keeps_each_job_within_its_budget(only_model, model, tmp_path):
    path = job_file(tmp_path, job("poor", limits={"max_cost_usd": 0.0001}), job("rich"))
    assert "max_cost_usd" in only_model.draftmill("try", "--dry-run", path).stdout
    done = only_model.draftmill("try", path, check=False)
    assert done.returncode == 1 and "budget" in done.stdout.splitlines()[0]
    assert {answer["reference"] for answer in model.ledger()} == {"R-rich"}


def test_try_estimates_the_cost_of_the_whole_file(only_model, tmp_path):
    out = tmp_path / "out.jsonl"
    path = job_file(tmp_path, *(job(f"e-{n}", ("tone", "clean")[n % 2]) for n in range(3000)))
    summary = only_model.draftmill("try", "--first=2", "--out", str(out), path).stdout.splitlines()[
        -1
    ]
    cost = sum(json.loads(line)["cost_usd"] for line in out.read_text().splitlines())
    spent, estimate = map(float, re.findall(r"\$(\d+\.\d+)", summary))
    assert spent == pytest.approx(cost, rel=0.05) and estimate == pytest.approx(
        1500 * cost, rel=0.1
    )
    assert "3,000" in summary


def test_a_dry_run_validates_every_row_and_sends_nothing(only_model, model, tmp_path):
    header, *rows = (
        pathlib.Path(ROOT, "config/profiles/payment-reminder/invoices.csv").read_text().splitlines()
    )
    path, out = tmp_path / "invoices.csv", tmp_path / "out"
    invalid = rows[0].replace("58800", "much")
    path.write_text(lines(header, invalid, *rows[1:12], invalid))
    done = only_model.draftmill(
        "try",
        "--dry-run",
        "--today=2026-12-14",
        "--profile",
        "payment-reminder",
        "--out",
        str(out),
        str(path),
        env={"OPENAI_API_KEY": ""},
        check=False,
    )
    assert done.returncode == 65 and f"{path}:2: " in done.stderr and f"{path}:14: " in done.stderr
    assert model.stats()["requests"] == 0 and not out.exists()
    assert re.findall(r"^reminder-\d+$", done.stdout, re.M) == [
        row.split(",")[0] for row in rows[1:4]
    ]
    golden(done.stdout.split("\n\n")[0])
    golden(done.stdout.splitlines()[-1])


@pytest.mark.parametrize("options", [[], ["--dry-run"]])
def test_first_counts_valid_jobs(only_model, tmp_path, options):
    invalid = [job(f"bad-{n}") | {"variables": {}} for n in range(25)]
    path = job_file(tmp_path, *invalid, *(job(f"good-{n}") for n in range(3)))
    done = only_model.draftmill("try", "--first=2", *options, path, check=False)
    assert done.returncode == 65
    assert re.findall(r"^good-\d", done.stdout, re.M) == ["good-0", "good-1"]
    assert done.stderr.count("missing_field") == 20 and "25 invalid" in done.stdout
    golden(lines_with(done.stderr, "--verbose"))


@pytest.mark.parametrize(
    "fields",
    [{}, {"language": "ja"}, {"draft": PLAIN_DRAFT}],
    ids=["English", "Japanese", "with a draft"],
)
def test_a_dry_run_prints_the_prompt_that_is_sent(only_model, fields):
    def without_nonce(text):
        return re.sub(r"[c-f][0-9a-f]{11}", "NONCE", text).removesuffix("\n")

    log, one = pathlib.Path(only_model.folder, "prompts.jsonl"), json.dumps(job("evil", **fields))
    n_before = len(log.read_text().splitlines())
    only_model.draftmill("try", input=one, check=False)
    sent = json.loads(log.read_text().splitlines()[n_before])
    blocks = re.findall(
        r"(?:^  \| .*\n)+", only_model.draftmill("try", "--dry-run", input=one).stdout, re.M
    )
    assert [without_nonce(re.sub(r"(?m)^  \| ", "", block)) for block in blocks] == [
        without_nonce(sent["system"]),
        without_nonce(sent["user"]),
    ]


def test_try_prints_the_steps_on_request(only_model):
    done = only_model.draftmill(
        "try", *PROFILE, "--verbose", "-", input=json.dumps(bare("t-1", "forbidden"))
    )
    steps = re.findall(r"^=> (.*)$", done.stdout, re.M)
    assert steps == [
        "call generator 0",
        "call refiner 1",
        "call critic 2",
        "finish passed no_issues",
    ]
    assert "forbidden" in done.stdout and "Dear Baker" in done.stdout


def test_try_of_a_job_that_does_not_pass_has_another_status(only_model, tmp_path):
    path = tmp_path / "job.json"
    path.write_text(json.dumps(job("t-2", "nonsense")))
    done = only_model.draftmill("try", str(path), check=False)
    assert done.returncode == 1 and "critique_invalid" in done.stdout
    golden(lines_with(done.stdout, "JSON"))


@pytest.mark.parametrize(
    "text, reason",
    [
        ("{", "not_json"),
        ("", "empty"),
        ('{"id": [4], "profile": "customer-letter"}', "wrong_type"),
        ('{"id": "a"}', "--profile"),
        ('{"id": "a", "profile": "none"}', "unknown_profile"),
    ],
)
def test_try_explains_an_invalid_job(only_model, text, reason):
    done = only_model.draftmill("try", "-", input=text, check=False)
    assert done.returncode == 65 and reason in done.stderr and "Sanitizer" not in done.stderr


DESCRIPTION = """\
task: Describe the product for our online shop.
limits: {max_cost_usd: 0.30}
models: {generator: drafting, critic: critiquing}
"""
ARMS = "arms: [{name: a, share: 1}, {name: b, share: 1, pass_score: 90}]\n"


@pytest.fixture
def try_description(only_model, tmp_path):
    """Tries one job with a profile that is beside the shipped ones and two invalid ones."""
    shutil.copytree(f"{ROOT}/config", tmp_path / "config")
    profiles = tmp_path / "config/profiles"
    (profiles / "bogus.yaml").write_text("bogus: 1\n")
    (profiles / "broken.yaml").write_text("task: [\n")
    lamp = {"id": "lamp-1", "profile": "description", "variables": {"product": "Desk lamp"}}

    def run(profile, *options):
        (profiles / "description.yaml").write_text(profile)
        words = "try", "--config", str(tmp_path / "config/draftmill.yaml"), *options
        return only_model.draftmill(*words, input=json.dumps(lamp), check=False)

    return run


def test_one_model_for_both_roles_gets_one_error_with_a_remedy_that_works(try_description):
    one_model = "--models.drafting.id=qwen3:8b", "--models.critiquing.id=qwen3:8b"
    done = try_description(DESCRIPTION, *one_model)
    [error] = done.stderr.splitlines()
    assert done.returncode == 78 and "/description.yaml:3: " in error
    remedy = [*DESCRIPTION.splitlines()[:-1], *re.findall("`(.*?)`", error)]
    done = try_description(lines(*remedy), *one_model)
    assert done.returncode == 0 and not without_progress(done.stderr), done.stdout + done.stderr


@pytest.mark.parametrize(
    "options",
    [[], ["--dry-run"], ["--arm=b"], ["--profile=description"], ["--profile=document"]],
    ids=str,
)
def test_try_prints_all_errors_of_a_profile_that_a_job_uses(try_description, options):
    done = try_description(f"{DESCRIPTION}{ARMS}pass_scor: 90\nmode: loud\n", *options)
    assert done.returncode == 78 and not done.stdout
    places = [line.split(": ")[0].rpartition("/")[2] for line in done.stderr.splitlines()]
    assert sorted(places) == ["description.yaml:5", "description.yaml:6"], done.stderr


@pytest.mark.parametrize("options", [[], ["--verbose"], ["--dry-run"]])
def test_try_escapes_untrusted_text(only_model, options):
    evil = bare(
        "t-3",
        draft=EVIL_DRAFT,
        issues=[{"snippet": "Eve\x1b[31m\u202e", "suggestion": "\x1b[2JName her."}],
    )
    done = only_model.draftmill("try", *PROFILE, *options, "-", input=json.dumps(evil), check=False)
    assert "Eve" in done.stdout and "\x1b" not in done.stdout and "\u202e" not in done.stdout


@pytest.mark.parametrize(
    "error, said", [("401", "invalid_api_key"), ("404", "/v1/chat/completions: model_not_found")]
)
def test_try_ends_when_the_provider_refuses_the_key_or_the_model(
    only_model, model, tmp_path, error, said
):
    """The first calls are sent together, and then one probe."""
    model.control(fail=error)
    path = job_file(tmp_path, *(job(f"t-4-{n}") for n in range(50)))
    done = only_model.draftmill(
        "try", "--first=50", "--models.drafting.id", 400 * "m", path, check=False
    )
    assert done.returncode == 78 and not done.stdout
    assert said in done.stderr and done.stderr.count("draftmill try:") == 1
    assert model.stats()["requests"] <= 32 + 1


def test_try_keeps_the_jobs_that_ended_before_a_fatal_error(only_model, model, tmp_path):
    out, path = tmp_path / "out.jsonl", job_file(tmp_path, job("stuck"), job("done"))
    model.control(fail="503", retry_after="5", of="R-stuck")
    trying = Process(
        [DRAFTMILL, "try", "--out", out, path], tmp_path / "log", env=only_model.environment()
    )
    wait_until(lambda: len(model.ledger()) == 2)
    model.control(fail="401")
    assert trying.child.wait(PATIENCE_S) == 78
    assert titles(trying.log()) == ["done"] and json.loads(out.read_text())["job"]["id"] == "done"
    golden(without_progress(trying.log()).splitlines()[-1])


@pytest.mark.parametrize("name", ["SIGINT", "SIGTERM", "SIGHUP", "SIGPIPE"])
def test_a_signal_keeps_the_jobs_that_have_ended(only_model, model, tmp_path, name):
    """The 33rd job starts only when another has ended, and the first never ends."""
    ids, out = ["stuck", *(f"i-{n}" for n in range(32))], tmp_path / "out.jsonl"
    model.control(fail="hang", of="R-stuck")
    words = ["try", "--first=33", "--out", out, job_file(tmp_path, *map(job, ids))]
    trying = Process(
        ["env", "--default-signal=HUP", DRAFTMILL, *words],  # the tests may run under nohup
        tmp_path / "log",
        env=only_model.environment(),
    )
    wait_until(lambda: any(answer["reference"] == "R-i-31" for answer in model.ledger()))
    trying.child.send_signal(signal.Signals[name])
    assert trying.child.wait(PATIENCE_S) == -signal.Signals[name]
    saved = [json.loads(line)["job"]["id"] for line in out.read_text().splitlines()]
    assert saved and titles(trying.log()) == saved


@pytest.mark.parametrize(
    "error, said", [("nobody", "unsent"), ("hang", "broken_off"), ("429", "rate_limited")]
)
def test_try_ends_when_the_provider_does_not_respond(only_model, model, tmp_path, error, said):
    words = {
        "nobody": ["--providers.openai.base_url=http://127.0.0.1:1/v1"],
        "hang": ["--models.drafting.timeout_ms=300"],
        "429": [],
    }[error]
    if error != "nobody":
        model.control(error, retry_after="600")
    path = job_file(tmp_path, *(job(f"t-{error}-{number}") for number in range(2)))
    done = only_model.draftmill("try", *words, path, check=False, env={"TEST_SPEEDUP": "20"})
    assert done.returncode == 75 and not done.stdout and done.stderr.count(said) == 1, done.stderr
    golden(re.findall("^draftmill try:.*", done.stderr, re.M)[-1])


class HalfUsage(http.server.BaseHTTPRequestHandler):
    """A model server whose usage counts only the tokens of the prompt."""

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))  # Unread bytes would cause a reset.
        body = json.dumps(
            {
                "choices": [{"message": {"content": "Dear Baker"}, "finish_reason": "stop"}],
                "usage": {"prompt_tokens": 5},
            }
        )
        self.send_response(200)
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *words):
        pass


def test_try_omits_token_counts_that_were_not_reported(only_model):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), HalfUsage) as server:
        threading.Thread(target=server.serve_forever).start()
        done = only_model.draftmill(
            "try",
            *PROFILE,
            "--verbose",
            "--providers.openai.base_url",
            f"http://127.0.0.1:{server.server_port}",
            "-",
            input=json.dumps(bare("t-5")),
            check=False,
        )
        server.shutdown()
    golden(lines_with(done.stdout, "complete").splitlines()[0])


def test_try_of_a_csv_is_a_pilot_of_its_first_rows(only_model, tmp_path):
    path, out = tmp_path / "emails.csv", tmp_path / "out"
    path.write_text(
        "task,customer,plan,reference\n"
        + "".join(f"Tell of the new price.,Baker {n},Team,R-{n}\n" for n in range(5))
    )
    out.write_text("texts of before\n" * 1000)
    only_model.draftmill(
        "try", *PROFILE, "--format", "jsonl", "--out", str(out), str(path), check=False
    )
    assert out.read_text().startswith(
        "texts of before"
    ), "a run without a text has taken those of before"
    done = only_model.draftmill("try", *PROFILE, "--first", "3", "--out", str(out), str(path))
    assert [f"Dear Baker {n}," in done.stdout for n in range(4)] == [True, True, True, False]
    assert try_totals(done.stdout) == [3, 3, 0, 0]
    golden(without_progress(done.stderr))
    kept = [json.loads(line) for line in out.read_text().splitlines()]
    assert [f"Dear Baker {n}," in event["text"] for n, event in enumerate(kept)] == [True] * 3


@pytest.mark.parametrize("name", ["out.csv", "out.jsonl"])
def test_try_stops_at_the_first_result_that_it_cannot_save(only_model, model, tmp_path, name):
    (tmp_path / name).symlink_to("/dev/full")
    done = only_model.draftmill(
        "try",
        *PROFILE,
        "--format",
        "jsonl",
        "--first=1000",
        "--out",
        str(tmp_path / name),
        input=lines(*(bare(f"t-6-{n}") for n in range(1000))),
        check=False,
    )
    assert done.returncode == 74 and "R-t-6-0" in done.stdout and model.stats()["requests"] < 1000
    golden(without_progress(done.stderr))


def test_try_continues_after_an_invalid_row(only_model, tmp_path):
    path = tmp_path / "emails.csv"
    path.write_text("task,customer,plan,reference\na,b\nTell.,Baker,,R-1\nTell.,Baker,Team,R-2\n")
    done = only_model.draftmill("try", *PROFILE, str(path), check=False)
    assert done.returncode == 65 and f"{path}:2: ragged" in done.stderr
    assert f"{path}:3: missing_field: variables.plan" in done.stderr
    assert try_totals(done.stdout) == [1, 1, 0, 2]
