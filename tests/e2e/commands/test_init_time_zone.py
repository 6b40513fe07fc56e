"""`init` gives a new project the time zone in which `today` begins."""

import datetime
import os
import pathlib
import subprocess
import zoneinfo

import dialogue
import pytest
import yaml
from golden import golden, lines_with
from stack import COMMAND, PATIENCE_S

PROGRAM = os.path.abspath(COMMAND)
INIT = "init new --from=rows.csv --task=Hi --id=1 --to=none --columns=2 --language=en".split()
WEST, TOKYO = "America/Los_Angeles", "Asia/Tokyo"
DATE = "No,Due\nA,2027-03-04\n"
INSTANT = "No,Due\nA,2027-03-04T14:30:00Z\n"
LOCAL_TIME = "No,Due\nA,2027-03-04 14:30\n"


@pytest.fixture(autouse=True)
def empty_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def run(*words, status=0, **env):
    done = subprocess.run(
        [PROGRAM, *words], env=env, input="", text=True, capture_output=True, timeout=PATIENCE_S
    )
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout + done.stderr


def init(rows, *options, **more):
    pathlib.Path("rows.csv").write_text(rows)
    return run(*INIT, *options, **more)


def assert_zone(zone, output):
    assert yaml.safe_load(pathlib.Path("draftmill.yaml").read_text())["time_zone"] == zone
    assert f"time_zone is {zone}." in output and "Warning" not in output, output


@pytest.mark.parametrize(
    "rows, options, zone",
    [
        (DATE, f"--zone={WEST}", WEST),
        (DATE, "--zone=UTC", "UTC"),
        (INSTANT, f"--zone={WEST}", WEST),
        (LOCAL_TIME, f"--zone={WEST}", WEST),
        (DATE, "", TOKYO),
        (DATE, f"--input-zone={WEST}", TOKYO),
        (f"No,Due,Zone\nA,2027-03-04T14:30:00Z,{WEST}\n", "", TOKYO),
        (f"No,Due,Zone\nA,2027-03-04,{WEST}\n", "--zone=Zone", TOKYO),
    ],
)
def test_the_zone_is_the_readers_or_else_the_machines(rows, options, zone):
    assert_zone(zone, init(rows, *options.split(), TZ=TOKYO))


@pytest.mark.parametrize(
    "rows, answers, zone",
    [
        (INSTANT, ["", WEST, ""], WEST),
        (LOCAL_TIME, ["", WEST, ""], TOKYO),
        # Without the local time, the reused answer would seem to be about the readers.
        (
            "No,Due,Seen\nA,2027-03-04 14:30,2027-03-04T14:30:00Z\n",
            ["", WEST, "2 string", ""],
            TOKYO,
        ),
    ],
)
def test_an_answer_about_the_files_times_does_not_count(rows, answers, zone):
    pathlib.Path("rows.csv").write_text(rows)
    options = "--kind=emails --once-per=ever --require=none --keep=all --signature=none".split()
    options.append(f"--columns=2-{rows.split()[0].count(',') + 1}")
    command = [PROGRAM, *(word for word in INIT if word != "--columns=2"), *options]
    status, screen = dialogue.converse(command, answers, env={"TZ": TOKYO, "PATH": os.defpath})
    assert status == 0, screen
    assert_zone(zone, screen)


@pytest.mark.parametrize(
    "tz, zone",
    [
        (f":{TOKYO}", TOKYO),
        (f"/usr/share/zoneinfo/{TOKYO}", TOKYO),
        (":{link}", TOKYO),
        *((tz, "UTC") for tz in ("UTC", "Etc/UTC", "", "EST5", "JST-9", "Mars/Olympus", "/etc")),
    ],
)
def test_the_forms_of_tz(tmp_path, tz, zone):
    (tmp_path / "localtime").symlink_to(f"/usr/share/zoneinfo/{TOKYO}")
    assert_zone(zone, init(DATE, TZ=tz.format(link=tmp_path / "localtime")))


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can mount")
def test_without_tz_the_zone_is_that_of_etc_localtime():
    pathlib.Path("rows.csv").write_text(DATE)
    script = f'mount -t tmpfs etc /etc && ln -s /usr/share/zoneinfo/{TOKYO} /etc/localtime && "$@"'
    command = ["unshare", "--mount", "sh", "-c", script, "sh", PROGRAM, *INIT]
    env = {"PATH": os.environ["PATH"], "HOME": os.getcwd()}
    assert_zone(TOKYO, subprocess.check_output(command, env=env, input="", text=True))


def test_existing_settings_keep_their_zone():
    init(DATE, TZ=TOKYO)
    settings = pathlib.Path("draftmill.yaml").read_text()
    outputs = []
    for options in [f"--zone={WEST}"], [f"--zone={TOKYO}"], []:
        os.remove("profiles/new.yaml")
        outputs.append(init(DATE, *options, TZ="UTC"))
    assert pathlib.Path("draftmill.yaml").read_text() == settings
    assert ["time_zone" in output for output in outputs] == [True, False, False]
    golden(lines_with(outputs[0], "time_zone"))


def test_the_setting_as_an_option_comes_before_the_machine():
    assert_zone(WEST, init(DATE, f"--time_zone={WEST}", TZ=TOKYO))


def test_a_variable_that_overrides_the_new_setting_is_pointed_out():
    golden(lines_with(init(DATE, f"--zone={TOKYO}", DRAFTMILL_TIME_ZONE=WEST), "time_zone"))


@pytest.mark.parametrize("zone", ["Nonsense/Zone", "EST", "Due"])
def test_an_unknown_zone_is_an_error_even_if_no_column_needs_one(zone):
    assert "--zone: " in init(DATE, f"--zone={zone}", status=64)
    assert os.listdir() == ["rows.csv"]


def zone_on_another_day():
    """Returns a zone whose date differs from UTC's, and will for an hour, and that date."""
    now = datetime.datetime.now(datetime.timezone.utc)
    zone = "Etc/GMT+12" if now.hour < 11 else "Etc/GMT-14"
    return zone, now.astimezone(zoneinfo.ZoneInfo(zone)).date()


@pytest.mark.parametrize("days, has_hint", [(0, False), (1, True)])
def test_an_invoice_that_is_due_today_is_neither_future_nor_overdue(days, has_hint):
    zone, today = zone_on_another_day()
    yesterday, last = today - datetime.timedelta(1), today + datetime.timedelta(days)
    output = init(f"No,Due\nA,{yesterday}\nB,{today}\nC,{last}\n", f"--zone={zone}", TZ="UTC")
    assert ("future dates" in output) == has_hint

    profile = pathlib.Path("profiles/new.yaml")
    overdue = "\ninput:\n  filter: [{column: Due, at_most: today - 1}]\n"
    profile.write_text(profile.read_text().replace("\ninput:\n", overdue))
    output = run("try", "--dry-run", "rows.csv", TZ="UTC")
    assert (
        "1 valid job" in output and f"You write on {today:%B} {today.day}, {today.year}" in output
    )
