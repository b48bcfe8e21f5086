# SPDX-License-Identifier: Apache-2.0
"""Share sessions, locks, dead letters and the share coordinator of a real broker, on the wire."""

import json
import pathlib
import subprocess
import time
import unittest
import urllib.request

from tests.support.harness import OTTLA, Broker, cli, free_port, wait_until
from tests.support.kafka.fixtures import Producer, Topic, batch
from tests.support.kafka.session import Session
from tests.support.kafka.share_fixtures import (
    ACCEPT, REJECT, RELEASE, ShareGroup, ShareSession, acks, acquired, results,
)

MAX_SESSIONS = 5
SHORT = {"max_wait_ms": 50}


class Consumer(ShareSession):
    def __init__(self, group, member="first"):
        super().__init__(group, member)
        self.connection = group.session.connect()

    def poll(self, *batches, **fields):
        response = self.connection.succeed("ShareFetch", 2, self.fetch(*batches, **fields))
        assert not any(one["acknowledge_error_code"] for one in results(response)), response
        return acquired(response)

    def commit(self, *batches, **fields):
        response = self.connection.call("ShareAcknowledge", 2, self.acknowledge(*batches, **fields))
        return response["error_code"] or results(response)[0]["error_code"]

    def park(self, **fields):
        self.connection.request("ShareFetch", 2, self.fetch(max_wait_ms=600_000, **fields))
        return lambda: acquired(self.connection.response("ShareFetch", 2))


