# SPDX-License-Identifier: Apache-2.0
"""The recording rules with Kafka's metric names, over the scrapes of real nodes."""
import contextlib
import re
import unittest

from alert_runbooks_test import Node, create_on, write
from recording import RULES, Recording, total
from tests.integration.coordinator_metrics_test import ONE_PARTITION, begin_transaction, end_transaction
from tests.integration.messages import Connection
from tests.integration.wire import batch
from tests.support.harness import LocalCluster, cli, wait_until

NAMES = RULES.with_name("kafka-names.yaml")
RECORDED = set(re.findall("record: (.*)", NAMES.read_text(encoding="utf-8")))
# A single node gets no requests on a controller listener.
OF_A_QUORUM = {name for name in RECORDED if "raftchannel" in name}


def exceed_quotas(node):
    """Each request has its own connection, which the earlier throttling does not pause."""
    wanted = [{"topic": "t", "partitions": [{"partition": 0, "partition_max_bytes": 9999}]}]
    for request in (lambda client: client.produce("t", batch([bytes(1000)])),
                    lambda client: client.call("Fetch", 12, {"topics": wanted}),
                    lambda client: client.call("Metadata", 12, {"topics": None})):
        with contextlib.closing(Connection(node.port)) as client:
            client.client_id = "limited"
            request(client)


class RecordingRules(unittest.TestCase):
    def test_the_chart_has_the_same_rules(self):
        chart = RULES.parents[2] / "packaging/helm/ottla/files" / NAMES.name
        self.assertEqual(chart.read_bytes(), NAMES.read_bytes())

    def test_every_rule_records_something(self):
        with Node("ottla.metrics.partition.topics=*", *ONE_PARTITION) as node:
            client = self.enterContext(contextlib.closing(Connection(node.port)))
            client.create_topic("t", 1)
            self.assertNotEqual(write(node, "t", partition=9), 0)
            cli(node, "quota", "set", "producer_byte_rate=1", "consumer_byte_rate=1", "request_percentage=0.00001",
                "--client-id", "limited")

            def work():
                end_transaction(client, begin_transaction(client, "id"), commit=True)
                exceed_quotas(node)

            recording = Recording(node, rule_files=[NAMES])
            recording.repeat(work, minutes=4)
            recording.expect_series(*RECORDED - OF_A_QUORUM)
            for stage in ("total", "requestqueue", "local", "remote", "responsequeue", "responsesend"):
                for request in ("Produce", "Fetch", "FetchConsumer"):
                    recording.expect_value(
                        f'count(kafka_network_requestmetrics_{stage}timems{{request="{request}",quantile="0.99"}})', 1)
            recording.verify()

    def test_a_node_has_the_series_of_its_roles(self):
        cluster = LocalCluster(1)
        controller = cluster.nodes[0]
        controller.overrides += ["process.roles=controller", f"listeners=CONTROLLER://127.0.0.1:{controller.port + 1}"]
        broker = self.enterContext(cluster).join()
        cluster.join()
        create_on(broker, "t", [2, 3], 1)
        wait_until(lambda: write(broker, "t") == 0
                   and total(broker, 'ottla_response_duration_seconds_count{request="FetchFollower"}') > 0)
        recording = Recording(*cluster.nodes, rule_files=[NAMES])
        recording.record(2)
        recording.expect_series(*OF_A_QUORUM)
        for name, instances in (("controller_kafkacontroller_activecontrollercount", "0"),
                                ("controller_kafkacontroller_offlinepartitionscount", "0"),
                                ("server_replicamanager_leadercount", "12"), ("server_kafkaserver_brokerstate", "12"),
                                ("cluster_partition_underminisr", "12"),
                                ('server_raftmetrics_current_state{current_state="observer"}', "12"),
                                ('network_requestmetrics_requests_total{request="FetchFollower"}', "1")):
            recording.expect_value(f"count(kafka_{name})", len(instances))
            recording.expect_value(f'count(kafka_{name} and on (instance) '
                                   f'ottla_quorum_epoch{{instance=~"[{instances}]"}})', len(instances))
        recording.verify()

    def test_partitions_beyond_the_named_ones_are_still_counted(self):
        with Node() as node:
            cli(node, "topic", "create", "t", "--partitions", "1010")
            wait_until(lambda: total(node, "ottla_at_min_isr_partitions") == 1010)
            recording = Recording(node, rule_files=[NAMES])
            recording.record(2)
            recording.expect_value('count(kafka_cluster_partition_atminisr{topic="t"})', 1000)
            recording.expect_value("sum(kafka_cluster_partition_atminisr)", 1010)
            recording.verify()
