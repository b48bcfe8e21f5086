# SPDX-License-Identifier: Apache-2.0
"""What consumers that stop in the middle of a response make a broker hold: no disk space, and no memory mappings."""

import contextlib
import os
import pathlib
import socket
import subprocess
import tempfile
import time
import unittest
import urllib.request

from tests.integration.messages import Connection, error_codes
from tests.integration.wire import batch
from tests.support.harness import Broker, ask, cli, free_port, run, wait_until

MEBIBYTE = 1 << 20
SETTINGS = ("ottla.shards=2", "socket.send.buffer.bytes=102400", "log.retention.check.interval.ms=100")
SEGMENTS = {"segment.bytes": str(4 * MEBIBYTE)}


@contextlib.contextmanager
def mounted(size, make, mount):
    """A file system on a loop device. Without the right to mount one the test is skipped, except under .ci/run."""
    with tempfile.TemporaryDirectory(prefix="ottla-disk-") as top, contextlib.ExitStack() as stack:
        image, directory = pathlib.Path(top, "image"), pathlib.Path(top, "mount")
        directory.mkdir()
        try:
            run("truncate", "-s", str(size), str(image))
            run(*make, str(image))
            device = run("losetup", "--find", "--show", str(image)).stdout.decode().strip()
            stack.callback(subprocess.run, ["losetup", "--detach", device], check=True)
            run(*mount, device, str(directory))
        except (AssertionError, OSError) as error:
            if os.environ.get("OTTLA_CI"):
                raise
            raise unittest.SkipTest(f"the file system cannot be mounted here: {error}") from error
        stack.callback(subprocess.run, ["umount", "-l", directory], check=True)
        yield str(directory)


