# SPDX-License-Identifier: Apache-2.0
"""Raw bytes that no proper client sends, against the real binary."""
import os
import pathlib
import signal
import socket
import ssl
import struct
import time
import unittest

from tests.integration.wire import Wire, batch
from tests.support.harness import Broker, cli, run


class RawBytes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.broker = Broker()
        cls.broker.start()

    @classmethod
    def tearDownClass(cls):
        cls.broker.__exit__(None)

    def connect(self):
        wire = Wire(self.broker.port)
        self.addCleanup(wire.close)
        return wire

    def still_serves(self):
        wire = self.connect()
        wire.send(18, 0, b"")
        _, body = wire.receive()
        self.assertEqual(struct.unpack_from(">h", body)[0], 0)

    def closes_on(self, raw):
        """... with one line in the log that names the client, and nothing else."""
        before = len(self.broker.lines)
        wire = self.connect()
        wire.socket.sendall(raw)
        self.assertTrue(wire.is_closed_by_peer())
        self.still_serves()
        self.closes_on_second_garbage(before)
        said = self.broker.lines[before:]
        self.assertEqual(len(said), 2, said)
        for line in said:
            self.assertIn("closing the connection from 127.0.0.1:", line)

    def closes_on_second_garbage(self, before):
        """Its line comes behind everything that the first had to say."""
        wire = self.connect()
        wire.socket.sendall(struct.pack(">i", -7))
        self.assertTrue(wire.is_closed_by_peer())
        until = time.monotonic() + 30
        while len(self.broker.lines) < before + 2 and time.monotonic() < until:
            time.sleep(0.01)

    def test_an_unknown_version_of_api_versions_is_answered_in_version_0_with_its_own_range(self):
        wire = self.connect()
        correlation = wire.send(18, 77, b"\0" + b"\xff" * 40)  # header 2 ends with no tags
        answered, body = wire.receive()
        self.assertEqual(answered, correlation)
        error, count, key, low, high = struct.unpack(">hihhh", body[:12])
        self.assertEqual((error, count, key, low), (35, 1, 18, 0))
        self.assertGreaterEqual(high, 4)

    def test_produce_is_advertised_from_0_so_that_old_librdkafka_compresses(self):
        wire = self.connect()
        wire.send(18, 0, b"")
        _, body = wire.receive()
        count = struct.unpack_from(">i", body, 2)[0]
        ranges = {key: (low, high) for key, low, high in struct.iter_unpack(">hhh", body[6 : 6 + count * 6])}
        self.assertEqual(ranges[0][0], 0)
        self.assertNotIn(4, ranges)

    def test_unknown_apis_versions_and_garbage_close_the_connection_and_nothing_else(self):
        header = struct.pack(">hhi", 999, 0, 1) + struct.pack(">h", -1)
        self.closes_on(struct.pack(">i", len(header)) + header)
        header = struct.pack(">hhi", 3, 99, 1) + struct.pack(">h", -1)
        self.closes_on(struct.pack(">i", len(header)) + header)
        self.closes_on(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
        self.closes_on(struct.pack(">i", -5))
        self.closes_on(struct.pack(">i", 2**31 - 1))
        self.closes_on(struct.pack(">i", 64) + os.urandom(64))

    def test_pipelined_requests_are_answered_in_order_and_torn_frames_are_put_together(self):
        wire = self.connect()
        sent = [wire.send(18, 0, b"") for _ in range(200)]
        self.assertEqual([wire.receive()[0] for _ in sent], sent)
        frame = struct.pack(">hhi", 18, 0, 4711) + struct.pack(">h", -1)
        for byte in struct.pack(">i", len(frame)) + frame:
            wire.socket.sendall(bytes([byte]))
        self.assertEqual(wire.receive()[0], 4711)

    def test_acks_0_is_never_answered_and_its_error_closes_the_connection(self):
        run("kcat", "-P", "-b", self.broker.address, "-t", "quiet", stdin=b"first\n")
        wire = self.connect()
        wire.send_produce("quiet", batch([b"second"]), acks=0)
        correlation = wire.send(18, 0, b"")
        self.assertEqual(wire.receive()[0], correlation)
        wire.send_produce("quiet", b"no batch at all", acks=0)
        self.assertTrue(wire.is_closed_by_peer())
        read = run("kcat", "-C", "-b", self.broker.address, "-t", "quiet", "-o", "beginning", "-e", "-q").stdout
        self.assertEqual(read, b"first\nsecond\n")

    def test_damaged_batches_are_refused_by_code_and_lose_nothing(self):
        run("kcat", "-P", "-b", self.broker.address, "-t", "damage", stdin=b"good\n")
        wire = self.connect()
        whole = batch([b"value"])
        flipped = whole[:-3] + bytes([whole[-3] ^ 1]) + whole[-2:]
        self.assertEqual(wire.produce("damage", flipped)[0], 2)  # CORRUPT_MESSAGE
        old_magic = whole[:16] + b"\1" + whole[17:]
        self.assertIn(wire.produce("damage", old_magic)[0], (87, 43))
        self.assertEqual(wire.produce("damage", whole + whole)[0], 87)  # INVALID_RECORD: one batch only
        self.assertEqual(wire.produce("damage", whole, acks=2)[0], 21)  # INVALID_REQUIRED_ACKS
        self.assertEqual(wire.produce("no-such-topic-here", whole)[0], 3)
        self.assertEqual(wire.produce("damage", whole), (0, 1))

    def test_a_request_sees_the_records_of_an_earlier_one_without_acks(self):
        wire = self.connect()
        self.assertEqual(wire.partitions("own-writes"), {0: (1, [1], [1])}, "the request creates it")
        for count in range(1, 51):
            wire.send_produce("own-writes", batch([b"value"]), acks=0)
            self.assertEqual(wire.end_offset("own-writes"), count)

    def test_records_are_stored_that_came_before_a_reset_and_before_the_accept(self):
        self.connect().partitions("reset")
        self.broker.process.send_signal(signal.SIGSTOP)
        try:
            wire = self.connect()
            wire.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            wire.send_produce("reset", batch([b"value"]), acks=0)
            wire.close()
        finally:
            self.broker.process.send_signal(signal.SIGCONT)
        wire = self.connect()
        wire.fetch("reset", 0, 0, wait=20_000)
        self.assertEqual(wire.end_offset("reset"), 1)


class AnyAddress(unittest.TestCase):
    def test_a_listener_on_the_ipv4_wildcard_accepts_ipv6_too(self):
        try:
            socket.create_server(("::1", 0), family=socket.AF_INET6).close()
        except OSError:
            self.skipTest("this machine has no IPv6")
        broker = Broker()
        broker.overrides.append(f"listeners=PLAINTEXT://0.0.0.0:{broker.port}")
        with broker:
            for host in ("127.0.0.1", "::1"):
                wire = Wire(broker.port, host=host)
                self.addCleanup(wire.close)
                self.assertEqual(list(wire.partitions("both")), [0])
        broker = Broker()
        broker.overrides += [f"listeners=V4://0.0.0.0:{broker.port},V6://[::1]:{broker.port}",
                             "listener.security.protocol.map=V4:PLAINTEXT,V6:PLAINTEXT"]
        with broker:
            for host in ("127.0.0.1", "::1"):
                socket.create_connection((host, broker.port)).close()

    def test_responses_follow_a_half_close_of_tls_without_close_notify(self):
        broker = Broker()
        store = os.path.join(broker.directory, "broker.pem")
        made = run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                   "-subj", "/CN=localhost", "-keyout", "-")
        pathlib.Path(store).write_bytes(made.stdout)
        broker.overrides += [f"listeners=SSL://127.0.0.1:{broker.port}", "ssl.keystore.type=PEM",
                             f"ssl.keystore.location={store}"]
        context = ssl.create_default_context(cafile=store)
        with broker, context.wrap_socket(socket.create_connection(("127.0.0.1", broker.port), timeout=20),
                                         server_hostname="localhost") as client:
            # Metadata v1 for a new topic, whose creation outlasts the close.
            for number in range(5):
                body = struct.pack(">hhihih2s", 3, 1, number, 0, 1, 2, b"t%d" % number)
                client.sendall(struct.pack(">i", len(body)) + body)
            socket.socket.shutdown(client, socket.SHUT_WR)
            with client.makefile("rb") as responses:
                for number in range(5):
                    frame = responses.read(struct.unpack(">i", responses.read(4))[0])
                    self.assertEqual(struct.unpack_from(">i", frame)[0], number)


class RequestQuota(unittest.TestCase):
    def test_nothing_behind_a_malformed_produce_request_is_stored(self):
        broker = Broker()
        broker.overrides.append("ottla.shards=2")
        with broker:
            cli(broker, "topic", "create", "t")
            cli(broker, "quota", "set", "request_percentage=1000", "--default-user")
            # The quota must be metered on another shard than the connection's.
            for _ in range(8):
                wire = Wire(broker.port)
                self.addCleanup(wire.close)
                wire.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
                wire.send(0, 7, struct.pack(">hh", -1, 1))  # It ends behind acks.
                wire.send_produce("t", batch([b"behind"]))
                wire.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 0)
                self.assertTrue(wire.is_closed_by_peer())
            wire = Wire(broker.port)
            self.addCleanup(wire.close)
            self.assertEqual(wire.produce("t", batch([b"first"])), (0, 0))


if __name__ == "__main__":
    unittest.main()
