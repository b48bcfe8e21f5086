# SPDX-License-Identifier: Apache-2.0
"""The rows of the volume benchmark in which one of three volumes turns slow. Their producer is librdkafka, which
follows the changes of leader."""

import dataclasses
import importlib
import subprocess
import time
from typing import Any

from reading import has_lagging_replica
from stage import Figures, Stage
from volume import GP3

PARTITIONS = 6
SLOW = GP3._replace(write_ms=200)
# The latencies of the slow time are taken from this second on.
SETTLE_SECONDS = 3


@dataclasses.dataclass
class PacedProducer:
    """Times each record from when it is due until it is acknowledged."""

    client: Any
    rate: int
    value: bytes
    began: float = dataclasses.field(default_factory=time.monotonic)
    sent: int = 0
    failed: int = 0
    latencies: list[tuple[float, float]] = dataclasses.field(default_factory=list)

    def run(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        while (due := self.began + self.sent / self.rate) < end:
            while (left := due - time.monotonic()) > 0:
                self.client.poll(max(left, 0.001))

            def note(error: Any, _record: Any, due: float = due) -> None:
                self.failed += error is not None
                self.latencies.append((due, time.monotonic() - due))

            self.client.produce("events", self.value, partition=self.sent % PARTITIONS, on_delivery=note)
            self.client.poll(0)
            self.sent += 1

    def percentiles(self, name: str, start: float, end: float) -> Figures:
        times = sorted(latency for due, latency in self.latencies if start <= due < end)
        return {f"p{rank} ms {name}": times[len(times) * rank // 100] * 1e3 for rank in (50, 99)}


def turn_slow(stage: Stage, rate: int, record_bytes: int) -> Figures:
    kafka = importlib.import_module("librdkafka").kafka
    with stage.running(GP3, nodes=3):
        servers = ",".join(node.address for node in stage.nodes)
        subprocess.run([stage.programs["ottla"], "topic", "create", "events", "--partitions", str(PARTITIONS),
                        "--replication-factor", "3", "--config", "min.insync.replicas=2", "--bootstrap-server",
                        servers], check=True, stdout=subprocess.DEVNULL)
        settings = {"bootstrap.servers": servers, "enable.idempotence": True, "linger.ms": 0, "log_level": 0}
        producer = PacedProducer(kafka.Producer(settings), rate, bytes(record_bytes))
        producer.run(stage.warmup + stage.seconds)
        slowed = time.monotonic()
        stage.volumes[0].limit(SLOW)
        producer.run(SETTLE_SECONDS + 2 * stage.seconds)
        recovered = time.monotonic()
        stage.volumes[0].limit(GP3)
        producer.run(1)
        during = len(producer.latencies)
        while has_lagging_replica(stage):
            producer.run(1)
        in_sync = time.monotonic()
        producer.client.flush()
        longest = max(latency for due, latency in producer.latencies[:during] if due >= slowed)
        outcome = {"longest ms": longest * 1e3, "failed": producer.failed, "seconds until in sync": in_sync - recovered}
        return (producer.percentiles("before", slowed - stage.seconds, slowed)
                | producer.percentiles("slow", slowed + SETTLE_SECONDS, recovered - 1) | outcome)


def slow_disk(stage: Stage) -> Figures:
    """three nodes on three gp3, 200 records a second: one volume begins to take 200 ms for each write"""
    return turn_slow(stage, 200, 1000)


def slow_disk_busy(stage: Stage) -> Figures:
    """the same at 30 MB/s, in records of 60 KB"""
    return turn_slow(stage, 500, 60_000)
