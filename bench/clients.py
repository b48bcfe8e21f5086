# SPDX-License-Identifier: Apache-2.0
"""What the list of clients costs: the CPU time of a node with ottla.client.list.enable, against one without.

Short rounds on both nodes alternate, so that they see the same machine. Requests have one record of 100 bytes, which is
the worst case. `./dev bench clients`; OTTLA names another binary.
"""

import argparse
import contextlib
import itertools
import pathlib
import socket
import statistics
import time
from collections.abc import Iterator

from bench import network
from tests.integration.messages import Connection
from tests.integration.wire import batch
from tests.support.harness import Broker

REQUESTS_PER_ROUND = 204
IN_FLIGHT = 5


def cpu_nanoseconds(node: Broker) -> int:
    assert node.process is not None
    tasks = pathlib.Path(f"/proc/{node.process.pid}/task").glob("*/schedstat")
    return sum(int(task.read_text().split()[0]) for task in tasks)


def run_round(node: Broker, client: Connection, ids: Iterator[str]) -> float:
    """Returns the microseconds of CPU time for each request."""
    records = batch([bytes(100)], timestamp=int(time.time() * 1000))
    before = cpu_nanoseconds(node)
    for _ in range(REQUESTS_PER_ROUND // (IN_FLIGHT + 1)):
        for _ in range(IN_FLIGHT):
            client.client_id = next(ids)
            client.send_produce("t", records)
        responses = [client.receive_produce() for _ in range(IN_FLIGHT)]
        assert not any(error for error, _ in responses)
        client.fetch("t", 0, responses[0][1])
    return (cpu_nanoseconds(node) - before) / 1000 / REQUESTS_PER_ROUND


def measure(client_ids: int, rounds: int) -> None:
    with contextlib.ExitStack() as stack:
        sides = []
        for is_enabled in ("false", "true"):
            node = stack.enter_context(Broker("ottla.shards=1", f"ottla.client.list.enable={is_enabled}"))
            client = stack.enter_context(contextlib.closing(Connection(node.port)))
            client.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            client.create_topic("t", 1)
            sides.append((node, client, itertools.cycle([f"client-{number}" for number in range(client_ids)])))
        pairs = [[run_round(*side) for side in sides] for _ in range(rounds)]
    without, listed = map(statistics.median, zip(*pairs, strict=True))
    low, cost, high = statistics.quantiles(100 * (on / off - 1) for off, on in pairs)
    error = 1.57 * (high - low) / rounds**0.5  # The 95 % interval of a median.
    print(f"{client_ids:>7} ids: {without:.1f} us per request, with the list {listed:.1f}: {cost:+.1f} ± {error:.1f} %")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=600)
    rounds = parser.parse_args().rounds
    network.enter()
    for client_ids in (10, 100_000):
        measure(client_ids, rounds)


if __name__ == "__main__":
    main()
