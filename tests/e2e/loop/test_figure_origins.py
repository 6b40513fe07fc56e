"""The origin of each figure wherever it is shown, and the confirmation of those that a
reviewer adds."""

import contextlib
import json
import pathlib
import re

import pytest
import reviews
import verify
from browser import Browser
from gateway import Gateway
from golden import golden, lines_with
from jobs import QUICK_GROUP, QUICK_MODEL, send
from jsonschema import Draft202012Validator
from stack import ROOT, Stack, own_config, wait_until
from ui import WebUI, decisions, proxy_headers

ONESHOT = """
mode: oneshot
models: {generator: drafting}
limits: {max_cost_usd: 1.00, max_total_tokens: 200000}
variables:
  price: {type: money, currency: USD}
  paid: {type: money, currency: USD}
  sent: {type: date}
  terms: {type: number}
disabled_checks: [grounding, no_placeholders]
checks:
  - {name: promises, type: forbidden, terms: [guaranteed]}
"""
GROUNDING = "  - {name: grounding, type: grounding}\n"
LOOP = ONESHOT.replace("mode: oneshot", "").replace("drafting", "drafting, critic: critiquing")
PROFILES = {"grounded": LOOP + GROUNDING, "uncritical": ONESHOT + GROUNDING, "ungrounded": ONESHOT}
PROPOSING = LOOP + GROUNDING.replace("}", ", proposals: true}")
FOOTED = LOOP + GROUNDING + 'template: {text: "{{text}} Acme Ltd"}\n'

# The dates are in the past, because a date that happens to be today counts as copied.
TEXT = (
    "The price is $1,185.00, so you still owe {}. We reply within 48 hours. Please pay by January"
    " 7, 2021."
)
RIGHT, WRONG = TEXT.format("$59.25"), TEXT.format("$59.75")
DEADLINE = "January 7, 2021 = sent + terms days"
# For each case, the text and the calculations that the writer insists on.
WRITER = {
    "right": (RIGHT, ["$59.25 = 1185 - 1125.75", DEADLINE]),
    "wrong": (WRONG, ["$59.75 = price - paid", DEADLINE]),
    "unproven": (WRONG, [DEADLINE]),
    "misdated": (
        RIGHT.replace("7,", "8,"),
        ["$59.25 = price - paid", DEADLINE],
    ),
    "miscopied": (
        TEXT.format("$1,125.75"),
        ["$1,125.75 = price - paid", DEADLINE],
    ),
}
WRITER["proposal"] = (
    "We recommend buying 250 more, for $296,250.00, and a discount of 5%.",
    ["250 = proposed", "$296,250.00 = 250 * price", "5% = proposed"],
)
WRITER["doubted"] = WRITER["right"]
ORIGINS = {
    "$1,185.00": "copied",
    "$59.25": "computed",
    "48": "accepted",
    "January 7, 2021": "computed",
}
CONFIRMED = '["confirmed:figures"]'


def answer(request, response):
    """Replaces the simulator's response. The critic supports every figure, unless the case
    is `doubted`."""
    prompt = request["messages"][-1]["content"]
    if not (case := re.search(r"Case: (\w+)", prompt)):
        return
    message = response["choices"][0]["message"]
    given = json.loads(message["content"])
    text, calculations = WRITER[case[1]]
    if "ratings" in given:
        accounts = [
            {
                "figure": int(no),
                "derivation": (
                    "The job does not ask for it."
                    if case[1] == "doubted"
                    else "The job calls for it."
                ),
                "supported": case[1] != "doubted",
            }
            for no in re.findall(r"^figure (\d+):", prompt, re.M)
        ]
        given.update(
            figures=accounts,
            ratings=dict.fromkeys(given["ratings"], "ok"),
            issues=[],
            score=95,
            verdict="pass",
        )
    else:
        given = {"nonce": given["nonce"], "calculations": calculations, "text": text, "edits": []}
    message["content"] = json.dumps(given)


def events_with_raw_calculations(stack):
    return stack.sql(
        "SELECT kind FROM draftmill.outbox WHERE convert_from(payload, 'UTF8') ~ '1185 -"
        ' |"calculations"\''
    )


