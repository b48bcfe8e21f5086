# SPDX-License-Identifier: Apache-2.0
"""Transfers that are slow but make progress are finished, and keep no fast client waiting.

It covers base/send_progress and server/arrival_rate.
"""

import concurrent.futures
import contextlib
import json
import socket
import struct
import threading
import time
import unittest

from tests.integration.messages import Connection
from tests.integration.mirrors import SlowLink
from tests.integration.registry_client import with_listeners
from tests.integration.wire import Wire, batch, text
from tests.support.harness import Broker, LocalCluster, cli, wait_until

MIB = 1024 * 1024
SMALL_NODE = ("ottla.shards=1", f"ottla.memory.bytes={32 * MIB}")


def produce_frame(records):
    body = struct.pack(">hhi", 0, 7, 1) + text("slow") + text(None) + struct.pack(">hii", -1, 30000, 1) + text("t")
    body += struct.pack(">iii", 1, 0, len(records)) + records
    return struct.pack(">i", len(body)) + body


def send_slowly(connection, data, bytes_per_second):
    step = max(bytes_per_second // 10, 1)
    for at in range(0, len(data), step):
        connection.sendall(data[at : at + step])
        time.sleep(step / bytes_per_second)


class NarrowLink(SlowLink):
    """Buffers little, so that a sender sees how slow the link is."""

    def __init__(self, target_port, bytes_per_second):
        super().__init__(target_port)
        self.rate = bytes_per_second
        self.listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16384)

    def _read(self, source, pieces):
        with contextlib.suppress(OSError):
            while data := source.recv(16384):
                pieces.put((0, data))
                time.sleep(len(data) / self.rate)
        pieces.put(None)


