# SPDX-License-Identifier: Apache-2.0
"""What it costs to compact one partition of 4 million keys, with the default dedupe buffer and Ottla on 8 shards."""

import contextlib
import pathlib
import subprocess
import time
from collections.abc import Iterator

import brokers
import machine
import measures
from schedule import Metrics, Steps

KEYS = 4_000_000
BACKOFF = "log.cleaner.backoff.ms=200"
OVERRIDES = (BACKOFF, "ottla.shards=8")
# Ottla compacts only what a checkpoint has synced. Neither broker's earlier writes are to be counted.
SETTLE_SECONDS = 6
SILENT_SECONDS = 20
LIMIT_SECONDS = 600


def configure(bench: measures.Bench, broker: brokers.Broker, topic: str, setting: str) -> None:
    words = [bench.programs["ottla"], "topic", "alter", topic, "--config", setting]
    subprocess.run([*words, "--bootstrap-server", broker.address], check=True, stdout=subprocess.DEVNULL)


def is_compacted(broker: brokers.Broker, topic: str, end: int) -> bool:
    folder = pathlib.Path(broker.directory)
    if isinstance(broker, brokers.Kafka):
        return f"{topic} 0 {end}\n" in (folder / "data/cleaner-offset-checkpoint").read_text()
    return f"compacted {topic}-0 up to offset {end} " in (folder / "broker.log").read_text()


def spent(pid: int) -> tuple[float, float, float]:
    written = int(machine.first_match(r"^write_bytes: (\d+)", f"/proc/{pid}/io"))
    return written, machine.cpu_seconds(pid), time.monotonic()


def spent_at_end(broker: brokers.Broker, topic: str, end: int) -> tuple[float, float, float]:
    """Ottla 0.2.0 reports no compaction. It copies the log in every round, so it is done when its writes end."""
    is_silent = isinstance(broker, brokers.Ottla) and " 0.2." in machine.output_of(broker.command()[0], "--version")
    began = last_write = spent(broker.pid)
    while not is_compacted(broker, topic, end):
        now = spent(broker.pid)
        if now[0] > last_write[0] + 2**20:
            last_write = now
        if is_silent and last_write != began and now[2] > last_write[2] + SILENT_SECONDS:
            return last_write
        if now[2] > began[2] + LIMIT_SECONDS:
            raise measures.Failed(f"the log was not compacted in {LIMIT_SECONDS} s")
        time.sleep(0.1)
    return spent(broker.pid)


def compact(bench: measures.Bench, broker: brokers.Broker, records: int) -> Metrics:
    topic = bench.fresh_topic()
    fill = ("fill", topic, "--partitions", 1, "--keys", KEYS, "--record-bytes", 100, "--seconds", 120)
    configs = ("--config", "min.cleanable.dirty.ratio=0", "--config", "file.delete.delay.ms=0")
    try:
        size = bench.load(broker, *fill, "--records", records, *configs)["bytes"]
        configure(bench, broker, topic, "segment.ms=1")
        time.sleep(0.5)
        bench.load(broker, *fill, "--records", 1)  # It rolls the segment.
        configure(bench, broker, topic, "segment.ms=86400000")
        time.sleep(SETTLE_SECONDS)
        bench.wait_until_idle()
        before = spent(broker.pid)
        configure(bench, broker, topic, "cleanup.policy=compact")
        after = spent_at_end(broker, topic, records)
        written, cpu, seconds = (now - then for now, then in zip(after, before, strict=True))
    finally:
        bench.delete(broker, topic)
    return {"written": written / size, "cpu_s": cpu, "seconds": seconds}


def one_round(bench: measures.Bench, broker: brokers.Broker) -> Metrics:
    """4 million keys with values of 100 bytes: each key once, and then with a tenth of them written twice."""
    logs = {"unique": KEYS, "updated": KEYS + KEYS // 10}
    return {f"{name}_{key}": value for name in logs for key, value in compact(bench, broker, logs[name]).items()}


@contextlib.contextmanager
def measure(bench: measures.Bench, system: str) -> Iterator[Steps]:
    broker = brokers.make(system, bench.parent, bench.programs)
    try:
        if isinstance(broker, brokers.Kafka):
            with pathlib.Path(broker.directory, "kafka.properties").open("a", encoding="utf-8") as properties:
                properties.write(BACKOFF + "\n")
        else:
            broker.overrides += OVERRIDES
        broker.start()
        bench.load(broker, "first", "first", "--partitions", 1)
        compact(bench, broker, KEYS + KEYS // 10)
        yield {measures.Phase.LOAD: lambda: one_round(bench, broker)}
    finally:
        broker.remove()


MEASURES = {"compaction": (measure, ["kafka", "ottla"])}
