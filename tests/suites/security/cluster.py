# SPDX-License-Identifier: Apache-2.0
"""Three nodes that trust nobody, and each other only after proof: brokers and controllers meet over TLS, with names and
passwords or with certificates; the leader is killed meanwhile."""
import contextlib
import os

import world
from tests.support import harness
from tests.support.kafka import suite
from tests.support.kafka.suite import equal
from world import Certificates, Door, plain_login, scram_login

ADMIN, NODE = ("admin", "admin-secret"), ("node", "node-secret")
RECORDS = 2000
TOPICS = "org.apache.kafka.tools.TopicCommand"


class Node(harness.Broker):
    """`settings` adds how nodes prove who they are."""

    def __init__(self, number, ports, folder, settings):
        super().__init__(directory=os.path.join(folder, f"node-{number}"))
        os.makedirs(self.directory)
        self.port, controller = ports[number - 1]
        self.address = f"127.0.0.1:{self.port}"
        voters = ",".join(f"{at}@127.0.0.1:{port[1]}" for at, port in enumerate(ports, 1))
        self.settings = {
            "node.id": number,
            "process.roles": "broker,controller",
            "cluster.id": "4L6g3nShT-eMCtK--X86sw",
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.voters": voters,
            "listeners": f"CLIENT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{controller}",
            "inter.broker.listener.name": "CLIENT",
            "log.dirs": self.data,
            "admin.listener": "",
            "default.replication.factor": 3,
            "min.insync.replicas": 2,
            "offsets.topic.replication.factor": 3,
            "authorizer.class.name": world.AUTHORIZER,
        } | settings

    def command(self):
        file = os.path.join(self.directory, "server.properties")
        with open(file, "w") as text:
            text.write(world.properties(self.settings))
        return [harness.OTTLA, "start", file]


@contextlib.contextmanager
def cluster(folder, settings):
    ports = [(first, first + 1) for first in (harness.free_port(following=1) for _ in range(3))]
    nodes = [Node(number, ports, folder, settings) for number in (1, 2, 3)]
    with contextlib.ExitStack() as running:
        for node in nodes:
            running.push(node.__exit__)
        harness.start_together(nodes)
        yield nodes


def stores(certificates, name):
    return {"ssl.keystore.location": certificates[f"{name}.p12"], "ssl.keystore.password": world.PASSWORD,
            "ssl.truststore.location": certificates["trust.p12"], "ssl.truststore.password": world.PASSWORD}


def survives(nodes, door):
    """Records are written while the leader of their partition dies, and all of them are there."""
    door.tool(TOPICS, "--create", "--topic", "t", "--partitions", "1", "--replication-factor", "3")
    half = "".join(f"record {number}\n" for number in range(RECORDS // 2)).encode()
    equal(0, door.kcat("-P", "-t", "t", "-X", "acks=all", stdin=half, timeout=60).returncode, "kcat")
    told = door.tool(TOPICS, "--describe", "--topic", "t")
    leader = int(told.split("Leader: ")[1].split()[0])
    nodes[leader - 1].kill()
    door.address = ",".join(f"localhost:{node.port}" for node in nodes if node.process)
    equal(0, door.kcat("-P", "-t", "t", "-X", "acks=all", stdin=half, timeout=60).returncode, "kcat after the kill")
    read = door.kcat("-C", "-e", "-q", "-o", "beginning", "-t", "t", timeout=60).stdout
    equal(half + half, read, "records")


def run(checks, folder):
    if suite.TARGET == "kafka":
        return
    certificates = Certificates(f"{folder}/cluster").issue("node", "/CN=node/O=Ottla").issue("admin", "/CN=admin/O=Ottla")
    users = "".join(f' user_{name}="{password}"' for name, password in (ADMIN, NODE))
    with_passwords = stores(certificates, "node") | {
        "listener.security.protocol.map": "CLIENT:SASL_SSL,CONTROLLER:SASL_SSL",
        "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-512",
        "sasl.mechanism.inter.broker.protocol": "SCRAM-SHA-512",
        "sasl.mechanism.controller.protocol": "PLAIN",
        "listener.name.client.scram-sha-512.sasl.jaas.config": scram_login(NODE),
        "listener.name.client.plain.sasl.jaas.config": plain_login(NODE, users),
        "listener.name.controller.plain.sasl.jaas.config": plain_login(NODE, users),
        "ottla.first.users": f"{':'.join(NODE)};{':'.join(ADMIN)}",
        "super.users": "User:node;User:admin"}
    with checks.check("three nodes meet with passwords over TLS, and lose a leader"), \
            cluster(f"{folder}/passwords", with_passwords) as nodes:
        door = Door(nodes[0], certificates, "SASL_SSL", "SCRAM-SHA-512", ADMIN, address=f"localhost:{nodes[0].port}")
        survives(nodes, door)
    with_certificates = stores(certificates, "node") | {
        "listener.security.protocol.map": "CLIENT:SSL,CONTROLLER:SSL",
        "ssl.client.auth": "required",
        "super.users": "User:O=Ottla,CN=node;User:O=Ottla,CN=admin"}
    with checks.check("three nodes meet with certificates, and lose a leader"), \
            cluster(f"{folder}/certificates", with_certificates) as nodes:
        survives(nodes, Door(nodes[0], certificates, "SSL", client="admin", address=f"localhost:{nodes[0].port}"))
