# SPDX-License-Identifier: Apache-2.0
"""Ottla and Apache Kafka in one cluster: whoever leads the quorum, all of them know the same topics, and a cluster of
Kafka's is replaced node by node under load."""
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import time
import unittest

from tests.integration import load
from tests.integration.wire import Wire
from tests.suites.cluster import chaos, hung_disk_test, network_test
from tests.suites.cluster.nodes import CONTROLLER_PORT, COUNT, KAFKA, Cluster, Node, address
from tests.suites.cluster.writer import Writer
from tests.support.harness import OTTLA, STOP_LIMIT_SECONDS, run, wait_until
from tests.support.kafka import suite

ELECTION_LIMIT_SECONDS = 30
SNAPSHOT_AFTER_BYTES = 3000
TOPICS = 20


def create(cluster, topic, replicas=2):
    """Also while a leader is looked for, or brokers are missing."""
    until = time.monotonic() + ELECTION_LIMIT_SECONDS
    while not cluster.ask(lambda wire: wire.partitions(topic)):
        if time.monotonic() > until:
            raise AssertionError(f"{topic} is not created")
        with contextlib.suppress(AssertionError):
            cluster.ask(lambda wire: wire.create_topic(topic, COUNT, replicas=replicas))


def few_records(settings):
    """Snapshots of the metadata log soon, and nothing of it behind them."""
    return settings | {"metadata.log.max.record.bytes.between.snapshots": SNAPSHOT_AFTER_BYTES,
                       "metadata.max.retention.bytes": 1}


def directory_id(node):
    meta = pathlib.Path(node.data, "meta.properties").read_text(encoding="utf-8")
    return re.search(r"^directory\.id=(.*)$", meta, re.M)[1]


class OttlaNode(Node):
    lost_directory = ""

    def settings(self):
        return few_records(super().settings()) | {"ottla.lost.directories": self.lost_directory}


class KafkaNode(Node):
    READY = re.compile("Transition from STARTING to STARTED")
    START_LIMIT = 240
    VERSION = ""  # that of tests/support/kafka/pom.xml

    def settings(self):
        own = few_records(super().settings()) | chaos.FEW_PARTITIONS | {
            "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
            "advertised.listeners": f"PLAINTEXT://{self.address}",
        }
        self.cluster_id = own.pop("cluster.id")
        return own

    def command(self):
        properties = os.path.join(self.directory, "server.properties")
        pathlib.Path(properties).write_text(
            "".join(f"{name}={value}\n" for name, value in self.settings().items()), encoding="utf-8")
        if not os.path.exists(os.path.join(self.data, "meta.properties")):
            formatting = ("kafka.tools.StorageTool", "format", "-t", self.cluster_id, "-c", properties)
            if self.VERSION:
                run("env", f"KAFKA_VERSION={self.VERSION}", KAFKA, "run", *formatting)
            else:
                suite.tool(*formatting)
        return ["ip", "netns", "exec", self.space, "env", "JAVA_TOOL_OPTIONS=-Dbroker.level=INFO",
                f"KAFKA_VERSION={self.VERSION}", "TOOL_HEAP=-Xmx512m", KAFKA, "run", "kafka.Kafka", properties]

    def stop(self):
        """As a Java program ends: with another code than ours."""
        self.process.send_signal(signal.SIGTERM)
        self.process.wait(STOP_LIMIT_SECONDS)
        self._forget()


class ReplacedNode(KafkaNode):
    """Apache Kafka, until Ottla takes its place."""

    READY = re.compile(f"{KafkaNode.READY.pattern}|{Node.READY.pattern}")
    successor = None

    def settings(self):
        return Node.settings(self) | self.successor if self.successor is not None else super().settings()

    def command(self):
        return Node.command(self) if self.successor is not None else super().command()

    def give_way(self, new_disk):
        self.stop()
        self.successor = {}
        if new_disk:
            self.successor = {"ottla.lost.directories": directory_id(self)}
            shutil.rmtree(self.data)
        self.start()


class Swap(unittest.TestCase):
    """Under the clients of a chaos run, with default settings. Any exception or failed delivery of the idempotent
    producers or of the consumer group is an anomaly; the transactional producers may have to abort."""

    def replace(self, new_disk):
        def story(one):
            for node in one.cluster.nodes:
                node.give_way(new_disk)
                one.wait_in_sync()

        with Cluster((ReplacedNode,) * COUNT) as cluster:
            self.assertEqual(chaos.under_workload(cluster, story, load.SEED, settings="default"), [])

    def test_over_the_wire(self):
        self.replace(new_disk=True)

    def test_on_the_same_disks(self):
        self.replace(new_disk=False)


def under_node_1(kind):
    """Node 1 is the only controller."""
    class Member(kind):
        def settings(self):
            own = super().settings() | {"controller.quorum.voters": f"1@{address(1)}:{CONTROLLER_PORT}"}
            broker = {"process.roles": "broker", "listeners": f"PLAINTEXT://{self.address}"}
            return own if self.number == 1 else own | broker
    return Member


