# SPDX-License-Identifier: Apache-2.0
"""Runs the completion scripts of the three shells without a terminal."""

import os
import subprocess

DRIVERS = {
    "bash": """. "$SCRIPT"; COMP_LINE=$LINE COMP_POINT=${#LINE}; _ottla; printf '%s\\n' "${COMPREPLY[@]}" """,
    "fish": 'source "$SCRIPT"; complete -C "$LINE" | cut -f1',
    "zsh": """words=("${(@s: :)LINE}"); CURRENT=$#words; compadd() { shift; print -l -- $@ }; compdef() {}; _files() {}
           . "$SCRIPT"; _ottla""",
}


def complete(shell, script, line, environment=os.environ):
    variables = {**environment, "SCRIPT": str(script), "LINE": line}
    return sorted(subprocess.check_output([shell, "-c", DRIVERS[shell]], env=variables, text=True, timeout=60).split())
