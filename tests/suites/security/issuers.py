# SPDX-License-Identifier: Apache-2.0
"""OAuth issuers that are slow, down, behind a redirect or a proxy, or have a CA of their own.
covers client/issuer, io/http_fetch, app/java_web_options, server/token_keys"""
import contextlib
import http.server
import json
import os
import socket
import ssl
import threading
import time
import urllib.error
import urllib.request
from unittest import mock

import sasl_wire
import tokens
import world
from sasl_wire import Wire
from tests.support import harness
from tests.support.kafka import suite
from tests.support.kafka.suite import equal
from tokens import BEARER_MODULE, encoded
from world import PASSWORD, Certificates, Door, SecuredBroker

ISSUER = "https://issuer.test"


class Site(contextlib.AbstractContextManager):
    """Serves `keys` at every path that ends with /keys, also as a proxy, and redirects /to/URL."""

    def __init__(self, keys, context=None):
        self.is_open, self.failures, self.seen, site = threading.Event(), 0, [], self
        self.is_open.set()

        class Pages(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                site.seen.append((self.path, self.headers["User-Agent"]))
                site.is_open.wait()
                site.failures -= 1
                self.send_response(503 if site.failures >= 0 else 302 if self.path.startswith("/to/") else 200)
                if self.path.startswith("/to/"):
                    self.send_header("Location", self.path.removeprefix("/to/"))
                self.end_headers()
                with contextlib.suppress(OSError):
                    self.wfile.write(json.dumps(keys).encode())

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Pages)
        if context:
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.port = self.server.server_port
        self.url = f"{'https' if context else 'http'}://127.0.0.1:{self.port}"
        threading.Thread(target=self.server.serve_forever, args=(0.01,), daemon=True).start()

    def __exit__(self, *_):
        self.is_open.set()
        self.server.shutdown()


class Signer:
    def __init__(self, folder, curve):
        self.key, self.message = f"{folder}/{curve}.key", f"{folder}/message"
        world.run("openssl", "genpkey", "-algorithm", curve, "-out", self.key)
        public = world.run("openssl", "pkey", "-in", self.key, "-pubout", "-outform", "DER").stdout[12:]
        self.keys = {"keys": [{"kty": "OKP", "crv": curve, "kid": "one", "x": encoded(public)}]}

    def sign(self):
        claims = {"iss": ISSUER, "aud": "ottla", "sub": "tom", "iat": int(time.time()), "exp": int(time.time()) + 600}
        signed = ".".join(encoded(json.dumps(part).encode()) for part in ({"alg": "EdDSA", "kid": "one"}, claims))
        with open(self.message, "w") as file:
            file.write(signed)
        proof = world.run("openssl", "pkeyutl", "-sign", "-rawin", "-inkey", self.key, "-in", self.message).stdout
        return f"{signed}.{encoded(proof)}"


class Broker(SecuredBroker):
    def __init__(self, certificates, url, options=""):
        self.admin = f"127.0.0.1:{harness.free_port()}"
        super().__init__(certificates, {
            "admin.listener": self.admin, "sasl.oauthbearer.jwks.endpoint.url": url,
            "listener.name.sasl_plaintext.sasl.enabled.mechanisms": "OAUTHBEARER,PLAIN",
            "listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config": f"{BEARER_MODULE} {options};",
            "sasl.oauthbearer.expected.audience": "ottla", "sasl.oauthbearer.expected.issuer": ISSUER})

    def readiness(self):
        try:
            return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                f"http://{self.admin}/health/ready").read().decode()
        except urllib.error.HTTPError as error:
            return error.read().decode()

    def admits(self, token):
        with Wire(self.ports["SASL_PLAINTEXT"], "OAUTHBEARER") as wire:
            return wire.authenticate(f"n,,\1auth=bearer  {token}\1\1".encode()) == (0, "", b"") and wire.is_served()


def server_context(certificates, asks_for_certificate=False):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificates["broker.pem"])
    if asks_for_certificate:
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_verify_locations(certificates["ca.pem"])
    return context


def check_waiting(checks, certificates, signer):
    with checks.check("until the keys are there, logins wait and the node is not ready"), Site(signer.keys) as site:
        site.is_open.clear()
        site.failures = 5
        with Broker(certificates, f"{site.url}/keys") as broker, Wire(broker.ports["SASL_PLAINTEXT"]) as wire:
            wire.socket.sendall(sasl_wire.handshake("OAUTHBEARER"))
            with Wire(broker.ports["SASL_PLAINTEXT"], "PLAIN") as other:
                equal(0, other.authenticate(sasl_wire.plain(*world.PLAIN))[0], "error of another mechanism")
            assert "SASL_PLAINTEXT has not fetched the keys" in broker.readiness()
            site.is_open.set()
            equal(b"\0\0", wire.receive()[4:6], "error of the handshake")
            equal((0, "", b""), wire.authenticate(f"n,,\1auth=Bearer {signer.sign()}\1\1".encode()), "login")
            harness.wait_until(lambda: broker.readiness() == "ready\n", what="readiness")
            sasl_wire.wait_for_line(broker, "status 503")
    with checks.check("an issuer that hangs does not hold up a stop"), Site(signer.keys) as site:
        site.is_open.clear()
        with Broker(certificates, f"{site.url}/keys") as broker, Wire(broker.ports["SASL_PLAINTEXT"]) as wire:
            wire.socket.sendall(sasl_wire.handshake("OAUTHBEARER"))
            harness.wait_until(lambda: site.seen, what="the request")
            assert sasl_wire.seconds_of(broker.stop) < 10
            equal(None, wire.receive(), "response")


