# SPDX-License-Identifier: Apache-2.0
"""Two share consumers of librdkafka. Arguments, behaviour and output are described in share_workload.py."""

import os
import sys
import threading
import time

from tests.suites.cluster.librdkafka import kafka

BOOTSTRAP, TOPIC, GROUP = sys.argv[1:]


def say(*words):
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def work():
    settings = {"bootstrap.servers": BOOTSTRAP, "group.id": GROUP, "share.acknowledgement.mode": "explicit"}
    consumer = kafka.ShareConsumer(settings)
    consumer.subscribe([TOPIC])
    while True:
        accepted = []
        for message in (messages := consumer.poll(1)):
            assert not message.error(), message.error()
            value, count = int(message.value()), message.delivery_count()
            say("got", value, count)
            if value % 10 == 3:
                consumer.acknowledge(message, kafka.AcknowledgeType.REJECT)
            elif value % 10 == 7 and count == 1:
                consumer.acknowledge(message, kafka.AcknowledgeType.RELEASE)
            else:
                consumer.acknowledge(message, kafka.AcknowledgeType.ACCEPT)
                accepted.append((message.partition(), value))
        if not messages:
            continue
        time.sleep(0.3)
        for partition, error in consumer.commit_sync().items():
            if error:
                say("unconfirmed", partition.partition, error.args[0].name())
            else:
                say("confirmed", *(value for index, value in accepted if index == partition.partition))


if __name__ == "__main__":
    threading.excepthook = lambda failure: say("error", repr(failure.exc_value))
    for _ in range(2):
        threading.Thread(target=work, daemon=True).start()
    sys.stdin.read()
    os._exit(0)
