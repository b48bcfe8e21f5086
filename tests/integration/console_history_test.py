# SPDX-License-Identifier: Apache-2.0
"""The console's history: what outlasts a restart, what its events say, and who may see that."""

import contextlib
import os
import pathlib
import unittest

from console_client import Console, Node, SecuredCluster
from console_test import fill
from disk_full_test import small_disk
from harness import OTTLA, cli, run
from local_cluster import wait_until
from messages import Connection

HOUR = {"spanMs": 3_600_000}


def history(node, **params):
    return Console(node.admin).call("History", HOUR | params)


def texts(node):
    return [event["text"] for event in history(node)["events"]]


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
        wait_until(lambda: samples(history(node), "cpu"))
        before, of_topic = history(node), samples(history(node, topic="t"), "produced")
        self.assertTrue(any(samples(before, "requests").values()))
        self.assertEqual(set(samples(before, "brokers").values()), {1})
        for retention in (1, 2):  # The stop comes before the second change would be looked at.
            cli(node, "config", "alter", "topic", "gone", "--set", f"retention.ms={retention}")
        node.restart("stop")
        wait_until(lambda: texts(node).count("Broker 1 started") == 2)
        changes = [event for event in Console(node.admin).call("Events", HOUR) if event["kind"] == "setting"]
        self.assertTrue(changes[-1]["values"].endswith("→ 2"), changes)
        cli(node, "topic", "delete", "gone")
        wait_until(lambda: b"Topic gone was deleted" in file_of(node).read_bytes())
        node.restart("kill")
        wait_until(lambda: texts(node).count("Broker 1 started") == 3)
        after = history(node)
        self.assertEqual(after["startedAt"], before["startedAt"])
        for name in ("produced", "requests", "cpu", "connections", "diskUse"):
            # The restarted process may add a sample to the last step.
            earlier = dict(sorted(samples(before, name).items())[:-1])
            self.assertLessEqual(earlier.items(), samples(after, name).items(), name)
            self.assertLessEqual(samples(before, name).keys(), samples(after, name).keys(), name)
        self.assertLessEqual(of_topic.items(), samples(history(node, topic="t"), "produced").items())
        console = Console(node.admin)
        self.assertEqual([name for name, _ in console.call("BusiestTopics", HOUR)], ["t"])
        [deletion] = [event for event in console.call("Events", HOUR) if event["kind"] == "topic"]
        self.assertRegex(deletion["authors"], "^User:ANONYMOUS from 127.0.0.1 with ottla")

    def test_a_corrupt_foreign_or_unwritable_file_costs_only_the_history(self):
        node, other = self.enterContext(Node()), self.enterContext(Node())
        fill(node)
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
            self.assertEqual(texts(node).count("Broker 1 started"), 1, why)
        pathlib.Path(f"{file_of(node)}.tmp").symlink_to("missing/file")
        node.restart("stop")
        node.wait_for_log("failed to save the console's history")
        self.assertEqual(cli(node, "consume", "t", "--from-beginning", "--max-messages", "1").stdout, b"secret\n")


class Events(unittest.TestCase):
    def test_a_full_disk_is_an_event(self):
        with small_disk() as directory:
            node = Node()
            os.rmdir(node.directory)
            node.directory, node.data, node.own_directory = directory, f"{directory}/data", False
            with node:
                space = os.statvfs(directory)
                ballast = pathlib.Path(directory, "ballast")
                ballast.write_bytes(bytes(space.f_bavail * space.f_frsize - (10 << 20)))
                full = f"The disk of {node.data} on broker 1 is full, and rejects writes"
                wait_until(lambda: full in texts(node))
                ballast.unlink()
                wait_until(lambda: f"The disk of {node.data} on broker 1 has free space again" in texts(node))
                self.assertEqual(texts(node).count(full), 1)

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
        self.assertEqual(seen(2, "Broker 2 changed"), [(hidden, author)])
        second.stop()
        self.assertIn(hidden, run(OTTLA, "inspect", str(file_of(second))).stdout.decode())
        self.assertNotIn(b"hush-hush", file_of(second).read_bytes())


if __name__ == "__main__":
    unittest.main()
