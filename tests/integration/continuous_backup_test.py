# SPDX-License-Identifier: Apache-2.0
"""The backup has every topic up to its last records: plain topics, and the ends of tiered ones."""

import contextlib
import functools
import os
import pathlib
import tempfile
import time
import unittest

from tests.integration.messages import Connection, error_codes
from tests.integration.tiered import (
    CONTINUOUS, LOCAL_START, LOG_END, LOG_START, consume, create, doctor, lose_disks, offset, produce, report_of,
    restore, three_nodes, wait_for_backup,
)
from tests.integration.wire import record, seal
from tests.support.harness import Broker, cli, run, start_together, states, wait_until

TOPICS = {
    "plain": [],
    "tiered": ["remote.storage.enable=true", "retention.ms=-1", "local.retention.ms=86400000"],
    "compacted": ["cleanup.policy=compact"],
}
KEYED = ("--key-separator", ":")
# With this budget, the objects of the backup have at most 512 KiB.
SMALL = "ottla.memory.bytes=67108864"
TRANSACTIONAL = 0x10


def lines(first, end, width=100):
    return [f"{number:0{width}}" for number in range(first, end)]


def produce_keyed(target, topic, values):
    produce(target, topic, (f"{value[-20:]}:{value}" for value in values), *KEYED)


def call(target, api, version, fields):
    """On the node that is the leader or the coordinator."""
    found = []

    def has_succeeded():
        for node in getattr(target, "nodes", [target]):
            with contextlib.closing(Connection(node.port)) as connection:
                response = connection.call(api, version, fields)
            if error_codes(response) <= {0}:
                found.append(response)
                return True
        return False

    wait_until(has_succeeded)
    return found[0]


def committed_offsets(target):
    found = {}
    for group in ("app", "plain", "new"):
        call(target, "FindCoordinator", 1, {"key": group, "key_type": 0})
        for topic in call(target, "OffsetFetch", 7, {"group_id": group, "topics": None})["topics"]:
            found[group] = max(partition["committed_offset"] for partition in topic["partitions"])
    return found


class Transaction:
    def __init__(self, target, name):
        self.call = functools.partial(call, target)
        self.call("FindCoordinator", 1, {"key": name, "key_type": 1})
        found = self.call("InitProducerId", 4, {"transactional_id": name, "transaction_timeout_ms": 900_000})
        self.identity = {"transactional_id": name, **{key: found[key] for key in ("producer_id", "producer_epoch")}}

    def write(self, topic, value, key=None):
        producer = (self.identity["producer_id"], self.identity["producer_epoch"], 0)
        records = seal(1, record(0, value.encode(), key), int(time.time() * 1000), producer, TRANSACTIONAL)
        data = [{"name": topic, "partition_data": [{"index": 0, "records": records}]}]
        name = self.identity["transactional_id"]
        self.call("Produce", 12, {"transactional_id": name, "acks": -1, "timeout_ms": 30_000, "topic_data": data})
        return self

    def commit_offset(self, group, topic, position):
        self.call("FindCoordinator", 1, {"key": group, "key_type": 0})
        topics = [{"name": topic, "partitions": [{"partition_index": 0, "committed_offset": position}]}]
        self.call("TxnOffsetCommit", 5, {**self.identity, "group_id": group, "topics": topics})
        return self

    def end(self, committed):
        self.call("EndTxn", 5, {**self.identity, "committed": committed})


