"""`check text` runs only the checks, on files and standard input, without servers or API keys."""

import json
import os

import pytest
from golden import golden

CONFIG = ["--config", "config/draftmill.yaml"]
LETTER = """Dear Baker,

the price of your plan Team stays as it is until May. You need not do anything. \
Your reference is R-2001. Write to us if you have a question.
"""


@pytest.fixture
def check(alone, tmp_path):
    def check(*words, status=0, input=None, checks=None):
        if checks is not None:
            (tmp_path / "checks.json").write_text(json.dumps(checks))
            words = ("--checks", str(tmp_path / "checks.json"), *words)
        done = alone.draftmill("check", "text", *CONFIG, *words, input=input, check=False)
        assert done.returncode == status, done.stdout + done.stderr
        return done

    return check


NO_COMMA = {"name": "no-comma", "type": "forbidden", "terms": [","]}
SHORT = {"name": "short", "type": "words", "max": 3, "hard": False}


def test_each_check_is_reported_with_its_location(check):
    done = check("-", input="One two\nthrée, four\n", checks=[NO_COMMA, SHORT], status=1)
    golden(done.stdout)


def test_only_hard_checks_affect_the_exit_status(check):
    golden(check(input="one, two", checks=[NO_COMMA], status=1).stdout)
    golden(check(input="a b c d", checks=[NO_COMMA, SHORT]).stdout)


def test_json_is_a_line_for_each_text(check, tmp_path):
    (tmp_path / "good.txt").write_text("fine")
    (tmp_path / "bad.txt").write_text("日本, x")
    done = check(
        "--json", str(tmp_path / "good.txt"), str(tmp_path / "bad.txt"), checks=[NO_COMMA], status=1
    )
    good, bad = map(json.loads, done.stdout.splitlines())
    told = {"name": "no-comma", "type": "forbidden", "hard": True, "severity": 4}
    assert good == {
        "file": str(tmp_path / "good.txt"),
        "status": "passed",
        "checks": [{**told, "status": "passed"}],
    }
    assert bad == {
        "file": str(tmp_path / "bad.txt"),
        "status": "failed",
        "checks": [
            {
                **told,
                "status": "failed",
                "detail": 'Not allowed: ",".',
                "line": 1,
                "column": 3,
                "at": 6,
                "bytes": 1,
            }
        ],
    }


def test_a_profile_is_enough_and_a_job_gives_its_variables(check, tmp_path):
    done = check("--profile", "customer-letter", "--json", input=LETTER, status=1)
    lacking = [c for c in json.loads(done.stdout)["checks"] if c["status"] == "failed"]
    assert [c["name"] for c in lacking] == ["must_include"]
    golden(lacking[0]["detail"])
    variables = {
        "customer": "Baker",
        "plan": "Team",
        "reference": "R-2001",
        "segment": "continuing",
    }
    path = tmp_path / "job.json"
    path.write_text(
        json.dumps(
            {"task": "The price stays until May.", "variables": variables, "checks": [NO_COMMA]}
        )
    )
    done = check("--profile", "customer-letter", "--job", str(path), input=LETTER, status=1)
    golden(done.stdout)
    path.write_text(
        json.dumps(
            {
                "profile": "customer-letter",
                "task": "The price stays until May.",
                "variables": variables,
            }
        )
    )
    check("--job", str(path), input=LETTER)


@pytest.mark.parametrize(
    "checks", [{}, [NO_COMMA, NO_COMMA], [{"name": "x", "type": "must_inclde", "values": ["a"]}]]
)
def test_invalid_checks_are_rejected(check, checks):
    done = check(input="text", checks=checks, status=64)
    assert "checks.json: " in done.stderr and not done.stdout
    golden(done.stderr)


def test_non_text_input_is_reported_and_the_rest_is_checked(check, tmp_path):
    (tmp_path / "latin.txt").write_bytes(b"caf\xe9, x")
    (tmp_path / "bom.txt").write_bytes(b"\xef\xbb\xbfok")
    done = check(
        str(tmp_path / "latin.txt"),
        str(tmp_path / "none.txt"),
        str(tmp_path / "bom.txt"),
        checks=[NO_COMMA],
        status=65,
    )
    assert "latin.txt: " in done.stderr and "none.txt: " in done.stderr
    golden(done.stdout)


def test_a_job_cannot_supply_a_regular_expression(check, tmp_path):
    path = tmp_path / "job.json"
    path.write_text(json.dumps({"checks": [{"name": "r", "type": "regex", "pattern": "a"}]}))
    said = check("--profile", "customer-letter", "--job", str(path), input="a", status=64).stderr
    golden(said)


def test_missing_checks_and_unknown_profiles_are_reported(check):
    golden(check(input="x", status=64).stderr)
    assert "customer-letter" in check("--profile", "customer-leter", input="x", status=64).stderr


def test_ten_megabytes_are_checked(check, tmp_path):
    path = tmp_path / "long.txt"
    path.write_text("Dear customer we are sorry that your order came late. " * 200000)
    assert os.path.getsize(path) > 10e6
    checks = [
        NO_COMMA,
        {"name": "words", "type": "words", "min": 200000},
        {"name": "length", "type": "characters", "min": 1000000},
        {"name": "terms", "type": "forbidden", "terms": ["rival", "copy"]},
        {"name": "pattern", "type": "regex", "pattern": "rival", "match": False},
    ]
    done = check(str(path), "--json", checks=checks)
    assert [result["status"] for result in json.loads(done.stdout)["checks"]] == ["passed"] * 5


def test_a_profile_with_fields_takes_them_as_json(check):
    email = {
        "subject": "Your price stays",
        "body": "Dear Ms. Baker,\n\nyour plan Team is as it was, [Name].",
    }
    done = check("--profile", "customer-email", "--json", input=json.dumps(email), status=1)
    failed = {c["name"]: c for c in json.loads(done.stdout)["checks"] if c["status"] == "failed"}
    assert set(failed) == {"body-length", "must_include", "no_placeholders"}
    golden(failed["body-length"]["detail"])
    page = check("--profile", "customer-email", input=json.dumps(email), status=1).stdout
    golden(page)
    done = check(
        "--profile", "customer-email", input="Your price stays\n\nDear Ms. Baker", status=65
    )
    golden(done.stderr)
    done = check("--profile", "customer-email", input='{"subject": "x"}', status=65)
    golden(done.stderr)


def test_a_pipe_without_a_writer_is_not_waited_for(check, tmp_path):
    os.mkfifo(tmp_path / "job.json")
    done = check("--job", str(tmp_path / "job.json"), input="x", status=64)
    golden(done.stderr)