class ShareDelivery(unittest.TestCase):
    def setUp(self):
        self.admin = f"127.0.0.1:{free_port()}"
        broker = Broker(
            "ottla.shards=2",
            f"admin.listener={self.admin}",
            f"group.share.max.share.sessions={MAX_SESSIONS}",
            "group.share.min.record.lock.duration.ms=1000",
            "share.coordinator.state.topic.num.partitions=1",
            "ottla.share.state.prune.interval.ms=100",
            "errors.deadletterqueue.auto.create.topics.enable=true",
        )
        self.broker = self.enterContext(broker)
        self.s = Session(broker, "queue")
        self.topic = Topic(self.s, 4, batches=4)

    def group(self, configs=None, **more):
        return ShareGroup(self.s, self.topic, configs, **more)

    def produce(self, count=1, partition=0, **more):
        self.s.prepare("Produce", self.topic.produce(batch(count, **more), partition))

    def restart(self, how, *settings):
        self.broker.overrides += settings
        self.broker.restart(how)
        self.s.setup = self.s.connect()

    def metric(self, series):
        with urllib.request.urlopen(f"http://{self.admin}/metrics") as page:
            return next(int(line.split()[-1]) for line in page if line.startswith(f"{series} ".encode()))

    def wait_for_start(self, group, offset):
        self.s.until("ReadShareGroupStateSummary", group.state(), lambda r: results(r)[0]["start_offset"] == offset)

    def test_acknowledgements_and_delivery_counts_survive_pruning_and_a_kill(self):
        group = self.group()
        consumer = Consumer(group)
        self.assertEqual(consumer.poll(), [(0, 11, 1)])
        for one in (acks(0, 1, ACCEPT), acks(4, 6, ACCEPT, RELEASE, REJECT)):
            self.assertEqual(consumer.commit(one), 0)
        wait_until(lambda: self.s.setup.list_offset("__share_group_state", 0, -2)[1] > 0)
        self.assertEqual(consumer.commit(acks(11, 11, ACCEPT)), 0)
        self.restart("kill")
        self.assertEqual(Consumer(group).poll(), [(2, 3, 1), (5, 5, 2), (7, 10, 1)])
        self.broker.stop()

    def test_the_state_is_loaded_from_a_compressed_log(self):
        self.restart("stop", "share.coordinator.state.topic.compression.codec=4")
        group = self.group()
        consumer = Consumer(group)
        consumer.poll(max_records=3)
        self.assertEqual(consumer.commit(acks(0, 2, ACCEPT, RELEASE, ACCEPT)), 0)
        self.broker.stop()
        segments = [path.read_bytes() for path in pathlib.Path(self.broker.data).glob("__share_group_state-0/*.log")]
        self.assertEqual({data[22] & 7 for data in segments if data}, {4})
        self.broker.start()
        self.assertEqual(Consumer(group).poll(), [(1, 1, 2), (3, 11, 1)])

    def test_a_shutdown_delivers_nothing_and_waits_for_acknowledgements_and_dead_letters(self):
        self.restart("stop", "ottla.share.drain.timeout.ms=600000")
        group = self.group({"errors.deadletterqueue.topic.name": "dlq.late"})
        consumer = Consumer(group)
        self.assertEqual(consumer.poll(), [(0, 11, 1)])
        woken = consumer.park()
        self.broker.process.terminate()
        self.assertEqual(woken(), [])
        self.produce()
        self.assertEqual(consumer.poll(acks(0, 9, ACCEPT), max_wait_ms=600_000), [])
        self.assertEqual(consumer.poll(acks(10, 11, RELEASE, REJECT), max_wait_ms=600_000), [])
        self.broker.process.wait(60)
        self.restart("stop")
        self.assertEqual(self.s.setup.end_offset("dlq.late"), 1)
        self.assertEqual(Consumer(group).poll(), [(10, 10, 2), (12, 12, 1)])

    def test_a_shutdown_does_not_wait_for_a_slow_consumer_beyond_its_timeout(self):
        self.restart("stop", "ottla.share.drain.timeout.ms=50")
        consumer = Consumer(self.group())
        consumer.poll()
        self.broker.stop()
        self.broker.wait_for_log("unfinished records after 50 ms")

    def test_latest_is_resolved_once(self):
        group = self.group(start=-1)
        self.assertEqual(Consumer(group).poll(**SHORT), [])
        self.wait_for_start(group, 12)
        self.produce()
        self.restart("stop")
        self.assertEqual(Consumer(group).poll(), [(12, 12, 1)])

    def test_by_duration_starts_at_the_first_recent_record(self):
        self.produce(timestamp=int(time.time() * 1000))
        group = self.group({"share.auto.offset.reset": "by_duration:PT1H"}, start=-1)
        self.assertEqual(Consumer(group).poll(), [(12, 12, 1)])

    def test_a_parked_fetch_wakes_for_records_releases_and_closed_connections(self):
        group = self.group(partitions=4)
        first, second = Consumer(group), Consumer(group, "second")
        first.poll()
        for cause, expected in (
            (lambda: self.produce(partition=1), (0, 0, 1)),
            (lambda: self.produce(2, partition=2), (0, 1, 1)),
            (lambda: first.commit(acks(0, 2, RELEASE)), (0, 2, 2)),
            (first.connection.close, (3, 11, 2)),
        ):
            woken = second.park()
            cause()
            self.assertEqual(woken(), [expected])
        second.park()
        self.broker.stop()

    def test_an_expired_lock_passes_the_records_on(self):
        group = self.group({"share.record.lock.duration.ms": 1000})
        first, second = Consumer(group), Consumer(group, "second")
        first.poll()
        self.assertEqual(second.park()(), [(0, 11, 2)])
        self.assertEqual(first.commit(acks(0, 0, ACCEPT)), 121)

    def test_a_full_window_opens_for_every_waiting_member(self):
        self.produce(200)
        group = self.group({"share.partition.max.record.locks": 100})
        first, *others = (Consumer(group, name) for name in "abcd")
        self.assertEqual(first.poll(share_acquire_mode=1), [(0, 99, 1)])
        woken = [other.park(max_records=10, share_acquire_mode=1) for other in others]
        wait_until(lambda: self.metric('ottla_limit_reached_total{limit="share_record_locks"}') >= 3)
        first.commit(acks(0, 29, ACCEPT))
        self.assertEqual(sorted(one() for one in woken), [[(n, n + 9, 1)] for n in (100, 110, 120)])

    def test_min_bytes_waits_for_more_but_not_beyond_max_wait(self):
        consumer = Consumer(self.group())
        woken = consumer.park(min_bytes=5000)
        self.produce(value=bytes(5000))
        self.assertEqual(woken(), [(0, 12, 1)])
        self.produce()
        self.assertEqual(consumer.poll(min_bytes=5000, **SHORT), [(13, 13, 1)])

    def test_no_partition_starves(self):
        for partition in range(4):
            self.produce(100, partition)
        consumer = Consumer(self.group(partitions=4))
        seen = set()
        while len(seen) < 4:
            self.assertLess(consumer.epoch, 100)
            response = consumer.connection.succeed("ShareFetch", 2, consumer.fetch(max_records=1, share_acquire_mode=1))
            seen |= {one["partition_index"] for one in results(response) if one["acquired_records"]}

    def test_a_session_outlives_an_older_connection_and_follows_its_own_between_shards(self):
        self.produce(300)
        while self.metric("ottla_connection_moves_total") == 0:
            group = self.group()
            old, new = Consumer(group), Consumer(group)
            old.poll(max_records=1)
            self.assertEqual(new.poll(max_records=1), [(3, 5, 1)])
            old.connection.close()
            for offset in range(6, 100):
                self.assertEqual(new.poll(max_records=1, share_acquire_mode=1), [(offset, offset, 1)])
            new.connection.close()
            wait_until(lambda: self.metric("ottla_share_sessions") == 0)
        self.assertEqual(Consumer(group, "next").poll()[0], (0, 99, 2))

    def test_a_reset_with_the_same_state_epoch_reaches_the_leader(self):
        group = self.group()
        consumer = Consumer(group)
        consumer.poll()
        self.assertEqual(consumer.commit(acks(0, 11, ACCEPT), share_session_epoch=-1), 0)
        self.s.prepare("InitializeShareGroupState", group.state(state_epoch=3, start_offset=4))
        self.assertEqual(Consumer(group).poll(), [(4, 11, 1)])

    def test_read_committed_skips_aborted_records_and_stops_at_open_transactions(self):
        self.s.wait_for_coordinators()
        for end, committed in ((15, False), (18, True)):
            producer = Producer(self.s, self.topic)
            self.s.prepare("Produce", producer.produce(count=2))
            self.s.prepare("EndTxn", producer.end(committed))
            wait_until(lambda end=end: self.s.setup.end_offset(self.topic.name) == end)
        self.s.prepare("Produce", Producer(self.s, self.topic).produce())
        group = self.group({"share.isolation.level": "read_committed"}, start=12)
        consumer = Consumer(group)
        self.assertEqual(consumer.poll(), [(15, 16, 1)])
        self.assertEqual(consumer.poll(acks(15, 16, ACCEPT), **SHORT), [])
        self.wait_for_start(group, 18)
        self.assertEqual(Consumer(self.group(start=12)).poll(), [(12, 13, 1), (15, 16, 1), (18, 18, 1)])

    def test_deleted_records_are_skipped_and_held_ones_can_be_acknowledged(self):
        group = self.group()
        consumer = Consumer(group)
        consumer.poll(max_records=3)
        request = {"topics": [{"name": self.topic.name, "partitions": [{"offset": 7}]}], "timeout_ms": 30_000}
        self.s.prepare("DeleteRecords", request)
        self.assertEqual(consumer.poll(acks(0, 2, ACCEPT, RELEASE, ACCEPT)), [(7, 11, 1)])
        self.wait_for_start(group, 7)

    def reject_all(self, letters):
        configs = {"errors.deadletterqueue.topic.name": letters, "errors.deadletterqueue.copy.record.enable": "true"}
        group = self.group(configs, start=10)
        consumer = Consumer(group)
        [(first, last, _)] = consumer.poll()
        self.assertEqual(consumer.commit(acks(first, last, REJECT)), 0)
        self.wait_for_start(group, last + 1)
        return cli(self.broker, "consume", letters, "--to-end", "--output", "json").stdout.decode().splitlines()

    def test_dead_letters_have_the_record_unless_it_is_too_large(self):
        self.produce(value=b"x" * 2000)
        self.s.setup.create_topic(
            "dlq.small", 1, {"errors.deadletterqueue.group.enable": "true", "max.message.bytes": "900"}
        )
        for topic, last in (("dlq.created", "x" * 2000), ("dlq.small", None)):
            letters = self.reject_all(topic)
            self.assertEqual([json.loads(line)["value"] for line in letters], ["value", "value", last])
            self.assertRegex(letters[2], r'__dlq.errors.offset\D*"12"')

    def test_a_topic_that_has_not_opted_in_gets_no_dead_letters(self):
        self.s.setup.create_topic("dlq.other", 1)
        self.assertEqual(self.reject_all("dlq.other"), [])
        self.assertEqual(self.metric("ottla_share_dead_letters_dropped_total"), 2)

    def test_a_consumer_over_its_quota_acquires_nothing(self):
        self.produce(value=bytes(12_000))
        self.produce()
        cli(self.broker, "quota", "set", "consumer_byte_rate=1000", "--client-id", "wire")
        group = self.group(start=12)
        first, second = Consumer(group), Consumer(group, "second")
        for consumer, expected in ((first, [(12, 12, 1)]), (second, [])):
            response = consumer.connection.succeed("ShareFetch", 2, consumer.fetch())
            self.assertEqual(acquired(response), expected)
            self.assertGreater(response["throttle_time_ms"], 0)

    def test_the_commands_release_reject_and_accept_exactly_what_they_print(self):
        group = self.group({"share.auto.offset.reset": "earliest"}, start=None)

        def consume(*words):
            return cli(self.broker, "consume", self.topic.name, "--share", "--format", "%o ", *words, check=False)

        def console(*words):
            command = ["kafka-console-share-consumer", "--bootstrap-server", self.broker.address, *words]
            command += ["--topic", self.topic.name, "--group", group.name, "--property", "print.delivery=true"]
            return subprocess.run(command, executable=OTTLA, capture_output=True, check=True).stdout

        self.assertEqual(consume("--group", group.name, "--max-messages", "2", "--release").stdout, b"0 1 ")
        self.assertEqual(console("--max-messages", "3"), b"Delivery:2\tvalue\n" * 2 + b"Delivery:1\tvalue\n")
        failing = ("--value-deserializer", "LongDeserializer", "--reject-message-on-error", "--release")
        self.assertEqual(console("--max-messages", "5", *failing), b"")
        self.assertEqual(consume("--group", group.name, "--idle-ms", "500").stdout, b"8 9 10 11 ")
        self.wait_for_start(group, 12)
        for wrong in ((), ("--group", "g", "--from-beginning"), ("--group", "g", "--release", "--reject")):
            self.assertEqual(consume(*wrong).returncode, 2)

    def test_share_partitions_are_bounded_and_unused_ones_make_room(self):
        self.restart("stop", "ottla.share.max.partitions.per.shard=2")
        first, second, third = (Consumer(self.group()) for _ in range(3))
        for consumer in (first, second):
            self.assertEqual(consumer.poll(), [(0, 11, 1)])
        [refused] = results(third.connection.call("ShareFetch", 2, third.fetch()))
        self.assertEqual(refused["error_code"], -1)
        self.assertIn("ottla.share.max.partitions.per.shard", refused["error_message"])
        self.assertEqual(self.metric('ottla_limit_reached_total{limit="share_partitions"}'), 1)
        self.assertEqual(first.commit(acks(0, 11, ACCEPT), share_session_epoch=-1), 0)
        wait_until(lambda: self.metric("ottla_share_partitions") == 1)
        self.assertEqual(third.poll(), [(0, 11, 1)])

    def test_sessions_and_their_partitions_are_bounded(self):
        wide = Consumer(self.group(start=None, partitions=10_001))
        self.assertEqual(wide.connection.call("ShareFetch", 2, wide.fetch())["error_code"], 42)
        group = self.group()
        consumers = [Consumer(group, str(number)) for number in range(MAX_SESSIONS + 1)]
        codes = [one.connection.call("ShareFetch", 2, one.fetch(**SHORT))["error_code"] for one in consumers]
        self.assertEqual(codes, [0] * MAX_SESSIONS + [133])
        for limit in ("share_sessions", "share_session_partitions"):
            self.assertEqual(self.metric(f'ottla_limit_reached_total{{limit="{limit}"}}'), 1)
        consumers[0].connection.close()
        wait_until(lambda: self.metric("ottla_share_sessions") < MAX_SESSIONS)
        Consumer(group, "late").poll(**SHORT)


if __name__ == "__main__":
    unittest.main(warnings="ignore")
