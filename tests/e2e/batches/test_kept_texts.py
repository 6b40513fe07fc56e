"""A fix keeps what was right: what `rerun` and a corrected row do to a pending text.

tests/crash/test_fixes.py has the random sequences."""

import json

import psycopg2
import pytest
import reviews
from emails import FROM, Emails, address, reminder, schema_version
from fixes import FORBID, PHRASE, REWORDED, Month, letter
from golden import golden, without_progress
from invoices import OPERATOR, decide, mailing_stack
from jobs import drain, job, send
from reviews import review_of

WRITTEN = ["critic", "generator"]
REPAIRED = ["critic", "refiner"]


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        yield stack


def calls(**roles_by_id):
    return sorted((id, role) for id, roles in roles_by_id.items() for role in roles)


def reviewed_month(stack, p):
    """Returns a batch in which each kind of text occurs with PHRASE (1) and without it (0)."""
    m = Month(stack, p)
    m.rows = {
        f"{p}{kind}{n}": letter(f"{p}{kind}{n}", phrase=n, review=kind != "plain")
        for kind in ("plain", "approved", "edited", "open")
        for n in (0, 1)
    }
    m.send(*m.rows.values())
    m.work()
    for n in (0, 1):
        m.approve(f"{p}approved{n}")
        m.edit(f"{p}edited{n}")
    m.work()
    assert sorted(m.states().values()) == ["held"] * 6 + ["high_stakes"] * 2
    return m


def correct(m, *ids, **variables):
    for id in ids:
        m.rows[id]["variables"] |= variables
    m.send(*m.rows.values())


# ---- a changed profile ----


def test_a_new_footer_costs_no_call_and_no_review(stack):
    m = reviewed_month(stack, "a")
    states, texts, numbers = m.states(), m.texts(), m.numbers()
    expected = dict(held=6, reviews=2, unchanged=8, edits_kept=2, approved_changed=4)
    for footer in ("Acme GmbH", "Acme SA"):
        m.set_footer(footer)
        assert m.rerun("--dry-run") == expected | {"dry_run": True}
        assert m.rerun() == expected
        assert m.work() == []
        assert (m.states(), m.texts()) == (states, texts)
    assert m.rerun() == {}

    released = m.release()
    assert len(released) == 6
    for id, event in released.items():
        assert event["text"].startswith(texts[id]) and event["text"].endswith("Acme SA")
        assert event.get("reviewer") == (None if "plain" in id else "Ana")
    origins = "SELECT verdict_no, edit_no, approval_no FROM draftmill.v_kept WHERE job_no = %s"
    for id, has in {"aplain0": "1..", "aapproved0": "1.1", "aedited0": ".11"}.items():
        [found] = stack.sql(origins, [m.numbers()[id]])
        assert found == tuple(numbers[id] if mark == "1" else None for mark in has)
    exported = map(json.loads, m.run("export", "--batch", "a", "--json").stdout.splitlines())
    assert {one["id"]: one.get("reviewer") for one in exported if one["id"].endswith("0")} == {
        "aplain0": None,
        "aapproved0": "Ana",
        "aedited0": "Ana",
    }


def test_turning_disputes_off_or_on_costs_no_call_and_no_review(stack):
    m = reviewed_month(stack, "dis")
    states, texts = m.states(), m.texts()
    for disputes in (False, True):
        m.change(disputes=disputes)
        m.send(*m.rows.values())  # Known rows are skipped under any version.
        assert m.rerun() == dict(held=6, reviews=2, unchanged=8, edits_kept=2)
        assert m.work() == []
        assert (m.states(), m.texts()) == (states, texts)


def test_a_forbidden_phrase_costs_calls_only_for_the_texts_that_have_it(stack):
    m = reviewed_month(stack, "b")
    states, texts = m.states(), m.texts()
    m.add_check(FORBID)
    golden(without_progress(m.run("rerun", "--batch", "b", "--dry-run").stdout).split("$")[0])
    counts = m.rerun()
    assert counts.pop("estimated_cost_usd") > 0
    assert counts == dict(held=6, reviews=2, unchanged=4, edits_kept=1, repaired=4, to_review=2)
    assert m.work() == calls(**{id: REPAIRED for id in m.rows if id.endswith("1")})
    assert m.texts() == {id: text.replace(PHRASE, REWORDED) for id, text in texts.items()}
    assert m.states() == states | dict(bapproved1="needs_approval", bedited1="needs_approval")

    m.change(stakes_rules=[])  # The lost approvals are not made up for by lower stakes.
    m.rerun()
    assert m.work() == []
    assert sorted(m.release()) == "bapproved0 bedited0 bopen0 bopen1 bplain0 bplain1".split()


