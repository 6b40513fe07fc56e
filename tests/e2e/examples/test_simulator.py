"""What `local --simulate` makes of a user's own jobs, and of the shipped samples."""

import json
import pathlib
import shutil

import pytest
from jobs import QUICK_MODEL
from stack import ROOT, Stack

LABEL = "This is a simulated text."
CONFIG = pathlib.Path(ROOT, "config")
PROFILE = """\
task: Describe the product for our online shop.
models: {generator: drafting, critic: critiquing}
checks: [{type: grounding}]
limits: {max_refinements: 2, max_cost_usd: 0.30}
"""
LAMP = {"product": "Desk lamp", "material": "oak", "price": "$49"}
INVOICE = json.loads((CONFIG / "profiles/payment-reminder/jobs.jsonl").read_text().splitlines()[0])
EDITED_SAMPLE = "Pay us $39.00. If you already have, please disregard this email."
CUSTOMERS = (
    "id,Name,Email,City,Q3 Revenue,Address 2,Signup Date,Seats,Website,Note\n"
    "1,Jürgen Weiß,j@example.com,Düsseldorf,1234.50,Königsallee 12,2026-11-16,12,"
    'https://example.com/a_b,"Called twice.\nWants: a refund by 3 March."\n'
    "2,María Núñez,m@example.com,San Sebastián de los Reyes,99,Calle de la Paz 3,2026-02-01,1,"
    "https://example.org,\n"
)


class Project:
    """A copy of config/, whose models are the simulator as users get it."""

    def __init__(self, stack):
        self.stack, self.path = stack, pathlib.Path(stack.folder, "config")
        shutil.copytree(CONFIG, self.path, symlinks=True)
        model = stack.start_model(key="", testing=0, **QUICK_MODEL)
        self.env = {
            "DRAFTMILL_CONFIG": f"{self.path}/draftmill.yaml",
            "DRAFTMILL_SIMULATOR": f"{model.url}/v1",
        }

    def write(self, name, text):
        (self.path / name).write_text(text)
        return str(self.path / name)

    def try_file(self, profile, path):
        out = self.path / "out.jsonl"
        words = ["try", "--profile", profile, "--first", "100", "--out", str(out), str(path)]
        done = self.stack.draftmill(*words, env=self.env, check=False)
        assert done.returncode in (0, 1), done.stderr
        self.printed = done.stdout
        return [json.loads(line) for line in out.read_text().splitlines()]

    def try_jobs(self, profile, *jobs):
        lines = (json.dumps({**one, "id": f"job-{n}"}) + "\n" for n, one in enumerate(jobs))
        results = self.try_file(profile, self.write("jobs.jsonl", "".join(lines)))
        assert len(results) == len(jobs)
        return results


@pytest.fixture(scope="module")
def project():
    with Stack() as stack:
        project = Project(stack)
        project.write("profiles/description.yaml", PROFILE)
        yield project


def test_any_job_gets_a_labeled_list_of_its_values(project):
    cases = [
        ({"variables": {"product": "Chair", "price": 49.9}}, ["product: Chair", "price: 49.9"]),
        ({"variables": {**LAMP, "color": "red"}}, ["price: $49", "color: red"]),
        ({"task": "Write a haiku.", "variables": {"sizes": [3, 4]}}, ["sizes: 3", "sizes: 4"]),
        ({"task": "Announce the picnic."}, []),
        # These names mean something to the scenarios.
        ({"variables": {"customer": "Ito", "plan": "Team"}}, ["customer: Ito", "plan: Team"]),
        ({"task": "Say thanks.", "variables": {"invoice_no": "A-7"}}, ["invoice no: A-7"]),
        ({"variables": {"scenario": "refused", "note": "passed away"}}, ["scenario: refused"]),
        # `grounding` trusts no link in an undeclared variable, so a repair leaves it out.
        (
            {"variables": {"url": "https://example.com/lamp", "q1_size": "S"}},
            ["url: left out, because it fails a check", "q one size: S"],
        ),
    ]
    for result, (_, lines) in zip(
        project.try_jobs("description", *(job for job, _ in cases)), cases
    ):
        assert result["outcome"] == "passed" and result["text"].startswith(LABEL), result
        assert set(lines) <= set(result["text"].splitlines())


@pytest.mark.parametrize(
    "kind, answer", [("emails", "--to=Email"), ("documents", "--sources=none")]
)
def test_that_list_passes_the_checks_that_init_writes(project, kind, answer):
    rows = project.write("customers.csv", CUSTOMERS)
    project.stack.draftmill(
        *["init", kind, "--kind", kind, "--from", rows, answer, "--task", "Invite them."],
        *["--id=id", "--columns=2,4-10", "--require=Q3 Revenue,Signup Date,Website", "--keep=all"],
        *["--language=en-US", "--money=Q3 Revenue", "--currency=USD"],
        env=project.env,
    )
    first, second = project.try_file(kind, rows)
    assert first["outcome"] == second["outcome"] == "passed" and "edit" not in project.printed
    for value in (LABEL, "Jürgen Weiß", "$1,234.50", "Called twice. Wants: a refund"):
        assert value in first["text"]


