"""kafka.token_command without a broker, and the manuals' recipes for cloud services.

tests/kafka/test_token.py logs in to a real broker."""

import json
import os
import re
import shutil
import subprocess
import sys

import pytest
from golden import golden
from manuals import blocks
from stack import DRAFTMILL, ROOT

KEYS = {"OPENAI_API_KEY": "test-key"}


def run(folder, settings, *words, **env):
    (folder / "draftmill.yaml").write_text(settings)
    return subprocess.run(
        [DRAFTMILL, *words, "--config", folder / "draftmill.yaml"],
        text=True,
        capture_output=True,
        env={"PATH": os.environ["PATH"], "HOME": str(folder), **KEYS, **env},
    )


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
    done = run(
        tmp_path,
        json.dumps({"kafka": {"token_command": ["sh", "-c", script]}}),
        "topics",
        "--create",
    )
    assert done.returncode != 0
    assert "secret" not in done.stdout + done.stderr
    golden(done.stderr)


def test_the_msk_script_prints_a_usable_token_and_other_mechanisms_are_refused(tmp_path):
    """The signer is a stand-in. Options are checked only after a token has been accepted."""
    (tmp_path / "msk.py").write_text(
        blocks("config/manual/operations.md", "Amazon MSK with IAM")[0].text
    )
    (tmp_path / "aws_msk_iam_sasl_signer.py").write_text(
        "class MSKAuthTokenProvider:\n    generate_auth_token = lambda region: ('aHR0cHM6Ly9r',"
        " 4102444800000)\n"
    )
    kafka = {
        "token_command": [sys.executable, f"{tmp_path}/msk.py"],
        "options": {"security.protocol": "ssl"},
    }
    golden(run(tmp_path, json.dumps({"kafka": kafka}), "topics", "--create").stderr)


@pytest.mark.parametrize("heading", ["Amazon MSK with IAM", "Confluent Cloud"])
def test_a_recipe_passes_check_config(tmp_path, heading):
    shutil.copytree(f"{ROOT}/config", tmp_path, dirs_exist_ok=True)
    shipped = (tmp_path / "draftmill.yaml").read_text()
    recipes = [
        block.text
        for block in blocks("config/manual/operations.md", heading)
        if block.text.startswith("kafka:")
    ]
    assert recipes
    for recipe in recipes:
        settings = re.sub(r"^  brokers: .*\n", "", shipped, flags=re.M)
        for key, body in re.findall(r"^(\w+):\n((?: .*\n)+)", recipe, re.M):
            assert f"\n{key}:\n" in settings
            settings = settings.replace(f"\n{key}:\n", f"\n{key}:\n{body}")
        done = run(tmp_path, settings, "check", "config", "--offline")
        assert done.returncode == 0, done.stdout + done.stderr
