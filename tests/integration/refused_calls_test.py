# SPDX-License-Identifier: Apache-2.0
"""The broker serves, and keeps its records, where the kernel, a sandbox or a disk refuses what it would like to use."""
import contextlib
import os
import pathlib
import shutil
import sys
import time
import unittest

from tests.integration.many import Limited, produce
from tests.integration.mounts_test import InNamespace
from tests.integration.wire import Wire, batch
from tests.support.harness import OTTLA, Broker, run

HERE = pathlib.Path(__file__).resolve().parent
PARTITIONS = 80  # Enough for a checkpoint to use syncfs.
LARGE = batch([os.urandom(500_000)], timestamp=int(time.time() * 1000))
SMALL = batch([b"small"], timestamp=int(time.time() * 1000))
UNASSIGNED = 16  # A broker sets the offset and the leader epoch in front of this position.


class Refused(Broker):
    def __init__(self, error, calls, *overrides):
        super().__init__("ottla.shards=1", *overrides)
        self.prefix = [sys.executable, str(HERE / "refuse.py"), error, calls]

    def command(self):
        return [*self.prefix, *super().command()]


class FewThreads(Broker):
    """Runs as a user of its own, because root has no such limit."""

    def __init__(self, threads):
        super().__init__("ottla.shards=2", "ottla.io.uring.enable=false")
        user = 2_000_000 + os.getpid()
        os.chown(self.directory, user, user)
        self.prefix = ["prlimit", f"--nproc={threads}", "setpriv", f"--reuid={user}",
                       shutil.copy(OTTLA, os.path.join(self.directory, "ottla"))]

    def command(self):
        return [*self.prefix, *super().command()[1:]]


def connect(broker):
    return contextlib.closing(Wire(broker.port))


def io_counter(broker, name):
    lines = pathlib.Path(f"/proc/{broker.process.pid}/io").read_text().splitlines()
    return int(dict(line.split(": ") for line in lines)[name])


def write(broker, batches):
    with connect(broker) as client:
        client.create_topic("t", PARTITIONS)
        produce(client, "t", range(1, PARTITIONS), SMALL)
        for _ in range(batches):
            produce(client, "t", [0], LARGE)


