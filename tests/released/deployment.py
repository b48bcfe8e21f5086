# SPDX-License-Identifier: Apache-2.0
"""One or three nodes of the binary in $OTTLA, and a client that finds leaders and coordinators among them."""

import contextlib
import json
import pathlib
import signal
import subprocess
import time

from tests.integration.messages import Connection, error_codes
from tests.released import archive
from tests.support.harness import OTTLA, Broker, free_port, start_together

HOST = "127.0.0.1"
TIMEOUT_SECONDS = 30
INT32_MAX = 2**31 - 1
CLUSTER_ID = "4L6g3nShT-eMCtK--X86sw"
# Unknown topic, leader or coordinator not there yet, too few replicas, concurrent transactions, offset not available.
RETRIABLE = {3, 5, 6, 14, 15, 16, 19, 51, 78, 100}
GROUP, TRANSACTION = 0, 1
# The archives get older every day, so nothing in them may expire.
SETTINGS = [
    "ottla.shards=2",
    "log.retention.ms=-1",
    "log.cleaner.backoff.ms=50",
    f"offsets.retention.minutes={INT32_MAX}",
    f"transaction.max.timeout.ms={INT32_MAX}",
    f"transactional.id.expiration.ms={INT32_MAX}",
    "offsets.topic.num.partitions=3",
    "transaction.state.log.num.partitions=3",
    "share.coordinator.state.topic.num.partitions=3",
    "group.initial.rebalance.delay.ms=0",
    "group.streams.initial.rebalance.delay.ms=0",
    "auto.create.topics.enable=false",
]
PROTOCOL_MAP = (
    "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT"
)
SECURITY = [
    "controller.listener.names=CONTROLLER",
    PROTOCOL_MAP,
    "inter.broker.listener.name=PLAINTEXT",
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:ANONYMOUS",
    "sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512",
    f"cluster.id={CLUSTER_ID}",
]
# The features of a release are the names of its APIs and of its broker settings.
REMOTE_STORE, REGISTRY, REST_PROXY = "ottla.remote.storage", "schema.registry.listener", "ottla.rest.listener"
TRASH, RESTORE_POINTS = "ottla.trash.retention.ms", "ottla.backup.retention.ms"
MIRRORS = TRASH  # They came with the same release, and have no broker setting.
CONTINUOUS_BACKUP = "ottla.backup.continuous"
VISIBLE_JOURNAL = "ottla.address.change.delay.ms"  # It came with the same release as the folder ottla-journal.
CENTURY_MS = 100 * 365 * 86_400_000
REMOTE_STORE_SETTINGS = [
    "remote.log.manager.task.interval.ms=200",
    # It removes the files of a segment that was uploaded before it was flushed.
    "log.retention.check.interval.ms=5000",
    "rlmm.config.remote.log.metadata.topic.num.partitions=2",
    "ottla.backup.key=backup-key",
]


class NotYet(AssertionError):
    """A condition that may still come true."""


def eventually(attempt, timeout=TIMEOUT_SECONDS):
    """Calls `attempt` until it no longer raises NotYet."""
    deadline = time.monotonic() + timeout
    while True:
        try:
            return attempt()
        except NotYet:
            if time.monotonic() > deadline:
                raise
        time.sleep(0.05)


def expect(condition, message):
    if not condition:
        raise NotYet(message)


class Node(Broker):
    def __init__(self, number, directory, ports):
        super().__init__(directory=str(directory))
        self.number, self.ports, self.port = number, ports, ports["PLAINTEXT"]
        self.wrapper = []

    def options(self):
        pairs = [f"node.id={self.number}", f"log.dirs=node-{self.number}", *self.overrides]
        return [word for pair in pairs for word in ("--override", pair)]

    def command(self):
        return [*self.wrapper, OTTLA, "start", *self.options()]

    def run_offline(self, *words):
        """Runs a command that takes the node's configuration."""
        words = [OTTLA, *words, *self.options(), "--output", "json"]
        return subprocess.run(words, capture_output=True, text=True, cwd=self.directory, timeout=60)


