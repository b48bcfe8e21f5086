# SPDX-License-Identifier: Apache-2.0
"""Slow links, slow clients and quotas, and what the store is charged for. The limits are on counts."""

import contextlib
import itertools
import time

import s3_test
from s3_test import S3
from tests.integration.tiered import TIERED, consume, create, produce, wait_for_backup, wait_until_remote
from tests.suites.cluster.librdkafka import kafka
from tests.support.harness import cli, wait_until

setUpModule = s3_test.setUpModule
MIB = 1 << 20
UPLOADED, DOWNLOADED = "ottla_remote_uploaded_bytes_total", "ottla_remote_downloaded_bytes_total"


def fill(node, partitions, partition_bytes, batch_bytes=1_000_000):
    """Each partition of "t" gets one segment, whose upload then begins."""
    create(node, "t", ["remote.storage.enable=true"], partitions)
    producer = kafka.Producer({"bootstrap.servers": node.address, "batch.size": batch_bytes, "linger.ms": 100})
    for partition in range(partitions):
        for _ in range(partition_bytes // 16384):
            producer.produce("t", bytes(16384), partition=partition)
        assert producer.flush(60) == 0
    cli(node, "config", "alter", "topic", "t", "--set", "local.retention.ms=1")


def paced(count, seconds):
    """The numbers below `count`, at the pace of a client."""
    began = time.monotonic()
    for number in range(count):
        time.sleep(max(began + number * seconds - time.monotonic(), 0))
        yield number


class Links(s3_test.OnS3):
    def test_a_slow_link_carries_each_segment_once(self):
        node = self.broker()
        self.proxy.bytes_per_second = 2 * MIB
        fill(node, 16, 12 * MIB)
        wait_until(lambda: node.metrics()[UPLOADED] >= 192 * MIB, 180)
        print(f"{self.proxy.counts['sent'] / MIB:.1f} MiB sent for 192 MiB")
        self.assertLess(self.proxy.counts["sent"], 200 * MIB)

    def test_a_slow_link_carries_each_download_once(self):
        node = self.broker()
        fill(node, 8, MIB)
        wait_until_remote(node, "t", 8)
        self.proxy.bytes_per_second = MIB // 4
        self.assertEqual(len(consume(node, "t", "--timeout-ms=60000")), 8 * 64)
        self.assertEqual(node.metrics().get('ottla_remote_errors_total{operation="read"}', 0), 0)

    def test_the_upload_quota_holds_for_segments_that_are_larger_than_its_window(self):
        node = self.broker(
            f"remote.log.manager.copy.max.bytes.per.second={MIB}", "remote.log.manager.copy.quota.window.num=2"
        )
        began = time.monotonic()
        fill(node, 3, 8 * MIB)
        wait_until(lambda: node.metrics()[UPLOADED] >= 16 * MIB)
        self.assertLess(self.proxy.counts["sent"] / MIB, time.monotonic() - began + 3.5)

    def test_a_store_without_delete_objects_is_cleaned_too(self):
        self.proxy.unsupported = {"POST"}
        node = self.filled_broker("ottla.backup.retention.ms=0")
        cli(node, "config", "alter", "topic", "t", "--set", "retention.ms=500")
        wait_until(lambda: not S3.keys(f"{self.prefix}/t-") and len(S3.keys(f"{self.prefix}/.ottla/points")) == 1, 30)


class Clients(s3_test.OnS3):
    def test_a_slow_client_with_a_live_topic_gets_all_partitions_under_a_quota(self):
        node = self.broker(f"remote.log.manager.fetch.max.bytes.per.second={1000 * MIB}")
        fill(node, 4, MIB)
        produce(node, "live", ["x"])
        wait_until_remote(node, "t", 4)
        connection, served = self.enterContext(node.connect()), set()
        topics = [
            {"topic": name, "partitions": [{"partition": index, "partition_max_bytes": MIB} for index in range(count)]}
            for name, count in (("live", 1), ("t", 4))
        ]
        for _ in paced(4, 1.5):
            response = connection.succeed("Fetch", 12, {"max_wait_ms": 500, "min_bytes": 1, "topics": topics})
            served |= {one["partition_index"] for one in response["responses"][1]["partitions"] if one["records"]}
        self.assertEqual(served, {0, 1, 2, 3})

    def check_downloads(self, batch_bytes):
        node = self.broker(f"ottla.memory.bytes={512 * MIB}", "remote.log.manager.task.interval.ms=1000")
        fill(node, 100, 3 * MIB, batch_bytes)
        wait_until(lambda: node.metrics()[UPLOADED] >= 300 * MIB, 180)
        wait_until_remote(node, "t", 100)
        with contextlib.closing(kafka.Consumer({"bootstrap.servers": node.address, "group.id": "g"})) as consumer:
            consumer.assign([kafka.TopicPartition("t", index, 0) for index in range(100)])
            for _ in paced(300 * 64, 16384 / 5e6):
                self.assertIsNone(consumer.poll(60).error())
        ratio = node.metrics()[DOWNLOADED] / node.metrics()[UPLOADED]
        print(f"batches of {batch_bytes} bytes: {ratio:.2f} times downloaded")
        self.assertLess(ratio, 1.2)

    def test_a_slow_consumer_of_100_partitions_downloads_large_batches_once(self):
        self.check_downloads(1_000_000)

    def test_a_slow_consumer_of_100_partitions_downloads_small_batches_once(self):
        self.check_downloads(50_000)


class Cost(s3_test.OnS3):
    def test_the_requests_of_the_backup_do_not_grow_with_the_partitions(self):
        node = self.broker("ottla.backup.interval.ms=1000", "ottla.backup.continuous=all")
        producer = kafka.Producer({"bootstrap.servers": node.address})
        for policy in ("compact", "delete"):
            create(node, policy, [f"cleanup.policy={policy}"], 200)
        for policy, partitions in itertools.product(("compact", "delete"), (2, 200)):
            self.proxy.counts.clear()
            began = time.monotonic()
            for number in paced(60, 1 / 6):
                for partition in range(partitions):
                    producer.produce(policy, bytes(1000), str(number), partition=partition)
                self.assertEqual(producer.flush(60), 0)
            puts, requests = (self.proxy.counts[kind] / (time.monotonic() - began) for kind in ("PUT", "requests"))
            print(f"{policy}, {partitions} partitions: {puts:.1f} PUTs and {requests:.1f} requests per interval")
            self.assertTrue(puts < 5 and requests < 15)
        wait_for_backup(node, "compact", "delete")

    def test_a_busy_plain_topic_is_uploaded_once_in_large_objects(self):
        node = self.broker("ottla.backup.interval.ms=4000", "ottla.backup.continuous=all")
        create(node, "t", [], 2)
        producer = kafka.Producer({"bootstrap.servers": node.address})
        self.proxy.counts.clear()
        for number in paced(320, 1 / 20):
            for _ in range(64):
                producer.produce("t", bytes(16384), partition=number % 2)
            self.assertEqual(producer.flush(60), 0)
        wait_until(lambda: self.proxy.counts["sent"] > 320 * MIB)
        times, mib_per_put = self.proxy.counts["sent"] / (320 * MIB), 320 / self.proxy.counts["PUT"]
        print(f"each byte is uploaded {times:.2f} times, with {mib_per_put:.1f} MiB for each PUT")
        self.assertTrue(times < 1.2 and mib_per_put > 3)
        wait_for_backup(node, "t")

    def test_offsets_that_are_committed_again_are_not_copied_again(self):
        node = self.broker()
        create(node, "t", TIERED)
        consumer = kafka.Consumer({"bootstrap.servers": node.address, "group.id": "g"})
        self.addCleanup(consumer.close)

        def packs_after(*offsets):
            for offset in offsets:
                consumer.commit(offsets=[kafka.TopicPartition("t", 0, offset)], asynchronous=False)
            wait_for_backup(node, "__consumer_offsets")
            return set(S3.keys(f"{self.prefix}/.ottla/packs"))

        first = packs_after(1)
        self.assertEqual(packs_after(1, 1, 1), first)
        self.assertGreater(packs_after(2, 1), first)
