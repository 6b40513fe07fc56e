"""An action on a batch reaches only what a person has confirmed."""

import datetime

import psycopg2
import pytest
from browser import Browser
from dialogue import converse
from emails import PROFILE, Emails, reminder, sending
from golden import golden, lines_with
from invoices import decide, mailing_stack, working
from patience import avoid_midnight
from relay import ACCEPT_AND_CUT, Relay
from stack import COMMAND, ROOT, wait_until
from ui import WebUI, proxy_headers

DECLINED, REFUSED, TEMPORARY = 1, 65, 75


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as started, working(started):
        yield started


@pytest.fixture(scope="module")
def ui(stack):
    with WebUI(stack, operators=["olga"]) as started:
        yield started


@pytest.fixture(scope="module")
def tab(stack):
    with Browser(stack.folder) as browser:
        yield browser.tab(headers=proxy_headers("olga"))


def add(mails, end, **more):
    mails.submit(reminder(f"{mails.name}-{end}", **more), options=["--wait"])


def held(stack, name):
    mails = Emails(stack, name, hold=True)
    jobs = [reminder(f"{name}-{end}", review=end == "review") for end in ("1", "2", "review")]
    mails.submit(*jobs, options=["--wait"])
    return mails


def hold_of(mails):
    return mails.stack.sql("SELECT draftmill.hold_of(%s)", [mails.name])[0][0]


def at_terminal(stack, words, *answers):
    return converse([COMMAND, *words.split()], answers, env=stack.environment(), cwd=ROOT)


def yes_after(action):
    def answer():
        action()
        return "y"

    return answer


def release_page(ui, mails):
    def load():
        page = ui.person("olga").get(f"/batch/release?name={mails.name}")
        return page.status == 200 and page

    return wait_until(load)


def press(tab, *selectors):
    with tab.loading():
        for selector in selectors:
            tab.click(selector)


def swap_a_row(mails):
    mails.run("withdraw", f"{mails.name}-1")
    add(mails, "3")


def rerun(mails):
    mails.change(template={"body": "{{body}}\n\nAcme Inc."})
    mails.run("rerun", "--batch", mails.name)


CHANGES = {
    "added": lambda mails: add(mails, "3"),
    "corrected": lambda mails: add(mails, "1", email="other@example.com"),
    "swapped": swap_a_row,
    "rerun": rerun,
}


@pytest.mark.parametrize("name", CHANGES)
def test_a_change_after_the_question_stops_the_release(stack, ui, name):
    mails, olga = held(stack, name), ui.person("olga")
    stale = release_page(ui, mails)
    answer = yes_after(lambda: CHANGES[name](mails))
    assert at_terminal(stack, f"batch release {name}", answer)[0] == TEMPORARY
    fresh = release_page(ui, mails)
    assert olga.post("/batch/release", stale, override="yes").status == 409
    assert olga.post("/batch/release", fresh, override="yes", n_revisions="").status == 409
    assert hold_of(mails) == "held"
    assert olga.post("/batch/release", fresh, override="yes").status == 303


@pytest.mark.parametrize("way", ["page", "terminal"])
def test_what_the_question_announced_does_not_stop_the_release(stack, ui, way):
    def go_on():
        decide(stack, f"{way}-review", "approve")
        wait_until(lambda: stack.sql("SELECT draftmill.count_held_outputs(%s)", [way]) == [(3,)])
        mails.run("withdraw", f"{way}-1")
        add(mails, "2")  # unchanged

    mails = held(stack, way)
    if way == "page":
        page = release_page(ui, mails)
        go_on()
        assert ui.person("olga").post("/batch/release", page, override="yes").status == 303
    else:
        assert at_terminal(stack, f"batch release {way}", yes_after(go_on))[0] == 0
    wait_until(lambda: set(mails.emails()) == {f"{way}-2", f"{way}-review"})


def test_jobs_count_from_their_submission():
    with mailing_stack() as stack:  # without a worker
        mails = Emails(stack, "late", hold=True)
        mails.write(reminder("late-1"))
        words = "batch release late --as-is"
        status, screen = at_terminal(stack, words, yes_after(lambda: mails.submit(reminder("2"))))
        golden(screen.splitlines()[-1])
        assert (status, hold_of(mails)) == (TEMPORARY, "held")
        assert at_terminal(stack, words, yes_after(lambda: mails.write(reminder("2"))))[0] == 0


