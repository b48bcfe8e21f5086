# SPDX-License-Identifier: Apache-2.0
"""Who may see and do what through the console's API. tests/suites/console has the page in a browser.

It covers features/console/console, features/console/calls and contracts/health_report.
"""
import base64
import contextlib
import gzip
import json
import pathlib
import ssl
import tempfile
import time
import unittest

from tests.integration.console_client import AUTHORIZER, Console, Node, SecuredCluster
from tests.integration.messages import Connection
from tests.integration.wire import batch, record, seal
from tests.support.harness import cli, free_port, run, wait_until

TOPIC_SETTINGS = {"resources": [{"resourceType": 2, "resourceName": "t", "configurationKeys": ["retention.ms"]}]}
NEW_TOPIC = {"topics": [{"name": "new", "numPartitions": 1, "replicationFactor": 1}], "timeoutMs": 30000}


def now():
    return int(time.time() * 1000)


def fill(node, topic="t", values=(b"secret",), broker=1):
    with contextlib.closing(Connection(node.port)) as client:
        client.succeed("CreateTopics", 7, {"topics": [{
            "name": topic, "num_partitions": -1, "replication_factor": -1,
            "assignments": [{"partition_index": 0, "broker_ids": [broker]}]}]})
        wait_until(lambda: client.produce(topic, batch(list(values), timestamp=now()))[0] == 0)


