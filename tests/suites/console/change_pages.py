# SPDX-License-Identifier: Apache-2.0
"""Previews, outcomes and rights on three nodes. browser_test.py runs these tests."""
import collections
import contextlib
import json
import re
import urllib.request

from browser import setUpModule  # noqa: F401
from tests.integration.console_client import AUTHORIZER, Console, SecuredCluster
from tests.integration.messages import Connection
from tests.support.harness import ask, cli, free_port, wait_until
from playwright.sync_api import expect
from shop import now
from tests.integration.wire import batch, record, seal
from three_nodes import ThreeNodes

NOTHING, PARTLY, UNKNOWN = "Nothing was changed", "Partly done", "This may have been done"
TOPIC_NAME, ITS_NAME = "Type the topic's name to confirm", "Type its name to confirm"
# `state` reads what the change alters, and `typed` is the confirmation.
Case = collections.namedtuple("Case", "call route button fields verb state typed", defaults=[None])


class Changes(ThreeNodes):
    def do(self, *words, stdin=None):
        return cli(self.node, *words, stdin=stdin)

    def topic(self, name, partitions=1, records=0, *settings):
        self.do("topic", "create", name, "--partitions", str(partitions), *(f"--config={one}" for one in settings))
        for partition in range(partitions if records else 0):
            self.do("produce", name, "--partition", str(partition), "--key", "k", stdin=b"x\n" * records)

    def column(self, field, *words):
        return [row[field] for row in ask(self.node, *words)]

    def setting(self, *resource):
        return self.do("config", "describe", *resource).stdout.decode()

    def begin(self, route, button):
        self.page.keyboard.press("Escape")
        self.go("transactions")
        self.go(*route)
        if "settings" in route:
            self.page.get_by_label("Filter settings").fill(button.removeprefix("Edit "))
        self.page.get_by_role("button", name=button, exact=True).first.click()

    def preview(self, route, button, fields, *texts):
        """Without `fields`, the dialog begins with its preview. On a busy machine, counting can take over its 3 s."""
        for _ in range(5):
            self.begin(route, button)
            if fields is not None:
                self.fill(fields, "Preview")
            self.page.locator("dialog :is(.notice, dl, p.strong)").first.wait_for(state="attached")
            if "at most" in str(texts).lower() or "at most" not in self.page.locator("dialog").inner_text().lower():
                break
        self.see(*texts, within="dialog")

    def ends(self, outcome, *texts):
        box = self.page.locator("dialog .notice:has(> div > strong), .outcomes .notice").filter(has_text=outcome)
        for text in (outcome, *texts):
            expect(box.last).to_contain_text(text)


