# SPDX-License-Identifier: Apache-2.0
"""What a consumer gets from a log that compaction or DeleteRecords has changed."""

import contextlib
import pathlib
import struct
import time
import unittest

from tests.integration.messages import Connection
from tests.integration.wire import Wire, batch, record, seal, varint
from tests.support.harness import Broker, wait_until

EPOCHS = 5
COMPACTED = {"cleanup.policy": "compact", "segment.ms": "1000", "min.cleanable.dirty.ratio": "0"}


def headers(data):
    """(base offset, number of records) of each batch."""
    found = []
    while len(data) >= 61:
        base, length, count = struct.unpack_from(">qi45xi", data)
        found.append((base, count))
        data = data[12 + length:]
    return found


def compact_across_epochs(broker, topic, value_bytes=10):
    """Writes one key in five leader epochs and then another, and waits until only offsets 4 and 5 have a record."""
    now = int(time.time() * 1000)
    for epoch in range(EPOCHS):
        broker.restart("stop")
        with contextlib.closing(Wire(broker.port)) as wire:
            if epoch == 0:
                wire.create_topic(topic, 1, COMPACTED)
            assert wire.produce(topic, seal(1, record(0, b"v" * value_bytes, b"key"), now - 60_000)) == (0, epoch)
    with contextlib.closing(Wire(broker.port)) as wire:
        assert wire.produce(topic, seal(1, record(0, b"last", b"other"), now)) == (0, EPOCHS)
        wait_until(lambda: all(base >= 4 or not count for base, count in headers(wire.fetch(topic, 0, 0)[2])))


class LogShapes(unittest.TestCase):
    def test_the_empty_batches_of_leader_epochs_are_stored_but_not_served(self):
        broker = self.enterContext(Broker("log.cleaner.backoff.ms=50"))
        compact_across_epochs(broker, "t", 300_000)
        broker.restart("stop")
        stored = b"".join(path.read_bytes() for path in sorted(pathlib.Path(broker.data, "t-0").glob("*.log")))
        self.assertEqual(headers(stored), [(1, 0), (2, 0), (3, 0), (4, 1), (5, 1)])
        wire = self.enterContext(contextlib.closing(Wire(broker.port)))
        # A range that is read repeatedly is sent straight from its file.
        for offset in [0] * 4 + [1, 2, 3, 4]:
            for limit, committed in ((1 << 20, 0), (1 << 20, 1), (1, 0), (130, 1)):
                found = headers(wire.fetch_all("t", 0, offset, limit=limit, committed=committed)[-1])
                self.assertIn(found, ([(4, 1)], [(4, 1), (5, 1)]))

    def test_the_max_timestamp_is_that_of_the_remaining_records(self):
        wire = self.enterContext(contextlib.closing(Connection(self.enterContext(Broker()).port)))
        wire.create_topic("t", 1, {"retention.ms": "-1"})
        bodies = [b"\0" + varint(time) + varint(delta) + b"\1\1\0" for delta, time in enumerate((0, -30, -20))]
        for records in (seal(3, b"".join(varint(len(body)) + body for body in bodies), 90), batch([b"a"], 10),
                        batch([b"b"], 50), batch([b"c"], 20)):
            self.assertEqual(wire.produce("t", records)[0], 0)
        request = {"replica_id": -1, "topics": [{"name": "t", "partitions": [{"timestamp": -3}]}]}
        for start, expected in enumerate([(0, 90), (2, 70), (2, 70), (4, 50), (4, 50), (5, 20), (-1, -1)]):
            self.assertEqual(wire.delete_records("t", 0, start), (0, start))
            found = wire.succeed("ListOffsets", 7, request)["topics"][0]["partitions"][0]
            self.assertEqual((found["offset"], found["timestamp"]), expected)


if __name__ == "__main__":
    unittest.main(verbosity=2)
