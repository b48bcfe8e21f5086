# SPDX-License-Identifier: Apache-2.0
"""The disk of a real node turns slow: its replica stands by, and health, the metrics and the console name it."""

import contextlib
import subprocess
import time
import unittest

from tests.integration.agreement_test import create_on, series
from tests.integration.console_client import Console, Node
from tests.integration.wire import Wire, batch
from tests.support.harness import LocalCluster, ask, cli, is_ready, wait_until

THREADS = "ottla.io.uring.enable=false"
SYNCS = "pwritev2,fdatasync"


@contextlib.contextmanager
def slow_syncs(node):
    command = ["strace", "-f", "-p", str(node.process.pid), "-o", "/dev/null", "-e", f"trace={SYNCS}"]
    with subprocess.Popen([*command, "-e", f"inject={SYNCS}:delay_enter=400ms"], stderr=subprocess.PIPE) as tracer:
        try:
            if b"attached" not in tracer.stderr.readline():
                raise unittest.SkipTest("this process may not trace others")
            yield
        finally:
            tracer.terminate()


def write(node):
    with contextlib.closing(Wire(node.port)) as wire:
        return wire.produce("t", batch([b"x"], timestamp=int(time.time() * 1000)))[0] == 0


def disk_events(node):
    history = Console(node.admin).call("History", {"spanMs": 3_600_000})
    return [event["text"] for event in history["events"] if event["kind"] == "disk"]


class SlowDisk(unittest.TestCase):
    def assert_is_named(self, node, number):
        self.assertEqual(series([node], "ottla_log_directory_slow"), [(f'directory="{node.data}"', 1)])
        health = cli(node, "cluster", "health", check=False)
        self.assertIn(f"node {number}: the disk of {node.data} is slow".encode(), health.stdout + health.stderr)

    def test_a_single_node_names_its_slow_disk_until_it_has_recovered(self):
        with Node(THREADS) as node:
            cli(node, "topic", "create", "t", "--partitions", "1")
            for _ in range(15):
                wait_until(lambda: write(node))
                cli(node, "topic", "list")
            wait_until(lambda: write(node) and series([node], "ottla_log_directory_slow"))
            with slow_syncs(node):
                wait_until(lambda: write(node) and disk_events(node))
                self.assert_is_named(node, 1)
                self.assertTrue(is_ready(node))
            wait_until(lambda: write(node) and len(disk_events(node)) == 2)
            self.assertEqual(
                disk_events(node),
                [f"The disk of {node.data} on broker 1 {what}" for what in ("turned slow", "recovered")],
            )

    def test_a_slow_leader_stands_by_and_returns_before_another_node_stops(self):
        cluster = LocalCluster()
        slow, second, third = cluster.nodes
        slow.overrides.append(THREADS)

        def state():
            partition = ask(second, "topic", "describe", "t")[0]
            write(cluster.nodes[partition["leader"] - 1])
            return partition["leader"], sorted(partition["isr_ids"])

        with cluster:
            create_on(second, "t", [1, 2, 3], min_isr=2)
            wait_until(lambda: write(slow))
            for _ in range(30):
                state()
            wait_until(lambda: state() == (1, [1, 2, 3]) and series([slow], "ottla_log_directory_slow"))
            with slow_syncs(slow):
                wait_until(lambda: state() == (2, [2, 3]))
                self.assert_is_named(slow, 1)
                for enable, isr in (("false", [1, 2, 3]), ("true", [2, 3])):
                    cli(second, "config", "alter", "brokers", "--set", f"ottla.slow.disk.handover.enable={enable}")
                    wait_until(lambda isr=isr: state()[1] == isr)
                wait_until(lambda: state() and is_ready(slow))
                third.stop()
                self.assertEqual(state()[1], [1, 2])


if __name__ == "__main__":
    unittest.main()
