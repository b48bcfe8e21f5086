# SPDX-License-Identifier: Apache-2.0
"""Topics whose names differ only in case, on a file system that ignores it: exFAT, through FUSE."""

import contextlib
import os
import pathlib
import shutil
import tempfile
import unittest

from tests.integration import mirrors
from tests.integration.messages import Connection, error_codes
from tests.integration.slow_readers_test import mounted
from tests.integration.tiered import FAST, consume, create, produce, restore, wait_for_backup
from tests.support.harness import Broker, LocalCluster, ask, cli, wait_until

INVALID_TOPIC = 17
COLLISION = "Topic 'Orders' collides with existing topic 'orders': their names differ only in case"


def fill(target, *topics):
    for topic in topics:
        cli(target, "topic", "create", topic, "--replication-factor", "1")
        produce(target, topic, [topic])


def topics_of(target):
    return sorted(row["topic"] for row in ask(target, "topic", "list") if not row["topic"].startswith("__"))


class NameCase(unittest.TestCase):
    def setUp(self):
        self.disk = self.enterContext(mounted(2 << 30, ["mkfs.exfat"], ["mount.exfat-fuse"]))

    def broker(self, *settings, directory=None):
        return self.enterContext(Broker("ottla.shards=2", *settings, directory=directory))

    def call(self, node, api, version, fields):
        with contextlib.closing(Connection(node.port)) as connection:
            return connection.call(api, version, fields)

    def expect_refusal(self, target, *words):
        done = cli(target, *words, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("differ only in case", (done.stdout + done.stderr).decode())

    def expect_intact(self, node, *topics):
        for how in ("kill", "stop", None):
            for topic in topics:
                self.assertEqual(consume(node, topic), [topic])
            if how:
                node.restart(how)

    def move_without_the_second_folder(self, broker):
        moved = pathlib.Path(self.disk, "data")
        shutil.copytree(broker.data, moved, ignore=shutil.ignore_patterns("Orders-0"), copy_function=shutil.copyfile)
        broker.data = str(moved)
        broker.start()
        broker.wait_for_log("Orders-0 is offline on this broker")

    def test_both_names_work_where_case_counts(self):
        broker = self.broker()
        fill(broker, "orders", "Orders")
        self.expect_intact(broker, "orders", "Orders")

    def test_the_second_name_is_not_created(self):
        broker = self.broker(directory=self.disk)
        fill(broker, "orders")
        self.assertIn(COLLISION, mirrors.failure(broker, "topic create Orders"))
        request = {"topics": [{"name": "ORDERS"}], "allow_auto_topic_creation": True}
        self.assertEqual(self.call(broker, "Metadata", 8, request)["topics"][0]["error_code"], INVALID_TOPIC)
        both = [{"name": name, "num_partitions": 1, "replication_factor": 1} for name in ("new", "NEW")]
        response = self.call(broker, "CreateTopics", 4, {"topics": both, "timeout_ms": 30000})
        self.assertEqual([topic["error_code"] for topic in response["topics"]], [0, INVALID_TOPIC])
        self.expect_intact(broker, "orders")
        self.assertEqual(topics_of(broker), ["new", "orders"])

    def test_a_deleted_topic_frees_its_name_and_comes_back_under_another(self):
        broker = self.broker(directory=self.disk)
        with contextlib.closing(Connection(broker.port)) as connection:
            for deleted, created in (("ORDERS", "Orders"), ("Orders", "orders")):
                if deleted == "ORDERS":
                    connection.create_topic(deleted, 8)
                produce(broker, deleted, [deleted])
                # It reads all partitions. A log that is deleted before it exists would have no copy in the trash.
                self.assertEqual(consume(broker, deleted), [deleted])
                connection.delete_topic(deleted)
                connection.create_topic(created, 8)
        produce(broker, "orders", ["orders"])
        self.expect_refusal(broker, "topic", "undelete", "Orders")
        self.expect_intact(broker, "orders")
        cli(broker, "topic", "undelete", "Orders", "--as", "old")
        self.assertEqual(consume(broker, "old"), ["Orders"])

    def test_a_mirror_copies_only_one_of_them(self):
        source, target = self.broker(), self.broker(directory=self.disk)
        fill(source, "Orders", "other")
        fill(target, "orders")
        mirrors.create(target, source)
        wait_until(lambda: "other" in topics_of(target))
        wait_until(lambda: "differ only in case" in mirrors.do(target, "mirror describe m --findings"))
        self.expect_intact(target, "orders")

    def test_only_one_of_them_moves_to_such_a_disk(self):
        broker = self.broker()
        fill(broker, "orders", "Orders")
        broker.overrides.append(f"log.dirs={broker.data},{self.disk}/data")
        broker.restart("stop")
        both = [{"name": name, "partitions": [0]} for name in ("orders", "Orders")]
        for _ in range(2):
            response = self.call(
                broker, "AlterReplicaLogDirs", 1, {"dirs": [{"path": f"{self.disk}/data", "topics": both}]}
            )
            self.assertEqual(error_codes(response), {0, INVALID_TOPIC})
            broker.wait_for_log("has moved to")
        cli(broker, "topic", "alter", "orders", "--partitions", "2")
        self.expect_refusal(broker, "topic", "alter", "Orders", "--partitions", "2")
        self.expect_intact(broker, "orders", "Orders")

    def test_only_one_of_them_is_reassigned_to_such_a_broker(self):
        cluster = self.enterContext(LocalCluster(1))
        fill(cluster, "orders", "Orders")
        joined = cluster.join(f"log.dirs={self.disk}/data")
        cli(cluster, "topic", "reassign", "orders", "--brokers", "2", "--execute")
        self.expect_refusal(cluster, "topic", "reassign", "Orders", "--brokers", "2", "--execute")
        elsewhere = {"name": "ORDERS", "num_partitions": -1, "replication_factor": -1}
        elsewhere["assignments"] = [{"partition_index": 0, "broker_ids": [1]}]
        response = self.call(joined, "CreateTopics", 4, {"topics": [elsewhere], "timeout_ms": 30000})
        self.assertEqual(error_codes(response), {0})
        self.expect_intact(joined, "orders", "Orders")

    def test_a_broker_gives_no_folder_to_the_second_one_that_its_metadata_has(self):
        broker = self.broker()
        fill(broker, "orders", "Orders")
        broker.stop()
        self.move_without_the_second_folder(broker)
        self.expect_intact(broker, "orders")
        cli(broker, "topic", "delete", "Orders")
        self.expect_intact(broker, "orders")

    def test_a_crashed_node_starts_although_its_journals_have_both_in_one_folder(self):
        broker = self.broker()
        fill(broker, "orders", "Orders")
        wait_until(pathlib.Path(broker.data, "orders-0").exists)
        broker.kill()
        self.move_without_the_second_folder(broker)
        self.expect_intact(broker, "orders")
        # The second one has kept its records, and gets the folder once that is free.
        cli(broker, "topic", "delete", "orders")
        # FUSE remembers for a second that this spelling led to the other topic's folder.
        wait_until(lambda: not pathlib.Path(broker.data, "Orders-0").exists())
        broker.restart("stop")
        self.expect_intact(broker, "Orders")

    def test_a_restore_of_both_is_refused(self):
        store = self.enterContext(tempfile.TemporaryDirectory())
        broker = self.broker(f"ottla.remote.storage={store}", *FAST)
        for topic in ("orders", "Orders"):
            create(broker, topic)
            produce(broker, topic, [f"{number:01000}" for number in range(2500)])
        wait_for_backup(broker, "orders", "Orders")
        broker.kill()
        broker.data = f"{self.disk}/data"
        done = restore(broker, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("differ only in case", done.stderr.decode())
        self.assertEqual([name for name in os.listdir(broker.data) if "rders" in name], [])


if __name__ == "__main__":
    unittest.main()
