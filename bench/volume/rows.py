# SPDX-License-Identifier: Apache-2.0
"""The rows of the volume benchmark. Those that need more cores than a small machine has run on a slowed volume, and
their figures are scaled back."""

import contextlib
import json
import subprocess
import time
from collections.abc import Callable

import page_cache
import perf_tools
from reading import PRODUCERS, at_the_end, beyond_memory, catch_up, first_read, follower_away, other_disk
from slow_disk import slow_disk, slow_disk_busy
from stage import Figures, Stage
from volume import FAST, GP3, UNLIMITED, Counts

DEFAULT_BATCHES = "produce bulk --partitions 100 --batch-bytes 16000 --record-bytes 1000"
BACKLOG = f"{DEFAULT_BATCHES} --request-partitions 25 --connections 8 --in-flight 5"
LARGE_BATCHES = "--batch-bytes 64000 --record-bytes 1000"
MANY_PARTITIONS = f"produce many --partitions 500 {LARGE_BATCHES} --connections 32 --in-flight 8 --spread"


def throughput(figures: Figures, counts: Counts, slowdown: int = 1) -> Figures:
    device = {"bytes per byte": counts.written / figures["bytes"],
              "operations/s": counts.operations / counts.seconds * slowdown}
    return {"MB/s": figures["bytes"] / counts.seconds / 1e6 * slowdown} | (device if counts.written else {})


def backlog(stage: Stage, *overrides: str) -> Figures:
    """gp3: 16 KB batches to 100 partitions, 16 MB in flight"""
    with stage.running(GP3, *overrides):
        return throughput(*stage.measure(BACKLOG))


def without_io_uring(stage: Stage) -> Figures:
    """the backlog without io_uring"""
    return backlog(stage, "ottla.io.uring.enable=false")


def three_nodes(stage: Stage) -> Figures:
    """the backlog with three replicas on three volumes"""
    with stage.running(GP3, nodes=3):
        return throughput(*stage.measure(f"{BACKLOG} --replicas 1,2,3"))


def quiet_client(stage: Stage) -> Figures:
    """the backlog, and a client that sends 50 records a second"""
    with stage.running(GP3):
        quiet = stage.start(f"latency quiet --partitions 2 --client-id quiet --rate 50 --warmup {stage.warmup + 3} "
                            f"--seconds {stage.seconds}")
        return throughput(*stage.measure(BACKLOG)) | {"p99 ms": stage.finish(quiet)["p99_us"] / 1e3}


def steady(stage: Stage) -> Figures:
    """gp3: producers at 30 MB/s, in 16 KB batches to 8 partitions"""
    with stage.running(GP3):
        figures, counts = stage.measure(PRODUCERS)
        return {"MB/s": figures["mb_per_s"], "p50 ms": figures["p50_us"] / 1e3, "p99 ms": figures["p99_us"] / 1e3,
                "bytes per byte": counts.written / figures["bytes"]}


def java_defaults(stage: Stage) -> Figures:
    """gp3: kafka-producer-perf-test with its defaults, to 100 partitions"""
    records = 100_000 * (stage.warmup + stage.seconds)
    with stage.running(GP3):
        stage.finish(stage.start("topic bulk --partitions 100"))
        before = stage.volumes[0].counts()
        words = f"--topic bulk --num-records {records} --record-size 1000 --throughput -1"
        summary, _ = perf_tools.run_tool(stage.nodes[0], "ProducerPerformance", *words.split())
        if not summary.startswith(f"{records} records sent, "):
            raise subprocess.SubprocessError(summary)
        sent = time.monotonic()
        stage.sync()
        seconds = records / float(summary.split()[3]) + time.monotonic() - sent
        return throughput({"bytes": records * 1000}, stage.volumes[0].counts().since(before)._replace(seconds=seconds))


def relaxed(stage: Stage) -> Figures:
    """the backlog with relaxed durability, and the same batches at 40 MB/s"""
    with stage.running(GP3, "ottla.durability=relaxed"):
        steady = throughput(*stage.measure(f"{BACKLOG} --pace 100"))
        return throughput(*stage.measure(BACKLOG)) | {"bytes per byte at 40 MB/s": steady["bytes per byte"]}


def single_batch(stage: Stage) -> Figures:
    """fast, slowed: the device writes in a row that one batch waits for"""
    limits = FAST.slowed(stage.slowdown)
    with stage.running(limits):
        load = "produce one --partitions 1 --connections 1 --in-flight 1 --record-bytes 1000 --batch-bytes"
        return {f"{size} KB": stage.measure(f"{load} {size}000")[0]["p50_us"] / 1e3 / limits.write_ms
                for size in (40, 64)}


def shallow_queue(stage: Stage) -> Figures:
    """fast, slowed: 64 KB batches to 8 partitions, 1 MiB in flight"""
    with stage.running(FAST.slowed(stage.slowdown)):
        load = f"produce few --partitions 8 {LARGE_BATCHES} --connections 8 --in-flight 2"
        return throughput(*stage.measure(load), stage.slowdown)


def shards(stage: Stage) -> Figures:
    """gp3, slowed: 6,000 single records a second, with 1 and 8 shards"""
    result = {}
    for count in (1, 8):
        with stage.running(GP3.slowed(stage.slowdown), f"ottla.shards={count}"):
            figures, counts = stage.measure(f"latency single --partitions 16 --rate {6000 // stage.slowdown}")
            result[f"operations/s with {count}"] = counts.operations / counts.seconds * stage.slowdown
            result[f"p50 ms with {count}"] = figures["p50_us"] / 1e3 / stage.slowdown
    return result


