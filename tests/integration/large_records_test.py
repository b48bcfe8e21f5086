# SPDX-License-Identifier: Apache-2.0
"""A record that a leader accepts is carried by every other part. It covers records/batch_limit."""

import contextlib
import pathlib
import re
import tempfile
import unittest

from tests.integration import mirrors, tiered
from tests.integration.console_client import Console, Node
from tests.integration.registry_client import with_listeners
from tests.integration.wire import Wire
from tests.support.harness import Broker, cli, wait_until

MIB = 1024 * 1024
LARGE = (f"socket.request.max.bytes={700 * MIB}", f"message.max.bytes={700 * MIB}")
KEYED = ("--key-separator", ":")


def line_of(size):
    return b"0123456789" * (size // 10) + b"\n"


def memory_bytes():
    return int(pathlib.Path("/proc/meminfo").read_text().split()[1]) * 1024


@unittest.skipIf(memory_bytes() < 12_000 * MIB, "it needs 12 GiB of memory")
class LargeRecords(unittest.TestCase):
    def assert_has(self, target, topic, lines, *options):
        found = cli(target, "consume", topic, *(options or ("--from-beginning", "--to-end"))).stdout
        self.assertTrue(found == lines, f"{topic} has {len(found)} bytes, not these {len(lines)}")

    def test_followers_mirrors_and_share_groups_carry_110_mb(self):
        lines = line_of(110_000_000) + b"after\n"
        cluster = self.enterContext(tiered.three_nodes(*LARGE))
        tiered.create(cluster, "t", ["min.insync.replicas=3"])
        cli(cluster, "produce", "t", stdin=lines)
        self.assert_has(cluster, "t", lines)
        cli(cluster, "config", "alter", "group", "queue", "--set", "share.auto.offset.reset=earliest")
        self.assert_has(cluster, "t", lines, "--share", "--group", "queue", "--max-messages", "2")
        copy = self.enterContext(Broker(*LARGE))
        mirrors.create(copy, cluster)
        wait_until(lambda: mirrors.partition(copy, "t") and tiered.offset(copy, "t", tiered.LOG_END) == 2)
        self.assert_has(copy, "t", lines)
        with contextlib.closing(Wire(cluster.nodes[0].port)) as wire:
            leader = wire.partitions("t")[0][0]
        cli(cluster, "config", "alter", "topic", "t", "--set", "min.insync.replicas=2")
        cluster.nodes[leader - 1].stop()
        self.assert_has(cluster, "t", lines)

    def test_the_journal_and_the_segments_keep_540_mb_through_restarts(self):
        lines = line_of(540_000_000) + b"after\n"
        broker = self.enterContext(Broker(*LARGE))
        cli(broker, "produce", "t", "--timeout-ms", "100000", stdin=lines)
        for how in ("kill", "stop"):
            broker.restart(how)
            self.assert_has(broker, "t", lines)

    def test_tiering_and_restore_carry_110_mb(self):
        line = line_of(110_000_000)
        store = self.enterContext(tempfile.TemporaryDirectory())
        broker = self.enterContext(Broker(f"ottla.remote.storage={store}", *tiered.FAST, *LARGE))
        tiered.create(broker, "events", [*tiered.TIERED[:-1], "segment.ms=100"])
        tiered.create(broker, "table", ["cleanup.policy=compact"])
        cli(broker, "produce", "events", stdin=line)
        cli(broker, "produce", "table", *KEYED, stdin=b"key:" + line)
        tiered.wait_until_remote(broker, "events")
        self.assert_has(broker, "events", line)
        tiered.wait_for_backup(broker, "events", "table")
        tiered.lose_disks(broker)
        tiered.restore(broker)
        broker.start()
        for topic in ("events", "table"):
            self.assert_has(broker, topic, line)

    def test_a_batch_that_decompresses_to_280_mb_is_accepted_compacted_and_read(self):
        line = line_of(280_000_000)
        broker = self.enterContext(Broker("log.cleaner.backoff.ms=100", *LARGE))
        tiered.create(broker, "t", ["cleanup.policy=compact", "max.compaction.lag.ms=100", "segment.ms=100"])
        for lines in (b"old:1\n", b"large:" + line, b"old:2\n"):
            cli(broker, "produce", "t", "--compression", "zstd", *KEYED, stdin=lines)

        def is_compacted():
            cli(broker, "produce", "t", *KEYED, stdin=b"rolls:the segment\n")
            return any(int(end) > 2 for end in re.findall(r"compacted t-0 up to offset (\d+)", "".join(broker.lines)))

        wait_until(is_compacted)
        self.assert_has(broker, "t", line + b"2\n", "--from-beginning", "--max-messages", "2")

    def test_the_console_and_records_over_http_read_110_mb(self):
        line = line_of(110_000_000)
        node = self.enterContext(with_listeners(Node(*LARGE)))
        cli(node, "produce", "t", "--compression", "lz4", stdin=line)
        found = Console(node.admin).call(
            "Records", {"topic": "t", "partitions": [{"partition": 0, "offset": 0, "end": 1}]}
        )
        self.assertEqual([record["offset"] for record in found["records"]], [0])
        self.assertEqual([len(value) * 3 // 4 for value in node.rest.read("t", "binary")], [110_000_001])


if __name__ == "__main__":
    unittest.main()
