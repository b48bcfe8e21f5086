# SPDX-License-Identifier: Apache-2.0
"""The schema registry's API, its topic and validation on real brokers. covers web/routes config/http_listeners"""

import base64
import concurrent.futures
import hashlib
import json
import re
import socket
import unittest
import urllib.request
import uuid

from tests.integration import wire
from tests.integration.messages import Connection
from tests.integration.registry_client import avro, compact, framed, keyed_batch, schema_record, with_listeners
from tests.support.harness import Broker, LocalCluster, cli, free_port, wait_until

INVALID_TOPIC, INVALID_RECORD = 17, 87
STRATEGY = "io.confluent.kafka.serializers.subject.{}NameStrategy"


def stored(broker):
    lines = cli(broker, "consume", "_schemas", "--to-end", "--output", "json").stdout.splitlines()
    return [(record["key"], record["value"]) for record in map(json.loads, lines)]


class RegistryCase(unittest.TestCase):
    def start(self, *settings, records=None):
        """With `records`, it takes over a topic that has them."""
        self.broker = Broker("ottla.shards=2", "offsets.topic.num.partitions=1", *settings)
        self.enterContext(self.broker if records else with_listeners(self.broker))
        if records:
            self.connect().create_topic("_schemas", 1, {"cleanup.policy": "compact"})
            self.assertEqual(self.connect().produce("_schemas", keyed_batch(*records))[0], 0)
            with_listeners(self.broker).restart("stop")
        self.api = self.broker.registry
        self.register = self.api.register

    def connect(self):
        connection = Connection(self.broker.port)
        self.addCleanup(connection.close)
        return connection

    def expect(self, *steps):
        """Each step is a request line, perhaps a body, and the response."""
        for *request, response in steps:
            self.assertEqual(self.api(*request), response, f"{request}: {self.api.text}")


