# SPDX-License-Identifier: Apache-2.0
"""What is measured. A measure is a context manager for one contestant: it warms up and gives {phase: step}, where a
step times one round and returns {metric: value}. All contestants are warm before the first round, so their timed steps
lie seconds apart.

Most measures share one long-running broker of each kind (the JVM stays warm); the others start their own.
"""
import contextlib
import enum
import json
import subprocess
import sys
import time
from collections.abc import Callable, Iterator

import brokers
import disk
import machine
import page_cache
import perf_tools
import tmpfs

LIMIT_SECONDS = 180


class Failed(Exception):
    pass


class Phase(enum.Enum):
    """All rounds of all contestants end one phase before the next begins. Latency comes first, because the steps of a
    load touch and free memory, and a host that takes freed memory back pauses the whole machine seconds later."""

    LATENCY = enum.auto()
    LOAD = enum.auto()


class Bench:
    """What all measures use: the programs, where data goes, how long things take, and the two steady brokers."""

    def __init__(self, programs, parent, quick, touch_gib):
        self.programs = programs
        self.parent = parent
        self.pages = page_cache.RecycledPages(touch_gib)
        self.seconds = 2 if quick else 4
        self.warmup = 1 if quick else 2
        self.topic_warmup = 2 if quick else 20
        self.longest_warmup = 2 if quick else 400
        self.idle = 3 if quick else 6
        self.steady = {}
        self.topics = 0
        self.client = None  # the load that was started last

    def broker(self, system):
        if system not in self.steady:
            broker = brokers.make(system, self.parent, self.programs)
            self.steady[system] = broker
            broker.start()
            self.load(broker, "first", "warm-up", "--partitions", 1)
            # Kafka's code is compiled while it runs; both get the same.
            for _ in range(2):
                self.load(broker, "produce", "warm-up-in", "--warmup", 1, "--seconds", 2 * self.seconds)
                self.load(broker, "fetch", "warm-up-in", "--seconds", self.seconds)
        return self.steady[system]

    def load(self, broker, mode, topic, *options):
        """Runs ottla_load to its end; its figures."""
        process = self.start_load(broker, mode, topic, *options)
        return self.figures(process)

    def start_load(self, broker, mode, topic, *options):
        words = [self.programs["load"], mode, topic, "--bootstrap-server", broker.address, "--output", "json", *options]
        if broker.process is not None:
            words += ["--pid", broker.pid]
        self.client = subprocess.Popen(list(map(str, words)), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                       stderr=subprocess.PIPE, text=True)
        return self.client

    def figures(self, process):
        try:
            out, problem = process.communicate(timeout=LIMIT_SECONDS)
        except subprocess.TimeoutExpired as late:
            process.kill()
            process.communicate()
            raise Failed(f"ottla_load did not end in {LIMIT_SECONDS} s") from late
        if process.returncode != 0 or not (out.startswith("{") or process.args[1] == "topic"):
            raise Failed(f"ottla_load ended with {process.returncode}: {problem.strip()} {out.strip()}")
        return json.loads(out or "{}")

    def fresh_topic(self):
        self.topics += 1
        return f"bench-{self.topics}"

    def wait_until_idle(self):
        """Before anything that is timed: no dirty pages of the one before, memory that is really there."""
        subprocess.run(["sync"], check=True)
        self.pages.refill()

    def delete(self, broker, topic):
        subprocess.run([self.programs["ottla"], "topic", "delete", topic, "--bootstrap-server", broker.address],
                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, stdin=subprocess.DEVNULL, check=False)

    def close(self):
        self.pages.close()
        if self.client is not None:
            self.client.kill()
        for broker in self.steady.values():
            broker.remove()


def from_scratch(one_round):
    """The measure whose rounds share nothing: each is a call of `one_round`."""
    def measure(bench, contestant):
        return contextlib.nullcontext({Phase.LOAD: lambda: one_round(bench, contestant)})

    return measure


def warm_up_topic(bench, broker, mode, topic, *options):
    """A new topic is slow at first in Kafka: with 500 partitions 1,000 records/s in the first 5 s and 74,000 after
    15 (why was not found out). Steady state is what is compared, so both get this, unmeasured."""
    bench.load(broker, "topic", topic, *options)
    bench.load(broker, mode, topic, "--seconds", bench.topic_warmup, *options)


