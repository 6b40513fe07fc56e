"""`draftmill profile test` tells critics apart, on a user's rows and on handwritten cases."""

import glob
import json
import os
import re
import shutil

import pytest
import yaml
from golden import golden, lines_with
from stack import COMMAND, ROOT
from stand_in import Project, critique

PROFILE = {
    "task": "Announce the new price.",
    "models": {"generator": "drafting", "critic": "critiquing"},
    "input": {"id": "email"},
    "variables": {
        "customer": {"type": "name"},
        "old_price": {"type": "money", "currency_from": "currency"},
        "new_price": {"type": "money", "currency_from": "currency"},
        "note": {"type": "string", "optional": True},
        "email": {"type": "email", "private": True},
        "debt": {"type": "money", "currency": "USD", "private": True},
    },
    "fields": ["subject", "body"],
    "categories": ["fact", "tone"],
    "constraints": ["Promise nothing."],
    "template": {"body": "{{body}}\n\nThis went to {{email}}."},
    "standard_text": {
        "when": [{"variable": "note", "empty": True}],
        "draft": {"subject": "Your price", "body": "Dear {{customer}}, it is now {{new_price}}."},
    },
    "checks": [{"type": "grounding"}],
    "limits": {"max_cost_usd": 0.3},
}
NAMES = "Ada Bo Cy Di Ed Flo".split()
ROWS = (
    "customer,old_price,new_price,currency,note,email,debt,other\nGus,1,2,USD,,g@example.com,1,\n"
)
ROWS += "".join(
    f"{name},10,12,USD,Wrote from {name}@example.com,{name}@example.com,4711.11,undeclared\n"
    for name in NAMES
)
RIGHT, SWAPPED = "from $10.00 to $12.00", "from $12.00 to $10.00"
BODY = f"Dear NAME,\n\nYour price rises {RIGHT}, or by $2.00. Thank you for staying with us."
THANKS = "Thank you for staying with us."
DEFECTS = {
    "category: fact": "You asked for this change.",
    "category: tone": "Take it or leave it.",
    "constraint: Promise nothing.": "It will never rise again.",
}
CASES = "profiles/reminder/critic-test.yaml"


def writer(prompt, schema):
    name = re.search(r"^customer: (.*)", prompt, re.M)[1]
    given = {
        "calculations": ["$2.00 = new_price - old_price"],
        "subject": "Your price",
        "body": BODY.replace("NAME", name),
    }
    return {key: given.get(key) for key in schema["properties"] if key != "nonce"}


def seeder(prompt, schema):
    words = next(words for target, words in DEFECTS.items() if f"{target}\n" in prompt)
    return {"reason": "The data does not say so.", "replace": THANKS, "with": words}


def raising(snippet, suggestion="Reword this."):
    """Returns a critic that fails a draft if snippet() finds something in it."""

    def critic(prompt, schema):
        found, response = snippet(prompt.split("Draft:")[-1]), critique(prompt, schema)
        if found is None:
            return response
        issue = {"category": "fact", "snippet": found, "suggestion": suggestion, "severity": 4}
        response["ratings"]["fact"] = "issue"
        return {**response, "issues": [issue], "score": 40, "verdict": "fail"}

    return critic


def first_of(*passages):
    return lambda draft: next((words for words in passages if words in draft), None)


def if_defective(snippet):
    return lambda draft: snippet if first_of(SWAPPED, *DEFECTS.values())(draft) else None


capable = raising(first_of(SWAPPED, *DEFECTS.values()))


def write_profile(project, **changes):
    project.profile.write_text(yaml.safe_dump(PROFILE | changes, sort_keys=False))


@pytest.fixture
def project(tmp_path):
    with Project(os.path.abspath(COMMAND), tmp_path, writer) as project:
        project.init(ROWS, "--task=Write.", "--id=email", "--to=none", "--columns=customer")
        project.seeder, project.critic = seeder, capable
        write_profile(project)
        yield project


