# SPDX-License-Identifier: Apache-2.0
"""The trash, and logs that the metadata does not explain, with the commands of docs/RECOVERY.md."""

import contextlib
import os
import pathlib
import shutil
import subprocess
import tempfile
import time
import unittest
from unittest import mock

from tests.integration.disk_full_test import small_disk
from tests.integration.messages import Connection
from tests.integration.restore_test import flip_a_bit
from tests.integration.tiered import (
    FAST, consume, create, lose_disks, orphans, produce, restore, wait_for_backup, wait_until_remote,
)
from tests.integration.wire import Wire, batch, record, seal
from tests.support.harness import OTTLA, Broker, LocalCluster, ask, cli, start_together, states, wait_until

MANUAL = pathlib.Path(__file__).parents[2] / "docs" / "RECOVERY.md"
LINES = [f"{number:01000}" for number in range(2500)]


def manual(target, line, topic_id=None):
    assert f"ottla {line}" in MANUAL.read_text(), line
    return ask(target, *(topic_id if word == "ID" else word for word in line.split()))


def trash(target, *columns):
    return [tuple(row[column] for column in columns) for row in manual(target, "topic trash")]


def folders(node):
    return [name for name in os.listdir(node.data) if name.endswith(("-delete", "-stray"))]


def records(target, topic="orders"):
    return sorted(consume(target, topic, "--format", "%p %o %s\\n"))


def fill(target, partitions=3):
    create(target, "orders", ["retention.ms=987654321"], partitions)
    produce(target, "orders", (f"{number}:{line}" for number, line in enumerate(LINES)), "--key-separator", ":")
    return records(target)


def delete(target, topic="orders"):
    cli(target, "topic", "delete", topic)


def warnings(target, check=True):
    done = cli(target, "cluster", "health", check=check)
    return (done.stdout + done.stderr).decode()


class Case(unittest.TestCase):
    def refused(self, target, line, why):
        done = cli(target, *line.split(), check=False)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn(why, done.stderr.decode())

    def expect(self, target, wanted, topic="orders"):
        found = records(target, topic)
        self.assertTrue(found == wanted, f"{len(found)} records instead of {len(wanted)}")


