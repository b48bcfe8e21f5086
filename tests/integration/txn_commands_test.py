# SPDX-License-Identifier: Apache-2.0
"""Transactions at the command line. It covers app/txn_command and client/transactions."""
import json
import unittest

from tests.integration.messages import Connection
from tests.integration.wire import record, seal
from tests.support.harness import Broker, cli

TRANSACTIONAL, PRODUCER_FENCED = 0x10, 90


class TxnCommands(unittest.TestCase):
    def setUp(self):
        """Partition 1 of t has a hanging transaction at offset 0 and a live one at offset 1."""
        self.broker = self.enterContext(Broker("transaction.state.log.num.partitions=3",
                                               "transaction.partition.verification.enable=false"))
        self.connection = Connection(self.broker.port)
        self.addCleanup(self.connection.close)
        self.connection.create_topic("t", 2)
        self.hanging = self.write("hangs", 11)  # Before version 12 the client has to tell the coordinator.
        self.live = self.write("lives", 12)

    def write(self, name, version):
        call = self.connection.succeed
        call("FindCoordinator", 1, {"key": name, "key_type": 1})
        producer = call("InitProducerId", 4, {"transactional_id": name, "transaction_timeout_ms": 900_000})["producer_id"]
        records = seal(1, record(0, b"value"), 0, (producer, 0, 0), TRANSACTIONAL)
        call("Produce", version, {"transactional_id": name, "acks": -1, "timeout_ms": 30_000,
                                  "topic_data": [{"name": "t", "partition_data": [{"index": 1, "records": records}]}]})
        return producer

    def rows(self, words, *columns):
        found = json.loads(cli(self.broker, "txn", *words.split(), "--output", "json").stdout)
        return [tuple(row[column] for column in columns) for row in found]

    def refused(self, words, code, text):
        done = cli(self.broker, "txn", *words.split(), check=False)
        self.assertEqual(done.returncode, code, words)
        self.assertIn(text, done.stderr.decode())

    def stable_and_aborted(self):
        _, _, stable, _, aborted, _ = self.connection.fetch_all("t", 1, 0, committed=1)
        return stable, aborted

    def test_transactions_are_listed_and_described(self):
        self.assertEqual(self.rows("list", "transactional_id", "state", "producer_id"),
                         [("hangs", "Empty", self.hanging), ("lives", "Ongoing", self.live)])
        self.assertEqual(self.rows("describe lives hangs", "timeout_ms", "partitions"), [(900_000, ["t-1"]), (900_000, [])])
        self.refused("describe nobody", 1, "TRANSACTIONAL_ID_NOT_FOUND")
        self.refused("find-hanging nothing", 1, "UNKNOWN_TOPIC_OR_PARTITION")
        for words in ("describe", "abort", "abort a b", "abort --topic t"):
            self.refused(words, 2, "usage: ottla txn")

    def test_a_hanging_transaction_is_aborted_in_its_partition_and_a_live_one_only_as_a_whole(self):
        self.assertEqual(self.rows("find-hanging", "topic", "partition", "start_offset"), [("t", 1, 0)])
        self.refused("abort --topic t --partition 1 --start-offset 1", 1, "no hanging transaction")
        self.refused("abort hangs", 1, "its state is Empty")
        self.assertEqual(self.stable_and_aborted(), (0, []))
        self.rows("abort --topic t --partition 1 --start-offset 0")
        self.assertEqual(self.stable_and_aborted(), (1, [(self.hanging, 0)]))
        self.assertEqual(self.rows("find-hanging t"), [])
        self.rows("abort lives")
        self.assertEqual(self.stable_and_aborted(), (4, [(self.hanging, 0), (self.live, 1)]))
        commit = {"transactional_id": "lives", "producer_id": self.live, "committed": True}
        self.assertEqual(self.connection.call("EndTxn", 5, commit)["error_code"], PRODUCER_FENCED)

    def test_a_producer_that_no_coordinator_shows_is_aborted_only_by_force(self):
        records = seal(1, record(0, b"value"), 0, (4711, 0, 0), TRANSACTIONAL)
        data = [{"name": "t", "partition_data": [{"index": 0, "records": records}]}]
        self.connection.succeed("Produce", 11, dict(transactional_id="x", acks=-1, timeout_ms=30_000, topic_data=data))
        abort = "abort --topic t --partition 0 --start-offset 0"
        self.refused(abort, 1, "add --force")
        self.assertEqual(self.rows(abort + " --force", "producer_id"), [(4711,)])


if __name__ == "__main__":
    unittest.main()
