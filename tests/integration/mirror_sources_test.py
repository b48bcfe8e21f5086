# SPDX-License-Identifier: Apache-2.0
"""Mirrors of sources that behave like other products: a link in front of Ottla plays them."""

import base64
import http.server
import json
import pathlib
import ssl
import tempfile
import threading
import time
import unittest
import urllib.parse

from tests.integration.console_client import Node
from tests.integration.mirror_switch_test import commit, committed, open_transaction
from tests.integration.mirrors import Rewriter, behind_link, create, do, failure, notes, records, rows, wait_for
from tests.integration.registry_client import avro, with_listeners
from tests.support.harness import cli, run, wait_until


def partitions_of(response):
    return [one for topic in response["responses"] for one in topic["partitions"]]


class Sources(unittest.TestCase):
    def setUp(self):
        # Without sessions, every response has every partition.
        self.source = Node("max.incremental.fetch.session.cache.slots=0")
        self.link = self.enterContext(behind_link(self.source, Rewriter))
        self.enterContext(self.source)
        self.copy = self.enterContext(with_listeners(Node()))
        do(self.source, "topic create t")
        do(self.source, "produce t", "a\nb\n")

    def file(self, *lines):
        path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "client.properties")
        path.write_text("\n".join(lines))
        return path


class Fetches(Sources):
    def test_a_slow_remote_store_gets_the_time_that_it_needs(self):
        self.needed_ms = 60_000

        def fetch(request, forward):
            response = forward(request)
            if any(one["records"] for one in partitions_of(response)):
                time.sleep(min(request["max_wait_ms"], self.needed_ms) / 1000)
            for one in partitions_of(response):
                one["records"] = one["records"] if request["max_wait_ms"] > self.needed_ms else b""
            return response

        self.link.hooks["Fetch"] = fetch
        create(self.copy, self.link)
        wait_for(self.copy, "t", log_end=0, reason="remote store may be slow")
        self.needed_ms = 1500
        wait_for(self.copy, "t", log_end=2)
        do(self.source, "produce t", "c\n")
        wait_for(self.copy, "t", log_end=3)

    def test_a_last_stable_offset_below_the_end_hides_no_committed_batch(self):
        def fetch(request, forward):
            response = forward(request | {"isolation_level": 0})
            for one in partitions_of(response):
                one["last_stable_offset"] = min(one["last_stable_offset"], one["high_watermark"] - 1)
            self.fetches += 1
            return response

        self.fetches, self.link.hooks["Fetch"] = 0, fetch
        create(self.copy, self.link)
        wait_for(self.copy, "t", log_end=2, lag=0)
        # This source sends the open transaction at once, again and again.
        open_transaction(self.source, "t")
        do(self.source, "produce t", "behind it\n")
        wait_for(self.copy, "t", reason="transaction is open")
        before, began = self.fetches, time.monotonic()
        wait_until(lambda: self.fetches >= before + 30)
        self.assertGreater(time.monotonic() - began, 2, "without a backoff, these take a tenth of a second")
        self.assertEqual(records(self.copy, "t", "%v"), ["a", "b"])

    def test_old_records_are_read_as_committed_only_if_they_have_transactions(self):
        """Like a remote store that is too slow to be searched for aborted transactions."""

        def fetch(request, forward):
            response = forward(request)
            for one in partitions_of(response):
                if request["isolation_level"] == 1 and b"remote" in (one["records"] or b""):
                    one["records"] = b""
            return response

        self.link.hooks["Fetch"] = fetch
        do(self.source, "produce t", "remote\n")
        do(self.source, "topic create u")
        do(self.source, "produce u", "before it\n")
        open_transaction(self.source, "u")
        do(self.source, "produce u", "behind it\n")
        create(self.copy, self.link)
        wait_for(self.copy, "t", log_end=3)
        wait_for(self.copy, "u", log_end=1, reason="transaction is open")
        self.assertEqual(records(self.copy, "u", "%v"), ["before it"])

    def test_a_source_that_stops_reporting_its_ends_keeps_the_last_known_ones(self):
        def list_offsets(request, forward):
            response = forward(request)
            for topic in response["topics"]:
                for one in topic["partitions"]:
                    one["error_code"] = 6
            return response

        create(self.copy, self.link)
        wait_for(self.copy, "t", log_end=2)
        do(self.copy, "mirror pause m t")
        do(self.source, "produce t", "c\n")
        wait_for(self.copy, "t", source_end=3)
        self.link.hooks["ListOffsets"] = list_offsets
        wait_until(lambda: "does not report its end" in notes(self.copy))
        self.assertIn(b"t-0: the source ends at 3", cli(self.copy, "mirror", "failover", "m", "t").stderr)


