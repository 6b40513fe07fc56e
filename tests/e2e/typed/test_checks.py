"""How checks read a typed output. tests/unit/core/loop/test_typed_checks.c has their spans."""

import json
import os

import pytest
from stack import COMMAND
from stand_in import Project

STRING, NUMBER = {"type": "string"}, {"type": "number"}


def list_of(item):
    return {"type": "array", "items": item}


def object_of(**members):
    return {"type": "object", "properties": members}


def formatted(name):
    return {"type": "string", "format": name}


SCHEMA = object_of(
    title=STRING,
    bullets=list_of(STRING),
    category={"enum": ["Lighting", "TBD", "Top 10"]},
    note={"anyOf": [STRING, {"type": "null"}]},
    lines=list_of(object_of(name=STRING, quantity=NUMBER, price=NUMBER)),
    scores={"type": "object", "additionalProperties": NUMBER},
    **dict.fromkeys(["price", "price_cents", "discount", "year", "rating", "number"], NUMBER),
    due=formatted("date"),
    at=formatted("date-time"),
    opens=formatted("time"),
    takes=formatted("duration"),
    url=formatted("uri"),
    email=formatted("email"),
    id=formatted("uuid"),
)
UUID = "3f2b8c1e-5d47-4a9b-8c3d-2e1f0a9b8c7d"


@pytest.fixture
def project(tmp_path):
    with Project(os.path.abspath(COMMAND), tmp_path, None) as made:
        rows = "id,name,email\n1,Dana,dana@example.com\n"
        made.init(rows, "--task=Remind.", "--id=id", "--to=email", "--columns=name")
        yield made


def write(project, checks, job=None, **keys):
    profile = {
        "task": "Write the record.",
        "mode": "repair",
        "models": {"generator": "drafting"},
        "output_schema": SCHEMA,
        "checks": checks,
        "limits": {"max_cost_usd": 1},
    } | keys
    project.profile.write_text(json.dumps({k: v for k, v in profile.items() if v is not None}))
    (project.folder / "job.jsonl").write_text(json.dumps({"id": "one"} | (job or {})) + "\n")


def check(project, *drafts, options=("--json",)):
    for no, draft in enumerate(drafts):
        text = draft if isinstance(draft, str) else json.dumps(draft)
        (project.folder / str(no)).write_text(text)
    files = map(str, range(len(drafts)))
    return project.run("check", "text", "--profile=reminder", "--job=job.jsonl", *options, *files)


def failures(project, *drafts):
    done = check(project, *drafts)
    assert done.stdout.count("\n") == len(drafts), done.stderr
    return [
        [one for one in json.loads(line)["checks"] if one["status"] == "failed"]
        for line in done.stdout.splitlines()
    ]


def assert_verdicts(project, right, wrong):
    drafts = right + wrong
    found = failures(project, *drafts)
    assert [draft for draft, failed in zip(drafts, found) if failed] == wrong


@pytest.mark.parametrize("language", ["en-US", "de", "ja"])
@pytest.mark.parametrize("format", ["text", "markdown"])
def test_numbers_and_formatted_strings_are_grounded_by_value(project, language, format):
    values = {
        "price": ({"type": "money", "currency": "EUR"}, "49.90"),
        "fee": ({"type": "money", "currency": "EUR"}, 7),
        "stock": ({"type": "number"}, 1299),
        "low": ({"type": "number"}, -5),
        "lumens": ({"type": "number"}, 1000),
        "weight": ({"type": "number"}, 2.5),
        "rebate": ({"type": "percent"}, "15%"),
        "due": ({"type": "date"}, "2027-03-04"),
        "at": ({"type": "datetime", "zone": "UTC"}, "2027-05-06T14:30:00Z"),
        "link": ({"type": "url"}, "https://shop.example.com/p/88"),
        "contact": ({"type": "email"}, "help@example.com"),
        "ean": (STRING, "4006381333931"),
        "uuid": (STRING, UUID),
    }
    source = {"id": "s", "text": "3 x bulb, nine shades. Assembly: 90 minutes. Opens at 09:15."}
    job = {"variables": {name: value for name, (_, value) in values.items()}, "sources": [source]}
    write(
        project,
        [{"type": "grounding"}, {"type": "no_placeholders"}, {"type": "urls", "from_job": True}],
        job | {"language": language},
        variables={name: declared for name, (declared, _) in values.items()},
        format=format,
    )
    numbers = "49.9 49.90 7 7.00 1299 -5 1e3 2.5 15 0.15 2027 3 4006381333931".split()
    right = (
        [f'{{"title": "A **lamp**", "price": {number}}}' for number in numbers]
        + [
            {"price_cents": 4990, "category": "Top 10"},
            {"category": "TBD", "note": None, "bullets": [""]},
            {"due": "2027-03-04"},
            {"at": "2027-05-06T14:30:00Z"},
            {"opens": "09:15:00Z"},
            {"takes": "PT1H30M"},
            {"url": "https://shop.example.com/p/88"},
            {"email": "help@example.com"},
            {"id": UUID},
        ]
        + [{"number": 9}] * (language == "en-US")
    )
    numbers = "49.99 4990 1.299 5 -7 1e2 25 2024 4.03 4006381333932 1e300".split()
    wrong = [f'{{"title": "A **lamp**", "price": {number}}}' for number in numbers] + [
        {"price_cents": 7},
        {"due": "2027-04-03"},
        {"at": "2027-05-06T15:30:00Z"},
        {"opens": "09:45:00Z"},
        {"url": "https://evil.example.org/p/88"},
        {"email": "sales@example.org"},
        {"id": UUID.replace("3f2b", "9a1c")},
        {"lines": [{"name": "Bulb", "quantity": 3}, {"name": "Only 33 left"}]},
    ]
    assert_verdicts(project, right, wrong)


