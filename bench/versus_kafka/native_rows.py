# SPDX-License-Identifier: Apache-2.0
"""The rows whose client is ottla_load, on the local disk."""

import contextlib
import time
from collections.abc import Callable, Iterator

from bench import network
from bench.versus_kafka import machine
from bench.versus_kafka.load_generator import Failed, Figures, replicas_from
from bench.versus_kafka.stage import DEFAULT_SECONDS, Stage, Step

LARGE_BATCHES = "--batch-bytes 64000 --record-bytes 1000"
# With one large fetch at a time, Kafka is mostly idle, and slower than under its own consumer.
WHOLE_TOPIC = "--connections 1 --in-flight 8 --once --seconds 120"


def cpu_per_gigabyte(figures: Figures) -> float:
    return figures["cpu_s"] / figures["bytes"] * 1e9


def percentiles(figures: Figures) -> Figures:
    if figures["records"] == 0:
        raise Failed("no record arrived")
    return {"p50_ms": figures["p50_us"] / 1e3, "p99_ms": figures["p99_us"] / 1e3}


def exercise(stage: Stage) -> Figures:
    """Many small requests, with which a new JVM soon compiles the code that all rows use. Ottla creates its journal
    files meanwhile."""
    with stage.topic(8) as topic:
        stage.load(f"fill {topic} --batch-bytes 8192 --records {stage.bench.records(300_000)} --seconds 120")
        stage.command("produce", topic, stdin="first")  # It retries while Kafka has no producer ids yet.
        timing = f"--record-bytes 100 --seconds {min(stage.bench.seconds, DEFAULT_SECONDS)}"
        stage.load(f"produce {topic} --batch-bytes 1000 --idempotent --connections 8 --in-flight 1 {timing}")
        stage.load(f"fetch {topic} --fetch-bytes 16384 --seconds 1")
        return stage.load(f"latency {topic} --rate 4000 {timing}")


@contextlib.contextmanager
def on_one_topic(stage: Stage, mode: str, partitions: int, options: str, pick: Callable[[Figures], Figures],
                 steps: int = 1) -> Iterator[Step]:
    with stage.topic(partitions) as topic:
        def step() -> Figures:
            stage.settle()
            return pick(stage.timed(f"{mode} {topic} --partitions {partitions} {options}", steps=steps))

        yield step


def record_rate(figures: Figures) -> Figures:
    return {"records_s": figures["records_per_s"], "cpu_us": figures["cpu_s"] / figures["records"] * 1e6}


def latency(stage: Stage) -> contextlib.AbstractContextManager[Step]:
    """2,000 single records a second to 8 partitions, from when each is due until a consumer has it"""
    return on_one_topic(stage, "latency", 8, "--rate 2000 --record-bytes 100", percentiles, steps=2)


def small(stage: Stage) -> contextlib.AbstractContextManager[Step]:
    """records of 100 bytes to 500 partitions, one for each of 20 partitions in a request"""
    options = "--request-partitions 20 --batch-bytes 100 --record-bytes 100 --connections 8 --in-flight 4"
    return on_one_topic(stage, "produce", 500, options, record_rate)


def transactions(stage: Stage) -> contextlib.AbstractContextManager[Step]:
    """transactions of ten records of 100 bytes, from 256 producers"""
    options = "--connections 256 --in-flight 1 --batch-bytes 1000 --record-bytes 100"
    return on_one_topic(stage, "transact", 8, options, lambda found: {"per_s": found["requests"] / found["seconds"]})


def synced(stage: Stage) -> Figures:
    """4 KB batches to 100 partitions with flush.messages=1, so that Kafka syncs too"""
    with stage.topic(100, "flush.messages=1") as topic:
        stage.settle()
        return record_rate(stage.timed(f"produce {topic} --partitions 100 --batch-bytes 4096 --connections 8"))


def saturate(stage: Stage, topic: str, partitions: int, options: str = "") -> Figures:
    """Kafka acknowledges from the page cache, so "stored_mb_s" adds the time until all is on the disk."""
    shape = f"{topic} --partitions {partitions} {LARGE_BATCHES}"
    load = f"produce {shape} {options}"
    # The first batches of a partition are slow in Kafka.
    early = stage.load(f"fill {shape} --records {4 * 64 * partitions} --seconds 120")["bytes"]
    early += stage.load(f"{load} --seconds 1")["bytes"]
    stage.settle()
    found = stage.timed(load, warmup=0)
    acknowledged = time.monotonic()
    stage.sync()
    return {"mb_s": found["mb_per_s"], "cpu": cpu_per_gigabyte(found), "bytes": early + found["bytes"],
            "stored_mb_s": found["bytes"] / 1e6 / (found["seconds"] + time.monotonic() - acknowledged)}


