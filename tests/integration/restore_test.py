# SPDX-License-Identifier: Apache-2.0
"""The backup in a folder store, `ottla restore` and `ottla storage orphans`. tests/suites/tiering uses S3."""

import os
import pathlib
import tempfile
import unittest

from tests.integration.tiered import (
    FAST, LOG_START, TIERED, consume, create, doctor, lose_disks, offset, orphans, produce, report_of, restore,
    three_nodes, wait_for_backup, wait_until_remote,
)
from tests.support.harness import OTTLA, START_LIMIT_SECONDS, Broker, LocalCluster, ask, cli, run, states, wait_until

COMPACTED = ["cleanup.policy=compact"]
KEYED = ("--key-separator", ":")
LINES = [f"{number:01000}" for number in range(2500)]


class DynamicQuorum(LocalCluster):
    def quorum_settings(self, _number, ports):
        return [f"controller.quorum.bootstrap.servers=127.0.0.1:{ports[0] + 1}"]


def flip_a_bit(path):
    content = bytearray(path.read_bytes())
    content[len(content) // 2] ^= 1
    path.write_bytes(content)


class Restore(unittest.TestCase):
    def setUp(self):
        self.store = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.setting = f"ottla.remote.storage={self.store}"

    def broker(self, *settings):
        return self.enterContext(Broker(self.setting, *FAST, *settings))

    def fill(self, target):
        create(target, "events")
        create(target, "table", COMPACTED)
        produce(target, "events", LINES)
        produce(target, "table", (f"{number}:{line}" for number, line in enumerate(LINES)), *KEYED)
        wait_for_backup(target, "events", "table")

    def assert_filled(self, target):
        for topic in ("events", "table"):
            self.assertTrue(consume(target, topic) == LINES, topic)

    def assert_refused(self, node, text, *options):
        done = restore(node, *options, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn(text, done.stderr.decode())

    def objects(self):
        # Unlike rglob, os.walk allows the broker to remove a folder meanwhile.
        paths = (pathlib.Path(folder, name) for folder, _, names in os.walk(self.store) for name in names)
        return {str(path.relative_to(self.store)) for path in paths}

    def test_one_node_comes_back_twice_with_its_settings_users_and_positions(self):
        node = self.broker(
            "ottla.backup.key=right",
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users=User:ANONYMOUS",
        )
        cli(node, "user", "set", "alice", stdin=b"secret\n")
        cli(node, "acl", "allow", "bob", "read", "topic:events")
        cli(node, "quota", "set", "producer_byte_rate=1000", "--user", "bob")
        cli(node, "config", "alter", "group", "queue", "--set", "share.auto.offset.reset=earliest")
        produce(node, "plain", ["lost"] * 5)
        self.fill(node)
        share = ("consume", "plain", "--share", "--group", "queue", "--max-messages")
        cli(node, *share, "5")
        consume(node, "plain", "--group", "g")
        consume(node, "events", "--group", "g", "--max-messages", "2490")
        wait_for_backup(node, "__consumer_offsets", "__share_group_state")

        def settings():
            rows = ask(node, "config", "describe", "topic", "events", "--all")
            values = [(row["setting"], row["value"]) for row in rows]
            return [values, *(ask(node, kind, "list") for kind in ("user", "acl", "quota"))]

        before = settings()
        self.assertFalse(any(b"alice" in path.read_bytes() for path in self.store.glob(".ottla/packs/*")))

        lose_disks(node)
        self.assert_refused(node, "is not the key", "--override", "ottla.backup.key=wrong")
        report = report_of(restore(node))
        self.assertEqual(
            [(report[topic, 0]["source"], report[topic, 0]["end_offset"]) for topic in ("events", "table", "plain")],
            [("segments", 2500), ("copy", 2500), ("none", 0)],
        )
        self.assert_refused(node, "already formatted")
        restore(node, "--ignore-formatted")
        self.assertIn(
            b"RemoteLogSegmentMetadataRecord",
            run(OTTLA, "inspect", *map(str, pathlib.Path(node.data).glob("__remote*/*.log"))).stdout,
        )
        node.lines.clear()
        node.start()
        self.assert_filled(node)
        self.assertEqual(settings(), before)
        self.assertEqual(consume(node, "events", "--group", "g"), LINES[2490:])
        produce(node, "plain", "abcdefg")
        self.assertEqual(consume(node, "plain", "--group", "g"), list("abcdefg"))
        self.assertEqual(cli(node, *share, "1").stdout, b"a\n")
        self.assertEqual([line for line in node.lines if "corrupt" in line or "unclean" in line], [])

        produce(node, "events", ["new"])
        create(node, "later")
        wait_for_backup(node, "events", "later", "__consumer_offsets")
        lose_disks(node)
        node.overrides += ["node.id=7", f"log.dirs={node.data}/a,{node.data}/b", f"metadata.log.dir={node.data}/m"]
        restore(node)
        node.start()
        node.restart("kill")
        self.assertEqual(consume(node, "events", "--group", "g"), ["new"])
        self.assertTrue(consume(node, "table") == LINES)

    def test_the_store_stays_unchanged_until_the_last_node_is_restored(self):
        cluster = self.enterContext(three_nodes(self.setting))
        self.fill(cluster)
        lose_disks(*cluster.nodes)
        first, second, late = cluster.nodes
        report = restore(first).stdout
        self.assert_refused(second, "another node was restored with other", "--brokers", "1,2")
        restore(second)
        frozen = self.objects()
        ready, _ = first.spawn()
        second.start()
        self.assertTrue(ready.wait(START_LIMIT_SECONDS))
        self.assert_filled(first)
        produce(first, "events", ["new"])
        wait_until(lambda: "run `ottla restore` on broker 3" in doctor(first))
        self.assertEqual(self.objects(), frozen)
        self.assertEqual(restore(late).stdout, report)
        late.start()
        wait_for_backup(cluster, "events")
        wait_until(lambda: set(states(cluster).values()) == {"good"})
        first.kill()
        self.assertTrue(consume(late, "events") == [*LINES, "new"])

    def test_one_node_comes_back_as_a_dynamic_quorum(self):
        node = self.broker("node.id=2")
        self.fill(node)
        node.kill()
        cluster = three_nodes(self.setting, kind=DynamicQuorum)
        for new in cluster.nodes:
            restore(new, "--brokers", "1,2,3")
        self.assert_filled(self.enterContext(cluster))

    def test_neither_a_restore_nor_an_empty_cluster_takes_the_store_by_accident(self):
        node = self.broker("cluster.id=same")
        self.fill(node)
        self.assert_refused(node, "seems to be running", "--override", f"log.dirs={node.directory}/other")
        lose_disks(node)
        before = self.objects()
        node.start()
        create(node, "events")
        produce(node, "events", ["other"])
        wait_until(lambda: "belongs to another cluster" in doctor(node))
        lose_disks(node)
        self.assertEqual(self.objects(), before)

    def test_an_empty_mount_point_is_not_taken_for_a_new_store(self):
        # It must outlast the broker, which writes to it.
        empty = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        node = self.broker()
        self.fill(node)
        self.assertIn("no failure of its store", doctor(node))
        wait_until_remote(node, "events")
        (empty / "NOT_MOUNTED").touch()
        node.overrides.append(f"ottla.remote.storage={empty}")
        node.restart("stop")
        wait_until(lambda: "Check that it is mounted" in doctor(node))
        unread = cli(node, "consume", "events", "--from-beginning", "--idle-ms=1", "--timeout-ms=2000", check=False)
        self.assertEqual((unread.returncode, b"events-0 has more records" in unread.stderr), (1, True))
        findings = cli(node, "doctor", check=False)
        self.assertEqual((findings.returncode, findings.stdout.count(b"Check that it is mounted")), (1, 1))
        self.assertEqual(list(empty.iterdir()), [empty / "NOT_MOUNTED"])
        (empty / "ottla-store").touch()
        wait_until((empty / ".ottla").exists)

    def test_config_check_names_a_folder_that_cannot_be_the_store(self):
        file = self.store / "server.properties"
        for folder, code, text in (
            ("./logs/t", 1, "must be outside"),
            (file.name, 0, "not a folder"),
            ("", 0, "valid"),
        ):
            file.write_text(f"log.dirs={self.store}/logs/\nottla.remote.storage={self.store}/{folder}\n")
            done = run(OTTLA, "config", "check", str(file), check=False)
            self.assertEqual(done.returncode, code, folder)
            self.assertIn(text, done.stderr.decode())

    def test_damage_stops_a_restore_until_its_loss_is_accepted(self):
        node = self.broker()
        self.fill(node)
        lose_disks(node)
        flip_a_bit(max(self.store.glob(".ottla/packs/*"), key=lambda path: path.stat().st_size))
        self.assert_refused(node, "checksum mismatch", "--dry-run")
        self.assert_refused(node, "checksum mismatch")
        with self.assertRaisesRegex(AssertionError, "`ottla restore` was interrupted"):
            node.start()
        oldest, following, *_ = sorted(self.store.glob("events-*/0/*.log"))
        oldest.unlink()
        self.assert_refused(node, oldest.name)
        report = report_of(restore(node, "--accept-loss", "--force"))
        self.assertTrue(report["table", 0]["damage"])
        self.assertIn(f"offsets 0 to {int(following.name[:20]) - 1} are given up", report["events", 0]["damage"])
        node.start()
        self.assertTrue(consume(node, "events") == LINES[int(following.name[:20]) :])
        self.assertLess(set(consume(node, "table")), set(LINES))

    def test_the_backup_follows_compaction_retention_and_deletion(self):
        node = self.broker("log.cleaner.backoff.ms=100", "ottla.backup.retention.ms=0")
        create(
            node, "table", [*COMPACTED, "segment.ms=1", "min.compaction.lag.ms=3600000", "min.cleanable.dirty.ratio=0"]
        )
        produce(node, "table", (f"key:{line}" for line in LINES), *KEYED)
        produce(node, "table", ["last:one"], *KEYED)
        for topic in ("expiring", "deleted"):
            create(node, topic, TIERED)
            produce(node, topic, LINES)
        wait_for_backup(node, "table", "expiring", "deleted")
        cli(node, "config", "alter", "topic", "table", "--set", "min.compaction.lag.ms=0")
        cli(node, "config", "alter", "topic", "expiring", "--set", "retention.ms=1")
        cli(node, "topic", "delete", "deleted")
        cli(node, "topic", "purge", "deleted")
        wait_until(lambda: run("find", self.store, "-size", "+20k", "-o", "-name", "*.log", check=False).stdout == b"")
        lose_disks(node)
        self.assertNotIn(("deleted", 0), report_of(restore(node)))
        node.start()
        self.assertEqual(consume(node, "table")[-2:], [LINES[-1], "one"])
        self.assertEqual((offset(node, "table", LOG_START), offset(node, "expiring", LOG_START)), (0, 2500))

    def test_only_orphans_are_deleted(self):
        node = self.broker()
        self.fill(node)
        wait_until_remote(node, "events")
        live = min(key for key in self.objects() if key.endswith(".log"))
        orphan, leftover = f"{live[:-26]}{'A' * 22}.log", f"{live}.{'0' * 16}.tmp"
        foreign = f"other-{'A' * 22}/0/{'0' * 20}-{'A' * 22}.log"
        for key in (orphan, leftover, foreign, "notes.txt", f"cluster2/{orphan}"):
            (self.store / key).parent.mkdir(parents=True, exist_ok=True)
            (self.store / key).write_text("x")
        self.assertEqual(orphans(node)[orphan], "kept: see --older-than")
        self.assertEqual(orphans(node, "--older-than", "now", "--dry-run")[orphan], "would delete")
        self.assertEqual(
            orphans(node, "--older-than", "now"),
            {orphan: "deleted", leftover: "deleted", foreign: "kept: see --unknown-topics"},
        )
        self.assertEqual(orphans(node, "--older-than", "now", "--unknown-topics"), {foreign: "deleted"})
        self.assert_filled(node)


if __name__ == "__main__":
    unittest.main()