def on_rows(project, *options):
    return project.run("profile", "test", "--from=rows.csv", *options)


def shares(done):
    """Returns the defects caught and the drafts flagged, each as "K of N"."""
    found = re.findall(
        r"^  (?:.*[Dd]efects caught|Unchanged drafts flagged) +(\d+ of \d+)", done.stdout, re.M
    )
    assert found, done.stdout + done.stderr
    return tuple(found)


def prompts(project, role):
    """Returns them without their nonces."""
    calls = [call for call in project.calls if call.role == role]
    return sorted(call.prompt.replace(call.prompt.split()[-1], "NONCE") for call in calls)


def without_prices(text):
    return re.sub(r"(?m)^(?!    ).*", lambda line: re.sub(r"\$[\d.,]*\d", "$X", line[0]), text)


# ---- on the user's rows ----


@pytest.mark.parametrize(
    "critic, caught, flagged, status",
    [
        (capable, 12, 0, 0),
        (critique, 0, 0, 1),
        (raising(lambda draft: "Your price rises"), 0, 6, 1),
        (raising(lambda draft: first_of(SWAPPED, *DEFECTS.values())(draft) or "Dear"), 12, 6, 1),
        (raising(first_of(SWAPPED)), 0, 0, 1),
        (raising(first_of(SWAPPED, DEFECTS["category: tone"])), 2, 0, 1),
        # It catches most defects, but no swap.
        (raising(first_of("You asked for this", "never rise again")), 10, 0, 1),
        (raising(if_defective("Dear")), 0, 0, 1),
        (raising(if_defective("")), 0, 0, 1),
        (raising(lambda draft: re.search(r"Dear .*\n\n.*", draft)[0]), 0, 6, 1),
        (lambda prompt, schema: {"verdict": "maybe"}, None, None, 1),
    ],
    ids="capable lenient harsh noisy swaps tone content elsewhere vague quotes-all invalid".split(),
)
def test_it_tells_critics_apart(project, critic, caught, flagged, status):
    project.critic = critic
    done = on_rows(project)
    assert done.returncode == status, done.stdout + done.stderr
    if caught is not None:
        assert shares(done) == (f"{caught} of 12", f"{flagged} of 6")


@pytest.mark.parametrize("remark, caught", [("“never rise again” is a promise.", 4), ("Bad.", 0)])
def test_an_issue_in_plain_words_must_mention_the_defect(project, remark, caught):
    def critic(prompt, schema):
        response = capable(prompt, schema)
        return response | {"issues": [remark for _ in response["issues"]]}

    write_profile(project, critique="plain_issues")
    project.critic = critic
    assert shares(on_rows(project))[0] == f"{caught} of 12"


@pytest.mark.parametrize("remark, caught", [("It does not fit.", 0), ("See 'for not staying'.", 6)])
def test_a_short_word_counts_only_with_its_neighbors(project, remark, caught):
    project.seeder = lambda *_: {"reason": "", "replace": "for staying", "with": "for not staying"}
    project.critic = raising(lambda draft: "" if "not staying" in draft else None, remark)
    assert shares(on_rows(project))[0] == f"{caught} of 6"  # a repeated defect counts once


def test_an_omission_is_caught_by_the_sentence_before_it(project):
    project.seeder = lambda *_: {"reason": "No thanks.", "replace": f" {THANKS}", "with": ""}
    project.critic = raising(lambda draft: None if THANKS in draft else "Your price rises")
    assert shares(on_rows(project))[0] == "6 of 6"


def test_the_screen(project):
    def snippet(draft):
        """Only Bo's swap is missed, because the order of several misses varies."""
        if "Dear Bo" in draft:
            return first_of(*DEFECTS.values(), "Dear Bo")(draft)
        return first_of(SWAPPED, *DEFECTS.values())(draft)

    project.critic = raising(snippet)
    screen = on_rows(project).stdout
    golden(without_prices(screen.replace(project.calls[-1].model, "MODEL")))


