# SPDX-License-Identifier: Apache-2.0
"""Memory and descriptors stay within their budgets, and a shortage only delays."""
import concurrent.futures
import contextlib
import pathlib
import resource
import threading
import time
import unittest

from tests.integration.many import Limited, produce
from tests.integration.messages import Connection
from tests.integration.wire import batch

MEBI = 1 << 20


def connect(broker):
    return contextlib.closing(Connection(broker.port, timeout=120))


def fill(broker, partitions, size, batches=1):
    """Topic `t`, on the disk of a broker that has just started."""
    broker.start()
    records = batch([b"x" * size], timestamp=int(time.time() * 1000))
    with connect(broker) as client:
        client.create_topic("t", partitions, {"max.message.bytes": str(16 * MEBI)})
        for first in list(range(0, partitions, 50)) * batches:
            produce(client, "t", range(first, min(first + 50, partitions)), records)
    broker.restart("stop")


def fetch(client, offsets, partition_max_bytes):
    """The partitions that returned records."""
    wanted = [{"partition": index, "fetch_offset": offset, "partition_max_bytes": partition_max_bytes}
              for index, offset in offsets.items()]
    response = client.succeed("Fetch", 6, {"replica_id": -1, "max_wait_ms": 500, "min_bytes": 1, "max_bytes": 50 * MEBI,
                                           "topics": [{"topic": "t", "partitions": wanted}]}, retried=set())
    return [found["partition_index"] for found in response["responses"][0]["partitions"] if found["records"]]


def bytes_read(broker):
    return int(pathlib.Path(f"/proc/{broker.process.pid}/io").read_text().split()[1])


def consume(broker, partitions, batches, partition_max_bytes, start=None):
    offsets = dict.fromkeys(range(partitions), 0)
    with connect(broker) as client:
        if start:
            start.wait()
        while wanted := {index: offset for index, offset in offsets.items() if offset < batches}:
            for index in fetch(client, wanted, partition_max_bytes):
                offsets[index] += 1


def consume_at_once(consumers, *arguments):
    with concurrent.futures.ThreadPoolExecutor(consumers) as pool:
        start = threading.Barrier(consumers)
        for running in [pool.submit(consume, *arguments, start) for _ in range(consumers)]:
            running.result()


class Resources(unittest.TestCase):
    def expect_no_errors(self, broker):
        broker.stop()
        self.assertEqual([line for line in broker.lines if "corruption" in line or "offline" in line][:3], [])

    def expect_peak_below(self, broker, mebibytes):
        print(f"{self.id()}: {broker.memory('VmHWM'):.0f} MiB at most")
        self.assertLess(broker.memory("VmHWM"), mebibytes)

    def test_small_reads_from_many_partitions_hold_no_large_buffers(self):
        with Limited(4096, "ottla.shards=2", f"ottla.memory.bytes={1024 * MEBI}") as broker:
            fill(broker, 500, 60_000, batches=3)
            consume_at_once(6, broker, 500, 3, 100_000)
            self.expect_peak_below(broker, 384)

    def test_batches_above_the_fetch_size_count_at_their_size(self):
        with Limited(4096, "ottla.shards=4", f"ottla.memory.bytes={64 * MEBI}") as broker:
            fill(broker, 4, 6 * MEBI)
            consume_at_once(40, broker, 4, 1, 1000)
            self.expect_peak_below(broker, 160)

    def test_a_fetch_of_batches_above_its_size_reads_few_partitions_for_nothing(self):
        with Limited(4096, "ottla.shards=2") as broker:
            fill(broker, 400, 60_000)
            with connect(broker) as client:
                before = bytes_read(broker)
                self.assertEqual(fetch(client, dict.fromkeys(range(400), 0), 50_000), [0])
                self.assertLess(bytes_read(broker) - before, 100 * 60_000)
            consume(broker, 60, 1, 50_000)

    def test_some_batches_above_the_fetch_size_hold_back_no_other_partition(self):
        with Limited(4096, "ottla.shards=1") as broker:
            fill(broker, 100, 1000)
            large = range(2, 100, 3)
            with connect(broker) as client:
                produce(client, "t", large, batch([b"x" * 60_000], timestamp=int(time.time() * 1000)))
            broker.restart("stop")
            with connect(broker) as client:
                found = fetch(client, {index: int(index in large) for index in range(100)}, 10_000)
            self.assertEqual(found, [index for index in range(100) if index not in large])

    def test_responses_from_the_page_cache_take_no_descriptors_from_the_logs(self):
        with Limited(512, "ottla.shards=4") as broker:
            fill(broker, 1000, 70_000)
            for _ in range(2):
                consume_at_once(6, broker, 1000, 1, MEBI)
            self.assertLess(broker.most_open, 384)
            self.expect_no_errors(broker)

    def test_reads_and_writes_go_on_with_fewer_descriptors_than_the_broker_expects(self):
        with Limited(4096, "ottla.shards=2") as broker:
            fill(broker, 200, 1000)
            resource.prlimit(broker.process.pid, resource.RLIMIT_NOFILE, (broker.descriptors() + 20, 4096))
            consume(broker, 200, 1, MEBI)
            with connect(broker) as client:
                produce(client, "t", range(200), batch([b"more"], timestamp=int(time.time() * 1000)))
            broker.wait_for_log("limit file_resources reached")
            self.expect_no_errors(broker)

    def test_short_lived_producers_stay_within_the_budget(self):
        with Limited(4096, "ottla.shards=2", f"ottla.memory.bytes={64 * MEBI}") as broker:
            broker.start()
            with connect(broker) as client:
                client.create_topic("t", 200)
                for producer in range(2500):
                    produce(client, "t", range(200), batch([b"x"], int(time.time() * 1000), (producer, 0, 0)))
            self.expect_peak_below(broker, 96)
            broker.wait_for_log("limit producer_state reached")


if __name__ == "__main__":
    unittest.main()
