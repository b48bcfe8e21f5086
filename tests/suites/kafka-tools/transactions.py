# SPDX-License-Identifier: Apache-2.0
"""What the swap of directories asks of a coordinator, by hand: transactions left committed, aborted and open, and
offsets of a group. And kafka-transactions, which finds one that hangs and aborts it."""
import struct
import time

import classic
from tests.integration.wire import Wire, record, seal, text
from tests.support.kafka import suite
from tests.support.kafka.suite import equal

COMMAND = "org.apache.kafka.tools.TransactionsCommand"
SETTINGS = ("transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1",
            "transaction.state.log.num.partitions=5")

# COORDINATOR_LOAD_IN_PROGRESS, .._NOT_AVAILABLE, NOT_COORDINATOR, CONCURRENT_TRANSACTIONS
LATER = (14, 15, 16, 51)
LIMIT_SECONDS = 60
TRANSACTIONAL = 0x10


def insist(ask):
    """`ask` until its first value, an error code, is 0; gives the rest."""
    limit = time.monotonic() + LIMIT_SECONDS
    while True:
        error, *rest = ask()
        if error == 0:
            return rest
        assert error in LATER and time.monotonic() < limit, f"a coordinator answers {error}"
        time.sleep(0.05)


def find(wire, key, kind):
    """FindCoordinator v1 makes the internal topic."""
    def ask():
        wire.send(10, 1, text(key) + struct.pack(">b", kind))
        _, body = wire.receive()
        return struct.unpack_from(">h", body, 4)
    insist(ask)


class Producer:
    """One transactional id; the transactions of the first protocol (before KIP-890)."""

    def __init__(self, wire, name):
        self.wire, self.name = wire, name
        find(wire, name, 1)
        def ask():
            wire.send(22, 0, text(name) + struct.pack(">i", 900_000))
            _, body = wire.receive()
            return struct.unpack_from(">hqh", body, 4)
        self.id, self.epoch = insist(ask)
        self.sequences = {}

    def moved(self, wire):
        """The same producer on another connection."""
        self.wire = wire
        return self

    def add(self, topic, partition):
        def ask():
            self.wire.send(24, 0, text(self.name) + struct.pack(">qh", self.id, self.epoch) + struct.pack(">i", 1)
                           + text(topic) + struct.pack(">ii", 1, partition))
            _, body = self.wire.receive()
            return struct.unpack_from(">h", body, 4 + 4 + 2 + len(topic) + 4 + 4)
        insist(ask)

    def batch(self, topic, partition, values):
        sequence = self.sequences.get((topic, partition), 0)
        records = b"".join(record(delta, value, b"key") for delta, value in enumerate(values))
        return seal(len(values), records, int(time.time() * 1000), (self.id, self.epoch, sequence), TRANSACTIONAL)

    def write(self, topic, partition, values):
        self.add(topic, partition)
        body = text(self.name) + struct.pack(">hii", -1, 30000, 1) + text(topic)
        records = self.batch(topic, partition, values)
        self.wire.send(0, 7, body + struct.pack(">iii", 1, partition, len(records)) + records)
        error, _ = self.wire.receive_produce()
        equal(0, error, "answer to a transactional write")
        self.sequences[topic, partition] = self.sequences.get((topic, partition), 0) + len(values)

    def end(self, commit):
        def ask():
            self.wire.send(26, 0, text(self.name) + struct.pack(">qhb", self.id, self.epoch, commit))
            _, body = self.wire.receive()
            return struct.unpack_from(">h", body, 4)
        insist(ask)


def commit_offset(wire, group, topic, partition, offset):
    """OffsetCommit v2 of a group without members."""
    find(wire, group, 0)
    def ask():
        wire.send(8, 2, text(group) + struct.pack(">i", -1) + text("") + struct.pack(">q", -1) + struct.pack(">i", 1)
                  + text(topic) + struct.pack(">iiq", 1, partition, offset) + text("swap"))
        _, body = wire.receive()
        return struct.unpack_from(">h", body, 4 + 2 + len(topic) + 4 + 4)
    insist(ask)


def committed_offset(wire, group, topic, partition):
    """OffsetFetch v1."""
    find(wire, group, 0)
    def ask():
        wire.send(9, 1, text(group) + struct.pack(">i", 1) + text(topic) + struct.pack(">ii", 1, partition))
        _, body = wire.receive()
        at = 4 + 2 + len(topic) + 4
        _, offset, size = struct.unpack_from(">iqh", body, at)
        return struct.unpack_from(">h", body, at + 14 + max(size, 0)) + (offset,)
    return insist(ask)[0]


def command(broker, *words):
    """The rows of a table of kafka-transactions, by the names of its columns."""
    output = suite.tool(COMMAND, "--bootstrap-server", broker.address, *words)
    lines = [line.split("\t") if "\t" in line else line.split() for line in output.splitlines() if line.strip()]
    return [{name.strip(): word.strip() for name, word in zip(lines[0], line)} for line in lines[1:]] if lines else []


def run(checks):
    with suite.target(*SETTINGS) as broker:
        classic.topics(broker, "--create", "--topic", "txn")
        wire = Wire(broker.port)
        producer = Producer(wire, "hangs")
        producer.write("txn", 0, [b"one", b"two"])
        with checks.check("kafka-transactions lists and describes an open transaction"):
            listed = command(broker, "list")
            equal([("hangs", "Ongoing")], [(row["TransactionalId"], row["TransactionState"]) for row in listed], "list")
            described = command(broker, "describe", "--transactional-id", "hangs")[0]
            equal((str(producer.id), "txn-0"), (described["ProducerId"], described["TopicPartitions"]), "description")
        with checks.check("kafka-transactions describe-producers names who wrote, and abort ends the transaction"):
            writer = command(broker, "describe-producers", "--topic", "txn", "--partition", "0")[0]
            equal((str(producer.id), "0"), (writer["ProducerId"], writer["CurrentTransactionStartOffset"]), "producer")
            command(broker, "abort", "--topic", "txn", "--partition", "0", "--start-offset", "0")
            writer = command(broker, "describe-producers", "--topic", "txn", "--partition", "0")[0]
            equal("None", writer["CurrentTransactionStartOffset"], "start of the transaction that was aborted")
        wire.close()
        broker.stop()
