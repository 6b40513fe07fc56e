"""With --recordings, it measures instead what the loop makes of a real critic's mistakes:

  git clone https://github.com/llm-span-annotators/span-annotation

In its d2t-eval, people and models marked errors in the same texts. A model's marks of the types
"contradictory" and "not checkable" are its flags. They become the first critique of each text, as
serious issues, and the configured models answer every other call, with and without disputes.
The profile has no checks, because a repair would change the text before its critique.

  a real error      words that two people both marked, with one of those two types
  a missed error    a real error that no flag overlaps
  a flagged error   a flag that overlaps a real error
  a right passage   a flag that overlaps no person's mark of any type, in a text that people read

Other flags count in no share. Half of the sample are flagged texts in which people marked nothing,
and half have a flagged error. A passage is cleared if any ruling on its words says that they can
stand, or if it is flagged and yet released unchanged. An error counts as fixed if any of its words
changed. That is generous, and people also miss errors, so --out has every passage and its fate for
a separate check."""

import collections
import dataclasses
import difflib
import itertools
import json
import re
import sys

TASKS = {
    "football": "Write a short report on the football match in the source.",
    "gsmarena": "Write a short description of the product in the source.",
    "openweather": "Write a short weather forecast from the source.",
}
SEVERITIES = {0: 5, 1: 4}  # of "contradictory" and "not checkable", by the shipped rubric
NO_FACTS = {"id", "logo", "flag", "img"}


@dataclasses.dataclass
class Text:
    id: str
    domain: str
    has_error: bool
    task: str
    source: str
    draft: str
    issues: list
    passages: list  # pairs of a kind and a range of characters


# ---- the sources


def inline(value):
    """Formats a JSON value in one line, without quotes and empty members."""
    if isinstance(value, list):
        return "[" + "; ".join(map(inline, value)) + "]"
    if isinstance(value, str):
        return value.strip().replace("\n", " / ")
    if not isinstance(value, dict):
        return "" if value is None else json.dumps(value)
    members = {key: inline(member) for key, member in value.items() if key not in NO_FACTS}
    if members.get("value") == "":  # the name alone would read as a feature
        members["value"] = "(blank)"
    members = {key: text for key, text in members.items() if text}
    if members.keys() <= {"name", "value"}:
        return ": ".join(members.values())
    return "{" + ", ".join(f"{key}: {text}" for key, text in members.items()) + "}"


def lines_of(data, indent=""):
    """Yields the facts of a JSON object in about half as many bytes."""
    for key, value in data.items():
        if key in NO_FACTS:
            continue
        if isinstance(value, list):
            yield f"{indent}{key}:"
            yield from (f"{indent}- {inline(item)}" for item in value)
        elif isinstance(value, dict) and not indent:
            yield f"{key}:"
            yield from lines_of(value, " ")
        else:
            yield f"{indent}{key}: {inline(value) or 'none'}"


# ---- the truth


def overlap(a, b):
    return range(max(a.start, b.start), min(a.stop, b.stop))


def occurrences(words, draft):
    return [range(*match.span()) for match in re.finditer(re.escape(words), draft)]


def place_of(mark, draft):
    """A few of the models' marks have a wrong offset, or words that are not in the text."""
    places = occurrences(mark["text"], draft)
    return min(places, key=lambda place: abs(place.start - mark["start"]), default=range(0))


def real_errors(readings, draft):
    n_people = collections.Counter()
    for marks in readings:
        places = [place_of(mark, draft) for mark in marks if mark["type"] in SEVERITIES]
        n_people.update(set(itertools.chain(*places)))
    mask = "".join("x" if n_people[at] >= 2 else " " for at in range(len(draft)))
    return [range(*match.span()) for match in re.finditer("x+", mask)]


def passages_of(flags, readings, draft):
    errors = real_errors(readings, draft)
    marked = [place_of(mark, draft) for marks in readings for mark in marks]
    flagged = dict.fromkeys(place_of(flag, draft) for flag in flags)
    for place in filter(None, flagged):
        if any(overlap(place, error) for error in errors):
            yield "flagged_error", place
        elif any(overlap(place, mark) for mark in marked):
            yield "flagged_uncertain", place
        else:
            yield "flagged_right", place
    for error in errors:
        is_found = any(overlap(error, place) for place in flagged)
        yield "found_error" if is_found else "missed_error", error


