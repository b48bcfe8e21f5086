# SPDX-License-Identifier: Apache-2.0
"""Mirrors and the disks: tiered topics on both sides, uploads that lag, and a journal that producers share."""

import concurrent.futures
import pathlib
import shutil
import tempfile
import unittest

from tests.integration import tiered
from tests.integration.disk_full_test import MEBIBYTE, SIZE, small_disk
from tests.integration.mirrors import create, do, failure, records, wait_for
from tests.support.harness import Broker


class Storage(unittest.TestCase):
    def tiered_broker(self, *settings, **options):
        store = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "store")
        store.mkdir()
        return self.enterContext(Broker(*tiered.FAST, f"ottla.remote.storage={store}", *settings, **options)), store

    def test_remote_records_are_copied_and_tiered_again(self):
        source, _ = self.tiered_broker()
        copy, _ = self.tiered_broker()
        plain = self.enterContext(Broker())
        tiered.create(source, "t")
        tiered.produce(source, "t", (f"{number:01000}" for number in range(3000)))
        tiered.wait_until_remote(source, "t")
        for target in (copy, plain):
            create(target, source)
            wait_for(target, "t", log_end=3000)
        tiered.wait_until_remote(copy, "t")
        copy.restart("kill")
        tiered.produce(source, "t", ["last"])
        for target in (copy, plain):
            do(target, "mirror promote m t --execute")
            self.assertEqual(records(target, "t"), records(source, "t"))

    def test_records_that_are_only_in_the_store_are_compared(self):
        (east, _), (west, _) = self.tiered_broker(), self.tiered_broker()
        for topic in ("same", "other"):
            tiered.create(east, topic)
            tiered.produce(east, topic, "abc")
        create(west, east)
        for topic in ("same", "other"):
            wait_for(west, topic, log_end=3)
        do(west, "mirror failover m --all-topics --execute")
        tiered.produce(east, "other", "x")
        for topic in ("same", "other"):
            tiered.produce(west, topic, "d")
            tiered.wait_until_remote(east, topic)
        self.assertIn("lacks: other.", failure(east, f"mirror create m --source {west.address} --adopt"))
        wait_for(east, "other", state="stopped", reason="differs")
        wait_for(east, "same", state="mirroring", log_end=4)

    def test_a_copy_waits_for_its_uploads_before_the_disk_is_full(self):
        source, _ = self.tiered_broker()
        disk = self.enterContext(small_disk())
        copy, store = self.tiered_broker("ottla.shards=1", f"ottla.disk.reserve.bytes={4 * MEBIBYTE}", directory=disk)
        do(copy, "topic create local")
        tiered.create(source, "t")
        tiered.produce(source, "t", ["first"])
        create(copy, source, f"--set max.bytes.per.second={4 * MEBIBYTE}")
        wait_for(copy, "t", log_end=1)
        tiered.wait_until_remote(copy, "t")
        away = store.rename(store.with_name("away"))
        store.touch()
        tiered.produce(source, "t", ["x" * (SIZE // 1000)] * 1000)
        wait_for(copy, "t", reason="waiting for uploads")
        do(copy, "produce local", "a\n")
        self.assertGreater(shutil.disk_usage(disk).free, SIZE // 10)
        store.unlink()
        away.rename(store)
        wait_for(copy, "t", log_end=1001)

    def test_a_copy_shares_the_journal_with_producers(self):
        """The batches are smaller and larger than the mebibyte that a mirror is admitted with."""
        with Broker() as source, Broker("ottla.shards=1", f"ottla.memory.bytes={32 * MEBIBYTE}") as copy:
            do(source, f"topic create t --config max.message.bytes={4 * MEBIBYTE}")
            for size in (100, 20_000, 900_000, 3 * MEBIBYTE) * 5:
                tiered.produce(source, "t", ["x" * size] * 3)
            do(copy, "topic create local")
            with concurrent.futures.ThreadPoolExecutor(4) as pool:
                writes = [pool.submit(tiered.produce, copy, "local", ["y" * 100_000] * 100) for _ in range(20)]
                create(copy, source)
                wait_for(copy, "t", log_end=60)
            for write in writes:
                write.result()
            copy.restart("kill")
            self.assertTrue(records(copy, "t") == records(source, "t"))
            self.assertEqual(tiered.offset(copy, "local", tiered.LOG_END), 2000)
