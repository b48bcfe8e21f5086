# SPDX-License-Identifier: Apache-2.0
"""Ways in without a password of one's own: tokens of an issuer (OAUTHBEARER), which listens on loopback here and signs with
openssl, and delegation tokens, made by Kafka's own tool."""
import base64
import contextlib
import copy
import http.server
import json
import re
import ssl
import threading
import time

import cluster
import doors
import world
from sasl_wire import ottla
from tests.support.harness import wait_until
from tests.support.kafka import suite
from tests.support.kafka.suite import equal
from world import SCRAM, Certificates, Door, SecuredBroker

TOKENS = "org.apache.kafka.tools.DelegationTokenCommand"
BEARER_MODULE = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required"


def encoded(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Issuer:
    """GET /keys tells its public key, POST /token gives a token to NAME with the secret NAME-secret; `write` puts a
    token where clients look for theirs. With a certificate (and its key, as PEM) it speaks https."""

    def __init__(self, folder, certificate=None):
        self.key = f"{folder}/issuer.key"
        self.change_key("one")
        self.lifetime, self.granted, issuer = 3600, [], self

        class Pages(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.answer(issuer.keys)

            def do_POST(self):
                form = self.rfile.read(int(self.headers["Content-Length"]))
                name, secret = base64.b64decode(self.headers["Authorization"].split()[1]).decode().split(":")
                is_for_us = f"http://{self.headers['Host']}{self.path}" == issuer.token_url
                if not is_for_us or secret != f"{name}-secret" or form != b"grant_type=client_credentials&scope=kafka":
                    return self.send_error(401)
                issuer.granted.append(name)
                self.answer({"access_token": issuer.sign(sub=name)})

            def answer(self, content):
                body = json.dumps(content).encode()
                self.send_response(200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Pages)
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate)
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        self.url = f"{'https' if certificate else 'http'}://127.0.0.1:{self.server.server_port}/keys"
        self.token_url = self.url.replace("/keys", "/token")
        self.settings = {"sasl.oauthbearer.jwks.endpoint.url": self.url, "sasl.oauthbearer.expected.audience": "ottla",
                         "sasl.oauthbearer.expected.issuer": "https://issuer.test"}

    def change_key(self, name):
        self.key_name = name
        world.run("openssl", "genpkey", "-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:2048", "-out", self.key)
        modulus = world.run("openssl", "rsa", "-in", self.key, "-noout", "-modulus").stdout.decode().split("=")[1]
        self.keys = {"keys": [{"kty": "RSA", "kid": name, "use": "sig", "e": "AQAB", "n": encoded(bytes.fromhex(modulus))}]}

    def sign(self, **claims):
        now = int(time.time())
        usual = {"iss": "https://issuer.test", "aud": "ottla", "sub": "tom", "scope": "kafka", "iat": now,
                 "exp": now + self.lifetime}
        head = {"alg": "RS256", "kid": self.key_name}
        signed = ".".join(encoded(json.dumps(part).encode()) for part in (head, usual | claims))
        proof = world.run("openssl", "dgst", "-sha256", "-sign", self.key, stdin=signed.encode()).stdout
        return f"{signed}.{encoded(proof)}"

    def write(self, file, **claims):
        with open(file, "w") as token:
            token.write(self.sign(**claims))


def bearer_door(broker, certificates):
    door = Door(broker, certificates, "SASL_SSL")
    module = "org.apache.kafka.common.security.oauthbearer"
    door.java |= {"sasl.mechanism": "OAUTHBEARER", "sasl.jaas.config": f"{module}.OAuthBearerLoginModule required;",
                  "sasl.login.callback.handler.class": f"{module}.OAuthBearerLoginCallbackHandler",
                  "sasl.oauthbearer.token.endpoint.url": f"file://{world.TOKEN_FILE}"}
    return door


def run_bearer(checks, certificates, folder):
    issuer = Issuer(folder)
    settings = {
        "sasl.enabled.mechanisms": "OAUTHBEARER,SCRAM-SHA-256",
        "listener.name.sasl_ssl.oauthbearer.sasl.server.callback.handler.class":
            "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler",
        "listener.name.sasl_ssl.oauthbearer.sasl.jaas.config":
            "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;",
        **issuer.settings,
        "authorizer.class.name": world.AUTHORIZER, "super.users": "User:ANONYMOUS;User:tom"}
    with SecuredBroker(certificates, settings) as broker:
        door = bearer_door(broker, certificates)
        with checks.check("whoever has a token of the issuer is whom it names"):
            issuer.write(world.TOKEN_FILE)
            door.tool(doors.TOPICS, "--create", "--topic", "by-tom", "--partitions", "1")
        with checks.check("tokens for others, of others and for somebody without rights do not help"):
            for claim in ({"aud": "elsewhere"}, {"iss": "https://other.test"}):
                issuer.write(world.TOKEN_FILE, **claim)
                told = door.tool(doors.TOPICS, "--list", check=False)
                assert "invalid_token" in told or "the token was rejected" in told, told
            issuer.write(world.TOKEN_FILE, sub="tim")
            assert "by-tom" not in door.tool(doors.TOPICS, "--list", check=False)
        with checks.check("our command line shows the token of a file; an expired one is refused"):
            issuer.write(world.TOKEN_FILE, exp=10 ** 11 + 6 * 10 ** 9)  # beyond 64 bits of nanoseconds
            assert "by-tom" in ottla(door, "topic", "list")
            issuer.write(world.TOKEN_FILE, exp=int(time.time()) - 100)
            assert re.search("expired|invalid_token", ottla(door, "topic", "list", check=False))
        with checks.check("our command line gets a token from the issuer, with the right secret only"):
            door.java |= {"sasl.oauthbearer.token.endpoint.url": issuer.token_url, "sasl.jaas.config": grant("tom")}
            assert "by-tom" in ottla(door, "topic", "list")
            door.java["sasl.oauthbearer.client.credentials.client.secret"] = "wrong"
            assert "401" in ottla(door, "topic", "list", check=False)
        with checks.check("an unsigned token is refused"):
            told = ottla(unsecured_door(broker, certificates), "topic", "list", check=False)
            assert re.search("any key of the issuer|invalid_token", told), told
    if suite.TARGET != "kafka":
        run_unsecured(checks, certificates)
        run_nodes(checks, certificates, issuer)


def grant(name):
    return f'{BEARER_MODULE} clientId="{name}" clientSecret="{name}-secret" scope="kafka";'


def unsecured_door(broker, certificates):
    door = Door(broker, certificates, "SASL_SSL")
    door.java |= {"sasl.mechanism": "OAUTHBEARER",
                  "sasl.jaas.config": f'{BEARER_MODULE} unsecuredLoginStringClaim_sub="tom";'}
    door.native |= {"sasl.mechanism": "OAUTHBEARER", "enable.sasl.oauthbearer.unsecure.jwt": "true",
                    "sasl.oauthbearer.config": "principal=tom"}
    return door


def run_unsecured(checks, certificates):
    settings = {"listener.name.sasl_ssl.sasl.enabled.mechanisms": "OAUTHBEARER",
                "listener.name.sasl_ssl.ottla.oauthbearer.allow.unsecured": "true"}
    with checks.check("where they are allowed, the unsigned tokens of every client count"), \
            SecuredBroker(certificates, settings) as broker:
        door = unsecured_door(broker, certificates)
        door.tool(doors.TOPICS, "--create", "--topic", "by-tom", "--partitions", "1")
        doors.passes(door, "by-tom")
        assert "by-tom" in ottla(door, "topic", "list")


def run_nodes(checks, certificates, issuer):
    issuer.lifetime = 15
    settings = cluster.stores(certificates, "broker") | issuer.settings | {
        "listener.security.protocol.map": "CLIENT:SASL_SSL,CONTROLLER:SASL_SSL", "ottla.shards": 1,
        "sasl.enabled.mechanisms": "OAUTHBEARER,SCRAM-SHA-256", "ottla.first.users": ":".join(SCRAM),
        "sasl.mechanism.inter.broker.protocol": "OAUTHBEARER", "sasl.mechanism.controller.protocol": "OAUTHBEARER",
        "sasl.oauthbearer.token.endpoint.url": issuer.token_url, "super.users": f"User:node;User:{SCRAM[0]}",
        "listener.name.client.oauthbearer.sasl.jaas.config": grant("node"),
        "listener.name.controller.oauthbearer.sasl.jaas.config": grant("node")}
    with checks.check("three nodes meet with tokens, outlive them without losing a connection, and lose a leader"), \
            cluster.cluster(certificates["cluster"], settings) as nodes:
        granted, expired = len(issuer.granted), time.time() + issuer.lifetime + 1
        wait_until(lambda: len(issuer.granted) > granted and time.time() > expired, what="new tokens")
        equal([], [line for node in nodes for line in node.lines if "SASL session" in line], "expired sessions")
        door = Door(nodes[0], certificates, "SASL_SSL", "SCRAM-SHA-256", SCRAM, address=nodes[0].address)
        cluster.survives(nodes, door)


def run_commands(checks, door):
    """covers app/token_command, app/kafka_delegation_tokens, client/tokens"""
    def ours(*words):
        return ottla(door, *words, name="kafka-delegation-tokens")

    def kafkas(*words):
        return door.tool(TOKENS, *words)

    def token(*words):
        return json.loads(ottla(door, "token", *words, "--output", "json"))

    def life_of_a_token(tool):
        told = tool("--create", "--max-life-time-period", "-1", "--renewer-principal", "User:paula")
        name, hmac = re.search(r"^(\S{22}) (\S{88}) ", told, re.M).groups()
        describe = ("--describe", "--owner-principal", "User:paula")
        wait_until(lambda: name in ours(*describe), what="the token, by its renewer")
        equal(kafkas(*describe), ours(*describe), "description")
        told += tool("--renew", "--renew-time-period", "-1", "--hmac", hmac)
        told += tool("--expire", "--expiry-time-period", "-1", "--hmac", hmac)
        return re.sub(r"\d{4}-\d\d-\d\dT\d\d:\d\d", "DATE", told.replace(name, "ID").replace(hmac, "HMAC"))

    with checks.check("our kafka-delegation-tokens prints what Kafka's does"):
        equal(life_of_a_token(kafkas), life_of_a_token(ours), "output")
    with checks.check("ottla token makes, lists, renews and expires a token, which lets our command line in"):
        made, = token("create", "--renewer", "paula", "--max-lifetime-ms", "7200000")
        equal((f"User:{SCRAM[0]}", ["User:paula"]), (made["owner"], made["renewers"]), "owner and renewers")
        equal([made], token("list", "--show-hmac"), "tokens")
        assert made["hmac"] not in ottla(door, "token", "list")
        assert token("renew", made["id"], "--period-ms", "600000")[0]["expires"] < made["expires"]
        holder = copy.deepcopy(door)
        holder.java["sasl.jaas.config"] = world.login("scram.ScramLoginModule", (made["id"], made["hmac"]),
                                                      " tokenauth=true")
        assert "not with a delegation token" in ottla(holder, "token", "create", check=False)
        token("expire", made["id"])
        assert "Authentication failed" in ottla(holder, "topic", "list", check=False)
        assert "does not exist" in ottla(door, "token", "renew", made["id"], check=False)


def run_delegation(checks, certificates):
    settings = {"delegation.token.secret.key": "master", "sasl.enabled.mechanisms": "SCRAM-SHA-256"}
    with SecuredBroker(certificates, settings) as broker:
        admin = Door(broker, certificates, "PLAINTEXT")
        doors.make_user(admin, SCRAM, "SCRAM-SHA-256")
        sam = Door(broker, certificates, "SASL_SSL", "SCRAM-SHA-256", SCRAM)
        with checks.check("kafka-delegation-tokens makes, shows, renews and ends a token, which lets its holder in"):
            told = sam.tool(TOKENS, "--create", "--max-life-time-period", "-1", "--renewer-principal", "User:paula")
            found = re.search(r"^(\S{22})\s+(\S{80,})\s", told, re.M)
            assert found, told
            token = Door(broker, certificates, "SASL_SSL", "SCRAM-SHA-256", found.groups(), authority="ca")
            token.java["sasl.jaas.config"] = token.java["sasl.jaas.config"].replace(";", ' tokenauth="true";')
            token.file += "-token"
            token.tool(doors.TOPICS, "--create", "--topic", "by-token", "--partitions", "1")
            assert found[1] in sam.tool(TOKENS, "--describe", "--owner-principal", f"User:{SCRAM[0]}"), \
                "it is not shown"
            assert "not allowed" in token.tool(TOKENS, "--create", "--max-life-time-period", "-1", check=False).lower()
            sam.tool(TOKENS, "--renew", "--renew-time-period", "-1", "--hmac", found[2])
            sam.tool(TOKENS, "--expire", "--expiry-time-period", "-1", "--hmac", found[2])
            assert "Authentication failed" in token.tool(doors.TOPICS, "--list", check=False)
        run_commands(checks, sam)
        with checks.check("over PLAINTEXT nobody gets a token"):
            with contextlib.suppress(AssertionError):
                admin.tool(TOKENS, "--create", "--max-life-time-period", "-1")
                raise ValueError("a token was made")
            equal(1, admin.tool(doors.TOPICS, "--list").split().count("by-token"), "topics")


def run(checks, folder):
    certificates = Certificates(f"{folder}/tokens").issue("broker", "/CN=broker")
    run_bearer(checks, certificates, folder)
    run_delegation(checks, certificates)
