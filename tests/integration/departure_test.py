# SPDX-License-Identifier: Apache-2.0
"""Brokers leave while topics are in the trash, by "Decommission a broker" and "Remove a node" of the manual."""

import re
import shutil
import subprocess
import unittest

from tests.integration.tiered import consume, produce
from tests.support.harness import OTTLA, Broker, LocalCluster, ask, cli, wait_until

LINES = [f"{number:0200}" for number in range(1000)]
LAST_COPY = "the last copy of the deleted topic orders"


def fill(cluster, topic, brokers, lines=LINES):
    """Two partitions on these brokers."""
    factor = str(len(brokers.split(",")))
    cli(cluster, "topic", "create", topic, "--partitions", "2", "--config=min.insync.replicas=1")
    cli(cluster, "topic", "reassign", topic, "--brokers", brokers, "--replication-factor", factor, "--execute")
    produce(cluster, topic, (f"{number}:{line}" for number, line in enumerate(lines)), "--key-separator", ":")


def said(cluster, line, code=0):
    done = cli(cluster, *line.split(), check=False)
    assert done.returncode == code, done.stderr.decode()
    return done.stderr.decode()


def in_sync(cluster, topic):
    return [sorted(map(int, re.findall(r"\d+", str(row["isr"])))) for row in ask(cluster, "topic", "describe", topic)]


def stop(cluster, *numbers):
    for number in numbers:
        cluster.nodes[number - 1].stop()
    wait_until(
        lambda: all(row["state"] == "fenced" for row in ask(cluster, "broker", "list") if row["broker"] in numbers)
    )


def set_aside(node):
    """Gives the first directory of the node a log that its metadata does not explain, as topic `found`."""
    with Broker() as other:
        cli(other, "topic", "create", "found")
        produce(other, "found", LINES)
        other.stop()
        node.stop()
        shutil.copytree(f"{other.data}/found-0", f"{node.data}/found-0")
    node.start()
    wait_until(lambda: [row["partitions"] for row in ask(node, "topic", "trash")] == [1])


