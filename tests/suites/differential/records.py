# SPDX-License-Identifier: Apache-2.0
"""Scenarios about records: writing, reading, finding and deleting them."""
import struct

from tests.integration import record_codecs, wire
from tests.support.kafka.fixtures import TIMESTAMP, Producer, Topic, batch


def patched(data, offset, form, value):
    """A batch with one header field replaced, and a checksum that fits."""
    data = bytearray(data)
    struct.pack_into(form, data, offset, value)
    struct.pack_into(">I", data, 17, wire.crc32c(data[21:]))
    return bytes(data)


def sealed(count, records, codec=0):
    return wire.seal(count, record_codecs.compress(codec, records), TIMESTAMP, codec=codec)


def odd_batches():
    one, good = wire.record(0, b"v"), batch(2)
    yield from {
        "two batches": good + good, "cut short": good[:-3], "half a header": good[:30], "five bytes": good[:5],
        "bytes behind it": good + b"abc", "wrong checksum": good[:-2] + b"?\0",
        "base offset 5": patched(good, 0, ">q", 5), "length -1": patched(good, 8, ">i", -1),
        "length 20": patched(good, 8, ">i", 20), "leader epoch 7": patched(good, 12, ">i", 7),
        "magic 1": patched(good, 16, ">b", 1), "magic 3": patched(good, 16, ">b", 3),
        "codec 7": batch(attributes=7), "not gzip": batch(attributes=1), "append time": batch(attributes=8),
        "transactional without an id": batch(attributes=0x10), "control": batch(attributes=0x20),
        "unused attribute": batch(attributes=0x100),
        "last delta 5": patched(good, 23, ">i", 5), "last delta -1": patched(good, 23, ">i", -1),
        "wrong max timestamp": patched(good, 35, ">q", 5), "count -1": patched(good, 57, ">i", -1),
        "no timestamp": batch(timestamp=-1), "timestamp -5": batch(timestamp=-5), "far future": batch(2, 1 << 60),
        "no sequence": batch(producer=(1 << 50, 0, -1)), "no epoch": batch(producer=(1 << 51, -1, 0)),
        "tombstone": batch(value=None), "headers": sealed(1, wire.record(0, b"", b"", [(b"a", b"b"), (b"", b"")])),
    }.items()
    for codec, name in enumerate(record_codecs.NAMES):
        yield name, sealed(1, one, codec)
    for codec, name in enumerate(record_codecs.NAMES[:2]):
        yield f"{name}, no records", sealed(0, b"", codec)
        yield f"{name}, a record too few", sealed(2, one, codec)
        yield f"{name}, a record too many", sealed(1, one + wire.record(1, b"v"), codec)
        yield f"{name}, gap in offsets", sealed(2, one + wire.record(5, b"v"), codec)
        yield f"{name}, record cut short", sealed(1, one[:-2], codec)


def produce(s):
    topic = Topic(s)
    # Apache Kafka never answers null records.
    fixed = ["acks=0", "acks=next", "partition_data", "topic_data", "records=null"]
    s.explore("Produce", topic.produce(batch()), fixed, also=[12])
    s.both("no topics", "Produce", topic.produce(b"", topic_data=[]))
    s.both("no partitions", "Produce", topic.produce(b"", topic_data=[topic.named]))
    s.both("acks 1", "Produce", topic.produce(batch(), acks=1))
    s.both("acks 0 with an error", "Produce", topic.produce(batch(), 9, acks=0))
    s.ask("internal topic", "Produce", topic.produce(b"", topic_data=[
        {"name": "__consumer_offsets", "partition_data": [{"records": batch()}]}]), 12)
    for version in range(3):
        s.ask("advertised and not served", "Produce", struct.pack(">hii", 1, 1000, 0), version)
    batches = dict(odd_batches())
    topic = Topic(s, len(batches))
    for partition, (label, records) in enumerate(batches.items()):
        s.both(label, "Produce", topic.produce(records, partition))
        s.ask(label, "Fetch", topic.fetch(partitions=[partition]))
    for key, value in (("cleanup.policy", "compact"), ("max.message.bytes", "100"), ("min.insync.replicas", "2"),
                       ("message.timestamp.type", "LogAppendTime"), ("message.timestamp.before.max.ms", "1000"),
                       ("compression.type", "uncompressed")):
        topic = Topic(s, 1, {key: value})
        for label, records in (("plain", batch()), ("no keys", batch(2, key=None)), ("large", batch(9)),
                               ("gzip", batches["gzip"])):
            s.both(f"{key}, {label}", "Produce", topic.produce(records))
        s.ask(key, "Fetch", topic.fetch())