class Api(RegistryCase):
    def setUp(self):
        self.start()

    def test_a_schema_has_one_id_and_is_stored_as_confluent_stores_it(self):
        self.assertEqual(self.register("a%2Fb+%C3%A9", '{"type": "string"}', metadata=None, id=-1), 1)
        self.assertEqual([self.register("c", '"string"'), self.register("c", ' "string"')], [1, 1])
        guid = str(uuid.UUID(bytes=hashlib.md5(b'"string"').digest()))
        entry = {"subject": "c", "version": 1, "id": 1, "schemaType": "AVRO", "schema": '"string"', "deleted": False}
        self.assertEqual(self.api("GET /subjects/c/versions/-1/") | {"ts": 0}, entry | {"guid": guid, "ts": 0})
        self.assertEqual(
            stored(self.broker)[1:], [('{"keytype":"SCHEMA","subject":"c","version":1,"magic":1}', compact(entry))]
        )
        self.expect(
            ("GET /subjects", ["a/b+é", "c"]),
            ("GET /subjects?offset=1&limit=1&deleted=False", ["c"]),
            ("GET /schemas/ids/1/schema", "string"),
            ("GET /schemas/ids/1/versions?offset=1", [{"subject": "c", "version": 1}]),
            (f"GET /schemas/guids/{guid}/ids", [{"context": ".", "id": 1}]),
            ("GET /associations/resources/-/t", []),
        )

    def test_bad_requests_get_confluents_codes(self):
        self.register("s", avro())
        self.expect(
            ("GET /nothing", 404),
            ("PUT /subjects", 405),
            ("GET /schemas/ids/x", 404),
            ("GET /schemas/ids/2", 40403),
            ("GET /subjects/x/versions", 40401),
            ("GET /subjects/s/versions/2", 40402),
            ("GET /subjects/s/versions/0", 42202),
            ("POST /subjects/s/versions", 422),
            ("POST /subjects/s/versions", "{", 400),
            ("POST /subjects/s/versions", avro(), 42201),
            ("POST /subjects/s/versions", "[" * 100_000, 400),
            ("POST /subjects/s/versions", " " * (5 << 20), 413),
            ("POST /subjects/s", {"schema": '"int"'}, 40403),
            ("POST /subjects/x", {"schema": '"int"'}, 40401),
            ("GET /config/s", 40408),
            ("DELETE /config/s", 40401),
            ("PUT /config", {"compatibility": "x"}, 42203),
            ("GET /mode/s", 40409),
            ("PUT /mode", {"mode": "x"}, 42204),
        )
        for subject in ("%01", "__GLOBAL", "%FF", "x" * 1025, ":.c:", ":*:x"):
            self.assertEqual(self.register(subject, avro()), 42208, subject)
        self.assertEqual(self.register("x", avro(name="a-b")), 42201)
        self.assertEqual(self.register("x", "{}", schemaType="XML"), 42201)
        self.assertEqual(self.register("x", compact({"type": "int", "doc2": "x" * 1_100_000})), 42209)
        self.assertEqual(self.api("PUT /config", {}, Content_Type="text/plain"), 415)
        self.assertEqual(
            self.api("PUT /config", iter([b"{", b"}"]), Content_Type="application/json; charset=utf-8"), {}
        )
        self.assertEqual(self.api("GET /", Accept="text/html"), 406)
        self.assertEqual(self.api("GET /", Accept="text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2"), {})
        self.assertEqual(self.api("PUT /config", {}, Origin="http://other.example"), 40301)
        self.assertEqual(self.api("GET /", Host="other.example", User_Agent="Mozilla/5.0"), 421)
        self.assertEqual(self.api("GET /", Host="other.example"), {})

    def test_each_level_compares_with_its_versions(self):
        self.api("PUT /config", {"compatibility": "none"})
        for kind in ("string", "long"):
            self.register("s", f'"{kind}"')
        candidates = {"int": '"int"', "long": '"long"', "double": '"double"', "both": '["string","long"]'}
        accepted = {
            "NONE": "int long double both",
            "BACKWARD": "long double both",
            "FORWARD": "int long",
            "FULL": "long",
            "BACKWARD_TRANSITIVE": "both",
            "FORWARD_TRANSITIVE": "",
            "FULL_TRANSITIVE": "",
        }
        for level, names in accepted.items():
            self.expect(("PUT /config/s", {"compatibility": level}, {"compatibility": level}))
            for name, schema in candidates.items():
                self.expect(
                    ("POST /compatibility/subjects/s/versions", {"schema": schema}, {"is_compatible": name in names})
                )
        self.assertEqual([self.register("s", '"string"'), self.register("s", '"int"')], [1, 40901])
        self.assertIn("TYPE_MISMATCH", self.api.text)
        self.assertFalse(
            self.api("POST /compatibility/subjects/s/versions/1?verbose=true", {"schema": "x"})["is_compatible"]
        )
        self.expect(
            ("POST /compatibility/subjects/new/versions/latest", {"schema": '"int"'}, {"is_compatible": True}),
            ("DELETE /config/s", {"compatibilityLevel": "FULL_TRANSITIVE"}),
            ("GET /config/s?defaultToGlobal=true", {"compatibilityLevel": "NONE"}),
            ("GET /config/:.c:s?defaultToGlobal=true", {"compatibilityLevel": "BACKWARD"}),
        )

    def test_the_lists_follow_soft_and_permanent_deletes(self):
        for subject in "a", "b", "c", "d":
            self.assertEqual([self.register(subject, avro()), self.register(subject, avro("a"))], [1, 2])
        self.expect(
            ("DELETE /subjects/b/versions/2", 2),
            ("DELETE /subjects/c", [1, 2]),
            ("DELETE /subjects/d", [1, 2]),
            ("DELETE /subjects/d?permanent=true", [1, 2]),
            ("GET /subjects", ["a", "b"]),
            ("GET /subjects?deleted=true", ["a", "b", "c"]),
            ("GET /subjects?deletedOnly=true", ["c"]),
            ("GET /subjects?subjectPrefix=b", ["b"]),
        )
        for query, versions in {
            "": "a1 a2 b1",
            "?latestOnly=true": "a2 b1",
            "?deleted=true": "a1 a2 b1 b2 c1 c2",
            "?deleted=true&latestOnly=true": "a2 b2 c2",
        }.items():
            listed = [f"{one['subject']}{one['version']}" for one in self.api(f"GET /schemas{query}")]
            self.assertEqual(listed, versions.split(), query)

    def test_deletes_are_soft_and_then_permanent(self):
        self.assertEqual([self.register("s", avro()), self.register("s", avro("a"))], [1, 2])
        self.expect(
            ("PUT /config/s", {"normalize": False}, {"normalize": False}),
            ("DELETE /subjects/s/versions/1?permanent=true", 40407),
            ("DELETE /subjects/s/versions/1", 1),
            ("DELETE /subjects/s/versions/1", 40406),
            ("GET /subjects/s/versions?deletedOnly=true", [1]),
            ("GET /schemas/ids/1/schema", json.loads(avro())),
            ("POST /subjects/s", {"schema": avro()}, 40403),
        )
        self.assertEqual(self.register("s", avro()), 1)
        self.expect(
            ("GET /subjects/s/versions?deleted=true", [2, 3]),
            ("DELETE /subjects/s?permanent=true", 40405),
            ("DELETE /subjects/s", [2, 3]),
            ("DELETE /subjects/s", 40404),
            ("GET /subjects", []),
            ("GET /config/s", {"compatibilityLevel": "BACKWARD", "normalize": False}),
            ("DELETE /subjects/s?permanent=true", [2, 3]),
            ("GET /schemas/ids/2", 40403),
            ("GET /config/s", 40408),
        )
        self.start(records=[record for record in dict(stored(self.broker)).items() if record[1]])
        self.assertEqual(self.register("s", avro()), 3, "an id is not used again after compaction")
        self.expect(("GET /subjects/s/versions", [1]))

    def test_references_are_resolved_and_block_deletes(self):
        references = [{"name": "Inner", "subject": "inner", "version": -1}]
        self.assertEqual(self.register("outer", avro(f="Inner"), references=references), 42201)
        self.register("inner", avro(name="Inner"))
        self.assertEqual(self.register("outer", avro(f="Inner"), references=references), 2)
        resolved = self.api("GET /schemas/ids/2?format=resolved")
        self.assertEqual(resolved["schema"], avro(f=json.loads(avro(name="Inner"))))
        self.assertEqual(resolved["references"][0]["version"], 1)
        self.assertEqual(self.register("outer", resolved["schema"]), 2)
        self.expect(
            ("GET /subjects/inner/versions/1/referencedby", [2]),
            ("DELETE /subjects/inner", 42206),
            ("DELETE /subjects/outer", [1]),
            ("DELETE /subjects/inner", [1]),
        )

    def test_a_recursive_delete_removes_the_modes_of_one_context(self):
        scopes = ["", "a", "z", ":.c:", ":.c:s", ":.c:t", ":.cc:s", ":.d:s", ":.__GLOBAL:"]
        for scope in scopes:
            self.expect((f"PUT /mode/{scope}", {"mode": "IMPORT"}, {"mode": "IMPORT"}))
        self.api("PUT /config/:.c:s", {"compatibility": "NONE"})
        for request, response, removed in (
            ("/mode/:.c:s?recursive=true", {"mode": "IMPORT"}, [":.c:s"]),
            ("/mode/:.c:?recursive=true", {"mode": "IMPORT"}, [":.c:", ":.c:t"]),
            ("/mode/:.d:?recursive=false", 40401, []),
            ("/mode/:.d:?recursive=true", {}, [":.d:s"]),
            ("/mode?recursive=true", {"mode": "IMPORT"}, ["", "a", "z"]),
            ("/contexts/.cc/mode?recursive=true", {}, [":.cc:s"]),
        ):
            self.expect((f"DELETE {request}", response))
            scopes = [scope for scope in scopes if scope not in removed]
            for scope in filter(None, removed):
                self.expect((f"GET /mode/{scope}", 40409))
            self.expect(*((f"GET /mode/{scope}", {"mode": "IMPORT"}) for scope in scopes))
        self.expect(("GET /config/:.c:s", {"compatibilityLevel": "NONE"}))

    def test_a_protobuf_file_may_extend_and_use_every_type_of_descriptor_proto(self):
        head = 'syntax = "proto2"; package p; import "google/protobuf/descriptor.proto";'
        options = ["File", "Message", "Field", "Oneof", "Enum", "EnumValue", "Service", "Method", "ExtensionRange"]
        extended = ["FeatureSet", "FileDescriptorSet", "SourceCodeInfo", *(name + "Options" for name in options)]
        used = ["Edition", "SymbolVisibility", "FeatureSet.FieldPresence", "FeatureSetDefaults",
                "FeatureSet.VisibilityFeature.DefaultSymbolVisibility", "FieldOptions.FeatureSupport",
                "FieldOptions.EditionDefault", "FieldOptions.OptionTargetType", "FieldOptions.OptionRetention",
                "FieldOptions.CType", "ExtensionRangeOptions.Declaration", "GeneratedCodeInfo.Annotation.Semantic"]
        feature = """message F { optional bool on = 1 [retention = RETENTION_RUNTIME, targets = TARGET_TYPE_FIELD,
                     targets = TARGET_TYPE_FILE, feature_support = { edition_introduced: EDITION_2023 },
                     edition_defaults = { edition: EDITION_LEGACY, value: "true" }]; }"""
        files = [f"{head} {feature} extend google.protobuf.{name} {{ optional F f = 9995; }}" for name in extended]
        files += [f"{head} message M {{ optional google.protobuf.{name} f = 1; }}" for name in used]
        for number, file in enumerate(files):
            for query in ("", "?normalize=true"):
                self.assertLess(self.register(f"s{number}", file, query, schemaType="PROTOBUF"), 400, self.api.text)
            descriptor = self.api(f"GET /subjects/s{number}/versions/1?format=serialized")["schema"]
            self.assertLess(self.register(f"d{number}", descriptor, schemaType="PROTOBUF"), 400, self.api.text)
        unknown = f"{head} extend google.protobuf.Features {{ optional bool f = 9995; }}"
        self.assertEqual(self.register("unknown", unknown, schemaType="PROTOBUF"), 42201)

    def test_modes_and_contexts(self):
        self.assertEqual([self.register("s", '"int"'), self.register(":.c:t", '"long"')], [1, 1])
        self.expect(
            ("GET /contexts", [".", ".c"]),
            ("GET /contexts/.c/subjects", [":.c:t"]),
            ("GET /subjects?subjectPrefix=", ["s"]),
            ("GET /schemas/ids/1/schema?subject=t", "long"),
            ("GET /contexts/.c/schemas/ids/1/schema", "long"),
            ("GET /schemas/ids/1/schema?subject=x", "int"),
            ("DELETE /contexts/.c", 42211),
            ("PUT /mode", {"mode": "IMPORT"}, 42205),
            ("PUT /mode", {"mode": "READONLY"}, {"mode": "READONLY"}),
            ("DELETE /subjects/s", 42205),
            ("PUT /config", {}, 42205),
            ("DELETE /subjects/:.c:t", [1]),
            ("DELETE /subjects/:.c:t?permanent=true", [1]),
            ("DELETE /contexts/.c", None),
            ("GET /contexts", ["."]),
        )
        self.assertEqual([self.register("s", '"int"'), self.register("s", '"long"')], [1, 42205])
        self.api("PUT /mode?force=true", {"mode": "IMPORT"})
        self.assertEqual(
            [self.register("s", '"bytes"', id=n, version=9) for n in (-1, 1, 70, 70)], [42205, 42205, 70, 70]
        )
        self.api("DELETE /mode")
        self.assertEqual(self.register("s", '"string"'), 71)
        self.expect(("GET /subjects/s/versions", [1, 9, 10]))
        self.register(":.d:s", '"null"')
        self.expect(("DELETE /subjects/s", [1, 9, 10]), ("GET /subjects/s/versions/latest", 40401))

    def test_metadata_aliases_and_normalization(self):
        self.api("PUT /config/s", {"compatibilityGroup": "major"})
        self.register("s", '"int"', metadata={"properties": {"major": 1}})
        self.assertEqual([self.register("s", kind) for kind in ('"long"', '"long"', '"bytes"')], [2, 2, 40901])
        second = {"properties": {"major": "2"}}
        self.assertEqual([self.register("s", '"bytes"', metadata=second, version=n) for n in (4, 3, 0)], [42201, 3, 3])
        self.api("PUT /config/other", {"alias": "s"})
        self.assertEqual(self.api("GET /subjects/other/metadata?key=major&value=1")["version"], 2)
        self.assertEqual(self.api("GET /subjects/s/metadata?key=confluent:version&value=3")["id"], 3)
        for text in ('{"type":"string","title":"a"}', '{"title":"a","type":"string"}'):
            self.assertEqual(self.register("j", text, "?normalize=true", schemaType="JSON"), 4)

    def test_a_schema_alone_finds_its_version_whatever_the_metadata(self):
        self.register("s", avro(), metadata={"properties": {"owner": "a"}})
        self.register("s", avro("b"), metadata={"properties": {"owner": "b"}})
        self.api("PUT /config/s", {"defaultMetadata": {"properties": {"tier": "1"}}})
        self.register("s", avro("c"))
        for version, schema in enumerate((avro(), avro("b"), avro("c")), 1):
            self.expect(("POST /subjects/s", {"schema": schema}, self.api(f"GET /subjects/s/versions/{version}")))
        named = {"schema": avro("c"), "metadata": {"properties": {"owner": "b"}}}
        self.assertEqual(self.api("POST /subjects/s", named)["version"], 3)
        self.expect(("POST /subjects/s", named | {"schema": avro()}, 40403))
        self.api("PUT /mode", {"mode": "READONLY"})
        self.assertEqual(self.register("s", avro("c")), 3)

    def test_null_removes_a_member_of_a_config(self):
        self.api("PUT /config", {"compatibilityLevel": "full"})
        self.api("PUT /config/s", {"alias": "other", "normalize": True, "compatibility": "NONE"})
        self.expect(
            ("PUT /config/s", {"alias": None}, {}),
            ("GET /config/s", {"compatibilityLevel": "NONE", "normalize": True}),
            ("PUT /config/s", {"compatibility": None, "normalize": None}, {}),
            ("GET /config/s?defaultToGlobal=true", {"compatibilityLevel": "FULL"}),
            ("PUT /config/s", {"compatability": "NONE"}, 422),
        )

    def test_connects_recursive_json_schema_is_followed(self):
        def tree(kind):
            node = {"id": "#id1", "type": "object", "properties": {"id": {"type": kind}, "next": {"$ref": "#id1"}}}
            return compact({"type": "array", "items": node})

        ids = [self.register("t-value", tree(kind), schemaType="JSON") for kind in ("integer", "number", "string")]
        self.assertEqual(ids, [1, 2, 40901])
        self.connect().create_topic("t", 1)
        for value, status in ((1, 200), ("1", 422)):
            self.broker.rest.produce("t", "jsonschema", {"value": [{"next": {"id": value}}]}, value_schema_id=1)
            self.assertEqual(self.broker.rest.status, status)

    def test_the_descriptor_of_an_edition_is_stored_with_its_features(self):
        # edition = "2023"; option features.field_presence = IMPLICIT;
        # message M { int32 n = 1; M m = 2 [features.message_encoding = DELIMITED]; }
        descriptor = bytes.fromhex(
            "2224 0a014d 1209 0a016e180120012805 1214 0a016d18022001280b32022e4d 4205aa01022802"
            "4205 9203020802 6208 65646974696f6e73 70e807"
        )
        self.assertEqual(self.register("t-value", base64.b64encode(descriptor).decode(), schemaType="PROTOBUF"), 1)
        self.assertEqual(
            " ".join(self.api("GET /schemas/ids/1")["schema"].split()),
            "option features = { field_presence: IMPLICIT }; message M { optional int32 n = 1; "
            "optional .M m = 2 [features = { message_encoding: DELIMITED }]; }",
        )
        self.connect().create_topic("t", 1)
        rest, value = self.broker.rest, {"n": 0, "m": {"n": 7}}
        rest.produce("t", "protobuf", {"value": value}, value_schema_id=1)
        self.assertEqual(base64.b64decode(rest.read("t", "binary")[0]), framed(1, b"\0\x13\x08\x07\x14"))
        self.assertEqual(rest.read("t", "protobuf"), [value])


