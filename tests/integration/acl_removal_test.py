# SPDX-License-Identifier: Apache-2.0
"""A revocation gives nobody more access, and `ottla acl check` does not guess."""

import json
import shlex
import unittest

from tests.support.harness import Broker, cli

AUTHORIZER = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
OPEN = "allow.everyone.if.no.acl.found=true"


class AclRemoval(unittest.TestCase):
    def start(self, *settings, acls=()):
        self.broker = self.enterContext(Broker(AUTHORIZER, "super.users=User:ANONYMOUS", *settings))
        for acl in acls:
            self.do(f"acl {acl}")

    def do(self, line, code=0, stdin=""):
        done = cli(self.broker, *shlex.split(line), stdin=stdin.encode(), check=False)
        self.assertEqual(done.returncode, code, (line, done.stderr))
        return done.stdout.decode() + done.stderr.decode()

    def acls(self, line="acl list"):
        rows = json.loads(cli(self.broker, *line.split(), "--output", "json", check=False).stdout)
        return {f"{row['effect']} {row['principal'][5:]} {row['resource']} {row['host']}" for row in rows}

    def test_a_denial_stays_unless_access_may_widen(self):
        self.start(acls=["allow * read topic:orders", "allow bob read topic:orders", "deny bob read topic:orders"])
        remove = "acl remove topic:orders --user bob --operation read"
        self.assertEqual(self.acls(f"{remove} --dry-run"), {"ALLOW bob topic:orders *"})
        self.assertEqual(len(self.acls()), 3)
        self.assertRegex(self.do(remove, 1), "(?s)keeping deny User:bob.*--widen-access")
        self.assertEqual(self.acls(), {"ALLOW * topic:orders *", "DENY bob topic:orders *"})
        self.do("acl check bob read topic:orders --exit-code", 1)
        self.do(f"{remove} --widen-access")
        self.do("acl check bob read topic:orders --exit-code")
        self.do("acl remove --all")
        self.assertEqual(self.acls(), set())

    def test_an_effect_and_a_host_select(self):
        self.start(acls=["allow bob read topic:t", "allow bob read topic:t --host 192.0.2.1", "deny bob write topic:t"])
        self.assertEqual(self.acls("acl list --effect DENY"), {"DENY bob topic:t *"})
        self.do("acl remove --host 192.0.2.1")
        self.assertEqual(self.acls(), {"ALLOW bob topic:t *", "DENY bob topic:t *"})
        self.do("acl remove --user bob --effect allow")
        self.assertEqual(self.acls(), {"DENY bob topic:t *"})
        self.do("acl remove --effect both", 2)

    def test_the_last_acl_of_a_resource_stays_where_none_means_everyone(self):
        grants = ["allow bob read topic:alone topic:pay.eu topic:shared topic:pay* group:g*", "allow eve read group:g1"]
        self.start(OPEN, acls=[*grants, "allow eve read topic:shared"])
        self.assertIn("no other ACL would cover topic:alone", self.do("acl remove --user bob", 1))
        kept = {"ALLOW bob topic:alone *", "ALLOW bob topic:pay* *", "ALLOW bob group:g* *"}
        self.assertEqual(self.acls("acl list --user bob"), kept)
        for resource in ("topic:alone", "topic:pay.eu", "topic:shared", "group:g2"):
            self.do(f"acl check stranger read {resource} --exit-code", 1)
        self.do("acl remove --user bob --widen-access")
        self.do("acl check stranger read topic:alone --exit-code")

    def test_the_advice_for_a_kept_grant_revokes_it(self):
        self.start(OPEN, acls=["allow bob write topic:t"])
        self.assertRegex(self.do("acl remove --user bob", 1), "still grants access.*ottla acl allow.*ottla acl deny")
        self.do("acl allow alice write topic:t")
        self.do("acl remove --user bob")
        self.do("acl check bob write topic:t --exit-code", 1)

    def test_access_that_stays_through_another_acl_is_named(self):
        self.start(acls=["allow bob all topic:a", "allow bob write topic:b topic:b*", "allow * read topic:c"])
        for selection, grant in (
            ("topic:a --user bob --operation write", "User:bob from * to ALL TOPIC a"),
            ("--user bob --operation delete --host 192.0.2.1", "User:bob from * to ALL TOPIC a"),
            ("topic:b --user bob", "User:bob from * to WRITE TOPIC b (PREFIXED)"),
            ("topic:c --user bob --operation describe --dry-run", "User:* from * to READ TOPIC c"),
        ):
            self.assertIn(f"access stays through allow {grant}", self.do(f"acl remove {selection}"))
        self.do("acl deny bob write topic:a")
        for selection in ("topic:a --user bob --operation write --effect allow", "topic:a --user eve", "topic:b*"):
            self.assertNotIn("warning", self.do(f"acl remove {selection}"))

    def test_prune_keeps_the_same_acls(self):
        self.start(OPEN, acls=["allow bob read,write topic:a", "allow bob read topic:b", "deny bob read topic:c"])
        file = "acls: [{principal: bob, operations: describe, resources: 'topic:a'}]"
        for _ in range(2):
            said = self.do("apply - --prune", 1, file)
            self.assertEqual((said.count("keeping"), "already matches" in said), (2, False))
            self.assertEqual(self.acls(), {"ALLOW bob topic:a *", "ALLOW bob topic:b *", "DENY bob topic:c *"})
        self.do("apply - --prune --widen-access", 0, file)
        self.assertEqual(self.acls(), {"ALLOW bob topic:a *"})

    def test_hidden_settings_are_not_taken_for_their_defaults(self):
        hidden = "ottla.sensitive.settings=super.users,allow.everyone.if.no.acl.found"
        self.start(OPEN, hidden, acls=["allow bob read topic:t"])
        said = self.do("acl check ANONYMOUS read topic:t", 1)
        self.assertEqual(("cannot read super.users" in said, "denied" in said), (True, False))
        self.assertIn("allowed by the rule", self.do("acl check bob read topic:t"))
        self.assertIn("cannot read allow.everyone", self.do("acl check bob read topic:other", 1))
        self.assertIn("assumed to be true", self.do("acl remove --user bob", 1))


if __name__ == "__main__":
    unittest.main()
