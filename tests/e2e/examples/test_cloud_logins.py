"""kafka.token_command without a broker, and the manuals' recipes for cloud services.

tests/kafka/test_token.py logs in to a real broker."""

import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys

import pytest
from golden import golden
from stack import COMMAND, ROOT

KEYS = {"OPENAI_API_KEY": "test-key"}


def run(folder, settings, *words, **env):
    (folder / "draftmill.yaml").write_text(settings)
    return subprocess.run(
        [COMMAND, *words, "--config", folder / "draftmill.yaml"],
        text=True,
        capture_output=True,
        env={"PATH": os.environ["PATH"], "HOME": str(folder), **KEYS, **env},
    )


def create_topics(folder, kafka, **env):
    """The broker is a port that accepts no connection."""
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        kafka = {"brokers": f"127.0.0.1:{closed.getsockname()[1]}", **kafka}
        return run(folder, json.dumps({"kafka": kafka}), "topics", "--create", **env)


@pytest.mark.parametrize(
    "script",
    [
        "echo secret; echo no credentials >&2; exit 3",
        "echo secret",
        "echo Logged in; echo secret",
        "true",
        """echo '{"token": "secret", "expires_in": 60, "extensions": ["a"]}'""",
    ],
)
def test_a_bad_token_command_is_reported_without_its_output(tmp_path, script):
    done = create_topics(tmp_path, {"token_command": ["sh", "-c", script]})
    assert done.returncode != 0
    assert "secret" not in done.stdout + done.stderr
    golden(done.stderr)


def test_the_msk_script_prints_a_usable_token_and_other_mechanisms_are_refused(tmp_path):
    """The signer is a stand-in. Options are checked only after a token has been accepted."""
    (tmp_path / "aws_msk_iam_sasl_signer.py").write_text(
        "class MSKAuthTokenProvider:\n    generate_auth_token = lambda region: ('aHR0cHM6Ly9r',"
        " 4102444800000)\n"
    )
    kafka = {
        "token_command": [sys.executable, f"{ROOT}/config/recipes/msk-token.py", "eu-west-1"],
        "options": {"security.protocol": "ssl"},
    }
    golden(create_topics(tmp_path, kafka, PYTHONPATH=str(tmp_path)).stderr)


@pytest.mark.parametrize("service", ["Amazon MSK with IAM", "Confluent Cloud"])
def test_a_recipe_passes_check_config(tmp_path, service):
    shutil.copytree(f"{ROOT}/config", tmp_path, dirs_exist_ok=True)
    shipped = (tmp_path / "draftmill.yaml").read_text()
    shipped = re.sub(r"(?m)^kafka:.*\n(?:[ #].*\n|\n)*", "", shipped)
    manual = pathlib.Path(ROOT, "config/manual/operations.md").read_text()
    (recipe,) = re.findall(rf"^\| {service}[^|]*\| `(.*?)`", manual, re.M)
    done = run(tmp_path, f"{shipped}\nkafka:\n  {recipe}\n", "check", "config", "--offline")
    assert done.returncode == 0, done.stdout + done.stderr
