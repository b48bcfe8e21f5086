# SPDX-License-Identifier: Apache-2.0
"""Generates Avro schemas and .proto files, and variants of them that differ in a few places."""

import json
import random

AVRO_DEFAULTS = {
    "null": [None],
    "boolean": [True, False],
    "int": [0, -7, 2**31 - 1],
    "long": [1, -(2**63)],
    "float": [1, 0.5, -2.25e-5],
    "double": [0, 1e7, 0.001, 123456.789, 1.5e300],
    "bytes": ["", "\x00\xff"],
    "string": ["", 'a"\\/\n\x1f é😀'],
}
PROTO_VALUES = {
    **dict.fromkeys(["int32", "sint32", "sfixed32"], (0, 1, -(2**31), 2**31 - 1)),
    **dict.fromkeys(["uint32", "fixed32"], (0, 300, 2**32 - 1)),
    **dict.fromkeys(["int64", "sint64", "sfixed64"], ("0", "-1", str(-(2**63)))),
    **dict.fromkeys(["uint64", "fixed64"], ("0", "128", str(2**64 - 1))),
    "bool": (True, False),
    "string": ("", 'a"\n é😀'),
    "bytes": ("", "AP8+/w=="),
    "float": (0, 1.5, -0.25, "Infinity"),
    "double": (0, 1e-300, 0.1, "-Infinity"),
    "google.protobuf.Timestamp": ("1970-01-01T00:00:00Z", "2026-01-31T12:00:00.250Z"),
    "google.protobuf.Duration": ("0s", "-1.000000500s", "90s"),
    "google.protobuf.Int64Value": ("0", "5"),
    "google.protobuf.FieldMask": ("a.bC,d",),
    "google.protobuf.Struct": ({}, {"a": [1.5, None, "x", True, {"b": {}}]}),
    "google.protobuf.Any": ({"@type": "type.googleapis.com/google.protobuf.Duration", "value": "1s"},),
}
MAP_KEYS = {"string": "k", "sint32": "-4", "uint64": "9", "bool": "true"}


class Choices:
    """Each choice depends only on the seed and its place, so a variant that changes some leaves the others alone."""

    def __init__(self, place, changes=0.0):
        self.place, self.changes = place, changes

    def at(self, name):
        return Choices(f"{self.place}/{name}", self.changes)

    def pick(self, name, options):
        generator = random.Random(f"{self.place}/{name}")
        usual, other = generator.choices(list(options), k=2)
        return other if generator.random() < self.changes else usual

    def one_in(self, name, count):
        return self.pick(name, range(count)) == 0

    def some(self, name, options, one_in=2):
        return [option for option in options if self.one_in(f"{name} {option}", one_in)]

    def members(self, options, one_in):
        return {key: self.pick(key, options[key]) for key in self.some("has", options, one_in)}


def avro_extras(choices):
    options = {"z": [1.50, {"b": [None], "a": 1e21}], "doc": ["", "é\t"], "connect.name": ["x"], "a": [True]}
    return choices.members(options, 8)


def avro_field(choices, name, depth, defined):
    kind = avro_type(choices, depth + 1, defined)
    field = {**avro_extras(choices.at("field")), "type": kind, "name": name}
    first = kind[0] if isinstance(kind, list) else kind
    word = first["type"] if isinstance(first, dict) else first
    defaults = (AVRO_DEFAULTS | {"array": [[]], "map": [{}], "enum": ["A"]}).get(word)
    if defaults and choices.one_in("has default", 2):
        field["default"] = choices.pick("default", [[1], "x"] if choices.one_in("is wrong", 60) else defaults)
    return field | choices.members({"order": ["ignore", "ascending"], "aliases": [["y", "x"], ["e"]]}, 10)


