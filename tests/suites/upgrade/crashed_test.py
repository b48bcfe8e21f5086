# SPDX-License-Identifier: Apache-2.0
"""What one version leaves behind after `kill -9`, opened by the other."""

import contextlib
import hashlib
import itertools
import pathlib
import re
import unittest

from tests.integration import load
from tests.integration.wire import Wire
from tests.suites.upgrade import old_release
from tests.support.harness import OTTLA, Broker, run

OLD = old_release.program()
MAKERS = (load.Maker(0, 64, b"x" * 1000), load.Maker(0, 1, b"small"))
PARTITIONS = range(8)
# The newest journal format that the old release reads and writes.
OLD_FORMAT = {"0.1.0": 1, "0.2.0": 2, "0.3.0": 3, "0.4.0": 4, "0.5.0": 4}[old_release.RELEASE]
# The settings that lead to each format. Format 4 also needs a slow disk, on which shards share their commits.
SETTINGS = {
    1: [],
    2: ["ottla.shards=1"],
    3: ["ottla.shards=1", "ottla.durability=relaxed"],
    4: ["ottla.shards=2", "ottla.io.uring.enable=false"],
}
SLOW_DISK = "strace -D -f --seccomp-bpf -o /dev/null -e trace=fdatasync -e inject=fdatasync:delay_exit=20ms".split()


def setUpModule():
    run("ip", "link", "set", "lo", "up")  # The suite has its own network namespace.


class EitherVersion(Broker):
    def __init__(self, program, journal_format):
        super().__init__(*SETTINGS[journal_format])
        self.journal_format = journal_format
        self.program = [*(SLOW_DISK if journal_format == 4 else []), program]

    def command(self):
        return [*self.program, *super().command()[1:]]

    def start_as(self, program):
        self.program = [program]
        self.start()


def newest_format(broker):
    """Of all groups in the journals (docs/FORMATS.md)."""
    patterns = ("ottla-journal/journal-*", ".ottla-journal-*")
    contents = [path.read_bytes() for pattern in patterns for path in pathlib.Path(broker.data).glob(pattern)]
    versions = [version for one in contents for version in re.findall(rb"OTTLAJ01.{36}(..)", one, re.DOTALL)]
    return max(1, *map(int.from_bytes, versions))


def write_and_kill(broker):
    """Large and small batches by turns, until the journal has its format. Returns their digests by partition."""
    sent = {partition: [] for partition in PARTITIONS}
    with contextlib.ExitStack() as stack:
        # The requests of one connection would be served one after the other.
        wires = [stack.enter_context(contextlib.closing(Wire(broker.port))) for _ in PARTITIONS]
        wires[0].create_topic("t", len(PARTITIONS))
        for number in itertools.count(1):
            for partition, wire in enumerate(wires):
                # Large batches are written directly, and their commits are not shared.
                batch = MAKERS[number % 2 if number <= 20 else 1].batch(f"{partition} {number}".encode())
                wire.send_produce("t", batch, partition=partition)
                sent[partition].append(load.digest(batch))
            errors = {wire.receive_produce()[0] for wire in wires}
            assert errors == {0}, errors
            if number % 30 == 0 and (number == 300 or newest_format(broker) >= broker.journal_format):
                break
    broker.kill()
    assert newest_format(broker) == broker.journal_format, f"the journal has format {newest_format(broker)}"
    return sent


def stored(broker):
    with contextlib.closing(Wire(broker.port)) as wire:
        return {part: [load.digest(one) for _, _, one in load.read(wire, "t", part)] for part in PARTITIONS}


def files(directory):
    paths = (path for path in pathlib.Path(directory).rglob("*") if path.is_file())
    return {path: hashlib.sha256(path.read_bytes()).hexdigest() for path in paths}


class AfterACrash(unittest.TestCase):
    def test_every_journal_format_is_tried(self):
        header = (old_release.ROOT / "src/storage/journal/journal_format.h").read_text()
        self.assertEqual(max(map(int, re.findall(r"JournalVersion = (\d+);", header))), max(SETTINGS))

    def test_this_version_replays_each_format_of_the_old_one(self):
        for journal_format in range(min(2, OLD_FORMAT), OLD_FORMAT + 1):
            with self.subTest(format=journal_format), EitherVersion(OLD, journal_format) as broker:
                sent = write_and_kill(broker)
                broker.start_as(OTTLA)
                self.assertEqual(stored(broker), sent)

    def expect_refusal(self, broker):
        before = files(broker.data)
        broker.program = [OLD]
        for command in (broker.command(), [OLD, "storage", "close", broker.data]):
            refused = run(*command, check=False)
            self.assertNotEqual(refused.returncode, 0)
            self.assertIn(b"ottla+needs-0.6.0", refused.stdout + refused.stderr)
        self.assertEqual(files(broker.data), before)

    def test_the_old_version_refuses_each_format_and_changes_nothing(self):
        for journal_format in range(2, max(SETTINGS) + 1):
            with self.subTest(format=journal_format), EitherVersion(OTTLA, journal_format) as broker:
                sent = write_and_kill(broker)
                self.expect_refusal(broker)
                broker.start_as(OTTLA)
                broker.stop()
                broker.start_as(OLD)
                self.assertEqual(stored(broker), sent)

    def test_the_old_version_refuses_a_copy_without_the_hidden_files(self):
        with EitherVersion(OTTLA, 2) as broker:
            sent = write_and_kill(broker)
            run("bash", "-c", 'cd "$0" && mv data old && mkdir data && cp -r old/* data', broker.directory)
            pathlib.Path(broker.data, ".lock").touch()
            self.expect_refusal(broker)
            run(OTTLA, "storage", "close", broker.data)
            broker.start_as(OLD)
            self.assertEqual(stored(broker), sent)

    def test_this_version_starts_where_rm_has_left_the_hidden_files_of_the_old_one(self):
        with EitherVersion(OLD, min(2, OLD_FORMAT)) as broker:
            write_and_kill(broker)
            run("bash", "-c", 'rm -rf "$0"/*', broker.data)
            broker.start_as(OTTLA)
            broker.wait_for_log("ottla-set-aside-")
