#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the long checks that tests/support/changed.txt names for the files changed since BASE, committed or not.

Results and logs are kept in build/changed. A step that has passed runs again only if one of its files has changed.
"""

import argparse
import fnmatch
import hashlib
import pathlib
import re
import subprocess
import sys

from run_all import PASSED, Commands, Result, Results, print_table, run_steps, suite_commands, suites_of

TABLE = "tests/support/changed.txt"
# These ship the program, or limit its memory.
NEEDS_RELEASE = ("docker", "packages", "helm", "memory", "endurance")


def read_table(root: pathlib.Path) -> dict[str, list[str]]:
    """The patterns of steps for each beginning of a path."""
    text = re.sub("#.*", "", (root / TABLE).read_text())
    table: dict[str, list[str]] = {}
    for path, *patterns in filter(None, map(str.split, re.split(r"\n(?=\S)", text))):
        table.setdefault(path, []).extend(patterns)
    return table


def scenarios_of(root: pathlib.Path) -> list[str]:
    file = root / "tests/sim/scenarios.cc"
    return re.findall(r'\.name = "(.*?)"', file.read_text()) if file.exists() else []


def steps_of(root: pathlib.Path) -> dict[str, Commands]:
    full = ["./dev", "test", "full"]
    steps = {"assertions": [[*full, "-L", "^(unit|integration)$"]], "search": [[*full, "-L", "^search$"]]}
    for name in scenarios_of(root):
        seeds = ["./dev", "test", "seeds", "--in", "dev", "--minutes", "1", name]
        steps[f"sim/{name}"] = [[*full, "-R", f"^sim_{name}(_finds_.*)?$"], seeds]
    for name in suites_of(root):
        steps[name] = suite_commands(root, name, "release" if name.startswith(NEEDS_RELEASE) else "dev")
    return steps | {"asan": [["./dev", "test", "asan", "-L", "^unit$"]]}


def git(root: pathlib.Path, *words: str, check: bool = True) -> str:
    return subprocess.run(["git", "-C", root, *words], capture_output=True, text=True, check=check).stdout.strip()


def default_base(root: pathlib.Path) -> str:
    upstream = git(root, "rev-parse", "--verify", "@{upstream}", check=False)
    release = git(root, "log", "-1", "--format=%H", "--diff-filter=A", "--", "tests/released/*/settings.txt")
    return upstream or release or "HEAD"


def changed_files(root: pathlib.Path, base: str) -> list[str]:
    names = git(root, "diff", "-z", "--name-only", "--no-renames", base, "--")
    names += git(root, "ls-files", "-z", "--others", "--exclude-standard")
    return sorted(filter(None, names.split("\0")))


def files_by_step(root: pathlib.Path, steps: list[str], changed: list[str]) -> dict[str, list[str]]:
    """The steps that the changed files need, each with those files."""
    table, found = read_table(root), {}
    for step in steps:
        paths = [path for path, patterns in table.items() if any(fnmatch.fnmatch(step, one) for one in patterns)]
        if files := [name for name in changed if name.startswith((*paths, f"tests/suites/{step}/"))]:
            found[step] = files
    return found


def digest_of(root: pathlib.Path, base: str, names: list[str]) -> str:
    digest = hashlib.sha256(base.encode())
    for name in names:
        digest.update(name.encode() + b"\0" + ((root / name).read_bytes() if (root / name).is_file() else b"deleted"))
    return digest.hexdigest()[:12]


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
        return digest_of(root, base, files[step])

    def current() -> dict[str, Result]:
        return {step: results[step] if results[step].source == source(step) else Result() for step in files}

    if not options.list:
        if options.fresh:
            results.file.unlink(missing_ok=True)
        wanted = {step: steps[step] for step, result in current().items() if result.outcome != PASSED}
        run_steps(root, wanted, results, source)
    print_table(current())
    return 0 if options.list or all(result.outcome == PASSED for result in current().values()) else 1


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(__file__).resolve().parents[2], sys.argv[1:]))
