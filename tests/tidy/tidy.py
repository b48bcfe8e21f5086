#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The style guide that cannot rot: reads the tree and fails on what the rules forbid.

usage: tidy.py [ROOT] [--rule NAME]...

layers.py   who may include whom, third-party headers, `// pure`
words.py    banned words and what to write in their place
retired.py  words that new names do not use
units.py    private names of files that are compiled together
shapes.py   sizes, co_await, heads of headers, duplicates
papers.py   build lists, links, generated pages
comments.py files that comments name
imports.py  what the Python files of the tests and benchmarks import from one another
settings.py what a setting is said to do against what reads it
test_lists.py  every source folder and planted bug is in the lists that run it

Every rule has a test in tidy_test.py that proves it can fail. Standard library only.
"""

import argparse
import pathlib
import sys

import comments  # noqa: F401  (registers its rules)
import imports  # noqa: F401
import layers  # noqa: F401
import papers  # noqa: F401
import retired  # noqa: F401
import settings  # noqa: F401
import shapes  # noqa: F401
import test_lists  # noqa: F401
import units  # noqa: F401
import words  # noqa: F401
from source import RULES, Tree


def findings(root, names=None):
    tree = Tree(root)
    for name, check in RULES.items():
        if names and name not in names:
            continue
        for path, line, message in check(tree):
            yield name, path, line, message


def main():
    parser = argparse.ArgumentParser(description="checks the tree against its style rules")
    parser.add_argument("root", nargs="?", default=pathlib.Path(__file__).resolve().parents[2])
    parser.add_argument("--rule", action="append", choices=sorted(RULES))
    arguments = parser.parse_args()
    count = 0
    for name, path, line, message in findings(arguments.root, arguments.rule):
        print(f"{path}:{line}: {message} [{name}]")
        count += 1
    tree = Tree(arguments.root)
    print(f"tidy: {len(RULES)} rules, {len(tree.files)} files, {count} findings")
    return 1 if count else 0


if __name__ == "__main__":
    sys.exit(main())
