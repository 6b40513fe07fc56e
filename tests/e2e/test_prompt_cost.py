"""What an email costs beyond a plain prompt must not grow back. Every word of a prompt counts."""
import re
import subprocess

from stack import DRAFTMILL, ROOT

OVERHEAD_OF_0_2_0 = 2013 / 1357  # in plain prompts, by the same benchmark


def test_the_overhead_stays_a_third_lower_and_a_standard_text_halves_the_cost():
    output = subprocess.check_output(
        [f"{ROOT}/tests/bench/prompt_cost", DRAFTMILL], text=True, timeout=300
    )

    def number(pattern):
        return float(re.search(pattern, output, re.M)[1].replace(",", ""))

    overhead = number(r"overhead: (\S+)") / number(r"^plain prompt .* (\S+)$")
    assert 0 < overhead <= OVERHEAD_OF_0_2_0 * 2 / 3, output
    assert number(r"80% of the rows: (\S+)") < 0.5, output
