# SPDX-License-Identifier: Apache-2.0
"""Testcontainers for Python; see ../modules.py."""

import sys

from confluent_kafka import Consumer, Producer
from testcontainers.community.kafka import KafkaContainer

image = f"{sys.argv[1]}:7.6.0"
for mode, container in [("ZooKeeper", KafkaContainer(image)), ("KRaft", KafkaContainer(image).with_kraft())]:
    with container:
        servers = {"bootstrap.servers": container.get_bootstrap_server()}
        producer = Producer(servers)
        producer.produce("t", mode.encode())
        assert producer.flush(30) == 0
        consumer = Consumer({**servers, "group.id": "g", "auto.offset.reset": "earliest"})
        consumer.subscribe(["t"])
        print("ok", consumer.poll(30).value().decode())
        consumer.close()
