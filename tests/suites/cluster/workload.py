# SPDX-License-Identifier: Apache-2.0
"""The librdkafka clients of a chaos run: an idempotent producer, a transactional producer and a group member.

usage: workload.py BOOTSTRAP TOPIC PARTITIONS RECORDS_PER_SECOND SEED impatient|default
Prints the events of history.py. A line on standard input stops the producers; its end stops the program.
With `default` the clients set only who they are and what they read, and whatever the consumer is told is an error.
Workload.java is the same with Kafka's Java clients.
"""
import itertools
import os
import random
import sys
import threading
import time

from tests.suites.cluster.librdkafka import kafka

BOOTSTRAP, TOPIC, PARTITIONS, PACE, SEED = *sys.argv[1:3], int(sys.argv[3]), 1 / int(sys.argv[4]), sys.argv[5]
DEFAULT = sys.argv[6] == "default"
# Shorter than most faults, so that requests are sent again while the first attempt may still arrive.
IMPATIENT = {"socket.timeout.ms": 4000, "reconnect.backoff.max.ms": 1000, "topic.metadata.refresh.interval.ms": 5000}
STOPPING = threading.Event()


def settings(name, own, impatient):
    return {"bootstrap.servers": BOOTSTRAP, "client.id": name} | own | ({} if DEFAULT else IMPATIENT | impatient)


def say(*words):
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def send(producer, value, chance, transaction=0):
    def delivered(error, message):
        if error is None:
            say("ack", value, -1 if message.offset() is None else message.offset())
        elif not transaction:
            say("error", value, error)

    partition = chance.randrange(PARTITIONS)
    say("send", value, partition, transaction)
    producer.produce(TOPIC, value, partition=partition, on_delivery=delivered)
    time.sleep(PACE)
    producer.poll(0)


def produce(name, chance):
    """With several requests in flight, librdkafka can duplicate timed-out records by itself (docs/CLIENTS.md).
    franz-go and the transactional producers do pipeline their requests."""
    impatient = {"request.timeout.ms": 3000, "max.in.flight.requests.per.connection": 1}
    producer = kafka.Producer(settings(name, {"enable.idempotence": True}, impatient))
    for sequence in itertools.count(1):
        last = STOPPING.is_set()
        send(producer, f"{name}:{sequence}", chance)
        if last:
            producer.flush()
            return say("done", name)


def retry(call):
    while True:
        try:
            return call(30)
        except kafka.KafkaException as problem:
            print(call.__name__, problem, file=sys.stderr)
            if not problem.args[0].retriable():
                raise


def transact(name, chance):
    """Without offsets: librdkafka can hang in send_offsets_to_transaction, against Kafka too (docs/CLIENTS.md)."""
    producer, sequences = None, itertools.count(1)
    for number in itertools.count(1):
        last = STOPPING.is_set()
        if producer is None:
            producer = kafka.Producer(settings(name, {"transactional.id": name}, {"request.timeout.ms": 3000}))
            retry(producer.init_transactions)
        try:
            producer.begin_transaction()
            for _ in range(chance.randint(1, 5)):
                send(producer, f"{name}:{next(sequences)}", chance, number)
            if chance.random() < 0.8:
                say("commit", name, number)
                retry(producer.commit_transaction)
                say("committed", name, number)
                if last:
                    return say("done", name)
                continue
            if DEFAULT:
                producer.flush()  # An abort that discards unsent records can be fatal: docs/CLIENTS.md.
        except (kafka.KafkaException, SystemError) as problem:  # The latter: a fatal error inside a callback.
            print(name, number, problem, file=sys.stderr)
            if isinstance(problem, SystemError) or problem.args[0].fatal():
                producer = None  # It cannot abort any more; its successor does.
                continue
        try:
            retry(producer.abort_transaction)
            say("aborted", name, number)
        except (kafka.KafkaException, SystemError):
            producer = None  # Fenced: a stepped clock lets transactions time out.


def consume(name, _):
    own = {"group.id": "readers", "auto.offset.reset": "earliest", "isolation.level": "read_committed"}
    consumer = kafka.Consumer(settings(name, own, {"session.timeout.ms": 10000}))
    consumer.subscribe([TOPIC], on_assign=lambda *_: say("assign", name))
    while True:
        message = consumer.poll(1)
        if message is None:
            continue
        if not message.error():
            say("poll", name, message.partition(), message.offset(), message.value().decode())
        elif DEFAULT:
            say("error", name, message.error())
        else:
            print(name, message.error(), file=sys.stderr)


if __name__ == "__main__":
    threading.excepthook = lambda failure: say("error", failure.thread.name, repr(failure.exc_value))
    for client in (produce, transact, consume):
        called = f"librdkafka-{client.__name__}"
        threading.Thread(target=client, name=called, args=(called, random.Random(SEED + called)), daemon=True).start()
    for _ in sys.stdin:
        STOPPING.set()
    os._exit(0)
