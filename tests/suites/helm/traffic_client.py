# SPDX-License-Identifier: Apache-2.0
"""traffic_client.py BOOTSTRAP TOPIC STOP_FILE [KEY=VALUE]...

librdkafka writes ten records a second, and reads them in a group. Each line of the output has `write`, `read` or
`error`, the record, the seconds since it was sent, and its offset or the error.
"""

import functools
import os
import sys
import threading
import time

import confluent_kafka

PARTITIONS = 6
bootstrap, topic, stop_file, *pairs = sys.argv[1:]
settings = {"bootstrap.servers": bootstrap} | dict(pair.split("=", 1) for pair in pairs)
unread = {}


def report(event, value, sent, detail):
    os.write(1, f"{event} {value} {time.monotonic() - sent:.3f} {detail}\n".encode())


def delivered(value, sent, error, record):
    if error:
        unread.pop(value, None)
    report("error" if error else "write", value, sent, error or record.offset())


def consume():
    consumer = confluent_kafka.Consumer(settings | {"group.id": topic, "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    while True:
        if (record := consumer.poll(1)) is not None and not record.error():
            value = record.value().decode()
            report("read", value, unread.get(value, time.monotonic()), record.offset())
            unread.pop(value, None)


threading.Thread(target=consume, daemon=True).start()
producer, number = confluent_kafka.Producer(settings | {"enable.idempotence": True}), 0
while not os.path.exists(stop_file):
    sent = unread[str(number)] = time.monotonic()
    on_delivery = functools.partial(delivered, str(number), sent)
    producer.produce(topic, str(number), partition=number % PARTITIONS, on_delivery=on_delivery)
    number += 1
    while (left := sent + 0.1 - time.monotonic()) > 0.001:
        producer.poll(left)
producer.flush()
deadline = time.monotonic() + 120
while unread and time.monotonic() < deadline:
    time.sleep(0.1)
os._exit(0)