class Flow(Changes):
    settings = (AUTHORIZER, "super.users=User:ANONYMOUS")

    @classmethod
    def new_cluster(cls):
        cluster = super().new_cluster()
        for node in cluster.nodes:
            node.overrides.append(f"schema.registry.listener=127.0.0.1:{free_port()}")
        return cluster

    def cases(self):
        self.topic("t", 1, 3)
        self.topic("gone")
        self.do("group", "reset-offsets", "g", "--topic", "t", "--to-earliest", "--execute")
        self.do("schema", "register", "s", "-", "--type=avro", stdin=b'"int"')
        self.do("quota", "set", "producer_byte_rate=1000", "--user", "left")

        def printed(*words):
            return lambda: self.do(*words).stdout

        def of_topic(field):
            return lambda: self.column(field, "topic", "describe", "t")

        topics, users, acls = printed("topic", "list"), printed("user", "list"), printed("acl", "list")
        acl = "Allow Read on topic \"t\" for User:bob from any host"
        return [
            Case("CreateTopics", ["topics"], "New topic", {"Name": "new"}, "Create", topics),
            Case("Produce", ["topics", "t"], "Produce record", {"Value": "v"}, "Produce", of_topic("log_end")),
            Case("OffsetCommit", ["groups", "g"], "Reset offsets", {"Reset to": "end"}, "Reset",
                 lambda: self.column("offset", "group", "describe", "g")),
            Case("DeleteGroups", ["groups", "g"], "Delete group", None, "Delete", printed("group", "list"), "g"),
            Case("DeleteRecords", ["topics", "t"], "Delete records", {"Offset": "1"}, "Delete", of_topic("log_start"),
                 "t"),
            Case("CreatePartitions", ["topics", "t"], "Add partitions", {"New total": "2"}, "Add 1 partition",
                 of_topic("partition")),
            Case("IncrementalAlterConfigs", ["topics", "t", "settings"], "Edit segment.ms", {"Value": "3 days"}, "Save",
                 lambda: self.setting("topic", "t")),
            Case("DeleteTopics", ["topics", "gone"], "Delete topic", None, "Delete", topics, "gone"),
            Case("Undelete", ["trash"], re.compile("^Undelete: gone"), {}, "Undelete", topics),
            Case("SetUser", ["users"], "New user", {"Name": "u", "Password": "p", "Password again": "p"}, "Save",
                 users),
            Case("DeleteUser", ["users"], "Delete: u", None, "Delete", users, "u"),
            Case("CreateAcls", ["acls"], "New ACL", {"Principal": "bob", "Resource name": "t"}, "Save", acls),
            Case("DeleteAcls", ["acls"], f"Delete: {acl}", None, "Delete", acls),
            Case("RegisterSchema", ["schemas", "s"], "New version", {"New schema": '"long"'}, "Register",
                 printed("schema", "get", "s")),
            Case("AlterClientQuotas", ["clients"], "Remove: user left", None, "Remove", printed("quota", "list")),
        ]

    def test_every_change_says_whether_it_was_refused_or_may_have_been_done(self):
        page = self.open(self.node)
        for case in self.cases():
            with self.subTest(case.call):
                before = case.state()
                self.preview(case.route, case.button, case.fields)
                expect(page.locator("dialog").get_by_role("button", name=case.verb, exact=True)).to_be_visible()
                if case.typed:
                    page.locator("dialog input").fill(case.typed)
                self.fault(case.call, "refuse")
                self.press(case.verb)
                self.ends(NOTHING, "Too many console calls", "not saved")
                self.assertEqual(case.state(), before)
                self.fault(case.call, "lose")
                self.press(case.verb)
                self.ends(UNKNOWN, "does not respond")
                expect(page.locator("dialog").get_by_role("button", name=case.verb, exact=True)).to_have_count(0)
                wait_until(lambda case=case, before=before: case.state() != before)
                page.keyboard.press("Escape")
                self.see(UNKNOWN, within=".outcomes")
                page.get_by_role("button", name="Dismiss").click()

    def test_a_change_that_hangs_outlasts_its_dialog_and_reaches_only_the_previewed_topic(self):
        self.topic("slow", 1, 3)
        page = self.open(self.node)
        self.preview(["topics", "slow"], "Produce record", {"Value": "v"})
        held = self.fault("Produce", "hang")
        self.press("Produce")
        held.wait()
        page.keyboard.press("Escape")
        self.go("users")
        self.see("In progress: Produce to slow", within=".outcomes")
        self.ends(UNKNOWN, "Look at the newest records of partition 0")
        self.screenshots("outcome-unknown")

        self.preview(["topics", "slow"], "Delete records", {"Delete": "end"}, "3 records")
        held = self.fault("DeleteRecords", "hang")
        self.fill({TOPIC_NAME: "slow"}, "Delete")
        held.wait()
        self.do("topic", "delete", "slow")
        self.topic("slow", 1, 5)
        held.end()
        self.ends(NOTHING, "created again since the preview")
        self.assertEqual(self.column("log_start", "topic", "describe", "slow"), [0])

    def test_a_change_is_refused_if_what_was_previewed_is_different_by_now(self):
        self.topic("again", 1, 3)
        self.do("group", "reset-offsets", "moved", "--topic", "again", "--to-earliest", "--execute")
        self.open(self.node)
        self.preview(["groups", "moved"], "Reset offsets", {"Reset to": "shift", "Records": "1"}, "skip 1 record")
        self.do("group", "reset-offsets", "moved", "--topic", "again", "--to-latest", "--execute")
        self.press("Reset")
        self.ends(NOTHING, "has changed since the preview")
        self.preview(["topics", "again", "settings"], "Edit segment.ms", {"Value": "1 h"}, "7 days")
        self.do("config", "alter", "topic", "again", "--set", "segment.ms=86400000")
        self.press("Save")
        self.ends(NOTHING, "The setting has changed since the preview")
        for button, fields, label in (("Delete records", {"Delete": "end"}, TOPIC_NAME),
                                      ("Delete topic", None, ITS_NAME)):
            self.preview(["topics", "again"], button, fields, "3 records")
            self.do("topic", "delete", "again")
            self.topic("again", 1, 3)
            self.fill({label: "again"}, "Delete")
            self.ends(NOTHING, "created again since the preview")
            self.assertEqual(self.column("log_start", "topic", "describe", "again"), [0])

    def test_the_broker_refuses_a_change_that_another_has_overtaken_on_its_way(self):
        self.topic("raced", 1, 3, "retention.ms=-1", "cleanup.policy=")
        self.do("group", "reset-offsets", "racer", "--topic", "raced", "--to-earliest", "--execute")
        self.do("quota", "set", "producer_byte_rate=1000", "--user", "racer")
        self.do("schema", "register", "raced", "-", "--type=avro", stdin=b'"int"')
        settings, alter = ["topics", "raced", "settings"], "config alter topic raced --set "
        self.open(self.node)
        for call, route, button, fields, verb, other, stdin, state in (
                ("IncrementalAlterConfigs", settings, "Edit segment.ms", {"Value": "1 h"}, "Save",
                 alter + "segment.ms=86400000", None, "config describe topic raced"),
                ("IncrementalAlterConfigs", settings, "Edit retention.ms", {"Value": "7"}, "Save",
                 alter + "cleanup.policy=delete", None, "config describe topic raced"),
                ("OffsetCommit", ["groups", "racer"], "Reset offsets", {"Reset to": "shift", "Records": "1"}, "Reset",
                 "group reset-offsets racer --topic raced --to-latest --execute", None, "group describe racer"),
                ("AlterClientQuotas", ["clients"], "Remove: user racer", None, "Remove",
                 "quota set producer_byte_rate=2000 --user racer", None, "quota list"),
                ("SetUser", ["users"], "New user", {"Name": "racer", "Password": "p", "Password again": "p"}, "Save",
                 "user set racer --iterations 8192", b"first\n", "user list"),
                ("RegisterSchema", ["schemas", "raced"], "New version", {"New schema": '"double"'}, "Register",
                 "schema register raced - --type=avro", b'"long"', "schema get raced")):
            with self.subTest(button):
                self.preview(route, button, fields)
                held = self.fault(call, "hang")
                self.press(verb)
                held.wait()
                self.do(*other.split(), stdin=stdin)
                overtaken = self.do(*state.split()).stdout
                held.end()
                self.ends(NOTHING, "has changed since the preview")
                self.assertEqual(self.do(*state.split()).stdout, overtaken)

    def test_the_preview_of_a_record_has_the_checks_of_its_leader(self):
        self.topic("typed", 1, 0, "confluent.value.schema.validation=true")
        for subject, schema in (("typed-value", b'"float"'), ("untyped", b'"bytes"')):
            self.do("schema", "register", subject, "-", "--type=avro", stdin=schema)
        self.open(self.node)
        ids = [Console(self.node.admin).call("Subject", {"subject": one})["id"] for one in ("typed-value", "untyped")]
        own, other, unknown = ({"Value format": "hex", "Value": f"00{one:08x}00000000"} for one in (*ids, 999))
        for topic, fields, reason in (("typed", {"Value": "v"}, "does not begin with a schema id"),
                                      ("typed", unknown, "schema id 999, which is not registered"),
                                      ("typed", other, "is not registered under the subject"),
                                      ("_schemas", {"Key": "k", "Value": "v"}, "cannot produce to _schemas")):
            with self.subTest(reason):
                self.preview(["topics", topic], "Produce record", fields)
                self.ends(NOTHING, reason)
        self.preview(["topics", "typed"], "Produce record", own, "cannot be taken back")
        self.assertEqual(self.column("log_end", "topic", "describe", "typed"), [0])
        self.fill({}, "Produce", "offset 0")

        self.topic("spread", 3)
        partition = self.column("leader", "topic", "describe", "spread").index(2)
        self.do("config", "alter", "broker", "2", "--set", "message.max.bytes=5000")
        self.addCleanup(self.do, "config", "alter", "broker", "2", "--unset", "message.max.bytes")
        self.preview(["topics", "spread"], "Produce record", {"Value": "v" * 6000, "Partition": str(partition)})
        self.ends(NOTHING, "5000")

    def test_a_change_of_several_parts_says_which_are_done(self):
        self.topic("wide", 3, 2)
        self.do("acl", "allow", "eve", "read", "topic:wide")
        self.open(self.node)
        self.preview(["topics", "wide"], "Delete records", {"Delete": "end"}, "6 records in 3 partitions")
        self.fault("DeleteRecords", "refuse",
                   when=lambda body: body["topics"][0]["partitions"][0]["partitionIndex"] == 2)
        self.fill({TOPIC_NAME: "wide"}, "Delete")
        self.ends(PARTLY, "Done: wide-0, wide-1.", "Not done: wide-2.")
        self.screenshots("outcome-partly")
        self.assertEqual(self.column("log_start", "topic", "describe", "wide"), [2, 2, 0])
        self.preview(["acls"], re.compile("^Edit: .*User:eve"), {"Operation": "Write"})
        self.fault("DeleteAcls", "fail")
        self.press("Save")
        self.ends(UNKNOWN, "Done: the new ACL.", "Not confirmed: the deletion of the old ACL.")

    def test_an_unknown_outcome_names_the_parts_that_were_never_sent(self):
        self.topic("many", 14)
        self.do("group", "reset-offsets", "all", "--topic", "many", "--to-earliest", "--execute")
        self.topic("three", 3, 1)
        self.do("acl", "allow", "dan", "read", "topic:three")
        self.open(self.node)
        self.preview(["topics", "three"], "Delete records", {"Delete": "end"}, "3 records in 3 partitions")
        self.fault("DeleteRecords", "lose", when=lambda body: body["topics"][0]["partitions"][0]["partitionIndex"] == 1)
        self.fill({TOPIC_NAME: "three"}, "Delete")
        self.ends(UNKNOWN, "Done: three-0.", "Not confirmed: three-1.", "Not done: three-2.")
        self.assertEqual(self.column("log_start", "topic", "describe", "three"), [1, 1, 0])
        self.preview(["groups", "all"], "Reset offsets", {"Reset to": "end"}, "and skip")
        self.fault("OffsetCommit", "fail")
        self.press("Reset")
        self.ends(UNKNOWN, "Not confirmed: partitions 0-13 of many.")
        self.preview(["acls"], re.compile("^Edit: .*User:dan"), {"Operation": "Write"})
        self.fault("CreateAcls", "lose")
        self.press("Save")
        self.ends(UNKNOWN, "Not confirmed: the new ACL.", "Not done: the deletion of the old ACL.")

    def test_a_subject_says_why_it_would_get_no_version(self):
        def message(*fields):
            return 'syntax = "proto3"; message M { ' + " ".join(fields) + " }"

        first = message("string a = 1;")
        for text in (first, message("string a = 1;", "string b = 2;")):
            self.do("schema", "register", "p", "-", "--type=protobuf", stdin=text.encode())
        self.open(self.node)
        self.preview(["schemas", "p"], "New version", {"New schema": first}, "This schema is version 1 already")
        twice = message("string a = 1;", "string b = 2;", "string c = 2;")
        self.fill({"New schema": twice}, "Preview", "uses the field number 2 twice, for b and c")
        self.screenshots("register-warning")
        self.press("Back")
        self.do("config", "alter", "topic", "_schemas", "--set", "max.message.bytes=2000")
        self.addCleanup(self.do, "config", "alter", "topic", "_schemas", "--unset", "max.message.bytes")
        large = message("string a = 1;", "string b = 2;", *(f"string field_{at} = {at};" for at in range(3, 150)))
        self.fill({"New schema": large}, "Preview", "The schema is too large")
        listener = next(one for one in self.node.overrides if one.startswith("schema.registry.listener"))
        urllib.request.urlopen(urllib.request.Request(
            f"http://{listener.split('=')[1]}/mode/p", json.dumps({"mode": "READONLY"}).encode(),
            {"Content-Type": "application/json"}, method="PUT")).close()
        self.fill({"New schema": twice}, "Preview", "is in read-only mode")


