# SPDX-License-Identifier: Apache-2.0
"""The files of a unit (cmake/ottla.cmake) share their anonymous namespaces. The compiler rejects two private
names that are equal, but it accepts one that hides a public name or joins another file's overloads. That would
change a program silently, so this rule rejects it."""

import functools
import itertools
import os
import re

from source import rule

_KEYWORDS = {"const", "constexpr", "operator", "decltype", "requires", "noexcept", "final"}
_DECLARATION = re.compile(r"(?:struct|class|enum class|enum) (\w+)|[^(=\[]*?[ &*]([A-Za-z_]\w*) ?(?:[(=\[]|$)")
_TYPE_OR_CONSTANT = r"(?<![\w.:])(?<!->)k?[A-Z]\w*"
_CALL = r"(?<![\w.:])(?<!->)\w+(?=\()"


def _statements(source):
    """(text, is_private) of what stands directly in one of our namespaces or an anonymous one."""
    scopes, text = [], ""
    for char in re.sub(r"(?m)^\s*#.*", "", source.code):
        if char == "}":
            scopes, text = scopes[:-1], ""
        elif "other" in scopes:
            scopes += ["other"] * (char == "{")
        elif char not in "{;":
            text += char
        else:
            statement, text = " ".join(text.split()), ""
            if statement == "namespace" or statement.startswith("namespace ottla"):
                scopes.append(statement)
                continue
            yield statement, "namespace" in scopes
            scopes += ["other"] * (char == "{")


def _declared_name(statement):
    statement = re.sub(r"\[\[.*?\]\]", "", statement)
    while "<" in statement and (plain := re.sub(r"<[^<>]*>", "", statement)) != statement:
        statement = plain
    match = _DECLARATION.match(statement.removeprefix("template").strip())
    return match and (match.group(1) or match.group(2))


@functools.cache
def private_names(source):
    """Name -> what it stands for. Two files may declare the same alias."""
    names = {}
    for statement, is_private in _statements(source):
        if match := re.fullmatch(r"using enum (?:\w+::)*(\w+)", statement):
            names["using enum"] = source.path
        elif match := re.fullmatch(r"using ([\w:]+::(\w+))", statement):
            names[match.group(2)] = match.group(1)
        elif match := re.fullmatch(r"using (\w+) = (.*)", statement):
            names[match.group(1)] = match.group(2)
        elif is_private and not statement.startswith(("using ", "TEST", "INSTANTIATE", "static_assert")):
            name = _declared_name(statement)
            if name and name not in _KEYWORDS:
                names[name] = source.path
    return names


@functools.cache
def _namespaces(source):
    return {name + "::" for name in re.findall(r"(?m)^namespace (ottla[\w:]*)", source.code)}


@functools.cache
def _used_names(source):
    """In a header, most calls are of members, which no private name can hide."""
    names = set(re.findall(_TYPE_OR_CONSTANT, source.code))
    if source.suffix == ".h":
        return names | {_declared_name(statement) for statement, _ in _statements(source)}
    return names | set(re.findall(_CALL, source.code))


@functools.cache
def with_headers(tree, source):
    reached, waiting = {source}, [source]
    while waiting:
        for _, name, is_system in waiting.pop().includes:
            header = None if is_system else tree.resolve(name)
            if header and header not in reached:
                reached.add(header)
                waiting.append(header)
    return reached


def _sees(source, other):
    """Whether code in `source` finds the private names of `other` without a qualifier."""
    return any(inner.startswith(outer) for inner in _namespaces(source) for outer in _namespaces(other))


def conflicts(tree, first, second):
    """The names that keep two files from sharing a unit, in either order."""
    found = set()
    for one, other in ((first, second), (second, first)):
        own, others = private_names(one), private_names(other)
        if _sees(other, one):
            found |= {name for name in own.keys() & others.keys() if own[name] != others[name]}
        for reader in with_headers(tree, other) - with_headers(tree, one):
            if _sees(reader, one):
                found |= (own.keys() - others.keys()) & _used_names(reader)
    return sorted(found)


@rule("unit")
def unit(tree):
    for cmake in tree.files:
        if not cmake.path.endswith("CMakeLists.txt"):
            continue
        for match in re.finditer(r"(?:\bUNIT|ottla_tests\()((?:\s*[\w/]+\.cc)+)", cmake.text):
            paths = [os.path.join(os.path.dirname(cmake.path), name) for name in match.group(1).split()]
            files = [tree.by_path[path] for path in paths if path in tree.by_path]
            for first, second in itertools.combinations(files, 2):
                if names := conflicts(tree, first, second):
                    yield second.path, 1, (f"shares a unit with {first.path}, and a private name of one is used or "
                                           f"declared in the other: {', '.join(names)}; rename it, or move a file "
                                           "to another unit")
