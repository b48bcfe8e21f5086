# SPDX-License-Identifier: Apache-2.0
"""What changes when clients switch to a mirror: its findings, and what the commands refuse or cure."""

import contextlib
import re
import time
import unittest

from tests.integration import wire
from tests.integration.console_client import AUTHORIZER, Console, Node
from tests.integration.messages import Connection
from tests.integration.mirror_test import setting, trim
from tests.integration.mirrors import (
    Procedure, create, do, failure, findings, group_states, notes, partition, records, rows, wait_for,
)
from tests.support.harness import LocalCluster, cli, wait_until

FAST_RETENTION = "log.retention.check.interval.ms=200", "log.initial.task.delay.ms=0"
QUICKLY = "--timeout-ms 1500"


def said(target, line):
    return cli(target, *line.split()).stderr.decode()


def call(node, api, version, fields):
    with contextlib.closing(Connection(node.port)) as connection:
        return connection.succeed(api, version, fields, retried={3, 6, 14, 15, 16, 51})


def commit(node, group, topic, offset):
    call(node, "FindCoordinator", 3, {"key": group})
    topics = [{"name": topic, "partitions": [{"partition_index": 0, "committed_offset": offset}]}]
    call(node, "OffsetCommit", 8, {"group_id": group, "topics": topics})


def committed(node, group):
    call(node, "FindCoordinator", 3, {"key": group})
    topics = call(node, "OffsetFetch", 7, {"group_id": group, "topics": None})["topics"]
    return {topic["name"]: topic["partitions"][0]["committed_offset"] for topic in topics}


def open_transaction(node, topic):
    call(node, "FindCoordinator", 3, {"key": "open", "key_type": 1})
    own = call(node, "InitProducerId", 1, {"transactional_id": "open", "transaction_timeout_ms": 600_000})
    producer = own["producer_id"], own["producer_epoch"]
    added = {"transactional_id": "open", "producer_id": producer[0], "producer_epoch": producer[1]}
    added = {f"v3_and_below_{name}": value for name, value in added.items()}
    call(node, "AddPartitionsToTxn", 1, added | {"v3_and_below_topics": [{"name": topic, "partitions": [0]}]})
    batch = wire.seal(1, wire.record(0, b"x"), int(time.time() * 1000), (*producer, 0), codec=0x10)
    data = [{"name": topic, "partition_data": [{"index": 0, "records": batch}]}]
    call(node, "Produce", 7, {"transactional_id": "open", "acks": -1, "timeout_ms": 9000, "topic_data": data})


def backfill(node, topic):
    with contextlib.closing(Connection(node.port)) as connection:
        wait_until(lambda: connection.produce(topic, wire.batch([b"old"] * 5, timestamp=1000))[0] == 0)


class TwoSites(unittest.TestCase):
    east_settings = west_settings = ()

    def setUp(self):
        self.east = self.enterContext(Node(*self.east_settings))
        self.west = self.enterContext(Node(*self.west_settings))
        do(self.east, "topic create t")
        do(self.east, "produce t", "a\nb\nc\n")

    def mirror(self, options=""):
        create(self.west, self.east, options)
        wait_for(self.west, "t", log_end=3)

    def fail_over(self):
        do(self.west, "mirror failover m --all-topics --execute")
        do(self.west, "mirror delete m")

    def way_back(self, options=""):
        return f"mirror create m --source {self.west.address} --adopt --set sync.interval.ms=200 {options}"