class Previews(Changes):
    settings = (AUTHORIZER, "super.users=User:ANONYMOUS")

    def transact(self, topic, count):
        """Each transaction has one record and one marker."""
        with contextlib.ExitStack() as stack:
            clients = {node.number: stack.enter_context(contextlib.closing(Connection(node.port)))
                       for node in self.cluster.nodes}
            coordinator = clients[clients[1].succeed("FindCoordinator", 3, {"key": topic, "key_type": 1})["node_id"]]
            given = coordinator.succeed("InitProducerId", 1,
                                        {"transactional_id": topic, "transaction_timeout_ms": 60_000})
            who = {"transactional_id": topic, "producer_id": given["producer_id"], "producer_epoch": 0}
            added = who | {"topics": [{"name": topic, "partitions": [0]}]}
            for sequence in range(count):
                coordinator.succeed("AddPartitionsToTxn", 1, {f"v3_and_below_{key}": one for key, one in added.items()})
                records = seal(1, record(0, b"x"), now(), (given["producer_id"], 0, sequence), codec=0x10)
                clients[clients[1].partitions(topic)[0][0]].succeed("Produce", 7, {
                    "transactional_id": topic, "acks": -1, "timeout_ms": 30_000,
                    "topic_data": [{"name": topic, "partition_data": [{"index": 0, "records": records}]}]})
                coordinator.succeed("EndTxn", 1, who | {"committed": True})
        wait_until(lambda: self.column("log_end", "topic", "describe", topic) == [2 * count])

    def test_a_retention_shows_its_meaning_and_the_records_that_it_deletes(self):
        self.topic("kept", 3, 10)
        self.topic("compacted", 1, 4, "cleanup.policy=compact", "retention.ms=1")
        self.open(self.node)
        route = ["topics", "kept", "settings"]
        self.begin(route, "Edit retention.ms")
        self.page.get_by_label("Value", exact=True).fill("7")
        self.page.keyboard.press("Enter")
        self.see("7 days", "7 ms", "30 records of kept will be lost for good", within="dialog")
        self.screenshots("retention")
        self.page.keyboard.press("Enter")
        self.ends(NOTHING, "The name does not match")
        self.preview(route, "Edit retention.bytes", {"Value": "1"}, "in 3 partitions will be lost", "30 records")
        self.preview(route, "Edit cleanup.policy", {"Value": "compact"}, "Of 30 records of kept")
        self.preview(["topics", "compacted", "settings"], "Edit cleanup.policy", {"Value": "delete"}, "4 records")
        self.preview(["settings", "2"], "Edit log.retention.ms", {"Applies to": "All brokers", "Value": "7"}, "kept",
                     "will be lost for good")
        self.preview(route, "Edit retention.ms", {"Value": "3 days"}, "No record is that old yet")
        self.confirm("Save")
        self.ends("Done", "3 days (259200000)")
        self.screenshots("outcome-done")

    def produce_old(self, topic, count):
        """The records are 9 days old."""
        port = self.cluster.nodes[self.column("leader", "topic", "describe", topic)[0] - 1].port
        records = batch([b"x"] * count, now() - 9 * 86_400_000)
        with contextlib.closing(Connection(port)) as leader:
            leader.succeed("Produce", 7, {
                "transactional_id": None, "acks": -1, "timeout_ms": 30_000,
                "topic_data": [{"name": topic, "partition_data": [{"index": 0, "records": records}]}]})

    def preview_removal(self, topic, name, *texts):
        self.begin(["topics", topic, "settings"], f"Edit {name}")
        self.page.get_by_label("Remove the override").check()
        self.fill({}, "Preview")
        self.see(*texts, TOPIC_NAME, within="dialog")

    def test_removing_an_override_shows_what_the_default_deletes_or_that_it_is_unknown(self):
        self.topic("forever", 1, 0, "retention.ms=-1")
        self.produce_old("forever", 5)
        self.open(self.node)
        self.preview_removal("forever", "retention.ms", "7 days (604800000), the default",
                             "5 records of forever will be lost for good")
        self.do("config", "alter", "broker", "3", "--set", "log.retention.ms=2592000000")
        self.addCleanup(self.do, "config", "alter", "broker", "3", "--unset", "log.retention.ms")
        self.fill({TOPIC_NAME: "forever"}, "Remove the override")
        self.ends(NOTHING, "retention.ms of forever on broker 3 has changed")
        self.see("on broker 3: 30 days", "5 records of forever will be lost for good", within="dialog")
        self.fault("DescribeConfigs", "refuse", times=None, when=lambda body: body["resources"][0]["resourceType"] == 4)
        self.preview_removal("forever", "retention.ms", "cannot tell which value will apply")

    def test_a_setting_gets_a_new_preview_if_it_would_now_lose_records(self):
        self.open(self.node)
        policy, hour = "cleanup.policy=delete", "retention.ms=3600000"
        for topic, edited, meanwhile in (("first", policy, hour), ("second", hour, policy), ("late", hour, None)):
            with self.subTest(topic):
                self.topic(topic, 1, 0, "retention.ms=-1", *(["cleanup.policy="] if meanwhile else []))
                if meanwhile:
                    self.produce_old(topic, 300)
                name, value = edited.split("=")
                self.preview(["topics", topic, "settings"], f"Edit {name}", {"Value": value}, "Afterwards")
                expect(self.page.get_by_label(TOPIC_NAME)).to_have_count(0)
                if meanwhile:
                    self.do("config", "alter", "topic", topic, "--set", meanwhile)
                else:
                    self.produce_old(topic, 300)
                self.press("Save")
                self.ends(NOTHING, f"{meanwhile.split('=')[0]} of {topic}" if meanwhile else "can now lose records")
                self.see(f"300 records of {topic} will be lost for good", TOPIC_NAME, within="dialog")
                self.assertEqual(self.column("log_start", "topic", "describe", topic), [0])
        self.screenshots("preview-again")
        self.page.get_by_label(TOPIC_NAME).fill("late")
        self.confirm("Save")
        self.ends("Done", "(3600000)")

    def test_a_hidden_value_stays_and_overrides_are_removed_where_they_are_set(self):
        secret = "listener.name.plaintext.ssl.key.password"
        self.do("config", "alter", "broker", "1", "--set", f"{secret}=hush")
        self.do("config", "alter", "brokers", "--set", "message.max.bytes=2000000")
        self.topic("inherits")
        page = self.open(self.node)
        writes = self.fault("IncrementalAlterConfigs", "fail", times=None)
        for name in (secret, "message.max.bytes"):
            self.preview(["settings", "1"], f"Edit {name}", {}, NOTHING, "Type a new value")
        self.begin(["topics", "inherits", "settings"], "Edit max.message.bytes")
        page.get_by_label("Remove the override").check()
        self.fill({}, "Preview", "There is no override to remove here. Its value is set for all brokers.")
        self.assertEqual(writes.hits, 0)
        writes.end()
        self.preview(["settings", "1"], "Edit message.max.bytes", {"Value": "3 MiB"}, "All brokers", "3145728")
        self.confirm("Save")
        wait_until(lambda: "3145728" in self.setting("brokers"))
        self.begin(["settings", "1"], "Edit message.max.bytes")
        page.get_by_label("Remove the override").check()
        self.fill({"Applies to": "Broker 1"}, "Preview", "There is no override to remove here")
        self.fill({"Applies to": "All brokers"}, "Preview", "the default")
        self.confirm("Remove the override")
        wait_until(lambda: "message.max.bytes" not in self.setting("brokers"))

    def test_a_preview_refuses_what_the_change_would_refuse(self):
        self.topic("keyed", 1, 2, "cleanup.policy=compact")
        self.topic("guarded", 1, 2, "ottla.deletion.protection=true")
        self.addCleanup(self.do, "topic", "alter", "guarded", "--config", "ottla.deletion.protection=false")
        self.open(self.node)
        for route, button, fields, reason in (
                (["acls"], "New ACL", {"Principal": "bob", "Resource name": "t", "Host": "10.0.0.0/99"}, "never match"),
                (["topics", "keyed"], "Delete records", {"Delete": "end"}, "cleanup.policy includes delete"),
                (["topics", "keyed"], "Produce record", {"Value": "v"}, "without a key"),
                (["topics", "keyed", "settings"], "Edit segment.ms", {"Value": "-5"}, "segment.ms"),
                (["topics", "keyed", "settings"], "Edit retention.ms", {"Value": ""}, "retention.ms=: must be"),
                (["topics", "guarded"], "Delete topic", None, "ottla.deletion.protection"),
                (["topics", "guarded"], "Delete records", {"Delete": "end"}, "ottla.deletion.protection"),
                (["topics", "guarded", "settings"], "Edit retention.ms", {"Value": "7"}, "ottla.deletion.protection"),
                (["users"], "New user", {"Name": "u", "Password": "p" * 32_001, "Password again": "p" * 32_001},
                 "at most 32,000 bytes"),
                (["topics"], "New topic", {"Name": "keyed"}, "already exists"),
                (["topics"], "New topic", {"Name": "many", "Replication factor": "4"}, "eplication factor")):
            with self.subTest(button, reason=reason):
                self.preview(route, button, fields)
                self.ends(NOTHING, reason)

    def test_markers_are_no_records_and_a_count_that_fails_or_hangs_is_a_bound(self):
        self.topic("marked")
        self.transact("marked", 3)
        self.do("group", "reset-offsets", "readers", "--topic", "marked", "--to-earliest", "--execute")
        self.open(self.node)
        self.preview(["groups", "readers"], "Reset offsets", {"Reset to": "end"}, "and skip 3 records")
        self.preview(["topics", "marked"], "Delete topic", None, "3 records in 1 partition")
        self.preview(["topics", "marked"], "Delete records", {"Offset": "3"}, "2 records in 1 partition")
        for kind in ("fail", "hang", "lose"):
            self.fault("CountRecords", kind)
            self.preview(["topics", "marked"], "Delete records", {"Delete": "end"}, "At most 6 records in 1 partition")

    def test_a_reset_covers_the_partitions_without_a_commit(self):
        self.topic("thirds", 3, 10)
        self.do("group", "reset-offsets", "partial", "--topic", "thirds:0,1", "--to-latest", "--execute")
        self.open(self.node)
        self.preview(["groups", "partial"], "Reset offsets", {"Reset to": "time", "Time": "2020-01-01"},
                     "read 20 records again", "first offset in 1 partition, where it will read 10 records")
        self.confirm("Reset")
        self.assertEqual(self.column("offset", "group", "describe", "partial"), [0, 0, 0])

    def test_a_new_password_has_the_strength_of_the_old_one(self):
        self.do("user", "set", "strong", "--mechanism", "SCRAM-SHA-512", "--iterations", "16384", stdin=b"old\n")
        before = ask(self.node, "user", "list")
        self.open(self.node)
        self.preview(["users"], "Change password: strong", {"Password": "new", "Password again": "new"}, "16,384")
        self.confirm("Save")
        self.assertEqual(ask(self.node, "user", "list"), before)


