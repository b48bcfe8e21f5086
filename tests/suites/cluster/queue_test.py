# SPDX-License-Identifier: Apache-2.0
"""Back-off, order by key, delay and expiry with real share consumers, while the leader is killed."""

import itertools
import time
import unittest

from tests.suites.cluster.librdkafka import kafka
from tests.suites.cluster.nodes import COUNT, Cluster
from tests.suites.cluster.share_test import CLIENTS, SmallNode
from tests.suites.cluster.share_workload import LETTERS, TIMEOUT_SECONDS, Group, read_topic
from tests.support.harness import OTTLA, run, wait_until

BACKOFF, DELAY = 2, 6
# By the last digit of a number. Workers release those with a 7 once, so the next of their key expires.
DELAYED, RELEASED, EXPIRING = 1, 7, 8
KEYS = ((0, DELAYED, 2), (3, 4, 5, 6), (RELEASED, EXPIRING, 9))
SETTINGS = (
    "share.auto.offset.reset=earliest",
    "ottla.share.ordering=key",
    f"ottla.share.retry.backoff.ms={BACKOFF * 1000}",
    f"errors.deadletterqueue.topic.name={LETTERS}",
)


class Queues(unittest.TestCase):
    def test_each_feature_holds_through_a_leader_change(self):
        cluster = self.enterContext(Cluster([SmallNode] * COUNT))
        cluster.create_topic(LETTERS, 1, {"errors.deadletterqueue.group.enable": "true"})
        cluster.create_topic("jobs", 1, {"ottla.delivery.headers.enable": "true"})
        for name in CLIENTS:
            run(
                OTTLA,
                "config",
                "alter",
                "group",
                name,
                *(f"--set={pair}" for pair in SETTINGS),
                "--bootstrap-server",
                cluster.bootstrap,
            )
        groups = [Group(name, cluster, "jobs") for name in CLIENTS]
        for group in groups:
            self.addCleanup(group.kill)
        producer = kafka.Producer(
            {"bootstrap.servers": cluster.bootstrap, "compression.type": "lz4", "linger.ms": 100, "log_level": 0}
        )

        def wait_until_all_have(values):
            wait_until(
                lambda: all(value in group.arrivals for group in groups for value in values),
                TIMEOUT_SECONDS,
                what="delivery",
            )

        producer.produce("jobs", "1000")
        wait_until_all_have([1000])
        began, tens = int(time.time()), range(0, 200, 10)
        headers = {
            DELAYED: {"ottla-deliver-at": f"{began + DELAY}000"},
            EXPIRING: {"ottla-expires-at": f"{began + BACKOFF}000"},
        }
        for ten, key in itertools.product(tens, KEYS):
            for digit in key:
                producer.produce("jobs", str(ten + digit), str(ten + key[0]), headers=headers.get(digit))
        self.assertEqual(producer.flush(TIMEOUT_SECONDS), 0)
        wait_until_all_have([4])
        cluster.nodes[producer.list_topics("jobs").topics["jobs"].partitions[0].leader - 1].kill()
        wait_until_all_have([ten + key[-1] for ten in tens for key in KEYS])

        for group, ten in itertools.product(groups, tens):
            with self.subTest(group.name, ten=ten):
                self.assertEqual(group.problems, [])
                self.assertNotIn(ten + EXPIRING, group.arrivals)
                first = {digit: min(group.arrivals[ten + digit].values()) for digit in range(10) if digit != EXPIRING}
                self.assertGreaterEqual(first[DELAYED], began + DELAY)
                retried = min(when for count, when in group.arrivals[ten + RELEASED].items() if count > 1)
                self.assertGreaterEqual(retried - first[RELEASED], BACKOFF)
                first[RELEASED] = retried
                for key in KEYS:
                    order = [first[digit] for digit in key if digit != EXPIRING]
                    self.assertEqual(order, sorted(order))
        wait_until(
            lambda: (
                len({line.split(",ottla-")[0] for line in read_topic(cluster, LETTERS, "%h") if "=expired," in line})
                == len(groups) * len(tens)
            ),
            TIMEOUT_SECONDS,
            what="dead letters",
        )
