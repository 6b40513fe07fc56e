"""Database connections: TLS, password rotation, a pooler, and a server without superuser rights."""

import contextlib
import json
import os
import subprocess
from pathlib import Path

import psycopg2
import pytest
from golden import golden
from jobs import QUICK_GROUP, QUICK_MODEL, drain, ends, events, job, send, wait_ended
from poolers import start_pgbouncer
from stack import ROOT, Stack, wait_until

CONFIG = ["--config", "config/draftmill.yaml"]
SECRETS = ["first-Secret-1", "second-Secret-2"]


def started_stack():
    stack = Stack()
    stack.settings.update(QUICK_GROUP)
    stack.start_pg()
    stack.start_broker()
    stack.start_model(**QUICK_MODEL)
    return stack


# ---- certificates: a trusted CA and an unknown one


def openssl(folder, *words):
    subprocess.run(["openssl", *words], cwd=folder, check=True, capture_output=True)


def make_ca(folder, name):
    openssl(
        folder,
        "req",
        "-x509",
        "-newkey",
        "rsa:2048",
        "-nodes",
        "-keyout",
        f"{name}.key",
        "-out",
        f"{name}.crt",
        "-days",
        "2",
        "-subj",
        f"/CN={name}",
        "-addext",
        "basicConstraints=critical,CA:TRUE",
    )


def make_certificate(folder, name, common_name, ca="ca"):
    openssl(
        folder,
        "req",
        "-newkey",
        "rsa:2048",
        "-nodes",
        "-keyout",
        f"{name}.key",
        "-out",
        f"{name}.csr",
        "-subj",
        f"/CN={common_name}",
    )
    with open(f"{folder}/{name}.ext", "w") as extensions:
        extensions.write(f"subjectAltName=DNS:{common_name}\n")
    openssl(
        folder,
        "x509",
        "-req",
        "-in",
        f"{name}.csr",
        "-CA",
        f"{ca}.crt",
        "-CAkey",
        f"{ca}.key",
        "-CAcreateserial",
        "-days",
        "2",
        "-out",
        f"{name}.crt",
        "-extfile",
        f"{name}.ext",
    )


class Server:
    """Sets the certificate of the stack's PostgreSQL, and how it authenticates the worker.

    The superuser connects by the Unix socket, without TLS.
    """

    def __init__(self, stack):
        self.stack, self.data, self.tls = stack, f"{stack.folder}/pg/data", f"{stack.folder}/tls"
        os.mkdir(self.tls)
        make_ca(self.tls, "ca")
        make_ca(self.tls, "unknown-ca")
        make_certificate(self.tls, "localhost", "localhost")
        make_certificate(self.tls, "elsewhere", "db.example")
        make_certificate(self.tls, "worker", "draftmill_worker")
        self.port = dict(word.split("=", 1) for word in stack.conninfo.split())["port"]
        self.give("ca.crt", "root.crt")
        self.show("localhost")
        self.let_in("trust")
        for setting in ("ssl = on", "ssl_ca_file = 'root.crt'"):
            stack.sql(f"ALTER SYSTEM SET {setting}")
        self.reload()

    def give(self, name, to):
        owner = os.stat(self.data)
        with open(f"{self.tls}/{name}", "rb") as source, open(f"{self.data}/{to}", "wb") as target:
            target.write(source.read())
        os.chown(target.name, owner.st_uid, owner.st_gid)
        os.chmod(target.name, 0o600)

    def show(self, certificate):
        self.give(f"{certificate}.crt", "server.crt")
        self.give(f"{certificate}.key", "server.key")

    def let_in(self, method):
        with open(f"{self.data}/pg_hba.conf", "w") as hba:
            hba.write(f"local all all trust\nhostssl all draftmill_worker 127.0.0.1/32 {method}\n")

    def reload(self):
        (before,) = self.stack.sql("SELECT clock_timestamp()")[0]
        self.stack.sql("SELECT pg_reload_conf()")
        wait_until(lambda: self.stack.sql("SELECT pg_conf_load_time() > %s", [before]) == [(True,)])

    def conninfo(self, more=""):
        return (
            f"host=localhost port={self.port} dbname=postgres user=draftmill_worker"
            f" sslmode=verify-full sslrootcert={self.tls}/ca.crt {more}"
        )

    def end_sessions(self):
        """Ends the sessions of the workers, as a failover would."""
        self.stack.sql(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename ="
            " 'draftmill_worker'"
        )

    def set_password(self, secret):
        self.stack.sql(
            "SET password_encryption = 'scram-sha-256'; ALTER ROLE draftmill_worker PASSWORD %s",
            [secret],
        )


