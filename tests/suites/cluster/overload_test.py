# SPDX-License-Identifier: Apache-2.0
"""Up to twenty times the load that saturates three nodes: they slow clients down and otherwise go on as before.

Load is the number of outstanding requests. bench/overload.py runs the same loads, and prints their throughput."""
import contextlib
import os
import time
import unittest
import urllib.request

from tests.integration.wire import batch
from tests.suites.cluster.librdkafka import kafka
from tests.suites.cluster.nodes import COUNT, Cluster, Node
from tests.suites.cluster.overload_clients import MIB, Bystander, LibrdkafkaProducers, RawProducers, SlowConsumers
from tests.support.harness import wait_until

TOPIC = "overload"
ADMIN_PORT = 9644
MEMORY = int(os.environ.get("OTTLA_OVERLOAD_MEMORY", 256 * MIB))
OPEN_FILES = 800
LOADS = (1, 4, 20)
SETTLE_SECONDS, MEASURE_SECONDS = 1, 1.5


class ObservedNode(Node):
    def settings(self):
        return super().settings() | {"admin.listener": f"{self.host}:{ADMIN_PORT}"}

    def metric(self, name):
        with urllib.request.urlopen(f"http://{self.host}:{ADMIN_PORT}/metrics", timeout=30) as page:
            lines = page.read().decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith(name))


class FewFilesNode(ObservedNode):
    def command(self):
        return ["prlimit", f"--nofile={OPEN_FILES}", *super().command()]


class BudgetedNode(ObservedNode):
    """Lag shows within a run, and what a run writes is deleted soon."""

    def settings(self):
        return super().settings() | {
            "ottla.memory.bytes": MEMORY, "replica.lag.time.max.ms": 10_000, "log.segment.bytes": 64 * MIB,
            "log.retention.bytes": 256 * MIB, "log.retention.check.interval.ms": 1000,
            "log.segment.delete.delay.ms": 1000}


def isr_changes(cluster):
    return sum(node.metric(f"ottla_isr_{what}_total") for node in cluster.nodes for what in ("shrinks", "expands"))


def committed_records(wires):
    return sum(wire.end_offset(TOPIC, partition) for partition, wire in enumerate(wires))


def throughput(producers, load, wires):
    """Bytes a second that are committed: with acks=1 a leader acknowledges more than that for a while."""
    producers.load.value = load
    wait_until(lambda: producers.reached.value == load, what="the earlier load has drained")
    time.sleep(SETTLE_SECONDS)
    began, before = time.monotonic(), committed_records(wires)
    time.sleep(MEASURE_SECONDS)
    return (committed_records(wires) - before) * producers.record_bytes / (time.monotonic() - began)


