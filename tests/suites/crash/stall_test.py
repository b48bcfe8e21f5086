# SPDX-License-Identifier: Apache-2.0
"""The disk of one log directory stops completing writes while ext4 commits its journal, so that every change to a
file's times has to wait. The broker's one shard must go on serving its other directory."""

import contextlib
import os
import pathlib
import shutil
import struct
import subprocess
import tempfile
import unittest
from concurrent import futures

import disks
from tests.integration import load
from tests.integration.wire import Wire, text
from tests.support.harness import OTTLA, Broker, cli, run, wait_until

REFUSE = pathlib.Path(__file__).resolve().parents[2] / "integration/refuse.py"
NOBODY = 65534
SMALL, LARGE = load.Maker(), load.Maker(0, 64, b"x" * 1000)
LARGE_BATCHES = 200
MANY = 24
# The stall has no end before the healthy directory has responded, so this only limits a failing test.
LIMIT_SECONDS = 20


class OnTwoDisks(Broker):
    def __init__(self, directory, stalling):
        dirs = f"log.dirs={directory}/healthy,{stalling}"
        super().__init__("ottla.shards=1", f"ottla.disk.reserve.bytes={disks.MEBIBYTE}", dirs, directory=directory)
        self.program = [OTTLA]

    def command(self):
        return [*self.program, *super().command()[1:]]


