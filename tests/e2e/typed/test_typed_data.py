"""Typed outputs in the database, the topics and exports: decisions, supplied drafts and erasure."""

import csv
import io
import json
import pathlib
import re
import subprocess
import uuid

import pytest
import stand_in
import verify
from jobs import QUICK_GROUP, send
from reviews import decide, message, review_of, set_undo_seconds, state_of, wait_settled
from stack import Stack, own_config, wait_until
from ui import WebUI

STRING, NUMBER = {"type": "string"}, {"type": "number"}
SCHEMA = {
    "type": "object",
    "required": ["title", "price", "bullets", "category"],
    "properties": {
        "title": STRING | {"maxLength": 40},
        "id": {"type": "integer"},
        "price": NUMBER,
        "bullets": {"type": "array", "items": STRING, "minItems": 1},
        "category": {"enum": ["Lighting", "Kitchen"]},
        "size": {"type": "object", "properties": {"width": NUMBER, "depth": NUMBER}},
        "specs": {"type": "object", "additionalProperties": STRING | {"maxLength": 20}},
    },
}
PROFILE = {
    "task": "Write the listing.",
    "mode": "critic_refiner",
    "events": "drafts",
    "models": {"generator": "drafting", "critic": "critiquing"},
    "output_schema": SCHEMA,
    "checks": [{"name": "rival", "type": "forbidden", "terms": ["Rivalware"]}],
    "limits": {"max_cost_usd": 1},
}
LIST = {"type": "array", "items": STRING}
PROFILES = {
    "record": PROFILE,
    "list": PROFILE | {"output_schema": LIST},
    "template": PROFILE | {"template": {"teaser": "New: {{title}}"}},
    "strings": {key: PROFILE[key] for key in PROFILE if key != "output_schema"}
    | {"fields": ["subject", "body"]},
}
LAMP = (
    '{"title":"A \\"lamp\\"","id":12345678901234567890123,"price":1.50,'
    '"bullets":["Bright",""],"category":"Lighting","specs":{"zebra":"Yes","ant":"No"}}'
)
SHUFFLED = (
    '{"specs": {"zebra": "Yes", "ant": "No"}, "category": "Lighting", "size": null, "price": 1.50,'
    ' "bullets": ["Bright", ""], "id": 12345678901234567890123, "title": "A \\"lamp\\""}'
)
PLAIN = {"title": "Pan", "price": 2, "bullets": ["Wide"], "category": "Kitchen"}
KEY, VALUE = "Quokkakey", "Wombatvalue"
CONFIRMED = ["confirmed:figures"]
WRITTEN = PLAIN | {"id": 12345678901234567890, "bullets": [VALUE]}
FIXES = {"Lamps": "Lighting", "gloomy": "warm", "Wide": "Deep"}


def writer(prompt, schema):
    """The draft for a quince has two faults. An edit is one of FIXES, or changes nothing."""
    if "edits" not in schema["properties"]:
        faulty = WRITTEN | {"category": "Lamps", "specs": {KEY: "Très gloomy"}}
        return {"output": faulty if "quince" in prompt else PLAIN}
    spans = re.findall(r'^span (\d+).* wrong: "(.*)"$', prompt, re.M)
    return {"edits": [{"span": int(no), "text": FIXES.get(old, old)} for no, old in spans]}


def critic(prompt, schema):
    passed = stand_in.critique(prompt, schema)
    if "Très gloomy" not in prompt:
        return passed
    issue = {
        "category": next(iter(passed["ratings"])),
        "field": f"specs.{KEY}",
        "snippet": "gloomy",
        "suggestion": f"{KEY} is warm.",
        "severity": 4,
    }
    return passed | {"issues": [issue], "score": 40, "verdict": "fail"}


