# SPDX-License-Identifier: Apache-2.0
"""A power cut for the disk alone: its file system is cut off under load and loses all that was not synced. What was
acknowledged is there when it is mounted again. With several log.dirs the others go on serving meanwhile."""
import contextlib
import os
import random
import subprocess
import tempfile
import time
import unittest

import disks
from tests.integration import load
from tests.support.harness import Broker, cli, wait_until

ROUNDS = 8
DISK_BYTES = 2048 * disks.MEBIBYTE
END_LIMIT_SECONDS = 30
SETTINGS = ("ottla.shards=2", f"ottla.disk.reserve.bytes={16 * disks.MEBIBYTE}")


class PowerCut(unittest.TestCase):
    def setUp(self):
        self.chance = random.Random(load.SEED)

    def test_what_was_acknowledged_survives_power_cuts_under_load(self):
        with disks.disk(DISK_BYTES) as disk:
            broker = Broker(*SETTINGS, directory=disk.folder)
            broker.start()
            self.addCleanup(broker.__exit__, None)
            work = load.Load(broker)
            work.topic("idempotent", 2, {"idempotent": True}, {"idempotent": True, "acks": 1})
            work.topic("plain", 2, {"depth": 20, "makers": load.MAKERS[:3]})
            # These go straight to their segments.
            work.topic("large", 2, {"depth": 2, "makers": [load.Maker(0, 64, b"x" * 1000)]},
                       configs=("segment.bytes=16777216",), readers=0)
            for _ in range(ROUNDS):
                work.start()
                work.wait_until_written()
                time.sleep(self.chance.random() / 2)
                disk.cut_off()
                self.assertNotEqual(broker.process.wait(END_LIMIT_SECONDS), 0, "it has lost its only directory")
                broker.kill()
                work.join()
                said = "".join(broker.lines)
                self.assertIn(broker.data, said)
                self.assertIn("offline", said)
                disk.unmount()
                disk.mount()
                broker.overrides = [*SETTINGS, *load.flushing(self.chance)]
                broker.start()
                work.check()
            print(f"{work.check()} batches, seed {load.SEED}")
            broker.stop()
            work.check_files(broker.data)

    def test_a_relaxed_topic_loses_only_a_tail_and_a_synced_one_beside_it_nothing(self):
        with disks.disk(DISK_BYTES) as disk:
            broker = Broker(*SETTINGS, directory=disk.folder)
            broker.start()
            self.addCleanup(broker.__exit__, None)
            work = load.Load(broker)
            work.topic("synced", 1, {"idempotent": True, "depth": 1})
            work.topic("relaxed", 4, {"depth": 4, "makers": [load.Maker(0, 64, b"x" * 1000)]}, {},
                       configs=load.RELAXED, readers=0)
            lost = 0
            for _ in range(ROUNDS):
                work.start()
                work.wait_until_written()
                time.sleep(self.chance.random() / 2)
                disk.cut_off()
                broker.kill()
                work.join()
                disk.unmount()
                disk.mount()
                broker.overrides = [*SETTINGS, *load.flushing(self.chance)]
                broker.lines.clear()
                broker.start()
                lost += sum(self.forget_tail(broker, one) for one in work.ledgers if one.topic == "relaxed")
                work.check()
                self.assertNotRegex("".join(broker.lines), "corrupt|damage|rebuil")
            kept = work.check()
            print(f"{kept} batches, {lost} relaxed ones were lost, seed {load.SEED}")
            self.assertLess(lost, kept)
            broker.stop()
            work.check_files(broker.data)

    def test_a_sync_that_succeeds_after_the_cut_acknowledges_nothing(self):
        """ext4 reports success without a commit if the cut comes while the syncing thread waits for a CPU. Here strace
        gives that result, and holds the thread until the cut is done."""
        with (disks.disk(DISK_BYTES) as disk,
              Broker("ottla.io.uring.enable=false", f"log.dirs={disk.folder}/data", "metadata.log.dir=metadata",
                     *SETTINGS) as broker,
              contextlib.closing(load.Wire(broker.port)) as wire):
            wire.create_topic("t", 1)
            self.assertEqual(wire.produce("t", load.MAKERS[0].batch(b"before")), (0, 0))
            words = ["timeout", str(END_LIMIT_SECONDS), "strace", "-f", "-y", "-p", str(broker.process.pid),
                     "-e", "trace=fdatasync", "-e", "inject=fdatasync:retval=0:delay_exit=600s"]
            with subprocess.Popen(words, stderr=subprocess.PIPE, text=True) as tracer:
                self.assertIn("attached", tracer.stderr.readline())
                wire.send_produce("t", load.MAKERS[0].batch(b"during"))
                self.assertTrue(any("ottla-journal/journal" in line or "ottla-journal/commits" in line for line in tracer.stderr))
                disk.cut_off()
                tracer.terminate()
                tracer.communicate()
            with contextlib.suppress(ConnectionError):
                self.assertNotEqual(wire.receive_produce()[0], 0)
            broker.wait_for_log("offline")

    def forget_tail(self, broker, ledger):
        wire = load.Wire(broker.port)
        end = wire.end_offset(ledger.topic, ledger.partition)
        wire.close()
        gone = [base for base in ledger.acknowledged if base >= end]
        for base in gone:
            del ledger.acknowledged[base]
        return len(gone)


