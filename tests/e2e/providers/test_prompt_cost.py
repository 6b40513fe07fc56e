"""What an email costs beyond a plain prompt must not grow back. Every word of a prompt counts."""

import pathlib
import re
import subprocess

import pytest
import yaml
from stack import COMMAND, ROOT

RESULTS = pathlib.Path(ROOT, "config/manual/results.md")
OVERHEAD_OF_0_2_0 = 2013 / 1357  # in plain prompts, by the same benchmark
OVERHEAD_MAX = 0.69 * OVERHEAD_OF_0_2_0


def test_the_overhead_stays_low_and_the_manual_has_the_ratios():
    output = subprocess.check_output(
        [f"{ROOT}/tests/bench/prompt_cost", COMMAND], text=True, timeout=300
    )

    def number(pattern):
        return float(re.search(pattern, output, re.M)[1].replace(",", ""))

    overhead = number(r"overhead: (\S+)") / number(r"^plain prompt .* (\S+)$")
    assert 0 < overhead <= OVERHEAD_MAX, output
    ratios = [
        number(r"computed variables: (\S+)"),
        number(r"computed variables: .*\n.*80% of the rows: (\S+)"),
        number(r"no standard text: (\S+)"),
    ]
    assert ratios[0] <= 1.71, output
    manual = re.findall(r" is (\S+) times", RESULTS.read_text())
    assert manual == [f"{ratio:.1f}" for ratio in ratios], output


@pytest.mark.parametrize("suffix", ["", "-anthropic", "-gemini"])
def test_a_shipped_critic_reasons_where_that_adds_less_than_a_fifth(suffix):
    models = yaml.safe_load(pathlib.Path(ROOT, "config/draftmill.yaml").read_text())["models"]
    writer, critic = models[f"drafting{suffix}"], models[f"critiquing{suffix}"]

    def tokens(role):
        row = re.search(rf"\| The {role} \| (\S+) \| (\S+)", RESULTS.read_text())
        return [int(n.replace(",", "")) for n in row.groups()]

    def usd_per_1000(model, n_in, n_out):
        price = model["prices"][0]
        return (n_in * price["input_usd_per_mtok"] + n_out * price["output_usd_per_mtok"]) / 1000

    email = usd_per_1000(writer, *tokens("generator")) + usd_per_1000(critic, *tokens("critic"))
    extra = usd_per_1000(critic, 0, 500)
    assert (critic["thinking"] == "low") == (extra < email / 5)
    row = f"| `{critic['id']}` | ${email:.2f} | ${extra:.2f}, or {extra / email:.0%} |"
    assert f"{row} `{critic['thinking']}` |" in RESULTS.read_text()
