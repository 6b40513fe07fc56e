"""The package from `make deb` installs on a fresh Debian system and generates an email there.

The database, broker and model run on the host, so the fresh system gets only what the package
depends on. `make test-debian` already runs in a temporary system, and sets DISPOSABLE_SYSTEM to
have the package installed right there.
"""
import glob
import json
import os
import pathlib
import platform
import subprocess

from jobs import QUICK_GROUP, QUICK_MODEL, job
from stack import BUILD, ROOT, Stack

RELEASE = platform.freedesktop_os_release()
ENTER = ([] if os.environ.get("DISPOSABLE_SYSTEM") else
         [f"{ROOT}/scripts/support/try-other-debian", "--release", RELEASE["VERSION_CODENAME"]])
SCRIPT = """
cd /
cat >/tmp/draftmill.deb
apt-get -qq update
apt-get -qq install --no-install-recommends /tmp/draftmill.deb >/dev/null
zgrep -q export /usr/share/man/man1/draftmill.1.gz
grep -qx 'ExecStart=/usr/bin/draftmill worker' /usr/lib/systemd/system/draftmill.service
grep -q langdetect /usr/share/doc/draftmill/copyright
zgrep -q '^## Compatibility' /usr/share/doc/draftmill/changelog.gz
test -e /usr/share/zoneinfo/Europe/Berlin
test "$(stat -c %a /etc/draftmill/environment)" = 600

useradd --create-home mailer
draftmill() { runuser -u mailer -- draftmill "$@"; }
draftmill migrate --database.conninfo "$SUPERUSER"
draftmill check config --offline | grep '^/etc/draftmill/draftmill.yaml: 0 problems'
draftmill profile test customer-email
echo "$CSV" >/tmp/invoices.csv
draftmill init reminders --from /tmp/invoices.csv
test -f /home/mailer/.config/draftmill/profiles/reminders.yaml
draftmill try --profile reminders --first 5 /tmp/invoices.csv | grep '^3 tried: .* 0 invalid'
echo "$JOB" | draftmill submit --profile customer-letter -
draftmill worker --drain
draftmill export | grep '^packaged,.*Baker'

echo '# mine' >>/etc/draftmill/draftmill.yaml
dpkg --install /tmp/draftmill.deb
grep -qx '# mine' /etc/draftmill/draftmill.yaml
dpkg --purge draftmill
test ! -e /etc/draftmill
"""


def test_the_package_installs_and_runs():
    (path,) = glob.glob(f"{BUILD}/deb/draftmill_*+deb{RELEASE['VERSION_ID']}_*.deb")
    with Stack() as stack, open(path, "rb") as package:
        stack.start_pg()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        del stack.settings["DRAFTMILL_WORKER_STATE_DIR"]
        stack.settings["DRAFTMILL_DATABASE_CONNINFO"] += " host=127.0.0.1"
        env = {**stack.settings, **QUICK_GROUP, "DEBIAN_FRONTEND": "noninteractive",
               "SUPERUSER": f"{stack.conninfo} host=127.0.0.1", "JOB": json.dumps(job("packaged")),
               "CSV": pathlib.Path(ROOT, "tests/data/exports/psql.csv").read_text()}
        assignments = [f"{name}={value}" for name, value in env.items()]
        subprocess.run([*ENTER, "env", *assignments, "bash", "-exc", SCRIPT],
                       stdin=package, check=True)