class StalledDisk(unittest.TestCase):
    def setUp(self):
        # The disk is a file on another one, which can be frozen.
        self.below = self.enterContext(disks.disk(1024 * disks.MEBIBYTE))
        disk = disks.Disk(self.below.folder, 768 * disks.MEBIBYTE)
        disk.mount()
        self.addCleanup(disk.unmount)
        self.data = pathlib.Path(disk.folder, "data")
        self.broker = self.enterContext(OnTwoDisks(self.enterContext(tempfile.TemporaryDirectory()), self.data))
        wire = self.connect()
        for topic in "ab":
            wire.create_topic(topic, 1)
            for number in range(LARGE_BATCHES):
                self.assertEqual(wire.produce(topic, LARGE.batch(b"%d" % number))[0], 0)
        self.broker.restart("stop")  # The records are now only in segments, and those are cached.
        (self.stalling,) = (topic for topic in "ab" if (self.data / f"{topic}-0").exists())
        (self.healthy,) = set("ab") - {self.stalling}

    def connect(self):
        return self.enterContext(contextlib.closing(Wire(self.broker.port, LIMIT_SECONDS)))

    def restart(self, as_another_user=False, without_cachestat=False):
        self.broker.stop()
        if as_another_user:
            os.chmod(pathlib.Path(self.below.folder).parent, 0o755)
            run("chmod", "-R", "a+rwX", self.broker.directory, str(self.data))
            program = shutil.copy(OTTLA, f"{self.broker.directory}/ottla")
            self.broker.program = ["setpriv", f"--reuid={NOBODY}", program]
        if without_cachestat:
            self.broker.program[:0] = ["python3", str(REFUSE), "ENOSYS", "cachestat"]
        self.broker.start()

    @contextlib.contextmanager
    def stalled(self):
        device = self.data.stat().st_dev
        in_flight = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/inflight")
        run("sync", "--file-system", str(self.data))
        # This puts every inode into the next commit, and makes the next read update its access time.
        for path in [self.data, *self.data.rglob("*")]:
            with contextlib.suppress(FileNotFoundError):
                os.utime(path, (1, path.stat().st_mtime))
        run("fsfreeze", "--freeze", self.below.folder)
        with subprocess.Popen(["sync", self.data]):
            try:
                wait_until(lambda: in_flight.read_text().split()[1] != "0")
                yield
            finally:
                run("fsfreeze", "--unfreeze", self.below.folder)

    def assert_healthy_directory_serves(self):
        wire = self.connect()
        for number in range(50):
            self.assertEqual(wire.produce(self.healthy, SMALL.batch(b"during"))[0], 0)
            self.assert_fetched(wire.fetch(self.healthy, 0, number * LARGE.count), number * LARGE.count)

    def assert_fetched(self, response, offset):
        error, _, data = response
        self.assertEqual((error, next(load.split(data))[0]), (0, offset))

    def test_a_commit_waits_alone(self):
        wire = self.connect()
        self.assertEqual(wire.produce(self.stalling, SMALL.batch(b"before"))[0], 0)
        with self.stalled():
            wire.send_produce(self.stalling, SMALL.batch(b"during"))
            self.assert_healthy_directory_serves()
        self.assertEqual(wire.receive_produce()[0], 0)

    def test_direct_writes_to_many_segments_wait_alone(self):
        """Each of them blocks a thread."""
        self.broker.overrides.append("ottla.direct.write.min.bytes=1")
        self.restart()
        wire = self.connect()
        wire.create_topic("many", 2 * MANY)
        for _ in range(10):
            for partition in range(2 * MANY):
                self.assertEqual(wire.produce("many", LARGE.batch(b"before"), partition=partition)[0], 0)
        stalling = [int(path.name.removeprefix("many-")) for path in self.data.glob("many-*")]
        # In one request, so that one commit has them all.
        batch = LARGE.batch(b"during")
        body = text(None) + struct.pack(">hii", -1, 30000, 1) + text("many") + struct.pack(">i", len(stalling))
        body += b"".join(struct.pack(">ii", partition, len(batch)) + batch for partition in stalling)
        with self.stalled():
            wire.send(0, 7, body)
            self.assert_healthy_directory_serves()
        self.assertEqual(wire.receive_produce()[0], 0)

    def test_a_deletion_waits_alone(self):
        """Its operations on names block every thread that they get."""
        wire = self.connect()
        for topic in ("kept", "deleted"):
            wire.create_topic(topic, 8 * MANY)
            for partition in range(8 * MANY):
                self.assertEqual(wire.produce(topic, SMALL.batch(b"before"), partition=partition)[0], 0)
        self.restart()  # No file of these topics is open.
        healthy = [partition for partition in range(8 * MANY) if not (self.data / f"kept-{partition}").exists()]
        wire, deleting = self.connect(), self.connect()
        with futures.ThreadPoolExecutor() as threads, self.stalled():
            deleted = threads.submit(deleting.delete_topic, "deleted")
            wait_until(lambda: b"deleted" not in cli(self.broker, "topic", "list").stdout)
            self.assert_healthy_directory_serves()
            for partition in healthy:
                self.assert_fetched(wire.fetch("kept", partition, 0), 0)
        deleted.result()

    def test_the_last_reader_of_a_removed_segment_leaves(self):
        """The last close of a file without a name frees its blocks."""
        self.broker.overrides += ["log.retention.check.interval.ms=100", "socket.send.buffer.bytes=65536",
                                  f"log.segment.bytes={disks.MEBIBYTE}"]
        self.restart()
        wire, reader = self.connect(), self.connect()
        self.assertEqual(wire.produce(self.stalling, SMALL.batch(b"rolls"))[0], 0)  # Only a closed segment is removed.
        self.assert_fetched(wire.fetch(self.stalling, 0, 0, limit=8 * disks.MEBIBYTE), 0)  # This verifies the records.
        fetch = struct.pack(">iiiibi", -1, 0, 1, 8 * disks.MEBIBYTE, 0, 1) + text(self.stalling)
        reader.send(1, 6, fetch + struct.pack(">iiqqi", 1, 0, 0, -1, 8 * disks.MEBIBYTE))
        reader.take(1000)
        self.assertEqual(wire.delete_records(self.stalling, 0, LARGE_BATCHES * LARGE.count)[0], 0)
        wait_until(lambda: not (self.data / f"{self.stalling}-0/{0:020}.log").exists())
        with self.stalled():
            reader.close()
            self.assert_healthy_directory_serves()

    def check_cached_fetches(self):
        """A shard copies the first of these itself. The second is sent from the page cache once it was verified."""
        fetches = [(self.connect(), 0, 1000), (self.connect(), 10 * LARGE.count, disks.MEBIBYTE)]
        for wire, offset, limit in fetches[1:]:
            self.assert_fetched(wire.fetch(self.stalling, 0, offset, limit=limit), offset)
        with futures.ThreadPoolExecutor() as threads, self.stalled():
            waiting = [threads.submit(wire.fetch, self.stalling, 0, at, 0, limit) for wire, at, limit in fetches]
            self.assert_healthy_directory_serves()
        for response, (_, offset, _) in zip(waiting, fetches, strict=True):
            self.assert_fetched(response.result(), offset)

    def test_fetches_of_cached_records(self):
        self.check_cached_fetches()

    def test_fetches_before_linux_6_5(self):
        self.restart(without_cachestat=True)
        self.check_cached_fetches()

    def test_fetches_from_files_of_another_user(self):
        self.restart(as_another_user=True)
        self.check_cached_fetches()

    def test_fetches_from_files_of_another_user_before_linux_6_5(self):
        self.restart(as_another_user=True, without_cachestat=True)
        self.check_cached_fetches()
