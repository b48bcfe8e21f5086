# SPDX-License-Identifier: Apache-2.0
"""The client of ../driver.py with librdkafka. RDKAFKA_DEBUG=eos,broker turns on the library's debug log."""
import os
import sys
import threading
import traceback

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from tests.suites.clients.librdkafka.watched_producer import WatchedProducer, retry

CLASSIC = {"session.timeout.ms": 10000, "heartbeat.interval.ms": 500}
PROTOCOLS = {"eager": CLASSIC | {"partition.assignment.strategy": "range"},
             "cooperative": CLASSIC | {"partition.assignment.strategy": "cooperative-sticky"},
             "consumer": {"group.protocol": "consumer"}}
ending = threading.Event()


def say(*words):
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def produce(settings):
    def delivered(error, _):
        if error:
            raise KafkaException(error)

    producer = Producer(settings | {"enable.idempotence": True, "compression.type": "lz4"})
    for line in sys.stdin:
        producer.produce("numbers", line.strip(), partition=int(line) % 6, on_delivery=delivered)
        producer.poll(0)
    producer.flush()


class Member(threading.Thread):
    def __init__(self, settings, name, group):
        super().__init__(name=name)
        job, protocol = group.split("-")
        settings = settings | {"client.id": f"{group}-{name}"}
        self.group, self.batch, self.transactions = group, [], 0
        self.consumer = Consumer(settings | PROTOCOLS[protocol] | {
            "group.id": group, "enable.auto.commit": False, "auto.offset.reset": "earliest"})
        self.new_producer = lambda: WatchedProducer(settings | {"transactional.id": f"{group}-{name}"})
        self.producer = self.new_producer() if job == "copy" else None
        self.abandoned = []  # Destroying a producer that hangs would hang too.

    def run(self):
        self.consumer.subscribe(["numbers"], on_revoke=self.revoked)
        while not ending.is_set():
            while (record := self.consumer.poll(0.02 if self.batch else 0.2)) is not None:
                if record.error():
                    print(self.group, record.error(), file=sys.stderr)
                    assert not record.error().fatal()
                    continue
                say("record", self.group, self.name, record.partition(), record.offset(), record.value().decode())
                self.batch.append(record)
            ends = {record.partition(): record.offset() + 1 for record in self.batch}
            offsets = [TopicPartition("numbers", *end) for end in ends.items()]
            process = self.commit if self.producer is None else self.copy
            # A batch that failed is tried again, without the partitions that are revoked meanwhile.
            if offsets and process(offsets):
                self.batch = []
        self.consumer.close()

    def revoked(self, _, partitions):
        gone = {one.partition for one in partitions}
        self.batch = [record for record in self.batch if record.partition() not in gone]

    def commit(self, offsets):
        try:
            done = [one for one in self.consumer.commit(offsets=offsets, asynchronous=False) if not one.error]
        except KafkaException as problem:
            print(self.group, problem, file=sys.stderr)
            return False
        for one in done:
            say("committed", self.group, self.name, one.partition, one.offset)
        return len(done) == len(offsets)

    def copy(self, offsets):
        self.transactions += 1
        aborts = self.transactions % 5 == 0
        self.producer.begin_transaction()
        try:
            for record in self.batch:
                self.producer.produce(self.group, "aborted" if aborts else record.value(), partition=record.partition())
            if not self.producer.send_offsets(offsets, self.consumer.consumer_group_metadata()):
                print(self.group, "replaces a producer that hangs", file=sys.stderr)
                self.abandoned.append(self.producer)
                self.producer = self.new_producer()
                return False
            self.producer.flush()
            if not aborts:
                retry(self.producer.commit_transaction)
                return True
        except KafkaException as problem:
            if not problem.args[0].txn_requires_abort():
                raise
        retry(self.producer.abort_transaction)
        return False


def die(failure):
    traceback.print_exception(failure.exc_value)
    os._exit(1)


def main(mode, bootstrap, name=None, *groups):
    settings = {"bootstrap.servers": bootstrap, "reconnect.backoff.max.ms": 1000}
    if "RDKAFKA_DEBUG" in os.environ:
        settings["debug"] = os.environ["RDKAFKA_DEBUG"]
    if mode == "produce":
        produce(settings)
        return
    threading.excepthook = die
    members = [Member(settings, name, group) for group in groups]
    for member in members:
        member.start()
    sys.stdin.read()
    ending.set()
    for member in members:
        member.join()
    os._exit(0)  # Without waiting for abandoned producers.


main(*sys.argv[1:])
