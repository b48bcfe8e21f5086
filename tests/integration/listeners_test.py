# SPDX-License-Identifier: Apache-2.0
"""Listeners that are added and removed on a running broker, and connection limits of one listener.

It covers node/broker_listeners and server/server_listeners.
"""

import contextlib
import os
import pathlib
import select
import socket
import struct
import types
import unittest

from tests.integration.wire import Wire
from tests.support.harness import Broker, LocalCluster, ask, cli, free_port, is_ready, run, wait_until

API_VERSIONS = 18
PLAIN_USERS = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";'


def alter(target, *settings, broker="1", delete=()):
    words = [word for setting in settings for word in ("--set", setting)]
    words += [word for name in delete for word in ("--unset", name)]
    return cli(target, "config", "alter", "broker", broker, *words, check=False)


def at(port):
    return types.SimpleNamespace(address=f"127.0.0.1:{port}")


def is_listening(port):
    with contextlib.suppress(ConnectionRefusedError), socket.create_connection(("127.0.0.1", port)):
        return True
    return False


def lists_brokers(target, count, *options):
    done = cli(target, "broker", "list", "--output", "json", "--timeout-ms", "2000", *options, check=False)
    return done.returncode == 0 and done.stdout.count(b'"live"') == count


class AddAndRemove(unittest.TestCase):
    def ok(self, done):
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_a_listener_is_added_to_a_cluster_survives_a_restart_and_is_removed(self):
        with LocalCluster() as cluster:
            cli(cluster, "topic", "create", "t", "--partitions", "3")
            ports = [free_port() for _ in cluster.nodes]
            protocols = "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,EXTRA:PLAINTEXT"
            for node, port in zip(cluster.nodes, ports, strict=True):
                listeners = f"listeners=PLAINTEXT://{node.address},EXTRA://127.0.0.1:{port}"
                self.ok(alter(cluster, listeners, protocols, broker=str(node.number)))
            extra = at(ports[0])
            wait_until(lambda: lists_brokers(extra, 3))
            self.assertEqual([row["address"] for row in ask(extra, "broker", "list")], [at(p).address for p in ports])
            cli(extra, "produce", "t", stdin=b"record\n" * 30)
            self.assertFalse([line for node in cluster.nodes for line in node.lines if "fenced" in line])

            cluster.nodes[0].kill()
            with socket.create_server(("127.0.0.1", ports[0])):
                cluster.nodes[0].start()
                self.assertFalse(is_ready(cluster.nodes[0]))
            self.ok(alter(cluster, "max.connections=1000"))  # Any change makes it try again at once.
            wait_until(lambda: lists_brokers(extra, 3))
            self.assertEqual(
                cli(extra, "consume", "t", "--from-beginning", "--max-messages", "30").stdout, b"record\n" * 30
            )

            with contextlib.closing(Wire(ports[0])) as connection:
                connection.send(API_VERSIONS, 0, b"")
                connection.receive()
                self.ok(alter(cluster, delete=["listeners"]))
                self.assertTrue(connection.is_closed_by_peer())
            wait_until(lambda: not is_listening(ports[0]))
            wait_until(lambda: lists_brokers(at(ports[1]), 2))
            for command in (["doctor"], ["cluster", "health"]):
                partial = cli(at(ports[1]), *command, check=False)
                self.assertEqual(partial.returncode, 1)
                self.assertIn(b"listener EXTRA cannot reach the brokers that do not have it: 1", partial.stdout)

    def test_an_added_listener_has_its_own_tls_and_logins(self):
        with Broker() as broker:
            key, store = (os.path.join(broker.directory, name) for name in ("key.pem", "store.pem"))
            certificate = run(
                "openssl",
                "req",
                "-x509",
                "-newkey",
                "ec",
                "-pkeyopt",
                "ec_paramgen_curve:P-256",
                "-nodes",
                "-keyout",
                key,
                "-subj",
                "/CN=broker",
                "-addext",
                "subjectAltName=IP:127.0.0.1",
            ).stdout
            pathlib.Path(store).write_bytes(pathlib.Path(key).read_bytes() + certificate)
            trusted = pathlib.Path(broker.directory, "trusted.pem")
            trusted.write_bytes(certificate)
            port = free_port()
            self.ok(
                alter(
                    broker,
                    f"listeners=PLAINTEXT://{broker.address},SAFE://127.0.0.1:{port}",
                    "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SAFE:SASL_SSL",
                    "listener.name.safe.ssl.keystore.type=PEM",
                    f"listener.name.safe.ssl.keystore.location={store}",
                    "listener.name.safe.sasl.enabled.mechanisms=PLAIN",
                    f"listener.name.safe.plain.sasl.jaas.config={PLAIN_USERS}",
                )
            )

            def login(password):
                client = pathlib.Path(broker.directory, "client.properties")
                client.write_text(
                    "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\n"
                    f"ssl.truststore.type=PEM\nssl.truststore.location={trusted}\n"
                    "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required "
                    f'username="alice" password="{password}";\n'
                )
                return lists_brokers(at(port), 1, "--command-config", str(client))

            wait_until(lambda: login("secret"))
            self.assertFalse(login("wrong"))
            changed = alter(broker, "listener.name.safe.sasl.enabled.mechanisms=SCRAM-SHA-256")
            self.assertIn(b"cannot change while its listener is open", changed.stderr)
            both = f"listeners=PLAINTEXT://{broker.address},SAFE://127.0.0.1:{port}"
            for _ in range(2):
                self.ok(alter(broker, delete=["listeners"]))
                wait_until(lambda: not is_listening(port))
                self.ok(alter(broker, both))
                wait_until(lambda: login("secret"))
            broker.restart("stop")
            self.assertTrue(login("secret"))
            self.assertFalse(login("wrong"))

    def test_changes_that_cannot_work_are_refused_and_change_nothing(self):
        with Broker() as broker, socket.create_server(("127.0.0.1", 0)) as other:
            own, free, taken = f"PLAINTEXT://{broker.address}", free_port(), other.getsockname()[1]
            mapped = "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,NEW:"
            for settings, why in [
                ([f"listeners=NEW://127.0.0.1:{free}", mapped + "PLAINTEXT"], b"is the inter-broker listener"),
                ([f"listeners={own},NEW://127.0.0.1:{taken}", mapped + "PLAINTEXT"], b"cannot listen on"),
                ([f"listeners={own},NEW://{broker.address}", mapped + "PLAINTEXT"], b"another listener has port"),
                ([f"listeners={own},NEW://127.0.0.1:{free}", mapped + "SSL"], b"requires a private key"),
                ([f"listeners={own},NEW://127.0.0.1:{free}"], b"NEW"),
                ([f"listeners={own},NEW"], b"must have the form"),
                (["listener.security.protocol.map=PLAINTEXT:SSL"], b"cannot change to SSL"),
                (["listener.name.plaintext.ssl.client.auth=required"], b"configuration file"),
            ]:
                refused = alter(broker, *settings)
                self.assertEqual(refused.returncode, 1, settings)
                self.assertIn(why, refused.stderr)
            self.assertFalse(is_listening(free))
            self.assertTrue(lists_brokers(broker, 1))


class Limits(unittest.TestCase):
    def request(self, port):
        connection = self.enterContext(contextlib.closing(Wire(port)))
        connection.send(API_VERSIONS, 0, b"")
        return connection

    def test_a_full_listener_holds_back_its_own_clients_only(self):
        broker, port = Broker(), free_port()
        broker.overrides += [
            f"listeners=PLAINTEXT://{broker.address},OUT://127.0.0.1:{port}",
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,OUT:PLAINTEXT",
            "listener.name.out.max.connections=2",
        ]
        with broker:
            served = [self.request(port) for _ in range(2)]
            for connection in served:
                connection.receive()
            waiting = self.request(port)
            wait_until(lambda: [line for line in broker.lines if "there are 2 connections" in line])
            for _ in range(5):
                self.request(broker.port).receive()
            self.assertEqual(select.select([waiting.socket], [], [], 0)[0], [])
            served[0].close()
            self.assertEqual(struct.unpack_from(">h", waiting.receive()[1])[0], 0)

            waiting = self.request(port)
            self.assertEqual(alter(broker, "listener.name.out.max.connections=3").returncode, 0)
            self.assertEqual(struct.unpack_from(">h", waiting.receive()[1])[0], 0)


if __name__ == "__main__":
    unittest.main()
