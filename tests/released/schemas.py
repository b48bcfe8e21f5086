# SPDX-License-Identifier: Apache-2.0
"""The state of the schema registry, and a topic that requires registered schemas."""

import json
import string
import struct
import urllib.parse

from tests.released import archive, http_requests, workload
from tests.released.contents import line
from tests.released.deployment import REGISTRY, expect

FEATURE = REGISTRY
HEADING = """schema SUBJECT VERSION ID GUID TYPE live|deleted REFERENCES PROPERTIES TEXT (percent-encoded)
max-schema-id ID | subject-config SUBJECT NAME VALUE | subject-mode SUBJECT MODE | decoded TOPIC OFFSET JSON"""
TOPIC, SUBJECT = "validated", "validated-value"
MONEY = 'syntax = "proto3"; package shop; message Money { int64 cents = 1; }'
INVOICE = 'syntax = "proto3"; package shop; import "money.proto"; message Invoice { Money total = 1; }'
CLOSED_OBJECT = '{"type": "object", "properties": {"id": {"type": "integer"}}, "additionalProperties": false}'
CONFIGS = {
    "": {"compatibility": "BACKWARD_TRANSITIVE"},
    SUBJECT: {"compatibility": "FULL", "normalize": True},
    "nickname": {"alias": "money"},
}
MODES = {"money": "READONLY", ":.imported:": "IMPORT"}
INCOMPATIBLE, INVALID_RECORD = 409, 87


def call(cluster, request, body=None, **options):
    return http_requests.call(cluster, f"registry {request}", body, **options)


def register(cluster, subject, schema, allowed=(), **members):
    return call(cluster, f"POST /subjects/{subject}/versions", {"schema": schema, **members}, allowed=allowed)


def avro(*optional):
    fields = [{"name": "id", "type": "long"}, *({"name": name, "type": "int", "default": 0} for name in optional)]
    return json.dumps({"type": "record", "name": "Order", "fields": fields})


def framed(schema_id):
    """The record {"id": 7} of `avro()`."""
    return struct.pack(">bi", 0, schema_id) + b"\x0e"


def write(load):
    cluster = load.cluster
    first = register(cluster, SUBJECT, avro())["id"]
    register(cluster, SUBJECT, avro("count"), metadata={"properties": {"owner": "billing"}})
    register(cluster, "money", MONEY, schemaType="PROTOBUF")
    references = [{"name": "money.proto", "subject": "money", "version": 1}]
    register(cluster, "invoice", INVOICE, schemaType="PROTOBUF", references=references)
    register(cluster, "document", CLOSED_OBJECT, schemaType="JSON")
    for subject, schema in [("same-id", avro()), ("same-id", avro("hidden")), ("retired", '"string"')]:
        register(cluster, subject, schema)
    register(cluster, "purged", '"bytes"')  # It has the highest id, which must not be assigned again.
    for path in ("same-id/versions/2", "retired", "purged", "purged?permanent=true"):
        call(cluster, f"DELETE /subjects/{path}")
    for subject, config in CONFIGS.items():
        call(cluster, f"PUT /config/{subject}".rstrip("/"), config)
    for subject, mode in MODES.items():
        call(cluster, f"PUT /mode/{subject}", {"mode": mode})
    register(cluster, ":.imported:legacy", '"int"', id=500, version=7)
    workload.create_topic(cluster, TOPIC, **{"confluent.value.schema.validation": "true"})
    load.write(TOPIC, 0, [(None, framed(first))])


def quoted(text):
    return urllib.parse.quote(text, safe=string.punctuation.replace("%", ""))


def schema_line(row, state):
    references = [f"{one['name']}={one['subject']}@{one['version']}" for one in row.get("references", [])]
    properties = sorted(map("=".join, row.get("metadata", {}).get("properties", {}).items()))
    identity = row["subject"], row["version"], row["id"], row["guid"], row.get("schemaType", "AVRO")
    return line("schema", *identity, state, references, properties, quoted(row["schema"]))


def registry_lines(cluster, node):
    def get(path):
        return call(cluster, f"GET {path}", node=node)

    live = {(row["subject"], row["version"]) for row in get("/schemas?subjectPrefix=:*:")}
    for row in get("/schemas?subjectPrefix=:*:&deleted=true"):
        yield schema_line(row, "live" if (row["subject"], row["version"]) in live else "deleted")
        by_id = get(f"/schemas/ids/{row['id']}?subject={row['subject']}")
        expect(by_id["schema"] == row["schema"], f"id {row['id']} has another schema than {row['subject']}")
    yield line("max-schema-id", get("/schemas/ids/1?fetchMaxId=true")["maxId"])
    for subject, config in CONFIGS.items():
        found = get(f"/config/{subject}".rstrip("/"))
        for name in config:
            yield line("subject-config", subject, name, found.get(name.replace("compatibility", "compatibilityLevel")))
    for subject in MODES:
        yield line("subject-mode", subject, get(f"/mode/{subject}")["mode"])


def read(cluster):
    first, *others = [list(registry_lines(cluster, node.number)) for node in cluster.nodes]
    expect(all(lines == first for lines in others), f"the registries of the nodes differ: {[first, *others]}")
    yield from first
    for row in http_requests.call(cluster, f"rest GET /topics/{TOPIC}/partitions/0/records?offset=0&timeout=0 avro"):
        yield line("decoded", TOPIC, row["offset"], json.dumps(row["value"], separators=(",", ":")))


def continue_work(cluster, lines):
    """A known schema keeps its id, a new one gets an unused id, and the stored rules refuse what they should."""
    first = next(int(row[2]) for row in archive.rows(lines, "schema") if row[:2] == [SUBJECT, "1"])
    [[highest]] = archive.rows(lines, "max-schema-id")
    assert register(cluster, "same-id", avro())["id"] == first, "a known schema has a new id"
    # The subject's level is FULL. The global one would allow the removal of a field without a default.
    refused = register(cluster, SUBJECT, '{"type": "record", "name": "Order", "fields": []}', allowed=[INCOMPATIBLE])
    assert refused.get("error_code") in (INCOMPATIBLE, 40901), f"an incompatible schema was registered: {refused}"
    added = register(cluster, "afterwards", '"double"')
    assert added["id"] > int(highest), f"id {added['id']} was assigned before"
    offset = workload.produce(cluster, TOPIC, 0, [(None, framed(added["id"]))], allowed=[INVALID_RECORD])
    assert offset < 0, "a record with the schema of another subject was accepted"
    lines, offset = workload.after_append(lines, TOPIC, framed(first))
    assert workload.produce(cluster, TOPIC, 0, [(None, framed(first))]) == offset
    return lines - {line("max-schema-id", highest)} | {
        line("max-schema-id", added["id"]),
        line("schema", "afterwards", 1, added["id"], added["guid"], "AVRO", "live", None, None, '"double"'),
        line("decoded", TOPIC, offset, '{"id":7}'),
    }