class WithoutAuthentication(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node("ottla.console.hosts=console.example.com"))
        cls.local = Console(cls.node.admin)
        fill(cls.node)

    def test_records_and_settings_are_for_this_machine_only(self):
        self.assertEqual(self.local.values("t"), [b"secret"])
        self.assertEqual(self.local.call("DescribeConfigs", TOPIC_SETTINGS)["results"][0]["errorCode"], 0)
        for headers in ({"X-Forwarded-For": "192.0.2.1"}, {"Host": "console.example.com"}):
            remote = Console(self.node.admin, headers=headers)
            self.assertEqual((remote.values("t"), remote.call("DescribeConfigs", TOPIC_SETTINGS),
                              remote.call("DescribeAcls")), (403, 403, 403))
            self.assertIn(["t", False, 1, 1, 0, 0], remote.call("Topics"))

    def test_rebinding_and_cross_site_requests_get_nothing(self):
        rebound = Console(self.node.admin, headers={"Host": f"rebind.test:{self.node.admin}"})
        self.assertEqual((rebound.request("GET", "/")[0], rebound.call("Topics")), (421, 421))
        self.assertEqual(rebound.request("GET", "/health/ready")[0], 200)
        for headers, status in (({"Origin": "http://other.test"}, 403), ({"Origin": "http://127.0.0.1:1"}, 403),
                                ({"Sec-Fetch-Site": "cross-site"}, 403), ({"Content-Type": "text/plain"}, 415)):
            self.assertEqual(Console(self.node.admin, headers=headers).values("t"), status)
        self.assertEqual([self.local.request(method, "/api/calls/Topics")[0] for method in ("GET", "OPTIONS")],
                         [405, 405])
        self.assertIn("default-src 'none'", self.local.request("GET", "/")[1]["Content-Security-Policy"])

    def test_nothing_can_be_changed(self):
        self.assertEqual(self.local.call("CreateTopics", NEW_TOPIC), 403)
        self.assertEqual(self.local.call("DeleteTopics", {"topicNames": ["t"]}), 403)
        for name in ("Produce", "CreateAcls", "DeleteAcls", "DeleteRecords", "OffsetCommit", "AlterShareGroupOffsets",
                     "Redrive", "Undelete", "SetUser", "DeleteUser", "RegisterSchema", "AlterClientQuotas",
                     "CreatePartitions"):
            self.assertEqual(self.local.call(name), 403, name)
        self.assertEqual(self.local.call("FindCoordinator"), 404)
        self.local.call("Metadata", {"topics": [{"name": "new"}], "allowAutoTopicCreation": True})
        self.assertEqual(self.local.values("new"), 404)

    def test_invalid_parameters_get_an_error(self):
        for name, params in (("Metadata", {"topics": None}), ("Metadata", {"topics": [{"name": 1}]}),
                             ("Metadata", {"topics": [{"name": "x" * 40000}]}), ("ListOffsets", {"replicaId": 2**40}),
                             ("ListGroups", {"statesFilter": "x"}), ("Records", {"topic": "t"}),
                             ("Timestamps", {"partitions": [{}] * 1001}), ("TopicHistory", {}), ("Topics?node=x", {})):
            self.assertEqual(self.local.call(name, params), 400, name)
        self.assertEqual(self.local.request("POST", "/api/calls/Topics", "[" * 1000)[0], 400)
        self.assertEqual(self.local.call("Topics", node=7), 503)
        ranges = [{"partition": 5, "end": 1}, {"partition": 0, "offset": 2**62, "end": 2**63 - 1}]
        errors = self.local.call("Records", {"topic": "t", "partitions": ranges})["partitions"]
        self.assertEqual([one["error"].split()[-1] for one in errors],
                         ["UNKNOWN_TOPIC_OR_PARTITION", "OFFSET_OUT_OF_RANGE"])

    def test_search_in_compressed_binary_and_aborted_records(self):
        fill(self.node, "mixed", [b"b\0\xff\xfe"])
        plain = record(0, b"x", key=b"NEEDLE") + record(1, b"y", headers=[(b"h", b"a needle")]) + record(2, b"z" * 5000)
        with contextlib.closing(Connection(self.node.port)) as client:
            self.assertEqual(client.produce("mixed", seal(3, gzip.compress(plain), now(), codec=1))[0], 0)
            client.succeed("FindCoordinator", 3, {"key": "id", "key_type": 1})
            given = client.succeed("InitProducerId", 1, {"transactional_id": "id", "transaction_timeout_ms": 600_000})
            who = {"transactional_id": "id", "producer_id": given["producer_id"], "producer_epoch": 0}
            for sequence, value in enumerate((b"aborted", b"committed")):
                added = who | {"topics": [{"name": "mixed", "partitions": [0]}]}
                client.succeed("AddPartitionsToTxn", 1, {f"v3_and_below_{key}": one for key, one in added.items()})
                records = seal(1, record(0, value), now(), (given["producer_id"], 0, sequence), codec=0x10)
                client.succeed("Produce", 7, {"transactional_id": "id", "acks": -1, "timeout_ms": 30000, "topic_data": [
                    {"name": "mixed", "partition_data": [{"index": 0, "records": records}]}]})
                client.succeed("EndTxn", 1, who | {"committed": value == b"committed"})
        common = [b"b\0\xff\xfe", b"x", b"y", b"z" * 2048]
        self.assertEqual(self.local.values("mixed"), [*common, b"aborted", b"committed"])
        wait_until(lambda: self.local.values("mixed", isolation="read_committed") == [*common, b"committed"])
        self.assertEqual(self.local.values("mixed", search="Needle"), [b"x", b"y"])
        self.assertEqual(self.local.values("mixed", search="zz", maxFieldBytes=9999), [b"z" * 5000])

    def test_conditions_on_json_fields_and_integers(self):
        values = [b'{"a": {"b": 9007199254740993}, "c": "12.50", "d": [{"e": 1}, {"e": null}]}',
                  b'\xef\xbb\xbf{"a": {"b": 9007199254740992}, "c": "Paid", "d": [], "f": false}',
                  b"\0\0\0\x2a", b"\xff" * 8, b"42", b"{" * 100, b"[" + b"1," * 60_000 + b"1]"]
        fill(self.node, "json", values)

        def search(path, operator, operand):
            return self.local.call("Records", {
                "topic": "json", "partitions": [{"partition": 0, "offset": 0, "end": 100}],
                "conditions": [{"path": path.split("."), "operator": operator, "operand": operand}]})

        for condition, offsets in {
                "value.a.b = 9007199254740993": [0], "value.a.b < 9007199254740993": [1], "value.c >= 12.5": [0],
                'value.c ~ "pai"': [1], 'value.c != "Paid"': [0], "value.d.e = null": [0], "value.d.1.e = 1": [],
                "value.d.0.e = 1.0": [0], "value.f = false": [1], "value.f = 0": [], "value = 42": [2, 4],
                "value < 0": [3], "key != null": []}.items():
            self.assertEqual([one["offset"] for one in search(*condition.split())["records"]], offsets, condition)
        self.assertEqual(search("value.a", "=", "1")["partitions"][0]["unreadable"], 4)
        for condition in ("a = 1", "value ? 1", "value = x", "value = []", "value ~ 1"):
            self.assertEqual(search(*condition.split()), 400, condition)