class Limits(RegistryCase):
    def test_stalled_clients_keep_nobody_out_and_a_full_registry_can_be_emptied(self):
        self.start("ottla.http.max.connections=20", "ottla.memory.bytes=16777216")
        stalled = [socket.create_connection(("127.0.0.1", self.api.port)) for _ in range(40)]
        for connection in stalled[-8:]:
            connection.sendall(b"POST /subjects/s HTTP/1.1\r\nContent-Length: 4000000\r\n\r\n{")
        self.assertEqual(self.register("s", '"int"'), 1)
        self.broker.wait_for_log("ottla.http.max.connections")
        self.broker.wait_for_log("large HTTP requests")
        for connection in stalled:
            connection.close()
        large = [compact({"type": "int", "p": str(i) * 900_000}) for i in range(6)]
        self.assertEqual([self.register("s", text) for text in large], [2, 3, 4, 5, 6, 42205])
        self.expect(("DELETE /subjects/s/versions/2", 2), ("DELETE /subjects/s/versions/2?permanent=true", 2))
        self.assertEqual(self.register("s", large[-1]), 7)

    def test_contexts_count_as_state_and_all_are_searched(self):
        contexts = [{"keytype": "CONTEXT", "tenant": "default", "context": f".{i}", "magic": 0} for i in range(200)]
        records = [(compact(key), "{}") for key in contexts] + [schema_record(":.7:s", 1, 1, '"int"')]
        admin = f"127.0.0.1:{free_port()}"
        self.start(f"admin.listener={admin}", records=records)
        guid = self.api("GET /schemas/ids/1?subject=s")["guid"]
        self.assertEqual(self.api(f"GET /schemas/guids/{guid}")["subject"], ":.7:s")
        self.expect(("GET /schemas/ids/1/schema?subject=s", "int"))
        with urllib.request.urlopen(f"http://{admin}/metrics", timeout=30) as response:
            size = re.search(rb"(?m)^ottla_registry_state_bytes\S* (\d+)", response.read())[1]
        self.assertGreater(int(size), 100 * len(contexts))


