# SPDX-License-Identifier: Apache-2.0
"""Real serializers on three nodes, each of which is killed while they work.

A client program reads one JSON command a line. With `schema`, it registers that and prints the bytes of the record
{"n": n} in hexadecimal. With `bytes`, it prints their n. It uses a new registry client each time, so nothing is cached.
"""

import concurrent.futures
import contextlib
import itertools
import json
import pathlib
import subprocess
import unittest

from tests.integration import wire
from tests.integration.registry_client import avro, with_listeners
from tests.suites.clients import toolchains
from tests.support.harness import LocalCluster, is_ready, wait_until

HERE = pathlib.Path(__file__).resolve().parent
FORMATS = ("AVRO", "JSON", "PROTOBUF")


def schema_of(kind, version):
    extra = [f"f{i}" for i in range(version)]
    if kind == "AVRO":
        return json.dumps(json.loads(avro(*extra, n="int")) | {"namespace": "test"})
    if kind == "JSON":
        properties = {name: {"type": "integer"} for name in ("n", *extra)}
        return json.dumps({"title": "R", "type": "object", "properties": properties, "additionalProperties": False})
    fields = " ".join(f"int32 {name} = {number};" for number, name in enumerate(("n", *extra), 1))
    return f'syntax = "proto3"; package test; message R {{ {fields} }}'


class Serializers(unittest.TestCase):
    def setUp(self):
        node = toolchains.node(HERE / "javascript", "client.js")
        commands = {
            "python": [*toolchains.python(HERE / "python"), HERE / "python/client.py"],
            "confluent-js": [*node, "confluent"],
            "kafkajs": [*node, "kafkajs"],
            "franz-go": toolchains.go(HERE / "franz"),
        }
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        self.clients = {name: self.enterContext(subprocess.Popen(words, **pipes)) for name, words in commands.items()}
        self.versions = {name: itertools.count(1) for name in commands}
        self.written = []
        cluster = LocalCluster()
        self.nodes = [with_listeners(one) for one in cluster.nodes]
        self.enterContext(cluster)

    def call(self, name, node, **command):
        print(json.dumps({"url": node.registry.url, **command}), file=self.clients[name].stdin, flush=True)
        line = self.clients[name].stdout.readline().strip()
        self.assertTrue(line, f"{name} failed on {command}")
        return line

    def read(self, name, node, record):
        writer, kind, number, payload = record
        result = self.call(name, node, topic=f"{writer}-{kind}", type=kind, bytes=payload)
        self.assertEqual(result, str(number), (name, record))

    def write(self, name, nodes):
        for number, kind in itertools.product(itertools.islice(self.versions[name], 6), FORMATS):
            payload = self.call(
                name, nodes[number % 2], topic=f"{name}-{kind}", type=kind, schema=schema_of(kind, number), n=number
            )
            record = (name, kind, number, payload)
            self.written.append(record)
            self.read(name, nodes[1 - number % 2], record)

    def test_every_client_reads_what_every_client_wrote_through_kills(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for victim in self.nodes:
                wait_until(
                    lambda: all(node.registry("GET /contexts") == ["."] and is_ready(node) for node in self.nodes)
                )
                others, before = [node for node in self.nodes if node is not victim], len(self.written)
                work = [pool.submit(self.write, name, others) for name in self.clients]
                wait_until(lambda count=before: len(self.written) > count)
                victim.kill()
                for result in work:
                    result.result()
                victim.start()
        for name, (index, record) in itertools.product(self.clients, enumerate(self.written)):
            # The KafkaJS library has no message indexes in its Protobuf framing, so it reads only its own.
            if record[1] != "PROTOBUF" or (name == "kafkajs") == (record[0] == "kafkajs"):
                self.read(name, self.nodes[index % 3], record)
        for name, kind in itertools.product(self.clients, FORMATS):
            topic = f"{name}-{kind}"
            self.assertEqual(self.nodes[0].registry(f"GET /subjects/{topic}-value/versions"), list(range(1, 19)))
            with contextlib.closing(wire.Wire(self.nodes[0].port)) as admin:
                admin.create_topic(topic, 1, {"confluent.value.schema.validation": "true"}, replicas=3)
            batch = wire.batch([bytes.fromhex(record[3]) for record in self.written if record[:2] == (name, kind)])
            wait_until(lambda to=topic, records=batch: any(self.produce(node, to, records) for node in self.nodes))

    def produce(self, node, topic, batch):
        with contextlib.closing(wire.Wire(node.port)) as connection:
            code, _ = connection.produce(topic, batch)
        self.assertIn(code, (0, 3, 6))
        return code == 0
