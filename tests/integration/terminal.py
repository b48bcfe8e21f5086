# SPDX-License-Identifier: Apache-2.0
"""Runs the program at a pseudo-terminal."""

import contextlib
import os
import pty
import subprocess

from tests.support.harness import OTTLA


def at_terminal(*words, typed=b"", name="ottla"):
    """(exit code, all that the terminal shows)."""
    ours, its = pty.openpty()
    process = subprocess.Popen([name, *words], executable=os.path.abspath(OTTLA), stdin=its, stdout=its, stderr=its)
    os.close(its)
    os.write(ours, typed)
    shown = b""
    with contextlib.suppress(OSError):  # Reading fails when the program has exited.
        while some := os.read(ours, 65536):
            shown += some
    os.close(ours)
    return process.wait(60), shown
