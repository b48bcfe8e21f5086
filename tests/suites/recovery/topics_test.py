# SPDX-License-Identifier: Apache-2.0
"""Topics that were deleted, or that a recovery has lost in part. integration/trash_test.py has more of the trash."""

import contextlib

import manual
from quorum_test import QuorumCase
from supervised import COMBINED, DEDICATED, Node
from tests.integration.messages import Connection

SET_ASIDE = "Health says that logs were set aside"


def describe(node: Node, topic: str) -> dict:
    with contextlib.closing(Connection(node.port)) as connection:
        request = {"topics": [{"name": topic}], "response_partition_limit": 1}
        return connection.call("DescribeTopicPartitions", 0, request)["topics"][0]["partitions"][0]


class Topics(QuorumCase):
    def test_a_topic_was_deleted_by_mistake(self) -> None:
        self.found(COMBINED)
        self.fill("orders")
        for _ in range(2):
            self.ottla("topic", "delete", "orders")
            for words in manual.commands("A topic was deleted by mistake"):
                self.stop_all()
                self.start_all()
                self.ottla(*words)
            self.expect_records()

    def test_a_leader_from_a_stale_isr_truncates_no_acknowledged_record(self) -> None:
        self.found(DEDICATED)
        survivor, stale = self.nodes[0], self.brokers[0]
        self.create("orders")
        self.write("orders")
        survivor.stop()
        stale.stop()
        self.write("orders")
        self.stop_all()
        self.start_with_overrides(survivor)
        stale.start()
        self.wait(stale.is_ready)
        self.start_all()
        self.ottla(*manual.commands(SET_ASIDE)[1])
        self.records = {"orders": self.records["orders"][:50], "orders-found": self.records["orders"]}
        self.expect_recovered()

    def test_a_replica_is_no_eligible_leader_when_it_sets_its_log_aside(self) -> None:
        self.found(DEDICATED, settings={"replica.fetch.max.bytes": 1})
        survivor, (stale, *others) = self.nodes[0], self.brokers
        self.ottla("config", "alter", "brokers", "--set", "follower.replication.throttled.rate=1")
        self.create("orders", "--config=min.insync.replicas=2", "--config=follower.replication.throttled.replicas=*")
        for _ in range(5):
            self.write("orders")
        survivor.stop()
        stale.stop()
        self.write("orders")
        self.stop_all()
        self.start_with_overrides(survivor)
        stale.start()
        self.wait(lambda: stale.is_ready() and describe(stale, "orders")["eligible_leader_replicas"])
        for node in others:
            node.start()
        self.wait(lambda: all("setting aside" in node.log() for node in others))
        self.wait(lambda: not describe(stale, "orders")["eligible_leader_replicas"])
        self.assertEqual(describe(stale, "orders")["isr_nodes"], [stale.number])

    def test_a_lost_undelete_keeps_the_logs_of_a_directory_that_is_offline_at_first(self) -> None:
        second = self.new_node(0, "broker").home / "second"
        self.found(DEDICATED)
        broker = self.brokers[0]
        broker.stop()
        broker.settings["log.dirs"] = f"{broker.data},{second}"
        self.start_all()
        self.fill("orders")
        self.ottla("topic", "delete", "orders")
        survivor = self.leader()
        survivor.stop()
        self.ottla("topic", "undelete", "orders")
        self.write("orders")
        self.stop_all()
        away = second.rename(second.with_name("away"))
        second.touch()
        for node in self.controllers:
            node.settings["ottla.trash.retention.ms"] = 1
        self.start_with_overrides(survivor)
        broker.start()
        self.wait(lambda: list(broker.data.glob("orders-*-stray")))
        broker.stop()
        second.unlink()
        away.rename(second)
        logs = list(second.glob("orders-?"))
        broker.start()
        self.wait(lambda: not any(log.exists() for log in logs))
        self.assertEqual(len(list(second.glob("orders-*-stray"))), len(logs))
        self.assertTrue(logs)

    def test_a_lost_deletion_is_undone(self) -> None:
        self.found(DEDICATED)
        self.fill("orders")
        survivor = self.leader()
        survivor.stop()
        self.ottla("topic", "delete", "orders")
        self.wait(lambda: not any((node.data / "orders-0").exists() for node in self.brokers))
        self.start_with_overrides(survivor)
        self.wait(lambda: all("restarts to join" in node.log() for node in self.brokers))
        self.expect_recovered()

    def test_a_broker_that_missed_a_deletion_and_a_recovery_cleans_up(self) -> None:
        settings = {"ottla.trash.retention.ms": 0, "metadata.log.max.record.bytes.between.snapshots": 200}
        self.found(DEDICATED, settings=settings)
        self.fill("orders")
        away = self.brokers[0]
        away.stop()
        self.ottla("topic", "delete", "orders")
        self.prepare()
        self.start_all()
        self.wait(lambda: not list(away.data.glob("orders-*")))

    def test_a_tiered_topic_whose_undelete_is_lost_does_not_expire(self) -> None:
        store = self.new_node(0, "broker").home
        self.found(DEDICATED, settings={"ottla.remote.storage": f"file://{store}"})
        tiered = ("remote.storage.enable=true", "segment.ms=1000", "local.retention.ms=1")
        self.create("orders", *(f"--config={setting}" for setting in tiered))
        self.write("orders")
        self.wait(lambda: not any((node.data / f"orders-0/{0:020}.log").exists() for node in self.brokers))
        self.wait(lambda: list(store.rglob("*.log")))
        self.ottla("topic", "delete", "orders")
        survivor = self.leader()
        survivor.stop()
        self.ottla("topic", "undelete", "orders")
        self.write("orders")
        self.stop_all()
        for node in self.controllers:
            node.settings["ottla.trash.retention.ms"] = 1
        self.start_with_overrides(survivor)
        self.start_all()
        self.ottla(*manual.commands(SET_ASIDE)[0], "--accept-loss")
        self.expect_recovered()
