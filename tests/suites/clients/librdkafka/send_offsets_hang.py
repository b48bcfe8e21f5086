# SPDX-License-Identifier: Apache-2.0
"""Reproduces librdkafka's issue 5511 (docs/CLIENTS.md). After `run` has installed the library:

  export PYTHONPATH=$PWD TARGET=kafka     (or OTTLA=binary)
  build/clients/librdkafka/bin/python tests/suites/clients/librdkafka/send_offsets_hang.py
"""
import concurrent.futures
import os
import time

from confluent_kafka import Consumer, Producer, TopicPartition

from tests.suites.clients import driver

LIMIT_SECONDS = 45


def transact(producer, group):
    producer.begin_transaction()
    producer.produce(driver.TOPIC, "0")
    producer.flush()
    time.sleep(3)  # Any connection that opens or closes during the next call may end the hang.
    call = concurrent.futures.ThreadPoolExecutor().submit(
        producer.send_offsets_to_transaction, [TopicPartition(driver.TOPIC, 0, 0)], group, 10)
    if concurrent.futures.wait([call], LIMIT_SECONDS).not_done:
        return f"send_offsets_to_transaction, with a timeout of 10 s, has not returned after {LIMIT_SECONDS} s"
    call.result()
    producer.commit_transaction()
    return "committed"


def main():
    with driver.brokers("one-node") as (broker,):
        driver.create_topic([broker], driver.TOPIC)
        settings = {"bootstrap.servers": broker.address, "reconnect.backoff.max.ms": 1000, "log_level": 0}
        consumer = Consumer(settings | {"group.id": "group"})
        consumer.committed([TopicPartition(driver.TOPIC, 0)])
        group = consumer.consumer_group_metadata()
        settings["transactional.id"] = "id"
        old = Producer(settings)
        old.init_transactions()
        print("before the restart:", transact(old, group))
        broker.restart("stop")
        print("after the restart:", transact(old, group))
        new = Producer(settings)
        new.init_transactions()
        print("with a new producer:", transact(new, group), flush=True)
    os._exit(0)  # A thread that hangs cannot be joined.


main()
