# SPDX-License-Identifier: Apache-2.0
"""The console's history: what outlasts a restart, what its events say, and who may see that."""

import contextlib
import os
import pathlib
import socket
import time
import unittest

from tests.integration.console_client import Console, Node, SecuredCluster
from tests.integration.console_test import fill
from tests.integration.disk_full_test import small_disk
from tests.integration.messages import COORDINATOR_BUSY, Connection
from tests.support.harness import OTTLA, LocalCluster, cli, is_ready, run, wait_until

HOUR = {"spanMs": 3_600_000}


def history(node, **params):
    return Console(node.admin).call("History", HOUR | params)


def texts(node):
    return [event["text"] for event in history(node)["events"]]


def time_of(node, text):
    """Of the latest event that starts with `text`, in seconds. It waits for one."""
    wait_until(lambda: any(one.startswith(text) for one in texts(node)))
    return max(event["time"] for event in history(node)["events"] if event["text"].startswith(text)) / 1000


def samples(result, name):
    values = result["series"].get(name, [])
    return {result["first"] + at * result["step"]: value for at, value in enumerate(values) if value is not None}


def file_of(node):
    return pathlib.Path(node.data, ".ottla-console-history")


class Restarts(unittest.TestCase):
    def test_series_and_events_outlast_a_stop_and_a_crash(self):
        node = self.enterContext(Node())
        fill(node)
        cli(node, "topic", "create", "gone")
        wait_until(lambda: cli(node, "produce", "t", stdin=b"x\n") and any(samples(history(node), "produced").values()))
        wait_until(lambda: samples(history(node), "cpu") and any(samples(history(node), "requests").values()))
        before, of_topic = history(node), samples(history(node, topic="t"), "produced")
        self.assertEqual(set(samples(before, "brokers").values()), {1})
        for retention in (1, 2):  # The stop comes before the second change would be looked at.
            cli(node, "config", "alter", "topic", "gone", "--set", f"retention.ms={retention}")
        node.restart("stop")
        wait_until(lambda: texts(node).count("Broker 1 started") == 2)
        changes = [event for event in Console(node.admin).call("Events", HOUR) if event["kind"] == "setting"]
        self.assertTrue(changes[-1]["values"].endswith("→ 2"), changes)
        cli(node, "topic", "delete", "gone")
        # The author may be saved later than the event.
        wait_until(lambda: b"from 127.0.0.1" in file_of(node).read_bytes().partition(b"Topic gone was deleted")[2])
        node.restart("kill")
        wait_until(lambda: "Broker 1 started after an unclean shutdown" in texts(node))
        self.assertEqual(texts(node).count("Broker 1 started"), 2)
        after = history(node)
        self.assertEqual(after["startedAt"], before["startedAt"])
        for name in ("produced", "requests", "cpu", "connections", "diskUse"):
            # The restarted process may add a sample to the last step.
            earlier = dict(sorted(samples(before, name).items())[:-1])
            self.assertLessEqual(earlier.items(), samples(after, name).items(), name)
            self.assertLessEqual(samples(before, name).keys(), samples(after, name).keys(), name)
        earlier = dict(sorted(of_topic.items())[:-1])
        self.assertLessEqual(earlier.items(), samples(history(node, topic="t"), "produced").items())
        console = Console(node.admin)
        self.assertEqual([name for name, _ in console.call("BusiestTopics", HOUR)], ["t"])
        [deletion] = [event for event in console.call("Events", HOUR) if event["kind"] == "topic"]
        self.assertRegex(deletion["authors"], "^User:ANONYMOUS from 127.0.0.1 with ottla")

    def test_a_corrupt_foreign_or_unwritable_file_costs_only_the_history(self):
        node, other = self.enterContext(Node()), self.enterContext(Node())
        fill(node)
        time_of(other, "Broker 1 started")
        other.stop()
        foreign = file_of(other).read_bytes()
        for content, why in (
            (b"", "unexpected end"),
            (foreign[:-1], "its checksum is wrong"),
            (b"\0\2" + foreign[2:], "unknown version 2"),
            (foreign, "another broker or cluster"),
            (bytes(11 << 20), "more than the limit"),
        ):
            node.stop()
            file_of(node).write_bytes(content)
            node.start()
            node.wait_for_log(why)
            time_of(node, "Broker 1 started")
            self.assertEqual(texts(node).count("Broker 1 started"), 1, why)
        pathlib.Path(f"{file_of(node)}.tmp").symlink_to("missing/file")
        node.restart("stop")
        node.wait_for_log("failed to save the console's history")
        self.assertEqual(cli(node, "consume", "t", "--from-beginning", "--max-messages", "1").stdout, b"secret\n")


