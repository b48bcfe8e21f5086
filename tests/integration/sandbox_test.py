# SPDX-License-Identifier: Apache-2.0
"""The commands of `ottla sandbox`, and what clients see right after each response. It covers app/sandbox."""

import contextlib
import json
import os
import pathlib
import signal
import socket
import subprocess
import unittest
import urllib.request

from tests.integration.group_members import ShareMember, StreamsMember, caller, counting_topology
from tests.integration.messages import Connection
from tests.integration.sandboxes import PROGRAM, Sandbox, state_of
from tests.integration.wire import batch
from tests.support.harness import Broker, cli, run, wait_until

SHARE_KEY = "g:AAAAAAAAAAAAAAAAAAAAAQ:0"


def connect(box, node=1):
    return contextlib.closing(Connection(box.ports[node]))


class OneNode(unittest.TestCase):
    def setUp(self):
        self.box = self.enterContext(Sandbox("--topic", "orders:2", "--topic", "single"))
        self.client = self.enterContext(connect(self.box))

    def test_after_the_first_line_topics_groups_the_registry_and_the_console_serve(self):
        self.assertEqual(self.client.partitions("orders"), {0: (1, [1], [1]), 1: (1, [1], [1])})
        self.assertEqual(self.client.produce("single", batch([b"x"])), (0, 0))
        join = {"group_id": "g", "session_timeout_ms": 1000, "rebalance_timeout_ms": 1000, "protocol_type": "consumer"}
        self.client.succeed("JoinGroup", 3, join | {"protocols": [{"name": "range"}]}, retried=set())
        transaction = {"transactional_id": "t", "transaction_timeout_ms": 1000}
        self.client.succeed("InitProducerId", 1, transaction, retried=set())
        with urllib.request.urlopen(self.box.first["schema_registry_url"] + "/subjects", timeout=60) as page:
            self.assertEqual(json.load(page), [])
        with urllib.request.urlopen(self.box.first["console_url"], timeout=60) as page:
            self.assertIn(b"<title>", page.read())
        node = self.box.nodes[1]
        self.assertEqual((list(self.box.nodes), node["address"]), ([1], self.box.address))
        wait_until(lambda: "is ready, serving on" in pathlib.Path(node["log"]).read_text())
        self.assertNotIn("no effect", pathlib.Path(node["log"]).read_text())
        words = pathlib.Path(f"/proc/{node['pid']}/cmdline").read_text().split("\0")[1:-1]
        self.assertEqual({word.split("=")[0] for word in words}, {"start", "--override"}, "an ordinary broker")

    def test_a_wrong_line_gets_an_error_and_the_sandbox_goes_on(self):
        for line, cause in {
            "kill 1": "must be a JSON object",
            "[]": "must be a JSON object",
            "[" * 60_000: "must be a JSON object",
            "x" * 5_000_000: "at most 65536 bytes",
            "{}": "must be a JSON object with a command",
            '{"command": 1}': '"command" must be a string',
            '{"command": "crash\\n"}': "unknown command",
            '{"command": "kill"}': '"node" must be an integer from 1 to 1',
            '{"command": "kill", "node": "1"}': '"node" must be an integer',
            '{"command": "kill", "node": 4294967297}': "not 4294967297",
            '{"command": "kill", "node": 1, "timeout": 5}': "did you mean timeout_ms?",
            '{"command": "kill", "node": 1, "timeout_ms": -1}': '"timeout_ms" must be',
            '{"command": "start", "node": 1}': "node 1 is already running",
            '{"command": "resume", "node": 1}': "node 1 is already running",
            '{"command": "leader", "topic": "none", "partition": 0}': "the topic none does not exist",
            '{"command": "move_leader", "topic": "orders", "partition": 2, "node": 1}': "has no partition 2",
            '{"command": "wait_for_group", "group": "g", "no_lag": 1}': "true or false",
            '{"command": "wait_for_group", "group": "%s"}' % ("g" * 40_000): "1 to 32767 bytes",
            '{"command": "wait_for_group", "group": "g", "timeout_ms": 0}': "the group g does not exist after 0 ms",
        }.items():
            self.box.write(line)
            response = self.box.read()
            self.assertFalse(response["ok"], line[:100])
            self.assertIn(cause, response["error"])
        self.box.write('\n \r\n{"command": "leader", "topic": "orders", "partition": 1, "timeout_ms": null}\r')
        self.assertEqual(self.box.read(), {"ok": True, "node": 1})

    def test_a_stopped_node_keeps_its_port_and_its_records(self):
        for offset, command in enumerate(("stop", "kill")):
            with connect(self.box) as client:
                self.assertEqual(client.produce("single", batch([b"x"])), (0, offset))
            self.box.do(command, node=1)
            self.assertRaises(ConnectionRefusedError, Connection, self.box.ports[1])
            with socket.socket() as other, self.assertRaises(OSError):
                other.bind(("127.0.0.1", self.box.ports[1]))
            self.assertEqual(self.box.error(command, node=1), "node 1 is not running")
            self.assertEqual(self.box.error("wait_for_group", group="g"), "no node is running")
            self.box.do("start", node=1)
        with connect(self.box) as client:
            self.assertEqual(client.end_offset("single"), 2)
        self.assertEqual(pathlib.Path(self.box.nodes[1]["log"]).read_text().count("shutdown complete"), 1)

    def test_a_node_that_ends_by_itself_is_reported_and_can_be_started(self):
        os.kill(self.box.pids[0], signal.SIGKILL)
        self.assertIn("node 1 was ended by signal 9", self.box.process.stderr.readline())
        self.assertIn("signal 9", self.box.error("pause", node=1))
        meta = self.box.folder / "node-1/meta.properties"
        text = meta.read_text()
        meta.write_text(text.replace("node.id=1", "node.id=5"))
        self.assertRegex(self.box.error("start", node=1), "node 1 exited with code 1: .*meta.properties")
        meta.write_text(text)
        self.box.do("start", node=1)

    def test_it_waits_for_the_members_of_a_group(self):
        self.box.write(json.dumps({"command": "wait_for_group", "group": "g"}))
        words = [PROGRAM, "consume", "orders", "--group", "g", "--bootstrap-server", self.box.address]
        with subprocess.Popen(words) as member:
            try:
                self.assertEqual(self.box.read(), {"ok": True})
                self.box.do("wait_for_group", group="g", members=1)
                error = self.box.error("wait_for_group", group="g", members=2, timeout_ms=50)
                self.assertEqual(error, "the group g has 1 member(s) instead of 2 after 50 ms")
            finally:
                member.terminate()
        self.box.do("wait_for_group", group="g", members=0)
        self.assertIn("in the state Empty", self.box.error("wait_for_group", group="g", timeout_ms=0))

    def commit(self, topic, offset):
        offsets = [{"name": topic, "partitions": [{"partition_index": 0, "committed_offset": offset}]}]
        self.client.succeed("OffsetCommit", 7, {"group_id": "g", "topics": offsets})

    def test_lag_includes_partitions_without_a_commit(self):
        self.client.produce("orders", batch([b"x"] * 10))
        self.client.produce("orders", batch([b"x"] * 5), partition=1)
        self.commit("orders", 3)
        error = self.box.error("wait_for_group", group="g", no_lag=True, timeout_ms=100)
        self.assertEqual(error, "the group g has a lag of 12 after 100 ms")
        self.box.write(json.dumps({"command": "wait_for_group", "group": "g", "no_lag": True}))
        cli(self.box, "consume", "orders", "--group", "g", "--from-beginning", "--to-end")
        self.assertEqual(self.box.read(), {"ok": True})

    def test_the_marker_of_a_transaction_is_no_lag(self):
        run("kcat", "-P", "-b", self.box.address, "-t", "single", "-X", "transactional.id=t", stdin=b"a\nb\n")
        wait_until(lambda: self.client.end_offset("single") == 3)
        self.commit("single", 1)
        self.assertIn("has a lag", self.box.error("wait_for_group", group="g", no_lag=True, timeout_ms=0))
        self.commit("single", 2)
        self.box.do("wait_for_group", group="g", no_lag=True)

    def test_it_waits_for_share_groups_and_streams_groups(self):
        call = caller(self.client)
        self.client.produce("single", batch([b"x"] * 5))
        member = ShareMember(call, "queue", "single").work()
        self.box.do("wait_for_group", group="queue", members=1)
        self.assertIn("has a lag of 3", self.box.error("wait_for_group", group="queue", no_lag=True, timeout_ms=500))
        accepted = [{"first_offset": at, "last_offset": at, "acknowledge_types": [1]} for at in (0, 3, 4)]
        member.in_session("ShareAcknowledge", accepted)
        self.box.do("wait_for_group", group="queue", no_lag=True)

        streams = StreamsMember(call, "app", counting_topology("app", "single")).stable()
        streams.beat()
        self.assertIn("has a lag of 5", self.box.error("wait_for_group", group="app", no_lag=True, timeout_ms=500))
        streams.commit("single", 5)
        self.box.do("wait_for_group", group="app", no_lag=True)

    def test_min_insync_replicas_of_two_works_and_three_replicas_name_the_option(self):
        self.client.create_topic("strict", 1, {"min.insync.replicas": "2"})
        self.box.do("move_leader", topic="strict", partition=0, node=1)
        self.assertEqual(self.client.produce("strict", batch([b"x"])), (0, 0))
        placed = {"num_partitions": -1, "replication_factor": -1, "assignments": [{"broker_ids": [1, 2, 3]}]}
        for topic in ({"num_partitions": 1, "replication_factor": 3}, placed):
            response = self.client.call("CreateTopics", 4, {"topics": [{"name": "three"} | topic]})
            self.assertIn("--nodes 3", response["topics"][0]["error_message"])
        streams = StreamsMember(caller(self.client), "app", counting_topology("app", "single", replication_factor=3))
        streams.until(lambda response: "--nodes 3" in str(response["status"]))

    def test_only_a_topics_own_retention_deletes_old_records(self):
        self.client.produce("single", batch([b"old"], timestamp=1))
        self.client.create_topic("brief", 1, {"retention.ms": "1"})
        self.box.do("move_leader", topic="brief", partition=0, node=1)
        for end in (1, 2):
            self.client.produce("brief", batch([b"old"], timestamp=1))
            wait_until(lambda end=end: self.client.list_offset("brief", 0, -2) == (0, end), limit=25)
        self.assertEqual(self.client.list_offset("single", 0, -2), (0, 0))