@pytest.fixture(scope="module")
def stack(tmp_path_factory):
    folder = tmp_path_factory.mktemp("typed")
    config = own_config(folder)
    for name, profile in PROFILES.items():
        (pathlib.Path(config).parent / f"profiles/{name}.yaml").write_text(json.dumps(profile))
    with stand_in.Project(None, folder, writer) as model, Stack(config) as stack:
        model.critic = critic
        url = f"http://127.0.0.1:{model.server.server_port}/v1"
        stack.settings.update(QUICK_GROUP, DRAFTMILL_PROVIDERS_OPENAI_BASE_URL=url)
        stack.stand_in = model
        stack.create_database()
        stack.start_broker()
        set_undo_seconds(stack, 0)
        stack.start_worker()
        yield stack


def submit(stack, id, draft, profile="record", **more):
    """`draft` is JSON, so that its numbers keep their digits."""
    head = json.dumps({"id": id, "profile": profile, **more})
    stack.produce("draftmill.jobs", f'{head[:-1]}, "draft": {draft}}}')


def new_review(stack, id, draft=json.dumps(PLAIN), **more):
    submit(stack, id, draft, stakes="high", **more)
    return wait_until(lambda: review_of(stack, id), what=f"the review of {id}")


def output_of(stack, id):
    query = "SELECT text, fields::text FROM draftmill.v_output WHERE id = %s AND text IS NOT NULL"
    text, fields = wait_until(lambda: stack.sql(query, [id]), what=f"the output of {id}")[0]
    assert text == fields
    return text


def event_of(stack, id, kind):
    query = (
        "SELECT convert_from(o.payload, 'UTF8') FROM draftmill.outbox o"
        " JOIN draftmill.job USING (job_no) WHERE id = %s AND kind = %s ORDER BY job_no DESC"
    )
    return wait_until(lambda: stack.sql(query, [id, kind]), what=f"{kind} of {id}")[0][0]


def refusal_of(stack, decision_id):
    query = "SELECT reason, detail FROM draftmill.v_decision WHERE decision_id = %s"
    query += " AND state = 'refused'"
    return wait_until(lambda: stack.sql(query, [decision_id]), what="a refusal")[0]


def dead_letter(stack, marker):
    query = "SELECT reason, detail FROM draftmill.dead_letter WHERE position(%s IN value) > 0"
    return wait_until(lambda: stack.sql(query, [marker.encode()]), what="a dead letter")[0]


def by_topic(stack, review, fields, **more):
    edit = message(review, "edit", **more)
    stack.produce("draftmill.decisions", f'{json.dumps(edit)[:-1]}, "fields": {fields}}}')
    return edit["decision_id"]


def export(stack, batch, *options):
    return stack.draftmill("export", "--batch", batch, *options).stdout


def test_a_supplied_value_keeps_its_digits_in_the_order_of_the_schema(stack):
    submit(stack, "value", SHUFFLED, batch="digits")
    submit(stack, "string", json.dumps(SHUFFLED), batch="digits")
    assert output_of(stack, "value") == output_of(stack, "string") == LAMP
    assert f'"fields":{LAMP}' in event_of(stack, "value", "outcome")
    assert f'"draft_fields":{LAMP}' in event_of(stack, "value", "draft")
    wait_until(lambda: export(stack, "digits", "--json").count(f'"fields":{LAMP}') == 2)
    assert export(stack, "digits").count(",12345678901234567890123,1.50,") == 2
    assert f'"fields":{LAMP}' in stack.draftmill("show", "--json", "value").stdout


def test_a_supplied_draft_is_repaired_and_its_issues_name_values(stack):
    draft = json.dumps(PLAIN | {"title": "Wide", "category": "Lamps"})
    submit(stack, "broken", draft, issues=[{"field": "bullets[0]", "suggestion": "It is deep."}])
    fixed = {"title": "Wide", "category": "Lighting", "bullets": ["Deep"]}
    assert json.loads(output_of(stack, "broken")) == PLAIN | fixed


