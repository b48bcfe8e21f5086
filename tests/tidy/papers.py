# SPDX-License-Identifier: Apache-2.0
"""What is written about the code agrees with the code: build lists, links, generated pages."""

import os
import re
import subprocess
import sys

from layers import ALLOWED
from source import rule

# page -> the command that prints it; a row counts once both exist.
GENERATED = {
    "docs/PROTOCOL.md": ["src/protocol/generate.py", "--docs"],
}


@rule("cmake-list")
def cmake_list(tree):
    """A .cc that no CMakeLists.txt names is dead code."""
    for source in tree.cpp("src", "tests", "bench"):
        if source.suffix == ".cc" and not _is_named(tree, source.path):
            yield source.path, 1, "no CMakeLists.txt names it"


def _is_named(tree, path):
    """By its path from the list, or by its stem when a function of the list adds the rest of the name."""
    folder = path.rpartition("/")[0]
    for where in _parents(folder):
        cmake = tree.by_path.get(where + "/CMakeLists.txt")
        if not cmake:
            continue
        names = [path[len(where) + 1:]]
        if where == folder:
            stem = names[0][:-len(".cc")]
            names += [stem, stem.removesuffix("_fuzz"), stem.removesuffix("_test")]
        if any(re.search(rf"(?<![\w/.]){re.escape(name)}(?![\w/.])", cmake.text) for name in names):
            return True
    return False


def _anchors(text):
    found = set()
    for title in re.findall(r"(?m)^#+\s+(.*)$", text):
        plain = re.sub(r"[`*]|\[([^\]]*)\]\([^)]*\)", r"\1", title).strip().lower()
        found.add(re.sub(r"[^\w\- ]", "", plain).replace(" ", "-"))
    return found


def _without_blocks(text):
    return re.sub(r"(?ms)^```.*?^```", lambda m: re.sub(r"[^\n]", "", m.group(0)), text)


@rule("link")
def links(tree):
    folders = {os.path.dirname(path) for path in tree.by_path}
    folders |= {parent for folder in folders for parent in _parents(folder)}
    for source in tree.files:
        if source.suffix != ".md":
            continue
        text = _without_blocks(source.text)
        for number, line in enumerate(text.split("\n"), 1):
            for target in re.findall(r"\[[^\]]*\]\(([^)\s]+)\)", re.sub(r"`[^`]*`", "", line)):
                if re.match(r"[a-z]+:", target):
                    continue
                path, _, anchor = target.partition("#")
                where = os.path.normpath(os.path.join(os.path.dirname(source.path), path)) if path else source.path
                if where not in tree.by_path and where not in folders:
                    yield source.path, number, f"'{target}' leads nowhere"
                elif anchor and where in tree.by_path and anchor not in _anchors(tree.by_path[where].text):
                    yield source.path, number, f"'{target}': no such heading"
            for path in re.findall(r"`((?:src|include|tests|docs|cmake|bench|config)/[\w./-]*[\w/])`", line):
                if any(part.isupper() for part in path.split("/")):
                    continue  # `tests/NAME/run`: a placeholder.
                if path.startswith("src/") and path[len("src/"):].rstrip("/") in ALLOWED:
                    continue  # A module with a row in the table, present or planned.
                if path.rstrip("/") not in tree.by_path and path.rstrip("/") not in folders:
                    yield source.path, number, f"`{path}` does not exist"


def _parents(folder):
    while folder:
        yield folder
        folder = os.path.dirname(folder)


@rule("generated")
def generated(tree):
    for page, command in GENERATED.items():
        if command[0] not in tree.by_path or page not in tree.by_path:
            continue
        program = str(tree.root / command[0])
        done = subprocess.run([sys.executable, program, *command[1:]], cwd=tree.root,
                              capture_output=True, check=False)
        if done.returncode != 0:
            yield command[0], 1, f"{' '.join(command)} failed: {done.stderr.decode(errors='replace')[-200:]}"
        elif tree.by_path[page].bytes != done.stdout:
            yield page, 1, f"outdated: {' '.join(command)} > {page}"


@rule("version")
def typed_versions(tree):
    """The name of an image or a package in the manual has the project's version, so a release cannot forget one."""
    build = tree.by_path.get("CMakeLists.txt")
    current = build and re.search(r"project\([^)]*VERSION (\S+)", build.text)
    for page in tree.files if current else ():
        if not page.path.endswith(".md") or page.path == "CHANGELOG.md":
            continue
        for number, line in enumerate(page.text.splitlines(), 1):
            for version in re.findall(r"\bottla[:_-]v?(\d+\.\d+\.\d+)", line):
                is_alias = f"docker tag ottla ottla:{version}" in page.text
                if version != current[1] and not is_alias:
                    yield page.path, number, f"this names version {version}, but the project has {current[1]}"


@rule("adr-index")
def adr_index(tree):
    index = tree.by_path.get("docs/adr/README.md")
    for page in tree.files if index else ():
        name = page.path.removeprefix("docs/adr/")
        if name != page.path and page is not index and f"]({name})" not in index.text:
            yield page.path, 1, "docs/adr/README.md does not list it"
