# SPDX-License-Identifier: Apache-2.0
"""What a request costs at 2, 8 and 32 shards: messages between shards, wake-ups, journal commits and connections.

These are counts, so a small machine can take them. The loads are the same for every shard count, and so slow that
requests share no work, which is the worst case. The idle rate of the same nodes is subtracted.
"""

import argparse
import contextlib
import os
import pathlib
import re
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator

from bench import network
from bench.versus_kafka import brokers, machine
from bench.versus_kafka.load_generator import Generator, replicas_from
from tests.integration.messages import Connection

ROOT = machine.ROOT
PARTITIONS = 64
SECONDS = 4
METRICS = {
    "messages": "ottla_event_loop_messages_total",
    "shard wake-ups": "ottla_event_loop_wakeups_total",
    "commits": "ottla_journal_sync_duration_seconds_count",
}
COLUMNS = (*METRICS, "all wake-ups", "CPU ms")
Counts = dict[str, float]


def sum_of(text: str, metric: str) -> float:
    """Not a number for a release that lacks the metric."""
    return sum(map(float, re.findall(rf"^{metric}(?:{{.*}})? (\S+)$", text, re.MULTILINE) or ["nan"]))


def thread_wakeups(pid: int) -> int:
    count = 0
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):
            count += int(machine.first_match(r"^voluntary_ctxt_switches:\s*(\d+)", task / "status"))
    return count


class Nodes:
    """The first one leads all partitions. Each load returns how many requests it made."""

    def __init__(self, generator: Generator, nodes: list[brokers.Ottla], shards: int) -> None:
        self.generator, self.nodes = generator, nodes
        self.admin = [f"127.0.0.1:{brokers.two_free_ports()}" for _ in nodes]
        for node, address in zip(nodes, self.admin, strict=True):
            node.overrides = [f"ottla.shards={shards}", f"admin.listener={address}"]
            node.start()

    def scrape(self) -> str:
        opener, text = urllib.request.build_opener(urllib.request.ProxyHandler({})), ""
        for address in self.admin:
            with opener.open(f"http://{address}/metrics", timeout=30) as response:
                text += response.read().decode()
        return text

    def counts(self) -> Counts:
        text = self.scrape()
        return {name: sum_of(text, metric) for name, metric in METRICS.items()} | {
            "all wake-ups": sum(thread_wakeups(node.pid) for node in self.nodes),
            "CPU ms": 1000 * sum(machine.cpu_seconds(node.pid) for node in self.nodes),
            "seconds": time.monotonic(),
        }

    def cost_of(self, load: Callable[[], float]) -> Counts:
        before = self.counts()
        requests = load()
        return {name: value - before[name] for name, value in self.counts().items()} | {"requests": requests}

    def load(self, mode: str, options: str) -> Counts:
        shape = f"--partitions {PARTITIONS} --record-bytes 100 --batch-bytes 100 --in-flight 1 --connections 1"
        return self.generator.run(self.nodes[0], f"{mode} topic {replicas_from(0, len(self.nodes))} {shape} {options}")

    def idle(self) -> float:
        time.sleep(SECONDS)
        return 0

    def produce(self) -> float:
        return self.load("fill", f"--records {20 * PARTITIONS} --seconds 120")["requests"]

    def produce_to_all(self) -> float:
        # The generator's first record for each partition counts as one more.
        return self.load("produce", f"--request-partitions {PARTITIONS} --seconds 2")["requests"] + 1

    def tail(self) -> float:
        return self.load("latency", f"--rate 100 --seconds {2 * SECONDS}")["requests"]

    def commit_offsets(self, count: int = 1000) -> float:
        connection = Connection(self.nodes[0].port)
        connection.succeed("FindCoordinator", 0, {"key": "any"})
        for number in range(count):
            topics = [{"name": "topic", "partitions": [{"partition_index": 0, "committed_offset": number}]}]
            connection.succeed("OffsetCommit", 2, {"group_id": f"group-{number % 100}", "topics": topics})
        connection.close()
        return count


def rows_of(nodes: Nodes) -> Iterator[tuple[str, list[float]]]:
    for index, node in enumerate(nodes.nodes, 1):
        replicas = f"--replicas {index}" if len(nodes.nodes) > 1 else ""
        nodes.generator.run(node, f"first first-{index} --partitions 1 {replicas}")
    nodes.produce()
    loads = {"produce to 1 partition": nodes.produce, "the same and a fetch of 64": nodes.tail}
    loads["produce to 64 partitions"] = nodes.produce_to_all
    if len(nodes.nodes) == 1:
        nodes.commit_offsets(100)
        loads["offset commit"] = nodes.commit_offsets
    time.sleep(11)  # Two checkpoints.
    scrape, idle = nodes.cost_of(lambda: 0), nodes.cost_of(nodes.idle)
    rates = {name: (idle[name] - scrape[name]) / idle["seconds"] for name in COLUMNS}
    yield "idle, per second", [*rates.values(), sum_of(nodes.scrape(), "ottla_connections")]
    for label, load in loads.items():
        cost = nodes.cost_of(load)
        yield label, [(cost[key] - scrape[key] - rates[key] * cost["seconds"]) / cost["requests"] for key in COLUMNS]


def run(generator: Generator, nodes: list[brokers.Ottla], shards: int) -> None:
    try:
        for label, values in rows_of(Nodes(generator, nodes, shards)):
            print(f"{len(nodes):5} {shards:6}  {label:27}", *(f"{value:14.2f}" for value in values), flush=True)
    finally:
        generator.kill_all()
        for node in nodes:
            node.remove()


def main() -> None:
    parser = argparse.ArgumentParser(prog="dev bench shards", description=__doc__)
    parser.add_argument("--shards", type=int, nargs="+", default=[2, 8, 32])
    parser.add_argument("--nodes", type=int, nargs="+", choices=[1, 3], default=[1, 3])
    parser.add_argument("--load", default=str(ROOT / "build/release/ottla_load"), help="the load generator")
    parser.add_argument("--directory", default=str(ROOT / "build"), help="where the brokers' data goes")
    options = parser.parse_args()
    network.enter()
    programs = {"ottla": os.path.abspath(os.environ.get("OTTLA", ROOT / "build/release/ottla"))}
    print(f"nodes shards  {'per request':27}", *(f"{name:>14}" for name in (*COLUMNS, "connections")))
    with tempfile.TemporaryDirectory(prefix="shards-", dir=os.path.abspath(options.directory)) as parent:
        for node_count in options.nodes:
            for shards in options.shards:
                run(Generator(options.load), brokers.nodes_of("ottla", [parent] * node_count, programs), shards)


if __name__ == "__main__":
    main()
