# SPDX-License-Identifier: Apache-2.0
"""What the data path costs and how it is tuned, seen from outside: bytes written, system calls, socket buffers, and
connections that move between shards. Only counts are asserted, never times."""

import contextlib
import pathlib
import re
import signal
import socket
import ssl
import struct
import subprocess
import tempfile
import unittest
import urllib.request

from tests.integration import load
from tests.integration.wire import Wire, batch, text
from tests.support.harness import Broker, free_port, run

LARGE = load.Maker(0, 64, b"x" * 1000)
SMALL = batch([b"one record"])


class Watched(Broker):
    def __init__(self, *overrides):
        self.admin = free_port()
        super().__init__(f"admin.listener=127.0.0.1:{self.admin}", "ottla.shards=2", *overrides)

    def metric(self, name):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.admin}/metrics", timeout=30) as page:
            lines = page.read().decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if re.match(rf"{name}\b", line))


class Case(unittest.TestCase):
    def connect(self, broker):
        return self.enterContext(contextlib.closing(Wire(broker.port)))


class DirectWrites(Case):
    def write_large(self, broker):
        wire = self.connect(broker)
        wire.create_topic("t", 1)
        sent = [LARGE.batch(str(number).encode()) for number in range(400)]
        for one in sent:
            self.assertEqual(wire.produce("t", one)[0], 0)
        return sent

    def test_batches_of_the_configured_size_are_written_once_and_survive_a_kill(self):
        for uses_io_uring in ("true", "false"):
            settings = (f"ottla.io.uring.enable={uses_io_uring}", "ottla.direct.write.min.bytes=49152")
            with self.subTest(uses_io_uring), Watched(*settings) as broker:
                sent = self.write_large(broker)
                self.assertLess(broker.metric("ottla_journal_bytes_total"), 0.25 * sum(map(len, sent)))
                self.assertGreater(broker.metric("ottla_direct_write_bytes_total"), 0.8 * sum(map(len, sent)))
                broker.restart("kill")
                stored = [load.digest(one) for _, _, one in load.read(self.connect(broker), "t", 0)]
                self.assertEqual(stored, list(map(load.digest, sent)))
                broker.stop()
                self.assertEqual(len(list(load.read_files(f"{broker.data}/t-0"))), len(sent))

    def test_they_can_be_switched_off(self):
        with Watched("ottla.direct.write.min.bytes=0") as broker:
            sent = self.write_large(broker)
            self.assertEqual(broker.metric("ottla_direct_write_bytes_total"), 0)
            self.assertGreater(broker.metric("ottla_journal_bytes_total"), sum(map(len, sent)))


class SystemCalls(Case):
    RECORDS = 500

    def calls_per_record(self, broker, partitions=1):
        """Of a producer that sends one record at a time to a consumer that waits for each."""
        producer, consumer = self.connect(broker), self.connect(broker)
        producer.create_topic("t", partitions)
        idle = b"".join(struct.pack(">iqqi", index, 0, -1, 1 << 20) for index in range(1, partitions))

        def relay(offsets):
            for offset in offsets:
                body = struct.pack(">iiiibi", -1, 30000, 1, 1 << 20, 0, 1) + text("t")
                consumer.send(1, 6, body + struct.pack(">iiqqi", partitions, 0, offset, -1, 1 << 20) + idle)
                self.assertEqual(producer.produce("t", SMALL), (0, offset))
                self.assertIn(b"one record", consumer.receive()[1])

        relay(range(self.RECORDS))  # Both connections settle on the partition's shard.
        summary = pathlib.Path(broker.directory, "calls")
        command = ["strace", "-f", "-c", "-U", "calls", "-o", summary, "-p", str(broker.process.pid)]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as tracer:
            if "attached" not in tracer.stderr.readline():
                self.skipTest("this process may not trace others")
            relay(range(self.RECORDS, 2 * self.RECORDS))
            tracer.send_signal(signal.SIGINT)
            tracer.communicate()
        counts = {name: int(count) for count, name in re.findall(r"(?m)^ *(\d+) (\w+)$", summary.read_text())}
        print({name: round(count / self.RECORDS, 1) for name, count in counts.items() if count > self.RECORDS / 10})
        return {name: count / self.RECORDS for name, count in counts.items()}

    def assert_calls(self, calls):
        """Asio registers each wait, polls once more before it sleeps, and reads an eventfd until it is empty."""
        of_asio = sum(count for name, count in calls.items() if re.fullmatch("epoll_.*|timerfd_settime|read", name))
        self.assertLessEqual(of_asio, 14, calls)
        self.assertLessEqual(calls["total"] - of_asio, 10 if "io_uring_enter" in calls else 14.5, calls)

    def test_a_record_from_producer_to_consumer(self):
        with Watched() as broker:
            calls = self.calls_per_record(broker)
        self.assert_calls(calls)

    def test_a_shard_without_records_is_woken_once_for_each_fetch(self):
        with Broker("ottla.shards=4") as broker:
            calls = self.calls_per_record(broker, partitions=4)
        # Each wake-up is a write to an eventfd. Without io_uring, the journal's thread adds one.
        self.assertLess(calls["write"], 5.5 if "io_uring_enter" in calls else 6.5, calls)

    def test_a_record_without_io_uring(self):
        with Watched("ottla.io.uring.enable=false") as broker:
            calls = self.calls_per_record(broker)
        self.assertNotIn("io_uring_enter", calls)
        self.assert_calls(calls)