class Records(TwoSites):
    def test_a_site_that_keeps_more_is_not_cut_down_by_the_way_back(self):
        do(self.east, "config alter topic t --set retention.ms=-1")
        self.mirror("--set topic.properties.exclude=retention.ms")
        wait_until(lambda: findings(self.west).get("shorter_retention") == ["t"])
        do(self.west, "mirror failover m --all-topics --execute")
        self.assertIn("topic.properties.exclude=retention.ms", said(self.west, "mirror delete m"))
        trim(self.west, "t", 2)
        self.assertIn("keeps more records here", said(self.east, self.way_back("--dry-run")))
        for options in ("", "--set follow.log.start=false", "--set topic.properties.exclude=retention.ms"):
            self.assertIn("nothing was changed", failure(self.east, self.way_back(options)))
        self.assertEqual(rows(self.east, "mirror list"), [])
        do(self.east, self.way_back("--set follow.log.start=false --set topic.properties.exclude=retention.ms"))
        do(self.west, "produce t", "d\n")
        wait_for(self.east, "t", log_end=4)
        self.assertEqual(records(self.east, "t", "%v"), list("abcd"))

    def test_a_shorter_retention_can_be_accepted(self):
        self.mirror()
        self.fail_over()
        do(self.west, "config alter topic t --set retention.bytes=1000000")
        self.assertIn("retention.bytes", failure(self.east, self.way_back()))
        do(self.east, self.way_back("--accept-loss"))
        wait_until(lambda: setting(self.east, "t", "retention.bytes") == "1000000")

    def test_earlier_compaction_is_a_shorter_retention(self):
        do(self.east, "config alter topic t --set cleanup.policy=compact --set min.compaction.lag.ms=9000000")
        self.mirror()
        self.fail_over()
        do(self.west, "config alter topic t --set min.compaction.lag.ms=0")
        self.assertIn("exclude=min.compaction.lag.ms", failure(self.east, self.way_back()))

    def test_an_exclusion_that_keeps_records_is_not_dropped_by_mistake(self):
        self.mirror("--set topic.properties.exclude=retention.ms")
        do(self.west, "config alter topic t --set retention.ms=-1")
        line = "mirror alter m --set topic.properties.exclude=max.message.bytes"
        self.assertIn("topic.properties.exclude=max.message.bytes,retention.ms", failure(self.west, line))
        self.assertEqual(setting(self.west, "t", "retention.ms"), "-1")
        do(self.west, f"{line} --accept-loss")
        wait_until(lambda: setting(self.west, "t", "retention.ms") == "604800000")

    def test_an_adopted_topic_follows_only_later_deletions(self):
        self.mirror()
        self.fail_over()
        trim(self.west, "t", 1)
        self.assertIn("keeps its records below offset 1", said(self.east, self.way_back()))
        self.east.restart("kill")
        for end in (4, 5, 6):
            do(self.west, "produce t", "x\n")
            wait_for(self.east, "t", log_end=end)
        self.assertEqual(records(self.east, "t", "%v"), list("abcxxx"))
        trim(self.west, "t", 2)
        wait_until(lambda: records(self.east, "t", "%v") == list("cxxx"))

    def test_deleted_purged_and_vendor_topics_do_not_block_a_promotion(self):
        purged, busy = "app-counts-repartition", "_confluent-metrics"
        for topic in ("gone", purged, busy):
            do(self.east, f"topic create {topic}")
            do(self.east, f"produce {topic}", "x\n")
        self.mirror()
        wait_for(self.west, purged, log_end=1)
        do(self.east, "topic delete gone")
        do(self.west, f"mirror pause m {purged}")
        do(self.east, f"produce {purged}", "y\nz\n")
        trim(self.east, purged, 3)
        do(self.west, f"mirror resume m {purged}")
        open_transaction(self.east, busy)
        self.assertIn("gone was deleted at the source", said(self.west, "mirror promote m --all-topics --execute"))
        do(self.east, f"produce {busy}", "late\n")
        do(self.west, "mirror promote m --all-topics --execute")

    def test_a_copy_has_the_replicas_of_its_source_unless_there_is_a_default(self):
        def without_default():
            cluster = LocalCluster()
            for node in cluster.nodes:
                node.overrides = [one for one in node.overrides if not one.startswith("default.replication.")]
            return cluster

        def wait_for_topic(cluster):
            wait_until(lambda: all(rows(node, "topic list") for node in cluster.nodes))

        source, copy = self.enterContext(LocalCluster()), self.enterContext(without_default())
        wait_until(lambda: len(rows(source, "broker list")) == len(rows(copy, "broker list")) == 3)
        do(source, "topic create two --replication-factor 2")
        wait_for_topic(source)
        preview = said(self.west, f"mirror create m --source {source.address} --dry-run")
        self.assertIn("1 replica(s) here, and 2", preview)
        create(copy, source)
        wait_for_topic(copy)
        self.assertEqual(len(rows(copy, "topic describe two")[0]["replica_ids"]), 2)


