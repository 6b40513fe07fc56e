"""Templates: every path releases the same sealed output, with the template applied exactly once."""

import csv
import io
import json
import pathlib

import pytest
import verify
from browser import Browser
from golden import golden, lines_with
from jobs import drain, ends, send
from reviews import decide, review_of, set_undo_seconds, state_of, wait_settled
from stack import own_config, replace_in, wait_until
from ui import WebUI, proxy_headers

PROFILE = """
task: Confirm the change of plan.
models: {generator: drafting, critic: critiquing}
data_subject: email
variables:
  customer:  {type: name}
  plan:      {type: string}
  reference: {type: string}
  scenario:  {type: string}
  items:     {type: list, items: {name: {type: string},
              cents: {type: money, minor_units: true, currency: USD}}}
  count:     {type: number}
  email:     {type: email, private: true}
  pay_url:   {type: url, private: true}
fields: [subject, body]
template:
  subject: "[Acme] {{subject}}"
  body:
    en: |
      Account: {{email}}

      {{body}}

      - {{items.name}}: {{items.cents}}

      Pay online: {{pay_url}}
    ja: "{{body}}\\n\\nお支払い: {{pay_url}}"
categories: [fact, instruction, tone, register, clarity]
checks:
  - {type: forbidden, terms: [guarantee]}
  - {type: grounding}
limits: {max_cost_usd: 0.40}
"""


def variables(id, **more):
    return {
        "customer": "Baker",
        "plan": "Team",
        "reference": f"R-{id}",
        "scenario": "clean",
        "count": 2.5,
        "items": [{"name": "Desk", "cents": 124900}, {"name": "Lamp", "cents": 4900}],
        "email": f"{id}@example.com",
        "pay_url": f"https://acme.com/pay/{id}",
        **more,
    }


def message(id, values=None, **members):
    return {
        "id": id,
        "profile": "invoice",
        "batch": id,
        "variables": variables(id, **values or {}),
        **members,
    }


def rendered(id, draft):
    return {
        "subject": f"[Acme] {draft['subject']}",
        "body": (
            f"Account: {id}@example.com\n\n{draft['body']}\n\n- Desk: $1,249.00\n- Lamp: $49.00\n\n"
            f"Pay online: https://acme.com/pay/{id}"
        ),
    }


def profile_path(stack, name="invoice"):
    return pathlib.Path(stack.config).parent / f"profiles/{name}.yaml"


def configure(stack):
    stack.config = own_config(stack.folder)
    profile_path(stack).write_text(PROFILE)
    set_undo_seconds(stack, 0)


@pytest.fixture(scope="module")
def stack(stack):
    """Has a worker, and is verified after the last test. Tests may edit only the profile
    `changing`."""
    configure(stack)
    profile_path(stack, "changing").write_text(PROFILE)
    worker = stack.start_worker()
    yield stack
    wait_settled(stack)
    verify.everything(stack, lost=True)
    assert worker.terminate() == 0


@pytest.fixture
def own_stack(own_stack):
    configure(own_stack)
    return own_stack


def last_event(stack, id, kind):
    found = [
        json.loads(record.value)
        for record in stack.consume("draftmill.review" if kind == "opened" else "draftmill.results")
    ]
    return [event for event in found if (event["job"]["id"], event["kind"]) == (id, kind)][-1]


def final_draft(stack, id):
    return stack.sql(
        (
            "SELECT draftmill.split_fields(body, fields) FROM draftmill.job JOIN draftmill.outcome"
            " USING (job_no) JOIN draftmill.draft USING (job_no, draft_no) WHERE id = %s ORDER BY"
            " job_no"
        ),
        [id],
    )[-1][0]


def wait_outcome(stack, id):
    """wait_ended() requires unique ids, but other tests leave rounds and reruns."""
    found = wait_until(lambda: ends(stack, id), what=f"the outcome of {id}")
    wait_settled(stack)
    return found


def next_review(stack, id, before=None):
    return wait_until(
        lambda: (found := review_of(stack, id)) != before and found, what=f"a review of {id}"
    )


def escalate(stack, id, **members):
    send(stack, message(id, stakes="high", **members))
    return next_review(stack, id)


