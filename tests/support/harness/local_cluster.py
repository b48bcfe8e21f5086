# SPDX-License-Identifier: Apache-2.0
"""Nodes of one cluster as processes on this machine: three that found it, and others that join."""
import json
import urllib.error
import urllib.request

from .broker import Broker, cli, start_together
from .free_ports import free_port

SHARED = ["controller.listener.names=CONTROLLER", "inter.broker.listener.name=PLAINTEXT", "default.replication.factor=3",
          "min.insync.replicas=2", "offsets.topic.replication.factor=3", "group.initial.rebalance.delay.ms=0"]


def ask(cluster, *words):
    return json.loads(cli(cluster, *words, "--output", "json").stdout)


def states(cluster):
    """Of the checks of `cluster health`, which ends with 1 unless all are good."""
    done = cli(cluster, "cluster", "health", "--output", "json", check=False)
    found = {row["check"]: row["state"] for row in json.loads(done.stdout)}
    assert (done.returncode == 0) == (set(found.values()) == {"good"}), found
    return found


def is_ready(node):
    try:
        with urllib.request.urlopen(f"http://{node.host}:{node.admin}/health/ready", timeout=5) as page:
            return page.status == 200
    except urllib.error.HTTPError as refusal:
        return refusal.code == 200


class Node(Broker):
    host = "127.0.0.1"

    def __init__(self, number, port, *overrides):
        self.admin = free_port()
        super().__init__(f"node.id={number}", f"admin.listener=127.0.0.1:{self.admin}", *SHARED, *overrides)
        self.number, self.port, self.address = number, port, f"127.0.0.1:{port}"


class LocalCluster:
    """`with LocalCluster() as cluster:`; cluster.nodes[0] is node 1. `address` names them all."""

    def __init__(self, count=3):
        ports = [free_port(following=1) for _ in range(count)]
        self.voters = ",".join(f"{number}@127.0.0.1:{port + 1}" for number, port in enumerate(ports, 1))
        self.nodes = [
            Node(number, port, *self.quorum_settings(number, ports), "cluster.id=4L6g3nShT-eMCtK--X86sw",
                 f"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{port + 1}")
            for number, port in enumerate(ports, 1)]
        self.address = ",".join(node.address for node in self.nodes)

    def quorum_settings(self, _number, _ports):
        return [f"controller.quorum.voters={self.voters}"]

    def join(self, *overrides):
        """One more broker, without a vote."""
        number = len(self.nodes) + 1
        port = free_port()
        node = Node(number, port, f"controller.quorum.voters={self.voters}", "process.roles=broker",
                    f"listeners=PLAINTEXT://127.0.0.1:{port}", *overrides)
        self.nodes.append(node)
        node.start()
        return node

    def __enter__(self):
        try:
            start_together(self.nodes)
        except BaseException as problem:
            self.__exit__(type(problem))
            raise
        return self

    def __exit__(self, kind, *_):
        for node in self.nodes:
            node.__exit__(kind)
