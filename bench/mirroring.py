# SPDX-License-Identifier: Apache-2.0
"""`ottla mirror` beside MirrorMaker 2: the rate and CPU time of a copy, the lag over a distant link, and a failover.

Both copy from one Ottla node to another. The CPU time is that of the destination and, if it runs, of MirrorMaker.
Each first copies the same amount to warm up. For the lag, the copier is at the destination's site.
"""

import argparse
import contextlib
import os
import pathlib
import signal
import statistics
import threading
import time
from collections.abc import Iterator
from typing import Any

from bench import network
from tests.integration import mirrors
from tests.integration.registry_client import cpu_seconds
from tests.integration.wire import Wire
from tests.suites.cluster.librdkafka import CACHE, kafka
from tests.support.harness import Broker, LocalCluster, run, wait_until
from tests.support.kafka import suite

ROOT = pathlib.Path(__file__).resolve().parents[1]
MIRROR_MAKER_VERSION = "4.3.2"
PARTITIONS = 4
RECORD_BYTES = 1000
COPIERS = ("ottla mirror", "MirrorMaker 2")


def mirror_maker_jars() -> pathlib.Path:
    pom = (ROOT / "tests/support/kafka/pom.xml").read_text()
    extra = "<artifactId>connect-runtime</artifactId><version>${kafka.version}</version></dependency>"
    pom = pom.replace("kafka_2.13", "connect-mirror").replace(
        "<dependencies>", "<dependencies><dependency><groupId>org.apache.kafka</groupId>" + extra
    )
    folder = pathlib.Path(CACHE, "mirror-maker-" + MIRROR_MAKER_VERSION)
    if not (folder / "done").exists():
        suite.install()
        folder.mkdir(exist_ok=True)
        (folder / "pom.xml").write_text(pom)
        goal = ["dependency:copy-dependencies", f"-DoutputDirectory={folder}"]
        goal.append(f"-Dkafka.version={MIRROR_MAKER_VERSION}")
        run("mvn", "-q", "-B", "-f", str(folder / "pom.xml"), *goal, timeout=900)
        (folder / "done").touch()
    return folder


class MirrorMaker(Broker):
    """With a task for each core, and larger batches than its default."""

    def command(self) -> list[str]:
        topics = ("config.storage", "offset.storage", "status.storage", "offset-syncs.topic", "checkpoints.topic")
        lines = [f"{topic}.replication.factor=1" for topic in topics] + [
            "clusters=a,b",
            "a->b.enabled=true",
            "topics=t",
            "replication.factor=1",
            "replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
            "emit.heartbeats.enabled=false",
            "plugin.discovery=service_load",
            "sync.topic.acls.enabled=false",
            f"tasks.max={min(os.cpu_count() or 1, PARTITIONS)}",
            "b.producer.batch.size=524288",
        ]
        config = pathlib.Path(self.directory, "mm2.properties")
        config.write_text("\n".join(lines + self.overrides))
        main_class = "org.apache.kafka.connect.mirror.MirrorMaker"
        return ["java", "-Xmx2g", "-cp", f"{mirror_maker_jars()}/*", main_class, str(config), "--clusters", "b"]

    def start(self) -> None:
        self.spawn()


@contextlib.contextmanager
def copying(copier: str, source: Any) -> Iterator[list[Any]]:
    """Yields the destination, and then MirrorMaker if that is the copier."""
    with contextlib.ExitStack() as stack:
        parts = [stack.enter_context(Broker("group.initial.rebalance.delay.ms=0", "auto.create.topics.enable=false"))]
        if copier == COPIERS[0]:
            mirrors.do(parts[0], f"mirror create m --source {source.address}")
        else:
            servers = (f"a.bootstrap.servers={source.address}", f"b.bootstrap.servers={parts[0].address}")
            parts.append(stack.enter_context(MirrorMaker(*servers)))
        wait_until(lambda: "t" in mirrors.do(parts[0], "topic list").split(), 300)
        yield parts


def client_of(cluster: Any) -> dict[str, Any]:
    return {"bootstrap.servers": cluster.address, "log_level": 3}


def fill(source: Any, count: int) -> None:
    producer = kafka.Producer(client_of(source) | {"enable.idempotence": True, "linger.ms": 20})
    value = os.urandom(RECORD_BYTES)
    for number in range(count):
        producer.produce("t", value, partition=number % PARTITIONS)
        if number % 50_000 == 0:
            producer.flush()
    assert producer.flush() == 0