@pytest.mark.parametrize("critique", ["json", "plain_issues", "text"])
def test_a_planted_figure_is_escalated(project, critique):
    project.write(f"profiles/{critique}.yaml", f"{PROFILE}critique: {critique}\n")
    (written,) = project.try_jobs(critique, {"variables": LAMP})
    right = "An oak lamp for $49."
    wrong = [
        written["text"].replace("$49", "$39"),
        "Desk lamp, made of oak. It is yours for $39.",
        f"{right} Save 20% until March 3, 2027.",
    ]
    kept, *results = project.try_jobs(
        critique, *({"variables": LAMP, "draft": text} for text in [right, *wrong])
    )
    assert (kept["outcome"], kept["text"]) == ("passed", right)
    assert [(one["outcome"], one["best_draft"]) for one in results] == [
        ("escalated", text) for text in wrong
    ]
    assert critique == "text" or project.printed.count("accepts only figures") >= len(wrong)


@pytest.mark.parametrize(
    "profile, job",
    [
        ("proofread", {"draft": "Your parcel leaves on Monday."}),
        ("proofread", {"draft": "商品を発送しました。", "language": "ja"}),
        ("description", {"draft": "An oak lamp.", "variables": LAMP}),
        ("payment-reminder", {**INVOICE, "draft": {"subject": "Hello", "body": "Pay us."}}),
        ("payment-reminder", {**INVOICE, "draft": {"subject": "Hello", "body": EDITED_SAMPLE}}),
        (
            "customer-letter",
            {"draft": "Hi Ito!", "variables": {"customer": "Ito", "plan": "A", "reference": "R"}},
        ),
    ],
)
def test_a_supplied_draft_is_never_replaced(project, profile, job):
    """A reviewer's request for changes reaches the refiner like such an issue."""
    (result,) = project.try_jobs(profile, {**job, "issues": ["Make it friendlier."]})
    draft = job["draft"] if isinstance(job["draft"], str) else job["draft"]["body"]
    assert result["outcome"] == "escalated" and draft in result["best_draft"], result


@pytest.mark.parametrize(
    "profile, path",
    [
        ("customer-email", "profiles/customer-email/jobs.jsonl"),
        ("customer-letter", "profiles/customer-letter/jobs.jsonl"),
        ("payment-reminder", "profiles/payment-reminder/jobs.jsonl"),
        ("document", "profiles/document/accounts.jsonl"),
        ("proofread", "recipes/proofread.csv"),
    ],
)
def test_the_shipped_samples_keep_their_scenarios(project, profile, path):
    results = project.try_file(profile, CONFIG / path)
    assert sum(one["outcome"] == "passed" for one in results) > len(results) / 2
    assert LABEL not in project.printed and "reference general" not in project.printed


def test_the_examples_of_the_guides_keep_their_scenarios(project):
    shutil.copy(CONFIG / "examples/products/products.yaml", project.path / "profiles")
    rows = project.write("products.csv", "sku,name,material,price\nS-1,Stool,oak,24\n")
    assert project.try_file("products", rows)[0]["text"].startswith("Stool, made of oak.")

    variables = {"customer": "Ito", "invoice_no": "A-7", "amount": "$5", "due_date": "May 3"}
    tasks = [
        line.split("task", 1)[1].strip(': "\\').removesuffix('" --keep all')
        for name in (
            "manual/profiles.md",
            "manual/first-batch.md",
            "examples/overdue-reminder.yaml",
        )
        for line in (CONFIG / name).read_text().splitlines()
        if "task" in line and "Remind the customer" in line
    ]
    results = project.try_jobs("description", *({"task": t, "variables": variables} for t in tasks))
    assert len(results) == 3 and all("is still unpaid" in one["text"] for one in results)


def test_emails_from_init_pass_with_names_in_any_script(project):
    names = ["𠮷田 太郎", "김민준", "Иван Петров", "王晓明"]
    rows = [f"{name},龙井 tea,{tag}\n" for name in names for tag in ("en-US", "ja", "ko", "ru")]
    path = project.write("names.csv", "Name,Item,Language\n" + "".join(rows))
    options = ["--id=none", "--to=none", "--columns=Name,Item", "--language=Language"]
    words = ["init", "scripts", "--from", path, "--task=Say thanks.", *options]
    project.stack.draftmill(*words, input="", env=project.env)
    outcomes = [result["outcome"] for result in project.try_file("scripts", path)]
    assert outcomes == ["passed"] * len(rows), project.printed
