"""The files of config/recipes, run as they are shipped. Only their paths are replaced."""

import contextlib
import csv
import datetime
import os
import pathlib
import re
import shlex
import subprocess
import sys
import zoneinfo

import pytest
import yaml
from jobs import job, send, wait_ended
from manuals import runs
from reviews import set_undo_seconds, wait_settled
from shell import Shell
from stack import COMMAND, PATIENCE_S, ROOT, own_config, replace_in, wait_until

RECIPES = pathlib.Path(ROOT, "config/recipes")
PATH = f"{os.path.dirname(COMMAND)}:{RECIPES}:{os.environ['PATH']}"
GUIDE = "config/manual/backfills.md"
INSTALLED = {"/usr/share/draftmill/config/recipes": RECIPES}
CAMPAIGN = "\ncampaign: renewals\nmode:"
NIGHTLY = f"nightly customer-email {RECIPES}/renewals.sql"
# Runs a DAG's task at once, with the logical date on the command line, if there is one.
AIRFLOW = """
import datetime, sys, types
run = types.SimpleNamespace(
    logical_date=datetime.datetime.fromisoformat(sys.argv[1]) if sys.argv[1:] else None,
    run_after=datetime.datetime.now(datetime.timezone.utc))
dag = lambda **_: lambda function: function
task = lambda **_: lambda function: lambda: function(dag_run=run)
"""


@pytest.fixture(scope="module", autouse=True)
def shop(stack):
    """Has one customer, whose email is already written."""
    stack.sql(
        "CREATE TABLE subscription (customer_no serial, name text, plan text DEFAULT 'Team', "
        "email text DEFAULT 'baker@example.com', "
        "language text DEFAULT 'en', renews_on date DEFAULT current_date + 20)"
    )
    stack.start_worker()
    assert_emails_a_new_customer_once(stack, NIGHTLY)


def recipe(name):
    return re.sub(
        r"/usr/share/draftmill/config/recipes|/(etc/draftmill|query)(?=/renewals)",
        str(RECIPES),
        (RECIPES / name).read_text(),
    )


def example_in(name):
    """Returns the commands that are indented in a recipe's header comment."""
    return "\n".join(re.findall(r"^(?:#|--) {5}(.*)", recipe(name), re.M))


def run(stack, command, **more):
    """The exit status of a shell command that the operator runs."""
    env = {
        "PATH": PATH,
        "SOURCE_CONNINFO": stack.conninfo,
        "DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_operator"),
        **more,
    }
    return subprocess.run(
        ["bash", "-c", command], cwd=ROOT, env=stack.environment(**env), timeout=PATIENCE_S
    ).returncode


def succeed(stack, command):
    assert run(stack, command) == 0


def assert_emails_a_new_customer_once(stack, command, **more):
    stack.sql("INSERT INTO subscription (name) VALUES ('Baker')")
    assert run(stack, command, **more) == 0
    written = stack.sql(
        "SELECT FROM draftmill.v_output WHERE starts_with(id, 'renewal-') AND source = ''"
    )
    assert len(written) == len(stack.sql("SELECT FROM subscription"))


@contextlib.contextmanager
def past_renewal(stack, day):
    """The block must write to a customer whose plan renews two days after this one."""
    stack.sql("INSERT INTO subscription (name, renews_on) VALUES ('Past', %s::date + 2)", [day])
    yield
    written = "SELECT today FROM draftmill.job WHERE batch = %s"
    assert stack.sql(written, [f"renewals-{day}"]) == [(day,)]


def test_a_night_without_rows_is_done(stack):
    stack.sql("CREATE SCHEMA quiet; CREATE TABLE quiet.subscription (LIKE subscription)")
    source = f"{stack.conninfo} options=-csearch_path=quiet"
    assert run(stack, f"{NIGHTLY} --batch quiet", SOURCE_CONNINFO=source) == 0