class OneNode(Case):
    def test_a_topic_comes_back_with_its_settings_through_stops_and_kills(self):
        node = self.enterContext(Broker())
        wanted = fill(node)
        for how in ("kill", "stop"):
            delete(node)
            node.restart(how)
            self.assertEqual(ask(node, "topic", "list"), [])
            self.assertEqual(trash(node, "topic", "state", "complete"), [("orders", "deleted", True)])
            manual(node, "topic undelete orders")
            self.refused(node, "topic undelete orders", "not in the trash")
            node.restart(how)
            self.expect(node, wanted)
        self.assertEqual(ask(node, "topic", "describe", "orders")[0]["settings"], {"retention.ms": "987654321"})
        described = cli(node, "config", "describe", "broker", "1", "--all").stdout.decode()
        self.assertRegex(described, "ottla.trash.retention.ms +86400000 ")
        self.assertEqual(folders(node), [])

    def test_one_of_several_deletions_comes_back_under_another_name(self):
        node = self.enterContext(Broker())
        wanted = fill(node)
        for _ in range(2):
            delete(node)
            create(node, "orders", [])
            produce(node, "orders", ["new"])
        (first,), _ = trash(node, "id")
        self.refused(node, "topic undelete orders", f"--id {first}")
        self.refused(node, f"topic undelete orders --id {first}", "--as")
        manual(node, "topic undelete orders --id ID --as orders-old", first)
        self.refused(node, f"topic purge orders-old --id {first}", "not in the trash")
        manual(node, "topic purge orders")
        self.assertEqual((folders(node), trash(node)), ([], []))
        self.expect(node, wanted, "orders-old")
        self.assertEqual(consume(node, "orders"), ["new"])

    def test_topics_expire_and_a_retention_of_zero_keeps_none(self):
        for retention in (1500, 0):
            node = self.enterContext(Broker(f"ottla.trash.retention.ms={retention}"))
            fill(node)
            delete(node)
            wait_until(lambda node=node: not any(name.startswith("orders") for name in os.listdir(node.data)))
            self.refused(node, "topic undelete orders", "not in the trash")

    def test_open_transactions_are_aborted(self):
        node = self.enterContext(Broker("transaction.state.log.num.partitions=1"))
        connection = self.enterContext(contextlib.closing(Connection(node.port)))
        create(node, "orders", [])
        ends = []
        for name in ("ends-meanwhile", "still-runs"):
            connection.succeed("FindCoordinator", 1, {"key": name, "key_type": 1})
            own = {"transactional_id": name}
            producer = connection.succeed("InitProducerId", 4, own | {"transaction_timeout_ms": 900_000})["producer_id"]
            data = [{"index": 0, "records": seal(1, record(0, b"open"), 0, (producer, 0, 0), 0x10)}]
            topics = [{"name": "orders", "partition_data": data}]
            connection.succeed("Produce", 12, own | {"acks": -1, "timeout_ms": 30_000, "topic_data": topics})
            ends.append(own | {"producer_id": producer})
        produce(node, "orders", ["plain"])
        delete(node)
        connection.succeed("EndTxn", 5, ends[0] | {"committed": False})
        manual(node, "topic undelete orders")
        self.assertNotEqual(connection.call("EndTxn", 5, ends[1] | {"committed": True})["error_code"], 0)
        self.assertEqual(consume(node, "orders", "--isolation-level", "read_committed"), ["plain"])

    def test_undelete_and_purge_need_alter_on_the_cluster_and_are_audited(self):
        audit = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "audit")
        authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
        node = self.enterContext(Broker(authorizer, "allow.everyone.if.no.acl.found=true", f"ottla.audit.file={audit}"))
        create(node, "orders", [])
        delete(node)
        manual(node, "topic undelete orders")
        delete(node)
        cli(node, *"acl allow User:ANONYMOUS describe,create,delete cluster".split())
        for verb in ("undelete", "purge"):
            self.refused(node, f"topic {verb} orders", "the ACLs do not allow this")
        node.stop()
        self.assertRegex(audit.read_text(), '"allowed".*"ALTER".*"undelete orders .* as orders"')
        self.assertRegex(audit.read_text(), '"denied".*"ALTER".*"purge orders')

    def on_small_disk(self):
        """The trash gives way at 640 MiB used, and writes fail at 896. The journal grows with the flusher's delay,
        so both the first limit and the gap leave room for well over its 128 MiB of entries."""
        self.enterContext(mock.patch("tests.integration.disk_full_test.SIZE", 1 << 30))
        return self.enterContext(Broker("ottla.shards=1", directory=self.enterContext(small_disk())))

    def test_the_oldest_topic_gives_way_before_a_write_fails(self):
        node = self.on_small_disk()
        wire = self.enterContext(contextlib.closing(Wire(node.port)))
        large = batch([b"x" * 200_000], timestamp=int(time.time() * 1000))

        def write(topic):
            self.assertEqual(wire.produce(topic, large)[0], 0)

        for topic in ("older", "newer"):
            create(node, topic, [])
            for _ in range(400):
                write(topic)
            delete(node, topic)
        self.assertEqual(trash(node, "complete", "bytes"), [(True, 400 * len(large))] * 2)
        create(node, "live", [])
        while trash(node, "complete") == [(True,), (True,)]:
            for _ in range(30):
                write("live")
        self.assertEqual(trash(node, "topic", "complete"), [("newer", True), ("older", False)])
        self.assertNotIn("full", warnings(node))
        self.refused(node, "topic undelete older", "--accept-loss")
        for _ in range(900):
            write("live")
        wait_until(lambda: not folders(node))

    def test_the_trash_gives_way_before_the_balancer_relieves_a_disk(self):
        cluster = LocalCluster(1)
        node = cluster.nodes[0]
        with mock.patch("tests.integration.disk_full_test.SIZE", 512 << 20):
            node.data = f"{self.enterContext(small_disk())}/data"
        node.overrides += [f"log.dirs={node.data}", "default.replication.factor=1", "ottla.shards=1"]
        self.enterContext(cluster)
        fill(node)
        delete(node)
        cluster.join()
        self.assertEqual(trash(node, "complete"), [(True,)])
        space = shutil.disk_usage(node.data)
        limit = f"ottla.balancer.disk.max.percent={100 * space.used // space.total + 4}"
        cli(node, "config", "alter", "brokers", "--set", "ottla.balancer.mode=full", "--set", limit)
        wait_until(lambda: not folders(node))

    def test_a_start_on_a_full_disk_takes_space_from_the_trash(self):
        node = self.on_small_disk()
        create(node, "orders", [])
        produce(node, "orders", LINES * 90)
        delete(node)
        self.assertEqual(trash(node, "complete"), [(True,)])
        node.stop()
        with open(os.path.join(node.directory, "other"), "wb", buffering=0) as file, contextlib.suppress(OSError):
            while True:
                file.write(b"x" * 65536)
        node.start()
        self.assertEqual(len(fill(node)), len(LINES))


