# SPDX-License-Identifier: Apache-2.0
"""The audit log has the changes that Ottla makes by itself, and not its bookkeeping."""

import json
import pathlib
import tempfile
import unittest

from tests.integration.mirrors import create, do
from tests.support.harness import OTTLA, Broker, run, wait_until

SECURED = (
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:ANONYMOUS",
)


class AutomaticChanges(unittest.TestCase):
    def setUp(self):
        self.file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "audit.jsonl")
        users = "ottla.first.users=root:a-password"
        self.node = self.enterContext(Broker(*SECURED, f"ottla.audit.file={self.file}", users))

    def changes(self, cause):
        lines = map(json.loads, self.file.read_text().split("\n")[:-1])
        automatic = [line for line in lines if line["event"] == "automatic" and cause in line["cause"]]
        return [change for line in automatic for change in line["request"].split("; ")]

    def test_the_first_users_are_named_without_their_passwords(self):
        wait_until(lambda: "set user root" in self.changes("bootstrap"))
        self.assertNotIn("a-password", self.file.read_text())
        self.assertNotIn("#", str(self.changes("")))

    def test_a_mirror_names_each_acl_and_setting_that_it_changes(self):
        source = self.enterContext(Broker(*SECURED))
        do(source, "topic create t")
        do(source, "acl allow bob read topic:t")
        create(self.node, source, "--set acls.enable=TRUE --set follow.log.start=True")
        acl = "ACL allow User:bob from * to READ TOPIC t (LITERAL)"
        wait_until(lambda: f"create {acl}" in self.changes("mirror m"))
        before = self.changes("")
        do(source, "acl remove --user bob")
        wait_until(lambda: f"delete {acl}" in self.changes("mirror m"))
        do(source, "config alter topic t --set max.message.bytes=7654321")
        wait_until(lambda: "set max.message.bytes of topic t" in self.changes("mirror m")[-1:])

        do(self.node, "acl allow local read group:g")
        do(self.node, "config alter brokers --set log.retention.ms=100000000")
        do(self.node, "topic create own --config segment.ms=100000")
        do(self.node, "topic delete own --yes")
        do(self.node, "mirror failover m --all-topics --execute")
        self.node.stop()
        self.assertEqual(self.changes("")[len(before) :], [f"delete {acl}", "set max.message.bytes of topic t"])
        self.assertNotIn("ottla.mirror", str(before))
        self.assertIn('"request":"all brokers: log.retention.ms"', self.file.read_text())
        run(OTTLA, "audit", "verify", str(self.file))


if __name__ == "__main__":
    unittest.main()
