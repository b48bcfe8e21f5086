# SPDX-License-Identifier: Apache-2.0
"""Administrative requests whose records do not fit into one batch of the metadata log."""

import contextlib
import pathlib
import unittest

from tests.integration.messages import Connection
from tests.integration.segments import HEADER
from tests.support.harness import Broker, LocalCluster, wait_until

TOPICS = [f"orders-{number}" for number in range(10_001)]
TOPIC, BROKER, CLIENT_METRICS = 2, 4, 16
KAFKA_MAX_BATCH_BYTES = 8 << 20


def call(node, api, version, fields, check=True):
    with contextlib.closing(Connection(node.port, timeout=120)) as connection:
        return (connection.succeed if check else connection.call)(api, version, fields)


def configure(node, kind, names, key, value):
    rows = [{"resource_type": kind, "resource_name": n, "configs": [{"name": key, "value": value}]} for n in names]
    call(node, "IncrementalAlterConfigs", 1, {"resources": rows})


def config(node, kind, name, key):
    resource = {"resource_type": kind, "resource_name": name, "configuration_keys": [key]}
    return call(node, "DescribeConfigs", 4, {"resources": [resource]})["results"][0]["configs"][0]["value"]


def partition(node, topic):
    return call(node, "DescribeTopicPartitions", 0, {"topics": [{"name": topic}]})["topics"][0]["partitions"][0]


def quorum_epoch(node):
    request = {"topics": [{"topic_name": "__cluster_metadata", "partitions": [{}]}]}
    return call(node, "DescribeQuorum", 0, request)["topics"][0]["partitions"][0]["leader_epoch"]


def batch_sizes(path):
    data, position = path.read_bytes(), 0
    while position + HEADER.size <= len(data) and (size := HEADER.unpack_from(data, position)[1]):
        yield size + 12
        position += size + 12


class LargeDecisions(unittest.TestCase):
    def test_10001_partitions_without_a_leader_get_another_min_isr_and_are_deleted(self):
        cluster = self.enterContext(LocalCluster())
        first, voters, owner = cluster.nodes[0], list(cluster.nodes), cluster.join()
        epoch = quorum_epoch(first)
        placed = {"num_partitions": -1, "replication_factor": -1, "assignments": [{"broker_ids": [owner.number]}]}
        for start in range(0, len(TOPICS), 5000):
            call(first, "CreateTopics", 4, {"topics": [placed | {"name": n} for n in TOPICS[start : start + 5000]]})
        owner.kill()
        wait_until(lambda: len(call(first, "DescribeCluster", 0, {})["brokers"]) == len(voters))
        before = partition(first, TOPICS[-1])
        self.assertEqual((before["leader_id"], before["eligible_leader_replicas"]), (-1, [owner.number]))

        configure(first, BROKER, [""], "min.insync.replicas", "1")
        configure(first, TOPIC, TOPICS[-5000:], "min.insync.replicas", "3")
        for node in voters:
            wait_until(lambda on=node: config(on, TOPIC, TOPICS[-1], "min.insync.replicas") == "3")
            self.assertEqual(config(node, TOPIC, TOPICS[0], "min.insync.replicas"), "1")
            self.assertEqual(partition(node, TOPICS[-1]), before)

        call(first, "DeleteTopics", 5, {"topic_names": TOPICS})
        for node in voters:
            wait_until(lambda on=node: not call(on, "Metadata", 12, {"topics": None}, check=False)["topics"])
        self.assertEqual(quorum_epoch(first), epoch)

    def test_kafka_could_read_every_batch_of_the_log_and_of_a_snapshot(self):
        broker = self.enterContext(Broker())
        names, value = [f"subscription-{number}" for number in range(800)], "m" * 30_000
        configure(broker, CLIENT_METRICS, names, "metrics", value)
        folder = pathlib.Path(broker.data, "__cluster_metadata-0")
        wait_until(lambda: any(path.stat().st_size > KAFKA_MAX_BATCH_BYTES for path in folder.glob("*.checkpoint")))
        broker.kill()
        for pattern in ("*.log", "*.checkpoint"):
            self.assertLess(
                max(size for path in folder.glob(pattern) for size in batch_sizes(path)), KAFKA_MAX_BATCH_BYTES
            )
        broker.start()
        self.assertEqual(config(broker, CLIENT_METRICS, names[-1], "metrics"), value)

    def test_each_of_10000_filters_deletes_its_acl_and_as_many_broad_ones_are_refused(self):
        authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
        broker, names = self.enterContext(Broker(authorizer, "super.users=User:ANONYMOUS")), TOPICS[:10_000]
        rule = {"resource_type": TOPIC, "resource_pattern_type": 3, "principal": "User:u", "host": "*"}
        allow = {"operation": 3, "permission_type": 3}
        call(broker, "CreateAcls", 2, {"creations": [rule | allow | {"resource_name": name} for name in names]})
        broad = allow | {"resource_type_filter": TOPIC, "pattern_type_filter": 3}
        broad |= dict.fromkeys(["resource_name_filter", "principal_filter", "host_filter"])
        refused = call(broker, "DeleteAcls", 2, {"filters": [broad] * len(names)}, check=False)["filter_results"]
        self.assertIn("narrower filters", refused[0]["error_message"])
        deleted = call(broker, "DeleteAcls", 2, {"filters": [broad | {"resource_name_filter": n} for n in names]})
        self.assertEqual(
            [acl["resource_name"] for row in deleted["filter_results"] for acl in row["matching_acls"]], names
        )


if __name__ == "__main__":
    unittest.main()
