# SPDX-License-Identifier: Apache-2.0
"""Well-formed requests with extreme sizes and values, generated from the schemas.

A case starts from a plausible request, whose names and ids exist on the broker, so that it gets past the first checks.
It then changes the fields at some paths: an array to a number of entries, anything else to an extreme value.
"""

import dataclasses
import math
import struct
import uuid

from tests.integration.messages import NO_ID, Codec

# Metadata records of one request, and elements of one array (docs/LIMITS.md).
RECORD_LIMIT, ELEMENT_LIMIT = 10_000, 1_000_000
# Stand for the number of an entry in its array. Entries are encoded once, which keeps large requests quick.
TEXT_MARK, NUMBER_MARK = "@@@@@", 0x7A7B7C7D
PARTITION_FIELDS = {"index", "partition", "partition_index", "partitions", "partition_indexes"}
# A node connects to the addresses that it is told, so they stay those of the test.
ADDRESS_FIELDS = {"host", "port"}
EXTREMES = {
    **{f"int{bits}": [-(2 ** (bits - 1)), -1, 0, 1, 2 ** (bits - 1) - 1] for bits in (8, 16, 32, 64)},
    **{f"uint{bits}": [0, 2**bits - 1] for bits in (16, 32)},
    "bool": [False, True],
    "float64": [0.0, -1.0, 5e-324, 1e308, math.inf, math.nan],
    "uuid": [NO_ID, uuid.UUID(int=1), uuid.UUID(int=2**128 - 1)],
    "string": ["", "x" * 32_767, "../\0\n{}%s\u202e", "__consumer_offsets", "9" * 30],
}
EXTREME_BYTES = [b"", b"\xff" * 100, bytes(2 << 20)]


@dataclasses.dataclass(frozen=True)
class Entries:
    """An array of so many entries. Distinct ones differ in their name or partition."""

    count: int
    distinct: bool = False


class Generator(Codec):
    """`plausible` has values by field name, or by "parent.field"; a value of another type than its field is ignored."""

    def __init__(self, api, version, plausible):
        super().__init__(api + "Request", version)
        self.plausible = plausible

    def changes(self, fields=None, parent=()):
        """Every (path, change). The path of a scalar array's values ends with "[]"."""
        for field in self.present(fields or self.message.fields):
            path = (*parent, field.name)
            if self.nullable(field):
                yield path, None
            if field.array:
                sizes = [Entries(0), Entries(1), Entries(2), Entries(RECORD_LIMIT + 1)]
                sizes += [Entries(count, distinct=True) for count in (RECORD_LIMIT, RECORD_LIMIT + 1)]
                sizes += [Entries(count) for count in (ELEMENT_LIMIT, ELEMENT_LIMIT + 1)]
                yield from ((path, size) for size in sizes)
            if field.is_struct:
                yield from self.changes(self.message.structs[field.type], path)
            elif field.name not in ADDRESS_FIELDS:
                of_value = (*path, "[]") if field.array else path
                yield from ((of_value, value) for value in EXTREMES.get(field.type, EXTREME_BYTES))

    def request(self, changes):
        return self.encode(self._structure(self.message.fields, (), changes, marked=False))

    def _structure(self, fields, parent, changes, marked):
        values = {}
        for field in self.present(fields):
            path = (*parent, field.name)
            is_changed = any(changed[: len(path)] == path for changed in changes)
            given = self.plausible.get(".".join(path[-2:]), self.plausible.get(field.name, ...))
            if not is_changed and (field.tag is not None or given == []):
                continue
            if self.nullable(field) and changes.get(path, ... if is_changed else given) is None:
                values[field.name] = None
                continue
            size = changes.get(path, Entries(1)) if field.array else None
            is_key = size.distinct if size else marked
            if field.is_struct:
                value = self._structure(self.message.structs[field.type], path, changes, is_key)
            else:
                value = self._scalar(field, given)
                if is_key and field.name not in ADDRESS_FIELDS and (key := self._key(field, value)):
                    value, marked = key, False
                value = changes.get((*path, "[]") if size else path, value)
            values[field.name] = (size, value) if size else value
        return values

    def _scalar(self, field, given):
        kind = type(EXTREMES.get(field.type, EXTREME_BYTES)[0])
        if isinstance(given, kind):
            return given
        if field.name.endswith("_ms"):
            return 10
        if field.default not in (None, "", "null") and not field.array:
            return self.default(field)
        return {str: "t", uuid.UUID: NO_ID}.get(kind) or kind()

    @staticmethod
    def _key(field, value):
        if field.type == "string":
            return value + TEXT_MARK
        return NUMBER_MARK if field.type == "int32" and (field.array or field.name in PARTITION_FIELDS) else None

    def _encode_field(self, field, value):
        if not isinstance(value, tuple):
            return super()._encode_field(field, value)
        size, entry = value
        one, length = self._encode_element(field, entry), self._length(size.count, False)
        if not size.distinct:
            return length + one * size.count
        text, number = TEXT_MARK.encode(), struct.pack(">i", NUMBER_MARK)
        entries = (one.replace(text, b"%05d" % n).replace(number, struct.pack(">i", n)) for n in range(size.count))
        return length + b"".join(entries)