class ContinuousBackup(unittest.TestCase):
    def setUp(self):
        self.store = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.setting = f"ottla.remote.storage={self.store}"

    def broker(self, *settings):
        return self.enterContext(Broker(self.setting, *CONTINUOUS, *settings))

    def restore_all(self, cluster):
        lose_disks(*cluster.nodes)
        outputs = [restore(node, "--force") for node in cluster.nodes]
        start_together(cluster.nodes)
        return outputs

    def has_in_store(self, text):
        while True:
            paths = [pathlib.Path(folder, name) for folder, _, names in os.walk(self.store) for name in names]
            # A file that has vanished may have been renamed, so the search starts again.
            with contextlib.suppress(FileNotFoundError):
                return any(text.encode() in path.read_bytes() for path in paths)

    def objects_of_topics(self):
        packs = (self.store / ".ottla/packs").iterdir()
        return sorted(path for path in packs if path.suffix not in (".shared", ".metadata", ".tmp"))

    def bytes_of_topics(self):
        while True:
            with contextlib.suppress(FileNotFoundError):
                return sum(path.stat().st_size for path in self.objects_of_topics())

    def restored_end(self, node, topic):
        report = report_of(restore(node, "--dry-run", "--rehearse", "--at", "now", check=False))
        return report.get((topic, 0), {"end_offset": 0})["end_offset"]

    def test_every_kind_of_topic_comes_back_after_the_loss_of_all_disks(self):
        cluster = self.enterContext(three_nodes(self.setting, base=CONTINUOUS))
        for topic, settings in TOPICS.items():
            create(cluster, topic, settings)
        for end in (6000, 12_000):
            for topic in TOPICS:
                produce_keyed(cluster, topic, lines(end - 6000, end))
            wait_for_backup(cluster, *TOPICS)
            wait_until(lambda: set(states(cluster).values()) == {"good"})
            for done in self.restore_all(cluster):
                self.assertNotIn(b"warning", done.stderr)
                report = report_of(done)
                self.assertEqual(
                    {(report[topic, 0]["end_offset"], report[topic, 0]["damage"]) for topic in TOPICS}, {(end, None)}
                )
            for topic in TOPICS:
                self.assertTrue(consume(cluster, topic) == lines(0, end), topic)
        self.assertNotIn(b"remote.storage", cli(cluster, "config", "describe", "topic", "plain").stdout)
        self.assertEqual(list(self.store.glob("plain-*")), [])

    def test_of_a_tiered_topic_only_the_end_is_downloaded(self):
        # An object stays while the tail needs any of its records, so the log has to fill several.
        node = self.broker(SMALL, "ottla.backup.retention.ms=0")
        create(node, "t", [*TOPICS["tiered"], "segment.bytes=1048576"])
        values = lines(0, 3500, 1000)
        produce(node, "t", values)
        wait_for_backup(node, "t")
        wait_until(lambda: len(list(self.store.glob("t-*/0/*.rsm-manifest"))) >= 3)
        wait_until(lambda: self.bytes_of_topics() < 3_000_000)
        lose_disks(node)
        restore(node, "--force")
        node.start()
        self.assertTrue(2000 < offset(node, "t", LOCAL_START) < 3500)
        self.assertTrue(consume(node, "t") == values)
        cli(node, "config", "alter", "topic", "t", "--set", "local.retention.ms=1")
        wait_until(lambda: offset(node, "t", LOCAL_START) == 3500)
        self.assertTrue(consume(node, "t") == values)

    def test_an_exactly_once_application_resumes_before_its_missing_output(self):
        cluster = self.enterContext(three_nodes(self.setting, "offsets.topic.num.partitions=1", base=CONTINUOUS))
        create(cluster, "input", [], 3)
        create(cluster, "output", [])
        produce(cluster, "input", "abc", "--partition", "0")
        Transaction(cluster, "app").write("output", "aborted").commit_offset("app", "input", 3).end(False)
        Transaction(cluster, "app").write("output", "A").commit_offset("app", "input", 1).end(True)
        wait_until(lambda: self.rehearsed_offsets() == {"app": 1})
        # It keeps the next output out of the backup.
        Transaction(cluster, "other").write("output", "open")
        Transaction(cluster, "app").write("output", "B").commit_offset("app", "input", 2).end(True)
        Transaction(cluster, "new").write("output", "C").commit_offset("new", "input", 2).end(True)
        consume(cluster, "input", "--group", "plain")
        wait_for_backup(cluster, "input", "__consumer_offsets", may_hold_back=True)
        self.restore_all(cluster)
        self.assertEqual(consume(cluster, "output"), ["A"])
        self.assertEqual(committed_offsets(cluster), {"app": 1, "plain": 0, "new": 0})
        produce(cluster, "output", ["new"])
        wait_for_backup(cluster, "output")
        self.assertEqual(self.rehearsed_offsets("--at", self.time_of_first_point()), {"app": 1, "plain": 0, "new": 0})
        self.restore_all(cluster)
        self.assertEqual(consume(cluster, "output"), ["A", "new"])
        self.assertEqual(committed_offsets(cluster), {"app": 1, "plain": 0, "new": 0})

    def time_of_first_point(self):
        """Of the cluster that has the store now."""
        names = sorted(path.stem.split("-") for path in self.store.glob(".ottla/points/*.point"))
        time_ms = next(int(name[2]) for name in names if name[0] == names[-1][0])
        return time.strftime(f"%Y-%m-%dT%H:%M:%S.{time_ms % 1000:03}Z", time.gmtime(time_ms // 1000))

    def rehearsed_offsets(self, *options):
        with tempfile.TemporaryDirectory() as directory:
            drill = Broker(self.setting, *CONTINUOUS, directory=directory)
            if restore(drill, "--rehearse", *options, check=False).returncode != 0:
                return None
            with drill:
                return committed_offsets(drill)

    def test_health_and_the_restore_name_what_is_left_out(self):
        node = self.broker("ottla.backup.retention.ms=0")
        create(node, "kept", [])
        create(node, "scratch", [])
        create(node, "frozen", ["remote.storage.enable=true", "remote.log.copy.disable=true"])
        for topic in ("kept", "scratch", "frozen"):
            produce(node, topic, [f"<{topic}>"])
        wait_for_backup(node, "kept", "scratch")
        cli(node, "config", "alter", "topic", "scratch", "--set", "ottla.backup.enable=false")
        wait_until(lambda: not self.has_in_store("<scratch>"))
        self.assertFalse(self.has_in_store("<frozen>"))
        self.assertIn("because of ottla.backup.enable=false, it leaves out 1 topic(s): scratch", doctor(node))
        self.assertIn("remote.log.copy.disable=true, it leaves out 1 topic(s): the end of frozen", doctor(node))
        wait_until(lambda: set(states(node).values()) == {"good"})
        warning = b"come back empty, because of ottla.backup.enable=false: scratch"
        wait_until(lambda: warning in restore(node, "--dry-run", check=False).stderr)

        cli(node, "config", "alter", "brokers", "--set", "ottla.backup.continuous=off")
        warning = b"come back empty, because of ottla.backup.continuous=off: kept"
        wait_until(lambda: warning in restore(node, "--dry-run", check=False).stderr)
        self.assertEqual(max(self.store.glob(".ottla/points/*.point")).read_bytes()[:2], b"\0\1")
        cli(node, "config", "alter", "brokers", "--unset", "ottla.backup.continuous")
        wait_for_backup(node, "kept")

    def test_compacted_topics_that_are_turned_off_leave_the_backup(self):
        node = self.broker("ottla.backup.retention.ms=0")
        create(node, "table", TOPICS["compacted"])
        produce(node, "table", ["user:<erased>"], *KEYED)
        wait_for_backup(node, "table")
        cli(node, "config", "alter", "brokers", "--set", "ottla.backup.compacted.enable=false")
        wait_until(lambda: not self.has_in_store("<erased>"))
        self.assertIn("ottla.backup.compacted.enable=false, it leaves out 1 topic(s): table", doctor(node))
        self.assertEqual(self.restored_end(node, "table"), 0)
        cli(node, "config", "alter", "brokers", "--unset", "ottla.backup.compacted.enable")
        wait_until(lambda: self.restored_end(node, "table") == 1)

    def test_a_deleted_topic_leaves_the_store_of_an_idle_broker_while_it_is_in_the_trash(self):
        node = self.broker("ottla.backup.retention.ms=1000")
        create(node, "t", [])
        produce(node, "t", ["<deleted>"])
        wait_for_backup(node, "t")
        cli(node, "topic", "delete", "t")
        wait_until(lambda: not self.has_in_store("<deleted>"))
        cli(node, "topic", "undelete", "t")
        wait_until(lambda: self.restored_end(node, "t") == 1)

    def test_deleted_records_leave_the_store_although_their_packs_stay(self):
        node = self.broker("ottla.backup.retention.ms=0", "log.cleaner.backoff.ms=100", "ottla.backup.continuous=off")
        create(node, "table", ["cleanup.policy=compact", "max.compaction.lag.ms=1000"])
        for topic in ("idle", "trimmed", "purged"):
            create(node, topic, [])
            produce(node, topic, [f"<{topic}>"])
        produce(node, "trimmed", ["second"])
        produce(node, "table", ["user:<erased>"], *KEYED)
        produce_keyed(node, "table", lines(0, 100))
        # So the three plain topics share one pack.
        cli(node, "config", "alter", "brokers", "--set", "ottla.backup.continuous=all")
        wait_for_backup(node, "table", "idle", "trimmed", "purged")
        self.assertTrue(all(self.has_in_store(f"<{text}>") for text in ("erased", "trimmed", "purged")))
        produce(node, "table", ["user:replaced"], *KEYED)
        trimmed = [{"name": "trimmed", "partitions": [{"partition_index": 0, "offset": 1}]}]
        call(node, "DeleteRecords", 2, {"topics": trimmed, "timeout_ms": 30_000})
        cli(node, "topic", "delete", "purged")
        cli(node, "topic", "purge", "purged")

        def is_erased():
            produce(node, "table", ["roll:segment"], *KEYED)
            return not any(self.has_in_store(f"<{text}>") for text in ("erased", "trimmed", "purged"))

        wait_until(is_erased)
        lose_disks(node)
        restore(node, "--force")
        node.start()
        self.assertEqual((consume(node, "idle"), consume(node, "trimmed")), (["<idle>"], ["second"]))
        self.assertEqual(offset(node, "trimmed", LOG_START), 1)
        self.assertLessEqual({"replaced", *lines(0, 100)}, set(consume(node, "table")))

    def test_a_long_log_is_listed_repaired_trimmed_and_downloaded_once(self):
        node = self.broker(SMALL, "ottla.backup.retention.ms=0")
        create(node, "t", [])
        values = lines(0, 15_000, 1000)
        produce(node, "t", values)
        wait_for_backup(node, "t")
        objects = self.objects_of_topics()
        self.assertGreater(len(objects), 9)
        self.assertLess(sum(path.stat().st_size for path in objects), 16_000_000)
        objects[1].unlink()
        wait_until(lambda: not objects[0].exists() and self.restored_end(node, "t") == len(values))
        trimmed = [{"name": "t", "partitions": [{"partition_index": 0, "offset": 3000}]}]
        call(node, "DeleteRecords", 2, {"topics": trimmed, "timeout_ms": 30_000})
        wait_until(lambda: not self.has_in_store(values[500]))
        wait_for_backup(node, "t")
        lose_disks(node)

        restore(node, "--force")
        # An attempt that was interrupted before its last step needs none of the records again.
        pathlib.Path(node.data, "meta.properties").rename(pathlib.Path(node.data, ".ottla-restoring"))
        refused = run(*node.command(), check=False)
        self.assertIn(b"`ottla restore` was interrupted", refused.stdout + refused.stderr)
        self.assertRegex(restore(node).stderr, rb"replicas: (\d+) of \1 partitions\n")
        stored = set(self.objects_of_topics())
        node.start()
        self.assertTrue(consume(node, "t") == values[3000:])
        produce(node, "t", ["new"])
        wait_for_backup(node, "t")
        self.assertLessEqual(len(set(self.objects_of_topics()) - stored), 2, "the log is not uploaded again")

    def test_the_upload_quota_holds_back_only_the_records_that_it_covers(self):
        node = self.broker(SMALL, "remote.log.manager.copy.max.bytes.per.second=1")
        create(node, "plain", ["segment.bytes=1048576"])
        create(node, "table", TOPICS["compacted"])
        produce(node, "plain", lines(0, 5000, 1000))
        produce_keyed(node, "table", lines(0, 2000, 1000))
        wait_for_backup(node, "table")
        self.assertLess(self.restored_end(node, "plain"), 2500)
        # Retention does not wait, and its gap stops no restore.
        cli(node, "config", "alter", "topic", "plain", "--set", "retention.bytes=1")
        wait_until(lambda: offset(node, "plain", LOG_START) > 2500)
        cli(node, "config", "alter", "topic", "plain", "--unset", "retention.bytes")
        produce(node, "plain", ["last"])
        cli(node, "config", "alter", "brokers", "--set", "remote.log.manager.copy.max.bytes.per.second=100000000")
        wait_for_backup(node, "plain")
        kept = consume(node, "plain")
        lose_disks(node)
        self.assertIsNone(report_of(restore(node, "--force"))["plain", 0]["damage"])
        node.start()
        self.assertEqual(offset(node, "plain", LOG_END), 5001)
        self.assertTrue(consume(node, "plain") == kept)


if __name__ == "__main__":
    unittest.main()
