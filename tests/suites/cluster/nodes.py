# SPDX-License-Identifier: Apache-2.0
"""Three real nodes, each in a network namespace of its own: killed, stopped with SIGSTOP, cut off from each other.

A link is cut one way by telling a node a hardware address that nobody has: what it sends is lost without a word, as on
a real network, and connections stay open. All of it lives in the namespaces of this process (see `run`) and ends with it.
"""
import contextlib
import os
import pathlib
import signal
import subprocess
import sys
import time

from tests.integration.wire import Wire
from tests.support.harness import OTTLA, Broker, run

ROOT = pathlib.Path(__file__).resolve().parents[3]
KAFKA = str(ROOT / "tests/support/kafka/kafka.sh")
COUNT = 3
CLIENT_PORT, CONTROLLER_PORT = 9092, 9093
NOBODY = "02:00:00:00:00:ff"
# As a stock compose file has them; every time limit is the default.
SETTINGS = {
    "process.roles": "broker,controller",
    "controller.listener.names": "CONTROLLER",
    "inter.broker.listener.name": "PLAINTEXT",
    "cluster.id": "4L6g3nShT-eMCtK--X86sw",
    "default.replication.factor": 3,
    "min.insync.replicas": 2,
    "auto.create.topics.enable": "false",  # A question about a topic would make it.
    "offsets.topic.replication.factor": 3,
    "transaction.state.log.replication.factor": 3,
    "transaction.state.log.min.isr": 2,
}


def address(number):
    return f"10.71.0.{number}"


def ip(*words):
    run("ip", *words)


class Node(Broker):
    START_LIMIT = 60

    def __init__(self, number):
        super().__init__()
        self.number, self.space = number, f"node-{number}"
        self.host, self.port = address(number), CLIENT_PORT
        self.address = f"{self.host}:{self.port}"
        ip("netns", "add", self.space)
        ip("link", "add", f"port-{number}", "type", "veth", "peer", "name", "eth0", "netns", self.space)
        ip("link", "set", f"port-{number}", "master", "switch", "up")
        for words in (["link", "set", "lo", "up"], ["addr", "add", f"{self.host}/24", "dev", "eth0"],
                      ["link", "set", "eth0", "up"]):
            ip("-n", self.space, *words)

    def settings(self):
        return SETTINGS | {
            "node.id": self.number,
            "controller.quorum.voters": ",".join(
                f"{number}@{address(number)}:{CONTROLLER_PORT}" for number in range(1, COUNT + 1)),
            "listeners": f"PLAINTEXT://{self.host}:{CLIENT_PORT},CONTROLLER://{self.host}:{CONTROLLER_PORT}",
            "log.dirs": self.data,
        }

    def command(self):
        words = ["ip", "netns", "exec", self.space, OTTLA, "start"]
        for name, value in self.settings().items():
            words += ["--override", f"{name}={value}"]
        return words

    def pause(self):
        self.process.send_signal(signal.SIGSTOP)

    def resume(self):
        self.process.send_signal(signal.SIGCONT)

    def stop_talking_to(self, other):
        ip("-n", self.space, "neigh", "replace", other.host, "lladdr", NOBODY, "dev", "eth0", "nud", "permanent")

    def talk_to(self, other):
        ip("-n", self.space, "neigh", "del", other.host, "dev", "eth0")

    def wire(self, timeout=2):
        return Wire(self.port, timeout, self.host)


class Cluster:
    def __init__(self, kinds=(Node,) * COUNT):
        self.kinds = kinds

    def __enter__(self):
        ip("link", "set", "lo", "up")
        ip("link", "add", "switch", "type", "bridge")
        ip("addr", "add", f"{address(100)}/24", "dev", "switch")
        ip("link", "set", "switch", "up")
        self.nodes = [kind(number) for number, kind in enumerate(self.kinds, 1)]
        started = [node.spawn() for node in self.nodes]
        for node, (ready, ended) in zip(self.nodes, started):
            if not ready.wait(node.START_LIMIT) or ended.is_set():
                self.__exit__(AssertionError)
                raise AssertionError(f"node {node.number} did not start")
        self.bootstrap = ",".join(node.address for node in self.nodes)
        return self

    def __exit__(self, kind, *_):
        for node in self.nodes:
            node.__exit__(kind)
            ip("link", "del", f"port-{node.number}")
            ip("netns", "del", node.space)
        ip("link", "del", "switch")

    def others(self, node):
        return [other for other in self.nodes if other is not node]

    def create_topic(self, topic, partitions, configs=(), replicas=COUNT):
        with contextlib.closing(self.nodes[0].wire(60)) as wire:
            wire.create_topic(topic, partitions, configs, replicas)
        self.wait_in_sync(topic)

    def ask(self, question, of=None):
        """The first answer that some node gives; `question` takes a Wire."""
        for node in of or self.nodes:
            with contextlib.suppress(OSError), contextlib.closing(node.wire()) as wire:
                return question(wire)
        return None

    def active_controller(self):
        """Of those who think that they know, the node that leads the quorum."""
        for node in self.nodes:
            leader = self.ask(Wire.active_controller, [node])
            if leader and leader > 0:
                return self.nodes[leader - 1]
        raise AssertionError("nobody knows who leads the quorum")

    def leader_of(self, topic, partition):
        found = self.ask(lambda wire: wire.partitions(topic)) or {}
        leader = found.get(partition, (-1,))[0]
        return self.nodes[leader - 1] if leader > 0 else None

    def wait_in_sync(self, topic, limit=60):
        """Until every node says that every partition has all its replicas in sync, under the same leaders: one that
        was paused or cut off believes what it knew for a moment."""
        until = time.monotonic() + limit
        found = None
        while time.monotonic() < until:
            found = [self.ask(lambda wire: wire.partitions(topic), [node]) for node in self.nodes]
            first = found[0]
            if first and found.count(first) == len(found) and all(
                    leader > 0 and len(in_sync) == len(replicas) for leader, replicas, in_sync in first.values()):
                return
            time.sleep(0.1)
        raise AssertionError(f"{limit} s later replicas of {topic} are not in sync: {found}")


def enter_own_network():
    """This program again, in a network and a mount table of its own, which end with it."""
    if os.environ.get("OTTLA_OWN_NETWORK"):
        for folder in ("/run", "/dev/shm"):  # Names of namespaces; what libfaketime leaves behind.
            subprocess.run(["mount", "-t", "tmpfs", "none", folder], check=True)
        return
    # From there no registry can be reached.
    subprocess.run([ROOT / "dev", "install", "iproute2", "kcat", "libfaketime", "e2fsprogs"], check=True)
    subprocess.run([KAFKA, "install"], check=True)
    os.environ["OTTLA_OWN_NETWORK"] = "1"
    os.execvp("unshare", ["unshare", "--net", "--mount", sys.executable, *sys.argv])
