#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The files that did not exist in version 0.1.0. Older ones, moved or not, are exempt from the linters.

usage: new_files.py [SUFFIX]...    prints those with one of the suffixes; exits with 3 without the history

A script without a suffix counts as .py if its first line names Python.
"""

import pathlib
import re
import subprocess
import sys

RELEASE = "78792b5"


def new_files(root):
    """None in a tree without the history back to the release."""
    def git(*arguments):
        return subprocess.run(["git", "-c", "safe.directory=*", "-C", str(root), *arguments],
                              capture_output=True, text=True, check=True).stdout.splitlines()

    # Commit by commit: a file that was moved, and changed later, no longer resembles the released one.
    renames = ["--name-status", "--find-renames", "-l0", "--diff-filter=R"]
    try:
        old = set(git("ls-tree", "-r", "--name-only", RELEASE))
        moves = git("log", "--reverse", "--topo-order", "--format=", *renames, f"{RELEASE}..HEAD")
        moves += git("diff", *renames, "HEAD")
        present = git("ls-files", "--cached", "--others", "--exclude-standard")
    except (OSError, subprocess.CalledProcessError):
        return None
    for _, before, after in (move.split("\t") for move in moves if move):
        if before in old:
            old.add(after)
    return {path for path in present if path not in old and pathlib.Path(root, path).is_file()}


def has_suffix(file, suffixes):
    if file.suffix or ".py" not in suffixes:
        return file.name.endswith(tuple(suffixes) or "")
    with file.open("rb") as content:
        return re.match(rb"#!.*\bpython", content.readline(200)) is not None


if __name__ == "__main__":
    top = pathlib.Path(__file__).resolve().parents[2]
    paths = new_files(top)
    if paths is None:
        sys.exit(3)
    sys.stdout.writelines(f"{path}\n" for path in sorted(paths) if has_suffix(top / path, sys.argv[1:]))
