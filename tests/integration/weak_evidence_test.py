# SPDX-License-Identifier: Apache-2.0
"""A wrong clock, a disk that is nearly full and a folder of unknown origin are no reasons to give up records."""

import os
import pathlib
import shutil
import tempfile
import unittest
import urllib.request
from unittest import mock

from tests.integration.disk_full_test import small_disk
from tests.integration.fake_clock import with_clock
from tests.integration.restore_guards_test import refusal_of_start
from tests.integration.tiered import (
    FAST, FIRST_NOT_UPLOADED, consume, create, offset, points, produce, restore, three_nodes, wait_until_remote,
)
from tests.integration.trash_test import LINES, delete, folders, trash, warnings
from tests.support.harness import OTTLA, Broker, LocalCluster, ask, cli, run, states, wait_until

TWO_DAYS = 2 * 86_400
FOLDER = "__cluster_metadata-0"


class Clocks(unittest.TestCase):
    def make_active(self, cluster, wanted):
        def is_active(node):
            with urllib.request.urlopen(f"http://{node.host}:{node.admin}/metrics", timeout=5) as page:
                return b"\nottla_active_controller 1" in page.read()

        def has_moved():
            for node in cluster.nodes:
                if node is not wanted and is_active(node):
                    node.restart("stop")
            return is_active(wanted)

        wait_until(has_moved)

    def test_one_wrong_clock_expires_neither_the_trash_nor_a_restore_point(self):
        store = self.enterContext(tempfile.TemporaryDirectory())
        cluster = three_nodes(f"ottla.remote.storage={store}")
        wrong, right, _ = cluster.nodes
        clock = with_clock(self, wrong)
        self.enterContext(cluster)
        for topic in ("orders", "later", "marker"):
            create(cluster, topic, [])
        produce(cluster, "orders", LINES)
        delete(cluster)
        self.make_active(cluster, wrong)
        wait_until(lambda: restore(right, "--list", check=False).returncode == 0 and points(right))
        oldest = points(right)[0]["time"]

        clock.set(TWO_DAYS)
        wait_until(lambda: "s ahead of the others" in warnings(cluster, check=False))
        self.assertRegex(warnings(cluster, check=False), r"the clock of node 1 is 172\d\d\d s ahead")
        self.assertEqual(states(cluster)["nodes"], "weak")
        delete(cluster, "marker")
        count = len(points(right))
        wait_until(lambda: len(points(right)) >= count + 3 or points(right)[0]["time"] != oldest)
        self.assertEqual(points(right)[0]["time"], oldest)
        self.assertLess(points(right)[-1]["time"], oldest + 3_600_000)
        self.assertIn(("orders", True), trash(cluster, "topic", "complete"))

        clock.set(-TWO_DAYS)
        wait_until(lambda: "s behind the others" in warnings(cluster, check=False))
        delete(cluster, "later")
        clock.set(0)
        wait_until(lambda: "clock" not in warnings(cluster, check=False))
        wrong.restart("stop")
        for topic in ("later", "orders"):
            cli(cluster, "topic", "undelete", topic)
        self.assertTrue(consume(cluster, "orders") == LINES)
        cli(cluster, "config", "alter", "brokers", "--set", "ottla.trash.retention.ms=1")
        wait_until(lambda: not trash(cluster, "topic"))

    def test_a_sole_controller_goes_by_the_clock_of_its_broker(self):
        cluster = LocalCluster(1)
        controller = cluster.nodes[0]
        controller.overrides += ["default.replication.factor=1", "min.insync.replicas=1"]
        clock = with_clock(self, controller)
        self.enterContext(cluster)
        cluster.join()
        create(cluster, "orders", [])
        delete(cluster)
        controller.stop()
        clock.set(TWO_DAYS)
        controller.start()
        wait_until(lambda: "node 1: the clock of node 1" in warnings(cluster, check=False))
        cli(cluster, "topic", "undelete", "orders")


