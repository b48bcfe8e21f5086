# SPDX-License-Identifier: Apache-2.0
"""Leaders that know less than the controller: one whose AlterPartition request arrives late, under a controller of
Ottla or of Apache Kafka, and one that was paused and replaced."""

import contextlib
import socket
import struct
import threading
import unittest

from tests.integration.wire import batch, text
from tests.suites.cluster.mixed_test import KafkaNode, under_node_1
from tests.suites.cluster.nodes import CONTROLLER_PORT, Cluster, Node, address
from tests.support.harness import wait_until

ALTER_PARTITION = 56
PROXY_PORT = 19093
PROXY = f"{address(100)}:{PROXY_PORT}"
LIMIT_SECONDS = 60


def read_frame(stream):
    """With its length; empty at the end of the stream."""
    head = stream.recv(4, socket.MSG_WAITALL)
    if len(head) < 4:
        return b""
    return head + stream.recv(struct.unpack(">i", head)[0], socket.MSG_WAITALL)


class ControllerProxy:
    """Once armed, it keeps the next AlterPartition request and closes its sender's connection. Retries wait until
    `retries_pass` is set. Everything else passes."""

    def __init__(self):
        self.armed = False
        self.kept = None
        self.retries_pass = threading.Event()
        self.listener = socket.create_server(("", PROXY_PORT))
        threading.Thread(target=self.accept, daemon=True).start()

    def close(self):
        self.retries_pass.set()
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    @staticmethod
    def connect():
        return socket.create_connection((address(1), CONTROLLER_PORT))

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, _ = self.listener.accept()
                threading.Thread(target=self.serve, args=(client,), daemon=True).start()

    def serve(self, client):
        with client, contextlib.suppress(OSError), self.connect() as controller:
            threading.Thread(target=self.respond, args=(controller, client), daemon=True).start()
            while frame := read_frame(client):
                if self.armed and struct.unpack_from(">h", frame, 4)[0] == ALTER_PARTITION:
                    if self.kept is None:
                        self.kept = frame
                        break
                    self.retries_pass.wait()
                controller.sendall(frame)
            controller.shutdown(socket.SHUT_RDWR)
            client.shutdown(socket.SHUT_RDWR)

    @staticmethod
    def respond(controller, client):
        with contextlib.suppress(OSError):
            while frame := read_frame(controller):
                client.sendall(frame)
            client.shutdown(socket.SHUT_RDWR)

    def deliver_kept(self):
        """Returns when the controller has decided."""
        with self.connect() as controller:
            controller.sendall(self.kept)
            assert read_frame(controller), "the controller closed the connection"


def behind_proxy(kind):
    class Member(under_node_1(kind)):
        def settings(self):
            advertised = f"PLAINTEXT://{self.address}"
            if self.number == 1:
                advertised += f",CONTROLLER://{PROXY}"
            return super().settings() | {
                "controller.quorum.voters": f"1@{PROXY}",
                "advertised.listeners": advertised,
                "broker.session.timeout.ms": 4000,
                "broker.heartbeat.interval.ms": 500,
            }

    return Member


def create_on(wire, topic, replicas):
    """CreateTopics v2: one partition with these replicas, and min.insync.replicas=1."""
    body = struct.pack(">i", 1) + text(topic) + struct.pack(">ihii", -1, -1, 1, 0)
    body += struct.pack(f">i{len(replicas)}i", len(replicas), *replicas)
    body += struct.pack(">i", 1) + text("min.insync.replicas") + text("1")
    wire.send(19, 2, body + struct.pack(">ib", 30000, 0))
    error = struct.unpack_from(">h", wire.receive()[1], 4 + 4 + 2 + len(topic))[0]
    assert error == 0, f"CreateTopics of {topic} failed with {error}"


def live_brokers(wire):
    wire.send(3, 1, struct.pack(">i", 0))
    return struct.unpack_from(">i", wire.receive()[1])[0]