def test_any_other_change_costs_one_critique(stack):
    m = reviewed_month(stack, "c")
    states, texts = m.states(), m.texts()
    m.add_constraint("Be brief.")
    counts = m.rerun()
    assert (counts["critiqued"], counts["to_review_if_changed"]) == (8, 4)
    assert m.work() == calls(**dict.fromkeys(m.rows, ["critic"]))
    assert (m.states(), m.texts()) == (states, texts)


def test_a_new_cause_of_high_stakes_spares_no_text(stack):
    m = reviewed_month(stack, "d")
    states = m.states()
    m.change(stakes="high")
    assert m.rerun()["to_review"] == 6
    assert m.work() == []
    assert m.states() == {
        id: "needs_approval" if "approved" in id or "edited" in id else "high_stakes"
        for id in states
    }


def test_from_scratch_says_what_it_discards(stack):
    m = reviewed_month(stack, "e")
    m.set_footer("Acme GmbH")
    done = m.run("rerun", "--batch", "e", "--from-scratch")
    assert "discards 2 edits" in done.stderr
    m.set_footer("Acme SA")  # before a worker has started: the old texts must not come back
    m.rerun()
    assert m.work() == calls(**dict.fromkeys(m.rows, WRITTEN))
    assert not any("Ana" in text for text in m.texts().values())
    assert sorted(m.states().values()) == ["held"] * 2 + ["high_stakes"] * 6


def test_an_escalated_text_goes_through_the_loop_again(stack):
    m = Month(stack, "f")
    m.change(limits=m.profile["limits"] | {"max_refinements": 0})
    row = letter("f1", "tone")
    m.send(row)
    m.work()
    assert m.states() == {"f1": "max_iterations"}
    row["variables"]["portal"] += "/new"
    m.send(row)
    assert (m.work(), m.states()) == ([], {"f1": "max_iterations"})
    m.change(limits=m.profile["limits"] | {"max_refinements": 1})
    m.rerun()
    assert m.work() == calls(f1=["critic", "refiner", "critic"])
    assert m.states() == {"f1": "held"}


def test_formulas_confirmed_figures_and_overrides_stand(stack):
    m = Month(stack, "g")
    m.send(
        letter("gcomputed", "computed", price=49, seats=12),
        letter("gderived", "derived"),
        letter("gconfirmed", review=True),
        letter("goverridden", review=True),
    )
    m.work()
    m.edit("gconfirmed", "We will credit you $35.00.", override=["confirmed:figures"])
    m.edit("goverridden", "This is free of charge.", override=["forbidden"])
    m.work()
    texts = m.texts()
    for footer in ("Acme GmbH", "Acme SA"):
        m.set_footer(footer)
        m.rerun()
        assert (m.work(), set(m.states().values()), m.texts()) == ([], {"held"}, texts)
    assert stack.sql(
        "SELECT text, formula FROM draftmill.v_figure WHERE job_no = %s AND formula IS NOT NULL",
        [m.numbers()["gcomputed"]],
    ) == [("$588.00", "price * seats")]

    m.profile["checks"][2]["terms"].append("cheap")
    m.change()
    m.rerun()
    assert {id for id, _ in m.work()} == {"goverridden"}
    assert m.states()["goverridden"] == "checks_failed"


def test_a_private_value_in_an_edit_reaches_no_model(stack):
    m = Month(stack, "h")
    row = letter("h1", review=True)
    m.send(row)
    m.work()
    m.edit("h1", "Log in at https://example.com/portal/h1", override=["grounding"])
    m.work()
    m.set_footer("Acme GmbH")
    m.rerun()
    assert (m.work(), m.states()) == ([], {"h1": "held"})
    m.add_constraint("Be brief.")
    m.rerun()
    assert (m.work(), m.states()) == ([], {"h1": "needs_approval"})
    row["variables"]["portal"] += "/new"  # The old value is as private as before.
    m.send(row)
    m.work()
    m.add_constraint("Be kind.")
    m.rerun()
    assert m.work() == []
    decide(stack, "h1", "revise", note="Be warmer.")
    assert (m.work(), m.states()) == ([], {"h1": "sent_to_review"})