class ThreeNodes(Case):
    def setUp(self):
        self.cluster = self.enterContext(LocalCluster())

    def wait_until_healthy(self):
        wait_until(lambda: set(states(self.cluster).values()) == {"good"})

    def test_an_interrupted_undelete_is_repeated(self):
        wanted = fill(self.cluster, 30)
        for left in (30, 29, 0):
            delete(self.cluster)
            wait_until(lambda: all(len(folders(node)) == 30 for node in self.cluster.nodes))
            words = [OTTLA, "topic", "undelete", "orders", "--bootstrap-server", self.cluster.address]
            with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as command:
                while len(folders(self.cluster.nodes[0])) > left and command.poll() is None:
                    pass
                for process in (command, *self.cluster.nodes):
                    process.kill()
            start_together(self.cluster.nodes)
            self.wait_until_healthy()
            if trash(self.cluster):
                manual(self.cluster, "topic undelete orders")
            self.expect(self.cluster, wanted)

    def test_a_broker_that_was_down_follows_a_rename_and_a_purge(self):
        wanted = fill(self.cluster)
        create(self.cluster, "other", [])
        first, _, away = self.cluster.nodes
        away.stop()
        cli(first, "topic", "delete", "orders", "other")
        cli(first, "topic", "undelete", "orders", "--as", "renamed")
        self.refused(first, "topic purge other", "the purge is recorded")
        away.start()
        self.wait_until_healthy()
        wait_until(lambda: not any(name.startswith(("orders", "other")) for name in os.listdir(away.data)))
        cli(first, "topic", "elect-leaders")
        self.expect(away, wanted, "renamed")

    def test_an_undelete_says_when_it_has_too_few_brokers_for_the_old_replicas(self):
        wanted = fill(self.cluster)
        first, _, gone = self.cluster.nodes
        delete(first)
        self.assertNotIn(b"fewer replicas", cli(first, "topic", "undelete", "orders").stderr)
        delete(first)
        gone.stop()
        cli(first, "broker", "unregister", "3")
        self.assertIn(b"3 of 3 partition(s) have fewer replicas", cli(first, "topic", "undelete", "orders").stderr)
        self.expect(first, wanted)

    def test_a_copy_that_was_corrupted_in_the_trash_is_repaired(self):
        wanted = fill(self.cluster, 1)
        leader = self.cluster.nodes[ask(self.cluster, "topic", "describe", "orders")[0]["leader"] - 1]
        delete(self.cluster)
        wait_until(lambda: trash(leader, "brokers") == [([1, 2, 3],)])
        flip_a_bit(pathlib.Path(leader.data, *folders(leader), f"{0:020}.log"))
        manual(self.cluster, "topic undelete orders")
        leader.wait_for_log("repair:")
        self.expect(self.cluster, wanted)

    def test_without_a_complete_replica_the_loss_must_be_accepted(self):
        wanted = fill(self.cluster, 1)
        *complete, behind = self.cluster.nodes
        behind.stop()
        produce(complete[0], "orders", ["lost"])
        delete(complete[0])
        behind.start()
        wait_until(lambda: trash(behind, "brokers") == [([1, 2, 3],)])
        for node in complete:
            shutil.rmtree(os.path.join(node.data, *folders(node)))
        self.refused(behind, "topic undelete orders", "--accept-loss")
        self.assertFalse(manual(behind, "topic undelete orders --accept-loss")[0]["complete"])
        self.wait_until_healthy()
        self.expect(behind, wanted)


