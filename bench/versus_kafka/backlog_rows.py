# SPDX-License-Identifier: Apache-2.0
"""The rows on a backlog of 3 million keyed records of 200 bytes in 12 partitions: kcat, Ottla's commands, and lookups
by time."""

import contextlib
import random
import subprocess
import time
from collections.abc import Iterator

from bench.versus_kafka.load_generator import LIMIT_SECONDS, Failed, Figures
from bench.versus_kafka.stage import Stage, Step
from tests.suites.cluster.librdkafka import kafka

RECORDS, RECORD_BYTES, PARTITIONS = 3_000_000, 200, 12


def lines_of(stage: Stage) -> str:
    """A file of KEY:VALUE lines, which is made on first use."""
    path = stage.bench.folder / "backlog.txt"
    if not path.exists():
        value = random.Random(1).randbytes(RECORD_BYTES // 2).hex()
        with path.open("w") as file:
            file.writelines(f"key-{number}:{value}\n" for number in range(stage.bench.records(RECORDS)))
    return str(path)


def cost_of(stage: Stage, *command: str) -> tuple[float, float]:
    """The seconds that a client takes, and the broker's CPU seconds meanwhile."""
    stage.settle()
    began, meter = time.monotonic(), stage.meter()
    # A timeout of `run` would poll for the end, and so add up to 50 ms.
    subprocess.run(["timeout", str(LIMIT_SECONDS), *command], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                   check=True)
    return time.monotonic() - began, meter.cpu_seconds()


def kcat_produce(stage: Stage, topic: str) -> tuple[float, float]:
    return cost_of(stage, "kcat", "-P", "-b", stage.servers, "-t", topic, "-K:", "-l", lines_of(stage))


def kcat_consume(stage: Stage, topic: str) -> tuple[float, float]:
    return cost_of(stage, "kcat", "-C", "-q", "-b", stage.servers, "-t", topic, "-c", str(stage.bench.records(RECORDS)))


def lookup_microseconds(stage: Stage, topic: str, first: float, last: float) -> float:
    """The broker's CPU time for each partition of a lookup of a random time between `first` and `last`."""
    chance = random.Random(1)
    settings = {"bootstrap.servers": stage.servers, "group.id": topic, "log_level": 4}
    with contextlib.closing(kafka.Consumer(settings)) as consumer:
        def look_up(when: float) -> list[int]:
            asked = [kafka.TopicPartition(topic, index, int(when * 1000)) for index in range(PARTITIONS)]
            found = consumer.offsets_for_times(asked, LIMIT_SECONDS)
            if any(one.error for one in found):
                raise Failed(f"a lookup by time failed: {found}")
            return [one.offset for one in found]

        if not set(look_up(first)) <= {0, 1}:
            raise Failed("a lookup of the earliest time did not find the first records")
        meter, lookups, end = stage.meter(), 0, time.monotonic() + stage.bench.seconds / 3
        while time.monotonic() < end:
            lookups += len(look_up(chance.uniform(first, last)))
        return meter.cpu_seconds() / lookups * 1e6


@contextlib.contextmanager
def backlog(stage: Stage) -> Iterator[Step]:
    """kcat, a librdkafka consumer with its defaults, reads a backlog; then offsets are looked up by time"""
    def step() -> Figures:
        seconds, cpu = kcat_consume(stage, topic)
        gigabytes = stage.bench.records(RECORDS) * RECORD_BYTES / 1e9
        return {"mb_s": gigabytes * 1000 / seconds, "cpu": cpu / gigabytes,
                "lookup_us": lookup_microseconds(stage, topic, last - taken, last)}

    with stage.topic(PARTITIONS) as topic:
        taken, _ = kcat_produce(stage, topic)
        last = time.time()
        stage.sync()
        with stage.cached():
            yield step


def commands(stage: Stage) -> Figures:
    """`ottla produce` and `ottla consume` beside kcat"""
    program, server = stage.bench.programs[stage.system], ("--bootstrap-server", stage.servers)
    with stage.topic(PARTITIONS) as ours, stage.topic(PARTITIONS) as topic:
        _, produce = cost_of(stage, program, "produce", ours, "--file", lines_of(stage), "--key-separator", ":",
                             *server)
        _, kcat = kcat_produce(stage, topic)
        stage.load(f"consume {topic} --partitions {PARTITIONS} --connections 1 --in-flight 1 --once --seconds 120")
        consume, _ = cost_of(stage, program, "consume", topic, "--from-beginning", "--max-messages",
                             str(stage.bench.records(RECORDS)), *server)
        return {"produce_cpu": produce, "kcat_produce_cpu": kcat, "consume_s": consume,
                "kcat_consume_s": kcat_consume(stage, topic)[0]}
