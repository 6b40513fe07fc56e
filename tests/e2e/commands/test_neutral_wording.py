"""A profile that writes to nobody gets no prompt, hint or warning about emails or payments.

unit/core/loop/test_prompt_shipped.c searches the templates of the prompts that no job here
reaches."""

import json
import re

import pytest
from invoices import working
from jobs import drain
from stack import COMMAND
from stand_in import Project
from ui import WebUI

# "Customer" is missing, because the simulated model writes it.
WORDS = r"recipient|mail|payment|they paid|invoice|remind|宛|メール|支払|顧客"
ROWS = "id,name,stakes\nkettle,Steel Kettle,normal\nlamp,Desk Lamp,high\n"
PROFILE = {
    "task": "Describe the product.",
    "models": {"generator": "drafting", "critic": "critiquing"},
    "limits": {"max_cost_usd": 0.3},
    "variables": {"name": {"type": "string"}},
}


def assert_neutral(text):
    assert not re.findall(rf".{{0,60}}(?:{WORDS}).{{0,60}}", text, re.I)


def test_commands_and_pages(stack, shell):
    for shipped in shell.folder.glob("config/profiles/*.yaml"):
        shipped.unlink()
    shell.write("config/profiles/listing.yaml", json.dumps(PROFILE | {"campaign": "listing"}))
    shell.write("rows.csv", ROWS)

    def run(command):
        assert_neutral(printed := shell(f"draftmill {command}"))
        return printed

    assert "do_not_send" in run("try --profile listing --dry-run rows.csv")
    run("try --profile listing --first 1 rows.csv")
    run("submit --profile listing --batch spring --hold rows.csv")
    drain(stack)
    [(no,)] = stack.sql("SELECT job_no FROM draftmill.v_review")
    with WebUI(stack, operators=["olga"]) as ui:
        for language in "en", "ja":
            olga = ui.person("olga", language)
            paths = (
                "/dashboard",
                "/batch?name=spring",
                "/batch/release?name=spring",
                f"/job?no={no}",
            )
            pages = [olga.get(path) for path in (*paths, f"/review/{no}")]
            for rows in ROWS, "name\nMug\n":
                pages.append(olga.follow(olga.upload(rows, "rows.csv", profile="listing")))
            for page in pages:
                assert page.status == 200
                assert_neutral(page.text)
    run("rerun --batch spring")
    with working(stack):
        run("batch release spring")
    for command in "batch", "report", "show lamp", "withdraw kettle":
        run(command)


@pytest.mark.parametrize(
    "variable, warns",
    [
        ({"type": "money", "currency_from": "currency"}, False),  # `currency` is private
        ({"type": "name"}, True),
        ({"type": "list", "items": {"type": "email"}}, True),
        ({"type": "string", "private": True}, True),
    ],
)
def test_only_personal_data_needs_a_data_subject(shell, variable, warns):
    variables = PROFILE["variables"] | {"other": variable | {"optional": True}}
    shell.write("config/profiles/other.yaml", json.dumps(PROFILE | {"variables": variables}))
    printed = shell(
        "draftmill submit --profile other --dry-run -", input='{"variables": {"name": "Mug"}}'
    )
    assert ("no data subject" in printed) == warns


@pytest.mark.parametrize("kind, option", [("emails", "--to=none"), ("documents", "--sources=none")])
def test_init_assumes_people_only_for_emails(tmp_path, kind, option):
    with Project(COMMAND, tmp_path, None) as project:
        project.init(
            ROWS, f"--kind={kind}", option, "--id=id", "--columns=name", "--task=Describe it."
        )
        for words in "type: name", "recipient died":
            assert (words in project.profile.read_text()) == (kind == "emails")