class Deployment(contextlib.ExitStack):
    """Node N keeps its data in `directory`/node-N. With `basic` it has one PLAINTEXT listener and no security.
    With `dynamic`, node 1 is the only voter at first. It has the remote store, the schema registry and the REST proxy
    if they are among `features`."""

    def __init__(
        self, directory, count, *settings, features=(), basic=False, tls=False, dynamic=False, host=HOST, replicas=None
    ):
        super().__init__()
        self.directory, self.features = pathlib.Path(directory), features
        self.host, self.replicas, self.connections = host, replicas or count, {}
        listeners = ["PLAINTEXT"] if basic else ["PLAINTEXT", "SASL_PLAINTEXT", "CONTROLLER"] + ["SSL"] * tls
        ports = iter(range(free_port(following=7 * count), 65536))
        self.nodes = [
            Node(number, directory, {name: next(ports) for name in [*listeners, "http", "registry", "rest"]})
            for number in range(1, count + 1)
        ]
        voters = ",".join(f"{node.number}@{host}:{node.ports.get('CONTROLLER')}" for node in self.nodes)
        bootstrap = f"controller.quorum.bootstrap.servers={host}:{self.nodes[0].ports.get('CONTROLLER')}"
        for node in self.nodes:
            node.overrides = [
                "listeners=" + ",".join(f"{name}://{host}:{node.ports[name]}" for name in listeners),
                f"admin.listener={host}:{node.ports['http']}",
                f"offsets.topic.replication.factor={self.replicas}",
                f"transaction.state.log.replication.factor={self.replicas}",
                f"share.coordinator.state.topic.replication.factor={self.replicas}",
                *SETTINGS,
                *([] if basic else SECURITY),
                *([f"controller.quorum.voters={voters}"] if count > 1 and not dynamic else []),
                *([bootstrap] if dynamic and node.number > 1 else []),
                *self.feature_settings(node),
                *(setting.replace("{node}", str(node.number)) for setting in settings),
            ]

    def feature_settings(self, node):
        yield from (f"{name}={CENTURY_MS}" for name in (TRASH, RESTORE_POINTS) if name in self.features)
        if MIRRORS in self.features:
            yield f"default.replication.factor={self.replicas}"
        if REMOTE_STORE in self.features:
            # A store with restore points records its path, which must be the same wherever an archive is unpacked.
            parent = "/proc/self/cwd" if RESTORE_POINTS in self.features else self.directory
            yield f"{REMOTE_STORE}={parent}/{archive.STORE}"
            yield f"rlmm.config.remote.log.metadata.topic.replication.factor={self.replicas}"
            yield from REMOTE_STORE_SETTINGS
        if REGISTRY in self.features:
            yield f"{REGISTRY}={self.host}:{node.ports['registry']}"
            yield "schema.registry.allow.anonymous=true"
        if REST_PROXY in self.features:
            yield f"{REST_PROXY}={self.host}:{node.ports['rest']}"

    def __enter__(self):
        if REMOTE_STORE in self.features:
            (self.directory / archive.STORE).mkdir(exist_ok=True)
        for node in self.nodes:
            self.push(node.__exit__)
        self.callback(self.disconnect)
        with contextlib.ExitStack() as on_failure:
            on_failure.push(self.__exit__)
            self.start()
            on_failure.pop_all()
        return self

    def start(self):
        start_together(self.nodes)

    def stop(self):
        self.disconnect()
        for node in self.nodes:
            node.stop()

    def kill(self):
        """All at the same moment: no node sees another one die."""
        running = [node for node in self.nodes if node.process]
        for node in running:
            node.process.send_signal(signal.SIGSTOP)
        for node in running:
            node.kill()
        self.disconnect()

    def disconnect(self):
        while self.connections:
            self.connections.popitem()[1].close()

    def connect(self, number, listener="PLAINTEXT"):
        return Connection(self.nodes[number - 1].ports[listener], host=self.host)

    def connection(self, number):
        if number not in self.connections:
            self.connections[number] = self.connect(number)
        return self.connections[number]

    def call(self, api, version, fields, node=1, allowed=()):
        """A response without errors. `node` is a node id, or a function that is called for one before each attempt."""

        def attempt():
            response = self.connection(node() if callable(node) else node).call(api, version, fields)
            errors = error_codes(response) - {0, *allowed}
            assert errors <= RETRIABLE, f"{api} {fields} failed: {response}"
            expect(not errors, f"{api} {fields} failed: {response}")
            return response

        return eventually(attempt)

    def cli(self, *words):
        """The parsed output of a command. If the command fails, this raises NotYet."""
        words = [OTTLA, *words, "--bootstrap-server", f"{self.host}:{self.nodes[0].port}", "--output", "json"]
        done = subprocess.run(words, capture_output=True, text=True, timeout=60)
        expect(done.returncode == 0, f"{words} failed: {done.stderr}")
        return json.loads(done.stdout or "null")

    def leader(self, topic, partition):
        def find():
            rows = self.call("Metadata", 12, {"topics": [{"name": topic}]})["topics"][0]["partitions"]
            leader = next(row["leader_id"] for row in rows if row["partition_index"] == partition)
            expect(leader > 0, f"{topic}-{partition} has no leader")
            return leader

        return find

    def coordinator(self, key, kind=GROUP):
        return lambda: self.call("FindCoordinator", 1, {"key": key, "key_type": kind})["node_id"]