def check_routes(checks, certificates, signer, folder):
    def works(name, url, options="", **environment):
        with checks.check(name), mock.patch.dict(os.environ, environment), Broker(certificates, url, options) as broker:
            assert broker.admits(signer.sign())

    def fails(cause, url, options=""):
        with checks.check(f"the log says: {cause}"), Broker(certificates, url, options) as broker:
            sasl_wire.wait_for_line(broker, cause)
            assert "has not fetched the keys" in broker.readiness()

    with Site(signer.keys) as site, Site(signer.keys, server_context(certificates)) as secure, \
            Site(signer.keys, server_context(certificates, True)) as mutual:
        trusting = f'ssl.truststore.location="{certificates["trust.p12"]}" ssl.truststore.password="{PASSWORD}"'
        own = f'ssl.keystore.location="{certificates["broker.jks"]}" ssl.keystore.password="{PASSWORD}"'
        works("redirects are followed, with the trust store of the login module",
              f"{site.url}/to/{site.url}/to/{secure.url}/keys", trusting)
        with checks.check("every request has a User-Agent"):
            equal({"ottla"}, {agent.split("/")[0] for _, agent in site.seen + secure.seen}, "agents")
        works("the key store of the login module is shown", f"{mutual.url}/keys", f"{trusting} {own}")
        works("SSL_CERT_FILE is trusted", f"{secure.url}/keys", SSL_CERT_FILE=certificates["ca.pem"])
        works("Java's trust store is trusted", f"{secure.url}/keys",
              KAFKA_OPTS=f"-Djavax.net.ssl.trustStore={certificates['trust.jks']}")
        # Nothing listens there, so only the proxy can respond.
        closed = f"http://127.0.0.1:{harness.free_port()}/keys"
        works("http_proxy is used", "http://issuer.invalid/keys", http_proxy=site.url, no_proxy="")
        works("ALL_PROXY is bypassed for loopback", f"{site.url}/keys", ALL_PROXY=closed, no_proxy="")
        proxy = "-Dhttp.proxyHost=127.0.0.1 -Dhttp.proxyPort="
        works("Java's proxy is used", closed, KAFKA_OPTS=f"{proxy}{site.port} -Dhttp.nonProxyHosts=")
        works("Java's proxy is bypassed for loopback", f"{site.url}/keys", KAFKA_OPTS=f"{proxy}{harness.free_port()}")
        with open(f"{folder}/keys.json", "w") as file:
            json.dump(signer.keys, file)
        works("file: takes one slash", f"file:{folder}/keys.json")
        fails("unable to get local issuer certificate", f"{secure.url}/keys")
        fails("from https to http", f"{secure.url}/to/{site.url}/keys", trusting)
        fails("not a valid http or https URL", f"{site.url}/to/file://{folder}/keys.json")
        fails("more than 5 redirects", f"{site.url}/to/" * 7 + "keys")
        fails("the trust store of the login module", f"{secure.url}/keys", trusting.replace(PASSWORD, "wrong"))


def check_client(checks, certificates, folder):
    issuer = tokens.Issuer(folder, certificates["broker.pem"])
    issuer.token_url = issuer.token_url.replace("https", "http")  # what it compares the Host header with
    trusting = f'ssl.truststore.type="PEM" ssl.truststore.location="{certificates["ca.pem"]}"'
    with checks.check("our command line trusts the issuer by its login module"), \
            Broker(certificates, issuer.url, trusting) as broker:
        door = Door(broker, certificates, "SASL_PLAINTEXT")
        door.java |= {"sasl.mechanism": "OAUTHBEARER", "sasl.jaas.config": f"{tokens.grant('tom')[:-1]} {trusting};",
                      "sasl.oauthbearer.token.endpoint.url": issuer.token_url.replace("http", "https")}
        sasl_wire.ottla(door, "topic", "list")
    with checks.check("without the check of the host name, SNI is still sent"), \
            socket.create_server(("127.0.0.1", 0)) as server:
        names, context = [], server_context(certificates)
        context.sni_callback = lambda _, name, __: names.append(name)

        def accept():
            with contextlib.suppress(OSError), server:
                context.wrap_socket(server.accept()[0], server_side=True).close()

        threading.Thread(target=accept, daemon=True).start()
        door = Door(broker, certificates, "SSL", address=f"localhost:{server.getsockname()[1]}")
        door.file, door.java["ssl.endpoint.identification.algorithm"] = f"{folder}/sni.properties", ""
        sasl_wire.ottla(door, "topic", "list", "--timeout-ms", "1000", check=False)
        equal(["localhost"], names, "server names")


def run(checks, folder):
    if suite.TARGET == "kafka":
        return
    certificates = Certificates(f"{folder}/issuers").issue("broker", "/CN=broker")
    signer = Signer(folder, "Ed25519")
    check_waiting(checks, certificates, signer)
    check_routes(checks, certificates, signer, folder)
    check_client(checks, certificates, folder)
    other = Signer(folder, "Ed448")
    with checks.check("Ed448 keys count, and only for their own tokens"), Site(other.keys) as site, \
            Broker(certificates, f"{site.url}/keys") as broker:
        assert broker.admits(other.sign()) and not broker.admits(signer.sign())