def test_an_edit_stays_private_while_it_has_a_value_of_any_revision(stack):
    m, old = Month(stack, "y"), "Customer Circle Platinum"
    m.change(variables=m.profile["variables"] | {"club": {"type": "string", "private": True}})
    ids = ("ystays", "yremoved", "ylater", "yencoded")
    m.rows = {id: letter(id, review=True, club=old) for id in ids}
    m.send(*m.rows.values())
    m.work()
    m.edit("ystays", f"You are in {old}.")
    m.edit("yremoved", f"You are in {old}.")
    m.work()
    correct(m, *ids, club="Customer Circle Silver")
    m.work()
    m.edit("ystays", "Thank you.")
    m.edit("ylater", f"You were in {old}.")
    encoded = old.replace(" ", "%20")
    m.edit("yencoded", f"Your code is {encoded}.", override=["grounding", "confirmed:figures"])
    without = review_of(stack, "yremoved").text.replace(old, "our club")
    decide(stack, "yremoved", "edit", reviewer="Ana", text=without)
    m.work()
    assert set(m.states().values()) == {"held"}
    m.add_constraint("Be brief.")
    m.rerun()
    assert m.work() == calls(yremoved=["critic"])


def test_without_a_critic_a_new_task_is_applied_by_writing_again(stack):
    m = Month(stack, "s", mode="repair", models={"generator": "drafting"})
    m.send(letter("splain"), letter("sedited", review=True))
    m.work()
    m.edit("sedited")
    m.work()
    m.add_constraint("Be brief.")
    m.rerun()
    assert (m.work(), set(m.states().values())) == (calls(splain=["generator"]), {"held"})


def test_an_approval_outlasts_a_failed_critique(stack):
    m = Month(stack, "t")
    m.send(letter("t1", review=True))
    m.work()
    m.approve("t1")
    m.work()
    limits = m.profile["limits"]
    m.change(limits=limits | {"max_total_tokens": 1})
    m.rerun()
    assert (m.work(), m.states()) == ([], {"t1": "budget"})
    m.change(limits=limits)
    m.rerun()
    assert (m.work(), m.states()) == (calls(t1=["critic"]), {"t1": "held"})


# ---- changed rows ----


def test_a_private_value_costs_no_call(stack):
    m = reviewed_month(stack, "i")
    states, texts = m.states(), m.texts()
    correct(m, "iplain0", "iapproved0", "iedited0", email="another@example.com")
    correct(m, "iopen0", tier="basic")
    states |= dict(iapproved0="needs_approval", iedited0="needs_approval")
    assert (m.work(), m.states(), m.texts()) == ([], states, texts)

    correct(m, *m.rows, portal="https://example.com/new")
    states |= dict(iapproved1="needs_approval", iedited1="needs_approval")
    assert (m.work(), m.states(), m.texts()) == ([], states, texts)
    assert all("example.com/new" in output for output in m.outputs().values() if output)


def test_a_lost_override_costs_no_call(stack):
    m = Month(stack, "x")
    m.rows = {"x1": letter("x1", review=True)}
    m.send(*m.rows.values())
    m.work()
    m.edit("x1", "This is free of charge.", override=["forbidden"])
    m.work()
    correct(m, "x1", portal="https://example.com/new")
    assert (m.work(), m.states()) == ([], {"x1": "needs_approval"})


def test_no_model_removes_the_brackets_that_a_person_has_accepted(stack):
    """Adding the check stands for an upgrade from 0.6.1, whose check passed these brackets."""
    m = Month(stack, "br")
    checks = m.profile["checks"]
    m.change(checks=[one for one in checks if one["type"] != "no_placeholders"])
    note = "The form is enclosed [see attachment]."
    m.send(letter("br-edited", review=True), letter("br-approved", review=True))
    m.work()
    m.edit("br-edited", note)
    m.edit("br-approved", note)
    m.work()
    m.change(stakes="high")
    m.rerun()
    m.work()
    m.approve("br-approved")
    m.work()
    texts = m.texts()
    assert m.states() == {"br-edited": "needs_approval", "br-approved": "held"}

    m.change(checks=checks)
    for constraint in ("Be brief.", "Be kind."):  # A second rerun must not take them either.
        m.add_constraint(constraint)
        assert m.rerun()["unchanged"] == 2
        assert m.work() == []
        assert (m.states(), m.texts()) == (dict.fromkeys(texts, "needs_approval"), texts)

    assert reviews.decide(stack, review_of(stack, "br-edited"), "approve").reason == "failed_check"
    for id in texts:
        m.approve(id, override=["no_placeholders"])
    m.work()
    m.set_footer("Acme GmbH")
    m.rerun()
    assert m.work() == []
    released = m.release()
    assert len(released) == 2 and all(note in event["text"] for event in released.values())


