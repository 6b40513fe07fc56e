"""The commands of the guide to batches, and those that start the web UI."""

import re
import zipfile

import pytest
from golden import golden
from jobs import ends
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


def submit(shell, batch, *ids, options=""):
    write_emails(shell, *ids)
    shell(f"draftmill submit --profile customer-email --batch {batch} {options} --wait emails.csv")


def exported(text):
    return set(re.findall(r"^\ufeff?(\w+-\d+),", text, re.M))


def change_the_profile(shell):
    path = shell.folder / "config/profiles/customer-email.yaml"
    score = int(re.search(r"pass_score: (\d+)", path.read_text())[1])
    replace_in(path, f"pass_score: {score}", f"pass_score: {score - 1}")


def n_revisions(stack, id):
    return len(stack.sql("SELECT FROM draftmill.job WHERE id = %s", [id]))


@runs(MANUAL, "PATH=", "Estimate the cost", "Submit the file", "Hold, inspect and release")
def test_a_typical_batch(page, stack, shell):
    as_if_simulated = {"--dry-run": "--dry-run --models.drafting.batch_api=false"}
    page.follow(shell, "--wait", as_if_simulated)
    assert re.search(r"on hold +72 +72 +12.5% .* \$20.00 +may", page.run(shell, "draftmill batch"))
    assert re.search(r"Needs review +9\n", page.run(shell, "report"))
    shown = page.run(shell, "show")
    assert "reminder-4105: on hold" in shown and "Draft 2, refined from draft 1" in shown
    assert shell("draftmill export --batch may --json 2>/dev/null") == ""
    page.follow(shell)
    outcomes = {id: outcome for id, (outcome, _) in ends(stack, "reminder-").items()}
    assert len(outcomes) == 72 and outcomes["reminder-4105"] == "passed"
    assert exported(shell("draftmill export --batch may")) == {
        id for id, outcome in outcomes.items() if outcome == "passed"
    }


def test_an_estimate_and_the_batch_api(stack, shell):
    """The rows are duplicates, so none waits for a provider.

    providers/test_batch_api.py runs such jobs."""
    submit(shell, "june", "june-1", "june-2", "review-2", options="--budget 120")
    n_records = len(stack.consume("draftmill.jobs"))
    again = "draftmill submit --profile customer-email --batch june --budget 120"
    for option in "--dry-run", "--batch-api":
        golden(shell(f"{again} {option} emails.csv"))
    assert len(stack.consume("draftmill.jobs")) == n_records


@runs(MANUAL, "Automatic pausing")
def test_rerun_and_resume(page, stack, shell):
    submit(shell, "july", "july-1", "review-3")
    shell("draftmill batch pause july")
    change_the_profile(shell)
    page.run(shell, replace={"may": "july"})
    wait_until(lambda: n_revisions(stack, "review-3") == 2)
    wait_settled(stack)
    assert n_revisions(stack, "july-1") == 1


@runs(MANUAL, "Spot checks")
def test_spot_checks(page, stack, shell):
    submit(shell, "aug", "aug-1", "aug-2", "review-4")
    page.run(shell, replace={"may": "aug"})
    pass_spot_check(stack, "aug")
    shell("draftmill batch spot-check aug --target 2")
    assert stack.sql(
        "SELECT DISTINCT state, n_checked FROM draftmill.v_spot_check WHERE batch = 'aug'"
    ) == [("met", 2)]


@runs(MANUAL, "Withdraw an output")
def test_withdraw(page, shell):
    submit(shell, "mar", "mar-1", "mar-2")
    page.run(shell, replace={"reminder-4105": "mar-1"})
    assert exported(shell("draftmill export --batch mar")) == {"mar-2"}


@runs(MANUAL, "Export outputs")
def test_export_leaves_out_the_withdrawn_output(page, shell):
    submit(shell, "sep", "sep-1", "sep-2", "review-5")
    submit(shell, "oct", "oct-1")
    released = exported(shell("draftmill export"))
    assert released >= {"sep-1", "sep-2", "oct-1"}
    shell("draftmill withdraw sep-1")
    page.run(shell, "> may.csv", {"may": "sep"})
    assert exported(shell.read("sep.csv")) == {"sep-2"}
    assert exported(page.run(shell, "--missing", {"may": "sep"})) == {"sep-1", "review-5"}
    assert exported(page.run(shell, "yesterday")) == set()
    assert exported(page.run(shell, "--since-last")) == released - {"sep-1"}


@runs(MANUAL, "Export files")
def test_export_files_and_convert_them(page, shell):
    submit(shell, "nov", "nov-1")
    page.run(shell, replace={"may": "nov", "reminder-4105": "nov-1"})
    first_line = shell.read("reports/nov-1.txt").splitlines()[0]
    document = zipfile.ZipFile(shell.folder / "nov-1.docx").read("word/document.xml").decode()
    assert first_line in document


@runs("config/manual/operations.md", "Serve the web UI")
def test_the_web_ui_for_one_user_and_for_a_team(page, stack, shell):
    submit(shell, "dec", "review-6")
    ui = page.run(shell.start_ui, "--as ana", {"host=localhost dbname=draftmill": stack.conninfo})
    url = re.search(r"http://[\d.:]+", ui.log())[0]
    assert ">dec<" in shell(f"curl -sf {url}/batches")
    assert ui.terminate() == 0

    ui = page.run(
        shell.start_ui,
        replace={
            "/run/draftmill-ui": stack.folder,
            "host=localhost dbname=draftmill": stack.conninfo,
        },
    )
    next_review = shell(
        f"curl -sfL --unix-socket {stack.folder}/socket -H 'X-Reviewer: ana'"
        " http://ui.example.com/review"
    )
    assert any(id in next_review for (id,) in stack.sql("SELECT id FROM draftmill.v_review"))
    assert ui.terminate() == 0
