"""`try`, `show`, `eval`, `judge`, `rerun` and `profile test` on a typed profile."""

import csv
import json
import os
import pathlib

import pytest
import yaml
from fixes import Month
from invoices import OPERATOR, UNFINISHED, decide, working
from jobs import n_left, started_stack
from stack import COMMAND, own_config, replace_in, wait_until
from stand_in import Project, critique
from verify import with_command

STRING = {"type": "string"}
SCHEMA = {
    "type": "object",
    "required": ["title", "bullets", "category", "offer"],
    "properties": {
        "title": STRING,
        "bullets": {"type": "array", "items": STRING, "maxItems": 4},
        "category": {"enum": ["Lighting", "Furniture", "Kitchen"]},
        "offer": {"type": "object", "properties": {"price": {"type": "number"}}},
        "specs": {"type": "object", "additionalProperties": STRING},
    },
}
LAMP = {
    "title": 'The "Luna" desk lamp',
    "bullets": ["Warm light for long evenings", "A steady base"],
    "category": "Lighting",
    "offer": {"price": 49.9},
    "specs": {"fin\u2067ish\u2069": "matte"},
}
MONEY = {"type": "money", "currency": "USD"}
PROFILE = {
    "task": "Write the product's listing.",
    "mode": "critic_refiner",
    "models": {"generator": "drafting", "critic": "critiquing"},
    "variables": {
        "name": STRING,
        "price": MONEY,
        "old_price": MONEY,
        "tier": {"type": "string", "private": True},
    },
    "stakes_rules": [{"variable": "tier", "one_of": ["gold"], "stakes": "high"}],
    "limits": {"max_cost_usd": 0.4},
    "undo_seconds": 0,
    "output_schema": SCHEMA,
}


def unshared(value):
    """A copy that YAML writes without anchors."""
    return json.loads(json.dumps(value))


def product(id, **more):
    variables = dict(name="Luna desk lamp", price="49.90", old_price="64.50", tier="basic")
    return {"id": id, "variables": variables | more}


def writer(draft, edit="Lighting"):
    def write(prompt, schema):
        if "edits" in schema["properties"]:
            return {"edits": [{"span": 1, "text": edit}]}
        if "better" in schema["properties"]:
            return {"reasons": "They are alike.", "better": "tie"}
        if "blurb" in schema["properties"]:
            return {"title": "A desk lamp", "blurb": "Warm light for long evenings."}
        return {"output": draft, "confidence": 0.1}

    return write


def critic(prompt, schema):
    """Flags a wrong category and a wrong price."""
    answer = critique(prompt, schema)
    for field, wrong in ("category", "Kitchen"), ("offer.price", "64.5"):
        if f"\n{field}: {wrong}\n" in prompt:
            issue = dict(field=field, snippet=wrong, suggestion="Use the right one.", severity=5)
            issue["category"] = next(iter(answer["ratings"]))
            answer |= dict(issues=[issue], score=30, verdict="fail")
            answer["ratings"][issue["category"]] = "issue"
    return answer


@pytest.fixture
def project(tmp_path):
    with Project(os.path.abspath(COMMAND), tmp_path, writer(LAMP)) as project:
        answers = "--kind=documents", "--task=Write.", "--sources=none", "--columns=name"
        project.init("id,name\n1,Lamp\n", "--id=id", *answers)
        models = yaml.safe_load(project.profile.read_text())["models"]
        own = {"models": models, "checks": [{"type": "grounding"}]}
        project.profile.write_text(json.dumps(PROFILE | own))
        lines = (json.dumps(product(f"p{n}") | {"profile": "reminder"}) for n in range(3))
        (tmp_path / "rows.jsonl").write_text("\n".join(lines))
        project.critic = critic
        yield project


@pytest.fixture(scope="module")
def shared():
    with started_stack() as stack, Project(None, stack.folder, writer(LAMP)) as models:
        stack.config = own_config(stack.folder)
        replace_in(stack.config, "luna\n    family: gpt", "luna\n    family: other")
        url = f"http://127.0.0.1:{models.server.server_port}/v1"
        stack.settings["DRAFTMILL_PROVIDERS_OPENAI_BASE_URL"] = url
        with working(stack):
            yield stack, models.server
        with_command(stack)


@pytest.fixture
def stack(shared, project):
    """It has a worker, whose models are those of the project."""
    stack, server = shared
    server.project = project
    return stack


class Shop(Month):
    def write_profile(self, **keys):
        self.path = pathlib.Path(self.stack.config).parent / f"profiles/{self.name}.yaml"
        self.profile = PROFILE
        self.change(**{"campaign": self.name, "hold": True} | keys)

    def change(self, **keys):
        self.profile = unshared(self.profile)
        super().change(**unshared(keys))

    def change_members(self, **members):
        schema = unshared(self.profile["output_schema"])
        schema["properties"] |= members
        self.change(output_schema=schema)

    def values(self):
        return {id: json.loads(text) for id, text in self.texts().items()}


