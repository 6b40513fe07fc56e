"""dialogue - answers the questions of a command, as a person at a terminal would."""

import contextlib
import os
import pty
import re
import select
import subprocess
import time

from stack import PATIENCE_S


def converse(command, answers, **options):
    """Types each answer after its prompt on a terminal. Returns the exit status and the screen.
    An answer may be a function, which acts while the question waits, and returns what to type."""
    master, slave = pty.openpty()
    process = subprocess.Popen(
        ["setsid", "--ctty", "env", "--default-signal", *command],
        stdin=slave,
        stdout=slave,
        stderr=slave,
        **options,
    )
    os.close(slave)
    screen, left, deadline = b"", list(answers), time.monotonic() + PATIENCE_S
    try:
        with contextlib.suppress(OSError):  # Reading fails once the program has ended.
            while select.select([master], [], [], max(deadline - time.monotonic(), 0))[0]:
                screen += os.read(master, 65536)
                if re.search(rb"\?[^\n]*[?.\]] \Z|\? \Z", screen):
                    assert left, screen.decode(errors="replace")
                    answer = left.pop(0)
                    answer = answer() if callable(answer) else answer
                    os.write(
                        master, answer if isinstance(answer, bytes) else f"{answer}\n".encode()
                    )
        assert not left, screen.decode(errors="replace")
        return process.wait(PATIENCE_S), screen.decode(errors="replace").replace("\r\n", "\n")
    finally:
        process.kill()
        os.close(master)