def avro_type(choices, depth=0, defined=None, kinds=None):
    defined = [] if defined is None else defined
    complex_kinds = ["record", "enum", "fixed", "array", "map", "known"]
    usual = ["record"] * 40 * (depth == 0) + [*AVRO_DEFAULTS] + [*complex_kinds, "union", "union"] * (depth < 4)
    kind = choices.pick("kind", kinds or usual)
    if kind == "union":
        branches = choices.some("branch", [*list(AVRO_DEFAULTS)[1:], *complex_kinds], 6)
        branches = ["null"] * (not branches or choices.one_in("null", 2)) + branches
        return [avro_type(choices.at(branch), depth + 1, defined, [branch]) for branch in branches]
    if kind == "known":
        return choices.pick("name", defined or ["string"])
    if kind in AVRO_DEFAULTS and not choices.one_in("is object", 4):
        return kind
    result = {**avro_extras(choices), "type": kind}
    result |= choices.members({"logicalType": ["date", "timestamp-millis"]}, 6)
    if kind in ("array", "map"):
        result["items" if kind == "array" else "values"] = avro_type(choices.at("element"), depth + 1, defined)
    elif kind not in AVRO_DEFAULTS:
        stem = f"T{random.Random(choices.place).randrange(10**6)}"
        result["name"] = choices.pick("prefix", ["", "", "p.q."]) + stem + choices.pick("suffix", ["", "", "b"])
        result |= choices.members({"namespace": ["p", "p.q"], "aliases": [[stem + "b", "p." + stem]]}, 3)
        if "." in result["name"]:
            defined.append(result["name"])
    if kind == "record":
        result["fields"] = [avro_field(choices.at(n), n, depth, defined) for n in choices.some("field", "abcde")]
    elif kind == "enum":
        result |= {"symbols": ["A", *choices.some("symbol", "BCD")], **choices.members({"default": "A"}, 3)}
    elif kind == "fixed":
        result["size"] = choices.pick("size", [1, 4])
    return result


def proto_field(choices, number, labels, types):
    """(its declaration, its JSON name, a value)"""
    kind = choices.pick("type", types if choices.one_in("is declared", 3) else PROTO_VALUES)
    value = choices.pick("value", (PROTO_VALUES | types)[kind])
    label = choices.pick("label", labels)
    options = choices.some("option", [f'json_name="j{number}"', "deprecated = true"], 6)
    if label == "map":
        key = choices.pick("key", MAP_KEYS)
        label, kind, value = "", f"map < {key},{kind} >", {MAP_KEYS[key]: value}
    elif label == "repeated":
        value = [value, value]
        options += choices.some("packed", [f"packed={choices.pick('packs', ['true', 'false'])}"] * ("32" in kind))
    elif label == "required" and kind in ("string", "int32", "double"):
        options.insert(0, "default = " + {"string": r"'a\n\'b'", "int32": "-0x1F", "double": "1.50"}[kind])
    text = f"{label} {kind} my_f{number}={number} " + (f"[{','.join(options)}]" if options else "") + "; // note\n"
    return text, f"j{number}" if "json_name" in text else f"myF{number}", value


def proto_message(choices, name, labels, types, depth=0):
    """(its declaration, a value)"""
    parts = choices.some("part", ["reserved 40 to 45, 30;", "option deprecated=true;", 'reserved "z", "y";'], 5)
    for inner in choices.some("nested", [name + "B", name + "A"] * (depth < 2), 3):
        text, sample = proto_message(choices.at(inner), inner, labels, types, depth + 1)
        parts.append(text)
        types = types | {inner: [sample]}
    value, oneofs = {}, {}
    for number in choices.some("field", [3, 1, 2, 2000, 16, 7]):
        oneof = choices.pick(f"oneof {number}", ["", "", "", "", "one", "one", "other"])
        text, key, sample = proto_field(choices.at(number), number, [""] if oneof else labels, types)
        if oneof not in oneofs:
            value[key] = sample
        (oneofs.setdefault(oneof, []) if oneof else parts).append(text)
    parts += [f"oneof {oneof} {{ {''.join(fields)} }}" for oneof, fields in oneofs.items()]
    parts.sort(key=lambda part: random.Random(part).random())
    return f"message {name} {{ /* note */ {' '.join(parts)} }}\n", value


def proto_file(choices):
    """(a file that protoc accepts, the JSON of its first message)"""
    syntax = choices.pick("syntax", ["proto3", "proto2"])
    labels = ["optional", "repeated", "map"] + (["", "", ""] if syntax == "proto3" else ["required"])
    types = {"Color": ["RED", "BLUE"]}
    second, sample = proto_message(choices.at("Second"), "Second", labels, types)
    first, value = proto_message(choices.at("First"), "First", labels, types | {"Second": [sample]})
    imports = ["timestamp", "duration", "wrappers", "struct", "field_mask", "any"]
    extras = [
        "package shop.v1;",
        'option go_package = "a/b";',
        "option optimize_for = CODE_SIZE;",
        'option java_package = "com." "shop";',
        "service S { rpc A(stream First) returns (Second) { option deprecated = true; } rpc B(First)returns(First); }",
    ]
    parts = [
        f'syntax="{syntax}";',
        *(f'import "google/protobuf/{name}.proto";' for name in imports),
        "enum Color { RED = 0; BLUE = 5 [deprecated = true]; GREEN = 2; reserved 7 to 9; }",
        *choices.some("extra", extras),
    ]
    return "\n".join([*parts, first, second]), json.dumps(value)
