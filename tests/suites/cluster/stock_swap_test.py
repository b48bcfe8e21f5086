# SPDX-License-Identifier: Apache-2.0
"""A Kafka cluster with its default feature levels is replaced node by node and put back, under share groups, a streams
group, a consumer group and transactions. Run it with swap/run, which fetches what it needs."""

import base64
import collections
import contextlib
import json
import os
import subprocess
import tempfile
import unittest

from tests.integration import load
from tests.suites.cluster import chaos
from tests.suites.cluster.leader_changes import LeaderChanges
from tests.suites.cluster.mixed_test import ReplacedNode
from tests.suites.cluster.nodes import COUNT, Cluster
from tests.suites.cluster.share_workload import ShareWorkload, call, dead_letter_reads, read_topic, records_named
from tests.support.harness import wait_until

# The source, the group and sink, and the number of keys of tests/suites/clients/java-apps' Counter.
SOURCE, COUNTS, KEYS = "numbers", "count-streams", 7


@contextlib.contextmanager
def streams_application(cluster):
    cluster.create_topic(COUNTS, 1)
    command = [*json.loads(os.environ["STREAMS_APPLICATION"]), "join", cluster.bootstrap, "counter", COUNTS]
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryFile("w+") as log:
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log, cwd=folder) as process:
            try:
                yield process
            except (AssertionError, subprocess.TimeoutExpired):
                log.seek(0)
                print(log.read()[-4000:])
                raise
            finally:
                process.kill()


def program_of(node):
    return "Kafka" if node.successor is None else "Ottla"


def parties(cluster, workload):
    """For each share partition, whether its group coordinator, its leader and its share coordinator are Ottla's."""

    def coordinator(kind, key):
        response = call(cluster, "FindCoordinator", 6, {"key_type": kind, "coordinator_keys": [key]})
        return response["coordinators"][0]["node_id"]

    [topic] = call(cluster, "Metadata", 12, {"topics": [{"name": SOURCE}]})["topics"]
    topic_id = base64.urlsafe_b64encode(topic["topic_id"].bytes).decode().rstrip("=")
    for group in workload.groups:
        for partition in topic["partitions"]:
            key = f"{group.name}:{topic_id}:{partition['partition_index']}"
            nodes = coordinator(0, group.name), partition["leader_id"], coordinator(2, key)
            yield tuple(cluster.nodes[number - 1].successor is not None for number in nodes)


class StockSwap(unittest.TestCase):
    def swap(self, run, workload, application):
        cluster, seen, changes = run.cluster, set(), LeaderChanges(workload, program_of)

        def work():
            read_topic(cluster, COUNTS, count=len(workload.produced))
            self.assertIsNone(application.poll(), "the Streams application has failed")
            for group in workload.groups:
                wait_until(lambda g=group: min(workload.lags(g)) >= 0, what="the group coordinator knows the lag")
            seen.update(parties(cluster, workload))

        workload.make_progress()
        work()
        for successor in (chaos.FEW_PARTITIONS | {"ottla.share.state.prune.interval.ms": 5000}, None):
            for node in cluster.nodes:
                changes.stop(node)
                node.successor = successor
                changes.start(node, run.wait_in_sync)
                work()
                print(f"node {node.number} runs {program_of(node)}", flush=True)
        workload.finish()
        changes.finish()
        if workload.dead_letters:
            reads = [line for node in cluster.nodes for line in dead_letter_reads(node)]
            self.assertTrue(any(map(records_named, reads)), f"Kafka's log does not name its dead letters: {reads[:3]}")
        # Each kind of group coordinator and of leader has used each kind of share coordinator.
        for party in (0, 1):
            self.assertEqual(len({(one[party], one[2]) for one in seen}), 4, seen)
        totals = collections.Counter(value % KEYS for value in workload.produced)
        expected = [f"{key} {count + 1}" for key, total in totals.items() for count in range(total)]
        read_topic(cluster, COUNTS, count=len(expected))
        self.assertCountEqual(read_topic(cluster, COUNTS), expected)

    def there_and_back(self, version, share_level):
        class Stock(ReplacedNode):
            VERSION = version

            def stop(self):
                """At the end of the test, Kafka's last node would wait minutes for a quorum."""
                return super().stop() if any(node.process for node in cluster.others(self)) else self.kill()

        def story(run):
            with ShareWorkload(cluster, ("java", "librdkafka"), SOURCE, dead_letters=share_level >= 2) as workload:
                with streams_application(cluster) as application:
                    self.swap(run, workload, application)
            software = {"client_software_name": "test", "client_software_version": "1"}
            features = call(cluster, "ApiVersions", 3, software)["finalized_features"]
            levels = {feature["name"]: feature["max_version_level"] for feature in features}
            self.assertEqual((levels["share.version"], levels["streams.version"]), (share_level, 1))

        with Cluster((Stock,) * COUNT) as cluster:
            self.assertEqual(chaos.under_workload(cluster, story, load.SEED, rate=3, settings="default"), [])

    def test_kafka_4_4(self):
        self.there_and_back("", share_level=2)

    def test_kafka_4_3(self):
        self.there_and_back(os.environ["OLDER_KAFKA"], share_level=1)
