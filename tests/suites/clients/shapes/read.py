# SPDX-License-Identifier: Apache-2.0
"""The readers for Python. Arguments: PACKAGE, and then those that readers.py describes."""

import os
import sys
import threading
from collections.abc import Iterator

Records = Iterator[tuple[int, bytes, bytes | None]]


def librdkafka(address: str, topic: str, isolation: str, size: str, group: str) -> Records:
    from confluent_kafka import OFFSET_BEGINNING, Consumer, TopicPartition

    settings = {"isolation.level": isolation, "max.partition.fetch.bytes": size, "enable.auto.commit": False}
    consumer = Consumer({"bootstrap.servers": address, "group.id": group, "check.crcs": True} | settings)
    consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
    while True:
        record = consumer.poll()
        assert not record.error(), record.error()
        yield record.offset(), record.key(), record.value()


def kafka_python(address: str, topic: str, isolation: str, size: str, _group: str) -> Records:
    from kafka import KafkaConsumer, TopicPartition

    # Old versions have no isolation level, and probe the broker with requests that Kafka 4 has removed.
    is_new = "isolation_level" in KafkaConsumer.DEFAULT_CONFIG
    settings = (
        {"isolation_level": isolation, "api_version_auto_timeout_ms": 60_000} if is_new else {"api_version": (2, 5)}
    )
    settings |= {"auto_offset_reset": "earliest", "fetch_max_wait_ms": 5000, "max_partition_fetch_bytes": int(size)}
    consumer = KafkaConsumer(bootstrap_servers=address, **settings)
    consumer.assign([TopicPartition(topic, 0)])
    for record in consumer:
        yield record.offset, record.key, record.value


def read(job: str) -> None:
    client = librdkafka if sys.argv[1] == "confluent-kafka" else kafka_python
    for offset, key, value in client(sys.argv[2], *job.split(",")):
        os.write(1, f"{job} {offset} {key.decode()} {len(value or b'')}\n".encode())


threads = [threading.Thread(target=read, args=[job]) for job in sys.argv[3:]]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