@runs(
    GUIDE,
    "Before you begin",
    "The first night",
    "The next nights",
    "Get the current outputs",
    "Submit on a schedule",
)
def test_nightly_runs_keep_a_table_current(page, own_stack):
    manual = pathlib.Path(ROOT, GUIDE).read_text()
    assert pathlib.Path(ROOT, "config/examples/listing.yaml").read_text() in manual

    def run_and_settle(command):
        printed = shell(command)
        wait_settled(own_stack)
        return printed

    with Shell(own_stack) as shell:
        (shell.folder / ".draftmill").mkdir()
        shell.write(".draftmill/environment", f"DRAFTMILL_DATABASE_CONNINFO='{own_stack.conninfo}'")
        shell("unset DRAFTMILL_DATABASE_CONNINFO")
        set_undo_seconds(own_stack, 0)
        own_stack.start_worker()
        page.follow(run_and_settle, "--dir listings")
        assert "wool" in shell.read("listings/B-2.json")

        for material in "linen", "wool":
            own_stack.sql("UPDATE product SET material = %s WHERE sku = 'B-2'", [material])
            night = f"nightly listing $example/products.sql --batch {material} --complete"
            assert "4 rows: 1 changed, 3 already released" in run_and_settle(night)
            assert "4 rows: 4 already released" in shell(night)
            assert "Listings updated: 1" in shell("write-back")
        shell("draftmill withdraw B-2")
        assert "Listings updated: 1" in shell("write-back")

        own_stack.sql("INSERT INTO product VALUES ('E-5', 'Stool', 'pine', 40)")
        page.run(shell, "PATH=", INSTALLED | {"/usr/local/bin": "$PWD/build"})
        paths = {"/etc/draftmill/operator": "/dev/null", "/etc/draftmill": "$example"}
        page.run(shell.cron, replace=paths)
    assert own_stack.sql("SELECT sku FROM product WHERE title IS NULL") == [("B-2",)]
    stool = "SELECT cardinality(bullets), category, listed_price FROM product WHERE sku = 'E-5'"
    assert own_stack.sql(stool) == [(3, "Lighting", 40)]
    assert len(own_stack.model.ledger()) == 2 * (3 + 2 + 2 + 1)


def test_by_hand(stack, tmp_path):
    config = own_config(tmp_path)
    replace_in(pathlib.Path(config).parent / "profiles/customer-email.yaml", "\nmode:", CAMPAIGN)
    stack.sql(
        "CREATE SCHEMA mine; CREATE TABLE mine.subscription (LIKE subscription INCLUDING ALL)"
    )
    stack.sql("INSERT INTO mine.subscription (name) VALUES ('Baker'), ('Sato')")
    own = {"DRAFTMILL_CONFIG": config, "PGOPTIONS": "-csearch_path=mine"}
    command = f"{NIGHTLY} --budget 50 --complete --hold --batch by-hand"
    assert run(stack, command, **own) == 0

    def n_held():
        return stack.sql("SELECT draftmill.count_held_outputs('by-hand')")[0][0]

    # psql has printed the header and one row when this query fails.
    broken = tmp_path / "broken.sql"
    broken.write_text("select 'renewal-0' as id; select 1 / 0;")
    assert run(stack, command.replace(f"{RECIPES}/renewals.sql", str(broken)), **own) == 78
    assert n_held() == 2
    stack.sql("DELETE FROM mine.subscription WHERE name = 'Sato'")
    assert run(stack, command, **own) == 0 and n_held() == 1


def test_cron(stack):
    text = recipe("crontab")
    command = re.search(r"^30 2 \* \* \* mailer ([^%\n]*)$", text, re.M)[1]  # cron cuts at %
    query = re.search(r"^QUERY=(.*)", text, re.M)[1]
    assert_emails_a_new_customer_once(stack, command, QUERY=query, LOGIN="/dev/null")


def test_systemd(stack, tmp_path):
    units = [tmp_path / f"draftmill-nightly.{kind}" for kind in ("service", "timer")]
    for unit in units:
        unit.write_text(recipe(unit.name))
    done = subprocess.run(["systemd-analyze", "verify", *units], capture_output=True, text=True)
    assert (done.returncode, done.stderr) == (0, "")
    command = re.search(r"^ExecStart=(.*\\\n.*)", units[0].read_text(), re.M)[1]
    assert_emails_a_new_customer_once(stack, command)


