"""`try` warns of a critic that fails nearly every draft, and each way on that it names works."""

import os
import re

import pytest
from golden import golden
from jobs import try_totals
from stack import COMMAND
from stand_in import Project, critique

NAMES = "Ada Bo Cy Di Ed Flo Gus Hal Ivy Jo".split()


def writer(prompt, schema):
    """Repeats flagged words, as a critic asks when it suggests the very words that it quotes."""
    name = re.search(r"^customer: (.*)", prompt, re.M)[1]
    given = {
        "calculations": [],
        "edits": [{"span": 1, "text": "is overdue"}],
        "subject": "Your invoice",
        "body": f"Dear {name}, your invoice is overdue. Please pay it as soon as you can.",
    }
    return {key: given.get(key) for key in schema["properties"] if key != "nonce"}


def flags(prompt, schema):
    category = next(iter(schema["properties"]["ratings"]["properties"]))
    issue = {"category": category, "snippet": "is overdue", "suggestion": "is overdue"}
    response = critique(prompt, schema)
    response["ratings"][category] = "issue"
    return {**response, "issues": [{**issue, "severity": 4}], "score": 40, "verdict": "fail"}


def babbles(prompt, schema):
    return {"verdict": "maybe"}


def fails_without_issues(prompt, schema):
    return {**critique(prompt, schema), "score": 40, "verdict": "fail"}


def only_for(names, critic, otherwise=critique):
    return lambda prompt, schema: (
        critic if any(f"customer: {name}\n" in prompt for name in names) else otherwise
    )(prompt, schema)


def at_first(critic, later):
    """The first critic gives only the first response of each job."""
    seen = set()

    def respond(prompt, schema):
        name = re.search(r"^customer: (.*)", prompt, re.M)[1]
        chosen = later if name in seen else critic
        seen.add(name)
        return chosen(prompt, schema)

    return respond


@pytest.fixture
def project(tmp_path):
    with Project(os.path.abspath(COMMAND), tmp_path, writer) as project:
        project.init(
            "Customer\n" + "\n".join(NAMES),
            "--task=Say that the invoice is overdue.",
            "--id=Customer",
            "--to=none",
            "--columns=Customer",
        )
        yield project


def test_try_names_the_member_that_a_wrapped_draft_lacks(project):
    project.writer = lambda prompt, schema: {"response": writer(prompt, schema)}
    done = project.run("try", "--first=1", "rows.csv")
    assert "subject is missing" in done.stdout and "subject is missing" in project.calls[1].prompt


@pytest.mark.parametrize(
    "critic, first, counts",
    [
        (flags, 3, [("3", "3")]),
        (flags, 2, []),
        (babbles, 10, []),
        (only_for(NAMES[:2], flags, babbles), 5, []),
        (only_for(NAMES[:3], flags, babbles), 5, [("3", "3")]),
        (at_first(babbles, flags), 3, [("3", "3")]),
        (at_first(fails_without_issues, babbles), 3, [("3", "3")]),
        (fails_without_issues, 3, [("3", "3")]),  # Each is asked twice about one draft.
        (only_for(NAMES[1:], flags), 10, [("9", "10")]),
        (only_for(NAMES[3:], flags), 10, []),
    ],
)
def test_the_warning_needs_nearly_every_draft_of_three_jobs(project, critic, first, counts):
    project.critic = critic
    done = project.run("try", f"--first={first}", "rows.csv")
    assert re.findall(r"failed (\d+) of the (\d+) drafts", done.stdout) == counts, done.stdout
    assert done.returncode == 1


def test_drafts_that_fail_their_checks_are_not_held_against_the_critic(project):
    wrong = {"body": "Pay [amount].", "edits": [{"span": 1, "text": "[amount]"}]}
    project.writer = lambda *call: {
        key: wrong.get(key, value) for key, value in writer(*call).items()
    }
    done = project.run("try", "rows.csv")
    assert try_totals(done.stdout)[:2] == [10, 0] and "Warning" not in done.stdout


def test_each_way_on_works_as_printed(project):
    project.critic = flags
    output = project.run("try", "rows.csv").stdout
    assert try_totals(output)[:2] == [10, 0]
    model = next(call.model for call in project.calls if call.role == "critic")
    golden(re.search(r"Warning: .*?\n\n", output, re.S)[0].replace(model, "MODEL"))

    settings = project.folder / re.search(r"models\.critiquing in (\S+)", output)[1]
    settings.write_text(settings.read_text().replace(f"id: {model}", "id: another"))
    tested = project.run(*re.search(r"Test it: draftmill (.*)", output)[1].split())
    assert "flags most drafts" in tested.stdout, tested.stdout + tested.stderr
    assert {call.model for call in project.calls if call.role == "critic"} == {"another"}

    project.critic = critique
    assert try_totals(project.run("try", "rows.csv").stdout)[:2] == [10, 10]

    line, path = re.search(r"set `(.*)` in (\S+)", output).groups()
    with open(project.folder / path, "a") as profile:
        profile.write(f"{line}\n")
    assert try_totals(project.run("try", "rows.csv").stdout)[:2] == [10, 10]
    assert {call.role for call in project.calls} == {"writer"}