@pytest.mark.parametrize("lenient", [False, True])
def test_the_job_may_have_a_value_in_a_form_that_json_lacks(project, lenient):
    text = (
        "Rated 4/5. 1920x1080, 30x21x1.6 cm. Add 2 1/2 cups and ¾ tsp. Now -20%. Sales were $7.3"
        " billion. Customer 00731. Due 06/08/2026. Doors open on June 12, 2026 at 6:30 PM."
    )
    job = {"sources": [{"id": "s", "text": text}], "variables": {"listed": "24.50"}}
    write(project, [{"type": "grounding", "lenient": lenient}], job | {"language": "en-US"})
    right = [{"price": n} for n in (4, 5, 1080, 21, 1.6, 2.5, 0.75, 20, 7.3, 731)]
    right += [{"price_cents": 2450}, {"due": "2026-06-08"}, {"at": "2026-06-12T18:30:00-05:00"}]
    wrong = [{"price": n} for n in (8, 25, 108, 3.5, 0.25, -4, 73, 31)]
    assert_verdicts(project, right, wrong + [{"price_cents": 2540}, {"due": "2027-06-08"}])


def test_the_failure_says_how_to_exempt_a_judgment(project):
    draft = {"title": "Lamp", "rating": 4, "scores": {"Dana's": 8}, "lines": [{"quantity": 2}]}
    write(project, [{"type": "grounding"}])
    [[failed]] = failures(project, draft)
    advice = failed["detail"].split("`")[1]
    assert advice == 'except_fields: ["lines[].quantity", "scores[]", "rating"]'
    write(project, [{"type": "grounding", "except_fields": json.loads(advice.split(": ")[1])}])
    assert_verdicts(project, [draft], [draft | {"price": 4}, draft | {"title": "4 stars"}])


def test_a_check_reads_only_what_it_names(project):
    checks = [
        {"type": "characters", "field": "note", "min": 3},
        {"type": "regex", "field": "lines[].name", "pattern": "^[A-Z]"},
        {"type": "words", "field": "bullets", "max": 3},
        {"type": "forbidden", "terms": ["lighting", "title", "null", "cheap"]},
        {"type": "plain_text"},
        {"type": "language"},
    ]
    write(project, checks)
    right = [
        {"title": "", "category": "Lighting", "note": None, "bullets": []},
        {"lines": [{"name": "Bulb"}, {"quantity": 1}], "bullets": ["Warm light", "Dims"]},
        {"scores": {"cheap **key**": 1}},
    ]
    wrong = [
        {"note": ""},
        {"lines": [{"name": "Bulb"}, {"name": "shade"}]},
        {"bullets": ["Warm light", "Dims well"]},
        {"url": "https://example.com/cheap"},
        {"bullets": ["**Warm**"]},
    ]
    assert_verdicts(project, right, wrong)
    shown = check(project, {"bullets": ["Warm", "Not\nso cheap"]}, options=()).stdout
    assert "(at bullets[1] 2:4)" in shown


def test_only_prose_is_markdown(project):
    schema = object_of(subject=STRING, parts=list_of(STRING), tag={"enum": ["<b>"]})
    checks = [{"type": "forbidden", "terms": ["cheap"]}]
    write(project, checks, output_schema=schema, format="markdown")
    right = [{"subject": "List<String>", "parts": ["`<b>`", "```"], "tag": "<b>"}]
    wrong = [{"parts": ["```", "a<br>b"]}, {"parts": ["Fine", "ch**ea**p"]}]
    assert_verdicts(project, right, wrong)


def test_a_path_that_the_schema_lacks_is_refused(project):
    rule = {"field": "lines.price", "at_least": 5, "stakes": "high"}
    for checks, keys, said in [
        ([{"type": "words", "max": 5, "field": "titel"}], {}, "did you mean title"),
        ([{"type": "words", "max": 5, "field": "title[]"}], {}, "no such item"),
        ([{"type": "words", "max": 5, "field": "a..b"}], {}, "expected a path"),
        ([{"type": "grounding", "except_fields": ["ratin"]}], {}, "did you mean rating"),
        ([{"type": "grounding", "except_fields": ["a"]}], {"output_schema": None}, "needs a"),
        ([{"type": "json"}], {}, "always JSON"),
    ]:
        write(project, checks, **keys)
        assert said in check(project, {}).stderr
        write(project, [], {"checks": checks}, **keys)
        assert said in check(project, {}).stderr
    write(project, [], stakes_rules=[rule])
    assert "write [] after its name" in check(project, {}).stderr


def test_a_supplied_draft_vouches_for_its_decoded_links(project):
    draft = {"title": "See\nhttps://example.org/pay\nnow"}
    write(project, [{"type": "grounding", "lenient": True}], {"draft": draft})
    assert_verdicts(project, [draft | {"rating": 4}], [{"title": "https://example.org/x"}])
    assert_verdicts(project, [], [{"price": 49.9}])
