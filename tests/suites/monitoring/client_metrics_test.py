# SPDX-License-Identifier: Apache-2.0
"""The telemetry of real clients, with their default settings, reaches /metrics in a form that Prometheus reads."""

import pathlib
import time
import unittest
import urllib.request

from tests.integration.metrics_test import Observed
from tests.integration.telemetry_test import HOSTILE, get, push, pushed, subscribe
from tests.suites.cluster.librdkafka import kafka
from tests.support.harness import cli, run

TESTS = pathlib.Path(__file__).resolve().parents[2]
KAFKA = str(TESTS / "support/kafka/kafka.sh")


class ClientMetrics(unittest.TestCase):
    def test_java_and_librdkafka_push_their_metrics(self):
        run(KAFKA, "install", timeout=900)
        with Observed() as broker, broker.connect() as connection:
            subscribe(connection, "all", {"metrics": "*", "interval.ms": "200"})
            self.assertEqual(push(connection, get(connection), HOSTILE), 0)
            cli(broker, "topic", "create", "t")
            load = f"--bootstrap-server {broker.address} --topic t --num-records 300 --record-size 9 --throughput 100"
            run(KAFKA, "run", "org.apache.kafka.tools.ProducerPerformance", *load.split())
            name = "kafka_client_producer_record_send_total{"
            [sent] = [value for series, value in pushed(broker).items() if series.startswith(name)]
            self.assertTrue(150 < sent <= 300, f"a cumulative count: {sent}")

            consumer = kafka.Consumer({"bootstrap.servers": broker.address, "group.id": "readers"})
            consumer.subscribe(["t"])
            deadline = time.monotonic() + 60
            while not any('client_id="rdkafka"' in one and 'group_id="readers"' in one for one in pushed(broker)):
                self.assertLess(time.monotonic(), deadline, "librdkafka pushed nothing")
                consumer.poll(0.2)
            consumer.close()

            with urllib.request.urlopen(f"http://127.0.0.1:{broker.admin}/metrics", timeout=10) as page:
                checked = run("promtool", "check", "metrics", stdin=page.read(), check=False)
            # 3: it parses, and the linter objects to names that the clients chose.
            self.assertIn(checked.returncode, (0, 3), checked.stderr)
