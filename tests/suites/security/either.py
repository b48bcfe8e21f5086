# SPDX-License-Identifier: Apache-2.0
"""A node that is Ottla or Apache Kafka, from the same server.properties and on the same directory; clusters of them,
and a client for any request."""
import contextlib
import os
import pathlib
import re
import ssl

import world
from tests.integration import messages
from tests.support import harness
from tests.support.kafka import suite

ADMIN, NODE = ("admin", "admin-secret"), ("node", "node-secret")
CLUSTER_ID = "4L6g3nShT-eMCtK--X86sw"
START_LIMIT_SECONDS = 300


def plain_everywhere(protocol, *users):
    """Settings: both listeners ask for a password, of the nodes too."""
    known = "".join(f' user_{name}="{password}"' for name, password in (ADMIN, NODE, *users))
    return {"listener.security.protocol.map": f"CLIENT:{protocol},CONTROLLER:{protocol}",
            "sasl.enabled.mechanisms": "PLAIN",
            "sasl.mechanism.inter.broker.protocol": "PLAIN",
            "sasl.mechanism.controller.protocol": "PLAIN",
            "listener.name.client.plain.sasl.jaas.config": world.plain_login(NODE, known),
            "listener.name.controller.plain.sasl.jaas.config": world.plain_login(NODE, known),
            "super.users": "User:node;User:admin"}


def scram_for_clients():
    return {"listener.name.client.sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-512",
            "listener.name.client.scram-sha-512.sasl.jaas.config": world.scram_login(NODE)}


def stores(certificates, name):
    return {"ssl.keystore.location": certificates[f"{name}.p12"], "ssl.keystore.password": world.PASSWORD,
            "ssl.truststore.location": certificates["trust.p12"], "ssl.truststore.password": world.PASSWORD}


class Client(messages.Connection):
    """`user`: name and password, for PLAIN. `authority`: a PEM file, which turns TLS on. `certificate`: a PEM file with
    its key."""

    def __init__(self, port, user=None, authority=None, certificate=None):
        super().__init__(port, timeout=90)
        if authority:
            context = ssl.create_default_context(cafile=authority)
            if certificate:
                context.load_cert_chain(certificate)
            self.socket = context.wrap_socket(self.socket, server_hostname="localhost")
        if user:
            self.ask("SaslHandshake", 1, mechanism="PLAIN")
            answer = self.ask("SaslAuthenticate", 1, auth_bytes="\0".join(("", *user)))
            if answer["error_code"]:
                raise PermissionError(answer["error_message"])

    def ask(self, api, version, **fields):
        return self.call(api, version, fields)

    def must(self, api, version, **fields):
        """An answer without an error; waits while coordinators load and leaders are elected."""
        return self.succeed(api, version, fields, messages.COORDINATOR_BUSY | set(suite.NO_LEADER))

    def make_topic(self, name, partitions=1):
        """Its id."""
        topic = dict(name=name, num_partitions=partitions, replication_factor=-1)
        return self.must("CreateTopics", 7, topics=[topic], timeout_ms=60_000)["topics"][0]["topic_id"]


class Node(harness.Broker):
    """`system` is "ottla" or "kafka" and may change between two starts. The controller listens on `port` + 1."""

    READY = re.compile(f"{harness.Broker.READY.pattern}|{suite.ApacheKafka.READY.pattern}")

    def __init__(self, system, number, ports, settings):
        super().__init__()
        self.system, self.number, self.port = system, number, ports[number - 1]
        self.address = f"localhost:{self.port}"
        self.settings = {
            "node.id": number,
            "process.roles": "broker,controller",
            "cluster.id": CLUSTER_ID,
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.voters": ",".join(f"{at}@127.0.0.1:{port + 1}" for at, port in enumerate(ports, 1)),
            "listeners": f"CLIENT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{self.port + 1}",
            "inter.broker.listener.name": "CLIENT",
            "log.dirs": self.data,
            "admin.listener": "",
            "default.replication.factor": len(ports),
            "min.insync.replicas": len(ports) // 2 + 1,
            "offsets.topic.replication.factor": len(ports),
            "offsets.topic.num.partitions": 1,
            "share.coordinator.state.topic.replication.factor": len(ports),
            "share.coordinator.state.topic.min.isr": 1,
            "share.coordinator.state.topic.num.partitions": 1,
            "transaction.state.log.replication.factor": len(ports),
            "transaction.state.log.min.isr": 1,
            "transaction.state.log.num.partitions": 1,
            "group.initial.rebalance.delay.ms": 0,
            "authorizer.class.name": world.AUTHORIZER,
        } | settings

    def command(self):
        file = os.path.join(self.directory, "server.properties")
        pathlib.Path(file).write_text(world.properties(self.settings), encoding="utf-8")
        if self.system == "ottla":
            return [harness.OTTLA, "start", file]
        if not os.path.exists(self.data):
            # The metadata.version of a cluster that Ottla creates.
            world.run(suite.KAFKA, "run", "kafka.tools.StorageTool", "format", "--release-version", "4.3", "-t",
                      CLUSTER_ID,
                      "-c", file, timeout=START_LIMIT_SECONDS)
        return ["env", "JAVA_TOOL_OPTIONS=-Dbroker.level=INFO", "TOOL_HEAP=-Xmx512m", suite.KAFKA, "run", "kafka.Kafka",
                file]

    def wait_ready(self, ready, ended):
        assert ready.wait(START_LIMIT_SECONDS) and not ended.is_set(), f"node {self.number} did not start"

    def stop(self):
        self.process.terminate()
        code = self.process.wait(START_LIMIT_SECONDS)
        self._forget()
        suite.equal(suite.ApacheKafka.INTERRUPTED if self.system == "kafka" else 0, code, "the exit code")

    def become(self, system):
        self.stop()
        self.system = system
        self.start()


def cluster(systems, settings):
    ports = [harness.free_port(following=1) for _ in systems]
    return started([Node(system, number, ports, settings) for number, system in enumerate(systems, 1)])


@contextlib.contextmanager
def started(nodes):
    with contextlib.ExitStack() as running:
        for node in nodes:
            running.push(node.__exit__)
        harness.start_together(nodes)
        yield nodes
