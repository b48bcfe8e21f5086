# SPDX-License-Identifier: Apache-2.0
"""Alerts in Kafka's metric names, over the recording rules and the scrapes of real nodes."""
import pathlib
import re
import unittest

from alert_runbooks_test import Node, create_on, write
from harness import cli
from local_cluster import LocalCluster, is_ready, wait_until
from recording import RULES, Recording, total

NAMES = RULES.with_name("kafka-names.yaml")
ALERTS = pathlib.Path(__file__).with_name("kafka_alerts.yaml")


class RecordingRules(unittest.TestCase):
    def test_the_chart_has_the_same_rules(self):
        chart = RULES.parents[2] / "packaging/helm/ottla/files" / NAMES.name
        self.assertEqual(chart.read_bytes(), NAMES.read_bytes())

    def test_every_rule_records_something(self):
        with LocalCluster() as cluster, Node("ottla.metrics.partition.topics=*") as single:
            first = cluster.nodes[0]
            create_on(first, "t", [1, 2, 3], 2)
            wait_until(lambda: write(first, "t") == 0)
            cli(single, "produce", "t", stdin=b"x\n")
            self.assertNotEqual(write(first, "missing", partition=9), 0)
            recording = Recording(*cluster.nodes, single, rule_files=[NAMES])
            recording.repeat(lambda: write(first, "t"), minutes=3)
            recording.expect_series(*set(re.findall("record: (.*)", NAMES.read_text(encoding="utf-8"))))
            recording.verify()

    def test_alerts_fire_while_nodes_are_down(self):
        cluster = self.enterContext(LocalCluster())
        first, second, third = cluster.nodes
        wait_until(lambda: all(map(is_ready, cluster.nodes)))
        create_on(first, "everywhere", [1, 2, 3], 3)
        create_on(first, "moves", [3, 1, 2], 2)
        create_on(first, "stays", [1, 2, 3], 2)
        create_on(first, "single", [3], 1)
        wait_until(lambda: write(first, "everywhere") == 0 and sum(
            total(node, "ottla_leaders") for node in cluster.nodes) == 4)
        recording = Recording(*cluster.nodes, rule_files=[NAMES, ALERTS])
        recording.record(3)
        everything = set(re.findall("alert: (.*)", ALERTS.read_text(encoding="utf-8")))
        # A partition with one replica is always at its min ISR, and so is `everywhere`.
        recording.expect_quiet(*everything - {"TwoAtMinIsr"})
        recording.expect("TwoAtMinIsr")

        third.kill()
        wait_until(lambda: all(total(node, "ottla_cluster_offline_partitions") == 1 and is_ready(node)
                               for node in (first, second)) and total(first, "ottla_under_min_isr") == 1)
        self.assertNotEqual(write(first, "everywhere"), 0)
        recording.record(2)
        of_two = {"NoSingleController", "BrokerNotRunning"}
        recording.expect(*everything - of_two - {"LogDirectoryOffline"})
        recording.expect_quiet(*of_two)

        second.kill()
        wait_until(lambda: total(first, "ottla_controller_known") == 0 and not is_ready(first))
        recording.record(2)
        recording.expect(*of_two)
        recording.verify()
