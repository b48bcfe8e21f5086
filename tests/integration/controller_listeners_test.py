# SPDX-License-Identifier: Apache-2.0
"""A dynamic quorum moves from a plaintext controller listener to one with SASL, one node after another."""

import contextlib
import unittest

from tests.integration.messages import Connection
from tests.support.harness import LocalCluster, Node, ask, cli, free_port, is_ready, wait_until

LOGIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
SASL = [
    "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:SASL_PLAINTEXT,OTHER:PLAINTEXT",
    "sasl.mechanism.controller.protocol=PLAIN",
    "listener.name.secure.sasl.enabled.mechanisms=PLAIN",
    f'listener.name.secure.plain.sasl.jaas.config={LOGIN} username="node" password="secret" user_node="secret";',
]


class ControllerListeners(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(LocalCluster())
        cli(self.cluster, "feature", "upgrade", "kraft.version=1")
        self.voters = list(self.cluster.nodes)
        self.ports = {
            node: {"CONTROLLER": node.port + 1, "SECURE": free_port(), "OTHER": free_port()} for node in self.voters
        }

    def quorum_settings(self, names, bootstrap=None):
        servers = ",".join(f"127.0.0.1:{ports[bootstrap or names[0]]}" for ports in self.ports.values())
        return [
            *SASL,
            f"controller.listener.names={','.join(names)}",
            "controller.quorum.voters=",
            f"controller.quorum.bootstrap.servers={servers}",
        ]

    def roll(self, listeners, names, bootstrap=None):
        for node in self.voters:
            bound = "".join(f",{name}://127.0.0.1:{self.ports[node][name]}" for name in listeners)
            node.overrides += [*self.quorum_settings(names, bootstrap), f"listeners=PLAINTEXT://{node.address}{bound}"]
            node.restart("stop")
            wait_until(lambda: all(is_ready(one) for one in self.cluster.nodes))

    def test_each_node_puts_the_new_listener_first_in_turn(self):
        both = ["CONTROLLER", "SECURE"]
        self.roll(both, both)
        self.roll(both, ["SECURE", "CONTROLLER"])
        port = free_port()
        own = ["process.roles=broker", f"listeners=PLAINTEXT://127.0.0.1:{port}"]
        broker = Node(4, port, *self.quorum_settings(["CONTROLLER"]), *own)
        self.cluster.nodes.append(broker)
        broker.start()
        cli(broker, "topic", "create", "through-the-old-listener")
        broker.overrides += self.quorum_settings(["SECURE"])
        broker.restart("stop")
        self.roll(["SECURE"], ["SECURE"])
        cli(broker, "topic", "create", "through-the-new-listener")
        wait_until(lambda: cli(self.cluster, "cluster", "health", check=False).returncode == 0)

    def test_voters_need_no_new_bootstrap_servers(self):
        both = ["CONTROLLER", "SECURE"]
        self.roll(both, both)
        for _ in range(2):
            self.roll(both, ["SECURE", "CONTROLLER"], bootstrap="CONTROLLER")
        for node in self.voters:
            node.kill()
        self.cluster.__enter__()
        wait_until(lambda: cli(self.cluster, "cluster", "health", check=False).returncode == 0)

    def test_every_voter_names_the_leader_on_the_listener_of_the_request(self):
        both = ["CONTROLLER", "OTHER"]
        self.roll(both, both)
        partition = {"partition_index": 0, "replica_id": 9, "replica_epoch": 0}
        vote = {"voter_id": -1, "topics": [{"topic_name": "__cluster_metadata", "partitions": [partition]}]}
        leader = next(row["node"] for row in ask(self.cluster, "quorum", "describe") if row["role"] == "leader")
        for node in self.voters:
            for name in both:
                with contextlib.closing(Connection(self.ports[node][name])) as connection:
                    endpoints = connection.call("Vote", 1, vote)["node_endpoints"]
                named = [(one["node_id"], one["port"]) for one in endpoints]
                self.assertEqual(named, [(leader, self.ports[self.voters[leader - 1]][name])], (node.number, name))


if __name__ == "__main__":
    unittest.main()
