#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""kafka-producer-perf-test, and then kafka-consumer-perf-test on what it wrote: one node on the disk of TMPDIR, a new
topic of 6 partitions for each run, and records of 1,000 bytes. A MB is 1,000,000 bytes; the tools print MiB."""

import argparse
import contextlib
import functools
import itertools
import pathlib
import re
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import NamedTuple

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "versus_kafka"))

import disk  # noqa: E402
import machine  # noqa: E402
import page_cache  # noqa: E402
import perf_tools  # noqa: E402
import systems  # noqa: E402
from results import Figures, Results  # noqa: E402
from systems import Cluster, CpuMeter, Failed, positive  # noqa: E402

PARTITIONS = 6
RECORD_BYTES = 1000
WARMUP_RECORDS = 500_000
# Ottla writes the last records of a partition from its journal to the segment after a second.
FLUSH_SECONDS = 1.5
PRODUCER_SUMMARY = re.compile(r"(\d+) records sent, ([\d.]+) records/sec .*, ([\d.]+) ms max latency, "
                              r"(\d+) ms 50th, \d+ ms 95th, (\d+) ms 99th, (\d+) ms 99.9th")


class Row(NamedTuple):
    """The options of the two tools."""

    producer: str
    consumer: str

    def __str__(self) -> str:
        return f"producer: {self.producer or 'no options'}\n{'':14}consumer: {self.consumer or 'no options'}"


ROWS = {
    "defaults": Row("", ""),
    "tuned": Row("--command-property batch.size=131072 linger.ms=10",
                 "--fetch-size 4194304 --command-property max.poll.records=5000"),
}


def parse_arguments() -> argparse.Namespace:
    parser = systems.new_parser("perf-test", __doc__, ROWS, rounds=3)
    parser.add_argument("--records", type=positive, default=3_000_000, help="of each run; default %(default)s")
    parser.add_argument("--max-warmup", type=positive, default=180, metavar="SECONDS",
                        help="the warm-up ends then even if Kafka is still compiling; default %(default)s")
    parser.add_argument("--disk-seconds", type=positive, default=3,
                        help="for the disk's own synced rate; default %(default)s")
    parser.add_argument("--touch-gib", type=int, choices=range(9), default=3, metavar="0..8",
                        help="memory that is recycled to the page cache in a run; default %(default)s")
    return parser.parse_args()


def run_tool(cluster: Cluster, name: str, words: str) -> tuple[str, Figures]:
    """The tool's last line, and the CPU seconds of the broker and of the tool."""
    client_before = machine.children_seconds()
    try:
        line, broker_seconds = perf_tools.run_tool(cluster.nodes[0], name, *words.split())
    finally:
        cluster.check_alive()
    return line, {"broker": broker_seconds, "client": machine.children_seconds() - client_before}


def cpu_per_gigabyte(seconds: Figures, records: int) -> Figures:
    return {f"{name} CPU s/GB": value / (records * RECORD_BYTES) * 1e9 for name, value in seconds.items()}


def produce(cluster: Cluster, topic: str, row: Row, records: int) -> Figures:
    directory, megabytes = cluster.nodes[0].directory, records * RECORD_BYTES / 1e6
    systems.sync()
    written_before, meter = machine.device_bytes(directory), CpuMeter(cluster.pids)
    line, cpu = run_tool(cluster, "ProducerPerformance", f"--topic {topic} --num-records {records} "
                         f"--record-size {RECORD_BYTES} --throughput -1 {row.producer}")
    acknowledged = time.monotonic()
    systems.sync()
    sync_seconds = time.monotonic() - acknowledged
    summary = PRODUCER_SUMMARY.match(line)
    if summary is None or int(summary[1]) != records:
        raise Failed(f"{cluster.system} did not acknowledge all {records} records: {line}")
    _, rate, longest, p50, p99, p999 = map(float, summary.groups())
    figures = {"MB/s": rate * RECORD_BYTES / 1e6, "sustained MB/s": megabytes / (records / rate + sync_seconds),
               "p50 ms": p50, "p99 ms": p99, "p99.9 ms": p999, "max ms": longest,
               **cpu_per_gigabyte(cpu, records), "broker compiling %": meter.compiling_share() * 100}
    if written_before is not None:
        time.sleep(FLUSH_SECONDS)
        systems.sync()
        figures["bytes per byte"] = (machine.device_bytes(directory) - written_before) / (megabytes * 1e6)
    return figures


def consume(cluster: Cluster, topic: str, row: Row, records: int) -> Figures:
    line, cpu = run_tool(cluster, "ConsumerPerformance",
                         f"--topic {topic} --group {topic} --num-records {records} {row.consumer}")
    # The columns end with: records, records/s, rebalance ms, fetch ms, fetch MiB/s, fetch records/s.
    columns = line.split(", ")
    if len(columns) != 10 or columns[4] != str(records) or int(columns[7]) <= 0:
        raise Failed(f"the consumer did not get exactly {records} records from {cluster.system}: {line}")
    return {"MB/s": float(columns[9]) * RECORD_BYTES / 1e6,
            "MB/s with the group join": float(columns[5]) * RECORD_BYTES / 1e6} | cpu_per_gigabyte(cpu, records)


def run_row(cluster: Cluster, topic: str, row: Row, records: int, touch_gib: int) -> tuple[Figures, Figures]:
    cluster.topic_command("--create", "--topic", topic, "--partitions", str(PARTITIONS))
    with (contextlib.closing(page_cache.RecycledPages(touch_gib)) as pages,
          contextlib.closing(page_cache.LockedSegments(cluster.nodes[0].directory)) as locked):
        pages.refill()
        produced = produce(cluster, topic, row, records)
        pages.stop()
        locked.update()
        consumed = consume(cluster, topic, row, records)
    cluster.delete(topic)
    return produced, consumed


def warmup_step(cluster: Cluster, topics: Iterator[str], given: argparse.Namespace) -> None:
    for name in given.rows:
        run_row(cluster, next(topics), ROWS[name], min(given.records, WARMUP_RECORDS), touch_gib=0)


def synced_disk_rate(seconds: int) -> float:
    """MB/s of synced writes of 1 MiB, with one in flight for each partition."""
    systems.sync()
    return disk.written_once(tempfile.gettempdir(), PARTITIONS, PARTITIONS * disk.MIB, seconds / 3, seconds) / 1e6


def benchmark(given: argparse.Namespace) -> None:
    results, topics = Results(given.systems, given.output), (f"perf-{number}" for number in itertools.count())
    with contextlib.ExitStack() as stack:
        clusters = {system: stack.enter_context(systems.running(system, given, 1)) for system in given.systems}
        for system, cluster in clusters.items():
            step = functools.partial(warmup_step, cluster, topics, given)
            systems.warm_up(system, [cluster.pids], step, given.max_warmup)
        for number, name in itertools.product(range(1, given.rounds + 1), given.rows):
            disk_alone = {"the disk's synced MB/s": synced_disk_rate(given.disk_seconds)}
            for system in systems.in_order(given.systems, number):
                produced, consumed = run_row(clusters[system], next(topics), ROWS[name], given.records, given.touch_gib)
                results.add(f"produce {name}", system, number, produced | disk_alone)
                results.add(f"consume {name}", system, number, consumed)
    results.print_medians()


if __name__ == "__main__":
    systems.run_benchmark(benchmark, parse_arguments())
