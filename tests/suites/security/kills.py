# SPDX-License-Identifier: Apache-2.0
"""Three nodes that meet over TLS, with passwords or with certificates, while they are killed in turn under an
idempotent writer (librdkafka) who has only the permissions that he needs. Their audit logs go to one topic meanwhile.
OTTLA_KILLS=N kills more often."""
import contextlib
import json
import os
import subprocess
import threading

import audit
import either
from doors import TOPICS
from either import ADMIN, NODE
from rules import ACLS
from tests.support.harness import wait_until
from tests.support.kafka import suite
from tests.support.kafka.suite import equal
from world import Certificates, Door

WRITER = ("writer", "writer-secret")
KILLS = int(os.environ.get("OTTLA_KILLS", 6))
PARTITIONS = 3


def read_all(door, topic, *more):
    return door.kcat("-C", "-e", "-q", "-o", "beginning", "-t", topic, *more, timeout=120).stdout


@contextlib.contextmanager
def writing(door, topic):
    """Numbers are written all the while; afterwards each must be there once, in order within its partition."""
    options = door.native | {"enable.idempotence": "true", "reconnect.backoff.max.ms": 200}
    words = [word for name, value in options.items() for word in ("-X", f"{name}={value}")]
    kcat = subprocess.Popen(["kcat", "-b", door.address, *words, "-P", "-E", "-t", topic], bufsize=0,
                            stdin=subprocess.PIPE, stderr=subprocess.DEVNULL)
    ending, sent = threading.Event(), []

    def feed():
        while not ending.wait(0.01):
            kcat.stdin.write(b"%01000d\n" % len(sent))  # kcat reads a kibibyte at a time.
            sent.append(len(sent))
    feeder = threading.Thread(target=feed)
    feeder.start()
    try:
        yield
        ending.set()
        feeder.join()
        kcat.stdin.close()
        equal(0, kcat.wait(300), "the exit code of kcat")
    finally:
        ending.set()
        kcat.kill()
    found = [[int(line) for line in read_all(door, topic, "-p", str(index)).split()] for index in range(PARTITIONS)]
    assert sorted(sum(found, [])) == sent, f"{len(sent)} records were written, {sum(map(len, found))} are there"
    assert all(numbers == sorted(numbers) for numbers in found), "records are out of order"


def wait_for_writes(door, topic):
    """Until every partition has grown."""
    def ends():
        asked = [word for index in range(PARTITIONS) for word in ("-t", f"{topic}:{index}:-1")]
        last_words = [line.split()[-1] for line in sorted(door.kcat("-Q", *asked).stdout.splitlines())]
        return [int(word) for word in last_words if word.isdigit()]  # During a failover kcat prints an error instead.

    seen = []

    def has_grown():
        if len(now := ends()) == PARTITIONS and min(now) >= 0:
            seen.append(now)
        return seen and all(last > first for first, last in zip(seen[0], seen[-1]))
    wait_until(has_grown, what="more records")


def wait_in_sync(door, topic):
    def sizes():
        topics = json.loads(door.kcat("-L", "-J", "-t", topic).stdout or "{}").get("topics", [])
        return [len(partition["isrs"]) for one in topics for partition in one["partitions"]]
    wait_until(lambda: sizes() == [3] * PARTITIONS, what="all replicas in sync")


def survive_kills(nodes, admin, writer, principal, kills):
    admin.tool(TOPICS, "--create", "--topic", "t", "--partitions", PARTITIONS)
    admin.tool(ACLS, "--add", "--allow-principal", principal, "--operation", "Read", "--operation", "Write", "--topic",
               "t")
    with writing(writer, "t"):
        for turn in range(kills):
            wait_in_sync(admin, "t")
            wait_for_writes(admin, "t")
            node = nodes[turn % len(nodes)]
            node.kill()
            wait_for_writes(admin, "t")
            node.start()


def check_audit(nodes, admin, principal, mechanism):
    def has_logins():
        lines = read_all(admin, "audit").splitlines()
        return all(audit.matching(lines, node=node.number, principal=principal, mechanism=mechanism)
                   and len({event["seq"] for event in audit.matching(lines, node=node.number, event="start")}) > 1
                   for node in nodes)
    wait_until(has_logins, what="logins and restarts of every node in the audit topic")
    audit.assert_intact(stdin=read_all(admin, "audit"))


def addresses(nodes):
    return ",".join(node.address for node in nodes)


def run(checks, folder):
    if suite.TARGET == "kafka":
        return
    certificates = Certificates(f"{folder}/kills").issue("node", "/CN=node").issue("writer", "/CN=writer")
    common = either.stores(certificates, "node") | {"ottla.audit.topic": "audit"}
    with_passwords = common | either.plain_everywhere("SASL_SSL") | either.scram_for_clients() | {
        "sasl.mechanism.inter.broker.protocol": "SCRAM-SHA-512",
        "ottla.first.users": ";".join(map(":".join, (NODE, ADMIN, WRITER)))}
    with checks.check(f"three nodes with SASL_SSL everywhere lose no record and no audit chain in {KILLS} kills"), \
            either.cluster(["ottla"] * 3, with_passwords) as nodes:
        admin, writer = (Door(nodes[0], certificates, "SASL_SSL", "SCRAM-SHA-512", user, address=addresses(nodes))
                         for user in (ADMIN, WRITER))
        survive_kills(nodes, admin, writer, "User:writer", KILLS)
        check_audit(nodes, admin, "User:node", "SCRAM-SHA-512")
    with_certificates = common | {"listener.security.protocol.map": "CLIENT:SSL,CONTROLLER:SSL",
                                  "ssl.client.auth": "required", "super.users": "User:CN=node"}
    with checks.check("the same with mutual TLS everywhere, each node killed once"), \
            either.cluster(["ottla"] * 3, with_certificates) as nodes:
        admin, writer = (Door(nodes[0], certificates, "SSL", client=name, address=addresses(nodes))
                         for name in ("node", "writer"))
        survive_kills(nodes, admin, writer, "User:CN=writer", len(nodes))
        check_audit(nodes, admin, "User:CN=node", "TLS")
