# SPDX-License-Identifier: Apache-2.0
"""librdkafka's producers and consumers, which work throughout and remember what the cluster has acknowledged.
A client's `step` is called in a loop on a thread of its own."""

import collections
import contextlib
import threading

from tests.suites.cluster.librdkafka import kafka

LEDGER, COMPACTED, EXPIRING, BACKLOG = "ledger", "compacted", "expiring", "backlog"
# Like the backlog, but read from the remote store.
ARCHIVE = "archive"
VALIDATED = "validated"
LEDGER_PARTITIONS, EXPIRING_PARTITIONS, BACKLOG_PARTITIONS = 6, 20, 500
TIMEOUT_SECONDS = 120


def settings(cluster):
    return {"bootstrap.servers": cluster.address, "log_level": 0} | getattr(cluster, "CLIENT_SETTINGS", {})


class Writer:
    """Numbered records for the ledger, large ones that expire, and single ones for the many small topics."""

    def __init__(self, cluster, chance, small_topics):
        self.producer = kafka.Producer(settings(cluster) | {"enable.idempotence": True})
        self.chance, self.small_topics = chance, small_topics
        self.acknowledged = collections.defaultdict(list)
        self.errors, self.count, self.max_latency = [], 0, 0

    def on_delivery(self, error, message):
        if error:
            self.errors.append(f"{message.topic()}: {error}")
        elif message.topic() != EXPIRING:
            self.acknowledged[message.topic(), message.partition()].append(message.value())
            self.max_latency = max(self.max_latency, message.latency())

    def step(self):
        for topic in [LEDGER] * 10 + [self.chance.choice(self.small_topics)]:
            self.count += 1
            self.producer.produce(topic, b"%d" % self.count, b"%d" % self.count, on_delivery=self.on_delivery)
        partition = self.chance.randrange(EXPIRING_PARTITIONS)
        for _ in range(6):
            self.producer.produce(EXPIRING, bytes(10_000), partition=partition, on_delivery=self.on_delivery)
        assert self.producer.flush(TIMEOUT_SECONDS) == 0, "records are not acknowledged"
        assert not self.errors, self.errors[:3]


class LeaderAckWriter:
    """Writes with acks=1 and without pauses, so that records are on their way at each change of leader. Its retries may
    duplicate and reorder them."""

    def __init__(self, cluster, topic):
        self.producer = kafka.Producer(settings(cluster) | {"acks": 1, "linger.ms": 0})
        self.topic, self.acknowledged, self.errors, self.count = topic, set(), [], 0
        self.lock = threading.Lock()

    def on_delivery(self, error, message):
        if error:
            self.errors.append(error)
        else:
            self.acknowledged.add(message.value())

    def step(self):
        with self.lock:
            self.count += 1
            self.producer.produce(self.topic, b"%d" % self.count, b"%d" % self.count, on_delivery=self.on_delivery)
            self.producer.poll(0)
        assert not self.errors, self.errors[:3]

    @contextlib.contextmanager
    def stopped(self):
        with self.lock:
            self.flush()
            yield

    def flush(self):
        assert self.producer.flush(TIMEOUT_SECONDS) == 0, "records with acks=1 are not acknowledged"
        assert not self.errors, self.errors[:3]


class Transactor:
    """Sets and deletes keys of the compacted topic, and aborts every third transaction. A key is written twice at most,
    and a producer for a short time only, so that nothing hides a tombstone or a marker that a replica has missed."""

    def __init__(self, cluster, chance):
        self.cluster, self.chance = cluster, chance
        self.table, self.count, self.producer = {}, 0, None

    def step(self):
        if self.count % 20 == 0:
            self.producer = kafka.Producer(settings(self.cluster) | {"transactional.id": f"writer-{self.count}"})
            self.producer.init_transactions(TIMEOUT_SECONDS)
        self.count += 1
        commits = self.count % 3 != 0
        changes = {b"%d-%d" % (self.count, n): b"committed" if commits else b"aborted" for n in range(4)}
        if len(self.table) > 500:
            changes |= dict.fromkeys(self.chance.sample(sorted(self.table), 4))
        self.producer.begin_transaction()
        for key, value in changes.items():
            self.producer.produce(COMPACTED, value, key)
        assert self.producer.flush(TIMEOUT_SECONDS) == 0, "a transaction's records are not acknowledged"
        if commits:
            self.producer.commit_transaction(TIMEOUT_SECONDS)
            self.table = {key: value for key, value in (self.table | changes).items() if value}
        else:
            self.producer.abort_transaction(TIMEOUT_SECONDS)


class GroupReader:
    """Reads the ledger in a group of that protocol."""

    def __init__(self, cluster, protocol):
        self.group, self.seen = f"readers-{protocol}", set()
        own = {"group.id": self.group, "group.protocol": protocol, "auto.offset.reset": "earliest"}
        self.consumer = kafka.Consumer(settings(cluster) | own)
        self.consumer.subscribe([LEDGER])

    def step(self):
        for message in self.consumer.consume(10_000, 0.5):
            assert not message.error(), f"{self.group}: {message.error()}"
            self.seen.add(message.value())


def fill_backlog(cluster):
    producer = kafka.Producer(settings(cluster) | {"enable.idempotence": True})
    for _ in range(4):
        for partition in range(BACKLOG_PARTITIONS):
            for topic in (BACKLOG, ARCHIVE):
                producer.produce(topic, bytes(60_000), partition=partition)
        assert producer.flush(TIMEOUT_SECONDS) == 0
    return 4 * BACKLOG_PARTITIONS
