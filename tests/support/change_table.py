# SPDX-License-Identifier: Apache-2.0
"""Which files each check depends on, by tests/support/changed.txt, and a digest of their contents."""

import fnmatch
import hashlib
import pathlib
import re
import subprocess
from collections.abc import Iterable

TABLE = "tests/support/changed.txt"
Table = dict[str, list[str]]


def read_table(root: pathlib.Path) -> Table:
    """The patterns of steps for each beginning of a path."""
    text = re.sub("#.*", "", (root / TABLE).read_text())
    table: Table = {}
    for path, *patterns in filter(None, map(str.split, re.split(r"\n(?=\S)", text))):
        table.setdefault(path, []).extend(patterns)
    return table


def paths_of(table: Table, step: str) -> list[str]:
    """The beginnings of the paths whose changes need the step."""
    rows = [path for path, patterns in table.items() if any(fnmatch.fnmatch(step, one) for one in patterns)]
    return [*rows, f"tests/suites/{step}/"]


def git(root: pathlib.Path, *words: str, check: bool = True) -> str:
    return subprocess.run(["git", "-C", root, *words], capture_output=True, text=True, check=check).stdout.strip()


def all_files(root: pathlib.Path) -> list[str]:
    """The files that git does not ignore. Without git or a repository, all but what builds and runs leave behind."""
    try:
        names = git(root, "ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0")
    except (OSError, subprocess.CalledProcessError):
        names = []
    if not any(names):
        kept = [top for top in root.iterdir() if not re.fullmatch(r"build|\.git|\.cache|ottla-data.*", top.name)]
        found = [path for top in kept for path in (top, *top.rglob("*")) if "__pycache__" not in path.parts]
        names = [str(path.relative_to(root)) for path in found]
    return sorted(name for name in names if (root / name).is_file())


def digest_of(root: pathlib.Path, names: Iterable[str], base: str = "") -> str:
    digest = hashlib.sha256(base.encode())
    for name in names:
        digest.update(name.encode() + b"\0" + ((root / name).read_bytes() if (root / name).is_file() else b"deleted"))
    return digest.hexdigest()[:12]
