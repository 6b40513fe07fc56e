"""The commands of config/manual/batches.md, and those that start the web UI."""
import re
import zipfile

import pytest
from golden import golden
from jobs import wait_ended
from manuals import runs
from patience import avoid_midnight
from reviews import pass_spot_check, wait_settled
from stack import replace_in, wait_until

MANUAL = "config/manual/batches.md"
TASK = "Confirm the change of plan."


@pytest.fixture(scope="module", autouse=True)
def worker(stack, shell):
    avoid_midnight()
    return stack.start_worker()


def write_emails(shell, *ids):
    """Writes emails.csv. A row whose ID begins with "review" is escalated."""
    shell.write(
        "emails.csv",
        "id,task,customer,plan,stakes\n"
        + "".join(
            f"{id},{TASK},Baker,Team,{'high' if id.startswith('review') else 'normal'}\n"
            for id in ids
        ),
    )


def exported(text):
    return set(re.findall(r"^\ufeff?(\w+-\d+),", text, re.M))


def change_the_profile(shell, old_score, new_score):
    replace_in(
        shell.folder / "config/profiles/customer-email.yaml",
        f"pass_score: {old_score}",
        f"pass_score: {new_score}",
    )


def n_revisions(stack, id):
    return len(stack.sql("SELECT FROM draftmill.job WHERE id = %s", [id]))


@runs(MANUAL, "Running batches")
def test_a_typical_batch(page, shell):
    write_emails(shell, "order-1042", "order-1043", "review-1")
    page.run(shell)
    assert exported(shell.read("may.csv")) == {"order-1042", "order-1043"}


@runs(MANUAL, "Costs and budgets", "Half price with the batch API")
def test_an_estimate_and_the_batch_api(page, stack, shell):
    """The rows are duplicates, so none waits for a provider. README.md's test runs such a batch."""
    n_records = len(stack.consume("draftmill.jobs"))
    golden(page.run(shell, "--dry-run"))
    golden(page.run(shell))
    assert len(stack.consume("draftmill.jobs")) == n_records


@runs(MANUAL, "Automatic pausing")
def test_rerun_and_resume(page, stack, shell):
    shell("draftmill batch pause may")
    change_the_profile(shell, 80, 79)
    page.run(shell)
    wait_until(lambda: n_revisions(stack, "review-1") == 2)
    wait_settled(stack)
    assert n_revisions(stack, "order-1042") == 1


@runs(MANUAL, "Hold, inspect and release")
def test_hold_and_release(page, stack, shell):
    write_emails(shell, "jan-1", "jan-2")
    page.run(shell, "submit")
    assert exported(shell("draftmill export --batch jan")) == set()
    page.run(shell, "spot-check")
    pass_spot_check(stack, "jan")
    page.run(shell, "release")
    assert exported(shell("draftmill export --batch jan")) == {"jan-1", "jan-2"}


@runs(MANUAL, "Spot checks")
def test_spot_checks(page, stack, shell):
    page.run(shell, "spot-check")
    pass_spot_check(stack, "may")
    page.run(shell)
    assert stack.sql(
        "SELECT DISTINCT state, n_checked FROM draftmill.v_spot_check WHERE batch = 'may'"
    ) == [("met", 2)]


@runs(MANUAL, "Fix a bad batch")
def test_fix_a_bad_batch(page, stack, shell):
    write_emails(shell, "feb-1")
    shell("draftmill submit --profile customer-email --batch feb --hold --wait emails.csv")
    change_the_profile(shell, 79, 78)
    page.run(shell, replace={"jan": "feb"})  # jan has been released
    wait_until(lambda: n_revisions(stack, "feb-1") == 2)
    wait_settled(stack)


@runs(MANUAL, "Withdraw an output")
def test_withdraw(page, shell):
    page.run(shell)


@runs(MANUAL, "Export outputs")
def test_export_leaves_out_the_withdrawn_output(page, shell):
    page.run(shell, "> may.csv")
    assert exported(shell.read("may.csv")) == {"order-1043"}
    assert exported(page.run(shell, "yesterday")) == set()
    assert exported(page.run(shell, "--since-last")) == {"order-1043", "jan-1", "jan-2"}
    assert exported(page.run(shell)) == {"order-1042", "review-1"}


@runs(MANUAL, "Export files")
def test_export_files_and_convert_them(page, shell):
    page.run(shell)
    first_line = shell.read("reports/order-1043.txt").splitlines()[0]
    assert (
        first_line
        in zipfile.ZipFile(shell.folder / "order-1043.docx").read("word/document.xml").decode()
    )


@runs("config/manual/operations.md", "Serve the web UI")
def test_the_web_ui_for_one_user_and_for_a_team(page, stack, shell):
    ui = page.run(shell.start_ui, "--as ana", {"host=localhost dbname=draftmill": stack.conninfo})
    url = re.search(r"http://[\d.:]+", ui.log())[0]
    assert ">may<" in shell(f"curl -sf {url}/batches")
    assert ui.terminate() == 0

    ui = page.run(
        shell.start_ui,
        replace={
            "/run/draftmill-ui": stack.folder,
            "host=localhost dbname=draftmill": stack.conninfo,
        },
    )
    assert "review-1" in shell(
        f"curl -sfL --unix-socket {stack.folder}/socket -H 'X-Reviewer: ana'"
        " http://ui.example.com/review"
    )
    assert ui.terminate() == 0
