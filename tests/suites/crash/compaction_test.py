# SPDX-License-Identifier: Apache-2.0
"""Partitions on four shards compete for a small dedupe buffer, while the broker is killed and its disk loses power."""

import pathlib
import random
import time
import unittest

import disks
from tests.integration import load
from tests.support.harness import Broker

PARTITIONS = 4
KEYS = 24_000  # More than half of what the buffer holds.
BATCH = 500
SETTINGS = (
    f"ottla.shards={PARTITIONS}",
    f"ottla.disk.reserve.bytes={16 * disks.MEBIBYTE}",
    f"log.cleaner.dedupe.buffer.size={disks.MEBIBYTE}",
    "log.cleaner.io.buffer.size=65536",
    "log.cleaner.backoff.ms=20",
)


def batch_of(pairs):
    records = b"".join(load.record(delta, value, key) for delta, (key, value) in enumerate(pairs))
    return load.seal(len(pairs), records, int(time.time() * 1000))


def stored(broker, partition):
    wire = load.Wire(broker.port)
    found = [pair for _, _, batch in load.read(wire, "table", partition) for pair in load.records(batch)]
    wire.close()
    return found


class Compaction(unittest.TestCase):
    def fill(self, broker):
        """The first segment loses nothing. Returns what a consumer must get in the end."""
        pairs = [(b"%d" % key, b"old" * 40) for key in range(KEYS)]
        pairs += [(b"%d" % key, b"new" * 40) for key in range(KEYS // 2, KEYS, 2)]
        last = (b"rolls", b"x" * 1_040_000)
        batches = [batch_of(pairs[at : at + BATCH]) for at in range(0, len(pairs), BATCH)] + [batch_of([last])]
        wire = load.Wire(broker.port)
        wire.create_topic("table", PARTITIONS, {"cleanup.policy": "compact", "segment.bytes": str(disks.MEBIBYTE)})
        for partition in range(PARTITIONS):
            for batch in batches:
                self.assertEqual(wire.produce("table", batch, partition=partition)[0], 0)
        wire.close()
        return dict([*pairs, last])

    def test_shards_take_turns_and_keep_unchanged_segments_across_crashes(self):
        chance = random.Random(load.SEED)
        with (
            disks.disk(1024 * disks.MEBIBYTE) as disk,
            Broker(*SETTINGS, "log.cleaner.enable=false", directory=disk.folder) as broker,
        ):
            table = self.fill(broker)
            broker.stop()
            first_segments = sorted(pathlib.Path(broker.data).glob(f"table-*/{0:020}.log"))
            inodes = [path.stat().st_ino for path in first_segments]
            self.assertEqual(len(inodes), PARTITIONS)
            broker.overrides = [*SETTINGS, "log.cleaner.io.max.bytes.per.second=30000000"]
            for number in range(6):
                broker.start()
                # It strikes while a segment is rewritten, if one is left.
                deadline = time.monotonic() + 3
                while time.monotonic() < deadline and not any(pathlib.Path(broker.data).glob("table-*/*.cleaned")):
                    time.sleep(0.005)
                time.sleep(chance.random() / 8)
                if number % 2 == 0:
                    broker.kill()
                    continue
                disk.cut_off()
                broker.kill()
                disk.unmount()
                disk.mount()
            broker.start()
            deadline = time.monotonic() + 120
            for partition in range(PARTITIONS):
                while len(found := stored(broker, partition)) > len(table):
                    self.assertLess(time.monotonic(), deadline, f"table-{partition} is not compacted")
                    time.sleep(0.2)
                self.assertTrue(dict(found) == table, f"table-{partition} has other values, seed {load.SEED}")
            broker.wait_for_log("after waiting for the dedupe buffer")
            broker.stop()
            for line in broker.lines:
                if "compacted table-" in line:
                    self.assertIn(f"up to offset {KEYS + KEYS // 4} ", line, "it took several rounds")
            self.assertEqual([path.stat().st_ino for path in first_segments], inodes)


if __name__ == "__main__":
    unittest.main()
