# SPDX-License-Identifier: Apache-2.0
"""GSSAPI against a real MIT KDC on loopback: Java, librdkafka, our command line, and nodes among themselves.
covers io/gssapi_session, io/auth_threads, base/external_auth, base/kerberos_login"""
import contextlib
import json
import os
import pathlib
import re
import subprocess
from unittest import mock

import cluster
import doors
import sasl_wire
import world
from sasl_wire import AUTHENTICATION_FAILED, Wire, ottla, sized, wait_for_line
from tests.support import harness
from tests.support.kafka import suite
from tests.support.kafka.suite import equal
from world import Certificates, Door, SecuredBroker

REALM = "OTTLA.TEST"
MODULE = "com.sun.security.auth.module.Krb5LoginModule required"
RULES = f"RULE:[2:$1-$2](App-.*)s/App-//L,RULE:[1:$1@$0](outcast@{REALM}),DEFAULT"
CONFIGURATION = """[libdefaults]
default_realm = {realm}
dns_lookup_kdc = false
dns_canonicalize_hostname = false
qualify_shortname = ""
udp_preference_limit = 1
[realms]
{realm} = {{
  kdc = 127.0.0.1:{port}
  kdc_listen = 127.0.0.1:{port}
  kdc_tcp_listen = 127.0.0.1:{port}
  database_name = {folder}/principals
  key_stash_file = {folder}/stash
}}
[logging]
kdc = FILE:{folder}/kdc.log
"""


class Realm(contextlib.ExitStack):
    """A running KDC. Programs that are started meanwhile find it through the environment."""

    def __init__(self, folder):
        super().__init__()
        self.folder, port = pathlib.Path(folder), harness.free_port()
        self.file = f"{folder}/krb5.conf"
        pathlib.Path(self.file).write_text(CONFIGURATION.format(realm=REALM, port=port, folder=folder))
        self.enter_context(mock.patch.dict(
            os.environ, KRB5_CONFIG=self.file, KRB5_KDC_PROFILE=self.file, KRB5CCNAME=f"{folder}/tickets",
            KRB5RCACHEDIR=folder, JAVA_TOOL_OPTIONS=f"-Djava.security.krb5.conf={self.file}"))
        tools = self.enter_context(mock.patch.object(suite, "TOOLS", suite.Tools()))
        self.callback(lambda: tools.process and tools.process.kill())
        world.run("/usr/sbin/kdb5_util", "create", "-s", "-P", "master")
        self.kdc = self.enter_context(sasl_wire.daemon(port, "/usr/sbin/krb5kdc", "-n"))

    def keytab(self, name):
        return str(self.folder / f"{name.replace('/', '_')}.keytab")

    def add(self, name, *options):
        world.run("/usr/sbin/kadmin.local", "addprinc", "-randkey", *options, name)
        self.new_key(name)

    def new_key(self, name):
        world.run("/usr/sbin/kadmin.local", "ktadd", "-k", self.keytab(name), name)

    def kinit(self, name):
        world.run("kinit", "-kt", self.keytab(name), name)

    def logins_of(self, name):
        lines = (self.folder / "kdc.log").read_text().splitlines()
        return sum("AS_REQ" in line and f" {name}@{REALM} for" in line for line in lines)

    def login(self, name, keytab=None):
        return (f'{MODULE} useKeyTab=true storeKey=true keyTab="{self.keytab(keytab or name)}" '
                f'principal="{name}@{REALM}";')

    def jaas_file(self, context, name):
        """The environment of who runs Kafka: nothing but KAFKA_OPTS says where the files are."""
        file = self.folder / f"{context}.conf"
        file.write_text(f"{context} {{\n    {self.login(name)}\n}};\n")
        options = f"-Djava.security.auth.login.config={file} -Djava.security.krb5.conf={self.file}"
        return mock.patch.dict(os.environ, KAFKA_OPTS=options, JAVA_TOOL_OPTIONS=options, KRB5_CONFIG="/dev/null")

    def door(self, broker, certificates, name, listener="SASL_SSL", **more):
        """kcat is who `kinit` was called for."""
        door = Door(broker, certificates, listener, **more)
        door.java |= {"sasl.kerberos.service.name": "kafka", "sasl.jaas.config": self.login(name)}
        door.native |= {"sasl.mechanism": "GSSAPI", "sasl.kerberos.min.time.before.relogin": 0}
        return door


