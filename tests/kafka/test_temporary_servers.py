"""The commands of config/operations.md that start PostgreSQL and Kafka for development."""
import glob
import os
import subprocess

from manuals import runs
from stack import DRAFTMILL, ROOT, Stack


@runs("config/operations.md", "Temporary servers for development")
def test_a_worker_can_use_the_temporary_servers(page):
    script = []
    page.run(script.append, replace={"build/draftmill": DRAFTMILL})
    script += [f"{DRAFTMILL} topics --create", f"{DRAFTMILL} worker --drain"]
    with Stack() as stack:
        try:
            subprocess.run(["bash", "-exc", "\n".join(script)], cwd=ROOT, check=True,
                           env=stack.environment(TMPDIR=stack.folder))
        finally:
            for folder in glob.glob(f"{stack.folder}/tmp.*"):
                server = "kafka" if os.path.exists(f"{folder}/pid") else "pg"
                subprocess.run([f"{ROOT}/scripts/services/{server}-down", folder, "immediate"])
