# SPDX-License-Identifier: Apache-2.0
"""The rows of the volume benchmark that read: consumers and followers that are behind, at the end, or far behind."""

import contextlib
import json
import pathlib
import statistics
import subprocess
import time

import machine
import page_cache
from control_group import Group
from stage import Figures, Stage
from volume import GP3, UNLIMITED, Limits

TOPIC = "events --partitions 8"
PRODUCERS = f"produce {TOPIC} --batch-bytes 16000 --record-bytes 1000 --connections 8 --in-flight 16 --pace 1875"
BULK = "--batch-bytes 64000 --record-bytes 1000"
CONSUMER = "--connections 1 --in-flight 1"
WHOLE_LOG = f"{CONSUMER} --once --seconds 900"


def locked_segments(stage: Stage) -> "contextlib.closing[page_cache.LockedSegments]":
    return contextlib.closing(page_cache.LockedSegments(*(node.directory for node in stage.nodes)))


def produce_and_lock(stage: Stage, locked: page_cache.LockedSegments, seconds: int, options: str = "") -> None:
    """30 MB/s."""
    with contextlib.closing(page_cache.RecycledPages(4)) as pages:
        pages.refill()
        running = stage.start(f"{PRODUCERS} --warmup 0 --seconds {seconds} {options}")
        while running.poll() is None:
            with contextlib.suppress(subprocess.TimeoutExpired):
                running.wait(2)
            locked.update()
        stage.finish(running)


def consume_beside_producers(stage: Stage) -> Figures:
    """The producers' latency is taken in runs of 2 s while the consumer reads: the median p50 and the worst p99."""
    window = f"{PRODUCERS} --warmup 0 --seconds 2"
    alone = stage.finish(stage.start(window))
    before = stage.volumes[0].counts()
    consumer, beside = stage.start(f"consume {TOPIC} {WHOLE_LOG}"), list[Figures]()
    while not beside or consumer.poll() is None:
        beside.append(stage.finish(stage.start(window)))
    read = stage.finish(consumer)
    return {"MB/s": read["mb_per_s"], "seconds": read["seconds"],
            "bytes read per byte": stage.volumes[0].counts().since(before).read / read["bytes"],
            "p50 ms before": alone["p50_us"] / 1e3,
            "p50 ms": statistics.median(one["p50_us"] for one in beside) / 1e3,
            "p99 ms": max(one["p99_us"] for one in beside) / 1e3,
            "RSS MiB": machine.memory_mib(stage.nodes[0].pid)[0]}


def warm_up(stage: Stage) -> None:
    """Kafka compiles its code for reading while it reads."""
    stage.finish(stage.start(f"fill warm --partitions 8 {BULK} --records 100000 --seconds 600"))
    stage.finish(stage.start(f"fetch warm --partitions 8 --warmup 0 --seconds {stage.warmup}"))
    stage.sync()


def catch_up(stage: Stage) -> Figures:
    """gp3: producers at 30 MB/s, and a consumer that starts --behind seconds behind"""
    with stage.running(GP3), locked_segments(stage) as locked:
        warm_up(stage)
        produce_and_lock(stage, locked, stage.behind)
        return consume_beside_producers(stage)


def beyond_memory(stage: Stage) -> Figures:
    """the same with a consumer that is 3 GB behind, and a broker whose control group has 2 GiB"""
    group = Group(2 * 2**30, "volume")
    with contextlib.ExitStack() as stack:
        stack.callback(group.remove)
        stack.enter_context(stage.running(UNLIMITED, group=group))
        warm_up(stage)
        stage.finish(stage.start(f"fill {TOPIC} {BULK} --records 3000000 --seconds 600"))
        stage.sync()
        stage.limit(GP3)
        return consume_beside_producers(stage)


def has_lagging_replica(stage: Stage) -> bool:
    command = [stage.programs["ottla"], "topic", "describe", "events", "--output", "json"]
    described = subprocess.check_output([*command, "--bootstrap-server", stage.address])
    return any(len(one["isr_ids"]) < len(one["replica_ids"]) for one in json.loads(described))