class Signals(Case):
    def test_every_thread_leaves_sigterm_to_the_event_loop(self):
        with Broker() as broker:
            wire = self.connect(broker)
            wire.create_topic("t", 1)
            wire.produce("t", SMALL)
            for status in pathlib.Path(f"/proc/{broker.process.pid}/task").glob("*/status"):
                fields = dict(line.split(":\t", 1) for line in status.read_text().splitlines() if ":\t" in line)
                mask = "SigCgt" if int(fields["Pid"]) == broker.process.pid else "SigBlk"
                self.assertTrue(int(fields[mask], 16) >> (signal.SIGTERM - 1) & 1, fields["Name"])
            broker.stop()


class WithoutPreciseTimeouts(Broker):
    """As in a sandbox without timer descriptors. With -D, the broker stays our child."""

    def command(self):
        self.trace = pathlib.Path(self.directory, "trace")
        return ["strace", "-D", "-f", "-o", str(self.trace), "-e", "trace=timerfd_create",
                "-e", "inject=timerfd_create:error=ENOSYS", *super().command()]


class Timers(Case):
    def test_a_fetch_times_out_where_timerfd_create_is_missing(self):
        if subprocess.run(["strace", "-D", "true"], capture_output=True, check=False).returncode != 0:
            self.skipTest("this process may not trace others")
        with WithoutPreciseTimeouts("ottla.shards=2") as broker:
            wire = self.connect(broker)
            wire.create_topic("t", 1)
            self.assertEqual(wire.produce("t", SMALL), (0, 0))
            body = struct.pack(">iiiibi", -1, 20, 1, 1 << 20, 0, 1) + text("t")
            wire.send(1, 6, body + struct.pack(">iiqqi", 1, 0, 1, -1, 1 << 20))
            self.assertNotIn(b"one record", wire.receive()[1])
            self.assertEqual(broker.trace.read_text().count("INJECTED"), 3, "two data shards and the control shard")


