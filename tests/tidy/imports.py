# SPDX-License-Identifier: Apache-2.0
"""Each import among the Python files of tests/ and bench/ resolves, also in a suite that runs only for a release.

A module that is imported by its path from the root has no other name, because a second one would load it twice. It
imports the same way, because its own folder is not on the search path.
"""

import ast
import os
import sys
from collections.abc import Iterator

from new_files import has_suffix
from source import Tree, rule

FOLDERS = ("tests", "bench")
KINDS = (ast.Import, ast.ImportFrom, ast.arg, ast.Name, ast.Attribute)
# The module, the name in it or "", the name that it gets in the importing file, and the line.
Import = tuple[str, str, str, int]


def _imports(path: str, nodes: list[ast.AST]) -> Iterator[Import]:
    for node in nodes:
        if isinstance(node, ast.Import):
            yield from ((alias.name, "", alias.asname or alias.name, node.lineno) for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            package = path.split("/")[: -node.level] if node.level else []
            module = ".".join(filter(None, [*package, node.module]))
            yield from ((module, alias.name, alias.asname or alias.name, node.lineno) for alias in node.names)


def _defined_names(node: ast.AST) -> Iterator[str]:
    if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
        yield node.name
    elif isinstance(node, ast.alias):
        yield node.asname or node.name.split(".")[0]
    elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
        yield node.id
    else:
        for child in ast.iter_child_nodes(node):
            yield from _defined_names(child)


class Modules:
    def __init__(self, tree: Tree) -> None:
        self.tree = tree
        files = [source for source in tree.files if source.folder in FOLDERS and has_suffix(source.full, [".py"])]
        self.code = {source.path: ast.parse(source.text) for source in files}
        self.nodes = {
            path: [node for node in ast.walk(code) if isinstance(node, KINDS)] for path, code in self.code.items()
        }
        self.imports = {path: list(_imports(path, nodes)) for path, nodes in self.nodes.items()}
        self.defined = {path: {"__name__", *_defined_names(code)} for path, code in self.code.items()}
        self.bare_names = {path.removesuffix(".py").removesuffix("/__init__").split("/")[-1] for path in self.code}
        every = [(module, name) for found in self.imports.values() for module, name, *_ in found]
        self.shared = {self.file_of(one) for module, name in every for one in (module, f"{module}.{name}")} - {None}

    def file_of(self, module: str) -> str | None:
        path = module.replace(".", "/")
        return next((file for file in (f"{path}.py", f"{path}/__init__.py") if file in self.code), None)

    def has(self, module: str, name: str) -> bool:
        return name in self.defined.get(self.file_of(module) or "", ()) or bool(self.file_of(f"{module}.{name}"))

    def attributes(self, path: str, variable: str) -> list[ast.Attribute]:
        """Each `variable.NAME` of the file, or none if the file also has a variable of its own with that name."""
        nodes = self.nodes[path]
        if any(isinstance(node, ast.arg) and node.arg == variable for node in nodes):
            return []
        if any(isinstance(node, ast.Name) and node.id == variable and type(node.ctx) is ast.Store for node in nodes):
            return []
        return [node for node in nodes if isinstance(node, ast.Attribute) and getattr(node.value, "id", "") == variable]

    def problems(self, path: str) -> Iterator[tuple[int, str]]:
        for module, name, variable, line in self.imports[path]:
            if module.split(".")[0] not in FOLDERS:
                beside = f"{os.path.dirname(path)}/{module}"
                if module in sys.stdlib_module_names or module not in self.bare_names:
                    continue
                # The few files that extend the search path themselves are not checked against it.
                if "sys.path." in self.tree.by_path[path].text and not self.file_of(beside):
                    continue
                if not self.file_of(beside) or self.shared & {path, self.file_of(beside)}:
                    yield line, f"import {module} by its path from the root"
                    continue
                module = beside
            if not (self.has(module, name) if name else self.file_of(module)):
                yield line, f"there is no {module} {name}".strip()
            elif self.file_of(whole := f"{module}.{name}" if name else module):
                missing = [use for use in self.attributes(path, variable) if not self.has(whole, use.attr)]
                yield from ((use.lineno, f"there is no {variable}.{use.attr}") for use in missing)


@rule("python-import")
def python_imports(tree: Tree) -> Iterator[tuple[str, int, str]]:
    modules = Modules(tree)
    for path in modules.code:
        for line, problem in modules.problems(path):
            yield path, line, problem
