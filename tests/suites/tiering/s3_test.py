# SPDX-License-Identifier: Apache-2.0
"""Real nodes and librdkafka on SeaweedFS, through a proxy that injects faults."""

import contextlib
import os
import pathlib
import ssl
import tempfile
import unittest
import unittest.mock

from faulty_proxy import PASSING_FAULTS, FaultyProxy
from ledger import Ledger, read_committed
from tests.integration.metrics_test import Observed
from tests.integration.tiered import (
    FAST, FIRST_NOT_UPLOADED, LOCAL_START, LOG_END, LOG_START, consume, create, doctor, lose_disks, offset, orphans,
    produce, report_of, restore, three_nodes, wait_for_backup, wait_until_remote,
)
from tests.integration.wire import Wire
from tests.suites.tiering import seaweed
from tests.support.harness import Broker, ask, cli, run, wait_until

S3 = seaweed.Seaweed()
LINES = [f"{number:01000}" for number in range(5000)]
KAFKA_STORAGE_ERROR = 56


def setUpModule():
    unittest.enterModuleContext(S3)


class OnS3(unittest.TestCase):
    def setUp(self):
        self.proxy = self.enterContext(FaultyProxy(S3.port))
        self.prefix = self.id().rpartition(".")[2]
        self.settings = seaweed.settings(self.proxy.url, self.prefix)

    def broker(self, *settings):
        return self.enterContext(Observed(*FAST, *self.settings, *settings))

    def filled_broker(self, *settings):
        node = self.broker(*settings)
        create(node, "t", ["remote.storage.enable=true", "local.retention.ms=500", "segment.bytes=3000000"])
        produce(node, "t", LINES)
        wait_until_remote(node, "t")
        return node

    def assert_has(self, target, expected):
        self.assertTrue(read_committed(target, expected) == expected)


class Faults(OnS3):
    def test_kills_a_replaced_disk_a_new_broker_and_the_loss_of_all_disks(self):
        cluster = self.enterContext(three_nodes(*self.settings, "ottla.rebuild.lost.directories=true"))
        self.proxy.fault_rate = 0.1
        create(cluster, "t", partitions=3)
        create(cluster, "table", ["cleanup.policy=compact"])
        ledger = Ledger(cluster)

        def work():
            for commits in (True, False, True):
                ledger.send("t", 3, 1500)
                ledger.send("table", 1, 100)
                ledger.end(commits)

        def wait_until_in_sync():
            wait_until(
                lambda: all(len(row["isr_ids"]) == len(row["replica_ids"]) for row in ask(cluster, "topic", "describe"))
            )

        for node in cluster.nodes:
            work()
            node.kill()
            work()
            node.start()
            wait_until_in_sync()
        wait_until_remote(cluster, "t", 3)
        lose_disks(cluster.nodes[1])
        work()
        cluster.nodes[1].start()
        wait_until_in_sync()
        self.assert_has(cluster, ledger.committed)

        added = cluster.join(*FAST, *self.settings)
        cli(cluster, "topic", "reassign", "t", "--brokers", "2,4", "--replication-factor", "2", "--execute")
        work()
        self.assert_has(cluster, ledger.committed)
        self.assertFalse(list(pathlib.Path(added.data).glob(f"t-*/{0:020}.log")))
        wait_for_backup(cluster, "t", "table")

        lose_disks(*cluster.nodes)
        cluster = three_nodes(*self.settings)
        self.assertEqual(len({restore(node, "--brokers", "1,2,3").stdout for node in cluster.nodes}), 1)
        self.enterContext(cluster)
        wait_until_in_sync()
        before, ledger = ledger.committed, Ledger(cluster)
        ledger.committed = before
        work()
        create(cluster, "later")
        wait_for_backup(cluster, "t", "table", "later")
        orphans(cluster.nodes[0], "--older-than", "now")
        self.assert_has(cluster, ledger.committed)
        cli(cluster, "topic", "delete", "t")
        cli(cluster, "topic", "purge", "t")
        wait_until(lambda: not S3.keys(f"{self.prefix}/t-"))
        self.assertTrue(all(self.proxy.counts[fault] for fault in PASSING_FAULTS))

    def test_transactions_that_cross_the_restored_end_keep_their_outcome(self):
        node = self.broker()
        create(node, "t", ["remote.storage.enable=true", "segment.bytes=1048576"])
        kept, aborted = Ledger(node, "kept"), Ledger(node, "aborted")
        for ledger in (kept, aborted, kept, aborted):
            ledger.send("t", 1, 300)
        kept.end(commits=True)
        aborted.end(commits=False)
        wait_until(lambda: report_of(restore(node, "--dry-run", check=False)).get(("t", 0), {}).get("end_offset"))
        lose_disks(node)
        end = report_of(restore(node))["t", 0]["end_offset"]
        node.start()
        self.assertEqual(offset(node, "t", LOG_END), end + 2)
        self.assert_has(node, kept.committed)
        cli(node, "config", "alter", "topic", "t", "--set", "local.retention.ms=1")
        wait_until_remote(node, "t")
        self.assert_has(node, kept.committed)

    def test_a_store_that_hangs_stops_nothing_else_and_loses_nothing(self):
        node = self.filled_broker()
        self.proxy.is_up.clear()
        for how in ("stop", "kill", "stop"):
            produce(node, "t", LINES)
            node.restart(how)
        wire = self.enterContext(contextlib.closing(Wire(node.port)))
        wait_until(lambda: wire.fetch("t", 0, 0, wait=200)[0] == KAFKA_STORAGE_ERROR)
        self.assertEqual(
            [offset(node, "t", which) for which in (LOG_START, LOCAL_START, FIRST_NOT_UPLOADED)], [0, 5000, 5000]
        )
        self.assertTrue(wire.fetch("t", 0, 5000)[2])
        self.proxy.is_up.set()
        wait_until_remote(node, "t")
        self.assertTrue(consume(node, "t") == LINES * 4)

    def test_a_corrupt_object_is_not_served_and_can_be_put_back(self):
        node = self.filled_broker()
        key = next(key for key in S3.keys(f"{self.prefix}/t-") if key.endswith(".log"))
        intact = S3.get(key)
        S3.put(key, intact[:100] + b"x" + intact[101:])
        wire = self.enterContext(contextlib.closing(Wire(node.port)))

        def fails():
            error, _, records = wire.fetch("t", 0, 0, wait=200)
            self.assertEqual(records, b"")
            return error

        wait_until(fails)
        wait_until(lambda: key.rpartition("/")[2] in doctor(node))
        S3.put(key, intact)
        wait_until(lambda: wire.fetch("t", 0, 0, wait=200)[2])
        self.assertTrue(consume(node, "t") == LINES)


