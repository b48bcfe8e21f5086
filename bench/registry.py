# SPDX-License-Identifier: Apache-2.0
"""The schema registry: the start with 100,000 versions, lookups by id, and what validation adds to produce.

usage: ./dev bench registry [--versions N] [--seconds N]

The broker has one shard. This client is slower than the broker, so rates are per second of the broker's CPU time.
"""

import argparse
import pathlib
import random
import socket
import statistics
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "tests/integration"))
import wire  # noqa: E402
from harness import Broker  # noqa: E402
from local_cluster import wait_until  # noqa: E402
from registry_client import Http, cpu_seconds, fill_schemas, framed, resident_bytes, with_listeners  # noqa: E402

CONNECTIONS, IN_FLIGHT, BATCH_BYTES = 256, 5, 16384


def measure_start(broker: Broker, api: Http, versions: int) -> None:
    times = []
    for _ in range(5):
        broker.stop()
        began = time.monotonic()
        broker.start()
        wait_until(lambda: isinstance(api(f"GET /schemas/ids/{versions}"), dict))
        times.append(time.monotonic() - began)
    print(f"from exec to the first lookup, {versions} versions: {statistics.median(times):.2f} s (goal: 1 s)")
    print(f"memory of the broker: {resident_bytes(broker) >> 20} MiB")


def measure_lookups(broker: Broker, api: Http, versions: int, seconds: float) -> None:
    connections = [socket.create_connection(("127.0.0.1", api.port)) for _ in range(CONNECTIONS)]
    request = b"GET /schemas/ids/%d HTTP/1.1\r\nHost: localhost\r\nAccept: application/json\r\n\r\n"
    count, began, cpu = 0, time.monotonic(), cpu_seconds(broker)
    while time.monotonic() < began + seconds:
        for connection in connections:
            connection.sendall(request % random.randint(1, versions))
        for connection in connections:
            response = connection.recv(4096)
            assert response.startswith(b"HTTP/1.1 200") and response.endswith(b"false}"), response
        count += CONNECTIONS
    print(
        f"lookups of random ids on {CONNECTIONS} connections: {count / (time.monotonic() - began):.0f} a second,",
        end=" ",
    )
    print(f"{count / (cpu_seconds(broker) - cpu):.0f} a CPU second (goal: 50000)")
    for connection in connections:
        connection.close()


def measure_validation(broker: Broker) -> None:
    client = wire.Wire(broker.port)
    client.create_topic("topic-0", 1, {"confluent.value.schema.validation": "true"})
    client.create_topic("plain", 1)

    def cost(topic: str, batch: bytes) -> float:
        before = cpu_seconds(broker)
        for _ in range(100):
            for _ in range(IN_FLIGHT):
                client.send_produce(topic, batch)
            assert all(client.receive_produce()[0] == 0 for _ in range(IN_FLIGHT))
        return float(cpu_seconds(broker) - before)

    for size in (1000, 100):
        batch = wire.batch([framed(1, bytes(size - 5))] * (BATCH_BYTES // size), int(time.time() * 1000))
        rounds = [{topic: cost(topic, batch) for topic in random.sample(["topic-0", "plain"], 2)} for _ in range(41)]
        low, median, high = statistics.quantiles(one["topic-0"] / one["plain"] - 1 for one in rounds)
        print(
            f"produce CPU with validation, {size} B records: {median:+.1%}, quartiles {low:+.1%} {high:+.1%} (goal: 5%)"
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--versions", type=int, default=100_000)
    parser.add_argument("--seconds", type=float, default=5, help="of lookups")
    options = parser.parse_args()
    with Broker("ottla.shards=1") as broker:
        fill_schemas(broker, options.versions)
        api = with_listeners(broker).registry
        measure_start(broker, api, options.versions)
        measure_lookups(broker, api, options.versions, options.seconds)
        measure_validation(broker)


if __name__ == "__main__":
    main()