def test_the_page_asks_again_with_the_new_count(stack, ui, tab):
    mails = held(stack, "tabs")
    tab.open(f"{ui.url}/batch/release?name=tabs")
    add(mails, "3")
    press(tab, "[name=override]", "button.primary")
    golden(tab.text("[role=alert]"))
    assert (tab.text(".lead"), hold_of(mails)) == ("Release 3 outputs?", "held")
    press(tab, "[name=override]", "button.primary")
    wait_until(lambda: len(mails.emails()) == 3)


def test_canceling_keeps_to_its_counts_unless_the_batch_was_running(stack, ui):
    olga = ui.person("olga")
    for name, status in (("still", 409), ("moving", 303)):
        mails = held(stack, name)
        if name == "moving":
            mails.run("batch", "pause", name)
            mails.submit(reminder("moving-parked"))
        page = olga.get(f"/batch?name={name}")
        mails.submit(reminder(f"{name}-3"))
        answer = olga.post("/batch/cancel", page)
        assert answer.status == status
        assert status == 303 or olga.post("/batch/cancel", answer).status == 303


def test_a_retry_keeps_to_the_unknown_emails_that_it_has_counted(stack):
    def lose_a_reply(end):
        add(mails, end)
        mails.wait_settled()

    mails = Emails(stack, "lost")
    with Relay() as relay, sending(stack, relay):
        relay.script = lambda step, session: (
            ACCEPT_AND_CUT if step == "dot" and "lost" in session.recipient else None
        )
        lose_a_reply("1")
        words = "send retry --unknown --batch lost"
        assert at_terminal(stack, words, yes_after(lambda: lose_a_reply("2")))[0] == TEMPORARY
    assert set(mails.emails().values()) == {"unknown"}
    assert at_terminal(stack, words, "y")[0] == 0
    assert set(mails.emails().values()) == {"queued"}


# ---- dates that have passed ----


def day(offset):
    return datetime.date.today() + datetime.timedelta(days=offset)


def dated(stack, name, formula="today + 7 days", prints="{{pay_by}}", written=-10, **keys):
    """A held batch that was written `written` days from now. The invoice was due 30 days ago."""
    avoid_midnight()
    variables = PROFILE["variables"] | {
        "due": {"type": "date"},
        "pay_by": {"type": "date", "formula": formula},
    }
    template = {"body": "{{body}}\n\nDue {{due}}. " + prints}
    mails = Emails(stack, name, hold=True, variables=variables, template=template, **keys)
    mails.add = lambda end, **more: mails.submit(
        reminder(f"{name}-{end}", due=str(day(-30)), **more),
        options=["--wait", "--today", str(day(written))],
    )
    return mails


def n_past(mails):
    [(past,)] = mails.stack.sql("SELECT draftmill.past_dates(%s)", [mails.name])
    return past["n_outputs"] if past else 0


@pytest.mark.parametrize(
    "name, formula, prints, n",
    [
        ("yesterday", "today + 9 days", "{{pay_by}}", 1),
        ("from-a-cell", "due + 25 days", "{{pay_by}}", 1),
        ("in-a-link", "today + 7 days", "https://example.com/?until={{pay_by}}", 1),
        ("ends-today", "today + 10 days", "{{pay_by}}", 0),
        ("history", "due + 1 day", "{{pay_by}}", 0),
        ("letter-date", "today + 0 days", "{{pay_by}}", 0),
        ("unprinted", "today + 7 days", "{{today}}", 0),
    ],
)
def test_only_a_printed_date_that_was_ahead_stops_a_script(stack, name, formula, prints, n):
    mails = dated(stack, name, formula, prints)
    mails.add("1")
    mails.run("batch", "release", name, status=REFUSED if n else 0)
    assert hold_of(mails) == ("held" if n else "released")


def test_a_date_counts_in_the_layout_and_in_other_words(stack):
    mails = dated(stack, "words", prints="")
    mails.add("none")
    mails.add("own", body=f"Please pay by {day(-3).day} {day(-3):%b}.")
    assert n_past(mails) == 1
    mails.path.with_suffix(".html").write_text("<html><body>{{body}}\n{{ pay_by }}</body></html>")
    mails.change(send=PROFILE["send"] | {"layout": "words.html"})
    mails.add("layout")
    assert n_past(mails) == 2
    mails.run("withdraw", "words-own")
    assert n_past(mails) == 1


