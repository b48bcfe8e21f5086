# SPDX-License-Identifier: Apache-2.0
"""Networks that are not loopback: name servers that are silent, long round trips with TLS and SASL, connections that
are reset, and how many connections the nodes open."""
import contextlib
import pathlib
import tempfile
import time
import unittest

from tests.integration.wire import batch
from tests.suites.cluster import faults, nodes
from tests.suites.cluster.name_server import NameServer
from tests.suites.cluster.nodes import CLIENT_PORT, CONTROLLER_PORT, COUNT, Cluster, address, ip
from tests.suites.cluster.writer import Writer
from tests.support.harness import run, wait_until

PEER_PORT = 9094
NAME_SERVERS = (address(101), address(102))
# glibc waits 5 s for a name server, so whatever waits for a single silent one takes longer than this.
NO_LOOKUP_SECONDS = 4


def fences(cluster):
    return [line for node in cluster.nodes for line in node.lines if " was fenced" in line]


def elections(cluster):
    return sum("this node leads the metadata quorum" in line for node in cluster.nodes for line in node.lines)


def opened_connections(node):
    """By this node, since its network namespace was made."""
    text = run("ip", "netns", "exec", node.space, "cat", "/proc/net/snmp").stdout.decode()
    names, values = (line.split() for line in text.splitlines() if line.startswith("Tcp:"))
    return int(values[names.index("ActiveOpens")])


def write_to_all(cluster, topic):
    """One record with acks=all to each partition."""
    def is_taken(partition):
        leader = cluster.leader_of(topic, partition)
        records = batch([b"a"], int(time.time() * 1000))
        return leader and cluster.ask(lambda wire: wire.produce(topic, records, partition=partition)[0] == 0, [leader])

    for partition in cluster.ask(lambda wire: wire.partitions(topic)):
        wait_until(lambda partition=partition: is_taken(partition), 20, what=f"{topic}-{partition} takes a record")


def connections_for_ten_topics(cluster, counted):
    """The first topic has enough partitions to make every shard follow every leader."""
    cluster.create_topic("first", 96, replicas=len(cluster.nodes))
    write_to_all(cluster, "first")
    before = sum(map(opened_connections, counted))
    for number in range(10):
        cluster.create_topic(f"topic-{number}", 12)
        write_to_all(cluster, f"topic-{number}")
    return sum(map(opened_connections, counted)) - before


class Connections(unittest.TestCase):
    def test_topic_creations_open_none(self):
        with Cluster() as cluster:
            self.assertEqual(connections_for_ten_topics(cluster, cluster.nodes), 0)


def name_of(number):
    return f"node-{number}.test"


class NamedNode(nodes.Node):
    """Other nodes know it by name only. It has a resolv.conf of its own, in the mount namespace of `ip netns exec`."""

    def settings(self):
        name = name_of(self.number)
        voters = (f"{number}@{name_of(number)}:{CONTROLLER_PORT}" for number in range(1, COUNT + 1))
        return super().settings() | {
            "controller.quorum.voters": ",".join(voters),
            "listeners": f"PLAINTEXT://:{CLIENT_PORT},CONTROLLER://:{CONTROLLER_PORT}",
            "advertised.listeners": f"PLAINTEXT://{name}:{CLIENT_PORT},CONTROLLER://{name}:{CONTROLLER_PORT}",
        }

    def command(self):
        file = pathlib.Path(self.directory, "resolv.conf")
        file.write_text("".join(f"nameserver {server}\n" for server in NAME_SERVERS), encoding="utf-8")
        words = super().command()
        return [*words[:4], "sh", "-c", 'mount --bind "$0" /etc/resolv.conf && exec "$@"', str(file), *words[4:]]

    def move_to(self, host):
        ip("-n", self.space, "addr", "flush", "dev", "eth0")
        ip("-n", self.space, "addr", "add", f"{host}/24", "dev", "eth0")
        self.host, self.address = host, f"{host}:{self.port}"


