"""`report` and the batch page show what reviewers decided for each cause of review."""

import json
import re

import pytest
from fixes import Month, letter
from golden import golden
from invoices import decide, mailing_stack
from reviews import review_of
from ui import WebUI

SUBJECT = "secret@example.com"
COUNTS = dict(
    approve="n_approved", edit="n_edited", revise="n_changes_requested", reject="n_rejected"
)
NEEDS_ZANZIBAR = {"name": "island", "type": "regex", "pattern": "Zanzibar"}
# The verdicts that the test gives, by (stop reason, code, rule, name), in the order of the report.
VERDICTS = {
    ("high_stakes", "rule", 0, "tier"): ["approve"] * 3 + ["edit", None],
    ("high_stakes", "rule", 1, "plan"): ["approve", "approve", "reject"],
    ("high_stakes", "job", None, None): ["approve", "revise"],
    ("checks_failed", None, None, "island"): ["reject", "reject", "edit"],
    ("max_iterations", None, None, None): ["edit"],
}


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


def job_for(cause, id):
    reason, code, _, name = cause
    if reason == "checks_failed":
        return letter(id, email=SUBJECT)
    one = letter(id, "stubborn" if reason == "max_iterations" else "clean", review=name == "tier")
    one["variables"]["plan"] = "Business" if name == "plan" else "Team"
    return one | ({"stakes": "high"} if code == "job" else {})


def shown(m):
    causes = json.loads(m.run("report", "--batch", m.name, "--json").stdout)["review_causes"]
    return [
        (
            tuple(one[key] for key in ("stop_reason", "code", "rule_no", "name")),
            [one[key] for key in COUNTS.values()],
        )
        for one in causes
    ]


def test_decisions_are_counted_by_cause_and_outlast_reruns_and_erasure(stack):
    m = Month(stack, "a")
    rules = [*m.profile["stakes_rules"], dict(variable="plan", one_of=["Business"], stakes="high")]
    checks, limits = m.profile["checks"], m.profile["limits"]
    m.change(stakes_rules=rules)
    planned = [(cause, verdict) for cause, verdicts in VERDICTS.items() for verdict in verdicts]
    jobs = {f"j{i}": (cause, verdict) for i, (cause, verdict) in enumerate(planned)}
    m.send(*(job_for(cause, id) for id, (cause, _) in jobs.items() if cause[3] != "island"))
    m.change(checks=[*checks, NEEDS_ZANZIBAR], limits=limits | {"max_repairs": 0})
    m.send(*(job_for(cause, id) for id, (cause, _) in jobs.items() if cause[3] == "island"))
    m.work()
    assert m.states() == {id: cause[0] for id, (cause, _) in jobs.items()}
    assert shown(m) == [] and "Review decisions" not in m.run("report", "--batch", "a").stdout

    for id, (_, verdict) in jobs.items():
        if verdict == "edit":
            m.edit(id, "Greetings from Zanzibar.")
        elif verdict:
            decide(stack, id, verdict, note="Be warmer.")
    m.work()
    expected = [(cause, list(map(given.count, COUNTS))) for cause, given in VERDICTS.items()]
    assert shown(m) == expected

    privacy = stack.conninfo_of("draftmill_privacy")
    stack.draftmill("erase", "--data-subject", SUBJECT, "--database.conninfo", privacy)
    assert stack.sql("SELECT count(*) FROM draftmill.job WHERE salt IS NULL") == [(3,)]
    m.change(checks=checks, limits=limits)
    m.set_footer("Acme SA")
    m.rerun()
    m.work()
    assert review_of(stack, "j4") and shown(m) == expected
    stack.sql("CALL draftmill.drain_rollup_queue()")
    assert shown(m) == expected

    text = m.run("report", "--batch", "a").stdout
    golden(next(part for part in text.split("\n\n") if part.startswith("Review decisions")))
    with WebUI(stack, operators=["olga"]) as ui:
        for language in ("en", "ja"):
            page = ui.person("olga", language).get("/batch?name=a")
            card = re.search(r'(?s)id="review-causes".*?</section>', page.html)[0]
            cells = re.findall(r'<td class="num">(\d+)<', card)
            assert list(map(int, cells)) == [n for _, counts in expected for n in counts]
            golden(page.text_of("#review-causes"))
