# SPDX-License-Identifier: Apache-2.0
"""Three nodes lose any one of them, and nobody loses a record."""
import contextlib
import os
import random
import subprocess
import tempfile
import time
import unittest

from tests.integration import load
from tests.suites.cluster.nodes import Cluster
from tests.suites.cluster.writer import Writer

PARTITIONS = 3
SETTLE_SECONDS = 2


class Loss(unittest.TestCase):
    """Writers with acks=all and a stock librdkafka write all the time; behind each story all that was acknowledged is
    there once and in order."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.cluster.__enter__()
        cls.addClassCleanup(cls.cluster.__exit__, None)

    def setUp(self):
        self.chance = random.Random(load.SEED)
        self.topic = self.id().rsplit(".", 1)[-1]
        self.cluster.ask(lambda wire: wire.create_topic(self.topic, PARTITIONS, replicas=3))
        self.cluster.wait_in_sync(self.topic)
        self.writers = [Writer(self.cluster, self.topic, partition) for partition in range(PARTITIONS)]
        for writer in self.writers:
            writer.start()
        time.sleep(SETTLE_SECONDS)

    def tearDown(self):
        for writer in self.writers:
            writer.finish()
        written = sum(writer.check() for writer in self.writers)
        print(f"         {written} records are there, once and in order", flush=True)

    def watch(self, what, began):
        """Prints how long a writer was kept waiting since `began`, at most."""
        now = time.monotonic()
        silence = max(writer.longest_silence(began, now) for writer in self.writers)
        print(f"         {what}: longest silence {silence * 1000:.0f} ms", flush=True)

    def kill(self, node, what):
        began = time.monotonic()
        node.kill()
        time.sleep(SETTLE_SECONDS + self.chance.random())
        node.start()
        self.cluster.wait_in_sync(self.topic)
        self.watch(what, began)

    def test_kill_each_node_and_the_active_controller(self):
        for node in self.cluster.nodes:
            self.kill(node, f"node {node.number} killed")
        controller = self.cluster.active_controller()
        self.kill(controller, f"node {controller.number} killed, the active controller")

    def test_stop_each_node_cleanly(self):
        for node in self.cluster.nodes:
            began = time.monotonic()
            node.stop()
            node.start()
            self.cluster.wait_in_sync(self.topic)
            self.watch(f"node {node.number} restarted", began)

    def test_pause_a_leader(self):
        node = self.cluster.leader_of(self.topic, 0)
        began = time.monotonic()
        node.pause()
        time.sleep(12)
        node.resume()
        self.cluster.wait_in_sync(self.topic)
        self.watch(f"node {node.number} paused for 12 s", began)

    def test_cut_links_between_nodes(self):
        nodes = self.cluster.nodes
        lost = self.cluster.leader_of(self.topic, 0)
        others = [node for node in nodes if node is not lost]
        stories = {
            "cut off from the others": [(lost, node) for node in others] + [(node, lost) for node in others],
            "hears the others and is not heard": [(lost, node) for node in others],
            "is heard and hears nobody": [(node, lost) for node in others],
        }
        for what, links in stories.items():
            began = time.monotonic()
            for one, other in links:
                one.stop_talking_to(other)
            time.sleep(12)
            for one, other in links:
                one.talk_to(other)
            self.cluster.wait_in_sync(self.topic)
            self.watch(f"node {lost.number} {what} for 12 s", began)

    def test_librdkafka_does_not_notice(self):
        """kcat writes lines while every node is killed once; each is there, once and in order."""
        lines = 4_000
        # librdkafka counts a broker as down until it needs that broker again. Without -E, kcat ends once all have been.
        words = ["kcat", "-P", "-E", "-b", self.cluster.bootstrap, "-t", self.topic, "-p", "0",
                 "-X", "enable.idempotence=true", "-X", "acks=all", "-X", "linger.ms=5"]
        for writer in self.writers:
            writer.finish()
        self.writers = []
        with tempfile.TemporaryFile() as told:
            producer = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=told, stderr=subprocess.STDOUT)
            began = time.monotonic()
            # If kcat ends early, its output says why.
            with contextlib.suppress(BrokenPipeError), producer.stdin:
                for number in range(lines):
                    producer.stdin.write(b"line %d\n" % number)
                    producer.stdin.flush()
                    time.sleep(0.002)
                    if number % 1200 == 600:
                        node = self.cluster.nodes[number // 1200 % 3]
                        node.restart("kill")
            code = producer.wait(60)
            told.seek(0)
            self.assertEqual(code, 0, told.read().decode(errors="replace"))
        print(f"         kcat wrote for {time.monotonic() - began:.1f} s", flush=True)
        self.cluster.wait_in_sync(self.topic)
        read = subprocess.run(["kcat", "-C", "-b", self.cluster.bootstrap, "-t", self.topic, "-p", "0", "-e", "-q",
                               "-o", "beginning"], capture_output=True, timeout=60, check=True, env=os.environ)
        found = [line for line in read.stdout.decode().splitlines() if line.startswith("line ")]
        self.assertEqual(found, [f"line {number}" for number in range(lines)])
