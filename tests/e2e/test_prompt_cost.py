"""What an email costs beyond a plain prompt must not grow back. Every word of a prompt counts."""
import pathlib
import re
import subprocess

from stack import DRAFTMILL, ROOT

RESULTS = pathlib.Path(ROOT, "config/manual/results.md")
OVERHEAD_OF_0_2_0 = 2013 / 1357  # in plain prompts, by the same benchmark


def test_the_overhead_stays_low_and_the_manual_has_the_ratios():
    output = subprocess.check_output(
        [f"{ROOT}/tests/bench/prompt_cost", DRAFTMILL], text=True, timeout=300
    )

    def number(pattern):
        return float(re.search(pattern, output, re.M)[1].replace(",", ""))

    overhead = number(r"overhead: (\S+)") / number(r"^plain prompt .* (\S+)$")
    assert 0 < overhead <= OVERHEAD_OF_0_2_0 * 2 / 3, output
    ratios = [
        number(r"computed variables: (\S+)"),
        number(r"computed variables: .*\n.*80% of the rows: (\S+)"),
        number(r"no standard text: (\S+)"),
    ]
    assert ratios[0] <= 1.7, output
    manual = re.findall(r" is (\S+) times", RESULTS.read_text())
    assert manual == [f"{ratio:.1f}" for ratio in ratios], output