class Observed(Broker):
    def __init__(self, *overrides, directory=None):
        self.admin = free_port()
        super().__init__(f"admin.listener=127.0.0.1:{self.admin}", *SETTINGS, *overrides, directory=directory)

    def metric(self, name):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.admin}/metrics", timeout=60) as page:
            rows = [line.split() for line in page.read().decode().splitlines()]
        return next(float(row[1]) for row in rows if row[0] == name)

    def removed_segments(self):
        """Those that it still has open or mapped."""
        paths = self.mappings()
        for descriptor in pathlib.Path(f"/proc/{self.process.pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                paths.append(str(descriptor.readlink()))
        return [path for path in paths if ".log" in path and path.endswith("(deleted)")]

    def mappings(self):
        return pathlib.Path(f"/proc/{self.process.pid}/maps").read_text().splitlines()


def fill(broker, topic, mebibytes, partition=0):
    lines = b"".join(b"key:" + os.urandom(5000).hex().encode() + b"\n" for _ in range(int(mebibytes * 105)))
    options = ["-K", ":", "-X", "message.timeout.ms=20000", "-X", "batch.size=200000"]
    run("kcat", "-P", "-b", broker.address, "-t", topic, "-p", str(partition), *options, stdin=lines)


def fetch_request(topic, partitions):
    wanted = [{"partition": i, "fetch_offset": 0, "partition_max_bytes": 3 * MEBIBYTE} for i in range(partitions)]
    topics = [{"topic": topic, "partitions": wanted}]
    return {"replica_id": -1, "max_wait_ms": 0, "min_bytes": 1, "max_bytes": 50 * MEBIBYTE, "topics": topics}


def records_of(response):
    assert error_codes(response) == {0}
    return [partition["records"] for partition in response["responses"][0]["partitions"]]


class SlowReaders(unittest.TestCase):
    def connect(self, broker):
        connection = self.enterContext(contextlib.closing(Connection(broker.port)))
        connection.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 128 * 1024)
        return connection

    def verify(self, broker, topic, partitions=1):
        """After a restart the records are only in their segments. Once they are read, they are sent with sendfile."""
        broker.restart("stop")
        for segment in pathlib.Path(broker.directory).glob(f"*/{topic}-*/*.log"):
            segment.read_bytes()
        return records_of(self.connect(broker).call("Fetch", 6, fetch_request(topic, partitions)))

    def stall(self, broker, topic, partitions=1):
        consumer = self.connect(broker)
        consumer.request("Fetch", 6, fetch_request(topic, partitions))
        consumer.socket.recv(1, socket.MSG_PEEK)
        return consumer

    def expect_response(self, consumer, wanted):
        self.assertTrue(records_of(consumer.response("Fetch", 6)) == wanted)

    def test_a_removed_segment_is_closed_and_its_consumer_gets_a_copy(self):
        def alter(setting):
            return lambda: cli(broker, "config", "alter", "topic", "t", "--set", setting)

        def purge():
            cli(broker, "topic", "delete", "t")
            cli(broker, "topic", "purge", "t")

        def move():
            (target,) = {"a", "b"} - {first.parents[1].name}
            moved = {"path": f"{top}/{target}", "topics": [{"name": "t", "partitions": [0]}]}
            self.connect(broker).succeed("AlterReplicaLogDirs", 1, {"dirs": [moved]})

        ways = {
            "retention": alter("retention.bytes=1"),
            "DeleteRecords": lambda: self.connect(broker).delete_records("t", 0, -1),
            "compaction": alter("cleanup.policy=compact"),
            "purge": purge,
            "move": move,
        }
        for name, remove in ways.items():
            top = self.enterContext(tempfile.TemporaryDirectory(dir="/var/tmp"))
            settings = (f"log.dirs={top}/a,{top}/b", "log.cleaner.backoff.ms=100")
            with self.subTest(name), Observed(*settings, directory=top) as broker:
                self.connect(broker).create_topic("t", 1, SEGMENTS)
                fill(broker, "t", 10)
                wanted = self.verify(broker, "t")
                consumer = self.stall(broker, "t")
                (first,) = pathlib.Path(top).glob(f"*/t-0/{0:020}.log")
                with first.open("rb") as segment:
                    remove()
                    wait_until(lambda: os.fstat(segment.fileno()).st_nlink == 0)
                wait_until(lambda: not broker.removed_segments(), 20)
                self.assertTrue(MEBIBYTE < broker.metric("ottla_sendfile_copied_bytes_total") < len(wanted[0]))
                self.expect_response(consumer, wanted)

    def keeps_orders(self, is_held_by_others):
        size = 512 * MEBIBYTE
        disk = self.enterContext(mounted(size, ["mkfs.ext4", "-q", "-b", "4096", "-m", "0"], ["mount"]))
        broker = self.enterContext(Observed(directory=disk))
        admin = self.connect(broker)
        for topic, partitions, mebibytes in (("large", 2, 80), ("orders", 1, 3), ("live", 1, 1)):
            admin.create_topic(topic, partitions)
            for partition in range(partitions):
                fill(broker, topic, mebibytes, partition)
        wanted = self.verify(broker, "large", 2)
        consumer = self.stall(broker, "large", 2)
        if is_held_by_others:
            for segment in pathlib.Path(broker.data).glob("large-*/*.log"):
                self.enterContext(segment.open("rb"))
        admin = self.connect(broker)
        admin.delete_topic("large")
        admin.delete_topic("orders")
        while not any("the deleted topic large early" in line for line in broker.lines):
            fill(broker, "live", 10)
        # The journals grow with these records, so many more would make the disk short again.
        fill(broker, "live", 30)
        wait_until(lambda: not broker.removed_segments(), 20)
        self.assertEqual([row["topic"] for row in ask(broker, "topic", "trash") if row["complete"]], ["orders"])
        cli(broker, "topic", "undelete", "orders")
        self.assertEqual(admin.end_offset("orders"), 315)
        self.expect_response(consumer, wanted)

    def test_the_trash_gets_the_space_of_a_topic_that_a_consumer_stalls_in(self):
        self.keeps_orders(is_held_by_others=False)

    def test_the_trash_counts_space_that_another_process_still_holds(self):
        self.keeps_orders(is_held_by_others=True)

    def test_many_consumers_of_many_partitions_take_no_mappings_and_share_their_copies(self):
        partitions, count = 140, 40
        top = self.enterContext(tempfile.TemporaryDirectory(dir="/var/tmp"))
        settings = ("ottla.memory.bytes=34359738368", "ottla.open.files=16384", "ottla.trash.retention.ms=0")
        broker = self.enterContext(Observed(*settings, directory=top))
        producer = self.connect(broker)
        producer.create_topic("t", partitions)
        records = batch([os.urandom(70_000)], timestamp=int(time.time() * 1000))
        for partition in range(partitions):
            self.assertEqual(producer.produce("t", records, partition=partition)[0], 0)
        wanted = self.verify(broker, "t", partitions)
        before = len(broker.mappings())
        consumers = [self.stall(broker, "t", partitions) for _ in range(count)]
        self.assertLess(len(broker.mappings()), before + partitions * count // 10)
        # The descriptors do not suffice for all partitions.
        self.assertTrue(100 < broker.metric("ottla_sendfile_open_files") < partitions)
        self.assertGreater(broker.metric("ottla_sendfile_refused_total"), 0)
        self.connect(broker).delete_topic("t")
        wait_until(lambda: broker.metric("ottla_sendfile_open_files") == 0)
        self.assertLess(broker.metric("ottla_sendfile_copied_bytes_total"), 2 * partitions * len(records))
        for consumer in consumers[:3]:
            self.expect_response(consumer, wanted)

    def test_a_response_from_the_page_cache_can_be_throttled(self):
        broker = self.enterContext(Observed(directory=self.enterContext(tempfile.TemporaryDirectory(dir="/var/tmp"))))
        self.connect(broker).create_topic("t", 1)
        fill(broker, "t", 1)
        wanted = self.verify(broker, "t")
        consumer = self.connect(broker)
        entry = {
            "entity": [{"entity_type": "client-id", "entity_name": consumer.client_id}],
            "ops": [{"key": "request_percentage", "value": 0.001, "remove": False}],
        }
        consumer.succeed("AlterClientQuotas", 0, {"entries": [entry]})

        def is_throttled():
            response = consumer.call("Fetch", 6, fetch_request("t", 1))
            self.assertTrue(records_of(response) == wanted)
            return response["throttle_time_ms"] > 0

        wait_until(is_throttled)


if __name__ == "__main__":
    unittest.main()
