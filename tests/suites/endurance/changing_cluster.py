# SPDX-License-Identifier: Apache-2.0
"""A cluster whose nodes, disks, addresses and store change. A node's file is written anew for each start, as by an
operator who keeps the files current."""

import contextlib
import itertools
import json
import pathlib
import shutil
import tempfile

from limited_cluster import wait_for
from tests.integration.registry_client import Http
from tests.support.harness import OTTLA, Broker, cli, free_port, start_together

SETTINGS = {
    "cluster.id": "4L6g3nShT-eMCtK--X86sw",
    "controller.listener.names": "CONTROLLER",
    "inter.broker.listener.name": "PLAINTEXT",
    "default.replication.factor": 3,
    "min.insync.replicas": 2,
    "auto.create.topics.enable": "false",
    "group.initial.rebalance.delay.ms": 0,
    "ottla.shards": 2,
    "ottla.memory.bytes": 128 << 20,
    "ottla.backup.interval.ms": 2000,
    "ottla.balancer.interval.ms": 500,
    "ottla.balancer.disk.max.percent": 100,
    "remote.log.manager.task.interval.ms": 1000,
    "log.retention.check.interval.ms": 1000,
    "log.cleaner.backoff.ms": 1000,
    "offsets.topic.num.partitions": 2,
    "transaction.state.log.num.partitions": 2,
    "share.coordinator.state.topic.num.partitions": 2,
    "rlmm.config.remote.log.metadata.topic.num.partitions": 2,
}


class ChangingNode(Broker):
    def __init__(self, cluster, number):
        super().__init__(directory=str(cluster.folder / f"node-{number}"))
        self.cluster, self.number = cluster, number
        self.file = pathlib.Path(self.directory, "server.properties")
        self.log_dirs = [pathlib.Path(self.directory, f"disk-{index}") for index in (1, 2)]
        self.file.parent.mkdir()
        self.take_new_address()

    def take_new_address(self):
        self.port, self.registry = free_port(following=1), Http(free_port())
        self.address, self.controller = f"127.0.0.1:{self.port}", f"127.0.0.1:{self.port + 1}"

    def write_file(self):
        own = {
            "node.id": self.number,
            "listeners": f"PLAINTEXT://{self.address},CONTROLLER://{self.controller}",
            "admin.listener": "",
            "schema.registry.listener": self.registry.url,
            "log.dirs": ",".join(map(str, self.log_dirs)),
        }
        self.file.write_text("".join(f"{name}={value}\n" for name, value in (self.cluster.settings() | own).items()))
        return str(self.file)

    def command(self):
        return [OTTLA, "start", self.write_file(), *(f"--override={pair}" for pair in self.overrides)]


class ChangingCluster:
    """It begins with three nodes in a static quorum. `nodes` are its members, and `address` names them."""

    # Clients outlive all their bootstrap servers here. After a full stop, librdkafka would try only those.
    CLIENT_SETTINGS = {"metadata.recovery.strategy": "none"}

    def __init__(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="ottla-procedures-"))
        self.store = self.folder / "store"
        self.store.mkdir()
        self.is_dynamic, self.numbers = False, itertools.count(1)
        self.nodes, self.former_nodes = [], []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for node in self.nodes:
            if node.process is not None:
                node.kill()
        shutil.rmtree(self.folder, ignore_errors=True)

    @property
    def address(self):
        return ",".join(node.address for node in self.nodes)

    def settings(self):
        if self.is_dynamic:
            quorum = {"controller.quorum.bootstrap.servers": ",".join(node.controller for node in self.nodes)}
        else:
            quorum = {"controller.quorum.voters": ",".join(f"{node.number}@{node.controller}" for node in self.nodes)}
        return SETTINGS | quorum | {"ottla.remote.storage": self.store}

    def new_node(self):
        self.nodes.append(ChangingNode(self, next(self.numbers)))
        return self.nodes[-1]

    def retire(self, node):
        """Its disks are gone."""
        self.nodes.remove(node)
        self.former_nodes.append(node)
        shutil.rmtree(node.directory)

    def start_all(self):
        start_together(self.nodes)

    def stop_all(self):
        for node in self.nodes:
            node.stop()

    def run(self, line, check=True, stdin=None):
        """Types `ottla LINE`."""
        return cli(self, *line.split(), check=check, stdin=stdin)

    def rows(self, line):
        return json.loads(self.run(f"{line} --output json").stdout)

    def voters(self):
        return sorted(row["node"] for row in self.rows("quorum describe") if row["role"] != "observer")

    def partitions(self, topics):
        return {(row["topic"], row["partition"]): row for row in self.rows(f"topic describe {' '.join(topics)}")}

    def wait_until_healthy(self):
        with contextlib.suppress(AssertionError):
            return wait_for(lambda: self.run("cluster health", check=False).returncode == 0, "health")
        raise AssertionError("health is not good:\n" + self.run("cluster health", check=False).stdout.decode())
