# SPDX-License-Identifier: Apache-2.0
"""The commands that explain a failure or predict one.

It covers app/doctor_command, app/diagnosis, app/findings, app/requests, app/config_check and io/certificate_probe.
It also covers app/migrate_command, app/feature_levels and app/error_text. tests/suites/kafka-tools examines Apache
Kafka.
"""

import contextlib
import json
import pathlib
import socket
import tempfile
import unittest

from tests.integration.dated_certificate import dated_certificate
from tests.integration.messages import Connection
from tests.support.harness import OTTLA, Broker, LocalCluster, ask, cli, free_port, run, states, wait_until

LOGIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="{}" password="{}"'
# An empty label makes the resolver fail without asking a name server.
UNRESOLVABLE = "no..such.host"


def findings(*words):
    done = run(OTTLA, *words, "--output", "json", check=False)
    return done.returncode, json.loads(done.stdout)


def of_state(rows, state):
    """Without the disks and file limits, which depend on the machine."""
    return [row for row in rows if row["state"] == state and row["check"] not in ("disk", "file limit")]


def distinct_ports(count):
    first = free_port(following=count)
    return range(first, first + count)


class Doctor(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.broker = broker = Broker()
        cls.folder = folder = pathlib.Path(broker.directory)
        names = ["PLAINTEXT", "SSL", "MUTUAL", "EXPIRED", "SASL_PLAINTEXT", "LOST", "NAMELESS", "CONTROLLER", "admin"]
        cls.at = {name: f"127.0.0.1:{port}" for name, port in zip(names, distinct_ports(len(names)), strict=True)}
        broker.address = cls.at["PLAINTEXT"]
        closed = cls.enterClassContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        cls.closed = f"127.0.0.1:{closed.getsockname()[1]}"
        for name, address in (("good", "127.0.0.1"), ("other", "127.0.0.2")):
            (folder / f"{name}.pem").write_bytes(dated_certificate(name, -100, 10, f"IP:{address}"))
        good = (folder / "good.pem").read_bytes()
        expired = run("openssl", "x509", "-in", folder / "good.pem", "-key", folder / "good.pem", "-days", "-1").stdout
        (folder / "expired.pem").write_bytes(good[: good.index(b"-----BEGIN CERT")] + expired)
        advertised = cls.at | {"LOST": cls.closed, "NAMELESS": f"{UNRESOLVABLE}:1"}
        protocols = {"MUTUAL": "SSL", "EXPIRED": "SSL", "SSL": "SSL", "SASL_PLAINTEXT": "SASL_PLAINTEXT"}
        broker.overrides += [
            "listeners=" + ",".join(f"{name}://{cls.at[name]}" for name in names[:-1]),
            "advertised.listeners=" + ",".join(f"{name}://{advertised[name]}" for name in names[:-2]),
            "listener.security.protocol.map=" + ",".join(f"{n}:{protocols.get(n, 'PLAINTEXT')}" for n in names[:-1]),
            "controller.listener.names=CONTROLLER",
            f"controller.quorum.voters=1@{cls.at['CONTROLLER']}",
            f"admin.listener={cls.at['admin']}",
            "ottla.open.files=1024",
            "ssl.keystore.type=PEM",
            f"ssl.keystore.location={folder}/good.pem",
            f"listener.name.expired.ssl.keystore.location={folder}/expired.pem",
            f"listener.name.mutual.ssl.keystore.location={folder}/other.pem",
            "listener.name.mutual.ssl.client.auth=required",
            "sasl.enabled.mechanisms=PLAIN",
            f'listener.name.sasl_plaintext.plain.sasl.jaas.config={LOGIN.format("a", "a")} user_alice="secret";',
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users=User:ANONYMOUS",
        ]
        cls.enterClassContext(broker)

    def options(self, listener, *properties):
        (self.folder / "client.properties").write_text("\n".join(properties))
        address = self.at.get(listener, listener)
        return "--bootstrap-server", address, "--command-config", str(self.folder / "client.properties")

    def tls(self, trusted):
        return (
            "security.protocol=SSL",
            "ssl.truststore.type=PEM",
            f"ssl.truststore.location={self.folder}/{trusted}.pem",
        )

    @staticmethod
    def sasl(password, mechanism="PLAIN"):
        login = LOGIN.format("alice", password).replace(
            "plain.Plain", "plain.Plain" if mechanism == "PLAIN" else "scram.Scram"
        )
        return "security.protocol=SASL_PLAINTEXT", f"sasl.mechanism={mechanism}", f"sasl.jaas.config={login};"

    def test_each_failure_has_its_cause_and_a_fix(self):
        for listener, properties, check, cause in [
            (self.closed, (), "connection", "nothing listens"),
            (f"{UNRESOLVABLE}:1", (), "dns", "does not resolve"),
            ("admin", (), "port", "speaks HTTP"),
            ("CONTROLLER", (), "port", "controller listener"),
            ("LOST", (), "advertised", f"advertises {self.closed}, but"),
            ("NAMELESS", (), "advertised", "does not resolve"),
            ("SSL", (), "tls", "expects TLS"),
            ("PLAINTEXT", self.tls("good"), "tls", "does not use TLS"),
            ("SSL", self.tls("other"), "certificate", "does not trust"),
            ("EXPIRED", self.tls("expired"), "certificate", "expired"),
            ("MUTUAL", self.tls("other"), "certificate", "another host"),
            ("MUTUAL", (*self.tls("other"), "ssl.endpoint.identification.algorithm="), "tls", "ends the TLS"),
            ("SASL_PLAINTEXT", (), "sasl", "requires a SASL login (PLAIN)"),
            ("SASL_PLAINTEXT", self.sasl("wrong"), "sasl", "rejects the login"),
            ("SASL_PLAINTEXT", self.sasl("secret", "SCRAM-SHA-256"), "sasl", "enabled mechanisms: PLAIN"),
            ("PLAINTEXT", self.sasl("secret"), "sasl", "does not use SASL"),
        ]:
            with self.subTest(listener=listener, cause=cause):
                code, rows = findings("doctor", *self.options(listener, *properties))
                (problem,) = of_state(rows, "problem")
                self.assertEqual((code, problem["check"]), (1, check), problem)
                self.assertIn(cause, problem["detail"])
                self.assertTrue(problem["fix"])

    def test_a_working_listener_still_gets_warnings(self):
        _, rows = findings("doctor", *self.options("SSL", *self.tls("good")))
        self.assertEqual(of_state(rows, "problem"), [])
        by_check = {row["check"]: row for row in rows}
        self.assertEqual(set(by_check), {"connection", "certificate", "advertised", "disk", "file limit", "clock"})
        self.assertEqual([by_check[name]["state"] for name in ("certificate", "file limit")], ["warning"] * 2)
        self.assertIn("expires in 9 days", by_check["certificate"]["detail"])

    def test_another_cluster_is_found_among_the_bootstrap_servers_and_behind_an_advertised_address(self):
        with Broker(f"advertised.listeners=PLAINTEXT://{self.broker.address}") as other:
            for words, check in [
                ((f"{self.broker.address},{other.address}",), "cluster"),
                ((self.broker.address, "--cluster-id", "other"), "cluster"),
                ((other.address,), "advertised"),
            ]:
                code, rows = findings("doctor", "--bootstrap-server", *words)
                self.assertEqual((code, [row["check"] for row in of_state(rows, "problem")]), (1, [check]))

    def test_every_command_names_the_cause(self):
        cli(self.broker, "topic", "create", "t")
        cli(self.broker, "acl", "allow", "alice", "describe", "topic:t")
        for words, listener, properties, cause in [
            ("topic list", "SSL", (), "expects TLS"),
            ("group list", "SASL_PLAINTEXT", (), "requires a SASL login"),
            ("topic list", "PLAINTEXT", self.tls("good"), "does not use TLS"),
            ("produce t", "SASL_PLAINTEXT", self.sasl("secret"), "not authorized to write to topic t"),
            ("consume nothing", "PLAINTEXT", (), "does not exist"),
        ]:
            done = run(OTTLA, *words.split(), *self.options(listener, *properties), stdin=b"x\n", check=False)
            self.assertEqual(done.returncode, 1, words)
            self.assertIn(cause, done.stderr.decode())

    def test_a_migration_check_that_may_not_look_does_not_say_yes(self):
        code, rows = findings("migrate", "check", *self.options("SASL_PLAINTEXT", *self.sasl("secret")))
        self.assertEqual(code, 1)
        self.assertIn("settings", [row["check"] for row in of_state(rows, "unknown")])


class ConfigCheck(unittest.TestCase):
    def check(self, text, *words):
        with tempfile.TemporaryDirectory() as folder:
            file = pathlib.Path(folder, "server.properties")
            file.write_text(f"log.dirs={folder}/data\n{text}")
            done = run(OTTLA, "config", "check", str(file), *words, "--output", "json", check=False)
            self.assertEqual(list(file.parent.iterdir()), [file])
        self.assertNotIn(b"hunter2", done.stdout + done.stderr)
        return done.returncode, {row["setting"]: row for row in json.loads(done.stdout)}, done.stderr.decode()

    def test_it_says_what_takes_effect(self):
        expected = {
            "num.partitions=3": "effective",
            "log.retention.ms=5": "effective",
            "log.retention.hours=5": "ignored",
            "num.io.threads=4": "ignored",
            "ssl.key.password=hunter2": "ignored",
            "ssl.keystore.pasword=hunter2": "unknown",
            "segment.bytes=9999999": "unknown",
        }
        code, rows, _ = self.check("\n".join(expected), "--override", "num.partitions=4")
        self.assertEqual(code, 0)
        self.assertEqual([rows[line.partition("=")[0]]["state"] for line in expected], list(expected.values()))
        self.assertEqual((rows["num.partitions"]["value"], rows["num.partitions"]["source"]), ("4", "--override"))
        self.assertEqual(rows["ssl.keystore.pasword"]["note"], "did you mean ssl.keystore.password?")
        self.assertIn("log.segment.bytes", rows["segment.bytes"]["note"])
        self.assertEqual(self.check("num.partition=3", "--strict")[0], 1)
        self.assertEqual(self.check("num.partitions=3", "--strict")[0], 0)

    def test_it_prints_the_memory_plan(self):
        done = run(OTTLA, "config", "check", "/dev/stdin", stdin=b"ottla.shards=2\nottla.memory.bytes=134217728\n")
        self.assertRegex(done.stderr.decode(), r"(?s)plan for 2 shard.*recent records +32.0 MiB.*total")

    def test_a_file_of_typos_gets_a_suggestion_too(self):
        done = run(OTTLA, "config", "check", "/dev/stdin", stdin=b"log.retention.hour=1\n", check=False)
        self.assertIn(b"did you mean log.retention.hours", done.stderr)

    def test_it_fails_where_a_start_would(self):
        code, rows, _ = self.check("num.partitions=many\nlog.segment.bytes=-4")
        self.assertEqual((code, [row["state"] for row in rows.values()]), (1, ["effective", "invalid", "invalid"]))
        for text, why in [("listeners=SSL://127.0.0.1:0", "ssl.keystore"), ("authorizer.class.name=a.B", "a.B"),
                          ("admin.listener=127.0.0.1", "host:port"), ("admin.listener=127.0.0.1:99999", "host:port")]:
            code, _, said = self.check(text)
            self.assertEqual(code, 1)
            self.assertRegex(said, f"a node would not start: .*{why}")


class Cluster(unittest.TestCase):
    def test_a_dead_broker_is_one_finding(self):
        with LocalCluster() as cluster:
            alive, _, dead = cluster.nodes
            wait_until(lambda: set(states(cluster).values()) == {"good"})
            dead.kill()
            with contextlib.closing(Connection(alive.port)) as connection:
                wait_until(lambda: len(connection.call("Metadata", 12, {})["brokers"]) == 2)
            for bootstrap, state in ((alive.address, "warning"), (cluster.address, "problem")):
                _, rows = findings("doctor", "--bootstrap-server", bootstrap)
                found = of_state(rows, "warning") + of_state(rows, "problem")
                self.assertEqual([row["state"] for row in found], [state], found)
                self.assertIn("broker 3 is down or fenced", found[0]["detail"])

    def test_features_and_the_migration_check_follow_the_cluster(self):
        with LocalCluster() as cluster:

            def level():
                return {row["feature"]: row["level"] for row in ask(cluster, "feature", "list")}["transaction.version"]

            def checks(state):
                code, rows = findings("migrate", "check", "--bootstrap-server", cluster.address)
                return code, [row["check"] for row in of_state(rows, state)]

            cli(cluster, "feature", "downgrade", "transaction.version=1", "--dry-run")
            self.assertEqual(level(), 2)
            cli(cluster, "feature", "disable", "transaction.version")
            wait_until(lambda: level() == 0)
            self.assertEqual(ask(cluster, "feature", "upgrade", "metadata.version=4.4-IV0")[0]["new_level"], 31)
            self.assertEqual(cli(cluster, "feature", "upgrade", "group.version=9", check=False).returncode, 1)

            cli(cluster, "topic", "create", "safe")
            wait_until(lambda: set(states(cluster).values()) == {"good"})
            wait_until(lambda: checks("warning") == (0, ["monitoring"]))
            cli(cluster, "topic", "create", "tight", "--replication-factor", "2")
            wait_until(lambda: checks("warning") == (0, ["monitoring", "replication"]))
            cluster.nodes[2].stop()
            wait_until(lambda: "replication" in checks("problem")[1])


if __name__ == "__main__":
    unittest.main()
