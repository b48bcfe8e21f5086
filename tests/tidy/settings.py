# SPDX-License-Identifier: Apache-2.0
"""A setting is said to have an effect exactly if some code reads it: the tables in src/base/settings
against the names in the rest of src/. A broker setting is read, too, where a topic setting is that takes
its default from it."""

import re

from source import rule

_NAME = r'"([a-z][a-z0-9]*(?:\.[a-z0-9]+)*)"'
_KEY = re.compile(r"constexpr (Topic|Group|)(Text|Number|Flag|List)Key (k\w+)\{\s*" + _NAME)
_NAMESPACES = {"": "setting", "Topic": "topic_setting", "Group": "group_setting"}
_KEY_USE = r"\b((?:topic_|group_)?setting::k\w+)"
_KEY_TYPES = {"boolean": "Flag", "int16": "Number", "int32": "Number", "int64": "Number", "list": "List"}
_ROW = re.compile(r"\{\s*(?:" + _NAME + r"|((?:\w+::)?k\w+)),"
                  r"\s*(boolean|string|int16|int32|int64|float64|list|class_name|password)\b")
_SYNONYMS = re.compile(r"\{\s*" + _NAME + r",\s*\{((?:\s*\"[a-z0-9.]+\",?)+)\}\s*\}")
# A typed read, a constant that one is made with, or a pair of one list or the other.
_READ = re.compile(r"(?:\b(?:number|text|flag|find|list|is_set|level|share|milliseconds)"
                   r"\(\s*(?:[\w.]+,\s*){0,3}|[=?:]\s*)" + _NAME)
# What a topic itself says; the broker's setting behind it is not asked.
_READ_OF_TOPIC = re.compile(r"\btopic_override\(\s*[\w.]+,\s*" + _KEY_USE)
# A setting of a group, and the broker's settings for its default and its bounds.
_GROUP_ROW = re.compile(r"\{\{(?:\"|(?=group_setting::))([\w.:]+)\"?,[^{}]*\},((?:\s*(?:\"[a-z0-9.]+\"|\{\}),?)+)\}")
_STRING = re.compile(r'"(?:[^"\\]|\\.)*"')


def _fields(text, begin):
    """The top-level fields of the braces that open at `begin`, strings in them emptied but for quotes."""
    fields, depth, at, current = [], 0, begin, ""
    while True:
        string = _STRING.match(text, at)
        if string:
            current, at = current + ('""' if len(string.group(0)) > 2 else "e"), string.end()
            continue
        char = text[at]
        at += 1
        if char == "{":
            depth += 1
            if depth == 1:
                continue
        if char == "}":
            depth -= 1
            if depth == 0:
                return fields + [current.strip()]
        if char == "," and depth == 1:
            fields.append(current.strip())
            current = ""
            continue
        current += char


def _rows(source):
    for match in _ROW.finditer(source.text):
        fields = _fields(source.text, match.start())
        prose = len(fields) > 5 and '"' in fields[5]
        moot = len(fields) > 6 and '"' in fields[6]
        line = source.text.count("\n", 0, match.start()) + 1
        yield match.group(1) or match.group(2), match.group(3), prose, moot, line


@rule("settings")
def settings_have_the_effect_they_claim(tree):
    tables = [s for s in tree.cpp("src") if re.fullmatch(r"src/base/settings/\w+\.cc", s.path)]
    reads, of_topics, behind = set(), set(), {}
    keys = {f"{_NAMESPACES[scope]}::{key}": (scope, kind, name)
            for s in tree.cpp("src") for scope, kind, key, name in _KEY.findall(s.text)}

    def names_of(used):
        return {keys[key][2] for key in used if key in keys}

    for source in tree.cpp("src"):
        if not source.path.startswith("src/base/settings"):
            reads |= set(_READ.findall(source.text))
            reads |= names_of(re.findall(_KEY_USE, _READ_OF_TOPIC.sub("", source.code)))
            of_topics |= names_of(_READ_OF_TOPIC.findall(source.code))
    for source in tables:
        for own, names in _SYNONYMS.findall(source.text) + _GROUP_ROW.findall(source.text):
            for name in re.findall(_NAME, names):
                behind.setdefault(name, set()).update(names_of([own]) or [own])
    without_row = set(keys)
    for source in tables:
        for name, value_type, prose, moot, line in _rows(source):
            if (key := name if "::" in name else f"setting::{name}") in keys:
                without_row.discard(key)
                scope, kind, name = keys[key]
                # Lists of topics and groups are read as text.
                if kind != ("Text" if scope and value_type == "list" else _KEY_TYPES.get(value_type, "Text")):
                    yield source.path, line, f"{name} has the type {value_type}, and a {scope}{kind}Key"
            read = name in reads or name in of_topics or not reads.isdisjoint(behind.get(name, ()))
            if read and not prose:
                yield source.path, line, f"{name} is read: say in a sentence what it does"
            elif prose and not read:
                yield source.path, line, f"{name} is said to have an effect, and nothing reads it"
            elif prose and moot:
                yield source.path, line, f"{name} cannot both do something and be needed for nothing"
    for key in sorted(without_row):
        if keys[key][0]:
            yield "src/base/settings/tables.h", 1, f"{key} is the key of no row"
