# SPDX-License-Identifier: Apache-2.0
"""One chaos run, and proof that its less obvious faults reach the node."""
import contextlib
import random
import sys
import unittest

from tests.integration import load
from tests.integration.wire import batch
from tests.suites.cluster import chaos, faults
from tests.suites.cluster.nodes import COUNT, Cluster
from tests.support.harness import run, wait_until

CONNECT = """import socket, sys, time
began = time.monotonic()
socket.create_connection(tuple(sys.argv[1:]), 20)
print(time.monotonic() - began)"""


class Chaos(unittest.TestCase):
    def test_no_anomaly_in_90_seconds(self):
        self.assertEqual(len(chaos.anomalies_of(load.SEED)), 0)


class Faults(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster((faults.FaultyNode,) * COUNT))
        self.cluster.create_topic("probe", 1, {"message.timestamp.type": "LogAppendTime"}, replicas=1)
        self.node = self.cluster.leader_of("probe", 0)
        self.wire = self.enterContext(contextlib.closing(self.node.wire(30)))
        self.victim = self.node, self.cluster.others(self.node), random.Random(1)

    def append_time(self):
        error, offset = self.wire.produce("probe", batch([b"now"]))
        return None if error else load.HEADER.unpack_from(self.wire.fetch("probe", 0, offset)[2])[8] / 1000

    def test_delayed_packets_arrive_late(self):
        other = self.cluster.others(self.node)[0]
        with faults.delay(*self.victim) as seconds:
            took = run("ip", "netns", "exec", self.node.space, sys.executable, "-c", CONNECT, other.host, str(other.port))
        self.assertGreaterEqual(float(took.stdout), seconds)

    def test_a_stepped_clock_stamps_the_records(self):
        before = wait_until(self.append_time, what="a record is taken")
        self.node.clock.set(3000)
        wait_until(lambda: (self.append_time() or 0) > before + 3000, what="the node's clock is ahead")

    def test_a_full_disk_refuses_records(self):
        wait_until(self.append_time, what="a record is taken")
        with faults.fill_disk(*self.victim):
            wait_until(lambda: self.wire.produce("probe", batch([b"more"]))[0] == load.KAFKA_STORAGE_ERROR,
                       what="a refusal")
