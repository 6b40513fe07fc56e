"""Readers see what a model changed, and which issues a person has overruled before."""

import json
import re

import pytest
import reviews
from browser import Browser
from fixes import Month
from golden import golden
from invoices import decide
from jobs import drain, started_stack
from loop.test_objection_display import (
    ADVICE,
    HOSTILE,
    Models,
    critique,
    issue,
    number_of,
    refinement,
    review_page,
)
from stack import own_config
from ui import WebUI, proxy_headers

CANCEL = "You can cancel at any time in your account. "
STANDARD = (
    "Dear {{customer}},\n\nYour Team plan renews on {{date}}. If you want another plan, tell us by"
    f" {{{{deadline}}}}. {CANCEL}Your data stays where it is.\n\nKind regards,\nCustomer Support"
)
JAPANESE = "{{customer}}様\n\nご契約は{{date}}に更新されます。プランの変更は{{deadline}}までにご連絡ください。"
START, DEADLINE = "March 20, 2031", "March 5, 2031"
TEXT = STANDARD.replace("{{customer}}", "Zoë Baker")
TEXT = TEXT.replace("{{date}}", START).replace("{{deadline}}", DEADLINE)
ANSWER = "Yes, phone support is included."
ANSWERED = TEXT.replace("\n\nKind", f" {ANSWER}\n\nKind")
PASS = critique(score=90)
NOTE = "Sales has confirmed it."


@pytest.fixture(scope="module")
def stack():
    with Models() as models, started_stack() as stack:
        url = f"http://127.0.0.1:{models.server.server_port}/v1"
        stack.settings["DRAFTMILL_PROVIDERS_OPENAI_BASE_URL"] = url
        stack.config, stack.models = own_config(stack.folder), models
        yield stack


@pytest.fixture(scope="module")
def ui(stack):
    with WebUI(stack, operators=["olga"]) as ui:
        yield ui


class Renewals(Month):
    def __init__(self, stack, name, draft=None, **keys):
        super().__init__(stack, name)
        standard = {
            "when": [{"variable": "note", "empty": True}],
            "draft": draft or {"text": {"default": STANDARD, "ja": JAPANESE}},
        }
        self.change(
            variables=self.profile["variables"] | {"deadline": {"type": "date"}},
            checks=[{"type": "grounding"}, {"type": "forbidden", "terms": ["guaranteed"]}],
            **{"standard_text": standard} | keys,
        )

    def row(self, id, text, *responses, **variables):
        """The generator writes `text`, and the job's other calls get the responses."""
        written = text if isinstance(text, dict) else {"text": text}
        job = self.stack.models.job(id, [written, *responses])
        own = {"date": "2031-03-20", "deadline": "2031-03-05", "note": f"Case: {id}"}
        return {"id": id, "variables": job["variables"] | own | variables}

    def rerun_with(self, **issues):
        """Adds a constraint, after which the critic raises these issues for each id."""
        for id, raised in issues.items():
            self.stack.models.left[id] = iter([critique(*raised)])
        self.add_constraint(f"Follow rule {len(self.profile['constraints'])}.")
        self.rerun()
        drain(self.stack)


def departures(page):
    """Returns the output's omissions as -TEXT, and its additions as +TEXT."""
    output = re.search(r"<article.*?</article>", page.html, re.S)[0]
    output = re.sub(r'<a class="pin.*?</a>', "", output, flags=re.S).replace("</ins><ins>", "")
    return [
        {"del": "-", "ins": "+"}[tag] + re.sub(r"<[^>]*>", "", text).strip()
        for tag, text in re.findall(r"<(del|ins)>(.*?)</\1>", output, re.S)
    ]


def without_times(text):
    return re.sub(r"(before|at) [\w ,:-]*\d\d:\d\d\S*( UTC)?", r"\1 TIME", text)


def test_differences_from_the_standard_text_are_marked(stack, ui):
    cases = {
        "date": (TEXT.replace(DEADLINE, START), [f"-{DEADLINE}", f"+{START}"]),
        "omission": (TEXT.replace(CANCEL, ""), [f"-{CANCEL.strip()}"]),
        "ending": (TEXT.split("\n\nKind")[0], ["-Kind regards,\nCustomer Support"]),
        "flagged": (ANSWERED.replace("Dear", "Hello"), ["-Dear", "+Hello", f"+{ANSWER}"]),
        "spacing": (TEXT.replace(". ", ".\n"), []),
        "rewritten": ("Dear Zoë Baker,\n\nWe are sorry to hear that, and will call you soon.", []),
    }
    japanese = JAPANESE.replace("{{customer}}", "Zoë Baker")
    japanese = re.sub("{{.*?}}", "2031年3月20日", japanese)
    m = Renewals(stack, "standard")
    m.send(
        *(m.row(id, text, critique(issue("phone support"))) for id, (text, _) in cases.items()),
        m.row("japanese", japanese) | {"language": "ja"},
    )
    drain(stack)
    for id, (_, marked) in cases.items():
        assert departures(review_page(ui, id)) == marked, id
    assert departures(review_page(ui, "japanese")) == ["-2031年3月5日", "+2031年3月20日"]
    assert review_page(ui, "date").texts_of(".figure") == [START, START]
    assert "<ins><mark" in review_page(ui, "flagged").html
    for id in ("date", "rewritten"):
        golden(review_page(ui, id).text_of("#departures"))