class TakeOver(RegistryCase):
    def test_the_records_of_other_registries_are_read_and_deleted_in_their_spelling(self):
        foreign = '{"subject":"a","version":1,"magic":0,"keytype":"SCHEMA"}'
        late = '{"keytype":"SCHEMA","seq":0,"node":1,"subject":"late","version":1,"magic":1}'
        records = [
            (foreign, compact({"id": 7, "schema": '{"type": "int"}'})),
            (late, compact({"id": 8, "schema": '"long"'})),
            schema_record("second", 1, 7, '"bytes"'),
            schema_record("hidden", 4, 20, '"float"', deleted=True),
            schema_record("odd", 1, 9, "not a schema", ruleSet={"domainRules": []}),
            ('{"keytype":"CONFIG","subject":null,"magic":0}', '{"compatibilityLevel":"FULL","future":1}'),
            ('{"keytype":"NOOP","magic":0}', None),
            ("junk", "junk"),
        ]
        self.start(records=records)
        self.expect(("GET /subjects", ["a", "odd"]), ("GET /config", {"compatibilityLevel": "FULL", "future": 1}))
        self.broker.wait_for_log("skipped 3 unreadable")
        self.assertEqual(self.api("GET /schemas/ids/9")["ruleSet"], {"domainRules": []})
        self.assertEqual([self.register("a", '"int"'), self.register("new", '"null"')], [7, 21])
        self.expect(("DELETE /subjects/a", [1]), ("DELETE /subjects/a?permanent=true", [1]))
        self.assertIsNone(dict(stored(self.broker))[foreign])

    def test_a_cut_emoji_is_read_and_the_id_of_an_unreadable_schema_stays_taken(self):
        schema = compact({"type": "fixed", "name": "F", "doc": "cut \ud83d", "size": 1})
        records = [schema_record(subject, 1, n, schema) for n, subject in enumerate(("cut", "lost"), 1)]
        records = [(key, value.replace("\ud83d", "\\uD83D")) for key, value in records]
        records.append(schema_record("reassigned", 1, 2, '"int"'))  # as version 0.3.0 did
        for subject, schema_id in (("broken", 9), (":.c:broken", 20)):
            key, value = schema_record(subject, 1, schema_id, '{"id":99}')
            records.append((key, value[:-3]))
        self.start(records=records)
        self.expect(("GET /subjects", ["cut", "reassigned"]), ("GET /schemas/ids/2/schema", "int"))
        self.assertEqual([self.register("cut", text) for text in (schema, json.dumps(json.loads(schema)))], [1, 1])
        self.assertEqual([self.register(subject, '"long"') for subject in ("new", ":.c:new")], [10, 21])

    def test_the_topic_has_one_writer_and_is_handed_back(self):
        self.start("group.initial.rebalance.delay.ms=0")
        self.assertEqual(self.register("s", '"int"'), 1)
        client, batch = self.connect(), keyed_batch(schema_record("external", 1, 50, '"long"'))
        self.assertEqual(client.produce("_schemas", batch)[0], INVALID_TOPIC)
        self.assertRaisesRegex(AssertionError, "44", client.delete_topic, "_schemas")
        grown = client.call("CreatePartitions", 1, {"topics": [{"name": "_schemas", "count": 2, "assignments": None}]})
        self.assertEqual(grown["results"][0]["error_code"], 44)
        policy = {"resources": [{"resource_type": 2, "resource_name": "_schemas", "configs": []}]}
        self.assertEqual(client.call("AlterConfigs", 1, policy)["responses"][0]["error_code"], 44)

        client.succeed("FindCoordinator", 1, {"key": "schema-registry"})
        join = {"session_timeout_ms": 60_000, "protocol_type": "sr", "protocols": [{"name": "v0", "metadata": b""}]}
        member = client.succeed("JoinGroup", 0, {"group_id": "schema-registry", **join})["member_id"]
        wait_until(lambda: client.produce("_schemas", batch)[0] == 0)
        self.assertEqual([self.register("external", '"long"'), self.register("s", '"double"')], [50, 42205])
        client.succeed("LeaveGroup", 0, {"group_id": "schema-registry", "member_id": member})
        wait_until(lambda: self.register("s", '"double"') == 51)

        self.broker.overrides.append("schema.registry.listener=")
        self.broker.restart("stop")
        self.assertEqual(self.connect().produce("_schemas", batch)[0], 0)
        self.assertEqual(self.connect().call("AlterConfigs", 1, policy)["responses"][0]["error_code"], 0)
        self.broker.overrides.pop()
        self.broker.restart("stop")
        self.expect(("GET /subjects", 50001))
        self.assertIn("cleanup.policy=delete", self.api.text)