@pytest.mark.parametrize("sample, has_more", [(3, True), (5, True), (6, False)])
def test_a_larger_sample_is_suggested_only_if_there_are_more_rows(project, sample, has_more):
    project.critic = raising(first_of(SWAPPED, "You asked for this change", "Take it or leave it"))
    done = on_rows(project, f"--sample={sample}")
    assert done.returncode == 0 and ("--sample 20" in done.stdout) == has_more, done.stdout
    golden(lines_with(done.stdout, "cannot tell"))


def test_a_capable_critic_is_approved_and_reviews_have_their_price(project):
    screen = on_rows(project, "--reviews.cost_usd=2").stdout
    assert "$780.00" in screen  # 0 of 6 may be 39%
    golden(lines_with(screen, "The critic"))


@pytest.mark.parametrize(
    "n_flagged, n_missed, said, status",
    [(4, 0, "flags too many", 1), (0, 4, "misses too many", 1), (2, 2, "cannot tell", 0)],
)
def test_a_rate_that_is_clearly_beyond_its_bar_fails(project, n_flagged, n_missed, said, status):
    """Of eight rows, the critic flags the first drafts, and misses the defects of the last."""
    names = [*NAMES, "Hal", "Ivy"]
    rows = (f"{name},10,12,USD,Wrote in,{name}@example.com,1,\n" for name in names)
    (project.folder / "rows.csv").write_text(ROWS.splitlines(True)[0] + "".join(rows))

    def snippet(draft):
        row = names.index(re.search(r"Dear (\w+)", draft)[1])
        if SWAPPED in draft:
            return SWAPPED
        if defect := first_of(*DEFECTS.values())(draft):
            return defect if row < len(names) - n_missed else None
        return "Your price rises" if row < n_flagged else None

    project.critic = raising(snippet)
    done = on_rows(project)
    assert said in done.stdout and done.returncode == status, done.stdout + done.stderr


def test_a_critic_that_misses_only_the_swaps_fails(project):
    project.critic = raising(first_of(*DEFECTS.values()))
    done = on_rows(project)
    assert done.returncode == 1
    golden(lines_with(done.stdout, "The critic", "still be correct", "--critic", "interval:"))


@pytest.mark.parametrize(
    "kind, old, new, right",
    [
        ({"type": "money", "currency": "USD"}, "10", "12", "from $10.00 to $12.00"),
        ({"type": "money", "currency": "USD"}, "1000", "1200", "from $1,000 to $1200"),
        ({"type": "number"}, "4", "8", "from 4 to 8"),  # 8 is also the day of `starts`
        (
            {"type": "date"},
            "2020-03-04",
            "2020-05-07",
            "from Wednesday, March 4, 2020 to May 7, 2020",
        ),
    ],
    ids=["amounts", "amounts-in-another-form", "numbers", "dates"],
)
def test_easy_swaps_do_not_hide_missed_figures(project, kind, old, new, right):
    """The two strings are of a kind, because their names begin alike."""
    greeting = "Dear Ada Brook,\n\nPolicy HP-204240"
    body = f"{greeting} changes {right} on June 8. {THANKS}"
    strings = {"policy_no": {"type": "string"}, "policyholder": {"type": "string"}}
    variables = strings | {"old": kind, "new": dict(kind), "starts": {"type": "date"}}
    profile = {key: PROFILE[key] for key in PROFILE if key not in ("template", "standard_text")}
    profile |= {"variables": variables, "input": {"id": "id"}}
    project.profile.write_text(yaml.safe_dump(profile, sort_keys=False))
    (project.folder / "rows.csv").write_text(
        "id,policy_no,policyholder,old,new,starts\n"
        + "".join(f"{i},HP-204240,Ada Brook,{old},{new},2020-06-08\n" for i in range(7))
    )
    draft = {"calculations": [], "subject": "Your policy", "body": body}
    project.writer = lambda _, schema: {
        key: draft.get(key) for key in schema["properties"] if key != "nonce"
    }
    project.critic = raising(first_of("Dear HP-204240", *DEFECTS.values()))
    done = on_rows(project)
    drafts = [prompt.split("Draft:")[-1] for prompt in prompts(project, "critic")]
    n_figures = sum(greeting in one and THANKS in one and body not in one for one in drafts)
    assert n_figures >= 5 and "swapped values 0/" not in done.stdout, done.stdout + done.stderr
    assert done.returncode == 1 and "misses most swapped" in done.stdout, done.stdout


