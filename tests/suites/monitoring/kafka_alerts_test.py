# SPDX-License-Identifier: Apache-2.0
"""Alerts in Kafka's metric names, in a Prometheus server that scrapes real nodes and has the recording rules."""
import contextlib
import http.server
import json
import os
import pathlib
import subprocess
import tempfile
import threading
import urllib.parse
import urllib.request
import unittest

from alert_runbooks_test import Node, create_on, write
from recording import RULES, total
from tests.integration.disk_full_test import small_disk
from tests.support.harness import LocalCluster, cli, free_port, is_ready, wait_until

RULE_FILES = [RULES.with_name("kafka-names.yaml"), pathlib.Path(__file__).with_name("kafka_alerts.yaml")]
NOT_LEADER_OR_FOLLOWER = 6
NOT_ENOUGH_REPLICAS = 19


class Prometheus:
    """`ports` has the metrics ports of each cluster, by the value of its label `env`."""

    def __init__(self, ports):
        self.ports = ports
        self.address = f"127.0.0.1:{free_port()}"
        self.stack = contextlib.ExitStack()

    def __enter__(self):
        directory = pathlib.Path(self.stack.enter_context(tempfile.TemporaryDirectory()))
        targets = [{"targets": [f"127.0.0.1:{port}" for port in ports], "labels": {"env": env}}
                   for env, ports in self.ports.items()]
        # The rules run as often as the test scrapes.
        for file in RULE_FILES:
            rules = file.read_text(encoding="utf-8")
            (directory / file.name).write_text(rules.replace("interval: 30s", "interval: 1s"))
        (directory / "config").write_text(json.dumps({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": [file.name for file in RULE_FILES],
            "scrape_configs": [{"job_name": "kafka", "static_configs": targets}]}))
        server = self.stack.enter_context(subprocess.Popen([
            "prometheus", f"--config.file={directory}/config", f"--storage.tsdb.path={directory}/data",
            f"--web.listen-address={self.address}", "--log.level=error"]))
        self.stack.callback(server.kill)
        return self

    def __exit__(self, *_):
        self.stack.close()

    def get(self, path, **parameters):
        url = f"http://{self.address}/api/v1/{path}?{urllib.parse.urlencode(parameters)}"
        with urllib.request.urlopen(url, timeout=30) as page:
            return json.load(page)["data"]

    def value(self, expression):
        """None while there is none."""
        with contextlib.suppress(OSError, IndexError):
            return float(self.get("query", query=expression)["result"][0]["value"][1])
        return None

    def firing(self):
        return {alert["labels"]["alertname"] for alert in self.get("alerts")["alerts"]}

    def failed_rules(self):
        return [rule for group in self.get("rules")["groups"] for rule in group["rules"] if rule["health"] != "ok"]


@contextlib.contextmanager
def jmx_exporter(is_active):
    """Yields the port of what stands in for the exporter of a healthy Kafka node."""
    page = "".join(f"kafka_{name} {value}\n" for name, value in {
        "controller_kafkacontroller_activecontrollercount": int(is_active),
        "controller_kafkacontroller_offlinepartitionscount": 0, "controller_kafkacontroller_activebrokercount": 3,
        "server_replicamanager_leadercount": 1, "server_replicamanager_underreplicatedpartitions": 0,
        "server_kafkaserver_brokerstate": 3}.items()).encode()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):  # noqa: N802
            self.send_response(200)
            self.send_header("Content-Type", "text/plain; version=0.0.4")
            self.end_headers()
            self.wfile.write(page)

        def log_message(self, *_):
            pass

    with http.server.HTTPServer(("127.0.0.1", free_port()), Handler) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            yield server.server_port
        finally:
            server.shutdown()


