# SPDX-License-Identifier: Apache-2.0
"""The rows in which a node starts, dies or gets a slow disk."""

import functools
import itertools
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from bench.versus_kafka import brokers, machine
from bench.versus_kafka.load_generator import LIMIT_SECONDS, Failed, Figures
from bench.versus_kafka.stage import Stage, Step
from bench.volume.volume import GP3, UNLIMITED
from tests.suites.cluster.librdkafka import kafka

# The producers' latency beside a slow disk is taken from this second on.
SETTLE_SECONDS = 3


class PacedProducer:
    """librdkafka with idempotence, which follows changes of leader. It sends 200 records a second to the partitions in
    turn, and times each from when it is due until it is acknowledged."""

    RATE = 200

    def __init__(self, stage: Stage, topic: str, partitions: int) -> None:
        self.client = kafka.Producer({"bootstrap.servers": stage.servers, "enable.idempotence": True, "log_level": 0})
        self.topic, self.partitions = topic, partitions
        self.began, self.sent = time.monotonic(), 0
        self.latencies: list[tuple[float, float]] = []

    def note(self, due: float, error: Any, _record: Any) -> None:
        if error is None:
            self.latencies.append((due, time.monotonic() - due))

    def run(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        while (due := self.began + self.sent / self.RATE) < end:
            while (left := due - time.monotonic()) > 0:
                self.client.poll(max(left, 0.001))
            self.client.produce(self.topic, bytes(1000), partition=self.sent % self.partitions,
                                on_delivery=functools.partial(self.note, due))
            self.sent += 1

    def milliseconds_since(self, start: float) -> list[float]:
        """Waits for all records. Returns the sorted latencies of those that were due since `start`."""
        self.client.flush(LIMIT_SECONDS)
        if len(self.latencies) != self.sent:
            raise Failed(f"only {len(self.latencies)} of {self.sent} records were acknowledged")
        return sorted(latency * 1e3 for due, latency in self.latencies if due >= start)


def timed_start(stage: Stage, node: brokers.Broker, mode: str) -> float:
    """Milliseconds from exec until a client that is already retrying has its first record acknowledged."""
    client = stage.bench.generator.start(node, f"{mode} ready0 --partitions 1 --patience 120")
    time.sleep(0.2)  # The client's own start is not counted.
    began = node.start()
    return float(stage.bench.generator.finish(client)["written_ns"] - began) / 1e6


def start(stage: Stage) -> Figures:
    """the start in an empty directory, idle memory, and the restart after kill -9 under full load"""
    with stage.prepared([stage.bench.folder]):
        node = stage.nodes[0]
        figures = {"start_ms": timed_start(stage, node, "first")}
        time.sleep(stage.bench.seconds)
        figures["rss_mib"] = machine.memory_mib(node.pid)[0]
        stage.bench.generator.await_warmup(stage.bench.generator.start(node, "produce busy --warmup 1 --announce"))
        node.kill()
        stage.bench.generator.kill_all()
        return figures | {"restart_ms": timed_start(stage, node, "reread")}


@contextmanager
def failover(stage: Stage) -> Iterator[Step]:
    """three nodes and 100 partitions: a producer's longest wait after kill -9 of each node in turn"""
    victims = itertools.cycle(stage.nodes)

    def step() -> Figures:
        with stage.topic(100, "min.insync.replicas=2", leader=None) as topic:
            producer, node = PacedProducer(stage, topic, 100), next(victims)
            producer.run(2)
            producer.milliseconds_since(0)
            producer.run(1)
            killed = time.monotonic()
            node.kill()
            producer.run(1)
            longest = producer.milliseconds_since(killed)[-1]
            node.start()
            stage.wait_until("the node is in sync again", lambda: stage.is_in_sync(topic))
        return {"longest_ms": longest}

    yield step


def slow_disk(stage: Stage) -> Figures:
    """three nodes on three gp3 volumes, one of which begins to take 200 ms for each write"""
    volumes = stage.bench.volumes
    for volume in volumes:
        volume.format("xfs")
    with stage.running([one.path for one in volumes]), stage.topic(6, "min.insync.replicas=2", leader=None) as topic:
        for volume in volumes:
            volume.limit(GP3)
        producer = PacedProducer(stage, topic, 6)
        producer.run(3 * stage.bench.seconds)
        slowed = time.monotonic()
        volumes[0].limit(GP3._replace(write_ms=200))
        try:
            producer.run(SETTLE_SECONDS + stage.bench.seconds)
            later = producer.milliseconds_since(slowed + SETTLE_SECONDS)
        finally:
            volumes[0].limit(UNLIMITED)
        return {"longest_ms": producer.milliseconds_since(slowed)[-1], "p99_ms": later[len(later) * 99 // 100]}
