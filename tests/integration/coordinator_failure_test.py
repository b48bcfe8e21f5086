# SPDX-License-Identifier: Apache-2.0
"""A coordinator that cannot load is reported, and the way out of RECOVERY.md loses only the malformed record."""

import contextlib
import pathlib
import re
import time
import unittest

from tests.integration.console_client import Console, Node
from tests.integration.messages import Connection
from tests.integration.wire import record, seal
from tests.support.harness import cli, wait_until

TRANSACTIONAL = 0x10


def write_malformed(node, topic, partition=0):
    """Appends a record whose key is cut off after its type, and returns its offset."""
    records = seal(1, record(0, b"\0\0", key=b"\0\0"), int(time.time() * 1000))
    with contextlib.closing(Connection(node.port)) as connection:
        connection.client_id = "__admin_client"  # No other client may write to an internal topic.
        wait_until(lambda: connection.produce(topic, records, partition=partition)[0] == 0)
        return connection.end_offset(topic, partition) - 1


class CoordinatorFailure(unittest.TestCase):
    def setUp(self):
        counts = "offsets.topic.num.partitions=2", "transaction.state.log.num.partitions=1"
        self.node = self.enterContext(Node(*counts, "share.coordinator.state.topic.num.partitions=1"))
        self.do("topic create t")
        cli(self.node, "produce", "t", stdin=b"a\nb\nc\n")

    def do(self, line, code=0):
        done = cli(self.node, *line.split(), check=False)
        self.assertEqual(done.returncode, code, (line, done.stdout, done.stderr))
        return done.stdout.decode() + done.stderr.decode()

    def call(self, *request):
        with contextlib.closing(Connection(self.node.port)) as connection:
            return connection.succeed(*request)

    def failed(self, topic):
        page = Console(self.node.admin).request("GET", "/metrics")[-1].decode()
        return int(re.search(f'ottla_failed_coordinators{{state_log="{topic}"}} (.*)', page)[1])

    def expect_failure(self, topic, offset):
        """Returns the entry that health advises."""
        wait_until(lambda: self.failed(topic) == 1)
        health = self.do("cluster health", 1)
        self.assertIn(f"{topic}-0 cannot load at offset {offset}", health)
        return re.search(r"add (\S+) to ottla.coordinator.skip.records", health)[1]

    def skip(self, *entries):
        self.do(f"config alter brokers --set ottla.coordinator.skip.records={','.join(entries)}")

    def test_groups_are_missing_loudly_and_return_with_their_offsets(self):
        # The groups b and d belong to partition 0, and a to partition 1.
        for group in "ab":
            self.do(f"group reset-offsets {group} --topic t --to-offset 1 --execute")
        first = write_malformed(self.node, "__consumer_offsets")
        self.do("group reset-offsets d --topic t --to-offset 2 --execute")
        second = write_malformed(self.node, "__consumer_offsets")
        self.node.restart("stop")
        entry = self.expect_failure("__consumer_offsets", first)
        self.assertRegex(self.do("group list", 1), r"(?s)\na +Empty.*incomplete.*__consumer_offsets-0")
        self.assertEqual(Console(self.node.admin).call("ListGroups", {}, 1)["ottlaFailedPartitions"], [0])
        self.assertEqual([one["group_id"] for one in self.call("ListGroups", 2, {})["groups"]], ["a"])

        self.assertIn("must look like", self.do("config alter brokers --set ottla.coordinator.skip.records=t-0:1", 1))
        self.skip(entry)
        wait_until(lambda: f"at offset {second}" in cli(self.node, "cluster", "health", check=False).stdout.decode())
        valid = [f"__consumer_offsets-0:{offset}" for offset in range(second) if offset != first]
        self.skip(entry, self.expect_failure("__consumer_offsets", second), *valid)
        for _ in range(2):
            wait_until(lambda: cli(self.node, "group", "list", check=False).returncode == 0)
            self.do("cluster health")
            with contextlib.closing(Connection(self.node.port)) as connection:
                offsets = [connection.committed_offsets(group, "t", [0]) for group in "abd"]
            self.assertEqual(offsets, [[1], [1], [2]])
            self.node.restart("kill")

    def test_a_batch_that_is_corrupt_on_the_only_replica_is_given_up_alone(self):
        for group in "bdf":
            self.do(f"group reset-offsets {group} --topic t --to-offset 1 --execute")
        self.node.stop()
        (segment,) = pathlib.Path(self.node.data).glob("__consumer_offsets-0/*.log")
        data = bytearray(segment.read_bytes())
        data[len(data) // 2] ^= 0xFF
        segment.write_bytes(data)
        self.node.start()
        entry = self.expect_failure("__consumer_offsets", 1)
        with contextlib.closing(Connection(self.node.port)) as connection:
            group = connection.call("ConsumerGroupDescribe", 1, {"group_ids": ["b"]})["groups"][0]
        self.assertIn("cannot load", group["error_message"])
        self.skip(entry)
        wait_until(lambda: cli(self.node, "group", "list", check=False).returncode == 0)
        self.assertEqual(re.findall(r"(?m)^(\w) +Empty", self.do("group list")), ["b", "f"])

    def test_an_open_transaction_of_a_failed_coordinator_is_not_taken_for_a_hanging_one(self):
        self.call("FindCoordinator", 1, {"key": "tx", "key_type": 1})
        init = {"transactional_id": "tx", "transaction_timeout_ms": 900_000}
        producer = self.call("InitProducerId", 4, init)["producer_id"]
        records = seal(1, record(0, b"value"), 0, (producer, 0, 0), TRANSACTIONAL)
        data = [{"name": "t", "partition_data": [{"index": 0, "records": records}]}]
        self.call("Produce", 12, {"transactional_id": "tx", "acks": -1, "timeout_ms": 30_000, "topic_data": data})
        self.do("topic create idle")
        offset = write_malformed(self.node, "__transaction_state")
        self.node.restart("stop")
        entry = self.expect_failure("__transaction_state", offset)
        abort = "abort --topic t --partition 0 --start-offset 3 --force"
        for line in ("list", "find-hanging", "find-hanging idle", abort):
            said = self.do(f"txn {line}", 1)
            self.assertIn("incomplete", said)
            self.assertNotRegex(said, r"\nt +0")
        self.skip(entry)
        wait_until(lambda: self.failed("__transaction_state") == 0)
        self.assertRegex(self.do("txn list"), "tx +Ongoing")
        self.do("txn find-hanging")

    def test_a_share_coordinator_is_reported_too(self):
        key = "g:AAAAAAAAAAAAAAAAAAAAAg:0"
        wait_until(lambda: self.call("FindCoordinator", 6, {"coordinator_keys": [key], "key_type": 2}))
        offset = write_malformed(self.node, "__share_group_state")
        self.node.restart("stop")
        self.skip(self.expect_failure("__share_group_state", offset))
        wait_until(lambda: self.failed("__share_group_state") == 0)
        self.do("cluster health")


if __name__ == "__main__":
    unittest.main()