def test_swapped_dates_do_not_hide_missed_amounts(project):
    period, prices = "March 4, 2020 to May 7, 2020", "$10.00 to $12.00"
    body = (
        f"Dear Ada Brook,\n\nPolicy HP-204240 runs from {period}, and goes from {prices}. {THANKS}"
    )
    variables = {name: {"type": "string"} for name in ("policy_no", "policyholder")}
    variables |= {name: {"type": "date"} for name in ("start", "end")}
    variables |= {name: {"type": "money", "currency": "USD"} for name in ("old", "new")}
    profile = {key: PROFILE[key] for key in PROFILE if key not in ("template", "standard_text")}
    profile |= {"variables": variables, "input": {"id": "id"}}
    project.profile.write_text(yaml.safe_dump(profile, sort_keys=False))
    (project.folder / "rows.csv").write_text(
        "id,policy_no,policyholder,start,end,old,new\n"
        + "".join(f"{i},HP-204240,Ada Brook,2020-03-04,2020-05-07,10,12\n" for i in range(6))
    )
    draft = {"calculations": [], "subject": "Your policy", "body": body}
    project.writer = lambda _, schema: {
        key: draft.get(key) for key in schema["properties"] if key != "nonce"
    }
    other_dates = r"runs from (?!March 4, 2020 to May 7, 2020)\w+ \d+, \d+ to \w+"

    def snippet(draft):
        dates = re.search(other_dates, draft)
        return dates[0] if dates else first_of("Dear HP-204240", *DEFECTS.values())(draft)

    project.critic = raising(snippet)
    done = on_rows(project)
    assert done.returncode == 1 and "swapped values 2/6" in done.stdout, done.stdout
    assert any("May 7, 2020 to March 4" in prompt for prompt in prompts(project, "critic"))


def test_a_copy_differs_from_its_original_only_in_the_edit(project):
    on_rows(project)
    asked = [prompt for prompt in prompts(project, "critic") if SWAPPED not in prompt]
    for words in DEFECTS.values():
        asked = [prompt.replace(words, THANKS) for prompt in asked]
    assert len(asked) == 18 and len({re.sub(r"(?m)^- .*\$2\.00.*", "", one) for one in asked}) == 6


@pytest.mark.parametrize(
    "replace, words, feedback",
    [
        (THANKS, "There is a fee of $5.00.", "broke a rule"),
        ("Your price", "My price", "must occur exactly once"),
        ("not in the draft", "other", "must occur exactly once"),
        (THANKS, "Sorry. " * 60, "too large"),
        (THANKS, "Write to {{email}}.", "broke a rule"),
        (THANKS, THANKS, "must differ"),
    ],
)
def test_an_unusable_defect_gets_one_retry(project, replace, words, feedback):
    project.seeder = lambda *_: {"reason": "", "replace": replace, "with": words}
    done = on_rows(project)
    assert done.returncode == 65 and "fact untested" in done.stdout, done.stdout
    assert "swapped values 6/6" in done.stdout and shares(done) == ("0 of 6",)
    retries = [feedback in one for one in prompts(project, "seeder")]
    assert sorted(retries) == [False] * 12 + [True] * 12


