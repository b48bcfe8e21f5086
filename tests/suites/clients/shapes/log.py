# SPDX-License-Identifier: Apache-2.0
"""Log: writes the history of one partition to Ottla or Kafka, and keeps a model of what consumers must get."""

import contextlib
import dataclasses
import struct
import time

from tests.integration import wire
from tests.integration.messages import Connection
from tests.integration.tiered import LOG_END, LOG_START, offset
from tests.support.harness import Broker, wait_until

TRANSACTIONAL, CONTROL = 0x10, 0x20
NOT_READY = frozenset({3, 5, 6, 14, 15, 16, 19, 51})
SEGMENT_MS = 60_000


@dataclasses.dataclass
class Producer:
    id: int = -1
    epoch: int = -1
    transactional_id: str | None = None
    sequence: int = 0
    state: str = "committed"

    def fields(self) -> dict:
        return {"transactional_id": self.transactional_id, "producer_id": self.id, "producer_epoch": self.epoch}


@dataclasses.dataclass
class Record:
    offset: int
    key: str
    size: int
    producer: Producer


class Log:
    def __init__(self, broker: Broker, topic: str, settings: dict[str, str]) -> None:
        self.broker, self.topic = broker, topic
        self.is_compacted = "cleanup.policy" in settings
        self.records: list[Record] = []
        self.producers: list[Producer] = []
        self.time = int(time.time() * 1000)
        with self.connect() as connection:
            connection.create_topic(topic, 1, {"segment.ms": str(SEGMENT_MS), "segment.bytes": "1048576"} | settings)

    def end_offset(self) -> int:
        return offset(self.broker, self.topic, LOG_END)

    def connect(self) -> contextlib.closing[Connection]:
        return contextlib.closing(Connection(self.broker.port))

    def call(self, api: str, version: int, fields: dict) -> dict:
        with self.connect() as connection:
            return connection.succeed(api, version, fields, NOT_READY)

    def producer(self, transactional_id: str | None = None) -> Producer:
        given = self.call(
            "InitProducerId", 1, {"transactional_id": transactional_id, "transaction_timeout_ms": 900_000}
        )
        self.producers.append(Producer(given["producer_id"], given["producer_epoch"], transactional_id))
        return self.producers[-1]

    def write(self, keys: str, producer: Producer | None = None, size: int = 10) -> None:
        """One batch, with a record for each word. The size 0 makes tombstones."""
        producer, words = producer or Producer(), keys.split()
        payload = b"".join(wire.record(i, b"v" * size or None, key.encode()) for i, key in enumerate(words))
        identity = (producer.id, producer.epoch, producer.sequence if producer.id >= 0 else -1)
        batch = wire.seal(len(words), payload, self.time, identity, TRANSACTIONAL if producer.transactional_id else 0)
        data = [{"name": self.topic, "partition_data": [{"index": 0, "records": batch}]}]
        request = {"transactional_id": producer.transactional_id, "acks": -1, "timeout_ms": 30_000, "topic_data": data}
        base = self.call("Produce", 7, request)["responses"][0]["partition_responses"][0]["base_offset"]
        self.records += [Record(base + i, key, size, producer) for i, key in enumerate(words)]
        producer.sequence += len(words)

    def begin(self, keys: str, size: int = 10) -> Producer:
        """A transaction of a new producer, with its first batch."""
        name = f"{self.topic}-{len(self.producers)}"
        self.call("FindCoordinator", 1, {"key": name, "key_type": 1})
        producer = self.producer(name)
        producer.state = "open"
        fields = producer.fields() | {"topics": [{"name": self.topic, "partitions": [0]}]}
        self.call("AddPartitionsToTxn", 1, {f"v3_and_below_{name}": value for name, value in fields.items()})
        if keys:
            self.write(keys, producer, size)
        return producer

    def end(self, producer: Producer, state: str) -> None:
        before = self.end_offset()
        self.call("EndTxn", 1, producer.fields() | {"committed": state == "committed"})
        producer.state = state
        wait_until(lambda: self.end_offset() > before)

    def trim(self, start: int) -> None:
        partitions = [{"partition_index": 0, "offset": start}]
        self.call(
            "DeleteRecords", 1, {"topics": [{"name": self.topic, "partitions": partitions}], "timeout_ms": 30_000}
        )
        self.records = [record for record in self.records if record.offset >= start]

    def compact(self, ends_open: bool = False) -> None:
        """Begins a segment with one more record, and waits until all before it is compacted."""
        self.time += 5 * SEGMENT_MS
        (self.begin if ends_open else self.write)(f"at-{self.end_offset()}")
        latest = {record.key: record for record in self.records if record.producer.state != "aborted"}
        self.records = sorted(latest.values(), key=lambda record: record.offset)
        wait_until(lambda: self.count_stored() == len(self.records))

    def count_stored(self) -> int:
        """Without a batch that the log starts in."""
        start = offset(self.broker, self.topic, LOG_START)
        count, position, end = 0, start, self.end_offset()
        while position < end:
            partitions = [{"partition": 0, "fetch_offset": position, "partition_max_bytes": 1 << 24}]
            response = self.call("Fetch", 11, {"topics": [{"topic": self.topic, "partitions": partitions}]})
            data = response["responses"][0]["partitions"][0]["records"]
            while data:
                base, length, attributes, last, records = struct.unpack_from(">qi9xhi30xi", data)
                count += 0 if attributes & CONTROL or base < start else records
                position, data = base + last + 1, data[12 + length :]
        return count

    def forget_open(self) -> None:
        """For a copy, which ends before the open transactions."""
        self.records, self.producers = self.stable(), []

    def stable(self) -> list[Record]:
        states = [record.producer.state for record in self.records]
        return self.records[: [*states, "open"].index("open")]

    def stable_range(self) -> tuple[int, int]:
        unstable = self.records[len(self.stable()) :]
        return offset(self.broker, self.topic, LOG_START), unstable[0].offset if unstable else self.end_offset()

    def finish(self) -> None:
        """For consumers that wait at the end of the log."""
        for producer in self.producers:
            if producer.state == "open":
                self.end(producer, "committed")
        self.write("end")

    def expected(self, isolation: str) -> list[str]:
        committed = [record for record in self.stable() if record.producer.state == "committed"]
        records = committed if isolation == "read_committed" else self.records
        return [f"{record.offset} {record.key} {record.size}" for record in records]
