# SPDX-License-Identifier: Apache-2.0
"""A fetch or a lookup by time reads no more because of what lies after it. Costs are bytes that the broker reads.

The logs are written as files, with an index entry for each batch. Together their indexes do not fit the cache.
"""

import contextlib
import pathlib
import re
import struct
import tempfile
import time
import unittest

from tests.integration.group_members import SETTINGS, ShareMember, caller
from tests.integration.messages import Connection
from tests.integration.tiered import FAST, LOCAL_START, offset
from tests.integration.wire import crc32c, record, seal
from tests.support.harness import Broker, LocalCluster, run, wait_until

SEGMENTS, BATCHES = 80, 1000
FETCHES = 10
# A read takes up to 128 KiB, and so does the one that is made ahead.
MAX_READ_BYTES = 300_000
LONG, SHORT, ABORTING = 1, 2, 3
TOPIC_TYPE, GROUP_TYPE = 2, 32
BEGIN = int(time.time() * 1000) - 1_000_000
BROKER = ["ottla.memory.bytes=33554432", "ottla.shards=1", "ottla.scrub.bytes.per.second=0"]
TOPIC = {"index.interval.bytes": "0", "retention.ms": "-1", "min.insync.replicas": "1"}


def data(producer, at=BEGIN):
    return seal(1, record(0, b"x", b"key"), at, (producer, 0, 0), 0x10)


def marker(producer, commits):
    return seal(1, record(0, bytes(6), struct.pack(">hh", 0, commits)), BEGIN, (producer, 0, -1), 0x30)


FILLING = [data(SHORT, BEGIN + i) for i in range(BATCHES - 4)] + [marker(SHORT, True)]
PLAIN = seal(1, record(0, b"x", b"key"), BEGIN)


def segments(aborts, long_end=None, long_begin=0):
    """`aborts`: the segments that end with an aborted transaction. `long_end`: the marker of a long one."""
    found = [[PLAIN, *FILLING, PLAIN, PLAIN] for _ in range(SEGMENTS)]
    for number in aborts:
        found[number][-2:] = data(ABORTING), marker(ABORTING, False)
    if long_end:
        found[long_begin][0], found[-2][0] = data(LONG), long_end
    return found


def bytes_read(node):
    return int(re.search(r"rchar: (\d+)", pathlib.Path(f"/proc/{node.process.pid}/io").read_text())[1])


def remove(node, *patterns):
    for pattern in patterns:
        paths = list(pathlib.Path(node.data).glob(pattern))
        assert paths, pattern
        for path in paths:
            path.unlink()


class ReadCase(unittest.TestCase):
    def connect(self, node):
        return self.enterContext(contextlib.closing(Connection(node.port)))

    def load(self, logs, *settings, node=None, configs=TOPIC):
        """The partitions of the topic "t", after a restart."""
        self.node = node or self.enterContext(Broker(*BROKER, *settings))
        self.connect(self.node).create_topic("t", len(logs), configs)
        self.node.stop()
        remove(self.node, ".ottla-sums", "ottla-catalogues", ".kafka_cleanshutdown")
        for partition, log in enumerate(logs):
            base = 0
            for batches in log:
                numbered = (
                    struct.pack(">q", base + i) + one[8:12] + bytes(4) + one[16:] for i, one in enumerate(batches)
                )
                pathlib.Path(self.node.data, f"t-{partition}/{base:020}.log").write_bytes(b"".join(numbered))
                base += len(batches)
        self.node.start()
        self.restart()

    def restart(self):
        self.node.restart("stop")
        self.wire = self.connect(self.node)

    def configure(self, kind, name, settings):
        changes = [{"name": key, "value": value} for key, value in settings.items()]
        resource = {"resource_type": kind, "resource_name": name, "configs": changes}
        self.wire.succeed("IncrementalAlterConfigs", 1, {"resources": [resource]})

    def cost(self, work, *arguments):
        before = bytes_read(self.node)
        work(*arguments)
        return bytes_read(self.node) - before

    def fetch(self, start, aborted=()):
        error, _, _, _, found, records = self.wire.fetch_all("t", 0, start, 30_000, 1000, committed=1)
        self.assertEqual((error, found, records[:8]), (0, list(aborted), struct.pack(">q", start)))

    def check_fetches(self, aborted=(), may_search_once=False):
        first = self.cost(self.fetch, 0, aborted)
        if not may_search_once:
            self.assertLess(first, MAX_READ_BYTES)
        for number in range(1, FETCHES):
            self.assertLess(self.cost(self.fetch, 20 * number, aborted), MAX_READ_BYTES)


