# SPDX-License-Identifier: Apache-2.0
"""A rolling upgrade from 0.3.0 or later, and the way back, with tiering, the backup, schemas and queues in use.

A producer and two share consumers work throughout on a tiered topic, with back-off and dead letters. After each restart
every node registers a schema and validates a record, all records are read from the remote store, a queue still holds
back its waiting records, and a restore is rehearsed. In the end all disks are lost, and the running version restores.
"""

import os
import tempfile
import unittest

from backup_test import OLD, use
from tests.integration import mirrors
from tests.integration.mirrors import do
from tests.integration.registry_client import avro, with_listeners
from tests.integration.tiered import (
    FAST, LOCAL_START, TIERED, consume, create, lose_disks, offset, produce, restore, three_nodes, wait_for_backup,
    wait_until_remote,
)
from tests.suites.cluster.share_workload import ShareWorkload
from tests.suites.upgrade import old_release
from tests.support.harness import OTTLA, Broker, LocalCluster, ask, cli, run, states, wait_until

PARTITIONS = 3
SUBJECT = "orders-value"
BACKOFF = "ottla.share.retry.backoff"
HOUR_MS = 3_600_000


class Cluster(LocalCluster):
    """With the members that ShareWorkload and chaos.under_workload use."""

    topic_settings = TIERED

    @property
    def bootstrap(self):
        return self.address

    def create_topic(self, topic, partitions, configs=(), replicas=None):
        settings = [*self.topic_settings, "segment.ms=2000", *map("=".join, dict(configs).items())]
        create(self, topic, settings, partitions)

    def wait_in_sync(self, topic):
        wait_until(lambda: all(len(one["isr_ids"]) == len(self.nodes) for one in ask(self, "topic", "describe", topic)))

    def restore_leaders(self):
        def preferred_replicas_lead():
            cli(self, "topic", "elect-leaders", check=False)
            return all(one["leader"] == one["replica_ids"][0] for one in ask(self, "topic", "describe"))

        wait_until(preferred_replicas_lead)