@pytest.mark.parametrize(
    "draft, more, reason, detail",
    [
        ('"{nope"', {}, "wrong_type", "draft: must be JSON"),
        (json.dumps('["\\u0000"]'), {"profile": "list"}, "wrong_type", "draft: must be JSON"),
        ("[1]", {"profile": "strings"}, "wrong_type", "draft: must be a string, or a map"),
        ('{"body": 1}', {"profile": "strings"}, "wrong_type", "draft.body: must be a string"),
        (LAMP, {"issues": [{"field": "x", "suggestion": "y"}]}, "unknown_field", "issues[0].field"),
    ],
)
def test_a_draft_that_means_nothing_is_a_dead_letter(stack, draft, more, reason, detail):
    id = str(uuid.uuid4())
    submit(stack, id, draft, **more)
    found = dead_letter(stack, id)
    assert found[0] == reason and found[1].startswith(detail)


def test_lists_with_one_flat_text_are_different_jobs_and_texts(stack):
    first = new_review(stack, "two", '["a","b"]', profile="list")
    second = new_review(stack, "one", '["a\\n\\nb"]', profile="list")
    assert first.fields == ["a", "b"] and first.draft_sha256 != second.draft_sha256
    submit(stack, "two", '["a","c"]', profile="list", stakes="high")
    assert dead_letter(stack, '["a","c"]')[0] == "conflict"
    by_topic(stack, second, "[]")
    assert output_of(stack, "one") == "[]"


def test_an_edit_is_arranged_however_it_arrives(stack):
    by_topic(stack, new_review(stack, "topic"), SHUFFLED, override=CONFIRMED)
    review, id = new_review(stack, "text"), str(uuid.uuid4())
    edit = dict(text=SHUFFLED, decision_id=id, override=CONFIRMED)
    decide(stack, review, "edit", **edit)
    assert output_of(stack, "topic") == output_of(stack, "text") == LAMP
    assert f'"fields":{LAMP}' in event_of(stack, "topic", "reviewed")
    assert decide(stack, review, "edit", **edit).state == "final"
    assert decide(stack, review, "edit", **edit | {"text": json.dumps(PLAIN)})[2] == "id_in_use"
    assert stack.sql("SELECT body FROM draftmill.final_text(%s)", [review.job_no]) == [(LAMP,)]
    decide(stack, new_review(stack, "jsonb"), "edit", fields=PLAIN | {"title": ""})
    assert list(json.loads(output_of(stack, "jsonb")).items()) == [*(PLAIN | {"title": ""}).items()]


def test_an_edit_that_breaks_the_schema_is_refused_with_its_place(stack):
    review = new_review(stack, "refused")
    for edit, place in [({"category": "Lamps"}, "category"), ({"bullets": [1]}, "bullets[0]")]:
        answer = decide(stack, review, "edit", fields=PLAIN | edit)
        reason, detail = refusal_of(stack, answer.decision_id)
        assert reason == "failed_check" and f"schema ({place}" in detail.replace("`", "")
    assert dead_letter(stack, by_topic(stack, review, "[1]"))[0] == "failed_check"
    overriding = decide(stack, review, "edit", fields=[1], override=["schema"])
    assert overriding.reason == "override_forbidden"
    assert decide(stack, review, "edit", text="{nope").reason == "no_text"
    twice = decide(stack, review, "edit", text='{"title": "a", "title": "b"}')
    assert refusal_of(stack, twice.decision_id)[0] == "invalid"
    strings = new_review(stack, "strings", '{"subject": "A", "body": "B"}', profile="strings")
    assert dead_letter(stack, by_topic(stack, strings, '{"body": 1}'))[0] == "wrong_type"


