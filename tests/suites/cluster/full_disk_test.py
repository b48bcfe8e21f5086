# SPDX-License-Identifier: Apache-2.0
"""One disk of three is full and stays so: writers with acks=all go on without that node, which rejoins when it has space."""
import contextlib
import time
import unittest

from tests.integration import load
from tests.suites.cluster import faults
from tests.suites.cluster.nodes import COUNT, Cluster
from tests.suites.cluster.writer import Writer
from tests.support.harness import is_ready, wait_until

TOPIC = "full"
ADMIN_PORT = 9644
# Far less than replica.lag.time.max.ms, after which any silent follower leaves the ISR.
LIMIT_SECONDS = 5


class Node(faults.FaultyNode):
    admin = ADMIN_PORT

    def settings(self):
        return super().settings() | {"admin.listener": f"{self.host}:{self.admin}"}


def abandon(writer):
    """After a failure it must not write into the next test's cluster."""
    with contextlib.suppress(load.Problem):
        writer.finish(limit=0)


class FullDisk(unittest.TestCase):
    def write(self, writers, count):
        goals = {writer: len(writer.offsets) + count for writer in writers}
        wait_until(lambda: all(len(writer.offsets) >= goal for writer, goal in goals.items()),
                   25, what="records are taken")

    def fill(self, choose, led):
        """`led`: the writers use the partition that the node leads, or else the two that it follows."""
        with Cluster((Node,) * COUNT) as cluster:
            cluster.create_topic(TOPIC, COUNT)
            node = choose(cluster)
            writers = [Writer(cluster, TOPIC, partition) for partition in range(COUNT)
                       if (cluster.leader_of(TOPIC, partition) is node) == led]
            self.assertTrue(writers)
            for writer in writers:
                writer.start()
                self.addCleanup(abandon, writer)
            self.write(writers, 10)
            wait_until(lambda: is_ready(node), what="it is ready")

            began = time.monotonic()
            with faults.full_disk(node, left=1 << 20):
                self.write(writers, 1000)
                self.assertFalse(is_ready(node))
                self.assertTrue(all(map(is_ready, cluster.others(node))))
            cluster.wait_in_sync(TOPIC)
            wait_until(lambda: is_ready(node), what="it is ready again")
            self.write(writers, 10)

            for writer in writers:
                writer.finish()
                writer.check()
            silence = max(writer.longest_silence(began, time.monotonic()) for writer in writers)
            print(f"         longest silence {silence * 1000:.0f} ms", flush=True)
            self.assertLess(silence, LIMIT_SECONDS)

    def test_of_a_leader_that_is_the_active_controller(self):
        self.fill(Cluster.active_controller, led=True)

    def test_of_a_follower(self):
        self.fill(lambda cluster: cluster.others(cluster.active_controller())[0], led=False)
