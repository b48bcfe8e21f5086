# SPDX-License-Identifier: Apache-2.0
"""`ottla schema`, schemas in `ottla apply`, and the conversion of records by the commands and the console."""

import base64
import json
import pathlib
import struct
import unittest
import urllib.request
import uuid

from tests.integration.command_case import CommandCase
from tests.integration.console_client import Console, Node, SecuredCluster
from tests.support.harness import Broker, cli, free_port, run

MONEY = 'syntax = "proto3"; message Money { int64 cents = 1; %s }'
ORDER = 'syntax = "proto3"; import "m.proto"; message Other {} message Order { Money total = 1; }'
PLAN = """schemas:
  - {subject: money, file: m.proto, compatibility: %s}
  - {subject: orders-value, file: o.proto, references: [{name: m.proto, subject: money}]}
"""


def avro(*fields):
    return json.dumps({"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}, *fields]})


def raw_line(**parts):
    return {f"{name}_base64": base64.b64encode(content).decode() for name, content in parts.items()}


class SchemaTools(CommandCase):
    def setUp(self):
        self.url = f"http://127.0.0.1:{free_port()}"
        self.broker = self.enterContext(Node(f"schema.registry.listener={self.url}", "offsets.topic.num.partitions=1"))
        self.file = pathlib.Path(self.broker.directory, "FILE")
        self.do("ottla topic create orders")

    def write(self, name, text):
        self.file.with_name(name).write_text(text, encoding="utf-8")

    def register(self, subject, text, kind="avro"):
        self.do(f"ottla schema register '{subject}' - --type {kind}", text)

    def test_versions_are_registered_checked_compared_and_deleted(self):
        self.write("1.avsc", "\ufeff" + avro() + "\r\n")
        self.write("2.json", avro({"name": "note", "type": "string", "default": ""}))
        self.write("bad.avsc", avro({"name": "zip", "type": "int"}))
        for name, version in (("1.avsc", 1), ("2.json", 2), ("1.avsc", 1)):
            self.assertEqual(self.column(f"schema register 'a/b c' {name}", "version"), [version])
        self.assertEqual(self.column("schema list", "subject"), ["a/b c"])
        self.assertEqual(json.loads(self.do("ottla schema get --id 1").stdout), json.loads(avro()))
        first = self.do("ottla schema check new bad.avsc")
        self.assertEqual(first.stdout, "compatible\n")
        self.assertIn("subject new does not exist", first.stderr)
        self.assertIn("'zip' has no default", self.do("ottla schema check 'a/b c' bad.avsc", fails=True).stdout)
        self.refused("ottla schema register 'a/b c' bad.avsc", "ottla: The field 'zip' has no default")
        self.refused("ottla schema register x FILE", "cannot tell the type", file="{}")
        self.refused("ottla schema delete 'a/b c'", "usage")
        self.assertIn('\n+    {"name": "note"', self.do("ottla schema diff 'a/b c'").stdout)
        difference = json.loads(self.do("ottla schema diff 'a/b c' 1 --file bad.avsc --output json").stdout)
        self.assertEqual((difference["backward"][0]["field"], difference["forward"]), ("zip", []))
        self.assertEqual(self.column("schema delete 'a/b c' latest", "deleted_version"), [2])
        self.assertEqual(self.column("schema list 'a/b c' --deleted", "id"), [1, 2])
        self.do("ottla schema delete 'a/b c' --all-versions --permanent")
        self.assertEqual(self.column("schema list --deleted", "subject"), [])

    def test_an_id_is_not_taken_from_another_context(self):
        self.register("s", '"int"')
        self.refused("ottla produce orders --value-subject :.c:s --value-schema-id 1", "not found")

    def test_apply_checks_every_schema_first_and_follows_references(self):
        self.write("m.proto", MONEY % "")
        self.write("o.proto", "// An old line end.\r" + ORDER)
        self.do("ottla apply FILE --dry-run", file=PLAN % "full")
        self.assertEqual(self.column("schema list", "subject"), [])
        self.assertEqual(self.column("apply FILE", "action"), ["alter", "create", "create"])
        self.assertEqual(self.column("apply FILE", "action"), [])
        self.write("m.proto", MONEY.replace("int64", "string") % "")
        self.refused("ottla apply FILE", "line 2: subject money: the schema is not FULL compatible")
        self.refused("ottla apply FILE", "'Order.total.cents' is string", file=PLAN % "none")
        self.write("m.proto", MONEY % "string currency = 2;")
        self.assertEqual(self.column("apply FILE", "change")[0], "compatibility: FULL -> NONE")
        self.assertIn("+reference m.proto=money@2", self.do("ottla schema diff orders-value").stdout)
        self.do("ottla produce orders --value-message Order", '{"total": {"cents": 5}}')
        self.assertEqual(self.records("orders", "%v{hex}"), ["000000000402020a020805"])
        self.assertEqual(self.records("orders --decode", "%v"), ['{"total":{"cents":"5","currency":""}}'])

    def test_records_are_converted_and_those_that_do_not_fit_are_named(self):
        self.register("orders-value", avro({"name": "note", "type": ["null", "string"], "default": None}))
        self.register("orders-key", '"string"')
        self.register("copy-value", '{"required": ["id"]}', "json")
        lines = '"a"|{"id": 1, "note": "x"}\r\n\n"b"|{"id": "2"}\n'
        self.refused(
            "ottla produce orders --encode --encode-key --key-separator '|'",
            "line 3: the value does not fit schema 1: field id: expected long",
            stdin=lines,
        )
        self.do("ottla produce orders --encode --encode-key --input json", '{"key": "a", "value": null}')
        self.assertEqual(
            self.records("orders", "%k{hex} %v{hex}"), ["00000000020261 000000000102020278", "00000000020261 "]
        )
        self.assertEqual(self.records("orders --decode --avro-json", "%v")[0], '{"id":1,"note":{"string":"x"}}')
        dump = self.do("ottla consume orders --to-end --decode --output json").stdout
        self.do("ottla produce copy --input json --encode --key-subject orders-key", dump)
        self.assertEqual(self.records("copy --decode", "%k %v"), ['"a" {"id":1,"note":"x"}', '"a" null'])
        self.refused("ottla produce copy --encode", "field id: it is required", stdin="{}")
        condition = {"path": ["key"], "operator": "=", "operand": '"a"'}
        found = Console(self.broker.admin).values("orders", search='"id":1', conditions=[condition])
        self.assertEqual(found, [bytes.fromhex("000000000102020278")])

    def test_a_decimal_in_quotes_is_only_taken_as_bytes_on_request(self):
        self.register("orders-value", '{"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}')
        self.refused("ottla produce orders --encode", "without quotes", stdin='5\n"5"')
        self.do("ottla produce orders --encode --avro-json", '"5"')
        self.assertEqual(self.records("orders --decode", "%v"), ["5.00", "0.53"])

    def test_eight_bytes_are_only_decoded_with_a_schema_of_their_topic(self):
        self.register("other-value", avro())
        long = struct.pack(">q", 25273689)
        self.do("ottla produce orders --input json", json.dumps(raw_line(key=long, value=long)))

        def decoded():
            first = json.loads(self.do("ottla consume orders --to-end --decode --output json").stdout.split("\n")[0])
            return [part for part in ("key", "value") if first.get(part) == {"id": -731457}]

        self.assertEqual(decoded(), [])
        self.do("ottla produce orders --value-subject other-value", '{"id": 1}')
        self.assertEqual(decoded(), ["value"])
        self.register("orders-Order", avro())
        self.assertEqual(decoded(), ["key", "value"])

    def test_headers_name_schemas_and_other_bytes_stay_as_they_are(self):
        self.register("other", avro())
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{self.url}/schemas/ids/1") as response:
            header = {
                "key": "__value_schema_id",
                **raw_line(value=b"\1" + uuid.UUID(json.load(response)["guid"]).bytes),
            }
        lines = [raw_line(value=b"\4") | {"headers": [header]}]
        lines += [raw_line(key=struct.pack(">q", number << 24), value=b"text") for number in range(50)]
        lines += [raw_line(value=b"\0\0\0\0\1\6")]
        self.do("ottla produce orders --input json", "\n".join(map(json.dumps, lines)))
        self.assertEqual(self.records("orders --decode", "%v"), ['{"id":2}', *["text"] * 50, '{"id":3}'])
        self.assertEqual(len(Console(self.broker.admin).values("orders", search='"id"')), 2)
        self.do("ottla produce orders", "\0\0\0\0\x63x\nlast")
        done = self.do("ottla consume orders --to-end --decode", fails=True)
        self.assertIn("offset 52 of orders-0: cannot decode the value", done.stderr)
        self.assertTrue(done.stdout.endswith("\x63x\nlast\n"))

    def test_an_external_registry_is_used_and_its_absence_commits_nothing(self):
        self.register("orders-value", avro())
        self.broker = self.enterContext(Broker("group.initial.rebalance.delay.ms=0", "offsets.topic.num.partitions=1"))
        closed = f"http://user:secret@127.0.0.1:{free_port()}"
        self.refused("ottla schema list", "no broker has schema.registry.listener")
        self.do(f"ottla produce orders --encode --schema-registry {closed},{self.url}/", '{"id": 1}')
        consume = "ottla consume orders --group g --to-end --decode"
        self.refused(f"{consume} --schema-registry {closed}", "cannot reach the schema registry at http://127.0.0.1")
        self.refused(f"{consume} --schema-registry {self.url}/wrong", "not that of a schema registry")
        done = self.do(f"{consume} --command-config {self.file}", file=f"schema.registry.url={self.url}")
        self.assertEqual((done.stdout, done.stderr), ('{"id":1}\n', ""))

    def test_tls_and_logins_come_from_the_properties_and_the_console_obeys_acls(self):
        key, certificate = self.file.with_name("key.pem"), self.file.with_name("ca.pem")
        run(
            "openssl",
            "req",
            "-x509",
            "-newkey",
            "rsa:2048",
            "-nodes",
            "-subj",
            "/CN=node",
            "-addext",
            "subjectAltName=IP:127.0.0.1",
            "-keyout",
            str(key),
            "-out",
            str(certificate),
        )
        key.write_text(key.read_text() + certificate.read_text())
        url = f"https://127.0.0.1:{free_port()}"
        cluster = self.enterContext(
            SecuredCluster(
                1, f"schema.registry.listener={url}", "ssl.keystore.type=PEM", f"ssl.keystore.location={key}"
            )
        )
        for user, topics in (("alice", "*"), ("bob", "orders")):
            cli(cluster, "user", "set", user, stdin=b"secret\n")
            cli(cluster, "acl", "allow", user, "read,write", f"topic:{topics}")
        trust = f"schema.registry.ssl.truststore.type=PEM\nschema.registry.ssl.truststore.location={certificate}\n"
        login = "basic.auth.user.info=alice:secret\n"
        register = f"ottla schema register private - --type avro --schema-registry {url} --command-config FILE"
        self.refused(register, "schema.registry.ssl.truststore.location", stdin=avro(), file=login)
        self.refused(register, "requires a valid login", stdin=avro(), file=trust)
        self.refused(register, "certificate", stdin=avro(), file=f"{trust}{login}schema.registry.url={self.url}")
        self.assertEqual(self.do(register, avro(), file=trust + login).stderr, "")
        cli(cluster, "produce", "orders", stdin=b"\0\0\0\0\1\6")
        for user, subjects in (("alice", ["private"]), ("bob", [])):
            console = Console(cluster.nodes[0].admin)
            console.log_in(user, "secret")
            self.assertEqual(console.call("Subjects"), subjects)
            self.assertEqual(console.call("Subject", {"subject": "private"}) == 403, not subjects)
            self.assertEqual(len(console.values("orders", search='"id"')), len(subjects))


if __name__ == "__main__":
    unittest.main()
