# SPDX-License-Identifier: Apache-2.0
"""Commands that read groups and transactions succeed while their leaders and coordinators move."""

import concurrent.futures
import contextlib
import threading
import unittest

from harness import cli
from local_cluster import LocalCluster, wait_until
from messages import Connection

TOPICS = ("t", "__consumer_offsets", "__transaction_state")
MOVES = 40
# Each with a part of its output. A list asks one broker after another, so it can miss what is moving.
COMMANDS = {
    "txn find-hanging t": b"[",
    "txn list": b"[",
    "txn describe writer": b"Empty",
    "group list": b"[",
    "group describe readers": b"readers",
}


class MovingLeaders(unittest.TestCase):
    def setUp(self):
        cluster = LocalCluster()
        for node in cluster.nodes:
            node.overrides += ["offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1"]
        self.cluster = self.enterContext(cluster)
        self.connections = [self.enterContext(contextlib.closing(Connection(node.port))) for node in cluster.nodes]
        cli(cluster, "topic", "create", "t", "--partitions", "1")
        wait_until(lambda: all(self.leaders(one, ["t"]) for one in self.connections))
        offsets = [{"name": "t", "partitions": [{}]}]
        self.coordinator("readers", 0).succeed("OffsetCommit", 8, {"group_id": "readers", "topics": offsets})
        producer = {"transactional_id": "writer", "transaction_timeout_ms": 60_000}
        self.coordinator("writer", 1).succeed("InitProducerId", 4, producer)

    def coordinator(self, key, kind):
        found = self.connections[0].succeed("FindCoordinator", 1, {"key": key, "key_type": kind})
        return self.connections[found["node_id"] - 1]

    def leaders(self, connection, names):
        request = {"topics": [{"name": name} for name in names], "allow_auto_topic_creation": False}
        topics = connection.call("Metadata", 9, request)["topics"]
        return {row["leader_id"] for topic in topics for row in topic["partitions"]}

    def move_to(self, leader):
        connection, replicas = self.connections[0], [leader, *({1, 2, 3} - {leader})]
        rows = [{"name": name, "partitions": [{"partition_index": 0, "replicas": replicas}]} for name in TOPICS]
        connection.succeed("AlterPartitionReassignments", 0, {"topics": rows})

        def is_elected():
            connection.call("ElectLeaders", 2, {"topic_partitions": None})
            return self.leaders(connection, TOPICS) == {leader}

        wait_until(is_elected)

    def test_reading_commands_follow_the_moves(self):
        moved = threading.Event()

        def repeat(command, word):
            while True:
                self.assertIn(word, cli(self.cluster, *command.split(), "--output", "json").stdout)
                if moved.is_set():
                    return

        with concurrent.futures.ThreadPoolExecutor(len(COMMANDS)) as pool:
            readers = {command: pool.submit(repeat, command, word) for command, word in COMMANDS.items()}
            try:
                for move in range(MOVES):
                    self.move_to(move % 3 + 1)
            finally:
                moved.set()
        for command, reader in readers.items():
            with self.subTest(command):
                reader.result()


if __name__ == "__main__":
    unittest.main()
