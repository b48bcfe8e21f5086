#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the long checks that tests/support/changed.txt names for the files changed since BASE, committed or not.

Results and logs are kept in build/changed. A step that has passed runs again only if one of its files has changed.
"""

import argparse
import contextlib
import pathlib
import subprocess
import sys

from change_table import changed_files, default_base, digest_of, git, paths_of, read_table
from run_all import PASSED, Commands, Result, Results, print_table, run_steps, scenarios_of, suite_commands, suites_of

# These ship the program, or limit its memory.
NEEDS_RELEASE = ("docker", "packages", "helm", "memory", "endurance")


def steps_of(root: pathlib.Path) -> dict[str, Commands]:
    full = ["./dev", "test", "full"]
    steps = {"assertions": [[*full, "-L", "^(unit|integration)$"]], "search": [[*full, "-L", "^search$"]]}
    for name in scenarios_of(root):
        seeds = ["./dev", "test", "seeds", "--in", "dev", "--minutes", "1", name]
        steps[f"sim/{name}"] = [[*full, "-R", f"^sim_{name}(_finds_.*)?$"], seeds]
    for name in suites_of(root):
        steps[name] = suite_commands(root, name, "release" if name.startswith(NEEDS_RELEASE) else "dev")
    return steps | {"asan": [["./dev", "test", "asan", "-L", "^unit$"]]}


def files_by_step(root: pathlib.Path, steps: list[str], changed: list[str]) -> dict[str, list[str]]:
    """The steps that the changed files need, each with those files."""
    table, found = read_table(root), {}
    for step in steps:
        paths = tuple(paths_of(table, step))
        if files := [name for name in changed if name.startswith(paths)]:
            found[step] = files
    return found


def main(root: pathlib.Path, arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="./dev test changed", description=__doc__)
    parser.add_argument("base", nargs="?", metavar="BASE", help="default: the upstream branch, else the last release")
    parser.add_argument("--list", "--status", action="store_true", help="only print the steps and their results")
    parser.add_argument("--fresh", action="store_true", help="also repeat the steps that have passed")
    options = parser.parse_args(arguments)
    try:
        base = git(root, "merge-base", options.base or default_base(root), "HEAD")
        changed = changed_files(root, base)
    except subprocess.CalledProcessError as failure:
        parser.error(f"cannot tell what has changed: {failure.stderr.strip()}")
    steps = steps_of(root)
    files = files_by_step(root, list(steps), changed)
    print(f"files changed since {base[:8]}: {len(changed)}; steps: {len(files)}")
    if not files:
        return 0
    (root / "build/changed").mkdir(parents=True, exist_ok=True)
    results = Results(root / "build/changed/results.json")

    def source(step: str) -> str:
        return digest_of(root, files[step], base)

    def current() -> dict[str, Result]:
        return {step: results[step] if results[step].source == source(step) else Result() for step in files}

    if not options.list:
        if options.fresh:
            results.file.unlink(missing_ok=True)
        wanted = {step: steps[step] for step, result in current().items() if result.outcome != PASSED}
        with contextlib.suppress(KeyboardInterrupt):
            run_steps(root, wanted, results, source)
    print_table(current())
    return 0 if options.list or all(result.outcome == PASSED for result in current().values()) else 1


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(__file__).resolve().parents[2], sys.argv[1:]))