class Retention(TwoSites):
    """The source does not get round to its retention, like one that counts it from the arrival."""

    east_settings = ("log.retention.check.interval.ms=86400000", "log.initial.task.delay.ms=86400000")

    def setUp(self):
        super().setUp()
        do(self.east, "topic create old")
        backfill(self.east, "old")

    def test_a_copy_that_starts_later_is_promoted_only_on_request(self):
        self.west.overrides += FAST_RETENTION
        self.west.restart("stop")
        self.mirror()
        wait_for(self.west, "old", log_end=5)
        wait_until(lambda: findings(self.west).get("starts_later") == ["old"])
        wait_until(lambda: "would lose records" in said(self.west, "cluster health"))
        self.assertRegex(said(self.west, "cluster health"), "mirror m: old-0 starts 5 offset.*delete the local topic")
        console = Console(self.west.admin)
        self.assertIn("starts_later", [one["kind"] for one in console.call("Mirrors", {"name": "m"})["findings"]])
        self.assertIn("old-0 starts 5 offset(s) later", str(console.call("Health", {})["conditions"]))
        for line in ("promote m old", "failover m old"):
            self.assertIn("starts 5 offset(s) later", said(self.west, f"mirror {line}"))
        self.assertNotIn("later", said(self.west, "mirror promote m t"))
        self.assertIn("--accept-loss", failure(self.west, "mirror promote m --all-topics --execute --timeout-ms 8000"))
        self.assertIn("later", said(self.west, "mirror promote m --all-topics --execute --accept-loss"))

    def test_records_that_are_about_to_expire_are_a_loss(self):
        self.west.overrides += self.east_settings
        self.west.restart("stop")
        self.mirror()
        wait_for(self.west, "old", log_end=5)
        self.assertIn("older than retention.ms", failure(self.west, f"mirror promote m old --execute {QUICKLY}"))
        do(self.east, "config alter topic old --set retention.ms=-1")
        do(self.west, "mirror promote m old --execute")


class Offsets(TwoSites):
    def setUp(self):
        super().setUp()
        for topic in ("output", "unrelated"):
            do(self.east, f"topic create {topic}")
        commit(self.east, "app", "t", 1)
        self.mirror()
        wait_until(lambda: group_states(self.west) == {"app": "mirrored"})

    def test_an_application_whose_output_is_promoted_gets_the_offsets_of_its_input(self):
        open_transaction(self.east, "unrelated")
        wait_for(self.west, "unrelated", reason="transaction is open")
        commit(self.east, "app", "t", 3)
        do(self.west, "mirror promote m output --execute")
        self.assertEqual(committed(self.west, "app"), {"t": 3})

    def test_an_input_that_has_not_arrived_holds_up_the_promotion_of_the_output(self):
        do(self.west, "mirror pause m t")
        do(self.east, "produce t", "d\n")
        commit(self.east, "app", "t", 4)
        refusal = failure(self.west, "mirror promote m output --execute --timeout-ms 9000")
        self.assertRegex(refusal, "group .app. is at offset 4 of t-0")
        do(self.west, "mirror resume m t")
        do(self.west, "mirror promote m output --execute")
        self.assertEqual(committed(self.west, "app"), {"t": 4})

    def test_alter_names_a_group_that_is_ahead_once(self):
        do(self.west, "mirror pause m output")
        do(self.east, "produce output", "x\n")
        commit(self.east, "app", "t", 2)
        wait_until(lambda: group_states(self.west) == {"app": "ahead"})
        self.assertEqual(said(self.west, "mirror alter m --set sync.interval.ms=200").count("is ahead"), 1)

    def test_a_failover_names_the_groups_and_what_it_does_not_know(self):
        commit(self.west, "tested", "t", 1)
        commit(self.east, "tested", "t", 3)
        do(self.west, "mirror pause m output")
        do(self.east, "produce output", "x\n")
        commit(self.east, "app", "t", 2)
        wait_until(lambda: group_states(self.west) == {"app": "ahead", "tested": "moved"})
        wait_until(lambda: "2 mirrored group(s)" in said(self.west, "cluster health"))
        self.assertRegex(said(self.west, "cluster health"), "(?s)app. is ahead.*tested. has members")
        self.east.kill()
        preview = said(self.west, "mirror failover m --all-topics")
        for finding in ("app. is ahead", "tested. has members or commits here", "output-0: the source ends at 1"):
            self.assertRegex(preview, finding)
        self.assertRegex(preview, r"offsets are unknown since \d{4}-")
        self.west.restart("kill")
        self.assertEqual(group_states(self.west), {"app": "ahead", "tested": "moved"})
        done = said(self.west, "mirror failover m --all-topics --execute")
        self.assertRegex(done, "(?s)app. is ahead.*tested. has members.*offsets are unknown since before")

    def test_a_group_whose_input_is_promoted_is_ahead_until_its_output_has_arrived(self):
        commit(self.east, "idle", "unrelated", 0)
        wait_until(lambda: group_states(self.west).get("idle") == "mirrored")
        do(self.west, "mirror pause m output")
        do(self.east, "produce output", "x\n")
        commit(self.east, "app", "t", 3)
        self.assertRegex(said(self.west, "mirror promote m t --execute"), "app. is ahead")
        self.assertEqual(findings(self.west)["group_ahead"], ["app"])
        self.west.restart("kill")
        self.assertRegex(said(self.west, "mirror failover m --all-topics"), "app. is ahead")
        do(self.west, "mirror resume m output")
        wait_until(lambda: "group_ahead" not in findings(self.west))

    def test_every_broker_has_the_findings_of_a_failover(self):
        cluster = self.enterContext(LocalCluster())
        commit(self.east, "tested", "t", 3)
        create(cluster, self.east)
        wait_for(cluster, "t", log_end=3)
        do(cluster, "consume t --group reader --from-beginning --max-messages 1")
        commit(self.east, "reader", "t", 3)
        wait_until(lambda: group_states(cluster).get("reader") == "moved")
        for node in cluster.nodes:
            self.assertRegex(said(node, "mirror failover m t"), "reader. has members or commits here")
        wait_until(lambda: said(cluster.nodes[2], "cluster health").count("has members or commits here") == 1)


