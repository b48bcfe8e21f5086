# SPDX-License-Identifier: Apache-2.0
"""The cluster says when it has less redundancy than its operator thinks."""

import contextlib
import unittest

from tests.integration.messages import Connection
from tests.support.harness import LocalCluster, ask, cli, is_ready, start_together, wait_until


def health(node):
    """What the command prints once it succeeds."""
    wait_until(lambda: cli(node, "cluster", "health", check=False).returncode == 0)
    done = cli(node, "cluster", "health")
    return (done.stdout + done.stderr).decode()


class Redundancy(unittest.TestCase):
    def test_one_node_grows_to_three(self):
        cluster = LocalCluster()
        self.addCleanup(cluster.__exit__, None)
        first = cluster.nodes[0]
        first.overrides += ["default.replication.factor=1", "min.insync.replicas=1"]
        first.overrides.append(f"controller.quorum.voters={cluster.voters.split(',')[0]}")
        first.start()
        cli(first, "topic", "create", "a", "--partitions", "3")
        cli(first, "topic", "create", "b", "--partitions", "1", "--config", "min.insync.replicas=1")
        cli(first, "produce", "b", stdin=b"kept\n")
        self.assertNotRegex(health(first), "one replica|1 voter")
        self.assertIn(b"add brokers first", cli(first, "topic", "replicate", check=False).stderr)

        first.overrides.pop()
        first.restart("stop")
        for node in cluster.nodes[1:]:
            node.start()
        cli(first, "topic", "create", "c", "--partitions", "1", "--replication-factor", "3")
        self.assertEqual(len(ask(first, "topic", "replicate")), 4)
        for warning in ("has 1 voter", "not voters: 2, 3", "one replica of 4 partitions", "is 1 in 1 partition"):
            self.assertIn(warning, health(first))
        self.assertTrue(all(map(is_ready, cluster.nodes)))

        self.assertIn(b"default.replication.factor=3", cli(first, "topic", "replicate", "--execute").stderr)
        self.assertEqual(ask(first, "topic", "replicate", "--replication-factor", "2", "--execute"), [])
        for node in cluster.nodes[1:]:
            cli(first, "quorum", "add-voter", str(node.number), f"127.0.0.1:{node.port + 1}")
        wait_until(lambda: "not voters" not in health(first))
        self.assertNotRegex(health(first), "quorum has|one replica|min.insync.replicas")
        first.kill()
        cli(cluster.nodes[1], "produce", "b", stdin=b"more\n")
        read = cli(cluster.nodes[1], "consume", "b", "--from-beginning", "--max-messages", "2")
        self.assertEqual(read.stdout, b"kept\nmore\n")

    def test_a_partition_with_fewer_replicas_than_min_isr_works_during_a_move(self):
        cluster = self.enterContext(LocalCluster(1))
        cli(cluster, "topic", "create", "t", "--partitions", "1", "--replication-factor", "1")
        for _ in range(2):
            cluster.join().stop()
        wire = self.enterContext(contextlib.closing(Connection(cluster.nodes[0].port)))
        # The targets are down, so no move ends, and each replaces the one before.
        for count, replicas in enumerate(([2], [3], [1, 2, 3], None), 1):
            move = {"topics": [{"name": "t", "partitions": [{"replicas": replicas}]}]}
            wire.succeed("AlterPartitionReassignments", 0, move)
            cli(cluster, "produce", "t", "--timeout-ms", "10000", stdin=b"x")
            self.assertEqual(wire.end_offset("t"), count)

    def test_a_second_cluster_beside_a_sole_founder_is_reported(self):
        cluster = LocalCluster()
        self.addCleanup(cluster.__exit__, None)
        first, *added = cluster.nodes
        first.overrides.append(f"controller.quorum.voters={cluster.voters.split(',')[0]}")
        first.start()
        first.stop()
        first.overrides.pop()
        start_together(added)
        first.start()
        wait_until(lambda: b"second cluster" in cli(first, "cluster", "health", check=False).stdout)
        for node in cluster.nodes:
            self.assertEqual(cli(node, "cluster", "health", check=False).returncode, 1)

    def test_a_decommissioned_voter_has_to_keep_running(self):
        cluster = self.enterContext(LocalCluster(1))
        cluster.join()
        said = cli(cluster, "broker", "decommission", "1", "--execute").stderr.decode()
        self.assertRegex(said.splitlines()[-1], "is empty: .* the cluster stops without it. Keep it running")
        self.assertNotIn("stop it", said)

    def test_a_quorum_that_became_dynamic_refuses_the_way_back(self):
        cluster = self.enterContext(LocalCluster())
        wait_until(lambda: cli(cluster, "feature", "upgrade", "kraft.version=1", check=False).returncode == 0)
        update = {"feature": "kraft.version", "max_version_level": 0, "upgrade_type": 2}
        with contextlib.closing(Connection(cluster.nodes[0].port)) as connection:
            response = connection.call("UpdateFeatures", 2, {"feature_updates": [update]})
        self.assertIn("cannot be downgraded", response["error_message"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