def test_an_invalid_draft_cannot_be_approved(stack):
    review = new_review(stack, "invalid", json.dumps(PLAIN | {"category": "Garden"}))
    assert decide(stack, review, "approve").reason == "failed_check"
    assert decide(stack, review, "approve", override=["schema"]).reason == "override_forbidden"
    unchanged = decide(stack, review, "edit", fields=review.fields, override=["rival", *CONFIRMED])
    assert refusal_of(stack, unchanged.decision_id)[0] == "failed_check"
    assert not stack.sql("SELECT FROM draftmill.output WHERE job_no = %s", [review.job_no])
    checks = json.loads(event_of(stack, "invalid", "opened"))["drafts"][0]["checks"]
    assert [check["paths"] for check in checks if check["status"] == "failed"] == [["category"]]


def test_a_held_edit_is_released_and_a_later_round_starts_from_the_same_json(stack):
    first = new_review(stack, "held", SHUFFLED, batch="held", hold=True)
    decide(stack, first, "revise", note="Read it again.")
    review = wait_until(lambda: (found := review_of(stack, "held")) != first and found)
    drafts = "SELECT text FROM draftmill.v_trail WHERE id = 'held' AND draft = 1"
    assert stack.sql(drafts) == [(LAMP,), (LAMP,)]
    answer = decide(stack, review, "edit", text=SHUFFLED, override=CONFIRMED)
    wait_until(lambda: state_of(stack, answer.decision_id)[0] == "final")
    stack.draftmill("batch", "release", "held")
    assert output_of(stack, "held") == LAMP
    assert f'"fields":{LAMP}' in event_of(stack, "held", "released")


def test_csv_has_a_column_for_each_member_and_is_read_back(stack, tmp_path):
    rows = (
        "id,draft.title,draft.id,draft.price,draft.bullets,draft.category,draft.size.width\n"
        'c1,12,,-1e-5,"[""a""]",Kitchen,\n'
        'c2,=1+A1,7,1.50,"[""b""]",Kitchen,2.0\n'
    )
    (tmp_path / "rows.csv").write_text(rows)
    stack.draftmill("submit", f"{tmp_path}/rows.csv", "--profile=record", "--batch=csv")
    submit(stack, "c3", '["x"]', profile="list", batch="csv")
    assert output_of(stack, "c1").startswith('{"title":"12","price":-1e-5,"bullets":["a"]')
    assert output_of(stack, "c2") and output_of(stack, "c3")
    text = wait_until(lambda: (found := export(stack, "csv")).count("\n") == 4 and found)
    header = "id,text,title,fields.id,price,bullets,category,size.width,size.depth,specs,"
    assert text.startswith("\ufeff" + header)
    assert sorted(row[:10] for row in list(csv.reader(io.StringIO(text)))[1:]) == [
        ["c1", "", "12", "", "-1e-5", '["a"]', "Kitchen", "", "", ""],
        ["c2", "", "'=1+A1", "7", "1.50", '["b"]', "Kitchen", "2.0", "", ""],
        ["c3", '["x"]', *[""] * 8],
    ]
    with WebUI(stack, operators=["Ana"]) as ui:
        assert ui.person("Ana").get("/jobs.csv?batch=csv").html.splitlines() == text.splitlines()
    export(stack, "csv", f"--dir={tmp_path}/files")
    assert (tmp_path / "files/c3.json").read_text() == '["x"]\n'
    export(stack, "csv", f"--dir={tmp_path}/pages", "--format=html")
    assert "<dt>size.width</dt>" in (tmp_path / "pages/c2.html").read_text()


def test_csv_has_the_members_of_templates_and_no_formula(stack):
    draft = PLAIN | {"title": "@SUM(A1)", "price": -2, "specs": {"=A1": "=A2"}}
    submit(stack, "teaser", json.dumps(draft), profile="template", batch="teaser")
    text = wait_until(lambda: (found := export(stack, "teaser")).count("\n") == 2 and found)
    [row] = csv.DictReader(io.StringIO(text))
    assert (row["title"], row["price"], row["teaser"]) == ("'@SUM(A1)", "-2", "New: @SUM(A1)")
    assert row["specs"] == '{"=A1":"=A2"}' and "text" not in row and "size" not in row