def timed_load(bench, broker, mode, topic, *options):
    if mode == "latency":  # It needs no memory, and a host that takes freed memory back pauses the whole machine.
        subprocess.run(["sync"], check=True)
    else:
        bench.wait_until_idle()
    return bench.load(broker, mode, topic, "--warmup", bench.warmup, "--seconds", bench.seconds, *options)


def closed_loop(bench, broker, mode, topic, *options):
    warm_up_topic(bench, broker, mode, topic, *options)
    return timed_load(bench, broker, mode, topic, *options)


@contextlib.contextmanager
def rounds_on_one_topic(bench, system, mode, metrics_of, *options):
    """The measure of one load; `metrics_of` picks from its figures."""
    broker, topic = bench.broker(system), bench.fresh_topic()
    try:
        warm_up_topic(bench, broker, mode, topic, *options)
        phase = Phase.LATENCY if mode == "latency" else Phase.LOAD
        yield {phase: lambda: metrics_of(timed_load(bench, broker, mode, topic, *options))}
    finally:
        bench.delete(broker, topic)


def produce_metrics(found):
    return {"records_s": found["records_per_s"], "p50_ms": found["p50_us"] / 1000, "p99_ms": found["p99_us"] / 1000,
            "cpu_us": found["cpu_us_per_record"]}


def latency_metrics(found):
    return {"p50_ms": found["p50_us"] / 1000, "p99_ms": found["p99_us"] / 1000, "p999_ms": found["p999_us"] / 1000,
            "cpu_us": found["cpu_us_per_record"]}


def cost_to_machine(bench, broker, topic):
    """Of another run, until its bytes are on the disk: what the device wrote for each byte, and the CPU time of
    everything but the client and this script. That includes the kernel's writeback and I/O completions, which no process is charged."""
    def spent():
        subprocess.run(["sync"], check=True)
        return machine.device_bytes(broker.directory), machine.busy_seconds() - machine.children_seconds() - time.process_time()

    bench.wait_until_idle()
    device_before, cpu_before = spent()
    produced = bench.load(broker, "produce", topic, "--warmup", 0, "--seconds", bench.seconds)["bytes"]
    time.sleep(1.5)  # Ottla flushes a partition's last bytes after a second.
    device_after, cpu_after = spent()
    found = {"in_machine_cpu": (cpu_after - cpu_before) / produced * 1e9}
    return found if device_before is None else found | {"in_device_bytes": (device_after - device_before) / produced}


def disk_rate(bench: Bench, pattern: disk.Pattern, logs: int, in_flight: int) -> float:
    bench.wait_until_idle()
    return pattern(bench.parent, logs, in_flight, bench.warmup, bench.seconds)


@contextlib.contextmanager
def rate_on_tmpfs(bench: Bench, logs: int, *options: object) -> Iterator[Callable[[], dict[str, float]]]:
    """Starts a broker without a disk, and gives the step that times a produce load on it."""
    with tmpfs.directory() as parent:
        broker, topic = brokers.Ottla(parent, bench.programs, tmpfs.overrides(logs)), bench.fresh_topic()
        try:
            broker.start()
            bench.load(broker, "first", "first", "--partitions", 1)
            bench.load(broker, "produce", topic, "--seconds", bench.seconds, *options)
            yield lambda: timed_load(bench, broker, "produce", topic, *options)
        finally:
            broker.remove()


def bytes_in_and_out(bench, system):
    """64 KB batches of 1 KB records to 8 partitions, 2 connections with 8 requests in flight; then the same read from
    the start, and again after other consumers. Each round has a new topic, which fits the page cache."""
    if system == "disk":
        return {"in_mb_s": disk_rate(bench, disk.written_once, 8, 16 * 64 * disk.KIB) / 1e6}
    if system == tmpfs.NAME:
        with rate_on_tmpfs(bench, 8) as step:
            return {"in_mb_s": step()["mb_per_s"]}
    broker, topic = bench.broker(system), bench.fresh_topic()
    gone_soon = ("--config", "file.delete.delay.ms=1000")
    written = closed_loop(bench, broker, "produce", topic, *gone_soon)
    with contextlib.closing(page_cache.LockedSegments(broker.directory)) as locked:
        locked.update()
        read = timed_load(bench, broker, "fetch", topic)
        bench.load(broker, "fetch", topic, "--seconds", bench.topic_warmup)
        again = timed_load(bench, broker, "fetch", topic)
    cost = cost_to_machine(bench, broker, topic)
    bench.delete(broker, topic)
    return cost | {
            "in_mb_s": written["mb_per_s"], "in_cpu": written["cpu_s_per_gb"], "in_p50_ms": written["p50_us"] / 1000,
            "in_p99_ms": written["p99_us"] / 1000, "out_mb_s": read["mb_per_s"], "out_cpu": read["cpu_s_per_gb"],
            "again_mb_s": again["mb_per_s"], "again_cpu": again["cpu_s_per_gb"]}