class Departure(unittest.TestCase):
    def cluster_of(self, brokers):
        cluster = self.enterContext(LocalCluster())
        cli(cluster, "config", "alter", "brokers", "--set=ottla.balancer.disk.max.percent=100")
        for _ in range(brokers - 3):
            cluster.join()
        return cluster

    def expect_whole(self, cluster, topic, replicas, lines=LINES):
        wait_until(lambda: in_sync(cluster, topic) == [replicas] * 2)
        self.assertEqual(sorted(consume(cluster, topic)), lines)

    def test_the_last_broker_of_a_deleted_topic_is_not_called_empty(self):
        cluster = self.cluster_of(6)
        fill(cluster, "orders", "4,5,6")
        cli(cluster, "topic", "delete", "orders")
        wait_until(lambda: [row["brokers"] for row in ask(cluster, "topic", "trash")] == [[4, 5, 6]])
        self.assertIn(LAST_COPY, said(cluster, "broker decommission 4 5 6"))
        for number in (4, 5):
            text = said(cluster, f"broker decommission {number} --execute")
            self.assertIn("fewer copies of the deleted topic orders", text)
            self.assertIn("is empty: stop it", text)
        for line in ("broker decommission 6 --execute", "broker drain 6 --execute", "broker drain 6"):
            text = said(cluster, line, code=1)
            self.assertRegex(text, f"{LAST_COPY} .*topic undelete orders.*topic purge orders.*--accept-loss")
            self.assertNotIn("stop it", text)
        goal = next(row for row in ask(cluster, "cluster", "balancer") if row["goal"] == "decommission")
        self.assertEqual(goal["state"], "waiting")
        self.assertIn(LAST_COPY, goal["why"])
        self.assertIn(LAST_COPY, said(cluster, "broker decommission 6 --execute --accept-loss"))

        stop(cluster, 4, 5)
        cli(cluster, "topic", "undelete", "orders")
        self.assertIn("is empty: stop it", said(cluster, "broker decommission 6 --execute"))
        stop(cluster, 6)
        self.expect_whole(cluster, "orders", [1, 2, 3])

    def test_a_topic_comes_back_with_three_replicas_after_two_of_its_brokers_have_left(self):
        cluster = self.cluster_of(5)
        fill(cluster, "orders", "1,4,5")
        cli(cluster, "topic", "alter", "orders", "--config=min.insync.replicas=2")
        cli(cluster, "topic", "delete", "orders")
        for number in (4, 5):
            self.assertIn("fewer copies", said(cluster, f"broker drain {number} --execute"))
            stop(cluster, number)
        self.assertIn("of broker 4 are unknown: it is down", said(cluster, "broker unregister 4"))
        cli(cluster, "topic", "undelete", "orders")
        self.expect_whole(cluster, "orders", [1, 2, 3])
        cli(cluster, "broker", "unregister", "5")

    def test_a_broker_that_is_down_is_named_and_blocks_nothing(self):
        cluster = self.cluster_of(4)
        fill(cluster, "orders", "4")
        cli(cluster, "topic", "delete", "orders")
        wait_until(lambda: [row["brokers"] for row in ask(cluster, "topic", "trash")] == [[4]])
        self.assertIn(LAST_COPY, said(cluster, "config alter broker 4 --set cordoned.log.dirs=*"))
        stop(cluster, 4)
        for line in ("drain 4 --execute", "decommission 4 --execute", "unregister 4"):
            self.assertRegex(said(cluster, f"broker {line}"), "deleted topic orders .* but broker 4 may")
        cluster.nodes[3].start()
        cli(cluster, "topic", "undelete", "orders")
        self.assertEqual(sorted(consume(cluster, "orders")), LINES)

    def test_topics_are_deleted_and_undeleted_in_the_middle_of_a_drain(self):
        cluster = self.cluster_of(4)
        large = [f"{number:020000}" for number in range(400)]
        fill(cluster, "back", "4")
        fill(cluster, "large", "4", large)
        fill(cluster, "orders", "4")
        cli(cluster, "topic", "delete", "back")
        words = [OTTLA, *"broker drain 4 --execute --at-once 2 --throttle 1K --bootstrap-server".split()]
        with subprocess.Popen([*words, cluster.address], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as drain:
            self.addCleanup(drain.kill)
            wait_until(lambda: ask(cluster, "topic", "moves"))
            cli(cluster, "topic", "delete", "orders")
            cli(cluster, "topic", "undelete", "back")
            self.assertIsNone(drain.poll())
            wait_until(lambda: cli(cluster, "topic", "moves", "--throttle", "off") and drain.poll() is not None)
            text = drain.stderr.read().decode()
        self.assertEqual(drain.returncode, 1, text)
        self.assertIn("first of topic back: moving them too", text)
        self.assertIn(LAST_COPY, text.splitlines()[-1])
        cli(cluster, "topic", "purge", "orders")
        said(cluster, "broker drain 4 --execute")
        stop(cluster, 4)
        cli(cluster, "broker", "unregister", "4")
        self.assertEqual(sorted(consume(cluster, "back")), LINES)
        self.assertEqual(sorted(consume(cluster, "large")), large)

    def test_logs_that_were_set_aside_count(self):
        cluster = self.cluster_of(4)
        set_aside(cluster.nodes[3])
        last_copy = "the last copy of the set-aside logs of topic found"
        self.assertIn(last_copy, said(cluster, "broker decommission 4 --execute", code=1))
        wait_until(lambda: any(last_copy in row["why"] for row in ask(cluster, "cluster", "balancer")))
        cli(cluster, "topic", "undelete", "found")
        said(cluster, "broker decommission 4 --execute")
        stop(cluster, 4)
        self.assertEqual(consume(cluster, "found"), LINES)


if __name__ == "__main__":
    unittest.main()
