# SPDX-License-Identifier: Apache-2.0
"""Any request of the protocol in any version, from dictionaries: a codec that interprets src/protocol/schema.

A field that is not given has its default. A field that the version lacks is left out, so one dictionary serves all
versions. A name that no version has is an error.
"""
import io
import pathlib
import struct
import time
import uuid

from src.protocol.generator import language
from tests.integration.wire import Wire

PROTOCOL = pathlib.Path(__file__).resolve().parents[2] / "src/protocol"
SCHEMA = language.load(PROTOCOL / "schema")
APIS = {api.name: api for api in SCHEMA.apis}
MESSAGES = {message.name: message for message in SCHEMA.messages}
NUMBERS = {"bool": ">?", "int8": ">b", "int16": ">h", "uint16": ">H", "int32": ">i", "uint32": ">I", "int64": ">q",
           "float64": ">d"}
NO_ID = uuid.UUID(int=0)
# COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR, CONCURRENT_TRANSACTIONS
COORDINATOR_BUSY = {14, 15, 16, 51}
LIMIT_SECONDS = 60


def unsigned(value):
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + unsigned(value >> 7)


def read_unsigned(source):
    byte = read(source, 1)[0]
    return byte if byte < 0x80 else byte & 0x7F | read_unsigned(source) << 7


def read(source, size):
    data = source.read(size)
    if len(data) != size:
        raise ValueError("the message ends too early")
    return data


class Codec:
    """One message in one version."""

    def __init__(self, name, version):
        self.message, self.version = MESSAGES[name], version
        self.flexible = version >= self.message.flexible

    def present(self, fields):
        return [field for field in fields if field.versions[0] <= self.version <= field.versions[1]]

    def nullable(self, field):
        return field.nullable is not None and field.nullable[0] <= self.version <= field.nullable[1]

    def default(self, field):
        if self.nullable(field) and field.default == "null":
            return None
        if field.array:
            return []
        if field.is_struct:
            return {inner.name: self.default(inner) for inner in self.present(self.message.structs[field.type])}
        if field.type == "bool":
            return field.default == "true"
        if field.type in NUMBERS:
            return int(field.default or "0", 0)
        return {"uuid": NO_ID, "string": ""}.get(field.type, b"")

    def encode(self, values, fields=None):
        fields = fields or self.message.fields
        unknown = values.keys() - {field.name for field in fields}
        assert not unknown, f"{self.message.name} has no {unknown}"
        plain, tagged = b"", {}
        for field in self.present(fields):
            data = self._encode_field(field, values[field.name] if field.name in values else self.default(field))
            if field.tag is None:
                plain += data
            elif field.name in values:
                tagged[field.tag] = unsigned(field.tag) + unsigned(len(data)) + data
        return plain + unsigned(len(tagged)) + b"".join(map(tagged.get, sorted(tagged))) if self.flexible else plain

    def _length(self, size, is_string):
        return unsigned(size + 1) if self.flexible else struct.pack(">h" if is_string else ">i", size)

    def _encode_field(self, field, value):
        if field.array:
            return self._length(-1 if value is None else len(value), False) + b"".join(
                self._encode_element(field, element) for element in value or ())
        if field.is_struct and self.nullable(field):
            return b"\xff" if value is None else b"\x01" + self._encode_element(field, value)
        return self._encode_element(field, value)

    def _encode_element(self, field, value):
        if field.is_struct:
            return self.encode(value, self.message.structs[field.type])
        if field.type in NUMBERS:
            return struct.pack(NUMBERS[field.type], value)
        if field.type == "uuid":
            return value.bytes
        data = value.encode() if isinstance(value, str) else value
        return self._length(-1 if data is None else len(data), field.type == "string") + (data or b"")

    def decode(self, source, fields=None):
        """`source` is a binary stream."""
        fields = self.present(fields or self.message.fields)
        values = {field.name: self._decode_field(field, source) if field.tag is None else self.default(field)
                  for field in fields}
        for _ in range(read_unsigned(source) if self.flexible else 0):
            tag = read_unsigned(source)
            data = read(source, read_unsigned(source))
            field = next((field for field in fields if field.tag == tag), None)
            values |= {field.name: self._decode_field(field, io.BytesIO(data))} if field else {f"tag {tag}": data}
        return values

    def _read_length(self, field, source, is_string):
        size = read_unsigned(source) - 1 if self.flexible else int.from_bytes(read(source, 2 if is_string else 4),
                                                                              "big", signed=True)
        if size < 0 and not self.nullable(field):
            raise ValueError(f"{self.message.name} v{self.version}: {field.name} is null")
        return size

    def _decode_field(self, field, source):
        if field.array:
            count = self._read_length(field, source, False)
            return None if count < 0 else [self._decode_element(field, source) for _ in range(count)]
        if field.is_struct and self.nullable(field) and read(source, 1) == b"\xff":
            return None
        return self._decode_element(field, source)

    def _decode_element(self, field, source):
        if field.is_struct:
            return self.decode(source, self.message.structs[field.type])
        if field.type in NUMBERS:
            return struct.unpack(NUMBERS[field.type], read(source, struct.calcsize(NUMBERS[field.type])))[0]
        if field.type == "uuid":
            return uuid.UUID(bytes=read(source, 16))
        size = self._read_length(field, source, field.type == "string")
        if size < 0:
            return None
        return read(source, size).decode() if field.type == "string" else read(source, size)


def error_codes(answer):
    """All error codes of an answer, at any depth."""
    if isinstance(answer, list):
        return set().union(*map(error_codes, answer))
    if not isinstance(answer, dict):
        return set()
    return set().union(*({value} if name in ("error_code", "partition_error_code") else error_codes(value)
                         for name, value in answer.items()))


class Connection(Wire):
    """`connection.call("Metadata", 12, {"topics": None})`."""

    def request(self, api, version, fields):
        """`fields` may be the bytes of a body."""
        body = fields if isinstance(fields, bytes) else Codec(api + "Request", version).encode(fields)
        self.send(APIS[api].key, version, (b"\0" if version >= APIS[api].flexible else b"") + body)

    def response(self, api, version):
        correlation, body = self.receive()
        assert correlation == self.correlation, f"{api} is answered with another correlation id"
        source = io.BytesIO(body)
        if api == "ApiVersions":
            version = 0 if body[:2] == b"\0\x23" else version  # UNSUPPORTED_VERSION comes in version 0
        elif version >= APIS[api].flexible:
            assert read_unsigned(source) == 0, "a response header has no tags"
        answer = Codec(api + "Response", version).decode(source)
        assert not source.read(), f"bytes follow the answer to {api} v{version}"
        return answer

    def call(self, api, version, fields):
        self.request(api, version, fields)
        return self.response(api, version)

    def succeed(self, api, version, fields, retried=frozenset(COORDINATOR_BUSY)):
        """An answer without any error; asks again after the errors in `retried`."""
        limit = time.monotonic() + LIMIT_SECONDS
        while errors := error_codes(answer := self.call(api, version, fields)) - {0}:
            assert errors <= retried and time.monotonic() < limit, f"{api} v{version} answers {answer}"
            time.sleep(0.01)
        return answer
