# SPDX-License-Identifier: Apache-2.0
"""Every dynamic setting at extreme values: it is refused or obeyed, and never aborts the node."""

import contextlib
import unittest

from tests.integration.messages import Connection, error_codes
from tests.integration.wire import batch
from tests.support.harness import Broker

TOPIC, BROKER, CLIENT_METRICS, GROUP = 2, 4, 16, 32
# By the type that DescribeConfigs reports: string, int, short, long, double, list.
VALUES = {
    2: ["", " ", "x" * 32_767],
    3: [str(-(2**31)), "-1", "0", "1", " +2 ", str(2**31 - 1)],
    4: ["-1", "0", "32767"],
    5: [str(-(2**63)), "-1", "0", "1", " +2 ", str(2**63 - 1)],
    6: ["NaN", "Infinity", "-0", "1e-300", "1", "1e300"],
    7: ["", ",", "*", ":", "0:" + "9" * 30],
}
SETTINGS = [
    "node.id=1",
    "admin.listener=",
    "log.retention.check.interval.ms=5",
    "log.cleaner.backoff.ms=5",
    "offsets.topic.num.partitions=1",
    "share.coordinator.state.topic.num.partitions=1",
]
JOINS = {
    "ConsumerGroupHeartbeat": {"subscribed_topic_names": ["t"], "rebalance_timeout_ms": 1000, "topic_partitions": []},
    "ShareGroupHeartbeat": {"subscribed_topic_names": ["t"]},
    "StreamsGroupHeartbeat": {"topology": {"subtopologies": [{"source_topics": ["t"]}]}, "rebalance_timeout_ms": 1000}
    | {"process_id": "p", "active_tasks": [], "standby_tasks": [], "warmup_tasks": []},
}


def work(connection):
    """Any response is fine. Each kind of group has the name of its API."""
    data = [{"name": "t", "partition_data": [{"records": batch([b"value"])}]}]
    connection.call("Produce", 9, {"transactional_id": None, "acks": 1, "timeout_ms": 1000, "topic_data": data})
    connection.call("Fetch", 11, {"topics": [{"topic": "t", "partitions": [{"partition_max_bytes": 1000}]}]})
    for api, fields in JOINS.items():
        connection.call(api, 1, fields | {"group_id": api, "member_id": "member"})


def alter(connection, kind, names, setting, value):
    configs = [{"name": setting, "value": value, "config_operation": int(value is None)}]
    resources = [{"resource_type": kind, "resource_name": name, "configs": configs} for name in names]
    return error_codes(connection.call("IncrementalAlterConfigs", 1, {"resources": resources})) == {0}


class ExtremeSettings(unittest.TestCase):
    def check(self, kind, names):
        with Broker(*SETTINGS) as broker, contextlib.closing(Connection(broker.port)) as connection:
            connection.create_topic("t", 1)
            connection.succeed("FindCoordinator", 1, {"key": "any"})
            resource = {"resource_type": kind, "resource_name": names[0], "configuration_keys": None}
            rows = connection.succeed("DescribeConfigs", 4, {"resources": [resource]})["results"][0]["configs"]
            accepted = 0
            for row in (row for row in rows if not row["read_only"]):
                for value in VALUES.get(row["config_type"], []):
                    try:
                        if alter(connection, kind, names, row["name"], value):
                            accepted += 1
                            work(connection)
                    except OSError as error:
                        self.fail(f"{error!r} with {row['name']}={value[:30]}")
                alter(connection, kind, names, row["name"], None)
            self.assertGreater(accepted, 0)
            broker.restart("stop")

    def test_of_a_topic(self):
        self.check(TOPIC, ["t"])

    def test_of_a_broker(self):
        self.check(BROKER, ["1"])

    def test_of_groups(self):
        self.check(GROUP, list(JOINS))

    def test_of_a_client_metrics_subscription(self):
        self.check(CLIENT_METRICS, ["subscription"])


if __name__ == "__main__":
    unittest.main()
