# SPDX-License-Identifier: Apache-2.0
"""Where a broker learns whom to believe: an issuer's keys from a file and over https, first users from a variable."""
import json
import os
import pathlib
from unittest import mock

import world
from sasl_wire import ottla, wait_for_line
from tests.support.harness import wait_until
from tests.support.kafka import suite
from tokens import Issuer, bearer_door
from world import SCRAM, Certificates, Door, SecuredBroker

KEYS_URL = "sasl.oauthbearer.jwks.endpoint.url"


def bearer_broker(certificates, issuer, more=None):
    return SecuredBroker(certificates, {"sasl.enabled.mechanisms": "OAUTHBEARER", **issuer.settings, **(more or {})})


def lets_in(door):
    try:
        ottla(door, "topic", "list")
    except AssertionError:
        return False
    return True


def run_keys(checks, certificates, issuer):
    issuer.write(world.TOKEN_FILE)
    with checks.check("keys come over https from an issuer whose certificate is trusted"), \
            mock.patch.dict(os.environ, SSL_CERT_FILE=certificates["ca.pem"]), \
            bearer_broker(certificates, issuer) as broker:
        wait_until(lambda: lets_in(bearer_door(broker, certificates)), what="a login")
    with checks.check("and from no other"), bearer_broker(certificates, issuer) as broker:
        wait_for_line(broker, "failed to fetch the token signing keys")
        assert not lets_in(bearer_door(broker, certificates))

    file = pathlib.Path(certificates["keys.json"])
    file.write_text(json.dumps(issuer.keys))
    settings = {KEYS_URL: f"file://{file}", "sasl.oauthbearer.jwks.endpoint.refresh.ms": 1000}
    with checks.check("keys come from a file, and a refresh replaces the old key with the new one"), \
            bearer_broker(certificates, issuer, settings) as broker:
        door = bearer_door(broker, certificates)
        wait_until(lambda: lets_in(door), what="a login")
        issuer.change_key("two")
        file.write_text(json.dumps(issuer.keys))
        wait_until(lambda: not lets_in(door), what="the end of the old key")
        issuer.write(world.TOKEN_FILE)
        wait_until(lambda: lets_in(door), what="a login with the new key")


def run_claims(checks, certificates, issuer):
    for claim in ("audience", "issuer"):
        name = f"sasl.oauthbearer.expected.{claim}"
        waiver = f"sasl.oauthbearer.allow.unverified.{claim}"
        with checks.check(f"without an expected {claim} a broker starts only when told that any will do"), \
                bearer_broker(certificates, issuer, {name: None, waiver: "true"}) as broker:
            broker.stop()
            del broker.settings[waiver]
            done = world.run(*broker.command(), check=False)
            assert done.returncode == 1 and f"needs {name}" in done.stderr.decode(), done


def run_first_users(checks, certificates):
    with checks.check("KAFKA_OTTLA_FIRST_USERS makes the first user of a new cluster"), \
            mock.patch.dict(os.environ, KAFKA_OTTLA_FIRST_USERS=":".join(SCRAM)), SecuredBroker(certificates) as broker:
        ottla(Door(broker, certificates, "SASL_SSL", "SCRAM-SHA-256", SCRAM), "topic", "list")
        assert not lets_in(Door(broker, certificates, "SASL_SSL", "SCRAM-SHA-256", (SCRAM[0], "wrong")))


def run(checks, folder):
    if suite.TARGET == "kafka":
        return
    certificates = Certificates(f"{folder}/sources").issue("broker", "/CN=broker")
    issuer = Issuer(certificates.folder, certificates["broker.pem"])
    run_keys(checks, certificates, issuer)
    run_claims(checks, certificates, issuer)
    run_first_users(checks, certificates)
