# SPDX-License-Identifier: Apache-2.0
"""Apache Kafka and Ottla take turns on one log directory. Each serves what the other has uploaded."""

import contextlib
import tempfile
import time
import unittest

from ledger import Ledger, read_committed
from tests.integration.messages import Connection
from tests.integration.tiered import (
    FAST, FIRST_NOT_UPLOADED, LAST_UPLOADED, LOCAL_START, LOG_END, consume, create, list_offset, lose_disks, offset,
    produce, restore, wait_for_backup, wait_until_remote,
)
from tests.suites.tiering import kafka_store
from tests.support.harness import Broker, wait_until
from tests.support.kafka.suite import ApacheKafka

PARTITIONS = 4
ON = {"remote.storage.enable": "true"}
TOPIC_SETTINGS = [
    ON,
    ON | {"cleanup.policy": "compact"},
    ON | {"cleanup.policy": "compact,delete"},
    ON | {"cleanup.policy": ""},
    ON | {"retention.ms": "1000", "local.retention.ms": "2000"},
    ON | {"retention.ms": "1000", "local.retention.ms": "-1"},
    ON | {"retention.bytes": "1000", "local.retention.bytes": "2000"},
    ON | {"retention.bytes": "1000", "local.retention.bytes": "-1"},
    ON | {"local.retention.ms": "-3"},
    ON | {"remote.log.copy.disable": "true", "local.retention.ms": "5"},
    ON | {"remote.log.copy.disable": "true", "local.retention.ms": "-2"},
    ON | {"remote.copy.lag.ms": "2000", "local.retention.ms": "1000"},
    ON | {"remote.copy.lag.bytes": "2000", "local.retention.bytes": "1000"},
    {"retention.ms": "1000", "local.retention.ms": "2000"},
    {"remote.storage.enable": "false"},
    {"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"},
]


def wait_for_remote_metadata(node):
    """Kafka fails remote reads with UNKNOWN_SERVER_ERROR until it has loaded that."""
    partitions = [("mixed", 0), *(("t", index) for index in range(PARTITIONS))]
    wait_until(lambda: all(offset(node, topic, LAST_UPLOADED, index) > 0 for topic, index in partitions))


def responses(node, times):
    found = {}
    for topic in ("t", "mixed", "empty", "plain"):
        for timestamp in (*range(-6, 1), *times):
            found[topic, timestamp] = list_offset(node, topic, timestamp)
            # Each start raises the leader epoch, which is that of the log end.
            if found[topic, timestamp]["offset"] == offset(node, topic, LOG_END):
                del found[topic, timestamp]["leader_epoch"]
    with contextlib.closing(Connection(node.port)) as connection:
        for given in TOPIC_SETTINGS:
            configs = [{"name": name, "value": value} for name, value in given.items()]
            topic = {"name": "new", "num_partitions": 1, "replication_factor": 1, "configs": configs}
            created = connection.call(
                "CreateTopics", 7, {"topics": [topic], "timeout_ms": 30_000, "validate_only": True}
            )
            resource = {"resource_type": 2, "resource_name": "t", "configs": configs}
            altered = connection.call("IncrementalAlterConfigs", 1, {"resources": [resource], "validate_only": True})
            found[str(given)] = created["topics"][0]["error_code"], altered["responses"][0]["error_code"]
        for start in (0, 450, 800, 10**9):
            *found["fetch", start], records = connection.fetch_all("t", 0, start, wait=10_000, limit=1)
            found["fetch", start].append(records[:61])
    return found


class WithKafka(unittest.TestCase):
    maxDiff = None

    def write(self, node):
        ledger = Ledger(node)
        for commits in (True, False, True):
            self.times.append(int(time.time() * 1000))
            ledger.send("t", PARTITIONS, 2400)
            ledger.end(commits)
        for partition, records in ledger.committed.items():
            self.committed.setdefault(partition, []).extend(records)
        wait_until_remote(node, "t", PARTITIONS)
        return responses(node, self.times)

    def assert_serves(self, node, expected, what):
        wait_for_remote_metadata(node)
        self.assertTrue(read_committed(node, self.committed) == self.committed, what)
        actual = responses(node, self.times)
        with self.subTest(what):
            self.assertEqual(
                {key: (expected[key], actual[key]) for key in expected if expected[key] != actual[key]}, {}
            )

    def test_each_serves_what_the_other_wrote_also_after_a_restore(self):
        directory, theirs, ours = (self.enterContext(tempfile.TemporaryDirectory()) for _ in range(3))
        self.committed, self.times = {}, []
        kafka = ApacheKafka(*FAST, *kafka_store.settings(theirs), directory=directory)
        ottla = Broker(*FAST, f"ottla.remote.storage={ours}", directory=directory)
        with kafka:
            create(kafka, "t", partitions=PARTITIONS)
            create(kafka, "empty")
            create(
                kafka, "mixed", ["remote.storage.enable=true", "segment.bytes=1048576", "local.retention.bytes=1500000"]
            )
            create(kafka, "plain", ["cleanup.policy=compact"])
            produce(kafka, "plain", ["value"], "--key", "key")
            produce(kafka, "mixed", ["x" * 600_000] * 6)
            wait_until(lambda: [offset(kafka, "mixed", which) for which in (LOCAL_START, FIRST_NOT_UPLOADED)] == [3, 5])
            expected = self.write(kafka)
            kafka.stop()
        kafka_store.to_aiven(theirs, ours)
        with ottla:
            self.assert_serves(ottla, expected, "Ottla after Kafka")
            expected = self.write(ottla)
            wait_for_backup(ottla, "t", "plain")
            ottla.stop()
        kafka_store.from_aiven(ours, theirs)
        with kafka:
            self.assert_serves(kafka, expected, "Kafka after Ottla")
            lose_disks(kafka)
        restore(ottla)
        with ottla:
            ottla.stop()
        with kafka:
            wait_for_remote_metadata(kafka)
            self.assertTrue(read_committed(kafka, self.committed) == self.committed)
            self.assertEqual(consume(kafka, "plain"), ["value"])
