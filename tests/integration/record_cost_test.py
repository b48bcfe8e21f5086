# SPDX-License-Identifier: Apache-2.0
"""What `ottla produce` and a lookup by time cost a broker, counted in requests and in bytes read."""

import contextlib
import pathlib
import random
import re
import subprocess
import time
import unittest
import urllib.request

from tests.integration.wire import Wire, batch
from tests.support.harness import OTTLA, Broker, LocalCluster, cli, free_port, wait_until

PRODUCE = ("produce", "t", "--key-separator", ":")


def lines(numbers, size=10):
    return b"".join(b"%d:%s\n" % (number, b"x" * size) for number in numbers)


def produce_metric(admin, name, *labels):
    with urllib.request.urlopen(f"http://127.0.0.1:{admin}/metrics?topics=false", timeout=60) as page:
        rows = re.findall(rf'(?m)^{name}(\{{api="Produce".*\}}) (\S+)$', page.read().decode())
    return sum(float(value) for found, value in rows if all(label in found for label in labels))


class Produce(unittest.TestCase):
    def start(self, *topic_options):
        self.admin = free_port()
        broker = self.enterContext(Broker(f"admin.listener=127.0.0.1:{self.admin}"))
        cli(broker, "topic", "create", "t", *topic_options)
        return broker

    def produce_file(self, broker, content):
        """Unlike a pipe, a file never ends a round early."""
        path = pathlib.Path(broker.directory, "input")
        path.write_bytes(content)
        cli(broker, *PRODUCE, "--file", str(path))

    def assert_stored_once_in_order(self, broker, count):
        by_partition = {}
        for line in cli(broker, "consume", "t", "--to-end", "--format", r"%p %k\n").stdout.splitlines():
            partition, key = map(int, line.split())
            by_partition.setdefault(partition, []).append(key)
        self.assertEqual(sorted(key for keys in by_partition.values() for key in keys), list(range(count)))
        for keys in by_partition.values():
            self.assertEqual(keys, sorted(keys))

    def test_many_partitions_share_a_request(self):
        broker = self.start("--partitions", "100")
        self.produce_file(broker, lines(range(5000)))
        self.assertIn(produce_metric(self.admin, "ottla_request_duration_seconds_count"), range(1, 10))
        self.assert_stored_once_in_order(broker, 5000)

    def test_batches_shrink_to_what_the_topic_accepts(self):
        broker = self.start("--partitions", "2", "--config", "max.message.bytes=100000")
        self.produce_file(broker, lines(range(10_000), 1000))
        # Only the two batches of the first round are halved, twice each.
        self.assertIn(produce_metric(self.admin, "ottla_request_errors_total", "MESSAGE_TOO_LARGE"), range(1, 7))
        self.assert_stored_once_in_order(broker, 10_000)

    def test_batches_that_shared_a_request_follow_their_new_leaders(self):
        cluster = self.enterContext(LocalCluster())
        stays, leaves = cluster.nodes[:2]
        cli(stays, "topic", "create", "t", "--partitions", "30", "--replication-factor", "3")
        command = [OTTLA, *PRODUCE, "--bootstrap-server", stays.address, "--timeout-ms", "100000"]
        with subprocess.Popen(command, stdin=subprocess.PIPE) as producer:
            producer.stdin.write(lines(range(1000)))
            producer.stdin.flush()
            wait_until(lambda: cli(stays, "consume", "t", "--to-end").stdout.count(b"\n") == 1000)
            leaves.stop()
            producer.stdin.write(lines(range(1000, 2000)))
        self.assertEqual(producer.returncode, 0)
        self.assert_stored_once_in_order(stays, 2000)


class LookupByTime(unittest.TestCase):
    def test_it_reads_little_more_than_the_batch_with_the_record(self):
        broker = self.enterContext(Broker("ottla.scrub.bytes.per.second=0"))
        begin = int(time.time() * 1000)
        with contextlib.closing(Wire(broker.port)) as wire:
            wire.create_topic("t", 1)
            for number in range(150):
                wire.produce("t", batch([bytes(16_000)], begin + 10 * number))
        broker.restart("stop")
        wire = self.enterContext(contextlib.closing(Wire(broker.port)))
        wait_until(lambda: wire.list_offset("t", 0, begin) == (0, 0))

        def bytes_read():
            return int(re.search(r"rchar: (\d+)", pathlib.Path(f"/proc/{broker.process.pid}/io").read_text())[1])

        before, numbers = bytes_read(), range(1, 150, 4)
        for number in numbers:
            self.assertEqual(wire.list_offset("t", 0, begin + 10 * number - number % 3), (0, number))
        self.assertLess((bytes_read() - before) / len(numbers), 25_000)

    def test_it_finds_the_first_record_among_batches_of_any_size_and_order(self):
        broker = self.enterContext(Broker("log.segment.bytes=1048576"))
        begin, dice = int(time.time() * 1000), random.Random(1)
        times = [begin + 2 * number + dice.choice((0, 0, 0, -9, -2, 5)) for number in range(400)]
        with contextlib.closing(Wire(broker.port)) as wire:
            wire.create_topic("t", 1)
            for at in times:
                wire.produce("t", batch([bytes(dice.choice((5, 1000, 2500, 10_000)))] * 2, at))
        broker.restart("stop")
        wire = self.enterContext(contextlib.closing(Wire(broker.port)))
        wait_until(lambda: wire.list_offset("t", 0, -2) == (0, 0))
        for start in (0, 301):
            wire.delete_records("t", 0, start)
            for at in range(begin - 10, max(times) + 2):
                expected = next((offset for offset in range(start, 800) if times[offset // 2] >= at), -1)
                self.assertEqual(wire.list_offset("t", 0, at), (0, expected), at - begin)


if __name__ == "__main__":
    unittest.main()
