# SPDX-License-Identifier: Apache-2.0
"""Measurements with a default librdkafka producer: how long it waits when a node goes (`run --kills 100`), and what a
node that catches up costs it (`run --catch-up 1024`)."""
import collections
import contextlib
import itertools
import os
import tempfile
import threading
import time

from tests.integration.wire import Wire, batch
from tests.suites.cluster.librdkafka import kafka
from tests.suites.cluster.nodes import Cluster, Node
from tests.support.harness import wait_until

MAX_TOPIC_PARTITIONS = 5000  # One request creates fewer than 10,000.
WRITTEN = 6  # partitions; the others are idle, and need new leaders all the same


def percentile(values, share):
    return sorted(values)[min(int(len(values) * share), len(values) - 1)]


class PacedProducer(threading.Thread):
    """A record every `pace` seconds, to one partition after the other. Any error that surfaces fails it."""

    def __init__(self, cluster, topic, pace, settings=()):
        super().__init__(daemon=True)
        self.producer = kafka.Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True,
                                        "log_level": 0, **dict(settings)})
        self.topic, self.pace, self.ending = topic, pace, threading.Event()
        self.latencies, self.errors = [], []
        self.acknowledged = [0] * WRITTEN  # when the newest such record of each partition was sent

    def __enter__(self):
        self.start()
        self.take_latencies()
        return self

    def __exit__(self, *_):
        self.ending.set()
        self.join()
        assert self.producer.flush(60) == 0 and not self.errors, f"records were not delivered: {self.errors[:3]}"

    def run(self):
        for partition in itertools.cycle(range(WRITTEN)):
            if self.ending.wait(self.pace):
                return
            self.producer.produce(self.topic, repr(time.monotonic()), partition=partition, on_delivery=self.delivered)
            self.producer.poll(0)

    def delivered(self, error, message):
        if error:
            self.errors.append(error)
        sent = float(message.value())
        self.latencies.append(time.monotonic() - sent)
        self.acknowledged[message.partition()] = sent

    def take_latencies(self):
        """Since the last call, once every partition has acknowledged a record that is sent after this one began."""
        now = time.monotonic()
        wait_until(lambda: min(self.acknowledged) > now, what="every partition takes records")
        taken, self.latencies = self.latencies, []
        return taken


@contextlib.contextmanager
def absent(cluster, node, how):
    if how != "cut":
        getattr(node, how)()
        yield
        node.start()
        return
    time.sleep(10)  # Timeouts follow the rhythm of the last seconds.
    for other in cluster.others(node):
        node.stop_talking_to(other)
    yield
    for other in cluster.others(node):
        node.talk_to(other)


def stalls(how, times, partitions, rest=0):
    """The longest wait of a record for each time that a node ends (`how`: kill, stop, or cut off from the other nodes),
    comes back and leads again. Every third time it is the active controller. `rest`: seconds before each."""
    found = collections.defaultdict(list)
    with Cluster() as cluster:
        topics = {f"many-{first}": min(partitions - first, MAX_TOPIC_PARTITIONS)
                  for first in range(0, partitions, MAX_TOPIC_PARTITIONS)}
        for topic, count in topics.items():
            cluster.create_topic(topic, count)
        with PacedProducer(cluster, "many-0", 0.005) as producer:
            for number in range(times):
                time.sleep(rest)
                controller = cluster.active_controller()
                node = [controller, *cluster.others(controller)][number % 3]
                with absent(cluster, node, how):
                    latencies = producer.take_latencies()
                for topic in topics:
                    cluster.wait_in_sync(topic)
                cluster.ask(Wire.elect_preferred_leaders)
                latencies += producer.take_latencies()
                found["the active controller" if node is controller else "another node"].append(max(latencies))
        if how == "stop":
            log = "".join(line for node in cluster.nodes for line in node.lines)
            print(f"warnings: {log.count('controlled shutdown timed out')} of a shutdown that timed out, "
                  f"{log.count('the handover of')} of handovers that did", flush=True)
    found["any node"] = sum(found.values(), [])
    for who, values in found.items():
        print(f"{how} {who}, {len(values)} times, {partitions} partitions: longest wait of a record p50 "
              f"{percentile(values, 0.5) * 1000:.0f} ms, p99 {percentile(values, 0.99) * 1000:.0f} ms", flush=True)
    return found["any node"]


class NodeOnOwnDisk(Node):
    """In memory, that is: what it writes is in nobody's way, as on a machine of its own."""

    def __init__(self, number):
        super().__init__(number)
        self.data = tempfile.mkdtemp(dir="/dev/shm")


def catch_up(mebibytes):
    """A node misses so much and comes back. The paced producer's topic has no replica there."""
    with Cluster((Node, Node, NodeOnOwnDisk)) as cluster:
        cluster.create_topic("bulk", 1)
        node = cluster.nodes[-1]
        node.stop()
        leader = wait_until(lambda: cluster.leader_of("bulk", 0), what="a leader")
        with contextlib.closing(leader.wire(60)) as wire:
            admin = kafka.admin.AdminClient({"bootstrap.servers": leader.address, "log_level": 0})
            replicas = [[other.number for other in cluster.others(node)]] * WRITTEN
            admin.create_topics([kafka.admin.NewTopic("paced", WRITTEN, replica_assignment=replicas)])["paced"].result()
            records = batch([bytes(1 << 16)], int(time.time() * 1000))
            for _ in range((mebibytes << 20) // len(records)):
                assert wire.produce("bulk", records)[0] == 0
        os.sync()
        with PacedProducer(cluster, "paced", 0.0005, {"linger.ms": 0}) as producer:
            time.sleep(60)  # Until the journals have all their files: a virtual disk stalls on blocks that are new.
            producer.take_latencies()
            time.sleep(5)
            before, began = producer.take_latencies(), time.monotonic()
            node.start()
            cluster.wait_in_sync("bulk", 600)
            took, during = time.monotonic() - began, producer.take_latencies()
    print(f"{mebibytes} MiB caught up in {took:.1f} s, {mebibytes / took:.0f} MiB/s; p99 of a writer on the other nodes "
          f"{percentile(before, 0.99) * 1000:.1f} ms before, {percentile(during, 0.99) * 1000:.1f} ms meanwhile")
