# SPDX-License-Identifier: Apache-2.0
"""Mirrors of sources that behave like other products: a link in front of Ottla plays them."""

import http.server
import json
import pathlib
import tempfile
import threading
import time
import unittest

from console_client import Node
from local_cluster import wait_until
from mirror_switch_test import commit, committed, open_transaction
from mirrors import Rewriter, behind_link, create, do, failure, notes, records, wait_for
from registry_client import avro, with_listeners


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
    """It requires the header in `server.login`."""

    def do_GET(self):
        path, _, query = self.path.partition("?")
        version = {"subject": "s", "version": 1, "id": 7, "schema": avro(), "ruleSet": RULES}
        staged = {"subject": ":.staging:s", "version": 1, "id": 1, "schema": avro(name="Staged")}
        body = {
            "/contexts": [".", ".staging"],
            "/schemas": [staged] if "staging" in query else [version],
            "/config": {"compatibilityLevel": "FULL"},
            "/config/s": {"compatibilityLevel": "NONE", "normalize": True},
            "/mode/s": {"mode": "READONLY"},
        }.get(path)
        self.send_response(401 if self.headers["Authorization"] != self.server.login else 200 if body else 404)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def log_message(self, *_):
        pass


class Registries(Sources):
    def setUp(self):
        super().setUp()
        self.registry = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Registry))
        self.registry.login = "Basic a2V5OnMvY3JldA=="
        self.host = f"127.0.0.1:{self.registry.server_port}"
        threading.Thread(target=self.registry.serve_forever, daemon=True).start()
        self.addCleanup(self.registry.shutdown)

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

    def test_each_kind_of_login_is_obeyed_or_refused(self):
        def line(*properties):
            return f"mirror create m --dry-run --source {self.source.address} --source-config {self.file(*properties)}"

        url = f"schema.registry.url=http://{self.host}"
        self.assertIn("401", failure(self.copy, line(url)))
        do(self.copy, line(url) + " --set schema.registry.url=")
        do(self.copy, line(f"schema.registry.url=http://key:s%2Fcret@{self.host}"))
        self.assertIn("proxy.host", failure(self.copy, line(url, "schema.registry.proxy.host=localhost")))
        self.registry.login = "Bearer token"
        do(self.copy, line(url, "bearer.auth.credentials.source=STATIC_TOKEN", "bearer.auth.token=token"))


if __name__ == "__main__":
    unittest.main()