def large(stage: Stage) -> Figures:
    """64 KB batches to 8 partitions with 1 MB in flight, and then the first read of them"""
    with stage.topic(8) as topic:
        figures = saturate(stage, topic, 8)
        return figures | {"read_mb_s": stage.load(f"fetch {topic} {WHOLE_TOPIC}")["mb_per_s"]}


def many(stage: Stage) -> Figures:
    """64 KB batches to 500 partitions with 16 MB in flight"""
    with stage.topic(500) as topic:
        stage.sync()
        before = machine.device_bytes(stage.nodes[0].directory)
        figures = saturate(stage, topic, 500, "--connections 32 --spread")
        if before is None:
            return figures
        stage.flush()
        written = machine.device_bytes(stage.nodes[0].directory) - before
        return figures | {"bytes_per_byte": written / figures["bytes"]}


def quiet(stage: Stage) -> Figures:
    """200 records a second to a consumer, beside 32 producers with a batch of 400 KB in flight each"""
    generator = stage.bench.generator
    with stage.topic(8) as bulk, stage.topic(8) as paced:
        stage.settle()
        producers = generator.start(stage.nodes[0], f"produce {bulk} --client-id bulk --batch-bytes 409600 "
                                    f"--connections 32 --in-flight 1 --warmup 1 --seconds {2 * stage.bench.seconds}")
        beside = stage.timed(f"latency {paced} --client-id quiet --rate 200 --record-bytes 100", steps=2)
        return percentiles(beside) | {"bulk_mb_s": generator.finish(producers)["mb_per_s"]}


def read_repeatedly(stage: Stage, topic: str, consumers: int) -> Figures:
    generator, meter = stage.bench.generator, stage.meter()
    read = seconds = 0.0
    while seconds < stage.bench.seconds / 2:
        loads = [generator.start(stage.nodes[0], f"fetch {topic} {WHOLE_TOPIC}") for _ in range(consumers)]
        found = [generator.finish(load) for load in loads]
        read += sum(one["bytes"] for one in found)
        seconds += max(one["seconds"] for one in found)
    return {f"mb_s_{consumers}": read / 1e6 / seconds, f"cpu_{consumers}": meter.cpu_seconds() / read * 1e9}


@contextlib.contextmanager
def cached_topic(stage: Stage) -> Iterator[str]:
    """1.5 GB that have been read before."""
    with stage.topic(8) as topic:
        stage.load(f"fill {topic} {LARGE_BATCHES} --records {stage.bench.records(1_500_000)} --seconds 120")
        stage.sync()
        with stage.cached():
            stage.load(f"fetch {topic} {WHOLE_TOPIC}")
            yield topic


@contextlib.contextmanager
def readers(stage: Stage) -> Iterator[Step]:
    """one consumer, and three at once, read 1.5 GB of cached records"""
    with cached_topic(stage) as topic:
        yield lambda: read_repeatedly(stage, topic, 1) | read_repeatedly(stage, topic, 3)


@contextlib.contextmanager
def readers_bbr(stage: Stage) -> Iterator[Step]:
    """the three consumers with BBR instead of CUBIC"""
    def step() -> Figures:
        network.choose(network.BBR)
        try:
            return read_repeatedly(stage, topic, 3)
        finally:
            network.choose(network.CUBIC)

    with cached_topic(stage) as topic:
        yield step


def replicated(stage: Stage) -> Figures:
    """three nodes that replicate over TLS: 64 KB batches from three producers, each to the partitions of one leader"""
    generator = stage.bench.generator
    options = f"--partitions 3 --connections 1 --in-flight 4 --warmup 1 --seconds {stage.bench.seconds} --announce"
    with contextlib.ExitStack() as stack:
        topics = [stack.enter_context(stage.topic(3, leader=index)) for index in range(len(stage.nodes))]
        stage.settle()
        loads = [generator.start(node, f"produce {topics[index]} {replicas_from(index)} {LARGE_BATCHES} {options}")
                 for index, node in enumerate(stage.nodes)]
        generator.await_warmup(loads[0])
        meter = stage.meter()
        found = [generator.finish(load) for load in loads]
        return {"mb_s": sum(one["mb_per_s"] for one in found),
                "cpu": meter.cpu_seconds() / sum(one["bytes"] for one in found) * 1e9}
