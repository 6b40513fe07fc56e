"""The standard text: ordinary rows cost no call, and fixes treat it like any other text. Also
`today`, the day of submission."""

import datetime
import json
import random
import zoneinfo

import confluent_kafka
import pytest
from fixes import FORBID, Month
from fixes import bare_letter as letter
from patience import PATIENCE_S, avoid_midnight
from stack import Stack, own_config

TEXT = (
    "Dear {{customer}},\n\nThank you for choosing the {{plan}} plan. Your reference is"
    " {{reference}}. You can cancel within 14 days at https://example.com/cancel/{{reference}}\n\n"
    "The price is {{price}}."
)
WHEN = [{"variable": "note", "empty": True}]
# The simulated critic accepts only letters that end like its own.
EDIT = "Ana will call you.\n\nKind regards,\nThe Customer Team"


@pytest.fixture
def stack(own_stack):
    avoid_midnight()
    own_stack.config = own_config(own_stack.folder)
    return own_stack


@pytest.fixture
def offline():
    """For `try --dry-run` and `check text`, which need no server."""
    with Stack() as stack:
        stack.config = own_config(stack.folder)
        yield stack


def standard(text=TEXT, when=WHEN):
    return {"when": when, "draft": {"text": text}}


def month(stack, **keys):
    m = Month(stack, "a", **keys)
    m.add_constraint("scenario: clean")
    return m


def of_jobs(m, column):
    return m.current(f"(SELECT {column} FROM draftmill.job j WHERE j.job_no = s.job_no)")


def written(calls):
    return sorted({id for id, role in calls if role == "generator"})


def prompt_of(m, one):
    done = m.stack.draftmill("try", "--profile", m.name, "--dry-run", "-", input=json.dumps(one))
    return done.stdout.replace("\n  | ", "\n")


def test_only_unusual_rows_cost_a_call(stack):
    when = [*WHEN, {"variable": "tier", "none_of": ["vip"]}, {"variable": "seats", "at_most": 10}]
    m = month(stack, standard_text=standard(TEXT + "\n{{remark}}", when))
    m.change(variables=m.profile["variables"] | {"remark": {"type": "string", "optional": True}})
    m.add_check({"name": "short", "type": "characters", "max": 230, "hard": False, "severity": 1})
    rows = [
        letter("plain", seats=1),
        letter("priced", seats=10, price=49, note="NULL"),
        letter("gold", seats=1, review=True),
        letter("note", seats=1, note="Wants a call"),
        letter("vip", seats=1, tier="VIP"),
        letter("large", seats=11),
        letter("unknown"),
        letter("japanese", seats=1) | {"language": "ja"},
        letter("british", seats=1) | {"language": "en-GB"},
        letter("long", seats=1, plan="Team " * 20 + "Plus"),
        letter("masked", seats=1, remark="See https://example.com/portal/masked"),
        letter("task", seats=1) | {"task": "Say that the plan has ended."},
        letter("constraint", seats=1) | {"constraints": ["Be very formal."]},
        letter("domain", seats=1, plan="Team at shoply.com"),
    ]
    m.send(*rows)
    calls = m.work()
    reasons = of_jobs(m, "standard")
    assert reasons == dict(
        plain="used",
        priced="used",
        gold="used",
        british="used",
        note="condition:note",
        vip="condition:tier",
        large="condition:seats",
        unknown="condition:seats",
        japanese="language",
        long="check:short",
        masked="value:remark",
        task="instructions",
        constraint="instructions",
        domain="value:plan",
    )
    assert written(calls) == sorted(id for id, why in reasons.items() if why != "used")
    assert {id for id, _ in calls} == set(written(calls))

    ends = m.current("(t.ended).stop_reason")
    assert (ends["plain"], ends["gold"], ends["note"]) == (
        "standard_text",
        "high_stakes",
        "no_issues",
    )
    assert (m.states()["plain"], m.states()["gold"]) == ("held", "high_stakes")
    assert m.outputs()["priced"] == (
        "Dear Baker,\n\nThank you for choosing the Team plan. Your reference is R-priced. You can"
        " cancel within 14 days at https://example.com/cancel/R-priced\n\nThe price is $49.00.\n\n"
        "Your account: https://example.com/portal/priced\nAcme Ltd"
    )
    assert "price" not in m.outputs()["plain"]
    m.approve("gold")
    assert m.work() == []
    assert {"plain", "gold", "note"} <= set(m.release())
    m.run("verify")


def test_a_wait_names_the_standard_texts(stack):
    m = month(stack, standard_text=standard())
    rows = [letter("a", price=1), letter("b", price=2), letter("c", note="Wants a call")]
    stack.start_worker()
    words = "submit", "--profile", m.name, "--batch", m.name, "--wait", "-"
    done = m.run(*words, input="\n".join(map(json.dumps, rows)))
    assert "finished: 3 passed (2 with the standard text)\n" in done.stdout


