#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs clang-tidy over C++ files with the flags of a build tree; every finding fails.

usage: clang_tidy.py PROGRAM BUILD_TREE FILE...

Most of clang-tidy's time goes into the headers that a file includes, so the given files of one unit
(cmake/ottla.cmake) are checked together. Headers that none of them includes are checked in a unit of their own.
Units with the same flags and different private names are joined further. If such a batch fails, which joining may
have caused, the units in doubt are checked one by one, and that result counts.
"""

import concurrent.futures
import functools
import itertools
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
from source import Tree  # noqa: E402
from units import conflicts, with_headers  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[2]
MAX_BATCH_FILES = 100
# Puts clang-tidy's heap on huge pages.
ENVIRONMENT = os.environ | {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864"}


def members(unit):
    """The source files of an entry of compile_commands.json."""
    if not unit.name.endswith("_cxx.cxx"):
        return [unit]
    return [(unit.parent / name).resolve() for name in re.findall(r'#include "(.*)"', unit.read_text())]


def flags_of(entry):
    words = shlex.split(entry["command"])[1:]
    return words[:words.index("-o")]


def jobs(tree, build, wanted):
    """(flags, files) that together cover the wanted files."""
    entries = json.loads((build / "compile_commands.json").read_text())
    left = set(wanted)
    for entry in entries:
        files = [path for path in members(pathlib.Path(entry["file"])) if path in left and path.suffix == ".cc"]
        left -= set(files)
        if files:
            yield flags_of(entry), files
    for path in set(wanted) - left:
        left -= {source.full for source in with_headers(tree, tree.by_path[str(path.relative_to(ROOT))])}
    # The unit tests may include everything. Files of programs that this tree does not build get their flags too.
    flags = flags_of(next(entry for entry in entries if entry["file"].endswith("unit_main.cc")))
    if headers := sorted(path for path in left if path.suffix == ".h"):
        yield flags, headers
    for path in sorted(left - set(headers)):
        yield flags, [path]


def batches(tree, units):
    """(flags, units) for the given (flags, files), the largest first."""
    sources = {source.full: source for source in tree.files}

    def has_main(files):
        return any("\nint main(" in sources[path].text for path in files)

    def can_join(files, others):
        pairs = itertools.product(files, others)
        return (len(files) + len(others) <= MAX_BATCH_FILES and not (has_main(files) and has_main(others))
                and not any(conflicts(tree, sources[one], sources[other]) for one, other in pairs))

    found = []
    for flags, files in units:
        for their_flags, joined in found:
            if their_flags == flags and can_join(files, [path for unit in joined for path in unit]):
                joined.append(files)
                break
        else:
            found.append((flags, [files]))
    return sorted(found, key=lambda batch: -sum(map(len, batch[1])))


def check_batch(run, flags, units):
    """The results of `run(flags, files)` that count."""
    if len(units) > 1:
        # The build checks the compiler's warnings, and joined files shadow each other's names.
        done = run([*flags, "-w"], [path for files in units for path in files])
        if done.returncode == 0:
            return [done]
        findings = [line for line in done.stdout.splitlines() if ": error: " in line]
        named = {line.partition(":")[0] for line in findings}
        sources = {str(path) for files in units for path in files}
        if named and named <= sources and "[clang-diagnostic-error]" not in done.stdout:
            units = [files for files in units if named.intersection(map(str, files))]
        print(f"clang-tidy: checking {len(units)} units one by one, after:", *findings[:20], sep="\n", flush=True)
    return [run(flags, files) for files in units]


def check(program, build, pattern, flags, files):
    with tempfile.NamedTemporaryFile("w", suffix=".cc", dir=build) as unit:
        unit.writelines(f'#include "{path}"\n' for path in files)
        unit.flush()
        command = [program, "--quiet", f"--config-file={ROOT / '.clang-tidy'}", "--warnings-as-errors=*",
                   f"--header-filter={pattern}", unit.name, "--", *flags, "-fno-caret-diagnostics"]
        return subprocess.run(command, cwd=build, env=ENVIRONMENT, capture_output=True, text=True, check=False)


def main(program, build, *names):
    build = pathlib.Path(build).resolve()
    wanted = [pathlib.Path(name).resolve() for name in names]
    pattern = "/(" + "|".join(re.escape(str(path.relative_to(ROOT))) for path in wanted) + ")$"
    tree = Tree(ROOT)
    failed, printed = False, set()
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        run = functools.partial(check, program, build, pattern)
        results = pool.map(lambda batch: check_batch(run, *batch), batches(tree, jobs(tree, build, wanted)))
        for done in itertools.chain.from_iterable(results):
            findings = [line for line in done.stdout.splitlines() if ": error: " in line]
            for line in findings if findings or done.returncode == 0 else done.stderr.splitlines():
                if line not in printed:
                    printed.add(line)
                    print(line, flush=True)
            failed |= done.returncode != 0
    print(f"clang-tidy: {len(wanted)} files, {len(printed)} findings")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
