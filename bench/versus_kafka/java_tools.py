# SPDX-License-Identifier: Apache-2.0
"""kafka-producer-perf-test and kafka-consumer-perf-test. They run in one JVM, so that their own code stays compiled."""

import os
import re

from bench.versus_kafka.load_generator import LIMIT_SECONDS, Failed
from tests.support.kafka import suite

RECORD_BYTES = 1000


def run_tool(name: str, *words: str) -> str:
    os.environ.update(TOOL_HEAP="-Xms512m -Xmx512m", TOOL_JIT="-XX:TieredStopAtLevel=4")
    return str(suite.tool(f"org.apache.kafka.tools.{name}", *words, limit=LIMIT_SECONDS))


def produce(servers: str, topic: str, records: int, *properties: str, payloads: str = "") -> float:
    """Returns the seconds that it took. Without a file of `payloads`, the records are random letters."""
    content = ["--payload-file", payloads] if payloads else ["--record-size", str(RECORD_BYTES)]
    printed = run_tool("ProducerPerformance", "--bootstrap-server", servers, "--topic", topic, "--throughput", "-1",
                       "--num-records", str(records), *content, *(["--command-property"] if properties else []),
                       *properties)
    summary = re.search(rf"(?m)^{records} records sent, ([\d.]+) records/sec.*99\.9th", printed)
    if summary is None:
        raise Failed(f"not all {records} records were acknowledged: {printed[-2000:]}")
    return records / float(summary[1])


def consume(servers: str, topic: str, records: int) -> float:
    """Returns the seconds that it took after the group had formed."""
    printed = run_tool("ConsumerPerformance", "--bootstrap-server", servers, "--topic", topic, "--group", topic,
                       "--num-records", str(records))
    # The columns end with: records, records/s, rebalance ms, fetch ms, fetch MiB/s, fetch records/s.
    columns = printed.strip().splitlines()[-1].split(", ")
    if len(columns) != 10 or int(columns[4]) < records or int(columns[7]) <= 0:
        raise Failed(f"the consumer did not get all {records} records: {printed[-2000:]}")
    return int(columns[7]) / 1000


def stop() -> None:
    if suite.TOOLS.process is not None:
        suite.TOOLS.process.kill()
        suite.TOOLS.process.wait()
        suite.TOOLS.process = None
