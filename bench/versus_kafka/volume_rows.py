# SPDX-License-Identifier: Apache-2.0
"""The rows on the model of an AWS gp3 volume (bench/volume), with XFS."""

import threading
import time

from bench.versus_kafka import java_tools
from bench.versus_kafka.load_generator import Figures
from bench.versus_kafka.native_rows import percentiles
from bench.versus_kafka.stage import KAFKA, Stage
from bench.volume.volume import Volume

DEFAULT_BATCHES = "--batch-bytes 16000 --record-bytes 1000"


def volume_of(stage: Stage) -> Volume:
    return stage.bench.volumes[[KAFKA, *stage.bench.programs].index(stage.system)]


def produce_with_write_back(stage: Stage, topic: str, records: int) -> float:
    """The seconds until the volume has all records. The kernel would leave Kafka's first gigabytes in the page cache
    and the volume idle, so here it writes them back at once, as it does in a long run."""
    done = threading.Event()

    def write_back() -> None:
        while not done.wait(0.1):
            stage.sync()
        stage.sync()

    thread = threading.Thread(target=write_back)
    thread.start()
    try:
        seconds = java_tools.produce(stage.servers, topic, records)
        acknowledged = time.monotonic()
    finally:
        done.set()
        thread.join()
    return seconds + time.monotonic() - acknowledged


def gp3_java(stage: Stage) -> Figures:
    """gp3: kafka-producer-perf-test with its defaults, to 100 partitions"""
    records = stage.bench.records(700_000)
    with stage.topic(100) as topic:
        stage.load(f"fill {topic} --partitions 100 {DEFAULT_BATCHES} --records 3200")
        stage.flush()
        before = volume_of(stage).counts()
        if stage.system == KAFKA:
            seconds = produce_with_write_back(stage, topic, records)
        else:
            seconds = java_tools.produce(stage.servers, topic, records)
        stage.flush()
        written, sent = volume_of(stage).counts().since(before).written, records * java_tools.RECORD_BYTES
        return {"mb_s": sent / 1e6 / seconds, "bytes_per_byte": written / sent}


def gp3_full(stage: Stage) -> Figures:
    """gp3: 16 KB batches to 100 partitions, with 16 MB in flight"""
    options = f"--partitions 100 {DEFAULT_BATCHES} --request-partitions 25 --connections 8 --in-flight 5"
    with stage.topic(100) as topic:
        return {"mb_s": stage.timed(f"produce {topic} {options}", warmup=3, steps=2)["mb_per_s"]}


def gp3_steady(stage: Stage) -> Figures:
    """gp3: a steady 30 MB/s, in 16 KB batches to 8 partitions"""
    with stage.topic(8) as topic:
        stage.settle()
        return percentiles(stage.timed(f"produce {topic} {DEFAULT_BATCHES} --connections 8 --in-flight 16 --pace 1875"))
