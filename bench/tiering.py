# SPDX-License-Identifier: Apache-2.0
"""The four goals of tiered storage. The S3 server runs on this machine too. It needs micromamba and Java."""

import argparse
import json
import pathlib
import statistics
import sys
import tempfile
import time
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT / "tests" / name) for name in ("suites/tiering", "integration", "support/kafka")]

import kafka_store  # noqa: E402
import seaweed  # noqa: E402
import tiered  # noqa: E402
from faulty_proxy import FaultyProxy  # noqa: E402
from harness import Broker, cli, run  # noqa: E402
from local_cluster import ask, wait_until  # noqa: E402
from suite import ApacheKafka  # noqa: E402

TOPIC = [*tiered.TIERED[:2], "local.retention.bytes=1", f"segment.bytes={64 << 20}"]
RECORD_BYTES, RANGE_BYTES, PARALLEL_GETS = 1000, 4 << 20, 8


def load(options: argparse.Namespace, node: Any, words: str) -> dict[str, float]:
    common = f"--partitions 1 --connections 1 --output json --bootstrap-server {node.address}"
    figures: dict[str, float] = json.loads(run(options.load, *words.split(), *common.split(), timeout=3600).stdout)
    assert figures["errors"] == 0, figures
    return figures


def fill(options: argparse.Namespace, node: Any, megabytes: int) -> None:
    """Leaves only the active segment on the disk."""
    while tiered.offset(node, "t", tiered.LOG_END) * RECORD_BYTES < megabytes * 1e6:
        load(options, node, f"produce t --seconds 1 --batch-bytes 262144 --record-bytes {RECORD_BYTES}")
        wait_until(lambda: len(list(pathlib.Path(node.data).glob("t-0/*.log"))) == 1, 600)


def read_rate(options: argparse.Namespace, node: Any) -> float:
    """The topic is larger than the cache of downloads, so each round reads the store."""
    tiered.create(node, "t", TOPIC)
    fill(options, node, options.megabytes)
    cli(node, "config", "alter", "topic", "t", "--set", "local.retention.ms=1")
    tiered.wait_until_remote(node, "t")
    rounds = [load(options, node, "fetch t --once --in-flight 1 --seconds 3000") for _ in range(options.rounds)]
    assert {one["records"] for one in rounds} == {tiered.offset(node, "t", tiered.LOG_END)}, rounds
    return statistics.median(one["mb_per_s"] for one in rounds)


def plain_get_rate(sizes_by_url: dict[str, int]) -> float:
    """As many ranges at once as one consumer's read-ahead has."""
    words: list[str] = []
    for url, size in sizes_by_url.items():
        for start in range(0, size, RANGE_BYTES):
            words += [
                "--next",
                *seaweed.CURL_OPTIONS,
                "-r",
                f"{start}-{start + RANGE_BYTES - 1}",
                "-o",
                "/dev/null",
                "-w",
                "%{size_download} ",
                url,
            ]
    began = time.monotonic()
    sizes = run(
        "curl", "-Z", "--parallel-immediate", "--parallel-max", str(PARALLEL_GETS), *words[1:], timeout=3600
    ).stdout
    return sum(map(int, sizes.split())) / 1e6 / (time.monotonic() - began)


def s3_read(options: argparse.Namespace) -> str:
    seaweed.install()
    with (
        seaweed.Seaweed() as s3,
        FaultyProxy(s3.port, delay=0.05) as proxy,
        Broker(*tiered.FAST, *seaweed.settings(proxy.url, "bench")) as node,
    ):
        ours = read_rate(options, node)
        segments = [key for key in s3.keys("bench/t-") if key.endswith(".log")]
        sizes = {f"{proxy.url}/{seaweed.BUCKET}/{key}": len(s3.get(key)) for key in segments}
        plain = statistics.median(plain_get_rate(sizes) for _ in range(options.rounds))
    return (
        f"one consumer {ours:.0f} MB/s, {PARALLEL_GETS} parallel GETs {plain:.0f} MB/s: {ours / plain:.0%} (goal: 80%)"
    )


def folder_read(options: argparse.Namespace) -> str:
    with tempfile.TemporaryDirectory() as store, Broker(*tiered.FAST, f"ottla.remote.storage={store}") as node:
        ours = read_rate(options, node)
    with tempfile.TemporaryDirectory() as store, ApacheKafka(*tiered.FAST, *kafka_store.settings(store)) as node:
        theirs = read_rate(options, node)
    return f"Ottla {ours:.0f} MB/s, Kafka {theirs:.0f} MB/s: {ours / theirs:.2f} times (goal: 2)"


def upload_latency(options: argparse.Namespace) -> str:
    p99s: dict[str, list[float]] = {"local": [], "tiered": []}
    with (
        tempfile.TemporaryDirectory(dir=options.other_device) as store,
        Broker(*tiered.FAST, f"ottla.remote.storage={store}") as node,
    ):
        tiered.create(node, "local", ["retention.bytes=1", TOPIC[-1]])
        tiered.create(node, "tiered", [*TOPIC, f"retention.bytes={128 << 20}"])
        for topic in list(p99s) * options.rounds:
            p99s[topic].append(
                load(options, node, f"latency {topic} --rate 1000 --record-bytes 20000 --seconds {options.seconds}")[
                    "p99_us"
                ]
            )
        assert tiered.offset(node, "tiered", tiered.LAST_UPLOADED) > 0, "nothing was uploaded"
    without, beside = (statistics.median(values) for values in p99s.values())
    change = beside / without - 1
    return f"produce p99 at 20 MB/s {without:.0f} us, with uploads {beside:.0f} us: {change:+.0%} (goal: below +20%)"


def new_replica(options: argparse.Namespace) -> str:
    with tempfile.TemporaryDirectory() as store, tiered.three_nodes(f"ottla.remote.storage={store}") as cluster:
        cli(cluster, "topic", "create", "t", "--replication-factor", "1", *(f"--config={one}" for one in TOPIC))
        leader = cluster.nodes[ask(cluster, "topic", "describe", "t")[0]["replica_ids"][0] - 1]
        fill(options, leader, options.replica_megabytes)
        began = time.monotonic()
        cli(cluster, "topic", "reassign", "t", "--replication-factor", "2", "--execute")
        wait_until(lambda: len(ask(cluster, "topic", "describe", "t")[0]["isr_ids"]) == 2, 600)
        return (
            f"{options.replica_megabytes} MB are in sync after {time.monotonic() - began:.1f} s (goal: 5 s for 10 GB)"
        )


def main() -> None:
    goals = {
        "s3-read": s3_read,
        "folder-read": folder_read,
        "upload-latency": upload_latency,
        "new-replica": new_replica,
    }
    parser = argparse.ArgumentParser(prog="dev bench tiering", description=__doc__)
    parser.add_argument("--only", action="append", choices=list(goals), help="repeatable")
    parser.add_argument("--megabytes", type=int, default=1000, help="of the topic that is read")
    parser.add_argument("--replica-megabytes", type=int, default=10_000)
    parser.add_argument("--rounds", type=int, default=3, help="the median counts")
    parser.add_argument("--seconds", type=int, default=15, help="of each round of upload-latency")
    parser.add_argument("--other-device", default="/dev/shm", help="where upload-latency puts its folder store")
    parser.add_argument("--load", default=str(ROOT / "build/bench/ottla_load"))
    options = parser.parse_args()
    for name in options.only or goals:
        print(f"{name:15} {goals[name](options)}", flush=True)


if __name__ == "__main__":
    main()
