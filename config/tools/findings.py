"""findings.py - shared helpers that read the draft and print a tool's findings."""

import json
import re
import sys


def draft():
    return sys.stdin.buffer.read().decode("utf-8")


def fenced(text, language):
    """Returns the contents of the Markdown blocks fenced as ```language, in any case."""
    return re.findall(rf"^```(?i:{language})[ \t]*\n(.*?)^```[ \t]*$", text, re.M | re.S)


def finding(severity, message, snippet=None):
    found = {"severity": severity, "message": message[:2000]}
    if snippet and snippet.strip():
        found["snippet"] = snippet.strip()
    return found


def answer(found):
    json.dump(found[:50], sys.stdout, ensure_ascii=False)
