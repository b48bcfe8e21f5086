# SPDX-License-Identifier: Apache-2.0
"""Throttled moves, their progress, and drained brokers. It covers app/move_progress."""

import json
import pathlib
import subprocess
import unittest

from tests.integration.tool_session import ottla_tool
from tests.support.harness import OTTLA, Broker, LocalCluster, ask, cli, wait_until


def throttles(cluster, *resource):
    rows = ask(cluster, "config", "describe", *resource)
    return {row["setting"].partition(".")[0]: row["value"] for row in rows if "throttled" in row["setting"]}


class Moves(unittest.TestCase):
    def test_a_move_waits_for_its_throttle_shows_progress_and_restores_the_settings(self):
        with LocalCluster() as cluster:
            cli(cluster, "topic", "create", "t", "--replication-factor", "1")
            cli(cluster, "produce", "t", stdin=(b"x" * 1000 + b"\n") * 20_000)
            (source,) = ask(cluster, "topic", "describe", "t")[0]["replica_ids"]
            target = str(source % 3 + 1)
            cli(cluster, "config", "alter", "broker", target, "--set", "leader.replication.throttled.rate=777")
            wait_until(lambda: throttles(cluster, "broker", target) == {"leader": "777"})
            words = ["topic", "reassign", "t", "--brokers", target, "--execute", "--bootstrap-server", cluster.address]
            self.assertEqual(cli(cluster, *words, "--throttle", "fast", check=False).returncode, 2)
            streams = {"stdout": subprocess.DEVNULL, "stderr": subprocess.PIPE, "text": True}
            with subprocess.Popen([OTTLA, *words, "--throttle", "1K"], **streams) as move:
                try:
                    self.assertIn("1.0 KiB/s", move.stderr.readline())
                    self.assertRegex(
                        move.stderr.readline(), r"0 of 1 partitions are reassigned, .* of 19\.\d MiB copied"
                    )
                    wait_until(
                        lambda: throttles(cluster, "topic", "t") == {"leader": f"0:{source}", "follower": f"0:{target}"}
                    )
                    wait_until(lambda: throttles(cluster, "broker", target) == {"leader": "1024", "follower": "1024"})
                    (row,) = ask(cluster, "topic", "moves")
                    self.assertEqual((row["adding"], row["removing"]), ([int(target)], [source]))
                    self.assertLess(row["copied_bytes"], row["total_bytes"])
                    cli(cluster, "topic", "moves", "--throttle", "1G")
                    self.assertEqual(move.wait(120), 0)
                finally:
                    move.kill()
                self.assertIn("1 of 1 partitions are reassigned", move.stderr.read())
            wait_until(
                lambda: (
                    (throttles(cluster, "broker", target), throttles(cluster, "topic", "t")) == ({"leader": "777"}, {})
                )
            )
            cli(cluster, "topic", "moves", "--throttle", "off")
            wait_until(lambda: throttles(cluster, "broker", target) == {})

    def test_a_drained_broker_gets_no_partitions_until_it_is_uncordoned(self):
        def brokers(topic):
            return {broker for row in ask(cluster, "topic", "describe", topic) for broker in row["replica_ids"]}

        with LocalCluster() as cluster:
            size = ["--partitions", "6", "--replication-factor", "2"]
            cli(cluster, "topic", "create", "old", *size)
            self.assertNotIn(b"cordoned", cli(cluster, "broker", "drain", "3").stderr)
            self.assertIn(b"broker 3 is cordoned", cli(cluster, "broker", "drain", "3", "--execute").stderr)
            cli(cluster, "topic", "create", "new", *size)
            wait_until(lambda: brokers("old") | brokers("new") == {1, 2})
            wait_until(lambda: not any("3" in row["new_replicas"] for row in ask(cluster, "topic", "balance")))
            cli(cluster, "broker", "uncordon", "3")
            wait_until(lambda: any("3" in row["new_replicas"] for row in ask(cluster, "topic", "balance")))

    def test_kafkas_tool_moves_a_log_between_directories_and_cancels_that(self):
        broker = Broker()
        first, second = f"{broker.directory}/a", f"{broker.directory}/b"
        broker.overrides += [f"log.dirs={first},{second}", f"cordoned.log.dirs={second}"]
        plan = pathlib.Path(broker.directory, "plan.json")
        plan.write_text(
            json.dumps({"partitions": [{"topic": "t", "partition": 0, "replicas": [1], "log_dirs": [second]}]})
        )

        def tool(*words):
            done = ottla_tool(
                "reassign-partitions", "--bootstrap-server", broker.address, "--reassignment-json-file", plan, *words
            )
            self.assertEqual(done.returncode, 0, done.stderr)
            return done.stdout.decode()

        with broker:
            cli(broker, "produce", "t", stdin=(b"x" * 1000 + b"\n") * 8000)
            broker.overrides.pop()
            broker.restart("stop")
            tool("--execute", "--replica-alter-log-dirs-throttle", "1000")
            wait_until(lambda: "replica t-0-1 is still in progress" in tool("--verify", "--preserve-throttles"))
            self.assertIn(f"moving log directory to {first}", tool("--cancel"))
            wait_until(lambda: "is not being moved" in tool("--verify"))
            tool("--execute")
            wait_until(lambda: "replica t-0-1 completed successfully" in tool("--verify"))


if __name__ == "__main__":
    unittest.main()