class Brokers(unittest.TestCase):
    @hung_disk_test.needs_loop_devices
    def test_a_kafka_controller_fences_a_broker_whose_disk_hangs(self):
        kinds = [under_node_1(KafkaNode), *[under_node_1(hung_disk_test.Node)] * 2]
        hung_disk_test.goes_on_without(self, lambda cluster: cluster.nodes[-1], kinds)

    def leads_dies_and_returns(self, cluster, guest):
        create(cluster, "shared", replicas=COUNT)
        cluster.wait_in_sync("shared")
        writers = [Writer(cluster, "shared", partition, pace=0.1) for partition in range(COUNT)]
        for writer in writers:
            writer.start()

        def write_while(leads):
            wait_until(lambda: (guest in [cluster.leader_of("shared", index) for index in range(COUNT)]) == leads,
                       what=f"node {guest.number} leads: {leads}")
            goals = {writer: len(writer.offsets) + 10 for writer in writers}
            wait_until(lambda: all(len(writer.offsets) > goal for writer, goal in goals.items()),
                       what="records are taken")

        write_while(leads=True)
        for end in (guest.kill, guest.stop):
            end()
            write_while(leads=False)
            guest.start()
            cluster.wait_in_sync("shared")
            cluster.ask(Wire.elect_preferred_leaders)
            write_while(leads=True)
        for writer in writers:
            writer.finish()
            writer.check()

    def test_kafka_under_a_controller_of_ottla(self):
        with Cluster([under_node_1(kind) for kind in (Node, Node, KafkaNode)]) as cluster:
            self.leads_dies_and_returns(cluster, cluster.nodes[2])

    def test_ottla_under_a_controller_of_kafka(self):
        with Cluster([under_node_1(kind) for kind in (KafkaNode, Node, Node)]) as cluster:
            self.leads_dies_and_returns(cluster, cluster.nodes[2])


class KafkaBroker(unittest.TestCase):
    """Apache Kafka as the fourth node, a broker under three controllers of Ottla's."""

    def test_it_is_not_fenced_in_elections_and_its_followers_keep_their_connections(self):
        class Broker(KafkaNode):
            def settings(self):
                return super().settings() | {"process.roles": "broker", "listeners": f"PLAINTEXT://{self.address}"}

        class Controller(Node):
            """With two shards and four brokers, one topic would not make every shard follow every leader."""

            def settings(self):
                return super().settings() | {"ottla.shards": 1}

        with Cluster((Controller, Controller, Controller, Broker)) as cluster:
            *controllers, _ = cluster.nodes
            self.assertEqual(network_test.connections_for_ten_topics(cluster, controllers), 0)
            for election in range(12):
                active = cluster.active_controller()
                stop, resume = (active.pause, active.resume) if election % 2 else (active.kill, active.start)
                stop()
                time.sleep(3)  # More than the interval of Kafka's heartbeats.
                resume()
                cluster.wait_in_sync("first")
            self.assertEqual([line for line in network_test.fences(cluster) if "broker 4 " in line], [])


class Quorum(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster((OttlaNode, OttlaNode, KafkaNode))
        cls.cluster.__enter__()
        cls.addClassCleanup(cls.cluster.__exit__, None)
        cls.kafka = cls.cluster.nodes[-1]

    def described(self):
        """What the leader of the quorum says, by node."""
        for node in self.cluster.nodes:
            done = run(OTTLA, "quorum", "describe", "--output", "json", "--timeout-ms", "2000", "--bootstrap-server",
                       node.address, check=False)
            if done.returncode == 0:
                return {row["node"]: row for row in json.loads(done.stdout)}
        return {}

    def leader(self, other_than=None):
        until = time.monotonic() + ELECTION_LIMIT_SECONDS
        while time.monotonic() < until:
            for number, row in self.described().items():
                if row["role"] == "leader" and self.cluster.nodes[number - 1] is not other_than:
                    return self.cluster.nodes[number - 1]
            time.sleep(0.1)
        raise AssertionError("nobody leads the quorum")

    def wait_same(self):
        """Until no voter lacks anything that the leader has."""
        until = time.monotonic() + ELECTION_LIMIT_SECONDS
        rows = {}
        while time.monotonic() < until:
            rows = self.described()
            if rows and all(row["lag"] == 0 for row in rows.values()):
                return
            time.sleep(0.1)
        raise AssertionError(f"the voters do not agree: {rows}")

    def lead(self, wanted):
        """Others are killed until `wanted` leads."""
        leader = self.leader()
        while leader is not wanted:
            leader.kill()
            successor = self.leader(other_than=leader)
            leader.start()
            leader = successor

    def give_new_disk(self, node, leader):
        """It has everything from a snapshot of `leader`, whose log begins later."""
        self.lead(leader)
        node.stop()
        # A controller of Kafka's may still give it replicas for a moment.
        node.lost_directory = directory_id(node)
        shutil.rmtree(node.data)
        topics = [f"of-{leader.number}-{number}" for number in range(TOPICS)]
        for topic in topics:
            create(self.cluster, topic)
        node.start()
        self.wait_same()
        folder = pathlib.Path(node.data, "__cluster_metadata-0")
        self.assertTrue(min(folder.glob("*.checkpoint")).name > "0" * 20, "no snapshot")
        self.assertGreater(min(int(log.stem) for log in folder.glob("*.log")), 0, "its log begins at the beginning")
        # No disk that is replaced later held any of them.
        for topic in topics:
            self.cluster.ask(lambda wire, topic=topic: wire.delete_topic(topic))

    def test_1_a_new_disk_is_filled_from_a_snapshot(self):
        ottla, other, kafka = self.cluster.nodes
        self.give_new_disk(kafka, ottla)
        self.give_new_disk(other, kafka)

    def test_2_each_of_them_leads(self):
        for node in self.cluster.nodes:
            self.lead(node)
            create(self.cluster, f"led-by-{node.number}")
            self.wait_same()
        for witness in self.cluster.nodes:
            for node in self.cluster.nodes:
                found = self.cluster.ask(lambda wire, number=node.number: wire.partitions(f"led-by-{number}"), [witness])
                self.assertTrue(found, f"node {witness.number} does not know what was created under {node.number}")


if __name__ == "__main__":
    unittest.main()