class Validation(RegistryCase):
    def test_a_record_needs_an_id_of_its_subject(self):
        self.start()
        client = self.connect()
        for topic, strategy in (("t", "Topic"), ("r", "Record"), ("b", "TopicRecord")):
            settings = {
                "confluent.value.schema.validation": "true",
                "confluent.value.subject.name.strategy": STRATEGY.format(strategy),
            }
            client.create_topic(topic, 1, settings)
        ids = {
            "t": self.register("t-value", avro()),
            "r": self.register("n.A", avro(name="n.A")),
            "b": self.register("b-B", avro(name="B")),
        }
        for topic in ids:
            for owner, schema_id in [*ids.items(), ("", 99)]:
                code, _ = client.produce(topic, wire.batch([framed(ids[topic]), None, framed(schema_id)]))
                self.assertEqual(code, 0 if owner == topic else INVALID_RECORD, (topic, owner))
        proto = self.register(
            "p.Two", 'syntax = "proto3"; package p; message One {} message Two {}', schemaType="PROTOBUF"
        )
        codes = [client.produce("r", wire.batch([framed(proto, path)]))[0] for path in (b"\2\2", b"\0", b"\2\4", b"")]
        self.assertEqual(codes, [0, INVALID_RECORD, INVALID_RECORD, INVALID_RECORD])
        header = (b"__value_schema_id", b"\1" + uuid.UUID(self.api("GET /schemas/ids/1")["guid"]).bytes)
        self.assertEqual(client.produce("t", wire.seal(1, wire.record(0, b"bare", b"key", [header])))[0], 0)

        data = [{"index": 0, "records": wire.batch([framed(1), b"text", framed(2)])}]
        response = client.call("Produce", 8, {"acks": 1, "topic_data": [{"name": "t", "partition_data": data}]})
        errors = response["responses"][0]["partition_responses"][0]["record_errors"]
        self.assertEqual([error["batch_index"] for error in errors], [1, 2])
        self.assertIn(
            'id 2, which is not registered under the subject "t-value"', errors[1]["batch_index_error_message"]
        )
        self.assertEqual(client.produce("t", wire.batch([framed(1)]))[0], 0)
        self.api("DELETE /subjects/t-value")
        self.assertEqual(client.produce("t", wire.batch([framed(1)]))[0], INVALID_RECORD)

    def test_another_context_counts_only_without_the_subject_or_by_an_alias(self):
        self.start()
        client = self.connect()
        client.create_topic("t", 1, {"confluent.value.schema.validation": "true"})

        def accepted():
            return [n for n in (1, 2) if client.produce("t", wire.batch([framed(n)]))[0] == 0]

        self.assertEqual([self.register(":.c:t-value", '"int"'), self.register("other", '"bytes"')], [1, 1])
        self.assertEqual(accepted(), [1])
        self.assertEqual(self.register("t-value", '"string"'), 2)
        wait_until(lambda: accepted() == [2], 10)
        self.api("PUT /config/t-value", {"alias": ":.c:t-value"})
        wait_until(lambda: accepted() == [1], 10)

    def test_an_external_registrys_ids_count_and_waiting_batches_keep_their_order(self):
        self.broker = self.enterContext(Broker())
        client = self.connect()
        client.create_topic("t", 1, {"confluent.value.schema.validation": "true"})
        self.assertEqual(client.produce("t", wire.batch([framed(5)]))[0], INVALID_RECORD)
        client.create_topic("_schemas", 1, {"cleanup.policy": "compact"})
        client.produce("_schemas", keyed_batch(schema_record("t-value", 1, 5, '"int"')))
        for value in (framed(5), None, framed(6), None):
            client.send_produce("t", wire.batch([value]))
        self.assertEqual([client.receive_produce() for _ in range(4)], [(0, 0), (0, 1), (INVALID_RECORD, -1), (0, 2)])


