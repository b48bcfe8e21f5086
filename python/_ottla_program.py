# SPDX-License-Identifier: Apache-2.0
"""The `ottla` command, which becomes the wheel's program. It is outside the package so that it imports little."""

import os
import signal
import sys

PATH = os.path.join(os.path.dirname(os.path.abspath(__file__)), "ottla", "bin", "ottla")
MISSING = "this installation has no program, because Ottla runs only on Linux; use a container or WSL 2"


def main() -> None:
    if not os.path.exists(PATH):
        sys.exit(f"ottla: {MISSING}")
    # Python ignores these signals, and the program would inherit that.
    for number in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(number, signal.SIG_DFL)
    os.execv(PATH, [PATH, *sys.argv[1:]])
