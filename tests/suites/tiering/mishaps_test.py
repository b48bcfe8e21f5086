# SPDX-License-Identifier: Apache-2.0
"""What must not destroy the backup, and what health must not overlook."""

import base64
import contextlib
import pathlib
import re
import shutil
import time

import s3_test
from faulty_proxy import FaultyProxy
from s3_test import S3
from scale_test import METADATA, events
from tests.integration.messages import Connection
from tests.integration.registry_client import avro, with_listeners
from tests.integration.tiered import (
    FAST, LAST_UPLOADED, LOCAL_START, LOG_START, consume, create, doctor, lose_disks, offset, orphans, points, produce,
    report_of, restore, three_nodes, wait_for_backup, wait_until_remote,
)
from tests.suites.cluster.librdkafka import kafka
from tests.suites.tiering import seaweed
from tests.support.harness import Broker, cli, states, wait_until

setUpModule = s3_test.setUpModule
LINES = [f"line-{number}" for number in range(10)]
COMPACTED = ["cleanup.policy=compact"]


def configure(node, *settings):
    cli(node, "config", "alter", "brokers", *(f"--set={one}" for one in settings))


def wait_for_points(node, count=2):
    for _ in range(count):
        newest = points(node)[-1]["time"]
        wait_until(lambda newest=newest: points(node)[-1]["time"] > newest)


class Mishap(s3_test.OnS3):
    def started(self, *settings):
        node = self.broker(*settings)
        create(node, "t")
        create(node, "table", COMPACTED)
        self.write(node)
        return node

    def write(self, node, lines=LINES):
        produce(node, "t", lines)
        produce(node, "table", lines, "--key", "k")
        wait_for_backup(node, "t", "table")

    def keys(self, part=""):
        return S3.keys(f"{self.prefix}/{part}")

    def assert_refused(self, node, text, *options):
        done = restore(node, *options, check=False)
        self.assertIn(text, done.stderr.decode())
        self.assertEqual(done.returncode, 1)

    def assert_restores(self, node, tiered, compacted, *options):
        restore(node, *options)
        node.start()
        self.assertEqual((consume(node, "t"), consume(node, "table")), (tiered, compacted))
        if "--rehearse" not in options:  # The restore has ended once the new cluster has written a point.
            wait_for_points(node, 1)


