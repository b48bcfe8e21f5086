# SPDX-License-Identifier: Apache-2.0
"""A controller that is registered as Kafka's holds back protections and upgrades while it is a voter, and no longer."""

import contextlib
import unittest

from tests.integration.messages import Connection
from tests.support.harness import LocalCluster, ask, cli, wait_until

KAFKA_4_3 = {
    "metadata.version": (7, 30),
    "kraft.version": (0, 1),
    "eligible.leader.replicas.version": (0, 1),
    "group.version": (0, 1),
    "transaction.version": (0, 2),
}
PROTECTED = "ottla.deletion.protection=true"
UPGRADE = ("feature", "upgrade", "metadata.version=33")


def register_as_kafka(cluster, number):
    features = [
        {"name": name, "min_supported_version": low, "max_supported_version": high}
        for name, (low, high) in KAFKA_4_3.items()
    ]

    def is_accepted(node):
        with contextlib.closing(Connection(node.port + 1)) as connection:
            fields = {"controller_id": number, "features": features}
            return connection.call("ControllerRegistration", 0, fields)["error_code"] == 0

    wait_until(lambda: any(is_accepted(node) for node in cluster.nodes if node.process))


def protection_warnings(cluster):
    """Warnings leave the exit code at 0."""
    return [line for line in cli(cluster, "cluster", "health").stderr.decode().splitlines() if "because" in line]


class FormerController(unittest.TestCase):
    def expect_nothing_held_back(self, cluster):
        cli(cluster, "topic", "create", "mistake", "--replication-factor", "2")
        cli(cluster, "produce", "mistake", stdin=b"record\n")
        cli(cluster, "topic", "delete", "mistake")
        cli(cluster, "topic", "undelete", "mistake")
        self.assertEqual(cli(cluster, "consume", "mistake", "--from-beginning", "--to-end").stdout, b"record\n")
        cli(cluster, "config", "alter", "topic", "mistake", "--set", PROTECTED)
        cli(cluster, *UPGRADE)

    def test_it_counts_until_it_is_removed_from_the_voters(self):
        with LocalCluster() as cluster:
            cli(cluster, "feature", "upgrade", "kraft.version=1")
            cli(cluster, "topic", "create", "kept", "--config", PROTECTED)
            register_as_kafka(cluster, 3)
            wait_until(lambda: protection_warnings(cluster))
            warnings = protection_warnings(cluster)
            self.assertTrue(all("because controller 3 is registered as Kafka" in line for line in warnings), warnings)
            for effect in ("the trash is off", "ottla.deletion.protection of kept", "a slow disk keeps"):
                self.assertEqual(sum(effect in line for line in warnings), 1, warnings)
            refused = cli(cluster, "topic", "create", "other", "--config", PROTECTED, check=False)
            self.assertIn(b"node 3 runs Kafka", refused.stderr)
            self.assertIn(b"Controller 3 only supports", cli(cluster, *UPGRADE, check=False).stderr)

            cli(cluster, "quorum", "remove-voter", "3", "--force")
            self.expect_nothing_held_back(cluster)
            wait_until(lambda: not protection_warnings(cluster))

            cli(cluster, "quorum", "add-voter", "3", f"127.0.0.1:{cluster.nodes[2].port + 1}")
            wait_until(lambda: protection_warnings(cluster))

    def test_one_that_left_earlier_counts_neither_after_a_restart_nor_in_a_static_quorum(self):
        with LocalCluster() as cluster:
            cli(cluster, "topic", "create", "kept")
            register_as_kafka(cluster, 9)
            for node in cluster.nodes:
                node.kill()
            cluster.__enter__()
            wait_until(lambda: len(ask(cluster, "topic", "describe", "kept")[0]["isr"].split(",")) == 3)
            self.expect_nothing_held_back(cluster)


if __name__ == "__main__":
    unittest.main()
