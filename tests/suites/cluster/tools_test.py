# SPDX-License-Identifier: Apache-2.0
"""Apache Kafka's own tools administer three nodes."""
import json
import pathlib
import re
import unittest

from tests.suites.cluster.nodes import COUNT, Cluster, Node
from tests.suites.cluster.writer import Writer
from tests.support.harness import wait_until
from tests.support.kafka import suite


class SnapshottingNode(Node):
    def settings(self):
        return super().settings() | {"metadata.log.max.record.bytes.between.snapshots": 500}


class Tools(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster((SnapshottingNode,) * COUNT))
        # Not the active controller: requests are forwarded.
        self.asked = self.cluster.others(self.cluster.active_controller())[0]

    def tool(self, name, *words):
        return suite.tool(f"org.apache.kafka.tools.{name}", "--bootstrap-server", self.asked.address, *words)

    def file(self, text):
        path = pathlib.Path(self.asked.directory, "argument")
        path.write_text(text, encoding="utf-8")
        return path

    def reassign(self, replicas, *words):
        plan = {"version": 1, "partitions": [{"topic": "t", "partition": 0, "replicas": replicas}]}
        return self.tool("reassign.ReassignPartitionsCommand", "--reassignment-json-file", self.file(json.dumps(plan)),
                         *words)

    def replicas(self):
        return self.cluster.ask(lambda wire: wire.partitions("t"), [self.asked])[0][1]

    def holders(self):
        told = json.loads(self.tool("LogDirsCommand", "--describe", "--topic-list", "t").splitlines()[-1])
        return {broker["broker"] for broker in told["brokers"] for folder in broker["logDirs"]
                for log in folder["partitions"] if log["size"] > 0}

    def voters(self):
        told = self.tool("MetadataQuorumCommand", "describe", "--status")
        return {voter["id"]: voter for voter in json.loads(re.search(r"CurrentVoters:\s*(.*)", told)[1])}

    def test_a_partition_moves_and_gets_its_preferred_leader_under_a_writer(self):
        self.tool("TopicCommand", "--create", "--topic", "t", "--replica-assignment", "1:2")
        self.cluster.wait_in_sync("t")
        writer = Writer(self.cluster, "t", 0, pace=0.05)
        writer.start()
        wait_until(lambda: self.holders() == {1, 2}, what="both replicas have records")
        self.reassign([3, 1], "--execute", "--throttle", 1_000_000)
        wait_until(lambda: "is completed" in self.reassign([3, 1], "--verify"), what="the reassignment ends")
        wait_until(lambda: self.holders() == {1, 3}, what="the log has moved")
        self.assertEqual(self.cluster.leader_of("t", 0).number, 1)
        self.tool("LeaderElectionCommand", "--election-type", "preferred", "--topic", "t", "--partition", 0)
        wait_until(lambda: self.cluster.leader_of("t", 0).number == 3, what="the preferred replica leads")
        self.cluster.wait_in_sync("t")  # One node may name the new leader before that knows it.
        writer.finish()
        writer.check()

    def test_a_reassignment_that_cannot_finish_is_cancelled(self):
        other = self.cluster.others(self.cluster.active_controller())[1]
        self.tool("TopicCommand", "--create", "--topic", "t", "--replica-assignment", self.asked.number)
        self.cluster.wait_in_sync("t")
        other.stop_talking_to(self.asked)
        self.reassign([other.number], "--execute")
        self.assertIn(f"adding: {other.number}", self.tool("reassign.ReassignPartitionsCommand", "--list"))
        self.reassign([other.number], "--cancel", "--preserve-throttles")
        wait_until(lambda: self.replicas() == [self.asked.number], what="the old replicas are back")

    def test_the_quorum_becomes_dynamic_and_a_controller_is_removed_and_added(self):
        self.assertEqual(set(self.voters()), {1, 2, 3})
        roles = re.findall(r"Leader|Follower", self.tool("MetadataQuorumCommand", "describe", "--replication"))
        self.assertEqual(sorted(roles), ["Follower", "Follower", "Leader"])
        self.tool("FeatureCommand", "upgrade", "--feature", "kraft.version=1")
        for feature in ("kraft.version", "eligible.leader.replicas.version"):
            wait_until(lambda: re.search(rf"{feature}\s.*FinalizedVersionLevel: 1\s", self.tool("FeatureCommand", "describe")),
                       what=f"{feature} is finalized")
        node = self.cluster.active_controller()
        self.tool("MetadataQuorumCommand", "remove-controller", "--controller-id", node.number,
                  "--controller-directory-id", self.voters()[node.number]["directoryId"])
        self.assertEqual(set(self.voters()), {1, 2, 3} - {node.number})
        wait_until(lambda: re.search(rf"^{node.number}\s+\S+\s+\d+\s+0\s.*Observer",
                                     self.tool("MetadataQuorumCommand", "describe", "--replication"), re.M),
                   what="the removed controller follows the next leader")
        settings = self.file("".join(f"{name}={value}\n" for name, value in node.settings().items()))
        self.tool("MetadataQuorumCommand", "--command-config", settings, "add-controller")
        self.assertEqual(set(self.voters()), {1, 2, 3})

    def test_dump_log_reads_the_metadata_log_and_snapshots_of_every_node(self):
        self.cluster.create_topic("t", 20)
        for node in self.cluster.nodes:
            folder = pathlib.Path(node.data, "__cluster_metadata-0")
            for pattern in ("*.log", "*.checkpoint"):
                def dump():
                    told = suite.tool("org.apache.kafka.tools.DumpLogSegments", "--cluster-metadata-decoder", "--files",
                                      ",".join(map(str, folder.glob(pattern))))
                    self.assertNotRegex(told, "isvalid: false|Error|Exception")
                    return told
                wait_until(lambda: dump().count('"type":"PARTITION_RECORD"') >= 20,
                           what=f"the topic is in {folder}/{pattern}")