def finish(project, stack):
    """Waits for all jobs and decisions, and returns the roles of the calls since the last time."""
    pending = "SELECT FROM draftmill.v_decision WHERE state = 'pending'"
    wait_until(lambda: not (stack.sql(pending) or stack.sql(UNFINISHED, ["%"]) or n_left(stack)))
    calls, project.calls = project.calls, []
    return sorted(call.role for call in calls)


def test_try_prints_values_and_their_changes(project):
    project.writer = writer(LAMP | {"category": "Kitchen"})
    done = project.run("try", "rows.jsonl", "--out=out.jsonl")
    screen = done.stdout
    assert screen.count("passed after 1 edit") == 3, screen + done.stderr
    assert 'Fixed    category: "Kitchen" (Use the right one.)' in screen
    assert 'Changed  category: "Kitchen" → "Lighting"' in screen
    assert "| bullets[1]: A steady base\n" in screen and "| offer.price: 49.9\n" in screen
    assert "{}" not in screen and "[]" not in screen and "\u2067" not in screen

    assert project.run("try", "rows.jsonl", "--out=out.csv").returncode == 0
    row = next(csv.DictReader((project.folder / "out.csv").open()))
    assert (row["category"], row["offer.price"]) == ("Lighting", "49.9")


def test_profile_test_seeds_any_value_and_saves_it(project):
    def seeder(prompt, schema):
        is_told = "Garden" in told or told.append("Garden")
        wrong = "Kitchen" if is_told else "Garden"
        return {"reason": "No.", "replace": "category: Lighting", "with": f"category: {wrong}"}

    told, project.seeder = [], seeder
    made = project.run("profile", "test", "reminder", "--from=rows.jsonl", "--save")
    path = project.folder / "profiles/reminder/critic-test.yaml"
    assert path.exists(), made.stdout + made.stderr
    cases = yaml.safe_load(path.read_text())
    assert [case["clean"] for case in cases] == [LAMP] * 3
    seeds = {defect["with"] for case in cases for defect in case["defects"]}
    assert seeds == {"category: Kitchen", "offer.price: 64.5"}

    def run_with(old, new):
        defect = {"category": "fact", "replace": old, "with": new}
        path.write_text(yaml.safe_dump([cases[0] | {"defects": [defect]}]))
        done = project.run("profile", "test", "reminder")
        return done.returncode, done.stdout + done.stderr

    assert run_with("49.9", "64.5")[0] == 0
    status, screen = run_with(',"A steady base"', "")
    assert status != 0 and "bullets[1]: A steady base" in screen
    for old, new in ("Lighting", "Garden"), ("49.9", "cheap"):
        status, screen = run_with(old, new)
        assert status != 0 and "breaks output_schema" in screen and not project.calls


def test_show_and_profile_test_follow_an_edit(stack, project):
    shop = Shop(stack, "edits")
    project.writer = writer(LAMP | {"category": "Kitchen"})
    shop.send(product("e1", tier="gold"))
    finish(project, stack)
    edit = LAMP | {"bullets": ["Easy to clean", *LAMP["bullets"]], "category": "Furniture"}
    decide(stack, "e1", "edit", fields=edit | {"title": 'The "Luna" table lamp'})
    finish(project, stack)

    screen = shop.run("show", "e1").stdout
    for line in (
        "| offer.price: 49.9",
        '      category: "Kitchen"',
        'category: "Kitchen" → "Lighting"',
        'bullets[0] added: "Easy to clean"',
        "[-desk-]{+table+}",
    ):
        assert line in screen, screen
    assert "bullets[1] " not in screen and "{}" not in screen and "\u2067" not in screen
    record = json.loads(shop.run("show", "--json", "e1").stdout)
    assert record["drafts"][1]["fields"] == json.loads(record["drafts"][1]["text"]) == LAMP
    assert record["withheld_output"]["fields"]["bullets"] == edit["bullets"]
    assert record["critiques"][0]["issues"][0]["field"] == "category"
    assert '"Kitchen"' in shop.run("report", "--batch", "edits", "--json").stdout

    models = yaml.safe_load(project.profile.read_text())["models"]
    (project.folder / "profiles/edits.yaml").write_text(
        json.dumps(shop.profile | {"models": models})
    )
    database = f"--database.conninfo={stack.conninfo_of(OPERATOR)}"
    done = project.run("profile", "test", "--batch=edits", database, "--save")
    assert len(project.calls) == 3, done.stdout + done.stderr
    prompts = [call.prompt for call in project.calls]
    for undone in "desk lamp\nbullets", "bullets[0]: Warm", "category: Lighting":
        assert sum(undone in prompt for prompt in prompts) == 1
    project.run("profile", "test", "edits")
    assert len(project.calls) == 3


