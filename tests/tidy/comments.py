# SPDX-License-Identifier: Apache-2.0
"""A file that a comment of a new file names exists. The end of its path is enough, as in `log/log.h`."""

import ast
import io
import os
import re
import tokenize
from collections.abc import Iterator

from new_files import has_suffix, new_files
from source import Source, Tree, rule

# A pattern, a placeholder, a URL, an absolute path and a header in angle brackets name no file of ours.
_FILE_NAME = re.compile(r"(?<![\w./*<>{}$%-])\w[\w./-]*\.(?:h|cc|py|msg|md|cmake)(?![\w/*(-]|\.\w)")


def _python_comments(text: str) -> Iterator[tuple[int, str]]:
    for token in tokenize.generate_tokens(io.StringIO(text).readline):
        if token.type == tokenize.COMMENT:
            yield token.start[0], token.string
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant) and isinstance(node.value.value, str):
            yield node.lineno, node.value.value


def _comments(source: Source) -> Iterator[tuple[int, str]]:
    """The first line and the text of each comment or docstring."""
    if source.is_cpp:
        yield from source.comments
    elif has_suffix(source.full, [".py"]):
        yield from _python_comments(source.text)


def _known_names(tree: Tree) -> set[str]:
    """Every end of a path, also of the header that is generated from each schema."""
    paths = set(tree.by_path)
    paths |= {f"protocol/{os.path.basename(path).removesuffix('.msg')}.h" for path in paths if path.endswith(".msg")}
    return {path.split("/", depth)[-1] for path in paths for depth in range(path.count("/") + 1)}


@rule("comment-file")
def files_in_comments(tree: Tree) -> Iterator[tuple[str, int, str]]:
    new = new_files(tree.root) or set()
    known = _known_names(tree)
    for source in tree.files:
        if source.path not in new or not source.is_text:
            continue
        for line, text in _comments(source):
            for name in _FILE_NAME.finditer(text):
                if name[0] not in known:
                    yield source.path, line + text.count("\n", 0, name.start()), f"{name[0]} does not exist"
