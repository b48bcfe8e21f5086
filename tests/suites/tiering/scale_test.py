# SPDX-License-Identifier: Apache-2.0
"""What a node needs for many partitions and segments in the remote store. Times are only printed."""

import base64
import collections
import concurrent.futures
import pathlib
import re
import tempfile
import time
import unittest
import uuid

from tests.integration.messages import Codec
from tests.integration.metrics_test import Observed
from tests.integration.tiered import LAST_UPLOADED, TIERED, create, offset, produce, wait_until_remote
from tests.suites.cluster.librdkafka import kafka
from tests.support.harness import run, wait_until

MIB = 1 << 20
METADATA = "__remote_log_metadata"


def peak_memory(node):
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return int(re.search(r"VmHWM:\s+(\d+)", status)[1]) * 1024


def events(topic_id, number, **update):
    """Of a finished copy of the segment that has only this offset."""
    name = {"topic_id_partition": {"name": "t", "id": uuid.UUID(bytes=topic_id)}, "id": uuid.UUID(int=number + 2)}
    segment = {"start_offset": number, "end_offset": number, "segment_leader_epochs": [{"offset": number}]}
    started = {"remote_log_segment_id": name, "segment_size_in_bytes": 100, **segment}
    yield b"\1\0\0" + Codec("RemoteLogSegmentMetadataRecord", 0).encode(started)
    finished = {"remote_log_segment_id": name, "remote_log_segment_state": 1, **update}
    yield b"\1\1\0" + Codec("RemoteLogSegmentMetadataUpdateRecord", 0).encode(finished)


class Scale(unittest.TestCase):
    def node(self, *settings):
        store = self.enterContext(tempfile.TemporaryDirectory())
        return self.enterContext(Observed(f"ottla.remote.storage={store}", *settings))

    def test_500_partitions_are_read_at_once_within_the_memory_budget(self):
        partitions, records, budget = 500, 40, 128 * MIB
        node = self.node(f"ottla.memory.bytes={budget}", "remote.log.manager.task.interval.ms=2000")
        create(node, "t", TIERED, partitions)
        producer = kafka.Producer({"bootstrap.servers": node.address})
        for partition in range(partitions):
            for _ in range(records):
                producer.produce("t", bytes(50_000), partition=partition)
            self.assertEqual(producer.flush(60), 0)
        del producer
        wait_until_remote(node, "t", partitions)
        node.restart("stop")
        before, began = peak_memory(node), time.monotonic()

        def read(_):
            return run("kcat", "-C", "-b", node.address, "-t", "t", "-e", "-q", "-f", "%o\n", timeout=300).stdout

        with concurrent.futures.ThreadPoolExecutor(3) as consumers:
            for offsets in consumers.map(read, range(3)):
                self.assertEqual(
                    collections.Counter(map(int, offsets.split())), dict.fromkeys(range(records), partitions)
                )
        grown = peak_memory(node) - before
        downloads = node.metrics()["ottla_remote_downloaded_bytes_total"] / (3 * partitions * records * 50_000)
        print(f"{grown // MIB} MiB more memory, {downloads:.2f} times downloaded, {time.monotonic() - began:.1f} s")
        self.assertLess(grown, budget)

    def test_a_start_with_100_000_segments_needs_only_their_metadata(self):
        node = self.node("rlmm.config.remote.log.metadata.topic.num.partitions=1")
        create(node, "t", ["remote.storage.enable=true", "retention.ms=-1"])
        produce(node, "t", range(100_000))
        node.restart("stop")
        topic_id = base64.urlsafe_b64decode(
            pathlib.Path(node.data, "t-0/partition.metadata").read_text().split()[-1] + "=="
        )
        memory = []
        for first, count in ((0, 10_000), (10_000, 100_000)):
            settings = {"batch.num.messages": 8, "queue.buffering.max.messages": 2 * count}
            producer = kafka.Producer({"bootstrap.servers": node.address} | settings)
            for number in range(first, count):
                for event in events(topic_id, number):
                    producer.produce(METADATA, event)
            self.assertEqual(producer.flush(120), 0)
            del producer
            node.stop()
            began = time.monotonic()
            node.start()
            ready = time.monotonic() - began
            wait_until(lambda last=count - 1: offset(node, "t", LAST_UPLOADED) == last)
            memory.append(peak_memory(node))
            print(f"{count} segments: ready in {ready:.2f} s, loaded in {time.monotonic() - began:.2f} s")
        self.assertLess((memory[1] - memory[0]) / 90_000, 1000)