class DiskPressure(unittest.TestCase):
    def test_the_trash_keeps_small_logs_and_the_remote_part_of_large_ones(self):
        self.enterContext(mock.patch("tests.integration.disk_full_test.SIZE", 1 << 30))
        store = self.enterContext(tempfile.TemporaryDirectory())
        settings = (f"ottla.remote.storage={store}", *FAST, "ottla.shards=1", "ottla.disk.reserve.bytes=1048576")
        node = self.enterContext(Broker(*settings, directory=self.enterContext(small_disk())))
        tiered = ["remote.storage.enable=true", "segment.bytes=1048576"]
        create(node, "small", tiered)
        produce(node, "small", LINES[:100])
        uploaded = {}
        for topic, local in (("whole", []), ("cut", ["local.retention.bytes=2000000"])):
            create(node, topic, [*tiered, *local])
            produce(node, topic, LINES)
            node.restart("stop")
            produce(node, topic, LINES)
            wait_until(lambda topic=topic: offset(node, topic, FIRST_NOT_UPLOADED) > 3950)
            uploaded[topic] = offset(node, topic, FIRST_NOT_UPLOADED)
        for topic in ("small", "whole", "cut"):
            delete(node, topic)
        space = shutil.disk_usage(node.data)
        other = pathlib.Path(node.directory, "other")
        with other.open("wb") as file:
            os.posix_fallocate(file.fileno(), 0, space.free - space.total * 9 // 100)
        wait_until(lambda: [row for row in trash(node, "bytes") if row[0] > 200_000] == [])
        wait_until(lambda: len(trash(node, "topic")) == 3 and len(folders(node)) == 3, 10)
        node.restart("kill")
        self.assertEqual(sorted(trash(node, "topic", "complete")), [("cut", False), ("small", True), ("whole", False)])
        cli(node, "topic", "undelete", "small")
        self.assertTrue(consume(node, "small") == LINES[:100])
        for topic, end in uploaded.items():
            self.assertEqual(cli(node, "topic", "undelete", topic, check=False).returncode, 1)
            cli(node, "topic", "undelete", topic, "--accept-loss")
            produce(node, topic, ["new"])
            node.restart("kill")
            found = consume(node, topic)
            self.assertGreater(len(found), end)
            self.assertTrue(found == [*(LINES * 2)[: len(found) - 1], "new"], topic)


def recover(node, *options):
    return run(OTTLA, "quorum", "recover", *node.command()[2:], *options, check=False)


class Recovery(unittest.TestCase):
    def stopped_with_topic(self, topic):
        cluster = LocalCluster(1)
        node = cluster.nodes[0]
        node.overrides += ["cluster.id=", "default.replication.factor=1", "min.insync.replicas=1"]
        self.enterContext(cluster)
        create(node, topic, [])
        produce(node, topic, LINES)
        node.stop()
        return node

    def test_a_folder_without_its_meta_properties_is_still_told_apart(self):
        node, other = self.stopped_with_topic("orders"), self.stopped_with_topic("foreign")
        own, foreign = pathlib.Path(node.directory, "own"), pathlib.Path(node.directory, "foreign")
        shutil.move(pathlib.Path(node.data, FOLDER), own)
        shutil.copytree(pathlib.Path(other.data, FOLDER), foreign)
        for why in ("belongs to cluster", "seems to belong to another cluster"):
            done = recover(node, "--use", str(foreign), "--accept-loss", "--execute")
            self.assertEqual((done.returncode, why in done.stderr.decode()), (1, True), done.stderr)
            # Older versions do not write this file.
            for folder in (own, foreign):
                (folder / ".ottla-cluster-id").unlink(missing_ok=True)
        empty = ("--override", f"log.dirs={node.directory}/empty", "--override", "cluster.id=any")
        self.assertIn(b"may belong to another cluster", recover(node, "--from", str(foreign), *empty).stderr)
        done = recover(node, "--from", str(own), "--execute")
        self.assertEqual((done.returncode, b"warning" in done.stderr), (0, False), done.stderr)
        node.start()
        self.assertTrue(consume(node, "orders") == LINES)

    def test_a_single_node_without_its_metadata_keeps_its_logs(self):
        for stop in ("stop", "kill"):
            node = self.enterContext(Broker())
            create(node, "orders", [])
            produce(node, "orders", LINES)
            getattr(node, stop)()
            shutil.rmtree(pathlib.Path(node.data, FOLDER))
            self.assertIn("ottla quorum recover", refusal_of_start(node))
            refused = recover(node, "--execute")
            self.assertEqual((refused.returncode, b"--accept-loss" in refused.stderr), (1, True), refused.stderr)
            for _ in range(2):
                done = recover(node, "--accept-loss", "--execute")
                self.assertEqual(done.returncode, 0, done.stderr)
            node.start()
            wait_until(lambda node=node: trash(node, "topic", "state") == [("orders", "unexplained")])
            cli(node, "topic", "undelete", "orders")
            # A producer id that was used before would make these duplicates.
            produce(node, "orders", LINES)
            node.restart("kill")
            self.assertTrue(consume(node, "orders") == LINES * 2)
            self.assertEqual([row["topic"] for row in ask(node, "topic", "list")], ["orders"])

    def test_and_its_remote_records(self):
        store = self.enterContext(tempfile.TemporaryDirectory())
        node = self.enterContext(Broker(f"ottla.remote.storage={store}", *FAST))
        create(node, "orders")
        produce(node, "orders", LINES)
        wait_until_remote(node, "orders")
        node.stop()
        shutil.rmtree(pathlib.Path(node.data, FOLDER))
        self.assertEqual(recover(node, "--accept-loss", "--execute").returncode, 0)
        node.start()
        wait_until(lambda: "ottla topic undelete __remote_log_metadata" in warnings(node, check=False))
        cli(node, "topic", "undelete", "orders", "--config", "local.retention.ms=1")
        cli(node, "topic", "undelete", "__remote_log_metadata")
        produce(node, "orders", LINES)
        wait_until_remote(node, "orders")
        self.assertTrue(consume(node, "orders") == LINES * 2)


if __name__ == "__main__":
    unittest.main()
