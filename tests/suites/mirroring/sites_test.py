# SPDX-License-Identifier: Apache-2.0
"""Mirrors between Ottla clusters: the manual's procedures, mishaps at the source, slow links and many partitions."""

import contextlib
import os
import pathlib
import re
import shutil
import tempfile
import time
import unittest

from tests.integration import tiered
from tests.integration.messages import Connection
from tests.integration.mirrors import (
    Procedure, SlowLink, behind_link, create, do, failure, group_states, notes, partition, records, rows, wait_for,
)
from tests.integration.registry_client import resident_bytes
from tests.support.harness import Broker, LocalCluster, free_port, wait_until


class Procedures(unittest.TestCase):
    def test_fail_over_and_back(self):
        with Broker("group.initial.rebalance.delay.ms=0") as east, LocalCluster() as west:
            steps = Procedure("Fail over and back", EAST=east.address, WEST=west.address, OFFSET=2)
            for topic in ("orders", "payments"):
                do(east, f"topic create {topic}")
                do(east, f"produce {topic}", "a\nb\n")
            read_one = "consume payments --group g --from-beginning --max-messages 1"
            do(east, read_one)
            steps.run(1)
            wait_until(lambda: group_states(west, "east") == {"g": "mirrored"})
            do(west, "mirror pause east orders")
            do(east, "produce orders", "stranded\n")
            east.kill()
            steps.run(2)
            for topic in ("orders", "payments"):
                do(west, f"produce {topic}", "c\n")
            self.assertEqual(do(west, read_one), "b\n")
            east.start()
            wait_for(west, "orders", "east", reason="from offset 2")
            self.assertIn("stranded", steps.run(3)[1])
            self.assertRegex(steps.run(4)[1], r"payments +1 +adopted")
            steps.run(5)
            self.assertEqual(do(east, read_one), "c\n")
            for topic in ("orders", "payments"):
                do(east, f"produce {topic}", "d\n")
                wait_for(west, topic, "east", log_end=4)
                self.assertEqual(records(west, topic, "%o%v"), ["0a", "1b", "2c", "3d"])
                self.assertEqual(records(west, topic), records(east, topic))

    def test_one_cluster_in_three_sites(self):
        cluster = LocalCluster()
        steps = Procedure("One cluster in three sites", ALL=cluster.address)
        sites = [re.findall(r"(?m)^ +(\S+=\S+)$", steps.steps[1].replace("SITE", site)) for site in "abc"]
        for node, settings in zip(cluster.nodes, sites, strict=True):
            node.overrides += settings
        with cluster:
            for settings in sites:
                cluster.join(*settings)
            steps.run(2)
            for loses_site in (True, False):
                for index in range(6):
                    do(cluster, f"produce orders --partition {index}", "x\n")
                for node in cluster.nodes[::3] if loses_site else []:
                    node.kill()
            self.assertEqual(len(records(cluster, "orders")), 12)


class Mishaps(unittest.TestCase):
    def setUp(self):
        store = self.enterContext(tempfile.TemporaryDirectory())
        self.source = self.enterContext(Broker())
        self.copy = self.enterContext(Broker(*tiered.FAST, f"ottla.remote.storage={store}"))
        do(self.source, "topic create t --config cleanup.policy=compact")
        self.produce(self.source, "a")

    def produce(self, target, values):
        do(target, "produce t --key-separator =", "".join(f"{value}={value}\n" for value in values))

    def test_an_empty_cluster_and_then_an_old_disk_at_the_source(self):
        self.source.stop()
        shutil.copytree(self.source.data, self.source.data + ".old")
        self.source.start()
        self.produce(self.source, "bc")
        create(self.copy, self.source)
        wait_for(self.copy, "t", log_end=3)
        self.source.kill()
        wait_until(lambda: partition(self.copy, "t")["lag_seconds"] >= 2)
        shutil.rmtree(self.source.data)
        self.source.start()
        wait_for(self.copy, "t", state="stopped", reason="another cluster")
        self.source.kill()
        shutil.rmtree(self.source.data)
        os.rename(self.source.data + ".old", self.source.data)
        self.source.start()
        wait_for(self.copy, "t", state="stopped", reason="shorter")
        self.produce(self.source, "xyz")
        self.copy.wait_for_log("differs")
        self.copy.restart("kill")
        wait_for(self.copy, "t", state="stopped", reason="differs", log_end=3)
        do(self.copy, "mirror resume m t --accept-loss")
        wait_for(self.copy, "t", state="mirroring", log_end=4)
        self.assertEqual(records(self.copy, "t", "%v"), list("abcz"))

    def test_another_topic_of_that_name_is_not_continued(self):
        do(self.copy, "topic create t")
        self.produce(self.copy, "x")
        self.assertEqual(create(self.copy, self.source)[0]["state"], "conflict")
        self.assertIn("the source lacks: t", failure(self.copy, "mirror alter m --adopt"))
        self.assertEqual(records(self.copy, "t", "%v"), ["x"])

    def test_a_failover_does_not_forget_that_the_logs_differ(self):
        do(self.copy, "topic create t")
        self.produce(self.copy, "x")
        failure(self.copy, f"mirror create m --source {self.source.address} --adopt --set sync.interval.ms=200")
        self.copy.wait_for_log("differs")
        self.assertIn("save all", do(self.copy, "mirror failover m --all-topics --execute"))
        self.assertIn("save all", failure(self.copy, "mirror promote m --all-topics --execute"))
        self.produce(self.source, "b")
        wait_for(self.copy, "t", state="promoted", lag=1, reason="save all")

    def test_a_promotion_waits_for_an_in_sync_replica_that_may_have_become_the_leader(self):
        source = self.enterContext(LocalCluster(1))
        do(source, "topic create t --replication-factor 1")
        create(self.copy, source, "--set groups.include=")
        self.copy.stop()
        with contextlib.closing(SlowLink(free_port())) as link:
            hidden = source.join(f"listeners=PLAINTEXT://127.0.0.1:{link.target_port}",
                                 f"advertised.listeners=PLAINTEXT://{link.address}")
        self.copy.start()
        with contextlib.closing(Connection(source.nodes[0].port)) as connection:
            topics = [{"name": "t", "partitions": [{"partition_index": 0, "replicas": [1, 2]}]}]
            connection.succeed("AlterPartitionReassignments", 0, {"topics": topics})
        wait_until(lambda: f"replicas on {link.address} are unreachable" in notes(self.copy))
        self.assertIn("nothing was promoted", failure(self.copy, "mirror promote m t --execute --timeout-ms 9000"))
        hidden.stop()
        do(self.copy, "mirror promote m t --execute")

    def test_a_restored_mirror_waits_for_its_login(self):
        create(self.copy, self.source)
        wait_for(self.copy, "t", log_end=1)
        tiered.wait_for_backup(self.copy, "t")
        tiered.lose_disks(self.copy)
        self.produce(self.source, "b")
        tiered.restore(self.copy)
        self.copy.start()
        wait_for(self.copy, "t", reason="login", log_end=1)
        do(self.copy, f"mirror alter m --source-config {os.devnull}")
        wait_for(self.copy, "t", log_end=2)
        self.assertEqual(records(self.copy, "t"), records(self.source, "t"))