def durable_on_disk_alone(bench: Bench) -> dict[str, float]:
    return {"records_s": disk_rate(bench, disk.through_journal, 100, 64 * 4 * disk.KIB) / disk.KIB}


@contextlib.contextmanager
def durable_on_tmpfs(bench: Bench, *shape: object) -> Iterator[dict[Phase, Callable[[], dict[str, float]]]]:
    with rate_on_tmpfs(bench, 100, *shape) as step:
        yield {Phase.LOAD: lambda: {"records_s": step()["records_per_s"]}}


def durable(bench, contestant):
    """4 KB batches to 100 partitions, 8 connections with 8 in flight."""
    shape = ("--partitions", 100, "--batch-bytes", 4096, "--connections", 8, "--in-flight", 8)
    if contestant == tmpfs.NAME:
        return durable_on_tmpfs(bench, *shape)
    if contestant == "disk":
        return contextlib.nullcontext({Phase.LOAD: lambda: durable_on_disk_alone(bench)})
    system, _, flush = contestant.partition("+")
    configs = ["--config", "file.delete.delay.ms=1000"] + (["--config", "flush.messages=1"] if flush else [])
    return rounds_on_one_topic(bench, system, "produce", produce_metrics, *shape, *configs)


def small(bench, system):
    """Requests of 20 partitions with one record of 100 bytes each, 500 partitions, 8 connections with 4 in flight."""
    return rounds_on_one_topic(bench, system, "produce", produce_metrics, "--partitions", 500, "--request-partitions", 20,
                               "--batch-bytes", 100, "--record-bytes", 100, "--connections", 8, "--in-flight", 4)


def transactions(bench, system):
    """Transactions of ten records of 100 bytes, 8 partitions: 256 producers with a connection each, then one alone."""
    broker, topic = bench.broker(system), bench.fresh_topic()
    shape = ("--batch-bytes", 1000, "--record-bytes", 100, "--in-flight", 1)
    many = closed_loop(bench, broker, "transact", topic, "--connections", 256, *shape)
    one = bench.load(broker, "transact", topic, "--connections", 1, "--seconds", bench.seconds, *shape)
    bench.delete(broker, topic)
    return {"per_s": many["requests"] / many["seconds"], "cpu_us": 10 * many["cpu_us_per_record"],
            "p99_ms": many["p99_us"] / 1000, "alone_per_s": one["requests"] / one["seconds"]}


def share(bench, system):
    """16 consumers of a share group accept the backlog of one partition: 100-byte records in batches of 16 KB."""
    broker, topic = bench.broker(system), bench.fresh_topic()
    bench.load(broker, "produce", topic, "--partitions", 1, "--batch-bytes", 16384, "--record-bytes", 100,
               "--seconds", bench.seconds, "--config", "file.delete.delay.ms=1000")
    consume = ("share", topic, "--partitions", 1, "--connections", 16, "--in-flight", 1, "--once", "--seconds")
    warm = time.monotonic() + 2 * bench.topic_warmup
    while time.monotonic() < warm:
        bench.load(broker, *consume, bench.topic_warmup)
    bench.wait_until_idle()
    found = bench.load(broker, *consume, bench.seconds)
    bench.delete(broker, topic)
    return {"records_s": found["records_per_s"], "cpu_ns": found["cpu_s"] / found["records"] * 1e9,
            "p99_ms": found["p99_us"] / 1000}


def latency(bench, system):
    """Open loop: 2,000 requests a second of one record each, 8 partitions, from due to read by a consumer. At 5,000,
    Kafka can saturate two slow cores, and the latency is then that of a growing queue."""
    return rounds_on_one_topic(bench, system, "latency", latency_metrics, "--rate", 2000, "--record-bytes", 100)


