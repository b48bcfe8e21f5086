# SPDX-License-Identifier: Apache-2.0
"""Power cuts on the model of a slow cloud volume (bench/volume), where the default settings lead to shared commits
and to direct writes of small batches."""
import contextlib
import os
import pathlib
import random
import subprocess
import tempfile
import time
import unittest

import disks
from bench.volume import volume
from tests.integration import load
from tests.support.harness import Broker

MODEL = pathlib.Path(__file__).resolve().parents[3] / "bench/volume"
ROUNDS = 3
LIMITS = volume.GP3.slowed(8)
PATIENCE_SECONDS = 60


def has_shared_commits(data):
    with contextlib.suppress(FileNotFoundError):
        content = (data / "ottla-journal/commits").read_bytes()
        return content.count(b"OTTLAP01") > 200
    return False


def has_direct_writes(data):
    """Only they leave zeros at the end of a segment."""
    def ends_with_zeros(path):
        with path.open("rb") as file:
            return os.pread(file.fileno(), 16, max(path.stat().st_size - 16, 0)) == bytes(16)
    return sum(map(ends_with_zeros, data.glob("load-*/*.log"))) > 12


class OnVolume(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        program = os.path.join(cls.enterClassContext(tempfile.TemporaryDirectory()), "device")
        subprocess.run([os.environ.get("CXX", "c++"), "-std=c++2b", "-O1", MODEL / "device.cc", "-o", program],
                       check=True)
        cls.volume, = cls.enterClassContext(volume.volumes(program, 1))

    def cut_power(self, kind, shards, partitions, writer, is_on_path):
        chance = random.Random(load.SEED)
        self.volume.format(kind)
        broker = Broker(f"ottla.shards={shards}", directory=str(self.volume.path))
        self.addCleanup(broker.__exit__, None)
        self.volume.limit(LIMITS)
        broker.start()
        work = load.Load(broker)
        work.topic("load", partitions, writer, configs=("segment.bytes=8388608",), readers=0)
        for number in range(ROUNDS):
            work.start()
            work.wait_until_written()
            deadline = time.monotonic() + PATIENCE_SECONDS
            while not is_on_path(pathlib.Path(broker.data)):
                self.assertLess(time.monotonic(), deadline, f"not {is_on_path.__name__}")
                time.sleep(0.2)
            time.sleep(2 * chance.random())
            disks.cut_off(self.volume.path)
            broker.kill()
            work.join()
            self.volume.limit(volume.UNLIMITED)
            disks.unmount(self.volume.path)
            self.volume.mount(kind)
            broker.overrides = [f"ottla.shards={shards}", f"ottla.io.uring.enable={'true' if number else 'false'}"]
            broker.start()
            work.check()
            self.assertNotRegex("".join(broker.lines), "corrupt|damage|rebuil")
            self.volume.limit(LIMITS)
        print(f"{kind}: {work.check()} batches, seed {load.SEED}")
        broker.stop()
        self.assertNotIn("ottla-journal", os.listdir(broker.data))
        work.check_files(broker.data)
        self.doCleanups()

    def test_shared_commits_survive(self):
        for kind in volume.MKFS:
            self.cut_power(kind, 4, 8, {"idempotent": True, "makers": load.MAKERS[:1]}, has_shared_commits)

    def test_a_backlog_of_small_batches_survives(self):
        for kind in volume.MKFS:
            self.cut_power(kind, 1, 24, {"depth": 8, "makers": [load.Maker(0, 16, b"x" * 1000)]}, has_direct_writes)
