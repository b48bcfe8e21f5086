# SPDX-License-Identifier: Apache-2.0
"""Kafka clients and the HTTP listeners share the descriptors that a node has for connections."""

import contextlib
import http.client
import select
import unittest

from tests.integration.registry_client import with_listeners
from tests.integration.wire import Wire
from tests.support.harness import Broker, wait_until

LIMITS = ["ottla.open.files=1024", "ottla.shards=1"]


class SharedDescriptors(unittest.TestCase):
    def fill(self, broker):
        """Returns the number of Kafka clients that are served, and the first one that has to wait."""
        for served in range(1024):
            wire = self.clients.enter_context(contextlib.closing(Wire(broker.port)))
            wire.send(18, 0, b"")
            wait_until(lambda own=wire: select.select([own.socket], [], [], 0.1)[0]
                       or any("open files" in line for line in broker.lines))
            if not select.select([wire.socket], [], [], 0)[0]:
                return served, wire
        raise AssertionError("there is no limit")

    def connect_http(self, broker):
        connection = http.client.HTTPConnection(broker.rest.url.removeprefix("http://"), timeout=30)
        self.clients.callback(connection.close)
        connection.request("GET", "/topics")
        self.assertIn(connection.getresponse().read(), (b"[]", b'["_schemas"]'))
        return connection

    def test_http_takes_descriptors_only_while_it_uses_them(self):
        with Broker(*LIMITS) as broker, contextlib.ExitStack() as self.clients:
            alone, _ = self.fill(broker)
        with with_listeners(Broker(*LIMITS)) as broker, contextlib.ExitStack() as self.clients:
            beside_idle, _ = self.fill(broker)
            self.assertGreater(beside_idle, 0.9 * alone)
            for _ in range(20):
                self.connect_http(broker)
        with with_listeners(Broker(*LIMITS)) as broker, contextlib.ExitStack() as self.clients:
            held = [self.connect_http(broker) for _ in range(100)]
            beside_busy, waiting = self.fill(broker)
            self.assertIn(beside_idle - beside_busy, range(90, 101))
            for connection in held:
                connection.close()
            self.assertTrue(waiting.receive())


if __name__ == "__main__":
    unittest.main(verbosity=2)