class Overload(unittest.TestCase):
    ROUNDS = 2

    def report(self, _rates, bystander):
        print(f"\n         slowest other request {bystander.slowest.value * 1000:.0f} ms; "
              f"memory {bystander.resident.value / MIB:.0f} of {MEMORY // MIB} MiB", flush=True)

    def check_undisturbed(self, cluster, bystander, changes_before):
        self.assertEqual(isr_changes(cluster), changes_before, "ISR changes")
        self.assertEqual(bystander.errors.value, 0, "replicas were out of sync")
        self.assertGreater(bystander.done.value, 0)
        self.assertLess(bystander.slowest.value, 1, "seconds for ApiVersions or Metadata")
        self.assertEqual([line for node in cluster.nodes for line in node.lines
                          if "operation timed out" in line or "timed out; it may" in line], [])

    def sweep(self, make_producers, partitions=2 * COUNT, slow_consumers=0):
        with Cluster((BudgetedNode,) * COUNT) as cluster, contextlib.ExitStack() as clients:
            cluster.create_topic(TOPIC, partitions)
            leaders = [cluster.leader_of(TOPIC, partition) for partition in range(partitions)]
            changes = isr_changes(cluster)
            bystander = clients.enter_context(Bystander(cluster.nodes, TOPIC))
            producers = clients.enter_context(make_producers(cluster, leaders))
            wires = [clients.enter_context(contextlib.closing(leader.wire(30))) for leader in leaders]
            throughput(producers, 1, wires)
            if slow_consumers:
                clients.enter_context(SlowConsumers(leaders, TOPIC, slow_consumers))
            rates = [[throughput(producers, load, wires) for load in LOADS] for _ in range(self.ROUNDS)]
            self.report(rates, bystander)
            self.check_undisturbed(cluster, bystander, changes)
            self.assertEqual(producers.errors.value, 0, "requests failed")
            self.assertLess(bystander.resident.value, MEMORY)
            self.assertNotIn(0, map(sum, zip(*rates, strict=True)), "nothing was committed under one of the loads")
            self.assertGreater(sum(node.metric("ottla_limit_reached_total") for node in cluster.nodes), 0,
                               "this was no overload")

    def raw(self, connections, record_bytes, in_flight, acks=-1, **how):
        self.sweep(lambda _, leaders: RawProducers(leaders, TOPIC, connections, record_bytes, in_flight, acks), **how)

    def test_one_default_producer_sends_500_mb_at_once(self):
        with Cluster((ObservedNode,) * COUNT) as cluster:
            cluster.create_topic(TOPIC, 1)
            changes, results = isr_changes(cluster), []
            with Bystander(cluster.nodes, TOPIC) as bystander:
                producer = kafka.Producer({"bootstrap.servers": cluster.bootstrap})
                began = time.monotonic()
                for _ in range(1000):
                    producer.produce(TOPIC, b"x" * 500_000, on_delivery=lambda error, _: results.append(error))
                left = producer.flush(60)
                took = time.monotonic() - began
                producer.purge()
            print(f"\n         {took:.1f} s; slowest other request {bystander.slowest.value * 1000:.0f} ms", flush=True)
            self.assertEqual((left, results), (0, [None] * 1000))
            self.check_undisturbed(cluster, bystander, changes)
            with contextlib.closing(cluster.leader_of(TOPIC, 0).wire()) as wire:
                self.assertEqual(wire.end_offset(TOPIC), 1000, "a request timed out and was repeated")

    def test_a_follower_returns_while_clients_hold_every_descriptor(self):
        with Cluster((FewFilesNode,) * COUNT) as cluster, contextlib.ExitStack() as sockets:
            cluster.create_topic(TOPIC, 1)
            leader = cluster.leader_of(TOPIC, 0)
            follower = cluster.others(leader)[0]
            inside = sockets.enter_context(contextlib.closing(leader.wire(30)))
            self.assertEqual(inside.produce(TOPIC, batch([b"first"]))[0], 0)
            follower.stop()
            for _ in range(OPEN_FILES + 100):
                sockets.enter_context(contextlib.closing(leader.wire(30))).send(18, 0, b"")
            self.assertGreater(leader.metric('ottla_limit_reached_total{limit="open_files"}'), 0)
            self.assertEqual(inside.produce(TOPIC, batch([b"second"]))[0], 0)
            follower.start()
            wait_until(lambda: len(inside.partitions(TOPIC)[0][2]) == COUNT, 20, what="the follower is in sync")
            self.assertEqual([line for line in leader.lines if "Too many open files" in line], [])

    def test_few_connections_with_large_requests_to_one_partition(self):
        self.raw(connections=2, record_bytes=500_000, in_flight=24, partitions=1)

    def test_hundreds_of_connections_with_large_requests_beside_slow_consumers(self):
        self.raw(connections=600, record_bytes=600_000, in_flight=36, slow_consumers=60)

    def test_few_connections_with_small_requests(self):
        self.raw(connections=6, record_bytes=100, in_flight=1200)

    def test_hundreds_of_connections_with_small_requests(self):
        self.raw(connections=300, record_bytes=100, in_flight=6000)

    def test_producers_that_do_not_wait_for_followers(self):
        self.raw(connections=60, record_bytes=100_000, in_flight=120, acks=1, partitions=1)

    def test_idempotent_default_producers_beside_slow_consumers(self):
        self.sweep(lambda cluster, _: LibrdkafkaProducers(cluster.bootstrap, TOPIC, 100_000, 150,
                                                          {"enable.idempotence": True}), slow_consumers=30)
