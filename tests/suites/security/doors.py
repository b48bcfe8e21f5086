# SPDX-License-Identifier: Apache-2.0
"""Every way in, right and wrong: kcat (librdkafka) and Kafka's own tools over TLS and each SASL mechanism."""
import world
from tests.support.kafka.suite import equal
from world import PLAIN, SCRAM, Certificates, Door, SecuredBroker

CONFIGS = "org.apache.kafka.tools.ConfigCommand"
TOPICS = "org.apache.kafka.tools.TopicCommand"
MECHANISMS = {"PLAIN": PLAIN, "SCRAM-SHA-256": SCRAM, "SCRAM-SHA-512": SCRAM}


def make_user(door, user, *mechanisms):
    for mechanism in mechanisms:
        door.tool(CONFIGS, "--alter", "--entity-type", "users", "--entity-name", user[0], "--add-config",
                  f"{mechanism}=[iterations=4096,password={user[1]}]")


def passes(door, topic):
    """A record there and back."""
    sent = f"through {door.file}".encode()
    made = door.kcat("-P", "-t", topic, stdin=sent)
    equal(0, made.returncode, f"kcat -P: {made.stderr.decode(errors='replace')}")
    read = door.kcat("-C", "-e", "-q", "-o", "beginning", "-t", topic)
    assert sent in read.stdout.splitlines(), f"not read again: {read.stdout!r} {read.stderr!r}"


def is_refused(door):
    told = door.kcat("-L", "-m", "3")
    assert told.returncode != 0, f"it came in: {told.stdout!r}"
    return told.stderr.decode(errors="replace")


def run(checks, folder):
    certificates = Certificates(folder).issue("broker", "/CN=broker/O=Ottla").issue("alice", "/O=Ottla/OU=Sales/CN=alice")
    strangers = Certificates(f"{folder}/strangers").issue("mallory", "/O=Ottla/OU=Sales/CN=alice")
    with SecuredBroker(certificates) as broker:
        admin = Door(broker, certificates, "PLAINTEXT")
        with checks.check("kafka-configs makes a user of both SCRAM mechanisms"):
            make_user(admin, SCRAM, "SCRAM-SHA-256", "SCRAM-SHA-512")
            told = admin.tool(CONFIGS, "--describe", "--entity-type", "users", "--entity-name", SCRAM[0])
            assert "SCRAM-SHA-256=iterations=4096" in told and "SCRAM-SHA-512=iterations=4096" in told, told
        admin.tool(TOPICS, "--create", "--topic", "t", "--partitions", "1")
        doors = [Door(broker, certificates, "SSL")]
        doors += [Door(broker, certificates, listener, mechanism, user)
                  for listener in ("SASL_PLAINTEXT", "SASL_SSL") for mechanism, user in MECHANISMS.items()]
        for door in doors:
            name = f"{door.native['security.protocol']} {door.native.get('sasl.mechanism', '')}".strip()
            with checks.check(f"kcat over {name}"):
                passes(door, "t")
            with checks.check(f"kafka-topics over {name}"):
                assert "t" in door.tool(TOPICS, "--list").split()
        for mechanism, (user, password) in MECHANISMS.items():
            with checks.check(f"a wrong password and an unknown user are refused alike by {mechanism}"):
                answers = {is_refused(Door(broker, certificates, "SASL_SSL", mechanism, wrong)).split("(after")[0]
                           .split("bootstrap: ")[-1] for wrong in ((user, password + "x"), ("nobody", password))}
                equal(1, len(answers), f"different answers: {answers}")
        with checks.check("a client that trusts another authority does not speak to us"):
            is_refused(Door(broker, strangers, "SSL"))
        with checks.check("a client without SASL learns nothing"):
            bare = Door(broker, certificates, "SASL_PLAINTEXT")
            bare.native["security.protocol"] = "plaintext"
            is_refused(bare)
    run_certificates(checks, certificates, strangers)


def run_certificates(checks, certificates, strangers):
    """Clients show certificates, and the name in them is the user."""
    rules = r"RULE:^CN=([^,]*),OU=Sales.*$/sales-$1/U,DEFAULT"
    for store in ("broker.jks", "broker.p12", "broker.pem"):
        kind = {"jks": "JKS", "p12": "PKCS12", "pem": "PEM"}[store[-3:]]
        settings = {
            "ssl.keystore.location": certificates[store], "ssl.keystore.type": kind,
            "ssl.truststore.location": certificates["ca.pem" if kind == "PEM" else f"trust.{store[-3:]}"],
            "ssl.truststore.type": kind, "ssl.client.auth": "required", "ssl.principal.mapping.rules": rules,
            "authorizer.class.name": world.AUTHORIZER, "super.users": "User:ANONYMOUS;User:SALES-ALICE"}
        if kind == "PEM":
            for name in ("ssl.keystore.password", "ssl.truststore.password", "ssl.key.password"):
                settings[name] = None
        with SecuredBroker(certificates, settings) as broker:
            with checks.check(f"{kind}: a certificate is asked for, and names a user who may do everything"):
                door = Door(broker, certificates, "SSL", client="alice")
                door.tool(TOPICS, "--create", "--topic", "t", "--partitions", "1")
                passes(door, "t")
            with checks.check(f"{kind}: without one, or with one of strangers, nobody comes in"):
                is_refused(Door(broker, certificates, "SSL"))
                stranger = Door(broker, certificates, "SSL", client="alice")
                stranger.native |= {"ssl.key.location": strangers["mallory.key"],
                                    "ssl.certificate.location": strangers["mallory.crt"]}
                is_refused(stranger)