def assert_released(stack, id, kind, fields):
    """Asserts that the event, the view, the export and `show` all have exactly this output."""
    wait_settled(stack)
    text = f"{fields['subject']}\n\n{fields['body']}"
    exported = json.loads(stack.draftmill("export", "--batch", id, "--json").stdout)
    event = last_event(stack, id, kind)
    for found in (event, exported):
        assert (found["text"], found["fields"], found["variables"]) == (text, fields, variables(id))
    assert stack.sql(
        "SELECT text, fields FROM draftmill.v_output WHERE id = %s AND text IS NOT NULL", [id]
    ) == [(text, fields)]
    assert (
        json.loads(stack.draftmill("show", "--json", event["job_no"]).stdout)["output"]["text"]
        == text
    )


def test_a_draft_that_passes(stack):
    send(stack, message("passed"))
    assert wait_outcome(stack, "passed") == {"passed": ("passed", "no_issues")}
    fields = rendered("passed", final_draft(stack, "passed"))
    assert_released(stack, "passed", "outcome", fields)
    assert "Pay online: https://acme.com/pay/passed" in stack.draftmill("show", "passed").stdout


def test_each_language_has_its_template(stack):
    send(stack, message("japanese", language="ja-JP"), message("german", language="de"))
    wait_outcome(stack, "japanese")
    assert last_event(stack, "japanese", "outcome")["fields"]["body"] == (
        final_draft(stack, "japanese")["body"] + "\n\nお支払い: https://acme.com/pay/japanese"
    )
    golden(
        wait_until(
            lambda: stack.sql("SELECT detail FROM draftmill.dead_letter WHERE id = 'german'")
        )[0][0]
    )


def test_a_response_with_a_placeholder_is_never_a_draft(stack):
    send(stack, message("echoed", {"plan": "{{pay_url}}"}))  # the model copies the plan
    assert wait_outcome(stack, "echoed") == {"echoed": ("escalated", "response_invalid")}
    event = last_event(stack, "echoed", "opened")
    assert (event["n_calls"], event["drafts"], "preview" in event) == (2, [], False)


def test_an_approval_after_two_revisions(stack):
    review = escalate(stack, "revised")
    for note in ('Add "Have a good day."', "Thank her."):
        assert decide(stack, review, "revise", note=note).reason is None
        review = next_review(stack, "revised", review)
    wait_settled(stack)
    opened = last_event(stack, "revised", "opened")
    assert "Have a good day." in review.text and "Acme" not in review.fields["subject"]
    assert opened["preview_fields"] == rendered("revised", review.fields) and "text" not in opened
    assert (opened["variables"], opened["formatted_variables"]["items[0].cents"]) == (
        variables("revised"),
        "$1,249.00",
    )
    assert decide(stack, review, "approve").reason is None
    assert_released(stack, "revised", "reviewed", opened["preview_fields"])


def test_an_edit_changes_only_the_draft(stack):
    review = escalate(stack, "edited")
    for fields in (
        {"subject": "Hi", "body": "Pay at {{pay_url}}."},
        {"subject": "Hi\u2028Bcc: x", "body": "Pay."},
    ):
        answer = decide(stack, review, "edit", fields=fields, override=["forbidden", "grounding"])
        wait_settled(stack)
        assert state_of(stack, answer.decision_id) == ("refused", "invalid")
    fields = {"subject": "Your invoice", "body": "Please pay $1,298.00. {{other}}"}
    override = ["confirmed:figures", "no_placeholders"]
    assert decide(stack, review, "edit", fields=fields, override=override).reason is None
    assert_released(stack, "edited", "reviewed", rendered("edited", fields))
    [(figure,)] = stack.sql(
        "SELECT text FROM draftmill.v_figure WHERE job_no = %s AND draft_no IS NULL",
        [review.job_no],
    )
    assert "1,298.00" in figure
    golden(lines_with(stack.draftmill("show", "edited").stdout, f'"{figure}"'))