def wait_for_records(node: Any, count: int) -> None:
    deadline = time.monotonic() + 600
    with contextlib.closing(Wire(node.port)) as connection:
        while sum(connection.end_offset("t", index) for index in range(PARTITIONS)) < count:
            assert time.monotonic() < deadline, "the copy does not catch up"
            time.sleep(0.02)


def measure_rate(copier: str, megabytes: int) -> str:
    count = megabytes * 1_000_000 // RECORD_BYTES
    with Broker() as source:
        mirrors.do(source, f"topic create t --partitions {PARTITIONS}")
        fill(source, count)
        with copying(copier, source) as parts:
            wait_for_records(parts[0], count)
            parts[-1].process.send_signal(signal.SIGSTOP)
            fill(source, count)
            began, used = time.monotonic(), sum(map(cpu_seconds, parts))
            parts[-1].process.send_signal(signal.SIGCONT)
            wait_for_records(parts[0], 2 * count)
            seconds, used = time.monotonic() - began, sum(map(cpu_seconds, parts)) - used
    return f"{megabytes / seconds:.0f} MB/s, {used * 1000 / megabytes:.2f} CPU seconds per GB"


def send_times(source: Any, stopping: threading.Event) -> None:
    producer = kafka.Producer(client_of(source) | {"linger.ms": 0})
    while not stopping.wait(0.01):
        producer.produce("t", str(time.monotonic()))
    producer.flush()


def measure_lag(copier: str, round_trip_ms: int, seconds: int) -> str:
    source, stopping = Broker(), threading.Event()
    with mirrors.behind_link(source, delay=round_trip_ms / 2000) as link, source, contextlib.ExitStack() as stack:
        mirrors.do(source, "topic create t")
        copy = stack.enter_context(copying(copier, link))[0]
        consumer = kafka.Consumer(client_of(copy) | {"group.id": "lag", "enable.auto.commit": False})
        stack.callback(consumer.close)
        consumer.assign([kafka.TopicPartition("t", 0, 0)])
        sender = threading.Thread(target=send_times, args=(source, stopping))
        sender.start()
        stack.callback(sender.join)
        stack.callback(stopping.set)
        assert consumer.poll(300), "no record arrives"
        warm, lags = time.monotonic() + seconds / 2, []
        while (sent := float(consumer.poll(60).value())) < warm + seconds:
            if sent >= warm:
                lags.append((time.monotonic() - sent) * 1000)
    return f"p50 {statistics.median(lags):.0f} ms, p99 {statistics.quantiles(lags, n=100)[-1]:.0f} ms"


def measure_failover(partitions: int) -> str:
    """From the start of the command until every partition of three replicas has acknowledged a record."""
    with Broker() as source, LocalCluster() as copy:
        mirrors.do(source, f"topic create t --partitions {partitions}")
        mirrors.do(copy, f"mirror create m --source {source.address}")
        mirrors.do(source, "produce t --key-separator =", "".join(f"{key}=x\n" for key in range(10 * partitions)))
        wait_until(
            lambda: sum(row["log_end"] or 0 for row in mirrors.rows(copy, "mirror describe m")) == 10 * partitions
        )
        source.kill()
        began, errors = time.monotonic(), []
        mirrors.do(copy, "mirror failover m --all-topics --execute")
        command = time.monotonic() - began
        producer = kafka.Producer(client_of(copy))
        producer.list_topics("t")
        for index in range(partitions):
            producer.produce("t", b"x", partition=index, on_delivery=lambda error, _: errors.append(error))
        assert producer.flush(60) == 0 and not any(errors)
        return f"the command takes {command:.2f} s; all have a new record after {time.monotonic() - began:.2f} s"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--megabytes", type=int, default=1000)
    parser.add_argument("--round-trip-ms", type=int, default=70)
    parser.add_argument("--seconds", type=int, default=20, help="of the measurement of the lag")
    parser.add_argument("--partitions", type=int, default=1000, help="of the failover")
    parser.add_argument("--only", choices=("rate", "lag", "failover"), action="append")
    options = parser.parse_args()
    mirror_maker_jars()
    network.enter()
    parts = options.only or ("rate", "lag", "failover")
    for copier in COPIERS:
        if "rate" in parts:
            print(f"{copier}, rate: {measure_rate(copier, options.megabytes)}", flush=True)
        if "lag" in parts:
            lag = measure_lag(copier, options.round_trip_ms, options.seconds)
            print(f"{copier}, lag at a round trip of {options.round_trip_ms} ms: {lag}", flush=True)
    if "failover" in parts:
        print(f"failover of {options.partitions} partitions: {measure_failover(options.partitions)}")


if __name__ == "__main__":
    main()
