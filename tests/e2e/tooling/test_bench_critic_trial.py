"""The bookkeeping of tests/bench/critic_trial, on invented texts and the simulated model."""

import json
import os
import re
import subprocess

import pytest
import stand_in
from jobs import QUICK_MODEL
from stack import BUILD, PATIENCE_S, ROOT, Stack

# The simulated critic passes any text about this source, unless it makes the claim in UNSUPPORTED.
SOURCE = "An account.\ncompany: Acme\ninvoices[0].number: A\nscenario: {}\n"
SOUND = "Acme has an account with us, and that account has an invoice."
UNSUPPORTED = f"{SOUND} The customer has already agreed to renew."
WRONG_LINK = f"{SOUND} See https://example.com/invented."
SUMMARIES = [  # labels, text, scenario
    (["Unwanted", "Unwanted.Extrinsic"], UNSUPPORTED, "clean"),
    (["Benign", "Unwanted"], SOUND, "clean"),
    ([], SOUND, "clean"),
    ([], SOUND, "nonsense"),
    (["Benign"], SOUND, "clean"),
    (["Questionable"], SOUND, "clean"),
]
REPORTS = [  # types of spans, whether the annotator calls it fully correct, text
    ([1, 0], False, WRONG_LINK),
    ([], True, SOUND),
    ([1], False, SOUND),
    ([0], True, SOUND),
    ([], False, SOUND),
]


def write(path, *values):
    path.parent.mkdir(parents=True)
    path.write_text("\n".join(map(json.dumps, values)))


@pytest.fixture
def trial(tmp_path):
    """Yields a function that runs the trial, and returns its process and its results by id."""
    samples = [
        {
            "sample_id": no,
            "source": SOURCE.format(scenario),
            "summary": text,
            "annotations": [{"label": [label]} for label in labels],
        }
        for no, (labels, text, scenario) in enumerate(SUMMARIES)
    ]
    prompt = f"Data:\n```\n{SOURCE.format('clean')}```\nDescribe the account."
    rows = [
        {
            "dataset": "shop",
            "model": "m",
            "table_idx": no,
            "annotations": [{"type": type} for type in types],
            "flags": {"is_fully_correct": is_correct, "is_missing": False},
        }
        for no, (types, is_correct, _) in enumerate(REPORTS)
    ]
    write(tmp_path / "data_for_release/batch_1.json", {"samples": samples})
    write(tmp_path / "data/quintd-1/annotations/human/0.jsonl", *rows)
    write(
        tmp_path / "data/quintd-1/outputs/test/shop/default/m.json",
        {"generated": [{"in": prompt, "out": text} for *_, text in REPORTS]},
    )

    def run(*options):
        out = tmp_path / "out.jsonl"
        done = subprocess.run(
            [f"{ROOT}/tests/bench/critic_trial", tmp_path, tmp_path, "--texts=6", f"--out={out}"]
            + [f"--program={os.path.join(ROOT, BUILD, 'draftmill')}", *options],
            env=stack.environment(),
            text=True,
            capture_output=True,
            timeout=PATIENCE_S,
        )
        return done, {row["id"]: row for row in map(json.loads, out.read_text().splitlines())}

    with Stack() as stack:
        stack.start_model(**QUICK_MODEL)
        yield run


def test_verdicts_are_counted_by_label_and_an_error_is_no_verdict(trial):
    done, rows = trial("--budget=1")  # too little for all six jobs at once
    assert {
        id: (row["label"], row["flagged_by_checks"], row["flagged"], len(row["issues"]))
        for id, row in rows.items()
    } == {
        "batch_1/0": ("marked_error", False, True, 1),
        "batch_1/1": ("marked_error", False, False, 0),
        "batch_1/2": ("no_marked_error", False, False, 0),
        "batch_1/3": ("no_marked_error", None, None, 0),
        "shop/m/0": ("marked_error", True, True, 1),
        "shop/m/1": ("no_marked_error", False, False, 0),
    }, done.stderr
    assert done.returncode == 1 and "critique_invalid 1" in done.stdout
    totals = [re.findall(r"\d+", line) for line in re.findall("^All, .*", done.stdout, re.M)]
    assert [list(map(int, numbers)) for numbers in totals] == [
        [1, 3, 33, 6, 79, 0, 2, 0, 0, 66],
        [2, 3, 67, 21, 94, 0, 2, 0, 0, 66],
    ]

    done, rows = trial("--budget=0.25")  # enough for one job
    assert done.returncode == 1
    assert [row["flagged"] for row in rows.values() if row["stop_reason"] == "unfinished"] == [
        None
    ] * 5


# ---- recorded critiques