@pytest.fixture(scope="module")
def stack():
    with started_stack() as stack:
        stack.migrate()
        stack.server = Server(stack)
        yield stack


@contextlib.contextmanager
def working(stack, **env):
    """Yields a worker that is ready, and ends it by SIGTERM."""
    worker = stack.start_worker(env=env)
    wait_until(lambda: events(worker, "worker_ready"), what="a worker that is ready")
    wait_until(
        lambda: stack.sql(
            "SELECT count(*) FROM pg_stat_activity WHERE application_name "
            "~ '^draftmill-(trail|heartbeat|control|reviews)'"
        )
        == [(4,)],
        what="its four connections",
    )
    yield worker
    assert worker.terminate() == 0
    for secret in SECRETS:
        assert secret not in worker.log()


def problems(stack, conninfo, **env):
    done = stack.draftmill(
        "check",
        "config",
        *CONFIG,
        env={"DRAFTMILL_DATABASE_CONNINFO": conninfo, **env},
        check=False,
    )
    assert not any(secret in done.stdout + done.stderr for secret in SECRETS)
    return [
        line for line in done.stdout.splitlines() if line.startswith(("database", "environment"))
    ]


def refused_worker(stack, status, conninfo, **env):
    """Returns the reason why a worker does not start."""
    worker = stack.start_worker(env={"DRAFTMILL_DATABASE_CONNINFO": conninfo, **env})
    assert worker.wait() == status
    return events(worker, "worker_cannot_start")[0]["reason"]


# ---- TLS


def test_worker_and_server_authenticate_with_certificates(stack):
    server = stack.server
    server.let_in("cert")
    server.reload()
    os.chmod(f"{server.tls}/worker.key", 0o600)
    conninfo = server.conninfo(f"sslcert={server.tls}/worker.crt sslkey={server.tls}/worker.key")
    assert problems(stack, conninfo) == []
    (problem,) = problems(stack, server.conninfo("sslcert=none"))
    assert "requires a valid client certificate" in problem
    with working(stack, DRAFTMILL_DATABASE_CONNINFO=conninfo):
        send(stack, job("tls"))
        wait_ended(stack, "tls")
        found = stack.sql(
            "SELECT DISTINCT ssl, client_dn FROM pg_stat_ssl JOIN pg_stat_activity USING (pid) "
            "WHERE application_name ~ '^draftmill-(trail|control)'"
        )
        assert found == [(True, "/CN=draftmill_worker")]


def test_a_server_with_an_unknown_ca_is_rejected(stack):
    stack.server.let_in("trust")
    stack.server.reload()
    conninfo = stack.server.conninfo().replace("/ca.crt", "/unknown-ca.crt")
    (problem,) = problems(stack, conninfo)
    assert problem.startswith("database: ") and "certificate verify failed" in problem
    assert "certificate verify failed" in refused_worker(stack, 75, conninfo)


def test_a_host_name_mismatch_is_rejected_on_reconnect_too(stack):
    """The worker resolves the name itself, and still verifies the certificate against it."""
    server = stack.server
    server.let_in("trust")
    server.reload()
    said = 'server certificate for "db.example" does not match host name "localhost"'
    with working(stack, DRAFTMILL_DATABASE_CONNINFO=server.conninfo()) as worker:
        server.show("elsewhere")
        server.reload()
        server.end_sessions()
        wait_until(
            lambda: any(said in line["reason"] for line in events(worker, "trail_down")),
            what="a refusal on the loop",
        )
        (problem,) = problems(stack, server.conninfo())
        assert said in problem
        assert said in refused_worker(stack, 75, server.conninfo())
        server.show("localhost")
        server.reload()
        send(stack, job("renamed"))
        wait_ended(stack, "renamed")


# ---- passwords


def write_secret(path, text):
    with open(path, "w") as file:
        file.write(text)
    os.chmod(path, 0o600)


def change_under_way(stack, worker, id, change):
    """Changes the password and ends all sessions. The worker must reconnect and finish a job."""
    change()
    n_down = len(events(worker, "trail_down"))
    stack.server.end_sessions()
    wait_until(lambda: len(events(worker, "trail_down")) > n_down, what="the end of the sessions")
    send(stack, job(id))
    wait_ended(stack, id)