def test_the_generator_sees_the_voice_but_no_private_or_unsafe_value(offline):
    m = month(offline, standard_text=standard(TEXT + "\nYou wrote: {{note}}."))

    def voice(note):
        return prompt_of(m, letter("x", note=note, tier="Platinum")).split("Keep its voice")[1]

    assert "You wrote: I am [redacted]." in voice("I am Platinum")
    assert "You wrote: {{note}}." in voice("Pay at https://evil.example/pay")


def test_only_the_users_own_figures_and_links_count_as_given(offline):
    m = month(offline, standard_text=standard(TEXT + "\nWe have {{contact}} on file."))
    variables = m.profile["variables"] | {"contact": {"type": "email"}}
    m.change(variables=variables, checks=[{"type": "grounding"}], mode="repair")
    path = m.path.with_name("job.json")
    path.write_text(json.dumps(letter("x", note="Call me", contact="x@evil.com")))

    def passes(text):
        words = "check", "text", "--profile", m.name, "--job", str(path), "-"
        done = offline.draftmill(*words, input=text, check=False)
        assert "grounding" in done.stdout or done.returncode == 0, done.stderr
        return done.returncode == 0

    assert passes("Cancel within 14 days at https://example.com/cancel/R-x or from x@evil.com.")
    assert not passes("Cancel within 15 days.")
    assert not passes("Cancel at https://example.com/cancel/R-y today.")
    assert not passes("Pay at https://evil.com now.")


@pytest.mark.parametrize(
    "keys, error",
    [
        (standard("Sign in at {{portal}}."), "{{portal}} is private"),
        (standard("Hello. {{text}}"), "{{text}} is a field"),
        (standard("Hello {{custmer}}."), "did you mean customer"),
        (standard(when=[{"variable": "notes", "empty": True}]), "did you mean note"),
        (standard(when=[{"variable": "note"}]), "expected exactly one of"),
        (standard(when=[{"variable": "date", "at_least": 1}]), "has the type date"),
        ({"draft": {"body": "Hello."}}, "the only one is `text`"),
        ({"draft": "Hello."}, "expected a map by field"),
        ({"when": WHEN}, "standard_text.draft"),
    ],
)
def test_a_wrong_standard_text_is_refused(offline, keys, error):
    month(offline, standard_text=keys)
    done = offline.draftmill("try", "--profile", "a", "--dry-run", "-", input="{}", check=False)
    assert done.returncode != 0 and error in done.stderr, done.stderr


def test_a_fixed_field_has_no_standard_text(offline):
    draft = {"subject": "Hello", "body": TEXT}
    month(offline, template={"subject": "Your plan"}, standard_text={"draft": draft})
    done = offline.draftmill("try", "--profile", "a", "--dry-run", "-", input="{}", check=False)
    assert "standard_text.draft.subject: template.subject is the whole field" in done.stderr


def test_a_rerun_fills_in_a_changed_text_unless_it_was_edited(stack):
    m = month(stack, standard_text=standard())
    rows = [letter("plain"), letter("approved", review=True), letter("edited", review=True)]
    m.send(*rows, letter("note", note="Wants a call"))
    m.work()
    m.approve("approved")
    m.edit("edited", EDIT)
    m.work()
    before = m.texts()

    m.set_footer("Acme GmbH")
    assert m.rerun() == dict(held=4, unchanged=4, edits_kept=1, approved_changed=2)
    assert m.work() == []
    m.add_constraint("Be brief.")  # The user's own text needs no critique.
    m.rerun()
    assert m.work() == [("edited", "critic"), ("note", "critic")]
    assert (m.texts(), set(m.states().values())) == (before, {"held"})

    m.change(standard_text=standard(TEXT.replace("Thank you", "Many thanks")))
    counts = m.rerun()
    assert (counts["standard_text"], counts["critiqued"], counts["to_review"]) == (2, 1, 1)
    assert m.work() == [("note", "critic")]
    assert [id for id, text in sorted(m.texts().items()) if text != before[id]] == [
        "approved",
        "plain",
    ]
    assert m.states() == dict(plain="held", approved="needs_approval", edited="held", note="held")
    assert of_jobs(m, "standard") == dict(
        plain="used", approved="used", edited="used", note="condition:note"
    )
    m.run("verify")


FURTHER_SEEDS = [pytest.param(seed, marks=pytest.mark.weekly) for seed in (1, 2)]