def rereading(stage: Stage) -> Figures:
    """five consumers in turn read the first half of a topic that is not cached"""
    with stage.running(UNLIMITED):
        stage.finish(stage.start(f"fill old --partitions 4 {LARGE_BATCHES} --records 600000 --seconds 600"))
        stage.sync()
        page_cache.evict(stage.nodes[0].directory)
        before = stage.volumes[0].counts()
        load = "consume old --partitions 4 --connections 1 --in-flight 1 --once --records 300000 --seconds 600"
        last = [stage.finish(stage.start(load)) for _ in range(5)][-1]
        return {"bytes read per byte": stage.volumes[0].counts().since(before).read / last["bytes"],
                "MB/s of the last": last["mb_per_s"]}


def old_records(stage: Stage) -> Figures:
    """gp3, slowed: the producers' p50 at 40 MB/s, before and while a new consumer reads from the volume"""
    limits = GP3.slowed(stage.slowdown)
    with stage.running(UNLIMITED):
        records = 100_000 + 130_000 * (stage.warmup + stage.seconds + 3) // stage.slowdown
        stage.finish(stage.start(f"fill recent --partitions 8 {LARGE_BATCHES} --records {records} --in-flight 32 "
                                 "--seconds 600"))
        page_cache.evict(stage.nodes[0].directory)
        stage.limit(limits)
        load = ("produce recent --partitions 8 --batch-bytes 16000 --record-bytes 1000 --connections 8 --in-flight 16 "
                f"--pace {2500 // stage.slowdown}")
        alone = stage.measure(load)[0]
        running = stage.start(f"{load} --warmup 1 --seconds {stage.seconds} --announce")
        stage.await_warmup(running)
        consumer = stage.start("consume recent --partitions 8 --connections 1 --in-flight 1 --once "
                               f"--seconds {stage.seconds}")
        return {"p50 ms alone": alone["p50_us"] / 1e3 / stage.slowdown,
                "times": stage.finish(running)["p50_us"] / alone["p50_us"],
                "consumer MB": stage.finish(consumer)["bytes"] / 1e6}


def after_deletion(stage: Stage) -> Figures:
    """no limits: a quiet client beside 32 producers, just after a topic of 500 partitions was deleted"""
    with stage.running(UNLIMITED):
        stage.finish(stage.start(f"fill gone --partitions 500 {LARGE_BATCHES} --records 1500000 --connections 32 "
                                 "--seconds 600"))
        timing = "--warmup 1 --seconds 4"
        bulk = stage.start(f"produce bulk --partitions 8 {LARGE_BATCHES} --connections 32 --in-flight 5 {timing}")
        quiet = stage.start(f"latency quiet --partitions 1 --client-id quiet --rate 200 {timing}")
        time.sleep(1)
        stage.delete("gone")
        return {"p99 ms": stage.finish(quiet)["p99_us"] / 1e3, "MB/s": stage.finish(bulk)["mb_per_s"]}


def quiet_beside_large(stage: Stage) -> Figures:
    """no limits: 50 records a second to a consumer, beside 32 producers with a batch of 400 KB in flight each"""
    large = "produce large --partitions 8 --client-id large --batch-bytes 409600 --connections 32 --in-flight 1"
    quiet = "latency quiet --partitions 8 --client-id quiet --record-bytes 100"

    def run_both(rate: int, timing: str) -> list[Figures]:
        loads = [stage.start(f"{large} {timing}"), stage.start(f"{quiet} --rate {rate} {timing}")]
        return [stage.finish(load) for load in loads]

    with stage.running(UNLIMITED), contextlib.closing(page_cache.RecycledPages(3)) as pages:
        # At 50 records a second, Kafka would not compile its code for the quiet client in time.
        run_both(1000, f"--warmup 0 --seconds {stage.warmup}")
        stage.sync()
        pages.refill()
        producers, beside = run_both(50, f"--warmup 1 --seconds {stage.seconds}")
        if beside["records"] == 0:
            raise subprocess.SubprocessError("no record of the quiet client arrived")
        return {"p50 ms": beside["p50_us"] / 1e3, "p99 ms": beside["p99_us"] / 1e3, "MB/s": producers["mb_per_s"]}


def many_partitions(stage: Stage) -> Figures:
    """fast: 64 KB batches to 500 partitions, and fio's synced writes of 1 MiB to one file"""
    with stage.running(FAST):
        job = "--name=synced --rw=write --bs=1m --size=1g --direct=1 --fdatasync=1 --unlink=1 --output-format=json"
        report = subprocess.check_output(["fio", *job.split()], cwd=stage.nodes[0].directory)
        fio = json.loads(report)["jobs"][0]["write"]["bw_bytes"] / 1e6
        return throughput(*stage.measure(MANY_PARTITIONS)) | {"fio MB/s": fio}


Row = Callable[[Stage], Figures]
FOR_LOCAL_DISK: list[Row] = [after_deletion, quiet_beside_large, many_partitions, first_read, at_the_end]
ROWS: list[Row] = [backlog, without_io_uring, three_nodes, quiet_client, steady, java_defaults, relaxed, single_batch,
                   shallow_queue, shards, rereading, old_records, catch_up, beyond_memory, follower_away, other_disk,
                   slow_disk, slow_disk_busy, *FOR_LOCAL_DISK]
FOR_KAFKA: list[Row] = [backlog, three_nodes, steady, java_defaults, rereading, catch_up, beyond_memory, follower_away,
                        slow_disk, slow_disk_busy, *FOR_LOCAL_DISK]