def overload(bench, system):
    """32 connections with 32 requests of 64 KB in flight, far more than the broker takes at once; beside them 200 single
    records a second to a consumer. Any error fails the measure."""
    broker, flooded, paced = bench.broker(system), bench.fresh_topic(), bench.fresh_topic()
    shape = ("--partitions", 32, "--connections", 32, "--in-flight", 32, "--config", "file.delete.delay.ms=1000")
    bench.load(broker, "produce", flooded, "--seconds", bench.seconds, *shape)
    bench.load(broker, "topic", paced)
    bench.wait_until_idle()
    timing = ("--warmup", bench.warmup, "--seconds", bench.seconds)
    flood = bench.start_load(broker, "produce", flooded, *timing, *shape)
    beside = bench.load(broker, "latency", paced, "--rate", 200, "--record-bytes", 100, *timing)
    resident, _ = machine.memory_mib(broker.pid)
    found = bench.figures(flood)
    for topic in (flooded, paced):
        bench.delete(broker, topic)
    return {"mb_s": found["mb_per_s"], "p99_ms": found["p99_us"] / 1000, "other_p99_ms": beside["p99_us"] / 1000,
            "rss_mib": resident}


def java_clients(bench, system):
    """Kafka's ProducerPerformance and ConsumerPerformance with 1 KB records and 8 partitions."""
    broker, found = bench.broker(system), {}
    for codec in ("none", "lz4"):
        topic = bench.fresh_topic()
        bench.load(broker, "topic", topic, "--config", "file.delete.delay.ms=1000")
        bench.wait_until_idle()
        figures = perf_tools.produce_and_consume(broker, topic, codec, 250_000 * bench.seconds)
        found |= {f"{codec}_{name}": value for name, value in figures.items()}
        bench.delete(broker, topic)
    return found


def timed_start(bench, broker, mode, topic):
    """Starts the broker with a client already knocking; ms from exec to (answered, written, read)."""
    knocking = bench.start_load(broker, mode, topic, "--partitions", 1, "--patience", 120)
    time.sleep(0.2)  # The client is up and refused: its own start is not counted.
    began = broker.start()
    found = bench.figures(knocking)
    return [(found[key] - began) / 1e6 for key in ("answered_ns", "written_ns", "read_ns")]


def start(bench, system):
    """Empty data directory (Kafka's is formatted beforehand), then idle with one topic of one partition."""
    broker = brokers.make(system, bench.parent, bench.programs)
    try:
        answered, written, _ = timed_start(bench, broker, "first", "first")
        time.sleep(bench.idle)
        before = machine.cpu_seconds(broker.pid)
        time.sleep(bench.idle / 2)
        busy = (machine.cpu_seconds(broker.pid) - before) / (bench.idle / 2)
        resident, proportional = machine.memory_mib(broker.pid)
    finally:
        broker.remove()
    return {"answered_ms": answered, "written_ms": written, "rss_mib": resident, "pss_mib": proportional,
            "idle_cpu_percent": busy * 100}


def kill(bench, system):
    """kill -9 under full load, then exec to the first old record read and the first new one taken."""
    broker = brokers.make(system, bench.parent, bench.programs)
    try:
        broker.start()
        bench.load(broker, "first", "old", "--partitions", 8)
        writer = bench.start_load(broker, "produce", "old", "--seconds", 2 * bench.seconds)
        time.sleep(1.5 * bench.seconds)
        broker.kill()
        writer.communicate()
        _, written, read = timed_start(bench, broker, "reread", "old")
    finally:
        broker.remove()
    return {"read_ms": read, "written_ms": written}


def replicas_from(leader):
    """All three, that one first."""
    return ",".join(str((leader + i) % len(brokers.NODES) + 1) for i in range(len(brokers.NODES)))


def on_all(bench, cluster, topic, mode, *options):
    """A load for each node, with a topic that it leads and the others follow, at the same time: their sums."""
    loads = [bench.start_load(node, mode, f"{topic}-{leader}", "--replicas", replicas_from(leader), *options)
             for leader, node in enumerate(cluster.nodes)]
    return [bench.figures(load) for load in loads]


def warm_up(bench, cluster, step):
    """`step()` until the brokers spend less than a twentieth of their time on compiling themselves. Three JVMs on two
    cores take minutes for that, and are several times slower until then."""
    def spent():
        return [sum(seconds(node.pid) for node in cluster.nodes)
                for seconds in (machine.compiler_seconds, machine.cpu_seconds)]

    end = time.monotonic() + bench.longest_warmup
    while time.monotonic() < end:
        before = spent()
        step()
        compiling, in_all = (now - then for now, then in zip(spent(), before))
        if compiling < in_all / 20:
            return
    print("the brokers are still compiling themselves: their figures are too low", file=sys.stderr)


def replicated_on_disk_alone(bench: Bench) -> dict[str, float]:
    copies = len(brokers.NODES)
    return {"in_mb_s": disk_rate(bench, disk.written_once, copies * 9, copies * 12 * 64 * disk.KIB) / copies / 1e6}


