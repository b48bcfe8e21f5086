# SPDX-License-Identifier: Apache-2.0
"""The rows whose clients are Kafka's own, on the local disk."""

import contextlib
import json
import pathlib
import subprocess
from collections.abc import Iterator

from bench.versus_kafka import brokers, java_tools, machine, security
from bench.versus_kafka.load_generator import LIMIT_SECONDS, Failed, Figures
from bench.versus_kafka.payloads import json_payloads
from bench.versus_kafka.stage import DEFAULT_SECONDS, Stage, Step

CODECS = ("lz4", "snappy", "zstd", "gzip")
FIRST_RECORDS = 300_000
LOW_RATE, HIGH_RATE = 2000, 40_000


def records_for(stage: Stage, load: str, steps: float) -> int:
    """As many as the producer sends in that time, so that a slow machine does not lengthen the run."""
    bench = stage.bench
    if load not in bench.rates:
        return bench.records(FIRST_RECORDS)
    return max(1000, int(bench.rates[load] * steps * DEFAULT_SECONDS * bench.scale))


def perf_test(stage: Stage) -> Figures:
    """kafka-producer-perf-test and kafka-consumer-perf-test with their defaults, on 6 partitions"""
    records = records_for(stage, "defaults", steps=1.5)
    gigabytes = records * java_tools.RECORD_BYTES / 1e9
    with stage.topic(6) as topic:
        stage.settle()
        meter = stage.meter()
        seconds = java_tools.produce(stage.servers, topic, records)
        figures = {"in_mb_s": gigabytes * 1000 / seconds, "in_cpu": meter.cpu_seconds() / gigabytes}
        stage.bench.rates["defaults"] = records / seconds
        stage.sync()
        meter = stage.meter()
        seconds = java_tools.consume(stage.servers, topic, records)
        return figures | {"out_mb_s": gigabytes * 1000 / seconds, "out_cpu": meter.cpu_seconds() / gigabytes}


def compressed(codec: str, stage: Stage) -> Figures:
    folder = stage.bench.folder

    def cpu_per_million(address: str, *properties: str) -> float:
        records = records_for(stage, codec, steps=0.8)
        stage.settle()
        meter = stage.meter()
        stage.bench.rates[codec] = records / java_tools.produce(address, topic, records, f"compression.type={codec}",
                                                                *properties, payloads=json_payloads(folder))
        return meter.cpu_seconds() / records * 1e6

    with stage.topic(6) as topic:
        return {"cpu": cpu_per_million(stage.servers),
                "tls_cpu": cpu_per_million(stage.addresses[0].tls, *security.tls_client(folder))}


def end_to_end_command(stage: Stage, topic: str) -> list[str]:
    folder = stage.bench.folder
    properties = folder / f"{topic}.properties"
    servers = ",".join(addresses.scram for addresses in stage.addresses)
    properties.write_text("\n".join([f"bootstrap.servers={servers}", *security.scram_client(folder)]))
    return ["java", *brokers.KAFKA_JAVA, "-Xms256m", "-XX:+ExitOnOutOfMemoryError", "-Dlog4j2.disable.jmx=true",
            f"-Dlog4j2.configurationFile={machine.ROOT}/tests/support/kafka/log4j2.properties", "-Dlog.level=ERROR",
            "-cp", f"{stage.bench.jars}/*", str(pathlib.Path(__file__).with_name("EndToEnd.java")),
            str(properties), json_payloads(folder), topic]


@contextlib.contextmanager
def everything(stage: Stage) -> Iterator[Step]:
    """three nodes with TLS and SCRAM; Java clients with lz4, keys, idempotence and a consumer group, at two rates"""
    seconds, scale = stage.bench.seconds, stage.bench.scale
    high_rate = int(HIGH_RATE * min(scale, 1))

    def at(rate: int) -> Figures:
        assert clients.stdin is not None and clients.stdout is not None
        print(rate, seconds, file=clients.stdin, flush=True)
        line = clients.stdout.readline()
        if not line.startswith("{"):
            raise Failed(f"the clients failed; the lines above say why {line}")
        figures: Figures = json.loads(line)
        return figures

    def step() -> Figures:
        stage.settle()
        low, meter = at(LOW_RATE), stage.meter()
        high = at(high_rate)
        return {"p50_ms": low["p50_ms"], "p99_ms": low["p99_ms"], "cpu": meter.cpu_seconds() / high["records"] * 1e6}

    stage.command("user", "set", security.USER, "--mechanism", security.MECHANISM, stdin=security.PASSWORD)
    with stage.topic(12, "min.insync.replicas=2", leader=None) as topic, contextlib.ExitStack() as stack:
        clients = stack.enter_context(subprocess.Popen(end_to_end_command(stage, topic), stdin=subprocess.PIPE,
                                                       stdout=subprocess.PIPE, text=True))
        stack.callback(clients.kill)
        for _ in range(6 if scale >= 1 else 1):  # The clients' JVM needs a warm-up beside either broker.
            at(high_rate)
        yield step
        clients.communicate(timeout=LIMIT_SECONDS)
        if clients.returncode != 0:
            raise Failed("the clients' final check failed; the lines above say why")