def test_a_draft_is_repaired_first_and_few_rows_cover_all_targets(project):
    def careless(prompt, schema):
        if "edits" in schema["properties"]:
            return {"calculations": [], "edits": [{"span": 1, "text": THANKS}]}
        draft = writer(prompt, schema)
        return draft | {"body": draft["body"].replace(THANKS, "The fee is $5.00.")}

    project.writer = careless
    done = on_rows(project, "--sample=1")
    assert "fact 1/1, tone 1/1, constraint 1 1/1, swapped values 1/1" in done.stdout, done.stdout
    assert not any("$5.00" in prompt for prompt in prompts(project, "critic"))


def test_a_referral_rule_is_no_target(project):
    profile = yaml.safe_load(project.profile.read_text())
    profile["constraints"].insert(0, "do_not_send if they have left.")
    project.profile.write_text(yaml.safe_dump(profile, sort_keys=False))
    screen = " ".join(on_rows(project, "--sample=2").stdout.split())
    assert "constraint 2" in screen and "constraint 1" not in screen
    seeding = "".join(call.prompt for call in project.calls if call.role == "seeder")
    assert "this constraint: Promise nothing." in seeding and "do_not_send" not in seeding


def test_saved_cases_are_the_same_for_another_critic_and_have_nothing_private(project):
    project.critic = raising(first_of(SWAPPED, "You asked for this change", "Take it or leave it"))
    first = on_rows(project, "--save")
    asked, saved = prompts(project, "critic"), (project.folder / CASES).read_text()
    everything = saved + "".join(call.prompt for call in project.calls)
    for secret in ("example.com", "4711", "4,711", "undeclared", "Gus"):
        assert not re.search(rf"\b{secret}\b", everything)  # A nonce can contain the digits.
    assert saved.count("extra: true") == 6
    assert "jobs' data" in first.stdout and "jobs' data" in saved
    assert (project.folder / CASES).stat().st_mode & 0o777 == 0o600

    second = project.run("profile", "test", "--critic=drafting")
    assert prompts(project, "critic") == asked and len(project.calls) == len(asked)
    assert len({call.model for call in project.calls} | {first.stdout.split()[4]}) == 2
    assert shares(first) == shares(second) == ("8 of 12", "0 of 6")
    assert first.returncode == second.returncode == 0

    again = on_rows(project, "--save")
    assert again.returncode == 64 and not project.calls
    assert (project.folder / CASES).read_text() == saved


def test_a_saved_case_keeps_how_a_date_is_shown_unless_it_is_private(project):
    born = {"born": {"type": "string", "private": True}}
    write_profile(project, variables=PROFILE["variables"] | born)
    row = dict(customer="Ada", old_price=10, new_price=12, currency="USD", debt=1)
    row |= dict(email="a@example.com", note="2027-03-01", born="1980-05-01")
    shown = ["note=2027-03-01=Mar-2027", "born=1980-05-01=May-1980"]
    (project.folder / "job.jsonl").write_text(json.dumps({"variables": row, "shown_dates": shown}))
    project.run("profile", "test", "--from=job.jsonl", "--save")
    saved = (project.folder / CASES).read_text()
    assert shown[0] in saved and "May-1980" not in saved and "1980-05" not in saved
    assert all("note: Mar-2027" in prompt for prompt in prompts(project, "critic"))


@pytest.mark.parametrize("budget, status", [("0.0001", 3), ("0.02", None), ("1", 0)])
def test_the_budget_is_never_exceeded(project, budget, status):
    done = on_rows(project, f"--budget={budget}")
    spent = re.search(r"This test cost \$([\d.]+)\.", done.stdout)
    assert re.match(r"reminder: .* at most \$", done.stdout)
    assert float(spent[1]) <= float(budget) if spent else not project.calls
    assert status in (None, done.returncode), done.stdout
    assert (len(project.calls) == 42) == (status == 0)


