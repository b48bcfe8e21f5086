# SPDX-License-Identifier: Apache-2.0
"""Every source folder and planted bug is in the lists that make its tests run."""

import fnmatch
import pathlib
import re
import sys

from source import rule

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from change_table import TABLE, read_table  # noqa: E402
from run_changed import steps_of  # noqa: E402

BUGS = "tests/sim/planted_bugs.h"


def text_of(tree, path):
    return tree.by_path[path].text if path in tree.by_path else ""


@rule("changed-table")
def changed_table(tree):
    if TABLE not in tree.by_path:
        return
    table, steps = read_table(tree.root), steps_of(tree.root)
    for module in sorted({source.module for source in tree.cpp("src") if source.module}):
        if not table.get(f"src/{module}/"):
            yield TABLE, 1, f"src/{module}/ has no row"
    for path, patterns in table.items():
        if not any(name.startswith(path) for name in tree.by_path):
            yield TABLE, 1, f"no file matches {path}"
        for pattern in patterns:
            if not fnmatch.filter(steps, pattern):
                yield TABLE, 1, f"{path}: there is no step {pattern}"


@rule("planted-bug")
def planted_bugs(tree):
    """The compiler does not check these names."""
    listed = set(re.findall(r'(?m)^    \{"([\w-]+)",', text_of(tree, BUGS)))
    planted = {name for source in tree.cpp("src") for name in re.findall(r'planted\(\s*"(.*?)"', source.text)}
    planted |= set(re.findall(r'WrongSetting\{"(.*?)"', text_of(tree, "tests/sim/bugs.h")))
    tested = {name for source in tree.cpp("tests") for name in re.findall(r'\.bug = "(.*?)"', source.text)}
    for folder in ("sim", "sim/search"):
        tested |= set(re.findall(r"[\w-]+", text_of(tree, f"tests/{folder}/CMakeLists.txt")))
    for names, problem in ((planted - listed, "is not listed"), (listed - planted, "is not in the code"),
                           (listed - tested, "has no test")):
        for name in sorted(names):
            yield BUGS, 1, f"the planted bug {name} {problem}"