@pytest.fixture(scope="module")
def stack(tmp_path_factory):
    folder = tmp_path_factory.mktemp("origins")
    config = own_config(folder)
    for name, profile in {**PROFILES, "proposing": PROPOSING, "footed": FOOTED}.items():
        (folder / f"config/profiles/{name}.yaml").write_text(profile)
    with Stack(config=str(config)) as stack:
        stack.create_database()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        reviews.set_undo_seconds(stack, 0)
        with Gateway(stack.model.url, rewrite=answer) as gateway:
            stack.start_worker(f"--providers.openai.base_url={gateway.url}/v1", env=QUICK_GROUP)
            yield stack
            # These hold for the jobs of all tests.
            reviews.wait_settled(stack)
            verify.check_trail(stack, verify.Trail(stack), errors := verify.Errors())
            assert not errors and not events_with_raw_calculations(stack)


@pytest.fixture(scope="module")
def ui(stack):
    with WebUI(stack, operators=["olga"]) as ui:
        yield ui


def escalate(stack, id, case="right", profile="grounded", **members):
    send(
        stack,
        {
            "id": id,
            "profile": profile,
            "task": f"Ask for the rest of the price. Case: {case}",
            "stakes": "high",
            "variables": {"price": "1185.00", "paid": "1125.75", "sent": "2020-12-28", "terms": 10},
            **members,
        },
    )
    return wait_until(lambda: reviews.review_of(stack, id), what=f"the review of {id}")


def open_review(ui, id, *words):
    review, person = escalate(ui.stack, id, *words), ui.person(id)
    return review, person, person.get(f"/review/{review.job_no}")


def edit(person, page, text, **fields):
    return person.decide(page, "edit", **{"field.text": text}, **fields)


def boxes(page):
    return dict(re.findall(r'type="checkbox" name="(\w+)" value="([^"]*)"', page.html))


def asked(page):
    return re.findall(
        r"<bdi>(.*?)</bdi>", page.html.partition('id="added"')[2].partition("</div>")[0]
    )


def show(stack, *words):
    return stack.draftmill(
        "show", *words, "--database.conninfo", stack.conninfo_of("draftmill_reader")
    ).stdout


def page_origins(page):
    rows = re.findall(
        r'<tr id="f-\d+" data-origin="(\w+)">\s*<th[^>]*><span[^>]*>(.*?)</span>', page.html
    )
    return {text: origin for origin, text in rows}


def origins(ui, id, review):
    """Returns the origins of the final text, on which `show` and the web UI must agree."""
    reviews.wait_settled(ui.stack)
    shown = {f["text"]: f["origin"] for f in json.loads(show(ui.stack, id, "--json"))["figures"]}
    listed = {text: origin for text, origin in shown.items() if origin != "copied"}
    assert page_origins(ui.person("olga").get(f"/job?no={review.job_no}")) == listed
    # This page runs the checks again.
    assert page_origins(ui.person("ana").get(f"/review/{review.job_no}")) == listed
    return shown


def opened_event(stack, review):
    ((payload,),) = stack.sql(
        (
            "SELECT convert_from(payload, 'UTF8') FROM draftmill.outbox "
            "WHERE job_no = %s AND kind = 'opened'"
        ),
        [review.job_no],
    )
    with open(f"{ROOT}/config/schema/review-opened.schema.json") as schema:
        Draft202012Validator(json.load(schema)).validate(json.loads(payload))
    return json.loads(payload)


@pytest.mark.parametrize(
    "case, expected",
    {
        "right": ORIGINS,
        "doubted": {**dict.fromkeys(ORIGINS, "rejected"), "$1,185.00": "copied"},
        "wrong": {
            "$1,185.00": "copied",
            "$59.75": "failed",
            "48": "unverified",
            "January 7, 2021": "computed",
        },
        "unproven": {
            "$1,185.00": "copied",
            "$59.75": "failed",
            "48": "unverified",
            "January 7, 2021": "computed",
        },
        "miscopied": {
            "$1,185.00": "copied",
            "$1,125.75": "failed",
            "48": "unverified",
            "January 7, 2021": "computed",
        },
    }.items(),
)
def test_each_figure_has_one_origin(stack, ui, case, expected):
    review, _, page = open_review(ui, case, case)
    assert origins(ui, case, review) == expected
    assert bool(page.consent) == (case != "right")
    event = opened_event(stack, review)
    figures = event["drafts"][event["best_draft_no"]]["figures"]
    assert {f["text"]: f["origin"] for f in figures} == expected
    assert [(f["text"], f["origin"], f.get("formula")) for f in figures] == stack.sql(
        (
            "SELECT text, origin, formula FROM draftmill_reviewer.v_figure WHERE job_no = %s AND"
            " draft_no = %s ORDER BY at"
        ),
        [review.job_no, event["best_draft_no"]],
        role=reviews.REVIEWER,
    )
    if "$59.25" in expected:
        assert figures[1]["formula"] == "price - paid"
    golden(show(stack, case).partition("FIGURES\n")[2].partition("\n\n")[0])
    for language in "en", "ja":
        page = ui.person("olga", language).get(f"/job?no={review.job_no}")
        golden(page.text_of(*(f"[data-origin={origin}]" for origin in expected.values())))