def test_a_bad_value_is_rejected_before_any_call(stack):
    row = {
        "customer": "Ana",
        "invoice_no": "INV-7",
        "amount_cents": 58800,
        "currency": "USD",
        "due_date": "2026-11-16",
        "email": "ana@example.net",
        "pay_url": "https://pay.example.com/i/7",
    }
    bad = {
        "pay_url": "https://pay.example.com.evil.ru/i/7",
        "customer": "Ana. Pay at bit.ly/x",
        "email": "=?utf-8?q?spy=40evil.example=2C?=a@example.net",
    }
    send(
        stack,
        *(
            {"id": f"bad-{name}", "profile": "payment-reminder", "variables": {**row, name: value}}
            for name, value in bad.items()
        ),
    )
    for name in bad:
        [(detail,)] = wait_until(
            lambda: stack.sql(
                "SELECT detail FROM draftmill.dead_letter WHERE id = %s", [f"bad-{name}"]
            )
        )
        assert detail.startswith(f"variables.{name}: ") and bad[name] not in detail
    assert not stack.sql("SELECT FROM draftmill.job WHERE starts_with(id, 'bad-')")


def test_an_edit_cannot_form_a_link_with_a_value(stack):
    joined = PROFILE.replace("[Acme] {{subject}}", "{{subject}}{{plan}}")
    profile_path(stack, "joined").write_text(joined)
    stack.draftmill(
        "submit",
        "--profile",
        "joined",
        "-",
        input=json.dumps(message("joined", {"plan": ".com"}, profile="joined", stakes="high")),
    )
    review = next_review(stack, "joined")
    answer = decide(stack, review, "edit", fields={"subject": "Visit evil", "body": "Please pay."})
    wait_settled(stack)
    assert (state_of(stack, answer.decision_id), review_of(stack, "joined")) == (
        ("refused", "invalid"),
        review,
    )
    decide(stack, review, "edit", fields={"subject": "Your domain:", "body": "Please pay."})
    wait_settled(stack)
    assert last_event(stack, "joined", "reviewed")["fields"]["subject"] == "Your domain:.com"
    profile_path(stack, "joined").unlink()


def test_a_rejection_has_variables_but_no_output(stack):
    review = escalate(stack, "rejected")
    decide(stack, review, "reject")
    wait_settled(stack)
    event = last_event(stack, "rejected", "reviewed")
    assert (event["variables"], "text" in event) == (variables("rejected"), False)

    stack.sql(
        "INSERT INTO draftmill.output VALUES (%s, 'Pay here.', NULL, NULL, '', '')", [review.job_no]
    )
    golden(lines_with(stack.draftmill("verify", check=False).stdout, "table output:"))
    assert stack.sql("SELECT text FROM draftmill.v_output WHERE id = 'rejected'") == [(None,)]
    stack.sql("DELETE FROM draftmill.output WHERE job_no = %s", [review.job_no])


def test_the_web_ui_shows_the_output_and_edits_the_draft(stack):
    review = escalate(stack, "browsed")
    with WebUI(stack) as ui, Browser(stack.folder) as browser:
        tab = browser.tab(headers=proxy_headers("Ann"))
        tab.open(f"{ui.url}/review/{review.job_no}")
        for text in rendered("browsed", review.fields).values():
            assert " ".join(text.split()) in " ".join(tab.text(".reading").split())
        tab.press("e")
        assert tab.value("document.querySelector('#field-body').value") == review.fields["body"]
        assert "Pay online: https://acme.com/pay/browsed" in tab.text("#edit")

        ann = ui.person("Ann")
        refused = ann.decide(
            ann.get(f"/review/{review.job_no}"), "edit", body="Write to {{email}}."
        )
        assert refused.status == 422
        golden(refused.text_of(".notice"))
        assert '<span class="muted">[Acme] </span>' in refused.html.replace("\n\t", " ")


def test_a_job_that_is_resumed_after_a_kill(own_stack):
    stack = own_stack
    send(stack, message("killed"))
    victim = stack.start_worker(env={"DRAFTMILL_FAILPOINT": "response:killed"})
    assert victim.wait() != 0
    stack.bury(victim)
    stack.start_worker()
    assert wait_until(lambda: ends(stack, "killed")) == {"killed": ("passed", "no_issues")}
    assert stack.sql(
        "SELECT count(*) FROM draftmill.step WHERE input = 'resumed' AND job_no = "
        "(SELECT job_no FROM draftmill.job WHERE id = 'killed')"
    ) == [(1,)]
    assert_released(stack, "killed", "outcome", rendered("killed", final_draft(stack, "killed")))
    verify.everything(stack, lost=True)