class Groups(Sources):
    def test_groups_that_are_not_listed_are_asked_for_by_name(self):
        commit(self.source, "seen", "t", 1)
        create(self.copy, self.link, "--set groups.include=se.*,named.one")
        wait_until(lambda: committed(self.copy, "seen") == {"t": 1})
        self.link.hooks["ListGroups"] = lambda request, forward: forward(request) | {"groups": []}
        self.copy.restart("kill")
        for group in ("seen", "named.one"):
            commit(self.source, group, "t", 2)
        do(self.copy, "mirror promote m t --execute")
        self.assertEqual([committed(self.copy, group) for group in ("seen", "named.one")], [{"t": 2}] * 2)


RULES = {"domainRules": [{"name": "pii", "kind": "TRANSFORM", "mode": "WRITEREAD", "type": "ENCRYPT", "tags": ["PII"]}]}


class Registry(http.server.BaseHTTPRequestHandler):
    """It requires the headers in `server.needed`. It is also the issuer of its tokens, and a proxy for itself."""

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        version = {"subject": "s", "version": 1, "id": 7, "schema": avro(), "ruleSet": RULES}
        staged = {"subject": ":.staging:s", "version": 1, "id": 1, "schema": avro(name="Staged")}
        body = {
            "/contexts": [".", ".staging"],
            "/schemas": [staged] if "staging" in url.query else [*self.server.more, version],
            "/config": {"compatibilityLevel": "FULL", "futureOption": True},
            "/config/s": {"compatibilityLevel": "NONE", "normalize": True},
            "/mode/s": {"mode": "READONLY"},
        }.get(url.path)
        self.server.proxied.add(url.netloc)
        is_known = all(self.headers[name] == value for name, value in self.server.needed.items())
        self.respond(401 if not is_known else 200 if body else 404, body)

    def do_POST(self):
        self.server.forms.append(self.rfile.read(int(self.headers["Content-Length"])).decode())
        if self.headers["Authorization"] != "Basic " + base64.b64encode(b"id:s3cret").decode():
            return self.respond(401, {})
        token = f"opaque-{len(self.server.forms)}"
        self.server.needed["Authorization"] = f"Bearer {token}"
        return self.respond(200, {"access_token": token, "expires_in": 3600})

    def respond(self, status, body):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def log_message(self, *_):
        pass