def test_they_are_marked_in_each_field_and_in_markdown(stack, ui):
    table = (
        "\n\n| Item | State |\n|---|---|\n| Seats | kept |\n| Backups | daily |\n| Logs | **on** |"
    )
    draft = {"subject": "Your plan renews", "body": STANDARD + table}
    m = Renewals(stack, "fields", draft, fields=list(draft), format="markdown", template=None)
    changed = table.replace("| Backups | daily |\n", "").replace("**on**", "**off**")
    written = {"subject": "Your plan ends", "body": TEXT + changed}
    m.send(m.row("fields", written, critique(issue("off"))))
    drain(stack)
    marked = departures(review_page(ui, "fields"))
    assert marked == ["-renews", "+ends", "-Backups · daily", "-on", "+off"]


def test_a_reader_sees_what_the_loop_removed_from_a_kept_text(stack, ui):
    m = Renewals(stack, "removed")
    first = ANSWERED.replace(DEADLINE, START).replace("stays", "stays guaranteed")
    repair = refinement(edit=(1, "Your data stays where it is."))
    flag = critique(issue(ANSWER), issue("Kind regards", "tone", 1, "Be warmer."))
    m.send(m.row("removed", first, repair, flag, refinement(edit=(1, "")), PASS))
    drain(stack)
    for footer in ("Acme Inc", "Acme GmbH"):
        m.set_footer(footer)
        m.rerun()
        drain(stack)
    query = "SELECT FROM draftmill_reviewer.loop_changes(%s)"
    assert not stack.sql(query, [number_of(stack, "removed")], role=reviews.REVIEWER)

    olga = ui.person("olga")
    olga.follow(olga.post("/batch/spot-check", olga.get("/read?batch=removed")))
    page = ui.person("ana").get("/read?batch=removed")
    assert page.texts_of("del") == [DEADLINE, "guaranteed", ANSWER]
    assert ADVICE in page.text and "Be warmer" not in page.text
    golden(page.text_of("#loop-changes"))


def test_a_requested_change_is_in_view_beside_the_request(stack, ui):
    report = "# Report\n\n" + "* Sales were **steady** in this region.\n" * 90 + "* Costs *soared*."
    m = Renewals(stack, "request", standard_text=None, format="markdown")
    revised = report.replace("soared", "rose")
    response = refinement(edit=(1, revised)) | {"text": revised}
    m.send(m.row("request", report, PASS, response, PASS, tier="gold"))
    drain(stack)
    decide(stack, "request", "revise", reviewer="Ana", note="Say that costs rose.")
    drain(stack)
    page = review_page(ui, "request")
    assert departures(page) == ["-soared", "+rose"] and not page.texts_of("#loop-changes")
    with Browser(stack.folder) as browser:
        tab = browser.tab(headers=proxy_headers("ana"))
        tab.resize(1366, 768)
        tab.open(f"{ui.url}/review/{page.job_no}", guard_ms=0)
        box = "document.querySelector('{}').getBoundingClientRect().toJSON()".format
        assert tab.text("#requested-changes ins") == "rose"
        assert (
            0 < tab.value(box("#requested-changes"))["bottom"] < tab.value(box(".actions"))["top"]
        )

    m.set_footer("Acme Inc")
    m.rerun()
    drain(stack)
    golden(review_page(ui, "request").text_of("#loop-changes"))


def overruled(ui, id):
    """Says of each issue on the review page whether it is labeled as overruled."""
    items = re.findall(r'<li id="issue-.*?</li>', review_page(ui, id).html, re.S)
    return ["badge info" in item for item in items]


