# SPDX-License-Identifier: Apache-2.0
"""A log keeps its remote part when it is opened without its topic's settings, as by `ottla storage close`."""

import pathlib
import tempfile
import unittest

from tests.integration.tiered import FAST, LOG_START, consume, create, offset, produce, wait_until_remote
from tests.support.harness import OTTLA, Broker, run

LINES = [f"{number:01000}" for number in range(2500)]


class StorageClose(unittest.TestCase):
    def setUp(self):
        store = self.enterContext(tempfile.TemporaryDirectory())
        self.node = self.enterContext(Broker(f"ottla.remote.storage={store}", *FAST))
        create(self.node, "events")
        produce(self.node, "events", LINES)
        wait_until_remote(self.node, "events")

    def close_and_read(self):
        run(OTTLA, "storage", "close", self.node.data)
        self.node.start()
        self.assertEqual(offset(self.node, "events", LOG_START), 0)
        self.assertTrue(consume(self.node, "events") == LINES)

    def test_after_a_kill(self):
        self.node.kill()
        self.close_and_read()

    def test_after_a_clean_stop(self):
        self.node.stop()
        self.close_and_read()

    def test_with_only_the_files_that_kafka_writes(self):
        self.node.stop()
        for path in pathlib.Path(self.node.data).rglob("*.ottla-*"):
            path.unlink()
        self.close_and_read()


if __name__ == "__main__":
    unittest.main()