class ThreeNodes(unittest.TestCase):
    def setUp(self):
        self.box = self.enterContext(Sandbox("--nodes", "3", "--topic", "orders:3", "--topic", "single:1:1"))
        self.written = 0

    def partitions(self, node, topic="orders"):
        with connect(self.box, node) as client:
            return client.partitions(topic)

    def expect_served_by(self, *running):
        """Every running node names leaders among them, which take a write and have all earlier ones."""
        for node in running:
            partitions = self.partitions(node)
            self.assertEqual(len(partitions), 3)
            for leader, _, in_sync in partitions.values():
                self.assertIn(leader, running)
                self.assertEqual(sorted(in_sync), list(running))
        for index, (leader, _, _) in partitions.items():
            with connect(self.box, leader) as client:
                self.assertEqual(client.produce("orders", batch([b"x"]), partition=index), (0, self.written))
        self.written += 1

    def test_each_response_comes_when_clients_see_the_effect(self):
        self.assertEqual(self.box.address, ",".join(node["address"] for node in self.box.nodes.values()))
        self.expect_served_by(1, 2, 3)
        for node, down, up in ((1, "kill", "start"), (2, "stop", "start"), (3, "pause", "resume")):
            self.box.do(down, node=node)
            self.assertEqual(state_of(self.box.nodes[node]["pid"]), "T" if down == "pause" else "X")
            self.expect_served_by(*sorted({1, 2, 3} - {node}))
            self.box.do(up, node=node)
            self.expect_served_by(1, 2, 3)

    def test_a_moved_leader_stays(self):
        for node in (1, 2, 3):
            self.box.do("move_leader", topic="orders", partition=0, node=node)
            self.assertEqual({self.partitions(asked)[0][0] for asked in (1, 2, 3)}, {node})
            self.expect_served_by(1, 2, 3)
            self.box.do("move_leader", topic="single", partition=0, node=node)
            self.assertEqual(self.partitions(1, "single"), {0: (node, [node], [node])})
        self.box.do("stop", node=2)
        self.assertEqual(self.box.error("move_leader", topic="orders", partition=0, node=2), "node 2 is not running")
        self.box.do("start", node=2)
        cli(self.box, "topic", "elect-leaders")
        self.assertEqual(self.box.do("leader", topic="orders", partition=0)["node"], 3)

    def test_without_a_quorum_commands_still_get_responses(self):
        self.box.do("move_leader", topic="single", partition=0, node=1)
        self.box.do("kill", node=1)
        error = self.box.error("leader", topic="single", partition=0, timeout_ms=10)
        self.assertEqual(error, "single-0 has no running leader after 10 ms")
        self.box.do("pause", node=2)
        self.assertIn("only one node", self.box.error("move_leader", topic="orders", partition=0, node=3))
        self.assertEqual(self.box.error("start", node=2), "node 2 is paused")
        self.assertIn("after 10 ms", self.box.error("wait_for_group", group="g", timeout_ms=10))
        self.box.do("kill", node=2)
        self.box.do("start", node=1)
        self.box.do("start", node=2)
        self.expect_served_by(1, 2, 3)


class FirstFindCoordinator(unittest.TestCase):
    def test_an_ordinary_broker_names_every_kind_of_coordinator_at_once(self):
        with Broker() as broker, contextlib.closing(Connection(broker.port)) as client:
            self.assertEqual(client.call("FindCoordinator", 2, {"key": "g"})["node_id"], 1)
            for key_type in (1, 2):
                response = client.call("FindCoordinator", 6, {"key_type": key_type, "coordinator_keys": [SHARE_KEY]})
                self.assertEqual([(one["error_code"], one["node_id"]) for one in response["coordinators"]], [(0, 1)])


if __name__ == "__main__":
    unittest.main()
