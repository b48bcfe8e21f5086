# SPDX-License-Identifier: Apache-2.0
"""A broker returns after the others have purged a tombstone and an abort marker, and becomes the leader."""
import contextlib
import time
import unittest

from tests.integration.messages import Connection
from tests.integration.wire import record, seal
from tests.support.harness import LocalCluster, cli, run, wait_until

TRANSACTIONAL = 0x10
SETTINGS = ["log.cleaner.backoff.ms=100", "log.cleaner.delete.retention.ms=100", "log.cleaner.min.cleanable.ratio=0",
            "log.cleanup.policy=compact", "log.roll.ms=100", "producer.id.expiration.ms=1000",
            "log.retention.check.interval.ms=200", "transaction.partition.verification.enable=false"]


def call(node, api, version, fields):
    with contextlib.closing(Connection(node.port)) as connection:
        return connection.succeed(api, version, fields, retried={3, 6})


def put(node, key, value, producer=(-1, -1, -1)):
    records = seal(1, record(0, value, key), int(time.time() * 1000), producer,
                   TRANSACTIONAL if producer[0] >= 0 else 0)
    call(node, "Produce", 9, {"transactional_id": "id", "acks": -1, "timeout_ms": 30000, "topic_data": [
        {"name": "t", "partition_data": [{"index": 0, "records": records}]}]})


def state(node):
    return call(node, "Metadata", 9, {"topics": [{"name": "t"}]})["topics"][0]["partitions"][0]


class LongAbsence(unittest.TestCase):
    def test_no_deleted_key_or_aborted_record_comes_back(self):
        cluster = LocalCluster()
        for node in cluster.nodes:
            node.overrides += SETTINGS
        away, other, _ = self.enterContext(cluster).nodes
        call(other, "CreateTopics", 7, {"topics": [{
            "name": "t", "num_partitions": -1, "replication_factor": -1,
            "assignments": [{"partition_index": 0, "broker_ids": [1, 2, 3]}]}]})
        put(away, b"deleted", b"x")
        put(away, b"aborted", b"x", (7, 0, 0))
        away.stop()
        put(other, b"deleted", None)
        call(other, "WriteTxnMarkers", 1, {"markers": [{
            "producer_id": 7, "transaction_result": False, "topics": [{"name": "t", "partition_indexes": [0]}]}]})

        def is_marker_purged():
            put(other, b"kept", b"x")
            with contextlib.closing(Connection(other.port)) as connection:
                return int.from_bytes(connection.fetch("t", 0, 3)[2][:8], "big") > 3

        wait_until(is_marker_purged, 120)
        away.start()
        wait_until(lambda: len(state(away)["isr_nodes"]) == 3)
        cli(cluster, "topic", "elect-leaders", "t")
        put(away, b"last", b"x")
        keys = run("kcat", "-C", "-e", "-b", away.address, "-t", "t", "-f", "%k ", timeout=30).stdout.split()
        self.assertEqual(set(keys), {b"kept", b"last"})


if __name__ == "__main__":
    unittest.main(verbosity=2)