def idempotence(s):
    for version in s.ends("Produce"):
        topic = Topic(s, 1)
        s.ask("first sequence of an empty log is 3", "Produce", Producer(s, Topic(s, 1), False).produce(3), version)
        producer = Producer(s, topic, transactional=False)
        steps = [(0, 2, 0), (0, 2, 0), (0, 1, 0), (5, 1, 0), *((n, 1, 0) for n in range(2, 8)), (3, 1, 0), (2, 1, 0),
                 (8, 1, 1), (0, 1, 1), (8, 1, 0), (0, 1, 32767)]
        for sequence, count, epoch in steps:
            s.ask(f"sequence {sequence}+{count}, epoch {epoch}", "Produce", producer.produce(sequence, count, epoch),
                  version)
        other = Producer(s, topic, transactional=False)
        s.ask("sequence wraps", "Produce", other.produce((1 << 31) - 1, 2), version)
        s.ask("after the wrap", "Produce", other.produce(1), version)
    s.explore("DescribeProducers", topic.indexes())


def fetch(s):
    topic = Topic(s, batches=3)
    s.prepare("Produce", topic.produce(batch(), 1))
    s.explore("Fetch", topic.fetch(), also=[12])
    for offset in (2, 3, 8, 9, 10):
        s.both(f"offset {offset}", "Fetch", topic.fetch(offset))
    size = len(batch(3))
    for limit in (1, size - 1, size, size + 1, 2 * size, 3 * size):
        s.both(f"partition limit {limit}", "Fetch", topic.fetch(partitions=(1, 0), limit=limit))
        s.both(f"request limit {limit}", "Fetch", topic.fetch(partitions=(0, 1), max_bytes=limit))
    s.both("waits in vain", "Fetch", topic.fetch(9, max_wait_ms=20, min_bytes=1))
    s.both("an error ends the wait", "Fetch", topic.fetch(9, (0, 1), max_wait_ms=600_000, min_bytes=1))
    s.ask("debugging replica", "Fetch", topic.fetch(replica_id=-2), 12)
    s.ask("unknown follower", "Fetch", topic.fetch(replica_state={"replica_id": 7, "replica_epoch": 1}))
    waiting = s.begin("woken", "Fetch", topic.fetch(9, max_wait_ms=600_000, min_bytes=1), 12)
    s.prepare("Produce", topic.produce(batch()))
    waiting()
    s.each("topic in zstd", "Fetch", Topic(s, 1, {"compression.type": "zstd"}).fetch())


def fetch_sessions(s):
    for version in (7, 12, s.ends("Fetch")[-1]):
        topic = Topic(s, batches=1)
        session = s.ask("opens", "Fetch", topic.fetch(session_epoch=0), version)["session_id"]

        def ask(label, epoch, fields, version=version, session=session):
            s.ask(label, "Fetch", fields | {"session_id": session, "session_epoch": epoch}, version)

        ask("same position", 1, {})
        ask("at the end", 2, topic.fetch(3))
        ask("old epoch", 2, {})
        ask("future epoch", 9, {})
        ask("adds partitions", 3, topic.fetch(0, (1, 5)))
        ask("repeats the error", 4, {})
        s.prepare("Produce", topic.produce(batch()))
        forgotten = {"topic": topic.name, "topic_id": topic.id, "partitions": [0, 5]}
        ask("forgets partitions", 5, {"forgotten_topics_data": [forgotten]})
        s.prepare("DeleteTopics", {"topics": [{"name": topic.name}], "timeout_ms": 30_000})
        ask("topic deleted", 6, {})
        ask("names and ids mixed", 7, {}, 13 if version < 13 else 12)
        ask("closes", -1, {})
        ask("closed", 8, {})
        s.ask("opens without partitions", "Fetch", {"session_epoch": 0}, version)


def offsets(s):
    topic, empty = Topic(s, batches=3), Topic(s, 1)
    s.explore("ListOffsets", topic.list_offsets())
    for timestamp in (*range(-7, 1), TIMESTAMP, TIMESTAMP + 1, TIMESTAMP + 2000, TIMESTAMP + 2001):
        s.each(f"time {timestamp}", "ListOffsets", topic.list_offsets(timestamp))
        s.both(f"empty log, time {timestamp}", "ListOffsets", empty.list_offsets(timestamp))
    s.explore("OffsetForLeaderEpoch", {"topics": [{"topic": topic.name, "partitions": [{}]}]})
    s.both("empty log", "OffsetForLeaderEpoch", {"topics": [{"topic": empty.name, "partitions": [{}]}]})

    def deletion(name, offset):
        return {"topics": [{"name": name, "partitions": [{"offset": offset}]}], "timeout_ms": 30_000}

    s.explore("DeleteRecords", deletion(Topic(s, batches=3).name, 1))
    s.both("compacted", "DeleteRecords", deletion(Topic(s, 1, {"cleanup.policy": "compact"}, 1).name, 1))
    s.both("internal", "DeleteRecords", deletion("__consumer_offsets", 0))
    for offset in (4, 2, 10, 9):
        s.both(f"before {offset}", "DeleteRecords", deletion(topic.name, offset))
        for position in (3, 4):
            s.ask(f"at {position}, deleted before {offset}", "Fetch", topic.fetch(position))
        for timestamp in (-2, -1, 0):
            s.ask(f"time {timestamp}, deleted before {offset}", "ListOffsets", topic.list_offsets(timestamp))


SCENARIOS = [produce, idempotence, fetch, fetch_sessions, offsets]