class SocketBuffers(Case):
    def buffers(self, *overrides):
        """(receive, send) of an accepted connection, which the kernel reports doubled."""
        with Broker(*overrides) as broker:
            self.connect(broker).create_topic("t", 1)
            sockets = run("ss", "-tmn", "state", "established", f"sport = :{broker.port}").stdout.decode()
        return tuple(int(re.search(rf"\b{name}(\d+)", sockets)[1]) // 2 for name in ("rb", "tb"))

    def test_they_apply_only_when_set(self):
        sizes = ("socket.receive.buffer.bytes=50000", "socket.send.buffer.bytes=70000")
        self.assertEqual(self.buffers(*sizes), (50000, 70000))
        self.assertNotIn(102400, self.buffers())
        self.assertEqual(self.buffers("socket.receive.buffer.bytes=-1", "socket.send.buffer.bytes=-1"), self.buffers())

    def outgoing_receive_buffer(self, *overrides):
        """Of a broker's connection to its controller, which here only accepts."""
        with socket.create_server(("127.0.0.1", 0)) as controller, contextlib.ExitStack() as cleanup:
            controller.settimeout(60)
            port = controller.getsockname()[1]
            broker = Broker("process.roles=broker", "node.id=2", "cluster.id=4L6g3nShT-eMCtK--X86sw",
                            "controller.listener.names=CONTROLLER", f"controller.quorum.voters=1@127.0.0.1:{port}",
                            *overrides)
            cleanup.push(broker)
            broker.spawn()
            for _ in range(10):  # The broker may time out and reconnect before ss has seen the connection.
                cleanup.enter_context(controller.accept()[0])
                sockets = run("ss", "-tmn", "state", "established", f"dport = :{port}").stdout.decode()
                if found := re.search(r"\brb(\d+)", sockets):
                    return int(found[1]) // 2
            self.fail("ss shows no connection to the controller")

    def test_the_replica_buffer_applies_to_connections_to_other_nodes(self):
        self.assertEqual(self.outgoing_receive_buffer("replica.socket.receive.buffer.bytes=50000"), 50000)
        kernel_default = int(pathlib.Path("/proc/sys/net/ipv4/tcp_rmem").read_text().split()[1]) // 2
        for other in ("replica.socket.receive.buffer.bytes=-1", "socket.receive.buffer.bytes=50000"):
            self.assertEqual(self.outgoing_receive_buffer(other), kernel_default, other)


class Moves(Case):
    """Neighbouring partitions belong to different shards, so a client that uses one and then the other has to move."""

    def test_pipelined_requests_keep_their_order(self):
        with Watched() as broker:
            wire = self.connect(broker)
            wire.create_topic("t", 2)
            for partition in (0, 1):
                for first in range(0, 1000, 10):
                    for _ in range(10):
                        wire.send_produce("t", SMALL, partition=partition)
                    offsets = [wire.receive_produce() for _ in range(10)]
                    self.assertEqual(offsets, [(0, offset) for offset in range(first, first + 10)])
            self.assertGreaterEqual(broker.metric("ottla_connection_moves_total"), 1)
            self.assertEqual(broker.metric("ottla_connections"), 1)

    def test_a_fetch_session_moves_along(self):
        def fetch(session, epoch, partition, forgotten):
            """Fetch v7: (error, session id)."""
            body = struct.pack(">iiiibiii", -1, 0, 0, 1 << 20, 0, session, epoch, 1) + text("t")
            body += struct.pack(">iiqqi", 1, partition, 0, -1, 1 << 20)
            wire.send(1, 7, body + struct.pack(">i", 1) + text("t") + struct.pack(">ii", 1, forgotten))
            return struct.unpack_from(">hi", wire.receive()[1], 4)

        with Watched() as broker:
            wire = self.connect(broker)
            wire.create_topic("t", 2)
            _, session = fetch(0, 0, 0, 1)
            self.assertNotEqual(session, 0)
            for epoch in range(1, 800):
                self.assertEqual(fetch(session, epoch, epoch // 400, 1 - epoch // 400), (0, session))
            self.assertGreaterEqual(broker.metric("ottla_connection_moves_total"), 1)

    def test_tls_and_the_login_move_along(self):
        pem = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "node.pem")
        request = ["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=node", "-keyout", "-"]
        pem.write_bytes(run(*request).stdout)
        jaas = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";'
        broker = Watched()
        broker.overrides += [
            f"listeners=SASL_SSL://127.0.0.1:{broker.port}",
            "security.inter.broker.protocol=SASL_SSL",
            "sasl.enabled.mechanisms=PLAIN",
            "sasl.mechanism.inter.broker.protocol=PLAIN",
            f"listener.name.sasl_ssl.plain.sasl.jaas.config={jaas}",
            "ssl.keystore.type=PEM",
            f"ssl.keystore.location={pem}",
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users=User:alice",
        ]
        with broker:
            wire = self.connect(broker)
            client = ssl.create_default_context(cafile=pem)
            client.check_hostname = False
            wire.socket = client.wrap_socket(wire.socket)
            wire.send(17, 1, text("PLAIN"))
            wire.receive()
            wire.send(36, 0, struct.pack(">i", 13) + b"\0alice\0secret")
            self.assertEqual(wire.receive()[1][:2], b"\0\0")
            wire.create_topic("t", 2)
            for number in range(600):
                self.assertEqual(wire.produce("t", SMALL, partition=number // 300), (0, number % 300))
            self.assertGreaterEqual(broker.metric("ottla_connection_moves_total"), 1)


if __name__ == "__main__":
    unittest.main()
