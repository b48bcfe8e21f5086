# SPDX-License-Identifier: Apache-2.0
"""Client certificates, OAUTHBEARER and a registry's login, given to the command or in the brokers' configuration."""

import base64
import http.server
import json
import pathlib
import tempfile
import threading
import time
import types
import unittest

from tests.integration.mirrors import create, do, failure, notes, rows, wait_for
from tests.integration.registry_client import avro, with_listeners
from tests.support.harness import OTTLA, Broker, LocalCluster, free_port, run, wait_until

SECRET = "correct-horse-battery"
BASIC = "Basic " + base64.b64encode(f"mirror:{SECRET}".encode()).decode()
BEARER_MODULE = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required"


def unsigned_token():
    parts = {"alg": "none"}, {"sub": "mirror", "iat": int(time.time()), "exp": int(time.time()) + 600}
    return "".join(base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=") + "." for part in parts)


class Provider(http.server.BaseHTTPRequestHandler):
    """A token endpoint, and a registry with one schema that throttles its first request. Both need BASIC or a token."""

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        token = unsigned_token()
        self.server.logins.add(f"Bearer {token}")
        self.respond(200, {"access_token": token})

    def do_GET(self):
        if self.headers["Authorization"] in self.server.logins:
            self.server.reads.append(time.monotonic())
        status = 429 if len(self.server.reads) == 1 else 200
        self.respond(status, [{"subject": "s", "version": 1, "id": 7, "schema": avro()}])

    def respond(self, status, body):
        is_known = self.headers["Authorization"] in self.server.logins
        self.send_response(status if is_known else 401)
        if is_known and status == 429:
            self.send_header("Retry-After", "3")
        self.end_headers()
        self.wfile.write(json.dumps(body if is_known else {}).encode())

    def log_message(self, *_):
        pass


class Logins(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        key, certificate, store = (self.folder / name for name in ("key.pem", "certificate.pem", "store.pem"))
        request = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=both -addext subjectAltName=IP:127.0.0.1"
        run(*request.split(), "-keyout", str(key), "-out", str(certificate))
        store.write_text(key.read_text() + certificate.read_text())
        self.trust = ["ssl.truststore.type=PEM", f"ssl.truststore.location={certificate}"]
        self.keys = ["ssl.keystore.type=PEM", f"ssl.keystore.location={store}"]
        self.tls, self.sasl = (types.SimpleNamespace(address=f"127.0.0.1:{free_port()}") for _ in range(2))
        self.source = Broker(*self.trust, *self.keys, "ssl.client.auth=required", "sasl.enabled.mechanisms=OAUTHBEARER")
        self.source.overrides += [
            f"listeners=PLAINTEXT://{self.source.address},SSL://{self.tls.address},SASL_SSL://{self.sasl.address}",
            "ottla.oauthbearer.allow.unsecured=true",
        ]
        self.enterContext(self.source)
        do(self.source, "topic create t")
        do(self.source, "produce t", "a\n")
        self.copy = self.enterContext(with_listeners(Broker()))
        self.provider = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Provider))
        self.provider.reads, self.provider.logins = [], {BASIC}
        self.url = f"http://127.0.0.1:{self.provider.server_port}"
        threading.Thread(target=self.provider.serve_forever, daemon=True).start()
        self.addCleanup(self.provider.shutdown)

    def file(self, *lines, name="client.properties"):
        (self.folder / name).write_text("\n".join(lines))
        return self.folder / name

    def bearer(self, secret):
        return [
            *self.trust,
            "security.protocol=SASL_SSL",
            "sasl.mechanism=OAUTHBEARER",
            f"sasl.oauthbearer.token.endpoint.url={self.url}/token",
            f'sasl.jaas.config={BEARER_MODULE} clientId="mirror" clientSecret="{secret}";',
        ]

    def check_login(self, listener, wrong, why, right):
        line = f"mirror create m --source {listener.address} --source-config {self.file(*wrong)}"
        self.assertIn(why, failure(self.copy, line))
        create(self.copy, listener, f"--source-config {self.file(*right)}")
        self.copy.restart("kill")
        do(self.source, "produce t", "b\n")
        wait_for(self.copy, "t", log_end=2)

    def test_a_client_certificate(self):
        without = ["security.protocol=SSL", *self.trust]
        self.check_login(self.tls, without, "cannot use the source", without + self.keys)

    def test_oauthbearer(self):
        self.check_login(self.sasl, self.bearer("wrong"), "401", self.bearer(SECRET))

    def test_the_registry_inherits_the_oauth_login(self):
        lines = f"schema.registry.url={self.url}", "bearer.auth.credentials.source=SASL_OAUTHBEARER_INHERIT"
        create(self.copy, self.sasl, f"--source-config {self.file(*self.bearer(SECRET), *lines)}")
        wait_until(lambda: self.copy.registry("GET /subjects") == ["s"])

    def test_a_registry_with_a_login_that_throttles(self):
        options = f"--set schema.registry.url={self.url}"
        self.assertIn("401", failure(self.copy, f"mirror create m --source {self.source.address} {options}"))
        login = self.file(f"basic.auth.user.info=mirror:{SECRET}")
        create(self.copy, self.source, f"{options} --source-config {login}")
        wait_until(lambda: self.copy.registry("GET /subjects") == ["s"])
        self.assertGreaterEqual(self.provider.reads[1] - self.provider.reads[0], 3)

    def configure(self, name):
        secret = f"${{file:{self.file(f'secret={SECRET}', name='secrets')}:secret}}"
        properties = [f"bootstrap.servers=SASL_SSL://{self.sasl.address}", *self.bearer(secret)]
        properties += [f"schema.registry.url={self.url}", f"basic.auth.user.info=mirror:{secret}"]
        self.copy.overrides += [
            "config.providers=file",
            "config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider",
            *(f"ottla.mirror.{name}.{one}" for one in properties),
        ]
        self.copy.restart("stop")

    def test_a_configured_login_stays_with_the_broker_and_its_addresses(self):
        self.configure("eu.old")
        do(self.copy, "mirror create eu.old")
        wait_for(self.copy, "t", "eu.old", log_end=1)
        wait_until(lambda: self.copy.registry("GET /subjects") == ["s"])
        for options, why in (
            (f"--set schema.registry.url={self.url}/other", "must be the brokers'"),
            (f"--source {self.source.address}", "401"),
            (f"--source-config {self.file()}", "requires --source"),
        ):
            self.assertIn(why, failure(self.copy, f"mirror alter eu.old {options}"))
        checked = run(OTTLA, "config", "check", str(self.file(*self.copy.overrides))).stdout.decode()
        self.assertRegex(checked, "ottla.mirror.eu.old.sasl.jaas.config +effective")
        shown = checked + notes(self.copy, "eu.old") + do(self.copy, "config describe broker 1 --all")
        self.copy.stop()
        shown += "".join(self.copy.lines)
        shown += next(pathlib.Path(self.copy.data).glob("__cluster_metadata-0/*.log")).read_text("latin-1")
        self.assertIn("#mirror-login/", shown)
        for form in (SECRET, *(base64.b64encode(SECRET[start:][:15].encode()).decode() for start in range(3))):
            self.assertNotIn(form, shown)
        self.copy.overrides = [one for one in self.copy.overrides if not one.startswith("ottla.mirror.")]
        self.copy.start()
        wait_for(self.copy, "t", "eu.old", reason="ottla.mirror.eu.old.bootstrap.servers")
        do(self.copy, "mirror failover eu.old --all-topics --execute")

    def test_a_mirror_can_move_to_the_configured_login(self):
        create(self.copy, self.source)
        self.configure("m")
        do(self.copy, "mirror alter m --unset source")
        self.assertEqual(rows(self.copy, "mirror list")[0]["source"], "ottla.mirror.m.bootstrap.servers")
        do(self.source, "produce t", "b\n")
        wait_for(self.copy, "t", log_end=2)

    def test_create_names_a_broker_without_the_configuration(self):
        cluster = LocalCluster()
        for node in cluster.nodes[:2]:
            node.overrides.append(f"ottla.mirror.m.bootstrap.servers={self.source.address}")
        with cluster:
            wait_until(lambda: len(rows(cluster.nodes[0], "broker list")) == 3)
            self.assertIn("broker 3", failure(cluster.nodes[0], "mirror create m"))

    def test_a_mistake_in_the_configuration_is_named(self):
        for line, why in (
            ("n.security.protocol=SSL", "bootstrap.servers too"),
            ("m.security.protocl=SSL", "did you mean security.protocol"),
            ("m.security.protocol=TLS", "must be PLAINTEXT"),
            ("m.sasl.jaas.config=${file:secrets:jaas}", "not in config.providers"),
            ("m.sasl.jaas.config=Module required;", "without security.protocol"),
            ("n.bootstrap.servers=user:password@127.0.0.1:1", "must not contain a login"),
            ("m.topics.include=t", "only a client's properties"),
        ):
            file = self.file(f"ottla.mirror.m.bootstrap.servers={self.source.address}", f"ottla.mirror.{line}")
            done = run(OTTLA, "config", "check", str(file), check=False)
            self.assertEqual(done.returncode, 1)
            self.assertIn(why, done.stderr.decode())
