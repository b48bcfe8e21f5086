# SPDX-License-Identifier: Apache-2.0
"""A quorum whose voters change, as docs/OPERATIONS.md tells it: node 1 founds the cluster alone, and 2 and 3 join it."""
import contextlib
import json
import re
import shutil
import signal
import unittest

from tests.integration.agreement_test import create_on
from tests.integration.wire import Wire, batch
from tests.support.harness import LocalCluster, ask, cli, is_ready, states, wait_until

AUTO_JOIN = "controller.quorum.auto.join.enable=true"
RECORDS = [b"record %d" % number for number in range(300)]


class FoundedAlone(LocalCluster):
    def __init__(self, *joining):
        self.joining = joining
        super().__init__()

    def quorum_settings(self, number, ports):
        return [] if number == 1 else [f"controller.quorum.bootstrap.servers=127.0.0.1:{ports[0] + 1}", *self.joining]


def controller_address(node):
    return f"127.0.0.1:{node.port + 1}"


def quorum(node):
    """The rows of `quorum describe`; none while nobody leads."""
    done = cli(node, "quorum", "describe", "--output", "json", "--timeout-ms", "2000", check=False)
    return json.loads(done.stdout) if done.returncode == 0 else []


def having(node, *roles):
    return sorted(row["node"] for row in quorum(node) if row["role"] in roles)


def voters(node):
    return having(node, "leader", "voter")


def logged(node, words):
    return [line for line in node.lines if words in line]


class DynamicQuorum(unittest.TestCase):
    def write(self, node, records):
        cli(node, "produce", "t", stdin=b"".join(record + b"\n" for record in records))

    def expect_records(self, node, records):
        read = cli(node, "consume", "t", "--from-beginning", "--max-messages", str(len(records))).stdout
        self.assertEqual(sorted(read.splitlines()), sorted(records))

    def remove_voter(self, node, number):
        """It is refused for the first ten seconds of the voter's silence."""
        def is_removed():
            done = cli(node, "quorum", "remove-voter", str(number), check=False)
            self.assertTrue(done.returncode == 0 or b"stop it and wait" in done.stderr, done.stderr)
            return done.returncode == 0
        wait_until(is_removed)

    def test_it_grows_by_itself_and_then_does_without_its_founder(self):
        with FoundedAlone(AUTO_JOIN) as cluster:
            founder, second, _ = cluster.nodes
            wait_until(lambda: voters(second) == [1, 2, 3])
            cli(second, "topic", "create", "t", "--partitions", "3")
            founder.kill()
            wait_until(lambda: having(second, "leader") in ([2], [3]))
            self.write(second, RECORDS)
            self.expect_records(second, RECORDS)

    def test_a_founder_that_is_cut_off_no_longer_acknowledges_as_the_sole_voter(self):
        with FoundedAlone() as cluster, contextlib.closing(Wire(cluster.nodes[0].port)) as wire:
            founder, *others = cluster.nodes
            wait_until(lambda: having(founder, "observer") == [2, 3])
            create_on(founder, "t", [1, 2, 3], min_isr=2)
            wait_until(lambda: wire.produce("t", batch([b"as the sole voter"]), acks=1)[0] == 0)
            for node in others:
                cli(founder, "quorum", "add-voter", str(node.number), controller_address(node))
            self.assertEqual(voters(founder), [1, 2, 3])
            for node in others:
                node.process.send_signal(signal.SIGSTOP)
            try:
                wait_until(lambda: wire.produce("t", batch([b"alone"]), acks=1)[0] != 0, 20, what="an error")
            finally:
                for node in others:
                    node.process.send_signal(signal.SIGCONT)

    def test_voters_are_added_and_removed_by_hand(self):
        with FoundedAlone() as cluster:
            founder, second, third = cluster.nodes
            wait_until(lambda: having(founder, "observer") == [2, 3])
            self.assertEqual(voters(founder), [1])
            added = cli(founder, "quorum", "add-voter", "2", controller_address(second))
            self.assertIn(b"two voters cannot tolerate the failure of either", added.stderr)
            self.assertEqual(ask(founder, "quorum", "add-voter", "3", controller_address(third)),
                             [{"added": 3, "voters": 3}])
            for node in cluster.nodes:
                refused = cli(founder, "quorum", "remove-voter", str(node.number), check=False)
                self.assertEqual(refused.returncode, 1)
                self.assertIn(b"controller %d is still running" % node.number, refused.stderr)
            self.assertEqual(voters(founder), [1, 2, 3])

            founder.stop()
            wait_until(lambda: having(second, "leader") in ([2], [3]))
            self.remove_voter(second, 1)
            self.assertEqual(voters(second), [2, 3])
            cli(second, "topic", "create", "t", "--replication-factor", "2")

            # UnregisterController (controller/controller_removal), through both brokers.
            def error_of_unregister(node, number):
                return cli(node, "quorum", "unregister", str(number), check=False).stderr
            self.assertIn(b"needs metadata.version 33", error_of_unregister(second, 1))
            cli(second, "feature", "upgrade", "metadata.version=33")
            self.assertIn(b"is the active controller", error_of_unregister(third, *having(second, "leader")))
            self.assertEqual(ask(second, "quorum", "unregister", "1"), [{"unregistered": 1}])
            self.assertIn(b"Controller 1 is not registered", error_of_unregister(third, 1))

    def test_a_founder_with_an_empty_disk_harms_nobody_and_comes_back(self):
        with FoundedAlone(AUTO_JOIN) as cluster:
            founder, *others = cluster.nodes
            wait_until(lambda: voters(founder) == [1, 2, 3])
            cli(founder, "topic", "create", "t", "--partitions", "6")
            self.write(founder, RECORDS[:200])
            for node in cluster.nodes:
                node.kill()
            shutil.rmtree(founder.data)
            founder.start()
            for node in others:
                node.spawn()

            wait_until(lambda: all(having(node, "leader") in ([2], [3]) for node in others), limit=30)
            wait_until(lambda: logged(founder, "has created a second cluster"))
            wait_until(lambda: states(others[0])["leaders"] == "good")
            self.write(others[0], RECORDS[200:])
            for node in others:
                self.expect_records(node, RECORDS)

            self.bring_back(founder, others)
            for node in others:
                self.assertEqual(logged(node, "registering again"), [])
            # Its vote and its replicas count.
            cli(founder, "topic", "elect-leaders", "t")
            others[0].kill()
            wait_until(lambda: having(founder, "leader") in ([1], [3]))
            self.assertIn(1, [row["leader"] for row in ask(founder, "topic", "describe", "t")])
            self.expect_records(founder, RECORDS)

    def bring_back(self, founder, others):
        """What its log advises, then "A controller's disk was replaced" and "In its place"."""
        founder.stop()
        shutil.rmtree(founder.data)
        founder.overrides.append("controller.quorum.bootstrap.servers=" + ",".join(map(controller_address, others)))
        _, ended = founder.spawn()
        self.assertTrue(ended.wait(60))
        founder.overrides.append(re.search(r"--override (ottla.lost.directories=\S+) to ", founder.lines[-1])[1])
        founder.start()
        self.remove_voter(others[0], 1)
        cli(others[0], "quorum", "add-voter", "1", controller_address(founder))
        self.assertEqual(voters(founder), [1, 2, 3])
        wait_until(lambda: is_ready(founder) and set(states(founder).values()) == {"good"})


if __name__ == "__main__":
    unittest.main()
