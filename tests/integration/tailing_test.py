# SPDX-License-Identifier: Apache-2.0
"""A consumer at the end of partitions on eight shards, whose quiet shards stay watched from fetch to fetch."""

import random
import unittest

from tests.integration.messages import Connection
from tests.integration.wire import batch, record, seal
from tests.support.harness import Broker

PARTITIONS = 16


class Consumer:
    def __init__(self, port, isolation, has_session):
        self.connection, self.isolation, self.has_session = Connection(port), isolation, has_session
        self.session, self.epoch = 0, 0 if has_session else -1
        self.positions, self.high_watermarks = [0] * PARTITIONS, [0] * PARTITIONS
        self.named = range(PARTITIONS)

    def send(self, wait_ms):
        partitions = [
            {"partition": index, "fetch_offset": self.positions[index], "partition_max_bytes": 100_000}
            for index in self.named
        ]
        fields = {"max_wait_ms": wait_ms, "min_bytes": 1, "isolation_level": self.isolation}
        fields |= {"session_id": self.session, "session_epoch": self.epoch}
        self.connection.request("Fetch", 12, fields | {"topics": [{"topic": "t", "partitions": partitions}]})

    def receive(self):
        response, moved = self.connection.response("Fetch", 12), []
        assert response["error_code"] == 0, response
        for one in (one for topic in response["responses"] for one in topic["partitions"]):
            assert one["error_code"] == 0 and one["last_stable_offset"] >= 0, one
            self.high_watermarks[one["partition_index"]] = one["high_watermark"]
            if one["records"]:
                self.positions[one["partition_index"]] = one["last_stable_offset"]
                moved.append(one["partition_index"])
        if self.has_session:
            self.session, self.epoch, self.named = response["session_id"], self.epoch + 1, moved


class Tailing(unittest.TestCase):
    def setUp(self):
        self.broker = self.enterContext(Broker("ottla.shards=8", "transaction.state.log.num.partitions=1"))
        self.writer = Connection(self.broker.port)
        self.addCleanup(self.writer.close)
        self.writer.create_topic("t", PARTITIONS)
        self.ends = [0] * PARTITIONS

    def consumer(self, isolation, has_session):
        consumer = Consumer(self.broker.port, isolation, has_session)
        self.addCleanup(consumer.connection.close)
        consumer.send(0)
        consumer.receive()
        return consumer

    def append(self, partition, records=None, transaction=None):
        data = [{"name": "t", "partition_data": [{"index": partition, "records": records or batch([b"v"])}]}]
        fields = {"transactional_id": transaction, "acks": -1, "timeout_ms": 30_000, "topic_data": data}
        self.writer.succeed("Produce", 7, fields)
        self.ends[partition] += 1

    def end_a_wait(self, consumer, partition):
        consumer.send(9000)
        self.append(partition)
        consumer.receive()

    def test_a_fetch_has_every_record_that_was_acknowledged_before_it(self):
        chance = random.Random(1)
        for isolation, has_session in ((0, False), (0, True), (1, False), (1, True)):
            consumer = self.consumer(isolation, has_session)
            for _ in range(60):
                self.end_a_wait(consumer, chance.randrange(PARTITIONS))
                self.assertEqual(consumer.positions, self.ends)
                for _ in range(chance.randint(1, 3)):
                    self.append(chance.randrange(PARTITIONS))
                consumer.send(chance.choice((0, 9000)))
                consumer.receive()
                self.assertEqual(consumer.positions, self.ends)
        self.broker.stop()

    def test_read_committed_is_told_the_high_watermark_of_an_open_transaction(self):
        self.writer.succeed("FindCoordinator", 3, {"key": "id", "key_type": 1})
        given = self.writer.succeed("InitProducerId", 1, {"transactional_id": "id", "transaction_timeout_ms": 600_000})
        added = {"transactional_id": "id", "producer_id": given["producer_id"], "producer_epoch": 0}
        added["topics"] = [{"name": "t", "partitions": [1]}]
        self.writer.succeed("AddPartitionsToTxn", 1, {f"v3_and_below_{key}": one for key, one in added.items()})
        consumer = self.consumer(1, has_session=True)
        for sequence in range(20):
            self.append(1, seal(1, record(0, b"open"), 0, (given["producer_id"], 0, sequence), codec=0x10), "id")
            self.end_a_wait(consumer, 0)
            self.assertEqual(consumer.high_watermarks, self.ends)
            self.assertEqual(consumer.positions[:2], [sequence + 1, 0])


if __name__ == "__main__":
    unittest.main()