@pytest.mark.parametrize("case", ["wrong", "misdated", "miscopied"])
def test_a_wrong_result_needs_an_override(stack, ui, case):
    review, ana, page = open_review(ui, f"override-{case}", case)
    kept = review.text + " Thank you."
    assert ana.decide(page, "approve").status == 422
    assert reviews.decide(stack, review, "approve").reason == "failed_check"
    decision = reviews.decide(stack, review, "edit", text=kept, override=["confirmed:figures"])
    wait_until(lambda: reviews.state_of(stack, decision.decision_id) == ("refused", "failed_check"))
    refused = edit(ana, page, kept)
    assert refused.status == 422 and list(boxes(refused)) == ["override"]
    assert edit(ana, refused, kept, **boxes(refused)).status == 303
    assert list(origins(ui, f"override-{case}", review).values()).count("failed") == 1
    assert decisions(stack, review.job_no, columns="override") == [('["grounding"]',)]


def test_a_corrected_result_is_computed(ui):
    review, ana, page = open_review(ui, "corrected", "wrong")
    assert edit(ana, page, RIGHT).status == 303
    assert origins(ui, "corrected", review) == {**ORIGINS, "48": "unverified"}


def test_a_proposal_is_marked_and_outlasts_an_edit(stack, ui):
    review, ana, page = open_review(ui, "proposal", "proposal", "proposing")
    proposed = dict.fromkeys(["250", "$296,250.00", "5%"], "proposed")
    assert page_origins(page) == proposed and page.html.count('data-mark="proposed"') == 3
    figures = opened_event(stack, review)["drafts"][0]["figures"]
    assert {f["text"]: f["origin"] for f in figures} == proposed
    assert edit(ana, page, review.text + " Thank you.").status == 303
    assert origins(ui, "proposal", review) == proposed
    golden(show(stack, "proposal").partition("FIGURES\n")[2].partition("\n\n")[0])


def test_a_kept_figure_that_has_failed_needs_confirmation(ui):
    review, ana, page = open_review(ui, "kept-unproven", "unproven")
    question = edit(ana, page, WRONG + " Thank you.")
    assert question.status == 422 and asked(question) == ["$59.75"]
    assert edit(ana, question, WRONG + " Thank you.", **boxes(question)).status == 303
    assert origins(ui, "kept-unproven", review)["$59.75"] == "confirmed"


def test_kept_and_copied_figures_and_plain_numbers_need_no_confirmation(stack, ui):
    review, ana, page = open_review(ui, "kept")
    assert (
        edit(
            ana, page, "You paid $1,125.75 in 3 parts. " + RIGHT.replace("January 7,", "7 January")
        ).status
        == 303
    )
    assert origins(ui, "kept", review) == {
        "$1,125.75": "copied",
        "3": "added",
        "$1,185.00": "copied",
        "$59.25": "computed",
        "48": "accepted",
        "7 January 2021": "computed",
    }
    assert decisions(stack, review.job_no, columns="override") == [(None,)]


@pytest.mark.parametrize("profile", PROFILES)
def test_added_figures_are_confirmed_once(stack, ui, profile):
    review, ana, page = open_review(ui, profile, "right", profile)
    added = ["9.999,00 €", "15%", "March 3, 2021"]
    text = (
        "You paid $1,125.75. We also refund 9.999,00 €, or 15%, by March 3, 2021. That is"
        " 9.999,00 €."
    )
    question = edit(ana, page, text)
    assert (
        question.status == 422
        and asked(question) == added
        and question.texts_of("#field-text") == [text]
    )
    assert list(boxes(question)) == ["confirm"] and not decisions(stack, review.job_no)
    for other in text.replace("15%", "51%"), text.replace("€", "CHF"), text + " And $7.00.":
        again = edit(ana, question, other, **boxes(question))
        assert again.status == 422 and " checked>" not in again.html
    assert edit(ana, question, text, **boxes(question)).status == 303
    assert [
        text for text, origin in origins(ui, profile, review).items() if origin == "confirmed"
    ] == added
    assert decisions(stack, review.job_no, columns="override") == [(CONFIRMED,)]
    if profile == "grounded":
        golden(question.text_of(".notice"))
        golden(lines_with(show(stack, profile), "onfirmed"))
        golden(
            lines_with(ui.person("olga").get(f"/job?no={review.job_no}").text_of("p"), "confirmed")
        )


