# SPDX-License-Identifier: Apache-2.0
"""Requests that would discard the records of a protected topic, or the brokers' own state, are refused."""

import contextlib
import tempfile
import unittest

from tests.integration.messages import Connection, error_codes
from tests.support.harness import Broker, LocalCluster, cli, wait_until

TOPIC, BROKER, GROUP = 2, 4, 32
POLICY_VIOLATION = 44
PROTECTED = {"ottla.deletion.protection": "true"}
DAY = 86_400_000


class Guards(unittest.TestCase):
    def connect(self, broker):
        self.broker, self.wire = broker, self.enterContext(contextlib.closing(Connection(broker.port)))

    def alter(self, *changes, api="IncrementalAlterConfigs"):
        """Whether each (type, name, values) is accepted. The value None removes a setting."""
        def row(name, value):
            operation = {} if api == "AlterConfigs" else {"config_operation": int(value is None)}
            return {"name": name, "value": None if value is None else str(value)} | operation

        resources = [{"resource_type": kind, "resource_name": name, "configs": [row(*one) for one in values.items()]}
                     for kind, name, values in changes]
        responses = self.wire.call(api, 1, {"resources": resources})["responses"]
        self.assertLessEqual({one["error_code"] for one in responses}, {0, POLICY_VIOLATION}, responses)
        return [one["error_code"] == 0 for one in responses]

    def refused(self, words, why):
        done = cli(self.broker, *words.split(), check=False)
        self.assertEqual(done.returncode, 1, words)
        self.assertIn(why, (done.stdout + done.stderr).decode())

    def test_a_protected_topic_keeps_its_records(self):
        self.connect(self.enterContext(Broker()))
        self.wire.create_topic("t", 1, PROTECTED)
        cli(self.broker, "produce", "t", stdin=b"kept\n")
        self.refused("topic delete t", "ottla.deletion.protection")
        self.assertEqual(self.wire.delete_records("t", 0, 1)[0], POLICY_VIOLATION)
        for name, value in (("retention.ms", DAY), ("retention.bytes", 10**12), ("cleanup.policy", "compact")):
            for change in ((TOPIC, "t", {name: value}), *((BROKER, of, {f"log.{name}": value}) for of in ("", "1"))):
                self.assertEqual(self.alter(change), [False], change)
        self.assertEqual(self.alter((BROKER, "", {"unclean.leader.election.enable": "true"})), [False])
        self.assertEqual(self.alter((TOPIC, "t", {"retention.ms": 30 * DAY, "segment.ms": 1000})), [True])
        self.assertEqual(self.alter((TOPIC, "t", {"retention.ms": None})), [False])
        self.assertEqual(self.alter((TOPIC, "t", {}), api="AlterConfigs"), [False])
        self.assertEqual(self.alter((BROKER, "", {"log.retention.ms": -1})), [True])
        # Each of these two is harmless alone.
        self.assertEqual(self.alter((TOPIC, "t", {"retention.ms": None}), (BROKER, "", {"log.retention.ms": 1})),
                         [True, False])
        self.assertEqual(self.alter((BROKER, "", {"log.retention.ms": None})), [False])
        self.assertIn(b"kept", self.wire.fetch("t", 0, 0)[2])
        self.assertEqual(self.alter((TOPIC, "t", {"ottla.deletion.protection": "false"})), [True])
        cli(self.broker, "topic", "delete", "t")

    def test_a_tool_that_replaces_all_settings_keeps_those_that_kafka_does_not_have(self):
        self.connect(self.enterContext(Broker()))
        self.wire.create_topic("t", 1)

        def settings(kind, name):
            request = {"resources": [{"resource_type": kind, "resource_name": name, "configuration_keys": None}]}
            configs = self.wire.call("DescribeConfigs", 4, request)["results"][0]["configs"]
            source = {TOPIC: 1, BROKER: 2 if name else 3, GROUP: 8}[kind]
            return {one["name"]: one["value"] for one in configs if one["config_source"] == source}

        def wait_for(kind, name, expected):
            wait_until(lambda: settings(kind, name) == expected, 10)

        for kind, name, ours, dropped, written in (
            (TOPIC, "t", PROTECTED | {"ottla.delivery.headers.enable": "true"}, "segment.ms", "flush.ms"),
            (BROKER, "", {"ottla.remote.retention.paused": "true", "ottla.trash.retention.ms": "9"},
             "log.roll.ms", "log.flush.interval.ms"),
            (BROKER, "1", {"ottla.trash.retention.ms": "9"}, "log.roll.ms", "log.flush.interval.ms"),
            (GROUP, "g", {"ottla.share.ordering": "key"}, "share.session.timeout.ms", "consumer.session.timeout.ms"),
        ):
            with self.subTest(kind=kind, name=name):
                # The cluster's min.insync.replicas cannot be removed.
                kept = settings(kind, name) | {written: "50000"}
                self.assertEqual(self.alter((kind, name, ours | {dropped: 50000})), [True])
                self.assertEqual(self.alter((kind, name, kept), api="AlterConfigs"), [True])
                wait_for(kind, name, ours | kept)
        self.refused("topic delete t", "ottla.deletion.protection")
        cli(self.broker, "apply", "-", "--prune", stdin=b"topics: {t: {configs: {segment.ms: 1000}}}")
        wait_for(TOPIC, "t", PROTECTED | {"segment.ms": "1000"})
        self.assertEqual(self.alter((TOPIC, "t", {"ottla.deletion.protection": "false"}), api="AlterConfigs"), [True])
        cli(self.broker, "topic", "delete", "t")
        self.wire.create_topic("unset", 1, PROTECTED)
        cli(self.broker, "config", "alter", "topic", "unset", "--unset", "ottla.deletion.protection")
        wait_until(lambda: not settings(TOPIC, "unset"), 10)
        cli(self.broker, "topic", "delete", "unset")

    def test_a_protected_topic_gets_no_unclean_leader(self):
        cluster = self.enterContext(LocalCluster(1))
        self.broker, complete, stale = cluster, cluster.join(), cluster.join()
        wire = self.enterContext(contextlib.closing(Connection(cluster.nodes[0].port)))
        configs = [{"name": name, "value": value} for name, value in (PROTECTED | {"min.insync.replicas": "1"}).items()]
        wire.succeed("CreateTopics", 7, {"topics": [{"name": "t", "num_partitions": -1, "replication_factor": -1,
                                                     "assignments": [{"broker_ids": [2, 3]}], "configs": configs}]})
        stale.stop()
        cli(cluster, "produce", "t", stdin=b"kept\n")
        complete.stop()
        stale.start()
        self.refused("topic elect-leaders t --unclean", "ottla.deletion.protection")
        complete.start()
        self.assertEqual(cli(cluster, "consume", "t", "--from-beginning", "--max-messages", "1").stdout, b"kept\n")

    def test_a_dedicated_controller_does_not_take_its_own_file_for_the_brokers(self):
        cluster = LocalCluster(1)
        controller = cluster.nodes[0]
        controller.overrides += ["process.roles=controller", f"listeners=CONTROLLER://127.0.0.1:{controller.port + 1}"]
        self.connect(self.enterContext(cluster).join("log.retention.ms=-1"))
        self.wire.create_topic("inherits", 1, PROTECTED)
        self.wire.create_topic("own", 1, PROTECTED | {"retention.ms": str(DAY)})
        month = {"retention.ms": 30 * DAY}
        self.assertEqual(self.alter((TOPIC, "inherits", month), (TOPIC, "own", month)), [False, True])
        self.assertEqual(self.alter((TOPIC, "inherits", {"retention.ms": -1})), [True])

    def test_internal_topics_keep_their_state(self):
        store = self.enterContext(tempfile.TemporaryDirectory())
        self.connect(self.enterContext(Broker(f"ottla.remote.storage={store}")))
        self.refused("topic create __transaction_state --config cleanup.policy=delete", "cleanup.policy=compact")
        cli(self.broker, "topic", "create", "__transaction_state")
        self.wire.create_topic("tiered", 1, {"remote.storage.enable": "true"})
        for kind in range(3):
            key = {"coordinator_keys": ["g:4L6g3nShT-eMCtK--X86sw:0"], "key_type": kind}
            self.wire.succeed("FindCoordinator", 6, key)
        names = ["__consumer_offsets", "__transaction_state", "__share_group_state", "__remote_log_metadata"]
        request = {"topics": [{"name": name} for name in names], "allow_auto_topic_creation": False}
        wait_until(lambda: not any(error_codes(self.wire.call("Metadata", 9, request))))
        for name in names:
            self.refused(f"topic alter {name} --partitions 99", "cannot get more partitions")
            for values in ({"cleanup.policy": "compact,delete"}, {"cleanup.policy": "delete", "retention.ms": DAY}):
                self.assertEqual(self.alter((TOPIC, name, values)), [False], name)
            self.assertEqual(self.alter((TOPIC, name, {}), api="AlterConfigs"), [False])
            self.assertEqual(self.alter((TOPIC, name, {"segment.ms": DAY, "delete.retention.ms": 1000})), [True])
        for name in names[1:]:
            self.refused(f"topic delete {name} --yes", "cannot be deleted")
        self.assertEqual(self.wire.delete_records(names[3], 0, -1)[0], POLICY_VIOLATION)
        self.assertEqual(self.alter((TOPIC, "tiered", PROTECTED)), [True])
        untiered = {"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"}
        self.assertEqual(self.alter((TOPIC, "tiered", untiered)), [False])


if __name__ == "__main__":
    unittest.main(verbosity=2)