class Rights(Changes):
    @classmethod
    def new_cluster(cls):
        return SecuredCluster(3)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cli(cls.node, "topic", "create", "t")
        cli(cls.node, "group", "reset-offsets", "g", "--topic", "t", "--to-earliest", "--execute")
        for user in ("team:alice", "bob"):
            cli(cls.node, "user", "set", user, stdin=b"a:b\n")
        for rule in (["User:team:alice", "write,describe_configs", "topic:t"],
                     ["User:team:alice", "describe", "cluster", "group:g"], ["bob", "all", "topic:t", "cluster"]):
            cli(cls.node, "acl", "allow", *rule)

    def log_in(self, user):
        self.fill({"User": user, "Password": "a:b"}, "Log in")
        self.see(user, within="aside")

    def test_only_the_changes_that_a_user_may_make_are_offered(self):
        page = self.open(self.node)
        self.log_in("team:alice")
        changes = page.locator("main").get_by_role(
            "button", name=re.compile(r"^(New|Edit|Delete|Add|Produce|Reset|Change|Undelete|Quota)\b"))
        for route, text, offered in ((["topics", "t", "settings"], "retention.ms", ["Produce record"]),
                                     (["topics"], "1 topic", []), (["groups", "g"], "Empty", []),
                                     (["users"], "bob", []), (["acls"], "User:bob", [])):
            with page.expect_response("**/calls/Rights"):
                self.go(*route)
            self.see(text)
            expect(changes).to_have_text(offered)
        page.set_viewport_size({"width": 911, "height": 440})
        log_out = page.get_by_role("button", name="Log out")
        log_out.scroll_into_view_if_needed()
        expect(log_out).to_be_in_viewport(ratio=0.9)
        self.go("topics", "t")
        self.press("Produce record")
        self.do("acl", "deny", "User:team:alice", "write", "topic:t")
        self.addCleanup(self.do, "acl", "remove", "topic:t", "--effect", "deny", "--widen-access")
        self.fill({}, "Preview", "Your ACLs do not allow Write on the topic t")

    def test_a_change_is_not_saved_once_its_session_has_ended(self):
        page = self.open(self.node)
        self.log_in("bob")
        self.preview(["topics", "t", "settings"], "Edit segment.ms", {"Value": "1 h"}, "Afterwards")
        token = page.evaluate('localStorage.getItem("ottla.session")')
        held = self.fault("IncrementalAlterConfigs", "hang")
        self.press("Save")
        held.wait()
        Console(self.node.admin, headers={"Authorization": f"Bearer {token}"}).post("logout")
        held.end()
        self.see("Use the credentials of a Kafka user")
        self.ends(NOTHING, "segment.ms", "Your session has ended", "not saved")
        self.screenshots("outcome-session")
        self.assertNotIn("3600000", self.setting("topic", "t"))

    def test_a_tab_follows_the_login_of_another_and_drops_its_open_change(self):
        first = self.open(self.node)
        self.log_in("bob")
        self.preview(["topics", "t"], "Produce record", {"Value": "v"}, "cannot be taken back")
        self.page = first.context.new_page()
        self.go("topics")
        self.press("Log out")
        self.log_in("team:alice")
        self.page = first
        self.see("team:alice", within="aside")
        self.ends(NOTHING, "Produce to t", "not saved")
        expect(first.locator("dialog")).to_have_count(0)
