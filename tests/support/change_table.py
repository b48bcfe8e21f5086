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


def default_base(root: pathlib.Path) -> str:
    upstream = git(root, "rev-parse", "--verify", "@{upstream}", check=False)
    release = git(root, "log", "-1", "--format=%H", "--diff-filter=A", "--", "tests/released/*/settings.txt")
    return upstream or release or "HEAD"


def changed_files(root: pathlib.Path, base: str) -> list[str]:
    names = git(root, "diff", "-z", "--name-only", "--no-renames", base, "--")
    names += git(root, "ls-files", "-z", "--others", "--exclude-standard")
    return sorted(filter(None, names.split("\0")))


def changed_parts(root: pathlib.Path, steps: Iterable[str]) -> dict[str, float]:
    """For each step, the part of its files in src/ that differ from the default base. Without git, none does."""
    try:
        changed = set(changed_files(root, git(root, "merge-base", default_base(root), "HEAD")))
    except (OSError, subprocess.CalledProcessError):
        changed = set()
    table, parts = read_table(root), {}
    sources = [name for name in all_files(root) if name.startswith("src/")]
    for step in steps:
        paths = tuple(paths_of(table, step))
        files = {name for name in sources if name.startswith(paths)}
        parts[step] = len(files & changed) / max(len(files), 1)
    return parts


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
