#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs every check of a release, which takes many hours, and ends with a table of the results.

Results and logs are kept in build/all. The next call goes on with the steps that have not passed. A result expires when
the files of its step change, by tests/support/changed.txt. A suite that lacks a program which it cannot install is
skipped. The table names it, and the run fails for it only if you asked for that step.

The suites that need only the release go first. They mostly wait, so the steps that only compute run beside them at a
lower priority, and then the builds of the remaining steps.
"""

import argparse
import contextlib
import fcntl
import json
import multiprocessing
import os
import pathlib
import re
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

from change_table import all_files, digest_of, paths_of, read_table

PASSED, FAILED, NOT_RUN, SKIPPED, EXPIRED = "passed", "FAILED", "not run", "skipped", "expired"
# The exit code of a suite that lacks a program which it cannot install.
LACKS_A_PROGRAM = 77
SUITE_ARGUMENTS = {"endurance": ["--minutes", "60"], "fuzzers": ["300"]}
# These steps start no real node, so a busy machine only delays them. The first is the most likely to find a fault.
COMPUTING_STEPS = ("seeds", "asan", "lint")
# About a quarter of the CPU time beside one busy suite. With much less, a seed or a test would reach its timeout.
BACKGROUND_NICENESS = 5
# What these steps would first spend half an hour on. A step still builds what is missing, and reports a failure.
EARLY_BUILDS = {
    **dict.fromkeys(["core", "parsers", "registry"], "./dev build dev"),
    "sanitized/address": "./dev build asan ottla",
    "sanitized/thread": "./dev build tsan ottla",
    "fuzzers": "./dev build fuzz $(./dev fuzz | sed s/^/fuzz_/)",
    "arm64": "tests/suites/arm64/build ottla ottla_unit",
    "builds/plain": "tests/suites/builds/plain/run --show-only",
}
BACKGROUND_PACKAGES = ("bench", "clang-format", "clang-tidy", "llvm", "python3-venv")
BACKGROUND_LOCK = "build/all/background.lock"

Commands = list[list[str]]


class Result(NamedTuple):
    outcome: str = NOT_RUN
    seconds: int = 0
    source: str = ""
    began: int = 0  # in seconds since 1970


def suites_of(root: pathlib.Path) -> list[str]:
    suites = root / "tests/suites"
    return sorted(str(script.parent.relative_to(suites)) for script in [*suites.glob("*/run"), *suites.glob("*/*/run")])


def scenarios_of(root: pathlib.Path) -> list[str]:
    file = root / "tests/sim/scenarios.cc"
    return re.findall(r'\.name = "(.*?)"', file.read_text()) if file.exists() else []


def suite_commands(root: pathlib.Path, name: str, preset: str, *arguments: str) -> Commands:
    run = ["env", f"OTTLA={root}/build/{preset}/ottla", f"{root}/tests/suites/{name}/run", *arguments]
    return [["./dev", "build", preset, "ottla"], run]


def steps_of(root: pathlib.Path) -> dict[str, Commands]:
    steps = {"core": [["./dev", "test"], ["./dev", "test", "full"]], "lint": [["./dev", "lint"]]}
    steps["asan"] = [["./dev", "test", "asan"]]
    steps["seeds"] = [["./dev", "test", "seeds", "--in", "release", "--hours", "100"]]
    for name in suites_of(root):
        steps[name] = suite_commands(root, name, "release", *SUITE_ARGUMENTS.get(name, []))
    return steps


def watched_paths(root: pathlib.Path, step: str) -> tuple[str, ...]:
    """The beginnings of the paths whose changes make a result of the step expire."""
    if step in ("core", "lint"):
        return ("",)
    simulation = [f"sim/{name}" for name in scenarios_of(root)]
    parts = {"seeds": simulation, "asan": ["asan", "assertions", *simulation]}.get(step, [step])
    table = read_table(root)
    paths = [path for part in parts for path in paths_of(table, part)]
    # The table gives some suites, such as `endurance`, no part of the product. They test all of it.
    is_general = all(path.startswith(("tests/suites/", "tests/support/")) for path in paths)
    return (*paths, *(("src/", "include/") if is_general else ()))


def source_of(root: pathlib.Path, step: str, files: list[str]) -> str:
    paths = watched_paths(root, step)
    return digest_of(root, (name for name in files if name.startswith(paths)))


class Results:
    """The last result of each step, which several calls may share. An interruption does not damage the file."""

    def __init__(self, file: pathlib.Path) -> None:
        self.file = file

    def read(self) -> dict[str, Result]:
        rows = json.loads(self.file.read_text()) if self.file.exists() else {}
        return {name: Result(*row) for name, row in rows.items()}

    def __getitem__(self, name: str) -> Result:
        return self.read().get(name, Result())

    def __setitem__(self, name: str, result: Result) -> None:
        with self.file.with_suffix(".lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            new = self.file.with_suffix(".new")
            new.write_text(json.dumps(self.read() | {name: result}))
            new.replace(self.file)


def run_step(root: pathlib.Path, commands: Commands, log: pathlib.Path, source: str) -> Result:
    began, status = int(time.time()), 0
    with log.open("wb") as output:
        for command in commands:
            status = subprocess.call(command, cwd=root, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
            if status != 0:
                break
    return Result({0: PASSED, LACKS_A_PROGRAM: SKIPPED}.get(status, FAILED), int(time.time()) - began, source, began)


def run_steps(root: pathlib.Path, steps: dict[str, Commands], results: Results, source: Callable[[str], str]) -> None:
    """`source` describes what a step is about to test."""
    for name, commands in steps.items():
        log = results.file.with_name(f"{name.replace('/', '-')}.log")
        print(f"{name}: started, see {log.relative_to(root)}", flush=True)
        results[name] = run_step(root, commands, log, source(name))
        print(f"{name}: {results[name].outcome}", flush=True)


@contextlib.contextmanager
def in_background(root: pathlib.Path, work: Callable[[], None]) -> Iterator[None]:
    """Runs `work` in a process that holds BACKGROUND_LOCK, and waits for it. An exception ends it and its children."""

    def run() -> None:
        os.setsid()
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        os.nice(BACKGROUND_NICENESS)
        # Linux may share the CPU between sessions first, and then a process's priority counts only within its session.
        with contextlib.suppress(OSError):
            pathlib.Path("/proc/self/autogroup").write_text(str(BACKGROUND_NICENESS))
        work()

    # The background has no terminal, on which sudo could ask for a password.
    subprocess.call(["./dev", "install", *BACKGROUND_PACKAGES], cwd=root, stdin=subprocess.DEVNULL)
    process = multiprocessing.get_context("fork").Process(target=run)
    with (root / BACKGROUND_LOCK).open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_SH)
        process.start()
    try:
        yield
        process.join()
    finally:
        if process.is_alive():
            process.terminate()
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGTERM)
            process.join()


def run_side_by_side(root: pathlib.Path, steps: dict[str, Commands], results: Results) -> None:
    """The wait for the background counts as the time of the first step that needs an early build."""
    computing = {name: steps[name] for name in COMPUTING_STEPS if name in steps}
    first = {name: commands for name, commands in steps.items() if name not in (*COMPUTING_STEPS, *EARLY_BUILDS)}
    wait = ["/usr/bin/flock", BACKGROUND_LOCK, "/bin/true"]
    last = {name: [wait, *commands] for name, commands in steps.items() if name in EARLY_BUILDS}

    def run(part: dict[str, Commands]) -> None:
        run_steps(root, part, results, lambda name: source_of(root, name, all_files(root)))

    def compute() -> None:
        run(computing)
        builds = "\n".join(dict.fromkeys(EARLY_BUILDS[name] for name in last))
        run_step(root, [["/bin/sh", "-c", builds]], results.file.with_name("builds.log"), "")

    with in_background(root, compute) if computing or last else contextlib.nullcontext():
        run(first | last)


def elapsed_seconds(results: Iterable[Result]) -> int:
    """For how long at least one of the steps was running."""
    elapsed = end = 0
    for result in sorted(results, key=lambda result: result.began):
        elapsed += max(0, result.began + result.seconds - max(end, result.began))
        end = max(end, result.began + result.seconds)
    return elapsed


def print_table(results: dict[str, Result]) -> None:
    width = max(map(len, results))
    print(f"\n{'step':{width}}  result   minutes  source")
    for name, result in results.items():
        minutes = "" if result.outcome == NOT_RUN else f"{result.seconds / 60:.1f}"
        print(f"{name:{width}}  {result.outcome:7}  {minutes:>7}  {result.source}".rstrip())
    print(f"{'total':{width}}  {'':7}  {sum(result.seconds for result in results.values()) / 60:7.1f}")
    print(f"{'elapsed':{width}}  {'':7}  {elapsed_seconds(results.values()) / 60:7.1f}")
    outcomes = [result.outcome for result in results.values()]
    if skipped := [name for name, result in results.items() if result.outcome == SKIPPED]:
        print(f"These steps lack a program, which their logs name: {', '.join(skipped)}")
    counted = [PASSED, FAILED, NOT_RUN, *(outcome for outcome in (SKIPPED, EXPIRED) if outcome in outcomes)]
    print(", ".join(f"{outcomes.count(outcome)} {outcome.lower()}" for outcome in counted))


def current_results(root: pathlib.Path, steps: list[str], results: Results) -> dict[str, Result]:
    files, found = all_files(root), {name: results[name] for name in steps}
    for name, result in found.items():
        if result.outcome != NOT_RUN and result.source != source_of(root, name, files):
            found[name] = result._replace(outcome=EXPIRED)
    return found


def main(root: pathlib.Path, arguments: list[str]) -> int:
    steps, folder = steps_of(root), root / "build/all"
    parser = argparse.ArgumentParser(prog="./dev test all", description=__doc__)
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("steps", nargs="*", default=[], metavar="STEP", help="run these, even if they have passed")
    choice.add_argument("--fresh", action="store_true", help="forget the earlier results")
    choice.add_argument("--status", action="store_true", help="only print the table")
    options = parser.parse_args(arguments)
    if unknown := [name for name in options.steps if name not in steps]:
        parser.error(f"no step named {unknown[0]}; there are {', '.join(steps)}")
    folder.mkdir(parents=True, exist_ok=True)
    if options.fresh:
        (folder / "results.json").unlink(missing_ok=True)
    results = Results(folder / "results.json")
    before = current_results(root, list(steps), results)
    wanted = options.steps or [name for name in steps if before[name].outcome != PASSED]
    for name in options.steps:
        results[name] = Result()
    if not options.status:
        for number in (signal.SIGTERM, signal.SIGHUP):
            if signal.getsignal(number) != signal.SIG_IGN:
                signal.signal(number, signal.default_int_handler)
        with contextlib.suppress(KeyboardInterrupt):
            run_side_by_side(root, {name: steps[name] for name in wanted}, results)
    after = current_results(root, list(steps), results)
    print_table(after)
    accepted = [PASSED] if options.steps else [PASSED, SKIPPED]
    return 0 if all(after[name].outcome in accepted for name in options.steps or steps) else 1


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(__file__).resolve().parents[2], sys.argv[1:]))