def test_a_release_cannot_overtake_the_drafts_with_past_dates(stack):
    mails = dated(stack, "slow")
    mails.add("1")
    mails.run("withdraw", "slow-1")
    mails.run("batch", "pause", "slow")
    mails.submit(reminder("slow-2", due=str(day(-30))), options=["--today", str(day(-10))])
    mails.run("batch", "release", "slow", status=REFUSED)
    mails.run("withdraw", "slow-2")
    assert n_past(mails) == 0


def test_the_forms_of_a_date(stack):
    for formatted, forms, others in [
        ("January 12, 2027", "Jan. 12|the 12th of January|1/12/27", "January 120|1.12|12 days"),
        ("12. Januar 2027", "12. Jan.|bis 12.01.2027", "112. Januar|12. Februar|12.11."),
        ("12 de enero de 2027", "el 12 de enero|12/01", "2 de enero|12/11"),
        ("2027年1月12日", "1月12日まで", "11月12日|1月2日"),
    ]:
        found = stack.sql(
            "SELECT t FROM unnest(%s) t WHERE t ~* draftmill.date_pattern('2027-01-12', %s)",
            [f"{forms}|{others}".split("|"), formatted],
        )
        assert [text for (text,) in found] == forms.split("|")


def test_an_approval_after_the_date_settles_it_also_in_a_later_revision(stack):
    def wait_held():
        wait_until(lambda: stack.sql("SELECT draftmill.count_held_outputs('seen')") == [(1,)])

    def move_approval(days):  # which breaks its hash until it is moved back
        stack.sql(
            "SET session_replication_role = replica; UPDATE draftmill.decision SET at = at + %s"
            " WHERE job_no IN (SELECT job_no FROM draftmill.job WHERE batch = 'seen')",
            [datetime.timedelta(days=days)],
        )

    mails = dated(stack, "seen")
    mails.add("1", review=True)
    decide(stack, "seen-1", "approve")
    wait_held()
    assert n_past(mails) == 0
    mails.change(template={"body": mails.profile["template"]["body"] + "\nAcme Inc."})
    mails.run("rerun", "--batch", "seen")
    wait_held()
    assert n_past(mails) == 0
    move_approval(-3)  # to the date itself
    n_approved_in_time = n_past(mails)
    move_approval(3)
    assert n_approved_in_time == 1


def test_past_dates_need_their_own_confirmation(stack):
    for name in ("script", "person", "sql"):
        dated(stack, name).add("1")
    refused = stack.draftmill("batch", "release", "script", "--override", "--as-is", check=False)
    assert refused.returncode == REFUSED
    golden(refused.stderr.splitlines()[-1])
    stack.draftmill("batch", "release", "script", "--past-dates")
    stack.draftmill("batch", "release", "script")  # it asks only once

    status, screen = at_terminal(stack, "batch release person", "n")
    golden(lines_with(screen, "has passed"))
    assert (status, at_terminal(stack, "batch release person", "y")[0]) == (DECLINED, 0)

    call = "SELECT draftmill.release_batch('sql', 'Maya', true, past_dates_until => %s)"
    for until in (None, day(-4)):
        with pytest.raises(psycopg2.Error, match="pay_by"):
            stack.sql(call, [until], role="draftmill_operator")
    stack.sql(call, [day(-3)], role="draftmill_operator")


def test_a_new_batch_gets_new_dates(stack):
    mails = dated(stack, "anew")
    mails.add("1")
    mails.run("batch", "cancel", "anew")
    mails.submit(reminder("anew-1", due=str(day(-30))), batch="anew-2", options=["--wait"])
    mails.run("batch", "release", "anew-2")
    assert mails.emails() == {"anew-1": "queued"}


def test_the_page_asks_about_past_dates(stack, ui, tab):
    mails = dated(stack, "box")
    mails.add("1")
    page = release_page(ui, mails)
    assert ui.person("olga").post("/batch/release", page, override="yes").status == 409
    tab.open(f"{ui.url}/batch/release?name=box")
    golden(tab.text("#past-dates b"))
    press(tab, "[name=past_dates_until]", "[name=override]", "button.primary")
    wait_until(lambda: mails.emails() == {"box-1": "queued"})