def follower_away(stage: Stage) -> Figures:
    """three nodes on three gp3, producers at 30 MB/s: a follower returns after two thirds of --behind seconds"""
    replicas = "--replicas 1,2,3"
    with stage.running(GP3, nodes=3), locked_segments(stage) as locked:
        stage.finish(stage.start(f"topic {TOPIC} {replicas}"))
        stage.nodes[2].stop()
        produce_and_lock(stage, locked, stage.behind * 2 // 3, replicas)
        missed = sum(path.stat().st_size for path in page_cache.segments(stage.nodes[0].directory))
        before = stage.volumes[0].counts()
        stage.nodes[2].start()
        while has_lagging_replica(stage):
            stage.finish(stage.start(f"{PRODUCERS} --warmup 0 --seconds 1 {replicas}"))
        leader = stage.volumes[0].counts().since(before)
        return {"MB missed": missed / 1e6, "MB read by the leader": leader.read / 1e6, "seconds": leader.seconds}


def read_new_topic(stage: Stage, name: str, consumers: int) -> Figures:
    topic = f"{name} --partitions 8 --config file.delete.delay.ms=0"
    stage.finish(stage.start(f"fill {topic} {BULK} --records 1500000 --seconds 600"))
    stage.sync()
    began, cpu_before = time.monotonic(), machine.cpu_seconds(stage.nodes[0].pid)
    running = [stage.start(f"consume {topic} {WHOLE_LOG}") for _ in range(consumers)]
    read = sum(stage.finish(one)["bytes"] for one in running)
    seconds, cpu = time.monotonic() - began, machine.cpu_seconds(stage.nodes[0].pid) - cpu_before
    stage.delete(name)
    return {"MB/s": read / 1e6 / seconds, "CPU s/GB": cpu / read * 1e9}


def first_read(stage: Stage) -> Figures:
    """no limits: one consumer, and three at once, read the 1.5 GB that were just written; medians of three"""
    with stage.running(UNLIMITED):
        warm_up(stage)
        result = {}
        for consumers in (1, 3):
            rounds = [read_new_topic(stage, f"new-{consumers}-{number}", consumers) for number in range(3)]
            for name in rounds[0]:
                result[f"{name} with {consumers}"] = statistics.median(one[name] for one in rounds)
        return result


def at_the_end(stage: Stage) -> Figures:
    """no limits: 100 MB/s go to eight consumers at the end of the log"""
    with stage.running(UNLIMITED), contextlib.closing(page_cache.RecycledPages(2)) as pages:
        warm_up(stage)
        stage.finish(stage.start(f"topic {TOPIC}"))
        pages.refill()
        timing = f"--warmup {stage.warmup} --seconds {stage.seconds} --pid {stage.nodes[0].pid}"
        consumers = [stage.start(f"consume {TOPIC} {CONSUMER} {timing}") for _ in range(8)]
        written = stage.finish(stage.start(f"produce {TOPIC} {BULK} --connections 8 --pace 1563 {timing}"))
        sent = sum(stage.finish(one)["bytes"] for one in consumers)
        return {"MB/s sent": sent / 1e6 / written["seconds"], "CPU s/GB sent": written["cpu_s"] / sent * 1e9}


def topic_on(stage: Stage, directory: pathlib.Path) -> str:
    """Creates topics of one partition until the broker places one there."""
    for number in range(10):
        name = f"{directory.name}-{number}"
        stage.finish(stage.start(f"fill {name} --partitions 1 {BULK} --records 2000 --seconds 60"))
        stage.sync()
        if (directory / f"{name}-0").exists():
            return f"{name} --partitions 1"
    raise subprocess.SubprocessError(f"no topic was placed in {directory}")


def other_disk(stage: Stage) -> Figures:
    """a scan of one disk, alone and beside 20 records a second to another disk whose writes take 20 ms"""
    fast, slow = stage.volumes[0].path / "fast", stage.volumes[1].path / "slow"
    stage.volumes[1].format(stage.disk)
    with stage.running(UNLIMITED, f"log.dirs={fast},{slow}"):
        scanned, written = topic_on(stage, fast), topic_on(stage, slow)
        stage.finish(stage.start(f"fill {scanned} {BULK} --records 1000000 --seconds 600"))
        stage.volumes[1].limit(Limits(3000, 125, write_ms=20))

        def scan() -> float:
            page_cache.evict(str(fast))
            return stage.finish(stage.start(f"consume {scanned} {CONSUMER} --once --seconds 4"))["mb_per_s"]

        time.sleep(7)  # The last records leave the broker's memory.
        alone = scan()
        writer = stage.start(f"latency {written} --rate 20 --warmup 2 --seconds 6 --announce")
        stage.await_warmup(writer)
        beside = scan()
        stage.finish(writer)
        return {"MB/s alone": alone, "MB/s": beside}
