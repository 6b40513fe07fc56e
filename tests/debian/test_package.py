"""The package from `make deb` installs on a fresh Debian system and generates an email there,
with the steps of config/manual/operations.md.

The database, broker and model run on the host, so the fresh system gets only what the package
depends on. `make test-debian` already runs in a temporary system, and sets DISPOSABLE_SYSTEM to
have the package installed right there.
"""

import glob
import json
import os
import pathlib
import platform
import shutil
import subprocess

from jobs import QUICK_GROUP, QUICK_MODEL, job
from manuals import runs
from relay import Relay
from stack import BUILD, ROOT, Stack

RELEASE = platform.freedesktop_os_release()
FRESH_SYSTEM = f"{ROOT}/scripts/support/try-other-debian"
ENTER = (
    []
    if os.environ.get("DISPOSABLE_SYSTEM")
    else [FRESH_SYSTEM, "--release", RELEASE["VERSION_CODENAME"], "--bare"]
)
BEFORE_INSTALL = """
mkdir -p /tmp/clone/build/deb
cd /tmp/clone
cat >build/deb/draftmill_built.deb
echo 'APT { Get::Assume-Yes true; Install-Recommends false; }; quiet 2;' \
    >/etc/apt/apt.conf.d/unattended
apt-get update
"""
AFTER_INSTALL = """
zgrep -q export /usr/share/man/man1/draftmill.1.gz
grep -qx 'ExecStart=/usr/bin/draftmill worker' /usr/lib/systemd/system/draftmill.service
grep -qx 'ExecStart=/usr/bin/draftmill send' /usr/lib/systemd/system/draftmill-send.service
grep -q langdetect /usr/share/doc/draftmill/copyright
zgrep -q '^## Compatibility' /usr/share/doc/draftmill/changelog.gz
test -e /usr/share/draftmill/config/manual/../../CHANGELOG.md
test -e /usr/share/zoneinfo/Europe/Berlin
test "$(stat -c %a /etc/draftmill/environment)" = 600
test "$(stat -c %a /etc/draftmill/sender)" = 600

useradd --create-home mailer
draftmill() { runuser -u mailer -- draftmill "$@"; }
draftmill check config --offline | grep '^/etc/draftmill/draftmill.yaml: 0 problems'
echo "$CSV" >/tmp/invoices.csv
install -d -o mailer /home/mailer/reminders
cd /home/mailer/reminders
draftmill init reminders --from /tmp/invoices.csv --task Hello --id id --to email \
    --columns customer --language language
draftmill try /tmp/invoices.csv | grep '^[0-3] of 3 passed '
test ! -e /home/mailer/.config/draftmill

# The first attempt prints the command that installs what is missing.
timeout 5 runuser -u mailer -- draftmill local 2>&1 | sed -n 's/^ *sudo //p' | sh >/dev/null
setpriv --reuid mailer --regid mailer --clear-groups env HOME=/home/mailer \
    draftmill local >/tmp/local.log &
until grep Ctrl-C /tmp/local.log; do kill -0 $!; sleep 1; done
draftmill submit --batch local --wait /tmp/invoices.csv
draftmill verify
kill $! && wait $!
cd /tmp/clone
unset -f draftmill
"""
AS_OPERATOR = """
echo "$JOB" | draftmill submit --profile customer-letter -
(set -a; . /etc/draftmill/environment; runuser -u mailer -- draftmill worker --drain)
draftmill export | grep '^packaged,.*Baker'
(set -a; . /etc/draftmill/sender; runuser -u mailer -- timeout --preserve-status 5 draftmill send) \
    >/tmp/send.log 2>&1
grep sender_started /tmp/send.log

cd /tmp/clone
echo '# mine' >>/etc/draftmill/draftmill.yaml
dpkg --install build/deb/*.deb
grep -qx '# mine' /etc/draftmill/draftmill.yaml
rm /etc/draftmill/profiles/reminders.yaml
dpkg --purge draftmill
test ! -e /etc/draftmill
"""


def test_the_package_has_no_search_path_of_the_compiler(tmp_path):
    root = shutil.copytree(f"{BUILD}/package/root", tmp_path / "root")
    shutil.rmtree(root / "DEBIAN")
    subprocess.run(["gunzip", root / "usr/share/man/man1/draftmill.1.gz"], check=True)
    link = ["cc", "-xc", "-", "-Wl,-rpath,/opt/gcc/lib", "-o", root / "usr/bin/draftmill"]
    subprocess.run(link, input=b"int main() {}", check=True)

    subprocess.run([f"{ROOT}/config/deploy/debian/pack", root, "1.0", tmp_path], check=True)

    for program in "usr/bin/draftmill", "usr/lib/draftmill/model_sim":
        assert b"PATH)" not in subprocess.check_output(["readelf", "--dynamic", root / program])
    subprocess.run(["md5sum", "--check", "--quiet", "DEBIAN/md5sums"], cwd=root, check=True)


@runs(
    "config/manual/operations.md",
    "Run as a service",
    "(set -a; . /etc/draftmill/environment",
    "Run a sender",
)
def test_the_package_installs_and_runs(page):
    (path,) = glob.glob(f"{BUILD}/deb/draftmill_*+deb{RELEASE['VERSION_ID']}_*.deb")
    with Stack() as stack, Relay() as relay, open(path, "rb") as package:
        stack.start_pg()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)

        script = [BEFORE_INSTALL]
        page.run(script.append, "apt install", {"make deb && ": ""})
        script.append(AFTER_INSTALL)
        page.run(
            script.append,
            replace={
                "PROJECT": "/home/mailer/reminders",
                "host:9092": stack.brokers,
                "PGPASSWORD=...": "PGPASSWORD=secret",
                ":PASSWORD": ":secret",
                "OPENAI_API_KEY=...": "OPENAI_API_KEY=test-key",
                "systemctl": ": systemctl",
                "psql -c": "psql < <(yes secret) -c",  # It reads ahead, so each has its own input.
            },
        )
        script.append(AS_OPERATOR)

        env = {
            name: stack.settings[name]
            for name in (
                "DRAFTMILL_PROVIDERS_OPENAI_BASE_URL",
                "DRAFTMILL_METRICS_LISTEN",
                "OPENAI_API_KEY",
            )
        }
        env |= {
            **QUICK_GROUP,
            "DRAFTMILL_SMTP_URL": relay.url,
            "DEBIAN_FRONTEND": "noninteractive",
            "JOB": json.dumps(job("packaged")),
            "PGHOST": "127.0.0.1",
            "PGPORT": stack.sql("SHOW port")[0][0],
            "CSV": pathlib.Path(ROOT, "tests/data/exports/psql.csv").read_text(),
        }
        assignments = [f"{name}={value}" for name, value in env.items()]
        # Without a controlling terminal, psql reads passwords from standard input.
        subprocess.run(
            [*ENTER, "env", *assignments, "setsid", "--wait", "bash", "-exc", "\n".join(script)],
            stdin=package,
            check=True,
        )
        assert stack.sql(
            "SELECT count(rolpassword) FROM pg_authid WHERE rolname LIKE 'draftmill%'"
        ) == [(4,)]
