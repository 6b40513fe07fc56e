"""Refining a 3,000-word document with tables, in which the same words stand in many places."""

import http.server
import json
import pathlib
import re
import threading

import pytest
from golden import golden, lines_with
from jobs import drain, ends, send
from stack import own_config
from ui import WebUI

PROFILE = """
task: Write the annual report on the depots.
models: {generator: drafting, critic: critiquing}
categories: [fact]
prompts: {critic: critic-sources}
max_output_tokens: {generator: 8000, critic: 2600, refiner: 8000}
limits: {max_refinements: 2, max_total_tokens: 200000, max_cost_usd: 2.00}
checks:
  - {type: markdown}
  - {type: words, max: 4000}
"""
PARAGRAPH = (
    "Depot {n} kept its opening hours throughout the year, and its staff reported that the new "
    "schedule made the early shift easier to plan. Deliveries arrived on time in most weeks, "
    "although the roadworks in spring slowed the northern route. The manager expects demand to "
    "stay level next year and asks for nothing beyond the usual maintenance of the loading bay."
)


def table(name, cell):
    return "\n".join(
        [f"| {name} | Trend |", "|---|---|", *(f"| {name} {n} | {cell} |" for n in range(1, 21))]
    )


DOCUMENT = "\n\n".join(
    [
        "## Summary",
        "The fleet has 412 trucks.",
        table("Route", "no change"),
        "## Depots",
        *(PARAGRAPH.format(n=n) for n in range(1, 50)),
        "## Fleet",
        "| Vehicle | Count |\n|---|---|\n| Trucks | 412 |\n| Bicycles | 1412 |",
        table("Garage", "no change"),
        "We recommend keeping all 412 trucks.",
    ]
)
ROW_14 = {"snippet": "no change", "suggestion": "Route 14 is up."}
TRUCKS = [
    {"snippet": "412", "suggestion": f"In the {place}, write 421."}
    for place in ("summary", "table", "last line")
]


class Model(http.server.BaseHTTPRequestHandler):
    """Answers each call with the next function of the server's script, which gets the prompt."""

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        prompt = request["messages"][-1]["content"]
        answer = {"nonce": prompt.split()[-1], **self.server.script.pop(0)(prompt)}
        n_read = len(json.dumps(request)) // 4 | 1  # a multiple of 1,024 would be suspect
        body = json.dumps(
            {
                "model": request["model"],
                "choices": [{"message": {"content": json.dumps(answer)}, "finish_reason": "stop"}],
                "usage": {"prompt_tokens": n_read, "completion_tokens": 100},
            }
        )
        self.send_response(200)
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *_):
        pass


def writer(text):
    return lambda prompt: {"text": text}


def critic(*issues):
    return lambda prompt: {
        "ratings": {"fact": "issue" if issues else "ok"},
        "issues": [{"category": "fact", "severity": 5, **issue} for issue in issues],
        "score": 50 if issues else 95,
        "verdict": "fail" if issues else "pass",
    }


def refiner(edits):
    """Edits the spans whose line, as the prompt lists it, contains a key of `edits`."""
    return lambda prompt: {
        "edits": [
            {"span": int(span), "text": text}
            for span, line in re.findall(r"span (\d+), in: (.*)", prompt)
            for words, text in edits.items()
            if words in line
        ]
    }


@pytest.fixture(scope="module")
def server(stack):
    stack.config = own_config(stack.folder)
    (pathlib.Path(stack.config).parent / "profiles/annual.yaml").write_text(PROFILE)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Model) as started:
        threading.Thread(target=started.serve_forever, args=[0.02], daemon=True).start()
        stack.settings["DRAFTMILL_PROVIDERS_OPENAI_BASE_URL"] = (
            f"http://127.0.0.1:{started.server_port}/v1"
        )
        yield started
        started.shutdown()


@pytest.fixture
def run(stack, server, tmp_path):
    """Runs one job with `draftmill try`, and returns its outcome and its text."""

    def run_script(*script, **members):
        server.script = list(script)
        done = stack.draftmill(
            "try",
            "--out",
            str(tmp_path / "out"),
            "-",
            check=False,
            input=json.dumps({"id": "a", "profile": "annual", **members}),
        )
        assert done.returncode in (0, 1) and not server.script, done.stdout + done.stderr
        event = json.loads((tmp_path / "out").read_text())
        return f"{event['outcome']} {event['stop_reason']}", event.get("text")

    return run_script


