#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../tests/support/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""How long a test waits for `ottla sandbox`: for its first line, for a first record, and for each command.

The record is produced and read in a group by librdkafka with its defaults, except that the group starts at the
earliest offset. Both times count from the start of the process. With --plain, the record goes through a new
`ottla start` without the initial rebalance delay instead. `./dev bench sandbox [--rounds 10]`; OTTLA names another
binary, and TMPDIR the disk.
"""

import argparse
import collections
import statistics
import time

from bench import network
from tests.integration.sandboxes import Sandbox
from tests.suites.cluster.librdkafka import kafka
from tests.support.harness import Broker

Times = dict[str, list[float]]


def first_record(servers: str) -> float:
    """Returns when the record was read."""
    settings = {"bootstrap.servers": servers, "log_level": 4}
    producer = kafka.Producer(settings)
    producer.produce("orders", b"first")
    assert producer.flush(30) == 0
    consumer = kafka.Consumer(settings | {"group.id": "billing", "auto.offset.reset": "earliest"})
    consumer.subscribe(["orders"])
    record = consumer.poll(30)
    read = time.perf_counter()
    assert record is not None and record.value() == b"first"
    consumer.close()
    return read


def measure(nodes: int, times: Times) -> None:
    began = time.perf_counter()
    with Sandbox("--nodes", str(nodes), "--topic", "orders") as box:
        times[f"{nodes} node(s): ready"].append(time.perf_counter() - began)
        times[f"{nodes} node(s): first record"].append(first_record(box.address) - began)
        for down, up in (("kill", "start"), ("stop", "start"), ("pause", "resume")):
            node = box.do("leader", topic="orders", partition=0)["node"]
            for command, name in ((down, down), (up, f"{up} after {down}")):
                began = time.perf_counter()
                box.do(command, node=node)
                times[f"{nodes} node(s): {name}"].append(time.perf_counter() - began)
        began = time.perf_counter()
        box.do("move_leader", topic="orders", partition=0, node=node)
        times[f"{nodes} node(s): move_leader"].append(time.perf_counter() - began)
        began = time.perf_counter()
    times[f"{nodes} node(s): end"].append(time.perf_counter() - began)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=10)
    parser.add_argument("--plain", action="store_true")
    options = parser.parse_args()
    network.enter()
    times: Times = collections.defaultdict(list)
    for _ in range(options.rounds):
        if options.plain:
            began = time.perf_counter()
            with Broker("group.initial.rebalance.delay.ms=0") as broker:
                times["ottla start: first record"].append(first_record(broker.address) - began)
        else:
            measure(1, times)
            measure(3, times)
    for name, taken in times.items():
        print(f"{name:32} median {statistics.median(taken) * 1000:6.0f} ms, max {max(taken) * 1000:6.0f} ms")


if __name__ == "__main__":
    main()
