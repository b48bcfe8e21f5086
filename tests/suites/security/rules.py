# SPDX-License-Identifier: Apache-2.0
"""Access rules from kafka-acls to the client that they let through, or not: what a user may not see is not there."""
import doors
import world
from tests.support.kafka.suite import equal, tool
from world import SCRAM, Certificates, Door, SecuredBroker

ACLS = "org.apache.kafka.tools.AclCommand"
GROUPS = "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand"
SETTINGS = {"authorizer.class.name": world.AUTHORIZER, "super.users": "User:ANONYMOUS"}


def consume(door, group):
    done = door.kcat("-G", group, "-e", "-q", "-o", "beginning", "-c", "1", "t", timeout=60)
    return done.stdout.strip().decode(), done.stderr.decode(errors="replace")


def run(checks, folder):
    certificates = Certificates(f"{folder}/rules").issue("broker", "/CN=broker")
    user = f"User:{SCRAM[0]}"
    with SecuredBroker(certificates, SETTINGS) as broker:
        admin = Door(broker, certificates, "PLAINTEXT")
        sam = Door(broker, certificates, "SASL_PLAINTEXT", "SCRAM-SHA-256", SCRAM)
        doors.make_user(admin, SCRAM, "SCRAM-SHA-256")
        for topic in ("t", "other"):
            admin.tool(doors.TOPICS, "--create", "--topic", topic, "--partitions", "1")

        with checks.check("a user without rules sees no topic and writes to none"):
            equal("", sam.tool(doors.TOPICS, "--list").strip(), "topics")
            told = sam.kcat("-P", "-t", "t", "-X", "message.timeout.ms=3000", stdin=b"x").stderr
            assert b"authoriz" in told.lower(), told
        with checks.check("kafka-acls --add lets a producer write, and shows the rule"):
            told = admin.tool(ACLS, "--add", "--allow-principal", user, "--producer", "--topic", "t")
            assert "Adding ACLs for resource `ResourcePattern(resourceType=TOPIC, name=t, patternType=LITERAL)`" in told
            equal(0, sam.kcat("-P", "-t", "t", stdin=b"hello").returncode, "kcat")
            equal("t", sam.tool(doors.TOPICS, "--list").strip(), "topics")
            told = admin.tool(ACLS, "--list", "--topic", "t")
            assert f"(principal={user}, host=*, operation=WRITE, permissionType=ALLOW)" in told, told
        with checks.check("a consumer needs its topic and its group, by prefix here"):
            admin.tool(ACLS, "--add", "--allow-principal", user, "--operation", "Read", "--topic", "t")
            assert "authoriz" in consume(sam, "billing-1")[1].lower()
            admin.tool(ACLS, "--add", "--allow-principal", user, "--operation", "Read", "--group", "billing",
                       "--resource-pattern-type", "prefixed")
            equal("hello", consume(sam, "billing-1")[0], "what was read")
        with checks.check("groups of others are not listed"):
            equal("hello", consume(admin, "secret")[0], "what was read")
            equal(["billing-1"], sam.tool(GROUPS, "--list").split(), "groups")
        with checks.check("one denial wins over what allows"):
            admin.tool(ACLS, "--add", "--deny-principal", "User:*", "--operation", "Write", "--topic", "t")
            told = sam.kcat("-P", "-t", "t", "-X", "message.timeout.ms=3000", stdin=b"x").stderr
            assert b"authoriz" in told.lower(), told
        with checks.check("kafka-acls --remove takes rules away, and users cannot do it themselves"):
            assert "authoriz" in sam.tool(ACLS, "--list", check=False).lower()
            admin.tool(ACLS, "--remove", "--force", "--topic", "t")
            equal("", admin.tool(ACLS, "--list", "--topic", "t").strip(), "rules")
        with checks.check("rules survive a restart"):
            broker.restart("stop")
            assert "name=billing, patternType=PREFIXED" in admin.tool(ACLS, "--list")
    with SecuredBroker(certificates) as broker, checks.check("without an authorizer there are no rules"):
        admin = Door(broker, certificates, "PLAINTEXT")
        assert "No Authorizer is configured" in tool(ACLS, "--bootstrap-server", admin.address, "--list", check=False)
