"""`draftmill profile test --batch` takes its cases from people's decisions."""

import os
import re
import shutil
import urllib.parse

import pytest
import reviews
import yaml
from fixes import PHRASE, Month, bare_letter, letter
from golden import golden
from invoices import OPERATOR, decide, mailing_stack
from jobs import send
from stack import COMMAND
from stand_in import Project
from test_profile_test import ROWS, first_of, prompts, raising, without_prices
from ui import WebUI

ADDED = "Ana will call you."


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


@pytest.fixture
def project(tmp_path):
    with Project(os.path.abspath(COMMAND), tmp_path, None) as project:
        project.init(ROWS, "--task=Write.", "--id=email", "--to=none", "--columns=customer")
        yield project


def month(stack, name, held="", review="", **keys):
    """Returns a batch whose ids are its name, a hyphen and each of these words."""
    m = Month(stack, name, **keys)
    m.send(
        *(letter(f"{name}-{id}", phrase=True) for id in held.split()),
        *(letter(f"{name}-{id}", phrase=True, review=True) for id in review.split()),
    )
    m.work()
    return m


def score(stack, number, points):
    sample = "INSERT INTO draftmill.sample (job_no, day) VALUES (%s, now()) ON CONFLICT DO NOTHING"
    stack.sql(sample, [number])
    query = "SELECT draftmill.add_score(%s, gen_random_uuid(), 'Ana', %s, '')"
    assert stack.sql(query, [number, points]) == [(True,)]


def replace(person, batch, old, new):
    query = dict(batch=batch, action="replace", text=old, replacement=new)
    page = person.get("/matches?" + urllib.parse.urlencode(query))
    while "data-continue" in page.html:
        page = person.post("/matches", page)
    page = person.post("/matches/apply", page)
    while "data-continue" in page.html:
        page = person.post("/matches/apply", page)


def on_batch(project, m, *options, status=0):
    """Tests the batch's profile as it is now, with the project's critic."""
    shutil.copy(m.path, project.folder / "profiles")
    database = f"--database.conninfo={m.stack.conninfo_of(OPERATOR)}"
    done = project.run("profile", "test", f"--batch={m.name}", database, *options)
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout + done.stderr


def saved(project, m):
    return (project.folder / f"profiles/{m.name}/critic-test.yaml").read_text()


def cases(project, m):
    """Returns the id, the decision and the number of defects of each saved text."""
    return sorted(
        (re.search(r'"R-\w+-(\w+)"', one["job"])[1], one["decision"], len(one["defects"]))
        for one in yaml.safe_load(saved(project, m))
    )


def figures(screen):
    return screen.split("\n\n")[1]


def test_final_decisions_become_cases_that_can_be_replayed(stack, project):
    m = month(stack, "a", review="approved edited spaced rejected undone revised open")
    texts = m.texts()
    edited = texts["a-edited"].replace(PHRASE, "quick and short tour") + f"\n\n{ADDED}"
    m.approve("a-approved", note="Only a note.")
    decide(stack, "a-edited", "edit", text=edited.replace(" ", "  ", 1))
    decide(stack, "a-spaced", "edit", text=texts["a-spaced"].replace(" ", "  ", 1))
    decide(stack, "a-rejected", "reject")
    decide(stack, "a-revised", "revise", note="Be warmer to a-revised@example.com.")
    reviews.set_undo_seconds(stack, 600)
    undone = reviews.decide(stack, reviews.review_of(stack, "a-undone"), "approve")
    reviews.undo(stack, undone.decision_id)
    reviews.set_undo_seconds(stack, None)
    m.work()
    m.approve("a-revised")
    m.work()
    m.add_constraint("Be brief.")

    project.critic = raising(lambda draft: first_of(PHRASE)(draft) if ADDED in draft else None)
    screen = on_batch(project, m, "--save")
    asked = prompts(project, "critic")
    assert cases(project, m) == [
        ("approved", "approved", 0),
        ("edited", "corrected", 2),
        ("revised", "approved", 0),
        ("spaced", "approved", 0),
    ]
    assert len(asked) == 5 and all("Be brief." in one and "Only a note" not in one for one in asked)
    assert sum("Be warmer to [redacted]" in one for one in asked) == 1
    golden(re.sub(r"\b[0-9a-f]{8}\b", "SUM", without_prices(screen.split("\n\n", 1)[1])))

    replay = project.run("profile", "test", "a", "--critic=drafting")
    assert prompts(project, "critic") == asked and figures(replay.stdout) == figures(screen)

    project.critic = raising(first_of("Dear"))
    few = on_batch(project, m, "--sample=2")
    assert len(project.calls) <= 3 and "larger --sample" in few
    assert figures(on_batch(project, m, "--sample=2", "--critic=drafting")) == figures(few)
    on_batch(project, m, "--budget=0.0001", status=3)


