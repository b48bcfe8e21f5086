# SPDX-License-Identifier: Apache-2.0
"""The procedures of docs/OPERATIONS.md and docs/RECOVERY.md. Each test follows the steps of the section it names.

dynamic_quorum_test.py has "Add a controller" for a quorum that is dynamic already.
"""

import json
import os
import pathlib
import re
import shutil
import unittest

from tests.integration.dynamic_quorum_test import AUTO_JOIN, FoundedAlone, controller_address, having, voters
from tests.support.harness import LocalCluster, Node, ask, cli, free_port, is_ready, start_together, states, wait_until

CLUSTER_ID = "4L6g3nShT-eMCtK--X86sw"
RECORDS = [b"record %d" % number for number in range(300)]


def is_healthy(target):
    return set(states(target).values()) == {"good"}


def move(node, port):
    node.port, node.address = port, f"127.0.0.1:{port}"
    node.overrides.append(f"listeners=PLAINTEXT://{node.address},CONTROLLER://127.0.0.1:{port + 1}")


class Runbook(unittest.TestCase):
    def fill(self, cluster):
        cli(cluster, "topic", "create", "t", "--partitions", "6")
        cli(cluster, "produce", "t", stdin=b"".join(record + b"\n" for record in RECORDS))

    def expect_whole(self, cluster):
        """Healthy, with all records, and still so after the loss of any one node."""
        wait_until(lambda: is_healthy(cluster))
        cluster.nodes[0].kill()
        survivor = cluster.nodes[1]
        wait_until(lambda: states(survivor)["brokers"] == "weak" and states(survivor)["leaders"] == "good")
        cli(survivor, "produce", "t", stdin=b"one more\n")
        read = cli(survivor, "consume", "t", "--from-beginning", "--max-messages", str(len(RECORDS) + 1)).stdout
        self.assertEqual(sorted(read.splitlines()), sorted([*RECORDS, b"one more"]))


class TwoOfThreeNodesAreLost(Runbook):
    def lose_two(self, cluster):
        self.fill(cluster)
        survivor, *lost = cluster.nodes
        for node in lost:
            node.kill()
            shutil.rmtree(node.data)
        wait_until(lambda: states(survivor)["controller"] == "broken" and not is_ready(survivor))
        return survivor, lost

    def start_replacements(self, survivor, lost):
        before = [list(node.overrides) for node in lost]
        for node in lost:
            node.overrides += [
                "ottla.allow.new.cluster=false",
                "ottla.votes.without.log=true",
                "ottla.rebuild.lost.directories=true",
            ]
        start_together(lost)
        if states(survivor)["leaders"] != "good":
            cli(survivor, "topic", "elect-leaders", "t", "--unclean")
        wait_until(lambda: is_healthy(survivor))
        for node, overrides in zip(lost, before, strict=True):
            node.overrides = overrides
            node.restart("stop")
            wait_until(lambda node=node: is_ready(node))

    def test_static_quorum(self):
        with LocalCluster() as cluster:
            self.start_replacements(*self.lose_two(cluster))
            self.expect_whole(cluster)

    def test_dynamic_quorum(self):
        with FoundedAlone(AUTO_JOIN) as cluster:
            wait_until(lambda: voters(cluster.nodes[0]) == [1, 2, 3])
            survivor, lost = self.lose_two(cluster)
            described = cli(survivor, "quorum", "describe", "--output", "json", "--timeout-ms", "1000", check=False)
            directories = {row["node"]: row["directory"] for row in json.loads(described.stdout)}
            for node in lost:
                os.mkdir(node.data)
                pathlib.Path(node.data, "meta.properties").write_text(
                    f"version=1\ncluster.id={CLUSTER_ID}\nnode.id={node.number}\n"
                    f"directory.id={directories[node.number]}\n"
                )
            self.start_replacements(survivor, lost)
            self.expect_whole(cluster)


