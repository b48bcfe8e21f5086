# SPDX-License-Identifier: Apache-2.0
"""A restore of an earlier point keeps the newest rights, and names each exception."""

import itertools
import json
import pathlib
import re
import unittest

from tests.integration.mirrors import do
from tests.integration.restore_case import RestoreCase
from tests.integration.tiered import create, lose_disks, produce, restore, three_nodes, wait_for_backup
from tests.support.harness import OTTLA, Broker, ask, cli, free_port, run, wait_until

AUTHORIZER = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"


def acls(target):
    return sorted(f"{row['principal']} {row['resource'].removeprefix('topic:')}" for row in ask(target, "acl", "list"))


def users(target):
    return {row["user"]: row["iterations"] for row in ask(target, "user", "list")}


class RightsCase(RestoreCase):
    def setUp(self):
        super().setUp()
        self.settings += ["ottla.backup.key=key", AUTHORIZER, "super.users=User:ANONYMOUS"]
        self.markers = itertools.count()

    def saved_point(self, node):
        """One that has all earlier changes of the metadata."""
        topic = f"marker-{next(self.markers)}"
        create(node, topic, [])
        wait_for_backup(node, topic)
        return self.newest_point(node)


class Rights(RightsCase):
    def started(self):
        node = self.broker()
        for topic in ("orders", "gone"):
            create(node, topic, [])
        for user in ("alice", "bob"):
            do(node, f"user set {user}", "old\n")
            do(node, f"acl allow {user} read topic:orders topic:gone")
        return node, self.saved_point(node)

    def revoke(self, node):
        do(node, "user remove alice")
        do(node, "user set bob --iterations 5000", "new\n")
        do(node, "acl remove --user alice")
        do(node, "acl allow carol read topic:orders")

    def test_without_the_key_the_first_users_come_back_with_a_warning(self):
        self.settings.remove("ottla.backup.key=key")
        node = self.broker("ottla.first.users=admin:secret;former:leaked")
        do(node, "user remove former")
        self.saved_point(node)
        warning = r"warning: .* creates former from ottla.first.users.* removed or its password replaced"
        self.assertRegex(self.come_back(node), warning)
        self.assertEqual(sorted(users(node)), ["admin", "former"])

    def test_an_earlier_point_gets_the_newest_rights_unless_the_option_says_otherwise(self):
        node, point = self.started()
        before = (users(node), acls(node))
        self.revoke(node)
        do(node, "topic delete gone")
        self.saved_point(node)
        self.assertIn("no authorizer.class.name", self.dry_run(node, "--override", "authorizer.class.name="))
        errors = self.come_back(node, "--at", point)
        for text in ("user alice was removed", "user bob has another password", "removed: allow User:alice", "carol"):
            self.assertIn(text, errors)
        self.assertNotIn("authorizer", errors)
        self.assertEqual(users(node), {"bob": 5000})
        self.assertEqual(acls(node), ["User:alice gone", "User:bob gone", "User:bob orders", "User:carol orders"])
        self.saved_point(node)
        self.assertIn(
            "ignores that later user alice was removed", self.come_back(node, "--at", point, "--point-rights")
        )
        self.assertEqual((users(node), acls(node)), before)

    def test_the_later_acl_changes_of_a_deleted_topic_are_named_and_a_deny_stays(self):
        node = self.broker()
        create(node, "sec", [])
        do(node, "acl allow eve read topic:sec")
        point = self.saved_point(node)
        for command in ("remove --user eve", "deny mallory read topic:sec", "allow carol read topic:sec"):
            do(node, f"acl {command}")
        do(node, "topic delete sec")
        self.saved_point(node)
        self.assertRegex(
            self.dry_run(node, "--at", point, "--point-rights"), "ignores that later an ACL was added: allow User:carol"
        )
        errors = self.come_back(node, "--at", point, "--reattach")
        for text in ("removed: allow User:eve", "added: allow User:carol"):
            self.assertIn(f"keeps the point's ACLs, so the restore ignores that later an ACL was {text}", errors)
        self.assertIn("after the point, an ACL was added: deny User:mallory", errors)
        self.assertEqual(acls(node), ["User:eve sec", "User:mallory sec"])

    def test_a_topic_that_was_undeleted_under_another_name_does_not_get_the_acls_of_its_successor(self):
        node = self.broker()
        create(node, "pay", [])
        do(node, "acl allow alice read topic:pay")
        point = self.saved_point(node)
        do(node, "topic delete pay")
        create(node, "pay", [])
        do(node, "acl allow bob read topic:pay")
        do(node, "topic undelete pay --as pay-old")
        self.saved_point(node)
        self.come_back(node, "--at", point, "--accept-loss")
        self.assertEqual(acls(node), ["User:alice pay"])

    def test_a_later_topic_stays_protected_under_another_name_and_after_its_deletion(self):
        node = self.broker("allow.everyone.if.no.acl.found=true")
        for topic in ("pay", "wide"):
            create(node, topic, [])
        for rule in ("allow alice read topic:pay", "allow eve read topic:pay*", "allow * read topic:wi*"):
            do(node, f"acl {rule}")
        at = ("--at", self.saved_point(node), "--reattach")
        do(node, "topic delete pay wide")
        do(node, "acl remove --user eve topic:pay* --widen-access")
        for rule in (
            "allow bob read topic:pay topic:brief",
            "deny mallory read topic:wide",
            "allow dan read topic:wide-*",
        ):
            do(node, f"acl {rule}")
        for topic in ("pay", "wide", "brief"):
            create(node, topic, [])
            produce(node, topic, ["second"])
        wait_for_backup(node, "pay", "wide", "brief")
        do(node, "topic delete brief")
        do(node, "acl remove --user bob topic:brief --widen-access")
        self.saved_point(node)
        errors = self.come_back(node, *at)
        topics = [row["topic"] for row in ask(node, "topic", "list")]
        pay, wide = (next(one for one in topics if one.startswith(stem)) for stem in ("pay-", "wide-"))
        self.assertIn(f"warning: the later topic pay comes back as {pay},", errors)
        self.assertIn(f"an ACL covers {wide}, but did not cover wide: allow User:dan", errors)

        def readers(topic):
            names = ("alice", "bob", "eve", "mallory")
            words = ("read", f"topic:{topic}", "--exit-code")
            checks = {name: cli(node, "acl", "check", name, *words, check=False) for name in names}
            return [name for name, done in checks.items() if done.returncode == 0]

        self.assertEqual(
            [readers(topic) for topic in ("pay", pay, wide, "brief")],
            [["alice"], ["alice", "bob"], ["alice", "bob", "eve"], ["bob"]],
        )

    def test_no_topic_that_had_an_acl_comes_back_open_without_a_warning(self):
        node = self.broker("allow.everyone.if.no.acl.found=true")
        for topic in ("pay-old", "pay-live", "tidy", "public"):
            create(node, topic, [])
        do(node, "acl allow alice read topic:pay-* topic:tidy topic:brief-*")
        self.saved_point(node)
        do(node, "acl remove --user alice topic:tidy --widen-access")
        at = ("--at", self.saved_point(node), "--reattach")
        for topic in ("brief-one", "brief-two"):
            create(node, topic, [])
            produce(node, topic, ["secret"])
        wait_for_backup(node, "brief-one", "brief-two")
        do(node, "topic delete pay-old tidy brief-one")
        self.saved_point(node)
        do(node, "acl remove --user alice --widen-access")
        do(node, "acl allow bob read topic:late")
        create(node, "late", [])
        produce(node, "late", ["secret"])
        wait_for_backup(node, "late")

        def opened(errors):
            return re.findall(r"warning: topic (\S+) once had an ACL", errors)

        self.assertEqual(opened(self.dry_run(node, *at, "--point-rights")), ["late", "tidy"])
        errors = self.come_back(node, *at)
        self.assertEqual(opened(errors), ["brief-two", "pay-live", "tidy"])
        self.assertEqual(errors.count("so it keeps one that was removed later: allow User:alice"), 2)
        self.assertEqual(acls(node), ["User:alice brief-one", "User:alice pay-old", "User:bob late"])

    def test_a_held_point_keeps_its_rights_against_stale_metadata(self):
        node, point = self.started()
        self.copy_disk(node)
        self.revoke(node)
        produce(node, "orders", ["lost"])
        wait_for_backup(node, "orders")
        self.saved_point(node)
        expected = (users(node), acls(node))
        held = self.start_from_old_disk(node)
        self.saved_point(node)
        for time in (point, held):
            drill = Broker(*self.settings)
            restore(drill, "--rehearse", "--at", time)
            with drill:
                self.assertEqual((users(drill), acls(drill)), expected)

    def test_lost_metadata_warns_of_users_whose_names_stay_encrypted(self):
        node, _ = self.started()
        earlier = set(self.store.glob(".ottla/packs/*.metadata"))
        do(node, "user remove alice")
        self.saved_point(node)
        lose_disks(node)
        for path in set(self.store.glob(".ottla/packs/*.metadata")) - earlier:
            path.unlink()
        self.assertFalse([path for path in self.store.glob(".ottla/points/*") if b"user alice" in path.read_bytes()])
        errors = self.dry_run(node)
        self.assertIn("the newer metadata is lost, so users", errors)
        self.assertIn("users, passwords or delegation tokens: user alice: deleted", errors)

    def test_the_nodes_of_a_rehearsal_agree_although_the_rights_change_meanwhile(self):
        live, point = self.started()
        self.revoke(live)
        drill = three_nodes(base=self.settings)
        for number, node in enumerate(drill.nodes):
            do(live, f"acl allow user-{number} read topic:orders")
            self.saved_point(live)
            restore(node, "--rehearse", "--brokers", "1,2,3", "--at", point)
        # The node with the newest rights comes when the others have committed theirs.
        first, second, late = drill.nodes
        for node in drill.nodes:
            self.addCleanup(node.__exit__, None)
        ready, _ = first.spawn()
        second.start()
        self.assertTrue(ready.wait(60))
        late.start()
        expected = [acl for acl in acls(live) if "user-2" not in acl]
        wait_until(lambda: [(users(node), acls(node)) for node in drill.nodes] == [({"bob": 5000}, expected)] * 3)


