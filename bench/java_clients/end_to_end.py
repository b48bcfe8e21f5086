#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""End-to-end latency at a fixed rate, in the usual shape of the OpenMessaging Benchmark: three nodes on the disk of
TMPDIR, three replicas, min ISR 2, 100 partitions, records of 1 KiB, acks=all, linger.ms=1, and a consumer group that
commits after every poll. The clients are Kafka's Java clients. Every record must arrive exactly once."""

import argparse
import contextlib
import itertools
import json
import os
import pathlib
import select
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "versus_kafka"))

import brokers  # noqa: E402
import machine  # noqa: E402
import systems  # noqa: E402
from results import Figures, Results  # noqa: E402
from systems import Cluster, CpuMeter, Failed, positive, say  # noqa: E402

RECORD_BYTES = 1024
WARMUP_STEP_SECONDS = 15
WATCH_SECONDS = 5
RETAINED_SEGMENTS = 2


class Row(NamedTuple):
    description: str
    has_low_rate: bool = False
    is_keyed: bool = False
    has_retention: bool = False

    def __str__(self) -> str:
        return self.description


ROWS = {
    "usual": Row("one producer of records without keys, at --rate"),
    "usual_low": Row("the same at --low-rate", has_low_rate=True),
    "keyed": Row("random keys from --producers producers, at --rate in all", is_keyed=True),
    "keyed_low": Row("the same at --low-rate", has_low_rate=True, is_keyed=True),
    "retention": Row("usual_low for --minutes, while retention deletes segments", has_low_rate=True,
                     has_retention=True),
}


def parse_arguments() -> argparse.Namespace:
    parser = systems.new_parser("end-to-end", __doc__, ROWS, rounds=1)
    for name, default, text in (
        ("--rate", 4000, "records a second, also of every warm-up"),
        ("--low-rate", 1000, "records a second of the other rows; on two cores, Kafka has CPU to spare at 100"),
        ("--seconds", 60, "of each row except retention"),
        ("--minutes", 30, "of the row retention"),
        ("--max-warmup", 300, "seconds after which a row's warm-up ends even if a JVM is still compiling"),
        ("--partitions", 100, "of the topic"),
        ("--producers", 50, "of the keyed rows"),
        ("--consumers", 1, "in the group"),
        ("--segment-mib", 1, f"of the row retention, which retains {RETAINED_SEGMENTS} segments of each partition"),
    ):
        parser.add_argument(name, type=positive, default=default, metavar="N", help=f"{text}; default {default}")
    given = parser.parse_args()
    if given.consumers > given.partitions:
        parser.error("--consumers exceeds --partitions")
    return given


class Deletions:
    """Counts the segment files of a topic that disappear from any node. It misses one that lives between two looks."""

    def __init__(self, cluster: Cluster, topic: str) -> None:
        self.folders = [pathlib.Path(node.directory, "data") for node in cluster.nodes]
        self.pattern = f"{topic}-*/0*.log"
        self.present = self.list_segments()
        self.count, self.times = 0, [time.monotonic()]

    def list_segments(self) -> set[pathlib.Path]:
        return {path for folder in self.folders for path in folder.glob(self.pattern)}

    def look(self) -> None:
        before, self.present = self.present, self.list_segments()
        if gone := before - self.present:
            self.count += len(gone)
            self.times.append(time.monotonic())

    def figures(self) -> Figures:
        self.look()
        if self.count == 0:
            raise Failed("retention deleted no segment in the timed step: raise --minutes or --low-rate")
        pauses = (end - start for start, end in itertools.pairwise([*self.times, time.monotonic()]))
        return {"segments deleted on all nodes": self.count, "longest s without a deletion": max(pauses)}


class Driver:
    """A process of EndToEnd.java, which describes the lines that are exchanged."""

    def __init__(self, process: "subprocess.Popen[str]", cluster: Cluster) -> None:
        assert process.stdin is not None and process.stdout is not None
        self.process, self.input, self.output, self.cluster = process, process.stdin, process.stdout, cluster

    def next_line(self, watch: Callable[[], None] | None = None) -> Figures:
        while not select.select([self.output], [], [], WATCH_SECONDS)[0]:
            self.cluster.check_alive()
            if watch:
                watch()
        self.cluster.check_alive()
        if not (line := self.output.readline()).startswith("{"):
            raise Failed(f"the clients failed; the lines above say why {line}")
        figures: Figures = json.loads(line)
        return figures

    def step(self, rate: int, seconds: int, watch: Callable[[], None] | None = None) -> Figures:
        os.write(self.input.fileno(), f"{rate} {seconds}\n".encode())
        return self.next_line(watch)

    def finish(self) -> None:
        self.input.close()
        if self.process.wait(systems.WAIT_LIMIT_SECONDS) != 0:
            raise Failed("the clients' final check failed; the lines above say why")