class KafkaAlerts(unittest.TestCase):
    def watch(self, **ports):
        prometheus = self.enterContext(Prometheus(ports))
        brokers = sum(map(len, ports.values()))
        # Some samples of each, so that a later change is an increase.
        wait_until(lambda: prometheus.value("count(count_over_time(kafka_server_kafkaserver_brokerstate[1m]) > 2)")
                   == brokers)
        return prometheus

    def expect(self, prometheus, *alerts):
        """These come to fire, and no other."""
        with contextlib.suppress(AssertionError):
            wait_until(lambda: prometheus.firing() == set(alerts))
        self.assertEqual(prometheus.firing(), set(alerts))
        self.assertEqual(prometheus.failed_rules(), [])

    def healthy_cluster(self):
        cluster = self.enterContext(LocalCluster())
        wait_until(lambda: all(map(is_ready, cluster.nodes)))
        for topic, brokers, min_in_sync in (("everywhere", [1, 2, 3], 3), ("moves", [3, 1, 2], 2), ("single", [3], 1)):
            create_on(cluster.nodes[0], topic, brokers, min_in_sync)
        wait_until(lambda: sum(total(node, "ottla_leaders") for node in cluster.nodes) == 3)
        return cluster

    def test_a_broker_and_then_the_quorum_is_lost(self):
        first, second, third = nodes = self.healthy_cluster().nodes
        prometheus = self.watch(ottla=[node.admin for node in nodes])
        self.assertEqual(write(second, "everywhere"), NOT_LEADER_OR_FOLLOWER)
        self.assertEqual(write(first, "everywhere"), 0)
        wait_until(lambda: prometheus.value("sum(ottla_topic_rejected_produces_total)") == 1
                   and prometheus.value('kafka_server_brokertopicmetrics_messagesin_total{topic="everywhere"} > 0'))
        self.expect(prometheus)

        third.kill()
        wait_until(lambda: total(first, "ottla_under_min_isr") == 1)
        self.assertEqual(write(first, "everywhere"), NOT_ENOUGH_REPLICAS)
        of_leaders = ["BrokerMissing", "UnderReplicated", "UnderMinIsr", "TopicUnderMinIsr", "IsrShrinks",
                      "IsrShrinksPerSec", "ProducesFail"]
        self.expect(prometheus, *of_leaders, "PartitionsOffline", "BrokerFenced", "TooFewActiveBrokers",
                    "LeadersNotPreferred")
        for name, value in (("controller_kafkacontroller_offlinepartitionscount", 1),
                            ("cluster_partition_underminisr", 1), ("cluster_partition_underreplicated", 2)):
            wait_until(lambda name=name, value=value: prometheus.value(f"sum(kafka_{name})") == value)

        second.kill()
        self.expect(prometheus, *of_leaders, "NoSingleController")

    def test_a_healthy_mixed_cluster_is_quiet_whoever_the_controller_is(self):
        standby, other, active = sorted(self.healthy_cluster().nodes,
                                        key=lambda node: total(node, "ottla_active_controller"))
        prometheus = self.watch(kafka_leads=[self.enterContext(jmx_exporter(True)), standby.admin, other.admin],
                                ottla_leads=[self.enterContext(jmx_exporter(False)), standby.admin, active.admin])
        self.expect(prometheus)
        self.assertEqual(prometheus.value("sum(kafka_controller_kafkacontroller_activecontrollercount)"), 2)

    def test_a_full_disk_and_a_lost_one_are_offline(self):
        disk = self.enterContext(small_disk())
        node = Node()
        second = os.path.join(disk, "data")
        node.overrides.append(f"log.dirs={node.data},{second}")
        self.enterContext(node)
        cli(node, "topic", "create", "t", "--partitions", "2")
        wait_until(lambda: any(name.startswith("t-") for name in os.listdir(second)))
        prometheus = self.watch(single=[node.admin])
        alone = ["BrokerMissing", "TooFewActiveBrokers"]
        self.expect(prometheus, *alone)

        filler = pathlib.Path(disk, "filler")
        space = os.statvfs(disk)
        filler.write_bytes(bytes(space.f_bavail * space.f_frsize - 4_000_000))
        self.expect(prometheus, *alone, "LogDirectoryOffline")
        filler.unlink()
        self.expect(prometheus, *alone)

        os.rename(second, second + ".unmounted")
        wait_until(lambda: [write(node, "t", partition=index) for index in (0, 1)]
                   and total(node, "ottla_log_directory_offline") == 1)
        self.expect(prometheus, *alone, "LogDirectoryOffline", "PartitionsOffline")