class OldMetadata(Case):
    """The node gets back an earlier copy of its metadata log."""

    def setUp(self):
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.store, self.metadata = self.scratch / "store", self.scratch / "metadata"
        self.store.mkdir()
        self.node = self.enterContext(
            Broker(f"metadata.log.dir={self.metadata}", f"ottla.remote.storage={self.store}", *FAST)
        )
        wait_until(lambda: ask(self.node, "topic", "list"))

    def save(self):
        self.node.stop()
        shutil.copytree(self.metadata, self.scratch / "saved")
        self.node.start()

    def roll_back(self):
        self.node.kill()
        shutil.rmtree(self.metadata)
        shutil.copytree(self.scratch / "saved", self.metadata)
        self.node.start()

    def test_unknown_logs_stay_until_they_are_adopted_or_purged(self):
        self.save()
        wanted = fill(self.node)
        create(self.node, "events")
        produce(self.node, "events", LINES)
        wait_until_remote(self.node, "events")
        wait_for_backup(self.node, "events")
        create(self.node, "last", [])
        produce(self.node, "last", ["only in the journal"])
        self.node.overrides.append("ottla.trash.retention.ms=0")
        self.roll_back()
        self.node.wait_for_log("the metadata does not explain the log orders-0")
        create(self.node, "orders", [])
        self.node.restart("kill")
        self.assertEqual(trash(self.node, "state", "complete"), [("unexplained", True)] * 3)
        wait_until(lambda: "that point is held" in warnings(self.node, check=False))
        self.assertIn("5 log(s) were set aside", warnings(self.node, check=False))
        wait_until(lambda: "does not explain the remote segments of topic events" in "".join(self.node.lines))
        manual(self.node, "topic undelete orders --as orders-found")
        self.expect(self.node, wanted, "orders-found")
        self.refused(self.node, "topic undelete events --config remote.storage.enable=false", "delete.on.disable=true")
        for topic, lines in (("events", LINES), ("last", ["only in the journal"])):
            cli(self.node, "topic", "undelete", topic)
            self.assertTrue(consume(self.node, topic) == lines, topic)
        self.assertNotIn("set aside", warnings(self.node, check=False))
        self.roll_back()
        for (topic,) in trash(self.node, "topic"):
            cli(self.node, "topic", "purge", topic)
        self.assertEqual(folders(self.node), [])
        wait_until(lambda: not objects(self.store, "events-"))

    def test_an_unknown_partition_of_a_known_topic_becomes_another_topic(self):
        create(self.node, "orders", [])
        self.save()
        cli(self.node, "topic", "alter", "orders", "--partitions", "2")
        produce(self.node, "orders", ["kept"], "--partition", "1")
        self.roll_back()
        cli(self.node, "topic", "alter", "orders", "--partitions", "2")
        cli(self.node, "topic", "undelete", "orders", "--as", "found", "--accept-loss")
        self.node.restart("kill")
        self.expect(self.node, ["1 0 kept"], "found")

    def test_a_deletion_that_the_metadata_has_lost_is_undone(self):
        wanted = fill(self.node)
        self.save()
        delete(self.node)
        self.assertEqual(trash(self.node, "complete"), [(True,)])
        self.roll_back()
        self.expect(self.node, wanted)


def objects(store, part):
    return {os.path.join(folder, name) for folder, _, names in os.walk(store) for name in names if part in folder}


class Tiered(Case):
    def test_remote_records_survive_a_rename_and_a_restore_and_go_with_the_purge(self):
        store = self.enterContext(tempfile.TemporaryDirectory())
        node = self.enterContext(Broker(f"ottla.remote.storage={store}", *FAST))
        create(node, "events")
        produce(node, "events", LINES)
        wait_until_remote(node, "events")
        wait_for_backup(node, "events")
        delete(node, "events")
        ((topic_id,),) = trash(node, "id")
        wait_until(lambda: b'"events"' not in restore(node, "--dry-run").stdout)
        self.assertEqual(orphans(node, "--older-than", "now", "--unknown-topics"), {})
        self.assertTrue(objects(store, topic_id))
        node.restart("kill")
        self.assertEqual(trash(node, "has_remote"), [(True,)])
        self.refused(node, "topic undelete events --config remote.storage.enable=false", "delete.on.disable=true")
        cli(node, "topic", "undelete", "events", "--as", "orders")
        produce(node, "orders", LINES)
        wait_for_backup(node, "orders")
        self.assertTrue(consume(node, "orders") == LINES * 2)
        lose_disks(node)
        restore(node)
        node.start()
        self.assertTrue(consume(node, "orders") == LINES * 2)
        wait_for_backup(node, "orders")
        delete(node)
        manual(node, "topic purge orders")
        node.restart("kill")
        wait_until(lambda: not objects(store, topic_id))

    def test_a_purge_deletes_segments_that_a_restore_has_forgotten(self):
        store = self.enterContext(tempfile.TemporaryDirectory())
        node = self.enterContext(Broker(f"ottla.remote.storage={store}", *FAST))
        for topic in ("events", "kept"):
            create(node, topic)
            produce(node, topic, LINES)
            wait_until_remote(node, topic)
            # A second copy of the same offsets, which the metadata does not list.
            first = min(objects(store, f"/{topic}-")).rpartition(".")[0]
            for suffix in (".log", ".indexes", ".rsm-manifest"):
                shutil.copy(first + suffix, first[:-22] + "A" * 22 + suffix)
        kept = objects(store, "/kept-")
        delete(node, "events")
        cli(node, "topic", "purge", "events")
        wait_until(lambda: not objects(store, "/events-"))
        self.assertLessEqual({path for path in kept if not path.endswith(".tmp")}, objects(store, "/kept-"))


if __name__ == "__main__":
    unittest.main()