class Events(unittest.TestCase):
    def test_a_full_disk_is_an_event_and_so_is_its_end_after_a_restart(self):
        with small_disk() as directory:
            # Whenever the journals take their space, enough is left to save the history.
            node = Node(f"ottla.disk.reserve.bytes={48 << 20}")
            os.rmdir(node.directory)
            node.directory, node.data, node.own_directory = directory, f"{directory}/data", False
            with node:
                space = os.statvfs(directory)
                ballast = pathlib.Path(directory, "ballast")
                ballast.write_bytes(bytes(space.f_bavail * space.f_frsize - (32 << 20)))
                full = f"The disk of {node.data} on broker 1 is full, and rejects writes"
                wait_until(lambda: full in texts(node))
                node.stop()
                ballast.unlink()
                node.start()
                wait_until(lambda: f"The disk of {node.data} on broker 1 has free space again" in texts(node))
                self.assertEqual(texts(node).count(full), 1)

    def test_a_lost_quorum_and_its_cause_have_their_own_times(self):
        cluster = self.enterContext(LocalCluster())
        first, second, third = cluster.nodes
        cli(cluster, "produce", "t", stdin=b"x\n")
        cli(cluster, "consume", "t", "--group", "g", "--from-beginning", "--max-messages", "1")
        wait_until(lambda: all(map(is_ready, cluster.nodes)))
        third.stop()
        time_of(first, "Broker 3 shut down")
        second.kill()
        causes = ("Broker 2 does not respond", "There is no active controller")
        times = [time_of(first, text) for text in causes]
        restarted = time.time()
        third.start()
        self.assertLess(max(times), restarted)
        wait_until(lambda: time_of(first, "There is an active controller again") >= restarted - 0.001)
        wait_until(lambda: time_of(first, "Broker 2 was fenced without a controlled shutdown") >= restarted - 0.001)

    def test_a_commit_that_waits_for_a_dead_replica_gets_a_retriable_error(self):
        cluster = LocalCluster()
        for node in cluster.nodes:
            node.overrides.append("offsets.commit.timeout.ms=600000")
        self.enterContext(cluster)
        cli(cluster, "produce", "t", stdin=b"x\n")
        cli(cluster, "consume", "t", "--group", "g", "--from-beginning", "--max-messages", "1")
        with contextlib.closing(Connection(cluster.nodes[0].port)) as client:
            coordinator = cluster.nodes[client.succeed("FindCoordinator", 3, {"key": "g"})["node_id"] - 1]
        for node in cluster.nodes:
            if node is not coordinator:
                node.kill()
        client = self.enterContext(contextlib.closing(Connection(coordinator.port, timeout=60)))
        topics = [{"name": "t", "partitions": [{"partition_index": 0, "committed_offset": 0}]}]
        client.request("OffsetCommit", 8, {"group_id": "g", "generation_id_or_member_epoch": -1, "topics": topics})
        client.socket.shutdown(socket.SHUT_WR)  # The broker then stops waiting.
        self.assertIn(client.response("OffsetCommit", 8)["topics"][0]["partitions"][0]["error_code"], COORDINATOR_BUSY)

    def test_a_summary_has_its_author_and_the_names_that_the_user_may_see(self):
        node = self.enterContext(SecuredCluster(1)).nodes[0]
        cli(node, "user", "set", "alice", stdin=b"wonderland\n")
        cli(node, "acl", "allow", "alice", "describe", "cluster", "group:g-11")
        configs = [{"name": "share.auto.offset.reset", "value": "earliest"}]
        resources = [{"resource_type": 32, "resource_name": f"g-{at:02}", "configs": configs} for at in range(40)]
        with contextlib.closing(Connection(node.port)) as client:
            client.succeed("IncrementalAlterConfigs", 1, {"resources": resources})
        console = Console(node.admin)
        wait_until(lambda: console.log_in("alice", "wonderland"))

        def seen():
            events = console.call("Events", HOUR)
            return [(one["text"], one.get("authors")) for one in events if one["kind"] == "setting"]

        text = "30 more groups changed: share.auto.offset.reset (among them g-11)"
        wait_until(lambda: seen() == [(text, "User:ANONYMOUS from 127.0.0.1 with wire")])

    def test_values_and_authors_need_their_rights_and_no_secret_is_kept(self):
        cluster = self.enterContext(SecuredCluster(2))
        first, second = cluster.nodes
        cli(first, "topic", "create", "orders", "--config", "retention.ms=60000")
        cli(first, "user", "set", "alice", stdin=b"wonderland\n")
        console = Console(first.admin)
        wait_until(lambda: console.log_in("alice", "wonderland"))

        def allow(*words):
            for node in cluster.nodes:
                cli(node, "acl", "allow", "alice", *words)

        def seen(node, text, call="Events"):
            result = console.call(call, HOUR | {"topic": "orders"}, node)
            events = result if call == "Events" else result["events"]
            return [(one.get("values"), one.get("authors")) for one in events if one["text"].startswith(text)]

        allow("describe", "topic:orders")
        client = self.enterContext(contextlib.closing(Connection(second.port)))
        client.client_id = "deploy"

        def alter(kind, resource, name, value):
            changed = {"resource_type": kind, "resource_name": resource, "configs": [{"name": name, "value": value}]}
            [result] = client.call("IncrementalAlterConfigs", 1, {"resources": [changed]})["responses"]
            self.assertEqual(result["error_code"], 0, result)

        alter(2, "orders", "retention.ms", "5000")
        alter(4, "2", "listener.name.later.ssl.key.password", "hush-hush")
        quota = {"entity": [{"entity_type": "user", "entity_name": "bob"}]}
        client.call("AlterClientQuotas", 1, {"entries": [quota | {"ops": [{"key": "request_percentage", "value": 7}]}]})
        topic, values = "Topic orders changed: retention.ms", "retention.ms: 60000 → 5000"
        author = "User:ANONYMOUS from 127.0.0.1 with deploy"
        wait_until(lambda: seen(1, topic) and seen(2, topic))
        self.assertEqual(seen(2, topic), [(None, None)])
        allow("describe_configs", "topic:orders")
        self.assertEqual(seen(2, topic), [(values, None)])
        allow("describe,describe_configs", "cluster")
        self.assertEqual((seen(1, topic), seen(2, topic)), ([(values, None)], [(values, author)]))
        self.assertEqual(seen(2, topic, "History"), [(None, None)], "a browser that may not read settings gets these")
        wait_until(lambda: seen(2, "The quota of user=bob") == [("request_percentage: (not set) → 7", author)])
        hidden = "listener.name.later.ssl.key.password: (not set) → (hidden)"
        wait_until(lambda: seen(2, "Broker 2 changed") == [(hidden, author)])
        second.stop()
        self.assertIn(hidden, run(OTTLA, "inspect", str(file_of(second))).stdout.decode())
        self.assertNotIn(b"hush-hush", file_of(second).read_bytes())


if __name__ == "__main__":
    unittest.main()
