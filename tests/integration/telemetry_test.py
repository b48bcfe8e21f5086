# SPDX-License-Identifier: Apache-2.0
"""Client telemetry (KIP-714) on the wire and in /metrics. tests/suites/monitoring has real clients and Prometheus'
parser.

It covers features/telemetry/telemetry, features/telemetry/subscriptions and features/observability/client_series.
"""

import gzip
import struct
import unittest
import uuid

from tests.integration.metrics_test import Observed

CLIENT_METRICS, GZIP = 16, 1
INVALID_CONFIG, INVALID_REQUEST, UNSUPPORTED_COMPRESSION, INVALID_RECORD = 40, 42, 76, 87
THROTTLED, UNKNOWN_SUBSCRIPTION, TOO_LARGE = 89, 117, 118


def field(number, *parts):
    """A protobuf field with a length."""
    body = b"".join(parts)
    size, length = len(body), b""
    while size > 127:
        size, length = size >> 7, length + bytes([size & 127 | 128])
    return bytes([number << 3 | 2]) + length + bytes([size]) + body


def gauge(name, value, attributes=()):
    pairs = [field(7, field(1, key), field(2, field(1, text))) for key, text in attributes]
    return field(1, field(2, field(2, field(1, name), field(5, field(1, b"\x21", struct.pack("<d", value), *pairs)))))


HOSTILE = 2 * gauge(
    b"x 1\nottla_ready",
    -float("nan"),
    [(b"client.instance.id", b"other"), (b"__name__", b"up"), (b"1st", b"v"), (b"a.b", b'"}\n\\\xff'), (b"a-b", b"v")],
)


def subscribe(connection, name, values):
    configs = [{"name": key, "value": value} for key, value in values.items()]
    request = {"resources": [{"resource_type": CLIENT_METRICS, "resource_name": name, "configs": configs}]}
    return connection.call("IncrementalAlterConfigs", 1, request)["responses"][0]["error_code"]


def get(connection, earlier=None):
    fields = {"client_instance_id": earlier["client_instance_id"]} if earlier else {}
    return connection.call("GetTelemetrySubscriptions", 0, fields)


def push(connection, subscription, metrics, **more):
    fields = {key: subscription[key] for key in ("client_instance_id", "subscription_id")}
    return connection.call("PushTelemetry", 0, fields | {"metrics": metrics} | more)["error_code"]


def pushed(broker):
    return {series: value for series, value in broker.metrics().items() if series.startswith("kafka_client_")}


class Telemetry(unittest.TestCase):
    def test_a_client_gets_the_union_of_the_subscriptions_that_match_it(self):
        with Observed() as broker, broker.connect() as client:
            client.call("ApiVersions", 3, {"client_software_name": "mine", "client_software_version": "1.2"})
            self.assertEqual(get(client)["requested_metrics"], [])
            subscribe(client, "all", {"metrics": "b, a", "interval.ms": "90000"})
            both = "client_software_name=mi.*,client_source_address=127.0.0.1"
            subscribe(client, "mine", {"metrics": "c", "interval.ms": "60000", "match": both})
            subscribe(client, "other", {"metrics": "*", "interval.ms": "100", "match": "client_software_version=1"})
            self.assertEqual(subscribe(client, "bad", {"match": "client_id=("}), INVALID_CONFIG)
            first = get(client)
            self.assertEqual((first["requested_metrics"], first["push_interval_ms"]), (["a", "b", "c"], 60000))
            self.assertEqual(get(client, first)["error_code"], THROTTLED)
            subscribe(client, "other", {"match": "client_software_version=1.2"})
            self.assertEqual(push(client, first, b""), UNKNOWN_SUBSCRIPTION)
            self.assertEqual(get(client, first)["requested_metrics"], ["*"])

    def test_requested_metrics_appear_also_at_a_broker_that_was_never_asked(self):
        with Observed() as broker:
            with broker.connect() as client:
                subscribe(client, "some", {"metrics": "org.apache.kafka.producer."})
                given = get(client)
            broker.restart("kill")
            with broker.connect() as client, broker.connect() as second:
                metrics = gauge(b"org.apache.kafka.producer.a-b", 2.5, [(b"topic", b"t")]) + gauge(b"unasked", 1)
                self.assertEqual(push(client, given, gzip.compress(metrics), compression_type=GZIP), 0)
                self.assertEqual(push(second, given, metrics), THROTTLED)
            [(series, value)] = pushed(broker).items()
            self.assertRegex(series, r'^kafka_client_producer_a_b\{client_id=".*",client_instance_id=".{22}",topic="t"')
            self.assertEqual(value, 2.5)

    def test_bad_pushes_get_their_errors_and_text_stays_text(self):
        with Observed("telemetry.max.bytes=1000") as broker, broker.connect() as client:
            subscribe(client, "all", {"metrics": "*"})
            for error, metrics, more in (
                (INVALID_REQUEST, b"", {"client_instance_id": uuid.UUID(int=0)}),
                (UNSUPPORTED_COMPRESSION, b"", {"compression_type": 5}),
                (TOO_LARGE, bytes(1001), {}),
                (TOO_LARGE, gzip.compress(bytes(100_000)), {"compression_type": GZIP}),
                (INVALID_RECORD, b"text", {"compression_type": GZIP}),
                (INVALID_RECORD, HOSTILE[:-1], {}),
                (0, HOSTILE, {}),
            ):
                self.assertEqual(push(client, get(client), metrics, **more), error)
            [series] = pushed(broker)
            self.assertRegex(series, r'^kafka_client_x_1_ottla_ready\{a_b="\\"}.*",client_instance_id=".{22}"}$')

    def test_one_client_may_use_half_of_the_memory(self):
        tasks = b"".join(gauge(b"a", 1, [(b"task", b"%0200d" % number)]) for number in range(10_000))
        for settings, kept in (((), [10_000]), (("ottla.client.metrics.max.bytes=4000000",), range(5000, 7000))):
            with Observed(*settings) as broker, broker.connect() as client:
                subscribe(client, "all", {"metrics": "*"})
                self.assertEqual(push(client, get(client), gzip.compress(tasks), compression_type=GZIP), 0)
                self.assertIn(len(pushed(broker)), kept)

    def test_the_memory_is_bounded_and_zero_turns_it_off(self):
        with Observed("ottla.client.metrics.max.bytes=2000") as broker, broker.connect() as client:
            subscribe(client, "all", {"metrics": "*"})
            self.assertEqual({push(client, get(client), gauge(b"a", 1)) for _ in range(100)}, {0})
            kept = len(pushed(broker))
            self.assertIn(kept, range(5, 20))
            self.assertEqual(broker.metrics()['ottla_limit_reached_total{limit="telemetry_memory"}'], 100 - kept)
        with Observed("ottla.client.metrics.max.bytes=0") as broker, broker.connect() as client:
            keys = {row["api_key"] for row in client.call("ApiVersions", 0, {})["api_keys"]}
            self.assertFalse(keys & {71, 72})


if __name__ == "__main__":
    unittest.main()