def test_the_password_file_is_reread(stack):
    server, path = stack.server, f"{stack.folder}/passwords"

    def change(secret):
        server.set_password(secret)
        write_secret(path, f"localhost:*:*:draftmill_worker:{secret}\n")

    change(SECRETS[0])
    server.let_in("scram-sha-256")
    server.reload()
    assert "~/.pgpass" in problems(stack, server.conninfo("passfile=/nowhere"))[0]
    assert (
        "PGPASSWORD"
        in problems(stack, server.conninfo(f"passfile={path}"), PGPASSWORD="of-another-login")[0]
    )
    assert problems(stack, server.conninfo(), PGPASSWORD=SECRETS[0]) == []
    with working(stack, DRAFTMILL_DATABASE_CONNINFO=server.conninfo(f"passfile={path}")) as worker:
        change_under_way(stack, worker, "file", lambda: change(SECRETS[1]))


def test_the_password_command_runs_before_each_connection(stack, tmp_path):
    server, path = stack.server, f"{stack.folder}/secret"

    def change(secret):
        server.set_password(secret)
        write_secret(path, f"{secret}\nof no matter\n")

    change(SECRETS[0])
    server.let_in("scram-sha-256")
    server.reload()
    environment = {
        "DRAFTMILL_DATABASE_CONNINFO": server.conninfo(),
        "DRAFTMILL_DATABASE_PASSWORD_COMMAND": f"cat,{path}",
    }
    assert (
        problems(stack, server.conninfo(), DRAFTMILL_DATABASE_PASSWORD_COMMAND=f"cat,{path}") == []
    )
    settings = tmp_path / "draftmill.yaml"
    settings.write_text(
        f'database:\n  password_command: [sh, -c, "cat {path}"]\nproviders:\n  openai:\n    key:'
        " env:OPENAI_API_KEY\n"
    )
    stack.draftmill(
        "report", "--config", str(settings), env={"DRAFTMILL_DATABASE_CONNINFO": server.conninfo()}
    )
    with working(stack, **environment) as worker:
        change_under_way(stack, worker, "command", lambda: change(SECRETS[1]))
        os.rename(path, path + ".away")
        server.end_sessions()
        said = f"cat: {path}"  # from the command's own error
        wait_until(
            lambda: any(said in line["reason"] for line in events(worker, "coordinator_down")),
            what="a command that fails",
        )
        os.rename(path + ".away", path)
        send(stack, job("recovered"))
        wait_ended(stack, "recovered")


@pytest.mark.parametrize(
    "command", ["false", "/nowhere/vault,read", "true", f"echo,{SECRETS[0]}-of-long-ago"]
)
def test_a_failing_password_command_is_reported(stack, command):
    stack.server.set_password(SECRETS[0])
    stack.server.let_in("scram-sha-256")
    stack.server.reload()
    (problem,) = problems(
        stack, stack.server.conninfo(), DRAFTMILL_DATABASE_PASSWORD_COMMAND=command
    )
    if command.startswith("echo"):
        assert "password authentication failed" in problem  # PostgreSQL's message
    else:
        golden(problem)


@pytest.mark.parametrize(
    "conninfo",
    [f"dbname=x password={SECRETS[0]}", f"postgresql://worker:{SECRETS[0]}@db.example/x"],
)
def test_a_password_on_the_command_line_or_in_the_file_is_refused(stack, conninfo, tmp_path):
    settings = tmp_path / "draftmill.yaml"
    settings.write_text(f'database:\n  conninfo: "{conninfo}"\n')
    for words in (["--database.conninfo", conninfo], ["--config", str(settings)]):
        done = stack.draftmill("report", *words, check=False)
        assert done.returncode == 78
        assert SECRETS[0] not in done.stderr
        golden(done.stderr.splitlines()[0])
    assert not problems(stack, conninfo)[0].startswith("environment")


# ---- no superuser