def test_a_value_that_a_model_sees_keeps_only_edits(stack):
    m = reviewed_month(stack, "j")
    states, texts = m.states(), m.texts()
    correct(m, "jplain0", "japproved0", "jedited0", "jopen0", plan="Pro")
    assert m.work() == calls(jplain0=WRITTEN, japproved0=WRITTEN, jopen0=WRITTEN)
    assert m.states() == states | dict(japproved0="needs_approval", jedited0="needs_approval")
    now = m.texts()
    assert {id for id in texts if now[id] != texts[id]} == {"jplain0", "japproved0", "jopen0"}
    stale = reviews.decide(stack, reviews.review_of(stack, "jedited0"), "approve")
    assert stale.reason == "failed_check"  # It still names the old plan.

    for footer in ("Acme GmbH", "Acme SA"):
        m.set_footer(footer)
        assert m.rerun().items() >= dict(unchanged=8, edits_kept=2).items()
    assert (m.work(), m.texts(), m.states()["jedited0"]) == ([], now, "needs_approval")
    m.add_constraint("Be brief.")
    assert m.rerun("--dry-run")["unchanged"] == 1


def test_a_model_sees_the_title_of_a_source(stack):
    m = Month(stack, "z")
    for title in ("Terms of May", "Terms of June"):
        m.send(letter("z1") | {"sources": [{"id": "terms", "title": title, "text": "Be kind."}]})
        assert m.work() == calls(z1=WRITTEN)


def test_a_wrong_file_destroys_no_work(stack):
    m = reviewed_month(stack, "k")
    states, texts = m.states(), m.texts()
    m.send(letter("kother"), options=["--complete"])
    m.work()
    assert {m.states()[id] for id in m.rows} == {"canceled"}
    m.send(*m.rows.values(), options=["--complete"])
    assert m.work() == []
    assert (m.states(), m.texts()["kedited0"]) == (
        states | {"kother": "canceled"},
        texts["kedited0"],
    )


def test_a_text_of_another_mailing_is_not_kept(stack):
    first, second = (Month(stack, name, campaign=None) for name in ("u", "v"))
    first.send(letter("u1"), options=["--source", "shared"])
    first.work()
    first.send(letter("u2"), options=["--source", "shared", "--complete"])
    first.work()
    second.send(letter("u1"), options=["--source", "shared"])
    assert second.work() == calls(u1=WRITTEN)


def test_an_approval_ends_when_send_names_another_recipient(stack):
    mails = Emails(stack, "elsewhere", hold=True)
    mails.write(reminder("elsewhere1", review=True))
    decide(stack, "elsewhere1", "approve", reviewer="Ana")
    drain(stack)
    for to, needs_review in (address("elsewhere1"), False), ("desk@example.com", True):
        mails.change(send={"from": FROM, "to": to})
        mails.run("rerun", "--batch", mails.name)
        drain(stack)
        assert bool(reviews.review_of(stack, "elsewhere1")) == needs_review


def test_what_a_person_sent_back_always_needs_a_person(stack):
    m = Month(stack, "l")
    m.rows = {id: letter(id, review=True) for id in ("lback", "lundone")}
    m.send(*m.rows.values())
    m.work()
    decide(stack, "lback", "revise", reviewer="Ana", note="Be warmer.")
    m.work()
    reviews.set_undo_seconds(stack, 600)
    m.edit("lundone")  # The correction arrives within its undo period.
    reviews.set_undo_seconds(stack, None)
    correct(m, *m.rows, tier="basic")
    assert m.work() == []
    assert "Ana will call you." in m.texts()["lundone"]
    m.add_constraint("Be brief.")
    m.rerun()
    m.work()
    assert m.states() == dict(lback="changes_requested", lundone="needs_approval")
    correct(m, "lback", plan="Pro")
    m.work()
    assert m.states()["lback"] == "sent_to_review"
    m.set_footer("Acme GmbH")
    m.rerun("--from-scratch")
    m.work()
    assert m.states() == dict(lback="sent_to_review", lundone="held")


