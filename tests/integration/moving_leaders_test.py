# SPDX-License-Identifier: Apache-2.0
"""Commands that read groups and transactions stay correct while their leaders and coordinators move."""

import concurrent.futures
import contextlib
import threading
import unittest
import urllib.request

from tests.integration.messages import Connection
from tests.integration.tool_session import ottla_tool
from tests.integration.wire import record, seal
from tests.support.harness import LocalCluster, cli, wait_until

TOPICS = ("t", "__consumer_offsets", "__transaction_state")
MOVES = 40
TRANSACTIONAL = 0x10
# Each with its exit code, and a text that its output has exactly once.
COMMANDS = {
    "txn find-hanging t --output json": (0, b"[]"),
    "txn abort --topic t --partition 0 --start-offset 0": (1, b"no hanging transaction"),
    "txn list": (0, b"writer"),
    "txn describe writer": (0, b"Ongoing"),
    "group list": (0, b"readers"),
    "group describe readers --output json": (0, b'"readers"'),
    "kafka-transactions list": (0, b"writer"),
    "kafka-transactions describe-producers --topic t --partition 0": (0, b"ProducerId"),
}


def run_command(cluster, command):
    name, *words = command.split()
    if name.startswith("kafka-"):
        return ottla_tool(name.removeprefix("kafka-"), "--bootstrap-server", cluster.address, *words)
    return cli(cluster, name, *words, check=False)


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
        producer = {"transactional_id": "writer", "transaction_timeout_ms": 900_000}
        producer_id = self.coordinator("writer", 1).succeed("InitProducerId", 4, producer)["producer_id"]
        records = seal(1, record(0, b"value"), 0, (producer_id, 0, 0), TRANSACTIONAL)
        data = [{"name": "t", "partition_data": [{"index": 0, "records": records}]}]
        (leader,) = self.leaders(self.connections[0], ["t"])
        request = {"transactional_id": "writer", "acks": -1, "timeout_ms": 30_000, "topic_data": data}
        self.connections[leader - 1].succeed("Produce", 12, request)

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

    @contextlib.contextmanager
    def repeating_commands(self):
        ended = threading.Event()

        def repeat(command, code, text):
            while True:
                done = run_command(self.cluster, command)
                output = done.stdout + done.stderr
                self.assertEqual((done.returncode, output.count(text)), (code, 1), output)
                if ended.is_set():
                    return

        with concurrent.futures.ThreadPoolExecutor(len(COMMANDS)) as pool:
            readers = {command: pool.submit(repeat, command, *expected) for command, expected in COMMANDS.items()}
            try:
                yield
            finally:
                ended.set()
        for command, reader in readers.items():
            with self.subTest(command):
                reader.result()

    def test_commands_follow_the_moves(self):
        with self.repeating_commands():
            for move in range(MOVES):
                self.move_to(move % 3 + 1)

    def test_commands_outlast_the_stop_of_a_leader(self):
        node = self.cluster.nodes[1]
        with self.repeating_commands():
            for stop in (node.kill, node.stop):
                self.move_to(node.number)
                stop()
                wait_until(lambda: node.number not in self.leaders(self.connections[0], TOPICS))
                node.start()


class HiddenCoordinators(unittest.TestCase):
    def test_kafka_consumer_groups_lists_without_a_denial_of_the_internal_topic(self):
        cluster = LocalCluster(1)
        cluster.nodes[0].overrides += [
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "allow.everyone.if.no.acl.found=true",
            "default.replication.factor=1",
            "offsets.topic.replication.factor=1",
            "min.insync.replicas=1",
        ]
        self.enterContext(cluster)

        def denials():
            with urllib.request.urlopen(f"http://127.0.0.1:{cluster.nodes[0].admin}/metrics") as page:
                return sum(int(line.split()[-1]) for line in page if line.startswith(b"ottla_authorization_denials"))

        cli(cluster, "topic", "create", "t")
        cli(cluster, "group", "reset-offsets", "readers", "--topic", "t", "--to-earliest", "--execute")
        run_command(cluster, "kafka-acls --add --allow-principal User:a --topic __consumer_offsets").check_returncode()
        wait_until(lambda: cli(cluster, "topic", "describe", "__consumer_offsets", check=False).returncode == 1)
        before = denials()
        self.assertGreater(before, 0)
        self.assertIn(b"readers", run_command(cluster, "kafka-consumer-groups --list").stdout)
        self.assertEqual(denials(), before)


if __name__ == "__main__":
    unittest.main()
