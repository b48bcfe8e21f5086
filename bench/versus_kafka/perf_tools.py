# SPDX-License-Identifier: Apache-2.0
"""Apache Kafka's own ProducerPerformance and ConsumerPerformance, with the clients' default settings."""

import os
import re
import subprocess
from typing import Protocol

import brokers
import machine

RECORD_BYTES = 1024
LIMIT_SECONDS = 600


class Target(Protocol):
    address: str

    @property
    def pid(self) -> int: ...


def run_tool(broker: Target, name: str, *words: str) -> tuple[str, float]:
    """The last line that the tool printed, and the broker's CPU seconds meanwhile."""
    before = machine.cpu_seconds(broker.pid)
    done = subprocess.run(
        [brokers.KAFKA, "run", f"org.apache.kafka.tools.{name}", "--bootstrap-server", broker.address, *words],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        text=True,
        check=True,
        timeout=LIMIT_SECONDS,
        env=os.environ | {"TOOL_HEAP": "-Xmx1G", "TOOL_JIT": "-XX:TieredStopAtLevel=4"},
    )
    return done.stdout.strip().splitlines()[-1], machine.cpu_seconds(broker.pid) - before


def produce_and_consume(broker: Target, topic: str, codec: str, records: int) -> dict[str, float]:
    gigabytes = records * RECORD_BYTES / 1e9
    amount = ("--topic", topic, "--num-records", str(records))
    load = ("--record-size", str(RECORD_BYTES), "--throughput", "-1", "--command-property", f"compression.type={codec}")
    summary, produce_cpu = run_tool(broker, "ProducerPerformance", *amount, *load)
    produced = re.match(rf"{records} records sent, ([\d.]+) records/sec", summary)
    row, consume_cpu = run_tool(broker, "ConsumerPerformance", *amount, "--group", topic)
    # Its columns end with: records, records/s, rebalance ms, fetch ms, fetch MB/s, fetch records/s.
    consumed = row.split(", ")
    if produced is None or len(consumed) != 10 or int(consumed[4]) < records:
        raise subprocess.SubprocessError(f"not all {records} records arrived: {summary}; {row}")
    return {
        "in_records_s": float(produced[1]),
        "in_cpu": produce_cpu / gigabytes,
        "out_records_s": float(consumed[-1]),
        "out_cpu": consume_cpu / gigabytes,
    }