def replicated_records(bench: Bench, cluster: brokers.Cluster, topic: str, *options: object) -> dict[str, float]:
    subprocess.run(["sync"], check=True)
    found = bench.load(cluster.nodes[0], "latency", topic, "--warmup", bench.warmup, "--seconds", 2 * bench.seconds,
                       *options)
    return {"single_p50_ms": found["p50_us"] / 1000, "single_p99_ms": found["p99_us"] / 1000,
            "single_cpu_us": found["cpu_us_per_record"]}


def replicated_batches(bench: Bench, cluster: brokers.Cluster, topic: str, *options: object) -> dict[str, float]:
    bench.wait_until_idle()
    written = on_all(bench, cluster, topic, "produce", *options, "--warmup", bench.warmup, "--seconds", bench.seconds)
    gigabytes = sum(load["bytes"] for load in written) / 1e9
    return {"in_mb_s": sum(load["mb_per_s"] for load in written),
            "in_cpu": sum(load["cpu_s"] for load in written) / gigabytes,
            "in_p99_ms": max(load["p99_us"] for load in written) / 1000}


@contextlib.contextmanager
def serving_cluster(bench: Bench, system: str, parent: str, *overrides: list[str]) -> Iterator[brokers.Cluster]:
    cluster = brokers.Cluster(system, parent, bench.programs, *overrides)
    try:
        cluster.start()
        on_all(bench, cluster, "first", "first", "--partitions", 1, "--patience", 120)
        yield cluster
    finally:
        cluster.remove()


@contextlib.contextmanager
def three_nodes(bench, system):
    """acks=all on three processes, whose data share a disk: 500 single records a second, then 64 KB batches as fast
    as they go."""
    if system == "disk":
        yield {Phase.LOAD: lambda: replicated_on_disk_alone(bench)}
        return
    warm, many, one = bench.fresh_topic(), bench.fresh_topic(), bench.fresh_topic()
    size = ("--partitions", 3, "--connections", 1, "--in-flight", 4)
    if system == tmpfs.NAME:
        with tmpfs.directory() as parent, serving_cluster(bench, "ottla", parent, tmpfs.overrides(27)) as cluster:
            on_all(bench, cluster, many, "produce", *size, "--seconds", bench.seconds)
            yield {Phase.LOAD: lambda: {"in_mb_s": replicated_batches(bench, cluster, many, *size)["in_mb_s"]}}
        return
    with serving_cluster(bench, system, bench.parent) as cluster:
        short = [word for setting in ("segment.bytes=67108864", "retention.bytes=1", "file.delete.delay.ms=0")
                 for word in ("--config", setting)]
        warm_up(bench, cluster,
                lambda: on_all(bench, cluster, warm, "produce", *size, *short, "--seconds", bench.topic_warmup))
        on_all(bench, cluster, many, "produce", *size, "--seconds", bench.topic_warmup)
        pids = [word for node in cluster.nodes[1:] for word in ("--pid", node.pid)]
        rate = ["--replicas", replicas_from(0), "--rate", 500, "--record-bytes", 100, *pids]
        warm_up(bench, cluster,
                lambda: bench.load(cluster.nodes[0], "latency", one, "--seconds", bench.topic_warmup, *rate))
        yield {Phase.LATENCY: lambda: replicated_records(bench, cluster, one, *rate),
               Phase.LOAD: lambda: replicated_batches(bench, cluster, many, *size)}


# name: (measure, contestants). The first contestant is the one the others are compared with.
MEASURES = {
    "bytes": (from_scratch(bytes_in_and_out), ["kafka", "ottla", "disk", tmpfs.NAME]),
    "durable": (durable, ["kafka", "kafka+flush", "ottla", "disk", tmpfs.NAME]),
    "small": (small, ["kafka", "ottla"]),
    "transactions": (from_scratch(transactions), ["kafka", "ottla"]),
    "share": (from_scratch(share), ["kafka", "ottla"]),
    "latency": (latency, ["kafka", "ottla"]),
    "overload": (from_scratch(overload), ["kafka", "ottla"]),
    "java": (from_scratch(java_clients), ["kafka", "ottla"]),
    "start": (from_scratch(start), ["kafka", "ottla"]),
    "kill": (from_scratch(kill), ["kafka", "ottla"]),
    "three-nodes": (three_nodes, ["kafka", "ottla", "disk", tmpfs.NAME]),
}