def test_a_higher_revision_of_the_same_job_is_written_again(stack):
    m = Month(stack, "m")
    m.send(letter("m1"), letter("m2"))
    m.work()
    m.send(letter("m1") | {"revision": 1})
    own = letter("m2", tier="new") | dict(profile="m", source="m", batch="m", revision=1)
    send(stack, own)
    assert m.work() == calls(m1=WRITTEN, m2=WRITTEN)


def test_a_higher_revision_cannot_skip_the_decision_of_a_person(stack):
    m = Month(stack, "skip")
    changes = {
        "stakes": {"variables": {"tier": "basic"}},
        "value": {"variables": {"tier": "basic", "plan": "Pro"}},
        "draft": {"variables": {"tier": "basic"}, "draft": "Dear Baker, your plan is Team. {}"},
        "expired": {"variables": {"tier": "basic"}, "not_after": "2020-01-01T00:00:00Z"},
    }
    ids = [f"skip{verdict}{name}" for verdict in ("revise", "edit", "reject") for name in changes]

    def message(id, revision, variables, draft=None, **members):
        members |= {"draft": draft.format(f"Your reference is R-{id}.")} if draft else {}
        own = dict(profile="skip", source="skip", batch="skip", revision=revision)
        return letter(id, **variables) | own | members

    m.send(*(letter(id, review=True) for id in ids))
    m.work()
    for name in changes:
        decide(stack, f"skiprevise{name}", "revise", reviewer="Ana", note="Be warmer.")
    m.work()
    reviews.set_undo_seconds(stack, 600)
    for name in changes:
        m.edit(f"skipedit{name}")
        decide(stack, f"skipreject{name}", "reject", reviewer="Ana")
    reviews.set_undo_seconds(stack, None)
    send(stack, *(message(id, 1, **changes[name]) for id, name in zip(ids, [*changes] * 3)))
    m.work()
    assert "Ana will call you." in m.texts()["skipeditvalue"]

    # Nor does it help to go on from there, with other content or with the same.
    send(stack, *(message(id, 2, {"tier": "basic"}) for id in ids))
    m.work()
    m.send(*(letter(id) | {"revision": 3} for id in ids))
    m.work()
    assert m.current("revision") == dict.fromkeys(ids, 3)
    assert set(m.states().values()) == {"sent_to_review", "changes_requested", "needs_approval"}


def test_a_corrected_message_cannot_take_a_text_out_of_review(stack):
    m = Month(stack, "lower")
    m.send(letter("lower1", review=True), letter("lower2") | {"stakes": "high"})
    m.work()
    own = dict(profile="lower", source="lower", batch="lower", revision=1)
    send(stack, letter("lower1") | own, letter("lower2") | own)
    assert (m.work(), set(m.states().values())) == ([], {"high_stakes"})


# ---- the audit trail ----


def test_a_message_cannot_claim_what_is_kept(stack):
    claim = {"cause": "edit", "plan": "check", "approval_no": "1", "parts": ["Dear Baker"]}
    m = Month(stack, "n")
    send(stack, job("n1", stakes="high", kept=claim))
    assert m.work() == []
    assert stack.sql("SELECT reason FROM draftmill.dead_letter WHERE id = 'n1'") == [
        ("unknown_field",)
    ]


def test_verify_rejects_a_false_origin(stack):
    m = reviewed_month(stack, "o")
    first = {id: str(no) for id, no in m.numbers().items()}
    m.set_footer("Acme GmbH")
    m.rerun()
    m.work()
    no = m.numbers()["oapproved0"]
    [(kept,)] = stack.sql("SELECT kept FROM draftmill.job WHERE job_no = %s", [no])
    update = "UPDATE draftmill.job SET kept = %s WHERE job_no = %s"
    for claim in (
        {"from_no": first["oplain0"]},
        {"verdict_no": first["oplain1"]},
        {"approval_no": first["oedited0"]},
        {"approval_no": str(no)},
        {"approval_no": str(no), "cause": "edit"},
        {"approved_by": "Eve"},
        {"override": ["forbidden"]},
    ):
        forged = json.loads(kept) | claim
        stack.sql(update, [json.dumps(forged), no])
        found = json.loads(stack.draftmill("verify", "--json", check=False).stdout)["errors"]
        stack.sql(update, [kept, no])
        # The job's hash fails too, but whoever forges a row can compute that again.
        source = claim.get("from_no") or claim.get("verdict_no") or forged["approval_no"]
        assert any(source in error["what"] for error in found), found


