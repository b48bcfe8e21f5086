# SPDX-License-Identifier: Apache-2.0
"""When tiering is turned off, the log starts at the leader's first local record, whichever replica leads later."""

import contextlib
import tempfile
import unittest
from pathlib import Path

from tests.integration.messages import Connection
from tests.integration.segments import batches
from tests.integration.tiered import LAST_UPLOADED, LOCAL_START, LOG_START, consume, offset, produce, three_nodes
from tests.support.harness import ask, cli, is_ready, wait_until

RECORDS = [f"{number:05d} {'x' * 5000}" for number in range(800)]
OFF = ["--config=remote.storage.enable=false", "--config=remote.log.delete.on.disable=true"]


class TieringOff(unittest.TestCase):
    def setUp(self):
        store = self.enterContext(tempfile.TemporaryDirectory())
        settings = [f"ottla.remote.storage={store}", "follower.fetch.last.tiered.offset.enable=true"]
        self.cluster = self.enterContext(three_nodes(*settings))

    def state(self):
        return ask(self.cluster, "topic", "describe", "t")[0]

    def first_local(self, node):
        return min((int(path.stem) for path in Path(node.data, "t-0").glob("*.log")), default=None)

    def wait_for_isr(self, count):
        wait_until(lambda: len(str(self.state()["isr"]).split(",")) == count)

    def fill(self, replicas):
        """Node 1 leads, and has the records from 200 on. The other replicas are added later, and start at 600."""
        settings = ["remote.storage.enable=true", "retention.ms=-1", "segment.bytes=1048576"]
        options = [f"--config={one}" for one in [*settings, "local.retention.bytes=2500000", "min.insync.replicas=1"]]
        cli(self.cluster, "topic", "create", "t", "--replication-factor", "1", *options)
        cli(self.cluster, "topic", "reassign", "t", "--brokers", "1", "--execute")
        for first in range(0, len(RECORDS), 100):
            produce(self.cluster, "t", RECORDS[first : first + 100])
        wait_until(lambda: offset(self.cluster, "t", LAST_UPLOADED) == 599)
        wait_until(lambda: offset(self.cluster, "t", LOCAL_START) == 200)
        topics = [{"name": "t", "partitions": [{"partition_index": 0, "replicas": replicas}]}]
        with contextlib.closing(Connection(self.cluster.nodes[0].port)) as connection:
            connection.call("AlterPartitionReassignments", 0, {"timeout_ms": 30_000, "topics": topics})
        self.wait_for_isr(len(replicas))
        self.replicas = [self.cluster.nodes[number - 1] for number in replicas]
        wait_until(lambda: all(self.first_local(node) == 600 for node in self.replicas[1:]))

    def expect_everywhere(self, start):
        wait_until(lambda: all(self.first_local(node) == start for node in self.replicas))
        for node in self.replicas:
            self.wait_for_isr(len(self.replicas))
            node.restart("stop")
            self.assertEqual(offset(self.cluster, "t", LOG_START), start)
            self.assertTrue(consume(self.cluster, "t") == RECORDS[start:])
        for node in self.replicas:
            node.stop()
            self.assertEqual(sum(count for *_, count in batches(str(Path(node.data, "t-0")))), len(RECORDS) - start)

    def test_followers_copy_what_only_the_leader_has(self):
        self.fill([1, 2, 3])
        cli(self.cluster, "topic", "alter", "t", *OFF)
        self.expect_everywhere(200)

    def fill_with_two_directories(self):
        """Returns the follower's empty directory."""
        self.fill([1, 2])
        follower, second = self.replicas[1], self.enterContext(tempfile.TemporaryDirectory())
        follower.overrides += [f"log.dirs={follower.data},{second}", "replica.alter.log.dirs.io.max.bytes.per.second=1"]
        follower.restart("stop")
        self.wait_for_isr(2)
        return second

    def test_a_follower_with_two_log_directories_stays_offline_until_it_has_copied(self):
        self.fill_with_two_directories()
        self.expect_offline_until_copied(self.replicas[1])

    def test_a_follower_whose_log_is_moving_stays_offline_until_it_has_copied(self):
        target = {"path": self.fill_with_two_directories(), "topics": [{"name": "t", "partitions": [0]}]}
        with contextlib.closing(Connection(self.replicas[1].port)) as connection:
            connection.succeed("AlterReplicaLogDirs", 1, {"dirs": [target]})
        self.expect_offline_until_copied(self.replicas[1])
        self.replicas[1].wait_for_log("was aborted")

    def expect_offline_until_copied(self, follower):
        cli(self.cluster, "config", "alter", "brokers", "--set", "follower.replication.throttled.rate=1")
        cli(self.cluster, "topic", "alter", "t", "--config=follower.replication.throttled.replicas=*", *OFF)
        follower.wait_for_log("again from its start")
        # A broker reports the directories of its new logs with its next metadata.
        for topic in ("later", "last"):
            cli(self.cluster, "topic", "create", topic, "--replication-factor", "3")
            produce(self.cluster, topic, ["record"])
        self.assertEqual((self.state()["isr_ids"], self.state()["offline_replica_ids"]), ([1], [2]))
        cli(self.cluster, "topic", "alter", "t", "--config=follower.replication.throttled.replicas=")
        self.wait_for_isr(2)

    def test_the_leader_stops_before_its_followers_have_copied(self):
        self.fill([1, 3, 2])
        cli(self.cluster, "topic", "alter", "t", *OFF)
        self.replicas[0].stop()
        wait_until(lambda: any("tiering is off" in line for node in self.replicas[1:] for line in node.lines))
        self.replicas[0].start()
        self.expect_everywhere(200)

    def test_a_rolling_restart_follows_at_once(self):
        self.fill([1, 2, 3])
        cli(self.cluster, "topic", "alter", "t", *OFF)
        for node in self.replicas:
            node.restart("stop")
            wait_until(lambda node=node: is_ready(node))
        self.expect_everywhere(200)

    def test_a_follower_is_down_meanwhile(self):
        self.fill([1, 2])
        self.replicas[1].kill()
        cli(self.cluster, "topic", "alter", "t", *OFF)
        wait_until(lambda: offset(self.cluster, "t", LOG_START) == 200)
        self.replicas[1].start()
        self.expect_everywhere(200)

    def test_a_leader_with_less_decides_too(self):
        self.fill([1, 2])
        self.replicas[0].stop()
        cli(self.cluster, "topic", "alter", "t", *OFF)
        self.replicas[0].start()
        self.expect_everywhere(600)


if __name__ == "__main__":
    unittest.main()
