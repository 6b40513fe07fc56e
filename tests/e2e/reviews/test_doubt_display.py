"""How a doubt appears on the pages and in `show`."""

import json

import pytest
from exports import PROFILE, Export, export_stack, invoice
from invoices import REFUSED
from stack import wait_until
from ui import WebUI

GOLD = [{"variable": "owner", "one_of": ["gold"], "stakes": "high"}]
PRIVATE_OWNER = PROFILE["variables"] | {"owner": {"type": "string", "private": True}}
EDIT = {"field.subject": "Your invoice", "field.body": "Please pay $540.00 soon, Dana Miller."}


@pytest.fixture(scope="module")
def stack():
    with export_stack() as started:
        yield started


@pytest.fixture(scope="module")
def ui(stack):
    with WebUI(stack, operators=["olga"]) as started:
        yield started


@pytest.fixture
def mails(stack, request):
    return Export(stack, request.node.name.removeprefix("test_").replace("_", "-")[:28].strip("-"))


def open_reviews(mails):
    query = "SELECT job_no FROM draftmill.v_review WHERE profile = %s ORDER BY job_no"
    return [number for (number,) in mails.stack.sql(query, [mails.name])]


def review_page(person, mails):
    (number,) = open_reviews(mails)
    return person.get(f"/review/{number}")


def test_an_opt_out_is_the_cause_everywhere(mails, ui):
    mails.submit("mon", [invoice("a", to="ann")])
    mails.submit("tue", [invoice("b", to="ann", opted_out="yes")])
    review = review_page(ui.person("ana"), mails)
    olga = ui.person("olga")
    job = olga.get(f"/job?no={review.job_no}")
    shown = mails.run("show", str(review.job_no)).stdout
    record = json.loads(mails.run("show", "--json", str(review.job_no)).stdout)["job"]
    assert (record["returned_for"], record["failed_spot_check"]) == ("opted_out", False)
    earlier_job = olga.get(f"/job?no={record['parent_no']}")
    earlier_shown = mails.run("show", record["parent_no"]).stdout
    assert f"draftmill show {review.job_no}" in earlier_shown

    for text in review.text_of("#reason"), job.text, shown, earlier_job.text, earlier_shown:
        assert "has opted out" in text
        assert not any(word in text for word in ("spot check", "requested", "scored", "defect"))
    assert not any("opted_out" in page.text for page in (review, job, earlier_job))
    assert review.text_of(".doubt") == job.text_of(".doubt")
    assert "Recipient opted out (1)" in review.text
    assert "Recipient opted out" in olga.get(f"/jobs?batch={mails.batch('mon')}").text_of("td")
    japanese = review_page(ui.person("ana", "ja"), mails)
    assert "配信を停止" in japanese.text_of(".doubt") and "配信が停止" in japanese.text_of(
        "#reason"
    )

    mails.submit("wed", [invoice("b", to="ann", status="paid"), invoice("c", to="cy")])
    mails.submit("thu", [invoice("b", to="ann", opted_out="no")])
    review = review_page(ui.person("ana"), mails)
    assert not review.texts_of(".doubt") and review.text_of("#doubt-ended")


def test_both_rows_of_one_id(mails, ui):
    mails.change(variables=PRIVATE_OWNER)
    rows = [invoice("a"), invoice("a", to="bob", amount="1045", owner="southwest")]
    mails.submit("mon", rows, "--hold", status=REFUSED)
    review = review_page(ui.person("ana"), mails)
    assert review.text_of(".doubt").endswith(
        "To Dana Miller <a@example.com> Dana Miller <bob@example.com> amount $540.00 $1,045.00"
        " owner The values differ, but are private."
    )
    assert "southwest" not in review.html
    job = ui.person("olga").get(f"/job?no={review.job_no}")
    assert job.text_of(".doubt").endswith("owner north southwest")
    assert "amount: 540 here, and 1045 in" in mails.run("show", str(review.job_no)).stdout


def test_a_look_alike_names_the_other_id(mails, ui):
    mails.submit("mon", [invoice("02", to="bob"), invoice("2", to="bob", amount="45")])
    doubt = review_page(ui.person("ana"), mails).text_of(".doubt")
    assert "The other ID: 02" in doubt and doubt.endswith("amount $45.00 $540.00")


def test_each_version_shows_the_other(mails, ui):
    mails.change(input={"id": []})
    mails.submit("mon", map(invoice, ["ann", "bob"]), "--hold")
    mails.submit("mon", [invoice("ann"), invoice("bob", amount="45")])
    pages = [ui.person("ana").get(f"/review/{number}") for number in open_reviews(mails)]
    amounts = sorted(page.text_of(".doubt").split(" amount ")[1] for page in pages)
    assert amounts == ["$45.00 $540.00", "$540.00 $45.00"]


def test_a_refusal_keeps_the_edit(mails, ui):
    mails.change(stakes_rules=GOLD)
    mails.submit("mon", [invoice("a", to="ann", owner="gold")])
    ana = ui.person("ana")
    unaware = review_page(ana, mails)
    mails.submit("tue", [invoice("b", to="ann", opted_out="yes")])
    assert not unaware.texts_of(".doubt") and review_page(ana, mails).texts_of(".doubt")
    refused = ana.decide(unaware, "edit", **EDIT)
    assert refused.status == 422 and "has opted out. If it should be released" in refused.text
    assert EDIT["field.body"] in refused.texts_of("textarea")
    assert ana.decide(refused, "edit", **EDIT).status == 303
    mails.settle()
    assert mails.reviews() == {}


def test_a_revocation_keeps_the_edit(stack, mails, ui):
    mails.change(stakes_rules=GOLD, undo_seconds=4)
    mails.submit("mon", [invoice("a", to="ann", owner="gold")])
    bo = ui.person("bo")
    assert bo.decide(review_page(bo, mails), "edit", **EDIT).status == 303
    stack.sql(  # as `submit` does, but well within the undo period
        "INSERT INTO draftmill.opt_out VALUES"
        " (draftmill.address_key('ann@example.com'), %s, gen_random_uuid(), 1)",
        [mails.name],
    )
    wait_until(lambda: stack.sql("SELECT FROM draftmill.revocation WHERE reason = 'opted_out'"))
    page = review_page(bo, mails)
    assert "If it should be released anyway" in page.text
    assert EDIT["field.body"] in page.texts_of("textarea")
    assert EDIT["field.body"] not in review_page(ui.person("ana"), mails).html
    stack.sql("DELETE FROM draftmill.opt_out WHERE campaign = %s", [mails.name])
    page = review_page(bo, mails)
    assert "Not approved" not in page.text and EDIT["field.body"] in page.texts_of("textarea")