def test_one_refinement_fixes_one_row_of_forty_and_a_number_in_three_places(run):
    assert len(re.findall(r"\w+", DOCUMENT)) > 3000
    fixed = re.sub(r"\b412", "421", DOCUMENT).replace(
        "| Route 14 | no change |", "| Route 14 | up |"
    )
    assert run(
        writer(DOCUMENT),
        critic(ROW_14, *TRUCKS),
        refiner({"Route 14": "up", "412": "421"}),
        critic(),
    ) == ("passed no_issues", fixed)


def test_a_requested_change_is_not_placed_by_guessing(run):
    assert run(refiner({"Route 14": "up"}), critic(), draft=DOCUMENT, issues=[ROW_14]) == (
        "passed no_issues",
        DOCUMENT.replace("| Route 14 | no change |", "| Route 14 | up |"),
    )


def test_a_requested_change_with_too_many_matches_is_rejected(stack, server):
    job = {
        "id": "a",
        "profile": "annual",
        "draft": DOCUMENT,
        "issues": [{"snippet": "and", "suggestion": "or"}],
    }
    done = stack.draftmill("try", "-", input=json.dumps(job), check=False)
    assert done.returncode == 65
    golden(done.stderr)


def test_a_rewrite_that_drops_most_of_the_document_is_not_accepted(run):
    lazy = writer("## Summary\n\nThe fleet has 412 trucks. The rest is unchanged.")
    end, _ = run(writer(DOCUMENT), critic({"snippet": "", "suggestion": "Too stiff."}), lazy, lazy)
    assert end == "escalated no_progress"


def test_twenty_errors_are_fixed_in_one_refinement(run):
    issues = [{"snippet": f"Depot {n} kept", "suggestion": "It cut them."} for n in range(1, 21)]
    edits = [{"span": n, "text": f"Depot {n} cut"} for n in range(1, 21)]
    end, text = run(writer(DOCUMENT), critic(*issues), lambda prompt: {"edits": edits}, critic())
    assert (end, text.count(" cut its opening hours")) == ("passed no_issues", 20)


def test_a_request_to_shorten_is_followed(run):
    short = "The fleet has 412 trucks."
    assert run(
        writer(short),
        lambda prompt: {"text": re.search(r"SHORTENED \w+", prompt)[0] + "\n" + short},
        critic(),
        draft=DOCUMENT,
        issues=["Cut this to one sentence."],
    ) == ("passed no_issues", short)


def test_a_check_that_fails_in_more_places_than_it_reports_is_repaired(run):
    def reword(prompt):
        return {
            "edits": [
                {"span": int(n), "text": "It is good."}
                for n in re.findall(r"span (\d+) is wrong", prompt)
            ]
        }

    checks = [{"name": "praise", "type": "forbidden", "terms": ["great"]}]
    assert run(reword, reword, critic(), draft=" ".join(["It is great."] * 64), checks=checks) == (
        "passed no_issues",
        " ".join(["It is good."] * 64),
    )


def test_a_failed_length_check_asks_to_shorten(run):
    short = "\n\n".join(PARAGRAPH.format(n=n) for n in range(4))
    checks = [{"name": "brief", "type": "words", "max": 300, "hard": False, "severity": 4}]
    assert run(writer(DOCUMENT), critic(), writer(short), critic(), checks=checks) == (
        "passed no_issues",
        short,
    )


def test_the_audit_trail_and_the_web_ui_claim_no_position(stack, server):
    server.script = [writer(DOCUMENT), critic(ROW_14)]
    send(stack, {"id": "open", "profile": "annual", "limits": {"max_refinements": 0}})
    drain(stack)
    assert ends(stack) == {"open": ("escalated", "max_iterations")}
    assert stack.sql("SELECT at, length, is_ambiguous FROM draftmill.issue") == [(None, None, True)]
    assert (
        stack.sql("SELECT FROM draftmill.rollups('issue', null, null) WHERE kind = 'unanchored'")
        == []
    )
    golden(lines_with(stack.draftmill("show", "--full", "open").stdout, '"no change"'))
    stack.draftmill("verify")
    with WebUI(stack) as ui:
        page = ui.person("ana").get("/review")
    assert "Route 14 is up." in page.text
    golden(lines_with(page.text_of("p", "small"), "“no change”"))
    assert "<mark" not in page.html
