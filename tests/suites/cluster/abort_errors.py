#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../../support/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""abort_errors.py ottla|kafka: counts the errors of librdkafka producers that abort with undelivered records while
three nodes restart one after another (docs/CLIENTS.md). It is a comparison, not a test. It needs root and $OTTLA.
"""

import collections
import contextlib
import random
import sys
import threading
import time

from tests.suites.cluster import nodes
from tests.suites.cluster.librdkafka import kafka
from tests.support.harness import wait_until

nodes.enter_own_network()

from tests.integration.wire import Wire  # noqa: E402
from tests.suites.cluster.mixed_test import KafkaNode, OttlaNode  # noqa: E402

PRODUCERS = 8
PARTITIONS = 6
PACE_SECONDS = 0.02


def transact(bootstrap, name, stopping, counts):
    chance, producer = random.Random(name), None
    while not stopping.is_set():
        try:
            if producer is None:
                producer = kafka.Producer({"bootstrap.servers": bootstrap, "transactional.id": name, "log_level": 0})
                producer.init_transactions(60)
            producer.begin_transaction()
            for _ in range(chance.randint(1, 5)):
                producer.produce("t", b"record", partition=chance.randrange(PARTITIONS))
                time.sleep(PACE_SECONDS)
            (producer.commit_transaction if chance.random() < 0.5 else producer.abort_transaction)(60)
            counts["transactions"] += 1
        except kafka.KafkaException as problem:
            counts[str(problem.args[0])[:230]] += 1
            producer = None


def main():
    stopping, counts = threading.Event(), collections.Counter()
    with nodes.Cluster(({"ottla": OttlaNode, "kafka": KafkaNode}[sys.argv[1]],) * nodes.COUNT) as cluster:
        cluster.create_topic("t", PARTITIONS)
        cluster.wait_in_sync("t")
        threads = [
            threading.Thread(target=transact, args=(cluster.bootstrap, f"p{number}", stopping, counts))
            for number in range(PRODUCERS)
        ]
        for thread in threads:
            thread.start()
        try:
            for node in cluster.nodes:
                goal = counts["transactions"] + 200
                wait_until(lambda goal=goal: counts["transactions"] >= goal, what="transactions end")
                node.stop()
                node.start()
                cluster.wait_in_sync("t")
                with contextlib.suppress(AssertionError):
                    cluster.ask(Wire.elect_preferred_leaders)
        finally:
            stopping.set()
            for thread in threads:
                thread.join()
    for what, count in counts.most_common():
        print(count, what)


main()