class Cluster(unittest.TestCase):
    def test_any_node_serves_what_another_has_acknowledged(self):
        cluster = LocalCluster()
        apis = [with_listeners(node).registry for node in cluster.nodes]

        def register(number):
            schema = avro(f"f{number}")
            schema_id = apis[number % len(apis)].register("s", schema)
            for api in apis:
                self.assertEqual(api(f"GET /schemas/ids/{schema_id}/schema"), json.loads(schema), api.text)
            return schema_id

        with cluster, concurrent.futures.ThreadPoolExecutor(12) as pool:
            self.assertEqual(sorted(pool.map(register, range(60))), list(range(1, 61)))
            client = Connection(cluster.nodes[0].port)
            self.addCleanup(client.close)

            def partition():
                return client.call("Metadata", 1, {"topics": [{"name": "_schemas"}]})["topics"][0]["partitions"][0]

            wait_until(lambda: len(partition()["isr_nodes"]) == 3)
            leader = cluster.nodes[partition()["leader_id"] - 1]
            leader.kill()
            apis.remove(leader.registry)
            self.assertEqual(sorted(pool.map(register, range(50, 70)))[10:], list(range(61, 71)))
            self.assertEqual(apis[0]("GET /schemas/ids/71"), 40403)


if __name__ == "__main__":
    unittest.main()