class History(Mishap):
    def test_a_retention_from_a_lost_file_is_kept(self):
        node = self.broker("log.retention.hours=-1")
        create(node, "t", ["remote.storage.enable=true", "local.retention.ms=1"])
        create(node, "table", COMPACTED)
        self.write(node)
        lose_disks(node)
        node.overrides[-1] = "log.retention.ms=1"
        self.assert_restores(node, LINES, LINES)
        self.write(node)
        self.assertEqual(consume(node, "t"), LINES * 2)

    def test_an_older_point_undoes_a_retention_and_a_deletion_but_no_purge(self):
        node = self.started("ottla.trash.retention.ms=60000")
        create(node, "private", COMPACTED)
        produce(node, "private", ["to-be-erased"], "--key", "k")
        wait_for_backup(node, "private")
        before = str(points(node)[-1]["time"])
        self.write(node)
        create(node, "later")
        produce(node, "later", LINES)
        wait_until_remote(node, "later")
        cli(node, "config", "alter", "topic", "t", "--set", "retention.ms=1")
        for words in ("delete table", "delete private", "purge private"):
            cli(node, "topic", *words.split())
        configure(node, "ottla.trash.retention.ms=0")
        wait_until(lambda: offset(node, "t", LOG_START) == 20)
        wait_for_points(node)
        self.assertEqual(set(states(node).values()), {"good"})
        lose_disks(node)
        self.assertFalse([key for key in self.keys(".ottla/packs") if b"to-be-erased" in S3.get(key)])
        self.assert_refused(node, "its oldest restore point", "--at", "1h")
        self.assert_refused(node, "would abandon", "--at", before)
        self.assert_restores(node, LINES * 2, LINES, "--at", before, "--reattach")
        self.assertEqual(consume(node, "later"), LINES)
        self.assertNotIn(b"private", cli(node, "topic", "list").stdout)

        wait_for_backup(node, "t")
        lose_disks(node)
        self.assert_restores(node, LINES, LINES, "--at", before, "--accept-loss")
        wait_for_backup(node, "t")
        kept = orphans(node, "--older-than", "now", "--unknown-topics")
        self.assertEqual(set(kept.values()), {"kept: a restore point names it"})
        lose_disks(node)
        self.assert_restores(node, LINES, LINES)

    def test_a_node_on_an_old_disk_cannot_shorten_the_backup(self):
        node = self.started("ottla.backup.retention.ms=0")
        node.stop()
        shutil.copytree(node.data, node.data + ".old")
        node.start()
        self.write(node)
        self.write(node)
        lose_disks(node)
        shutil.move(node.data + ".old", node.data)
        node.start()
        self.write(node, ["other"])
        wait_until(lambda: "that point is held" in doctor(node))
        self.assertEqual((states(node)["backup"], node.metrics()["ottla_backup_held_points"]), ("weak", 1))
        node.restart("kill")
        wait_for_points(node)
        self.assertNotIn("deleted", orphans(node, "--older-than", "now").values())
        lose_disks(node)
        self.assert_refused(node, "conflicting histories")
        [held] = [str(point["time"]) for point in points(node) if point["held"]]
        self.assert_restores(node, LINES * 3, LINES * 3, "--at", held, "--reattach")
        restore(node, "--release", held)
        wait_until(lambda: int(held) not in [point["time"] for point in points(node)])
        wait_until(lambda: set(states(node).values()) == {"good"})
        self.assertEqual(consume(node, "t"), LINES * 3)

    def test_a_history_that_has_passed_the_held_one_is_not_attached_to_it(self):
        node = self.started()
        node.stop()
        shutil.copytree(node.data, node.data + ".old")
        node.start()
        self.write(node)
        lose_disks(node)
        shutil.move(node.data + ".old", node.data)
        last_good = str(points(node)[-1]["time"])
        self.proxy.denied = {"LIST"}
        node.start()
        create(node, "passes-the-metadata-offset", [], 50)
        self.proxy.denied = set()
        for _ in range(3):
            self.write(node, ["other"] * 7)
        lose_disks(node)
        [held] = [str(point["time"]) for point in points(node) if point["held"]]
        self.assertEqual(held, last_good)
        self.assert_refused(node, "the history after the loss", "--at", held, "--reattach")
        restore(node, "--release", held)
        self.assert_restores(node, LINES * 2, LINES * 2, "--at", held, "--reattach", "--accept-loss")

    def test_histories_are_told_apart_although_the_clock_went_back(self):
        for length in (7, 10):  # With 10, their segments end at the same offsets.
            self.prefix += "-next"
            self.settings = seaweed.settings(self.proxy.url, self.prefix)
            node = self.started()
            node.stop()
            shutil.copytree(node.data, node.data + ".old")
            node.start()
            self.write(node)
            lose_disks(node)
            shutil.move(node.data + ".old", node.data)
            earlier, last_good = set(self.keys("t-")), str(points(node)[-1]["time"])
            node.start()
            self.write(node, ["other"] * length)
            wait_until_remote(node, "t")
            self.write(node, ["other"] * length)
            lose_disks(node)
            for key in set(self.keys("t-")) - earlier:
                S3.put(key, re.sub(rb'(?<="eventTimestampMs":)\d+', b"1000", S3.get(key)))
            options = ("--at", last_good, "--reattach")
            self.assert_refused(node, "a conflicting history", *options)
            self.assert_restores(node, LINES * 2, LINES * 2, *options, "--accept-loss")

    def test_the_last_point_that_has_all_its_segments_does_not_expire(self):
        node = self.started("ottla.backup.retention.ms=600000")
        self.write(node)
        S3.delete(next(key for key in self.keys("t-") if f"/{10:020}-" in key))
        wait_until(lambda: "no new restore point is whole" in doctor(node))
        [*_, whole] = [point["time"] for point in points(node) if point["whole"]]
        configure(node, "ottla.backup.retention.ms=0")
        wait_until(lambda: points(node)[0]["time"] >= whole)
        wait_for_points(node)
        self.assertEqual([point["time"] for point in points(node) if point["whole"]], [whole])

    def test_a_clone_of_a_live_disk_is_noticed_and_erases_nothing(self):
        live = self.started("ottla.trash.retention.ms=60000")
        wait_until_remote(live, "t")
        live.stop()
        clone = Broker(*FAST, *self.settings)
        shutil.copytree(live.data, clone.data)
        live.start()
        wait_for_points(live, 1)
        with clone:
            for topic in ("t", "table"):
                cli(clone, "topic", "delete", topic)
                self.assertEqual(cli(clone, "topic", "purge", topic, "--timeout-ms", "3000", check=False).returncode, 1)
            wait_until(lambda: "a copy of its disks" in doctor(clone) and "a second process" in doctor(live))
            self.write(live)
        wait_until(lambda: set(states(live).values()) == {"good"})
        lose_disks(live)
        self.assert_restores(live, LINES * 2, LINES * 2)

    def test_a_purge_succeeds_only_when_no_restore_can_undo_it(self):
        node = self.started("ottla.trash.retention.ms=60000")
        self.proxy.denied = {"PUT"}
        cli(node, "topic", "delete", "t")
        refused = cli(node, "topic", "purge", "t", "--timeout-ms", "2000", check=False).stderr.decode()
        self.assertIn("a restore would bring the topic back", refused)
        self.proxy.denied = set()
        cli(node, "topic", "purge", "t", "--id=" + re.search(r"--id (\S{22})", refused)[1])
        lose_disks(node)
        self.assertEqual(self.keys("t-"), [])
        self.assertNotIn(("t", 0), report_of(restore(node)))

    def test_the_list_verifies_the_copies(self):
        node = self.started()
        lose_disks(node)
        for key in self.keys(".ottla/packs"):
            S3.put(key, S3.get(key).replace(b"line-3", b"line-X"))
        self.assertTrue(points(node)[-1]["whole"])
        self.assertRegex(points(node, "--verify")[-1]["damage"] or "", "table-0: .*checksum mismatch")

    def test_older_metadata_names_what_it_lacks_and_lets_nothing_expire(self):
        node = self.started()
        earlier = set(self.keys(".ottla/packs"))
        cli(node, "config", "alter", "topic", "t", "--set", "retention.bytes=123456789")
        create(node, "plain", [])
        wait_for_backup(node, "plain")
        lose_disks(node)
        for key in set(self.keys(".ottla/packs")) - earlier:
            S3.delete(key)
        warnings = restore(node).stderr.decode()
        for text in ("lacks retention.bytes of topic t: 123456789", "lacks topic plain", "retention is paused"):
            self.assertIn(text, warnings)

    def test_a_copy_of_a_store_in_use_restores_or_says_what_it_lacks(self):
        node = self.started()
        S3.copy(f"{self.prefix}/.ottla/packs", f"{self.prefix}-copy/.ottla/packs")
        for _ in range(2):
            self.write(node)
        for part in (".ottla/owner", ".ottla/points", "t-"):
            S3.copy(f"{self.prefix}/{part}", f"{self.prefix}-copy/{part}")
        lose_disks(node)
        self.prefix += "-copy"
        node.overrides += seaweed.settings(self.proxy.url, self.prefix)
        self.assertFalse(points(node)[-1]["whole"])
        report = report_of(restore(node, "--dry-run"))
        self.assertEqual(report["table", 0]["damage"], "offsets 10 to 29 are given up")
        middle = next(key for key in self.keys("t-") if f"/{10:020}-" in key)
        content = S3.get(middle)
        S3.delete(middle)
        self.assert_refused(node, "is not whole")
        S3.put(middle, content)
        self.assert_restores(node, LINES * 3, LINES)

    def test_what_is_deleted_from_the_backup_is_written_again(self):
        node = self.started()
        for part in (".ottla/packs", ".ottla/"):
            for key in self.keys(part):
                S3.delete(key)
            wait_for_backup(node, "t", "table")
        lose_disks(node)
        self.assert_restores(node, LINES, LINES)

    def test_a_rehearsal_reads_the_live_store_and_never_writes(self):
        live = self.started()
        read_only = self.enterContext(FaultyProxy(S3.port))
        read_only.denied = {"PUT", "POST", "DELETE"}
        drill = three_nodes(*seaweed.settings(read_only.url, self.prefix), "ottla.backup.retention.ms=0")
        options, moment = ("--rehearse", "--brokers", "1,2,3"), str(points(live)[-1]["time"])
        self.assert_refused(drill.nodes[0], "give each `--at", *options)
        for node in drill.nodes:
            restore(node, *options, "--at", moment)
            self.write(live)
        self.assert_refused(drill.nodes[0], "already formatted", *options, "--ignore-formatted")
        self.enterContext(drill)
        produce(drill, "t", ["drill"])
        self.assertEqual((consume(drill, "t"), consume(drill, "table")), ([*LINES, "drill"], LINES))
        wait_until(lambda: set(states(drill).values()) == {"good"})
        cli(drill, "topic", "delete", "t")
        cli(drill, "topic", "purge", "t")
        wait_for_points(live)
        self.assertFalse(read_only.denied & set(read_only.counts))
        self.assertEqual(consume(live, "t"), LINES * 4)

    def test_nothing_is_deleted_under_the_prefix_that_a_plugin_has_recorded(self):
        node = self.broker("rlmm.config.remote.log.metadata.topic.num.partitions=1")
        create(node, "t")
        wait_until(lambda: self.keys(".ottla/owner"))
        node.restart("stop")
        topic_id = pathlib.Path(node.data, "t-0/partition.metadata").read_text().split()[-1]
        for prefix in ("prod", self.prefix):
            for suffix in ("log", "rsm-manifest"):
                S3.put(f"{prefix}/t-{topic_id}/0/{0:020}-{'A' * 21}g.{suffix}", b"x")
        producer = kafka.Producer({"bootstrap.servers": node.address})
        for event in events(base64.urlsafe_b64decode(topic_id + "=="), 0, custom_metadata=b"\1\1\6\6prod/"):
            producer.produce(METADATA, event)
        self.assertEqual(producer.flush(60), 0)
        cli(node, "topic", "delete", "t")
        cli(node, "topic", "purge", "t")
        wait_until(lambda: node.metrics()["ottla_remote_deleted_segments_total"])
        self.assertEqual((len(S3.keys("prod/t-")), self.keys("t-")), (2, []))

    def test_a_lost_schema_id_is_not_given_out_again(self):
        node = self.enterContext(with_listeners(Broker(*FAST, *self.settings, "ottla.backup.interval.ms=600000")))
        saved = node.registry.register("saved", avro("a"))
        wait_for_backup(node, "_schemas")
        self.proxy.denied = {"PUT"}
        lost = node.registry.register("lost", avro("b"))
        lose_disks(node)
        self.proxy.denied = set()
        moment = str(points(node)[-1]["time"])
        restore(node)
        node.start()
        first = node.registry.register("new", avro("c"))
        wait_for_backup(node, "_schemas")
        lose_disks(node)
        restore(node, "--at", moment)
        node.start()
        self.assertTrue(lost < first < node.registry.register("newer", avro("d")))
        self.assertEqual(node.registry(f"GET /schemas/ids/{saved}")["schema"], avro("a"))

    def test_a_share_group_works_although_only_the_group_has_reached_the_backup(self):
        cluster = self.enterContext(three_nodes(*self.settings))
        first, _, last = cluster.nodes
        proxy = self.enterContext(FaultyProxy(S3.port))
        proxy.denied = {"PUT"}
        last.overrides += seaweed.settings(proxy.url, self.prefix)
        last.restart("stop")
        for topic, broker in (("t", 1), ("__consumer_offsets", 1), ("__share_group_state", 3)):
            wanted = {"name": topic, "num_partitions": -1, "replication_factor": -1}
            wanted["assignments"] = [{"partition_index": 0, "broker_ids": [broker]}]
            with contextlib.closing(Connection(first.port)) as connection:
                connection.succeed("CreateTopics", 7, {"topics": [wanted], "timeout_ms": 30_000})
        cli(cluster, "config", "alter", "group", "queue", "--set", "share.auto.offset.reset=earliest")
        share = ("consume", "t", "--share", "--group", "queue", "--max-messages", "1")
        produce(cluster, "t", ["old"])
        cli(cluster, *share)
        wait_for_backup(cluster, "__consumer_offsets")
        lose_disks(*cluster.nodes)
        node = Broker(*FAST, *self.settings)
        self.assertIn("not backed it up", report_of(restore(node))["__share_group_state", 0]["damage"])
        produce(self.enterContext(node), "t", ["new"])
        self.assertEqual(cli(node, *share).stdout, b"new\n")