class LateAlterPartition(unittest.TestCase):
    """Node 2 leads, node 3 is the follower that is proposed, fenced and unfenced."""

    def adds_no_follower(self, controller_kind):
        proxy = ControllerProxy()
        self.addCleanup(proxy.close)
        kinds = [behind_proxy(kind) for kind in (controller_kind, Node, Node)]
        with Cluster(kinds) as cluster:
            _, leader, follower = cluster.nodes
            wire = leader.wire(LIMIT_SECONDS)
            self.addCleanup(wire.close)
            for topic, replicas in (("alone", [2, 3]), ("with-another", [2, 3, 1])):
                with self.subTest(topic):
                    wait_until(lambda: live_brokers(wire) == 3, what="three brokers")
                    create_on(wire, topic, replicas)
                    cluster.wait_in_sync(topic)
                    self.send_late(proxy, wire, topic, leader, follower)
                    wire.delete_topic(topic)

    def send_late(self, proxy, wire, topic, leader, follower):
        def isr():
            return wire.partitions(topic)[0][2]

        def fence():
            follower.pause()
            wait_until(lambda: live_brokers(wire) == 2 and 3 not in isr(), what="the follower is fenced")

        fence()
        proxy.retries_pass.clear()
        proxy.kept, proxy.armed = None, True
        follower.resume()
        wait_until(lambda: proxy.kept, what="the leader proposes the follower")
        fence()
        proxy.retries_pass.set()
        self.assertEqual(wire.produce(topic, batch([b"a dead follower stalls nothing"]))[0], 0)
        leader.stop_talking_to(follower)
        for _ in range(100):
            self.assertEqual(wire.produce(topic, batch([b"acknowledged"]))[0], 0)
        follower.resume()
        wait_until(lambda: live_brokers(wire) == 3, what="the follower is unfenced")
        proxy.deliver_kept()
        # The leader has seen the controller's decision once it has seen a later one.
        create_on(wire, f"after-{topic}", [2])
        wait_until(lambda: wire.partitions(f"after-{topic}"), what="the leader has the metadata")
        self.assertNotIn(3, isr(), "it lacks 100 acknowledged records")
        leader.talk_to(follower)
        wait_until(lambda: 3 in isr(), what="the follower has caught up")

    def test_under_a_controller_of_ottla(self):
        self.adds_no_follower(Node)

    def test_under_a_controller_of_kafka(self):
        self.adds_no_follower(KafkaNode)


class PausedLeader(unittest.TestCase):
    QUEUED = 600

    def test_acknowledges_no_queued_record_that_is_then_truncated(self):
        with Cluster() as cluster:
            cluster.create_topic("t", 3)
            for node in cluster.nodes:  # The active controller is one of them.
                partition = next(
                    (index for index in range(3) if cluster.leader_of("t", index) is node), None
                )
                if partition is not None:
                    self.pause_and_replace(cluster, node, partition)

    def pause_and_replace(self, cluster, node, partition):
        def new_leader():
            found = cluster.ask(lambda wire: wire.partitions("t"), cluster.others(node))
            return found and found[partition][0] not in (-1, node.number)

        value = f"queued at node {node.number}".encode()
        with contextlib.closing(node.wire(LIMIT_SECONDS)) as wire:
            self.assertEqual(wire.produce("t", batch([b"before"]), 1, partition)[0], 0)
            node.pause()
            for _ in range(self.QUEUED):
                wire.send_produce("t", batch([value]), 1, partition)
            wait_until(new_leader, what="another node leads")
            node.resume()
            acknowledged = sum(wire.receive_produce()[0] == 0 for _ in range(self.QUEUED))
        cluster.wait_in_sync("t")
        with contextlib.closing(cluster.leader_of("t", partition).wire()) as wire:
            self.assertGreaterEqual(wire.fetch("t", partition, 0)[2].count(value), acknowledged)
