# SPDX-License-Identifier: Apache-2.0
"""Order by key with 1 and 16 share consumers of librdkafka on one partition, and how late a delayed record arrives.

The records have 10,000 keys, and each takes 5 ms of sleep. Consumers have their default settings.
"""

import argparse
import multiprocessing
import pathlib
import random
import sys
import time
from multiprocessing.pool import AsyncResult

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path += [str(ROOT / "tests/integration"), str(ROOT / "tests/suites/cluster")]
from harness import Broker, cli  # noqa: E402
from librdkafka import kafka  # noqa: E402

KEYS, RECORDS, WORK_SECONDS = 10_000, 100_000, 0.005
WARM_UP_SECONDS, SECONDS = 12, 10
# When it was processed, its key, its offset and its value.
Processed = list[tuple[float, bytes, int, bytes]]


def consume(address: str, topic: str, group: str, until: float, work: float) -> Processed:
    consumer = kafka.ShareConsumer({"bootstrap.servers": address, "group.id": group, "log_level": 0})
    consumer.subscribe([topic])
    processed: Processed = []
    while time.time() < until:
        for message in consumer.poll(0.5):
            time.sleep(work)
            processed.append((time.time(), message.key(), message.offset(), message.value()))
    consumer.close()
    return [one for one in processed if one[0] < until]


def main() -> None:
    argparse.ArgumentParser(prog="dev bench queues", description=__doc__).parse_args()
    with multiprocessing.Pool(16) as pool, Broker() as broker:

        def start(topic: str, count: int, work: float) -> "tuple[float, AsyncResult[list[Processed]]]":
            group, begin = f"{topic}-{count}", time.time() + WARM_UP_SECONDS
            cli(
                broker,
                "config",
                "alter",
                "group",
                group,
                "--set=share.auto.offset.reset=earliest",
                "--set=ottla.share.ordering=key",
            )
            return begin, pool.starmap_async(consume, [(broker.address, topic, group, begin + SECONDS, work)] * count)

        cli(broker, "topic", "create", "ordered")
        cli(broker, "topic", "create", "delayed", "--config", "ottla.delivery.headers.enable=true")
        producer = kafka.Producer({"bootstrap.servers": broker.address, "log_level": 0})
        for _ in range(RECORDS):
            producer.produce("ordered", bytes(100), str(random.randrange(KEYS)))
        producer.flush()
        for count in (1, 16):
            begin, running = start("ordered", count, WORK_SECONDS)
            processed = sorted(one for part in running.get() for one in part)
            last: dict[bytes, int] = {}
            for _, key, offset, _ in processed:
                assert last.get(key, -1) < offset, f"key {key!r} is out of order"
                last[key] = offset
            print(f"{count} consumers: {sum(one[0] >= begin for one in processed) / SECONDS:.0f} records/s")

        begin, running = start("delayed", 1, 0)
        for _ in range(300):
            due = str(int((begin + random.uniform(0, SECONDS - 1)) * 1000))
            producer.produce("delayed", due, headers={"ottla-deliver-at": due})
        producer.flush()
        late = sorted(when * 1000 - int(value) for when, _, _, value in running.get()[0])
        print(f"{len(late)} due records, ms late: min {late[0]:.1f}, p50 {late[150]:.1f}, p99 {late[296]:.1f}")


if __name__ == "__main__":
    main()
