# SPDX-License-Identifier: Apache-2.0
"""Client telemetry (KIP-714)."""

import gzip
import pathlib
import uuid

from tests.integration.telemetry_test import GZIP, gauge, subscribe
from tests.support.harness import run
from tests.support.kafka import suite

METRICS = gauge(b"a", 1)


class KafkaWithSink(suite.ApacheKafka):
    def command(self):
        jars = run(suite.KAFKA, "jars").stdout.decode().strip()
        source = str(pathlib.Path(__file__).with_name("TelemetrySink.java"))
        run("javac", "-proc:none", "-cp", f"{jars}/*", "-d", self.directory, source)
        return ["env", f"KAFKA_PLUGINS={self.directory}", *super().command(), "metric.reporters=TelemetrySink"]


def client_telemetry(s):
    def configure(name, values):
        assert subscribe(s.setup, name, values) == 0
        s.settle()

    def get(label, **fields):
        response = s.ask(label, "GetTelemetrySubscriptions", fields)
        return {key: response[key] for key in ("client_instance_id", "subscription_id")}

    def push(label, client, **fields):
        s.ask(label, "PushTelemetry", client | {"metrics": METRICS} | fields)

    push("no subscription", get("no subscription"), metrics=b"")
    configure("all", {"metrics": "b,a", "interval.ms": "200000"})
    configure("local", {"metrics": "c", "interval.ms": "100000", "match": "client_source_address=127.*"})
    configure("other", {"metrics": "*", "interval.ms": "100", "match": "client_id=other"})
    own = uuid.UUID(int=77)
    client = get("its own id", client_instance_id=own)
    get("too early", client_instance_id=own)
    for label, is_last in (("good", False), ("too early", False), ("terminating", True), ("terminated", True)):
        push(label, client, terminating=is_last)
    for label, fields in {
        "no id": {"client_instance_id": uuid.UUID(int=0)},
        "unknown id": {"client_instance_id": uuid.UUID(int=78)},
        "unknown subscription": {"subscription_id": 1},
        "unknown compression": {"compression_type": 5},
        "negative compression": {"compression_type": -1},
        "compressed": {"compression_type": GZIP, "metrics": gzip.compress(METRICS)},
        "not compressed": {"compression_type": GZIP},
        "empty": {"metrics": b""},
        "too large": {"metrics": bytes((1 << 20) + 1)},
    }.items():
        push(label, get(label), **fields)
    client = get("before a change")
    configure("all", {"metrics": "*"})
    push("after a change", client)
    get("after a change", client_instance_id=client["client_instance_id"])


SCENARIOS = [client_telemetry]