class Access(OnS3):
    def test_the_doctor_names_each_mistake_and_nothing_shows_the_secret(self):
        for setting, fault, named in (
            ("ottla.remote.storage=s3://missing", None, "the bucket does not exist"),
            ("rsm.config.storage.aws.access.key.id=other", None, "the access key is unknown"),
            (f"rsm.config.storage.aws.secret.access.key={seaweed.SECRET_KEY}2", None, "the secret key is wrong"),
            ("rsm.config.storage.s3.region=us-west-2", "other_region", "is in region eu-north-1, not in us-west-2"),
            ("rsm.config.storage.s3.region=us-west-2", "old_date", "clock differs"),
        ):
            self.proxy.faults, self.proxy.fault_rate = [fault], 1
            with self.subTest(named), Broker(*FAST, *self.settings, setting) as node:
                wait_until(lambda named=named, node=node: named in doctor(node), 20)
                described = {
                    row["setting"]: row["value"] for row in ask(node, "config", "describe", "broker", "1", "--all")
                }
                self.assertEqual(described["remote.log.storage.system.enable"], "true")
                self.assertNotIn(seaweed.SECRET_KEY, str([described, doctor(node), node.lines]))

    def test_aivens_settings_with_tls_and_an_unusual_prefix_on_few_connections(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        words = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=s3 -addext subjectAltName=IP:127.0.0.1".split()
        run(*words, "-keyout", f"{folder}/key", "-out", f"{folder}/certificate")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(f"{folder}/certificate", f"{folder}/key")
        proxy = self.enterContext(FaultyProxy(S3.port, tls=tls))
        self.settings = [
            "remote.log.storage.system.enable=true",
            "remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager",
            "remote.log.storage.manager.impl.prefix=tier.",
            "tier.storage.backend.class=io.aiven.kafka.tieredstorage.storage.s3.S3Storage",
            f"tier.storage.s3.bucket.name={seaweed.BUCKET}",
            "tier.key.prefix=a b&ü+/c-",
        ]
        variables = {
            "AWS_ENDPOINT_URL": proxy.url,
            "AWS_ACCESS_KEY_ID": seaweed.ACCESS_KEY,
            "AWS_SECRET_ACCESS_KEY": seaweed.SECRET_KEY,
        }
        self.enterContext(unittest.mock.patch.dict(os.environ, variables))
        with Broker(*FAST, *self.settings) as node:
            wait_until(lambda: "certificate" in doctor(node))
        os.link(f"{folder}/certificate", f"{folder}/certificate.pem")
        run("openssl", "rehash", folder)
        with unittest.mock.patch.dict(os.environ, SSL_CERT_DIR=folder):
            self.assertIn(b"it has no backup", restore(node, "--list", check=False).stderr)
        os.environ["AWS_CA_BUNDLE"] = f"{folder}/certificate"
        proxy.counts.clear()
        node = self.filled_broker()
        self.assertTrue(consume(node, "t") == LINES)
        self.assertTrue(S3.keys("a b&ü+/c-t-"))
        cli(node, "topic", "delete", "t")
        cli(node, "topic", "purge", "t")
        wait_until(lambda: not S3.keys("a b&ü+/c-t-"))
        self.assertLess(proxy.counts["connections"], proxy.counts["requests"] / 2)

    def test_listing_and_deleting_go_beyond_one_page(self):
        node = self.filled_broker()
        wait_for_backup(node, "t")
        folder = S3.keys(f"{self.prefix}/t-")[0].rpartition("/")[0]
        seaweed.curl("-X", "PUT", f"{S3.url}/{seaweed.BUCKET}/{folder}/{0:016}[1000-2199]-{'A' * 22}.log")
        self.assertEqual(list(orphans(node, "--older-than", "now").values()), ["deleted"] * 1200)
        self.assertEqual(orphans(node), {})
        self.assertTrue(consume(node, "t") == LINES)
