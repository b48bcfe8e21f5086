# SPDX-License-Identifier: Apache-2.0
"""CPU time and memory grow no faster than the number of versions, and thousands of clients are served at once."""

import http.client
import json
import resource
import unittest

from tests.integration.registry_client import avro, cpu_seconds, fill_schemas, resident_bytes, with_listeners
from tests.support.harness import Broker, wait_until


class Scale(unittest.TestCase):
    def costs(self, count):
        with Broker("ottla.shards=2") as broker:
            fill_schemas(broker, count)
            broker.restart("stop")
            without = resident_bytes(broker)
            with_listeners(broker).restart("stop")
            api = broker.registry
            wait_until(lambda: api(f"GET /schemas/ids/{count}/subjects") == [f"topic-{count // 10 - 1}-value"])
            loaded, memory = cpu_seconds(broker), resident_bytes(broker) - without
            for i in range(500):
                self.assertEqual(api.register(f"topic-{i}-value", avro("new", name=f"R{i}")), count + 1 + i)
            registered = cpu_seconds(broker)
            for _ in range(20):
                self.assertEqual(len(api("GET /subjects")), count // 10)
            return {
                "load": loaded,
                "MiB": memory / 2**20,
                "register": registered - loaded,
                "list": cpu_seconds(broker) - registered,
            }

    def test_ten_times_the_versions_cost_about_ten_times_as_much(self):
        small, large = self.costs(10_000), self.costs(100_000)
        print({name: f"{small[name]:.2f} -> {large[name]:.2f}" for name in small})
        for name, factor in {"load": 20, "MiB": 12, "register": 3, "list": 25}.items():
            self.assertLess(large[name], factor * small[name], name)

    def test_three_thousand_clients_register_at_once(self):
        limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
        with with_listeners(Broker("ottla.shards=2")) as broker:
            clients = [http.client.HTTPConnection("127.0.0.1", broker.registry.port, timeout=60) for _ in range(3000)]
            for i, client in enumerate(clients):
                self.addCleanup(client.close)
                client.request("POST", f"/subjects/s{i}/versions", json.dumps({"schema": avro(f"f{i}")}))
            ids = [json.load(client.getresponse())["id"] for client in clients]
            self.assertEqual(sorted(ids), list(range(1, 3001)))
            for i, client in enumerate(clients):
                client.request("GET", f"/schemas/ids/{ids[i]}/schema")
                self.assertEqual(client.getresponse().read().decode(), avro(f"f{i}"))
            broker.stop()