def single_broker(certificates):
    broker = SecuredBroker(certificates, {
        "sasl.enabled.mechanisms": "GSSAPI", "sasl.kerberos.service.name": "kafka",
        "sasl.kerberos.principal.to.local.rules": RULES, "delegation.token.secret.key": "master",
        "authorizer.class.name": world.AUTHORIZER, "super.users": "User:ANONYMOUS;User:alice"})
    broker.settings["advertised.listeners"] = broker.settings["listeners"].replace("127.0.0.1", "localhost")
    return broker


def user_of(door):
    return json.loads(ottla(door, "token", "create", "--output", "json"))[0]["owner"]


def log_in_without_headers(wire, acts_for=b""):
    """As clients do after a handshake of version 0 (RFC 4752). Returns the first token."""
    import gssapi  # installed by run()
    context = gssapi.SecurityContext(name=gssapi.Name("kafka@localhost", gssapi.NameType.hostbased_service))
    first = context.step()
    context.step(wire.ask(sized(first)))
    equal(1, context.unwrap(wire.ask(sized(b""))).message[0], "security layers on offer")
    wire.socket.sendall(sized(context.wrap(b"\1\0\0\0" + acts_for, False).message))
    return first


def check_clients(checks, realm, broker, certificates):
    realm.kinit("alice")
    for listener in ("SASL_PLAINTEXT", "SASL_SSL"):
        with checks.check(f"GSSAPI over {listener}: Java, librdkafka and our command line"):
            door = realm.door(broker, certificates, "alice", listener)
            door.tool(doors.TOPICS, "--create", "--topic", f"of-{listener}", "--partitions", "1")
            doors.passes(door, f"of-{listener}")
            equal("User:alice", user_of(door), "user")
    with checks.check("our command line takes the tickets of kinit, and KafkaClient of a JAAS file"):
        door.java["sasl.jaas.config"] = f"{MODULE} useTicketCache=true;"
        equal("User:alice", user_of(door), "user")
        del door.java["sasl.jaas.config"]
        with realm.jaas_file("KafkaClient", "bob"):
            equal("User:bob", user_of(door), "user")
    with checks.check("principal.to.local.rules name the user, or refuse a principal"):
        equal("User:billing", user_of(realm.door(broker, certificates, "App/Billing")), "user")
        ottla(realm.door(broker, certificates, "outcast"), "topic", "list", check=False)
    with checks.check("a ticket for another service is refused"):
        door = realm.door(broker, certificates, "alice")
        door.java["sasl.kerberos.service.name"] = "web"
        assert "invalid credentials" in ottla(door, "topic", "list", check=False)
    port = broker.ports["SASL_PLAINTEXT"]
    with checks.check("GSSAPI after a handshake of version 0; its ticket cannot be replayed"):
        with Wire(port, "GSSAPI", version=0) as wire:
            first = log_in_without_headers(wire)
            assert wire.is_served()
        with Wire(port, "GSSAPI") as wire:
            assert wire.authenticate(first)[0] == AUTHENTICATION_FAILED