@contextlib.contextmanager
def compiled_driver() -> Iterator[list[str]]:
    """Gives the command that runs it."""
    jars, source = f"{systems.kafka_jars()}/*", pathlib.Path(__file__).with_name("EndToEnd.java")
    with tempfile.TemporaryDirectory(prefix="ottla-bench-") as classes:
        subprocess.run(["javac", "-proc:none", "-cp", jars, "-d", classes, source], check=True)
        yield ["java", *brokers.KAFKA_JAVA, "-XX:+ExitOnOutOfMemoryError", "-Dlog4j2.disable.jmx=true",
               f"-Dlog4j2.configurationFile={machine.ROOT}/tests/support/kafka/log4j2.properties", "-Dlog.level=ERROR",
               "-cp", f"{classes}:{jars}", "EndToEnd"]


def driver_arguments(cluster: Cluster, name: str, given: argparse.Namespace) -> list[str]:
    row, segment_bytes = ROWS[name], given.segment_mib * 2**20
    options = {"servers": cluster.servers, "topic": name, "partitions": given.partitions, "keyed": row.is_keyed,
               "producers": given.producers if row.is_keyed else 1, "consumers": given.consumers}
    if row.has_retention:
        options |= {"config.segment.bytes": segment_bytes, "config.retention.bytes": RETAINED_SEGMENTS * segment_bytes}
    return [f"{key}={value}" for key, value in options.items()]


def fill_until_deletion(driver: Driver, deletions: Deletions, given: argparse.Namespace) -> None:
    seconds_to_fill = (RETAINED_SEGMENTS + 1) * given.segment_mib * 2**20 * given.partitions / RECORD_BYTES / given.rate
    deadline = time.monotonic() + 2 * seconds_to_fill + systems.WAIT_LIMIT_SECONDS
    while deletions.count == 0:
        if time.monotonic() > deadline:
            raise Failed("retention deleted no segment in the warm-up")
        driver.step(given.rate, WARMUP_STEP_SECONDS, deletions.look)
        deletions.look()


def timed_step(driver: Driver, rate: int, seconds: int, deletions: Deletions | None) -> Figures:
    nodes, clients = CpuMeter(driver.cluster.pids), CpuMeter([driver.process.pid])
    began, busy_before = time.monotonic(), machine.busy_seconds()
    figures = driver.step(rate, seconds, deletions.look if deletions else None)
    busy, percent = machine.busy_seconds() - busy_before, 100 / (time.monotonic() - began)
    if figures["records/s"] < 0.98 * rate:
        say(f"{driver.cluster.system} DID NOT KEEP UP with {rate} records a second: the latency is that of a backlog")
    return {"target records/s": rate, **figures,
            "brokers' % of a core": nodes.seconds() * percent,
            "clients' % of a core": clients.seconds() * percent,
            "machine's % of all cores": busy * percent / (os.cpu_count() or 1),
            "brokers compiling %": nodes.compiling_share() * 100,
            **(deletions.figures() if deletions else {})}


def run_row(cluster: Cluster, name: str, java: list[str], given: argparse.Namespace) -> Figures:
    row, warmup_seconds = ROWS[name], min(WARMUP_STEP_SECONDS, given.max_warmup)
    rate = given.low_rate if row.has_low_rate else given.rate
    command = [*java, *driver_arguments(cluster, name, given)]
    with (subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process,
          contextlib.ExitStack() as stack):
        stack.callback(process.kill)
        driver = Driver(process, cluster)
        driver.next_line()
        systems.warm_up(cluster.system, [cluster.pids, [process.pid]], lambda: driver.step(given.rate, warmup_seconds),
                        given.max_warmup)
        if row.has_retention:
            fill_until_deletion(driver, Deletions(cluster, name), given)
        systems.sync()
        driver.step(rate, max(1, warmup_seconds // 3))
        if row.has_retention:
            figures = timed_step(driver, rate, given.minutes * 60, Deletions(cluster, name))
        else:
            figures = timed_step(driver, rate, given.seconds, None)
        driver.finish()
    return figures


def benchmark(given: argparse.Namespace) -> None:
    """One system runs at a time, because even idle JVMs take CPU time. Its rows share a cluster, which stays warm.
    After a row that failed, the others run on a new cluster."""
    results, failures = Results(given.systems, given.output), list[str]()

    def run_until_failure(cluster: Cluster, rows: list[str], round_number: int) -> None:
        while rows:
            name = rows.pop(0)
            try:
                results.add(name, cluster.system, round_number, run_row(cluster, name, java, given))
                if rows:
                    cluster.delete(name)
            except systems.FAILURES as problem:
                failures.append(f"round {round_number}, {name}, {cluster.system}")
                say(f"{failures[-1]} FAILED: {problem}")
                return

    with compiled_driver() as java:
        for number in range(1, given.rounds + 1):
            for system in systems.in_order(given.systems, number):
                remaining = list(given.rows)
                while remaining:
                    with systems.running(system, given, len(brokers.NODES)) as cluster:
                        run_until_failure(cluster, remaining, number)
    results.print_medians()
    if failures:
        raise Failed("; ".join(failures))


if __name__ == "__main__":
    systems.run_benchmark(benchmark, parse_arguments())