@pytest.mark.parametrize("seed", [0, *FURTHER_SEEDS])
def test_random_changes_agree_with_a_model(stack, seed):
    """Each text is the standard one exactly if the rule says so, unless a person has edited it."""
    dice = random.Random(seed)
    m = month(stack, standard_text=standard())
    rule = dict(greeting="Thank you", tiers=["vip"], fails=False)
    rows = {f"r{i}": dict(note="", tier=dice.choice(["basic", "gold"])) for i in range(8)}
    text, edited = {}, set()  # The text is a greeting, or "model".

    def wanted(id):
        row = rows[id]
        is_ordinary = not row["note"] and row["tier"] not in rule["tiers"]
        return rule["greeting"] if is_ordinary and not rule["fails"] else "model"

    def settle(rewritten=()):
        new = {id: text[id] if id in edited else wanted(id) for id in rows}
        calls = m.work()
        assert written(calls) == [
            id
            for id in rows
            if new[id] == "model"
            and id not in edited
            and (text.get(id) != "model" or id in rewritten)
        ]
        assert not [id for id, _ in calls if new[id] != "model" and id not in edited]
        text.update(new)
        for id, body in m.texts().items():
            assert (f"{text[id]} for choosing" in body) == (text[id] != "model"), id
            assert ("cancel within 14" in body) == (text[id] != "model"), id
            assert ("Ana will call" in body) == (id in edited), id

    def send():
        m.send(*(letter(id, **row) for id, row in rows.items()))

    m.add_check(FORBID | {"terms": ["Cheers"]})
    send()
    settle()
    for _ in range(6):
        in_review = [id for id, state in sorted(m.states().items()) if state == "high_stakes"]
        if in_review and dice.random() < 0.4 and in_review[0] not in edited:
            m.edit(in_review[0], EDIT)
            edited.add(in_review[0])
            m.work()
        if dice.random() < 0.4:
            noted = [id for id in dice.sample(list(rows), 3) if id not in edited]
            for id in noted:
                rows[id]["note"] = "" if rows[id]["note"] else "Wants a call"
            rows[dice.choice(list(rows))]["tier"] = dice.choice(["basic", "gold", "vip"])
            send()
            settle(noted)
            continue
        rule["greeting"] = dice.choice(["Thank you", "Many thanks", "Cheers"])
        rule |= dict(fails=rule["greeting"] == "Cheers", tiers=[dice.choice(["vip", "basic"])])
        when = [*WHEN, {"variable": "tier", "none_of": rule["tiers"]}]
        m.change(standard_text=standard(TEXT.replace("Thank you", rule["greeting"]), when))
        m.rerun()
        settle()
    m.run("verify")


# ---- today ----


def in_words(day):
    return f"{day:%B} {day.day}, {day.year}"


@pytest.mark.parametrize("zone", ["Pacific/Kiritimati", "Pacific/Pago_Pago"])
def test_prompts_have_the_day_in_the_configured_zone(offline, zone):
    offline.settings["DRAFTMILL_TIME_ZONE"] = zone
    m = Month(offline, "a")
    days = [datetime.datetime.now(zoneinfo.ZoneInfo(zone))]
    prompt = prompt_of(m, letter("x"))
    days.append(datetime.datetime.now(zoneinfo.ZoneInfo(zone)))
    assert any(f"\nYou write on {in_words(day)}. " in prompt for day in days), prompt

    m.change(variables=m.profile["variables"] | {"today": {"type": "string"}})
    prompt = prompt_of(m, letter("x", today="a holiday"))
    assert "\ntoday: a holiday\n" in prompt and prompt.count("\ntoday: ") == 1


def test_a_text_keeps_its_day_and_its_row_stays_unchanged(stack):
    today = datetime.datetime.now(datetime.timezone.utc)
    then = today - datetime.timedelta(days=9)
    m = month(stack, standard_text=standard(TEXT + "\nAs of {{today}}, all is well."))
    m.set_footer("Written on {{today}}")
    rows = [letter("plain"), letter("note", note="Wants a call"), letter("changed")]

    # These are the messages of `submit`, in Kafka since nine days ago.
    m.send(letter("pin"))
    pinned = json.loads(stack.consume("draftmill.jobs")[-1].value)
    producer = confluent_kafka.Producer({"bootstrap.servers": stack.brokers})
    for one in rows:
        at_ms = int(then.timestamp() * 1000)
        producer.produce("draftmill.jobs", json.dumps(pinned | one), timestamp=at_ms)
    assert producer.flush(PATIENCE_S) == 0
    m.work()

    def days():
        found = {id: text.split("Written on ")[1] for id, text in m.outputs().items()}
        return {id: day for id, day in found.items() if id != "pin"}

    assert days() == dict.fromkeys(["plain", "note", "changed"], in_words(then))
    rows[2]["variables"]["plan"] = "Business"
    rows[1]["variables"]["portal"] = "https://example.com/new"
    counts = m.send(*rows)
    assert m.work() == [], counts
    m.set_footer("Acme. Written on {{today}}")
    m.rerun()
    assert m.work() == []
    assert days() == dict(plain=in_words(then), note=in_words(then), changed=in_words(today))
    assert f"As of {in_words(then)}," in m.outputs()["plain"]

    m.set_footer("Acme Ltd. Written on {{today}}")
    m.rerun("--from-scratch")
    m.work()
    assert set(days().values()) == {in_words(today)}
    m.run("verify")
