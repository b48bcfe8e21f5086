# SPDX-License-Identifier: Apache-2.0
"""The metrics of transactions and groups, held against what clients did.

It covers features/observability/coordinator_metrics.
"""
import time
import unittest

from tests.integration.metrics_test import Observed
from tests.support.harness import cli, wait_until

ONE_PARTITION = ["transaction.state.log.num.partitions=1", "offsets.topic.num.partitions=1"]


def begin_transaction(client, name, timeout_ms=600_000):
    """On partition 0 of the topic t."""
    client.succeed("FindCoordinator", 3, {"key": name, "key_type": 1})
    given = client.succeed("InitProducerId", 1, {"transactional_id": name, "transaction_timeout_ms": timeout_ms})
    producer = {"transactional_id": name, **{key: given[key] for key in ("producer_id", "producer_epoch")}}
    client.succeed("AddPartitionsToTxn", 3, {f"v3_and_below_{key}": value for key, value in producer.items()}
                   | {"v3_and_below_topics": [{"name": "t", "partitions": [0]}]})
    return producer


def end_transaction(client, producer, commit):
    client.succeed("EndTxn", 3, producer | {"committed": commit})


def transactions(broker):
    found = broker.metrics()
    return [found[f"ottla_{name}"] for name in (
        "transactional_ids", "open_transactions", "transaction_commits_total", "transaction_aborts_total",
        "transaction_timeouts_total")]


def groups(broker):
    return {name.removeprefix("ottla_groups"): count for name, count in broker.metrics().items()
            if name.startswith("ottla_groups{") and count}


class CoordinatorMetrics(unittest.TestCase):
    def test_transactions_are_counted_and_an_open_one_keeps_its_age_in_a_restart(self):
        with Observed("transaction.state.log.num.partitions=6") as broker:
            with broker.connect() as client:
                client.create_topic("t", 1)
                self.assertEqual(transactions(broker), [0] * 5)
                before = time.time()
                oldest = begin_transaction(client, "oldest")
                after = time.time()
                begin_transaction(client, "younger")
                for name, commit in (("a", True), ("a", True), ("b", False)):
                    end_transaction(client, begin_transaction(client, name), commit)
                begin_transaction(client, "late", timeout_ms=500)
                wait_until(lambda: transactions(broker) == [5, 2, 2, 2, 1])
            broker.stop()
            broker.start()
            wait_until(lambda: transactions(broker)[:2] == [5, 2])
            least = time.time() - after
            age = broker.metrics()["ottla_oldest_transaction_age_seconds"]
            self.assertTrue(least - 0.01 <= age <= time.time() - before + 0.01, (least, age))
            with broker.connect() as client:
                end_transaction(client, oldest, commit=True)
                end_transaction(client, begin_transaction(client, "younger"), commit=False)
            wait_until(lambda: transactions(broker)[1] == 0)
            self.assertEqual(broker.metrics()["ottla_oldest_transaction_age_seconds"], 0)

    def test_groups_are_counted_by_type_and_state(self):
        with Observed("group.initial.rebalance.delay.ms=0") as broker, broker.connect() as client:
            cli(broker, "produce", "t", stdin=b"x\n")
            self.assertEqual(broker.metrics()['ottla_groups{type="classic",state="Stable"}'], 0)
            client.succeed("FindCoordinator", 3, {"key": "g"})
            for group in ("idle", "unused"):
                client.succeed("OffsetCommit", 8, {"group_id": group, "generation_id_or_member_epoch": -1, "topics": [
                    {"name": "t", "partitions": [{"partition_index": 0, "committed_offset": 0}]}]})
            joined = client.succeed("JoinGroup", 3, {
                "group_id": "g", "session_timeout_ms": 300_000, "rebalance_timeout_ms": 300_000,
                "protocol_type": "other", "protocols": [{"name": "any", "metadata": b""}]})
            empty = {'{type="classic",state="Empty"}': 2}
            self.assertEqual(groups(broker), empty | {'{type="classic",state="CompletingRebalance"}': 1})
            client.succeed("SyncGroup", 3, {"group_id": "g", "generation_id": joined["generation_id"],
                                            "member_id": joined["member_id"]})
            client.succeed("ShareGroupHeartbeat", 1, {"group_id": "shared", "member_id": "m",
                                                      "subscribed_topic_names": ["t"]})
            self.assertEqual(groups(broker), empty | {'{type="classic",state="Stable"}': 1,
                                                      '{type="share",state="Stable"}': 1})


if __name__ == "__main__":
    unittest.main()
