# SPDX-License-Identifier: Apache-2.0
"""A broker's own requests do not count as traffic of clients, and a client gains nothing from their client id."""

import contextlib
import time
import unittest
import urllib.request

from tests.integration.messages import Connection
from tests.integration.wire import batch
from tests.support.harness import LocalCluster, ask, cli, free_port, wait_until

INTERNAL = "ottla-internal"


def metrics(node):
    with urllib.request.urlopen(f"http://127.0.0.1:{node.admin}/metrics", timeout=60) as page:
        rows = [line.rsplit(" ", 1) for line in page.read().decode().splitlines() if line[0] != "#"]
    return {series: float(value) for series, value in rows}


def total(cluster, name):
    return sum(value for node in cluster.nodes for series, value in metrics(node).items() if series.startswith(name))


def client_ids(cluster):
    return {row["client_id"] for row in ask(cluster, "client", "list")}


def hour_old_batch():
    return batch([bytes(1000)], timestamp=int((time.time() - 3600) * 1000))


class InternalRequests(unittest.TestCase):
    def connect(self, port, client_id="wire", software="wire"):
        connection = self.enterContext(contextlib.closing(Connection(port)))
        connection.client_id = client_id
        connection.succeed("ApiVersions", 3, {"client_software_name": software, "client_software_version": "1"})
        return connection

    def create_topic(self, node, name):
        """Its only replica is on `node`, and has one record."""
        connection = self.connect(node.port)
        assignments = [{"partition_index": 0, "broker_ids": [node.number]}]
        topic = {"name": name, "num_partitions": -1, "replication_factor": -1, "assignments": assignments}
        connection.succeed("CreateTopics", 7, {"topics": [topic], "timeout_ms": 60_000})
        wait_until(lambda: connection.produce(name, hour_old_batch())[0] == 0)

    def start_single_node(self):
        """Returns the cluster, and the port of a listener that other brokers do not use."""
        cluster, port = LocalCluster(1), free_port()
        (node,) = cluster.nodes
        node.overrides += [
            f"listeners=PLAINTEXT://{node.address},CONTROLLER://127.0.0.1:{node.port + 1},APPS://127.0.0.1:{port}",
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,APPS:PLAINTEXT",
            "default.replication.factor=1",
            "min.insync.replicas=1",
        ]
        self.enterContext(cluster)
        self.create_topic(node, "t")
        return cluster, port

    def test_the_timestamp_reads_for_the_lag_of_a_group_are_no_consumer(self):
        cluster = self.enterContext(LocalCluster())
        for node in cluster.nodes:
            topic = f"t{node.number}"
            self.create_topic(node, topic)
            wait_until(lambda topic=topic: self.commit_start(cluster, topic))

        def has_dated_all_records():
            found = [pair for node in cluster.nodes for pair in metrics(node).items()]
            return sum(age >= 3600 for series, age in found if series.startswith("ottla_group_lag_seconds{")) == 3

        wait_until(has_dated_all_records)
        self.assertEqual([total(cluster, f"ottla_{name}_total") for name in ("bytes_out", "fetches")], [0, 0])
        self.assertEqual(client_ids(cluster) & {"wire", "ottla", INTERNAL}, {"wire"})

    def commit_start(self, cluster, topic):
        words = ["group", "reset-offsets", "g", "--topic", topic, "--to-earliest", "--execute"]
        return cli(cluster, *words, check=False).returncode == 0

    def test_only_what_may_be_a_broker_is_left_out(self):
        cluster, apps_port = self.start_single_node()
        brokers_port = cluster.nodes[0].port
        for port, client_id, software, counted in (
            (brokers_port, INTERNAL, "ottla", 0),
            (brokers_port, "ottla", "ottla", 1),
            (brokers_port, INTERNAL, "other", 1),
            (apps_port, INTERNAL, "ottla", 1),
        ):
            with self.subTest(is_for_brokers=port == brokers_port, client_id=client_id, software=software):
                names = ("ottla_produces_total", "ottla_fetches_total")
                before = [total(cluster, name) for name in names]
                connection = self.connect(port, client_id, software)
                self.assertEqual(connection.produce("t", hour_old_batch())[0], 0)
                self.assertEqual(connection.fetch("t", 0, 0)[0], 0)
                self.assertEqual([total(cluster, name) for name in names], [count + counted for count in before])

    def test_no_client_id_escapes_a_quota(self):
        cluster, _ = self.start_single_node()
        cli(cluster, "quota", "set", "consumer_byte_rate=10", "--default-client-id")
        request = {"topics": [{"topic": "t", "partitions": [{"partition": 0, "partition_max_bytes": 9999}]}]}
        for client_id in ("ottla", INTERNAL):
            connection = self.connect(cluster.nodes[0].port, client_id, "ottla")
            wait_until(lambda connection=connection: connection.call("Fetch", 12, request)["throttle_time_ms"] > 0)


if __name__ == "__main__":
    unittest.main()
