# SPDX-License-Identifier: Apache-2.0
"""Builds (or settings) of Ottla in turn under the same client, to tell what a change costs or saves:

    python3 bench/versus_kafka/builds.py before=/tmp/before/ottla after=build/bench/ottla --rounds 5
    python3 bench/versus_kafka/builds.py small=build/bench/ottla,ottla.memory.bytes=64000000 usual=build/bench/ottla

Each round starts every build afresh, in changing order. `machine CPU` is everything but the client: what the
kernel writes back in its own threads is in it, which the broker's own figure leaves out.
"""
import argparse
import functools
import os
import shutil
import statistics
import sys
import tempfile
import threading
import time
from collections.abc import Callable

import brokers
import bulk
import compaction
import machine
import measures

SEPARATOR = ","


def timed(bench, broker, mode, topic, *options):
    """The load's figures and what the machine did beside the client, per GB moved."""
    busy, own = machine.busy_seconds(), machine.children_seconds()
    found = bench.load(broker, mode, topic, *options)
    found["machine_cpu_s"] = machine.busy_seconds() - busy - (machine.children_seconds() - own)
    return found


def produce(bench, broker, options):
    bench.load(broker, "topic", "in", *options)
    bench.load(broker, "produce", "in", "--seconds", 3, *options)
    bench.wait_until_idle()
    found = timed(bench, broker, "produce", "in", "--warmup", 1, "--seconds", bench.seconds, *options)
    # The machine's figure covers the second of warm-up too.
    whole = found["bytes"] / 1e9 * (bench.seconds + 1) / bench.seconds
    return {"MB/s": found["mb_per_s"], "CPU s/GB": found["cpu_s_per_gb"], "machine CPU s/GB": found["machine_cpu_s"] / whole,
            "us/record": found["cpu_us_per_record"], "p50 ms": found["p50_us"] / 1000, "p99 ms": found["p99_us"] / 1000}


def large(bench, broker):
    """64 KB batches to 8 partitions; then all of it read from the start."""
    found = produce(bench, broker, ())
    bench.wait_until_idle()
    read = bench.load(broker, "fetch", "in", "--warmup", 1, "--seconds", bench.seconds)
    return found | {"out MB/s": read["mb_per_s"], "out CPU s/GB": read["cpu_s_per_gb"]}


def middle(bench, broker):
    """4 KB batches to 100 partitions."""
    return produce(bench, broker, ("--partitions", 100, "--batch-bytes", 4096, "--connections", 8, "--in-flight", 8))


def small(bench, broker):
    """Requests of 20 partitions with one record of 100 bytes each, 500 partitions."""
    return produce(bench, broker, ("--partitions", 500, "--request-partitions", 20, "--batch-bytes", 100,
                                   "--record-bytes", 100, "--connections", 8, "--in-flight", 4))


def single(bench, broker):
    """One record at a time on one connection."""
    return produce(bench, broker, ("--partitions", 1, "--batch-bytes", 100, "--record-bytes", 100, "--connections", 1,
                                   "--in-flight", 1))


def latency(bench, broker, rate=5000):
    bench.load(broker, "latency", "paced", "--rate", rate, "--record-bytes", 100, "--seconds", 3)
    bench.wait_until_idle()
    found = bench.load(broker, "latency", "paced", "--rate", rate, "--record-bytes", 100, "--warmup", 1,
                       "--seconds", bench.seconds)
    return {"p50 ms": found["p50_us"] / 1000, "p99 ms": found["p99_us"] / 1000, "p99.9 ms": found["p999_us"] / 1000,
            "us/record": found["cpu_us_per_record"]}


def beside(bench, broker, mode, *options):
    """Paced single records while another client works at full speed."""
    other = threading.Thread(target=lambda: bench.load(broker, mode, "other", "--seconds", bench.seconds + 6, *options))
    other.start()
    time.sleep(1)
    try:
        found = bench.load(broker, "latency", "paced", "--rate", 1000, "--record-bytes", 100, "--warmup", 1,
                           "--seconds", bench.seconds)
    finally:
        other.join()
    return {"p50 ms": found["p50_us"] / 1000, "p99 ms": found["p99_us"] / 1000, "p99.9 ms": found["p999_us"] / 1000}


def beside_produce(bench, broker):
    """Paced single records while one connection writes 64 KB batches, 4 in flight."""
    bench.load(broker, "topic", "other")
    return beside(bench, broker, "produce", "--connections", 1, "--in-flight", 4)


