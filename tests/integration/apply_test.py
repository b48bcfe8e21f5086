# SPDX-License-Identifier: Apache-2.0
"""ottla apply. It covers app/apply_command."""

import json
import pathlib
import re
import unittest

from tests.support.harness import Broker, cli

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/COMMANDS.md"
EXAMPLE = re.search(r"(?ms)^```yaml\n(.*?)^```", PAGE.read_text(encoding="utf-8"))[1]
AUTHORIZER = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"


class Apply(unittest.TestCase):
    def setUp(self):
        self.broker = self.enterContext(Broker(AUTHORIZER, "super.users=User:ANONYMOUS"))

    def rows(self, *words, stdin=None):
        return json.loads(cli(self.broker, *words, "--output", "json", stdin=stdin).stdout)

    def apply(self, text, *words):
        return [(row["action"], row["type"]) for row in self.rows("apply", "-", *words, stdin=text.encode())]

    def state(self):
        return self.rows("topic", "describe"), self.rows("acl", "list"), self.rows("quota", "list")

    def allowed(self, *question):
        return cli(self.broker, "acl", "check", *question, "--exit-code", check=False).returncode == 0

    def test_the_documented_file_is_planned_applied_and_then_changes_nothing(self):
        plan = self.apply(EXAMPLE, "--dry-run")
        self.assertEqual(self.state(), ([], [], []))
        self.assertEqual(self.apply(EXAMPLE), plan)
        self.assertEqual([len(rows) for rows in self.state()], [7, 5, 2])
        self.assertEqual(self.apply(EXAMPLE, "--prune"), [])
        self.assertTrue(self.allowed("billing", "read", "topic:orders"))
        self.assertFalse(self.allowed("billing", "write", "topic:orders"))
        cli(self.broker, "acl", "check", "billing", "write", "topic:orders")

    def test_only_prune_removes_and_only_from_what_the_file_names(self):
        self.apply(EXAMPLE)
        cli(self.broker, "acl", "allow", "other", "read", "topic:orders")
        smaller = """
            topics: {orders: {partitions: 8, configs: {min.cleanable.dirty.ratio: 0.50, preallocate: False}}}
            acls: [{principal: billing, operations: read, resources: "topic:orders"}]
            quotas: [{user: billing, producer_byte_rate: 1e6}]
        """
        self.assertEqual(self.apply(smaller), [("alter", "topic")] * 3 + [("create", "quota")])
        self.assertEqual(self.apply(smaller), [])
        self.assertEqual(
            self.apply(smaller, "--prune"), [("alter", "topic"), *[("delete", "acl")] * 3, ("delete", "quota")]
        )
        self.assertEqual([len(rows) for rows in self.state()], [9, 3, 2])
        self.assertEqual(self.apply("topics: {orders: {configs: {preallocate: null}}}"), [("alter", "topic")])
        self.assertEqual(list(self.rows("topic", "describe", "orders")[0]["settings"]), ["min.cleanable.dirty.ratio"])

    def test_a_denial_that_would_not_work_stops_the_whole_file(self):
        for denial, why in {
            "principal: bob, host: 10.0.0.0/8": "CIDR range",
            "principal: 'CN=a, OU=b'": "RFC2253",
            "principal: 'CN = a'": "RFC2253",
            "principal: /OU=b/CN=a": "RFC2253",
        }.items():
            rule = "operations: read, resources: 'topic:t'"
            text = f"topics: {{t: {{}}}}\nacls:\n- {{{denial}, effect: deny, {rule}}}\n- {{principal: bob, {rule}}}"
            for words in ([], ["--dry-run"]):
                done = cli(self.broker, "apply", "-", *words, stdin=text.encode(), check=False)
                self.assertRegex(done.stderr.decode(), f"line 3.*{why}")
                self.assertNotEqual(done.returncode, 0)
        self.assertEqual(self.state(), ([], [], []))
        self.assertNotIn(b"warning", cli(self.broker, "acl", "deny", r"CN=a b,O=c\, Inc.", "read", "topic:t").stderr)
        self.assertIn(b"matches no certificate", cli(self.broker, "acl", "deny", "cn=a,ou=b", "read", "topic:t").stderr)

    def test_a_plan_says_what_it_deletes(self):
        cli(self.broker, "config", "alter", "brokers", "--set", "log.retention.ms=7200000")
        self.apply(
            "topics: {d: &d {configs: {retention.ms: 86400000}}, c: {<<: *d, configs: {cleanup.policy: compact}}}"
        )
        for topic, configs, warning in (
            ("d", "retention.ms: 604", "deletes records older than 604 ms"),
            ("d", "retention.ms: ~", "deletes records older than 2 h"),
            ("d", "retention.ms: -1", None),
            ("d", "retention.bytes: 2048", "deletes records beyond 2.0 KiB per partition"),
            (
                "d",
                "cleanup.policy: compact",
                "deletes all but the newest record of each key, and tombstones older than 1 d",
            ),
            ("c", "retention.ms: 1", None),
            ("c", "cleanup.policy: null", "deletes records older than 2 h"),
        ):
            text = f"topics:\n  {topic}:\n    configs:\n      {configs}\n".encode()
            self.assertEqual([row["warning"] for row in self.rows("apply", "-", "--dry-run", stdin=text)], [warning])
            table = cli(self.broker, "apply", "-", "--dry-run", stdin=text)
            self.assertEqual([b"deletes" in table.stdout, b"deletes data" in table.stderr], [bool(warning)] * 2)

    def test_more_acls_than_one_request_takes(self):
        def acls(count):
            return "acls:\n" + "".join(
                f"- {{principal: u, operations: read, resources: 'topic:t{n}'}}\n" for n in range(count)
            )

        for count in (23_000, 12_000):
            self.apply(acls(count), "--prune")
            self.assertEqual(len(self.rows("acl", "list")), count)
        self.assertEqual(len(self.rows("acl", "remove", "--all")), 12_000)
        self.assertEqual(self.rows("acl", "list"), [])

    def test_a_file_with_an_error_changes_nothing(self):
        self.apply(EXAMPLE)
        before = self.state()
        for rest, why in {
            "- {name: orders, partitions: 2}": "cannot be reduced",
            "- {name: orders, replication_factor: 2}": "ottla topic reassign orders",
            "- {name: orders, configs: {retention.ms: soon}}": "retention.ms",
            "- {name: z, replication_factor: 5}": "INVALID_REPLICATION_FACTOR",
            "- {name: z, partitons: 1}": "line 3: unknown key partitons (did you mean partitions?)",
            "- name: x.y\n- name: x_y": "topics x.y and x_y collide",
            "- name: a": "line 3: topic a is given twice",
            "quotas: [{ip: 127.0.0.9, producer_byte_rate: 1}]": "nothing was changed",
            "acls: [{principal: x, operations: [fly], resources: [cluster]}]": "line 3: ",
            "- [": "line ",
            "\t- name: b\n\t  partitions: 1": "not tabs",
            "- {name: orders, configs: {retention.ms: 604,800,000}}": "line 3: unknown topic setting 800; inside",
            "- {name: orders, configs: {cleanup.policy: compact,delete}}": "line 3: unknown topic setting delete",
            "- {name: orders, configs: {retention.ms:-1}}": "a space after the colon",
            "- {name: orders, configs: {retention.sm: null}}": "did you mean retention.ms?",
            "- name: orders\n  configs:\n    retention.ms:": "line 5: retention.ms has no value",
            "quotas: [{user: billing, consumer_byte_rate: }]": "line 3: consumer_byte_rate has no value",
            "acls: [{principal: x, operations: read, resources: 'topic:a,topic:b'}]": "line 3: an ACL for",
            "acls: [{principal: x, operations: [], resources: cluster}]": "line 3: no operation",
            "acls: [{principal: x, operations: all, resources: []}]": "line 3: resources is empty",
            "- &x [*x]": "line 3: an alias refers to itself",
            "---\ntopics: []": "line 4: a second YAML document",
        }.items():
            done = cli(self.broker, "apply", "-", stdin=f"topics:\n- name: a\n{rest}\n".encode(), check=False)
            self.assertEqual(done.returncode, 1, rest)
            self.assertIn(why, done.stderr.decode())
        self.assertEqual(self.state(), before)


class WithoutPermission(unittest.TestCase):
    def test_no_topic_is_created_by_a_user_who_may_not_create_the_acls(self):
        with Broker(AUTHORIZER, "allow.everyone.if.no.acl.found=true") as broker:
            cli(broker, "acl", "allow", "ANONYMOUS", "describe,create,describe-configs,alter-configs", "cluster")
            self.assertIn(b"nothing was changed", cli(broker, "apply", "-", stdin=EXAMPLE.encode(), check=False).stderr)
            self.assertNotIn(b"orders", cli(broker, "topic", "list").stdout)


class WithoutAuthorizer(unittest.TestCase):
    def test_acls_fail_with_advice_before_any_change(self):
        with Broker() as broker:
            for words in (("apply", "-"), ("acl", "list")):
                done = cli(broker, *words, stdin=EXAMPLE.encode(), check=False)
                self.assertEqual((done.returncode, done.stderr.decode().count(AUTHORIZER)), (1, 1), done.stderr)
            self.assertNotIn(b"orders", cli(broker, "topic", "list").stdout)


if __name__ == "__main__":
    unittest.main()
