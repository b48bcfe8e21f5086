# SPDX-License-Identifier: Apache-2.0
"""How long a cluster with 1,000 partitions is without some of their leaders when a node dies: OTTLA_KILLS=100 for figures
that mean something."""
import os
import time
import unittest

from tests.integration.wire import Wire
from tests.suites.cluster import failover
from tests.suites.cluster.nodes import Cluster
from tests.suites.cluster.writer import Writer

PARTITIONS = 1_000
WRITERS = 3
KILLS = int(os.environ.get("OTTLA_KILLS", 6))
# On a machine of two busy cores that runs all three nodes. The goal is half of it, for the slowest of a hundred kills.
LIMIT_SECONDS = 2


def at(share, values):
    return sorted(values)[min(len(values) - 1, int(share * len(values)))]


class Failover(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster()
        self.cluster.__enter__()
        self.addCleanup(self.cluster.__exit__, None)
        self.cluster.ask(lambda wire: wire.create_topic("many", PARTITIONS, replicas=3))
        self.cluster.wait_in_sync("many")

    def wait_until_led_without(self, node):
        """Every partition, as one of the others tells clients."""
        began = time.monotonic()
        others = [other for other in self.cluster.nodes if other is not node]
        while time.monotonic() - began < 30:
            found = self.cluster.ask(lambda wire: wire.partitions("many"), others) or {}
            if len(found) == PARTITIONS and all(leader not in (-1, node.number) for leader, *_ in found.values()):
                return time.monotonic() - began
            time.sleep(0.01)
        raise AssertionError(f"node {node.number} leads half a minute after its death")

    def test_a_node_dies(self):
        moves, silences = [], {"the active controller": [], "another node": []}
        for number in range(KILLS):
            controller = self.cluster.active_controller()
            node = controller if number % 2 == 0 else self.cluster.nodes[controller.number % 3]
            led = [index for index, found in self.cluster.ask(lambda wire: wire.partitions("many")).items()
                   if found[0] == node.number]
            writers = [Writer(self.cluster, "many", index) for index in led[:WRITERS]]
            for writer in writers:
                writer.start()
            time.sleep(0.5)
            began = time.monotonic()
            node.kill()
            moves.append(self.wait_until_led_without(node))
            time.sleep(1)
            for writer in writers:
                writer.finish()
            silences["the active controller" if node is controller else "another node"].append(
                max(writer.longest_silence(began, time.monotonic()) for writer in writers))
            node.start()
            self.cluster.wait_in_sync("many")
            # So that there is something to lose next time.
            self.cluster.ask(Wire.elect_preferred_leaders)
        for who, values in silences.items():
            print(f"         {who} killed {len(values)} times: longest silence of a writer p50 {at(.5, values) * 1000:.0f}, "
                  f"p99 {at(.99, values) * 1000:.0f} ms", flush=True)
        print(f"         all partitions were led again after {at(.5, moves) * 1000:.0f} ms (p50), "
              f"{at(.99, moves) * 1000:.0f} ms (p99)", flush=True)
        self.assertLess(max(max(values) for values in silences.values()), LIMIT_SECONDS)


class RollingRestart(unittest.TestCase):
    def test_a_default_producer_sees_no_error_and_no_long_stall(self):
        self.assertLess(max(failover.stalls("stop", 3, PARTITIONS)), LIMIT_SECONDS)