def test_which_issues_count_as_overruled(stack, ui):
    alarm, minor = issue(ANSWER), issue("Kind regards", severity=1)
    reworded = issue("phone support is", suggestion="Nothing mentions calls.")
    cases = {
        "same": ([alarm], [True]),
        "reworded": ([issue("Your data stays"), reworded], [False, True]),
        "second": ([alarm, reworded], [True, False]),
        "category": ([issue(ANSWER, "tone")], [False]),
        "minor": ([issue("Kind regards")], [False]),
        "undone": ([alarm, minor], [False, False]),
        "edited": ([alarm], [False]),
    }
    m = Renewals(stack, "which", undo_seconds=600)
    dispute = refinement(1)
    dispute["disputes"][0]["quotes"] = ["ORCHID"]
    responses = [critique(alarm, minor), dispute, critique(stand=[False])]
    m.send(*(m.row(id, ANSWERED, *responses) for id in cases))
    drain(stack)
    approval = reviews.decide(stack, reviews.review_of(stack, "undone"), "approve")
    reviews.undo(stack, approval.decision_id)
    reviews.set_undo_seconds(stack, 0)
    m.edit("edited")
    for id in cases.keys() - {"undone", "edited"}:
        m.approve(id, note=HOSTILE if id == "same" else NOTE)
    reviews.set_undo_seconds(stack, None)
    drain(stack)
    m.rerun_with(**{id: raised for id, (raised, _) in cases.items()})
    assert {id: overruled(ui, id) for id in cases} == {id: case[1] for id, case in cases.items()}
    page = review_page(ui, "reworded")
    assert page.html.index(NOTE) < page.html.index('id="reason"')
    golden(without_times(page.text_of(".overruling", "#new-issues", ".issues")))
    golden(without_times(m.run("show", "reworded").stdout.split("Outcome:")[0]))
    assert not review_page(ui, "same").texts_of("#new-issues")
    assert "<img" not in review_page(ui, "same").html and "\x1b" not in m.run("show", "same").stdout
    assert not any(NOTE in call.prompt for call in stack.models.calls)


def test_approving_a_text_that_was_fixed_after_its_last_critique_overrules_nothing(stack):
    m = Renewals(stack, "fixed")
    flag = critique(issue(ANSWER))
    m.send(m.row("revised", ANSWERED, flag), m.row("repaired", ANSWERED, flag))
    drain(stack)
    stack.models.left["revised"] = iter([refinement(edit=(1, TEXT)) | {"text": TEXT}])
    decide(stack, "revised", "revise", note="Remove the answer.")
    drain(stack)
    m.approve("revised")
    drain(stack)

    stack.models.left["repaired"] = iter([refinement(edit=(1, "Ask us."))])
    m.add_check({"name": "calls", "type": "forbidden", "terms": ["phone"]})
    m.rerun()
    drain(stack)
    m.approve("repaired")
    drain(stack)
    report = json.loads(m.run("report", "--batch", m.name, "--json").stdout)
    assert [one["n_overruled"] for one in report["top_issues"]] == [0]
    assert report["critic"]["critics"][0]["overruled"]["n"] == 0


def test_a_flag_that_first_appears_in_a_rerun_counts_once(stack):
    m = Renewals(stack, "late")
    m.send(m.row("late", ANSWERED, critique()))
    drain(stack)
    for _ in range(2):
        m.rerun_with(late=[issue(ANSWER)])
        m.approve("late")
        drain(stack)
    (critic,) = json.loads(m.run("report", "--batch", m.name, "--json").stdout)["critic"]["critics"]
    for figure in ("flagged", "overruled"):
        assert (critic[figure]["n"], critic[figure]["total"]) == (1, 1)


def test_an_overruling_is_remembered_until_its_job_is_erased(stack, ui):
    def overrulings():
        found = json.loads(m.run("show", "--json", str(number_of(stack, "again"))).stdout)
        return [(o["note"], o["is_same_data"], o["is_same_text"]) for o in found["overrulings"]]

    alarm = issue(ANSWER)
    m = Renewals(stack, "again")
    m.send(m.row("again", ANSWERED, critique(alarm)))
    drain(stack)
    for note in (NOTE, None):
        m.approve("again", note=note)
        drain(stack)
        m.rerun_with(again=[alarm])
    assert overrulings() == [(NOTE, True, True)]

    greeted = ANSWERED.replace("Dear", "Good morning,")
    m.send(m.row("again", greeted, critique(alarm), plan="Basic"))
    drain(stack)
    assert overrulings() == [(NOTE, False, False)]
    golden(without_times(review_page(ui, "again").text_of(".overruling")))
    golden(without_times(m.run("show", "again").stdout.split("Outcome:")[0]))

    m.send(m.row("again", ANSWERED.replace(CANCEL, ""), critique(alarm), plan="Plus"))
    drain(stack)
    assert overruled(ui, "again") == [False]

    m.send(m.row("again", ANSWERED, critique(alarm)))
    drain(stack)
    assert overruled(ui, "again") == [True]
    stack.sql("SELECT draftmill.erase('again@example.com')")
    drain(stack)
    assert overrulings() == []
