# SPDX-License-Identifier: Apache-2.0
"""Bulk loads that run on one node or on three: relaxed durability, a quiet client beside loud ones, and many readers.

A load is one round on running nodes. Each node leads a new topic of its own, and the others follow it.
"""

import contextlib
import functools
import subprocess
from collections.abc import Callable, Iterator, Sequence

import brokers
import disk
import measures
from schedule import Metrics, Steps

Nodes = Sequence[brokers.Broker]
Load = Callable[[measures.Bench, Nodes], Metrics]

PARTITIONS = 8
LOUD_PRODUCERS = 32
LOUD_BATCH_BYTES = 400 * disk.KIB
BACKLOG_RECORDS = 870_000  # Of 1 KiB: 0.9 GB with their headers.
CONSUMERS = 3


class Topics:
    """One for each node. Closing deletes them, and ends the clients that still run."""

    def __init__(self, bench: measures.Bench, nodes: Nodes) -> None:
        self.bench, self.nodes = bench, nodes
        self.names = [bench.fresh_topic() for _ in nodes]
        self.clients: list[subprocess.Popen[str]] = []

    def start(self, index: int, mode: str, *options: object) -> None:
        replicas = ("--replicas", measures.replicas_from(index)) if len(self.nodes) > 1 else ()
        shape = ("--partitions", PARTITIONS, "--config", "file.delete.delay.ms=0", *replicas)
        self.clients.append(self.bench.start_load(self.nodes[index], mode, self.names[index], *shape, *options))

    def results(self) -> list[Metrics]:
        found = [self.bench.figures(client) for client in self.clients]
        self.clients.clear()
        return found

    def run(self, mode: str, *options: object) -> list[Metrics]:
        for index in range(len(self.nodes)):
            self.start(index, mode, *options)
        return self.results()

    def close(self) -> None:
        for client in self.clients:
            client.kill()
            client.wait()
        for node, name in zip(self.nodes, self.names, strict=True):
            self.bench.delete(node, name)


def total(results: list[Metrics], key: str) -> float:
    return sum(one[key] for one in results)


def relaxed(bench: measures.Bench, nodes: Nodes) -> Metrics:
    """64 KB batches to 8 partitions, acknowledged without a sync, as is Kafka's default."""
    with contextlib.closing(Topics(bench, nodes)) as topics:
        topics.run("topic", "--config", f"flush.messages={2**63 - 1}")
        bench.wait_until_idle()
        found = topics.run("produce", "--warmup", bench.warmup, "--seconds", bench.seconds)
    return {
        "mb_s": total(found, "mb_per_s"),
        "cpu": total(found, "cpu_s") / total(found, "bytes") * 1e9,
        "p99_ms": max(one["p99_us"] for one in found) / 1000,
    }


def quiet(bench: measures.Bench, nodes: Nodes) -> Metrics:
    """20 single records a second to a consumer, beside 32 producers that each keep a batch of 400 KB in flight."""
    timing = ("--warmup", bench.warmup, "--seconds", 2 * bench.seconds)
    with contextlib.closing(Topics(bench, nodes)) as loud, contextlib.closing(Topics(bench, nodes)) as paced:
        loud.run("topic")
        paced.run("topic")
        bench.wait_until_idle()
        paced.start(0, "latency", "--client-id", "quiet", "--rate", 20, "--record-bytes", 100, *timing)
        for index in range(len(nodes)):
            producers = ("--connections", len(range(index, LOUD_PRODUCERS, len(nodes))), "--in-flight", 1)
            loud.start(index, "produce", "--client-id", "loud", "--batch-bytes", LOUD_BATCH_BYTES, *producers, *timing)
        [beside], found = paced.results(), loud.results()
    if beside["records"] == 0:
        raise measures.Failed("no record of the quiet client arrived")
    return {"p50_ms": beside["p50_us"] / 1000, "p99_ms": beside["p99_us"] / 1000, "loud_mb_s": total(found, "mb_per_s")}


def loud_on_disk_alone(bench: measures.Bench, copies: int) -> Metrics:
    logs, in_flight = PARTITIONS * copies * copies, LOUD_PRODUCERS * LOUD_BATCH_BYTES * copies
    return {"loud_mb_s": measures.disk_rate(bench, disk.written_once, logs, in_flight) / copies / 1e6}


def readers(bench: measures.Bench, nodes: Nodes) -> Metrics:
    """Three consumers each read the 0.9 GB that were just written: a topic's first ones, and ones that had paused."""
    paused = read_backlog(bench, nodes, consumed_before=1000)
    return read_backlog(bench, nodes, consumed_before=0) | {f"paused_{name}": value for name, value in paused.items()}


def read_backlog(bench: measures.Bench, nodes: Nodes, consumed_before: int) -> Metrics:
    limit = ("--seconds", measures.LIMIT_SECONDS // 2)
    with contextlib.closing(Topics(bench, nodes)) as topics:
        bench.wait_until_idle()
        if consumed_before:
            topics.run("fill", "--records", consumed_before, *limit)
            topics.run("consume", "--once", "--connections", 1, "--in-flight", 1, *limit)
        topics.run("fill", "--records", BACKLOG_RECORDS // len(nodes) - consumed_before, *limit)
        for index in range(len(nodes)):
            for number in range(CONSUMERS):
                consumer = ("--client-id", f"reader-{number}", "--connections", 1, "--in-flight", 1)
                topics.start(index, "consume", "--once", *consumer, *limit)
        found = topics.results()
    if total(found, "records") != CONSUMERS * BACKLOG_RECORDS:
        raise measures.Failed(f"the consumers read {total(found, 'records')} records of {CONSUMERS * BACKLOG_RECORDS}")
    # Each consumer reports all that its node spent while it ran.
    cpu = sum(max(one["cpu_s"] for one in found[at : at + CONSUMERS]) for at in range(0, len(found), CONSUMERS))
    read = total(found, "bytes")
    return {"mb_s": read / 1e6 / max(one["seconds"] for one in found), "cpu": cpu / read * 1e9}


@contextlib.contextmanager
def measure(load: Load, node_count: int, bench: measures.Bench, system: str) -> Iterator[Steps]:
    if system == "disk":
        yield {measures.Phase.LOAD: lambda: loud_on_disk_alone(bench, node_count)}
    elif node_count == 1:
        step = functools.partial(load, bench, [bench.broker(system)])
        step()
        yield {measures.Phase.LOAD: step}
    else:
        with measures.serving_cluster(bench, system, bench.parent) as cluster:
            step = functools.partial(load, bench, cluster.nodes)
            measures.warm_up(bench, cluster, step)
            yield {measures.Phase.LOAD: step}


# name: (load, nodes)
LOADS = {
    load.__name__ + suffix: (load, nodes)
    for suffix, nodes in (("", 1), ("-three-nodes", len(brokers.NODES)))
    for load in (relaxed, quiet, readers)
}
MEASURES = {
    name: (functools.partial(measure, load, nodes), ["kafka", "ottla", *(["disk"] if load is quiet else [])])
    for name, (load, nodes) in LOADS.items()
}