class LocalFetch(ReadCase):
    def test_no_later_segment_has_aborts(self):
        self.load([segments([])])
        self.check_fetches()

    def test_every_later_segment_has_aborts(self):
        self.load([segments(range(1, SEGMENTS))])
        self.check_fetches()

    def test_a_later_transaction_is_open(self):
        self.load([segments(range(1, SEGMENTS), PLAIN, long_begin=1)])
        self.assertEqual(self.wire.fetch_all("t", 0, 0, committed=1)[2], BATCHES)
        self.check_fetches()

    def test_a_transaction_is_committed_behind_many_aborts(self):
        self.load([segments(range(1, SEGMENTS), marker(LONG, True))])
        self.check_fetches(may_search_once=True)

    def test_a_transaction_is_aborted_behind_many_aborts(self):
        self.load([segments(range(1, SEGMENTS), marker(LONG, False))])
        self.check_fetches([(LONG, 0)], may_search_once=True)
        self.fetch(6 * BATCHES - 2, [(LONG, 0), (ABORTING, 6 * BATCHES - 2)])

    def test_a_compacted_topic(self):
        # Only the first segments are old enough for the cleaner.
        log = segments(range(1, SEGMENTS), marker(LONG, True))
        log[2][0] = seal(1, record(0, b"x", b"key"), int(time.time() * 1000))
        self.load([log], "log.cleaner.backoff.ms=50")
        settings = {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0", "min.compaction.lag.ms": "500000"}
        self.configure(TOPIC_TYPE, "t", settings)
        self.node.wait_for_log("compacted t-0")
        self.wire.fetch_all("t", 0, 0, committed=1)
        for start in range(FETCHES):
            self.assertLess(self.cost(self.wire.fetch_all, "t", 0, start, 0, 1000, 1), MAX_READ_BYTES)

    def test_a_share_fetch(self):
        self.load([segments(range(1, SEGMENTS), marker(LONG, True))], *SETTINGS)
        call = caller(self.wire)
        self.configure(GROUP_TYPE, "g", {"share.isolation.level": "read_committed"})
        member = ShareMember(call, "g", "t")
        call("AlterShareGroupOffsets", member.start_at(0))
        member.stable()

        def take():
            response = member.in_session("ShareFetch", max_wait_ms=30_000, min_bytes=1, max_records=500, batch_size=500)
            ranges = response["responses"][0]["partitions"][0]["acquired_records"]
            accepted = [{key: one[key] for key in ("first_offset", "last_offset")} for one in ranges]
            member.in_session("ShareAcknowledge", [one | {"acknowledge_types": [1]} for one in accepted])

        take()
        self.assertLess(sum(self.cost(take) for _ in range(FETCHES)), FETCHES * MAX_READ_BYTES / 2)

    def test_a_follower_and_its_consumers(self):
        cluster = LocalCluster(1)
        cluster.nodes[0].overrides += BROKER
        log = segments(range(1, SEGMENTS), marker(LONG, True))
        self.load([log], node=self.enterContext(cluster).nodes[0])
        follower = cluster.join(*BROKER, "replica.fetch.max.bytes=65536")
        wider = [{"name": "t", "partitions": [{"replicas": [1, 2]}]}]
        before = bytes_read(self.node)
        self.wire.succeed("AlterPartitionReassignments", 0, {"topics": wider})
        wait_until(lambda: self.wire.partitions("t")[0][2] == [1, 2])
        self.assertLess(bytes_read(self.node) - before, 4 * sum(len(one) for batches in log for one in batches))
        self.node = follower
        self.restart()
        wanted = {"topic": "t", "partitions": [{"partition_max_bytes": 1000}]}

        def has_records():
            response = self.wire.call("Fetch", 12, {"isolation_level": 1, "topics": [wanted]})
            return response["responses"][0]["partitions"][0]["records"]

        wait_until(has_records)
        self.assertLess(self.cost(lambda: self.assertTrue(has_records())), MAX_READ_BYTES)

    def test_partitions_whose_indexes_do_not_fit_together(self):
        batches = [seal(1, record(0, b"x" * (70_000 if i < FETCHES else 1)), BEGIN) for i in range(FETCHES + 1)]
        self.load([[batches + batches[-1:] * 75_000, [PLAIN]]] * 3)
        for start in range(FETCHES):
            costs = [self.cost(self.wire.fetch, "t", partition, start, 0, 71_000) for partition in range(3)]
            if start > 0:
                self.assertLess(max(costs), MAX_READ_BYTES)


class RemoteFetch(ReadCase):
    def tier(self, log, remote_segments):
        store = self.enterContext(tempfile.TemporaryDirectory())
        self.load([log], f"ottla.remote.storage={store}", *FAST)
        local_bytes = sum(len(one) for batches in log[remote_segments:] for one in batches)
        self.configure(TOPIC_TYPE, "t", {"remote.storage.enable": "true", "local.retention.bytes": str(local_bytes)})
        wait_until(lambda: offset(self.node, "t", LOCAL_START) == remote_segments * BATCHES)
        self.restart()

    def forget_which_segments_lack_aborts(self):
        """As Kafka before 4.0 leaves the metadata."""
        self.node.stop()
        changed = 0
        for path in pathlib.Path(self.node.data).glob("__remote_log_metadata-*/*.log"):
            content, changes = re.subn(b"(?<=\0\1\0\1)\1(?=\0)", b"\0", path.read_bytes())
            changed += changes
            content, at = bytearray(content), 0
            while at < len(content):
                end = at + 12 + struct.unpack_from(">i", content, at + 8)[0]
                struct.pack_into(">I", content, at + 17, crc32c(content[at + 21 : end]))
                at = end
            path.write_bytes(content)
        self.assertGreaterEqual(changed, SEGMENTS - 2)
        self.node.start()
        self.wire = self.connect(self.node)

    def test_every_later_segment_has_aborts(self):
        self.tier(segments(range(1, SEGMENTS)), SEGMENTS - 1)
        self.check_fetches()

    def test_a_transaction_is_aborted_behind_many_remote_aborts(self):
        self.tier(segments(range(1, SEGMENTS), marker(LONG, False)), SEGMENTS - 1)
        self.check_fetches([(LONG, 0)], may_search_once=True)

    def test_local_segments_follow(self):
        self.tier(segments(range(1, SEGMENTS), marker(LONG, False)), 1)
        self.check_fetches([(LONG, 0)], may_search_once=True)

    def test_the_metadata_does_not_say_which_segments_have_aborts(self):
        log = segments([])
        log[1][0], log[4][0] = data(LONG), marker(LONG, False)
        self.tier(log, SEGMENTS - 1)
        self.forget_which_segments_lack_aborts()
        self.fetch(BATCHES, [(LONG, BATCHES)])
        self.assertLess(self.cost(self.fetch, 6 * BATCHES), MAX_READ_BYTES)
        self.check_fetches()


class LookupByTime(ReadCase):
    def check(self, timestamp, expected):
        self.assertEqual(self.wire.list_offset("t", 0, timestamp), (0, expected))
        self.assertLess(self.cost(self.wire.list_offset, "t", 0, timestamp), MAX_READ_BYTES)

    def test_a_time_behind_the_last_record(self):
        self.load([segments([])])
        self.check(BEGIN + BATCHES, -1)

    def test_the_first_record_of_that_time_is_deleted(self):
        log = segments([])
        log[0][0] = log[-2][0] = seal(1, record(0, b"x"), BEGIN + BATCHES)
        self.load([log])
        self.assertEqual(self.wire.delete_records("t", 0, 1), (0, 1))
        self.check(BEGIN + BATCHES, (SEGMENTS - 2) * BATCHES)


class RemovedTransactionIndex(ReadCase):
    LOG = ([data(ABORTING), PLAIN], [marker(ABORTING, False), PLAIN], [data(LONG), marker(LONG, False), PLAIN])

    def check_consumer(self):
        self.node.start()
        for _ in range(2):
            done = run("kcat", "-C", "-b", self.node.address, "-t", "t", "-e", "-q", "-f", "%o ")
            self.assertEqual(done.stdout, b"1 3 6 ")
            self.restart()

    def test_alone(self):
        self.load([self.LOG])
        self.node.stop()
        remove(self.node, "t-0/*.txnindex")
        self.check_consumer()

    def test_with_the_catalogues_after_a_clean_stop(self):
        self.load([self.LOG])
        self.node.stop()
        remove(self.node, "t-0/*.txnindex", "*catalogue*")
        self.check_consumer()

    def test_with_the_catalogues_after_a_crash(self):
        self.load([self.LOG])
        self.node.kill()
        remove(self.node, "t-0/*.txnindex", "**/*catalogue*")
        self.check_consumer()

    def test_in_a_directory_that_kafka_may_have_used(self):
        self.load([self.LOG], "ottla.scrub.bytes.per.second=1000000", "ottla.scrub.interval.ms=1000")
        wait_until(pathlib.Path(self.node.data, f"t-0/{2:020}.ottla-sums").exists)
        self.node.stop()
        remove(self.node, f"t-0/{2:020}.txnindex", "*catalogue*", ".ottla-sums")
        self.check_consumer()


if __name__ == "__main__":
    unittest.main(verbosity=2)