class Settings(unittest.TestCase):
    def test_remote_access_and_writing_can_be_allowed(self):
        with Node("ottla.console.allow.remote=true", "ottla.console.writable=true") as node:
            fill(node)
            remote = Console(node.admin, headers={"X-Forwarded-For": "192.0.2.1"})
            self.assertEqual(remote.values("t"), [b"secret"])
            self.assertEqual(remote.call("CreateTopics", NEW_TOPIC)["topics"][0]["errorCode"], 0)
            node.stop()

    def test_the_console_can_be_disabled(self):
        with Node("ottla.console.enable=false") as node:
            console = Console(node.admin)
            self.assertEqual([console.request("GET", path)[0] for path in ("/", "/metrics")], [404, 200])
            self.assertEqual(console.request("POST", "/api/calls/Topics")[0], 405)


class WithAuthentication(unittest.TestCase):
    def test_a_user_sees_what_its_acls_allow_on_every_broker(self):
        with SecuredCluster(2, "ottla.console.allow.remote=true", "ottla.console.writable=true") as cluster:
            first, second = cluster.nodes
            for topic in ("t", "described", "hidden"):
                fill(second, topic, broker=2)
            cli(first, "user", "set", "alice", stdin=b"wonderland\n")
            cli(first, "acl", "deny", "alice", "read", "topic:t", "--host", "127.0.0.2")
            cli(first, "acl", "allow", "alice", "describe", "topic:described")
            cli(first, "acl", "allow", "alice", "read", "topic:t")
            console = Console(first.admin)
            self.assertTrue(console.post("session")["needsLogin"])
            self.assertEqual((console.values("t", 2), console.call("Topics"), console.call("Node")), (401, 401, 401))
            self.assertFalse(console.log_in("alice", "wrong") or console.log_in("ANONYMOUS", ""))
            wait_until(lambda: any('authentication failed for user "alice" from 127.0' in line for line in first.lines))
            wait_until(lambda: console.log_in("alice", "wonderland"))
            wait_until(lambda: console.values("t", 2) == [b"secret"] and len(console.call("Topics")) == 2)
            self.assertEqual(Console(first.admin, "127.0.0.2", headers=console.headers).values("t", 2), 403)
            self.assertEqual([console.values(topic, 2) for topic in ("described", "hidden", "missing")], [403] * 3)
            self.assertEqual({row[0] for row in console.call("TopicStats", node=2)["topics"]}, {"t", "described"})
            self.assertEqual(console.call("Replicas", {"topic": "hidden"}, 2), 403)
            offsets = [{"topic": topic, "partition": 0, "offset": 0} for topic in ("described", "hidden")]
            times = console.call("Timestamps", {"partitions": offsets}, 2)["timestamps"]
            self.assertEqual([time_ms > 0 for time_ms in times], [True, False])
            self.assertEqual(console.call("DescribeConfigs", TOPIC_SETTINGS, 2)["results"][0]["errorCode"], 29)
            self.assertEqual(console.call("CreateTopics", NEW_TOPIC)["topics"][0]["errorCode"], 29)
            self.assertEqual(console.call("Node", node=2)["metrics"], "")

            other = Console(first.admin)
            self.assertTrue(other.log_in("alice", "wonderland"))
            other.post("logout")
            self.assertEqual((other.call("Topics"), len(console.call("Topics"))), (401, 2))
            cli(first, "user", "set", "alice", stdin=b"changed\n")
            wait_until(lambda: console.call("Topics") == 401)

    def test_changes_need_the_users_acls_and_each_gets_an_audit_entry(self):
        with SecuredCluster(2, "ottla.console.writable=true", "ottla.audit.file=audit.jsonl") as cluster:
            first, second = cluster.nodes
            for topic in ("t", "described"):
                fill(second, topic, broker=2)
            cli(first, "acl", "allow", "alice", "describe", "topic:described")
            cli(first, "acl", "allow", "alice", "write", "topic:t")
            cli(second, "user", "set", "alice", stdin=b"wonderland\n")
            console = Console(first.admin)
            wait_until(lambda: console.log_in("alice", "wonderland"))
            written = {"topic": "t", "partition": 0, "key": None, "value": "aHVzaA==", "headers": []}
            topics = [{"name": "t", "partitions": [{"partitionIndex": index} for index in range(300)]}]
            acl = {"resourceType": 2, "resourceName": "t", "principal": "User:alice", "host": "*", "operation": 2,
                   "permissionType": 3}
            calls = [("Produce", written, None), ("Produce", written, None),
                     ("Produce", written | {"topic": "described"}, "TOPIC_AUTHORIZATION_FAILED"),
                     ("Produce", written | {"value": "?"}, "INVALID_REQUEST"),
                     ("CreateAcls", {"creations": [acl]}, "CLUSTER_AUTHORIZATION_FAILED"),
                     ("OffsetCommit", {"groupId": "g", "topics": [{"name": "t", "partitions": [{}]}]},
                      "GROUP_AUTHORIZATION_FAILED"),
                     ("DeleteRecords", {"topics": topics}, "TOPIC_AUTHORIZATION_FAILED")]
            for name, params, _ in calls:
                console.call(name, params, 2)
            self.assertEqual({check["why"] for check in console.call("Health")["checks"]}, {""})
            read = cli(first, "consume", "t", "--from-beginning", "--max-messages", "3")
            self.assertEqual(read.stdout, b"secret\nhush\nhush\n")
            second.stop()
            text = pathlib.Path(second.directory, "audit.jsonl").read_text()
            entries = [entry for entry in map(json.loads, text.splitlines()) if entry["event"] == "console"]
            self.assertEqual([(entry["principal"], entry["api"], entry.get("reason")) for entry in entries[:7]],
                             [("User:alice", name, error) for name, _, error in calls])
            self.assertEqual(json.loads("".join(entry["request"] for entry in entries[6:])), {"topics": topics})
            self.assertNotIn(written["value"], text + "".join(second.lines))

    def test_a_sasl_listener_that_is_added_at_run_time_requires_a_login(self):
        with Node("sasl.enabled.mechanisms=SCRAM-SHA-256", "ottla.first.users=alice:wonderland") as node:
            console = Console(node.admin)
            self.assertEqual(console.call("Topics"), [])
            listeners = f"listeners=PLAINTEXT://{node.address},SASL_PLAINTEXT://127.0.0.1:{free_port()}"
            cli(node, "config", "alter", "broker", "1", "--set", listeners)
            wait_until(lambda: console.call("Topics") == 401)
            self.assertTrue(console.log_in("alice", "wonderland"))
            self.assertEqual(console.call("Topics"), [])

    def test_a_client_cannot_forward_a_call_in_the_name_of_another_user(self):
        call = {"name": "Topics", "params": b"{}", "user": "admin", "is_authenticated": True}
        with Node(AUTHORIZER, "super.users=User:admin") as node, contextlib.closing(Connection(node.port)) as client:
            response = client.call("DescribeCluster", 2, {"console_call": call})
        self.assertEqual((response["error_code"], response["console_result"]["body"]), (31, b""))

    def test_https_with_a_client_certificate_a_password_or_a_token(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, subject in (("node", "127.0.0.1"), ("carol", "carol")):
            run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", f"/CN={subject}", "-addext",
                "subjectAltName=IP:127.0.0.1", "-keyout", f"{directory}/{name}.key", "-out", f"{directory}/{name}.crt")
        (directory / "node.pem").write_text((directory / "node.key").read_text() + (directory / "node.crt").read_text())

        def encode(data):
            return base64.urlsafe_b64encode(data if isinstance(data, bytes) else json.dumps(data).encode()).rstrip(b"=")

        modulus = run("openssl", "rsa", "-in", f"{directory}/carol.key", "-noout", "-modulus").stdout.split(b"=")[1]
        key = {"kty": "RSA", "kid": "k", "e": "AQAB", "n": encode(bytes.fromhex(modulus.decode())).decode()}
        (directory / "keys.json").write_text(json.dumps({"keys": [key]}))
        claims = {"sub": "dave", "aud": "kafka", "iss": "test", "iat": now() // 1000, "exp": now() // 1000 + 3600}
        signed = encode({"alg": "RS256", "kid": "k"}) + b"." + encode(claims)
        tokens = [(signed + b"." + encode(run("openssl", "dgst", "-sha256", "-sign", f"{directory}/{name}.key",
                                              stdin=signed).stdout)).decode() for name in ("node", "carol")]
        https, sasl = free_port(), "listener.name.sasl_plaintext"
        modules = "org.apache.kafka.common.security"
        node = Node(f"ottla.https.listener=127.0.0.1:{https}", "listener.name.https.ssl.client.auth=requested",
                    f"listener.name.https.ssl.keystore.location={directory}/node.pem",
                    f"listener.name.https.ssl.truststore.location={directory}/carol.crt",
                    "inter.broker.listener.name=PLAINTEXT", "sasl.enabled.mechanisms=PLAIN,OAUTHBEARER",
                    f'{sasl}.plain.sasl.jaas.config={modules}.plain.PlainLoginModule required user_bob="b:ü";',
                    f"{sasl}.oauthbearer.sasl.jaas.config={modules}.oauthbearer.OAuthBearerLoginModule required;",
                    f"{sasl}.oauthbearer.sasl.server.callback.handler.class="
                    f"{modules}.oauthbearer.OAuthBearerValidatorCallbackHandler",
                    "sasl.oauthbearer.expected.audience=kafka", "sasl.oauthbearer.expected.issuer=test",
                    f"sasl.oauthbearer.jwks.endpoint.url=file://{directory}/keys.json")
        node.overrides.append(f"listeners=PLAINTEXT://{node.address},SASL_PLAINTEXT://127.0.0.1:{free_port()}")
        with node:
            fill(node)
            plaintext = Console(node.admin)
            self.assertEqual([plaintext.request("GET", path)[0] for path in ("/", "/metrics")], [403, 200])
            tls = ssl.create_default_context(cafile=directory / "node.crt")
            bob, dave = Console(https, tls=tls), Console(https, tls=tls)
            self.assertEqual(bob.values("t"), 401)
            self.assertTrue(bob.log_in("bob", "b:ü"))
            self.assertEqual([dave.authorize(f"Bearer {token}") for token in tokens], [False, True])
            self.assertEqual([one.post("session")["user"] for one in (bob, dave)], ["bob", "dave"])
            tls.load_cert_chain(directory / "carol.crt", directory / "carol.key")
            carol = Console(https, tls=tls)
            self.assertEqual((carol.post("session")["user"], carol.values("t")), ("CN=carol", [b"secret"]))
            self.assertEqual(carol.post("calls/Topics", headers={"Ottla-User": base64.b64encode(b"bob").decode()}), 401)
            self.assertTrue(carol.log_in("bob", "b:ü"))
            carol.post("logout")
            self.assertEqual((carol.post("session")["user"], carol.values("t")), ("", 401))
            node.stop()
        self.assertEqual([line for line in node.lines if "is ignored" in line], [])


if __name__ == "__main__":
    unittest.main()
