# SPDX-License-Identifier: Apache-2.0
"""The probes, `cluster health`, `doctor`, the console and the metrics agree, in each kind of trouble.

It covers contracts/node_view and contracts/partition_state.
"""

import contextlib
import json
import re
import signal
import subprocess
import time
import unittest

from tests.integration.console_client import Console, Node
from tests.integration.group_members import SETTINGS, ShareMember, caller
from tests.integration.health_test import page, split_by_role, warnings
from tests.integration.messages import Connection
from tests.integration.tool_session import ottla_tool
from tests.integration.wire import batch
from tests.support.harness import OTTLA, LocalCluster, ask, cli, is_ready, states, wait_until

VERDICTS = ["good", "weak", "broken"]


def series(nodes, name):
    """(labels, value) of a metric on all these nodes, without NaN."""
    text = "".join(page(node, "/metrics") for node in nodes)
    return [(labels, int(value)) for labels, value in re.findall(rf"^{name}(?:{{(.*)}})? (\d+)$", text, re.M)]


def total(nodes, name):
    return sum(value for _, value in series(nodes, name))


def create_on(node, topic, *replicas, min_isr=1):
    assignments = [{"partition_index": index, "broker_ids": ids} for index, ids in enumerate(replicas)]
    wanted = {
        "name": topic,
        "num_partitions": -1,
        "replication_factor": -1,
        "assignments": assignments,
        "configs": [{"name": "min.insync.replicas", "value": str(min_isr)}],
    }
    with contextlib.closing(Connection(node.port)) as client:
        client.succeed("CreateTopics", 7, {"topics": [wanted]})


def delete_before(client, topic, offset):
    topics = [{"name": topic, "partitions": [{"partition_index": 0, "offset": offset}]}]
    client.succeed("DeleteRecords", 2, {"topics": topics, "timeout_ms": 30_000})


def failed(verdicts):
    """Only a survey finds the addresses that do not respond, and a scrape makes none."""
    return {check: state for check, state in verdicts.items() if state != "good" and check != "addresses"}


class Agreement(unittest.TestCase):
    def agree(self, nodes, /, **expected):
        """Waits until `cluster health` finds these checks failed, and compares the others. Returns doctor's text."""
        wait_until(lambda: all(failed(states(node)) == expected for node in nodes))
        doctor = cli(nodes[0], "doctor", "--output", "json", check=False)
        found = [row for row in json.loads(doctor.stdout) if row["state"] != "ok"]
        self.assertEqual(doctor.returncode, int("broken" in expected.values()), found)
        self.assertEqual(any(row["check"] == "cluster" for row in found), bool(expected.keys() - {"nodes"}), found)
        for node in nodes:
            checks = Console(node.admin).call("Health")["checks"]
            self.assertEqual({one["check"]: one["state"] for one in checks}, states(node))
        worst = {
            labels.split('"')[1]: VERDICTS[value] for labels, value in sorted(series(nodes, "ottla_cluster_health"))
        }
        self.assertEqual(failed(worst), expected)
        return "\n".join(row["detail"] for row in found)


class Quorum(Agreement):
    def test_a_voter_that_was_drained_and_unregistered_is_missed_until_it_is_removed(self):
        with LocalCluster() as cluster:
            self.agree(cluster.nodes)
            *others, gone = cluster.nodes
            self.assertIn(b"kraft.version=1", cli(cluster, "broker", "drain", "3", "--execute").stderr)
            gone.stop()
            self.assertIn("as a voter", self.agree(others, voters="weak", brokers="weak"))
            self.assertIn(b"remains a voter", cli(cluster, "broker", "unregister", "3").stderr)
            self.assertIn("lagging or down: 3", self.agree(others, voters="weak"))
            gone.start()
            wait_until(lambda: cli(cluster, "feature", "upgrade", "kraft.version=1", check=False).returncode == 0)
            gone.stop()
            self.agree(others, voters="weak", brokers="weak")
            cli(cluster, "broker", "unregister", "3")
            cli(cluster, "quorum", "remove-voter", "3", "--force")
            self.agree(others)

    def test_doctor_does_not_blame_the_broker_after_one_that_hangs(self):
        with LocalCluster() as cluster:
            last = cluster.join()
            wait_until(lambda: is_ready(last))
            for node in cluster.nodes[1:3]:
                node.process.send_signal(signal.SIGSTOP)
            report = cli(cluster.nodes[0], "doctor", "--timeout-ms", "1000", check=False).stdout.decode()
            self.assertRegex(report, "problem +advertised +broker 3")
            self.assertRegex(report, "ok +advertised +broker 4")

    def test_a_broker_without_a_vote_stays_unready_while_the_quorum_is_lost(self):
        for how, leader_survives in ((signal.SIGKILL, False), (signal.SIGSTOP, False), (signal.SIGKILL, True)):
            with self.subTest(how=how, leader_survives=leader_survives), LocalCluster() as cluster:
                leader, followers = split_by_role(cluster)
                broker = cluster.join()
                wait_until(lambda broker=broker: is_ready(broker))
                for node in followers if leader_survives else (followers[0], leader):
                    node.process.send_signal(how)
                broker.wait_for_log("no active controller for")
                # Longer than the broker distrusts a voter that still names the old leader.
                until = time.monotonic() + 5
                while time.monotonic() < until:
                    self.assertIn("no active controller", page(broker, "/health/ready"))
                    self.assertEqual(Console(broker.admin).call("Health")["state"], "broken")
                self.assertEqual(states(broker)["controller"], "broken")
                self.assertIn(('check="controller"', 2), series([broker], "ottla_cluster_health"))


