# SPDX-License-Identifier: Apache-2.0
"""No secret in the log, the metrics, DescribeConfigs or a core file. covers app/core_dumps"""
import base64
import json
import os
import pathlib
import resource
import urllib.request
from unittest import mock

import doors
import sasl_wire
import tokens
import world
from sasl_wire import Wire, ottla, plain
from tests.support import harness
from tests.support.kafka import suite
from tests.support.kafka.suite import equal
from world import PLAIN, SCRAM, Certificates, Door, SecuredBroker

MASTER, MISTYPED, OAUTH = "master-of-tokens", "mistyped-password", "secret-for-the-issuer"


def core_of(broker):
    """gcore obeys the process's filter as the kernel does, wherever this machine sends its cores."""
    world.run("gdb", "-nx", "-batch", "--readnever", "-p", broker.process.pid, "-ex", f"gcore {broker.directory}/core")
    return pathlib.Path(broker.directory, "core").read_bytes()


def use_secrets(broker, certificates, issuer):
    """Logs in rightly and wrongly; returns every secret that the broker has seen."""
    door = Door(broker, certificates, "SASL_SSL", "SCRAM-SHA-256", SCRAM)
    hmac = json.loads(ottla(door, "token", "create", "--output", "json"))[0]["hmac"]
    bearer = issuer.sign(aud="elsewhere")
    for mechanism, messages in (("PLAIN", [plain(*PLAIN)]), ("PLAIN", [plain(PLAIN[0], MISTYPED)]),
                                ("SCRAM-SHA-256", [plain(*PLAIN)]),
                                ("OAUTHBEARER", [f"n,,\1auth=Bearer {bearer}\1\1".encode(), b"\1"])):
        with Wire(broker.ports["SASL_PLAINTEXT"], mechanism) as wire:
            for message in messages:
                wire.authenticate(message)
    key = pathlib.Path(certificates["broker.key"]).read_text().splitlines()[2]
    texts = [PLAIN[1], SCRAM[1], world.PASSWORD, MASTER, MISTYPED, OAUTH, hmac, bearer[-40:], bearer[40:80], key]
    return [text.encode() for text in texts] + [base64.b64decode(hmac)]


def run(checks, folder):
    if suite.TARGET == "kafka":
        return
    sasl_wire.install("gdb")
    certificates = Certificates(f"{folder}/leaks").issue("broker", "/CN=broker")
    issuer, http = tokens.Issuer(certificates.folder), f"127.0.0.1:{harness.free_port()}"
    settings = issuer.settings | {
        "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,OAUTHBEARER", "ottla.first.users": ":".join(SCRAM),
        "delegation.token.secret.key": MASTER, "admin.listener": http, "ottla.shards": 1,
        "sasl.oauthbearer.client.credentials.client.secret": OAUTH, "ssl.keystore.pasword": MISTYPED}
    with SecuredBroker(certificates, settings) as broker:
        admin = Door(broker, certificates, "PLAINTEXT")
        secrets = use_secrets(broker, certificates, issuer)

        def holds_no_secret(data, expected):
            assert expected in data, f"{expected} is missing: {data[:500]}"
            equal([], [secret for secret in secrets if secret in data], "secrets")

        with checks.check("no secret is in DescribeConfigs"):
            told = admin.tool(doors.CONFIGS, "--describe", "--all", "--entity-type", "brokers", "--entity-name", "1")
            holds_no_secret(told.encode(), b"ssl.keystore.password=null")
        with checks.check("no secret is in the metrics"):
            holds_no_secret(urllib.request.urlopen(f"http://{http}/metrics", timeout=20).read(), b"ottla_")
        with checks.check("a crash leaves no core file, and one that is taken anyway has no secret"):
            equal((0, 0), resource.prlimit(broker.process.pid, resource.RLIMIT_CORE), "limit of core files")
            holds_no_secret(core_of(broker), b"\x7fELF")
        with checks.check("no secret is in the log"):
            broker.stop()
            holds_no_secret("".join(broker.lines).encode(), b"authentication failed")
        with checks.check("no secret is in the refusal of a malformed setting"):
            for setting in (f'listener.name.sasl_ssl.plain.sasl.jaas.config=PlainLoginModule required a="{MISTYPED}',
                            f"ottla.first.users={MISTYPED}", f"ssl.keystore.password={MISTYPED}"):
                done = world.run(*broker.command(), "--override", setting, check=False)
                holds_no_secret(done.stdout + done.stderr, b"ottla: ")
        with checks.check("with ottla.core.dumps=true a core file has the memory"):
            broker.settings["ottla.core.dumps"] = "true"
            with mock.patch.dict(os.environ, MALLOC_ARENA_MAX="1"):  # keeps the file small
                broker.start()
            assert MASTER.encode() in core_of(broker)
