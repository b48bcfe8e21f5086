# SPDX-License-Identifier: Apache-2.0
"""Share groups and queues together with other groups, compaction, retention and unclean elections."""

import pathlib
import time
import unittest

from tests.integration.log_shapes_test import COMPACTED, headers
from tests.integration.share_delivery_test import (
    ACCEPT, REJECT, SHORT, Consumer, Producer, Session, ShareGroup, Topic, acks,
)
from tests.integration.wire import record, seal
from tests.support.harness import Broker, LocalCluster, ask, cli, wait_until

HOUR = 3_600_000
HEADERS = {"ottla.delivery.headers.enable": "true"}
ORDERED = {"ottla.share.ordering": "key"}
FEW_PARTITIONS = ["share.coordinator.state.topic.num.partitions=1", "offsets.topic.num.partitions=1"]


def now():
    return int(time.time() * 1000)


def timed(count, timestamp=None, **times):
    """A batch whose records have the headers deliver_at or expires_at."""
    pairs = [(f"ottla-{name.replace('_', '-')}".encode(), b"%d" % value) for name, value in times.items()]
    return seal(count, b"".join(record(delta, b"v", None, pairs) for delta in range(count)), timestamp or now())


def keyed(keys, timestamp):
    return seal(len(keys), b"".join(record(delta, b"v", key.encode()) for delta, key in enumerate(keys)), timestamp)


