# SPDX-License-Identifier: Apache-2.0
"""Mirrors and the last release without them, whose leaders would let producers write to a copy."""

import pathlib
import time
import unittest

from tests.integration.mirrors import create, do, failure, records, rows, wait_for
from tests.suites.upgrade import old_release
from tests.support.harness import Broker, LocalCluster, Node, cli, free_port, wait_until


def as_old(node):
    command = node.command
    node.command = lambda: [old_release.program("0.3.0"), *command()[1:]]
    return node


def wakeups(node):
    statuses = [path.read_text() for path in pathlib.Path(f"/proc/{node.process.pid}/task").glob("*/status")]
    return sum(int(status.split("\nvoluntary_ctxt_switches:")[1].split()[0]) for status in statuses)


def logs(node):
    return sorted(path.name for path in pathlib.Path(node.data).glob("[!.]*-0"))


class OldRelease(unittest.TestCase):
    def setUp(self):
        self.source = self.enterContext(Broker())
        do(self.source, "topic create t")
        do(self.source, "produce t", "a\n")

    def test_an_old_broker_and_a_mirror_exclude_each_other(self):
        cluster = self.enterContext(LocalCluster())
        settings = f"controller.quorum.voters={cluster.voters}", "process.roles=broker"
        old = self.enterContext(as_old(Node(4, free_port(), *settings)))
        line = f"mirror create m --source {self.source.address}"
        self.assertIn("without mirrors", failure(old, line))
        wait_until(lambda: b"node 4 runs" in cli(cluster.nodes[0], *line.split(), "--dry-run", check=False).stderr)
        old.stop()
        self.assertIn("node 4 runs", failure(cluster, line))
        self.assertEqual(rows(cluster, "mirror list"), [])
        do(cluster.nodes[0], "broker unregister 4")
        create(cluster.nodes[0], self.source)
        wait_for(cluster, "t", log_end=1)

        old.lines.clear()
        old.spawn()
        old.wait_for_log("UNSUPPORTED_VERSION")
        wait_until(lambda: any("delete mirror m first" in line for node in cluster.nodes for line in node.lines))
        self.assertEqual(len(rows(cluster, "broker list")), 3)
        do(cluster, "mirror failover m --all-topics --execute")
        do(cluster, "mirror delete m")
        old.start()
        self.assertEqual(records(old, "t", "%v"), ["a"])

    def test_a_cluster_without_mirrors_pays_nothing(self):
        old = self.enterContext(as_old(Broker()))
        never, formerly, mirroring = nodes = [self.enterContext(Broker()) for _ in range(3)]
        for node in (old, never):
            do(node, "topic create t")
            do(node, "produce t", "a\n")
        for node in (formerly, mirroring):
            do(node, f"mirror create m --source {self.source.address}")
            wait_for(node, "t", log_end=1)
        do(formerly, "mirror failover m --all-topics --execute")
        do(formerly, "mirror delete m")
        time.sleep(10)
        before = [wakeups(node) for node in nodes]
        time.sleep(20)
        rates = {node: (wakeups(node) - count) / 20 for node, count in zip(nodes, before, strict=True)}
        print("wakeups per second:", *rates.values())
        # The watchers of disks and faults cause about 20. Even the loop that sets a mirror's gauges adds two.
        self.assertLess(rates[never], 25)
        self.assertLess(rates[formerly], rates[never] + 2)
        self.assertGreater(rates[mirroring], rates[never] + 2)
        for node in (never, formerly):
            self.assertEqual(logs(node), logs(old))