def check_abuse(checks, realm, broker, certificates):
    port = broker.ports["SASL_PLAINTEXT"]
    with checks.check("an authorization id, or a blank in a name, does not make another user"):
        for name, sees in (("alice", True), ("bob", False), ("alice ", False)):
            realm.kinit(name)
            with Wire(port, "GSSAPI", version=0) as wire:
                first = log_in_without_headers(wire, b"alice")
                equal(sees, b"of-SASL" in wire.ask(sasl_wire.request(sasl_wire.METADATA, 1, b"\xff" * 4)), name)
    with checks.check("damaged tickets all get the same answer, and the log has the reasons"):
        answers = set()
        for token in (b"\x60", first[:40], first[:-1], first[:200] + b"xx" + first[202:], first * 200):
            with Wire(port, "GSSAPI") as wire:
                answers.add(wire.authenticate(token))
        equal([AUTHENTICATION_FAILED], [answer[0] for answer in answers], "answers")
        wait_for_line(broker, "Request is a replay")
    with checks.check("clients with tickets come in while the KDC hangs"), sasl_wire.paused(realm.kdc):
        with Wire(port, "GSSAPI", version=0) as wire:
            log_in_without_headers(wire)
            assert wire.is_served()
    with checks.check("a new key in the keytab counts without a restart"):
        realm.new_key("kafka/localhost")
        equal("User:bob", user_of(realm.door(broker, certificates, "bob")), "user")
    with checks.check("a keytab without the broker's key is refused at the start"):
        wrong = f"listener.name.sasl_ssl.gssapi.sasl.jaas.config={realm.login('kafka/localhost', keytab='bob')}"
        with realm.jaas_file("KafkaServer", "kafka/localhost"):
            told = world.run(*broker.command(), "--override", wrong, check=False).stderr.decode()
        assert "listener SASL_SSL: no Kerberos credentials for kafka/localhost" in told, told


def check_cluster(checks, realm, certificates):
    node = "kafka/127.0.0.1"
    realm.add(node, "-maxlife", "10 seconds")
    settings = cluster.stores(certificates, "broker") | {
        "listener.security.protocol.map": "CLIENT:SASL_SSL,CONTROLLER:SASL_SSL", "ottla.shards": 1,
        "listener.name.client.gssapi.sasl.jaas.config": realm.login(node),
        "listener.name.controller.gssapi.sasl.jaas.config": realm.login(node),
        "listener.name.controller.gssapi.connections.max.reauth.ms": 5000,
        "sasl.kerberos.service.name": "kafka", "super.users": "User:kafka;User:alice"}
    with cluster.cluster(realm.folder / "cluster", settings) as nodes:
        door = realm.door(nodes[0], certificates, "alice", address=",".join(one.address for one in nodes))
        with checks.check("three nodes meet with Kerberos, and renew their tickets"):
            ottla(door, "topic", "create", "t", "--partitions", "3", "--replication-factor", "3")
            ottla(door, "produce", "t", stdin=b"before\n")
            logins = realm.logins_of(node)
            harness.wait_until(lambda: realm.logins_of(node) >= logins + 4, what="new tickets")
        with checks.check("a node that waits for the KDC goes on answering, and says so"), sasl_wire.paused(realm.kdc):
            harness.wait_until(lambda: any("KDC: no response" in line for one in nodes for line in one.lines),
                               what="a warning")
            for one in nodes:
                subprocess.run(["openssl", "s_client", "-connect", one.address], input=b"", capture_output=True,
                               timeout=10, check=True)
        with checks.check("with the KDC back, they lose a node and no record"):
            # Sessions expired meanwhile, so brokers were fenced.
            harness.wait_until(lambda: len(re.findall(r"Isr: \d,\d,\d", ottla(door, "--describe", name="kafka-topics"))) == 3,
                               what="all replicas in sync")
            nodes[0].kill()
            ottla(door, "produce", "t", stdin=b"after\n")
            read = ottla(door, "consume", "t", "--from-beginning", "--max-messages", "2")
            equal(["after", "before"], sorted(read.split()), "records")


def run(checks, folder):
    sasl_wire.install("krb5-kdc", "krb5-admin-server", "krb5-user", "libsasl2-modules-gssapi-mit", "python3-gssapi")
    certificates = Certificates(f"{folder}/kerberos").issue("broker", "/CN=broker")
    with Realm(certificates.folder) as realm:
        for name in ("kafka/localhost", "web/localhost", "alice", "alice ", "bob", "outcast", "App/Billing"):
            realm.add(name)
        with contextlib.ExitStack() as running:
            with realm.jaas_file("KafkaServer", "kafka/localhost"):
                broker = running.enter_context(single_broker(certificates))
            check_clients(checks, realm, broker, certificates)
            if suite.TARGET == "kafka":
                return
            check_abuse(checks, realm, broker, certificates)
        check_cluster(checks, realm, certificates)
