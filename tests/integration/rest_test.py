# SPDX-License-Identifier: Apache-2.0
"""Records over HTTP, and the users and ACLs of both HTTP listeners."""

import base64
import concurrent.futures
import gzip
import json
import pathlib
import ssl
import tempfile
import threading
import time
import unittest

from tests.integration.console_client import SecuredCluster
from tests.integration.registry_client import Http, avro, compact, with_listeners
from tests.support.harness import OTTLA, Broker, LocalCluster, cli, free_port, run, wait_until

PROTO = 'syntax = "proto3"; message M { int32 n = 1; }'


class Records(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cluster = LocalCluster()
        cls.node = with_listeners(cluster.nodes[0])
        cls.rest = cls.node.rest
        cls.enterClassContext(cluster)
        wait_until(lambda: cls.rest("GET /brokers") == {"brokers": [1, 2, 3]})

    def create(self, topic, *options):
        cli(self.node, "topic", "create", topic, "--partitions", "3", *options)
        for partition in range(3):
            wait_until(lambda at=partition: self.rest.read(topic, "binary", partition=at) == [])

    def test_each_format_is_written_and_read_through_any_leader(self):
        schemas = {
            "binary": None,
            "json": None,
            "avro": avro(n="int"),
            "jsonschema": '{"type":"object"}',
            "protobuf": PROTO,
        }
        for kind, schema in schemas.items():
            self.create(kind)
            value = "AP8=" if kind == "binary" else {"n": 7}
            result = self.rest.produce(
                kind, kind, *({"value": value, "partition": p} for p in range(3)), value_schema=schema
            )
            self.assertEqual(
                result["offsets"], [{"partition": p, "offset": 0, "error_code": None, "error": None} for p in range(3)]
            )
            for partition in range(3):
                self.rest.produce(
                    f"{kind}/partitions/{partition}",
                    kind,
                    {"value": None},
                    {"value": value},
                    value_schema_id=result["value_schema_id"],
                )
                self.assertEqual(self.rest.read(kind, kind, partition=partition), [value, None, value])
                self.assertEqual(self.rest.read(kind, kind, 2, partition), [value])
        self.assertEqual(base64.b64decode(self.rest.read("avro", "binary")[0])[5:], b"\x0e")
        self.assertEqual(self.rest.read("json", "json", query="max_bytes=1"), [{"n": 7}])
        self.assertEqual([self.rest.read("binary", kind) for kind in ("json", "avro", "xml")], [42203, 42203, 40601])
        self.assertEqual(self.rest("GET /topics/json/partitions/1/offsets"), {"beginning_offset": 0, "end_offset": 3})
        topic = self.rest("GET /topics/json")
        self.assertEqual(
            (topic["configs"]["cleanup.policy"], {p["leader"] for p in topic["partitions"]}), ("delete", {1, 2, 3})
        )

    def test_a_bad_request_stores_nothing(self):
        self.create("bad")
        produce, good = self.rest.produce, {"value": "AA==", "partition": 0}
        self.assertEqual([produce("none", "json", good), produce("bad/partitions/3", "json", good)], [40401, 40402])
        for record, code in (({"value": "?"}, 422), ({"valu": ""}, 422), ({"partition": 3}, 40402), (1, 422)):
            self.assertEqual(produce("bad", "binary", good, record), code)
        self.assertEqual([produce("bad", "json"), produce("bad", "xml", good)], [422, 415])
        self.assertEqual([produce("bad", "avro", {"key": 1}), produce("bad", "avro", good)], [42201, 42202])
        self.assertEqual([produce("bad", "avro", good, value_schema=text) for text in ('"int"', "{")], [42203, 42205])
        self.assertEqual(self.node.registry("GET /subjects/bad-value/versions"), 40401)
        self.assertEqual([self.rest.read("bad", "json", offset) for offset in (0, 5, "x")], [[], 400, 400])
        self.rest.read("bad", "json", 5)
        self.assertIn("GET /topics/bad/partitions/0/offsets has the valid range", self.rest.text)

    def test_the_records_of_a_request_share_one_limit_on_work(self):
        self.create("costly")
        kind, name, default = "null", "null", None
        for level in range(4):
            fields = [{"name": f"f{i}", "type": name if i else kind, "default": default} for i in range(16)]
            name, default = f"R{level}", {}
            kind = {"type": "record", "name": name, "fields": fields}
        records = [{"value": {}, "partition": 0}] * 500  # Each has 65,536 defaults, which take no bytes.
        self.assertEqual(self.rest.produce("costly", "avro", *records, value_schema=compact(kind)), 413)
        result = self.rest.produce("costly", "avro", records[0], value_schema=compact(kind))
        self.assertEqual(result["offsets"][0]["offset"], 0)

    def test_the_ids_of_a_key_and_a_value_may_be_of_different_contexts(self):
        self.create("two")
        register = self.node.registry.register
        self.assertEqual([register(":.k:two-key", '"int"'), register(":.v:two-value", '"boolean"')], [1, 1])
        self.rest.produce("two/partitions/0", "avro", {"key": 7, "value": True}, key_schema_id=1, value_schema_id=1)
        self.assertEqual(self.rest.read("two", "avro"), [True])

    def test_only_the_records_that_the_leader_refuses_fail(self):
        self.create("table", "--config", "cleanup.policy=compact")
        records = [{"key": n if n % 2 else None, "value": n} for n in range(3000)]
        result = self.rest.produce("table/partitions/1", "json", *records)
        self.assertEqual((self.rest.status, result.get("error_code")), (422, 42206))
        self.assertEqual([one["offset"] for one in result["offsets"]], [r["key"] and r["key"] // 2 for r in records])
        self.assertEqual(self.rest.read("table", "json", partition=1), list(range(1, 3000, 2)))

    def test_a_body_may_be_compressed(self):
        self.create("packed")

        def post(body, encoding="gzip"):
            headers = {"Content_Type": "application/vnd.kafka.json.v2+json", "Content_Encoding": encoding}
            self.rest("POST /topics/packed/partitions/0", body, **headers)
            return self.rest.status

        plain = b'{"records":[{"value":1}]}'
        packed = gzip.compress(plain)
        self.assertEqual([post(packed[:-3]), post(plain), post(gzip.compress(b" " * (5 << 20)))], [400, 400, 413])
        self.assertEqual([post(packed, "br"), post(packed), post(plain, "UTF-8")], [415, 200, 200])
        self.assertEqual(self.rest.read("packed", "json"), [1, 1])

    def test_a_cut_emoji_is_stored_and_read(self):
        cut, schema = "a\ud83d", compact({"type": "string", "doc": "\ud83d"})
        for kind, text, value in (("json", None, cut), ("jsonschema", schema, cut), ("avro", schema, "a\ufffd")):
            self.create(f"cut-{kind}")
            self.rest.produce(f"cut-{kind}/partitions/0", kind, {"value": cut}, value_schema=text)
            self.assertEqual(self.rest.read(f"cut-{kind}", kind), [value])

    def test_a_long_key_is_not_read_with_an_unrelated_schema(self):
        self.create("longs")
        key = (self.node.registry.register("unrelated-value", avro(id="long")) << 24 | 0x81A559).to_bytes(8)
        self.rest.produce("longs/partitions/0", "binary", {"key": base64.b64encode(key).decode()})
        self.assertEqual(self.rest.read("longs", "avro"), 42203)

    def test_batches_are_split_and_an_oversized_record_fails_alone(self):
        self.create("small", "--config", "max.message.bytes=1000")
        result = self.rest.produce(
            "small", "json", *({"key": 1, "value": "x" * size} for size in (600, 600, 2000, 600))
        )
        self.assertEqual(
            [(one["offset"], one["error_code"]) for one in result["offsets"]],
            [(0, None), (1, None), (None, 50002), (2, None)],
        )
        self.assertEqual(self.rest.status, 422)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiting = pool.submit(
                self.rest.read, "small", "json", 3, result["offsets"][0]["partition"], "timeout=30000"
            )
            cli(self.node, "produce", "small", "--key-separator", ":", stdin=b"1:true")
            self.assertEqual(waiting.result(), [True])


class Ports(unittest.TestCase):
    def test_the_port_of_another_listener_is_refused(self):
        node = with_listeners(LocalCluster(1).nodes[0])
        self.addCleanup(node.__exit__, None)
        file = pathlib.Path(node.directory, "server.properties")
        file.write_text("node.id=1")
        for port in (node.port, node.port + 1, node.admin, node.registry.port, node.rest.port):
            node.overrides[-1] = f"ottla.rest.listener=127.0.0.1:{port}"
            done = run(OTTLA, "config", "check", file, *node.command()[2:], check=False)
            self.assertEqual(done.returncode, int(port != node.rest.port), done)


class Restarts(unittest.TestCase):
    def test_records_are_stored_without_a_controller(self):
        cluster = self.enterContext(LocalCluster(1))
        rest = Http(free_port())
        node = cluster.join(f"ottla.rest.listener={rest.url}")
        wait_until(lambda: rest("GET /brokers") == {"brokers": [1, 2]})
        cli(node, "topic", "create", "t", "--partitions=2", "--replication-factor=1", "--config=min.insync.replicas=1")
        wait_until(lambda: rest.read("t", "json") == [])
        own = next(one["partition"] for one in rest("GET /topics/t/partitions") if one["leader"] == 2)
        cluster.nodes[0].kill()
        rest.produce(f"t/partitions/{own}", "json", {"value": 1})
        self.assertEqual(rest.status, 200, rest.text)
        node.stop()

    def test_every_record_is_stored_once_and_in_order_while_other_nodes_restart(self):
        cluster = LocalCluster()
        node = with_listeners(cluster.nodes[0])
        self.enterContext(cluster)
        wait_until(lambda: node.rest("GET /brokers") == {"brokers": [1, 2, 3]})
        cli(node, "topic", "create", "t", "--partitions", "6")
        wait_until(lambda: node.rest.read("t", "json") == [])
        done, counts = threading.Event(), [0] * 6

        def produce(partition):
            client = Http(node.rest.port)
            while not done.is_set():
                client.produce(f"t/partitions/{partition}", "json", {"value": counts[partition]})
                counts[partition] += 1

        def in_sync():
            return all(one["in_sync"] for p in node.rest("GET /topics/t/partitions") for one in p["replicas"])

        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            results = pool.map(produce, range(6))
            try:
                for other, how in zip(cluster.nodes[1:], ("stop", "kill"), strict=True):
                    goal = min(counts) + 20
                    wait_until(lambda goal=goal: min(counts) > goal and in_sync())
                    other.restart(how)
            finally:
                done.set()
            list(results)
        for partition, count in enumerate(counts):
            values = []
            while count - 1 not in values and (
                more := node.rest.read("t", "json", len(values), partition, "timeout=20000")
            ):
                values += more
            self.assertEqual(values, list(range(count)))


class Users(unittest.TestCase):
    def test_acls_quotas_and_the_audit_log_apply(self):
        cluster = SecuredCluster(2, "ottla.audit.file=audit.jsonl", "ottla.shards=2", "quota.window.num=2")
        node = with_listeners(cluster.nodes[0])
        self.enterContext(cluster)
        cli(node, "topic", "create", "t", "--partitions", "2")
        cli(node, "acl", "allow", "admin", "all", "topic:*", "cluster")
        cli(node, "acl", "allow", "writer", "write", "topic:t")
        cli(node, "acl", "allow", "reader", "read", "topic:t")
        cli(node, "acl", "allow", "writer", "all", "topic:own")
        cli(node, "quota", "set", "producer_byte_rate=10000", "--user", "writer")
        users = ("admin", "writer", "reader")
        for user in users:
            cli(node, "user", "set", user, stdin=b"secret\n")
        admin, writer, reader = (Http(node.registry.port, f"{user}:secret") for user in users)
        wait_until(lambda: reader("GET /subjects") == [])
        self.assertEqual(
            [node.registry("GET /"), node.rest("GET /"), Http(admin.port, "admin:wrong")("GET /")], [401] * 3
        )

        references = [{"name": "Inner", "subject": "inner", "version": 1}]
        self.assertEqual([admin.register("hidden", '"int"'), admin.register("inner", avro(name="Inner"))], [1, 2])
        ids = [
            user.register("t-value", avro(f="Inner"), references=references) for user in (writer, admin, writer, reader)
        ]
        self.assertEqual(ids, [40301, 3, 3, 40301])
        self.assertEqual(reader("GET /subjects"), ["t-value"])
        self.assertEqual([entry["id"] for entry in reader("GET /schemas")], [3])
        for path in ("schemas/ids/2", "subjects/inner/versions/1"):
            self.assertEqual(reader(f"GET /{path}")["schema"], avro(name="Inner"))
        for line in (
            "GET /schemas/ids/1",
            "GET /subjects/hidden/versions/1",
            "GET /subjects/none/versions/1",
            "DELETE /subjects/t-value",
            "PUT /config/t-value",
            "PUT /config",
            "PUT /mode/t-value",
        ):
            self.assertEqual([reader(line), writer(line)], [40301, 40301], line)
        same = {"compatibility": "BACKWARD"}  # KafkaJS sends this after a registration.
        bodies = (same, {"compatibility": "NONE"}, same | {"normalize": True})
        self.assertEqual([writer("PUT /config/t-value", body) for body in bodies], [same, 40301, 40301])
        self.assertEqual([reader("PUT /config/t-value", same), admin("GET /config/t-value")], [40301, 40408])
        self.assertEqual(writer("PUT /config/own", {"alias": "hidden"}), 40301)
        self.assertEqual(writer("PUT /config/own", {"alias": "t-value"}), {"alias": "t-value"})

        producer, consumer = (Http(node.rest.port, f"{user}:secret") for user in users[1:])
        self.assertEqual(consumer("GET /topics"), ["t"])
        self.assertEqual([consumer.produce("t", "json", {}), producer.read("t", "json")], [40301, 40301])
        for partition in range(2):
            began = time.monotonic()
            producer.produce("t", "json", {"value": "x" * 15_000, "partition": partition})
            self.assertGreater(time.monotonic() - began, 0.3, "the quota delays the response")
            self.assertEqual(consumer.read("t", "json", partition=partition), ["x" * 15_000])
        cli(node, "user", "set", "reader", stdin=b"changed\n")
        wait_until(lambda: reader("GET /subjects") == 401)

        def events():
            lines = next(pathlib.Path(node.directory).rglob("audit.jsonl")).read_text().split("\n")[:-1]
            return {tuple(map(json.loads(line).get, ("event", "principal", "api", "result"))) for line in lines}

        expected = {
            ("registry", "User:admin", "POST", "done"),
            ("authorization", "User:reader", "SchemaRegistry", "denied"),
            ("authorization", "User:reader", "Rest", "denied"),
            ("authentication", "User:admin", None, "denied"),
        }
        wait_until(lambda: expected <= events())

    def test_a_bearer_token_is_a_login_until_it_expires(self):
        path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

        def encode(data):
            return base64.urlsafe_b64encode(compact(data).encode() if isinstance(data, dict) else data).rstrip(b"=")

        def bearer(key="issuer", **claims):
            claims = {"sub": "dave", "aud": "kafka", "iss": "test", "iat": 0, "exp": int(time.time()) + 3600} | claims
            signed = encode({"alg": "RS256", "kid": "k"}) + b"." + encode(claims)
            signature = run("openssl", "dgst", "-sha256", "-sign", f"{path}/{key}", stdin=signed).stdout
            return "Bearer " + (signed + b"." + encode(signature)).decode()

        for name in ("issuer", "other"):
            run("openssl", "genrsa", "-out", f"{path}/{name}", "2048")
        modulus = run("openssl", "rsa", "-in", f"{path}/issuer", "-noout", "-modulus").stdout.decode().split("=")[1]
        public = {"kty": "RSA", "kid": "k", "n": encode(bytes.fromhex(modulus)).decode(), "e": "AQAB"}
        (path / "keys.json").write_text(compact({"keys": [public]}))
        sasl = "listener.name.sasl_plaintext.oauthbearer.sasl"
        classes = "org.apache.kafka.common.security.oauthbearer.OAuthBearer"
        node = Broker(
            "inter.broker.listener.name=PLAINTEXT",
            "sasl.enabled.mechanisms=OAUTHBEARER",
            f"{sasl}.jaas.config={classes}LoginModule required;",
            f"{sasl}.server.callback.handler.class={classes}ValidatorCallbackHandler",
            "sasl.oauthbearer.expected.audience=kafka",
            "sasl.oauthbearer.expected.issuer=test",
            "sasl.oauthbearer.clock.skew.seconds=0",
            f"sasl.oauthbearer.jwks.endpoint.url=file://{path}/keys.json",
        )
        node.overrides.append(f"listeners=PLAINTEXT://{node.address},SASL_PLAINTEXT://127.0.0.1:{free_port()}")
        self.enterContext(with_listeners(node))

        def responses(header):
            return [api("GET /", Authorization=header) for api in (node.registry, node.rest)]

        self.assertEqual(responses(bearer()), [{}, {}])
        node.registry("POST /subjects/s/versions", {"schema": '"int"'}, Authorization=bearer())
        node.wait_for_log('by "User:dave"')
        brief = bearer(exp=int(time.time()) + 5)
        self.assertEqual(responses(brief), [{}, {}])
        for wrong in (bearer("other"), bearer(aud="x"), bearer(iss="x"), bearer(exp=1), "Bearer x", "Bearer"):
            self.assertEqual(responses(wrong), [401, 401], wrong)
        wait_until(lambda: responses(brief) == [401, 401])

    def test_a_client_certificate_is_a_login(self):
        path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        run(
            "openssl",
            "req",
            "-x509",
            "-newkey",
            "rsa:2048",
            "-nodes",
            "-subj",
            "/CN=carol",
            "-addext",
            "subjectAltName=IP:127.0.0.1",
            "-keyout",
            f"{path}/key",
            "-out",
            f"{path}/crt",
        )
        (path / "pem").write_text((path / "key").read_text() + (path / "crt").read_text())
        settings = ("client.auth=requested", f"keystore.location={path}/pem", f"truststore.location={path}/crt")
        node = with_listeners(Broker(*(f"listener.name.registry.ssl.{setting}" for setting in settings)))
        node.overrides.append(f"schema.registry.listener=https://127.0.0.1:{node.registry.port}")
        anonymous, carol = (Http(node.registry.port, tls=ssl.create_default_context(cafile=path / "crt")) for _ in "12")
        carol.tls.load_cert_chain(path / "pem")
        with node:
            self.assertEqual([anonymous.register("s", '"int"'), carol.register("s", '"int"')], [401, 1])
            node.wait_for_log('by "User:CN=carol"')
            node.overrides.append("schema.registry.allow.anonymous=true")
            node.restart("stop")
            self.assertEqual([anonymous("GET /subjects"), node.rest("GET /topics")], [["s"], 401])


if __name__ == "__main__":
    unittest.main()
