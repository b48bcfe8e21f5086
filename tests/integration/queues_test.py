# SPDX-License-Identifier: Apache-2.0
"""Back-off, order by key, delivery headers and redrive on a real broker."""

import json
import time
import unittest
import urllib.request

from tests.integration.share_delivery_test import (
    ACCEPT, REJECT, RELEASE, SHORT, Consumer, Producer, Session, ShareGroup, Topic, acks, batch,
)
from tests.support.harness import Broker, ask, cli, free_port, wait_until

ORDERED = {"ottla.share.ordering": "key"}


class Queues(unittest.TestCase):
    def setUp(self):
        self.admin = f"127.0.0.1:{free_port()}"
        settings = [
            "ottla.shards=2",
            f"admin.listener={self.admin}",
            "share.coordinator.state.topic.num.partitions=1",
            "offsets.topic.num.partitions=1",
            "errors.deadletterqueue.auto.create.topics.enable=true",
        ]
        self.broker = self.enterContext(Broker(*settings))
        self.s = Session(self.broker, "queue")
        self.topic = Topic(self.s, 1, {"ottla.delivery.headers.enable": "true"})

    def produce(self, lines, *options, topic=None, check=True):
        return cli(
            self.broker,
            "produce",
            topic or self.topic.name,
            "--key-separator",
            ":",
            *options,
            stdin=lines.replace(" ", "\n").encode(),
            check=check,
        )

    def read(self, topic):
        return [
            json.loads(line)
            for line in cli(self.broker, "consume", topic, "--to-end", "--output", "json").stdout.splitlines()
        ]

    def metric(self, name):
        with urllib.request.urlopen(f"http://{self.admin}/metrics") as page:
            return [int(line.split()[-1]) for line in page if line.startswith(name.encode())]

    def test_bad_headers_are_refused_by_name_and_ignored_on_other_topics(self):
        other = Topic(self.s, 1).name
        for name in ("ottla-deliver-at", "ottla-expires-at"):
            for value in ("", "soon", "-1", "+1", "1.5", " 1", "9" * 20):
                self.assertIn(
                    f"header {name} must be milliseconds",
                    self.produce("k:v", "--header", f"{name}={value}", check=False).stderr.decode(),
                )
        self.assertIn(b"ottla.delivery.max.delay.ms", self.produce("k:v", "--deliver-at", "25h", check=False).stderr)
        self.assertIn(
            b"must be after", self.produce("k:v", "--deliver-at", "2h", "--expires-at", "1h", check=False).stderr
        )
        cli(self.broker, "config", "alter", "topic", self.topic.name, "--set", "retention.ms=60000")
        self.assertIn(b"allow 60000 ms", self.produce("k:v", "--deliver-at", "2m", check=False).stderr)
        self.broker.wait_for_log("INVALID_RECORD")
        self.assertEqual(self.read(self.topic.name), [])
        self.produce("k:v", "--header", "ottla-deliver-at=soon", "--header", "ottla-deliver-at=1")
        self.produce("k:v", "--header", "ottla-deliver-at=soon", topic=other)
        self.assertIn(b"would ignore", self.produce("k:v", "--deliver-at", "1s", topic=other, check=False).stderr)

    def test_waiting_records_are_shown_by_cause_and_survive_a_kill(self):
        configs = ORDERED | {"ottla.share.retry.backoff.ms": 300_000, "share.auto.offset.reset": "earliest"}
        group = ShareGroup(self.s, self.topic, configs, start=None)
        self.produce("a:1 a:2 a:3 a:4")
        self.produce("b:1 c:1", "--deliver-at", "1h")
        cli(
            self.broker,
            "consume",
            self.topic.name,
            "--share",
            "--group",
            group.name,
            "--max-messages",
            "1",
            "--release",
        )
        [row] = ask(self.broker, "group", "describe", group.name)
        self.assertEqual([row[name] for name in ("waiting_retry", "waiting_delay", "waiting_key", "lag")], [1, 2, 3, 6])
        self.broker.restart("kill")
        self.s.setup = self.s.connect()
        self.produce("d:1")
        consumer = Consumer(group)
        self.assertEqual(consumer.poll(), [(6, 6, 1)])
        self.assertEqual(self.metric("ottla_share_waiting_records"), [1, 2, 3])
        group.configure({"ottla.share.retry.backoff.ms": 1})
        self.assertEqual(consumer.poll(), [(0, 0, 2)])
        self.broker.stop()

    def test_short_lived_consumers_do_not_restart_a_backoff(self):
        group = ShareGroup(self.s, self.topic, {"ottla.share.retry.backoff.ms": 500})
        self.produce("a:1")
        first = Consumer(group)
        first.poll()
        first.commit(acks(0, 0, RELEASE), share_session_epoch=-1)
        wait_until(lambda: self.metric("ottla_share_waiting_records") == [0, 0, 0])
        self.assertEqual(Consumer(group, "second").poll(**SHORT), [(0, 0, 2)])

    def test_a_held_record_does_not_stop_its_partition_and_a_hot_key_is_bounded(self):
        consumer = Consumer(ShareGroup(self.s, self.topic, ORDERED | {"ottla.share.max.unfinished.records": 600}))
        self.s.prepare("Produce", self.topic.produce(batch(25_000, key=None)))
        [(_, last, _)] = consumer.poll()
        first = 1
        while last < 24_999:
            [(first, last, _)] = consumer.poll(acks(first, last, ACCEPT))
        self.s.prepare("Produce", self.topic.produce(batch(1000)))
        self.produce("other:1")
        response = consumer.connection.succeed("ShareFetch", 2, consumer.fetch(acks(first, last, ACCEPT)))
        self.assertLess(len(response["responses"][0]["partitions"][0]["records"]), 100)
        self.assertEqual(consumer.poll(**SHORT), [])
        self.broker.wait_for_log("limit share_unfinished_records reached")

    def test_order_can_be_switched_on_and_off_while_records_are_held(self):
        self.topic = Topic(self.s, 1, batches=2)
        group = ShareGroup(self.s, self.topic)
        consumer = Consumer(group)
        held = consumer.poll(max_records=3)
        for ordering, expected in (("key", (3, 3, 1)), ("none", (4, 5, 1))):
            group.configure({"ottla.share.ordering": ordering})
            self.assertEqual(consumer.commit(acks(*held[0][:2], ACCEPT)), 0)
            self.assertEqual(held := consumer.poll() or consumer.poll(), [expected])

    def test_redrive_commits_nothing_that_its_producer_did_not(self):
        self.s.wait_for_coordinators()
        producers = [Producer(self.s, self.topic) for _ in range(2)]
        for producer in producers:
            self.s.prepare("Produce", producer.produce(count=1))
        copied = {"errors.deadletterqueue.topic.name": "dlq.all", "errors.deadletterqueue.copy.record.enable": "true"}
        group = ShareGroup(self.s, self.topic, copied)
        consumer = Consumer(group)
        self.assertEqual(consumer.poll(), [(0, 1, 1)])
        consumer.commit(acks(0, 1, REJECT), share_session_epoch=-1)
        wait_until(lambda: self.metric("ottla_share_dead_letters_total") == [2])
        redrive = (self.broker, "group", "redrive", group.name, "--execute")
        self.assertIn(b"not known yet", cli(*redrive, check=False).stderr)
        for producer, commits in zip(producers, (False, True), strict=True):
            self.s.prepare("EndTxn", producer.end(commits))
        wait_until(lambda: self.s.setup.end_offset(self.topic.name) == 4)
        self.assertIn(b"skipped 1 record(s) of aborted", cli(*redrive).stderr)
        self.assertEqual(self.s.setup.end_offset(self.topic.name), 5)

    def test_redrive_sends_each_record_of_its_group_once_with_its_headers(self):
        self.produce("gone:0 a:1", "--header", "trace=7")
        self.produce("b:2", "--expires-at", "2020-01-01T00:00:00")
        groups = [
            ShareGroup(
                self.s,
                self.topic,
                {"errors.deadletterqueue.topic.name": "dlq.all", "errors.deadletterqueue.copy.record.enable": copies},
            )
            for copies in ("false", "true")
        ]
        for consumer in map(Consumer, groups):
            self.assertEqual(consumer.poll(), [(0, 1, 1)])
            consumer.commit(acks(0, 1, REJECT), share_session_epoch=-1)
        wait_until(lambda: self.metric("ottla_share_dead_letters_total") == [3, 3])
        self.assertEqual(str(self.read("dlq.all")).count("'expired'"), 2)
        self.s.prepare(
            "DeleteRecords",
            {"topics": [{"name": self.topic.name, "partitions": [{"offset": 1}]}], "timeout_ms": 30_000},
        )
        lacking = cli(self.broker, "group", "redrive", groups[0].name, "--output", "json", check=False)
        self.assertEqual(
            (lacking.returncode, json.loads(lacking.stdout)),
            (1, [{"topic": self.topic.name, "records": 2, "missing": 1}]),
        )
        self.assertEqual(ask(self.broker, "group", "redrive", groups[1].name, "--execute")[0]["records"], 3)
        self.assertEqual(ask(self.broker, "group", "redrive", groups[1].name, "--execute"), [])
        self.assertIn(b"has no new dead letters", cli(self.broker, "group", "redrive", groups[1].name).stderr)
        again = self.read(self.topic.name)[2:]
        self.assertEqual(
            [(one["key"], len(one.get("headers", []))) for one in again], [("gone", 0), ("a", 1), ("b", 0)]
        )

    def test_a_parked_fetch_gets_a_record_when_it_is_due(self):
        woken = Consumer(ShareGroup(self.s, self.topic)).park()
        due = int(time.time() * 1000) + 400
        self.produce("a:1", "--header", f"ottla-deliver-at={due}")
        self.assertEqual(woken(), [(0, 0, 1)])
        self.assertGreaterEqual(time.time() * 1000, due)


if __name__ == "__main__":
    unittest.main(warnings="ignore")
