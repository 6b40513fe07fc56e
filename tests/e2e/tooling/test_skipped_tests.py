"""tests/run lists each skipped test with its reason, and in CI counts it as failed."""

import runpy

import pytest
from stack import ROOT

RUNNER = runpy.run_path(f"{ROOT}/tests/run")
SKIPS = {
    "tap": "ok 1 - it # SKIP no sandbox",
    "cmocka": "# no sandbox\nnot ok 1 # SKIP it",
    "test": "def test_it(): pytest.skip('no sandbox')",
    "module": "pytest.skip('no sandbox', allow_module_level=True)",
    "xfail": "@pytest.mark.xfail(reason='no sandbox')\ndef test_it(): assert False",
}


@pytest.mark.parametrize("kind", SKIPS)
def test_a_skip_fails_only_where_none_is_expected(kind, tmp_path, monkeypatch):
    def run(no_skips):
        monkeypatch.setenv("NO_SKIPS", no_skips)
        tally = RUNNER["Tally"](RUNNER["Progress"]())
        if kind in ("tap", "cmocka"):
            RUNNER["read_tap"]("program", SKIPS[kind], tally)
        else:
            (tmp_path / "test_skipped.py").write_text(f"import pytest\n{SKIPS[kind]}\n")
            (tmp_path / "test_other.py").write_text("def test_it(): pass\n")
            RUNNER["run_pytest"]([str(tmp_path)], tally)
        return len(tally.failed), [reason for _, reason in tally.skipped]

    assert run(no_skips="") == (0, ["no sandbox"])
    assert run(no_skips="1") == (1, [])
