"""An edit that leaves a serious issue's passage says so first, and records an override."""

import json
import re

import pytest
from gateway import Gateway
from ui import WebUI, decisions, run_jobs

BODY = (
    "Dear Baker,\n\nWe have changed your plan to Team, as you asked. You can find all of its"
    " options on the settings page. Shipping is free. The desk is"
    " available today.\n\nSupport never closes, and the shop never closes. Cheers."
)
ISSUES = {"available today": 5, "Shipping is free": 4, "never closes": 4, "Cheers": 1, "": 4}
FIXED = BODY.replace("free", "extra").replace("available", "unavailable").replace("never", "often")
PARTLY_FIXED = FIXED.replace("extra", "free")


def criticize(request, response):
    message = response["choices"][0]["message"]
    critique = json.loads(message["content"])
    critique["ratings"]["fact"] = "issue"
    critique["issues"] = [
        {"category": "fact", "snippet": snippet, "suggestion": "Fix it.", "severity": severity}
        for snippet, severity in ISSUES.items()
    ]
    message["content"] = json.dumps({**critique, "score": 40, "verdict": "fail"})


@pytest.fixture(scope="module")
def ui(stack):
    gateway = Gateway(stack.model.url, rewrite=criticize)
    with gateway as server, WebUI(stack, operators=["olga"]) as started:
        stack.start_worker(env={"DRAFTMILL_PROVIDERS_OPENAI_BASE_URL": f"{server.url}/v1"})
        yield started


@pytest.fixture
def ana(ui, request):
    return ui.person(f"ana {request.node.name}")


@pytest.fixture
def page(stack, ana):
    draft = {"subject": "Your plan", "body": BODY}
    (number,) = run_jobs(stack, "issues", {"draft": draft, "limits": {"max_refinements": 0}})
    return ana.get(f"/review/{number}")


def named(page):
    return [int(no) for no in re.findall(r"\d+", " ".join(page.texts_of("#unchanged")))]


def test_the_banner_names_the_unchanged_issues_as_the_page_numbers_them(ana, page):
    assert "1Shipping is free" in page.text and "never closes" in page.text_of("#issue-4")
    for body, expected in [
        (BODY, [1, 2, 4, 5]),  # 3 is minor, and 5 is about the whole text
        (PARTLY_FIXED, [1]),
        (FIXED + " Shipping  is\r\nfree.", [1]),
        (FIXED.replace("often", "never", 1), [4]),
        (FIXED, []),
    ]:
        banner = ana.post("/check", page, body=body)
        assert named(banner) == expected, body
        assert ("All checks passed" in banner.text) == (not expected)
    assert named(ana.get(page.links["1"].removesuffix("#edit"))) == [2, 4]


def test_an_edit_is_saved_only_after_its_unchanged_issues_were_named(stack, ui, ana, page):
    warned = ana.decide(page, "edit", body=PARTLY_FIXED)
    assert warned.status == 422 and named(warned) == [1] and PARTLY_FIXED in warned.html
    assert ana.decide(warned, "edit", body=BODY + " Thanks.").status == 422
    assert ana.decide(warned, "edit", body=PARTLY_FIXED).status == 303
    assert decisions(stack, page.job_no, columns="override") == [('["serious-issues"]',)]
    history = ui.person("olga").get(f"/job?no={page.job_no}").text
    assert "Despite an open serious issue." in history and "Despite the failed" not in history


def test_an_edit_of_every_serious_passage_overrides_nothing(stack, ana, page):
    warned = ana.decide(page, "check", body=PARTLY_FIXED)
    assert ana.decide(warned, "edit", body=FIXED).status == 303
    assert decisions(stack, page.job_no, columns="override") == [(None,)]
