# SPDX-License-Identifier: Apache-2.0
"""The balancer under default producers and consumers."""

import itertools
import pathlib
import threading
import time
import unittest

from tests.integration.decommission_test import configure, metric
from tests.integration.dynamic_quorum_test import AUTO_JOIN, FoundedAlone, voters
from tests.suites.cluster.librdkafka import kafka
from tests.support.harness import LocalCluster, Node, ask, cli, free_port, run, wait_until

PARTITIONS, TIMEOUT_SECONDS = 24, 180
KIB_LINE = b"x" * 1023 + b"\n"


def wait_for_goals(cluster):
    def are_reached():
        time.sleep(0.5)
        return all(row["state"] == "reached" for row in ask(cluster, "cluster", "balancer"))

    wait_until(are_reached, TIMEOUT_SECONDS)


def replica_counts(cluster):
    return {row["broker"]: row["replicas"] for row in ask(cluster, "broker", "list")}


def moves(cluster):
    return sum(metric(node, "ottla_balancer_started_moves_total") for node in cluster.nodes[:3])


def wait_for_log(cluster, text):
    wait_until(lambda: any(text in line for node in cluster.nodes for line in node.lines), TIMEOUT_SECONDS)


class Load(threading.Thread):
    """200 numbered records a second, and a consumer group that reads them."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        settings = {"bootstrap.servers": cluster.address, "log_level": 0}
        self.producer = kafka.Producer(settings)
        self.consumer = kafka.Consumer(settings | {"group.id": "readers", "auto.offset.reset": "earliest"})
        self.sent, self.received, self.errors, self.latencies = set(), set(), [], []
        self.produces, self.stopping = True, threading.Event()
        self.start()

    def delivered(self, error, message):
        if error:
            self.errors.append(error)
        self.latencies.append(message.latency())

    def run(self):
        self.consumer.subscribe(["live"])
        for number in itertools.takewhile(lambda _: not self.stopping.wait(0.005), itertools.count()):
            if self.produces:
                self.sent.add(number)
                self.producer.produce("live", str(number), str(number), on_delivery=self.delivered)
            self.producer.poll(0)
            for message in self.consumer.consume(1000, 0):
                if message.error():
                    self.errors.append(message.error())
                else:
                    self.received.add(int(message.value()))
        self.consumer.close()

    def take_p99_ms(self):
        taken, self.latencies = sorted(self.latencies), []
        return round(taken[len(taken) * 99 // 100] * 1000, 1)


class Balancer(unittest.TestCase):
    def setUp(self):
        run("ip", "link", "set", "lo", "up")  # The suite has a network of its own.

    def test_three_brokers_grow_to_six_lose_one_and_shrink_to_four(self):
        cluster = self.enterContext(LocalCluster())
        configure(
            cluster, "interval.ms=200", "repair.delay.ms=5000", "disk.max.percent=100", "bytes.per.second=4000000"
        )
        for topic in ("live", "old"):
            cli(cluster, "topic", "create", topic, "--partitions", str(PARTITIONS))
        for index in range(PARTITIONS):
            cli(cluster, "produce", "old", "--partition", str(index), stdin=KIB_LINE * 4096)
        load = Load(cluster)
        self.addCleanup(load.stopping.set)
        for _ in range(3):
            cluster.join()
        wait_until(lambda: len(load.received) > 500)
        total = sum(replica_counts(cluster).values())

        for excluded in ("live,__*", ""):
            configure(cluster, "mode=full", f"excluded.topics={excluded}")
            wait_for_goals(cluster)
        self.assertEqual(set(replica_counts(cluster).values()), {total // 6})
        self.assertLessEqual(moves(cluster), 1.2 * total / 2)

        cluster.nodes[5].kill()
        wait_until(lambda: replica_counts(cluster)[6] == 0, TIMEOUT_SECONDS)
        wait_for_goals(cluster)
        self.assertIn(
            b"needs 3 brokers", cli(cluster, "broker", "decommission", "3", "4", "5", "--execute", check=False).stderr
        )
        cli(cluster, "broker", "decommission", "5", "6", "--execute")
        cluster.nodes[4].stop()
        wait_for_log(cluster, "broker 5 is decommissioned")
        wait_until(lambda: list(replica_counts(cluster)) == [1, 2, 3, 4])
        wait_for_goals(cluster)
        self.assertEqual(set(replica_counts(cluster).values()), {total // 4, (total + 3) // 4})

        load.produces = False
        wait_until(lambda: load.errors or load.received == load.sent)
        self.assertEqual(load.errors, [])
        self.assertEqual(set(map(int, cli(cluster, "consume", "live", "--to-end").stdout.split())), load.sent)
        self.assertEqual(cli(cluster, "consume", "old", "--to-end").stdout.count(KIB_LINE), PARTITIONS * 4096)
        cli(cluster, "cluster", "health")

    def test_a_full_disk_is_relieved_and_its_node_leaves_a_dynamic_quorum(self):
        cluster = self.enterContext(FoundedAlone(AUTO_JOIN))
        port = free_port(following=1)
        small = Node(
            4,
            port,
            *cluster.quorum_settings(4, [cluster.nodes[0].port]),
            "ottla.shards=1",
            f"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{port + 1}",
        )
        cluster.nodes.append(small)
        pathlib.Path(small.data).mkdir()
        run("mount", "-t", "tmpfs", "-o", "size=400m", "none", small.data)
        self.addCleanup(run, "umount", "--lazy", small.data)
        small.start()
        wait_until(lambda: voters(cluster) == [1, 2, 3, 4])
        cli(cluster, "topic", "create", "t", "--partitions", "4")
        for index in range(4):
            cli(cluster, "produce", "t", "--partition", str(index), stdin=KIB_LINE * 30_000)
        small.restart("stop")

        def used_percent():
            return int(run("df", "--output=pcent", small.data).stdout.split()[1].rstrip(b"%"))

        run("fallocate", "-l", f"{(84 - used_percent()) * 4}M", f"{small.data}/ballast")
        configure(cluster, "interval.ms=500", "mode=full")
        wait_for_log(cluster, "(goal disks)")
        wait_until(lambda: used_percent() <= 80)
        wait_until(lambda: "not 10 points below" in str(ask(cluster, "cluster", "balancer")))
        cli(cluster, "broker", "decommission", "4", "--execute")
        small.stop()
        wait_for_log(cluster, "broker 4 is decommissioned")
        self.assertEqual(voters(cluster), [1, 2, 3])
