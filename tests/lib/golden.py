"""golden - compares what a user reads with tests/golden/KIND/MODULE.txt.

    golden(stack.draftmill("show", "nobody", check=False).stderr)
    golden(lines_with(report, "customer-email"))

Only these files hold wording. Each call is one entry, in the order of the test's calls. GOLDEN=1
rewrites the entries of the tests that pass, and removes those of tests that no longer exist.

The text must be the same in every run and on every system. normalize() replaces paths, ports,
times, ids, small costs and libc's messages. Leave out whatever else varies, such as the order in
which jobs finish and the messages of PostgreSQL and of libraries.
"""
import collections
import difflib
import errno
import os
import pathlib
import re

import pytest

TESTS = pathlib.Path(__file__).resolve().parent.parent
IS_REWRITING = os.environ.get("GOLDEN") == "1"
HEADING, INDENT = "== ", "    "

VARYING = [  # a pattern and its replacement, applied in order
    (r"/\S+/draftmill(?= )", "draftmill"),
    (rf"(?<![\w./-]){re.escape(str(TESTS.parent))}(?=/)", "<root>"),
    (r"(/[\w.-]+)*/pytest-\d+(/popen-gw\d+)?/[\w-]+|/tmp/draftmill-\w+", "<tmp>"),
    (r"(127\.0\.0\.1|localhost):\d+", r"\1:<port>"),
    (r"\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|\+00(:00)?| UTC)?)?", "<time>"),
    (
        (
            r"\b(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) \d\d?(, \d{4})?(,? \d\d:\d\d)?("
            r" UTC)?"
        ),
        "<time>",
    ),
    (  # a test may run through midnight
        r"The texts are 1 day old\.|The oldest text is 1 day old, and the newest is from today\.",
        "The texts were written today.",
    ),
    (r"(?m)^( *today: ).+", r"\1<time>"),  # in a prompt
    (r"\b\d\d:\d\d(:\d\d)? UTC", "<time>"),
    (r"\b[0-9a-f]{12,}\b", "<id>"),  # a hash or a job number
    (r"\b\d[\d,.]* (ms|s|min|h)( \d+ (s|min))?\b", "<duration>"),
    (r"\$0\.\d+", "<cost>"),
    (r"\.yaml:\d+", ".yaml:<line>"),
    *(
        (rf"\b{re.escape(os.strerror(number))}\b", f"<{name}>")
        for number, name in errno.errorcode.items()
    ),
    (r"(?<=\S) {2,}", " "),  # the width of a column depends on its values
]

_test = None  # the running test
_texts = []  # what it has passed to golden()


def normalize(text):
    text = without_progress(text)
    for pattern, replacement in VARYING:
        text = re.sub(pattern, replacement, text)
    return "\n".join(line.rstrip() for line in text.strip("\n").split("\n")).rstrip()


def lines_with(text, *values):
    """Returns the lines that contain any of these values, each of which must occur."""
    for value in values:
        assert value in text, f"no line contains {value}:\n{text}"
    return "\n".join(line for line in text.split("\n") if any(value in line for value in values))


def without_numbers(text):
    """For a text whose numbers vary. Assert the ones that matter separately."""
    return re.sub(r"\d+([,.]\d+)*", "N", normalize(text))


def without_progress(stderr):
    """Leaves out the progress that `submit` and `try` report once they have run for two seconds,
    which any run does on a busy machine. The progress of `--wait` stays."""
    return re.sub(r"(?m)^\d+ (read|submitted, \d+ in flight|of \d+ jobs)\n", "", stderr)


def golden(text):
    """Fails unless the text equals the test's next entry."""
    __tracebackhide__ = True
    assert _test, "call golden() from a test, not from a fixture"
    _texts.append(normalize(text))
    if IS_REWRITING:
        return
    path = _path_of(_test)
    entries = _read(path)[_test.name]
    advice = "If that is intended, run the test with GOLDEN=1 and review the diff."
    if len(_texts) > len(entries):
        pytest.fail(f"{path} has no entry {len(_texts)} for {_test.name}:\n{_texts[-1]}\n{advice}")
    expected, actual = entries[len(_texts) - 1], _texts[-1]
    if actual != expected:
        diff = difflib.unified_diff(
            expected.split("\n"), actual.split("\n"), str(path), "actual", lineterm=""
        )
        pytest.fail("\n".join([f"entry {len(_texts)} of {_test.name} differs:", *diff, advice]))


def _path_of(test):
    return TESTS / "golden" / test.path.parent.name / f"{test.path.stem}.txt"


def _read(path):
    """Returns the list of entries for each test's name."""
    entries = collections.defaultdict(list)
    content = path.read_bytes().decode() if path.exists() else ""
    for entry in re.split(f"^{HEADING}", content, flags=re.M)[1:]:
        name, *lines = entry.rstrip("\n").split("\n")
        entries[name].append("\n".join(line.removeprefix(INDENT) for line in lines))
    return entries


def _rewrite(test, texts):
    """Needs no lock, because all tests of a module run in one process (--dist loadfile)."""
    path = _path_of(test)
    entries = _read(path)
    entries[test.name] = texts
    existing = [item.name for item in test.parent.collect()]  # including those that -k deselects
    content = "\n".join(
        f"{HEADING}{name}\n" + re.sub(r"^(?=.)", INDENT, text, flags=re.M) + "\n"
        for name in existing
        for text in entries[name]
    )
    if content:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content.encode())
    else:
        path.unlink(missing_ok=True)
    for other in path.parent.glob("*.txt"):
        if not test.path.with_stem(other.stem).exists():
            other.unlink(missing_ok=True)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_call(item):
    """A conftest.py imports this hook to enable golden() for its tests."""
    global _test, _texts
    _test, _texts = item, []
    outcome = yield
    _test = None
    if IS_REWRITING and not outcome.excinfo:
        _rewrite(item, _texts)
