# SPDX-License-Identifier: Apache-2.0
"""Transaction markers and aborted records are no lag in seconds: not in the metrics, the console or the command."""

import json
import re
import time
import unittest

from tests.integration.console_client import Console, Node
from tests.integration.messages import Connection
from tests.integration.wire import record, seal
from tests.support.harness import cli, wait_until

TRANSACTIONAL = 0x10
HOUR = 3600


class Producer:
    def __init__(self, connection, name):
        self.call, self.sequence = connection.succeed, 0
        self.call("FindCoordinator", 1, {"key": name, "key_type": 1})
        made = self.call("InitProducerId", 4, {"transactional_id": name, "transaction_timeout_ms": 900_000})
        self.ids = {"transactional_id": name, "producer_id": made["producer_id"], "producer_epoch": 0}

    def write(self, age, size=1):
        identity = self.ids["producer_id"], self.ids["producer_epoch"], self.sequence
        records = seal(1, record(0, b"x" * size), int((time.time() - age) * 1000), identity, TRANSACTIONAL)
        data = [{"name": "t", "partition_data": [{"index": 0, "records": records}]}]
        request = {"transactional_id": self.ids["transactional_id"], "acks": -1, "timeout_ms": 30_000}
        self.call("Produce", 12, request | {"topic_data": data})
        self.sequence += 1

    def end(self, committed):
        self.ids["producer_epoch"] = self.call("EndTxn", 5, self.ids | {"committed": committed})["producer_epoch"]
        self.sequence = 0


class LagSeconds(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node("offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1"))
        self.connection = Connection(self.node.port)
        self.addCleanup(self.connection.close)
        self.connection.create_topic("t", 1)
        self.producer = Producer(self.connection, "tx")
        self.producer.write(5 * HOUR)
        self.end(self.producer, True, 2)
        cli(self.node, "group", "reset-offsets", "g", "--topic", "t", "--to-offset", "1", "--execute")

    def end(self, producer, committed, log_end):
        producer.end(committed)
        wait_until(lambda: self.connection.end_offset("t") == log_end)

    def metric(self, name="seconds", group="g"):
        page = Console(self.node.admin).request("GET", "/metrics")[-1].decode()
        found = re.search(f'ottla_group_lag_{name}{{group="{group}",topic="t"}} (.*)', page)
        return found and float(found[1])

    def hours_in_command_and_console(self):
        row = json.loads(cli(self.node, "group", "describe", "g", "--output", "json").stdout)[0]
        wanted = {"partitions": [{"topic": "t", "partition": 0, "offset": row["offset"]}]}
        times = Console(self.node.admin).call("Timestamps", wanted, 1)
        in_console = 0 if times["states"] == ["none"] else (times["now"] - times["timestamps"][0]) // 1000
        return row["lag_seconds"] // HOUR, in_console // HOUR

    def test_only_what_a_consumer_would_get_has_an_age(self):
        self.assertEqual((self.metric(), self.metric("records")), (0, 1))
        self.assertEqual(self.hours_in_command_and_console(), (0, 0))
        for _ in range(4):
            self.producer.write(3 * HOUR, size=3000)
        self.assertEqual(self.hours_in_command_and_console(), (3, 3), "the transaction is still open")
        wait_until(lambda: self.metric() > 1.5)
        self.end(self.producer, False, 7)
        wait_until(lambda: self.metric() == 0)
        self.assertEqual((self.hours_in_command_and_console(), self.metric("records")), ((0, 0), 6))

        self.producer.write(2 * HOUR)
        self.end(self.producer, True, 9)
        self.assertEqual(self.hours_in_command_and_console(), (2, 2))
        self.node.restart("stop")
        wait_until(lambda: (self.metric() or 0) // HOUR == 2)

    def test_a_marker_behind_another_open_transaction_has_no_age(self):
        Producer(self.connection, "open").write(4 * HOUR)
        self.producer.write(4 * HOUR)
        self.end(self.producer, True, 5)
        cli(self.node, "group", "reset-offsets", "late", "--topic", "t", "--to-offset", "4", "--execute")
        self.assertEqual(self.hours_in_command_and_console(), (4, 4))
        wait_until(lambda: (self.metric() or 0) // HOUR == 4)
        self.assertEqual(self.metric(group="late"), 0)


if __name__ == "__main__":
    unittest.main()
