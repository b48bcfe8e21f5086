# SPDX-License-Identifier: Apache-2.0
"""Real share consumers through kills and a rolling restart. Run it with share/run, which builds one of them."""

import unittest

from tests.integration.wire import Wire
from tests.suites.cluster import chaos
from tests.suites.cluster.leader_changes import LeaderChanges
from tests.suites.cluster.mixed_test import under_node_1
from tests.suites.cluster.nodes import COUNT, Cluster, Node
from tests.suites.cluster.share_workload import ShareWorkload

CLIENTS = ("java", "librdkafka", "franz-go")


class SmallNode(Node):
    def settings(self):
        # A killed consumer's partitions are assigned to the others after its session timeout.
        sessions = {f"group.share.{bound}session.timeout.ms": 8000 for bound in ("", "min.")}
        heartbeats = {f"group.share.{bound}heartbeat.interval.ms": 1000 for bound in ("", "min.")}
        pruning = {"ottla.share.state.prune.interval.ms": 2000}
        return super().settings() | chaos.FEW_PARTITIONS | sessions | heartbeats | pruning


class RollingRestart(unittest.TestCase):
    def test_a_shutdown_fails_no_acknowledgement(self):
        with Cluster([SmallNode] * COUNT) as cluster, ShareWorkload(cluster, CLIENTS) as workload:
            workload.make_progress()
            changes = LeaderChanges(workload)
            for node in cluster.nodes:
                changes.stop(node)
                changes.start(node)
            workload.finish()
            changes.finish()


class Kills(unittest.TestCase):
    def work_through_kills(self, kinds):
        with Cluster(kinds) as cluster, ShareWorkload(cluster, CLIENTS) as workload:
            workload.make_progress()
            for node in cluster.nodes:
                node.kill()
                if cluster.others(node):
                    workload.make_progress()
                node.start()
                for topic in (workload.topic, "__share_group_state"):
                    cluster.wait_in_sync(topic)
                cluster.ask(Wire.elect_preferred_leaders)
                workload.make_progress()
            for group in workload.groups:
                group.kill()
                group.start()
            workload.make_progress()
            for step in (Node.kill, Node.spawn):
                for node in cluster.nodes:
                    step(node)
            workload.make_progress()
            workload.finish()
            for node in cluster.nodes:
                node.stop()

    def test_one_node(self):
        self.work_through_kills([under_node_1(SmallNode)])

    def test_three_nodes(self):
        self.work_through_kills([SmallNode] * COUNT)