class OneNode(unittest.TestCase):
    def setUp(self):
        settings = ["ottla.shards=1", f"ottla.share.waiting.bytes={4000 * 384}", "log.cleaner.backoff.ms=50",
                    "errors.deadletterqueue.auto.create.topics.enable=true", *FEW_PARTITIONS]
        self.broker = self.enterContext(Broker(*settings))
        self.s = Session(self.broker, "queue")

    def health(self):
        done = cli(self.broker, "cluster", "health")
        return (done.stdout + done.stderr).decode()

    def test_a_group_gets_its_part_of_the_memory_and_only_a_late_queue_is_reported(self):
        far, near = Topic(self.s, 2, HEADERS), Topic(self.s, 1, HEADERS)
        for partition in range(2):
            self.s.prepare("Produce", far.produce(timed(5000, deliver_at=now() + HOUR), partition))
        greedy = Consumer(ShareGroup(self.s, far, partitions=2))
        woken = greedy.park()
        self.broker.wait_for_log("limit share_waiting_memory reached")

        self.s.prepare("Produce", near.produce(timed(1000, deliver_at=now() + HOUR)))
        self.s.prepare("Produce", near.produce(timed(3)))
        self.assertEqual(Consumer(ShareGroup(self.s, near)).poll(), [(1000, 1002, 1)])

        self.s.prepare("Produce", far.produce(timed(1), 1))
        wait_until(lambda: "are late" in self.health())
        self.assertRegex(self.health(), f"1 queue.* late.*{greedy.group.name}. in {far.name}-1 by")
        self.broker.wait_for_log("its part of ottla.share.waiting.bytes")
        trimmed = {"name": far.name, "partitions": [{"partition_index": 1, "offset": 5000}]}
        self.s.prepare("DeleteRecords", {"topics": [trimmed], "timeout_ms": 30_000})
        self.assertEqual(woken(), [(5000, 5000, 1)])
        self.assertNotIn("are late", self.health())

    def test_offsets_that_compaction_has_emptied_are_not_delivered(self):
        topic = Topic(self.s, 1, COMPACTED)
        self.s.prepare("Produce", topic.produce(keyed("aabaa", now() - 60_000)))
        ordered = Consumer(ShareGroup(self.s, topic, ORDERED))
        self.assertEqual(ordered.poll(), [(0, 0, 1), (2, 2, 1)])
        self.s.prepare("Produce", topic.produce(keyed("a", now() - 30_000)))
        self.s.prepare("Produce", topic.produce(keyed("c", now())))
        first = pathlib.Path(self.broker.data, f"{topic.name}-0", f"{0:020}.log")
        wait_until(lambda: first.exists() and headers(first.read_bytes())[:1] == [(0, 1)])
        received = ordered.poll(acks(0, 0, ACCEPT), acks(2, 2, ACCEPT))
        wait_until(lambda: received.extend(ordered.poll(**SHORT)) or received[-1][0] < 6)
        self.assertIn(received, ([(6, 6, 1), (5, 5, 1)], [(5, 6, 1)]))
        self.assertEqual(Consumer(ShareGroup(self.s, topic)).poll(), [(2, 2, 1), (5, 6, 1)])

    def test_a_delayed_record_that_is_compacted_away_frees_its_key(self):
        topic = Topic(self.s, 1, COMPACTED | HEADERS)
        delay = [(b"ottla-deliver-at", b"%d" % (now() + HOUR))]
        delayed = record(0, b"v", b"a", delay) + record(1, b"v", b"b", delay) + record(2, b"v", b"c")
        self.s.prepare("Produce", topic.produce(seal(3, delayed, now() - 60_000)))
        consumer = Consumer(ShareGroup(self.s, topic, ORDERED))
        self.assertEqual(consumer.poll(), [(2, 2, 1)])
        self.s.prepare("Produce", topic.produce(keyed("a", now() - 30_000)))
        self.s.prepare("Produce", topic.produce(keyed("b", now())))
        self.assertEqual(consumer.poll(acks(2, 2, ACCEPT)), [(3, 3, 1)])

    def test_times_that_would_lose_a_record_are_refused(self):
        topic = Topic(self.s, 1, HEADERS | {"retention.ms": str(2 * HOUR)})

        def error(records):
            response = self.s.setup.call("Produce", 12, topic.produce(records))
            return response["responses"][0]["partition_responses"][0]["error_message"]

        soon = now() + HOUR
        for value in (60_000, soon // 1000, soon * 1000, soon * 1_000_000):
            self.assertIn("ottla-expires-at must be milliseconds", error(timed(1, expires_at=value)))
            self.assertIn("header ottla-deliver-at", error(timed(1, deliver_at=value)))
        for value in (soon, now() - HOUR, 2**53 - 1, 2**63 - 1):
            self.assertIsNone(error(timed(1, deliver_at=0, expires_at=value)))
        self.assertIn("deleted before it is due", error(timed(1, soon - 2 * HOUR - 1, deliver_at=soon)))
        self.assertIsNone(error(timed(1, soon - 2 * HOUR, deliver_at=soon)))
        self.assertIsNone(error(timed(1, 1, deliver_at=now() - 1)))

    def test_a_fetch_returns_so_that_its_member_can_acknowledge(self):
        consumer = Consumer(ShareGroup(self.s, Topic(self.s, 1, batches=1), ORDERED))
        self.assertEqual(consumer.poll(), [(0, 0, 1)])
        self.assertEqual(consumer.park()(), [])
        self.assertEqual(consumer.poll(acks(0, 0, ACCEPT)), [(1, 1, 1)])

    def reject(self, topic, count, copies):
        letters = {"errors.deadletterqueue.topic.name": "dlq.all", "errors.deadletterqueue.copy.record.enable": copies}
        consumer = Consumer(ShareGroup(self.s, topic, letters))
        held = consumer.poll()
        consumer.commit(*(acks(first, last, REJECT) for first, last, _ in held), share_session_epoch=-1)
        read = (self.broker, "consume", "dlq.all", "--to-end", "--format", "%o\\n")
        wait_until(lambda: len(cli(*read, check=False).stdout.split()) == count)
        cli(self.broker, "topic", "delete", topic.name)
        cli(self.broker, "topic", "create", topic.name, "--partitions", "1")
        cli(self.broker, "produce", topic.name, stdin=b"other\n" * 10)
        return cli(self.broker, "group", "redrive", consumer.group.name, "--execute", check=False)

    def test_redrive_takes_no_other_record_at_the_same_offset(self):
        topic = Topic(self.s, 1, batches=1)
        self.assertIn(b"3 record(s) cannot be sent back", self.reject(topic, 3, "false").stderr)
        self.assertEqual(self.s.setup.end_offset(topic.name), 10)

    def test_redrive_sends_only_committed_copies(self):
        self.s.wait_for_coordinators()
        topic = Topic(self.s, 1)
        for count, commits in ((1, True), (2, False), (4, None)):
            producer = Producer(self.s, topic)
            self.s.prepare("Produce", producer.produce(count=count))
            if commits is not None:
                end = self.s.setup.end_offset(topic.name)
                self.s.prepare("EndTxn", producer.end(commits))
                wait_until(lambda end=end: self.s.setup.end_offset(topic.name) > end)
        self.assertRegex(self.reject(topic, 7, "true").stderr.decode(), r"(?s)skipped 2 record.*4 record\(s\) cannot")
        self.assertEqual(self.s.setup.end_offset(topic.name), 11)


class UncleanElection(unittest.TestCase):
    def test_a_share_group_gets_the_new_records_at_offsets_that_it_had_passed(self):
        cluster = LocalCluster(1)
        coordinator = cluster.nodes[0]
        coordinator.overrides += [*FEW_PARTITIONS, "offsets.topic.replication.factor=1", "min.insync.replicas=1",
                                  "default.replication.factor=1", "share.coordinator.state.topic.replication.factor=1"]
        self.enterContext(cluster)
        cli(cluster, "config", "alter", "group", "g", "--set", "share.auto.offset.reset=earliest")

        def write(name, count):
            values = [f"{name}-{number}" for number in range(count)]
            cli(cluster, "produce", "t", stdin="\n".join(values).encode())
            return values

        def expect(values):
            read = cli(cluster, "consume", "t", "--share", "--group", "g", "--max-messages", str(len(values)))
            self.assertEqual(read.stdout.decode().split(), values)

        expect(write("kept", 5))
        first, second = cluster.join(), cluster.join()
        move = {"topics": [{"name": "t", "partitions": [{"replicas": [2, 3]}]}]}
        session = Session(coordinator, "unclean")
        session.prepare("AlterPartitionReassignments", move)
        session.until("ListPartitionReassignments", {"topics": None}, lambda response: not response["topics"])
        second.stop()
        expect(write("lost", 100))
        first.stop()
        second.start()
        cli(cluster, "topic", "elect-leaders", "t", "--unclean")
        new = write("new", 120)
        # The leader that was elected uncleanly is not the one that loads the state.
        first.start()
        wait_until(lambda: cli(cluster, "cluster", "health", check=False).returncode == 0)
        second.stop()
        coordinator.restart("kill")
        wait_until(lambda: [row["lag"] for row in ask(cluster, "group", "describe", "g")] == [120])
        expect(new)
        first.restart("stop")
        expect(write("last", 1))


if __name__ == "__main__":
    unittest.main(warnings="ignore")
