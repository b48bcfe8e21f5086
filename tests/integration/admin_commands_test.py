# SPDX-License-Identifier: Apache-2.0
"""What an administrator changes while the broker runs: partitions, settings and quotas.

It covers app/config_changes, app/quota_command, client/configs, client/quotas and server/request_quota.
"""
import json
import os
import subprocess
import time
import unittest

from tests.integration.messages import Connection
from tests.integration.wire import batch
from tests.support.harness import OTTLA, Broker, cli

# With eligible leader replicas it is a setting of the cluster, as in Kafka.
FOUNDED_WITH = {"min.insync.replicas": "1"}
CLUSTER_WIDE = FOUNDED_WITH | {"ottla.balancer.mode": "repair"}


def ask(broker, *words):
    return json.loads(cli(broker, *words, "--output", "json").stdout)


def settings(broker, *resource):
    return {row["setting"]: row["value"] for row in ask(broker, "config", "describe", *resource)}


def as_tool(name, broker, *words):
    """The program under the name of one of Kafka's tools."""
    words = [name, "--bootstrap-server", broker.address, *words]
    done = subprocess.run(words, executable=os.path.abspath(OTTLA), capture_output=True, timeout=60, check=False)
    return done.returncode, done.stdout.decode(), done.stderr.decode()


class AdminCommands(unittest.TestCase):
    def test_a_topic_grows_and_changes_its_settings(self):
        with Broker() as broker:
            cli(broker, "topic", "create", "t", "--config", "retention.ms=1000")
            cli(broker, "topic", "alter", "t", "--partitions", "3", "--config", "segment.ms=60000", "--delete-config",
                "retention.ms")
            self.assertEqual(ask(broker, "topic", "list")[0]["partitions"], 3)
            self.assertEqual(settings(broker, "topic", "t"), FOUNDED_WITH | {"segment.ms": "60000"})
            fewer = cli(broker, "topic", "alter", "t", "--partitions", "2", check=False)
            self.assertEqual(fewer.returncode, 1)
            self.assertIn(b"topic t: INVALID_PARTITIONS: ", fewer.stderr)
            self.assertEqual(cli(broker, "topic", "alter", "t", check=False).returncode, 2)
            self.assertEqual(as_tool("kafka-topics", broker, "--alter", "--topic", "t", "--partitions", "4"), (0, "", ""))
            self.assertEqual(ask(broker, "topic", "list")[0]["partitions"], 4)

    def test_settings_change_all_or_none(self):
        with Broker() as broker:
            cli(broker, "topic", "create", "t")
            wrong = cli(broker, "config", "alter", "topic", "t", "--set", "segment.ms=60000", "--set", "retention.ms=soon",
                        check=False)
            self.assertEqual(wrong.returncode, 1)
            self.assertIn(b"retention.ms", wrong.stderr)
            self.assertEqual(settings(broker, "topic", "t"), FOUNDED_WITH)
            cli(broker, "config", "alter", "brokers", "--set", "log.retention.ms=5000")
            self.assertEqual(settings(broker, "brokers"), CLUSTER_WIDE | {"log.retention.ms": "5000"})
            words = ("--alter", "--topic", "t", "--add-config", "cleanup.policy=[compact,delete],segment.ms=60000")
            self.assertEqual(as_tool("kafka-configs.sh", broker, *words),
                             (0, "Completed updating config for topic t.\n", ""))
            self.assertEqual(as_tool("kafka-configs.sh", broker, "--alter", "--topic", "t", "--delete-config", "segment.ms")[0], 0)
            # What all brokers are set to is no default either.
            self.assertEqual(settings(broker, "topic", "t"), FOUNDED_WITH | {"cleanup.policy": "compact,delete", "retention.ms": "5000"})

    def test_quotas_are_set_listed_and_removed(self):
        with Broker() as broker:
            whose = ("--user", "alice", "--default-client-id")
            cli(broker, "quota", "set", "producer_byte_rate=1048576", "consumer_byte_rate=2e6", *whose)
            cli(broker, "quota", "set", "connection_creation_rate=10", "--ip", "127.0.0.1")
            self.assertEqual(sorted((q["user"], q["client_id"], q["ip"], q["quota"], q["value"]) for q in
                                    ask(broker, "quota", "list", *whose)),
                             [("alice", "(default)", None, "consumer_byte_rate", 2_000_000),
                              ("alice", "(default)", None, "producer_byte_rate", 1_048_576)])
            self.assertEqual(len(ask(broker, "quota", "list")), 3)
            cli(broker, "quota", "remove", "producer_byte_rate", "consumer_byte_rate", *whose)
            self.assertEqual([q["ip"] for q in ask(broker, "quota", "list")], ["127.0.0.1"])
            for words in [("set", "producer_byte_rate=1"), ("set", "producer_byte_rate", *whose),
                          ("set", "x=1", "--ip", "::1", "--user", "a"), ("frobnicate",)]:
                self.assertEqual(cli(broker, "quota", *words, check=False).returncode, 2, words)

    def test_a_client_above_its_request_percentage_is_told_and_paused(self):
        with Broker() as broker:
            cli(broker, "topic", "create", "t")
            cli(broker, "quota", "set", "request_percentage=0.000001", "--client-id", "wire")
            records = batch([b"value"])
            produce = {"acks": 1, "timeout_ms": 30_000,
                       "topic_data": [{"name": "t", "partition_data": [{"records": records}]}]}
            fetch = {"topics": [{"topic": "t", "partitions": [{"partition_max_bytes": 1000}]}]}
            for request in (("ApiVersions", 2, {}), ("Metadata", 3, {}), ("Produce", 12, produce), ("Fetch", 12, fetch)):
                began, connection = time.monotonic(), Connection(broker.port)
                answer = connection.succeed(*request)
                self.assertEqual(answer["throttle_time_ms"], 1000, "one quota window at most")
            self.assertEqual(answer["responses"][0]["partitions"][0]["records"][16:], records[16:])
            connection.client_id = "other"
            self.assertEqual(connection.call("Metadata", 3, {})["throttle_time_ms"], 0)
            self.assertGreaterEqual(time.monotonic() - began, 0.99, "the connection was not read meanwhile")
            follower = Connection(broker.port).call("Fetch", 12, fetch | {"replica_id": 2})
            self.assertEqual(follower["throttle_time_ms"], 0)

    def test_waiting_does_not_count_against_the_request_percentage(self):
        with Broker() as broker:
            cli(broker, "topic", "create", "t")
            cli(broker, "quota", "set", "request_percentage=5", "--client-id", "wire")  # 0.5 s in the 10 s looked at
            poll = {"max_wait_ms": 1000, "min_bytes": 1, "topics": [{"topic": "t", "partitions": [{}]}]}
            self.assertEqual(Connection(broker.port).succeed("Fetch", 12, poll)["throttle_time_ms"], 0)


if __name__ == "__main__":
    unittest.main()