class Names(unittest.TestCase):
    def setUp(self):
        self.records = {name_of(number): [address(number)] for number in range(1, COUNT + 1)}
        self.servers = []
        ip("link", "set", "lo", "up")
        for server in NAME_SERVERS:
            ip("addr", "add", f"{server}/32", "dev", "lo")
            self.addCleanup(ip, "addr", "del", f"{server}/32", "dev", "lo")
            self.servers.append(NameServer(server, self.records))
            self.addCleanup(self.servers[-1].close)

    @contextlib.contextmanager
    def within(self, seconds):
        began = time.monotonic()
        yield
        print(f"         {time.monotonic() - began:.2f} s", flush=True)
        self.assertLess(time.monotonic() - began, seconds)

    def test_a_topic_is_created_and_written_while_the_first_server_is_silent(self):
        with Cluster((NamedNode,) * COUNT) as cluster:
            cluster.create_topic("old", 1)
            self.servers[0].is_silent = True
            time.sleep(6)  # Cached addresses expire.
            with self.within(NO_LOOKUP_SECONDS):
                cluster.create_topic("new", 12)
                write_to_all(cluster, "new")
                write_to_all(cluster, "old")
            self.assertEqual(fences(cluster), [])

    def test_the_name_of_a_dead_controller_delays_neither_the_election_nor_a_stop(self):
        with Cluster((NamedNode,) * COUNT) as cluster:
            cluster.create_topic("t", COUNT)
            dead = cluster.active_controller()
            for server in self.servers:
                server.ignored.add(name_of(dead.number))
            time.sleep(6)
            with self.within(NO_LOOKUP_SECONDS):
                dead.kill()
                write_to_all(cluster, "t")
            # After a restart it has no address for that name at all.
            survivor = cluster.others(dead)[0]
            survivor.kill()
            survivor.start()
            with self.within(NO_LOOKUP_SECONDS):
                survivor.stop()

    def test_a_node_that_returns_with_another_address_is_found(self):
        with Cluster((NamedNode,) * COUNT) as cluster:
            cluster.create_topic("t", COUNT)
            node = cluster.active_controller()
            node.kill()
            node.move_to(address(50))
            write_to_all(cluster, "t")
            # Nothing answers at the first of its addresses.
            self.records[name_of(node.number)] = [address(49), address(50)]
            node.start()
            with self.within(NO_LOOKUP_SECONDS):
                cluster.create_topic("new", COUNT)
                write_to_all(cluster, "new")


def secured(certificate):
    """Nodes that use TLS and SASL with each other; clients have a plaintext listener."""
    login = ('org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="secret" '
             'user_node="secret";')

    class SecuredNode(faults.FaultyNode):
        def settings(self):
            own = super().settings()
            return own | {
                "listeners": f"{own['listeners']},PEERS://{self.host}:{PEER_PORT}",
                "inter.broker.listener.name": "PEERS",
                "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,PEERS:SASL_SSL,CONTROLLER:SASL_SSL",
                "sasl.enabled.mechanisms": "PLAIN",
                "sasl.mechanism.inter.broker.protocol": "PLAIN",
                "sasl.mechanism.controller.protocol": "PLAIN",
                "listener.name.peers.plain.sasl.jaas.config": login,
                "listener.name.controller.plain.sasl.jaas.config": login,
                "ssl.keystore.type": "PEM",
                "ssl.keystore.location": f"{certificate}.pem",
                "ssl.truststore.type": "PEM",
                "ssl.truststore.location": f"{certificate}.crt",
            }
    return SecuredNode


def make_certificate(folder):
    stem = pathlib.Path(folder, "node")
    names = ",".join(f"IP:{address(number)}" for number in range(1, COUNT + 1))
    key = run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
              "/CN=node", "-addext", f"subjectAltName={names}", "-keyout", "-", "-out", f"{stem}.crt").stdout
    stem.with_suffix(".pem").write_bytes(key + stem.with_suffix(".crt").read_bytes())
    return stem


def reset_connections(node, others):
    for other in others:
        run("ip", "netns", "exec", node.space, "ss", "--kill", "--tcp", "dst", other.host)


class Distance(unittest.TestCase):
    def test_resets_cause_no_fence_and_no_election_at_150_ms_with_tls_and_sasl(self):
        with contextlib.ExitStack() as stack:
            certificate = make_certificate(stack.enter_context(tempfile.TemporaryDirectory()))
            cluster = stack.enter_context(Cluster((secured(certificate),) * COUNT))
            cluster.create_topic("t", COUNT)
            for node in cluster.nodes:
                stack.enter_context(faults.delay_by(node, cluster.others(node), 0.075))
            writer = Writer(cluster, "t", 0, pace=0.1)
            writer.start()
            time.sleep(3)
            before = elections(cluster)
            for node in cluster.nodes * 2:
                opened = sum(map(opened_connections, cluster.nodes))
                reset_connections(node, cluster.others(node))
                time.sleep(3)
                self.assertGreater(sum(map(opened_connections, cluster.nodes)), opened, "nothing was reset")
            writer.finish()
            writer.check()
            self.assertEqual(fences(cluster), [])
            self.assertEqual(elections(cluster), before)


class SessionTimeout(unittest.TestCase):
    def test_a_configured_one_covers_a_pause_but_not_a_death(self):
        class Node(nodes.Node):
            def settings(self):
                return super().settings() | {"broker.session.timeout.ms": 60000}

        with Cluster((Node,) * COUNT) as cluster:
            cluster.create_topic("t", COUNT)
            time.sleep(2)
            for node in cluster.nodes:
                node.pause()
                time.sleep(1.5)
                node.resume()
                write_to_all(cluster, "t")
            self.assertEqual(fences(cluster), [])
            cluster.active_controller().kill()
            wait_until(lambda: fences(cluster), 10, what="the dead broker is fenced")