class Tokens(RightsCase):
    def setUp(self):
        super().setUp()
        self.node = Broker(*self.settings)
        self.address = f"127.0.0.1:{free_port()}"
        self.node.overrides += [
            f"listeners=PLAINTEXT://{self.node.address},SASL_PLAINTEXT://{self.address}",
            "sasl.enabled.mechanisms=SCRAM-SHA-256",
            "delegation.token.secret.key=master",
        ]
        self.enterContext(self.node)
        do(self.node, "user set alice", "password\n")
        self.tokens = {}

    def run_as(self, name, password, option, *words):
        file = pathlib.Path(self.node.directory, "client.properties")
        module = "org.apache.kafka.common.security.scram.ScramLoginModule"
        file.write_text(
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n"
            f'sasl.jaas.config={module} required username="{name}" password="{password}"{option};\n'
        )
        options = ("--bootstrap-server", self.address, "--command-config", str(file), "--output", "json")
        return run(OTTLA, *words, *options, check=False)

    def token(self, *words):
        done = self.run_as("alice", "password", "", "token", *words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)

    def create_tokens(self, *names):
        for name in names:
            [self.tokens[name]] = self.token("create")

    def accepted(self):
        def logs_in(token):
            return self.run_as(token["id"], token["hmac"], " tokenauth=true", "topic", "list").returncode == 0

        return [name for name, token in self.tokens.items() if logs_in(token)]

    def change_tokens(self):
        self.token("expire", self.tokens["revoked"]["id"])
        self.create_tokens("new")
        self.token("expire", self.tokens["expired"]["id"], "--period-ms", "1")
        wait_until(lambda: self.accepted() == ["kept", "new"])

    def assert_names(self, errors, start, changes):
        found = re.findall(rf"warning: {start} delegation token (\S+) of User:alice (.*)", errors)
        self.assertEqual(dict(found), {self.tokens[name]["id"]: change for name, change in changes.items()})

    def test_an_earlier_point_gets_the_newest_tokens_unless_the_option_says_otherwise(self):
        self.create_tokens("kept", "revoked", "expired")
        at = ("--at", self.saved_point(self.node))
        self.change_tokens()
        self.saved_point(self.node)
        changes = {"revoked": "was removed", "expired": "has another expiry", "new": "was added"}
        self.assert_names(self.come_back(self.node, *at), "after the point,", changes)
        self.assertEqual(self.accepted(), ["kept", "new"])
        errors = self.come_back(self.node, *at, "--point-rights")
        self.assert_names(errors, "--point-rights was given, so the restore ignores that later", changes)
        self.assertEqual(self.accepted(), ["kept", "revoked", "expired"])

    def test_a_held_point_keeps_its_tokens_against_stale_metadata(self):
        create(self.node, "orders", [])
        self.create_tokens("kept", "revoked", "expired")
        self.copy_disk(self.node)
        self.change_tokens()
        produce(self.node, "orders", ["lost"])
        wait_for_backup(self.node, "orders")
        self.saved_point(self.node)
        held = self.start_from_old_disk(self.node)
        self.assertEqual(self.accepted(), ["kept", "revoked", "expired"])
        self.saved_point(self.node)
        errors = self.come_back(self.node, "--at", held, "--accept-loss")
        changes = {"revoked": "was added", "expired": "has another expiry", "new": "was removed"}
        self.assert_names(errors, "the metadata after a held point may be stale, .* later", changes)
        self.assertEqual(self.accepted(), ["kept", "new"])


if __name__ == "__main__":
    unittest.main()
