#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../tests/support/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""What a scrape of /metrics costs a node with many partitions, and what it does to produce latency.

Every partition has a record, and one group has committed an offset in each. One connection then sends small acks=all
requests, one at a time. Rounds without and with a scrape every second alternate, so that both see the same machine.
The scraper is another process. `./dev bench scrape [--partitions 20000] [--topics 200]`; OTTLA names another binary.
"""
import argparse
import multiprocessing
import statistics
import time
import urllib.request

from bench import network
from tests.integration.many import Limited
from tests.integration.messages import Connection
from tests.integration.wire import batch
from tests.support.harness import free_port

ROUND_SECONDS = 2
NOT_LEADER = 6


def scrape(url: str) -> tuple[float, bytes]:
    began = time.perf_counter()
    with urllib.request.urlopen(url, timeout=60) as page:
        body: bytes = page.read()
    return time.perf_counter() - began, body


def scrape_for_a_round(url: str) -> None:
    for _ in range(ROUND_SECONDS):
        time.sleep(max(0.0, 1 - scrape(url)[0]))


def fill(client: Connection, topics: int, each: int, records: bytes) -> None:
    client.succeed("FindCoordinator", 3, {"key": "readers"})
    at_once = max(1, 2000 // each)
    for first in range(0, topics, at_once):
        names = [f"scraped-{number}" for number in range(first, min(topics, first + at_once))]
        client.succeed("CreateTopics", 4, {"timeout_ms": 600_000, "topics": [
            {"name": name, "num_partitions": each, "replication_factor": 1} for name in names]})
        batches = [{"index": index, "records": records} for index in range(each)]
        client.succeed("Produce", 7, {"acks": -1, "timeout_ms": 600_000, "topic_data": [
            {"name": name, "partition_data": batches} for name in names]}, retried={NOT_LEADER})
        offsets = [{"partition_index": index} for index in range(each)]
        client.succeed("OffsetCommit", 7, {"group_id": "readers", "topics": [
            {"name": name, "partitions": offsets} for name in names]})


def produce_for_a_round(client: Connection, records: bytes) -> list[float]:
    times, end = [], time.perf_counter() + ROUND_SECONDS
    while (began := time.perf_counter()) < end:
        assert client.produce("scraped-0", records)[0] == 0
        times.append(time.perf_counter() - began)
    return times


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--partitions", type=int, default=20_000)
    parser.add_argument("--topics", type=int, default=200)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--override", action="append", default=[], metavar="KEY=VALUE")
    options = parser.parse_args()
    network.enter()
    address = f"127.0.0.1:{free_port()}"
    url = f"http://{address}/metrics"
    records = batch([b"x" * 100], timestamp=int(time.time() * 1000))
    with Limited(4096, f"admin.listener={address}", *options.override) as broker:
        broker.watching = False
        broker.start()
        client = Connection(broker.port, 600)
        fill(client, options.topics, options.partitions // options.topics, records)
        broker.wait_until_idle()
        cpu = broker.cpu()
        scrapes = [scrape(url) for _ in range(10)]
        cpu_ms = (broker.cpu() - cpu) * 1000 / len(scrapes)
        times, body = [took * 1000 for took, _ in scrapes], scrapes[-1][1]
        lines = body.count(b"\n")
        print(f"scrape: median {statistics.median(times):.1f} ms, max {max(times):.1f} ms, {cpu_ms:.0f} ms of CPU, "
              f"{lines} lines, {len(body) / 1e6:.2f} MB")
        latencies: dict[str, list[float]] = {"no scrapes": [], "a scrape a second": []}
        for _ in range(options.rounds):
            latencies["no scrapes"] += produce_for_a_round(client, records)
            scraper = multiprocessing.Process(target=scrape_for_a_round, args=(url,))
            scraper.start()
            latencies["a scrape a second"] += produce_for_a_round(client, records)
            scraper.join()
        for name, taken in latencies.items():
            cuts = statistics.quantiles([took * 1000 for took in taken], n=1000)
            print(f"produce, {name}: p50 {cuts[499]:.2f}, p99 {cuts[989]:.2f}, p99.9 {cuts[998]:.2f}, "
                  f"max {max(taken) * 1000:.1f} ms of {len(taken)} requests")


if __name__ == "__main__":
    main()
