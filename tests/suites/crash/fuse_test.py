# SPDX-License-Identifier: Apache-2.0
"""Power cuts of a FUSE server, which learns nothing of RWF_DSYNC, sync_file_range or syncfs."""

import contextlib
import pathlib
import subprocess
import tempfile
import unittest

from tests.integration import load
from tests.integration.wire import Wire
from tests.support.harness import Broker

HERE = pathlib.Path(__file__).resolve().parent
# More than a checkpoint would sync one by one on a file system with syncfs.
PARTITIONS = 100


class OnFuse(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        subprocess.run([HERE.parents[2] / "dev", "install", "python3-pyfuse3", "fuse3"], check=True)

    def check_power_cut(self, end, *settings):
        """`end` is what happens to the broker between its last acknowledgement and the power cut."""
        mount, survivors = (self.enterContext(tempfile.TemporaryDirectory()) for _ in range(2))
        sent = [load.Maker().batch(str(number).encode()) for number in range(2 * PARTITIONS)]
        command = [HERE / "fuse_server.py", mount, survivors]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as server:
            self.assertEqual(server.stdout.readline(), b"mounted\n")
            with Broker("ottla.shards=1", *settings, directory=mount) as broker:
                with contextlib.closing(Wire(broker.port)) as wire:
                    wire.create_topic("t", PARTITIONS)
                    for number, batch in enumerate(sent):
                        self.assertEqual(wire.produce("t", batch, partition=number % PARTITIONS)[0], 0)
                end(broker)
        self.assertEqual(server.returncode, 0)
        with Broker(directory=survivors) as broker, contextlib.closing(Wire(broker.port)) as wire:
            for partition in range(PARTITIONS):
                stored = [load.digest(batch) for _, _, batch in load.read(wire, "t", partition)]
                self.assertEqual(stored, list(map(load.digest, sent[partition::PARTITIONS])), partition)

    def test_what_was_acknowledged_survives(self):
        for setting in ("ottla.io.uring.enable=true", "ottla.direct.write.min.bytes=1"):
            with self.subTest(setting):
                self.check_power_cut(Broker.kill, setting)

    def test_it_survives_after_a_clean_shutdown_has_removed_the_journal(self):
        self.check_power_cut(Broker.stop)

    def test_it_survives_after_a_replay_has_removed_the_journal(self):
        def replay(broker):
            broker.restart("kill")
            with contextlib.closing(Wire(broker.port)) as wire:
                wire.create_topic("later", 1)  # Its first record waits for the end of the recovery.
                self.assertEqual(wire.produce("later", load.Maker().batch(b"one"))[0], 0)

        self.check_power_cut(replay)