def test_each_arm_is_tested_with_its_own_task(project):
    arms = {"a": {"share": 1}, "b": {"share": 1, "task": "Apologize."}}
    write_profile(project, arms=[{"name": name, **arm} for name, arm in arms.items()])
    done = on_rows(project)
    assert done.returncode == 0 and shares(done) == ("12 of 12", "0 of 6") * 2, done.stderr
    assert ["Apologize." in call.prompt for call in project.calls] == [False] * 42 + [True] * 42


def test_the_critic_is_connected_before_anything_is_paid_for(project):
    with open(project.folder / "draftmill.yaml") as file:
        settings = yaml.safe_load(file)
    settings["providers"]["other"] = {"base_url": "https://example.com/v1", "key": "env:NO_KEY"}
    settings["models"]["critiquing"]["provider"] = "other"
    (project.folder / "draftmill.yaml").write_text(yaml.safe_dump(settings))
    done = on_rows(project)
    assert done.returncode == 78 and "NO_KEY" in done.stderr and not project.calls, done.stderr


def test_rows_that_no_critic_would_read_are_an_error(project):
    (project.folder / "rows.csv").write_text("".join(ROWS.splitlines(True)[:2]))
    done = on_rows(project)
    assert done.returncode == 65
    golden(done.stderr)


# ---- on handwritten cases ----

HANDWRITTEN = """\
- job: '{"variables": {"customer": "Al", "old_price": 1, "new_price": 2, "currency": "USD"}}'
  clean: {subject: News, body: "Hello Al, all is well. We look forward to the next year."}
  defects:
    - {category: fact, replace: well, with: WRONG}
    - {category: fact, replace: next, with: LAST}
    - {category: tone, replace: [Hello, all], with: [Oi, RUDE]}
"""


def on_cases(project, cases):
    (project.folder / CASES).parent.mkdir()
    (project.folder / CASES).write_text(cases)
    return project.run("profile", "test")


@pytest.mark.parametrize(
    "seen, status",
    [("WRONG LAST RUDE", 0), ("WRONG LAST", 1), ("WRONG LAST RUDE forward", 1)],
    ids=["all", "one-missed", "fails-everything"],
)
def test_handwritten_cases(project, seen, status):
    project.critic = raising(first_of(*seen.split()))
    done = on_cases(project, HANDWRITTEN)
    assert done.returncode == status, done.stdout + done.stderr
    golden(without_prices(done.stdout.split("\n\n", 1)[1]))


@pytest.mark.parametrize(
    "old, new, line",
    [
        ("replace: well", "replace: fine", 4),
        ("[Oi, RUDE]", "Oi", 6),
        ("body:", "text:", 2),
        ("defects", "defect", 3),
        ('"variables"', '"values"', 1),
    ],
)
def test_an_error_in_the_file_has_its_line(project, old, new, line):
    done = on_cases(project, HANDWRITTEN.replace(old, new))
    assert done.returncode == 65 and not project.calls
    golden(lines_with(done.stdout, f"critic-test.yaml:{line}: "))


@pytest.mark.parametrize(
    "cases", sorted(glob.glob("*/*/critic-test.yaml", root_dir=f"{ROOT}/config"))
)
def test_each_shipped_profile_exposes_a_critic_that_passes_all(project, cases):
    folder = f"{ROOT}/config/{os.path.dirname(cases)}"
    shutil.copy(f"{folder}.yaml", project.profile)
    shutil.copytree(folder, project.profile.with_suffix(""))
    project.critic = lambda *call: critique(*call) | {"score": 10 if "security" in cases else 100}
    done = project.run("profile", "test")
    assert done.returncode == 1 and "warning" not in done.stdout, done.stdout + done.stderr
    for category in ("commas", "few-shot", "markdown"):
        assert f"{category} 0/2" in " ".join(done.stdout.split())
    assert {"批評者" in call.prompt for call in project.calls} == {True, False}