class SlowLinks(unittest.TestCase):
    def start(self, *settings):
        self.broker = self.enterContext(Broker("message.max.bytes=20000000", *settings))
        self.connect().create_topic("t", 1)
        self.threads = self.enterContext(concurrent.futures.ThreadPoolExecutor(64))

    def connect(self):
        return self.enterContext(contextlib.closing(Wire(self.broker.port, 90)))

    def produce_slowly(self, frame, bytes_per_second):
        with contextlib.closing(Wire(self.broker.port, 90)) as wire:
            send_slowly(wire.socket, frame, bytes_per_second)
            return wire.receive_produce()[0]

    def assert_served_soon(self, records):
        began = time.monotonic()
        with contextlib.closing(Wire(self.broker.port)) as wire:
            self.assertEqual(wire.produce("t", records)[0], 0)
        self.assertLess(time.monotonic() - began, 6)

    def test_slow_producers_finish_in_little_memory_and_a_fast_one_passes_them(self):
        self.start(*SMALL_NODE)
        records = batch([bytes(600_000)])
        slow = [self.threads.submit(self.produce_slowly, produce_frame(records), 45_000) for _ in range(10)]
        while concurrent.futures.wait(slow, 1).not_done:
            self.assert_served_soon(records)
        self.assertEqual([one.result() for one in slow], [0] * 10)
        self.broker.wait_for_log("limit receive_memory reached")

    def test_senders_that_trickle_keep_neither_fast_nor_slow_producers_out(self):
        self.start(*SMALL_NODE)
        is_over = threading.Event()
        self.addCleanup(is_over.set)

        def trickle(claimed, at_once, step):
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.broker.port), 5) as sender:
                sender.sendall(struct.pack(">ihhi", claimed, 0, 7, 1) + text("trickle") + bytes(at_once))
                while not is_over.wait(0.2):
                    sender.sendall(bytes(step))

        usual, large = batch([bytes(500_000)]), batch([bytes(3 * MIB)])
        for claimed, at_once in ((MIB, 300_000), (MIB, 0), (90 * MIB, 100_000)):
            for step in (1, 1, 1, 100, 100, 1000, 1000):
                self.threads.submit(trickle, claimed, at_once, step)
        self.broker.wait_for_log("limit receive_memory reached")
        slow = [self.threads.submit(self.produce_slowly, produce_frame(one), 300_000) for one in (usual, large)]
        while concurrent.futures.wait(slow, 1).not_done:
            self.assert_served_soon(usual)
        self.assertEqual([one.result() for one in slow], [0, 0])
        self.assert_served_soon(large)

    def test_a_consumer_that_reads_slowly_is_not_idle(self):
        self.start("connections.max.idle.ms=3000", "socket.send.buffer.bytes=1000000")
        cli(self.broker, "produce", "t", stdin=b"x" * (4 * MIB))
        reader = self.connect()
        reader.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
        body = struct.pack(">iiiibi", -1, 0, 1, MIB, 0, 1) + text("t") + struct.pack(">iiqi", 1, 0, 0, MIB)
        reader.send(1, 4, body)
        size = struct.unpack(">i", reader.take(4))[0]
        self.assertGreater(size, 4 * MIB)
        for _ in range(80):
            size -= len(reader.take(15_000))
            time.sleep(0.1)
        reader.take(size)

    def test_a_command_sends_a_record_for_longer_than_its_timeout(self):
        broker = Broker()
        link = self.enterContext(contextlib.closing(NarrowLink(broker.port, 100_000)))
        broker.overrides.append(f"advertised.listeners=PLAINTEXT://{link.address}")
        cli(self.enterContext(broker), "topic", "create", "t")
        cli(link, "produce", "t", "--timeout-ms", "3000", stdin=b"x" * 800_000)
        with contextlib.closing(Wire(broker.port)) as wire:
            self.assertEqual(wire.end_offset("t"), 1)

    def test_an_http_body_may_take_longer_than_the_timeout(self):
        broker = self.enterContext(with_listeners(Broker()))
        body = json.dumps({"schema": json.dumps({"type": "string", "doc": "x" * 130_000})}).encode()
        with socket.create_connection(("127.0.0.1", broker.registry.port), 60) as client:
            client.sendall(b"POST /subjects/s/versions HTTP/1.1\r\nHost: localhost\r\n")
            client.sendall(b"Content-Type: application/json\r\nContent-Length: %d\r\n\r\n" % len(body))
            send_slowly(client, body, 10_000)
            self.assertEqual(client.recv(12), b"HTTP/1.1 200")

    def test_a_follower_copies_a_batch_for_longer_than_its_socket_timeout(self):
        cluster = LocalCluster(1)
        leader = cluster.nodes[0]
        link = self.enterContext(contextlib.closing(SlowLink(leader.port, bytes_per_second=150_000)))
        leader.overrides.append(f"advertised.listeners=PLAINTEXT://{link.address}")
        self.enterContext(cluster).join("replica.socket.timeout.ms=2000")
        wire = self.enterContext(contextlib.closing(Connection(leader.port)))
        topic = {"name": "t", "num_partitions": -1, "replication_factor": -1, "assignments": [{"broker_ids": [1, 2]}]}
        wire.succeed("CreateTopics", 7, {"topics": [topic]})
        wait_until(lambda: wire.produce("t", batch([b"first"]))[0] == 0)
        self.assertEqual(wire.produce("t", batch([bytes(900_000)]))[0], 0)

    def test_a_broker_joins_through_a_link_that_needs_long_for_the_metadata(self):
        cluster = LocalCluster(1)
        controller = cluster.nodes[0]
        link = self.enterContext(contextlib.closing(SlowLink(controller.port + 1, bytes_per_second=150_000)))
        cluster.voters = f"1@{link.address}"
        controller.overrides += [
            f"controller.quorum.voters={cluster.voters}",
            f"advertised.listeners=PLAINTEXT://{controller.address},CONTROLLER://{link.address}",
        ]
        self.enterContext(cluster)
        wire = self.enterContext(contextlib.closing(Connection(controller.port)))
        for number in range(50):
            wire.create_topic(f"t{number}", 1, {"leader.replication.throttled.replicas": "0:1," * 7000 + "0:1"})
        with contextlib.closing(Wire(cluster.join().port)) as joined:
            self.assertIn(0, joined.partitions("t49"))


if __name__ == "__main__":
    unittest.main()