class LivingWithIt(TwoSites):
    east_settings = west_settings = AUTHORIZER, "super.users=User:ANONYMOUS"

    def revoke_after_a_failover(self, grants, *users):
        for grant in grants:
            do(self.east, f"acl {grant}")
        self.mirror("--set acls.enable=true")
        wait_until(lambda: len(rows(self.west, "acl list")) == sum("cluster" not in one for one in grants))
        self.fail_over()
        for user in users:
            do(self.west, f"acl remove --user {user} --widen-access")

    def test_revoked_acls_stay_revoked_after_the_way_back(self):
        do(self.east, "topic create diverged")
        commit(self.east, "g", "t", 1)
        resources = "topic:t", "topic:*", "topic:diverged", "topic:not-yet", "group:g", "group:*"
        grants = [f"allow {user} read {resource}" for user in ("early", "late") for resource in resources]
        self.revoke_after_a_failover(grants, "early")
        do(self.east, "topic delete diverged")
        self.assertIn("even if the source has revoked them", said(self.east, self.way_back("--dry-run")))
        self.assertEqual(said(self.east, self.way_back("--set acls.enable=true")).count("--adopt removes"), 6)
        self.assertNotIn("User:early", do(self.east, "acl list"))
        self.assertEqual(len(rows(self.east, "acl list")), 6)
        do(self.west, "acl remove --user late")
        wait_until(lambda: rows(self.east, "acl list") == [])

    def test_acls_that_local_applications_may_need_stay_and_are_named(self):
        do(self.east, "topic create __local")
        grants = ["allow own read topic:*", "allow own read group:mine", "deny kept-out write topic:t"]
        grants += ["allow admin alter cluster", "allow admin delete topic:t", "allow gone read group:g"]
        self.revoke_after_a_failover(grants, "own", "kept-out", "admin", "gone")
        self.assertEqual(said(self.east, self.way_back("--set acls.enable=true")).count("stays in force"), 4)
        self.assertEqual(len(rows(self.east, "acl list")), 5)
        self.assertNotIn("User:gone", do(self.east, "acl list"))
        wait_until(lambda: len(findings(self.east).get("acl_only_here", [])) == 4)

    def test_a_drill_keeps_the_acls_of_the_standby(self):
        do(self.west, "acl allow reports read topic:t")
        self.mirror("--set acls.enable=true")
        do(self.west, "mirror failover m --all-topics --execute")
        self.assertIn("stays in force", said(self.west, "mirror alter m --adopt --set acls.enable=true"))
        self.assertIn("User:reports", do(self.west, "acl list"))

    def test_the_state_of_a_mirror_is_no_setting_of_the_user(self):
        self.mirror()
        do(self.west, "mirror failover m t --execute")
        resources = [{"resource_type": 2, "resource_name": "t", "configuration_keys": None}]
        configs = call(self.west, "DescribeConfigs", 4, {"resources": resources})["results"][0]["configs"]
        state = next(one for one in configs if one["name"] == "ottla.mirror.state")
        self.assertEqual((state["value"], state["config_source"], state["read_only"]), ("promoted", 5, True))
        do(self.west, "topic delete t")
        written = [{"name": one["name"], "value": one["value"]} for one in configs if "mirror" in one["name"]]
        topic = {"name": "t", "num_partitions": 1, "replication_factor": 1, "configs": written}
        call(self.west, "CreateTopics", 5, {"topics": [topic], "timeout_ms": 9000})
        self.assertEqual(setting(self.west, "t", "ottla.mirror.state"), "")
        do(self.west, "produce t", "x\n")

    def test_a_topic_that_a_waiting_consumer_has_created_is_copied(self):
        self.mirror()
        topics = [{"name": name} for name in ("awaited", "used")]
        call(self.west, "Metadata", 9, {"topics": topics, "allow_auto_topic_creation": True})
        do(self.west, "produce used", "own\n")
        for topic in ("awaited", "used"):
            do(self.east, f"topic create {topic} --partitions 2 --config segment.ms=99999")
            do(self.east, f"produce {topic} --partition 1", "x\n")
        wait_until(lambda: partition(self.west, "awaited") and records(self.west, "awaited", "%v") == ["x"])
        wait_until(lambda: setting(self.west, "awaited", "segment.ms") == "99999")
        wait_until(lambda: re.search("used.: a local topic has this name", notes(self.west)))

    def test_a_created_topic_with_too_many_partitions_is_replaced(self):
        self.west.overrides.append("num.partitions=3")
        self.west.restart("stop")
        self.mirror()
        call(self.west, "Metadata", 9, {"topics": [{"name": "awaited"}], "allow_auto_topic_creation": True})
        self.assertEqual(len(rows(self.west, "topic describe awaited")), 3)
        do(self.east, "topic create awaited --config segment.ms=99999")
        do(self.east, "produce awaited", "x\n")
        wait_for(self.west, "awaited", state="mirroring", log_end=1)
        self.assertEqual(len(rows(self.west, "topic describe awaited")), 1)
        self.assertEqual(setting(self.west, "awaited", "segment.ms"), "99999")
        do(self.west, "mirror promote m --all-topics --execute")

    def test_the_drill_of_the_manual(self):
        for topic in ("orders", "unread"):
            do(self.east, f"topic create {topic}")
            do(self.east, f"produce {topic}", "1\n")
        commit(self.east, "g", "t", 1)
        do(self.west, f"mirror create east --source {self.east.address} --set sync.interval.ms=200")
        wait_until(lambda: group_states(self.west, "east") == {"g": "mirrored"})
        steps = Procedure("Rehearse a failover", WEST=self.west.address)
        steps.run(1)
        do(self.west, "produce orders", "test\n")
        commit(self.west, "g", "t", 3)
        commit(self.west, "g", "unread", 1)
        do(self.east, "produce t", "d\n")
        self.assertIn("--adopt", failure(self.west, "mirror resume east --all-topics"))
        for _ in range(2):
            self.assertIn("source lacks: orders", failure(self.west, "mirror alter east --adopt"))
        steps.run(2)
        steps.run(3)
        wait_for(self.west, "t", "east", state="mirroring", log_end=4)
        wait_for(self.west, "orders", "east", state="mirroring", log_end=1)
        wait_until(lambda: committed(self.west, "g") == {"t": 1})

    def test_a_repeated_adoption_fails_for_a_paused_topic(self):
        self.mirror()
        do(self.west, "mirror failover m --all-topics --execute")
        do(self.west, "produce t", "test\n")
        do(self.east, "produce t", "d\n")
        self.assertIn("source lacks: t", failure(self.west, "mirror alter m --adopt"))
        do(self.west, "mirror pause m t")
        self.assertIn("source lacks: t", failure(self.west, "mirror alter m --adopt"))
        # Without its source, the resumed partition is neither stopped nor compared.
        self.east.stop()
        cli(self.west, "mirror", "resume", "m", "t", "--timeout-ms=2000", check=False)
        do(self.west, "mirror pause m t")
        self.east.start()
        self.assertIn("not been compared: t. Resume them, and repeat", failure(self.west, "mirror alter m --adopt"))
        self.assertNotIn("resume it", said(self.west, "mirror failover m --all-topics"))
        cli(self.west, "mirror", "resume", "m", "t", check=False)
        self.assertIn("source lacks: t", failure(self.west, "mirror alter m --adopt"))

    def test_a_queue_keeps_its_settings_and_dead_letters(self):
        do(self.east, "topic create dlq.t --config errors.deadletterqueue.group.enable=true")
        own = {"share.auto.offset.reset": "earliest", "ottla.share.ordering": "key"}
        own["errors.deadletterqueue.topic.name"] = "dlq.t"
        do(self.east, "config alter group q " + " ".join(f"--set {name}={value}" for name, value in own.items()))
        do(self.east, "consume t --group q --share --max-messages 1 --reject")
        do(self.east, "consume dlq.t --from-beginning --max-messages 1")
        self.mirror()
        do(self.west, "mirror promote m --all-topics --execute")
        do(self.west, "mirror delete m")
        self.assertEqual(do(self.west, "config describe group q"), do(self.east, "config describe group q"))
        do(self.west, "group redrive q --execute")
        self.assertEqual(records(self.west, "t", "%o%v"), ["0a", "1b", "2c", "3a"])
        do(self.west, "config alter topic t --unset ottla.mirror.source.topic.id")


if __name__ == "__main__":
    unittest.main()