PHONE = "The {} is a phone. It is red. It folds in half. It has a radio. It floats in water."
PHONES = {  # the critic's flags, and the marks of each person
    "Alba": (["is red"], [[]]),
    "Bora": (["is red"], [[], []]),
    "Cleo": (["is red"], [[]]),
    "Dune": (["folds"], [["folds in half", "floats"], ["It folds", "floats in water"]]),
    "Echo": (["folds", "a radio"], [["folds", "radio", "floats"], ["folds"]]),
    "Stuck": (["folds"], [["folds", "floats"], ["folds", "floats"]]),
    "Unread": (["is red"], []),
    "Unflagged": ([], [[]]),
    "Unconfirmed": (["folds"], [["folds"], []]),
}


def write_recordings(folder):
    inputs, outputs, critiques, readings = [], [], [], []
    for no, (name, (flags, people)) in enumerate(PHONES.items()):
        draft = PHONE.format(name)
        key = {"dataset": "d2t-gsmarena", "split": "test", "example_idx": no, "setup_id": "m1-5"}
        flagged, *marked = (
            [{"type": 0, "text": text, "start": draft.index(text)} for text in texts]
            for texts in (flags, *people)
        )
        inputs.append({"name": name, "details": [{"name": "Color", "value": "red"}]})
        outputs.append({**key, "output": draft, "setup_id": "m1.5"})
        critiques.append({**key, "annotations": flagged})
        for person, marks in enumerate(marked):
            readings.append({**key, "annotations": marks, "annotator_group": person})
    write(folder / "inputs/d2t-eval/d2t-gsmarena/test.json", inputs)
    write(folder / "outputs/d2t-eval/m/test.jsonl", *outputs)
    write(folder / "annotations/model/d2t-eval/test/c/annotations.jsonl", *critiques)
    write(folder / "annotations/human/d2t-eval/test/annotations.jsonl", *readings)


def replay(folder, refiner, critic, arm):
    """Returns the counts and denominators in the report, and the number of the models' calls."""
    write_recordings(folder)
    with stand_in.Project(os.path.join(ROOT, BUILD, "draftmill"), folder, refiner) as models:
        models.critic = critic
        done = subprocess.run(
            [f"{ROOT}/tests/bench/critic_trial", f"--recordings={folder}", "--recorded-critic=c"]
            + ["--domains=gsmarena", "--texts=6", f"--disputes={arm}"]
            + [f"--program={models.program}"],
            env={
                "OPENAI_API_KEY": "unused",
                "OPENAI_BASE_URL": f"http://127.0.0.1:{models.server.server_port}/v1",
            },
            text=True,
            capture_output=True,
            timeout=PATIENCE_S,
        )
    assert done.returncode == 0, done.stdout + done.stderr
    return re.findall(r"\d+ of \d+", done.stdout), len(models.calls)


def obey(prompt, schema):
    assert "disputes" not in schema["properties"]
    spans = [] if "Stuck" in prompt else re.findall(r"<(\d)-[0-9a-f]{12}>", prompt)
    return {"edits": [{"span": int(no), "text": "works"} for no in spans]}


def test_recorded_flags_are_followed_to_their_fates(tmp_path):
    shares, n_calls = replay(tmp_path, obey, stand_in.critique, "off")
    assert shares[:3] == ["0 of 3"] * 3  # right passages
    assert shares[3:5] == ["0 of 3"] * 2  # flagged errors
    assert shares[5:7] == ["1 of 2", "0 of 2"]  # missed errors
    assert shares[7:] == ["1 of 5", "1 of 6"]  # errors released, and reviews
    assert n_calls == 12


def dispute(prompt, schema):
    spans = re.findall(r"<(\d)-[0-9a-f]{12}>", prompt)
    argument = {"reason": "The source says so.", "quotes": ["Color: red"]}
    return {"disputes": [{"span": int(no), **argument} for no in spans], "edits": []}


def clear_all_but_the_radio(prompt, schema):
    rulings = [
        {"passage": int(no), "reason": "See the source.", "can_stand": "radio" not in words}
        for no, words in re.findall(r"^passage (\d+): (.*)", prompt, re.M)
    ]
    return {"rulings": rulings, "reasons": "See the rulings.", "score": 95, "verdict": "pass"}


def test_a_cleared_error_counts_even_if_its_job_goes_to_review(tmp_path):
    shares, _ = replay(tmp_path, dispute, clear_all_but_the_radio, "on")
    assert shares[:3] == ["3 of 3"] * 3  # right passages
    assert shares[3:5] == ["3 of 3", "2 of 3"]  # flagged errors
    assert shares[7:] == ["4 of 5", "1 of 6"]  # errors released, and reviews
