#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Prints the worst rebuild of each feature folder, and the number of headers that rebuild 100 units or more.

It compiles nothing: it reads the dependencies and durations that Ninja recorded in a finished build. Durations are wall
time, so build on an idle machine, with an empty compiler cache and one job per core. Linking is not included.
"""

import argparse
import collections
import os
import pathlib
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[1]
MANY_UNITS = 100


def ninja_tool(tree: pathlib.Path, *arguments: str) -> list[str]:
    return subprocess.check_output(["ninja", "-t", *arguments], cwd=tree, text=True).splitlines()


def durations(tree: pathlib.Path) -> dict[str, float]:
    """The seconds that each output took when it was last built."""
    rows = (line.split("\t") for line in (tree / ".ninja_log").read_text().splitlines()[1:])
    return {row[3]: (int(row[1]) - int(row[0])) / 1000 for row in rows}


def dependents(tree: pathlib.Path) -> dict[pathlib.Path, set[str]]:
    """The objects that each file of the project rebuilds, also through precompiled headers."""
    by_name: dict[str, set[str]] = collections.defaultdict(set)
    unit = ""
    for line in ninja_tool(tree, "deps"):
        if line.startswith(" "):
            by_name[os.path.normpath(tree / line.strip())].add(unit)
        elif line:
            unit = line.partition(":")[0]
    precompiled = {unit for units in by_name.values() for unit in units if unit.endswith(".h.o")}
    users = {header: users_of(tree, header) for header in precompiled}
    return {pathlib.Path(name): units.union(*(users[header] for header in units & precompiled))
            for name, units in by_name.items() if pathlib.Path(name).is_relative_to(ROOT)}


def users_of(tree: pathlib.Path, header: str) -> set[str]:
    """The objects that are compiled on top of a precompiled header."""
    lines = [line.strip() for line in ninja_tool(tree, "query", header)]
    direct = {line for line in lines[lines.index("outputs:"):] if line.endswith(".o")}
    return direct.union(*(users_of(tree, user) for user in direct if user.endswith(".h.o")))


def wall_time(seconds: list[float], cores: int) -> float:
    """An estimate, in which the longest units start first."""
    busy = [0.0] * cores
    for duration in sorted(seconds, reverse=True):
        busy[busy.index(min(busy))] += duration
    return max(busy)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tree", nargs="?", type=pathlib.Path, default=ROOT / "build" / "release")
    parser.add_argument("--cores", type=int, default=2, choices=range(1, 1025), metavar="N")
    parser.add_argument("--files", type=int, default=1, metavar="N", help="how many files to list for each feature")
    options = parser.parse_args()
    tree = options.tree.resolve()
    if not (tree / ".ninja_log").exists():
        parser.error(f"{tree} has not been built")
    seconds = durations(tree)
    costs = {path: [seconds[unit] for unit in units if unit in seconds] for path, units in dependents(tree).items()}
    print("wall s  total s  longest s  units  file")
    for feature in sorted((ROOT / "src" / "features").iterdir()):
        ranked = sorted((wall_time(cost, options.cores), sum(cost), path) for path, cost in costs.items()
                        if cost and path.is_relative_to(feature))
        for wall, total, path in ranked[::-1][:options.files]:
            print(f"{wall:6.1f} {total:8.1f} {max(costs[path]):10.1f} {len(costs[path]):6}  {path.relative_to(ROOT)}")
    count = sum(path.suffix == ".h" and len(cost) >= MANY_UNITS for path, cost in costs.items())
    print(f"{count} headers rebuild {MANY_UNITS} units or more")


if __name__ == "__main__":
    main()
