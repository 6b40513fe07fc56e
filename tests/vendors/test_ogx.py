"""A worker runs batches through ogx, an independent server for OpenAI's and Anthropic's batch APIs.

ogx sends each row to the simulated model. The requests to ogx are also checked against the SDKs."""

import collections
import json
import urllib.request

import pytest
import verify
from jobs import QUICK_GROUP, QUICK_MODEL, drain, ends, expected_end, job
from stack import Process, Stack, free_port, wait_until
from vendors import Recorder, form_of, python, use_provider, validate

SCENARIOS = ("clean", "forbidden", "missing", "tone", "nonsense") * 4
MODELS = ("writer", "critic")  # ogx calls them sim/writer and sim/critic


class Ogx(Process):
    def __init__(self, folder, model):
        def provider(name, kind, **config):
            return [{"provider_id": name, "provider_type": kind, "config": config}]

        self.port = free_port()
        config = {
            "version": 2,
            "distro_name": "peer",
            "apis": ["inference", "files", "batches", "messages"],
            "server": {"host": "127.0.0.1", "port": self.port},
            "providers": {
                "inference": provider(
                    "sim", "remote::openai", base_url=f"{model.url}/v1", api_key="test-key"
                ),
                "files": provider(
                    "files",
                    "inline::localfs",
                    storage_dir=f"{folder}/files",
                    metadata_store={"table_name": "files", "backend": "sql_default"},
                ),
                "batches": provider(
                    "batches",
                    "inline::reference",
                    sqlstore={"table_name": "batches", "backend": "sql_default"},
                ),
                "messages": provider(
                    "messages",
                    "inline::builtin",
                    kvstore={"namespace": "messages", "backend": "kv_default"},
                ),
            },
            "storage": {
                "backends": {
                    "kv_default": {"type": "kv_sqlite", "db_path": f"{folder}/kv.db"},
                    "sql_default": {"type": "sql_sqlite", "db_path": f"{folder}/sql.db"},
                }
            },
        }
        (folder / "ogx.yaml").write_text(json.dumps(config))
        super().__init__(
            [python(), "-m", "ogx.cli.ogx", "run", f"{folder}/ogx.yaml", "--insecure"],
            folder / "log",
            env={"OGX_CONFIG_DIR": str(folder), "HOME": str(folder)},
        )

    def list(self, what):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/v1/{what}") as response:
            return json.load(response)["data"]

    def is_ready(self):
        assert self.alive, self.log()[-3000:]
        try:
            return len(self.list("models")) == len(MODELS)
        except OSError:
            return False


@pytest.fixture
def stack():
    """One for each test, because each compares the whole audit trail with the model's ledger."""
    with Stack() as stack:
        stack.settings.update(QUICK_GROUP)
        stack.create_database()
        stack.start_broker()
        stack.start_model(models=",".join(MODELS), **QUICK_MODEL)
        yield stack


@pytest.fixture
def ogx(stack, tmp_path):
    server = Ogx(tmp_path, stack.model)
    try:
        wait_until(
            server.is_ready, every_s=0.2, what=lambda: f"ogx to start:\n{server.log()[-3000:]}"
        )
        yield server
    finally:
        server.end()


def run_batch(stack, ogx, api, **settings):
    """Runs a batch whose writer and critic are behind ogx. Returns the requests to ogx."""
    jobs = [
        job(f"{api}-{i}", scenario, profile="customer-email", language=("en", "ja")[i % 2])
        for i, scenario in enumerate(SCENARIOS)
    ]
    with Recorder(ogx.port) as recorder:
        flags = [
            f"--models.{name}.{key}={value}"
            for name, id in zip(use_provider(stack, api, recorder.url), MODELS)
            for key, value in {"id": f"sim/{id}", **settings}.items()
        ]
        stack.draftmill(
            "submit",
            "--profile",
            "customer-email",
            "--batch",
            api,
            "--batch-api",
            *flags,
            "-",
            input="\n".join(map(json.dumps, jobs)),
            env={"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_operator")},
        )
        drain(stack, *flags)
    assert ends(stack, api) == {one["id"]: expected_end(one) for one in jobs}
    return recorder.exchanges


def assert_only_the_writer_used(stack, batch, n_rows_by_id):
    """Each row that ogx ran is the stored response of one generator or refiner call."""
    calls = stack.sql(
        "SELECT role, provider_batch FROM draftmill.step JOIN draftmill.job USING (job_no) "
        "WHERE batch = %s AND input = 'responded'",
        [batch],
    )
    assert {(role, id is not None) for role, id in calls} == {
        ("generator", True),
        ("refiner", True),
        ("critic", False),
    }
    assert collections.Counter(id for _, id in calls if id) == n_rows_by_id


def posts(exchanges, path):
    return [one for one in exchanges if (one.method, one.path) == ("POST", path)]


def assert_valid(**bodies):
    assert all(bodies.values())
    named = [(name.replace("_", "-"), body) for name in bodies for body in bodies[name]]
    assert [errors for errors in validate(named) if errors] == []


def test_openais_form(stack, ogx):
    exchanges = run_batch(stack, ogx, "openai")
    assert_only_the_writer_used(
        stack, "openai", {one["id"]: one["request_counts"]["total"] for one in ogx.list("batches")}
    )
    assert ogx.list("files") == []
    verify.everything(stack)

    uploads = [form_of(one) for one in posts(exchanges, "/v1/files")]
    assert_valid(
        openai_file=uploads,
        openai_line=[json.loads(line) for form in uploads for line in form["file"].splitlines()],
        openai_batch=[json.loads(one.body) for one in posts(exchanges, "/v1/batches")],
    )


def test_anthropics_form(stack, ogx, monkeypatch):
    """ogx translates messages to chat completions, without thinking or a schema."""
    exchanges = run_batch(stack, ogx, "anthropic", thinking="none", schema_mode="none")
    batches = {
        one["id"]: sum(one["request_counts"].values()) for one in ogx.list("messages/batches")
    }
    assert_only_the_writer_used(stack, "anthropic", batches)
    # ogx cannot delete these batches, and its refusal must not keep the worker from finishing.
    assert {one.path for one in exchanges if one.method == "DELETE"} == {
        f"/v1/messages/batches/{id}" for id in batches
    }

    # ogx gives the responses new IDs, so only their usage can be compared with the ledger.
    ledger = stack.model.ledger()
    monkeypatch.setattr(stack, "model", None)
    verify.everything(stack)
    stored = stack.sql(
        "SELECT input_tokens, output_tokens FROM draftmill.step WHERE input = 'responded'"
    )
    assert sorted(stored) == sorted(
        (line["prompt_tokens"], line["completion_tokens"]) for line in ledger
    )

    assert_valid(
        anthropic_batch=[json.loads(one.body) for one in posts(exchanges, "/v1/messages/batches")]
    )