class Partitions(Agreement):
    def test_an_offline_partition_hides_nothing_else(self):
        with LocalCluster() as cluster:
            alive, fourth = list(cluster.nodes), cluster.join()
            create_on(alive[0], "t", [1], [4])
            create_on(alive[0], "strict", [1, 4], min_isr=2)
            for partition in "01":
                cli(cluster, "produce", "t", "--partition", partition, stdin=b"x\n" * 10)
            cli(cluster, "group", "reset-offsets", "g", "--topic", "t", "--to-offset", "3", "--execute")
            fourth.kill()
            found = self.agree(alive, brokers="weak", leaders="broken", replicas="broken")
            self.assertIn("no leader: t-1", found)
            self.assertIn("below min.insync.replicas: strict-0", found)
            group = cli(cluster, "group", "describe", "g", "--output", "json")
            self.assertEqual([(row["offset"], row["lag"]) for row in json.loads(group.stdout)], [(3, 7), (3, None)])
            self.assertRegex(group.stderr.decode(), "unknown for 1 of 2 partitions.*: t-1")
            tool = ottla_tool("consumer-groups", "--bootstrap-server", cluster.address, "--describe", "--group", "g")
            self.assertRegex(tool.stdout.decode(), r"t +0 +3 +10 +7 .*\ng +t +1 +3 +- +- ")
            self.assertEqual(total(alive, "ottla_group_lag_unknown_partitions"), 1)
            ages = re.findall(r"(?m)^ottla_group_lag_\w*seconds", "".join(page(node, "/metrics") for node in alive))
            self.assertEqual(ages, ["ottla_group_lag_min_seconds"])
            size = dict(series(alive, "ottla_topic_size_bytes"))['topic="t"']
            rows = [
                (row["log_start"], row["log_end"], row["size_bytes"]) for row in ask(cluster, "topic", "describe", "t")
            ]
            self.assertEqual(rows, [(0, 10, size), (None, None, None)])
            partly = cli(cluster, "group", "describe", "missing", "g", "--output", "json", check=False)
            self.assertEqual((partly.returncode, len(json.loads(partly.stdout))), (1, 2))

    def start_move(self, cluster, *more):
        words = ["topic", "reassign", "t", "--brokers", "1,4", "--execute", "--bootstrap-server", cluster.address]
        move = self.enterContext(
            subprocess.Popen([OTTLA, *words, *more], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        )
        self.addCleanup(move.kill)
        self.read_until(move, "0 of 1 partitions are reassigned")
        return move

    def read_until(self, move, text):
        for _, line in zip(range(30), move.stderr, strict=False):
            if text in line:
                return line
        return self.fail(f"the command does not say '{text}'")

    def test_the_throttle_of_an_interrupted_command_ends_with_its_cancelled_move(self):
        with LocalCluster() as cluster:
            cluster.join()
            create_on(cluster.nodes[0], "t", [1, 2], min_isr=2)
            cli(cluster, "produce", "t", stdin=(b"x" * 1000 + b"\n") * 20_000)
            self.start_move(cluster, "--throttle", "1K").kill()
            self.assertIn(b"the throttle is removed", cli(cluster, "topic", "reassign", "t", "--cancel").stderr)
            for resource in (("topic", "t"), ("broker", "1"), ("broker", "2"), ("broker", "4")):
                wait_until(
                    lambda resource=resource: b"throttled" not in cli(cluster, "config", "describe", *resource).stdout
                )

    def test_a_move_is_healthy_can_be_resumed_and_says_when_it_is_stuck(self):
        with LocalCluster() as cluster:
            fourth = cluster.join()
            create_on(cluster.nodes[0], "t", [1, 2], min_isr=2)
            cli(cluster, "produce", "t", stdin=(b"x" * 1000 + b"\n") * 20_000)
            cancelled = self.start_move(cluster, "--throttle", "1K")
            self.agree(cluster.nodes)
            cli(cluster, "topic", "reassign", "--cancel")
            self.read_until(cancelled, "t-0 was cancelled")
            self.assertEqual(cancelled.wait(60), 1)

            self.start_move(cluster, "--throttle", "1K").kill()
            self.assertEqual(total(cluster.nodes, "ottla_under_replicated_partitions"), 0)
            self.assertEqual(ask(cluster, "topic", "list")[0]["replication_factor"], 2)
            (row,) = ask(cluster, "topic", "describe", "t")
            self.assertEqual((row["adding"], row["removing"]), ([4], [2]))
            cli(cluster, "apply", "/dev/stdin", stdin=b"topics:\n  - {name: t, replication_factor: 2}\n")
            describe = ["topics", "--bootstrap-server", cluster.address, "--describe"]
            self.assertRegex(
                ottla_tool(*describe).stdout.decode(), "Factor: 2\t.*\n.*Adding Replicas: 4\tRemoving Replicas: 2"
            )
            self.assertEqual(ottla_tool(*describe, "--under-replicated-partitions").stdout, b"")

            resumed = self.start_move(cluster)
            self.assertNotIn("left", self.read_until(resumed, "no progress for"))
            fourth.kill()
            self.read_until(resumed, "waiting for broker 4")
            self.assertEqual(ask(cluster, "topic", "moves")[0]["waiting_for"], [4])
            fourth.start()
            wait_until(lambda: all(row["state"] == "live" for row in ask(cluster, "broker", "list")))
            cli(cluster, "topic", "moves", "--throttle", "1G")
            self.assertEqual(resumed.wait(120), 0)
            for resource in (("topic", "t"), ("broker", "1")):
                wait_until(
                    lambda resource=resource: b"throttled" not in cli(cluster, "config", "describe", *resource).stdout
                )


class OneNode(Agreement):
    def test_a_disk_at_its_reserve(self):
        with LocalCluster() as cluster:
            cluster.join(f"ottla.disk.reserve.bytes={2**60}")
            self.assertRegex(self.agree(cluster.nodes, nodes="broken"), "node 4: the disk of .* is full")

    def test_deleted_records_are_no_lag(self):
        with Node(*SETTINGS) as node, contextlib.closing(Connection(node.port)) as client:
            cli(node, "produce", "t", stdin=b"x\n" * 10)
            cli(node, "group", "reset-offsets", "plain", "--topic", "t", "--to-earliest", "--execute")
            member = ShareMember(caller(client), "shared", "t")
            member.work()
            member.leave()
            cli(node, "produce", "t", stdin=b"x\n" * 90)
            for start, lag in ((60, 40), (100, 0)):
                delete_before(client, "t", start)
                self.assertEqual([row["lag"] for row in ask(node, "group", "describe", "plain", "shared")], [lag] * 2)
                self.assertEqual([value for _, value in series([node], "ottla_group_lag_records")], [lag] * 2)
            self.assertIn(b"deleted before group plain read them", cli(node, "group", "describe", "plain").stderr)

    def test_a_timestamp_in_the_future_is_reported_until_it_is_deleted(self):
        settings = ["log.retention.check.interval.ms=100", f"log.message.timestamp.after.max.ms={2**63 - 1}"]
        with Node(*settings) as node, contextlib.closing(Connection(node.port)) as client:
            now = int(time.time() * 1000)
            for topic, retention, ahead in (
                ("skewed", 10**9, 300_000),
                ("kept", -1, 10**12),
                ("t", 1000, 10**12),
                ("u", 1000, 2**63 - 1 - now),
            ):
                cli(node, "topic", "create", topic, "--config", f"retention.ms={retention}")
                self.assertEqual(client.produce(topic, batch([b"x"], timestamp=now + ahead))[0], 0)
            node.wait_for_log("u-0: the segment at offset 0")
            node.wait_for_log("11574 days in the future")
            self.assertIn("timestamp in the future: 2", self.agree([node]))
            self.assertEqual(len(warnings(node, "in the future")), 2)
            cli(node, "topic", "delete", "u")
            cli(node, "topic", "alter", "t", "--config", "retention.bytes=0")
            wait_until(lambda: total([node], "ottla_retention_blocked_partitions") == 0)


if __name__ == "__main__":
    unittest.main()