class RefusedCalls(unittest.TestCase):
    def read(self, broker, batches):
        with connect(broker) as client:
            for offset in range(batches):
                error, _, records = client.fetch("t", 0, offset, limit=len(LARGE))
                self.assertEqual((error, records[UNASSIGNED:] == LARGE[UNASSIGNED:]), (0, True))

    def expect_service(self, broker):
        with broker:
            write(broker, 20)
            for how in ("kill", "stop"):
                broker.restart(how)
                for _ in range(3):  # The third time, the records come from the page cache.
                    self.read(broker, 20)
            self.assertEqual([line for line in broker.lines if "corruption" in line or "offline" in line], [])

    def test_optional_system_calls_may_be_missing_or_forbidden(self):
        for error, calls in [("ENOSYS", "fallocate,io_uring_setup"), ("EINVAL", "sendfile"), ("ENOSYS", "syncfs"),
                             ("EPERM", "syncfs,sync,sync_file_range"), ("EPERM", "preadv2,statfs,statx"),
                             ("EPERM", "io_uring_enter,fallocate,sendfile"), ("ENOSYS", "getrandom")]:
            with self.subTest(calls):
                self.expect_service(Refused(error, calls))

    def test_a_cached_read_that_returns_nothing_is_not_the_end_of_the_file(self):
        # Linux 5.10 returns that for some reads with RWF_NOWAIT.
        with Refused("0", "preadv2") as broker:
            write(broker, 1)
            broker.restart("stop")
            with connect(broker) as client:
                for partition in range(1, PARTITIONS):
                    error, _, records = client.fetch("t", partition, 0)
                    self.assertEqual((error, records[UNASSIGNED:]), (0, SMALL[UNASSIGNED:]))

    def test_without_fallocate_records_are_written_once(self):
        # Direct writes allocate their segments ahead. Without the setting, only a busy disk gets them.
        with Refused("EOPNOTSUPP", "fallocate,io_uring_setup", "ottla.direct.write.min.bytes=49152") as broker:
            write(broker, 400)
            written = io_counter(broker, "wchar")
            # The journal's files are filled with zeros, and their number depends on the disk's speed.
            zeros = sum(path.stat().st_size for path in pathlib.Path(broker.data).glob("ottla-journal/journal-*"))
            ratio = (written - zeros) / (400 * len(LARGE))
            print(f"without fallocate: {ratio:.2f} bytes written for each byte")
            self.assertLess(ratio, 1.5)

    def test_cached_records_are_not_read_from_the_disk_if_the_kernel_does_not_say_what_is_cached(self):
        with Refused("EPERM", "mincore,cachestat") as broker:
            write(broker, 20)
            broker.restart("stop")
            next(pathlib.Path(broker.data, "t-0").glob("*.log")).read_bytes()
            before = io_counter(broker, "read_bytes")
            self.read(broker, 20)
            self.assertLess(io_counter(broker, "read_bytes") - before, 10 * len(LARGE))

    @unittest.skipUnless(os.geteuid() == 0, "only root can run the broker as another user")
    def test_a_limit_on_threads_only_slows_it_down(self):
        for threads in (7, 8, 11):
            with self.subTest(threads):
                self.expect_service(FewThreads(threads))

    @unittest.skipUnless(os.geteuid() == 0, "only root can run the broker as another user")
    def test_optional_threads_leave_the_reserve_to_commits(self):
        with FewThreads(12) as broker:
            write(broker, 20)
            broker.restart("stop")
            self.read(broker, 20)
            with connect(broker) as client:
                produce(client, "t", range(PARTITIONS), SMALL)
            tasks = pathlib.Path(f"/proc/{broker.process.pid}/task")
            names = [path.read_text().strip() for path in tasks.glob("*/comm")]
            pools = ("journal", "metadata", "bulk", "reads", "sends")
            self.assertEqual([names.count(f"ottla-{pool}") for pool in pools], [2, 1, 1, 0, 0])

    def test_a_limit_on_open_files_works_or_is_refused(self):
        for files in (8, 20, 95):
            with Limited(files, "ottla.shards=2") as broker:
                done = run(*broker.command(), check=False, timeout=20)
                self.assertEqual(done.returncode, 1)
                self.assertIn(f"open files is {files}, but this node needs at least 96", done.stderr.decode())
        lowest = Limited(96, "ottla.shards=2")
        lowest.start()
        self.expect_service(lowest)

    def test_an_openssl_without_hashes_is_refused(self):
        with Limited(4096) as broker:
            config = pathlib.Path(broker.directory, "openssl.cnf")
            config.write_text("openssl_conf=a\n[a]\nalg_section=b\n[b]\ndefault_properties=provider=none\n")
            done = run("env", f"OPENSSL_CONF={config}", *broker.command(), check=False, timeout=20)
            self.assertEqual(done.returncode, 1)
            self.assertIn(b"OpenSSL does not provide SHA2-256", done.stderr)

    def test_a_disk_with_sectors_of_16_kib(self):
        self.expect_service(InNamespace(
            "{ test -e image || { truncate -s 1G image && mkfs.xfs -q -b size=16k -s size=16k image; }; }"
            " && mkdir -p data && disk=$(losetup --find --show --sector-size 16384 image)"
            " && { mount $disk data; mounted=$?; losetup --detach $disk; test $mounted = 0; }", "ottla.shards=1"))

    def test_a_read_only_second_directory_is_offline_and_the_first_is_served(self):
        setup = "mkdir -p second && { test -e writable || mount --bind -o ro second second; }"
        with InNamespace(setup, "log.dirs=data,second") as broker:
            writable = pathlib.Path(broker.directory, "writable")
            writable.touch()
            broker.restart("stop")
            write(broker, 1)
            writable.unlink()
            broker.restart("kill")
            self.read(broker, 1)
            listed = run("kcat", "-L", "-b", broker.address).stdout
            self.assertEqual(listed.count(b"leader -1"), PARTITIONS // 2)
            writable.touch()
            broker.restart("stop")
            with connect(broker) as client:
                self.assertEqual({client.end_offset("t", index) for index in range(PARTITIONS)}, {1})


if __name__ == "__main__":
    unittest.main()
