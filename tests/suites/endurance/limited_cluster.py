# SPDX-License-Identifier: Apache-2.0
"""Three nodes with two log directories each, under limits on memory, descriptors and threads. What expires after days
by default expires after seconds here."""

import concurrent.futures
import contextlib
import pathlib
import re
import shutil
import tempfile
import urllib.request

from tests.integration.control_group import Group
from tests.integration.messages import APIS, Connection
from tests.integration.registry_client import with_listeners
from tests.support.harness import LocalCluster, free_port, run, wait_until

MEMORY_BYTES, DESCRIPTORS, THREADS = 1 << 30, 4096, 48
TOMBSTONE_SECONDS = 8
# Longer than a failover on a busy machine, because the retry of an expired producer is stored again.
PRODUCER_SECONDS = 30
SETTINGS = {
    "ottla.shards": 2,
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
    "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT",
    "ssl.keystore.type": "PEM",
    "ssl.keystore.location": "node.pem",
    "auto.create.topics.enable": "false",
    "producer.id.expiration.ms": PRODUCER_SECONDS * 1000,
    "log.cleaner.delete.retention.ms": TOMBSTONE_SECONDS * 1000,
    "transactional.id.expiration.ms": 120_000,
    "offsets.retention.minutes": 1,
    "offsets.retention.check.interval.ms": 2000,
    "log.retention.check.interval.ms": 2000,
    "log.cleaner.backoff.ms": 1000,
    "offsets.topic.num.partitions": 4,
    "transaction.state.log.num.partitions": 4,
    "rlmm.config.remote.log.metadata.topic.num.partitions": 4,
    "share.coordinator.state.topic.num.partitions": 4,
    "metadata.log.max.record.bytes.between.snapshots": 8 << 20,
    "metadata.log.segment.bytes": 8 << 20,
    "metadata.max.retention.bytes": 16 << 20,
}
# A sanitizer makes a node several times slower and larger.
SANITIZED_SETTINGS = {
    "ottla.memory.bytes": MEMORY_BYTES // 2,
    "ottla.shard.timeout.ms": 60_000,
    "broker.session.timeout.ms": 18_000,
    "controller.quorum.fetch.timeout.ms": 20_000,
}


def wait_for(condition, what, seconds=180):
    """With a limit and a pause for nodes that are under load."""
    return wait_until(condition, seconds, what=what, pause=0.25)


def metrics(node):
    """[(name, labels, value)]"""
    with urllib.request.urlopen(f"http://127.0.0.1:{node.admin}/metrics?topics=false", timeout=60) as page:
        rows = re.findall(r"(?m)^(\w+)(?:\{(.*)\})? (\S+)$", page.read().decode())
    return [(name, labels, float(value)) for name, labels, value in rows]


def metric(node, wanted):
    return sum(value for name, _, value in metrics(node) if name == wanted)


class LimitedCluster(LocalCluster):
    def __init__(self, is_sanitized):
        super().__init__()
        self.memory_bytes = MEMORY_BYTES * (6 if is_sanitized else 1)
        settings = SETTINGS | (SANITIZED_SETTINGS if is_sanitized else {})
        self.away = None
        self.groups = contextlib.ExitStack()
        key = run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=node", "-keyout", "-")
        settings["ottla.remote.storage"] = self.groups.enter_context(tempfile.TemporaryDirectory())
        for node in self.nodes:
            pathlib.Path(node.directory, "node.pem").write_bytes(key.stdout)
            node.tls_port = free_port()
            node.log_dirs = [f"{node.directory}/disk-{number}" for number in (1, 2)]
            ports = {"PLAINTEXT": node.port, "CONTROLLER": node.port + 1, "SSL": node.tls_port}
            listeners = ",".join(f"{name}://127.0.0.1:{port}" for name, port in ports.items())
            own = {"listeners": listeners, "log.dirs": ",".join(node.log_dirs)}
            node.overrides += [f"{name}={value}" for name, value in (settings | own).items()]
            with_listeners(node)
            group = Group(self.memory_bytes, f"endurance-{node.number}")
            self.groups.callback(group.remove)
            group.limit_tasks(THREADS)
            node.command = group.inside(["prlimit", f"--nofile={DESCRIPTORS}", *node.command()]).copy

    def __exit__(self, *_):
        with self.groups:
            for node in self.nodes:
                if node.process is not None:
                    node.kill()
            # A file system may wait for its disk to discard each folder, which takes minutes for one log directory.
            disks = [disk for node in self.nodes for disk in node.log_dirs]
            with concurrent.futures.ThreadPoolExecutor(len(disks)) as pool:
                for disk in disks:
                    pool.submit(shutil.rmtree, disk, ignore_errors=True)
            super().__exit__(None)

    def running(self):
        return [node for node in self.nodes if node is not self.away]

    def connect(self, node=None):
        return contextlib.closing(Connection((node or self.running()[0]).port, timeout=120))

    def call(self, api, fields, node=None, version=None):
        with self.connect(node) as connection:
            return connection.call(api, APIS[api].versions[1] if version is None else version, fields)

    def succeed(self, api, fields, node=None, version=None):
        with self.connect(node) as connection:
            return connection.succeed(api, APIS[api].versions[1] if version is None else version, fields)

    def create(self, names, partitions=1, configs=None):
        rows = [{"name": name, "value": str(value)} for name, value in (configs or {}).items()]
        topics = [{"name": n, "num_partitions": partitions, "replication_factor": 3, "configs": rows} for n in names]
        for first in range(0, len(topics), 4000):
            self.succeed("CreateTopics", {"topics": topics[first : first + 4000]}, version=4)

    def configure(self, kind, names, configs, node=None):
        rows = [{"name": name, "value": str(value)} for name, value in configs.items()]
        resources = [{"resource_type": kind, "resource_name": name, "configs": rows} for name in names]
        self.succeed("IncrementalAlterConfigs", {"resources": resources}, node)

    def partitions(self, topics, node=None):
        """{(topic, index): its row in the metadata}"""
        found = self.call("Metadata", {"topics": [{"name": name} for name in topics]}, node)["topics"]
        return {(topic["name"], row["partition_index"]): row for topic in found for row in topic["partitions"]}

    def coordinator(self, key, kind=0):
        found = self.succeed("FindCoordinator", {"coordinator_keys": [key], "key_type": kind})["coordinators"]
        return self.nodes[found[0]["node_id"] - 1]

    def reassign(self, partitions, replicas):
        rows = [{"name": t, "partitions": [{"partition_index": p, "replicas": replicas}]} for t, p in partitions]
        self.succeed("AlterPartitionReassignments", {"topics": rows})

    def wait_in_sync(self):
        names = {f"ottla_cluster_{state}_partitions" for state in ("under_replicated", "offline", "reassigning")}
        for node in self.nodes:
            wait_for(
                lambda on=node: all(value == 0 for name, _, value in metrics(on) if name in names),
                "all replicas catch up",
            )
