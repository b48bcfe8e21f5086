# SPDX-License-Identifier: Apache-2.0
"""`ottla user` and `ottla acl`, and the same under Kafka's names: from a new user to what he may do, and why."""
import subprocess

import world
from tests.support import harness
from tests.support.kafka import suite
from tests.support.kafka.suite import equal
from world import Certificates, Door, SecuredBroker

UMA = ("uma", "uma's secret")


class Shell:
    def __init__(self, broker):
        self.broker = broker

    def __call__(self, line, stdin="", name="ottla", at=None):
        """What it printed on both streams; the first word says which tool the program is."""
        words = [name, *line.split(), "--bootstrap-server", at or self.broker.address]
        done = subprocess.run(words, executable=harness.OTTLA, input=stdin.encode(), capture_output=True, timeout=60)
        return (done.stdout + done.stderr).decode()


def run(checks, folder):
    if suite.TARGET == "kafka":
        return
    certificates = Certificates(f"{folder}/commands").issue("broker", "/CN=broker")
    with SecuredBroker(certificates, {"authorizer.class.name": world.AUTHORIZER, "super.users": "User:ANONYMOUS"}) as broker:
        ottla = Shell(broker)
        door = Door(broker, certificates, "SASL_SSL", "SCRAM-SHA-512", UMA)
        with open(door.file, "w") as file:
            file.write(world.properties(door.java))
        listing = f"topic list --command-config {door.file}"
        ottla("topic create orders.eu")
        with checks.check("a user is made, comes in and sees nothing"):
            ottla("user set uma", stdin=UMA[1] + "\n")
            equal(2, ottla("user list").count("uma "), "credentials")
            assert "orders.eu" not in ottla(listing, at=door.address)
        with checks.check("a rule lets him see, and a decision is explained"):
            ottla("acl allow uma read topic:orders.*")
            assert "orders.eu" in ottla(listing, at=door.address)
            assert "allowed by the rule: allow User:uma" in ottla("acl check uma read topic:orders.eu")
            equal("denied: no ACL allows it\n", ottla("acl check uma write topic:orders.eu"), "explanation")
            ottla("acl deny uma read topic:orders.eu")
            assert "denied by the rule: deny User:uma" in ottla("acl check uma read topic:orders.eu")
        with checks.check("a rule that can match nobody is refused"):
            for rule in ("user:uma read topic:t", "uma read topic:t --host localhost", "uma read topic:*.eu"):
                assert "would never match" in ottla("acl deny " + rule), rule
        with checks.check("kafka-acls and kafka-configs are here too"):
            assert "permissionType=DENY" in ottla("--list --topic orders.eu", name="kafka-acls")
            assert "SCRAM-SHA-512=iterations=4096" in ottla("--describe --entity-type users --entity-name uma",
                                                            name="kafka-configs")
        with checks.check("who is removed is a stranger"):
            ottla("acl remove --user uma --widen-access")
            equal(0, ottla("acl list").count("uma"), "rules")
            ottla("user remove uma")
            assert "rejected the login: Authentication failed" in ottla(listing, at=door.address)