def test_sql_has_the_flat_text_and_the_paths_of_c(stack):
    body = '{"a.b":["é\\n",""]," x":{"n":1.50},"t":null}'
    query = "SELECT path, start, part FROM draftmill.flat_values(%s) ORDER BY start"
    assert stack.sql(query, [body]) == [
        ("", 0, "{}"),
        ('["a.b"]', 4, "[]"),
        ('["a.b"][0]', 8, "é\n"),
        ('["a.b"][1]', 13, '""'),
        ('[" x"]', 17, "{}"),
        ('[" x"].n', 21, "1.50"),
        ("t", 27, "null"),
    ]


@pytest.mark.parametrize("table", ["draft", "decision", "output"])
def test_verify_tells_lists_with_one_flat_text_apart(stack, table):
    review = new_review(stack, f"changed-{table}", '["a","b"]', profile="list")
    decide(stack, review, "edit", text='["a","b"]')
    output_of(stack, f"changed-{table}")
    wait_settled(stack)
    change = (
        f"SET session_replication_role = replica; UPDATE draftmill.{table} SET body = %s"
        " WHERE job_no = %s; RESET session_replication_role"
    )
    stack.sql(change, ['["a\\n\\nb"]', review.job_no])
    found = stack.draftmill("verify", check=False)
    stack.sql(change, ['["a","b"]', review.job_no])
    assert found.returncode == 1 and str(review.job_no) in found.stdout
    stack.draftmill("verify", "--results")


def test_a_job_survives_a_crash_and_erasure_reaches_its_keys(stack):
    def kill_the_worker(prompt, schema):
        stack.stand_in.critic = critic
        stack.workers[-1].kill()
        return critic(prompt, schema)

    victim, stack.stand_in.critic = stack.workers[-1], kill_the_worker
    job = {"id": "erased", "profile": "record", "stakes": "high", "data_subject": "c-7"}
    send(stack, job | {"variables": {"fruit": "quince"}})
    wait_until(lambda: not victim.alive, what="the critique of the repaired draft")
    stack.bury(victim)
    stack.start_worker()
    review = wait_until(lambda: review_of(stack, "erased"), what="the review")
    assert review.fields == WRITTEN | {"category": "Lighting", "specs": {KEY: "Très warm"}}
    trail = stack.sql("SELECT origin, issues FROM draftmill.v_trail WHERE id = 'erased'")
    assert [origin for origin, _ in trail] == ["generated", "repaired", "refined"]
    opened = json.loads(event_of(stack, "erased", "opened"))
    path = f"specs.{KEY}"
    assert trail[1][1][0]["field"] == opened["critiques"][0]["issues"][0]["field"] == path
    assert json.loads(event_of(stack, "erased", "edits.2"))["edits"] == [
        {"field": path, "at": 6, "length": 6, "old": "gloomy", "new": "warm"}
    ]
    for edit in {KEY: 1}, {"specs": {KEY: "x" * 30}}, {"specs": {KEY: "Rivalware"}}:
        answer = decide(stack, review, "edit", fields=PLAIN | edit)
        assert refusal_of(stack, answer.decision_id)[0] == "failed_check"
    dead_letter(stack, by_topic(stack, review, json.dumps({KEY: 1})))
    decide(stack, review, "approve")
    assert KEY in output_of(stack, "erased")
    wait_settled(stack)
    verify.everything(stack, lost=True)
    stack.draftmill("verify")

    stack.sql("SELECT draftmill.erase('c-7')")
    wait_settled(stack)
    dump = subprocess.check_output(["pg_dump", "--data-only", stack.conninfo], text=True)
    lines = "\n".join([dump, *(worker.log() for worker in stack.workers)]).split("\n")
    for word in KEY, VALUE, "gloomy":
        forms = word, word.lower(), word.encode().hex()
        assert [line[:200] for line in lines if any(form in line for form in forms)] == []
    stack.draftmill("verify")
