# SPDX-License-Identifier: Apache-2.0
"""What the commands, the health routes, the metrics and the log say when a cluster is in trouble.

It covers app/cli/take_survey, node/node_report and node/address_check.
"""

import json
import signal
import socket
import unittest
import urllib.error
import urllib.request

from tests.support.harness import Broker, LocalCluster, ask, cli, free_port, is_ready, states, wait_until


def page(node, path):
    try:
        with urllib.request.urlopen(f"http://{node.host}:{node.admin}{path}", timeout=10) as response:
            return response.read().decode()
    except urllib.error.HTTPError as error:
        return error.read().decode()


def rows(done, key):
    return {row[key]: row for row in json.loads(done.stdout)}


def health(target):
    done = cli(target, "cluster", "health", "--output", "json", check=False)
    return done.returncode, rows(done, "check")


def warnings(node, words):
    return [line for line in node.lines if words in line and " W " in line]


def split_by_role(cluster):
    leader = next(row["node"] for row in ask(cluster, "quorum", "describe") if row["role"] == "leader")
    return cluster.nodes[leader - 1], [node for node in cluster.nodes if node.number != leader]


class LostQuorum(unittest.TestCase):
    def expect_truth(self, survivor, dead):
        code, checks = health(survivor)
        self.assertEqual(code, 1)
        for check in ("controller", "brokers", "leaders", "replicas", "addresses"):
            self.assertEqual(checks[check]["state"], "broken", checks[check])
        self.assertNotEqual(checks["voters"]["state"], "good")
        listed = rows(cli(survivor, "broker", "list", "--output", "json"), "broker")
        self.assertEqual(listed[survivor.number]["state"], "live")
        for node in dead:
            self.assertIn(listed[node.number]["state"], ("unreachable", "fenced"))

        wait_until(lambda: warnings(survivor, "no active controller for"))
        described = cli(survivor, "quorum", "describe", "--output", "json", "--timeout-ms", "1000", check=False)
        self.assertEqual(described.returncode, 1)
        self.assertIn(b"a majority of the voters (1, 2, 3) is down", described.stderr)
        roles = {number: row["role"] for number, row in rows(described, "node").items()}
        self.assertEqual(roles, {survivor.number: "voter"} | {node.number: "unreachable" for node in dead})
        self.assertIn(b"may be stale", cli(survivor, "topic", "describe", "t").stderr)
        created = cli(survivor, "topic", "create", "u", "--timeout-ms", "1000", check=False)
        self.assertIn(b"has no active controller", created.stderr)
        self.assertIn("\nottla_cluster_offline_partitions NaN\n", page(survivor, "/metrics"))

    def test_the_active_controller_is_not_trusted_right_after_it_lost_both_followers(self):
        with LocalCluster() as cluster:
            cli(cluster, "topic", "create", "t", "--partitions", "6")
            leader, followers = split_by_role(cluster)
            for node in followers:
                node.process.kill()
            self.assertEqual(cli(leader, "quorum", "describe", check=False).returncode, 1)
            self.expect_truth(leader, followers)
            for node in followers:
                node.spawn()
            wait_until(lambda: set(states(cluster).values()) == {"good"})
            self.assertIn("\nottla_cluster_offline_partitions 0\n", page(leader, "/metrics"))

    def test_a_follower_that_is_left_alone_says_so(self):
        with LocalCluster() as cluster:
            cli(cluster, "topic", "create", "t", "--partitions", "6")
            leader, (survivor, other) = split_by_role(cluster)
            for node in (other, leader):
                node.process.send_signal(signal.SIGSTOP)
            for node in (other, leader):
                node.kill()
            self.expect_truth(survivor, [leader, other])


class Addresses(unittest.TestCase):
    def test_a_broker_that_advertises_a_dead_port_stays_fenced_and_the_others_stay_ready(self):
        cluster, port = LocalCluster(), free_port()
        *healthy, broken = cluster.nodes
        broken.overrides.append(f"advertised.listeners=PLAINTEXT://127.0.0.1:{port}")
        with cluster:
            self.assertTrue(warnings(broken, f"connect to 127.0.0.1:{port}, but nothing listens there"))
            cli(healthy[0], "topic", "create", "t", "--partitions", "6")
            cli(healthy[0], "produce", "t", stdin=b"one\n" * 50)
            self.assertFalse(is_ready(broken))
            self.assertIn(f"127.0.0.1:{port}", page(broken, "/health/ready"))
            wait_until(lambda: all(map(is_ready, healthy)))
            for node in cluster.nodes:
                code, checks = health(node)
                self.assertEqual(code, 1)
                self.assertIn(
                    f"broker 3 is running, but does not respond at its advertised address 127.0.0.1:{port}",
                    checks["addresses"]["why"],
                )
            doctor = cli(healthy[0], "doctor", check=False)
            self.assertEqual(doctor.returncode, 1)
            self.assertIn(f"broker 3 advertises 127.0.0.1:{port}, but", doctor.stdout.decode())
            # A proxy that starts later than the broker is such a case, too.
            with socket.create_server(("127.0.0.1", port)):
                wait_until(lambda: "fenced" not in page(broken, "/health/ready"))

    def test_a_wrong_address_for_clients_is_found_by_the_command(self):
        cluster, dead = LocalCluster(), free_port()
        outside = [free_port() for _ in cluster.nodes]
        for node, port in zip(cluster.nodes, outside, strict=True):
            inside, controller = f"PLAINTEXT://{node.address}", f"CONTROLLER://127.0.0.1:{node.port + 1}"
            node.overrides += [
                f"listeners={inside},{controller},OUT://127.0.0.1:{port}",
                f"advertised.listeners={inside},OUT://127.0.0.1:{dead if node.number == 2 else port}",
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,OUT:PLAINTEXT",
            ]
        with cluster:
            wait_until(lambda: health(cluster)[0] == 0)
            cluster.address = f"127.0.0.1:{outside[0]}"
            code, checks = health(cluster)
            self.assertEqual((code, checks["addresses"]["state"]), (1, "broken"))
            self.assertIn(
                f"broker 2 is running, but does not respond at its advertised address 127.0.0.1:{dead}",
                checks["addresses"]["why"],
            )
            self.assertEqual([row["state"] for row in ask(cluster, "broker", "list")], ["live", "unreachable", "live"])

    def test_a_controller_on_another_port_than_its_voter_entry_is_reported(self):
        cluster, port = LocalCluster(), free_port()
        *others, moved = cluster.nodes
        moved.overrides.append(f"listeners=PLAINTEXT://{moved.address},CONTROLLER://127.0.0.1:{port}")
        cluster.nodes.remove(moved)
        with cluster, moved:
            self.assertTrue(warnings(moved, f"listener CONTROLLER is bound to port {port}"))
            self.assertIn("controller.quorum.voters", page(moved, "/health/ready"))
            code, checks = health(others[0])
            self.assertEqual(code, 1)
            self.assertIn("node 3: controller.quorum.voters tells other nodes", checks["addresses"]["why"])

    def test_a_user_without_acls_is_told_that_the_health_is_unknown(self):
        with Broker("authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer") as broker:
            done = cli(broker, "cluster", "health", "--output", "json", check=False)
            self.assertEqual(done.returncode, 1)
            self.assertEqual(rows(done, "check")["controller"]["state"], "unknown")
            self.assertIn(b"some checks could not be made", done.stderr)


if __name__ == "__main__":
    unittest.main()