def test_a_changed_schema_keeps_what_is_still_valid(stack, project):
    shop = Shop(stack, "schema")
    shop.send(product("plain"), product("approved", tier="gold"), product("edited", tier="gold"))
    finish(project, stack)
    shop.approve("approved")
    decide(stack, "edited", "edit", fields=LAMP | {"category": "Furniture"})
    finish(project, stack)
    values, held = shop.values(), shop.states()
    assert set(held.values()) == {"held"}

    shop.change_members(title=STRING | {"maxLength": 60})
    assert shop.rerun()["unchanged"] == 3
    assert (finish(project, stack), shop.values(), shop.states()) == ([], values, held)

    shop.change_members(title=STRING | {"description": "Without the brand."})
    shop.rerun()
    assert (finish(project, stack), shop.states()) == (["critic"] * 3, held)

    shop.change_members(category={"enum": ["Lighting", "Kitchen"]})
    assert shop.rerun()["repaired"] == 1
    finish(project, stack)
    assert shop.values()["edited"] == LAMP
    assert shop.states() == held | {"edited": "needs_approval"}

    members = shop.profile["output_schema"]["properties"]
    shop.change(output_schema=SCHEMA | {"properties": dict(reversed(members.items()))})
    shop.rerun()
    finish(project, stack)
    assert list(shop.values()["approved"])[0] == "specs"
    assert shop.states()["approved"] != "held"

    project.writer = writer(LAMP | {"offer": {"price": 59.9}})
    shop.send(product("plain", price="59.90"))
    finish(project, stack)
    assert shop.values()["plain"]["offer"] == {"price": 59.9}


def test_a_profile_can_switch_between_fields_and_a_schema(stack, project):
    names = ["title", "blurb"]
    shop = Shop(stack, "switch", output_schema=None, fields=names)
    shop.send(product("s1", tier="gold"))
    finish(project, stack)
    edit = {"title": "My lamp", "blurb": "My own words."}
    decide(stack, "s1", "edit", fields=edit)
    finish(project, stack)

    strings = {"type": "object", "properties": dict.fromkeys(names, STRING)}
    shop.change(fields=None, output_schema=strings)
    shop.rerun()
    assert (finish(project, stack), shop.values()) == ([], {"s1": edit})
    assert shop.states() != {"s1": "held"}

    shop.change(fields=names, output_schema=None)
    shop.rerun()
    assert (finish(project, stack), shop.texts()) == ([], {"s1": "My lamp\n\nMy own words."})

    shop.change(fields=None, output_schema=SCHEMA)
    assert shop.rerun()["rewritten"] == 1
    finish(project, stack)
    assert shop.values() == {"s1": LAMP}
    shop.change(fields=names, output_schema=None)
    assert shop.rerun()["rewritten"] == 1
    finish(project, stack)
    assert shop.texts()["s1"].startswith("A desk lamp\n\n")


def test_a_bare_number_states_a_value(stack, project):
    shop = Shop(stack, "prices", hold=None, once_per="change")
    shop.send(product("stated"), product("unstated"))
    finish(project, stack)
    shop.change(stakes="high")  # The new revisions wait, so the old outputs stay in use.
    shop.send(product("stated", price="69.90"), product("unstated", old_price="80.00"))
    finish(project, stack)
    query = "SELECT id, states_old_value FROM draftmill.v_current_output WHERE profile = 'prices'"
    assert dict(stack.sql(query)) == {"stated": True, "unstated": False}


def test_the_judge_compares_whole_records_without_private_values(stack, project):
    baseline = Shop(stack, "before")
    project.writer = writer(LAMP | {"specs": {"Luna desk lamp": "matte"}})
    baseline.send(product("j1"))
    finish(project, stack)
    Shop(stack, "after", variables=PROFILE["variables"] | {"name": STRING | {"private": True}})
    project.writer = writer(LAMP | {"category": "Furniture"})
    baseline.run("eval", "--baseline=before", "--profile=after")
    finish(project, stack)
    [(batch,)] = stack.sql("SELECT batch FROM draftmill.evaluation")
    stack.draftmill("judge", f"--batch={batch}", env={"DRAFTMILL_JUDGE_MODEL": "critiquing"})
    assert len(project.calls) == 2
    for call in project.calls:
        assert "category: Lighting" in call.prompt and "category: Furniture" in call.prompt
        assert "offer.price: 49.9" in call.prompt and "Luna desk lamp" not in call.prompt