def test_an_unprivileged_user_can_migrate_once_the_roles_exist():
    """A DBA runs the recipe. Then a plain user runs `migrate`, or its script."""
    with started_stack() as stack:
        for statement in ("ROLE deployer LOGIN", "DATABASE draftmill", "DATABASE printed"):
            stack.sql(f"CREATE {statement}")
        stack.sql(Path(ROOT, "config/recipes/create-roles.sql").read_text())
        stack.sql("GRANT CREATE ON DATABASE printed TO deployer")
        stack.conninfo += " dbname=draftmill"
        stack.settings["DRAFTMILL_DATABASE_CONNINFO"] = stack.conninfo_of("draftmill_worker")
        done = stack.draftmill(
            "migrate", *CONFIG, "--database.conninfo", stack.conninfo_of("deployer")
        )
        assert "migrations/0001_initial.sql" in done.stdout and done.stderr == ""
        printed = f"{stack.conninfo_of('deployer')} dbname=printed"
        script = stack.draftmill("migrate", "--print", *CONFIG).stdout
        subprocess.run(
            ["psql", "-qX", printed], input=script, text=True, check=True, stdout=subprocess.DEVNULL
        )
        golden(stack.draftmill("migrate", *CONFIG, "--database.conninfo", printed).stdout)
        assert stack.draftmill("check", "config", *CONFIG).returncode == 0
        send(stack, job("plain"))
        drain(stack)
        assert ends(stack) == {"plain": ("passed", "no_issues")}


def test_missing_roles_are_explained_to_an_unprivileged_user():
    with Stack() as stack:
        stack.start_pg()
        stack.sql("CREATE ROLE deployer LOGIN; GRANT CREATE ON DATABASE postgres TO deployer")
        done = stack.draftmill(
            "migrate", *CONFIG, "--database.conninfo", stack.conninfo_of("deployer"), check=False
        )
        assert done.returncode == 78
        golden(done.stderr.partition("CONTEXT:")[0])


# ---- PgBouncer


@pytest.fixture(scope="module", params=["transaction", "session"])
def pooled(request):
    """A database that all commands reach through PgBouncer alone."""
    with started_stack() as stack:
        stack.direct = stack.settings["DRAFTMILL_DATABASE_CONNINFO"]
        way = start_pgbouncer(stack, request.param)
        stack.through = lambda role: stack.conninfo_of(role) + way
        stack.settings["DRAFTMILL_DATABASE_CONNINFO"] = stack.through("draftmill_worker")
        yield stack


def test_commands_work_behind_pgbouncer(pooled):
    done = pooled.draftmill("migrate", *CONFIG, "--database.conninfo", pooled.through("postgres"))
    assert "migrations/0001_initial.sql" in done.stdout
    pooled.draftmill(
        "submit", "--profile", "customer-letter", "-", *CONFIG, input=json.dumps(job("pool"))
    )
    pooled.settings["DRAFTMILL_DATABASE_CONNINFO"] = pooled.direct
    drain(pooled)
    pooled.settings["DRAFTMILL_DATABASE_CONNINFO"] = pooled.through("draftmill_reader")
    assert "passed" in pooled.draftmill("show", "pool", *CONFIG).stdout
    assert "Released" in pooled.draftmill("report", *CONFIG).stdout


@pytest.fixture(scope="module")
def migrated():
    with started_stack() as stack:
        stack.migrate()
        yield stack


@pytest.mark.parametrize(
    "mode, n_idle, rotates",
    [
        ("transaction", 1, 0),
        ("transaction", 3, 0),
        ("transaction", 2, 1),
        ("transaction", 4, 1),
        ("statement", 1, 0),
    ],
)
def test_a_worker_refuses_a_pooler_that_shares_sessions(migrated, mode, n_idle, rotates):
    conninfo = migrated.conninfo_of("draftmill_worker") + start_pgbouncer(
        migrated, mode, default_pool_size=n_idle, server_round_robin=rotates
    )
    clients = [psycopg2.connect(conninfo) for _ in range(n_idle)]
    for client in clients:  # Their transactions fill the pool.
        client.autocommit = mode == "statement"
        client.cursor().execute("SELECT 1")
    for client in clients:
        client.commit()
        client.close()
    (problem,) = problems(migrated, conninfo)
    assert refused_worker(migrated, 78, conninfo) == problem
    golden(problem)


def test_a_worker_says_when_a_session_pool_is_too_small(migrated):
    conninfo = migrated.conninfo_of("draftmill_worker") + start_pgbouncer(
        migrated, "session", default_pool_size=2
    )
    assert not problems(migrated, conninfo)
    worker = migrated.start_worker(env={"DRAFTMILL_DATABASE_CONNINFO": conninfo})
    wait_until(lambda: "pool" in worker.log(), what=worker.log)
    worker.kill()