class Registries(Sources):
    def setUp(self):
        super().setUp()
        self.registry = self.start_registry()
        self.host = f"127.0.0.1:{self.registry.server_port}"
        self.url = f"schema.registry.url=http://{self.host}"
        self.oauth = [self.url, "bearer.auth.credentials.source=OAUTHBEARER", "bearer.auth.client.id=id"]
        self.oauth += [f"bearer.auth.issuer.endpoint.url=http://{self.host}/token", "bearer.auth.client.secret=s3cret"]

    def start_registry(self, tls=None):
        registry = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Registry))
        registry.needed = {"Authorization": "Basic a2V5OnMvY3JldA=="}
        registry.more, registry.forms, registry.proxied = [], [], set()
        if tls:
            registry.socket = tls.wrap_socket(registry.socket, server_side=True)
        threading.Thread(target=registry.serve_forever, daemon=True).start()
        self.addCleanup(registry.shutdown)
        return registry

    def preview(self, *properties):
        return f"mirror create m --dry-run --source {self.source.address} --source-config {self.file(*properties)}"

    def test_a_client_file_is_enough_and_everything_arrives(self):
        file = self.file(
            f"bootstrap.servers={self.source.address}",
            f"schema.registry.url=http://{self.host}",
            "basic.auth.credentials.source=USER_INFO",
            "basic.auth.user.info=key:s/cret",
            "acks=all",
        )
        do(self.copy, f"mirror create m --source-config {file}")
        ours = self.copy.registry
        wait_until(lambda: ours("GET /mode/s") == {"mode": "READONLY"})
        self.assertEqual(ours("GET /subjects/s/versions/1")["ruleSet"], RULES)
        self.assertEqual(ours("GET /subjects/:.staging:s/versions/1")["id"], 1)
        self.assertEqual(ours("GET /config")["compatibilityLevel"], "FULL")
        self.assertEqual(ours("GET /config/s"), {"compatibilityLevel": "NONE", "normalize": True})
        wait_until(lambda: "a rule that encrypts" in notes(self.copy) and "is READONLY" in notes(self.copy))
        self.assertRegex(notes(self.copy), "/config of .* is copied without .futureOption")

    def test_a_schema_that_cannot_be_held_is_a_loss_and_keeps_no_other_out(self):
        self.registry.needed = {}
        self.registry.more = [{"subject": "x", "version": 1, "id": 8, "schemaType": "XML", "schema": "<a/>"}]
        create(self.copy, self.source, f"--source-config {self.file(self.url)}")
        wait_until(lambda: self.copy.registry("GET /mode/s") == {"mode": "READONLY"})
        wait_until(lambda: "cannot hold 1 version(s)" in notes(self.copy))
        self.assertIn("--accept-loss", failure(self.copy, "mirror promote m t --execute --timeout-ms 8000"))
        do(self.copy, "mirror promote m t --execute --accept-loss")
        self.assertGreater(self.copy.registry.register("new", avro("new")), 8, "records name the id 8")

    def test_a_cluster_without_a_registry_takes_the_same_file(self):
        plain = self.enterContext(Node())
        file = self.file(f"bootstrap.servers={self.source.address}", self.url, "basic.auth.user.info=key:s/cret")
        created = cli(plain, "mirror", "create", "m", "--source-config", str(file)).stderr.decode()
        wait_for(plain, "t", log_end=2)
        for said in (created, notes(plain)):
            self.assertIn("are not imported, because this cluster has no registry", said)
        self.assertIn("registry.listener", failure(plain, f"mirror alter m --source-config {file} --set {self.url}"))
        with_listeners(plain).restart("stop")
        do(plain, f"mirror alter m --source-config {file}")
        wait_until(lambda: plain.registry("GET /subjects") == [":.staging:s", "s"])
        self.assertNotIn("are not imported", notes(plain))
        # Nor does a second mirror with that file fail.
        second = cli(plain, "mirror", "create", "n", "--source-config", str(file), "--set", "topics.include=none")
        self.assertIn(b"let no other mirror copy schemas", second.stderr)

    def test_a_new_client_file_brings_its_address(self):
        create(self.copy, self.source)
        do(self.copy, f"mirror alter m --source-config {self.file(f'bootstrap.servers={self.link.address}')}")
        self.assertEqual(rows(self.copy, "mirror list")[0]["source"], self.link.address)

    def test_each_kind_of_login_is_obeyed_or_refused(self):
        self.assertIn("401", failure(self.copy, self.preview(self.url)))
        do(self.copy, self.preview(f"schema.registry.url=http://key:s%2Fcret@{self.host}"))
        for line, why in (
            ("bearer.auth.credentials.source=CUSTOM", "must be STATIC_TOKEN"),
            ("bearer.auth.credentials.source=OAUTHBEARER", "needs an http or https"),
            ("bearer.auth.credentials.source=SASL_OAUTHBEARER_INHERIT", "needs an OAUTHBEARER login"),
            ("bearer.auth.client.assertion=x", "does not support bearer.auth.client.assertion"),
            ("proxy.host=127.0.0.1", "needs a proxy.port"),
            ("http.read.timeout.ms=soon", "must be a number"),
        ):
            self.assertIn(why, failure(self.copy, self.preview(self.url, line)))
            do(self.copy, self.preview(self.url, line) + " --set schema.registry.url=")
        self.assertIn("HTTP header", failure(self.copy, self.preview(self.url, r"request.header.a=b\r\nc: d")))
        self.registry.needed = {"Authorization": "Bearer token", "target-sr-cluster": "lsrc-1", "X-Team": "a b"}
        static = "bearer.auth.credentials.source=STATIC_TOKEN", "bearer.auth.token=token"
        headers = "bearer.auth.logical.cluster=lsrc-1", "request.header.X-Team=a b"
        do(self.copy, self.preview(self.url, *static, *headers))

    def test_an_oauth_token_is_kept_until_it_is_refused(self):
        refusal = failure(self.copy, self.preview(*self.oauth, "bearer.auth.client.secret=wrong-one"))
        self.assertRegex(refusal, "cannot get an OAuth token .* 401")
        self.assertNotIn("wrong-one", refusal)
        self.registry.needed |= {"Confluent-Identity-Pool-Id": "pool-1"}
        file = self.file(*self.oauth, "bearer.auth.scope=a b", "bearer.auth.identity.pool.id=pool-1")
        line = f"mirror create m --source {self.source.address} --source-config {file} --set sync.interval.ms=200"
        self.assertNotIn(b"ignored", cli(self.copy, *line.split()).stderr)
        wait_until(lambda: self.copy.registry("GET /mode/s") == {"mode": "READONLY"})
        # One is for the wrong secret, one for the check of `create`, and one for the import.
        self.assertEqual(self.registry.forms[1:], ["grant_type=client_credentials&scope=a%20b"] * 2)
        self.registry.needed["Authorization"] = "revoked"
        self.registry.more = [{"subject": "later", "version": 1, "id": 8, "schema": avro(name="Later")}]
        wait_until(lambda: "later" in self.copy.registry("GET /subjects"))
        self.assertIn("new address", failure(self.copy, f"mirror alter m --set {self.url}/other"))

    def test_an_oauth_token_is_renewed_before_it_expires(self):
        file = self.file(*self.oauth, "bearer.auth.cache.expiry.buffer.seconds=3599")
        create(self.copy, self.source, f"--source-config {file}")
        wait_until(lambda: len(self.registry.forms) >= 4)

    def test_a_proxy_is_used(self):
        proxy = self.start_registry()
        proxy.needed = {}
        for prefix in ("", "schema.registry."):
            proxy.proxied.clear()
            lines = f"{prefix}proxy.host=127.0.0.1", f"{prefix}proxy.port={proxy.server_port}"
            do(self.copy, self.preview(self.url, *lines))
            self.assertEqual((proxy.proxied, self.registry.proxied), ({self.host}, set()))

    def test_the_tls_properties_are_obeyed(self):
        key, certificate = self.file(), self.file()
        request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=another-host"
        run(*request.split(), "-keyout", str(key), "-out", str(certificate))
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        tls.maximum_version = ssl.TLSVersion.TLSv1_2
        url = f"schema.registry.url=https://key:s%2Fcret@127.0.0.1:{self.start_registry(tls).server_port}"
        trust = url, "schema.registry.ssl.truststore.type=PEM", f"schema.registry.ssl.truststore.location={certificate}"
        self.assertIn("another-host", failure(self.copy, self.preview(*trust)))
        any_host = *trust, "schema.registry.ssl.endpoint.identification.algorithm="
        do(self.copy, self.preview(*any_host))
        only_newest = "schema.registry.ssl.enabled.protocols=TLSv1.3"
        self.assertIn("protocol version", failure(self.copy, self.preview(*any_host, only_newest)))


if __name__ == "__main__":
    unittest.main()