class ChangeAnAddress(Runbook):
    def test_static_quorum(self):
        with LocalCluster() as cluster:
            self.fill(cluster)
            *others, moved = cluster.nodes
            moved.stop()
            move(moved, free_port(following=1))
            new_voters = re.sub(r"3@.*", f"3@{controller_address(moved)}", cluster.voters)
            for node in [moved, *others]:
                node.overrides.append(f"controller.quorum.voters={new_voters}")
                if node.process:
                    node.stop()
                node.start()
                wait_until(lambda node=node: is_ready(node))
            cluster.address = ",".join(node.address for node in cluster.nodes)
            self.expect_whole(cluster)

    def test_dynamic_quorum(self):
        with FoundedAlone(AUTO_JOIN) as cluster:
            wait_until(lambda: voters(cluster.nodes[0]) == [1, 2, 3])
            self.fill(cluster)
            moved = cluster.nodes[2]
            moved.stop()
            move(moved, free_port(following=1))
            moved.start()
            cluster.address = ",".join(node.address for node in cluster.nodes)
            wait_until(lambda: controller_address(moved) in [r["address"] for r in ask(cluster, "quorum", "describe")])
            self.expect_whole(cluster)


class AddAController(Runbook):
    def test_a_dry_run_is_refused_like_the_upgrade_while_a_voter_is_missing(self):
        upgrade = ("feature", "upgrade", "kraft.version=1")
        with LocalCluster() as cluster:
            first, second, missing = cluster.nodes
            for node in cluster.nodes:
                node.kill()
            start_together([first, second])
            wait_until(lambda: b"voter 3 has not reported" in cli(first, *upgrade, check=False).stderr)
            refused = cli(first, *upgrade, "--dry-run", check=False)
            self.assertEqual(refused.returncode, 1)
            self.assertIn(b"voter 3 has not reported", refused.stderr)
            missing.start()
            before = ask(first, "feature", "list")
            wait_until(lambda: cli(first, *upgrade, "--dry-run", check=False).returncode == 0)
            self.assertEqual(ask(first, "feature", "list"), before)

    def test_to_a_static_quorum(self):
        with LocalCluster() as cluster:
            self.fill(cluster)
            first = cluster.nodes[0]
            wait_until(lambda: cli(first, "feature", "upgrade", "kraft.version=1", check=False).returncode == 0)
            port = free_port(following=1)
            servers = ",".join(map(controller_address, cluster.nodes))
            added = Node(
                4,
                port,
                f"controller.quorum.bootstrap.servers={servers}",
                f"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{port + 1}",
            )
            cluster.nodes.append(added)
            added.start()
            wait_until(lambda: having(first, "observer") == [4])
            cli(first, "quorum", "add-voter", "4", controller_address(added))
            self.assertEqual(voters(first), [1, 2, 3, 4])
            self.expect_whole(cluster)


class BackUpAndRestore(Runbook):
    def restore_after_deletion(self, cluster):
        start_together(cluster.nodes)
        cli(cluster, "topic", "delete", "t")
        for node in cluster.nodes:
            node.kill()
            shutil.rmtree(node.data)
            shutil.copytree(node.data + ".backup", node.data)
        start_together(cluster.nodes)
        self.expect_whole(cluster)

    def test_copies_of_stopped_nodes(self):
        with LocalCluster() as cluster:
            self.fill(cluster)
            for node in cluster.nodes:
                node.stop()
                shutil.copytree(node.data, node.data + ".backup")
            self.restore_after_deletion(cluster)

    def test_snapshots_of_one_instant(self):
        with LocalCluster() as cluster:
            self.fill(cluster)
            for node in cluster.nodes:
                node.process.kill()
            for node in cluster.nodes:
                node.kill()
                shutil.copytree(node.data, node.data + ".backup")
            self.restore_after_deletion(cluster)


if __name__ == "__main__":
    unittest.main()
