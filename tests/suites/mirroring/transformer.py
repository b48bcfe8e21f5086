# SPDX-License-Identifier: Apache-2.0
"""A transactional copy from `input` to `output`, until standard input ends. The argument is the bootstrap address.

It is a process of its own, because a producer that hangs (docs/CLIENTS.md) cannot be destroyed.
"""

import os
import select
import sys
import traceback

from confluent_kafka import Consumer, KafkaException, TopicPartition
from tests.suites.clients.librdkafka.watched_producer import WatchedProducer, retry


class Transformer:
    def __init__(self, address):
        self.common = {"bootstrap.servers": address, "log_level": 0, "reconnect.backoff.max.ms": 500}
        self.producers = []
        self.replace_producer()
        own = {"group.id": "copy", "auto.offset.reset": "earliest", "enable.auto.commit": False}
        self.consumer = Consumer(self.common | own | {"session.timeout.ms": 120_000})
        self.batch = []

    def replace_producer(self):
        """The new one aborts the open transaction."""
        own = {"transactional.id": "copy", "transaction.timeout.ms": 300_000}
        self.producers.append(WatchedProducer(self.common | own))

    def run(self):
        self.consumer.subscribe(["input"], on_revoke=lambda *_: self.batch.clear())
        attempts = 0
        while not select.select([sys.stdin], [], [], 0)[0]:
            while (record := self.consumer.poll(0 if self.batch else 0.2)) is not None:
                if not record.error():
                    self.batch.append(record)
            if self.batch:
                attempts += 1
                self.attempt(self.producers[-1], commits=attempts % 2 == 0)
        self.consumer.close()

    def attempt(self, producer, commits):
        ends = {one.partition(): one.offset() + 1 for one in self.batch}
        offsets = [TopicPartition("input", *end) for end in ends.items()]
        producer.begin_transaction()
        try:
            for one in self.batch:
                producer.produce("output", one.value(), one.key())
            if not producer.send_offsets(offsets, self.consumer.consumer_group_metadata()):
                print("the transformer replaces a producer that hangs", file=sys.stderr)
                self.replace_producer()
                return
            producer.flush()
            if commits:
                retry(producer.commit_transaction)
                self.batch.clear()
                return
        except KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
        retry(producer.abort_transaction)


def die(_kind, error, _trace):
    traceback.print_exception(error)
    os._exit(1)


sys.excepthook = die
transformer = Transformer(sys.argv[1])
transformer.run()
os._exit(0)