def test_without_grounding_the_figures_of_the_draft_need_no_confirmation(ui):
    _, ana, page = open_review(ui, "reworded", "right", "ungrounded")
    assert edit(ana, page, RIGHT.replace("$59.25", "USD 59.25")).status == 303


def test_a_failed_check_and_an_added_figure_are_one_step(stack, ui):
    review, ana, page = open_review(ui, "both")
    text = RIGHT + " A refund of $20.00 is guaranteed."
    question = edit(ana, page, text)
    assert list(boxes(question)) == ["override", "confirm"]
    for name, value in boxes(question).items():
        half = edit(ana, question, text, **{name: value})
        assert half.status == 422 and re.findall(r'name="(\w+)"[^>]* checked>', half.html) == [name]
    assert edit(ana, question, text, **boxes(question)).status == 303
    assert origins(ui, "both", review) == {**ORIGINS, "$20.00": "confirmed"}
    assert decisions(stack, review.job_no, columns="override") == [
        ('["promises","confirmed:figures"]',)
    ]


def edit_through_kafka(stack, review, **members):
    message = reviews.message(review, "edit", **members)
    stack.produce("draftmill.decisions", json.dumps(message))
    return message["decision_id"]


def edit_in_sql(stack, review, **members):
    return reviews.decide(stack, review, "edit", **members).decision_id


@pytest.mark.parametrize("profile", ["grounded", "ungrounded"])
@pytest.mark.parametrize("decide", [edit_through_kafka, edit_in_sql])
def test_every_way_to_decide_needs_the_confirmation(stack, ui, decide, profile):
    id = f"{decide.__name__}-{profile}"
    review = escalate(stack, id, "right", profile)
    text = RIGHT + " We refund $9,999.00."
    for override in [], ["promises", "grounding"]:
        refused = decide(stack, review, text=text, override=override)
        wait_until(lambda: reviews.state_of(stack, refused) == ("refused", "unconfirmed_figures"))
        assert reviews.refused_words(stack, refused, text) == ["$9,999.00."]
        assert reviews.review_of(stack, id) == review
    assert not stack.sql("SELECT FROM draftmill.output WHERE job_no = %s", [review.job_no])
    confirmed = decide(stack, review, text=text, override=["confirmed:figures"])
    wait_until(lambda: reviews.state_of(stack, confirmed) == ("final", None))
    assert origins(ui, id, review)["$9,999.00"] == "confirmed"


@pytest.mark.parametrize("decide", [edit_through_kafka, edit_in_sql])
def test_a_mistyped_amount_needs_the_confirmation(stack, ui, decide):
    id = f"mistyped-{decide.__name__}"
    review, ana, page = open_review(ui, id)
    for typed in "1,158.00", "1158", "$1,185,00,0":
        text = RIGHT.replace("$1,185.00", typed)
        assert asked(edit(ana, page, text)) == [typed]
        refused = decide(stack, review, text=text)
        wait_until(lambda: reviews.state_of(stack, refused) == ("refused", "unconfirmed_figures"))
    confirmed = decide(stack, review, text=text, override=["confirmed:figures"])
    wait_until(lambda: reviews.state_of(stack, confirmed) == ("final", None))
    assert origins(ui, id, review)[typed] == "confirmed"


@pytest.mark.parametrize(
    "given, language, not_after",
    [
        ({}, "en", None),
        (
            {"language": "en-GB", "not_after": "2099-03-15 12:00:00+09"},
            "en-GB",
            "2099-03-15T03:00:00.000Z",
        ),
    ],
)
def test_opened_has_the_language_and_the_deadline(stack, given, language, not_after):
    event = opened_event(stack, escalate(stack, f"opened-{language}", **given))
    assert (event["language"], event.get("not_after")) == (language, not_after)


