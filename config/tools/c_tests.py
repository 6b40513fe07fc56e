"""c_tests.py [TESTS.c...] - compiles a draft's C code blocks with the tests, and runs the program.

The program must exit with status 0 within 5 seconds. The tests provide main(), and the exit must
come from the tests. Code with neither a main() nor tests is only compiled.
A compiler error has severity 5, and a warning has severity 3.
"""

import os
import re
import signal
import subprocess
import sys

from findings import answer, draft, fenced, finding

SECONDS, OUTPUT_BYTES = 5, 1 << 16
SHARED = "/untrusted/tmp"  # the working directory of untrusted commands
# The sandbox has only /usr, so a compiler that is installed elsewhere cannot run in it.
GCC = ["/usr/bin/gcc", "-std=c11", "-Wall", "-Wextra", "-O1"]
DIAGNOSTIC = re.compile(r"^draft\.c:(\d{1,9}):\d+: (?:fatal )?(error|warning): (.*)", re.M)
# The draft could call exit(0), so passing tests prove it by creating a randomly named directory.
PASSED = "passed_" + os.urandom(16).hex()
HARNESS = f"""
#include <stdlib.h>
#include <sys/stat.h>
int {PASSED}_main(int, char **, char **);
void {PASSED}_exit(int status) {{ exit(status ? status : mkdir("/tmp/{PASSED}", 0700)); }}
int main(int n, char **words, char **env) {{ {PASSED}_exit({PASSED}_main(n, words, env)); }}
"""


def run_untrusted(*command):
    """Returns how the command failed, if it did, and the start and the end of its output."""
    with subprocess.Popen(
        ["untrusted", *command], stdin=subprocess.DEVNULL, stderr=subprocess.PIPE
    ) as child:
        signal.signal(signal.SIGALRM, lambda *_: child.kill())
        signal.alarm(SECONDS)
        start, end = child.stderr.read(OUTPUT_BYTES), b""
        while more := child.stderr.read(OUTPUT_BYTES):
            end = (end + more)[-OUTPUT_BYTES:]
    signal.alarm(0)
    if child.returncode == -signal.SIGKILL:
        return f"did not end within {SECONDS} s", ""
    output = (start + end).decode("utf-8", "replace").replace("\0", "")
    return child.returncode and f"ended with status {child.returncode}", output


def build_tests(tests):
    """Compiles the tests and the harness into tests.o. These commands do not read the draft."""
    subprocess.run([*GCC, "-r", "-o", "own.o", *tests], check=True)
    subprocess.run(
        [
            "objcopy",
            f"--redefine-sym=main={PASSED}_main",
            f"--redefine-sym=exit={PASSED}_exit",
            "own.o",
        ],
        check=True,
    )
    subprocess.run(
        [*GCC, "-r", "-o", f"{SHARED}/tests.o", "own.o", "-xc", "-"],
        input=HARNESS,
        text=True,
        check=True,
    )


def findings_in(code, tests):
    if tests:
        build_tests(tests)
    with open(f"{SHARED}/draft.c", "w", encoding="utf-8") as file:
        file.write(code)
    runs = tests or re.search(r"\bmain\s*\(", code)
    more = ["tests.o"] if tests else [] if runs else ["-c"]
    failed, output = run_untrusted(*GCC, "-o", "program", "draft.c", *more, "-lm")
    lines = dict(enumerate(code.split("\n"), 1))
    found = [
        finding(5 if kind == "error" else 3, f"gcc: {kind}: {message}", lines.get(int(line)))
        for line, kind, message in DIAGNOSTIC.findall(output)
    ]
    if failed and not any(f["severity"] == 5 for f in found):
        found.append(finding(5, f"gcc {failed}: {output.strip()}"))
    if runs and not failed:
        failed, output = run_untrusted("./program")
        if tests and not failed and not os.path.isdir(f"{SHARED}/{PASSED}"):
            failed = "ended before its tests passed"
        if failed:
            found.append(finding(5, f"the program {failed}: {output.strip()[-500:]}"))
    # The list is truncated, so put errors first to keep warnings from displacing them.
    return sorted(found, key=lambda f: -f["severity"])


text = draft()
if blocks := fenced(text, "c"):
    answer(findings_in("\n".join(blocks), sys.argv[1:]))
else:
    answer([finding(5, "there is no block fenced as c")] if text.strip() else [])