def replicated(bench, cluster):
    """Three nodes, acks=all: 500 single records a second to 8 partitions, and a consumer at their end."""
    measures.on_all(bench, cluster, "first", "first", "--partitions", 1, "--patience", 120)
    pids = [word for node in cluster.nodes[1:] for word in ("--pid", node.pid)]
    rate = ["--replicas", measures.replicas_from(0), "--rate", 500, "--record-bytes", 100, *pids]
    found = bench.load(cluster.nodes[0], "latency", "paced", "--warmup", 4, "--seconds", bench.seconds, *rate)
    return {"p50 ms": found["p50_us"] / 1000, "p99 ms": found["p99_us"] / 1000, "us/record": found["cpu_us_per_record"]}


def replicated_large(bench, cluster):
    """Three nodes, acks=all: a producer for each node with four 64 KB batches in flight."""
    measures.on_all(bench, cluster, "first", "first", "--partitions", 1, "--patience", 120)
    loads = measures.on_all(bench, cluster, "in", "produce", "--partitions", 3, "--connections", 1, "--in-flight", 4,
                            "--warmup", 4, "--seconds", bench.seconds)
    return {"MB/s": sum(load["mb_per_s"] for load in loads),
            "CPU s/GB": sum(load["cpu_s"] for load in loads) / sum(load["bytes"] for load in loads) * 1e9,
            "p99 ms": max(load["p99_us"] for load in loads) / 1000}


def on_nodes(load: bulk.Load) -> Callable[..., dict[str, float]]:
    @functools.wraps(load)
    def measure(bench: measures.Bench, started: brokers.Broker | brokers.Cluster) -> dict[str, float]:
        if not isinstance(started, brokers.Cluster):
            return load(bench, [started])
        measures.on_all(bench, started, "first", "first", "--partitions", 1, "--patience", 120)
        return load(bench, started.nodes)

    return measure


MEASURES = {one.__name__: one for one in (large, middle, small, single, latency, beside_produce, replicated,
                                          replicated_large)}
MEASURES |= {name: on_nodes(load) for name, (load, _) in bulk.LOADS.items()} | {"compaction": compaction.one_round}
ON_THREE_NODES = {"replicated", "replicated_large", *(name for name, (_, nodes) in bulk.LOADS.items() if nodes > 1)}


def arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("builds", nargs="+", metavar="NAME=PROGRAM[,KEY=VALUE...]")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=4)
    parser.add_argument("--only", action="append", choices=list(MEASURES))
    parser.add_argument("--touch-gib", type=float, default=3)
    parser.add_argument("--load", default=str(machine.ROOT / "build/bench/ottla_load"))
    parser.add_argument("--directory", default=str(machine.ROOT / "build"))
    return parser.parse_args()


def one(options, parent, build, measure):
    name, _, rest = build.partition("=")
    program, *settings = rest.split(SEPARATOR)
    programs = {"ottla": os.path.abspath(program), "load": options.load, "jars": ""}
    bench = measures.Bench(programs, parent, False, options.touch_gib)
    bench.seconds = options.seconds
    if measure == "compaction":
        settings = [*compaction.OVERRIDES, *settings]
    is_alone = measure not in ON_THREE_NODES
    broker = brokers.Ottla(parent, programs, settings) if is_alone else brokers.Cluster("ottla", parent, programs, settings)
    try:
        broker.start()
        if is_alone:
            bench.load(broker, "first", "first", "--partitions", 1)
        return name, MEASURES[measure](bench, broker)
    finally:
        broker.remove()
        bench.close()


def report(measure, found):
    keys = list(next(iter(found.values()))[0])
    print(f"\n{measure}: {' '.join(MEASURES[measure].__doc__.split()) if MEASURES[measure].__doc__ else ''}")
    for key in keys:
        for name, rounds in found.items():
            values = sorted(entry[key] for entry in rounds)
            print(f"  {key:18} {name:12} least {values[0]:9.3f}  median {statistics.median(values):9.3f}  "
                  f"most {values[-1]:9.3f}")


def main():
    options = arguments()
    parent = tempfile.mkdtemp(prefix="builds-", dir=options.directory)
    print(f"load before {os.getloadavg()[0]:.1f}, {time.strftime('%H:%M:%S', time.gmtime())} UTC")
    try:
        for measure in options.only or MEASURES:
            found = {}
            for number in range(options.rounds):
                for build in options.builds if number % 2 == 0 else reversed(options.builds):
                    try:
                        name, values = one(options, parent, build, measure)
                    except measures.Failed as problem:
                        print(f"{measure} {build}: {problem}", file=sys.stderr)
                        continue
                    found.setdefault(name, []).append(values)
                    print(f"{number + 1} {measure} {name} " + " ".join(f"{k}={v:.3f}" for k, v in values.items()),
                          file=sys.stderr, flush=True)
            if found:
                report(measure, found)
    finally:
        shutil.rmtree(parent, ignore_errors=True)
    print(f"load after {os.getloadavg()[0]:.1f}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