def test_an_altered_edit_does_not_keep_its_approval(stack):
    m = reviewed_month(stack, "p")
    update = "UPDATE draftmill.decision SET body = replace(body, %s, %s) WHERE job_no = %s"
    no = m.numbers()["pedited0"]
    stack.sql(update, ["Ana will", "Eve will", no])
    m.set_footer("Acme GmbH")
    m.rerun()
    m.work()
    assert m.states()["pedited0"] == "needs_approval"
    stack.sql("SELECT draftmill.erase('pedited0@example.com')")


def test_an_operator_cannot_name_another_as_the_one_who_approved(stack):
    m = Month(stack, "q")
    m.send(letter("q1"))
    m.work()
    own = dict(cause="edit", actor="Eve", login=OPERATOR, approval_no="7")
    for kept in (
        own | dict(login="ana", approval_no=None),
        own | dict(actor=None, approval_no=None),
        own | dict(approved_by="Ana", approved_login=OPERATOR),
        own | dict(approved_by="Eve", approved_login=OPERATOR, cause="rerun"),
    ):
        with pytest.raises(psycopg2.errors.RaiseException, match="not the next revision"):
            stack.sql(
                (
                    "SELECT draftmill.rerun_jobs(ARRAY[job_no], ARRAY[json_populate_record(j, %s)],"
                    " '{x}', '{0}', %s) FROM draftmill.job j WHERE id = 'q1'"
                ),
                [
                    json.dumps({"job_no": 7, "revision": 1, "kept": json.dumps(kept)}),
                    schema_version(stack),
                ],
                role=OPERATOR,
            )


def test_erase_reaches_every_copy(stack):
    m = reviewed_month(stack, "r")
    for footer in ("Acme GmbH", "Acme SA"):
        m.set_footer(footer)
        m.rerun()
        m.work()
    m.set_footer("Acme AG")
    m.rerun()
    copies = """
        SELECT count(*) FROM draftmill.job j LEFT JOIN draftmill.draft d USING (job_no)
        LEFT JOIN draftmill.output o USING (job_no) WHERE id = 'redited0'
        AND strpos(concat(convert_from(payload, 'UTF8'), kept, d.body, o.body), 'Ana will') > 0"""
    assert stack.sql(copies) == [(4,)]
    privacy = {"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_privacy")}
    stack.draftmill("erase", "--data-subject", "redited0@example.com", env=privacy)
    assert stack.sql(copies) == [(0,)]
    m.work()
    assert "redited0" not in m.release()


def test_a_rerun_says_that_it_has_skipped_a_decision_that_can_be_undone(stack):
    m = Month(stack, "undo")
    m.send(letter("undo1", review=True))
    m.work()
    m.edit("undo1")  # No worker runs, so it does not become final.
    m.set_footer("New Ltd")
    assert m.rerun("--dry-run") == {"dry_run": True, "overtaken": 1}
    assert "Run this command again" in m.run("rerun", "--batch", "undo").stdout
    m.work()
    assert m.rerun() == {"held": 1, "unchanged": 1, "edits_kept": 1, "approved_changed": 1}
    assert m.work() == [] and m.outputs()["undo1"].endswith("New Ltd")


def test_an_id_shows_its_current_revision(stack):
    m = Month(stack, "shown")
    m.send(letter("shown1"))
    m.work()
    m.set_footer("New Ltd")
    m.rerun()
    m.work()
    m.send(letter("shown1", portal="https://example.com/other"))
    m.work()
    assert json.loads(m.run("show", "--json", "shown1").stdout)["job"]["revision"] == 2


def test_an_edited_text_that_fails_as_a_whole_goes_to_review(stack):
    m = Month(stack, "whole")
    m.send(letter("whole1", review=True))
    m.work()
    m.edit("whole1")
    m.work()
    texts = m.texts()
    m.add_check({"name": "thanks", "type": "regex", "pattern": "much obliged"})
    assert m.rerun() == dict(held=1, unchanged=1, edits_kept=1, to_review=1)
    assert (m.work(), m.texts(), m.states()) == ([], texts, {"whole1": "checks_failed"})