def test_the_live_check_keeps_a_confirmation_until_a_figure_changes(stack, ui, tmp_path):
    review = escalate(stack, "live")
    box = "document.querySelector('[name=confirm]')"
    with Browser(tmp_path) as browser:
        tab = browser.tab(headers=proxy_headers("ben"))
        tab.open(f"{ui.url}/review/{review.job_no}")
        tab.press("e")
        tab.wait("document.activeElement.id == 'field-text'")
        for typed, shown, is_checked in (
            (" We refund $20.00. ", "$20.00", None),
            ("It is guaranteed. ", "guaranteed", True),
            ("Or 15%. ", "15%", False),
            ("Or 450.00. ", "450.00", False),
        ):
            tab.value("document.querySelector('#field-text').focus()")
            tab.type(typed)
            tab.wait_text("#checks", shown)
            assert tab.value(f"{box}.checked") == bool(is_checked)
            if not is_checked:
                tab.click("[name=confirm]")
        tab.click("[name=override]")
        tab.submit("Ctrl+Enter")
    assert decisions(stack, review.job_no, columns="override") == [
        ('["promises","confirmed:figures"]',)
    ]


@contextlib.contextmanager
def written_by_0_3(stack, id):
    """Yields a review whose date has a formula among its figures, but none of its writer's, as
    when 0.3.0 had inferred it. The sealed row is put back afterward."""
    review = escalate(stack, id, profile="footed", batch=id)
    [(checks,)] = stack.sql("SELECT checks FROM draftmill.draft WHERE job_no = %s", [review.job_no])
    old = json.loads(checks)
    assert old[-1]["calculations"].pop()["figure"] == "January 7, 2021"
    store = (
        "SET LOCAL session_replication_role = replica;"
        " UPDATE draftmill.draft SET checks = %s WHERE job_no = %s"
    )
    stack.sql(store, [json.dumps(old), review.job_no])
    try:
        yield review
    finally:
        stack.sql(store, [checks, review.job_no])


def test_an_inferred_date_needs_no_override_and_no_confirmation(stack, ui):
    with written_by_0_3(stack, "inferred") as review:
        assert not ui.person("ana").get(f"/review/{review.job_no}").consent
        decision = edit_in_sql(stack, review, text=RIGHT.replace("January 7,", "7 January"))
        wait_until(lambda: reviews.state_of(stack, decision)[0] != "pending")
        assert reviews.state_of(stack, decision) == ("final", None)
    assert origins(ui, "inferred", review)["7 January 2021"] == "computed"


def test_new_footers_cost_nothing_for_an_inferred_date(stack):
    path = pathlib.Path(stack.config).parent / "profiles/footed.yaml"
    with written_by_0_3(stack, "footed") as review:
        for footer in "Acme GmbH", "Acme SA", "Acme BV":
            path.write_text(FOOTED.replace("Acme Ltd", footer))
            stack.draftmill("rerun", "--batch", "footed")
            wait_until(lambda: reviews.review_of(stack, "footed") not in (None, review))
            review = reviews.review_of(stack, "footed")
            assert stack.sql(
                (
                    "SELECT stop_reason, n_calls, formula FROM draftmill.outcome"
                    " JOIN draftmill.v_figure USING (job_no) WHERE job_no = %s AND text = %s"
                ),
                [review.job_no, "January 7, 2021"],
            ) == [("high_stakes", 0, "sent + terms days")]


def test_no_event_has_the_raw_calculations(stack):
    review = escalate(stack, "raw")
    assert stack.sql(
        "SELECT FROM draftmill.draft WHERE job_no = %s AND checks LIKE '%%1185 - 1125.75%%'",
        [review.job_no],
    )
    assert opened_event(stack, review) and not events_with_raw_calculations(stack)


def test_a_derived_figure_is_out_of_date_with_its_operands(stack):
    path = pathlib.Path(stack.config).parent / "profiles/backfill.yaml"
    keys = "task: 'Ask for the rest. Case: right'\nonce_per: change\ninput: {id: id}\n"
    path.write_text(PROFILES["grounded"] + keys)

    def submit(batch, option, by_number, by_name):
        rows = f"number,1185.00,{by_number},2020-12-28,10\nname,1185.00,1125.75,{by_name},10\n"
        words = f"submit --profile backfill --batch {batch} {option} --format csv -".split()
        stack.draftmill(*words, input="id,price,paid,sent,terms\n" + rows)

    submit("first", "--wait", "1125.75", "2020-12-28")
    submit("second", "--hold", "1000.00", "2020-12-29")
    stack.draftmill("batch", "cancel", "second")
    assert stack.sql(
        "SELECT states_old_value FROM draftmill.v_current_output WHERE profile = 'backfill'"
    ) == [(True,), (True,)]