@unittest.skipUnless(old_release.is_at_least("0.3.0"), "older releases lack these features")
class FeaturesInUse(unittest.TestCase):
    def setUp(self):
        self.store = f"ottla.remote.storage={self.enterContext(tempfile.TemporaryDirectory())}"
        self.cluster = three_nodes(self.store, "auto.create.topics.enable=false", kind=Cluster)
        for node in self.cluster.nodes:
            use(with_listeners(node), OLD)
        # The id and text of each version of SUBJECT, and the amounts in each partition of `orders`.
        self.schemas, self.amounts = [], [[] for _ in range(PARTITIONS)]

    def take_jobs(self, count, option=""):
        return do(self.cluster, f"consume jobs --share --group jobs --max-messages {count} {option}").split()

    def fill_queue(self):
        """One record waits for its back-off, one for its key, and one for its delivery time."""
        create(self.cluster, "jobs", [*TIERED, "ottla.delivery.headers.enable=true"])
        settings = ["share.auto.offset.reset=earliest", "ottla.share.ordering=key"]
        settings += [f"{BACKOFF}.ms={HOUR_MS}", f"{BACKOFF}.max.ms={HOUR_MS}"]
        cli(self.cluster, "config", "alter", "group", "jobs", *(f"--set={one}" for one in settings))
        produce(self.cluster, "jobs", ["delayed"], "--deliver-at", "2h")
        produce(self.cluster, "jobs", ["released", "same-key"], "--key", "k")
        self.assertEqual(self.take_jobs(1, "--release"), ["released"])

    def assert_only_a_new_job_is_delivered(self):
        job = f"job-{os.urandom(4).hex()}"
        produce(self.cluster, "jobs", [job])
        self.assertEqual(self.take_jobs(1), [job])

    def write_orders(self):
        for partition, node in enumerate(self.cluster.nodes):
            amount = len(self.schemas)
            schema = avro(f"field_{amount}", amount="int")
            schema_id = node.registry.register(SUBJECT, schema)
            self.assertEqual(node.registry.status, 200, node.registry.text)
            self.schemas.append((schema_id, schema))
            record = {"value": {"amount": amount, f"field_{amount}": 0}, "partition": partition}
            result = node.rest.produce("orders", "avro", record, value_schema_id=schema_id)
            self.assertEqual(result["offsets"][0]["offset"], len(self.amounts[partition]), result)
            self.amounts[partition].append(amount)

            node.registry.register(SUBJECT, avro(amount="string"))
            self.assertEqual(node.registry.status, 409, node.registry.text)
            self.assertIn("schema", mirrors.failure(node, f"produce orders --partition {partition}", "plain text\n"))

    def assert_has_orders(self, node):
        def registered():
            found = node.registry("GET /schemas")
            return node.registry.status == 200 and [(one["id"], one["schema"]) for one in found]

        wait_until(lambda: registered() == self.schemas)
        for partition, expected in enumerate(self.amounts):
            amounts = []
            while records := node.rest.read("orders", "avro", len(amounts), partition):
                amounts += [record["amount"] for record in records]
            self.assertEqual(amounts, expected)

    def use_each_feature(self, workload):
        self.write_orders()
        self.assert_only_a_new_job_is_delivered()
        workload.make_progress()
        wait_until_remote(self.cluster, "orders", PARTITIONS)
        for node in self.cluster.nodes:
            self.assert_has_orders(node)
        wait_for_backup(self.cluster, "orders", "_schemas")
        with self.subTest("rehearsal", programs=[node.command()[0] for node in self.cluster.nodes]):
            drill = with_listeners(Broker(*FAST, self.store))
            restore(drill, "--rehearse")
            with drill:
                self.assert_has_orders(drill)

    def roll(self, program, workload):
        for node in self.cluster.nodes:
            print(f"node {node.number} becomes {program}", flush=True)
            use(node, program).restart("stop")
            self.assertTrue(os.path.samefile(f"/proc/{node.process.pid}/exe", program))
            wait_until(lambda: set(states(self.cluster).values()) == {"good"})
            self.cluster.restore_leaders()
            self.use_each_feature(workload)

    def use_and_undo_new_features(self):
        """The trash, deletion protection and a mirror are left as docs/UPGRADING.md requires for going back."""
        do(self.cluster, f"config alter brokers --set ottla.trash.retention.ms={HOUR_MS}")
        do(self.cluster, "topic delete orders --yes")
        do(self.cluster, "topic undelete orders")
        do(self.cluster, "topic alter orders --config ottla.deletion.protection=true")
        do(self.cluster, "topic alter orders --delete-config ottla.deletion.protection")
        with Broker() as source:
            produce(source, "mirrored", ["copied"])
            mirrors.create(self.cluster, source)
            mirrors.wait_for(self.cluster, "mirrored", lag=0)
            do(self.cluster, "mirror promote m --all-topics --execute")
            do(self.cluster, "mirror delete m")

    def lose_disks_and_restore(self, program, numbers):
        wait_for_backup(self.cluster, "numbers", "jobs", "__share_group_state")
        lose_disks(*self.cluster.nodes)
        for node in self.cluster.nodes:
            run(program, "restore", *node.command()[2:])
        self.cluster.__enter__()
        wait_until(lambda: set(states(self.cluster).values()) == {"good"})
        self.assert_has_orders(self.cluster.nodes[0])
        self.assertEqual(sorted(map(int, consume(self.cluster, "numbers"))), sorted(numbers))

    def upgrade_and_then(self, *programs):
        with self.cluster as cluster:
            create(cluster, "orders", [*TIERED, "confluent.value.schema.validation=true"], PARTITIONS)
            self.fill_queue()
            do(cluster, f"config alter group librdkafka --set {BACKOFF}.ms=500")
            with ShareWorkload(cluster, ["librdkafka"]) as workload:
                self.use_each_feature(workload)
                self.roll(OTTLA, workload)
                self.use_and_undo_new_features()
                for program in programs:
                    self.roll(program, workload)
                self.assertGreater(offset(cluster, "numbers", LOCAL_START), 0)
                workload.finish()
            produce(cluster, "mirrored", ["own"])
            self.assertEqual(consume(cluster, "mirrored"), ["copied", "own"])

            self.lose_disks_and_restore(programs[-1], workload.produced)
            self.assert_only_a_new_job_is_delivered()
            do(cluster, f"config alter group jobs --set {BACKOFF}.ms=1")
            self.assertEqual(self.take_jobs(2), ["released", "same-key"])

    def test_going_back(self):
        self.upgrade_and_then(OLD)

    def test_going_back_and_upgrading_again(self):
        self.upgrade_and_then(OLD, OTTLA)