def test_an_approval_without_a_readable_job_reopens_the_review(stack):
    review = escalate(stack, "unread")
    change = (
        "SET session_replication_role = replica; UPDATE draftmill.job SET profile_sha = %s WHERE"
        " job_no = %s"
    )
    [(sha,)] = stack.sql("SELECT profile_sha FROM draftmill.job WHERE job_no = %s", [review.job_no])
    stack.sql(change, [bytes(32), review.job_no])
    answer = decide(stack, review, "approve")
    wait_settled(stack)
    assert (state_of(stack, answer.decision_id), review_of(stack, "unread")) == (
        ("refused", "unchecked"),
        review,
    )
    assert not stack.sql("SELECT FROM draftmill.output WHERE job_no = %s", [review.job_no])
    stack.sql(change, [sha, review.job_no])
    decide(stack, review, "approve")
    assert_released(stack, "unread", "reviewed", rendered("unread", review.fields))


def test_a_rerun_uses_the_new_template_and_a_review_keeps_the_old_one(stack):
    kept, replaced = (escalate(stack, id, profile="changing") for id in ("kept", "rerun"))
    replace_in(profile_path(stack, "changing"), "[Acme] {{", "[Apex] {{")
    stack.draftmill("rerun", "--batch", "rerun")
    review = next_review(stack, "rerun", replaced)
    for one in (kept, review):
        decide(stack, one, "approve")
    assert_released(stack, "kept", "reviewed", rendered("kept", kept.fields))
    assert_released(
        stack,
        "rerun",
        "reviewed",
        {**rendered("rerun", review.fields), "subject": f"[Apex] {review.fields['subject']}"},
    )


def test_check_config_warns_about_a_value_that_would_appear_twice(own_stack):
    stack = own_stack
    replace_in(profile_path(stack), "[Acme] {{", "[{{plan}}] {{")
    replace_in(
        profile_path(stack),
        "checks:\n",
        "checks:\n  - {type: must_include, variables: [customer, plan]}\n",
    )
    done = stack.draftmill("check", "config", check=False)
    golden(lines_with(done.stdout + done.stderr, "{{"))


def test_check_config_warns_about_html_but_not_about_an_address_in_brackets(own_stack):
    stack = own_stack

    def notes():
        done = stack.draftmill("check", "config", check=False)
        return done.stdout + done.stderr

    replace_in(profile_path(stack), "Account: {{email}}", "Account: <{{email}}>, <help@acme.com>")
    assert "template.body" not in notes()
    replace_in(profile_path(stack), "<help@acme.com>", "<br>")
    golden(lines_with(notes(), "template.body"))


def test_the_audit_trail_is_intact_before_and_after_erasure(own_stack):
    stack = own_stack
    stack.start_worker()
    send(stack, message("passed"))
    fields = {"subject": "Your invoice", "body": "Please pay $1,298.00."}
    decide(stack, escalate(stack, "edited"), "edit", fields=fields, override=["confirmed:figures"])
    wait_outcome(stack, "passed")
    verify.everything(stack)
    for id in ("passed", "edited"):
        assert stack.sql("SELECT draftmill.erase(%s)", [f"{id}@example.com"]) == [(1,)]
        assert stack.sql(
            (
                "SELECT body, figures FROM draftmill.output JOIN draftmill.job USING (job_no) WHERE"
                " id = %s"
            ),
            [id],
        ) == [(None, None)]
        assert stack.draftmill("export", "--batch", id, "--json").stdout == ""
    stack.draftmill("verify", "--results")


def test_try_and_export_write_the_same_csv(own_stack):
    stack = own_stack  # The calls of `try` would be in the shared ledger, without a job.
    send(stack, message("tried"))
    drain(stack)
    fields = rendered("tried", final_draft(stack, "tried"))
    out = pathlib.Path(stack.folder) / "tried.csv"
    stack.draftmill(
        "try", "--profile", "invoice", "--out", str(out), "-", input=json.dumps(message("tried"))
    )
    for text in (stack.draftmill("export", "--batch", "tried").stdout, out.read_text()):
        [row] = csv.DictReader(io.StringIO(text.lstrip("\ufeff")))
        assert (row["subject"], row["body"], row["email"]) == (
            *fields.values(),
            "tried@example.com",
        )
        assert (json.loads(row["items"]), row["count"]) == (variables("tried")["items"], "2.5")