class Health(Mishap):
    def test_a_node_with_a_wrong_prefix_or_a_copy_uploads_and_deletes_nothing(self):
        node = self.broker()
        create(node, "t")
        create(node, "table", COMPACTED)
        wait_for_backup(node, "t")
        S3.copy(f"{self.prefix}/", "drill/")
        cases = [("prd", "has nothing of this cluster")] * 2 + [("drill", "since it lacks"), ("fresh", "a copy of s3:")]
        for number, (prefix, named) in enumerate(cases):
            S3.copy(f"{self.prefix}/", "fresh/")
            before = S3.keys(f"{prefix}/")
            node.overrides += seaweed.settings(self.proxy.url, prefix)
            node.restart("stop")
            produce(node, "t", LINES)
            wait_until(lambda named=named: named in doctor(node))
            self.assertEqual(states(node)["nodes"], "weak")
            self.assertEqual((offset(node, "t", LOCAL_START), S3.keys(f"{prefix}/")), (10 * number, before))
            node.overrides += self.settings
            node.restart("stop")
            wait_until_remote(node, "t")
        self.assertEqual(consume(node, "t"), LINES * 4)

    def test_each_missing_permission_is_named_in_the_words_of_the_store(self):
        node = self.started()
        wait_until_remote(node, "t")
        for denied in (["GET"], ["PUT"], ["DELETE", "POST"]):
            self.proxy.denied = set(denied)
            wait_until(lambda denied=denied: f"store: {denied[0]} http" in doctor(node))
            self.assertIn("kms:Decrypt", doctor(node))
            self.assertEqual((cli(node, "doctor", check=False).returncode, states(node)["nodes"]), (1, "weak"))
            if denied == ["GET"]:
                produce(node, "t", LINES)
                wait_until(lambda: node.metrics().get('ottla_remote_errors_total{operation="verify"}', 0) > 1)
                self.assertEqual(offset(node, "t", LOCAL_START), 10)
        self.proxy.denied = set()
        wait_until_remote(node, "t")
        wait_until(lambda: set(states(node).values()) == {"good"})

    def test_a_segment_that_vanishes_is_noticed_without_a_read(self):
        node = self.started()
        wait_until_remote(node, "t")
        key = self.keys("t-")[0]
        content = S3.get(key)
        S3.delete(key)
        wait_until(lambda: "no new restore point is whole" in doctor(node))
        self.assertEqual(states(node)["backup"], "weak")
        S3.put(key, content)
        wait_until(lambda: set(states(node).values()) == {"good"})

    def test_the_ages_grow_while_the_store_hangs(self):
        node = self.started()
        lags = [f'ottla_backup_lag_seconds{{source="{source}"}}' for source in ("copy", "segments")]
        self.proxy.is_up.clear()
        began = time.monotonic()
        produce(node, "t", LINES)
        produce(node, "table", LINES, "--key", "k")
        wait_until(lambda: all(node.metrics()[name] >= 4 for name in (*lags, "ottla_backup_point_age_seconds")))
        self.assertLess(max(node.metrics()[name] for name in lags), time.monotonic() - began + 3)
        health = cli(node, "cluster", "health", check=False).stdout.decode()
        self.assertRegex(health, r"restore point is [1-9]\d* s old, and the oldest record that it lacks [1-9]")
        self.proxy.is_up.set()
        wait_until(lambda: not any(node.metrics()[name] for name in lags))

    def test_a_segment_closes_by_the_age_of_its_first_record(self):
        node = self.broker()
        create(node, "t", ["remote.storage.enable=true", "segment.ms=600000"])
        producer = kafka.Producer({"bootstrap.servers": node.address})
        now = int(time.time() * 1000)
        for timestamp in (now - 595_000, now):
            producer.produce("t", b"x", timestamp=timestamp)
            self.assertEqual(producer.flush(60), 0)
        wait_until(lambda: offset(node, "t", LAST_UPLOADED) == 1, 20)