class Several(unittest.TestCase):
    def test_a_directory_whose_disk_fails_goes_offline_alone_and_comes_back_whole(self):
        with disks.disk(DISK_BYTES) as disk, tempfile.TemporaryDirectory(prefix="ottla-several-") as directory:
            sound, failing = os.path.join(directory, "sound"), os.path.join(disk.folder, "data")
            broker = Broker(*SETTINGS, f"log.dirs={sound},{failing}", directory=directory)
            broker.start()
            self.addCleanup(broker.__exit__, None)
            work = load.Load(broker)
            work.topic("spread", 8, {"idempotent": True}, {})
            broker.restart("stop")  # Now each partition has its files.
            for _ in range(3):
                self.fail_under_load(broker, work, disk, failing)
            broker.stop()
            work.check_files(sound, failing)

    def fail_under_load(self, broker, work, disk, failing):
        work.start()
        work.wait_until_written()
        there = {name for name in os.listdir(failing) if name.startswith("spread-")}
        self.assertTrue(0 < len(there) < 8, f"{there} of 8 partitions are in one of two directories")
        before = len(broker.lines)
        disk.cut_off()
        wait_until(lambda: any("offline" in line and failing in line for line in broker.lines[before:]),
                   END_LIMIT_SECONDS, what="a line of its log says that the directory is offline", pause=0.01)
        here = [one for one in work.actors if isinstance(one, load.Writer) and one.ledger.name not in there]
        for writer in here:
            writer.enough.clear()
        for writer in here:
            self.assertTrue(writer.enough.wait(END_LIMIT_SECONDS), f"{writer.ledger.name} is not served any more")
        self.answers_storage_error(broker, there)
        work.stop()
        cli(broker, "topic", "list")
        self.assertIsNone(broker.process.poll(), "it ended with one of two directories")
        broker.kill()
        disk.unmount()
        disk.mount()
        broker.start()
        work.check()

    def answers_storage_error(self, broker, there):
        wire = load.Wire(broker.port)
        for name in there:
            partition = int(name.rpartition("-")[2])
            self.assertEqual(wire.produce("spread", load.MAKERS[0].batch(b"refused"), partition=partition)[0],
                             load.KAFKA_STORAGE_ERROR, f"a write to {name}")
            self.assertEqual(wire.fetch("spread", partition, 0)[0], load.KAFKA_STORAGE_ERROR, f"a read of {name}")
        wire.close()


if __name__ == "__main__":
    unittest.main()
