# SPDX-License-Identifier: Apache-2.0
"""What an operator reads: the log of a real broker while strangers and a full disk do their worst."""
import contextlib
import re
import unittest

from tests.integration.wire import Wire, batch, text
from tests.support.harness import Broker, cli

INIT_PRODUCER_ID = 22
NO_TIMEOUT = b"\0\0\0\0"
LINE = re.compile(r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z [DIWE] ")


class OperatorLog(unittest.TestCase):
    def lines_after(self, broker, *requests):
        """What was logged for the requests, all of it: the broker has stopped."""
        before = len(broker.lines)
        for port_work in requests:
            with contextlib.closing(Wire(broker.port)) as wire:
                port_work(wire)
        broker.stop()
        return broker.lines[before:]

    def test_no_client_writes_a_log_line_of_its_own_choice(self):
        forged = "x\n2026-01-01T00:00:00.000Z E log directory /data is offline"

        def ask(wire):
            wire.client_id = forged
            wire.send(INIT_PRODUCER_ID, 1, text("id\x1b[2J") + NO_TIMEOUT)
            wire.receive()

        with Broker() as broker:
            said = self.lines_after(broker, ask)
        self.assertEqual([line for line in said if not LINE.match(line)], [])
        self.assertEqual([line for line in said if " E " in line and "InitProducerId from" not in line], [])
        told = [line for line in said if "InitProducerId from" in line]
        self.assertEqual(len(told), 1, said)
        self.assertIn('"id\\x1b[2J"', told[0])
        self.assertIn('("x\\n2026-01-01T00:00:00.000Z E log directory /data is offline")', told[0])

    def test_a_client_in_a_loop_does_not_fill_the_log(self):
        def loop(wire):
            for _ in range(2000):
                error, _ = wire.produce("t", batch([b"x"]), partition=7)
                self.assertNotEqual(error, 0)

        with Broker() as broker:
            cli(broker, "topic", "create", "t", "--partitions", "1")
            said = [line for line in self.lines_after(broker, loop) if "Produce from" in line]
        self.assertLess(len(said), 100)
        self.assertRegex(said[-1], r"latest of \d+ similar lines")
        self.assertIn("shutdown complete", broker.lines[-1])

    def test_clients_of_other_protocols_are_called_what_they_look_like(self):
        def tls(wire):
            wire.socket.sendall(b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03")
            wire.is_closed_by_peer()

        def http(wire):
            wire.socket.sendall(b"GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n")
            wire.is_closed_by_peer()

        def words(wire):
            wire.socket.sendall(b"help\r\n")
            wire.is_closed_by_peer()

        with Broker() as broker:
            said = "".join(self.lines_after(broker, tls, http, words))
        self.assertIn("looks like a TLS handshake: this listener does not use TLS", said)
        self.assertIn("looks like an HTTP request", said)
        self.assertIn('looks like text, not the Kafka protocol: it begins with "help"', said)


if __name__ == "__main__":
    unittest.main()
