# SPDX-License-Identifier: Apache-2.0
"""Brokers with the schema registry and records over HTTP, and a plain client of both."""

import base64
import http.client
import json
import pathlib
import struct
import time

from tests.integration import wire
from tests.support.harness import cli, free_port


class Http:
    """A call returns the parsed body, or the error code."""

    def __init__(self, port, login=None, tls=None):
        self.port, self.tls, self.text, self.status = port, tls, "", 0
        self.url = f"http://127.0.0.1:{port}"
        self.headers = {"Authorization": "Basic " + base64.b64encode(login.encode()).decode()} if login else {}

    def __call__(self, line, body=None, **headers):
        if self.tls:
            connection = http.client.HTTPSConnection("127.0.0.1", self.port, timeout=60, context=self.tls)
        else:
            connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        headers = self.headers | {name.replace("_", "-"): value for name, value in headers.items()}
        try:
            connection.request(*line.split(), json.dumps(body) if isinstance(body, dict) else body, headers)
            response = connection.getresponse()
            self.text = text = response.read().decode()
        finally:
            connection.close()
        result = json.loads(text) if text else None
        self.status = response.status
        if response.status < 400 or "offsets" in result:
            return result
        assert set(result) == {"error_code", "message"} and str(result["error_code"])[:3] == str(response.status), text
        return result["error_code"]

    def register(self, subject, schema, query="", **members):
        """The id, or the error code."""
        result = self(f"POST /subjects/{subject}/versions{query}", {"schema": schema, **members})
        return result if isinstance(result, int) else result["id"]

    def produce(self, path, kind, *records, **members):
        body = {"records": records, **members}
        return self(f"POST /topics/{path}", body, Content_Type=f"application/vnd.kafka.{kind}.v2+json")

    def read(self, topic, kind, offset=0, partition=0, query="timeout=0"):
        line = f"GET /topics/{topic}/partitions/{partition}/records?offset={offset}&{query}"
        result = self(line, Accept=f"application/vnd.kafka.{kind}.v2+json")
        return result if isinstance(result, int) else [record["value"] for record in result]


def with_listeners(node):
    """From its next start on, it has `node.registry` and `node.rest`."""
    node.registry, node.rest = Http(free_port()), Http(free_port())
    node.overrides += [f"schema.registry.listener={node.registry.url}", f"ottla.rest.listener={node.rest.url}"]
    return node


def compact(value):
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def avro(*optional, name="R", **required):
    fields = [{"name": field, "type": kind} for field, kind in required.items()]
    fields += [{"name": field, "type": "int", "default": 0} for field in optional]
    return compact({"type": "record", "name": name, "fields": fields})


def framed(schema_id, payload=b"\0"):
    return struct.pack(">bi", 0, schema_id) + payload


def schema_record(subject, version, schema_id, schema, **members):
    value = {"subject": subject, "version": version, "id": schema_id, "schema": schema, "deleted": False, **members}
    return compact({"keytype": "SCHEMA", "subject": subject, "version": version, "magic": 1}), compact(value)


def keyed_batch(*records):
    encoded = [wire.record(i, value and value.encode(), key.encode()) for i, (key, value) in enumerate(records)]
    return wire.seal(len(records), b"".join(encoded))


def fill_schemas(broker, count):
    """Creates `_schemas` as another registry leaves it, with ten versions of about 450 bytes for each subject."""
    cli(broker, "topic", "create", "_schemas", "--config", "cleanup.policy=compact")
    texts = [avro(*(f"field_{j}" for j in range(5 + version)), name="NAME") for version in range(10)]
    records = (
        schema_record(f"topic-{i // 10}-value", i % 10 + 1, i + 1, texts[i % 10].replace("NAME", f"R{i // 10}"))
        for i in range(count)
    )
    cli(broker, "produce", "_schemas", "--key-separator", "|", stdin="\n".join(map("|".join, records)).encode())


def cpu_seconds(broker):
    """Of all its threads, also those that have ended."""
    return time.clock_gettime(~broker.process.pid << 3 | 2)  # the id that clock_getcpuclockid returns


def resident_bytes(broker):
    status = pathlib.Path(f"/proc/{broker.process.pid}/status").read_text()
    return int(status.split("RssAnon:")[1].split()[0]) * 1024
