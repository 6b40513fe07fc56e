"""A check that cannot judge a job's language is reported as skipped wherever a person looks."""

import json

import verify
from golden import golden, lines_with
from jobs import drain, ends, job

CHECKS = [{"name": "letters", "type": "glyphs"}, {"name": "polite", "type": "register"}]


def test_submit_show_and_the_event_name_the_skipped_checks(stack):
    languages = {"skip-1": "eu", "skip-2": "eu", "skip-3": "en", "skip-4": "ja"}
    lines = "\n".join(
        json.dumps(job(id, language=language, checks=CHECKS)) for id, language in languages.items()
    )
    said = stack.draftmill("submit", "--profile", "customer-letter", "-", input=lines).stderr
    golden(lines_with(said, "polite"))

    drain(stack)
    assert ends(stack, "skip-1") == {"skip-1": ("passed", "no_issues")}
    shown = stack.draftmill("show", "skip-1").stdout
    golden(lines_with(shown, '"language"', "letters"))  # the simulated model writes English
    outcomes = {
        event["job"]["id"]: event
        for event in (json.loads(r.value) for r in stack.consume("draftmill.results"))
    }
    assert outcomes["skip-1"]["skipped_checks"] == ["letters", "polite"]
    assert "skipped_checks" not in outcomes["skip-4"]
    verify.everything(stack)


def test_check_text_does_not_count_a_skipped_check_as_passed(stack, tmp_path):
    (tmp_path / "checks").write_text(json.dumps([{"name": "language", "type": "language"}]))
    done = stack.draftmill("check", "text", "--checks", f"{tmp_path}/checks", input="Thanks.")
    golden(done.stdout)