def test_the_command_of_kubernetes(stack):
    pod = yaml.safe_load(recipe("cronjob.yaml"))["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    (container,) = pod["containers"]
    command = shlex.join(container["command"] + container["args"])
    assert_emails_a_new_customer_once(stack, command, JOB_NAME="by-hand-20261201")
    with past_renewal(stack, "2026-11-10"):
        assert run(stack, command, JOB_NAME="draftmill-renewals-29904630") == 0


def test_the_task_of_airflow(stack, tmp_path):
    (tmp_path / "airflow/sdk").mkdir(parents=True)
    (tmp_path / "airflow/sdk/__init__.py").write_text(AIRFLOW)
    (tmp_path / "airflow/sdk/exceptions.py").write_text("AirflowFailException = SystemExit")
    (tmp_path / "dag.py").write_text(recipe("airflow_dag.py"))
    command = f"{sys.executable} {tmp_path}/dag.py"
    assert_emails_a_new_customer_once(stack, command)
    with past_renewal(stack, "2026-11-11"):
        assert run(stack, f"{command} 2026-11-11T02:30:00+00:00") == 0


@pytest.mark.parametrize(
    "zone, today, day",
    [
        ("Europe/Helsinki", "2026-03-29T23:30:00Z", "2026-03-30"),
        ("America/New_York", "2026-01-04T00:30:00+00:00", "2026-01-03"),
        ("America/Santiago", "2026-09-06", "2026-09-06"),  # which has no midnight
        ("UTC", "2026-02-01T02:30:00+09:00", "2026-01-31"),
    ],
)
def test_the_batch_is_named_by_the_day_in_the_time_zone(stack, zone, today, day):
    with past_renewal(stack, day):
        assert run(stack, f"{NIGHTLY} --today {today}", DRAFTMILL_TIME_ZONE=zone) == 0


@pytest.mark.parametrize("zone", ["Pacific/Pago_Pago", "Pacific/Kiritimati"])
def test_without_a_day_the_name_is_that_of_now_in_the_time_zone(stack, tmp_path, zone):
    """At any time, one of the two zones has another day than UTC."""
    config = own_config(tmp_path)
    replace_in(pathlib.Path(config), "time_zone: UTC", f"time_zone: {zone}")
    spy = 'draftmill() { if [ $1 = submit ]; then echo "$@"; else command draftmill "$@"; fi; }'
    for option in f"--time_zone {zone}", f"--config={config}":
        days = [datetime.datetime.now(zoneinfo.ZoneInfo(zone)).date()]
        succeed(stack, f"{spy}; export -f draftmill; {NIGHTLY} {option} >{tmp_path}/words")
        days.append(datetime.datetime.now(zoneinfo.ZoneInfo(zone)).date())
        words = (tmp_path / "words").read_text().split()
        assert words[words.index("--batch") + 1] in [f"renewals-{day}" for day in days]
        assert "--today" not in words


def test_the_exit_status_says_whether_to_run_again(stack):
    assert run(stack, NIGHTLY, SOURCE_CONNINFO="host=/nowhere") == 75
    assert run(stack, NIGHTLY, DRAFTMILL_DATABASE_CONNINFO="host=/nowhere") == 75
    assert run(stack, "nightly customer-email <(echo 'select from nowhere')") == 78
    assert run(stack, NIGHTLY, DRAFTMILL_TIME_ZONE="Mars/Olympus") == 78
    assert run(stack, f"nightly mistyped {RECIPES}/renewals.sql") == 64
    stack.sql("INSERT INTO subscription (name) VALUES (NULL)")
    assert run(stack, NIGHTLY) == 65
    stack.sql("UPDATE subscription SET name = 'Sato' WHERE name IS NULL")
    assert run(stack, f"{NIGHTLY} --batch poor --budget 0.0001") == 3
    assert run(stack, f"{NIGHTLY} --batch poor --budget 5") == 0


def test_dead_letters_are_sent_again_once(stack):
    binary = job("dead-2", profile="renewal")
    del binary["id"]
    send(stack, job("dead-1", profile="renewal"))
    send(
        stack,
        binary,
        headers=[
            ("ce_specversion", "1.0"),
            ("ce_id", "dead-2"),
            ("ce_source", "crm"),
            ("ce_type", "job"),
        ],
    )
    wait_until(lambda: len(stack.sql("SELECT FROM draftmill.dead_letter")) == 2)
    command = example_in("dead-letters.sql")
    succeed(stack, f"set -o pipefail; {command} && {command}")
    assert stack.sql(
        "SELECT source, id FROM draftmill.v_output WHERE batch = 'retry' "
        "AND text IS NOT NULL ORDER BY id"
    ) == [("", "dead-1"), ("crm", "dead-2")]


def test_an_export_that_is_killed_at_any_step_has_each_text_once(stack, tmp_path):
    command, sent = f"export-outputs mailer {tmp_path}", []

    def send_and_remove_the_files():
        for path in tmp_path.glob("outputs-*.csv"):
            with open(path, encoding="utf-8-sig", newline="") as file:
                sent.extend(row["id"] for row in csv.DictReader(file))
            path.unlink()

    for step, deadly in enumerate(
        [
            "draftmill() { echo id; echo half; kill -9 $$; }; export -f draftmill",
            "mv() { kill -9 $$; }; export -f mv",
        ]
    ):
        send(stack, job(f"export-{step}"))
        wait_ended(stack, f"export-{step}")
        assert run(stack, f"{deadly}; exec {command}") == -9
        send_and_remove_the_files()
        assert run(stack, command, DRAFTMILL_DATABASE_CONNINFO="host=/nowhere") == 69
        assert run(stack, command) == 0
        send_and_remove_the_files()
    ready = stack.sql("SELECT id FROM draftmill.v_output WHERE text IS NOT NULL")
    assert sorted(sent) == sorted(id for id, in ready)


def test_an_export_can_skip_the_earlier_outputs(stack, tmp_path):
    commands = example_in("export-outputs").replace("mailer", "latecomer")
    skip, export = commands.replace("~", str(tmp_path)).split("\n", 1)
    succeed(stack, skip)
    send(stack, job("later"))
    wait_ended(stack, "later")
    succeed(stack, export)
    (path,) = tmp_path.glob("outputs/outputs-*.csv")
    with open(path, encoding="utf-8-sig", newline="") as file:
        assert [row["id"] for row in csv.DictReader(file)] == ["later"]
