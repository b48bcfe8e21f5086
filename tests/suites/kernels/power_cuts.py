# SPDX-License-Identifier: Apache-2.0
"""librdkafka writes while the guest loses its power, and reads every acknowledged record after each boot."""

import re
import time

from tests.suites.cluster.librdkafka import kafka
from tests.suites.kernels.guest import LIMIT_SECONDS

POWER_CUTS = 2
PARTITIONS = 4
SHORT_SEGMENTS = 16
# The largest records go straight to their segments.
RECORD_BYTES = (10, 100, 100, 1000, 4000, 70_000)
IN_FLIGHT = 32
MINUTE_MS = 60_000


class Lost(AssertionError):
    pass


class Records:
    """What was sent to the brokers at `address`, and where it was acknowledged."""

    def __init__(self, address, chance):
        self.chance = chance
        self.settings = {"bootstrap.servers": address, "log_level": 0}
        self.sent = set()
        self.acknowledged = {}  # (topic, partition, offset) -> value
        self.partitions = [("short", 0), *(("load", partition) for partition in range(PARTITIONS))]
        admin = kafka.admin.AdminClient(self.settings)
        topics = [
            kafka.admin.NewTopic("short", 1, config={"segment.ms": str(MINUTE_MS)}),
            kafka.admin.NewTopic("load", PARTITIONS, config={"segment.bytes": "1048576"}),
        ]
        for created in admin.create_topics(topics, request_timeout=LIMIT_SECONDS).values():
            created.result()

    def producer(self):
        def note(error, message):
            if error is None:
                place = message.topic(), message.partition(), message.offset()
                assert place not in self.acknowledged, f"{place} was acknowledged twice"
                self.acknowledged[place] = message.value()

        return kafka.Producer(self.settings | {"enable.idempotence": True, "linger.ms": 0, "on_delivery": note})

    def value(self, size):
        value = f"{len(self.sent)} ".encode() + self.chance.randbytes(size)
        self.sent.add(value)
        return value

    def write_short_segments(self):
        """Four pages each. Reading the first starts a readahead, and Linux 5.10 then ends an RWF_NOWAIT read early."""
        producer, began = self.producer(), int(time.time() * 1000) - 60 * MINUTE_MS
        for number in range(3 * SHORT_SEGMENTS):
            producer.produce("short", self.value(4096), timestamp=began + number // 3 * 2 * MINUTE_MS)
            assert producer.flush(LIMIT_SECONDS) == 0
        assert len(self.acknowledged) == 3 * SHORT_SEGMENTS

    def write(self, producer, count=0, until=lambda: True):
        """Keeps records in flight until `count` more are acknowledged, and `until` is true."""
        count, deadline = count + len(self.acknowledged), time.monotonic() + LIMIT_SECONDS
        while len(self.acknowledged) < count or not until():
            assert time.monotonic() < deadline, "the records are not acknowledged"
            while len(producer) < IN_FLIGHT:
                value = self.value(self.chance.choice(RECORD_BYTES))
                producer.produce("load", value, partition=self.chance.randrange(PARTITIONS))
            producer.poll(0.1)

    def write_until_power_cut(self, guest, count, choose):
        """The cut comes once `count` more records are acknowledged. Returns how many blocks have lost a write."""
        producer = self.producer()
        self.write(producer, count)
        guest.disk.stop_at_next_flush()
        self.write(producer, until=lambda: guest.disk.has_stopped)
        undone = guest.cut_power(choose)
        producer.purge()
        producer.flush(LIMIT_SECONDS)
        return undone

    def read(self):
        strict = {"enable.partition.eof": True, "check.crcs": True, "auto.offset.reset": "error"}
        consumer = kafka.Consumer(self.settings | strict | {"group.id": "unused", "enable.auto.commit": False})
        consumer.assign([kafka.TopicPartition(*partition, 0) for partition in self.partitions])
        stored, unfinished, deadline = {}, set(self.partitions), time.monotonic() + LIMIT_SECONDS
        try:
            while unfinished:
                assert time.monotonic() < deadline, f"the consumer does not reach the end of {unfinished}"
                if (message := consumer.poll(1)) is None:
                    continue
                partition = message.topic(), message.partition()
                if message.error() is None:
                    stored[*partition, message.offset()] = message.value()
                else:
                    assert message.error().code() == kafka.KafkaError._PARTITION_EOF, (partition, message.error())
                    unfinished.discard(partition)
        finally:
            consumer.close()
        return stored

    def check(self):
        stored = self.read()
        assert set(stored.values()) <= self.sent, "a record was never sent"
        assert len(set(stored.values())) == len(stored), "a record is stored twice"
        lost = sorted(place for place, value in self.acknowledged.items() if stored.get(place) != value)
        if lost:
            raise Lost(f"{len(lost)} of {len(self.acknowledged)} acknowledged records are lost, first {lost[0]}")


def survive_power_cuts(guest, chance):
    records, undone = Records(guest.address, chance), 0
    records.write_short_segments()
    # The broker reads the first page of a segment alone only if the scrubber has stored its checksums.
    guest.stop(once=f"[ $(ls {guest.data}/short-0 | grep -c sums) = {SHORT_SEGMENTS - 1} ]")
    guest.start()
    records.check()
    for _ in range(POWER_CUTS):
        undone += records.write_until_power_cut(guest, chance.randrange(300, 600), chance.choice)
        guest.start()
        records.check()
    assert not re.search("corrupt|damage|offline", "".join(guest.lines)), "the broker has found damage"
    print(f"{len(records.acknowledged)} records; the power cuts undid writes to {undone} blocks")
