# SPDX-License-Identifier: Apache-2.0
"""What an operator does to a cluster of three, as docs/OPERATIONS.md tells it: look, grow, level, drain, take away.

It covers app/cluster_command, app/quorum_command, app/broker_command, app/topic_moves and app/moving.
It covers client/administration.
"""
import re
import shutil
import signal
import subprocess
import unittest
import urllib.request

from tests.support.harness import OTTLA, LocalCluster, ask, cli, is_ready, states, wait_until


def replicas(cluster, topic):
    return [sorted(map(int, row["replicas"].split(","))) for row in ask(cluster, "topic", "describe", topic)]


class ClusterCommands(unittest.TestCase):
    def test_a_cluster_grows_is_levelled_and_loses_a_broker_again(self):
        with LocalCluster() as cluster:
            cli(cluster, "topic", "create", "t", "--partitions", "8")
            lines = "".join(f"record {number}\n" for number in range(500)).encode()
            cli(cluster, "produce", "t", stdin=lines)
            wait_until(lambda: set(states(cluster).values()) == {"good"})
            self.assertEqual(len(ask(cluster, "quorum", "describe")), 3)

            fourth = cluster.join()
            plan = ask(cluster, "topic", "balance", "t")
            self.assertEqual(sum(row["copies"] for row in plan), 6)
            self.assertEqual(replicas(cluster, "t"), [[1, 2, 3]] * 8)  # A plan moves nothing.
            cli(cluster, "topic", "balance", "t", "--execute", "--at-once", "3")
            shares = {row["broker"]: row["replicas"] for row in ask(cluster, "broker", "list")}
            self.assertEqual(shares[4], 6)
            wait_until(lambda: is_ready(fourth))

            early = cli(cluster, "broker", "unregister", "4", check=False)
            self.assertIn(b"broker 4 is still running and would register again: stop it first", early.stderr)
            cli(cluster, "broker", "drain", "4", "--execute")
            self.assertEqual(replicas(cluster, "t"), [[1, 2, 3]] * 8)
            fourth.stop()
            wait_until(lambda: {row["broker"]: row["state"] for row in ask(cluster, "broker", "list")}[4] == "fenced")
            cli(cluster, "broker", "unregister", "4")
            self.assertEqual([row["broker"] for row in ask(cluster, "broker", "list")], [1, 2, 3])
            read = cli(cluster, "consume", "t", "--from-beginning", "--max-messages", "500").stdout
            self.assertEqual(sorted(read.splitlines()), sorted(lines.splitlines()))

    def test_a_dead_broker_is_drained_of_all_that_has_a_leader(self):
        with LocalCluster() as cluster:
            fourth = cluster.join()
            wait_until(lambda: is_ready(fourth))
            cli(cluster, "topic", "create", "single", "--partitions", "4", "--replication-factor", "1")
            cli(cluster, "topic", "create", "triple", "--partitions", "4")
            lost = replicas(cluster, "single").index([4])
            fourth.kill()
            wait_until(lambda: states(cluster)["leaders"] != "good")
            drained = cli(cluster, "broker", "drain", "4", "--execute", "--at-once", "1", check=False)
            self.assertEqual(drained.returncode, 1)
            self.assertIn(b"single-%d stays on 4: the partition has no leader" % lost, drained.stderr)
            wait_until(lambda: replicas(cluster, "triple") == [[1, 2, 3]] * 4)
            self.assertEqual(ask(cluster, "topic", "reassign", "--cancel"), [])

    def test_a_partition_that_is_under_way_keeps_its_number_of_replicas(self):
        with LocalCluster() as cluster:
            fourth = cluster.join()
            wait_until(lambda: is_ready(fourth))
            cli(cluster, "topic", "create", "t", "--replication-factor", "1")
            cli(cluster, "topic", "reassign", "t", "--brokers", "1", "--execute")
            fourth.process.send_signal(signal.SIGSTOP)  # Not fenced yet, and it copies nothing.
            words = ["topic", "reassign", "t", "--brokers", "4", "--execute", "--bootstrap-server", cluster.address]
            with subprocess.Popen([OTTLA, *words], stdout=subprocess.DEVNULL) as moving:
                try:
                    wait_until(lambda: replicas(cluster, "t") == [[1, 4]])
                    plans = [ask(cluster, "broker", "drain", broker) for broker in "14"]
                finally:
                    moving.kill()
                    fourth.process.send_signal(signal.SIGCONT)
            self.assertEqual([[row["new_replicas"].count(",") for row in plan] for plan in plans], [[0], [0]])

    def test_a_node_is_missed_and_leads_again_when_it_is_back(self):
        with LocalCluster() as cluster:
            cli(cluster, "topic", "create", "t", "--partitions", "6")
            victim = cluster.nodes[2]
            victim.kill()
            wait_until(lambda: states(cluster)["brokers"] == "weak")
            self.assertEqual(states(cluster)["leaders"], "good")
            self.assertNotIn(3, [row["leader"] for row in ask(cluster, "topic", "describe", "t")])
            victim.start()
            wait_until(lambda: is_ready(victim))
            cli(cluster, "topic", "elect-leaders", "t")
            self.assertEqual([row["leader"] for row in ask(cluster, "topic", "describe", "t")].count(3), 2)
            self.assertEqual(set(states(cluster).values()), {"good"})

    def test_a_node_without_a_majority_of_controllers_says_so(self):
        with LocalCluster() as cluster:
            for node in cluster.nodes[:2]:
                node.kill()
            wait_until(lambda: not is_ready(cluster.nodes[2]))
            with urllib.request.urlopen(f"http://127.0.0.1:{cluster.nodes[2].admin}/metrics", timeout=5) as page:
                self.assertIn(b"\nottla_controller_known 0\n", page.read())
            cluster.nodes[0].start()
            wait_until(lambda: is_ready(cluster.nodes[0]))

    def test_a_rolling_restart_goes_on_when_the_last_node_is_ready(self):
        with LocalCluster() as cluster:
            cli(cluster, "topic", "create", "t", "--partitions", "3")
            written = []
            for node in cluster.nodes:
                node.stop()
                written += [f"without {node.number}: {number}" for number in range(100)]
                cli(cluster, "produce", "t", stdin="".join(f"{line}\n" for line in written[-100:]).encode())
                node.start()
                wait_until(lambda: is_ready(node))
                self.assertEqual(states(cluster)["replicas"], "good")
            read = cli(cluster, "consume", "t", "--from-beginning", "--max-messages", "300").stdout.decode().splitlines()
            self.assertEqual(sorted(read), sorted(written))

    def test_a_node_with_an_empty_disk_is_filled_and_then_as_good_as_any(self):
        with LocalCluster() as cluster:
            cli(cluster, "topic", "create", "t", "--partitions", "6")
            cli(cluster, "produce", "t", stdin=b"".join(b"record %d\n" % number for number in range(300)))
            node = cluster.nodes[2]
            node.kill()
            shutil.rmtree(node.data)
            _, ended = node.spawn()
            self.assertTrue(ended.wait(60))
            told = re.search(r"start with --override (ottla.lost.directories=\S+) to recreate", node.lines[-1])
            node.overrides.append(told.group(1))
            node.start()
            wait_until(lambda: is_ready(node))
            for other in cluster.nodes[:2]:
                other.kill()
            for other in cluster.nodes[:2]:
                other.start()
            wait_until(lambda: all(map(is_ready, cluster.nodes)))
            read = cli(cluster, "consume", "t", "--from-beginning", "--max-messages", "300").stdout
            self.assertEqual(len(set(read.splitlines())), 300)

    def test_what_cannot_be_done_is_refused_in_one_sentence(self):
        with LocalCluster() as cluster:
            cli(cluster, "topic", "create", "t")
            for words, why in [
                (("broker", "drain", "3"), b"t-0 needs 3 brokers, but only 2 are available"),
                (("broker", "drain", "9"), b"broker 9 is not registered"),
                (("topic", "reassign", "t", "--brokers", "1,9"), b"broker 9 is not registered or is fenced"),
                (("topic", "balance", "nonsense"), b"topic nonsense does not exist"),
                (("quorum", "remove-voter", "9"), b"9 is not a voter"),
                (("quorum", "add-voter", "1", "localhost:1"), b"controller 1 is already a voter"),
            ]:
                refused = cli(cluster, *words, check=False)
                self.assertEqual((refused.returncode, refused.stderr.count(b"\n")), (1, 1), refused.stderr)
                self.assertIn(why, refused.stderr)
            for words in [("broker", "drain", "x"), ("topic", "reassign", "t"), ("topic", "elect-leaders", "--unclean"),
                          ("quorum", "add-voter", "4"), ("cluster",)]:
                self.assertEqual(cli(cluster, *words, check=False).returncode, 2, words)


if __name__ == "__main__":
    unittest.main()