def test_each_corrected_sentence_is_put_back_into_its_own_copy(stack, project):
    def joined(parts):
        return {"subject": parts[0], "body": "\n\nThat is how it is. ".join(parts[1:])}

    before = ["Old news", "We say hi.", "We say no.", "A red and very big car.", "値下げします。"]
    after = ["Good news", "We say hi.", "We say hi.", "A blue and very old car.", "終了します。"]
    before.append("Thanks. It is free.")
    after.append("Thanks.")
    m = Month(stack, "h", fields=["subject", "body"], template={"body": "{{body}}"}, checks=[])
    m.change(mode="repair")  # or the simulator would rewrite the draft
    m.send(letter("h-1", review=True) | {"draft": joined(before)})
    m.work()
    decide(stack, "h-1", "edit", fields=joined(after))
    m.work()
    m.change(mode=None)
    on_batch(project, m, "--save")
    asked = prompts(project, "critic")
    for i in (0, 2, 3, 4, 5):
        copy = joined([*after[:i], before[i], *after[i + 1 :]])
        assert any(all(part in one for part in copy.values()) for one in asked), copy
    project.run("profile", "test", "h")
    assert len(asked) == 5 and prompts(project, "critic") == asked


def test_the_last_word_on_each_text_counts_once(stack, project):
    m = month(stack, "b", held="fine retracted edited restored", review="twice defect")
    m.approve("b-twice")
    m.approve("b-defect")
    m.work()
    numbers, texts = m.numbers(), m.texts()
    for id in ("b-fine", "b-retracted", "b-edited", "b-twice"):
        score(stack, numbers[id], 3)
    score(stack, numbers["b-retracted"], None)
    score(stack, numbers["b-defect"], 2)
    m.work()
    m.set_footer("Acme SA")
    m.rerun()
    m.work()
    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        for id, words in (("b-edited", "small book"), ("b-restored", "long book")):
            page = olga.get(f"/job?no={m.numbers()[id]}")
            fields = {"verdict": "edit", "field.text": texts[id].replace(PHRASE, words)}
            assert olga.post("/job/edit", page, **fields).status == 303
        m.work()
        replace(olga, "b", "long book", PHRASE)

    project.critic = raising(first_of("long book"))
    screen = on_batch(project, m, "--save")
    assert cases(project, m) == [
        ("edited", "corrected", 1),
        ("fine", "read", 0),
        ("restored", "corrected", 1),
        ("twice", "read", 0),
    ]
    assert "replaced 1/1" in screen and "edited 0/1" in screen
    m.work()
    assert figures(on_batch(project, m)) == figures(screen)


def test_private_values_and_erased_jobs_stay_out(stack, project):
    m = month(stack, "c", review="fine typed erased requested", checks=[])
    for id in ("c-fine", "c-erased", "c-requested"):
        m.approve(id)
    m.edit("c-typed", "See https://example.com/portal/c-typed")
    m.work()
    numbers = m.numbers()
    stack.sql("SELECT draftmill.erase_jobs(%s)", [numbers["c-erased"]])
    stack.sql("INSERT INTO draftmill.erasure_request VALUES (%s)", [numbers["c-requested"]])
    screen = on_batch(project, m, "--save")
    assert cases(project, m) == [("fine", "approved", 0)] and "c-typed: " in screen
    for secret in ("c-fine@", "/portal/", "gold"):
        assert secret not in saved(project, m) + project.calls[0].prompt

    variables = m.profile["variables"]
    m.change(variables=variables | {"tier": {"type": "string"}})
    assert "tier" in on_batch(project, m, status=65)
    m.change(variables=variables | {"plan": {"type": "string", "private": True}})
    assert "private value" in on_batch(project, m, status=65) and not project.calls


def test_a_message_keeps_its_day_and_its_sources(stack, project):
    m = Month(stack, "d")
    sources = [{"id": "S1", "text": "A complaint from d-1@example.com."}]
    members = {"profile": "d", "batch": "d", "submission_day": "2024-02-29", "sources": sources}
    send(stack, letter("d-1", review=True) | members)
    m.work()
    m.approve("d-1")
    m.work()
    on_batch(project, m, "--save")
    assert "2024-02-29" in saved(project, m)
    assert "A complaint from [redacted]" in project.calls[0].prompt


def test_the_batch_must_have_decisions_under_one_profile(stack, project):
    m, other = month(stack, "e", review="own"), Month(stack, "f")
    errors = on_batch(project, other, status=65) + on_batch(project, m, status=65)
    m.approve("e-own")
    send(stack, letter("e-other", review=True) | {"profile": "f", "batch": "e"})
    m.work()
    assert on_batch(project, m, "f").startswith("f: ") and "R-e-own" in project.calls[0].prompt

    m.approve("e-other")
    m.work()
    on_batch(project, m, "f")
    assert ["R-e-other" in call.prompt for call in project.calls] == [True]
    errors += on_batch(project, m, status=64) + on_batch(project, m, "--from=rows.csv", status=64)
    golden(errors)


def test_a_standard_text_is_no_case(stack, project):
    standard = {"when": [{"variable": "price", "empty": True}], "draft": {"text": "Hello."}}
    m = Month(stack, "g", task="Write.", checks=[], standard_text=standard)
    m.send(bare_letter("g-1", review=True))
    m.work()
    m.approve("g-1")
    assert m.work() == []
    on_batch(project, m, status=65)
