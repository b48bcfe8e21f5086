# SPDX-License-Identifier: Apache-2.0
"""Cordoned directories and brokers, the throttle of moves between directories, and leaders after a restart.

It covers config/cordoned.
"""

import contextlib
import os
import shutil
import struct
import time
import unittest

from tests.integration.wire import Wire, text
from tests.support.harness import Broker, LocalCluster, ask, cli, is_ready, wait_until

ALTER_REPLICA_LOG_DIRS = 34
INVALID_REPLICA_ASSIGNMENT = 39
THROTTLE = "replica.alter.log.dirs.io.max.bytes.per.second"


def alter(target, broker, *words):
    return cli(target, "config", "alter", "broker", str(broker), *words, check=False)


def brokers_of(cluster, topic):
    return {int(one) for row in ask(cluster, "topic", "describe", topic) for one in row["replicas"].split(",")}


def move(broker, topic, partitions, directory):
    """The error code for the last partition."""
    body = struct.pack(">i", 1) + text(directory) + struct.pack(">i", 1) + text(topic)
    body += struct.pack(f">i{len(partitions)}i", len(partitions), *partitions)
    with contextlib.closing(Wire(broker.port)) as connection:
        connection.send(ALTER_REPLICA_LOG_DIRS, 1, body)
        return struct.unpack(">h", connection.receive()[1][-2:])[0]


def partitions_in(directory, topic):
    return sorted(name for name in os.listdir(directory) if name.startswith(topic + "-") and "." not in name)


def with_two_directories(*overrides):
    broker = Broker(*overrides)
    first, second = broker.data, broker.data + "-2"
    broker.overrides.append(f"log.dirs={first},{second}")
    return broker, first, second


class Cordon(unittest.TestCase):
    def test_a_cordoned_broker_gets_no_new_partitions_until_it_is_uncordoned(self):
        with LocalCluster() as cluster:
            self.assertEqual(alter(cluster, 2, "--set", "cordoned.log.dirs=*").returncode, 0)
            cli(cluster, "topic", "create", "t", "--partitions", "9", "--replication-factor", "2")
            self.assertEqual(brokers_of(cluster, "t"), {1, 3})
            self.assertEqual([row["cordoned"] for row in ask(cluster, "broker", "list")], [False, True, False])
            refused = cli(cluster, "topic", "create", "triple", check=False)
            self.assertIn(b"1 of the 3 registered brokers are cordoned", refused.stderr)
            cli(cluster, "produce", "t", stdin=b"one\n")
            cli(cluster, "consume", "t", "--group", "g", "--from-beginning", "--max-messages", "1")
            self.assertEqual(brokers_of(cluster, "__consumer_offsets"), {1, 3})

            alter(cluster, 2, "--unset", "cordoned.log.dirs")
            wait_until(lambda: cli(cluster, "topic", "create", "triple", check=False).returncode == 0)
            wait_until(lambda: brokers_of(cluster, "__consumer_offsets") == {1, 2, 3})

    def test_a_new_broker_with_the_id_of_a_removed_one_is_not_cordoned(self):
        with LocalCluster() as cluster:
            fourth = cluster.join()
            cli(cluster, "broker", "drain", "4", "--execute")
            fourth.stop()
            wait_until(lambda: cli(cluster, "broker", "unregister", "4", check=False).returncode == 0)
            shutil.rmtree(fourth.data)
            fourth.start()
            wait_until(lambda: [row["cordoned"] for row in ask(cluster, "broker", "list")] == [False] * 4)

    def test_a_cordoned_directory_gets_neither_new_nor_moved_replicas(self):
        broker, first, second = with_two_directories()
        broker.overrides.append(f"cordoned.log.dirs={second}")
        with broker:
            cli(broker, "topic", "create", "t", "--partitions", "6")
            wait_until(lambda: len(partitions_in(first, "t")) == 6)
            self.assertEqual(move(broker, "t", [0], second), INVALID_REPLICA_ASSIGNMENT)
            refused = alter(broker, 1, "--set", "cordoned.log.dirs=/elsewhere")
            self.assertIn(b"/elsewhere is not a log directory of this broker", refused.stderr)

            self.assertEqual(alter(broker, 1, "--set", f"cordoned.log.dirs={first}").returncode, 0)
            cli(broker, "topic", "create", "u", "--partitions", "6")
            wait_until(lambda: len(partitions_in(second, "u")) == 6)
            self.assertEqual(move(broker, "t", [0], second), 0)


class Throttle(unittest.TestCase):
    def test_all_moves_of_a_broker_share_the_rate_and_follow_a_change(self):
        broker, first, second = with_two_directories("ottla.shards=2", f"{THROTTLE}=4000000")
        with broker:
            alter(broker, 1, "--set", f"cordoned.log.dirs={second}")
            cli(broker, "topic", "create", "t", "--partitions", "4")
            alter(broker, 1, "--unset", "cordoned.log.dirs")
            cli(broker, "produce", "t", stdin=(b"x" * 9999 + b"\n") * 800)
            began = time.monotonic()
            self.assertEqual(move(broker, "t", range(4), second), 0)
            wait_until(lambda: len(partitions_in(second, "t")) == 4)
            self.assertGreater(time.monotonic() - began, 1.7)

            alter(broker, 1, "--set", f"{THROTTLE}=1")
            self.assertEqual(move(broker, "t", range(4), first), 0)
            alter(broker, 1, "--set", f"{THROTTLE}=1000000000")
            wait_until(lambda: len(partitions_in(first, "t")) == 4)
            self.assertEqual(len(cli(broker, "consume", "t", "--from-beginning", "--max-messages", "800").stdout), 8e6)


class Leaders(unittest.TestCase):
    def test_a_restarted_broker_leads_again_without_the_interval_of_five_minutes(self):
        with LocalCluster() as cluster:
            cli(cluster, "topic", "create", "t", "--partitions", "6")
            for node, how in zip(cluster.nodes[:2], ("stop", "kill"), strict=True):
                node.restart(how)
                wait_until(lambda node=node: is_ready(node))
                wait_until(
                    lambda: sorted(r["leader"] for r in ask(cluster, "topic", "describe", "t")) == [1, 1, 2, 2, 3, 3]
                )


if __name__ == "__main__":
    unittest.main()
