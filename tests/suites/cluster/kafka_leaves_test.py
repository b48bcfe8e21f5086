# SPDX-License-Identifier: Apache-2.0
"""A node of Apache Kafka 4.3 founds a cluster, and leaves it to Ottla by "Remove a node" of docs/OPERATIONS.md. Its
registration as a controller stays, because its metadata.version has no record that removes one."""

import os
import pathlib
import re
import unittest

from tests.support.harness import Broker, Node, ask, cli, free_port, run, wait_until

KAFKA = pathlib.Path(__file__).resolve().parents[2] / "support/kafka/kafka.sh"


class KafkaFounder(Broker):
    READY = re.compile("Transition from STARTING to STARTED")

    def __init__(self):
        super().__init__()
        self.port = free_port(following=1)
        self.address = f"127.0.0.1:{self.port}"

    def command(self):
        return ["env", f"KAFKA_VERSION={os.environ['OLDER_KAFKA']}", KAFKA, "start", self.directory, str(self.port)]


class KafkaLeaves(unittest.TestCase):
    def test_it_holds_back_no_feature_and_no_upgrade_afterwards(self):
        run("ip", "link", "set", "lo", "up")  # The suite has a network of its own.
        kafka = KafkaFounder()
        self.addCleanup(kafka.__exit__, None)
        self.assertTrue(kafka.spawn()[0].wait(240))
        cli(kafka, "topic", "create", "kept")
        cli(kafka, "produce", "kept", stdin=b"record\n")
        ports = {number: free_port(following=1) for number in (2, 3, 4)}
        servers = ",".join(f"127.0.0.1:{port + 1}" for port in [kafka.port, *ports.values()])
        for number, port in ports.items():
            listeners = f"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{port + 1}"
            node = self.enterContext(Node(number, port, listeners, f"controller.quorum.bootstrap.servers={servers}"))
            cli(node, "quorum", "add-voter", str(number), f"127.0.0.1:{port + 1}")

        def health():
            return cli(node, "cluster", "health", check=False)

        wait_until(lambda: health().returncode == 0)
        self.assertRegex(health().stderr.decode(), "the trash is off.*because broker 1 is registered as Kafka")

        cli(node, "broker", "drain", "1", "--execute")
        kafka.process.terminate()
        kafka.process.wait()
        wait_until(lambda: cli(node, "broker", "unregister", "1", check=False).returncode == 0)
        wait_until(lambda: b"because controller 1 is registered as Kafka" in health().stderr)
        wait_until(lambda: cli(node, "quorum", "remove-voter", "1", check=False).returncode == 0)

        cli(node, "topic", "delete", "kept")
        cli(node, "topic", "undelete", "kept")
        self.assertEqual(cli(node, "consume", "kept", "--from-beginning", "--to-end").stdout, b"record\n")
        cli(node, "config", "alter", "topic", "kept", "--set", "ottla.deletion.protection=true")
        wait_until(lambda: (done := health()).returncode == 0 and b"because" not in done.stderr)
        self.assertIn(b"needs metadata.version 33", cli(node, "quorum", "unregister", "1", check=False).stderr)
        cli(node, "feature", "upgrade", "metadata.version=33")
        self.assertEqual(ask(node, "quorum", "unregister", "1"), [{"unregistered": 1}])


if __name__ == "__main__":
    unittest.main()
