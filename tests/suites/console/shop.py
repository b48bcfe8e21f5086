# SPDX-License-Identifier: Apache-2.0
"""What the browser tests look at: the topics, groups and transactions of a made-up shop, and names full of markup."""
import contextlib
import json
import math
import random
import subprocess
import threading
import time

from tests.integration.messages import Connection
from tests.integration.wire import record, seal
from tests.support.harness import cli, wait_until

MARKUP = '<img src=x onerror="window.injected=1"><b>&amp;</b>'
ODD_NAME = f"a/b#c?%{MARKUP}"
TOPICS = {"orders": 6, "payments": 6, "shipments": 3, "inventory.updates": 3, "clickstream": 12, "customers": 3,
          "fraud.alerts": 1, "emails.outbox": 2, "hostile": 1}
ORDERS = 600


def now():
    return int(time.time() * 1000)


def order(number):
    draw = random.Random(number)
    return json.dumps({"order": 90_000 + number, "status": draw.choice(["created", "paid", "shipped"]),
                       "total": draw.randrange(500, 40_000) / 100, "currency": "EUR",
                       "items": [{"sku": f"SKU-{draw.randrange(9999):04}", "quantity": draw.randrange(1, 4)}]}).encode()


class Shop:
    def __init__(self, cluster, stack):
        self.cluster, self.stack = cluster, stack
        self.clients = {node.number: stack.enter_context(contextlib.closing(Connection(node.port)))
                        for node in cluster.nodes}
        self.first = self.clients[1]
        for topic, partitions in TOPICS.items():
            self.first.create_topic(topic, partitions, replicas=len(cluster.nodes))
        self.leaders = {topic: self.first.partitions(topic) for topic in TOPICS}
        for number in range(ORDERS):  # One every 2 s, until a moment ago.
            headers = [(b"trace-id", b"%016x" % random.Random(number).getrandbits(64)), (b"source", b"checkout")]
            self.write("orders", number % 6, order(number), b"customer-%d" % (number * 7919 % 1000), headers,
                       now() - (ORDERS - number) * 2000)
        self.write("hostile", 0, MARKUP.encode(), MARKUP.encode(), [(MARKUP.encode(), MARKUP.encode())])
        self.write("hostile", 0, b"b\0\xff\xfe", "evil\u202egnp.exe\x1b[2J".encode())
        self.write("hostile", 0, b'{"id": 12345678901234567890, "text": "%sEND"}' % (b"x" * 9000), b"long")
        self.write("hostile", 0, None, b"tombstone")
        self.commit("billing", "orders", {partition: 90 for partition in range(6)})
        self.commit(ODD_NAME, "hostile", {0: 1})
        self.begin_transaction("checkout-7", "payments")
        self.begin_transaction(MARKUP, "shipments")

    def write(self, topic, partition, value, key=None, headers=(), timestamp=None):
        records = seal(1, record(0, value, key, headers), timestamp or now())
        client = self.clients[self.leaders[topic][partition][0]]
        wait_until(lambda: client.produce(topic, records, partition=partition)[0] == 0)

    def coordinator(self, key, key_type):
        return self.clients[self.first.succeed("FindCoordinator", 3, {"key": key, "key_type": key_type})["node_id"]]

    def commit(self, group, topic, offsets):
        partitions = [{"partition_index": index, "committed_offset": offset} for index, offset in offsets.items()]
        self.coordinator(group, 0).succeed("OffsetCommit", 7, {"group_id": group,
                                                               "topics": [{"name": topic, "partitions": partitions}]})

    def begin_transaction(self, name, topic, partitions=(0, 1)):
        client = self.coordinator(name, 1)
        given = client.succeed("InitProducerId", 1, {"transactional_id": name, "transaction_timeout_ms": 900_000})
        added = {"transactional_id": name, "producer_id": given["producer_id"],
                 "topics": [{"name": topic, "partitions": partitions}]}
        client.succeed("AddPartitionsToTxn", 1, {f"v3_and_below_{key}": value for key, value in added.items()})
        return given["producer_id"]

    def start_consumer(self, group, client_id, *topics):
        consumer = subprocess.Popen(["kcat", "-q", "-b", self.cluster.address, "-X", f"client.id={client_id}", "-X",
                                     "auto.commit.interval.ms=500", "-G", group, *topics],
                                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.stack.callback(consumer.wait)
        self.stack.callback(consumer.kill)
        wait_until(lambda: client_id.encode() in cli(self.cluster, "group", "describe", group, check=False).stdout)

    def start_traffic(self):
        """Producers whose rates rise and fall, until the stack is closed."""
        is_over = threading.Event()
        weights = {"clickstream": 60, "payments": 14, "inventory.updates": 25, "shipments": 5, "customers": 2}
        batches = {topic: seal(weight, b"".join(record(at, order(at)) for at in range(weight)), now())
                   for topic, weight in weights.items()}

        def produce():
            with contextlib.ExitStack() as stack, contextlib.suppress(OSError):
                clients = {node.number: stack.enter_context(contextlib.closing(Connection(node.port)))
                           for node in self.cluster.nodes}
                while not is_over.wait(0.2):
                    for phase, (topic, records) in enumerate(batches.items()):
                        if random.random() > 0.65 + 0.3 * math.sin(time.time() / (9 + 4 * phase) + phase):
                            continue
                        partition = random.randrange(TOPICS[topic])
                        clients[self.leaders[topic][partition][0]].produce(topic, records, 1, partition)

        producer = threading.Thread(target=produce)
        producer.start()
        self.stack.callback(producer.join)
        self.stack.callback(is_over.set)