class Limits(unittest.TestCase):
    def test_a_copy_can_begin_beyond_the_offsets_of_one_segment(self):
        start = 5_000_000_000
        with Broker() as source, LocalCluster() as copy:
            do(source, "topic create t --partitions 2")
            source.stop()
            data = pathlib.Path(source.data)
            for file in [*data.glob("t-*/0*"), *data.glob(".ottla-catalogue*")]:
                file.unlink()
            for folder in data.glob("t-*"):
                (folder / f"{start:020}.log").touch()
            source.start()
            do(source, "produce t --partition 0", "a\n")
            create(copy, source)
            do(copy, "mirror promote m t --execute")
            for node in copy.nodes:
                node.restart("kill")
                self.assertEqual(records(copy, "t", "%o"), [str(start)])
            do(copy, "produce t --partition 1", "b\n")
            self.assertEqual(records(copy, "t", "%o"), [str(start)] * 2)
            self.assertEqual(tiered.offset(copy, "t", tiered.LOG_START), start)

    def test_a_batch_may_take_longer_than_every_timeout(self):
        source = Broker()
        with behind_link(source, delay=0.2, bytes_per_second=25_000) as link, source, Broker() as copy:
            do(source, "topic create t")
            do(source, "produce t", "x" * 900_000 + "\n")
            create(copy, link)
            wait_for(copy, "t", log_end=1)

    def test_the_rate_is_limited_for_the_whole_broker(self):
        with Broker() as source, Broker("ottla.shards=2") as copy:
            do(source, "topic create t --partitions 2")
            for index in range(20):
                do(source, f"produce t --partition {index % 2}", "x" * 50_000 + "\n")
            began = time.monotonic()
            create(copy, source, "--set max.bytes.per.second=200000")
            wait_until(lambda: sum(row["log_end"] or 0 for row in rows(copy, "mirror describe m")) == 20)
            self.assertGreater(time.monotonic() - began, 4)

    def test_ten_thousand_partitions_stay_within_the_budget(self):
        """ottla.memory.bytes covers the buffers. The source shows what these partitions take without a mirror."""
        budget = 128 << 20
        settings = f"ottla.memory.bytes={budget}", "ottla.shards=2"
        with Broker(*settings) as source, Broker(*settings) as copy:
            for index in range(10):
                do(source, f"topic create t{index} --partitions 1000")
            empty = loaded = resident_bytes(source)
            lines = "".join(f"{key}={'x' * 8000}\n" for key in range(4000))
            for index in range(10):
                do(source, f"produce t{index} --key-separator =", lines)
                loaded = max(loaded, resident_bytes(source))
            create(copy, source, "--timeout-ms 100000")
            do(copy, "mirror alter m --unset sync.interval.ms")
            samples = []

            def is_copied():
                samples.append(resident_bytes(copy))
                return len(samples) % 20 == 0 and rows(copy, "mirror list")[0]["lag"] == 0

            wait_until(is_copied, 300)
            self.assertEqual(sum(row["log_end"] for row in rows(copy, "mirror describe m")), 40_000)
            print(f"MiB resident: {empty >> 20} empty, {loaded >> 20} produced to, {max(samples) >> 20} mirrored")
            self.assertLess(max(samples) - empty, budget)
            self.assertLess(max(samples) - loaded, 10_000 * 5 * 1024)
