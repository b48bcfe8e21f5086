# SPDX-License-Identifier: Apache-2.0
"""The balancer's commands, throttle and metrics on real nodes. tests/suites/cluster has it under load."""

import time
import unittest
import urllib.request

from tests.support.harness import LocalCluster, ask, cli, wait_until

MEBI = 1 << 20


def configure(cluster, *pairs):
    cli(cluster, "config", "alter", "brokers", *(f"--set=ottla.balancer.{pair}" for pair in pairs))


def goals(cluster):
    return {row["goal"]: row for row in ask(cluster, "cluster", "balancer")}


def replica_counts(cluster):
    return [row["replicas"] for row in ask(cluster, "broker", "list")]


def metric(node, series):
    with urllib.request.urlopen(f"http://{node.host}:{node.admin}/metrics") as page:
        return sum(int(line.split()[-1]) for line in page if line.startswith(series.encode()))


class Balancer(unittest.TestCase):
    def test_a_broker_is_filled_and_decommissioned_through_a_failover(self):
        cluster = self.enterContext(LocalCluster())
        configure(cluster, "interval.ms=100", "disk.max.percent=100", f"bytes.per.second={6 * MEBI}")
        cli(cluster, "topic", "create", "t", "--partitions", "4")
        for index in "0123":
            cli(cluster, "produce", "t", "--partition", index, stdin=(b"x" * 1023 + b"\n") * 4096)
        for words, code, why in (
            ("3 --execute", 1, "t-0 needs 3 brokers"),
            ("9", 1, "not registered"),
            ("3 --cancel", 1, "not being decommissioned"),
            ("x", 2, "not a broker id"),
        ):
            done = cli(cluster, "broker", "decommission", *words.split(), check=False)
            self.assertEqual(done.returncode, code)
            self.assertIn(why, done.stderr.decode())

        cluster.join()
        self.assertEqual([row["state"] for row in goals(cluster).values()], ["reached"] * 2 + ["off"] * 3)
        wait_until(lambda: goals(cluster)["balance"]["bytes_left"] > 12 * MEBI)
        configure(cluster, "mode=full")
        wait_until(lambda: goals(cluster)["balance"]["state"] == "reached")
        self.assertEqual(
            [(row["replicas"], row["preferred_leaders"]) for row in ask(cluster, "broker", "list")], [(3, 1)] * 4
        )

        self.assertEqual(len(ask(cluster, "broker", "decommission", "4")), 3)
        configure(cluster, "bytes.per.second=1000")
        cli(cluster, "broker", "decommission", "4", "--execute", "--no-wait")
        running = 'ottla_balancer_running_moves{goal="decommission"}'
        wait_until(lambda: sum(metric(node, running) for node in cluster.nodes) == 3)
        next(node for node in cluster.nodes if metric(node, running)).restart("kill")
        self.assertEqual([row["state"] for row in ask(cluster, "cluster", "balancer", "--moves")], ["running"] * 3)
        cli(cluster, "broker", "decommission", "4", "--cancel")
        wait_until(lambda: replica_counts(cluster) == [3] * 4)

        configure(cluster, f"bytes.per.second={3 * MEBI}")
        began = time.monotonic()
        self.assertIn(b"broker 4 is empty", cli(cluster, "broker", "decommission", "4", "--execute").stderr)
        self.assertGreater(time.monotonic() - began, 1)
        cli(cluster, "topic", "create", "later", "--partitions", "4")
        wait_until(lambda: replica_counts(cluster) == [8, 8, 8, 0])
        self.assertEqual(cli(cluster, "consume", "t", "--to-end").stdout.count(b"\n"), 4 * 4096)


if __name__ == "__main__":
    unittest.main()