def rows_in(folder, pattern, domain):
    """Yields the id of a text and a row about it. Writers are spelled both phi3.5 and phi3-5."""
    paths = sorted(folder.glob(pattern))
    if not paths:
        sys.exit(f"{folder} has no {pattern}; check --recordings and --recorded-critic")
    for path in paths:
        for row in map(json.loads, path.read_bytes().splitlines()):
            if (row["dataset"], row["split"]) == (f"d2t-{domain}", "test"):
                yield f"{domain}/{row['setup_id'].replace('.', '-')}/{row['example_idx']}", row


def issue_of(flag):
    return {
        "category": "fact",
        "snippet": flag["text"],
        "suggestion": flag.get("reason") or "The source does not support this.",
        "severity": SEVERITIES[flag["type"]],
    }


def read(folder, critic, domain):
    """Yields the texts that fit either half of the sample."""
    outputs = dict(rows_in(folder, "outputs/d2t-eval/*/*.jsonl", domain))
    inputs = json.loads((folder / f"inputs/d2t-eval/d2t-{domain}/test.json").read_bytes())
    if domain == "openweather":
        inputs = inputs["forecasts"]
    people = collections.defaultdict(dict)
    for id, row in rows_in(folder, "annotations/human/d2t-eval/test/*.jsonl", domain):
        people[id][row["annotator_group"]] = row["annotations"]

    critiques = dict(rows_in(folder, f"annotations/model/d2t-eval/test/{critic}/*.jsonl", domain))
    for id, row in critiques.items():
        draft, readings = outputs[id]["output"].strip(), people[id].values()
        flags = [mark for mark in row["annotations"] if mark["type"] in SEVERITIES]
        passages = list(passages_of(flags, readings, draft))
        has_error = any(kind == "flagged_error" for kind, _ in passages)
        if has_error or (passages and readings and not any(readings)):
            source = "\n".join(lines_of(inputs[row["example_idx"]]))
            issues = [issue_of(flag) for flag in flags]
            yield Text(id, domain, has_error, TASKS[domain], source, draft, issues, passages)


# ---- the fates


def is_unchanged(place, draft, final):
    """Whether the words at `place` survive in one piece. The same words elsewhere do not count."""
    before, after = (list(re.finditer(r"\w+|\S", text)) for text in (draft, final))
    words = [no for no, word in enumerate(before) if overlap(place, range(*word.span()))]
    matcher = difflib.SequenceMatcher(
        a=[word[0] for word in before], b=[word[0] for word in after], autojunk=False
    )
    return any(
        all(block.a <= no < block.a + block.size for no in words)
        for block in matcher.get_matching_blocks()
    )


def fates_of(result):
    """Yields what became of each passage, in the output or in the draft that was escalated."""
    draft, is_released = result.text.draft, result.output is not None
    for kind, place in result.text.passages:
        rulings = [
            ruling
            for ruling in result.rulings
            if any(overlap(place, other) for other in occurrences(ruling["text"], draft))
        ]
        unchanged = is_unchanged(place, draft, result.final_draft)
        got_out = unchanged and is_released
        can_stand = any(ruling["can_stand"] for ruling in rulings)
        yield {
            "kind": kind,
            "at": place.start,
            "text": draft[place.start : place.stop],
            "unchanged": unchanged,
            "released": got_out,
            "cleared": can_stand or (got_out and kind.startswith("flagged")),
            "rulings": rulings,
        }


def measures(results):
    """Returns the verdicts behind each row of the report."""
    fates = collections.defaultdict(list)
    for result in results:
        for fate in fates_of(result):
            fates[fate["kind"]].append(fate)
    right, wrong, missed = fates["flagged_right"], fates["flagged_error"], fates["missed_error"]
    unmarked = [fate for r in results if not r.text.has_error for fate in fates_of(r)]
    return [
        ("Flagged right passages unchanged", [fate["unchanged"] for fate in right]),
        ("  and released", [fate["released"] for fate in right]),
        ("  unchanged, in unmarked texts", [fate["unchanged"] for fate in unmarked]),
        ("Flagged errors cleared", [fate["cleared"] for fate in wrong]),
        ("  and released", [fate["released"] for fate in wrong]),
        ("Missed errors fixed or escalated", [not fate["released"] for fate in missed]),
        ("  fixed", [not fate["unchanged"] for fate in missed]),
        ("Real errors released", [fate["released"] for fate in fates["found_error"] + missed]),
        ("Jobs sent to review", [result.output is None for result in results]),
    ]
