# SPDX-License-Identifier: Apache-2.0
"""Transactions over partitions of three nodes, with librdkafka, while each node is killed: all or nothing, once."""
import collections
import random
import threading
import time
import unittest

from tests.integration import load
from tests.suites.cluster.librdkafka import kafka
from tests.suites.cluster.nodes import Cluster

PARTITIONS = 6
PRODUCERS = 4
SETTLE_SECONDS = 2


class Transactions(threading.Thread):
    """One transactional producer: every transaction writes its number to some partitions and ends by chance."""

    def __init__(self, cluster, topic, name):
        super().__init__(daemon=True)
        self.topic, self.name_of, self.chance = topic, name, random.Random(f"{load.SEED} {name}")
        self.make = lambda: kafka.Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": name,
                                            "linger.ms": 0, "transaction.timeout.ms": 20000, "log_level": 0})
        self.ending, self.failure = threading.Event(), None
        self.outcomes, self.longest = {}, 0.0  # number: (True, False or None when nobody can tell, partitions)

    def run(self):
        try:
            producer, number = None, 0
            while not self.ending.is_set():
                if producer is None:
                    producer = self.make()
                    producer.init_transactions(60)
                began = time.monotonic()
                number += 1
                if not self.transact(producer, number):
                    producer = None
                self.longest = max(self.longest, time.monotonic() - began)
        except Exception as error:  # Told by `finish`, in the main thread.
            self.failure = error

    def transact(self, producer, number):
        """False: this producer is of no use any more."""
        partitions = self.chance.sample(range(PARTITIONS), self.chance.randint(1, PARTITIONS))
        commits = self.chance.random() < 0.8
        self.outcomes[number] = False, partitions
        try:
            producer.begin_transaction()
            for partition in partitions:
                producer.produce(self.topic, f"{self.name_of} {number}", partition=partition)
            if not commits:
                producer.abort_transaction(60)
                return True
            self.outcomes[number] = None, partitions
            while True:
                try:
                    producer.commit_transaction(60)
                    self.outcomes[number] = True, partitions
                    return True
                except kafka.KafkaException as error:
                    if not error.args[0].retriable():
                        raise
        except kafka.KafkaException as error:
            why = error.args[0]
            if why.fatal():
                return False
            if not why.txn_requires_abort():
                raise
            producer.abort_transaction(60)
            self.outcomes[number] = False, partitions
            return True

    def finish(self):
        self.ending.set()
        self.join(120)
        if self.failure:
            raise self.failure


class Atomicity(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.cluster.__enter__()
        cls.addClassCleanup(cls.cluster.__exit__, None)

    def read_committed(self, topic):
        """How often each (producer, number) is in each partition."""
        consumer = kafka.Consumer({"bootstrap.servers": self.cluster.bootstrap, "group.id": "reader",
                                   "isolation.level": "read_committed", "enable.partition.eof": True})
        consumer.assign([kafka.TopicPartition(topic, partition, 0) for partition in range(PARTITIONS)])
        found, ended, until = collections.Counter(), set(), time.monotonic() + 60
        while len(ended) < PARTITIONS:
            self.assertLess(time.monotonic(), until, f"only {sorted(ended)} were read to their ends")
            message = consumer.poll(1)
            if message is None:
                continue
            if message.error():
                ended.add(message.partition())
                continue
            name, number = message.value().decode().split()
            found[name, int(number), message.partition()] += 1
        consumer.close()
        return found

    def check(self, producers, found):
        for producer in producers:
            for number, (outcome, partitions) in producer.outcomes.items():
                there = [found.pop((producer.name_of, number, partition), 0) for partition in partitions]
                expected = {True: [1], False: [0], None: [0, 1]}[outcome]
                self.assertTrue(any(there == [count] * len(partitions) for count in expected),
                                f"transaction {number} of {producer.name_of}, committed {outcome}: {there}")
        self.assertEqual(found, {}, "records that nobody has written")

    def test_every_node_is_killed(self):
        topic = "ledger"
        self.cluster.ask(lambda wire: wire.create_topic(topic, PARTITIONS, replicas=3))
        self.cluster.wait_in_sync(topic)
        producers = [Transactions(self.cluster, topic, f"till-{number}") for number in range(PRODUCERS)]
        for producer in producers:
            producer.start()
        time.sleep(SETTLE_SECONDS)
        for how in ("kill", "stop"):
            for node in self.cluster.nodes:
                getattr(node, how)()
                time.sleep(SETTLE_SECONDS)
                node.start()
                self.cluster.wait_in_sync(topic)
                self.cluster.wait_in_sync("__transaction_state")
                time.sleep(SETTLE_SECONDS)
        for producer in producers:
            producer.finish()
        self.check(producers, self.read_committed(topic))
        ended = collections.Counter(outcome for one in producers for outcome, _ in one.outcomes.values())
        print(f"         {ended[True]} transactions committed, {ended[False]} aborted, {ended[None]} in doubt; the longest "
              f"took {max(one.longest for one in producers):.1f} s", flush=True)
        self.assertGreater(ended[True], 100)
