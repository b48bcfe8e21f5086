# SPDX-License-Identifier: Apache-2.0
"""Transactions and read_committed with librdkafka."""

import collections
import contextlib

from tests.suites.cluster.librdkafka import kafka


class Ledger:
    """A transactional producer, and the (offset, value) of what it has committed in each partition."""

    def __init__(self, target, name="ledger"):
        self.producer = kafka.Producer(
            {"bootstrap.servers": target.address, "transactional.id": name, "batch.size": 100_000, "log_level": 0}
        )
        self.producer.init_transactions(60)
        self.committed, self.open, self.count = collections.defaultdict(list), [], 0

    def send(self, topic, partitions, count):
        if not self.open:
            self.producer.begin_transaction()
        for number in range(self.count, self.count + count):
            self.producer.produce(
                topic,
                b"%01000d" % number,
                str(number),
                partition=number % partitions,
                on_delivery=lambda _, sent: self.open.append(sent),
            )
        self.count += count
        assert self.producer.flush(60) == 0

    def end(self, commits):
        (self.producer.commit_transaction if commits else self.producer.abort_transaction)(60)
        for sent in self.open if commits else []:
            self.committed[sent.topic(), sent.partition()].append((sent.offset(), sent.value()))
        self.open = []


def read_committed(target, partitions):
    options = {
        "bootstrap.servers": target.address,
        "group.id": "unused",
        "enable.auto.commit": False,
        "enable.partition.eof": True,
        "auto.offset.reset": "error",
        "check.crcs": True,
        "log_level": 0,
    }
    found, unfinished = {partition: [] for partition in partitions}, set(partitions)
    with contextlib.closing(kafka.Consumer(options)) as consumer:
        consumer.assign([kafka.TopicPartition(*partition, 0) for partition in partitions])
        while unfinished:
            message = consumer.poll(60)
            assert message is not None, f"no progress in {unfinished}"
            if message.error():
                assert message.error().code() == kafka.KafkaError._PARTITION_EOF, message.error()
                unfinished.discard((message.topic(), message.partition()))
            else:
                found[message.topic(), message.partition()].append((message.offset(), message.value()))
    return found
