# SPDX-License-Identifier: Apache-2.0
"""Three brokers grow to six under a default librdkafka producer: its latency, and the replicas that are moved."""

import argparse
import pathlib
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path += [str(ROOT / "tests/integration"), str(ROOT / "tests/suites/cluster")]
from balancer_test import KIB_LINE, PARTITIONS, Load, moves, replica_counts, wait_for_goals  # noqa: E402
from decommission_test import configure  # noqa: E402
from harness import cli  # noqa: E402
from local_cluster import LocalCluster, wait_until  # noqa: E402


def main() -> None:
    parser = argparse.ArgumentParser(prog="dev bench moves", description=__doc__)
    parser.add_argument("--mebibytes", type=int, default=10, help="in each of 24 partitions")
    parser.add_argument("--rate", type=int, default=8_000_000, help="ottla.balancer.bytes.per.second")
    parser.add_argument("--moves", type=int, default=4, help="ottla.balancer.max.moves.per.broker")
    options = parser.parse_args()
    with LocalCluster() as cluster:
        configure(cluster, "interval.ms=200", "disk.max.percent=100", f"bytes.per.second={options.rate}")
        configure(cluster, f"max.moves.per.broker={options.moves}")
        for topic in ("live", "old"):
            cli(cluster, "topic", "create", topic, "--partitions", str(PARTITIONS))
        load = Load(cluster)
        for index in range(PARTITIONS):
            cli(cluster, "produce", "old", "--partition", str(index), stdin=KIB_LINE * 1024 * options.mebibytes)
        for _ in range(3):
            cluster.join()
        wait_until(lambda: len(load.received) > 1000)
        load.take_p99_ms()
        wait_until(lambda: len(load.latencies) > 2000)
        print(f"p99 before: {load.take_p99_ms()} ms")
        for excluded, moved in (("live,__*", "another topic"), ("", "its own partitions")):
            began = time.monotonic()
            configure(cluster, "mode=full", f"excluded.topics={excluded}")
            wait_for_goals(cluster)
            print(f"p99 during the moves of {moved}: {load.take_p99_ms()} ms, for {time.monotonic() - began:.0f} s")
        print(f"{moves(cluster)} moves, at best {sum(replica_counts(cluster).values()) // 2}")
        load.stopping.set()
        load.join()


if __name__ == "__main__":
    main()
