# SPDX-License-Identifier: Apache-2.0
"""How fast one partition replicates when its nodes are far apart, with Ottla and with Apache Kafka.

Three nodes run in network namespaces of their own, and this process delays the packets between them. A producer next
to the leader writes 64 KB batches with acks=all. It needs root.
"""

import argparse
import contextlib
import fcntl
import json
import os
import pathlib
import struct
import subprocess
from typing import Any

from bench import network
from tests.suites.cluster import faults, mixed_test, nodes

ROOT = pathlib.Path(__file__).resolve().parents[1]
BUFFERS = ("socket.send.buffer.bytes", "socket.receive.buffer.bytes", "replica.socket.receive.buffer.bytes")
# Kafka's default sizes written out, and -1, with which the kernel chooses.
SETTINGS: dict[str, dict[str, int]] = {
    "defaults": {},
    "fixed": dict(zip(BUFFERS, (102400, 102400, 65536), strict=True)),
    "adaptive": dict.fromkeys(BUFFERS, -1),
}


def distant(kind: Any, overrides: dict[str, int]) -> type:
    class Distant(kind):  # type: ignore[misc]
        def __init__(self, number: int) -> None:
            super().__init__(number)
            self.tunnel = os.open("/dev/net/tun", os.O_RDWR)
            fcntl.ioctl(
                self.tunnel, faults.TUNSETIFF, struct.pack("16sH22x", b"slow", faults.IFF_TUN | faults.IFF_NO_PI)
            )
            nodes.ip("link", "set", "slow", "mtu", "9000", "netns", self.space, "up")
            nodes.ip("netns", "exec", self.space, "sh", "-c", "echo 0 | tee /proc/sys/net/ipv4/conf/*/rp_filter")
            network.choose(network.CUBIC)
            network.choose(network.CUBIC, self.space)

        def __exit__(self, *details: object) -> None:
            os.close(self.tunnel)
            super().__exit__(*details)

        def settings(self) -> dict[str, Any]:
            return dict(super().settings()) | overrides

    return Distant


def megabytes_per_second(kind: type, options: argparse.Namespace) -> float:
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(nodes.Cluster((kind,) * nodes.COUNT))
        for node in cluster.nodes:
            stack.enter_context(faults.delay_by(node, cluster.others(node), options.round_trip_ms / 2000))
            network.choose(network.CUBIC, node.space)
        words = [options.load, "produce", "far", "--bootstrap-server", cluster.nodes[0].address, "--output", "json"]
        words += ["--replicas", "1,2,3", "--partitions", "1", "--connections", "8", "--in-flight", "8"]
        words += ["--patience", "120", "--warmup", "8", "--seconds", str(options.seconds)]
        return float(json.loads(subprocess.run(words, stdout=subprocess.PIPE, check=True).stdout)["mb_per_s"])


def main() -> None:
    parser = argparse.ArgumentParser(prog="dev bench distance", description=__doc__)
    parser.add_argument("--round-trip-ms", type=float, default=70)
    parser.add_argument("--seconds", type=int, default=15)
    parser.add_argument("--only", action="append", choices=list(SETTINGS), help="socket buffer settings, repeatable")
    parser.add_argument("--load", default=str(ROOT / "build/release/ottla_load"))
    options = parser.parse_args()
    nodes.enter_own_network()
    network.enter(always=True)
    for name in options.only or SETTINGS:
        ours, theirs = (
            megabytes_per_second(distant(kind, SETTINGS[name]), options) for kind in (nodes.Node, mixed_test.KafkaNode)
        )
        print(f"{name:9} Ottla {ours:6.2f} MB/s  Kafka {theirs:6.2f} MB/s  ratio {ours / theirs:.2f}", flush=True)


if __name__ == "__main__":
    main()
