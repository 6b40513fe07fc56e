"""label.py - relabels each text in detected.tsv with the language that langdetect reports with all
of 40 seeds, or "-" if it has no letters. Texts on which the seeds disagree are dropped. No test
runs this script:

    python3 -m venv V && V/bin/pip install langdetect==1.0.9
    V/bin/python tests/data/language/label.py
"""

import langdetect

PATH = "tests/data/language/detected.tsv"


def detected(text, seed):
    langdetect.DetectorFactory.seed = seed
    try:
        return langdetect.detect(text)
    except langdetect.LangDetectException:
        return "-"


lines = []
with open(PATH, encoding="utf-8") as file:
    for text in (line.rstrip("\n").split("\t")[1] for line in file):
        codes = {detected(text, seed) for seed in range(40)}
        if len(codes) == 1:
            lines.append(f"{codes.pop()}\t{text}\n")
        else:
            print("left out:", codes, text)
with open(PATH, "w", encoding="utf-8") as file:
    file.writelines(lines)
